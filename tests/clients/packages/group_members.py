"""Groups with several members: merged versions, assigned names, attachments, searches and keys."""

import hashlib
import json
import os
import subprocess
import tempfile
import unittest

from archives import MANIFEST, as_json, digest, sha256
from formats import Cargo, Npm, Oci, Pypi
from mock_upstream import reply
from more_formats import CACHEABLE, Debian, Maven, Rpm, stored_version
from relayed import OriginCase, change, delete, for_each, group
from store import until


class Members(OriginCase):
    @for_each(CACHEABLE)
    def test_hosted_versions_are_merged_and_public_ones_only_if_asked(self, origin, package):
        members = [origin.kind(self.store) for _ in range(2)]
        both = group(*members, origin.cache())
        expected = {"1.0.0": members[0].published(package, "1.0.0", seed=1)}
        members[1].published(package, "1.0.0", seed=2)
        expected["1.1.0"] = members[1].published(package, "1.1.0", seed=2)
        public = {it: origin.packages.published(package, it, seed=3) for it in (*expected, "1.9.0")}

        def check():
            self.assertEqual(both.versions(package), sorted(expected))
            for version in public:
                response = both.read(package, version).expect(200 if version in expected else 404)
                self.assertTrue(version not in expected or response.body == expected[version])

        check()
        self.assertEqual(origin.requests_for("tool"), 0)
        change(both, mergeUpstream=[package]).expect(200)
        expected["1.9.0"] = public["1.9.0"]
        check()
        change(both, mergeUpstream=[], mergeHosted=False).expect(200)
        expected = {"1.0.0": expected["1.0.0"]}
        check()

    @for_each(CACHEABLE)
    def test_a_deleted_version_hides_the_public_one_but_no_hosted_one(self, origin, package):
        def remove(member, version):
            artifact = member.published(package, version, seed=1)
            delete(member, package, digest(artifact) if origin.kind is Oci else stored_version(member, version))

        staging, releases = (origin.kind(self.store, "--replace", it) for it in ("true", "false"))
        both = group(staging, releases, origin.cache(), flags=["--merge-upstream", package])
        for version in "1.0.0", "1.1.0", "1.2.0", "1.3.0":
            origin.packages.published(package, version, seed=2)
        remove(staging, "1.0.0")
        remove(releases, "1.1.0")
        remove(staging, "1.2.0")
        promoted = releases.published(package, "1.2.0", seed=1)
        for _ in ["restorable", "purged"]:
            # An image's tags are only names to try, and a signed index gives each file its own path.
            if origin.kind is not Oci:
                self.assertEqual(both.versions(package), ["1.2.0", "1.3.0"])
            if origin.kind not in (Debian, Rpm):
                self.assertEqual([both.read(package, it).status for it in ("1.0.0", "1.1.0")], [404, 404])
            self.assertEqual(both.read(package, "1.2.0").body, promoted)
            both.read(package, "1.3.0").expect(200)
            for member in staging, releases:
                self.store.registry("purge", member.name, "--yes")
        self.store.registry("forget", staging.name, package, "--all")
        self.assertIn("1.0.0", both.versions(package))
        both.read(package, "1.0.0").expect(200)

    def test_a_public_build_does_not_replace_a_hosted_snapshot(self):
        def deploy(repository, build):
            path = f"{repository.base}/{directory}/tool-{build}.pom"
            self.store.ask("PUT", path, b"<project><packaging>pom</packaging></project>").expect(201)

        origin, hosted, directory = self.origin(Maven), Maven(self.store), "org/example/tool/2.0-SNAPSHOT"
        both = group(hosted, origin.cache(), flags=["--merge-upstream", Maven.PACKAGE])
        public = ["2.0-20270102.120000-7", "2.0-SNAPSHOT"]
        for build in public:
            deploy(origin.packages, build)
        deploy(hosted, "2.0-20270101.120000-1")
        delete(hosted, Maven.PACKAGE, "2.0-20270101.120000-1")
        for _ in ["restorable", "purged"]:
            for name in "maven-metadata.xml", *(f"tool-{it}.pom" for it in public):
                for end in "", ".sha1":
                    self.store.ask("GET", f"{both.base}/{directory}/{name}{end}").expect(404)
            self.assertEqual(both.versions(Maven.PACKAGE), [])
            self.store.registry("purge", hosted.name, "--yes")

    def test_a_debian_list_for_all_is_merged_only_if_apt_would_read_it(self):
        def stanza(name):
            return f"Package: {name}\nVersion: 1\nFilename: pool/{name}_1_all.deb\n\n".encode()

        lists = {f"main/binary-{it}/Packages": stanza(it) for it in ("all", "amd64")}
        sums = "".join(f" {sha256(it)} {len(it)} {path}\n" for path, it in lists.items())
        for fields, expected in {
            "Architectures: all amd64": ["1"],
            "Architectures: amd64": [],
            "Architectures: all amd64\nNo-Support-for-Architecture-all: Packages": [],
        }.items():
            files = lists | {"Release": f"{fields}\nSHA256:\n{sums}".encode()}

            def serve(handler, files=files):
                body = files.get(handler.path.removeprefix("/dists/stable/"))
                reply(200 if body else 404, body or b"")(handler)

            upstream = "--upstream", self.mock(serve).url, "--allow-private-upstream"
            both = group(Debian(self.store, *upstream, "--trust-unsigned"))
            self.assertEqual((both.versions("all"), both.versions("amd64")), (expected, ["1"]), fields)

    def test_merged_maven_metadata_has_snapshots_and_a_checksum(self):
        releases, snapshots = Maven(self.store), Maven(self.store)
        releases.published(Maven.PACKAGE, "1.0")
        index = snapshots.index(Maven.PACKAGE)
        pom = index.replace("maven-metadata.xml", "2.0-SNAPSHOT/tool-2.0-20270101.120000-1.pom")
        self.store.ask("PUT", pom, b"<project/>").expect(201)
        self.store.ask("PUT", index, b"<version>2.0-SNAPSHOT</version>").expect(200)
        path = group(releases, snapshots).index(Maven.PACKAGE)
        body = self.store.ask("GET", path).expect(200).body
        self.assertIn(b"<latest>2.0-SNAPSHOT</latest><release>1.0</release>", body)
        sha1 = hashlib.sha1(body).hexdigest().encode()
        self.assertEqual(self.store.ask("GET", f"{path}.sha1").body, sha1)
        stray = pom.replace(snapshots.base, releases.base).replace("20270101", "20260101")
        self.store.ask("PUT", stray, b"<project><packaging>pom</packaging></project>").expect(201)
        builds = self.store.ask("GET", path.replace("maven-m", "2.0-SNAPSHOT/maven-m"))
        self.assertIn(b"<timestamp>20270101.", builds.expect(200).body)

    def test_a_name_stays_with_its_cache_until_it_is_assigned(self):
        first, second = self.origin(Npm), self.origin(Npm)
        caches = first.cache(), second.cache()
        both = group(*caches)
        second.packages.published("tool", "2.0.0")
        self.assertEqual(both.versions("tool"), ["2.0.0"])
        first.packages.published("tool", "1.0.0")
        self.assertEqual(both.versions("tool"), ["2.0.0"])
        until("it raises an alert", lambda: "tool stays" in self.store.coffer("alert", "list"))
        self.store.announced.append("tool stays")
        self.store.registry("set", both.name, "--assign", f"to*={caches[0].name}")
        self.assertEqual(both.versions("tool"), ["1.0.0"])
        until("the alert ends", lambda: "tool stays" not in self.store.coffer("alert", "list"))
        change(both, assignments=["tool=absent"]).expect(400)

    def test_a_name_stays_with_the_only_cache_when_another_is_put_before_it(self):
        private, public = self.origin(Npm), self.origin(Npm)
        artifact = private.packages.published("tool", "1.0.0", seed=1)
        public.packages.published("tool", "1.0.0", seed=2)
        cache = private.cache()
        both = group(cache)
        both.read("tool", "1.0.0").expect(200)
        change(both, members=[public.cache().name, cache.name]).expect(200)
        self.assertEqual(both.read("tool", "1.0.0").body, artifact)

    def test_a_mirror_serves_the_registry_that_the_client_names(self):
        origins = self.origin(Oci), self.origin(Oci)
        images = [it.packages.published("app", "1", seed) for seed, it in enumerate(origins)]
        caches = [it.cache() for it in origins]
        both = group(*caches)
        change(both, assignments=[f"r{n}.test/*={it.name}" for n, it in enumerate(caches)]).expect(200)
        path = both.download("app", "1")
        self.assertEqual([self.store.ask("GET", f"{path}?ns=r{n}.test").body for n in (0, 1)], images)
        self.store.ask("GET", f"{path}?ns=other.test").expect(404)

    def test_attachments_do_not_hide_an_image_but_a_publish_does_and_warns(self):
        origin = self.origin(Oci)
        image = origin.packages.published("app", "1")
        both = group(Oci(self.store), origin.cache())
        both.read("app", "1").expect(200)
        tag = digest(image).replace(":", "-") + ".sig"
        signature = both.published("app", tag)
        subject = {"subject": {"mediaType": MANIFEST, "digest": digest(image), "size": len(image)}}
        attachment = as_json(json.loads(signature) | subject)
        self.store.send(both.upload("app", digest(attachment), attachment)).expect(201)
        for _ in ["with the origin", "without"]:
            self.assertEqual([both.read("app", it).body for it in ("1", tag)], [image, signature])
            self.assertEqual(both.versions("app"), ["1", tag])
            referrers = self.store.ask("GET", f"{both.base}/app/referrers/{digest(image)}").json()
            self.assertEqual([it["digest"] for it in referrers["manifests"]], [digest(attachment)])
            origin.behavior = reply(503)
        self.assertIn("--merge-upstream", both.publish("app", "2", seed=1).headers["Warning"])
        both.read("app", "1").expect(404)

    @for_each([Npm, Cargo])
    def test_searches_reach_the_upstream_only_if_that_is_allowed(self, origin, _):
        for name in "tool-public", "tool-own", "tool-blocked":
            origin.packages.published(name, "9.0.0")
        both = group(origin.kind(self.store), origin.cache("--block", "tool-blocked"))
        both.published("tool-own", "1.0.0")
        query = "-/v1/search?text=tool" if origin.kind is Npm else "api/v1/crates?q=tool"

        def found():
            body = self.store.ask("GET", f"{both.base}/{query}").expect(200).json()
            hits = [it.get("package", it) for it in body.get("objects") or body["crates"]]
            return [(it["name"], it.get("version") or it["max_version"]) for it in hits]

        self.assertEqual((found(), origin.seen), ([("tool-own", "1.0.0")], []))
        change(both, searchUpstream=True).expect(200)
        self.assertEqual(found(), [("tool-own", "1.0.0"), ("tool-public", "9.0.0")])

    def test_a_cached_package_is_installed_through_its_group(self):
        origin = self.origin(Oci)
        origin.packages.published("app", "1")
        cache = origin.cache()
        both = group(cache)
        both.read("app", "1").expect(200)
        page = self.store.ask("GET", f"/r/{cache.name}/-/web/packages/app").body.decode()
        self.assertIn(f"/{both.name}/app:1", page)

    @for_each([Npm, Pypi, Cargo])
    def test_the_set_up_page_of_a_cache_replaces_the_public_registry_by_its_group(self, origin, _):
        cache = origin.cache("--public=true")
        both = group(cache, flags=["--public=true"])
        page = self.store.ask("GET", f"/r/{cache.name}/-/web/setup", key=None).expect(200).body.decode()
        anonymous = page.partition("with an access key")[0]
        line = {Npm: "npm config set registry ", Pypi: "PIP_INDEX_URL=", Cargo: "[source.crates-io]"}
        self.assertIn(line[origin.kind], anonymous)
        self.assertIn(f"{self.store.url}{both.base}/", anonymous)
        self.assertNotIn(f"{self.store.url}{cache.base}/", page.partition("<main")[2])
        change(both, members=[origin.kind(self.store).name, cache.name]).expect(200)
        page = self.store.ask("GET", f"/r/{cache.name}/-/web/setup", key=None).body.decode()
        self.assertNotIn(f"{both.base}/", page)

    @for_each([Debian, Rpm])
    def test_an_unsigned_upstream_joins_only_if_it_is_trusted(self, origin, package):
        origin.packages.published(package, "1.0.0")
        cache, both = origin.cache(), group(origin.kind(self.store))
        signatures = "InRelease", ".gpg", ".asc"
        origin.behavior = lambda it: (reply(404) if it.path.endswith(signatures) else origin.relay)(it)
        change(cache, upstreamKeys="").expect(200)
        change(both, members=[cache.name]).expect(400)
        self.store.registry("set", cache.name, "--trust-unsigned")
        change(both, members=[cache.name]).expect(200)
        self.assertEqual(both.versions(package), ["1.0.0"])

    def test_both_keys_sign_during_a_change_to_an_rsa_key(self):
        def gpg(*arguments, data=b""):
            command = ["gpg", "--batch", "--homedir", home, "--passphrase", "", *arguments]
            return subprocess.run(command, input=data, capture_output=True, check=False)

        def signers():
            self.assertEqual(gpg("--import", data=read("key.asc")).returncode, 0)
            said = gpg("--status-fd", "1", "--verify", data=read("dists/stable/InRelease")).stdout
            return [it.split()[2] for it in said.splitlines() if b"VALIDSIG" in it]

        def read(path):
            return self.store.ask("GET", f"{debian.base}/{path}").expect(200).body

        home = self.enterContext(tempfile.TemporaryDirectory())
        self.addCleanup(subprocess.run, ["gpgconf", "--homedir", home, "--kill", "all"], check=False)
        debian, file = Debian(self.store), os.path.join(home, "secret.asc")
        debian.published("tool", "1")
        gpg("--faked-system-time", "20200101T000000", "--quick-generate-key", "new", "rsa2048", "sign", "never")
        gpg("--armor", "--output", file, "--export-secret-keys")
        (old,) = signers()
        self.store.registry("set", debian.name, "--next-signing-key", file)
        (new,) = set(signers()) - {old}
        self.assertEqual(len(signers()), 2)
        self.store.registry("set", debian.name, "--finish-key-change")
        self.assertEqual(signers(), [new])

    def test_protected_tags_survive_a_clean_up(self):
        images = Oci(self.store)
        for seed, tag in enumerate(["stable-1", "1.0", "2.0", "3.0"]):
            images.published("app", tag, seed)

        def remaining(*flags):
            self.store.registry("set", images.name, *flags)
            self.store.registry("cleanup", images.name, "--keep-last", "1", "--run", "--yes")
            return images.versions("app")

        self.assertEqual(len(remaining("--protect-read-days", "1")), 4)
        foreign = remaining("--protect-read-days", "0", "--protect", "stable-.*,1.x")
        self.assertEqual(foreign, ["1.0", "3.0", "stable-1"])
        self.assertEqual(remaining("--protect", "stable-*"), ["3.0", "stable-1"])


if __name__ == "__main__":
    unittest.main()
