"""Objects that cannot be read: listing them, and getting them back from a late node or a backup."""

import json
import re
import shutil
import unittest
from pathlib import Path

from bad_cases import Objects, filled_cluster
from founding import assert_fails
from nodes import Cluster, wait


def unreadable(node):
    """The version of each key that is listed; None while the store counts."""
    response = node.manage("GET", "unreadable").expect(200, 503)
    if response.status == 200:
        return {each["key"]: each["versionId"] for each in response.json()["objects"]}
    return None


def failing(node, objects):
    client, found = node.s3(), {}
    for key, (version, _) in objects.expected.items():
        try:
            client.get_object(Bucket="data", Key=key)["Body"].read()
        except client.exceptions.ClientError:
            found[key] = version
    return found


def recover_alone(cluster, survivor):
    cluster.announce("without this node", "damaged", "not be read", "leader")
    # A read makes sure that it has all writes.
    survivor.s3().head_bucket(Bucket="data")
    for node in cluster.running():
        node.kill()
    survivor.coffer("node", "recover", *survivor.drives, "--yes")
    survivor.start()


def corrupt(drives, body):
    """Damages the start of each half of a body: all copies, or both data shards of a stripe."""
    for segment in (path for drive in drives for path in Path(drive).glob("seg/*.seg")):
        with segment.open("r+b") as file:
            content = file.read()
            for start in (100, len(body) // 2 + 500):
                if (offset := content.find(body[start : start + 16])) >= 0:
                    file.seek(offset)
                    file.write(bytes(16))


def repair(node, **options):
    restore = ["restore", f"{node.folder}/backup", "--bucket", "data", "--replace-unreadable"]
    return node.coffer(*restore, **options)


class LateSurvivor(unittest.TestCase):
    def test_it_hands_in_its_shards_as_it_advises(self):
        with filled_cluster() as (cluster, objects):
            _, late, survivor = cluster.nodes
            recover_alone(cluster, survivor)
            self.assertEqual(wait("it has counted", lambda: unreadable(survivor)), failing(survivor, objects))
            objects.add(survivor)
            assert_fails(late, "coffer node readmit")
            survivor.coffer(*re.search(r"`coffer (node readmit .*?)`", late.log())[1].split())
            late.start()
            wait("nothing is unreadable", lambda: unreadable(late) == {})
            objects.check([survivor, late])

    def test_a_second_recovery_discards_no_upload_of_the_first(self):
        with filled_cluster() as (cluster, objects):
            cluster.announce("recovered separately")
            _, late, survivor = cluster.nodes
            late_id = late.status()["self"]
            recover_alone(cluster, survivor)
            report = late.coffer("node", "recover", *late.drives, "--keep", survivor.address, "--yes")
            self.assertIn("only if the kept nodes return", report)
            late.start()
            wait("it is reported", lambda: "recovered separately" in str(survivor.status()))
            objects.add(survivor)
            survivor.kill()
            survivor.start()
            self.assertNotEqual(survivor.status()["cluster"], late.status()["cluster"])

            # The way out that the manual describes. The late node is unused, so it follows.
            late.kill()
            survivor.coffer("node", "readmit", late_id, late.address)
            survivor.kill()
            survivor.coffer("node", "recover", *survivor.drives, "--keep", late.address, "--yes")
            survivor.start()
            late.launch()
            wait("nothing is unreadable", lambda: unreadable(survivor) == {}, 60)
            objects.check([survivor])

    def test_wiped_founders_join_a_survivor_that_they_do_not_know(self):
        with filled_cluster() as (cluster, _):
            founders, survivor = list(cluster.nodes), cluster.add()
            recover_alone(cluster, survivor)
            for node in founders:
                shutil.rmtree(node.drives[0])
                node.launch()
            for node in founders:
                node.wait_ready()
                self.assertEqual(node.status()["cluster"], survivor.status()["cluster"])


class FromBackup(unittest.TestCase):
    def test_a_recovered_cluster_gets_its_versions_back(self):
        with filled_cluster() as (cluster, objects):
            node = cluster.nodes[0]
            cluster.announce("Missing or corrupt in this backup")
            self.assertEqual(len(re.findall(r"Node \S+ .* verified", node.coffer("scrub", warnings=True))), 3)
            self.assertTrue(all(each.manage("GET", "scrub").json()["last"] for each in cluster.nodes))
            node.coffer("backup", "create", f"{node.folder}/backup")
            newer = node.s3().put_object(Bucket="data", Key="newer", Body=bytes(200_000))["VersionId"]
            recover_alone(cluster, node)
            lost = wait("it has counted", lambda: unreadable(node))
            self.assertIn("data/newer", node.coffer("object", "unreadable", code=3))
            node.kill()
            self.assertIn("data/newer", node.coffer("store", "check", *node.drives, code=3))
            node.start()

            report = repair(node, code=3)
            self.assertIn(f"repaired: {len(lost) - 1}. Missing or corrupt in this backup: 1", report)
            objects.check([node])
            wait("one is left", lambda: unreadable(node) == {"newer": newer})

    def test_objects_that_were_lost_with_a_disk_do_not_prevent_a_backup(self):
        with filled_cluster() as (cluster, objects):
            cluster.announce("damage", "corrupt", "not be read", "unreadable")
            node, second, wiped = cluster.nodes
            wiped.kill()
            shutil.rmtree(wiped.drives[0])
            for _, body in objects.expected.values():
                if len(body) > 100_000:
                    corrupt(node.drives + second.drives, body)
            wiped.start()
            wait("they are listed", lambda: unreadable(node))
            backup = ["backup", "create", f"{node.folder}/backup"]
            wait("it is made", lambda: "missing objects" in node.coffer(*backup, code=None))

    def test_one_machine_gets_its_versions_back(self):
        for drives in (1, 3):
            with self.subTest(drives=drives), Cluster(1, drives, start=False) as cluster:
                cluster.announce("damage", "corrupt", "not be read", "share a device")
                node = cluster.nodes[0]
                node.peers = []
                node.start()
                objects = Objects(node)
                node.coffer("backup", "create", f"{node.folder}/backup")
                node.stop()
                node.start()
                damaged = {key: objects.expected[key] for key in ("object-1", "object-2")}
                for _, body in damaged.values():
                    corrupt(node.drives, body)
                node.coffer("scrub", code=3)
                versions = {key: version for key, (version, _) in damaged.items()}
                wait("both are listed", lambda node=node, versions=versions: unreadable(node) == versions)

                self.assertIn("repaired: 2.", repair(node))
                node.kill()
                node.start()
                objects.check([node])
                wait("none is listed", lambda node=node: unreadable(node) == {})
                self.assertEqual(json.loads(node.coffer("object", "unreadable", "--json"))["objects"], [])


if __name__ == "__main__":
    unittest.main()
