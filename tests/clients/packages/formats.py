"""The five protocols by hand, in one shape, for tests that are the same for all of them.

An instance is a new repository. `artifact` makes the bytes of a version, `upload` the request that
publishes them, `index` and `download` the paths that clients read.
"""

import hashlib
import itertools
import struct

import archives
from archives import MANIFEST, as_json, b64, digest, integrity, pattern, sha256
from store import ROOT, Request

JSON = {"Content-Type": "application/json"}
SIMPLE_JSON = "application/vnd.pypi.simple.v1+json"
NUMBERS = itertools.count()


class Repository:
    # What the client sends when it reads the index.
    ACCEPT = {}
    # A valid name of a package.
    PACKAGE = "tool"

    def __init__(self, store, *terms, name=None):
        self.store, self.name = store, name or f"{self.FORMAT}-{next(NUMBERS)}"
        self.base = f"/r/{self.name}"
        store.registry("create", self.name, "--format", self.FORMAT, *terms)

    def publish(self, package, version, seed=0, size=1000, key=ROOT):
        artifact = self.artifact(package, version, pattern(seed, size))
        return self.store.send(self.upload(package, version, artifact), key)

    def published(self, package, version, seed=0, size=1000):
        """Publishes, which has to succeed, and gives the bytes."""
        self.publish(package, version, seed, size).expect(200, 201)
        return self.artifact(package, version, pattern(seed, size))

    def large_upload(self, package, size):
        """A request with at least this many bytes in its body."""
        return self.upload(package, "9.0.0", self.artifact(package, "9.0.0", pattern(size, size)))

    def read(self, package, version):
        return self.store.ask("GET", self.download(package, version))

    def versions(self, package):
        """The versions that the index lists."""
        answer = self.store.ask("GET", self.index(package), headers=self.ACCEPT).expect(200, 404)
        return sorted(self.listed(answer)) if answer.status == 200 else []

    def objects(self):
        return self.store.objects(f"{self.name}/")

    def verify(self):
        self.store.registry("verify", self.name)

    def complaint(self, answer):
        """The sentence of a refusal, which has to be in the form that the client prints."""
        assert 400 <= answer.status < 600, f"not refused: {answer}"
        assert answer.headers.get_content_type() == self.ERROR_TYPE, f"in another form: {answer}"
        sentence = self.sentence(answer)
        assert len(sentence.split()) >= 3 and len(sentence) < 2000, f"no sentence: {answer}"
        return sentence


class Files(Repository):
    FORMAT, ERROR_TYPE = "files", "text/plain"

    def artifact(self, package, version, filling):
        return filling

    def upload(self, package, version, artifact):
        return Request("PUT", self.download(package, version), artifact)

    def index(self, package):
        return f"{self.base}/{package}"

    def download(self, package, version):
        return f"{self.base}/{package}/{version}/file.bin"

    def key(self, package, version):
        return f"{self.name}/{package}/{version}/file.bin"

    def listed(self, answer):
        return [row["version"] for row in answer.json()["versions"]]

    def sentence(self, answer):
        return answer.body.decode()


class Cargo(Repository):
    FORMAT, ERROR_TYPE = "cargo", "application/json"

    def artifact(self, package, version, filling):
        return archives.tgz(archives.crate_files(package, version, filling))

    def upload(self, package, version, artifact, metadata=None):
        about = {"name": package, "vers": version, "deps": [], "features": {}, "authors": []}
        parts = [metadata or as_json(about), artifact]
        body = b"".join(struct.pack("<I", len(part)) + part for part in parts)
        return Request("PUT", f"{self.base}/api/v1/crates/new", body)

    def index(self, package):
        return f"{self.base}/index/{package[:2]}/{package[2:4]}/{package}"

    def download(self, package, version):
        return f"/r/{self.key(package, version)}"

    def key(self, package, version):
        return f"{self.name}/crates/{package}/{package}-{version}.crate"

    def listed(self, answer):
        return [answer._replace(body=line).json()["vers"] for line in answer.body.splitlines()]

    def sentence(self, answer):
        return answer.json()["errors"][0]["detail"]


class Npm(Repository):
    FORMAT, ERROR_TYPE = "npm", "application/json"

    def artifact(self, package, version, filling):
        return archives.tgz(archives.npm_files(package, version, filling))

    def document(self, package, version, artifact):
        dist = {"integrity": integrity(artifact), "shasum": hashlib.sha1(artifact).hexdigest()}
        dist["tarball"] = "http://guessed.invalid/wrongly.tgz"
        attachment = {"content_type": "application/octet-stream", "data": b64(artifact)}
        return {
            "_id": package,
            "name": package,
            "dist-tags": {"latest": version},
            "versions": {version: {"name": package, "version": version, "dist": dist}},
            "_attachments": {f"{package}-{version}.tgz": {**attachment, "length": len(artifact)}},
        }

    def upload(self, package, version, artifact):
        body = as_json(self.document(package, version, artifact))
        return Request("PUT", self.index(package), body, JSON)

    def index(self, package):
        return f"{self.base}/{package.replace('/', '%2f')}"

    def download(self, package, version):
        return f"/r/{self.key(package, version)}"

    def key(self, package, version):
        return f"{self.name}/{package}/-/{package.split('/')[-1]}-{version}.tgz"

    def listed(self, answer):
        return answer.json().get("versions", {})

    def sentence(self, answer):
        return answer.json()["error"]


class Pypi(Repository):
    FORMAT, ERROR_TYPE = "pypi", "text/plain"
    ACCEPT = {"Accept": SIMPLE_JSON}
    BOUNDARY = "a-boundary-of-these-tests"

    def artifact(self, package, version, filling):
        return archives.zipped(archives.wheel_files(package, version, filling))

    def upload(self, package, version, artifact, file=None, **other):
        fields = {":action": "file_upload", "protocol_version": "1", "metadata_version": "2.1"}
        fields.update(name=package, version=version, filetype="bdist_wheel", pyversion="py3")
        fields.update({"sha256_digest": sha256(artifact), **other})
        head = f"--{self.BOUNDARY}\r\nContent-Disposition: form-data; name="
        text = "".join(f'{head}"{name}"\r\n\r\n{value}\r\n' for name, value in fields.items())
        text += f'{head}"content"; filename="{file or archives.wheel_name(package, version)}"'
        body = f"{text}\r\n\r\n".encode() + artifact + f"\r\n--{self.BOUNDARY}--\r\n".encode()
        form = {"Content-Type": f"multipart/form-data; boundary={self.BOUNDARY}"}
        return Request("POST", f"{self.base}/legacy/", body, form)

    def index(self, package):
        return f"{self.base}/simple/{package}/"

    def download(self, package, version):
        return f"/r/{self.key(package, version)}"

    def key(self, package, version):
        return f"{self.name}/packages/{package}/{archives.wheel_name(package, version)}"

    def listed(self, answer):
        return answer.json()["versions"]

    def sentence(self, answer):
        return answer.body.decode()


class Oci(Repository):
    """The artifact is the manifest, and a version is a tag."""

    FORMAT, ERROR_TYPE = "oci", "application/json"
    BYTES = {"Content-Type": "application/octet-stream"}

    def __init__(self, store, *terms, name=None):
        super().__init__(store, *terms, name=name)
        self.base, self.blobs = f"/v2/{self.name}", {}

    def artifact(self, package, version, filling):
        manifest, blobs = archives.image(filling, version.encode())
        self.blobs[manifest] = blobs
        return manifest

    def upload(self, package, version, artifact):
        """The blobs are pushed at once, by root; if they are refused, so is the manifest."""
        for blob in self.blobs.get(artifact, []):
            self.store.send(self.blob_upload(package, blob))
        return Request("PUT", self.download(package, version), artifact, {"Content-Type": MANIFEST})

    def blob_upload(self, package, blob, named=None):
        path = f"{self.base}/{package}/blobs/uploads/?digest={named or digest(blob)}"
        return Request("POST", path, blob, self.BYTES)

    def large_upload(self, package, size):
        return self.blob_upload(package, pattern(size, size))

    def blob(self, package, named):
        return f"{self.base}/{package}/blobs/{named}"

    def begin(self, package, query=""):
        """Begins an upload, and gives its location."""
        begun = self.store.ask("POST", f"{self.base}/{package}/blobs/uploads/{query}")
        return self.location(begun.expect(202))

    def location(self, answer):
        return answer.headers["Location"].removeprefix(self.store.url)

    def chunk(self, location, start, data):
        where = {"Content-Range": f"{start}-{start + len(data) - 1}", **self.BYTES}
        return Request("PATCH", location, data, where)

    def completion(self, location, named):
        return Request("PUT", f"{location}{'&' if '?' in location else '?'}digest={named}")

    def index(self, package):
        return f"{self.base}/{package}/tags/list"

    def download(self, package, version):
        return f"{self.base}/{package}/manifests/{version}"

    def key(self, package, version):
        return f"{self.name}/{package}/manifests/{version}"

    def listed(self, answer):
        return answer.json()["tags"] or []

    def sentence(self, answer):
        error = answer.json()["errors"][0]
        assert error["code"].isupper(), answer
        return error["message"]


FORMATS = [Files, Cargo, Npm, Pypi, Oci]


def for_each_format(test):
    """Runs a test once with a new repository of each format, in which nothing is replaced."""

    def run(case):
        for kind in FORMATS:
            with case.subTest(kind.FORMAT):
                test(case, kind(case.store, "--replace", "false"))

    return run
