"""The commands of docs/operations/upgrade.md on several drives and several nodes, without systemd."""

import json
import os
import secrets
import shutil

from common import ACCESS, COFFER, SECRET, Case, blocks, free_port, needs, run, until

COPY, NEW_BINARY, PUT_BACK, OLD_BINARY = blocks("docs/operations/upgrade.md")
# The binary to upgrade from. With a released one, the drives get marks that it rejects.
PREVIOUS = os.environ.get("PREVIOUS_COFFER", COFFER)
# `systemctl` for a server in the working directory. Like the unit, it names only the first drive.
SYSTEMCTL = """
systemctl() {
  if [ -e pid ]; then
    kill "$(cat pid)" 2> /dev/null || true
    while grep -qs '^State:.[^Z]' "/proc/$(cat pid)/status"; do sleep 0.1; done
    rm pid
  fi
  [ "$1" = stop ] || { bin/coffer serve "$PWD/drive 1" --config etc/coffer.toml >> log 2>&1 & echo $! > pid; }
}
"""


class Machine:
    """A directory with the binaries, settings and drives of one server."""

    def __init__(self, root, drives, settings=""):
        self.root, self.s3, management = root, f"127.0.0.1:{free_port()}", f"127.0.0.1:{free_port()}"
        self.drives = [root / f"drive {number + 1}" for number in range(drives)]
        for directory in (*self.drives, root / "bin", root / "etc", root / "target/release"):
            directory.mkdir(parents=True)
        shutil.copy(PREVIOUS, root / "bin/coffer")
        # The procedure stops if both binaries are the same.
        with open(root / "bin/coffer", "ab") as binary:
            binary.write(b"\0")
        (root / "target/release/coffer").symlink_to(COFFER)
        (root / "etc/coffer.toml").write_text(
            f'segment_size = "4 MiB"\ns3.listen = "{self.s3}"\nmanagement.listen = "{management}"\n{settings}'
        )
        self.environment = {
            "PATH": f"{root}/bin:{os.environ['PATH']}",
            "COFFER_ENDPOINT": f"http://{management}",
            "COFFER_ROOT_ACCESS_KEY": ACCESS,
            "COFFER_ROOT_SECRET_KEY": SECRET,
            "COFFER_ACCESS_KEY": ACCESS,
            "COFFER_SECRET_KEY": SECRET,
        }

    def type(self, lines, code=0):
        for old, new in {"/usr/local/bin/": "bin/", "/etc/coffer/": "etc/", " -o coffer -g coffer": ""}.items():
            lines = lines.replace(old, new)
        return run("bash", "-c", SYSTEMCTL + lines, env=self.environment, cwd=self.root, code=code)

    def is_healthy(self):
        first_line = self.type("coffer node list --json", code=None).partition("\n")[0]
        return first_line.startswith("{") and json.loads(first_line)["healthy"]

    def curl(self, path, flags=""):
        signed = f"--aws-sigv4 aws:amz:us-east-1:s3 -u {ACCESS}:{SECRET} -H x-amz-content-sha256:UNSIGNED-PAYLOAD"
        return self.type(f"curl -sS {signed} {flags} http://{self.s3}/{path}")


@needs("curl")
class Rollback(Case):
    def machine(self, name, drives, settings=""):
        machine = Machine(self.folder / name, drives, settings)
        self.addCleanup(machine.type, "systemctl stop")
        return machine

    def on_all(self, machines, lines):
        for machine in machines:
            machine.type(lines)

    def start_all(self, machines, lines):
        self.on_all(machines, lines)
        for machine in machines:
            until(machine.is_healthy, 120)

    def upgrade_and_roll_back(self, machines):
        first, last = machines[0], machines[-1]
        self.start_all(machines, "systemctl start")
        for machine in machines:
            for drive in machine.drives[1:]:
                machine.type(f"coffer drive add '{drive}'")
        self.start_all(machines, "")
        text = secrets.token_hex(300_000)
        (self.folder / "body").write_text(text)
        self.assertEqual(first.curl("bucket", "-X PUT") + first.curl("bucket/old", "-T ../body"), "")

        self.on_all(machines, COPY)
        self.start_all(machines, NEW_BINARY)
        self.assertEqual(first.curl("bucket/new", "-T ../body") + first.curl("bucket/old", "-X DELETE"), "")
        # Repeating the first block must not replace the copies.
        self.assertIn("installed already", first.type(COPY, code=1))

        self.on_all(machines, PUT_BACK)
        self.start_all(machines, OLD_BINARY)
        self.assertEqual(last.curl("bucket/old"), text)
        self.assertIn("NoSuchKey", last.curl("bucket/new"))
        self.assertEqual(last.curl("bucket/later", "-T ../body"), "")
        self.on_all(machines, "systemctl stop")
        for machine in machines:
            self.assertIn("No problems found", machine.type("coffer store check drive*"))

    def test_four_drives(self):
        machine = self.machine("one", 4)
        self.upgrade_and_roll_back([machine])
        after = "target/release/coffer store check drive*/.after-upgrade.*"
        self.assertIn("No problems found", machine.type(after))

    def test_a_cluster(self):
        peers = [f"127.0.0.1:{free_port()}" for _ in range(3)]
        (self.folder / "key").touch(0o600)
        (self.folder / "key").write_text(secrets.token_hex(32))
        shared = f'cluster.peers = {json.dumps(peers)}\ncluster.key_file = "{self.folder}/key"\n'
        self.upgrade_and_roll_back(
            [self.machine(f"n{n}", 2, f'{shared}cluster.listen = "{peer}"\n') for n, peer in enumerate(peers)]
        )

    def test_nothing_is_installed_or_put_back_without_every_copy(self):
        machine = self.machine("one", 2)
        self.start_all([machine], "systemctl start")
        self.start_all([machine], "coffer drive add 'drive 2'")
        machine.type(NEW_BINARY, code=1)
        machine.type(COPY)
        self.start_all([machine], NEW_BINARY)
        shutil.rmtree(machine.drives[1] / ".before-upgrade")
        machine.type(PUT_BACK, code=2)
        self.assertTrue(machine.is_healthy())
