"""The tests of the package registries, unchanged, through a follower. Arguments name other ones."""

import sys
import unittest

from nodes import Cluster

# isort: split
import store

SUITES = ["declarative_routes", "responses", "zig_accounts"]


class FollowerStore(store.Store):
    """Three nodes that start and stop together. After a restart, any of them may lead."""

    def __init__(self, settings="", drives=1, drives_in=None, environment=None):
        assert drives_in is None, "the nodes choose their own directories"
        self.cluster = Cluster(3, drives, settings, environment)
        self.cluster.announce("is offline", "leader")
        self.follower = self.cluster.followers()[0]

    def __getattr__(self, name):
        return getattr(self.follower, name)

    def configure(self, settings):
        for node in self.cluster.nodes:
            node.configure(settings)

    def start(self):
        self.cluster.start()

    def stop(self):
        for node in self.cluster.nodes:
            node.process.terminate()
        assert [node.exit_code() for node in self.cluster.nodes] == [0] * 3

    def kill(self):
        for node in self.cluster.nodes:
            node.kill()

    def remove(self):
        self.cluster.close()

    def metric(self, name):
        return sum(node.metric(name) for node in self.cluster.nodes)


if __name__ == "__main__":
    store.Store = FollowerStore
    unittest.main(module=None, argv=[sys.argv[0], *(sys.argv[1:] or SUITES)])
