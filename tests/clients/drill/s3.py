"""The S3 protocol by hand. boto3 would cost more CPU time than the server, at each of many reads."""

import hashlib
from collections import namedtuple
from urllib.parse import quote
from xml.etree import ElementTree

from deployment import expect
from fixtures import b64

CLASS = "GLACIER_IR"
KMS_KEY = "drill"
KEPT_PREFIX = "coffer-kept-"
CUSTOMER_KEY = b"the customer's key has 32 bytes."

SSE = "x-amz-server-side-encryption"
ENCRYPTIONS = {
    "none": {},
    "sse-s3": {SSE: "AES256"},
    "sse-kms": {SSE: "aws:kms", f"{SSE}-aws-kms-key-id": KMS_KEY},
    "sse-c": {
        f"{SSE}-customer-algorithm": "AES256",
        f"{SSE}-customer-key": b64(CUSTOMER_KEY),
        f"{SSE}-customer-key-md5": b64(hashlib.md5(CUSTOMER_KEY).digest()),
    },
}
LOCKS = {
    "none": {},
    "hold": {"x-amz-object-lock-legal-hold": "ON"},
    "retention": {
        "x-amz-object-lock-mode": "GOVERNANCE",
        "x-amz-object-lock-retain-until-date": "2100-01-01T00:00:00Z",
    },
    "compliance": {
        "x-amz-object-lock-mode": "COMPLIANCE",
        "x-amz-object-lock-retain-until-date": "2100-01-01T00:00:00Z",
    },
}

Row = namedtuple("Row", "id is_marker size storage_class")


def customer_headers(version, prefix="x-amz-"):
    """What each read of this version has to send."""
    headers = ENCRYPTIONS["sse-c"] if version.encryption == "sse-c" else {}
    return {name.replace("x-amz-", prefix): value for name, value in headers.items()}


def version_path(bucket, key, version, subresource=None):
    return f"/{bucket}/{key}?{f'{subresource}&' if subresource else ''}versionId={version.id}"


def with_md5(body, headers=None):
    return {"Content-MD5": b64(hashlib.md5(body).digest()), **(headers or {})}


def configure(store, path, document):
    """Puts a bucket's or a version's subresource."""
    body = document.encode()
    return expect(store.request("PUT", path, body, with_md5(body)), 200, 204)


def texts(response, name):
    return [it.text for it in ElementTree.fromstring(response.body).iterfind(f".//{{*}}{name}")]


def read(store, path):
    return expect(store.retry(lambda: store.request("GET", path)), 200)


def list_buckets(store):
    return set(texts(read(store, "/"), "Name"))


def list_versions(store, bucket, prefix=""):
    """The rows of each key, oldest first. The drill's buckets fit into one page."""
    response = read(store, f"/{bucket}?prefix={quote(prefix, safe='')}&versions")
    assert texts(response, "IsTruncated") == ["false"], "the drill has outgrown one page"
    keys = {}
    for element in ElementTree.fromstring(response.body):
        fields = {it.tag.partition("}")[2]: it.text for it in element}
        if "VersionId" in fields:
            is_marker, size = element.tag.endswith("DeleteMarker"), int(fields.get("Size", 0))
            row = Row(fields["VersionId"], is_marker, size, fields.get("StorageClass"))
            keys.setdefault(fields["Key"], []).insert(0, row)
    return keys
