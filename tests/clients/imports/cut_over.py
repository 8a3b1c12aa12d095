"""The last runs of an import from a second Coffer: verification, and a source that wins."""

import json
import time
import unittest

from buckets import TwoStores
from migration import (
    Key,
    counts,
    findings,
    imported,
    in_days,
    outcome,
    s3_client,
    set_versioning,
    versions,
    wait,
)
from relay import error, replaced

# isort: split
from terminal import confirmed

TENANT = Key("TENANTACCESSKEY", "the-secret-of-the-second-account")
WIN = ["--source-wins", "--yes", "--verify"]


def tags(value):
    return {"TagSet": [{"Key": "by", "Value": value}]}


class CutOver(TwoStores):
    SETTINGS = f"""
        [[bootstrap_account]]
        name = "tenant"
        canonical_id = "{"b" * 64}"
        access_key = "{TENANT.access}"
        secret_key = "{TENANT.secret}"
    """

    def rehearse(self):
        at = {"Bucket": self.bucket}
        for key in ["overwritten", "deleted", "tagged", "both"]:
            self.put(key, Tagging="by=production")
        self.copy()
        self.put("both", b"production")
        self.put("next-commit", b"production")
        time.sleep(1)  # The source lists whole seconds.
        for key in ["overwritten", "both", "next-commit", "only-here"]:
            self.put(key, b"rehearsal", self.new)
        self.new.delete_object(**at, Key="deleted")
        self.new.put_object_tagging(**at, Key="tagged", Tagging=tags("rehearsal"))
        self.new.put_bucket_tagging(**at, Tagging=tags("rehearsal"))

    def check_rehearsal(self):
        self.rehearse()
        report = findings(self.copy("--delete", "--verify", code=1))
        for named in ["overwritten", "both", "next-commit", "only-here", "tagged", "its tag"]:
            self.assertIn(named, report)
        before = versions(self.new, self.bucket)
        preview = self.store.coffer("import", "s3", "old", self.bucket, "--source-wins", code=None)
        self.assertIn("--yes", preview)
        self.assertIn("only-here", findings(self.copy("--source-wins", "--dry-run"), missing=False))
        self.assertEqual(versions(self.new, self.bucket), before)

        self.copy(*WIN)
        self.assert_same()
        self.assertEqual(self.read("next-commit"), b"production")
        tagged = self.new.get_object_tagging(Bucket=self.bucket, Key="tagged")
        self.assertEqual(tagged["TagSet"], tags("production")["TagSet"])
        self.assertEqual(outcome(self.new.get_bucket_tagging, Bucket=self.bucket), "NoSuchTagSet")
        self.assertEqual(set(counts(self.copy("--verify"))), {"unchanged", "verified"})

    def test_a_rehearsal_fails_the_verification_until_the_source_wins(self):
        self.check_rehearsal()

    def test_the_same_with_versions(self):
        set_versioning(self.old, self.bucket)
        self.check_rehearsal()

    def test_a_version_that_was_deleted_here_returns_to_its_place(self):
        set_versioning(self.old, self.bucket)
        _, middle, _ = [self.put("a", bytes([number])) for number in range(3)]
        self.copy()
        self.new.delete_object(Bucket=self.bucket, Key="a", VersionId=middle)
        self.copy("--verify", code=1)
        self.copy(*WIN)
        self.assert_same()

    def test_a_setting_that_is_not_imported_fails_the_verification_until_it_is_set_up(self):
        logs = f"{self.bucket}-logs"

        def enable_logging(s3):
            s3.create_bucket(Bucket=logs)
            status = {"LoggingEnabled": {"TargetBucket": logs, "TargetPrefix": "log/"}}
            s3.put_bucket_logging(Bucket=self.bucket, BucketLoggingStatus=status)
            self.addCleanup(s3.put_bucket_logging, Bucket=self.bucket, BucketLoggingStatus={})

        enable_logging(self.old)
        self.assertIn("logging configuration is not imported", findings(self.copy(), missing=False))
        self.assertIn("logging configuration is not imported", findings(self.copy("--verify", code=1)))
        enable_logging(self.new)
        self.copy("--verify")
        self.relay.spoil(r"\?notification", error(403, "AccessDenied"), times=9)
        self.assertIn("notification configuration cannot be read", findings(self.copy("--verify", code=1)))

    def test_locks_are_obeyed(self):
        self.bucket += "-locked"
        self.old.create_bucket(Bucket=self.bucket, ObjectLockEnabledForBucket=True)
        self.copy()
        lock = {"ObjectLockMode": "GOVERNANCE", "ObjectLockRetainUntilDate": in_days(1)}
        self.put("retained", to=self.new, **lock)
        self.put("held", to=self.new, ObjectLockLegalHoldStatus="ON")
        self.put("free", to=self.new)
        for flags in [["--source-wins", "--dry-run"], WIN]:
            report = self.copy(*flags, code=1)
            self.assertEqual(counts(report), {"deleted": 1})
            self.assertRegex(findings(report), "held.*lock")
        self.assertEqual(self.keys(), ["held", "retained"])

    def test_what_was_here_first_stays(self):
        self.new.create_bucket(Bucket=self.bucket)
        self.put("resident", to=self.new)
        self.put("moved")
        self.copy()
        self.put("rehearsal", to=self.new)
        self.copy(*WIN)
        self.assertEqual(self.keys(), ["moved", "resident"])
        self.old.delete_object(Bucket=self.bucket, Key="moved")
        self.old.delete_bucket(Bucket=self.bucket)
        self.copy(*WIN, "--delete-bucket", self.bucket)
        self.assertEqual(self.keys(), ["resident"])

    def test_an_emptied_or_deleted_bucket_goes_only_if_it_is_named(self):
        self.put("a")
        self.copy()
        for release in [
            lambda: self.old.delete_object(Bucket=self.bucket, Key="a"),
            lambda: self.old.delete_bucket(Bucket=self.bucket),
        ]:
            release()
            for flags in ["--delete"], WIN:
                self.assertIn("the only copy", findings(self.copy(*flags, code=1)))
            self.copy(*WIN, "--keep-bucket", self.bucket)
            self.assertEqual(self.keys(), ["a"])
        self.copy(*WIN, "--delete-bucket", self.bucket)
        self.assertEqual(outcome(self.new.head_bucket, Bucket=self.bucket), "404")

    def test_a_new_object_does_not_hide_that_a_bucket_was_emptied(self):
        self.put("a")
        self.copy()
        time.sleep(1)  # The source lists whole seconds.
        self.old.delete_object(Bucket=self.bucket, Key="a")
        self.put("b")
        for flags in ["--delete"], WIN:
            self.assertIn("the only copy", findings(self.copy(*flags, code=1)))
        self.copy(*WIN, "--keep-bucket", self.bucket)
        self.assertEqual(self.keys(), ["a", "b"])
        self.copy(*WIN, "--delete-bucket", self.bucket)
        self.assertEqual(self.keys(), ["b"])

    def test_the_same_if_the_bucket_was_empty_at_the_first_import(self):
        self.copy()
        time.sleep(1)
        self.test_a_new_object_does_not_hide_that_a_bucket_was_emptied()

    def test_a_confirmed_run_removes_only_what_its_preview_showed(self):
        at = {"Bucket": self.bucket}
        for key in ["stays", "deleted-early", "deleted-late"]:
            self.put(key)
        self.copy()
        self.old.delete_object(**at, Key="deleted-early")
        for key in ["written-early", "written-twice"]:
            self.put(key, to=self.new)

        def meanwhile():
            self.old.delete_object(**at, Key="deleted-late")
            for key in ["written-late", "written-twice"]:
                self.put(key, to=self.new)
            self.new.put_bucket_tagging(**at, Tagging=tags("late"))
            self.new.put_object_tagging(**at, Key="stays", Tagging=tags("late"))

        command = f"import s3 old {self.bucket} --source-wins"
        self.assertIn("did not show", confirmed(self.store, command, meanwhile, code=1))
        self.assertEqual(self.keys(), ["deleted-late", "stays", "written-late", "written-twice"])
        self.assertEqual(self.new.get_bucket_tagging(**at)["TagSet"], tags("late")["TagSet"])
        self.assertEqual(self.new.get_object_tagging(**at, Key="stays")["TagSet"], tags("late")["TagSet"])
        confirmed(self.store, command)
        self.assertEqual(self.new.get_object_tagging(**at, Key="stays")["TagSet"], [])
        self.assert_same()
        used = self.store.manage("GET", "imports").json()["imports"][0]["request"]
        self.store.manage("POST", "imports", used).expect(409)

    def test_writes_during_a_verification_fail_it_and_stay(self):
        for side, message in (self.old, "changed at the source"), (self.new, "after this run"):

            def write(response, side=side):
                self.put("late", to=side)
                return response

            self.relay.spoil("max-keys=1000", write)
            self.assertIn(message, findings(self.copy(*WIN, code=1)))
            self.assertEqual([row[0] for row in versions(side, self.bucket)], ["late"])
            side.delete_object(Bucket=self.bucket, Key="late")

    def test_an_expiry_here_is_not_a_write_of_a_client(self):
        set_versioning(self.old, self.bucket)
        self.put("a")
        rule = {"ID": "month", "Status": "Enabled", "Filter": {}, "Expiration": {"Days": 30}}
        self.old.put_bucket_lifecycle_configuration(
            Bucket=self.bucket, LifecycleConfiguration={"Rules": [rule]}
        )
        self.relay.spoil("versions=", replaced(rb"<LastModified>\d{4}", b"<LastModified>2020"), 9)
        self.copy("--apply-lifecycle")
        wait("it has expired", lambda: self.keys() == ["a", "a"])
        self.copy()
        self.relay.faults.clear()
        self.put("a", b"written again")
        self.relay.spoil(
            "versions=", replaced(rb"(</Version>.*<LastModified>)\d{4}", rb"\g<1>2020"), 9
        )
        self.copy()
        self.assertEqual(self.read("a"), b"written again")

    def test_another_name(self):
        self.put("a")
        denial = {
            "Effect": "Deny",
            "Principal": "*",
            "Action": "s3:DeleteObject",
            "Resource": f"arn:aws:s3:::{self.bucket}/*",
        }
        self.old.put_bucket_policy(Bucket=self.bucket, Policy=json.dumps({"Statement": denial}))
        imported(self.store, "s3", "old", "--rename", "mistyped=renamed", code=1)
        self.copy("--rename", f"{self.bucket}=renamed", "--verify")
        self.assertEqual(versions(self.new, "renamed"), versions(self.old, self.bucket))
        self.assertEqual(outcome(self.new.delete_object, Bucket="renamed", Key="a"), "AccessDenied")
        self.assertIn("--rename", findings(self.copy(code=1)))
        self.assertEqual(outcome(self.new.head_bucket, Bucket=self.bucket), "404")

    def test_another_account(self):
        self.put("a")
        command = ["import", "s3", "old", self.bucket, "--into-account", "tenant"]
        administrator = self.store.user("administrator", "administrator")
        self.assertIn("only root", self.store.coffer(*command, key=administrator, code=None))
        self.store.coffer(*command, "--verify")
        self.assert_same(s3_client(self.store.url, TENANT))
        self.assertEqual(outcome(self.new.head_bucket, Bucket=self.bucket), "403")

    def test_another_store_is_not_taken_for_minio(self):
        self.assertIn("coffer import s3", self.store.coffer("import", "minio", "old", code=1))


if __name__ == "__main__":
    unittest.main()
