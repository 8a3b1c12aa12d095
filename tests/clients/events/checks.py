"""What is checked when a target or a rule is saved, and the health and lists that follow from it."""

import json
import socket
import unittest

from delivery import Hook, Relay, error, migration, notify, replicate, settled, status_when
from migration import add_target, imported, set_versioning, versions, wait

KIND = "notifications"


def allow(*actions):
    return json.dumps({"Statement": [{"Effect": "Allow", "Action": actions, "Resource": "*"}]})


def without_greeting(response):
    """Makes a Coffer store look like any other S3 store."""
    for name in "x-coffer-replication", "x-coffer-object-lock":
        response.headers.pop(name, None)
    return response


class Checks(migration.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.other = migration.Store()
        cls.addClassCleanup(cls.other.remove)
        cls.s3, cls.far = cls.store.s3(), cls.other.s3()

    def setUp(self):
        super().setUp()
        self.hook = Hook(self, self.store)
        self.bucket = self.hook.name
        self.s3.create_bucket(Bucket=self.bucket)

    def run_line(self, line, *more, **options):
        return self.store.coffer(*line.split(), *more, warnings=True, **options)

    def shown(self, name, **options):
        return self.store.manage("GET", f"targets/{name}", **options).expect(200).json()

    def health(self, name):
        return self.shown(name)["health"]["state"]

    def put(self, *keys):
        for key in keys:
            self.s3.put_object(Bucket=self.bucket, Key=key)

    def test_only_minio_rules_have_wildcards(self):
        literal = Hook(self, self.store)
        filters = [{"prefix": "*/in/"}, {"suffix": "*.json"}, {"prefix": "202?/*", "suffix": ".gz"}]
        arn = {"QueueArn": self.hook.arn.replace("coffer", "minio")}
        rules = [self.hook.rule(**it) | arn for it in filters]
        notify(self.s3, self.bucket, *rules, literal.rule(suffix="*.json"))
        wanted = ["a/b/in/c", "deep/a.json", "2027/a.gz", "*.json"]
        self.put("in/c", "a.jsonl", "20277/a.gz", *wanted)
        settled(self.store, self.bucket, KIND)
        self.assertCountEqual(self.hook.names(), wanted)
        self.assertCountEqual(literal.names(), ["*.json"])
        for line in [f"notification status {self.bucket}", f"notification list {self.bucket}"]:
            [warning] = [it for it in self.run_line(f"bucket {line}").splitlines() if "warn" in it]
            self.assertRegex(warning, r'rule-4: .* only keys such as "example\*.json"')

    def test_misleading_rules_get_warnings(self):
        create = f"bucket notification create {self.bucket} --target {self.hook.name} --no-test"
        for flag, warning in [
            (f"--prefix={self.bucket}/in/", "the bucket's name"),
            ("--suffix=.jpg ", "white space"),
            ("--event=s3:ObjectRemoved:DeleteMarkerCreated", "has no versioning"),
            ("--event=s3:LifecycleExpiration:*", "has no lifecycle rule"),
            ("--event=s3:ObjectAcl:Put", "has ACLs disabled"),
            ("--event=coffer:PackagePublished", "no package repository"),
        ]:
            self.assertRegex(self.run_line(create, flag), f"^Rule .*\nwarning: .*{warning}.*\n$")
        self.assertNotIn("warning", self.run_line(create, "--prefix=in/"))
        set_versioning(self.s3, self.bucket)
        self.assertNotIn("versioning", self.run_line(f"bucket notification status {self.bucket}"))
        self.assertEqual(self.hook.messages, [])

    def test_saving_tests_a_webhook_and_its_health_follows(self):
        name, url = self.hook.name, f"http://127.0.0.1:{self.hook.server_port}/"
        self.assertEqual(self.health(name), "unused")
        self.assertIn("works: 200", self.run_line(f"target set {name} --url {url}"))
        self.assertEqual([it["Event"] for it in self.hook.messages], ["s3:TestEvent"])
        self.assertEqual(self.health(name), "working")

        self.hook.rejects = lambda _: True
        saved = self.run_line(f"bucket notification create {self.bucket} --target {name}")
        self.assertRegex(saved, "warning: the rule is saved, but .*503")
        listed = self.run_line("target list")
        self.assertRegex(listed, f"notifications of {self.bucket} +Failing since .*503")
        self.put(*map(str, range(10)))
        status_when(self.store, self.bucket, KIND, lambda it: it["error"] and it["failing"]["count"] > 20)
        status = self.run_line(f"bucket notification status {self.bucket}")
        self.assertEqual(len([it for it in status.splitlines() if "ObjectCreated" in it]), 1)
        self.assertRegex(status, r"Failed \d+ times since")
        listed = self.run_line("target deliveries")
        self.assertRegex(listed, rf"notification +rule-1 +{name} +Failing .*\(\d+ times since")

        # A delivery ends the failure of the test, which does not return without the rule.
        self.hook.rejects = lambda _: False
        settled(self.store, self.bucket, KIND)
        self.run_line(f"bucket notification delete {self.bucket} rule-1")
        self.assertEqual(self.health(name), "working")
        self.hook.rejects = lambda _: True
        self.assertRegex(self.run_line(f"target set {name} --url {url}"), "warning: .*503")
        self.assertIn("not tested", self.run_line(f"target set {name} --url {url}new --no-test"))
        self.assertEqual(self.health(name), "unused")

    def test_a_target_that_hangs_is_saved(self):
        with socket.create_server(("127.0.0.1", 0)) as listener:
            url = f"http://127.0.0.1:{listener.getsockname()[1]}"
            output = self.run_line(f"target create silent --kind webhook --url {url}")
        self.assertRegex(output, "Created target silent.\nwarning: .*within 5 s")

    def test_saving_needs_the_permission_to_test(self):
        name, url = self.hook.name, f"http://127.0.0.1:{self.hook.server_port}/"
        key = self.store.key(policy=allow("coffer:UpdateTarget", "coffer:ListTargets"))
        self.assertIn("not tested", self.run_line(f"target set {name} --url {url}", key=key))
        self.assertEqual(self.hook.messages, [])
        self.hook.rejects = lambda _: True
        self.run_line(f"bucket notification create {self.bucket} --target {name} --prefix /in")
        health = self.shown(name, key=key)["health"]
        self.assertEqual((health["state"], health["error"]), ("failing", None))
        self.assertNotRegex(self.run_line("target deliveries", key=key), "rule-1|/in")
        reader = self.store.key(policy=allow("s3:*"))
        status = self.run_line(f"bucket notification status {self.bucket}", key=reader)
        self.assertNotIn("Last test", status)

    def check_replication(self, url, reads, write, delete, *flags):
        """Grants the destination what the rule needs, one step after the other."""
        bucket = self.bucket

        def test_with(*actions, code=1, reads=reads):
            key = self.other.key(policy=allow(*reads, *actions))
            settings = {"accessKey": key.access, "secret": key.secret, "noTest": True}
            self.store.manage("PUT", f"targets/s3-{bucket}", settings).expect(200)
            return self.run_line(f"bucket replication test {bucket}", code=code)

        add_target(self.store, f"s3-{bucket}", url)
        set_versioning(self.s3, bucket)
        create = f"bucket replication create {bucket} --target s3-{bucket} --to-bucket {bucket}"
        saved = self.run_line(create, "--prefix", "in/*", *flags)
        self.assertRegex(saved, "warning: .*not wildcards.*\nwarning: .*does not exist")
        self.far.create_bucket(Bucket=bucket)
        self.assertIn("needs versioning", test_with(write, delete))
        set_versioning(self.far, bucket)
        self.assertIn("cannot write", test_with(delete))
        self.assertIn("cannot delete", test_with(write))
        self.assertIn("may write and delete", test_with(write, delete, code=0))
        self.assertEqual(self.health(f"s3-{bucket}"), "working")
        self.assertEqual(versions(self.far, bucket), [])
        return test_with

    def test_replication_to_coffer(self):
        reads = ["coffer:ReceiveReplicas", "s3:GetBucketVersioning"]
        self.check_replication(self.other.url, reads, "s3:ReplicateObject", "s3:ReplicateDelete")

    def another_store(self):
        relay = Relay(self.other.port)
        self.addCleanup(relay.server_close)
        self.addCleanup(self.s3.delete_bucket_replication, Bucket=self.bucket)
        relay.spoil("versioning", without_greeting, 1000)
        return relay.url

    def test_replication_to_another_store(self):
        bucket, url = self.bucket, self.another_store()
        reads, write, delete = ["s3:Get*", "s3:List*"], "s3:PutObject", "s3:Delete*"
        test_with = self.check_replication(url, reads, write, delete, "--permanent-deletes")
        self.assertIn("cannot read", test_with(write, delete, reads=["s3:GetBucket*", "s3:List*"]))
        # Delete markers do not need the permission to delete versions.
        replicate(self.store, bucket, f"s3-{bucket}")
        self.assertIn("may write there", test_with(write, "s3:DeleteObject", code=0))

    def test_a_rule_is_tested_with_its_lock_and_encryption(self):
        bucket = self.bucket

        def error_with(target, **options):
            replicate(self.store, bucket, target, **options)
            return status_when(self.store, bucket, "replication", bool)["lastTest"]["error"]

        self.far.create_bucket(Bucket=bucket)
        for s3 in self.s3, self.far:
            set_versioning(s3, bucket)
        actions = ["s3:GetBucketVersioning", "s3:ReplicateObject", "s3:ReplicateDelete"]
        key = self.other.key(policy=allow("coffer:ReceiveReplicas", *actions))
        add_target(self.store, "native", self.other.url, "--no-test", key=key)
        add_target(self.store, "foreign", self.another_store(), "--no-test")
        self.other.coffer("kms", "create", "payroll")
        for target in "native", "foreign":
            self.assertIn('"typo" does not exist', error_with(target, encryptionKey="typo"))
            self.assertIsNone(error_with(target, encryptionKey="payroll"))
        lock = {"Bucket": bucket, "ObjectLockConfiguration": {"ObjectLockEnabled": "Enabled"}}
        self.s3.put_object_lock_configuration(**lock)
        for target in "native", "foreign":
            self.assertIn("has object lock", error_with(target))
        self.far.put_object_lock_configuration(**lock)
        for target in "native", "foreign":
            self.assertIsNone(error_with(target))
        self.assertEqual(versions(self.far, bucket), [])

    def test_a_failed_test_is_the_error_of_an_idle_rule(self):
        store, bucket, hook = self.store, self.bucket, self.hook
        hook.rejects = lambda _: True
        self.run_line(f"bucket notification create {bucket} --target {hook.name}")
        self.assertRegex(self.run_line("target deliveries"), f"{hook.name} +Failing +its test .*503")
        hook.rejects = lambda _: False
        self.run_line(f"target test {hook.name}")
        settled(store, bucket, KIND)

        def needs_versioning(status):
            return status["state"] == "failing" and "needs versioning" in str(status["error"])

        set_versioning(self.s3, bucket)
        self.far.create_bucket(Bucket=bucket)
        add_target(store, "standby", self.other.url, "--no-test")
        replicate(store, bucket, "standby")
        status_when(store, bucket, "replication", needs_versioning)
        store.kill()
        store.start()
        status_when(store, bucket, "replication", needs_versioning)
        alert = f"replication from {bucket} to standby/{bucket}: failing"
        wait("it raises an alert", lambda: alert in str(store.manage("GET", "alerts").json()))
        set_versioning(self.far, bucket)
        status_when(store, bucket, "replication", lambda it: it["lastTest"]["response"])
        settled(store, bucket)

    def test_a_backup_target_must_allow_writes_and_reads(self):
        self.far.create_bucket(Bucket=self.bucket, ObjectLockEnabledForBucket=True)
        for name, actions, expected in [
            ("reader", ["s3:List*"], "failing"),
            ("writer", ["s3:List*", "s3:PutObject"], "failing"),
            ("both", ["s3:List*", "s3:PutObject", "s3:GetObject"], "working"),
        ]:
            key = self.other.key(policy=allow(*actions))
            add_target(self.store, name, self.other.url, "--bucket", self.bucket, key=key)
            self.assertEqual(self.health(name), expected)
        self.assertIn("cannot write", self.run_line("target show reader"))
        self.assertIn("cannot read", self.run_line("target show writer"))
        self.assertEqual(versions(self.far, self.bucket), [])

    def test_an_import_counts_as_a_use(self):
        relay = Relay(self.other.port)
        self.addCleanup(relay.server_close)
        self.far.create_bucket(Bucket=self.bucket)
        add_target(self.store, "source", relay.url, "--no-test")
        imported(self.store, "s3", "source", "no-such-bucket", code=1)
        self.assertEqual(self.health("source"), "unused")
        relay.spoil("GET", error(403, "InvalidAccessKeyId"))
        imported(self.store, "s3", "source", code=1)
        self.assertIn("InvalidAccessKeyId", self.shown("source")["health"]["error"])
        imported(self.store, "s3", "source", self.bucket)
        self.assertEqual(self.health("source"), "working")
        for selection in ["photos*", "photos/2027/", "s3://photos/2027", " photos"]:
            self.run_line("import s3 source", selection, code=2)

    def test_reports_are_listed_with_the_rules(self):
        at, to = f"buckets/{self.bucket}", {"toBucket": "reports", "toPrefix": "out/"}
        self.s3.create_bucket(Bucket="reports")
        self.store.manage("PUT", f"{at}/logging", to).expect(204)
        inventory = to | {"id": "daily", "prefix": "a/,b/", "disabled": True}
        self.store.manage("PUT", f"{at}/inventory", inventory).expect(400)
        destination = {"Bucket": "arn:aws:s3:::reports", "Format": "CSV", "Prefix": "out/"}
        inventory = {
            "Id": "daily",
            "IsEnabled": False,
            "Filter": {"Prefix": "a/,b/"},
            "IncludedObjectVersions": "Current",
            "Schedule": {"Frequency": "Daily"},
            "Destination": {"S3BucketDestination": destination},
        }
        self.s3.put_bucket_inventory_configuration(Bucket=self.bucket, Id="daily", InventoryConfiguration=inventory)
        listed = self.run_line("target deliveries")
        self.assertRegex(listed, f"{self.bucket} +access log .* reports/out/ +Enabled")
        self.assertRegex(listed, f"{self.bucket} +inventory +daily +reports/out/ +Paused")
        self.assertRegex(listed, "warning: .*inventory daily: .*not a list")
        key = self.store.key(policy=allow("coffer:ListTargets"))
        self.assertNotIn("reports/out/", self.run_line("target deliveries", key=key))

    def test_dry_runs_change_nothing(self):
        name, bucket = self.hook.name, self.bucket
        self.assertIn("Would delete", self.run_line(f"target delete {name} --dry-run"))
        self.hook.rejects = lambda _: True
        notify(self.s3, bucket, self.hook.rule())
        self.put("a")
        add_target(self.store, "spare", self.other.url, "--no-test")
        self.run_line(f"bucket replication create {bucket} --target spare --to-bucket missing")
        for kind, loss in [("notification", "1 waiting change"), ("replication", "the rest")]:
            preview = self.run_line(f"bucket {kind} delete {bucket} rule-1 --dry-run")
            rule = f"{kind} rule rule-1 of bucket {bucket}"
            self.assertRegex(preview, f"Would delete {rule} on http.*\nwarning: .*{loss}")
            self.assertIn("rule-1", self.run_line(f"bucket {kind} list {bucket}"))
        blocked = self.run_line(f"target delete {name} --dry-run", code=1)
        self.assertIn(f"notifications of {bucket}", blocked)
        wait("the deliveries fail", lambda: self.health(name) == self.health("spare") == "failing")
        self.s3.delete_bucket_replication(Bucket=bucket)
        self.assertEqual(self.health("spare"), "unused")

    def test_a_new_list_of_brokers_names_the_dropped_ones(self):
        first, second = (f"127.0.0.1:{port}" for port in [self.hook.server_port, self.other.port])
        create = "target create bus --kind nats --subject events --no-test --url"
        self.run_line(create, f"nats://{first},{second}")
        changed = self.run_line("target set bus --no-test --url", f"nats://{second}")
        self.assertIn(f"dropped: {first}\n", changed)


if __name__ == "__main__":
    unittest.main()
