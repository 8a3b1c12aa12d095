"""Rotating the store key and the root key of a server without peers."""

import http.client
import os
import random
import re
import shutil
import threading
import unittest
from pathlib import Path

from fixture import ROOT, Key, Request, wait
from key_rotation_fixture import (
    NodeCase,
    Secrets,
    assert_start_fails,
    key_on,
    rotate,
    rotate_root,
    status,
    works,
    write_secret,
)


class StoreKey(NodeCase):
    def test_on_the_drive(self):
        node = self.node()
        [drive] = node.drives
        before, first = Secrets(node), key_on(drive)
        rotated = rotate(node)
        self.assertEqual((rotated["id"], rotated["previousId"]), (key_on(drive), first))
        self.assertEqual(node.metric("store_key_overlap"), 1)
        during = Secrets(node, "during")
        self.assertEqual(node.cli_json("store-key", "retire")["outdatedSecrets"], 0)
        self.assertEqual(node.metric("store_key_overlap"), 0)
        before.check(node)
        node.rebuild_index()
        before.check(node)
        during.check(node)
        self.assertEqual(node.coffer("audit", "list").count("coffer:RotateStoreKey"), 2)
        node.stop()
        previous = Path(drive, f"store.key.{first}")
        self.assertEqual(previous.stat().st_mode & 0o777, 0o600)
        node.environment["COFFER_STORE_KEY_FILE"] = str(previous)
        assert_start_fails(node, f"{first} was retired: give the one with the ID {rotated['id']}")

    def test_off_the_drive(self):
        file, new = write_secret(self.directory / "key"), write_secret(self.directory / "new")
        node = self.node(COFFER_STORE_KEY_FILE=file)
        data = Secrets(node)
        self.assertIn("--new-key-file", node.coffer("store-key", "rotate", "--yes", code=None))
        node.manage("POST", "store-key/rotate", {"key": Path(file).read_text()}).expect(400)
        rotate(node, "--new-key-file", new)
        node.kill()
        node.start()
        data.check(node)
        self.assertIn(b"this server", node.manage("POST", "store-key/retire", {}).expect(409).body)
        os.replace(new, file)
        node.coffer("store-key", "retire")
        node.kill()
        node.start()
        data.check(node)
        self.assertEqual(list(Path(node.drives[0]).glob("store.key*")), [])
        self.assertNotIn(Path(file).read_text(), node.log() + node.coffer("audit", "list", "--json"))
        # A restore retires the configured root key, so the drive gets the only copy of a new one.
        target = str(self.directory / "backups")
        node.coffer("backup", "create", target)
        node.coffer("backup", "create", target, key=rotate_root(node, "0s"))
        restored = self.node(start=False, COFFER_STORE_KEY_FILE=file)
        restored.announced.append("was rotated out")
        restored.coffer("restore", target, *restored.drives, "--number=1", "--store-key-file", file)
        restored.start()
        text = Path(restored.drives[0], "credentials").read_text()
        root = Key(*re.search(r'user = "(.*?):(.*)"', text).groups())
        wait(
            "an alert",
            lambda: b"keyService:root-key" in restored.manage("GET", "alerts", key=root).body,
        )

    def test_a_key_that_may_be_the_last_copy_stays_and_is_named(self):
        node = self.node()
        file = Path(node.drives[0], "store.key")
        node.kill()
        node.environment["COFFER_STORE_KEY"] = file.read_bytes()[16:48].hex()
        node.environment = {k: v for k, v in node.environment.items() if "_ROOT_" not in k}
        node.start()

        def alerts():
            listed = node.manage("GET", "alerts").expect(200).json()["alerts"]
            return {it["id"]: it["message"] for it in listed}

        self.assertIn("store.key", wait("an alert", lambda: alerts().get("keyService:store-key")))
        self.assertIn("keyService:root-key", alerts())
        file.unlink()
        wait("the alert ends", lambda: "keyService:store-key" not in alerts())

    def test_backups_stay_restorable(self):
        node, target = self.node(), str(self.directory / "backups")
        node.announced.append("--passphrase-file")
        data = Secrets(node)
        passphrase = ["--passphrase-file", write_secret(self.directory / "passphrase")]
        node.coffer("backup", "create", target, *passphrase)
        current = f"{node.drives[0]}/store.key"
        previous = f"{current}.{rotate(node)['previousId']}"
        self.assertIn("without the store key", node.coffer("backup", "create", target, code=None))
        node.coffer("restore", target, "unused", "--store-key-file", previous, code=2)
        restored = self.restored(target, "--store-key-file", current)
        data.check(restored)
        # The backup has the history, but not the handover.
        self.assertTrue(status(restored)["rotatedAt"])
        self.assertIsNone(status(restored).get("previousId"))
        data.check(self.restored(target, "--number", "1", "--store-key-file", current))
        # These do not open the later backup, so its revocations are unknown.
        for key in (["--store-key-file", previous], passphrase):
            data.check(self.restored(target, "--number", "1", *key, code=3))
        node.coffer("restore", target, "--number", "1", "--bucket", "vault", "--as", "copy")
        self.assertEqual(node.signed(Request("GET", "/copy/file")).body, b"secret text")

    def test_bad_requests_change_nothing(self):
        node = self.node()
        before = status(node)
        for key in ("", "0" * 63, "0" * 65, "g" * 64, "+1" * 32, "é" * 32, 7):
            node.manage("POST", "store-key/rotate", {"key": key}).expect(400)
        for file in ("missing", ".", write_secret(self.directory / "key", "too short")):
            node.coffer("store-key", "rotate", "--yes", "--new-key-file", file, code=2)
        node.manage("POST", "store-key/retire", {"force": True}).expect(409)
        self.assertEqual(status(node), before)
        rotate(node)
        node.manage("POST", "store-key/rotate", {}).expect(409)


class Failures(NodeCase):
    def test_a_new_key_that_is_lost_before_it_is_installed(self):
        file, new = write_secret(self.directory / "key"), self.directory / "new"
        node = self.node(start=False)
        node.configure(f'store_key_file = "{file}"')
        node.start()
        first, data = status(node)["id"], []
        for attempt in range(3):
            rotated = rotate(node, "--new-key-file", write_secret(new))
            self.assertEqual(rotated["previousId"], first)
            node.manage("POST", "store-key/retire", {"force": True}).expect(409)
            data.append(Secrets(node, f"attempt-{attempt}"))
        node.check()
        os.replace(new, file)
        wait("it is installed", lambda: not status(node)["pendingNodes"])
        node.manage("POST", "store-key/rotate", {"key": "5a" * 32}).expect(409)
        node.coffer("store-key", "retire")
        node.check()
        for secrets in data:
            secrets.check(node)

    @unittest.skipUnless(shutil.which("strace"), "needs strace")
    def test_a_key_file_counts_only_once_it_is_flushed(self):
        file, new = write_secret(self.directory / "key"), write_secret(self.directory / "new")
        node = self.node(start=False, COFFER_STORE_KEY_FILE=file)
        node.announced.append("cannot flush store_key_file")
        node.prefix = [shutil.which("strace"), "-Df", "--seccomp-bpf", "-o/dev/null", "-P", file]
        node.prefix += ["--trace=fsync", "--inject=fsync:error=EIO"]
        node.start()
        rotate(node, "--new-key-file", new)
        shutil.copy(new, file)
        node.coffer("store-key", "retire", code=None)
        wait("the warning", lambda: "cannot flush store_key_file" in node.log())

    def test_the_last_backup_that_a_passphrase_restores_is_kept(self):
        node, target = self.node(COFFER_BACKUP_KEEP="1"), str(self.directory / "backups")
        node.announced.append("--passphrase-file")
        data = Secrets(node)
        passphrase = ["--passphrase-file", write_secret(self.directory / "passphrase")]
        node.coffer("backup", "create", target, *passphrase)
        rotate(node)
        for _ in range(2):
            self.assertIn("newer than backup 1", node.coffer("backup", "create", target, code=None))
        self.assertIn(b"--passphrase-file", node.manage("GET", "overview").body)
        node.check()
        self.assertIn(b"is incomplete", node.manage("GET", "overview").body)
        data.check(self.restored(target, "--number", "1", *passphrase, code=3))
        node.coffer("backup", "create", target, *passphrase)
        self.assertIn("with the store key", node.coffer("backup", "create", target))
        self.assertEqual(len(list(Path(target, "backups").iterdir())), 1)
        data.check(self.restored(target, *passphrase))

    def test_a_store_that_is_restored_with_an_earlier_key_keeps_that_backup_too(self):
        node, target = self.node(), str(self.directory / "backups")
        data = Secrets(node)
        passphrase = ["--passphrase-file", write_secret(self.directory / "passphrase")]
        node.coffer("backup", "create", target, *passphrase)
        rotate(node)
        node.coffer("backup", "create", target, *passphrase)
        node.kill()
        node = self.node(start=False, COFFER_BACKUP_KEEP="1")
        node.announced.append("--passphrase-file")
        node.coffer("restore", target, *node.drives, "--number", "1", *passphrase)
        node.start()
        for flags in ["--take-over"], []:
            said = node.coffer("backup", "create", target, *flags, code=3)
            self.assertIn("newer than backup 2", said)
        data.check(self.restored(target, "--number", "2", *passphrase, code=3))

    def test_kills_during_rotations(self):
        node = self.node(drives=3)
        data, seen = Secrets(node), set()
        for _ in range(10):
            killer = threading.Timer(random.uniform(0.05, 0.4), node.kill)
            killer.start()
            with self.assertRaises((OSError, http.client.HTTPException)):
                while True:
                    node.manage("POST", "store-key/rotate", {}).expect(200, 409)
                    node.manage("POST", "store-key/retire", {"force": True}).expect(200)
            killer.join()
            node.start()
            data.check(node)
            self.assertEqual({key_on(drive) for drive in node.drives}, {status(node)["id"]})
            seen.add(status(node)["id"])
        self.assertGreater(len(seen), 1)
        wait("all is re-encrypted", lambda: status(node)["outdatedSecrets"] == 0)
        node.check()

    def test_a_drive_that_was_away_gets_the_key(self):
        node = self.node(drives=3)
        node.announced.append("drive")
        data, drive = Secrets(node), node.drives[0]
        for returns_at_start in (True, False):
            node.stop()
            os.rename(drive, f"{drive}.away")
            node.start()
            rotate(node)
            node.coffer("store-key", "retire")
            if returns_at_start:
                node.kill()
            os.rename(f"{drive}.away", drive)
            if returns_at_start:
                node.start()
            wait("it has the key", lambda: key_on(drive) == status(node)["id"])
            wait("it has caught up", lambda: node.metric("safe") == 1, 60)
            data.check(node)
        added = Path(node.folder, "added")
        added.mkdir()
        node.coffer("drive", "add", str(added))
        self.assertEqual(key_on(added), status(node)["id"])
        node.check()

    def test_a_backup_elsewhere_does_not_speak_for_the_configured_target(self):
        node = self.node(COFFER_BACKUP_TARGET=str(self.directory / "usual"))
        words = write_secret(self.directory / "words")
        node.coffer("backup", "create", warnings=True)
        node.coffer("backup", "create", str(self.directory / "other"), "--passphrase-file", words, warnings=True)
        self.assertIn("usual does not include the store key", node.coffer("backup", "status", "--json"))

    def test_lost_files_after_a_rotation(self):
        node, target = self.node(), str(self.directory / "backups")
        [drive] = node.drives
        data = Secrets(node)
        rotate(node)
        node.coffer("store-key", "retire")
        node.coffer("backup", "create", target)
        self.assertFalse(works(self.restored(target, "--without-store-key"), data.key))
        node.stop()
        reset = ["store", "reset-key", drive, "--yes", "--discard-encrypted"]
        self.assertIn("is not lost", node.coffer(*reset, code=1))
        node.configure(f'store_key_file = "{write_secret(self.directory / "wrong")}"')
        node.coffer(*reset, code=1)
        node.configure("")
        for file in Path(drive).glob("drive.id*"):
            file.unlink()
        node.coffer("store", "rebuild-index", drive)
        node.start()
        data.check(node)
        node.stop()
        shutil.move(f"{drive}/store.key", self.directory)
        self.assertIn("Users deleted: 1", node.coffer(*reset))
        node.start()
        later = Secrets(node, "later")
        rotate(node)
        node.coffer("store-key", "retire")
        node.check()
        later.check(node)


class RootKey(NodeCase):
    def test_a_generated_key(self):
        node = self.node(start=False)
        del node.environment["COFFER_ROOT_ACCESS_KEY"], node.environment["COFFER_ROOT_SECRET_KEY"]
        node.start()

        def in_file():
            text = Path(node.drives[0], "credentials").read_text()
            return Key(*re.search(r'user = "(.*):(.*)"', text).groups())

        first = in_file()
        second = rotate_root(node, "1h", first)
        wait("the file has the new key", lambda: in_file() == second)
        node.kill()
        node.start()
        self.assertTrue(works(node, first) and works(node, second))
        node.manage("POST", "root-key/rotate", {"overlapSeconds": 0}, first).expect(409)
        node.manage("DELETE", f"access-keys/{first.access}", key=second).expect(204)
        third = rotate_root(node, "1s", second)
        wait("the overlap ends", lambda: not works(node, second))
        audit = node.coffer("audit", "list", "--json", key=third)
        self.assertIn("coffer:RotateRootKey", audit)
        self.assertNotIn(third.secret, audit + node.log())

    def test_outdated_settings_do_not_bring_a_key_back(self):
        node = self.node()
        node.announced.append("was rotated out")
        new = Key("NEWROOTKEY", "another-secret-for-root")
        file = write_secret(self.directory / "root", f"\ufeff{new.token}\r\n")
        node.coffer("root-key", "rotate", "--new-key-file", file, "--overlap", "0s", "--yes")
        node.kill()
        node.start()
        self.assertEqual((works(node, ROOT), works(node, new)), (False, True))
        self.assertIn("was rotated out", node.log())
        back = {"overlapSeconds": 0, "key": ROOT.token}
        node.manage("POST", "root-key/rotate", back, new).expect(400)
        # Settings with a secret that was never used replace the root key, also in an overlap.
        generated = rotate_root(node, "1h", new)
        configured = Key(new.access, ROOT.secret)
        node.environment["COFFER_ROOT_ACCESS_KEY"] = configured.access
        node.kill()
        node.start()
        working = [key for key in (new, generated, configured) if works(node, key)]
        self.assertEqual(working, [configured])
        self.assertFalse(Path(node.drives[0], "credentials").exists())

    def test_bad_keys_are_rejected(self):
        node = self.node()
        taken = [f"{key.access}:a-new-secret" for key in (ROOT, node.key())]
        for key in ("", "no-colon", "ROOT2:short", "minioadmin:minioadmin", "a/b:long-one", *taken):
            node.manage("POST", "root-key/rotate", {"overlapSeconds": 0, "key": key}).expect(400)
        node.coffer("root-key", "rotate", "--overlap", "91d", "--yes", code=None)
        self.assertTrue(works(node, ROOT))


if __name__ == "__main__":
    unittest.main()
