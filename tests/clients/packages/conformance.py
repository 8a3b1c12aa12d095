"""The conformance suite of the OCI distribution specification. `CLIENT` is its folder."""

import os
import re
import unittest

from formats import Oci
from store import ROOT, Case, run


class Conformance(Case):
    def passes(self, version, at_least):
        name = Oci(self.store).name
        settings = {
            "OCI_VERSION": version,
            "OCI_REGISTRY": self.store.host,
            "OCI_TLS": "disabled",
            "OCI_REPO1": f"{name}/first",
            "OCI_REPO2": f"{name}/second",
            "OCI_USERNAME": ROOT.access,
            "OCI_PASSWORD": ROOT.secret,
        }
        said = run([f"{os.environ['CLIENT']}/conformance"], self.store.folder, settings)
        counts = {x: int(n) for x, n in re.findall(r"(?m)^  (\w+)\.+: +(\d+)$", said)}
        print(f"OCI conformance {version}: {counts}", flush=True)
        self.assertEqual([counts["FAIL"], counts["Error"]], [0, 0], said)
        # What a registry lacks is skipped, not failed.
        self.assertGreaterEqual(counts["Pass"], at_least, said)
        self.store.registry("verify", name)

    def test_version_1_1(self):
        self.passes("1.1", 800)

    def test_the_next_version(self):
        self.passes("dev", 950)


if __name__ == "__main__":
    unittest.main()
