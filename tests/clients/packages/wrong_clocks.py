"""Timers under a clock that is years off, at a write, at a sweep or at a restore.

Only the server's clock is changed, by libfaketime. The lifecycle job has tests in the engine.
"""

import datetime
import glob
import json
import os
import re
import shutil
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import declarative
from archives import digest
from botocore.auth import AUTH_TYPE_MAPS, S3SigV4Auth
from botocore.exceptions import ClientError
from formats import Files, Oci
from replicas import delete, digests, sweep
from store import COFFER, ROOT, Request, Store, Wire, run, until

FAKETIME = next(iter(glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")), None)
DAY = 86_400
YEARS = 3650 * DAY


class ShiftedStore(Store):
    """A store whose clock is off by `offset` seconds, as is that of its clients."""

    def __init__(self, case, settings="", offset=0):
        self.clock = Path(case.enterContext(tempfile.TemporaryDirectory()), "offset")
        self.set_clock(offset)
        case.enterContext(mock.patch("botocore.auth.get_current_datetime", self.now))
        # The native signer reads a clock of its own.
        case.enterContext(mock.patch.dict(AUTH_TYPE_MAPS, s3v4=S3SigV4Auth))
        environment = {
            "LD_PRELOAD": FAKETIME,
            "FAKETIME_TIMESTAMP_FILE": str(self.clock),
            "FAKETIME_NO_CACHE": "1",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1",
            "FAKETIME_FORCE_MONOTONIC_FIX": "0",
            "NO_FAKE_STAT": "1",
        }
        super().__init__(settings, environment=environment)
        self.announced.append("the clock")
        case.addCleanup(self.remove)
        case.addCleanup(self.check_log)

    def set_clock(self, offset):
        self.offset = offset
        self.clock.with_suffix(".new").write_text(f"{offset:+d}")
        os.replace(self.clock.with_suffix(".new"), self.clock)

    def restart(self, offset):
        self.stop()
        self.set_clock(offset)
        self.start()

    def now(self):
        return datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=self.offset)

    def coffer(self, *arguments, **options):
        environment = self.environment | {
            "COFFER_ENDPOINT": f"http://127.0.0.1:{self.management}",
            "COFFER_ACCESS_KEY": ROOT.access,
            "COFFER_SECRET_KEY": ROOT.secret,
        }
        return run([COFFER, *arguments], self.folder, environment, **options)

    def console(self, method, path, body=b"", cookie=None):
        request = Request(method, path, body, {"x-coffer-console": "1", "Cookie": cookie})
        return Wire(self.management, request).send(body).answer()


def notes(repository):
    return len(repository.store.objects(f"{repository.name}/.coffer/due/"))


@unittest.skipUnless(FAKETIME, "needs libfaketime")
class WrongClocks(unittest.TestCase):
    def test_deleted_versions_stay_restorable(self):
        store = ShiftedStore(self, '[packages]\nkeep_unused = "1 s"\n', -YEARS)
        repositories = [Files(store), Oci(store)]
        for repository in repositories:
            repository.published("tool", "1.0.0")
            store.registry("unpublish", repository.name, "tool", "1.0.0")
        for offset in (0, YEARS):
            store.restart(offset)
            # An unused layer shows that a round has run.
            store.send(repositories[1].blob_upload("tool", b"unused")).expect(201)
            layer = repositories[1].blob("tool", digest(b"unused"))
            until("it is collected", lambda at=layer: store.ask("GET", at).status == 404)
        for repository in repositories:
            store.registry("restore", repository.name, "tool", "1.0.0")
            repository.read("tool", "1.0.0").expect(200)

    def test_clean_up_counts_only_days_that_have_passed(self):
        store = ShiftedStore(self)
        images = Oci(store)
        old, pulled, _ = (digest(images.published("tool", "main", seed)) for seed in range(3))
        for tag in ("2.0-rc1", "1.0", "1.1", "1.2"):
            images.published("tool", tag)

        def selected(**rules):
            path = f"repositories/{images.name}/cleanup"
            report = store.manage("POST", path, {"rules": rules}).expect(200).json()
            return sorted(it["version"] for it in report["listed"])

        # Time really passes when the monotonic clock moves too.
        store.environment["FAKETIME_DONT_FAKE_MONOTONIC"] = "0"
        store.restart(0)
        store.set_clock(5 * DAY)
        for reference in (pulled, "1.1", "main"):
            store.ask("HEAD", images.download("tool", reference)).expect(200)
        images.published("tool", "main", seed=9)
        self.assertEqual(selected(untaggedDays=3), [old])
        self.assertEqual(selected(prereleaseDays=3), ["2.0-rc1"])
        self.assertEqual(selected(unreadDays=3), ["1.0", "2.0-rc1"])
        for is_on in (False, True):
            change = {"settings": {"statistics": is_on}}
            store.manage("PUT", f"repositories/{images.name}", change).expect(200)
        self.assertEqual(selected(unreadDays=3), [])
        store.kill()
        store.environment["FAKETIME_DONT_FAKE_MONOTONIC"] = "1"
        store.set_clock(YEARS)
        store.start()
        self.assertEqual(selected(unreadDays=30, prereleaseDays=30, untaggedDays=30), [])

    def test_a_push_survives_jumps_while_the_server_runs(self):
        store = ShiftedStore(self, '[packages]\nkeep_deleted = "1 s"\n')
        images, files = Oci(store), Files(store)
        store.set_clock(-YEARS)
        store.send(images.blob_upload("app", b"layer")).expect(201)
        location = images.location(store.send(images.chunk(images.begin("app"), 0, b"part")))
        for offset in (0, YEARS, 0):
            store.set_clock(offset)
            files.published("tool", f"{offset}.{store.now().microsecond}")
            store.registry("unpublish", files.name, "tool", files.versions("tool")[0])
            until("a round has run", lambda: notes(files) == 0)
        store.ask("GET", images.blob("app", digest(b"layer"))).expect(200)
        store.send(images.completion(location, digest(b"part"))).expect(201)

    def test_what_was_deleted_under_a_fast_clock_is_removed_on_time(self):
        store = ShiftedStore(self, '[packages]\nkeep_deleted = "3 s"\nkeep_unused = "3 s"\n')
        files, images = Files(store), Oci(store)
        files.published("tool", "1.0.0")
        store.set_clock(YEARS)
        manifest = images.download("tool", digest(images.published("tool", "1.0.0")))
        store.ask("DELETE", manifest).expect(202)
        store.registry("unpublish", files.name, "tool", "1.0.0")
        store.set_clock(0)
        until("all is removed", lambda: notes(files) + notes(images) == 0)
        store.registry("restore", files.name, "tool", "1.0.0", code=None)
        self.assertEqual([key for key in images.objects() if "sha256" in key], [])

    def test_blobs_of_a_declarative_repository_keep_their_grace_period(self):
        store = ShiftedStore(self, offset=-YEARS)
        repository = declarative.Repository(store)
        repository.publish("acme/tool/1.0.0/any", b"old").expect(201)
        repository.publish("acme/tool/2.0.0/any", b"new").expect(201)
        delete(repository, "acme/tool/1.0.0/any")
        for offset in (0, YEARS):
            store.restart(offset)
            sweep(repository)
            self.assertEqual(len(digests(repository)), 2)

    def test_a_session_outlasts_a_start_with_a_fast_clock(self):
        store = ShiftedStore(self)
        body = json.dumps({"name": ROOT.access, "password": ROOT.secret}).encode()
        response = store.console("POST", "/api/v1/session", body).expect(200, 201)
        cookie = response.headers["Set-Cookie"].split(";")[0]
        store.restart(YEARS)
        store.console("GET", "/api/v1/overview", cookie=cookie).expect(401)
        store.console("POST", "/api/v1/session", body).expect(200, 201)
        store.restart(0)
        store.console("GET", "/api/v1/overview", cookie=cookie).expect(200)

    def test_a_jump_raises_an_alert_and_downtime_does_not(self):
        store = ShiftedStore(self)

        def check():
            checks = store.console("GET", "/healthz").expect(200).json()["checks"]
            return next(it["status"] for it in checks if it["name"] == "clock")

        store.restart(3 * DAY)
        self.assertEqual((check(), store.metric("clock_jump_seconds")), ("ok", 0))
        store.set_clock(0)
        until("it is logged", lambda: "the clock has jumped" in store.new_log())
        store.kill()
        store.start()
        self.assertEqual(check(), "warn")
        self.assertAlmostEqual(store.metric("clock_jump_seconds"), 3 * DAY, delta=60)
        self.assertRegex(store.coffer("status"), r"Alert:? +the clock has jumped \d days back")

    def test_a_restore_neither_ends_nor_extends_a_retention(self):
        for first_start, restore in [(YEARS, 2 * DAY), (-YEARS, 2 * DAY), (0, YEARS)]:
            with self.subTest(first_start=first_start, restore=restore):
                self.check_restore(first_start, restore)

    def check_restore(self, first_start, restore):
        store = ShiftedStore(self, offset=first_start)
        store.restart(0)
        store.coffer("bucket", "create", "locked", "--object-lock")
        lock = ["--mode", "compliance", "--days", "1", "--yes"]
        store.coffer("bucket", "lock", "set", "locked", *lock)
        version = store.s3().put_object(Bucket="locked", Key="key", Body=b"x")["VersionId"]
        store.coffer("backup", "create", f"{store.folder}/backup")
        store.stop()
        key = shutil.copy(f"{store.drives[0]}/store.key", store.folder)
        shutil.rmtree(store.drives[0])
        store.set_clock(restore)
        store.coffer("restore", f"{store.folder}/backup", *store.drives, "--store-key-file", key)
        store.environment["COFFER_STORE_KEY_FILE"] = key
        store.start()
        store.announced.append("store.key")
        with self.assertRaises(ClientError) as raised:
            store.s3().delete_object(Bucket="locked", Key="key", VersionId=version)
        self.assertIn(int(re.search(r"ends after (\d+) h", str(raised.exception))[1]), (22, 23, 24))


if __name__ == "__main__":
    unittest.main()
