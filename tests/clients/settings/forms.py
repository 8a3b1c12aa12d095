"""Uploads by HTML forms, signed by boto3."""

import base64
import hashlib
import unittest
from datetime import UTC, datetime, timedelta
from unittest import mock

from common import ENDPOINT, client, listed_keys, pattern, read
from web import WebCase, connect, receive, send

FORM = {"Content-Type": "multipart/form-data; boundary=frontier"}
END = b"--frontier--\r\n"
V4, V2 = client(signature_version="s3v4"), client(signature_version="s3")


def part(name, value, filename=None):
    disposition = f'form-data; name="{name}"' + (f'; filename="{filename}"' if filename else "")
    value = value if isinstance(value, bytes) else value.encode()
    return f"--frontier\r\nContent-Disposition: {disposition}\r\n\r\n".encode() + value + b"\r\n"


def parts(fields):
    return b"".join(part(name, value) for name, value in fields.items())


class Forms(WebCase):
    def sign(self, fields=None, conditions=(), key="key", s3=V4, expires=60):
        """Signs a form whose policy requires exactly these fields."""
        fields = fields or {}
        conditions = [*conditions, *({name: value} for name, value in fields.items())]
        return s3.generate_presigned_post(self.bucket, key, fields, conditions, expires)["fields"]

    def send(self, *body):
        return send("POST", f"/{self.bucket}", FORM, b"".join(body))

    def post(self, fields, content=b"content", filename="name.txt"):
        return self.send(parts(fields), part("file", content, filename), END)

    def assert_empty(self):
        self.assertEqual(listed_keys(self.s3, self.bucket), [])

    def test_both_signature_versions(self):
        for s3, size in [(V4, 0), (V2, 5), (V4, 3_000_000)]:
            content = pattern(size, size)
            stored = self.post(self.sign(s3=s3), content)
            self.assertEqual(stored.status, 204, stored.body)
            self.assertEqual(stored.headers["etag"], f'"{hashlib.md5(content).hexdigest()}"')
            self.assertEqual(stored.headers["location"], f"{ENDPOINT}/{self.bucket}/key")
            self.assertTrue(read(self.s3, self.bucket, "key") == content)

    def test_wrong_signatures(self):
        other = self.sign(key="other")
        v4, v2 = self.sign(), self.sign(s3=V2)
        unknown = "UNKNOWN/" + v4["x-amz-credential"].split("/", 1)[1]
        for fields, error in [
            (other | {"x-amz-signature": v4["x-amz-signature"]}, (403, "SignatureDoesNotMatch")),
            (v2 | {"signature": ""}, (403, "SignatureDoesNotMatch")),
            (v4 | {"x-amz-credential": unknown}, (403, "InvalidAccessKeyId")),
            (v4 | {"x-amz-credential": "a/b"}, (400, "InvalidArgument")),
            ({name: v4[name] for name in v4 if name != "policy"}, (400, "InvalidArgument")),
            ({"key": "key"}, (403, "AccessDenied")),
        ]:
            self.assertEqual(self.post(fields).error, error)
        self.assert_empty()

    def test_only_the_expiration_limits_the_lifetime(self):
        self.assertIn(b"Policy expired", self.post(self.sign(expires=-1)).body)
        earlier = datetime.now(UTC).replace(tzinfo=None) - timedelta(hours=2)
        with mock.patch("botocore.auth.get_current_datetime", return_value=earlier):
            fields = self.sign()
        self.assertEqual(fields["x-amz-date"], f"{earlier:%Y%m%dT%H%M%SZ}")
        self.assertEqual(self.post(fields).status, 204)

    def test_conditions(self):
        image = [["starts-with", "$Content-Type", "image/"]]
        fields = self.sign(conditions=image, key="in/${filename}") | {"Content-Type": "image/png"}
        for change in [
            {"key": "out/a"},
            {"Content-Type": "text/html"},
            {"Content-Type": "image/png,text/html"},
            {"x-amz-meta-extra": "1"},
            {"success_action_redirect": "https://other.test/"},
        ]:
            self.assertEqual(self.post(fields | change).error, (403, "AccessDenied"), change)
        self.assert_empty()
        other = f"{self.bucket}-2"
        self.s3.create_bucket(Bucket=other)
        body = parts(fields | {"bucket": self.bucket}) + part("file", "x") + END
        self.assertEqual(send("POST", f"/{other}", FORM, body).error, (403, "AccessDenied"))
        stored = self.post(fields | {"x-ignore-a": "b"}, filename="C:\\photos\\été.png")
        self.assertEqual(stored.status, 204, stored.body)
        self.assertEqual(listed_keys(self.s3, self.bucket), ["in/été.png"])

    def test_sizes(self):
        fields = self.sign(conditions=[["content-length-range", 3, 5]])
        self.assertEqual(self.post(fields, b"12").error, (400, "EntityTooSmall"))
        self.assertEqual(self.post(fields, b"123456").error, (400, "EntityTooLarge"))
        self.assert_empty()
        for content in [b"123", b"12345"]:
            self.assertEqual(self.post(fields, content).status, 204)

    def test_rejected_before_the_file_ends(self):
        limited = self.sign(conditions=[["content-length-range", 0, 1000]])
        for fields, code in [(limited, "EntityTooLarge"), ({"key": "key"}, "AccessDenied")]:
            connection = connect()
            headers = FORM | {"Content-Length": str(1 << 30)}
            beginning = parts(fields) + part("file", b"x" * 40_000)
            connection.request("POST", f"/{self.bucket}", beginning, headers)
            self.assertEqual(receive(connection).error[1], code)
        self.assert_empty()

    def test_order_and_number_of_files(self):
        fields, file = parts(self.sign()), part("file", "content")
        for body, code in [
            ((file, fields, END), "InvalidArgument"),
            ((fields, END), "IncorrectNumberOfFilesInPostRequest"),
            ((fields, file, file, END), "IncorrectNumberOfFilesInPostRequest"),
            ((fields, part("key", "again"), file, END), "InvalidArgument"),
            ((fields, file), "MalformedPOSTRequest"),
            ((b"no form",), "MalformedPOSTRequest"),
            ((fields, part("a", "x" * 21_000), file, END), "MaxPostPreDataLengthExceededError"),
        ]:
            self.assertEqual(self.send(*body).error, (400, code))
        self.assert_empty()
        self.assertEqual(self.send(fields, file, part("submit", "Upload"), END[:-2]).status, 204)

    def test_responses(self):
        etag = hashlib.md5(b"content").hexdigest()
        for asked, status in [("200", 200), ("404", 204), ("201", 201)]:
            stored = self.post(self.sign({"success_action_status": asked}, key="a&b"))
            self.assertEqual(stored.status, status)
        self.assertIn(f'<Key>a&amp;b</Key><ETag>"{etag}"</ETag>'.encode(), stored.body)
        redirect = {"success_action_redirect": "https://app.test/done?a=1#top"}
        stored = self.post(self.sign(redirect, key="a/b c"))
        location = f"https://app.test/done?a=1&bucket={self.bucket}&key=a%2Fb%20c&etag=%22{etag}%22"
        self.assertEqual((stored.status, stored.headers["location"]), (303, f"{location}#top"))
        self.assertEqual(self.post(self.sign({"redirect": "javascript:x"})).status, 204)

    def test_fields_act_like_headers(self):
        self.bucket += "-locked"
        self.s3.create_bucket(
            Bucket=self.bucket, ObjectLockEnabledForBucket=True, ObjectOwnership="ObjectWriter"
        )
        self.s3.delete_public_access_block(Bucket=self.bucket)
        checksum = base64.b64encode(hashlib.sha256(b"content").digest()).decode()
        tags = "<Tagging><TagSet><Tag><Key>a b</Key><Value>+=</Value></Tag></TagSet></Tagging>"
        fields = self.sign(
            {
                "acl": "public-read",
                "tagging": tags,
                "Cache-Control": "no-store",
                "x-amz-meta-owner": "anna",
                "x-amz-checksum-sha256": checksum,
                "x-amz-server-side-encryption": "AES256",
                "x-amz-object-lock-legal-hold": "ON",
            }
        )
        self.assertEqual(self.post(fields, b"changed").error, (400, "BadDigest"))
        self.assertEqual(self.post(fields).status, 204)
        head = self.s3.head_object(Bucket=self.bucket, Key="key", ChecksumMode="ENABLED")
        expected = {
            "CacheControl": "no-store",
            "Metadata": {"owner": "anna"},
            "ChecksumSHA256": checksum,
            "ServerSideEncryption": "AES256",
            "ObjectLockLegalHoldStatus": "ON",
        }
        self.assertEqual({name: head.get(name) for name in expected}, expected)
        tag_set = self.s3.get_object_tagging(Bucket=self.bucket, Key="key")["TagSet"]
        self.assertEqual(tag_set, [{"Key": "a b", "Value": "+="}])
        self.assertEqual(send("GET", f"/{self.bucket}/key").body, b"content")
        unsupported = self.post(self.sign({"x-amz-storage-class": "GLACIER"}))
        self.assertEqual(unsupported.error, (501, "NotImplemented"))
        token = self.post(self.sign({"x-amz-security-token": "token"}))
        self.assertEqual(token.error, (400, "InvalidToken"))

    def test_bucket_policies_see_the_form(self):
        def deny(condition):
            put = {"Action": "s3:PutObject"}
            self.set_policy(
                put | {"Effect": "Allow"},
                put | {"Effect": "Deny", "Condition": {"StringEquals": condition}},
            )

        deny({"s3:authType": "POST"})
        self.assertEqual(self.post(self.sign()).error, (403, "AccessDenied"))
        self.put("key")
        deny({"s3:x-amz-storage-class": "STANDARD_IA"})
        cold = {"key": "key", "x-amz-storage-class": "STANDARD_IA"}
        self.assertEqual(self.post(cold).error, (403, "AccessDenied"))
        self.assertEqual(self.post({"key": "key"}).status, 204)

    def test_request_headers_cannot_replace_fields(self):
        headers = FORM | {"x-amz-meta-a": "b", "x-amz-website-redirect-location": "/a"}
        headers["Host"] = f"{self.bucket}.s3.test"
        stored = send("POST", "/", headers, parts(self.sign()) + part("file", "x") + END)
        self.assertEqual(stored.headers["location"], f"http://{self.bucket}.s3.test/key")
        head = self.s3.head_object(Bucket=self.bucket, Key="key")
        self.assertEqual((head["Metadata"], head.get("WebsiteRedirectLocation")), ({}, None))


if __name__ == "__main__":
    unittest.main()
