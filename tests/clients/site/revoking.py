"""When the histories of two sites differ, a revocation from either side wins."""

import json
import shutil
import time
import unittest

from sites import ROOT, Key, Pair, Request, Snapshot, read, wait

BUCKET = "app"


def reads(site, key, name="file"):
    return read(site.s3(key), BUCKET, name) == b"1"


def is_public(site):
    return site.node.signed(Request("GET", f"/{BUCKET}/file"), None).status == 200


def signs_in(site, name, password):
    body = json.dumps({"name": name, "password": password}).encode()
    headers = {"Content-Type": "application/json", "X-Coffer-Console": "1"}
    request = Request("POST", "/api/v1/session", body, headers)
    return site.node.signed(request, None, port=site.node.management).status in (200, 201)


class Revoking(Pair):
    def prepare(self, **options):
        self.create(**options)
        for site in self.a, self.b:
            site.cluster.announce("conflict", "diverged", "root key")
        s3 = self.a.s3()
        s3.create_bucket(Bucket=BUCKET)
        for name in "file", "docs/file":
            s3.put_object(Bucket=BUCKET, Key=name, Body=b"1")

    def test_unsent_revocations_of_users_and_keys(self):
        self.prepare()
        a, b, password = self.a, self.b, "correct horse battery staple"
        names = "deleted", "disabled", "restricted", "gone", "locked", "detached", "kept"
        keys = {name: a.node.user(name, "readonly") for name in names}
        a.coffer("group", "create", "readers", "--policy", "readonly")
        keys["member"] = a.node.user("member", groups=["readers"])
        a.coffer("policy", "create", "reading", "--read", BUCKET)
        keys["narrowed"] = a.node.user("narrowed", "reading")
        keys["denied"] = a.node.user("denied", "readonly")
        a.node.user("anna", "readonly", password=password)
        keys["idle"] = a.node.user("idle")
        self.pair()
        with self.split():
            a.coffer("key", "delete", keys["deleted"].access, "--yes")
            a.coffer("key", "disable", keys["disabled"].access)
            a.coffer("key", "set", keys["restricted"].access, "--read", f"{BUCKET}/docs/")
            a.coffer("user", "delete", "gone", "--yes")
            a.coffer("user", "disable", "locked")
            a.coffer("policy", "detach", "readonly", "--user", "detached")
            a.coffer("group", "remove-user", "readers", "member")
            a.coffer("policy", "set", "reading", "--read", f"{BUCKET}/docs/")
            denial = {"Statement": {"Effect": "Deny", "Action": "s3:GetObject", "Resource": "*"}}
            a.manage("POST", "policies", {"name": "guard", "text": json.dumps(denial)}).expect(201)
            a.coffer("policy", "attach", "guard", "--user", "denied")
            changed = {"password": f"another {password}"}
            a.manage("PUT", "users/anna/password", changed).expect(200, 204)
            a.coffer("policy", "attach", "readonly", "--user", "idle")
            keys["created"] = a.node.user("created", "readonly")
        self.assertTrue(reads(b, keys["deleted"]))
        self.rejoin()

        for site in a, b:
            self.assertEqual({name for name, key in keys.items() if reads(site, key)}, {"kept"})
            in_docs = {name for name, key in keys.items() if reads(site, key, "docs/file")}
            self.assertEqual(in_docs, {"kept", "restricted", "narrowed"})
            self.assertFalse(signs_in(site, "anna", password))
        self.assertIn(f"key/{keys['deleted'].access}", b.node.log())

    def test_unsent_revocations_of_tokens_links_and_buckets(self):
        self.prepare()
        a, b, s3 = self.a, self.b, self.a.s3()
        s3.delete_public_access_block(Bucket=BUCKET)
        public = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject"}
        policy = {"Statement": public | {"Resource": f"arn:aws:s3:::{BUCKET}/*"}}
        s3.put_bucket_policy(Bucket=BUCKET, Policy=json.dumps(policy))
        a.coffer("kms", "create", "payroll")
        encrypted = {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "payroll"}
        s3.put_object(Bucket=BUCKET, Key="salaries", Body=b"1", **encrypted)
        a.coffer("role", "create", "deployer", "--trust-account", "--policy", "readonly")
        token = json.loads(a.coffer("token", "create", "--scope", "read", "--json"))["id"]
        shared = a.coffer("share", "create", f"{BUCKET}/file", "--json", warnings=True)
        link = json.JSONDecoder().raw_decode(shared)[0]["share"]["id"]
        listed = {"role": "deployer", "token": token, "share": link}

        def remaining():
            return {kind for kind, name in listed.items() if name in b.coffer(kind, "list")}

        self.pair()
        with self.split():
            s3.delete_bucket_policy(Bucket=BUCKET)
            a.coffer("kms", "disable", "payroll", "--yes")
            a.coffer("role", "delete", "deployer", "--yes")
            a.coffer("token", "delete", token)
            a.coffer("share", "delete", link, "--yes")
        self.assertEqual((remaining(), is_public(b)), (set(listed), True))
        self.rejoin()

        self.assertEqual((remaining(), is_public(a), is_public(b)), (set(), False, False))
        self.assertIn("Disabled", read(b.s3(), BUCKET, "salaries"))
        b.coffer("kms", "enable", "payroll")
        self.assertTrue(reads(b, b.root, "salaries"))

    def test_what_the_loser_has_deleted_is_no_longer_public(self):
        self.prepare()
        a, b, s3, package = self.a, self.b, self.a.s3(), "/r/files/tool/1.0.0/file.bin"
        s3.create_bucket(Bucket="leak", ObjectOwnership="ObjectWriter")
        s3.delete_public_access_block(Bucket="leak")
        everyone = {"Principal": "*", "Resource": "arn:aws:s3:::leak/by-policy"}
        allow = everyone | {"Effect": "Allow", "Action": "s3:GetObject"}
        deny = everyone | {"Effect": "Deny", "Action": "s3:PutObjectTagging"}
        s3.put_bucket_policy(Bucket="leak", Policy=json.dumps({"Statement": [allow, deny]}))
        s3.put_object(Bucket="leak", Key="by-policy", Body=b"1")
        s3.put_object(Bucket="leak", Key="by-acl", Body=b"1", ACL="public-read")
        a.coffer("registry", "create", "files", "--format", "files", "--public=true", warnings=True)
        a.node.ask("PUT", package, b"1").expect(200, 201)

        def served(site, key=None):
            paths = "/leak/by-policy", "/leak/by-acl", package
            return [site.node.ask("GET", path, key=key).status == 200 for path in paths]

        self.pair()
        with self.split():
            s3.delete_bucket_policy(Bucket="leak")
            for name in "by-policy", "by-acl":
                s3.delete_object(Bucket="leak", Key=name)
            s3.delete_bucket(Bucket="leak")
            a.coffer("registry", "delete", "files", "--objects", "keep", "--yes", warnings=True)
        self.assertEqual(served(b), [True] * 3)
        self.rejoin()

        for site in a, b:
            self.assertEqual(served(site), [False] * 3)
            self.assertTrue(served(site, site.root)[2])
            for name in "by-policy", "by-acl":
                site.s3().head_object(Bucket="leak", Key=name)
            policy = json.loads(site.s3().get_bucket_policy(Bucket="leak")["Policy"])
            self.assertEqual(policy["Statement"], [deny])

    def publish_by_acl(self):
        """Pairs the sites, and returns a function that lists the public objects of one."""
        self.prepare()
        s3, names = self.a.s3(), ("closed", "deleted", "open")
        s3.create_bucket(Bucket="acls", ObjectOwnership="ObjectWriter")
        s3.delete_public_access_block(Bucket="acls")
        for name in names:
            s3.put_object(Bucket="acls", Key=name, Body=b"1", ACL="public-read")
        s3.put_object(Bucket="acls", Key="private", Body=b"1")
        self.pair()
        return lambda site: [
            name
            for name in (*names, "private")
            if site.node.ask("GET", f"/acls/{name}", key=None).status == 200
        ]

    def test_an_unsent_revocation_in_the_acl_of_an_object(self):
        public, s3 = self.publish_by_acl(), self.a.s3()
        with self.split():
            s3.put_object_acl(Bucket="acls", Key="closed", ACL="private")
            s3.put_object_acl(Bucket="acls", Key="deleted", ACL="private")
            s3.delete_object(Bucket="acls", Key="deleted")
        self.b.s3().put_object_acl(Bucket="acls", Key="private", ACL="public-read")
        self.rejoin()
        self.assertEqual([public(self.a), public(self.b)], [["open", "private"]] * 2)

    def test_a_revocation_in_an_acl_that_the_winner_has_lost(self):
        public, a, b = self.publish_by_acl(), self.a, self.b
        snapshot = Snapshot(a.cluster.nodes)
        a.s3().put_object_acl(Bucket="acls", Key="closed", ACL="private")
        a.sync()
        a.kill()
        snapshot.swap()
        a.start()
        wait("the conflict is known", lambda: (a.status()["pair"].get("conflict") or {}).get("id"))
        a.coffer("site", "resolve", "--yes", warnings=True)
        b.becomes("standby")
        a.sync()
        self.assertEqual([public(a), public(b)], [["deleted", "open"]] * 2)

    def rotate_root_key_in_a_split(self):
        a, b = self.a, self.b
        self.pair()
        with self.split():
            rotated = a.coffer("root-key", "rotate", "--overlap", "0s", "--yes", "--json")
            a.root = Key(*(json.loads(rotated)[it] for it in ("id", "secret")))
        a.start()
        wait("the old root key ends", lambda: not reads(b, ROOT), 90)

    def test_a_root_key_that_the_loser_has_replaced(self):
        self.prepare()
        self.rotate_root_key_in_a_split()
        self.b.sync()
        self.assertEqual([reads(self.a, it) for it in (ROOT, self.a.root)], [False, True])

    def test_a_shared_root_key_that_the_loser_has_replaced(self):
        self.prepare(second_root=ROOT)
        self.rotate_root_key_in_a_split()
        self.b.restart_with(ROOT)
        self.assertEqual([reads(self.b, it) for it in (ROOT, self.a.root)], [False, True])

    def test_a_primary_that_was_rolled_back_learns_of_later_revocations(self):
        self.prepare()
        a, b, drive = self.a, self.b, self.a.node.drives[0]
        leaked, kept = (a.node.user(name, "readonly") for name in ("leaked", "kept"))
        self.pair()
        a.node.stop()
        shutil.copytree(drive, f"{drive}.copy")
        a.start()
        a.coffer("key", "delete", leaked.access, "--yes")
        later = a.node.user("later", "readonly")
        a.sync()
        a.kill()
        shutil.rmtree(drive)
        shutil.move(f"{drive}.copy", drive)
        a.start()
        wait("the key ends again", lambda: not reads(a, leaked), 90)
        self.assertEqual([reads(a, key) for key in (kept, later)], [True, False])
        self.assertEqual([reads(b, key) for key in (leaked, kept, later)], [False, True, True])

    def test_a_rollback_does_not_restore_rights_that_the_standby_has_never_seen(self):
        self.prepare()
        a, b = self.a, self.b
        idle, kept = a.node.user("idle"), a.node.user("kept", "readonly")
        self.pair()
        b.kill()
        leaked = a.node.key(user="kept")
        a.coffer("policy", "attach", "readonly", "--user", "idle")
        # Several rounds, of which nothing shows while the standby is down.
        time.sleep(3)
        snapshot = Snapshot(a.cluster.nodes)
        a.coffer("key", "delete", leaked.access, "--yes")
        a.coffer("policy", "detach", "readonly", "--user", "idle")
        b.start()
        a.sync()
        a.kill()
        snapshot.swap()
        a.start()
        wait("both end again", lambda: not (reads(a, leaked) or reads(a, idle)), 90)
        self.assertTrue(reads(a, kept))

    def test_both_sites_are_in_use(self):
        self.prepare()
        a, b = self.a, self.b
        names = "first", "second", "third", "kept"
        first, second, third, kept = (a.node.user(name, "readonly") for name in names)
        self.pair()
        with self.split():
            pass
        b.coffer("key", "disable", second.access)
        b.kill()
        a.start()
        a.coffer("key", "disable", first.access)
        b.start()
        for site in a, b:
            wait("both end", lambda it=site: not (reads(it, first) or reads(it, second)), 90)
            self.assertTrue(reads(site, kept))

        # What is granted after a merge stays. A later revocation shows that further merges have run.
        a.coffer("key", "enable", first.access)
        a.coffer("key", "enable", second.access)
        for key in third, kept:
            a.coffer("key", "disable", key.access)
            wait("it ends at the other site", lambda key=key: not reads(b, key), 90)
        self.assertEqual([reads(a, key) for key in (first, second)], [True, True])
        self.assertEqual([reads(b, key) for key in (first, second)], [False, False])


if __name__ == "__main__":
    unittest.main()
