"""Clean-up rules: previews, runs and the schedule."""

import unittest

from formats import Files, Npm, Oci
from more_formats import CACHEABLE, Debian, Helm, Maven
from relayed import OriginCase, for_each, health, status
from repositories import bypass
from store import BUCKET, until
from terminal import confirmed


def clean(repository, delete=False, **rules):
    body = {"rules": rules, "delete": delete}
    return repository.store.manage("POST", f"repositories/{repository.name}/cleanup", body)


class Cleanup(OriginCase):
    SETTINGS = '[packages]\nkeep_unused = "1s"\n'

    @for_each(CACHEABLE)
    def test_a_run_deletes_what_its_preview_shows(self, origin, package):
        repository, versions = origin.packages, ["1.0.0", "1.1.0", "1.2.0"]
        for version in versions:
            repository.published(package, version)
        self.assertEqual(clean(repository, delete=True).expect(200).json()["versions"], 0)
        self.assertEqual(clean(repository, unreadDays=1).json()["versions"], 0)
        preview = clean(repository, keepLast=2).json()["listed"]
        self.assertEqual(repository.versions(package), versions)
        self.assertEqual(clean(repository, delete=True, keepLast=2).json()["listed"], preview)
        self.assertEqual(repository.versions(package), versions[1:])
        self.store.registry("restore", repository.name, package, preview[0]["version"])
        self.assertEqual(repository.versions(package), versions)
        # The rule neither deletes it again, nor another version in its place.
        self.assertEqual(clean(repository, keepLast=2).json()["listed"], [])

    def test_a_copy_counts_from_its_arrival(self):
        staging, releases = Files(self.store), Files(self.store)
        staging.published("tool", "1.0.1")
        for version in ("1.0.0", "2.0.0"):
            releases.published("tool", version)
        self.store.registry("copy", staging.name, "tool", "1.0.1", releases.name)
        listed = clean(releases, keepLast=2).json()["listed"]
        self.assertEqual([it["version"] for it in listed], ["1.0.0"])

    def test_a_confirmation_does_not_cover_what_was_published_meanwhile(self):
        npm, unpublished = Npm(self.store), ["1.3.0", "1.2.0", "1.1.0", "1.0.0"]

        def publish():
            npm.published("tool", unpublished.pop())

        publish()
        publish()
        commands = [f"cleanup {npm.name} --keep-last 1 --run", f"delete {npm.name} --objects delete"]
        for command in commands:
            output = confirmed(self.store, f"registry {command}", publish, code=1)
            self.assertIn("nothing was changed", output)
        self.assertEqual(len(npm.versions("tool")), 4)
        for command in commands:
            confirmed(self.store, f"registry {command}")

    def test_tagged_versions_and_the_newest_of_each_suite_stay(self):
        npm, debian = Npm(self.store), Debian(self.store)
        old = debian.artifact("tool", "0.1", b"")
        self.store.ask("PUT", f"{debian.base}/upload/old/main/", old).expect(201)
        npm.published("tool", "0.1.0")
        self.store.ask("PUT", f"{npm.base}/-/package/tool/dist-tags/lts", b'"0.1.0"')
        for repository in (npm, debian):
            for version in ("1.0.0", "1.1.0"):
                repository.published("tool", version)
            listed = clean(repository, keepLast=1).json()["listed"]
            self.assertEqual([it["version"] for it in listed], ["1.0.0"])
            clean(repository, maxBytes=1).expect(400)

    def test_saved_rules_keep_a_cache_within_its_size(self):
        origin = self.origin(Files)
        cache = origin.cache("--immutable", "*")
        for name in ("a", "b", "c"):
            origin.packages.published(name, "1")
            cache.read(name, "1").expect(200)
        origin.packages.published("large", "1", size=5000)
        cache.read("large", "1").expect(200)
        self.store.registry("cleanup", cache.name, "--max-size", "2500", "--save", "--yes")
        until("two are evicted", lambda: len(self.store.objects(f"{cache.name}/cache/")) == 2)
        outcomes = [cache.read(name, "1").headers["Coffer-Cache"] for name in ("a", "b", "c")]
        self.assertEqual(outcomes, ["miss", "hit", "hit"])

    def test_the_lists_of_a_cache_count_only_as_bytes(self):
        origin = self.origin(Npm)
        cache, artifact = origin.cache(), origin.packages.published("tool", "1.0.0")
        cache.read("tool", "1.0.0").expect(200)
        report = clean(cache, maxBytes=1).json()
        self.assertEqual([it["version"] for it in report["listed"]], ["1.0.0"])
        self.assertEqual(report["versions"], 1)
        self.assertGreater(report["bytes"], len(artifact))

    def test_the_highest_release_stays_whatever_was_stored_after_it(self):
        for kind, versions in (
            (Maven, ["2.0.0-jre", "1.0.0", "2.1-M1", "1.0.1"]),
            (Helm, ["2.0", "1.0.0", "1.0.1"]),
            (Oci, ["2.0", "1.0.0", "1.0.1"]),
        ):
            repository = kind(self.store)
            for version in versions:
                repository.published(kind.PACKAGE, version)
            listed = clean(repository, keepLast=1).json()["listed"]
            self.assertEqual([it["version"] for it in listed], ["1.0.0"], kind)

    def test_a_clean_up_that_fails_is_a_problem_until_one_succeeds(self):
        repository, s3 = Files(self.store), self.store.s3()
        self.addCleanup(bypass(self.store))
        repository.published("tool", "1")
        [key] = [it for it in repository.objects() if it.endswith("/packages/tool")]
        record = s3.get_object(Bucket=BUCKET, Key=key)["Body"].read()
        s3.put_object(Bucket=BUCKET, Key=key, Body=b"damaged")
        rules = {"cleanup": {"keepLast": 1}}
        self.store.manage("PUT", f"repositories/{repository.name}", rules).expect(200)
        until("the clean-up has failed", lambda: health(repository) == "failing")
        self.assertIn("the clean-up failed for tool", status(repository)["problems"][0])
        s3.put_object(Bucket=BUCKET, Key=key, Body=record)
        clean(repository, delete=True, keepLast=1).expect(200)
        until("the problem has ended", lambda: health(repository) == "healthy")


if __name__ == "__main__":
    unittest.main()
