"""Slow clients of zip archives, slow policies, and the pages of an image with many tags."""

import io
import json
import unittest
import zipfile
from concurrent.futures import ThreadPoolExecutor

from archives import pattern
from formats import Files, Oci
from repositories import bypass
from store import BUCKET, Case, Request
from zig import Zig, package_files


class ManyAndSlow(Case):
    def test_slow_zip_downloads_do_not_block_others(self):
        throttled, other = Zig(self.store, "--bandwidth", "10000"), Zig(self.store)
        throttled.release("a/b", "1.0.0", files={"large": pattern(0, 1 << 20)})
        for _ in range(8):
            wire = self.store.begin(Request("GET", f"{throttled.base}/repos/a/b/zipball"))
            self.addCleanup(wire.socket.close)
            wire.socket.settimeout(30)
            self.assertEqual(wire.socket.recv(12), b"HTTP/1.1 200")
        # Around the sizes of a tar block and of a chunk, with a central directory above a chunk.
        files = {f"s{size}": pattern(size, size) for size in (511, 512, 513, 65536, 65537)}
        files |= {f"{'long' * 60}{number}": "" for number in range(300)}
        response = other.fetch(other.release("a/b", "1.0.0", files=files)["zipball_url"])
        with zipfile.ZipFile(io.BytesIO(response.expect(200).body)) as zipped:
            found = {name.split("/", 1)[1]: zipped.read(name) for name in zipped.namelist()}
        self.assertEqual(found, package_files("a/b", "1.0.0", files=files))

    def test_a_search_under_a_slow_policy_finds_exactly_the_readable_packages(self):
        files = Files(self.store)
        names = [f"{kind}{number}" for kind in ("open", "secret") for number in range(150)]
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda name: files.published(name, "1", size=1), names))
        read = {"Action": "coffer:ReadPackage", "Resource": "*"}
        # Takes most of a decision's budget, and does not match.
        slow = {"StringLike": {"aws:UserAgent": f"*{'?' * 250}b"}}
        statements = [
            read | {"Effect": "Allow"},
            read | {"Effect": "Deny", "Condition": slow},
            read | {"Effect": "Deny", "Resource": f"arn:aws:coffer:::{files.name}/secret*"},
        ]
        key = self.store.key(policy=json.dumps({"Statement": statements}))
        path = f"packages/search?query=&repository={files.name}"
        request = Request("GET", f"/api/v1/{path}", b"", {"User-Agent": "a" * 450})
        with ThreadPoolExecutor(1) as pool:
            search = pool.submit(self.store.signed, request, key, "coffer", self.store.management)
            # The slow search releases the index between its runs, so these may change it.
            for number in range(5):
                files.published(f"secret-{number}", "1", size=1)
                total = self.store.manage("GET", path).expect(200).json()["total"]
                self.assertEqual(total, len(names) + number + 1)
        found = search.result().expect(200).json()
        self.assertEqual(found["total"], 150)
        self.assertEqual({hit["package"][:4] for hit in found["hits"]}, {"open"})

    def test_the_page_of_a_tag_reads_no_other_tag(self):
        oci = Oci(self.store)
        for tag in ("unreadable", "deleted", "1", "2"):
            oci.published("app", tag)
        self.store.registry("unpublish", oci.name, "app", "deleted")
        self.addCleanup(bypass(self.store))
        for key in self.store.objects(f"{oci.name}/.coffer/"):
            if key.endswith("/unreadable"):
                self.store.s3().put_object(Bucket=BUCKET, Key=key, Body=b"{")
        path = f"/r/{oci.name}/-/web/packages/app"
        for query, tag in (("", "2"), ("?version=1", "1"), ("?version=v1", "1")):
            page = self.store.ask("GET", path + query).expect(200).body.decode()
            self.assertIn(f"/app:{tag}", page)
            self.assertIn('Tags <span class="badge">3<', page)
        for tag in ("deleted", "3", "../1", "x" * 2000):
            self.store.ask("GET", f"{path}?version={tag}").expect(404)


if __name__ == "__main__":
    unittest.main()
