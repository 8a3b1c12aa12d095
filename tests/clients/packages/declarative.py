"""What the tests of declarative repositories share: schemas as dictionaries, and a client."""

import copy
import hashlib
import itertools
import json
import urllib.parse

from store import ROOT, Case

NUMBERS = itertools.count(1)
ARTIFACT = "{namespace}/{name}/{version}/{variant}"


def sha256(content):
    return "sha256:" + hashlib.sha256(content).hexdigest()


def step(op, **args):
    """One step of a pipeline. Write `from_` for the argument `from`."""
    return {"op": op, "args": {name.rstrip("_"): value for name, value in args.items()}}


def route(method, path, *pipeline, tags=None, id=None):
    """A route. By default, GET needs the scope `read` and other methods need `write`."""
    if tags is None:
        tags = ["public" if method == "GET" else "write_path"]
    return {
        "id": id or f"route_{next(NUMBERS)}",
        "method": method,
        "path": path,
        "tags": tags,
        "pipeline": list(pipeline),
    }


def respond(body, status=200, **args):
    return step("respond.json", status=status, body=body, **args)


def transaction(*steps, isolation="serializable"):
    return [step("txn.begin", isolation=isolation), *steps, step("txn.commit")]


def find_route(schema, method, ending):
    """The first route with this method whose path ends like this."""
    routes = schema["api"]["routes"]
    return next(it for it in routes if it["method"] == method and it["path"].endswith(ending))


def add_document(schema, name, key_template, json_schema=None):
    """Declares a document type in the first key-value store."""
    storage = schema["storage"]
    storage["schemas"][f"{name}_schema"] = json_schema or {}
    storage["documents"][name] = {
        "store": next(iter(storage["kv_stores"])),
        "key_template": key_template,
        "schema": f"{name}_schema",
    }


def error_of(response):
    """The status and the error code of a response."""
    return response.status, response.json()["error"]["code"]


def policy(actions, *resources):
    """A policy document that allows package actions on `REPOSITORY` or `REPOSITORY/PACKAGE`."""
    statement = {
        "Effect": "Allow",
        "Action": [f"coffer:{action}" for action in actions],
        "Resource": [f"arn:aws:coffer:::{resource}" for resource in resources],
    }
    return {"Version": "2012-10-17", "Statement": [statement]}


class Repository:
    """A new declarative repository, with the default schema unless one is given."""

    def __init__(self, store, schema=None, name=None, **terms):
        self.store, self.name = store, name or f"repo-{next(NUMBERS)}"
        self.base = f"/r/{self.name}"
        request = {"name": self.name, "format": "declarative", "terms": terms}
        if schema is not None:
            request["schema"] = json.dumps(schema)
        store.manage("POST", "repositories", request).expect(201)

    def load(self, schema):
        """Replaces the schema with a dictionary or a text, and returns the API's response."""
        document = schema if isinstance(schema, str) else json.dumps(schema)
        return self.store.manage("PUT", f"repositories/{self.name}/schema", {"document": document})

    def ask(self, method, path, body=b"", headers=None, key=ROOT):
        """A request below the repository. A body that is not bytes is sent as JSON."""
        if not isinstance(body, bytes):
            body = json.dumps(body).encode()
        return self.store.ask(method, self.base + path, body, headers, key)

    def get(self, path, headers=None, key=ROOT):
        return self.ask("GET", path, headers=headers, key=key)

    def publish(self, artifact, content=b"content", query=None, key=ROOT):
        """`artifact` is `NAMESPACE/NAME/VERSION/VARIANT`."""
        query = f"?{urllib.parse.urlencode(query)}" if query else ""
        return self.ask("PUT", f"/v1/{artifact}/blob{query}", content, key=key)

    def fetch(self, artifact, headers=None, key=ROOT):
        return self.get(f"/v1/{artifact}/blob", headers, key)

    def tag(self, artifact, tag, key=ROOT):
        namespace, name, version, variant = artifact.split("/")
        target = {"target_version": version, "target_variant": variant}
        return self.ask("PUT", f"/v1/{namespace}/{name}/tags/{tag}", target, key=key)

    def pages(self, path, limit=100, key=ROOT):
        """Each page of a list, following its `next` cursor."""
        query = {"limit": limit}
        while True:
            page = self.get(f"{path}?{urllib.parse.urlencode(query)}", key=key).expect(200).json()
            yield page
            if not page.get("next"):
                return
            query["after"] = page["next"]

    def events(self):
        """The first batch of the event log."""
        return self.get("/-/events").expect(200).json()["events"]

    def objects(self, prefix=""):
        """The stored objects below a prefix of the repository, with their ETags."""
        return self.store.objects(f"{self.name}/{prefix}")

    def key_for(self, actions, *packages):
        """The key of a new user who has these actions on these packages, or on all."""
        name = f"user-{next(NUMBERS)}"
        resources = [f"{self.name}/{package}" for package in packages or ["*"]]
        text = json.dumps(policy(actions, *resources))
        self.store.manage("POST", "policies", {"name": name, "text": text}).expect(201)
        return self.store.user(name, name)


class DeclarativeCase(Case):
    """Tests that share a store, in which each creates its own declarative repositories."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.default = json.loads(cls.store.registry("schema", "default"))

    def schema(self, *routes):
        """A copy of the default schema, with more routes."""
        schema = copy.deepcopy(self.default)
        schema["api"]["routes"].extend(routes)
        return schema

    def repository(self, *routes, **terms):
        """A new repository with the default schema and these routes."""
        return Repository(self.store, self.schema(*routes) if routes else None, **terms)

    def assert_error(self, response, status, code, *words):
        """Checks an error response, and that its message has these words."""
        self.assertEqual(response.status, status, response)
        self.assertEqual(error_of(response), (status, code), response)
        for word in words:
            self.assertIn(word, response.json()["error"]["message"])
