"""A server that a script starts, kills and starts again by itself, and the ways to talk to it.

`COFFER` names the binary. As in `tests/src/server.rs`, a line of level WARN or ERROR in the log
fails the test, unless the test has announced it.
"""

import collections
import http.client
import json
import os
import re
import shutil
import socket
import subprocess
import tempfile
import time
import unittest

import botocore.session
from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.config import Config
from botocore.credentials import Credentials
from ports import free_port

COFFER = os.environ["COFFER"]
BUCKET = "packages"
USAGE = "/.coffer/usage/"
PATIENCE = 120


class Key(collections.namedtuple("Key", "access secret")):
    @property
    def token(self):
        return f"{self.access}:{self.secret}"


ROOT = Key("TESTROOTACCESSKEY", "a-secret-that-only-these-tests-know-0123")

Request = collections.namedtuple("Request", "method path body headers", defaults=(b"", {}))


class Answer(collections.namedtuple("Answer", "status headers body")):
    def json(self):
        return json.loads(self.body)

    def __repr__(self):
        return f"{self.status} {self.body[:400]!r}"

    def expect(self, *statuses):
        assert self.status in statuses, f"not {statuses}: {self}"
        return self


def until(what, holds, limit=30):
    """Waits for something that the server does by itself."""
    end = time.monotonic() + limit
    while not holds():
        assert time.monotonic() < end, f"after {limit} s it is still not so that {what}"
        time.sleep(0.02)


class Wire:
    """One request, sent exactly as given, whose body the caller sends when it likes."""

    def __init__(self, port, request):
        self.method = request.method
        headers = {"Host": f"127.0.0.1:{port}", "Content-Length": len(request.body)}
        headers.update(request.headers)
        lines = [f"{name}: {value}\r\n" for name, value in headers.items() if value is not None]
        self.socket = socket.create_connection(("127.0.0.1", port), PATIENCE)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.send(f"{request.method} {request.path} HTTP/1.1\r\n{''.join(lines)}\r\n".encode())

    def send(self, data):
        try:
            self.socket.sendall(data)
        except ConnectionError:
            pass  # A body may be refused before it was sent; the answer tells.
        return self

    def answer(self):
        with self.socket, http.client.HTTPResponse(self.socket, method=self.method) as response:
            response.begin()
            return Answer(response.status, response.headers, response.read())


class Store:
    """A store in a folder of its own. Its ports stay the same across restarts."""

    def __init__(self, settings="", drives=1, drives_in=None, environment=None):
        self.environment = environment or {}
        self.folder = tempfile.mkdtemp()
        self.drives = [f"{drives_in or self.folder}/drive-{number}" for number in range(drives)]
        self.port, self.management = free_port(), free_port()
        self.host = f"127.0.0.1:{self.port}"
        self.url = f"http://{self.host}"
        self.announced, self.log_read, self.process = [], 0, None
        self.configure(settings)
        self.start()

    def configure(self, settings):
        """For the next start."""
        path = f"{self.folder}/coffer.toml"
        with open(path, "w") as file:
            file.write(settings)
        os.chmod(path, 0o600)

    def start(self):
        ports = ["--listen", self.host, "--management-listen", f"127.0.0.1:{self.management}"]
        keys = {"COFFER_ROOT_ACCESS_KEY": ROOT.access, "COFFER_ROOT_SECRET_KEY": ROOT.secret}
        keys |= self.environment
        with open(f"{self.folder}/log", "ab") as log:
            command = [COFFER, "serve", *self.drives, *ports, "--log-format", "json"]
            self.process = subprocess.Popen(
                command, cwd=self.folder, env=keys, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        until("the server is ready", self.is_ready)

    def is_ready(self):
        assert self.process.poll() is None, f"the server has ended:\n{self.new_log()}"
        try:
            return Wire(self.management, Request("GET", "/readyz")).answer().status == 200
        except OSError:
            return False

    def stop(self):
        self.process.terminate()
        assert self.process.wait(PATIENCE) == 0, "exit code after SIGTERM"

    def kill(self):
        self.process.kill()
        self.process.wait()

    def remove(self):
        self.kill()
        shutil.rmtree(self.folder)

    def rebuild_index(self):
        """Stops, loses the index, rebuilds it and starts again."""
        self.stop()
        for drive in self.drives:
            for name in os.listdir(f"{drive}/idx"):
                os.remove(f"{drive}/idx/{name}")
        self.coffer("store", "rebuild-index", *self.drives)
        self.start()

    def check(self):
        """Stops, insists that `coffer store check` finds nothing, and starts again."""
        self.stop()
        self.coffer("store", "check", *self.drives)
        self.start()

    def new_log(self):
        with open(f"{self.folder}/log", "rb") as log:
            log.seek(self.log_read)
            new = log.read()
        self.log_read += len(new)
        return new.decode(errors="replace")

    def check_log(self):
        lines = self.new_log().splitlines()
        alarms = [x for x in lines if any(w in x for w in ('"WARN"', '"ERROR"', "panicked at"))]
        alarms = [line for line in alarms if not any(text in line for text in self.announced)]
        assert not alarms, "unannounced in the log:\n" + "\n".join(alarms[:20])
        assert not any(ROOT.secret in line for line in lines), "a secret is in the log"

    def coffer(self, *arguments, key=ROOT, **options):
        """Runs a command of the binary, and gives what it printed."""
        environment = {
            "COFFER_ENDPOINT": f"http://127.0.0.1:{self.management}",
            "COFFER_ACCESS_KEY": key.access,
            "COFFER_SECRET_KEY": key.secret,
        }
        return run([COFFER, *arguments], self.folder, environment, **options)

    def registry(self, *arguments, **options):
        return self.coffer("registry", *arguments, **options)

    def begin(self, request, key=ROOT):
        """Sends the head of a request to the S3 port."""
        bearer = {"Authorization": f"Bearer {key.token}"} if key else {}
        return Wire(self.port, request._replace(headers={**bearer, **request.headers}))

    def send(self, request, key=ROOT):
        return self.begin(request, key).send(request.body).answer()

    def ask(self, method, path, body=b"", headers=None, key=ROOT):
        return self.send(Request(method, path, body, headers or {}), key)

    def signed(self, request, key=ROOT, service="s3", port=None):
        """Sends a request with SigV4; without a key it is sent as it is."""
        port = port or self.port
        url = f"http://127.0.0.1:{port}{request.path}"
        signed = AWSRequest(request.method, url, request.headers, request.body)
        if key:
            S3SigV4Auth(Credentials(*key), service, "us-east-1").add_auth(signed)
        request = request._replace(headers=dict(signed.headers))
        return Wire(port, request).send(request.body).answer()

    def manage(self, method, path, body=None, key=ROOT):
        """Calls the management API."""
        text = b"" if body is None else json.dumps(body).encode()
        return self.signed(Request(method, f"/api/v1/{path}", text), key, "coffer", self.management)

    def user(self, name, *policies, **more):
        """Creates a user, and gives a key of theirs."""
        self.manage("POST", "users", {"name": name, "policies": policies, **more}).expect(201)
        return self.key(user=name)

    def key(self, **terms):
        made = self.manage("POST", "access-keys", terms).expect(201).json()
        return Key(made["accessKey"], made["secretKey"])

    def s3(self):
        return botocore.session.get_session().create_client(
            "s3",
            endpoint_url=self.url,
            region_name="us-east-1",
            aws_access_key_id=ROOT.access,
            aws_secret_access_key=ROOT.secret,
            config=Config(retries={"max_attempts": 1}, proxies={}),
        )

    def objects(self, prefix):
        """The keys below a prefix of the bucket of packages, with their ETags."""
        self.lister = getattr(self, "lister", None) or self.s3().get_paginator("list_objects_v2")
        pages = self.lister.paginate(Bucket=BUCKET, Prefix=prefix)
        rows = [row for page in pages for row in page.get("Contents", [])]
        # A timer writes statistics, so they would make comparisons fail at random.
        if USAGE not in prefix:
            rows = [row for row in rows if USAGE not in row["Key"]]
        return {row["Key"]: row["ETag"] for row in rows}

    def live_bytes(self):
        """The stored bytes that are in use, those of running uploads included."""
        return self.metric("live_bytes")

    def metric(self, name):
        lines = Wire(self.management, Request("GET", "/metrics")).answer().body.decode()
        return int(re.search(rf"(?m)^coffer_{re.escape(name)} (\d+)$", lines)[1])

    def growth_during(self, work):
        """By how many bytes the resident memory grows, at its highest, while `work` runs."""
        with open(f"/proc/{self.process.pid}/clear_refs", "w") as file:
            file.write("5")  # Forgets the highest value so far.
        before = self.highest_memory()
        work()
        return self.highest_memory() - before

    def highest_memory(self):
        with open(f"/proc/{self.process.pid}/status") as file:
            return next(int(line.split()[1]) << 10 for line in file if line.startswith("VmHWM:"))


def run(command, folder, environment, code=0, warnings=False):
    """What a command prints. With `code=None` it has to fail, in whatever way."""
    done = subprocess.run(
        command,
        cwd=folder,
        env=environment,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        timeout=2 * PATIENCE,
    )
    said = (done.stdout + done.stderr).decode(errors="replace")
    as_expected = done.returncode != 0 if code is None else done.returncode == code
    assert as_expected, f"{command}: exit code {done.returncode}\n{said}"
    return done.stdout.decode() if code == 0 and not warnings else said


class Case(unittest.TestCase):
    """Tests that share a store. Each makes repositories of its own in it."""

    maxDiff = None
    SETTINGS = ""
    DRIVES, DRIVES_IN = 1, None
    ENVIRONMENT = None

    @classmethod
    def setUpClass(cls):
        cls.store = Store(cls.SETTINGS, cls.DRIVES, cls.DRIVES_IN, cls.ENVIRONMENT)
        cls.addClassCleanup(cls.store.remove)

    def setUp(self):
        if self.store.process.poll() is not None:
            self.store.start()
        self.addCleanup(self.store.check_log)
