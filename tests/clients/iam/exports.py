"""An export has no paths or tags, so it is rejected while a policy depends on them."""

import unittest

from fixture import IamCase, document

TAGS = {"Tags": [{"Key": "team", "Value": "guests"}]}
PATH = {"Path": "/guests/"}
BY_TAG = {"Condition": {"StringEquals": {"aws:PrincipalTag/team": "guests"}}}
BY_PATH = {"Condition": {"ArnLike": {"aws:PrincipalArn": "arn:aws:iam::*:user/guests/*"}}}


def deny(**statement):
    return document(**{"Effect": "Deny", "Action": "*", "Resource": "*"} | statement)


class Exports(IamCase):
    def export(self, status):
        return self.store.manage("GET", "iam-export").expect(status).body.decode()

    def test_only_labels_that_decide_prevent_an_export(self):
        for labels, text, status in (
            (TAGS, deny(**BY_TAG), 400),
            (TAGS, deny(**BY_TAG).replace("Tag/", "T\\u0061g\\/"), 400),
            (TAGS, deny(Resource="arn:aws:s3:::${aws:PrincipalTag/team}/*"), 400),
            (TAGS, deny(Condition={"Null": {"iam:ResourceTag/team": "false"}}), 400),
            (PATH, deny(**BY_PATH), 400),
            (PATH, deny(Resource=["arn:aws:iam::*:user/guests/*"]), 400),
            (PATH, deny(**BY_TAG), 200),
            (TAGS, deny(**BY_PATH), 200),
        ):
            self.iam.create_user(UserName="anna", **labels)
            self.iam.put_user_policy(UserName="anna", PolicyName="own", PolicyDocument=text)
            with self.subTest(labels=labels, text=text):
                self.assertIn("anna", self.export(status))
            self.store.manage("DELETE", "users/anna").expect(204)

        anna = self.iam.create_user(UserName="anna")["User"]["UserId"]
        text = deny(Condition={"StringEquals": {"aws:userid": anna}})
        self.iam.put_user_policy(UserName="anna", PolicyName="own", PolicyDocument=text)
        self.assertIn(f'"id":"{anna}"', self.export(200))
        self.store.manage("DELETE", "users/anna").expect(204)

    def test_groups_and_managed_policies_count(self):
        self.iam.create_group(GroupName="visitors", **PATH)
        self.addCleanup(self.iam.delete_group, GroupName="visitors")
        text = deny(Resource="arn:aws:iam::*:group/guests/*")
        arn = self.iam.create_policy(PolicyName="none", PolicyDocument=text)["Policy"]["Arn"]
        self.addCleanup(self.iam.delete_policy, PolicyArn=arn)
        self.assertIn("path of group/visitors", self.export(400))

    def test_bucket_policies_count(self):
        self.iam.create_user(UserName="ben", **TAGS)
        self.addCleanup(self.iam.delete_user, UserName="ben")
        self.s3.create_bucket(Bucket="data")
        text = deny(Principal="*", Action="s3:*", Resource="arn:aws:s3:::data/*", **BY_TAG)
        self.s3.put_bucket_policy(Bucket="data", Policy=text)
        self.addCleanup(self.s3.delete_bucket_policy, Bucket="data")
        self.assertIn("tags of user/ben", self.export(400))


if __name__ == "__main__":
    unittest.main()
