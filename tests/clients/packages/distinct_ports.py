"""Test scripts that run in parallel must not be given the same port."""

import subprocess
import sys
import unittest

from store import free_port

# Enough for several blocks, and for ports that were chosen at random to collide.
COUNT = 400


class Ports(unittest.TestCase):
    def test_a_port_stays_reserved_while_nothing_listens_on_it(self):
        ours = [free_port() for _ in range(COUNT)]
        script = f"from store import free_port; print(*(free_port() for _ in range({COUNT})))"
        printed = subprocess.check_output([sys.executable, "-c", script], cwd=sys.path[0])
        theirs = [int(port) for port in printed.split()]
        self.assertEqual(len({*ours, *theirs}), 2 * COUNT)


if __name__ == "__main__":
    unittest.main()
