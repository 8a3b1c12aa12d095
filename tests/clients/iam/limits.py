"""Bucket quotas and rate limits."""

import json
import os
import unittest
from concurrent.futures import ThreadPoolExecutor

from fixture import TENANT, IamCase, Request, client, code_of, wait

# isort: split
from formats import Files


class Quotas(IamCase):
    def quota(self, verb, *size, **options):
        return json.loads(
            self.store.coffer("bucket", "quota", verb, self.name, *size, "--json", **options)
        )

    def put(self, key, size, s3=None):
        return code_of((s3 or self.s3).put_object, Bucket=self.name, Key=str(key), Body=bytes(size))

    def test_concurrent_writes_fill_it_exactly(self):
        self.s3.create_bucket(Bucket=self.name)
        self.assertIn("None", self.store.coffer("bucket", "quota", "show", self.name))
        self.quota("set", "20kB")
        self.assertEqual(self.quota("show")["bytes"], 20_000)
        self.assertIsNone(self.quota("rm")["bytes"])
        self.assertEqual(self.quota("set", "10kB")["bytes"], 10_000)
        with ThreadPoolExecutor(10) as pool:
            codes = list(pool.map(lambda key: self.put(key, 1000), range(30)))
        self.assertEqual((codes.count(None), codes.count("QuotaExceeded")), (10, 20))
        self.restart()
        self.store.rebuild_index()
        self.assertEqual(self.quota("show")["usedBytes"], 10_000)
        self.assertEqual(self.put("more", 1), "QuotaExceeded")
        self.assertIn(
            "is full", self.store.coffer("bucket", "quota", "set", self.name, "1", warnings=True)
        )
        self.assertIsNone(self.put(codes.index(None), 999))
        self.assertIsNone(self.quota("delete")["bytes"])
        self.assertIsNone(self.put("more", 1))
        self.store.check()

    def test_parts_and_copies_count(self):
        self.s3.create_bucket(Bucket=self.name)
        self.quota("set", "100")
        self.put("a", 40)
        at, source = {"Bucket": self.name, "Key": "b"}, f"{self.name}/a"
        upload = at | {"UploadId": self.s3.create_multipart_upload(**at)["UploadId"]}
        for _ in range(2):
            self.s3.upload_part(**upload, PartNumber=1, Body=bytes(60))
        self.fails("QuotaExceeded", self.s3.upload_part, **upload, PartNumber=2, Body=b"x")
        self.fails(
            "QuotaExceeded", self.s3.upload_part_copy, **upload, PartNumber=2, CopySource=source
        )
        self.fails("QuotaExceeded", self.s3.copy_object, **at, CopySource=source)
        self.s3.abort_multipart_upload(**upload)
        self.s3.copy_object(**at, CopySource=source)
        # No byte of this body is ever sent.
        huge = Request("PUT", f"/{self.name}/c", b"", {"Content-Length": str(1 << 30)})
        self.assertIn(b"QuotaExceeded", self.store.signed(huge).expect(403).body)

    def test_registries_obey_it(self):
        files = Files(self.store)
        self.store.coffer("bucket", "quota", "set", "packages", "100kB")
        files.published("tool", "1.0.0", size=70_000)
        rejected = files.publish("tool", "2.0.0", seed=1, size=70_000).expect(413)
        self.assertIn("quota", files.complaint(rejected))
        self.assertEqual(files.versions("tool"), ["1.0.0"])
        files.verify()

    def test_a_tenant_sees_its_quota_but_cannot_lift_it(self):
        s3 = client(self.store, "s3", TENANT)
        s3.create_bucket(Bucket=self.name)
        self.quota("set", "5")
        self.assertEqual(self.quota("show", key=TENANT), self.quota("show"))
        self.store.manage("DELETE", f"buckets/{self.name}/quota", key=TENANT).expect(403)
        self.assertEqual(self.put("a", 6, s3), "QuotaExceeded")
        self.assertIn("coffer:SetBucketQuota", self.store.coffer("audit", "list"))
        for size in ("-1", "lots", "99999999999TiB"):
            self.store.coffer("bucket", "quota", "set", self.name, size, code=2)


class Rates(IamCase):
    def limit(self, subject, *rates):
        self.store.coffer("limit", "set", subject, *rates)
        self.addCleanup(self.store.coffer, "limit", "delete", subject)

    def throttled(self):
        return {it["subject"]: it for it in self.store.manage("GET", "limits").json()["throttled"]}

    def test_each_scope_throttles_only_its_subject(self):
        key = self.store.key()
        subjects = {
            f"key:{key.access}": key,
            f"user:{self.name}": self.store.user(self.name, "readonly"),
            "account:tenant": TENANT,
            "address:127.0.0.1": None,
        }
        self.s3.create_bucket(Bucket=self.name)
        self.s3.delete_public_access_block(Bucket=self.name)
        public = {"Effect": "Allow", "Principal": "*", "Action": "s3:ListBucket"}
        public["Resource"] = f"arn:aws:s3:::{self.name}"
        self.s3.put_bucket_policy(Bucket=self.name, Policy=json.dumps({"Statement": public}))
        for subject in subjects:
            self.limit(subject, "--requests", "1")
        self.restart()
        request, rejected = Request("GET", f"/{self.name}"), 0
        for subject, caller in subjects.items():
            responses = [self.store.signed(request, caller).expect(200, 503) for _ in range(10)]
            responses[0].expect(200)
            slowed = [response for response in responses if response.status == 503]
            self.assertRegex(slowed[0].body.decode(), f"SlowDown.*{subject}")
            self.assertEqual(self.throttled()[subject]["rejectedRequests"], len(slowed))
            self.assertIn(subject, self.store.coffer("limit", "list").split("THROTTLED")[1])
            self.store.signed(request).expect(200)
            rejected += len(slowed)
        self.assertEqual(self.store.metric("throttled_requests_total"), rejected)
        iam = client(self.store, key=key)
        self.assertIn("Throttling", [code_of(iam.list_users) for _ in range(10)])
        wait("the budget returns", lambda: self.store.signed(request, key).status == 200)

    def test_a_named_limit_replaces_the_default(self):
        s3 = client(self.store, "s3", self.store.user(self.name, "readonly"))
        self.limit("user:*", "--requests", "1")
        self.assertIn("SlowDown", [code_of(s3.list_buckets) for _ in range(10)])
        self.limit(f"user:{self.name}", "--requests", "0")
        self.assertEqual({code_of(s3.list_buckets) for _ in range(10)}, {None})

    def test_bodies_are_delayed_and_arrive_whole(self):
        s3 = client(self.store, "s3", self.store.user(self.name, "readwrite"))
        subject, body = f"user:{self.name}", os.urandom(200_000)
        self.limit(subject, "--bandwidth", "100kB")
        s3.create_bucket(Bucket=self.name)
        s3.put_object(Bucket=self.name, Key="a", Body=body)
        after_upload = self.throttled()[subject]["delayedBytes"]
        self.assertEqual(s3.get_object(Bucket=self.name, Key="a")["Body"].read(), body)
        self.assertGreater(self.throttled()[subject]["delayedBytes"], after_upload)

    def assert_limited(self, subject, send):
        self.store.coffer("limit", "set", subject, "--requests", "1")
        responses = [send().expect(200, 429) for _ in range(10)]
        self.store.coffer("limit", "delete", subject)
        self.assertIn("1", [response.headers["Retry-After"] for response in responses], subject)

    def assert_delayed(self, subject, *transfers):
        self.limit(subject, "--bandwidth", "100kB")
        for transfer in transfers:
            before = self.throttled().get(subject, {}).get("delayedBytes", 0)
            transfer().expect(200, 201)
            self.assertGreater(self.throttled()[subject]["delayedBytes"], before)

    def test_registries_count(self):
        files, key = Files(self.store), self.store.user(self.name, "administrator")
        path = files.download("tool", "1.0.0")
        self.assert_delayed(
            f"key:{key.access}",
            lambda: files.publish("tool", "1.0.0", size=150_000, key=key),
            lambda: self.store.ask("GET", path, key=key),
        )
        self.assert_limited(f"user:{self.name}", lambda: self.store.ask("HEAD", path, key=key))
        self.limit("address:*", "--requests", "1")
        self.assertEqual({self.store.ask("GET", path, key=None).status for _ in range(5)}, {401})

    def test_share_links_count_for_creator_and_visitor(self):
        key = self.store.user(self.name, "administrator")
        self.s3.create_bucket(Bucket=self.name)

        def link(kind):
            terms = {"kind": kind, "key": "in/"}
            created = self.store.manage("POST", f"buckets/{self.name}/shares", terms, key)
            return created.expect(201).json()["url"].removeprefix(self.store.url).rstrip("/")

        upload, folder = link("upload"), link("folder")
        self.assert_delayed(
            f"key:{key.access}",
            lambda: self.store.ask("PUT", f"{upload}/file", bytes(150_000), key=None),
            lambda: self.store.ask("GET", f"{folder}/?zip", key=None),
        )
        for subject in (f"user:{self.name}", "address:127.0.0.1"):
            self.assert_limited(subject, lambda: self.store.ask("GET", f"{folder}/", key=None))

    def test_bad_limits_are_rejected(self):
        for subject in (
            "anna",
            "group:a",
            "user:",
            "user:nobody",
            "key:NONE",
            "account:x",
            "address:a",
        ):
            self.store.coffer("limit", "set", subject, "--requests", "1", code=None)
        self.assertIn(
            "64 KiB", self.store.coffer("limit", "set", "key:*", "--bandwidth", "1", code=None)
        )
        self.assertEqual(self.store.manage("GET", "limits").json()["rates"], [])


if __name__ == "__main__":
    unittest.main()
