"""`coffer import packages`: repeated runs, the choice of repositories, old paths and rights."""

import base64
import datetime
import itertools
import json
import unittest

import archives
from archives import pattern, tgz
from botocore.exceptions import ClientError
from formats import Npm, Pypi
from nuget_fixtures import Nuget, nupkg
from old_servers import Artifactory, Nexus
from store import ROOT, Case

USER, PASSWORD = "migrator", "the-password-of-the-old-server"
SECRETS = [PASSWORD, base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()]
NUMBERS = itertools.count()


def day(number):
    """A time in March 2021."""
    return datetime.datetime(2021, 3, number, 12, 30, 45, tzinfo=datetime.UTC)


def millis(date):
    return int(date.timestamp()) * 1000


def counts(report):
    """The totals of a report that are not zero."""
    totals = report["totals"].items()
    numbers = {name: it["versions"] if isinstance(it, dict) else it for name, it in totals}
    return {name: number for name, number in numbers.items() if number}


def findings(report):
    """One line for each item that a report names."""
    return "\n".join(
        f"{it['bucket']} {item}: {it['message']}"
        for it in report["findings"]
        for item in it["examples"] or [""]
    )


def add_npm(source, repository, name, version, date, seed=0, **more):
    """Places a version at the source, and returns its tarball."""
    tarball = tgz(archives.npm_files(name, version, pattern(seed, 1000)))
    source.npm(repository, {"name": name, "version": version}, tarball, date, **more)
    return tarball


def add_wheel(source, repository, name, version, date, **more):
    """Places a wheel at the source, and returns its path and its bytes."""
    wheel, file = archives.zipped(archives.wheel_files(name, version)), archives.wheel_name
    return source.pypi(repository, name, version, file(name, version), wheel, date, **more), wheel


def add_crate(source, repository, name, version, date, **line):
    crate = tgz(archives.crate_files(name, version))
    line = {"name": name, "vers": version, "deps": [], "features": {}, "yanked": False, **line}
    source.crate(repository, line, crate, date)
    return crate


def add_image(source, repository, name, tag, date, seed=0):
    """Places an image at the source, and returns its manifest and its blobs."""
    manifest, blobs = archives.image(pattern(seed, 1000), b"a shared layer")
    source.image(repository, name, tag, manifest, archives.MANIFEST, blobs, date)
    return manifest, blobs


class Importing(Case):
    """Each test starts a source, which `run_import` then reads."""

    def start(self, kind=Nexus, **options):
        self.source = self.enterContext(kind(USER, PASSWORD, **options))
        self.target = self.create_target(self.source.url)
        return self.source

    def create_target(self, url, *flags, password=PASSWORD):
        name, path = f"old-{next(NUMBERS)}", f"{self.store.folder}/password"
        with open(path, "w") as file:
            file.write(password)
        login = ("--user", USER, "--secret-file", path)
        self.coffer("target", "create", name, "--kind", "registry", "--url", url, *login, *flags)
        return name

    def coffer(self, *arguments, **options):
        """Both output streams of a command, which must not reveal the source's password."""
        output = self.store.coffer(*arguments, warnings=True, **options)
        self.assert_no_password(output)
        return output

    def assert_no_password(self, text):
        for secret in SECRETS:
            self.assertNotIn(secret, text)

    def tearDown(self):
        with open(f"{self.store.folder}/log", errors="replace") as log:
            self.assert_no_password(log.read())

    def run_import(self, *flags, **options):
        """Imports, and returns what the command prints."""
        return self.coffer("import", "packages", self.target, *flags, **options)

    def report(self, *flags, **options):
        """Imports, and returns the report."""
        output = self.run_import(*flags, "--json", **options)
        return json.JSONDecoder().raw_decode(output)[0]["report"]

    def get(self, path, **options):
        return self.store.ask("GET", path, **options).expect(200)

    def assert_absent(self, path):
        self.store.ask("GET", path).expect(404)

    def repositories(self):
        listed = self.store.manage("GET", "repositories").expect(200).json()["repositories"]
        return {it["name"]: it for it in listed}

    def versions(self, repository, package):
        shown = json.loads(self.store.registry("package", repository, package, "--json"))
        return {it["version"]: it for it in shown["versions"]}


class Moves(Importing):
    def test_a_dry_run_counts_and_changes_nothing(self):
        source = self.start()
        source.hosted("dry", "npm")
        source.group("dry-all", "npm", ["dry"])
        first = add_npm(source, "dry", "tool", "1.0.0", day(1))
        before = self.repositories().keys()
        report = self.report("--dry-run")
        self.assertEqual(report["totals"]["copied"], {"versions": 1, "bytes": len(first)})
        self.assertEqual(self.repositories().keys(), before)
        self.assertEqual([it for it in source.requests if it.endswith(".tgz")], [])

        self.run_import()
        objects = self.store.objects("dry/")
        add_npm(source, "dry", "tool", "1.0.0", day(1), tags=["stable"], deprecated="too old")
        add_npm(source, "dry", "tool", "2.0.0", day(2))
        self.assertRegex(self.run_import("--dry-run"), r"(?s)TO COPY.*dry +npm hosted +1 .*It fits")
        self.assertEqual(self.store.objects("dry/"), objects)

    def test_a_second_run_copies_only_what_has_changed(self):
        source = self.start()
        source.hosted("again", "npm")
        add_npm(source, "again", "tool", "1.0.0", day(1), tags=["stable", "dropped"])
        add_npm(source, "again", "tool", "1.1.0", day(2), deprecated="by mistake")
        add_npm(source, "again", "gone", "1.0.0", day(2))
        self.assertEqual(counts(self.report()), {"copied": 3})

        add_npm(source, "again", "tool", "1.0.0", day(1), deprecated="too old")
        add_npm(source, "again", "tool", "1.1.0", day(2), tags=["stable"])
        add_npm(source, "again", "tool", "2.0.0", day(3))
        source.remove("again", "gone/-/gone-1.0.0.tgz")
        source.requests.clear()
        # Two deprecations and three tags change.
        self.assertEqual(counts(self.report()), {"copied": 1, "unchanged": 2, "updated": 5})
        downloads = [it for it in source.requests if it.endswith(".tgz")]
        self.assertEqual(downloads, ["GET /repository/again/tool/-/tool-2.0.0.tgz"])
        packument = self.get("/r/again/tool").json()
        self.assertEqual(packument["dist-tags"], {"latest": "2.0.0", "stable": "1.1.0"})
        deprecations = [it.get("deprecated") for _, it in sorted(packument["versions"].items())]
        self.assertEqual(deprecations, ["too old", None, None])
        self.get("/r/again/gone/-/gone-1.0.0.tgz")
        self.store.registry("verify", "again")

    def test_changes_made_here_stay_and_fail_only_a_verification(self):
        source = self.start()
        source.hosted("ours", "npm")
        for number in (1, 2, 3, 4):
            tags = ["stable"] if number == 2 else []
            add_npm(source, "ours", "tool", f"{number}.0.0", day(number), tags=tags)
        self.run_import()
        for tag in ("stable", "local"):
            path = f"/r/ours/-/package/tool/dist-tags/{tag}"
            self.store.ask("PUT", path, b'"3.0.0"').expect(200, 201, 204)
        self.store.registry("unpublish", "ours", "tool", "1.0.0")
        self.store.registry("yank", "ours", "tool", "2.0.0", "--reason", "not here")

        self.assertEqual(counts(self.report()), {"unchanged": 3, "skipped": 1})
        packument = self.get("/r/ours/tool").json()
        tags = {"latest": "4.0.0", "stable": "3.0.0", "local": "3.0.0"}
        self.assertEqual(packument["dist-tags"], tags)
        self.assertEqual(sorted(packument["versions"]), ["2.0.0", "3.0.0", "4.0.0"])
        self.assertEqual(packument["versions"]["2.0.0"]["deprecated"], "not here")
        found = findings(self.report("--verify", code=1))
        self.assertIn("tool-1.0.0.tgz: it was deleted", found)
        self.assertIn("tool-2.0.0.tgz: its yank or deprecation was changed here", found)
        self.assertIn("tool@stable: the tag was set here to 3.0.0", found)
        self.assertIn("npm dist-tag add tool@2.0.0 stable", found)
        self.store.registry("purge", "ours", "--yes")
        self.run_import()
        self.assert_absent("/r/ours/tool/-/tool-1.0.0.tgz")

    def test_a_test_publication_does_not_detach_a_tag(self):
        source, ours = self.start(), Npm(self.store, name="tried")
        source.hosted("tried", "npm")
        add_npm(source, "tried", "tool", "1.0.0", day(1), tags=["latest", "beta"])
        add_npm(source, "tried", "tool", "2.0.0", day(2), tags=["next"])
        self.run_import()
        tags = self.get("/r/tried/tool").json()["dist-tags"]
        ours.published("tool", "1.0.1-test")
        self.store.ask("PUT", "/r/tried/-/package/tool/dist-tags/beta", b'"1.0.1-test"').expect(200)
        self.store.registry("unpublish", "tried", "tool", "1.0.1-test")
        self.run_import("--verify")
        self.assertEqual(self.get("/r/tried/tool").json()["dist-tags"], tags)

    def test_a_file_that_was_published_here_first_gets_the_date_of_the_source(self):
        source, ours = self.start(), Pypi(self.store, name="dated")
        source.hosted("dated", "pypi")
        for number in (1, 2, 3):
            add_wheel(source, "dated", "tool", f"{number}.0", day(number))
        for version in ("4.0", "1.0"):
            ours.published("tool", version, size=0)
        report = self.report("--verify", "--public")
        self.assertEqual(counts(report), {"copied": 2, "unchanged": 1, "updated": 1, "verified": 3})
        self.assertRegex(findings(report), "^.*is private here.*\n.*tool@4.0: it exists only here$")
        self.assertEqual(self.versions("dated", "tool")["1.0"]["published"], millis(day(1)))
        preview = self.store.registry("cleanup", "dated", "--keep-last", "3")
        self.assertEqual(("1.0" in preview, "2.0" in preview), (True, False), preview)
        self.assertEqual(counts(self.report()), {"unchanged": 3})

    def test_a_dry_run_finds_conflicts_and_private_upstreams(self):
        source = self.start()
        source.hosted("clash", "npm")
        source.proxy("inside", "npm", f"{source.url}/public")
        add_npm(source, "clash", "tool", "1.0.0", day(1))
        Npm(self.store, name="clash").published("tool", "1.0.0", seed=1)
        for flags in (["--dry-run"], []):
            found = findings(self.report(*flags, code=1))
            self.assertRegex(found, "tool-1.0.0.tgz: .*unpublish.*purge.*forget")
            self.assertRegex(found, "inside : .*--allow-private-upstream")

    def test_a_second_run_follows_yanks_and_the_tags_of_images(self):
        source = self.start(Artifactory)
        for format in ("cargo", "pypi", "oci"):
            source.hosted(f"later-{format}", format)
        add_crate(source, "later-cargo", "tool", "1.0.0", day(1))
        add_wheel(source, "later-pypi", "tool", "1.0", day(1), yanked="broken")
        for tag in ("latest", "deleted"):
            add_image(source, "later-oci", "app", tag, day(1))
        self.run_import()
        self.store.registry("unpublish", "later-oci", "app", "deleted")
        add_crate(source, "later-cargo", "tool", "1.0.0", day(1), yanked=True)
        add_wheel(source, "later-pypi", "tool", "1.0", day(1))
        manifest, _ = add_image(source, "later-oci", "app", "latest", day(2), seed=1)
        self.run_import()
        self.assertTrue(self.get("/r/later-cargo/index/to/ol/tool").json()["yanked"])
        self.assertIsNone(self.versions("later-pypi", "tool")["1.0"]["yanked"])
        self.assertEqual(self.get("/v2/later-oci/app/manifests/latest").body, manifest)
        self.assert_absent("/v2/later-oci/app/manifests/deleted")

    def test_a_changed_file_replaces_ours_only_where_the_source_allows_that(self):
        source = self.start()
        source.hosted("once", "npm")
        source.hosted("often", "files", storage={"writePolicy": "ALLOW"})
        first = add_npm(source, "once", "tool", "1.0.0", day(1))
        source.put("often", "notes.txt", b"first", day(1))
        self.run_import()
        add_npm(source, "once", "tool", "1.0.0", day(2), seed=1)
        source.put("often", "notes.txt", b"second", day(2))
        report = self.report(code=1)
        self.assertEqual(counts(report), {"copied": 1, "failed": 1})
        self.assertIn("once tool/-/tool-1.0.0.tgz", findings(report))
        self.assertEqual(self.get("/r/once/tool/-/tool-1.0.0.tgz").body, first)
        self.assertEqual(self.get("/repository/often/notes.txt").body, b"second")

    def test_a_file_that_was_written_or_deleted_here_is_never_overwritten(self):
        source = self.start()
        source.hosted("both", "files", storage={"writePolicy": "ALLOW"})
        for name in ("replaced", "deleted"):
            source.put("both", f"tool/1/{name}", b"first", day(1))
        self.run_import()
        for name in ("replaced", "new"):
            self.store.ask("PUT", f"/r/both/tool/1/{name}", b"ours").expect(200, 201)
        self.store.ask("DELETE", "/r/both/tool/1/deleted").expect(204)
        for name in ("replaced", "deleted", "new"):
            source.put("both", f"tool/1/{name}", b"second", day(2))
        self.assertEqual(counts(self.report(code=1)), {"skipped": 2, "failed": 1})
        for name in ("replaced", "new"):
            self.assertEqual(self.get(f"/r/both/tool/1/{name}").body, b"ours")
        self.assert_absent("/r/both/tool/1/deleted")

    def test_a_file_is_not_taken_for_an_equal_one(self):
        source = self.start()
        source.hosted("equal", "files", storage={"writePolicy": "ALLOW"})
        for name in ("kept", "deleted"):
            source.put("equal", f"tool/1/{name}", b"the same", day(1))
        self.run_import()
        self.store.ask("DELETE", "/r/equal/tool/1/deleted").expect(204)
        report = self.report("--verify", code=1)
        self.assertEqual(counts(report), {"unchanged": 1, "verified": 1, "skipped": 1})
        source.put("equal", "tool/1/deleted", b"changed", day(2))
        self.run_import()
        self.assert_absent("/r/equal/tool/1/deleted")

    def test_a_distribution_among_the_pages_of_an_index_is_not_skipped(self):
        source, name = self.start(), archives.wheel_name("stray", "1.0")
        source.hosted("strays", "pypi")
        wheel = archives.zipped(archives.wheel_files("stray", "1.0"))
        for path, data in {name: wheel, "stray": b"a page", "stray-1.0.rar": b"unknown"}.items():
            source.put("strays", f"simple/{path}", data, day(1))
        self.assertEqual(counts(self.report(code=1)), {"copied": 1, "failed": 1})
        self.assertEqual(self.get(f"/r/strays/packages/stray/{name}").body, wheel)

    def test_only_formats_with_an_index_are_offered_for_one(self):
        self.start()
        for format in ("mistyped", "maven", "zig"):
            output = self.run_import("--format", format, "--into", "one", code=2)
            self.assertIn("is npm, pypi, oci, helm, debian or rpm", output)
            self.assertNotIn("declarative", output)

    def test_packages_that_cannot_be_copied_are_named_and_their_repositories_recreated(self):
        files = {
            "nuget": ["tool/tool.1.0.0.nupkg", ".nuGetV3/tool/index.json"],
            "conda": ["noarch/tool-1.0-0.conda", "noarch/repodata.json.zst"],
            "huggingface": ["models/team/tool/main/config.json"],
        }
        for kind, format in itertools.product((Nexus, Artifactory), files):
            source, name = self.start(kind), f"{kind.__name__.lower()}-{format}"
            source.hosted(f"{name}-own", format)
            source.proxy(f"{name}-cache", format, f"{source.url}/public/")
            source.group(name, format, [f"{name}-own", f"{name}-cache"])
            for path in files[format]:
                source.put(f"{name}-own", path, b"contents", day(1))
            for flags in (["--dry-run"], []):
                report = self.report("--allow-private-upstream", *flags, code=1)
                self.assertEqual(counts(report), {"failed": 1})
                self.assertIn(f"{files[format][0]}: it was not copied", findings(report))
            self.assertIn(f"{name}-own: publish its packages again", "".join(report["toDo"]))
            made = self.repositories()
            self.assertEqual(made[f"{name}-own"]["format"], format)
            self.assertNotIn(name, made)
            self.assertEqual(made[f"{name}-cache"]["sources"]["upstream"], f"{source.url}/public")

    def test_a_group_with_a_cache_waits_for_a_skipped_member(self):
        source, package = self.start(), nupkg("Acme.Tool", "1.0.0")
        source.hosted("by-hand", "nuget")
        source.put("by-hand", "Acme.Tool/1.0.0", package, day(1))
        source.proxy("gallery", "nuget", f"{source.url}/public/index.json")
        source.group("feed", "nuget", ["by-hand", "gallery"])
        flags = ("--allow-private-upstream", "--skip", "by-hand", "--verify")
        self.assertIn("by-hand is skipped", self.run_import(*flags, code=1))
        hosted = Nuget(self.store, name="by-hand")
        self.assertIn("by-hand is skipped", self.run_import(*flags, code=1))
        self.assertNotIn("feed", self.repositories())
        hosted.push(package).expect(201)
        self.run_import(*flags)
        self.assertEqual(self.repositories()["feed"]["sources"]["members"], ["by-hand", "gallery"])
        self.run_import(*flags, "--skip", "gallery")

    def test_a_group_with_a_cache_needs_all_hosted_packages(self):
        source, flag = self.start(), "--allow-private-upstream"
        source.hosted("early", "npm")
        source.proxy("outside", "npm", f"{source.url}/public")
        source.group("mixed", "npm", ["early", "outside"])
        add_npm(source, "early", "secret", "1.0.0", day(1))
        source.faults = {"secret-1.0.0.tgz": "404"}
        self.assertIn("its member early lacks files", self.run_import(flag, code=1))
        self.assertNotIn("mixed", self.repositories())
        source.faults = {}
        self.run_import(flag)
        source.hosted("late", "npm")
        source.group("mixed", "npm", ["early", "late", "outside"])
        remedy = "set mixed --members early,late,outside"
        self.assertIn(remedy, self.run_import(flag, code=1))
        self.store.registry(*remedy.split())
        self.run_import(flag, "--verify")

    def test_a_tarball_that_an_upload_could_not_have_is_imported(self):
        source = self.start()
        source.hosted("odd", "npm")
        tarballs = {
            "1.0.0": tgz([*archives.npm_files("tool", "1.0.0"), ("package/../../outside", b"")]),
            "2.0.0": tgz(archives.npm_files("another-name", "0.0.1")),
            "3.0.0": b"not an archive",
        }
        for version, tarball in tarballs.items():
            source.npm("odd", {"name": "tool", "version": version}, tarball, day(1))
        self.assertIn("3.0.0.tgz: an upload of this would be rejected", findings(self.report()))
        versions = self.get("/r/odd/tool").json()["versions"]
        for version, tarball in tarballs.items():
            self.assertEqual(self.get(f"/r/odd/tool/-/tool-{version}.tgz").body, tarball)
            self.assertEqual(versions[version]["dist"]["integrity"], archives.integrity(tarball))
        self.store.registry("verify", "odd")

    def test_an_unsupported_format_fails_until_it_is_skipped(self):
        source = self.start()
        source.hosted("supported", "files")
        source.hosted("gems", "rubygems")
        for flags in (["--dry-run"], []):
            self.assertRegex(self.run_import(*flags, code=1), "gems: .*rubygems.*--skip")
        self.assertEqual({"supported", "gems"} & self.repositories().keys(), {"supported"})
        self.run_import("--skip", "gems")
        self.assertIn("has no repository", self.run_import("--skip", "mistyped", code=1))

    def test_a_group_brings_its_members_and_nothing_else(self):
        source = self.start()
        for name in ("part-a", "part-b", "part-skipped", "part-other"):
            source.hosted(name, "npm")
        source.group("part-inner", "npm", ["part-b", "part-skipped"])
        source.group("part-all", "npm", ["part-inner", "part-a"])
        self.run_import("part-all", "--skip", "part-skipped", "--public")
        made = {name: it for name, it in self.repositories().items() if name.startswith("part-")}
        self.assertEqual(sorted(made), ["part-a", "part-all", "part-b"])
        self.assertEqual(made["part-all"]["sources"]["members"], ["part-b", "part-a"])
        self.assertTrue(all(it["public"] for it in made.values()))

    def test_settings_that_do_not_carry_over_are_named(self):
        source, upstream = self.start(), self.enterContext(Nexus(None))
        upstream.hosted("public", "npm")
        settings = {"httpClient": {"authentication": {"username": "us"}}, "routingRuleName": "rule"}
        source.proxy("guarded", "npm", f"{upstream.url}/repository/public/", **settings)
        source.hosted("tidy", "files", cleanup={"policyNames": ["weekly"]})
        steps = self.run_import("--allow-private-upstream").partition("To do by hand")[2]
        for step in ("guarded: .*credentials", "guarded: .*routing rule", "tidy: .*clean-up"):
            self.assertRegex(steps, step)

    def test_two_repositories_never_get_one_name(self):
        source = self.start()
        for name in ("Team_A", "team.a"):
            source.hosted(name, "files")
            source.put(name, "tool/1/name", name.encode(), day(1))
        source.group("teams", "files", ["team.a", "Team_A"])
        self.assertRegex(self.run_import(code=1), "would both be named team-a.*--rename")
        self.assertNotIn("team-a", self.repositories())
        self.assertIn("team.a as team-b", self.run_import("--rename", "team.a=team-b"))
        for old, new in {"Team_A": "team-a", "team.a": "team-b"}.items():
            for base in (f"/r/{new}", f"/repository/{old}"):
                self.assertEqual(self.get(f"{base}/tool/1/name").body, old.encode())
        self.assertEqual(self.repositories()["teams"]["sources"]["members"], ["team-b", "team-a"])

    def test_a_repository_of_another_format_is_left_alone(self):
        source = self.start()
        source.hosted("taken", "npm")
        add_npm(source, "taken", "tool", "1.0.0", day(1))
        self.store.registry("create", "taken", "--format", "files")
        objects = self.store.objects("taken/")
        self.assertIn("choose another name", self.run_import(code=1))
        self.assertEqual(self.store.objects("taken/"), objects)
        self.run_import("--rename", "taken=not-taken")
        self.get("/repository/taken/tool/-/tool-1.0.0.tgz")

    def test_old_paths_and_a_bucket_never_share_a_name(self):
        source, s3 = self.start(context="/nexus"), self.store.s3()
        source.hosted("shadowed", "files")
        source.put("shadowed", "tool/1/a", b"of the repository", day(1))
        path = "/nexus/repository/shadowed/tool/1/a"
        s3.create_bucket(Bucket="nexus")
        s3.put_object(Bucket="nexus", Key=path.removeprefix("/nexus/"), Body=b"of the bucket")
        self.assertIn("off while the bucket nexus exists", self.run_import(code=1))
        for command in ("status", "show"):
            self.assertIn("off while", self.coffer("registry", command, "shadowed"))
        stored = s3.get_object(Bucket="nexus", Key=path.removeprefix("/nexus/"))
        self.assertEqual(stored["Body"].read(), b"of the bucket")
        s3.delete_object(Bucket="nexus", Key=path.removeprefix("/nexus/"))
        s3.delete_bucket(Bucket="nexus")

        self.assertEqual(self.get(path).body, b"of the repository")
        self.assertNotIn("off while", self.coffer("registry", "show", "shadowed"))
        with self.assertRaisesRegex(ClientError, "--old-paths"):
            s3.create_bucket(Bucket="nexus")
        self.assertIn("--old-paths", self.coffer("bucket", "create", "nexus", code=1))
        self.store.registry("set", "shadowed", "--old-paths", "")
        self.run_import("--no-old-paths")
        s3.create_bucket(Bucket="nexus")

    def test_an_old_path_needs_the_same_key_and_accepts_uploads(self):
        source = self.start()
        source.hosted("closed", "files")
        source.put("closed", "tool/1/a", b"private", day(1))
        self.run_import()
        self.store.stop()
        self.store.start()
        reader = self.store.user("reader", "readonly")
        self.store.ask("GET", "/repository/closed/tool/1/a", key=None).expect(401)
        self.assertEqual(self.get("/repository/closed/tool/1/a", key=reader).body, b"private")
        for key, status in ((reader, 403), (ROOT, 201)):
            self.store.ask("PUT", "/repository/closed/new.txt", b"new", key=key).expect(status)
        self.assertEqual(self.get("/repository/closed/new.txt").body, b"new")

    def test_a_user_without_the_right_cannot_import(self):
        source = self.start()
        source.hosted("forbidden", "files")
        source.requests.clear()
        key = self.store.user("writer", "readwrite")
        for flags in ([], ["--dry-run"]):
            self.assertRegex(self.run_import(*flags, key=key, code=None), "(?i)denied|not allowed")
        self.assertEqual(source.requests, [])
        self.assertNotIn("forbidden", self.repositories())

    def test_a_target_of_the_other_kind_is_rejected(self):
        source, message = self.start(), "packages from one of the kind registry"
        for command in ("s3", "minio"):
            self.assertIn(message, self.coffer("import", command, self.target, code=1))
        key = ("--access-key", "KEY", "--secret-file", f"{self.store.folder}/password")
        self.coffer("target", "create", "buckets", "--url", source.url, *key, "--no-test")
        self.assertIn(message, self.coffer("import", "packages", "buckets", code=1))

    def test_no_command_shows_the_password(self):
        self.start().hosted("secretive", "files")
        self.run_import()
        for form in ([], ["--json"]):
            self.assertIn(USER, self.coffer("target", "show", self.target, *form))
            self.assertIn("Nexus", self.coffer("target", "test", self.target, *form))
            for command in ("target list", "import list", "import show"):
                self.assertIn(self.target, self.coffer(*command.split(), *form))


if __name__ == "__main__":
    unittest.main()
