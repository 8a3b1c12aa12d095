"""The guides for leaving MinIO, run against a real one and checked without Coffer's own report."""

import itertools
import json
import os
import pty
import re
import shlex
import shutil
import subprocess
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import ClassVar

import yaml
from migration import (
    ROOT,
    Key,
    add_target,
    described,
    findings,
    free_port,
    imported,
    outcome,
    run,
    s3_client,
    set_versioning,
    versions,
    wait,
)
from other_stores import OtherStore

# isort: split
from store import COFFER, Request
from terminal import confirmed

GUIDES = Path(__file__).resolve().parents[3] / "docs/start"
USERS = ["app", "reader", "scoped", "member", "leaver", "paused", "rotated"]
FINISH = ["--finish", "--yes"]
SERVICES = ["service", "narrowed", "leaked"]
REQUESTS = """
    GET /
    GET /lake
    GET /lake?location=
    GET /lake/a
    GET /lake//a
    GET /lake/absent
    HEAD /lake/absent
    GET /lake/a?tagging=
    PUT /lake/new
    DELETE /lake/new
    DELETE /lake/new?uploadId=gone
    POST /lake/new?uploads=
    PUT /lake
    GET /history?versions=
    GET /history/a
    GET /history/a?versionId=null
    GET /public
    GET /public/a
    GET /public/a?versionId=null
    GET /public/absent
    GET /public/private/a
    PUT /public/new
"""


def blocks(page, language):
    return re.findall(f"(?s)```{language}\n(.*?)```", (GUIDES / page).read_text())


def key_of(name):
    return Key(name, f"the-secret-of-{name}")


def statement(effect, actions, *resources, **more):
    arns = [f"arn:aws:s3:::{it}" for it in resources]
    return {"Effect": effect, "Action": actions.split(), "Resource": arns, **more}


def policy(*statements):
    return json.dumps({"Version": "2012-10-17", "Statement": statements})


class Consumer(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["content-length"]))
        self.server.events.append((self.headers["authorization"], json.loads(body).get("Key")))
        self.send_response_only(200)
        self.end_headers()


class Writer(threading.Thread):
    """An application that keeps writing."""

    def __init__(self, s3):
        super().__init__(daemon=True)
        self.s3, self.stopped = s3, threading.Event()
        self.start()

    def run(self):
        for number in itertools.count():
            self.s3.put_object(Bucket="history", Key=f"log/{number % 5}", Body=os.urandom(99))
            self.s3.put_object(Bucket="lake", Key=f"log/{number % 5}", Body=os.urandom(99))
            if number % 3 == 0:
                self.s3.delete_object(Bucket="lake", Key=f"log/{(number + 2) % 5}")
            if self.stopped.wait(0.05):
                return

    def stop(self):
        self.stopped.set()
        self.join()


class WithMinio(OtherStore):
    SETTINGS = 's3.compatibility = "minio"'

    def status(self, line, key, port=None):
        return self.store.signed(Request(*line.split()), key, port=port).status


class Move(WithMinio):
    def setUp(self):
        super().setUp()
        self.consumer = ThreadingHTTPServer(("127.0.0.1", 0), Consumer)
        self.consumer.events = []
        threading.Thread(target=self.consumer.serve_forever, daemon=True).start()
        self.addCleanup(self.consumer.server_close)
        self.launch_minio(
            MINIO_NOTIFY_WEBHOOK_ENABLE_hook="on",
            MINIO_NOTIFY_WEBHOOK_ENDPOINT_hook=f"http://127.0.0.1:{self.consumer.server_port}/in",
            MINIO_NOTIFY_WEBHOOK_AUTH_TOKEN_hook="hook-token",
            # A scan during the writer's deletions would leave counts that fail the finish.
            MINIO_SCANNER_SPEED="slowest",
        )
        self.new = self.store.s3()
        self.add_buckets()
        self.add_users()

    def add_buckets(self):
        for bucket in "lake", "history", "public", "doomed":
            self.old.create_bucket(Bucket=bucket)
            for key in "a", "b", "private/a":
                self.old.put_object(Bucket=bucket, Key=key, Body=key.encode(), Tagging="k=v")
        set_versioning(self.old, "history")
        self.mc("event add old/lake arn:minio:sqs::hook:webhook --event put --prefix in/")
        self.mc("ilm rule add old/history --prefix tmp/ --expire-days 30")
        public = policy(
            statement("Allow", "s3:GetObject", "public/*", Principal="*"),
            statement("Deny", "s3:*", "public/private/*", Principal="*"),
        )
        self.old.put_bucket_policy(Bucket="public", Policy=public)

    def add_users(self):
        lake = Path(self.folder, "lake.json")
        lake.write_text(policy(statement("Allow", "s3:*", "lake/*")))
        self.mc(f"admin policy create old lake {lake}")
        for name in USERS:
            self.mc(f"admin user add old {name} {key_of(name).secret}")
            if name != "member":
                attached = {"reader": "readonly", "scoped": "lake"}.get(name, "readwrite")
                self.mc(f"admin policy attach old {attached} --user {name}")
        self.mc("admin group add old team member")
        self.mc("admin policy attach old writeonly --group team")
        for name in SERVICES:
            limit = f"--policy {lake}" if name == "narrowed" else ""
            login = f"--access-key {name} --secret-key {key_of(name).secret}"
            self.mc(f"admin user svcacct add old app {login} {limit}")

    def follow_guide(self, line):
        """Runs a command in a terminal, and confirms it if it asks."""
        line = line.replace("https://minio.example:9000", self.url).replace("KEY", ROOT.access)
        Path(self.store.folder, "secret.txt").write_text(ROOT.secret)
        keyboard, terminal = pty.openpty()
        os.write(keyboard, b"y\n")
        done = subprocess.run(
            [COFFER, *line.split()[1:]],
            cwd=self.store.folder,
            env={
                "COFFER_ENDPOINT": f"http://127.0.0.1:{self.store.management}",
                "COFFER_ACCESS_KEY": ROOT.access,
                "COFFER_SECRET_KEY": ROOT.secret,
            },
            stdin=terminal,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=120,
            check=True,
        )
        os.close(keyboard)
        os.close(terminal)
        self.assertNotRegex(done.stdout, "the-secret-of|hook-token")
        return done.stdout

    def rehearse(self):
        s3 = s3_client(self.store.url, key_of("service"))
        for bucket in "lake", "history":
            for key in "a", "in/rehearsal", "log/0":
                s3.put_object(Bucket=bucket, Key=key, Body=b"rehearsal")
            s3.delete_object(Bucket=bucket, Key="b")
        s3.delete_bucket_policy(Bucket="public")
        self.store.coffer("user", "disable", "reader")

    def change_the_source(self):
        self.mc("admin user remove old leaver")
        self.mc("admin user svcacct remove old leaked")
        self.mc("admin user disable old paused")
        self.mc("admin user add old rotated another-secret")
        self.mc("rb --force old/doomed")

    def assert_equal_contents(self):
        names = [[it["Name"] for it in s3.list_buckets()["Buckets"]] for s3 in (self.new, self.old)]
        self.assertEqual(names, [["history", "lake", "public"]] * 2)
        for bucket in names[0]:
            listed = versions(self.old, bucket)
            self.assertEqual(versions(self.new, bucket), listed)
            for key, version, *_ in listed:
                at = {"Bucket": bucket, "Key": key, "VersionId": version}
                self.assertEqual(described(self.new, **at), described(self.old, **at), at)

    def assert_equal_responses(self):
        keys = [None, ROOT, Key("rotated", "another-secret"), *map(key_of, USERS + SERVICES)]
        port, differences = int(self.address.partition(":")[2]), []
        for key, line in itertools.product(keys, REQUESTS.strip().splitlines()):
            statuses = self.status(line, key, port), self.status(line, key)
            if statuses[0] != statuses[1]:
                differences.append((key and key.access, line.strip(), statuses))
        # The guide names this difference.
        self.assertEqual(differences, [("member", "GET /", (403, 200))])

    def test_the_guide(self):
        create, dry_run, copy, finish = blocks("moving-from-minio.md", "sh")[0].splitlines()
        writer = Writer(s3_client(self.url, key_of("app")))
        self.addCleanup(writer.stop)
        self.follow_guide(create)
        self.assertIn("It fits", self.follow_guide(dry_run))
        self.assertEqual(self.new.list_buckets()["Buckets"], [])
        self.assertRegex(self.follow_guide(copy), r"no longer set notification rules.*\s+app")
        self.rehearse()
        self.change_the_source()
        report = str(imported(self.store, "minio", "old", "--verify", code=1)["findings"])
        for name in "doomed", "leaver", "leaked", "paused", "rotated", "reader", "in/rehearsal":
            self.assertIn(name, report)
        self.assertIn("doomed", self.store.coffer("import", "minio", "old", *FINISH, code=1))
        self.new.head_object(Bucket="doomed", Key="a")
        early = imported(self.store, "minio", "old", *FINISH, "--delete-bucket", "doomed", code=1)
        self.assertFalse(early["finished"])
        writer.stop()
        consumer = ["--url", f"http://127.0.0.1:{self.consumer.server_port}/rehearsal", "--no-test"]
        self.store.coffer("target", "create", "hook", "--kind", "webhook", *consumer)
        made_here = json.loads(self.store.coffer("key", "create", "--user", "app", "--json"))
        report = imported(self.store, "minio", "old", *FINISH, code=1)
        (extra,) = re.findall(r"key/(\w+)'\] these keys of imported", findings(report))
        self.assertIn(extra, str(made_here))
        self.assertIn("--keep target/hook", findings(report))
        self.store.coffer("target", "delete", "hook", "--yes")
        self.store.coffer("key", "delete", extra, "--yes")
        self.new.put_object(Bucket="lake", Key="in/late-rehearsal", Body=b"1")

        output = self.follow_guide(finish)
        self.assertRegex(output, r"(?s)in/late-rehearsal.*\[y/N\].*The move is finished")
        self.assert_equal_contents()
        self.assert_equal_responses()
        self.assertEqual(self.consumer.events, [])
        self.new.put_object(Bucket="lake", Key="in/production", Body=b"1")
        wait("the event arrives", lambda: self.consumer.events)
        self.assertEqual(self.consumer.events, [("Bearer hook-token", "lake/in/production")])

        self.store.kill()
        self.store.start()
        add_target(self.store, "again", self.url.replace("127.0.0.1", "localhost"))
        for command in "minio old --finish", "minio again", "s3 again lake --source-wins":
            output = self.store.coffer("import", *command.split(), "--yes", code=1)
            self.assertIn("was finished", output)
        self.new.head_object(Bucket="lake", Key="in/production")


class Differences(WithMinio):
    SETTINGS = ""

    def test_what_cannot_move_is_named_and_has_to_be_accepted(self):
        self.launch_minio(MINIO_DOMAIN="s3.example", MINIO_COMPRESSION_ENABLE="on")
        self.old.create_bucket(Bucket="old-name")
        set_versioning(self.old, "old-name")
        self.old.put_object(Bucket="old-name", Key="a", Body=b"1")
        self.old.delete_object(Bucket="old-name", Key="a")
        self.old.put_object(Bucket="old-name", Key="a/1", Body=b"hidden")
        self.mc("ilm rule add old/old-name --expire-days 900 --expire-all-object-versions")
        add_target(self.store, "old", self.url)
        command = ["minio", "old", "--rename", "old-name=new-name", "--finish", "--yes"]
        report = imported(self.store, *command, code=1)
        self.assertRegex(str(report["neededSettings"]), "s3.compatibility.*s3.domains = s3.example")
        self.assertIn("compression.default = unencrypted", str(report["neededSettings"]))
        self.assertRegex(findings(report, missing=False), "'a'.*does not list the keys below")
        self.assertIn("without ExpiredObjectAllVersions", findings(report))
        self.assertIn("lacks settings that the source needs", findings(report))
        self.assertFalse(report["finished"])
        rules = self.store.s3().get_bucket_lifecycle_configuration(Bucket="new-name")["Rules"]
        self.assertEqual(rules[0]["Expiration"]["Days"], 900)
        self.assertTrue(imported(self.store, *command, "--accept-differences", code=1)["finished"])


class WithTwoBuckets(WithMinio):
    MINIO: ClassVar = {}

    def setUp(self):
        super().setUp()
        self.launch_minio(**self.MINIO)
        self.new = self.store.s3()
        add_target(self.store, "old", self.url)
        for bucket in "aaa", "zzz":
            self.old.create_bucket(Bucket=bucket)
            self.old.put_object(Bucket=bucket, Key="a", Body=b"production")

    def rejected(self, line):
        return self.store.coffer("import", "minio", *line.split(), "--yes", code=1)


class LateChanges(WithTwoBuckets):
    def test_changes_to_a_bucket_that_was_compared_already_fail_the_finish(self):
        def finish_during(change):
            self.old.put_object(Bucket="zzz", Key="slow", Body=os.urandom(400_000))
            self.old.put_object(Bucket="zzz", Key="reached", Body=(mark := os.urandom(8)))
            with ThreadPoolExecutor() as pool:
                said = pool.submit(self.rejected, "old --finish --bandwidth 256KiB")
                wait("aaa is done", lambda: read() == mark)
                change()
            return said.result()

        def read():
            return self.store.signed(Request("GET", "/zzz/reached")).body

        at, tags = {"Bucket": "aaa", "Key": "a"}, {"TagSet": [{"Key": "a", "Value": "b"}]}
        for where, change in [
            ("here", lambda: self.new.put_object(**at, Body=b"rehearsal!")),
            ("here", lambda: self.new.delete_object(**at)),
            ("here", lambda: self.new.put_bucket_tagging(Bucket="aaa", Tagging=tags)),
            ("at the source", lambda: self.old.put_bucket_tagging(Bucket="aaa", Tagging=tags)),
        ]:
            self.assertIn(f"changed {where} during the run", finish_during(change))


class Unchecked(WithTwoBuckets):
    MINIO: ClassVar = {"MINIO_SCANNER_SPEED": "fastest"}

    def add_key(self, name, *statements):
        file = Path(self.folder, "policy.json")
        file.write_text(policy({"Effect": "Allow", "Action": "admin:*"}, *statements))
        self.mc(f"admin policy create old {name} {file}")
        self.mc(f"admin user add old {name} {key_of(name).secret}")
        self.mc(f"admin policy attach old {name} --user {name}")
        add_target(self.store, name, self.url, key=key_of(name))

    def test_a_move_is_not_finished_while_anything_is_unseen_or_left_over(self):
        self.add_key("narrow", statement("Allow", "s3:*", "aaa", "aaa/*"))
        self.add_key(
            "denied",
            statement("Allow", "s3:Get* s3:ListBucket*", "*"),
            statement("Deny", "s3:*", "zzz", "zzz/*"),
        )
        self.add_key("reader", statement("Allow", "s3:Get* s3:List*", "*"))
        for target in "narrow", "denied":
            self.assertIn("may not see every bucket", self.rejected(f"{target} --finish"))

        self.store.coffer("bucket", "public-access", "block", "aaa")
        self.store.coffer("bucket", "inventory", "set", "aaa", "i", "--to-bucket", "aaa", "--disabled")
        self.assertRegex(
            self.rejected("old --finish"), r"inventory.* only here.*\s.*access block was changed here"
        )
        self.store.coffer("bucket", "public-access", "allow", "aaa")
        self.store.coffer("bucket", "inventory", "delete", "aaa", "i", "--yes")

        def remove_user():
            self.mc("admin user remove old narrow")

        output = confirmed(self.store, "import minio old --finish", remove_user, code=1)
        self.assertRegex(output, r"did not show.*\s+(key|user)/narrow")
        self.store.coffer("user", "show", "narrow")

        self.old.put_object(Bucket="zzz", Key="a/hidden", Body=b"1")

        def is_counted():
            time.sleep(2)  # Imports without a pause would take the processor from MinIO's scanner.
            return "counted 2" in str(imported(self.store, "minio", "old"))

        wait("MinIO has counted it", is_counted, 120)
        self.assertIn("counted 2", self.rejected("old --finish"))
        self.mc("rb --force old/zzz")
        self.assertTrue(imported(self.store, "minio", "reader", *FINISH, "--keep-bucket", "zzz")["finished"])
        self.new.head_object(Bucket="zzz", Key="a")


class Leftovers(WithTwoBuckets):
    def test_what_was_created_here_during_the_move_has_to_be_deleted_or_kept(self):
        self.new.create_bucket(Bucket="older")
        self.store.coffer("user", "create", "older")
        self.mc(f"admin user add old tester {key_of('tester').secret}")
        imported(self.store, "minio", "old")
        # The tester of the rehearsal has only the name of the imported one.
        self.mc("admin user remove old tester")
        self.store.coffer("user", "delete", "tester", "--yes")
        for bucket in "rehearsed", "shared":
            self.new.create_bucket(Bucket=bucket)
            self.new.put_object(Bucket=bucket, Key="test", Body=b"rehearsal")
        self.old.create_bucket(Bucket="shared")
        self.store.user("tester", "readwrite")
        key = self.store.key(user="older")
        self.store.coffer("share", "create", "aaa/a")

        report = imported(self.store, "minio", "old", *FINISH, code=1)
        self.assertFalse(report["finished"])
        expected = rf"\['bucket/rehearsed', 'key/{key.access}', 'share/\w+', 'user/tester'\] these were"
        self.assertRegex(findings(report), expected)
        self.assertIn("['test'] it was written here during the move", findings(report))
        self.store.coffer("user", "delete", "tester", "--yes")
        kept = [f"--keep={it}" for it in ("bucket/*", f"key/{key.access}", "share/*")]
        self.assertTrue(imported(self.store, "minio", "old", *FINISH, *kept)["finished"])
        self.new.head_object(Bucket="rehearsed", Key="test")


class RehearsedAccess(WithTwoBuckets):
    def test_access_that_existing_users_got_during_the_move_has_to_be_kept(self):
        self.store.coffer("user", "create", "older")
        for line in "user create member", "group create staff", "group add-user staff member":
            self.store.coffer(*line.split())
        self.mc(f"admin user add old app {key_of('app').secret}")
        self.mc("admin group add old team app")
        imported(self.store, "minio", "old")
        self.store.coffer("policy", "attach", "readwrite", "--group", "staff")
        self.new.create_multipart_upload(Bucket="aaa", Key="a")
        self.store.coffer("group", "add-user", "team", "older")
        password = {"password": "only-for-the-rehearsal"}
        self.store.manage("PUT", "users/app/password", password).expect(200, 204)

        report = imported(self.store, "minio", "old", *FINISH, code=1)
        left = ["group/staff", "password/app", "upload/aaa/a", "user/older"]
        self.assertIn(f"{left} these were", findings(report))
        kept = [f"--keep={it}" for it in left]
        self.assertTrue(imported(self.store, "minio", "old", *FINISH, *kept)["finished"])


class Recreated(WithTwoBuckets):
    # A scan before the deletions would leave counts that fail the finish.
    MINIO: ClassVar = {"MINIO_SCANNER_SPEED": "slowest"}

    def test_a_bucket_that_was_created_anew_keeps_its_objects_until_it_is_named(self):
        self.old.put_object(Bucket="aaa", Key="outdated", Body=b"1")
        imported(self.store, "minio", "old")
        time.sleep(1)
        self.mc("rb --force old/zzz")
        self.old.create_bucket(Bucket="zzz")
        self.old.put_object(Bucket="zzz", Key=".keep", Body=b"")
        # Neither a deletion nor a later setting makes a bucket a new one.
        self.old.delete_object(Bucket="aaa", Key="outdated")
        self.mc("tag set old/aaa a=b")
        self.assertIn("--keep-bucket zzz", self.rejected("old --finish"))
        self.assertTrue(imported(self.store, "minio", "old", *FINISH, "--keep-bucket", "zzz")["finished"])
        self.new.head_object(Bucket="zzz", Key="a")
        self.assertEqual(outcome(self.new.get_object, Bucket="aaa", Key="outdated"), "NoSuchKey")


class RehearsedExpiry(WithTwoBuckets):
    ENVIRONMENT: ClassVar = {"COFFER_LIFECYCLE_DAY": "1 s"}

    def test_what_a_rule_of_a_rehearsal_has_expired_comes_back(self):
        at = {"Bucket": "aaa", "Key": "a"}
        set_versioning(self.old, "aaa")
        imported(self.store, "minio", "old")
        rule = {"Status": "Enabled", "Filter": {}, "Expiration": {"Date": "2020-01-01T00:00:00Z"}}
        self.new.put_bucket_lifecycle_configuration(
            Bucket="aaa", LifecycleConfiguration={"Rules": [rule]}
        )
        wait("it has expired", lambda: outcome(self.new.get_object, **at) == "NoSuchKey")
        time.sleep(1)
        self.assertIn("The move is finished", confirmed(self.store, "import minio old --finish"))
        self.assertEqual(self.new.get_object(**at)["Body"].read(), b"production")


class ContradictingRuns(WithTwoBuckets):
    def test_runs_that_contradict_earlier_ones_are_rejected(self):
        rename = "--rename aaa=bbb"
        imported(self.store, "minio", "old", *rename.split())
        self.assertIn("repeat --rename aaa=bbb", self.rejected("old zzz"))
        self.assertIn("zzz was imported", self.rejected(f"old aaa {rename} --finish"))
        add_target(self.store, "again", self.url.replace("127.0.0.1", "localhost"))
        imported(self.store, "minio", "again", *rename.split())
        imported(self.store, "minio", "old", *rename.split(), "--source-wins", "--yes")
        self.process.kill()
        self.process.wait()
        shutil.rmtree(f"{self.folder}/data")
        self.launch_minio()
        self.assertIn("another MinIO deployment", self.rejected(f"old {rename} --finish"))
        self.new.head_object(Bucket="bbb", Key="a")


class Compose(OtherStore):
    """Runs each service as a process. A container's name, port and volume become local ones."""

    def services(self, text):
        values = {"ROOT_USER": ROOT.access, "ROOT_PASSWORD": ROOT.secret}
        values["APP_SECRET"] = key_of("app").secret
        text = re.sub(r"\$\{(\w+):\?\}", lambda it: values[it[1]], text)
        return yaml.safe_load(text.replace("s3:9000", self.address))["services"]

    def check(self, text, program, environment):
        services = self.services(text)
        folder = Path(self.folder, Path(program).name)
        folder.mkdir()
        tools = f"{Path(os.environ['MC']).parent}:{Path(COFFER).parent}:{os.environ['PATH']}"
        base = {"PATH": tools, "HOME": self.folder}
        environment = base | environment | services["s3"]["environment"]
        command = shlex.split(services["s3"]["command"].replace("/data", f"{folder}/data"))
        server = subprocess.Popen([program, *command], env=environment, cwd=folder)
        try:
            probe = services["s3"]["healthcheck"]["test"][1:]
            wait(
                "it is healthy",
                lambda: subprocess.call(probe, env=environment, cwd=folder, timeout=60) == 0,
            )
            if setup := services.get("setup"):
                run(setup["entrypoint"] + setup["command"], folder, base | setup["environment"])
            s3 = s3_client(self.url, key_of("app"))
            s3.put_object(Bucket="uploads", Key="/a", Body=b"1")
            self.assertEqual([row[0] for row in versions(s3, "uploads")], ["a"])
            self.assertEqual(outcome(s3.get_object, Bucket="reports", Key="a"), "NoSuchKey")
        finally:
            server.kill()
            server.wait()

    def test_before_and_after(self):
        before, after = blocks("minio-in-compose.md", "yaml")
        local = {"MINIO_ADDRESS": self.address, "MC_HOST_local": self.url}
        self.check(before, os.environ["MINIO"], local | {"MINIO_BROWSER": "off", "MINIO_UPDATE": "off"})
        management = f"127.0.0.1:{free_port()}"
        local = {"COFFER_S3_LISTEN": self.address, "COFFER_MANAGEMENT_LISTEN": management}
        self.check(after, COFFER, local)


if __name__ == "__main__":
    unittest.main()
