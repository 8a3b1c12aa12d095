"""LDAP sign-in against a real OpenLDAP server."""

import json
import os
import shlex
import signal
import unittest
from pathlib import Path

from fixture import Cluster, Request, client, code_of, run, wait
from passwords import LOGINS, PASSWORD, audited, console_login, create_repositories, signed_in
from slapd import BASE, SERVICE_PASSWORD, Slapd, dn_of
from store import Store, Wire

FAILING = "an identity provider is failing"


def status_of(store, key):
    return store.signed(Request("GET", "/"), key).status


def user_of(store, name="anna"):
    return store.manage("GET", f"users/{name}").expect(200).json()


class DirectoryCase(unittest.TestCase):
    def setUp(self):
        self.ldap = Slapd()
        self.addCleanup(self.ldap.remove)
        self.ldap.populate()
        self.ldap.add_user("anna", "readers")
        # A directory without any user raises an alert.
        self.ldap.add_user("colleague")

    def serve(self, **settings):
        environment = {"COFFER_LOG_LEVEL": "debug", "COFFER_SEGMENT_SIZE": "4 MiB"}
        store = Store(self.ldap.settings(**settings), environment=environment)
        self.addCleanup(store.remove)
        self.addCleanup(self.check_log, store)
        return store

    def check_log(self, store):
        store.check_log()
        log = Path(store.folder, "log").read_text()
        self.assertFalse(PASSWORD in log or SERVICE_PASSWORD in log, "a password is in the log")

    def restart(self, store, settings):
        store.stop()
        store.configure(settings)
        store.start()


class SignIn(DirectoryCase):
    def test_every_login_works_over_tls(self):
        store = self.serve(url=self.ldap.tls_url)
        create_repositories(store)
        for login in LOGINS:
            login(store, "anna", "wrong").expect(401)
            login(store, "anna", "").expect(400, 401)
            login(store, "ANNA").expect(200, 201)
        self.assertEqual(audited(store, "anna"), ["iam:CreateUser"])
        self.assertIn("readonly (provider)", store.coffer("user", "show", "anna"))

    def test_filter_syntax_is_only_text(self):
        store = self.serve()
        for name in ["*", "an*", "anna)(uid=*", r"\61nna", "anna\0", "", "(", "a" * 5000]:
            console_login(store, name).expect(401)
        for password in ["", " ", "\0", PASSWORD + "\0", "p" * 5000]:
            console_login(store, "anna", password).expect(401)
        self.ldap.add_user("*")
        console_login(store, "*").expect(403)
        self.assertEqual(store.manage("GET", "users").json()["users"], [])
        self.ldap.add_user("zoë (ops)", "readers")
        self.assertEqual(console_login(store, "zoë (ops)").expect(200).json()["name"], "zo___ops_")

    def test_all_spellings_of_a_name_share_ten_attempts(self):
        store = self.serve()
        self.ldap.add_user("a b", "readers")
        for spaces in range(2, 12):
            console_login(store, f"a{' ' * spaces}b", "wrong").expect(401)
        console_login(store, "a b").expect(429)
        console_login(store, "anna").expect(200)

    def test_posix_groups_by_any_name_and_in_any_case(self):
        anna = dn_of("anna")
        self.ldap.change(anna, "modify", add="objectClass", objectClass="extensibleObject")
        self.ldap.change(anna, "modify", add="gidNumber", gidNumber=1)
        for name in ("a.smith", "smith"):
            self.ldap.change(anna, "modify", add="uid", uid=name)
        for name, attributes in {
            "Primary": {"gidNumber": 1},
            "ÄRZTE": {"gidNumber": 2, "memberUid": "smith"},
            "others": {"gidNumber": 3, "memberUid": "colleague"},
        }.items():
            self.ldap.add(f"cn={name},ou=groups,{BASE}", objectClass="posixGroup", **attributes)
        policies = ["PRIMARY=readonly", "Ärzte=auditor", "others=readwrite"]
        store = self.serve(group_filter="(memberUid={name})", policies=policies)
        self.assertEqual(console_login(store, "smith").expect(200).json()["name"], "anna")
        mapped = [policy["name"] for policy in user_of(store)["mappedPolicies"]]
        self.assertEqual(mapped, ["auditor", "readonly"])

    def test_local_and_directory_users_stay_apart(self):
        store = self.serve()
        store.user("boss", "administrator", password="a local password of the boss")
        store.user("robot", "administrator")
        for name in ("boss", "robot"):
            self.ldap.add_user(name, "readers")
        console_login(store, "boss").expect(401)
        self.assertRegex(console_login(store, "robot").json()["name"], "^robot-[0-9a-f]{6}$")
        password = {"password": PASSWORD}
        signed_in(store, "anna").call("POST", "me/totp", password).expect(409)
        store.manage("PUT", "users/anna/password", password).expect(409)
        self.assertTrue(
            code_of(client(store).create_login_profile, UserName="anna", Password=PASSWORD)
        )
        exported = store.manage("GET", "iam-export").json()["users"]
        self.assertEqual([user["name"] for user in exported], ["boss", "robot"])
        store.coffer("user", "disable", "anna")
        console_login(store, "anna").expect(401)
        self.assertEqual(user_of(store)["policies"], [], "an edit attaches no mapped policy")


class Rechecks(DirectoryCase):
    def test_policies_follow_groups(self):
        store = self.serve()
        store.s3().create_bucket(Bucket="data")
        key, put = signed_in(store, "anna").new_key(), Request("PUT", "/data/a", b"a")
        store.signed(put, key).expect(403)
        self.ldap.membership("add", "writers", "anna")
        wait("she may write", lambda: store.signed(put, key).status == 200)
        self.ldap.membership("delete", "writers", "anna")
        wait("she may not write", lambda: store.signed(put, key).status == 403)
        self.assertEqual(status_of(store, key), 200)
        self.ldap.membership("delete", "readers", "anna")
        wait("she is suspended", lambda: user_of(store).get("suspended"))
        console_login(store, "anna").expect(403)

    def test_removal_ends_every_credential_and_a_namesake_inherits_none(self):
        def statuses():
            bearer = Request("GET", "/api/v1/me", headers={"Authorization": f"Bearer {token}"})
            return [
                console.call("GET", "me").status,
                Wire(store.management, bearer).answer().status,
                status_of(store, key),
                status_of(store, temporary),
            ]

        store = self.serve()
        console = signed_in(store, "anna")
        key = console.new_key()
        token = store.coffer("token", "create", "--scope", "read", key=key).strip()
        issued = client(store, "sts", key).get_session_token()["Credentials"]
        temporary = (issued["AccessKeyId"], issued["SecretAccessKey"], issued["SessionToken"])
        self.restart(store, self.ldap.settings())
        self.assertEqual(statuses(), [200] * 4)
        self.ldap.change(dn_of("anna"), "delete")
        self.ldap.add_user("anna")
        wait("she is suspended", lambda: user_of(store).get("suspended"))
        self.assertRegex(console_login(store, "anna").expect(200).json()["name"], "^anna-")
        self.assertEqual(statuses(), [401, 401, 403, 403])
        self.assertEqual(audited(store, "anna")[-1], "coffer:SuspendUser")

    def test_a_user_returns_under_a_new_name(self):
        store = self.serve(policies=["*=readonly"])
        console = signed_in(store, "anna")
        key = console.new_key()
        self.ldap.change(dn_of("anna"), "modify", add="employeeType", employeeType="disabled")
        wait("her key is rejected", lambda: status_of(store, key) == 403)
        self.ldap.change(dn_of("anna"), "modify", delete="employeeType")
        self.ldap.change(dn_of("anna"), "modrdn", newrdn="uid=hanna", deleteoldrdn=1)
        self.assertEqual(console_login(store, "hanna").json()["name"], "anna")
        self.assertEqual(status_of(store, key), 200)
        console.call("GET", "me").expect(401)
        self.restart(store, "")
        self.assertEqual(status_of(store, key), 403, "the provider is no longer configured")

    def test_an_expired_account_loses_access_until_it_is_extended(self):
        store, anna = self.serve(), dn_of("anna")
        key = signed_in(store, "anna").new_key()
        self.ldap.change(anna, "modify", add="objectClass", objectClass="shadowAccount")
        self.ldap.change(anna, "modify", replace="shadowExpire", shadowExpire=1)
        wait("her key is rejected", lambda: status_of(store, key) == 403)
        console_login(store, "anna").expect(401)
        self.ldap.change(anna, "modify", replace="shadowExpire", shadowExpire=99999)
        wait("her key works", lambda: status_of(store, key) == 200)

    def test_an_outage_spares_local_users_and_ends_leases(self):
        store = self.serve(grace_period="8 s", timeout="2 s")
        store.announced.append(FAILING)
        store.user("local", password=PASSWORD)
        key = signed_in(store, "anna").new_key()
        self.ldap.process.send_signal(signal.SIGSTOP)
        self.assertEqual(console_login(store, "anna").json()["code"], "ProviderUnavailable")
        self.assertEqual(status_of(store, key), 200)
        console_login(store, "local").expect(200)
        self.assertIn("no response within 2s", store.coffer("status"))
        metric = 'identity_provider_failing{provider="ldap"}'
        self.assertEqual(store.metric(metric), 1)
        self.ldap.stop()
        wait("the lease ends", lambda: status_of(store, key) == 403)
        self.ldap.start()
        wait("the lease is renewed", lambda: status_of(store, key) == 200)
        wait("the alert ends", lambda: store.metric(metric) == 0)
        self.assertEqual(Path(store.folder, "log").read_text().count(FAILING), 1)

    def test_wrong_settings_are_named_and_remove_nobody(self):
        store = self.serve()
        store.announced.append(FAILING)
        key = signed_in(store, "anna").new_key()
        for wrong, named in [
            ({"ca_file": self.ldap.certificate("other")}, "certificate"),
            ({"url": f"ldap://localhost:{self.ldap.port}"}, "certificate"),
            ({"url": f"ldap://{store.host}"}, "StartTLS"),
            ({"bind_dn": f"cn=nobody,{BASE}"}, "ldap.bind_dn"),
            ({"user_base": f"ou=typo,{BASE}"}, "ou=typo"),
            ({"group_base": f"ou=typo,{BASE}"}, "ou=typo"),
            ({"user_filter": "(!(lockedTypo=*))"}, "attribute lockedTypo"),
            ({"user_filter": "(objectClas=person)"}, "attribute objectClas"),
            ({"group_filter": "(|(owner={dn})(membr={dn}))"}, "attribute membr"),
            ({"name_attribute": "uidd"}, "attribute uidd"),
            ({"id_attribute": "objectGUID"}, "attribute objectGUID"),
        ]:
            with self.subTest(wrong):
                self.restart(store, self.ldap.settings(**wrong))
                self.assertNotIn(named.encode(), console_login(store, "anna").expect(503).body)
                self.assertIn(named, json.dumps(store.manage("GET", "overview").json()["alerts"]))
                self.assertEqual(status_of(store, key), 200)

    def test_a_filter_that_matches_nothing_raises_an_alert(self):
        store = self.serve()
        store.announced.append(FAILING)
        for wrong in [{"user_filter": "(objectClass=persn)"}, {"group_filter": "(owner={dn})"}]:
            self.restart(store, self.ldap.settings(**wrong))
            wait("the alert", lambda: b"no entry below" in store.manage("GET", "overview").body)

    def test_invalid_settings_are_rejected(self):
        store = self.serve()
        for key, value in [
            ("url", "https://127.0.0.1"),
            ("user_filter", "(uid=%s)"),
            ("user_filter", "(uid=a"),
            ("group_filter", "(objectClass=*)"),
            ("name_attribute", "uid)("),
            ("id_attribute", "UID"),
            ("id_attribute", "mail"),
            ("policies", ["readonly"]),
            ("policies", []),
            ("timeout", "0 s"),
            ("grace_period", "1 s"),
        ]:
            store.configure(self.ldap.settings(**{key: value}))
            self.assertIn(f".{key}", store.coffer("config", "check", *store.drives, code=None))

    def test_a_new_leader_continues_the_rechecks(self):
        with Cluster(3, settings=self.ldap.settings()) as cluster:
            followers = cluster.followers()
            console = signed_in(followers[0], "anna")
            key = console.new_key()
            cluster.leader().stop()
            self.assertEqual(status_of(followers[1], key), 200)
            self.ldap.change(dn_of("anna"), "delete")
            wait("her key is rejected", lambda: status_of(followers[1], key) == 403)
            console.call("GET", "me").expect(401)
            cluster.announce(FAILING, "is offline")
            self.ldap.stop()
            (follower,) = cluster.followers()
            wait("the alert", lambda: b"ldap is failing" in follower.manage("GET", "overview").body)


class Browser(DirectoryCase):
    def test_from_sign_in_to_removal(self):
        store = self.serve()
        store.s3().create_bucket(Bucket="photos")
        store.user("boss", "administrator", password=PASSWORD)
        removal = shlex.quote(f"dn: {dn_of('anna')}\nchangetype: delete")
        environment = {
            "PICTURES": store.folder,
            **os.environ,
            "SCRIPT": "ldap",
            "CONSOLE": f"http://127.0.0.1:{store.management}",
            "USER_NAME": "anna",
            "USER_PASSWORD": PASSWORD,
            "REMOVE_USER": f"echo {removal} | {shlex.join(self.ldap.modify_command)}",
        }
        script = Path(__file__).resolve().parents[2] / "console/ldap.mjs"
        output = run(["node", "--test-reporter=tap", script], store.folder, environment)
        self.assertIn("# pass 1", output)


if __name__ == "__main__":
    unittest.main()
