"""What a rule may send, what a replica keeps, and what the status says about the rest."""

import contextlib
import itertools
import json
import os
import socket
import threading
import unittest

from delivery import control, migration, replicate, settled, status_when
from migration import add_target, outcome, s3_client, set_versioning, versions

KIND = "replication"
NUMBERS = itertools.count()
INSECURE = {"COFFER_S3_ALLOW_INSECURE_CUSTOMER_KEYS": "true"}
CUSTOMER = {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": "k" * 32}
EVERYONE = "http://acs.amazonaws.com/groups/global/AllUsers"


class FlakyLink:
    """A TCP relay that cuts each connection after it has carried `limit` bytes to the server."""

    def __init__(self, test, port, limit, after_piece=lambda: None):
        self.port, self.limit, self.carried, self.after_piece = port, limit, [], after_piece
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"http://127.0.0.1:{self.listener.getsockname()[1]}"
        test.addCleanup(self.listener.close)
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                near = self.listener.accept()[0]
                far = socket.create_connection(("127.0.0.1", self.port))
                for ends in (near, far, self.carried), (far, near, []):
                    threading.Thread(target=self.copy, args=ends, daemon=True).start()

    def copy(self, source, sink, sizes):
        left = self.limit
        with source, contextlib.suppress(OSError):
            while data := source.recv(min(left, 1 << 16)):
                sink.sendall(data)
                sizes.append(len(data))
                left -= len(data)
                self.after_piece()
            sink.shutdown(socket.SHUT_WR)


class TwoStores(migration.Case):
    ENVIRONMENT = INSECURE

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.other = migration.Store(environment=INSECURE)
        cls.addClassCleanup(cls.other.remove)
        cls.s3, cls.far = s3_client(cls.store.url), s3_client(cls.other.url)
        add_target(cls.store, "far", cls.other.url)
        add_target(cls.other, "back", cls.store.url)

    def tearDown(self):
        self.other.check_log()

    def create(self, stores=None, **options):
        bucket = f"bucket-{next(NUMBERS)}"
        for s3 in stores or (self.s3, self.far):
            s3.create_bucket(Bucket=bucket, **options)
            set_versioning(s3, bucket)
        return bucket

    def test_a_replica_keeps_its_named_key(self):
        bucket = self.create()
        for store, names in (self.store, ["both", "here"]), (self.other, ["both", "there"]):
            for name in names:
                store.coffer("kms", "create", name)
        default = {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "there"}
        rules = {"Rules": [{"ApplyServerSideEncryptionByDefault": default}]}
        self.far.put_bucket_encryption(Bucket=bucket, ServerSideEncryptionConfiguration=rules)

        def put(key, name):
            self.s3.put_object(
                Bucket=bucket, Key=key, ServerSideEncryption="aws:kms", SSEKMSKeyId=name
            )

        def key_there(key):
            settled(self.store, bucket)
            return self.far.head_object(Bucket=bucket, Key=key)["SSEKMSKeyId"].split("/")[-1]

        replicate(self.store, bucket, "far")
        put("a", "both")
        put("b", "here")
        self.assertEqual([key_there("a"), key_there("b")], ["both", "there"])
        # A disabled key is not replaced by another without a word.
        self.other.coffer("kms", "disable", "both", "--yes")
        put("c", "both")
        status_when(self.store, bucket, KIND, lambda it: "disabled" in str(it["failures"]))
        replicate(self.store, bucket, "far", encryptionKey="there")
        self.assertEqual(key_there("c"), "there")

    def put_encrypted_parts(self, bucket, key):
        at = {"Bucket": bucket, "Key": key, **CUSTOMER}
        at["UploadId"] = self.s3.create_multipart_upload(**at, ChecksumAlgorithm="CRC32")["UploadId"]
        parts = []
        for number, size in (1, migration.PART + 7), (4, 100):
            part = self.s3.upload_part(
                **at, PartNumber=number, Body=os.urandom(size), ChecksumAlgorithm="CRC32"
            )
            parts.append({"PartNumber": number} | {k: part[k] for k in ("ETag", "ChecksumCRC32")})
        self.s3.complete_multipart_upload(**at, MultipartUpload={"Parts": parts})

    def assert_same_object(self, bucket, key, **options):
        here, there = (
            migration.described(s3, Bucket=bucket, Key=key, ChecksumMode="ENABLED", **options)
            for s3 in (self.s3, self.far)
        )
        self.assertEqual(there, here)

    def test_versions_with_a_customer_key(self):
        bucket = self.create()
        for size in 0, 10, 200_000:
            self.s3.put_object(Bucket=bucket, Key=f"{size}", Body=os.urandom(size), **CUSTOMER)
        self.put_encrypted_parts(bucket, "parts")
        replicate(self.store, bucket, "far")
        settled(self.store, bucket)
        self.assertEqual(versions(self.far, bucket), versions(self.s3, bucket))
        for key in "0", "10", "200000", "parts":
            self.assert_same_object(bucket, key, **CUSTOMER)
            wrong = CUSTOMER | {"SSECustomerKey": "w" * 32}
            self.assertIsInstance(outcome(self.far.get_object, Bucket=bucket, Key=key, **wrong), str)
        across = {"Bucket": bucket, "Key": "parts", "Range": "bytes=5242800-5242900", **CUSTOMER}
        self.assertEqual(*(s3.get_object(**across)["Body"].read() for s3 in (self.far, self.s3)))
        self.other.check()

    def test_large_versions_resume(self):
        bucket, link = self.create(), FlakyLink(self, self.other.port, 2 << 20)
        add_target(self.store, "flaky", link.url)
        self.s3.put_object(Bucket=bucket, Key="whole", Body=os.urandom(5 << 20))
        migration.put_parts(self.s3, bucket, "parts")
        self.put_encrypted_parts(bucket, "sealed")
        replicate(self.store, bucket, "flaky")
        settled(self.store, bucket)
        for key, options in ("whole", {}), ("parts", {}), ("sealed", CUSTOMER):
            self.assert_same_object(bucket, key, **options)
        self.assertLess(sum(link.carried), 2 * (15 << 20))

    def test_a_replica_in_transit_ends_with_its_key(self):
        held, released = threading.Event(), threading.Event()

        def hold():
            if sum(link.carried) > 100_000:
                held.set()
                released.wait(20)

        bucket, link = self.create(), FlakyLink(self, self.other.port, 1 << 30, hold)
        key = self.other.user("sender", "administrator")
        add_target(self.store, "held", link.url, key=key)
        self.s3.put_object(Bucket=bucket, Key="late", Body=os.urandom(900_000))
        replicate(self.store, bucket, "held")
        self.addCleanup(self.s3.delete_bucket_replication, Bucket=bucket)
        self.assertTrue(held.wait(20))
        self.other.coffer("key", "disable", key.access)
        released.set()
        status_when(self.store, bucket, KIND, lambda it: it["error"] or it["state"] == "current")
        self.assertEqual(versions(self.far, bucket), [])

    def test_acls_follow_only_if_asked(self):
        bucket = self.create(ObjectOwnership="ObjectWriter")
        self.s3.delete_public_access_block(Bucket=bucket)
        self.far.put_public_access_block(
            Bucket=bucket, PublicAccessBlockConfiguration={"BlockPublicAcls": True}
        )

        def public(key):
            settled(self.store, bucket)
            return EVERYONE in str(self.far.get_object_acl(Bucket=bucket, Key=key)["Grants"])

        self.s3.put_object(Bucket=bucket, Key="old", ACL="public-read")
        replicate(self.store, bucket, "far")
        self.assertFalse(public("old"))
        replicate(self.store, bucket, "far", acls=True)
        status_when(self.store, bucket, KIND, lambda it: "AccessDenied" in str(it["failures"]))
        self.far.delete_public_access_block(Bucket=bucket)
        self.assertTrue(public("old"))
        self.s3.put_object(Bucket=bucket, Key="new", ACL="public-read")
        self.s3.put_object_acl(Bucket=bucket, Key="old", ACL="private")
        self.assertEqual([public("new"), public("old")], [True, False])
        owners = {
            self.far.get_object_acl(Bucket=bucket, Key="new")["Owner"]["ID"],
            self.far.get_bucket_acl(Bucket=bucket)["Owner"]["ID"],
        }
        self.assertEqual(len(owners), 1)
        # S3's configuration has no element for it, and so keeps it.
        rules = self.s3.get_bucket_replication(Bucket=bucket)["ReplicationConfiguration"]
        self.s3.put_bucket_replication(Bucket=bucket, ReplicationConfiguration=rules)
        saved = self.store.manage("GET", f"buckets/{bucket}/replication").json()["rules"]
        self.assertTrue(saved[0]["acls"])

    def test_a_rule_needs_to_read_all_that_it_covers(self):
        bucket = self.create()
        inside = f"arn:aws:s3:::{bucket}"
        secret = {"StringEquals": {"s3:ExistingObjectTag/class": "secret"}}
        elsewhere = {"NotIpAddress": {"aws:SourceIp": "127.0.0.0/8"}}
        reads = {"Effect": "Allow", "Action": "s3:GetObject*", "Resource": "*"}
        deny = reads | {"Effect": "Deny"}
        for number, (statements, prefix, expected) in enumerate(
            [
                ([reads, deny | {"Resource": f"{inside}/hr/*"}], "", 403),
                ([reads, deny | {"Resource": f"{inside}/hr/*"}], "h", 403),
                ([reads, deny | {"Resource": f"{inside}/hr/*"}], "public/", 204),
                ([reads, deny | {"Resource": f"{inside}/*.key"}], "public/", 403),
                ([reads, deny | {"Condition": secret}], "", 403),
                ([reads, deny | {"Condition": elsewhere}], "", 204),
                ([reads | {"Resource": [f"{inside}/?", f"{inside}/?/?"]}], "", 403),
                ([reads | {"Resource": f"{inside}/home/*"}], "home/", 204),
            ]
        ):
            actions = ["coffer:UseTarget", "s3:PutReplicationConfiguration"]
            policy = {"Statement": [reads | {"Action": actions}, *statements]}
            name = f"reader-{number}"
            self.store.manage("POST", "policies", {"name": name, "text": json.dumps(policy)})
            rules = {"rules": [{"target": "far", "toBucket": bucket, "prefix": prefix}]}
            key = self.store.user(name, name)
            with self.subTest(statements=statements, prefix=prefix):
                self.store.manage("PUT", f"buckets/{bucket}/replication", rules, key).expect(expected)
            self.s3.delete_bucket_replication(Bucket=bucket)
        replicate(self.store, bucket, "far")
        self.assertFalse(settled(self.store, bucket)["hasUncheckedRule"])

    def test_a_rule_stops_while_its_author_lacks_the_permissions(self):
        store, bucket = self.store, self.create()
        path = f"buckets/{bucket}/replication"
        rules = {"rules": [{"id": "all", "target": "far", "toBucket": bucket}]}
        store.manage("PUT", path, rules, store.user("leaver", "administrator")).expect(204)
        deny = {"Statement": {"Effect": "Deny", "Action": "s3:GetObject", "Resource": "*"}}
        store.manage("POST", "policies", {"name": "blind", "text": json.dumps(deny)}).expect(201)

        def copied():
            return [row[0] for row in versions(self.far, bucket)]

        def is_held(key):
            self.s3.put_object(Bucket=bucket, Key=key)
            status_when(store, bucket, KIND, lambda it: "saved the rule all" in str(it["error"]), 20)
            return key not in copied()

        self.s3.put_object(Bucket=bucket, Key="a")
        settled(store, bucket)
        store.coffer("policy", "attach", "blind", "--user", "leaver")
        self.assertTrue(is_held("b"))
        store.coffer("policy", "detach", "blind", "--user", "leaver")
        settled(store, bucket)
        store.manage("DELETE", "users/leaver").expect(204)
        store.manage("PUT", path, rules).expect(204)
        self.assertTrue(is_held("c"))
        for command in ("disable", "enable"):
            store.coffer("bucket", "replication", command, bucket, "all")
        settled(store, bucket)
        self.assertEqual(copied(), ["a", "b", "c"])

    def test_replicas_are_present_left_out_or_forwarded(self):
        third = migration.Store()
        self.addCleanup(third.remove)
        last = s3_client(third.url)
        bucket = self.create([self.s3, self.far, last])
        add_target(self.other, "third", third.url)
        replicate(self.store, bucket, "far", permanentDeletes=True)

        def put(key):
            version = self.s3.put_object(Bucket=bucket, Key=key)["VersionId"]
            settled(self.store, bucket)
            return {"Bucket": bucket, "Key": key, "VersionId": version}

        def left_out(keys):
            settled(self.store, bucket)
            return status_when(
                self.other,
                bucket,
                KIND,
                lambda it: it["leftOutKeys"] == keys and not it["backlog"] and it["scannedKeys"] is None,
            )

        def wait(code):
            return self.other.coffer("bucket", "replication", "status", bucket, "--wait", code=code)

        put("a")
        replicate(self.other, bucket, "back")
        put("b")
        self.assertEqual(settled(self.other, bucket)["leftOut"], 0)

        replicate(self.other, bucket, "third", permanentDeletes=True)
        doomed = put("c")
        status = left_out(["a", "b", "c"])
        self.assertEqual((status["leftOut"], status["state"]), (3, "failing"))
        self.assertRegex(wait(1), "lacks the replicas of 3 keys.*--include-replicas")
        migration.wait("it is counted", lambda: self.other.metric("delivery_left_out_keys") == 3)
        self.s3.delete_object(**doomed)
        left_out(["a", "b"])
        control(self.other, bucket, KIND, "resync", includeReplicas=True)
        wait(0)
        self.assertEqual(versions(last, bucket), versions(self.s3, bucket))

        put("d")
        left_out(["d"])
        replicate(self.other, bucket, "third", permanentDeletes=True, forwardReplicas=True)
        doomed = put("a")
        put("e")
        wait(0)
        self.s3.delete_object(**doomed)
        left_out([])
        self.assertEqual(versions(last, bucket), versions(self.s3, bucket))
        third.check_log()


if __name__ == "__main__":
    unittest.main()
