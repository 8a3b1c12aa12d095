"""`coffer` changes each setting and boto3 checks the result, or the other way round."""

import json
import os
import unittest

from common import Command, bucket_name, client, read

S3 = client()
CUSTOMER_KEY = {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": "k" * 32}


class Coffer(Command):
    def setUp(self):
        super().setUp()
        self.bucket = bucket_name(self)[:50].strip("-")
        self.at = {"Bucket": self.bucket}

    def coffer(self, line, *more, code=0):
        """Runs a command in which B stands for the test's bucket."""
        words = [self.bucket + w[1:] if w[0] == "B" else w for w in line.split()]
        return self.run_for([os.environ["COFFER"], *words, *more], code)

    def json(self, line):
        return json.loads(self.coffer(line, "--json"))

    def fails(self, line, message, code=1):
        self.assertIn(message, self.coffer(line, code=code))

    def api(self, method, path, body=None, code=0):
        more = [] if body is None else [json.dumps(body)]
        text = self.coffer(f"api {method} /api/v1/buckets/{self.bucket}/{path}", *more, code=code)
        return json.loads(text) if code == 0 and text else text

    def save(self, name, document, encoding="utf-8"):
        document = {key: value for key, value in document.items() if key != "ResponseMetadata"}
        with open(self.path(name), "w", encoding=encoding, newline="\r\n") as file:
            json.dump(document, file, indent=2, default=str)

    def put(self, key, **arguments):
        return S3.put_object(**self.at, Key=key, Body=key.encode(), **arguments)


class Buckets(Coffer):
    def test_sync_spares_what_a_pattern_of_rsync_names(self):
        self.coffer("bucket create B")
        self.put("uploads/a.jpg")
        for name in "index.html", ".git/config":
            self.file(f"site/{name}", 1)
        sync = "object sync ./site B --delete --exclude .git/ --exclude"
        for typed in "uploads", "a.jpg", "/uploads/*", "./uploads/", "**/uploads/**", "*.tmp,uploads/*":
            self.fails(f"{sync} {typed}", "nothing was changed")
        self.coffer(f"{sync} uploads/ --exclude *.tmp")
        keys = [it["Key"] for it in S3.list_objects_v2(**self.at)["Contents"]]
        self.assertEqual(keys, ["index.html", "uploads/a.jpg"])

    def test_tags_and_cors(self):
        self.coffer("bucket create B")
        self.coffer("bucket tags set B team=web empty= sum=a=b")
        tags = {tag["Key"]: tag["Value"] for tag in S3.get_bucket_tagging(**self.at)["TagSet"]}
        self.assertEqual(tags, {"team": "web", "empty": "", "sum": "a=b"})
        self.fails("bucket tags set B a=1 a=2", "tags[1].key")
        self.assertIn("web", self.coffer("bucket tags show B"))
        self.coffer("bucket tags delete B")
        self.assertEqual(self.json("bucket tags show B"), {"tags": []})

        for _ in range(2):
            self.coffer("bucket cors add B --origin https://app.example.org --method get,put")
        stored = S3.get_bucket_cors(**self.at)
        self.assertEqual([rule["AllowedMethods"] for rule in stored["CORSRules"]], [["GET", "PUT"]])
        self.fails("bucket cors add B --origin * --method patch", "rules[1].allowedMethods")
        shown = self.json("bucket cors show B")
        self.coffer("bucket cors delete B --yes")
        self.save("cors.json", stored, "utf-16")
        self.assertEqual(self.json("bucket cors set B --file cors.json"), shown)

    def test_website(self):
        self.coffer("bucket create B")
        self.coffer("bucket website set B --error 404.html")
        site = S3.get_bucket_website(**self.at)
        self.assertEqual(site["IndexDocument"], {"Suffix": "index.html"})
        rules = [{"Condition": {"KeyPrefixEquals": "a/"}, "Redirect": {"ReplaceKeyWith": "b"}}]
        self.save("site.json", {**site, "RoutingRules": rules}, "utf-8-sig")
        self.coffer("bucket website set B --file site.json")
        self.assertEqual(S3.get_bucket_website(**self.at)["RoutingRules"], rules)
        self.assertIn("/a/* -> /b (301)", self.coffer("bucket website show B"))
        self.coffer("bucket website set B --redirect-to https://example.org/")
        target = S3.get_bucket_website(**self.at)["RedirectAllRequestsTo"]
        self.assertEqual(target, {"HostName": "example.org", "Protocol": "https"})
        self.fails("bucket website set B --index a/b", "website.indexDocument")
        self.coffer("bucket website delete B --yes")
        self.assertEqual(self.json("bucket website show B"), {"website": None})

    def test_acls(self):
        self.coffer("bucket create B")
        self.fails("bucket acl set B public-read", "ACLs are disabled")
        self.coffer("bucket ownership set B object-writer")
        self.fails("bucket acl set B public-read", "Block Public Access")
        self.coffer("bucket public-access allow B")
        self.coffer("bucket acl set B --grant read=allUsers")
        self.assertEqual(S3.get_bucket_acl(**self.at)["Grants"][0]["Permission"], "READ")
        access = self.json("bucket show B")["access"]
        self.assertEqual(
            (access["reach"], access["publicAcl"], access["publicPolicy"]), ("public", True, False)
        )
        self.fails("bucket ownership set B bucket-owner-enforced", "reset it")
        self.coffer("bucket public-access block B")
        self.assertEqual(self.json("bucket show B")["access"]["reach"], "private")
        self.coffer("bucket acl delete B")
        self.coffer("bucket ownership set B bucket-owner-enforced")
        self.assertFalse(self.json("bucket acl show B")["enabled"])

    def test_lifecycle(self):
        self.coffer("bucket create B")
        for key in ["tmp/a", "tmp/b", "kept"]:
            self.put(key)
        self.fails("bucket lifecycle add B --expire-days 7", "--yes", code=2)
        self.fails("bucket lifecycle add B --prefix= --expire-days 7", "--prefix", code=2)
        self.fails("bucket lifecycle add B --prefix tmp/ --expire-days 0", "rules[0].expireDays")
        for _ in range(2):
            self.coffer("bucket lifecycle add B --prefix tmp/ --expire-days 7")
        self.fails("bucket lifecycle add B --transition GLACIER=1", "STANDARD_IA")
        self.coffer(
            "bucket lifecycle add B --id parts --abort-uploads-days 1 --transition GLACIER_IR=30"
        )
        stored = S3.get_bucket_lifecycle_configuration(**self.at)
        self.assertEqual([rule["Filter"] for rule in stored["Rules"]], [{"Prefix": "tmp/"}, {}])
        self.assertEqual(self.json("bucket lifecycle preview B")["objects"], 0)
        later = self.json("bucket lifecycle preview B --at 9d")
        self.assertEqual((later["bytes"], later["firstKeys"]), (10, ["tmp/a", "tmp/b"]))
        self.assertIn("Expires", self.coffer("object show B/tmp/a"))
        self.assertEqual(self.json("bucket lifecycle status B")["done"], 0)

        shown = self.json("bucket lifecycle show B")
        self.coffer("bucket lifecycle delete B --id parts")
        self.assertEqual(self.json("bucket lifecycle show B")["rules"], shown["rules"][:1])
        self.save("rules.json", stored)
        self.assertEqual(self.json("bucket lifecycle set B --file rules.json"), shown)
        self.save("typo.json", {"rules": [{"prefx": "tmp/", "expireDays": 1}]})
        self.fails("bucket lifecycle set B --file typo.json", "prefx", code=2)
        self.save("null.json", {"Rules": [{**stored["Rules"][0], "Filter": {"Prefix": None}}]})
        self.fails("bucket lifecycle set B --file null.json", "Prefix is null", code=2)

    def test_a_thousand_rules(self):
        self.coffer("bucket create B")
        rules = [{"prefix": f"{'p' * 80}/{n}/", "expireDays": 1} for n in range(1001)]
        self.save("rules.json", {"rules": rules})
        self.fails("bucket lifecycle set B --file rules.json", "at most 1000")
        self.save("rules.json", {"rules": rules[:1000]})
        self.coffer("bucket lifecycle set B --file rules.json")
        self.assertEqual(len(self.json("bucket lifecycle show B")["rules"]), 1000)

    def test_lock(self):
        self.coffer("bucket create B")
        self.coffer("bucket lock delete B --yes")
        self.assertEqual(self.json("bucket lock show B"), {"objectLock": None})
        self.fails("bucket lock enable B --yes", "requires versioning")
        self.coffer("bucket versioning enable B")
        self.fails("bucket lock set B --mode governance --days 1", "--yes", code=2)
        self.fails("bucket lock set B --mode governance --days 0 --yes", "defaultRetention.days")
        self.coffer("bucket lock set B --mode governance --days 1 --yes")
        self.coffer("bucket lock enable B")
        rule = S3.get_object_lock_configuration(**self.at)["ObjectLockConfiguration"]["Rule"]
        self.assertEqual(rule, {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}})
        self.coffer("object upload", self.file("report", 10), f"{self.bucket}/report")
        self.fails("bucket versioning suspend B", "object lock")
        self.fails("bucket empty B --yes", "object lock")
        self.fails("bucket delete B --yes", "object lock")
        delete = "object delete B/report --all-versions --yes"
        self.fails(delete, "governance mode until")

        self.coffer("object hold on B/report")
        self.assertTrue(self.json("object show B/report")["legalHold"]["by"])
        self.fails(f"{delete} --bypass-governance", "legal hold")
        self.coffer("object hold off B/report")
        self.coffer("object retention set B/report --mode governance --until 3d")
        self.fails("object retention delete B/report", "governance")
        version = {"key": "report", "version": self.json("object show B/report")["versionId"]}
        [failed] = self.api("POST", "delete", {"objects": [version]})["failed"]
        self.assertEqual((failed["code"], failed["bypassable"]), ("ObjectLocked", True))
        self.coffer(f"{delete} --bypass-governance")
        self.coffer("bucket delete B --yes")

    def test_the_key_of_a_bucket_sees_that_it_is_locked(self):
        shell = self.coffer("bucket create B --object-lock --with-key")
        for name in ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"]:
            os.environ["LIMITED_" + name] = shell.split(f"export {name}=")[1].split()[0].strip("'")
        found = client("LIMITED_").get_object_lock_configuration(**self.at)
        self.assertEqual(found["ObjectLockConfiguration"], {"ObjectLockEnabled": "Enabled"})

    def test_encryption_and_keys(self):
        self.fails("bucket create B --encryption sse-kms --kms-key payroll", "was not created")
        self.coffer("kms create payroll")
        self.coffer("bucket create B --encryption sse-kms --kms-key payroll")
        self.assertTrue(self.put("a")["SSEKMSKeyId"].endswith("/payroll"))
        self.assertEqual(self.json("kms rotate payroll")["defaultOf"], [self.bucket])
        usage = self.json("kms usage payroll")["buckets"]
        self.assertEqual(usage, [{"bucket": self.bucket, "versions": 1, "bytes": 1}])
        self.fails("kms schedule-deletion payroll --yes", "default of the bucket")
        self.coffer("bucket encryption set B sse-s3")
        self.coffer("kms schedule-deletion payroll --days 7 --yes")
        self.assertIn("Pending deletion", self.coffer("kms list"))
        self.fails("kms delete payroll --yes", "has not ended")
        self.fails("object download B/a a", "payroll")
        self.assertIn("SSE-KMS with key payroll", self.coffer("object show B/a"))
        self.assertEqual(self.json("kms cancel-deletion payroll")["state"], "disabled")
        self.coffer("kms enable payroll")
        self.assertEqual(read(S3, self.bucket, "a"), b"a")
        self.coffer("bucket encryption delete B --yes")
        self.assertNotIn("ServerSideEncryption", self.put("b"))

    def test_copied_settings(self):
        self.coffer("bucket create B --object-lock --mode compliance --years 1 --encryption AES256")
        self.coffer("bucket tags set B team=web")
        self.coffer("bucket cors add B --origin *")
        self.coffer("bucket website set B")
        self.coffer("bucket lifecycle add B --noncurrent-days 3")
        original = self.api("GET", "settings")
        self.coffer("bucket create B-plain --copy-settings-from B")
        self.coffer("bucket create B-locked --copy-settings-from B --object-lock --yes")
        for name, expected in [("plain", {**original, "objectLock": None}), ("locked", original)]:
            copy = self.coffer(f"api GET /api/v1/buckets/{self.bucket}-{name}/settings")
            self.assertEqual(json.loads(copy), expected)
            self.assertEqual(self.json(f"bucket show B-{name}")["versioning"], "enabled")

    def test_unreadable_rules_are_not_replaced(self):
        self.coffer("bucket create B")
        self.coffer("bucket lifecycle add B --abort-uploads-days 1")
        actions = ["s3:PutLifecycleConfiguration", "s3:GetBucketTagging"]
        policy = json.dumps({"Statement": {"Effect": "Allow", "Action": actions, "Resource": "*"}})
        body = json.dumps({"policy": policy})
        key = json.loads(self.coffer("api POST /api/v1/access-keys", body))
        self.environment.update(COFFER_ACCESS_KEY=key["accessKey"])
        self.environment.update(COFFER_SECRET_KEY=key["secretKey"])
        seen = self.api("GET", "settings")
        self.assertEqual((seen["readable"], seen["editable"]), (["tags"], ["lifecycle"]))
        self.assertEqual(seen["lifecycle"], [])
        self.fails("bucket lifecycle add B --noncurrent-days 1", "s3:GetLifecycleConfiguration")


class Objects(Coffer):
    def setUp(self):
        super().setUp()
        self.coffer("bucket create B --versioning")

    def protection(self, path):
        details = self.json(f"object show {path}")
        return details["tags"], details["encryption"]

    def test_copies_keep_tags_and_encryption(self):
        self.coffer("bucket create B-to")
        for key, mode in [("s3", "AES256"), ("kms", "aws:kms")]:
            version = self.put(key, ServerSideEncryption=mode)["VersionId"]
            self.coffer(f"object tags set B/{key} team=web")
            expected = self.protection(f"B/{key}")
            self.assertTrue(all(expected), expected)
            self.put(key)
            self.coffer(f"object restore B/{key} --version-id {version}")
            revision = self.json(f"object show B/{key}")["revision"]
            edit = {"key": key, "revision": revision, "headers": {}, "metadata": {"a": "b"}}
            self.api("PUT", "metadata", edit)
            self.coffer(f"object move B/{key} B-to/")
            self.assertEqual(self.protection(f"B-to/{key}"), expected)
            self.assertEqual(read(S3, f"{self.bucket}-to", key), key.encode())

    def test_an_edit_keeps_the_acl_and_a_copy_is_private(self):
        self.coffer("bucket ownership set B bucket-owner-preferred")
        self.coffer("bucket public-access allow B")
        self.put("a")
        self.coffer("object acl set B/a public-read")
        revision = self.json("object show B/a")["revision"]
        edit = {"key": "a", "revision": revision, "headers": {}, "metadata": {}}
        self.api("PUT", "metadata", edit)
        self.coffer("object copy B/a B/b")
        self.assertIn("allUsers", self.coffer("object acl show B/a"))
        self.assertNotIn("allUsers", self.coffer("object acl show B/b"))
        self.assertTrue(self.api("GET", "readers?key=a")["readers"][0]["byAcl"])

    def test_customer_keys(self):
        self.put("secret", **CUSTOMER_KEY)
        details = self.json("object show B/secret")
        self.assertEqual((details["encryption"], details["checksums"]), ({"mode": "sseC"}, {}))
        self.coffer("object tags set B/secret a=b")
        self.assertIn("secret", self.coffer("object list B"))
        self.fails("object move B/secret B/moved", "customer key")
        self.assertEqual(read(S3, self.bucket, "secret", **CUSTOMER_KEY), b"secret")
        zipped = self.api("POST", "downloads", {"selection": {"prefixes": [""]}}, code=1)
        self.assertIn("leave out", zipped)
        self.assertIn("customer key", self.api("GET", "archive?key=secret", code=1))
        self.fails("bucket export B out.tar", '"secret"')

    def test_export_and_import(self):
        self.coffer("bucket cors add B --origin *")
        self.put("plain", Tagging="a%20b=c%2Bd")
        self.put("s3", ServerSideEncryption="AES256")
        self.put("kms", ServerSideEncryption="aws:kms")
        self.assertIn("CORS rules", self.json("bucket export B out.tar")["notIncluded"])
        self.coffer("bucket import B-to out.tar")
        for key in ["plain", "s3", "kms"]:
            self.assertEqual(self.protection(f"B-to/{key}"), self.protection(f"B/{key}"))
        # Without `--overwrite`, this succeeds only if every object is recognized.
        self.coffer("bucket import B-to out.tar")
        self.coffer(
            "bucket create B-safe --encryption sse-kms --object-lock --mode governance --days 1"
        )
        self.coffer("bucket import B-safe out.tar")
        self.assertEqual(self.protection("B-safe/plain")[1]["mode"], "sseKms")

    def test_tags_of_versions(self):
        old = self.put("a")["VersionId"]
        self.put("a", Tagging="new=1")
        self.coffer(f"object tags set B/a old=1 --version-id {old}")
        self.coffer("object tags delete B/a")
        self.assertEqual(self.json("object tags show B/a"), {"tags": []})
        tags = S3.get_object_tagging(**self.at, Key="a", VersionId=old)["TagSet"]
        self.assertEqual(tags, [{"Key": "old", "Value": "1"}])
        self.fails("object tags set B/missing a=b", "does not exist")
        self.fails("object hold on B/a", "not enabled")


if __name__ == "__main__":
    unittest.main()
