"""The background work of a cluster: backups, garbage collection, scrubs, healing and drives."""

import random
import shutil
import unittest
from pathlib import Path

from nodes import Cluster, Request, wait

BUCKET = "data"


class Case(unittest.TestCase):
    def start(self, size=3, **options):
        self.cluster = self.enterContext(Cluster(size, **options))
        self.cluster.announce("is offline")
        self.nodes, self.objects = list(self.cluster.nodes), {}
        self.nodes[0].s3().create_bucket(Bucket=BUCKET)
        self.fill("first")

    def fill(self, prefix, nodes=None):
        """Copies and coded extents from each node, so that several writer epochs have some."""
        for number, node in enumerate(nodes or self.cluster.running()):
            for size in (2000, 1_200_000):
                key = f"{prefix}-{number}-{size}"
                self.objects[key] = random.Random(key).randbytes(size)
                node.signed(Request("PUT", f"/{BUCKET}/{key}", self.objects[key])).expect(200)

    def verify(self, node, bucket=BUCKET):
        for key, body in self.objects.items():
            response = node.signed(Request("GET", f"/{bucket}/{key}")).expect(200)
            self.assertTrue(response.body == body, key)

    def delete_all(self, node):
        while self.objects:
            node.signed(Request("DELETE", f"/{BUCKET}/{self.objects.popitem()[0]}")).expect(204)

    def stored(self):
        return sum(node.live_bytes() for node in self.cluster.running())

    def kill(self, node):
        node.kill()
        for other in self.cluster.running():
            wait("it is offline", lambda other=other: states(other)[node.address] == "away")
        self.cluster.leader()


def states(node):
    return {member["address"]: member["state"] for member in node.status()["nodes"]}


class Backup(Case):
    def test_two_leaders_back_up_and_one_machine_restores(self):
        self.start()
        target, passphrase = f"{self.cluster.folder}/backup", Path(self.cluster.folder, "phrase")
        Path(target).mkdir()
        passphrase.touch(0o600)
        passphrase.write_text("a long passphrase for the store key")
        with_key = ["--passphrase-file", str(passphrase)]
        follower = self.cluster.followers()[0]
        user = follower.user("reader")
        follower.coffer("backup", "create", target, *with_key)

        # The next leader continues in the same target, with a node away.
        self.fill("second")
        self.kill(self.cluster.leader())
        self.fill("third")
        follower.coffer("backup", "create", target)
        follower.coffer("restore", target, "--bucket", BUCKET, "--as", "copy")
        self.verify(follower, "copy")

        alone = self.cluster.add(start=False)
        alone.peers = []
        alone.coffer("restore", target, *alone.drives, *with_key)
        alone.start()
        self.assertIsNone(alone.status()["cluster"])
        self.assertIn(b"AccessDenied", alone.signed(Request("GET", f"/{BUCKET}"), user).body)
        self.fill("restored", [alone])
        alone.check()
        self.verify(alone)


class Space(Case):
    def test_a_node_that_was_away_releases_what_was_deleted(self):
        self.start()
        absent, other = self.cluster.followers()
        self.kill(absent)
        self.delete_all(other)
        wait("gc goes on without the node", lambda: self.stored() == 0, 90)
        absent.start()
        wait("the node has released its shards", lambda: self.stored() == 0)

    def test_the_shards_of_an_upload_whose_node_died_are_collected(self):
        self.start()
        before, node = self.stored(), self.cluster.followers()[0]
        url = node.s3(signature_version="s3v4").generate_presigned_url(
            "put_object", {"Bucket": BUCKET, "Key": "unfinished"}
        )
        request = Request("PUT", url.removeprefix(node.url), headers={"Content-Length": 1 << 30})
        upload = node.begin(request, key=None).send(bytes(24 << 20))
        self.addCleanup(upload.socket.close)
        wait("shards are stored", lambda: self.stored() > before + (8 << 20))
        node.kill()
        node.start()
        wait("the orphans are gone", lambda: self.stored() == before, 60)
        self.verify(node)

    def test_lifecycle_rules_act_under_the_next_leader(self):
        self.start(environment={"COFFER_LIFECYCLE_DAY": "1 s"})
        leader = self.cluster.leader()
        rule = {"Status": "Enabled", "Filter": {}, "Expiration": {"Days": 5}}
        leader.s3().put_bucket_lifecycle_configuration(
            Bucket=BUCKET, LifecycleConfiguration={"Rules": [rule]}
        )
        self.kill(leader)
        leader.start()
        wait("everything has expired", lambda: self.stored() == 0, 90)
        self.assertEqual(leader.s3().list_objects_v2(Bucket=BUCKET)["KeyCount"], 0)


class Healing(Case):
    def test_a_follower_finds_corruption_and_the_leader_repairs_it(self):
        self.start()
        self.cluster.announce("damaged")
        node, other = self.cluster.followers()
        node.stop()
        self.assertIn("one node of a cluster", node.coffer("store", "check", *node.drives, warnings=True))
        self.assertGreater(self.corrupt(node), 0)
        self.assertIn("shards are damaged", node.coffer("store", "check", *node.drives, code=None))
        self.cluster.start()
        node.coffer("scrub", "--no-wait")
        wait("shards are repaired", lambda: "shards were moved" in self.cluster.leader().log())
        wait("the scrub has ended", lambda: "the scrub has read everything" in node.log())
        self.cluster.wait_healthy()
        node.check()
        self.kill(other)
        self.verify(node)

    def corrupt(self, node):
        """Changes a byte in each copy and data shard of a node. Returns how many there were."""
        marks = [body[at : at + 32] for body in self.objects.values() for at in (100, 300_000)]
        changed = 0
        for path in filter(Path.is_file, Path(node.drives[0], "seg").rglob("*")):
            content = bytearray(path.read_bytes())
            for offset in [content.find(mark) for mark in marks if mark and mark in content]:
                content[offset] ^= 1
                changed += 1
            path.write_bytes(content)
        return changed

    def test_the_shards_of_a_node_that_stays_away_are_rebuilt(self):
        self.start(environment={"COFFER_HEAL_AFTER": "5 s"})
        absent, size = self.cluster.leader(), sum(map(len, self.objects.values()))
        self.kill(absent)
        wait("both nodes have everything", lambda: self.stored() == 2 * size, 60)
        self.cluster.start()
        wait("large objects are coded again", lambda: self.stored() < 1.51 * size, 60)
        self.verify(absent)

    def test_a_paused_drain_goes_on_under_the_next_leader(self):
        self.start(4)
        leader = self.cluster.leader()
        drained, other, _ = self.cluster.followers()
        other.coffer("drive", "throttle", "0")
        before = drained.live_bytes()
        other.coffer("node", "drain", drained.address, "--no-wait")
        self.kill(leader)
        leader.start()
        wait("all are counted", lambda: "without data loss" in leader.coffer("drive", "list"))
        self.assertIn("paused", leader.coffer("drive", "list"))
        self.assertEqual(drained.live_bytes(), before)
        leader.coffer("drive", "throttle", "100")
        self.assertEqual(drained.exit_code(), 0)
        self.cluster.wait_healthy()
        self.kill(other)
        self.verify(leader)

    def test_drives_of_a_follower_are_added_drained_and_replaced(self):
        self.start(drives=2)
        self.cluster.announce("out of service", "share a device")
        node, other = self.cluster.followers()

        def add(name):
            path = f"{node.folder}/{name}"
            Path(path).mkdir()
            node.coffer("drive", "add", path)
            return path

        def wait_for_drives():
            def listed():
                return [drive["path"] for drive in node.cli_json("drive", "list")["drives"]]

            wait("the old drive has left", lambda: listed() == node.drives, 90)
            self.cluster.wait_healthy()

        node.drives.append(add("added"))
        self.cluster.wait_healthy()
        drained = node.drives.pop(0)
        node.coffer("drive", "drain", drained)
        wait_for_drives()
        shutil.rmtree(drained)

        Path(node.drives.pop(0)).rename(f"{node.folder}/unplugged")
        wait("all see the failure", lambda: not other.status()["healthy"])
        self.fill("degraded")
        node.drives.append(add("replacement"))
        wait_for_drives()
        node.check()
        self.kill(other)
        self.verify(node)


if __name__ == "__main__":
    unittest.main()
