"""The settings of repositories: storing them, rate and bandwidth limits, and mail on publish."""

import json
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

import declarative
from formats import FORMATS, Cargo, Files, Npm
from smtp_sink import MailCase
from store import ROOT, Case, Store, until
from zig import Zig


def change(repository, key=ROOT, **settings):
    path = f"repositories/{repository.name}"
    return repository.store.manage("PUT", path, {"settings": settings}, key)


def settings_of(repository, key=ROOT):
    shown = repository.store.registry("show", repository.name, "--json", key=key)
    return json.loads(shown)["settings"]


def remaining(response):
    return int(response.headers["X-RateLimit-Remaining"])


class Settings(Case):
    def test_a_change_is_shown_audited_and_durable(self):
        zig = Zig(self.store)
        before = settings_of(zig)
        shown = self.store.registry("set", zig.name, "--title", "Größe", "--bandwidth", "2 MB/s")
        self.assertIn("# title: Größe\n", shown)
        self.store.kill()
        self.store.start()
        self.assertEqual(settings_of(zig), before | {"title": "Größe", "bandwidth": 2_000_000})
        self.assertEqual(zig.api("GET", "registry/config").json()["name"], "Größe")
        self.assertIn("Größe", self.store.manage("GET", "audit").body.decode())

    def test_invalid_and_ineffective_settings_are_rejected(self):
        zig, files = Zig(self.store), Files(self.store)
        for repository, settings, reason in [
            (zig, {"title": "a\nb"}, "one line"),
            (zig, {"description": "x" * 10_000}, "one line"),
            (zig, {"bandwidth": 10}, "at least"),
            (zig, {"anonymousPublish": True}, "public"),
            (zig, {"notify": ["a@example.com, b@example.com"]}, "not a mail address"),
            (zig, {"notify": ["a@example.com"]}, "mail.host"),
            (files, {"signatures": "required"}, "does not apply"),
            (files, {"registration": True}, "does not apply"),
            (files, {"searchesPerMinute": 1}, "does not apply"),
            (declarative.Repository(self.store), {"userPerHour": 1}, "does not apply"),
        ]:
            with self.subTest(reason):
                before = settings_of(repository)
                self.assertIn(reason, change(repository, **settings).expect(400).body.decode())
                self.assertEqual(settings_of(repository), before)
                change(repository, **before).expect(200)

    def test_an_administrator_gives_guests_only_their_own_permissions(self):
        zig = Zig(self.store, "--public", "true")
        text = json.dumps(declarative.policy(["AdministerRepository"], zig.name))
        self.store.manage("POST", "policies", {"name": "manage", "text": text}).expect(201)
        manager = self.store.user("manager", "manage")
        change(zig, manager, title="allowed").expect(200)
        change(zig, manager, anonymousPublish=True).expect(403)
        change(zig, manager, registration=True).expect(403)
        publisher = self.store.user("publisher", "manage", "readwrite")
        change(zig, publisher, anonymousPublish=True).expect(200)
        self.assertIn(b"iam:CreateUser", change(zig, publisher, registration=True).expect(403).body)

    def test_anonymous_publishing_is_a_switch_for_uploads_only(self):
        zig = Zig(self.store, "--public", "true")
        zig.release("team/owned", "1.0.0")
        zig.try_release("open/lib", "1.0.0", key=None).expect(401)
        change(zig, anonymousPublish=True).expect(200)
        zig.release("open/lib", "1.0.0", key=None)
        zig.try_release("team/owned", "2.0.0", key=None).expect(401, 403)
        zig.api("DELETE", "packages/open/lib/releases/1.0.0", key=None).expect(401)

        request = zig.large_upload("open/late", 200_000)
        upload = self.store.begin(request, None).send(request.body[:-1000])
        change(zig, anonymousPublish=False).expect(200)
        upload.send(request.body[-1000:]).answer().expect(401)


class Limits(Case):
    SETTINGS = 'trusted_proxies = ["127.0.0.1"]'

    def test_the_61st_anonymous_call_is_rejected(self):
        zig = Zig(self.store, "--public", "true")
        for path, key in [("stats", None), ("stats", ROOT), ("search?q=lib", ROOT)]:
            self.assertNotIn("X-RateLimit-Limit", zig.api("GET", path, key=key).expect(200).headers)
        change(zig, anonymousPerHour=60, userPerHour=5000).expect(200)
        release = zig.release("team/lib", "1.0.0")
        for left in reversed(range(60)):
            response = zig.api("GET", "packages/team/lib", key=None).expect(200)
            self.assertEqual(remaining(response), left)
        rejected = zig.api("GET", "packages/team/lib", key=None).expect(429)
        self.assertIn("API rate limit exceeded", zig.complaint(rejected))
        self.assertEqual(remaining(rejected), 0)
        self.assertEqual(rejected.headers["X-RateLimit-Limit"], "60")
        self.assertEqual(rejected.headers["Access-Control-Allow-Origin"], "*")
        self.assertAlmostEqual(int(rejected.headers["Retry-After"]), 3600, delta=600)
        reset = int(rejected.headers["X-RateLimit-Reset"])
        self.assertAlmostEqual(reset, time.time() + 3600, delta=600)

        zig.fetch(release["tarball_url"]).expect(200)
        for path in ["health", "-/web/"]:
            self.store.ask("GET", f"{zig.base}/{path}", key=None).expect(200)
        login = {"username": ROOT.access, "password": ROOT.secret}
        zig.api("POST", "auth/login", login, key=None).expect(200)
        self.assertEqual(remaining(zig.api("GET", "packages/team/absent").expect(404)), 4999)
        change(zig, anonymousPerHour=0).expect(200)
        self.assertNotIn("X-RateLimit-Limit", zig.api("GET", "stats", key=None).expect(200).headers)

    def test_each_network_and_user_has_a_budget(self):
        zig = Zig(
            self.store, "--public", "true", "--user-per-hour", "5", "--anonymous-per-hour", "60"
        )
        for client, left in [("2001:db8::1", 59), ("2001:db8::2", 58), ("192.0.2.1", 59)]:
            response = zig.api("GET", "stats", key=None, headers={"X-Forwarded-For": client})
            self.assertEqual(remaining(response), left)
        keys = [self.store.user("reader"), self.store.key(user="reader")] * 6
        with ThreadPoolExecutor(4) as pool:
            statuses = pool.map(lambda key: zig.api("GET", "stats", key=key).status, keys)
        self.assertEqual(sorted(statuses), [200] * 5 + [429] * 7)
        zig.api("GET", "stats").expect(200)

    def test_searches_and_uploads_have_their_own_limits(self):
        zig = Zig(self.store, "--searches-per-minute", "30")
        self.assertEqual(remaining(zig.try_release("team/lib", "1.0.0").expect(201)), 99)
        for repository, path in [
            (zig, "api/v1/search?q=lib"),
            (Cargo(self.store, "--searches-per-minute", "30"), "api/v1/crates?q=lib"),
            (Npm(self.store, "--searches-per-minute", "30"), "-/v1/search?text=lib"),
        ]:
            responses = [self.store.ask("GET", f"{repository.base}/{path}") for _ in range(31)]
            self.assertEqual([it.status for it in responses], [200] * 30 + [429])

    def test_every_format_obeys_its_limits(self):
        limits = ["--uploads-per-day", "1", "--user-per-hour", "2", "--anonymous-per-hour", "1"]
        for kind in [*FORMATS, Zig]:
            with self.subTest(kind.FORMAT):
                repository = kind(self.store, *limits)
                package = "team/lib" if kind is Zig else "library"
                repository.published(package, "1.0.0")
                rejected = repository.publish(package, "2.0.0").expect(429)
                self.assertIn("rate limit", repository.complaint(rejected))
                for _ in range(2):
                    self.assertEqual(repository.versions(package), ["1.0.0"])
                    self.store.ask("GET", repository.index(package), key=None).expect(401)
                self.store.ask("GET", repository.index(package)).expect(429)
                # A manifest is an API call; only layers are downloads.
                repository.read(package, "1.0.0").expect(429 if kind.FORMAT == "oci" else 200)

    def test_downloads_share_the_bandwidth(self):
        files = Files(self.store, "--bandwidth", "1MB")
        content = files.published("lib", "1.0.0", size=400_000)
        start = time.monotonic()
        with ThreadPoolExecutor(3) as pool:
            for response in pool.map(lambda _: files.read("lib", "1.0.0"), range(3)):
                self.assertEqual(response.body, content)
        # Only a lower bound, which no slow machine can break. The first 100 kB are a burst.
        self.assertGreaterEqual(time.monotonic() - start, 1.09)
        path = files.download("lib", "1.0.0")
        self.assertEqual(self.store.ask("HEAD", path).headers["Content-Length"], "400000")
        part = self.store.ask("GET", path, headers={"Range": "bytes=5-9"}).expect(206)
        self.assertEqual(part.body, content[5:10])


class Mail(MailCase):
    def test_every_format_announces_a_new_version(self):
        address = "releases@example.com"
        for kind in [*FORMATS, Zig]:
            repository = kind(self.store, "--notify", address, "--title", "Größe")
            package = "team/lib" if kind is Zig else "library"
            repository.published(package, "1.0.0")
            mail = self.sink.take(address)
            self.assertEqual(mail["Subject"], f"[Größe] {package} 1.0.0 was published")
            self.assertIn(f"Repository: {repository.name}", mail.get_content())
            # A mail about this repetition would be taken for the next format's.
            repository.publish(package, "1.0.0")
        repository = declarative.Repository(self.store, settings={"notify": [address]})
        repository.publish("team/tool/2.0.0/linux").expect(201)
        self.assertIn("team/tool 2.0.0", self.sink.take(address)["Subject"])
        self.assertEqual(settings_of(repository)["notify"], [address])
        reader = self.store.user("reader", "readonly")
        self.assertEqual(settings_of(repository, reader)["notify"], [])

    def test_only_temporary_failures_are_retried(self):
        self.sink.next_reply |= {"busy@example.com": "451 later", "gone@example.com": "550 unknown"}
        files = Files(self.store, "--notify", "busy@example.com", "--notify", "gone@example.com")
        files.published("lib", "1.0.0")
        self.sink.take("busy@example.com")
        self.assertEqual(self.sink.hello_name, "example.com")
        until("the failure is logged", lambda: "was not delivered" in self.store.new_log())
        self.assertEqual(self.sink.mailboxes["gone@example.com"], [])
        self.assertNotIn("cannot send mail", self.store.coffer("alert", "list"))

    def test_starttls_does_not_fall_back_to_plain_text(self):
        store = Store(self.sink.settings("starttls") + 'hello_name = "out.example.net"\n')
        self.addCleanup(store.remove)
        Files(store, "--notify", "secure@example.com").published("lib", "1.0.0")
        until("the failure is logged", lambda: "STARTTLS" in store.new_log())
        self.assertEqual(self.sink.mailboxes["secure@example.com"], [])
        self.assertIn("cannot send mail", store.coffer("alert", "list"))
        self.assertEqual(self.sink.hello_name, "out.example.net")

    def test_incomplete_relay_settings_are_reported(self):
        self.addCleanup(self.store.configure, self.SETTINGS)
        self.store.configure('[mail]\nhost = "localhost:25"\nuser = "u"\nsecurity = "none"')
        problems = self.store.coffer("config", "check", code=None)
        for problem in ["without a port", "mail.from", "mail.password_file", "unencrypted"]:
            self.assertIn(problem, problems)


if __name__ == "__main__":
    unittest.main()
