"""What the drill takes from the fixtures of other tests."""

import sys
from pathlib import Path

for folder in "cluster", "imports", "events", "site":
    sys.path.append(str(Path(__file__).resolve().parent.parent / folder))

from accidents import Link, Snapshot, cut
from delivery import Hook
from nodes import COFFER, ROOT, Cluster, Key, Request
from relay import Relay, error

# isort: split
from archives import b64, pattern
from formats import Files, Npm
from sessions import Session

__all__ = [
    "COFFER",
    "ROOT",
    "Cluster",
    "Files",
    "Hook",
    "Key",
    "Link",
    "Npm",
    "Relay",
    "Request",
    "Session",
    "Snapshot",
    "b64",
    "cut",
    "error",
    "pattern",
]
