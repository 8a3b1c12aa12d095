"""Replays the requests of both generations of Zion. A Zig program parses the responses as Zion
does, and curl and tar fetch the archives. `CLIENT` is the directory of the Zig compiler."""

import os
import tempfile
import unittest

from archives import sha256
from store import ROOT, Case, run
from zig import Zig, archive

ZIG = os.path.join(os.environ["CLIENT"], "zig")
OLD = {"User-Agent": "Zion-Package-Manager/0.5.0", "Accept": "application/vnd.github.v3+json"}
NEW = {"User-Agent": "zion", "Accept": "application/json"}
PACKAGE = "cktech/zcrypto"


class Zion(Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        source = os.path.join(os.path.dirname(os.path.abspath(__file__)), "zion_parser.zig")
        cls.command(ZIG, "build-exe", "-fstrip", "-fno-ubsan-rt", source)

    @classmethod
    def command(cls, *arguments, **options):
        environment = {"HOME": cls.store.folder, "PATH": os.environ["PATH"]}
        return run(arguments, cls.store.folder, environment, **options)

    def filled(self, *flags):
        registry = Zig(self.store, *flags)
        base = registry.release("cktech/base", "0.1.0")
        registry.release(PACKAGE, "v1.10.0", prefix="", dependencies={"base": base}, license="MIT")
        registry.release(PACKAGE, "1.9.0")
        registry.release(PACKAGE, "2.0.0", draft=True)
        registry.api("PUT", "aliases/zcrypto", {"full_name": PACKAGE}).expect(200, 201)
        return registry

    def parsed(self, shape, path, headers, key=None):
        response = self.store.ask("GET", path, headers=headers, key=key).expect(200)
        self.assertEqual(response.headers.get_content_type(), "application/json")
        self.command("./zion_parser", shape, response.body)
        return response.json()

    def add(self, url, version):
        """Downloads without credentials and strips one directory. Returns the SHA-256."""
        directory = tempfile.mkdtemp(dir=self.store.folder)
        path = f"{directory}.tar.gz"
        self.command("curl", "-fsSL", "--proto-redir", "=https", "-o", path, url)
        self.command("tar", "-xzf", path, "-C", directory, "--strip-components=1")
        self.assertEqual(sorted(os.listdir(directory)), ["build.zig", "build.zig.zon", "src"])
        with open(f"{directory}/src/root.zig") as source, open(path, "rb") as tarball:
            self.assertIn(version, source.read())
            return sha256(tarball.read())

    def test_old_zion_adds_and_searches_in_both_layouts(self):
        base = self.filled("--public", "true").base
        alias = self.parsed("old_resolve", f"{base}/api/v1/resolve/zcrypto", OLD)
        self.assertEqual(alias["full_name"], PACKAGE)
        for layout in ("api/v1/packages", "repos"):
            for shape in ("releases", "tags"):
                first = self.parsed(shape, f"{base}/{layout}/{PACKAGE}/{shape}", OLD)[0]
                self.add(first["tarball_url"], "1.10.0")
        for search in (
            "api/v1/search?q=zcrypto&language=zig&sort=stars&order=desc&per_page=10",
            "search/repositories?q=zcrypto+language:zig",
        ):
            items = self.parsed("old_search", f"{base}/{search}", OLD)["items"]
            self.assertEqual([item["full_name"] for item in items], [PACKAGE])

    def test_new_zion_adds_and_searches_with_either_base_url(self):
        registry = self.filled()
        for base in (registry.base, f"{registry.base}/api/v1"):
            health = self.store.ask("GET", f"{base}/health", headers=NEW).expect(200)
            self.assertEqual(health.headers.get_content_type(), "application/json")

            def get(shape, path, base=base):
                return self.parsed(shape, f"{base}/api/v1/{path}", NEW, ROOT)

            alias = get("resolve", "resolve/zcrypto")
            self.assertEqual(alias, {"full_name": PACKAGE, "resolved": True})
            package = get("package", f"packages/{PACKAGE}")
            self.assertEqual(self.add(package["tarball_url"], "1.10.0"), package["sha256_hash"])
            releases = get("releases", f"repos/{PACKAGE}/releases")
            self.assertEqual([it["tag_name"] for it in releases], ["v1.10.0", "1.9.0"])
            self.add(releases[1]["tarball_url"], "1.9.0")
            self.assertEqual(
                get("dependencies", f"packages/{PACKAGE}/dependencies")["dependencies"],
                [{"name": "cktech/base", "version": "0.1.0", "optional": False}],
            )
            query = "q=zcrypto&language=zig&sort=relevance&order=desc&per_page=20&page=1"
            (item,) = get("search", f"search?{query}")["items"]
            self.assertEqual(self.add(item["tarball_url"], "1.10.0"), item["sha256_hash"])

    def test_new_zion_adds_what_it_has_published(self):
        registry = Zig(self.store)
        key = self.store.user("publisher", "readwrite")
        request = registry.upload("flat", "1.0.0", archive("flat", "1.0.0", prefix=""))
        self.store.send(request._replace(headers=NEW), key).expect(201)
        package = self.parsed(
            "package", f"{registry.base}/api/v1/packages/publisher/flat", NEW, key
        )
        self.add(package["tarball_url"], "1.0.0")

    def test_a_deprecated_version_is_added_only_on_request(self):
        registry = self.filled("--public", "true")
        path = f"{registry.base}/api/v1/repos/{PACKAGE}"

        def stable(headers):
            releases = self.parsed("releases", f"{path}/releases", headers)
            self.assertEqual(len(releases), 2)
            return [it["tag_name"] for it in releases if not it["prerelease"]]

        self.store.registry("yank", registry.name, PACKAGE, "1.10.0")
        # Old Zion takes the first stable release, and cannot add any prerelease.
        self.assertEqual(stable(OLD), ["1.9.0", "v1.10.0"])
        self.assertEqual(self.parsed("tags", f"{path}/tags", OLD)[0]["name"], "1.9.0")
        # New Zion takes the highest stable release, and adds any other by its version.
        self.assertEqual(stable(NEW), ["1.9.0"])
        self.assertEqual(stable({}), ["v1.10.0", "1.9.0"])
        self.store.registry("yank", registry.name, PACKAGE, "1.9.0")
        self.assertEqual(stable(NEW), ["v1.10.0"])

    def test_empty_metadata_from_zion_erases_nothing(self):
        registry = Zig(self.store)
        registry.release(PACKAGE, "1.0.0", description="Ciphers", license="MIT")
        registry.release(PACKAGE, "1.1.0", description="", license="")
        path = f"packages/{PACKAGE}"
        package = registry.api("GET", path).json()
        self.assertEqual([package["description"], package["license"]], ["Ciphers", "MIT"])
        registry.api("PATCH", f"{path}/releases/1.1.0", {"license": ""}).expect(200)
        self.assertFalse(registry.api("GET", path).json()["license"])

    def test_the_parser_rejects_what_other_clients_get(self):
        registry = self.filled()
        for shape, path in (("resolve", "resolve/zcrypto"), ("search", "search?q=zcrypto")):
            response = registry.api("GET", path).expect(200)
            self.assertIn("user-agent", response.headers["Vary"])
            output = self.command("./zion_parser", shape, response.body, code=None)
            self.assertIn("UnknownField", output)

    def test_zig_computes_the_same_hash_from_every_download_url(self):
        registry = Zig(self.store)
        files = {"src/größe.zig": "1", "empty": "", "a/" * 60 + "long": "2" * 200_000}
        release = registry.release(PACKAGE, "1.0.0+build.5", files=files)
        with_key = f"http://{ROOT.token}@{self.store.host}{registry.base}/repos/{PACKAGE}/tarball"
        for url in (release["tarball_url"], release["zipball_url"], with_key):
            self.assertEqual(self.command(ZIG, "fetch", url).strip(), release["zig_hash"])


if __name__ == "__main__":
    unittest.main()
