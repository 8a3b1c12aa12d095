"""Groups: who owns a name, rules for upstream releases, permissions and signatures."""

import unittest

from formats import Files, Npm, Pypi
from mock_upstream import reply
from more_formats import CACHEABLE, Debian, Go, Helm, Rpm, stored_version
from relayed import OriginCase, change, delete, for_each, group


class Groups(OriginCase):
    @for_each(CACHEABLE)
    def test_our_name_never_comes_from_upstream_until_it_is_released(self, origin, package):
        ours = origin.kind(self.store)
        both = group(origin.cache(), ours)
        public = origin.packages.published(package, "1.9.0", seed=1)
        self.assertEqual(both.versions(package), ["1.9.0"])
        self.assertEqual(both.read(package, "1.9.0").body, public)
        artifact = both.published(package, "1.0.0")
        origin.seen.clear()
        self.assertEqual([ours.versions(package), both.versions(package)], [["1.0.0"]] * 2)
        response = both.read(package, "1.0.0")
        self.assertEqual(response.body, artifact)
        both.read(package, "1.9.0").expect(404)
        version = response.headers["Docker-Content-Digest"] or stored_version(ours, "1.0.0")
        delete(ours, package, version)
        self.store.manage("POST", f"repositories/{ours.name}/purge", {}).expect(200)
        self.assertEqual(both.versions(package), [])
        self.assertIn(b"release-name", both.read(package, "1.9.0").expect(404).body)
        self.assertEqual(origin.requests_for("tool"), 0)
        path = f"repositories/{ours.name}/release-name"
        self.store.manage("POST", path, {"name": package}).expect(204)
        self.assertEqual(both.versions(package), ["1.9.0"])
        change(both, claims=[package[:-1]]).expect(200)
        self.assertEqual(both.versions(package), [])
        both.read(package, "1.9.0").expect(404)

    @for_each(CACHEABLE)
    def test_rules_hold_for_lists_and_for_stored_files(self, origin, package):
        cache = origin.cache()
        both = group(cache)
        for version in ("1.0.0", "1.1.0"):
            origin.packages.published(package, version)
            both.read(package, version).expect(200)
        for rules in ({"block": [f"{package}@1.1.*"]}, {"block": [], "allow": ["*ool@1.0.0*"]}):
            change(cache, **rules).expect(200)
            if origin.kind is not Files:
                self.assertEqual(both.versions(package), ["1.0.0"])
            both.read(package, "1.0.0").expect(200)
            both.read(package, "1.1.0").expect(403)
        change(cache, allow=[], minAgeSeconds=3600, minAgeExempt=["*@1.0.0*"]).expect(200)
        both.read(package, "1.0.0").expect(200)
        self.assertIn(b"minimum age", both.read(package, "1.1.0").expect(403).body)
        if origin.kind in (Npm, Pypi, Go, Helm):
            self.assertEqual(both.versions(package), ["1.0.0"])

    @for_each([Npm, Debian])
    def test_the_versions_of_two_caches_are_never_merged(self, first, package):
        second = self.origin(first.kind)
        both = group(first.cache(), second.cache())
        first.packages.published(package, "1.0.0")
        for name in (package, "other", "third"):
            second.packages.published(name, "2.0.0")
        self.assertEqual([both.versions(package), both.versions("other")], [["1.0.0"], ["2.0.0"]])
        both.read("other", "2.0.0").expect(200)
        first.behavior = reply(503)
        both.read("other", "2.0.0").expect(200)
        self.assert_blames(first, both.read("third", "2.0.0"))

    @for_each([Debian, Rpm])
    def test_only_verified_indexes_are_signed(self, origin, package):
        origin.packages.published(package, "1.0.0")
        origin.rewrite = lambda it: it.replace(b"Origin: ", b"Origin: x").replace(b"n>1", b"n>2")
        response = self.store.ask("GET", group(origin.cache()).index(package))
        self.assertIn(b"not signed", response.expect(502).body)

    def test_go_asks_nobody_about_our_modules_or_paths_below_them(self):
        origin, database = self.origin(Go), self.mock(reply(200, b"1\n"))
        both = group(Go(self.store), origin.cache("--checksum-database", database.url))
        both.published(Go.PACKAGE, "1.0.0")
        self.assertEqual(both.versions(f"{Go.PACKAGE}/inner"), [])
        for name, status in ((Go.PACKAGE, 404), ("example.test/other", 200)):
            self.store.ask("GET", f"{both.base}/sumdb/sum.test/lookup/{name}@v1.0.0").expect(status)
        paths = [request.path for request in origin.seen + database.seen]
        self.assertEqual(paths, ["/lookup/example.test/other@v1.0.0"])

    @for_each([Npm, Helm])
    def test_a_public_group_does_not_open_a_private_member(self, origin, package):
        members = origin.kind(self.store), origin.cache("--public=true")
        public, private = group(*members, flags=["--public=true"]), group(*members)
        public.published(package, "1.0.0")
        origin.packages.published("other", "1.0.0")
        self.store.ask("GET", public.download("other", "1.0.0"), key=None).expect(200)
        ours = public.index(package), public.download(package, "1.0.0")
        for path in (*ours, private.download("other", "1.0.0")):
            self.store.ask("GET", path, key=None).expect(401)

    def test_impossible_settings_are_rejected(self):
        ours, cache = Npm(self.store), self.origin(Npm).cache()
        both = group(ours, cache)
        others = [[both.name], [group(ours).name], [Files(self.store).name], ["missing"]]
        for members in ([], [ours.name] * 2, *others):
            change(both, members=members).expect(400, 409)
        change(both, block=["tool"]).expect(400)
        change(cache, block=["tool@>=1"]).expect(400)
        change(ours, upstream="http://origin.invalid").expect(400)
        self.store.manage("DELETE", f"repositories/{ours.name}").expect(409)

    def test_quickstart_creates_three_repositories(self):
        origin = self.origin(Files)
        artifact = origin.packages.published("tool", "1")
        source = f"files={origin.url}{origin.packages.base}"
        printed = self.store.registry("quickstart", source, "--allow-private-upstream")
        self.assertIn(f"{self.store.url}/r/files", printed)
        self.assertEqual(self.store.ask("GET", "/r/files/tool/1/file.bin").body, artifact)
        self.store.ask("PUT", "/r/files/own/1/file", b"x").expect(201)
        self.assertIn("files-hosted", self.store.registry("status", "files", "--package", "own"))

    def test_a_search_covers_the_members(self):
        hosted = Helm(self.store)
        hosted.published("tool", "1.0.0")
        found = self.store.registry("search", "--repository", group(hosted).name, "tool")
        self.assertIn("1.0.0", found)

    def test_using_a_later_cache_directly_does_not_give_it_the_name(self):
        first, second = self.origin(Npm), self.origin(Npm)
        first.packages.published("tool", "1.0.0")
        second.packages.published("tool", "2.0.0")
        caches = first.cache(), second.cache()
        caches[1].read("tool", "2.0.0").expect(200)
        both, first.behavior = group(*caches), reply(503)
        self.assert_blames(first, both.read("tool", "2.0.0"))
        first.behavior = first.relay
        self.assertEqual(both.versions("tool"), ["1.0.0"])

    @for_each([Npm, Helm])
    def test_files_come_from_the_upstream_whose_versions_are_listed(self, first, package):
        second = self.origin(first.kind)
        first.packages.published(package, "1.0.0")
        for name in (package, "other"):
            second.packages.published(name, "2.0.0")
        caches = first.cache(), second.cache()
        caches[1].read(package, "2.0.0").expect(200)
        both = group(*caches)
        self.assertEqual(both.versions(package), ["1.0.0"])
        both.read(package, "2.0.0").expect(404)
        both.read(package, "1.0.0").expect(200)
        both.read("other", "2.0.0").expect(200)
        explained = self.store.registry("status", both.name, "--package", "other")
        self.assertIn(f"{caches[1].name}, unless the upstream of an earlier cache", explained)

    @for_each([Debian, Rpm])
    def test_the_last_index_stays_while_an_upstream_is_half_updated(self, origin, package):
        both = group(origin.cache())
        origin.packages.published(package, "1.0.0")
        self.assertEqual(both.versions(package), ["1.0.0"])
        origin.packages.published(package, "1.1.0")
        top = origin.packages.index(package)
        origin.behavior = lambda it: (origin.relay if it.path == top else reply(404))(it)
        self.assertEqual(both.versions(package), ["1.0.0"])

    def test_an_rpm_that_obsoletes_ours_or_is_blocked_by_version_is_left_out(self):
        origin = self.origin(Rpm)
        both = group(Rpm(self.store), origin.cache("--block", "bad@0:1.0"))
        origin.packages.published("bad", "1.0")
        artifact = both.artifact("other", "1.0", b"", obsoletes="tool")
        self.store.send(origin.packages.upload("", "", artifact)).expect(201)
        self.assertEqual([both.versions("bad"), both.versions("other")], [[], ["1.0"]])
        both.published("tool", "1.0")
        self.assertEqual(both.versions("other"), [])


if __name__ == "__main__":
    unittest.main()
