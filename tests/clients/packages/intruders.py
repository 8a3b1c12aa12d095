"""Ways around the rules of a repository, for those who have some rights and want more."""

import json
import unittest

from archives import as_json, b64
from formats import JSON, Cargo, Files, Npm, Pypi
from store import BUCKET, ROOT, Case, Key, Request
from zig import also_for_zig

OTHER = Key("OTHERACCOUNTSKEY", "secret-of-the-other-account")
PASSWORD = "correct horse battery"


class Intruders(Case):
    SETTINGS = f"""[s3]
        url = "https://s3.example.com"
        [packages]
        names = ["s3.example.com"]
        [[bootstrap_account]]
        name = "other"
        canonical_id = "{"b" * 64}"
        access_key = "{OTHER.access}"
        secret_key = "{OTHER.secret}"
    """

    def user(self, name, *statements, **more):
        """A user with `readwrite`, and these statements."""
        policy = {"name": name, "text": json.dumps({"Statement": statements})}
        self.store.manage("POST", "policies", policy).expect(201)
        return self.store.user(name, "readwrite", name, **more)

    def test_a_page_on_the_web_cannot_publish_with_what_the_browser_remembers(self):
        repository = Pypi(self.store)
        upload = repository.upload("tool", "1.0", repository.artifact("tool", "1.0", b""))
        upload.headers["Authorization"] = f"Basic {b64(ROOT.token.encode())}"
        for origin in ["https://evil.example", "null"]:
            from_a_page = upload._replace(headers={**upload.headers, "Origin": origin})
            self.assertIn("browser", repository.complaint(self.store.send(from_a_page).expect(403)))
        self.assertEqual(repository.versions("tool"), [])
        self.store.send(upload).expect(200)

    def test_the_policy_of_the_bucket_alone_opens_no_repository(self):
        repository, bob = Files(self.store), self.store.user("bob", "readwrite")
        published = repository.published("tool", "1")
        number = self.store.manage("GET", "me").json()["accountNumber"]
        allowed = {"Effect": "Allow", "Action": "coffer:BypassRepository"}
        allowed.update(Principal={"AWS": f"arn:aws:iam::{number}:user/bob"})
        allowed.update(Resource=f"arn:aws:s3:::{BUCKET}/*")
        policy = Request("PUT", f"/{BUCKET}?policy", as_json({"Statement": [allowed]}))
        self.store.signed(policy, bob).expect(204)
        self.addCleanup(self.store.signed, Request("DELETE", f"/{BUCKET}?policy"))
        put = Request("PUT", f"/{BUCKET}/{repository.key('tool', '1')}", b"evil")
        self.store.signed(put, bob).expect(403)
        self.assertEqual(repository.read("tool", "1").body, published)

    def test_objects_are_taken_over_only_on_purpose_and_past_no_deny(self):
        repository, registry = Files(self.store, name="old"), self.store.registry
        published = repository.published("secret", "1")
        registry("delete", "old", "--objects", "keep")
        create = ["create", "old", "--format", "files"]
        self.assertIn("--take-over", registry(*create, code=1))
        administers = {"Effect": "Allow", "Action": "coffer:*", "Resource": "*"}
        secret = f"arn:aws:s3:::{BUCKET}/old/secret/*"
        denied = {"Effect": "Deny", "Action": "s3:GetObject", "Resource": secret}
        key = self.user("dev", administers, denied)
        self.assertIn("denies", registry(*create, "--take-over", key=key, code=1))
        registry(*create, "--take-over", key=self.user("ops", administers))
        self.assertEqual(repository.read("secret", "1").body, published)

    @also_for_zig
    def test_a_slow_upload_obeys_the_terms_at_its_end(self, repository):
        tool = repository.PACKAGE
        self.store.registry("set", repository.name, "--replace", "true")
        slow = repository.upload(tool, "1.0.0", repository.artifact(tool, "1.0.0", b"evil"))
        wire = self.store.begin(slow._replace(headers={**slow.headers, "Expect": "100-continue"}))
        self.assertIn(b" 100 ", wire.socket.recv(100))
        self.store.registry("set", repository.name, "--replace", "false")
        published = repository.published(tool, "1.0.0")
        repository.complaint(wire.send(slow.body).answer())
        self.assertEqual(repository.read(tool, "1.0.0").body, published)

    def test_a_bucket_with_a_public_repository_is_not_called_private(self):
        repository = Files(self.store, "--bucket", "shown")
        readers = f"buckets/shown/readers?key={repository.name}%2Ftool"
        for is_public in [False, True]:
            self.store.registry("set", repository.name, "--public", json.dumps(is_public))
            bucket = self.store.manage("GET", "buckets/shown").expect(200).json()
            self.assertEqual(bucket["access"]["reach"] == "public", is_public)
            named = self.store.manage("GET", readers).expect(200).json()["readers"]
            self.assertEqual(any(row["name"] is None for row in named), is_public)

    def test_another_account_learns_no_name_by_a_prefix(self):
        Files(self.store, "--prefix", "known", name="hidden-name")
        create = ["create", "mine", "--format", "files", "--prefix", "known"]
        self.assertNotIn("hidden-name", self.store.registry(*create, key=OTHER, code=1))

    def test_a_name_owns_nothing(self):
        repository, alice = Cargo(self.store), self.store.user("alice", "readwrite")
        repository.published("tool", "1.0.0")
        owners = f"{repository.base}/api/v1/crates/tool/owners"
        change = lambda how: self.store.ask(how, owners, as_json({"users": ["alice"]}), JSON)
        change("PUT").expect(200)
        repository.publish("tool", "1.1.0", key=alice).expect(200)
        self.store.manage("DELETE", "users/alice").expect(200, 204)
        namesakes = [self.store.user(name, "readwrite") for name in ["alice", "root"]]
        for key in namesakes:
            repository.publish("tool", "2.0.0", key=key).expect(403)
        change("DELETE").expect(200)
        change("PUT").expect(200)
        repository.publish("tool", "2.0.0", key=namesakes[0]).expect(200)

    def test_a_token_of_npm_ends_itself_and_its_kind_only(self):
        base = Npm(self.store).base

        def log_in(name):
            login = as_json({"name": name, "password": PASSWORD})
            answer = self.store.ask("PUT", f"{base}/-/user/org.couchdb.user:a", login, JSON, None)
            return Key(*answer.expect(201).json()["token"].split(":", 1))

        def revoke(key, by):
            return self.store.ask("DELETE", f"{base}/-/npm/v1/tokens/token/{key.access}", key=by)

        makes = {"Effect": "Allow", "Action": "iam:CreateAccessKey", "Resource": "*"}
        self.user("carla", makes, password=PASSWORD)
        other = self.user("dora", {**makes, "Action": "iam:*"}, password=PASSWORD)
        first, second, doras = log_in("carla"), log_in("carla"), log_in("dora")
        revoke(other, by=doras).expect(403)
        self.store.manage("DELETE", f"access-keys/{other.access}", key=doras).expect(403)
        revoke(doras, by=first).expect(403)
        revoke(second, by=first).expect(200)
        self.store.ask("DELETE", f"{base}/-/user/token/{first.token}", key=first).expect(200)
        for key, status in [(first, 401), (second, 401), (doras, 200), (other, 200)]:
            self.store.ask("GET", f"{base}/-/whoami", key=key).expect(status)

    def test_new_owners_are_not_audited_as_a_deletion(self):
        repository = Npm(self.store)
        repository.published("tool", "1.0.0")
        revision = self.store.ask("GET", repository.index("tool")).json()["_rev"]
        owners = as_json({"maintainers": [{"name": "root"}]})
        self.store.ask("PUT", f"{repository.base}/tool/-rev/{revision}", owners, JSON).expect(200)
        newest = self.store.manage("GET", "audit?topic=packages").json()["entries"][0]
        self.assertEqual(newest["action"], "coffer:PublishPackage")

    def test_nobody_is_sent_from_https_to_http_with_their_key(self):
        answer = self.store.ask("GET", "/v2/", headers={"Host": "s3.example.com"}, key=None)
        self.assertIn('"https://s3.example.com/v2/token"', answer.headers["WWW-Authenticate"])


if __name__ == "__main__":
    unittest.main()
