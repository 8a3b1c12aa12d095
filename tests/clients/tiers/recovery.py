"""Files that are lost or rejected, a wrong server, and backups from another copy of the store."""

import json
import shutil
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from tier_fixture import (
    CLASS,
    DAMAGED,
    MIB,
    OUTAGE,
    TierCase,
    await_tier,
    put,
    read,
    spoil,
    tier,
    wait,
)

# isort: split
from archives import digest
from formats import Files, Oci
from relay import Response, error


def put_parts(s3, key):
    at = {"Bucket": "data", "Key": key}
    at["UploadId"] = s3.create_multipart_upload(**at, StorageClass=CLASS)["UploadId"]
    bodies, parts = [b"a" * 5 * MIB, b"the last part"], []
    for number, body in enumerate(bodies, 1):
        etag = s3.upload_part(**at, PartNumber=number, Body=body)["ETag"]
        parts.append({"PartNumber": number, "ETag": etag})
    s3.complete_multipart_upload(**at, MultipartUpload={"Parts": parts})
    return b"".join(bodies)


def advance_log(s3, commands):
    for _ in range(commands):
        put(s3, "hot", 10, StorageClass="STANDARD")


class Recovery(TierCase):
    def setUp(self):
        super().setUp()
        self.target = str(self.directory / "backups")

    def test_a_lost_bucket_is_repaired_from_a_backup_from_before_the_move(self):
        node = self.node(COFFER_BACKUP_TARGET=self.target, COFFER_BACKUP_KEEP="1")
        node.announced.extend([*OUTAGE, DAMAGED, "is missing objects", "Could not be written"])
        s3 = self.connect(node)
        bodies = {"large": put(s3, "large", 3 * MIB), "parts": put_parts(s3, "parts")}
        node.coffer("backup", "create")
        self.create_tier(node)
        node.coffer("tier", "confirm", CLASS, "--yes")
        await_tier(node, bytes=sum(map(len, bodies.values())))

        for key in self.minio.keys(self.remote):
            self.minio.s3.delete_object(Bucket=self.remote, Key=key)
        await_tier(node, state="unavailable")
        self.assert_fails(503, read, s3, "large")
        self.assertIn("parts", node.coffer("object", "unreadable", code=3))
        repair = ["restore", self.target, "--bucket", "data", "--replace-unreadable"]
        node.coffer(*repair, code=3)
        self.assertIn("none of its files", node.coffer("tier", "claim", CLASS, code=1))
        node.coffer("tier", "claim", CLASS, "--force")
        self.assertNotEqual(tier(node)["state"], "unavailable")
        await_tier(node, state="damaged")
        node.coffer("scrub", code=3)

        # It must not replace the only backup that has the bytes.
        node.coffer("backup", "create", code=3)
        node.coffer(*repair, "--number", "1")
        self.assert_reads(s3, bodies)
        await_tier(node, state="healthy")
        node.coffer("backup", "create")
        self.assertIn("not checked", node.coffer("backup", "verify"))

    def test_a_push_and_a_cache_replace_the_files_that_a_tier_has_lost(self):
        node, s3 = self.store_with_tier()
        node.announced.extend([DAMAGED, "does not have the bytes of this object"])
        images, layer, file = Oci(node), b"l" * MIB, b"f" * MIB
        node.send(images.blob_upload("app", layer)).expect(201)
        upstream = self.relay()
        spoil(upstream, "", lambda _: Response(200, {"content-length": MIB}, file))
        cache = Files(node, "--upstream", upstream.url, "--allow-private-upstream")
        cache.read("tool", "1.0.0").expect(200)
        node.coffer("bucket", "lifecycle", "add", "packages", "--transition", f"{CLASS}=0", "--yes")
        await_tier(node, versions=2, queued=0)
        s3.delete_bucket_lifecycle(Bucket="packages")
        for key in self.files():
            self.minio.s3.delete_object(Bucket=self.remote, Key=key)
        node.coffer("scrub", code=3)

        with self.subTest("cache"):
            self.assertTrue(cache.read("tool", "1.0.0").expect(200).body == file)
        # Clients push only the layers that HEAD does not find.
        path = images.blob("app", digest(layer))
        node.ask("HEAD", path).expect(404)
        node.send(images.blob_upload("app", layer)).expect(201)
        self.assertTrue(node.ask("GET", path).expect(200).body == layer)

    def test_a_backup_from_a_later_position_of_another_copy_keeps_its_files(self):
        node, s3 = self.store_with_tier(COFFER_BACKUP_TARGET=self.target)
        body = put(s3, "kept")
        await_tier(node, versions=1)
        node.stop()
        snapshot = shutil.copytree(node.drives[0], self.directory / "snapshot")
        node.start()
        advance_log(s3, 50)
        node.coffer("backup", "create")
        node.stop()
        shutil.rmtree(node.drives[0])
        snapshot.rename(node.drives[0])

        # The marker of the lost copy delays all removals until the claim.
        node.start()
        s3.delete_object(Bucket="data", Key="kept")
        node.coffer("backup", "create", "--take-over")
        node.coffer("tier", "claim", CLASS)
        # No backup can have this one, and its removal shows that the other has had its turn.
        advance_log(s3, 100)
        put(s3, "later")
        await_tier(node, versions=1)
        s3.delete_object(Bucket="data", Key="later")
        wait("a file is removed", lambda: len(self.files()) < 2)
        time.sleep(2)
        node.coffer("restore", self.target, "--number", "1", "--bucket", "data", "--as", "old")
        self.assert_reads(s3, {"kept": body}, Bucket="old")

    def test_a_rejected_file_is_named_and_holds_up_no_other(self):
        relay = self.relay()
        node, s3 = self.store_with_tier(relay.url)
        node.announced.extend(OUTAGE)
        bodies = {key: put(s3, key) for key in ("archived", "intact")}
        await_tier(node, versions=2)
        file = self.contents()[bodies["archived"]]
        spoil(relay, f"^GET .*{file}", error(403, "InvalidObjectState"))
        s3.restore_object(Bucket="data", Key="archived", RestoreRequest={"Days": 500})
        wait("the file is named", lambda: file in json.dumps(tier(node)["problems"]))
        s3.restore_object(Bucket="data", Key="intact", RestoreRequest={"Days": 500})
        await_tier(node, versions=1, restoring=1)
        unreadable = node.coffer("object", "unreadable", code=3)
        self.assertEqual([key in unreadable for key in bodies], [True, False], unreadable)

    def test_files_that_cannot_be_deleted_hold_up_no_others(self):
        relay = self.relay()
        node, s3 = self.store_with_tier(relay.url)
        node.announced.extend(OUTAGE)
        # New buckets go to different groups, whose files are removed one group after the other.
        buckets, keys = ("data", "second"), [str(it) for it in range(18)]
        s3.create_bucket(Bucket="second")
        for bucket in buckets:
            for key in keys:
                put(s3, key, 1000, Bucket=bucket)
        await_tier(node, versions=36)
        # As many as are requested at once.
        kept = "|".join(sorted(self.files())[:16])
        spoil(relay, f"^DELETE .*({kept})", error(403, "AccessDenied"))
        for bucket in buckets:
            s3.delete_objects(Bucket=bucket, Delete={"Objects": [{"Key": it} for it in keys]})
        await_tier(node, state="failing", versions=0, deletedFiles=16)

    def test_few_reads_wait_for_a_tier_that_hangs(self):
        relay = self.relay()
        node, s3 = self.store_with_tier(relay.url)
        node.announced.extend(OUTAGE)
        node.coffer("target", "set", "cold", "--timeout", "2s")
        bodies = {"a": put(s3, "a")}
        await_tier(node, versions=1)
        arrived, released = [], threading.Event()
        self.addCleanup(released.set)
        spoil(relay, "^GET ", lambda response: (arrived.append(1), released.wait(), response)[2])
        self.assert_fails(503, read, s3, "a")
        with ThreadPoolExecutor(40) as pool:
            messages = pool.map(lambda _: self.assert_fails(503, read, s3, "a"), range(40))
            self.assertTrue(all(CLASS in it for it in messages))
        self.assertLess(len(arrived), 40)
        relay.faults.clear()
        released.set()
        await_tier(node, state="healthy")
        self.assert_reads(s3, bodies)

    def test_a_full_tier_can_be_emptied_after_a_claim(self):
        relay = self.relay()
        node, s3 = self.store_with_tier(relay.url)
        put(s3, "a")
        await_tier(node, versions=1)
        markers = {key for key in self.minio.keys(self.remote) if "/copies/" in key}
        spoil(relay, "^PUT ", error(507, "XMinioStorageFull"))
        node.coffer("tier", "claim", CLASS)
        self.assertLessEqual(markers, self.minio.keys(self.remote))
        s3.delete_object(Bucket="data", Key="a")
        wait("its file is removed", lambda: not self.files())


if __name__ == "__main__":
    unittest.main()
