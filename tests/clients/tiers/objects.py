"""What clients see of objects in a tier."""

import os
import unittest

from tier_fixture import (
    CLASS,
    MIB,
    OUTAGE,
    TierCase,
    await_tier,
    held,
    metric,
    put,
    read,
    spoil,
    tier,
    wait,
)

# isort: split
from formats import FORMATS
from migration import described, put_parts, set_versioning


def restore(s3, key, days):
    response = s3.restore_object(Bucket="data", Key=key, RestoreRequest={"Days": days})
    return response["ResponseMetadata"]["HTTPStatusCode"]


def downloads(relay):
    return [it for it in relay.seen if it.startswith("GET") and "/data/" in it]


def restore_header(s3, key):
    return s3.head_object(Bucket="data", Key=key).get("Restore", "")


class Objects(TierCase):
    def test_moved_objects_read_as_before(self):
        node = self.node()
        s3 = self.connect(node)
        node.coffer("kms", "create", "payroll")
        kms = {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "payroll"}
        bodies = {
            "tiny": put(s3, "tiny", 10, Tagging="a=b", Metadata={"mtime": "1.5"}),
            "large": put(s3, "large", 17 * MIB),
            "sse": put(s3, "sse", ServerSideEncryption="AES256"),
            "kms": put(s3, "kms", **kms),
        }
        put_parts(s3, "data", "parts", StorageClass=CLASS)
        put_parts(s3, "data", "kms-parts", StorageClass=CLASS, **kms)
        bodies |= {key: read(s3, key) for key in ("parts", "kms-parts")}
        before = {key: described(s3, Bucket="data", Key=key) for key in bodies}
        self.assertGreater(node.live_bytes(), 27 * MIB)

        self.create_tier(node)
        node.coffer("tier", "confirm", CLASS, "--yes")
        shown = await_tier(node, versions=len(bodies), state="healthy")
        wait("the drives are freed", lambda: node.live_bytes() < MIB)
        contents = self.contents()
        self.assertEqual((shown["files"], shown["bytes"]), (len(contents), sum(map(len, contents))))
        self.assertLessEqual(max(map(len, contents)), 16 * MIB)
        self.assertTrue(all(it.startswith(shown["directory"]) for it in contents.values()))
        for key, body in bodies.items():
            is_legible = any(body[:32] in content for content in contents)
            self.assertEqual(is_legible, before[key]["ServerSideEncryption"] is None, key)
            self.assertEqual(described(s3, Bucket="data", Key=key), before[key])
        self.check_ranges(s3, bodies)
        self.check_reports(node, shown)
        self.check_copies(s3, bodies)

    def check_ranges(self, s3, bodies):
        # Some of these cross a block, a part or a file.
        for key, body in bodies.items():
            for at in (3, 256 << 10, 5 * MIB + 7, 16 * MIB):
                if at < len(body):
                    wanted = f"bytes={at - 2}-{at + 2}"
                    self.assertEqual(read(s3, key, Range=wanted), body[at - 2 : at + 3], key)
            self.assertEqual(read(s3, key, Range="bytes=-4"), body[-4:], key)
        for key in "parts", "kms-parts":
            self.assert_reads(s3, {key: bodies[key][:-100]}, PartNumber=1)
            self.assert_reads(s3, {key: bodies[key][-100:]}, PartNumber=2)

    def check_reports(self, node, shown):
        self.assertEqual(node.cli_json("tier", "list")["tiers"], [shown])
        for command in ["tier", "list"], ["status"]:
            self.assertRegex(node.coffer(*command), rf"{CLASS}.*27\.\d MiB")
        metrics = [metric(node, it) for it in ("up", "bytes", "versions")]
        self.assertEqual(metrics, [1, shown["bytes"], shown["versions"]])

    def check_copies(self, s3, bodies):
        for key in "large", "kms":
            s3.copy_object(Bucket="data", Key=f"copy/{key}", CopySource=f"data/{key}")
        at = {"Bucket": "data", "Key": "copy/range"}
        at["UploadId"] = s3.create_multipart_upload(**at)["UploadId"]
        source = {"CopySource": "data/large", "CopySourceRange": f"bytes={15 * MIB}-{17 * MIB - 2}"}
        etag = s3.upload_part_copy(**at, **source, PartNumber=1)["CopyPartResult"]["ETag"]
        parts = [{"PartNumber": 1, "ETag": etag}]
        s3.complete_multipart_upload(**at, MultipartUpload={"Parts": parts})
        # Copies have their own bytes, so they do not need the files.
        for key in self.files():
            self.minio.s3.delete_object(Bucket=self.remote, Key=key)
        self.assert_reads(s3, {f"copy/{key}": bodies[key] for key in ("large", "kms")})
        self.assert_reads(s3, {"copy/range": bodies["large"][15 * MIB : -1]})

    def test_labels_and_rules_move_versions_and_deletes_remove_them(self):
        node, s3 = self.store_with_tier()
        set_versioning(s3, "data")
        rule = ["--prefix", "logs/", "--transition", f"{CLASS}=0"]
        node.coffer("bucket", "lifecycle", "add", "data", *rule)
        stay = {
            "standard": put(s3, "standard", StorageClass="STANDARD"),
            "no-tier": put(s3, "no-tier", StorageClass="STANDARD_IA"),
            "logs/small": put(s3, "logs/small", 1000, StorageClass="STANDARD"),
            "empty": put(s3, "empty", 0),
        }
        old = os.urandom(1000)
        version = s3.put_object(Bucket="data", Key="a", Body=old, StorageClass=CLASS)["VersionId"]
        move = {"a": put(s3, "a"), "logs/a": put(s3, "logs/a", StorageClass="STANDARD")}
        await_tier(node, versions=3, state="healthy")
        self.assertTrue(self.contents().keys() == {old, *move.values()})
        self.assertEqual(s3.head_object(Bucket="data", Key="logs/a")["StorageClass"], CLASS)
        self.assert_reads(s3, stay | move)
        self.assert_reads(s3, {"a": old}, VersionId=version)

        s3.delete_object(Bucket="data", Key="logs/a")
        s3.delete_object(Bucket="data", Key="a", VersionId=version)
        await_tier(node, versions=2, deletedFiles=0)
        wait("the file is removed", lambda: len(self.files()) == 2)
        self.assertTrue(self.contents().keys() == set(move.values()))
        node.stop()
        node.coffer("store", "check", *node.drives)

    def test_a_tiered_package_is_unpublished_and_restored_without_its_tier(self):
        relay = self.relay()
        node, s3 = self.store_with_tier(relay.url)
        node.coffer("registry", "create", "tools", "--format", "files")
        path, body = "/r/tools/tool/1.0.0/tool.bin", os.urandom(MIB)
        node.ask("PUT", path, body).expect(201)
        node.coffer("bucket", "lifecycle", "add", "packages", "--transition", f"{CLASS}=0", "--yes")
        await_tier(node, versions=1, queued=0)
        s3.delete_bucket_lifecycle(Bucket="packages")
        relay.seen.clear()
        node.coffer("registry", "unpublish", "tools", "tool", "1.0.0")
        node.ask("GET", path).expect(404)
        # The source of this rename stays as a noncurrent version, and shares the file.
        set_versioning(s3, "packages")
        node.coffer("registry", "restore", "tools", "tool", "1.0.0")
        node.ask("PUT", "/r/tools/equal/1.0.0/tool.bin", body).expect(201)
        self.assertEqual(downloads(relay), [])
        await_tier(node, files=1, deletedFiles=0, state="healthy")
        self.assertEqual([it for it in relay.seen if "/data/" in it], [])
        self.assertTrue(node.ask("GET", path).expect(200).body == body)
        node.stop()
        node.coffer("store", "check", *node.drives)

    def test_a_package_in_an_unavailable_tier_is_not_reported_as_damaged(self):
        relay = self.relay()
        node, _ = self.store_with_tier(relay.url)
        node.announced.extend(OUTAGE)
        node.coffer("registry", "create", "tools", "--format", "files")
        node.ask("PUT", "/r/tools/tool/1.0.0/tool.bin", os.urandom(MIB)).expect(201)
        node.coffer("bucket", "lifecycle", "add", "packages", "--transition", f"{CLASS}=0", "--yes")
        await_tier(node, versions=1, queued=0)
        spoil(relay, "", lambda response: response._replace(status=403))
        said = node.coffer("registry", "verify", "tools", code=3)
        self.assertIn("could not be checked", said)
        self.assertNotIn("same bytes again", said)

    def test_the_metadata_of_repositories_stays_on_the_drives(self):
        relay = self.relay()
        node, s3 = self.store_with_tier(relay.url)
        repositories = [it(node) for it in FORMATS]
        bodies = [it.published("tool", "1.0.0") for it in repositories]

        def keys(condition):
            listed = s3.list_objects_v2(Bucket="packages")["Contents"]
            return {it["Key"] for it in listed if it["Size"] > 1 and condition(it)}

        files = {it.key("tool", "1.0.0") for it in repositories if it.FORMAT != "oci"}
        files |= keys(lambda it: "/tool/blobs/" in it["Key"])
        rule = ["--transition", f"{CLASS}=0", "--larger-than", "1", "--yes"]
        node.coffer("bucket", "lifecycle", "add", "packages", *rule)
        wait("the files move", lambda: tier(node)["versions"] >= len(files))
        await_tier(node, state="healthy")
        self.assertEqual(keys(lambda it: it["StorageClass"] == CLASS), files)

        # Metadata that has moved while it belonged to no repository comes back.
        npm = next(it.name for it in repositories if it.FORMAT == "npm")
        node.registry("delete", npm, "--objects", "keep", "--yes")
        moving = files | keys(lambda it: it["Key"].startswith(f"{npm}/"))
        wait("all of it moves", lambda: tier(node)["versions"] >= len(moving))
        node.registry("create", npm, "--format", "npm", "--take-over")
        await_tier(node, versions=len(files), state="healthy")
        relay.seen.clear()
        for repository in repositories:
            self.assertEqual(repository.versions("tool"), ["1.0.0"])
        self.assertEqual(downloads(relay), [])
        self.assertEqual([it.read("tool", "1.0.0").body for it in repositories], bodies)
        node.stop()
        node.coffer("store", "check", *node.drives)

    def test_a_restore_brings_a_version_back_for_some_days(self):
        relay = self.relay()
        node, s3 = self.store_with_tier(relay.url)
        bodies = {"a": put(s3, "a")}
        put(s3, "standard", StorageClass="STANDARD")
        await_tier(node, versions=1)
        self.assertIn("InvalidObjectState", self.assert_fails(403, restore, s3, "standard", 1))
        self.assertIn("NoSuchKey", self.assert_fails(404, restore, s3, "absent", 1))
        self.assert_fails(400, restore, s3, "a", 0)
        self.assertEqual(restore_header(s3, "a"), "")

        with held(relay, "^GET .*/data/"):
            self.assertEqual(restore(s3, "a", 1000), 202)
            self.assertEqual(restore_header(s3, "a"), 'ongoing-request="true"')
            self.assertIn("RestoreAlreadyInProgress", self.assert_fails(409, restore, s3, "a", 1))
            self.assertEqual(tier(node)["restoring"], 1)
        wait("it is back", lambda: "false" in restore_header(s3, "a"))
        self.assertRegex(restore_header(s3, "a"), '^ongoing-request="false", expiry-date=".+ GMT"$')
        self.assertEqual(s3.head_object(Bucket="data", Key="a")["StorageClass"], CLASS)
        relay.seen.clear()
        self.assert_reads(s3, bodies)
        self.assertEqual(downloads(relay), [])

        self.assertEqual(restore(s3, "a", 1), 200)
        await_tier(node, versions=1)
        self.assertEqual(restore_header(s3, "a"), "")
        self.assert_reads(s3, bodies)


if __name__ == "__main__":
    unittest.main()
