"""Writes what involves other servers, or runs by itself: targets, deliveries, imports and reports.

The other servers run only while the sample is written. Deliveries succeed at first, and then wait.
`backlogs.rs` receives those that wait.
"""

import datetime
import email.utils
import re
import urllib.parse

import archives
from mock_upstream import Handler, MockUpstream, reply
from relay import Relay, error
from sample_store import DIRECTORY, PORTS, content, elements, listen_at
from store import Request, Store, until
from target_case import certificate

SETTINGS = '[log]\nbucket_interval = "1 s"\n'
TOKEN = "the-token-of-a-sample-target"
SIGNING_KEY = "the signing key of a sample webhook"
VERSIONING = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
TAGS = b"<Tagging><TagSet><Tag><Key>state</Key><Value>cold</Value></Tag></TagSet></Tagging>"
# Imported versions are older by this much, so that lifecycle rules are due for them.
AGE = datetime.timedelta(days=2000)


class Webhook(MockUpstream):
    class Receiver(Handler):
        def do_POST(self):
            self.rfile.read(int(self.headers["content-length"]))
            self.do_GET()

    server_bind = listen_at("webhook")

    def __init__(self):
        super().__init__(reply(200))
        self.RequestHandlerClass = self.Receiver


class StoreRelay(Relay):
    server_bind = listen_at("s3")


def aged(response):
    def earlier(match):
        return (datetime.date.fromisoformat(match[0].decode()) - AGE).isoformat().encode()

    headers = dict(response.headers)
    if modified := headers.get("last-modified"):
        date = email.utils.parsedate_to_datetime(modified) - AGE
        headers["last-modified"] = email.utils.format_datetime(date, usegmt=True)
    body = re.sub(rb"(?<=<LastModified>)[\d-]{10}", earlier, response.body)
    return response._replace(headers=headers, body=body)


def create_target(store, name, kind, url, *flags, **files):
    """Each of `files` is the text for a flag that names a file."""
    paths = {flag: DIRECTORY / flag for flag in files}
    for flag, path in paths.items():
        path.write_text(files[flag])
        flags += (f"--{flag.replace('_', '-')}", str(path))
    store.coffer("target", "create", name, "--kind", kind, "--url", url, *flags)
    for path in paths.values():
        path.unlink()


def expect_target(store, name):
    shown = store.manage("GET", f"targets/{name}").json()
    stored = {field: it for field, it in shown.items() if field not in ("health", "usedBy")}
    store.expect(f"/api/v1/targets/{name}", "management", json=stored)


def write_unused_targets(store, phase, ca):
    """Their secrets are stored, but no test connects with them."""
    address, login = f"127.0.0.1:{PORTS['unused']}", {"secret_file": "a sample password"}
    proxy = {"proxy_file": f"http://anna:secret@{address}"}
    s3 = ["--access-key", "SAMPLE", "--region", "eu-west-1", "--bucket", "backups/daily"]
    kafka = ["--topic", "events", "--user", "anna", "--sasl", "scram-sha-512"]
    amqp = ["--exchange", "s3", "--routing-key", "events", "--user", "anna"]
    for kind, url, flags, files in [
        ("s3", f"https://{address}", s3, login | proxy),
        ("webhook", f"https://{address}/secret", [], proxy),
        ("kafka", f"kafkas://{address}", kafka, login),
        ("nats", f"tls://{address}", ["--subject", "s3.a", "--jetstream"], {"token_file": TOKEN}),
        ("amqp", f"amqps://{address}/site", amqp, login),
    ]:
        create_target(store, f"{kind}-{phase}", kind, url, *flags, **files, target_ca=ca)
        expect_target(store, f"{kind}-{phase}")


def destination(store, bucket, kind):
    """The state of the only destination of a bucket's rules; empty until the rules have started."""
    found = store.manage("GET", f"buckets/{bucket}/{kind}").expect(200).json()["destinations"]
    return found[0] if found else {}


def wait_for(store, bucket, kind, state):
    def has_state():
        return destination(store, bucket, kind).get("state") == state

    until(f"the {kind} of {bucket} is {state}", has_state, 120)


def expect_rules(store, bucket, kind):
    path = f"buckets/{bucket}/{kind}"
    store.expect(
        f"/api/v1/{path}", "management", json={"rules": store.manage("GET", path).json()["rules"]}
    )


def create_versioned(store, bucket):
    store.signed(Request("PUT", f"/{bucket}")).expect(200)
    store.signed(Request("PUT", f"/{bucket}?versioning=", VERSIONING)).expect(200)


def expect_versions(store, bucket):
    names = ("Key", "VersionId", "IsLatest", "LastModified", "ETag", "Size", "StorageClass")
    store.expect_elements(f"/{bucket}?versions=", *names)


def put_at(far, path, length):
    """Writes a version to the other store. Returns its path, and the checks of a copy."""
    data, headers = content(path, length), {"x-amz-meta-origin": "far"}
    returned = far.signed(Request("PUT", path, data, headers)).expect(200).headers
    checks = {"sha256": archives.sha256(data), "headers": headers | {"etag": returned["etag"]}}
    return f"{path}?versionId={returned['x-amz-version-id']}", checks


def write_import(store, far, relay, phase):
    bucket = f"imported-{phase}"
    create_versioned(far, bucket)
    for length, key in enumerate(["cold/a", "cold/a", "hidden", "warm"], 100):
        path, checks = put_at(far, f"/{bucket}/{key}", length)
        store.expect(path, **checks)
    far.signed(Request("DELETE", f"/{bucket}/hidden")).expect(204)
    relay.spoil(f"^(GET|HEAD) /{bucket}", aged, times=1000)
    store.coffer("import", "s3", "source", bucket)
    store.expect(f"/{bucket}/hidden", status=404)
    return bucket


def write_transitions(store, bucket):
    """The bucket has imported versions, which are old enough. One rule waits for a tag."""

    def step(name, days, count, to):
        return f"<{name}><{days}>{count}</{days}><StorageClass>{to}</StorageClass></{name}>"

    def rule(name, condition, steps):
        condition = f"<And>{condition}<ObjectSizeGreaterThan>1</ObjectSizeGreaterThan></And>"
        head = f"<ID>{name}</ID><Status>Enabled</Status><Filter>{condition}</Filter>"
        return f"<Rule>{head}{steps}</Rule>"

    steps = step("Transition", "Days", 30, "STANDARD_IA")
    steps += step("Transition", "Days", 36500, "GLACIER_IR")
    steps += step("NoncurrentVersionTransition", "NoncurrentDays", 30, "ONEZONE_IA")
    text = rule("cold", "<Prefix>cold/</Prefix>", steps)
    tag = "<Tag><Key>state</Key><Value>cold</Value></Tag>"
    text += rule("tagged", tag, step("Transition", "Days", 30, "GLACIER_IR"))
    path = f"/{bucket}?lifecycle="
    store.call("PUT", path, f"<LifecycleConfiguration>{text}</LifecycleConfiguration>".encode())
    store.expect(path, contains=re.findall(r"<\w+>[^<]+</\w+>", text))

    def have_moved():
        classes = elements(store.call("GET", f"/{bucket}?versions="), "StorageClass")
        return classes == ["STANDARD_IA", "ONEZONE_IA", "STANDARD", "STANDARD"]

    until("the versions have their new classes", have_moved, 120)
    expect_versions(store, bucket)
    store.expect_write(Request("PUT", f"/{bucket}/warm?tagging=", TAGS), 200)


def expect_tagged_transitions(store):
    """The lifecycle job sleeps for a minute, so both buckets are tagged before a test waits."""
    # New rules in any bucket wake the job, if the leader receives them.
    rule = "<Status>Enabled</Status><Filter/><Expiration><Days>36500</Days></Expiration>"
    text = f"<LifecycleConfiguration><Rule>{rule}</Rule></LifecycleConfiguration>"
    store.expect_write(Request("PUT", "/plain?lifecycle=", text.encode()), 200)
    moved = {"x-amz-storage-class": "GLACIER_IR"}
    for phase in ("early", "late"):
        store.expect_afterwards(f"/imported-{phase}/warm", headers=moved, eventually=True)


def write_replicas(store, far, phase):
    bucket = f"replicas-{phase}"
    for each in (store, far):
        create_versioned(each, bucket)
    for length, key in enumerate(["key", "key", "hidden"], 100):
        path, checks = put_at(far, f"/{bucket}/{key}", length)
        checks["headers"]["x-amz-replication-status"] = "REPLICA"
        store.expect(path, **checks)
    far.signed(Request("DELETE", f"/{bucket}/hidden")).expect(204)
    far.coffer("bucket", "replication", "create", bucket, "--target=sample", "--to-bucket", bucket)
    wait_for(far, bucket, "replication", "current")
    store.expect(f"/{bucket}/hidden", status=404)
    expect_versions(store, bucket)


def write_reports(store, phase):
    """A later date adds reports, so nothing expects a whole listing of their bucket."""

    def delivered(prefix):
        return elements(store.call("GET", f"/reports?prefix={prefix}"), "Key")

    used, idle = f"logged-{phase}", f"idle-{phase}"
    for bucket, flags in [(used, ["--partition-by=event-time"]), (idle, [])]:
        store.call("PUT", f"/{bucket}")
        to = ["--to-bucket=reports", f"--to-prefix={bucket}-"]
        store.coffer("bucket", "logging", "set", bucket, *to, *flags)
    names = ("TargetBucket", "TargetPrefix", "PartitionDateSource")
    store.expect_elements(f"/{used}?logging=", *names)

    def is_logged():
        store.call("PUT", f"/{used}/key", b"logged")
        return delivered(used)

    until("an access log is delivered", is_logged, 120)
    to = ["--to-bucket=reports", f"--to-prefix=inventory-{phase}"]
    store.coffer("bucket", "inventory", "set", used, "all", *to, "--weekly", "--all-versions")
    names = ("Id", "IsEnabled", "Bucket", "Prefix", "Frequency", "IncludedObjectVersions", "Field")
    store.expect_elements(f"/{used}?id=all&inventory=", *names)
    until("an inventory is delivered", lambda: len(delivered(f"inventory-{phase}")) == 3, 120)
    for key in [delivered(used)[0], *delivered(f"inventory-{phase}")]:
        path = f"/reports/{urllib.parse.quote(key)}"
        store.expect(path, sha256=archives.sha256(store.call("GET", path).body))

    # Nothing else addresses this bucket, so any log of it is a new one.
    assert not delivered(idle)
    store.expect_write(Request("PUT", f"/{idle}/key", b"logged"), 200)
    store.expect_afterwards(f"/reports?prefix={idle}", contains=[f"<Key>{idle}-"], eventually=True)


class Outbound:
    """The other servers, and what is written with them."""

    def __init__(self, store, cleanup):
        self.store, self.far = store, Store()
        cleanup.callback(self.far.remove)
        self.relay, self.webhook = StoreRelay(self.far.port), Webhook()
        cleanup.callback(self.disconnect)
        with open(certificate(self.far.folder, "ca")[0]) as file:
            self.ca = file.read()

    def disconnect(self):
        for server in (self.relay, self.webhook):
            server.shutdown()
            server.server_close()

    def write(self, phase):
        store = self.store
        if phase == "early":
            self.connect()
        write_unused_targets(store, phase, self.ca)
        write_transitions(store, write_import(store, self.far, self.relay, phase))
        write_replicas(store, self.far, phase)
        write_reports(store, phase)
        if phase == "early":
            self.write_delivered()
        self.write_waiting(phase)
        if phase == "late":
            self.expect_deliveries()
            expect_tagged_transitions(store)

    def connect(self):
        store, key, back = self.store, self.far.key(), self.store.key()
        for at, name, url, its in [
            (store, "source", self.relay.url, key),
            (store, "replica", self.relay.url, key),
            (self.far, "sample", store.url, back),
        ]:
            create_target(at, name, "s3", url, "--access-key", its.access, secret_file=its.secret)
        secret = f"whsec_{archives.b64(SIGNING_KEY.encode())}"
        url = f"{self.webhook.url}/events"
        create_target(store, "hook", "webhook", url, secret_file=secret, token_file=TOKEN)
        for name in ("source", "replica", "hook"):
            expect_target(store, name)
        store.call("PUT", "/reports")
        create_versioned(store, "sending")
        create_versioned(self.far, "copies")
        rule = ["create", "sending", "--prefix=out/"]
        store.coffer("bucket", "notification", *rule, "--target=hook", "--suffix=.jpg")
        store.coffer("bucket", "replication", *rule, "--target=replica", "--to-bucket=copies")
        store.expected["notifications"] = {
            "bucket": "sending",
            "target": "hook",
            "authorization": f"Bearer {TOKEN}",
            "signingKey": SIGNING_KEY,
            "events": [],
        }
        creation = {"port": "s3", "method": "PUT", "status": 200}
        store.expected["replication"] = {
            "bucket": "sending",
            "target": "replica",
            "key": key._asdict(),
            "setup": [
                creation | {"path": "/copies"},
                creation | {"path": "/copies?versioning=", "body": VERSIONING.hex()},
            ],
            "replicas": [],
            "afterwards": [],
        }

    def send(self, key, status):
        """Writes a version that the replication rule selects."""
        data, header = content(key, 200), "x-amz-replication-status"
        version = self.store.call("PUT", f"/sending/{key}", data).headers["x-amz-version-id"]
        path, sha256 = f"{key}?versionId={version}", archives.sha256(data)
        self.store.expect(f"/sending/{path}", sha256=sha256, headers={header: status})
        later = {"port": "s3", "status": 200, "sha256": sha256, "eventually": True}
        for name, bucket, value in [
            ("replicas", "copies", "REPLICA"),
            ("afterwards", "sending", "COMPLETED"),
        ]:
            request = later | {"path": f"/{bucket}/{path}", "headers": {header: value}}
            self.store.expected["replication"][name].append(request)

    def write_delivered(self):
        """One event is delivered, and one is given up. Then both destinations stay down."""
        store = self.store
        self.send("out/delivered.jpg", "COMPLETED")
        # Replication adds an event. In the releases that write these stores, `skip` gives up the
        # oldest event, even if no rule selects it.
        for kind in ("replication", "notifications"):
            wait_for(store, "sending", kind, "current")
        assert self.webhook.seen
        self.webhook.behavior = reply(503)
        self.relay.spoil("/copies", error(503, "ServiceUnavailable"), times=100_000)
        self.send("out/skipped.jpg", "PENDING")
        wait_for(store, "sending", "notifications", "failing")
        skip = {"action": "skip", "target": "hook"}
        store.manage("POST", "buckets/sending/notifications/control", skip).expect(204)
        until("it is lost", lambda: destination(store, "sending", "notifications")["lost"] == 1)
        wait_for(store, "sending", "notifications", "current")

    def write_waiting(self, phase):
        store, key = self.store, f"out/{phase}.jpg"
        self.send(key, "PENDING")
        self.send(f"out/{phase}.txt", "PENDING")
        store.call("PUT", f"/sending/private/{phase}.jpg", b"no rule selects this")
        store.call("DELETE", f"/sending/{key}")
        names = ("ObjectCreated:Put", "ObjectRemoved:DeleteMarkerCreated")
        store.expected["notifications"]["events"] += [f"s3:{it} sending/{key}" for it in names]
        hidden = {"port": "s3", "path": f"/copies/{key}", "status": 404, "eventually": True}
        store.expected["replication"]["replicas"].append(hidden)

    def expect_deliveries(self):
        store = self.store
        private = {"port": "s3", "path": "/copies?prefix=private", "status": 200}
        store.expected["replication"]["replicas"].append(private | {"elements": {"Key": []}})
        # A bucket without changes, so that no broker is contacted.
        store.call("PUT", "/brokered")
        for kind in ("kafka", "nats", "amqp"):
            rule = ["--event=s3:ObjectTagging:*", "--minio-names", f"--target={kind}-early"]
            store.coffer("bucket", "notification", "create", "brokered", *rule)
        expect_rules(store, "brokered", "notifications")
        for kind in ("notifications", "replication"):
            expect_rules(store, "sending", kind)
        lost = {"destinations": [{"target": "hook", "lost": 1}]}
        path = "/api/v1/buckets/sending/notifications"
        store.expect(path, "management", json=lost, eventually=True)
