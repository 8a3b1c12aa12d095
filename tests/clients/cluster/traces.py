"""OpenTelemetry traces: their contents, their parents, and a collector that fails."""

import http.client
import secrets
import unittest
from contextlib import closing
from urllib.parse import parse_qs, urlsplit

from collector import Collector
from nodes import ROOT, Cluster, Request, wait

PARENT = "00f067aa0ba902b7"
WARNING = "cannot export traces"


def traceparent(trace, flags="01"):
    return {"traceparent": f"00-{trace}-{PARENT}-{flags}"}


class Case(unittest.TestCase):
    def setUp(self):
        self.collector = self.enterContext(Collector())
        self.settings = f'[traces]\nendpoint = "{self.collector.url}"\n'
        self.trace = secrets.token_hex(16)

    def node(self, settings="", start=True, **environment):
        options = {"settings": self.settings + settings, "environment": environment}
        return self.enterContext(Cluster(0, start=False, **options)).add(start=start)


class Contents(Case):
    def test_requests_have_store_spans_and_continue_the_callers_trace(self):
        node = self.node(COFFER_LOG_LEVEL="warn")
        node.manage("POST", "buckets", {"name": "photos"}).expect(201)
        put = node.signed(Request("PUT", "/photos/a", b"abc", traceparent(self.trace))).expect(200)
        node.signed(Request("GET", "/photos/missing")).expect(404)
        node.registry("create", "files", "--format", "files")
        publish = secrets.token_hex(16)
        node.ask("PUT", "/r/files/tool/1.0.0/a.txt", b"abc", traceparent(publish)).expect(201)
        node.stop()

        span = self.collector.span(name="PutObject", trace=self.trace, parent=PARENT, failed=False)
        self.assertEqual(span.resource["service.name"], "coffer")
        self.assertEqual(
            span.attributes,
            {
                "client.address": "127.0.0.1",
                "coffer.request_id": put.headers["x-amz-request-id"],
                "http.request.body.size": 3,
                "http.request.method": "PUT",
                "http.response.body.size": 0,
                "http.response.status_code": 200,
                "url.path": "/photos/a",
                "url.scheme": "http",
            },
        )
        store = self.collector.span(name="store.put_object", parent=span.id)
        commit = self.collector.span(name="store.commit", parent=span.id)
        times = [span.start, store.start, commit.start, commit.end, store.end, span.end]
        self.assertEqual(times, sorted(times))
        missing = self.collector.span(name="GetObject", parent="", failed=False)
        self.assertEqual(missing.attributes["coffer.error_code"], "NoSuchKey")
        created = self.collector.span(name="CreateBucket")
        self.collector.span(name="store.create_bucket", parent=created.id)
        self.collector.span(name="store.commit_changes", trace=publish)
        # Neither probes nor background jobs are traced.
        self.assertNotIn(b"readyz", self.collector.received)
        self.assertTrue(all(span.parent for span in self.collector.spans if "store." in span.name))
        self.assertNotIn('"INFO"', node.log())

    def test_no_secret_is_exported_at_any_log_level(self):
        secret, credential = secrets.token_hex(20), secrets.token_hex(20)
        node = self.node(COFFER_LOG_LEVEL="trace", OTEL_EXPORTER_OTLP_HEADERS=f"key={credential}")
        key = node.user("dana", password=secret)
        s3 = node.s3(key=key, signature_version="s3v4")
        url = urlsplit(s3.generate_presigned_url("get_object", {"Bucket": "abc", "Key": "k"}))
        headers = traceparent(self.trace) | {"tracestate": f"a={secret}", "Cookie": f"a={secret}"}
        for path in (f"{url.path}?{url.query}", f"/s/{secret}", f"/abc?token={secret}"):
            node.ask("GET", path, headers=headers, key=None)
        node.ask("GET", "/v2/", headers=headers, key=key)
        node.ask(secret, "/" + "x" * 5000, headers=headers, key=None)
        node.stop()

        spans = [span for span in self.collector.spans if span.parent == PARENT]
        self.assertEqual(len(spans), 5)
        self.assertEqual(len(self.collector.span(name="HTTP").attributes["url.path"]), 1024)
        [signature] = parse_qs(url.query)["X-Amz-Signature"]
        for hidden in (secret, credential, signature, key.secret, ROOT.secret):
            self.assertNotIn(hidden.encode(), self.collector.received)
        request = self.collector.requests[0]
        self.assertEqual((request.path, request.headers["key"]), ("/v1/traces", credential))
        self.assertNotIn(credential, node.log())

    def test_sampling_follows_the_caller_and_otherwise_the_ratio(self):
        node = self.node('sample_ratio = 0.0\nservice_name = "archive"')
        unsampled = traceparent("1" * 32, "00")
        invalid = [traceparent("0" * 32), traceparent("z" * 32), {"traceparent": "-" * 4000}]
        for headers in ({}, unsampled, *invalid, traceparent(self.trace)):
            node.signed(Request("GET", "/", b"", headers)).expect(200)
        node.stop()
        [span] = self.collector.spans
        self.assertEqual((span.trace, span.resource["service.name"]), (self.trace, "archive"))

    def test_nothing_is_traced_without_the_setting(self):
        node = self.node(COFFER_TRACES_ENDPOINT="", OTEL_EXPORTER_OTLP_ENDPOINT=self.collector.url)
        node.signed(Request("GET", "/", b"", traceparent(self.trace))).expect(200)
        self.assertNotIn(b"coffer_traces", node.ask("GET", "/-/metrics").body)
        node.stop()
        self.assertEqual(self.collector.requests, [])

    def test_invalid_settings_are_rejected(self):
        node = self.node(start=False)
        for line in (
            'endpoint = "collector.invalid:4318"',
            'endpoint = "https://user:hidden@collector.invalid"',
            'endpoint = "https://collector.invalid/?key=hidden"',
            "sample_ratio = 1.5",
            "sample_ratio = nan",
        ):
            node.configure(f"[traces]\n{line}")
            message = node.coffer("config", "check", code=None)
            self.assertIn(f"traces.{line.split()[0]}: ", message)
            self.assertNotIn("hidden", message)


class Failures(Case):
    def test_failures_are_counted_and_logged_once(self):
        node = self.node()
        node.announced.append(WARNING)
        self.collector.status = 503
        for count in (1, 2):
            node.signed(Request("GET", "/")).expect(200)
            wait("it is dropped", lambda n=count: node.metric("traces_dropped_spans_total") == n)
        self.assertEqual(node.log().count(WARNING), 1)
        self.collector.status = 200
        node.signed(Request("GET", "/")).expect(200)
        wait("the export resumes", lambda: node.metric("traces_exported_spans_total") == 1)

    def test_a_hanging_collector_blocks_neither_requests_nor_the_shutdown(self):
        node = self.node()
        node.announced.append(WARNING)
        self.collector.responds.clear()
        with closing(http.client.HTTPConnection(node.host, timeout=60)) as connection:
            for _ in range(5000):
                connection.request("GET", "/")
                with connection.getresponse() as response:
                    self.assertIn(b"AccessDenied", response.read())
        # Only the queue and one batch are kept.
        self.assertGreaterEqual(node.metric("traces_dropped_spans_total"), 4999 - 4096 - 512)
        node.stop()


class Forwarding(Case):
    def test_a_forwarded_request_is_one_trace(self):
        cluster = self.enterContext(Cluster(3, settings=self.settings))
        leader, follower = cluster.leader(), cluster.followers()[0]
        follower.signed(Request("PUT", "/photos", b"", traceparent(self.trace))).expect(200)
        first = self.collector.span(name="ForwardToLeader", trace=self.trace, parent=PARENT)
        second = self.collector.span(name="CreateBucket", trace=self.trace, parent=first.id)
        self.collector.span(name="store.commit", parent=second.id)
        nodes = [span.resource["service.instance.id"] for span in (first, second)]
        self.assertEqual(nodes, [follower.address, leader.address])


if __name__ == "__main__":
    unittest.main()
