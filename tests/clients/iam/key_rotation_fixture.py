"""A server without peers, and secrets that have to survive every rotation."""

import secrets
import shutil
import tempfile
import unittest
from pathlib import Path

from fixture import ROOT, Key, Request

# isort: split
from nodes import Node
from sessions import create_token, with_bearer


class Secrets:
    """A user's key, a bearer token and an encrypted object."""

    def __init__(self, node, name="vault"):
        self.path = f"/{name}/file"
        self.key = node.user(name, "readwrite")
        self.token = create_token(node, scope="read").token
        node.signed(Request("PUT", f"/{name}")).expect(200)
        encrypted = {"x-amz-server-side-encryption": "AES256"}
        node.signed(Request("PUT", self.path, b"secret text", encrypted)).expect(200)

    def check(self, *nodes):
        for node in nodes:
            response = node.signed(Request("GET", self.path), self.key).expect(200)
            assert response.body == b"secret text", response
            with_bearer(node, self.token).expect(200)


def write_secret(path, text=None):
    """Replaces a file in one step, by default with a new store key."""
    new = Path(f"{path}.new")
    new.touch(0o600)
    new.write_text(text or secrets.token_hex(32))
    new.replace(path)
    return str(path)


def status(node):
    return node.manage("GET", "store-key").expect(200).json()


def key_on(drive):
    """The ID of the key in a drive's store.key."""
    return Path(drive, "store.key").read_bytes()[8:16].hex()


def rotate(node, *flags):
    return node.cli_json("store-key", "rotate", "--yes", *flags)


def rotate_root(node, overlap, key=ROOT):
    printed = node.coffer("root-key", "rotate", "--overlap", overlap, "--yes", key=key)
    return Key(*printed.strip().split(":"))


def works(node, key):
    return node.signed(Request("GET", "/"), key).expect(200, 403).status == 200


def assert_start_fails(node, message):
    before = len(node.log())
    node.launch()
    assert node.exit_code() != 0
    assert message in node.log()[before:], node.log()[before:]


class NodeCase(unittest.TestCase):
    def setUp(self):
        self.directory = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.directory)

    def node(self, drives=1, start=True, **environment):
        node = Node(str(self.directory / secrets.token_hex(4)), drives, "", environment)
        node.announced.append("share a device")
        self.addCleanup(node.check_log)
        self.addCleanup(lambda: node.is_running() and node.kill())
        if start:
            node.start()
        return node

    def restored(self, target, *flags, **options):
        node = self.node(start=False)
        node.coffer("restore", target, *node.drives, *flags, **options)
        node.start()
        return node
