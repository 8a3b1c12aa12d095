"""Text that users and providers choose, and secrets that are pasted into the wrong place."""

import unittest
from pathlib import Path
from urllib.parse import quote

from provider import Browser
from sign_in import SignInCase
from web_identity import SUBJECT, WebIdentityCase

# isort: split
from collector import Collector
from sessions import client, create_token, error_of
from store import ROOT


class SignIn(SignInCase):
    def test_a_chosen_name_is_not_mistaken_for_something_else(self):
        self.serve()
        for wanted, pattern in {
            "Anonymous": "Anonymous-[0-9a-f]{6}",
            ROOT.access: ROOT.access + "-[0-9a-f]{6}",
            "--help": "help",
            "田中": "user-[0-9a-f]{6}",
        }.items():
            self.users[wanted] = {"preferred_username": wanted, "groups": ["staff"]}
            self.assertRegex(self.signed_in(wanted).name(), f"^{pattern}$")

    def test_the_providers_error_goes_to_the_page_and_not_to_the_log(self):
        browser = Browser(self.serve())
        callback = browser.start(self.provider, "1").split("&")[0] + "&error=%3Cinvalid_scope"
        self.assertNotIn(b"invalid_scope", Browser(self.store).send(callback).expect(400).body)
        self.assertNotIn("invalid_scope", Path(self.store.folder, "log").read_text())
        self.assertIn(b"&#60;invalid_scope", browser.send(callback).expect(403).body)

    def test_a_token_in_place_of_its_id_stays_secret(self):
        collector = self.enterContext(Collector())
        store = self.serve(LOG_LEVEL="debug", TRACES_ENDPOINT=collector.url)
        bearer, key = create_token(store, scope="read"), store.key()
        output = b""
        for path in ("tokens", "access-keys"):
            for token in (bearer.token, key.token):
                output += store.manage("DELETE", f"{path}/{quote(token)}").expect(400, 404).body
        store.manage("DELETE", f"tokens/{bearer.id}").expect(204)
        collector.span(name="DeleteAccessKey")
        store.stop()
        output += Path(store.folder, "log").read_bytes() + collector.received
        secrets = [bearer.token.split(".")[2], key.secret]
        self.assertEqual([secret for secret in secrets if secret.encode() in output], [])
        self.assertIn(f"/api/v1/tokens/{bearer.id}".encode(), output)


class WebIdentity(WebIdentityCase):
    def test_responses_stay_valid_xml(self):
        store = self.serve()
        store.manage("PUT", "roles/ci", {"description": "<a>\x1b\uffff"}).expect(200)
        [role] = client(store, "iam", ROOT).list_roles()["Roles"]
        self.assertEqual(role["Description"], "<a>\ufffd\ufffd")
        self.assertTrue(self.lists(self.exchange(self.token(sub=f"{SUBJECT}\0"))))

    def test_each_denied_subject_is_audited(self):
        store = self.serve()
        for subject in ("first-job", "second-job"):
            self.assertEqual(error_of(self.exchange, self.token(sub=subject)), "AccessDenied")
        entries = store.manage("GET", "audit?topic=refusals").expect(200).body
        self.assertIn(b"second-job", entries)
        self.assertIn(b"first-job", entries)


if __name__ == "__main__":
    unittest.main()
