"""Backups of a store with a tier, and two copies of such a store."""

import time
import unittest

from tier_fixture import (
    CLASS,
    DAMAGED,
    MIB,
    OUTAGE,
    TierCase,
    alerts,
    await_tier,
    held,
    metric,
    put,
    read,
    spoil,
    tier,
    tiers,
    wait,
)

# isort: split
from migration import add_target, in_days


def last_backup(node, target):
    backup = node.cli_json("backup", "list", target)["backups"][-1]
    return backup["tieredBytes"], backup["includesTiers"]


class Backups(TierCase):
    def setUp(self):
        super().setUp()
        self.target = str(self.directory / "backups")

    def restore_store(self, original, *flags):
        key_file = f"{original.drives[0]}/store.key"
        return self.restored(self.target, "--store-key-file", key_file, *flags)

    def test_files_stay_while_a_backup_needs_them(self):
        node, s3 = self.store_with_tier(COFFER_BACKUP_TARGET=self.target, COFFER_BACKUP_KEEP="1")
        bodies = {key: put(s3, key) for key in ("pruned", "released")}
        await_tier(node, versions=2)
        self.assertRegex(node.coffer("backup", "create", warnings=True), "tier")
        self.assertEqual(last_backup(node, self.target), (600_000, False))
        self.assertEqual(tiers(node)["dependentBackups"], 1)
        wait("an alert is raised", lambda: b"backupTiers" in node.manage("GET", "alerts").body)
        node.coffer("backup", "create", "--tiers-kept-at", "a second region")
        wait("the alert ends", lambda: b"backupTiers" not in node.manage("GET", "alerts").body)

        # No backup has this one, and its removal shows that the other has had its turn.
        put(s3, "later")
        await_tier(node, versions=3)
        for key in "pruned", "later":
            s3.delete_object(Bucket="data", Key=key)
        wait("a file is removed", lambda: len(self.files()) < 3)
        await_tier(node, versions=1, deletedFiles=1)
        self.assertTrue(self.contents().keys() == set(bodies.values()))
        node.coffer("restore", self.target, "--bucket", "data", "--as", "before")
        self.assert_reads(s3, bodies, Bucket="before")
        for key in bodies:
            s3.delete_object(Bucket="before", Key=key)

        node.coffer("backup", "create")
        s3.delete_object(Bucket="data", Key="released")
        wait("pruning releases a file", lambda: len(self.files()) == 1)
        self.assertTrue(self.contents().keys() == {bodies["released"]})
        node.coffer("tier", "release-backups", "--before", f"{in_days(2):%F}")
        self.assertEqual(tiers(node)["dependentBackups"], 0)
        wait("the last file is removed", lambda: not self.files())

    def test_a_backup_with_the_tiers_outlives_their_files(self):
        node, s3 = self.store_with_tier()
        node.announced.extend([DAMAGED, "does not have the bytes of this object"])
        bodies = {"lost": put(s3, "lost"), "sse": put(s3, "sse", ServerSideEncryption="AES256")}
        shown = await_tier(node, versions=2)
        node.coffer("backup", "create", self.target, "--include-tiers")
        self.assertEqual(last_backup(node, self.target), (shown["bytes"], True))
        self.assertEqual(tiers(node)["dependentBackups"], 0)

        self.minio.s3.delete_object(Bucket=self.remote, Key=self.contents()[bodies["lost"]])
        node.coffer("scrub", code=3)
        self.assertIsNotNone(await_tier(node, state="damaged", damagedFiles=1)["checked"])
        self.assertEqual(metric(node, "damaged_files"), 1)
        self.assertIn(DAMAGED, node.log())
        self.assertIn(CLASS, str(alerts(node)))
        unreadable = node.coffer("object", "unreadable", code=3)
        self.assertEqual([key in unreadable for key in bodies], [True, False], unreadable)
        self.assertIn(CLASS, self.assert_fails(500, read, s3, "lost"))
        node.coffer("restore", self.target, "--bucket", "data", "--replace-unreadable")
        self.assert_reads(s3, bodies)
        await_tier(node, state="healthy", damagedFiles=0, versions=2)

        node.kill()
        for key in self.files():
            self.minio.s3.delete_object(Bucket=self.remote, Key=key)
        restored = self.restore_store(node)
        self.assert_reads(restored.s3(), bodies)
        self.assertEqual(tier(restored)["versions"], 0)
        restored.coffer("tier", "confirm", CLASS, "--yes")
        await_tier(restored, versions=2)
        self.assert_reads(restored.s3(), bodies)

    def test_a_restore_leaves_the_data_in_the_tier_or_removes_its_files_later(self):
        node, s3 = self.store_with_tier()
        bodies = {"kept": put(s3, "kept"), "local": put(s3, "local", StorageClass="STANDARD")}
        await_tier(node, versions=1)
        node.coffer("backup", "create", self.target, "--include-tiers")
        node.kill()
        referring = self.restore_store(node, "--leave-in-tiers")
        self.assertEqual(tier(referring)["versions"], 1)
        self.assert_reads(referring.s3(), bodies)
        referring.kill()

        restored, files = self.restore_store(node), self.files()
        await_tier(restored, versions=0, deletedFiles=1)
        restored.coffer("tier", "claim", CLASS)
        restored.coffer("tier", "release-backups", "--before", f"{in_days(2):%F}")
        wait("the original's file is removed", lambda: not files & self.files())
        self.assert_reads(restored.s3(), bodies)

    def test_a_backup_is_complete_only_if_the_tier_has_its_files(self):
        relay = self.relay()
        node, s3 = self.store_with_tier(relay.url, COFFER_BACKUP_TARGET=self.target, COFFER_BACKUP_KEEP="1")
        node.announced.extend([*OUTAGE, DAMAGED, "It is incomplete", "is missing objects"])
        put(s3, "tiered")
        local = {"local": put(s3, "local", StorageClass="STANDARD")}
        await_tier(node, versions=1)
        node.coffer("backup", "create")

        spoil(relay, "", lambda response: response._replace(status=403))
        for flags in [], ["--include-tiers"]:
            self.assertIn(CLASS, node.coffer("backup", "create", *flags, code=3))
        node.coffer("restore", self.target, "--bucket", "data", "--prefix", "local", "--as", "back")
        self.assert_reads(s3, local, Bucket="back")
        relay.faults.clear()
        self.assertIn("Backups [1, 3] also need", node.coffer("backup", "verify"))
        self.assertEqual(node.coffer("backup", "list").count("a tier was unavailable"), 1)
        restore = ["restore", self.target, str(self.directory / "copy"), "--store-key-file"]
        self.assertIn("not checked", node.coffer(*restore, f"{node.drives[0]}/store.key"))

        # Neither a read nor a scrub has noticed this.
        self.minio.s3.delete_object(Bucket=self.remote, Key=self.files().pop())
        node.coffer("backup", "create", code=3)
        listed = node.cli_json("backup", "list")["backups"]
        self.assertEqual([it["number"] for it in listed], [4, 1])
        node.announced.append("Corrupt backups")
        self.assertIn("Corrupt backups: [4]", node.coffer("backup", "verify", code=3))

    def test_an_outage_of_one_tier_leaves_out_only_its_data(self):
        relay, other = self.relay(), "STANDARD_IA"
        node, s3 = self.store_with_tier(relay.url)
        node.announced.extend([*OUTAGE, DAMAGED, "It is incomplete"])
        self.create_tier(node, name=other)
        failing = {f"failing/{n}": put(s3, f"failing/{n}") for n in range(4)}
        await_tier(node, versions=4)
        healthy = {"healthy": put(s3, "healthy", StorageClass=other)}
        await_tier(node, other, versions=1)

        spoil(relay, f".*/{CLASS}/", lambda response: response._replace(status=403))
        node.coffer("backup", "create", self.target, "--include-tiers", code=3)
        relay.faults.clear()
        self.minio.s3.delete_object(Bucket=self.remote, Key=self.contents()[healthy["healthy"]])
        node.coffer("restore", self.target, "--bucket", "data", "--as", "back")
        self.assert_reads(s3, healthy | failing, Bucket="back")

    def test_moves_wait_for_a_running_backup(self):
        node, s3 = self.store_with_tier(COFFER_BACKUP_HOLD_MAX="1MiB")
        relay = self.relay()
        bodies = {str(n): put(s3, str(n), 3 * MIB, StorageClass="STANDARD") for n in range(3)}
        add_target(node, "far", relay.url, "--bucket", f"{self.remote}/backups", key=self.minio.key)
        with held(relay, "PUT .*/rows/"):
            node.manage("POST", "backups", {"target": "target://far"}).expect(202)
            wait("the backup runs", lambda: any("/rows/" in it for it in relay.seen))
            node.coffer("bucket", "lifecycle", "add", "data", "--transition", f"{CLASS}=0", "--yes")
            wait("an upload is done", self.files)
            time.sleep(3)
        await_tier(node, versions=3)
        [job] = node.cli_json("backup", "status")["jobs"]
        self.assertEqual(job["state"], "done", job)
        self.assert_reads(s3, bodies)

        with held(relay, "GET .*/packs/"):
            node.manage("POST", "backups", {"target": "target://far"}).expect(202)
            wait("progress", lambda: b"Checking the last backup" in node.manage("GET", "backups/state").body)
            # The snapshot refers to this file, although the store no longer does when it is checked.
            node.announced.append("is missing objects")
            self.minio.s3.delete_object(Bucket=self.remote, Key=self.files().pop())
            for key in bodies:
                s3.delete_object(Bucket="data", Key=key)
            await_tier(node, versions=0)
        wait("it is incomplete", lambda: node.cli_json("backup", "status")["jobs"][0]["state"] == "damaged")

    def test_an_older_backup_runs_beside_its_original(self):
        relay = self.relay()
        original, s3 = self.store_with_tier(relay.url)
        saved = {key: put(s3, key) for key in ("kept", "deleted")}
        await_tier(original, versions=2)
        original.coffer("backup", "create", self.target)
        s3.delete_object(Bucket="data", Key="deleted")
        newer = put(s3, "newer")

        copy = self.restore_store(original)
        copy.coffer("backup", "resume")
        copy_s3 = copy.s3()
        put(copy_s3, "own")
        for node, versions in (original, 2), (copy, 3):
            await_tier(node, state="shared", otherCopies=1, versions=versions)
            self.assertIn(CLASS, str(alerts(node)))
        self.assert_reads(copy_s3, saved)
        for key in "kept", "own":
            copy_s3.delete_object(Bucket="data", Key=key)
        # Both list the markers at each heartbeat. Alone, they would delete after three.
        relay.seen.clear()
        wait("four heartbeats pass", lambda: sum("copies" in it for it in relay.seen) >= 2 * 4)
        self.assertEqual(len(self.files()), 4)
        self.assert_reads(s3, {"kept": saved["kept"], "newer": newer})

        original.kill()
        copy.coffer("tier", "claim", CLASS)
        await_tier(copy, state="healthy", otherCopies=0)
        wait("a file is removed", lambda: len(self.files()) < 4)
        # The backup still needs two files, and only the original knew the third.
        self.assertTrue(self.contents().keys() == {*saved.values(), newer})


if __name__ == "__main__":
    unittest.main()
