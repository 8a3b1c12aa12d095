"""Hosted repositories of Maven, Go, Helm, Debian and RPM."""

import hashlib
import unittest
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from xml.etree import ElementTree

from more_formats import MORE_FORMATS, Debian, Go, Helm, Maven, Rpm
from store import Case


class Hosted(Case):
    def test_parallel_uploads_are_all_listed_searchable_and_immutable(self):
        versions = [f"1.{minor}.0" for minor in range(6)]
        for kind in MORE_FORMATS:
            with self.subTest(kind.FORMAT), ThreadPoolExecutor(6) as pool:
                repository, package = kind(self.store), kind.PACKAGE
                artifacts = list(pool.map(partial(repository.published, package), versions))
                self.assertEqual(repository.versions(package), versions)
                repository.publish(package, "1.0.0").expect(200, 201)
                repository.publish(package, "1.0.0", seed=1).expect(409)
                repository.publish(package, "1.7.0", key=None).expect(401)
                self.assertEqual(repository.read(package, "1.0.0").body, artifacts[0])
                for page in ("search?q=tool", f"packages/{package}"):
                    response = self.store.ask("GET", f"{repository.base}/-/web/{page}")
                    self.assertIn(b"1.5.0", response.expect(200).body)
                repository.verify()

    def test_an_export_can_be_imported_and_served(self):
        for kind in MORE_FORMATS:
            with self.subTest(kind.FORMAT):
                repository, archive = kind(self.store), f"{kind.FORMAT}.tar"
                artifact = repository.published(kind.PACKAGE, "1.0.0")
                self.store.registry("export", repository.name, archive)
                repository.name += "-copy"
                repository.base += "-copy"
                self.store.registry("import", repository.name, archive)
                self.assertEqual(repository.versions(kind.PACKAGE), ["1.0.0"])
                self.assertEqual(repository.read(kind.PACKAGE, "1.0.0").body, artifact)

    def test_truncated_packages_are_rejected(self):
        for kind in (Go, Helm, Debian, Rpm):
            repository = kind(self.store)
            whole = repository.artifact(kind.PACKAGE, "1.0.0", b"filling")
            for length in (0, 7, 100, len(whole) - 3):
                self.store.send(repository.upload("", "", whole[:length])).expect(400)
            self.assertEqual(repository.versions(kind.PACKAGE), [])

    def test_maven_computes_checksums_and_snapshot_metadata(self):
        base = f"{Maven(self.store).base}/org/example/tool/1.0-SNAPSHOT"
        builds = ["1.0-20270101.120000-1", "1.0-20270101.120001-2"]
        for name in (f"{builds[0]}.jar", f"{builds[0]}-sources.jar", f"{builds[1]}.jar"):
            self.store.ask("PUT", f"{base}/tool-{name}", name.encode()).expect(201)
        self.store.ask("PUT", f"{base}/tool-{name}.sha1", b"0" * 40).expect(400)
        self.store.ask("PUT", f"{base}/maven-metadata.xml", b"<metadata/>").expect(200)
        for path in (f"{base}/tool-{name}", f"{base}/maven-metadata.xml"):
            body = self.store.ask("GET", path).expect(200).body
            for algorithm in ("md5", "sha1", "sha256", "sha512"):
                expected = hashlib.new(algorithm, body).hexdigest().encode()
                self.assertEqual(self.store.ask("GET", f"{path}.{algorithm}").body, expected)
                self.store.ask("PUT", f"{path}.{algorithm}", expected + b"  a\r\n").expect(200)
        listed = ElementTree.fromstring(body).iter("snapshotVersion")
        listed = {it.findtext("classifier"): it.findtext("value") for it in listed}
        self.assertEqual(listed, {"sources": builds[0], None: builds[1]})

    def test_go_enforces_the_rules_of_module_zips(self):
        go = Go(self.store)
        names = ["FILLING", "filling/a", "inner/go.mod", "aux.go", "a:b", "../a", "a/", "go.mod"]
        wrong = [go.artifact(Go.PACKAGE, "1.0.0", b"", (it, "module a.test/b")) for it in names]
        wrong += [go.artifact(Go.PACKAGE, it, b"") for it in ("1.0", "2.0.0", "2.0.0+incompatible")]
        for artifact in wrong:
            self.store.send(go.upload("", "", artifact)).expect(400)
        artifact = go.published("example.test/Tool/v2", "2.0.0")
        self.assertEqual(go.read("example.test/%21tool/v2", "2.0.0").body, artifact)

    def test_a_control_file_cannot_add_to_or_break_the_index(self):
        debian = Debian(self.store)
        fields = ["\nPackage: other\n", "package: other\n", "filename: x\n", " \nA: b\n"]
        for more in (*fields, "Depends: a >= 1\n", "Breaks: a (>= 1\n"):
            artifact = debian.artifact("tool", "1", b"", more)
            self.store.send(debian.upload("", "", artifact)).expect(400)

    def test_a_chart_keeps_the_spelling_of_its_versions(self):
        helm = Helm(self.store)
        helm.published("tool", "1.20")
        [chart] = self.store.ask("GET", helm.index("")).json()["entries"]["tool"]
        self.assertEqual((chart["version"], chart["appVersion"]), ("1.20", "1.10"))


if __name__ == "__main__":
    unittest.main()
