"""Writes sorted runs, packs, compressed objects, a tier, and a backup with a delta.

A client cannot see how its objects are stored, so each function also asserts that the store has
the form in question.
"""

import hashlib
import json
import pathlib
import urllib.parse

import archives
from outbound import create_target, create_versioned
from relay import Relay, error
from sample_store import DIRECTORY, SampleCluster, content, elements, listen_at
from store import Request, Store, until

# The incompatible feature bits in `drive.id`.
BITS = slice(16, 24)
RUNS, PACKS, COMPRESSION, KEY_SERVICE, TIERS = (1 << bit for bit in (16, 17, 18, 20, 21))
ENCRYPTED = {"x-amz-server-side-encryption": "AES256"}
TIERED = {"x-amz-storage-class": "GLACIER_IR"}


def assert_feature(store, bit):
    # In a cluster, the level stands for the other bits.
    if isinstance(store, SampleCluster) and bit != RUNS:
        return
    for drive in store.drives:
        bits = int.from_bytes(pathlib.Path(drive, "drive.id").read_bytes()[BITS], "little")
        assert bits & bit, f"{drive} has the bits {bits:#x}, without {bit:#x}"


def crc64_nvme(data):
    crc = ones = (1 << 64) - 1
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x9A6C9329AC4BC9B5 if crc & 1 else 0)
    return crc ^ ones


def enable_runs(store, groups):
    """Makes a stopped store rebuild the indexes of these groups as sorted runs.

    The server sets the feature bit only at 100,000 rows, which would take megabytes of archive. So
    the bit is set here. With it, the server writes runs into every index that it creates.
    """
    for drive in map(pathlib.Path, store.drives):
        for path in drive.glob("drive.id*"):
            data = bytearray(path.read_bytes()[:-8])
            data[BITS] = (int.from_bytes(data[BITS], "little") | RUNS).to_bytes(8, "little")
            path.write_bytes(data + crc64_nvme(data).to_bytes(8, "little"))
        for group in groups:
            (drive / f"idx/group-{group}.redb").unlink(missing_ok=True)


def assert_runs(store, groups):
    """Exactly these groups have runs, and those with buckets have objects in them."""
    assert_feature(store, RUNS)
    for group in range(5):
        copies = [path.read_bytes() for path in DIRECTORY.glob(f"drive-*/idx/group-{group}.redb")]
        assert copies, group
        for index in copies:
            assert (b"runs:objects" in index) == (group in groups), group
            assert group == 0 or b"spread-over-groups" in index, f"group {group} has no objects"


def write_all_groups(store):
    """Each group gets rows, and later the removal of some of them."""
    for number in range(8):
        bucket = f"/spread-{number}"
        store.call("PUT", bucket)
        store.put(f"{bucket}/spread-over-groups", 10)
        store.call("PUT", f"{bucket}/removed", b"removed")


def remove_from_all_groups(store):
    for number in range(8):
        store.call("DELETE", f"/spread-{number}/removed")
        store.expect_elements(f"/spread-{number}?versions=", "Key", "ETag")


def expect_range(store, path, data, first, last):
    send, part = {"range": f"bytes={first}-{last}"}, data[first : last + 1]
    store.expect(path, status=206, send=send, sha256=archives.sha256(part))


def write_packs(store, phase):
    """The packer waits up to a minute, and until it has a quarter of a stripe."""
    bucket, count = f"/packed-{phase}", 8
    before = store.total("packed_objects_total")
    store.call("PUT", bucket)
    store.call("PUT", f"{bucket}/deleted", content(bucket, 3000))
    store.put(f"{bucket}/encrypted", 700, ENCRYPTED)
    for number in range(count):
        data = store.put(f"{bucket}/{number}", 60_000 + number)
    expect_range(store, f"{bucket}/{count - 1}", data, 4000, 4200)
    until(
        "the objects are in packs",
        lambda: store.total("packed_objects_total") >= before + count + 2,
        300,
    )
    assert_feature(store, PACKS)
    # Its bytes stay in the pack.
    store.call("DELETE", f"{bucket}/deleted")
    store.expect(f"{bucket}/deleted", status=404)


def write_compressed(store, phase):
    bucket = f"compressed-{phase}"
    store.call("PUT", f"/{bucket}")
    store.coffer("bucket", "compression", "set", bucket, "all")
    # Three frames each.
    for name, headers in [("plain", {}), ("encrypted", ENCRYPTED)]:
        data = store.put(f"/{bucket}/{name}", 300_001, headers)
        expect_range(store, f"/{bucket}/{name}", data, 131_000, 132_000)
    upload, completion, data = store.begin_upload(f"/{bucket}/parts", [140_000], {})
    store.call("POST", upload, completion.encode())
    store.expect_object(f"/{bucket}/parts", data, {})
    path = f"buckets/{bucket}/compression"
    shown = store.manage("GET", path).expect(200).json()
    assert shown["savedBytes"] > 0.9 * shown["bytes"] > 0, shown
    assert_feature(store, COMPRESSION)
    store.expect(f"/api/v1/{path}", "management", json=shown)


class TierRelay(Relay):
    server_bind = listen_at("tier")


class Tier:
    """The other store of a tier. `tier.rs` serves its files again."""

    def __init__(self, store, cleanup):
        self.store, self.far = store, Store()
        cleanup.callback(self.far.remove)
        self.relay = TierRelay(self.far.port)
        cleanup.callback(self.relay.server_close)
        cleanup.callback(self.relay.shutdown)
        self.far.signed(Request("PUT", "/archive")).expect(200)
        key = self.far.key()
        flags = ["--access-key", key.access, "--concurrency=4", "--timeout=1min"]
        create_target(store, "cold", "s3", self.relay.url, *flags, secret_file=key.secret)
        store.coffer("tier", "create", "GLACIER_IR", "--target=cold", "--bucket=archive/sample")
        create_versioned(store, "tiered")
        store.expected["tier"] = {"key": key._asdict(), "bucket": "archive", "target": "cold"}
        self.versions = 0

    def wait_for(self, **fields):
        def has_fields():
            (shown,) = self.store.manage("GET", "tiers").expect(200).json()["tiers"]
            return fields.items() <= shown.items()

        until(f"the tier has {fields}", has_fields, 120)

    def write(self, phase):
        store, prefix = self.store, f"/tiered/{phase}"
        # The tier has a checksum for every 256 KiB.
        data = store.put(f"{prefix}/plain", 300_001, TIERED)
        expect_range(store, f"{prefix}/plain", data, 262_000, 263_000)
        store.put(f"{prefix}/encrypted", 900, TIERED | ENCRYPTED)
        store.put(f"{prefix}/restored", 2000, TIERED)
        deleted = store.call("PUT", f"{prefix}/deleted", b"deleted", TIERED).headers
        store.coffer("bucket", "compression", "set", "tiered", "all")
        store.put(f"{prefix}/compressed", 200_000, TIERED)
        store.coffer("bucket", "compression", "set", "tiered", "off")
        self.wait_for(versions=self.versions + 5, queued=0)
        store.call("DELETE", f"{prefix}/deleted?versionId={deleted['x-amz-version-id']}")
        store.expect(f"{prefix}/deleted", status=404)
        # So long that no test depends on its date.
        days = b"<RestoreRequest><Days>30000</Days></RestoreRequest>"
        store.signed(Request("POST", f"{prefix}/restored?restore=", days)).expect(202)
        self.versions += 3
        self.wait_for(versions=self.versions, restoring=0)
        assert_feature(store, TIERS)

    def leave_one_waiting(self):
        self.relay.spoil("^PUT .*/data/", error(503, "ServiceUnavailable"), times=100_000)
        self.store.put("/tiered/waiting", 1500, TIERED)
        self.wait_for(versions=self.versions, queued=1)
        self.store.expected["tier"]["versions"] = self.versions + 1

    def save_files(self):
        """After the sample's server has ended."""
        keys = elements(self.far.signed(Request("GET", "/archive")).expect(200), "Key")
        assert sum("/data/" in key for key in keys) >= self.versions, keys
        for key in keys:
            path = DIRECTORY / "tier" / key
            path.parent.mkdir(parents=True, exist_ok=True)
            request = Request("GET", f"/archive/{urllib.parse.quote(key)}")
            path.write_bytes(self.far.signed(request).expect(200).body)
        self.store.expected["tier"]["files"] = keys


def write_long_rows(store):
    """A backup writes a delta only for a chunk of at least 32 KiB, after compression."""
    store.call("PUT", "/described")
    for number in range(40):
        text = archives.b64(hashlib.shake_128(bytes([number])).digest(1200))
        store.call("PUT", f"/described/{number}", b"", {"x-amz-meta-text": text})


def add_backup_with_delta(store):
    store.put("/described/0", 10)
    store.call("DELETE", "/described/1")
    store.expect("/described/1", status=404)
    store.expect_elements("/described?versions=", "Key", "ETag")
    store.coffer("backup", "create", f"{DIRECTORY}/backup")
    assert any(b"delta-1" in path.read_bytes() for path in DIRECTORY.glob("backup/rows/*"))
    listed = json.loads(store.coffer("backup", "list", f"{DIRECTORY}/backup", "--json"))
    assert len(listed["backups"]) == 2, listed
    # A manifest of version 3 refers to data in tiers.
    assert {path.read_bytes()[4] for path in DIRECTORY.glob("backup/backups/*")} == {3}
