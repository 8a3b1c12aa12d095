"""Planned changes of a cluster: zones, another node, more parity, a new disk, a new version."""

import json
import os
import shutil
import sys
import tarfile
import unittest
from pathlib import Path

from bad_cases import Objects, members
from founding import assert_fails
from nodes import COFFER, Balancer, Cluster, s3_client, wait
from operations import Clients

sys.path.append(str(Path(__file__).resolve().parent.parent / "site"))

from sites import SECOND_ROOT, Pair, Site, read

STORES = Path(__file__).resolve().parents[2] / "tests/released/stores"
FORMAT_6 = 1 << 22


def parity(node):
    return node.manage("GET", "drives").json()["parity"]


def can_stop(node):
    return node.ask("GET", "/-/can-stop", key=None).expect(200, 503).status == 200


class Changes(unittest.TestCase):
    def test_a_cluster_with_zones_grows_and_gets_a_new_disk(self):
        with Cluster(3, start=False) as cluster:
            for node, zone in zip(cluster.nodes, "abc", strict=True):
                node.environment["COFFER_CLUSTER_ZONE"] = zone
            cluster.start()
            first, second, third = cluster.nodes
            objects = Objects(first)
            first.coffer("node", "can-stop", third.address, "--wait", "20")

            third.kill()
            shutil.rmtree(third.drives[0])
            wait("the probe fails", lambda: not can_stop(second))
            # The node that misses the third one first takes that for a broken link.
            wait("it says why", lambda: "no majority" in second.coffer("node", "can-stop", code=3))
            second.coffer("node", "list", "--check", code=3)
            third.start()
            wait("the probe succeeds", lambda: can_stop(second))
            self.assertEqual(first.cli_json("object", "unreadable")["objects"], [])

            fourth = cluster.add(start=False)
            fourth.start("--cluster-zone", "A")
            cluster.wait_healthy()
            self.assertEqual(sorted(members(first, "zone").values()), ["a", "a", "b", "c"])
            self.assertIn("from 1 to 2", first.coffer("node", "parity", "3", "--yes", code=None))
            self.assertIn("2+2", second.coffer("node", "parity", "2", "--dry-run"))
            self.assertEqual(parity(first), 1)
            second.coffer("node", "parity", "2", "--yes")
            wait("it has risen", lambda: parity(first) == 2)

            wait("a zone may fail", lambda: first.status()["toleratesZone"])
            first.kill()
            fourth.kill()
            cluster.leader()
            objects.check([third])


def is_marked(node):
    identities = [Path(drive, "drive.id").read_bytes() for drive in node.drives]
    return all(int.from_bytes(it[16:24], "little") & FORMAT_6 for it in identities)


def files(directory):
    return {path: path.read_bytes() for path in Path(directory).rglob("*") if path.is_file()}


def restart(node, binary):
    node.stop()
    node.binary = binary
    node.start()


def write_records(node, name):
    """Stores rows and documents of the kinds that the previous release wrote in older versions."""
    node.s3().create_bucket(Bucket=name)
    node.s3().put_bucket_tagging(Bucket=name, Tagging={"TagSet": [{"Key": "name", "Value": name}]})
    node.s3().put_object(Bucket=name, Key="secret", Body=name.encode(), ServerSideEncryption="AES256")
    node.coffer("registry", "create", f"{name}-npm", "--format", "npm")
    Path(node.folder, "secret").write_text("a secret")
    where = ["--url", node.url, "--access-key", "any", "--secret-file", "secret"]
    node.coffer("target", "create", name, *where, "--no-test")
    return node.user(name, "readwrite")


def check_records(node, name, key):
    assert read(s3_client(node.url, key), name, "secret") == name.encode()
    assert node.s3().get_bucket_tagging(Bucket=name)["TagSet"] == [{"Key": "name", "Value": name}]
    assert f"{name}-npm" in node.manage("GET", "repositories").expect(200).body.decode()
    node.manage("GET", f"targets/{name}").expect(200)


class Upgrade(Pair):
    """`PREVIOUS_COFFER` names a build of the previous release, 9a1d7471."""

    def setUp(self):
        self.previous = os.environ["PREVIOUS_COFFER"]

    def test_a_rolling_upgrade_fails_no_request_and_can_go_back_until_its_last_node(self):
        with Cluster(3, drives=2, start=False) as cluster:
            cluster.announce("share a device")
            for node in cluster.nodes:
                node.binary = self.previous
            cluster.start()
            first, second, last = cluster.nodes
            objects = Objects(first)

            def install(node, binary):
                restart(node, binary)
                cluster.wait_healthy()

            with Balancer(cluster.nodes, keep_alive=True) as balancer, Clients(balancer.s3()):
                install(first, COFFER)
                install(second, COFFER)
                self.assertIn(f"an older version runs on {last.address}", first.coffer("node", "list"))
                removal = first.coffer("node", "drain", last.address, "--dry-run", code=None, warnings=True)
                self.assertIn("cannot be undone", removal)
                # After this restart a new node leads, and writes the records.
                install(last, self.previous)
                self.assertIsNot(cluster.leader(), last)
                key = write_records(first, "mixed")
                for node in first, second:
                    install(node, self.previous)
                for node in cluster.nodes:
                    check_records(node, "mixed", key)

                install(first, COFFER)
                install(second, COFFER)
                self.assertFalse(any(map(is_marked, cluster.nodes)))
                install(last, COFFER)
                wait("all drives are marked", lambda: all(map(is_marked, cluster.nodes)), 60)

            objects.check(cluster.nodes)
            check_records(last, "mixed", key)
            last.stop()
            last.binary = self.previous
            assert_fails(last, "a newer version has served this drive")

    def test_a_node_does_not_start_beside_the_nodes_of_an_older_cluster(self):
        with Cluster(3, start=False) as cluster:
            with tarfile.open(STORES / "be12eb54-cluster.tar.xz") as archive:
                archive.extractall(cluster.folder, filter="tar")
            for number, node in enumerate(cluster.nodes):
                node.drives, node.key_file = [f"{cluster.folder}/drive-{number}"], f"{cluster.folder}/cluster.key"
            # Without its third node, the previous release leaves the cluster at the level of be12eb54.
            old, new, _ = cluster.nodes
            cluster.announce("is offline", "the clock is", "still waiting")
            old.binary = self.previous
            old.launch()
            wait("it has started", lambda: "started as a member" in old.log())
            identity = Path(new.drives[0], "drive.id").read_bytes()
            assert_fails(new, "stop all nodes, upgrade all of them")
            self.assertEqual(Path(new.drives[0], "drive.id").read_bytes(), identity)

    def test_after_a_rollback_backups_fail_with_an_alert_until_they_get_a_new_target(self):
        with Cluster(1, start=False) as cluster:
            [node] = cluster.nodes
            [drive], copy, target = node.drives, f"{cluster.folder}/copy", f"{cluster.folder}/backups"
            cluster.announce("a newer version of Coffer has written this backup")
            node.peers, node.binary = [], self.previous
            node.environment["COFFER_BACKUP_TARGET"] = target
            node.start()
            key = write_records(node, "old")
            node.coffer("backup", "create")
            node.stop()
            shutil.copytree(drive, copy)

            self.assertIn("cannot be undone", node.coffer("config", "check", drive))
            node.coffer("store", "check", drive)
            self.assertEqual(files(drive), {Path(drive, it.relative_to(copy)): data for it, data in files(copy).items()})
            node.binary = COFFER
            node.start()
            self.assertEqual(node.log().count("upgraded the drive to format 6"), 1)
            self.assertNotIn("cannot be undone", node.coffer("config", "check", drive))
            node.coffer("backup", "create")
            node.stop()
            node.binary, upgraded = self.previous, files(drive)
            assert_fails(node, "a newer version has served this drive")
            self.assertEqual(files(drive), upgraded)

            shutil.rmtree(drive)
            shutil.copytree(copy, drive)
            backups = files(target)
            node.environment["COFFER_BACKUP_SCHEDULE"] = "1 s"
            node.start()
            wait("there is an alert", lambda: "a newer version" in node.manage("GET", "alerts").body.decode())
            node.stop()
            self.assertEqual(files(target), backups)
            del node.environment["COFFER_BACKUP_SCHEDULE"]
            node.environment["COFFER_BACKUP_TARGET"] = f"{target}-2"
            node.start()
            node.coffer("backup", "create")
            node.coffer("backup", "verify")
            check_records(node, "old", key)

    def test_an_export_from_the_previous_release_has_the_true_format(self):
        with Cluster(1, start=False) as cluster:
            [node] = cluster.nodes
            node.peers, node.binary = [], self.previous
            node.start()
            node.coffer("registry", "create", "channel", "--format", "conda")
            node.binary = COFFER
            node.coffer("registry", "export", "channel", "channel.tar")
            restart(node, COFFER)
            node.coffer("registry", "import", "copy", "channel.tar")
            listed = json.loads(node.manage("GET", "repositories").body)["repositories"]
            self.assertEqual([it["format"] for it in listed], ["conda", "conda"])

    def test_a_pair_with_the_previous_release_works_in_both_directions(self):
        self.a, self.b = Site(self), Site(self, SECOND_ROOT, binary=self.previous)
        self.a.add_target("second", self.b)
        self.pair()
        key = write_records(self.a.node, "new")
        self.a.sync()
        self.b.coffer("site", "promote", "--yes")
        self.a.becomes("standby")
        check_records(self.b.node, "new", key)

        key = write_records(self.b.node, "old")
        self.b.sync()
        self.a.coffer("site", "promote", "--yes")
        check_records(self.a.node, "old", key)


if __name__ == "__main__":
    unittest.main()
