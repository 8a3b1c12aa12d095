"""The protocol of the Hugging Face Hub: hosted, cached and grouped."""

import base64
import hashlib
import itertools
import unittest
import urllib.parse
from concurrent.futures import ThreadPoolExecutor

from archives import as_json
from mock_hub import TOKEN, MockHub, blob_id, entry, sha256
from mock_upstream import reply
from repositories import bypass
from store import BUCKET, ROOT, Case, until

NUMBERS = itertools.count()
MODEL = "acme/tiny"
WEIGHTS = hashlib.shake_128(b"weights").digest(200_000)
FILES = {
    "config.json": b"{}",
    "empty": b"",
    "model.safetensors": WEIGHTS,
    "a b/ü+#?.html": b"<html></html>",
    "a b/deep/x.gz": b"not gzip",
}


def inline(path, data):
    return "file", {"path": path, "content": base64.b64encode(data).decode(), "encoding": "base64"}


def by_lfs(path, data):
    return "lfsFile", {"path": path, "algo": "sha256", "oid": sha256(data), "size": len(data)}


def code(response, status):
    return response.expect(status).headers["X-Error-Code"]


class Repository:
    def __init__(self, store, *flags):
        self.store, self.name = store, f"hub-{next(NUMBERS)}"
        store.registry("create", self.name, "--format", "huggingface", *flags)

    def ask(self, method, path, body=b"", **more):
        body = body if isinstance(body, bytes) else as_json(body)
        return self.store.ask(method, f"/r/{self.name}/{path}", body, **more)

    def api(self, path, body=None, name=MODEL, method=None, **more):
        root = f"api/{name}" if name.startswith("datasets/") else f"api/models/{name}"
        method = method or ("GET" if body is None else "POST")
        return self.ask(method, f"{root}/{path}".rstrip("/"), body or b"", **more)

    def file(self, path, revision="main", name=MODEL, method="GET", **more):
        revision, path = urllib.parse.quote(revision, safe=""), urllib.parse.quote(path)
        return self.ask(method, f"{name}/resolve/{revision}/{path}", **more)

    def head(self, revision="main", name=MODEL):
        revision = urllib.parse.quote(revision, safe="")
        return self.api(f"revision/{revision}", name=name).expect(200).json()["sha"]

    def download(self, revision="main", name=MODEL):
        """All files, by the requests of `hf download`."""
        commit = self.head(revision, name)
        tree = self.api(f"tree/{commit}?recursive=true", name=name).expect(200).json()
        paths = [it["path"] for it in tree if it["type"] == "file"]
        return {path: self.file(path, commit, name).expect(200).body for path in paths}

    def create(self, name=MODEL, key=ROOT, **fields):
        *kind, owner, short = name.split("/")
        request = {"organization": owner, "name": short, "type": "dataset" if kind else "model"}
        return self.ask("POST", "api/repos/create", request | fields, key=key)

    def offer(self, data, name=MODEL, key=ROOT):
        """The path at which LFS takes these bytes, or `None` if it has them."""
        batch = {"operation": "upload", "objects": [{"oid": sha256(data), "size": len(data)}]}
        response = self.ask("POST", f"{name}.git/info/lfs/objects/batch", batch, key=key)
        actions = response.expect(200).json()["objects"][0].get("actions")
        return actions and actions["upload"]["href"].removeprefix(self.store.url)

    def send(self, data, name=MODEL):
        if path := self.offer(data, name):
            self.store.ask("PUT", path, data, key=None).expect(200)

    def commit(self, *changes, branch="main", name=MODEL, key=ROOT, **header):
        lines = [("header", {"summary": "A change", **header}), *changes]
        body = b"".join(as_json({"key": kind, "value": value}) + b"\n" for kind, value in lines)
        return self.api(f"commit/{branch}", body, name, key=key)

    def upload(self, files, name=MODEL, branch="main"):
        self.create(name).expect(200, 409)
        changes = []
        for path, data in files.items():
            is_large = "lfs" in entry(path, data)
            if is_large:
                self.send(data, name)
            changes.append((by_lfs if is_large else inline)(path, data))
        return self.commit(*changes, name=name, branch=branch).expect(200).json()["commitOid"]

    def blobs(self):
        return {
            key.rsplit("/", 1)[1] for key in self.store.objects(f"{self.name}/") if "@blobs" in key
        }

    def run(self, command, *arguments, **more):
        return self.store.registry(command, self.name, *arguments, **more)


class HubCase(Case):
    def cache(self, hub, *flags, token=None, ttl="0"):
        if token:
            with open(f"{self.store.folder}/token", "w") as file:
                file.write(token)
            flags += ("--upstream-secret-file", file.name)
        upstream = ["--upstream", hub.url, "--allow-private-upstream", "--list-ttl", ttl]
        cache = Repository(self.store, *upstream, *flags)
        hub.seen.clear()
        return cache

    def assert_serves_files(self, repository, commit):
        """What clients rely on, for a commit on `main` that has `FILES`."""
        self.assertEqual(repository.download(), FILES)
        for path, data in FILES.items():
            moving = repository.file(path, method="HEAD").expect(307)
            pinned = self.store.ask("HEAD", moving.headers["Location"]).expect(200)
            self.assertIn(commit, moving.headers["Location"])
            etag = sha256(data) if data is WEIGHTS else blob_id(data)
            names = ("ETag", "X-Repo-Commit", "Content-Length")
            self.assertEqual(
                [pinned.headers[it] for it in names], [f'"{etag}"', commit, str(len(data))]
            )
        for etag, status, body in [(sha256(WEIGHTS), 206, WEIGHTS[7:]), ("other", 200, WEIGHTS)]:
            headers = {"Range": "bytes=7-", "If-Range": f'"{etag}"'}
            response = repository.file("model.safetensors", headers=headers).expect(status)
            self.assertTrue(response.body == body)
            self.assertIn("no-cache", response.headers["Cache-Control"])
            self.assertNotIn("xet", str(response.headers).lower())
        repository.file("empty", headers={"If-None-Match": f'"{blob_id(b"")}"'}).expect(304)
        repository.file("empty", headers={"If-Match": '"other"'}).expect(412)
        missing = repository.file("adapter_config.json", method="HEAD")
        self.assertEqual(code(missing, 404), "EntryNotFound")
        self.assertEqual(missing.headers["X-Repo-Commit"], commit)
        self.assertEqual(code(repository.file("empty", "other"), 404), "RevisionNotFound")
        self.assertEqual(code(repository.file("empty", name="acme/other"), 404), "RepoNotFound")
        self.assertEqual(code(repository.api("tree/main/nowhere"), 404), "EntryNotFound")
        self.assert_lists_files(repository)

    def assert_lists_files(self, repository):
        def paths(*request):
            return [it["path"] for it in repository.api(*request).expect(200).json()]

        self.assertEqual(paths("tree/main"), ["a b", "config.json", "empty", "model.safetensors"])
        self.assertEqual(paths("tree/main/a%20b%2Fdeep"), ["a b/deep/x.gz"])
        self.assertCountEqual(paths("tree/main?recursive=True"), [*FILES, "a b", "a b/deep"])
        form = b"paths=a+b&paths=nowhere&paths=empty&expand=false"
        self.assertEqual(paths("paths-info/main", form), ["a b", "empty"])
        expected = entry("model.safetensors", WEIGHTS)
        del expected["xetHash"]
        self.assertEqual(repository.api("tree/main").json()[-1], expected)
        siblings = repository.api("revision/main?blobs=true").json()["siblings"]
        self.assertEqual(siblings[-1]["lfs"]["sha256"], sha256(WEIGHTS))
        self.assertIn("main", [it["name"] for it in repository.api("refs").json()["branches"]])


class Cached(HubCase):
    def test_files_come_through_and_outlast_the_upstream(self):
        hub = MockHub(self)
        commit, cache = hub.commit(MODEL, FILES), self.cache(hub, token=TOKEN)
        hub.commit("datasets/acme/rows", {"rows.csv": b"1"}, branch="refs/convert/parquet")
        self.assert_serves_files(cache, commit)
        self.assertEqual(hub.cdn.header("Authorization"), [None])
        rows = cache.download("refs/convert/parquet", "datasets/acme/rows")
        self.assertEqual(rows, {"rows.csv": b"1"})
        # One file by its branch is enough for a later request by commit.
        other = hub.commit("openai/gpt2", {"a": b"1", "b": b"2"})
        cache.file("a", name="gpt2").expect(200)
        hub.cut_off()
        self.assertEqual(cache.file("model.safetensors").headers["Coffer-Cache"], "stale")
        self.assertEqual(cache.file("a", other, "gpt2").expect(200).body, b"1")
        cache.file("b", other, "gpt2").expect(502)
        # This spares each request its attempts to connect.
        cache.run("set", "--offline", "true")
        self.assert_serves_files(cache, commit)
        cache.run("verify")

    def test_branches_move_and_a_large_file_is_fetched_once(self):
        hub = MockHub(self)
        first, cache = hub.commit(MODEL, FILES), self.cache(hub)
        self.assertEqual(cache.download(), FILES)
        changed = {"config.json": b"[]", "moved.safetensors": WEIGHTS}
        hub.commit(MODEL, changed)
        self.assertEqual(cache.download(name="ACME/Tiny"), changed)
        self.assertEqual(cache.download(first), FILES)
        self.assertEqual(len(hub.cdn.seen), 1)
        self.assertEqual(sum(f"tree/{first}" in it.path for it in hub.seen), 3)
        cache.run("cleanup", "--max-size", "1", "--run", "--yes")
        self.assertEqual(cache.download(first), FILES)
        self.assertEqual(len(hub.cdn.seen), 2)

    def test_a_public_cache_serves_nothing_that_needs_a_token(self):
        hub = MockHub(self)
        gated, private = hub.commit(MODEL, FILES, gated="manual"), "acme/private"
        hub.commit(private, FILES, private=True)
        opened, closed = hub.commit("acme/open", FILES), hub.commit("acme/closed", FILES)
        cache, anonymous = self.cache(hub, token=TOKEN), self.cache(hub)
        self.assertEqual(code(anonymous.file("config.json"), 403), "GatedRepo")
        self.assertEqual(code(anonymous.api("", name=private), 404), "RepoNotFound")
        for name in (MODEL, private, "acme/open"):
            self.assertEqual(cache.download(name=name), FILES)
        self.store.manage("PUT", f"repositories/{cache.name}", {"public": True}).expect(400)
        cache, anonymous = (
            self.cache(hub, "--public", "true", token=TOKEN),
            self.cache(hub, "--public", "true"),
        )
        cache.file("config.json", name="acme/open", key=None).expect(200)
        anonymous.file("config.json", name="acme/closed", key=None).expect(200)
        hub.repositories["acme/open"]["gated"] = "auto"
        hub.repositories["acme/closed"]["private"] = True
        anonymous.file("config.json", name="acme/closed", key=None).expect(404)
        anonymous.run("set", "--offline", "true")
        anonymous.file("config.json", closed, "acme/closed", key=None).expect(404, 502)
        for offline in ("false", "true"):
            cache.run("set", "--offline", offline)
            for response in [
                cache.file("model.safetensors", key=None),
                cache.file("model.safetensors", gated),
                cache.file("config.json", name="acme/open", key=None),
                cache.file("config.json", opened, "acme/open", key=None),
                cache.api(f"tree/{gated}", key=None),
                cache.api("paths-info/main", b"paths=empty", key=None),
                cache.api("refs", key=None),
            ]:
                self.assertEqual(code(response, 403), "GatedRepo")
            hidden, unknown = (
                cache.file("empty", name=it, key=None) for it in (private, "acme/none")
            )
            self.assertEqual(code(hidden, 404), "RepoNotFound")
            self.assertEqual(hidden.body.replace(b"acme/private", b"acme/none"), unknown.body)
        self.assertNotIn(
            private.encode(),
            self.store.ask("GET", f"/r/{cache.name}/-/web/search", key=None).expect(200).body,
        )

    def test_what_an_upstream_gets_wrong_is_not_kept(self):
        hub = MockHub(self)
        hub.commit(MODEL, FILES)
        hub.commit("acme/escape", {"../outside": b"1"})
        cache, hub.tamper = self.cache(hub), lambda data: data[:-1] + b"!"
        for path in ("config.json", "model.safetensors"):
            self.assertIn("but is listed with", cache.file(path).expect(502).json()["error"])
        hub.tamper = lambda data: data
        self.assertEqual(cache.download(), FILES)
        cache.api("tree/main", name="acme/escape").expect(502)
        self.assertIn(
            "credentials", self.cache(hub, token="wrong").api("").expect(502).json()["error"]
        )
        hub.behavior = reply(200, as_json({"sha": "a" * 40, "private": False}))
        self.assertIn(
            "another commit", cache.api(f"revision/{'b' * 40}").expect(502).json()["error"]
        )

    def test_rules_apply_to_commits_branches_and_old_names(self):
        hub = MockHub(self)
        old, cache = hub.commit(MODEL, FILES), self.cache(hub)
        hub.commit("openai/gpt2", FILES)
        hub.commit(MODEL, FILES, branch="new", date="2999-01-01T00:00:00.000Z")
        cache.file("model.safetensors").expect(200)
        cache.run("set", "--min-age", "3d", "--block", "OpenAI/*")
        self.assertIn(
            "minimum age", cache.file("model.safetensors", "new").expect(403).json()["error"]
        )
        cache.file("empty", name="gpt2").expect(403)
        self.assertEqual(cache.download(), FILES)
        for version in ("main", f"{old[:8]}*"):
            cache.run("set", "--block", f"{MODEL}@{version}")
            cache.file("model.safetensors").expect(403)
        cache.create().expect(400)


class Hosted(HubCase):
    def test_commits_are_served_and_store_only_what_is_new(self):
        hosted = Repository(self.store, "--website", "true")
        first = hosted.upload(FILES)
        self.assert_serves_files(hosted, first)
        self.assertIsNone(hosted.offer(WEIGHTS))
        card = b"\xef\xbb\xbf---\r\npipeline_tag: fill-mask\r\n---\r\n# A tiny model"
        hosted.commit(
            ("deletedFolder", {"path": "a b/"}),
            ("deletedFile", {"path": "empty"}),
            ("lfsFile", {"path": "copy", "oid": sha256(WEIGHTS)}),
            inline("README.md", card),
            parentCommit=first[:7],
        ).expect(200)
        last = hosted.upload({"config.json": b"[]"})
        self.assertEqual(hosted.upload({"config.json": b"[]"}), last)
        expected = {
            "README.md": card,
            "config.json": b"[]",
            "copy": WEIGHTS,
            "model.safetensors": WEIGHTS,
        }
        self.assertEqual(hosted.download(name=MODEL.upper()), expected)
        self.assertEqual(hosted.download(first), FILES)
        self.assertEqual(hosted.blobs(), {sha256(it) for it in [*FILES.values(), card, b"[]"]})
        self.assertEqual(hosted.api("").json()["pipeline_tag"], "fill-mask")
        self.assertEqual([it["id"] for it in hosted.api("commits/main").json()][::2], [last, first])
        page = hosted.ask("GET", f"-/web/packages/{MODEL}").expect(200).body.decode()
        self.assertIn("A tiny model", page)
        self.assertIn(f"resolve/{last}/model.safetensors", page)
        hosted.run("yank", MODEL, first, "--reason", "it is biased")
        self.assertIn("it is biased", hosted.file("empty", first).headers["X-HF-Warning"])
        hosted.run("verify")

    def test_branches_tags_and_parents(self):
        hosted, name = Repository(self.store), "datasets/acme/rows"
        first = hosted.upload({"a": b"1"}, name)
        hosted.api("branch/try%2Fthis", b"{}", name).expect(200)
        hosted.api("tag/main", {"tag": "v1"}, name).expect(200)
        hosted.api("branch/v1", b"{}", name).expect(409)
        for bad in ("refs/heads/x", "a" * 40, "a b", ""):
            hosted.api("tag/main", {"tag": bad}, name).expect(400)
        hosted.upload({"a": b"2"}, name, "try%2Fthis")
        self.assertEqual(hosted.file("a", "try/this", name).body, b"2")
        for revision in ("v1", first):
            response = hosted.commit(inline("a", b"3"), branch=revision, name=name)
            self.assertEqual(code(response, 404), "RevisionNotFound")

        def race(**header):
            def add(path):
                return hosted.commit(inline(path, path.encode()), name=name, **header).status

            with ThreadPoolExecutor(4) as pool:
                return sorted(pool.map(add, [f"{len(header)}-{it}" for it in range(4)]))

        self.assertEqual(race(parentCommit=first), [200, 412, 412, 412])
        self.assertEqual(race(), [200] * 4)
        self.assertEqual(len(hosted.download(name=name)), 6)
        self.assertEqual(hosted.download("v1", name), {"a": b"1"})
        hosted.api("tag/v1", name=name, method="DELETE").expect(200)
        hosted.api("branch/main", name=name, method="DELETE").expect(400)
        self.assertEqual(hosted.api("refs", name=name).json()["tags"], [])
        hosted.api("", name="acme/rows").expect(404)

    def test_bad_input_changes_nothing(self):
        hosted = Repository(self.store, "--largest-file", "1MiB")
        head, good = hosted.upload({"a/b": b"1"}), inline("good", b"1")
        paths = ["../x", "/x", "a//b", "a\\b", "a\nb", ".git/config", "x" * 501, "a", "a/b/c"]
        for change, status in [
            *((inline(path, b"1"), 400) for path in paths),
            (("file", {"path": "x", "content": "!", "encoding": "base64"}), 400),
            (inline("x", bytes((1 << 20) + 1)), 413),
            (by_lfs("x", b"never sent"), 400),
            (("lfsFile", {"path": "x", "oid": sha256(b"1"), "size": 2}), 400),
            (("lfsFile", {"path": "x", "oid": "../@commits/" + head}), 400),
            (("lfsFile", {"path": "x", "algo": "xet", "oid": sha256(b"1")}), 400),
            (("deletedFile", {"path": "a"}), 404),
            (("header", {"summary": "again"}), 400),
            (("other", {}), 400),
        ]:
            hosted.commit(good, change).expect(status)
        for body in (b"\n", b"[", as_json({"key": good[0], "value": good[1]})):
            hosted.api("commit/main", body).expect(400)
        hosted.api("commit/main", b" " * (15 << 20)).expect(413)
        hosted.commit(*(inline(f"{it}/{'d/' * 240}x", b"1") for it in range(420))).expect(413)
        hosted.api("paths-info/main", b"paths=a&" * 2001).expect(413)
        hosted.commit(good, parentCommit="").expect(400)
        hosted.commit(good, branch="main?create_pr=1").expect(400)
        hosted.commit(good, name="acme/other").expect(404)
        self.assertEqual(hosted.head(), head)
        for name in ("acme/a--b", "acme/x.git", "api/models", "acme/ü", ".coffer/x"):
            hosted.create(name).expect(400)
        hosted.create("acme/app", type="space").expect(400)
        self.assertTrue(hosted.create(MODEL.upper()).expect(409).json()["url"])
        self.assertIn(
            "HF_HUB_DISABLE_XET", hosted.api("xet-write-token/main").expect(400).json()["error"]
        )

    def test_an_upload_url_takes_only_its_own_bytes(self):
        hosted = Repository(self.store)
        for name in (MODEL, "acme/other"):
            hosted.create(name).expect(200)
        path = hosted.offer(WEIGHTS)
        for wrong in (WEIGHTS[::-1], WEIGHTS[1:], WEIGHTS + b"!"):
            self.store.ask("PUT", path, wrong, key=None).expect(400)
        for other in (
            path.split("?")[0],
            path.replace(MODEL, "acme/other"),
            path.replace(sha256(WEIGHTS), sha256(WEIGHTS[::-1])),
        ):
            self.store.ask("PUT", other, WEIGHTS[::-1], key=None).expect(401)
        self.assertEqual(hosted.blobs(), set())
        hosted.send(WEIGHTS)
        hosted.commit(by_lfs("x", WEIGHTS), name="acme/other").expect(400)

    def test_preupload_chooses_modes_and_applies_gitignore(self):
        hosted = Repository(self.store)
        hosted.upload({".gitignore": b".env", "same": b"1"})

        def preupload(sizes, **fields):
            request = {"files": [{"path": it, "size": sizes[it]} for it in sizes], **fields}
            return hosted.api("preupload/main", request).expect(200).json()["files"]

        same, large, secret = preupload({"same": 1, "large": 2 << 20, "a/.env": 1})
        self.assertEqual((same["uploadMode"], same["oid"]), ("regular", blob_id(b"1")))
        self.assertEqual((large["uploadMode"], large["shouldIgnore"]), ("lfs", False))
        self.assertTrue(secret["shouldIgnore"])
        self.assertEqual(preupload({"small.parquet": 1})[0]["uploadMode"], "lfs")
        patterns = "\ufeff*.py[cod]\r\n# a\n/top\nlogs/\n!logs/kept\nck-*/**\n!ck-1/best\na/**/z\n*.t?p\n!y.tmp\n"
        ignored = ["a/b.pyc", "top/x", "b/logs/x", "logs/kept", "ck-1/x", "a/z", "a/b/c/z", "x.tmp"]
        kept = ["b.py", "# a", "a/top", "logs", "ck-1/best", "ck-2", "b/a/z", "y.tmp", ".env"]
        files = preupload(dict.fromkeys(ignored + kept, 1), gitIgnore=patterns)
        self.assertEqual([it["path"] for it in files if it["shouldIgnore"]], ignored)

    def test_a_lost_file_or_branch_can_be_repaired_and_exported(self):
        hosted = Repository(self.store)
        first = hosted.upload(FILES)
        hosted.run("unpublish", MODEL, hosted.upload({"mistake": b"1"}))
        self.assertEqual(code(hosted.commit(inline("x", b"1")), 404), "RevisionNotFound")
        hosted.api("branch/main", {"startingPoint": first}).expect(200)
        self.addCleanup(bypass(self.store))
        key = f"{hosted.name}/{MODEL}/@blobs/{sha256(WEIGHTS)}"
        self.store.s3().delete_object(Bucket=BUCKET, Key=key)
        self.assertIn(f"{sha256(WEIGHTS)} is missing", hosted.run("verify", code=None))
        self.assertEqual(hosted.upload(FILES), first)
        hosted.run("verify")
        hosted.run("export", "hub.tar")
        hosted.name += "-copy"
        hosted.run("import", "hub.tar")
        self.assertEqual(hosted.download(), FILES)

    def test_permissions_and_roles(self):
        hosted = Repository(self.store)
        hosted.upload(FILES)
        actions = ["coffer:ReadPackage", "coffer:PublishPackage"]
        allowed = {"Effect": "Allow", "Action": actions, "Resource": "arn:aws:coffer:::*"}
        policy = {"name": "publisher", "text": as_json({"Statement": allowed}).decode()}
        self.store.manage("POST", "policies", policy).expect(201)
        reader, publisher = (
            self.store.user("reader", "readonly"),
            self.store.user("ci", "publisher"),
        )
        hosted.file("empty", key=None).expect(401)
        hosted.api("paths-info/main", b"paths=empty", key=None).expect(401)
        hosted.ask("GET", "api/whoami-v2", key=None).expect(401)
        hosted.file("empty", key=reader).expect(200)
        hosted.create("acme/new", key=reader).expect(403)
        hosted.commit(inline("x", b"1"), key=reader).expect(403)
        hosted.api("tag/main", {"tag": "v1"}, key=publisher).expect(200)
        hosted.api("tag/v1", method="DELETE", key=publisher).expect(403)
        request = {"organization": "acme", "name": "tiny"}
        hosted.ask("DELETE", "api/repos/delete", request, key=publisher).expect(403)
        created = hosted.create(key=publisher, organization=None).expect(200).json()
        self.assertTrue(created["url"].endswith("/ci/tiny"))
        path = hosted.offer(b"new", key=publisher)
        self.store.registry("owner", "add", hosted.name, MODEL, "reader")
        hosted.commit(inline("x", b"1"), key=publisher).expect(403)
        self.store.ask("PUT", path, b"new", key=None).expect(403)
        hosted.run("set", "--public", "true")
        hosted.file("empty", key=None).expect(200)
        hosted.commit(inline("x", b"1"), key=None).expect(401)
        hosted.create("acme/secret", visibility="private").expect(400)


class Collected(HubCase):
    SETTINGS = '[packages]\nkeep_unused = "1 s"\n'

    def test_a_file_stays_as_long_as_a_commit_has_it(self):
        hosted = Repository(self.store)
        old = hosted.upload({"weights": WEIGHTS, "config": b"1"})
        hosted.upload({"weights": b"2"})
        hosted.run("cleanup", "--keep-last", "1", "--run", "--yes")
        hosted.file("weights", old).expect(404)
        hosted.send(b"abandoned")
        self.assertIn(sha256(b"abandoned"), hosted.blobs())
        until("the abandoned upload is gone", lambda: sha256(b"abandoned") not in hosted.blobs())
        hosted.run("restore", MODEL, old)
        self.assertEqual(hosted.download(old), {"weights": WEIGHTS, "config": b"1"})
        hosted.run("unpublish", MODEL, old)
        hosted.run("purge", "--yes")
        self.assertEqual(hosted.blobs(), {sha256(b"1"), sha256(b"2")})
        hosted.run("verify")
        hosted.ask("DELETE", "api/repos/delete", {"organization": "acme", "name": "tiny"}).expect(
            200
        )
        hosted.api("").expect(404)
        hosted.run("purge", "--yes")
        # Only an empty repository can be deleted like this.
        self.store.manage("DELETE", f"repositories/{hosted.name}").expect(204)


class Grouped(HubCase):
    def test_a_public_repository_never_replaces_a_private_name(self):
        empty, hub = MockHub(self), MockHub(self)
        hosted, caches = Repository(self.store), [self.cache(empty), self.cache(hub)]
        members = ",".join(it.name for it in [hosted, *caches])
        group = Repository(self.store, "--members", members, "--claims", "team/")
        public = hub.commit(MODEL, FILES)
        self.assert_serves_files(group, public)
        self.assertIn("no longer serves", group.create().expect(200).headers["X-HF-Warning"])
        group.upload({"config.json": b"ours"})
        for name in ("team/x", "datasets/team/x"):
            hub.commit(name, FILES)
        hub.seen.clear()
        self.assertEqual(group.download(name="Acme/TINY"), {"config.json": b"ours"})
        self.assertEqual(group.api("paths-info/main", b"paths=empty").json(), [])
        for response in [
            group.file("empty"),
            group.file("empty", public),
            group.file("empty", name="Team/x"),
            group.file("empty", name="datasets/team/x"),
        ]:
            response.expect(404)
        self.assertEqual(hub.seen, [])
        # Merged, the public commits are served, but no public file joins a private branch.
        group.run("set", "--merge-upstream", MODEL)
        self.assertEqual(group.download(public), FILES)
        self.assertEqual(code(group.file("empty"), 404), "EntryNotFound")
        group.run("set", "--merge-upstream", "")
        group.ask("DELETE", "api/repos/delete", {"organization": "acme", "name": "tiny"}).expect(
            200
        )
        group.file("config.json").expect(404)


if __name__ == "__main__":
    unittest.main()
