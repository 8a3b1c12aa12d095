"""Drives get the newer feature bits only when a feature is used."""

import os
import unittest
from pathlib import Path

from fixture import Request, policy
from key_rotation_fixture import NodeCase, rotate

# isort: split
from sessions import create_role

AT_START, TENANCY, ROTATED_KEY = 0x7F, 1 << 8, 1 << 9


def bits(node):
    files = [Path(drive, "drive.id").read_bytes() for drive in node.drives]
    return {int.from_bytes(file[16:24], "little") for file in files}


class FeatureBits(NodeCase):
    def test_older_features_set_none(self):
        node, target = self.node(), str(self.directory / "backups")
        node.signed(Request("PUT", "/data")).expect(200)
        node.manage("POST", "policies", {"name": "own", "text": policy()}).expect(201)
        node.manage("PUT", "policies/own", {"text": policy("s3:Get*")}).expect(200)
        node.manage("POST", "groups", {"name": "staff"}).expect(201)
        node.user("anna", "own")
        node.manage("POST", "buckets/data/shares", {"kind": "folder", "key": "a/"}).expect(201)
        node.coffer("backup", target)
        node.check()
        self.assertEqual(bits(node), {AT_START})
        node.coffer("bucket", "quota", "data", "1MB")
        self.assertEqual(bits(node), {AT_START | TENANCY})
        rotate(node)
        node.coffer("backup", target)
        restored = self.restored(target, "--store-key-file", f"{node.drives[0]}/store.key")
        self.assertEqual(bits(node) | bits(restored), {AT_START | TENANCY | ROTATED_KEY})

    def test_a_drive_that_was_away_gets_them(self):
        node = self.node(drives=3)
        node.announced.append("drive")
        node.stop()
        self.assertEqual(bits(node), {AT_START})
        drive = node.drives[0]
        os.rename(drive, f"{drive}.away")
        node.start()
        create_role(node, "readonly")
        node.kill()
        os.rename(f"{drive}.away", drive)
        self.assertEqual(bits(node), {AT_START, AT_START | TENANCY})
        node.start()
        self.assertEqual(bits(node), {AT_START | TENANCY})


if __name__ == "__main__":
    unittest.main()
