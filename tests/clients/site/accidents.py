"""What happens to a pair from outside: a link is cut, or drives go back to a snapshot."""

import contextlib
import os
import shutil
import socket
import threading
import weakref

from proxy import Proxy


class Link(Proxy):
    """The way to one site. It carries the other site's requests, and the replies to them."""

    def __init__(self, nodes):
        self.lock, self.is_cut, self.upstreams = threading.Lock(), False, weakref.WeakSet()
        super().__init__(nodes, keep_alive=True)

    def probe(self):
        """Trusts every node, since a real probe would hide a site that has just started."""
        self.ready = dict.fromkeys(self.nodes, True)

    def connect(self):
        with self.lock:
            upstream = None if self.is_cut else super().connect()
            if upstream:
                self.upstreams.add(upstream)
            return upstream

    def cut(self):
        with self.lock:
            self.is_cut = True
            for upstream in self.upstreams:
                with contextlib.suppress(OSError):
                    upstream.shutdown(socket.SHUT_RDWR)

    def reconnect(self):
        self.is_cut = False


@contextlib.contextmanager
def cut(*links):
    for link in links:
        link.cut()
    try:
        yield
    finally:
        for link in links:
            link.reconnect()


class Snapshot:
    """A copy of all drives of a site at one moment. Running nodes get SIGSTOP meanwhile."""

    def __init__(self, nodes):
        self.drives = [drive for node in nodes for drive in node.drives]
        running = [node for node in nodes if node.is_running()]
        for node in running:
            node.freeze()
        for node in running:
            os.waitid(os.P_PID, node.process.pid, os.WSTOPPED)
        for drive in self.drives:
            shutil.rmtree(f"{drive}.snapshot", ignore_errors=True)
            shutil.copytree(drive, f"{drive}.snapshot")
        for node in running:
            node.thaw()

    def swap(self):
        """Exchanges the drives of a stopped site with their copies. A second call undoes that."""
        for drive in self.drives:
            os.rename(drive, f"{drive}.swapped")
            os.rename(f"{drive}.snapshot", drive)
            os.rename(f"{drive}.swapped", f"{drive}.snapshot")
