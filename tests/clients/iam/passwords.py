"""The ways to sign in with a password: the console, and the logins of npm and Zig repositories."""

import json
from urllib.parse import urlencode

from fixture import Key, Request
from store import Wire

PASSWORD = "correct horse battery"


class Console:
    """Calls the management API with a session cookie."""

    def __init__(self, store):
        self.store, self.cookie = store, None

    def call(self, method, path, body=None):
        text = b"" if body is None else json.dumps(body).encode()
        headers = {"x-coffer-console": "1", "Cookie": self.cookie}
        request = Request(method, f"/api/v1/{path}", text, headers)
        response = Wire(self.store.management, request).send(text).answer()
        if cookie := response.headers["set-cookie"]:
            self.cookie = cookie.split(";")[0]
        return response

    def new_key(self):
        created = self.call("POST", "access-keys", {}).expect(201).json()
        return Key(created["accessKey"], created["secretKey"])


def signed_in(store, name, code=None):
    console = Console(store)
    console.call("POST", "session", {"name": name, "password": PASSWORD, "code": code}).expect(200)
    return console


def console_login(store, name, password=PASSWORD, code=None):
    body = {"name": name, "password": password, "code": code}
    return Console(store).call("POST", "session", body)


def zig_login(store, name, password=PASSWORD, code=None):
    body = json.dumps({"username": name, "password": password, "code": code}).encode()
    return store.ask("POST", "/r/zig/api/v1/auth/login", body, key=None)


def npm_login(store, name, password=PASSWORD, code=None):
    body = json.dumps({"name": name, "password": password}).encode()
    return store.ask("PUT", "/r/npm/-/user/org.couchdb.user:x", body, {"npm-otp": code}, key=None)


def npm_web_login(store, name, password=PASSWORD, code=None):
    body = urlencode({"name": name, "password": password, "code": code or ""}).encode()
    return store.ask("POST", "/r/npm/-/v1/login/id", body, key=None)


LOGINS = [console_login, zig_login, npm_login, npm_web_login]


def create_repositories(store):
    for name in ("npm", "zig"):
        store.registry("create", name, "--format", name)


def audited(store, user, topic="identity"):
    """The actions that changed a user, oldest first."""
    entries = store.manage("GET", f"audit?topic={topic}").expect(200).json()["entries"]
    return [entry["action"] for entry in reversed(entries) if entry["target"] == f"user/{user}"]
