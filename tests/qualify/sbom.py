"""A CycloneDX SBOM of the crates that the server and its console are built from.

It uses `cargo tree`, because the lock file also has the crates of tests and of unused features.
"""

import json
import re
import subprocess
import tomllib
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import quote

from report import Section, table

SERVER = ["--package=coffer"]
CONSOLE = ["--package=coffer-mgmt-ui", "--target=wasm32-unknown-unknown"]
LINE = re.compile(r"(?P<depth>\d+)\|(?P<license>[^|]*)\|(?P<name>\S+) v(?P<version>\S+)")


@dataclass
class Crate:
    name: str
    version: str
    license: str
    dependencies: set[str] = field(default_factory=set)


def purl(name: str, version: str) -> str:
    return f"pkg:cargo/{name}@{quote(version)}"


def cargo_tree(selection: list[str]) -> str:
    command = ["cargo", "tree", "--locked", "--edges=normal", "--prefix=depth", "--format=|{l}|{p}"]
    return subprocess.check_output([*command, *selection], text=True)


def parse(trees: str) -> dict[str, Crate]:
    """Crates by package URL. The root of the first tree embeds the roots of the others."""
    crates: dict[str, Crate] = {}
    ancestors: list[Crate] = []
    for line in trees.splitlines():
        found = LINE.match(line)
        if not found:
            raise ValueError(f"unexpected output of cargo tree: {line}")
        del ancestors[int(found["depth"]) :]
        url = purl(found["name"], found["version"])
        if crates:
            parent = ancestors[-1] if ancestors else next(iter(crates.values()))
            parent.dependencies.add(url)
        # Old manifests separate alternatives with a slash, which SPDX does not allow.
        crate = Crate(found["name"], found["version"], re.sub(r" */ *", " OR ", found["license"]))
        ancestors.append(crates.setdefault(url, crate))
    return crates


def component(url: str, crate: Crate, checksum: str | None) -> dict[str, object]:
    return {
        "type": "library",
        "bom-ref": url,
        "purl": url,
        "name": crate.name,
        "version": crate.version,
        "licenses": [{"expression": crate.license}] if crate.license else [],
        "hashes": [{"alg": "SHA-256", "content": checksum}] if checksum else [],
    }


def write(path: Path, section: Section) -> None:
    crates = parse(cargo_tree(SERVER) + cargo_tree(CONSOLE))
    locked = tomllib.loads(Path("Cargo.lock").read_text())["package"]
    checksums = {purl(entry["name"], entry["version"]): entry.get("checksum") for entry in locked}
    server, *libraries = [component(url, crate, checksums[url]) for url, crate in crates.items()]
    document = {
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {"component": server | {"type": "application"}},
        "components": libraries,
        "dependencies": [
            {"ref": url, "dependsOn": sorted(crate.dependencies)} for url, crate in crates.items()
        ],
    }
    path.write_text(json.dumps(document, indent=1) + "\n")
    licenses = Counter(crate.license or "not declared" for crate in crates.values())
    section.paragraphs += [
        f"`{path.name}` lists {len(crates)} crates.",
        table(["Licence", "Crates"], licenses.most_common()),
    ]
