"""What the tests of imports share: a source with everything that must carry over, and a comparison."""

import datetime
import json
import os
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from botocore.exceptions import ClientError

sys.path.append(str(Path(__file__).resolve().parent.parent / "cluster"))
os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
from nodes import Cluster, s3_client, wait

# isort: split
from ports import free_port
from store import ROOT, Case, Key, Store, run

__all__ = ["ROOT", "Case", "Cluster", "Key", "Store", "free_port", "run", "s3_client", "wait"]

PART = 5 << 20
ODD_KEYS = [
    " a+b%2B&<c> ",
    "line\nbreak\r",
    "control\x01",
    "snow\u2603/\U0001f600",
    "back\\slash?#",
]
FIELDS = """CacheControl ChecksumCRC32 ChecksumSHA256 ContentDisposition ContentEncoding ContentLanguage
    ContentLength ContentType ETag LastModified Metadata ObjectLockLegalHoldStatus ObjectLockMode
    ObjectLockRetainUntilDate ServerSideEncryption TagCount"""


def in_days(days):
    return datetime.datetime.now(datetime.UTC).replace(microsecond=0) + datetime.timedelta(days)


def add_target(store, name, url, *flags, key=ROOT):
    Path(store.folder, "secret").write_text(key.secret + "\n")
    where = ["--url", url, "--access-key", key.access, "--secret-file", "secret"]
    store.coffer("target", "create", name, "--kind", "s3", *where, *flags)


def imported(store, *arguments, code=0, **options):
    """Runs `coffer import`, and returns its report."""
    output = store.coffer("import", *arguments, "--json", code=code, **options)
    return json.JSONDecoder().raw_decode(output)[0]["report"]


def counts(report):
    totals = {
        name: it["versions"] if isinstance(it, dict) else it
        for name, it in report["totals"].items()
    }
    return {name: count for name, count in totals.items() if count}


def findings(report, missing=True):
    return "\n".join(
        f"{it['examples']} {it['message']}" for it in report["findings"] if it["missing"] == missing
    )


def set_versioning(s3, bucket, status="Enabled"):
    s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": status})


def put_parts(s3, bucket, key, **options):
    at = {"Bucket": bucket, "Key": key}
    at["UploadId"] = s3.create_multipart_upload(**at, ChecksumAlgorithm="CRC32", **options)[
        "UploadId"
    ]
    parts = []
    for number, size in enumerate([PART + 7, 100], 1):
        part = s3.upload_part(
            **at, PartNumber=number, Body=os.urandom(size), ChecksumAlgorithm="CRC32"
        )
        parts.append(
            {"PartNumber": number, "ETag": part["ETag"], "ChecksumCRC32": part["ChecksumCRC32"]}
        )
    s3.complete_multipart_upload(**at, MultipartUpload={"Parts": parts})


def put_many(s3, bucket, keys, size):
    with ThreadPoolExecutor(4) as pool:
        list(
            pool.map(lambda key: s3.put_object(Bucket=bucket, Key=key, Body=os.urandom(size)), keys)
        )


def fill_plain(s3, bucket):
    s3.create_bucket(Bucket=bucket)
    for key in ODD_KEYS:
        s3.put_object(Bucket=bucket, Key=key, Body=key.encode())
    s3.put_object(Bucket=bucket, Key="folder/", Body=b"")
    s3.put_object(
        Bucket=bucket,
        Key="described",
        Body=b"not really gzip",
        CacheControl="no-store",
        ChecksumAlgorithm="SHA256",
        ContentDisposition="attachment",
        ContentEncoding="gzip",
        ContentLanguage="de",
        ContentType="text/plain",
        Metadata={"mtime": "1.5"},
    )
    put_parts(s3, bucket, "parts", ContentType="video/mp4")


def fill(s3, kms_key):
    """Creates the buckets `plain`, `history` and `locked`."""
    fill_plain(s3, "plain")
    kms = {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": kms_key}
    for name, options in {"kms": kms, "sse": {"ServerSideEncryption": "AES256"}}.items():
        s3.put_object(Bucket="plain", Key=name, Body=b"confidential", Tagging="a=b%20c", **options)
        put_parts(s3, "plain", f"{name}-parts", **options)
    default = {
        "ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": kms_key}
    }
    s3.put_bucket_encryption(Bucket="plain", ServerSideEncryptionConfiguration={"Rules": [default]})
    s3.put_bucket_tagging(Bucket="plain", Tagging={"TagSet": [{"Key": "team", "Value": "data"}]})

    # Null versions at the bottom and in the middle of a history.
    s3.create_bucket(Bucket="history")
    s3.put_object(Bucket="history", Key="a", Body=b"before versioning")
    for status, keys in [("Enabled", "abcab"), ("Suspended", "b"), ("Enabled", "ab")]:
        set_versioning(s3, "history", status)
        put_many(s3, "history", keys, 20)
        s3.delete_object(Bucket="history", Key="c")
    rule = {
        "ID": "old",
        "Status": "Enabled",
        "Filter": {"Prefix": "tmp/"},
        "Expiration": {"Days": 30},
    }
    s3.put_bucket_lifecycle_configuration(
        Bucket="history", LifecycleConfiguration={"Rules": [rule]}
    )

    s3.create_bucket(Bucket="locked", ObjectLockEnabledForBucket=True)
    s3.put_object(Bucket="locked", Key="free", Body=b"1")
    s3.put_object(Bucket="locked", Key="held", Body=b"2", ObjectLockLegalHoldStatus="ON")
    retained = {"ObjectLockMode": "COMPLIANCE", "ObjectLockRetainUntilDate": in_days(3)}
    s3.put_object(Bucket="locked", Key="retained", Body=b"3", **retained)
    lock = {
        "ObjectLockEnabled": "Enabled",
        "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 9}},
    }
    s3.put_object_lock_configuration(Bucket="locked", ObjectLockConfiguration=lock)


def versions(s3, bucket, page=1000):
    """The listing of versions, and then that of delete markers, with dates to the second."""
    paginator = s3.get_paginator("list_object_versions")
    pages = list(paginator.paginate(Bucket=bucket, PaginationConfig={"PageSize": page}))
    rows = [
        row for kind in ["Versions", "DeleteMarkers"] for it in pages for row in it.get(kind, [])
    ]
    return [
        (
            it["Key"],
            it["VersionId"],
            it.get("ETag"),
            it.get("Size"),
            it["IsLatest"],
            int(it["LastModified"].timestamp()),
        )
        for it in rows
    ]


def described(s3, **at):
    response = s3.get_object(**at)
    fields = {name: response.get(name) for name in FIELDS.split()} | {
        "Body": hash(response["Body"].read())
    }
    if fields["TagCount"]:
        fields["Tags"] = s3.get_object_tagging(**at)["TagSet"]
    if "-" in fields["ETag"]:
        fields["FirstPart"] = s3.head_object(**at, PartNumber=1)["ContentLength"]
    return fields


def outcome(call, **arguments):
    """The response of a call, or its error code."""
    try:
        return {
            name: value for name, value in call(**arguments).items() if name != "ResponseMetadata"
        }
    except ClientError as error:
        return error.response["Error"]["Code"]


def assert_moved(test, old, new):
    """Compares the buckets of `fill`."""
    for bucket in ["plain", "history", "locked"]:
        listed = versions(old, bucket)
        test.assertEqual(versions(new, bucket, page=2), listed)
        for key, version, etag, *_ in listed:
            at = {"Bucket": bucket, "Key": key, "VersionId": version}
            if etag:
                test.assertEqual(described(new, **at), described(old, **at), at)
        for call in [
            "get_bucket_versioning",
            "get_bucket_tagging",
            "get_object_lock_configuration",
        ]:
            test.assertEqual(*(outcome(getattr(s3, call), Bucket=bucket) for s3 in (new, old)))
    test.assertEqual(
        *(s3.get_bucket_lifecycle_configuration(Bucket="history")["Rules"] for s3 in (new, old))
    )
    test.assertIn("aws:kms", str(new.get_bucket_encryption(Bucket="plain")))
    for key, version, *_ in versions(new, "locked")[1:]:
        test.assertEqual(
            outcome(new.delete_object, Bucket="locked", Key=key, VersionId=version), "AccessDenied"
        )


def interrupt_halfway(store, count):
    """Kills the server that runs an import, once that has copied half of `count` versions."""
    wait("half is copied", lambda: store.metric("import_versions_total") >= count // 2, 600)
    assert store.metric("jobs_running") == 1, "the import ended too early"
    store.kill()
