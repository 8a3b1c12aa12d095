"""Followers, batches of events, and their export and import."""

import copy
import http.server
import io
import json
import os
import subprocess
import tarfile
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from archives import pattern
from declarative import Repository, sha256
from replicas import (
    ReplicaCase,
    apply,
    batch_of,
    catch_up,
    contents,
    delete,
    digests,
    error_with,
    follow,
    follow_url,
    path_of,
    rechain,
    status,
    sweep,
    versions,
)
from store import COFFER, ROOT, until

GOLDEN_HEX = "dd56de4137951d9c92681b03416ec15f886b4482a27e3a517d32f085244cbe5d"
# An archive of format 1, which every later version must import.
GOLDEN_ARCHIVE = {
    "export.json": '{"formatVersion": 1, "repository": "tools", "after": 0}',
    f"blobs/primary/{GOLDEN_HEX}": "golden",
    "events/000000001.json": """{
        "format": 1, "log": "fedcba9876543210fedcba9876543210", "after": 0, "head": 1,
        "events": [{
            "id": "1-0123456789abcdef0123456789abcdef", "sequence": 1,
            "type": "artifact.published", "time": "2026-01-02T03:04:05.006Z",
            "payload": {"namespace": "acme", "name": "tool", "version": "1.0.0", "variant": "any",
                "blob_digest": "sha256:HEX", "created_at": "2026-01-02T03:04:05Z"},
            "blobs": [{"store": "primary", "digest": "sha256:HEX", "size": 6}], "previous": ""
        }],
        "hash": "c0c556115c6100b202874cf2ce8e7c257ff5394c5cad761f3ff8ccb5ffd1db1d", "collected": []
    }""".replace("HEX", GOLDEN_HEX),
    "end.json": '{"batches": 1}',
}


def fill(repository):
    """Emits eight events of four types."""
    details = {"description": "Grüße \"quoted\"", "label.os": "linux"}
    repository.publish("acme/tool/1.0.0/linux", b"one", details).expect(201)
    repository.publish("acme/tool/2.0.0/linux", pattern("two", 700_000)).expect(201)
    repository.publish("acme/gone/1.0.0/any", b"gone").expect(201)
    repository.tag("acme/tool/1.0.0/linux", "stable").expect(200)
    repository.tag("acme/tool/2.0.0/linux", "stable").expect(200)
    repository.tag("acme/tool/1.0.0/linux", "brief").expect(200)
    untag = path_of(repository, "tags?name=acme%2Ftool&tag=brief")
    repository.store.manage("DELETE", untag).expect(204)
    delete(repository, "acme/gone/1.0.0/any")


class Followers(ReplicaCase):
    def test_g70_a_second_instance_converges_in_batches(self):
        schema = self.schema()
        schema["replication"]["shipping"]["batch"]["max_events"] = 3
        source, follower = self.source(schema), self.replica(schema)
        fill(source)
        self.assertEqual(len(batch_of(source, "limit=100")["events"]), 3)
        follow(follower, source, source.key_for(["ReadPackage"]))
        catch_up(follower, source)
        self.assertEqual(contents(follower), contents(source))
        self.assertEqual(len(contents(follower)), 3)

        source.publish("acme/tool/3.0.0/linux", b"three").expect(201)
        catch_up(follower, source)
        self.assertEqual(follower.get("/v1/acme/tool/latest").json()["version"], "3.0.0")
        until("it says so", lambda: status(follower).get("sourceLastEvent") == 9)

    def test_g70_events_that_return_in_a_circle_are_not_applied_again(self):
        first, second = self.replica(store=self.store), self.replica()
        fill(first)
        second.publish("acme/other/1.0.0/any").expect(201)
        follow(first, second)
        follow(second, first)
        for repository in (first, second):
            until("all is received", lambda it=repository: status(it).get("position") == 9)
        self.assertEqual(contents(first), contents(second))
        self.assertEqual([len(it.events()) for it in (first, second)], [9, 9])

    def test_a_collected_blob_does_not_block_and_a_follower_applies_no_retention(self):
        source = self.source(self.with_gc(keep=2))
        follower = self.replica(self.with_gc(keep=1))
        for version in ("1.0.0", "2.0.0", "3.0.0"):
            source.publish(f"acme/tool/{version}/any", version.encode()).expect(201)
            source.tag(f"acme/tool/{version}/any", "stable").expect(200)
        self.assertEqual(sweep(source)["blobs"], 1)
        follow(follower, source)
        catch_up(follower, source)
        self.assertEqual(sweep(follower)["versions"], 0)
        self.assertEqual(contents(follower), contents(source))
        self.assertEqual(digests(follower), digests(source))

    def test_a_rewritten_document_whose_blob_was_collected_does_not_block(self):
        schema = self.with_gc()
        schema["features"]["allow_overwrite_artifacts"] = True
        schema["gc"]["retention"]["immutable_after_publish"] = False
        source, follower = self.source(schema, replace=True), self.replica(schema, replace=True)
        for content in (b"first", b"first", b"second"):
            source.publish("acme/tool/1.0.0/any", content).expect(201)
        self.assertEqual(sweep(source)["blobs"], 1)
        follow(follower, source)
        catch_up(follower, source)
        self.assertEqual(contents(follower), contents(source))

    def test_a_local_version_blocks_only_if_its_content_differs(self):
        source, follower = self.source(), self.replica()
        for repository in (source, follower):
            repository.publish("acme/tool/1.0.0/any", b"same").expect(201)
            repository.publish("acme/tool/2.0.0/any", repository.name.encode()).expect(201)
        follow(follower, source)
        error_with(follower, '2.0.0/any" exists here with other content')
        self.assertEqual(status(follower)["position"], 1)
        self.assertEqual(follower.fetch("acme/tool/2.0.0/any").body, follower.name.encode())
        delete(follower, "acme/tool/2.0.0/any")
        catch_up(follower, source)
        self.assertEqual(follower.fetch("acme/tool/2.0.0/any").body, source.name.encode())
        until("the error is gone", lambda: not status(follower).get("error"))

    def test_the_log_needs_the_right_to_read_all_packages(self):
        source, follower = self.source(), self.replica()
        source.publish("acme/tool/1.0.0/any").expect(201)
        narrow = source.key_for(["ReadPackage"], "acme/*")
        blob = f"/-/blobs/primary/{sha256(b'content')}"
        for path in ("/-/events", blob):
            self.assert_error(source.get(path, key=narrow), 403, "FORBIDDEN")
            self.assert_error(source.get(path, key=None), 401, "UNAUTHORIZED")
            self.assert_error(source.ask("PUT", path), 405, "METHOD_NOT_ALLOWED")
        self.assertEqual(source.get(blob).body, b"content")
        follow(follower, source, narrow)
        error_with(follower, "status 403")

        resource = f"arn:aws:coffer:::{source.name}"
        statements = [
            {"Effect": effect, "Action": "coffer:ReadPackage", "Resource": f"{resource}/{package}"}
            for effect, package in [("Allow", "*"), ("Deny", "acme/tool")]
        ]
        document = json.dumps({"Version": "2012-10-17", "Statement": statements})
        self.store.manage("POST", "policies", {"name": "but-one", "text": document}).expect(201)
        denied = self.store.user("but-one", "but-one")
        self.assert_error(source.get("/-/events", key=denied), 403, "FORBIDDEN")

    def test_a_public_repository_keeps_its_log_and_deleted_blobs_private(self):
        source = self.repository(public=True)
        source.publish("acme/tool/1.0.0/any", b"content").expect(201)
        source.get("/v1/acme/tool/latest", key=None).expect(200)
        for path in ("/-/events", f"/-/blobs/primary/{sha256(b'content')}"):
            self.assert_error(source.get(path, key=None), 401, "UNAUTHORIZED")
            source.get(path).expect(200)

    def test_bad_parameters_get_clear_errors(self):
        source = self.source()
        source.publish("acme/tool/1.0.0/any").expect(201)
        for query in ("after=-1", "after=x", "limit=0", "bytes=0", f"after={1 << 64}"):
            self.assert_error(source.get(f"/-/events?{query}"), 400, "INVALID_REQUEST")
        self.assertEqual(batch_of(source, f"after={(1 << 64) - 1}")["events"], [])
        self.assertEqual(len(batch_of(source, "bytes=1")["events"]), 1)
        self.assert_error(source.get("/-/blobs/primary/xyz"), 400, "INVALID_DIGEST")
        self.assert_error(source.get(f"/-/blobs/primary/{sha256(b'')}"), 404, "BLOB_NOT_FOUND")
        self.assert_error(source.get(f"/-/blobs/other/{sha256(b'content')}"), 404, "NOT_FOUND")

    def mock(self, respond):
        """The URL of a server whose responses have the bodies that `respond` returns."""

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                body = respond(self.path)
                try:
                    self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + body)
                except OSError:
                    pass  # The follower has given up.

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"

    def test_a_source_that_misbehaves_stores_nothing_and_delays_no_other_follower(self):
        source = self.source()
        source.publish("acme/tool/1.0.0/any", b"right").expect(201)
        batch = json.dumps(batch_of(source)).encode()
        is_waiting, is_released = threading.Event(), threading.Event()

        def hang(_path):
            is_waiting.set()
            is_released.wait(60)
            return b""

        follow_url(self.replica(), self.mock(hang))
        self.addCleanup(is_released.set)
        self.assertTrue(is_waiting.wait(30))
        sources = {
            "has the digest": lambda path: batch if "events" in path else b"wrong",
            "not a batch": lambda _: b"<html>",
            "more than": lambda _: b" " * (5 << 20),
            "did not send": lambda _: json.dumps({**json.loads(batch), "events": []}).encode(),
        }
        followers = {text: self.replica() for text in sources}
        for text, follower in followers.items():
            follow_url(follower, self.mock(sources[text]))
        for text, follower in followers.items():
            error_with(follower, text)
            self.assertEqual((contents(follower), digests(follower)), ({}, set()))

    def test_a_private_source_needs_approval(self):
        requests = []
        port = self.mock(lambda path: requests.append(path) or b"").rpartition(":")[2]
        follower = Repository(self.other)
        request = {"url": f"http://127.0.0.1:{port}", "token": "KEY:SECRET"}
        self.addCleanup(self.other.manage, "DELETE", path_of(follower, "follow"))
        if self.other.manage("PUT", path_of(follower, "follow"), request).status < 300:
            error_with(follower, "private")
        self.assertEqual(requests, [])


class Batches(ReplicaCase):
    def pair(self):
        """A source with three events, and an empty repository that has their blob."""
        source, target = self.source(), self.replica()
        for version in ("1.0.0", "2.0.0"):
            source.publish(f"acme/tool/{version}/any").expect(201)
        source.tag("acme/tool/1.0.0/any", "stable").expect(200)
        target.publish("acme/local/1.0.0/any").expect(201)
        return source, target

    def assert_rejected(self, target, batch, status, text):
        before = target.objects()
        response = apply(target, batch).expect(status)
        self.assertIn(text, response.body.decode())
        self.assertEqual(target.objects(), before)

    def test_g70_replaying_a_batch_changes_nothing(self):
        source, target = self.pair()
        old = batch_of(source)
        self.assertEqual(apply(target, old).expect(200).json()["applied"], 3)
        source.tag("acme/tool/2.0.0/any", "stable").expect(200)
        overlap = apply(target, batch_of(source, "after=1")).expect(200).json()
        self.assertEqual(overlap, {"applied": 1, "duplicates": 2, "skipped": 0, "position": 4})
        before = target.objects()
        self.assertEqual(apply(target, old).expect(200).json()["duplicates"], 3)
        self.assertEqual(target.objects(), before)
        # Without a position, the ids alone keep the tag from moving back.
        self.assertEqual(apply(target, old, restart=True).expect(200).json()["duplicates"], 3)
        self.assertEqual(target.get("/v1/acme/tool/tags/stable").json()["version"], "2.0.0")

    def test_g70_concurrent_imports_apply_each_event_once(self):
        source, target = self.pair()
        batch = batch_of(source)
        with ThreadPoolExecutor(8) as pool:
            results = list(pool.map(lambda _: apply(target, batch).expect(200).json(), range(8)))
        self.assertEqual(sum(result["applied"] for result in results), 3)
        ids = [event["id"] for event in target.events()[1:]]
        self.assertEqual(ids, [event["id"] for event in batch["events"]])

    def test_altered_and_reordered_events_are_rejected(self):
        source, target = self.pair()
        batch = batch_of(source)
        first, second, third = batch["events"]
        for events, text in [
            ([second, first, third], "out of order"),
            ([first, third], "missing"),
            ([first, first, second], "out of order"),
            ([first, second], "hash chain"),
            ([first, {**second, "payload": first["payload"]}, third], "hash chain"),
            ([first, second, {**third, "type": "tag.deleted"}], "hash chain"),
        ]:
            self.assert_rejected(target, {**batch, "events": events}, 400, text)
        self.assert_rejected(target, batch_of(source, "after=1"), 409, "after 0 first")
        self.assert_rejected(target, {**batch, "format": 2}, 400, "newer")
        self.assert_rejected(target, {**batch, "log": "../x"}, 400, "log id")
        self.assert_rejected(target, [], 400, "not a batch")

    def test_forged_events_with_a_valid_chain_must_satisfy_the_schema(self):
        source, target = self.pair()
        batch = batch_of(source, "limit=1")
        payload, (blob,) = batch["events"][0]["payload"], batch["events"][0]["blobs"]
        absent = sha256(b"absent")
        for change, code, text in [
            ({"id": "../../schema"}, 400, "invalid id"),
            ({"type": "unknown"}, 400, "no such event type"),
            ({"time": "yesterday"}, 400, "not a time"),
            ({"payload": {"name": 1}}, 400, "payload is invalid"),
            ({"payload": {**payload, "description": "x" * 300_000}}, 400, "max_event_bytes"),
            ({"payload": {**payload, "name": "../escape"}}, 400, "name"),
            ({"payload": {**payload, "blob_digest": absent}}, 409, "not stored"),
            ({"blobs": [{**blob, "digest": absent}]}, 409, "is missing"),
            ({"blobs": [{**blob, "digest": "../x"}]}, 400, "not a SHA-256"),
            ({"blobs": [{**blob, "store": "other"}]}, 400, "no blob store"),
            ({"blobs": [{**blob, "size": 1}]}, 400, "stated size"),
        ]:
            forged = copy.deepcopy(batch)
            forged["events"][0].update(change)
            self.assert_rejected(target, rechain(forged), code, text)

    def test_a_forked_history_is_rejected_until_a_restart(self):
        source, target = self.pair()
        apply(target, batch_of(source, "limit=2")).expect(200)
        fork = batch_of(source)
        fork["events"][1]["id"] = "2-" + "0" * 32
        fork["events"][1]["payload"]["version"] = "2.0.1"
        fork = rechain(fork)
        self.assert_rejected(target, fork, 409, "history differs")
        result = apply(target, fork, restart=True).expect(200).json()
        self.assertEqual((result["applied"], result["duplicates"]), (2, 1))

    def test_g71_the_apply_pipelines_decide_what_is_stored(self):
        source, target = self.pair()
        schema = self.schema()
        replication = schema["replication"]
        del replication["replay"]["apply_pipelines"]["tag.updated"]
        del replication["apply_pipelines"]["store_tag"]
        for step in replication["apply_pipelines"]["store_artifact"]:
            if step["args"].get("index") == "artifact_versions":
                step["args"]["value"]["replicated"] = "{event.id}"
        target.load(schema).expect(200)
        batch = batch_of(source)
        result = apply(target, batch).expect(200).json()
        self.assertEqual((result["applied"], result["skipped"]), (2, 1))
        rows = target.get("/v1/acme/tool/versions").json()["versions"]
        self.assertEqual(rows[-1]["replicated"], batch["events"][0]["id"])
        self.assertEqual(target.get("/v1/acme/tool/tags").json()["tags"], [])


class Archives(ReplicaCase):
    def export(self, repository, *options):
        file = f"{self.store.folder}/{os.urandom(8).hex()}.tar"
        command = ["events", "export", repository.name, file, "--json", *options]
        return file, json.loads(repository.store.registry(*command))

    def load(self, repository, file, **options):
        return repository.store.registry("events", "import", repository.name, file, **options)

    def test_g71_an_export_recreates_versions_and_tags_in_an_empty_instance(self):
        schema = self.with_gc()
        schema["replication"]["shipping"]["batch"]["max_events"] = 3
        source, target = self.source(schema), self.replica(schema)
        fill(source)
        sweep(source)
        full, totals = self.export(source)
        self.assertEqual(totals, {"events": 8, "blobs": 2, "bytes": 700_003, "position": 8})
        source.publish("acme/tool/3.0.0/linux", b"").expect(201)
        rest, _ = self.export(source, "--after", "8")

        self.assertIn("after 0 first", self.load(target, rest, code=1))
        self.assertIn("Applied 7 events; 0 already present, 1 skipped", self.load(target, full))
        self.assertIn("Applied 1 event;", self.load(target, rest))
        self.assertIn("Applied 0 events; 8 already present", self.load(target, full))
        self.assertEqual(contents(target), contents(source))

        third = self.source(schema)
        self.load(third, self.export(target)[0])
        self.assertEqual(contents(third), contents(source))

    def test_the_golden_archive_passes_through_pipes(self):
        def events(verb, repository, data=b""):
            environment = {
                "COFFER_ENDPOINT": f"http://127.0.0.1:{repository.store.management}",
                "COFFER_ACCESS_KEY": ROOT.access,
                "COFFER_SECRET_KEY": ROOT.secret,
            }
            command = [COFFER, "registry", "events", verb, repository.name, "-"]
            done = subprocess.run(
                command, env=environment, input=data, capture_output=True, check=False
            )
            self.assertEqual(done.returncode, 0, done.stderr)
            return done.stdout

        golden = io.BytesIO()
        with tarfile.open(fileobj=golden, mode="w") as archive:
            for name, text in GOLDEN_ARCHIVE.items():
                entry = tarfile.TarInfo(name)
                entry.size = len(text)
                archive.addfile(entry, io.BytesIO(text.encode()))
        first, second = self.source(), self.replica()
        events("import", first, golden.getvalue())
        events("import", second, events("export", first))
        self.assertEqual(second.fetch("acme/tool/1.0.0/any").body, b"golden")

    def test_an_export_that_fails_leaves_no_file(self):
        source = self.source()
        file, totals = self.export(source)
        self.assertEqual(totals["events"], 0)
        self.assertIn("Applied 0 events", self.load(self.replica(), file))
        export = ["events", "export", source.name, file]
        self.assertIn("--overwrite", self.store.registry(*export, code=1))
        os.remove(file)
        self.assertIn("beyond the last event", self.store.registry(*export, "--after", "1", code=2))
        self.assertFalse(os.path.exists(file))
        self.assertFalse([it for it in os.listdir(self.store.folder) if it.endswith(".partial")])

    def test_damaged_archives_are_rejected(self):
        source, target = self.source(), self.replica()
        content = pattern("blob", 600_000)
        source.publish("acme/tool/1.0.0/any", content).expect(201)
        file, _ = self.export(source)
        with open(file, "rb") as archive:
            whole = archive.read()
        with tarfile.open(fileobj=io.BytesIO(whole)) as archive:
            _, blob, batch, end = archive.getmembers()

        def rejection(data):
            with open(file, "wb") as archive:
                archive.write(data)
            return self.load(target, file, code=1)

        self.assertIn("not an archive", rejection(b"text"))
        self.assertIn("truncated", rejection(whole[: blob.offset_data + 400_000]))
        self.assertRegex(rejection(whole.replace(content, content[::-1])), "SHA-256|digest|signed")
        self.assertIn("is missing", rejection(whole[: blob.offset] + whole[batch.offset :]))
        self.assertEqual(digests(target), set())
        self.assertIn("end.json", rejection(whole[: batch.offset] + whole[end.offset :]))
        self.assertEqual(contents(target), {})
        self.assertIn("truncated", rejection(whole[: end.offset]))
        self.assertEqual(versions(target, "acme/tool"), ["1.0.0/any"])


if __name__ == "__main__":
    unittest.main()
