"""A released store grows into a cluster, shrinks again, and loses its first node.

`OBJECTS` is the number of objects that are added to the sample first. `OLD_COFFER` may name the
binary of that release, which then writes them.
"""

import hashlib
import itertools
import json
import os
import random
import re
import subprocess
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

from nodes import COFFER, ROOT, Cluster, Key, Request, wait

SAMPLE = Path(__file__).resolve().parents[2] / "tests/released/stores/16bd9b5-erasure-coded"
OBJECTS = int(os.environ.get("OBJECTS", "10000"))
LIMIT = 600


def body(number):
    """Most are stored as copies, and some are erasure-coded."""
    return random.Random(number).randbytes(300_000 + number if number % 100 == 0 else 1000)


def put(node, bucket, number):
    node.signed(Request("PUT", f"/{bucket}/{number}", body(number))).expect(200)


def verify(nodes, bucket, numbers):
    def get(number):
        response = nodes[number % len(nodes)].signed(Request("GET", f"/{bucket}/{number}"))
        assert response.expect(200).body == body(number), f"the bytes of {bucket}/{number}"

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(get, numbers))


def versions(node):
    pages = node.s3().get_paginator("list_object_versions").paginate(Bucket="grown")
    return [version for page in pages for version in page["Versions"]]


def counters(node):
    return node.manage("GET", "buckets/grown").expect(200).json()


@contextmanager
def load(node):
    """Writes in the background. Yields the numbers of the objects that were acknowledged."""
    client, stop, written = node.s3(retries=True), threading.Event(), []
    client.create_bucket(Bucket="load")

    def write():
        for number in itertools.count(step=25):
            client.put_object(Bucket="load", Key=str(number), Body=body(number))
            written.append(number)
            if stop.wait(0.2):
                return

    with ThreadPoolExecutor(1) as pool:
        writer = pool.submit(write)
        try:
            yield written
        finally:
            stop.set()
        writer.result()


class Growth(unittest.TestCase):
    def verify_sample(self, node):
        """Objects, version ids, packages and the keys of users are as the release left them."""
        for expected in json.loads(SAMPLE.with_suffix(".json").read_text())["requests"]:
            path, key = expected["path"], Key(**expected.get("key", ROOT._asdict()))
            request = Request("GET", path, headers=expected.get("send", {}))
            if expected["port"] == "management":
                response = node.manage("GET", path.removeprefix("/api/v1/"), key=key)
            elif expected["port"] == "registry":
                response = node.send(request, key)
            else:
                response = node.signed(request, key)
            self.assertEqual(response.status, expected["status"], f"{path}: {response}")
            for name, value in expected.get("headers", {}).items():
                self.assertEqual(response.headers[name], value, path)
            if sha256 := expected.get("sha256"):
                self.assertEqual(hashlib.sha256(response.body).hexdigest(), sha256, path)
            # The list of buckets has grown.
            for name, values in expected.get("elements", {}).items() if path != "/" else []:
                found = re.findall(f"<{name}>(.*?)</{name}>", response.body.decode())
                self.assertEqual(found, values, path)

    def serve_alone(self, first):
        subprocess.run(["tar", "-xJf", f"{SAMPLE}.tar.xz", "-C", first.folder], check=True)
        first.drives = [f"{first.folder}/drive-{number}" for number in range(4)]
        first.peers, first.binary = [], os.environ.get("OLD_COFFER", COFFER)
        first.start()
        client = first.s3()
        client.create_bucket(Bucket="grown")
        client.put_bucket_versioning(Bucket="grown", VersioningConfiguration={"Status": "Enabled"})
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda number: put(first, "grown", number), range(OBJECTS)))
        first.stop()
        first.binary = COFFER
        first.start()
        self.verify_sample(first)

    def settle(self, cluster, size):
        def is_settled(node):
            status = node.status()
            return status and status["healthy"] and len(status["nodes"]) == size

        wait(f"{size} nodes are healthy", lambda: all(map(is_settled, cluster.running())), LIMIT)

    def test_one_machine_grows_to_five_and_outlives_it(self):
        with Cluster(3, start=False) as cluster:
            cluster.announce("the clock is", "is offline", "waiting for", "share a device")
            first, second, third = cluster.nodes
            self.serve_alone(first)
            versions_before, counters_before = versions(first), counters(first)
            self.assertEqual(len(versions_before), OBJECTS)

            second.launch()
            third.launch()
            first.stop()
            first.peers = cluster.peers
            first.start()
            self.settle(cluster, 3)
            self.assertEqual(second.status()["tolerates"], 1)
            self.verify_sample(third)

            with load(second) as written:
                cluster.add()
                cluster.add()
                self.settle(cluster, 5)
                second.coffer("node", "drain", third.address)
                self.assertEqual(third.exit_code(), 0)
                self.settle(cluster, 4)

            first.kill()
            cluster.leader()
            wait("it is offline", lambda: "away" in [n["state"] for n in second.status()["nodes"]])
            self.verify_sample(second)
            second.coffer("node", "remove", first.address, "--yes")
            self.settle(cluster, 3)

            for node in cluster.running():
                self.assertEqual(node.status()["tolerates"], 1)
                self.assertEqual(counters(node), counters_before)
                self.verify_sample(node)
            self.assertEqual(versions(second), versions_before)

            # What `tolerates` says is true.
            cluster.followers()[0].kill()
            verify(cluster.running(), "grown", range(OBJECTS))
            verify(cluster.running(), "load", written)


if __name__ == "__main__":
    unittest.main()
