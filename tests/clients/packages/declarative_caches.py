"""The caches of declarative repositories: lifetime, size, variants, isolation and invalidation."""

import concurrent.futures
import json
import threading
import time
import unittest

from declarative import DeclarativeCase, Repository, policy, respond, route, sha256, step
from mock_upstream import MockUpstream, reply
from store import ROOT, until

ENTITY = [
    step(op, entity="artifact") for op in ["parse.path", "normalize.entity", "validate.entity"]
]


def memo(*before_put, kind="response", ttl=300, value="$q.value", path="/memo/{namespace}/{name}"):
    """A route that responds with the entry `?key=`, and caches `?value=` if there is none."""
    return route(
        "GET",
        path,
        *(ENTITY if "{" in path else []),
        step("parse.query", out="q"),
        step("cache.get", kind=kind, key="memo/$q.key", hit_out="hit", value_out="cached"),
        respond({"hit": "$hit", "value": "$cached"}, when={"equals": ["$hit", True]}),
        respond({"hit": "$hit"}, when={"is_null": "$q.value"}),
        *before_put,
        step("cache.put", kind=kind, key="memo/$q.key", ttl_seconds=ttl, value=value),
        respond({"hit": "$hit"}),
    )


class Memo(Repository):
    path = "/memo/acme/tool"

    def offer(self, entry, value, path=None, **options):
        return (
            self.get(f"{path or self.path}?key={entry}&value={value}", **options).expect(200).json()
        )

    def cached(self, entry, path=None, **options):
        return (
            self.get(f"{path or self.path}?key={entry}", **options).expect(200).json().get("value")
        )


class Caches(DeclarativeCase):
    def memo(self, *routes, response=None, blob=None):
        schema = self.schema(*routes or [memo()])
        schema["caching"]["response_cache"].update(response or {})
        schema["caching"]["blob_cache"].update(blob or {})
        return Memo(self.store, schema)

    def proxying(self, behavior, **options):
        """Its route calls a mock between `cache.get` and `cache.put`."""
        mock = MockUpstream(behavior)
        self.addCleanup(mock.stop)
        fetch = step("proxy.fetch", upstream="origin", method="GET", path="/", out="up")
        schema = self.schema(memo(fetch, **options))
        schema["features"]["proxy_enabled"] = True
        schema["upstreams"] = {"origin": schema["upstreams"]["origin"] | {"base_url": mock.url}}
        return Memo(self.store, schema, allowPrivateUpstream=True)

    def test_g41_the_first_lookup_misses_and_the_second_hits(self):
        repository = self.memo(memo(), memo(kind="blob", path="/blobs/{namespace}/{name}"))
        for path in [None, "/blobs/acme/tool"]:
            self.assertEqual(repository.offer("a", "first", path), {"hit": False})
            self.assertEqual(repository.offer("a", "second", path), {"hit": True, "value": "first"})
        self.assertIsNone(repository.cached("b"))

    def test_g42_an_entry_expires_however_often_it_is_hit(self):
        repository = self.memo(memo(ttl=2))
        start = time.monotonic()
        repository.offer("a", "1")
        self.assertEqual(repository.cached("a"), "1")
        until("the entry has expired", lambda: repository.cached("a") is None)
        self.assertGreaterEqual(time.monotonic() - start, 2)

    def test_g65_a_pinned_entry_outlives_its_ttl_while_it_is_hit(self):
        plain = "/plain/acme/tool"
        routes = memo(kind="blob", ttl=2), memo(ttl=3, path="/plain/{namespace}/{name}")
        repository = self.memo(*routes, blob={"pin_on_access": True})
        repository.offer("pinned", "1")
        repository.offer("idle", "1")
        repository.offer("timer", "1", plain)
        while repository.cached("timer", plain):
            self.assertEqual(repository.cached("pinned"), "1")
            time.sleep(0.05)
        self.assertIsNone(repository.cached("idle"))

    def test_g65_two_accept_values_keep_two_entries(self):
        repository = self.memo(response={"vary_headers": ["Accept"]})
        for value in "ab":
            repository.offer("k", value, headers={"Accept": f"text/{value}"})
        for value in "ab":
            headers = {"Accept": f"text/{value}", "Accept-Language": "de"}
            self.assertEqual(repository.cached("k", headers=headers), value)
        self.assertIsNone(repository.cached("k"))

    def test_g65_callers_share_an_entry_unless_it_varies_by_authorization(self):
        for vary, expected in [([], "1"), (["Authorization"], None)]:
            repository = self.memo(response={"vary_headers": vary})
            reader = repository.key_for(["ReadPackage"])
            repository.offer("a", "1")
            self.assertEqual(
                [repository.cached("a", key=it) for it in (ROOT, reader)], ["1", expected]
            )

    def test_g65_the_size_limit_evicts_the_least_recently_used_entry(self):
        repository = self.memo(response={"max_bytes": 3500, "max_entry_bytes": 1100})
        for entry in "abc":
            repository.offer(entry, "x" * 1000)
        repository.cached("a")
        repository.offer("d", "x" * 1000)
        repository.offer("e", "x" * 1200)
        self.assertEqual([entry for entry in "abcde" if repository.cached(entry)], ["a", "c", "d"])

    def test_g65_a_blob_counts_with_its_size(self):
        blob = step("blob.get", store="primary", digest="$q.value", out="blob")
        routes = [memo(blob, value={"body": "$blob"})]
        routes[0]["pipeline"][5]["args"]["body"] = {"value": "$cached.body.size"}
        repository = self.memo(*routes, response={"max_entry_bytes": 2000})
        for size, expected in [(1000, 1000), (2000, None)]:
            repository.publish(f"acme/tool/{size}.0.0/linux", bytes(size)).expect(201)
            repository.offer(size, sha256(bytes(size)))
            self.assertEqual(repository.cached(size), expected)

    def test_g65_a_disabled_cache_always_misses(self):
        repository = self.memo(response={"enabled": False})
        repository.offer("a", "1")
        self.assertIsNone(repository.cached("a"))

    def test_g66_a_new_schema_applies_to_the_next_request(self):
        repository = self.memo()
        for number in range(3):
            repository.load(self.schema(memo(value=f"schema {number}"))).expect(200)
            self.assertEqual(repository.offer("a", "1"), {"hit": False})
            self.assertEqual(repository.cached("a"), f"schema {number}")

    def test_packages_and_repositories_do_not_share_entries(self):
        repository, other = self.memo(), self.memo()
        repository.offer("a", "1")
        self.assertEqual(repository.cached("a", "/memo/ACME/Tool"), "1")
        self.assertEqual(
            [repository.cached("a", "/memo/acme/other"), other.cached("a")], [None] * 2
        )
        stranger = repository.key_for(["ReadPackage"], "acme/other")
        repository.get(f"{Memo.path}?key=a", key=stranger).expect(403)

    def test_a_route_without_a_package_caches_for_one_caller_and_one_set_of_policies(self):
        repository = self.memo(memo(path="/all"))
        reader = repository.key_for(["ReadPackage"])
        repository.offer("a", "1", "/all", key=reader)
        self.assertEqual(
            [repository.cached("a", "/all", key=it) for it in (reader, ROOT)], ["1", None]
        )
        text = json.dumps(policy(["ReadPackage"], "another/*"))
        self.store.manage("POST", "policies", {"name": "another", "text": text}).expect(201)
        self.assertIsNone(repository.cached("a", "/all", key=reader))

    def test_a_commit_drops_the_entries_of_its_package(self):
        repository = self.memo(memo(), memo(path="/all"))
        paths = ["/memo/acme/tool", "/all", "/memo/acme/other"]
        for path in paths:
            repository.offer("a", "1", path)
        repository.publish("acme/tool/1.0.0/linux").expect(201)
        self.assertEqual([repository.cached("a", path) for path in paths], [None, None, "1"])

    def test_a_result_from_before_a_commit_is_not_cached(self):
        arrived, released = threading.Event(), threading.Event()

        def delayed(handler):
            arrived.set()
            released.wait(30)
            reply()(handler)

        repository = self.proxying(delayed)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            offered = pool.submit(repository.offer, "a", "stale")
            self.assertTrue(arrived.wait(30))
            repository.publish("acme/tool/1.0.0/linux").expect(201)
            released.set()
            offered.result()
        self.assertIsNone(repository.cached("a"))
        # A published package is not fetched.
        self.store.registry("unpublish", repository.name, "acme/tool", "1.0.0")
        self.store.registry("forget", repository.name, "acme/tool", "--all")
        repository.offer("a", "fresh")
        self.assertEqual(repository.cached("a"), "fresh")

    def test_a_stream_cannot_be_cached(self):
        repository = self.proxying(reply(body=b"x"), value={"body": "$up.body"})
        response = repository.get(f"{Memo.path}?key=a&value=1").expect(422)
        self.assertIn("blob.put", response.json()["error"]["message"])


if __name__ == "__main__":
    unittest.main()
