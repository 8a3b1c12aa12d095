"""Targets and notifications with real NATS, RabbitMQ and Kafka servers."""

import json
import unittest

import broker_servers
from target_case import SECRET, TargetCase, certificate, free_port, wait, write


class AnyBroker:
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.broker = cls.enterClassContext(cls.BROKER())

    def setUp(self):
        super().setUp()
        self.target("create", *self.broker.arguments())

    def count_test_events(self):
        return sum(it.get("Event") == "s3:TestEvent" for it in self.broker.messages())

    def subscribe(self, bucket):
        self.store.s3().create_bucket(Bucket=bucket)
        self.store.coffer("bucket", "notification", "create", bucket, "--target=sink", "--no-test")
        self.addCleanup(self.store.manage, "DELETE", "targets/sink")
        self.addCleanup(self.store.manage, "PUT", f"buckets/{bucket}/notifications", {"rules": []})

    def status(self, bucket):
        return self.store.manage("GET", f"buckets/{bucket}/notifications").json()["destinations"][0]

    def alerts(self):
        return {it["id"] for it in self.store.manage("GET", "alerts").expect(200).json()["alerts"]}

    def test_an_acknowledged_event_survives_a_restart(self):
        before = self.count_test_events()
        self.assert_works(self.RESPONSE)
        self.broker.stop()
        self.assert_fails("cannot connect")
        self.broker.start()
        self.assertEqual(self.count_test_events(), before + 1)

    def reroute(self, *flags):
        self.target("set", *flags, "--secret-file", self.broker.password_file)

    def test_a_dead_server_is_skipped(self):
        self.reroute("--url", self.broker.url.replace("//", f"//127.0.0.1:{free_port()},"))
        self.assert_works(self.RESPONSE)

    def test_wrong_settings_are_explained(self):
        self.target("set", "--topic", "missing")
        self.assert_fails("no stream|no queue|topic does not exist")
        self.target("set", "--secret-file", write(self.store.folder, "wrong", f"wrong-{SECRET}"))
        self.assert_fails("authorization|Authentication|password")
        self.reroute("--target-ca", certificate(self.store.folder, "other")[0])
        self.assert_fails("certificate")

    def test_notifications_survive_an_outage_and_a_crash(self):
        s3, acknowledged = self.store.s3(), set()
        s3.create_bucket(Bucket="photos")
        arn = f"arn:coffer:sqs::sink:{self.broker.KIND}"
        rules = {"QueueConfigurations": [{"QueueArn": arn, "Events": ["s3:ObjectCreated:*"]}]}
        configure = s3.put_bucket_notification_configuration
        configure(Bucket="photos", NotificationConfiguration=rules)

        def put(prefix):
            for number in range(50):
                s3.put_object(Bucket="photos", Key=f"{prefix}/{number}", Body=b"x")
                acknowledged.add(f"photos/{prefix}/{number}")

        def is_delivered():
            events = [it for it in self.broker.messages() if "photos/" in it.get("Key", "")]
            created = {it["Key"] for it in events if it["EventName"] == "s3:ObjectCreated:Put"}
            return created == acknowledged

        # Warnings about the outage name the target.
        self.store.announced.append("sink")
        put("before")
        self.broker.stop()
        put("outage")
        self.store.kill()
        self.store.start()
        put("restarted")
        self.assert_fails("cannot connect")
        alerts = {"target:sink", "notification:photos/sink"}
        wait("the outage raises alerts", lambda: alerts <= self.alerts(), 60)
        self.broker.start()
        put("after")
        wait("every acknowledged write is delivered", is_delivered, 180)
        wait("the repair ends the alerts", lambda: not alerts & self.alerts(), 180)
        configure(Bucket="photos", NotificationConfiguration={})


class Nats(AnyBroker, TargetCase):
    BROKER, RESPONSE = broker_servers.Nats, r"stream events, sequence \d+"

    def test_a_stream_can_reject_an_event(self):
        self.broker.create_topic("small", max_msg_size=10)
        self.target("set", "--subject", "small")
        self.assert_fails("exceeds maximum")

    def test_core_nats_notices_a_denial(self):
        before = self.count_test_events()
        self.target("set", "--jetstream=false")
        self.assert_works("received by the server")
        wait("the event arrives", lambda: self.count_test_events() == before + 1)
        self.target("set", "--subject", "denied")
        self.assert_fails("Permissions Violation")

    def test_the_server_may_demand_tls(self):
        self.reroute("--url", self.broker.url.replace("tls", "nats"), "--no-target-ca")
        self.assert_fails("certificate")

    def test_a_token(self):
        with broker_servers.TokenNats() as broker:
            self.store.manage("DELETE", "targets/sink").expect(204)
            self.target("create", *broker.arguments())
            self.assert_works("received by the server")
            self.target("set", "--no-token")
            self.assert_fails("authorization")


class RabbitMq(AnyBroker, TargetCase):
    BROKER, RESPONSE = broker_servers.RabbitMq, "confirmed by the broker"

    def test_a_full_queue_and_missing_names(self):
        url = f"amqp://127.0.0.1:{self.broker.plain_port}"
        self.broker.create_topic("small", {"x-max-length": 1, "x-overflow": "reject-publish"})
        self.reroute("--url", f"{url}/%2F", "--no-target-ca", "--routing-key", "small")
        self.assert_works(self.RESPONSE)
        self.assert_fails("may be full")
        self.target("set", "--exchange", "missing")
        self.assert_fails("no exchange 'missing'")
        self.target("set", "--url", f"{url}/missing")
        self.assert_fails("check the URL")

    def test_an_exchange_routes_by_the_headers_of_minio(self):
        wanted = {"minio-bucket": "routed", "minio-event": "s3:ObjectCreated:Put"}
        self.broker.create_topic("puts")
        with self.broker.connect() as connection:
            channel = connection.channel()
            channel.exchange_declare("by-header", "headers", durable=True)
            channel.queue_bind("puts", "by-header", arguments=wanted | {"x-match": "all"})
        self.target("set", "--exchange", "by-header")
        self.subscribe("routed")
        s3 = self.store.s3()
        s3.put_object(Bucket="routed", Key="a")
        s3.delete_object(Bucket="routed", Key="a")

        def is_set_aside():
            s3.put_object(Bucket="routed", Key="b")
            return self.status("routed")["rejectedEvents"]

        [unroutable] = wait("the deletion is set aside", is_set_aside, 90)
        self.assertEqual(unroutable["event"], "s3:ObjectRemoved:Delete")
        with self.broker.connect() as connection:
            _, properties, body = connection.channel().basic_get("puts")
        self.assertEqual((properties.headers, json.loads(body)["Key"]), (wanted, "routed/a"))


class Kafka(AnyBroker, TargetCase):
    BROKER, RESPONSE = broker_servers.Kafka, r"partition \d, offset \d+"

    def test_scram_and_anonymous_access(self):
        for mechanism in ["scram-sha-256", "SCRAM-SHA-512"]:
            self.target("set", "--sasl", mechanism)
            self.assert_works(self.RESPONSE)
        self.target("set", "--url", f"kafka://{self.broker.plain}", "--no-target-ca", "--user=")
        self.assert_works(self.RESPONSE)

    def test_a_quota_slows_events_down_without_repeating_them(self):
        self.target("set", "--timeout", "5s")
        self.subscribe("limited")
        self.broker.set_quota(2_048)
        self.addCleanup(self.broker.set_quota, 1 << 30)
        s3, keys = self.store.s3(), [f"limited/{number}" for number in range(80)]
        for key in keys:
            s3.put_object(Bucket="limited", Key=key.removeprefix("limited/"))
        wait("all are acknowledged", lambda: self.status("limited")["state"] == "current", 180)
        stored = [it["Key"] for it in self.broker.messages() if it.get("Key") in keys]
        self.assertEqual(sorted(stored), sorted(keys))


if __name__ == "__main__":
    unittest.main()
