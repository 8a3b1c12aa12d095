"""Access keys that were created with other access keys."""

import json
import unittest

from fixture import IamCase, Key, client, document, new_key


class Lineage(IamCase):
    def setUp(self):
        super().setUp()
        self.first = self.store.user(self.name, "readonly")

    def created(self, by, **request):
        key = self.store.manage("POST", "access-keys", request, by).expect(201).json()
        return Key(key["accessKey"], key["secretKey"])

    def rotated(self, old, by, seconds=3600):
        path = f"access-keys/{old.access}/rotate"
        key = self.store.manage("POST", path, {"overlapSeconds": seconds}, by).expect(200, 201)
        return Key(key.json()["accessKey"], key.json()["secretKey"])

    def working(self, *keys):
        return [self.store.manage("GET", "me", key=key).status == 200 for key in keys]

    def test_keys_end_with_their_creator_unless_they_replaced_it(self):
        child = new_key(client(self.store, key=self.first), self.name)
        grandchild = self.created(child)
        renewed = self.created(child)
        renewed = self.created(renewed, replaces=[renewed.access])
        sibling = self.store.key(user=self.name)
        dependents = [child, grandchild, renewed, self.rotated(grandchild, grandchild)]
        dependents.append(self.rotated(sibling, self.first))
        successor = self.rotated(self.first, self.first)
        self.restart()
        result = json.loads(self.store.coffer("key", "disable", self.first.access, "--json"))
        self.assertCountEqual(result["alsoDisabled"], [key.access for key in dependents])
        self.assertEqual(result["stillActive"], [successor.access])
        self.assertEqual(self.working(*dependents, sibling, successor), [False] * 5 + [True] * 2)

        # An administrator who enables one vouches for it.
        self.store.coffer("key", "enable", renewed.access)
        output = self.store.coffer("key", "delete", self.first.access, "--yes")
        self.assertIn(grandchild.access, output)
        listed = self.store.coffer("key", "list", "--user", self.name)
        self.assertEqual([key.access in listed for key in dependents], [0, 0, 1, 0, 0])
        self.assertEqual(self.working(renewed, successor), [True, True])

    def test_they_expire_with_it(self):
        grandchild = self.created(self.created(self.first))
        self.store.coffer("key", "rotate", self.first.access, "--overlap", "0s", "--json")
        self.assertEqual(self.working(grandchild), [False])

    def test_a_key_that_ends_its_creator_replaces_it(self):
        new, other = self.created(self.first), self.created(self.first)
        iam = client(self.store, key=new)
        iam.update_access_key(AccessKeyId=self.first.access, Status="Inactive")
        iam.delete_access_key(AccessKeyId=self.first.access)
        self.assertEqual(self.working(new, other), [True, False])

    def test_setting_an_expiry_does_not_replace_the_creator(self):
        child = self.created(self.first)
        self.store.coffer("key", "set", self.first.access, "--expires", "30d", key=child)
        self.store.coffer("key", "disable", self.first.access)
        self.assertEqual(self.working(child), [False])

    def test_restricting_a_key_restricts_those_that_end_with_it(self):
        grandchild = self.created(self.created(self.first))
        other, successor = self.created(self.first), self.rotated(self.first, self.first)
        self.store.coffer("key", "set", other.access, "--read", "bbb", warnings=True)
        output = self.store.coffer("key", "set", self.first.access, "--read", "aaa", warnings=True)
        self.assertIn("aaa (read", self.store.coffer("key", "show", grandchild.access))
        self.assertEqual(self.working(grandchild, other), [True, False])
        self.assertIn(f"keep their permissions: {successor.access}", output)

    def test_a_deletion_that_cannot_list_keys_does_not_report_none(self):
        policy = document(Effect="Deny", Action="iam:ListAccessKeys", Resource="*")
        self.iam.put_user_policy(UserName=self.name, PolicyName="blind", PolicyDocument=policy)
        command = "key", "delete", self.created(self.first).access, "--yes", "--json"
        output = self.store.coffer(*command, key=self.first, warnings=True)
        self.assertRegex(output, r'"stillActive": ?null')
        self.assertIn("cannot tell", output)

    def test_keys_that_an_allow_created_are_named(self):
        boss = self.store.user(f"{self.name}-boss", "administrator")
        issued = self.created(boss, user=self.name)
        latest = self.created(issued, replaces=[issued.access])
        output = self.store.coffer("key", "disable", boss.access)
        self.assertIn(f"still work: {latest.access}.", output)
        self.assertEqual(self.working(boss, latest), [False, True])

    def test_the_first_key_of_a_new_user_is_named(self):
        boss = self.store.user(f"{self.name}-boss", "administrator")
        user = {"name": f"{self.name}-new", "createKey": True}
        self.store.manage("POST", "users", user, boss).expect(201)
        result = json.loads(self.store.coffer("key", "disable", boss.access, "--json"))
        (named,) = result["stillActive"]
        self.assertIn(named, self.store.coffer("key", "list", "--user", user["name"]))


if __name__ == "__main__":
    unittest.main()
