"""AssumeRoleWithWebIdentity: tokens, trust policies, and issuers that fail."""

import hmac
import json
import os
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import urlencode

from provider import Cluster, Provider, encode

# isort: split
from formats import Files
from sessions import Session, arn, assume, client, create_role, error_of, policy, trust
from store import ROOT, Request, Store, run, until

ACTION = "AssumeRoleWithWebIdentity"
SUBJECT = "repo:acme/tool:ref:refs/heads/main"
DISCOVERY = "/.well-known/openid-configuration"


def settings(providers):
    issuers = ",".join(provider.url for provider in providers)
    return {"COFFER_WEB_IDENTITY_ISSUERS": issuers, "COFFER_WEB_IDENTITY_AUDIENCES": "coffer"}


class WebIdentityCase(unittest.TestCase):
    def setUp(self):
        self.issuer, self.other = self.new_provider(), self.new_provider()

    def new_provider(self):
        provider = Provider()
        self.addCleanup(provider.close)
        return provider

    def serve(self, *more):
        store = Store(environment=settings([self.issuer, self.other, *more]))
        self.addCleanup(store.remove)
        self.addCleanup(store.check_log)
        return self.prepare(store)

    def prepare(self, store):
        self.store, self.sts = store, client(store, "sts", ROOT)
        flags = ["--trust-issuer", self.issuer.url, "--trust-subject", "repo:acme/tool:*"]
        store.coffer("role", "create", "ci", "--policy", "readwrite", *flags)
        return store

    def request(self, token, role="ci"):
        role = arn(self.store, f"role/{role}")
        return {"RoleArn": role, "RoleSessionName": "job", "WebIdentityToken": token}

    def token(self, **claims):
        return self.issuer.token(**{"sub": SUBJECT} | claims)

    def exchange(self, token, role="ci", **more):
        return Session.of(
            self.sts.assume_role_with_web_identity(**self.request(token, role) | more)
        )

    def lists(self, key):
        return self.store.signed(Request("GET", "/"), key).expect(200, 403).status == 200

    def statement(self, operator, claim, value, **changes):
        return {
            "Effect": "Allow",
            "Action": f"sts:{ACTION}",
            "Principal": {"Federated": arn(self.store, f"oidc-provider/{self.issuer.name}")},
            "Condition": {operator: {f"{self.issuer.name}:{claim}": value}},
        } | changes


class Quick(WebIdentityCase):
    def test_a_job_publishes_until_its_session_is_revoked(self):
        store, token = self.serve(), self.token()
        session, files = self.exchange(f"{token}\r\n"), Files(store)
        files.publish("tool", "1.0.0", key=session).expect(201)
        store.manage("POST", "access-keys", {}, session).expect(403)
        narrow = self.exchange(token, Policy=policy(["s3:ListAllMyBuckets", "iam:*"]))
        self.assertTrue(self.lists(narrow))
        files.publish("tool", "2.0.0", key=narrow).expect(403)
        store.manage("GET", "users", key=narrow).expect(403)
        second = create_role(store, "readonly", trusts=trust(arn(store, "role/ci")))
        chained = assume(store, second, session)
        self.assertTrue(self.lists(chained))
        query = urlencode({"Action": ACTION, **self.request(token)})
        self.assertIn(SUBJECT.encode(), store.ask("POST", f"/?{query}", key=None).expect(200).body)
        self.assertIn(SUBJECT.encode(), store.manage("GET", "audit?topic=sessions").body)
        self.assertNotIn(token, Path(store.folder, "log").read_text())
        store.coffer("role", "revoke-sessions", "ci")
        self.assertFalse(self.lists(session) or self.lists(chained))

        session, own, other = self.exchange(token), "repo:acme/tool:*", "repo:acme/other:*"
        for subjects in [own], [other, own], [other]:
            text = json.dumps({"Statement": self.statement("StringLike", "sub", subjects)})
            store.manage("PUT", "roles/ci", {"trustPolicy": text}).expect(200)
            self.assertEqual(self.lists(session), own in subjects, subjects)

    def test_bad_tokens(self):
        self.serve()
        stranger, now = self.new_provider(), time.time()
        header, claims, signature = self.token().split(".")
        symmetric = f"{encode({'alg': 'HS256', 'kid': 'mac'})}.{claims}"
        for token in (
            "not a token",
            f"{encode({'alg': 'none'})}.{claims}.",
            f"{symmetric}.{encode(hmac.digest(b'mac', symmetric.encode(), 'sha256'))}",
            f"{header}.{self.token(sub=SUBJECT + '2').split('.')[1]}.{signature}",
            stranger.token(sub=SUBJECT),
            self.token(header={"kid": "unknown", "jku": f"{stranger.url}/keys"}),
            *(self.token(**{name: None}) for name in ("iss", "aud", "sub", "exp")),
            self.token(aud="other"),
            self.token(nbf=now + 300),
            self.token(iat=now + 300),
            self.token(nbf="tomorrow"),
            self.token(padding="a" * 60_000),
        ):
            self.assertEqual(error_of(self.exchange, token), "InvalidIdentityToken", token[:400])
        self.assertEqual(stranger.requests, {})
        self.assertEqual(error_of(self.exchange, self.token(exp=now - 1)), "ExpiredTokenException")
        valid = self.token(aud=["other", "coffer"], nbf=now + 30)
        self.assertTrue(self.lists(self.exchange(valid)))
        self.assertEqual(error_of(self.exchange, valid, DurationSeconds=7200), "ValidationError")

    def test_who_is_trusted(self):
        store = self.serve()
        statements = [
            self.statement("StringEquals", "kubernetes.io.namespace", "jobs"),
            self.statement("StringLike", "SUB", "*:default", Effect="Deny"),
        ]
        pods = create_role(store, "readonly", trusts=json.dumps({"Statement": statements}))
        pod = {"kubernetes.io": {"namespace": "jobs"}}
        self.assertTrue(self.lists(self.exchange(self.token(**pod), pods)))
        for token, role in (
            (self.token(sub="system:serviceaccount:jobs:default", **pod), pods),
            (self.token(), pods),
            (self.token(sub="repo:acme/tool2:ref"), "ci"),
            (self.other.token(sub=SUBJECT), "ci"),
            (self.token(), "missing"),
            (self.token(), create_role(store, trusts=trust("*", Action="sts:*"))),
        ):
            self.assertEqual(error_of(self.exchange, token, role), "AccessDenied", role)
        self.assertEqual(error_of(assume, store, "ci"), "AccessDenied")

    def test_trust_policies_that_are_too_wide_or_cannot_match(self):
        store = self.serve()
        elsewhere = {"Federated": f"arn:aws:iam::111111111111:oidc-provider/{self.issuer.name}"}
        for statement, reason in (
            (self.statement("StringEquals", "aud", "coffer"), "every token"),
            (self.statement("StringLike", "sub", ["a", "?*"]), "every token"),
            (self.statement("StringLike", "sub", "repo*"), "any owner"),
            (self.statement("StringLike", "sub", "*:ref:refs/heads/main"), "any owner"),
            (self.statement("StringNotEquals", "sub", "a"), "every token"),
            (self.statement("StringEqualsIfExists", "ref", "a"), "every token"),
            (self.statement("ForAllValues:StringEquals", "ref", "a"), "every token"),
            (self.statement("StringEquals", "sub", "a", Principal="*"), "unknown condition key"),
            (self.statement("StringEquals", "sub", "a", Principal=elsewhere), "not an issuer"),
        ):
            change = {"trustPolicy": json.dumps({"Statement": statement})}
            self.assertIn(reason, store.manage("PUT", "roles/ci", change).expect(400).body.decode())

    def test_issuers_come_only_from_the_settings(self):
        store = self.serve()
        iam, session = client(store, "iam", ROOT), self.exchange(self.token())
        first, _ = iam.list_open_id_connect_providers()["OpenIDConnectProviderList"]
        found = iam.get_open_id_connect_provider(OpenIDConnectProviderArn=first["Arn"])
        self.assertEqual((found["Url"], found["ClientIDList"]), (self.issuer.name, ["coffer"]))
        code = error_of(iam.create_open_id_connect_provider, Url=self.other.url)
        self.assertEqual(code, "InvalidAction")

        file = Path(store.folder, "keys.json")
        file.write_text(json.dumps(self.issuer.key_set()), "utf-16")
        store.environment["COFFER_WEB_IDENTITY_KEY_FILES"] = f"{self.issuer.url}={file}"
        self.issuer.faults["*"] = (401, {})
        store.stop()
        store.start()
        self.assertTrue(self.lists(session) and self.lists(self.exchange(self.token())))
        store.environment = {}
        store.stop()
        store.start()
        self.assertFalse(self.lists(session))
        self.assertEqual(error_of(self.exchange, self.token()), "InvalidIdentityToken")

    def test_keys_that_are_slow_huge_or_gone(self):
        cases = {
            "in time": {"/keys": (200, "slow")},
            "longer than": {"/keys": (200, "a" * (2 << 20))},
            "status 404": {"/keys": (404, {})},
            "status 302": {"/keys": (302, {})},
            "not valid": {"/keys": (200, {"keys": [{}] * 101})},
            "configure exactly": {DISCOVERY: (200, {"issuer": self.other.url})},
        }
        providers = {reason: self.new_provider() for reason in cases}
        self.serve(*providers.values()).announced += ["cannot fetch the keys"]
        for reason, provider in providers.items():
            provider.faults, token = cases[reason], provider.token(sub=SUBJECT)
            with ThreadPoolExecutor() as pool:
                calls = [pool.submit(self.exchange, token) for _ in range(4)]
            for call in calls:
                self.assertRegex(str(call.exception()), f"IDPCommunicationError.*{reason}")
        self.assertEqual(providers["in time"].requests["/keys"], 1)
        self.assertTrue(self.lists(self.exchange(self.token())))


class Slow(WebIdentityCase):
    def test_the_issuer_rotates_its_key_and_goes_down(self):
        self.serve()
        old = self.token()
        self.exchange(old)
        self.issuer.key_id = "second"
        new = self.token()
        until("the new key is known", lambda: error_of(self.exchange, new) is None)
        self.assertEqual(self.issuer.requests["/keys"], 2)
        self.assertEqual(error_of(self.exchange, old), "InvalidIdentityToken")
        self.issuer.faults["*"] = (503, {})
        self.assertTrue(self.lists(self.exchange(new)))

    def test_aws_cli_with_a_token_file_through_any_node(self):
        with Cluster(3, environment=settings([self.issuer])) as cluster:
            first, second = cluster.followers()
            self.prepare(first).signed(Request("PUT", "/photos")).expect(200)
            Path(first.folder, "token").write_text(self.token())
            environment = {
                "HOME": first.folder,
                "AWS_EC2_METADATA_DISABLED": "true",
                "AWS_DEFAULT_REGION": "us-east-1",
                "AWS_ENDPOINT_URL": first.url,
                "AWS_ENDPOINT_URL_S3": second.url,
                "AWS_ROLE_ARN": arn(first, "role/ci"),
                "AWS_WEB_IDENTITY_TOKEN_FILE": "token",
            }
            self.assertIn("photos", run([os.environ["AWS"], "s3", "ls"], first.folder, environment))


if __name__ == "__main__":
    unittest.main()
