"""aws-cli through the samples in deploy/. Only names, ports and certificates are changed."""

import gzip
import json
import re
import socket
import ssl
import urllib.error

from common import (ACCESS, COFFER, ROOT, SECRET, Case, blocks, certificate, free_port, get, needs,
                    peak_memory, replaced, run, until)

LARGEST = 5 << 30


class Proxy:
    """What both have to do."""

    def setUp(self):
        super().setUp()
        self.ports = free_port(), free_port()
        self.names = {f"{name}.example.com": f"localhost:{port}" for name, port in zip(("s3", "console"), self.ports)}
        self.url, self.console_url = (f"https://{name}" for name in self.names.values())
        [settings] = blocks("docs/operations/proxy.md", "toml")
        (self.folder / "coffer.toml").write_text(replaced(settings, {f"//{old}": f"//{new}" for old, new in self.names.items()}))
        self.cert = self.folder / "cert.pem"
        certificate(self.cert, self.folder / "key.pem")
        self.trust = ssl.create_default_context(cafile=self.cert)
        self.serve()
        sample = (ROOT / "deploy" / self.sample).read_text()
        command = self.configure(replaced(sample, {"127.0.0.1:9000": self.s3, "127.0.0.1:9001": self.console}))
        # A proxy that buffers a body in a file fails at this size.
        self.proxy = self.start("prlimit", f"--fsize={1 << 20}", *command, env={"HOME": str(self.folder)})
        until(lambda: get(f"{self.url}/-/ready", context=self.trust))
        self.through("s3", "mb", "s3://first")

    def through(self, *words, **more):
        return self.aws(self.url, "--ca-bundle", self.cert, *words, **more)

    def object(self, verb, key, *words, **more):
        return self.through("s3api", f"{verb}-object", "--bucket", "first", "--key", key, *words, **more)

    def test_signatures_hold_and_nothing_is_changed(self):
        body = gzip.compress(b"text " * 1000)
        (self.folder / "body").write_bytes(body)
        key, metadata = "a//b/../c d+e%2F?#&=ü", {"my_name": "x", "a.b": "y" * 1500}
        self.object("put", key, "--body", "body", "--metadata", json.dumps(metadata),
                    "--content-encoding", "gzip", "--content-type", "text/html")
        found = json.loads(self.object("get", key, "back"))["Metadata"]
        self.assertEqual({name.lower(): value for name, value in found.items()}, metadata)
        self.assertIn(key, self.through("s3", "ls", "--recursive", "s3://first"))
        link = self.through("s3", "presign", f"s3://first/{key}").strip()
        run("curl", "-fsS", "--path-as-is", "--cacert", self.cert, "-o", self.folder / "linked", link)
        for name in ("back", "linked"):
            self.assertEqual((self.folder / name).read_bytes(), body, name)
        refused = self.object("put", "k", "--body", "body", secret="another-secret", code=255)
        self.assertIn("SignatureDoesNotMatch", refused)

    def test_the_largest_body_passes_through(self):
        with open(self.folder / "body", "wb") as body:
            body.truncate(LARGEST)
        said = self.object("put", "large", "--body", "body", "--debug")
        self.assertIn("100 Continue response seen", said)
        # aws-cli compares the checksum of what it reads with that of what it has sent.
        read = json.loads(self.object("get", "large", "/dev/null", "--checksum-mode", "ENABLED"))
        self.assertEqual(read["ContentLength"], LARGEST)
        self.assertEqual(read["ETag"], '"ec4bcc8776ea04479b786e063a9ace45"')
        self.assertLess(peak_memory(self.proxy.pid), 200 << 20)

    def test_a_refusal_does_not_wait_for_the_body(self):
        plain = socket.create_connection(("127.0.0.1", self.ports[0]), timeout=20)
        with self.trust.wrap_socket(plain, server_hostname="localhost") as connection:
            connection.sendall(f"PUT /first/k HTTP/1.1\r\nHost: localhost:{self.ports[0]}\r\n"
                               f"Content-Length: {LARGEST}\r\nExpect: 100-continue\r\n\r\n".encode())
            with connection.makefile() as lines:
                statuses = (line.split()[1] for line in lines if line.startswith("HTTP/"))
                self.assertEqual([next(statuses) for _ in self.refusal], self.refusal)

    def test_the_console_is_published_and_the_metrics_are_not(self):
        self.assertIn("<html", get(self.console_url, context=self.trust))
        key = {"COFFER_ACCESS_KEY": ACCESS, "COFFER_SECRET_KEY": SECRET}
        self.assertIn("bucket/first", run(COFFER, "audit", "list", "--endpoint", self.console_url, "--ca", self.cert, env=key))
        self.assertIn("S3 uploads", run(COFFER, "doctor", "--endpoint", self.console_url, "--ca", self.cert, env=key))
        for url in (f"{self.url}/-/metrics", f"{self.console_url}/metrics", f"{self.console_url}/healthz"):
            self.assertRaisesRegex(urllib.error.HTTPError, "404", get, url, context=self.trust)


@needs("nginx")
class Nginx(Proxy, Case):
    sample, refusal = "nginx.conf", ["100", "403"]

    def test_a_host_name_below_the_domain_names_a_bucket(self):
        answer = run("curl", "-sS", "--cacert", self.cert, "--aws-sigv4", "aws:amz:us-east-1:s3",
                     "--user", f"{ACCESS}:{SECRET}", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                     "-H", "Host: missing.s3.example.com", f"{self.url}/first")
        self.assertIn("NoSuchBucket", answer)

    def configure(self, sample):
        for port in self.ports:
            sample = sample.replace("listen 443", f"listen 127.0.0.1:{port}", 1)
        paths = "".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (self.folder / "nginx.conf").write_text(
            "user root; daemon off; master_process off; pid pid; events {}\n"
            f"http {{ access_log off; gzip on; {paths}\n{replaced(sample, {'/etc/ssl/coffer': self.folder})} }}"
        )
        return "nginx", "-p", self.folder, "-c", "nginx.conf", "-e", "stderr"


@needs("caddy")
class Caddy(Proxy, Case):
    sample, refusal = "Caddyfile", ["403"]

    def configure(self, sample):
        sample = re.sub(r"(localhost:\d+ \{)", r"\1\ntls cert.pem key.pem\nbind 127.0.0.1", replaced(sample, self.names))
        (self.folder / "Caddyfile").write_text("{\nadmin off\nauto_https off\n}\n" + sample)
        return "caddy", "run"
