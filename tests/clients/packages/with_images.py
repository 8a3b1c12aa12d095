"""Further clients for images: crane, oras and regctl in the folder `CLIENT`; podman, buildah
and docker."""

import json
import os
import unittest

from archives import digest, pattern
from formats import Oci
from walk import Walk, layout

CREDENTIALS = '"$AWS_ACCESS_KEY_ID" --password-stdin <<<"$AWS_SECRET_ACCESS_KEY"'


class Images(Walk):
    def setUp(self):
        super().setUp()
        self.repository = Oci(self.store)
        self.addCleanup(self.repository.verify)
        self.image = f"{self.store.host}/{self.repository.name}/app"
        self.author, self.user = self.person(), self.person()

    def both(self, line):
        for person in [self.author, self.user]:
            person.sh(line)


class InGo(Images):
    PATH = os.environ.get("CLIENT", "").split(os.pathsep)

    def test_crane(self):
        image, author, user = self.image, self.author, self.user
        self.both(f"crane auth login {self.store.host} -u {CREDENTIALS}")
        pushed = layout(author, "image", pattern(1, 3 << 20), b"small")
        author.sh(f"crane push image {image}:1 && crane tag {image}:1 latest")
        author.sh(f"crane copy {image}:1 {image}-copy:1")
        author.sh(f"crane index append -m {image}:1 -t {image}:index")
        self.assertEqual(user.sh(f"crane digest {image}-copy:1").strip(), pushed)
        user.sh(f"crane validate --remote {image}-copy:1 && crane validate --remote {image}:index")
        self.assertEqual(user.sh(f"crane export {image}:latest - | tar -xO file-1"), "small")
        author.sh(f"crane delete {image}:latest")
        self.assertEqual(user.sh(f"crane ls {image}").split(), ["1", "index"])

    def test_oras(self):
        image, author, user = self.image, self.author, self.user
        self.both(f"oras login --plain-http {self.store.host} -u {CREDENTIALS}")
        author.write("model.bin", pattern(1, 3 << 20))
        author.write("notes.txt", "signed")
        author.sh(f"oras push --plain-http --artifact-type application/x.model {image}:1 model.bin")
        author.sh(
            f"oras attach --plain-http --artifact-type application/x.notes {image}:1 notes.txt"
        )
        user.sh(f"oras pull --plain-http {image}:1")
        self.assertEqual(digest(user.read("model.bin")), digest(author.read("model.bin")))
        discover = f"oras discover --plain-http --format json {image}:1"
        (attached,) = json.loads(user.sh(discover))["referrers"]
        self.assertEqual(attached["artifactType"], "application/x.notes")
        # Without the API for referrers it would have made a tag for them.
        self.assertEqual(self.repository.versions("app"), ["1"])
        author.sh(f"oras manifest delete --plain-http --force {image}@{attached['digest']}")
        self.assertFalse(json.loads(user.sh(discover)).get("referrers"))

    def test_regctl(self):
        image, author, user, host = self.image, self.author, self.user, self.store.host
        # Small chunks, which none of the other clients sends.
        self.both(
            f"regctl registry set {host} --tls disabled --blob-chunk 300000 --blob-max 300000"
        )
        self.both(f"regctl registry login {host} -u {CREDENTIALS.replace('password', 'pass')}")
        pushed = layout(author, "image", pattern(1, 3 << 20))
        author.sh(f"regctl image copy ocidir://image:it {image}:1")
        user.sh(f"regctl image copy {image}:1 ocidir://pulled:it")
        self.assertEqual(user.sh("regctl image digest ocidir://pulled:it").strip(), pushed)
        author.sh(f"regctl tag delete {image}:1")
        self.assertEqual(self.repository.versions("app"), [])


class Podman(Images):
    def test_buildah_builds_and_podman_pulls_and_pushes(self):
        image, author, user = self.image, self.author, self.user
        place = '--root "$HOME/images" --runroot "$HOME/run" --storage-driver vfs'
        buildah, podman = f"buildah {place}", f"podman {place} --events-backend none"
        for person in [author, user]:
            person.paste(self.repository, "podman")
        author.write("app/file", pattern(1, 3 << 20))
        author.write("app/Containerfile", "FROM scratch\nCOPY file /file\n")
        author.sh(f"{buildah} build --isolation chroot --iidfile ../id -t {image}:1 .", "app")
        author.sh(f"{buildah} push --tls-verify=false {image}:1")
        pulled = user.sh(f"{podman} pull --quiet --tls-verify=false {image}:1").strip()
        self.assertEqual(f"sha256:{pulled}", author.read("id").decode())
        user.sh(f"{podman} push --tls-verify=false --format v2s2 {image}:1 {image}-copy:2")
        self.assertEqual(self.repository.versions("app-copy"), ["2"])


class Docker(Images):
    """With a daemon that runs already. Its images outlive the test, so they are removed."""

    ENVIRONMENT = {name: os.environ[name] for name in ["DOCKER_HOST"] if name in os.environ}

    def test_docker_pushes_and_pulls(self):
        image, author, user = f"{self.image}:1", self.author, self.user
        for person in [author, user]:
            person.paste(self.repository, "docker")
        author.write("file", pattern(image, 3 << 20))
        made = author.sh(f"tar -c file | docker import - {image}").strip()
        self.addCleanup(author.sh, f"docker rmi --force {made}")
        author.sh(f"docker push {image} && docker rmi {image}")
        self.assertRegex(self.person(None).fails(f"docker pull {image}"), "denied|unauthorized")
        user.sh(f"docker pull {image}")
        self.assertEqual(user.sh(f"docker inspect --format '{{{{.Id}}}}' {image}").strip(), made)


if __name__ == "__main__":
    unittest.main()
