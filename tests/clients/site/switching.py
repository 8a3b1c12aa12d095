"""What clients see of a planned switch, whether or not it can finish."""

import unittest
from concurrent.futures import ThreadPoolExecutor

from sites import Pair, Request, cut, delivery, read

PUT = Request("PUT", "/data/key", b"1")


class Switching(Pair):
    def setUp(self):
        self.create()
        self.a.s3().create_bucket(Bucket="data")

    def assert_fails_without_stopping_writes(self, reason):
        with ThreadPoolExecutor(1) as pool:
            command = pool.submit(self.b.coffer, "site", "promote", "--timeout", "2s", code=None)
            while not command.done():
                self.a.node.signed(PUT).expect(200)
        self.assertIn(reason, command.result())
        self.assertEqual((self.a.role(), self.b.role()), ("primary", "standby"))

    def test_clients_are_told_to_retry_while_it_runs(self):
        a, b, hook = self.a, self.b, delivery.Hook(self, self.a.node)
        self.announce(hook.name)
        delivery.notify(a.s3(), "data", hook.rule())
        self.pair()
        # An undelivered event holds the switch up, for ten seconds at most.
        hook.rejects = lambda _: True
        a.node.signed(PUT).expect(200)
        b.manage("POST", "site/promote", {}).expect(200)
        a.becomes("handingOver")
        for site in a, b:
            response = site.node.signed(PUT, site.root).expect(503)
            self.assertEqual(response.headers["Retry-After"], "1")
            self.assertEqual(read(site.s3(), "data", "key"), b"1")
        hook.rejects = lambda _: False
        b.becomes("primary")
        b.node.signed(PUT, b.root).expect(200)
        a.becomes("standby")
        self.assert_read_only(a, b, "data")

    def test_a_cut_in_either_direction_stops_no_write(self):
        self.pair_through_links()
        for link, reason in (self.to_a, "use --force"), (self.to_b, "not become the primary"):
            with cut(link):
                self.assert_fails_without_stopping_writes(reason)
        self.b.coffer("site", "promote")

    def test_a_backlog_that_takes_too_long_stops_no_write(self):
        self.pair()
        self.a.coffer("target", "set", "second", "--bandwidth", "16KiB")
        self.pair()
        self.a.s3().put_object(Bucket="data", Key="large", Body=bytes(4 << 20))
        self.assert_fails_without_stopping_writes("not become the primary")


if __name__ == "__main__":
    unittest.main()
