"""Writes the sample stores of one release into `stores/`, each with its expected contents.

    COFFER=/path/to/old/coffer .tools/venv/bin/python -B tests/tests/released/generate.py COMMIT [SAMPLE...]

A sample with wrapped keys also needs `VAULT`, the path of Vault's binary.

Add a line to `RELEASES`, and a test to `mod.rs`, for each release that changes a stored format.
Never regenerate the stores of an earlier release with a newer binary.

`NAME.tar.xz` has the drives. `NAME.json` has requests, with what their responses must contain. The
expected bytes and metadata are those that were sent; ids and dates are those that were returned.
"""

import contextlib
import dataclasses
import functools
import hashlib
import json
import pathlib
import re
import shutil
import subprocess
import sys
import time
import urllib.parse

HERE = pathlib.Path(__file__).resolve().parent
CLIENTS = HERE.parents[1] / "clients"
sys.path.extend(str(CLIENTS / name) for name in ("packages", "events", "imports", "iam"))

import archives
import enforced
import formats
import newer_repositories
import outbound
import repository_kinds
import storage_forms
from sample_store import DIRECTORY, PORTS, SampleCluster, SampleStore, content, policy, reading
from standby import Standby
from store import ROOT, until
from wrapped_keys import WrappedKeys

PASSWORD = "the password of a sample user"
PASSPHRASE = "the passphrase of a sample backup"


@dataclasses.dataclass
class Sample:
    name: str
    drives: int
    # Users, policies, the audit and packages.
    has_users: bool = True
    has_backup: bool = False
    # Tags, locks, lifecycle rules and encryption.
    has_settings: bool = False
    # What `enforced.py` writes. It needs users and settings.
    has_rules: bool = False
    # What `outbound.py` and `repository_kinds.py` write. It needs users.
    has_other_servers: bool = False
    # Each drive belongs to a node of its own.
    is_cluster: bool = False
    # What `newer_repositories.py` writes. It needs other servers.
    has_newer_repositories: bool = False
    # The groups whose indexes have sorted runs.
    runs: tuple[int, ...] = ()
    # They need three drives.
    has_packs: bool = False
    has_compression: bool = False
    # It needs compression. With a backup, there is also a second one, which has a delta.
    has_tier: bool = False
    has_wrapped_keys: bool = False
    # It needs users.
    has_standby: bool = False


RELEASES = {
    "aa1d71d": [Sample("one-drive", 1, has_users=False)],
    "16bd9b5": [
        Sample("one-drive", 1, has_backup=True),
        Sample("mirror", 2),
        Sample("erasure-coded", 4),
    ],
    "a307a7d": [Sample("settings", 3, has_users=False, has_backup=True, has_settings=True)],
    "76b60295": [
        Sample("one-drive", 1, has_settings=True, has_rules=True),
        Sample("cluster", 3, has_settings=True, has_rules=True, is_cluster=True),
    ],
    "be12eb54": [
        Sample("one-drive", 1, has_settings=True, has_rules=True, has_other_servers=True),
        Sample("cluster", 3, has_other_servers=True, is_cluster=True),
    ],
    "9a1d7471": [
        Sample(
            "one-drive",
            1,
            has_settings=True,
            has_rules=True,
            has_other_servers=True,
            has_newer_repositories=True,
            runs=(0, 1, 2, 3, 4),
            has_compression=True,
            has_tier=True,
        ),
        Sample(
            "erasure-coded",
            4,
            has_backup=True,
            runs=(1, 2),
            has_packs=True,
            has_compression=True,
            has_tier=True,
            has_wrapped_keys=True,
        ),
        Sample(
            "cluster",
            3,
            is_cluster=True,
            runs=(1, 2, 3),
            has_packs=True,
            has_compression=True,
            has_tier=True,
        ),
        Sample("sites", 1, has_settings=True, has_compression=True, has_standby=True),
    ],
}


def write_objects(store, phase):
    headers = {
        "content-type": "text/plain; charset=utf-8",
        "cache-control": "max-age=60",
        "content-disposition": 'attachment; filename="a.txt"',
        "content-language": "en",
        "x-amz-meta-phase": phase,
    }
    store.put(f"/plain/{phase}/empty", 0)
    store.put(f"/plain/{phase}/small", 1000, headers)
    store.put(f"/plain/{phase}/{urllib.parse.quote('größe 日本+a')}", 65536)
    large = store.put(f"/plain/{phase}/large", 300_001, headers)
    store.call(
        "PUT",
        f"/plain/{phase}/copy",
        b"",
        {"x-amz-copy-source": f"plain/{phase}/large"},
    )
    store.expect_object(f"/plain/{phase}/copy", large, headers)
    data = content(phase, 5000)
    checksum = {"x-amz-checksum-sha256": archives.b64(hashlib.sha256(data).digest())}
    store.call("PUT", f"/plain/{phase}/summed", data, checksum)
    store.expect(
        f"/plain/{phase}/summed",
        send={"x-amz-checksum-mode": "ENABLED"},
        headers=checksum,
    )
    store.call("PUT", f"/plain/{phase}/deleted", content(phase, 100_000))
    store.call("DELETE", f"/plain/{phase}/deleted")
    store.expect(f"/plain/{phase}/deleted", status=404)
    for length in (10, 70_000, 20):
        store.put(f"/versioned/{phase}/key", length, headers)
    store.put(f"/versioned/{phase}/hidden", 30)
    store.call("DELETE", f"/versioned/{phase}/hidden")
    store.expect(f"/versioned/{phase}/hidden", status=404)


def write_uploads(store):
    headers = {"x-amz-meta-sent": "in parts"}
    upload, completion, data = store.begin_upload("/plain/parts", [5 << 20, 1234], headers)
    store.call("POST", upload, completion.encode())
    store.expect_object("/plain/parts", data, headers)
    store.expect("/plain/parts?partNumber=2", status=206, sha256=archives.sha256(data[5 << 20 :]))
    upload, completion, data = store.begin_upload("/plain/unfinished", [200_000], headers)
    store.expect_elements(upload, "PartNumber", "ETag", "Size")
    # A later version may list the id in another form, as long as it accepts this one.
    store.expect_elements("/plain?uploads=", "Key", "Initiated")
    result = {
        "port": "s3",
        "path": "/plain/unfinished",
        "status": 200,
        "headers": headers,
    }
    result["sha256"] = archives.sha256(data)
    store.expected["uploads"].append({"path": upload, "completion": completion, "result": result})


SETTINGS = {
    "tagging": "<Tagging><TagSet><Tag><Key>team</Key><Value>audit</Value></Tag></TagSet></Tagging>",
    "cors": "<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod>"
    "<AllowedOrigin>https://example.com</AllowedOrigin></CORSRule></CORSConfiguration>",
    "website": "<WebsiteConfiguration><IndexDocument><Suffix>index.html</Suffix></IndexDocument>"
    "</WebsiteConfiguration>",
    "ownershipControls": "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership>"
    "</Rule></OwnershipControls>",
    "lifecycle": "<LifecycleConfiguration><Rule><ID>old</ID><Status>Enabled</Status><Filter>"
    "<Prefix>early/</Prefix></Filter><Expiration><Days>36500</Days></Expiration></Rule>"
    "</LifecycleConfiguration>",
    "encryption": "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault>"
    "<SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule>"
    "</ServerSideEncryptionConfiguration>",
}


def write_settings(store):
    store.coffer("kms", "create", "sample")
    store.call("PUT", "/configured", b"", {"x-amz-bucket-object-lock-enabled": "true"})
    for name, text in SETTINGS.items():
        store.call("PUT", f"/configured?{name}=", text.encode())
        store.expect(f"/configured?{name}=", contains=re.findall(r"<\w+>[^<]+</\w+>", text))
    store.expect_elements("/configured?object-lock=", "ObjectLockEnabled")


def write_configured_objects(store, phase):
    managed = {"x-amz-server-side-encryption": "AES256"}
    named = {"x-amz-server-side-encryption": "aws:kms"}
    key = {"x-amz-server-side-encryption-aws-kms-key-id": "sample"}
    locked = {
        "x-amz-object-lock-mode": "COMPLIANCE",
        "x-amz-object-lock-retain-until-date": "2200-01-01T00:00:00.000Z",
        "x-amz-object-lock-legal-hold": "ON",
    }
    # Ciphertext does not compress, so the bodies are just large enough for two frames.
    for name, length, sent, returned in [
        ("managed", 66_000, {}, managed),
        ("named", 500, named | key, named),
        ("locked", 10, locked | {"x-amz-tagging": "a=b", "x-amz-acl": "private"}, locked),
    ]:
        path = f"/configured/{phase}/{name}"
        store.call("PUT", path, content(path, length), sent)
        store.expect_object(path, content(path, length), returned)
    store.expect_elements(f"{path}?tagging=", "Key", "Value")
    store.expect_elements(f"{path}?acl=", "ID", "Permission")
    path = f"/configured/{phase}/parts"
    upload, completion, data = store.begin_upload(path, [700], named | key)
    store.call("POST", upload, completion.encode())
    store.expect_object(path, data, named)
    store.coffer("kms", "rotate", "sample")


def write_users(store):
    def create(kind, **fields):
        store.manage("POST", kind, fields).expect(201)

    create("policies", name="early", text=policy(reading("Allow", "plain/early/*")))
    create("policies", name="no-large", text=policy(reading("Deny", "plain/*/large")))
    create("groups", name="readers", policies=["early"])
    anna = store.user("anna", "no-large", groups=["readers"], password=PASSWORD)
    limited = store.key(about="one object", policy=policy(reading("Allow", "plain/late/small")))
    revoked = store.key(user="anna")
    store.manage("DELETE", f"access-keys/{revoked.access}").expect(204)
    number = store.manage("GET", "me").json()["accountNumber"]
    shared = reading("Allow", "versioned/*", Principal={"AWS": f"arn:aws:iam::{number}:user/anna"})
    store.call("PUT", "/versioned?policy=", policy(shared).encode())
    store.expect("/versioned?policy=", json=json.loads(policy(shared)))
    for key, path, status in [
        (anna, "/plain/early/small", 200),
        (anna, "/plain/early/large", 403),
        (anna, "/plain/late/small", 403),
        (anna, "/versioned/late/key", 200),
        (limited, "/plain/late/small", 200),
        (limited, "/plain/early/small", 403),
        (revoked, "/plain/early/small", 403),
    ]:
        store.expect(path, status=status, key=key._asdict())
    store.expected["passwords"] = {"anna": PASSWORD}
    for path in (
        "users",
        "groups",
        "policies/early",
        "policies/no-large",
        "access-keys",
    ):
        listed = store.manage("GET", path).expect(200).json()
        store.expect(f"/api/v1/{path}", "management", json=lasting(listed))


def lasting(value):
    """Without the dates that a request or a start changes."""
    if isinstance(value, dict):
        changing = ["used", "lastUsedAt"]
        if value.get("source") == "start":
            changing += ["created", "changed"]
        return {name: lasting(x) for name, x in value.items() if name not in changing}
    return [lasting(x) for x in value] if isinstance(value, list) else value


def write_packages(store):
    versions = ["1.0.0", "1.1.0"]
    for kind in formats.FORMATS:
        repository = kind(store, name=f"sample-{kind.FORMAT}")
        for seed, version in enumerate(versions):
            artifact = repository.published("greet", version, seed, size=200)
            path = repository.download("greet", version)
            store.expect(path, "registry", sha256=archives.sha256(artifact))
            for blob in getattr(repository, "blobs", {}).get(artifact, []):
                path = repository.blob("greet", archives.digest(blob))
                store.expect(path, "registry", sha256=archives.sha256(blob))
        store.expect(repository.index("greet"), "registry", send=kind.ACCEPT, contains=versions)
        store.expected.setdefault("repositories", []).append(repository.name)


def start_other_servers(store, sample, cleanup):
    """Returns the function that writes one phase with them."""
    servers = outbound.Outbound(store, cleanup)
    upstream = repository_kinds.Upstream(servers.far)
    cleanup.callback(upstream.stop)

    def write_phase(phase):
        servers.write(phase)
        if sample.has_newer_repositories:
            newer_repositories.write(store, upstream, phase)
        repository_kinds.write(store, upstream, phase)

    return write_phase


def write_once(store, sample):
    for bucket in ("plain", "versioned", "suspended"):
        store.call("PUT", f"/{bucket}")
    for bucket in ("versioned", "suspended"):
        store.set_versioning(bucket, "Enabled")
    store.put("/suspended/key", 40)
    store.set_versioning("suspended", "Suspended")
    store.put("/suspended/key", 50)
    write_uploads(store)
    if sample.has_settings:
        write_settings(store)
    if sample.has_users:
        write_packages(store)
    if sample.runs:
        storage_forms.write_all_groups(store)
        # A checkpoint, so that later rows and removals are merged with runs.
        store.stop()
        store.start()
        storage_forms.remove_from_all_groups(store)
    if sample.has_backup and sample.has_tier:
        storage_forms.write_long_rows(store)


def write_dumps(store):
    while not list(DIRECTORY.glob("drive-*/dump/*.dump")):
        for _ in range(64):
            store.call("PUT", "/plain/churn", bytes(65536))
        time.sleep(0.5)
    store.call("DELETE", "/plain/churn")


def expect_listings(store, sample):
    for bucket in ("plain", "versioned", "suspended"):
        names = ("Key", "VersionId", "IsLatest", "LastModified", "ETag", "Size")
        store.expect_elements(f"/{bucket}?versions=", *names)
        store.expect_elements(f"/{bucket}?versioning=", "Status")
    store.expect_elements("/", "Name", "CreationDate", "ID")
    if sample.has_users:
        entries = store.coffer("audit", "--json").splitlines()
        store.expected["audit"] = [json.loads(entry) for entry in entries]


def write_backup(store, sample):
    (DIRECTORY / "passphrase").write_text(PASSPHRASE)
    store.coffer("backup", f"{DIRECTORY}/backup", "--passphrase-file", "passphrase")
    if sample.has_tier:
        storage_forms.add_backup_with_delta(store)


def start(store, sample):
    if sample.has_standby:
        store.listen_at(PORTS["primary"])
    store.start()
    if sample.runs:
        store.stop()
        storage_forms.enable_runs(store, sample.runs)
        store.start()


def write(store, sample, cleanup):
    """Leaves the store killed."""
    wrapped_keys = sample.has_wrapped_keys and WrappedKeys(store, cleanup)
    cleanup.callback(store.kill)
    start(store, sample)
    write_once(store, sample)
    tier = sample.has_tier and storage_forms.Tier(store, cleanup)
    standby = sample.has_standby and Standby(store, cleanup)
    writers = [
        sample.has_packs and functools.partial(storage_forms.write_packs, store),
        functools.partial(write_objects, store),
        sample.has_settings and functools.partial(write_configured_objects, store),
        sample.has_rules and functools.partial(enforced.write, store),
        sample.has_other_servers and start_other_servers(store, sample, cleanup),
        sample.has_compression and functools.partial(storage_forms.write_compressed, store),
        tier and tier.write,
        wrapped_keys and wrapped_keys.write,
    ]
    for writer in filter(None, writers):
        writer("early")
    write_dumps(store)
    if standby:
        standby.pair()
    # The indexes get all of the above. What follows is only in the log.
    store.stop()
    store.start()
    for writer in filter(None, writers):
        writer("late")
    if standby:
        standby.lose()
        write_objects(store, "unsent")
        until("changes wait for the standby", standby.has_backlog)
    if sample.has_users:
        write_users(store)
    if tier:
        tier.leave_one_waiting()
    expect_listings(store, sample)
    if sample.has_backup:
        write_backup(store, sample)
    # The log gets its final mark after a second without writes.
    time.sleep(2)
    store.kill()
    if sample.runs:
        storage_forms.assert_runs(store, sample.runs)
    if tier:
        tier.save_files()
    if wrapped_keys:
        wrapped_keys.save()


def without_stand_ins(value):
    """9a1d7471 reports a newer format or kind as an older one, and the true one in a second field.
    Later versions have only the first field, so neither is expected where they differ."""
    if isinstance(value, list):
        return [without_stand_ins(it) for it in value]
    if not isinstance(value, dict):
        return value
    value = {name: without_stand_ins(it) for name, it in value.items()}
    for name in ("format", "kind"):
        if (exact := value.pop(f"{name}Name", None)) and exact != value.get(name):
            value.pop(name, None)
    return value


def pack(name, expected):
    for unwanted in ("log", "coffer.toml"):
        (DIRECTORY / unwanted).unlink()
    files = sorted(path.name for path in DIRECTORY.iterdir())
    for segment in DIRECTORY.glob("*/seg/*"):
        subprocess.run(["fallocate", "--dig-holes", segment], check=True)
    neutral = ["--sort=name", "--mtime=@0", "--owner=0", "--group=0", "--numeric-owner"]
    archive = ["--sparse", "-I", "xz -9", "-cf", HERE / "stores" / f"{name}.tar.xz"]
    subprocess.run(["tar", *neutral, *archive, *files], cwd=DIRECTORY, check=True)
    expected = {"root": ROOT._asdict(), **without_stand_ins(expected)}
    text = json.dumps(expected, indent=1, ensure_ascii=False)
    (HERE / "stores" / f"{name}.json").write_text(text + "\n")


def main(release, *names):
    for sample in RELEASES[release]:
        if names and sample.name not in names:
            continue
        DIRECTORY.mkdir()
        try:
            kind = SampleCluster if sample.is_cluster else SampleStore
            settings = enforced.SETTINGS if sample.has_rules else ""
            settings += outbound.SETTINGS if sample.has_other_servers else ""
            store = kind(sample.drives, settings)
            with contextlib.ExitStack() as cleanup:
                write(store, sample, cleanup)
            pack(f"{release}-{sample.name}", store.expected)
        finally:
            shutil.rmtree(DIRECTORY)


if __name__ == "__main__":
    main(*sys.argv[1:])
