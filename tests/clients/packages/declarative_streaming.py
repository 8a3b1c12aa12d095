"""Blobs pass through a declarative repository without being held in memory."""

import os
import unittest

from declarative import DeclarativeCase, Repository, sha256
from replicas import catch_up, follow

ARTIFACT = "acme/tool/1.0.0/linux"
SIZE = 96 << 20


class Streaming(DeclarativeCase):
    def assert_streams(self, work):
        self.assertLess(self.store.growth_during(work), SIZE // 2)

    def test_publishing_fetching_proxying_and_following_stream(self):
        content, source = os.urandom(1 << 20) * (SIZE >> 20), self.repository(public=True)
        schema, digest = self.schema(), sha256(content)
        schema["upstreams"]["origin"]["base_url"] = self.store.url + source.base
        schema["features"]["proxy_enabled"] = True
        proxy = Repository(self.store, schema, allowPrivateUpstream=True)
        follower = self.repository(allowPrivateUpstream=True)

        def download(repository, path):
            self.assertEqual(sha256(repository.get(path).expect(200).body), digest)

        def replicate():
            follow(follower, source)
            catch_up(follower, source)

        self.assert_streams(lambda: source.publish(ARTIFACT, content).expect(201))
        self.assert_streams(lambda: download(source, f"/v1/{ARTIFACT}/blob"))
        self.assert_streams(lambda: download(proxy, f"/v1/proxy/{ARTIFACT}/blob"))
        self.assert_streams(replicate)
        download(follower, f"/v1/{ARTIFACT}/blob")


if __name__ == "__main__":
    unittest.main()
