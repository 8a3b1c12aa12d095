"""Encryption at rest through boto3. The server accepts customer keys over HTTP, and has the named
keys `first` and `second`."""

import base64
import hashlib
import itertools
import unittest
import zlib

from common import Case, client, pattern, read

FRAME = 65_520
PART = 5 << 20


def encoded(digest):
    return base64.b64encode(digest).decode()


def customer(seed):
    """Encoded here, because boto3 does not do that for ListParts and the completion."""
    key = pattern(seed, 32)
    return {
        "SSECustomerAlgorithm": "AES256",
        "SSECustomerKey": encoded(key),
        "SSECustomerKeyMD5": encoded(hashlib.md5(key).digest()),
    }


MODES = {
    "plain": {},
    "managed": {"ServerSideEncryption": "AES256"},
    "first": {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "first"},
    "second": {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "second"},
    "customer": customer("one"),
    "stranger": customer("other"),
}
HIDDEN = ("first", "second", "customer", "stranger")


def key_of(mode):
    """What every later request about an object of this mode has to include."""
    return MODES[mode] if "SSECustomerKey" in MODES[mode] else {}


def source_key_of(mode):
    return {"CopySource" + name: value for name, value in key_of(mode).items()}


def crc32(body):
    return encoded(zlib.crc32(body).to_bytes(4, "big"))


class Encrypted(Case):
    def has_mode(self, response, mode):
        sent = MODES[mode]
        for name in ("ServerSideEncryption", "SSECustomerAlgorithm"):
            self.assertEqual(response.get(name), sent.get(name), mode)
        self.assertTrue(response.get("SSEKMSKeyId", "").endswith(sent.get("SSEKMSKeyId", "")))

    def has(self, key, mode, body):
        """Reads with checksum validation, so boto3 also compares the stored checksum."""
        got = self.s3.get_object(
            Bucket=self.bucket, Key=key, ChecksumMode="ENABLED", **key_of(mode)
        )
        self.has_mode(got, mode)
        self.assertTrue(got["Body"].read() == body, f"{key}, {len(body)} bytes")
        return got

    def has_ranges(self, key, mode, body, boundaries):
        for at in boundaries:
            for first, last in ((at - 1, at - 1), (at - 1, at), (at, at + FRAME + 5)):
                wanted = f"bytes={first}-{last}"
                got = read(self.s3, self.bucket, key, Range=wanted, **key_of(mode))
                self.assertTrue(got == body[first : last + 1], f"{key}, {wanted}")

    def begin(self, key, mode, s3=None, **arguments):
        where = {"Bucket": self.bucket, "Key": key}
        begun = (s3 or self.s3).create_multipart_upload(**where, **MODES[mode], **arguments)
        self.has_mode(begun, mode)
        return {**where, "UploadId": begun["UploadId"]}


class Objects(Encrypted):
    def test_sizes_and_ranges(self):
        for mode in ("managed", "first", "customer"):
            for size in (0, 1, FRAME, FRAME + 1, 65_536, 16 * FRAME, 1_300_000):
                body = pattern(size, size)
                md5 = hashlib.md5(body)
                put = self.put(mode, body, ContentMD5=encoded(md5.digest()), **MODES[mode])
                self.has_mode(put, mode)
                self.assertEqual(put["ETag"] == f'"{md5.hexdigest()}"', mode not in HIDDEN)
                got = self.has(mode, mode, body)
                self.assertEqual((got["ETag"], got["ChecksumCRC32"]), (put["ETag"], crc32(body)))
            self.has_ranges(mode, mode, body, (1, FRAME, 65_536, 16 * FRAME, size - 1))
        listed = self.s3.list_objects_v2(Bucket=self.bucket)["Contents"]
        self.assertEqual([item["Size"] for item in listed], [size] * 3)

    def test_digests_and_conditions(self):
        put = {"Bucket": self.bucket, "Key": "k", "Body": b"body", **MODES["first"]}
        self.refused("BadDigest", 400, self.s3.put_object, ContentMD5=encoded(bytes(16)), **put)
        self.refused("BadDigest", 400, self.s3.put_object, ChecksumCRC32=crc32(b"other"), **put)
        old = self.s3.put_object(IfNoneMatch="*", **put)["ETag"]
        new = self.s3.put_object(IfMatch=old, **put)["ETag"]
        self.assertNotEqual(old, new, "equal bodies must not be recognizable")
        self.refused("PreconditionFailed", 412, self.s3.put_object, IfMatch=old, **put)
        self.refused("304", 304, self.s3.get_object, Bucket=self.bucket, Key="k", IfNoneMatch=new)

    def test_wrong_keys(self):
        for mode in ("plain", "managed", "customer"):
            self.put(mode, **MODES[mode])
        get, head = self.s3.get_object, self.s3.head_object
        where = {"Bucket": self.bucket, "Key": "customer"}
        self.refused("InvalidRequest", 400, get, **where)
        self.refused("400", 400, head, **where)
        self.refused("AccessDenied", 403, get, **where, **MODES["stranger"])
        self.refused("403", 403, head, **where, **MODES["stranger"])
        for key in ("plain", "managed"):
            self.refused("InvalidRequest", 400, get, **{**where, "Key": key}, **MODES["customer"])
        copy = {"Bucket": self.bucket, "Key": "copy", "CopySource": where}
        self.refused("InvalidRequest", 400, self.s3.copy_object, **copy)
        self.refused("AccessDenied", 403, self.s3.copy_object, **copy, **source_key_of("stranger"))
        unknown = {**MODES["first"], "SSEKMSKeyId": "unknown"}
        self.refused("KMS.NotFoundException", 400, self.put, key="copy", **unknown)
        self.refused("404", 404, head, Bucket=self.bucket, Key="copy")

    def test_bucket_default(self):
        default = {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "first"}
        self.s3.put_bucket_encryption(
            Bucket=self.bucket,
            ServerSideEncryptionConfiguration={
                "Rules": [{"ApplyServerSideEncryptionByDefault": default}]
            },
        )
        self.put("default")
        self.put("own", **MODES["managed"])
        source = {"Bucket": self.bucket, "Key": "own"}
        self.s3.copy_object(Bucket=self.bucket, Key="copy", CopySource=source)
        self.s3.delete_bucket_encryption(Bucket=self.bucket)
        self.put("later")
        expected = {"default": "first", "own": "managed", "copy": "first", "later": "plain"}
        for key, mode in expected.items():
            self.has(key, mode, b"x")

    def test_copies_between_all_modes(self):
        body = pattern("copied", FRAME + 9)
        etags = {mode: self.put(mode, body, **MODES[mode])["ETag"] for mode in MODES}
        for source, target in itertools.product(MODES, MODES):
            copied = self.s3.copy_object(
                Bucket=self.bucket,
                Key="copy",
                CopySource={"Bucket": self.bucket, "Key": source},
                ChecksumAlgorithm="SHA256",
                **source_key_of(source),
                **MODES[target],
            )
            self.has_mode(copied, target)
            got = self.has("copy", target, body)
            self.assertEqual(got["ChecksumSHA256"], encoded(hashlib.sha256(body).digest()))
            if target in HIDDEN:
                # Only a copy by reference keeps an entity tag that is not the MD5.
                self.assertEqual(got["ETag"] == etags[source], source == target)


class Uploads(Encrypted):
    def test_parts_with_checksums(self):
        bodies = [pattern(1, PART + 1), pattern(2, 70_000)]
        whole = b"".join(bodies)
        for mode in ("managed", "first", "customer"):
            key = key_of(mode)
            upload = self.begin(mode, mode, ChecksumAlgorithm="CRC32", ChecksumType="FULL_OBJECT")
            parts = []
            for number, body in enumerate(bodies, 1):
                part = self.s3.upload_part(**upload, PartNumber=number, Body=body, **key)
                self.has_mode(part, mode)
                parts.append(
                    {"PartNumber": number, "ETag": part["ETag"], "ChecksumCRC32": crc32(body)}
                )
            listed = self.s3.list_parts(**upload, **key)["Parts"]
            self.assertEqual([{name: it[name] for name in parts[0]} for it in listed], parts)
            complete = self.s3.complete_multipart_upload
            arguments = {**upload, "MultipartUpload": {"Parts": parts}}
            if key:
                self.refused("InvalidRequest", 400, complete, **arguments)
            for _ in ("completed", "repeated"):
                done = complete(**arguments, ChecksumCRC32=crc32(whole), **key)
                self.assertEqual(done["ChecksumCRC32"], crc32(whole))
            self.has(mode, mode, whole)
            self.has_ranges(mode, mode, whole, (PART + 1, PART + 1 + FRAME))
            self.assertTrue(read(self.s3, self.bucket, mode, PartNumber=2, **key) == bodies[1])
            copy = {"Key": "copy", "CopySource": {"Bucket": self.bucket, "Key": mode}}
            self.s3.copy_object(Bucket=self.bucket, **copy, **source_key_of(mode), **MODES[mode])
            self.assertEqual(self.has("copy", mode, whole)["ETag"], done["ETag"])

    def test_parts_need_the_key_of_their_upload_but_a_plain_completion_does_not(self):
        s3 = client(request_checksum_calculation="when_required")
        upload = self.begin("k", "customer", s3)
        part = {**upload, "PartNumber": 1, "Body": b"body"}
        self.refused("InvalidRequest", 400, s3.upload_part, **part)
        self.refused("InvalidRequest", 400, s3.upload_part, **part, **MODES["stranger"])
        self.assertNotIn("Parts", s3.list_parts(**upload))
        parts = [{"PartNumber": 1, "ETag": s3.upload_part(**part, **MODES["customer"])["ETag"]}]
        s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})
        self.assertNotIn("ChecksumCRC64NVME", self.has("k", "customer", b"body"))
        plain = {**part, **self.begin("k", "plain", s3)}
        self.refused("InvalidRequest", 400, s3.upload_part, **plain, **MODES["customer"])

    def test_part_copies(self):
        body, modes = pattern("source", 3 * FRAME), ("plain", "first", "customer")
        for mode in modes:
            self.put(mode, body, **MODES[mode])
        for source, target in itertools.product(modes, modes):
            upload = self.begin("copy", target)
            copied = self.s3.upload_part_copy(
                **upload,
                PartNumber=1,
                CopySource={"Bucket": self.bucket, "Key": source},
                CopySourceRange="bytes=100-140000",
                **source_key_of(source),
                **key_of(target),
            )
            parts = [{"PartNumber": 1, "ETag": copied["CopyPartResult"]["ETag"]}]
            self.s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})
            self.has("copy", target, body[100:140_001])


if __name__ == "__main__":
    unittest.main()
