"""Under `kill -9`, elections and outages, every acknowledged write is delivered and replicated."""

import contextlib
import itertools
import os
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from botocore.exceptions import BotoCoreError, ClientError
from delivery import Hook, migration, notify, replicate, settled
from migration import s3_client, set_versioning, versions, wait
from notifications import listen, next_object


def check_ledger(test, nodes, far_url, faults, bucket="ledger"):
    """Writes to all nodes while `faults` runs, and goes on for a while at each of its yields."""
    clients, far = [s3_client(node.url) for node in nodes], s3_client(far_url)
    hook, acknowledged, stop = Hook(test, nodes[0]), [], threading.Event()
    for s3 in clients[0], far:
        s3.create_bucket(Bucket=bucket)
        set_versioning(s3, bucket)
    migration.add_target(nodes[0], "ledger", far_url)
    notify(clients[0], bucket, hook.rule())
    replicate(nodes[0], bucket, "ledger")

    def write(writer):
        for number in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
            s3, at = (
                clients[number % len(clients)],
                {"Bucket": bucket, "Key": f"{writer}/{number % 5}"},
            )
            with contextlib.suppress(BotoCoreError, ClientError):
                done = (
                    s3.put_object(**at, Body=os.urandom(100))
                    if number % 7
                    else s3.delete_object(**at)
                )
                acknowledged.append((at["Key"], done["VersionId"]))
            time.sleep(0.02)

    with ThreadPoolExecutor() as pool:
        writers = [pool.submit(write, writer) for writer in range(3)]
        try:
            for step, _ in enumerate(faults):
                hook.rejects = lambda _, is_down=step % 3 == 1: is_down
                goal = len(acknowledged) + 40
                wait("writes go on", lambda goal=goal: len(acknowledged) >= goal, 120)
        finally:
            stop.set()
    for writer in writers:
        writer.result()
    hook.rejects = lambda _: False
    test.assertEqual(settled(nodes[0], bucket, "notifications")["lost"], 0)
    settled(nodes[0], bucket)

    stored = versions(clients[0], bucket)
    delivered = list(dict.fromkeys((it["key"], it["versionId"]) for it in hook.objects()))
    test.assertLessEqual(set(acknowledged), set(delivered))
    # Version ids ascend, and the sort is stable: this compares each key's order of first arrival.
    test.assertEqual(sorted(delivered, key=lambda it: it[0]), sorted(row[:2] for row in stored))
    test.assertEqual(len({it["id"] for it in hook.messages}), len(stored))
    test.assertEqual(
        *(
            [(row[0], *row[2:5]) for row in rows if row[2]]
            for rows in (versions(far, bucket), stored)
        )
    )


def crashes(*stores):
    for store in stores:
        yield
        store.kill()
        store.start()
    yield


def elections(cluster, rounds):
    for _ in range(rounds):
        yield
        leader = cluster.leader()
        leader.kill()
        yield
        leader.start()
        cluster.wait_healthy()


class Ledger(migration.Case):
    def test_crashes_of_both_stores(self):
        source = migration.Store()
        self.addCleanup(source.remove)
        check_ledger(self, [source], self.store.url, crashes(source, self.store, source, source))
        source.check()

    def test_elections(self):
        with migration.Cluster() as cluster:
            check_ledger(
                self, cluster.running(), self.store.url, elections(cluster, 2), "elections"
            )
            first, second = cluster.followers()
            with listen(first, "/elections?") as stream:
                second.s3().put_object(Bucket="elections", Key="heard")
                self.assertEqual(next_object(stream)["key"], "heard")


if __name__ == "__main__":
    unittest.main()
