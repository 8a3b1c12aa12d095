"""Another program takes all space on the leader's drive, so that its logs cannot grow."""

import contextlib
import threading
import unittest
from shutil import disk_usage

from failures import BUCKET, SMALL, content, get, prepare, put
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
                wait("no byte is free", lambda: not any(disk_usage(it).free for it in full.drives))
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


if __name__ == "__main__":
    unittest.main()
