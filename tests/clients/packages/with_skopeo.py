"""Container images with skopeo, which `CLIENT` names."""

import json
import os
import unittest

from archives import digest, pattern
from formats import Oci
from store import Key
from walk import Walk, layout

COPY = "skopeo --insecure-policy copy --src-tls-verify=false --dest-tls-verify=false"
PLAIN = "--tls-verify=false"


class Skopeo(Walk):
    PATH = [os.path.dirname(os.environ["CLIENT"])]

    def pulled(self, person, image):
        """The digest of what a pull gives. skopeo compares each blob with its digest."""
        person.sh(f"rm -rf pulled; {COPY} {image} dir:pulled")
        return digest(person.read("pulled/manifest.json"))

    def test_from_a_layout_to_a_pull_elsewhere(self):
        repository = Oci(self.store)
        name, image = repository.name, f"docker://{self.store.host}/{repository.name}/team/app"
        author = self.person().paste(repository, "skopeo")
        reader = self.person(self.store.user("reader", "readonly")).paste(repository, "skopeo")
        base = pattern("base", 6 << 20)
        first, second = (layout(author, x, base, x.encode()) for x in ["first", "second"])
        author.sh(f"{COPY} oci:first:it {image}:1 && {COPY} oci:first:it {image}:latest")
        author.sh(f"{COPY} oci:second:it {image}:latest")
        self.assertEqual(self.pulled(reader, f"{image}:latest"), second)
        self.assertEqual(self.pulled(reader, f"{image}@{first}"), first)
        tags = json.loads(reader.sh(f"skopeo list-tags {PLAIN} {image}"))["Tags"]
        self.assertEqual(tags, ["1", "latest"])
        self.assertRegex(reader.fails(f"{COPY} {image}:1 {image}:mine"), "denied|unauthorized")
        self.assertRegex(self.person(None).fails(f"{COPY} {image}:1 dir:x"), "denied|unauthorized")

        # Docker's own media types, and another image, which mounts the layers.
        author.sh(f"{COPY} --format v2s2 {image}:1 {image}-docker:1")
        shown = json.loads(reader.sh(f"skopeo inspect {PLAIN} --raw {image}-docker:1"))
        self.assertIn("vnd.docker.distribution.manifest.v2", shown["mediaType"])
        self.pulled(reader, f"{image}-docker:1")

        self.store.registry("restore", name, "team/app", "latest", "--digest", first)
        self.assertEqual(self.pulled(reader, f"{image}:latest"), first)
        self.store.registry("restore", name, "team/app", "latest", "--digest", second)
        author.sh(f"skopeo delete {PLAIN} {image}:latest")
        self.assertIn("manifest unknown", reader.fails(f"{COPY} {image}:latest dir:x"))
        self.store.registry("restore", name, "team/app", "latest")
        self.assertEqual(self.pulled(reader, f"{image}:latest"), second)

        layer = shown["layers"][0]["digest"]
        self.assertEqual(digest(self.through_s3(f"{name}/team/app/blobs/{layer}")), layer)
        self.survives_a_lost_index(
            repository, lambda: [self.pulled(reader, f"{image}:{tag}") for tag in tags]
        )

    def test_public_pulls_and_private_pushes(self):
        repository = Oci(self.store, "--public", "true", "--replace", "false")
        image = f"docker://{self.store.host}/{repository.name}/app"
        author, stranger = self.person().paste(repository, "skopeo"), self.person(None)
        first = layout(author, "first", b"first")
        author.sh(f"{COPY} oci:first:it {image}:1")
        self.assertEqual(self.pulled(stranger, f"{image}:1"), first)
        self.assertRegex(stranger.fails(f"{COPY} {image}:1 {image}:2"), "denied|unauthorized")
        layout(author, "second", b"second")
        self.assertIn("already", author.fails(f"{COPY} oci:second:it {image}:1"))
        with self.assertRaisesRegex(AssertionError, "invalid username/password"):
            self.person(Key("NOSUCHACCESSKEY", "nor-such-a-secret")).paste(repository, "skopeo")


if __name__ == "__main__":
    unittest.main()
