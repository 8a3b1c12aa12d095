"""Policies that withhold a part of a repository, and every way to read that part."""

import json
import unittest
import urllib.parse

from declarative import NUMBERS, DeclarativeCase, Repository, route, sha256, step
from store import Key

CONTENT = b"withheld"
READ = "coffer:ReadPackage"
WITH_TLS = {"Bool": {"aws:SecureTransport": "true"}}
WITHOUT_TLS = {"Bool": {"aws:SecureTransport": "false"}}


def statement(effect, action, *names, element="Resource", **more):
    resources = [f"arn:aws:coffer:::{name}" for name in names] or "*"
    return {"Effect": effect, "Action": action, element: resources, **more}


def document(*statements):
    return json.dumps({"Version": "2012-10-17", "Statement": statements})


EVERYTHING = statement("Allow", "coffer:*")


class Guards(DeclarativeCase):
    def user(self, *statements):
        """The key of a new user with these statements."""
        name = f"user-{next(NUMBERS)}"
        request = {"name": name, "text": document(*statements)}
        self.store.manage("POST", "policies", request).expect(201)
        return self.store.user(name, name)

    def log_and_blob(self, repository, key):
        """The statuses of both requests on the S3 port, and of both in the management API."""
        digest, api = sha256(CONTENT), f"repositories/{repository.name}"
        query = urllib.parse.urlencode({"digest": digest, "store": "primary"})
        responses = [
            repository.get("/-/events", key=key),
            repository.get(f"/-/blobs/primary/{digest}", key=key),
            self.store.manage("GET", f"{api}/events", key=key),
            self.store.manage("GET", f"{api}/blob?{query}", key=key),
        ]
        return [response.status for response in responses]

    def test_a_route_without_a_package_needs_every_package(self):
        get = step("blob.get", store="primary", digest="{digest}", out="blob")
        put = step("blob.put", store="primary"), step("blob.verify_digest", digest="$digest")
        repository = self.repository(
            route("GET", "/blobs/{digest}", get, step("respond.bytes", body="$blob")),
            route("PUT", "/blobs", *put, step("respond.json")),
        )
        repository.publish("secret/tool/1.0.0/any", CONTENT).expect(201)
        name, path = repository.name, f"/blobs/{sha256(CONTENT)}"
        for status, statements in [
            (403, [statement("Allow", "coffer:*", f"{name}/?")]),
            (403, [statement("Allow", "coffer:*", name + "/${*}")]),
            (403, [statement("Allow", "coffer:*", f"{name}/secret/*", element="NotResource")]),
            (200, [statement("Allow", "coffer:*", f"{name}/*")]),
            (403, [EVERYTHING, statement("Deny", "coffer:*", f"{name}/secret/*")]),
        ]:
            with self.subTest(statements):
                user = self.user(*statements)
                repository.get(path, key=user).expect(status)
                repository.ask("PUT", "/blobs", b"new", key=user).expect(status)
        self.store.registry("set", name, "--public", "true")
        repository.get(path, key=None).expect(200)
        repository.get(path, key=user).expect(403)

    def test_the_log_and_blobs_need_every_package(self):
        repository = self.repository()
        repository.publish("secret/tool/1.0.0/any", CONTENT).expect(201)
        name, secret = repository.name, f"{repository.name}/secret/*"
        administer = statement("Allow", "coffer:AdministerRepository", name)
        for statements in [
            [EVERYTHING, statement("Deny", READ, secret)],
            [EVERYTHING, statement("Deny", READ, f"{name}/?", element="NotResource")],
            [statement("Allow", READ, secret, element="NotResource")],
            [statement("Allow", READ, f"{name}/?")],
        ]:
            with self.subTest(statements):
                user = self.user(administer, *statements)
                key = self.store.key(policy=document(administer, *statements))
                self.assertEqual(self.log_and_blob(repository, user), [403] * 4)
                self.assertEqual(self.log_and_blob(repository, key), [403] * 4)
        for harmless in [
            statement("Deny", READ, "another/*", name),
            statement("Deny", READ, secret, Condition=WITH_TLS),
            statement("Deny", "coffer:DeletePackage", secret),
        ]:
            with self.subTest(harmless):
                user = self.user(EVERYTHING, harmless)
                self.assertEqual(self.log_and_blob(repository, user), [200] * 4)

    def test_a_public_repository_does_not_open_them_to_its_own_account(self):
        repository = self.repository(public=True)
        repository.publish("secret/tool/1.0.0/any", CONTENT).expect(201)
        self.store.registry("unpublish", repository.name, "secret/tool", "1.0.0")
        administer = statement("Allow", "coffer:AdministerRepository", repository.name)
        for key in (self.store.user("without-policies"), self.user(administer)):
            self.assertEqual(self.log_and_blob(repository, key), [403] * 4)
        reader = repository.key_for(["ReadPackage"])
        self.assertEqual(self.log_and_blob(repository, reader), [200, 200, 403, 403])

    def test_entry_needs_an_action_that_no_policy_rules_out(self):
        paths = {"declarative": "schema", "files": "", "pypi": "simple/"}
        for kind in paths:
            request = {"name": f"entry-{kind}", "format": kind}
            self.store.manage("POST", "repositories", request).expect(201)
        on_packages = statement("Allow", "coffer:*", "entry-*/*")
        for may_enter, *statements in [
            (False, EVERYTHING, statement("Deny", "*")),
            (False, EVERYTHING, statement("Deny", "coffer:*", "*")),
            (False, EVERYTHING, statement("Deny", "coffer:*", "entry-*")),
            (False, EVERYTHING, statement("Deny", "coffer:*", "other*", element="NotResource")),
            (False, EVERYTHING, statement("Deny", "*", Condition=WITHOUT_TLS)),
            (False, statement("Allow", "coffer:*", Condition=WITH_TLS)),
            (False, on_packages, {**on_packages, "Effect": "Deny"}),
            (True, EVERYTHING, statement("Deny", "*", Condition=WITH_TLS)),
            (True, EVERYTHING, statement("Deny", "coffer:*", "entry-*/*")),
            (True, on_packages, statement("Deny", READ)),
            (True, on_packages, statement("Deny", "coffer:*", "entry-*/secret*")),
            (True, statement("Allow", READ, "entry-*/${aws:username}/*")),
        ]:
            with self.subTest(statements):
                key = self.user(*statements)
                listed = self.store.manage("GET", "repositories", key=key).expect(200)
                for kind, path in paths.items():
                    response = self.store.ask("GET", f"/r/entry-{kind}/{path}", key=key)
                    response.expect(200 if may_enter else 403)
                    self.assertEqual(f"entry-{kind}".encode() in listed.body, may_enter)

    def test_a_token_covers_only_its_package_whatever_the_name_contains(self):
        schema = self.schema()
        schema["entities"]["artifact"]["constraints"] = []
        repository = Repository(self.store, schema)
        repository.publish("acme/tool/1.0.0/any").expect(201)
        for name in ("t*", "too?", "${aws:username,'tool'}"):
            artifact = f"acme/{urllib.parse.quote(name)}/1.0.0/any"
            repository.publish(artifact).expect(201)
            for options in ([], ["--read-only"]):
                with self.subTest(name=name, options=options):
                    command = ["token", repository.name, f"acme/{name}", "--json", *options]
                    token = json.loads(self.store.registry(*command))
                    key = Key(token["accessKey"], token["secretKey"])
                    repository.fetch(artifact, key=key).expect(200)
                    repository.fetch("acme/tool/1.0.0/any", key=key).expect(403)


if __name__ == "__main__":
    unittest.main()
