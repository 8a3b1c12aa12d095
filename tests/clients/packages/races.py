"""Many at once: publishers of one package, pushers of one tag, and the collection among them."""

import json
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from archives import digest, pattern
from formats import Files, Oci, for_each_format
from store import Case, until
from zig import also_for_zig

MANY = 50


def at_once(store, requests):
    """The answers to requests whose last bytes all leave at the same moment."""
    barrier = threading.Barrier(len(requests))

    def send(request):
        wire = store.begin(request).send(request.body[:-1])
        barrier.wait(60)
        return wire.send(request.body[-1:]).answer()

    with ThreadPoolExecutor(len(requests)) as pool:
        return list(pool.map(send, requests))


class Publishers(Case):
    @also_for_zig
    def test_of_one_version_one_wins(self, repository):
        tool = repository.PACKAGE
        artifacts = [repository.artifact(tool, "1.0.0", pattern(n, 9000)) for n in range(MANY)]
        answers = at_once(self.store, [repository.upload(tool, "1.0.0", x) for x in artifacts])
        won = [artifact for artifact, answer in zip(artifacts, answers) if answer.status < 300]
        self.assertEqual(won, [repository.read(tool, "1.0.0").body])
        for answer in answers:
            if answer.status >= 300:
                self.assertRegex(repository.complaint(answer.expect(400, 409)), "already")
        self.assertEqual(repository.versions(tool), ["1.0.0"])
        repository.verify()

    @for_each_format
    def test_of_the_same_bytes_all_succeed(self, repository):
        upload = repository.upload("tool", "1.0.0", repository.artifact("tool", "1.0.0", b"same"))
        for answer in at_once(self.store, [upload] * MANY):
            answer.expect(200, 201)
        self.assertEqual(repository.versions("tool"), ["1.0.0"])

    @also_for_zig
    def test_of_many_versions_none_is_lost(self, repository):
        tool = repository.PACKAGE
        versions = sorted(f"1.{number}.0" for number in range(MANY))
        artifacts = {x: repository.artifact(tool, x, pattern(x, 9000)) for x in versions}
        for answer in at_once(
            self.store, [repository.upload(tool, *x) for x in artifacts.items()]
        ):
            answer.expect(200, 201)
        self.assertEqual(repository.versions(tool), versions)
        for version, artifact in artifacts.items():
            self.assertEqual(digest(repository.read(tool, version).body), digest(artifact))
        repository.verify()

    def test_of_those_who_replace_what_they_have_read_one_wins(self):
        repository = Files(self.store, "--replace", "true")
        repository.published("tool", "1.0.0")
        known = {"If-Match": repository.read("tool", "1.0.0").headers["ETag"]}
        uploads = [repository.upload("tool", "1.0.0", pattern(n + 1, 99)) for n in range(MANY)]
        answers = at_once(self.store, [upload._replace(headers=known) for upload in uploads])
        won = [upload.body for upload, answer in zip(uploads, answers) if answer.status != 412]
        self.assertEqual(won, [repository.read("tool", "1.0.0").body])

    def test_two_pushes_of_a_tag_are_both_remembered(self):
        repository = Oci(self.store)
        for tag in map(str, range(10)):
            both = [repository.artifact("app", tag, filling) for filling in [b"one", b"other"]]
            for answer in at_once(self.store, [repository.upload("app", tag, x) for x in both]):
                answer.expect(201)
            now = repository.read("app", tag)
            self.assertEqual(now.headers["Docker-Content-Digest"], digest(now.body))
            both.remove(now.body)
            self.store.registry("restore", repository.name, "app", tag)
            self.assertEqual([repository.read("app", tag).body], both)
        repository.verify()

    def test_of_two_chunks_for_one_place_one_is_taken(self):
        repository, chunks = Oci(self.store), [pattern(n, 100_000) for n in range(8)]
        location = repository.begin("app")
        answers = at_once(self.store, [repository.chunk(location, 0, chunk) for chunk in chunks])
        ((chunk, answer),) = [pair for pair in zip(chunks, answers) if pair[1].status == 202]
        self.store.send(repository.completion(repository.location(answer), digest(chunk))).expect(
            201
        )
        self.assertEqual(self.store.ask("GET", repository.blob("app", digest(chunk))).body, chunk)


class Collection(Case):
    SETTINGS = '[packages]\nkeep_unused = "1 s"\nkeep_deleted = "1 s"\n'

    def is_whole(self, repository, image, tag):
        manifest = repository.read(image, tag).expect(200).json()
        for named in [row["digest"] for row in [manifest["config"], *manifest["layers"]]]:
            blob = self.store.ask("GET", repository.blob(image, named)).expect(200)
            self.assertEqual(digest(blob.body), named)

    def test_no_image_loses_a_layer(self):
        """Each pusher lets its layers become unused, and names them again while they may go."""
        repository, end = Oci(self.store), time.monotonic() + 10
        repository.published("app", "stays")
        outcomes = set()

        def push(number):
            tag = f"tag-{number}"
            manifest = repository.artifact("app", tag, pattern(number, 70_000))
            upload = repository.upload("app", tag, manifest)
            while time.monotonic() < end:
                time.sleep(number * 0.2)
                answer = self.store.send(upload).expect(201, 400)
                outcomes.add(answer.status)
                if answer.status == 400:
                    self.assertIn(b"MANIFEST_BLOB_UNKNOWN", answer.body)
                    repository.upload("app", tag, manifest)
                    continue
                # Long enough for a collection that has decided before the push to strike.
                time.sleep(0.3)
                self.is_whole(repository, "app", tag)
                self.store.ask("DELETE", repository.download("app", digest(manifest))).expect(202)

        with ThreadPoolExecutor(24) as pool:
            pushers = [pool.submit(push, number) for number in range(24)]
            while not all(pusher.done() for pusher in pushers):
                self.is_whole(repository, "app", "stays")
                time.sleep(0.02)
            for pusher in pushers:
                pusher.result()
        self.assertEqual(outcomes, {201, 400}, "pushes came both before and after a collection")
        blobs = lambda: [key for key in repository.objects() if "/app/blobs/" in key]
        until("only the blobs of one image are left", lambda: len(blobs()) == 3)
        self.is_whole(repository, "app", "stays")
        repository.verify()

    def test_an_upload_that_was_left_goes(self):
        repository = Oci(self.store)
        before, location = repository.objects(), repository.begin("app")
        self.store.send(repository.chunk(location, 0, b"a beginning")).expect(202)
        until("the upload is gone", lambda: self.store.ask("GET", location).status == 404)
        self.assertEqual(repository.objects(), before)
        uploads = lambda: self.store.s3().list_multipart_uploads(Bucket="packages")
        until("its parts are gone", lambda: "Uploads" not in uploads())

    @also_for_zig
    def test_what_is_deleted_goes_for_good(self, repository):
        tool = repository.PACKAGE
        kept, name = repository.published(tool, "1.0.0"), repository.name
        live = self.store.live_bytes()
        data = repository.published(tool, "2.0.0", seed=name, size=2 << 20)
        self.store.registry("unpublish", name, tool, "2.0.0")
        if isinstance(repository, Oci):
            self.store.ask("DELETE", repository.download(tool, digest(data))).expect(202)
        until("the space is back", lambda: self.store.live_bytes() < live + 2**20)
        self.store.registry("restore", name, tool, "2.0.0", code=1)
        shown = json.loads(self.store.registry("package", name, tool, "--json"))
        self.assertEqual([row["version"] for row in shown["versions"]], ["1.0.0"])
        self.assertEqual(repository.read(tool, "1.0.0").body, kept)
        repository.verify()


if __name__ == "__main__":
    unittest.main()
