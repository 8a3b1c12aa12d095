"""Certificates by ACME, from pebble: on one node and on three, and when the authority fails."""

import json
import ssl
import threading
import time
import unittest
from contextlib import closing
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from nodes import COFFER, Cluster, Request, free_port, wait
from pebble import Connection, Pebble, fetch
from store import Wire, run

NAME, OTHER_NAME = "s3.coffer.localhost", "console.coffer.localhost"
WARNING = "cannot get a certificate"


def health(node):
    assert node.is_running(), node.log()
    return json.loads(fetch(node.management, "/healthz") or "{}")


def certificate_check(node):
    checks = {check["name"]: check["status"] for check in health(node).get("checks", [])}
    return checks.get("certificate")


def is_failing(node):
    return "coffer_acme_failing 1\n" in fetch(node.management, "/metrics")


class RateLimited(BaseHTTPRequestHandler):
    """An authority that asks for more time than the first retry would wait."""

    def do_GET(self):
        self.server.times.append(time.monotonic())
        body = b'{"type": "urn:ietf:params:acme:error:rateLimited"}'
        self.send_response(429)
        self.send_header("Retry-After", "8")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Case(unittest.TestCase):
    PEERS = 0

    def setUp(self):
        self.cluster = self.enterContext(Cluster(self.PEERS, start=False))
        self.node = self.cluster.nodes[0] if self.PEERS else self.cluster.add(start=False)
        self.pebble = Pebble(self.cluster.folder)
        self.addCleanup(self.pebble.stop)
        self.configure()

    def configure(self, **changes):
        settings = {
            "domains": [NAME],
            "directory": self.pebble.directory,
            "ca_file": str(self.pebble.ca_file),
            "accept_terms": True,
            "email": "admin@example.com",
        } | changes
        lines = [f"acme.{key} = {json.dumps(value)}\n" for key, value in settings.items()]
        for node in self.cluster.nodes:
            node.configure("".join(lines))

    def serial(self, node, name=NAME):
        """Of the certificate in use. It raises an error unless clients trust that."""
        assert node.is_running(), node.log()
        with closing(Connection(name, node.port, self.pebble.roots)) as connection:
            try:
                connection.connect()
            except ConnectionRefusedError:
                return None
            return connection.sock.getpeercert()["serialNumber"]

    def wait_for_certificate(self, node, name=NAME, after=None):
        def find():
            try:
                serial = self.serial(node, name)
            except ssl.SSLCertVerificationError:
                return None
            return serial != after and serial

        return wait("a new certificate is in use", find, 60)

    def coffer(self, *arguments):
        """Runs a command as in the server's container."""
        local = {"COFFER_DRIVES": self.node.drives[0], "COFFER_CA": str(self.pebble.roots)}
        return run([COFFER, *arguments], self.node.folder, self.node.environment | local)


class Settings(Case):
    def test_invalid_settings_are_rejected(self):
        self.node.coffer("config", "check")
        for change, message in (
            ({"domains": [f"*.{NAME}"]}, "wildcard"),
            ({"domains": ["127.0.0.1"]}, "a DNS name"),
            ({"domains": [f"https://{NAME}"]}, "a DNS name"),
            ({"domains": [f"n{number}.{NAME}" for number in range(101)]}, "over 100"),
            ({"domains": []}, "needs acme.domains"),
            ({"directory": ""}, "needs acme.directory"),
            ({"directory": self.pebble.directory.replace("https", "http")}, "https://"),
            ({"accept_terms": False}, "terms of service"),
            ({"email": "admin"}, "acme.email"),
            ({"ca_file": "missing.pem"}, "acme.ca_file"),
        ):
            self.configure(**change)
            self.assertIn(message, self.node.coffer("config", "check", code=None))
        self.configure()
        both = self.node.coffer("config", "check", "--tls-cert=a", "--tls-key=b", code=None)
        self.assertIn("not both", both)


class OneNode(Case):
    def test_a_certificate_is_issued_and_survives_a_crash(self):
        node = self.node
        self.pebble.start(node.port)
        node.launch()
        serial = self.wait_for_certificate(node)
        self.assertEqual(health(node)["state"], "serving")
        self.assertIn("Certificate expires", self.coffer("status"))
        self.assertIn("IssueCertificate", self.coffer("audit", "list", "--json"))
        self.assertIn(f"https://{NAME}:{node.management}/", self.coffer("signin"))
        self.assertIn("<html", fetch(node.management, "/", NAME))
        self.assertRegex(fetch(node.management, "/metrics"), r"expiry_timestamp_seconds \d{10}\n")
        node.kill()
        for path in filter(Path.is_file, Path(node.folder).rglob("*")):
            self.assertFalse(b"PRIVATE KEY" in path.read_bytes(), path)

        self.pebble.stop()
        node.launch()
        self.assertEqual(wait("the port is open", lambda: self.serial(node)), serial)
        node.stop()
        self.assertEqual(node.log().count("ordering a certificate"), 1)

    def test_a_restored_backup_has_the_certificate(self):
        node, backup = self.node, f"{self.node.folder}/backup"
        node.environment["COFFER_STORE_KEY"] = "5a" * 32
        self.pebble.start(node.port)
        node.launch()
        serial = self.wait_for_certificate(node)
        self.coffer("backup", "create", backup)
        node.stop()
        node.drives = [f"{node.folder}/restored"]
        run([COFFER, "restore", backup, *node.drives], node.folder, node.environment)
        node.launch()
        self.assertEqual(self.wait_for_certificate(node), serial)

    def test_http_validation_and_a_further_name(self):
        node, port = self.node, free_port()
        self.configure(http_listen=f"127.0.0.1:{port}")
        self.pebble.start(port)
        node.launch()
        self.wait_for_certificate(node)
        for path in ("/", "/-/metrics", "/.well-known/acme-challenge/"):
            Wire(port, Request("GET", path)).answer().expect(404)
        node.stop()
        self.configure(http_listen=f"127.0.0.1:{port}", domains=[NAME, OTHER_NAME.upper()])
        node.launch()
        self.assertEqual(self.wait_for_certificate(node, OTHER_NAME), self.serial(node))
        self.assertEqual(node.log().count("created an ACME account"), 1)

    def test_renewal_keeps_connections_open(self):
        self.pebble.start(self.node.management, lifetime=15)
        self.node.launch()
        first = self.wait_for_certificate(self.node)
        with closing(Connection(NAME, self.node.port, self.pebble.roots)) as connection:
            before = connection.get("/-/ready")
            self.wait_for_certificate(self.node, after=first)
            self.assertEqual(connection.get("/-/ready"), before)
            self.assertEqual(connection.sock.getpeercert()["serialNumber"], first)
        self.assertEqual(self.pebble.issued(), 2)


class Failures(Case):
    def setUp(self):
        super().setUp()
        self.cluster.announce(WARNING)

    def fails_with(self, message):
        self.node.launch()
        wait("the order fails", lambda: is_failing(self.node))
        self.assertIn(message, self.node.log())
        self.assertEqual(health(self.node)["failing_checks"], ["certificate"])
        # The command succeeds only if the server is ready.
        self.assertIn("degraded", self.coffer("health"))

    def test_a_name_that_leads_elsewhere(self):
        self.pebble.start(self.pebble.management)
        self.fails_with("urn:ietf:params:acme:error")

    def test_a_url_that_is_no_directory(self):
        self.pebble.start(self.node.port)
        self.configure(directory=f"https://127.0.0.1:{self.pebble.management}/roots/0")
        self.fails_with("JSON")

    def test_a_clock_that_is_ahead_orders_only_once(self):
        library = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)
        if not library:
            self.skipTest("needs libfaketime")
        clock = {"FAKETIME": "+2h", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
        self.node.environment |= clock | {"LD_PRELOAD": str(library)}
        self.pebble.start(self.node.port)
        self.node.launch()
        wait("a retry has failed", lambda: self.node.log().count("check the clock") > 1, 60)
        self.assertEqual(self.pebble.issued(), 1)

    def test_a_retry_waits_as_long_as_the_authority_asks(self):
        authority = self.enterContext(HTTPServer(("127.0.0.1", self.pebble.port), RateLimited))
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.pebble.ca_file, self.pebble.folder / "api.key")
        authority.socket = context.wrap_socket(authority.socket, server_side=True)
        authority.times = []
        threading.Thread(target=authority.serve_forever, daemon=True).start()
        self.addCleanup(authority.shutdown)
        self.node.launch()
        wait("the retry", lambda: len(authority.times) > 1)
        self.assertGreaterEqual(authority.times[1] - authority.times[0], 8)
        self.assertIn("the authority asks to wait until", self.node.log())

    def test_an_untrusted_authority(self):
        self.pebble.start(self.node.port)
        self.configure(ca_file=str(self.pebble.roots))
        self.fails_with("not trusted")

    def test_an_outage_of_the_authority_that_also_loses_the_account(self):
        node = self.node
        self.pebble.start(node.port, lifetime=24)
        node.launch()
        first = self.wait_for_certificate(node)
        self.pebble.stop()
        wait("the renewal fails", lambda: certificate_check(node) == "warn")
        self.assertEqual(self.serial(node), first)
        self.assertIn("cannot be renewed: cannot connect", self.coffer("status"))
        wait("the certificate expires", lambda: certificate_check(node) == "fail")
        # A restart ends the backoff.
        node.stop()
        self.pebble.start(node.port)
        node.launch()
        self.wait_for_certificate(node, after=first)
        self.assertEqual(certificate_check(node), "ok")


class ThreeNodes(Case):
    PEERS = 3

    def test_a_follower_is_validated_and_the_next_leader_renews(self):
        def leads(node):
            return "coffer_cluster_is_leader 1\n" in fetch(node.management, "/metrics")

        nodes = self.cluster.nodes
        self.cluster.announce(WARNING)
        for node in nodes:
            node.launch()
        wait("all nodes report the missing authority", lambda: all(map(is_failing, nodes)), 60)
        leader = wait("a node leads", lambda: next(filter(leads, nodes), None))
        followers = [node for node in nodes if node is not leader]
        self.pebble.start(followers[0].port, lifetime=30)
        [first] = {self.wait_for_certificate(node) for node in nodes}
        wait("the cluster is healthy", lambda: health(leader)["cluster"]["healthy"])
        for node in nodes:
            node.check_log()

        self.cluster.announce('"WARN"')
        leader.kill()
        [second] = {self.wait_for_certificate(node, after=first) for node in followers}
        leader.launch()
        self.assertEqual(self.wait_for_certificate(leader, after=first), second)
        self.assertEqual(self.pebble.issued(), 2)


if __name__ == "__main__":
    unittest.main()
