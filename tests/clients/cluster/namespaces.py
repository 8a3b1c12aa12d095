"""Gives each node a network namespace, so that its link can be cut.

The links meet at a bridge in one more namespace, and the machine's own network is not touched.
Run as a script, this exits with 0 if namespaces are allowed here.
"""

import contextlib
import ctypes
import os
import shutil
import subprocess
import types

CLONE_NEWNET = 0x40000000
LIBC = ctypes.CDLL(None, use_errno=True)
IP = shutil.which("ip") or "/usr/sbin/ip"


def ip(arguments):
    subprocess.run([IP, *arguments.split()], check=True)


def enter(namespace):
    if LIBC.setns(namespace.fileno(), CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "setns failed")


@contextlib.contextmanager
def inside(name):
    """Moves the calling thread into a namespace. It also works as a decorator."""
    with open("/proc/thread-self/ns/net") as home, open(f"/run/netns/{name}") as target:
        enter(target)
        try:
            yield
        finally:
            enter(home)


class Switch(contextlib.ExitStack):
    def __init__(self):
        super().__init__()
        self.name, self.ports = f"coffer-{os.getpid()}", {}

    def add_namespace(self, name):
        ip(f"netns add {name}")
        self.callback(ip, f"netns delete {name}")
        ip(f"-n {name} link set lo up")

    def connect(self, nodes):
        """Gives the nodes new addresses. Their `launch`, `is_ready` and `signed` keep working."""
        self.add_namespace(self.name)
        ip(f"-n {self.name} link add bridge0 up type bridge")
        for number, node in enumerate(nodes, 1):
            name, port, address = f"{self.name}-{number}", f"port{number}", f"192.0.2.{number}"
            self.add_namespace(name)
            ip(f"-n {self.name} link add {port} type veth peer name eth0 netns {name}")
            ip(f"-n {self.name} link set {port} master bridge0 up")
            ip(f"-n {name} address add {address}/24 dev eth0")
            ip(f"-n {name} link set eth0 up")
            node.address = f"{address}:9002"
            self.ports[node.address] = port
            for method in ("launch", "is_ready", "signed"):
                setattr(node, method, inside(name)(getattr(node, method)))
        for node in nodes:
            node.peers = list(self.ports)

    def cut(self, node):
        """Its packets are dropped silently: the link stays up."""
        ip(f"-n {self.name} link set {self.ports[node.address]} nomaster")

    def repair(self, node):
        ip(f"-n {self.name} link set {self.ports[node.address]} master bridge0")


if __name__ == "__main__":
    with Switch() as switch:
        probe = types.SimpleNamespace(launch=os.getpid, is_ready=os.getpid, signed=os.getpid)
        switch.connect([probe])
        probe.launch()
