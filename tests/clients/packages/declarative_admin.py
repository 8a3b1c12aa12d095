"""Managing declarative repositories through the management API and the command line."""

import hashlib
import json
import pathlib
import random
import unittest
import urllib.parse

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from declarative import NUMBERS, DeclarativeCase, Repository, respond, route, sha256, step
from store import BUCKET, COFFER, ROOT, Key, Request, Wire, run

ARTIFACT = "acme/tool/1.0.0/linux"
FIELDS = {"namespace": "acme", "name": "tool", "version": "1.0.0", "variant": "linux"}


class AdminCase(DeclarativeCase):
    def file(self, content):
        """A new file with these bytes, or with this value as JSON."""
        path = pathlib.Path(self.store.folder, f"file-{next(NUMBERS)}")
        path.write_bytes(content if isinstance(content, bytes) else json.dumps(content).encode())
        return str(path)

    def api(self, repository, method, path, body=None, key=ROOT):
        return self.store.manage(method, f"repositories/{repository.name}/{path}", body, key)

    def result(self, *arguments):
        """The JSON output of a `coffer registry` command."""
        return json.loads(self.store.registry(*arguments, "--json"))

    def assert_fails(self, words, *arguments, code=1, key=ROOT):
        self.assertIn(words, self.store.registry(*arguments, code=code, key=key))

    def assert_problem(self, response, status, words):
        self.assertEqual(response.headers["content-type"], "application/problem+json")
        self.assertIn(words, response.expect(status).json()["detail"])

    def broken_schema(self):
        return self.schema(route("GET", "/broken", step("no.such"), respond({})))


class Schemas(AdminCase):
    def test_g01_a_new_repository_serves_its_schema_byte_for_byte(self):
        self.store.registry("create", "first", "--format", "declarative")
        default = self.store.registry("schema", "default").encode()
        self.assertEqual(self.store.ask("GET", "/r/first/schema").expect(200).body, default)
        routes = self.result("schema", "show", "first")["routes"]
        self.assertEqual(
            [it["id"] for it in routes], [it["id"] for it in self.default["api"]["routes"]]
        )
        self.assertTrue(all(it["sentence"] for each in routes for it in each["steps"]))
        self.assertIn("# Route publish: PUT /v1/", self.store.registry("schema", "show", "first"))

        text = b"\xef\xbb\xbf" + default.replace(b"\n", b"\r\n")
        self.store.registry("create", "own", "--format", "declarative", "--schema", self.file(text))
        self.assertEqual(self.store.ask("GET", "/r/own/schema").body, text)
        self.assertEqual(self.store.registry("schema", "export", "own").encode(), text)

    def test_an_invalid_schema_is_reported_and_stores_nothing(self):
        broken, repository = self.file(self.broken_schema()), self.repository()
        offline = run([COFFER, "registry", "schema", "check", broken], self.store.folder, {}, code=3)
        self.assertIn("FAIL", offline)
        self.assertIn(".pipeline[0]", offline)
        before = repository.objects()
        self.assert_fails(".pipeline[0]", "schema", "load", repository.name, broken)
        self.assert_problem(repository.load(self.broken_schema()), 400, ".pipeline[0]")
        self.assert_problem(repository.load(" " * (2 << 20) + "{}"), 400, "schema")
        self.assertEqual(repository.objects(), before)

        new = {"name": "never", "format": "declarative", "schema": json.dumps(self.broken_schema())}
        self.assert_problem(self.store.manage("POST", "repositories", new), 400, ".pipeline[0]")
        self.assertEqual(self.store.objects("never/"), {})
        self.assert_fails("does not exist", "show", "never")

    def test_check_reports_six_categories_with_and_without_a_server(self):
        for schema, code in (self.default, 0), (self.broken_schema(), 3):
            report = self.store.manage("POST", "schemas/check", {"document": json.dumps(schema)})
            report = report.expect(200).json()
            self.assertEqual((len(report["categories"]), report["valid"]), (6, code == 0))
            command = [COFFER, "registry", "schema", "check", self.file(schema), "--json"]
            printed = run(command, self.store.folder, {}, code=code)
            self.assertEqual(json.loads(printed.splitlines()[0]), report)

    def test_a_stale_etag_does_not_overwrite_a_newer_schema(self):
        repository = self.repository()
        etag = self.api(repository, "GET", "schema").json()["etag"]
        for text, status in ("first", 200), ("second", 409):
            schema = self.schema(route("GET", "/who", respond({"edit": text})))
            edit = {"document": json.dumps(schema), "ifMatch": etag}
            response = self.api(repository, "PUT", "schema", edit).expect(status)
        self.assertEqual(response.json()["code"], "ConcurrentModification")
        self.assertEqual(repository.get("/who").json(), {"edit": "first"})

    def test_a10_each_scope_is_a_row(self):
        repository = self.repository()
        scopes = self.result("schema", "show", repository.name)["scopes"]
        self.assertEqual(
            {it["name"]: it["policyActions"] for it in scopes},
            {
                "read": ["coffer:ReadPackage"],
                "write": ["coffer:PublishPackage"],
                "admin": ["coffer:AdministerRepository"],
            },
        )
        self.assertIn("kv.get", scopes[0]["actions"])

    def test_a31_g76_edits_survive_a_restart_and_an_export_loads_elsewhere(self):
        repository = self.repository()
        repository.publish(ARTIFACT).expect(201)
        for kind in "entity", "route", "upstream":
            template = self.file(self.store.registry("schema", "template", kind).encode())
            self.store.registry("schema", "add", repository.name, kind, template)
        self.assert_fails("already has", "schema", "add", repository.name, "upstream", template)
        secret = self.file(b"a-token\n")
        self.store.registry("secret", "set", repository.name, "mirror", "--file", secret)
        self.store.registry("set", repository.name, "--allow-private-upstream")
        exported = self.store.registry("schema", "export", repository.name)
        self.store.kill()
        self.store.start()

        self.assertEqual(self.store.registry("schema", "export", repository.name), exported)
        tables = self.result("schema", "show", repository.name)["entities"]
        self.assertIn("Entity device", [it["title"] for it in tables])
        repository.get(f"/v1/{ARTIFACT}/labels").expect(200)
        connections = self.result("secret", "list", repository.name)
        self.assertTrue(connections["allowPrivateUpstream"])
        self.assertEqual([(it["name"], it["isSet"]) for it in connections["secrets"]], [("mirror", True)])
        self.assertNotIn("a-token", json.dumps(connections))

        other = self.repository()
        self.store.registry("schema", "load", other.name, self.file(exported.encode()))
        self.assertEqual(other.get("/schema").body.decode(), exported)

    def test_g76_deleting_a_repository_deletes_its_settings(self):
        schema = self.schema()
        schema["upstreams"]["origin"]["auth"] = {"mode": "bearer_token"}
        repository = Repository(self.store, schema, allowPrivateUpstream=True)
        self.api(repository, "PUT", "secrets", {"name": "origin", "value": "old"}).expect(204)
        self.store.registry("delete", repository.name)
        self.assertEqual(repository.objects(), {})
        Repository(self.store, schema, repository.name)
        connections = self.result("secret", "list", repository.name)
        self.assertFalse(connections["allowPrivateUpstream"])
        self.assertEqual([it["isSet"] for it in connections["secrets"]], [False])

    def test_a_take_over_keeps_the_schema_and_the_packages(self):
        repository = self.repository(route("GET", "/own", respond({"own": True})))
        repository.publish(ARTIFACT).expect(201)
        self.assert_fails("not empty", "delete", repository.name)
        self.store.registry("delete", repository.name, "--objects", "keep")
        create = ["create", repository.name, "--format", "declarative"]
        self.assert_fails("--take-over", *create)
        self.store.registry(*create, "--take-over")
        repository.get("/own").expect(200)
        repository.fetch(ARTIFACT).expect(200)

    def test_a_new_repository_does_not_inherit_the_schema_of_an_empty_one(self):
        repository = self.repository(route("GET", "/own", respond({"own": True})))
        self.store.registry("delete", repository.name, "--objects", "keep")
        Repository(self.store, name=repository.name).get("/own").expect(404)

    def test_other_formats_reject_what_they_would_ignore(self):
        create = ["create", "plain", "--format", "files"]
        self.assert_fails("only a declarative", *create, "--schema", self.file(self.default))
        self.assert_fails("only a declarative", *create, "--allow-private-upstream")
        self.store.registry(*create)
        self.assert_fails("only a declarative", "set", "plain", "--allow-private-upstream")
        self.assert_fails("only for declarative", "samples", "plain")


class Packages(AdminCase):
    def publish(self, repository, content, key=ROOT, fields=FIELDS, **query):
        query.update({f"field.{name}": value for name, value in fields.items()})
        query = urllib.parse.urlencode(sorted(query.items()), quote_via=urllib.parse.quote)
        request = Request("PUT", f"/api/v1/repositories/{repository.name}/publish?{query}", content)
        return self.store.signed(request, key, "coffer", self.store.management)

    def test_a15_statistics_and_keys_are_for_administrators(self):
        repository = self.repository(public=True)
        repository.publish(ARTIFACT, b"12345").expect(201)
        publisher = repository.key_for(["ReadPackage", "PublishPackage", "DeletePackage"])
        for path in "statistics", "keys", "description":
            self.api(repository, "GET", path, key=None).expect(401)
            self.api(repository, "GET", path, key=publisher).expect(403)

        areas = {it["area"]: it for it in self.result("stats", repository.name)["areas"]}
        self.assertEqual(areas["blobs: primary"]["bytes"], 5)
        for area in "documents: artifact_meta", "index: artifact_versions", "events":
            self.assertEqual(areas[area]["objects"], 1, area)
        keys, page = [], {"next": ""}
        while page["next"] is not None:
            query = urllib.parse.urlencode({"after": page["next"], "limit": 3})
            page = self.api(repository, "GET", f"keys?{query}").expect(200).json()
            keys += [f"{repository.name}/{it['key']}" for it in page["keys"]]
        self.assertEqual(keys, list(repository.objects()))
        self.assertEqual(sum(it["objects"] for it in areas.values()), len(keys))
        self.assertIn(ARTIFACT, self.store.registry("keys", repository.name, "--prefix", "meta/"))
        self.api(repository, "GET", "keys?limit=0").expect(400)

    def test_the_command_line_publishes_tags_and_deletes(self):
        repository, content = self.repository(), random.randbytes(3 << 20)
        name, fields = repository.name, [f"--field={it}={value}" for it, value in FIELDS.items()]
        publish = ["publish", name, self.file(content), *fields]
        published = self.result(*publish, "--label", "os=linux", "--description", "A tool")
        self.assertEqual((published["digest"], published["size"]), (sha256(content), len(content)))
        self.assertEqual(repository.fetch(ARTIFACT).body, content)
        self.assert_fails("exists", "publish", name, self.file(b"other"), *fields)
        self.store.registry("tag", name, "ACME/Tool", "stable", "1.0.0")
        package = self.result("package", name, "ACME/Tool")
        self.assertEqual((package["name"], package["description"]), ("acme/tool", "A tool"))
        self.assertEqual(package["artifacts"][0]["labels"], {"os": "linux"})
        self.assertTrue(package["artifacts"][0]["url"].endswith(f"/r/{name}/v1/{ARTIFACT}/blob"))
        self.assertEqual(package["tags"], [{"tag": "stable", "version": "1.0.0", "variant": "linux"}])
        self.assertIn("acme/tool", self.store.registry("search", "tool", "--repository", name))

        repository.publish("acme/tool/1.0.0/mac").expect(201)
        self.assert_fails("2 variants", "unpublish", name, "acme/tool", "1.0.0")
        self.assert_fails("stable", "unpublish", name, "acme/tool", "1.0.0/linux")
        for absent in "9.9.9", "9.9.9+build":
            self.assert_fails("no version or tag", "unpublish", name, "acme/tool", absent)
        for target in "Stable", "1.0.0/linux", "1.0.0":
            self.assertIn("permanently", self.store.registry("unpublish", name, "acme/tool", target))
        self.assert_fails("no package", "package", name, "acme/tool")
        self.assertEqual(self.result("search", "--repository", name)["packages"], [])

    def test_a_rejected_file_is_not_published(self):
        repository = self.repository()
        self.assert_problem(self.publish(repository, b"a", digest=sha256(b"b")), 400, sha256(b"a"))
        self.assert_problem(self.publish(repository, b"a", digest="md5:1"), 400, "hexadecimal")
        for fields, words in [
            ({**FIELDS, "colour": "red"}, "unknown field"),
            ({**FIELDS, "version": ""}, "version"),
            ({**FIELDS, "variant": "a/b"}, "variant"),
            ({**FIELDS, "name": ".."}, "name"),
        ]:
            self.assert_problem(self.publish(repository, b"a", fields=fields), 400, words)
        other = repository.key_for(["ReadPackage", "PublishPackage"], "acme/other")
        self.publish(repository, b"a" * (2 << 20), other).expect(403)
        self.api(repository, "GET", "artifacts?name=acme%2Ftool", key=other).expect(403)
        self.assertEqual({**repository.objects("meta/"), **repository.objects("blobs/")}, {})

    def test_a_body_that_differs_from_its_signature_is_not_published(self):
        repository = self.repository()
        query = "&".join(f"field.{name}={value}" for name, value in sorted(FIELDS.items()))
        request = Request("PUT", f"/api/v1/repositories/{repository.name}/publish?{query}", b"signed")
        url = f"http://127.0.0.1:{self.store.management}{request.path}"
        signed = AWSRequest(request.method, url, data=request.body)
        S3SigV4Auth(Credentials(*ROOT), "coffer", "us-east-1").add_auth(signed)
        wire = Wire(self.store.management, request._replace(headers=dict(signed.headers)))
        wire.send(b"forged").answer().expect(401)
        self.assertEqual({**repository.objects("meta/"), **repository.objects("blobs/")}, {})

    def test_the_response_of_a_route_reaches_the_console_only_as_json(self):
        page = "<script>alert(1)</script>"
        html = step("respond.bytes", status=200, headers={"Content-Type": "text/html"}, body=page)
        signed_out = step("respond.error", status=401, code="NO", message="not today")
        for last, status in (html, 201), (signed_out, 403):
            schema = self.schema()
            schema["api"]["routes"][0]["pipeline"][-1] = last
            response = self.publish(Repository(self.store, schema), b"a").expect(status)
            self.assertTrue(response.headers["content-type"].endswith("json"))
            self.assertIn(response.json().get("body") or response.json()["detail"], (page, "not today"))

    def test_samples_keep_what_exists(self):
        repository = self.repository()
        repository.publish("tools/log-viewer/3.0.0/universal", b"mine").expect(201)
        loaded = self.result("samples", repository.name)
        kept = [(it["name"], it["digest"]) for it in loaded["artifacts"] if not it["created"]]
        self.assertEqual(kept, [("tools/log-viewer", sha256(b"mine"))])
        self.assertEqual([it["created"] for it in loaded["tags"]], [True] * 5)

        other = self.repository()
        partial = other.key_for(["ReadPackage", "PublishPackage"], "devices/*")
        self.api(other, "POST", "samples", key=partial).expect(403)
        schema = self.schema()
        schema["entities"]["versioning"]["allow_prerelease"] = False
        other.load(schema).expect(200)
        self.assert_fails("allow_prerelease", "samples", other.name)
        self.assertEqual(other.objects("meta/"), {})

    def test_a_token_is_for_the_normalized_name(self):
        repository = self.repository()
        token = self.store.registry("token", repository.name, "ACME/My_Tool").strip()
        key = Key(*token.split(":"))
        repository.publish("acme/my-tool/1.0.0/any", key=key).expect(201)
        repository.publish(ARTIFACT, key=key).expect(403)

    def test_commands_that_do_not_apply_say_why(self):
        repository = self.repository()
        repository.publish(ARTIFACT).expect(201)
        self.assert_fails("cannot yank", "yank", repository.name, "acme/tool", "1.0.0")
        self.assert_fails("permanent", "restore", repository.name, "acme/tool", "1.0.0")


class Repairs(AdminCase):
    def test_verify_finds_damage_and_reindex_and_publishing_repair_it(self):
        repository, s3 = self.repository(), self.store.s3()
        repository.publish(ARTIFACT, b"right").expect(201)
        name = repository.name
        self.assertEqual(self.result("verify", name)["bytes"], len(b"right"))
        # A deleted repository's objects are open to S3 clients.
        self.store.registry("delete", name, "--objects", "keep")
        [blob] = repository.objects("blobs/")
        s3.put_object(Bucket=BUCKET, Key=blob, Body=b"wrong")
        s3.delete_object(Bucket=BUCKET, Key=f"{name}/.coffer/names/acme/tool")
        s3.put_object(Bucket=BUCKET, Key=f"{name}/.coffer/schema", Body=b"{")
        create = ["create", name, "--format", "declarative", "--take-over"]
        self.assert_fails("--schema", *create)
        self.store.registry(*create, "--schema", self.file(self.default))

        found = self.store.registry("verify", name, code=3)
        self.assertIn(hashlib.sha256(b"wrong").hexdigest(), found)
        self.assertIn("registry reindex", found)
        self.store.registry("reindex", name)
        self.assertEqual(len(self.result("search", "--repository", name)["packages"]), 1)
        repository.publish("acme/tool/1.0.1/linux", b"right").expect(201)
        self.store.registry("verify", name)
        self.assertEqual(repository.fetch(ARTIFACT).body, b"right")


if __name__ == "__main__":
    unittest.main()
