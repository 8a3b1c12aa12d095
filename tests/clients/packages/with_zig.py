"""Zig packages with the real `zig`, whose directory `CLIENT` names."""

import io
import json
import os
import tarfile
import unittest

from archives import packed, tar_entries, tar_head, tgz, zipped
from walk import Walk
from zig import Zig, archive, manifest, package_files

# The dependencies are compiled into the build script, which spares compiling a second program.
APP_BUILD = """const std = @import("std");
pub fn build(b: *std.Build) void {
    _ = b.dependency("greeter", .{}).module("greeter");
    const text = @import("greeter").words.text ++ " " ++ @import("pasted").text;
    const file = b.addWriteFiles().add("greeting", text);
    b.getInstallStep().dependOn(&b.addInstallFile(file, "greeting").step);
}
"""


def library(name, declaration, **contents):
    files = package_files(name, "1.0.0", **contents)
    files["build.zig"] += f"pub const {declaration};\n".encode()
    return files


def below(prefix, files):
    return [(prefix + path, data) for path, data in files.items()]


def pax(files):
    """Like `git archive`, which starts with a global header."""
    output = io.BytesIO()
    with tarfile.open(fileobj=output, mode="w:gz", pax_headers={"comment": "c0ffee"}) as writer:
        for path, data in below("p/", files):
            header = tarfile.TarInfo(path)
            header.size = len(data)
            writer.addfile(header, io.BytesIO(data))
    return output.getvalue()


def shapes(files):
    """The same package in each way that archivers write it."""
    nested = below("p/", files)
    return {
        "one-directory": tgz(nested),
        "pax": pax(files),
        "padded": tgz(nested) + bytes(3000),
        "flat": tgz(files.items()),
        "dot": tgz(below("./", files), tar_head("./", kind=tarfile.DIRTYPE)),
        "dot-directory": tgz(below("./p/", files)),
        "empty-sibling": tgz(nested, tar_head("empty/", kind=tarfile.DIRTYPE)),
        "old-directory": tgz([("p/src/", b""), *nested]),
        "macos": tgz([("._p", b"attributes"), *nested]),
        "file-twice": tgz(nested + nested[:1]),
        "two-streams": packed(tar_entries(nested[:1])) + tgz(nested[1:]),
        "zip": zipped([("p/", b""), *nested, ("__MACOSX/p/._build.zig", b"attributes")]),
        "flat-zip": zipped(files.items()),
    }


class WithZig(Walk):
    PATH = (os.environ["CLIENT"],)

    def developer(self):
        """A user with an empty project in `app`."""
        developer = self.person()
        # Zig ignores no_proxy, and has no public registry to turn to.
        variables = developer.environment.items()
        developer.environment = {k: v for k, v in variables if not k.lower().endswith("_proxy")}
        # Zig 0.17 compiles `zig fetch` on first use, which takes minutes with optimization.
        developer.environment["ZIG_DEBUG_CMD"] = "1"
        developer.environment["ZIG_GLOBAL_CACHE_DIR"] = f"{self.store.folder}/zig-cache"
        developer.write("app/build.zig", APP_BUILD)
        developer.write("app/build.zig.zon", manifest("app", "0.1.0"))
        return developer

    def example(self, repository, start):
        """The example of `coffer registry show` that starts with these words."""
        lines = self.store.registry("show", repository.name, "--client", "zig").splitlines()
        return next(line[2:] for line in lines if line.startswith(f"# {start}"))

    def upload(self, repository, files):
        author = self.person()
        for path, data in files.items():
            author.write(f"source/{path}", data)
        setup = self.store.registry("show", repository.name, "--client", "zig")
        pack = "tar czf package.tar.gz -C source ."
        return json.loads(author.sh(f"{setup}\n{pack}\n{self.example(repository, 'curl')}"))

    def save(self, developer, repository, release):
        line = self.example(repository, "zig fetch").replace("OWNER/REPO", release["full_name"])
        developer.sh(line.replace("VERSION", release["version"]), "app")
        self.assertIn(f'"{release["zig_hash"]}"', developer.read("app/build.zig.zon").decode())

    def test_upload_fetch_and_build(self):
        repository = Zig(self.store, "--public", "true", name="zig")
        words = self.upload(repository, library("words", 'text = "hello"'))
        pasted = self.upload(repository, library("pasted", 'text = "world"'))
        files = library("greeter", 'words = @import("words")', dependencies={"words": words})
        greeter = self.upload(repository, files)

        developer = self.developer()
        snippet = repository.api("GET", f"packages/{pasted['full_name']}/zon", key=None).expect(200)
        opening = ".dependencies = .{\n"
        zon = manifest("app", "0.1.0").replace(opening, opening + snippet.body.decode())
        developer.write("app/build.zig.zon", zon)
        self.save(developer, repository, greeter)
        developer.sh("zig build", "app")
        self.assertEqual(developer.read("app/zig-out/greeting"), b"hello world")

    def test_every_shape_has_the_hash_that_zig_computes(self):
        repository, developer = Zig(self.store, "--public", "true"), self.developer()
        version = "1.0.0-rc.1+build.5"
        zon = manifest("shape", version, paths=["build.zig", "build.zig.zon", "./src/", "src.txt"])
        names = ["src.txt", "src2/excluded", "src/Z", "src/é ü", "src/" + "long/" * 60 + "name"]
        files = {name: name for name in names} | {"src/empty": ""}
        files["build.zig.zon"] = ("\ufeff// Saved on Windows.\n" + zon).replace("\n", "\r\n")
        hashes = set()
        for name, data in shapes(package_files("shape", version, files=files)).items():
            with self.subTest(name):
                request = repository.upload(f"team/{name}", version, data)
                release = self.store.send(request).expect(201).json()
                printed = developer.sh(f"zig fetch '{release['tarball_url']}'", "app")
                self.assertEqual(printed.strip(), release["zig_hash"])
                hashes.add(release["zig_hash"])
                # Zion strips one directory.
                tarball = repository.fetch(release["tarball_url"]).body
                developer.write(f"{name}/it.tgz", tarball)
                developer.sh("tar xzf it.tgz --strip-components=1; test -f src/root.zig", name)
                self.assertEqual(tarball == data, name in ("one-directory", "pax", "padded"))
        self.assertEqual(len(hashes), 1)

    def test_a_private_package_is_fetched_by_an_expiring_url(self):
        repository, developer = Zig(self.store), self.developer()
        request = repository.upload("team/secret", "2.0.0", archive("secret", "2.0.0"))
        release = self.store.send(request).expect(201).json()
        bare_url = release["tarball_url"].split("?")[0]
        self.assertIn("401", developer.fails(f"zig fetch {bare_url}", "app"))
        self.save(developer, repository, release)


if __name__ == "__main__":
    unittest.main()
