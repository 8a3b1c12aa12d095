"""The S3 suites of a single node, unchanged, with each request sent to the next node."""

import os
import subprocess
import sys
import unittest
from pathlib import Path

from nodes import ROOT, Balancer, Cluster


class S3Suites(unittest.TestCase):
    def run_suite(self, script, settings=""):
        with Cluster(3, settings=settings) as cluster, Balancer(cluster.nodes) as balancer:
            self.run_script(script, balancer.url)
            self.assertEqual(set(balancer.served), set(cluster.nodes))

    def run_script(self, script, url):
        environment = os.environ | {
            "ENDPOINT": url,
            "AWS_ENDPOINT_URL": url,
            "AWS_ACCESS_KEY_ID": ROOT.access,
            "AWS_SECRET_ACCESS_KEY": ROOT.secret,
            "AWS_EC2_METADATA_DISABLED": "true",
            "PYTHONPATH": ".",
        }
        result = subprocess.run(
            [sys.executable, "-B", script],
            cwd=Path(__file__).resolve().parent.parent,
            env=environment,
            capture_output=True,
            text=True,
            timeout=600,
            check=False,
        )
        self.assertEqual(result.returncode, 0, result.stderr)

    def test_sdk(self):
        self.run_suite("sdk.py")

    def test_transfers(self):
        self.run_suite("transfer.py")

    def test_bucket_settings(self):
        self.run_suite("settings/drift.py")
        self.run_suite("settings/tags.py")

    def test_virtual_hosts(self):
        self.run_suite("settings/forms.py", 's3.domains = ["s3.test"]')
        self.run_suite("settings/website.py", 's3.website_domains = ["web.test"]')


if __name__ == "__main__":
    unittest.main()
