"""`kill -9` before each write and each flush of a publish, and before its answer. strace sends the
signal when a thread of the server enters its first such call, then its second, and so on."""

import http.client
import itertools
import os
import subprocess
import unittest

from archives import pattern
from formats import FORMATS
from store import PATIENCE, Case, until
from zig import Zig

MIB = 1 << 20
# Within the log, and in several fragments.
SIZES = [1000, 5 * MIB // 2]
# Threads by their names, and the calls that are their steps.
STEPS = [(x, y) for x in ["bulk", "log"] for y in ["pwritev", "fdatasync"]] + [("coffer", "writev")]


class EachStep(Case):
    def threads(self, name):
        tasks = f"/proc/{self.store.process.pid}/task"
        found = []
        for task in os.listdir(tasks):
            try:
                with open(f"{tasks}/{task}/comm") as file:
                    found += [task] * (file.read().strip() == name)
            except OSError:
                pass  # It has ended.
        return found

    def is_killed(self, upload, thread, call, number):
        """Sends a request. Tells whether the server has come to this step before it answered."""
        inject = ["-e", f"trace={call}", "-e", f"inject={call}:signal=KILL:when={number}"]
        threads = self.threads(thread)
        command = ["strace", "-o", os.devnull, *inject, "-p", ",".join(threads)]
        with subprocess.Popen(command, stderr=subprocess.PIPE) as strace:
            for _ in threads:
                strace.stderr.readline()  # It is attached.
            try:
                self.store.send(upload).expect(200, 201)
                return False
            except (OSError, http.client.HTTPException):
                self.store.process.wait(PATIENCE)
                return True
            finally:
                strace.terminate()
                self.store.kill()

    def test_a_version_is_old_or_new_after_each(self):
        for kind in [*FORMATS, Zig]:
            with self.subTest(kind.FORMAT):
                self.kill_at_each_step(kind(self.store, "--replace", "false"))

    def kill_at_each_step(self, repository):
        package = repository.PACKAGE
        store, there, outcomes = self.store, set(), []
        versions = (f"1.{minor}.0" for minor in itertools.count())
        for size, (thread, call) in itertools.product(SIZES, STEPS):
            for number, version in enumerate(versions, 1):
                artifact = repository.artifact(package, version, pattern(version, size))
                upload, live = repository.upload(package, version, artifact), store.live_bytes()
                is_killed = self.is_killed(upload, thread, call, number)
                store.start()
                is_there = version in repository.versions(package)
                self.assertTrue(is_there or is_killed, f"{version} was acknowledged")
                there |= {version} if is_there else set()
                self.assertEqual(set(repository.versions(package)), there)
                read = repository.read(package, version).expect(200 if is_there else 404)
                self.assertEqual(read.body == artifact, is_there)
                if not is_there and repository.FORMAT != "oci":  # Its layers stay for a day.
                    until("the space is back", lambda: store.live_bytes() < live + MIB // 2)
                if not is_killed:
                    break
                outcomes.append(is_there)
        self.assertEqual(set(outcomes), {False, True}, "kills before and after the commit")
        print(repository.FORMAT, outcomes.count(False), "old,", outcomes.count(True), "new")
        repository.verify()
        store.check()


if __name__ == "__main__":
    unittest.main()
