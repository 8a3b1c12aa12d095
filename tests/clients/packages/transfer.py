"""`coffer registry export` and `import`, from one store to another."""

import json
import os
import subprocess
import unittest
from pathlib import Path

import declarative
from archives import digest, pattern, sha256
from formats import FORMATS, Files, Npm, Oci
from store import BUCKET, COFFER, ROOT, Case, Store
from zig import SigningKey, Zig


def spawn(store, *arguments):
    """Starts `coffer registry` with pipes for its standard streams."""
    environment = {
        "COFFER_ENDPOINT": f"http://127.0.0.1:{store.management}",
        "COFFER_ACCESS_KEY": ROOT.access,
        "COFFER_SECRET_KEY": ROOT.secret,
    }
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    return subprocess.Popen([COFFER, "registry", *arguments], env=environment, bufsize=0, **pipes)


def contents(repository):
    """Its objects, except the download counters, which are written at any time."""
    return {key: tag for key, tag in repository.objects().items() if "/.coffer/usage/" not in key}


def listing(repository):
    found = repository.store.registry("search", "--repository", repository.name, "--json")
    packages = json.loads(found)["packages"]
    if isinstance(repository, Oci):
        # Images have no record, so search takes their dates from their objects.
        return [package | {"createdAt": None, "updatedAt": None} for package in packages]
    return packages


class Transfer(Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.target = Store()
        cls.addClassCleanup(cls.target.remove)

    def tearDown(self):
        self.target.check_log()

    def export(self, repository):
        path = f"{self.store.folder}/{repository.name}.tar"
        self.store.registry("export", repository.name, path)
        return path

    def move(self, repository, path=None):
        """Imports it into the other store, which `repository` then uses. Returns the report."""
        path = path or self.export(repository)
        report = self.target.registry("import", repository.name, path, "--json")
        self.target.registry("verify", repository.name)
        repository.store = self.target
        return json.loads(report)

    def assert_not_created(self, name):
        self.assertIn("does not exist", self.target.registry("show", name, code=1))

    def test_every_format_has_the_same_packages_and_accepts_more(self):
        for kind in [*FORMATS, Zig]:
            with self.subTest(kind.FORMAT):
                repository, name = kind(self.store), "team/tool" if kind is Zig else "tool"
                first = repository.published(name, "1.0.0", size=100_000)
                repository.published(name, "1.1.0", seed=1)
                self.store.registry("unpublish", repository.name, name, "1.1.0")
                objects, packages = contents(repository), listing(repository)

                self.move(repository)
                self.assertEqual(contents(repository), objects)
                self.assertEqual(listing(repository), packages)
                self.assertEqual(repository.read(name, "1.0.0").body, first)
                self.target.registry("restore", repository.name, name, "1.1.0")
                repository.published(name, "1.2.0", seed=2)
                self.assertEqual(repository.versions(name), ["1.0.0", "1.1.0", "1.2.0"])

    def test_a_declarative_repository_keeps_its_schema_and_events(self):
        schema = json.loads(self.store.registry("schema", "default"))
        schema["api"]["routes"].append(declarative.route("GET", "/own", declarative.respond({})))
        repository = declarative.Repository(self.store, schema)
        repository.publish("team/tool/1.0.0/linux", b"first").expect(201)
        events = repository.events()
        self.move(repository)
        repository.get("/own").expect(200)
        self.assertEqual(repository.events(), events)
        self.assertEqual(repository.fetch("team/tool/1.0.0/linux").body, b"first")

    def test_limits_are_imported_and_access_is_not(self):
        flags = ("--public", "true", "--anonymous-publish", "true", "--signatures", "required")
        repository = Zig(self.store, *flags)
        repository.release("team/tool", "1.0.0", signer=SigningKey())
        report = self.move(repository)
        self.assertEqual(report["notApplied"], ["--public", "--anonymous-publish"])
        repository.api("GET", "packages/team/tool", key=None).expect(401)
        repository.try_release("team/tool", "1.1.0").expect(422)

    def test_a_copy_can_have_another_name_and_bucket(self):
        repository = Files(self.store)
        data = repository.published("tool", "1")
        flags = ("--bucket", "copies", "--prefix", "a/b", "--public", "true")
        self.store.registry("import", "copy", self.export(repository), *flags)
        response = self.store.ask("GET", "/r/copy/tool/1/file.bin", key=None)
        self.assertEqual(response.body, data)
        self.assertEqual(response.headers["x-checksum-sha256"], sha256(data))

    def test_chunked_layers_are_copied_and_unfinished_ones_are_not(self):
        repository, layer = Oci(self.store), pattern(1, 200_000)
        finished, unfinished = repository.begin("app"), repository.begin("app")
        for location in (finished, unfinished):
            for start in (0, 100_000):
                chunk = repository.chunk(location, start, layer[start : start + 100_000])
                self.store.send(chunk).expect(202)
        self.store.send(repository.completion(finished, digest(layer))).expect(201)
        self.move(repository)
        self.assertEqual(self.target.ask("GET", repository.blob("app", digest(layer))).body, layer)
        self.target.ask("GET", unfinished).expect(404)

    def test_changes_during_an_export_are_included_whole(self):
        repository = Files(self.store)
        for name, size in (("early", 10), ("large", 2 << 20), ("late", 10)):
            repository.published(name, "1", size=size)
        with spawn(self.store, "export", repository.name, "-") as export:
            # The export now blocks in the large file, after the records and before `late`.
            start = b""
            while len(start) < 1 << 20:
                start += export.stdout.read(1 << 16) or self.fail(export.stderr.read())
            for name in ("early", "late"):
                repository.published(name, "2")
                self.store.registry("unpublish", repository.name, name, "1")
            rest, errors = export.communicate()
        self.assertEqual(export.returncode, 0, errors)
        path = Path(self.store.folder, "changing.tar")
        path.write_bytes(start + rest)
        objects = contents(repository)
        self.move(repository, path)
        self.assertEqual(contents(repository), objects)

    def test_an_interrupted_import_is_invisible_and_can_continue(self):
        repository = Files(self.store)
        data, name = repository.published("tool", "1", size=100_000), repository.name
        path = self.export(repository)
        with spawn(self.target, "import", name, "-") as process:
            errors = process.communicate(Path(path).read_bytes()[:50_000])[1].decode()
        self.assertIn("truncated", errors)
        self.assert_not_created(name)
        take_over = self.target.registry("create", name, "--format", "files", "--take-over", code=1)
        self.assertIn("other objects", take_over)
        another = self.export(Files(self.store))
        self.assertIn("is not empty", self.target.registry("import", name, another, code=1))
        self.move(repository, path)
        self.assertEqual(repository.read("tool", "1").body, data)

    def test_nothing_is_overwritten(self):
        repository = Files(self.store)
        repository.published("tool", "1")
        path, name = self.export(repository), repository.name
        self.move(repository, path)
        repository.published("tool", "2")
        objects = contents(repository)
        self.assertIn("already exists", self.target.registry("import", name, path, code=1))
        self.target.registry("delete", name, "--objects", "keep")
        self.assertIn("is not empty", self.target.registry("import", name, path, code=1))
        self.assertEqual(contents(repository), objects)

    def test_a_damaged_file_stores_nothing(self):
        repository = Files(self.store)
        repository.published("tool", "1", size=100_000)
        path = self.export(repository)
        os.truncate(path, 50_000)
        self.assertIn("truncated", self.store.registry("import", "damaged", path, code=1))
        self.assertEqual(self.store.objects("damaged/"), {})

    def test_archives_of_buckets_and_repositories_are_distinguished(self):
        repository = Npm(self.store)
        repository.published("tool", "1.0.0")
        error = self.store.coffer("bucket", "import", "plain", self.export(repository), code=2)
        self.assertIn("coffer registry import", error)
        self.store.coffer("bucket", "export", f"{BUCKET}/{repository.name}/", "bucket.tar")
        error = self.store.registry("import", "plain", "bucket.tar", code=2)
        self.assertIn("coffer bucket import", error)
        # An npm tarball has several checksums, of which an upload can send only one.
        self.store.coffer("bucket", "import", "plain", "bucket.tar")


if __name__ == "__main__":
    unittest.main()
