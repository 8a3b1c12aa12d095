"""Settings of a schema that are accepted must take effect, also in unusual combinations."""

import copy
import json
import unittest
from concurrent.futures import ThreadPoolExecutor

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
from replicas import delete, digests, sweep, versions

PACKAGE = {"namespace": "{namespace}", "name": "{name}"}


def put(document, key, value):
    return transaction(step("kv.put", doc=document, key=key, value=value))


def cached(*steps, kind="response", value="$found"):
    """A pipeline that responds with `$found`, from the cache if it can."""
    return [
        step("cache.get", kind=kind, key="key"),
        respond({"hit": True, "found": "$cached_value"}, when={"equals": ["$cache_hit", True]}),
        *steps,
        step("cache.put", kind=kind, key="key", value=value),
        respond({"hit": False, "found": value}),
    ]


class Sweeps(DeclarativeCase):
    def test_a_mark_keeps_the_digests_inside_arrays_and_objects(self):
        upload = [step("blob.put", store="primary"), step("blob.verify_digest", digest="$digest")]
        schema = self.schema(
            route("PUT", "/blob", *upload, respond({})),
            route("PUT", "/bundle", step("parse.json"), *put("bundle", "b", "$body"), respond({})),
        )
        add_document(schema, "bundle", "b")
        marks = {"mark_blobs_by": ["bundle.layers.digest", "bundle.files"]}
        schema["gc"]["sweep"] = {"mark": marks, "sweep_unreferenced_after_seconds": 0}
        repository = Repository(self.store, schema)
        for content in (b"layer", b"file", b"unused"):
            repository.ask("PUT", "/blob", content).expect(200)
        bundle = {
            "layers": [{"digest": sha256(b"layer"), "unmarked": sha256(b"unused")}],
            "files": {"bin/tool": sha256(b"file")},
        }
        repository.ask("PUT", "/bundle", bundle).expect(200)
        sweep(repository)
        self.assertEqual(digests(repository), {sha256(b"layer"), sha256(b"file")})

    def test_a_blob_that_a_route_records_needs_no_mark(self):
        upload = [step("blob.put", store="primary"), step("blob.verify_digest", digest="$digest")]
        record = put("note", "n", {"attachment": "$digest"})
        schema = self.schema(route("PUT", "/note", *upload, *record, respond({})))
        add_document(schema, "note", "n")
        schema["gc"]["sweep"]["sweep_unreferenced_after_seconds"] = 0
        repository = Repository(self.store, schema)
        for content in (b"replaced", b"current"):
            repository.ask("PUT", "/note", content).expect(200)
        sweep(repository)
        self.assertEqual(digests(repository), {sha256(b"current")})

    def test_a_version_that_is_tagged_during_a_sweep_keeps_all_variants(self):
        schema = self.schema()
        schema["gc"]["retention"]["keep_last_n_versions"] = 1
        repository = Repository(self.store, schema)
        artifacts = [f"acme/tool/1.{minor}.0/{it}" for minor in range(25) for it in "ab"]
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda it: repository.publish(it).expect(201), artifacts))
            running = pool.submit(sweep, repository)
            while not running.done() and repository.fetch("acme/tool/1.23.0/a").status == 200:
                pass
            repository.tag("acme/tool/1.0.0/b", "old").expect(200, 404)
            running.result()
        # The tag may also come too late, but never leaves a part of the version.
        kept = [it for it in versions(repository, "acme/tool") if it.startswith("1.0.0/")]
        self.assertIn(kept, (["1.0.0/a", "1.0.0/b"], []))


class Changes(DeclarativeCase):
    """Each change would hide stored versions, or let a sweep delete what is in use."""

    def assert_only_for_empty(self, schema, words):
        self.repository().load(schema).expect(200)
        repository = self.repository()
        repository.publish("acme/tool/1.0.0/any").expect(201)
        repository.tag("acme/tool/1.0.0/any", "stable").expect(200)
        self.assertIn(words, repository.load(schema).expect(409).body.decode())

    def test_a_new_version_index_would_be_empty(self):
        schema = self.schema()
        index = copy.deepcopy(schema["indexes"]["artifact_versions"])
        index["keys"][0]["name"] = "new"
        schema["indexes"]["new"] = index
        schema["packages"]["versions"]["index"] = "new"
        self.assert_only_for_empty(schema, "index new")

    def test_stored_tags_must_keep_their_targets(self):
        schema = self.schema()
        schema["packages"]["tags"]["target_field"] = "target"
        self.assert_only_for_empty(schema, "tags")
        del schema["packages"]["tags"], schema["packages"]["routes"]["tag"]
        self.assert_only_for_empty(schema, "tags")

    def test_stored_versions_must_keep_their_blobs(self):
        schema = self.schema()
        schema["packages"]["versions"]["digest_field"] = "digest"
        routes = json.dumps(schema["api"]).replace('"blob_digest": "$digest"', '"digest": "$digest"')
        schema["api"] = json.loads(routes)
        marks = schema["gc"]["sweep"].pop("mark")
        self.assert_only_for_empty(schema, "artifact_meta.blob_digest")
        schema["gc"]["sweep"]["mark"] = marks
        repository = self.repository()
        repository.publish("acme/tool/1.0.0/any").expect(201)
        repository.load(schema).expect(200)


class NumericNames(DeclarativeCase):
    def test_a_package_whose_name_is_a_number_is_protected_and_listed(self):
        query = step("index.query", index="artifact_versions", key={}, out="rows")
        schema = self.schema(route("GET", "/all/{namespace}/{name}", query, respond("$rows")))
        schema["entities"]["artifact"]["fields"]["name"] = {"type": "integer"}
        text = json.dumps(schema).replace('"name": {"type": "string"}', '"name": {}')
        repository = Repository(self.store, json.loads(text))
        for artifact in ("acme/7/1.0.0/any", "acme/8/1.0.0/any"):
            repository.publish(artifact).expect(201)
        key = repository.key_for(["ReadPackage"], "acme/7")
        rows = repository.get("/all/acme/7", key=key).expect(200).json()
        self.assertEqual([row["name"] for row in rows], [7])
        self.assertIn("acme/8", self.store.registry("search", "acme/8"))

        repository.tag("acme/7/1.0.0/any", "stable").expect(200)
        with self.assertRaisesRegex(AssertionError, "409.*stable"):
            delete(repository, "acme/7/1.0.0/any")
        delete(repository, "acme/8/1.0.0/any")
        listed = repository.get("/v1/packages").json()["packages"]
        self.assertEqual([row["name"] for row in listed], [7])


class Caches(DeclarativeCase):
    def test_the_blob_cache_obeys_max_entry_bytes(self):
        pipeline = cached(kind="blob", value="{name}")
        schema = self.schema(route("GET", "/echo/{namespace}/{name}", *pipeline))
        schema["caching"]["blob_cache"]["max_entry_bytes"] = 10
        repository = Repository(self.store, schema)
        for name, is_cached in (("short", True), ("much-too-long", False)):
            hits = [repository.get(f"/echo/a/{name}").json()["hit"] for _ in range(2)]
            self.assertEqual(hits, [False, is_cached])

    def test_finding_nothing_of_other_packages_is_not_cached(self):
        key = {"namespace": "{name}"}
        query = step("index.query", index="packages", key=key, out="found")
        repository = self.repository(route("GET", "/plugins/{namespace}/{name}", *cached(query)))
        self.assertEqual(repository.get("/plugins/acme/tool").json()["found"], [])
        repository.publish("tool/plugin/1.0.0/any").expect(201)
        self.assertEqual(len(repository.get("/plugins/acme/tool").json()["found"]), 1)

    def test_a_document_that_points_to_another_package_replaces_its_cached_absence(self):
        for key in ("next/{namespace}/{name}", "next/{name}"):
            path, successor = "/next/{namespace}/{name}", {"namespace": "acme", "name": "new"}
            schema = self.schema(
                route("GET", path, *cached(step("kv.get", doc="next", key=key, out="found"))),
                route("PUT", path, *put("next", key, successor), respond({})),
            )
            add_document(schema, "next", key)
            repository = Repository(self.store, schema)
            self.assertIsNone(repository.get("/next/acme/old").json()["found"])
            repository.ask("PUT", "/next/acme/old").expect(200)
            self.assertEqual(repository.get("/next/acme/old").json()["found"], successor)


class Limits(DeclarativeCase):
    def test_a_list_near_max_json_bytes_is_paged_or_rejected_but_never_cut(self):
        query = step("index.query", index="artifact_versions", key=PACKAGE, out="rows")
        schema = self.schema(route("GET", "/all/{namespace}/{name}", query, respond("$rows")))
        schema["ops"]["limits"]["max_json_bytes"] = 1300
        repository = Repository(self.store, schema)
        for minor in range(8):
            repository.publish(f"acme/tool/1.{minor}.0/any").expect(201)
        with self.subTest("without next_out"):
            self.assert_error(repository.get("/all/acme/tool"), 413, "TOO_LARGE", "next_out")
        self.assertEqual(len(versions(repository, "acme/tool")), 8)

    def test_a_rerun_does_not_count_against_the_storage_operations(self):
        read = step("kv.get", doc="note", key="note", out="note")
        write = step("kv.put", doc="note", key="note", value="{text}")
        schema = self.schema(route("PUT", "/note/{text}", *transaction(read, write), respond({})))
        add_document(schema, "note", "note")
        schema["ops"]["limits"]["max_io_ops_per_request"] = 2
        repository = Repository(self.store, schema)
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda it: repository.ask("PUT", f"/note/{it}").expect(200), range(16)))


class Proxies(DeclarativeCase):
    def test_a_failed_condition_does_not_repeat_an_earlier_commit(self):
        pipeline = [
            step("proxy.fetch", upstream="origin", path="/schema", out="fetched"),
            *transaction(step("emit.event", type="fetched", payload={})),
            *transaction(step("kv.cas_put", doc="once", key="once", if_absent=True, value=1)),
            respond({}),
        ]
        schema = self.schema(route("GET", "/once", *pipeline, tags=["public", "proxy"]))
        add_document(schema, "once", "once")
        schema["events"]["types"].append({"name": "fetched"})
        schema["features"]["proxy_enabled"] = True
        schema["upstreams"]["origin"]["base_url"] = self.store.url + self.repository().base
        repository = Repository(self.store, schema)
        self.store.registry("set", repository.name, "--allow-private-upstream")
        self.assertEqual([repository.get("/once").status for _ in range(2)], [200, 409])
        self.assertEqual(len(repository.events()), 2)


class Checks(DeclarativeCase):
    def check(self, schema, code):
        path = f"{self.store.folder}/schema.json"
        with open(path, "w") as file:
            json.dump(schema, file)
        return self.store.registry("schema", "check", path, code=code, warnings=True)

    def test_promises_about_undescribed_versions_and_tags_are_rejected(self):
        schema = {"schema_version": "1.0", "type_id": "t"}
        schema["entities"] = {"versioning": {"latest_policy": {"monotonic": True}}}
        with self.subTest("monotonic"):
            self.assertIn("latest_policy.monotonic", self.check(schema, 3))
        schema = self.schema()
        del schema["packages"]["tags"], schema["packages"]["routes"]["tag"]
        self.check(schema, 0)
        schema["gc"]["retention"]["keep_last_n_versions"] = 5
        self.assertIn("keep_tags_forever", self.check(schema, 3))

    def test_settings_without_effect_are_pointed_out(self):
        schema = self.schema()
        for each in find_route(schema, "GET", "/latest")["pipeline"]:
            each["args"].pop("latest", None)
        del schema["packages"]["events"]
        schema["upstreams"]["origin"]["auth"]["alternatives"] = [{"mode": "bearer_token"}]
        report = self.check(schema, 0)
        for words in ('"latest": true', "version_deleted", "alternatives"):
            with self.subTest(words):
                self.assertIn(words, report)


if __name__ == "__main__":
    unittest.main()
