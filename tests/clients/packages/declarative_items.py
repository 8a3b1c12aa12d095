"""A schema with a route for each storage operation, for the tests of documents and transactions."""

import json
from urllib.parse import urlencode

from declarative import DeclarativeCase, Repository, add_document, respond, route, step, transaction
from store import Request

LEVELS = ("serializable", "repeatable_read", "read_committed")
KEY = "item/{group}/{id}"
OK = respond({"ok": True})
BODY = step("parse.json", out="body")


def get(out="item", key=KEY):
    return step("kv.get", doc="item", key=key, out=out)


def put(value, key=KEY):
    return step("kv.put", doc="item", key=key, value=value)


def query(out="rows", **args):
    return step("index.query", index="ranked", key={"group": "{group}"}, out=out, **args)


def upsert(value):
    return step("index.upsert", index="ranked", key={"group": "{group}", "id": "{id}"}, value=value)


def write(method, path, *steps, result=OK):
    return route(method, path, *transaction(*steps), result)


def write_json(path, *steps, result=OK):
    return route("PUT", path, BODY, *transaction(*steps), result)


def basic_routes():
    page = query(limit="$query.limit", after="$query.after", next_out="next")
    cas = {"doc": "item", "key": KEY}
    return [
        route(
            "GET",
            "/items/{group}/{id}",
            get(),
            step("respond.error", when={"is_null": "$item"}, status=404, code="NONE", message="-"),
            respond("$item"),
        ),
        write_json("/items/{group}/{id}", put("$body")),
        write("DELETE", "/items/{group}/{id}", step("kv.delete", doc="item", key=KEY)),
        write_json(
            "/create/{group}/{id}", step("kv.cas_put", **cas, if_absent=True, value="$body")
        ),
        write_json(
            "/swap/{group}/{id}", step("kv.cas_put", **cas, expected="$body.old", value="$body.new")
        ),
        route(
            "GET",
            "/rows/{group}",
            step("parse.query", out="query"),
            page,
            respond({"rows": "$rows", "next": "$next"}),
        ),
        write_json("/rows/{group}/{id}", upsert("$body")),
        write(
            "DELETE",
            "/rows/{group}",
            step("index.delete", index="ranked", key={"group": "{group}"}),
        ),
    ]


class Paused:
    """A request whose pipeline has run up to the step that reads the body."""

    def __init__(self, repository, path, body=b"{}"):
        self.body = body
        request = Request("PUT", repository.base + path, body, {"Expect": "100-continue"})
        self.wire = repository.store.begin(request)
        interim = b""
        while not interim.endswith(b"\r\n\r\n"):
            byte = self.wire.socket.recv(1)
            assert byte, "the connection was closed"
            interim += byte
        assert interim.startswith(b"HTTP/1.1 100"), interim + self.wire.socket.recv(4096)

    def resume(self):
        return self.wire.send(self.body).answer()


class ItemsCase(DeclarativeCase):
    """Adds the document type `item`, its index `ranked`, and the event type `item.changed`."""

    def items_schema(self, *routes):
        schema = self.schema(*basic_routes(), *routes)
        add_document(schema, "item", KEY, {"type": "object"})
        by_rank = {"name": "by_rank", "fields": ["group"], "sort": ["rank:desc"]}
        schema["indexes"]["ranked"] = {"source_document": "item", "keys": [by_rank]}
        schema["events"]["types"].append({"name": "item.changed", "durable": True})
        writers = next(it for it in schema["auth"]["scopes"] if it["name"] == "write")
        writers["actions"] += ["kv.delete", "blob.get", "index.query", "index.delete"]
        return schema

    def items(self, *routes):
        return Repository(self.store, self.items_schema(*routes))

    def reload(self, repository, schema):
        repository.load(schema).expect(200)

    def rows(self, repository, group):
        return [row for page in repository.pages(f"/rows/{group}") for row in page["rows"]]

    def stored(self, repository, prefix):
        """The objects below a prefix, by their paths in the repository."""
        return sorted(key.removeprefix(f"{repository.name}/") for key in repository.objects(prefix))

    def delete_artifact(self, repository, artifact):
        namespace, name, version, variant = artifact.split("/")
        target = urlencode({"name": f"{namespace}/{name}", "version": version, "variant": variant})
        return self.store.manage("DELETE", f"repositories/{repository.name}/artifacts?{target}")


def compact(value):
    return json.dumps(value, sort_keys=True, separators=(",", ":"), ensure_ascii=False).encode()
