"""IAM, quotas and rate limits through any node of a cluster."""

import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from fixture import Cluster, client, code_of, new_key, policy, wait


class ThreeNodes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(3)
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

    def test_a_quota_is_exact(self):
        def put(number):
            return code_of(
                clients[number % 3].put_object, Bucket="data", Key=str(number), Body=b"x"
            )

        clients = [node.s3() for node in self.cluster.nodes]
        clients[0].create_bucket(Bucket="data")
        self.one.coffer("bucket", "quota", "data", "5")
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
