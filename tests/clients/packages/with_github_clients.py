"""GitHub's client libraries against a Zig repository. `PYGITHUB` names a Python that has PyGithub,
and `OCTOKIT` the `node_modules` that has Octokit."""

import os
import unittest
from pathlib import Path

from store import ROOT
from walk import Walk
from zig import SigningKey, Zig

PROGRAMS = Path(__file__).parent / "github"


class GithubClients(Walk):
    def run_client(self, command):
        """Each program expects these releases, and deletes one."""
        zig = Zig(self.store, "--user-per-hour", "5000")
        details = {"license": "MIT", "topics": ["net"], "signer": SigningKey()}
        for tag in ("v1.0.0", "v1.1.0", "v2.0.0"):
            zig.release("acme/http", tag, readme=f"# Usage of {tag}", **details)
        user = self.person()
        user.environment |= {"BASE_URL": self.store.url + zig.base, "TOKEN": ROOT.token}
        user.environment["OCTOKIT"] = os.environ["OCTOKIT"]
        user.sh(command)
        self.assertEqual(zig.versions("acme/http"), ["1.1.0", "2.0.0"])

    def test_pygithub(self):
        self.run_client(f"{os.environ['PYGITHUB']} {PROGRAMS}/with_pygithub.py")

    def test_octokit(self):
        self.run_client(f"node {PROGRAMS}/with_octokit.mjs")


if __name__ == "__main__":
    unittest.main()
