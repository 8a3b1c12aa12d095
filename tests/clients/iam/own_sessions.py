"""Temporary keys without a role: MinIO's AssumeRole, and GetFederationToken."""

import time
import unittest

from botocore.config import Config
from fixture import ROOT, SESSION, IamCase, client, code_of, document, policy

PLACEHOLDER = {"RoleArn": "arn:xxx:xxx:xxx:xxxx", "RoleSessionName": "anything"}


class Sessions(IamCase):
    def setUp(self):
        super().setUp()
        self.s3.create_bucket(Bucket=self.name)
        self.s3.put_object(Bucket=self.name, Key="a")
        self.key = self.store.user(self.name, "readonly")
        self.sts = client(self.store, "sts", self.key)
        self.account = self.root_arn.split(":")[4]
        self.bob = f"arn:aws:sts::{self.account}:federated-user/Bob"

    def using(self, session, service="s3"):
        return SESSION.create_client(
            service,
            endpoint_url=self.store.url,
            region_name="us-east-1",
            aws_access_key_id=session["Credentials"]["AccessKeyId"],
            aws_secret_access_key=session["Credentials"]["SecretAccessKey"],
            aws_session_token=session["Credentials"]["SessionToken"],
            config=Config(proxies={}),
        )

    def rights(self, session):
        s3 = self.using(session)
        codes = {
            "get": code_of(s3.head_object, Bucket=self.name, Key="a"),
            "list": code_of(s3.list_objects_v2, Bucket=self.name),
            "put": code_of(s3.put_object, Bucket=self.name, Key="a"),
        }
        return [name for name, code in codes.items() if code is None]

    def hours(self, session):
        return round((session["Credentials"]["Expiration"].timestamp() - time.time()) / 3600)

    def attach(self, text):
        self.iam.put_user_policy(UserName=self.name, PolicyName="p", PolicyDocument=text)

    def test_no_role_gives_the_callers_rights_narrowed(self):
        for role in [{}, PLACEHOLDER]:
            session = self.sts.assume_role(**role)
            self.assertEqual((self.rights(session), self.hours(session)), (["get", "list"], 1))
            narrowed = self.sts.assume_role(**role, Policy=policy("s3:*Object"))
            self.assertEqual(self.rights(narrowed), ["get"])
        self.fails("AccessDenied", self.using(narrowed, "sts").assume_role, **PLACEHOLDER)
        self.iam.delete_access_key(UserName=self.name, AccessKeyId=self.key.access)
        self.assertEqual(self.rights(session), [])

    def test_the_policy_of_the_key_still_applies(self):
        limited = self.store.key(policy=policy(["s3:*Object", "sts:*"]))
        narrow = policy(["s3:GetObject", "s3:ListBucket"])
        for key, rights in [(ROOT, ["get", "list"]), (limited, ["get"])]:
            sts = client(self.store, "sts", key)
            self.assertEqual(self.rights(sts.assume_role(Policy=narrow)), rights)
            federated = sts.get_federation_token(Name="Bob", Policy=narrow)
            self.assertEqual((self.rights(federated), self.hours(federated)), (rights, 1))

    def test_mistakes_and_denials_stay_errors(self):
        assume = self.sts.assume_role
        missing = f"arn:aws:iam::{self.account}:role/missing"
        self.fails("AccessDenied", assume, RoleArn=missing, RoleSessionName="job")
        for arn in ["", "reports", "arn:aws:iam:role/reports"]:
            self.fails("ValidationError", assume, RoleArn=arn, RoleSessionName="job")
        for text in ["", "{"]:
            self.fails("MalformedPolicyDocument", assume, Policy=text)
        self.assertEqual(self.hours(assume(DurationSeconds=604_800)), 168)
        self.fails("ValidationError", assume, DurationSeconds=31_536_001)
        self.attach(policy("sts:AssumeRole", "Deny"))
        self.fails("AccessDenied", assume)

    def test_federation_needs_an_allow_and_a_session_policy(self):
        federate = self.sts.get_federation_token
        self.fails("AccessDenied", federate, Name="Bob")
        self.attach(policy("sts:GetFederationToken", resource=self.bob))
        self.fails("AccessDenied", federate, Name="Eve")
        self.assertEqual(self.rights(federate(Name="Bob")), [])
        session = federate(Name="Bob", Policy=policy("s3:*Object"))
        self.assertEqual((self.rights(session), self.hours(session)), (["get"], 12))
        expected = {"Arn": self.bob, "FederatedUserId": f"{self.account}:Bob"}
        self.assertEqual(session["FederatedUser"], expected)
        self.fails("ValidationError", federate, Name="Bob", DurationSeconds=129_601)
        for name in ["b", "b" * 33, "a/b"]:
            self.fails("ValidationError", federate, Name=name)

    def test_a_federated_user_cannot_call_iam_or_sts(self):
        role = self.iam.create_role(RoleName=self.name, AssumeRolePolicyDocument=self.trust)["Role"]
        self.attach(policy("*"))
        session = self.sts.get_federation_token(Name="Bob", Policy=policy("*"))
        sts = self.using(session, "sts")
        self.assertEqual(sts.get_caller_identity()["Arn"], self.bob)
        self.fails("AccessDenied", sts.assume_role, RoleArn=role["Arn"], RoleSessionName="job")
        self.fails("AccessDenied", sts.get_federation_token, Name="Eve")
        self.fails("AccessDenied", self.using(session, "iam").list_users)

    def test_a_bucket_policy_can_name_a_federated_user(self):
        self.attach(policy("sts:GetFederationToken"))
        bob, eve = (self.sts.get_federation_token(Name=n, Policy=policy()) for n in ["Bob", "Eve"])
        keys = {"aws:userid": f"{self.account}:Bob", "aws:PrincipalType": "FederatedUser"}
        for effect, who, rights in [
            ("Allow", {"Principal": {"AWS": self.bob}}, ["get", "list", "put"]),
            ("Deny", {"Principal": "*", "Condition": {"StringEquals": keys}}, ["list"]),
        ]:
            objects = f"arn:aws:s3:::{self.name}/*"
            text = document(Effect=effect, Action="s3:*Object", Resource=objects, **who)
            self.s3.put_bucket_policy(Bucket=self.name, Policy=text)
            self.assertEqual([self.rights(bob), self.rights(eve)], [rights, ["get", "list"]])


if __name__ == "__main__":
    unittest.main()
