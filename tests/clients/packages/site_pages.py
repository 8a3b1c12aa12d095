"""The public pages over HTTP. `tests/console/site.mjs` tests them in a browser."""

import json
import os
import re
import tempfile
import unittest
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import quote

import declarative
from archives import b64
from formats import FORMATS, Cargo, Files, Npm, Oci, Pypi
from store import ROOT, Case, run
from zig import SigningKey, Zig

PUBLIC = ("--public", "true")
MARKUP = '"><marquee onstart=x()>"'


class Page(HTMLParser):
    """The text, links and preformatted blocks of a response."""

    def __init__(self, response):
        super().__init__()
        assert response.headers.get_content_type() == "text/html", response
        self.headers = response.headers
        self.text, self.tags, self.links, self.blocks = "", [], [], []
        self.feed(response.body.decode())

    def handle_starttag(self, tag, attrs):
        self.tags.append(tag)
        if tag == "a":
            self.links.append(dict(attrs))

    def handle_data(self, data):
        if self.tags[-1] == "pre":
            self.blocks.append(data)
        if self.tags[-1] not in ("script", "style"):
            self.text += data.strip() + " "

    def urls(self, attribute=None, value=None):
        return [link["href"] for link in self.links if link.get(attribute) == value]

    def packages(self):
        return [url.split("/packages/", 1)[1] for url in self.urls("class", "name")]


class Site(Case):
    def open(self, url, status=200, key=None, headers=None):
        return Page(self.store.ask("GET", url, headers=headers, key=key).expect(status))

    def page(self, repository, path="", status=200, **options):
        return self.open(
            f"{repository.base}/-/web/{path}".replace("/v2/", "/r/"), status, **options
        )

    def crawl(self, start, **options):
        """Follows every local link, each of which must work. Returns the pages by URL."""
        pages, seen, pending = {}, {start}, [start]
        while pending:
            url = pending.pop()
            response = self.store.ask("GET", url, **{"key": None} | options)
            self.assertEqual(response.status, 200, f"{url}: {response}")
            self.assertNotIn("Set-Cookie", response.headers)
            if "/-/web/" in url:
                pages[url] = Page(response)
                new = {link for link in pages[url].urls() if link.startswith("/")} - seen
                seen |= new
                pending += new
        return pages

    def all_text(self, repository, **options):
        pages = self.crawl(f"/r/{repository.name}/-/web/", **options)
        return " ".join(page.text for page in pages.values())

    def test_every_format_has_working_pages_without_deleted_versions(self):
        tools = {"files": "curl", "pypi": "pip", "oci": "docker"}
        for kind in [*FORMATS, Zig]:
            with self.subTest(kind.FORMAT):
                repository = kind(self.store, *PUBLIC)
                self.assertIn("No packages yet", self.page(repository).text)
                name = {Zig: "acme/tool", Oci: "team/tool"}.get(kind, "tool")
                for seed, version in enumerate(["0.9.7", "1.0.0", "1.1.0"]):
                    repository.published(name, version, seed)
                self.store.registry("unpublish", repository.name, name, "0.9.7")
                self.assertNotIn("0.9.7", self.all_text(repository))
                self.assertEqual(self.page(repository, "search?q=tool").packages(), [name])
                tool = tools.get(kind.FORMAT, kind.FORMAT)
                for query, version in [("", "1.1.0"), ("?version=1.0.0", "1.0.0")]:
                    command = self.page(repository, f"packages/{name}{query}").blocks[0]
                    self.assertRegex(command, f"^{tool} .*{re.escape(version)}")

    def test_declarative_packages_list_their_variants(self):
        repository = declarative.Repository(self.store, public=True, settings={"website": True})
        for variant in ("linux", "macos"):
            repository.publish(f"acme/tool/1.0.0/{variant}").expect(201)
        text = self.all_text(repository)
        self.assertIn("linux 7 B", text)
        self.assertIn("macos 7 B", text)
        self.page(repository, "packages/acme/other", 404)

    def test_a_page_does_not_wait_for_a_large_search_index(self):
        repository = Npm(self.store, *PUBLIC)
        for number in range(500):
            repository.published(f"tool-{number}", "1.0.0")
        path, notice = "packages/tool-1?tab=dependents", "once the search index is built"
        self.assertIn(notice, self.page(repository, "packages/tool-1").text)
        self.assertNotIn(notice, self.page(repository, path).text)
        self.assertNotIn(notice, self.page(repository, "packages/tool-1").text)

    def test_an_image_without_tags_has_a_page(self):
        repository = Oci(self.store, *PUBLIC)
        repository.published("app", "one")
        self.store.registry("unpublish", repository.name, "app", "one")
        self.assertIn("No tags", self.page(repository, "packages/app?tab=versions").text)

    def test_the_download_command_works_for_a_name_with_shell_syntax(self):
        repository = Files(self.store, *PUBLIC)
        name = quote("it's $(touch ran) #1.txt")
        self.store.ask("PUT", f"{repository.base}/tool/1/{name}", b"bytes").expect(201)
        command = self.page(repository, "packages/tool").blocks[0]
        with tempfile.TemporaryDirectory() as folder:
            run(["sh", "-c", command], folder, {"PATH": os.environ["PATH"]})
            self.assertEqual([file.read_bytes() for file in Path(folder).iterdir()], [b"bytes"])

    def test_links_and_commands_follow_an_own_host(self):
        expected = {
            Npm: "--registry=http://npm.test/",
            Cargo: "sparse+http://cargo.test/index/",
            Pypi: "@pypi.test/simple/",
            Oci: "docker pull oci.test/tool:1.0.0",
        }
        for kind, command in expected.items():
            host = f"{kind.FORMAT}.test"
            kind(self.store, *PUBLIC, "--host", host).published("tool", "1.0.0")
            pages = self.crawl("/-/web/", headers={"Host": host})
            text = " ".join(page.text for page in pages.values())
            self.assertIn(command, text)
            self.assertNotIn("/r/", text)

    def test_private_pages_ask_for_a_key(self):
        for kind in (Npm, Oci):
            repository = kind(self.store, "--title", "Unannounced")
            for path in ("", "search", "setup", "suggest?q=t", "packages/tool"):
                page = self.page(repository, path, 401)
                self.assertRegex(page.headers["WWW-Authenticate"], "^Basic ")
                self.assertNotIn("Unannounced", page.text)
            basic = {"Authorization": f"Basic {b64(ROOT.token.encode())}"}
            page = self.page(repository, "setup", headers=basic)
            self.assertIn("Unannounced", page.text)
            self.assertNotIn(ROOT.secret, page.text)
            self.assertEqual(page.headers["Cache-Control"], "private, no-cache")

    def test_a_script_of_the_same_origin_cannot_use_the_browsers_key(self):
        def sent(mode):
            basic = f"Basic {b64(ROOT.token.encode())}"
            return {"Authorization": basic, "Sec-Fetch-Site": "same-origin", "Sec-Fetch-Mode": mode}

        repository = Files(self.store)
        repository.published("tool", "1.0.0")
        site = f"{repository.base}/-/web"
        for path in repository.download("tool", "1.0.0"), f"{site}/packages/tool":
            self.store.ask("GET", path, headers=sent("cors")).expect(403)
            opened = self.store.ask("GET", path, headers=sent("navigate")).expect(200)
            self.assertIn("Sec-Fetch-Mode", opened.headers["Vary"])
        self.assertEqual(opened.headers["Cross-Origin-Opener-Policy"], "same-origin")
        signed = re.search(r'data-suggest="([^"]+)"', opened.body.decode())[1]
        download = f"{repository.download('tool', '1.0.0')}?{signed.partition('?')[2]}"
        for path in f"{site}/suggest?q=t", download:
            for headers in sent("cors"), {**sent("no-cors"), "Sec-Fetch-Dest": "image"}:
                self.store.ask("GET", path, headers=headers).expect(403)
        self.store.ask("GET", f"{signed}&q=t", headers=sent("cors")).expect(200)

    def test_a_browser_is_asked_for_a_key_only_where_objects_cannot_use_it(self):
        repository = Files(self.store, "--host", "prompt.test")
        browser = {"User-Agent": "Mozilla/5.0 (X11; Linux) Gecko/20100101 Firefox/140.0"}
        for path in "-/web/", "tool/1.0.0/file":
            for base, headers, is_asked in [
                (repository.base, browser, False),
                (repository.base, {**browser, "Sec-Fetch-Site": "none"}, True),
                (repository.base, {"User-Agent": "Mozilla/5.0 (Linux) PowerShell/7.5"}, True),
                ("", {**browser, "Host": "prompt.test"}, True),
            ]:
                response = self.store.ask("GET", f"{base}/{path}", key=None, headers=headers)
                self.assertEqual("WWW-Authenticate" in response.expect(401).headers, is_asked)

    def test_pages_show_only_what_the_key_may_read(self):
        repository = Zig(self.store)
        base = repository.release("acme/open", "1.0.0", topics=["net"])
        repository.release(
            "acme/covert", "1.0.0", topics=["net"], category="covert", dependencies={"open": base}
        )
        statement = {
            "Effect": "Allow",
            "Action": "coffer:ReadPackage",
            "Resource": f"arn:aws:coffer:::{repository.name}/acme/open",
        }
        text = json.dumps({"Version": "2012-10-17", "Statement": [statement]})
        self.store.manage("POST", "policies", {"name": "one", "text": text}).expect(201)
        key = self.store.user("reader", "one")
        self.assertIn(
            "acme/covert", self.page(repository, "packages/acme/open?tab=dependents", key=ROOT).text
        )
        self.assertNotIn("covert", self.all_text(repository, key=key))
        self.assertIn("1 package ", self.page(repository, key=key).text)
        self.page(repository, "packages/acme/covert", 403, key=key)
        suggested = self.store.ask("GET", f"{repository.base}/-/web/suggest?q=acme", key=key)
        self.assertEqual([hit["name"] for hit in suggested.json()], ["acme/open"])

    def test_drafts_are_not_shown(self):
        repository = Zig(self.store, *PUBLIC)
        repository.release("acme/tool", "1.0.0")
        texts = dict.fromkeys(["readme", "notes", "description"], "embargo")
        repository.release("acme/tool", "2.0.0-embargo", draft=True, **texts)
        repository.release("acme/embargo", "1.0.0", draft=True)
        self.assertNotIn("embargo", self.all_text(repository))
        self.page(repository, "packages/acme/tool?version=2.0.0-embargo", 404)
        self.page(repository, "packages/acme/embargo", 404)

    def test_text_from_users_stays_text(self):
        repository = Zig(self.store, *PUBLIC, "--title", MARKUP, "--description", MARKUP)
        texts = dict.fromkeys(["readme", "notes", "description", "license"], MARKUP)
        repository.release("acme/tool", "1.0.0", **texts)
        repository.api("POST", "comments/acme/tool", {"content": MARKUP}).expect(201)
        self.store.registry("yank", repository.name, "acme/tool", "1.0.0", "--reason", MARKUP)
        query = "&".join(f"{field}={quote(MARKUP)}" for field in ("q", "tag", "category"))
        pages = list(self.crawl(f"{repository.base}/-/web/search?{query}").values())
        pages.append(self.page(repository, f"packages/acme/tool?version={quote(MARKUP)}", 404))
        for page in pages:
            self.assertNotIn("marquee", page.tags)
            self.assertIn("<marquee", page.text)

    def test_only_pages_have_a_relaxed_policy(self):
        repository = Files(self.store, *PUBLIC)
        file = f"{repository.base}/web/1/index.html"
        self.store.ask("PUT", file, b"<p>", {"Content-Type": "text/html"}).expect(201)
        self.assertIn("sandbox", self.store.ask("GET", file).headers["Content-Security-Policy"])
        headers = self.page(repository).headers
        self.assertRegex(headers["Content-Security-Policy"], "script-src 'sha256-[^ ]+';")
        condition = {"If-None-Match": headers["ETag"]}
        cached = self.store.ask("GET", f"{repository.base}/-/web/", headers=condition).expect(304)
        # Browsers apply the headers of a 304 to the page in their cache.
        self.assertEqual(
            cached.headers["Content-Security-Policy"], headers["Content-Security-Policy"]
        )

    def test_long_lists_have_pages_that_keep_the_query(self):
        repository = Files(self.store, *PUBLIC)
        names = [f"tool-{number:02}" for number in range(22)]
        for name in names:
            repository.published(name, "1")
            repository.published("other", f"1-{name[-2:]}")
        first = self.page(repository, "search?q=tool&sort=name")
        second = self.open(*first.urls("rel", "next"))
        self.assertEqual([first.packages(), second.packages()], [names[:20], names[20:]])
        self.assertEqual(second.urls("rel", "next"), [])
        oldest = self.open(
            *self.page(repository, "packages/other?tab=versions").urls("rel", "next")
        )
        self.assertEqual(re.findall(r"version=(\S+)", " ".join(oldest.urls())), ["1-01", "1-00"])

    def test_a_dependency_cycle_is_shown(self):
        repository = Zig(self.store, *PUBLIC)
        release = repository.release("acme/a", "1.0.0")
        for name in ("acme/c", "acme/b", "acme/a"):
            release = repository.release(name, "2.0.0", dependencies={"next": release})
        page = self.open(f"{repository.base}/packages/acme/a?tab=dependencies")
        self.assertEqual(page.packages(), ["acme/b"])
        self.assertIn("acme/a → acme/b → acme/c → acme/a", page.text)
        self.assertIn("Indirect dependencies", page.text)

    def test_a_signature_is_trusted_only_with_a_trusted_key(self):
        repository, signer = Zig(self.store, *PUBLIC), SigningKey()
        repository.release("acme/tool", "1.0.0", signer=signer)
        self.assertIn("Unknown key", self.page(repository, "packages/acme/tool").text)
        self.store.registry("trust", "add", repository.name, signer.fingerprint, "--label", "CI")
        self.assertIn("Trusted key CI", self.page(repository, "packages/acme/tool").text)

    def test_bad_requests_get_error_pages(self):
        repository = Cargo(self.store, *PUBLIC)
        repository.published("tool", "1.0.0")
        queries = ["q=%00", "q=" + "a" * 10_000, "sort=x", "page=0", "page=-1", f"page={2**63}"]
        for path in ["packages/../x", "packages/%00", *(f"search?{query}" for query in queries)]:
            self.assertIn("Invalid", self.page(repository, path, 400).text)
        for path in ["x", "search?page=2", "packages/x", "packages/%22", "packages/tool?tab=x"]:
            self.assertIn("Not found", self.page(repository, path, 404).text)
        typo = self.store.ask("GET", f"{repository.base}/-/web/search?q=%22tool").expect(400)
        self.assertIn(b'name="q" value="&quot;tool"', typo.body)
        self.open("/r/missing/-/web/", 404)
        response = self.store.ask("POST", f"{repository.base}/-/web/").expect(405)
        self.assertEqual(response.headers["Allow"], "GET, HEAD")

    def test_pages_obey_the_settings(self):
        repository = Zig(self.store, *PUBLIC, "--anonymous-per-hour", "1")
        repository.release("acme/tool", "1.0.0")
        url = f"{repository.base}/packages/acme/tool"
        self.assertIn("Downloads", self.open(url).text)
        self.store.registry("set", repository.name, "--statistics", "false")
        self.assertNotIn("Downloads", self.open(url).text)
        self.store.registry("set", repository.name, "--website", "false")
        self.assertIn("turned off", self.open(url, 404).text)
        self.page(repository, "", 404)
        # The pages have not used up the one API call.
        repository.api("GET", "packages/acme/tool", key=None).expect(200)


if __name__ == "__main__":
    unittest.main()
