"""What operators and load balancers see of a pair: the probe, the role, and different settings."""

import json
import unittest

from sites import SECOND_ROOT, Pair, Request, Site, wait

ACCOUNT = """
[[bootstrap_account]]
name = "team"
canonical_id = "{id}"
access_key = "key-of-the-team"
secret_key = "{secret}"
"""


def probes(site, s3="/-/primary", management="/primary"):
    """The statuses of a probe on both ports of all nodes, without credentials."""
    return {
        node.signed(Request("GET", path), key=None, port=port).status
        for node in site.cluster.nodes
        for port, path in ((node.port, s3), (node.management, management))
    }


def doctor(site):
    report = json.loads(site.coffer("doctor", "--json"))
    return {check["name"]: check["detail"] for check in report["checks"]}


def different(site):
    return site.status()["pair"].get("differentSettings", [])


def reconfigure(site, settings):
    site.kill()
    site.node.configure(settings)
    site.start()


class Operating(Pair):
    def assert_roles(self, primary, standby):
        wait("only one site passes", lambda: (probes(primary), probes(standby)) == ({200}, {503}))
        for site, role, other in (primary, "primary", standby), (standby, "standby", primary):
            site.becomes(role)
            self.assertEqual(probes(site, "/-/ready", "/readyz"), {200})
            for node in site.cluster.nodes:

                def shown(node=node, site=site):
                    pair = node.manage("GET", "overview", key=site.root).expect(200).json()["site"]
                    return pair["this"]["role"], pair["otherUrl"]

                wait(f"every node shows {role}", lambda it=(role, other.url): shown() == it)

    def test_every_node_follows_a_switch(self):
        self.create(size=3)
        self.assertEqual(probes(self.a) | probes(self.b), {200})
        self.pair()
        self.assert_roles(self.a, self.b)
        self.b.coffer("site", "promote")
        self.assert_roles(self.b, self.a)

    def test_status_and_doctor_show_the_role(self):
        self.create()
        a, b = self.a, self.b
        self.assertNotIn("site", json.loads(a.coffer("status", "--json")))
        self.pair()
        for site, role, other in (a, "primary", b), (b, "standby", a):
            text = f"{role}, paired with {other.url}"
            self.assertIn(text, site.coffer("status"))
            self.assertEqual(doctor(site)["Site"], text)
        self.assertIn("an object was written", doctor(a)["S3"])
        checks = doctor(b)
        self.assertIn("writes were not tested", checks["S3"])
        self.assertEqual(checks["S3 paths"], "they arrive unchanged")
        self.assertNotIn("S3 uploads", checks)

    def test_settings_that_differ_are_named_until_they_agree(self):
        a, b = self.a, self.b = Site(self), Site(self, SECOND_ROOT)
        secret = "the-secret-of-the-team"
        account = ACCOUNT.format(id="ab" * 32, secret=secret)
        reconfigure(a, '[s3]\nsignature_v2 = false\ndomains = ["a.test", "b.test"]\n' + account)
        own = '[limits]\nconnections = 99\nheader_bytes = "65536"\n'
        domains = '[s3]\ndomains = ["B.test", "a.test"]\n'
        reconfigure(b, own + domains + account.replace(secret, "another-secret-of-the-team"))
        a.add_target("second", b)
        names = ["bootstrap_account", "s3.signature_v2"]

        outputs = [a.coffer("site", "pair", "second", "--allow-plaintext", warnings=True)]
        for site in a, b:
            wait("the settings are compared", lambda site=site: different(site) == names)
            outputs.append(site.coffer("site", "status"))
        wait("an alert names them", lambda: names[1] in a.coffer("alert", "list"), 60)
        for output in outputs:
            for name in names:
                self.assertIn(name, output)
            self.assertNotIn("secret-of-the-team", output)

        reconfigure(b, own + domains + "signature_v2 = false\n" + account)
        a.sync()
        wait("the settings agree", lambda: different(a) == different(b) == [])


if __name__ == "__main__":
    unittest.main()
