"""Under `kill -9`, elections and outages, every acknowledged object stays readable."""

import hashlib
import itertools
import random
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from botocore.exceptions import BotoCoreError, ClientError
from tier_fixture import MIB, OUTAGE, SHORT_DAY, TierCase, await_tier, put, read, tier, wait

# isort: split
from key_service import VaultCase, offline
from nodes import Cluster

# With three writers, this bounds a run at about 1 GiB.
WRITES_MAX = 1500


def digest(body):
    return hashlib.sha256(body).hexdigest()


class Ledger:
    """Clients that write, read, restore and delete through all nodes, and note what succeeded."""

    def __init__(self, nodes, **options):
        self.clients, self.options = [node.s3() for node in nodes], options
        self.objects, self.deleted, self.stop = {}, [], threading.Event()

    def __enter__(self):
        self.pool = ThreadPoolExecutor()
        self.writers = [self.pool.submit(self.work, writer) for writer in range(3)]
        return self

    def __exit__(self, *_):
        self.stop.set()
        self.pool.shutdown()
        for writer in self.writers:
            writer.result()

    def work(self, writer):
        choices, own = random.Random(writer), []
        for number in range(WRITES_MAX):
            if self.stop.wait(0.1):
                return
            s3, key = choices.choice(self.clients), f"{writer}/{number}"
            size = 17 * MIB if number % 150 == 50 * writer else choices.randrange(1, 200_000)
            try:
                self.objects[key] = digest(put(s3, key, size, **self.options))
                own.append(key)
                self.revisit(s3, own, choices)
            except BotoCoreError:
                pass
            except ClientError as error:
                status = error.response["ResponseMetadata"]["HTTPStatusCode"]
                is_restore = error.operation_name == "RestoreObject"
                assert status == 503 or (is_restore and status == 409), f"{key}: {error}"

    def revisit(self, s3, own, choices):
        key, action = choices.choice(own), choices.randrange(8)
        if action == 0:
            # If the delete fails, its outcome is unknown.
            own.remove(key)
            del self.objects[key]
            s3.delete_object(Bucket="data", Key=key)
            self.deleted.append(key)
        elif action == 1:
            s3.restore_object(Bucket="data", Key=key, RestoreRequest={"Days": 1})
        else:
            assert digest(read(s3, key)) == self.objects[key], f"{key} has other bytes"

    def await_writes(self):
        goal = len(self.objects) + 15
        wait("writes go on", lambda: len(self.objects) >= goal or self.has_ended(), 60)

    def has_ended(self):
        return any(writer.done() for writer in self.writers)


class LedgerCase(TierCase):
    def await_upload(self):
        """Returns when a new file is in the tier, so that the next fault strikes during a move."""
        before = self.files()
        wait("a file is uploaded", lambda: self.files() - before, 60)

    def check_ledger(self, ledger, node):
        pages = ledger.clients[0].get_paginator("list_objects_v2").paginate(Bucket="data")
        listed = {row["Key"] for page in pages for row in page["Contents"]}
        self.assertGreater(len(ledger.objects), 50)
        self.assertEqual(listed & set(ledger.deleted), set())
        await_tier(node, limit=120, state="healthy", versions=len(listed), deletedFiles=0)
        wait("no file is left over", lambda: len(self.files()) == tier(node)["files"])
        for s3, (key, written) in itertools.product(ledger.clients, ledger.objects.items()):
            self.assertEqual(digest(read(s3, key)), written, key)


class WithVault(LedgerCase, VaultCase):
    def test_crashes_and_outages_of_the_tier_and_of_vault(self):
        node = self.wrapped_node()
        node.announced.extend(OUTAGE)
        node.coffer("kms", "create", "payroll", "--service-key", self.key, "--yes")
        self.connect(node)
        self.create_tier(node)
        with Ledger([node], ServerSideEncryption="aws:kms", SSEKMSKeyId="payroll") as ledger:
            for victims in [
                [node],
                [self.minio],
                [self.vault],
                [node, self.minio],
                [node, self.vault],
                [node, self.minio, self.vault],
            ]:
                ledger.await_writes()
                self.await_upload()
                self.interrupt(node, victims)
            ledger.await_writes()
        self.check_ledger(ledger, node)
        node.stop()
        offline(node, "store", "check", *node.drives)

    def interrupt(self, node, victims):
        """Kills the victims, and starts the store before the servers that it needs."""
        for victim in victims:
            victim.kill()
        logged = len(node.log())
        if node in victims:
            node.launch()
        if self.vault in victims:
            wait("Vault is missed", lambda: "the key service" in node.log()[logged:])
            self.vault.unseal()
        node.wait_ready()
        if self.minio in victims:
            await_tier(node, state="unavailable")
            self.minio.start()


class ThreeNodes(LedgerCase):
    def test_leaders_are_killed_during_moves(self):
        with Cluster(3, environment=SHORT_DAY) as cluster:
            cluster.announce(*OUTAGE)
            follower = cluster.followers()[0]
            self.connect(follower)
            self.create_tier(follower)
            with Ledger(cluster.nodes) as ledger:
                for number in range(3):
                    leader = cluster.leader()
                    self.await_upload()
                    leader.kill()
                    ledger.await_writes()
                    if number == 1:
                        self.minio.kill()
                        for node in cluster.running():
                            await_tier(node, state="unavailable")
                        self.minio.start()
                    self.await_upload()
                    cluster.start()
                ledger.await_writes()
            self.check_ledger(ledger, cluster.followers()[0])


if __name__ == "__main__":
    unittest.main()
