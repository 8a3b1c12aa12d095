"""Caches of every format, with upstreams that work, fail and lie."""

import gzip
import http.client
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from archives import as_json, b64, digest, pattern
from formats import Cargo, Files, Npm, Oci, Pypi
from mock_upstream import hang, redirect, reply
from more_formats import CACHEABLE, Debian, Go, Helm, Maven, Rpm
from relayed import OriginCase, change, delete, for_each
from store import Request, until

PAGE = reply(200, b"<!DOCTYPE html><html><a href='/login'>Sign in</a></html>")


class Caches(OriginCase):
    def cache_of(self, mock, *flags, kind=Files):
        return kind(self.store, "--upstream", mock.url, "--allow-private-upstream", *flags)

    @for_each(CACHEABLE)
    def test_lists_follow_the_upstream_and_outlast_it(self, origin, package):
        cache, artifact = origin.cache(), origin.packages.published(package, "1.0.0")
        self.assertEqual(cache.versions(package), ["1.0.0"])
        self.assertEqual(cache.read(package, "1.0.0").expect(200).body, artifact)
        cache.read(package, "1.1.0").expect(404)
        origin.packages.published(package, "1.1.0")
        self.assertEqual(cache.versions(package), ["1.0.0", "1.1.0"])
        self.assertEqual(set(origin.header("Authorization")), {None})
        cache.publish(package, "1.2.0").expect(400)
        for origin.behavior in (PAGE, reply(429)):
            listed = self.store.ask("GET", cache.index(package)).expect(200)
            self.assertEqual(listed.headers["Coffer-Cache"], "stale")
            self.assert_blames(origin, cache.read(package, "1.1.0"))
        change(cache, offline=True).expect(200)
        origin.seen.clear()
        self.assertEqual(cache.versions(package), ["1.0.0", "1.1.0"])
        self.assertEqual(cache.read(package, "1.0.0").expect(200).body, artifact)
        self.assert_blames(origin, cache.read(package, "1.3.0"))
        self.assertEqual(origin.seen, [])
        page = self.store.ask("GET", f"/r/{cache.name}/-/web/packages/{package}")
        self.assertIn(origin.url, page.expect(200).body.decode())
        cache.verify()

    @for_each([Cargo, Npm, Pypi, Maven, Helm, Debian, Rpm])
    def test_a_file_that_differs_from_its_listed_digest_is_not_kept(self, origin, package):
        cache, artifact = origin.cache(), origin.packages.published(package, "1.0.0")
        cache.versions(package)
        other = cache.artifact(package, "1.0.0", b"other")
        origin.rewrite = lambda body: other if body == artifact else body
        self.assert_blames(origin, cache.read(package, "1.0.0"))
        origin.rewrite = lambda body: body
        self.assertEqual(cache.read(package, "1.0.0").expect(200).body, artifact)

    def test_fresh_lists_and_missing_names_need_no_request(self):
        origin = self.origin(Npm)
        origin.packages.published("@team/tool", "1.0.0")
        cache = origin.cache(ttl="5m")
        for _ in range(3):
            self.assertEqual(cache.versions("missing"), [])
            latest = self.store.ask("GET", f"{cache.index('@team/tool')}/latest").expect(200)
        url = self.store.url + cache.download("@team/tool", "1.0.0")
        self.assertEqual((latest.json()["dist"]["tarball"], len(origin.seen)), (url, 2))
        status = self.store.manage("GET", f"repositories/{cache.name}/sources").json()
        self.assertEqual((status["hits"], status["misses"], status["problem"]), (4, 2, None))

    def test_a_hanging_upstream_does_not_hold_up_a_stored_list(self):
        line = as_json({"name": "tool", "vers": "1.0.0", "cksum": "0" * 64})
        mock = self.mock(reply(200, gzip.compress(line), {"Content-Encoding": "gzip"}))
        cache = self.cache_of(mock, "--list-ttl", "0", kind=Cargo)
        self.assertEqual(cache.versions("tool"), ["1.0.0"])
        mock.behavior = hang
        self.assertEqual(cache.versions("tool"), ["1.0.0"])
        # The request to the upstream is still open.
        self.store.stop()

    def test_a_changed_release_is_rejected_until_it_is_forgotten(self):
        mock = self.mock(reply(200, b"cut", {"Content-Length": 5}))
        cache = self.cache_of(mock, "--list-ttl", "0")
        self.assert_blames(mock, cache.read("tool", "1"))
        for mock.behavior in (reply(200, b"first"), reply(200, b"other")):
            self.assertEqual(cache.read("tool", "1").body, b"first")
        delete(cache, "tool", "1")
        self.assert_blames(mock, cache.read("tool", "1"))
        self.store.registry("forget", cache.name, "tool", "1")
        self.assertEqual(cache.read("tool", "1").body, b"other")

    def test_clients_share_a_download_and_get_its_end_only_if_it_is_right(self):
        layer, resume = pattern(1, 8 << 20), threading.Event()

        def paused(handler):
            reply(200, layer[: 2 << 20], {"Content-Length": len(layer)})(handler)
            resume.wait(60)
            handler.wfile.write(layer[2 << 20 :])

        def begin(named):
            with self.store.begin(Request("GET", cache.blob("app", named))).socket as connection:
                response = http.client.HTTPResponse(connection)
            response.begin()
            self.assertEqual(response.read(1000), layer[:1000])
            return response

        mock = self.mock(paused)
        cache = self.cache_of(mock, kind=Oci)
        responses, wrong = [begin(digest(layer)) for _ in range(8)], begin(digest(b"other"))
        self.store.announced.append("the response was cut off")
        resume.set()
        with ThreadPoolExecutor() as pool:
            self.assertTrue(all(pool.map(lambda it: it.read() == layer[1000:], responses)))
        self.assertRaises((http.client.IncompleteRead, ConnectionError), wrong.read)
        self.assertEqual(len(mock.seen), 2)
        self.assertEqual(len(self.store.objects(f"{cache.name}/cache/")), 1)

    def test_credentials_go_only_where_they_are_allowed(self):
        files = self.mock(reply(200, b"layer"))
        tokens = self.mock(reply(200, as_json({"token": "granted"})))
        challenge = {"WWW-Authenticate": f'Bearer realm="{tokens.url}/t",scope="a:app:pull"'}

        def guarded(handler):
            is_granted = handler.headers["Authorization"] == "Bearer granted"
            (redirect(files.url) if is_granted else reply(401, headers=challenge))(handler)

        cache = self.cache_of(self.mock(guarded), kind=Oci)
        path = cache.blob("app", digest(b"layer"))
        shown = change(cache, upstreamUser="user", upstreamSecret="hidden").expect(200)
        self.assertNotIn(b"hidden", shown.body)
        self.assertIn(b"--credential-origins", self.store.ask("GET", path).expect(502).body)
        change(cache, upstream=files.url).expect(400)
        change(cache, credentialOrigins=[tokens.url]).expect(400)
        change(cache, credentialOrigins=[tokens.url], upstreamSecret="hidden").expect(200)
        self.store.stop()
        self.store.start()
        self.assertEqual(self.store.ask("GET", path).expect(200).body, b"layer")
        self.assertEqual(tokens.header("Authorization"), [f"Basic {b64(b'user:hidden')}"])
        self.assertEqual(files.header("Authorization"), [None])

    def test_an_upstream_without_its_index_is_unhealthy(self):
        cache = self.cache_of(self.mock(reply(404)), kind=Helm)
        self.store.ask("GET", cache.index("tool")).expect(502)
        status = self.store.manage("GET", f"repositories/{cache.name}/sources").json()
        self.assertIn("check its URL", status["problem"])

    def test_a_large_list_is_parsed_to_its_end_when_the_client_gives_up(self):
        entry = {"name": "tool", "cksum": "0" * 64, "deps": [], "features": {}, "yanked": False}
        index = b"\n".join(as_json({**entry, "vers": f"1.0.{it}"}) for it in range(50_000))
        cache = self.cache_of(self.mock(reply(200, index)), "--public=true", kind=Cargo)
        client = http.client.HTTPConnection(self.store.host)
        client.request("GET", cache.index("tool"))
        prefix = f"{cache.name}/cache/"
        until("the list is stored", lambda: self.store.objects(prefix), limit=120)
        client.close()
        until("its served form is stored", lambda: len(self.store.objects(prefix)) == 2, limit=60)

    def test_a_proxy_gets_all_requests(self):
        origin, proxy = self.mock(reply(500)), self.mock(reply(200, b"file"))
        cache = self.cache_of(origin, "--upstream-proxy", proxy.url.replace("//", "//u:hidden@"))
        self.assertEqual((cache.read("tool", "1").body, origin.seen), (b"file", []))
        self.assertEqual(proxy.header("Proxy-Authorization"), [f"Basic {b64(b'u:hidden')}"])
        self.assertNotIn(b"hidden", self.store.manage("GET", "repositories").body)

    def test_private_addresses_and_loops_are_rejected(self):
        mock = self.mock(reply())
        cache = Files(self.store, "--upstream", mock.url.replace("127.0.0.1", "localhost"))
        self.assertIn(b"--allow-private-upstream", cache.read("tool", "1").expect(502).body)
        self.assertEqual(mock.seen, [])
        cache = self.cache_of(mock, "--public=true")
        change(cache, upstream=self.store.url + cache.base).expect(200)
        self.assert_blames(self.store, cache.read("tool", "1"))

    def test_without_a_digest_pages_and_truncated_packages_are_recognized(self):
        mock = self.mock(reply(200, b"<!-- x -->\n<html>Sign in</html>"))
        self.assert_blames(mock, self.cache_of(mock).read("tool", "1"))
        cache = self.cache_of(mock, "--list-ttl", "0", kind=Debian)
        whole, path = cache.artifact("tool", "1", b""), f"{cache.base}/./tool-1-all.deb"
        for body, status in ((whole[:-9], 502), (whole, 200)):
            mock.behavior = reply(200, body)
            self.store.ask("GET", path).expect(status)
        change(cache, block=["tool@2:1"]).expect(200)
        self.store.ask("GET", path).expect(403)

    def test_what_clients_request_next_also_works_in_an_outage(self):
        go, maven, images = origins = [self.origin(kind) for kind in (Go, Maven, Oci)]
        caches = {origin: origin.cache() for origin in origins}
        for origin, cache in caches.items():
            artifact = origin.packages.published(origin.kind.PACKAGE, "1.0.0")
            cache.read(origin.kind.PACKAGE, "1.0.0").expect(200)
        optional = caches[maven].download(Maven.PACKAGE, "1.0.0").replace(".jar", ".module")
        for is_offline in (False, True):
            for cache in caches.values():
                change(cache, offline=is_offline).expect(200)
            self.store.ask("GET", caches[go].index(f"{Go.PACKAGE}/inner")).expect(404)
            self.store.ask("GET", optional).expect(404)
        self.store.ask("GET", caches[go].index(f"{Go.PACKAGE}/unknown")).expect(502)
        caches[images].read("tool", digest(artifact)).expect(200)

    def test_nulls_in_a_chart_index_are_skipped(self):
        chart = {"name": "tool", "version": "1.0.0", "urls": ["a.tgz"], "sources": [None]}
        index = {"apiVersion": "v1", "entries": {"none": None, "tool": [None, {}, chart]}}
        cache = self.cache_of(self.mock(reply(200, as_json(index))), kind=Helm)
        self.assertEqual(cache.versions("tool"), ["1.0.0"])


if __name__ == "__main__":
    unittest.main()
