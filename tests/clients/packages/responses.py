"""Negotiation, compression and caching of responses, the catalog, and keys that only read."""

import gzip
import hashlib
import hmac
import json
import unittest

from archives import digest
from formats import SIMPLE_JSON, Cargo, Files, Npm, Oci, Pypi, for_each_format
from store import ROOT, Case, Key

GZIP = {"Accept-Encoding": "gzip, deflate"}


class Responses(Case):
    def get(self, path, headers=None, key=ROOT):
        return self.store.ask("GET", path, headers=headers, key=key)

    def token(self, *arguments):
        return Key(*self.store.registry("token", *arguments).strip().split(":", 1))


class Compression(Responses):
    @for_each_format
    def test_metadata_is_compressed_and_has_its_own_etag(self, repository):
        # Short documents are not compressed, and a list of tags has nothing but their names.
        suffix = "-" + 100 * "a" if isinstance(repository, Oci) else ""
        for number in range(5):
            repository.published("tool", f"1.0.{number}{suffix}")
        path = repository.index("tool")
        plain, packed = self.get(path).expect(200), self.get(path, GZIP).expect(200)
        self.assertEqual(packed.headers["Content-Encoding"], "gzip")
        self.assertEqual(gzip.decompress(packed.body), plain.body)
        self.assertNotEqual(packed.headers["ETag"], plain.headers["ETag"])
        known = {"If-None-Match": packed.headers["ETag"]}
        unchanged = self.get(path, {**GZIP, **known}).expect(304)
        for answer in [plain, packed, unchanged]:
            self.assertIn("accept-encoding", answer.headers["Vary"])
        self.assertEqual(self.get(path, known).expect(200).body, plain.body)
        self.assertEqual(self.get(path, {"Accept-Encoding": "gzip;q=0"}).body, plain.body)
        head = self.store.ask("HEAD", path, headers=GZIP)
        self.assertEqual(head.headers["Content-Length"], str(len(packed.body)))

        self.get(path, GZIP, key=None).expect(401)
        artifact = repository.published("tool", "2.0.0")
        self.assertIn(b"2.0.0", gzip.decompress(self.get(path, {**GZIP, **known}).expect(200).body))
        self.assertEqual(self.get(repository.download("tool", "2.0.0"), GZIP).body, artifact)

    def test_a_large_packument_has_the_urls_of_each_host(self):
        repository = Npm(self.store)
        for number in range(60):
            repository.published("tool", f"1.0.{number}")
        for host in 2 * [self.store.host, "localhost:1"]:
            packed = self.get(repository.index("tool"), {"Host": host, **GZIP})
            self.assertEqual(gzip.decompress(packed.body).count(f"//{host}/".encode()), 60)

    def test_a_range_is_of_the_plain_bytes(self):
        repository = Pypi(self.store)
        for version in "123":
            repository.published("tool", version)
        part = self.get(repository.index("tool"), {"Range": "bytes=0-8", **GZIP})
        self.assertEqual(part.expect(206).body, b"<!DOCTYPE")


class Caching(Responses):
    def caching(self, path):
        return self.get(path).headers["Cache-Control"]

    def test_files_of_versions_are_immutable_unless_they_can_be_replaced(self):
        for kind in [Files, Cargo, Npm, Pypi]:
            repository = kind(self.store)
            repository.published("tool", "1.0.0")
            file = repository.download("tool", "1.0.0")
            self.assertEqual(self.caching(file), "private, max-age=86400, immutable")
            self.assertEqual(self.caching(repository.index("tool")), "private, no-cache")
            self.store.registry("set", repository.name, "--public", "true")
            self.assertEqual(self.caching(file), "public, max-age=86400, immutable")
            self.assertEqual(self.caching(repository.download("tool", "2.0.0")), "no-cache")
            if kind is Files:
                self.assertEqual(self.caching(repository.download("tool", "latest")), "no-cache")
            self.store.registry("set", repository.name, "--replace", "true")
            self.assertEqual(self.caching(file), "no-cache")

    def test_digests_are_immutable_and_tags_are_not(self):
        repository = Oci(self.store)
        manifest = repository.published("app", "1")
        blob = repository.blob("app", digest(repository.blobs[manifest][0]))
        for path in [blob, repository.download("app", digest(manifest))]:
            self.assertEqual(self.caching(path), "private, max-age=31536000, immutable")
        self.assertEqual(self.caching(repository.download("app", "1")), "private, no-cache")


class Negotiation(Responses):
    def test_q_values_choose_the_representation(self):
        python, npm = Pypi(self.store), Npm(self.store)
        python.published("tool", "1.0.0")
        npm.published("tool", "1.0.0")
        html, short = "application/vnd.pypi.simple.v1+html", "application/vnd.npm.install-v1+json"
        for path, accept, expected in [
            (python.index("tool"), f"{SIMPLE_JSON};q=0.1, text/html", "text/html"),
            (python.index("tool"), f"{SIMPLE_JSON};q=0, */*", "text/html"),
            (python.index("tool"), f"text/html;q=0.01, {html};q=0.2", html),
            (python.index("tool"), "application/vnd.pypi.simple.latest+json", SIMPLE_JSON),
            (f"{python.base}/simple/", f"{html}, {SIMPLE_JSON};q=0.5", html),
            (npm.index("tool"), f"{short}; q=1.0, application/json; q=0.8, */*", short),
            (npm.index("tool"), f"{short};q=0.5, application/json", "application/json"),
            (npm.index("tool"), "*/*", "application/json"),
        ]:
            answer = self.get(path, {"Accept": accept}).expect(200)
            self.assertEqual(answer.headers.get_content_type(), expected, accept)
            self.assertEqual(answer.body.startswith(b"{"), expected.endswith("json"), accept)
            self.assertIn("accept", answer.headers["Vary"].split(", "))


class Keys(Responses):
    def test_a_one_package_key_gets_404_only_for_a_project_that_is_not_there(self):
        repository, elsewhere = Pypi(self.store), Pypi(self.store)
        repository.published("other", "1.0")
        key = self.token(repository.name, "tool")
        self.get(repository.index("public"), key=key).expect(404)
        self.get(repository.index("other"), key=key).expect(403)
        self.store.registry("yank", repository.name, "other", "1.0")
        self.get(repository.index("other"), key=key).expect(403)
        # Callers without any access learn nothing about names.
        self.get(elsewhere.index("public"), key=key).expect(403)
        self.get(repository.index("public"), key=None).expect(401)

    def test_a_lost_page_is_no_404(self):
        repository = Pypi(self.store)
        repository.published("tool", "1.0")
        self.store.registry("delete", repository.name, "--objects", "keep")
        page = f"{repository.name}/simple/tool/index.html"
        self.store.s3().delete_object(Bucket="packages", Key=page)
        Pypi(self.store, "--take-over", name=repository.name)
        self.assertIn(b"reindex", self.get(repository.index("tool")).expect(503).body)

    @for_each_format
    def test_a_read_only_token_reads_one_repository(self, repository):
        other = type(repository)(self.store, name=f"{repository.name}-other")
        for each, package in [(repository, "tool"), (repository, "more"), (other, "tool")]:
            each.published(package, "1.0.0")
        whole = self.token(repository.name, "--read-only")
        single = self.token(repository.name, "tool", "--read-only")
        for key, more in [(whole, 200), (single, 403)]:
            self.get(repository.download("tool", "1.0.0"), key=key).expect(200)
            self.get(repository.download("more", "1.0.0"), key=key).expect(more)
            self.get(other.download("tool", "1.0.0"), key=key).expect(403)
            repository.publish("tool", "2.0.0", key=key).expect(403)
            self.store.registry("unpublish", repository.name, "tool", "1.0.0", key=key, code=1)
        self.store.registry("token", repository.name, code=2)

    def test_policies_see_the_referer_and_user_agent(self):
        repository = Files(self.store)
        repository.published("tool", "1.0.0")
        for header, name in [("Referer", "aws:Referer"), ("User-Agent", "aws:UserAgent")]:
            allow = {"Effect": "Allow", "Action": "coffer:ReadPackage", "Resource": "*"}
            deny = {**allow, "Effect": "Deny", "Condition": {"StringLike": {name: "*blocked*"}}}
            policy = json.dumps({"Version": "2012-10-17", "Statement": [allow, deny]})
            key, path = self.store.key(policy=policy), repository.download("tool", "1.0.0")
            self.get(path, {header: "other"}, key).expect(200)
            self.get(path, {header: "blocked \u00e9"}, key).expect(403)

    def test_an_expired_token_of_an_image_client_is_called_invalid(self):
        def challenge(headers):
            return self.get("/v2/", headers, key=None).expect(401).headers["WWW-Authenticate"]

        def bearer(until):
            claim = f"{until}.{ROOT.access}"
            tag = hmac.new(ROOT.secret.encode(), f"pass {claim}".encode(), hashlib.sha256)
            return {"Authorization": f"Bearer {tag.hexdigest()}.{claim}"}

        self.get("/v2/", bearer(2**40), key=None).expect(200)
        plain = f'Bearer realm="{self.store.url}/v2/token",service="coffer"'
        self.assertEqual(challenge({}), plain)
        self.assertEqual(challenge(bearer(1)), plain + ',error="invalid_token"')


class Catalog(Responses):
    def pages(self, path, **options):
        pages = []
        while path:
            answer = self.get(path, **options).expect(200)
            pages.append(answer.json()["repositories"])
            path = answer.headers.get("Link", "<>").split(">")[0][1:]
        return pages

    def test_it_is_paged_and_has_only_what_the_caller_may_read(self):
        names = ["a-b/app", "a/app", "a/team/app", "a/web", "b/app"]
        repositories = {name: Oci(self.store, name=name) for name in ["a", "a-b", "b"]}
        for name in names:
            repository, image = name.split("/", 1)
            repositories[repository].published(image, "1")
        Files(self.store).published("app", "1")
        self.assertEqual(self.pages("/v2/_catalog"), [names])
        self.assertEqual(self.pages("/v2/_catalog?n=2"), [names[:2], names[2:4], names[4:]])
        self.assertEqual(self.pages("/v2/_catalog?n=0"), [[]])
        self.assertEqual(self.pages("/v2/_catalog?last=a/u"), [names[3:]])
        self.assertEqual(self.pages("/v2/_catalog?n=1", key=self.token("a", "web")), [["a/web"]])

        self.get("/v2/_catalog", key=None).expect(401)
        self.store.registry("set", "b", "--public", "true", "--host", "images.example.com")
        self.assertEqual(self.pages("/v2/_catalog", key=None), [["b/app"]])
        own_host = {"Host": "images.example.com"}
        self.assertEqual(self.pages("/v2/_catalog", headers=own_host), [["app"]])
        self.assertEqual(self.get("/v2/_catalog").headers["Cache-Control"], "private, no-cache")


if __name__ == "__main__":
    unittest.main()
