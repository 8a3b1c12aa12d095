"""The README of each version, in every format that has one, and its images."""

import json
import re
import unittest

import archives
from archives import as_json
from formats import JSON, Cargo, Npm, Pypi
from store import BUCKET, Case, Request
from zig import Zig, archive, symlink

PUBLIC = ("--public", "true")
SVG = b'<svg xmlns="http://www.w3.org/2000/svg"><script>alert(1)</script></svg>'


def publish(repository, version, readme, tag="latest"):
    """Publishes as the format's tool does, with `logo.svg` beside the README."""
    name, text = repository.PACKAGE, f"{readme} ![Logo](logo.svg) ![Lost](lost.png)"
    extra = {"README.md": text.encode(), "logo.svg": SVG + readme.encode(), "other.png": b"x"}

    def packed(files):
        root = files[0][0].split("/")[0]
        return archives.tgz([*files, *((f"{root}/{path}", data) for path, data in extra.items())])

    if isinstance(repository, Zig):
        request = repository.upload(name, version, archive(name, version, files=extra))
    elif isinstance(repository, Cargo):
        about = as_json({"name": name, "vers": version, "readme": text})
        request = repository.upload(
            name, version, packed(archives.crate_files(name, version)), about
        )
    elif isinstance(repository, Npm):
        document = repository.document(name, version, packed(archives.npm_files(name, version)))
        body = as_json(document | {"dist-tags": {tag: version}})
        request = Request("PUT", repository.index(name), body, JSON)
    else:
        metadata = f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n\n{text}"
        data = packed([(f"{name}-{version}/PKG-INFO", metadata.encode())])
        request = repository.upload(name, version, data, f"{name}-{version}.tar.gz")
    repository.store.send(request).expect(200, 201)


class Readmes(Case):
    def page(self, repository, version=""):
        path = f"{repository.base}/-/web/packages/{repository.PACKAGE}"
        query = version and f"?version={version}"
        return self.store.ask("GET", path + query).expect(200).body.decode()

    def shown(self, repository, version=""):
        return re.findall(r"<p>(usage-\w+)", self.page(repository, version))

    def images(self, repository, version=""):
        urls = re.findall(r'<img src="([^"]+)"', self.page(repository, version))
        return [url.replace("&amp;", "&") for url in urls]

    def make_old(self, repository):
        """Rewrites the record as a Coffer without READMEs per version does."""
        s3 = self.store.s3()
        key = f"{repository.name}/.coffer/packages/{repository.PACKAGE}"
        record = json.loads(s3.get_object(Bucket=BUCKET, Key=key)["Body"].read())
        for version in record["versions"]:
            del version["readme"]
        bypass = {
            "Effect": "Allow",
            "Principal": "*",
            "Action": "coffer:BypassRepository",
            "Resource": f"arn:aws:s3:::{BUCKET}/*",
        }
        s3.delete_public_access_block(Bucket=BUCKET)
        s3.put_bucket_policy(Bucket=BUCKET, Policy=json.dumps({"Statement": [bypass]}))
        s3.put_object(Bucket=BUCKET, Key=key, Body=as_json(record | {"readme": "usage-one"}))

    def test_each_version_has_its_own_and_the_package_that_of_the_latest(self):
        for kind in (Zig, Cargo, Npm, Pypi):
            with self.subTest(kind.FORMAT):
                repository = kind(self.store, *PUBLIC)
                publish(repository, "2.0.0", "usage-two")
                publish(repository, "1.0.1", "usage-one", tag="old")
                for is_old in (False, True):
                    if is_old:
                        self.make_old(repository)
                    self.assertEqual(self.shown(repository), ["usage-two"])
                    self.assertEqual(self.shown(repository, "1.0.1"), ["usage-one"])
                    (url,) = self.images(repository, "1.0.1")
                    self.assertEqual(self.store.ask("GET", url).body, SVG + b"usage-one")

    def test_the_packument_follows_the_latest_version_and_a_purge_leaves_nothing(self):
        npm = Npm(self.store, *PUBLIC)

        def readme():
            return self.store.ask("GET", npm.index("tool")).json()["readme"].split()[0]

        publish(npm, "2.0.0", "usage-two")
        publish(npm, "1.0.1", "usage-one", tag="old")
        self.assertEqual(readme(), "usage-two")
        for command, expected in [("unpublish", "usage-one"), ("restore", "usage-two")]:
            self.store.registry(command, npm.name, "tool", "2.0.0")
            self.assertEqual([readme(), *self.shown(npm)], [expected] * 2)
        self.store.registry("unpublish", npm.name, "tool", "2.0.0")
        self.store.registry("purge", npm.name, "--yes")
        self.assertEqual(len(self.store.objects(f"{npm.name}/.coffer/readmes/")), 1)
        npm.published("tool", "3.0.0")
        self.assertEqual(self.shown(npm), [])
        npm.verify()

    def test_images_are_guarded_like_their_version_and_cannot_run(self):
        zig = Zig(self.store)
        publish(zig, "1.0.0", "usage-one")
        (url,) = self.images(zig)
        headers = self.store.ask("GET", url).expect(200).headers
        self.assertEqual(headers["Content-Type"], "image/svg+xml")
        self.assertEqual(headers["Content-Disposition"], "attachment")
        self.assertRegex(headers["Content-Security-Policy"], "^default-src 'none';.* sandbox$")
        self.store.ask("GET", url, key=None).expect(401)
        for path in ("other.png", "build.zig", "lost.png"):
            self.store.ask("GET", url.replace("logo.svg", path)).expect(404)
        zig.release(
            zig.PACKAGE, "2.0.0", readme="![](logo.svg)", files={"logo.svg": SVG}, draft=True
        )
        self.store.ask("GET", url.replace("1.0.0", "2.0.0")).expect(404)
        zig.api("DELETE", f"packages/{zig.PACKAGE}/releases/1.0.0").expect(200)
        self.store.ask("GET", url).expect(404)

    def test_a_linked_readme_has_the_images_beside_its_file(self):
        zig = Zig(self.store)
        files = [("p/build.zig", b""), ("p/docs/index.md", b"![](a.png)"), ("p/docs/a.png", b"A")]
        data = archives.tgz(files, symlink("p/README.md", "docs/index.md"))
        self.store.send(zig.upload(zig.PACKAGE, "1.0.0", data)).expect(201)
        self.assertEqual(self.store.ask("GET", *self.images(zig)).body, b"A")


if __name__ == "__main__":
    unittest.main()
