"""Events that a target rejects: they are set aside, listed, retried and dropped."""

import collections
import json
import unittest

from delivery import Hook, control, migration, notify, settled, status_when
from migration import put_many, wait

KIND = "notifications"
PUT, DELETE = "s3:ObjectCreated:Put", "s3:ObjectRemoved:Delete"


def keys(prefix, count):
    return [f"{prefix}{number}" for number in range(count)]


def bad_puts(status):
    return lambda it: status if "/bad" in it["Key"] and it["EventName"] == PUT else None


class Rejected(migration.Case):
    def setUp(self):
        super().setUp()
        self.s3, self.hook = self.store.s3(), Hook(self, self.store)
        self.bucket = self.hook.name
        self.s3.create_bucket(Bucket=self.bucket)
        notify(self.s3, self.bucket, self.hook.rule())

    def put(self, *names):
        put_many(self.s3, self.bucket, names, 1)

    def command(self, verb, *flags, **options):
        line = ["bucket", "notification", verb, self.bucket, "--target", self.hook.name, *flags]
        return self.store.coffer(*line, **options)

    def listed(self):
        return {it["key"]: it for it in json.loads(self.command("rejected", "--json"))["events"]}

    def status(self, **fields):
        return status_when(self.store, self.bucket, KIND, lambda it: fields.items() <= it.items())

    def alerts(self):
        alerts = self.store.manage("GET", "alerts").expect(200).json()["alerts"]
        return [it["message"] for it in alerts if self.hook.name in it["id"]]

    def assert_no_repeats(self):
        counts = collections.Counter(it["id"] for it in self.hook.messages)
        self.assertEqual(set(counts.values()), {1})

    def test_they_neither_block_nor_repeat_the_others(self):
        self.hook.rejects = bad_puts(400)
        self.put(*keys("bad", 110), *keys("good", 20))
        self.s3.delete_object(Bucket=self.bucket, Key="bad0")
        status = self.status(rejected=110, backlog=0)
        self.assertEqual((status["state"], status["lost"], status["failed"]), ("failing", 0, 0))
        expected = {key: [PUT] for key in keys("good", 20)} | {"bad0": [DELETE]}
        self.assertEqual(self.hook.names(), expected)
        self.assertIn("drop", self.command("skip", code=1))

        self.store.kill()
        self.store.start()
        self.assertEqual(set(self.listed()), set(keys("bad", 110)))
        self.assertRegex(self.command("rejected"), f"{PUT} +bad7 +400")
        [alert] = self.alerts()
        self.assertIn("110 rejected events", alert)
        wait("the gauge follows", lambda: self.store.metric("delivery_rejected_events") >= 110)
        self.hook.rejects = lambda _: None
        self.command("retry")
        settled(self.store, self.bucket, KIND)
        self.assertEqual(len(self.hook.messages), 131)
        self.assert_no_repeats()
        self.assertEqual(self.alerts(), [])

    def test_single_events_are_retried_and_dropped(self):
        self.hook.rejects = bad_puts(422)
        self.put(*keys("bad", 4))
        self.status(rejected=4)
        numbers = {key: str(it["number"]) for key, it in self.listed().items()}
        self.hook.rejects = bad_puts(500)
        self.command("retry", "--number", numbers["bad0"])
        wait("the new response is kept", lambda: "500" in self.listed()["bad0"]["error"])
        self.hook.rejects = lambda _: None
        self.command("retry", "--number", numbers["bad0"])
        self.command("drop", "--number", numbers["bad1"])
        self.status(rejected=2)
        for flags in [], ["--dry-run"]:
            self.command("drop", "--number", numbers["bad1"], *flags, code=1)
        self.assertIn("2 rejected events", self.command("drop", "--dry-run"))
        self.assertIn("--yes", self.command("drop", code=None))
        self.assertEqual(set(self.listed()), {"bad2", "bad3"})
        self.command("drop", "--yes")
        self.assertEqual(settled(self.store, self.bucket, KIND)["lost"], 0)
        self.assertEqual(self.hook.names(), {"bad0": [PUT]})
        self.assertIn("rejected events", self.store.manage("GET", "audit").body.decode())

    def test_a_server_error_counts_only_while_others_are_accepted(self):
        attempts = []
        self.hook.rejects = lambda it: attempts.append(it) or 500
        self.put("bad")
        wait("it has failed often", lambda: len(attempts) > 5, 60)
        self.status(rejected=0, backlog=1)
        control(self.store, self.bucket, KIND, "retry")
        self.hook.rejects = bad_puts(500)

        def is_set_aside():
            self.put("good")
            return self.listed()

        self.assertEqual(list(wait("it is set aside", is_set_aside, 80)), ["bad"])
        self.hook.rejects = lambda _: None
        control(self.store, self.bucket, KIND, "replay")
        settled(self.store, self.bucket, KIND)
        self.assertEqual(self.hook.names()["bad"], [PUT])

    def test_a_skip_or_a_retry_repeats_nothing_but_a_replay_does(self):
        self.hook.rejects = bad_puts(503)
        for key in keys("bad", 3):
            self.put(key)
        self.put(*keys("good", 20))
        wait("the others arrive", lambda: len(self.hook.messages) == 20)
        self.put("last")
        wait("their responses have arrived", lambda: "last" in str(self.status()["recent"]))
        for lost in 1, 2:
            self.command("skip")
            self.command("retry")
            self.status(lost=lost)
        self.assertEqual(len([key for key in self.hook.names().values() if key == [PUT]]), 21)
        control(self.store, self.bucket, KIND, "replay")
        wait("the replay repeats them", lambda: len(self.hook.messages) >= 42)
        notify(self.s3, self.bucket)

    def test_keys_and_actions_need_their_permissions(self):
        self.hook.rejects = bad_puts(400)
        self.put("bad")
        self.status(rejected=1)
        actions = ["s3:GetBucketNotification", "s3:PutBucketNotification"]
        text = json.dumps({"Statement": [{"Effect": "Allow", "Action": actions, "Resource": "*"}]})
        self.store.manage("POST", "policies", {"name": "rules", "text": text}).expect(201)
        key, path = self.store.user("rules", "rules"), f"buckets/{self.bucket}/notifications"
        self.assertNotIn(b'"bad"', self.store.manage("GET", path, key=key).expect(200).body)
        drop = {"action": "drop", "target": self.hook.name}
        self.store.manage("POST", f"{path}/control", drop, key=key).expect(403)
        for mistake in {"target": None}, {"action": "replay", "number": 0}:
            self.store.manage("POST", f"{path}/control", drop | mistake).expect(400)
        self.store.coffer("bucket", "empty", self.bucket, "--yes")
        self.s3.delete_bucket(Bucket=self.bucket)
        wait("they end with their bucket", lambda: not self.alerts(), 80)


class InACluster(unittest.TestCase):
    def test_they_outlast_their_leader(self):
        with migration.Cluster() as cluster:
            node = cluster.followers()[0]
            s3, hook = node.s3(), Hook(self, node, "--concurrency", "2")
            hook.rejects = bad_puts(400)
            s3.create_bucket(Bucket="photos")
            notify(s3, "photos", hook.rule())
            s3.put_object(Bucket="photos", Key="bad")
            status_when(node, "photos", KIND, lambda it: it["rejected"] and not it["backlog"])
            leader = cluster.leader()
            leader.kill()
            leader.start()
            cluster.wait_healthy()
            hook.rejects = lambda _: None
            control(node, "photos", KIND, "retry")
            settled(node, "photos", KIND)
            [message] = hook.messages
            self.assertEqual(message["Records"][0]["source"]["host"], "127.0.0.1")


if __name__ == "__main__":
    unittest.main()
