"""The server that `generate.py` writes to, and the record of what it must return later."""

import hashlib
import json
import pathlib
import re
import urllib.parse

import archives
from store import Request, Store, free_port

# Drives and backups record their paths, so this one is the same on every machine.
DIRECTORY = pathlib.Path("/tmp/coffer-fixture")


def policy(*statements):
    return json.dumps({"Version": "2012-10-17", "Statement": statements})


def reading(effect, resource, **more):
    arn = f"arn:aws:s3:::{resource}"
    return {"Effect": effect, "Action": "s3:GetObject", "Resource": arn, **more}


def content(name, length):
    """Bytes that compress well, although no two blocks of 4 KiB are equal."""
    tag = hashlib.sha256(name.encode()).hexdigest()[:8]
    blocks = (f"{tag}{at:x}".encode().ljust(4096, b".") for at in range(length // 4096 + 1))
    return b"".join(blocks)[:length]


def elements(response, name):
    # aa1d71d returned milliseconds in listings. Later versions return whole seconds, as in headers.
    text = re.sub(r"\.\d{3}Z<", ".000Z<", response.body.decode())
    # Its version ids began with 0. Later versions accept those, and list them with a v.
    text = text.replace("<VersionId>0", "<VersionId>v")
    return re.findall(f"<{name}>(.*?)</{name}>", text)


class SampleStore(Store):
    """A store in `DIRECTORY` that records what a later version has to return."""

    def __init__(self, drives):
        self.folder = str(DIRECTORY)
        self.drives = [f"{DIRECTORY}/drive-{number}" for number in range(drives)]
        self.port, self.management = free_port(), free_port()
        self.host = f"127.0.0.1:{self.port}"
        self.url = f"http://{self.host}"
        self.log_read, self.process = 0, None
        self.expected = {"drives": drives, "requests": [], "uploads": []}
        self.configure('segment_size = "4 MiB"\n')
        self.start()

    def call(self, method, path, body=b"", headers=None):
        return self.signed(Request(method, path, body, headers or {})).expect(200, 204)

    def expect(self, path, port="s3", status=200, **checks):
        self.expected["requests"].append({"port": port, "path": path, "status": status, **checks})

    def expect_elements(self, path, *names):
        response = self.call("GET", path)
        self.expect(path, elements={name: elements(response, name) for name in names})

    def expect_object(self, path, data, headers):
        returned = self.call("HEAD", path).headers
        headers = {
            **headers,
            **{name: returned[name] for name in ("etag", "last-modified")},
        }
        self.expect(path, sha256=archives.sha256(data), headers=headers)

    def put(self, path, length, headers=None):
        data = content(f"{path}{length}", length)
        version = self.call("PUT", path, data, headers).headers["x-amz-version-id"]
        self.expect_object(f"{path}?versionId={version}" if version else path, data, headers or {})
        return data

    def begin_upload(self, path, lengths, headers):
        upload = elements(self.call("POST", f"{path}?uploads=", b"", headers), "UploadId")[0]
        query = f"uploadId={urllib.parse.quote(upload, safe='')}"
        data, completion = b"", ""
        for number, length in enumerate(lengths, 1):
            part = content(f"{path}{number}", length)
            etag = self.call("PUT", f"{path}?partNumber={number}&{query}", part).headers["etag"]
            completion += f"<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag></Part>"
            data += part
        completion = f"<CompleteMultipartUpload>{completion}</CompleteMultipartUpload>"
        return f"{path}?{query}", completion, data

    def set_versioning(self, bucket, status):
        text = f"<VersioningConfiguration><Status>{status}</Status></VersioningConfiguration>"
        self.call("PUT", f"/{bucket}?versioning=", text.encode())
