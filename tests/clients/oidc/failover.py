"""OIDC and GitHub outages that span a change of leader."""

import unittest

from provider import Browser, Cluster
from sign_in import OUTAGE_WARNINGS, PASSWORD, SignInCase

# isort: split
from nodes import wait
from store import Request

ACME = [{"id": 1, "login": "acme"}]


class Failover(SignInCase):
    def start(self, grace_period):
        settings = self.settings(MANAGEMENT_URL="http://localhost", SSO_GRACE_PERIOD=grace_period)
        self.cluster = self.enterContext(Cluster(3, environment=settings))
        self.cluster.announce(*OUTAGE_WARNINGS, "is offline", "leader")
        self.store = self.cluster.followers()[0]
        self.store.signed(Request("PUT", "/photos")).expect(200)
        self.users[7] = {"login": "octo", "orgs": ACME}
        return [self.signed_in().create_key(), self.signed_in(7, "github").create_key()]

    def alerts(self):
        overview = self.cluster.followers()[0].manage("GET", "overview").body.decode()
        return [f"{kind} is failing" in overview for kind in ("oidc", "github")]

    def fail_over_during_an_outage(self):
        self.provider.faults = {"*": (503, {})}
        wait("both alerts", lambda: all(self.alerts()))
        self.cluster.leader().kill()
        wait("the new leader's alerts", lambda: all(self.alerts()))

    def test_leases_run_out_and_are_renewed_without_a_sign_in(self):
        keys = self.start("15s")
        self.fail_over_during_an_outage()
        wait("the leases have run out", lambda: not any(map(self.reads, keys)))
        self.cluster.start()
        self.provider.faults = {}
        for node in self.cluster.nodes:
            self.store = node
            wait("access is back", lambda: all(map(self.reads, keys)))
        wait("the alerts end", lambda: not any(self.alerts()))

    def test_users_who_were_replaced_by_namesakes_stay_locked_out(self):
        keys = self.start("1h")
        self.store.user("local", password=PASSWORD)
        self.fail_over_during_an_outage()
        self.assertTrue(all(map(self.reads, keys)))
        Browser(self.store).call("session", {"name": "local", "password": PASSWORD}).expect(200)
        self.rejected(503, b"ProviderUnavailable", 7, "github")
        self.users["2"], self.users[8] = self.users.pop("1"), self.users.pop(7)
        self.provider.faults = {}
        wait("the removals count", lambda: not any(map(self.reads, keys)))
        for namesake in (self.signed_in("2"), self.signed_in(8, "github")):
            self.assertRegex(namesake.name(), "^(anna|octo)-[0-9a-f]{6}$")
        self.assertFalse(any(map(self.reads, keys)))


if __name__ == "__main__":
    unittest.main()
