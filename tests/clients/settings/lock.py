"""Object lock, as boto3 sees it. `Before` and `After` run around a restart or a restore."""

import os
import time
import unittest
from datetime import UTC, datetime, timedelta

from botocore.exceptions import ClientError
from common import Case, bucket_name, client, read

DENIED = ("AccessDenied", 403)
FAR = datetime(2140, 1, 1, tzinfo=UTC)
YEAR = timedelta(days=365)


def retained(mode, until=FAR):
    return {"ObjectLockMode": mode, "ObjectLockRetainUntilDate": until}


def configuration(**default):
    rule = {"Rule": {"DefaultRetention": default}} if default else {}
    return {"ObjectLockEnabled": "Enabled", **rule}


class Locks(Case):
    def write(self, key="k", **arguments):
        """Writes a version, and returns the arguments that name it."""
        version = self.put(key, **arguments)["VersionId"]
        return {"Bucket": self.bucket, "Key": key, "VersionId": version}

    def write_in_parts(self, key, **arguments):
        named = {"Bucket": self.bucket, "Key": key}
        upload = {
            **named,
            "UploadId": self.s3.create_multipart_upload(**named, **arguments)["UploadId"],
        }
        etag = self.s3.upload_part(**upload, PartNumber=1, Body=b"x")["ETag"]
        parts = {"Parts": [{"PartNumber": 1, "ETag": etag}]}
        done = self.s3.complete_multipart_upload(**upload, MultipartUpload=parts)
        return {**named, "VersionId": done["VersionId"]}

    def configure(self, **default):
        lock = configuration(**default)
        self.s3.put_object_lock_configuration(Bucket=self.bucket, ObjectLockConfiguration=lock)

    def retention(self, version):
        found = self.s3.get_object_retention(**version)["Retention"]
        return found["Mode"], found["RetainUntilDate"]

    def retain(self, version, mode, until, **arguments):
        retention = {"Mode": mode, "RetainUntilDate": until}
        self.s3.put_object_retention(**version, Retention=retention, **arguments)

    def denied(self, call, *values, **arguments):
        self.refused(*DENIED, lambda: call(*values, **arguments))


class Rules(Locks):
    def setUp(self):
        self.bucket = bucket_name(self)
        self.s3.create_bucket(Bucket=self.bucket, ObjectLockEnabledForBucket=True)

    def test_compliance_can_only_be_extended(self):
        version = self.write(**retained("COMPLIANCE"))
        bypass = {"BypassGovernanceRetention": True}
        self.denied(self.s3.delete_object, **version, **bypass)
        self.denied(self.retain, version, "COMPLIANCE", FAR - YEAR, **bypass)
        self.denied(self.retain, version, "GOVERNANCE", FAR + YEAR, **bypass)
        self.denied(self.s3.put_object_retention, **version, Retention={}, **bypass)
        self.retain(version, "COMPLIANCE", FAR + YEAR)
        self.assertEqual(self.retention(version), ("COMPLIANCE", FAR + YEAR))

    def test_a_signed_body_needs_no_other_digest(self):
        """As s3cmd and the MinIO SDKs upload."""
        self.configure(Mode="GOVERNANCE", Days=1)
        at = {"Bucket": self.bucket, "Key": "k"}
        plain = {"request_checksum_calculation": "when_required"}
        unsigned = {"addressing_style": "path", "payload_signing_enabled": False}
        for config in [{"s3": unsigned}, {"signature_version": "s3"}]:
            self.refused("InvalidRequest", 400, client(**plain, **config).put_object, **at)
        client(**plain).put_object(**at, Body=b"x")
        self.assertEqual(self.retention(at)[0], "GOVERNANCE")

    def test_governance_yields_to_a_bypass_and_a_hold_does_not(self):
        version = self.write(**retained("GOVERNANCE"), ObjectLockLegalHoldStatus="ON")
        bypass = {"BypassGovernanceRetention": True}
        self.denied(self.retain, version, "GOVERNANCE", FAR - YEAR)
        self.retain(version, "GOVERNANCE", FAR - YEAR, **bypass)
        self.denied(self.s3.delete_object, **version, **bypass)
        self.s3.put_object_legal_hold(**version, LegalHold={"Status": "OFF"})
        self.denied(self.s3.delete_object, **version)
        self.s3.delete_object(**version, **bypass)
        self.refused("NoSuchVersion", 404, self.s3.get_object, **version)

    def test_writes_and_markers_leave_a_locked_version(self):
        version = self.write(**retained("COMPLIANCE"))
        other = self.write()
        self.assertTrue(self.s3.delete_object(Bucket=self.bucket, Key="k")["DeleteMarker"])
        objects = [{"Key": "k", "VersionId": it["VersionId"]} for it in (version, other)]
        done = self.s3.delete_objects(Bucket=self.bucket, Delete={"Objects": objects})
        self.assertEqual([it["VersionId"] for it in done["Deleted"]], [other["VersionId"]])
        (error,) = done["Errors"]
        self.assertEqual(error["Code"], "AccessDenied")
        self.assertIn("compliance mode until 2140-01-01T00:00:00Z", error["Message"])
        self.assertEqual(read(self.s3, self.bucket, "k", VersionId=version["VersionId"]), b"x")

    def test_the_default_applies_to_each_kind_of_write(self):
        source = self.write(**retained("COMPLIANCE"), ObjectLockLegalHoldStatus="ON")
        self.configure(Mode="GOVERNANCE", Days=2)
        copy = self.s3.copy_object(Bucket=self.bucket, Key="copy", CopySource=source)
        copy = {"Bucket": self.bucket, "Key": "copy", "VersionId": copy["VersionId"]}
        for version in (self.write(), self.write_in_parts("parts"), copy):
            head = self.s3.head_object(**version)
            period = head["ObjectLockRetainUntilDate"] - head["LastModified"]
            self.assertEqual((head["ObjectLockMode"], period.days), ("GOVERNANCE", 2))
            self.assertNotIn("ObjectLockLegalHoldStatus", head)
        own = self.write_in_parts("own", **retained("COMPLIANCE"))
        self.assertEqual(self.retention(own), ("COMPLIANCE", FAR))

    def test_a_retention_ends(self):
        until = datetime.now(UTC).replace(microsecond=0) + timedelta(seconds=3)
        version = self.write(**retained("COMPLIANCE", until))
        while True:
            try:
                self.s3.delete_object(**version)
                break
            except ClientError as error:
                self.assertEqual(error.response["Error"]["Code"], "AccessDenied")
                self.assertLess(datetime.now(UTC), until + timedelta(seconds=60))
                time.sleep(0.1)
        self.assertGreaterEqual(datetime.now(UTC), until)

    def test_bad_periods_and_dates_are_rejected(self):
        for period in ({"Days": 0}, {"Days": -1}, {"Days": 36_501}, {"Years": 101}):
            self.refused("InvalidRetentionPeriod", 400, self.configure, Mode="GOVERNANCE", **period)
        past = retained("GOVERNANCE", FAR - 130 * YEAR)
        self.refused("InvalidArgument", 400, self.write, **past)
        self.assertNotIn("Versions", self.s3.list_object_versions(Bucket=self.bucket))


class Enabling(Locks):
    def set_versioning(self, status):
        self.s3.put_bucket_versioning(
            Bucket=self.bucket, VersioningConfiguration={"Status": status}
        )

    def test_an_existing_bucket_gets_lock_and_keeps_versioning(self):
        self.put("old")
        null = {"Bucket": self.bucket, "Key": "old", "VersionId": "null"}
        self.refused("InvalidRequest", 400, self.put, key="k", **retained("GOVERNANCE"))
        self.refused("InvalidBucketState", 409, self.configure)
        self.set_versioning("Enabled")
        self.refused("InvalidRequest", 400, lambda: self.retain(null, "COMPLIANCE", FAR))
        self.configure()
        self.retain(null, "COMPLIANCE", FAR)
        self.refused("InvalidBucketState", 409, lambda: self.set_versioning("Suspended"))
        self.put("old", b"newer")
        self.denied(self.s3.delete_object, **null)
        self.assertEqual(read(self.s3, self.bucket, "old", VersionId="null"), b"x")


ENCRYPTION = {"Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}]}
RULE = {"ID": "old", "Status": "Enabled", "Filter": {"Prefix": "logs/"}, "Expiration": {"Days": 9}}


class Before(Locks):
    def setUp(self):
        self.bucket = "vault"

    def test_fill(self):
        self.s3.create_bucket(Bucket=self.bucket, ObjectLockEnabledForBucket=True)
        self.s3.put_bucket_encryption(
            Bucket=self.bucket, ServerSideEncryptionConfiguration=ENCRYPTION
        )
        rules = {"Rules": [RULE]}
        self.s3.put_bucket_lifecycle_configuration(Bucket=self.bucket, LifecycleConfiguration=rules)
        self.write("free")
        self.write("held", ObjectLockLegalHoldStatus="ON")
        self.write("whole", **retained("COMPLIANCE"), Tagging="of=whole")
        self.write_in_parts("parts", **retained("COMPLIANCE"), Tagging="of=parts")
        self.configure(Mode="GOVERNANCE", Years=1)


class After(Locks):
    def setUp(self):
        self.bucket = os.environ["BUCKET"]

    def test_nothing_is_lost(self):
        bucket = {"Bucket": self.bucket}
        lock = self.s3.get_object_lock_configuration(**bucket)["ObjectLockConfiguration"]
        self.assertEqual(lock, configuration(Mode="GOVERNANCE", Years=1))
        (rule,) = self.s3.get_bucket_encryption(**bucket)["ServerSideEncryptionConfiguration"][
            "Rules"
        ]
        self.assertEqual(rule["ApplyServerSideEncryptionByDefault"], {"SSEAlgorithm": "AES256"})
        rules = self.s3.get_bucket_lifecycle_configuration
        if self.bucket == "vault":
            self.assertEqual(rules(**bucket)["Rules"], [RULE])
        else:
            self.refused("NoSuchLifecycleConfiguration", 404, rules, **bucket)
        listed = self.s3.list_object_versions(**bucket)["Versions"]
        versions = {
            it["Key"]: {**bucket, "Key": it["Key"], "VersionId": it["VersionId"]} for it in listed
        }
        self.assertEqual([it["Key"] for it in listed], ["free", "held", "parts", "whole"])
        self.assertNotIn("ObjectLockMode", self.s3.head_object(**versions.pop("free")))
        for version in versions.values():
            self.denied(self.s3.delete_object, **version, BypassGovernanceRetention=True)
            found = self.s3.get_object(**version)
            self.assertEqual(
                (found["Body"].read(), found["ServerSideEncryption"]), (b"x", "AES256")
            )
        for key in ("whole", "parts"):
            self.assertEqual(self.retention(versions[key]), ("COMPLIANCE", FAR))
            tags = self.s3.get_object_tagging(**versions[key])["TagSet"]
            self.assertEqual(tags, [{"Key": "of", "Value": key}])


if __name__ == "__main__":
    unittest.main()
