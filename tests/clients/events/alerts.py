"""Breaks targets, rules, upstreams and jobs, and finds the same alert wherever alerts are shown."""

import json
import re
import tempfile
import threading
import time
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from delivery import Hook, migration, notify, replicate, status_when

# isort: split
from smtp_sink import Sink
from store import Request, Wire

wait, Store = migration.wait, migration.Store
OPERATOR = "ops@example.com"


def listed(store):
    return {it["id"]: it for it in store.manage("GET", "alerts").expect(200).json()["alerts"]}


def sent(hook, change):
    return [alert["id"] for message in hook.messages for alert in message.get(change, [])]


def counted(store, kind):
    text = Wire(store.management, Request("GET", "/metrics")).answer().body.decode()
    return sum(map(int, re.findall(rf'(?m)^coffer_alerts{{kind="{kind}",.*}} (\d+)$', text)))


def in_seconds(seconds):
    return int((time.time() + seconds) * 1000)


def command(store, *arguments):
    """The output of a command whose exit code says whether the store is healthy."""
    is_healthy = store.manage("GET", "overview").json()["state"] == "serving"
    return store.coffer(*arguments, code=0 if is_healthy else 3, warnings=True)


class Upstream(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response_only(self.server.status)
        self.send_header("content-length", 0)
        self.end_headers()

    do_HEAD = do_GET


class Case(unittest.TestCase):
    """A store that sends its alerts to a webhook and by mail, without a delay."""

    def setUp(self):
        self.sink = self.serving(Sink())
        self.panics = Path(self.enterContext(tempfile.TemporaryDirectory()), "panics")
        environment = {"PLANTED_JOB_PANICS": str(self.panics), "COFFER_LOG_BUCKET_INTERVAL": "1 s"}
        self.store = Store(self.sink.settings(), environment=environment)
        self.addCleanup(self.store.remove)
        self.addCleanup(self.store.check_log)
        self.hook = Hook(self, self.store)
        recipients = ["--target", self.hook.name, "--mail", OPERATOR]
        self.store.coffer("alert", "set", *recipients, "--delay", "0s", "--storage-percent", "99")

    def serving(self, server):
        self.addCleanup(lambda: (server.shutdown(), server.server_close()))
        return server

    def mail(self, address=OPERATOR):
        return "\n".join(message.get_content() for message in self.sink.mailboxes[address])

    def assert_everywhere(self, ids):
        store = self.store
        wait(f"{ids} are listed", lambda: ids <= listed(store).keys(), 60)
        wait(f"{ids} are sent", lambda: ids <= set(sent(self.hook, "started")))
        alerts = listed(store)
        texts = [command(store, "status"), store.coffer("alert", "list")]
        texts.append(command(store, "doctor", "--bundle", "bundle.json", "--overwrite"))
        self.assertNotRegex(texts[0], "Status: +Healthy")
        overviews = [
            store.manage("GET", "overview").json(),
            json.JSONDecoder().raw_decode(command(store, "status", "--json"))[0],
            json.loads(Path(store.folder, "bundle.json").read_text())["overview"],
        ]
        for alert in map(alerts.get, ids):
            with self.subTest(alert["id"]):
                # The rest of a message has errors and figures, which change.
                start = alert["message"].partition(":")[0]
                wait("it is mailed", lambda start=start: start in self.mail())
                for text in [*texts, self.mail()]:
                    self.assertIn(start, text)
                    self.assertIn(alert["advice"], text)
                for overview in overviews:
                    [same] = [it for it in overview["alerts"] if it["id"] == alert["id"]]
                    self.assertEqual(same["since"], alert["since"])
                    self.assertIn(start, same["message"])
                self.assertGreater(counted(store, alert["kind"]), 0)

    def assert_ended(self, ids):
        wait(f"{ids} have ended", lambda: not ids & listed(self.store).keys(), 90)
        wait(f"the ends of {ids} are sent", lambda: ids <= set(sent(self.hook, "ended")))
        wait("an end is mailed", lambda: "ended: " in self.mail())
        self.assertEqual({counted(self.store, it.partition(":")[0]) for it in ids}, {0})
        self.assertRegex(command(self.store, "status"), "Status: +Healthy")


class Failures(Case):
    def test_targets_rules_and_upstreams(self):
        store, s3, site = self.store, self.store.s3(), Store()
        self.addCleanup(site.remove)
        site.s3().create_bucket(Bucket="copy")
        for bucket in ("archive", "photos", "reports"):
            s3.create_bucket(Bucket=bucket)
        s3.put_object(Bucket="archive", Key="only-copy")

        wrong = migration.Key(migration.ROOT.access, "a-mistyped-secret")
        migration.add_target(store, "site", site.url, key=wrong)
        create = "bucket replication create archive --target site --to-bucket copy"
        store.coffer(*create.split())

        events = Hook(self, store)
        events.rejects = lambda _: True
        notify(s3, "photos", events.rule())
        s3.put_object(Bucket="photos", Key="a")

        brokers, closed = ("kafka", "nats", "amqp"), migration.free_port()
        for kind in brokers:
            settings = {"url": f"{kind}://127.0.0.1:{closed}", "topic": "events"}
            settings |= {"username": "a", "secret": "b"} if kind == "amqp" else {}
            target = {"name": kind, "kind": kind, "settings": settings}
            store.manage("POST", "targets", target).expect(201)

        upstream = self.serving(ThreadingHTTPServer(("127.0.0.1", 0), Upstream))
        upstream.status = 500
        threading.Thread(target=upstream.serve_forever, args=[0.05], daemon=True).start()
        where = ["--upstream", f"http://127.0.0.1:{upstream.server_port}"]
        store.registry("create", "public", "--format", "npm", *where, "--allow-private-upstream")
        store.ask("GET", "/r/public/words-of-a-stranger")

        store.coffer("backup", "create", f"{store.folder}/backup")

        ids = {"replication:archive/site/copy", f"notification:photos/{events.name}", "backupKey"}
        ids |= {f"target:{name}" for name in ("site", *brokers)} | {"repository:public/upstream"}
        store.announced.append("upstream")
        self.assert_everywhere(ids)
        self.assertNotIn("stranger", json.dumps(listed(store)) + self.mail())

        store.manage("PUT", "targets/site", {"secret": migration.ROOT.secret}).expect(200)
        events.rejects, upstream.status = lambda _: False, 404
        for kind in brokers:
            store.manage("DELETE", f"targets/{kind}").expect(204)
        Path(store.folder, "passphrase").write_text("a passphrase of several words\n")
        store.coffer("backup", "create", f"{store.folder}/backup", "--passphrase-file", "passphrase")
        self.assert_ended(ids)

    def test_access_logs_and_inventories(self):
        store, s3 = self.store, self.store.s3()
        for bucket in ("photos", "reports"):
            s3.create_bucket(Bucket=bucket)
        store.coffer("bucket", "quota", "set", "reports", "1")
        inventory = "bucket inventory set photos all --to-bucket reports"
        for rule in ("bucket logging set photos --to-bucket reports", inventory):
            store.coffer(*rule.split(), warnings=True)
        s3.put_object(Bucket="photos", Key="a")
        ids = {"report:photos/log", "report:photos/inventory/all"}
        self.assert_everywhere(ids)
        store.coffer("bucket", "quota", "delete", "reports")
        # A failed inventory is otherwise retried only after minutes.
        store.coffer(*inventory.split())
        self.assert_ended(ids)

        def is_deleted():
            # A report that is still being written makes the bucket non-empty again.
            for it in s3.list_objects_v2(Bucket="reports").get("Contents", []):
                s3.delete_object(Bucket="reports", Key=it["Key"])
            return store.manage("DELETE", "buckets/reports").status == 204

        show = ["bucket", "inventory", "list", "photos", "--json"]
        wait("the inventory is written", lambda: "manifest.json" in store.coffer(*show))
        wait("the destination is deleted", is_deleted)
        self.assertLessEqual(ids, listed(store).keys())
        self.assertEqual(store.coffer("target", "deliveries").count("does not exist"), 2)
        store.announced.append("access log lines were dropped")
        s3.delete_object(Bucket="photos", Key="a")
        s3.delete_bucket(Bucket="photos")
        self.assertFalse(ids & listed(store).keys())

    def test_a_panic_in_a_job(self):
        self.store.announced += ["panicked", "planted"]
        self.panics.write_text("lifecycle deliveries")
        ids = {"job:lifecycle", "job:deliveries"}
        self.assert_everywhere(ids)
        health = Wire(self.store.management, Request("GET", "/healthz")).answer().json()
        self.assertEqual([health["state"], health["failing_checks"]], ["degraded", ["jobs"]])
        self.assertRegex(self.store.coffer("alert", "jobs"), "lifecycle +- +failing .*panic: ")
        self.panics.write_text("")
        self.assert_ended(ids)

    def test_a_panic_in_the_job_that_makes_the_list(self):
        self.store.announced += ["panicked", "planted"]
        self.panics.write_text("alerts")
        wait("it is sent without a request", lambda: "job:alerts" in sent(self.hook, "started"))
        self.panics.write_text("")
        self.assert_ended({"job:alerts"})


class Sending(Case):
    def test_a_silence_hides_an_alert_until_it_ends(self):
        store = self.store
        for alert, until in [("storagefull", 60), ("target:none", 60), ("clock", -1), ("clock", 4e7)]:
            request = {"alert": alert, "until": in_seconds(until)}
            store.manage("PUT", "alerts/silences", request).expect(400)
        store.coffer("alert", "unsilence", "clock", code=1)
        store.coffer("alert", "silence", "job", "--until", "1h")
        self.assertIn("unsilence job`", store.coffer("alert", "unsilence", "job:gc", code=1))

        store.coffer("alert", "silence", "storageFull", "--until", "1h")
        store.coffer("alert", "set", "--storage-percent", "1")
        self.assertIsNotNone(listed(store)["storageFull"]["silencedUntil"])
        self.assertEqual([counted(store, "storageFull"), store.metric("alerts_silenced")], [0, 1])
        self.assertRegex(store.coffer("status"), "Silenced: +storageFull until")
        # This one is sent after the other would have been.
        store.coffer("backup", "create", f"{store.folder}/backup")
        wait("another is sent", lambda: listed(store) and "backupKey" in sent(self.hook, "started"))
        self.assertNotIn("storageFull", sent(self.hook, "started"))

        request = {"alert": "storageFull", "until": in_seconds(8)}
        store.manage("PUT", "alerts/silences", request).expect(204)
        wait("it is shown again", lambda: listed(store)["storageFull"]["silencedUntil"] is None)
        wait("it is sent", lambda: "storageFull" in sent(self.hook, "started"))
        self.assertIn("coffer:SilenceAlerts", store.coffer("audit", "list", "--json"))

    def test_a_restart_neither_repeats_a_start_nor_misses_an_end(self):
        store = self.store
        broken = Hook(self, store)
        broken.rejects = lambda _: True
        store.coffer("target", "test", broken.name, code=None)
        store.coffer("alert", "set", "--storage-percent", "1")
        since = listed(store)["storageFull"]["since"]
        wait("it is sent", lambda: "storageFull" in sent(self.hook, "started"))
        # The next message follows the write that records this one.
        store.coffer("backup", "create", f"{store.folder}/backup")
        wait("another is sent", lambda: listed(store) and "backupKey" in sent(self.hook, "started"))
        store.kill()
        store.start()
        self.assertEqual(listed(store)["storageFull"]["since"], since)
        store.coffer("alert", "set", "--storage-percent", "99")
        wait("its end is sent", lambda: listed(store) and "storageFull" in sent(self.hook, "ended"))
        self.assertEqual(sent(self.hook, "started").count("storageFull"), 1)
        self.assertIn(f"target:{broken.name}", sent(self.hook, "started"))
        self.assertNotIn(f"target:{broken.name}", sent(self.hook, "ended"))

        store.coffer("alert", "set", "--delay", "1h")
        store.kill()
        store.configure("")
        store.start()
        self.assertIn("no mail relay", listed(store)[f"alertDelivery:{OPERATOR}"]["message"])
        store.coffer("alert", "set", "--mail", "", warnings=True)
        self.assertNotIn(f"alertDelivery:{OPERATOR}", listed(store))

    def test_a_target_is_not_blamed_for_its_rule_or_for_a_minimal_key(self):
        store, s3 = self.store, self.store.s3()
        actions = ["coffer:ReceiveReplicas", "s3:GetBucketVersioning", "s3:Replicate*"]
        statement = {"Effect": "Allow", "Action": actions, "Resource": "*"}
        key = store.key(policy=json.dumps({"Statement": statement}))
        migration.add_target(store, "self", store.url, key=key)
        self.assertIn("target:self", listed(store))
        s3.create_bucket(Bucket="archive")
        replicate(store, "archive", "self", toBucket="missing")
        self.assertIn("may not list", store.coffer("target", "test", "self"))
        s3.put_object(Bucket="archive", Key="a")
        status_when(store, "archive", "replication", lambda it: it["state"] == "failing")
        about_target = [it for it in listed(store) if "self" in it]
        self.assertEqual(about_target, ["replication:archive/self/missing"])

    def test_recipients_are_checked_when_they_are_saved(self):
        store = self.store
        self.assertIn("This is a test", self.mail())
        migration.add_target(store, "site", store.url)
        for flags in ["--target none", "--target site", "--mail ops", "--storage-percent 100"]:
            store.coffer("alert", "set", *flags.split(), code=None)
        self.assertIn("alerts", store.coffer("target", "delete", self.hook.name, "--yes", code=1))
        statement = {"Effect": "Allow", "Action": "coffer:UpdateTarget", "Resource": "*"}
        policy = {"name": "targets", "text": json.dumps({"Statement": statement})}
        store.manage("POST", "policies", policy).expect(201)
        key, moved = store.user("anna", "targets"), {"url": store.url}
        store.manage("PUT", "targets/site", moved, key).expect(200)
        store.manage("PUT", f"targets/{self.hook.name}", moved, key).expect(403)
        said = store.coffer("alert", "set", "--mail", "other@example.com", warnings=True)
        self.assertIn(f"no longer go to {OPERATOR}", said)

        self.hook.rejects = lambda _: True
        self.assertIn("503", store.coffer("alert", "test", code=3))
        about_hook = [it for it in listed(store) if it.endswith(self.hook.name)]
        self.assertEqual(about_hook, [f"alertDelivery:{self.hook.name}"])
        self.assertRegex(store.coffer("target", "list"), "alerts +Failing since .*503")
        wait("the other learns of it", lambda: "cannot be sent" in self.mail("other@example.com"))
        # As the webhooks of chat services do.
        self.hook.rejects = lambda message: "text" not in message
        wait("it recovers", lambda: f"alertDelivery:{self.hook.name}" not in listed(store))
        self.assertRegex(store.coffer("target", "list"), "alerts +Working")
        store.coffer("target", "test", self.hook.name)


class InACluster(unittest.TestCase):
    def test_every_node_has_one_list_and_the_leader_sends_it_once(self):
        cluster = self.enterContext(migration.Cluster())
        leader, (first, second) = cluster.leader(), cluster.followers()
        hook = Hook(self, first)
        first.coffer("alert", "set", "--target", hook.name, "--delay", "1s")
        events = Hook(self, first)
        events.rejects = lambda _: True
        first.s3().create_bucket(Bucket="photos")
        notify(first.s3(), "photos", events.rule())
        first.s3().put_object(Bucket="photos", Key="a")
        failing = f"notification:photos/{events.name}"
        wait("it is sent", lambda: failing in sent(hook, "started"))

        def nodes_agree():
            lists = [list(listed(node)) for node in cluster.nodes]
            counts = [counted(node, "notification") for node in cluster.nodes]
            return lists == lists[:1] * 3 and counts == [1] * 3

        wait("all nodes have the same list and count", nodes_agree)
        jobs = first.cli_json("alert", "jobs")["jobs"]
        states = sorted(job["state"] for job in jobs if job["name"] == "deliveries")
        self.assertEqual(states, ["running", "standby", "standby"])

        leader.kill()
        wait("the loss is sent", lambda: f"nodes:{leader.address}" in sent(hook, "started"))
        events.rejects = lambda _: False
        wait("the next leader sends the end", lambda: failing in sent(hook, "ended"), 60)

        second.kill()
        cluster.announce("no leader")
        wait("the last node says so", lambda: f"noLeader@{first.address}" in sent(hook, "started"))


if __name__ == "__main__":
    unittest.main()
