"""Two-factor authentication, on every path that accepts a password."""

import base64
import hmac
import json
import os
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from fixture import Cluster, IamCase, run
from passwords import (
    LOGINS,
    PASSWORD,
    audited,
    console_login,
    create_repositories,
    npm_login,
    signed_in,
)


class Enrolled:
    """A new user with a session and an authenticator app."""

    def __init__(self, store, name, confirm=True):
        self.key = store.user(name, "readwrite", password=PASSWORD)
        self.console = signed_in(store, name)
        enrollment = self.console.call("POST", "me/totp", {"password": PASSWORD}).expect(201)
        self.secret, self.step = enrollment.json()["secret"], 0
        if confirm:
            self.confirm(self.code()).expect(204)

    def confirm(self, code):
        return self.console.call("POST", "me/totp/confirm", {"code": code})

    def code(self):
        """The oldest unused code that stays valid for 10 seconds. Two need no waiting."""
        self.step = max(self.step + 1, int(time.time() + 10) // 30 - 1)
        digest = hmac.digest(base64.b32decode(self.secret), self.step.to_bytes(8), "sha1")
        number = int.from_bytes(digest[digest[-1] & 15 :][:4]) & 0x7FFFFFFF
        return f"{number % 1_000_000:06}"


class OneNode(IamCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        create_repositories(cls.store)

    def test_it_starts_with_the_confirmation(self):
        user = Enrolled(self.store, self.name, confirm=False)
        user.console.call("POST", "me/totp", {"password": "wrong"}).expect(403)
        user.confirm("12345").expect(403)
        earlier = signed_in(self.store, self.name)
        user.confirm(user.code()).expect(204)
        earlier.call("GET", "me").expect(401)
        self.assertTrue(user.console.call("GET", "me").json()["hasTotp"])
        user.console.call("POST", "me/totp", {"password": PASSWORD}).expect(409)
        self.assertEqual(console_login(self.store, self.name).json()["code"], "CodeRequired")
        self.assertEqual(npm_login(self.store, self.name).headers["www-authenticate"], "OTP")
        for file in filter(Path.is_file, Path(self.store.folder).rglob("*")):
            with file.open("rb") as opened:
                start = opened.read(4 << 20)
            self.assertFalse(user.secret.encode() in start, file)
            self.assertFalse(base64.b32decode(user.secret) in start, file)

    def test_every_login_needs_an_unused_code(self):
        def npm_token_create(store, _name, password=PASSWORD, code=None):
            body = json.dumps({"password": password}).encode()
            return store.ask("POST", "/r/npm/-/npm/v1/tokens", body, {"npm-otp": code}, user.key)

        for login in [*LOGINS, npm_token_create]:
            with self.subTest(name := login.__name__):
                user = Enrolled(self.store, name)
                code = user.code()
                login(self.store, name).expect(401)
                login(self.store, name, "wrong", code).expect(401)
                login(self.store, name, code=code).expect(200, 201)
                login(self.store, name, code=code).expect(401)

    def test_package_login_takes_a_code(self):
        user = Enrolled(self.store, self.name)
        folder = self.store.folder
        Path(folder, "password").write_text(PASSWORD)
        login = [os.environ["COFFER"], "package", "login", f"{self.store.url}/r/zig"]
        login += ["--user", self.name, "--password-file", "password"]
        self.assertIn("add --code", run(login, folder, {"HOME": folder}, code=None))
        self.assertIn("Logged in", run([*login, "--code", user.code()], folder, {"HOME": folder}))

    def test_a_new_password_needs_a_code_and_keeps_the_factor(self):
        user = Enrolled(self.store, self.name)
        change = {"old": PASSWORD, "new": PASSWORD}
        user.console.call("POST", "me/password", change).expect(403)
        user.console.call("POST", "me/password", {**change, "code": user.code()}).expect(204)
        self.iam.delete_login_profile(UserName=self.name)
        self.iam.create_login_profile(UserName=self.name, Password=PASSWORD)
        console_login(self.store, self.name).expect(401)

    def test_a_session_alone_cannot_turn_it_off(self):
        user = Enrolled(self.store, self.name)
        user.console.call("DELETE", f"users/{self.name}/totp").expect(403)
        code = user.code()
        for password, typed, status in [(PASSWORD, "", 403), ("", code, 403), (PASSWORD, code, 204)]:
            body = {"password": password, "code": typed}
            user.console.call("POST", "me/totp/disable", body).expect(status)
        console_login(self.store, self.name).expect(200)

    def test_guesses_are_limited_across_restarts_until_a_reset(self):
        user = Enrolled(self.store, self.name)
        for guess in ["1234567", "-12345", "é" * 6, "0" * 2000, "\0"]:
            console_login(self.store, self.name, code=guess).expect(401)
        self.restart()
        throttled = console_login(self.store, self.name, code=user.code()).expect(429)
        self.assertLessEqual(int(throttled.headers["retry-after"]), 30)
        self.store.coffer("user", "reset-totp", self.name)
        user.console.call("GET", "me").expect(401)
        console_login(self.store, self.name).expect(200)
        expected = ["iam:CreateUser", "iam:DeactivateMFADevice"]
        self.assertEqual(audited(self.store, self.name), expected)
        self.assertEqual(audited(self.store, self.name, "credentials"), ["iam:EnableMFADevice"])


class ThreeNodes(unittest.TestCase):
    def test_a_code_works_once_in_the_whole_cluster(self):
        with Cluster(3) as cluster, ThreadPoolExecutor(3) as pool:
            code = Enrolled(cluster.followers()[0], "anna").code()
            responses = pool.map(lambda node: console_login(node, "anna", code=code), cluster.nodes)
            self.assertEqual(sorted(response.status for response in responses), [200, 401, 401])
            cluster.leader().stop()
            replay = console_login(cluster.leader(), "anna", code=code)
            self.assertEqual(replay.json()["code"], "WrongCode")


if __name__ == "__main__":
    unittest.main()
