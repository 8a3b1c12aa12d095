"""Python distributions with twine and pip, and with uv. `CLIENT` is the folder that has them."""

import os
import sys
import unittest

import archives
from archives import pattern, sha256, wheel_files, wheel_name, zipped
from formats import Pypi
from store import Key
from walk import Walk

NAME = "our-greeter"


def build(person, version, seed=0):
    """Leaves a wheel and a source distribution in `dist`. They need a public package."""
    person.sh("rm -rf dist")
    wheel = zipped(wheel_files(NAME, version, pattern(seed, 100_000), requires=["public-words"]))
    person.write(f"dist/{wheel_name(NAME, version)}", wheel)
    source = archives.tgz(archives.sdist_files(NAME, version))
    person.write(f"dist/{archives.python_stem(NAME, version)}.tar.gz", source)
    return wheel


class Python(Walk):
    PATH = [os.environ["CLIENT"]]
    ENVIRONMENT = {"PIP_DISABLE_PIP_VERSION_CHECK": "1", "UV_PYTHON": sys.executable}

    def user(self, client):
        """Somebody for whom a folder stands in for the public index."""
        person, wheel = self.person(self.reader), wheel_name("public-words", "3.0")
        person.write(f"public/public-words/{wheel}", zipped(wheel_files("public-words", "3.0")))
        person.write("public/public-words/index.html", f'<a href="{wheel}">{wheel}</a>')
        public = f"file://{person.path('public')}"
        person.environment.update(PIP_INDEX_URL=public, UV_DEFAULT_INDEX=public)
        return person.paste(self.repository, client)

    def installed(self, wanted="Our.Greeter"):
        show = "import our_greeter, public_words; print(our_greeter.VERSION)"
        line = f"{self.INSTALL} --target site '{wanted}' >&2; cd site; python -c '{show}'"
        return self.user(self.INSTALLER).sh(line).strip()

    def walk(self, client, publish):
        repository = self.repository = Pypi(self.store)
        self.reader = self.store.user("reader", "readonly")
        author = self.person().paste(repository, client)
        for version in ["1.9", "1.10"]:
            wheel = build(author, version)
            author.sh(publish)
        # As a job of CI that runs again.
        author.sh(publish)
        self.assertEqual(self.installed(), "1.10")
        build(author, "1.10", seed=1)
        self.assertRegex(author.fails(publish), "already exists|do not match")
        reader = self.user(client)
        build(reader, "2.0")
        self.assertIn("403", reader.fails(publish))

        self.store.registry("yank", repository.name, NAME, "1.10", "--reason", "it is rude")
        self.assertEqual(self.installed(), "1.9")
        pinned = self.user(self.INSTALLER).sh(f"{self.INSTALL} --target site {NAME}==1.10 2>&1")
        self.assertIn("it is rude", pinned)
        self.store.registry("yank", repository.name, NAME, "1.10", "--undo")
        self.store.registry("unpublish", repository.name, NAME, "1.10")
        self.assertEqual(self.installed(), "1.9")
        self.store.registry("restore", repository.name, NAME, "1.10")
        self.assertEqual(self.installed(), "1.10")
        self.survives_a_lost_index(repository, self.installed)
        return wheel


class WithPip(Python):
    INSTALLER, INSTALL = "pip", "pip install --no-input"

    def test_from_twine_to_pip(self):
        wheel = self.walk("twine", "twine upload --non-interactive --disable-progress-bar dist/*")
        self.assertEqual(sha256(self.through_s3(self.repository.key(NAME, "1.10"))), sha256(wheel))
        said = self.user("pip").sh(f"pip install --dry-run --report report.json {NAME}")
        self.assertIn(f"{wheel_name(NAME, '1.10')}.metadata", said)

    def test_a_secret_with_a_slash_stays_in_its_place(self):
        person = self.person(Key("KEY", "a/b@c+d")).paste(Pypi(self.store), "pip")
        url = person.environment["PIP_EXTRA_INDEX_URL"]
        self.assertIn(f"//KEY:a%2Fb%40c%2Bd@{self.store.host}/", url)


class WithUv(Python):
    INSTALLER, INSTALL = "uv", "uv pip install"

    def test_from_uv_to_uv(self):
        wheel = self.walk("uv", "uv publish")
        user = self.user("uv")
        user.sh(f"uv init --bare --name user && uv add {NAME}", "user")
        self.assertIn(f"sha256:{sha256(wheel)}", user.read("user/uv.lock").decode())
        # Files without a time of upload would be left out on both days.
        before = f"uv pip install --no-deps --target site {NAME} --exclude-newer"
        user.fails(f"{before} 2020-01-01")
        user.sh(f"{before} 2999-01-01")
        # A key for this one project still lets uv find its public dependency.
        token = self.store.registry("token", self.repository.name, NAME)
        self.reader = Key(*token.strip().split(":", 1))
        self.assertEqual(self.installed(), "1.10")


if __name__ == "__main__":
    unittest.main()
