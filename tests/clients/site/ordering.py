"""A right reaches the standby only after the changes of objects that preceded it."""

import itertools
import json
import unittest

from sites import Pair, Request, is_revoked, read, wait

BUCKET = "app"
KMS = {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "payroll"}
FORM = {"Content-Type": "application/x-www-form-urlencoded"}


class Ordering(Pair):
    def setUp(self):
        self.create()
        self.announce("rehearsing", "standby site")
        a, self.s3 = self.a, self.a.s3()
        self.s3.create_bucket(Bucket=BUCKET)
        for name in "secret.txt", "docs/file":
            self.s3.put_object(Bucket=BUCKET, Key=name, Body=b"old")
        a.coffer("group", "create", "readers", "--policy", "readonly")
        a.coffer("policy", "create", "reading", "--read", f"{BUCKET}/docs/")
        denial = {"Statement": {"Effect": "Deny", "Action": "s3:GetObject", "Resource": "*"}}
        a.manage("POST", "policies", {"name": "guard", "text": json.dumps(denial)}).expect(201)
        self.keys = {name: a.node.user(name) for name in ("attached", "member")}
        self.keys["widened"] = a.node.user("widened", "reading")
        self.keys |= {name: a.node.user(name, "readonly") for name in ("enabled", "guarded")}
        a.coffer("key", "disable", self.keys["enabled"].access)
        a.coffer("policy", "attach", "guard", "--user", "guarded")
        condition = {"StringEquals": {"aws:PrincipalTag/team": "x"}}
        by_tag = {"Statement": denial["Statement"] | {"Effect": "Allow", "Condition": condition}}
        a.manage("POST", "policies", {"name": "by-tag", "text": json.dumps(by_tag)}).expect(201)
        self.keys["tagged"] = a.node.user("tagged", "by-tag")
        a.coffer("kms", "create", "payroll")
        self.s3.put_object(Bucket=BUCKET, Key="salaries", Body=b"old", **KMS)
        a.coffer("kms", "disable", "payroll", "--yes")
        self.leaked = a.node.user("leaked", "readonly")

    def grant_then_revoke(self):
        """Returns once the standby has the revocation, and so has been sent all grants."""
        a = self.a
        a.coffer("policy", "attach", "readonly", "--user", "attached")
        a.coffer("group", "add-user", "readers", "member")
        a.coffer("policy", "set", "reading", "--read", BUCKET)
        a.coffer("key", "enable", self.keys["enabled"].access)
        a.coffer("policy", "detach", "guard", "--user", "guarded")
        tag = b"Action=TagUser&UserName=tagged&Tags.member.1.Key=team&Tags.member.1.Value=x"
        request = Request("POST", "/", tag + b"&Version=2010-05-08", FORM)
        a.node.signed(request, a.root, service="iam").expect(200)
        a.coffer("kms", "enable", "payroll")
        self.keys["created"] = a.node.user("created", "readonly")
        shared = a.coffer("share", "create", f"{BUCKET}/docs/file", "--json", warnings=True)
        self.link = json.JSONDecoder().raw_decode(shared)[0]["share"]["id"]
        a.coffer("key", "delete", self.leaked.access, "--yes")
        wait("the revocation arrives", lambda: is_revoked(self.b, self.leaked))

    def readers(self, name="secret.txt"):
        """The users to whom the standby serves the first bytes of an object."""
        keys = self.keys.items()
        return {user for user, key in keys if read(self.b.s3(key), BUCKET, name) == b"old"}

    def test_grants_wait_for_a_slow_replacement_and_the_status_says_so(self):
        a, b = self.a, self.b
        a.coffer("target", "set", "second", "--bandwidth", "16KiB")
        self.pair()
        self.s3.put_object(Bucket=BUCKET, Key="secret.txt", Body=bytes(4 << 20))
        self.grant_then_revoke()
        self.assertEqual((self.readers(), self.readers("docs/file")), (set(), {"widened"}))
        wait("the status says so", lambda: "rights wait" in a.coffer("site", "status"))
        a.kill()
        b.coffer("site", "promote", "--force", "--yes", warnings=True)
        self.assertEqual((self.readers(), read(b.s3(), BUCKET, "secret.txt")), (set(), b"old"))
        self.assertNotIn(self.link, b.coffer("share", "list"))

    def test_grants_arrive_after_a_deletion_that_a_rehearsal_has_delayed(self):
        a, b = self.a, self.b
        self.pair()
        b.rehearse()
        self.s3.delete_object(Bucket=BUCKET, Key="secret.txt")
        self.s3.put_object(Bucket=BUCKET, Key="other", Body=b"old")
        self.grant_then_revoke()
        self.assertEqual(self.readers(), set())
        self.assertIn("Disabled", read(b.s3(), BUCKET, "salaries"))
        b.coffer("site", "rehearse", "--end", "--yes")
        a.sync()
        self.assertEqual((self.readers(), self.readers("other")), (set(), set(self.keys)))
        self.assertIn(self.link, b.coffer("share", "list"))
        self.assertEqual(read(b.s3(), BUCKET, "salaries"), b"old")
        self.assertFalse(a.status()["pair"]["hasWaitingGrants"])
        a.coffer("site", "verify")

    def test_constant_changes_do_not_hold_back_an_earlier_grant(self):
        a, numbers = self.a, itertools.count()
        a.coffer("target", "set", "second", "--bandwidth", "16KiB")
        self.pair()

        def change():
            name = f"user-{next(numbers)}"
            self.s3.put_object(Bucket=BUCKET, Key=name, Body=bytes(16 << 10))
            return a.node.user(name, "readonly")

        first = change()
        wait("the first key arrives", lambda: change() and not is_revoked(self.b, first), 90)


if __name__ == "__main__":
    unittest.main()
