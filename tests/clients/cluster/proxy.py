"""A round-robin load balancer for the S3 ports of nodes, which follows `/-/ready`.

It adds `Connection: close` to each request and then only copies bytes, so every request gets the
next node. With `keep_alive` it balances whole connections instead. Like common balancers, it tries
another node if a connection is refused, but never repeats a request.
"""

import collections
import contextlib
import http.client
import itertools
import socket
import threading

PROBE_INTERVAL = 0.25
PROBE_TIMEOUT = 2
NO_NODE = b"HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"


def spawn(work, *arguments):
    thread = threading.Thread(target=work, args=arguments, daemon=True)
    thread.start()
    return thread


def copy(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(1 << 18):
            # The source is read to its end even so: closing it early would discard a response.
            with contextlib.suppress(OSError):
                target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_WR)


class Proxy:
    def __init__(self, nodes, keep_alive=False):
        self.nodes, self.keep_alive = nodes, keep_alive
        self.listener = socket.create_server(("127.0.0.1", 0), backlog=512)
        self.port = self.listener.getsockname()[1]
        self.host = f"127.0.0.1:{self.port}"
        self.url = f"http://{self.host}"
        self.served = collections.Counter()
        self.turns, self.closed, self.ready = itertools.count(), threading.Event(), {}
        self.probe()
        spawn(self.keep_probing)
        spawn(self.accept)

    def probe(self):
        for node in list(self.nodes):
            connection = http.client.HTTPConnection(node.host, timeout=PROBE_TIMEOUT)
            try:
                connection.request("GET", "/-/ready")
                self.ready[node] = connection.getresponse().status == 200
            except (OSError, http.client.HTTPException):
                self.ready[node] = False
            connection.close()

    def keep_probing(self):
        while not self.closed.wait(PROBE_INTERVAL):
            self.probe()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                spawn(self.serve, self.listener.accept()[0])

    def connect(self):
        ready = [node for node in self.nodes if self.ready.get(node)]
        turn = next(self.turns)
        for offset in range(len(ready)):
            node = ready[(turn + offset) % len(ready)]
            with contextlib.suppress(OSError):
                upstream = socket.create_connection(tuple(node.host.rsplit(":", 1)))
                self.served[node] += 1
                return upstream
        return None

    def serve(self, client):
        with client, contextlib.suppress(OSError):
            start = b""
            while b"\r\n\r\n" not in start:
                if not (data := client.recv(1 << 16)):
                    return
                start += data
            if not self.keep_alive:
                start = start.replace(b"\r\n\r\n", b"\r\nConnection: close\r\n\r\n", 1)
            if not (upstream := self.connect()):
                client.sendall(NO_NODE)
                return
            with upstream:
                for end in (client, upstream):
                    end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                upstream.sendall(start)
                sending = spawn(copy, client, upstream)
                copy(upstream, client)
                sending.join()

    def close(self):
        self.closed.set()
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()
