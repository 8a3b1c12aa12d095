"""The server that `generate.py` writes to, and the record of what it must return later."""

import hashlib
import http.server
import json
import pathlib
import re
import signal
import subprocess
import urllib.parse

import archives
from store import COFFER, ROOT, Request, Store, Wire, free_port, until

# Drives and backups record their paths, so this one is the same on every machine.
DIRECTORY = pathlib.Path("/tmp/coffer-fixture")
# Nodes record their addresses, and try them when a test starts the cluster on other ports. So
# these are below the ports that tests use.
PEERS = ["127.0.0.1:7611", "127.0.0.1:7612", "127.0.0.1:7613"]
# Likewise for targets and upstreams. Only `generate.py` listens there.
PORTS = {"s3": 7621, "webhook": 7622, "upstream": 7623, "unused": 7624, "tier": 7625}
# The sites of a pair record each other's address, and `sites.rs` starts them there again.
PORTS |= {"primary": 7626, "standby": 7627}


def listen_at(name):
    """A `server_bind` that gives a mock server one of `PORTS` in place of a free one."""

    def server_bind(server):
        server.server_address = ("127.0.0.1", PORTS[name])
        http.server.HTTPServer.server_bind(server)

    return server_bind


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

    def __init__(self, drives, settings):
        self.environment = {}
        self.folder = str(DIRECTORY)
        self.drives = [f"{DIRECTORY}/drive-{number}" for number in range(drives)]
        self.management = free_port()
        self.listen_at(free_port())
        self.log_read, self.process = 0, None
        self.expected = {"drives": drives, "requests": [], "uploads": []}
        if settings:
            self.expected["settings"] = settings
        self.configure(f'segment_size = "4 MiB"\n{settings}')

    def listen_at(self, port):
        self.port, self.host = port, f"127.0.0.1:{port}"
        self.url = f"http://{self.host}"

    def total(self, metric):
        return self.metric(metric)

    def call(self, method, path, body=b"", headers=None):
        return self.signed(Request(method, path, body, headers or {})).expect(200, 204)

    def expect(self, path, port="s3", status=200, **checks):
        self.expected["requests"].append({"port": port, "path": path, "status": status, **checks})

    def expect_write(self, request, status, port="s3", **checks):
        """A write that is only recorded. If it is accepted, the test sends it once, at its end."""
        sent = {"method": request.method, "send": request.headers, "body": request.body.hex()}
        expected = {"port": port, "path": request.path, "status": status, **sent, **checks}
        self.expected.setdefault("writes" if status < 300 else "requests", []).append(expected)

    def expect_afterwards(self, path, port="s3", status=200, **checks):
        """A read that shows the effect of the accepted writes so far."""
        expected = {"port": port, "path": path, "status": status, **checks}
        self.expected["writes"].append(expected)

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


class SampleCluster(SampleStore):
    """One node on each drive. Requests go to the first."""

    def start(self):
        key = DIRECTORY / "cluster.key"
        key.touch(0o600)
        key.write_text(hashlib.sha256(b"the key of a sample cluster").hexdigest() + "\n")
        self.nodes, self.management_ports = [], []
        for drive, address in zip(self.drives, PEERS, strict=True):
            ports = (free_port(), free_port()) if self.nodes else (self.port, self.management)
            self.management_ports.append(ports[1])
            environment = {
                "COFFER_ROOT_ACCESS_KEY": ROOT.access,
                "COFFER_ROOT_SECRET_KEY": ROOT.secret,
                "COFFER_S3_LISTEN": f"127.0.0.1:{ports[0]}",
                "COFFER_MANAGEMENT_LISTEN": f"127.0.0.1:{ports[1]}",
                "COFFER_CLUSTER_LISTEN": address,
                "COFFER_CLUSTER_PEERS": ",".join(PEERS),
                "COFFER_CLUSTER_KEY_FILE": str(key),
            }
            with open(DIRECTORY / "log", "ab") as log:
                streams = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
                command = [COFFER, "serve", drive]
                self.nodes.append(
                    subprocess.Popen(command, cwd=DIRECTORY, env=environment, **streams)
                )
        self.process = self.nodes[0]
        until("the cluster is healthy", self.is_healthy, 120)

    def total(self, metric):
        pages = (Wire(port, Request("GET", "/metrics")).answer() for port in self.management_ports)
        pattern = rf"(?m)^coffer_{metric} (\d+)$"
        return sum(int(re.search(pattern, page.body.decode())[1]) for page in pages)

    def is_healthy(self):
        return self.is_ready() and self.manage("GET", "nodes").json().get("healthy")

    def stop(self):
        for node in self.nodes:
            node.terminate()
        assert [node.wait(120) for node in self.nodes] == [0, 0, 0], self.new_log()

    def kill(self):
        # All are frozen first, so that none records the end of another.
        for number in (signal.SIGSTOP, signal.SIGKILL):
            for node in self.nodes:
                node.send_signal(number)
        for node in self.nodes:
            node.wait()
