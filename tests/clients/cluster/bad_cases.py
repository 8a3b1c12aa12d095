"""Directories that were wiped, copied, rolled back or damaged, wrong keys, and a lost majority."""

import os
import secrets
import shutil
import time
import unittest
from contextlib import ExitStack, contextmanager
from pathlib import Path

from founding import assert_fails, create_store, is_formatted, wait_for_log
from nodes import Cluster, Key, Request, free_port, wait
from small_drives import small_drive


class Objects:
    """Small and large objects in a versioned bucket, and what each must read as."""

    def __init__(self, node):
        self.expected = {}
        client = node.s3(retries=True)
        client.create_bucket(Bucket="data")
        client.put_bucket_versioning(Bucket="data", VersioningConfiguration={"Status": "Enabled"})
        self.add(node)

    def add(self, node):
        client = node.s3(retries=True)
        for size in [10, 5000, 200_000] * 3:
            key, body = f"object-{len(self.expected)}", os.urandom(size)
            version = client.put_object(Bucket="data", Key=key, Body=body)["VersionId"]
            self.expected[key] = (version, body)

    def check(self, nodes):
        for node in nodes:
            client = node.s3(retries=True)
            for key, expected in self.expected.items():
                found = client.get_object(Bucket="data", Key=key)
                assert (found["VersionId"], found["Body"].read()) == expected, key


def secrets_on(node):
    names = (name for drive in node.drives for name in os.listdir(drive))
    return [name for name in names if name.startswith(("store.key", "credentials"))]


@contextmanager
def filled_cluster(**options):
    with Cluster(**options) as cluster:
        cluster.announce("is offline", "redundancy")
        yield cluster, Objects(cluster.nodes[0])


def members(node, field):
    return {each["id"]: each[field] for each in node.status()["nodes"]}


def replace_directory(source, target):
    shutil.rmtree(target, ignore_errors=True)
    shutil.copytree(source, target)


def check_carries_its_share(cluster, objects, node):
    """The cluster becomes healthy, and then works on the vote and the shards of this node."""
    cluster.wait_healthy()
    next(other for other in cluster.running() if other is not node).kill()
    wait("one is offline", lambda: "away" in members(node, "state").values())
    objects.add(node)
    objects.check(cluster.running())


class Directories(unittest.TestCase):
    def test_a_wiped_founder_joins_under_a_new_id(self):
        with filled_cluster() as (cluster, objects):
            first, second, _ = cluster.nodes
            before = first.status()
            first.kill()
            old = shutil.move(first.drives[0], f"{first.folder}/old")
            first.start()
            after = first.status()
            self.assertEqual(after["cluster"], before["cluster"])
            self.assertNotEqual(after["self"], before["self"])
            self.assertEqual(members(second, "state")[before["self"]], "away")
            self.assertFalse(after["healthy"])
            objects.check([first])

            second.coffer("node", "remove", first.address, "--yes")
            self.assertNotIn(before["self"], members(second, "state"))
            returned = cluster.add(start=False)
            returned.drives = [old]
            assert_fails(returned, "was removed from its cluster")
            self.assertEqual(secrets_on(returned), [])
            check_carries_its_share(cluster, objects, first)

    def test_a_copy_is_rejected_and_a_move_is_followed(self):
        with filled_cluster() as (cluster, objects):
            node = cluster.nodes[2]
            own = node.status()["self"]
            node.kill()
            copy = cluster.add(start=False)
            replace_directory(node.drives[0], copy.drives[0])
            node.start()
            assert_fails(copy, f"a copy of the node that is running at {node.address}")

            node.kill()
            node.address = f"127.0.0.1:{free_port()}"
            node.start()
            wait("it has moved", lambda: members(node, "address")[own] == node.address)
            check_carries_its_share(cluster, objects, node)

    def test_all_nodes_change_their_addresses_at_once(self):
        with filled_cluster() as (cluster, objects):
            for node in cluster.nodes:
                node.kill()
                node.address = f"127.0.0.1:{free_port()}"
            cluster.peers[:] = [node.address for node in cluster.nodes]
            cluster.start()
            objects.check(cluster.nodes)

    def test_a_node_that_was_rolled_back_takes_a_snapshot(self):
        with filled_cluster(drives=2) as (cluster, objects):
            cluster.announce("raft id", "share a device")
            node = cluster.nodes[0]
            node.kill()
            for drive in node.drives:
                replace_directory(drive, f"{drive}.old")
            cluster.start()
            objects.add(node)
            node.kill()
            for drive in node.drives:
                replace_directory(f"{drive}.old", drive)
            node.start()
            self.assertIn("received a snapshot", node.log())
            objects.check([node])
            cluster.wait_healthy()
            node.check()
            check_carries_its_share(cluster, objects, node)

    def test_a_damaged_log_is_replaced_from_the_others(self):
        with filled_cluster() as (cluster, objects):
            cluster.announce("raft id", "damage", "lost", "loss")
            node = cluster.nodes[0]
            objects.add(node)
            node.kill()
            for segment in Path(node.drives[0], "seg").glob("*.seg"):
                segment.write_bytes(segment.read_bytes().replace(b"object-4", b"damaged!"))
            shutil.rmtree(f"{node.drives[0]}/idx")
            cluster.announce("rebuilt")
            assert_fails(node, "shows a leader")
            node.start("--accept-loss")
            self.assertIn("received a snapshot", node.log())
            check_carries_its_share(cluster, objects, node)

    def test_a_damaged_consensus_log_needs_no_operator(self):
        with filled_cluster() as (cluster, objects):
            cluster.announce("consensus log")
            node = cluster.nodes[0]
            node.kill()
            for file in Path(node.drives[0]).glob("consensus*"):
                file.write_bytes(os.urandom(file.stat().st_size))
            node.start()
            self.assertEqual(node.log().count("received a snapshot"), 1)
            check_carries_its_share(cluster, objects, node)

    def test_a_member_is_never_used_alone_or_mixed_with_another(self):
        with filled_cluster() as (cluster, objects):
            first, second, _ = cluster.nodes
            first.kill()
            second.kill()
            first.peers = []
            assert_fails(first, "member of a cluster")
            first.peers = cluster.peers
            self.assertIn("cluster", first.coffer("store", "reset-key", *first.drives, code=1))
            first.drives.append(second.drives[0])
            assert_fails(first, "different nodes")
            first.drives.pop()
            cluster.start()

            stranger = cluster.add(start=False)
            create_store(stranger)
            stranger.peers = [stranger.address, *cluster.peers]
            assert_fails(stranger, "stores cannot be merged")
            objects.check(cluster.running())


class Settings(unittest.TestCase):
    def test_a_store_key_that_is_kept_off_the_drives_is_not_sent(self):
        with Cluster(environment={"COFFER_STORE_KEY": secrets.token_hex(32)}) as cluster:
            self.assertEqual(list(Path(cluster.folder).rglob("store.key")), [])
            node = cluster.add(start=False)
            node.environment["COFFER_STORE_KEY"] = secrets.token_hex(32)
            assert_fails(node, "store key differs")
            del node.environment["COFFER_STORE_KEY"]
            assert_fails(node, "keeps its store key off the drives")
            self.assertFalse(is_formatted(node))
            self.assertEqual(len(members(cluster.nodes[0], "state")), 3)

    def test_another_root_key_on_one_node_is_reported_and_ignored(self):
        with Cluster() as cluster:
            cluster.announce("root key")
            node = cluster.add(start=False)
            other = Key("OTHERROOTACCESSKEY00", secrets.token_hex(20))
            node.environment["COFFER_ROOT_ACCESS_KEY"] = other.access
            node.environment["COFFER_ROOT_SECRET_KEY"] = other.secret
            node.start()
            wait_for_log(node, "different root key")
            node.manage("GET", "nodes").expect(200)
            node.manage("GET", "nodes", key=other).expect(401, 403)

    def test_an_empty_node_with_dead_peers_is_still_empty_after_a_minute(self):
        with Cluster(start=False) as cluster:
            cluster.announce("still waiting")
            node = cluster.nodes[0]
            node.launch()
            time.sleep(61)
            self.assertFalse(is_formatted(node) or node.is_ready())
            lines = [line for line in node.log().splitlines() if "waiting for 127" in line]
            self.assertTrue(all(peer in lines[-1] for peer in cluster.peers[1:]))
            self.assertIn(len(lines), range(2, 6))


class Members(unittest.TestCase):
    def test_three_nodes_always_stay_and_a_drained_leader_never_returns(self):
        with filled_cluster() as (cluster, objects):
            leader, other = cluster.leader(), cluster.followers()[0]
            for command in (["drain"], ["remove", "--yes"]):
                rejection = other.coffer("node", *command, leader.address, code=None)
                self.assertIn("fewer than three", rejection)
            self.assertIn("node list", other.coffer("node", "drain", "127.0.0.1:1", code=None))

            replaced = leader.cli_json("store-key", "rotate", "--yes")["previousId"]
            leader.coffer("store-key", "retire")
            new = cluster.add()
            wait("it has the replaced key", lambda: f"store.key.{replaced}" in secrets_on(new))
            rejection = other.coffer("node", "remove", new.address, "--yes", code=None)
            self.assertIn("is running", rejection)
            other.coffer("node", "drain", leader.address)
            self.assertEqual(leader.exit_code(), 0)
            self.assertEqual(secrets_on(leader), [])
            # As if it had crashed before it could erase them.
            shutil.copy(f"{other.drives[0]}/store.key", leader.drives[0])
            Path(leader.drives[0], "credentials").touch()
            assert_fails(leader, "was removed from its cluster")
            self.assertEqual(secrets_on(leader), [])
            self.assertEqual(list(members(other, "role").values()), ["voter"] * 3)
            check_carries_its_share(cluster, objects, new)
            # If no peer confirms the removal, this may be the last copy.
            for node in cluster.running():
                node.kill()
            shutil.copy(f"{other.drives[0]}/store.key", leader.drives[0])
            assert_fails(leader, "was removed from its cluster")
            self.assertEqual(secrets_on(leader), ["store.key"])

    def test_a_drain_that_does_not_fit_is_rejected(self):
        with Cluster(4, start=False) as cluster, ExitStack() as mounts:
            cluster.announce("full", "space")
            for node, size in zip(cluster.nodes, [160, 192, 192, 192], strict=True):
                small_drive(node.drives[0], size, mounts)
            cluster.start()
            for node in cluster.nodes:
                mounts.callback(node.kill)
            node = cluster.nodes[-1]
            node.signed(Request("PUT", "/data")).expect(200)
            for number in range(100):
                response = node.signed(Request("PUT", f"/data/{number}", bytes(4 << 20)))
                if b"is full" in response.body:
                    break
            rejection = node.coffer("node", "drain", node.address, "--no-wait", code=None)
            self.assertIn("cannot be drained", rejection)
            self.assertNotIn("draining", members(node, "state").values())

    def test_a_learner_takes_the_vote_of_a_node_that_stays_away(self):
        with filled_cluster() as (cluster, objects):
            learner, dead = cluster.add(), cluster.followers()[0]
            ids = [node.status()["self"] for node in (learner, dead)]

            def roles():
                return [members(learner, "role")[each] for each in ids]

            self.assertEqual(roles(), ["learner", "voter"])
            dead.kill()
            wait("the roles are swapped", lambda: roles() == ["voter", "learner"], 90)
            cluster.start()
            objects.check([dead])

    def test_recovery_keeps_a_survivor_that_was_ahead(self):
        with filled_cluster() as (cluster, objects):
            cluster.announce("leader")
            kept, survivor, lost = cluster.nodes
            old = survivor.status()["cluster"]
            objects.check([survivor])
            survivor.kill()
            put = kept.s3(retries=True).put_object
            forgotten = {put(Bucket="data", Key="late")["VersionId"] for _ in range(20)}
            kept.kill()
            lost.kill()

            recover = ["node", "recover", *survivor.drives]
            self.assertRegex(survivor.coffer(*recover, code=2), r"\([3-9] of 9 extents")
            report = survivor.coffer(*recover, "--keep", kept.address, "--yes")
            self.assertIn("(0 of 9 extents", report)
            survivor.start()
            kept.start()
            self.assertNotEqual(survivor.status()["cluster"], old)
            self.assertEqual(kept.status()["cluster"], survivor.status()["cluster"])
            self.assertEqual(kept.s3().list_objects_v2(Bucket="data", Prefix="late")["KeyCount"], 0)
            objects.add(kept)
            objects.check([survivor, kept])
            self.assertFalse(forgotten & {version for version, _ in objects.expected.values()})

            assert_fails(lost, "without this node")
            shutil.rmtree(lost.drives[0])
            lost.start()
            check_carries_its_share(cluster, objects, lost)


if __name__ == "__main__":
    unittest.main()
