"""What S3 clients do."""

import s3
from deployment import expect
from model import Bucket, Version
from outcomes import Skipped, choose, require
from steps import operation

from .rotations import ensure_kms_key
from .tiers import ensure_tier

BUCKETS = ("plain", "versioned", "locked", "compressed")
KEYS = ("a", "b", "dir/c")
INDEXES = tuple(range(6))
# Around the sizes at which objects get shards, and at which lifecycle rules apply.
SIZES = (200_000, 0, 700, 20_000, 70_000, 400_000, 1_200_000)
PART = 5 << 20
# Each step reads every version, so their number is bounded.
VERSIONS_MAX = 12

WRITE = {
    "bucket": BUCKETS,
    "key": KEYS,
    "encryption": ("none", "none", *s3.ENCRYPTIONS),
    "tags": (0, 2),
    # Nothing can remove a compliance retention, so only the accidents of a pair set one.
    "lock": ("none", "hold", "retention"),
    "cold": (False, False, True),
}


def ensure_bucket(world, name):
    store, buckets = world.store, world.model.buckets
    if name not in buckets:
        headers = {"x-amz-bucket-object-lock-enabled": "true"} if name == "locked" else {}
        expect(store.request("PUT", f"/{name}", headers=headers), 200)
        if name == "versioned":
            enabled = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
            s3.configure(store, f"/{name}?versioning", enabled)
        if name == "compressed":
            store.run("bucket", "compression", "set", name, "all")
        buckets[name] = Bucket(versioned=name in ("versioned", "locked"))
    return buckets[name]


def new_source(world, bucket, size):
    return next(world.numbers), size, bucket == "compressed"


def plan_write(world, source, bucket, encryption, tags, lock, cold):
    """Creates what a write needs, and returns its version and its headers."""
    if len(ensure_bucket(world, bucket).versions()) >= VERSIONS_MAX:
        raise Skipped
    if encryption == "sse-kms":
        ensure_kms_key(world)
    lock = lock if bucket == "locked" else "none"
    cold = cold and not world.setup.second
    headers = s3.ENCRYPTIONS[encryption] | s3.LOCKS[lock]
    if tags:
        headers["x-amz-tagging"] = "&".join(f"tag{number}=x" for number in range(tags))
    if cold:
        ensure_tier(world)
        headers["x-amz-storage-class"] = s3.CLASS
    return Version(source=source, encryption=encryption, tags=tags, lock=lock, cold=cold), headers


def acknowledge(version, response, status=200):
    expect(response, status)
    require(b"<Error>" not in response.body, "a valid request succeeds", response)
    version.id = response.headers.get("x-amz-version-id", "null")


def choose_version(world, index, condition=lambda version: True):
    buckets = world.model.buckets.items()
    found = [(name, *it) for name, bucket in buckets for it in bucket.versions()]
    return choose([it for it in found if condition(it[2])], index)


@operation(24, killable=True, size=SIZES, **WRITE)
def put(world, bucket, key, size, **form):
    version, headers = plan_write(world, new_source(world, bucket, size), bucket, **form)
    headers = s3.with_md5(version.body, headers)
    with world.change():
        world.model.buckets[bucket].add(key, version)
        acknowledge(version, world.store.request("PUT", f"/{bucket}/{key}", version.body, headers))


@operation(2, killable=True, size=(90_000, PART + 1000), **WRITE)
def put_parts(world, bucket, key, size, **form):
    version, headers = plan_write(world, new_source(world, bucket, size), bucket, **form)
    store, path, parts = world.store, f"/{bucket}/{key}", ""
    with world.change():
        world.model.buckets[bucket].add(key, version)
        created = expect(store.request("POST", f"{path}?uploads", headers=headers), 200)
        [upload] = s3.texts(created, "UploadId")
        for number, first in enumerate(range(0, size, PART), 1):
            body, at = version.body[first : first + PART], f"partNumber={number}&uploadId={upload}"
            headers = s3.with_md5(body, s3.customer_headers(version))
            etag = expect(store.request("PUT", f"{path}?{at}", body, headers), 200).headers["ETag"]
            parts += f"<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag></Part>"
        body = f"<CompleteMultipartUpload>{parts}</CompleteMultipartUpload>".encode()
        acknowledge(version, store.request("POST", f"{path}?uploadId={upload}", body))


@operation(6, killable=True, index=INDEXES, **WRITE)
def copy(world, index, bucket, key, **form):
    *at, original = choose_version(world, index, lambda it: it.source and world.can_read(it))
    version, headers = plan_write(world, original.source, bucket, **form)
    headers |= s3.customer_headers(original, "x-amz-copy-source-") | {
        "x-amz-copy-source": s3.version_path(*at, original),
        "x-amz-metadata-directive": "REPLACE",
        "x-amz-tagging-directive": "REPLACE",
    }
    with world.change():
        world.model.buckets[bucket].add(key, version)
        acknowledge(version, world.store.request("PUT", f"/{bucket}/{key}", headers=headers))


@operation(2, killable=True, index=INDEXES, tags=(1, 3))
def tag(world, index, tags):
    bucket, key, version = choose_version(world, index, lambda it: not it.is_marker)
    items = "".join(f"<Tag><Key>k{number}</Key><Value>v</Value></Tag>" for number in range(tags))
    with world.change():
        version.tags = tags
        path = s3.version_path(bucket, key, version, "tagging")
        s3.configure(world.store, path, f"<Tagging><TagSet>{items}</TagSet></Tagging>")


@operation(4, killable=True, index=INDEXES)
def delete(world, index):
    name, key, _ = choose_version(world, index)
    bucket, marker = world.model.buckets[name], Version(source=None)
    with world.change():
        if bucket.versioned:
            bucket.add(key, marker)
        else:
            del bucket.keys[key]
        acknowledge(marker, world.store.request("DELETE", f"/{name}/{key}"), 204)


@operation(5, killable=True, index=INDEXES)
def delete_version(world, index):
    remove_version(world, *choose_version(world, index))


def remove_version(world, bucket, key, version):
    """A locked version is deleted only after its lock has been seen to hold."""
    store, path = world.store, s3.version_path(bucket, key, version)
    if version.lock != "none":
        response = store.retry(lambda: store.request("DELETE", path))
        require(response.status == 403, "a lock holds", f"{path}: {response}")
    if version.lock == "compliance":
        raise Skipped
    if version.lock == "hold":
        with world.change():
            version.lock = "none"
            hold = s3.version_path(bucket, key, version, "legal-hold")
            s3.configure(store, hold, "<LegalHold><Status>OFF</Status></LegalHold>")
    with world.change():
        world.model.buckets[bucket].remove(key, version)
        bypass = {"x-amz-bypass-governance-retention": "true"} if version.lock != "none" else {}
        expect(store.request("DELETE", path, headers=bypass), 204)


@operation(1, index=INDEXES)
def delete_bucket(world, index):
    name = choose(sorted(world.model.buckets), index)
    if any(it.lock == "compliance" for _, it in world.model.buckets[name].versions()):
        raise Skipped
    for key, version in world.model.buckets[name].versions():
        remove_version(world, name, key, version)
    # Interrupted multipart uploads would keep the bucket from being deleted.
    uploads = s3.read(world.store, f"/{name}?uploads")
    for key, upload in zip(s3.texts(uploads, "Key"), s3.texts(uploads, "UploadId"), strict=True):
        expect(world.store.request("DELETE", f"/{name}/{key}?uploadId={upload}"), 204)
    with world.change():
        del world.model.buckets[name]
        expect(world.store.request("DELETE", f"/{name}"), 204)


@operation(1)
def read_everything(world):
    world.check(thorough=True)
