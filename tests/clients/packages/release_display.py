"""What the site, the console and the commands show about a release."""

import tempfile
import unittest
from pathlib import Path

from formats import Pypi
from store import COFFER, ROOT, Case, run
from zig import Zig, manifest

NAME = "acme/tool"


class ReleaseDisplay(Case):
    def setUp(self):
        super().setUp()
        self.zig = Zig(self.store)
        self.project = Path(tempfile.mkdtemp(dir=self.store.folder))

    def in_console(self, repository, name=NAME):
        path = f"repositories/{repository.name}/package?name={name.replace('/', '%2F')}"
        return self.store.manage("GET", path).expect(200).json()

    def on_site(self):
        return self.store.ask("GET", f"{self.zig.base}/packages/{NAME}").expect(200).body.decode()

    def publish(self, *flags, paths=("build.zig.zon",), **options):
        (self.project / "build.zig.zon").write_text(manifest("tool", "1.0.0", paths=paths))
        (self.project / "token").write_text(ROOT.token)
        target = ["--registry", self.store.url + self.zig.base, "--token-file", "token"]
        command = [COFFER, "package", "publish", "--name", NAME, *target, *flags]
        return run(command, self.project, {"HOME": self.project}, **options)

    def test_a_readme_keeps_line_breaks_and_has_no_empty_links(self):
        badges = "[![](a.svg)](https://example.org/a)[<img src=b>](https://example.org/b)"
        self.zig.release(NAME, "1.0.0", readme=f"1<br>2<BR />3{badges}")
        for html in (self.in_console(self.zig)["readme"], self.on_site()):
            self.assertIn("<p>1<br />\n2<br />\n3</p>", html)

    def test_a_private_install_line_says_that_its_url_expires(self):
        self.zig.release(NAME, "1.0.0")
        for text in (self.in_console(self.zig)["install"], self.on_site()):
            self.assertIn("\n# The saved URL expires in an hour.", text)
        self.store.registry("set", self.zig.name, "--public", "true")
        self.assertNotIn("expires", self.on_site())

    def test_a_package_without_a_usable_version_has_no_install_line(self):
        self.zig.release(NAME, "1.0.0", draft=True)
        self.assertEqual(self.in_console(self.zig)["install"], "")
        pypi = Pypi(self.store)
        pypi.published("tool", "1.0.0")
        self.store.registry("unpublish", pypi.name, "tool", "1.0.0")
        self.assertEqual(self.in_console(pypi, "tool")["install"], "")

    def test_the_title_and_the_prerelease_flag_are_shown(self):
        self.zig.release(NAME, "1.0.0", title="First light", prerelease=True)
        details = [detail["value"] for detail in self.in_console(self.zig)["details"]]
        for shown in (details, self.on_site()):
            self.assertIn("First light", shown)
            self.assertIn("Prerelease", shown)
        self.zig.release(NAME, "1.1.0")
        self.assertNotIn("Prerelease", self.on_site())

    def test_publish_reports_a_missing_readme(self):
        (self.project / "README.md").write_text("# tool")
        self.assertIn("No README", self.publish("--dry-run"))
        paths = ("build.zig.zon", "README.md")
        self.assertNotIn("No README", self.publish("--dry-run", paths=paths))

    def test_the_printed_command_publishes_a_draft(self):
        command = self.publish("--draft").splitlines()[-1]
        self.assertIn("curl", command)
        self.assertIn("it is a draft", self.publish(code=1))
        run(["sh", "-c", command], self.project, {"TOKEN": ROOT.token})
        self.assertIn("1.0.0", self.on_site())


if __name__ == "__main__":
    unittest.main()
