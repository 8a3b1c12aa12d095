"""Creating, confirming, draining and deleting tiers."""

import os
import tempfile
import unittest

from tier_fixture import CLASS, Minio, TierCase, await_tier, put, tier, tiers, wait

# isort: split
from fixture import ROOT, client, policy
from migration import add_target, imported, run, set_versioning
from relay import error


def add_rule(node, bucket):
    node.coffer("bucket", "lifecycle", "add", bucket, "--transition", f"{CLASS}=0")


def storage_class(s3, bucket, key):
    return s3.head_object(Bucket=bucket, Key=key).get("StorageClass")


def user_with(node, name, *actions):
    key = node.user(name)
    client(node).put_user_policy(UserName=name, PolicyName="own", PolicyDocument=policy(actions))
    return key


class Management(TierCase):
    def test_a_tier_whose_test_fails_is_rejected(self):
        node, relay = self.node(), self.relay()
        self.connect(node, relay.url)
        wrong = self.minio.key._replace(secret="not-the-secret-of-the-tier")
        add_target(node, "wrong", self.minio.url, key=wrong)

        def rejected(target="cold", bucket=self.remote, name=CLASS):
            where = ["--target", target, "--bucket", bucket]
            output = node.coffer("tier", "create", name, *where, code=None)
            self.assertNotIn("secret-of-the-tier", output)
            return output

        self.assertIn("SignatureDoesNotMatch", rejected(target="wrong"))
        self.assertIn("NoSuchBucket", rejected(bucket="absent"))
        self.assertIn("absent", rejected(target="absent"))
        for name in "STANDARD", "GLACIER":
            self.assertIn("STANDARD_IA, INTELLIGENT_TIERING", rejected(name=name))
        for request, step in [
            ("^GET .*/test", "reading"),
            ("^GET .*prefix=", "listing"),
            ("^DELETE", "deleting"),
        ]:
            relay.spoil(request, error(403, "AccessDenied"))
            self.assertRegex(rejected(), f"{step}.*AccessDenied")
        self.assertEqual((tiers(node)["tiers"], self.files()), ([], set()))
        self.assertIn(
            "InvalidStorageClass", self.create_tier(node, "--remote-class=COLD", code=None)
        )
        set_versioning(self.minio.s3, self.remote)
        self.assertIn("keeps versions", self.create_tier(node, warnings=True))
        self.assertIn("has a tier already", rejected())

    def test_a_locked_bucket_of_another_coffer_is_a_tier(self):
        node, other = self.node(), self.node()
        remote, at = other.s3(), {"Bucket": self.remote}
        remote.create_bucket(**at, ObjectLockEnabledForBucket=True)
        rule = {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}}
        lock = {"ObjectLockEnabled": "Enabled", "Rule": rule}
        remote.put_object_lock_configuration(**at, ObjectLockConfiguration=lock)
        add_target(node, "cold", remote.meta.endpoint_url, key=ROOT)
        self.assertNotIn("checksum", self.create_tier(node, warnings=True))
        s3 = node.s3()
        s3.create_bucket(Bucket="data")
        bodies = {"a": put(s3, "a")}
        await_tier(node, versions=1, state="healthy")
        self.assert_reads(s3, bodies)
        node.stop()

    def test_no_wildcard_allows_managing_tiers(self):
        node = self.node()
        self.connect(node)
        wildcard = user_with(node, "wildcard", "*", "coffer:*", "coffer:Manage*")
        manager = user_with(node, "manager", "coffer:ManageTiers", "coffer:UseTarget")
        without_target = user_with(node, "without-target", "coffer:ManageTiers")
        self.assertIn("coffer:ManageTiers", self.create_tier(node, key=wildcard, code=None))
        self.assertIn("coffer:UseTarget", self.create_tier(node, key=without_target, code=None))
        change_target = ["target", "set", "cold", "--timeout", "20s"]
        node.coffer(*change_target, key=wildcard)
        self.create_tier(node, key=manager)
        for command in [
            change_target,
            ["tier", "confirm", CLASS],
            ["tier", "drain", CLASS],
            ["tier", "claim", CLASS],
            ["tier", "delete", CLASS],
            ["tier", "release-backups", "--before", "2020-01-01"],
        ]:
            self.assertIn("coffer:ManageTiers", node.coffer(*command, key=wildcard, code=None))
        self.assertIn(CLASS, node.coffer("tier", "list", key=wildcard))
        node.manage("GET", "tiers", key=node.user("writer", "readwrite")).expect(403)

    def test_earlier_labels_and_rules_wait_for_a_confirmation(self):
        node = self.node()
        s3 = self.connect(node)
        s3.create_bucket(Bucket="logs")
        add_rule(node, "logs")
        labelled = put(s3, "labelled")
        self.create_tier(node, "--remote-class", "REDUCED_REDUNDANCY")
        by_rule = put(s3, "a", Bucket="logs", StorageClass="STANDARD")
        wait("the rule acts", lambda: storage_class(s3, "logs", "a") == CLASS)
        # Its move shows that the others have had their chance.
        later = put(s3, "later")
        shown = await_tier(node, versions=1, state="healthy")
        self.assertEqual((shown["waitingBuckets"], shown["confirmed"]), (["logs"], None))
        self.assertEqual(
            node.manage("GET", f"tiers/{CLASS}/preview").expect(200).json()["buckets"],
            [
                {"bucket": "data", "versions": 1, "bytes": len(labelled), "hasRules": False},
                {"bucket": "logs", "versions": 1, "bytes": len(by_rule), "hasRules": True},
            ],
        )
        self.assertRegex(node.coffer("tier", "confirm", CLASS), r"data +1 .*\nlogs +1 ")
        self.assertEqual(tier(node), shown)
        self.assertTrue(self.contents().keys() == {later})
        [file] = self.files()
        self.assertEqual(storage_class(self.minio.s3, self.remote, file), "REDUCED_REDUNDANCY")

        node.coffer("tier", "confirm", CLASS, "--yes")
        by_later_rule = put(s3, "b", Bucket="logs", StorageClass="STANDARD")
        await_tier(node, versions=4, waitingBuckets=[])
        self.assertTrue(self.contents().keys() == {labelled, by_rule, later, by_later_rule})

    def test_a_tier_is_drained_and_deleted(self):
        node, s3 = self.store_with_tier()
        bodies = {key: put(s3, key) for key in "ab"}
        await_tier(node, versions=2)
        self.assertIn("coffer tier drain", node.coffer("tier", "delete", CLASS, code=None))
        self.assertIn(CLASS, node.coffer("target", "delete", "cold", code=None))

        node.coffer("tier", "set", CLASS, "--keep-deleted-days", "1000")
        self.assertIn("Would delete", node.coffer("tier", "drain", CLASS, "--dry-run"))
        node.coffer("tier", "drain", CLASS)
        bodies["during"] = put(s3, "during")
        await_tier(node, state="drained", versions=0, deletedFiles=2)
        self.assertIn("--force", node.coffer("tier", "delete", CLASS, code=None))
        node.coffer("tier", "drain", CLASS, "--cancel")
        self.assertFalse(tier(node)["draining"])
        node.coffer("tier", "drain", CLASS)
        node.coffer("tier", "set", CLASS, "--keep-deleted-days", "0")
        await_tier(node, state="drained", deletedFiles=0)
        node.coffer("tier", "delete", CLASS)
        self.assertEqual((tiers(node)["tiers"], self.minio.keys(self.remote)), ([], set()))
        node.coffer("target", "delete", "cold")
        self.assert_reads(s3, bodies)
        self.assertEqual(storage_class(s3, "data", "a"), CLASS)

    def test_an_import_keeps_the_rules_of_a_named_minio_tier(self):
        source = Minio(self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(source.kill)
        source.start()
        key, host = source.key, source.url.replace("//", f"//{source.key.token}@")
        command = [os.environ["MC"], "ilm", "tier", "add", "minio", "old", "WARM"]
        command += ["--endpoint", self.minio.url, "--bucket", self.remote, "--prefix", "warm/"]
        command += ["--access-key", key.access, "--secret-key", key.secret]
        environment = {"MC_HOST_old": host, "HOME": source.folder, "PATH": os.environ["PATH"]}
        run(command, source.folder, environment)
        rule = {"ID": "warm", "Status": "Enabled", "Filter": {"Prefix": ""}}
        rule["Transitions"] = [{"Days": 0, "StorageClass": "WARM"}]
        source.s3.create_bucket(Bucket="old")
        source.s3.put_bucket_lifecycle_configuration(
            Bucket="old", LifecycleConfiguration={"Rules": [rule]}
        )
        body = put(source.s3, "a", Bucket="old", StorageClass="STANDARD")
        wait("MinIO moves it", lambda: storage_class(source.s3, "old", "a") == "WARM")

        node, s3 = self.store_with_tier()
        node.coffer("tier", "set", CLASS, "--minio-tier", "WARM")
        add_target(node, "old", source.url, key=key)
        imported(node, "s3", "old")
        [kept] = s3.get_bucket_lifecycle_configuration(Bucket="old")["Rules"]
        self.assertEqual(kept["Transitions"], [{"Days": 0, "StorageClass": CLASS}])
        await_tier(node, versions=1, minioTier="WARM")
        self.assert_reads(s3, {"a": body}, Bucket="old")


if __name__ == "__main__":
    unittest.main()
