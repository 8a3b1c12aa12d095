"""Steps that run existing tests: the fault suites, and all tests with coverage."""

import json
import os
import shlex
import subprocess
from collections import Counter
from pathlib import Path

from report import Section, code, table

LINES_OF_A_FAILURE = 30
WRAPPER = Path(__file__).resolve().with_name("instrument.sh")


def run(command: str, log: Path, section: Section) -> None:
    with log.open("w") as file:
        shell = ["bash", "-euo", "pipefail", "-c", command]
        done = subprocess.run(shell, stdout=file, stderr=file, check=False)
    lines = log.read_text(errors="replace").strip().splitlines()
    skipped = sorted({line[line.index("SKIPPED: ") :] for line in lines if "SKIPPED: " in line})
    section.is_partial = bool(skipped)
    section.paragraphs += [code("\n".join([command, *skipped, *lines[-1:]])), f"Log: `{log.name}`."]
    if done.returncode != 0:
        ending = [*lines[-LINES_OF_A_FAILURE:], f"exit code {done.returncode}"]
        section.problems.append("\n".join(ending))


def coverage(tool: Path, tests: str, output: Path, section: Section) -> None:
    """The line coverage of the workspace in the current directory, by the command `tests`."""
    target = Path(os.environ.get("CARGO_TARGET_DIR", "target")).resolve() / "coverage"
    summary, llvm_cov = output / "coverage.json", f"{shlex.quote(str(tool))} llvm-cov"
    summary.unlink(missing_ok=True)
    # The black-box tests need an instrumented server, which `cargo llvm-cov test` would not build.
    script = [
        f"export CARGO_TARGET_DIR={shlex.quote(str(target))} CARGO_INCREMENTAL=0",
        f'settings=$({llvm_cov} show-env --sh --no-rustc-wrapper); eval "$settings"',
        f"unset RUSTFLAGS; export RUSTC_WORKSPACE_WRAPPER={shlex.quote(str(WRAPPER))}",
        # One profile per program. One per process would fill the disk.
        'export LLVM_PROFILE_FILE="$CARGO_TARGET_DIR/%m.profraw"',
        # Programs that were built with other dependencies have other names, and would be counted.
        f'cmp -s Cargo.lock "$CARGO_TARGET_DIR/Cargo.lock" || {llvm_cov} clean --workspace',
        f"{llvm_cov} clean --profraw-only",
        "cargo build --locked --workspace --bins --tests",
        'cp Cargo.lock "$CARGO_TARGET_DIR"',
        f"status=0; {tests} || status=$?",
        # Tests kill servers, which can leave incomplete profiles.
        (
            f"{llvm_cov} report --package '*' --failure-mode all --json --summary-only "
            f"--output-path {shlex.quote(str(summary))}"
        ),
        "exit $status",
    ]
    run("\n".join(script), output / "coverage.log", section)

    lines: Counter[str] = Counter()
    covered: Counter[str] = Counter()
    for file in json.loads(summary.read_text())["data"][0]["files"]:
        path = Path(file["filename"])
        if path.is_relative_to(Path.cwd()):
            for name in ("**all**", path.relative_to(Path.cwd()).parts[0]):
                lines[name] += file["summary"]["lines"]["count"]
                covered[name] += file["summary"]["lines"]["covered"]
    if covered.total() == 0:
        section.problems.append("no line was covered")
    rows = [[name, count, f"{covered[name] / count:.1%}"] for name, count in (+lines).items()]
    section.paragraphs.append(table(["Crate", "Lines", "Covered"], rows))
