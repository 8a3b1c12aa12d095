"""Isolation levels under concurrent writers, and durability across `kill -9`."""

import collections
import contextlib
import hashlib
import http.client
import itertools
import random
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from declarative import respond, route, sha256, step, transaction
from declarative_items import (
    BODY,
    KEY,
    LEVELS,
    OK,
    ItemsCase,
    Paused,
    compact,
    get,
    put,
    query,
    upsert,
)
from store import until

WRITERS = 50


def together(work, count=WRITERS):
    """The results of `work(0)`, `work(1)` and so on, all started at the same moment."""
    start = threading.Barrier(count)

    def run(number):
        start.wait()
        return work(number)

    with ThreadPoolExecutor(count) as pool:
        return list(pool.map(run, range(count)))


def at_each_level(path, *steps, result=OK):
    return [
        route("PUT", f"/{level}{path}", *transaction(*steps, isolation=level), result)
        for level in LEVELS
    ]


class Interleavings(ItemsCase):
    """One transaction waits for its body, while the test commits another."""

    def test_g28_a_nested_begin_is_an_error(self):
        begin = step("txn.begin", isolation="serializable", when={"equals": ["{id}", "nested"]})
        items = self.items(route("PUT", "/twice/{group}/{id}", *transaction(put({}), begin), OK))
        items.ask("PUT", "/twice/g/nested").expect(422)
        items.get("/items/g/nested").expect(404)
        items.ask("PUT", "/twice/g/plain").expect(200)

    def test_g29_writes_are_visible_only_after_the_commit(self):
        steps = put({"n": 1}), upsert({"rank": 1}), get("own"), BODY
        items = self.items(*at_each_level("/{group}/{id}", *steps, result=respond("$own")))
        for level in LEVELS:
            paused = Paused(items, f"/{level}/{level}/a")
            items.get(f"/items/{level}/a").expect(404)
            self.assertEqual(self.rows(items, level), [])
            self.assertEqual(paused.resume().expect(200).json(), {"n": 1})
            items.get(f"/items/{level}/a").expect(200)
            self.assertEqual(self.rows(items, level), [{"rank": 1}])

    def test_g28_only_read_committed_reads_two_values_of_one_key(self):
        steps = get("first"), BODY, get("second"), put({}, key="item/{group}/result")
        result = respond(["$first.n", "$second.n"])
        items = self.items(*at_each_level("/{group}/{id}", *steps, result=result))
        for level, expected in zip(LEVELS, ([2, 2], [2, 2], [1, 2]), strict=True):
            items.ask("PUT", "/items/g/a", {"n": 1}).expect(200)
            paused = Paused(items, f"/{level}/g/a")
            items.ask("PUT", "/items/g/a", {"n": 2}).expect(200)
            self.assertEqual(paused.resume().expect(200).json(), expected, level)

    def test_g28_only_serializable_notices_a_new_row(self):
        steps = query(), BODY, put({"rows": "$rows"})
        items = self.items(*at_each_level("/{group}/{id}", *steps))
        for level, expected in zip(LEVELS, ([{"rank": 1}], [], []), strict=True):
            paused = Paused(items, f"/{level}/{level}/a")
            items.ask("PUT", f"/rows/{level}/b", {"rank": 1}).expect(200)
            paused.resume().expect(200)
            self.assertEqual(items.get(f"/items/{level}/a").json(), {"rows": expected}, level)

    def test_g28_a_transaction_that_only_reads_is_validated_too(self):
        steps = get("a", "item/g/a"), BODY, get("b", "item/g/b")
        items = self.items(*at_each_level("/pair", *steps, result=respond(["$a.n", "$b.n"])))
        for name in "ab":
            items.ask("PUT", f"/items/g/{name}", {"n": 1}).expect(200)
        paused = Paused(items, "/serializable/pair")
        for name in "ab":
            items.ask("PUT", f"/items/g/{name}", {"n": 2}).expect(200)
        self.assertEqual(paused.resume().expect(200).json(), [2, 2])

    def test_g33_cas_put_is_atomic_at_every_level(self):
        create = step("kv.cas_put", doc="item", key=KEY, if_absent=True, value={"by": "slow"})
        items = self.items(*at_each_level("/{group}/{id}", create, BODY))
        for level in LEVELS:
            paused = Paused(items, f"/{level}/g/{level}")
            items.ask("PUT", f"/create/g/{level}", {"by": "fast"}).expect(200)
            self.assert_error(paused.resume(), 409, "ALREADY_EXISTS")
            self.assertEqual(items.get(f"/items/g/{level}").json(), {"by": "fast"})


class ManyWriters(ItemsCase):
    def test_g49_one_of_50_publishers_wins(self):
        repository = self.repository()
        responses = together(lambda number: repository.publish("a/b/1.0.0/x", b"%d" % number))
        statuses = [it.status for it in responses]
        self.assertEqual(collections.Counter(statuses), {201: 1, 409: WRITERS - 1})
        for response in responses:
            if response.status == 409:
                self.assert_error(response, 409, "ALREADY_EXISTS")
        self.assertEqual(repository.fetch("a/b/1.0.0/x").body, b"%d" % statuses.index(201))
        self.assertEqual(len(repository.events()), 1)

    def test_50_writers_at_each_level_agree_with_a_model(self):
        """Each reads a key and the index, and writes another key and its row. The log has the order."""
        value = {"id": "{id}", "rank": "$body.rank"}
        payload = {"source": "$body.source", "read": "$item", "rows": "$rows", "wrote": value}
        steps = [get(key="item/{group}/${body.source}"), query(), put(value), upsert(value)]
        steps.append(step("emit.event", type="item.changed", payload=payload))
        for level in LEVELS:
            pipeline = BODY, *transaction(*steps, isolation=level), OK
            items = self.items(route("PUT", "/step/{group}/{id}", *pipeline))

            def write(number, items=items):
                choose = random.Random(number).choice
                for rank in (number, WRITERS + number):
                    body = {"source": choose("abcd"), "rank": rank}
                    items.ask("PUT", f"/step/g/{choose('abcd')}", body).expect(200)

            together(write)
            with self.subTest(level):
                self.replay(items, level)

    def replay(self, items, level):
        model, committed = {}, [None]

        def ranked():
            return sorted(model.values(), key=lambda row: -row["rank"])

        payloads = [event["payload"] for event in items.events()]
        for payload in payloads:
            for value in [payload["read"], *payload["rows"]]:
                self.assertIn(value, committed)
            if level != "read_committed":
                self.assertEqual(payload["read"], model.get(payload["source"]))
            if level == "serializable":
                self.assertEqual(payload["rows"], ranked())
            model[payload["wrote"]["id"]] = payload["wrote"]
            committed.append(payload["wrote"])
        self.assertEqual(sorted(it["wrote"]["rank"] for it in payloads), list(range(2 * WRITERS)))
        self.assertEqual({name: items.get(f"/items/g/{name}").json() for name in model}, model)
        self.assertEqual(self.rows(items, "g"), ranked())

    def test_a_version_is_never_deleted_under_a_new_tag(self):
        repository = self.repository()
        artifacts = [f"a/b/1.0.{number}/x" for number in range(WRITERS // 2)]
        for artifact in artifacts:
            repository.publish(artifact).expect(201)

        def tag_or_delete(number):
            artifact = artifacts[number // 2]
            if number % 2:
                return self.delete_artifact(repository, artifact).status
            return repository.tag(artifact, f"t{number}").status

        statuses = together(tag_or_delete)
        for artifact, *outcome in zip(artifacts, statuses[::2], statuses[1::2], strict=True):
            outcome.append(repository.fetch(artifact).status)
            self.assertIn(outcome, ([200, 409, 200], [404, 204, 404]))


class Crashes(ItemsCase):
    def test_g63_g64_g69_kill_9_loses_nothing_acknowledged(self):
        repository, numbers = self.repository(), itertools.count()
        published, tagged, log = [], [], []

        def work():
            with contextlib.suppress(OSError, http.client.HTTPException):
                for number in itertools.islice(numbers, 200):
                    version = f"1.0.{number}"
                    repository.publish(f"a/b/{version}/x", version.encode()).expect(201)
                    published.append(version)
                    repository.tag(f"a/b/{version}/x", f"v{version}").expect(200)
                    tagged.append(version)

        for _ in range(3):
            goal = len(tagged) + 15
            with ThreadPoolExecutor(8) as pool:
                workers = [pool.submit(work) for _ in range(8)]
                until("enough was tagged", lambda goal=goal: len(tagged) >= goal)
                self.store.kill()
            for worker in workers:
                worker.result()
            self.store.start()
            earlier, log = log, repository.events()
            self.assertEqual(log[: len(earlier)], earlier)
            self.check_chain(log)
            self.check_contents(repository, log, published, tagged)

    def check_chain(self, log):
        previous = ""
        for sequence, event in enumerate(log, 1):
            self.assertEqual((event["sequence"], event["previous"]), (sequence, previous))
            previous = hashlib.sha256(compact(event)).hexdigest()

    def check_contents(self, repository, log, published, tagged):
        """Documents, rows and events describe the same commits, and all acknowledged ones."""

        def listed(name):
            pages = repository.pages(f"/v1/a/b/{name}")
            return [row["version"] for page in pages for row in page[name]]

        def logged(kind, member):
            return [it["payload"][member] for it in log if it["type"] == kind]

        versions, tags = listed("versions"), listed("tags")
        self.assertCountEqual(versions, logged("artifact.published", "version"))
        self.assertCountEqual(tags, logged("tag.updated", "target_version"))
        self.assertEqual(len(repository.objects("meta/artifact_meta/")), len(versions))
        self.assertEqual(len(repository.objects("meta/tag_map/")), len(tags))
        self.assertLessEqual(set(published), set(versions))
        self.assertLessEqual(set(tagged), set(tags))
        for version in versions:
            self.assertEqual(
                repository.fetch(f"a/b/{version}/x").expect(200).body, version.encode()
            )
        highest = max(versions, key=lambda it: int(it.rsplit(".", 1)[1]))
        latest = repository.get("/v1/a/b/latest").json()
        self.assertEqual(
            (latest["version"], latest["blob_digest"]), (highest, sha256(highest.encode()))
        )


if __name__ == "__main__":
    unittest.main()
