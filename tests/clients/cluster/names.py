"""Peers that are named by DNS, which may be down or out of date, and IP versions.

It needs root: all nodes share a network namespace, and resolve names only by the test's hosts file.
"""

import ctypes
import errno
import os
import platform
import struct
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from namespaces import LIBC, Switch, inside, ip
from nodes import Cluster

MOUNT = 'mount --bind ../hosts /etc/hosts && mount --bind ../nss /etc/nsswitch.conf && exec "$@"'


def disable_ipv6():
    """Makes `socket(AF_INET6)` fail in this thread and its children, as `ipv6.disable=1` does."""
    load, jump_if_equal, give = 0x20, 0x15, 0x06
    socket_call = {"x86_64": 41, "aarch64": 198}[platform.machine()]
    program = [
        (load, 0, 0, 0),  # the number of the system call
        (jump_if_equal, 0, 3, socket_call),
        (load, 0, 0, 16),  # its first argument
        (jump_if_equal, 0, 1, 10),  # AF_INET6
        (give, 0, 0, 0x0005_0000 | errno.EAFNOSUPPORT),
        (give, 0, 0, 0x7FFF_0000),  # allowed
    ]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in program))
    set_seccomp, filter_mode = 22, 2
    header = struct.pack("HP", len(program), ctypes.addressof(code))
    assert LIBC.prctl(set_seccomp, filter_mode, header) == 0


class Names(unittest.TestCase):
    def setUp(self):
        self.switch = self.enterContext(Switch())
        self.switch.add_namespace(self.switch.name)
        self.enterContext(inside(self.switch.name))
        self.cluster = self.enterContext(Cluster(start=False))
        self.cluster.announce("is offline", "waiting for", "leader")
        self.nodes = self.cluster.nodes
        self.cluster.peers[:] = [f"node{number}.test:{9002 + number}" for number in range(3)]
        Path(self.cluster.folder, "nss").write_text("hosts: files\n")
        for node, name in zip(self.nodes, self.cluster.peers, strict=True):
            node.prefix = ["unshare", "--mount", "sh", "-c", MOUNT, "sh"]
            node.environment |= {"COFFER_CLUSTER_ADVERTISE": name, "PATH": os.environ["PATH"]}
        self.listen_on("127.0.0.1")
        self.resolve_to("127.0.0.1")

    def listen_on(self, host):
        """For the next start of each node."""
        for number, node in enumerate(self.nodes):
            node.address = f"{host}:{9002 + number}"

    def resolve_to(self, host):
        text = f"{host} node0.test node1.test node2.test\n" if host else ""
        Path(self.cluster.folder, "hosts").write_text(text)

    def assert_all_serve(self):
        for node in self.nodes:
            bucket = os.urandom(8).hex()
            node.s3().create_bucket(Bucket=bucket)
            for body in (b"small", os.urandom(200_000)):
                node.s3().put_object(Bucket=bucket, Key="key", Body=body)
                for other in self.nodes:
                    stored = other.s3().get_object(Bucket=bucket, Key="key")
                    self.assertEqual(stored["Body"].read(), body)

    def test_a_running_cluster_outlasts_dns(self):
        self.cluster.start()
        self.resolve_to(None)
        self.assert_all_serve()
        self.cluster.leader().kill()
        self.cluster.start()
        self.assert_all_serve()

    def test_a_node_moves_while_dns_has_its_old_address(self):
        self.cluster.start()
        self.cluster.leader().kill()
        self.listen_on("127.0.0.2")
        self.cluster.start()
        self.assert_all_serve()

    def test_ipv6(self):
        ip(f"-n {self.switch.name} address add fd00::1/128 dev lo")
        self.listen_on("[::]")
        self.resolve_to("fd00::1")
        self.cluster.start()
        self.assert_all_serve()

    def test_the_wildcard_works_on_a_kernel_without_ipv6(self):
        self.listen_on("[::]")
        with ThreadPoolExecutor(initializer=disable_ipv6) as thread:
            thread.submit(self.cluster.start).result()
        self.assert_all_serve()


if __name__ == "__main__":
    unittest.main()
