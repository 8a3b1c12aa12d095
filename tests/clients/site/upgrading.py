"""The upgrade of a pair and its rollbacks, as docs/operations/upgrade.md describes them.

`PREVIOUS_COFFER` names a build of the previous release, 9a1d7471.
"""

import os
import unittest

from sites import COFFER, SECOND_ROOT, Key, Pair, Site, Snapshot, contents, is_revoked

PREVIOUS = os.environ["PREVIOUS_COFFER"]


class OldSite(Site):
    """It begins with the previous release."""

    def __init__(self, test, **options):
        super().__init__(test, binary=PREVIOUS, **options)
        self.cluster.announce("upgraded the drive")
        self.copy = None

    def user(self, name):
        self.manage("POST", "users", {"name": name, "policies": ["readonly"]}).expect(201)
        made = self.manage("POST", "access-keys", {"user": name}).expect(201).json()
        return Key(made["accessKey"], made["secretKey"])

    def upgrade(self):
        self.node.stop()
        self.copy, self.node.binary = Snapshot([self.node]), COFFER
        self.start()

    def put_copy_back(self):
        self.node.stop()
        self.copy.swap()
        self.node.binary = PREVIOUS


class Upgrading(Pair):
    def setUp(self):
        """Upgrades the standby, and switches to it."""
        a, b = self.a, self.b = OldSite(self), OldSite(self, root=SECOND_ROOT)
        a.add_target("second", b)
        a.s3().create_bucket(Bucket="data")
        self.objects, self.revoked = {}, []
        self.pair()
        self.assert_follows(a, b, "before")
        b.upgrade()
        self.assert_follows(a, b, "old-to-new")
        b.coffer("site", "promote")
        self.assert_follows(b, a, "new-to-old")

    def assert_follows(self, primary, standby, name):
        """A write, a deletion and a revocation arrive, and all earlier ones hold."""
        s3, key = primary.s3(), primary.user(name)
        for it in name, "deleted":
            s3.put_object(Bucket="data", Key=it, Body=name.encode())
        primary.sync()
        self.assertFalse(is_revoked(standby, key))
        s3.delete_object(Bucket="data", Key="deleted")
        primary.coffer("key", "delete", key.access, "--yes")
        primary.sync()
        self.objects[name] = name.encode()
        self.revoked.append(key)
        for site in primary, standby:
            self.assertEqual(contents(site, "data"), self.objects)
            self.assertTrue(all(is_revoked(site, it) for it in self.revoked))
        self.assert_read_only(standby, primary, "data")

    def switch_back(self):
        self.b.sync()
        self.a.coffer("site", "promote")
        self.a.sync()

    def test_both_sites_are_upgraded(self):
        a, b = self.a, self.b
        a.upgrade()
        self.assert_follows(b, a, "new-to-new")
        b.coffer("site", "verify")
        self.switch_back()
        self.assert_follows(a, b, "switched-back")
        a.coffer("site", "verify")

    def test_the_upgraded_site_is_replaced_by_an_empty_one(self):
        a = self.a
        self.switch_back()
        self.b.node.stop()
        a.coffer("site", "unpair", "--yes")
        empty = OldSite(self, root=SECOND_ROOT)
        a.add_target("empty", empty)
        a.coffer("site", "pair", "empty", "--allow-plaintext")
        self.assert_follows(a, empty, "rolled-back")

    def test_the_upgraded_site_goes_back_to_its_copy(self):
        a, b = self.a, self.b
        self.switch_back()
        a.s3().delete_object(Bucket="data", Key="before")
        a.sync()
        b.put_copy_back()
        b.start()
        a.coffer("site", "pair", "second", "--allow-plaintext")
        a.sync()
        # The previous release does not look for what only its standby has.
        self.assertEqual(contents(b, "data"), self.objects)
        a.s3().put_object(Bucket="data", Key="before", Body=b"before")
        self.assert_follows(a, b, "rolled-back")
        # The primary takes the first request for one that it has seen already.
        b.coffer("site", "promote", "--timeout", "2s", code=None)
        b.coffer("site", "promote", "--timeout", "60s")
        self.assert_follows(b, a, "switched")

    def test_both_sites_go_back_to_their_copies(self):
        a, b = self.a, self.b
        a.upgrade()
        b.s3().put_object(Bucket="data", Key="after-both-copies", Body=b"1")
        b.sync()
        for site in a, b:
            site.put_copy_back()
        for site in a, b:
            site.start()
        self.assertEqual((a.role(), b.role()), ("standby", "standby"))
        a.coffer("site", "promote", "--force", "--yes")
        self.assert_follows(a, b, "rolled-back")


if __name__ == "__main__":
    unittest.main()
