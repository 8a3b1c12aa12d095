"""Repositories as their administrator sees them: the commands, addresses, keys, and S3 below."""

import json
import time
import unittest

from archives import as_json, b64, pattern, sha256
from formats import JSON, Cargo, Files, Npm, Oci, for_each_format
from store import BUCKET, ROOT, Case, Key, Request, until
from zig import also_for_zig


def bypass(store):
    """Lets root write below repositories, until the returned function is called."""
    allowed = {"Effect": "Allow", "Action": "coffer:BypassRepository"}
    me = store.manage("GET", "me").expect(200).json()
    allowed.update(Principal={"AWS": me["accountNumber"]}, Resource=f"arn:aws:s3:::{BUCKET}/*")
    s3 = store.s3()
    s3.put_bucket_policy(Bucket=BUCKET, Policy=json.dumps({"Statement": [allowed]}))
    return lambda: s3.delete_bucket_policy(Bucket=BUCKET)


class Commands(Case):
    def shown(self, *arguments):
        return json.loads(self.store.registry(*arguments, "--json"))

    def test_a_repository_from_its_creation_to_its_end(self):
        registry, place = self.store.registry, ["--bucket", "elsewhere", "--prefix", "a/b/"]
        repository = Files(self.store, *place, "--largest-file", "2 KiB", name="short-lived")
        self.assertIn("short-lived", registry("list"))
        self.assertIn("already", registry("create", "short-lived", "--format", "npm", code=1))
        inside = ["--bucket", "elsewhere", "--prefix", "a/"]
        self.assertIn("short-lived", registry("create", "over", "--format", "npm", *inside, code=1))
        data = repository.published("tool", "1.0.0")
        stored = self.store.signed(Request("GET", "/elsewhere/a/b/tool/1.0.0/file.bin"))
        self.assertEqual(stored.body, data)
        repository.publish("tool", "2.0.0", size=2049).expect(413)
        repository.publish("tool", "1.0.0", seed=1).expect(409)

        registry("set", "short-lived", "--replace", "true", "--public", "true")
        shown = self.shown("show", "short-lived")
        self.assertEqual(
            [shown[x] for x in ["public", "replace", "largestFile"]], [True, True, 2048]
        )
        data = repository.published("tool", "1.0.0", seed=1)
        self.assertEqual(
            self.store.ask("GET", repository.download("tool", "1.0.0"), key=None).body, data
        )

        self.assertIn("objects", registry("delete", "short-lived", code=1))
        registry("delete", "short-lived", "--objects", "keep")
        repository.read("tool", "1.0.0").expect(404)
        registry("create", "short-lived", "--format", "npm", *place, "--take-over", code=1)
        Files(self.store, *place, "--take-over", name="short-lived")
        self.assertEqual(repository.read("tool", "1.0.0").body, data)
        registry("delete", "short-lived", "--objects", "delete")
        self.assertNotIn(b"<Key>", self.store.signed(Request("GET", "/elsewhere")).expect(200).body)

    @for_each_format
    def test_packages_are_found_shown_and_audited(self, repository):
        name = repository.name
        for package, version in [("needle", "1.0.0"), ("needle", "1.1.0"), ("straw", "1.0.0")]:
            data = repository.published(package, version)
        found = self.shown("search", "eedl", "--repository", name)["packages"]
        self.assertEqual([(x["name"], x["latest"]) for x in found], [("needle", "1.1.0")])
        versions = self.shown("package", name, "needle")["versions"]
        self.assertEqual([row["version"] for row in versions], ["1.1.0", "1.0.0"])
        (version,) = self.shown("package", name, "straw")["versions"]
        self.assertIn(f"sha256:{sha256(data)}", [file["digest"] for file in version["files"]])
        entries = self.store.coffer("audit", "list", "--json").splitlines()
        about = [x for x in entries if "PublishPackage" in x and f"{name}/needle" in x]
        self.assertEqual(len(about), 2, about)

    @also_for_zig
    def test_verify_finds_what_went_past_the_format(self, repository):
        tool = repository.PACKAGE
        data = repository.published(tool, "1.0.0")
        repository.verify()
        self.addCleanup(bypass(self.store))
        path = f"/{BUCKET}/{repository.key(tool, '1.0.0')}"
        for harm in [Request("PUT", path, data[:-1] + b"!"), Request("DELETE", path)]:
            self.store.signed(harm).expect(200, 204)
            self.assertIn(tool, self.store.registry("verify", repository.name, code=3))

    def test_the_very_name_is_found_among_a_thousand_that_contain_it(self):
        repository = Files(self.store)
        for package in [*(f"a{number}-z" for number in range(1001)), "z"]:
            repository.publish(package, "1.0.0", size=8).expect(201)
        found = self.shown("search", "z", "--repository", repository.name)
        self.assertEqual((found["packages"][0]["name"], found["more"]), ("z", True))

    def test_reindex_renders_what_was_lost(self):
        repository = Cargo(self.store)
        repository.published("tool", "1.0.0")
        self.addCleanup(bypass(self.store))
        path = f"/{BUCKET}/{repository.name}/index/to/ol/tool"
        self.store.signed(Request("DELETE", path)).expect(204)
        self.assertEqual(repository.versions("tool"), [])
        self.store.registry("reindex", repository.name)
        self.assertEqual(repository.versions("tool"), ["1.0.0"])

    def test_a_backup_comes_back_beside_a_repository_and_not_into_it(self):
        repository, coffer = Files(self.store), self.store.coffer
        data, target = repository.published("tool", "1.0.0"), f"{self.store.folder}/backups"
        self.store.announced += ["belongs to the repository"]
        coffer("backup", "create", target)
        self.store.registry("unpublish", repository.name, "tool", "1.0.0")
        restore = ["restore", target, "--bucket", BUCKET, "--prefix", f"{repository.name}/"]
        self.assertIn("--as", coffer(*restore, code=1))
        repository.read("tool", "1.0.0").expect(404)
        coffer(*restore, "--as", "before")
        before = Files(self.store, "--bucket", "before", "--prefix", repository.name, "--take-over")
        self.assertEqual(before.read("tool", "1.0.0").body, data)
        before.verify()

    def test_a_token_that_may_do_nothing_says_so(self):
        repository = Files(self.store)
        for user, policy in [("looks", "readonly"), ("builds", "readwrite")]:
            self.store.user(user, policy)
            said = self.store.registry("token", repository.name, "a", "--user", user, warnings=True)
            self.assertEqual("cannot publish" in said, policy == "readonly", said)

    def test_a_private_repository_is_not_created_where_anyone_can_read_it(self):
        s3 = self.store.s3()
        s3.create_bucket(Bucket="downloads")
        s3.delete_public_access_block(Bucket="downloads")
        allowed = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject"}
        allowed["Resource"] = "arn:aws:s3:::downloads/open/*"
        s3.put_bucket_policy(Bucket="downloads", Policy=json.dumps({"Statement": [allowed]}))
        create = ["create", "exposed", "--format", "files", "--bucket", "downloads"]
        self.assertIn("anyone can read", self.store.registry(*create, "--prefix", "open/", code=1))
        self.store.registry(*create, "--prefix", "open/", "--public", "true")
        block = "bucket", "public-access", "block", "downloads"
        self.assertIn("still has a public repository", self.store.coffer(*block, code=1))
        only = {"Effect": "Allow", "Action": "s3:PutBucketPublicAccessBlock", "Resource": "*"}
        policy = {"name": "blocker", "text": json.dumps({"Statement": only})}
        self.store.manage("POST", "policies", policy).expect(201)
        blocker = self.store.user("blocker", "blocker")
        self.assertIn("cannot check", self.store.coffer(*block, key=blocker, code=1))
        self.assertIn("BlockPublicPolicy': True", str(s3.get_public_access_block(Bucket="downloads")))
        s3.delete_public_access_block(Bucket="downloads")
        said = self.store.registry("set", "exposed", "--public", "false", warnings=True)
        self.assertIn("anyone can read", said)
        Files(self.store, "--bucket", "downloads", "--prefix", "closed/")
        self.store.coffer(*block)

    def test_emptying_spares_repositories(self):
        repository = Files(self.store)
        repository.published("tool", "1.0.0")
        self.store.signed(Request("PUT", f"/{BUCKET}/beside/it", b"x")).expect(200)
        before = repository.objects()
        for prefix in [[], ["--prefix", "fi"], ["--prefix", f"{repository.name}/tool/"]]:
            self.assertIn(
                "repository", self.store.coffer("bucket", "empty", BUCKET, "--yes", *prefix, code=1)
            )
        self.store.coffer("bucket", "empty", BUCKET, "--yes", "--prefix", "beside/", "--no-wait")
        self.assertEqual(repository.objects(), before)

    def test_many_deletions_in_a_row_leave_no_objects(self):
        # A bucket sweeps once a second, and admits 16 deletions until then.
        names = [f"brief-{number}" for number in range(20)]
        for name in names:
            request = {"name": name, "format": "files", "terms": {}}
            self.store.manage("POST", "repositories", request).expect(201)
        for name in names:
            self.store.manage("DELETE", f"repositories/{name}?objects=delete").expect(204)
        self.assertEqual(self.store.objects("brief-"), {})

    @for_each_format
    def test_equal_bytes_are_stored_once(self, first):
        second = type(first)(self.store)
        live = [self.store.live_bytes()]
        for repository in [first, second]:
            repository.published("tool", "1.0.0", seed=first.name, size=2 << 20)
            live.append(self.store.live_bytes())
        self.assertGreater(live[1] - live[0], 1 << 20)
        until("one copy is left", lambda: self.store.live_bytes() < live[1] + 2**20)
        self.store.registry("delete", first.name, "--objects", "delete")
        second.verify()


class Keys(Case):
    @for_each_format
    def test_one_key_in_every_shape(self, repository):
        data, path = repository.published("tool", "1.0.0"), repository.download("tool", "1.0.0")
        for key, status in [(ROOT, 200), (ROOT._replace(secret="x" + ROOT.secret[1:]), 401)]:
            basic = [f"Basic {b64(f'{x}{key.token}'.encode())}" for x in ["", "__token__:", ":"]]
            for shape in [key.token, f"Bearer {key.token}", f"bearer {key.token}", *basic]:
                answer = self.store.ask("GET", path, headers={"Authorization": shape})
                self.assertEqual(
                    (answer.status, answer.body == data), (status, status == 200), shape
                )
            signed = self.store.signed(Request("GET", path), key, "anything")
            self.assertEqual(signed.status == 200, status == 200, signed)
        upload = repository.upload("tool", "2.0.0", repository.artifact("tool", "2.0.0", b"x"))
        self.store.signed(upload).expect(200, 201)

    def test_a_token_is_a_key_with_an_end(self):
        repository = Files(self.store)
        repository.published("tool", "1.0.0")
        self.store.user("robot", "readwrite")
        line = self.store.registry(
            "token", repository.name, "tool", "--days", "2", "--user", "robot"
        )
        key = Key(*line.strip().split(":", 1))
        repository.publish("tool", "2.0.0", key=key).expect(201)
        keys = self.store.manage("GET", "access-keys?user=robot").json()["keys"]
        (ends,) = [row["ends"] for row in keys if row["id"] == key.access]
        self.assertAlmostEqual(ends / 1000, time.time() + 2 * 86_400, delta=600)

    def test_npm_logs_in_both_ways(self):
        base, password = Npm(self.store).base, "correct horse battery"
        key = self.store.user("anna", "administrator", password=password)
        deny = {"Effect": "Deny", "Action": "iam:CreateAccessKey", "Resource": "*"}
        no_keys = {"name": "no-keys", "text": as_json({"Statement": deny}).decode()}
        self.store.manage("POST", "policies", no_keys).expect(201)
        self.store.user("ben", "readonly", "no-keys", password=password)

        def ask(method, path, body=None, key=None):
            path = path.removeprefix(self.store.url) if "://" in path else base + path
            return self.store.ask(method, path, b"" if body is None else as_json(body), JSON, key)

        def legacy(name, password):
            return ask(
                "PUT", f"/-/user/org.couchdb.user:{name}", {"name": name, "password": password}
            )

        def is_anna(answer):
            token = Key(*answer.expect(200, 201).json()["token"].split(":", 1))
            self.assertEqual(ask("GET", "/-/whoami", key=token).json()["username"], "anna")
            return token

        is_anna(legacy(*key))
        token = is_anna(legacy("anna", password))
        legacy("anna", "a wrong password").expect(401)
        legacy("ben", password).expect(403)
        self.assertIn(token.access, ask("GET", "/-/npm/v1/tokens", key=token).body.decode())
        ask("DELETE", f"/-/user/token/{token.token}", key=token).expect(200, 204)
        ask("GET", "/-/whoami", key=token).expect(401)

        web = ask("POST", "/-/v1/login", {}).expect(200).json()
        self.assertIn(b"<form", ask("GET", web["loginUrl"]).expect(200).body)
        form = {"Content-Type": "application/x-www-form-urlencoded"}
        for typed in ["wrong", password.replace(" ", "+")]:
            ask("GET", web["doneUrl"]).expect(202)
            body = f"name=anna&password={typed}".encode()
            self.store.ask("POST", web["loginUrl"].removeprefix(self.store.url), body, form, None)
        is_anna(ask("GET", web["doneUrl"]))
        self.assertNotEqual(ask("GET", web["doneUrl"]).status, 200, "the token is given once")


class Addresses(Case):
    SETTINGS = '[packages]\nnames = ["first.example.com", "second.example.com"]\n'

    def test_urls_follow_known_names_only(self):
        repository = Npm(self.store, "--host", "npm.example.com")
        data, file = repository.published("tool", "1.0.0"), "/tool/-/tool-1.0.0.tgz"

        def tarball(host, base=repository.base, **more):
            answer = self.store.ask("GET", f"{base}/tool", headers={"Host": host, **more})
            return answer.expect(200).json()["versions"]["1.0.0"]["dist"]["tarball"]

        for host in ["second.example.com", "localhost:1234"]:
            self.assertEqual(tarball(host), f"http://{host}{repository.base}{file}")
        self.assertRegex(tarball("evil.example.com"), r"^http://first\.example\.com[:/]")
        forwarded = {"X-Forwarded-Host": "evil.example.com", "X-Forwarded-Proto": "https"}
        self.assertRegex(tarball("second.example.com", **forwarded), r"^http://second\.")
        self.assertEqual(tarball("npm.example.com", ""), f"http://npm.example.com{file}")
        self.assertEqual(
            self.store.ask("GET", file, headers={"Host": "NPM.example.com"}).body, data
        )
        self.store.registry("create", "b", "--format", "npm", "--host", "npm.example.com", code=1)

    @also_for_zig
    def test_what_has_not_changed_is_not_sent_again(self, repository):
        tool = repository.PACKAGE
        if repository.FORMAT == "zig":
            # The URLs of private packages expire, and so differ in each response.
            self.store.registry("set", repository.name, "--public", "true")
        repository.published(tool, "1.0.0")
        is_tag = isinstance(repository, Oci)
        path = repository.download(tool, "1.0.0") if is_tag else repository.index(tool)
        if isinstance(repository, Files):
            path = repository.download(tool, "1.0.0")
        known = self.store.ask("GET", path, headers=repository.ACCEPT).expect(200).headers["ETag"]
        again = Request("GET", path, headers={"If-None-Match": known, **repository.ACCEPT})
        self.store.send(again).expect(304)
        self.store.registry("unpublish", repository.name, tool, "1.0.0")
        self.store.send(again).expect(200, 404)

    def test_files_have_checksums_and_conditions(self):
        repository, data = Files(self.store, "--replace", "true"), pattern(1, 5000)
        path, ask = repository.download("tool", "1.0.0"), self.store.ask
        represented = f"sha-256=:{b64(bytes.fromhex(sha256(data)))}:"
        ask("PUT", path, data, {"If-Match": "*"}).expect(412)
        ask("PUT", path, data, {"If-None-Match": "*", "Repr-Digest": represented}).expect(201)
        head = ask("HEAD", path).expect(200).headers
        told = [head[name] for name in ["X-Checksum-Sha256", "Repr-Digest", "Content-Length"]]
        self.assertEqual(told, [sha256(data), represented, "5000"])
        self.assertEqual(
            ask("GET", path, headers={"Range": "bytes=-7"}).expect(206).body, data[-7:]
        )
        ask("GET", path, headers={"Range": "bytes=5000-"}).expect(416)
        ask("PUT", path, b"new", {"If-None-Match": "*"}).expect(412)
        ask("PUT", path, b"new", {"If-Match": '"another"'}).expect(412)
        ask("PUT", path, b"new", {"If-Match": head["ETag"]}).expect(200, 201)
        self.assertEqual(ask("GET", path).body, b"new")


if __name__ == "__main__":
    unittest.main()
