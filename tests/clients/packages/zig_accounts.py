"""Logging in at a Zig repository, self-registration, and the mail that goes with it."""

import json
import re
import unittest
from urllib.parse import urlencode

from archives import b64
from smtp_sink import MailCase
from store import ROOT, Case, Key, Request
from zig import Zig

PASSWORD = "correct horse battery"
OPEN = ("--registration", "true")


def post(zig, action, **fields):
    return zig.api("POST", f"auth/{action}", fields, key=None)


def register(zig, name, **fields):
    usual = {"username": name, "email": f"{name}@example.com", "password": PASSWORD}
    return post(zig, "register", **usual | fields)


def log_in(zig, name, password=PASSWORD):
    return post(zig, "login", username=name, password=password)


def submit(zig, form, status, key=None, **fields):
    """Sends a form of the site as a browser does, with the key that it has remembered."""
    headers = {"Origin": zig.store.url, "Content-Type": "application/x-www-form-urlencoded"}
    if key:
        headers["Authorization"] = f"Basic {b64(key.token.encode())}"
    path, body = f"{zig.base}/-/web/account/{form}", urlencode(fields).encode()
    response = zig.store.ask("POST", path, body, headers, key=None).expect(status)
    assert PASSWORD.encode() not in response.body
    return response


def key_of(response):
    return Key(*response.expect(200, 201).json()["token"].split(":"))


class WithoutMail(Case):
    def test_a_token_works_in_one_repository_until_logout(self):
        zig = Zig(self.store)
        lasting = self.store.user("dev", "readwrite", password=PASSWORD)
        log_in(zig, "dev", "wrong").expect(401)
        zig.api("GET", "auth/me", key=None).expect(401)
        response = log_in(zig, "dev")
        self.assertEqual(response.headers["Cache-Control"], "no-store")
        token = key_of(response)
        self.assertEqual(zig.api("GET", "auth/me", key=token).json()["username"], "dev")
        zig.release("dev/lib", "1.0.0", key=token)
        Zig(self.store).try_release("dev/lib", "1.0.0", key=token).expect(403)
        self.assertEqual(key_of(log_in(zig, *lasting)), lasting)
        for key, status in [(token, 401), (lasting, 200)]:
            zig.api("POST", "auth/logout", key=key).expect(200)
            zig.api("GET", "auth/me", key=key).expect(status)

    def test_the_21st_login_replaces_the_oldest_token(self):
        zig = Zig(self.store)
        self.store.user("frequent", "readwrite", password=PASSWORD)
        tokens = [key_of(log_in(zig, "frequent")) for _ in range(21)]
        statuses = [zig.api("GET", "auth/me", key=token).status for token in tokens]
        self.assertEqual(statuses, [401] + [200] * 20)

    def test_bad_registrations_store_nothing(self):
        zig = Zig(self.store, *OPEN)
        zig.release("team/lib", "1.0.0")
        self.store.user("taken")
        before = self.store.manage("GET", "users").json()
        register(Zig(self.store), "visitor").expect(403)
        for name in ["", "..", "a/b", 'a"b', "a\0", "x" * 40, 7]:
            zig.complaint(register(zig, "visitor", username=name).expect(400))
        for email in [None, "visitor", "a@example.com\r\nBcc: b@example.com"]:
            register(zig, "visitor", email=email).expect(400)
        for password in ["short", "password1234"]:
            register(zig, "visitor", password=password).expect(400)
        register(zig, "x" * 10_000).expect(413)
        for name in ["TAKEN", "Team", "root", "anonymous"]:
            register(zig, name).expect(409)
        self.assertEqual(self.store.manage("GET", "users").json(), before)
        post(zig, "forgot", username="taken").expect(409)

    def test_a_registered_user_is_confined_to_their_packages(self):
        zig = Zig(self.store, *OPEN)
        zig.release("team/lib", "1.0.0")
        zig.release("guest/lib", "1.0.0", key=key_of(register(zig, "guest")))
        # Unlike a token, this key has all permissions of its user.
        key = self.store.key(user="guest")
        zig.api("GET", "packages/team/lib", key=key).expect(200)
        for package in ["team/lib", "team/new", "unclaimed/new"]:
            zig.try_release(package, "2.0.0", key=key).expect(403)
        zig.api("DELETE", "packages/team/lib/releases/1.0.0", key=key).expect(403)
        self.store.manage("PUT", f"repositories/{zig.name}", {"public": True}, key).expect(403)
        self.store.manage("GET", "users", key=key).expect(403)
        Zig(self.store).api("GET", "packages", key=key).expect(403)

        self.store.registry("delete", zig.name, "--objects", "delete")
        Zig(self.store, *OPEN, name=zig.name).api("GET", "packages", key=key).expect(403)

    def test_a_bucket_for_all_users_is_closed_to_registered_ones(self):
        register(Zig(self.store, *OPEN), "stranger").expect(201)
        statement = {
            "Effect": "Allow",
            "Principal": "*",
            "Action": "s3:ListBucket",
            "Resource": "arn:aws:s3:::internal",
            "Condition": {"StringEquals": {"aws:PrincipalType": "User"}},
        }
        s3 = self.store.s3()
        s3.create_bucket(Bucket="internal")
        s3.delete_public_access_block(Bucket="internal")
        policy = json.dumps({"Version": "2012-10-17", "Statement": [statement]})
        s3.put_bucket_policy(Bucket="internal", Policy=policy)
        listing, key = Request("GET", "/internal"), self.store.key(user="stranger")
        self.store.signed(listing, self.store.user("colleague")).expect(200)
        self.store.signed(listing, key).expect(403)
        promoted = {"active": True, "groups": [], "policies": ["readonly"]}
        self.store.manage("PUT", "users/stranger", promoted).expect(200)
        self.store.signed(listing, key).expect(200)


class WithMail(MailCase):
    def code_for(self, name):
        text = self.sink.take(f"{name}@example.com").get_content()
        self.assertNotIn(self.store.host, text, "a mail must not repeat the request's Host")
        return re.search(r'"code": "(\w+)"', text)[1]

    def test_verification_unlocks_publishing(self):
        zig = Zig(self.store, *OPEN)
        token = key_of(register(zig, "author"))
        code = self.code_for("author")
        rejected = zig.try_release("author/lib", "1.0.0", key=token).expect(403)
        self.assertIn("verify", zig.complaint(rejected))
        rejected = zig.api("GET", "packages", key=token).expect(403)
        self.assertIn("verify your mail", zig.complaint(rejected))
        post(Zig(self.store, *OPEN), "verify", code=code).expect(400)
        post(zig, "reset", code=code, password=PASSWORD).expect(400)
        self.store.kill()
        self.store.start()
        post(zig, "verify", code=code).expect(200)
        post(zig, "verify", code=code).expect(400)
        self.assertTrue(zig.api("GET", "auth/me", key=token).json()["email_verified"])
        for version, key in [("1.0.0", token), ("2.0.0", ROOT)]:
            zig.release("author/lib", version, key=key)
            self.assertIn(f"author/lib {version}", self.sink.take("author@example.com")["Subject"])

    def test_a_visitor_signs_up_verifies_and_resets_on_the_site(self):
        def mailed_code():
            text = self.sink.take("web@example.com").get_content()
            self.assertNotIn("curl", text)
            return re.search(r"site:\s+(\w+)", text)[1]

        zig = Zig(self.store, *OPEN)
        site = f"{zig.base}/-/web/"
        self.assertIn(b"account/signup", self.store.ask("GET", site, key=None).expect(401).body)
        fields = {"username": "web", "email": "web@example.com", "password": PASSWORD}
        submit(Zig(self.store), "signup", 403, **fields)
        rejected = submit(zig, "signup", 400, **fields | {"username": '"><b>'})
        self.assertIn(b'value="&quot;&gt;&lt;b&gt;"', rejected.body)
        welcome = submit(zig, "signup", 201, **fields)
        self.assertEqual(welcome.headers["Cache-Control"], "no-store")
        key, code = Key(*re.findall(r"AWS_\w+=(\w+)", welcome.body.decode())), mailed_code()
        link = self.store.ask("GET", f"{site}account/verify?code={code}", key=None).expect(200)
        self.assertIn(f'value="{code}"', link.body.decode())
        self.assertIn(b'target="_blank"', welcome.body)
        self.assertIn(b"account/verify", self.store.ask("GET", site, key=key).expect(403).body)
        submit(zig, "verify", 400, key, code="wrong")
        submit(zig, "verify", 200, key, code=code)
        zig.release("web/lib", "1.0.0", key=key)
        self.sink.take("web@example.com")
        submit(zig, "forgot", 200, username="web")
        submit(zig, "reset", 200, code=mailed_code(), password="another long phrase")
        log_in(zig, "web", "another long phrase").expect(200)

    def test_a_reset_replaces_the_password_and_revokes_tokens(self):
        zig = Zig(self.store, *OPEN)
        token = key_of(register(zig, "forgetful"))
        post(zig, "verify", code=self.code_for("forgetful")).expect(200)
        known = post(zig, "forgot", email="Forgetful@example.com").expect(202)
        self.assertEqual(post(zig, "forgot", username="nobody").expect(202).body, known.body)
        code = self.code_for("forgetful")
        post(zig, "reset", code=code, password="short").expect(400)
        post(zig, "reset", code=code, password="another long phrase").expect(200)
        post(zig, "reset", code=code, password="yet another phrase").expect(400)
        zig.api("GET", "auth/me", key=token).expect(401)
        log_in(zig, "forgetful").expect(401)
        log_in(zig, "forgetful", "another long phrase").expect(200)
        self.assertNotIn(code, self.store.manage("GET", "audit").expect(200).body.decode())

    def test_codes_stop_working_when_an_administrator_steps_in(self):
        zig = Zig(self.store, *OPEN)
        for name in ["late", "promoted"]:
            register(zig, name).expect(201)
        post(zig, "verify", code=self.code_for("promoted")).expect(200)
        post(zig, "forgot", username="promoted").expect(202)
        promoted = {"active": True, "groups": [], "policies": ["readwrite"]}
        self.store.manage("PUT", "users/promoted", promoted).expect(200)
        post(zig, "reset", code=self.code_for("promoted"), password=PASSWORD).expect(400)
        self.store.registry("set", zig.name, "--registration", "false")
        post(zig, "verify", code=self.code_for("late")).expect(403)

    def test_requests_for_mail_are_always_limited(self):
        zig = Zig(self.store, *OPEN, "--anonymous-per-hour", "0")
        responses = [register(zig, f"user{n}", email="same@example.com") for n in range(11)]
        self.assertEqual([it.status for it in responses], [201] * 10 + [429])
        responses = [post(zig, "forgot", username="nobody") for _ in range(10)]
        self.assertEqual([it.status for it in responses], [202] * 9 + [429])


if __name__ == "__main__":
    unittest.main()
