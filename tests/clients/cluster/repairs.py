"""Two faults at once, and the advice that an operator then gets."""

import os
import re
import shutil
import time
import unittest
from pathlib import Path

from bad_cases import check_carries_its_share, filled_cluster, members, replace_directory
from founding import assert_fails, wait_for_log
from nodes import free_port, wait


def unplug(drive):
    os.rename(drive, f"{drive}.unplugged")


def warnings(node):
    return " ".join(node.status().get("warnings", []))


class Removal(unittest.TestCase):
    def test_a_node_whose_shards_are_needed_is_removed_only_with_consent(self):
        with filled_cluster() as (cluster, objects):
            cluster.announce("cannot be read", "unreadable", "paused")
            node, first, second = cluster.nodes
            # The objects stay on the first three nodes.
            node.coffer("drive", "throttle", "0")
            cluster.add()
            cluster.add()
            wait("five vote", lambda: list(members(node, "role").values()) == ["voter"] * 5)
            first.kill()
            second.kill()
            # Until the leader has missed both, it takes one of them for a copy that remains.
            leader = cluster.leader()
            wait("two are away", lambda: list(members(leader, "state").values()).count("away") == 2)
            remove = ["node", "remove", first.address, "--yes"]
            wait("it is rejected", lambda: "--accept-loss" in node.coffer(*remove, code=None))
            first.start()
            objects.check([node])
            removed = first.status()["self"]
            first.kill()
            node.coffer(*remove, "--accept-loss")
            assert_fails(first, "was removed from its cluster")
            self.assertFalse(Path(first.drives[0], "store.key").exists())
            node.coffer("node", "readmit", removed, first.address)
            first.start()
            objects.check([node])
            first.kill()
            second.start()
            objects.check([node])

    def test_a_running_node_without_its_drive_has_to_be_stopped_first(self):
        with filled_cluster(size=4) as (cluster, objects):
            cluster.announce("drive")
            node, broken = cluster.leader(), cluster.followers()[0]
            unplug(broken.drives[0])
            wait("it is reported", lambda: "cannot write its log" in warnings(node))
            for command in (["drain", "--no-wait"], ["remove", "--yes"]):
                self.assertIn("stop it", node.coffer("node", *command, broken.address, code=None))
            broken.kill()
            node.coffer("node", "remove", broken.address, "--yes")
            check_carries_its_share(cluster, objects, node)

    def test_a_running_node_without_its_drive_does_not_hold_up_a_drain(self):
        with filled_cluster(size=5, environment={"COFFER_HEAL_AFTER": "5 s"}) as (cluster, objects):
            cluster.announce("drive")
            node, broken, drained = cluster.nodes[:3]
            unplug(broken.drives[0])
            wait("it is reported", lambda: "cannot write its log" in warnings(node))
            node.coffer("node", "drain", drained.address, "--no-wait")
            self.assertEqual(drained.exit_code(120), 0)
            objects.check([node])

    def test_a_node_that_cannot_finish_joining_is_reported(self):
        with filled_cluster() as (cluster, _):
            cluster.announce("cannot reach")
            node, new = cluster.nodes[0], cluster.add(start=False)
            wrong = f"127.0.0.1:{free_port()}"
            new.launch("--cluster-advertise", wrong)
            wait("it is reported", lambda: wrong in warnings(node))
            new.kill()
            node.coffer("node", "remove", wrong, "--yes")
            cluster.wait_healthy()


class Recovery(unittest.TestCase):
    def test_nodes_that_were_given_up_do_not_serve_when_they_return_together(self):
        with filled_cluster() as (cluster, _):
            cluster.announce("without this node", "an object is damaged")
            survivor, *lost = cluster.nodes
            for node in cluster.nodes:
                node.kill()
            survivor.coffer("node", "recover", *survivor.drives, "--yes")
            survivor.start()
            for node in lost:
                node.launch()
            for node in lost:
                self.assertEqual(node.exit_code(20), 1)
                self.assertIn("without this node", node.log())

    def test_the_newest_survivor_can_be_found_and_keeps_its_shards(self):
        with filled_cluster() as (cluster, _):
            cluster.announce("leader")
            kept, survivor, lost = cluster.nodes
            survivor.kill()
            kept.s3(retries=True).put_object(Bucket="data", Key="late", Body=bytes(2 << 20))
            kept.kill()
            lost.kill()
            reports = [it.coffer("node", "recover", *it.drives, code=2) for it in (survivor, kept)]
            survivor.coffer("node", "recover", *survivor.drives, "--keep", kept.address, "--yes")
            survivor.start()
            kept.start()
            time.sleep(12)  # Several rounds of the orphan search and of garbage collection.
            self.assertGreater(kept.live_bytes(), 2 << 20)
            older, newer = (int(re.search(r"term \d+, index (\d+)", it)[1]) for it in reports)
            self.assertLess(older, newer)

    def test_a_node_does_not_serve_writes_that_a_rolled_back_majority_lacks(self):
        with filled_cluster() as (cluster, objects):
            cluster.announce("rolled back", "leader")
            newest, *older = cluster.nodes
            for node in older:
                node.freeze()
                replace_directory(node.drives[0], f"{node.folder}/old")
                node.thaw()
            for _ in range(3):
                objects.add(newest)
            for node in cluster.nodes:
                node.kill()
            for node in older:
                replace_directory(f"{node.folder}/old", node.drives[0])
                node.launch()
            older[0].wait_ready()
            newest.launch()
            wait_for_log(newest, "most nodes were rolled back")
            self.assertFalse(newest.is_ready())


class DamagedMember(unittest.TestCase):
    def test_rebuild_index_says_what_works_in_a_cluster(self):
        with filled_cluster() as (cluster, objects):
            cluster.announce("raft id", "damage", "lost", "loss", "rebuilt", "drive.id")
            node = cluster.nodes[0]
            drive = Path(node.drives[0])
            objects.add(node)
            node.kill()
            identity = (drive / "drive.id").read_bytes()
            for file in drive.glob("drive.id*"):
                file.unlink()
            self.assertIn("Restore that file", node.coffer("store", "rebuild-index", drive, code=1))
            (drive / "drive.id").write_bytes(identity)

            for segment in drive.glob("seg/*.seg"):
                segment.write_bytes(segment.read_bytes().replace(b"object-4", b"damaged!"))
            shutil.rmtree(drive / "idx")
            advice = node.coffer("store", "rebuild-index", drive, "--accept-loss", code=1)
            self.assertIn("`coffer serve` once with --accept-loss", advice)
            node.start("--accept-loss")
            check_carries_its_share(cluster, objects, node)

    def test_a_node_whose_segments_were_truncated_rejoins(self):
        with filled_cluster() as (cluster, objects):
            cluster.announce("raft id", "damage", "lost", "loss", "segment", "corrupt")
            node = cluster.nodes[0]
            for _ in range(2):
                objects.add(node)
                node.kill()
                cluster.start()
            node.kill()
            for segment in Path(node.drives[0]).glob("seg/*.seg"):
                os.truncate(segment, 16 << 10)
            node.start("--accept-loss")
            check_carries_its_share(cluster, objects, node)

    def test_half_of_the_drives_return_without_a_restart(self):
        with filled_cluster(drives=4) as (cluster, objects):
            cluster.announce("drive")
            node, other, _ = cluster.nodes
            for drive in node.drives[:2]:
                unplug(drive)
            wait("it is reported", lambda: "cannot write its log" in warnings(other))
            objects.add(other)
            for drive in node.drives[:2]:
                os.rename(f"{drive}.unplugged", drive)
            check_carries_its_share(cluster, objects, node)

    def replace_drives(self, drives, lost, advice=None, *flags):
        with filled_cluster(drives=drives) as (cluster, objects):
            cluster.announce("drive", "raft id", "loss", "share a device")
            node, other, _ = cluster.nodes
            node.kill()
            for drive in node.drives[:lost]:
                shutil.rmtree(drive)
                os.mkdir(drive)
            objects.add(other)
            if advice:
                assert_fails(node, advice)
            node.start(*flags)
            objects.check([node])
            check_carries_its_share(cluster, objects, node)

    def test_one_drive_of_two_is_replaced(self):
        self.replace_drives(2, 1)

    def test_two_drives_of_three_are_replaced(self):
        self.replace_drives(3, 2, "shows a leader", "--accept-loss")


if __name__ == "__main__":
    unittest.main()
