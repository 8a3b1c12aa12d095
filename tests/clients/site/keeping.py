"""Following spares locked versions and their keys, and `coffer site put-back` returns changes."""

import copy
import json
import unittest

from same_server import account, restart
from sites import Key, Pair, Site, Snapshot, is_revoked, migration, read, wait

CUSTOMER = {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": "k" * 32}
KMS = {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "payroll"}
HELD = {"ObjectLockLegalHoldStatus": "ON"}
TAGS = [{"Key": "state", "Value": "paid"}]
TEAM = Key("team-key", "the-secret-of-the-team")
CHANGES = "versions", "deletions", "attributes", "settings"


def put_back(site, *flags):
    return json.loads(site.coffer("site", "put-back", "--json", *flags))


def left(report):
    return "\n".join(it["subject"] for it in report["items"] if it["outcome"] == "left")


def counts(report):
    return {name: report[name] for name in CHANGES}


def package(site, method, repository, version, body=b""):
    return site.node.ask(method, f"/r/{repository}/tool/{version}/file.bin", body, key=site.root)


class Keeping(Pair):
    def setUp(self):
        self.create()
        self.old, self.new = self.a.s3(), self.b.s3()
        self.old.create_bucket(Bucket="plain", ObjectOwnership="ObjectWriter")
        self.old.delete_public_access_block(Bucket="plain")
        self.old.create_bucket(Bucket="records", ObjectLockEnabledForBucket=True)
        self.pair()

    def test_locked_versions_and_their_keys_outlast_following(self):
        a, b, old, new = self.a, self.b, self.old, self.new
        with self.split():
            a.coffer("kms", "create", "payroll")
            old.create_bucket(Bucket="vault", ObjectLockEnabledForBucket=True)
            for bucket in "records", "vault":
                old.put_object(Bucket=bucket, Key="held", Body=b"evidence", **HELD, **KMS)
            old.put_object(Bucket="vault", Key="free", Body=b"1")
        self.rejoin()
        lines = a.kept_lines()
        a.kill()
        b.coffer("kms", "create", "another")
        self.rejoin()
        for bucket in "records", "vault":
            self.assertEqual(read(old, bucket, "held"), b"evidence")
        self.assertEqual(read(old, "vault", "free"), "NoSuchKey")
        self.assertCountEqual(a.kept_lines(), lines)

        self.assertEqual(left(put_back(b, "--yes")), "")
        b.sync()
        self.assert_same("records", "vault")
        held = new.head_object(Bucket="vault", Key="held")
        self.assertEqual(held["ObjectLockLegalHoldStatus"], "ON")
        self.assertIn("payroll", held["SSEKMSKeyId"])
        b.coffer("site", "verify")

    def test_changes_return_once_and_overwrite_nothing(self):
        a, b, old, new = self.a, self.b, self.old, self.new
        for key in "both", "overwritten", "deleted", "rewritten", "tagged", "opened", "republished":
            old.put_object(Bucket="plain", Key=key, Body=b"shared")
        old.put_object(Bucket="plain", Key="closed", Body=b"shared", ACL="public-read")
        old.put_object(Bucket="records", Key="both", Body=b"shared")
        large = {"Bucket": "plain", "Key": "large"}
        with self.split():
            for bucket, key in ("plain", "both"), ("plain", "overwritten"), ("records", "both"):
                old.put_object(Bucket=bucket, Key=key, Body=b"at a")
            old.put_object(Bucket="plain", Key="sealed", Body=b"at a", **CUSTOMER)
            migration.put_parts(old, "plain", "large", Metadata={"a": "b"}, Tagging="c=d")
            described = migration.described(old, **large)
            for key in "deleted", "rewritten":
                old.delete_object(Bucket="plain", Key=key)
            old.put_object_tagging(Bucket="plain", Key="tagged", Tagging={"TagSet": TAGS})
            old.put_object_acl(Bucket="plain", Key="opened", ACL="public-read")
            old.put_object_acl(Bucket="plain", Key="closed", ACL="private")
            old.put_object(Bucket="plain", Key="republished", Body=b"at a", ACL="public-read")
            reader = a.node.user("unsent", "readonly")
        for bucket, key in ("plain", "both"), ("plain", "rewritten"), ("records", "both"):
            new.put_object(Bucket=bucket, Key=key, Body=b"at b")
        self.rejoin()

        self.assertIn("at the primary", a.coffer("site", "put-back", "--yes", code=None))
        self.assertIn("--yes", b.coffer("site", "put-back", code=None))
        preview = put_back(b, "--dry-run")
        self.assertEqual(read(new, "plain", "deleted"), b"shared")
        done = put_back(b, "--yes")
        self.assertEqual(counts(done), counts(preview))
        self.assertEqual((done["versions"], done["deletions"], done["attributes"]), (4, 1, 1))
        self.assertIn("plain/both", left(done))
        keys = "both", "rewritten", "overwritten", "deleted"
        bodies = [read(b.s3(reader), "plain", key) for key in keys]
        self.assertEqual(bodies, [b"at b", b"at b", b"at a", "NoSuchKey"])
        self.assertEqual(read(new, "plain", "sealed", **CUSTOMER), b"at a")
        self.assertEqual(migration.described(new, **large), described)
        self.assertEqual(new.get_object_tagging(Bucket="plain", Key="tagged")["TagSet"], TAGS)
        for key in "opened", "republished", "closed":
            self.assertEqual(len(new.get_object_acl(Bucket="plain", Key=key)["Grants"]), 1)
            self.assertEqual(f"plain/{key}" in left(done), key != "closed")
        ids = [it[1] for it in migration.versions(new, "records")]
        history = [read(new, "records", "both", VersionId=it) for it in ids]
        self.assertEqual(history, [b"at b", b"at a", b"shared"])

        new.delete_object(**large)
        self.assertEqual(counts(put_back(b, "--yes")), dict.fromkeys(CHANGES, 0))
        b.sync()
        self.assert_same("plain", "records")
        b.coffer("site", "put-back", "--discard", "--yes")
        self.assertEqual(a.status()["kept"], [])

    def test_what_the_winner_deleted_stays_deleted_after_a_switch_back(self):
        a, b, old, new = self.a, self.b, self.old, self.new
        a.node.user("dismissed", "readonly")
        old.create_bucket(Bucket="closed")
        deny = {"Effect": "Deny", "Principal": "*", "Action": "s3:DeleteObject"}
        policy = {"Statement": [deny | {"Resource": "arn:aws:s3:::unsent/*"}]}
        with self.split():
            key, hired = a.node.key(user="dismissed"), a.node.user("hired", "readonly")
            old.create_bucket(Bucket="unsent")
            old.put_bucket_policy(Bucket="unsent", Policy=json.dumps(policy))
            for bucket in "closed", "unsent":
                old.put_object(Bucket=bucket, Key="key", Body=b"at a")
        b.coffer("user", "delete", "dismissed", "--yes")
        new.delete_bucket(Bucket="closed")
        self.rejoin()
        name = a.status()["kept"][0]["name"]
        self.assertEqual(migration.outcome(new.create_bucket, Bucket=name), "BucketAlreadyExists")
        a.coffer("site", "promote")
        a.sync()

        self.assertIn("closed/key", left(put_back(a, "--yes")))
        self.assertEqual(read(old, "closed", "key"), "NoSuchBucket")
        self.assertEqual(read(a.s3(key), "unsent", "key"), "InvalidAccessKeyId")
        self.assertEqual(read(a.s3(hired), "unsent", "key"), b"at a")
        self.assertEqual(json.loads(old.get_bucket_policy(Bucket="unsent")["Policy"]), policy)
        a.coffer("site", "put-back", "--discard", "--yes")
        wait("neither site has a kept bucket", lambda: not a.status()["kept"] + b.status()["kept"])

    def test_the_changes_of_a_repository_return_together_or_not_at_all(self):
        a, b = self.a, self.b
        for name in "published", "withdrawn", "quiet":
            a.coffer("registry", "create", name, "--format", "files")
            package(a, "PUT", name, "1.0.0", b"shared").expect(200, 201)
        with self.split():
            for name in "published", "quiet":
                package(a, "PUT", name, "2.0.0", b"at a").expect(200, 201)
            a.node.ask("DELETE", "/r/withdrawn/tool/1.0.0", b"", key=a.root).expect(200, 204)
        for name in "published", "withdrawn":
            package(b, "PUT", name, "3.0.0", b"at b").expect(200, 201)
        self.rejoin()

        preview, done = put_back(b, "--dry-run"), put_back(b, "--yes")
        self.assertEqual((counts(done), left(done)), (counts(preview), left(preview)))
        self.assertIn("publish it again", str(done["items"]))
        self.assertEqual(counts(put_back(b, "--yes")), dict.fromkeys(CHANGES, 0))
        self.assertEqual(package(b, "GET", "quiet", "2.0.0").body, b"at a")
        self.assertEqual(package(b, "GET", "withdrawn", "1.0.0").body, b"shared")
        package(b, "GET", "published", "2.0.0").expect(404)
        package(b, "PUT", "published", "2.0.0", b"again").expect(200, 201)

    def test_nobody_gets_the_rights_of_something_else_with_the_same_name(self):
        a, b, old, new = self.a, self.b, self.old, self.new
        with self.split():
            for bucket in "twice", "unsent":
                old.create_bucket(Bucket=bucket)
            old.put_object(Bucket="unsent", Key="key", Body=b"at a")
            a.coffer("group", "create", "ops", "--policy", "readonly")
            a.coffer("user", "create", "member", "--group", "ops")
            a.coffer("policy", "create", "app", "--read", "plain")
            a.coffer("user", "create", "attached", "--policy", "app")
            for user, bucket in ("granted", "twice"), ("namesake", "plain"), ("fine", "unsent"):
                a.coffer("user", "create", user, "--read", bucket)
            keys = {it: a.node.key(user=it) for it in ("member", "attached", "granted", "fine")}
        new.create_bucket(Bucket="twice")
        b.coffer("user", "create", "namesake")
        made = b.manage("POST", "access-keys", {"user": "namesake"}).expect(201).json()
        namesake = b.s3(Key(made["accessKey"], made["secretKey"]))
        b.coffer("group", "create", "ops", "--policy", "administrator")
        self.rejoin()
        b.coffer("policy", "create", "app", "--write", "records")

        for flag in "--dry-run", "--yes", "--yes":
            omitted = left(put_back(b, flag)).splitlines()
            self.assertNotIn("user fine", omitted)
            for user in "member", "attached", "granted":
                self.assertIn(f"user {user}", omitted)
                self.assertIn(f"access_key {keys[user].access} of user {user}", omitted)
        bodies = [read(b.s3(key), "unsent", "key") for key in keys.values()]
        self.assertEqual(bodies, ["InvalidAccessKeyId"] * 3 + [b"at a"])
        listing = migration.outcome(namesake.list_objects_v2, Bucket="plain")
        self.assertEqual(listing, "AccessDenied")

    def lose_the_winner(self):
        """`a` rejoins, and is forced. Returns a key that only it had, and a revoked one."""
        a, b = self.a, self.b
        revoked = a.node.user("dismissed", "readonly")
        with self.split():
            self.old.create_bucket(Bucket="unsent")
            self.old.put_object(Bucket="unsent", Key="key", Body=b"at a")
            key = a.node.user("unsent", "readonly")
        b.coffer("user", "delete", "dismissed", "--yes")
        a.start()
        a.becomes("standby")
        self.assertIn("user unsent", b.coffer("site", "put-back", "--dry-run"))
        b.sync()
        b.kill()
        a.coffer("site", "promote", "--force", "--yes")
        return key, revoked

    def assert_put_back_and_discarded(self, key, revoked, code=0):
        a = self.a
        output = a.coffer("site", "put-back", "--yes", code=code)
        self.assertEqual("not asked" in output, code != 0)
        self.assertEqual(read(a.s3(key), "unsent", "key"), b"at a")
        self.assertTrue(is_revoked(a, revoked))
        self.assertNotIn("Would put", a.coffer("site", "put-back", "--discard", "--yes", code=code))
        self.assertEqual(a.status()["kept"], [])

    def test_changes_return_while_the_other_site_is_lost(self):
        self.assert_put_back_and_discarded(*self.lose_the_winner(), code=None)

    def test_changes_return_after_the_end_of_the_pair(self):
        keys = self.lose_the_winner()
        self.a.coffer("site", "unpair", "--yes")
        self.assert_put_back_and_discarded(*keys)
        self.old.create_bucket(Bucket="coffer-kept-2-0123456789ab")
        self.assertEqual(put_back(self.a, "--yes")["kept"], [])
        self.a.coffer("site", "put-back", "--discard", "--yes", code=None)

    def test_changes_return_with_a_new_standby(self):
        a, keys = self.a, self.lose_the_winner()
        third = Site(self, Key("third-root", "the-secret-of-the-third-site"))
        a.coffer("site", "unpair", "--yes")
        a.add_target("third", third)
        a.coffer("site", "pair", "third", "--allow-plaintext")
        a.sync()
        third.rehearse()
        self.assertIn("rehearse --end", a.coffer("site", "put-back", "--yes", code=None))
        third.coffer("site", "rehearse", "--end", "--yes")
        a.sync()
        self.assert_put_back_and_discarded(*keys)

    def split_with_objects(self):
        """Returns a snapshot of `a` from before it has kept them."""
        self.announce("have diverged", "standby site")
        with self.split():
            self.old.create_bucket(Bucket="unsent")
            for bucket in "plain", "unsent":
                self.old.put_object(Bucket=bucket, Key="key", Body=b"at a")
            snapshot = Snapshot(self.a.cluster.nodes)
        self.rejoin()
        return snapshot

    def assert_deletions_outlast(self, snapshot):
        a, b, new = self.a, self.b, self.new
        self.assertEqual(put_back(b, "--yes")["versions"], 2)
        for bucket in "plain", "unsent":
            new.delete_object(Bucket=bucket, Key="key")
        new.delete_bucket(Bucket="unsent")
        b.sync()
        b.coffer("site", "put-back", "--discard", "--yes")
        a.kill()
        snapshot.swap()
        self.rejoin()

        self.assertEqual(set(a.kept()), {("plain", "key"), ("unsent", "key")})
        for flag in "--dry-run", "--yes":
            self.assertEqual(counts(put_back(b, flag)), dict.fromkeys(CHANGES, 0))
        self.assertEqual(read(new, "plain", "key"), "NoSuchKey")
        self.assertEqual(read(new, "unsent", "key"), "NoSuchBucket")

    def test_changes_that_are_kept_again_after_a_rollback_return_only_once(self):
        self.assert_deletions_outlast(self.split_with_objects())

    def test_a_kept_bucket_that_is_rolled_back_returns_only_once(self):
        self.split_with_objects()
        self.assert_deletions_outlast(Snapshot(self.a.cluster.nodes))


def as_team(site):
    """The same site, for the commands and clients of another account."""
    site = copy.copy(site)
    site.root = TEAM
    return site


class OtherAccount(Pair):
    def test_copies_stay_under_the_keys_of_their_account(self):
        self.create()
        for site in self.a, self.b:
            restart(site, account("team", "a", TEAM))
        a, b = self.a, self.b
        team_a, team_b = as_team(a), as_team(b)
        old, new = team_a.s3(), team_b.s3()
        old.create_bucket(Bucket="team")
        team_a.coffer("kms", "create", "shared")
        self.pair()
        bodies = {"shared": b"small", "unsent": b"large" * 1_000_000}
        with self.split():
            team_a.coffer("kms", "create", "unsent")
            for name, body in bodies.items():
                old.put_object(Bucket="team", Key=name, Body=body, **KMS | {"SSEKMSKeyId": name})
        self.rejoin()

        lines = [it for it in a.kept_lines() if "keptAs" in it]
        copies = {it["key"]: (it["keptIn"], it["keptAs"]) for it in lines}
        self.assertEqual({name: read(old, *where) for name, where in copies.items()}, bodies)
        self.assertEqual(read(a.s3(), *copies["shared"]), "AccessDenied")
        self.assertEqual(set(a.kept().values()), {"NoSuchKey"})
        self.assertGreater(a.status()["kept"][0]["bytes"], len(bodies["unsent"]))
        b.coffer("site", "verify")

        team_b.coffer("kms", "disable", "shared", "--yes")
        b.sync()
        self.assertIn("Disabled", read(old, *copies["shared"]))
        self.assertIn("team/shared", left(put_back(b, "--yes")))
        team_b.coffer("kms", "enable", "shared")
        b.sync()

        a.coffer("site", "promote")
        a.sync()
        self.assertEqual(read(new, *copies["shared"]), b"small")
        put_back(a, "--yes")
        for name, body in bodies.items():
            self.assertEqual(read(old, "team", name), body)
            self.assertIn(name, old.head_object(Bucket="team", Key=name)["SSEKMSKeyId"])
        a.coffer("site", "put-back", "--discard", "--yes")
        a.sync()
        for s3 in old, new:
            self.assertEqual([it["Name"] for it in s3.list_buckets()["Buckets"]], ["team"])


if __name__ == "__main__":
    unittest.main()
