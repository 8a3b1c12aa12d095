"""What the tests of event targets share: certificates, and the `coffer target` commands."""

import json
import os
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parent.parent / "cluster"))
os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
from nodes import wait

# isort: split
from ports import free_port
from store import Case

__all__ = ["SECRET", "TargetCase", "certificate", "free_port", "wait", "write"]

# Part of every password, token and secret path, so that one search finds any leak.
SECRET = "never-to-be-shown"


def write(folder, name, text):
    Path(folder, name).write_text(text)
    return f"{folder}/{name}"


def certificate(folder, name, *extensions):
    """Creates a self-signed certificate for 127.0.0.1, and returns its file and its key's."""
    files = f"{folder}/{name}.crt", f"{folder}/{name}.key"
    command = ["openssl", "req", "-x509", "-newkey", "ec", "-nodes", "-subj", f"/CN={name}"]
    command += ["-pkeyopt", "ec_paramgen_curve:P-256", "-addext", "subjectAltName=IP:127.0.0.1"]
    for extension in extensions:
        command += ["-addext", extension]
    subprocess.run(
        [*command, "-out", files[0], "-keyout", files[1]], check=True, capture_output=True
    )
    return files


class TargetCase(Case):
    """Each test has one target, named `sink`."""

    def tearDown(self):
        self.assertNotIn(SECRET, Path(self.store.folder, "log").read_text())
        self.store.manage("DELETE", "targets/sink")

    def target(self, command, *arguments, code=0):
        # These tests count the events of their own `target test`.
        flags = ["--no-test"] if command in ("create", "set") else []
        output = self.store.coffer("target", command, "sink", *arguments, *flags, code=code)
        self.assertNotIn(SECRET, output)
        return output

    def shown(self):
        return json.loads(self.target("show", "--json"))

    def assert_works(self, pattern):
        self.assertRegex(self.target("test"), pattern)

    def assert_fails(self, pattern):
        self.assertRegex(self.target("test", code=1), pattern)
