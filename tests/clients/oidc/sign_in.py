"""Signing in with OIDC and GitHub, and what happens when the provider changes or fails."""

import os
import tempfile
import time
import unittest
from pathlib import Path

from provider import SECRET, Browser, Cluster, Provider

# isort: split
from sessions import Session, client, with_bearer
from store import COFFER, Request, Store, free_port, run, until

PASSWORD = "a long local password"
OUTAGE_WARNINGS = ["cannot fetch the keys", "identity provider"]


class SignInCase(unittest.TestCase):
    def setUp(self):
        self.provider = Provider()
        self.addCleanup(self.provider.close)
        self.users = self.provider.users
        self.users["1"] = {"preferred_username": "anna", "groups": ["staff"]}
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.secret = Path(folder.name, "secret")
        self.secret.write_bytes(f"\ufeff{SECRET}\r\n".encode())

    def settings(self, **changes):
        settings = {
            "SSO_RECHECK_INTERVAL": "1s",
            "OIDC_ISSUER": self.provider.url,
            "OIDC_POLICIES": "staff=readonly,writers=readwrite",
            "GITHUB_URL": self.provider.url,
            "GITHUB_POLICIES": "Acme=readonly,acme/ops=readwrite,user:9=auditor",
        }
        for section in ("OIDC", "GITHUB"):
            settings[f"{section}_CLIENT_ID"] = "coffer"
            settings[f"{section}_CLIENT_SECRET_FILE"] = str(self.secret)
        return {f"COFFER_{name}": value for name, value in (settings | changes).items()}

    def serve(self, **changes):
        self.store = Store(environment=self.settings(**changes))
        self.addCleanup(self.store.remove)
        self.addCleanup(self.store.check_log)
        self.store.signed(Request("PUT", "/photos")).expect(200)
        return self.store

    def signed_in(self, subject="1", path="oidc"):
        browser = Browser(self.store)
        browser.sign_in(self.provider, subject, path).expect(303)
        return browser

    def rejected(self, status, reason, subject="1", path="oidc"):
        browser = Browser(self.store)
        self.assertIn(reason, browser.sign_in(self.provider, subject, path).expect(status).body)
        browser.call("me").expect(401)

    def reads(self, key):
        return self.store.signed(Request("GET", "/photos"), key).expect(200, 403).status == 200

    def writes(self, key):
        return self.store.signed(Request("PUT", "/photos/a"), key).expect(200, 403).status == 200

    def await_rechecks(self, path):
        seen = self.provider.requests[path]
        until("two rechecks have run", lambda: self.provider.requests[path] >= seen + 2)


class Quick(SignInCase):
    def test_access_follows_the_provider(self):
        store = self.serve(LOG_LEVEL="debug")
        browser = self.signed_in()
        key, bearer = browser.create_key(), browser.call("tokens", {"scope": "read"}).json()
        session = Session.of(client(store, "sts", key).get_session_token())
        self.assertTrue(self.reads(session) and not self.writes(key))
        with_bearer(store, bearer["token"]).expect(200)
        self.users["1"]["groups"] = "writers"
        until("the new group counts", lambda: self.writes(key))

        anna = self.users.pop("1")
        until("the key has ended", lambda: not self.reads(key))
        self.assertFalse(self.reads(session))
        with_bearer(store, bearer["token"]).expect(401)
        self.users["1"] = anna | {"preferred_username": "renamed"}
        self.assertEqual(self.signed_in().name(), "anna")
        self.assertTrue(self.reads(key))
        browser.call("me").expect(401)
        log = Path(store.folder, "log").read_text()
        self.assertEqual([text for text in [SECRET, *self.provider.issued] if text in log], [])

    def test_a_name_takes_over_nobody(self):
        self.serve().user("Anna", "administrator", password=PASSWORD)
        self.users["2"] = self.users["1"]
        first, second = self.signed_in("1"), self.signed_in("2")
        self.assertRegex(first.name(), "^anna-[0-9a-f]{6}$")
        self.assertNotEqual(first.name(), second.name())
        first.call("users").expect(403)
        self.users["3"] = {"preferred_username": "guest", "groups": ["other"]}
        self.rejected(403, b"Sign-in failed", "3")
        self.store.manage("GET", "users/guest").expect(404)
        self.store.coffer("user", "disable", first.name())
        self.rejected(403, b"disabled")

    def test_only_the_browser_that_started_can_finish(self):
        browser, other = Browser(self.serve()), Browser(self.store)
        callback = browser.start(self.provider, "1")
        other.send(callback).expect(400)
        foreign = other.start(self.provider, "1")
        browser.send(foreign).expect(400)
        browser.send(callback.replace("/oidc/", "/github/")).expect(400)
        without_code = callback.split("&")[0]
        browser.send(f"{without_code}&{foreign.split('&')[1]}").expect(403)
        browser.send(f"{without_code}&error=access_denied").expect(403)
        ((name, cookie),) = browser.cookies.items()
        for changed in (cookie.replace(".", ".9", 1), cookie[:-1], "....", ""):
            other.cookies = {name: changed}
            other.send(callback).expect(400)
        browser.send(callback).expect(303)
        browser.send(callback).expect(400)
        browser.send("/api/v1/sso/unknown").expect(404)
        for page in (
            "/users",
            "//localhost",
            "/%5Clocalhost",
            "/%0Aa",
            "/./s3/a",
            "/" + "a" * 3000,
        ):
            response = browser.sign_in(self.provider, "1", f"oidc?to={page}")
            self.assertEqual(response.headers["Location"], page if page == "/users" else "/")

    def test_bad_id_tokens(self):
        self.serve()
        for claims, reason in (
            ({"nonce": None}, b"nonce"),
            ({"nonce": "other"}, b"nonce"),
            ({"aud": "other"}, b"audience"),
            ({"aud": ["coffer", "other"], "azp": "other"}, b"audience"),
            ({"iss": f"{self.provider.url}/other"}, b"issuer"),
            ({"exp": time.time() - 5}, b"expired"),
            ({"sub": "differs-from-user-info"}, b"claim sub"),
            ({"header": {"alg": "none"}}, b"algorithm"),
            ({"_claim_names": {"groups": "source"}}, b"groups"),
        ):
            self.provider.id_claims = claims
            self.rejected(403, reason)

    def test_an_address_selects_policies_only_if_verified(self):
        self.serve(OIDC_GROUPS_CLAIM="email", OIDC_POLICIES="anna@example.com=readonly")
        self.users["1"] = {"email": "anna@example.com"}
        self.rejected(403, b"Sign-in failed")
        self.users["1"]["email_verified"] = True
        self.assertEqual(self.signed_in().name(), "anna@example.com")

    def test_local_users_sign_in_while_the_provider_is_down(self):
        self.provider.faults["*"] = (503, {})
        self.serve().user("local", password=PASSWORD)
        self.store.announced += OUTAGE_WARNINGS
        browser = Browser(self.store)
        self.assertIn(b"ProviderUnavailable", browser.send("/api/v1/sso/oidc").expect(503).body)
        listed = browser.call("session/providers").json()["providers"]
        self.assertEqual([provider["label"] for provider in listed], ["SSO", "GitHub"])
        browser.call("session", {"name": "local", "password": PASSWORD}).expect(200)

    def test_github(self):
        self.serve()
        acme = {"id": 1, "login": "ACME"}
        teams = [{"slug": slug, "organization": acme} for slug in [*map(str, range(100)), "ops"]]
        self.users[7] = {"login": "octo", "orgs": [acme], "teams": teams}
        self.users[8], self.users[9] = {"login": "acme"}, {"login": "solo"}
        self.rejected(403, b"Sign-in failed", 8, "github")
        self.rejected(403, b"rejected the authorization", 10, "github")
        self.assertEqual(self.signed_in(9, "github").name(), "solo")
        key = self.signed_in(7, "github").create_key()
        self.assertTrue(self.writes(key))
        teams.pop()
        until("the team no longer counts", lambda: not self.writes(key))
        self.assertTrue(self.reads(key))
        del self.users[7]
        until("the key has ended", lambda: not self.reads(key))

    def test_bad_settings(self):
        ports = ["--listen", "127.0.0.1:0", "--management-listen", "127.0.0.1:0"]
        for changes, reason in (
            ({"OIDC_ISSUER": f"{self.provider.url}?a"}, "https URL"),
            ({"OIDC_POLICIES": ""}, "needs oidc.policies"),
            ({"OIDC_PARAMETERS": "nonce=1"}, "reserved"),
            ({"OIDC_CLIENT_SECRET_FILE": "missing"}, "oidc.client_secret_file"),
            ({"GITHUB_POLICIES": "*=readonly"}, "ORG=POLICY"),
            ({"WEB_IDENTITY_ISSUERS": self.provider.url}, "needs web_identity.audiences"),
        ):
            command = [COFFER, "serve", "drive", *ports]
            self.assertIn(reason, run(command, self.secret.parent, self.settings(**changes), 2))


class Slow(SignInCase):
    def test_an_outage_ends_access_after_the_grace_period(self):
        self.serve(SSO_GRACE_PERIOD="8s").announced += OUTAGE_WARNINGS
        key = self.signed_in().create_key()
        session = Session.of(client(self.store, "sts", key).get_session_token())
        # Each of these rechecks spends a refresh token before it fails.
        self.provider.faults = {"/userinfo": (500, {})}
        self.await_rechecks("/userinfo")
        self.provider.faults = {"/token": (503, {"error": "invalid_grant"})}
        self.assertTrue(self.reads(session))
        until("the lease has run out", lambda: not self.reads(key))
        self.assertFalse(self.reads(session))
        self.store.kill()
        self.store.start()
        self.provider.faults = {}
        until("access is back without a sign-in", lambda: self.reads(key))

    def test_a_rate_limit_or_a_wrong_secret_removes_nobody(self):
        self.serve().announced += OUTAGE_WARNINGS
        self.users[9] = {"login": "solo"}
        browsers = [self.signed_in(), self.signed_in(9, "github")]
        self.provider.faults = {"/token": (401, {"error": "invalid_client"}), "*": (403, {})}
        self.await_rechecks("/api/v3/user")
        self.assertEqual([browser.name() for browser in browsers], ["anna", "solo"])
        self.rejected(503, b"check the client ID and secret")

    def test_an_ambiguous_error_suspends_until_the_user_is_confirmed(self):
        store = self.serve()
        self.users["2"] = {"preferred_username": "benno", "groups": ["staff"]}
        benno = self.signed_in("2")
        key = benno.create_key()
        # Dex, for a user who was deleted in its directory.
        self.provider.refresh_faults["2"] = (500, {"error": "invalid_request"})
        until("the alert", lambda: "suspended: benno." in store.coffer("status"))
        self.assertFalse(self.reads(key))
        for path in ("/healthz", "/metrics"):
            self.assertNotIn(b"benno", Browser(store).send(path).body)
        self.provider.refresh_faults.clear()
        until("the key works again", lambda: self.reads(key))
        benno.call("me").expect(401)

    def test_without_a_refresh_token_access_ends_by_itself(self):
        self.serve(SSO_GRACE_PERIOD="4s").announced += ["no refresh token"]
        self.provider.has_refresh_tokens = False
        key = self.signed_in().create_key()
        self.assertTrue(self.reads(key))
        until("the lease has run out", lambda: not self.reads(key))

    def test_another_leader_finishes_a_sign_in_and_rechecks(self):
        with Cluster(3, environment=self.settings(MANAGEMENT_URL="http://localhost")) as cluster:
            leader, (first, self.store) = cluster.leader(), cluster.followers()
            first.signed(Request("PUT", "/photos")).expect(200)
            browser = Browser(first)
            self.assertIn(b"<h1>", browser.send("/api/v1/sso/oidc/callback").expect(400).body)
            callback = browser.start(self.provider, "1")
            leader.stop()
            leader.start()
            browser.store = leader
            browser.send(callback).expect(303)
            key = browser.create_key()
            self.await_rechecks("/token")
            self.assertTrue(self.reads(key))
            del self.users["1"]
            until("the key has ended", lambda: not self.reads(key))


class RealProvider(SignInCase):
    def test_in_a_browser(self):
        # Another site than the console's 127.0.0.1, so that the cookies' SameSite rules apply.
        issuer = f"http://localhost:{free_port()}"
        store = self.serve(OIDC_ISSUER=issuer)
        store.announced += OUTAGE_WARNINGS
        store.user("local", "administrator", password=PASSWORD)
        environment = {
            "PICTURES": store.folder,
            **os.environ,
            "SCRIPT": "oidc",
            "CONSOLE": f"http://127.0.0.1:{store.management}",
            "ISSUER": issuer,
            "CLIENT_SECRET": SECRET,
            "USER_PASSWORD": PASSWORD,
        }
        script = Path(__file__).resolve().parents[2] / "console/oidc.mjs"
        output = run(["node", "--test-reporter=tap", script], store.folder, environment)
        self.assertIn("# pass 1", output)


if __name__ == "__main__":
    unittest.main()
