"""Restarts, `kill -9` and lost drives while packages are published."""

import http.client
import itertools
import shutil
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from archives import digest, pattern
from formats import FORMATS, Oci, Pypi
from store import Case, until
from zig import Zig

KINDS = [*FORMATS, Zig]
MIB = 1 << 20
ROUNDS = 6
# Within the log, just above that, and several blocks.
SIZES = [10, 5000, 70_000, 1_200_000]


class Publisher:
    """Publishes and deletes versions until the server is gone, and knows what it was told."""

    def __init__(self, repository):
        self.repository, self.numbers = repository, itertools.count()
        self.artifacts, self.there, self.under_way, self.answers = {}, set(), None, 0

    def work(self):
        repository, package = self.repository, self.repository.PACKAGE
        try:
            for number in self.numbers:
                if number % 4 == 3 and self.there:
                    self.under_way = min(self.there)
                    path = f"repositories/{repository.name}/delete"
                    which = {"name": package, "version": self.under_way}
                    repository.store.manage("POST", path, which).expect(204)
                else:
                    self.under_way = version = f"1.{number}.0"
                    seed, size = repository.name + version, SIZES[number // 3 % 4]
                    artifact = repository.artifact(package, version, pattern(seed, size))
                    self.artifacts[version] = digest(artifact)
                    repository.store.send(repository.upload(package, version, artifact)).expect(
                        200, 201
                    )
                self.there ^= {self.under_way}
                self.answers += 1
        except (OSError, http.client.HTTPException):
            pass

    def check(self, case):
        """The index and the artifacts agree, on what was acknowledged or what was under way."""
        package = self.repository.PACKAGE
        listed = set(self.repository.versions(package))
        case.assertIn(listed, [self.there, self.there ^ {self.under_way}], self.repository.name)
        self.there = listed
        for version, named in self.artifacts.items():
            answer = self.repository.read(package, version).expect(
                200 if version in listed else 404
            )
            case.assertEqual(digest(answer.body) == named, version in listed, version)
        self.repository.verify()


class Kills(Case):
    # Small segments, so that a large upload fills several.
    SETTINGS = 'segment_size = "4 MiB"\n'

    def test_a_version_is_there_whole_or_not_at_all(self):
        publishers = [Publisher(kind(self.store, "--uploads-per-day", "0")) for kind in KINDS]
        for number in range(ROUNDS):
            with ThreadPoolExecutor(len(publishers)) as pool:
                before = [publisher.answers for publisher in publishers]
                running = [pool.submit(publisher.work) for publisher in publishers]
                try:
                    busy = lambda: all(x.answers > y + 2 for x, y in zip(publishers, before))
                    until("all have published", lambda: busy() or any(x.done() for x in running))
                    time.sleep(0.037 * number)
                finally:
                    self.store.kill()
                for one in running:
                    one.result()
            self.store.start()
            for publisher in publishers:
                publisher.check(self)
        self.store.check()

    def test_staged_bytes_give_their_space_back(self):
        repositories = [kind(self.store) for kind in KINDS]
        uploads = [
            repository.large_upload(repository.PACKAGE, 24 * MIB) for repository in repositories
        ]
        before = [repository.objects() for repository in repositories]
        live = self.store.live_bytes()
        wires = [self.store.begin(upload).send(upload.body[:-1000]) for upload in uploads]
        until("most of it is stored", lambda: self.store.live_bytes() > live + 50 * MIB)
        self.store.kill()
        for wire in wires:
            wire.socket.close()
        self.store.start()
        until("the space is back", lambda: self.store.live_bytes() < live + MIB)
        self.assertEqual([repository.objects() for repository in repositories], before)
        self.store.check()

    def test_an_upload_goes_on_after_a_restart(self):
        repository, store, blob = Oci(self.store), self.store, pattern("resumed", 7 * MIB)
        # No chunk ends where a block of the hash does.
        ends = [1, 3 * MIB + 5, 3 * MIB + 70, len(blob)]
        locations = {
            x: repository.begin("app", f"?digest-algorithm={x}") for x in ["sha256", "sha512"]
        }
        for start, end, interrupt in zip([0, *ends], ends, [store.stop, store.kill] * 2):
            for algorithm, location in locations.items():
                answer = store.send(repository.chunk(location, start, blob[start:end])).expect(202)
                locations[algorithm] = repository.location(answer)
            if interrupt == store.kill:
                cut = store.begin(repository.chunk(locations["sha256"], end, bytes(MIB)))
                self.addCleanup(cut.send(bytes(MIB - 1)).socket.close)
            interrupt()
            store.start()
            for location in locations.values():
                self.assertEqual(
                    store.ask("GET", location).expect(204).headers["Range"], f"0-{end - 1}"
                )
        for algorithm, location in locations.items():
            named = digest(blob, algorithm)
            store.send(repository.completion(location, named)).expect(201)
            self.assertEqual(
                digest(store.ask("GET", repository.blob("app", named)).body, algorithm), named
            )
        repository.verify()
        store.check()


class FourDrives(Case):
    SETTINGS, DRIVES = 'segment_size = "4 MiB"\n', 4

    def test_packages_outlive_a_drive(self):
        repositories = [kind(self.store) for kind in KINDS]
        sizes = {"1.0.0": 100, "2.0.0": 100_000, "3.0.0": 5_000_000}
        published = {
            (repository, version): digest(
                repository.published(repository.PACKAGE, version, repository.name, size)
            )
            for repository in repositories
            for version, size in sizes.items()
        }

        def all_is_there():
            read = {
                (x, version): digest(x.read(x.PACKAGE, version).body) for x, version in published
            }
            self.assertEqual(read, published)
            for repository in repositories:
                self.assertEqual(repository.versions(repository.PACKAGE), list(sizes))
                repository.verify()
                if isinstance(repository, Pypi):
                    # It was read from the end of the wheel, before that had a key.
                    about = self.store.ask(
                        "GET", repository.download(repository.PACKAGE, "3.0.0") + ".metadata"
                    )
                    self.assertIn(b"Version: 3.0.0\n", about.body)

        all_is_there()
        self.store.check()
        self.store.kill()
        shutil.rmtree(self.store.drives[1])
        self.store.announced.append("drive")
        self.store.start()
        all_is_there()


if __name__ == "__main__":
    unittest.main()
