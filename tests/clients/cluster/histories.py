"""Porcupine checks what clients saw of real processes. `CHECKER` names tests/linearizability."""

import itertools
import json
import os
import random
import subprocess
import tempfile
import threading
import time
import unittest
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from hashlib import md5
from pathlib import Path

from botocore.exceptions import BotoCoreError, ClientError
from nodes import Cluster, wait

BUCKET = "history"
ABSENT = 0
CLIENTS = 4
# Each write with an unknown outcome doubles the checker's work, so clients then take another key.
UNKNOWN_MAX = 5
LINEARIZABLE, VIOLATION, BAD_INPUT = 0, 1, 2


def check_file(path):
    command = [os.environ["CHECKER"], path]
    return subprocess.run(command, capture_output=True, text=True, check=False)


def check(operations):
    with tempfile.NamedTemporaryFile("w") as file:
        file.writelines(f"{json.dumps(operation)}\n" for operation in operations)
        file.flush()
        return check_file(file.name)


def body_of(value):
    """Every tenth object is large enough to be erasure-coded."""
    return f"{value:09}\n".encode() * (10 if value % 10 else 20_000)


class Workload:
    """Clients without retries, which also send to nodes that are frozen or not ready."""

    def __init__(self, nodes):
        self.nodes = nodes
        self.clients = [node.s3(connect_timeout=1, read_timeout=1) for node in nodes]
        self.history = []
        self.values = itertools.count(1)
        self.last_seen = {}
        self.unknown = Counter()
        self.stopping = threading.Event()

    def run(self, seed):
        choose = random.Random(seed)
        while not self.stopping.wait(choose.uniform(0, 0.1)):
            prefix = choose.choice("ab")
            keys = (f"{prefix}.{generation}" for generation in itertools.count())
            key = next(key for key in keys if self.unknown[key] < UNKNOWN_MAX)
            # A stale read is likeliest right after a write to another node.
            for op in (choose.choice(["put", "put-if", "put-if", "delete"]), "get"):
                node = choose.randrange(len(self.nodes))
                if self.nodes[node].is_running():
                    self.record(node, op, key)

    def record(self, node, op, key):
        operation = {"node": node, "op": op, "key": key, "outcome": "unknown"}
        operation["call"] = time.monotonic_ns()
        try:
            self.send(self.clients[node], operation)
            operation["outcome"] = "ok"
        except ClientError as error:
            code = error.response["Error"]["Code"]
            if op == "get" and code == "NoSuchKey":
                operation.update(outcome="ok", value=ABSENT)
            elif op == "put-if" and code in ("PreconditionFailed", "NoSuchKey"):
                operation["outcome"] = "rejected"
            elif error.response["ResponseMetadata"]["HTTPStatusCode"] != 503:
                raise
        except BotoCoreError:
            pass  # A timeout or a broken connection: the outcome stays unknown.
        operation["return"] = time.monotonic_ns()
        if operation["outcome"] == "ok":
            self.last_seen[key] = operation.get("value", ABSENT)
        elif operation["outcome"] == "unknown" and op != "get":
            self.unknown[key] += 1
        self.history.append(operation)
        return operation["outcome"]

    def send(self, s3, operation):
        request = {"Bucket": BUCKET, "Key": operation["key"]}
        if operation["op"] == "get":
            body = s3.get_object(**request)["Body"].read()
            operation["value"] = int(body[:9])
            assert body == body_of(operation["value"]), operation
            return
        if operation["op"] == "delete":
            s3.delete_object(**request)
            return
        if operation["op"] == "put-if":
            expected = operation["expected"] = self.last_seen.get(operation["key"], ABSENT)
            if expected == ABSENT:
                request["IfNoneMatch"] = "*"
            else:
                request["IfMatch"] = f'"{md5(body_of(expected)).hexdigest()}"'
        operation["value"] = next(self.values)
        s3.put_object(Body=body_of(operation["value"]), **request)

    def wait_for_successes(self, count):
        start = len(self.history)

        def successes():
            return sum(operation["outcome"] == "ok" for operation in self.history[start:])

        wait(f"{count} more requests have succeeded", lambda: successes() >= count, 60)

    def read_all_keys(self):
        for key in {operation["key"] for operation in self.history}:
            wait(f"{key} can be read", lambda key=key: self.record(0, "get", key) == "ok")


class RealProcesses(unittest.TestCase):
    def test_requests_are_linearizable_while_leaders_freeze_and_die(self):
        with Cluster(3) as cluster, ThreadPoolExecutor(CLIENTS) as threads:
            cluster.nodes[0].s3().create_bucket(Bucket=BUCKET)
            workload = Workload(cluster.nodes)
            clients = [threads.submit(workload.run, seed) for seed in range(CLIENTS)]
            try:
                self.disturb(cluster, workload)
            finally:
                workload.stopping.set()
                for client in clients:
                    client.result()
            workload.read_all_keys()
        outcomes = {operation["outcome"] for operation in workload.history}
        self.assertLessEqual({"ok", "unknown"}, outcomes)
        verdict = check(workload.history)
        self.assertEqual(verdict.returncode, LINEARIZABLE, f"{verdict}\n{workload.history}")
        print(verdict.stdout, end="")

    def disturb(self, cluster, workload):
        workload.wait_for_successes(60)
        leader = cluster.leader()
        leader.freeze()
        workload.wait_for_successes(25)
        leader.thaw()
        workload.wait_for_successes(60)
        leader = cluster.leader()
        leader.kill()
        workload.wait_for_successes(60)
        leader.start()
        workload.wait_for_successes(60)


def sequence(*steps):
    """A history of one key, in which each operation returns before the next is called."""
    return [
        {"key": "k", "outcome": "ok", "call": 2 * number, "return": 2 * number + 1} | step
        for number, step in enumerate(steps)
    ]


class Checker(unittest.TestCase):
    def test_rejects_a_history_of_the_planted_bug_no_barrier(self):
        # One key of `simulator --cluster random --plant NoBarrier --histories DIR`.
        verdict = check_file(Path(__file__).resolve().parents[2] / "linearizability/no-barrier.jsonl")
        self.assertEqual(verdict.returncode, VIOLATION, verdict)

    def test_a_write_that_timed_out_takes_effect_late_or_never_but_not_twice(self):
        history = sequence(
            {"op": "put", "value": 1, "outcome": "unknown"},
            {"op": "get", "value": ABSENT},
            {"op": "get", "value": 1},
            {"op": "delete"},
            {"op": "get", "value": 1},
        )
        verdicts = [check(history[:length]).returncode for length in (2, 4, 5)]
        self.assertEqual(verdicts, [LINEARIZABLE, LINEARIZABLE, VIOLATION])

    def test_a_conditional_put_is_rejected_exactly_if_its_condition_fails(self):
        wins = {"op": "put-if", "expected": ABSENT, "value": 1}
        loses = wins | {"outcome": "rejected"}
        self.assertEqual(check(sequence(wins, loses)).returncode, LINEARIZABLE)
        self.assertEqual(check(sequence(wins, wins)).returncode, VIOLATION)
        self.assertEqual(check(sequence(loses)).returncode, VIOLATION)

    def test_an_empty_or_malformed_history_does_not_pass(self):
        for history in ([], [{}], sequence({"op": "list"})):
            self.assertEqual(check(history).returncode, BAD_INPUT, history)


if __name__ == "__main__":
    unittest.main()
