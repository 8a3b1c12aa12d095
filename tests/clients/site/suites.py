"""The suites of a single server, unchanged, at a site that was promoted without a restart.

Arguments name the suites: `S3Suites`, or modules of `iam/` and `packages/`.
"""

import sys
import unittest
from pathlib import Path

from sites import migration

# isort: split
import s3_suites
import store

sys.path.append(str(Path(__file__).resolve().parent.parent / "iam"))
Ordinary = store.Store


class PromotedStore(Ordinary):
    """The former primary has the same settings, and goes on as the standby."""

    def __init__(self, settings="", drives=1, drives_in=None, environment=None):
        super().__init__(settings, drives, drives_in, environment)
        self.former = Ordinary(settings, environment=environment)
        try:
            migration.add_target(self.former, "second", self.url, "--no-test")
            self.former.coffer("site", "pair", "second", "--allow-plaintext")
            self.former.coffer("target", "delete", "second", "--yes")
            self.coffer("site", "promote", "--yes")
        except BaseException:
            self.remove()
            raise

    def remove(self):
        super().remove()
        self.former.remove()


class S3Suites(s3_suites.S3Suites):
    def run_suite(self, script, settings=""):
        site = PromotedStore(settings)
        self.addCleanup(site.remove)
        self.run_script(script, site.url)
        site.check_log()


if __name__ == "__main__":
    store.Store = PromotedStore
    unittest.main(module="__main__" if sys.argv[1].startswith("S3Suites") else None)
