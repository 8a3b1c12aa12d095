"""The operations that parse and respond, the run-time checks, and the limits of a request."""

import datetime
import json
import unittest

from declarative import (
    DeclarativeCase,
    Repository,
    add_document,
    respond,
    route,
    sha256,
    step,
    transaction,
)
from store import Request

QUERY = step("parse.query", out="query")
JSON = step("parse.json", out="body")
PUT_BLOB = step("blob.put", store="primary", from_="request.body", out="digest", out_size="size")
VERIFY = step("blob.verify_digest", digest="$digest")
PUT_NOTE = step("kv.put", doc="note", key="note/a", value={"text": "hi"})
BEGIN, COMMIT = step("txn.begin", isolation="serializable"), step("txn.commit")
CHUNKED = {"Content-Length": None, "Transfer-Encoding": "chunked"}


def chunked(body):
    return b"%x\r\n%b\r\n0\r\n\r\n" % (len(body), body)


class OperationsCase(DeclarativeCase):
    def serving(self, *pipeline, method="POST", path="/try", limits=None, **terms):
        """A repository with one more route, which may use every operation, and a `note` type."""
        admin = step("auth.require_scopes", scopes=["admin"])
        schema = self.schema(route(method, path, admin, *pipeline, tags=[], id="trial"))
        schema["ops"]["limits"].update(limits or {})
        add_document(schema, "note", "note/{id}")
        return Repository(self.store, schema, **terms)


class Input(OperationsCase):
    def test_g09_a_route_from_the_template_is_served_at_once(self):
        repository = self.repository()
        repository.publish("acme/tool/1.0.0/any", query={"label.os": "any"}).expect(201)
        repository.get("/v1/acme/tool/1.0.0/any/labels").expect(404)
        with open(f"{self.store.folder}/route.json", "w") as file:
            file.write(self.store.registry("schema", "template", "route"))
        self.store.registry("schema", "add", repository.name, "route", "route.json")
        labels = repository.get("/v1/acme/tool/1.0.0/any/labels").expect(200).json()
        self.assertEqual(labels["labels"], {"os": "any"})

    def test_g22_g46b_path_fields_fill_templates(self):
        repository = self.serving(
            step("parse.path", entity="artifact"),
            step("string.format", template="{namespace}/{name}:{version}"),
            respond({"name": "{name}", "text": "$formatted"}),
            path="/try/{namespace}/{name}/{version}",
        )
        body = repository.ask("POST", "/try/Acme/%7Bversion%7D%20$x/1+2").expect(200).json()
        self.assertEqual(body, {"name": "{version} $x", "text": "Acme/{version} $x:1+2"})

    def test_g23_the_query_becomes_an_object(self):
        repository = self.serving(
            step("parse.query"), respond(["$query_params.a", "$query_params"])
        )
        parsed = repository.ask("POST", "/try?a=1&b.c=x+y").expect(200).json()
        self.assertEqual(parsed, ["1", {"a": "1", "b": {"c": "x y"}}])
        self.assertEqual(repository.ask("POST", "/try").json(), [None, {}])
        self.assert_error(repository.ask("POST", "/try?a=1&a=2"), 400, "INVALID_REQUEST", "twice")

    def test_g24_members_of_a_json_body_are_fields_but_never_hide_the_path(self):
        repository = self.serving(JSON, respond(["{id}", "{size}", "$body.id"]), path="/try/{id}")
        parsed = repository.ask("POST", "/try/path", {"id": "body", "size": 3}).expect(200)
        self.assertEqual(parsed.json(), ["path", 3, "body"])
        for body in [b"", b"{", b"{} x", b'"\xff"', b"[" * 200 + b"]" * 200]:
            self.assert_error(repository.ask("POST", "/try/path", body), 400, "INVALID_JSON")

    def test_g25_g26_entities_apply_to_path_and_body(self):
        repository = self.serving(
            JSON,
            step("normalize.entity", entity="artifact"),
            step("validate.entity", entity="artifact"),
            respond(["{name}", "{tag}"]),
            path="/try/{name}",
        )
        normal = repository.ask("POST", "/try/%20My_Pkg", {"tag": " Beta"}).expect(200)
        self.assertEqual(normal.json(), ["my-pkg", "beta"])
        self.assert_error(repository.ask("POST", "/try/-bad", {}), 400, "VALIDATION_ERROR", "name")
        self.assert_error(
            repository.ask("POST", "/try/a", {"tag": 1}), 400, "VALIDATION_ERROR", "tag"
        )

    def test_g27_a_json_schema_names_the_missing_property(self):
        shape = {"type": "object", "required": ["color"]}
        check = step("validate.json_schema", schema=shape, value="$body")
        repository = self.serving(JSON, check, respond({}))
        repository.ask("POST", "/try", {"color": "red"}).expect(200)
        self.assert_error(repository.ask("POST", "/try", {}), 400, "VALIDATION_ERROR", "color")

    def test_g46a_the_time_is_utc(self):
        repository = self.serving(step("time.now_iso8601"), respond("$now"))
        now = repository.ask("POST", "/try").expect(200).json()
        self.assertTrue(now.endswith("Z"), now)
        age = datetime.datetime.now(datetime.UTC) - datetime.datetime.fromisoformat(now)
        self.assertLess(abs(age.total_seconds()), 60)

    def test_a_body_can_be_both_parsed_and_stored(self):
        body, reply = b'{"a":  1}', respond(["{a}", "$digest"])
        for steps in [(JSON, PUT_BLOB, VERIFY), (PUT_BLOB, VERIFY, JSON)]:
            both = self.serving(*steps, reply).ask("POST", "/try", body).expect(200)
            self.assertEqual(both.json(), [1, sha256(body)])

    def test_a_key_cannot_leave_its_prefix(self):
        put = step("kv.put", doc="note", key="note/{id}", value={})
        repository = self.serving(JSON, *transaction(put), respond({}))
        before = repository.objects()
        for key in ["..", "../../x", "a/b", "", "a\n", "x" * 800]:
            self.assert_error(repository.ask("POST", "/try", {"id": key}), 400, "INVALID_KEY")
        missing = repository.ask("POST", "/try", {})
        self.assert_error(missing, 422, "PIPELINE_ERROR", "run.value", "step 4 (kv.put) of trial")
        self.assertEqual(repository.objects(), before)


class Responses(OperationsCase):
    def test_g44a_json(self):
        reply = respond(
            {"list": [1, None], "agent": "{request.header.x-agent}"}, 202, headers={"X-A": 1}
        )
        response = self.serving(reply).ask("POST", "/try", headers={"X-Agent": "me"}).expect(202)
        self.assertEqual(response.json(), {"list": [1, None], "agent": "me"})
        self.assertEqual(response.headers["Content-Type"], "application/json")
        self.assertEqual(response.headers["X-A"], "1")

    def test_g44b_bytes_cannot_run_script(self):
        headers = {"Content-Type": "text/html", "Cache-Control": "public, max-age=60"}
        page = step("respond.bytes", status=200, headers=headers, body="<script>1</script>")
        response = self.serving(page).ask("POST", "/try").expect(200)
        self.assertEqual(response.body, b"<script>1</script>")
        self.assertEqual(response.headers["Content-Type"], "text/html")
        self.assertIn("sandbox", response.headers["Content-Security-Policy"])
        self.assertEqual(response.headers["Cache-Control"], "private, max-age=60")
        public = self.serving(page, public=True).ask("POST", "/try").expect(200)
        self.assertEqual(public.headers["Cache-Control"], "public, max-age=60")

    def test_g44c_redirects(self):
        steps = [
            step(
                "respond.redirect",
                status=it,
                location="/to/{id}",
                when={"equals": ["$query.s", str(it)]},
            )
            for it in [301, 302, 307, 308]
        ]
        anywhere = step("respond.redirect", status=302, location="$query.to")
        repository = self.serving(QUERY, *steps, anywhere, path="/try/{id}")
        for status in [301, 302, 307, 308]:
            response = repository.ask("POST", f"/try/a%20b%3F?s={status}").expect(status)
            self.assertEqual(response.headers["Location"], f"{repository.base}/to/a%20b%3F")
        response = repository.ask("POST", "/try/a?to=https://example.com/x").expect(302)
        self.assertEqual(response.headers["Location"], "https://example.com/x")
        for location in ["javascript:1", "//example.com", "/../other", "/a%0d%0aX:1"]:
            repository.ask("POST", f"/try/a?to={location}").expect(400, 422)

    def test_g44d_error(self):
        error = step("respond.error", status=418, code="TEAPOT", message="no {drink} here")
        response = self.serving(error, path="/try/{drink}").ask("POST", "/try/coffee").expect(418)
        self.assertEqual(
            response.json(), {"error": {"code": "TEAPOT", "message": "no coffee here"}}
        )

    def test_computed_headers_are_validated(self):
        repository = self.serving(JSON, respond({}, headers="$body"))
        repository.ask("POST", "/try", {"X-Fine": "yes", "X-Absent": None}).expect(200)
        for headers in [
            {"Set-Cookie": "session=1"},
            {"Content-Security-Policy": "default-src *"},
            {"Access-Control-Allow-Origin": "*"},
            {"Content-Length": "1"},
            {"X-A": "1\r\nSet-Cookie: session=1"},
            {"not a name": "1"},
            {f"X-{number}": "1" for number in range(65)},
            ["X-A"],
        ]:
            response = repository.ask("POST", "/try", headers)
            self.assert_error(response, 422, "PIPELINE_ERROR", "run.response")
            self.assertNotIn("Set-Cookie", response.headers)

    def test_json_cannot_pose_as_a_blob(self):
        repository = self.serving(JSON, step("respond.bytes", status=200, body="$body"))
        for body in [{"store": "primary", "digest": sha256(b""), "size": 0}, None]:
            response = repository.ask("POST", "/try", json.dumps(body).encode())
            self.assert_error(response, 422, "PIPELINE_ERROR", "run.value")

    def test_last_modified_revalidates_unless_it_is_turned_off(self):
        date = "Mon, 01 Jan 2024 00:00:00 GMT"
        reply = respond({}, headers={"Last-Modified": date, "ETag": '"a"'})
        schema = self.schema(route("GET", "/dated", reply))
        repository = Repository(self.store, schema)
        repository.get("/dated", {"If-Modified-Since": date}).expect(304)
        repository.get("/dated", {"If-Modified-Since": "Sun, 31 Dec 2023 00:00:00 GMT"}).expect(200)
        repository.get("/dated", {"If-Modified-Since": date, "If-None-Match": '"b"'}).expect(200)
        off = {"use_etag": False, "use_last_modified": False}
        schema["caching"]["response_cache"]["revalidate"] = off
        repository.load(schema).expect(200)
        repository.get("/dated", {"If-Modified-Since": date}).expect(200)
        repository.get("/dated", {"If-None-Match": '"a"'}).expect(200)


class Checks(OperationsCase):
    def assert_stores_nothing(self, repository, status, code, *words, body=b"bytes", headers=None):
        before = repository.objects()
        self.assert_error(repository.ask("POST", "/try", body, headers), status, code, *words)
        self.assertEqual(repository.objects(), before)

    def test_g05_an_unverified_blob_aborts_the_request(self):
        for steps in [[PUT_BLOB], [*transaction(PUT_BLOB, PUT_NOTE), VERIFY]]:
            repository = self.serving(*steps, respond({}))
            self.assert_stores_nothing(repository, 422, "PIPELINE_ERROR", "run.digest_verified")
        skipped = step("blob.verify_digest", digest="$digest", when={"is_null": "$digest"})
        for steps in [[PUT_BLOB, skipped], transaction(PUT_BLOB, skipped, PUT_NOTE)]:
            repository = self.serving(*steps, respond({}))
            response = repository.ask("POST", "/try", b"bytes")
            self.assert_error(response, 422, "PIPELINE_ERROR", "run.digest_verified")
            self.assertEqual(repository.objects("meta/"), {})

    def test_g05_a_write_outside_a_transaction_aborts_the_request(self):
        repository = self.serving(PUT_NOTE, respond({}))
        self.assert_stores_nothing(repository, 422, "PIPELINE_ERROR", "run.writes_in_transaction")

    def test_misplaced_transaction_steps_abort_the_request(self):
        for steps in [[BEGIN, PUT_NOTE, BEGIN, COMMIT], [COMMIT], [step("txn.abort")]]:
            repository = self.serving(*steps, respond({}))
            self.assert_stores_nothing(repository, 422, "PIPELINE_ERROR", "run.transaction")

    def test_g15_a_response_rolls_back_the_open_transaction(self):
        early = respond("early", when={"is_not_null": "$query.stop"})
        repository = self.serving(QUERY, *transaction(PUT_NOTE, early), respond("late"))
        self.assertEqual(repository.ask("POST", "/try?stop=1").expect(200).json(), "early")
        self.assertEqual(repository.objects("meta/"), {})
        self.assertEqual(repository.ask("POST", "/try").expect(200).json(), "late")
        self.assertEqual(len(repository.objects("meta/note/")), 1)

    def test_g07_a_pipeline_has_at_most_128_steps(self):
        repository, now = self.repository(), step("time.now_iso8601")
        repository.load(self.schema(route("GET", "/long", *[now] * 127, respond({})))).expect(200)
        repository.get("/long").expect(200)
        repository.load(self.schema(route("GET", "/long", *[now] * 128, respond({})))).expect(400)

    def test_g07_json_is_limited_to_10_mib(self):
        repository, body = self.serving(JSON, respond({})), b'"' + b"x" * (11 << 20) + b'"'
        self.assert_error(repository.ask("POST", "/try", body), 413, "TOO_LARGE", "max_json_bytes")
        self.assert_error(repository.ask("POST", "/try", chunked(body), CHUNKED), 413, "TOO_LARGE")
        repository.ask("POST", "/try", b'"' + b"x" * (3 << 20) + b'"').expect(200)

    def test_g07_the_body_limit_holds_with_and_without_a_length(self):
        limits = {"max_request_body_bytes": 1000}
        repository = self.serving(PUT_BLOB, VERIFY, respond("$size"), limits=limits)
        error = (413, "TOO_LARGE", "max_request_body_bytes")
        self.assert_stores_nothing(repository, *error, body=b"x" * 1001)
        self.assert_stores_nothing(repository, *error, body=chunked(b"x" * 1001), headers=CHUNKED)
        announced = {"Content-Length": 3 << 30, "Expect": "100-continue"}
        head = Request("POST", f"{repository.base}/try", b"", announced)
        self.assert_error(self.store.begin(head).answer(), *error)
        self.assertEqual(repository.ask("POST", "/try", chunked(b"x" * 1000), CHUNKED).json(), 1000)

    def test_g07_a_document_is_limited(self):
        put = step("kv.put", doc="note", key="note/a", value="$body")
        repository = self.serving(JSON, *transaction(put), respond({}))
        before = repository.objects()
        repository.ask("POST", "/try", {"text": "x" * (1 << 20)}).expect(413)
        self.assertEqual(repository.objects(), before)

    def test_g07_storage_operations_are_limited(self):
        gets = [step("kv.get", doc="note", key=f"note/{number}", out="it") for number in range(20)]
        limits = {"max_io_ops_per_request": 19}
        repository = self.serving(*transaction(PUT_NOTE, *gets), respond({}), limits=limits)
        self.assert_stores_nothing(repository, 422, "LIMIT_EXCEEDED", "max_io_ops_per_request")

    def test_g07_cpu_time_is_limited(self):
        shape = {"items": {"type": "string", "minLength": 1}}
        checks = [step("validate.json_schema", schema=shape, value="$body")] * 100
        limits = {"max_cpu_ms_per_request": 1}
        repository = self.serving(JSON, *transaction(PUT_NOTE, *checks), respond({}), limits=limits)
        error = (422, "LIMIT_EXCEEDED", "max_cpu_ms_per_request")
        self.assert_stores_nothing(repository, *error, body=["text"] * 20_000)

    def test_values_cannot_grow_without_bound(self):
        double = step("string.format", template="$body$body", out="body")
        doubling = self.serving(JSON, *[double] * 100, respond({}))
        self.assert_error(doubling.ask("POST", "/try", "x"), 413, "TOO_LARGE", "run.limit")
        copies = [step("string.format", template="$body.", out=f"copy{it}") for it in range(100)]
        copying = self.serving(JSON, *copies, respond({}))
        self.assert_error(copying.ask("POST", "/try", "x" * (1 << 20)), 422, "LIMIT_EXCEEDED")


if __name__ == "__main__":
    unittest.main()
