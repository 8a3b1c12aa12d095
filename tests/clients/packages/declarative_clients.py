"""What common HTTP clients send, and version strings as real projects write them."""

import base64
import hashlib
import unittest

from declarative import DeclarativeCase, Repository, respond, route, sha256

BLOB = "/v1/acme/tool/1.0.0/any/blob"
CONTENT = b"0123456789"


def digest_headers(content):
    """Each header that can carry the digest of an upload."""

    def encoded(name):
        return base64.b64encode(hashlib.new(name, content).digest()).decode()

    return {
        "Content-MD5": encoded("md5"),
        "Content-Digest": f"sha-256=:{encoded('sha256')}:",
        "X-Checksum-Sha1": hashlib.sha1(content).hexdigest(),
        "X-Checksum-Sha256": hashlib.sha256(content).hexdigest(),
    }


class Clients(DeclarativeCase):
    def test_a_resumed_upload_is_not_stored_as_the_whole_file(self):
        self.store.registry("create", "plain", "--format", "files")
        for path in [self.repository().base + BLOB, "/r/plain/tool/1.0.0/tool.bin"]:
            for part in ["bytes 5-14/15", "bytes 0-9/15", "bytes 0-14/15", "bytes 0-9/*"]:
                self.store.ask("PUT", path, CONTENT, {"Content-Range": part}).expect(400)
            self.store.ask("GET", path).expect(404)
            # `curl -C - -T FILE` sends the whole file like this.
            self.store.ask("PUT", path, CONTENT, {"Content-Range": "bytes 0-9/10"}).expect(201)

    def test_a_form_is_not_stored_as_the_file(self):
        repository = self.repository()
        form = b'--b\r\nContent-Disposition: form-data; name="file"\r\n\r\nhello\r\n--b--\r\n'
        headers = {"Content-Type": "Multipart/Form-Data; boundary=b"}
        response = repository.ask("PUT", BLOB, form, headers)
        self.assert_error(response, 415, "INVALID_REQUEST", "curl -T")
        self.assertEqual(repository.objects("blobs/"), {})
        # `curl --data-binary` gives every body this type.
        headers = {"Content-Type": "application/x-www-form-urlencoded"}
        repository.ask("PUT", BLOB, CONTENT, headers).expect(201)

    def test_digests_in_headers_are_verified(self):
        repository = self.repository()
        for name, value in digest_headers(b"other").items():
            with self.subTest(name):
                repository.ask("PUT", BLOB, CONTENT, {name: value}).expect(400)
        self.assertEqual(repository.objects("blobs/"), {})
        response = repository.ask("PUT", BLOB, CONTENT, digest_headers(CONTENT)).expect(201)
        self.assertEqual(response.json()["digest"], sha256(CONTENT))

    def test_a_digest_may_be_in_upper_case_as_powershell_prints_it(self):
        query = {"digest": hashlib.sha256(CONTENT).hexdigest().upper()}
        self.repository().publish("acme/tool/1.0.0/any", CONTENT, query).expect(201)

    def test_a_location_header_stays_in_the_repository(self):
        repository = self.repository(
            route("POST", "/here", respond({}, 201, headers={"Location": "/things/1"})),
            route("POST", "/away", respond({}, 201, headers={"Location": "https://a.example/1"})),
        )
        location = repository.ask("POST", "/here").headers["Location"]
        self.assertEqual(location, f"{repository.base}/things/1")
        self.assertEqual(repository.ask("POST", "/away").headers["Location"], "https://a.example/1")

    def test_openapi_does_not_describe_partial_and_unmodified_responses_as_errors(self):
        paths = self.repository().get("/-/openapi.json").json()["paths"]
        operations = paths["/v1/{namespace}/{name}/{version}/{variant}/blob"]
        self.assertLessEqual({"200", "206", "304"}, set(operations["get"]["responses"]))
        self.assertFalse({"206", "304"} & set(operations["put"]["responses"]))

    def publish_all(self, repository, package, versions):
        for version in versions:
            repository.publish(f"{package}/{version}/any").expect(201)

    def versions(self, repository, package):
        rows = repository.get(f"/v1/{package}/versions").json()["versions"]
        return [row["version"] for row in rows]

    def test_versions_in_common_styles_are_ordered_by_their_numbers(self):
        repository = self.repository()
        for name, latest, descending in [
            ("git-tags", "v1.10.0", "v2.0.0-rc.1 v1.10.0 v1.9.0 1.0.0"),
            ("short", "1.10", "1.11-SNAPSHOT 1.10 1.9.1 1.9"),
            ("four-parts", "1.2.3.10", "1.2.3.11-rc.1 1.2.3.10 1.2.3.9 1.2.3"),
            ("dates", "2024.10.01", "2024.10.01 2024.9.30"),
            ("builds", "1.0.0+10", "1.0.0+10 1.0.0+9"),
            ("counters", "10", "10 9"),
            ("spellings", "v1.0.0", "v1.0.0 1.0 1.0.0"),
        ]:
            with self.subTest(name):
                self.publish_all(repository, f"acme/{name}", descending.split())
                self.assertEqual(self.versions(repository, f"acme/{name}"), descending.split())
                self.assertEqual(
                    repository.get(f"/v1/acme/{name}/latest").json()["version"], latest
                )

    def test_retention_keeps_the_newest_of_versions_that_are_not_strictly_semantic(self):
        schema = self.schema()
        schema["gc"]["retention"]["keep_last_n_versions"] = 1
        repository = Repository(self.store, schema)
        self.publish_all(repository, "acme/tagged", ["v1.9.0", "v1.10.0"])
        self.publish_all(repository, "acme/built", ["build-99", "build-100"])
        self.store.registry("sweep", repository.name)
        self.assertEqual(self.versions(repository, "acme/tagged"), ["v1.10.0"])
        self.assertEqual(self.versions(repository, "acme/built"), ["build-100"])


if __name__ == "__main__":
    unittest.main()
