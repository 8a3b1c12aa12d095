"""The variables and probes of a deployment that was written for MinIO."""

import base64
import unittest

from fixture import ROOT, IamCase, Key, Request, run

# isort: split
from store import COFFER


class Deployment(IamCase):
    def test_variables_get_a_warning_without_their_value(self):
        advice = {
            "MINIO_ROOT_PASSWORD": "COFFER_ROOT_SECRET_KEY",
            "MINIO_ROOT_PASSWORD_FILE": "COFFER_ROOT_KEY_FILE",
            "MINIO_DEFAULT_BUCKETS": "COFFER_PROVISION_BUCKETS",
            "MINIO_UPDATE": "moving-from-minio.md",
        }
        links = {"MINIO_SERVICE_HOST": "127.0.0.1", "MINIO_PORT": "tcp://127.0.0.1:1"}
        variables = dict.fromkeys(advice, "hidden-value") | links
        output = run([COFFER, "config", "check"], self.store.folder, variables)
        for name, replacement in advice.items():
            self.assertRegex(output, f"warning: {name}: ignored.*{replacement}")
        for absent in ["hidden-value", *links]:
            self.assertNotIn(absent, output)

    def test_probes_respond_unless_a_bucket_has_their_name(self):
        def status(name, method="GET"):
            return self.store.ask(method, f"/minio/health/{name}", key=None).status

        for name in ["live", "ready", "cluster", "cluster/read"]:
            self.assertEqual([status(name), status(name, "HEAD")], [200, 200], name)
        self.assertEqual(status("cluster?maintenance=true"), 412)
        self.s3.create_bucket(Bucket="minio")
        self.assertEqual(status("live"), 501)
        self.s3.delete_bucket(Bucket="minio")
        self.assertEqual(status("live"), 200)

    def test_metrics_and_health_details_need_a_permission(self):
        def read(**options):
            metrics = self.store.ask("GET", "/-/metrics", **options)
            health = self.store.ask("GET", "/-/health", **options).expect(200).json()
            reason = self.store.ask("GET", "/-/can-stop", **options).expect(503).body
            self.assertEqual(b"coffer_ready" in metrics.body, metrics.status == 200)
            self.assertEqual(list(health) == ["state"], reason == b"cannot stop\n")
            return metrics.status, len(health) > 1

        self.assertEqual(read(key=None), (401, False))
        self.assertEqual(read(key=Key(ROOT.access, "wrong")), (401, False))
        self.assertEqual(read(key=self.store.user(self.name, "readwrite")), (403, False))
        self.assertEqual(read(), (200, True))
        token = self.store.coffer("token", "create", "--scope", "admin").strip()
        basic = base64.b64encode(ROOT.token.encode()).decode()
        for value in (f"Bearer {token}", f"Basic {basic}"):
            self.assertEqual(read(headers={"Authorization": value}), (200, True))
        self.store.signed(Request("GET", "/-/metrics")).expect(200)
        self.store.environment = {"COFFER_S3_PUBLIC_METRICS": "true"}
        self.restart()
        self.assertEqual(read(key=None), (200, True))


if __name__ == "__main__":
    unittest.main()
