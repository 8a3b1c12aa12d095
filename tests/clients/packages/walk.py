"""What the walks with real clients share: people with shells, and the ending of every walk."""

import os
import tempfile

import archives
from archives import MANIFEST, as_json, digest
from store import BUCKET, ROOT, Case, run

# Nothing listens there, so a client that turns to a public registry fails.
NOWHERE = "http://127.0.0.1:9"


class Person:
    """Somebody with a new home, a key as `coffer env` sets it, and the clients on their PATH."""

    def __init__(self, case, key):
        home = tempfile.TemporaryDirectory()
        case.addCleanup(home.cleanup)
        self.store, self.home = case.store, home.name
        self.environment = {
            "HOME": self.home,
            "XDG_RUNTIME_DIR": self.home,
            "PATH": os.pathsep.join([*case.PATH, os.environ["PATH"]]),
            "LANG": "C.UTF-8",
            "NO_COLOR": "1",
            "AWS_ENDPOINT_URL": case.store.url,
            "AWS_DEFAULT_REGION": "us-east-1",
            **case.ENVIRONMENT,
        }
        for name, value in {"http": NOWHERE, "https": NOWHERE, "no": "127.0.0.1"}.items():
            self.environment.update({f"{name}_proxy": value, f"{name.upper()}_PROXY": value})
        if key:
            self.environment.update(AWS_ACCESS_KEY_ID=key.access, AWS_SECRET_ACCESS_KEY=key.secret)

    def paste(self, repository, client):
        """Pastes the lines of `coffer registry show`. What they export stays set."""
        lines = self.store.registry("show", repository.name, "--client", client)
        assert ROOT.secret not in lines, lines
        self.sh(f'{lines}\nenv -0 > "$HOME/.pasted"')
        pairs = (pair.split("=", 1) for pair in self.read(".pasted").decode().split("\0")[:-1])
        self.environment = dict(pairs)
        return self

    def sh(self, line, within="", code=0):
        os.makedirs(self.path(within), exist_ok=True)
        return run(
            ["bash", "-euo", "pipefail", "-c", line], self.path(within), self.environment, code
        )

    def fails(self, line, within=""):
        """What a command prints that has to fail, without the breaks that fit it to a terminal."""
        return " ".join(self.sh(line, within, code=None).split())

    def path(self, name):
        return os.path.join(self.home, name)

    def write(self, name, content):
        os.makedirs(os.path.dirname(self.path(name)), exist_ok=True)
        with open(self.path(name), "wb") as file:
            file.write(content.encode() if isinstance(content, str) else content)

    def read(self, name):
        with open(self.path(name), "rb") as file:
            return file.read()


def layout(person, folder, *fillings):
    """Writes an image as an OCI layout with the tag `it`, and gives the digest of its manifest."""
    manifest, blobs = archives.image(*fillings)
    for blob in [manifest, *blobs]:
        person.write(f"{folder}/blobs/{digest(blob).replace(':', '/')}", blob)
    named = {"annotations": {"org.opencontainers.image.ref.name": "it"}}
    index = {"schemaVersion": 2, "manifests": [archives.descriptor(MANIFEST, manifest) | named]}
    person.write(f"{folder}/index.json", as_json(index))
    person.write(f"{folder}/oci-layout", as_json({"imageLayoutVersion": "1.0.0"}))
    return digest(manifest)


class Walk(Case):
    # Folders with the clients, and variables that they need in a test.
    PATH = []
    ENVIRONMENT = {}

    def person(self, key=ROOT):
        return Person(self, key)

    def through_s3(self, key):
        """The bytes of an artifact as aws-cli reads them. It lists it, but cannot change it."""
        person, aws, url = self.person(), os.environ["AWS"], f"s3://{BUCKET}/{key}"
        listing = person.sh(f"{aws} s3 ls --recursive s3://{BUCKET}/{key.split('/')[0]}/")
        self.assertIn(f" {key}\n", listing)
        person.sh(f"{aws} s3 cp {url} copy")
        self.assertRegex(person.fails(f"{aws} s3 cp copy {url}"), "AccessDenied.*repository")
        return person.read("copy")

    def survives_a_lost_index(self, repository, reads):
        """`reads` gives what a new client gets; nothing that repairs a store may change that."""
        before, objects = reads(), repository.objects()
        self.assertTrue(before)
        self.store.rebuild_index()
        repository.verify()
        self.assertEqual(repository.objects(), objects)
        self.store.registry("reindex", repository.name)
        repository.verify()
        self.assertEqual(reads(), before)
