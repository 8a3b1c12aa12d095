"""Groups: who owns a name, rules for upstream releases, permissions and signatures."""

import gzip
import json
import pathlib
import subprocess
import tempfile
import time
import unittest

from archives import sha256
from formats import Cargo, Files, Npm, Oci, Pypi
from mock_upstream import reply
from more_formats import CACHEABLE, Debian, Go, Helm, Maven, Rpm, stored_version
from relayed import OriginCase, change, delete, for_each, group
from store import until

# For each format: patterns that are rejected, that get a warning, and that get neither.
PATTERNS = {
    Npm: (
        (
            "a@4.4 a@4 a@v4 a@^1.2.0 a@~1.2.0 a@>=x a@latest a@V1.2.3 a@01.2.3 a@1.2.3.4.* a@1.2.?"
            " a@ a==1.0.0 ^a$ a|b a? @scope scope/* a@1.0.0,1.0.1 @scope/a.+"
        ),
        "A lodash.* !a a-1.2.3 1.2.3 a@4* a@1.0.0-2.0.0 a.*b",
        "a a* @scope/* @scope/** */a a@4.4.2 a@v4.4.2 a@4.4.* a@4.x a@4.X.X a@1.0.0-rc.* a@* v8",
    ),
    Cargo: ("a@1.0 a@=1.0.0 a:1.0.0 a.*", "", "Serde_Json serde_* a@1.0.0+build"),
    Go: (
        "a.test/b@v1.2 a.test/b@latest a.test/b@abc123 a.test/b/...",
        "github.com/owner a.test/Upper a.test/**/b",
        "a.test/b github.com/owner/* a.test/b@v1.2.3 a.test/b@1.2.3+incompatible",
    ),
    Pypi: (
        "a==1.0 a>=1 a~=1.0 a[extra] a@==1.0 a@1:0",
        "a@4.2 a@4 a-1.2 a.* a@latest a@1.0RC* a@1.0-2.0",
        "Zope.Interface Flask_* a@4.2.1 a@4.2.* a@1!2.0.0",
    ),
    Maven: (
        "a g:a:1.0 g:a:* g/a g:a@1.+ g:a@[1.0] g:a@1.0:sources",
        "org.g.* g:a@2.14 g:a@LATEST g:a-1.2 g:A",
        "org.g:* *:a g:a@2.14.1 g:a@2.14.* g:a@1.0-SNAPSHOT",
    ),
    Oci: (
        "a/b:1 a/b:* A/b a/b@sha256:abc a/b@1+2",
        "nginx docker.io/library/nginx a/b@1.25 a/b@V1",
        f"library/nginx a/* a/b@latest a/b@1.25.3 a/b@sha256:abc* a/b@sha256:{'0' * 64}",
    ),
    Helm: ("repo/a a@^1.0.0", "a@1.2 a-1.2.3.tgz", "a@1.2.3 a@1.2.*"),
    Debian: ("a=1.0 a:amd64 a_1.0 a@1.0_amd64 a@x:1", "a@1.2", "A a@1:1.2.3-1 a@1.2-1.1 g++"),
    Rpm: ("a>1 a@1..2", "a-3.0.7 a.x86_64 a@3.0.7-1.el9.x86_64", "a@3.0.7 a@0:3.0.7-1.el9"),
    Files: ("a/1.0 a?", "a@1.0 A", "a@latest a@1.0.0"),
}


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

    @for_each([Debian, Rpm])
    def test_an_older_signed_index_is_not_signed_again(self, origin, package):
        def record(handler):
            response = self.store.ask("GET", handler.path)
            old[handler.path] = reply(response.status, response.body)
            old[handler.path](handler)

        origin.packages.published(package, "1.0.0")
        both, old, origin.behavior = group(origin.cache()), {}, record
        self.assertEqual(both.versions(package), ["1.0.0"])
        time.sleep(1)  # Indexes are dated in seconds.
        origin.packages.published(package, "2.0.0")
        origin.behavior = origin.relay
        self.assertEqual(both.versions(package), ["1.0.0", "2.0.0"])
        origin.behavior = lambda handler: old.get(handler.path, reply(404))(handler)
        self.assertEqual(both.versions(package), ["1.0.0", "2.0.0"])
        self.store.stop()
        self.store.start()
        self.assertEqual(both.versions(package), ["1.0.0", "2.0.0"])
        self.assertEqual(
            self.store.ask("GET", both.index(package)).headers["Coffer-Cache"], "stale"
        )

    def test_a_signature_ends_with_its_key(self):
        def gpg(*arguments, data=b"", at="20200101T000000"):
            options = [
                "--batch",
                "--homedir",
                home,
                "--passphrase",
                "",
                "--faked-system-time",
                f"{at}!",
            ]
            done = subprocess.run(
                ["gpg", *options, *arguments], input=data, capture_output=True, check=True
            )
            return done.stdout

        def generate(name, usage, lifetime):
            said = gpg("--status-fd", "1", "--quick-generate-key", name, "ed25519", usage, lifetime)
            return said.decode().partition("KEY_CREATED P ")[2].split()[0]

        def sign(*options):
            origin.behavior = reply(200, gpg(*options, "--clearsign", data=release))

        def export():
            return gpg("--armor", "--export").decode()

        def check(status, keys=None):
            change(cache, upstreamKeys=keys or export()).expect(200)
            response = self.store.ask("GET", both.index("")).expect(status)
            self.assertEqual(b"has expired or is revoked" in response.body, status == 502)

        home = self.enterContext(tempfile.TemporaryDirectory())
        self.addCleanup(
            subprocess.run, ["gpgconf", "--homedir", home, "--kill", "all"], check=False
        )
        release = f"Suite: stable\nSHA256:\n {'0' * 64} 0 other\n".encode()
        expired, parent = generate("expired", "sign", "1y"), generate("parent", "cert", "never")
        gpg("--quick-add-key", parent, "ed25519", "sign", "1y")
        origin, hosted = self.mock(reply(404)), Debian(self.store)
        hosted.published("tool", "1.0.0")
        cache = Debian(
            self.store, "--upstream", origin.url, "--allow-private-upstream", "--list-ttl", "0"
        )
        change(cache, upstreamKeys=export()).expect(200)
        both = group(hosted, cache)
        for key in parent, expired:
            sign("-u", key)
            check(502)

        earlier = export()
        gpg("--quick-set-expire", expired, "never", at="20200102T000000")
        check(200, earlier + export())
        sign("-u", parent, "-u", expired)
        check(200, earlier + export())
        sign("-u", expired, "--default-sig-expire", "1d")
        check(502)

        earlier = export()
        revocation = pathlib.Path(home, "openpgp-revocs.d", f"{expired}.rev").read_bytes()
        sign("-u", expired)
        gpg("--import", data=revocation.replace(b":-----BEGIN", b"-----BEGIN"))
        check(502, earlier + export())

        # An index that was generated in time does not outlast the signature either.
        now = time.strftime("%Y%m%dT%H%M%S", time.gmtime())
        brief = generate("brief", "sign", "never")
        signed = gpg(
            "-u", brief, "--default-sig-expire", "seconds=3", "--clearsign", data=release, at=now
        )
        origin.behavior = reply(200, signed)
        change(cache, upstreamKeys=export()).expect(200)
        until(
            "the signature has expired", lambda: self.store.ask("GET", both.index("")).status == 502
        )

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
        change(cache, block=["tool@^1"]).expect(400)
        change(ours, upstream="http://origin.invalid").expect(400)
        self.store.manage("DELETE", f"repositories/{ours.name}").expect(409)

    def test_the_names_of_a_removed_member_do_not_fall_to_the_upstream(self):
        origin, old, new = self.origin(Npm), Npm(self.store), Npm(self.store)
        cache = origin.cache()
        both, rest = group(old, new, cache), [new.name, cache.name]
        for name in ("deleted", "claimed", "moved"):
            old.published(name, "1.0.0")
            origin.packages.published(name, "9.0.0")
        delete(old, "deleted", "1.0.0")
        self.assertIn(b"3 of", change(both, members=rest).expect(409).body)
        new.published("moved", "1.0.0")
        said = change(both, members=rest, claims=["claimed"]).expect(409).body
        self.assertIn(b"such as deleted", said)
        self.assertEqual(both.versions("deleted"), [])
        change(both, members=rest, claims=["claimed"], assignments=[f"*={cache.name}"]).expect(200)
        served = [both.versions(name) for name in ("deleted", "claimed", "moved")]
        self.assertEqual(served, [["9.0.0"], [], ["1.0.0"]])
        # An earlier assignment says nothing about the names of the next member that leaves.
        change(both, members=[cache.name]).expect(409)
        change(both, members=[old.name], assignments=[]).expect(200)

    def test_the_names_of_a_private_upstream_do_not_fall_to_a_public_one(self):
        origin = self.origin(Npm)
        origin.packages.published("tool", "1.0.0")
        private, successor = origin.cache(), origin.cache()
        # Being offline, it contacts nobody.
        public = Npm(self.store, "--upstream", "http://origin.invalid", "--offline", "true")
        both = group(private, public)
        both.read("tool", "1.0.0").expect(200)
        self.assertIn(b"such as tool", change(both, members=[public.name]).expect(409).body)
        # Neither a secret nor a private address shows that an upstream is private.
        change(public, upstreamSecret="only-for-the-rate-limit").expect(200)
        for other in public, self.origin(Npm).cache():
            self.assertIn(b"such as tool", change(both, members=[other.name]).expect(409).body)
        change(both, members=[successor.name]).expect(200)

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
        self.assertIn(f"stays with the cache {caches[1].name}", explained)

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

    def test_an_rpm_at_another_address_comes_through_the_cache(self):
        artifact = Rpm(self.store).artifact("tool", "1.0", b"")
        elsewhere, name = self.mock(reply(200, artifact)), "tool-1.0-1.noarch.rpm"
        primary = (
            '<metadata><package><name>tool</name><arch>noarch</arch><version ver="1.0" rel="1"/>'
            f'<checksum type="sha256">{sha256(artifact)}</checksum>'
            f'<location xml:base="{elsewhere.url}/files" href="{name}"/></package></metadata>'
        ).encode()
        repomd = (
            f'<repomd><data type="primary"><checksum type="sha256">{sha256(primary)}</checksum>'
            '<location href="repodata/primary.xml"/></data></repomd>'
        ).encode()
        files = {
            "/repodata/repomd.xml": reply(200, repomd),
            "/repodata/primary.xml": reply(200, primary),
        }
        origin = self.mock(lambda handler: files.get(handler.path, reply(404))(handler))
        flags = "--allow-private-upstream", "--trust-unsigned", "--public", "true"
        cache = Rpm(self.store, "--upstream", origin.url, *flags)
        self.store.ask("GET", cache.index("tool")).expect(200)
        direct = f"{cache.base}/repodata/primary.xml"
        self.assertIn(b"use a group", self.store.ask("GET", direct).expect(403).body)
        self.assertEqual(self.store.ask("GET", direct, key=None).expect(200).body, primary)
        both = group(cache)
        index = self.store.ask("GET", both.index("tool")).expect(200).body.decode()
        path = next(it for it in index.split('"') if it.endswith("primary.xml.gz"))
        listed = gzip.decompress(self.store.ask("GET", f"{both.base}/{path}").expect(200).body)
        self.assertRegex(listed.decode(), f'<location +href="{name}"')
        self.assertEqual(self.store.ask("GET", f"{both.base}/{name}").expect(200).body, artifact)
        self.assertEqual([it.path for it in elsewhere.seen], [f"/files/{name}"])

    def offline_cache(self, kind, *flags):
        upstream = "--upstream", self.mock(reply(404)).url, "--allow-private-upstream"
        return kind(self.store, *upstream, "--offline=true", *flags)

    def test_a_pattern_matches_what_it_seems_to_or_is_rejected_or_gets_a_warning(self):
        def outcome(cache, field, pattern):
            empty = {"block": [], "allow": [], "minAgeExempt": []}
            response = change(cache, **{**empty, field: [pattern]}).expect(200, 400)
            if response.status == 400:
                return "rejected"
            return "warning" if response.json().get("warnings") else "silent"

        for kind, groups in PATTERNS.items():
            cache = self.offline_cache(kind, "--min-age", "1d")
            for expected, patterns in zip(("rejected", "warning", "silent"), groups):
                for pattern in patterns.split():
                    with self.subTest(format=kind.FORMAT, pattern=pattern):
                        self.assertEqual(outcome(cache, "block", pattern), expected)
            for field in ("allow", "minAgeExempt"):
                self.assertEqual(outcome(cache, field, groups[0].split()[0]), "rejected")

    def test_commands_show_what_is_wrong_with_patterns_and_claims(self):
        def said(repository, *flags, code=0):
            return self.store.registry("set", repository.name, *flags, code=code, warnings=True)

        cache = self.offline_cache(Npm)
        self.assertIn("write a@4.4.*", said(cache, "--block", "a@4.4", code=None))
        self.assertIn("write a@4.4.2,", said(cache, "--block", "a@4.4.1,4.4.2", code=None))
        said(cache, "--block", "a 1.0.0", code=None)
        said(cache, "--credential-origins", "https://*.coffer.invalid", code=None)
        self.assertIn("does not match lodash", said(cache, "--block", "Lodash,a*"))
        self.assertIn("Lodash", self.store.registry("status", cache.name, warnings=True))
        self.assertIn("a* in the block list wins", said(cache, "--allow", "ab"))
        self.assertIn("no minimum age", said(cache, "--min-age-exempt", "b"))
        self.assertIn("write @acme/", said(group(cache), "--claims", "@acme"))
        maven = group(Maven(self.store))
        self.assertNotIn("warning", said(maven, "--claims", "com.acme.*"))
        status = self.store.registry("status", maven.name, "--package", "com.acme:app")
        self.assertIn("claim", status)
        self.assertNotIn("warning", said(maven, "--claims", "com.acme:,com.acme."))
        self.assertIn("usual names", said(Debian(self.store), "--architectures", "aarch64"))

    def test_lists_are_replaced_edited_and_read_from_files(self):
        def sources(repository, *flags):
            printed = self.store.registry("set", repository.name, *flags, "--json")
            return json.loads(printed)["sources"]

        cache = self.offline_cache(Pypi, "--block", "a,b")
        said = self.store.registry("set", cache.name, "--block", "B,c", warnings=True)
        self.assertIn("Dropped from the block list: a. ", said)
        edits = "--add-block", "Zope.Interface,C", "--remove-block", "B"
        self.assertEqual(sources(cache, *edits)["block"], ["c", "zope-interface"])
        self.store.registry("set", cache.name, "--remove-block", "b", code=None)
        file = pathlib.Path(self.store.folder, "list.txt")
        text = "# From an advisory\r\n\r\nd@1.0.*  # since May, and worse\r\n e\r\n"
        for encoding in ("utf-8", "utf-8-sig", "utf-16"):
            file.write_bytes(text.encode(encoding))
            self.assertEqual(sources(cache, "--block-file", file)["block"], ["d@1.0.*", "e"])
        file.write_text("f")
        self.assertEqual(sources(cache, "--add-block-file", file)["block"], ["d@1.0.*", "e", "f"])
        self.assertEqual(sources(cache, "--allow-file", file)["allow"], ["f"])
        # Each of these would allow everything.
        self.store.registry("set", cache.name, "--remove-allow", "f", code=None)
        file.write_text("# empty")
        self.store.registry("set", cache.name, "--allow-file", file, code=None)
        both, hosted = group(cache), Pypi(self.store)
        members = sources(both, "--add-members", hosted.name)["members"]
        self.assertEqual(members, [cache.name, hosted.name])
        added = sources(Debian(self.store), "--add-architectures", "i386")["architectures"]
        self.assertEqual(added, ["amd64", "arm64", "i386"])


if __name__ == "__main__":
    unittest.main()
