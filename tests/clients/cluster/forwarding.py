"""What a follower forwards behaves as on one node; and the settings of a cluster."""

import json
import re
import socket
import unittest
from pathlib import Path

from nodes import Cluster, Request, wait

# isort: split
from archives import pattern
from formats import Files, Pypi


class Forwarding(unittest.TestCase):
    SETTINGS = 'trusted_proxies = ["127.0.0.1"]\nlog.access = true\nlimits.idle_timeout = "3 s"\n'

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(3, settings=cls.SETTINGS)
        cls.addClassCleanup(cls.cluster.close)
        cls.follower = cls.cluster.followers()[0]
        cls.files = Files(cls.follower)

    def upload(self, package, body, **headers):
        request = self.files.upload(package, "1.0.0", body)
        return request._replace(headers=request.headers | headers)

    def test_policies_see_the_client_and_the_request_is_logged_once(self):
        condition = {
            "IpAddress": {"aws:SourceIp": "192.0.2.7"},
            "Bool": {"aws:SecureTransport": "true"},
        }
        statement = {"Effect": "Allow", "Action": "s3:*", "Resource": "*", "Condition": condition}
        text = json.dumps({"Version": "2012-10-17", "Statement": [statement]})
        self.follower.manage("POST", "policies", {"name": "office", "text": text}).expect(201)
        key = self.follower.user("ben", "office")

        def create(address, scheme):
            headers = {"X-Forwarded-For": address, "X-Forwarded-Proto": scheme}
            return self.follower.signed(Request("PUT", "/office", headers=headers), key)

        create("192.0.2.8", "https").expect(403)
        create("192.0.2.7", "http").expect(403)
        request_id = create("192.0.2.7", "https").expect(200).headers["x-amz-request-id"]

        def lines():
            logs = "".join(node.log() for node in self.cluster.nodes)
            return re.findall(r'.*"path":"/office".*"status":200.*', logs)

        [line] = map(json.loads, wait("it is logged", lines))
        self.assertEqual([line["request_id"], line["client"]], [request_id, "192.0.2.7"])

    def test_twine_gets_its_error_message_in_the_status_line(self):
        index = Pypi(self.follower)
        index.published("tool", "1.0.0")
        request = index.upload("tool", "1.0.0", index.artifact("tool", "1.0.0", b"other"))
        with self.follower.begin(request).send(request.body).socket as connection:
            self.assertIn(b"already exists", connection.recv(4096).splitlines()[0])

    def test_a_body_is_requested_only_from_a_client_that_may_send_it(self):
        request = self.upload("large", pattern(1, 5 << 20), Expect="100-continue")
        with self.follower.begin(request, key=None).socket as denied:
            self.assertEqual(denied.recv(12), b"HTTP/1.1 401")
        allowed = self.follower.begin(request)
        self.assertEqual(allowed.socket.recv(12, socket.MSG_PEEK), b"HTTP/1.1 100")
        allowed.send(request.body).answer().expect(201)
        self.assertTrue(self.files.read("large", "1.0.0").body == request.body)

    def test_an_incomplete_body_stores_nothing(self):
        chunked = {"Content-Length": None, "Transfer-Encoding": "chunked"}

        def begin(package):
            return self.follower.begin(self.upload(package, b"", **chunked)).send(b"2\r\nab\r\n")

        aborted, stalled = begin("aborted"), begin("stalled")
        begin("whole").send(b"0\r\n\r\n").answer().expect(201)
        aborted.socket.close()
        stalled.answer().expect(400)
        self.assertEqual(self.files.read("whole", "1.0.0").body, b"ab")
        for package in ["aborted", "stalled"]:
            self.files.read(package, "1.0.0").expect(404)

    def test_health_includes_the_cluster(self):
        self.cluster.wait_healthy()
        health = self.follower.ask("GET", "/-/health").expect(200).json()
        self.assertEqual(health["cluster"], {"ready": True, "healthy": True, "tolerates": 1})
        self.assertIn({"name": "cluster", "status": "ok"}, health["checks"])


class Settings(unittest.TestCase):
    def setUp(self):
        self.node = self.enterContext(Cluster(3, start=False)).nodes[0]

    def assert_rejected(self, code, text, *flags):
        self.node.launch(*flags)
        self.assertEqual(self.node.exit_code(), code)
        self.assertIn(text, self.node.new_log())
        self.assertFalse(Path(self.node.drives[0]).exists())

    def test_bad_peers(self):
        self.assert_rejected(2, "twice", "--cluster-peer", self.node.address)
        self.assert_rejected(2, "host and port", "--cluster-peer", "127.0.0.1")

    def test_bad_key_files(self):
        self.node.write_keys("a" * 64, "a-secret-with-a-typo")
        self.assert_rejected(2, "line 2 is not 64 hexadecimal digits")
        self.assertNotIn("typo", self.node.log())
        Path(self.node.key_file).unlink()
        self.assert_rejected(2, "cluster.key_file: cannot read")

    def test_a_port_that_is_in_use(self):
        with socket.socket(type=socket.SOCK_DGRAM) as taken:
            taken.bind(("127.0.0.1", int(self.node.address.split(":")[1])))
            self.assert_rejected(1, "--cluster-listen")

    def test_a_node_that_waits_for_its_peers_responds_and_stops(self):
        self.node.announced.append("waiting")
        self.node.launch()
        wait("it listens", lambda: "listening for other nodes" in self.node.log())
        for path, status in [("/-/live", 200), ("/-/ready", 503), ("/photos", 503)]:
            self.node.ask("GET", path).expect(status)
        self.node.stop()


if __name__ == "__main__":
    unittest.main()
