"""Security advisories of caches: feeds and files, blocking, exceptions, alerts, and version ranges."""

import datetime
import gzip
import json
import time
import unittest

from formats import Cargo, Files, Npm, Pypi
from hub import Repository as Hub
from mock_upstream import hang, reply
from more_formats import Debian, Go, Helm, Maven, Rpm
from nuget_fixtures import Nuget
from osv import ECOSYSTEMS, advisory, alerts, load, load_bytes, report, zipped
from relayed import OriginCase, change, delete, for_each, group, health
from store import until


def affected(cache, query=""):
    releases = report(cache, query)["affected"]
    return [(it["version"], it["blocked"]) for it in releases]


class Advisories(OriginCase):
    # The background job runs four times in this period.
    SETTINGS = '[packages]\nkeep_deleted = "1s"\n'

    def filled(self, *versions, flags=()):
        """An npm cache that holds these versions of `tool`."""
        origin = self.origin(Npm)
        cache = origin.cache(*flags)
        for version in versions:
            origin.packages.published("tool", version)
            cache.read("tool", version).expect(200)
        return cache

    def set(self, cache, *flags, **options):
        return self.store.registry("set", cache.name, *flags, **options)

    @for_each([Cargo, Npm, Pypi, Maven, Go])
    def test_blocking_is_off_until_it_is_turned_on(self, origin, package):
        cache, ecosystem = origin.cache(), ECOSYSTEMS[origin.kind.FORMAT]
        for version in ["1.2.0", "1.9.0", "1.10.0"]:
            origin.packages.published(package, version)
        cache.read(package, "1.9.0").expect(200)
        load(cache, advisory("GHSA-aaaa", package, "1.10.0", ecosystem=ecosystem))
        self.assertEqual(len(cache.versions(package)), 3)
        (release,) = report(cache, "?blockSeverity=high")["affected"]
        today = datetime.datetime.now(datetime.UTC).date()
        self.assertLessEqual(
            today - datetime.date.fromisoformat(release["lastDownload"]), datetime.timedelta(1)
        )
        self.assertEqual((release["package"], release["blocked"]), (package, True))
        cache.read(package, "1.9.0").expect(200)
        self.set(cache, "--block-severity", "critical")
        cache.read(package, "1.9.0").expect(200)
        self.set(cache, "--block-severity", "high")
        for repository in (cache, group(cache)):
            self.assertEqual(repository.versions(package), ["1.10.0"])
            for version in ["1.2.0", "1.9.0"]:
                self.assertIn(b"GHSA-aaaa", repository.read(package, version).expect(403).body)
            repository.read(package, "1.10.0").expect(200)
        self.assertEqual(origin.requests_for("1.2.0"), 0)
        load(cache, advisory("GHSA-aaaa", package, "1.3.0", ecosystem=ecosystem))
        self.assertEqual(cache.versions(package), ["1.10.0", "1.9.0"])
        cache.verify()

    def test_the_descriptor_of_a_blocked_version_is_served(self):
        origin = self.origin(Go)
        cache = origin.cache("--block-severity", "low")
        origin.packages.published(Go.PACKAGE, "1.0.0")
        load(cache, advisory("GO-1", Go.PACKAGE, ecosystem="Go"))
        cache.read(Go.PACKAGE, "1.0.0").expect(403)
        self.store.ask("GET", cache.download(Go.PACKAGE, "1.0.0").replace(".zip", ".mod")).expect(
            200
        )
        self.store.ask("GET", cache.download(Go.PACKAGE, "1.0.0").replace(".zip", ".info")).expect(
            200
        )
        self.assertEqual(affected(cache), [])

    def test_malware_is_named_even_for_the_list(self):
        cache = self.filled("1.0.0", flags=["--block-malware"])
        until("an alert", lambda: "none blocks anything" in alerts(cache))
        self.store.registry("advisories", cache.name, code=3)
        load(cache, advisory("GHSA-aaaa", "tool", severity="CRITICAL"))
        cache.read("tool", "1.0.0").expect(200)
        by_github = advisory("GHSA-bbbb", "tool", database_specific={"cwe_ids": ["CWE-506"]})
        by_go = advisory("GO-2026-1", "tool", severity=None, summary="Malicious code in tool")
        for it in (advisory("MAL-2026-1", "tool", severity=None), by_github, by_go):
            load(cache, it)
            self.assertIn(
                f"{it['id']} (malware)",
                self.store.ask("GET", cache.index("tool")).expect(403).json()["error"],
            )
            if it is not by_go:
                load(cache, it | {"withdrawn": it["modified"]})
        self.store.stop()
        self.store.start()
        cache.read("tool", "1.0.0").expect(403)

    def test_severities_come_from_cvss_vectors(self):
        cache = self.filled("1.0.0")
        vectors = {
            "critical": "CVSS:3.1/AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H",
            "high": "CVSS:4.0/AV:N/AC:L/AT:N/PR:N/UI:N/VC:N/VI:N/VA:H/SC:N/SI:N/SA:N",
            "medium": "AV:N/AC:L/Au:N/C:P/I:N/A:N",
            None: "no vector",
        }
        entries = [advisory(f"CVE-{it}", "tool", severity=None) for it in vectors]
        for entry, vector in zip(entries, vectors.values(), strict=True):
            entry["severity"] = [{"type": "CVSS", "score": vector}]
        load(cache, *entries, advisory("CVE-gone", "tool", withdrawn="2026-06-01T00:00:00Z"))
        (release,) = report(cache)["affected"]
        self.assertEqual([it.get("severity") for it in release["advisories"]], list(vectors))
        self.assertEqual(report(cache)["loaded"]["unrated"], 1)

    def test_githubs_last_known_affected_version_ends_a_range(self):
        cache = self.filled("1.0.0", "1.1.0", flags=["--block-severity", "high"])
        entry = advisory("GHSA-aaaa", "tool")
        entry["affected"][0]["database_specific"] = {"last_known_affected_version_range": "< 1.1.0"}
        load(cache, entry)
        self.assertEqual(affected(cache), [("1.0.0", True)])
        self.assertIn(
            b"GHSA-aaaa", self.store.ask("GET", f"{cache.index('tool')}/1.0.0").expect(403).body
        )

    def test_a_refresh_joins_the_one_that_is_running(self):
        cache, content = self.filled(), zipped(advisory("GHSA-aaaa", "tool"))
        feed = self.mock(lambda handler: (time.sleep(3), reply(200, content)(handler)))
        self.set(cache, "--advisory-feed", feed.url)
        until("the first request", lambda: feed.seen)
        self.store.manage(
            "POST", f"repositories/{cache.name}/advisories", {"refresh": True}
        ).expect(204)
        self.assertEqual((len(feed.seen), report(cache)["loaded"]["count"]), (1, 1))

    def test_a_slow_feed_delays_no_other_feed_and_no_alert(self):
        slow, other = (self.filled(flags=["--block-malware"]) for _ in range(2))
        stuck = self.mock(hang)
        self.set(slow, "--advisory-feed", stuck.url)
        self.addCleanup(self.set, slow, "--advisory-feed", "")
        until("the first request", lambda: stuck.seen)
        feed = self.mock(reply(200, zipped(advisory("GHSA-aaaa", "tool"))))
        self.set(other, "--advisory-feed", feed.url)
        until("the other feed is loaded", lambda: report(other)["loaded"], 15)
        until("an alert", lambda: "no advisories are loaded" in alerts(slow))

    def test_exceptions_expire(self):
        cache = self.filled("1.0.0", "1.1.0", flags=["--block-severity", "moderate"])
        load(cache, advisory("GHSA-aaaa", "tool", "2.0.0", aliases=["CVE-2026-1"]))
        for entry in ["CVE-2026-1", "tool=2020-01-01", "tool=never", "tool@^1=3d"]:
            self.set(cache, "--add-advisory-exceptions", entry, code=None)
        for entry in ["1106913=30d", "CVE-2026-*=30d", "ghsa-*=30d"]:
            self.set(cache, "--add-advisory-exceptions", entry, code=None)
        self.set(cache, "--add-advisory-exceptions", "tool@>=1.1.0=2999-01-31")
        self.assertEqual(affected(cache), [("1.0.0", True), ("1.1.0", False)])
        self.assertEqual(cache.versions("tool"), ["1.1.0"])
        self.set(cache, "--remove-advisory-exceptions", "tool@>=1.1.0")
        cache.read("tool", "1.1.0").expect(403)
        self.set(cache, "--add-advisory-exceptions", "CVE-2026-1=30d")
        self.assertEqual(cache.versions("tool"), ["1.0.0", "1.1.0"])
        self.set(cache, "--add-advisory-exceptions", "CVE-2026-1=2s")
        until("the end of the exception", lambda: not cache.versions("tool"))
        cache.read("tool", "1.0.0").expect(403)

    def test_a_new_advisory_for_a_held_release_raises_an_alert(self):
        cache = self.filled("1.0.0")
        first, second = advisory("GHSA-aaaa", "tool"), advisory("GHSA-bbbb", "tool")
        load(cache, advisory("GHSA-cccc", "other"), advisory("GHSA-dddd", "tool", "1.0.0"))
        self.assertEqual(report(cache)["unacknowledged"], [])
        self.assertIn("GHSA-aaaa (new)", load(cache, first))
        until("an alert", lambda: "GHSA-aaaa" in alerts(cache))
        self.assertEqual(health(cache), "healthy")
        self.store.registry("advisories", cache.name, "--acknowledge")
        until("its end", lambda: not alerts(cache))
        load(cache, first, second)
        self.assertEqual(report(cache)["unacknowledged"], ["GHSA-bbbb"])
        delete(cache, "tool", "1.0.0")
        load(cache, first, second)
        self.assertEqual(report(cache)["unacknowledged"], [])
        self.store.registry("advisories", cache.name, "--clear")
        self.assertIsNone(report(cache)["loaded"])

    def test_fetching_known_malware_raises_an_alert(self):
        origin = self.origin(Npm)
        cache = origin.cache()
        load(cache, advisory("MAL-2026-1", "evil"), advisory("GHSA-aaaa", "tool"))
        for name in ("tool", "evil"):
            origin.packages.published(name, "1.0.0")
            cache.read(name, "1.0.0").expect(200)
        self.assertEqual(report(cache)["unacknowledged"], ["MAL-2026-1"])
        until("an alert", lambda: "MAL-2026-1" in alerts(cache))
        self.store.registry("advisories", cache.name, "--acknowledge")
        cache.read("evil", "1.0.0").expect(200)
        self.assertEqual(report(cache)["unacknowledged"], [])

    def test_a_feed_is_followed_and_its_failure_keeps_the_old_advisories(self):
        cache = self.filled("1.0.0", flags=["--block-severity", "high"])
        feed = self.mock(reply(200, zipped(advisory("GHSA-aaaa", "tool")), {"ETag": '"one"'}))
        self.set(
            cache, "--advisory-feed", f"{feed.url}/hidden/all.zip", "--advisory-interval", "1s"
        )
        until("the first load", lambda: report(cache)["loaded"])
        loaded, feed.behavior = report(cache)["loaded"]["time"], reply(304)
        until("a revalidation", lambda: report(cache)["loaded"]["time"] != loaded)
        self.assertEqual(feed.header("If-None-Match")[-1], '"one"')
        self.assertIn("feed", load_bytes(cache, b"[]", code=None))
        whole = zipped(advisory("GHSA-bbbb", "other"))
        for feed.behavior in [
            reply(200, b"<html>Sign in</html>"),
            reply(200, b"[]"),
            reply(200, whole[:-30]),
            reply(200, whole, {"Content-Length": len(whole) + 1}),
            reply(404),
        ]:
            said = self.store.registry("advisories", cache.name, "--refresh", code=None)
            self.assertIn(f"the advisory feed {feed.url} failed", said)
            self.assertNotIn("hidden", said)
            cache.read("tool", "1.0.0").expect(403)
        until("an alert", lambda: "stale" in alerts(cache) and "404" in alerts(cache))
        feed.behavior = reply(200, whole)
        until("its end", lambda: not alerts(cache))
        cache.read("tool", "1.0.0").expect(200)
        self.set(cache, "--advisory-feed", "")

    def test_older_advisories_do_not_replace_newer_ones(self):
        cache = self.filled("1.0.0", flags=["--block-malware"])
        old = advisory("GHSA-aaaa", "other", modified="2021-01-01T00:00:00Z")
        malware = advisory("MAL-2026-1", "tool")
        load(cache, old, malware)
        loaded = report(cache)["loaded"]
        outdated = advisory(malware["id"], "tool", "0.1.0", modified=old["modified"])
        self.assertIn("older than", load_bytes(cache, zipped(outdated), code=1))
        load(cache, old)
        load(cache, old, malware)
        self.set(cache, "--advisory-feed", self.mock(reply(200, zipped(old))).url)
        self.store.registry("advisories", cache.name, "--refresh", code=1)
        self.assertIn("older than", report(cache)["feedError"])
        until("an alert", lambda: "has never worked" in alerts(cache))
        self.store.registry("advisories", cache.name, code=3)
        self.assertEqual(report(cache)["loaded"], loaded)
        cache.read("tool", "1.0.0").expect(403)
        self.set(cache, "--advisory-feed", "")
        load(cache, old, malware | {"withdrawn": malware["modified"]})
        cache.read("tool", "1.0.0").expect(200)

    def test_a_few_advisories_do_not_replace_many(self):
        cache = self.filled("1.0.0", flags=["--block-malware"])
        many = [advisory(f"MAL-2026-{it}", "tool") for it in range(20)]
        own = advisory("ACME-1", "other", severity=None, modified="2026-06-01T00:00:00Z")
        load(cache, *many)
        expected = report(cache)["loaded"] | {"count": 21, "unrated": 1}
        for file in [own], many:
            load(cache, *file)
            self.assertEqual(report(cache)["loaded"], expected)
        self.set(cache, "--advisory-feed", self.mock(reply(200, zipped(own))).url)
        self.addCleanup(self.set, cache, "--advisory-feed", "")
        self.assertIn("lacks 20", self.store.registry("advisories", cache.name, "--refresh", code=1))
        cache.read("tool", "1.0.0").expect(403)

    def test_an_advisory_applies_or_counts_as_skipped(self):
        cache, package = self.filled("1.0.0"), {"ecosystem": "npm", "name": "tool"}
        entries = [
            advisory("GHSA-case", "tool", ecosystem="NPM"),
            advisory("GHSA-part", "tool", affected=[{"package": package, "versions": ["1.0.0", "<1"]}]),
            advisory("GHSA-range", "tool", affected=[{"package": package, "versions": ["<2.0.0"]}]),
            advisory("GHSA-bare", "tool", affected=[{"package": package}]),
            advisory("GHSA-empty", "tool", affected=[]),
            advisory("GHSA-name", "tool@1.0.0"),
            advisory("GHSA-other", "tool", ecosystem="PyPI"),
        ]
        load(cache, *entries)
        found = report(cache)
        applied = {it["id"] for it in found["affected"][0]["advisories"]}
        self.assertEqual((applied, found["loaded"]["skipped"]), ({"GHSA-case", "GHSA-part"}, 5))

    def test_files_as_people_save_them(self):
        cache = self.filled("1.0.0")
        both = [
            advisory("GHSA-aaaa", "tool", summary="Größe\x1b[2J"),
            advisory("GHSA-bbbb", "tool"),
        ]
        text = json.dumps(both, indent=2, ensure_ascii=False)
        for content in [
            text.encode(),
            text.replace("\n", "\r\n").encode("utf-8-sig"),
            text.encode("utf-16"),
            gzip.compress("\n".join(map(json.dumps, both)).encode()),
            zipped(*(json.dumps(it).encode("utf-8-sig") for it in both)),
        ]:
            self.assertNotIn("\x1b", load_bytes(cache, content))
            summaries = [it["summary"] for it in report(cache)["affected"][0]["advisories"]]
            self.assertEqual(summaries, ["Größe", "A flaw in tool"])
        for content, cause in [
            (b"", "no advisories for npm"),
            (text.encode()[:-9], "neither a zip archive nor JSON"),
            (b'{"vulns": []}', "not in the OSV format"),
            (zipped(advisory("PYSEC-1", "tool", ecosystem="PyPI")), 'only for "PyPI"'),
        ]:
            self.assertIn(cause, load_bytes(cache, content, code=None))
            self.assertEqual(report(cache)["loaded"]["count"], 2)
        self.assertIn("1.json", load(cache, both[0], b"{"))
        self.assertEqual(report(cache)["loaded"]["skipped"], 1)

    def test_settings_that_nothing_would_obey_are_rejected(self):
        cache = self.filled()
        for other in (Npm(self.store), group(cache), self.origin(Files).cache()):
            change(other, blockMalware=True).expect(400)
            self.store.manage("GET", f"repositories/{other.name}/advisories").expect(400)
        for pattern in ["tool@<=4.17", "tool@>4"]:
            change(cache, block=[pattern]).expect(400)
        change(cache, blockSeverity="severe").expect(400)
        change(cache, advisoryFeed="file:///etc/osv.json").expect(400)
        public = Npm(self.store, "--upstream", "https://registry.invalid", "--offline")
        self.assertIn(b"private", change(public, advisoryFeed=self.store.url).expect(400).body)

    def test_a_block_that_misses_its_release_gets_advice(self):
        flags = ("--upstream", self.mock(reply(404)).url, "--allow-private-upstream", "--offline")
        hub, nuget, commit = Hub(self.store, *flags), Nuget(self.store, *flags), "964193e0ab" * 4
        for cache, pattern, advice in [
            (hub, "acme/tiny@964193e", "write acme/tiny@964193e* "),
            (hub, "acme/tiny@9641930", "write acme/tiny@9641930* "),
            (hub, f"acme/tiny@{commit.upper()}", f"write acme/tiny@{commit}* "),
            (hub, "acme", "write acme/* "),
            (hub, "datasets/acme", "write datasets/acme/* "),
            (nuget, "Acme.Lib.1.0.0", "a version follows an @"),
        ]:
            self.assertIn(advice, self.set(cache, "--block", pattern, warnings=True))
        sound = f"acme/*,a/b@main,a/b@9641930*,a/b@{commit}"
        self.assertNotIn("warning", self.set(hub, "--block", sound, warnings=True))
        self.assertIn("no brackets", self.set(nuget, "--block", "Acme.Lib@[1.0,2.0)", code=1))

    @for_each([Cargo, Npm, Pypi, Maven, Go, Helm, Debian, Rpm])
    def test_block_lists_take_ranges(self, origin, package):
        cache = origin.cache("--block", f"{package}@< 1.10.0 >=1.3")
        for version in ["1.2.0", "1.9.0", "1.11.0"]:
            origin.packages.published(package, version)
        self.assertEqual(group(cache).versions(package), ["1.11.0", "1.2.0"])
        self.assertIn(b">=1.3 <1.10.0", cache.read(package, "1.9.0").expect(403).body)
        for wrong in [">=2 <1", ">1 >2", "<1 || >2", ">=1.x", ">=1.*", "<>1", "<", ">=1 2"]:
            change(cache, block=[f"{package}@{wrong}"]).expect(400)


if __name__ == "__main__":
    unittest.main()
