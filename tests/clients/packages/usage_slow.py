"""The periodic flush of statistics, which takes a minute to arrive."""

import unittest

from formats import Files
from store import until
from usage import UsageCase


class PeriodicFlush(UsageCase):
    def test_counts_stay_exact_during_a_flush_and_then_survive_a_crash(self):
        files, total = Files(self.store), 0
        files.published("tool", "1")

        def download_and_look_for_objects():
            nonlocal total
            files.read("tool", "1").expect(200)
            total += 1
            self.assertEqual(self.downloads(files, "tool")["total"], total)
            return self.store.objects(f"{files.name}/.coffer/usage/")

        until("the counts are stored", download_and_look_for_objects, 180)
        download_and_look_for_objects()
        self.store.kill()
        self.store.start()
        self.assertIn(self.downloads(files, "tool")["total"], (total - 2, total - 1))


if __name__ == "__main__":
    unittest.main()
