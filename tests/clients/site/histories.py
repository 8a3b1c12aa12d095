"""Sites whose histories differ: snapshots of either one, and two sites that both were primaries."""

import unittest

from sites import Pair, Snapshot, contents, cut, is_revoked, migration, read, wait

CONFLICT = ("critical", "site:conflict")
KMS = {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "payroll"}
NEWER = {"shared": b"1", "secret": b"salaries"}


def put(site, key, body=b"1", **options):
    site.s3().put_object(Bucket="data", Key=key, Body=body, **options)


def force(site):
    site.coffer("site", "promote", "--force", "--yes")


def start_from(site, snapshot):
    site.kill()
    snapshot.swap()
    site.start()


class Histories(Pair):
    def setUp(self):
        self.create()
        self.announce("have diverged", "standby site")
        self.a.s3().create_bucket(Bucket="data")
        put(self.a, "shared")
        self.leaked = self.a.node.user("leaked", "readonly")
        self.pair_through_links()

    def assert_conflict(self):
        for site in self.a, self.b:
            wait("it raises a critical alert", lambda site=site: CONFLICT in site.alerts())
            self.assertIn("diverged", site.coffer("site", "status", "--wait", code=None))

    def assert_revoked(self):
        for site in self.a, self.b:
            wait("the key ends", lambda site=site: is_revoked(site, self.leaked))

    def assert_follows(self, primary, standby, objects):
        standby.becomes("standby")
        primary.sync()
        self.assertEqual([contents(it, "data") for it in (primary, standby)], [objects] * 2)
        primary.coffer("site", "verify")
        for site in primary, standby:
            wait("the alert ends", lambda site=site: CONFLICT not in site.alerts())

    def resolve(self, winner, loser, objects):
        wait("it knows", lambda: (winner.status()["pair"]["conflict"] or {}).get("id"))
        winner.coffer("site", "resolve", "--yes")
        self.assert_follows(winner, loser, objects)


class RolledBackPrimary(Histories):
    def go_on_after_snapshot(self, is_cold):
        a = self.a
        if is_cold:
            a.node.stop()
        snapshot = Snapshot(a.cluster.nodes)
        if is_cold:
            a.start()
        a.s3().create_bucket(Bucket="evidence", ObjectLockEnabledForBucket=True)
        a.s3().put_object(Bucket="evidence", Key="held", Body=b"2", ObjectLockLegalHoldStatus="ON")
        self.b.cluster.announce("has not arrived yet")
        a.coffer("kms", "create", "payroll")
        put(a, "secret", b"salaries", **KMS)
        a.coffer("key", "delete", self.leaked.access, "--yes")
        a.sync()
        return snapshot

    def assert_standby_is_intact(self):
        self.assert_conflict()
        self.assert_revoked()
        self.assertEqual(contents(self.b, "data"), NEWER)
        self.assertEqual(read(self.b.s3(), "evidence", "held"), b"2")

    def test_a_cold_copy_accepts_no_write_and_the_standby_wins(self):
        a, b = self.a, self.b
        start_from(a, self.go_on_after_snapshot(is_cold=True))
        self.assertEqual(a.role(), "diverged")
        rejected = migration.outcome(a.s3().put_object, Bucket="data", Key="new", Body=b"1")
        self.assertEqual(rejected, "AccessDenied")
        self.assert_standby_is_intact()
        self.assertIn("site resolve", b.coffer("site", "promote", code=None))
        self.resolve(b, a, NEWER)

    def test_a_copy_of_a_running_primary_waits_until_the_right_disk_returns(self):
        a, snapshot = self.a, self.go_on_after_snapshot(is_cold=False)
        start_from(a, snapshot)
        self.assert_standby_is_intact()
        start_from(a, snapshot)
        put(a, "later")
        self.assert_follows(a, self.b, NEWER | {"later": b"1"})
        self.assertEqual(self.b.status()["kept"], [])

    def test_of_two_standbys_only_the_newer_one_is_promoted(self):
        a, b = self.a, self.b
        self.announce("neither site is the primary")
        snapshot = Snapshot(b.cluster.nodes)
        b.coffer("site", "promote")
        put(b, "later")
        b.sync()
        start_from(b, snapshot)
        newer = a.status()["pair"]["this"]["url"]
        wait("the alert names it", lambda: f"promote {newer}" in str(b.alerts()))
        self.assertIn("has newer data", b.coffer("site", "promote", "--force", "--yes", code=None))
        force(a)
        self.assert_follows(a, b, {"shared": b"1", "later": b"1"})

    def test_many_writes_before_the_contact_do_not_hide_it_and_the_primary_wins(self):
        a, b, snapshot = self.a, self.b, self.go_on_after_snapshot(is_cold=False)
        with cut(self.to_a, self.to_b):
            start_from(a, snapshot)
            migration.put_many(a.s3(), "data", map(str, range(60)), 10)
        objects = contents(a, "data")
        self.assert_standby_is_intact()
        a.coffer("site", "resolve", "--yes")
        b.becomes("standby")
        a.sync()
        self.assertEqual([contents(it, "data") for it in (a, b)], [objects] * 2)
        self.assertEqual(b.kept()["data", "secret"], b"salaries")
        self.assertIn(b"2", [read(b.s3(), "evidence", "held"), b.kept().get(("evidence", "held"))])
        self.assert_revoked()


class RolledBackStandby(Histories):
    def test_it_catches_up_with_writes_deletions_and_revocations(self):
        a, b = self.a, self.b
        put(a, "deleted")
        a.sync()
        snapshot = Snapshot(b.cluster.nodes)
        put(a, "shared", b"2")
        put(a, "new")
        a.s3().delete_object(Bucket="data", Key="deleted")
        a.coffer("key", "delete", self.leaked.access, "--yes")
        a.sync()
        start_from(b, snapshot)
        self.assert_follows(a, b, {"shared": b"2", "new": b"1"})
        self.assertTrue(is_revoked(b, self.leaked))
        b.coffer("site", "promote", "--timeout", "60s")


class TwoPrimaries(Histories):
    def outlive_the_promoted_site(self, is_restarted):
        a, b = self.a, self.b
        a.kill()
        force(b)
        put(b, "at-b")
        b.kill()
        a.start()
        put(a, "order")
        a.coffer("key", "delete", self.leaked.access, "--yes")
        if is_restarted:
            a.kill()
            a.start()
        b.start()
        self.assert_conflict()
        self.assertEqual((a.role(), b.role()), ("primary", "diverged"))
        put(a, "later")
        self.assert_revoked()
        self.resolve(a, b, dict.fromkeys(["shared", "order", "later"], b"1"))
        self.assertEqual(b.kept(), {("data", "at-b"): b"1"})

    def test_a_site_in_use_does_not_step_down_to_one_that_was_dead(self):
        self.outlive_the_promoted_site(is_restarted=False)

    def test_nor_if_it_was_restarted_just_before(self):
        self.outlive_the_promoted_site(is_restarted=True)

    def test_both_are_in_use_and_the_promoted_one_wins(self):
        a, b = self.a, self.b
        with cut(self.to_a, self.to_b):
            force(b)
            put(b, "shared", b"at b")
            put(a, "shared", b"at a")
            put(a, "only-at-a")
            a.coffer("key", "delete", self.leaked.access, "--yes")
        self.assert_conflict()
        self.assertIn("only-at-a", b.coffer("site", "resolve", code=None))
        self.assertEqual(read(a.s3(), "data", "shared"), b"at a")
        self.resolve(b, a, {"shared": b"at b"})
        self.assertEqual(a.kept(), {("data", "shared"): b"at a", ("data", "only-at-a"): b"1"})
        self.assert_revoked()

    def test_both_are_forced_and_a_stale_conflict_is_not_resolved(self):
        a, b = self.a, self.b
        b.manage("POST", "site/resolve", {"conflict": "0-0000000000000000"}).expect(409)
        with cut(self.to_a, self.to_b):
            force(b)
            put(b, "at-b")
            put(a, "at-a")
        self.assert_conflict()
        a.becomes("diverged")
        stale = b.status()["pair"]["conflict"]["id"]
        with cut(self.to_a, self.to_b):
            force(a)
            put(a, "forced")
            put(b, "later")
        wait(
            "it sees that", lambda: (b.status()["pair"]["conflict"] or {}).get("id", stale) != stale
        )
        rejected = b.manage("POST", "site/resolve", {"conflict": stale}).expect(409)
        self.assertIn(b"has changed since", rejected.body)
        self.assertEqual(contents(b, "data"), dict.fromkeys(["shared", "at-b", "later"], b"1"))
        self.resolve(a, b, dict.fromkeys(["shared", "at-a", "forced"], b"1"))
        self.assertEqual(set(b.kept()), {("data", "at-b"), ("data", "later")})


class LostPrimary(Histories):
    def test_the_standby_raises_a_critical_alert(self):
        """It waits for 30 seconds, so that a restart raises none."""
        lost = ("critical", "site:primary")
        self.announce("cannot be reached")
        self.a.kill()
        self.assertNotIn(lost, self.b.alerts())
        wait("it alerts", lambda: lost in self.b.alerts(), 90)
        self.a.start()
        wait("the alert ends", lambda: lost not in self.b.alerts())


if __name__ == "__main__":
    unittest.main()
