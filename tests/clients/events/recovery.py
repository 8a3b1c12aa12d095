"""A restored store, or a restored bucket, destroys nothing at its destination of replication."""

import datetime
import json
import shutil
import time
import unittest
from typing import ClassVar

from delivery import Hook, Relay, control, migration, notify, replicate, settled, status_when, tag
from migration import add_target, counts, s3_client, set_versioning, versions

KIND = "replication"
KEYS = ["deleted", "idle", "overwritten"]


def without_greeting(response):
    headers = {k: v for k, v in response.headers.items() if not k.startswith("x-coffer-")}
    return response._replace(headers=headers)


class Stores(unittest.TestCase):
    """The bucket `flat` has no versioning, and `deep` has. Both are `copy-of-…` at the destination."""

    maxDiff = None
    ENVIRONMENT = None

    def setUp(self):
        self.store, self.other = migration.Store(environment=self.ENVIRONMENT), migration.Store()
        for store in self.store, self.other:
            self.addCleanup(store.remove)
            self.addCleanup(store.check_log)
        self.s3, self.far = s3_client(self.store.url), s3_client(self.other.url)
        self.relay = Relay(self.other.port)
        self.addCleanup(self.relay.server_close)
        self.relay.handle_error = lambda *_: None  # The destination is stopped for a while.
        self.prepare_relay()
        add_target(self.store, "far", self.relay.url)
        for bucket in "flat", "deep":
            for s3, name in (self.s3, bucket), (self.far, f"copy-of-{bucket}"):
                s3.create_bucket(Bucket=name)
                if bucket == "deep":
                    set_versioning(s3, name)
            self.set_rule(bucket)

    def prepare_relay(self):
        pass

    def set_rule(self, bucket):
        replicate(self.store, bucket, "far", toBucket=f"copy-of-{bucket}", permanentDeletes=True)

    def write(self, day, keys=KEYS):
        for bucket in "flat", "deep":
            for key in keys:
                self.s3.put_object(Bucket=bucket, Key=key, Body=day.encode())

    def settle(self):
        for bucket in "flat", "deep":
            settled(self.store, bucket)

    def is_empty(self, bucket):
        """Reads no object, because one may expire after it was listed."""
        return "Contents" not in self.s3.list_objects_v2(Bucket=bucket)

    def current(self, s3, bucket):
        keys = [it["Key"] for it in s3.list_objects_v2(Bucket=bucket).get("Contents", [])]
        return {key: s3.get_object(Bucket=bucket, Key=key)["Body"].read().decode() for key in keys}

    def assert_friday(self, s3, prefix=""):
        for bucket in "flat", "deep":
            self.assertEqual(
                self.current(s3, prefix + bucket), dict.fromkeys([*KEYS, "new"], "friday"), bucket
            )

    def back_up_on_monday_and_go_on(self):
        """Monday's changes still wait when the backup is made."""
        self.write("sunday")
        self.settle()
        self.other.stop()
        self.write("monday", ["overwritten"])
        for bucket in "flat", "deep":
            self.s3.delete_object(Bucket=bucket, Key="deleted")
        self.store.coffer("backup", "create", f"{self.store.folder}/backup")
        self.other.start()
        for bucket in "flat", "deep":
            control(self.store, bucket, KIND, "retry")
        self.settle()
        # Other stores list their dates in whole seconds.
        time.sleep(1)
        self.write("friday", [*KEYS, "new"])
        self.settle()

    def restore_store(self, store=None):
        store = store or self.store
        store.kill()
        drive = store.drives[0]
        key = shutil.copy(f"{drive}/store.key", store.folder)
        shutil.rmtree(drive)
        store.coffer("restore", "backup", drive, "--store-key-file", key)
        store.start()

    def command(self, *arguments, **options):
        return self.store.coffer("bucket", "replication", *arguments, **options)

    def enable(self):
        for bucket in "flat", "deep":
            self.command("enable", bucket, "rule-1")

    def fetch(self, bucket, *flags):
        return counts(json.loads(self.command("fetch", bucket, "--json", *flags))["report"])


class ToCoffer(Stores):
    REPORTED_DELETIONS = ("idle",)

    def test_a_restored_store_pauses_reports_and_fetches(self):
        self.back_up_on_monday_and_go_on()
        tag(self.s3, "deep", "idle", "friday", VersionId=versions(self.s3, "deep")[3][1])
        self.settle()
        before = versions(self.far, "copy-of-deep")
        tagged = {"Bucket": "copy-of-deep", "Key": "idle", "VersionId": before[3][1]}
        self.restore_store()
        self.relay.seen.clear()

        status = status_when(self.store, "flat", KIND, lambda it: not it["backlog"])
        self.assertEqual((status["state"], status["pausedByRestore"]), ("paused", True))
        self.assertIn("is paused", self.command("status", "flat", "--wait", code=1))
        migration.wait(
            "it raises an alert",
            lambda: "replication fetch flat" in self.store.coffer("alert", "list"),
        )
        self.assertEqual(self.relay.seen, [])

        # The operator resumes without fetching.
        self.enable()
        status = status_when(
            self.store, "flat", KIND, lambda it: it["failed"] == 3 and it["scannedKeys"] is None
        )
        self.assertEqual([it["key"] for it in status["failures"]], KEYS)
        self.assertTrue(all("a newer object" in it["error"] for it in status["failures"]), status)
        self.assertFalse(status["pausedByRestore"])
        status_when(self.store, "deep", KIND, lambda it: it["scannedKeys"] is None)
        self.assert_friday(self.far, "copy-of-")
        self.assertEqual(versions(self.far, "copy-of-deep"), before)
        self.assertIn("friday", str(self.far.get_object_tagging(**tagged)["TagSet"]))

        self.assertEqual(self.fetch("flat", "--dry-run")["copied"], 4)
        self.assertEqual(self.current(self.s3, "flat"), {"idle": "sunday", "overwritten": "monday"})
        for bucket in "flat", "deep":
            self.assertGreaterEqual(self.fetch(bucket)["copied"], 4)
            self.assertNotIn("copied", self.fetch(bucket))
            control(self.store, bucket, KIND, "retry")
        self.assert_friday(self.s3)
        self.settle()
        self.assert_friday(self.far, "copy-of-")
        self.assertEqual(versions(self.far, "copy-of-deep"), before)

        self.write("saturday", ["idle"])
        self.settle()
        for bucket in "copy-of-flat", "copy-of-deep":
            self.assertEqual(self.current(self.far, bucket)["idle"], "saturday")

    def test_a_restored_bucket_replaces_nothing_newer(self):
        self.back_up_on_monday_and_go_on()
        for bucket in "flat", "deep":
            self.s3.delete_bucket_replication(Bucket=bucket)
            for key, version, *_ in versions(self.s3, bucket):
                self.s3.delete_object(Bucket=bucket, Key=key, VersionId=version)
            self.set_rule(bucket)
            settled(self.store, bucket)
            self.store.coffer("restore", f"{self.store.folder}/backup", "--bucket", bucket)
        status = status_when(self.store, "flat", KIND, lambda it: not it["backlog"])
        self.assertEqual([it["key"] for it in status["failures"]], ["idle", "overwritten"])
        status_when(self.store, "deep", KIND, lambda it: not it["backlog"])
        self.assert_friday(self.far, "copy-of-")

        # Deleting the older copy does not delete the newer one. A new write replaces it.
        self.s3.delete_object(Bucket="flat", Key="idle")
        self.s3.put_object(Bucket="flat", Key="overwritten", Body=b"saturday")
        status = status_when(self.store, "flat", KIND, lambda it: not it["backlog"])
        self.assertEqual([it["key"] for it in status["failures"]], list(self.REPORTED_DELETIONS))
        there = self.current(self.far, "copy-of-flat")
        self.assertEqual((there["idle"], there["overwritten"]), ("friday", "saturday"))
        self.assertEqual(self.fetch("flat")["copied"], 3)
        self.assertEqual(self.current(self.s3, "flat"), there)
        control(self.store, "flat", KIND, "retry")
        settled(self.store, "flat")


class BetweenCofferStores(Stores):
    ENVIRONMENT: ClassVar = {"COFFER_LIFECYCLE_DAY": "1 s"}

    def test_a_restored_store_expires_nothing_before_its_rules_are_enabled(self):
        self.write("monday")
        expiration = {"Date": datetime.datetime(2020, 1, 1, tzinfo=datetime.UTC)}
        rules = {"Rules": [{"Status": "Enabled", "Filter": {}, "Expiration": expiration}]}
        self.store.coffer("backup", "create", f"{self.store.folder}/backup")
        self.store.announced.append("lifecycle")
        self.restore_store()
        self.store.coffer("backup", "resume")
        self.s3.create_bucket(Bucket="unpaused")
        self.s3.put_object(Bucket="unpaused", Key="old", Body=b"1")
        for bucket in "deep", "unpaused":
            self.s3.put_bucket_lifecycle_configuration(Bucket=bucket, LifecycleConfiguration=rules)
        migration.wait("other buckets expire", lambda: self.is_empty("unpaused"))
        self.assertEqual(list(self.current(self.s3, "deep")), KEYS)

    def test_a_restored_store_sends_and_deletes_nothing_until_it_is_resumed(self):
        hook = Hook(self, self.store)
        self.s3.create_bucket(Bucket="local")
        notify(self.s3, "local", hook.rule())
        expiration = {"Date": datetime.datetime(2020, 1, 1, tzinfo=datetime.UTC)}
        rules = {"Rules": [{"Status": "Enabled", "Filter": {}, "Expiration": expiration}]}
        self.s3.put_bucket_lifecycle_configuration(Bucket="local", LifecycleConfiguration=rules)
        self.store.coffer("backup", "create", f"{self.store.folder}/backup")
        self.store.announced.append("lifecycle")
        self.restore_store()
        self.s3.put_object(Bucket="local", Key="rehearsed", Body=b"1")
        self.store.kill()
        self.store.start()
        migration.wait("an alert says so", lambda: "backup resume" in self.store.coffer("alert", "list"))
        time.sleep(3)
        self.assertEqual((hook.objects(), list(self.current(self.s3, "local"))), ([], ["rehearsed"]))

        self.store.coffer("backup", "resume")
        migration.wait("the event is sent", hook.objects)
        migration.wait("the object expires", lambda: self.is_empty("local"))
        migration.wait("the alert ends", lambda: "backup resume" not in self.store.coffer("alert", "list"))

    def test_a_restore_fails_if_a_rule_expires_its_objects_at_once(self):
        self.s3.create_bucket(Bucket="local")
        for key in "old/a", "other":
            self.s3.put_object(Bucket="local", Key=key, Body=b"1")
        backup = f"{self.store.folder}/backup"
        self.store.coffer("backup", "create", backup)
        self.s3.delete_object(Bucket="local", Key="other")
        rule = "bucket lifecycle add local --id mistake --prefix old/ --expire-date 2020-01-01"
        self.store.coffer(*rule.split())
        migration.wait("it expires", lambda: self.is_empty("local"))
        self.store.announced.append("so it expires restored objects")
        restore = ["restore", backup, "--bucket", "local"]
        self.assertRegex(self.store.coffer(*restore, code=1), "mistake.*old/a")
        self.s3.head_object(Bucket="local", Key="other")
        self.store.coffer(*restore, "--prefix", "other")
        self.store.coffer(*restore, "--as", "rescued")

    def test_a_restored_bucket_leaves_later_tags_and_acls(self):
        for s3, bucket in (self.s3, "flat"), (self.far, "copy-of-flat"):
            s3.delete_public_access_block(Bucket=bucket)
            controls = {"Rules": [{"ObjectOwnership": "ObjectWriter"}]}
            s3.put_bucket_ownership_controls(Bucket=bucket, OwnershipControls=controls)
        replicate(self.store, "flat", "far", toBucket="copy-of-flat", acls=True)
        self.s3.put_object(Bucket="flat", Key="k", Body=b"1", ACL="public-read", Tagging="a=monday")
        self.store.coffer("backup", "create", f"{self.store.folder}/backup")
        self.s3.put_object_acl(Bucket="flat", Key="k", ACL="private")
        tag(self.s3, "flat", "k", "friday")
        self.settle()
        self.s3.delete_object(Bucket="flat", Key="k")
        self.settle()
        self.store.coffer("restore", f"{self.store.folder}/backup", "--bucket", "flat")
        self.settle()
        self.other.ask("GET", "/copy-of-flat/k", key=None).expect(403)
        self.assertIn("friday", str(self.far.get_object_tagging(Bucket="copy-of-flat", Key="k")))

    def test_a_restored_destination_is_compared_again(self):
        self.other.coffer("backup", "create", f"{self.other.folder}/backup")
        self.write("friday", [*KEYS, "new"])
        self.settle()
        self.restore_store(self.other)
        for bucket in "flat", "deep":
            control(self.store, bucket, KIND, "retry")
            copy = f"copy-of-{bucket}"
            migration.wait("it is filled", lambda it=copy: len(self.current(self.far, it)) == 4)


class ToAnotherStore(ToCoffer):
    """Without its greeting, a Coffer store is taken for any other S3 store."""

    # It is not asked to delete what it never got.
    REPORTED_DELETIONS = ()

    def prepare_relay(self):
        self.relay.spoil(r"^GET .*\?versioning", without_greeting, 100_000)


if __name__ == "__main__":
    unittest.main()
