"""Two sites of real processes, each with a root key of its own."""

import contextlib
import json
import subprocess
import sys
import unittest
from pathlib import Path

for folder in "cluster", "events", "imports":
    sys.path.append(str(Path(__file__).resolve().parent.parent / folder))

import delivery
import migration
from accidents import Link, Snapshot, cut
from botocore.exceptions import ClientError
from nodes import COFFER, ROOT, Cluster, Key, Request, s3_client, wait

__all__ = [
    "COFFER",
    "ROOT",
    "Key",
    "Pair",
    "Request",
    "Site",
    "Snapshot",
    "cut",
    "delivery",
    "migration",
    "s3_client",
    "wait",
]

SECOND_ROOT = Key("second-root", "the-secret-of-the-second-site")
SETTINGS = "[s3]\nallow_insecure_customer_keys = true\n"


class Site:
    """One server or a cluster. Commands and clients use its first node."""

    def __init__(self, test, root=ROOT, size=1, binary=COFFER, **environment):
        self.root, self.cluster = root, Cluster(size, settings=SETTINGS, start=False)
        self.node = self.cluster.nodes[0]
        self.url = self.node.url
        self.configure(root)
        for node in self.cluster.nodes:
            node.peers, node.binary = node.peers if size > 1 else [], binary
            node.environment |= environment
        test.addCleanup(self.cluster.close)
        self.start()

    def start(self):
        for node in self.cluster.nodes:
            node.launch()
        for node in self.cluster.nodes:
            node.wait_ready()

    def kill(self):
        for node in self.cluster.nodes:
            node.kill()

    def restart_with(self, key):
        """Starts it again with this root key in its settings."""
        self.kill()
        self.configure(key)
        self.start()

    def configure(self, key):
        for node in self.cluster.nodes:
            node.environment["COFFER_ROOT_ACCESS_KEY"] = key.access
            node.environment["COFFER_ROOT_SECRET_KEY"] = key.secret

    def coffer(self, *arguments, **options):
        """Runs the site's own binary, since the new one cannot read the status of an old server."""
        environment = {
            "COFFER_ENDPOINT": f"http://127.0.0.1:{self.node.management}",
            "COFFER_ACCESS_KEY": self.root.access,
            "COFFER_SECRET_KEY": self.root.secret,
        }
        return migration.run(
            [self.node.binary, *arguments], self.node.folder, environment, **options
        )

    def manage(self, method, path, body=None):
        return self.node.manage(method, path, body, key=self.root)

    def s3(self, key=None, **options):
        return s3_client(self.url, key or self.root, **options)

    def status(self):
        return json.loads(self.coffer("site", "status", "--json"))

    def role(self):
        return self.manage("GET", "site").json().get("pair", {}).get("this", {}).get("role")

    def becomes(self, role):
        wait(f"the site is {role}", lambda: self.role() == role, 90)

    def sync(self):
        """Returns once the standby has all that was acknowledged before."""
        self.coffer("site", "status", "--wait", "--timeout", "100s")

    def alerts(self):
        """The message of each alert about the pair, by its severity and ID."""
        alerts = self.manage("GET", "alerts").expect(200).json()["alerts"]
        return {(it["severity"], it["id"]): it["message"] for it in alerts if it["kind"] == "site"}

    def rehearse(self):
        wait("it knows that it is complete", lambda: self.status()["pair"]["replicatedUntil"])
        self.coffer("site", "rehearse")

    def add_target(self, name, other, key=None, url=None):
        Path(self.node.folder, "secret").write_text((key or other.root).secret + "\n")
        where = ["--url", url or other.url, "--access-key", (key or other.root).access]
        self.coffer("target", "create", name, *where, "--secret-file", "secret", "--no-test")

    def kept_lines(self):
        """What it has listed as a former primary."""
        s3, lines = self.s3(), []
        for bucket in (it["name"] for it in self.status()["kept"]):
            for item in s3.list_objects_v2(Bucket=bucket, Prefix="lists/").get("Contents", []):
                body = s3.get_object(Bucket=bucket, Key=item["Key"])["Body"].read()
                lines += [json.loads(line) | {"in": bucket} for line in body.splitlines()]
        return lines

    def kept(self):
        """The bytes of the versions that it has kept, by their former bucket and key."""
        s3, lines = self.s3(), [it for it in self.kept_lines() if "keptAs" in it]
        return {(it["bucket"], it["key"]): read(s3, it["in"], it["keptAs"]) for it in lines}


class Pair(unittest.TestCase):
    """Tests with the sites `a` and `b`."""

    maxDiff = None

    def create(self, size=1, second_root=SECOND_ROOT, **environment):
        self.a = Site(self, size=size, **environment)
        self.b = Site(self, second_root, **environment)
        self.a.add_target("second", self.b)

    def pair(self):
        self.a.coffer("site", "pair", "second", "--allow-plaintext")
        self.a.sync()

    def pair_through_links(self):
        """Pairs the sites so that `to_a` and `to_b` can be cut."""
        self.to_a = self.enterContext(Link(self.a.cluster.nodes))
        self.to_b = self.enterContext(Link(self.b.cluster.nodes))
        self.a.add_target("link", self.b, url=self.to_b.url)
        self.a.coffer("site", "pair", "link", "--allow-plaintext", "--own-url", self.to_a.url)
        self.a.sync()

    def announce(self, *texts):
        for site in self.a, self.b:
            site.cluster.announce(*texts)

    @contextlib.contextmanager
    def split(self):
        """What the block does at `a` is never sent. Then `a` is lost, and `b` is forced."""
        self.a.sync()
        self.b.kill()
        yield
        self.a.kill()
        self.b.start()
        self.b.coffer("site", "promote", "--force", "--yes")

    def rejoin(self):
        self.a.start()
        self.b.sync()

    def assert_read_only(self, site, primary, bucket):
        with self.assertRaises(ClientError) as caught:
            site.s3().put_object(Bucket=bucket, Key="rejected", Body=b"x")
        self.assertIn(primary.url, str(caught.exception))

    def assert_same(self, *buckets):
        for bucket in buckets:
            self.assertEqual(*(migration.versions(it.s3(), bucket) for it in (self.a, self.b)))


def read(s3, bucket, key, **options):
    """The bytes of an object, or the error code."""
    response = migration.outcome(s3.get_object, Bucket=bucket, Key=key, **options)
    return response if isinstance(response, str) else response["Body"].read()


def contents(site, bucket):
    """The bytes of the current objects, by key."""
    s3 = site.s3()
    listed = s3.list_objects_v2(Bucket=bucket).get("Contents", [])
    return {it["Key"]: read(s3, bucket, it["Key"]) for it in listed}


def is_revoked(site, key):
    return migration.outcome(site.s3(key).list_buckets) == "InvalidAccessKeyId"


def run_offline(site, *arguments):
    command = [site.node.binary, *arguments]
    subprocess.run(command, cwd=site.node.folder, env={}, check=True, stdout=subprocess.DEVNULL)
