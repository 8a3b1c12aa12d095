"""`coffer trace`, `coffer doctor` and the metrics of single nodes, through a follower."""

import json
import subprocess
import unittest
from pathlib import Path

from nodes import ROOT, Cluster, Request, wait


class Diagnostics(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(3))
        cls.node, cls.other = cls.cluster.followers()
        cls.node.s3().create_bucket(Bucket="data")

    def trace(self, *flags):
        """Starts the command, and waits until it records."""
        endpoint = f"http://127.0.0.1:{self.node.management}"
        process = subprocess.Popen(
            [self.node.binary, "trace", "--endpoint", endpoint, *flags],
            env={"COFFER_ACCESS_KEY": ROOT.access, "COFFER_SECRET_KEY": ROOT.secret},
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )
        self.addCleanup(self.enterContext(process).kill)
        self.assertIn("Waiting", process.stderr.readline())
        return process

    def test_a_trace_covers_all_nodes_and_names_the_denying_statement(self):
        deny = {"Sid": "Frozen", "Effect": "Deny", "Principal": "*", "Action": "s3:PutObject"}
        policy = {"Statement": [{**deny, "Resource": "arn:aws:s3:::data/frozen/*"}]}
        self.node.s3().put_bucket_policy(Bucket="data", Policy=json.dumps(policy))
        writes = self.trace("--bucket", "data", "--prefix", "a b/", "--limit", "3", "--json")
        errors = self.trace("--status", "4xx", "--limit", "3")

        self.other.signed(Request("PUT", "/data/frozen/x")).expect(403)
        self.other.send(Request("GET", "/data/x?X-Amz-Signature=do-not-show"), key=None)
        self.other.send(Request("GET", "/data"), key=None)
        for node in self.cluster.nodes:
            node.s3().put_object(Bucket="data", Key="a b/c", Body=b"")

        lines = writes.communicate(timeout=30)[0].splitlines()
        self.assertEqual({json.loads(line)["node"] for line in lines}, set(self.cluster.peers))
        text = errors.communicate(timeout=30)[0]
        self.assertIn("s3:PutObject denied: the bucket policy, statement 1 (Frozen)", text)
        self.assertIn("X-Amz-Signature=…", text)
        self.assertIn("s3:ListBucket denied: anonymous", text)
        self.assertIn("coffer:TraceRequests", self.node.coffer("audit", "list"))

    def test_the_doctor_measures_every_node_and_saves_a_bundle(self):
        report = self.node.cli_json("doctor", "--speed", "--bundle", "support.json")
        self.assertEqual([speed["error"] for speed in report["speeds"]], [None] * 10)
        self.assertTrue(all(speed["read"] > 0 for speed in report["speeds"]))
        drives = {speed["target"]: speed["node"] for speed in report["speeds"]}
        for node in self.cluster.nodes:
            self.assertEqual(drives[f"drive {node.drives[0]}"], node.address)
        self.assertNotIn("coffer-doctor", self.node.coffer("bucket", "list"))

        text = Path(self.node.folder, "support.json").read_text()
        self.assertEqual(len(json.loads(text)["nodes"]["nodes"]), 3)
        self.assertNotIn(ROOT.secret, text)
        self.assertNotIn(Path(self.node.key_file).read_text().strip(), text)

    def test_metrics_are_by_bucket_and_node(self):
        self.cluster.leader().s3().create_bucket(Bucket="counted")
        self.other.send(Request("GET", "/made-up/x"), key=None).expect(404)
        self.other.send(Request("GET", "/%63ounted%2Fx"), key=None).expect(403)
        for _ in range(4):
            self.other.s3().head_bucket(Bucket="counted")

        def requests(node):
            query = f"metrics?bucket=counted&node={node.address.replace(':', '%3A')}"
            metrics = self.node.manage("GET", query).expect(200).json()
            self.assertNotIn("made-up", metrics["buckets"])
            return sum(period.get("requests", 0) for period in metrics["periods"])

        wait("they are counted", lambda: requests(self.other) == 5)
        self.assertEqual(requests(self.node), 0)
        self.node.manage("GET", "metrics?node=unknown").expect(400)

    def test_the_doctor_names_both_causes_of_a_rejected_signature(self):
        output = self.node.coffer("doctor", key=type(ROOT)(ROOT.access, "wrong" * 8), code=3)
        self.assertIn("either the key is wrong, or a proxy", output)

    def test_without_a_leader_the_bundle_has_what_the_node_knows(self):
        """The last test, by its name."""
        for node in set(self.cluster.nodes) - {self.node}:
            node.kill()
        wait("it has no leader", lambda: self.node.status()["leader"] is None)
        self.node.coffer("doctor", "--speed", "--bundle", "outage.json", code=3)
        bundle = json.loads(Path(self.node.folder, "outage.json").read_text())
        self.assertEqual(bundle["checks"][-1]["name"], "Leader")
        self.assertEqual(len(bundle["metrics"]["missingNodes"]), 2)
        self.assertIn("error", bundle["backups"])


if __name__ == "__main__":
    unittest.main()
