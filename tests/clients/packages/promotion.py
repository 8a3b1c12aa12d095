"""`coffer registry copy`: real clients install what was promoted, and the target's rules hold.

`CLIENT` has the directories of npm and pip, as in a PATH.
"""

import gzip
import hashlib
import json
import os
import unittest
from typing import ClassVar
from urllib.parse import quote

import archives
from archives import MANIFEST, as_json, descriptor, digest, pattern
from conda_packages import Conda
from formats import JSON, Cargo, Files, Npm, Oci, Pypi
from more_formats import CACHEABLE, Debian, Maven, stored_version
from nuget_fixtures import Nuget
from store import ROOT
from walk import Walk

INDEX = "application/vnd.oci.image.index.v1+json"
LARGE = 2 << 20


def allow(action, repository, package="*"):
    resource = f"arn:aws:coffer:::{repository.name}/{package}"
    return {"Effect": "Allow", "Action": f"coffer:{action}", "Resource": resource}


class Promotion(Walk):
    PATH = os.environ["CLIENT"].split(os.pathsep)
    ENVIRONMENT: ClassVar = {
        "npm_config_update_notifier": "false",
        "PIP_DISABLE_PIP_VERSION_CHECK": "1",
    }

    def request(self, source, target, package="tool", version="1.0.0", key=ROOT, **more):
        body = {"name": package, "version": version, "target": target.name, **more}
        return self.store.manage("POST", f"repositories/{source.name}/copy", body, key)

    def copy(self, *arguments, **options):
        return self.request(*arguments, **options).expect(200).json()

    def assert_rejected(self, status, message, source, target, *arguments, **options):
        before = target.objects()
        response = self.request(source, target, *arguments, **options).expect(status)
        self.assertIn(message, response.body.decode())
        self.assertEqual(target.objects(), before)

    def package(self, repository, name="tool"):
        path = f"repositories/{repository.name}/package?name={quote(name, safe='')}"
        return self.store.manage("GET", path).expect(200)

    def get(self, path):
        return self.store.ask("GET", path).expect(200)

    def promote_and_purge(self, source, target, package, version, *others):
        """Copies a large version, which takes no space, and destroys its source."""
        before = self.store.live_bytes()
        output = self.store.registry("copy", source.name, package, version, target.name)
        self.assertIn(f"is copied to {target.name}; its files take no additional space", output)
        self.assertLess(self.store.live_bytes() - before, LARGE // 20)
        for each in (version, *others):
            self.store.registry("unpublish", source.name, package, each)
        self.store.registry("purge", source.name, "--yes")
        self.assertEqual([it for it in source.objects() if "/.coffer/deleted/" in it], [])
        source.read(package, version).expect(404)

    def test_npm_installs_the_copy(self):
        source, target = Npm(self.store), Npm(self.store)
        tarball = source.artifact("tool", "1.0.0", pattern(1, LARGE))
        document = source.document("tool", "1.0.0", tarball) | {"readme": "# How to use it"}
        self.store.ask("PUT", source.index("tool"), as_json(document), JSON).expect(201)
        published = self.get(source.index("tool")).json()["time"]["1.0.0"]
        self.promote_and_purge(source, target, "tool", "1.0.0")
        user = self.person().paste(target, "npm")
        user.write("app/package.json", "{}")
        user.sh(f"npm install --no-audit --registry {self.store.url}{target.base}/ tool", "app")
        self.assertEqual(user.read("app/node_modules/tool/filling"), pattern(1, LARGE))
        packument = self.get(target.index("tool")).json()
        self.assertEqual(packument["time"]["1.0.0"], published)
        self.assertEqual(packument["readme"], "# How to use it")

    def test_pip_installs_the_copy(self):
        source, target = Pypi(self.store), Pypi(self.store, "--public", "true")
        source.published("tool", "1.0", seed=2, size=LARGE)
        self.promote_and_purge(source, target, "tool", "1.0")
        user, index = self.person(None), f"{self.store.url}{target.base}/simple/"
        user.sh(f"pip install --no-cache-dir --no-compile --target site --index-url {index} tool")
        self.assertEqual(user.read("site/tool/filling"), pattern(2, LARGE))
        self.get(target.download("tool", "1.0") + ".metadata")

    def push(self, repository, manifest, blobs=(), tag=None):
        for blob in blobs:
            self.store.send(repository.blob_upload("app", blob)).expect(201)
        media_type = json.loads(manifest)["mediaType"]
        path = repository.download("app", tag or digest(manifest))
        self.store.ask("PUT", path, manifest, {"Content-Type": media_type}).expect(201)
        return descriptor(media_type, manifest)

    def sign(self, repository, subject, text, tag=None):
        """Pushes a referrer, or with a tag what cosign used before there were any."""
        manifest, blobs = archives.image(text.encode())
        manifest = manifest if tag else as_json(json.loads(manifest) | {"subject": subject})
        return self.push(repository, manifest, blobs, tag)["digest"]

    def test_skopeo_pulls_all_platforms_of_the_copy_and_signatures_follow(self):
        source, target = Oci(self.store), Oci(self.store, "--public", "true")
        platforms = [
            self.push(source, *archives.image(pattern(3, LARGE), name.encode()))
            | {"platform": {"os": "linux", "architecture": name}}
            for name in ("amd64", "arm64")
        ]
        index = as_json({"schemaVersion": 2, "mediaType": INDEX, "manifests": platforms})
        root = self.push(source, index, tag="1.0")
        signatures = {
            it["digest"]: self.sign(source, it, it["digest"]) for it in [root, *platforms]
        }
        cosign = root["digest"].replace(":", "-") + ".sig"
        old_style = self.sign(source, root, "by cosign", cosign)
        self.sign(source, None, "unrelated", "other")
        shown = self.package(source, "app").json()["versions"]
        others = [*signatures.values(), old_style, *signatures]
        self.promote_and_purge(source, target, "app", "1.0", *others)
        self.assertEqual(len([it for it in source.objects() if "/app/blobs/" in it]), 2)

        user, image = self.person(None), f"docker://{self.store.host}/{target.name}/app:1.0"
        user.sh(f"skopeo --insecure-policy copy --all --src-tls-verify=false {image} dir:pulled")
        self.assertEqual(user.read("pulled/manifest.json"), index)
        for subject, signature in signatures.items():
            referrers = self.get(f"{target.base}/app/referrers/{subject}").json()["manifests"]
            self.assertEqual([it["digest"] for it in referrers], [signature])
        copied = self.package(target, "app").json()["versions"]
        self.assertCountEqual(copied, [it for it in shown if it["version"] != "other"])
        target.verify()

    def test_a_repeated_copy_brings_new_signatures_and_keeps_those_of_the_target(self):
        source, target = Oci(self.store), Oci(self.store)
        root = self.push(source, *archives.image(b"signed later"), tag="1")
        cosign = root["digest"].replace(":", "-") + ".sig"
        self.copy(source, target, "app", root["digest"])
        self.assertEqual(target.versions("app"), [])
        for signer in ("first", "second"):
            signature = self.sign(source, root, signer, cosign)
            self.assertTrue(self.copy(source, target, "app", "1")["changed"])
            self.assertEqual(digest(target.read("app", cosign).body), signature)
        own = self.sign(target, root, "third", cosign)
        copied = self.copy(source, target, "app", "1")
        self.assertEqual((copied["changed"], cosign in copied["warning"]), (False, True))
        self.assertEqual(digest(target.read("app", cosign).body), own)
        self.assertEqual(target.read("app", "1").headers["Content-Type"], MANIFEST)

    def test_every_format_is_copied_once_and_never_over_other_contents(self):
        for kind in [*CACHEABLE, Nuget, Conda]:
            with self.subTest(kind.FORMAT):
                source, target = kind(self.store), kind(self.store, "--replace", "false")
                name = kind.PACKAGE
                first, second = (stored_version(source, it) for it in ("1.0.0", "1.1.0"))
                artifact = source.published(name, "1.0.0")
                source.published(name, "1.1.0", seed=1)
                target.published(name, "1.1.0", seed=2)
                self.assertEqual(target.versions(name), ["1.1.0"])
                copied = self.copy(source, target, name, first)
                self.assertEqual((copied["changed"], copied["bytesWritten"]), (True, 0))
                self.assertEqual(target.versions(name), ["1.0.0", "1.1.0"])
                self.assertEqual(target.read(name, "1.0.0").body, artifact)
                shown = [self.package(it, name).json()["versions"][-1] for it in (source, target)]
                self.assertEqual(*shown)

                objects = target.objects()
                self.assertFalse(self.copy(source, target, name, first)["changed"])
                self.assertEqual(target.objects(), objects)
                self.assert_rejected(409, "already", source, target, name, second)
                self.assert_rejected(404, "9.9", source, target, name, "9.9")
                self.store.manage("PUT", f"repositories/{target.name}", {"replace": True})
                self.assertTrue(self.copy(source, target, name, second)["replaced"])
                self.assertEqual(*(it.read(name, "1.1.0").body for it in (source, target)))
                self.store.manage("POST", f"repositories/{target.name}/verify", {}).expect(200)

    def test_a_group_takes_the_copy_and_shows_it_and_the_audit_log_has_it(self):
        source, first, second = (Cargo(self.store) for _ in range(3))
        group = Cargo(self.store, "--members", f"{first.name},{second.name}")
        source.published("promoted", "1.0.0")
        search = f"{group.base}/api/v1/crates?q=promoted"
        self.assertEqual(self.get(search).json()["crates"], [])
        command = ("copy", source.name, "promoted", "1.0.0", group.name)
        self.assertIn(f"is copied to {first.name};", self.store.registry(*command))
        self.assertIn(f"is already in {first.name}; nothing", self.store.registry(*command))
        self.assertEqual(self.get(search).json()["crates"][0]["max_version"], "1.0.0")
        self.assertEqual(second.versions("promoted"), [])
        entries = self.store.manage("GET", "audit").expect(200).json()["entries"]
        entries = [it for it in map(json.dumps, entries) if f"{first.name}/promoted" in it]
        self.assertEqual(len(entries), 1)
        self.assertRegex(entries[0], f"copied.*{source.name}")
        self.assert_rejected(400, "must be a hosted", group, second, "promoted")

    def test_latest_follows_releases_and_never_goes_back(self):
        source, target = Npm(self.store), Npm(self.store)
        for version in ("1.0.0", "1.1.0", "1.2.0", "2.0.0", "1.3.0"):
            source.published("tool", version)
        path = f"{source.base}/-/package/tool/dist-tags/next"
        self.store.ask("PUT", path, b'"2.0.0"', JSON).expect(200, 201)
        for version, latest in {"1.1.0": "1.1.0", "1.0.0": "1.1.0", "1.2.0": "1.2.0"}.items():
            self.copy(source, target, version=version)
            self.assertEqual(self.get(target.index("tool")).json()["dist-tags"], {"latest": latest})
        self.copy(source, target, version="2.0.0")
        tags = self.get(target.index("tool")).json()["dist-tags"]
        self.assertEqual(tags, {"latest": "1.2.0", "next": "2.0.0"})

    def test_maven_keeps_classifiers_signatures_and_checksums(self):
        source, target = Maven(self.store), Maven(self.store, "--replace", "true")
        name, stem = Maven.PACKAGE, "org/example/tool/1.0.0/tool-1.0.0"
        files = {".pom": b"<project/>", ".jar": b"classes", "-sources.jar": b"sources"}
        files["-sources.jar.asc"] = b"a signature"
        for end, data in files.items():
            agent = {"User-Agent": "Apache-Maven/3.9"}
            self.store.ask("PUT", f"{source.base}/{stem}{end}", data, agent).expect(201)
        self.assert_rejected(409, "has not finished", source, target, name)
        self.store.ask("PUT", source.index(name), b"<version>1.0.0</version>").expect(200)
        for end in (".jar", ".jar.asc", ".jar.gz"):
            self.store.ask("PUT", f"{target.base}/{stem}{end}", b"replaced").expect(201)
        self.copy(source, target, name)
        for end, data in files.items():
            self.assertEqual(self.get(f"{target.base}/{stem}{end}").body, data)
            sha1 = self.get(f"{target.base}/{stem}{end}.sha1").body.decode()
            self.assertEqual(sha1, hashlib.sha1(data).hexdigest())
        self.store.ask("GET", f"{target.base}/{stem}.jar.asc").expect(404)
        self.get(f"{target.base}/{stem}.jar.gz")
        self.assertEqual(target.versions(name), ["1.0.0"])

    def test_debian_suites(self):
        source, target = Debian(self.store, "--architectures", "amd64,sparc"), Debian(self.store)

        def upload(suite, version, filling, architecture="amd64"):
            deb = source.artifact("tool", version, filling, architecture=architecture)
            self.store.ask("PUT", f"{source.base}/upload/{suite}/main/", deb).expect(201)
            return deb

        def listed(repository, suite):
            path = f"{repository.base}/dists/{suite}/main/binary-amd64/Packages.gz"
            return gzip.decompress(self.get(path).body).decode()

        deb, path = upload("testing", "1.0.0", b"new"), "pool/stable/main/tool_1.0.0_amd64.deb"
        self.assertEqual(listed(source, "stable"), "")
        command = ("copy", source.name, "tool", "1.0.0", "--suite", "stable")
        self.assertIn("is copied to the suite stable", self.store.registry(*command))
        self.assertIn("is already in the suite stable", self.store.registry(*command))
        self.assertIn(f"Filename: {path}\n", listed(source, "stable"))
        self.assertIn("Filename: pool/testing/", listed(source, "testing"))

        upload("old", "1.0.0", b"old")
        self.assert_rejected(409, "--from-suite", source, target, suite="stable")
        self.assert_rejected(404, "not in the suite", source, target, fromSuite="none")
        self.assert_rejected(400, "name of a suite", source, target, suite="a/b")
        self.copy(source, target, suite="stable", fromSuite="testing")
        self.assertEqual(self.get(f"{target.base}/{path}").body, deb)
        self.assertEqual(listed(target, "testing"), "")
        upload("testing", "2.0.0", b"", "sparc")
        self.assert_rejected(400, "architecture sparc", source, target, version="2.0.0")

    def test_other_buckets_share_bytes_where_they_can(self):
        source, written = Files(self.store), []
        artifact = source.published("tool", "1.0.0", seed=4, size=LARGE)
        # Buckets take turns among four metadata groups, so one of these is in that of the source.
        targets = [Files(self.store, "--bucket", f"elsewhere-{number}") for number in range(4)]
        for target in targets:
            before = self.store.live_bytes()
            written.append(self.copy(source, target)["bytesWritten"])
            self.assertAlmostEqual(self.store.live_bytes() - before, written[-1], delta=LARGE // 20)
        self.assertEqual(sorted(written), [0, LARGE, LARGE, LARGE])

        shared = f"elsewhere-{written.index(0)}"
        rule = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}
        s3, encryption = self.store.s3(), {"Rules": [rule]}
        s3.put_bucket_encryption(Bucket=shared, ServerSideEncryptionConfiguration=encryption)
        plain, again = (Files(self.store, "--bucket", shared) for _ in range(2))
        self.assertEqual(self.copy(source, plain)["bytesWritten"], LARGE)
        self.assertEqual(self.copy(plain, again)["bytesWritten"], 0)
        stored = s3.head_object(
            Bucket=shared, Key=again.key("tool", "1.0.0"), ChecksumMode="ENABLED"
        )
        self.assertEqual(stored["ServerSideEncryption"], "AES256")
        self.assertEqual(stored["ChecksumSHA256"], archives.b64(hashlib.sha256(artifact).digest()))

        self.store.registry("delete", source.name, "--objects", "delete", "--yes")
        self.store.kill()
        self.store.start()
        for target in (*targets, plain, again):
            self.assertEqual(target.read("tool", "1.0.0").body, artifact)
        self.store.check()

    def test_it_needs_to_read_the_source_and_to_publish_to_the_target(self):
        source, target = Files(self.store), Files(self.store)
        source.published("tool", "1.0.0")
        read, publish = (
            allow("ReadPackage", source, "tool"),
            allow("PublishPackage", target, "tool"),
        )

        def user(name, *statements):
            policy = {"name": name, "text": json.dumps({"Statement": statements})}
            self.store.manage("POST", "policies", policy).expect(201)
            return self.store.user(name, name)

        self.assert_rejected(403, "PublishPackage", source, target, key=user("reads", read))
        self.assert_rejected(403, "ReadPackage", source, target, key=user("publishes", publish))
        key = user("promotes", read, publish)
        self.copy(source, target, key=key)
        self.store.registry("owner", "add", target.name, "tool", "publishes")
        source.published("tool", "2.0.0")
        self.assert_rejected(403, "only its owners", source, target, version="2.0.0", key=key)

    def test_the_rules_of_the_target_hold(self):
        source = Files(self.store)
        source.published("tool", "1.0.0", size=100_000)
        self.assert_rejected(
            413, "--largest-file", source, Files(self.store, "--largest-file", "1KiB")
        )
        self.assert_rejected(400, "has the format files", source, Npm(self.store))
        self.assert_rejected(400, "both the source and the target", source, source)

        target = Files(self.store, "--uploads-per-day", "3")
        self.assert_rejected(400, "have no suites", source, target, suite="stable")
        self.store.registry("demote", target.name)
        self.assert_rejected(403, "replica", source, target)
        self.store.registry("promote", target.name)
        target.published("tool", "1.0.0", seed=5)
        self.store.registry("unpublish", target.name, "tool", "1.0.0")
        self.assert_rejected(409, "was deleted, and had other contents", source, target)
        self.store.registry("forget", target.name, "tool", "1.0.0")
        self.copy(source, target)
        self.request(source, target).expect(429)

        self.store.registry("create", "limited", "--format", "files", "--bucket", "limited")
        self.store.coffer("bucket", "quota", "set", "limited", "50KiB")
        output = self.store.registry("copy", source.name, "tool", "1.0.0", "limited", code=1)
        self.assertIn("quota", output)
        self.store.ask("GET", "/r/limited/tool").expect(404)

    def test_a_format_can_decline(self):
        for format in ("zig", "huggingface"):
            source, target = f"{format}-a", f"{format}-b"
            for name in (source, target):
                self.store.manage("POST", "repositories", {"name": name, "format": format})
            output = self.store.registry("copy", source, "team/tool", "1.0.0", target, code=1)
            self.assertIn(f"{format} packages cannot be copied", output)

    def test_cargo_never_gets_two_spellings(self):
        source, target = Cargo(self.store), Cargo(self.store)
        source.published("my_tool", "1.0.0")
        target.published("my-tool", "2.0.0")
        self.assert_rejected(409, "already named my-tool", source, target, "my_tool")
        source.published("tool", "1.0.0+a")
        target.published("tool", "1.0.0+b")
        self.assert_rejected(409, "cannot tell from 1.0.0+a", source, target, version="1.0.0+a")


if __name__ == "__main__":
    unittest.main()
