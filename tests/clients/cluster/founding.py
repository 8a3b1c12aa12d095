"""Founding a cluster, and the mistakes that must not lead to one."""

import os
import secrets
import unittest
from concurrent.futures import ThreadPoolExecutor

from botocore.exceptions import ClientError
from nodes import Cluster, wait


def topology(node):
    status = node.cli_json("node", "list")
    members = [(each["id"], each["address"], each["role"]) for each in status["nodes"]]
    return status["cluster"], status["epoch"], members


def is_formatted(node):
    return any(os.path.exists(f"{drive}/drive.id") for drive in node.drives)


def wait_for_log(node, text, limit=30):
    wait(f"{node.address} logs {text!r}", lambda: text in node.log(), limit)


def assert_fails(node, text):
    """The node exits with code 1 and this text."""
    before = len(node.log())
    node.announced.append(text)
    node.launch()
    assert node.exit_code(30) == 1, node.log()[before:]
    assert text in node.log()[before:], node.log()[before:]


def create_store(node):
    """Runs the node alone once, and leaves a bucket in its store."""
    peers, node.peers = node.peers, []
    node.start()
    node.s3().create_bucket(Bucket="mine")
    node.stop()
    node.peers = peers


class Founding(unittest.TestCase):
    def test_three_nodes_are_one_store_also_after_a_restart_from_files(self):
        with Cluster(start=False) as cluster:
            for node in reversed(cluster.nodes[1:]):
                node.launch()
                wait_for_log(node, "listening for other nodes")
            cluster.start()
            founded = topology(cluster.nodes[0])
            self.check_status(cluster, founded)
            clients = [node.s3() for node in cluster.nodes]
            clients[1].create_bucket(Bucket="shared")
            self.check_reads_follow_writes(clients)
            winner = self.race(clients)

            for node in cluster.nodes:
                node.kill()
            for node in cluster.nodes:
                node.configure(
                    f"[cluster]\npeers = {node.peers!r}\n"
                    f"listen = {node.address!r}\nkey_file = {node.key_file!r}\n"
                )
                node.peers = []
            cluster.start()
            self.check_status(cluster, founded)
            for node in cluster.nodes:
                body = node.s3().get_object(Bucket="shared", Key="race")["Body"]
                self.assertEqual(body.read(), winner)

    def check_status(self, cluster, expected):
        for node in cluster.nodes:
            self.assertEqual(topology(node), expected)
            status = node.status()
            by_id = {each["id"]: each for each in status["nodes"]}
            self.assertEqual(list(by_id), sorted(by_id))
            self.assertRegex(status["cluster"], "^[0-9a-f]{32}$")
            self.assertEqual(by_id[status["self"]]["address"], node.address)
            self.assertIn(status["leader"], by_id)
            self.assertEqual(status["tolerates"], 1)
            states = [(each["role"], each["state"]) for each in status["nodes"]]
            self.assertEqual(states, [("voter", "up")] * 3)

    def check_reads_follow_writes(self, clients):
        for number, size in enumerate([0, 100, 4096, 70_000, 300_000, 3 << 20]):
            key, body = f"object-{number}", os.urandom(size)
            clients[number % 3].put_object(Bucket="shared", Key=key, Body=body)
            for client in clients:
                self.assertEqual(client.list_objects_v2(Bucket="shared")["KeyCount"], number + 1)
                self.assertEqual(client.get_object(Bucket="shared", Key=key)["Body"].read(), body)

    def race(self, clients):
        def put(number):
            body = f"writer {number}".encode()
            try:
                client = clients[number % 3]
                client.put_object(Bucket="shared", Key="race", Body=body, IfNoneMatch="*")
            except ClientError as error:
                self.assertEqual(error.response["Error"]["Code"], "PreconditionFailed")
                return None
            return body

        with ThreadPoolExecutor(30) as pool:
            winners = [body for body in pool.map(put, range(30)) if body]
        self.assertEqual(len(winners), 1)
        return winners[0]

    def test_nothing_is_formatted_until_all_peers_respond_and_agree(self):
        with Cluster(start=False) as cluster:
            cluster.announce("cluster key", "still waiting")
            first, second, third = cluster.nodes
            first.launch()
            second.launch()
            wait_for_log(first, f"{third.address} (the node cannot be reached")
            # Clients that retry until the start has ended do not fill the log.
            with self.assertRaisesRegex(ClientError, "ServiceUnavailable"):
                first.s3().list_buckets()

            third.write_keys(secrets.token_hex(32))
            third.launch()
            wait_for_log(third, "give all nodes the same cluster.key_file")

            def is_rejection(line):
                return '"WARN"' in line and "key" in line and third.address in line

            wait("it is logged", lambda: any(map(is_rejection, second.log().splitlines())))
            third.kill()

            third.write_keys(cluster.key)
            third.peers = cluster.peers[::-1]
            third.launch()
            wait_for_log(first, f"{third.address} (its peers differ")
            self.assertFalse(any(is_formatted(node) or node.is_ready() for node in cluster.nodes))
            self.assertNotIn('"status":503', first.log())
            third.kill()

            third.peers = cluster.peers
            cluster.start()

    def test_a_failed_attempt_leaves_existing_stores_as_they_were(self):
        with Cluster(start=False) as cluster:
            first, second, _ = cluster.nodes
            create_store(first)
            create_store(second)
            first.launch()
            assert_fails(second, "only the first of cluster.peers")
            wait_for_log(first, "waiting for 127.0.0.1")
            first.stop()
            for node in (first, second):
                node.peers = []
                node.start()
                node.s3().head_bucket(Bucket="mine")

    def test_nodes_whose_disks_are_not_mounted_found_no_empty_cluster(self):
        with Cluster(start=False) as cluster:
            cluster.announce("still waiting")
            first = cluster.nodes[0]
            first.environment["COFFER_STORE_MARKER"] = f"{first.drives[0]}.marker"
            cluster.start()
            for node in cluster.nodes:
                node.kill()
            for node in cluster.nodes:
                for drive in node.drives:
                    os.rename(drive, f"{drive}.unmounted")
                node.launch()
            wait_for_log(first, "records that there was one")
            self.assertFalse(any(map(is_formatted, cluster.nodes)))

    def test_two_peers_are_too_few(self):
        with Cluster(2, start=False) as cluster:
            assert_fails(cluster.nodes[0], "at least three nodes")
            self.assertFalse(is_formatted(cluster.nodes[0]))

    def test_incomplete_settings_are_usage_errors(self):
        with Cluster(start=False) as cluster:
            node = cluster.nodes[0]
            serve = ["serve", *node.drives, *(f"--cluster-peer={peer}" for peer in node.peers)]
            self.assertIn("key", node.coffer(*serve, "--cluster-listen", node.address, code=2))
            wildcard = node.address.replace("127.0.0.1", "0.0.0.0")
            flags = ["--cluster-key-file", node.key_file, "--cluster-listen", wildcard]
            self.assertIn("advertise", node.coffer(*serve, *flags, code=2))
            self.assertFalse(is_formatted(node))


if __name__ == "__main__":
    unittest.main()
