"""Pebble, a test ACME server, with a name server that resolves every name to 127.0.0.1."""

import http.client
import json
import os
import socket
import ssl
import subprocess
from contextlib import closing
from pathlib import Path

from nodes import free_port, wait


class Connection(http.client.HTTPConnection):
    """HTTPS to a loopback port under any name. Without `ca_file`, any certificate is accepted."""

    def __init__(self, name, port, ca_file=None):
        super().__init__(name, port)
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        if ca_file:
            self.context.load_verify_locations(ca_file)
        else:
            self.context.check_hostname = False
            self.context.verify_mode = ssl.CERT_NONE

    def connect(self):
        plain = socket.create_connection(("127.0.0.1", self.port), 30)
        self.sock = self.context.wrap_socket(plain, server_hostname=self.host)

    def get(self, path):
        self.request("GET", path)
        with self.getresponse() as response:
            return response.read().decode()


def fetch(port, path, name="127.0.0.1"):
    """The body of a response; empty while nothing listens."""
    try:
        with closing(Connection(name, port)) as connection:
            return connection.get(path)
    except ConnectionRefusedError:
        return ""


class Pebble:
    """Each start forgets all accounts, and appends a new root certificate to `roots`."""

    def __init__(self, folder):
        self.folder = Path(folder)
        self.port, self.management = free_port(), free_port()
        self.directory = f"https://127.0.0.1:{self.port}/dir"
        self.ca_file, self.roots = self.folder / "api.pem", self.folder / "roots.pem"
        self.processes = []
        command = ["openssl", "req", "-x509", "-newkey", "ec", "-nodes", "-subj", "/CN=pebble"]
        command += ["-pkeyopt", "ec_paramgen_curve:P-256", "-addext", "subjectAltName=IP:127.0.0.1"]
        command += ["-out", self.ca_file, "-keyout", "api.key"]
        subprocess.run(command, cwd=folder, check=True, capture_output=True)

    def start(self, validated_port, lifetime=3600):
        """Validates names on this port, and issues certificates for `lifetime` seconds."""
        dns = f"127.0.0.1:{free_port()}"
        flags = ["-http01=", "-https01=", "-tlsalpn01=", "-defaultIPv6="]
        self.launch("pebble-challtestsrv", f"-dns01={dns}", "-management=127.0.0.1:0", *flags)
        config = {
            "listenAddress": f"127.0.0.1:{self.port}",
            "managementListenAddress": f"127.0.0.1:{self.management}",
            "certificate": str(self.ca_file),
            "privateKey": "api.key",
            "httpPort": validated_port,
            "tlsPort": validated_port,
            "certificateValidityPeriod": lifetime,
        }
        (self.folder / "pebble.json").write_text(json.dumps({"pebble": config}))
        self.launch("pebble", "-config=pebble.json", f"-dnsserver={dns}")
        wait("pebble listens", lambda: fetch(self.port, "/dir"))
        with self.roots.open("a") as roots:
            roots.write(wait("pebble has a root", lambda: fetch(self.management, "/roots/0")))

    def launch(self, *command):
        environment = {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0"}
        environment["PATH"] = os.environ["PATH"]
        with (self.folder / "pebble.log").open("a") as log:
            self.processes.append(
                subprocess.Popen(command, cwd=self.folder, env=environment, stdout=log, stderr=log)
            )

    def stop(self):
        for process in self.processes:
            process.kill()
            process.wait()

    def issued(self):
        return (self.folder / "pebble.log").read_text().count("Issued certificate serial")
