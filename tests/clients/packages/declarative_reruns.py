"""Pipelines that overlap: a rerun must not lose a body, and a slow client must not block others."""

import concurrent.futures
import threading
import unittest

from declarative import (
    DeclarativeCase,
    Repository,
    add_document,
    find_route,
    respond,
    route,
    sha256,
    step,
    transaction,
)
from store import Request

TOOL = "acme/tool/1.0.0/linux"
READ_NOTE = step("kv.get", doc="note", key="note/a", out="old")
UPLOAD = [
    step("blob.put", store="primary", from_="request.body", out="digest"),
    step("blob.verify_digest", digest="$digest"),
]


def write_note(value):
    return step("kv.put", doc="note", key="note/a", value=value)


def at_once(work, items):
    """The results of `work` for each item, from threads that start together."""
    barrier = threading.Barrier(len(items))

    def run(item):
        barrier.wait()
        return work(item)

    with concurrent.futures.ThreadPoolExecutor(len(items)) as pool:
        return list(pool.map(run, items))


class Reruns(DeclarativeCase):
    def with_notes(self, *routes):
        schema = self.schema(*routes)
        add_document(schema, "note", "note/{id}")
        return Repository(self.store, schema)

    def proxy_of(self, origin, *routes):
        """A schema whose upstream is another repository of the same store."""
        schema = self.schema(*routes)
        schema["upstreams"]["origin"]["base_url"] = self.store.url + origin.base
        schema["features"]["proxy_enabled"] = True
        return schema

    def begin_upload(self, repository, path, body):
        """Sends a request's head, and returns once the pipeline asks for the body."""
        request = Request("PUT", repository.base + path, body, {"Expect": "100-continue"})
        wire, interim = self.store.begin(request), b""
        while not interim.endswith(b"\r\n\r\n"):
            interim += wire.socket.recv(1) or self.fail(f"closed after {interim}")
        self.assertIn(b" 100 ", interim)
        return wire

    def test_a_rerun_sees_the_new_state_and_keeps_the_body(self):
        parse = step("parse.json", out="body")
        for reading, value in [(UPLOAD, "$digest"), ([parse], "$body")]:
            swap = transaction(READ_NOTE, *reading, write_note({"value": value}))
            repository = self.with_notes(
                route("PUT", "/swap", *swap, respond(["$old.value", value]))
            )
            slow = self.begin_upload(repository, "/swap", b"1")
            fast = repository.ask("PUT", "/swap", b"2").expect(200).json()
            values = [sha256(b"2"), sha256(b"1")] if reading is UPLOAD else [2, 1]
            self.assertEqual(fast, [None, values[0]])
            self.assertEqual(slow.send(b"1").answer().expect(200).json(), values)

    def test_concurrent_uploads_in_transactions_form_one_chain(self):
        swap = transaction(READ_NOTE, *UPLOAD, write_note({"digest": "$digest"}))
        repository = self.with_notes(route("PUT", "/swap", *swap, respond("$old.digest")))
        bodies = [b"%d" % number for number in range(20)]
        earlier = at_once(lambda it: repository.ask("PUT", "/swap", it).expect(200).json(), bodies)
        self.assertEqual(len(set(earlier)), len(bodies))
        self.assertLessEqual(set(earlier), {None, *map(sha256, bodies)})

    def test_concurrent_first_downloads_through_a_proxy_all_succeed(self):
        origin, content = self.repository(public=True), b"x" * 100_000
        origin.publish(TOOL, content).expect(201)
        schema = self.proxy_of(origin)
        # Without its second lookup, the route relies on the server to start it over.
        pipeline = find_route(schema, "GET", "/proxy/{namespace}/{name}/{version}/{variant}/blob")[
            "pipeline"
        ]
        begin = [it["op"] for it in pipeline].index("txn.begin")
        del pipeline[begin + 1 : begin + 3]
        pipeline[-1]["args"]["body"] = "$fetched.body"
        proxy = Repository(self.store, schema, allowPrivateUpstream=True)
        responses = at_once(lambda _: proxy.get(f"/v1/proxy/{TOOL}/blob"), range(12))
        self.assertEqual(sorted(it.status for it in responses), [200] + [307] * 11)
        self.assertEqual(next(it.body for it in responses if it.status == 200), content)
        self.assertEqual([it["type"] for it in proxy.events()], ["artifact.cached"])

    def test_an_upstream_body_can_be_passed_through_within_the_limit(self):
        origin = self.repository(public=True)
        for version, size in [("1.0.0", 1000), ("2.0.0", 1001)]:
            origin.publish(f"acme/tool/{version}/linux", b"x" * size).expect(201)
        path = "/v1/acme/tool/{version}/linux/blob"
        relay = [
            step("proxy.fetch", upstream="origin", path=path, out="fetched"),
            step("respond.bytes", headers="$fetched.headers", body="$fetched.body"),
        ]
        schema = self.proxy_of(origin, route("GET", "/relay/{version}", *relay))
        schema["ops"]["limits"]["max_request_body_bytes"] = 1000
        proxy = Repository(self.store, schema, allowPrivateUpstream=True)
        before = proxy.objects()
        relayed = proxy.get("/relay/1.0.0").expect(200)
        self.assertEqual(relayed.body, b"x" * 1000)
        self.assertEqual(relayed.headers["ETag"], f'"{sha256(relayed.body)}"')
        self.assert_error(proxy.get("/relay/2.0.0"), 502, "UPSTREAM_ERROR", "1000")
        self.assert_error(proxy.get("/v1/proxy/acme/tool/2.0.0/linux/blob"), 502, "UPSTREAM_ERROR")
        self.assertEqual(proxy.objects(), before)

    def test_large_requests_wait_for_each_other(self):
        parse, text = step("parse.json", out="body"), "x" * (3 << 20)
        repository = self.repository(route("PUT", "/large", parse, respond("${body:0:1}")))
        responses = at_once(lambda _: repository.ask("PUT", "/large", text), range(8))
        self.assertEqual([it.expect(200).json() for it in responses], ["x"] * 8)


if __name__ == "__main__":
    unittest.main()
