"""What the drill takes from the fixtures of other tests."""

import sys
from pathlib import Path

sys.path.extend(str(Path(__file__).resolve().parent.parent / it) for it in ("cluster", "imports"))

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
    "Key",
    "Npm",
    "Relay",
    "Request",
    "Session",
    "b64",
    "error",
    "pattern",
]
