"""Nodes that are killed, stopped, frozen or cut off while clients work.

`Failover`, `Transfers` and `CutOff` are short. `FullLoad` has 32 clients and outages of 20 to 30 s;
`FAILURES_CALLS` sets how many calls it makes at least (default 100,000).
"""

import itertools
import os
import random
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from botocore.exceptions import BotoCoreError, ClientError
from namespaces import Switch
from nodes import Balancer, Cluster, Request, wait

# isort: split
from store import Wire

BUCKET = "photos"
SMALL, LARGE = 4_096, 300_000
FAILOVER_SECONDS = 5


def content(key, size):
    return random.Random(key).randbytes(size)


def put(node, key, body):
    return node.signed(Request("PUT", f"/{BUCKET}/{key}", body))


def get(node, key):
    return node.signed(Request("GET", f"/{BUCKET}/{key}"))


def presigned(node, operation, key):
    s3 = node.s3(signature_version="s3v4")
    url = s3.generate_presigned_url(operation, {"Bucket": BUCKET, "Key": key})
    return url.removeprefix(node.url)


def prepare(cluster):
    cluster.announce("is offline", "share a device")
    cluster.nodes[0].signed(Request("PUT", f"/{BUCKET}")).expect(200)


def others(cluster, node):
    return [other for other in cluster.nodes if other is not node]


def is_away(node, observer):
    rows = observer.status()["nodes"]
    return any(row["address"] == node.address and row["state"] == "away" for row in rows)


def stored(cluster):
    return sum(row["stored"] for row in cluster.nodes[0].status()["nodes"])


class Failure(NamedTuple):
    began: float
    ended: float
    error: Exception


class Clients:
    """Each puts objects and reads them back, until the block is left."""

    def __init__(self, name, s3, count, pause=0.0, sizes=(SMALL,) * 7 + (LARGE,)):
        self.name, self.s3, self.count, self.pause, self.sizes = name, s3, count, pause, sizes
        self.acknowledged, self.failures, self.stopped = {}, [], threading.Event()

    def calls(self):
        return 2 * len(self.acknowledged)

    def work(self, client):
        for number in itertools.count():
            key, began = f"{self.name}-{client}-{number}", time.monotonic()
            body = content(key, self.sizes[(client + number) % len(self.sizes)])
            try:
                self.s3.put_object(Bucket=BUCKET, Key=key, Body=body)
                self.acknowledged[key] = len(body)
                assert self.read(key) == body, f"{key} has other bytes"
            except (BotoCoreError, ClientError) as error:
                self.failures.append(Failure(began, time.monotonic(), error))
            if self.stopped.wait(self.pause):
                return

    def read(self, key):
        return self.s3.get_object(Bucket=BUCKET, Key=key)["Body"].read()

    def verify(self, nodes):
        def check(node):
            for key, size in self.acknowledged.items():
                assert get(node, key).expect(200).body == content(key, size), f"{key} differs"

        assert len(self.acknowledged) > self.count, "the clients made no progress"
        with ThreadPoolExecutor() as pool:
            list(pool.map(check, nodes))

    def __enter__(self):
        self.pool = ThreadPoolExecutor(self.count)
        self.results = self.pool.map(self.work, range(self.count))
        return self

    def __exit__(self, *_):
        self.stopped.set()
        self.pool.shutdown()
        list(self.results)


class Outages(unittest.TestCase):
    """The steps that the short and the long tests share."""

    CLIENTS, PAUSE = 2, 0.5

    def setUp(self):
        self.cluster = self.enterContext(Cluster(3))
        prepare(self.cluster)
        self.balancer = self.enterContext(Balancer(self.cluster.nodes))

    def clients(self, name, retries, **options):
        return Clients(name, self.balancer.s3(retries=retries), self.CLIENTS, self.PAUSE, **options)

    def assert_failover(self, node, since):
        for survivor in others(self.cluster, node):
            put(survivor, "probe", content(since, LARGE)).expect(200)
            wait("it is offline", lambda survivor=survivor: is_away(node, survivor))
        self.assertLess(time.monotonic() - since, FAILOVER_SECONDS)

    def kill_in_turn(self, seconds, calls=0):
        kills = []
        with self.clients("retrying", True) as retrying, self.clients("once", False) as once:
            for node in [self.cluster.leader(), *self.cluster.followers()]:
                kills.append(time.monotonic())
                node.kill()
                self.assert_failover(node, kills[-1])
                time.sleep(max(0, kills[-1] + seconds - time.monotonic()))
                self.cluster.start()
            wait("enough calls are made", lambda: retrying.calls() + once.calls() >= calls, 3600)
        # boto3 cannot retry a download whose body breaks off.
        broken_body = ("IncompleteReadError", "ResponseStreamingError")
        unexpected = [it for it in retrying.failures if type(it.error).__name__ not in broken_body]
        self.assertEqual(unexpected, [])
        for began, ended, error in once.failures + retrying.failures:
            self.assertNotIsInstance(error, ClientError, "a surviving node failed a request")
            self.assertTrue(any(began - 1 < kill < ended for kill in kills), error)
        if calls:
            for clients in (retrying, once):
                print(f"{clients.name}: {len(clients.failures)} of {clients.calls()} calls failed")
            self.assertLess(len(once.failures), once.calls() / 1000)
        retrying.verify(self.cluster.nodes)
        once.verify(self.cluster.nodes)

    def freeze(self, node, seconds):
        put(node, "probe", b"old").expect(200)
        survivor = others(self.cluster, node)[0]
        with Clients(f"beside-{node.port}", survivor.s3(), self.CLIENTS, self.PAUSE) as clients:
            node.freeze()
            since = time.monotonic()
            self.assert_failover(node, since)
            # The node finds this request when it wakes up, before it knows what it has missed.
            waiting = Wire(node.port, Request("GET", presigned(node, "get_object", "probe")))
            time.sleep(max(0, since + seconds - time.monotonic()))
            node.thaw()
            response = waiting.answer().expect(200, 503)
            self.assertTrue(response.status == 503 or response.body == content(since, LARGE))
            self.cluster.wait_healthy()
        self.assertEqual(clients.failures, [])
        clients.verify(self.cluster.nodes)

    def stop_in_turn(self, nodes, seconds):
        for number in range(4):
            put(nodes[0], f"older-{number}", content(number, LARGE)).expect(200)
        # Only small objects: a large one that is written on two nodes is coded again later.
        with self.clients("once", False, sizes=[SMALL]) as clients:
            for node in nodes:
                node.stop()
                time.sleep(seconds)
                self.cluster.start()
        self.assertEqual(clients.failures, [])
        for node in self.cluster.nodes:
            self.assertNotIn("shards were moved", node.log())
        clients.verify(self.cluster.nodes)


class Failover(Outages):
    def test_each_node_is_killed(self):
        self.kill_in_turn(seconds=0)

    def test_a_node_is_stopped_and_the_leader_is_frozen(self):
        self.stop_in_turn(self.cluster.followers()[:1], seconds=2)
        self.freeze(self.cluster.leader(), seconds=0)


class Pause(unittest.TestCase):
    def test_a_leader_that_wakes_up_does_not_take_the_others_for_offline(self):
        with Cluster(3) as cluster:
            prepare(cluster)
            leader, followers = cluster.leader(), cluster.followers()
            # More than the buffers of its connection hold, so that it goes on after the pause.
            body = content("film", 32 << 20)
            put(leader, "film", body).expect(200)
            download = leader.s3().get_object(Bucket=BUCKET, Key="film")["Body"]
            known = len(leader.log())
            leader.freeze()
            wait("it is offline", lambda: all(is_away(leader, it) for it in followers))
            # The others are slow to respond, as under load, but for less than makes them offline.
            for node in followers:
                node.freeze()
            leader.thaw()
            late = threading.Timer(1.8, lambda: [node.thaw() for node in followers])
            late.start()
            try:
                time.sleep(0.6)
                self.assertTrue(download.read() == body)
            finally:
                late.join()
            cluster.wait_healthy()
            self.assertNotIn("a node is offline", leader.log()[known:])


class FullLoad(Outages):
    CLIENTS, PAUSE = 16, 0

    def test_each_node_is_killed(self):
        self.kill_in_turn(seconds=20, calls=int(os.environ.get("FAILURES_CALLS", "100000")))

    def test_each_node_is_stopped(self):
        # Paced, so that the nodes do not fill so unevenly that shards move for balance.
        self.CLIENTS, self.PAUSE = 32, 1
        self.stop_in_turn(self.cluster.nodes, seconds=20)

    def test_the_leader_and_a_follower_are_frozen(self):
        self.PAUSE = 0.5
        self.freeze(self.cluster.leader(), seconds=30)
        self.freeze(self.cluster.followers()[0], seconds=30)


class Transfers(unittest.TestCase):
    """Requests that are under way when a node with some of their shards dies."""

    DRIVES = 1
    BODY = content("film", (12 << 20) + 77)

    def begin_upload(self, node, key):
        upload = Wire(node.port, Request("PUT", presigned(node, "put_object", key), self.BODY))
        return upload.send(self.BODY[:-1000])

    def test_transfers_outlive_a_node_and_leave_nothing_behind(self):
        with Cluster(3, drives=self.DRIVES) as cluster:
            prepare(cluster)
            node, (first, second) = cluster.leader(), cluster.followers()
            aborted = self.begin_upload(node, "aborted")
            upload = self.begin_upload(node, "film")
            first.kill()
            first.start()
            aborted.socket.close()
            upload.send(self.BODY[-1000:]).answer().expect(200)

            # From here on, the object is readable only if the restarted node has got its shard.
            download = first.s3().get_object(Bucket=BUCKET, Key="film")["Body"]
            start = download.read(1000)
            second.kill()
            self.assertTrue(start + download.read() == self.BODY)
            for low, high in [(0, 0), (131_000, 132_000), (70_001, 900_000), (12 << 20, 13 << 20)]:
                request = Request("GET", f"/{BUCKET}/film", b"", {"Range": f"bytes={low}-{high}"})
                self.assertTrue(node.signed(request).expect(206).body == self.BODY[low : high + 1])

            cluster.start()
            expected = 1.5 * len(self.BODY)
            wait("only its shards are left", lambda: 0 <= stored(cluster) - expected < 1000, 60)


class TransfersOnSeveralDrives(Transfers):
    DRIVES = 2


class CutOff(unittest.TestCase):
    def cut_off(self, choose):
        with Switch() as switch, Cluster(3, start=False) as cluster:
            switch.connect(cluster.nodes)
            cluster.start()
            prepare(cluster)
            node = choose(cluster)
            survivor = others(cluster, node)[0]
            put(node, "note", b"old").expect(200)

            switch.cut(node)
            since = time.monotonic()
            with ThreadPoolExecutor() as pool:
                rejected = [pool.submit(get, node, "note"), pool.submit(put, node, "lost", b"x")]
                overwritten = pool.submit(put, survivor, "note", b"new")
                wait("it is not ready", lambda: not node.is_ready(), FAILOVER_SECONDS)
                overwritten.result().expect(200)
                late = pool.submit(get, node, "note")
                put(survivor, "film", content("film", LARGE)).expect(200)
                self.assertEqual([response.result().status for response in rejected], [503, 503])
                self.assertLess(time.monotonic() - since, 15)
                late.result().expect(503)

            # The two directions of a link recover one after the other.
            cluster.announce("cannot reach")
            switch.repair(node)
            cluster.wait_healthy()
            self.assertEqual(get(node, "note").expect(200).body, b"new")
            self.assertTrue(get(node, "film").expect(200).body == content("film", LARGE))
            get(node, "lost").expect(404)
            put(node, "note", b"newer").expect(200)

    def test_the_leader(self):
        self.cut_off(Cluster.leader)

    def test_a_follower(self):
        self.cut_off(lambda cluster: cluster.followers()[0])


if __name__ == "__main__":
    unittest.main()
