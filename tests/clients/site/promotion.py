"""Planned and forced promotions, and the return of a former primary."""

import itertools
import threading
import unittest

from botocore.exceptions import ClientError
from sites import Pair, migration, read, run_offline, wait

CUSTOMER = {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": "k" * 32}


class Promotion(Pair):
    def setUp(self):
        self.create()
        s3 = self.a.s3()
        for bucket in "plain", "history":
            s3.create_bucket(Bucket=bucket)
        migration.set_versioning(s3, "history")
        self.pair()

    def write_until_rejected(self, site, prefix, acknowledged):
        # It makes one attempt, so the 503 of a switch ends it as the 403 of a standby does.
        s3 = site.s3(retries=False)
        for number in itertools.count():
            try:
                s3.put_object(Bucket="plain", Key=f"{prefix}/{number}", Body=b"x")
            except ClientError:
                return
            acknowledged.append(f"{prefix}/{number}")
            threading.Event().wait(0.01)

    def test_a_planned_promotion_under_load_loses_nothing(self):
        for round, (old, new) in enumerate([(self.a, self.b), (self.b, self.a)]):
            keys = []
            writers = [
                threading.Thread(target=self.write_until_rejected, args=(old, f"{round}-{n}", keys))
                for n in range(3)
            ]
            for writer in writers:
                writer.start()
            wait("writes flow", lambda keys=keys: len(keys) > 20)
            new.coffer("site", "promote")
            for writer in writers:
                writer.join()
            self.assertLessEqual(set(keys), {it[0] for it in migration.versions(new.s3(), "plain")})
            self.assert_read_only(old, new, "plain")
            new.s3().delete_object(Bucket="plain", Key=keys[0])
            new.s3().put_object(Bucket="plain", Key=keys[1], Body=b"changed")
            new.sync()
            self.assert_same("plain")
            self.assertEqual(old.role(), "standby")

    def test_a_promotion_that_cannot_finish_gives_the_writes_back(self):
        a, b, s3 = self.a, self.b, self.a.s3()
        a.coffer("target", "set", "second", "--bandwidth", "16KiB")
        a.coffer("site", "pair", "second", "--allow-plaintext")
        s3.put_object(Bucket="plain", Key="large", Body=bytes(4 << 20))
        self.assertIn("not become the primary", b.coffer("site", "promote", "--timeout", "3s", code=None))
        a.becomes("primary")
        s3.put_object(Bucket="plain", Key="later", Body=b"2")

    def test_a_former_primary_keeps_what_only_it_has(self):
        a, b, old, new = self.a, self.b, self.a.s3(), self.b.s3()
        for key in "both", "overwritten", "deleted-at-a", "deleted-at-b":
            old.put_object(Bucket="plain", Key=key, Body=b"shared")
        a.sync()
        b.kill()
        for bucket, key in ("plain", "both"), ("plain", "overwritten"), ("history", "new"):
            old.put_object(Bucket=bucket, Key=key, Body=b"only at a")
        old.put_object(Bucket="plain", Key="sealed", Body=b"only at a", **CUSTOMER)
        old.delete_object(Bucket="plain", Key="deleted-at-a")
        old.create_bucket(Bucket="unsent")
        old.put_object(Bucket="unsent", Key="key", Body=b"only at a")
        a.node.user("unsent-user")
        a.kill()
        b.start()
        self.assertIn("use --force", b.coffer("site", "promote", code=None))
        self.assertIn("may be missing", b.coffer("site", "promote", "--force", code=None))
        b.coffer("site", "promote", "--force", "--yes")
        new.put_object(Bucket="plain", Key="both", Body=b"at b")
        new.delete_object(Bucket="plain", Key="deleted-at-b")

        a.start()
        self.assert_read_only(a, b, "plain")
        b.sync()
        self.assert_same("plain", "history")
        self.assertEqual(read(old, "plain", "overwritten"), b"shared")
        self.assertEqual(read(old, "unsent", "key"), "NoSuchBucket")
        lines = a.kept_lines()
        kept = {(it["bucket"], it["key"]): it for it in lines if it["change"] == "version"}
        plain = {("plain", key) for key in ("both", "overwritten", "sealed")}
        self.assertEqual(set(kept), plain | {("history", "new"), ("unsent", "key")})
        self.assertEqual([it["key"] for it in lines if it["change"] == "deletion"], ["deleted-at-a"])
        self.assertIn(("settingAdded", "user"), [(it["change"], it.get("kind")) for it in lines])

        # After the switch back, the kept bucket is an ordinary one.
        a.coffer("site", "promote")
        a.sync()
        for (_, key), line in kept.items():
            options = CUSTOMER if key == "sealed" else {}
            self.assertEqual(read(new, line["in"], line["keptAs"], **options), b"only at a")

    def test_a_restored_primary_does_not_touch_its_standby(self):
        a, b = self.a, self.b
        a.coffer("backup", "create", f"{a.node.folder}/backup")
        a.s3().create_bucket(Bucket="friday")
        a.sync()
        a.kill()
        key, a.node.drives = f"{a.node.drives[0]}/store.key", [f"{a.node.folder}/restored"]
        run_offline(a, "restore", "backup", *a.node.drives, "--store-key-file", key)
        a.node.environment["COFFER_STORE_KEY_FILE"] = key
        a.cluster.announce("restored")
        a.start()
        self.assertEqual(a.role(), "restored")
        self.assert_read_only(a, b, "plain")
        wait("the standby knows", lambda: b.status()["pair"]["other"]["role"] == "restored")
        b.s3().head_bucket(Bucket="friday")
        self.assertIn("use --force", b.coffer("site", "promote", code=None))
        a.coffer("site", "unpair", "--yes")
        a.s3().put_object(Bucket="plain", Key="free", Body=b"x")


if __name__ == "__main__":
    unittest.main()
