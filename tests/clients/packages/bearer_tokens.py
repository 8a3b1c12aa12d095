"""Bearer tokens in the registries and the management API, and rotation of their signing key."""

import base64
import json
import time
import unittest

from formats import FORMATS, Files
from sessions import Bearer, assume, create_role, create_token, policy, unique, with_bearer
from store import Case, Request, until


def encode(value):
    return base64.urlsafe_b64encode(json.dumps(value).encode()).decode().rstrip("=")


def decode(part):
    return json.loads(base64.urlsafe_b64decode(part + "=="))


class BearerTokens(Case):
    def status(self, token):
        return with_bearer(self.store, token.token).status

    def test_scopes_in_every_registry(self):
        store, other = self.store, Files(self.store)
        read = create_token(store, scope="read")
        for kind in FORMATS:
            repository, package = kind(store), kind.PACKAGE
            write = create_token(store, scope="write", repository=repository.name)
            repository.publish(package, "1.0.0", key=read).expect(403)
            repository.publish(package, "1.0.0", key=write).expect(200, 201)
            other.publish("tool", "1.0.0", key=write).expect(403)
            basic = base64.b64encode(f"__token__:{read.token}".encode()).decode()
            for value in (read.token, f"Bearer {read.token}", f"Basic {basic}"):
                headers = {"Authorization": value}
                store.ask("GET", repository.download(package, "1.0.0"), headers=headers).expect(200)

    def test_a_scope_names_a_repository_that_the_caller_sees(self):
        store, outsider = self.store, self.store.user(unique("user"))
        create = ["token", "create", "--scope", "read", "--repository"]
        self.assertIn("no repository typo", store.coffer(*create, "typo", code=None))
        hidden = Files(store).name
        self.assertIn("no repository", store.coffer(*create, hidden, key=outsider, code=None))

    def test_setup_lines_have_the_session_token_of_a_temporary_key(self):
        def scripts(**options):
            listed = self.store.manage("GET", "repositories", **options).json()["repositories"]
            return [setup["lines"] for repository in listed for setup in repository["setup"]]

        for kind in FORMATS:
            kind(self.store)
        self.assertNotIn("SESSION", "".join(scripts()))
        temporary = scripts(key=assume(self.store, create_role(self.store, "readonly")))
        self.assertGreater(len(temporary), len(FORMATS))
        for lines in temporary:
            self.assertEqual(lines.count(":$AWS_SESSION_TOKEN"), lines.count("AWS_SECRET"), lines)

    def test_a_scope_never_exceeds_its_owner(self):
        store, reader = self.store, self.store.user(unique("user"), "readonly")
        for token, statuses in (
            (create_token(store, scope="read"), [403, 403]),
            (create_token(store, scope="write"), [201, 403]),
            (create_token(store, scope="admin"), [201, 200]),
            (create_token(store, policy=policy("iam:ListUsers")), [403, 200]),
            (create_token(store, reader, scope="admin"), [403, 403]),
        ):
            created = with_bearer(store, token.token, "POST", "buckets", {"name": unique("bucket")})
            listed = with_bearer(store, token.token, "GET", "users")
            self.assertEqual([created.status, listed.status], statuses)
        own = store.manage("GET", "tokens", key=reader)
        self.assertEqual([row["id"] for row in own.json()["tokens"]], [token.id])
        self.assertNotIn(token.token.encode(), own.body)
        limited = store.key(policy=policy("iam:*"))
        store.manage("POST", "tokens", {"scope": "admin"}, limited).expect(409)

    def test_a_token_ends_with_its_record_key_or_user(self):
        store = self.store
        for command in (
            "token delete {token}",
            "key disable {key}",
            "key set {key} --read anything",
            "user delete {user} --yes",
        ):
            name = unique("user")
            key = store.user(name)
            token = create_token(store, key, scope="read")
            self.assertEqual(self.status(token), 200)
            store.coffer(*command.format(token=token.id, key=key.access, user=name).split())
            self.assertEqual(self.status(token), 401, command)
        self.assertNotIn(token.id, store.coffer("token", "list"))

    def test_bad_tokens(self):
        store, files = self.store, Files(self.store)
        good = store.coffer("token", "create", "--scope", "admin").strip()
        header, claims, signature = good.split(".")
        for token in (
            f"{encode(decode(header) | {'alg': 'none'})}.{claims}.",
            f"{encode(decode(header) | {'kid': 'é'})}.{claims}.{signature}",
            f"{header}.{encode(decode(claims) | {'exp': 2**40})}.{signature}",
            f"{header}.{claims}",
            decode(claims)["sub"],
            good + "A" * 9000,
            assume(store, create_role(store, "administrator")).session_token,
        ):
            self.assertNotIn(claims.encode(), with_bearer(store, token).expect(401).body)
            files.publish("tool", "1.0.0", key=Bearer("", token)).expect(401)
        with_bearer(store, good).expect(200)
        store.ask("GET", "/", key=Bearer("", good)).expect(400, 403)

    def test_bad_requests(self):
        for terms in (
            {},
            {"scope": "everything"},
            {"scope": "read", "policy": policy("*")},
            {"policy": "{"},
            {"scope": "read", "expiresAt": int(time.time())},
            {"scope": "read", "expiresAt": int(time.time() + 400 * 86400) * 1000},
        ):
            self.store.manage("POST", "tokens", terms).expect(400)
        self.store.manage("POST", "signing-keys", {"overlapSeconds": 91 * 86400}).expect(400)

    def test_rotation(self):
        store, role = self.store, create_role(self.store, "readonly")

        def issue():
            token, session = create_token(store, scope="read"), assume(store, role)
            return lambda: [self.status(token), store.signed(Request("GET", "/"), session).status]

        def rotate(overlap):
            store.coffer("token", "rotate-signing-key", "--overlap", overlap, "--yes")

        old = issue()
        rotate("1h")
        store.kill()
        store.start()
        self.assertEqual(old(), [200, 200])
        rotate("1s")
        new = issue()
        until("the overlap has ended", lambda: old() == [401, 400])
        self.assertEqual(new(), [200, 200])
        rotate("0s")
        self.assertEqual(new(), [401, 403])
        self.assertEqual(len(store.coffer("token", "signing-keys").splitlines()), 2)


if __name__ == "__main__":
    unittest.main()
