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
    sites,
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
    "sites",
    "tiers",
]

# The last steps of each seed, so that no fault goes unnoticed because the run ended first.
CLOSING = (
    {"op": "count_tier_files"},
    {"op": "practise_restore"},
    {"op": "practise_restore", "age": 1},
    {"op": "read_everything"},
    {"op": "verify_sites"},
)
