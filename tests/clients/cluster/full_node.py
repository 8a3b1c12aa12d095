"""Nodes whose drives are filled by another program, by uploads, or by a restore."""

import contextlib
import os
import re
import shutil
import threading
import unittest
from pathlib import Path

from failures import BUCKET, SMALL, content, get, prepare, put
from losses import repair, unreadable
from nodes import Cluster, Request, wait
from small_drives import small_drive

DRIVE_MIB = 160


@contextlib.contextmanager
def filled(drive):
    """Takes all free space, and also what the node frees in response."""
    ballast, done = drive / "ballast", threading.Event()

    def fill():
        while not done.wait(0.02):
            with ballast.open("ab", buffering=0) as file, contextlib.suppress(OSError):
                while file.tell() < DRIVE_MIB << 20:
                    file.write(bytes(1 << 20))

    thread = threading.Thread(target=fill)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
        ballast.unlink()


class FullNode(unittest.TestCase):
    def test_a_node_that_starts_without_space_blocks_nothing_and_returns_unaided(self):
        with Cluster(4, drives=2, start=False) as cluster, contextlib.ExitStack() as mounts:
            full, other, *_ = cluster.nodes
            first, second = (small_drive(path, DRIVE_MIB, mounts) for path in full.drives)
            cluster.start()
            prepare(cluster)
            cluster.announce("full", "space", "only reads")
            full.kill()
            with filled(first), filled(second):
                wait("no byte is free", lambda: not any(shutil.disk_usage(it).free for it in full.drives))
                full.launch()

                def uploads_pass_without_it():
                    status = put(other, "new", content("new", SMALL)).status
                    return status == 200 and "cannot write its log" in str(other.status())

                wait("uploads pass without the node", uploads_pass_without_it)
            cluster.wait_healthy()
            self.assertEqual(get(full, "new").expect(200).body, content("new", SMALL))

    def test_only_deletes_pass_until_it_has_space_and_it_misses_none(self):
        with Cluster(3, start=False) as cluster, contextlib.ExitStack() as mounts:
            full, other, _ = cluster.nodes
            drive = small_drive(full.drives[0], DRIVE_MIB, mounts)
            cluster.start()
            prepare(cluster)
            cluster.announce("full", "space")
            kept, *deleted = map(str, range(100))
            for key in [kept, *deleted]:
                put(other, key, content(key, SMALL)).expect(200)

            with filled(drive):
                wait("uploads are rejected", lambda: b"is full" in put(other, "new", b"x").body)
                wait("it is reported", lambda: "is full" in str(other.status().get("warnings")))
                for key in deleted:
                    delete = Request("DELETE", f"/{BUCKET}/{key}")
                    wait("it is deleted", lambda it=delete: other.signed(it).status == 204)
                self.assertEqual(get(other, kept).expect(200).body, content(kept, SMALL))

            wait("uploads work", lambda: put(full, "new", b"x").status == 200)
            full.kill()
            cluster.start()
            self.assertEqual(get(full, kept).expect(200).body, content(kept, SMALL))
            for key in deleted:
                get(full, key).expect(404)

    def test_a_restore_without_one_node_leaves_space_for_uploads(self):
        with Cluster(3, start=False) as cluster, contextlib.ExitStack() as mounts:
            for each in cluster.nodes:
                small_drive(each.drives[0], 2 * DRIVE_MIB, mounts)
            node, damaged, offline = cluster.nodes
            cluster.start()
            cluster.announce("offline", "leader", "space", "damage", "corrupt", "not be", "unreadable")
            client, body = node.s3(), os.urandom(4096) * 1024
            client.create_bucket(Bucket="data")
            # As two copies, these would not fit on two nodes.
            count = node.cli_json("drive", "list")["usable"] * 6 // 10 // len(body)
            for number in range(count):
                client.put_object(Bucket="data", Key=str(number), Body=body)
            node.coffer("backup", "create", f"{node.folder}/backup")
            offline.kill()
            for each in (node, damaged):
                for segment in Path(each.drives[0]).glob("seg/*.seg"):
                    with segment.open("r+b") as file:
                        for found in re.finditer(re.escape(body[:16]), file.read()):
                            os.pwrite(file.fileno(), bytes(16), found.start())
            wait("it has a leader", lambda: unreadable(node) is not None)
            node.coffer("scrub", code=None, warnings=True)
            wait("all are listed", lambda: len(unreadable(node) or ()) == count)

            report = repair(node, code=3)
            self.assertRegex(report, r"repaired: [1-9].*Could not be written")
            for number in range(3):
                client.put_object(Bucket="data", Key=f"new-{number}", Body=body)

    def test_no_failure_is_tolerated_while_only_two_nodes_have_space(self):
        with Cluster(3, start=False) as cluster, contextlib.ExitStack() as mounts:
            small, other, _ = cluster.nodes
            small_drive(small.drives[0], DRIVE_MIB, mounts)
            cluster.start()
            prepare(cluster)
            cluster.announce("full", "space")
            for number in range(DRIVE_MIB):
                if other.status()["tolerates"] == 0:
                    break
                put(other, str(number), bytes(4 << 20))
            self.assertEqual(other.manage("GET", "drives").json()["writeTolerance"], 0)


if __name__ == "__main__":
    unittest.main()
