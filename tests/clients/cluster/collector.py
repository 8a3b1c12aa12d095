"""An OpenTelemetry collector on the loopback interface, which decodes OTLP over HTTP."""

import threading
from collections import defaultdict
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from io import BytesIO

from nodes import wait

STATUS_ERROR = 2


def varint(stream):
    value, shift = 0, 0
    while True:
        [byte] = stream.read(1)
        value |= (byte & 0x7F) << shift
        if byte < 0x80:
            return value
        shift += 7


def fields(message):
    """The values of a protobuf message, by field number."""
    stream, found = BytesIO(message), defaultdict(list)
    while stream.tell() < len(message):
        number, kind = divmod(varint(stream), 8)
        if kind == 0:
            value = varint(stream)
        elif kind == 2:
            value = stream.read(varint(stream))
        else:
            value = int.from_bytes(stream.read({1: 8, 5: 4}[kind]), "little")
        found[number].append(value)
    return found


def attributes(pairs):
    found = {}
    for pair in map(fields, pairs):
        [[value]] = fields(pair[2][0]).values()
        found[pair[1][0].decode()] = value.decode() if isinstance(value, bytes) else value
    return found


@dataclass
class Span:
    trace: str
    id: str
    parent: str
    name: str
    start: int
    end: int
    attributes: dict
    failed: bool
    resource: dict


def decode(request):
    """The field numbers are those of opentelemetry/proto/trace/v1/trace.proto."""
    for group in map(fields, fields(request)[1]):
        resource = attributes(fields(group[1][0])[1])
        for scope in map(fields, group[2]):
            for span in map(fields, scope[2]):
                yield Span(
                    trace=span[1][0].hex(),
                    id=span[2][0].hex(),
                    parent=b"".join(span[4]).hex(),
                    name=span[5][0].decode(),
                    start=span[7][0],
                    end=span[8][0],
                    attributes=attributes(span[9]),
                    failed=fields(b"".join(span[15]))[3] == [STATUS_ERROR],
                    resource=resource,
                )


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        collector = self.server
        body = self.rfile.read(int(self.headers["Content-Length"]))
        collector.requests.append(self)
        collector.responds.wait()
        collector.received += body
        if collector.status == 200:
            collector.spans.extend(list(decode(body)))
        try:
            self.send_response(collector.status)
            self.end_headers()
        except ConnectionError:
            pass  # The server has given up.

    def log_message(self, *_):
        pass


class Collector(ThreadingHTTPServer):
    """It hangs while `responds` is cleared, and rejects spans unless `status` is 200."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.spans, self.requests, self.received, self.status = [], [], b"", 200
        self.responds = threading.Event()
        self.responds.set()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.responds.set()
        self.shutdown()
        self.server_close()

    def span(self, **wanted):
        """Waits for a span whose fields have these values."""

        def find():
            return next((span for span in self.spans if wanted.items() <= vars(span).items()), None)

        return wait(f"a span has {wanted}", find)
