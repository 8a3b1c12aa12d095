"""The audit file on one node: its entries, verification, rotation and gaps."""

import gzip
import json
import shutil
import unittest

from audit_fixture import DIVERGED, SETTINGS, AuditCase, chained, listed, read_lines
from fixture import Request, code_of


class AuditFile(AuditCase):
    def test_object_writes_are_recorded(self):
        s3, key = self.store.s3(), 'a"\né'
        at = {"Bucket": "photos", "Key": key}
        s3.create_bucket(Bucket="other")
        s3.put_object(Bucket="other", Key="a", Body=b"x")
        s3.put_object(**at, Body=bytes(200_000))
        self.assertEqual(code_of(s3.put_object, **at, IfNoneMatch="*"), "PreconditionFailed")
        s3.copy_object(**at, CopySource=at, MetadataDirective="REPLACE")
        s3.copy_object(**at, CopySource="other/a", ServerSideEncryption="AES256")
        upload = at | {"UploadId": s3.create_multipart_upload(**at)["UploadId"]}
        part = {"PartNumber": 1, "ETag": s3.upload_part(**upload, PartNumber=1, Body=b"x")["ETag"]}
        s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": [part]})
        s3.put_object_tagging(**at, Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        self.store.kill()
        self.store.start()
        self.assertEqual(s3.get_object(**at)["Body"].read(), b"x")
        s3.delete_objects(Bucket="photos", Delete={"Objects": [{"Key": key}]})
        self.store.coffer("audit", "writes", "photos", "off")
        self.put()
        self.assert_complete()
        writes = [line for line in read_lines(self.file) if line.get("topic") == "writes"]
        actions = ["s3:PutObject"] * 4 + ["s3:PutObjectTagging", "s3:DeleteObject"]
        self.assertEqual([line["action"] for line in writes], actions)
        self.assertEqual({line["target"] for line in writes}, {f"bucket/photos/{key}"})
        for line, entry in zip(writes, listed(self.store, "--category", "writes"), strict=True):
            self.assertEqual(line | entry, line)
        self.assertEqual(self.file.stat().st_mode & 0o777, 0o600)
        self.store.manage("PUT", "buckets/missing/audit", {"writes": True}).expect(404)
        self.verify(key=self.store.user("anna", "auditor"))
        self.store.check()

    def test_verify_finds_edits(self):
        self.put()
        self.settle()
        intact, parsed = self.file.read_bytes(), read_lines(self.file)
        self.assertEqual(chained(parsed), intact)
        lines, copy = intact.splitlines(keepends=True), self.file.with_name("copy")
        for message, content in [
            (f"copy:{len(lines)}: the line was changed", intact.replace(b"key-2", b"key-3")),
            ("copy:3: lines are missing", b"".join(lines[:2] + lines[3:])),
            ("copy:1: lines are missing", b"".join(lines[1:])),
            ("the tail was cut", b"".join(lines[:-1])),
            ("the tail was cut", intact[:-1]),
            ("out of order", intact + lines[-1]),
            ("repeats", intact * 2),
            ("changed or removed", chained([*parsed[:-1], parsed[-1] | {"user": "anna"}])),
            ("were emptied", b""),
            ("too long", bytes(9 << 20)),
            ("cannot verify", gzip.compress(intact)[:-20]),
        ]:
            with self.subTest(message):
                copy.write_bytes(content)
                self.rejects(message, copy, "--partial", "--accept-unconfirmed")
        for content in [gzip.compress(intact), b"\xef\xbb\xbf" + intact.replace(b"\n", b"\r\n")]:
            copy.write_bytes(content)
            self.assertEqual(json.loads(self.verify(copy, "--json"))["confirmedLines"], len(lines))

    def test_a_restart_does_not_hide_edits(self):
        self.store.announced.append(DIVERGED)
        self.put()
        self.store.stop()
        lines = read_lines(self.file)
        self.file.write_bytes(chained([*lines, lines[-1] | {"number": 3}]))
        self.store.start()
        self.settle()
        self.rejects("does not confirm")
        self.put()
        self.store.stop()
        self.file.write_bytes(b"".join(self.file.read_bytes().splitlines(keepends=True)[:-1]))
        self.store.start()
        self.settle()
        self.rejects("lines are missing", "--partial", "--accept-unconfirmed")

    def test_rotation(self):
        self.settle()
        renamed = self.file.rename(self.file.with_name("audit.log.2"))
        self.put()
        self.settle()
        copied = shutil.copy(self.file, self.file.with_name("audit.log.1"))
        self.file.write_bytes(b"")
        self.put()
        self.assert_complete(renamed, copied)
        self.rejects("--partial")
        self.verify("--partial")
        self.rejects("lines are missing", self.file, renamed, "--partial")
        self.rejects("the newest file is missing", renamed, copied)

    def test_trimmed_entries_leave_a_stated_gap(self):
        self.store.announced.append("records the gap")
        limit = "audit.max_entries = 100\n"
        self.store.stop()
        self.store.configure(limit)
        self.store.start()
        self.put(120)
        self.store.stop()
        self.store.configure(SETTINGS + limit)
        self.store.start()
        # With the file turned on, even a burst beyond the limit is written.
        self.put(120)
        self.store.signed(Request("GET", "/photos"), key=None).expect(403)
        self.store.stop()
        self.assertEqual(read_lines(self.file)[-1]["topic"], "refusals")
        self.store.start()
        self.assert_complete()
        self.assertIn("gap: 20 entries", self.verify())
        self.assertEqual(self.store.metric("audit_file_lost_entries"), 20)

    def test_unusable_paths_prevent_the_start(self):
        ports = ["--listen", "127.0.0.1:0", "--management-listen", "127.0.0.1:0"]
        self.settle()
        for path, message in [
            ("missing/audit.log", "No such file"),
            ("drive-0", "not a regular file"),
            ("coffer.toml", "does not begin like an audit file"),
            ("audit.log", "another server"),
        ]:
            self.store.configure(f'create_store = true\nsegment_size = "4 MiB"\naudit.file = "{path}"')
            self.assertIn(message, self.store.coffer("serve", "second", *ports, code=2))


if __name__ == "__main__":
    unittest.main()
