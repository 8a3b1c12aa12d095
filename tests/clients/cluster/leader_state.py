"""What nodes keep in memory, across changes of leader and without one."""

import unittest

from nodes import Cluster, Request, wait

# isort: split
import declarative
from formats import Files
from rotation import Browser, Rotation

FILE = Request("GET", "/photos/file")


class LeaderState(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(3))
        self.cluster.announce("is offline", "leader")
        self.nodes = self.cluster.nodes
        self.any = Rotation(self.nodes)
        self.any.signed(Request("PUT", "/photos")).expect(200)
        self.any.signed(Request("PUT", FILE.path, b"content")).expect(200)

    def get(self, path):
        return self.any.manage("GET", path).expect(200).json()

    def replace_leader(self):
        """The old leader keeps its memory."""
        old, others = self.cluster.leader(), self.cluster.followers()
        old.freeze()
        self.cluster.leader(among=others)
        old.thaw()
        old.signed(FILE).expect(200)

    def test_a_returning_leader_knows_what_others_changed(self):
        files, schema = Files(self.any), declarative.Repository(self.any)
        browser = Browser(self.nodes[0])
        # Of four leaders in a row, one has led before.
        for count in range(1, 5):
            files.published(f"widget-{count}", "1.0.0")
            schema.publish(f"team/tool/{count}.0.0/any").expect(201)
            job = {"kind": "delete", "selection": {"keys": ["other"]}}
            self.any.manage("POST", "buckets/photos/jobs", job).expect(202)
            self.assertEqual(self.get("packages/search?query=widget")["total"], count)
            self.assertEqual(len(self.get("packages?text=widget")["packages"]), count)
            self.assertEqual(len(self.get("jobs")["jobs"]), count)
            for node in self.nodes:
                self.assertIn(f"{count}.0.0", schema.get("/v1/team/tool/latest").body.decode())
                browser.send(node, "GET", "/api/v1/users").expect(200)
            self.replace_leader()

    def test_without_a_leader_only_status_is_served(self):
        survivor = self.cluster.followers()[0]
        browser = Browser(survivor)
        browser.send(survivor, "GET", "/api/v1/me").expect(200)
        for node in set(self.nodes) - {survivor}:
            node.kill()
        wait("it knows no leader", lambda: survivor.cli_json("node", "list")["leader"] is None)
        for path in ["me", "nodes?details=true", "overview"]:
            browser.send(survivor, "GET", f"/api/v1/{path}").expect(200)
        self.assertIn("no leader", survivor.coffer("status", code=None))
        browser.send(survivor, "DELETE", "/api/v1/session").expect(503)
        self.cluster.start()
        for node in self.nodes:
            browser.send(node, "GET", "/api/v1/me").expect(200)

    def test_the_leader_is_drained_through_its_own_port(self):
        added = self.cluster.add()
        self.cluster.wait_healthy()
        leader = self.cluster.leader()
        self.assertIn("can be drained", leader.coffer("node", "drain", leader.address, "--dry-run"))
        drained = leader.cli_json("node", "drain", leader.address)
        self.assertEqual(leader.exit_code(), 0)
        [entry] = added.manage("GET", "audit?action=DrainNode").json()["entries"]
        self.assertEqual(entry["target"], f"node/{drained['id']}")

    def test_what_followers_count_reaches_the_leader(self):
        files = Files(self.any)
        files.published("tool", "1.0.0")
        kept, deleted, denied = self.any.key(), self.any.key(), self.any.user("ben")
        for node in self.cluster.followers():
            for key, status in [(kept, 200), (deleted, 200), (denied, 403)]:
                node.signed(FILE, key).expect(status)
            node.ask("GET", files.download("tool", "1.0.0")).expect(200)
        # This makes the followers reload their keys while the uses are only in memory.
        self.any.manage("DELETE", f"access-keys/{deleted.access}").expect(204)

        def last_uses():
            return {key["id"]: key["used"] for key in self.get("access-keys")["keys"]}

        def gets():
            periods = self.get("metrics?operation=GetObject")["periods"]
            return sum(period.get("requests", 0) for period in periods)

        usage, denials = f"repositories/{files.name}/usage", "audit?action=GetObject"
        wait("the use is stored", lambda: last_uses()[kept.access], 150)
        self.assertNotIn(deleted.access, last_uses())
        wait("downloads are summed", lambda: self.get(usage)["totalDownloads"] == 2, 60)
        wait("both denials are audited", lambda: len(self.get(denials)["entries"]) == 2)
        self.assertEqual([gets() for _ in self.nodes], [6] * 3)


if __name__ == "__main__":
    unittest.main()
