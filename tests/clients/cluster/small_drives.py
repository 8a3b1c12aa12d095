"""Drives that are small enough for a test to fill."""

import subprocess
import unittest
from pathlib import Path


def small_drive(path, mebibytes, mounts):
    """Mounts a file system in memory until the ExitStack `mounts` closes, or skips the test."""
    drive = Path(path)
    drive.mkdir()
    mount = ["mount", "-t", "tmpfs", "-o", f"size={mebibytes}m", "none", drive]
    if subprocess.run(mount, check=False).returncode != 0:
        raise unittest.SkipTest("a small drive needs the right to mount")
    mounts.callback(subprocess.run, ["umount", "--lazy", drive], check=True)
    return drive
