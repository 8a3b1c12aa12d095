"""Ways out: of damage, of a mistake, and of space that deleted versions take."""

import glob
import unittest

import archives
from archives import digest, pattern
from formats import Files, Npm, Oci, Pypi
from store import Case, until
from zig import also_for_zig

MIB = 1 << 20


class Damage(Case):
    def rot(self, data):
        """Flips a bit of these bytes on the drive."""
        self.store.stop()
        for path in glob.glob(f"{self.store.drives[0]}/seg/*"):
            with open(path, "r+b") as file:
                at = file.read().find(data[5000:5032])
                if at >= 0:
                    file.seek(at)
                    file.write(bytes([data[5000] ^ 1]))
        self.store.start()

    def test_a_push_mends_a_layer_and_no_mount_spreads_it(self):
        self.store.announced += ["damaged", "checksum"]
        repository, ask, layer = Oci(self.store), self.store.ask, pattern("rots", 200_000)
        path, mount = repository.blob("app", digest(layer)), f"?mount={digest(layer)}"
        self.store.send(repository.blob_upload("app", layer)).expect(201)
        self.rot(layer)
        repository.begin("other", f"{mount}&from={repository.name}/app")
        self.assertIn("app/blobs", self.store.registry("verify", repository.name, code=3))
        # A client pushes only what is not there.
        ask("HEAD", path).expect(404)
        self.store.send(repository.blob_upload("app", layer)).expect(201)
        ask("HEAD", path).expect(200)
        self.assertEqual(ask("GET", path).body, layer)
        repository.verify()


class Pushes(Case):
    SETTINGS = '[packages]\nkeep_unused = "3 s"\n'

    def test_a_layer_that_a_push_leaves_out_stays(self):
        repository, layers = Oci(self.store), [pattern(seed, 100_000) for seed in range(2)]
        for layer in layers:
            self.store.send(repository.blob_upload("app", layer)).expect(201)
        asked_for, forgotten = (repository.blob("app", digest(layer)) for layer in layers)

        def is_collected():
            self.store.ask("HEAD", asked_for).expect(200)
            return self.store.ask("GET", forgotten).status == 404

        until("the other layer is collected", is_collected)
        self.assertEqual(self.store.ask("GET", asked_for).body, layers[0])


class Mistakes(Case):
    def test_an_earlier_one_of_two_deleted_versions_comes_back(self):
        repository, registry = Files(self.store), self.store.registry
        both = []
        for seed in ["original", "mistake"]:
            both.append(repository.published("tool", "1.0.0", seed))
            registry("unpublish", repository.name, "tool", "1.0.0")
            if seed == "original":
                registry("forget", repository.name, "tool", "1.0.0")
        restore = ["restore", repository.name, "tool", "1.0.0", "--digest", digest(both[0])]
        self.assertIn("other contents", registry(*restore, code=1))
        registry("forget", repository.name, "tool", "1.0.0")
        registry(*restore)
        self.assertEqual(repository.read("tool", "1.0.0").body, both[0])

    def test_another_spelling_replaces_no_wheel(self):
        repository = Pypi(self.store)
        repository.published("tool", "1.0")
        other = repository.artifact("tool", "1.0", b"evil")
        for stem in ["Tool-1.0", "tool-1.0.0", "tool-01.0", "tool-1.0-1"]:
            upload = repository.upload("tool", "1.0", other, f"{stem}-py3-none-any.whl")
            self.assertIn(b"already exists", self.store.send(upload).expect(400).body)
        upload = repository.upload("tool", "1.0", other, "tool-1.0-cp311-abi3-win_amd64.whl")
        self.store.send(upload).expect(200)

    def test_a_file_that_npm_has_packed_twice_is_no_lie(self):
        """It does so for a `main` that begins with `./`."""
        repository, manifest = Npm(self.store), b'{"name": "tool", "version": "1.0.0"}'
        files = {"package.json": manifest, "./dist/a.js": b"a", "dist/a.js": b"a"}
        tarball = archives.tgz([(f"package/{path}", data) for path, data in files.items()])
        self.store.send(repository.upload("tool", "1.0.0", tarball)).expect(200, 201)

    @also_for_zig
    def test_purging_frees_what_was_deleted_and_nothing_else(self, repository):
        tool = repository.PACKAGE
        name, registry = repository.name, self.store.registry
        kept = repository.published(tool, "1.0.0")
        before = self.store.live_bytes()
        gone = repository.published(tool, "2.0.0", name, 2 * MIB)
        registry("unpublish", name, tool, digest(gone) if repository.FORMAT == "oci" else "2.0.0")
        self.assertGreater(self.store.live_bytes(), before + MIB)
        registry("purge", name, code=2)
        registry("purge", name, "--yes")
        until("the space is back", lambda: self.store.live_bytes() < before + MIB)
        registry("restore", name, tool, "2.0.0", code=1)
        self.assertEqual(repository.read(tool, "1.0.0").body, kept)
        self.assertIn("purged", self.store.coffer("audit", "list", "--json", "--resource", name))
        repository.verify()


if __name__ == "__main__":
    unittest.main()
