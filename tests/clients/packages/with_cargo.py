"""Crates with the cargo of this repository's toolchain."""

import re
import subprocess
import unittest

from archives import sha256
from formats import Cargo
from store import Key
from walk import Walk

# rustup would look for its toolchains in the new home.
TOOLCHAIN = subprocess.check_output(["rustc", "--print", "sysroot"], text=True).strip()

# A renamed, optional dependency and `dep:` are where the index differs from what is published.
GREETER = """
[dependencies]
renamed = { package = "Base_Words", version = "1", registry = "our-crates", optional = true }
[features]
words = ["dep:renamed"]
"""
USER = """
[dependencies]
greeter = { version = "1", registry = "our-crates", features = ["words"] }
"""


def project(person, name, version, source, more="", file="lib.rs"):
    about = 'edition = "2021"\nlicense = "MIT"\ndescription = "Says hello"'
    manifest = f'[package]\nname = "{name}"\nversion = "{version}"\n{about}\n{more}'
    person.write(f"{name}/Cargo.toml", manifest)
    person.write(f"{name}/src/{file}", source)


class Crates(Walk):
    PATH = [f"{TOOLCHAIN}/bin"]

    def greeter(self, author, version):
        source = f'pub fn greet() -> String {{ format!("{{}} {version}", renamed::HELLO) }}'
        project(author, "greeter", version, f'#[cfg(feature = "words")] {source}', GREETER)
        author.sh("cargo publish --registry our-crates", "greeter")

    def test_from_an_empty_project_to_a_program_elsewhere(self):
        repository = Cargo(self.store, name="our-crates")
        author = self.person().paste(repository, "cargo")
        key = self.store.user("reader", "readonly")
        project(author, "Base_Words", "1.0.0", 'pub const HELLO: &str = "hello";')
        author.sh("cargo publish --registry our-crates", "Base_Words")
        self.greeter(author, "1.0.0")
        self.greeter(author, "1.1.0")

        def user(lock=None):
            person = self.person(key).paste(repository, "cargo")
            main = 'fn main() { print!("{}", greeter::greet()) }'
            project(person, "user", "0.1.0", main, USER, "main.rs")
            if lock:
                person.write("user/Cargo.lock", lock)
            return person

        def greeting(lock=None):
            return user(lock).sh("cargo run --quiet", "user")

        first = user()
        self.assertEqual(first.sh("cargo run --quiet", "user"), "hello 1.1.0")
        lock = first.read("user/Cargo.lock").decode()
        self.assertRegex(first.sh("cargo search greet --registry our-crates"), 'greeter = "1.1.0"')
        self.assertIn("Says hello", first.sh("cargo info greeter --registry our-crates"))

        yank = "cargo yank greeter@1.1.0 --registry our-crates"
        self.assertIn("403", first.fails(yank))
        author.sh(yank)
        self.assertEqual([greeting(), greeting(lock)], ["hello 1.0.0", "hello 1.1.0"])
        author.sh(f"{yank} --undo")
        # This one has the index in its cache, and has to learn of the change.
        self.store.registry("unpublish", "our-crates", "greeter", "1.1.0")
        self.assertEqual(first.sh("cargo update -q; cargo run -q", "user"), "hello 1.0.0")
        self.store.registry("restore", "our-crates", "greeter", "1.1.0")
        self.assertEqual(first.sh("cargo update -q; cargo run -q", "user"), "hello 1.1.0")

        checksum = re.search(r'name = "greeter"\n.*\n.*\nchecksum = "(\w+)"', lock)[1]
        self.assertEqual(sha256(self.through_s3(repository.key("greeter", "1.1.0"))), checksum)
        self.survives_a_lost_index(repository, greeting)

    def test_owners_and_refusals(self):
        repository = Cargo(self.store, name="owned")
        anna, ben = (
            self.person(self.store.user(name, "readwrite")).paste(repository, "cargo")
            for name in ["anna", "ben"]
        )
        publish, owner = (
            "cargo publish --no-verify --registry owned",
            "cargo owner --registry owned",
        )
        project(anna, "my-tool", "1.0.0", "")
        anna.sh(publish, "my-tool")
        anna.sh(f"{owner} --add anna my-tool")
        self.assertEqual(re.findall(r"(?m)^\w+", ben.sh(f"{owner} --list my-tool")), ["anna"])
        project(ben, "my-tool", "1.1.0", "")
        self.assertIn("owner", ben.fails(publish, "my-tool"))
        ben.fails(f"{owner} --add ben my-tool")
        anna.sh(f"{owner} --add ben my-tool")
        ben.sh(publish, "my-tool")
        anna.sh(f"{owner} --remove ben my-tool")
        ben.fails("cargo yank my-tool@1.1.0 --registry owned")

        project(anna, "My_Tool", "2.0.0", "")
        self.assertIn("my-tool", anna.fails(publish, "My_Tool"))
        stranger = self.person(Key("NOSUCHACCESSKEY", "nor-such-a-secret")).paste(
            repository, "cargo"
        )
        self.assertIn("token rejected", stranger.fails("cargo info my-tool --registry owned"))
        self.assertEqual(repository.versions("my-tool"), ["1.0.0", "1.1.0"])

    def test_a_public_repository_is_read_without_a_token(self):
        repository = Cargo(self.store, "--public", "true", name="open")
        repository.published("tool", "1.0.0")
        person = self.person(None)
        index = f"sparse+{self.store.url}/r/open/index/"
        person.environment["CARGO_REGISTRIES_OPEN_INDEX"] = index
        project(person, "user", "0.1.0", "")
        person.sh("cargo add tool --registry open && cargo fetch", "user")
        self.assertIn(index, person.read("user/Cargo.lock").decode())


if __name__ == "__main__":
    unittest.main()
