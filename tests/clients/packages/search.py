"""Search and discovery: ranking, filters, curation, dependency graphs and permissions."""

import json
import re
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import quote, urlencode

import archives
import declarative
from archives import as_json
from formats import JSON, Cargo, Files, Npm, Pypi, for_each_format
from repositories import bypass
from store import BUCKET, ROOT, Case, until
from zig import Zig


def names(hits):
    return [hit["name"] for hit in hits]


class Search(Case):
    def request(self, repository, query="", key=ROOT, **options):
        options |= {"query": query} | ({"repository": repository.name} if repository else {})
        path = f"packages/search?{urlencode(options, quote_via=quote)}"
        return self.store.manage("GET", path, key=key)

    def hits(self, repository, query="", **options):
        return self.request(repository, query, **options).expect(200).json()["hits"]

    def found(self, repository, query="", **options):
        return names(self.hits(repository, query, **options))

    def command(self, *arguments, **options):
        return json.loads(self.store.registry(*arguments, "--json", **options))

    def publish_npm(self, repository, name, version="1.0.0", **fields):
        manifest = {"name": name, "version": version, **fields}
        archive = archives.tgz([("package/package.json", as_json(manifest))])
        document = repository.document(name, version, archive)
        document["versions"][version].update(fields)
        self.store.ask("PUT", repository.index(name), as_json(document), JSON).expect(201)

    def test_ranking_and_query_syntax(self):
        zig = Zig(self.store)
        zig.release("x/docs", "1.0.0", readme="\ufeff# Docs\r\nSpeaks HTTP and gopher.")
        zig.release("x/fetch", "1.0.0", description="HTTP clients", topics=["net"])
        zig.release("y/serve", "1.0.0", topics=["http", "net"], category="web", license="MIT")
        zig.release("y/http", "1.0.0")
        zig.release("y/http-draft", "1.0.0", draft=True)
        for query, expected in {
            "http": ["y/http", "y/serve", "x/fetch", "x/docs"],
            "gopher": ["x/docs"],
            "a client for HTTP": ["x/fetch"],
            "author:x tag:net http": ["x/fetch"],
            "owner:x -gopher": ["x/fetch"],
            "tag:net -license:mit": ["x/fetch"],
            "category:web language:zig": ["y/serve"],
            "http language:rust": [],
        }.items():
            self.assertEqual(self.found(zig, query), expected, query)
        suggestions = zig.api("GET", "autocomplete?q=ht").expect(200).body
        self.assertEqual(set(re.findall(rb'"([xy]/[\w-]+)"', suggestions)), {b"y/http"})

    def test_sorting_and_trending(self):
        files = Files(self.store)
        for name in ["b-tool", "c-tool", "a-tool"]:
            files.published(name, "1")
        files.published("c-tool", "2")
        self.assertEqual(self.command("discover", files.name)["trending"], [])
        for name, count, expected in [("c-tool", 1, "c"), ("b-tool", 4, "bc")]:
            for _ in range(count):
                files.read(name, "1").expect(200)
            discovery = self.command("discover", files.name)
            self.assertEqual("".join(name[0] for name in names(discovery["trending"])), expected)
        self.assertEqual(names(discovery["recent"]), ["c-tool", "a-tool", "b-tool"])
        star = {"name": "c-tool", "starred": True}
        self.store.manage("PUT", f"repositories/{files.name}/stars", star).expect(200, 204)
        orders = {"name": "abc", "downloads": "bca", "relevance": "bca", "created": "acb"}
        for sort, expected in (orders | {"stars": "cab", "updated": "cab"}).items():
            found = self.found(files, "tool", sort=sort)
            self.assertEqual("".join(name[0] for name in found), expected, sort)
        self.store.registry("yank", files.name, "b-tool", "1")
        last = self.hits(files, "tool")[-1]
        self.assertEqual((last["name"], last["deprecated"], last["downloads"]), ("b-tool", True, 4))
        self.assertEqual(self.found(files, "is:deprecated"), ["b-tool"])

    @for_each_format
    def test_follows_every_change(self, repository):
        self.assertEqual(self.found(repository), [])
        for version in ["1.0.0", "1.1.0"]:
            repository.published("needle", version)
            self.assertEqual(self.hits(repository, "eedl")[0]["latest"], version)
        for command, latest in [("unpublish", "1.0.0"), ("restore", "1.1.0")]:
            self.store.registry(command, repository.name, "needle", "1.1.0")
            self.assertEqual([hit["latest"] for hit in self.hits(repository)], [latest])
        self.store.registry("delete", repository.name, "--objects", "delete")
        self.assertEqual(self.found(type(repository)(self.store, name=repository.name)), [])

    def test_concurrent_publishers_find_their_packages(self):
        files = Files(self.store)

        def publish(number):
            for version in "1234":
                files.published(f"tool{number}", version)
                self.assertEqual(self.hits(files, f"tool{number}")[0]["latest"], version)

        with ThreadPoolExecutor(8) as pool:
            list(pool.map(publish, range(8)))

    def test_metadata_of_cargo_npm_and_pypi(self):
        cargo, npm, pypi = Cargo(self.store), Npm(self.store), Pypi(self.store)
        (path, manifest), *rest = archives.crate_files("tool", "1.0.0")
        manifest += b'keywords = ["quic"]\nauthors = ["Anna B <a@example.com>"]\nlicense = "MIT"\n'
        manifest += b'[dependencies]\nbase = "1"\n'
        sent = {"name": "tool", "vers": "1.0.0", "deps": [{"name": "base", "version_req": "1"}]}
        crate = archives.tgz([(path, manifest), *rest])
        self.store.send(cargo.upload("tool", "1.0.0", crate, as_json(sent))).expect(200)
        fields = {"keywords": ["quic"], "author": "Anna B", "license": "MIT"}
        self.publish_npm(npm, "tool", dependencies={"alias": "npm:base@^1"}, **fields)
        wheel = dict(archives.wheel_files("tool", "1.0.0", requires=["Base>=1"]))
        wheel["tool-1.0.0.dist-info/METADATA"] += b"Keywords: quic\nAuthor: Anna B\nLicense: MIT\n"
        self.store.send(pypi.upload("tool", "1.0.0", archives.zipped(wheel.items()))).expect(200)
        for repository in [cargo, npm, pypi]:
            repository.published("base", "1.0.0")
            for query in ["quic", "tag:quic author:anna license:mit", "depends:base"]:
                self.assertEqual(self.found(repository, query), ["tool"], repository.name)
            relations = self.command("graph", repository.name, "base")
            self.assertEqual(names(relations["dependents"]["hits"]), ["tool"])
            repository.verify()
        crates = self.store.ask("GET", f"{cargo.base}/api/v1/crates?q=quic").json()
        self.assertEqual(names(crates["crates"]), ["tool"])
        found = self.store.ask("GET", f"{npm.base}/-/v1/search?text=keywords:quic").json()
        self.assertEqual([hit["package"]["name"] for hit in found["objects"]], ["tool"])

    def test_package_tools_find_any_part_of_a_name(self):
        cargo, npm = Cargo(self.store), Npm(self.store)
        many_words = "-".join("abcdefghijklmnopqrstuvwxyz")
        for name in ["zlib-sys", "system", many_words]:
            cargo.published(name, "1.0.0")
            npm.published(name, "1.0.0")
        malformed = ['"open', "'90s", "../x", "a\x01b", "x" * 1000, "x " * 30]
        cases = {"-sys": ["zlib-sys"], many_words: [many_words]} | {it: [] for it in malformed}
        for text, expected in cases.items():
            found = self.store.ask("GET", f"{cargo.base}/api/v1/crates?q={quote(text)}")
            self.assertEqual(names(found.expect(200).json()["crates"]), expected, text)
            found = self.store.ask("GET", f"{npm.base}/-/v1/search?text={quote(text)}").expect(200)
            self.assertEqual(names(it["package"] for it in found.json()["objects"]), expected)
            arguments = ["search", "--json", "--repository", npm.name, "--", text]
            found = json.loads(self.store.registry(*arguments))
            self.assertEqual((names(found["packages"]), found["more"]), (expected, False))
            for hit in found["packages"]:
                self.assertLessEqual({"repository", "name", "latest", "description"}, hit.keys())

    def test_a_scope_can_have_its_at_sign(self):
        npm = Npm(self.store)
        self.publish_npm(npm, "@acme/tool")
        self.assertEqual(self.found(npm, "scope:@acme"), ["@acme/tool"])

    def test_a_python_license_can_be_a_classifier(self):
        pypi, wheel = Pypi(self.store), dict(archives.wheel_files("tool", "1.0.0"))
        classifier = b"Classifier: License :: OSI Approved :: MIT License\n"
        wheel["tool-1.0.0.dist-info/METADATA"] += classifier
        self.store.send(pypi.upload("tool", "1.0.0", archives.zipped(wheel.items()))).expect(200)
        self.assertEqual([it["license"] for it in self.hits(pypi, "license:mit")], ["MIT License"])

    def test_pages_across_repositories(self):
        files, cargo = Files(self.store), Cargo(self.store)
        files.published("zebra-kit", "1")
        files.published("myzebra", "1")
        cargo.published("zebra", "1.0.0")
        cargo.published("zebrafish", "1.0.0")
        pages = [self.command("search", "zebra", "--limit", "2", "--offset", n) for n in "02"]
        self.assertEqual(
            [(names(page["packages"]), page["more"], page["total"]) for page in pages],
            [(["zebra", "zebra-kit"], True, 4), (["zebrafish", "myzebra"], False, 4)],
        )
        self.assertEqual(self.found(None, "zebra language:rust"), ["zebra", "zebrafish"])
        literal = self.command("search", "--names-only", "zebra-")
        self.assertEqual(names(literal["packages"]), ["zebra-kit"])
        self.request(None, offset=10_001).expect(400)

    def test_featured_packages_and_categories(self):
        zig, registry = Zig(self.store), self.store.registry
        zig.release("x/one", "1.0.0", category="net")
        zig.fetch(zig.release("x/two", "1.0.0")["tarball_url"], ROOT).expect(200)
        self.assertEqual(self.found(zig, "category:net"), ["x/one"])
        registry("category", "set", zig.name, "Net", "--title", "Networking", "--add", "X/Two")
        registry("feature", zig.name, "x/two")
        self.assertEqual(self.found(zig, "category:net", sort="downloads"), ["x/two", "x/one"])
        self.store.kill()
        self.store.start()
        self.assertRegex(registry("category", "list", zig.name), r"net +Networking +2")
        self.assertRegex(registry("discover", zig.name), r"Featured:\n.*\nx/two ")
        self.assertEqual([hit["featured"] for hit in self.hits(zig, sort="name")], [False, True])
        registry("category", "set", zig.name, "net", "--remove", "x/two")
        self.assertRegex(registry("category", "list", zig.name), r"net +Networking +1")
        registry("category", "delete", zig.name, "net")
        self.assertRegex(registry("category", "list", zig.name), r"net +net +1")
        registry("feature", zig.name, "x/two", "--undo")
        self.assertEqual(self.command("discover", zig.name)["featured"], [])
        self.assertEqual(self.store.objects(f"{zig.name}/.coffer/discovery/"), {})

    def test_a_start_continues_from_the_snapshot_of_a_large_index(self):
        files, registry, s3 = Files(self.store), self.store.registry, self.store.s3()
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda number: files.published(f"p{number:03}", "1"), range(502)))
        registry("category", "set", files.name, "net", "--add", "p001")
        self.assertEqual(self.found(files, "category:net"), ["p001"])
        key = f"{files.name}/.coffer/usage/search-index"
        until("the snapshot is saved", lambda: self.store.objects(key))
        saved = s3.get_object(Bucket=BUCKET, Key=key)
        body = saved["Body"].read()
        registry("category", "set", files.name, "net", "--remove", "p001", "--add", "p002")
        files.published("p003", "2")
        files.published("new", "1")
        deletion = {"name": "p004", "version": "1"}
        self.store.manage("POST", f"repositories/{files.name}/delete", deletion).expect(200, 204)
        self.addCleanup(bypass(self.store))

        def latest(package):
            return [hit["latest"] for hit in self.hits(files, package)]

        # Only an index that comes from the snapshot can show version 7.
        marked = body.replace(b"p005\x1f\x1e1", b"p005\x1f\x1e7")
        for snapshot, version in [(body[:-9], "1"), (marked, "7")]:
            s3.put_object(Bucket=BUCKET, Key=key, Body=snapshot, Metadata=saved["Metadata"])
            written = self.store.objects(key)
            self.store.kill()
            self.store.start()
            found = [latest(it) for it in ["p003", "p004", "p005", "new"]]
            self.assertEqual(found, [["2"], [], [version], ["1"]])
            self.assertEqual(self.found(files, "category:net"), ["p002"])
            if snapshot != marked:
                until("it is replaced", lambda old=written: self.store.objects(key) != old)
        registry("reindex", files.name)
        log = Path(self.store.folder, "log")
        self.store.coffer("bucket", "quota", "set", BUCKET, "1KiB")
        try:
            self.assertEqual(latest("p005"), ["1"])
            until("the save fails", lambda: "index was not saved" in log.read_text())
        finally:
            self.store.coffer("bucket", "quota", "delete", BUCKET)
        until("the snapshot is saved again", lambda: self.store.objects(key), limit=60)
        registry("verify", files.name)
        registry("purge", files.name, "--yes")
        self.assertEqual(self.store.objects(key), {})

    def test_declarative_packages(self):
        repository = declarative.Repository(self.store)
        self.assertEqual(self.found(repository), [])
        repository.publish("acme/tool/1.0.0/linux").expect(201)
        self.store.registry("category", "set", repository.name, "cli", "--add", "acme/tool")
        self.assertEqual(self.found(repository, "owner:acme category:cli"), ["acme/tool"])
        self.store.registry("verify", repository.name)

    def test_graph_dependents_and_related(self):
        zig = Zig(self.store, "--public", "true")
        base = zig.release("x/base", "1.0.0", topics=["crypto"])
        middle = zig.release("x/middle", "1.0.0", dependencies={"base": base})
        other = base | {"tarball_url": "https://example.com/other.tar.gz"}
        zig.release("x/app", "1.0.0", dependencies={"middle": middle, "other": other})
        zig.release("x/hash", "1.0.0", topics=["crypto"])
        graph = self.command("graph", zig.name, "x/app")["graph"]
        self.assertEqual(names(graph["nodes"]), ["x/app", "x/middle", "x/base"])
        self.assertEqual((graph["nodes"][0]["external"], graph["cycles"]), (["other"], []))
        relations = self.command("graph", zig.name, "x/base")
        self.assertEqual(names(relations["dependents"]["hits"]), ["x/middle"])
        self.assertEqual(names(relations["related"]), ["x/hash"])
        zig.release("x/base", "2.0.0", dependencies={"middle": middle})
        text = self.store.registry("graph", zig.name, "x/app")
        self.assertIn("Cycle: x/middle -> x/base -> x/middle", text)

    def test_unreadable_packages_are_neither_listed_nor_counted(self):
        for public in ["true", "false"]:
            npm = Npm(self.store, "--public", public)
            self.publish_npm(npm, "open", keywords=["net"])
            self.publish_npm(npm, "secret", keywords=["net"], dependencies={"open": "1"})
            self.store.registry("feature", npm.name, "secret")
            self.store.registry("category", "set", npm.name, "tools", "--add", "secret")
            prefix = f"arn:aws:coffer:::{npm.name}/"
            statements = [
                {"Effect": effect, "Action": "coffer:ReadPackage", "Resource": prefix + package}
                for effect, package in [("Allow", "*"), ("Deny", "secret")]
            ]
            key = self.store.key(policy=json.dumps({"Statement": statements}))
            self.assertEqual(self.request(npm, "net", key=key).json()["total"], 1)
            discovery = self.command("discover", npm.name, key=key)
            self.assertEqual((discovery["packages"], discovery["categories"][0]["count"]), (1, 0))
            relations = self.command("graph", npm.name, "open", key=key)
            self.assertNotIn("secret", json.dumps([discovery, relations]))
            self.store.registry("graph", npm.name, "secret", key=key, code=1)
            self.store.registry("feature", npm.name, "open", key=key, code=1)

    def test_my_packages(self):
        files, anna = Files(self.store), self.store.user("anna", "readwrite")
        files.published("roots", "1")
        files.publish("annas", "1", key=anna).expect(201)
        self.assertEqual(self.found(None, mine="true", key=anna), ["annas"])

    def test_bad_input_is_rejected_and_stores_nothing(self):
        files = Files(self.store)
        files.published("tool", "1")
        before = files.objects()
        for query in ['"open', "../x", "a\0b", "x" * 10_000, "x " * 30]:
            self.assertIn(b"query", self.request(files, query).expect(400).body)
        self.request(files, limit=251).expect(400)
        self.assertEqual(self.found(files, offset=2**64 - 1), [])
        for path, body, status in [
            *(("category", {"slug": slug}, 400) for slug in ["", "..", 'a"', "a\0", "x" * 10_000]),
            ("category", {"slug": "a", "title": "two\nlines"}, 400),
            ("category", {"slug": "a", "add": ["tool", "missing"]}, 404),
            ("featured", {"name": "missing", "featured": True}, 404),
        ]:
            self.store.manage("PUT", f"repositories/{files.name}/{path}", body).expect(status)
        self.assertEqual(files.objects(), before)

    def test_an_unreadable_record_does_not_break_search(self):
        npm = Npm(self.store)
        for name in ["broken", "intact"]:
            self.publish_npm(npm, name, keywords=["net"])
        self.assertEqual(self.found(npm, "net"), ["broken", "intact"])
        self.addCleanup(bypass(self.store))
        self.store.announced.append("only partly searchable")
        key = f"{npm.name}/.coffer/packages/broken"
        self.store.s3().put_object(Bucket=BUCKET, Key=key, Body=b"{")
        self.store.registry("verify", npm.name, code=3)
        self.assertEqual(self.found(npm, "net"), ["intact"])
        self.assertEqual(self.found(npm, "broken"), ["broken"])


if __name__ == "__main__":
    unittest.main()
