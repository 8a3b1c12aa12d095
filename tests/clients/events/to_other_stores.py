"""Replication to a real MinIO, and to a real Garage, which has no versioning."""

import unittest

from delivery import control, error, migration, replicate, settled, status_when
from ledger import check_ledger, crashes, elections
from other_stores import OtherStore
from replication_cases import KIND, AnyDestination


class ToMinio(AnyDestination, OtherStore):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.launch_minio()
        cls.far, cls.far_port = cls.old, int(cls.address.split(":")[1])
        cls.connect()

    def test_keys_that_minio_treats_differently(self):
        bucket = self.create()
        replicate(self.store, bucket, "far", permanentDeletes=True)
        written = [
            self.s3.put_object(Bucket=bucket, Key=key)["VersionId"]
            for key in ["d/", "d/", "p", "p/q"]
        ]
        settled(self.store, bucket)
        nested = self.far.head_object(Bucket=bucket, Key="p/q")["VersionId"]
        self.s3.delete_object(Bucket=bucket, Key="d/", VersionId=written[0])
        self.s3.put_object(Bucket=bucket, Key="d/")
        control(self.store, bucket, KIND, "resync")
        settled(self.store, bucket)
        self.assertEqual(self.far.head_object(Bucket=bucket, Key="p/q")["VersionId"], nested)
        self.put("/leading")
        migration.wait("it fails", lambda: self.status_of("/leading") == "FAILED")
        self.assertEqual([row[0] for row in migration.versions(self.far, bucket)], ["d/", "p"])

    def test_a_deleted_null_version_uncovers_the_right_one(self):
        bucket = self.create()
        replicate(self.store, bucket, "far", permanentDeletes=True)
        for _ in range(3):
            self.put("a")
            migration.set_versioning(self.s3, bucket, "Suspended")
            settled(self.store, bucket)
        self.s3.delete_object(Bucket=bucket, Key="a", VersionId="null")
        settled(self.store, bucket)
        self.assertEqual(
            *(s3.head_object(Bucket=bucket, Key="a")["ETag"] for s3 in (self.far, self.s3))
        )

    def test_a_lock_that_is_not_confirmed_is_not_current(self):
        for name, response, cause in [
            ("retention", error(404, "NoSuchObjectLockConfiguration"), "does not keep"),
            ("legal-hold", error(403, "AccessDenied"), "s3:GetObjectLegalHold"),
        ]:
            bucket = self.create(ObjectLockEnabledForBucket=True)
            replicate(self.store, bucket, "far")
            self.addCleanup(self.relay.faults.clear)
            self.relay.spoil(f"^GET /{bucket}/a.*{name}", response, 1000)
            # Tags that the key may not read count as kept.
            self.relay.spoil(f"^GET /{bucket}/a.*tagging", error(403, "AccessDenied"), 1000)
            lock = {"ObjectLockMode": "GOVERNANCE", "ObjectLockLegalHoldStatus": "ON"}
            self.put("a", Tagging="x=y", ObjectLockRetainUntilDate=migration.in_days(1), **lock)
            status = status_when(self.store, bucket, KIND, lambda it: it["failed"])
            self.assertIn(cause, status["failures"][0]["error"])
            self.assertEqual((status["state"], self.status_of("a")), ("failing", "FAILED"))
            del self.relay.faults[f"^GET /{bucket}/a.*{name}"]
            control(self.store, bucket, KIND, "retry")
            self.assert_same(bucket)

    def test_crashes(self):
        check_ledger(self, [self.store], self.url, crashes(*[self.store] * 5))

    def test_elections(self):
        with migration.Cluster() as cluster:
            check_ledger(self, cluster.running(), self.url, elections(cluster, 2), "elections")


class ToGarage(OtherStore):
    def test_a_bucket_without_versions(self):
        migration.add_target(self.store, "far", self.url, key=self.launch_garage())
        s3 = self.store.s3()
        migration.fill_plain(s3, "plain")
        self.old.create_bucket(Bucket="plain")
        replicate(self.store, "plain", "far", permanentDeletes=True)
        self.assertIsNone(settled(self.store, "plain")["lastTest"]["error"])
        s3.put_object(Bucket="plain", Key="described", Body=b"replaced")
        s3.delete_object(Bucket="plain", Key="folder/")
        self.old.delete_object(Bucket="plain", Key="parts")
        control(self.store, "plain", KIND, "resync")
        settled(self.store, "plain")

        def objects(client):
            keys = [it["Key"] for it in client.list_objects_v2(Bucket="plain")["Contents"]]
            return {
                key: hash(client.get_object(Bucket="plain", Key=key)["Body"].read()) for key in keys
            }

        self.assertEqual(objects(self.old), objects(s3))
        s3.put_object(Bucket="plain", Key="tagged", Body=b"1", Tagging="x=y")
        status = status_when(self.store, "plain", KIND, lambda it: it["failed"])
        self.assertIn("does not keep", status["failures"][0]["error"])
        self.assertIn("tagged", objects(self.old))
        s3.delete_object_tagging(Bucket="plain", Key="tagged")
        settled(self.store, "plain")
        s3.put_object(Bucket="plain", Key="secret", Body=b"1", ServerSideEncryption="AES256")
        status_when(self.store, "plain", KIND, lambda it: it["failed"])
        self.assertNotIn("secret", objects(self.old))


if __name__ == "__main__":
    unittest.main()
