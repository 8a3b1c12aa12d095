"""Create, read, change, read and delete each bucket setting, as Terraform does. A read that differs
from what was written would show as a change in every plan."""

import unittest
from datetime import UTC, datetime

from common import Case


class Drift(Case):
    def write_and_read(self, setting, argument, values):
        """Writes each value as `argument` of put_<setting>, and reads it back."""
        for value in values:
            getattr(self.s3, f"put_{setting}")(Bucket=self.bucket, **{argument: value})
            found = getattr(self.s3, f"get_{setting}")(Bucket=self.bucket)
            found.pop("ResponseMetadata")
            found.pop("TransitionDefaultMinimumObjectSize", None)
            self.assertEqual(found.get(argument, found), value)

    def cycle(self, setting, argument, values, missing):
        """The same, and then deletes the setting, after which a read fails with `missing`."""
        self.write_and_read(setting, argument, values)
        for _ in range(2):
            getattr(self.s3, "delete_" + setting.removesuffix("_configuration"))(Bucket=self.bucket)
            self.refused(missing, 404, getattr(self.s3, f"get_{setting}"), Bucket=self.bucket)

    def test_tags(self):
        first = [{"Key": "Name", "Value": "logs"}, {"Key": "empty", "Value": ""}]
        values = [{"TagSet": first}, {"TagSet": [{"Key": "team", "Value": "a b"}]}]
        self.cycle("bucket_tagging", "Tagging", values, "NoSuchTagSet")

    def test_cors(self):
        least = {"AllowedMethods": ["GET"], "AllowedOrigins": ["*"]}
        most = {
            "ID": "uploads",
            "AllowedHeaders": ["X-Amz-*", "Content-Type"],
            "AllowedMethods": ["PUT", "GET", "POST"],
            "AllowedOrigins": ["https://b.example.org", "https://*.Example.com"],
            "ExposeHeaders": ["ETag"],
            "MaxAgeSeconds": 0,
        }
        values = [{"CORSRules": [most, least]}, {"CORSRules": [least]}]
        self.cycle("bucket_cors", "CORSConfiguration", values, "NoSuchCORSConfiguration")

    def test_lifecycle(self):
        tag, days = {"Key": "k", "Value": "v"}, {"Expiration": {"Days": 30}}
        both = {"Prefix": "a/", "Tags": [tag], "ObjectSizeGreaterThan": 1, "ObjectSizeLessThan": 9}
        noncurrent = {"NoncurrentDays": 7, "NewerNoncurrentVersions": 2}
        rules = [
            {"Filter": {}, "AbortIncompleteMultipartUpload": {"DaysAfterInitiation": 1}},
            {"Filter": {"Prefix": ""}, "Expiration": {"ExpiredObjectDeleteMarker": True}},
            {"Filter": {"Prefix": "logs/"}, "NoncurrentVersionExpiration": noncurrent},
            {"Filter": {"Tag": tag}, "Expiration": {"Date": datetime(2100, 1, 1, tzinfo=UTC)}},
            {"Filter": {"ObjectSizeGreaterThan": 5}, **days},
            {"Filter": {"And": both}, **days},
        ]
        rules = [{"ID": f"rule {9 - at}", "Status": "Enabled", **it} for at, it in enumerate(rules)]
        old_style = {"ID": "old", "Prefix": "tmp/", "Status": "Disabled", **days}
        values = [{"Rules": rules}, {"Rules": [old_style]}]
        missing = "NoSuchLifecycleConfiguration"
        self.cycle("bucket_lifecycle_configuration", "LifecycleConfiguration", values, missing)

    def test_website(self):
        rule = {
            "Condition": {"KeyPrefixEquals": "docs/", "HttpErrorCodeReturnedEquals": "404"},
            "Redirect": {"ReplaceKeyPrefixWith": "", "HttpRedirectCode": "302"},
        }
        values = [
            {
                "IndexDocument": {"Suffix": "index.html"},
                "ErrorDocument": {"Key": "404.html"},
                "RoutingRules": [rule, {"Redirect": {"HostName": "a.example", "Protocol": "http"}}],
            },
            {"RedirectAllRequestsTo": {"HostName": "www.example.org"}},
        ]
        self.cycle("bucket_website", "WebsiteConfiguration", values, "NoSuchWebsiteConfiguration")

    def test_encryption(self):
        def configuration(default, bucket_key, blocked=None):
            rule = {"ApplyServerSideEncryptionByDefault": default, "BucketKeyEnabled": bucket_key}
            if blocked:
                rule["BlockedEncryptionTypes"] = {"EncryptionType": [blocked]}
            return {"Rules": [rule]}

        kms = {"SSEAlgorithm": "aws:kms"}
        arn = self.put("key", ServerSideEncryption="aws:kms")["SSEKMSKeyId"]
        values = [
            configuration({"SSEAlgorithm": "AES256"}, False),
            configuration(kms, True, "SSE-C"),
            configuration({**kms, "KMSMasterKeyID": arn}, False, "NONE"),
            configuration({**kms, "KMSMasterKeyID": "alias/aws/s3"}, True),
        ]
        missing = "ServerSideEncryptionConfigurationNotFoundError"
        self.cycle("bucket_encryption", "ServerSideEncryptionConfiguration", values, missing)

    def test_object_lock(self):
        enabled = {"Status": "Enabled"}
        self.write_and_read("bucket_versioning", "VersioningConfiguration", [enabled])
        lock = {"ObjectLockEnabled": "Enabled"}
        defaults = [{"Mode": "GOVERNANCE", "Days": 365}, {"Mode": "COMPLIANCE", "Years": 1}]
        values = [{**lock, "Rule": {"DefaultRetention": default}} for default in defaults]
        # Lock has no delete: Terraform writes it without a rule.
        self.write_and_read("object_lock_configuration", "ObjectLockConfiguration", [*values, lock])

    def test_ownership(self):
        names = ["BucketOwnerPreferred", "ObjectWriter", "BucketOwnerEnforced"]
        values = [{"Rules": [{"ObjectOwnership": name}]} for name in names]
        missing = "OwnershipControlsNotFoundError"
        self.cycle("bucket_ownership_controls", "OwnershipControls", values, missing)

    def test_public_access_block(self):
        names = ["BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets"]
        values = [{name: name == chosen for name in names} for chosen in names]
        missing = "NoSuchPublicAccessBlockConfiguration"
        self.cycle("public_access_block", "PublicAccessBlockConfiguration", values, missing)

    def test_acl(self):
        controls = {"Rules": [{"ObjectOwnership": "BucketOwnerPreferred"}]}
        self.s3.put_bucket_ownership_controls(Bucket=self.bucket, OwnershipControls=controls)
        self.s3.delete_public_access_block(Bucket=self.bucket)
        found = self.s3.get_bucket_acl(Bucket=self.bucket)
        private = {"Owner": found["Owner"], "Grants": found["Grants"]}
        everyone = {"Type": "Group", "URI": "http://acs.amazonaws.com/groups/global/AllUsers"}
        grants = [*private["Grants"], {"Grantee": everyone, "Permission": "READ"}]
        values = [{**private, "Grants": grants}, private]
        self.write_and_read("bucket_acl", "AccessControlPolicy", values)


if __name__ == "__main__":
    unittest.main()
