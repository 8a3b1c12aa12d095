"""Qualifies the binary that `COFFER` names for a release. `make qualify` builds it and calls this."""

import argparse
import hashlib
import os
import platform
import re
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from functools import partial
from pathlib import Path

import sbom
import suites
from report import Report, Step
from workloads import LOAD_SECONDS, SOAK_SECONDS, Generator

# Each quarter of a soak needs samples.
SOAK_SECONDS_MIN = 8


def steps(options: argparse.Namespace) -> dict[str, Step]:
    output = options.output
    found: dict[str, Step] = {"sbom": partial(sbom.write, output / "sbom.cdx.json")}
    for nodes in (1, 3):
        generator = Generator(options.generator, nodes, output)
        found[f"load-{nodes}"] = partial(generator.load, options.load_seconds)
        found[f"soak-{nodes}"] = partial(generator.soak, options.soak_seconds)
    for name, command in options.suite:
        found[name] = partial(suites.run, command, output / f"{name}.log")
    found["coverage"] = partial(suites.coverage, options.llvm_cov, options.tests, output)
    return found


def facts(binary: Path) -> dict[str, str]:
    with binary.open("rb") as file:
        digest = hashlib.file_digest(file, "sha256").hexdigest()
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / (1 << 30)
    return {
        "Version": subprocess.check_output([binary, "--version"], text=True).strip(),
        "SHA-256": digest,
        "Commit": subprocess.getoutput("git describe --always --dirty"),
        "Started": datetime.now(UTC).isoformat(timespec="seconds"),
        "Machine": f"{platform.platform()}, {os.cpu_count()} cores, {memory:.0f} GiB",
    }


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--output", type=Path, required=True, help="directory of the report")
    parser.add_argument("--generator", type=Path, required=True, help="path of coffer-load")
    parser.add_argument("--llvm-cov", type=Path, required=True, help="path of cargo-llvm-cov")
    parser.add_argument("--tests", required=True, help="command whose coverage is measured")
    parser.add_argument(
        "--suite", nargs=2, action="append", default=[], metavar=("NAME", "COMMAND")
    )
    parser.add_argument("--load-seconds", type=int, default=LOAD_SECONDS)
    parser.add_argument("--soak-seconds", type=int, default=SOAK_SECONDS)
    parser.add_argument("--only", default="", help="regular expression for the names of steps")
    parser.add_argument("--jobs", type=int, default=1, help="steps to run at once")
    options = parser.parse_args()
    if options.load_seconds < 1 or options.soak_seconds < SOAK_SECONDS_MIN:
        parser.error(f"a load takes at least 1 s, and a soak {SOAK_SECONDS_MIN} s")
    if options.jobs < 1:
        parser.error("--jobs must be at least 1")
    known = steps(options)
    selected = [name for name in known if re.search(options.only, name)]
    if not selected:
        parser.error(f"--only matches none of {', '.join(known)}")

    options.output.mkdir(parents=True, exist_ok=True)
    # For the stores: /tmp is often in memory.
    tempfile.tempdir = str(options.output.resolve())
    report = Report(options.output / "report.md", facts(Path(os.environ["COFFER"])), known)
    with ThreadPoolExecutor(options.jobs) as pool:
        list(pool.map(lambda name: report.run(name, known[name]), selected))
    print(f"{report.verdict()}: {report.path}")
    return int(report.verdict() == "failed")


if __name__ == "__main__":
    sys.exit(main())
