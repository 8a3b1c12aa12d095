"""Rotating the store key and the root key through a follower, while a node is offline."""

import os
import shutil
import unittest
from pathlib import Path

from fixture import ROOT, Cluster, wait
from key_rotation_fixture import (
    Secrets,
    assert_start_fails,
    key_on,
    rotate,
    rotate_root,
    status,
    works,
    write_secret,
)


class Rotation(unittest.TestCase):
    def test_a_node_that_is_away_holds_the_overlap_open(self):
        with Cluster(3) as cluster:
            cluster.announce("is offline")
            node, away = cluster.followers()
            before = Secrets(node)
            away.kill()
            new = rotate(node)["id"]
            during = Secrets(node, "during")
            self.assertIn(away.address, node.coffer("store-key", "retire", code=None))
            cluster.leader().kill()
            cluster.start()
            wait("all have the key", lambda: not status(node)["pendingNodes"])
            node.coffer("store-key", "retire")
            cluster.add()
            self.assertEqual({key_on(each.drives[0]) for each in cluster.nodes}, {new})
            away.check()
            before.check(*cluster.nodes)
            during.check(*cluster.nodes)

    def test_a_node_that_has_missed_the_overlap_needs_a_copy(self):
        with Cluster(3) as cluster:
            cluster.announce("is offline", "consensus log", "store key")
            node, away = cluster.followers()
            data = Secrets(node)
            away.kill()
            new = rotate(node)["id"]
            wait("the others have it", lambda: status(node)["pendingNodes"] == [away.address])
            node.coffer("store-key", "retire", "--force")
            force_snapshot(away)
            assert_start_fails(away, new)
            shutil.copy(f"{node.drives[0]}/store.key", away.drives[0])
            away.start()
            data.check(*cluster.nodes)

    def test_a_node_that_replays_a_whole_rotation_works_or_stops(self):
        with Cluster(3) as cluster:
            cluster.announce("is offline")
            node, away = cluster.followers()
            data = Secrets(node)
            away.kill()
            new = rotate(node)["id"]
            node.coffer("store-key", "retire", "--force")
            away.launch()
            # It learns the key only if it happens to look between the two commands.
            wait("it stops", lambda: not away.is_running() or key_on(away.drives[0]) == new)
            if not away.is_running():
                self.assertIn(new, away.log())
                shutil.copy(f"{node.drives[0]}/store.key", away.drives[0])
            cluster.start()
            data.check(*cluster.nodes)

    def test_a_key_off_the_drives(self):
        with Cluster(3, start=False) as cluster:
            cluster.announce("is offline", "consensus log")
            file = write_secret(f"{cluster.folder}/key")
            for node in cluster.nodes:
                node.environment["COFFER_STORE_KEY_FILE"] = file
            cluster.start()
            node, away = cluster.followers()
            data = Secrets(node)
            away.kill()
            # The second rotation replaces the first, whose key no node has installed.
            for _ in range(2):
                new = write_secret(f"{cluster.folder}/next")
                rotate(node, "--new-key-file", new)
            force_snapshot(away)
            away.start()
            data.check(*cluster.nodes)
            self.assertEqual(len(status(node)["pendingNodes"]), 3)
            node.manage("POST", "store-key/retire", {"force": True}).expect(409)
            os.replace(new, file)
            wait("all have read it", lambda: not status(node)["pendingNodes"])
            node.coffer("store-key", "retire")
            away.kill()
            away.start()
            data.check(*cluster.nodes)
            self.assertEqual(list(Path(cluster.folder).rglob("store.key*")), [])

    def test_force_does_not_skip_running_nodes(self):
        with Cluster(3) as cluster:
            node, forced = cluster.leader(), {"force": True}
            data = Secrets(node)
            for _ in range(3):
                new = node.manage("POST", "store-key/rotate", {}).expect(200).json()["id"]
                wait("done", lambda: node.manage("POST", "store-key/retire", forced).status == 200)
                self.assertEqual({key_on(each.drives[0]) for each in cluster.nodes}, {new})
            data.check(*cluster.nodes)

    def test_no_election_brings_the_root_key_back(self):
        with Cluster(3) as cluster:
            cluster.announce("is offline", "was rotated out")
            leader = cluster.leader()
            node, away = cluster.followers()
            away.kill()
            new = rotate_root(node, "1h")
            leader.kill()
            cluster.start()
            self.assertTrue(all(works(each, key) for each in cluster.nodes for key in (ROOT, new)))
            away.manage("DELETE", f"access-keys/{ROOT.access}", key=new).expect(204)
            self.assertFalse(any(works(each, ROOT) for each in cluster.nodes))


def force_snapshot(node):
    """Without its consensus log, a node skips the commands that it has missed."""
    for file in Path(node.drives[0]).glob("consensus*"):
        file.unlink()


if __name__ == "__main__":
    unittest.main()
