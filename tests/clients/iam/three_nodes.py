"""IAM, quotas and rate limits through any node of a cluster."""

import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from fixture import Cluster, Key, client, code_of, new_key, policy, wait
from minio_export import SECRET, Export, allow


class ThreeNodes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(3, environment={"COFFER_LOG_LEVEL": "debug"})
        cls.addClassCleanup(cls.cluster.close)
        cls.one, cls.other = cls.cluster.followers()

    def test_a_change_through_one_follower_counts_on_the_other(self):
        iam = client(self.one)
        iam.create_user(UserName="anna")
        s3 = self.other.s3(key=new_key(iam, "anna"))
        for effect, code in [("Allow", None), ("Deny", "AccessDenied")]:
            iam.put_user_policy(
                UserName="anna", PolicyName="p", PolicyDocument=policy(effect=effect)
            )
            self.assertEqual(code_of(s3.list_buckets), code)

    def test_an_import_through_one_follower_counts_on_the_other(self):
        request = Export().user("moved", allow("s3:*", "*")).request()
        self.one.manage("POST", "iam-import/minio", request).expect(200)
        self.other.s3(key=Key("moved", SECRET)).list_buckets()

    def test_a_node_reloads_only_what_has_changed(self):
        iam = client(self.one)
        keys = [self.one.user("bystander", "readonly"), self.one.user("carl")]
        bystander, s3 = (self.other.s3(key=key) for key in keys)
        arn = iam.create_policy(PolicyName="All", PolicyDocument=policy())["Policy"]["Arn"]
        iam.create_group(GroupName="Staff")
        user, group, managed = {"UserName": "carl"}, {"GroupName": "Staff"}, {"PolicyArn": arn}
        inline, key = user | {"PolicyName": "p"}, user | {"AccessKeyId": keys[1].access}
        denial = {"PolicyDocument": policy(effect="Deny"), "SetAsDefault": True}
        for change, arguments, code in [
            (iam.put_user_policy, inline | {"PolicyDocument": policy()}, None),
            (iam.delete_user_policy, inline, "AccessDenied"),
            (iam.add_user_to_group, user | group, "AccessDenied"),
            (iam.attach_group_policy, group | managed, None),
            (iam.remove_user_from_group, user | group, "AccessDenied"),
            (iam.attach_user_policy, user | managed, None),
            (iam.update_access_key, key | {"Status": "Inactive"}, "InvalidAccessKeyId"),
            (iam.update_access_key, key | {"Status": "Active"}, None),
            (iam.create_policy_version, managed | denial, "AccessDenied"),
            (iam.delete_access_key, key, "InvalidAccessKeyId"),
        ]:
            change(**arguments)
            self.assertEqual(code_of(s3.list_buckets), code, change.__name__)
        for path in ("users/carl", "groups/Staff", "policies/All"):
            self.one.manage("DELETE", path).expect(204)
            self.one.manage("DELETE", path).expect(404)
        bystander.list_buckets()
        self.assertTrue('changed documents","kind":"user","count":1,' in self.other.log())

    def test_a_quota_is_exact(self):
        def put(number):
            return code_of(
                clients[number % 3].put_object, Bucket="data", Key=str(number), Body=b"x"
            )

        clients = [node.s3() for node in self.cluster.nodes]
        clients[0].create_bucket(Bucket="data")
        self.one.coffer("bucket", "quota", "set", "data", "5")
        with ThreadPoolExecutor(12) as pool:
            codes = list(pool.map(put, range(24)))
        self.assertEqual((codes.count(None), codes.count("QuotaExceeded")), (5, 19))

    def test_a_node_counts_what_another_has_admitted(self):
        def is_throttled_elsewhere():
            # Each node alone gets less than the limit.
            time.sleep(0.4)
            code_of(first.list_buckets)
            time.sleep(0.7)
            return code_of(second.list_buckets) == "SlowDown"

        key = self.one.user("ben", "readonly")
        self.one.coffer("limit", "set", "user:ben", "--requests", "1")
        first, second = self.one.s3(key=key), self.other.s3(key=key)
        wait("the other node throttles", is_throttled_elsewhere)
        listed = wait(
            "the leader knows", lambda: self.one.manage("GET", "limits").json()["throttled"]
        )
        self.assertEqual(listed[0]["subject"], "user:ben")


if __name__ == "__main__":
    unittest.main()
