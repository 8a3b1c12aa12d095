"""An HTTP proxy in front of one server of the test, which can spoil its responses."""

import collections
import http.client
import re
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

Response = collections.namedtuple("Response", "status headers body")


def error(status, code):
    body = f"<Error><Code>{code}</Code><Message>planted</Message></Error>".encode()
    return lambda _: Response(status, {"content-length": len(body)}, body)


def truncated(response):
    return response._replace(body=response.body[: len(response.body) // 2])


def replaced(pattern, text):
    def change(response):
        body = re.sub(pattern, text, response.body, count=1)
        return Response(response.status, response.headers | {"content-length": len(body)}, body)

    return change


class Relay(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, port):
        super().__init__(("127.0.0.1", 0), Handler)
        self.upstream, self.faults, self.seen = port, {}, []
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def spoil(self, pattern, change, times=1):
        """Changes the next responses to requests whose first line matches."""
        self.faults.setdefault(pattern, []).extend([change] * times)


class Handler(BaseHTTPRequestHandler):
    def forward(self):
        self.server.seen.append(self.requestline)
        upstream = http.client.HTTPConnection("127.0.0.1", self.server.upstream, timeout=60)
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        upstream.request(
            self.command, re.sub("^http://[^/]*", "", self.path), body, dict(self.headers)
        )
        received = upstream.getresponse()
        response = Response(
            received.status, {k.lower(): v for k, v in received.getheaders()}, received.read()
        )
        upstream.close()
        for pattern, changes in list(self.server.faults.items()):
            if changes and re.search(pattern, self.requestline):
                response = changes.pop(0)(response)
        self.send_response_only(response.status)
        for name, value in response.headers.items():
            self.send_header(name, value)
        try:
            self.end_headers()
            self.wfile.write(response.body)
        except ConnectionError:
            pass  # The import has stopped, or wanted only the headers.

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = forward
