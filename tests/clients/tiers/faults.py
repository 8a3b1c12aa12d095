"""A tier that is down, rejects its key, is full or slow, or returns other bytes."""

import hashlib
import os
import unittest

from botocore.exceptions import BotoCoreError
from tier_fixture import (
    CLASS,
    DAMAGED,
    FAILS,
    OUTAGE,
    TierCase,
    alerts,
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
from key_rotation_fixture import write_secret
from migration import in_days
from relay import Response, error, truncated


def flipped(response):
    """Changes the last byte."""
    return response._replace(body=response.body[:-1] + bytes([response.body[-1] ^ 1]))


def shortened(response):
    """Half of the body, as a complete response."""
    half = truncated(response)
    return half._replace(headers=half.headers | {"content-length": len(half.body)})


class Faults(TierCase):
    def test_an_outage_and_a_changed_password(self):
        node, s3 = self.store_with_tier()
        node.announced.extend(OUTAGE)
        s3.create_bucket(Bucket="locked", ObjectLockEnabledForBucket=True)
        put(s3, "a", Bucket="locked")
        put(s3, "deleted")
        bodies = {"a": put(s3, "a")}
        await_tier(node, versions=3, state="healthy")
        self.assertEqual(alerts(node), [])

        self.minio.kill()
        message = self.assert_fails(503, read, s3, "a")
        self.assertIn(CLASS, message)
        self.assertNotIn(str(self.minio.port), message)
        copy = {"Bucket": "data", "Key": "copy", "CopySource": "data/a"}
        self.assertIn(CLASS, self.assert_fails(503, s3.copy_object, **copy))
        self.check_metadata_needs_no_tier(s3)
        bodies["waits"] = put(s3, "waits")
        self.assert_reads(s3, {"waits": bodies["waits"]})
        await_tier(node, state="unavailable", queued=1)
        self.assertIn(CLASS, str(wait("an alert", lambda: alerts(node))))
        self.assertEqual([metric(node, it) for it in ("up", "queued_versions")], [0, 1])
        wait("the log says so", lambda: FAILS in node.log())

        changed = self.minio.key._replace(secret="the-new-secret-of-the-tier")
        self.minio.start(changed)
        wait("the cause is shown", lambda: "SignatureDoesNotMatch" in str(tier(node)["problems"]))
        self.assertIn(CLASS, self.assert_fails(503, read, s3, "a"))
        self.assertRegex(node.coffer("tier", "list"), "(?si)unavailable.*SignatureDoesNotMatch")
        secret = write_secret(self.directory / "secret", changed.secret)
        node.coffer("target", "set", "cold", "--secret-file", secret)
        self.assert_reads(s3, bodies)
        await_tier(node, state="healthy", versions=3, damagedFiles=0)
        self.assertEqual(alerts(node), [])
        self.assertNotIn("secret-of-the-tier", node.log())

    def check_metadata_needs_no_tier(self, s3):
        at, tags = {"Bucket": "locked", "Key": "a"}, [{"Key": "team", "Value": "data"}]
        self.assertEqual(s3.head_object(**at)["StorageClass"], CLASS)
        s3.put_object_tagging(**at, Tagging={"TagSet": tags})
        self.assertEqual(s3.get_object_tagging(**at)["TagSet"], tags)
        retention = {"Mode": "GOVERNANCE", "RetainUntilDate": in_days(1)}
        s3.put_object_retention(**at, Retention=retention)
        self.assertEqual(s3.get_object_retention(**at)["Retention"], retention)
        s3.delete_object(Bucket="data", Key="deleted")
        listed = s3.list_objects_v2(Bucket="data")["Contents"]
        self.assertEqual([(it["Key"], it["StorageClass"]) for it in listed], [("a", CLASS)])

    def test_failed_uploads_free_nothing(self):
        """Each of the four tiers has its own fault, and their server ignores checksums."""
        node, relay = self.node(), self.relay()
        s3 = self.connect(node, relay.url)
        node.announced.append(FAILS)
        node.coffer("target", "set", "cold", "--timeout", "2s")
        faults = {
            "STANDARD_IA": ("PUT", error(507, "XMinioStorageFull"), "XMinioStorageFull"),
            "INTELLIGENT_TIERING": ("GET", shortened, "fewer or other bytes"),
            "ONEZONE_IA": ("GET", flipped, "fewer or other bytes"),
        }
        spoil(relay, "^PUT .*/test ", lambda _: Response(200, {"content-length": 0}, b""))
        for name, (method, change, _) in faults.items():
            spoil(relay, f"^{method} .*/{name}/.*/data/", change)
        with held(relay, f"^PUT .*/{CLASS}/.*/data/"):
            bodies = {}
            for name in *faults, CLASS:
                self.assertIn("wrong checksum", self.create_tier(node, name=name, warnings=True))
                # It is small, because the timeout of an upload grows with its size.
                bodies[name] = put(s3, name, 1000, StorageClass=name)
            for name, (*_, cause) in faults.items():
                shown = await_tier(node, name, state="failing", versions=0, queued=1)
                self.assertIn(cause, str(shown["problems"]))
            self.assertIn("did not respond", str(await_tier(node, state="failing")["problems"]))
            self.assertEqual((tier(node)["versions"], len(alerts(node))), (0, 4))
            self.assert_reads(s3, bodies)
        relay.faults.clear()
        for name in bodies:
            await_tier(node, name, state="healthy", versions=1)
        self.assert_reads(s3, bodies)
        wait("the failed uploads are removed", lambda: len(self.files()) == len(bodies))

    def test_rejected_uploads_are_named_and_hold_up_no_others(self):
        relay = self.relay()
        node, s3 = self.store_with_tier(relay.url)
        node.announced.append(FAILS)
        bodies = {key: os.urandom(1000) for key in ("a", "b-rejected", "c-rejected", "d", "e")}
        etags = {hashlib.md5(it).hexdigest() for key, it in bodies.items() if "rejected" in key}

        def reject(response):
            is_rejected = response.headers.get("etag", "").strip('"') in etags
            return error(413, "EntityTooLarge")(response) if is_rejected else response

        spoil(relay, "^PUT .*/data/", reject)
        for key, body in bodies.items():
            s3.put_object(Bucket="data", Key=key, Body=body, StorageClass=CLASS)
        shown = await_tier(node, state="failing", versions=3, queued=2)
        self.assertRegex(str(shown["problems"]), "2 versions wait.*b-rejected.*EntityTooLarge")
        s3.delete_object(Bucket="data", Key="b-rejected")
        del bodies["b-rejected"]
        relay.faults.clear()
        await_tier(node, state="healthy", versions=4)
        self.assert_reads(s3, bodies)

    def test_reads_never_return_other_bytes(self):
        relay = self.relay()
        node, s3 = self.store_with_tier(relay.url)
        node.announced.extend([*OUTAGE, DAMAGED, "returns other bytes than were stored"])
        spoil(relay, "^GET .*/data/", error(403, "AccessDenied"))
        bodies = {"a": put(s3, "a")}
        shown = await_tier(node, state="failing", versions=0, queued=1)
        self.assertRegex(str(shown["problems"]), "cannot be read.*AccessDenied")
        # MinIO verifies the checksum, so only one byte of the upload is read back.
        lengths = []
        relay.faults = {"^GET .*/data/": [lambda it: (lengths.append(len(it.body)), it)[1]] * 100}
        await_tier(node, state="healthy", versions=1)
        relay.faults.clear()
        self.assertEqual(lengths, [1])
        for change in flipped, truncated, shortened:
            relay.spoil("^GET .*/data/", change)
            self.assert_reads(s3, bodies)
        self.assertEqual(tier(node)["state"], "healthy")

        node.coffer("target", "set", "cold", "--timeout", "1s")
        with held(relay, "^GET .*/data/"):
            self.assertIn(CLASS, self.assert_fails(503, read, s3, "a"))
        node.coffer("target", "set", "cold", "--timeout", "0")

        # The files of the failed attempts may not have been removed yet.
        for key in (keys := self.files()):
            self.minio.s3.put_object(Bucket=self.remote, Key=key, Body=bodies["a"][:-8] + bytes(8))
        self.assertEqual(read(s3, "a", Range="bytes=0-9"), bodies["a"][:10])
        self.assertIn(CLASS, self.assert_fails(500, read, s3, "a", Range="bytes=-1"))
        self.assertRaises(BotoCoreError, read, s3, "a")
        await_tier(node, state="damaged", damagedFiles=1)
        for key in keys:
            self.minio.s3.put_object(Bucket=self.remote, Key=key, Body=bodies["a"])
        node.coffer("scrub")
        await_tier(node, state="healthy", damagedFiles=0)
        self.assert_reads(s3, bodies)

        unchecked = "the scrub could not check"
        node.announced.append(unchecked)
        spoil(relay, "^GET .*%2Fdata%2F", error(403, "AccessDenied"))
        self.assertIn(unchecked, node.coffer("scrub", code=3))


if __name__ == "__main__":
    unittest.main()
