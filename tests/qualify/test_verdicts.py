"""A qualification must not pass after a leak, a failed suite, or a step that did not run."""

import tempfile
import unittest
from functools import partial
from pathlib import Path

import memory
import sbom
import suites
from report import Report, Section


class Verdicts(unittest.TestCase):
    def test_growth_fails_unless_it_ends_in_the_first_quarter(self) -> None:
        for samples, problem in (
            ([memory.Sample(n, min(10 * n, 200), 200, 30) for n in range(100)], "^$"),
            ([memory.Sample(n, 100 + 2 * n, 300, 30) for n in range(100)], "memory grew"),
            ([memory.Sample(n, 100, 100, 3 * n) for n in range(100)], "open files grew"),
            ([memory.Sample(n, 100, 2000, 30) for n in range(100)], "peak"),
        ):
            section = Section()
            memory.judge([samples], section)
            self.assertRegex("".join(section.problems), problem)

    def test_only_a_complete_run_passes(self) -> None:
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for command, log, verdict in (
            ("true", "log", "passed"),
            ("echo 'SKIPPED: a test'", "log", "incomplete"),
            ("false | cat", "log", "failed"),
            ("true", "missing/log", "failed"),
        ):
            report = Report(directory / "report.md", {"Case": command + log}, ["suite"])
            self.assertEqual(report.verdict(), "incomplete")
            report.run("suite", partial(suites.run, command, directory / log))
            self.assertIn(f"qualification: {verdict}\n", report.path.read_text())

    def test_only_passed_steps_of_the_same_binary_are_skipped(self) -> None:
        path = Path(self.enterContext(tempfile.TemporaryDirectory())) / "report.md"
        ran: list[str] = []

        def step(title: str, section: Section) -> None:
            ran.append(title)
            section.is_partial = title == "short"

        for started, binary in enumerate("aab"):
            report = Report(path, {"SHA-256": binary, "Started": str(started)}, ["full", "short"])
            for title in ("full", "short"):
                report.run(title, partial(step, title))
        self.assertEqual(ran, ["full", "short", "short", "full", "short"])

    def test_the_sbom_has_each_crate_once_and_the_console_below_the_server(self) -> None:
        trees = "0|MIT|server v1 (/src)\n1|0BSD/MIT|a v2+b\n0||ui v1\n1|0BSD/MIT|a v2+b (*)\n"
        server, library, console = sbom.parse(trees).values()
        self.assertEqual(server.dependencies, {"pkg:cargo/a@2%2Bb", "pkg:cargo/ui@1"})
        self.assertEqual(console.dependencies, {"pkg:cargo/a@2%2Bb"})
        self.assertEqual(library.license, "0BSD OR MIT")
