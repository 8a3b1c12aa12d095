"""boto3 sees plain bytes in a bucket that compresses, and `coffer` shows what that saves."""

import hashlib
import os
import unittest

from commands import S3, Coffer
from common import pattern, read

MIB = 1 << 20
FRAME = 128 << 10
LOG = b"".join(b"%08d GET /orders/%d 200\n" % (n, n * 7919 % 10007) for n in range(200_000))


class Compression(Coffer):
    def setUp(self):
        super().setUp()
        self.coffer("bucket create B")

    def saved(self, suffix=""):
        return self.json(f"bucket compression show B{suffix}")["savedBytes"]

    def assert_reads(self, key, body, suffix=""):
        bucket = self.bucket + suffix
        self.assertTrue(read(S3, bucket, key, ChecksumMode="ENABLED") == body)
        for first, last in (FRAME - 1, FRAME), (5 * MIB - 9, len(body) - 2):
            part = read(S3, bucket, key, Range=f"bytes={first}-{last}")
            self.assertTrue(part == body[first : last + 1], first)

    def upload_in_parts(self, key):
        """A part that is copied from `log`, and one that does not shrink."""
        at, noise = {**self.at, "Key": key}, pattern(1, 200_000)
        at["UploadId"] = S3.create_multipart_upload(**at)["UploadId"]
        source = {"CopySource": f"{self.bucket}/log", "CopySourceRange": f"bytes=9-{5 * MIB + 8}"}
        first = S3.upload_part_copy(**at, **source, PartNumber=1)["CopyPartResult"]
        second = S3.upload_part(**at, PartNumber=2, Body=noise)
        parts = [{"PartNumber": n, "ETag": it["ETag"]} for n, it in ((1, first), (2, second))]
        S3.complete_multipart_upload(**at, MultipartUpload={"Parts": parts})
        return LOG[9 : 5 * MIB + 9] + noise

    def test_clients_see_plain_bytes(self):
        state = self.json("bucket compression show B")
        self.assertEqual((state["mode"], state["effectiveMode"]), ("default", "unencrypted"))
        S3.put_object(**self.at, Key="secret", Body=LOG, ServerSideEncryption="AES256")
        self.assertEqual(self.saved(), 0)
        S3.put_object(**self.at, Key="log", Body=LOG)
        self.assertGreater(self.saved(), len(LOG) // 2)
        self.assertIn("Saves ", self.coffer("status"))
        listed = S3.list_objects_v2(**self.at)["Contents"][0]
        etag = f'"{hashlib.md5(LOG).hexdigest()}"'
        self.assertEqual((listed["Size"], listed["ETag"]), (len(LOG), etag))
        self.assertEqual(self.json("bucket quota show B")["usedBytes"], 2 * len(LOG))

        self.coffer("bucket compression set B off")
        self.assert_reads("log", LOG)
        S3.put_object(**self.at, Key="log", Body=LOG)
        self.assertEqual(self.saved(), 0)

    def test_a_restore_follows_its_destination(self):
        self.coffer("bucket compression set B all")
        S3.put_object(**self.at, Key="log", Body=LOG)
        S3.put_object(**self.at, Key="secret", Body=LOG, ServerSideEncryption="AES256")
        bodies = {"log": LOG, "secret": LOG, "parts": self.upload_in_parts("parts")}
        target = self.path("backup")
        os.mkdir(target)
        self.coffer("backup create", target)
        self.coffer("bucket create B-sealed")
        self.coffer("bucket encryption set B-sealed sse-s3")
        for suffix in "-new", "-sealed":
            self.coffer(f"restore --bucket B --as B{suffix}", target)
            for key, body in bodies.items():
                self.assert_reads(key, body, suffix)
        original, restored = (self.json(f"bucket compression show {it}") for it in ("B", "B-new"))
        self.assertEqual(restored, original)
        # There, only the object that was already encrypted is still compressed.
        self.assertLess(self.saved("-sealed"), len(LOG))


if __name__ == "__main__":
    unittest.main()
