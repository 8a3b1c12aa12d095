"""Load and soak: `coffer-load` against real servers. It verifies every byte that it reads."""

import itertools
import json
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

sys.path.append(str(Path(__file__).resolve().parents[1] / "clients/cluster"))

import memory
from nodes import ROOT, Cluster, Node
from report import Section, table

LOAD_SECONDS = 60
SOAK_SECONDS = 3600
ROUND_SECONDS = 10
# As many deletes as puts, so that growing memory cannot be explained by a growing store.
MIX = "put=3,get=8,head=2,list=1,delete=3"


@dataclass
class Workload:
    name: str
    size: int
    objects: int
    connections: int


WORKLOADS = [Workload("4-kib", 4 << 10, 500, 32), Workload("1-mib", 1 << 20, 50, 4)]
# Written before a soak, and read after it and a restart: compaction must not harm old objects.
RETAINED = Workload("retained", 100 << 10, 100, 4)


@contextmanager
def servers(count: int) -> Iterator[Cluster]:
    """With default settings. A warning or an error in a log fails the step."""
    peers = count if count > 1 else 0
    with Cluster(peers, environment={"COFFER_SEGMENT_SIZE": ""}, start=peers > 0) as cluster:
        if not peers:
            cluster.add()
        yield cluster


@dataclass
class Generator:
    program: Path
    nodes: int
    output: Path

    def run(self, node: Node, workload: Workload, *flags: str) -> dict[str, Any]:
        command = [str(self.program), "--json", f"--endpoint={node.url}", *flags]
        command += [f"--bucket={workload.name}", f"--size={workload.size}"]
        command += [f"--concurrency={workload.connections}"]
        keys = {"COFFER_ROOT_ACCESS_KEY": ROOT.access, "COFFER_ROOT_SECRET_KEY": ROOT.secret}
        done = subprocess.run(command, env=keys, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise RuntimeError(f"{workload.name}: requests failed: {done.stdout}{done.stderr}")
        measured: dict[str, Any] = json.loads(done.stdout)
        if measured["operations"] == 0:
            raise RuntimeError(f"{workload.name}: no request completed")
        return measured

    def mix(self, node: Node, workload: Workload, seconds: float) -> dict[str, Any]:
        flags = [f"--op={MIX}", f"--preload={workload.objects}", f"--duration={seconds}"]
        return self.run(node, workload, *flags)

    def load(self, seconds: int, section: Section) -> None:
        section.is_partial = seconds < LOAD_SECONDS
        rows = []
        with servers(self.nodes) as cluster:
            for workload in WORKLOADS:
                for kind, part in self.mix(cluster.nodes[-1], workload, seconds)["by_kind"].items():
                    figures = [f"{part[name]:.1f}" for name in ("per_second", "p50_ms", "p99_ms")]
                    rows.append([workload.name, workload.connections, kind, *figures])
        section.paragraphs += [
            f"`{MIX}` for {seconds} s per object size, without a failed request.",
            table(["Objects", "Connections", "Request", "Per second", "p50 ms", "p99 ms"], rows),
        ]

    def soak(self, seconds: int, section: Section) -> None:
        section.is_partial = seconds < SOAK_SECONDS
        csv, requests = self.output / f"memory-{self.nodes}.csv", 0
        with servers(self.nodes) as cluster:
            nodes = cluster.nodes
            self.run(nodes[0], RETAINED, "--op=put", f"--count={RETAINED.objects}")
            rounds = itertools.cycle(itertools.product(nodes, WORKLOADS))
            deadline = time.monotonic() + seconds
            with memory.watch([node.process.pid for node in nodes], csv) as series:
                while time.monotonic() < deadline:
                    node, workload = next(rounds)
                    requests += self.mix(node, workload, min(ROUND_SECONDS, seconds / 8))[
                        "operations"
                    ]
            section.paragraphs.append(f"{requests} requests in {seconds} s; samples: `{csv.name}`.")
            memory.judge(series, section)
            self.verify_after_crash(cluster)

    def verify_after_crash(self, cluster: Cluster) -> None:
        for node in cluster.nodes:
            node.check_log()
        # Nodes report that their peers are away.
        cluster.announce('"WARN"')
        for action in (Node.freeze, Node.kill, Node.launch, Node.wait_ready):
            for node in cluster.nodes:
                action(node)
        # Objects are picked at random, so it takes many reads to reach all of them.
        flags = [f"--objects={RETAINED.objects}", f"--count={RETAINED.objects * 15}"]
        self.run(cluster.nodes[-1], RETAINED, "--op=get", *flags)
