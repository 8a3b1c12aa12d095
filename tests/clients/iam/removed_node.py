"""A node is drained under its host name, and leaves an audit file behind."""

import unittest
from pathlib import Path

from audit_fixture import SETTINGS, wait_complete
from fixture import Cluster, Request


class RemovedNode(unittest.TestCase):
    def test_its_file_is_final(self):
        cluster = self.enterContext(Cluster(4, settings=SETTINGS))
        cluster.announce("is offline", "leader", "removed")
        leader, leaving = cluster.leader(), cluster.followers()[-1]
        current, final = (Path(node.folder, "audit.log") for node in (leader, leaving))
        leaving_id = leaving.status()["self"]
        wait_complete(leader, final)
        with self.subTest("another spelling of the address"):
            name = leaving.address.replace("127.0.0.1", "localhost")
            self.assertEqual(leader.cli_json("node", "drain", name, "--dry-run")["id"], leaving_id)
            self.assertIn("no node has", leader.coffer("node", "drain", "localhost:1", code=None))
        leader.coffer("node", "drain", leaving.address)
        leaving.exit_code()
        leader.signed(Request("PUT", "/later")).expect(200)
        wait_complete(leader, current)

        heads = {head["node"]: head for head in leader.cli_json("audit", "status")["files"]}
        self.assertEqual(heads[leaving_id]["pendingEntries"], 0)
        self.assertEqual([node for node, head in heads.items() if head["removed"]], [leaving_id])
        self.assertIn("the node was removed", leader.coffer("audit", "status"))
        # The node may have written lines after it could last store its head.
        verify = ["audit", "verify", "--accept-unconfirmed", final]
        self.assertIn("file of a current node", leader.coffer(*verify, code=None))
        leader.coffer(*verify, current)


if __name__ == "__main__":
    unittest.main()
