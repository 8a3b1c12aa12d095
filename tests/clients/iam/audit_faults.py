"""The audit file across crashes, a full disk, restores, upgrades and changes of leader."""

import contextlib
import json
import shutil
import subprocess
import tarfile
import unittest
from pathlib import Path

from audit_fixture import DIVERGED, SETTINGS, AuditCase, entry_ids, listed, wait_complete
from fixture import Cluster, Request, wait

RELEASED = Path(__file__).resolve().parents[2] / "tests/released/stores"


class OneNode(AuditCase):
    def test_a_crash_before_the_head_is_stored(self):
        # A copy of the drive has the entries, but not the head that is stored afterwards.
        drive, saved = self.store.drives[0], f"{self.store.folder}/saved"
        self.store.stop()
        confirmed = self.file.stat().st_size
        self.store.configure("")
        self.store.start()
        self.put(5)
        self.store.stop()
        shutil.copytree(drive, saved)
        self.store.configure(SETTINGS)
        self.store.start()
        self.store.stop()
        # The last line is about the settings of that start, which the copy does not know.
        whole = b"".join(self.file.read_bytes().splitlines(keepends=True)[:-1])
        with_hole = whole[: confirmed + 50] + bytes(500) + whole[confirmed + 550 :]
        for content in [whole, whole[:-1], whole[: confirmed + 9], with_hole]:
            shutil.rmtree(drive)
            shutil.copytree(saved, drive)
            self.file.write_bytes(content)
            self.store.start()
            self.assert_complete()
            self.assertTrue(self.file.read_bytes().startswith(whole))
            self.store.stop()

    def test_a_restored_store(self):
        self.store.announced.append(DIVERGED)
        self.settle()
        target, drive = f"{self.store.folder}/backups", self.store.drives[0]
        self.store.coffer("backup", "create", target)
        self.put()
        self.store.stop()
        before = self.file.read_bytes()
        self.store.drives = [f"{self.store.folder}/restored"]
        key = ["--store-key-file", f"{drive}/store.key"]
        self.store.coffer("restore", target, *self.store.drives, *key)
        self.store.start()
        self.put(1)
        self.settle()
        self.assertTrue(self.file.read_bytes().startswith(before))
        (write,) = listed(self.store, "--category", "writes")
        self.assertIn(write["id"], entry_ids(self.file))
        self.rejects("does not confirm")
        self.assertIn("does not confirm", self.verify("--accept-unconfirmed"))

    def test_stores_of_released_formats(self):
        # The tier of a released store is not running.
        self.store.announced += ["clock", "a tier fails"]
        self.store.environment = {}
        archives = sorted(RELEASED.glob("*-one-drive.tar.xz"))
        self.assertTrue(archives)
        for archive in archives:
            self.store.stop()
            self.file.unlink()
            directory = Path(self.store.folder, archive.name)
            with tarfile.open(archive) as packed:
                packed.extractall(directory)
            self.store.drives = [key.parent for key in directory.rglob("store.key")]
            self.store.start()
            self.settle()
            stored = {entry["id"] for entry in listed(self.store)}
            self.assertLessEqual(stored, set(entry_ids(self.file)))
            self.verify()


class FullDisk(unittest.TestCase):
    """The node has a small file system in a mount namespace of its own."""

    def test_entries_wait_in_the_store(self):
        mount = 'mkdir -p small && mount -t tmpfs -o size=128k tmpfs small && exec "$@"'
        cluster = self.enterContext(Cluster(1, start=False))
        cluster.announce("cannot write the audit file")
        (node,) = cluster.nodes
        node.peers, node.prefix = [], ["unshare", "-rm", "sh", "-c", mount, "sh"]
        if subprocess.run([*node.prefix, "true"], cwd=node.folder, check=False).returncode:
            self.skipTest("needs mount namespaces")
        node.environment["COFFER_AUDIT_FILE"] = "small/audit.log"
        node.start()
        file = Path(f"/proc/{node.process.pid}/cwd/small/audit.log")
        wait_complete(node, file)
        with contextlib.suppress(OSError):
            file.with_name("filler").write_bytes(bytes(128 << 10))
        for number in range(30):
            node.signed(Request("PUT", f"/bucket-{number}")).expect(200)
        wait("the file is behind", lambda: node.metric("audit_file_behind"))
        self.assertGreater(node.metric("audit_file_pending_entries"), 0)
        self.assertIn("No space left", node.coffer("status", code=None))
        health = node.ask("GET", "/-/health").expect(200).body
        self.assertEqual(json.loads(health)["failing_checks"], ["audit_file"])
        self.assertNotIn(b"audit.log", health)
        file.with_name("filler").unlink()
        wait_complete(node, file)
        self.assertEqual(entry_ids(file), sorted(entry["id"] for entry in listed(node)))
        node.coffer("audit", "verify", file)
        node.coffer("status")
        self.assertEqual(node.log().count("cannot write the audit file"), 1)


class ThreeNodes(unittest.TestCase):
    def test_every_file_is_complete_after_the_leader_changes(self):
        cluster = self.enterContext(Cluster(3, settings=SETTINGS))
        cluster.announce("is offline", "leader", "cannot write the audit file")
        files = [Path(node.folder, "audit.log") for node in cluster.nodes]
        first = cluster.nodes[0]
        first.signed(Request("PUT", "/photos")).expect(200)
        cluster.followers()[0].coffer("audit", "writes", "photos", "on")
        for _ in range(2):
            for node in cluster.nodes:
                node.signed(Request("PUT", "/photos/large", bytes(300_000))).expect(200)
            cluster.leader().kill()
            cluster.leader().signed(Request("PUT", "/photos/small", b"x")).expect(200)
            cluster.start()
        self.assertEqual(len(listed(first, "--category", "writes")), 8)
        for file in files:
            wait_complete(first, file)
            self.assertEqual(entry_ids(file), sorted(entry["id"] for entry in listed(first)))
            first.coffer("audit", "verify", file)

        # Any node reports the broken file of another.
        link = files[1].with_name("link")
        link.symlink_to("missing/audit.log")
        link.replace(files[1])
        wait("the alert", lambda: b"audit file" in first.manage("GET", "overview").body)


if __name__ == "__main__":
    unittest.main()
