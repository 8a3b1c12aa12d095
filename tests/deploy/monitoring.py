"""docs/monitoring: the rules pass their tests, and a real Prometheus has data for every panel."""

import json
import re
import shutil
from urllib.parse import quote

from common import ACCESS, COFFER, ROOT, SECRET, Case, free_port, get, needs, replaced, run, until

FOLDER = ROOT / "docs/monitoring"
PANELS = json.loads((FOLDER / "grafana.json").read_text())["panels"]


def text(name):
    return (FOLDER / name).read_text()


class Monitoring(Case):
    def serve_a_request(self):
        self.serve(env={"COFFER_ROOT_ACCESS_KEY": ACCESS, "COFFER_ROOT_SECRET_KEY": SECRET,
                        "COFFER_AUDIT_FILE": str(self.folder / "audit.log")})
        self.aws(f"http://{self.s3}", "s3", "mb", "s3://first")
        key = {"COFFER_ACCESS_KEY": ACCESS, "COFFER_SECRET_KEY": SECRET}
        run(COFFER, "backup", "create", self.folder / "b", "--endpoint", f"http://{self.console}", env=key)

    @needs("promtool")
    def test_each_rule_has_a_test_and_passes_it(self):
        run("promtool", "test", "rules", FOLDER / "alerts.test.yaml")
        alerts = set(re.findall(r"alert: (\w+)", text("alerts.yaml")))
        self.assertEqual(alerts, set(re.findall(r'alertname="(\w+)"', text("alerts.test.yaml"))))

    def test_each_metric_that_is_named_exists(self):
        self.serve_a_request()
        served = set(re.findall(r"^\w+", get(f"http://{self.console}/metrics"), re.M))
        named = set(re.findall(r"coffer_\w+", text("alerts.yaml") + text("grafana.json")))
        self.assertGreater(len(named), 15)
        # Those of a cluster and of ACME are checked in tests/clients/cluster/.
        self.assertEqual({name for name in named - served if not re.search("_(cluster|acme)_", name)}, set())

    @needs("prometheus")
    def test_each_panel_has_data(self):
        self.serve_a_request()
        self.check_panels([panel for panel in PANELS if panel["type"] != "row"])

    @needs("prometheus")
    def test_each_cluster_panel_has_data(self):
        (self.folder / "key").write_text("5a" * 32)
        peers = [f"127.0.0.1:{free_port()}" for _ in range(3)]
        for number, peer in enumerate(peers):
            self.console = f"127.0.0.1:{free_port()}"
            self.start(COFFER, "serve", f"drive-{number}", "--listen", "127.0.0.1:0",
                       "--management-listen", self.console, "--cluster-listen", peer,
                       "--cluster-key-file", "key", env={"COFFER_CLUSTER_PEERS": ",".join(peers)})
        [row] = [panel for panel in PANELS if panel["type"] == "row"]
        self.check_panels(row["panels"])

    def check_panels(self, panels):
        shutil.copy(FOLDER / "alerts.yaml", self.folder)
        config = replaced(text("prometheus.yaml"), {"127.0.0.1:9001": self.console, "30s": "1s"})
        (self.folder / "prometheus.yaml").write_text(config)
        address = f"127.0.0.1:{free_port()}"
        self.start("prometheus", "--config.file=prometheus.yaml", "--storage.tsdb.path=series",
                   f"--web.listen-address={address}")
        for panel in panels:
            for target in panel["targets"]:
                query = target["expr"].replace("$instance", self.console).replace("$__rate_interval", "1m")
                query = query.replace("$job", "coffer")
                url = f"http://{address}/api/v1/query?query={quote(query)}"
                with self.subTest(query):
                    until(lambda: json.loads(get(url))["data"]["result"])
