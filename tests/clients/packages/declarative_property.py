"""Any schema that loads serves requests without a failure of the server, and within its limits.

Pipelines are generated from all operations, with arguments of any type. `DECLARATIVE_SEEDS=A..B`
runs other seeds.
"""

import collections
import http.server
import os
import random
import threading
import unittest

from declarative import DeclarativeCase, Repository, add_document, respond, route, step, transaction

FIRST, LAST = map(int, os.environ.get("DECLARATIVE_SEEDS", "0..100").split(".."))
JSON_LIMIT = 4096
ARTIFACT_KEY = "artifact/{namespace}/{name}/{id}/any"
PACKAGE = {"namespace": "{namespace}", "name": "{name}"}
CONSTANTS = [None, True, 0, -1, 1.5, 2**63, "", "a", "..", "a/b", "é\r\n", [], {}, "x" * 3000]
IDS = ["1.0.0", "1.0.0", "2.0.0-rc.1", "a", "%2F", "%20", "x" * 700]
QUERIES = ["", "?a=1&a=2", "?a.b=1&a=x", "?a=%00%ff", "?a=" + "9" * 30]
BODIES = [b"{}", b'{"a": "b", "id": ".."}', b'{"a": [1]}', b"[" * 99 + b"]" * 99, b"{", b"7" * 5000]


class Upstream(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Length", "2")
        self.end_headers()
        self.wfile.write(b"{}")

    def log_message(self, *_):
        pass


class Generator:
    """Generates pipelines that use only variables that are set, so that most of them load."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.pick = self.random.choice
        self.variables, self.outputs = [], []

    def out(self):
        name = self.pick("pqrs")
        self.outputs.append(name)
        return name

    def reference(self):
        if self.variables and self.random.random() < 0.7:
            member = self.pick(["", "", "", ".a", "[0]", ".body", ".digest", ":0:3", "?"])
            return "${" + self.pick(self.variables) + member + "}"
        return self.pick(["{id}", "{name}", "{principal.sub}", "{request.header.accept?}"])

    def text(self):
        return "".join(self.reference() for _ in range(self.pick([1, 1, 1, 3])))

    def value(self, depth=2):
        kind = self.random.randrange(6 if depth else 4)
        if kind == 0:
            return self.pick(CONSTANTS)
        if kind == 4:
            return [self.value(depth - 1)] * self.pick([1, 30])
        if kind == 5:
            return {name: self.value(depth - 1) for name in self.random.sample([*PACKAGE, "a"], 2)}
        return self.text()

    def condition(self):
        if self.random.random() < 0.5:
            return {self.pick(["is_null", "is_not_null", "is_empty"]): self.value()}
        return {self.pick(["equals", "not_in"]): [self.value(), self.reference()]}

    def document(self):
        if self.random.random() < 0.2:
            return {"doc": "artifact_meta", "key": ARTIFACT_KEY}
        return {"doc": "item", "key": "item/" + self.pick(["{id}", self.text()])}

    def row(self):
        return {"index": "items", "key": {"id": self.pick(["{id}", self.text()])}}

    def operations(self):
        """The arguments of each operation, computed when it is chosen."""
        out, value, text, pick = self.out, self.value, self.text, self.pick
        entity = {"entity": "artifact"}

        def cache():
            return {"kind": pick(["response", "blob"]), "key": pick(["k", "k/" + text()])}

        def paging():
            return pick([{}, {"limit": text()}, {"after": text()}])

        return {
            "auth.require_scopes": lambda: {"scopes": ["admin"]},
            "parse.path": lambda: entity,
            "parse.query": lambda: {"out": out()},
            "parse.json": lambda: {"out": out()},
            "normalize.entity": lambda: entity,
            "validate.entity": lambda: entity,
            "validate.json_schema": lambda: {"schema": {"maxItems": 1}, "value": value()},
            "txn.begin": lambda: {"isolation": "repeatable_read"},
            "txn.commit": dict,
            "txn.abort": dict,
            "kv.get": lambda: {**self.document(), "out": out()},
            "kv.put": lambda: {**self.document(), "value": value()},
            "kv.cas_put": lambda: {**self.document(), "value": value(), "expected": text()},
            "kv.delete": self.document,
            "blob.get": lambda: {"store": "primary", "digest": text(), "out": out()},
            "blob.put": lambda: {
                "store": "primary",
                "from": pick(["request.body", self.reference()]),
                "out": out(),
            },
            "blob.verify_digest": lambda: {"digest": text(), "algo": "sha256"},
            "index.query": lambda: {**self.row(), **paging(), "out": out()},
            "index.upsert": lambda: {**self.row(), "value": {"a": value()}},
            "index.delete": self.row,
            "cache.get": lambda: {**cache(), "hit_out": "hit", "value_out": out()},
            "cache.put": lambda: {**cache(), "value": value()},
            "proxy.fetch": lambda: {
                "upstream": "origin",
                "method": "GET",
                "path": "/" + text(),
                "out": out(),
            },
            "respond.json": lambda: {"status": pick([200, 204, 304]), "body": value()},
            "respond.bytes": lambda: {
                "status": 200,
                "headers": pick([text(), {"X-Value": text()}, {}]),
                "body": text(),
            },
            "respond.redirect": lambda: {"status": 307, "location": pick(["", "/"]) + text()},
            "respond.error": lambda: {"status": 418, "code": "OWN", "message": text()},
            "emit.event": lambda: {"type": "item.changed", "payload": {"a": value()}},
            "time.now_iso8601": lambda: {"out": out()},
            "string.format": lambda: {"template": text(), "out": out()},
        }

    def steps(self, count):
        operations, steps = self.operations(), []
        for _ in range(count):
            self.outputs = []
            op = self.pick(list(operations))
            args = dict(operations[op]())
            if op.startswith("respond.") or self.random.random() < 0.15:
                args["when"] = self.condition()
            steps.append({"op": op, "args": args})
            self.variables += self.outputs
            if op == "blob.put" and self.random.random() < 0.8:
                steps.append(step("blob.verify_digest", digest="$" + args["out"], algo="sha256"))
        return steps

    def route(self):
        before = self.steps(self.random.randrange(3))
        isolation = self.pick(["serializable", "repeatable_read", "read_committed"])
        inside = transaction(*self.steps(self.random.randrange(1, 5)), isolation=isolation)
        after = self.steps(self.random.randrange(2))
        steps = [step("auth.require_scopes", scopes=["admin"]), *before, *inside, *after]
        return route("POST", "/x/{namespace}/{name}/{id}", *steps, respond(self.value()), tags=[])


class Property(DeclarativeCase):
    def base_schema(self):
        upstream = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Upstream)
        threading.Thread(target=upstream.serve_forever, daemon=True).start()
        self.addCleanup(upstream.server_close)
        self.addCleanup(upstream.shutdown)
        schema = self.schema()
        # Each seed loads the schema again, so what the generated route does not need is removed.
        schema["api"]["routes"].clear()
        del schema["packages"]["routes"], schema["invariants"], schema["replication"]
        schema["upstreams"]["origin"]["base_url"] = f"http://127.0.0.1:{upstream.server_port}"
        schema["features"]["proxy_enabled"] = True
        schema["ops"]["limits"].update(max_json_bytes=JSON_LIMIT, max_kv_value_bytes=1024)
        add_document(schema, "item", "item/{id}")
        keys = [{"name": "by_id", "fields": ["id"]}]
        schema["indexes"]["items"] = {"source_document": "item", "keys": keys}
        schema["events"]["types"].append({"name": "item.changed", "durable": True})
        return schema

    def test_any_schema_that_loads_serves_requests(self):
        schema = self.base_schema()
        repository = Repository(self.store)
        self.store.registry("set", repository.name, "--allow-private-upstream")
        statuses, used = collections.Counter(), set()
        for seed in range(FIRST, LAST):
            generator = Generator(seed)
            generated = generator.route()
            schema["api"]["routes"] = [generated]
            with self.subTest(seed=seed, route=generated):
                if repository.load(schema).expect(200, 400, 422).status != 200:
                    continue
                used.update(it["op"] for it in generated["pipeline"])
                for _ in range(6):
                    statuses[self.request(repository, generator.pick)] += 1
        # Without these, a generator whose schemas are all rejected would pass.
        self.assertEqual(used, set(self.default["ops"]["allowed"]))
        self.assertGreater(statuses[200], (LAST - FIRST) // 2, statuses)

    def request(self, repository, pick):
        path = f"/x/acme/tool/{pick(IDS)}{pick(QUERIES)}"
        response = repository.ask("POST", path, pick(BODIES))
        self.store.check_log()
        self.assertLess(response.status, 500, (path, response))
        if response.status >= 400:
            self.assertEqual(set(response.json()["error"]), {"code", "message"})
        elif response.headers["Content-Type"] == "application/json":
            self.assertLessEqual(len(response.body), JSON_LIMIT)
        return response.status


if __name__ == "__main__":
    unittest.main()
