"""Runs the commands of docs/operations/cluster.md in one shell, with free ports."""

import contextlib
import os
import random
import re
import signal
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path

from nodes import COFFER, ROOT

DOCS = Path(__file__).resolve().parents[3] / "docs"
# A machine that has only the key from before a rotation must not get in.
TRY_LEAKED_KEY = """
sleep 3
COFFER_CLUSTER_KEY_FILE=leaked.key start 9
timeout 30 sh -c 'until grep -q "the same cluster.key_file" n9.log; do sleep 1; done'
kill "$(cat n9.pid)"
test ! -e n9/drive.id
"""


def free_hundred():
    """The leading digits of a hundred free ports, below those that other tests pick."""
    while True:
        hundred = random.randrange(20, 80)
        with contextlib.suppress(OSError):
            for port in range(hundred * 100, hundred * 100 + 100):
                for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
                    with socket.socket(type=kind) as probe:
                        probe.bind(("127.0.0.1", port))
            return hundred


class Manual(unittest.TestCase):
    def run_script(self, script):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
        (folder / "coffer").symlink_to(COFFER)
        environment = {
            "PATH": f"{folder}:{os.environ.get('PATH', os.defpath)}",
            "COFFER_ROOT_ACCESS_KEY": ROOT.access,
            "COFFER_ROOT_SECRET_KEY": ROOT.secret,
            "COFFER_SEGMENT_SIZE": "4 MiB",
        }
        with (folder / "shell.log").open("w") as log:
            shell = subprocess.Popen(
                ["bash", "-exc", script.replace("127.0.0.1:91", f"127.0.0.1:{free_hundred()}")],
                cwd=folder,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        with contextlib.suppress(subprocess.TimeoutExpired):
            shell.wait(240)
        with contextlib.suppress(ProcessLookupError):
            os.killpg(shell.pid, signal.SIGKILL)
        logs = [f"--- {log.name}\n{log.read_text()[-1500:]}" for log in sorted(folder.glob("*.log"))]
        self.assertEqual(shell.wait(), 0, "\n".join(logs))
        return folder

    def test_every_command_works_and_every_alert_has_its_metric(self):
        blocks = re.findall(r"```sh\n(.*?)```", (DOCS / "operations/cluster.md").read_text(), re.DOTALL)
        blocks.insert(1, "coffer bucket create survivor")
        page = (DOCS / "operations/cluster.md").read_text()
        rotation = blocks.index(re.search(r"## Rotating the key\n.*?```sh\n(.*?)```", page, re.DOTALL)[1])
        blocks[rotation] = "\n".join(["cp cluster.key leaked.key", blocks[rotation], TRY_LEAKED_KEY])
        blocks.append('coffer bucket list > buckets; curl -sf "$COFFER_ENDPOINT/metrics" > metrics')
        folder = self.run_script("\n".join(blocks))

        self.assertIn("survivor", (folder / "buckets").read_text())
        self.assertIn("reloaded the cluster keys", (folder / "n1.log").read_text())
        metrics = (folder / "metrics").read_text()
        self.assertIn('coffer_cluster_nodes{state="up"} 3\n', metrics)
        for name in re.findall(r"coffer_cluster_\w+", (DOCS / "monitoring/alerts.yaml").read_text()):
            self.assertIn(f"\n{name}", metrics)


if __name__ == "__main__":
    unittest.main()
