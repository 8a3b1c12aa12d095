"""What one account must not do to the versions and keys of another. OTHER_* is a second account."""

import unittest

from common import Case, client, read

OTHER = client("OTHER_")
KMS = {"ServerSideEncryption": "aws:kms"}


class Guards(Case):
    def versioning(self, status):
        self.s3.put_bucket_versioning(
            Bucket=self.bucket, VersioningConfiguration={"Status": status}
        )

    def test_write_does_not_replace_a_hidden_null_version(self):
        self.s3.delete_bucket_ownership_controls(Bucket=self.bucket)
        grantee = OTHER.list_buckets()["Owner"]["ID"]
        self.s3.put_bucket_acl(Bucket=self.bucket, GrantWrite=f"id={grantee}")
        keys = ["below-a-marker", "below-the-grantees"]
        for key in keys:
            self.put(key, b"the owner's")
        OTHER.put_object(Bucket=self.bucket, Key="own")
        self.versioning("Enabled")
        for key in [*keys, "own"]:
            self.s3.delete_object(Bucket=self.bucket, Key=key)
        OTHER.put_object(Bucket=self.bucket, Key="below-the-grantees")
        self.versioning("Suspended")
        for key in keys:
            for call in [OTHER.put_object, OTHER.delete_object]:
                self.refused("AccessDenied", 403, call, Bucket=self.bucket, Key=key)
            self.assertEqual(read(self.s3, self.bucket, key, VersionId="null"), b"the owner's")
        for key in ["own", "new"]:
            OTHER.put_object(Bucket=self.bucket, Key=key)
            OTHER.delete_object(Bucket=self.bucket, Key=key)

    def test_the_key_of_another_account_is_not_swapped_for_the_owners(self):
        OTHER.create_bucket(Bucket="of-the-other")
        theirs = OTHER.put_object(Bucket="of-the-other", Key="a", **KMS)["SSEKMSKeyId"]
        own = self.put("a", **KMS)["SSEKMSKeyId"]
        missing = ("KMS.NotFoundException", 400)
        at = {"Bucket": self.bucket, "Key": "b", "SSEKMSKeyId": theirs, **KMS}
        self.refused(*missing, self.s3.put_object, **at)
        self.refused(*missing, self.s3.create_multipart_upload, **at)
        self.refused(*missing, self.s3.copy_object, **at, CopySource=f"{self.bucket}/a")
        default = {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": theirs}
        rules = {"Rules": [{"ApplyServerSideEncryptionByDefault": default}]}
        self.refused(
            *missing,
            self.s3.put_bucket_encryption,
            Bucket=self.bucket,
            ServerSideEncryptionConfiguration=rules,
        )
        for arn in [own, "arn:aws:kms:eu-west-1:111122223333:key/default"]:
            self.assertEqual(self.put("b", SSEKMSKeyId=arn, **KMS)["SSEKMSKeyId"], own)


if __name__ == "__main__":
    unittest.main()
