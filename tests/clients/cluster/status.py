"""What `coffer status`, `node`, `drive` and `health` tell a user, mostly through a follower."""

import collections
import os
import unittest
from pathlib import Path

from nodes import Balancer, Cluster, wait
from rotation import Browser

MIB = 1 << 20
Port = collections.namedtuple("Port", "host")


class ManagementBalancer(Balancer):
    def __init__(self, nodes):
        super().__init__([Port(f"127.0.0.1:{node.management}") for node in nodes])

    def probe(self):
        self.ready = dict.fromkeys(self.nodes, True)


class Status(unittest.TestCase):
    def start(self, drives):
        """Three nodes with 24 MiB of objects. Returns a follower."""
        self.cluster = self.enterContext(Cluster(3, drives))
        self.cluster.announce("is offline", "leader", "drive")
        node = self.cluster.followers()[0]
        s3 = node.s3()
        s3.create_bucket(Bucket="data")
        for number in range(24):
            s3.put_object(Bucket="data", Key=str(number), Body=os.urandom(MIB))
        wait("all report their bytes", lambda: sum(self.stored(node).values()) >= 36 * MIB)
        return node

    def stored(self, node):
        return {one["address"]: one["stored"] for one in node.status()["nodes"]}

    def warnings(self, node):
        return "\n".join((node.status() or {}).get("warnings", []))

    def test_the_list_of_a_node_that_was_just_started(self):
        with Cluster(start=False) as cluster:
            cluster.announce("wait")
            first = cluster.nodes[0]
            first.launch()
            wait("it listens", lambda: "UDP" in first.log())
            self.assertIn("which peers it waits for", first.coffer("node", "list", code=1))

    def test_a_node_is_away_and_then_the_majority(self):
        node = self.start(drives=1)
        browser = Browser(node)
        [away] = set(self.cluster.followers()) - {node}
        away.kill()
        wait("it is counted", lambda: "no redundancy: " in node.coffer("drive", "list"))
        wait("it is reported", lambda: "is offline" in self.warnings(node))
        with self.subTest("no rebuild is promised"):
            wait("it says so", lambda: "heal_after" in node.coffer("status", code=None), 5)
            self.assertNotIn("and rebuilt", node.coffer("status", code=None))
        with self.subTest("the node is named once"):
            lines = node.coffer("status", code=None).splitlines()
            [alert] = [line for line in lines if away.address in line]
            self.assertEqual([alert.count("the node"), alert.count(away.address)], [1, 1], alert)
            self.assertEqual(alert.count("check that it runs"), 1, alert)

        self.cluster.leader().kill()
        node.kill()
        node.launch()
        wait("it listens", lambda: node.log().count("listening for other nodes") == 2)
        wait("it misses both", lambda: self.warnings(node).count("is offline") == 2)
        with self.subTest("writes have stopped"):
            self.assertRegex(node.coffer("status", code=None), "Writes: +stopped")
        with self.subTest("an unknown size is not zero"):
            self.assertRegex(node.coffer("node", "list"), r"away +- +- +-")
        with self.subTest("health says why"):
            self.assertIn("majority", node.coffer("health", code=1))
        response = browser.send(node, "GET", "/api/v1/users").expect(503)
        self.assertIn("majority", response.json()["detail"])

    def test_drive_commands_concern_one_node(self):
        node = self.start(drives=3)
        other, drive = self.cluster.leader(), node.drives[2]
        with self.subTest("a file system counts once on each node"):
            capacity = node.manage("GET", "overview").json()["drive"]
            self.assertLess(capacity["usable"], capacity["available"])
        with self.subTest("the preview lists where the data goes"):
            preview = node.cli_json("drive", "drain", drive, "--dry-run")
            gains = {gain["path"]: gain["bytes"] for gain in preview["gains"]}
            self.assertEqual(set(gains), set(self.cluster.peers))
            self.assertAlmostEqual(gains[node.address], preview["bytes"], delta=MIB)
        with self.subTest("a request for an unknown node is rejected"):
            for path in ["drives", "drives/drain", "drives/cancel-drain"]:
                response = node.manage("POST", path, {"path": drive, "node": "127.0.0.1:1"})
                self.assertEqual(response.expect(409).json()["code"], "WrongNode")
        with self.subTest("a balancer is detected"), ManagementBalancer([node, other]) as balancer:
            node.coffer("drive", "throttle", "0")
            for command in (["drive", "drain", drive], ["scrub", "--this-node"], ["node", "can-stop"]):
                output = node.coffer(*command, "--endpoint", balancer.url, code=2)
                self.assertIn("own management port", output)
        with self.subTest("equal alerts of several nodes are all shown"):
            alerts = str(node.manage("GET", "overview").json()["alerts"])
            self.assertIn(alerts.count("share a device"), (0, 3))
        with self.subTest("another node's drive fails"):
            Path(other.drives[1]).rename(f"{other.folder}/unplugged")
            wait("it is named", lambda: f"drive of {other.address}" in self.warnings(node), 15)

    def test_a_drain_is_previewed_paused_and_finished(self):
        node = self.start(drives=1)
        added = self.cluster.add()
        self.cluster.wait_healthy()
        node.coffer("node", "parity", "2", "--yes")
        wait("the data is coded 2+2", lambda: self.stored(node).get(added.address, 0) >= 12 * MIB)
        self.cluster.wait_healthy()
        with self.subTest("followers have the history"):
            wait("it arrives", lambda: node.cli_json("drive", "list")["history"], 5)
        with self.subTest("preview"):
            preview = node.cli_json("node", "drain", added.address, "--dry-run")
            effect = preview["effect"]
            self.assertEqual([effect["parityBefore"], effect["parityAfter"]], [2, 1])
            self.assertEqual([gain["path"] for gain in effect["gains"]], sorted(self.cluster.peers))
            self.assertAlmostEqual(preview["bytesToWrite"], 12 * MIB, delta=MIB)
            self.assertGreater(preview["seconds"], 0)
            text = node.coffer("node", "drain", added.address, "--dry-run")
            self.assertRegex(text, r"Duration: +about \d")
        with self.subTest("a paused drain says so"):
            node.coffer("drive", "throttle", "0")
            node.coffer("node", "drain", added.address, "--no-wait")
            wait("it says so", lambda: "drive throttle 33" in self.warnings(node), 5)
        node.coffer("drive", "throttle", "33")
        self.assertEqual(added.exit_code(), 0)


if __name__ == "__main__":
    unittest.main()
