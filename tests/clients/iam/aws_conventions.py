"""What policies and tools that were written for AWS rely on: paths, tags and managed policies."""

import sys
import unittest
from pathlib import Path

from fixture import TENANT, IamCase, Key, Request, client, document, new_key, policy
from passwords import PASSWORD, npm_login

sys.path.append(str(Path(__file__).resolve().parent.parent / "oidc"))

from provider import Provider
from sessions import Session

OF_AWS = "arn:aws:iam::aws:policy/"


def tags(**values):
    return [{"Key": key, "Value": value} for key, value in values.items()]


class Conventions(IamCase):
    @classmethod
    def setUpClass(cls):
        cls.issuer = Provider()
        cls.addClassCleanup(cls.issuer.close)
        cls.ENVIRONMENT = {
            "COFFER_WEB_IDENTITY_ISSUERS": cls.issuer.url,
            "COFFER_WEB_IDENTITY_AUDIENCES": "coffer",
        }
        super().setUpClass()
        cls.sts = client(cls.store, "sts")

    def setUp(self):
        super().setUp()
        self.s3.create_bucket(Bucket=self.name)
        self.iam.create_user(UserName=self.name, Path="/team/", Tags=tags(Team="red"))
        self.key = new_key(self.iam, self.name)

    def arn(self, name):
        return self.root_arn.removesuffix("root") + name

    def allow(self, action, resource="*", **more):
        text = document(Effect="Allow", Action=action, Resource=resource, **more)
        self.iam.put_user_policy(UserName=self.name, PolicyName="own", PolicyDocument=text)

    def deny_listing(self, **statement):
        common = {"Effect": "Deny", "Action": "s3:ListBucket", "Principal": "*"}
        text = document(Resource=f"arn:aws:s3:::{self.name}", **common | statement)
        self.s3.put_bucket_policy(Bucket=self.name, Policy=text)

    def lists(self, key=None):
        response = self.store.signed(Request("GET", f"/{self.name}"), key or self.key)
        return response.expect(200, 403).status == 200

    def create_role(self, trust):
        created = self.iam.create_role(
            RoleName=self.name, Path="/ci/", Tags=tags(Team="blue"), AssumeRolePolicyDocument=trust
        )
        self.iam.attach_role_policy(RoleName=self.name, PolicyArn=f"{OF_AWS}readonly")
        return {"RoleArn": created["Role"]["Arn"], "RoleSessionName": "job"}

    def web_trust(self, subject):
        return document(
            Effect="Allow",
            Action="sts:AssumeRoleWithWebIdentity",
            Principal={"Federated": self.arn(f"oidc-provider/{self.issuer.name}")},
            Condition={"StringLike": {f"{self.issuer.name}:sub": subject}},
        )

    def test_a_denial_by_path_applies(self):
        arn = self.arn(f"user/team/{self.name}")
        self.allow("s3:*")
        self.deny_listing(Condition={"ArnLike": {"aws:PrincipalArn": self.arn("user/team/*")}})
        self.assertFalse(self.lists())
        self.assertEqual(client(self.store, "sts", self.key).get_caller_identity()["Arn"], arn)
        self.iam.update_user(UserName=self.name, NewPath="/other/")
        self.assertTrue(self.lists())
        self.deny_listing(Principal={"AWS": arn})
        self.assertFalse(self.lists())

    def test_administration_is_delegated_by_path(self):
        self.allow("iam:*", self.arn("*/apps/*"))
        iam = client(self.store, key=self.key)
        self.fails("AccessDenied", iam.create_user, UserName="app")
        iam.create_user(UserName="app", Path="/apps/", Tags=tags(a="b"))
        self.store.manage("POST", "access-keys", {"user": "app"}, self.key).expect(201)
        self.fails("AccessDenied", iam.update_user, UserName="app", NewPath="/team/")
        self.fails("AccessDenied", iam.update_user, UserName=self.name, NewPath="/apps/")
        iam.update_user(UserName="app", NewPath="/apps/old/")
        self.assertEqual(iam.get_user(UserName="app")["User"]["Arn"], self.arn("user/apps/old/app"))
        iam.create_group(GroupName="app", Path="/apps/")
        iam.create_role(RoleName="app", Path="/apps/", AssumeRolePolicyDocument=self.trust)
        iam.create_policy(PolicyName="app", Path="/apps/", PolicyDocument=policy())
        iam.delete_policy(PolicyArn=self.arn("policy/apps/app"))

    def test_a_role_has_its_own_path_and_tags(self):
        request, sts = self.create_role(self.trust), client(self.store, "sts", self.key)
        self.assertEqual(request["RoleArn"], self.arn(f"role/ci/{self.name}"))
        self.allow("sts:AssumeRole", self.arn("role/other/*"))
        misplaced = request | {"RoleArn": self.arn(f"role/other/{self.name}")}
        self.fails("AccessDenied", sts.assume_role, **misplaced)
        blue = {"StringEquals": {"iam:ResourceTag/team": "blue"}}
        self.allow(["sts:AssumeRole", "iam:GetRole"], self.arn("role/ci/*"), Condition=blue)
        question = {"who": self.name, "action": "iam:GetRole", "resource": request["RoleArn"]}
        self.assertTrue(self.store.manage("POST", "access-checks", question).json()["allowed"])
        session = Session.of(sts.assume_role(**request))
        for team in ("red", "blue"):
            self.deny_listing(Condition={"StringEquals": {"aws:PrincipalTag/team": team}})
            self.assertEqual(self.lists(session), team == "red")

    def test_tags_of_the_caller(self):
        self.allow("s3:*", "arn:aws:s3:::${aws:PrincipalTag/home}")
        self.assertFalse(self.lists())
        self.iam.tag_user(UserName=self.name, Tags=tags(Home=self.name))
        self.assertTrue(self.lists())
        self.deny_listing(Condition={"StringEquals": {"aws:PrincipalTag/team": "red"}})
        self.assertFalse(self.lists())
        self.fails("ValidationError", self.iam.tag_user, UserName=self.name, Tags=tags(TEAM="x"))

    def test_tags_of_the_request(self):
        iam, user = client(self.store, key=self.key), {"UserName": self.name}
        self.allow("iam:*", Condition={"ForAllValues:StringEquals": {"aws:TagKeys": "note"}})
        iam.tag_user(**user, Tags=tags(note="x"))
        self.fails("AccessDenied", iam.tag_user, **user, Tags=tags(Team="blue"))
        self.fails("AccessDenied", iam.untag_user, **user, TagKeys=["Team"])
        self.allow("iam:*", Condition={"StringEquals": {"aws:RequestTag/team": "red"}})
        self.fails("AccessDenied", iam.create_user, UserName="tagged", Tags=tags(team="blue"))
        iam.create_user(UserName="tagged", Tags=tags(team="red"))

    def test_a_denial_by_issuer_applies(self):
        request = self.create_role(self.web_trust("repo:acme/*"))
        request["WebIdentityToken"] = self.issuer.token(sub="repo:acme/tool:pull_request")
        session = Session.of(self.sts.assume_role_with_web_identity(**request))
        self.assertTrue(self.lists(session))
        issuer = self.arn(f"oidc-provider/{self.issuer.name}")
        self.deny_listing(Condition={"StringEquals": {"aws:FederatedProvider": issuer}})
        self.assertFalse(self.lists(session))

    def test_a_subject_must_name_an_owner(self):
        for subject in ("repo:*", "repo:*/tool:*", "repo:*@*/tool@*", "project_path:*:ref:main"):
            self.fails("MalformedPolicyDocument", self.create_role, trust=self.web_trust(subject))

    def test_managed_policies_of_aws(self):
        name = "AmazonS3ReadOnlyAccess"
        attachment = {"UserName": self.name, "PolicyArn": OF_AWS + name}
        namesake = {"PolicyName": name, "PolicyDocument": policy("s3:GetObject")}
        self.assertNotIn(name, self.store.coffer("policy", "list"))
        self.iam.attach_user_policy(**attachment)
        self.restart()
        self.assertIn(name, self.store.coffer("policy", "list"))
        self.assertTrue(self.lists())
        self.store.signed(Request("PUT", f"/{self.name}/a"), self.key).expect(403)
        self.fails("UnmodifiableEntity", self.iam.delete_policy, PolicyArn=OF_AWS + name)
        self.fails("EntityAlreadyExists", self.iam.create_policy, **namesake)
        self.iam.detach_user_policy(**attachment)

        own = self.iam.create_policy(**namesake)["Policy"]["Arn"]
        self.fails("NoSuchEntity", self.iam.attach_user_policy, **attachment)
        self.iam.attach_user_policy(UserName=self.name, PolicyArn=own)
        self.assertFalse(self.lists())

    def test_listings_ignore_case_and_the_summary_counts_one_account(self):
        iam, names = client(self.store, key=TENANT), ["b", "B-1", "ba", "C"]
        for name in names:
            iam.create_user(UserName=name)
        pages = iam.get_paginator("list_users").paginate(PaginationConfig={"PageSize": 1})
        self.assertEqual(list(pages.search("Users[].UserName")), names)
        self.assertEqual(iam.get_account_summary()["SummaryMap"]["Users"], len(names))

    def test_s3_control_gets_the_error_after_which_terraform_uses_s3(self):
        request = Request("GET", f"/v20180820/tags/arn%3Aaws%3As3%3A%3A%3A{self.name}")
        self.store.signed(request).expect(404)
        response = self.store.signed(request._replace(headers={"x-amz-account-id": "1" * 12}))
        self.assertRegex(response.expect(405).body, b"<ErrorResponse.*<Code>MethodNotAllowed<")

    def test_npm_with_a_path_and_with_half_a_temporary_key(self):
        self.store.registry("create", "npm", "--format", "npm")
        self.allow("coffer:ReadPackage")
        self.iam.create_login_profile(UserName=self.name, Password=PASSWORD)
        key = Key(*npm_login(self.store, self.name).json()["token"].split(":"))
        self.store.ask("GET", "/r/npm/-/npm/v1/tokens", key=key).expect(200)
        session = Session.of(self.sts.get_session_token())
        response = self.store.ask("GET", "/r/npm/-/whoami", key=Key(session.access, session.secret))
        self.assertIn(b"KEY:SECRET:SESSION-TOKEN", response.expect(401).body)


if __name__ == "__main__":
    unittest.main()
