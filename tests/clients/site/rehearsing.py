"""A rehearsal: applications write to the standby, and nothing of that lasts or leaves it."""

import json
import unittest

from sites import SECOND_ROOT, Pair, Site, delivery, is_revoked, migration, read, wait

BUCKETS = ("plain", "history", "locked")
PACKAGE = "/r/files/tool/{}/file.bin"


def state(site):
    """All buckets, and every version of the test's own with its bytes and attributes."""
    s3 = site.s3()
    found = {"buckets": [it["Name"] for it in s3.list_buckets()["Buckets"]]}
    for bucket in BUCKETS:
        found[bucket] = [
            (row, row[2] and migration.described(s3, Bucket=bucket, Key=row[0], VersionId=row[1]))
            for row in migration.versions(s3, bucket)
        ]
    return found


def package(site, method, version, body=b""):
    return site.node.ask(method, PACKAGE.format(version), body, key=site.root)


def publish(site, bucket):
    s3, public = site.s3(), {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject"}
    policy = {"Statement": public | {"Resource": f"arn:aws:s3:::{bucket}/*"}}
    s3.delete_public_access_block(Bucket=bucket)
    s3.put_bucket_policy(Bucket=bucket, Policy=json.dumps(policy))


def anonymous(site, path):
    """The status of a GET without credentials."""
    return site.node.ask("GET", path, key=None).status


class Rehearsal(Pair):
    STANDBY_NODES = 1

    def setUp(self):
        a, b = self.a, self.b = Site(self), Site(self, SECOND_ROOT, self.STANDBY_NODES)
        self.announce("rehearsing", "standby site")
        a.add_target("second", b)
        s3, self.hook = a.s3(), delivery.Hook(self, a.node)
        for bucket in BUCKETS:
            s3.create_bucket(Bucket=bucket, ObjectLockEnabledForBucket=bucket == "locked")
        migration.set_versioning(s3, "history")
        for bucket in BUCKETS:
            for key in "overwritten", "deleted", "changed":
                s3.put_object(Bucket=bucket, Key=key, Body=b"real")
        delivery.notify(s3, "plain", self.hook.rule())
        a.coffer("registry", "create", "files", "--format", "files")
        package(a, "PUT", "1.0.0", b"real").expect(200, 201)
        self.reader = a.node.user("reader", "readonly")
        self.pair()
        self.before = state(b)
        b.rehearse()
        self.write_everything()

    def write_everything(self):
        s3 = self.b.s3()
        retained = {"Mode": "COMPLIANCE", "RetainUntilDate": migration.in_days(3)}
        lock = {f"ObjectLock{name}": value for name, value in retained.items()}
        for bucket in BUCKETS:
            first = s3.head_object(Bucket=bucket, Key="deleted").get("VersionId", "null")
            s3.delete_object(Bucket=bucket, Key="deleted")
            s3.delete_object(Bucket=bucket, Key="deleted", VersionId=first)
            s3.put_object(Bucket=bucket, Key="overwritten", Body=b"rehearsed")
            s3.copy_object(Bucket=bucket, Key="copy", CopySource=f"{bucket}/changed")
            delivery.tag(s3, bucket, "changed", "rehearsed")
        s3.put_object_retention(Bucket="locked", Key="changed", Retention=retained)
        s3.put_object_legal_hold(Bucket="locked", Key="changed", LegalHold={"Status": "ON"})
        s3.put_object(Bucket="locked", Key="deed", Body=b"rehearsed", **lock)
        migration.put_parts(s3, "plain", "parts")
        s3.create_multipart_upload(Bucket="plain", Key="unfinished")
        s3.create_bucket(Bucket="new", ObjectLockEnabledForBucket=True)
        s3.put_object(Bucket="new", Key="deed", Body=b"rehearsed", **lock)
        package(self.b, "PUT", "2.0.0", b"rehearsed").expect(200, 201)

    def write_at_primary(self):
        self.a.s3().put_object(Bucket="plain", Key="meanwhile", Body=b"real")

    def assert_discarded(self, primary, expected):
        """Once `primary` has sent everything, both sites have `expected`, and no more."""
        primary.sync()
        for site in self.a, self.b:
            self.assertEqual(state(site), expected)
            self.assertNotIn("Uploads", site.s3().list_multipart_uploads(Bucket="plain"))
            self.assertEqual(package(site, "GET", "1.0.0").body, b"real")
            package(site, "GET", "2.0.0").expect(404)
        primary.coffer("site", "verify")
        primary.s3().put_object(Bucket="plain", Key="last", Body=b"real")
        wait("the primary notifies", lambda: "last" in self.hook.names())
        self.assertLessEqual(set(self.hook.names()), {"meanwhile", "last"})

    def restart_and_end(self):
        a, b, rehearsed = self.a, self.b, state(self.b)
        self.write_at_primary()
        expected = state(a)
        b.kill()
        b.start()
        b.becomes("rehearsing")
        self.assertEqual(state(b), rehearsed)
        self.assertIn("new (new)", b.coffer("site", "rehearse", "--end", code=None))
        self.assertEqual(read(b.s3(), "plain", "overwritten"), b"rehearsed")
        b.coffer("site", "rehearse", "--end", "--yes")
        self.assert_read_only(b, a, "plain")
        self.assert_discarded(a, expected)


class OneServer(Rehearsal):
    def test_it_outlasts_a_restart_and_its_end_discards_everything(self):
        self.restart_and_end()

    def test_the_primary_alerts_and_stays_in_charge_of_what_cannot_be_undone(self):
        a, b, s3 = self.a, self.b, self.b.s3()
        wait("the primary alerts", lambda: "not safe" in str(a.alerts()))
        a.coffer("site", "status", "--wait", "--timeout", "1s", code=None)
        self.assertFalse(is_revoked(b, self.reader))
        a.coffer("key", "delete", self.reader.access, "--yes")
        wait("the revocation arrives", lambda: is_revoked(b, self.reader))

        self.assertIn("rehearsing", b.coffer("user", "create", "anna", code=None))
        self.assertIn("rehearse --end", b.coffer("site", "unpair", "--yes", code=None))
        suspend = {"Bucket": "history", "VersioningConfiguration": {"Status": "Suspended"}}
        self.assertEqual(migration.outcome(s3.put_bucket_versioning, **suspend), "AccessDenied")
        b.coffer("site", "rehearse", "--end", "--yes")
        a.sync()
        wait("the alert ends", lambda: "not safe" not in str(a.alerts()))

    def test_an_import_is_rejected(self):
        a, b, source = self.a, self.b, Site(self)
        source.s3().create_bucket(Bucket="plain")
        source.s3().put_object(Bucket="plain", Key="imported", Body=b"1")
        a.add_target("old", source)
        wait("the target arrives", lambda: b.manage("GET", "targets/old").status == 200)
        self.assertIn("rehears", b.coffer("import", "s3", "old", "plain", code=None))
        self.assertEqual(read(b.s3(), "plain", "imported"), "NoSuchKey")

    def test_a_planned_promotion_discards_it_and_loses_nothing(self):
        a, b = self.a, self.b
        self.write_at_primary()
        expected = state(a)
        b.manage("POST", "site/promote", {}).expect(409)
        self.assertIn("new (new)", b.coffer("site", "promote", code=None))
        self.assertEqual(b.role(), "rehearsing")
        b.coffer("site", "promote", "--yes")
        self.assert_discarded(b, expected)

    def test_a_forced_promotion_discards_it(self):
        a, b = self.a, self.b
        a.kill()
        b.manage("POST", "site/promote", {"force": True}).expect(409)
        self.assertIn("new (new)", b.coffer("site", "promote", "--force", "--yes", warnings=True))
        self.assertEqual(state(b), self.before)
        a.start()
        self.assert_discarded(b, self.before)


class ThreeNodes(Rehearsal):
    STANDBY_NODES = 3

    def test_it_outlasts_a_restart_and_its_end_discards_everything(self):
        self.restart_and_end()


class PublicAccess(Pair):
    def setUp(self):
        self.create()
        self.announce("rehearsing", "standby site")
        self.s3 = self.a.s3()
        for bucket in "site", "open":
            self.s3.create_bucket(Bucket=bucket)
            self.s3.put_object(Bucket=bucket, Key="file", Body=b"1")
        publish(self.a, "open")

    def open_after_deletions(self):
        """Returns the paths of what the primary has deleted, once the standby has heard of it."""
        a, b, secret = self.a, self.b, PACKAGE.format("1.0.0")
        a.coffer("registry", "create", "files", "--format", "files")
        package(a, "PUT", "1.0.0", b"secret").expect(200, 201)
        self.pair()
        b.rehearse()
        self.s3.delete_object(Bucket="site", Key="file")
        a.node.ask("DELETE", "/r/files/tool/1.0.0").expect(200, 204)
        publish(a, "site")
        a.coffer("registry", "set", "files", "--public=true", warnings=True)
        self.s3.delete_bucket_policy(Bucket="open")
        wait("the revocation arrives", lambda: anonymous(b, "/open/file") == 403)
        return "/site/file", secret

    def assert_hidden(self, paths):
        self.assertNotIn(200, [anonymous(self.b, path) for path in paths])

    def test_wider_rules_never_reach_a_rehearsal(self):
        paths = self.open_after_deletions()
        self.assert_hidden(paths)
        self.a.kill()
        self.b.coffer("site", "promote", "--force", "--yes", warnings=True)
        self.assert_hidden(paths)

    def test_wider_rules_arrive_after_the_backlog(self):
        a, b, paths = self.a, self.b, self.open_after_deletions()
        self.s3.put_object(Bucket="site", Key="page", Body=b"1")
        b.coffer("site", "rehearse", "--end", "--yes")
        a.sync()
        self.assertEqual(anonymous(b, "/site/page"), 200)
        self.assert_hidden(paths)
        a.coffer("site", "verify")

    def test_wider_rules_wait_for_a_deletion_that_an_outage_has_delayed(self):
        a, b = self.a, self.b
        self.pair()
        b.kill()
        for number in range(100):
            self.s3.put_object(Bucket="site", Key=f"page-{number}", Body=b"1")
        self.s3.delete_object(Bucket="site", Key="file")
        publish(a, "site")
        b.start()

        def is_open():
            found = anonymous(b, "/site/page-0") == 200
            self.assert_hidden(["/site/file"])
            return found

        wait("the bucket is public", is_open, 90)
        a.sync()

    def test_a_bucket_that_the_primary_deletes_is_closed(self):
        a, b = self.a, self.b
        self.pair()
        b.rehearse()
        self.assertEqual(anonymous(b, "/open/file"), 200)
        self.s3.delete_object(Bucket="open", Key="file")
        self.s3.delete_bucket(Bucket="open")
        wait("it is closed", lambda: anonymous(b, "/open/file") == 403)
        a.kill()
        b.coffer("site", "promote", "--force", "--yes", warnings=True)
        self.assertEqual((anonymous(b, "/open/file"), read(b.s3(), "open", "file")), (403, b"1"))

    def test_the_end_closes_a_kept_bucket_again(self):
        a, b = self.a, self.b
        self.pair()
        with self.split():
            self.s3.put_object(Bucket="site", Key="unsent", Body=b"1")
        self.rejoin()
        line = next(it for it in a.kept_lines() if "keptAs" in it)
        path = f"/{line['in']}/{line['keptAs']}"
        a.rehearse()
        publish(a, line["in"])
        self.assertEqual(anonymous(a, path), 200)
        a.coffer("site", "rehearse", "--end", "--yes")
        b.sync()
        self.assertEqual(anonymous(a, path), 403)


if __name__ == "__main__":
    unittest.main()
