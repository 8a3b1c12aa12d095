"""Damage on the drive of a site."""

import random
from pathlib import Path

MESSAGES = "damaged", "checksum", "could not be read", "cannot read"


def rot(site, *bodies):
    """Flips a bit in each of these bodies. The site must be stopped."""
    site.cluster.announce(*MESSAGES)
    for body in bodies:
        places = 0
        for path in Path(site.node.drives[0], "seg").iterdir():
            segment, at = path.read_bytes(), -1
            with open(path, "r+b") as file:
                while (at := segment.find(body[1000:1032], at + 1)) >= 0:
                    file.seek(at)
                    file.write(bytes([segment[at] ^ 1]))
                    places += 1
        assert places, "the body is on the drive"


def sound_body(seed):
    """Bytes that do not compress, and are too many for the log."""
    return random.Random(seed).randbytes(300_000)
