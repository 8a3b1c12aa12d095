"""Root keys and sessions in a pair: what is revoked at one site ends at both, and stays ended."""

import json
import unittest
from pathlib import Path

from sites import ROOT, Key, Pair, Request, Site, migration, wait

NEW_ROOT = Key("new-root", "the-secret-of-the-new-root")


def works(site, key):
    return not isinstance(migration.outcome(site.s3(key).list_buckets), str)


class Credentials(Pair):
    def assert_ended(self, key):
        for site in self.a, self.b:
            wait("the key ends", lambda site=site: not works(site, key))

    def test_a_shared_root_key_is_rotated_at_both_sites(self):
        self.create(second_root=ROOT)
        a, b = self.a, self.b
        self.pair()
        # The digest of a root key would let the holder of a drive or a backup guess its secret.
        log = b"".join(it.read_bytes() for it in Path(b.node.drives[0], "seg").iterdir())
        self.assertEqual((b"shared-root-key" in log, b'"secret":' in log), (True, False))
        rotated = a.coffer("root-key", "rotate", "--overlap", "0s", "--yes", "--json")
        a.root = b.root = Key(*(json.loads(rotated)[it] for it in ("id", "secret")))
        self.assert_ended(ROOT)
        # The outdated settings do not bring it back, and the new ones work.
        b.cluster.announce("root key")
        for configured in ROOT, b.root:
            b.restart_with(configured)
            self.assertEqual((works(b, ROOT), works(b, a.root)), (False, True))

    def test_root_keys_that_end_while_their_site_is_the_standby_stay_ended(self):
        self.create()
        a, b = self.a, self.b
        self.pair()
        with self.split():
            pass
        b.coffer("key", "delete", ROOT.access, "--yes")
        a.root = b.root
        self.rejoin()
        self.assert_ended(ROOT)

        a.coffer("site", "promote")
        a.sync()
        replaced, b.root = b.root, NEW_ROOT
        a.cluster.announce("root key")
        # The first site has taken over this key, so it must give it up too.
        for site in a, b:
            site.root = NEW_ROOT
            site.restart_with(NEW_ROOT)
        self.assert_ended(replaced)

    def test_a_standby_replaces_its_root_key_in_its_settings(self):
        self.create()
        a, b = self.a, self.b
        self.pair()
        b.coffer("site", "promote")
        b.sync()
        a.root = NEW_ROOT
        a.restart_with(NEW_ROOT)
        self.assert_ended(ROOT)

    def test_a_new_password_ends_the_sessions_at_the_standby(self):
        self.create()
        a, b, password = self.a, self.b, "correct horse battery staple"
        a.node.user("anna", "readonly", password=password)
        self.pair()
        headers = {"Content-Type": "application/json", "X-Coffer-Console": "1"}

        def send(method, path, body=b""):
            request = Request(method, f"/api/v1/{path}", body, headers)
            return b.node.signed(request, None, port=b.node.management)

        body = json.dumps({"name": "anna", "password": password}).encode()
        signed_in = send("POST", "session", body)
        headers["Cookie"] = signed_in.expect(200, 201).headers["set-cookie"].split(";")[0]
        a.coffer("policy", "attach", "readwrite", "--user", "anna")
        a.sync()
        send("GET", "me").expect(200)
        a.manage("PUT", "users/anna/password", {"password": f"another {password}"}).expect(200, 204)
        a.sync()
        send("GET", "me").expect(401)

    def test_pairing_reports_equal_ids_and_a_wrong_own_url(self):
        self.create()
        a, pair = self.a, ["site", "pair", "--allow-plaintext"]
        a.add_target("namesake", Site(self, Key(ROOT.access, "another-secret-for-that-id")))
        self.assertIn("another root key", a.coffer(*pair, "namesake", code=None))
        wrong = ["second", "--own-url", self.b.url]
        self.assertIn("cannot reach this one", a.coffer(*pair, *wrong, code=None))
        self.assertIn("at the other site", a.coffer(*pair, *wrong, code=None))
        a.add_target("first", a)
        a.sync()
        self.b.coffer(*pair, "first")
        self.b.coffer("site", "promote")


if __name__ == "__main__":
    unittest.main()
