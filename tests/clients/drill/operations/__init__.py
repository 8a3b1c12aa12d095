"""Importing this package registers all operations. Each module is a group for `--only`."""

from . import (
    access,
    backups,
    damage,
    drains,
    objects,
    outages,
    packages,
    restores,
    rotations,
    tiers,
)

__all__ = [
    "CLOSING",
    "access",
    "backups",
    "damage",
    "drains",
    "objects",
    "outages",
    "packages",
    "restores",
    "rotations",
    "tiers",
]

# The last steps of each seed, so that no fault goes unnoticed because the run ended first.
CLOSING = ("count_tier_files", "practise_restore", "read_everything")
