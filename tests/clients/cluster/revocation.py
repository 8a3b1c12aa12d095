"""Revocations and limits hold through every node, also in running requests and after failures."""

import http.client
import json
import socket
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import urlsplit

from nodes import ROOT, Cluster, Key, Request, wait

# isort: split
from archives import pattern
from declarative_upstreams import UpstreamCase
from mock_upstream import hang
from rotation import Browser
from store import Wire

FILE = Request("GET", "/photos/file")
CONSOLE = {"x-coffer-console": "1"}


def post(node, path, fields):
    body = json.dumps(fields).encode()
    return Wire(node.management, Request("POST", path, body, CONSOLE)).send(body).answer()


def share(node, key=ROOT, /, **terms):
    """The path of a new share link."""
    created = node.manage("POST", "buckets/photos/shares", terms, key).expect(201)
    return urlsplit(created.json()["url"]).path


def begin_download(node, path):
    """A response whose body waits on the server until it is read."""
    with node.begin(Request("GET", path), key=None).socket as connection:
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 17)
        response = http.client.HTTPResponse(connection)
    response.begin()
    assert response.status == 200, response.status
    return response


class ClusterCase(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(3))
        self.cluster.announce("is offline", "leader")
        self.nodes, self.leader = self.cluster.nodes, self.cluster.leader()
        self.follower, self.other = self.cluster.followers()
        self.leader.signed(Request("PUT", "/photos")).expect(200)
        self.leader.signed(Request("PUT", FILE.path, b"content")).expect(200)

    def replace_leader(self):
        self.leader.freeze()
        self.cluster.leader(among=[self.follower, self.other])
        self.leader.thaw()
        self.leader.signed(FILE).expect(200)


class RunningRequests(ClusterCase):
    def test_a_key_that_is_deleted_during_the_body_counts_as_deleted(self):
        key = self.leader.key()
        headers = CONSOLE | {"Cookie": Browser(self.leader, *key).cookie, "Expect": "100-continue"}
        body = json.dumps({"node": "nobody"}).encode()
        wire = Wire(self.follower.management, Request("POST", "/api/v1/nodes/drain", body, headers))
        self.assertEqual(wire.socket.recv(12, socket.MSG_PEEK), b"HTTP/1.1 100")
        self.leader.manage("DELETE", f"access-keys/{key.access}").expect(204)
        wire.send(body).answer().expect(401)

    def test_a_zip_on_a_former_leader_ends_with_its_key(self):
        self.cluster.announce("the response was cut off")
        # Larger than the socket buffers.
        self.leader.signed(Request("PUT", "/photos/all/a", pattern(1, 12 << 20))).expect(200)
        self.leader.signed(Request("PUT", "/photos/all/b", b"confidential")).expect(200)
        key = self.leader.key()
        link = share(self.leader, key, kind="folder", key="all/")
        with begin_download(self.leader, f"{link}?zip") as response:
            self.replace_leader()
            self.other.manage("DELETE", f"access-keys/{key.access}").expect(204)
            # No request may go to the former leader, since that would reload its keys.
            time.sleep(2)
            with self.assertRaises(http.client.IncompleteRead) as ended:
                response.read()
        self.assertGreater(len(ended.exception.partial), 11 << 20)
        self.assertFalse(b"confidential" in ended.exception.partial)


class AbandonedRequests(UpstreamCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(3))
        cls.store = cls.cluster.leader()
        cls.default = json.loads(cls.store.registry("schema", "default"))

    def test_a_request_ends_when_its_client_leaves(self):
        ended = threading.Semaphore(0)

        def hang_and_report(handler):
            hang(handler)
            ended.release()

        mock = self.mock(hang_and_report)
        repository = self.proxy(mock.url, timeouts_ms={"connect": 10_000, "read": 50_000})
        for node in [self.store, *self.cluster.followers()]:
            mock.seen.clear()
            with node.begin(Request("GET", f"{repository.base}/status")).socket:
                wait("the upstream is called", lambda: mock.seen)
            self.assertTrue(ended.acquire(timeout=10), f"on the leader: {node is self.store}")


class Failures(ClusterCase):
    def test_one_time_links_and_wrong_passwords_are_counted_once(self):
        secret = urlsplit(self.other.manage("POST", "signin-links").json()["url"]).fragment
        link = share(self.other, kind="file", key="file", maxDownloads=1)

        def statuses(send):
            with ThreadPoolExecutor(3) as pool:
                return sorted(response.status for response in pool.map(send, self.nodes * 4))

        def sign_in(node):
            return post(node, "/api/v1/session/link", {"secret": secret})

        def guess(node):
            return post(node, "/api/v1/session", {"name": "ben", "password": "a wrong guess"})

        def download(node):
            return node.ask("GET", link, key=None)

        self.assertEqual(statuses(guess), [401] * 10 + [429] * 2)
        self.assertEqual(statuses(sign_in), [200] + [401] * 11)
        self.assertEqual(statuses(download), [200] + [410] * 11)
        self.replace_leader()
        self.assertEqual(statuses(sign_in), [401] * 12)
        self.assertEqual(statuses(download), [410] * 12)

    def test_what_a_node_has_missed_counts_after_its_snapshot(self):
        self.cluster.announce("consensus", "snapshot")
        s3, node = self.leader.s3(), self.follower
        key, browser = self.leader.key(), Browser(node)
        self.leader.manage("POST", "kms/keys", {"name": "payroll"}).expect(201)
        s3.create_bucket(Bucket="locked", ObjectLockEnabledForBucket=True)
        encryption = {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "payroll"}
        version = s3.put_object(Bucket="locked", Key="file", Body=b"x", **encryption)["VersionId"]
        node.signed(Request("GET", "/locked/file"), key).expect(200)
        node.kill()
        [consensus_log] = Path(node.drives[0]).rglob("consensus.redb")
        consensus_log.unlink()

        self.leader.manage("DELETE", f"access-keys/{key.access}").expect(204)
        browser.send(self.leader, "DELETE", "/api/v1/session").expect(204)
        s3.put_object_legal_hold(Bucket="locked", Key="file", LegalHold={"Status": "ON"})
        self.leader.manage("POST", "kms/keys/payroll/disable").expect(200)
        node.new_log()
        node.launch()
        wait("it listens", lambda: "listening for other nodes" in node.new_log())
        wait("it serves", lambda: node.signed(FILE, key).expect(403, 503).status == 403, 60)
        browser.send(node, "GET", f"/s3{FILE.path}").expect(401)
        node.signed(Request("GET", "/locked/file")).expect(400)
        node.signed(Request("DELETE", f"/locked/file?versionId={version}")).expect(403)

    def test_a_node_without_a_leader_does_not_end_a_session_that_it_has_missed(self):
        self.follower.kill()
        browser = Browser(self.leader)
        self.leader.kill()
        self.other.kill()
        self.follower.new_log()
        self.follower.launch()
        wait("it listens", lambda: "listening for other nodes" in self.follower.new_log())
        wait("it has started", self.follower.status)
        browser.send(self.follower, "GET", "/api/v1/me").expect(503)
        self.follower.manage("GET", "nodes", key=None).expect(401)

    def test_a_root_key_that_a_dead_node_holds_back_is_reported(self):
        self.cluster.announce("root key")
        new = Key("NEWROOTACCESSKEY", "a-new-secret-that-only-this-test-knows-0")
        for node in self.nodes:
            node.kill()
            node.environment["COFFER_ROOT_ACCESS_KEY"] = new.access
            node.environment["COFFER_ROOT_SECRET_KEY"] = new.secret
        self.leader.launch()
        self.other.start()
        self.other.signed(FILE).expect(200)
        wait("it warns", lambda: "the previous ones stay valid" in self.other.log())
        self.follower.start()
        wait("the new key works", lambda: self.other.signed(FILE, new).status == 200)
        self.other.signed(FILE).expect(403)


if __name__ == "__main__":
    unittest.main()
