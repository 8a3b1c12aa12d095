"""Registries on a full drive: they refuse to publish, in a sentence, and go on with all that leads
to free space. `tests/small_drive.sh` names a file system of its own in `COFFER_SMALL_DRIVE`."""

import itertools
import os
import shutil
import unittest

from formats import FORMATS, Files
from store import Case, until
from zig import Zig

MIB = 1 << 20


class FullDrive(Case):
    SETTINGS = 'segment_size = "4 MiB"\n[packages]\nkeep_deleted = "1 s"\n'
    DRIVES_IN = os.environ["COFFER_SMALL_DRIVE"]

    def community(self):
        """Returns a Zig repository, and the routes of what can be removed from it."""
        zig = Zig(self.store)
        zig.release("team/lib", "1.0.0")
        self.store.user("dev", "readwrite")
        bodies = {
            "packages/team/lib/owners/dev": {"role": "owner"},
            "namespaces/team/members/dev": None,
            "aliases/lib": {"full_name": "team/lib"},
        }
        for route, body in bodies.items():
            zig.api("PUT", route, body).expect(200, 201)
        zig.api("POST", "comments/team/lib", {"content": "spam"}).expect(201)
        return zig, [*bodies, "comments/team/lib/1"]

    def fill_gaps(self, files):
        for size in (MIB, 100_000, 10_000, 1):
            while files.publish(name := os.urandom(8).hex(), "1", name, size).status == 201:
                pass

    def test_only_publishing_is_refused(self):
        self.store.announced += ["full", "space"]
        with open(f"{self.DRIVES_IN}/ballast", "wb") as file:
            os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(self.DRIVES_IN).free - 400 * MIB)
        zig = Zig(self.store, "--public", "true", "--uploads-per-day", "0")
        repositories = [kind(self.store, "--public", "true") for kind in FORMATS] + [zig]
        published = [
            repository.published(repository.PACKAGE, "1.0.0") for repository in repositories
        ]
        community, removable = self.community()
        filling = Files(self.store)
        for count in itertools.count():
            if filling.publish("filling", str(count), count, 4 * MIB).status != 201:
                break
        self.assertGreater(count, 10)
        features = zig.api("GET", "health").expect(200).json()["features"]
        self.assertEqual([features["database"], features["storage"]], [True, False])

        for repository, artifact in zip(repositories, published):
            with self.subTest(repository.FORMAT):
                before = repository.objects()
                answer = self.store.send(repository.large_upload(repository.PACKAGE, 30 * MIB))
                self.assertIn("full", repository.complaint(answer.expect(503, 507)))
                self.assertEqual(repository.objects(), before)
                self.assertEqual(repository.read(repository.PACKAGE, "1.0.0").body, artifact)
                self.store.registry("set", repository.name, "--public", "false")
                self.store.registry("unpublish", repository.name, repository.PACKAGE, "1.0.0")

        for route in removable:
            self.fill_gaps(filling)
            community.api("DELETE", route).expect(200, 204)

        for number in range(count):
            self.store.ask("DELETE", f"{filling.base}/filling/{number}").expect(204)
        for repository in repositories:
            upload = repository.large_upload(repository.PACKAGE, 5 * MIB)
            until("there is space again", lambda: self.store.send(upload).status < 300, 60)
            repository.verify()
        self.store.check()


if __name__ == "__main__":
    unittest.main()
