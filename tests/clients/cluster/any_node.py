"""Everything through any node: a change made through one counts on the next request to another."""

import http.client
import io
import itertools
import json
import socket
import time
import unittest
import zipfile
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit

from nodes import Cluster, Request, wait

# isort: split
import declarative
from archives import digest, pattern
from formats import FORMATS, Oci
from more_formats import Debian
from relayed import Origin, group
from rotation import Browser, Rotation
from store import Store
from zig import Zig

NUMBERS = itertools.count()


def policy(effect, bucket, **more):
    resource = f"arn:aws:s3:::{bucket}/*"
    statement = {"Effect": effect, "Action": "s3:GetObject", "Resource": resource, **more}
    return json.dumps({"Version": "2012-10-17", "Statement": [statement]})


def at_once(work, items):
    with ThreadPoolExecutor(len(items)) as pool:
        return list(pool.map(work, items))


class AnyNode(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(3, settings='[lifecycle]\nday = "1 s"\n')
        cls.addClassCleanup(cls.cluster.close)
        cls.nodes = cls.cluster.nodes
        cls.any = Rotation(cls.nodes)
        cls.follower, cls.other = cls.cluster.followers()
        cls.s3 = cls.follower.s3()

    def setUp(self):
        self.bucket = f"bucket-{next(NUMBERS)}"
        self.path = f"/{self.bucket}/file"
        self.follower.signed(Request("PUT", f"/{self.bucket}")).expect(200)
        self.other.signed(Request("PUT", self.path, b"content")).expect(200)

    def assert_reads(self, status, **options):
        found = [node.signed(Request("GET", self.path), **options).status for node in self.nodes]
        self.assertEqual(found, [status] * 3)

    def test_keys_and_policies_count_at_once(self):
        reader = {"name": "reader", "text": policy("Allow", self.bucket)}
        self.any.manage("POST", "policies", reader).expect(201)
        self.any.user("ben", "reader")
        for node in self.nodes:
            key = node.key(user="ben")
            self.assert_reads(200, key=key)
            for effect, status in [("Deny", 403), ("Allow", 200)]:
                change = {"text": policy(effect, self.bucket)}
                node.manage("PUT", "policies/reader", change).expect(200)
                self.assert_reads(status, key=key)
            node.manage("DELETE", f"access-keys/{key.access}").expect(204)
            self.assert_reads(403, key=key)

    def test_bucket_policies_count_at_once(self):
        self.s3.delete_public_access_block(Bucket=self.bucket)
        public = policy("Allow", self.bucket, Principal="*").encode()
        for node in self.nodes:
            node.signed(Request("PUT", f"/{self.bucket}?policy", public)).expect(200, 204)
            self.assert_reads(200, key=None)
            node.signed(Request("DELETE", f"/{self.bucket}?policy")).expect(204)
            self.assert_reads(403, key=None)

    def test_a_user_name_is_taken_once(self):
        def create(node):
            return node.manage("POST", "users", {"name": "twin"}).status

        self.assertEqual(sorted(at_once(create, self.nodes * 3)), [201] + [409] * 8)

    def test_a_console_session_works_and_ends_on_all(self):
        browser = Browser(self.follower)
        paths = ["/api/v1/me", "/api/v1/users", f"/s3{self.path}"]
        for node, path in itertools.product(self.nodes, paths):
            browser.send(node, "GET", path).expect(200)
        browser.send(self.other, "DELETE", f"/s3/{self.bucket}?publicAccessBlock").expect(204)
        browser.send(self.other, "DELETE", "/api/v1/session").expect(204)
        for node, path in itertools.product(self.nodes, paths):
            browser.send(node, "GET", path).expect(401)

    def test_twenty_versions_published_at_once_all_arrive(self):
        versions = sorted(f"1.{number}.0" for number in range(20))
        for kind in [*FORMATS, Zig]:
            with self.subTest(kind.FORMAT):
                repository, package = kind(self.any), kind.PACKAGE
                artifacts = {x: repository.artifact(package, x, pattern(x, 900)) for x in versions}
                uploads = [repository.upload(package, *pair) for pair in artifacts.items()]
                for response in at_once(self.any.send, uploads):
                    response.expect(200, 201)
                for _ in self.nodes:
                    self.assertEqual(repository.versions(package), versions)
                for version, artifact in artifacts.items():
                    self.assertEqual(repository.read(package, version).body, artifact)
                repository.verify()

    def test_a_layer_is_pushed_in_chunks_to_alternating_nodes(self):
        repository, layer = Oci(self.any), pattern(1, 300_000)
        location = repository.begin("app")
        for start in range(0, len(layer), 100_000):
            chunk = repository.chunk(location, start, layer[start : start + 100_000])
            location = repository.location(self.any.send(chunk).expect(202))
        self.any.send(repository.completion(location, digest(layer))).expect(201)
        for node in self.nodes:
            node.ask("HEAD", repository.blob("app", digest(layer))).expect(200)
            self.assertEqual(node.ask("GET", repository.blob("app", digest(layer))).body, layer)

    def test_all_nodes_share_one_download_and_one_signed_index(self):
        origin = Origin(self.follower, Debian)
        self.addCleanup(origin.stop)
        artifact = origin.packages.published("public", "1.0", size=3 << 20)
        both = group(Debian(self.other), origin.cache(ttl="5m"))
        both.published("tool", "1.0")
        self.assertEqual(both.versions("tool") + both.versions("public"), ["1.0"] * 2)

        def everywhere(path):
            return set(at_once(lambda node: node.ask("GET", path).expect(200).body, self.nodes))

        self.assertEqual(len(everywhere(both.index(""))), 1)
        for _ in range(2):
            self.assertTrue(everywhere(both.download("public", "1.0")) == {artifact})
        self.assertEqual(origin.requests_for(".deb"), 1)

    def test_declarative_responses_and_searches_are_never_stale(self):
        repository = declarative.Repository(self.any)
        for count, version in enumerate(["1.0.0", "2.0.0"], 1):
            repository.publish(f"team/tool/{version}/any").expect(201)
            repository.publish(f"team/widget-{count}/1.0.0/any").expect(201)
            for node in self.nodes:
                latest = node.ask("GET", f"/r/{repository.name}/v1/team/tool/latest").expect(200)
                self.assertIn(version, latest.body.decode())
                found = node.manage("GET", "packages/search?query=widget").expect(200).json()
                self.assertEqual(found["total"], count)

    def test_a_share_link_has_one_limit(self):
        terms = {"kind": "file", "key": "file", "maxDownloads": 4}
        share = self.follower.manage("POST", f"buckets/{self.bucket}/shares", terms).expect(201)
        url = urlsplit(share.json()["url"])
        responses = at_once(lambda node: node.ask("GET", url.path, key=None), self.nodes * 3)
        self.assertEqual([x.body for x in responses if x.status == 200], [b"content"] * 4)

    def test_zip_downloads_and_jobs(self):
        request = {"selection": {"keys": ["file"]}}
        download = self.follower.manage("POST", f"buckets/{self.bucket}/downloads", request)
        archive = self.other.manage("GET", download.json()["url"].removeprefix("/api/v1/"))
        self.assertEqual(zipfile.ZipFile(io.BytesIO(archive.body)).read("file"), b"content")
        request["kind"] = "delete"
        job = self.follower.manage("POST", f"buckets/{self.bucket}/jobs", request).json()["id"]
        wait("it ends", lambda: self.any.manage("GET", f"jobs/{job}").json()["finishedAt"])
        self.assert_reads(404)
        entries = self.other.manage("GET", "audit?action=CreateJob").expect(200)
        self.assertIn(job, entries.body.decode())

    def test_racing_nodes_agree_on_the_first_encryption_key(self):
        headers = {"x-amz-server-side-encryption": "AES256"}
        uploads = [Request("PUT", f"{self.path}-{n}", pattern(n, 99), headers) for n in range(6)]
        for response in at_once(Rotation([self.follower, self.other]).signed, uploads):
            response.expect(200)
        for node, upload in itertools.product(self.nodes, uploads):
            self.assertEqual(node.signed(Request("GET", upload.path)).body, upload.body)

    def test_a_disabled_encryption_key_counts_at_once(self):
        self.other.manage("POST", "kms/keys", {"name": "payroll"}).expect(201)
        self.s3.put_object(
            Bucket=self.bucket, Key="file", ServerSideEncryption="aws:kms", SSEKMSKeyId="payroll"
        )
        self.assert_reads(200)
        self.other.coffer("kms", "disable", "payroll", "--yes")
        self.assert_reads(400)

    def test_object_lock_holds_on_all(self):
        self.s3.create_bucket(Bucket="locked", ObjectLockEnabledForBucket=True)
        put = self.s3.put_object(Bucket="locked", Key="file", ObjectLockLegalHoldStatus="ON")
        for node in self.nodes:
            node.signed(Request("DELETE", f"/locked/file?versionId={put['VersionId']}")).expect(403)

    def test_lifecycle_rules_expire_objects(self):
        rules = {"Rules": [{"Status": "Enabled", "Filter": {}, "Expiration": {"Days": 1}}]}
        self.s3.put_bucket_lifecycle_configuration(Bucket=self.bucket, LifecycleConfiguration=rules)
        wait("it expires", lambda: self.any.signed(Request("GET", self.path)).status == 404)
        self.assert_reads(404)

    def test_a_slow_get_finishes_although_its_object_is_deleted(self):
        def stored():
            return sum(node.live_bytes() for node in self.nodes)

        # Larger than socket buffers and read-ahead together.
        content = pattern(1, 40 << 20)
        self.other.signed(Request("PUT", self.path, content)).expect(200)
        self.other.signed(Request("PUT", f"{self.path}-unread", content[: 2 << 20])).expect(200)
        url = self.s3.generate_presigned_url("get_object", {"Bucket": self.bucket, "Key": "file"})
        wire = self.follower.begin(Request("GET", url.removeprefix(self.follower.url)), key=None)
        wire.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 17)
        with wire.socket, http.client.HTTPResponse(wire.socket) as response:
            response.begin()
            before, received = stored(), b""
            for path in [self.path, f"{self.path}-unread"]:
                self.other.signed(Request("DELETE", path)).expect(204)
            # The release of the second object shows that gc has passed the first.
            while stored() > before - (2 << 20):
                self.assertLess(len(received), 8 << 20, "gc released nothing")
                received += response.read(1 << 15)
                time.sleep(0.2)
            self.assertEqual(digest(received + response.read()), digest(content))
        wait("its space is released", lambda: stored() < before - len(content), 60)

    def test_node_commands(self):
        listed = self.follower.cli_json("node", "list")
        fields = {"cluster", "epoch", "self", "leader", "healthy", "tolerates", "nodes"}
        self.assertEqual(set(listed), fields)
        fields = {"id", "address", "role", "state", "version", "applied", "stored"}
        self.assertEqual(set(listed["nodes"][0]), fields)
        text = self.follower.coffer("node", "list", "--drives")
        for node in self.nodes:
            self.assertIn(node.drives[0], text)
        self.follower.manage("POST", "nodes/drain", {"node": "nobody"}).expect(404)
        preview = {"node": self.other.address, "preview": True}
        self.follower.manage("POST", "nodes/drain", preview).expect(409)
        self.assertIn("--yes", self.follower.coffer("node", "remove", self.other.address, code=2))


class WithoutPeers(unittest.TestCase):
    def test_a_store_lists_itself(self):
        store = Store()
        self.addCleanup(store.remove)
        listed = json.loads(store.coffer("node", "list", "--json"))
        [node] = listed["nodes"]
        self.assertRegex(node["id"], "^[0-9a-f]{32}$")
        self.assertEqual([listed["self"], listed["leader"]], [node["id"]] * 2)
        self.assertEqual([listed["cluster"], listed["healthy"]], [None, True])
        self.assertIn("not part of a cluster", store.coffer("node", "drain", node["id"], code=1))


if __name__ == "__main__":
    unittest.main()
