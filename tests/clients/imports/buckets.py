"""Targets, and imports from a second Coffer, directly and through a relay that plants faults."""

import itertools
import json
import time
import unittest

from migration import (
    ROOT,
    Case,
    Cluster,
    Store,
    add_target,
    assert_moved,
    counts,
    fill,
    findings,
    imported,
    in_days,
    interrupt_halfway,
    outcome,
    put_many,
    put_parts,
    set_versioning,
    versions,
    wait,
)
from relay import Relay, error, replaced, truncated

NUMBERS = itertools.count()


class TwoStores(Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.source = Store()
        cls.addClassCleanup(cls.source.remove)
        cls.old, cls.new, cls.relay = cls.source.s3(), cls.store.s3(), Relay(cls.source.port)
        add_target(cls.store, "old", cls.source.url, "--proxy", cls.relay.url)

    def setUp(self):
        super().setUp()
        self.relay.faults.clear()
        self.bucket = f"bucket-{next(NUMBERS)}"
        self.old.create_bucket(Bucket=self.bucket)

    def put(self, key, body=b"content", to=None, **options):
        return (
            (to or self.old)
            .put_object(Bucket=self.bucket, Key=key, Body=body, **options)
            .get("VersionId")
        )

    def read(self, key, **options):
        return self.new.get_object(Bucket=self.bucket, Key=key, **options)["Body"].read()

    def keys(self):
        return [row[0] for row in versions(self.new, self.bucket)]

    def copy(self, *flags, **options):
        return imported(self.store, "s3", "old", self.bucket, *flags, **options)

    def assert_same(self, new=None):
        new = new or self.new
        self.assertEqual(versions(new, self.bucket), versions(self.old, self.bucket))
        self.assertNotIn("Uploads", new.list_multipart_uploads(Bucket=self.bucket))


class Imports(TwoStores):
    def test_a_remapped_port_does_not_lead_a_command_to_the_source(self):
        behind = Store(f's3.url = "{self.source.url}"')
        self.addCleanup(behind.remove)
        self.put("a")
        for store, code, said in (behind, 1, "--s3-endpoint"), (self.source, 0, "content"):
            remapped = Relay(store.management).url
            self.assertIn(said, store.coffer("object", "cat", f"{self.bucket}/a", "--endpoint", remapped, code=code))

    def test_everything_carries_over(self):
        self.source.coffer("kms", "create", "payroll")
        fill(self.old, "payroll")
        command = ["s3", "old", "plain", "history", "locked"]
        planned = counts(imported(self.store, *command, "--dry-run"))
        self.assertEqual(outcome(self.new.head_bucket, Bucket="plain"), "404")
        self.assertEqual(counts(imported(self.store, *command)), planned)
        self.store.rebuild_index()
        self.store.check()
        assert_moved(self, self.old, self.new)
        again = counts(imported(self.store, *command, "--verify"))
        self.assertEqual(again, {"unchanged": planned["copied"], "verified": planned["copied"] - 3})

    def test_a_second_run_follows_the_source_and_keeps_local_writes(self):
        for key in ["same", "changed", "deleted", "ours", "both", "x/../y"]:
            self.put(key)
        self.copy()
        time.sleep(1)  # The source lists whole seconds.
        for key in ["ours", "both", "only-here"]:
            self.put(key, b"local", self.new)
        for key in ["changed", "both"]:
            self.put(key, b"later")
        self.old.delete_object(Bucket=self.bucket, Key="deleted")
        expected = {"copied": 1, "unchanged": 2, "skipped": 1, "failed": 1, "deleted": 1}
        self.assertEqual(counts(self.copy("--delete", "--dry-run", code=1)), expected)
        self.assertRegex(findings(self.copy(code=1)), "both.*also written here")
        self.assertIn("deleted", self.keys())
        self.copy("--delete", code=1)
        local = dict.fromkeys(["ours", "both", "only-here"], b"local")
        theirs = {"same": b"content", "x/../y": b"content", "changed": b"later"}
        self.assertEqual({key: self.read(key) for key in self.keys()}, local | theirs)

    def test_locks_and_tags_follow_until_they_are_changed_here(self):
        set_versioning(self.old, self.bucket)
        lock = {"ObjectLockEnabled": "Enabled"}
        self.old.put_object_lock_configuration(Bucket=self.bucket, ObjectLockConfiguration=lock)
        at = {"Bucket": self.bucket, "Key": "a", "VersionId": self.put("a", Tagging="a=1")}
        self.copy()
        for days in [1, 2]:
            retention = {"Mode": "COMPLIANCE", "RetainUntilDate": in_days(days)}
            self.old.put_object_retention(**at, Retention=retention)
            self.assertEqual(counts(self.copy())["updated"], 1)
            self.assertEqual(self.new.get_object_retention(**at)["Retention"], retention)
        self.new.delete_object_tagging(**at)
        self.assertIn("changed here", findings(self.copy(), missing=False))
        self.assertEqual(self.new.get_object_tagging(**at)["TagSet"], [])

    def test_settings_follow_until_they_are_changed_here(self):
        at = {"Bucket": self.bucket}
        ownership = {"Rules": [{"ObjectOwnership": "ObjectWriter"}]}
        self.old.put_bucket_ownership_controls(**at, OwnershipControls=ownership)
        self.old.delete_public_access_block(**at)
        self.put("public", ACL="public-read")
        self.put("private")
        cors = [{"AllowedMethods": ["GET"], "AllowedOrigins": ["*"]}]
        self.old.put_bucket_cors(**at, CORSConfiguration={"CORSRules": cors})
        for page in ["a.html", "b.html"]:
            self.old.put_bucket_website(
                **at, WebsiteConfiguration={"IndexDocument": {"Suffix": page}}
            )
            self.copy()
            self.assertEqual(self.new.get_bucket_website(**at)["IndexDocument"], {"Suffix": page})
        self.assertEqual(self.new.get_bucket_cors(**at)["CORSRules"], cors)
        for key, status in [("public", 200), ("private", 403)]:
            self.store.ask("GET", f"/{self.bucket}/{key}", key=None).expect(status)
        self.new.delete_bucket_cors(**at)
        self.copy()
        self.assertEqual(outcome(self.new.get_bucket_cors, **at), "NoSuchCORSConfiguration")

    def test_lifecycle_rules_wait_if_they_would_remove_something(self):
        self.put("old")
        self.put("recent")
        rule = {"ID": "month", "Status": "Enabled", "Filter": {}, "Expiration": {"Days": 30}}
        self.old.put_bucket_lifecycle_configuration(
            Bucket=self.bucket, LifecycleConfiguration={"Rules": [rule]}
        )
        self.relay.spoil(
            "max-keys=1000", replaced(rb"<LastModified>\d{4}", b"<LastModified>2020"), 9
        )
        self.assertIn('remove 1 of its versions, beginning with "old"', findings(self.copy(code=1)))
        self.assertEqual(self.keys(), ["old", "recent"])
        self.copy("--apply-lifecycle")
        wait("the rule counts from the source's date", lambda: self.keys() == ["recent"])

    def test_passing_faults_are_retried(self):
        for key in ["throttled", "cut", "flipped"]:
            self.put(key)
        put_parts(self.old, self.bucket, "parts")
        self.relay.spoil("/throttled ", error(503, "SlowDown"), 2)
        self.relay.spoil("/flipped ", replaced(b"c", b"C"))
        for pattern in ["/cut ", "partNumber=2", "max-keys=1000"]:
            self.relay.spoil(pattern, truncated)
        self.assertEqual(counts(self.copy("--verify")), {"copied": 4, "verified": 4})
        self.assertFalse(any(self.relay.faults.values()))
        self.assert_same()

    def test_lasting_faults_are_reported_and_keep_the_order(self):
        set_versioning(self.old, self.bucket)
        _, damaged, _ = [self.put("a") for _ in range(3)]
        self.put("gone")
        put_parts(self.old, self.bucket, "parts")
        self.relay.spoil(f"versionId={damaged} ", replaced(b"c", b"C"), 9)
        self.relay.spoil("/gone", error(404, "NoSuchVersion"), 9)
        self.relay.spoil("partNumber=2", error(403, "AccessDenied"), 9)
        report = self.copy(code=1)
        self.assertEqual(counts(report), {"copied": 1, "skipped": 1, "failed": 3})
        self.assertRegex(findings(report), f"{damaged}.*do not match")
        self.assertEqual(self.keys(), ["a"])
        self.relay.faults.clear()
        self.copy()
        self.assert_same()
        self.relay.spoil(f"versionId={damaged} ", replaced(b"c", b"C"))
        self.assertIn("content differs", findings(self.copy("--verify", code=1)))

    def test_writes_during_the_run(self):
        def write_meanwhile(key, to):
            return lambda response: (self.put(key, b"meanwhile", to), response)[1]

        self.put("here")
        self.put("there")
        self.relay.spoil("max-keys=1000", write_meanwhile("there", self.old))
        self.relay.spoil("/here ", write_meanwhile("here", self.new))
        self.assertRegex(findings(self.copy(code=1)), "'here'.*also written here")
        self.assertEqual([self.read("here"), self.read("there")], [b"meanwhile"] * 2)

    def test_a_faulty_listing_deletes_nothing(self):
        self.put("a")
        self.put("b")
        self.copy()
        self.old.delete_object(Bucket=self.bucket, Key="b")
        self.relay.spoil("max-keys=1000", replaced(b"<IsTruncated>false", b"<IsTruncated>true"))
        self.copy("--delete", code=1)
        self.assertEqual(self.keys(), ["a", "b"])
        self.relay.spoil("max-keys=1000", replaced(b"<Contents>.*</Contents>", b""), 99)
        self.copy("--delete", code=1)
        self.assertEqual(self.keys(), ["a", "b"])
        self.copy("--delete", "--delete-bucket", self.bucket)
        self.assertEqual(self.keys(), ["a"])

    def test_a_full_bucket_is_reported(self):
        put_parts(self.old, self.bucket, "parts")
        self.new.create_bucket(Bucket=self.bucket)
        self.store.manage("PUT", f"buckets/{self.bucket}/quota", {"bytes": 1000}).expect(200)
        self.assertIn("quota", findings(self.copy(code=1)))
        self.assertEqual(self.keys(), [])

    def test_it_can_be_canceled_and_resumes_after_a_crash(self):
        def start(rate):
            self.copy("--no-wait", "--bandwidth", rate)
            wait(
                "a part is on its way",
                lambda: "Uploads" in self.new.list_multipart_uploads(Bucket=self.bucket),
            )

        put_parts(self.old, self.bucket, "parts")
        self.new.create_bucket(Bucket=self.bucket)
        start("64KiB")
        self.assertIn("still running", self.store.coffer("import", "s3", "old", code=1))
        self.assertIn("Canceled", self.store.coffer("import", "cancel"))
        self.assertNotIn("Uploads", self.new.list_multipart_uploads(Bucket=self.bucket))
        start("1MiB")
        self.store.kill()
        self.store.start()
        self.store.stop()
        self.store.start()
        self.assertIn("resumed", findings(imported(self.store, "wait"), missing=False))
        self.assert_same()

    def test_a_stronger_mode_follows_and_hidden_locks_are_reported(self):
        self.bucket += "-locked"
        self.old.create_bucket(Bucket=self.bucket, ObjectLockEnabledForBucket=True)
        put_many(self.old, self.bucket, map(str, range(40)), 1)
        until = in_days(1)
        self.put("z", ObjectLockMode="GOVERNANCE", ObjectLockRetainUntilDate=until)
        self.relay.spoil("/z.*legal-hold", error(403, "AccessDenied"))
        self.assertRegex(findings(self.copy(code=1)), "'z .*legal-hold")
        self.copy()
        at, retention = (
            {"Bucket": self.bucket, "Key": "z"},
            {"Mode": "COMPLIANCE", "RetainUntilDate": until},
        )
        self.old.put_object_retention(**at, Retention=retention, BypassGovernanceRetention=True)
        self.copy()
        self.assertEqual(self.new.get_object_retention(**at)["Retention"], retention)

    def test_an_existing_bucket_is_not_opened(self):
        self.old.delete_public_access_block(Bucket=self.bucket)
        public = {
            "Effect": "Allow",
            "Principal": "*",
            "Action": "s3:GetObject",
            "Resource": f"arn:aws:s3:::{self.bucket}/*",
        }
        self.old.put_bucket_policy(Bucket=self.bucket, Policy=json.dumps({"Statement": public}))
        self.put("a")
        self.new.create_bucket(Bucket=self.bucket)
        for flags in [["--dry-run"], []]:
            self.assertIn("its policy is not imported", findings(self.copy(*flags, code=1)))
            self.assertIn("Finished with warnings", self.store.coffer("import", "show"))
        self.store.ask("GET", f"/{self.bucket}/a", key=None).expect(403)

    def test_nothing_is_deleted_once_there_were_two_sources(self):
        self.put("a")
        self.copy()
        self.old.delete_object(Bucket=self.bucket, Key="a")
        add_target(self.store, "second", self.relay.url)
        imported(self.store, "s3", "second", self.bucket)
        imported(self.store, "s3", "second", self.bucket, "--delete", code=1)
        self.assertEqual(self.keys(), ["a"])

    def test_listings_of_versions_that_skip_or_misplace_some(self):
        set_versioning(self.old, self.bucket)
        self.put("a", b"old")
        self.put("skipped")
        set_versioning(self.old, self.bucket, "Suspended")
        self.put("a")
        three = b"(<Version>.*?</Version>)" * 3
        self.relay.spoil("versions=", replaced(three, rb"\2\1"))
        self.copy()
        self.assert_same()

    def test_odd_headers(self):
        def with_header(name, value):
            return lambda response: response._replace(headers=response.headers | {name: value})

        self.put("copy")
        self.put("huge")
        self.relay.spoil("/copy ", with_header("x-amz-checksum-crc32", "aTDIAg==-2"), 9)
        self.relay.spoil("/huge ", with_header("content-type", "a" * 50_000), 9)
        self.assertRegex(findings(self.copy(code=1)), "huge.*16 KiB")
        self.assertIn("from old: Failed", self.store.coffer("import", "show"))
        self.assertEqual(self.keys(), ["copy"])

    def test_deleting_frees_a_quota_for_the_next_run(self):
        self.put("a")
        self.copy()
        self.store.manage("PUT", f"buckets/{self.bucket}/quota", {"bytes": 10}).expect(200)
        self.old.delete_object(Bucket=self.bucket, Key="a")
        self.put("b")
        self.copy("--delete", "--delete-bucket", self.bucket, code=1)
        self.copy()
        self.assert_same()

    def test_using_a_target_needs_a_permission_on_it(self):
        add_target(self.store, "other", self.source.url)
        arn = self.store.manage("GET", "targets/old").json()["arn"]
        everywhere = ["s3:*", "coffer:ImportBuckets", "coffer:UpdateTarget", "coffer:CreateBackup"]
        statements = [
            {"Effect": "Allow", "Action": everywhere, "Resource": "*"},
            {"Effect": "Allow", "Action": "coffer:UseTarget", "Resource": arn},
            {"Effect": "Deny", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::*/denied"},
        ]
        key = self.store.key(policy=json.dumps({"Statement": statements}))
        for command in ["import s3 other", "target test other", "backup create --target other"]:
            self.assertIn("coffer:UseTarget", self.store.coffer(*command.split(), key=key, code=1))
        redirect = self.store.coffer("target", "set", "old", "--bucket", "mine", key=key, code=1)
        self.assertIn("coffer:SetBackupRemote", redirect)
        self.put("allowed")
        self.put("denied")
        self.new.create_bucket(Bucket=self.bucket)
        for flags in [["--dry-run"], []]:
            self.assertIn("s3:PutObject", findings(self.copy(*flags, key=key, code=1)))
        self.assertEqual(self.keys(), ["allowed"])

    def test_a_target_takes_backups_and_hides_its_secrets(self):
        proxy = self.relay.url.replace("//", "//user:proxy-password@")
        add_target(
            self.store,
            "vault",
            self.source.url,
            "--bucket",
            f"{self.bucket}/nightly",
            "--proxy",
            proxy,
        )
        self.store.coffer("target", "test", "vault")
        self.relay.seen.clear()
        self.store.coffer("backup", "create", "--target", "vault")
        self.store.coffer("backup", "verify")
        self.assertRegex(self.store.coffer("target", "show", "vault"), "Used by: +backups")
        self.assertIn(f"PUT {self.source.url}/{self.bucket}/nightly/", str(self.relay.seen))
        self.store.coffer("target", "set", "vault", "--access-key", "WRONGACCESSKEY", "--no-test")
        self.store.announced.append("InvalidAccessKeyId")
        self.store.coffer("backup", "create", code=1)
        self.assertRegex(self.store.coffer("target", "show", "vault"), "Failing.*InvalidAccessKeyId")
        self.assertIn("InvalidAccessKeyId", self.store.coffer("target", "test", "vault", code=1))
        for command in ["target list --json", "target show vault", "audit list --json"]:
            self.assertNotRegex(
                self.store.coffer(*command.split()), f"proxy-password|{ROOT.secret}"
            )
        self.store.announced.append("no target vault")
        self.store.coffer("target", "delete", "vault")
        self.assertIn("no target vault", self.store.coffer("backup", "create", code=1))


class Election(TwoStores):
    def test_the_next_leader_resumes(self):
        set_versioning(self.old, self.bucket)
        put_many(self.old, self.bucket, [f"key-{number % 40}" for number in range(120)], 8 << 10)
        with Cluster() as cluster:
            leader, follower = cluster.leader(), cluster.followers()[0]
            add_target(follower, "old", self.source.url)
            imported(follower, "s3", "old", "--no-wait", "--bandwidth", "96KiB")
            interrupt_halfway(leader, 60)
            cluster.leader()
            self.assertEqual(sum(counts(imported(follower, "wait")).values()), 120)
            cluster.start()
            self.assert_same(leader.s3())


if __name__ == "__main__":
    unittest.main()
