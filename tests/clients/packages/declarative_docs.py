"""The commands, responses and tables of docs/packages/declarative.md."""

import json
import os
import pathlib
import re
import tempfile
import unittest

from declarative import DeclarativeCase, Repository, sha256
from store import COFFER, ROOT, run

PAGE = (pathlib.Path(__file__).parents[3] / "docs/packages/declarative.md").read_text()
MARK = "--- expect "


def section(title):
    return re.search(rf"(?ms)^#+ {title}\n(.*?)(?=^##|\Z)", PAGE)[1]


def rows(title):
    """The cells of the first table in a section, without its head."""
    table = re.search(r"(?m)(^\|.*\n)+", section(title))[0]
    return [line.split("|")[1:-1] for line in table.splitlines()[2:]]


def code(cell):
    return re.findall("`(.*?)`", cell)


def shown_part(actual, shown):
    """`actual` without the members that the page leaves out with an ellipsis."""
    if not (isinstance(actual, dict) and isinstance(shown, dict)):
        return actual
    kept = [name for name in actual if name in shown or "…" not in shown]
    part = {name: shown_part(actual[name], shown.get(name)) for name in kept}
    return part | ({"…": None} if "…" in shown else {})


class Page(DeclarativeCase):
    def test_a33_a42_every_command_runs_and_prints_what_is_shown(self):
        script = "".join(re.findall(r"(?ms)^```sh\n(.*?)^```", PAGE))
        # `coffer env` reads the data directory; the variables are set here instead.
        script = script.replace('eval "$(coffer env)"\n', "")
        shown = [line.replace("…", '"…": null') for line in re.findall(r"(?m)^# (\{.*)$", script)]
        script = re.sub(r"(?m)^# \{.*$", f"echo '{MARK}'", script)
        with tempfile.TemporaryDirectory() as folder:
            os.symlink(os.path.abspath(COFFER), f"{folder}/coffer")
            environment = {
                "PATH": f"{folder}:{os.environ['PATH']}",
                "COFFER_ENDPOINT": f"http://127.0.0.1:{self.store.management}",
                "COFFER_ACCESS_KEY": ROOT.access,
                "COFFER_SECRET_KEY": ROOT.secret,
                "AWS_ENDPOINT_URL": self.store.url,
                "AWS_ACCESS_KEY_ID": ROOT.access,
                "AWS_SECRET_ACCESS_KEY": ROOT.secret,
            }
            output = run(["bash", "-euo", "pipefail", "-c", script], folder, environment)
        printed = [part.strip().splitlines()[-1] for part in output.split(MARK)[:-1]]
        self.assertGreater(len(shown), 10)
        for actual, expected in zip(printed, map(json.loads, shown), strict=True):
            self.assertEqual(shown_part(json.loads(actual), expected), expected)

    def test_a33_the_table_of_routes_and_openapi_agree_with_the_schema(self):
        routes = {f"{it['method']} {it['path']}" for it in self.default["api"]["routes"]}
        documented = {
            request.replace("ARTIFACT", "PACKAGE/{version}/{variant}").replace(
                "PACKAGE", "{namespace}/{name}"
            )
            for row in rows("The default schema")[:-1]
            for request in code(row[0])
        }
        self.assertEqual(documented, routes)

        repository = self.repository()
        api = repository.get("/-/openapi.json").expect(200).json()
        paths = api["paths"]
        self.assertEqual({f"{it.upper()} {path}" for path in paths for it in paths[path]}, routes)
        self.assertTrue(api["servers"][0]["url"].endswith(repository.base))
        publish = paths["/v1/{namespace}/{name}/{version}/{variant}/blob"]["put"]
        self.assertLessEqual({"201", "400", "401", "403", "409"}, set(publish["responses"]))
        query = [it["name"] for it in publish["parameters"] if it["in"] == "query"]
        self.assertEqual(query, ["description", "digest", "label"])
        self.assertEqual(api["components"]["schemas"]["Error"]["required"], ["error"])

    def test_g72_g73_the_samples_are_those_of_the_table_and_load_once(self):
        repository = Repository(self.store)
        self.store.registry("samples", repository.name)
        stored = repository.objects()
        self.assertIn("exist", self.store.registry("samples", repository.name))
        self.assertEqual(repository.objects(), stored)

        artifacts, tags = [], []
        for (package,), versions, (variant,), tagged in (map(code, it) for it in rows("Samples")):
            for version in versions:
                artifact = f"{package}/{version}/{variant}"
                content = f"Coffer sample\n{package} {version} {variant}\n".encode()
                self.assertEqual(repository.fetch(artifact).expect(200).body, content)
                meta = repository.get(f"/v1/{artifact}/meta").expect(200).json()
                self.assertEqual(meta["blob_digest"], sha256(content))
                self.assertTrue(meta["description"] and meta["labels"]["kind"])
                artifacts.append(artifact)
            for tag, version in zip(tagged[::2], tagged[1::2], strict=True):
                found = repository.get(f"/v1/{package}/tags/{tag}").expect(200).json()
                self.assertEqual((found["version"], found["variant"]), (version, variant))
                tags.append(tag)
        self.assertEqual((len(artifacts), len(tags), len(repository.events())), (9, 5, 14))

    def test_g74_each_template_of_the_table_loads_unchanged(self):
        kinds = [code(row[0])[0] for row in rows("Templates")]
        listed = json.loads(self.store.registry("schema", "template", "--json"))["templates"]
        self.assertEqual(kinds, [it["kind"] for it in listed])
        self.assertEqual(len(kinds), 6)
        repository = Repository(self.store)
        for kind in kinds:
            before = repository.get("/schema").expect(200).body
            file = pathlib.Path(self.store.folder, "template.json")
            file.write_text(self.store.registry("schema", "template", kind))
            self.store.registry("schema", "add", repository.name, kind, str(file))
            self.assertGreater(len(repository.get("/schema").body), len(before), kind)
            self.store.registry("schema", "add", repository.name, kind, str(file), code=None)


if __name__ == "__main__":
    unittest.main()
