"""Caches of every format, with upstreams that work, fail and lie."""

import contextlib
import gzip
import http.client
import json
import pathlib
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from archives import as_json, b64, digest, pattern
from formats import Cargo, Files, Npm, Oci, Pypi
from mock_upstream import hang, redirect, reply
from more_formats import CACHEABLE, Debian, Go, Helm, Maven, Rpm
from relayed import OriginCase, change, delete, for_each, group, health, status
from store import Request, until

PAGE = reply(200, b"<!DOCTYPE html><html><a href='/login'>Sign in</a></html>")


class Caches(OriginCase):
    def cache_of(self, mock, *flags, kind=Files):
        cache = kind(self.store, "--upstream", mock.url, "--allow-private-upstream", *flags)
        # Creating it has tested the upstream.
        mock.seen.clear()
        return cache

    @for_each(CACHEABLE)
    def test_lists_follow_the_upstream_and_outlast_it(self, origin, package):
        cache, artifact = origin.cache(), origin.packages.published(package, "1.0.0")
        self.assertEqual(cache.versions(package), ["1.0.0"])
        self.assertEqual(cache.read(package, "1.0.0").expect(200).body, artifact)
        cache.read(package, "1.0.1").expect(404)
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
        state = self.store.manage("GET", f"repositories/{cache.name}/sources").json()
        self.assertEqual((state["hits"], state["misses"], state["problem"]), (4, 2, None))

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
        cache = self.cache_of(mock, "--list-ttl", "0", "--immutable", "tool/*")
        self.assert_blames(mock, cache.read("tool", "1"))
        for mock.behavior in (reply(200, b"first"), reply(200, b"other")):
            self.assertEqual(cache.read("tool", "1").body, b"first")
        delete(cache, "tool", "1")
        self.assert_blames(mock, cache.read("tool", "1"))
        self.store.registry("forget", cache.name, "tool", "1")
        self.assertEqual(cache.read("tool", "1").body, b"other")

    def test_a_lost_connection_is_continued_only_with_the_same_file(self):
        whole, tags = pattern(2, 1 << 20), []

        def in_thirds(handler):
            first = int((handler.headers["Range"] or "bytes=0-")[6:-1])
            headers = {"Accept-Ranges": "bytes", "Content-Length": len(whole) - first, "ETag": tags.pop(0)}
            headers["Content-Range"] = f"bytes {first}-{len(whole) - 1}/{len(whole)}" if first else None
            reply(206 if first else 200, whole[first : first + 400_000], headers)(handler)

        mock = self.mock(in_thirds)
        cache = self.cache_of(mock, "--immutable", "tool/*")
        tags[:] = ['"a"'] * 3
        self.assertEqual(cache.read("tool", "1").expect(200).body, whole)
        self.assertEqual([it.headers["If-Range"] for it in mock.seen[-3:]], [None, '"a"', '"a"'])
        tags[:] = ['"a"', '"b"']
        with contextlib.suppress(http.client.IncompleteRead):
            cache.read("tool", "2").expect(502)
        self.assertEqual(tags, [])
        self.assert_blames(mock, cache.read("tool", "2"))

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

    def test_a_public_cache_lends_its_secret_only_for_an_allow_list(self):
        mock = self.mock(reply(200, b"file"))
        private, public = self.cache_of(mock), self.cache_of(mock, "--public=true")
        change(private, upstreamSecret="hidden").expect(200)
        self.assertIn("--allow", self.store.registry("set", private.name, "--public=true", code=1))
        change(public, upstreamSecret="hidden").expect(400)
        change(public, upstreamSecret="hidden", allow=["open"]).expect(200)
        change(public, allow=[]).expect(400)
        for name, code in (("open", 200), ("closed", 403)):
            self.store.ask("GET", public.download(name, "1"), key=None).expect(code)
        self.store.registry("set", private.name, "--public=true", "--allow", "*")
        self.store.ask("GET", private.download("closed", "1"), key=None).expect(200)

    def test_a_token_in_a_path_is_not_audited(self):
        url = self.mock(reply(404)).url
        cache = Npm(self.store, "--upstream", f"{url}/t/path-token", "--allow-private-upstream")
        change(cache, advisoryFeed=f"{url}/path-token/all.zip").expect(200)
        change(cache, advisoryFeed="").expect(200)
        entries = self.store.coffer("audit", "list", "--json")
        self.assertIn(f"{url}/***", entries)
        self.assertNotIn("path-token", entries)

    def test_an_upstream_without_its_index_is_unhealthy(self):
        cache = self.cache_of(self.mock(reply(404)), kind=Helm)
        self.store.ask("GET", cache.index("tool")).expect(502)
        state = self.store.manage("GET", f"repositories/{cache.name}/sources").json()
        self.assertIn("check its URL", state["problem"])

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
        self.assertEqual(proxy.header("Proxy-Authorization"), [f"Basic {b64(b'u:hidden')}"] * 2)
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
        for body, code in ((whole[:-9], 502), (whole, 200)):
            mock.behavior = reply(200, body)
            self.store.ask("GET", path).expect(code)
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

    @for_each(CACHEABLE)
    def test_the_test_of_an_upstream_tells_working_from_failing(self, origin, _):
        cache = origin.cache()
        self.assertEqual(health(cache), "healthy")
        origin.behavior = reply(503)
        self.assertIn("503", self.store.registry("test", cache.name, code=3))
        self.assertEqual(health(cache), "failing")
        origin.behavior = origin.relay
        self.assertIn("Test passed", self.store.registry("test", cache.name))
        self.assertEqual(health(cache), "healthy")
        self.assertEqual(self.store.objects(f"{cache.name}/cache/"), {})

    def test_saving_tests_the_credentials_and_only_warns(self):
        def guarded(handler):
            reply(404 if handler.headers["Authorization"] == "Bearer right" else 401)(handler)

        def save(*flags):
            return self.store.registry("set", cache.name, *flags, warnings=True)

        mock, file = self.mock(guarded), pathlib.Path(self.store.folder, "secret")
        cache = self.cache_of(mock, kind=Npm)
        file.write_text("wrong-secret")
        said = save("--upstream-secret-file", str(file))
        self.assertRegex(said, "warning: saved, but .* 401 .*credentials")
        self.assertNotIn("wrong-secret", said + json.dumps(status(cache)))
        file.write_text("right")
        self.assertIn("Test passed", save("--upstream-secret-file", str(file)))
        mock.behavior = PAGE
        self.assertIn("check its URL", save("--upstream", mock.url))
        # A failing upstream is checked again in the background.
        mock.behavior = reply(404)
        self.assertIn("Test passed", self.store.registry("test", cache.name))
        mock.seen.clear()
        self.assertNotIn("Test", save("--block", "tool"))
        self.assertNotIn("Test", save("--offline", "true", "--upstream", mock.url))
        self.assertEqual(mock.seen, [])

    def test_a_problem_ends_without_a_client_and_with_its_cause(self):
        mock = self.mock(reply(404))
        caches = repaired, moved, offline, still = [self.cache_of(mock) for _ in range(4)]
        both = group(repaired)
        repaired.read("missing", "1").expect(404)
        self.assertEqual([health(repaired), health(both)], ["healthy"] * 2)
        mock.behavior = reply(500)
        for cache in reversed(caches):
            cache.read("broken" if cache is still else "tool", "1").expect(502)
        self.assertEqual({health(it) for it in (*caches, both)}, {"failing"})
        self.assertRegex(self.store.registry("list"), f"{repaired.name} .* failing")
        change(moved, upstream=f"{mock.url}/elsewhere").expect(200)
        change(offline, offline=True).expect(200)
        self.assertEqual([health(moved), health(offline)], ["unchecked", "offline"])
        mock.behavior = lambda it: reply(500 if "broken" in it.path else 200, b"file")(it)
        until("the repair is noticed", lambda: health(repaired) == "healthy")
        self.assertEqual(health(both), "healthy")
        self.assertIn("500", self.store.registry("test", still.name, code=3))
        self.assertIn("500", status(still)["problems"][0])

    def test_one_bad_file_is_no_problem_of_the_upstream(self):
        cache = self.cache_of(self.mock(reply(200, b"x" * 2000)), "--largest-file", "1000")
        cache.read("tool", "1").expect(502)
        self.assertEqual(health(cache), "healthy")

    def test_the_list_has_sizes_for_those_who_may_read_everything(self):
        hosted = Files(self.store)
        until("it is counted", lambda: status(hosted)["size"])
        self.assertEqual(status(hosted)["size"]["packages"], 0)
        for package in ("a", "b"):
            hosted.published(package, "1", size=50_000)
        until("it is counted again", lambda: status(hosted)["size"]["packages"] == 2)
        self.assertRegex(self.store.registry("list"), f"{hosted.name} .* 2 +\\S+ [kK]i?B +healthy")
        self.assertIn(status(hosted)["size"]["bytes"], range(100_000, 110_000))
        self.assertIsNone(status(group(hosted))["size"])
        arn = f"arn:aws:coffer:::{hosted.name}/a"
        statement = {"Effect": "Allow", "Action": "coffer:ReadPackage", "Resource": arn}
        key = self.store.key(policy=json.dumps({"Version": "2012-10-17", "Statement": [statement]}))
        self.assertEqual(status(hosted, key), {"health": "healthy", "problems": [], "size": None})


if __name__ == "__main__":
    unittest.main()
