"""What monitoring sees of repositories: the Zig health route, and metrics of limits and mail."""

import os
import unittest

from formats import Files
from smtp_sink import MailCase
from store import Case, until
from zig import Zig


class Health(Case):
    def test_a_failed_drive_is_reported_and_downloads_continue(self):
        zig, drive = Zig(self.store), self.store.drives[0]
        archive = zig.published("team/lib", "1.0.0")

        def health():
            body = zig.api("GET", "health", key=None).expect(200).json()
            text = zig.api("GET", "health", headers={"Accept": "text/plain"}).expect(200).body
            return [body["status"], text, body["features"]["database"], body["features"]["storage"]]

        self.assertEqual(health(), ["ok", b"OK", True, True])
        self.store.announced.append("no more writes until restart")
        os.rename(drive, f"{drive}-moved")
        until("the drive has failed", lambda: not self.store.is_ready())
        self.assertEqual(health(), ["degraded", b"DEGRADED", False, False])
        zig.try_release("team/lib", "2.0.0").expect(503)
        self.assertEqual(zig.read("team/lib", "1.0.0").body, archive)


class Metrics(MailCase):
    def test_only_rejected_requests_count_as_throttled(self):
        zig = Zig(self.store, "--user-per-hour", "1", "--searches-per-minute", "1")
        for count, path in enumerate(["stats", "search?q=lib"]):
            zig.api("GET", path).expect(200)
            self.assertEqual(self.store.metric("registry_throttled_requests_total"), count)
            zig.api("GET", path).expect(429)
            self.assertEqual(self.store.metric("registry_throttled_requests_total"), count + 1)

    def test_each_mail_counts_once_by_its_final_result(self):
        def count(result):
            return self.store.metric(f'registry_mail_messages_total{{result="{result}"}}')

        self.store.announced.append("mail")
        self.sink.next_reply |= {"busy@example.com": "451 later", "gone@example.com": "550 unknown"}
        flags = [f"--notify={name}@example.com" for name in ["ready", "busy", "gone"]]
        Files(self.store, *flags).published("lib", "1.0.0")
        until("all have a result", lambda: count("sent") + count("failed") >= 3)
        self.assertEqual([count("sent"), count("failed")], [2, 1])


if __name__ == "__main__":
    unittest.main()
