"""Upstreams of declarative repositories: fetching, retries, health checks and secrets.

Every URL here is that of a mock, or of the store itself, on 127.0.0.1. Other addresses are tested
without a connection, in `connectors/src/guarded/`.
"""

import base64
import concurrent.futures
import itertools
import json
import os
import time
import unittest

from declarative import DeclarativeCase, Repository, respond, route, sha256, step
from mock_upstream import MockUpstream, hang, in_turn, redirect, reply
from relayed import health
from relayed import status as status_of
from replicas import delete, follow_url, sweep
from repositories import bypass
from store import BUCKET, ROOT, Key, until

ARTIFACT = "acme/tool/1.0.0/linux"
PROXY = f"/v1/proxy/{ARTIFACT}/blob"
CONTENT = b"from the upstream"
SECRET = "a-secret-for-the-upstream"
BEARER = {"mode": "bearer_token", "token_secret": "token"}
FROM_VARIABLE = {"mode": "bearer_token", "token_env": "UPSTREAM_TOKEN"}
SHORT = {"connect": 300, "read": 300}
UNFINISHED = reply(body=b"start", headers={"Content-Length": 1 << 20})
OTHER = Key("OTHERACCOUNTSKEY", "secret-of-the-other-account")
VARIABLES = {"UPSTREAM_TOKEN": SECRET}


def fetching(path, method="GET"):
    return step("proxy.fetch", upstream="origin", method=method, path=path, out="up")


class UpstreamCase(DeclarativeCase):
    def mock(self, behavior=None):
        mock = MockUpstream(behavior or reply(body=CONTENT))
        self.addCleanup(mock.stop)
        return mock

    def proxy_schema(self, url, *routes, **upstream):
        """The default schema with its proxy on, and two routes that do not store what they fetch."""
        status = route("GET", "/status", fetching("/x"), respond("$up.status"))
        passed = step("respond.bytes", status=200, body="$up.body")
        schema = self.schema(status, route("GET", "/pass", fetching("/x"), passed), *routes)
        schema["features"]["proxy_enabled"] = True
        schema["upstreams"] = {
            "origin": {
                "base_url": url,
                "auth": {"mode": "none"},
                "timeouts_ms": {"connect": 10_000, "read": 10_000},
                "retry": {"max_attempts": 1, "backoff_ms": 1},
                **upstream,
            }
        }
        return schema

    def proxy(self, url, *routes, **upstream):
        schema = self.proxy_schema(url, *routes, **upstream)
        return Repository(self.store, schema, allowPrivateUpstream=True)

    def manage(self, repository, method, path, body=None, key=ROOT):
        return self.store.manage(method, f"repositories/{repository.name}{path}", body, key)

    def set_secret(self, repository, name="token", value=SECRET, key=ROOT):
        return self.manage(repository, "PUT", "/secrets", {"name": name, "value": value}, key)

    def administrator_of(self, repository):
        """The key of a user who may do everything with this repository, and nothing else."""
        name = f"administrator-{repository.name}"
        arn = f"arn:aws:coffer:::{repository.name}"
        statement = {"Effect": "Allow", "Action": "coffer:*", "Resource": [arn, f"{arn}/*"]}
        text = json.dumps({"Version": "2012-10-17", "Statement": [statement]})
        self.store.manage("POST", "policies", {"name": name, "text": text}).expect(201)
        return self.store.user(name, name)


class Fetching(UpstreamCase):
    def test_g43_g58_the_first_request_fetches_and_stores_and_the_second_redirects(self):
        mock = self.mock()
        repository = self.proxy(f"{mock.url}/base")
        reader = repository.key_for(["ReadPackage"])
        first = repository.get(PROXY, {"Cookie": "a=b"}, reader).expect(200)
        self.assertEqual(first.body, CONTENT)
        second = repository.get(PROXY, key=reader).expect(307)
        self.assertTrue(
            second.headers["Location"].endswith(f"{repository.base}/v1/{ARTIFACT}/blob")
        )
        self.assertEqual(repository.fetch(ARTIFACT).body, CONTENT)
        self.assertEqual([request.path for request in mock.seen], [f"/base/v1/{ARTIFACT}/blob"])
        self.assertEqual(mock.header("Authorization") + mock.header("Cookie"), [None, None])
        [event] = repository.events()
        self.assertEqual(event["type"], "artifact.cached")
        self.assertEqual(event["payload"]["blob_digest"], sha256(CONTENT))

    def test_g43_a_pipeline_sees_status_and_headers_but_no_cookies(self):
        mock = self.mock(reply(418, b"tea", {"X-Kind": "pot", "Set-Cookie": "session=1"}))
        seen = respond({"status": "$up.status", "headers": "$up.headers"})
        repository = self.proxy(mock.url, route("GET", "/head", fetching("/y?z=1", "HEAD"), seen))
        result = repository.get("/head").expect(200).json()
        self.assertEqual((result["status"], result["headers"]["x-kind"]), (418, "pot"))
        self.assertNotIn("set-cookie", result["headers"])
        self.assertEqual(mock.seen[0][:2], ("HEAD", "/y?z=1"))

    def test_g43_a_value_cannot_leave_the_base_url(self):
        mock = self.mock()
        steps = step("parse.query", out="q"), fetching("/files/$q.name"), respond("$up.status")
        repository = self.proxy(f"{mock.url}/base", route("GET", "/named", *steps))
        for name in ["..", "..%2F..%2Fx", "%252e%252e", "a%3Fb%23c", "a%0D%0AX:%20y"]:
            repository.get(f"/named?name={name}").expect(200, 400, 422)
        self.assertTrue(mock.seen)
        for request in mock.seen:
            self.assertRegex(request.path, r"^/base/files/[^/?#]+$")

    def test_g43_a_large_body_is_streamed(self):
        content = os.urandom(1 << 20) * 64
        repository = self.proxy(self.mock(reply(body=content)).url)
        repository.get("/status").expect(200)

        def download():
            self.assertEqual(sha256(repository.get("/pass").expect(200).body), sha256(content))

        self.assertLess(self.store.growth_during(download), 32 << 20)

    def test_g57_a_disabled_proxy_calls_nothing(self):
        mock = self.mock()
        schema = self.proxy_schema(mock.url)
        schema["features"]["proxy_enabled"] = False
        repository = Repository(self.store, schema, allowPrivateUpstream=True)
        for path in [PROXY, "/status"]:
            self.assert_error(repository.get(path), 404, "PROXY_DISABLED")
        self.assertEqual(mock.seen, [])

    def test_g58_concurrent_first_requests_store_one_version(self):
        def slowly(handler):
            time.sleep(0.2)
            reply(body=CONTENT)(handler)

        mock = self.mock(slowly)
        repository = self.proxy(mock.url)
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            statuses = list(pool.map(lambda _: repository.get(PROXY).status, range(12)))
        self.assertEqual(sorted(statuses), [200] + [307] * 11)
        self.assertEqual((len(repository.events()), len(mock.seen)), (1, 1))

    def test_a_name_that_was_published_here_is_never_fetched(self):
        mock = self.mock()
        passed = fetching("/{namespace}/{name}"), step("respond.bytes", body="$up.body")
        repository = self.proxy(mock.url, route("GET", "/pass/{namespace}/{name}", *passed))
        repository.publish("acme/tool/0.1.0/any").expect(201)
        for path in [PROXY, PROXY.replace("acme", "ACME"), "/pass/acme/tool"]:
            self.assert_error(repository.get(path), 404, "PUBLISHED_HERE")
        repository.get("/v1/proxy/acme/tool/0.1.0/any/blob").expect(307)
        delete(repository, "acme/tool/0.1.0/any")
        self.assert_error(repository.get(PROXY), 404, "PUBLISHED_HERE")
        self.assertEqual(mock.seen, [])
        self.store.registry("forget", repository.name, "acme/tool", "--all")
        repository.get(PROXY).expect(200)

    def test_a_package_is_either_published_or_fetched(self):
        def publish_meanwhile(handler):
            repository.publish("acme/raced/0.1.0/any")
            reply(body=CONTENT)(handler)

        repository = self.proxy(self.mock(publish_meanwhile).url)
        self.assert_error(repository.get(PROXY.replace("tool", "raced")), 404, "PUBLISHED_HERE")
        self.assertEqual(repository.get("/v1/acme/raced/latest").json()["version"], "0.1.0")
        for path in [PROXY, PROXY.replace("1.0.0", "2.0.0")]:
            repository.get(path).expect(200)
        for version in ["1.0.0", "2.0.0"]:
            rejected = repository.publish("acme/tool/0.1.0/any")
            self.assert_error(rejected, 409, "FETCHED_FROM_UPSTREAM")
            delete(repository, f"acme/tool/{version}/linux")
        repository.publish("acme/tool/0.1.0/any").expect(201)
        self.assert_error(repository.get(PROXY), 404, "PUBLISHED_HERE")

    def test_packages_without_a_stored_origin_are_told_apart_by_their_authors(self):
        schema = self.proxy_schema(self.mock().url)
        schema["gc"]["retention"]["keep_last_n_versions"] = 1
        repository, s3 = Repository(self.store, schema, allowPrivateUpstream=True), self.store.s3()
        self.addCleanup(bypass(self.store))
        repository.get(PROXY).expect(200)
        [origin] = repository.objects(".coffer/declarative/origins/")
        s3.delete_object(Bucket=BUCKET, Key=origin)
        self.assert_error(repository.publish("acme/tool/0.1.0/any"), 409, "FETCHED_FROM_UPSTREAM")
        repository.get(PROXY.replace("1.0.0", "2.0.0")).expect(200)
        # Earlier releases let a package have both kinds.
        s3.put_object(Bucket=BUCKET, Key=origin, Body=b'{"layout":1,"data":"published"}')
        repository.publish("acme/tool/0.1.0/any").expect(201)
        s3.delete_object(Bucket=BUCKET, Key=origin)
        self.assert_error(repository.get(PROXY.replace("1.0.0", "3.0.0")), 404, "PUBLISHED_HERE")
        self.assertEqual(sweep(repository)["deleted"], ["acme/tool 1.0.0/linux"])

    def test_what_the_upstream_lacks_is_not_found(self):
        mock = self.mock(reply(404))
        failed = step("respond.error", status=502, code="UPSTREAM_ERROR", message="It failed")
        repository = self.proxy(mock.url, route("GET", "/any", fetching("/x"), failed))
        for status, expected in [(404, (404, "NOT_FOUND")), (403, (502, "UPSTREAM_ERROR"))]:
            mock.behavior = reply(status)
            for path in [PROXY, "/any"]:
                self.assert_error(repository.get(path), *expected)

    def test_g58_one_repository_proxies_another(self):
        source = self.repository()
        source.publish(ARTIFACT, CONTENT).expect(201)
        repository = self.proxy(self.store.url + source.base, auth=BEARER)
        self.set_secret(repository, value=source.key_for(["ReadPackage"]).token).expect(204)
        self.assertEqual(repository.get(PROXY).expect(200).body, CONTENT)

    def test_g59_a_hanging_upstream_fails_after_its_attempts(self):
        mock = self.mock(hang)
        retry = {"max_attempts": 2, "backoff_ms": 10}
        repository = self.proxy(mock.url, timeouts_ms=SHORT, retry=retry)
        start = time.monotonic()
        self.assert_error(repository.get(PROXY), 502, "UPSTREAM_ERROR", "2 attempts")
        self.assertLess(time.monotonic() - start, 10)
        until("both attempts have arrived", lambda: len(mock.seen) == 2)

    def test_g59_the_pause_between_attempts_doubles(self):
        mock = self.mock(in_turn(reply(503), lambda _: None, reply(429), reply(body=CONTENT)))
        retry = {"max_attempts": 4, "backoff_ms": 80, "exponential": True}
        self.assertEqual(self.proxy(mock.url, retry=retry).get(PROXY).expect(200).body, CONTENT)
        pauses = [b.time - a.time for a, b in itertools.pairwise(mock.seen)]
        for pause, least in zip(pauses, [0.08, 0.16, 0.32], strict=True):
            self.assertGreaterEqual(pause, least)

    def test_g59_only_transient_statuses_are_retried(self):
        mock = self.mock(reply(404))
        repository = self.proxy(mock.url, retry={"max_attempts": 3, "backoff_ms": 1})
        self.assertEqual((repository.get("/status").json(), len(mock.seen)), (404, 1))
        mock.behavior = reply(500)
        self.assertEqual((repository.get("/status").json(), len(mock.seen)), (500, 4))

    def test_a_bad_response_is_an_error_and_stores_nothing(self):
        mock = self.mock()
        repository = self.proxy(mock.url)
        before = repository.objects()
        chunked = {"Content-Length": None, "Transfer-Encoding": "chunked"}
        compressed = {**chunked, "Transfer-Encoding": "gzip, chunked"}
        for behavior, words in [
            (UNFINISHED, "connection was lost"),
            (reply(body=b"2\r\nok\r\n", headers=chunked), "connection was lost"),
            (reply(headers={"Content-Length": "many"}), "HTTP"),
            (lambda handler: handler.wfile.write(b"hello\r\n\r\n"), "HTTP"),
            (reply(body=b"x", headers={"Content-Encoding": "gzip"}), "content encoding"),
            (reply(body=b"1\r\nx\r\n0\r\n\r\n", headers=compressed), "content encoding"),
            (redirect("/again"), "more than 5 redirects"),
            (redirect(mock.url.replace("http", "ftp")), "redirect was rejected"),
        ]:
            with self.subTest(words):
                mock.behavior = behavior
                self.assert_error(repository.get(PROXY), 502, "UPSTREAM_ERROR", words)
        self.assertEqual(repository.objects(), before)

    def test_g59_a_body_that_stalls_or_drips_times_out(self):
        def stall(handler):
            UNFINISHED(handler)
            hang(handler)

        def drip(handler):
            UNFINISHED(handler)
            for _ in range(600):
                handler.wfile.write(b"x")
                time.sleep(0.05)

        for behavior in [stall, drip]:
            repository = self.proxy(self.mock(behavior).url, timeouts_ms=SHORT)
            before, start = repository.objects(), time.monotonic()
            self.assert_error(repository.get(PROXY), 502, "UPSTREAM_ERROR")
            self.assertLess(time.monotonic() - start, 20)
            self.assertEqual(repository.objects(), before)

    def test_open_responses_are_limited_and_released(self):
        mock = self.mock(reply(body=b"never read"))
        routes = [route("GET", f"/{n}", *[fetching("/x")] * n, respond(n)) for n in (64, 65)]
        repository = self.proxy(mock.url, *routes, timeouts_ms={"connect": 700, "read": 700})
        self.assert_error(repository.get("/65"), 503, "UPSTREAM_BUSY")
        self.assertEqual(len(mock.seen), 64)
        repository.get("/64").expect(200)

    def test_a_body_above_the_limit_is_rejected(self):
        mock = self.mock()
        schema = self.proxy_schema(mock.url)
        repository = Repository(self.store, schema, allowPrivateUpstream=True, largestFile=1000)
        before = repository.objects()
        for headers in [{}, {"Content-Length": None}]:
            mock.behavior = reply(body=bytes(1001), headers=headers)
            repository.get(PROXY).expect(413)
        self.assertEqual(repository.objects(), before)

    def test_a_repository_that_is_its_own_upstream_stops(self):
        repository = self.proxy(self.mock().url)
        retry = {"max_attempts": 1, "backoff_ms": 1}
        url = f"{self.store.url}{repository.base}"
        own = route("GET", "/x", fetching("/x"), respond("$up.status"))
        repository.load(self.proxy_schema(url, own, auth=BEARER, retry=retry)).expect(200)
        self.set_secret(repository, value=repository.key_for(["ReadPackage"]).token).expect(204)
        self.assertEqual(repository.get("/x").json(), 200)
        self.assertEqual(repository.get("/x", {"Coffer-Hops": "2"}).json(), 422)
        self.assert_error(repository.get("/x", {"Coffer-Hops": "3"}), 422, "UPSTREAM_LOOP")

    def test_g60_the_description_follows_the_health_of_the_upstream(self):
        mock = self.mock()
        check = {"enabled": True, "endpoint": "/health", "interval_seconds": 1}
        repository = self.proxy(mock.url, health_check=check)
        # The checks must end before the mock's port is released.
        self.addCleanup(repository.load, self.default)

        def shows(healthy, detail=""):
            [upstream] = self.manage(repository, "GET", "/description").json()["upstreams"]
            return upstream["healthy"] is healthy and detail in upstream["detail"]

        until("it is up", lambda: shows(True))
        mock.behavior = reply(500)
        until("it fails", lambda: shows(False, "500"))
        mock.behavior = hang
        until("it hangs", lambda: shows(False, "1000 ms"))
        mock.refuse_connections()
        until("it is down", lambda: shows(False, "cannot connect"))
        self.assertEqual({request.path for request in mock.seen}, {"/health"})
        self.assertLessEqual(len(mock.seen), mock.seen[-1].time - mock.seen[0].time + 3)

    def test_failures_are_problems_until_they_are_repaired(self):
        mock = self.mock(reply(404))
        fetched, replaced = self.proxy(mock.url), self.proxy(mock.url)
        fetched.get("/status").expect(200)
        self.assertEqual(health(fetched), "healthy")
        mock.behavior = reply(503)
        check = {"enabled": True, "endpoint": "/health", "interval_seconds": 1}
        checked, follower = self.proxy(mock.url, health_check=check), self.proxy(mock.url)
        self.addCleanup(checked.load, self.default)
        self.addCleanup(self.manage, follower, "DELETE", "/follow")
        follow_url(follower, mock.url)
        for repository in (fetched, replaced):
            repository.get("/status")
        for repository in (fetched, replaced, checked, follower):
            until("it is failing", lambda it=repository: health(it) == "failing")
            self.assertIn("503", status_of(repository)["problems"][0])
        self.assertIn("the source", self.store.registry("test", follower.name, code=3))
        replaced.load(self.default).expect(200)
        self.assertEqual(health(replaced), "healthy")
        self.manage(follower, "DELETE", "/follow").expect(204)
        mock.behavior = reply()
        self.store.registry("test", follower.name)
        for repository in (fetched, checked, follower):
            until("the repair is noticed", lambda it=repository: health(it) == "healthy")

    def test_saving_a_secret_tests_it(self):
        def guarded(handler):
            reply(404 if handler.headers["Authorization"] == f"Bearer {SECRET}" else 401)(handler)

        repository = self.proxy(self.mock(guarded).url, auth=BEARER)
        for secret, expected in (("wrong", "warning: saved, but .* 401"), (SECRET, "Test passed")):
            with open(os.path.join(self.store.folder, "token.txt"), "w") as file:
                file.write(secret)
            command = "secret", "set", repository.name, "token", "--file", "token.txt"
            self.assertRegex(self.store.registry(*command, warnings=True), expected)


class Permissions(UpstreamCase):
    ENVIRONMENT = VARIABLES
    SETTINGS = f"""[[bootstrap_account]]
        name = "other"
        canonical_id = "{"b" * 64}"
        access_key = "{OTHER.access}"
        secret_key = "{OTHER.secret}"
    """

    def test_another_account_needs_the_approval_of_the_root_account(self):
        mock = self.mock()

        def create(auth, **terms):
            schema = json.dumps(self.proxy_schema(mock.url, auth=auth))
            request = {"name": "theirs", "format": "declarative", "bucket": "theirs"}
            request |= {"schema": schema, "terms": terms}
            return self.store.manage("POST", "repositories", request, OTHER)

        def allow(key):
            terms = {"allowPrivateUpstream": True}
            return self.store.manage("PUT", "repositories/theirs", terms, key)

        create(FROM_VARIABLE).expect(403)
        create({"mode": "none"}, allowPrivateUpstream=True).expect(403)
        create({"mode": "none"}).expect(201)
        allow(OTHER).expect(403)
        allow(ROOT).expect(200)
        self.store.ask("GET", "/r/theirs/status", key=OTHER).expect(200)
        self.assertEqual(len(mock.seen), 1)

    def test_a_private_address_needs_an_administrator_of_the_store(self):
        mock = self.mock()
        repository = Repository(self.store, self.proxy_schema(mock.url))
        key = self.administrator_of(repository)

        def allow(is_allowed, key):
            return self.manage(repository, "PUT", "", {"allowPrivateUpstream": is_allowed}, key)

        allow(True, key).expect(403)
        self.assert_error(
            repository.get(PROXY), 502, "UPSTREAM_BLOCKED", "--allow-private-upstream"
        )
        self.assertEqual(mock.seen, [])
        self.store.registry("set", repository.name, "--allow-private-upstream")
        repository.get("/status").expect(200)
        allow(False, key).expect(200)
        while_allowed = len(mock.seen)
        self.assert_error(repository.get("/status"), 502, "UPSTREAM_BLOCKED")
        self.assertEqual(len(mock.seen), while_allowed)

    def test_g19_each_kind_of_authentication_sends_its_header(self):
        basic = "Basic " + base64.b64encode(f"anna:{SECRET}".encode()).decode()
        for auth, field, header, expected in [
            ({"mode": "none"}, None, "Authorization", None),
            ({"mode": "basic", "username": "anna"}, "password", "Authorization", basic),
            ({"mode": "bearer_token"}, "token", "Authorization", f"Bearer {SECRET}"),
            ({"mode": "api_key", "header": "X-API-Key"}, "key", "X-API-Key", SECRET),
        ]:
            with self.subTest(auth["mode"]):
                mock = self.mock()
                named = {f"{field}_env": "UPSTREAM_TOKEN"} if field else {}
                self.proxy(mock.url, auth=auth | named).get(PROXY).expect(200)
                stored = self.proxy(mock.url, auth=auth)
                self.set_secret(stored, "origin").expect(204 if field else 400)
                stored.get(PROXY).expect(200)
                self.assertEqual(mock.header(header), [expected, expected])

    def test_g19_a_secret_stays_with_its_origin(self):
        other = self.mock()
        mock = self.mock(in_turn(redirect("/moved"), redirect(other.url)))
        auth = {"mode": "api_key", "header": "X-API-Key", "key_secret": "token"}
        repository = self.proxy(mock.url, auth=auth)
        self.assert_error(repository.get("/status"), 502, "UPSTREAM_SECRET_MISSING", "not set")
        self.set_secret(repository).expect(204)
        self.assertEqual(repository.get("/pass").body, CONTENT)
        repository.load(self.proxy_schema(other.url, auth=auth)).expect(200)
        self.assert_error(
            repository.get("/status"), 502, "UPSTREAM_SECRET_MISSING", "another server"
        )
        self.assertEqual(mock.header("X-API-Key"), [SECRET, SECRET])
        self.assertEqual(other.header("X-API-Key"), [None])

    def test_g19_only_an_administrator_of_the_store_names_a_variable(self):
        mock, other = self.mock(), self.mock()
        repository = self.proxy(mock.url)
        key = self.administrator_of(repository)

        def load(url, auth, key):
            body = {"document": json.dumps(self.proxy_schema(url, auth=auth))}
            return self.manage(repository, "PUT", "/schema", body, key)

        load(mock.url, FROM_VARIABLE, key).expect(403)
        load(mock.url, FROM_VARIABLE, ROOT).expect(200)
        load(other.url, FROM_VARIABLE, key).expect(403)
        load(f"{mock.url}/same-origin", FROM_VARIABLE, key).expect(200)
        repository.get("/status").expect(200)
        load(mock.url, {"mode": "none"}, key).expect(200)
        load(mock.url, FROM_VARIABLE, key).expect(403)
        load(mock.url, FROM_VARIABLE | {"token_env": "COFFER_ROOT_SECRET_KEY"}, ROOT).expect(
            400, 422
        )
        load(mock.url, FROM_VARIABLE | {"token_env": "ABSENT"}, ROOT).expect(200)
        self.assert_error(repository.get("/status"), 502, "UPSTREAM_SECRET_MISSING", "ABSENT")
        self.assertEqual((mock.header("Authorization"), other.seen), ([f"Bearer {SECRET}"], []))

    def test_a_bad_secret_is_rejected(self):
        repository = self.proxy(self.mock().url, auth=BEARER)
        for value in ["", "two\r\nlines", "x" * 8193]:
            self.set_secret(repository, value=value).expect(400)
        self.set_secret(repository, "unused").expect(400)
        self.set_secret(repository, key=repository.key_for(["PublishPackage"])).expect(403)
        self.assert_error(repository.get("/status"), 502, "UPSTREAM_SECRET_MISSING")

    def test_a_secret_survives_a_crash_and_is_never_shown(self):
        mock = self.mock()
        repository = self.proxy(mock.url, auth=BEARER)
        self.set_secret(repository).expect(204)
        self.store.kill()
        self.store.start()
        repository.get("/status").expect(200)
        self.assertEqual(mock.header("Authorization"), [f"Bearer {SECRET}"])
        audit = self.store.coffer("audit", "list", "--category", "buckets", "--json")
        self.assertIn(f"token for {mock.url}", audit)
        self.assertIn("coffer:ApproveUpstream", audit)
        self.assertNotIn(SECRET, audit)
        for path in ["/connections", "/description", "/schema"]:
            self.assertNotIn(SECRET.encode(), self.manage(repository, "GET", path).expect(200).body)
        for folder, _, names in os.walk(self.store.folder):
            for name in names:
                with open(f"{folder}/{name}", "rb") as file:
                    self.assertFalse(SECRET.encode() in file.read(), name)
        self.store.registry("secret", "delete", repository.name, "token")
        self.assert_error(repository.get("/status"), 502, "UPSTREAM_SECRET_MISSING")

    def test_a_successor_inherits_no_secret_and_no_permission(self):
        mock = self.mock()
        repository = self.proxy(mock.url, auth=BEARER)
        self.set_secret(repository).expect(204)
        self.store.registry("delete", repository.name, "--objects", "keep")
        self.store.registry("create", repository.name, "--format", "declarative", "--take-over")
        self.store.kill()
        self.store.start()
        self.assert_error(repository.get("/status"), 502, "UPSTREAM_SECRET_MISSING")
        self.set_secret(repository).expect(204)
        self.assert_error(repository.get("/status"), 502, "UPSTREAM_BLOCKED")
        self.assertEqual(mock.seen, [])


class LostStoreKey(UpstreamCase):
    def test_resetting_the_store_key_deletes_the_connections(self):
        repository = self.proxy(self.mock().url, auth=BEARER)
        self.set_secret(repository).expect(204)
        repository.publish(ARTIFACT, CONTENT).expect(201)
        self.store.stop()
        os.remove(f"{self.store.drives[0]}/store.key")
        self.assertIn(
            "Upstream secrets", self.store.coffer("store", "reset-key", *self.store.drives, "--yes")
        )
        self.store.start()
        self.assertEqual(repository.fetch(ARTIFACT).body, CONTENT)
        self.assert_error(repository.get("/status"), 502, "UPSTREAM_SECRET_MISSING")


if __name__ == "__main__":
    unittest.main()
