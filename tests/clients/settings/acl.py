"""Access control lists, object ownership, and the condition keys of tags, locks and encryption.

The default keys are those of the root account. OTHER_* is another account; MEMBER_* and GUEST_* are
users without policies, of the root account and of the other one.
"""

import datetime
import json
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

import botocore
from botocore.exceptions import ClientError
from common import Case, client, listed_keys, read

ROOT = client()
OTHER = client("OTHER_")
MEMBER = client("MEMBER_")
GUEST = client("GUEST_")
ANONYMOUS = client(signature_version=botocore.UNSIGNED)
CALLERS = {"root": ROOT, "member": MEMBER, "other": OTHER, "guest": GUEST, "anonymous": ANONYMOUS}

ROOT_ID = ROOT.list_buckets()["Owner"]["ID"]
OTHER_ID = OTHER.list_buckets()["Owner"]["ID"]
ALL_USERS = "http://acs.amazonaws.com/groups/global/AllUsers"
EVERYBODY = set(CALLERS)


def succeeds(call, **arguments):
    """Whether a call is allowed. Any error other than a denial fails the test."""
    try:
        response = call(**arguments)
    except ClientError as error:
        if error.response["ResponseMetadata"]["HTTPStatusCode"] != 403:
            raise
        return False
    if "Body" in response:
        response["Body"].read()
    return True


def grants(response):
    return [
        (grant["Grantee"].get("ID") or grant["Grantee"]["URI"], grant["Permission"])
        for grant in response["Grants"]
    ]


def document(*granted, owner=ROOT_ID):
    def grantee(name):
        return (
            {"Type": "Group", "URI": name} if "/" in name else {"Type": "CanonicalUser", "ID": name}
        )

    listed = [{"Grantee": grantee(name), "Permission": permission} for name, permission in granted]
    return {"Owner": {"ID": owner}, "Grants": listed}


def tag_set(**tags):
    return {"TagSet": [{"Key": key, "Value": value} for key, value in tags.items()]}


def in_days(days):
    return datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=days)


class Bucket(Case):
    def at(self, key="a"):
        return {"Bucket": self.bucket, "Key": key}

    def who_may(self, operation, **arguments):
        arguments = {"Bucket": self.bucket, **arguments}
        return {
            name for name, s3 in CALLERS.items() if succeeds(getattr(s3, operation), **arguments)
        }

    def readers(self, key="a"):
        return self.who_may("get_object", Key=key)

    def denied(self, call, **arguments):
        self.refused("AccessDenied", 403, call, **arguments)

    def set_ownership(self, ownership):
        controls = {"Rules": [{"ObjectOwnership": ownership}]}
        ROOT.put_bucket_ownership_controls(Bucket=self.bucket, OwnershipControls=controls)

    def block(self, **switches):
        ROOT.put_public_access_block(Bucket=self.bucket, PublicAccessBlockConfiguration=switches)

    def statement(self, effect, action, condition=None, principal=None):
        arn = f"arn:aws:s3:::{self.bucket}"
        actions = [f"s3:{name}" for name in action.split()]
        statement = {"Effect": effect, "Action": actions, "Resource": [arn, f"{arn}/*"]}
        statement["Principal"] = principal or {"CanonicalUser": OTHER_ID}
        return {**statement, "Condition": condition} if condition else statement

    def set_policy(self, *statements):
        policy = {"Version": "2012-10-17", "Statement": statements}
        ROOT.put_bucket_policy(Bucket=self.bucket, Policy=json.dumps(policy))

    def upload_in_parts(self, s3, key, **arguments):
        upload = {**self.at(key)}
        upload["UploadId"] = s3.create_multipart_upload(**upload, **arguments)["UploadId"]
        etag = s3.upload_part(**upload, PartNumber=1, Body=b"x")["ETag"]
        parts = {"Parts": [{"PartNumber": 1, "ETag": etag}]}
        s3.complete_multipart_upload(**upload, MultipartUpload=parts)


class Disabled(Bucket):
    def test_only_lists_that_change_nothing_are_accepted(self):
        for acl in ["private", "bucket-owner-full-control"]:
            self.put("a", ACL=acl)
            ROOT.put_object_acl(**self.at(), ACL=acl)
        ROOT.put_bucket_acl(
            Bucket=self.bucket, AccessControlPolicy=document((ROOT_ID, "FULL_CONTROL"))
        )
        for acl in [{"ACL": "public-read"}, {"GrantRead": f"id={OTHER_ID}"}]:
            for call, arguments in [
                (ROOT.put_object, self.at("b")),
                (ROOT.create_multipart_upload, self.at("b")),
                (ROOT.copy_object, {**self.at("b"), "CopySource": self.at()}),
                (ROOT.put_object_acl, self.at()),
                (ROOT.put_bucket_acl, {"Bucket": self.bucket}),
            ]:
                self.refused("AccessControlListNotSupported", 400, call, **arguments, **acl)
            self.denied(OTHER.put_object, **self.at("b"), **acl)
        self.assertEqual(listed_keys(ROOT, self.bucket), ["a"])
        self.assertEqual(grants(ROOT.get_object_acl(**self.at())), [(ROOT_ID, "FULL_CONTROL")])

    def test_public_read_is_accepted_where_the_policy_says_the_same(self):
        with self.assertRaisesRegex(ClientError, "s3.object_ownership"):
            self.put("open/a", ACL="public-read")
        self.block(BlockPublicAcls=True)
        public = self.statement("Allow", "GetObject", principal="*")
        self.set_policy({**public, "Resource": f"arn:aws:s3:::{self.bucket}/open/*"})
        self.put("open/a", ACL="public-read")
        ROOT.put_object_acl(**self.at("open/a"), ACL="public-read")
        self.assertEqual(read(ANONYMOUS, self.bucket, "open/a"), b"x")
        self.refused("AccessControlListNotSupported", 400, self.put, key="a", ACL="public-read")
        rejected = ("AccessControlListNotSupported", 400)
        self.refused(*rejected, ROOT.put_bucket_acl, Bucket=self.bucket, ACL="private")
        self.put("closed")
        owner_only = {"AccessControlPolicy": document((ROOT_ID, "FULL_CONTROL"))}
        for ownership in ["ObjectWriter", "BucketOwnerEnforced"]:
            self.set_ownership(ownership)
            for private in [{"ACL": "private"}, owner_only]:
                self.refused(*rejected, ROOT.put_object_acl, **self.at("open/a"), **private)
                ROOT.put_object_acl(**self.at("closed"), **private)
        # Public for the writer's own address is not public.
        local = {"IpAddress": {"aws:SourceIp": "127.0.0.0/8"}}
        self.set_policy(self.statement("Allow", "GetObject", local, "*"))
        self.refused("AccessControlListNotSupported", 400, self.put, key="a", ACL="public-read")
        self.set_ownership("ObjectWriter")
        self.assertEqual(len(ROOT.get_object_acl(**self.at("open/a"))["Grants"]), 1)

    def test_a_private_list_fails_if_anyone_can_meet_the_conditions(self):
        self.block(BlockPublicAcls=True)
        self.put("a", Tagging="public=yes")
        rejected = ("AccessControlListNotSupported", 400, ROOT.put_object_acl)

        def allow(condition=None):
            return self.statement("Allow", "GetObject", condition, "*")

        def deny(condition):
            return self.statement("Deny", "GetObject", condition, "*")

        for statements in [
            [allow({"StringLike": {"aws:Referer": "https://site.example/*"}})],
            [allow({"StringEquals": {"s3:ExistingObjectTag/public": "yes"}})],
            [allow({"Bool": {"aws:SecureTransport": "true"}})],
            [allow({"IpAddress": {"aws:SourceIp": "0.0.0.0/0"}})],
            [allow(), deny({"Bool": {"aws:SecureTransport": "false"}})],
        ]:
            self.set_policy(*statements)
            self.refused(*rejected, **self.at(), ACL="private")
        for statements in [
            [allow({"StringEquals": {"s3:ExistingObjectTag/public": "no"}})],
            [allow({"IpAddress": {"aws:SourceIp": "127.0.0.0/8"}})],
            [allow(), deny({"NotIpAddress": {"aws:SourceIp": "127.0.0.0/8"}})],
        ]:
            self.set_policy(*statements)
            ROOT.put_object_acl(**self.at(), ACL="private")
        self.set_policy(allow())
        self.set_ownership("BucketOwnerPreferred")
        for private in [{"ACL": "bucket-owner-read"}, {"AccessControlPolicy": document()}]:
            self.refused(*rejected, **self.at(), **private)

    def test_create_bucket_checks_its_settings_first(self):
        new = {"Bucket": self.bucket[:50] + "-new"}
        writer = {**new, "ObjectOwnership": "ObjectWriter"}
        for code, arguments in [
            ("InvalidBucketAclWithObjectOwnership", {**new, "ACL": "public-read"}),
            ("InvalidBucketAclWithBlockPublicAccessError", {**writer, "ACL": "public-read"}),
            ("InvalidArgument", {**writer, "GrantRead": "id=" + "c" * 64}),
            ("InvalidArgument", {**new, "ObjectOwnership": "Nobody"}),
        ]:
            self.refused(code, 400, ROOT.create_bucket, **arguments)
        self.refused("404", 404, ROOT.head_bucket, **new)
        tags = {"Tags": [{"Key": "team", "Value": "a"}]}
        ROOT.create_bucket(**writer, GrantRead=f'id="{OTHER_ID}"', CreateBucketConfiguration=tags)
        OTHER.list_objects_v2(**new)
        self.assertEqual(ROOT.get_bucket_tagging(**new)["TagSet"], tags["Tags"])
        ROOT.create_bucket(**writer)
        for existing in [new, writer]:
            # As rclone asks before it uploads public objects.
            public = {**existing, "ACL": "public-read"}
            self.refused("BucketAlreadyOwnedByYou", 409, ROOT.create_bucket, **public)
        again = {**new, "ObjectLockEnabledForBucket": True}
        self.refused("BucketAlreadyOwnedByYou", 409, ROOT.create_bucket, **again)
        ROOT.delete_bucket(**new)
        ROOT.create_bucket(**new)
        self.denied(OTHER.list_objects_v2, **new)

    def test_deleting_the_ownership_enables_lists(self):
        ROOT.delete_bucket_ownership_controls(Bucket=self.bucket)
        missing = "OwnershipControlsNotFoundError"
        self.refused(missing, 404, ROOT.get_bucket_ownership_controls, Bucket=self.bucket)
        self.put("a", GrantRead=f"id={OTHER_ID}")
        self.assertEqual(self.readers(), {"root", "other"})


class Enabled(Bucket):
    def setUp(self):
        super().setUp()
        self.set_ownership("ObjectWriter")
        ROOT.delete_public_access_block(Bucket=self.bucket)

    def test_who_reads_an_object(self):
        for acl, readers in [
            ({}, {"root"}),
            # A user of another account also needs a policy of that account.
            ({"ACL": "public-read"}, EVERYBODY - {"guest"}),
            ({"ACL": "authenticated-read"}, {"root", "member", "other"}),
            ({"GrantRead": f"id={OTHER_ID}"}, {"root", "other"}),
            ({"GrantReadACP": f"id={OTHER_ID}"}, {"root"}),
            ({"GrantFullControl": f'id="{ROOT_ID}", id="{OTHER_ID}"'}, {"root", "other"}),
        ]:
            with self.subTest(acl):
                self.put("a", **acl)
                ROOT.copy_object(**self.at("copied"), CopySource=self.at(), **acl)
                self.upload_in_parts(ROOT, "parts", **acl)
                for key in ["a", "copied", "parts"]:
                    self.assertEqual(self.readers(key), readers, key)
        ROOT.copy_object(**self.at("copied"), CopySource=self.at())
        self.assertEqual(self.readers("copied"), {"root"})

    def test_each_version_has_its_own_list(self):
        ROOT.put_bucket_versioning(
            Bucket=self.bucket, VersioningConfiguration={"Status": "Enabled"}
        )
        old = {**self.at(), "VersionId": self.put("a")["VersionId"]}
        self.put("a")
        granted = [(ALL_USERS, "READ"), (OTHER_ID, "WRITE_ACP"), (OTHER_ID, "READ_ACP")]
        ROOT.put_object_acl(**old, AccessControlPolicy=document(*granted))
        self.assertEqual(grants(OTHER.get_object_acl(**old)), granted)
        self.assertEqual(ANONYMOUS.get_object(**old)["Body"].read(), b"x")
        self.assertEqual(self.readers(), {"root"})
        self.denied(ANONYMOUS.get_object_acl, **old)
        OTHER.put_object_acl(**old, ACL="private")
        self.assertEqual(grants(ROOT.get_object_acl(**old)), [(ROOT_ID, "FULL_CONTROL")])
        self.denied(ANONYMOUS.get_object, **old)
        marker = {**self.at(), "VersionId": ROOT.delete_object(**self.at())["VersionId"]}
        for call in [ROOT.get_object, ROOT.get_object_acl]:
            self.refused("NoSuchKey", 404, call, **self.at())
            self.refused("MethodNotAllowed", 405, call, **marker)
        self.refused("NoSuchKey", 404, ROOT.copy_object, **self.at("b"), CopySource=self.at())

    def test_a_bucket_list_opens_listings_but_not_objects(self):
        self.put("a")
        self.denied(ANONYMOUS.get_object, **self.at("missing"))
        ROOT.put_bucket_acl(Bucket=self.bucket, ACL="public-read")
        for operation in ["list_objects_v2", "list_object_versions", "list_multipart_uploads"]:
            self.assertEqual(self.who_may(operation), EVERYBODY - {"guest"})
        self.assertEqual(self.readers(), {"root"})
        self.assertEqual(self.who_may("get_bucket_acl"), {"root"})
        self.assertEqual(self.who_may("put_object", Key="b"), {"root"})
        self.refused("NoSuchKey", 404, ANONYMOUS.get_object, **self.at("missing"))
        self.assertTrue(
            ROOT.get_bucket_policy_status(Bucket=self.bucket)["PolicyStatus"]["IsPublic"]
        )

    def race_with_the_owner(self):
        """In either order of the two requests, the owner's object stays."""
        OTHER.put_object(**self.at("source"))
        calls = [
            OTHER.put_object,
            OTHER.delete_object,
            lambda **at: OTHER.copy_object(**at, CopySource=self.at("source")),
        ]
        with ThreadPoolExecutor(1) as pool:
            for number in range(36):
                at = self.at(f"race-{number}")
                if number % 2:
                    OTHER.put_object(**at, Body=b"earlier")
                grantee = pool.submit(calls[number % 3], **at)
                ROOT.put_object(**at, Body=b"owner")
                if error := grantee.exception():
                    code = error.response["Error"]["Code"]
                    self.assertIn(code, ["AccessDenied", "OperationAborted"])
                self.assertEqual(ROOT.get_object(**at)["Body"].read(), b"owner")

    def test_write_covers_only_the_grantees_own_objects_and_uploads(self):
        self.put("a")
        theirs = {
            **self.at("up"),
            "UploadId": ROOT.create_multipart_upload(**self.at("up"))["UploadId"],
        }
        ROOT.put_bucket_acl(Bucket=self.bucket, GrantWrite=f"id={OTHER_ID}")
        OTHER.put_object(**self.at("own"), ACL="bucket-owner-read", Tagging="a=b")
        self.upload_in_parts(OTHER, "own")
        OTHER.delete_object(**self.at("own"))
        self.denied(OTHER.put_object, **self.at())
        self.denied(OTHER.delete_object, **self.at())
        self.denied(OTHER.upload_part, **theirs, PartNumber=1)
        self.denied(OTHER.abort_multipart_upload, **theirs)
        own = {
            **self.at("own"),
            "UploadId": OTHER.create_multipart_upload(**self.at("own"))["UploadId"],
        }
        self.assertEqual(OTHER.list_parts(**own)["Initiator"]["ID"], OTHER_ID)
        OTHER.abort_multipart_upload(**own)
        self.race_with_the_owner()
        ROOT.put_bucket_acl(Bucket=self.bucket, ACL="public-read-write")
        ANONYMOUS.put_object(**self.at("dropped"))
        self.assertEqual(self.readers("dropped"), {"root"})

    def test_the_ownership_decides_who_owns_what_others_write(self):
        self.set_policy(self.statement("Allow", "PutObject PutObjectAcl"))

        def owners():
            listed = ROOT.list_objects(Bucket=self.bucket)["Contents"]
            versions = ROOT.list_object_versions(Bucket=self.bucket)["Versions"]
            self.assertEqual([it["Owner"] for it in listed], [it["Owner"] for it in versions])
            return {it["Key"]: it["Owner"]["ID"] for it in listed}

        OTHER.put_object(**self.at())
        OTHER.put_object(**self.at("shared"), ACL="bucket-owner-full-control")
        self.set_ownership("BucketOwnerPreferred")
        self.upload_in_parts(OTHER, "given", ACL="bucket-owner-full-control")
        self.assertEqual(owners(), {"a": OTHER_ID, "shared": OTHER_ID, "given": ROOT_ID})
        OTHER.put_object(**self.at("given"), GrantFullControl=f"id={ROOT_ID}")
        self.assertEqual(owners()["given"], ROOT_ID)
        self.assertEqual(self.readers(), {"other"})
        self.assertEqual(self.readers("shared"), {"root", "other"})
        self.assertEqual(self.readers("given"), {"root"})
        # The bucket's policy cannot open what the bucket's owner does not own.
        self.set_policy(self.statement("Allow", "GetObject", principal="*"))
        self.assertEqual(self.readers(), {"other"})
        ROOT.delete_bucket_policy(Bucket=self.bucket)
        self.set_ownership("BucketOwnerEnforced")
        self.assertEqual((set(owners().values()), self.readers()), ({ROOT_ID}, {"root"}))
        self.set_ownership("ObjectWriter")
        self.assertEqual(self.readers(), {"other"})
        ROOT.delete_object(**self.at())

    def test_a_grant_never_beats_a_deny(self):
        self.put("a", ACL="public-read")
        ROOT.put_bucket_acl(Bucket=self.bucket, GrantFullControl=f"id={OTHER_ID}")
        self.set_policy(self.statement("Deny", "GetObject ListBucket PutObject"))
        self.assertEqual(self.readers(), {"root", "member", "anonymous"})
        self.denied(OTHER.list_objects_v2, Bucket=self.bucket)
        self.denied(OTHER.put_object, **self.at("b"))
        conflict = "InvalidBucketAclWithObjectOwnership"
        self.refused(conflict, 400, self.set_ownership, ownership="BucketOwnerEnforced")

    def test_the_public_access_switches(self):
        self.put("a", ACL="public-read")
        self.put("named", GrantRead=f"id={OTHER_ID}")
        self.block(BlockPublicAcls=True)
        self.denied(self.put, key="b", ACL="authenticated-read")
        self.denied(ROOT.put_object_acl, **self.at("named"), GrantRead=f"uri={ALL_USERS}")
        self.denied(ROOT.put_bucket_acl, Bucket=self.bucket, ACL="public-read")
        self.assertIn("anonymous", self.readers())
        self.block(IgnorePublicAcls=True)
        ROOT.put_bucket_acl(Bucket=self.bucket, ACL="public-read")
        self.assertEqual((self.readers(), self.who_may("list_objects")), ({"root"}, {"root"}))
        self.assertEqual(self.readers("named"), {"root", "other"})
        self.block(RestrictPublicBuckets=True)
        self.assertIn("anonymous", self.readers())
        self.set_policy(self.statement("Allow", "GetBucketLocation", principal="*"))
        self.assertEqual(self.readers(), {"root", "member"})

    def test_bad_lists_change_nothing(self):
        self.put("a")
        email = {"Type": "AmazonCustomerByEmail", "EmailAddress": "a@example.com"}
        by_email = {**document(), "Grants": [{"Grantee": email, "Permission": "READ"}]}
        for code, status, acl in [
            ("MissingSecurityHeader", 400, {}),
            ("InvalidArgument", 400, {"ACL": "open"}),
            ("InvalidArgument", 400, {"GrantRead": "id=nobody"}),
            ("InvalidArgument", 400, {"GrantRead": "uri=http://example.com/"}),
            ("InvalidArgument", 400, {"GrantRead": OTHER_ID}),
            ("InvalidRequest", 400, {"ACL": "private", "GrantRead": f"id={OTHER_ID}"}),
            ("UnexpectedContent", 400, {"ACL": "private", "AccessControlPolicy": document()}),
            ("UnresolvableGrantByEmailAddress", 400, {"AccessControlPolicy": by_email}),
            ("MalformedACLError", 400, {"AccessControlPolicy": document((OTHER_ID, "ALL"))}),
            (
                "MalformedACLError",
                400,
                {"AccessControlPolicy": document(*[(OTHER_ID, "READ")] * 101)},
            ),
            ("AccessDenied", 403, {"AccessControlPolicy": document(owner=OTHER_ID)}),
        ]:
            self.refused(code, status, ROOT.put_object_acl, **self.at(), **acl)
            self.refused(code, status, ROOT.put_bucket_acl, Bucket=self.bucket, **acl)
        for acl in [ROOT.get_object_acl(**self.at()), ROOT.get_bucket_acl(Bucket=self.bucket)]:
            self.assertEqual(grants(acl), [(ROOT_ID, "FULL_CONTROL")])

    def test_an_overwrite_neither_leaks_nor_fails_a_read(self):
        self.put("a", b"public", ACL="public-read")
        done = threading.Event()

        def overwrite():
            for _ in range(25):
                self.put("a", b"secret")
                self.put("a", b"public", ACL="public-read")
            done.set()

        writer = threading.Thread(target=overwrite)
        writer.start()
        while not done.is_set() and writer.is_alive():
            read(ROOT, self.bucket, "a")
            try:
                self.assertEqual(read(ANONYMOUS, self.bucket, "a"), b"public")
            except ClientError as error:
                self.assertEqual(error.response["Error"]["Code"], "AccessDenied")
        writer.join()
        self.assertTrue(done.is_set())

    def test_no_form_of_a_list_evades_a_condition(self):
        self.put("a")
        allow = self.statement("Allow", "PutObject PutObjectAcl")
        for key, value in [
            ("s3:x-amz-acl", "public-read"),
            ("s3:x-amz-grant-read", f"uri={ALL_USERS}"),
        ]:
            self.set_policy(
                allow, self.statement("Deny", "PutObjectAcl", {"StringEquals": {key: value}})
            )
            self.denied(OTHER.put_object, **self.at("b"), GrantRead=f'URI="{ALL_USERS}"')
            self.denied(
                OTHER.put_object_acl, **self.at(), AccessControlPolicy=document((ALL_USERS, "READ"))
            )
            OTHER.put_object_acl(**self.at(), ACL="authenticated-read")


class Conditions(Bucket):
    def test_what_a_write_sets_needs_its_own_permission(self):
        self.enable_lock()
        self.set_ownership("ObjectWriter")
        retention = {"ObjectLockMode": "GOVERNANCE", "ObjectLockRetainUntilDate": in_days(1)}
        for action, arguments in [
            ("PutObjectTagging", {"Tagging": "a=b"}),
            ("PutObjectAcl", {"ACL": "bucket-owner-read"}),
            ("PutObjectRetention", retention),
            ("PutObjectLegalHold", {"ObjectLockLegalHoldStatus": "ON"}),
        ]:
            self.set_policy(self.statement("Allow", "PutObject"))
            OTHER.put_object(**self.at(), ACL="private")
            self.denied(OTHER.put_object, **self.at(), **arguments)
            self.denied(OTHER.create_multipart_upload, **self.at(), **arguments)
            self.set_policy(self.statement("Allow", f"PutObject {action}"))
            OTHER.put_object(**self.at(), **arguments)

    def test_existing_tags(self):
        self.put("a", Tagging="Class=open")
        self.put("closed", Tagging="class=closed")
        is_open = {"StringEquals": {"s3:ExistingObjectTag/class": "open"}}
        reads = self.statement("Allow", "GetObject GetObjectTagging PutObjectTagging", is_open)
        self.set_policy(reads, self.statement("Allow", "PutObject"))
        self.assertEqual(read(OTHER, self.bucket, "a"), b"x")
        for call in [OTHER.get_object, OTHER.get_object_tagging]:
            self.denied(call, **self.at("closed"))
            self.denied(call, **self.at("missing"))
        self.denied(OTHER.copy_object, **self.at("b"), CopySource=self.at("closed"))
        self.denied(
            OTHER.put_object_tagging, **self.at("closed"), Tagging=tag_set(**{"class": "open"})
        )
        self.set_policy(reads, self.statement("Allow", "ListBucket"))
        self.refused("NoSuchKey", 404, OTHER.get_object, **self.at("missing"))
        OTHER.put_object_tagging(**self.at(), Tagging=tag_set())
        self.denied(OTHER.get_object, **self.at())

    def test_requested_tags_on_every_path(self):
        self.put("marked", Tagging="secret=yes")
        self.put("plain")
        only_team = {"ForAllValues:StringEquals": {"s3:RequestObjectTagKeys": "team"}}
        writes = self.statement("Allow", "PutObject PutObjectTagging", only_team)
        self.set_policy(writes, self.statement("Allow", "GetObject GetObjectTagging"))
        OTHER.put_object(**self.at(), Tagging="team=a")
        self.denied(OTHER.put_object, **self.at(), Tagging="team=a&secret=yes")
        self.denied(OTHER.put_object_tagging, **self.at(), Tagging=tag_set(secret="yes"))
        self.denied(OTHER.copy_object, **self.at("b"), CopySource=self.at("marked"))
        OTHER.copy_object(**self.at("b"), CopySource=self.at())
        self.assertEqual(
            ROOT.get_object_tagging(**self.at("b"))["TagSet"], tag_set(team="a")["TagSet"]
        )
        self.set_policy(writes, self.statement("Allow", "GetObject"))
        self.denied(OTHER.copy_object, **self.at("b"), CopySource=self.at())
        OTHER.copy_object(**self.at("b"), CopySource=self.at("plain"))

    def test_parts_have_the_keys_of_their_upload(self):
        for key, value, arguments in [
            ("s3:RequestObjectTag/team", "a", {"Tagging": "team=a"}),
            ("s3:x-amz-server-side-encryption", "AES256", {"ServerSideEncryption": "AES256"}),
            ("s3:x-amz-acl", "bucket-owner-full-control", {"ACL": "bucket-owner-full-control"}),
        ]:
            required = {"StringEquals": {key: value}}
            self.set_policy(self.statement("Allow", "PutObject PutObjectTagging", required))
            self.denied(OTHER.put_object, **self.at())
            self.denied(OTHER.create_multipart_upload, **self.at())
            OTHER.put_object(**self.at(), **arguments)
            self.upload_in_parts(OTHER, "a", **arguments)

    def test_lock_keys_and_bypass(self):
        self.enable_lock()
        allow = self.statement("Allow", "PutObject PutObjectRetention DeleteObjectVersion")
        too_long = {"NumericGreaterThan": {"s3:object-lock-remaining-retention-days": 10}}
        compliance = {"StringEquals": {"s3:object-lock-mode": "COMPLIANCE"}}
        limits = [self.statement("Deny", "PutObjectRetention", it) for it in (too_long, compliance)]
        self.set_policy(allow, *limits)

        def put(mode, days):
            return OTHER.put_object(
                **self.at(), ObjectLockMode=mode, ObjectLockRetainUntilDate=in_days(days)
            )

        self.denied(put, mode="GOVERNANCE", days=11)
        self.denied(put, mode="COMPLIANCE", days=1)
        version = {**self.at(), "VersionId": put("GOVERNANCE", 10)["VersionId"]}
        longer = {"Mode": "GOVERNANCE", "RetainUntilDate": in_days(11)}
        self.denied(OTHER.put_object_retention, **version, Retention=longer)
        bypass = {**version, "BypassGovernanceRetention": True}
        self.denied(OTHER.put_object_retention, **bypass, Retention={})
        self.denied(OTHER.delete_object, **bypass)
        self.set_policy(allow, self.statement("Allow", "BypassGovernanceRetention"))
        OTHER.delete_object(**bypass)

    def enable_lock(self):
        ROOT.put_bucket_versioning(
            Bucket=self.bucket, VersioningConfiguration={"Status": "Enabled"}
        )
        lock = {"ObjectLockEnabled": "Enabled"}
        ROOT.put_object_lock_configuration(Bucket=self.bucket, ObjectLockConfiguration=lock)


if __name__ == "__main__":
    unittest.main()
