"""Download and search statistics: what counts, who sees it, and that it is stored in batches."""

import unittest
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime

import declarative
from archives import MANIFEST, as_json, descriptor, digest
from formats import FORMATS, Files, Npm, Oci, Pypi
from store import ROOT, Case, Request
from zig import Zig


def today():
    return datetime.now(UTC).date().isoformat()


class UsageCase(Case):
    def get(self, repository, route, key=ROOT):
        return self.store.manage("GET", f"repositories/{repository.name}/{route}", key=key)

    def downloads(self, repository, package):
        return (
            self.get(
                repository, f"downloads?name={package.replace('/', '%2F').replace('@', '%40')}"
            )
            .expect(200)
            .json()
        )

    def statistics(self, repository):
        return self.get(repository, "usage").expect(200).json()

    def restart(self):
        self.store.stop()
        self.store.start()


class Counting(UsageCase):
    def test_each_full_get_counts_for_its_version_and_day(self):
        for kind in {*FORMATS, Zig}:
            with self.subTest(kind.FORMAT):
                repository, began = kind(self.store), today()
                package = {Zig: "team/my-tool", Npm: "@team/my-tool"}.get(kind, "my-tool")
                for version in ("1.0.0", "2.0.0"):
                    repository.published(package, version)
                path = repository.download(package, "1.0.0")
                etag = self.store.ask("HEAD", path).expect(200).headers["ETag"]
                self.store.ask("GET", path, headers={"If-None-Match": etag}).expect(304)
                self.store.ask("GET", path, headers={"Range": "bytes=0-9"}).expect(206)
                self.store.ask("GET", path, key=None).expect(401)
                repository.read(package, "3.0.0").expect(404)
                repository.versions(package)
                for total, version in enumerate(["1.0.0", "2.0.0", "2.0.0"], 1):
                    repository.read(package, version).expect(200)
                    self.assertEqual(self.statistics(repository)["totalDownloads"], total)
                counts = self.downloads(repository, package)
                self.assertEqual(counts["versions"], {"1.0.0": 1, "2.0.0": 2})
                self.assertEqual(len(counts["days"]), 30)
                days = [day for day in counts["days"] if began <= day["date"] <= today()]
                self.assertEqual(sum(day["downloads"] for day in days), 3)
                self.assertEqual(sum(day.get("versions", {}).get("2.0.0", 0) for day in days), 2)

    def test_the_fetch_route_of_a_declarative_repository_counts(self):
        repository = declarative.Repository(self.store)
        repository.publish("team/tool/1.0.0/any").expect(201)
        repository.get("/v1/team/tool/latest").expect(200)
        repository.ask("HEAD", "/v1/team/tool/1.0.0/any/blob").expect(200)
        for _ in range(2):
            repository.fetch("team/tool/1.0.0/any").expect(200)
        self.restart()
        self.assertEqual(self.downloads(repository, "team/tool")["versions"], {"1.0.0": 2})
        self.store.registry("verify", repository.name)

    def test_wheel_metadata_and_image_indexes_do_not_count(self):
        wheels, images = Pypi(self.store), Oci(self.store)
        wheels.published("tool", "1.0.0")
        self.store.ask("GET", wheels.download("tool", "1.0.0") + ".metadata").expect(200)
        self.assertEqual(self.downloads(wheels, "tool")["total"], 0)
        manifest = images.published("app", "amd64")
        index = as_json({"schemaVersion": 2, "manifests": [descriptor(MANIFEST, manifest)]})
        headers = {"Content-Type": "application/vnd.oci.image.index.v1+json"}
        self.store.ask("PUT", images.download("app", "1"), index, headers).expect(201)
        for reference in ("1", digest(manifest)):
            images.read("app", reference).expect(200)
        self.assertEqual(self.downloads(images, "app")["versions"], {digest(manifest): 1})

    def test_an_aborted_download_does_not_count(self):
        files = Files(self.store)
        files.published("tool", "1", size=24 << 20)
        with self.store.begin(Request("GET", files.download("tool", "1"))).socket as connection:
            self.assertEqual(connection.recv(12), b"HTTP/1.1 200")
        files.read("tool", "1").expect(200)
        self.assertEqual(self.downloads(files, "tool")["total"], 1)

    def test_counts_are_batched_and_add_up_across_restarts(self):
        files = Files(self.store)
        names = [f"tool{number}" for number in range(120)]
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda name: files.published(name, "1"), names))
            for rounds in (1, 2):
                commands = self.store.metric("commands_applied_total")
                downloads = self.store.metric("registry_downloads_total")
                list(pool.map(lambda name: files.read(name, "1").expect(200), [*names, "tool7"]))
                self.assertLess(self.store.metric("commands_applied_total") - commands, 30)
                self.assertEqual(self.store.metric("registry_downloads_total") - downloads, 121)
                self.assertEqual(self.statistics(files)["totalDownloads"], 121 * rounds)
                self.assertEqual(self.downloads(files, "tool7")["total"], 2 * rounds)
                self.restart()
        statistics = self.statistics(files)
        self.assertEqual(sum(day["downloads"] for day in statistics["days"]), 242)
        self.assertEqual(statistics["topPackages"][0], {"name": "tool7", "total": 4, "recent": 4})
        self.assertRegex(self.store.registry("usage", files.name), r"tool7 +4 +4\n")
        self.assertRegex(self.store.registry("usage", files.name, "tool7"), r"\n1 +4\n")

    def test_only_administrators_see_top_and_empty_queries(self):
        zig = Zig(self.store)
        zig.release("team/http", "1.0.0")
        for query in ("http", "+HTTP+", "quaternion"):
            zig.api("GET", f"search?q={query}").expect(200)
        self.restart()
        zig.api("GET", "search?q=http").expect(200)
        zig.api("GET", "autocomplete?q=ht").expect(200)
        statistics, empty = self.statistics(zig), {"query": "quaternion", "count": 1}
        self.assertEqual(statistics["topQueries"], [{"query": "http", "count": 3}, empty])
        self.assertEqual(statistics["emptyQueries"], [empty])
        self.assertRegex(self.store.registry("usage", zig.name), r"RESULTS.*\nquaternion +1\n")
        self.assertEqual(self.store.metric("registry_searches_total"), 1)
        self.assertEqual(self.store.metric("registry_search_index_packages"), 1)
        publisher = self.store.user("publisher", "readwrite")
        self.get(zig, "usage", publisher).expect(403)
        self.get(zig, "downloads?name=team%2Fhttp", publisher).expect(200)
        self.get(zig, "downloads?name=team%2Fhttp", self.store.user("outsider")).expect(403)
        self.get(zig, "downloads?name=team%2Fmissing").expect(404)
        self.get(zig, "usage?days=91").expect(400)

    def test_search_sees_each_download_at_once(self):
        zig = Zig(self.store)
        expected = {"team/a": 0, "team/b": 0}
        for package in expected:
            zig.release(package, "1.0.0")
        for batch in ("a", "bab", "", "b"):
            for name in batch:
                zig.read(f"team/{name}", "1.0.0").expect(200)
                expected[f"team/{name}"] += 1
            hits = zig.api("GET", "search?q=team").json()["items"]
            self.assertEqual({hit["full_name"]: hit["download_count"] for hit in hits}, expected)
            total = zig.api("GET", "stats").json()["total_downloads"]
            self.assertEqual(total, sum(expected.values()))

    def test_nothing_is_counted_while_statistics_are_off(self):
        zig = Zig(self.store, "--statistics", "false")
        zig.release("team/http", "1.0.0")
        for expected in (0, 1):
            zig.read("team/http", "1.0.0").expect(200)
            zig.api("GET", "search?q=http").expect(200)
            found = self.statistics(zig)
            self.assertEqual((found["totalDownloads"], found["searches"]), (expected, expected))
            self.store.registry("set", zig.name, "--statistics", "true")

    def test_a_reused_name_does_not_inherit_counts(self):
        files = Files(self.store)
        files.published("tool", "1")
        files.read("tool", "1").expect(200)
        self.restart()
        files.read("tool", "1").expect(200)
        self.store.registry("unpublish", files.name, "tool", "1")
        self.assertEqual(self.downloads(files, "tool")["total"], 2)
        self.store.registry("purge", files.name, "--yes")
        files.published("tool", "1")
        self.assertEqual(self.downloads(files, "tool")["total"], 0)
        statistics = self.statistics(files)
        self.assertEqual((statistics["totalDownloads"], statistics["topPackages"]), (2, []))
        files.read("tool", "1").expect(200)
        self.store.registry("delete", files.name, "--objects", "delete")
        self.assertEqual(self.statistics(Files(self.store, name=files.name))["totalDownloads"], 0)


if __name__ == "__main__":
    unittest.main()
