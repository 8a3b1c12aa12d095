"""`coffer site verify`, and the comparison without which a standby is not current."""

import datetime
import json
import shutil
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from rot import rot, sound_body
from sites import Pair, migration, read, wait

KINDS = "onlyHere", "onlyThere", "different"


def tagging(value):
    return {"TagSet": [{"Key": "state", "Value": value}]}


def verify(site, *flags, code=0):
    """The counts of each bucket that differs, and the whole result."""
    printed = site.coffer("site", "verify", "--json", *flags, code=code)
    result, _ = json.JSONDecoder().raw_decode(printed)
    counts = {it["name"]: [it[kind]["count"] for kind in KINDS] for it in result["buckets"]}
    return counts, result


class Verifying(Pair):
    def setUp(self):
        self.create()
        self.first, self.second = self.a.s3(), self.b.s3()
        self.first.create_bucket(Bucket="plain", ObjectOwnership="ObjectWriter")
        self.first.delete_public_access_block(Bucket="plain")
        self.first.create_bucket(Bucket="records", ObjectLockEnabledForBucket=True)

    def put(self, bucket, key, **options):
        """Returns the arguments that name the new version."""
        at = {"Bucket": bucket, "Key": key}
        response = self.first.put_object(**at, Body=key.encode(), **options)
        return at | {"VersionId": response["VersionId"]} if bucket == "records" else at

    def test_equal_sites_show_no_difference_while_clients_write(self):
        a, b, s3 = self.a, self.b, self.first
        a.coffer("kms", "create", "payroll")
        a.node.user("reader", "readonly")
        self.put("plain", "public", ACL="public-read", Tagging="a=1", Metadata={"by": "me"})
        self.put("plain", "private", ACL="bucket-owner-full-control", StorageClass="STANDARD_IA")
        self.put("plain", "named", ServerSideEncryption="aws:kms", SSEKMSKeyId="payroll")
        self.put("plain", "sealed", SSECustomerAlgorithm="AES256", SSECustomerKey="k" * 32)
        self.put("records", "held", ObjectLockLegalHoldStatus="ON")
        s3.delete_object(Bucket="records", Key="held")
        self.pair()
        self.assertEqual(verify(b)[1]["comparedVersions"], 6)
        self.assertIn("only the primary", b.coffer("site", "verify", "--repair", code=1))

        stop = threading.Event()

        def write():
            while not stop.is_set():
                for state in "on", "off":
                    s3.put_object_tagging(Bucket="plain", Key="public", Tagging=tagging(state))
                    self.put("plain", "overwritten")
                    s3.delete_object(**self.put("records", "passing"))

        with ThreadPoolExecutor(1) as pool:
            writer = pool.submit(write)
            try:
                results = [verify(a)[1], verify(b)[1], verify(a, "--repair")[1]]
            finally:
                stop.set()
            writer.result()
        self.assertEqual([it["repairedVersions"] for it in results], [0, 0, 0])
        a.sync()
        self.assertEqual(b.status()["kept"], [])

    def test_both_sites_see_what_a_rehearsal_has_changed(self):
        a, b, s3 = self.a, self.b, self.second
        for key in "deleted", "tagged", "opened", "same":
            self.put("plain", key)
        self.pair()
        wait("the standby knows that it is complete", lambda: b.status()["pair"]["replicatedUntil"])
        b.coffer("site", "rehearse")
        s3.delete_object(Bucket="plain", Key="deleted")
        s3.put_object_tagging(Bucket="plain", Key="tagged", Tagging=tagging("tried"))
        s3.put_object_acl(Bucket="plain", Key="opened", ACL="public-read")
        s3.create_bucket(Bucket="scratch")
        s3.put_object(Bucket="scratch", Key="new", Body=b"1")

        counts, result = verify(a, code=1)
        self.assertEqual(counts, {"plain": [1, 0, 2], "scratch": [0, 1, 0]})
        self.assertEqual(result["buckets"][0]["different"]["examples"], ["opened", "tagged"])
        scratch = {"kind": "bucket", "name": "scratch", "difference": "onlyThere"}
        self.assertEqual(result["settings"], [scratch])
        self.assertEqual(verify(b, code=1)[0], {"plain": [0, 1, 2], "scratch": [1, 0, 0]})
        self.assertIn("does not follow", a.coffer("site", "verify", "--repair", code=1))
        self.assertEqual(read(s3, "scratch", "new"), b"1")

    def test_a_standby_that_was_rolled_back_is_made_equal(self):
        a, b, s3 = self.a, self.b, self.first
        deleted, tagged = self.put("plain", "deleted"), self.put("plain", "tagged", Tagging="a=1")
        closed = self.put("plain", "closed", ACL="public-read")
        released = self.put("records", "released", ObjectLockLegalHoldStatus="ON")
        self.pair()
        drive, snapshot = b.node.drives[0], f"{b.node.folder}/snapshot"
        b.kill()
        shutil.copytree(drive, snapshot)
        b.start()
        s3.delete_object(**deleted)
        s3.delete_object_tagging(**tagged)
        s3.put_object_acl(**closed, ACL="private")
        s3.put_object_legal_hold(**released, LegalHold={"Status": "OFF"})
        self.put("plain", "added")
        # More than a page, and more than are repaired one by one.
        migration.put_many(s3, "records", ["log"] * 1_010, 1)
        a.sync()
        b.kill()
        shutil.rmtree(drive)
        shutil.move(snapshot, drive)
        b.start()
        a.sync()

        self.assert_same("plain", "records")
        self.assertEqual(self.second.get_object_tagging(**tagged)["TagSet"], [])
        self.assertEqual(len(self.second.get_object_acl(**closed)["Grants"]), 1)
        self.assertEqual(self.hold(self.second, released), "OFF")
        self.assertEqual(verify(a)[1]["comparedVersions"], 1_014)

    def test_a_repair_restores_locks_and_lifts_none(self):
        a, b, s3 = self.a, self.b, self.first
        released = self.put("records", "released", ObjectLockLegalHoldStatus="ON")
        held = self.put("records", "held")
        self.pair()
        until = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=1)
        with self.split():
            s3.put_object_legal_hold(**released, LegalHold={"Status": "OFF"})
            s3.put_object_legal_hold(**held, LegalHold={"Status": "ON"})
            self.put(
                "records", "deed", ObjectLockMode="COMPLIANCE", ObjectLockRetainUntilDate=until
            )
        self.rejoin()

        self.assertEqual(verify(b, "--repair", code=1)[0], {"records": [0, 1, 1]})
        self.assertEqual([self.hold(s3, it) for it in (released, held)], ["ON", "ON"])
        self.assertEqual(read(s3, "records", "deed"), b"deed")
        b.kill()
        b.start()
        for site in a, b:
            wait(
                "an alert names it", lambda site=site: "in records" in site.coffer("alert", "list")
            )

    def test_damage_is_a_difference_and_a_repair_loses_no_good_copy(self):
        a, b, s3 = self.a, self.b, self.first
        for key in "at-primary", "at-standby", "at-both":
            s3.put_object(Bucket="plain", Key=key, Body=sound_body(key))
        for key, hold in ("older", "OFF"), ("held", "ON"):
            options = {"Body": sound_body(key), "ObjectLockLegalHoldStatus": hold}
            s3.put_object(Bucket="records", Key=key, **options)
        older = s3.head_object(Bucket="records", Key="older")["VersionId"]
        self.put("records", "older")
        self.pair()
        damaged = (a, ["at-primary", "at-both"]), (b, ["at-standby", "at-both", "older", "held"])
        for site, keys in damaged:
            site.node.stop()
            rot(site, *map(sound_body, keys))
            site.start()
            site.coffer("scrub", code=3)
        a.sync()

        for site in a, b:
            self.assertEqual(verify(site, code=1)[0], {"plain": [0, 0, 3], "records": [0, 0, 2]})
        counts, result = verify(a, "--repair", code=1)
        self.assertEqual(counts, {"plain": [0, 0, 2], "records": [0, 0, 1]})
        self.assertEqual(result["repairedVersions"], 2)
        for key in "at-primary", "at-standby":
            self.assertEqual(read(self.second, "plain", key), sound_body(key))
        self.assertEqual(read(self.second, "records", "older", VersionId=older), sound_body("older"))
        self.assert_same("plain", "records")

    @staticmethod
    def hold(s3, version):
        return s3.get_object_legal_hold(**version)["LegalHold"]["Status"]


if __name__ == "__main__":
    unittest.main()
