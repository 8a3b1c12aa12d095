"""Providers that leave out the groups claim, at a sign-in or at a refresh."""

import unittest

from sign_in import OUTAGE_WARNINGS, SignInCase

# isort: split
from sessions import policy
from store import until

FAILING = 'identity_provider_failing{provider="oidc"}'


class MissingGroups(SignInCase):
    def serve_with_a_deny(self):
        store = self.serve(OIDC_POLICIES="*=readwrite,staff=no-writes")
        text = policy("s3:PutObject", Effect="Deny")
        store.manage("POST", "policies", {"name": "no-writes", "text": text}).expect(201)

    def test_a_sign_in_needs_groups_only_if_one_could_deny(self):
        self.serve_with_a_deny()
        for claims in ({}, {"groups": None}, {"groups": ""}):
            self.users["1"] = claims
            self.rejected(403, b"reported no groups")
        self.users["2"] = {"groups": []}
        self.assertTrue(self.writes(self.signed_in("2").create_key()))
        self.store.manage("PUT", "policies/no-writes", {"text": policy("s3:Get*")}).expect(200)
        self.assertTrue(self.writes(self.signed_in().create_key()))

    def test_a_claim_that_disappears_lifts_no_deny(self):
        self.serve_with_a_deny()
        key = self.signed_in().create_key()
        del self.users["1"]["groups"]
        until("a recheck has run", lambda: self.writes(key) or not self.reads(key))
        self.assertFalse(self.writes(key))

    def test_a_refresh_without_an_id_token_keeps_its_groups(self):
        self.serve().announced += OUTAGE_WARNINGS
        self.provider.id_claims = {"groups": self.users["1"].pop("groups")}
        key = self.signed_in().create_key()
        until("a recheck has run", lambda: self.store.metric(FAILING) or not self.reads(key))
        self.assertTrue(self.reads(key))
        self.await_rechecks("/token")
        self.assertIn("oidc.groups_claim", self.store.coffer("status"))
        self.users["1"]["groups"] = ["writers"]
        until("the user info counts", lambda: self.writes(key))
        del self.users["1"]["groups"]
        until("she has left her last group", lambda: not self.reads(key))


if __name__ == "__main__":
    unittest.main()
