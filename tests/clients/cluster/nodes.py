"""A cluster of real processes on the loopback interface. `COFFER` names the binary.

    with Cluster(3) as cluster, Balancer(cluster.nodes) as balancer:
        cluster.announce("a part of an expected warning")
        balancer.s3().create_bucket(Bucket="photos")
        cluster.leader().kill()

A `Node` is a `Store` of the package tests, and has its methods: `coffer`, `manage`, `ask`,
`signed`, `user`, `metric`, `configure`, `kill`, `stop`. With `Cluster(start=False)`, change a
node's `peers`, `key_file`, `drives`, `environment` or `prefix` first, and then `launch` it.
A WARN or ERROR line that was not announced fails the test. Ending or freezing a node announces
that it is away.

For debugging, `CLUSTER_LOG` sets the log level, and `CLUSTER_LOGS` names a directory that keeps
the logs.
"""

import json
import os
import secrets
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import botocore.session
from botocore.config import Config

sys.path.append(str(Path(__file__).resolve().parent.parent / "packages"))

from proxy import Proxy
from store import COFFER, ROOT, Key, Request, Store, free_port, until

__all__ = ["COFFER", "ROOT", "Balancer", "Cluster", "Key", "Node", "Request", "s3_client", "until"]

SESSION = botocore.session.get_session()


def s3_client(url, key=ROOT, retries=False, **config):
    """A client that threads may share. It makes one attempt, or has boto3's default retries."""
    defaults = {"proxies": {}, "max_pool_connections": 64}
    if not retries:
        defaults["retries"] = {"total_max_attempts": 1}
    return SESSION.create_client(
        "s3",
        endpoint_url=url,
        region_name="us-east-1",
        aws_access_key_id=key.access,
        aws_secret_access_key=key.secret,
        config=Config(**defaults | config),
    )


class Node(Store):
    """One process. Its ports stay the same across restarts. Without `peers` it runs alone."""

    def __init__(self, folder, drives, settings, environment):
        os.mkdir(folder)
        self.folder = folder
        self.drives = [f"{folder}/drive-{number}" for number in range(drives)]
        self.port, self.management = free_port(), free_port()
        self.host = f"127.0.0.1:{self.port}"
        self.url = f"http://{self.host}"
        self.address = f"127.0.0.1:{free_port()}"
        self.peers, self.key_file = [], f"{folder}/cluster.key"
        self.binary, self.prefix = COFFER, []
        self.environment = {
            "COFFER_ROOT_ACCESS_KEY": ROOT.access,
            "COFFER_ROOT_SECRET_KEY": ROOT.secret,
            "COFFER_SEGMENT_SIZE": "4 MiB",
            "COFFER_LOG_LEVEL": os.environ.get("CLUSTER_LOG", "info"),
            **environment,
        }
        self.announced, self.log_read, self.process = [], 0, None
        Path(folder, "log").touch()
        self.configure(settings)

    def write_keys(self, *keys):
        """Replaces the key file in one step."""
        new = Path(f"{self.key_file}.new")
        new.touch(0o600)
        new.write_text("".join(f"{key}\n" for key in keys))
        new.replace(self.key_file)

    def launch(self, *flags):
        """Starts the process, and does not wait for it."""
        assert not self.is_running(), "the node runs already"
        command = [*self.prefix, self.binary, "serve", *self.drives, "--log-format", "json"]
        command += ["--listen", self.host, "--management-listen", f"127.0.0.1:{self.management}"]
        if self.peers:
            command += ["--cluster-listen", self.address, "--cluster-key-file", self.key_file]
            command += [f"--cluster-peer={peer}" for peer in self.peers]
        with open(f"{self.folder}/log", "ab") as log:
            self.process = subprocess.Popen(
                [*command, *flags],
                cwd=self.folder,
                env=self.environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    def start(self, *flags):
        """Starts the process, and waits until it is ready, which takes a majority."""
        self.launch(*flags)
        self.wait_ready()

    def wait_ready(self, limit=60):
        wait(f"{self.address} is ready", self.is_ready, limit)

    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def exit_code(self, limit=60):
        return self.process.wait(limit)

    def announce_absence(self):
        """Whether the others report it depends on how long the test takes to bring it back."""
        self.announced.append(f"the node {self.address} is offline")

    def kill(self):
        self.announce_absence()
        super().kill()

    def stop(self):
        self.announce_absence()
        super().stop()

    def freeze(self):
        self.announce_absence()
        self.process.send_signal(signal.SIGSTOP)

    def thaw(self):
        self.process.send_signal(signal.SIGCONT)

    def log(self):
        """Everything that the node has printed, in all its runs."""
        return Path(self.folder, "log").read_text(errors="replace")

    def status(self):
        """What `coffer node list --json` prints; None while the node starts."""
        response = self.manage("GET", "nodes").expect(200, 503)
        return response.json() if response.status == 200 else None

    def cli_json(self, *arguments):
        return json.loads(self.coffer(*arguments, "--json"))

    def s3(self, **options):
        return s3_client(self.url, **options)


class Cluster:
    """Nodes with one key and one list of peers. `close` kills them, and checks their logs."""

    def __init__(self, size=3, drives=1, settings="", environment=None, start=True):
        self.folder = tempfile.mkdtemp(prefix="coffer-cluster-")
        self.key = secrets.token_hex(32)
        self.drives, self.settings, self.environment = drives, settings, environment or {}
        self.nodes, self.peers, self.announced = [], [], []
        for _ in range(size):
            self.peers.append(self.add(start=False).address)
        try:
            if start:
                self.start()
        except BaseException:
            self.close(failed=True)
            raise

    def add(self, drives=None, start=True):
        """A further node, which is not among the peers."""
        folder = f"{self.folder}/n{len(os.listdir(self.folder))}"
        node = Node(folder, drives or self.drives, self.settings, self.environment)
        node.peers, node.announced = self.peers, self.announced
        node.write_keys(self.key)
        self.nodes.append(node)
        if start:
            node.start()
        return node

    def announce(self, *texts):
        """Allows warnings and errors that contain one of these texts, on all nodes."""
        self.announced.extend(texts)

    def start(self):
        """Starts the nodes that do not run, and waits until the cluster is healthy."""
        for node in self.nodes:
            if not node.is_running():
                node.launch()
        for node in self.nodes:
            node.wait_ready()
        self.wait_healthy()

    def running(self):
        return [node for node in self.nodes if node.is_running()]

    def wait_healthy(self, limit=60):
        def is_healthy(node):
            return node.is_ready() and (node.status() or {}).get("healthy")

        wait("the cluster is healthy", lambda: all(map(is_healthy, self.running())), limit)

    def leader(self, among=None):
        """Waits for a node that says that it leads. `among` must leave out frozen nodes."""

        def leads(node):
            status = node.status()
            return status and status["leader"] == status["self"]

        return wait("a node leads", lambda: next(filter(leads, among or self.running()), None))

    def followers(self):
        leader = self.leader()
        return [node for node in self.running() if node is not leader]

    def close(self, failed=False):
        # All are frozen first, so that none reports the end of another.
        announced = len(self.announced)
        for end in (Node.freeze, Node.kill):
            for node in self.running():
                end(node)
        # This end excuses no earlier absence.
        del self.announced[announced:]
        try:
            if kept := os.environ.get("CLUSTER_LOGS"):
                os.makedirs(kept, exist_ok=True)
                for node in self.nodes:
                    Path(kept, f"{Path(node.folder).name}.log").write_text(node.log())
            for node in self.nodes:
                if failed:
                    print(f"--- {node.address}\n{node.log()[-3000:]}", file=sys.stderr)
                else:
                    node.check_log()
                    assert self.key not in node.log(), "the cluster key is in the log"
        finally:
            shutil.rmtree(self.folder)

    def __enter__(self):
        return self

    def __exit__(self, error, *_):
        self.close(failed=error is not None)


class Balancer(Proxy):
    """Sends each request to the next node whose `/-/ready` succeeds. The list may grow."""

    def s3(self, **options):
        return s3_client(self.url, **options)


def wait(what, find, limit=30):
    """Returns the first true result of `find`."""
    deadline = time.monotonic() + limit
    while not (found := find()):
        assert time.monotonic() < deadline, f"timed out after {limit} s waiting until {what}"
        time.sleep(0.1)
    return found
