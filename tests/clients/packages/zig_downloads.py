"""Downloads from a Zig repository: headers, signatures, zip archives and expiring URLs."""

import hashlib
import io
import unittest
import zipfile

from archives import b64, pattern, sha256
from store import ROOT, Case, Key, Request, until
from zig import SigningKey, Zig, package_files

PUBLIC = ("--public", "true")


class Downloads(Case):
    SETTINGS = "[log]\naccess = true\n"

    def test_headers_describe_the_bytes(self):
        zig = Zig(self.store, *PUBLIC)
        release = zig.release("a/b", "v1.0.0", prefix="")
        for path in ("download/1.0.0", "download/v1.0.0.tar.gz", "tarball/refs/tags/v1.0.0"):
            _, headers, body = zig.api("GET", f"packages/a/b/{path}", key=None).expect(200)
            self.assertEqual((sha256(body), len(body)), (release["sha256"], release["file_size"]))
            expected = {
                "X-Checksum-Sha256": sha256(body),
                "Repr-Digest": f"sha-256=:{b64(hashlib.sha256(body).digest())}:",
                "X-Zig-Hash": release["zig_hash"],
                "Content-Type": "application/gzip",
                "Content-Disposition": 'attachment; filename="b-1.0.0.tar.gz"',
                "Cache-Control": "public, max-age=86400, immutable",
                "X-RateLimit-Limit": None,
            }
            self.assertEqual({name: headers[name] for name in expected}, expected)
        url = release["tarball_url"]
        self.assertEqual(zig.fetch(url, headers={"Range": "bytes=9-"}).expect(206).body, body[9:])
        zig.fetch(url, headers={"If-None-Match": headers["ETag"]}).expect(304)
        latest = zig.api("GET", "packages/a/b/download/latest")
        self.assertEqual((latest.body, latest.headers["Cache-Control"]), (body, "no-cache"))
        self.assertEqual(zig.fetch(release["url"]).json()["download_count"], 4)
        self.assertEqual(zig.api("GET", "packages/a/b/downloads").json()["versions"], {"1.0.0": 4})
        self.assertEqual(zig.api("GET", "trending").json()["packages"][0]["download_count"], 4)

    def test_a_signature_is_next_to_the_bytes_that_it_covers(self):
        zig, signer = Zig(self.store, *PUBLIC), SigningKey()
        kept = zig.release("a/b", "1.0.0", signer=signer)
        repacked = zig.release("a/b", "2.0.0", signer=signer, prefix="")
        for signature in (kept["signature"], repacked["signature"]):
            signed = zig.fetch(signature["archive_url"]).expect(200).body
            self.assertEqual(zig.fetch(signature["url"]).body, signer.sign(signed))
            self.assertEqual(signature["fingerprint"], signer.fingerprint)
        self.assertEqual(kept["signature"]["url"], kept["tarball_url"] + ".sig")
        for url in (repacked["tarball_url"], kept["zipball_url"]):
            self.assertIn("uploaded bytes", zig.complaint(zig.fetch(f"{url}.sig").expect(404)))
        unsigned = zig.release("a/b", "3.0.0")["tarball_url"]
        self.assertIn("not signed", zig.complaint(zig.fetch(f"{unsigned}.sig").expect(404)))

    def test_a_zipball_has_the_files_even_after_abandoned_downloads(self):
        zig = Zig(self.store)
        files = {"src/größe.zig": "1", "empty": "", "at 12:30": "2", "large": pattern(0, 1 << 20)}
        release = zig.release("a/b", "1.0.0", files=files)
        for _ in range(6):
            wire = self.store.begin(Request("GET", f"{zig.base}/repos/a/b/zipball"))
            with wire.socket:
                self.assertEqual(wire.socket.recv(12), b"HTTP/1.1 200")
        response = zig.fetch(release["zipball_url"]).expect(200)
        with zipfile.ZipFile(io.BytesIO(response.body)) as zipped:
            found = {name.split("/", 1)[1]: zipped.read(name) for name in zipped.namelist()}
        self.assertEqual(found, package_files("a/b", "1.0.0", files=files))
        head = zig.api("HEAD", "repos/a/b/zipball").expect(200).headers
        self.assertEqual((head["Content-Type"], head["Content-Length"]), ("application/zip", None))

    def test_a_private_url_opens_one_version_and_nothing_else(self):
        zig, other = Zig(self.store), Zig(self.store)
        for registry, package, version in (
            (zig, "a/b", "2.0.0"),
            (zig, "a/c", "1.0.0"),
            (other, "a/b", "1.0.0"),
        ):
            registry.release(package, version)
        release = zig.release("a/b", "1.0.0")
        url = release["tarball_url"]
        path, token = url.split("?token=")
        mac, expires, _ = token.split(".")
        self.assertIn("private", zig.fetch(url).expect(200).headers["Cache-Control"])
        for changed in (
            path,
            url.replace("1.0.0.tar", "2.0.0.tar"),
            url.replace("1.0.0.tar", "latest.tar"),
            url.replace("/a/b/", "/a/c/"),
            url.replace(zig.base, other.base),
            url.replace(expires, str(int(expires) + 1)),
            f"{path}?token=",
            f"{release['url']}?token={token}",
        ):
            zig.fetch(changed).expect(401)
        zig.fetch(path, headers={"Authorization": f"Bearer {token}"}).expect(401)
        headers = zig.fetch(release["url"], ROOT, {"Accept-Encoding": "gzip"}).expect(200).headers
        self.assertEqual(headers["Cache-Control"], "private, no-store")
        self.assertNotIn("Content-Encoding", headers)
        zig.fetch(url.replace("?", "%3F")).expect(400)
        self.store.stop()
        with open(f"{self.store.folder}/log") as file:
            log = file.read()
        download = next(line for line in log.splitlines() if f"{zig.base}/packages/" in line)
        self.assertIn(ROOT.access, download)
        self.assertNotIn(mac, log)
        self.store.start()
        zig.fetch(url).expect(200)

    def test_a_private_url_ends_with_its_time_or_its_key(self):
        zig, key = Zig(self.store), self.store.user("reader", "readonly")
        zig.release("a/b", "1.0.0")

        def url(seconds):
            path = f"packages/a/b/url?expires_in={seconds}"
            return zig.api("GET", path, key=key).expect(200).body.decode()

        short, long = url(1), url(365 * 86400)
        until("the URL has expired", lambda: zig.fetch(short).status == 401)
        self.assertIn("expired", zig.complaint(zig.fetch(short)))
        zig.fetch(long).expect(200)
        self.store.manage("DELETE", f"access-keys/{key.access}").expect(200, 204)
        zig.fetch(long).expect(401)
        self.store.registry("set", zig.name, *PUBLIC)
        zig.fetch(short).expect(200)

    def test_a_key_for_one_package_sees_and_counts_only_that(self):
        zig = Zig(self.store)
        for package in ("a/open", "b/closed"):
            zig.fetch(zig.release(package, "1.0.0")["tarball_url"]).expect(200)
        token = self.store.registry("token", zig.name, "a/open", "--read-only")
        key = Key(*token.strip().split(":"))
        for caller, count in ((ROOT, 2), (key, 1)):
            stats = zig.api("GET", "stats", key=caller).expect(200).json()
            for name in ("total_packages", "total_downloads", "downloads_today"):
                self.assertEqual(stats[name], count, name)
        for path in ("packages", "search?q=", "trending", "autocomplete?q=c", "registry/config"):
            self.assertNotIn(b"closed", zig.api("GET", path, key=key).expect(200).body)
            zig.api("GET", path, key=None).expect(401)
        for resource in ("", "releases", "url", "tarball", "dependents", "downloads"):
            zig.api("GET", f"packages/b/closed/{resource}", key=key).expect(403)

    def test_urls_follow_the_repositorys_own_host(self):
        zig = Zig(self.store, "--host", "zig.example.com")
        release = zig.release("a/b", "1.0.0")
        host = {"Host": "zig.example.com"}
        url = self.store.ask("GET", "/repos/a/b", headers=host).expect(200).json()["tarball_url"]
        path = url.removeprefix("http://zig.example.com")
        self.assertRegex(path, "^/packages/")
        body = self.store.ask("GET", path, headers=host, key=None).expect(200).body
        self.assertEqual(sha256(body), release["sha256"])


if __name__ == "__main__":
    unittest.main()
