"""Pairs the sample with a standby. Both sites are killed while the primary has changes to send."""

import json

from outbound import create_target
from sample_store import DIRECTORY, PORTS, SampleStore
from store import Key

ROOT = Key("STANDBYROOTKEY", "the-root-secret-of-a-sample-standby")


class Standby:
    def __init__(self, store, cleanup):
        self.primary, self.site = store, SampleStore(1, "")
        self.site.drives = [f"{DIRECTORY}/standby"]
        self.site.listen_at(PORTS["standby"])
        self.site.environment = {
            "COFFER_ROOT_ACCESS_KEY": ROOT.access,
            "COFFER_ROOT_SECRET_KEY": ROOT.secret,
        }
        self.site.start()
        cleanup.callback(self.site.kill)

    def status(self):
        return json.loads(self.primary.coffer("site", "status", "--json"))["pair"]

    def catch_up(self):
        self.primary.coffer("site", "status", "--wait", "--timeout=3min")

    def pair(self):
        flags = ["--access-key", ROOT.access]
        create_target(self.primary, "other", "s3", self.site.url, *flags, secret_file=ROOT.secret)
        self.primary.coffer("site", "pair", "other", "--allow-plaintext")
        self.catch_up()
        # Its indexes get what it has so far.
        self.site.stop()
        self.site.start()

    def lose(self):
        """The standby satisfies the requests that were recorded until now, and no later ones."""
        self.catch_up()
        assert self.status()["other"]["role"] == "standby"
        self.site.kill()
        self.primary.expected["standby"] = {
            "root": ROOT._asdict(),
            "ports": [PORTS["primary"], PORTS["standby"]],
            "received": len(self.primary.expected["requests"]),
        }

    def has_backlog(self):
        return self.status()["backlog"] > 0
