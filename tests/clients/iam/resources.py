"""boto3 creates, reads, changes and deletes each IAM resource."""

import json
import unittest
from concurrent.futures import ThreadPoolExecutor

from fixture import IamCase, client, code_of, new_key, policy

READONLY = "arn:aws:iam::aws:policy/readonly"
TAG = {"Key": "team", "Value": "web"}


class Resources(IamCase):
    def life_cycle(self, kind, **more):
        def call(action, **arguments):
            method = getattr(self.iam, action.format(kind.lower()))
            return method(**{f"{kind}Name": self.name}, **arguments)

        created = call("create_{}", Path="/a/", **more)[kind]
        self.fails("EntityAlreadyExists", call, action="create_{}", **more)
        text = policy(resource="arn:aws:s3:::data/a+b%20é/*")
        call("put_{}_policy", PolicyName="own", PolicyDocument=text)
        call("attach_{}_policy", PolicyArn=READONLY)
        self.restart()
        self.assertEqual(call("get_{}")[kind], created)
        self.assertEqual(
            call("get_{}_policy", PolicyName="own")["PolicyDocument"], json.loads(text)
        )
        self.assertEqual(call("list_{}_policies")["PolicyNames"], ["own"])
        attached = call("list_attached_{}_policies")["AttachedPolicies"]
        self.assertEqual(attached, [{"PolicyName": "readonly", "PolicyArn": READONLY}])
        holders = self.iam.list_entities_for_policy(PolicyArn=READONLY)[f"Policy{kind}s"]
        self.assertIn(created[f"{kind}Id"], [holder[f"{kind}Id"] for holder in holders])
        self.assertRegex(self.store.coffer(kind.lower(), "list"), f"{self.name} .*readonly")
        for action, arguments in [
            ("detach_{}_policy", {"PolicyArn": READONLY}),
            ("delete_{}_policy", {"PolicyName": "own"}),
        ]:
            self.fails("DeleteConflict", call, action="delete_{}")
            call(action, **arguments)
            self.fails("NoSuchEntity", call, action=action, **arguments)
        call("delete_{}")
        self.fails("NoSuchEntity", call, action="get_{}")

        # A namesake inherits nothing from one that the console deleted.
        call("create_{}", **more)
        call("put_{}_policy", PolicyName="own", PolicyDocument=text)
        self.store.manage("DELETE", f"{kind.lower()}s/{self.name}").expect(204)
        trust = {"trustPolicy": self.trust} if kind == "Role" else {}
        self.store.manage("POST", f"{kind.lower()}s", {"name": self.name, **trust}).expect(201)
        self.assertEqual(call("list_{}_policies")["PolicyNames"], [])

    def test_user(self):
        self.life_cycle("User", Tags=[TAG])

    def test_group(self):
        self.life_cycle("Group")

    def test_role(self):
        self.life_cycle("Role", AssumeRolePolicyDocument=self.trust, Description="<&>", Tags=[TAG])
        self.iam.update_role(RoleName=self.name, MaxSessionDuration=7200)
        self.iam.update_role_description(RoleName=self.name, Description="new")
        closed = self.trust.replace("Allow", "Deny")
        self.iam.update_assume_role_policy(RoleName=self.name, PolicyDocument=closed)
        role = self.iam.get_role(RoleName=self.name)["Role"]
        self.assertEqual((role["Description"], role["MaxSessionDuration"]), ("new", 7200))
        self.assertEqual(role["AssumeRolePolicyDocument"], json.loads(closed))

    def test_policy_versions_are_the_history_of_the_console(self):
        iam = self.iam
        arn = iam.create_policy(PolicyName=self.name, PolicyDocument=policy())["Policy"]["Arn"]
        s3 = client(self.store, "s3", self.store.user(self.name, self.name))
        deny = {"PolicyArn": arn, "PolicyDocument": policy(effect="Deny")}
        iam.create_policy_version(**deny)
        s3.list_buckets()
        iam.set_default_policy_version(PolicyArn=arn, VersionId="v2")
        self.fails("AccessDenied", s3.list_buckets)
        self.store.manage("PUT", f"policies/{self.name}", {"text": policy("*")}).expect(200)
        shown = iam.get_policy(PolicyArn=arn)["Policy"]
        self.assertEqual((shown["DefaultVersionId"], shown["AttachmentCount"]), ("v3", 1))
        first = iam.get_policy_version(PolicyArn=arn, VersionId="v1")["PolicyVersion"]
        self.assertEqual(first["Document"], json.loads(policy()))
        for _ in range(3):
            iam.create_policy_version(**deny, SetAsDefault=True)
        self.fails("LimitExceeded", iam.create_policy_version, **deny)
        self.fails("DeleteConflict", iam.delete_policy_version, PolicyArn=arn, VersionId="v6")
        iam.detach_user_policy(UserName=self.name, PolicyArn=arn)
        for version in iam.list_policy_versions(PolicyArn=arn)["Versions"][1:]:
            self.fails("DeleteConflict", iam.delete_policy, PolicyArn=arn)
            iam.delete_policy_version(PolicyArn=arn, VersionId=version["VersionId"])
        iam.delete_policy(PolicyArn=arn)
        self.fails("UnmodifiableEntity", iam.delete_policy, PolicyArn=READONLY)

    def test_inline_policies_decide_and_survive_edits_and_exports(self):
        iam, user, group = self.iam, {"UserName": self.name}, {"GroupName": self.name}
        s3 = client(self.store, "s3", self.store.user(self.name))
        iam.create_group(**group)
        iam.put_user_policy(**user, PolicyName="administrator", PolicyDocument=policy())
        iam.put_group_policy(**group, PolicyName="none", PolicyDocument=policy(effect="Deny"))
        s3.list_buckets()
        iam.add_user_to_group(**user, **group)
        self.fails("AccessDenied", s3.list_buckets)
        self.assertEqual(iam.get_group(**group)["Users"][0]["UserName"], self.name)
        self.assertEqual(iam.list_groups_for_user(**user)["Groups"][0]["GroupName"], self.name)
        self.assertIn("none (inline, group", self.store.coffer("user", "show", self.name))
        export = self.store.manage("GET", "iam-export").expect(200).json()
        [[name]] = [it["policies"] for it in export["groups"] if it["name"] == self.name]
        self.assertIn({"name": name, "text": policy(effect="Deny")}, export["policies"])
        iam.remove_user_from_group(**user, **group)
        for change in ("disable", "enable"):
            self.store.coffer("user", change, self.name)
        s3.list_buckets()
        self.assertEqual(iam.list_attached_user_policies(**user)["AttachedPolicies"], [])
        self.assertIn("iam:PutGroupPolicy", self.store.coffer("audit", "list"))

    def test_access_keys_and_passwords(self):
        iam, user = self.iam, {"UserName": self.name}
        iam.create_user(**user)
        key = new_key(iam, self.name)
        own, named = client(self.store, key=key), {"AccessKeyId": key.access, **user}
        [listed] = own.list_access_keys()["AccessKeyMetadata"]
        self.assertEqual((listed["AccessKeyId"], listed["Status"]), (key.access, "Active"))
        used = iam.get_access_key_last_used(AccessKeyId=key.access)
        self.assertIn("LastUsedDate", used["AccessKeyLastUsed"])
        other = self.store.key()
        self.fails("NoSuchEntity", own.delete_access_key, AccessKeyId=other.access)
        iam.update_access_key(**named, Status="Inactive")
        self.fails("InvalidClientTokenId", own.list_access_keys)
        self.fails("DeleteConflict", iam.delete_user, **user)
        iam.delete_access_key(**named)
        self.fails("PasswordPolicyViolation", iam.create_login_profile, **user, Password="short")
        login = {"Password": "four unrelated words here", **user}
        self.fails("NoSuchEntity", iam.update_login_profile, **login)
        iam.create_login_profile(**login)
        self.fails("EntityAlreadyExists", iam.create_login_profile, **login)
        self.assertTrue(self.store.manage("GET", f"users/{self.name}").json()["hasPassword"])
        iam.delete_login_profile(**user)
        self.fails("NoSuchEntity", iam.get_login_profile, **user)
        iam.delete_user(**user)

    def test_paging_survives_deletions(self):
        names = [f"{self.name}-{letter}" for letter in "abcde"]
        for name in reversed(names):
            self.iam.create_user(UserName=name)
            self.iam.update_user(UserName=name, NewPath="/paged/x/")
        pages = []
        for page in self.iam.get_paginator("list_users").paginate(
            PathPrefix="/paged/", PaginationConfig={"PageSize": 2}
        ):
            pages.append([user["UserName"] for user in page["Users"]])
            self.iam.delete_user(UserName=pages[-1][-1])
        self.assertEqual(pages, [names[:2], names[2:4], names[4:]])

    def test_concurrent_changes_are_all_kept(self):
        def tag(number):
            return code_of(self.iam.tag_user, **user, Tags=[{"Key": f"k{number}", "Value": ""}])

        user = {"UserName": self.name}
        self.iam.create_user(**user, Tags=[TAG])
        self.iam.untag_user(**user, TagKeys=["team"])
        with ThreadPoolExecutor(8) as pool:
            self.assertEqual([code for code in pool.map(tag, range(51)) if code], ["LimitExceeded"])
        self.assertEqual(len(self.iam.list_user_tags(**user)["Tags"]), 50)


if __name__ == "__main__":
    unittest.main()
