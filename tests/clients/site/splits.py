"""What a former primary did before a forced promotion, and histories that dates would get wrong."""

import datetime
import json
import unittest

from rot import rot, sound_body
from sites import Pair, delivery, migration, read, run_offline, wait

KMS = {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "payroll"}


def locked(mode):
    until = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=1)
    return {"ObjectLockMode": mode, "ObjectLockRetainUntilDate": until}


class Splits(Pair):
    def setUp(self):
        self.create()
        self.old, self.new = self.a.s3(), self.b.s3()
        self.old.create_bucket(Bucket="plain", ObjectOwnership="ObjectWriter")
        self.pair()

    def test_buckets_that_were_created_again_are_filled(self):
        buckets = [f"again-{number}" for number in range(10)]
        for bucket in buckets:
            self.old.create_bucket(Bucket=bucket)
            self.old.put_object(Bucket=bucket, Key="shared", Body=b"1")
        with self.split():
            for bucket in buckets:
                self.old.delete_object(Bucket=bucket, Key="shared")
                self.old.delete_bucket(Bucket=bucket)
                self.old.create_bucket(Bucket=bucket)
        self.rejoin()
        self.assertEqual({read(self.old, bucket, "shared") for bucket in buckets}, {b"1"})

    def test_unsent_locks_acls_and_disabled_keys_are_kept_and_block_nothing(self):
        a, old = self.a, self.old
        a.coffer("kms", "create", "payroll")
        reader = a.node.user("reader", "readonly")
        old.delete_public_access_block(Bucket="plain")
        old.put_object(Bucket="plain", Key="public", Body=b"1", ACL="public-read")
        old.create_bucket(Bucket="records", ObjectLockEnabledForBucket=True)
        held = {"Bucket": "records", "Key": "held"}
        held["VersionId"] = old.put_object(**held, Body=b"evidence")["VersionId"]
        with self.split():
            old.put_object_acl(Bucket="plain", Key="public", ACL="private")
            old.put_object_legal_hold(**held, LegalHold={"Status": "ON"})
            old.put_object(Bucket="plain", Key="salaries", Body=b"secret", **KMS)
            a.coffer("kms", "disable", "payroll", "--yes")
            migration.set_versioning(old, "plain")
            old.put_object_lock_configuration(
                Bucket="plain", ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"}
            )
            old.create_bucket(Bucket="vault", ObjectLockEnabledForBucket=True)
            old.put_object(Bucket="vault", Key="deed", Body=b"mine", **locked("COMPLIANCE"))
        self.new.delete_object(**held)
        self.new.put_object(Bucket="plain", Key="public", Body=b"2")
        a.start()
        remedy = "enable versioning and object lock at the primary"
        wait("it says what it cannot undo", lambda: remedy in self.b.coffer("site", "status"))
        self.b.coffer("site", "status", "--wait", "--timeout", "1s", code=1)
        printed = self.b.coffer("site", "verify", "--json", code=1)
        different = json.JSONDecoder().raw_decode(printed)[0]["settings"]
        self.assertIn("plain", [it["name"] for it in different], printed)
        migration.set_versioning(self.new, "plain")
        self.new.put_object_lock_configuration(
            Bucket="plain", ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"}
        )
        self.b.sync()

        self.assertEqual(read(old, "plain", "public"), b"2")
        lines = {(it["change"], it.get("key")): it for it in a.kept_lines()}
        self.assertLessEqual({("locked", "held"), ("locked", "deed")}, set(lines))
        self.assertIn(("acl", "public"), lines)
        self.assertEqual(read(old, "records", "held", VersionId=held["VersionId"]), b"evidence")
        self.assertEqual(read(a.s3(reader), "vault", "deed"), "AccessDenied")
        salaries = lines["version", "salaries"]
        self.assertIn("Disabled", read(old, salaries["in"], salaries["keptAs"]))
        self.b.coffer("kms", "enable", "payroll")
        self.b.sync()
        for change, body in (("attributes", "held"), b"evidence"), (("version", "salaries"), b"secret"):
            where = lines[change]["in"], lines[change]["keptAs"]
            self.assertEqual(read(old, *where), body)
            self.assertEqual(read(a.s3(reader), *where), "AccessDenied")
        a.coffer("site", "promote")
        a.sync()
        self.assertEqual(read(self.new, "vault", "deed"), b"mine")

    def test_a_damaged_unsent_version_is_listed_and_blocks_nothing(self):
        a, old = self.a, self.old
        with self.split():
            for key in "rotten", "sound":
                old.put_object(Bucket="plain", Key=key, Body=sound_body(key))
            # After a crash, recovery would take damage in the last write for a torn one.
            a.node.stop()
            a.start()
        rot(a, sound_body("rotten"))
        self.rejoin()
        self.assertEqual(a.kept(), {("plain", "sound"): sound_body("sound")})
        [line] = [it for it in a.kept_lines() if it["change"] == "unreadable"]
        self.assertEqual(line["key"], "rotten")
        self.assertIn("damaged", line["reason"])
        self.b.coffer("site", "verify")

    def test_a_kept_copy_stays_under_a_key_that_was_never_sent(self):
        a, b = self.a, self.b
        with self.split():
            a.coffer("kms", "create", "payroll")
            self.old.put_object(Bucket="plain", Key="salaries", Body=b"secret", **KMS)
        self.rejoin()
        self.assertEqual(a.kept(), {("plain", "salaries"): b"secret"})
        b.coffer("site", "verify")
        b.coffer("site", "put-back", "--yes")
        self.assertEqual(read(self.new, "plain", "salaries"), b"secret")
        b.coffer("kms", "disable", "payroll", "--yes")
        b.sync()
        self.assertIn("Disabled", a.kept()["plain", "salaries"])

    def test_a_split_without_changes_keeps_nothing(self):
        with self.split():
            pass
        self.rejoin()
        self.assertEqual(self.a.status()["kept"], [])
        self.assertNotIn("unused", self.b.coffer("alert", "list"))

    def test_named_keys_arrive_before_their_objects(self):
        self.b.node.announced.append("has not arrived yet")
        for number in range(5):
            self.a.coffer("kms", "create", f"key-{number}")
            options = KMS | {"SSEKMSKeyId": f"key-{number}"}
            self.old.put_object(Bucket="plain", Key=str(number), Body=b"1", **options)
        self.a.coffer("kms", "disable", "key-4", "--yes")
        self.a.sync()
        self.assertEqual([read(self.new, "plain", str(number)) for number in range(4)], [b"1"] * 4)
        self.assertIn("Disabled", read(self.new, "plain", "4"))

    def test_the_primary_replaces_whatever_the_standby_has(self):
        a, b, old, new = self.a, self.b, self.old, self.new
        old.put_object(Bucket="plain", Key="restored", Body=b"good")
        a.coffer("backup", "create", f"{a.node.folder}/backup")
        old.put_object(Bucket="plain", Key="restored", Body=b"bad")
        a.sync()
        b.kill()
        old.delete_object(Bucket="plain", Key="restored")
        a.coffer("restore", f"{a.node.folder}/backup", "--bucket", "plain")
        b.start()
        a.sync()
        self.assertEqual(read(new, "plain", "restored"), b"good")

        old.put_object(Bucket="plain", Key="own", Body=b"1")
        b.coffer("site", "promote")
        b.sync()
        a.kill()
        new.put_object(Bucket="plain", Key="own", Body=b"2")
        migration.set_versioning(new, "plain")
        self.rejoin()
        self.assertEqual(read(old, "plain", "own"), b"2")

    def test_undelivered_events_are_listed_and_the_standby_raises_none(self):
        hook = delivery.Hook(self, self.a.node)
        delivery.notify(self.old, "plain", hook.rule(["s3:ObjectCreated:*", "s3:Replication:*"]))
        self.old.put_object(Bucket="plain", Key="sent", Body=b"1")
        self.a.sync()
        delivery.settled(self.a.node, "plain", "notifications")
        self.assertEqual(hook.names(), {"sent": ["s3:ObjectCreated:Put"]})
        with self.split():
            hook.shutdown()
            hook.server_close()
            self.old.put_object(Bucket="plain", Key="unsent", Body=b"2")
        self.rejoin()
        lines = [it for it in self.a.kept_lines() if it["change"] == "undelivered"]
        self.assertIn("unsent", [it["key"] for it in lines])

    def test_a_restored_standby_pauses_the_rules_that_waited(self):
        a, b = self.a, self.b
        a.add_target("third", b)
        delivery.replicate(a.node, "plain", "third", toBucket="elsewhere")
        a.sync()
        b.coffer("backup", "create", f"{b.node.folder}/backup")
        b.kill()
        key, b.node.drives = f"{b.node.drives[0]}/store.key", [f"{b.node.folder}/restored"]
        run_offline(b, "restore", "backup", *b.node.drives, "--store-key-file", key)
        for site in a, b:
            site.cluster.announce("restored", "third")
        b.start()
        b.coffer("site", "unpair", "--yes")
        wait("it says so", lambda: "replication fetch plain" in b.coffer("alert", "list"))
        rules = self.new.get_bucket_replication(Bucket="plain")["ReplicationConfiguration"]["Rules"]
        self.assertEqual([it["Status"] for it in rules], ["Disabled"])


if __name__ == "__main__":
    unittest.main()
