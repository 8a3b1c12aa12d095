"""Planned work on a running cluster: restarts, key rotations, and backups across elections."""

import itertools
import secrets
import threading
import time
import tomllib
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from nodes import ROOT, Balancer, Cluster, Key, Request, wait

# isort: split
from archives import pattern
from formats import Files


class Clients:
    """Calls without retries, to objects and to the leader. Leaving the block raises any failure."""

    COUNT = 3
    PAUSE = 0.15

    def __init__(self, s3):
        self.s3, self.stopped, self.rounds = s3, threading.Event(), 0
        s3.create_bucket(Bucket="load")

    def work(self, client):
        s3 = self.s3
        for number in itertools.count():
            key = {"Bucket": "load", "Key": f"{client}-{number}"}
            body = pattern(key["Key"], 300_000 if number % 4 == 0 else 4_096)
            s3.put_object(Body=body, **key)
            assert s3.get_object(**key)["Body"].read() == body
            tags = {"TagSet": [{"Key": "last", "Value": key["Key"]}]}
            s3.put_bucket_tagging(Bucket="load", Tagging=tags)
            self.rounds += 1
            if self.stopped.wait(self.PAUSE):
                return

    def __enter__(self):
        self.pool = ThreadPoolExecutor(self.COUNT)
        self.results = self.pool.map(self.work, range(self.COUNT))
        return self

    def __exit__(self, *_):
        self.stopped.set()
        self.pool.shutdown()
        list(self.results)
        assert self.rounds > self.COUNT, "the clients made no progress"


def reloads(node):
    return node.log().count("reloaded the cluster keys")


def restart(node):
    node.kill()
    node.start()


class UnderLoad(unittest.TestCase):
    def test_the_cluster_key_is_rotated(self):
        with Cluster(3) as cluster, Balancer(cluster.nodes) as balancer:
            cluster.announce("previous cluster keys", "cluster key", "waiting", "is offline")
            old, new, first = cluster.key, secrets.token_hex(32), cluster.nodes[0]
            with Clients(balancer.s3()):
                first.write_keys("damaged")
                wait("it warns", lambda: "previous cluster keys stay in use" in first.log())
                for step, keys in enumerate([[old, new], [new, old], [new]], 1):
                    for node in cluster.nodes:
                        node.write_keys(*keys)
                    wait("all reload", lambda step=step: min(map(reloads, cluster.nodes)) == step)
                outdated = cluster.add(start=False)
                outdated.launch()
                wait("the old key is rejected", lambda: outdated.address in first.log())
                outdated.kill()
                time.sleep(4)  # longer than a connection outlives its key
            self.assertEqual(len(first.status()["nodes"]), 3)
            restart(cluster.followers()[0])

    def test_a_stopping_leader_finishes_what_was_forwarded(self):
        with Cluster(3) as cluster, Balancer(cluster.nodes, keep_alive=True) as balancer:
            cluster.announce("is offline")
            leader, follower = cluster.leader(), cluster.followers()[0]
            files = Files(follower)
            upload = files.upload("tool", "1.0.0", pattern(1, 1 << 20))
            with Clients(balancer.s3()):
                slow = follower.begin(upload._replace(headers={"Expect": "100-continue"}))
                self.assertIn(b"100 Continue", slow.socket.recv(100))
                slow.send(upload.body[:-1])
                leader.process.terminate()
                wait("it is not ready", lambda: not leader.is_ready())
                served = leader.signed(Request("GET", "/")).expect(200)
                self.assertEqual(served.headers["Connection"], "close")
                time.sleep(1)  # a premature handover would be over by now
                slow.send(upload.body[-1:]).answer().expect(201)
                self.assertEqual(leader.exit_code(), 0)
                leader.start()
            self.assertTrue(files.read("tool", "1.0.0").body == upload.body)


class Restarts(unittest.TestCase):
    def test_a_rolling_restart_fails_no_call(self):
        with Cluster(3) as cluster, Balancer(cluster.nodes, keep_alive=True) as balancer:
            cluster.announce("is offline")
            with Clients(balancer.s3()):
                for node in cluster.nodes:
                    node.stop()
                    cluster.start()
            for node in cluster.nodes:
                node.process.terminate()
            self.assertEqual([node.exit_code() for node in cluster.nodes], [0] * 3)

    def test_only_requests_that_a_frozen_leader_has_begun_fail(self):
        with Cluster(3) as cluster:
            cluster.announce("is offline")
            leader, follower = cluster.leader(), cluster.followers()[0]
            files = Files(follower)
            upload = files.upload("tool", "1.0.0", b"late")
            begun = follower.begin(upload._replace(headers={"Expect": "100-continue"}))
            self.assertIn(b"100 Continue", begun.socket.recv(100))
            leader.freeze()
            begun.send(upload.body)
            published = files.published("tool", "1.0.0")
            self.assertIn(b"may have taken effect", begun.answer().expect(503).body)
            leader.thaw()
            cluster.wait_healthy()
            self.assertEqual(leader.ask("GET", upload.path).body, published)

    def test_the_root_key_changes_once_all_nodes_agree(self):
        new = Key("NEWROOTACCESSKEY", secrets.token_hex(20))

        def statuses(node):
            return [node.signed(Request("GET", "/"), key).status for key in [ROOT, new]]

        with Cluster(3) as cluster:
            cluster.announce("is offline", "root key")
            for node in cluster.nodes:
                self.assertEqual(statuses(node), [200, 403])
                node.environment["COFFER_ROOT_ACCESS_KEY"] = new.access
                node.environment["COFFER_ROOT_SECRET_KEY"] = new.secret
                restart(node)
                wait("it warns", lambda: "different root key" in cluster.nodes[0].log())
            wait("it changes", lambda: list(map(statuses, cluster.nodes)) == [[403, 200]] * 3)

    def test_a_generated_root_key_is_on_every_node(self):
        unset = {"COFFER_ROOT_ACCESS_KEY": "", "COFFER_ROOT_SECRET_KEY": ""}
        with Cluster(3, environment=unset, start=False) as cluster:
            for node in cluster.nodes:
                node.launch()
            for node in cluster.nodes:
                node.wait_ready()
            files = {Path(node.drives[0], "credentials").read_text() for node in cluster.nodes}
            self.assertEqual(len(files), 1)
            key = Key(*tomllib.loads(files.pop())["user"].split(":", 1))
            for node in cluster.nodes:
                node.signed(Request("GET", "/"), key).expect(200)

    def test_scheduled_backups_follow_the_leader(self):
        def backups(node):
            return node.log().count("Scheduled backup")

        with Cluster(3, start=False) as cluster:
            cluster.announce("is offline", "Scheduled backup")
            for node in cluster.nodes:
                node.configure(f'[backup]\ntarget = "{cluster.folder}/saved"\nschedule = "2 s"\n')
            cluster.start()
            leader, followers = cluster.leader(), cluster.followers()
            leader.signed(Request("PUT", "/photos")).expect(200)
            wait("it makes backups", lambda: backups(leader) >= 2)
            for node in followers:
                self.assertEqual(backups(node), 0)
                self.assertIsNotNone(node.ask("GET", "/-/health").json()["backup"]["age_seconds"])
            leader.kill()
            successor = cluster.leader()
            wait("its successor makes backups", lambda: backups(successor) >= 2)
            self.assertFalse(successor.ask("GET", "/-/health").json()["backup"]["failing"])


if __name__ == "__main__":
    unittest.main()
