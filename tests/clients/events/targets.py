"""Webhook targets against a mock, and the validation of all targets that receive events."""

import base64
import contextlib
import hmac
import json
import socket
import ssl
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from target_case import SECRET, TargetCase, certificate, free_port, write

KEY = bytes(range(32))
SIGNING_SECRET = f"whsec_{base64.b64encode(KEY).decode()}"
LOGIN = {"username": "coffer", "secret": SECRET}


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        self.body = self.rfile.read(int(self.headers["Content-Length"]))
        self.server.requests.append(self)
        self.send_response(self.server.status)
        self.send_header("Location", f"/{SECRET}")
        self.end_headers()
        with contextlib.suppress(OSError):
            self.wfile.writelines(self.server.chunks)

    def log_message(self, *_):
        pass


class Receiver(ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.requests, self.status, self.chunks, self.tls = [], 200, [b"thanks\n"], None
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()

    def get_request(self):
        connection, address = super().get_request()
        if self.tls:
            connection = self.tls.wrap_socket(connection, server_side=True)
        return connection, address


class Targets(TargetCase):
    def setUp(self):
        super().setUp()
        self.hook = self.enterContext(Receiver())
        self.addCleanup(self.hook.shutdown)
        self.target("create", "--kind", "webhook", "--url", self.hook.url)

    def set_secrets(self):
        folder = self.store.folder
        url = f"{self.hook.url}/path-{SECRET}?key={SECRET}-query"
        self.target("set", "--url-file", write(folder, "url", url))
        self.target("set", "--token-file", write(folder, "token", f"token-{SECRET}"))
        self.target("set", "--secret-file", write(folder, "secret", SIGNING_SECRET))

    def create(self, name, kind, settings):
        body = {"name": name, "kind": kind, "settings": settings | {"noTest": True}}
        return self.store.manage("POST", "targets", body)

    def change(self, name, settings):
        return self.store.manage("PUT", f"targets/{name}", settings | {"noTest": True})

    def test_requests_are_signed_and_carry_the_token(self):
        self.set_secrets()
        self.target("set", "--url", self.shown()["url"])
        self.store.stop()
        self.store.start()
        self.assert_works("200 OK: thanks$")
        [request] = self.hook.requests
        headers = request.headers
        self.assertEqual(request.path, f"/path-{SECRET}?key={SECRET}-query")
        self.assertEqual(json.loads(request.body)["Event"], "s3:TestEvent")
        self.assertEqual(headers["Authorization"], f"Bearer token-{SECRET}")
        self.assertAlmostEqual(int(headers["webhook-timestamp"]), time.time(), delta=60)
        signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + request.body
        signature = base64.b64encode(hmac.digest(KEY, signed, "sha256")).decode()
        self.assertEqual(headers["webhook-signature"], f"v1,{signature}")

        self.target("set", "--no-token", "--no-secret")
        self.assert_works("200 OK")
        self.assertNotRegex(str(self.hook.requests[1].headers), "(?i)authorization|signature")

    def test_a_token_with_a_scheme_is_the_whole_header(self):
        self.hook.chunks = [f"unknown: {SECRET}".encode()]
        for header in f"Basic {SECRET}", f"Splunk {SECRET}":
            self.target("set", "--token-file", write(self.store.folder, "token", header))
            self.assert_works(r"unknown: \*\*\*")
            self.assertEqual(self.hook.requests[-1].headers["Authorization"], header)

    def test_secrets_are_never_shown(self):
        self.set_secrets()
        self.hook.status = 404
        self.hook.chunks = [f"\x1bNo %2Fpath-{SECRET}?key={SECRET}-query token-{SECRET}".encode()]
        self.assert_fails(r"404 Not Found: +No %2F\*\*\*")
        self.assertEqual(self.shown()["url"], f"{self.hook.url}/***")
        self.assertIn("arn:coffer:sqs::sink:webhook", self.target("show"))
        for path in ["targets", "audit"]:
            body = self.store.manage("GET", path).expect(200).body.decode()
            self.assertIn(self.hook.url, body)
            self.assertNotRegex(body, f"{SECRET}|whsec_")
        self.target("set", "--url", f"http://127.0.0.1:{free_port()}/{SECRET}", "--no-token")
        self.assert_fails("cannot connect")

    def test_a_stored_secret_does_not_follow_a_new_route(self):
        ca = Path(certificate(self.store.folder, "other")[0]).read_text()
        token, topic = {"token": SECRET}, {"topic": "t"}
        for kind, scheme, secret, more in [
            ("webhook", "https", token, {}),
            ("webhook", "https", {"url": f"https://127.0.0.1:1/{SECRET}"}, {}),
            ("registry", "https", token, {}),
            ("registry", "https", LOGIN, {}),
            ("nats", "tls", token, topic),
            ("kafka", "kafkas", LOGIN, topic),
            ("amqp", "amqps", LOGIN, topic),
        ]:
            url = f"{scheme}://127.0.0.1:1"
            self.create("moved", kind, {"url": url} | secret | more).expect(201)
            routes = [{"ca": ca}, {"proxy": self.hook.url} if scheme == "https" else {}]
            if "url" not in secret:
                plain = "nats" if kind == "nats" else scheme[:-1]
                routes = [{"url": f"{plain}://127.0.0.1:1"}, {"url": f"{url}0"}, *routes]
                routes += [] if scheme == "https" else [{"url": f"{url},127.0.0.1:2"}]
            self.change("moved", {"url": url} if "url" not in secret else {}).expect(200)
            for route in filter(None, routes):
                with self.subTest(kind, route=route):
                    self.assertIn(b"stored", self.change("moved", route).expect(400).body)
                    self.change("moved", route | secret).expect(200)
            self.store.manage("DELETE", "targets/moved").expect(204)

    def test_redirects_are_not_followed(self):
        self.hook.status = 307
        self.assert_fails("redirects are not followed")
        self.assertEqual(len(self.hook.requests), 1)

    def test_huge_and_slow_responses_are_cut_off(self):
        self.hook.chunks = (b"x" * (1 << 20) for _ in range(1024))
        self.assert_works("200 OK: x{200}$")
        self.assertGreater(sum(1 for _ in self.hook.chunks), 900)
        self.hook.chunks = (time.sleep(0.2) or b"x" for _ in range(100))
        self.assert_works("200 OK(: x{1,40})?$")

    def test_a_changed_certificate_is_rejected(self):
        old, new = (certificate(self.store.folder, name) for name in ["old", "new"])
        self.hook.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.hook.tls.load_cert_chain(*old)
        self.target("set", "--url", self.hook.url.replace("http", "https"), "--target-ca", old[0])
        self.assert_works("200 OK")
        self.hook.tls.load_cert_chain(*new)
        self.assert_fails("the certificate is not trusted")
        self.target("set", "--target-ca", new[0])
        self.assert_works("200 OK")

    def test_a_proxy_is_used(self):
        url = f"http://127.0.0.1:{free_port()}/events"
        self.target("set", "--url", url, "--proxy", self.hook.url)
        self.assert_works("200 OK")
        self.assertEqual(self.hook.requests[0].path, url)

    def test_a_server_that_hangs_is_disconnected(self):
        def attempt(kind):
            with socket.create_server(("127.0.0.1", 0)) as listener:
                scheme, more = ("http", {}) if kind == "webhook" else (kind, LOGIN | {"topic": "t"})
                url = f"{scheme}://127.0.0.1:{listener.getsockname()[1]}"
                self.create(kind, kind, {"url": url} | more).expect(201)
                output = self.store.coffer("target", "test", kind, code=1)
                self.assertRegex(output, "within 10 s|timed out")
                with listener.accept()[0] as connection:
                    connection.settimeout(10)
                    while connection.recv(4096):
                        pass

        with ThreadPoolExecutor(4) as pool:
            list(pool.map(attempt, ["webhook", "kafka", "nats", "amqp"]))

    def test_imports_and_backups_need_an_s3_target(self):
        self.store.announced.append("Backup to target://sink")
        for command in [["import", "s3", "sink"], ["backup", "create", "--target", "sink"]]:
            self.assertIn("not an S3 store", self.store.coffer(*command, code=None))
        self.assertEqual(self.hook.requests, [])

    def test_invalid_settings_name_their_field(self):
        host = self.hook.url.removeprefix("http://")
        for kind, field, value in [
            ("webhook", "url", ""),
            ("webhook", "url", f"http://user:{SECRET}@{host}"),
            ("webhook", "url", f"http://{host}/***"),
            ("webhook", "secret", SECRET),
            ("webhook", "token", f"{SECRET}\n"),
            ("webhook", "token", f"{SECRET} "),
            ("webhook", "topic", "t"),
            ("kafka", "url", f"http://{host}"),
            ("kafka", "url", f"kafka://{host},"),
            ("kafka", "url", f"kafka://{host}/path"),
            ("kafka", "topic", ""),
            ("kafka", "sasl", "gssapi"),
            ("kafka", "secret", ""),
            ("kafka", "proxy", self.hook.url),
            ("nats", "topic", "events.>"),
            ("nats", "topic", "a\r\nb"),
            ("nats", "token", SECRET),
            ("nats", "ca", "without TLS"),
            ("amqp", "url", f"amqp://user:{SECRET}@{host}"),
            ("amqp", "url", f"amqp://{host}/{'v' * 256}"),
            ("amqp", "exchange", "x" * 256),
            ("amqp", "username", ""),
        ]:
            with self.subTest(kind=kind, field=field, value=value):
                broker = LOGIN | {"url": f"{kind}://{host}", "topic": "t"}
                valid = {"url": self.hook.url} if kind == "webhook" else broker
                problem = self.create("bad", kind, valid | {field: value}).expect(400).json()
                self.assertEqual(problem["field"], field)
                self.assertNotIn(SECRET, str(problem))


if __name__ == "__main__":
    unittest.main()
