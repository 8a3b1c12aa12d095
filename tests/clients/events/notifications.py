"""Notification rules and listeners, with boto3 and mc."""

import http.client
import json
import os
import subprocess
import time
import unittest

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from delivery import CHANGES, Hook, control, migration, notify, settled, status_when, tag
from migration import ROOT, outcome, s3_client, wait
from urllib3 import encode_multipart_formdata

KIND = "notifications"
PUT, DELETE = "s3:ObjectCreated:Put", "s3:ObjectRemoved:Delete"


def listen(store, path, key=ROOT):
    request = AWSRequest("GET", f"{store.url}{path}events=s3%3AObjectCreated%3A%2A")
    S3SigV4Auth(Credentials(*key), "s3", "us-east-1").add_auth(request)
    connection = http.client.HTTPConnection(store.host, timeout=60)
    connection.request(
        "GET",
        request.url.removeprefix(store.url),
        headers={**request.headers, "Connection": "close"},
    )
    return connection.getresponse()


def next_object(stream):
    return json.loads(stream.readline())["Records"][0]["s3"]["object"]


class Notifications(migration.Case):
    @classmethod
    def setUpClass(cls):
        cls.ENVIRONMENT = {"COFFER_LIFECYCLE_DAY": "1 s"}
        super().setUpClass()
        cls.store.announced.append("lifecycle")
        cls.s3 = s3_client(cls.store.url)

    def setUp(self):
        super().setUp()
        self.hook = Hook(self, self.store)
        self.bucket = self.hook.name
        self.s3.create_bucket(Bucket=self.bucket)

    def put(self, key, **options):
        return self.s3.put_object(Bucket=self.bucket, Key=key, Body=b"123", **options)

    def delivered(self):
        settled(self.store, self.bucket, KIND)
        return self.hook.names()

    def test_rules_read_back_and_mistakes_are_rejected(self):
        rule = self.hook.rule(prefix="a <b>/", suffix=".jpg") | {"Id": "pictures"}
        notify(self.s3, self.bucket, rule)
        migration.add_target(self.store, "bucket-store", self.store.url)
        for mistake in [
            {"Events": ["s3:ObjectCreated:Putt"]},
            {"Events": ["s3:ObjectAccessed:*"]},
            {"QueueArn": "arn:coffer:sqs::missing:webhook"},
            {"QueueArn": "arn:coffer:sqs::bucket-store:s3"},
            {"QueueArn": self.hook.arn.replace("webhook", "kafka")},
            {"QueueArn": "arn:aws:sqs:us-east-1:123456789012:queue"},
            self.hook.rule(infix="a"),
            self.hook.rule(prefix="\x7f"),
        ]:
            with self.assertRaisesRegex(Exception, "InvalidArgument", msg=mistake):
                notify(self.s3, self.bucket, rule | mistake)
        writer = s3_client(self.store.url, self.store.user("writer", "readwrite"))
        with self.assertRaisesRegex(Exception, "coffer:UseTarget"):
            notify(writer, self.bucket, self.hook.rule())
        stored = outcome(self.s3.get_bucket_notification_configuration, Bucket=self.bucket)
        self.assertEqual(stored, {"QueueConfigurations": [rule]})
        self.store.manage("DELETE", f"targets/{self.hook.name}").expect(409)
        notify(writer, self.bucket)
        self.store.manage("DELETE", f"targets/{self.hook.name}").expect(204)

    def test_a_rule_stops_while_its_author_lacks_the_permissions(self):
        store, bucket, rule = self.store, self.bucket, self.hook.rule() | {"Id": "all"}
        notify(s3_client(store.url, store.user("leaver", "administrator")), bucket, rule)
        deny = {"Effect": "Deny", "Action": "s3:PutBucketNotification", "Resource": "*"}
        policy = {"name": "deaf", "text": json.dumps({"Statement": deny})}
        store.manage("POST", "policies", policy).expect(201)

        def is_held(key):
            self.put(key)
            status_when(store, bucket, KIND, lambda it: "saved the rule" in str(it["error"]), 20)
            return key not in self.hook.names()

        store.coffer("policy", "attach", "deaf", "--user", "leaver")
        self.assertTrue(is_held("a"))
        store.coffer("policy", "detach", "deaf", "--user", "leaver")
        self.assertEqual(self.delivered(), {"a": [PUT]})
        stored = outcome(self.s3.get_bucket_notification_configuration, Bucket=bucket)
        self.assertEqual(stored, {"QueueConfigurations": [rule]})
        store.manage("DELETE", "users/leaver").expect(204)
        notify(self.s3, bucket, rule)
        self.assertTrue(is_held("b"))
        notify(self.s3, bucket, rule | {"Id": "taken-over"})
        self.assertEqual(self.delivered()["b"], [PUT])

    def test_the_message_and_the_filter(self):
        notify(self.s3, self.bucket, self.hook.rule(prefix="in/", suffix=".txt"))
        key = 'in/a b+"\u2603".txt'
        for other in ["out/a.txt", "in/a.jpg"]:
            self.put(other)
        etag = self.put(key, ContentType="text/plain", Metadata={"my-note": "1"})["ETag"]
        self.assertEqual(self.delivered(), {key: [PUT]})
        [record] = self.hook.messages[0]["Records"]
        self.assertEqual(
            (record["eventName"], record["eventSource"]), ("ObjectCreated:Put", "aws:s3")
        )
        self.assertRegex(record["s3"]["object"].pop("sequencer"), "^[0-9A-F]{16}$")
        expected = {
            "key": "in%2Fa+b%2B%22%E2%98%83%22.txt",
            "size": 3,
            "eTag": etag.strip('"'),
            "contentType": "text/plain",
            "userMetadata": {"X-Amz-Meta-My-Note": "1", "content-type": "text/plain"},
        }
        self.assertEqual(record["s3"]["object"], expected)
        self.assertNotIn(ROOT.access, str(self.hook.messages))

    def test_each_kind_of_change(self):
        s3, at = self.s3, {"Bucket": self.bucket, "Key": "a"}
        migration.set_versioning(s3, self.bucket)
        s3.put_object_lock_configuration(
            Bucket=self.bucket, ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"}
        )
        groups = ["ObjectTagging", "ObjectRetention", "ObjectLegalHold"]
        notify(s3, self.bucket, self.hook.rule(CHANGES + [f"s3:{it}:*" for it in groups]))
        first = self.put("a")["VersionId"]
        self.assertEqual(outcome(s3.put_object, **at, IfNoneMatch="*"), "PreconditionFailed")
        s3.copy_object(**at, CopySource=at, MetadataDirective="REPLACE")
        s3.copy_object(**at, CopySource=at, ServerSideEncryption="AES256")
        migration.put_parts(s3, self.bucket, "a")
        tag(s3, self.bucket, "a", "new")
        s3.delete_object_tagging(**at)
        s3.put_object_retention(
            **at, Retention={"Mode": "GOVERNANCE", "RetainUntilDate": migration.in_days(1)}
        )
        s3.put_object_legal_hold(**at, LegalHold={"Status": "ON"})
        s3.delete_objects(Bucket=self.bucket, Delete={"Objects": [{"Key": "a"}]})
        s3.delete_object(**at, VersionId=first)
        expected = """Created:Put Created:Copy Created:Copy Created:CompleteMultipartUpload Tagging:Put Tagging:Delete
            Retention:Put LegalHold:Put Removed:DeleteMarkerCreated Removed:Delete"""
        self.assertEqual(self.delivered(), {"a": [f"s3:Object{it}" for it in expected.split()]})
        self.assertEqual(self.hook.objects()[-1]["versionId"], first)

    def test_a_form_upload_is_a_post(self):
        post = "s3:ObjectCreated:Post"
        puts, both = Hook(self, self.store), Hook(self, self.store)
        notify(self.s3, self.bucket, self.hook.rule([post]), puts.rule([PUT]), both.rule())
        self.put("put")
        fields = self.s3.generate_presigned_post(self.bucket, "form")["fields"]
        body, kind = encode_multipart_formdata(fields | {"file": ("name", b"form")})
        self.store.ask("POST", f"/{self.bucket}", body, {"Content-Type": kind}, None).expect(204)
        self.assertEqual(self.delivered(), {"form": [post]})
        self.assertEqual(puts.names(), {"put": [PUT], "form": [PUT]})
        self.assertEqual(both.names(), {"put": [PUT], "form": [post]})

    def test_expiry(self):
        notify(self.s3, self.bucket, self.hook.rule(["s3:LifecycleExpiration:*", DELETE]))
        rule = {"Status": "Enabled", "Filter": {}, "Expiration": {"Days": 1}}
        self.s3.put_bucket_lifecycle_configuration(
            Bucket=self.bucket, LifecycleConfiguration={"Rules": [rule]}
        )
        self.put("old")
        self.assertEqual(
            wait("it expires", self.hook.names, 90), {"old": ["s3:LifecycleExpiration:Delete"]}
        )

    def test_a_backlog_outlives_its_bucket_and_delays_no_other_target(self):
        other = Hook(self, self.store)
        self.hook.rejects = lambda _: True
        notify(self.s3, self.bucket, self.hook.rule(), other.rule())
        self.put("a")
        self.store.coffer("bucket", "empty", self.bucket, "--yes")
        self.s3.delete_bucket(Bucket=self.bucket)
        self.s3.create_bucket(Bucket=self.bucket)
        self.put("of-the-new-bucket")
        wait("the other target has both", lambda: other.names() == {"a": [PUT, DELETE]})
        self.store.kill()
        self.store.start()
        self.hook.rejects = lambda _: False
        wait(
            "the feed ends",
            lambda: self.bucket.encode() not in self.store.manage("GET", "deliveries").body,
            90,
        )
        self.assertEqual(self.hook.names(), {"a": [PUT, DELETE]})

    def test_a_rejected_event_holds_its_key_until_it_is_skipped_and_can_be_replayed(self):
        notify(self.s3, self.bucket, self.hook.rule())
        self.put("early")
        self.delivered()
        since = int(time.time() * 1000)
        self.hook.rejects = lambda it: it["EventName"] == PUT and it["Key"].endswith("/bad")
        self.put("bad")
        self.s3.delete_object(Bucket=self.bucket, Key="bad")
        self.put("good")
        wait("another key passes", lambda: "good" in self.hook.names())
        status = status_when(self.store, self.bucket, KIND, lambda it: it["error"])
        self.assertEqual((status["state"], status["backlog"]), ("failing", 3))
        self.assertIn("503", status["error"])
        self.assertNotIn("bad", self.hook.names())
        control(self.store, self.bucket, KIND, "skip", target=self.hook.name)
        self.assertEqual(self.delivered()["bad"], [DELETE])
        self.assertEqual(settled(self.store, self.bucket, KIND)["lost"], 1)
        self.hook.messages, self.hook.rejects = [], lambda _: False
        control(self.store, self.bucket, KIND, "replay", since=since)
        self.assertEqual(self.delivered(), {"bad": [PUT, DELETE], "good": [PUT]})

        # Right after a skip, the stored position is at an event that has not failed.
        self.hook.messages, self.hook.rejects = [], lambda it: it["EventName"] == PUT
        self.put("first")
        self.s3.delete_object(Bucket=self.bucket, Key="first")
        self.put("second")
        skip = ["bucket", "notification", "skip", self.bucket, "--target", self.hook.name]
        for key in "first", "second":
            self.assertIn(f'Skipped {PUT} of key "{key}"', self.store.coffer(*skip))
        self.assertEqual(self.delivered(), {"first": [DELETE]})
        self.assertEqual(settled(self.store, self.bucket, KIND)["lost"], 3)

    def test_a_listener_sees_only_what_it_may_list(self):
        statement = {
            "Effect": "Allow",
            "Action": "s3:ListBucket",
            "Resource": "*",
            "Condition": {"StringLike": {"s3:prefix": "own*"}},
        }
        self.store.manage(
            "POST", "policies", {"name": "own", "text": json.dumps({"Statement": [statement]})}
        ).expect(201)
        key = self.store.user("listener", "own")
        self.assertEqual(listen(self.store, f"/{self.bucket}?", key).status, 403)
        narrow, everything = (
            listen(self.store, f"/{self.bucket}?prefix=own%2A&", key),
            listen(self.store, "/?"),
        )
        self.put("other")
        self.put("own", Metadata={"a": "b"})
        self.assertEqual(next_object(everything)["key"], "other")
        self.assertIn("userMetadata", next_object(everything))
        seen = next_object(narrow)
        self.assertEqual((seen["key"], "userMetadata" in seen), ("own", False))
        self.store.manage("DELETE", f"access-keys/{key.access}").expect(204)
        self.assertEqual(narrow.read().strip(), b"")
        self.store.stop()
        self.assertEqual(everything.read().strip(), b"")

    def test_mc(self):
        environment = {
            "MC_HOST_s": f"http://{ROOT.token}@{self.store.host}",
            "HOME": self.store.folder,
        }
        mc, place = os.environ["MC"], f"s/{self.bucket}"
        arn = self.hook.arn.replace("coffer", "minio")
        migration.run(
            [mc, "event", "add", place, arn, "--suffix", ".jpg"], self.store.folder, environment
        )
        self.assertRegex(
            migration.run([mc, "event", "list", place], self.store.folder, environment),
            f"{arn}.*jpg",
        )
        with subprocess.Popen(
            [mc, "watch", "--json", place], env=environment, stdout=subprocess.PIPE
        ) as watch:
            os.set_blocking(watch.stdout.fileno(), False)
            try:
                line = wait(
                    "mc prints an event", lambda: self.put("a b.jpg") and watch.stdout.readline()
                )
            finally:
                watch.kill()
        self.assertRegex(line.decode(), f"a b.jpg.*{PUT}")
        self.delivered()
        self.assertEqual(self.hook.messages[0]["Records"][0]["eventName"], PUT)
        migration.run([mc, "event", "remove", place, "--force"], self.store.folder, environment)
        self.assertEqual(
            outcome(self.s3.get_bucket_notification_configuration, Bucket=self.bucket), {}
        )


if __name__ == "__main__":
    unittest.main()
