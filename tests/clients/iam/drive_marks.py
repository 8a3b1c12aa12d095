"""The mark of a rotated key, which drives get at their first rotation."""

import os
import unittest
from pathlib import Path

from key_rotation_fixture import NodeCase, rotate

AT_START, ROTATED_KEY = 0x7FFD7F, 1 << 9


def bits(node):
    files = [Path(drive, "drive.id").read_bytes() for drive in node.drives]
    return {int.from_bytes(file[16:24], "little") for file in files}


class Marks(NodeCase):
    def test_a_restored_store_has_it(self):
        node, target = self.node(), str(self.directory / "backups")
        self.assertEqual(bits(node), {AT_START})
        rotate(node)
        node.coffer("backup", "create", target)
        restored = self.restored(target, "--store-key-file", f"{node.drives[0]}/store.key")
        self.assertEqual(bits(node) | bits(restored), {AT_START | ROTATED_KEY})

    def test_a_drive_that_was_away_gets_it(self):
        node = self.node(drives=3)
        node.announced.append("drive")
        node.stop()
        self.assertEqual(bits(node), {AT_START})
        drive = node.drives[0]
        os.rename(drive, f"{drive}.away")
        node.start()
        rotate(node)
        node.kill()
        os.rename(f"{drive}.away", drive)
        self.assertEqual(bits(node), {AT_START, AT_START | ROTATED_KEY})
        node.start()
        self.assertEqual(bits(node), {AT_START | ROTATED_KEY})


if __name__ == "__main__":
    unittest.main()
