"""The examples of the reference pages run as they are printed, and templates work once added."""

import base64
import json
import pathlib
import re
import shlex
import unittest

from declarative import Repository, find_route, respond, route, sha256, step
from mock_upstream import MockUpstream, reply
from replicas import ReplicaCase, contents
from store import COFFER, ROOT, run, until

DOCS = pathlib.Path(__file__).parents[3] / "docs/packages"
ARTIFACT = "acme/tool/1.0.0/linux"
PROXY = f"/v1/proxy/{ARTIFACT}/blob"
EXAMPLE_ORIGIN = "https://packages.example.com"


def blocks(page, heading):
    """The fenced blocks of one section of `docs/packages/declarative-PAGE.md`."""
    text = (DOCS / f"declarative-{page}.md").read_text()
    section = re.search(rf"(?ms)^#+ {heading}\n(.*?)(?=^##|\Z)", text)[1]
    return re.findall(r"(?ms)^```\w*\n(.*?)^```", section)


def commands(block):
    """The lines that are commands, without the explanations beside them."""
    lines = [re.split(" {3,}", line)[0] for line in block.splitlines()]
    return [line for line in lines if line and not line.startswith("#")]


class ExamplesCase(ReplicaCase):
    def write(self, name, text):
        pathlib.Path(self.store.folder, name).write_text(text)

    def mock(self):
        mock = MockUpstream(reply(body=b"remote"))
        self.addCleanup(mock.stop)
        return mock


class Pages(ExamplesCase):
    def shell(self, store, *lines):
        """Runs documented commands against one store, in the folder of the first."""
        environment = {
            "COFFER_ENDPOINT": f"http://127.0.0.1:{store.management}",
            "COFFER_ACCESS_KEY": ROOT.access,
            "COFFER_SECRET_KEY": ROOT.secret,
        }
        script = "\n".join([f'coffer() {{ {shlex.quote(COFFER)} "$@"; }}', *lines])
        return run(["/bin/sh", "-ec", script], self.store.folder, environment)

    def test_a42_the_commands_of_the_schema_reference(self):
        repository = self.repository(route("GET", "/own", respond({})))
        lines = commands(blocks("schema", "Schema reference")[0].replace("NAME", repository.name))
        self.shell(self.store, *lines)
        self.assertEqual(repository.get("/schema").json(), self.default)

    def test_a42_the_pipeline_and_the_operations_of_the_reference(self):
        pipeline = json.loads(blocks("operations", "Pipelines and operations")[0])
        repository = self.repository(route("GET", "/tag/{namespace}/{name}/{tag}", *pipeline))
        repository.publish(ARTIFACT).expect(201)
        repository.tag(ARTIFACT, "stable").expect(200)
        self.assertEqual(repository.get("/tag/ACME/tool/stable").json(), {"version": "1.0.0"})
        self.assert_error(repository.get("/tag/acme/tool/beta"), 404, "NO_TAG", "No tag beta")

        page = (DOCS / "declarative-operations.md").read_text()
        tables = re.search(r"(?ms)^## Operations\n(.*?)^## ", page)[1]
        documented = re.findall(r"(?m)^\| `(\w+\.\w+)` \|", tables)
        self.assertCountEqual(documented, self.default["ops"]["allowed"])

    def test_a42_the_proxy_example(self):
        mock, schema = self.mock(), self.schema()
        upstreams, lines = blocks("upstreams", "Proxy another repository")[:2]
        schema |= json.loads("{" + upstreams.replace(EXAMPLE_ORIGIN, mock.url) + "}")
        self.assertTrue(schema["upstreams"]["origin"]["base_url"].startswith(mock.url))
        schema["features"]["proxy_enabled"] = True
        self.write("schema.json", json.dumps(schema))
        self.write("token.txt", "a-token\n")
        mirror = Repository(self.store, name="mirror", allowPrivateUpstream=True)
        # The health checks must end before the mock's port is released.
        self.addCleanup(mirror.load, self.default)
        self.shell(self.store, *commands(lines))
        self.assertEqual(mirror.get(PROXY).expect(200).body, b"remote")
        self.assertIn(f"/r/tools/v1/{ARTIFACT}/blob", [it.path for it in mock.seen])
        self.assertEqual(set(mock.header("Authorization")), {"Bearer a-token"})

    def test_a42_g67_the_examples_of_retention_following_and_export(self):
        gc, sweeps = blocks("replication", "Retention and blob collection")[:2]
        schema = self.schema() | json.loads("{" + gc + "}")
        self.assertEqual(schema["gc"]["sweep"], self.default["gc"]["sweep"])
        self.assertEqual(schema["gc"]["sweep"]["sweep_unreferenced_after_seconds"], 7 * 86_400)
        source = Repository(self.store, schema, "tools")
        source.publish(ARTIFACT).expect(201)
        source.tag(ARTIFACT, "stable").expect(200)
        self.shell(self.store, *commands(sweeps))

        following = blocks("replication", "Following another repository")[0]
        # The source is on this machine, which the page says needs the flag.
        following = following.replace(EXAMPLE_ORIGIN, self.store.url)
        following = following.replace("--format", "--allow-private-upstream --format")
        self.assertNotIn("https://", following)
        at_source, at_follower = following.split("\n\n")
        self.write("token", ROOT.token)
        self.shell(self.store, *commands(at_source))
        self.shell(self.other, *commands(at_follower))
        self.addCleanup(self.other.registry, "unfollow", "tools")
        path = f"/r/tools/v1/{ARTIFACT}/blob"
        until("it has arrived", lambda: self.other.ask("GET", path).body == b"content")

        copy = Repository(self.store, schema, "copy")
        # This log has two events.
        archives = re.sub(r"--after \d+", "--after 1", blocks("replication", "Export and import")[0])
        self.shell(self.store, *commands(archives))
        self.assertEqual(contents(copy), contents(source))
        self.assertEqual(len(contents(copy)), 2)


class Templates(ExamplesCase):
    def template(self, kind):
        return json.loads(self.store.registry("schema", "template", kind))

    def add(self, repository, kind, template):
        self.write("template.json", json.dumps(template))
        self.store.registry("schema", "add", repository.name, kind, "template.json")

    def test_g17_g18_a_route_uses_the_store_and_the_scope_of_the_templates(self):
        repository = self.repository()
        for kind in ("blob-store", "auth-scope"):
            self.add(repository, kind, self.template(kind))
        upload = [
            step("auth.require_scopes", scopes=["ci"]),
            step("blob.put", store="attachments", out="digest"),
            step("blob.verify_digest", digest="$digest"),
            respond("$digest", 201),
        ]
        self.add(repository, "route", route("PUT", "/attach", *upload, tags=[]))
        ci, reader = (repository.key_for([it]) for it in ("PublishPackage", "ReadPackage"))
        repository.ask("PUT", "/attach", b"notes", key=reader).expect(403)
        digits = repository.ask("PUT", "/attach", b"notes", key=ci).expect(201).json()[7:]
        self.assertEqual(digits, sha256(b"notes")[7:])
        path = f"{repository.name}/attachments/{digits[:2]}/{digits}"
        self.assertEqual(list(repository.objects("attachments/")), [path])
        self.assertEqual(repository.objects("blobs/"), {})
        repository.publish(ARTIFACT, key=ci).expect(201)
        self.assert_error(repository.fetch(ARTIFACT, key=ci), 403, "FORBIDDEN")

    def test_g19_each_authentication_of_the_upstream_template_sends_its_header(self):
        template = self.template("upstream")
        del template["health_check"]
        variants = [template["auth"], *template["auth"].pop("examples")]
        # Variables are tested in `declarative_upstreams.py`.
        variants = {it["mode"]: it for it in variants if "token_env" not in it}
        for mode, header, expected in [
            ("none", "Authorization", None),
            ("basic", "Authorization", "Basic " + base64.b64encode(b"reader:word").decode()),
            ("bearer_token", "Authorization", "Bearer word"),
            ("api_key", "X-API-Key", "word"),
        ]:
            mock, repository = self.mock(), Repository(self.store, allowPrivateUpstream=True)
            self.add(repository, "upstream", template | {"base_url": mock.url, "auth": variants[mode]})
            schema = repository.get("/schema").json()
            schema["features"]["proxy_enabled"] = True
            pipeline = find_route(schema, "GET", "/proxy/{namespace}/{name}/{version}/{variant}/blob")
            fetch = next(it for it in pipeline["pipeline"] if it["op"] == "proxy.fetch")
            fetch["args"]["upstream"] = template["name"]
            repository.load(schema).expect(200)
            if expected:
                secret = {"name": template["name"], "value": "word"}
                path = f"repositories/{repository.name}/secrets"
                self.store.manage("PUT", path, secret).expect(204)
            self.assertEqual(repository.get(PROXY).expect(200).body, b"remote")
            self.assertEqual(mock.header(header), [expected], mode)


if __name__ == "__main__":
    unittest.main()
