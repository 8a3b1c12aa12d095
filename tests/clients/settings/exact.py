"""Requests that must be understood exactly or rejected. They are written by hand, because boto3
would normalize them. The server has `encryption.by_default` on."""

import base64
import hashlib
import os
import unittest
from datetime import UTC, datetime

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from common import ENDPOINT, bucket_name, listed_keys, read
from forms import END, FORM, V4, part, parts
from web import WebCase, send

KEYS = Credentials(os.environ["AWS_ACCESS_KEY_ID"], os.environ["AWS_SECRET_ACCESS_KEY"])
MALFORMED = (400, "MalformedXML")


def lifecycle(condition="<Filter/>", expiration="<Days>1</Days>"):
    rule = f"{condition}<Status>Enabled</Status><Expiration>{expiration}</Expiration>"
    return f"<LifecycleConfiguration><Rule>{rule}</Rule></LifecycleConfiguration>"


class Exact(WebCase):
    def setUp(self):
        self.bucket = bucket_name(self)
        self.s3.create_bucket(Bucket=self.bucket, ObjectLockEnabledForBucket=True)

    def document(self, target, text, method="PUT"):
        path, body = f"/{self.bucket}{target}", text.encode()
        md5 = base64.b64encode(hashlib.md5(body).digest()).decode()
        request = AWSRequest(method, ENDPOINT + path, {"Content-MD5": md5}, body)
        S3SigV4Auth(KEYS, "s3", "us-east-1").add_auth(request)
        return send(method, path, dict(request.headers), body)

    def post(self, fields, headers=None, query=""):
        conditions = [{name: value} for name, value in fields.items()]
        signed = V4.generate_presigned_post(self.bucket, "key", dict(fields), conditions)["fields"]
        body = parts(signed) + part("file", "new", "name") + END
        return send("POST", f"/{self.bucket}{query}", FORM | (headers or {}), body)

    def test_a_number_is_not_cut_short(self):
        self.put("key")
        for number in ["1,000", "1e3", "1y", "1.5", "1 000"]:
            days = f"<Days>{number}</Days>"
            size = f"<Filter><ObjectSizeGreaterThan>{number}</ObjectSizeGreaterThan></Filter>"
            lock = (
                "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule>"
                f"<DefaultRetention><Mode>GOVERNANCE</Mode>{days}</DefaultRetention>"
                "</Rule></ObjectLockConfiguration>"
            )
            delete = f"<Delete><Object><Key>key</Key><Size>{number}</Size></Object></Delete>"
            for request in [
                ("?lifecycle", lifecycle(expiration=days)),
                ("?lifecycle", lifecycle(size)),
                ("?object-lock", lock),
                ("?delete", delete, "POST"),
            ]:
                self.assertEqual(self.document(*request).error, MALFORMED, request)
        self.assertEqual(listed_keys(self.s3, self.bucket), ["key"])

    def test_text_and_attributes_do_not_stand_for_elements(self):
        self.put("key")
        block = "PublicAccessBlockConfiguration"
        for request in [
            ("?lifecycle", lifecycle("<Filter>logs/</Filter>")),
            ("?lifecycle", lifecycle("<Filter><And>logs/</And></Filter>")),
            ("?lifecycle", lifecycle("<Filter><Prefix/>logs/</Filter>")),
            ("?lifecycle", lifecycle("<Filter>logs/<Prefix/></Filter>")),
            ("?lifecycle", lifecycle('<Filter Prefix="logs/"/>')),
            ("?publicAccessBlock", f"<{block}>true</{block}>"),
            ("/key?retention", "<Retention>COMPLIANCE</Retention>"),
        ]:
            self.assertEqual(self.document(*request).error, MALFORMED, request)
        indented = '\r\n\t<Filter xmlns="">\n  <Prefix>logs/</Prefix>\n</Filter>\n'
        self.assertEqual(self.document("?lifecycle", lifecycle(indented)).status, 200)

    def test_a_date_keeps_its_utc_offset(self):
        self.put("key")
        until = "<RetainUntilDate>2140-01-01T00:00:00.05-08:00</RetainUntilDate>"
        retention = f"<Retention><Mode>GOVERNANCE</Mode>{until}</Retention>"
        self.assertEqual(self.document("/key?retention", retention).status, 200)
        stored = self.s3.get_object_retention(Bucket=self.bucket, Key="key")["Retention"]
        self.assertEqual(stored["RetainUntilDate"], datetime(2140, 1, 1, 8, 0, 0, 50_000, UTC))

        def expire(date):
            return self.document("?lifecycle", lifecycle(expiration=f"<Date>{date}</Date>"))

        self.assertEqual(expire("2140-01-01T00:00:00-08:00").error, (400, "InvalidArgument"))
        self.assertEqual(expire("2139-12-31T16:00:00-08:00").status, 200)
        [rule] = self.s3.get_bucket_lifecycle_configuration(Bucket=self.bucket)["Rules"]
        self.assertEqual(rule["Expiration"]["Date"], datetime(2140, 1, 1, tzinfo=UTC))

    def test_a_form_ignores_no_lock_key_or_condition(self):
        self.put("key", b"old")
        hold = {"x-amz-object-lock-legal-hold": "ON"}
        invalid = (400, "InvalidArgument")
        self.assertEqual(self.post({}, hold).error, invalid)
        self.assertEqual(self.post({}, query="?X-Amz-Server-Side-Encryption=AES256").error, invalid)
        self.assertEqual(self.post({"If-None-Match": "*"}).error, (501, "NotImplemented"))
        self.assertEqual(read(self.s3, self.bucket, "key"), b"old")
        self.assertEqual(self.post(hold, hold | {"x-amz-acl": "private"}).status, 204)

    def test_a_copy_onto_itself_applies_the_default_of_the_store(self):
        self.put("key", ServerSideEncryption="aws:kms")
        copied = self.s3.copy_object(Bucket=self.bucket, Key="key", CopySource=f"{self.bucket}/key")
        self.assertEqual(copied["ServerSideEncryption"], "AES256")


if __name__ == "__main__":
    unittest.main()
