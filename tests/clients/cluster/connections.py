"""Clients with open connections leave a node that is not ready, as a TCP balancer needs them to."""

import unittest

from nodes import Balancer, Cluster, Request, wait


class Connections(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster())
        self.cluster.announce("is offline", "leader", "majority")

    def test_no_request_fails_at_the_end_of_a_drain(self):
        node = self.cluster.add()
        self.cluster.wait_healthy()
        balancer = self.enterContext(Balancer([node], keep_alive=True))
        s3 = balancer.s3()
        s3.list_buckets()
        balancer.nodes = self.cluster.nodes
        node.coffer("node", "drain", node.address, "--no-wait")

        def has_stopped():
            s3.list_buckets()
            return not node.is_running()

        wait("the node has stopped", has_stopped, 90)

    def test_a_node_without_a_majority_closes_connections(self):
        node, *others = self.cluster.nodes
        self.assertIsNone(node.signed(Request("GET", "/")).expect(200).headers["Connection"])
        for other in others:
            other.kill()
        wait("it is not ready", lambda: not node.is_ready())
        for response in (node.signed(Request("GET", "/")).expect(503), node.manage("GET", "nodes")):
            self.assertEqual(response.headers["Connection"], "close")


if __name__ == "__main__":
    unittest.main()
