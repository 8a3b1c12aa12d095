"""Loading schemas: what is rejected, how it is reported, and that a rejection changes nothing."""

import json
import pathlib
import re
import unittest

from declarative import DeclarativeCase, Repository, find_route, respond, route, step

MANUAL = pathlib.Path(__file__).parents[3] / "docs/packages" / "declarative-schema.md"
CATEGORIES = ["document", "storage", "operations", "routes", "authorization", "invariants"]


def hello(*steps):
    return route("GET", "/hello", *steps, respond({"hello": True}))


class Loading(DeclarativeCase):
    def report(self, schema):
        document = schema if isinstance(schema, str) else json.dumps(schema)
        return self.store.manage("POST", "schemas/check", {"document": document}).expect(200).json()

    def assert_rejected(self, repository, schema, check, *words):
        """The schema fails only this check, loading it says so, and nothing is stored."""
        before = repository.objects()
        problems = self.report(schema)["problems"]
        self.assertEqual({problem["check"] for problem in problems}, {check}, problems)
        response = repository.load(schema).expect(400).body.decode()
        quoted = [json.dumps(problems[0][key])[1:-1] for key in ("path", "remedy")]
        for word in [check, *quoted, *words]:
            self.assertIn(word, response)
        self.assertEqual(repository.objects(), before)

    def check_file(self, content, *options, code=0):
        file = pathlib.Path(self.store.folder) / "schema.json"
        file.write_bytes(content)
        return self.store.registry("schema", "check", str(file), *options, code=code)

    def test_g02_a_bad_schema_changes_nothing(self):
        repository = self.repository(hello())
        served = repository.get("/schema").expect(200).body
        schema = self.schema(
            route("GET", "/valid", respond({})),
            route("GET", "/broken", step("kv.gett"), respond({})),
        )
        self.assert_rejected(repository, schema, "ops.allowed", "kv.get")
        self.assertEqual(repository.get("/schema").body, served)
        self.assertEqual(repository.get("/hello").expect(200).json(), {"hello": True})
        repository.get("/valid").expect(404)

    def test_g02_a_repository_is_not_created_with_a_bad_schema(self):
        request = {"name": "unborn", "format": "declarative", "terms": {}, "schema": "{}"}
        response = self.store.manage("POST", "repositories", request).expect(400)
        self.assertIn(b"layout.missing_key", response.body)
        self.assertEqual(len(self.store.objects("unborn/")), 0)
        Repository(self.store, name="unborn")

    def test_g03_the_operations_are_a_closed_set(self):
        repository = self.repository()
        schema = self.schema(hello(step("exec.shell", command="true")))
        self.assert_rejected(repository, schema, "ops.allowed", "exec.shell")
        schema["ops"]["allowed"].append("exec.shell")
        self.assert_rejected(repository, schema, "ops.allowed", "exec.shell")

    def test_g04_each_load_time_check_has_its_own_id(self):
        changes = {
            "ops.closed_world": lambda it: it["ops"].update(closed_world=False),
            "ops.allowed": lambda it: it["ops"]["allowed"].remove("cache.put"),
            "entities.references": lambda it: it["entities"].pop("tag_target"),
            "routes.unique_ids": lambda it: find_route(it, "GET", "/latest").update(id="fetch"),
            "indexes.unique_keys": lambda it: it["indexes"]["tags"]["keys"][0].update(
                name="by_version"
            ),
            "upstreams.bounded": lambda it: it["upstreams"]["origin"].pop("timeouts_ms"),
        }
        repository = self.repository()
        for check, change in changes.items():
            with self.subTest(check):
                schema = self.schema()
                change(schema)
                self.assert_rejected(repository, schema, check)

    def test_g04_a_declared_check_is_reported_under_its_id(self):
        schema = self.schema(hello(step("parse.path", entity="widget")))
        check = {"id": "ours.entities", "require": {"all_entity_refs_exist": True}}
        schema["validation"] = {"load_time_checks": [{**check, "on_fail": "reject_config"}]}
        failed = {problem["check"] for problem in self.report(schema)["problems"]}
        self.assertEqual(failed, {"entities.references", "ours.entities"})

    def test_g06_an_invariant_names_the_values_that_conflict(self):
        repository, schema = self.repository(), self.schema()
        monotonic, mutable = "entities.versioning.latest_policy.monotonic", "features.mutable_tags"
        assertion = {"implies": [{"equals": [monotonic, True]}, {"equals": [mutable, False]}]}
        schema["invariants"]["global"].append({"id": "ours.steady_latest", "assert": assertion})
        repository.load(schema).expect(200)
        schema["entities"]["versioning"]["latest_policy"]["monotonic"] = True
        self.assert_rejected(repository, schema, "ours.steady_latest", monotonic, mutable)
        schema["features"]["mutable_tags"] = False
        repository.load(schema).expect(200)

    def test_g07_a_pipeline_has_at_most_128_steps(self):
        now = step("time.now_iso8601")
        repository = self.repository(hello(*[now] * 127))
        repository.get("/hello").expect(200)
        schema = self.schema(hello(*[now] * 128))
        self.assert_rejected(repository, schema, "pipeline.length", "129")
        schema = self.schema()
        schema["ops"]["limits"]["max_pipeline_ops"] = 129
        self.assert_rejected(repository, schema, "limits.exceeded", "128")

    def test_g75_the_check_command_prints_six_results(self):
        def results(output):
            return dict(re.findall(r"^\W*(\w+)\W+(pass|FAIL|skipped)\b", output, re.MULTILINE))

        passed = dict.fromkeys(CATEGORIES, "pass")
        self.assertEqual(results(self.check_file(json.dumps(self.default).encode())), passed)
        schema = self.schema()
        schema["auth"]["scopes"][1]["actions"].remove("kv.get")
        output = self.check_file(json.dumps(schema).encode(), code=3)
        self.assertEqual(results(output), {**passed, "authorization": "FAIL"})
        self.assertIn("auth.scope_actions", output)
        over_http = {it["name"]: it["passed"] for it in self.report(schema)["categories"]}
        self.assertEqual(over_http, {name: name != "authorization" for name in CATEGORIES})
        unreadable = {**dict.fromkeys(CATEGORIES, "skipped"), "document": "FAIL"}
        self.assertEqual(results(self.check_file(b"{", code=3)), unreadable)

    def test_bad_pipelines_are_rejected(self):
        def read(key, doc="artifact_meta"):
            return hello(step("kv.get", doc=doc, key=key, out="found"))

        def pattern(regex):
            return hello(step("validate.json_schema", schema={"pattern": regex}, value="a"))

        repository = self.repository()
        for check, bad in [
            ("layout.unknown_reference", read("artifact/a", doc="nothing")),
            ("storage.key", read("artifact/../../.coffer/schema")),
            ("storage.key", read("tag/a/b/c")),
            ("pipeline.variables", read("artifact/$unset")),
            ("json_schema.valid", pattern("((a{100}){100}){100}")),
            ("pipeline.responds", route("GET", "/silent", step("time.now_iso8601"))),
            ("pipeline.headers", route("GET", "/a", respond({}, headers={"Set-Cookie": "a=b"}))),
            ("auth.scope_actions", hello(step("blob.put", store="primary"))),
            ("routes.path", route("GET", "/-/events", respond({}))),
        ]:
            with self.subTest(bad):
                self.assert_rejected(repository, self.schema(bad), check)

    def test_bad_documents_are_rejected(self):
        repository, text = self.repository(), json.dumps(self.default)
        for check, bad in [
            ("json.syntax", text[:-1]),
            ("json.syntax", "[" * 50_000),
            ("json.size", text + " " * 2**20),
            ("json.duplicate_key", '{"type_id": "other", ' + text[1:]),
            ("storage.root", text.replace('"root": "meta"', '"root": ".coffer"')),
        ]:
            with self.subTest(check):
                self.assert_rejected(repository, bad, check)

    def test_files_from_other_editors_load(self):
        repository = self.repository()
        text = json.dumps(self.schema(hello()), indent="\t").replace("\n", "\r\n")
        repository.load("\ufeff" + text).expect(200)
        repository.get("/hello").expect(200)
        self.assertEqual(repository.get("/schema").json()["type_id"], self.default["type_id"])
        for encoding in ["utf-8-sig", "utf-16"]:
            self.check_file(text.encode(encoding))

    def test_the_schema_in_the_manual_works(self):
        text = re.search(r"```json\n(.*?)```", MANUAL.read_text(), re.DOTALL).group(1)
        self.assertEqual(self.report(text)["warnings"], [])
        repository = Repository(self.store, json.loads(text))
        repository.ask("PUT", "/boards/Falcon/1.0.0", b"image").expect(201)
        repository.ask("PUT", "/boards/falcon/1.0.0", b"other").expect(409)
        self.assertEqual(repository.get("/boards/falcon/1.0.0").expect(200).body, b"image")
        self.assert_error(repository.get("/boards/falcon/2.0.0"), 404, "NOT_FOUND")


if __name__ == "__main__":
    unittest.main()
