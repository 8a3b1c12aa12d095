"""Repositories in a bucket that is replicated to another store, and events for publications."""

import http.server
import json
import threading
import unittest

from formats import FORMATS, Files
from store import BUCKET, ROOT, Case, Store, until
from zig import Zig


class Declarative(Files):
    """The default schema."""

    FORMAT, ERROR_TYPE = "declarative", "application/json"
    PACKAGE = "team/tool"

    def index(self, package):
        return f"{self.base}/v1/{package}/versions"

    def download(self, package, version):
        return f"{self.base}/v1/{package}/{version}/any/blob"

    def sentence(self, answer):
        return answer.json()["error"]["message"]


KINDS = [*FORMATS, Zig, Declarative]


def add_target(store, name, kind, **settings):
    store.manage("POST", "targets", {"name": name, "kind": kind, "settings": settings}).expect(201)


def replicate(store, bucket):
    rule = {"target": "other", "toBucket": bucket, "permanentDeletes": True}
    store.manage("PUT", f"buckets/{bucket}/replication", {"rules": [rule]}).expect(204)


def settle(store):
    def is_current():
        found = store.manage("GET", "deliveries").expect(200).json()["destinations"]
        return all(it["state"] == "current" for it in found)

    until("everything is delivered", is_current)


def finds(repository, package):
    """Whether the search by name, the full-text search and the pages all have a package."""
    store, query = repository.store, f"repository={repository.name}"
    responses = [
        store.manage("GET", f"packages?{query}"),
        store.manage("GET", f"packages/search?{query}"),
        store.ask("GET", f"/r/{repository.name}/-/web/packages"),
    ]
    return all(package.encode() in it.expect(200).body for it in responses)


class Webhook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.server.events.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        self.send_response_only(204)
        self.end_headers()


class SiteReplica(Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.other = Store()
        cls.addClassCleanup(cls.other.remove)
        for store, to in (cls.store, cls.other), (cls.other, cls.store):
            add_target(store, "other", "s3", url=to.url, accessKey=ROOT.access, secret=ROOT.secret)
            for bucket in BUCKET, "plain", "versioned", "announced":
                store.s3().create_bucket(Bucket=bucket)
            enabled = {"Status": "Enabled"}
            store.s3().put_bucket_versioning(Bucket="versioned", VersioningConfiguration=enabled)

    def tearDown(self):
        self.other.check_log()

    def assert_read_only(self, repository):
        response = repository.publish(repository.PACKAGE, "9.0.0").expect(403)
        self.assertIn("read-only replica", repository.complaint(response))
        self.assertIn("read-only replica", repository.store.registry("show", repository.name))

    def adopt(self, primary):
        terms = ["--signatures", "off"] if isinstance(primary, Zig) else []
        return type(primary)(self.other, "--website", "true", *terms, name=primary.name)

    def test_every_format_is_served_read_only_and_follows(self):
        primaries = [kind(self.store) for kind in KINDS]
        for it in primaries:
            it.published(it.PACKAGE, "1.0.0")
        replicate(self.store, BUCKET)
        settle(self.store)
        replicas = [self.adopt(it) for it in primaries]
        for it in replicas:
            self.assertEqual(it.versions(it.PACKAGE), ["1.0.0"])
            self.assertTrue(finds(it, it.PACKAGE))
            self.assert_read_only(it)
            for action, body in ("delete", {"name": it.PACKAGE, "version": "1.0.0"}), ("purge", {}):
                self.other.manage("POST", f"repositories/{it.name}/{action}", body).expect(403)
            category = {"slug": "tools"}
            self.other.manage("PUT", f"repositories/{it.name}/category", category).expect(403)

        contents = [it.published(it.PACKAGE, "2.0.0") for it in primaries]
        for it in primaries:
            it.published(f"{it.PACKAGE}two", "1.0.0")
        settle(self.store)
        for it, content in zip(replicas, contents, strict=True):
            self.assertEqual(it.versions(it.PACKAGE), ["1.0.0", "2.0.0"])
            self.assertEqual(it.read(it.PACKAGE, "2.0.0").expect(200).body, content)
            until("the new package is found", lambda it=it: finds(it, f"{it.PACKAGE}two"))
            it.verify()

        self.other.stop()  # Flushes the statistics.
        with open(f"{self.other.folder}/log") as log:
            self.assertNotIn("cannot store the latest statistics", log.read())
        self.other.start()
        for it in replicas:
            self.other.manage("DELETE", f"repositories/{it.name}?objects=delete").expect(409)
            self.other.registry("delete", it.name)
        self.assertEqual(self.other.objects(""), self.store.objects(""))

    def test_failover_and_the_way_back(self):
        for bucket in "plain", "versioned":
            first = Declarative(self.store, "--bucket", bucket)
            name, package = first.name, first.PACKAGE
            first.published(package, "1.0.0")
            self.assertEqual(first.versions(package), ["1.0.0"])
            replicate(self.store, bucket)
            settle(self.store)
            second = Declarative(self.other, "--bucket", bucket, name=name)
            self.other.registry("promote", name)
            second.published(package, "2.0.0")

            self.store.registry("demote", name)
            self.assert_read_only(first)
            replicate(self.other, bucket)
            self.other.registry("demote", name)
            settle(self.other)
            self.store.registry("promote", name)
            self.assertEqual(first.versions(package), ["1.0.0", "2.0.0"])
            first.published(package, "3.0.0")
            settle(self.store)
            self.assert_read_only(second)
            for it in first, second:
                self.assertEqual(it.versions(package), ["1.0.0", "2.0.0", "3.0.0"])
                it.verify()
        audit = self.other.coffer("audit", "list", "--category", "packages", "--json")
        self.assertEqual(audit.count('"replica"'), 4)

    def test_a_repository_from_before_versioning_can_be_demoted(self):
        s3 = self.store.s3()
        s3.create_bucket(Bucket="late")
        self.store.registry("create", "late", "--format", "npm", "--bucket", "late")
        s3.put_bucket_versioning(Bucket="late", VersioningConfiguration={"Status": "Enabled"})
        self.store.registry("demote", "late")
        self.assertIn("read-only replica", self.store.registry("reindex", "late", code=None))

    def test_every_format_announces_a_publication_once(self):
        hook = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Webhook)
        hook.events = []
        threading.Thread(target=hook.serve_forever, daemon=True).start()
        self.addCleanup(hook.server_close)
        self.addCleanup(hook.shutdown)
        url = f"http://127.0.0.1:{hook.server_port}"
        add_target(self.store, "hook", "webhook", url=url, noTest=True)
        rules = [{"target": "hook", "events": ["coffer:PackagePublished"]}]
        request = {"rules": rules, "noTest": True}
        self.store.manage("PUT", "buckets/announced/notifications", request).expect(204)
        expected = []
        for kind in KINDS:
            repository = kind(self.store, "--bucket", "announced")
            repository.published(kind.PACKAGE, "1.0.0")
            expected.append(f"announced/{repository.name}/{kind.PACKAGE}")
            if kind is Zig:
                repository.release(kind.PACKAGE, "2.0.0", draft=True)
        settle(self.store)
        self.assertCountEqual([event["Key"] for event in hook.events], expected)


if __name__ == "__main__":
    unittest.main()
