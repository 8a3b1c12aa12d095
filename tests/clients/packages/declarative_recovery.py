"""Declarative repositories after damage, restores and a wrong clock (declarative-recovery.md)."""

import glob
import json
import re
import time
import unittest

from declarative import DeclarativeCase, Repository, sha256
from replicas import (
    ReplicaCase,
    catch_up,
    contents,
    delete,
    digests,
    error_with,
    follow,
    path_of,
    sweep,
    versions,
)
from repositories import bypass
from store import BUCKET, until

EVERY_SECOND = "FREQ=MINUTELY;BYSECOND=" + ",".join(map(str, range(60)))
HEAD = ".coffer/declarative/head"
SWEEP_RECORD = ".coffer/declarative/upkeep/sweep"


def publish(repository, *numbers):
    for number in numbers:
        content = f"{repository.name} {number}".encode()
        repository.publish(f"acme/tool/{number}/any", content).expect(201)


def sweep_time(repository, which):
    """The time of the `Last` or `Next` sweep as `YYYYMMDDhhmmss`; empty if there is none."""
    described = repository.store.manage("GET", path_of(repository, "description")).expect(200)
    [table] = [it for it in described.json()["status"] if it["title"] == "Sweeps"]
    return re.sub(r"\D", "", dict(table["rows"])[f"{which} sweep"])[:14]


class Objects(DeclarativeCase):
    """Reaches the objects of repositories through S3, as an operator does for a repair."""

    def allow_bypass(self):
        self.addCleanup(bypass(self.store))
        return self.store.s3()

    def read(self, repository, path):
        key = f"{repository.name}/{path}"
        return self.store.s3().get_object(Bucket=BUCKET, Key=key)["Body"].read()

    def restored(self, repository):
        """Restores a repository from the store's backup and takes it over."""
        copy = Repository.__new__(Repository)
        copy.store, copy.name = self.store, f"{repository.name}-before"
        copy.base = f"/r/{copy.name}"
        place = ["--prefix", f"{repository.name}/"]
        self.store.coffer("restore", self.target, "--bucket", BUCKET, *place, "--as", copy.name)
        place += ["--bucket", copy.name, "--take-over"]
        self.store.registry("create", copy.name, "--format", "declarative", *place)
        return copy

    def back_up(self):
        self.target = f"{self.store.folder}/backup"
        self.store.coffer("backup", "create", self.target)


class Damage(Objects):
    """One repository for each kind of object, all damaged during one stop of the server."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.store.announced += ["damaged"]
        cls.damaged, cls.originals, s3 = {}, {}, cls.store.s3()
        for kind in ("schema", "head", "locator", "event", "record"):
            repository = cls.damaged[kind] = Repository(cls.store, {**cls.default, "comment": kind})
            publish(repository, "1.0.0", "2.0.0")
            digest = sha256(f"{repository.name} 1.0.0".encode()).removeprefix("sha256:")
            path = {
                "schema": ".coffer/schema",
                "head": HEAD,
                "locator": f".coffer/declarative/blobs/primary/{digest}",
                "event": f"meta/events/{1:020}",
                "record": SWEEP_RECORD,
            }[kind]
            if kind == "record":
                sweep(repository)
            key = f"{repository.name}/{path}"
            cls.originals[kind] = key, s3.get_object(Bucket=BUCKET, Key=key)["Body"].read()
        cls.store.stop()
        for _, content in cls.originals.values():
            cls.flip_byte(content)
        cls.store.start()

    @classmethod
    def flip_byte(cls, content):
        found = 0
        for name in glob.glob(f"{cls.store.drives[0]}/seg/*.seg"):
            with open(name, "r+b") as file:
                position = file.read(4 << 20).find(content[-200:])
                if position >= 0:
                    file.seek(position)
                    file.write(bytes([content[-200:][0] ^ 1]))
                    found += 1
        assert found, content

    def assert_repaired(self, repository):
        self.store.registry("verify", repository.name)
        publish(repository, "3.0.0")
        delete(repository, "acme/tool/1.0.0/any")
        self.assertEqual(versions(repository, "acme/tool"), ["3.0.0/any", "2.0.0/any"])
        self.store.registry("verify", repository.name)

    def test_a_damaged_schema_is_replaced_by_loading_one(self):
        repository = self.damaged["schema"]
        response = repository.fetch("acme/tool/1.0.0/any")
        self.assert_error(response, 500, "SCHEMA_UNUSABLE", "schema load")
        repository.load(self.default).expect(200)
        self.assert_repaired(repository)

    def test_reindex_rebuilds_a_damaged_head_and_continues_the_log(self):
        repository = self.damaged["head"]
        self.assertIn("registry reindex", self.store.registry("verify", repository.name, code=3))
        self.store.registry("reindex", repository.name)
        self.assert_repaired(repository)
        follower = self.repository(allowPrivateUpstream=True)
        self.addCleanup(self.store.manage, "DELETE", path_of(follower, "follow"))
        follow(follower, repository)
        catch_up(follower, repository)
        self.assertEqual(contents(follower), contents(repository))

    def test_reindex_rebuilds_a_damaged_locator(self):
        repository = self.damaged["locator"]
        self.assertIn("registry reindex", self.store.registry("verify", repository.name, code=3))
        self.store.registry("reindex", repository.name)
        self.assert_repaired(repository)

    def test_verify_names_a_damaged_event_which_can_be_copied_back(self):
        repository, (key, content) = self.damaged["event"], self.originals["event"]
        found = self.store.registry("verify", repository.name, code=3)
        self.assertIn(key.partition("/")[2], found)
        self.allow_bypass().put_object(Bucket=BUCKET, Key=key, Body=content)
        self.assert_repaired(repository)

    def test_a_damaged_report_does_not_stop_the_schedule(self):
        repository = self.damaged["record"]
        self.assertTrue(sweep_time(repository, "Next"))

    def test_verify_finds_missing_and_altered_parts_of_the_log(self):
        repository = self.repository()
        publish(repository, "1.0.0", "2.0.0", "3.0.0")
        s3 = self.allow_bypass()
        for path in (f"meta/events/{1:020}", f"meta/events/{3:020}", HEAD):
            key, content = f"{repository.name}/{path}", self.read(repository, path)
            s3.delete_object(Bucket=BUCKET, Key=key)
            self.assertIn("missing", self.store.registry("verify", repository.name, code=3), path)
            if path != HEAD:
                s3.put_object(Bucket=BUCKET, Key=key, Body=content.replace(b"acme", b"emca"))
                self.assertIn("chain", self.store.registry("verify", repository.name, code=3))
                s3.put_object(Bucket=BUCKET, Key=key, Body=content)
        self.store.registry("reindex", repository.name)
        publish(repository, "4.0.0")
        self.assertEqual([event["sequence"] for event in repository.events()], [1, 2, 3, 4])
        self.store.registry("verify", repository.name)


class Recovery(Objects):
    with_gc = ReplicaCase.with_gc  # Without its second store.

    def test_a_restored_repository_does_not_run_the_sweeps_that_it_has_missed(self):
        # One occurrence a day: the one in two seconds.
        due = int(time.time()) + 2
        rrule = time.strftime("FREQ=DAILY;BYHOUR=%H;BYMINUTE=%M;BYSECOND=%S", time.gmtime(due))
        repository = Repository(self.store, self.with_gc(keep=1, rrule=rrule))
        publish(repository, "1.0.0", "2.0.0")
        self.back_up()
        until("the sweep is overdue", lambda: time.time() > due + 1)
        began = time.strftime("%Y%m%d%H%M%S", time.gmtime())
        copy = self.restored(repository)
        self.assertGreater(sweep_time(copy, "Next"), began)
        self.assertLess(sweep_time(copy, "Last"), began)

    def test_a_sweep_that_is_dated_in_the_future_does_not_postpone_the_next(self):
        repository = Repository(self.store, self.with_gc())
        publish(repository, "1.0.0", "2.0.0")
        sweep(repository)
        record = json.loads(self.read(repository, SWEEP_RECORD))
        record["report"]["time"] += 3650 * 86_400_000
        key = f"{repository.name}/{SWEEP_RECORD}"
        self.allow_bypass().put_object(Bucket=BUCKET, Key=key, Body=json.dumps(record))
        repository.load(self.with_gc(keep=1, rrule=EVERY_SECOND)).expect(200)
        self.addCleanup(repository.load, self.default)
        until("it is swept", lambda: versions(repository, "acme/tool") == ["2.0.0/any"])

    def test_purge_deletes_unreferenced_blobs_within_their_grace_period(self):
        repository = Repository(self.store, self.with_gc(keep=1, grace=3600))
        publish(repository, "1.0.0", "2.0.0", "3.0.0")
        delete(repository, "acme/tool/2.0.0/any")
        self.store.registry("purge", repository.name, "--yes")
        kept = {sha256(f"{repository.name} {it}".encode()) for it in ("1.0.0", "3.0.0")}
        self.assertEqual(digests(repository), kept)
        self.assertEqual(len(repository.objects("blobs/")), 2)
        self.assertEqual(versions(repository, "acme/tool"), ["3.0.0/any", "1.0.0/any"])

    def test_purge_deletes_nothing_if_the_schema_does_not_mark_blobs(self):
        schema = self.schema()
        del schema["gc"]
        schema["features"].pop("gc_enabled", None)
        repository = Repository(self.store, schema)
        publish(repository, "1.0.0")
        said = self.store.registry("purge", repository.name, "--yes", code=None)
        self.assertIn("garbage collection", said)
        repository.fetch("acme/tool/1.0.0/any").expect(200)

    def test_a_source_with_as_many_but_other_events_is_noticed_and_can_be_reconciled(self):
        source, follower = self.repository(), self.repository(allowPrivateUpstream=True)
        self.addCleanup(self.store.manage, "DELETE", path_of(follower, "follow"))
        publish(source, "1.0.0", "2.0.0")
        self.back_up()
        source.tag("acme/tool/2.0.0/any", "stable").expect(200)
        delete(source, "acme/tool/1.0.0/any")
        follow(follower, source)
        catch_up(follower, source)

        # The follower must not see the restored source before it has as many events as before.
        fork = self.restored(source)
        publish(fork, "3.0.0", "4.0.0")
        self.store.registry("delete", source.name, "--objects", "delete")
        self.store.registry("delete", fork.name, "--objects", "keep")
        place = ["--bucket", fork.name, "--prefix", f"{source.name}/", "--take-over"]
        self.store.registry("create", source.name, "--format", "declarative", *place)
        error_with(follower, "history differs")

        archive = f"{self.store.folder}/lost.tar"
        self.store.registry("events", "export", follower.name, archive)
        self.store.registry("events", "import", source.name, archive)
        follow(follower, source)
        until("it has arrived", lambda: follower.fetch("acme/tool/4.0.0/any").status == 200)
        self.assertEqual(versions(source, "acme/tool"), ["4.0.0/any", "3.0.0/any", "2.0.0/any"])
        self.assertEqual(contents(follower), contents(source))


if __name__ == "__main__":
    unittest.main()
