"""The processes of one store, and the requests and commands that reach them."""

import functools
import http.client
import json
import os
import shutil
import subprocess
import tomllib
from collections import namedtuple
from pathlib import Path

from fixtures import COFFER, ROOT, Cluster, Key, Request
from outcomes import Failure, Unavailable, eventually, require

Shape = namedtuple("Shape", "nodes drives parity")
SHAPES = {"one-drive": Shape(1, 1, 0), "six-drives": Shape(1, 6, 2), "three-nodes": Shape(3, 1, 1)}

BACKUPS_KEPT = 2
SETTINGS = {
    "COFFER_LIFECYCLE_DAY": "1 s",
    "COFFER_S3_ALLOW_INSECURE_CUSTOMER_KEYS": "true",
    # Small enough for the drill's few backups to be pruned.
    "COFFER_BACKUP_KEEP": str(BACKUPS_KEPT),
}
COMMAND_TIMEOUT = 180
# All that servers and commands get from the environment: `RUST_BACKTRACE`, for example, or the
# switches of an instrumented build.
INHERITED = {name: it for name, it in os.environ.items() if name.startswith(("RUST_", "DRILL_"))}


class Result(namedtuple("Result", "code command stdout stderr")):
    @property
    def output(self):
        return f"`coffer {self.command}` exited with {self.code}\n{self.stdout}{self.stderr}"

    def json(self):
        return json.loads(self.stdout)


def expect(response, *statuses):
    if response.status == 503:
        raise Unavailable(response)
    require(response.status in statuses, "a valid request succeeds", f"{response}, not {statuses}")
    return response


def wait_for(process):
    """The result of a command from `Deployment.launch`."""
    command = " ".join(process.args[1:])
    try:
        stdout, stderr = process.communicate(timeout=COMMAND_TIMEOUT)
    except subprocess.TimeoutExpired:
        raise Failure("a command ends", command) from None
    return Result(process.returncode, command, stdout, stderr)


class Deployment:
    """It is created stopped. Requests go to `entry`, and are signed with the key `root()`."""

    def __init__(self, shape, root=lambda: ROOT, settings=SETTINGS):
        self.shape, self.root, self.turn, self.commands = shape, root, 0, []
        environment = INHERITED | settings
        self.cluster = Cluster(shape.nodes, shape.drives, environment=environment, start=False)
        # The drill's faults cause warnings and errors, so `check_processes` looks only for panics.
        self.cluster.announce("")
        self.nodes = self.cluster.nodes
        # The nodes that the drill has ended.
        self.down = list(self.nodes)
        if not self.is_cluster:
            self.nodes[0].peers = []

    @property
    def is_cluster(self):
        return self.shape.nodes > 1

    def up(self):
        return [node for node in self.nodes if node not in self.down]

    @property
    def entry(self):
        nodes = self.up() or self.nodes
        return nodes[self.turn % len(nodes)]

    def start(self):
        """Starts the nodes that are down."""
        for node in self.down:
            node.launch()
        self.down = []
        self.await_ready()

    def await_ready(self):
        def is_ready():
            self.check_processes()
            return all(node.is_ready() for node in self.up())

        eventually("the store starts", is_ready)

    def await_healthy(self):
        status = functools.partial(self.get, "nodes")
        eventually("the store becomes healthy", lambda: status()["healthy"], status)

    def leader(self):
        def find():
            status = self.get("nodes")
            addresses = [it["address"] for it in status["nodes"] if it["id"] == status["leader"]]
            return next((node for node in self.up() if node.address in addresses), None)

        return eventually("a node leads", find) if self.is_cluster else self.nodes[0]

    def start_without_root_key(self):
        """Returns the key that the store has or generates."""
        for node in self.nodes:
            del node.environment["COFFER_ROOT_ACCESS_KEY"]
            del node.environment["COFFER_ROOT_SECRET_KEY"]
        self.start()
        path = Path(self.nodes[0].drives[0], "credentials")
        eventually("the root key is written to the drives", path.exists, limit=20)
        return Key(*tomllib.loads(path.read_text())["user"].split(":", 1))

    def add_node(self):
        node = self.cluster.add(start=False)
        # The founders may have left.
        node.peers = [it.address for it in self.nodes if it is not node]
        self.down.append(node)
        self.start()

    def forget(self, node):
        """Destroys a node that has left the cluster."""
        self.nodes.remove(node)
        self.down.remove(node)
        for drive in node.drives:
            shutil.rmtree(drive)

    def kill(self, nodes):
        for node in nodes:
            node.process.kill()
        for node in nodes:
            node.process.wait()
        self.down += nodes

    def stop(self, node):
        node.process.terminate()
        self.down.append(node)
        code = node.exit_code()
        require(code == 0, "the store stops cleanly", f"exit code {code}")

    def check_processes(self):
        for node in self.up():
            log = node.new_log()
            require("panicked at" not in log, "the store does not panic", log[-2000:])
            if not node.is_running():
                raise Failure("the store keeps running", node.log()[-2000:])

    def close(self):
        for process in self.commands:
            process.kill()
            process.wait()
        self.cluster.close()

    def request(self, method, path, body=b"", headers=None, key=None):
        """A signed request to the S3 port."""
        request = Request(method, path, body, headers or {})
        return self.exchange(self.entry.signed, request, key or self.root())

    def send(self, request):
        """A request of a package tool."""
        return self.exchange(self.entry.send, request, self.root())

    def manage(self, method, path, body=None, key=None):
        return self.exchange(self.entry.manage, method, path, body, key or self.root())

    def get(self, path):
        """Reads from the management API, where 503 also means that a count is still running."""
        return expect(self.retry(lambda: self.manage("GET", path), always=True), 200).json()

    @staticmethod
    def exchange(send, *arguments):
        try:
            return send(*arguments)
        except (OSError, http.client.HTTPException) as error:
            raise Unavailable(repr(error)) from error

    def retry(self, send, always=False):
        """Repeats a request while a cluster elects a leader. A single server has no such excuse."""
        responses = []

        def is_served():
            responses.append(send())
            return responses[-1].status != 503 or not (always or self.is_cluster)

        eventually("the store responds", is_served, lambda: responses[-1], limit=30)
        return responses[-1]

    def launch(self, *arguments):
        """Starts a command, and does not wait for it."""
        environment = INHERITED | {
            "COFFER_ENDPOINT": f"http://127.0.0.1:{self.entry.management}",
            "COFFER_ACCESS_KEY": self.root().access,
            "COFFER_SECRET_KEY": self.root().secret,
        }
        process = subprocess.Popen(
            [COFFER, *map(str, arguments)],
            cwd=self.cluster.folder,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )
        self.commands.append(process)
        return process

    def attempt(self, *arguments):
        return wait_for(self.launch(*arguments))

    def run(self, *arguments):
        """Runs a command that has to succeed."""
        result = self.attempt(*arguments)
        require(result.code == 0, "a valid command succeeds", result.output)

    def file(self, name, data):
        """Writes a private file for a command, and returns its path."""
        path = Path(self.cluster.folder, name)
        path.touch(0o600)
        path.write_bytes(data if isinstance(data, bytes) else data.encode())
        return path
