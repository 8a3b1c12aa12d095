"""Documents, indexes, blobs, events and the rules for versions in declarative repositories."""

import copy
import datetime
import json
import unittest

from declarative import ARTIFACT, Repository, respond, route, sha256, step, transaction
from declarative_items import BODY, OK, ItemsCase, Paused, put, query, upsert, write, write_json
from repositories import bypass
from store import BUCKET, Request


def blob_path(content):
    digits = sha256(content)[7:]
    return f"blobs/sha256/{digits[:2]}/{digits[2:4]}/{digits}"


def blob_routes(store):
    return [
        route(
            "PUT",
            f"/{store}",
            step("blob.put", store=store, from_="request.body", out="digest", out_size="size"),
            step("blob.verify_digest", digest="$digest", algo="sha256"),
            respond({"digest": "$digest", "size": "$size"}),
        ),
        route(
            "GET",
            f"/{store}/{{hash}}",
            step("blob.get", store=store, digest="{hash}", out="blob"),
            step("respond.bytes", status=200, body="$blob"),
        ),
    ]


class Documents(ItemsCase):
    def test_g31_g32_g34_get_put_and_delete(self):
        items = self.items()
        self.assert_error(items.get("/items/g/a"), 404, "NONE")
        for value in ({"n": 1}, {"n": 2, "text": "\u00e9\u0000"}):
            items.ask("PUT", "/items/g/a", value).expect(200)
            self.assertEqual(items.get("/items/g/a").json(), value)
        self.assertEqual(self.stored(items, "meta/item/"), ["meta/item/item/g/a"])
        for _ in range(2):
            items.ask("DELETE", "/items/g/a").expect(200)
            items.get("/items/g/a").expect(404)

    def test_g32_a_value_has_at_most_1_mib_and_matches_its_schema(self):
        items = self.items()
        largest = {"a": "x" * ((1 << 20) - len('{"a":""}'))}
        items.ask("PUT", "/items/g/a", largest).expect(200)
        self.assert_error(
            items.ask("PUT", "/items/g/a", {"a": largest["a"] + "x"}), 413, "TOO_LARGE"
        )
        self.assert_error(items.ask("PUT", "/items/g/a", [1]), 400, "VALIDATION_ERROR", "item")
        self.assertEqual(items.get("/items/g/a").json(), largest)

    def test_g33_cas_put(self):
        items = self.items()
        items.ask("PUT", "/create/g/a", {"n": 1}).expect(200)
        self.assert_error(items.ask("PUT", "/create/g/a", {"n": 2}), 409, "ALREADY_EXISTS")
        for path in ("/swap/g/a", "/swap/g/absent"):
            swapped = items.ask("PUT", path, {"old": {"n": 2}, "new": {"n": 3}})
            self.assert_error(swapped, 409, "VALUE_CHANGED")
        items.ask("PUT", "/swap/g/a", {"old": {"n": 1}, "new": {"n": 4}}).expect(200)
        self.assertEqual(items.get("/items/g/a").json(), {"n": 4})

    def test_a_key_cannot_leave_its_document_type(self):
        items = self.items(write_json("/anywhere", put({"n": 1}, key="$body.key")))
        before = items.objects()
        for key in ("other/a", "item/../../x", "item//a", "item/a\n", "item/" + "x" * 2000, ""):
            items.ask("PUT", "/anywhere", {"key": key}).expect(400, 422)
        self.assertEqual(items.objects(), before)

    def test_another_package_cannot_be_overwritten_or_deleted(self):
        path = "/own/{namespace}/{name}/{group}/{id}"
        value = {"namespace": "{namespace}", "name": "{name}"}
        delete = step("kv.delete", doc="item", key="item/{group}/{id}")
        items = self.items(write("PUT", path, put(value)), write("DELETE", path, delete))
        key = items.key_for(["ReadPackage", "PublishPackage"], "team/mine")
        items.ask("PUT", "/own/team/theirs/g/a").expect(200)
        for method in ("PUT", "DELETE"):
            items.ask(method, "/own/team/mine/g/a", key=key).expect(403)
            items.ask(method, "/own/team/mine/g/b", key=key).expect(200)
        self.assertEqual(items.get("/items/g/a").json()["name"], "theirs")


class Indexes(ItemsCase):
    def test_g38_versions_are_listed_in_semver_order(self):
        ordered = ["11.0.0-rc.10", "11.0.0-rc.9", "11.0.0-1", "10.0.0", "10.0.0-beta", "9.0.0"]
        ordered += ["1.10.0", "1.9.0", "nightly"]
        repository = self.repository()
        for version in sorted(ordered):
            repository.publish(f"a/b/{version}/x").expect(201)
        repository.publish("a/bc/12.0.0/x").expect(201)
        for limit in (1, 4, 9, 100):
            pages = list(repository.pages("/v1/a/b/versions", limit))
            self.assertEqual([it["version"] for page in pages for it in page["versions"]], ordered)
            self.assertEqual(len(pages), -(-len(ordered) // limit))
        self.assertEqual(repository.get("/v1/a/b/latest").json()["version"], "10.0.0")
        self.assert_error(repository.get("/v1/a/b/versions?after=../x"), 400, "INVALID_CURSOR")

    def test_latest_skips_prereleases_without_reading_each(self):
        repository = self.repository()
        for version in ["1.0.0"] + [f"2.0.0-rc.{number}" for number in range(30)]:
            repository.publish(f"a/b/{version}/x").expect(201)
        schema = self.schema()
        schema["ops"]["limits"]["max_io_ops_per_request"] = 12
        self.reload(repository, schema)
        self.assertEqual(repository.get("/v1/a/b/latest").expect(200).json()["version"], "1.0.0")
        self.assert_error(repository.get("/v1/a/b/versions"), 422, "LIMIT_EXCEEDED")

    def test_the_longest_names_of_the_default_schema_fit(self):
        repository, word = self.repository(), "x" * 128
        for version in (word, "1.0.0-" + "1." * 60 + "10"):
            repository.publish(f"{word}/{word}/{version}/{word}").expect(201)
            repository.tag(f"{word}/{word}/{version}/{word}", word).expect(200)
        self.assertEqual(len(list(repository.pages(f"/v1/{word}/{word}/versions", 1))), 2)

    def test_hidden_rows_neither_shorten_a_page_nor_show_in_its_cursor(self):
        repository = self.repository()
        for name in "abcdef":
            repository.publish(f"team/{name}/1.0.0/x").expect(201)
        cursors = [page["next"] for page in repository.pages("/v1/packages", 1)]
        key = repository.key_for(["ReadPackage"], "team/b", "team/e", "team/f")
        pages = list(repository.pages("/v1/packages", 2, key))
        self.assertEqual(
            [[it["name"] for it in page["packages"]] for page in pages], [["b", "e"], ["f"]]
        )
        self.assertEqual(pages[0]["next"], cursors[4])

    def test_g39_an_upsert_replaces_and_moves_its_row(self):
        items = self.items()
        for name, rank in (("a", 9), ("b", 10), ("c", 10), ("a", 9), ("b", -1), ("a", 100)):
            items.ask("PUT", f"/rows/g/{name}", {"who": name, "rank": rank}).expect(200)
        ranked = [(row["who"], row["rank"]) for row in self.rows(items, "g")]
        self.assertEqual(ranked, [("a", 100), ("c", 10), ("b", -1)])
        self.assert_error(items.ask("PUT", "/rows/g/a", {"rank": [1]}), 400, "VALIDATION_ERROR")

    def test_any_row_that_is_accepted_can_be_read_and_replaced(self):
        items, nested = self.items(), 1
        for _ in range(99):
            nested = [nested]
        deep = items.ask("PUT", "/rows/g/a", {"rank": 1, "nested": nested})
        self.assert_error(deep, 400, "VALIDATION_ERROR", "deeply")
        self.assert_error(items.ask("PUT", "/rows/g/a", {"rank": "x" * 900}), 400, "INVALID_KEY")
        self.assertEqual(self.rows(items, "g" * 900), [])
        for rank in (0.1 + 0.2, 5e-324, 1.7976931348623157e308, 2**64 - 1, "", None, "\0/.", True):
            items.ask("PUT", "/rows/g/a", {"rank": rank}).expect(200)
            self.assertEqual(self.rows(items, "g"), [{"rank": rank}])

    def test_g39_a_unique_key_has_one_row(self):
        repository = self.repository()
        for version in ("1.0.0", "2.0.0"):
            repository.publish(f"a/b/{version}/x").expect(201)
            repository.tag(f"a/b/{version}/x", "stable").expect(200)
        tags = repository.get("/v1/a/b/tags").json()["tags"]
        self.assertEqual([(it["tag"], it["version"]) for it in tags], [("stable", "2.0.0")])
        self.assertEqual(len(repository.get("/v1/packages").json()["packages"]), 1)

    def test_g40_a_deleted_row_is_gone_under_every_key(self):
        by_colour = step("index.query", index="ranked", key={"colour": "{colour}"}, out="rows")
        schema = self.items_schema(route("GET", "/colours/{colour}", by_colour, respond("$rows")))
        schema["indexes"]["ranked"]["keys"].append({"name": "by_colour", "fields": ["colour"]})
        items = Repository(self.store, schema)
        for path, colour in (("g/a", "red"), ("g/b", "red"), ("g2/a", "red"), ("g/b", "blue")):
            items.ask("PUT", f"/rows/{path}", {"at": path, "colour": colour, "rank": 1}).expect(200)
        self.assertEqual([it["at"] for it in items.get("/colours/red").json()], ["g/a", "g2/a"])
        for _ in range(2):
            items.ask("DELETE", "/rows/g").expect(200)
        self.assertEqual(self.rows(items, "g"), [])
        self.assertEqual(items.get("/colours/blue").json(), [])
        self.assertEqual([it["at"] for it in items.get("/colours/red").json()], ["g2/a"])
        self.assertEqual(len(self.stored(items, ".coffer/declarative/entries/")), 1)

    def test_a_query_sees_the_writes_of_its_transaction(self):
        clear = step("index.delete", index="ranked", key={"group": "{group}"})
        steps = upsert("$body"), query("merged"), clear, query("cleared")
        result = respond({"merged": "$merged", "cleared": "$cleared"})
        items = self.items(write_json("/both/{group}/{id}", *steps, result=result))
        for name, rank in (("a", 1), ("b", 3), ("c", 5)):
            items.ask("PUT", f"/rows/g/{name}", {"rank": rank}).expect(200)
        seen = items.ask("PUT", "/both/g/c", {"rank": 2}).expect(200).json()
        self.assertEqual(seen, {"merged": [{"rank": 3}, {"rank": 2}, {"rank": 1}], "cleared": []})

    def test_a_transaction_over_too_many_keys_stores_nothing(self):
        def row(number):
            key = {"group": "g", "id": f"{{batch}}-{number}"}
            return step("index.upsert", index="ranked", key=key, value={"rank": number})

        items = self.items(write("PUT", "/fill/{batch}", *map(row, range(100))))
        for batch in "abc":
            items.ask("PUT", f"/fill/{batch}").expect(200)
        self.assert_error(items.ask("DELETE", "/rows/g"), 413, "TRANSACTION_TOO_LARGE")
        self.assertEqual(len(self.rows(items, "g")), 300)


class Blobs(ItemsCase):
    def test_g35_g36_g62_equal_bytes_are_stored_once(self):
        repository, content = self.items(*blob_routes("primary")), bytes(range(256)) * 1000
        for _ in range(2):
            stored = repository.ask("PUT", "/primary", content).expect(200).json()
            self.assertEqual(stored, {"digest": sha256(content), "size": len(content)})
        for artifact in ("a/one/1.0.0/x", "a/two/1.0.0/x"):
            repository.publish(artifact, content).expect(201)
        self.assertEqual(self.stored(repository, "blobs/"), [blob_path(content)])
        for digest in (sha256(content), sha256(content)[7:]):
            self.assertEqual(repository.get(f"/primary/{digest}").expect(200).body, content)
        self.assert_error(repository.get(f"/primary/{sha256(b'other')}"), 404, "BLOB_NOT_FOUND")
        self.assert_error(repository.get("/primary/abc"), 400, "INVALID_DIGEST")

    def test_g17_a_second_store_has_its_own_root_and_limits(self):
        schema = self.items_schema(*blob_routes("small"), *blob_routes("primary"))
        small = copy.deepcopy(schema["storage"]["blob_stores"]["primary"])
        small.update(root="/data/small", limits={"min_blob_bytes": 2, "max_blob_bytes": 4})
        small["addressing"]["path_template"] = "{digest}.bin"
        schema["storage"]["blob_stores"]["small"] = small
        repository = Repository(self.store, schema)
        digest = repository.ask("PUT", "/small", b"four").expect(200).json()["digest"]
        self.assert_error(repository.ask("PUT", "/small", b"fives"), 413, "BLOB_TOO_LARGE")
        self.assert_error(repository.ask("PUT", "/small", b"1"), 400, "BLOB_TOO_SMALL")
        headers = {"Transfer-Encoding": "chunked", "Content-Length": None}
        chunked = Request("PUT", f"{repository.base}/small", b"5\r\nfives\r\n0\r\n\r\n", headers)
        self.assert_error(self.store.send(chunked), 413, "BLOB_TOO_LARGE")
        self.assertEqual(self.stored(repository, "data/"), [f"data/small/{digest[7:]}.bin"])
        self.assertEqual(repository.get(f"/small/{digest}").body, b"four")
        repository.get(f"/primary/{digest}").expect(404)

    def test_g61_a_new_root_and_template_apply_to_new_blobs_and_old_ones_stay_readable(self):
        repository, schema = self.repository(), self.schema()
        repository.publish("a/b/1.0.0/x", b"old").expect(201)
        store = schema["storage"]["blob_stores"]["primary"]
        store["root"], store["addressing"]["path_template"] = "files", "{digest:0:3}/{digest}"
        self.reload(repository, schema)
        repository.publish("a/b/2.0.0/x", b"new").expect(201)
        digits = sha256(b"new")[7:]
        self.assertEqual(self.stored(repository, "files/"), [f"files/{digits[:3]}/{digits}"])
        self.assertEqual(repository.fetch("a/b/1.0.0/x").expect(200).body, b"old")
        # Uploading an old blob again moves it, so that no copy is left without a locator.
        repository.publish("a/c/1.0.0/x", b"old").expect(201)
        self.assertEqual(self.stored(repository, "blobs/"), [])
        self.assertEqual(repository.fetch("a/b/1.0.0/x").expect(200).body, b"old")

    def test_g37_a_blob_that_changes_before_its_verification_aborts_the_request(self):
        steps = transaction(
            step("blob.put", store="primary", from_="{id}", out="digest", out_size="size"),
            put({"digest": "$digest"}),
            BODY,
            step("blob.verify_digest", digest="$digest", algo="sha256"),
        )
        items = self.items(route("PUT", "/checked/{group}/{id}", *steps, OK))
        paused = Paused(items, "/checked/g/text")
        self.addCleanup(bypass(self.store))
        self.store.s3().put_object(
            Bucket=BUCKET, Key=f"{items.name}/{blob_path(b'text')}", Body=b"test"
        )
        self.assert_error(paused.resume(), 422, "DIGEST_MISMATCH")
        items.get("/items/g/text").expect(404)
        items.ask("PUT", "/checked/g/text", {}).expect(200)

    def test_g30_an_aborted_transaction_leaves_only_a_collectable_blob(self):
        steps = [
            step("txn.begin", isolation="serializable"),
            step("blob.put", store="primary", from_="request.body", out="digest", out_size="size"),
            step("blob.verify_digest", digest="$digest", algo="sha256"),
            put({"digest": "$digest"}),
            upsert({"rank": 1}),
            step("emit.event", type="item.changed", payload={}),
            step("txn.abort"),
        ]
        schema = self.items_schema(route("PUT", "/aborted/{group}/{id}", *steps, OK))
        schema["gc"]["sweep"]["sweep_unreferenced_after_seconds"] = 0
        items = Repository(self.store, schema)
        items.ask("PUT", "/aborted/g/a", b"orphan").expect(200)
        self.assertEqual(
            (items.objects("meta/"), self.rows(items, "g"), items.events()), ({}, [], [])
        )
        self.assertEqual(self.stored(items, "blobs/"), [blob_path(b"orphan")])
        self.store.manage("POST", f"repositories/{items.name}/sweep", {"dryRun": False}).expect(200)
        self.assertEqual(self.stored(items, "blobs/"), [])


class Events(ItemsCase):
    def test_g45_g69_events_are_committed_with_their_change_and_bounded(self):
        emit = step("emit.event", type="item.changed", payload="$body")
        items = self.items(write_json("/logged/{group}/{id}", put("$body"), emit))
        items.ask("PUT", "/logged/g/a", {"n": 1}).expect(200)
        self.assert_error(
            items.ask("PUT", "/logged/g/a", {"n": "x" * (256 << 10)}), 413, "TOO_LARGE"
        )
        self.assertEqual(items.get("/items/g/a").json(), {"n": 1})
        items.publish("a/b/1.0.0/x").expect(201)
        items.publish("a/b/1.0.0/x").expect(409)
        first, second = items.events()
        self.assertEqual((first["sequence"], first["type"]), (1, "item.changed"))
        self.assertEqual((first["payload"], first["blobs"]), ({"n": 1}, []))
        age = datetime.datetime.now(datetime.UTC) - datetime.datetime.fromisoformat(first["time"])
        self.assertLess(abs(age.total_seconds()), 300)
        blob = {"store": "primary", "digest": sha256(b"content"), "size": 7}
        self.assertEqual((second["type"], second["blobs"]), ("artifact.published", [blob]))


class Rules(ItemsCase):
    def test_g55_mutable_tags(self):
        repository, schema = self.repository(), self.schema()
        for version in ("1.0.0", "2.0.0"):
            repository.publish(f"a/b/{version}/x").expect(201)
            repository.tag(f"a/b/{version}/x", "stable").expect(200)
        schema["features"]["mutable_tags"] = False
        self.reload(repository, schema)
        self.assert_error(repository.tag("a/b/1.0.0/x", "stable"), 409, "TAG_IMMUTABLE")
        repository.tag("a/b/2.0.0/x", "stable").expect(200)
        repository.tag("a/b/1.0.0/x", "old").expect(200)
        self.assertEqual(repository.get("/v1/a/b/tags/stable").json()["version"], "2.0.0")

    def test_g56_overwriting_needs_the_schema_and_the_repository(self):
        for flag, term in ((False, False), (False, True), (True, False), (True, True)):
            schema = self.schema()
            schema["features"]["allow_overwrite_artifacts"] = flag
            schema["gc"]["retention"]["immutable_after_publish"] = not flag
            repository = Repository(self.store, schema, replace=term)
            repository.publish("a/b/1.0.0/x", b"first").expect(201)
            self.assertEqual(repository.fetch("a/b/1.0.0/x").body, b"first")
            repository.publish("a/b/1.0.0/x", b"second").expect(201 if flag and term else 409)
            content = b"second" if flag and term else b"first"
            self.assertEqual(repository.fetch("a/b/1.0.0/x").body, content)
            versions = repository.get("/v1/a/b/versions").json()["versions"]
            self.assertEqual([it["blob_digest"] for it in versions], [sha256(content)])

    def test_the_rules_for_versions_apply_to_any_route(self):
        edit = step("kv.put", doc="artifact_meta", key=f"artifact/{ARTIFACT}", value="$body")
        schema = self.items_schema(write_json(f"/edit/{ARTIFACT}", edit))
        repository = Repository(self.store, schema)
        for version in ("1.0.0", "2.0.0"):
            repository.publish(f"a/b/{version}/x", version.encode()).expect(201)
        stored = repository.get("/v1/a/b/1.0.0/x/meta").json()

        def edited(path="1.0.0", **members):
            return repository.ask("PUT", f"/edit/a/b/{path}/x", {**stored, **members})

        self.assert_error(edited(description="new"), 409, "ALREADY_EXISTS")
        schema["gc"]["retention"]["immutable_after_publish"] = False
        self.reload(repository, schema)
        edited(description="new").expect(200)
        self.assert_error(edited(blob_digest=sha256(b"2.0.0")), 409, "ALREADY_EXISTS")
        self.assert_error(edited("3.0.0"), 400, "VALIDATION_ERROR", "does not match its key")
        missing = edited("3.0.0", version="3.0.0", blob_digest=sha256(b"never uploaded"))
        self.assert_error(missing, 409, "BLOB_NOT_FOUND")

    def test_prereleases_can_be_forbidden(self):
        schema = self.schema()
        schema["entities"]["versioning"]["allow_prerelease"] = False
        repository = Repository(self.store, schema)
        self.assert_error(
            repository.publish("a/b/1.0.0-beta/x"), 400, "VALIDATION_ERROR", "prerelease"
        )
        repository.publish("a/b/1.0.0+build-1/x").expect(201)

    def test_deleting_spares_tagged_versions_and_a_monotonic_latest(self):
        schema = self.schema()
        schema["entities"]["versioning"]["latest_policy"]["monotonic"] = True
        repository = Repository(self.store, schema)
        for artifact in ("1.0.0/x", "2.0.0/x", "2.0.0/y", "3.0.0-rc/x"):
            repository.publish(f"a/b/{artifact}").expect(201)
        repository.tag("a/b/1.0.0/x", "stable").expect(200)
        self.assertIn(b"stable", self.delete_artifact(repository, "a/b/1.0.0/x").expect(409).body)
        for artifact in ("3.0.0-rc/x", "2.0.0/x"):
            self.delete_artifact(repository, f"a/b/{artifact}").expect(204)
        self.assertIn(
            b"monotonic", self.delete_artifact(repository, "a/b/2.0.0/y").expect(409).body
        )
        self.assertEqual(repository.get("/v1/a/b/latest").json()["variant"], "y")

    def test_versions_are_ordered_without_an_index(self):
        schema = self.schema()
        del schema["packages"]["versions"]["index"]
        repository = Repository(self.store, schema)
        for version in ("9.0.0", "11.0.0-rc", "10.0.0"):
            repository.publish(f"a/b/{version}/x").expect(201)
        repository.publish("a/bc/12.0.0/x").expect(201)
        shown = self.store.manage(
            "GET", f"repositories/{repository.name}/artifacts?name=a%2Fb"
        ).json()
        self.assertEqual(
            [it["version"] for it in shown["artifacts"]], ["11.0.0-rc", "10.0.0", "9.0.0"]
        )
        self.assertEqual(shown["latest"], "10.0.0")

    def test_a_package_disappears_with_its_last_version(self):
        repository = self.repository()
        for artifact in ("a/b/1.0.0/x", "a/b/2.0.0/x", "a/bc/1.0.0/x"):
            repository.publish(artifact).expect(201)
        for version, left in (("2.0.0", ["b", "bc"]), ("1.0.0", ["bc"])):
            repository.fetch(f"a/b/{version}/x").expect(200)
            self.delete_artifact(repository, f"a/b/{version}/x").expect(204)
            repository.fetch(f"a/b/{version}/x").expect(404)
            listed = repository.get("/v1/packages").json()["packages"]
            self.assertEqual([it["name"] for it in listed], left)
            summaries = [f".coffer/names/a/{name}" for name in left]
            self.assertEqual(self.stored(repository, ".coffer/names/"), summaries)
        self.assertEqual(len(self.stored(repository, ".coffer/declarative/indexes/")), 2)


class SchemaChanges(ItemsCase):
    def test_a_change_that_would_hide_data_is_rejected(self):
        changes = {
            "document type": lambda it: it["storage"]["kv_stores"]["meta"].update(root="moved"),
            "index ranked": lambda it: it["indexes"]["ranked"]["keys"][0].update(sort=["rank:asc"]),
            "event log": lambda it: it["replication"]["log"].update(key_prefix="log/"),
        }
        empty, filled = self.items(), self.items()
        filled.ask("PUT", "/rows/g/a", {"rank": 1}).expect(200)
        filled.publish("a/b/1.0.0/x").expect(201)
        for words, change in changes.items():
            schema = self.items_schema()
            change(schema)
            self.reload(empty, schema)
            self.assertIn(words, json.dumps(filled.load(schema).expect(409).json()))
        filled.fetch("a/b/1.0.0/x").expect(200)

    def test_a_transaction_does_not_commit_under_another_schema(self):
        items = self.items(route("PUT", "/late/{group}/{id}", *transaction(put({}), BODY), OK))
        paused = Paused(items, "/late/g/a")
        self.reload(items, self.items_schema())
        self.assert_error(paused.resume(), 409, "SCHEMA_CHANGED")
        items.get("/items/g/a").expect(404)


if __name__ == "__main__":
    unittest.main()
