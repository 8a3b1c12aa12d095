"""The unit under a real systemd, and every command of docs/operations as it is written."""

import os
import re
import tempfile
import tomllib
import unittest
from pathlib import Path

from common import ACCESS, COFFER, ROOT, SECRET, Case, blocks, free_port, needs, replaced, run, until


def page(name):
    return blocks(f"docs/operations/{name}.md")


# The two lines that the pages expect in a shell.
SHELL = "".join(page("install")[2].splitlines(keepends=True)[:2])
HAS_THE_OBJECT = "aws s3 cp s3://first/README.md - | cmp - README.md"
# A second Coffer as https://s3.example.com, with the bucket `far`.
OTHER_BUILDING = """
echo 127.0.0.1 s3.example.com >> /etc/hosts
echo FARAWAY:the-secret-of-the-other-building > /root/far.key
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=far -out /root/far.pem -keyout /root/far.pem.key \\
    -addext subjectAltName=DNS:s3.example.com,DNS:localhost -addext basicConstraints=CA:FALSE
cat /root/far.pem >> /etc/ssl/certs/ca-certificates.crt
systemd-run --service-type notify coffer serve /srv/far --root-key-file /root/far.key --listen 127.0.0.1:443 \\
    --management-listen 127.0.0.1:444 --tls-cert /root/far.pem --tls-key /root/far.pem.key
coffer api POST /api/v1/buckets '{"name": "far"}' --endpoint https://localhost:444 --credentials /root/far.key
"""


@needs("systemd-analyze")
class Unit(Case):
    def test_it_is_valid_and_hardened(self):
        unit = self.folder / "coffer.service"
        unit.write_text(replaced((ROOT / "deploy/coffer.service").read_text(), {"/usr/local/bin/coffer": COFFER}))
        self.assertEqual(run("systemd-analyze", "verify", unit), "")
        run("systemd-analyze", "security", "--offline=true", "--threshold=16", unit)

    def test_each_page_with_commands_has_a_test(self):
        # image.py and tests/clients/cluster/manual.py run the first two, and tests/clients/tiers has
        # the commands of the third. The others only show syntax.
        exempt = {"docker", "cluster", "tiers", "drives", "settings"}
        for path in (ROOT / "docs/operations").iterdir():
            if page(path.stem) and path.stem not in exempt:
                self.assertIn(f"test_{path.stem.replace('-', '_')}", dir(Pages))


class ThreeMachines(Case):
    def test_the_settings_of_the_cluster_page_found_a_cluster(self):
        [settings] = blocks("docs/operations/cluster.md", "toml")
        ports = {f":{port}\"": f":{free_port()}\"" for port in (9000, 9001, 9002)}
        settings = replaced(settings, ports | {"10.0.0.": "127.0.0.", "/etc/coffer/": ""})
        for name, key in {"cluster.key": "5a" * 32, "root.key": f"{ACCESS}:{SECRET}"}.items():
            (self.folder / name).touch(0o600)
            (self.folder / name).write_text(key)
        for n in (3, 2, 1):
            own = replaced(settings, {'listen = "127.0.0.1': f'listen = "127.0.0.{n}'})
            (self.folder / f"{n}.toml").write_text(own)
            self.start(COFFER, "serve", f"n{n}", "--config", f"{n}.toml", "--root-key-file", "root.key")
        endpoint = f"http://{tomllib.loads(settings)['management']['listen']}"
        nodes = COFFER, "node", "list", "--json", "--endpoint", endpoint, "--credentials", "root.key"
        until(lambda: re.search('"healthy": *true', run(*nodes, cwd=self.folder, code=None)))


@needs("systemd-nspawn")
@unittest.skipUnless(os.geteuid() == 0, "only root can boot a machine")
class Pages(Case):
    def setUp(self):
        super().setUp()
        (self.folder / "shared").mkdir()
        self.boot()
        self.assertIn("/signin#", self.type(*page("install")[:3], shell=""))

    def boot(self):
        machine = self.start("unshare", "--mount", ROOT / "tests/deploy/machine.sh",
                             tempfile.mkdtemp(dir=self.folder), self.folder / "shared", ROOT, COFFER)
        find = lambda: run("pgrep", "--parent", machine.pid, "--exact", "systemd", code=None).strip()
        self.init = until(lambda: machine.poll() or find())
        self.assertIsNone(machine.poll(), (self.folder / "log").read_text())
        until(Path(f"/proc/{self.init}/root/run/systemd/private").exists)
        self.type("systemctl start basic.target", shell="")

    def type(self, *lines, shell=SHELL, **more):
        script = "\n".join(["trap 'journalctl -u coffer -n 20 --no-pager' ERR; cd /srv/coffer", shell, *lines])
        return run("nsenter", "--target", self.init, "--all", "bash", "-euo", "pipefail", "-c", script,
                   timeout=180, **more)

    def test_install(self):
        old_key = self.type("coffer env /var/lib/coffer")
        self.assertIn("730 d", self.type(*page("install")[3:]))
        files = self.type("cat /etc/coffer/*")
        self.assertTrue(self.type("set +e", page("install")[0], "cat /etc/coffer/*").endswith(files), "pasted again")
        self.assertIn("no server is ready", self.type("coffer health /typo", code=1))
        self.assertIn("InvalidAccessKeyId", self.type("aws s3 ls", shell=old_key, code=255))
        self.type("systemctl reload coffer", "test ! -e /var/lib/coffer/credentials")
        self.type("systemctl kill --signal KILL coffer", "until coffer health; do sleep 0.2; done", HAS_THE_OBJECT)
        self.assertEqual(self.type("systemctl show --property NRestarts coffer"), "NRestarts=1\n")
        self.assertNotRegex(self.type("journalctl -u coffer"), "WARN|ERROR")

    def test_the_watchdog_restarts_only_a_server_that_hangs(self):
        restarts = "systemctl show --property NRestarts --value coffer"
        self.type("sed -i 's/Sec=60/Sec=3/' /etc/systemd/system/coffer.service",
                  "systemctl daemon-reload", "systemctl restart coffer", "sleep 7", f"[ $({restarts}) = 0 ]")
        self.type("systemctl kill --signal STOP coffer", f"until [ $({restarts}) = 1 ]; do sleep 0.2; done")

    def test_upgrade(self):
        copy, new_binary, old_binary, put_back = page("upgrade")
        upgrade, old_copy = copy + new_binary, put_back + old_binary
        self.type(upgrade, "aws s3 mb s3://newer", old_binary, "aws s3 ls s3://newer", old_copy, HAS_THE_OBJECT)
        self.assertNotIn("newer", self.type("aws s3 ls"))
        self.type("systemctl reset-failed", "aws s3 mb s3://between", upgrade, old_copy, "aws s3 ls s3://between")
        self.assertEqual(len(self.type("ls -d /var/lib/coffer/.after-upgrade.*/seg").split()), 2)

    def test_full_drive(self):
        put = "aws s3api put-object --bucket logs --body /mnt/log --key"
        self.type("aws s3 mb s3://logs", "head -c 50M /dev/urandom > /mnt/log", f"while {put} 2025/$RANDOM; do :; done")
        # What the refused upload had written is free again, so fill that, too.
        small = 'curl -fs --aws-sigv4 aws:amz:us-east-1:s3 -u "$(cat $COFFER_ROOT_KEY_FILE)" -T /mnt/small'
        self.type("head -c 1M /dev/urandom > /mnt/small", "for pause in 2 0; do",
                  f"while {small} -H x-amz-content-sha256:UNSIGNED-PAYLOAD $AWS_ENDPOINT_URL/logs/2025/$SRANDOM; do :; done",
                  "sleep $pause; done")
        self.assertIn("the drive is full", self.type(HAS_THE_OBJECT, *page("full-drive")))
        self.type(f"until {put} 2026/1; do sleep 1; done")

    def test_lost_store_key(self):
        with_copy, *without = page("lost-store-key")
        users = "coffer api GET /api/v1/users"
        lose = "rm /var/lib/coffer/store.key", "systemctl restart coffer"
        self.type("""coffer api POST /api/v1/users '{"name": "anna"}'""")
        self.assertIn("is not lost", self.type(without[0], code=1))
        self.type(*lose, code=1)
        self.assertIn("anna", self.type(with_copy, users))
        self.type("systemctl reset-failed", *lose, code=1)
        self.assertIn("belongs to user", self.type("coffer serve /var/lib/coffer", code=1))
        self.assertIn("belongs to user", self.type("coffer store reset-key /var/lib/coffer --yes", code=1))
        self.assertRegex(self.type(*without), "(?s)Users deleted: 1.*ResetStoreKey.*user/anna")
        self.assertNotIn("anna", self.type(HAS_THE_OBJECT, users))

    def test_moving(self):
        old, new = page("moving")
        self.type(old)
        self.boot()
        self.assertIn("No problems found", self.type("useradd --system takes-the-id", new, shell=""))
        self.type(HAS_THE_OBJECT)

    def test_backup(self):
        first, nightly, far, bucket, drill, from_far = page("backup")
        self.assertIn("All backups are intact", self.type(first, nightly))
        self.type(OTHER_BUILDING, far, "aws s3 rb --force s3://first", bucket, HAS_THE_OBJECT,
                  "aws s3 ls s3://first-before/README.md", "coffer backup cancel")
        self.type("echo '[audit]' >> /etc/coffer/coffer.toml")
        for lines in (drill, re.sub("coffer restore .*\n", from_far, drill)):
            self.type("systemctl stop coffer", "rm -r /var/lib/coffer/*", "systemctl reset-failed")
            self.assertIn("No problems found", self.type(lines, HAS_THE_OBJECT, "coffer backup create"))
            self.assertNotIn("store.key", self.type("ls /var/lib/coffer; journalctl -u coffer --output cat"))
            self.type("rm /etc/coffer/store.key")

    def test_sizing(self):
        self.assertIn("coffer_versions 1", self.type(*page("sizing")))
