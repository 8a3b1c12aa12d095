"""Packages in the shapes that the public registries serve, and the metadata that npm gives them."""

import bz2
import io
import json
import tarfile
import unittest
import zipfile

import archives
from archives import as_json, core_metadata, descriptor, digest, tar_head, tgz, zipped
from formats import JSON, Cargo, Files, Npm, Oci, Pypi
from store import BUCKET, Case, Key, Request

INDEX = "application/vnd.oci.image.index.v1+json"
ABBREVIATED = {"Accept": "application/vnd.npm.install-v1+json"}


def symlink(path, target):
    return tar_head(path, 0, tarfile.SYMTYPE, target)


class Python(Case):
    def setUp(self):
        super().setUp()
        self.repository = Pypi(self.store)

    def upload(self, file, data, name="tool", version="1.0", **options):
        return self.store.send(self.repository.upload(name, version, data, file), **options)

    def assert_served(self, package, file, data):
        page = self.store.ask("GET", self.repository.index(package), headers=Pypi.ACCEPT)
        self.assertIn(file, [it["filename"] for it in page.expect(200).json()["files"]])
        path = f"{self.repository.base}/packages/{package}/{file}"
        self.assertEqual(self.store.ask("GET", path).body, data)

    def test_sdists_in_every_packing(self):
        def bzip2(files):
            return bz2.compress(archives.tar_entries(files) + bytes(1024))

        for version, ending, pack in [
            ("1", "zip", zipped),
            ("2", "tar.bz2", bzip2),
            ("3", "tgz", tgz),
        ]:
            file, data = f"tool-{version}.{ending}", pack(archives.sdist_files("tool", version))
            self.upload(file, data, version=version).expect(200)
            self.assert_served("tool", file, data)
        second = self.upload("tool-1.tar.gz", tgz(archives.sdist_files("tool", "1")), version="1")
        self.assertIn(b"already exists", second.expect(400).body)
        self.upload("tool-4.zip", zipped(archives.sdist_files("other", "4")), version="4").expect(
            400
        )
        self.repository.verify()

    def test_every_valid_version_in_a_file_name(self):
        for name, version, listed in [
            ("post", "2.0.2-1", "2.0.2.post1"),
            ("my-beta", "1.0-beta-2", "1.0b2"),
            ("local", "1!2.0+cpu-x", "1!2.0+cpu.x"),
            ("same", "1-2", "1.post2"),
            ("same-1", "2", "2"),
        ]:
            data = tgz([(f"{name}-{version}/PKG-INFO", core_metadata(name, version))])
            self.upload(f"{name}-{version}.tar.gz", data, name, version).expect(200)
            self.assertEqual(self.repository.versions(name), [listed])
            self.assert_served(name, f"{name}-{version}.tar.gz", data)
        wheel = zipped([("tool-1.0_1.dist-info/METADATA", core_metadata("tool", "1.0-1"))])
        self.upload("tool-1.0_1-py3-none-any.whl", wheel, version="1.0-1").expect(200)

    def test_an_ambiguous_file_name_is_authorized_for_the_project_inside(self):
        token = self.store.registry("token", self.repository.name, "same")
        data = tgz(archives.sdist_files("same-1", "2"))
        key = Key(*token.strip().split(":", 1))
        self.upload("same-1-2.tar.gz", data, "same-1", "2", key=key).expect(403)

    def test_sdists_of_python_2(self):
        latin = core_metadata("tool", "1") + b"Author: Andr\xe9\n"
        for version, files in {
            "1": [("tool-1/PKG-INFO", latin), ("tool-1/caf\udce9.txt", b"")],
            "2": [("._tool-2", b"attributes"), *archives.sdist_files("tool", "2")],
            "3": [("another-folder/PKG-INFO", core_metadata("tool", "3"))],
            "4": [("tool-4/setup.py", b"")],
        }.items():
            self.upload(f"tool-{version}.tar.gz", tgz(files), version=version).expect(200)
        self.assertEqual(self.repository.versions("tool"), ["1", "2", "3", "4"])

    def test_links_have_to_stay_inside(self):
        files = [*archives.sdist_files("tool", "1.0"), ("tool-1.0/README.md", b"hello")]
        here = symlink("tool-1.0/here", ".")
        for name, links in {
            "upwards": symlink("tool-1.0/a/b", "../../x"),
            "through a link": symlink("tool-1.0/out", "here/..") + here,
            "file below a link": here + tar_head("tool-1.0/here/PKG-INFO"),
            "in place of a file": symlink("tool-1.0/README.md", "PKG-INFO"),
            "hard link to a link": symlink("tool-1.0/a/up", "..")
            + tar_head("tool-1.0/up", 0, tarfile.LNKTYPE, "tool-1.0/a/up"),
            "device": tar_head("tool-1.0/null", 0, tarfile.CHRTYPE),
        }.items():
            with self.subTest(name):
                self.upload("tool-1.0.tar.gz", tgz(files, links)).expect(400)
        links = symlink("tool-1.0/docs/README", "../README.md") + here
        links += tar_head("tool-1.0/copy", 0, tarfile.LNKTYPE, "tool-1.0/README.md")
        self.upload("tool-1.0.tar.gz", tgz(files, links)).expect(200)

    def test_zeros_may_follow_the_compressed_stream(self):
        data = tgz(archives.sdist_files("tool", "1.0")) + bytes(9000)
        self.upload("tool-1.0.tar.gz", data + b"x").expect(400)
        self.upload("tool-1.0.tar.gz", data).expect(200)
        self.assert_served("tool", "tool-1.0.tar.gz", data)

    def test_links_in_a_zip(self):
        for target, status in [("../x", 400), ("PKG-INFO", 200)]:
            data = io.BytesIO(zipped(archives.sdist_files("tool", "1.0")))
            with zipfile.ZipFile(data, "a") as archive:
                link = zipfile.ZipInfo("tool-1.0/link")
                link.external_attr = 0o120777 << 16
                archive.writestr(link, target)
            self.upload("tool-1.0.zip", data.getvalue()).expect(status)

    def test_crates_still_have_no_links(self):
        repository = Cargo(self.store)
        crate = tgz(archives.crate_files("tool", "1.0.0"), symlink("tool-1.0.0/a", "filling"))
        self.store.send(repository.upload("tool", "1.0.0", crate)).expect(400)


class JavaScript(Case):
    def setUp(self):
        super().setUp()
        self.repository = Npm(self.store)

    def publish(self, version, fields, files=(), tag="latest", name="@team/tool"):
        manifest = {"name": name, "version": version, **fields}
        tarball = tgz([("package/package.json", as_json(manifest)), *files])
        document = self.repository.document(name, version, tarball)
        document["versions"][version].update(fields)
        document["dist-tags"] = {tag: version}
        self.store.ask("PUT", self.repository.index(name), as_json(document), JSON).expect(201)
        return len(as_json(manifest))

    def packument(self, headers=None, name="@team/tool"):
        body = self.store.ask("GET", self.repository.index(name), headers=headers).expect(200).body

        def without_repeats(pairs):
            self.assertEqual(len(pairs), len(dict(pairs)), pairs)
            return dict(pairs)

        return json.loads(body, object_pairs_hook=without_repeats)

    def search(self, text):
        path = f"{self.repository.base}/-/v1/search?text={text}"
        return self.store.ask("GET", path).expect(200).json()

    def test_names_of_existing_packages(self):
        names = ["JSONStream", "jsonstream", "@team/_private", "@_team/-x", "it's(ok)!~"]
        published = {name: self.repository.published(name, "1.0.0") for name in names}
        for name, tarball in published.items():
            self.assertEqual(self.packument(name=name)["name"], name)
            self.assertEqual(self.repository.read(name, "1.0.0").body, tarball)
        self.assertEqual(self.search("JsonS")["total"], 2)
        shown = self.store.registry("package", self.repository.name, names[-1])
        self.assertIn("npm install 'it'\\''s(ok)!~@1.0.0' ", shown)
        for name in ["_a", "@team/.a", "@/a", "a*", "Node_Modules"]:
            self.repository.publish(name, "1.0.0").expect(400)

    def test_tarballs_of_early_packages(self):
        manifest = b'{"name": "old", "version": "0.4.0rc7", "author": "Andr\xe9"}'
        tarball = tgz([("old/package.json", manifest)], symlink("old/index.js", "lib/old.js"))
        self.store.send(self.repository.upload("old", "0.4.0-rc7", tarball)).expect(201)

    def test_the_tarball_decides_about_the_shrinkwrap(self):
        large = ("package/npm-shrinkwrap.json", b" " * (5 << 20))
        size = self.publish("1.0.0", {"_hasShrinkwrap": False}, [large])
        self.publish("2.0.0", {"_hasShrinkwrap": True}, [("package/a/npm-shrinkwrap.json", b"{}")])
        for headers in [None, ABBREVIATED]:
            versions = self.packument(headers)["versions"]
            self.assertEqual([it["_hasShrinkwrap"] for it in versions.values()], [True, False])
            dist = versions["1.0.0"]["dist"]
            self.assertEqual((dist["fileCount"], dist["unpackedSize"]), (2, size + (5 << 20)))

    def test_the_top_follows_the_latest_version(self):
        written = {"author": "Ann <ann@example.com>", "repository": "team/tool", "license": "MIT"}
        written.update(keywords="a, b", contributors=["Bo"], maintainers=["Cy"])
        self.publish("1.0.0", written, [("package/Readme.md", b"# Tool\n\nDoes it.\n")])
        self.publish("2.0.0-rc.1", {"license": "ISC", "description": "Next"}, tag="next")
        expected = {
            "author": {"name": "Ann", "email": "ann@example.com"},
            "bugs": {"url": "https://github.com/team/tool/issues"},
            "contributors": [{"name": "Bo"}],
            "description": "Does it.",
            "homepage": "https://github.com/team/tool#readme",
            "keywords": ["a", "b"],
            "license": "MIT",
            "readme": "# Tool\n\nDoes it.\n",
            "readmeFilename": "Readme.md",
            "repository": {"type": "git", "url": "git+https://github.com/team/tool.git"},
            "users": {},
        }
        top, index = self.packument(), self.repository.index("@team/tool")
        self.assertEqual({name: top.get(name) for name in expected}, expected)
        self.assertEqual(top["versions"]["1.0.0"]["_id"], "@team/tool@1.0.0")

        # An edit sends the whole packument back. That freezes no field, and makes no owner.
        top["dist-tags"]["latest"], top["users"] = "2.0.0-rc.1", {"ann": True}
        self.store.ask("PUT", index, as_json(top), JSON).expect(200)
        top = self.packument()
        self.assertEqual((top["license"], top["description"]), ("ISC", "Next"))
        self.assertEqual((top.get("author"), top["maintainers"]), (None, []))
        self.assertEqual(top["users"], {"ann": True})

    def test_search_has_the_documented_fields(self):
        self.publish("1.0.0", {"keywords": ["a"], "repository": "team/tool", "description": "Does"})
        top, found = self.packument(), self.search("tool")
        user = {"username": top["versions"]["1.0.0"]["_npmUser"]["name"], "email": ""}
        expected = {
            "name": "@team/tool",
            "scope": "team",
            "version": "1.0.0",
            "description": "Does",
            "keywords": ["a"],
            "date": top["time"]["1.0.0"],
            "links": {
                "npm": f"{self.store.url}{self.repository.base}/@team/tool",
                "homepage": "https://github.com/team/tool#readme",
                "repository": "https://github.com/team/tool",
                "bugs": "https://github.com/team/tool/issues",
            },
            "publisher": user,
            "maintainers": [user],
        }
        (hit,) = found["objects"]
        self.assertEqual(hit["package"], expected)
        self.assertEqual(set(hit["score"]["detail"]), {"quality", "popularity", "maintenance"})
        self.assertEqual(hit["searchScore"], hit["score"]["final"])
        self.assertGreaterEqual(found["time"], expected["date"])

    def store_as_an_earlier_version(self, lose=None):
        """Rewrites the objects of @team/tool without what is derived from its tarballs."""
        name, s3 = self.repository.name, self.store.s3()
        self.store.registry("delete", name, "--objects", "keep")
        key = f"{name}/.coffer/packages/@team/tool"
        record = json.load(s3.get_object(Bucket=BUCKET, Key=key)["Body"])
        del record["rendered_by"]
        for version in record["versions"]:
            number, dist = version["version"], version["files"][0]["details"]
            version["details"] = {"name": "@team/tool", "version": number, "keywords": "a, b"}
            del dist["fileCount"], dist["unpackedSize"]
        summary = {"name": "@team/tool", "latest": number, "description": ""}
        for path, value in {
            ".coffer/packages/@team/tool": record,
            ".coffer/names/@team/tool": summary,
            "@team/tool/index.json": {"name": "@team/tool"},
            "@team/tool/install.json": {"name": "@team/tool"},
        }.items():
            s3.put_object(Bucket=BUCKET, Key=f"{name}/{path}", Body=as_json(value))
        if lose:
            s3.delete_object(Bucket=BUCKET, Key=self.repository.key("@team/tool", lose))
        self.store.registry("create", name, "--format", "npm", "--take-over")

    def test_stored_packages_get_the_new_fields_when_they_are_read(self):
        self.publish("1.0.0", {}, [("package/npm-shrinkwrap.json", b"{}")])
        self.publish("2.0.0", {})
        revision = self.packument()["_rev"]
        self.store_as_an_earlier_version()
        self.repository.verify()
        self.assertEqual(self.search("tool")["objects"][0]["package"]["keywords"], ["a", "b"])
        versions = self.packument(ABBREVIATED)["versions"]
        self.assertEqual([it["_hasShrinkwrap"] for it in versions.values()], [True, False])
        top = self.packument()
        self.assertEqual((top["keywords"], top["_rev"]), (["a", "b"], revision))
        self.repository.verify()

    def test_a_lost_tarball_does_not_stop_the_upgrade_of_the_others(self):
        self.publish("1.0.0", {}, [("package/npm-shrinkwrap.json", b"{}")])
        self.publish("2.0.0", {})
        self.store_as_an_earlier_version(lose="2.0.0")
        versions = self.packument()["versions"]
        self.assertEqual([it.get("_hasShrinkwrap") for it in versions.values()], [True, None])
        said = self.store.registry("reindex", self.repository.name, code=3)
        self.assertIn("a tarball could not be examined", said)


class Others(Case):
    def test_a_build_cache_is_an_index_of_blobs(self):
        repository, registry = Oci(self.store), self.store.registry
        blobs = {archives.LAYER: tgz([]), "application/vnd.buildkit.cacheconfig.v0": b"{}"}
        entries = [descriptor(media_type, blob) for media_type, blob in blobs.items()]
        index = as_json({"schemaVersion": 2, "mediaType": INDEX, "manifests": entries})
        push = Request("PUT", repository.download("app", "cache"), index, {"Content-Type": INDEX})
        self.assertIn(b"MANIFEST_BLOB_UNKNOWN", self.store.send(push).expect(400).body)
        for blob in blobs.values():
            self.store.send(repository.blob_upload("app", blob)).expect(201)
        self.store.send(push).expect(201)
        self.assertEqual(repository.read("app", "cache").body, index)
        repository.verify()
        layer = repository.blob("app", entries[0]["digest"])
        self.store.ask("DELETE", layer).expect(409)
        registry("unpublish", repository.name, "app", digest(index))
        registry("purge", repository.name, "--yes")
        self.store.ask("GET", layer).expect(404)

    def test_latest_of_plain_files_is_in_natural_order(self):
        repository = Files(self.store)
        for package, versions in {
            "short": ["1.10", "1.9", "2.0-rc1"],
            "dated": ["2026.01.10", "2026.01.09"],
            "built": ["build-100", "build-99"],
        }.items():
            for version in versions:
                repository.published(package, version)
            latest = repository.read(package, "latest").expect(200)
            self.assertEqual(latest.headers["X-Package-Version"], versions[0])

    def test_a_publisher_adds_no_line_to_a_command(self):
        repository, files = Npm(self.store), Files(self.store)
        text = "a\nFORGED\rb\x1b[2Jc\x9bd\u2028e\u202ef\x85g\x0bh"
        document = repository.document("tool", "1.0.0", repository.artifact("tool", "1.0.0", b""))
        document["versions"]["1.0.0"].update(description=text, deprecated=text)
        self.store.ask("PUT", repository.index("tool"), as_json(document), JSON).expect(201)
        for _ in range(2):
            self.store.ask("PUT", f"{files.base}/tool/1/a%E2%80%A8FORGED", b"x").expect(201)
            self.store.registry("unpublish", files.name, "tool", "1")
        self.store.registry("restore", files.name, "tool", "1")
        for command, code, count in [
            (["package", repository.name, "tool"], 0, 4),
            (["search", "--repository", repository.name], 0, 2),
            (["package", repository.name, "tool", "--json"], 0, 1),
            (["package", files.name, "tool"], 0, 8),
            (["restore", files.name, "tool", "1"], 1, 1),
        ]:
            said = self.store.registry(*command, code=code)
            self.assertIn("FORGED", said)
            self.assertEqual(len(said.splitlines()), count, said)
            self.assertTrue(said.replace("\n", "").isprintable(), ascii(said))
        shown = self.store.registry("package", repository.name, "tool", "--json")
        self.assertEqual(json.loads(shown)["description"], text)


if __name__ == "__main__":
    unittest.main()
