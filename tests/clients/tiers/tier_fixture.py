"""A real MinIO as the tier, and stores whose day lasts a second. `MINIO` names the binary."""

import contextlib
import json
import os
import secrets
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

from botocore.exceptions import BotoCoreError, ClientError

sys.path.extend(str(Path(__file__).resolve().parent.parent / it) for it in ("iam", "imports"))

from key_rotation_fixture import NodeCase
from migration import Key, add_target, free_port, outcome, s3_client, wait
from relay import Relay

CLASS = "GLACIER_IR"
MIB = 1 << 20
SHORT_DAY = {"COFFER_LIFECYCLE_DAY": "1 s"}
FAILS, DAMAGED = "a tier fails; retrying", "a tier is damaged"
OUTAGE = [FAILS, "is unavailable, and it holds this object"]
REMOTE_KEY = Key("MINIOROOTUSER", "the-secret-of-the-tier")


class Minio:
    """Its port and its files stay the same across restarts."""

    def __init__(self, folder):
        self.folder, self.port, self.process = folder, free_port(), None
        self.url = f"http://127.0.0.1:{self.port}"

    def start(self, key=REMOTE_KEY):
        environment = {
            "HOME": self.folder,
            "AWS_EC2_METADATA_DISABLED": "true",
            "MINIO_ROOT_USER": key.access,
            "MINIO_ROOT_PASSWORD": key.secret,
            "MINIO_BROWSER": "off",
            "MINIO_UPDATE": "off",
        }
        command = [os.environ["MINIO"], "server", "--quiet", f"--address=127.0.0.1:{self.port}"]
        self.process = subprocess.Popen([*command, "data"], cwd=self.folder, env=environment)
        self.key, self.s3 = key, s3_client(self.url, key)
        wait("MinIO responds", self.responds, 60)

    def responds(self):
        try:
            return outcome(self.s3.list_buckets) != "XMinioServerNotInitialized"
        except BotoCoreError:
            return False

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def keys(self, bucket):
        pages = self.s3.get_paginator("list_objects_v2").paginate(Bucket=bucket)
        return {row["Key"] for page in pages for row in page.get("Contents", [])}


def tiers(node):
    return node.manage("GET", "tiers").expect(200).json()


def tier(node, name=CLASS):
    return next(it for it in tiers(node)["tiers"] if it["class"] == name)


def await_tier(node, name=CLASS, limit=30, **fields):
    """Waits until the tier has these values, and returns all of its fields."""

    def matches():
        shown = tier(node, name)
        return shown if fields.items() <= shown.items() else None

    try:
        return wait(f"{name} has {fields}", matches, limit)
    except AssertionError as error:
        error.add_note(json.dumps(tiers(node)))
        raise


def metric(node, name):
    return node.metric(f'tier_{name}{{class="{CLASS}"}}')


def alerts(node):
    listed = node.manage("GET", "alerts").expect(200).json()["alerts"]
    return [it["message"] for it in listed if it["kind"] == "tier"]


def spoil(relay, pattern, change):
    """Changes all matching responses, until `relay.faults` is cleared."""
    relay.spoil(pattern, change, times=10_000)


@contextlib.contextmanager
def held(relay, pattern):
    """Holds back the matching responses."""
    released = threading.Event()
    spoil(relay, pattern, lambda response: (released.wait(), response)[1])
    try:
        yield
    finally:
        released.set()


def put(s3, key, size=300_000, **options):
    """Writes random bytes, by default with the tier's class, and returns them."""
    body = os.urandom(size)
    s3.put_object(**{"Bucket": "data", "StorageClass": CLASS} | options, Key=key, Body=body)
    return body


def read(s3, key, **options):
    return s3.get_object(**{"Bucket": "data"} | options, Key=key)["Body"].read()


class TierCase(NodeCase):
    """The tests share a MinIO. Each has its own bucket there, `self.remote`."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.minio = Minio(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.addClassCleanup(cls.minio.kill)
        cls.minio.start()

    def setUp(self):
        super().setUp()
        if self.minio.process.poll() is not None:
            self.minio.start()
        self.remote = f"cold-{secrets.token_hex(4)}"
        self.minio.s3.create_bucket(Bucket=self.remote)

    def node(self, drives=1, start=True, **environment):
        return super().node(drives, start, **SHORT_DAY | environment)

    def relay(self):
        relay = self.enterContext(Relay(self.minio.port))
        self.addCleanup(relay.shutdown)
        return relay

    def connect(self, node, url=None):
        """Creates the target `cold` and the bucket `data`, and returns a client."""
        add_target(node, "cold", url or self.minio.url, key=self.minio.key)
        s3 = node.s3()
        s3.create_bucket(Bucket="data")
        return s3

    def create_tier(self, node, *flags, name=CLASS, **options):
        where = ["--target", "cold", "--bucket", f"{self.remote}/{name}"]
        return node.coffer("tier", "create", name, *where, *flags, **options)

    def store_with_tier(self, url=None, **environment):
        node = self.node(**environment)
        s3 = self.connect(node, url)
        self.create_tier(node)
        return node, s3

    def files(self):
        """The keys of the files with object data."""
        return {key for key in self.minio.keys(self.remote) if "/data/" in key}

    def contents(self):
        """Maps the bytes of each of those files to its key."""
        return {read(self.minio.s3, key, Bucket=self.remote): key for key in self.files()}

    def assert_reads(self, s3, bodies, **options):
        for key, body in bodies.items():
            self.assertTrue(read(s3, key, **options) == body, f"{key} has other bytes")

    def assert_fails(self, status, call, *arguments, **options):
        """Returns the code and the message of the error."""
        with self.assertRaises(ClientError) as caught:
            call(*arguments, **options)
        response = caught.exception.response
        self.assertEqual(response["ResponseMetadata"]["HTTPStatusCode"], status, response)
        return "{Code}: {Message}".format_map(response["Error"])
