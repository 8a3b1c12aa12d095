"""Pairing, what follows to the standby, and what the standby rejects."""

import json
import unittest

from sites import ROOT, Key, Pair, Request, Site, delivery, migration, read, s3_client, wait

FORM = {"Content-Type": "application/x-www-form-urlencoded"}
CUSTOMER = {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": "k" * 32}


class Following(Pair):
    def setUp(self):
        self.create()
        self.primary, self.standby = self.a.s3(), self.b.s3(ROOT)

    def test_pairing_is_guarded(self):
        a, b = self.a, self.b

        def rejected(target, *flags):
            return a.coffer("site", "pair", target, *flags, code=None)

        self.assertIn("--allow-plaintext", rejected("second"))
        a.add_target("itself", a)
        self.assertIn("this store itself", rejected("itself", "--allow-plaintext"))
        b.manage("POST", "users", {"name": "writer", "policies": ["readwrite"]}).expect(201)
        made = b.manage("POST", "access-keys", {"user": "writer"}).json()
        a.add_target("weak", b, Key(made["accessKey"], made["secretKey"]))
        self.assertIn("needs its root key", rejected("weak", "--allow-plaintext"))
        b.coffer("policy", "attach", "administrator", "--user", "writer")
        self.assertIn("needs its root key", rejected("weak", "--allow-plaintext"))
        administrator = a.node.user("administrator", "administrator")
        pair = ["site", "pair", "second", "--allow-plaintext"]
        self.assertIn("only root", a.node.coffer(*pair, key=administrator, code=None))
        self.assertIn("must be empty", rejected("second", "--allow-plaintext"))
        b.coffer("user", "delete", "writer", "--yes")
        self.pair()

        # Neither a changed target nor pairing again redirects the pair.
        third = Site(self, b.root)
        a.coffer("target", "delete", "second", "--yes")
        a.add_target("second", third)
        self.assertIn("paired already", rejected("second", "--allow-plaintext"))
        self.primary.create_bucket(Bucket="later")
        a.sync()
        self.assertEqual(third.s3().list_buckets()["Buckets"], [])
        self.standby.head_bucket(Bucket="later")

        b.coffer("site", "unpair", "--yes")
        self.standby.put_object(Bucket="later", Key="free", Body=b"x")
        wait("the primary says so", lambda: "unpaired" in a.coffer("site", "status"))

    def test_existing_and_later_things_follow(self):
        a, primary, standby = self.a, self.primary, self.standby
        a.coffer("kms", "create", "payroll")
        migration.fill(primary, "payroll")
        self.pair()
        migration.assert_moved(self, primary, standby)

        reader = a.node.user("reader", "readonly")
        primary.create_bucket(Bucket="later", ObjectOwnership="ObjectWriter")
        primary.delete_public_access_block(Bucket="later")
        # A policy that denies even root must not keep objects from the standby.
        deny = {"Effect": "Deny", "Principal": "*", "Action": "s3:Replicate*"}
        policy = json.dumps({"Statement": deny | {"Resource": "arn:aws:s3:::later/*"}})
        primary.put_bucket_policy(Bucket="later", Policy=policy)
        primary.put_object(Bucket="later", Key="public", Body=b"1", ACL="public-read")
        primary.put_object(Bucket="later", Key="private", Body=b"2")
        primary.put_object(Bucket="later", Key="sealed", Body=b"3", **CUSTOMER)
        migration.set_versioning(primary, "history", "Suspended")
        primary.delete_object(Bucket="plain", Key="described")
        held = {"Bucket": "locked", "Key": "held"}
        held["VersionId"] = primary.head_object(**held)["VersionId"]
        primary.put_object_legal_hold(**held, LegalHold={"Status": "OFF"})
        primary.delete_object(**held, BypassGovernanceRetention=True)
        a.sync()
        self.assert_same("plain", "history", "locked", "later")
        self.assertEqual(standby.get_bucket_policy(Bucket="later")["Policy"], policy)
        self.assertEqual(read(self.b.s3(reader), "later", "private"), b"2")
        self.assertEqual(read(standby, "later", "sealed", **CUSTOMER), b"3")
        self.b.node.ask("GET", "/later/public", key=None).expect(200)
        self.b.node.ask("GET", "/later/private", key=None).expect(403)

        a.coffer("key", "delete", reader.access, "--yes")
        a.coffer("kms", "disable", "payroll", "--yes")
        primary.put_object_acl(Bucket="later", Key="public", ACL="private")
        a.coffer("bucket", "empty", "history", "--yes")
        primary.delete_bucket(Bucket="history")
        primary.create_bucket(Bucket="history")
        primary.put_object(Bucket="history", Key="new", Body=b"4")
        a.sync()
        self.assert_same("history")
        self.assertEqual(read(self.b.s3(reader), "later", "private"), "InvalidAccessKeyId")
        self.assertIn("KMS", read(standby, "plain", "kms"))
        self.b.node.ask("GET", "/later/public", key=None).expect(403)

    def test_the_standby_rejects_writes_also_after_a_restart(self):
        a, b, standby = self.a, self.b, self.standby
        self.primary.create_bucket(Bucket="data")
        self.primary.put_object(Bucket="data", Key="a", Body=b"1")
        a.coffer("registry", "create", "js", "--format", "npm")
        password = "correct horse battery staple"
        a.node.user("anna", "readonly", password=password)
        self.pair()
        b.kill()
        b.start()
        self.assert_read_only(b, a, "data")
        at, tags = {"Bucket": "data", "Key": "a"}, {"TagSet": [{"Key": "k", "Value": "v"}]}
        for call, arguments in [
            (standby.delete_object, at),
            (standby.create_multipart_upload, at),
            (standby.copy_object, at | {"Key": "b", "CopySource": "data/a"}),
            (standby.put_object_tagging, at | {"Tagging": tags}),
            (standby.put_bucket_tagging, {"Bucket": "data", "Tagging": tags}),
            (standby.create_bucket, {"Bucket": "other"}),
        ]:
            self.assertEqual(migration.outcome(call, **arguments), "AccessDenied", call)
        for command in ["user create bob", "kms create other", "registry create py --format pypi"]:
            self.assertIn(a.url, b.coffer(*command.split(), code=None))
        iam = b.node.signed(
            Request("POST", "/", b"Action=CreateUser&UserName=bob&Version=2010-05-08", FORM),
            b.root,
            service="iam",
        )
        self.assertIn(a.url.encode(), iam.expect(403).body)
        self.assertEqual(read(standby, "data", "a"), b"1")
        headers = {"Content-Type": "application/json", "X-Coffer-Console": "1"}
        sign_in = json.dumps({"name": "anna", "password": password}).encode()
        request = Request("POST", "/api/v1/session", sign_in, headers)
        b.node.signed(request, None, port=b.node.management).expect(200, 201)
        self.assertEqual((a.node.metric("site_primary"), b.node.metric("site_primary")), (1, 0))

    def test_the_users_own_rules_are_unaffected_and_wait_at_the_standby(self):
        a, b, primary = self.a, self.b, self.primary
        third, hook = Site(self), delivery.Hook(self, a.node)
        a.add_target("third", third)
        for s3 in primary, third.s3():
            s3.create_bucket(Bucket="data")
        self.pair()
        primary.put_object(Bucket="data", Key="unruled", Body=b"0")
        self.assertNotIn("ReplicationStatus", primary.head_object(Bucket="data", Key="unruled"))
        self.assertIn("NotFound", migration.outcome(primary.get_bucket_replication, Bucket="data"))
        self.assertEqual(a.manage("GET", "deliveries").json()["destinations"], [])

        delivery.notify(primary, "data", hook.rule())
        delivery.replicate(a.node, "data", "third")
        a.manage("PUT", "buckets/data/quota", {"bytes": 1 << 20}).expect(200, 204)
        primary.put_object(Bucket="data", Key="first", Body=b"1")
        a.sync()
        rules = primary.get_bucket_replication(Bucket="data")["ReplicationConfiguration"]
        self.assertEqual(len(rules["Rules"]), 1)
        self.assertEqual(read(self.standby, "data", "first"), b"1")

        b.coffer("site", "promote")
        self.standby.put_object(Bucket="data", Key="second", Body=b"2")
        wait("the new primary replicates", lambda: read(third.s3(), "data", "second") == b"2")
        wait("it notifies", lambda: "second" in hook.names())
        b.sync()
        self.assertEqual([it["key"] for it in hook.objects()], ["first", "second"])
        self.assertEqual(b.manage("GET", "buckets/data/quota").json()["bytes"], 1 << 20)

    def test_a_tier_of_the_standby_keeps_its_target_and_is_not_at_the_primary(self):
        self.create()
        third = Site(self)
        for name, site in {"cold": third, "first": self.a}.items():
            site.s3().create_bucket(Bucket="tier")
            self.a.add_target(name, site)
        self.pair()
        create = ["tier", "create", "GLACIER_IR", "--bucket", "tier", "--target"]
        self.assertIn("its other site", self.b.coffer(*create, "first", code=1))
        self.b.coffer(*create, "cold")
        for name in "cold", "first":
            self.a.coffer("target", "delete", name, "--yes")
        self.a.sync()
        targets = self.b.coffer("target", "list")
        self.assertEqual([name in targets for name in ("cold", "first")], [True, False], targets)

    def test_an_absent_standby_raises_an_alert_and_catches_up(self):
        a, b = self.a, self.b
        self.primary.create_bucket(Bucket="data")
        self.pair()
        a.coffer("alert", "set", "--lag", "1s")
        b.kill()
        self.primary.put_object(Bucket="data", Key="a", Body=b"1")
        waited = a.coffer("site", "status", "--wait", "--timeout", "1s", code=None)
        self.assertIn("not have every change", waited)
        a.cluster.announce("standby site")
        wait("it alerts", lambda: "standby site" in str(a.manage("GET", "alerts").json()))
        self.assertEqual(a.status()["pair"]["backlog"], 1)
        b.start()
        a.sync()
        self.assertEqual(read(s3_client(b.url), "data", "a"), b"1")


if __name__ == "__main__":
    unittest.main()
