"""A server's audit file, read independently of the server's own verifier."""

import hashlib
import json
import unittest
from pathlib import Path

from fixture import Request, wait

# isort: split
from store import Store

SETTINGS = 'audit.file = "audit.log"\n'
DIVERGED = "does not end with the line that the store recorded"


def read_lines(*paths):
    lines = (line for path in paths for line in path.read_bytes().splitlines(keepends=True))
    return [json.loads(line) for line in lines if line.endswith(b"\n")]


def entry_ids(*paths):
    return sorted(line["id"] for line in read_lines(*paths) if line["type"] == "entry")


def listed(store, *filters):
    """The committed entries, oldest first."""
    entries = map(json.loads, store.coffer("audit", "list", "--json", *filters).split("\n")[:-1])
    return [entry for entry in entries if entry["id"]][::-1]


def chained(lines):
    """Encodes lines with the numbers and hashes that the manual describes."""
    text, prev = "", ""
    for seq, line in enumerate(lines, 1):
        fields = {name: value for name, value in line.items() if name != "hash"}
        fields |= {"seq": seq, "prev": prev}
        hashed = json.dumps(fields, separators=(",", ":"), ensure_ascii=False)[:-1]
        prev = hashlib.sha256(hashed.encode()).hexdigest()
        text += f'{hashed},"hash":"{prev}"}}\n'
    return text.encode()


def wait_complete(store, path):
    """Waits until the file has all entries, and the store has its last line."""

    def is_complete():
        heads = store.manage("GET", "audit/status").expect(200).json()["files"]
        hashes = [head["hash"] for head in heads if not head["pendingEntries"]]
        return path.exists() and any(line["hash"] in hashes for line in read_lines(path)[-1:])

    wait("the audit file is complete", is_complete)


class AuditCase(unittest.TestCase):
    """Each test has its own store, with the audited bucket `photos`."""

    def setUp(self):
        self.store = Store(SETTINGS, environment={"COFFER_SEGMENT_SIZE": "4 MiB"})
        self.addCleanup(self.store.remove)
        self.addCleanup(self.store.check_log)
        self.file = Path(self.store.folder, "audit.log")
        self.store.signed(Request("PUT", "/photos")).expect(200)
        self.store.coffer("audit", "writes", "photos", "on")

    def put(self, count=3):
        for number in range(count):
            self.store.signed(Request("PUT", f"/photos/key-{number}", b"x")).expect(200)

    def settle(self):
        wait_complete(self.store, self.file)

    def verify(self, *arguments, **options):
        return self.store.coffer("audit", "verify", *arguments, **options)

    def rejects(self, message, *arguments):
        self.assertIn(message, self.verify(*arguments, code=None))

    def assert_complete(self, *rotated):
        """Every entry is in the files exactly once, and they verify."""
        self.settle()
        stored = sorted(entry["id"] for entry in listed(self.store))
        self.assertEqual(entry_ids(self.file, *rotated), stored)
        self.verify(self.file, *rotated)
