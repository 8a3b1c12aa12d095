"""Fixtures for real clients of caches and groups: origins, and a proxy that cuts them off."""

import collections
import contextlib
import functools
import http.server
import os
import select
import socket
import threading
import urllib.parse

from store import ROOT
from walk import Walk

Named = collections.namedtuple("Named", "name")
CURL = f"curl -sS --fail-with-body -u {ROOT.token}"


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, case, handler):
        super().__init__(("127.0.0.1", 0), handler)
        self.url, self.is_stopped = f"http://127.0.0.1:{self.server_port}", False
        threading.Thread(target=self.serve_forever, daemon=True).start()
        case.addCleanup(self.stop)

    def stop(self):
        self.is_stopped = True
        self.shutdown()
        self.server_close()


class Files(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


class Proxy(http.server.BaseHTTPRequestHandler):
    """Once its server is stopped, open tunnels pass nothing either."""

    def do_CONNECT(self):
        with socket.create_connection(self.path.rsplit(":", 1)) as origin:
            self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            self.relay(origin)

    def do_GET(self):
        url = urllib.parse.urlsplit(self.path)
        path = url._replace(scheme="", netloc="").geturl()
        lines = "".join(f"{name}: {value}\r\n" for name, value in self.headers.items())
        head = f"{self.command} {path} HTTP/1.1\r\n{lines}Connection: close\r\n\r\n"
        with socket.create_connection((url.hostname, url.port or 80)) as origin:
            origin.sendall(head.encode())
            self.relay(origin)

    def do_HEAD(self):
        self.do_GET()

    def relay(self, origin):
        other = {origin: self.connection, self.connection: origin}
        with contextlib.suppress(OSError):
            while True:
                for ready in select.select(list(other), [], [])[0]:
                    data = ready.recv(1 << 16)
                    if not data or self.server.is_stopped:
                        return
                    other[ready].sendall(data)


class WithOrigin(Walk):
    """`CLIENT` names a program that may not be on `PATH`."""

    PATH = [os.path.dirname(os.environ["CLIENT"])] if "CLIENT" in os.environ else []

    def serve(self, directory):
        return Server(self, functools.partial(Files, directory=directory))

    def quickstart(self, kind, url, *flags):
        """Creates `KIND-hosted`, `KIND-cache` and `KIND`. Every list is revalidated."""
        self.store.registry("quickstart", f"{kind}={url}", "--allow-private-upstream", *flags)
        self.store.registry("set", f"{kind}-cache", "--list-ttl", "0")

    def user(self, repository, client):
        """Somebody with empty caches, who can reach only the store."""
        return self.person().paste(Named(repository), client)

    def administrator(self, repository, client, directories, **variables):
        """The same for lines that write to /etc, which is moved into the home directory."""
        person = self.person()
        person.environment.update(variables)
        lines = self.store.registry("show", repository, "--client", client)
        person.sh(f"mkdir -p {directories}\n" + lines.replace("/etc/", person.path("etc/")))
        return person

    def upload(self, person, file, path):
        person.sh(f"{CURL} -T '{file}' {self.store.url}/r/{path}")
