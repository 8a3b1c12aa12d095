"""The checksums MD5, SHA512 and XXHASH: verified on upload, stored, and returned."""

import base64
import hashlib
import unittest

from common import Case, pattern

# The XXHASH values of an empty input and of "abc", as the reference implementation prints them.
KNOWN = {
    "MD5": {body: hashlib.md5(body).hexdigest() for body in (b"", b"abc")},
    "SHA512": {body: hashlib.sha512(body).hexdigest() for body in (b"", b"abc")},
    "XXHASH64": {b"": "ef46db3751d8e999", b"abc": "44bc2cf5ad770999"},
    "XXHASH3": {b"": "2d06800538d394c2", b"abc": "78af5f94892f3950"},
    "XXHASH128": {
        b"": "99aa06d3014798d86001c324468d497f",
        b"abc": "06b05ab6733a618578af5f94892f3950",
    },
}


def encoded(digest):
    return base64.b64encode(bytes.fromhex(digest)).decode()


class Checksums(Case):
    def test_each_algorithm_is_verified_stored_and_listed(self):
        for name, digests in KNOWN.items():
            field = "Checksum" + name
            for body, digest in digests.items():
                done = self.put(name, body, **{field: encoded(digest)})
                self.assertEqual(done[field], encoded(digest))
            wrong = {field: encoded(digests[b""])}
            self.refused("BadDigest", 400, self.put, key=name, body=b"other", **wrong)
            head = self.s3.head_object(Bucket=self.bucket, Key=name, ChecksumMode="ENABLED")
            self.assertEqual(head[field], encoded(digests[b"abc"]))
        listed = self.s3.list_objects_v2(Bucket=self.bucket)["Contents"]
        self.assertEqual([item["ChecksumAlgorithm"] for item in listed], [[n] for n in sorted(KNOWN)])

    def test_a_copy_computes_another_algorithm(self):
        self.put("source", b"abc")
        for name, digests in KNOWN.items():
            source = {"Bucket": self.bucket, "Key": "source"}
            done = self.s3.copy_object(
                Bucket=self.bucket, Key=name, CopySource=source, ChecksumAlgorithm=name
            )
            self.assertEqual(done["CopyObjectResult"]["Checksum" + name], encoded(digests[b"abc"]))

    def test_an_upload_in_parts_has_a_composite_checksum(self):
        upload = {"Bucket": self.bucket, "Key": "parts"}
        begin = self.s3.create_multipart_upload
        full = {"ChecksumAlgorithm": "XXHASH3", "ChecksumType": "FULL_OBJECT"}
        self.refused("InvalidRequest", 400, begin, **upload, **full)
        upload["UploadId"] = begin(**upload, ChecksumAlgorithm="SHA512")["UploadId"]
        parts, digests = [], b""
        for number, body in enumerate([pattern(1, 5 << 20), b"end"], start=1):
            digests += hashlib.sha512(body).digest()
            checksum = encoded(hashlib.sha512(body).hexdigest())
            part = {"PartNumber": number, "ChecksumSHA512": checksum}
            parts.append({"ETag": self.s3.upload_part(**upload, **part, Body=body)["ETag"], **part})
        done = self.s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})
        self.assertEqual(done["ChecksumSHA512"], encoded(hashlib.sha512(digests).hexdigest()) + "-2")


if __name__ == "__main__":
    unittest.main()
