"""`kill -9` during sweeps and replication, a restored source, and lists of several pages."""

import contextlib
import http.client
import shutil
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from archives import pattern
from declarative import Repository, sha256
from replicas import (
    ReplicaCase,
    batch_of,
    catch_up,
    contents,
    digests,
    error_with,
    follow,
    status,
    sweep,
    versions,
)
from store import until

VERSIONS = 300
# Within the log, just above that, and several blocks.
SIZES = [40, 40, 5_000, 70_000, 40, 200_000]


def fill(repository, count=VERSIONS):
    """Publishes versions and tags every 50th. Returns the bytes of each `VERSION/VARIANT`."""
    published = {f"1.{it}.0/any": pattern(str(it), SIZES[it % len(SIZES)]) for it in range(count)}

    def publish(version):
        repository.publish(f"acme/tool/{version}", published[version]).expect(201)

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(publish, published))
    for minor in range(0, count, 50):
        repository.tag(f"acme/tool/1.{minor}.0/any", f"tag-{minor}").expect(200)
    return published


def last_event(repository):
    return batch_of(repository, f"after={1 << 60}")["head"]


class Kills(ReplicaCase):
    def assert_downloads(self, repository, published):
        listed = versions(repository, "acme/tool")
        for version in listed:
            body = repository.fetch(f"acme/tool/{version}").expect(200).body
            self.assertEqual(sha256(body), sha256(published[version]), version)
        return listed

    def kill_during_sweep(self, repository, has_progressed):
        with ThreadPoolExecutor(1) as pool:
            running = pool.submit(sweep, repository)
            try:
                until("the sweep has progressed", has_progressed)
            finally:
                self.store.kill()
            with contextlib.suppress(OSError, http.client.HTTPException):
                running.result()
        self.store.start()

    def test_g67_a_killed_sweep_loses_nothing_and_the_next_one_completes_it(self):
        repository = self.source(self.with_gc(keep=10))
        published = fill(repository)
        minors = [*range(VERSIONS - 1, VERSIONS - 11, -1), *range(VERSIONS - 50, -1, -50)]
        kept = [f"1.{minor}.0/any" for minor in minors]
        first = last_event(repository)
        for deleted in (1, 60, 150):
            self.kill_during_sweep(repository, lambda n=deleted: last_event(repository) >= first + n)
            listed = self.assert_downloads(repository, published)
            self.assertLessEqual(set(kept), set(listed))
            self.assertEqual(last_event(repository) - first, VERSIONS - len(listed))
            if deleted == 1:
                self.assertGreater(len(listed), len(kept), "the sweep was not interrupted")

        # Blobs are deleted in the order of their digests.
        doomed = min(sha256(content) for it, content in published.items() if it not in kept)
        path = f"/-/blobs/primary/{doomed}"
        self.kill_during_sweep(repository, lambda: repository.ask("HEAD", path).status == 404)
        self.assertEqual(self.assert_downloads(repository, published), kept)
        sweep(repository)
        expected = {sha256(published[version]) for version in kept}
        self.assertEqual(digests(repository), expected)
        self.assertEqual(len(repository.objects("blobs/")), len(expected))
        self.store.registry("verify", repository.name)
        self.store.check()

    def test_g70_a_follower_converges_although_both_servers_are_killed(self):
        source, follower = self.source(), self.replica()
        published = fill(source)
        follow(follower, source)
        for victim, progress in [(self.other, 1), (self.store, 60), (self.other, 150)]:
            until("the follower has progressed", lambda n=progress: last_event(follower) >= n)
            acknowledged = last_event(follower)
            victim.kill()
            victim.start()
            self.assertGreaterEqual(last_event(follower), acknowledged)
        self.assert_downloads(follower, published)
        catch_up(follower, source)
        self.assertEqual(contents(follower), contents(source))
        self.assertEqual(follower.events(), source.events())
        self.other.registry("verify", follower.name)
        self.other.check()

    def test_a_source_that_was_restored_is_noticed_and_can_be_followed_again(self):
        source, follower = self.source(), self.replica()
        source.publish("acme/tool/1.0.0/any").expect(201)
        drive, copy = self.store.drives[0], f"{self.store.folder}/copy"
        self.store.stop()
        shutil.copytree(drive, copy)
        self.store.start()
        source.publish("acme/tool/2.0.0/any").expect(201)
        follow(follower, source)
        catch_up(follower, source)

        self.store.stop()
        shutil.rmtree(drive)
        shutil.move(copy, drive)
        self.store.start()
        error_with(follower, "history differs")
        source.publish("acme/tool/3.0.0/any").expect(201)
        follow(follower, source)
        until("it has arrived", lambda: follower.fetch("acme/tool/3.0.0/any").status == 200)
        self.assertEqual(versions(follower, "acme/tool"), ["3.0.0/any", "2.0.0/any", "1.0.0/any"])
        self.assertFalse(status(follower).get("error"))

    def test_g67_a_sweep_that_was_missed_runs_after_the_start(self):
        repository = self.source(self.with_gc())
        for version in ("1.0.0", "2.0.0"):
            repository.publish(f"acme/tool/{version}/any").expect(201)
        due = int(time.time()) + 5
        at = time.gmtime(due)
        rule = f"FREQ=DAILY;BYHOUR={at.tm_hour};BYMINUTE={at.tm_min};BYSECOND={at.tm_sec}"
        repository.load(self.with_gc(keep=1, rrule=rule)).expect(200)
        self.store.stop()
        until("the sweep is overdue", lambda: time.time() > due + 1)
        self.store.start()
        until("it has run", lambda: versions(repository, "acme/tool") == ["2.0.0/any"])

    def test_following_ends_with_unfollow_and_with_the_repository(self):
        source = self.source()
        source.publish("acme/tool/1.0.0/any").expect(201)
        stopped, deleted, witness = followers = [self.replica() for _ in range(3)]
        for follower in followers:
            follow(follower, source)
            catch_up(follower, source)
        self.other.registry("unfollow", stopped.name)
        self.other.registry("delete", deleted.name, "--objects", "delete")
        recreated = Repository(self.other, name=deleted.name, allowPrivateUpstream=True)
        # The others would have polled between the witness's two polls.
        for version in ("2.0.0", "3.0.0"):
            source.publish(f"acme/tool/{version}/any").expect(201)
            catch_up(witness, source)
        self.assertEqual(versions(stopped, "acme/tool"), ["1.0.0/any"])
        self.assertEqual(contents(recreated), {})
        follow(recreated, source)
        catch_up(recreated, source)
        self.assertEqual(contents(recreated), contents(source))

    def test_g68_the_variants_of_a_version_count_once_across_pages(self):
        repository = self.source(self.with_gc(keep=2))
        names = [f"{major}.0.0/v{it:03}" for major in (3, 2, 1) for it in range(150)]
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda it: repository.publish(f"acme/tool/{it}").expect(201), names))
        report = sweep(repository)
        self.assertEqual((report["versions"], report["blobs"]), (150, 0))
        self.assertEqual(versions(repository, "acme/tool"), names[:300])


if __name__ == "__main__":
    unittest.main()
