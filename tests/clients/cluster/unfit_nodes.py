"""Nodes that respond to pings, but have a wrong clock, a hung drive or a wrong setting."""

import contextlib
import glob
import os
import shutil
import subprocess
import unittest
from pathlib import Path

from bad_cases import Objects, filled_cluster, members
from founding import assert_fails
from nodes import Cluster, Request, wait
from repairs import warnings

FAKETIME = next(iter(glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")), None)


def adjustable_clock(node):
    """Returns the file that holds the offset of the node's wall clock."""
    offset = Path(node.folder, "clock")
    offset.write_text("+0")
    node.environment |= {
        "LD_PRELOAD": FAKETIME,
        "FAKETIME_TIMESTAMP_FILE": str(offset),
        "FAKETIME_CACHE_DURATION": "1",
        "FAKETIME_DONT_FAKE_MONOTONIC": "1",
        "FAKETIME_FORCE_MONOTONIC_FIX": "0",
    }
    return offset


def freezable_drive(node, mounts):
    """Gives the node a file system of its own, and returns the mount point."""
    image, mount = f"{node.folder}/image", f"{node.folder}/mount"
    os.mkdir(mount)
    for command in (["mkfs.ext4", "-q", image, "300M"], ["mount", "-o", "loop", image, mount]):
        if not shutil.which(command[0]) or subprocess.run(command, check=False).returncode != 0:
            raise unittest.SkipTest("a drive that hangs needs mkfs.ext4 and the right to mount")
    mounts.callback(subprocess.run, ["umount", "--lazy", mount], check=True)
    node.drives = [f"{mount}/drive"]
    return mount


@contextlib.contextmanager
def frozen(mount):
    subprocess.run(["fsfreeze", "--freeze", mount], check=True)
    try:
        yield
    finally:
        subprocess.run(["fsfreeze", "--unfreeze", mount], check=True)


class UnfitNodes(unittest.TestCase):
    @unittest.skipUnless(FAKETIME, "needs libfaketime")
    def test_a_leader_with_a_wrong_clock_steps_aside_until_it_is_corrected(self):
        with Cluster(start=False) as cluster:
            clocks = {node: adjustable_clock(node) for node in cluster.nodes}
            cluster.announce("clock")
            cluster.start()
            wrong, others = cluster.leader(), cluster.followers()
            clocks[wrong].write_text("+2h")
            wait("it is not ready", lambda: not wrong.is_ready(), 15)
            leader = cluster.leader(others)
            wait("it is reported", lambda: not leader.status()["healthy"])
            self.assertIn(f"the clock of {wrong.address}", warnings(leader))
            for number, node in enumerate(others):
                node.signed(Request("PUT", f"/bucket-{number}")).expect(200)
            clocks[wrong].write_text("+0")
            cluster.wait_healthy()

    def test_a_leader_whose_drive_hangs_is_named_and_loses_its_vote(self):
        with Cluster(start=False) as cluster, contextlib.ExitStack() as mounts:
            hung, node, victim = cluster.nodes
            mount = freezable_drive(hung, mounts)
            cluster.announce("cannot write", "is offline")
            cluster.start()
            cluster.add()
            cluster.wait_healthy()
            objects, hung_id = Objects(node), hung.status()["self"]
            with frozen(mount):
                # An only drive is not probed, so it takes a write to notice.
                node.s3(retries=True).delete_object(Bucket="data", Key="absent")
                warning = f"{hung.address} cannot write its log"
                wait("it is named", lambda: warning in warnings(node), 40)
                self.assertEqual(node.status()["tolerates"], 0)
                wait("it is replaced", lambda: members(node, "role")[hung_id] == "learner", 90)
                victim.kill()
                wait("one is offline", lambda: "is offline" in warnings(node))
                objects.add(node)
            cluster.start()
            objects.check([hung])

    def test_a_node_without_encryption_by_default_encrypts_and_is_named(self):
        with Cluster(start=False, settings="encryption.by_default = true") as cluster:
            cluster.announce("encryption.by_default", "is offline")
            node, other, plain = cluster.nodes
            other.configure("")
            plain.configure("")
            cluster.start()
            for observer in (node, plain):
                self.assertIn(f"by_default is off on {plain.address}", warnings(observer))
            plain.signed(Request("PUT", "/data")).expect(200)

            def encryption():
                stored = plain.s3(retries=True).put_object(Bucket="data", Key="a", Body=b"secret")
                return stored.get("ServerSideEncryption")

            self.assertEqual(encryption(), "AES256")
            # It also encrypts if it has never heard from the only node that has the setting.
            node.kill()
            plain.kill()
            plain.start()
            self.assertEqual(encryption(), "AES256")
            node.configure("")
            cluster.start()
            wait("the warning ends", lambda: not warnings(node))
            wait("encryption ends", lambda: encryption() is None)

    def test_the_advice_for_a_lost_key_and_an_empty_drive_works(self):
        with filled_cluster() as (cluster, objects):
            other, _, node = cluster.nodes
            node.kill()
            os.remove(f"{node.drives[0]}/store.key")
            assert_fails(node, "copy it from another node")
            shutil.copy(f"{other.drives[0]}/store.key", node.drives[0])
            node.start()

            node.kill()
            shutil.rmtree(node.drives[0])
            node.configure("create_store = false")
            assert_fails(node, "as a new node, set create_store to true")
            node.configure("create_store = true")
            node.start()
            objects.check([node])


if __name__ == "__main__":
    unittest.main()
