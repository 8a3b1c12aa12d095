"""The store key and named keys in a real Vault."""

import base64
import json
import os
import random
import secrets
import shutil
import sys
import tempfile
import threading
import time
import unittest
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from fixture import ROOT, Request, wait
from key_rotation_fixture import NodeCase, Secrets, assert_start_fails, rotate, write_secret
from vault import POLICY, Vault

# isort: split
from console_script import run_as_administrator
from nodes import Cluster
from store import COFFER, run

sys.path.append(str(Path(__file__).resolve().parent.parent / "site"))

from sites import SECOND_ROOT, Site

WRAPPED = "store-key.wrapped"
WARNINGS = ["the key service needs attention", "waiting for the key service", "needs the key service"]


def kms(name):
    return {"x-amz-server-side-encryption": "aws:kms", "x-amz-server-side-encryption-aws-kms-key-id": name}


def service(node):
    return node.manage("GET", "kms/keys").expect(200).json()["service"]


def alert(node):
    alerts = node.manage("GET", "alerts").expect(200).json()["alerts"]
    return next((it for it in alerts if it["kind"] == "keyService"), None)


def get(node, path="/data/file"):
    return node.signed(Request("GET", path))


def becomes(node, status, path="/data/file"):
    wait(f"a read gives {status}", lambda: get(node, path).status == status)
    return get(node, path).expect(status)


def key_id(node):
    return Path(node.drives[0], WRAPPED).read_text().split()[2]


def offline(node, *arguments, **options):
    """Runs a command with the node's settings."""
    return run([COFFER, *arguments], node.folder, node.environment, **options)


class VaultCase(NodeCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.mkdtemp()
        cls.addClassCleanup(shutil.rmtree, folder)
        cls.vault = Vault(os.environ["VAULT"], folder)
        cls.addClassCleanup(cls.vault.kill)
        cls.vault.set_up()

    def setUp(self):
        super().setUp()
        self.vault.unseal()
        self.key = self.transit_key()

    def transit_key(self):
        name = f"coffer-{secrets.token_hex(4)}"
        self.vault.call("POST", f"transit/keys/{name}")
        return name

    def settings(self, **more):
        return self.vault.settings(self.directory / secrets.token_hex(4), **more)

    def node(self, drives=1, start=True, **environment):
        node = super().node(drives, False, **environment)
        node.announced.extend(WARNINGS)
        if start:
            node.start()
        return node

    def wrapped_node(self, drives=1):
        """A new store after both of its first starts. `self.recovery` is the operator's copy."""
        self.recovery = write_secret(self.directory / "recovery")
        node = self.node(drives, False, **self.settings(store_key=self.key))
        node.start("--store-key-file", self.recovery)
        node.kill()
        node.start()
        return node

    def with_object(self, node, name="payroll"):
        """Creates a named key on `self.key`, and an object that it encrypts."""
        node.coffer("kms", "create", name, "--service-key", self.key, "--yes")
        node.signed(Request("PUT", "/data")).expect(200)
        node.signed(Request("PUT", "/data/file", b"salaries", kms(name))).expect(200)
        return node


class StoreKey(VaultCase):
    def assert_not_on_drives(self, node, key):
        for drive in node.drives:
            for file in filter(Path.is_file, Path(drive).rglob("*")):
                content = file.read_bytes()
                self.assertFalse(key in content or key.hex().encode() in content, file)

    def test_a_store_moves_there_and_back(self):
        node = self.node(drives=3)
        data = Secrets(node)
        node.stop()
        node.environment |= self.settings(store_key=self.key)
        assert_start_fails(node, "recovery copy")
        node.launch("--store-key-file", f"{node.drives[0]}/store.key")
        self.assertNotEqual(node.exit_code(), 0)
        recovery = shutil.copy(Path(node.drives[0], "store.key"), self.directory / "recovery")
        node.start("--store-key-file", recovery)
        self.assertIn("still supply it in plaintext", node.coffer("kms", "status", code=1))
        node.kill()
        self.assert_not_on_drives(node, Path(recovery).read_bytes()[16:48])

        Path(node.drives[0], WRAPPED).write_text("vault:v1:rot")
        node.start()
        data.check(node)
        self.assertIn(f"wrapped by {self.key} v1", node.coffer("kms", "status"))
        self.assertEqual(len({Path(drive, WRAPPED).read_text() for drive in node.drives}), 1)
        node.stop()
        offline(node, "store", "check", *node.drives)

        node.environment = {k: v for k, v in node.environment.items() if "KEY_SERVICE" not in k}
        assert_start_fails(node, "wrapped by a key service")
        reset = ["store", "reset-key", *node.drives, "--yes", "--discard-encrypted"]
        self.assertIn("wrapped by a key service", offline(node, *reset, code=1))
        shutil.copy(recovery, Path(node.drives[0], "store.key"))
        node.start()
        data.check(node)

    def test_a_start_waits_and_a_running_server_does_not(self):
        node = self.wrapped_node()
        data = Secrets(node)
        self.vault.seal()
        self.assertIn("Vault is sealed", wait("an alert", lambda: alert(node))["message"])
        self.assertEqual((service(node)["state"], node.metric("key_service_up")), ("failed", 0))
        data.check(node)
        node.stop()
        self.assertIn("Vault is sealed", offline(node, "store", "check", *node.drives, code=1))
        node.launch()
        wait("the log says why", lambda: "waiting for the key service" in node.log())
        health = node.signed(Request("GET", "/healthz"), None, port=node.management)
        self.assertIn(b"waiting for the key service", health.body)
        self.vault.unseal()
        node.wait_ready()
        data.check(node)

    def test_rotations_here_and_there(self):
        node = self.wrapped_node(drives=2)
        data, new = Secrets(node), write_secret(self.directory / "new")
        rotate(node, "--new-key-file", new)
        node.coffer("store-key", "retire")
        self.vault.call("POST", f"transit/keys/{self.key}/rotate")
        wait("version 2 is used", lambda: service(node)["storeKeyVersion"] == 2)
        self.vault.call("POST", f"transit/keys/{self.key}/config", min_decryption_version=2)
        node.kill()
        node.start()
        data.check(node)
        # Vault's own tools turn the file into a recovery copy.
        ciphertext = Path(node.drives[0], WRAPPED).read_text().splitlines()[0]
        plain = self.vault.call("POST", f"transit/decrypt/{self.key}", ciphertext=ciphertext)
        self.assertEqual(base64.b64decode(plain["data"]["plaintext"]).decode(), Path(new).read_text())

    def test_a_key_that_is_created_again_does_not_replace_the_wrapped_one(self):
        node = self.wrapped_node()
        data, file = Secrets(node), Path(node.drives[0], WRAPPED)
        before = file.read_text()
        self.vault.call("POST", f"transit/keys/{self.key}/config", deletion_allowed=True)
        self.vault.call("DELETE", f"transit/keys/{self.key}")
        self.vault.call("POST", f"transit/keys/{self.key}")
        wait("it is noticed", lambda: "authentication failed" in str(service(node)["problems"]))
        self.assertEqual(wait("an alert", lambda: alert(node))["severity"], "critical")
        self.assertEqual(file.read_text(), before)
        node.stop()
        node.start("--store-key-file", self.recovery)
        node.kill()
        node.start()
        data.check(node)

    def test_the_status_names_what_needs_attention_and_no_more(self):
        node = self.wrapped_node()
        configured, credentials = node.environment, Path(node.drives[0], "credentials")
        node.kill()
        node.environment = {k: v for k, v in configured.items() if "_ROOT_" not in k}
        node.start()
        self.assertIn("`credentials`", node.coffer("kms", "status", code=1))
        self.assertIn(ROOT.secret, credentials.read_text())
        node.kill()
        node.environment = configured
        node.start()
        self.assertFalse(credentials.exists())
        leftover = shutil.copy(self.recovery, Path(node.drives[0], "store.key.0123"))
        wait("the file is named", lambda: str(leftover) in str(service(node)["problems"]))
        os.remove(leftover)
        self.addCleanup(self.vault.call, "PUT", "sys/policies/acl/coffer", policy=POLICY)
        denied = f'path "transit/keys/{self.key}" {{ capabilities = ["deny"] }}'
        self.vault.call("PUT", "sys/policies/acl/coffer", policy=POLICY + denied)
        wait("the alert says why", lambda: "permission denied" in str(alert(node)))
        self.assertEqual(alert(node)["severity"], "warning")

    def test_restores(self):
        node, target = self.with_object(self.wrapped_node()), str(self.directory / "backups")
        data = Secrets(node)
        node.coffer("backup", "create", target)
        for key_file in (f"{node.drives[0]}/{WRAPPED}", self.recovery):
            restored = self.node(start=False, **self.settings(store_key=self.key))
            offline(restored, "restore", target, *restored.drives, "--store-key-file", key_file)
            self.assert_not_on_drives(restored, bytes.fromhex(Path(self.recovery).read_text()))
            restored.start()
            data.check(restored)
            self.assertEqual(get(restored).body, b"salaries")
        # The service is lost for good: only the objects of its named keys are.
        restored = self.restored(target, "--store-key-file", self.recovery)
        data.check(restored)
        get(restored).expect(503)
        self.assertIn("key_service.url", wait("an alert", lambda: alert(restored))["message"])


class NamedKeys(VaultCase):
    def test_a_revocation_takes_effect_and_can_be_withdrawn(self):
        node = self.with_object(self.node(**self.settings()))
        node.coffer("kms", "rotate", "payroll")
        node.signed(Request("PUT", "/data/second", b"bonuses", kms("payroll"))).expect(200)
        denied = f'path "transit/decrypt/{self.key}" {{ capabilities = ["deny"] }}'
        self.vault.call("PUT", "sys/policies/acl/coffer", policy=POLICY + denied)
        self.assertIn(b"KMSInvalidStateException", becomes(node, 400).body)
        get(node, "/data/second").expect(400)
        node.signed(Request("PUT", "/data/third", b"x", kms("payroll"))).expect(400)
        self.assertIn("Unavailable", node.coffer("kms", "list"))
        self.assertEqual(node.metric("key_service_unusable_keys"), 1)
        self.vault.call("PUT", "sys/policies/acl/coffer", policy=POLICY)
        self.assertEqual(becomes(node, 200).body, b"salaries")

    def test_an_outage_is_not_a_lost_key(self):
        node = self.with_object(self.node(**self.settings(cache_time="6s")))
        node.signed(Request("PUT", "/data/plain", b"plain")).expect(200)
        self.vault.kill()
        get(node).expect(200)
        self.assertNotIn(self.vault.url.encode(), becomes(node, 503).body)
        node.kill()
        node.start()
        get(node).expect(503)
        get(node, "/data/plain").expect(200)
        self.assertIn("key_service", node.ask("GET", "/-/health").json()["failing_checks"])
        node.manage("POST", "kms/keys", {"name": "new", "serviceKey": self.key}).expect(503)
        self.vault.unseal()
        self.assertEqual(becomes(node, 200).body, b"salaries")
        wait("the alert ends", lambda: not alert(node))

    def test_a_rotation_there_is_followed(self):
        node = self.with_object(self.node(**self.settings()))
        self.vault.call("POST", f"transit/keys/{self.key}/rotate")
        wait("version 2 is used", lambda: f"{self.key} v2" in node.coffer("kms", "list"))
        self.vault.call("POST", f"transit/keys/{self.key}/config", min_decryption_version=2)
        node.kill()
        node.start()
        self.assertEqual(get(node).body, b"salaries")

    def test_a_snapshot_from_before_a_rotation_still_decrypts(self):
        node = self.with_object(self.node(**self.settings()))
        data, snapshot = self.vault.folder / "vault-data", self.directory / "snapshot"
        shutil.copytree(data, snapshot)
        self.vault.call("POST", f"transit/keys/{self.key}/rotate")
        wait("version 2 is used", lambda: f"{self.key} v2" in node.coffer("kms", "list"))
        node.stop()
        self.vault.kill()
        shutil.rmtree(data)
        shutil.copytree(snapshot, data)
        self.vault.unseal()
        node.start()
        self.assertEqual(get(node).body, b"salaries")
        wait("version 1 is used again", lambda: f"{self.key} v1" in node.coffer("kms", "list"))

    def test_bad_requests_change_nothing(self):
        node = self.node(start=False, **self.settings())
        other = ROOT._replace(access="OTHERACCOUNTKEY")
        node.configure(
            f'[[bootstrap_account]]\nname = "other"\ncanonical_id = "{"ab" * 32}"\n'
            f'access_key = "{other.access}"\nsecret_key = "{other.secret}"\n'
        )
        node.start()
        self.vault.call("POST", "transit/keys/coffer-signing", type="ed25519")
        for name in ("coffer-typo", "forbidden", "coffer-signing", "", "../keys/x", "a b", "a" * 200):
            node.manage("POST", "kms/keys", {"name": "k", "serviceKey": name}).expect(400)
        node.manage("POST", "kms/keys", {"name": "k", "serviceKey": self.key}, key=other).expect(400)
        self.assertNotIn("service", node.manage("GET", "kms/keys", key=other).json())
        self.assertIn("--yes", node.coffer("kms", "create", "k", "--service-key", self.key, code=2))
        self.assertEqual(node.cli_json("kms", "list")["keys"], [])
        for name, value, message in [
            ("URL", "http://vault.invalid", "use https"),
            ("URL", "", "needs key_service.url"),
            ("AUTH", "approle", "needs key_service.role"),
            ("STORE_KEY", "transit/keys/coffer", "without its path"),
            ("CACHE_TIME", "0s", "from 3 s"),
        ]:
            environment = node.environment | {f"COFFER_KEY_SERVICE_{name}": value}
            self.assertIn(message, run([COFFER, "config", "check"], node.folder, environment, code=None))


class TokenReviews(BaseHTTPRequestHandler):
    """The one endpoint of Kubernetes that Vault calls."""

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        user = {"username": "system:serviceaccount:storage:coffer", "uid": "1"}
        body = json.dumps({"status": {"authenticated": True, "user": user}}).encode()
        self.send_response(201)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class SigningIn(VaultCase):
    def assert_keeps_working(self, node, seconds):
        self.with_object(node)
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            get(node).expect(200)
            time.sleep(0.2)

    def test_a_token_is_renewed_and_its_file_is_read_again(self):
        token = self.vault.token(period="6s")
        node = self.node(**self.settings(secret=f"\ufeff{token}\r\n"))
        self.assert_keeps_working(node, 10)
        self.vault.call("POST", "auth/token/revoke", token=token)
        becomes(node, 503)
        self.assertIn("signing in fails", service(node)["problems"][0])
        write_secret(node.environment["COFFER_KEY_SERVICE_SECRET_FILE"], self.vault.token())
        becomes(node, 200)
        self.assertNotIn(token, node.log())

    def test_an_approle_signs_in_again_after_the_longest_lifetime(self):
        self.vault.call("POST", "sys/auth/approle", type="approle")
        role = "auth/approle/role/coffer"
        self.vault.call("POST", role, token_policies=["coffer"], token_ttl="2s", token_max_ttl="3s")
        role_id = self.vault.call("GET", f"{role}/role-id")["data"]["role_id"]
        secret = self.vault.call("POST", f"{role}/secret-id")["data"]["secret_id"]
        settings = self.settings(secret=secret, auth="approle", role=role_id, cache_time="6s")
        self.assert_keeps_working(self.node(**settings), 11)

    def test_a_service_account(self):
        reviews = HTTPServer(("127.0.0.1", 0), TokenReviews)
        threading.Thread(target=reviews.serve_forever, daemon=True).start()
        self.addCleanup(reviews.server_close)
        self.addCleanup(reviews.shutdown)
        self.vault.call("POST", "sys/auth/k8s", type="kubernetes")
        host = f"http://127.0.0.1:{reviews.server_port}"
        ca = Path(self.vault.ca).read_text()
        self.vault.call(
            "POST", "auth/k8s/config", kubernetes_host=host, kubernetes_ca_cert=ca, disable_local_ca_jwt=True
        )
        self.vault.call(
            "POST",
            "auth/k8s/role/coffer",
            bound_service_account_names="coffer",
            bound_service_account_namespaces="storage",
            token_policies="coffer",
        )
        account = {"namespace": "storage", "serviceaccount": {"name": "coffer", "uid": "1"}}
        claims = {"kubernetes.io": account, "exp": int(time.time()) + 600, "iat": int(time.time())}
        parts = [json.dumps({"alg": "RS256"}), json.dumps(claims), "signature"]
        jwt = ".".join(base64.urlsafe_b64encode(it.encode()).decode().rstrip("=") for it in parts)
        settings = self.settings(secret=jwt, auth="kubernetes", role="coffer", auth_mount="k8s/")
        self.assertEqual(get(self.with_object(self.node(**settings))).body, b"salaries")

    def test_an_unknown_authority_is_named(self):
        node = self.node(**self.settings(ca_file=""))
        self.assertIn("certificate is not trusted", node.coffer("kms", "status", code=1))


class SeveralServers(VaultCase):
    def test_a_cluster_keeps_every_acknowledged_object(self):
        recovery = write_secret(self.directory / "recovery")
        with Cluster(3, environment=self.settings(store_key=self.key), start=False) as cluster:
            cluster.announce(*WARNINGS)
            for node in cluster.nodes:
                node.launch("--store-key-file", recovery)
            cluster.start()
            self.with_object(cluster.nodes[1])
            ledger, choices = {"/data/file": b"salaries"}, random.Random(1)
            for number in range(6):
                self.vault.call("POST", f"transit/keys/{self.key}/rotate")
                (self.vault.kill if number % 2 else self.vault.seal)()
                victim = cluster.nodes[number % 3]
                victim.kill()
                victim.launch()
                for index in range(20):
                    path, body = f"/data/{number}-{index}", choices.randbytes(choices.randrange(200_000))
                    node = choices.choice([it for it in cluster.nodes if it is not victim])
                    if node.signed(Request("PUT", path, body, kms("payroll"))).expect(200, 503).status == 200:
                        ledger[path] = body
                self.vault.unseal()
                cluster.start()
                for node in cluster.nodes:
                    becomes(node, 200)
            new = cluster.add(start=False)
            new.start("--store-key-file", shutil.copy(Path(victim.drives[0], WRAPPED), self.directory))
            wait("the leader follows", lambda: f"{self.key} v7" in new.coffer("kms", "list"))
            self.miss_a_rotation(cluster, victim, new)
            for node in cluster.nodes:
                node.kill()
            cluster.start()
            self.assertGreater(len(ledger), 20)
            for node in cluster.nodes:
                self.assertEqual(list(Path(node.drives[0]).glob("store.key*")), [])
                becomes(node, 200)
                for path, body in ledger.items():
                    self.assertEqual(get(node, path).body, body, path)

    def miss_a_rotation(self, cluster, absent, other):
        absent.kill()
        wait("it is known to be away", lambda: not other.status()["healthy"])
        cluster.leader()
        rotate(other, "--new-key-file", write_secret(self.directory / "new"))
        other.coffer("store-key", "retire", "--force")
        absent.start("--store-key-file", shutil.copy(Path(other.drives[0], WRAPPED), self.directory))
        wait("it has the new key", lambda: len({key_id(it) for it in (absent, other)}) == 1)

    def test_a_standby_uses_the_same_key(self):
        primary, standby = Site(self), Site(self, SECOND_ROOT)
        for site in primary, standby:
            site.cluster.announce(*WARNINGS)
            site.node.environment |= self.settings()
            site.restart_with(site.root)
        primary.add_target("second", standby)
        primary.coffer("site", "pair", "second", "--allow-plaintext")
        self.with_object(primary.node)
        self.vault.call("POST", f"transit/keys/{self.key}/rotate")
        wait("version 2 arrives", lambda: f"{self.key} v2" in standby.coffer("kms", "list"))
        primary.sync()
        primary.kill()
        self.vault.call("POST", f"transit/keys/{self.key}/config", min_decryption_version=2)
        standby.coffer("site", "promote", "--force", "--yes")
        standby.restart_with(standby.root)
        self.assertEqual(standby.s3().get_object(Bucket="data", Key="file")["Body"].read(), b"salaries")


class Browser(VaultCase):
    def test_a_default_key_through_two_outages(self):
        node, vault = self.node(**self.settings()), self.vault
        node.signed(Request("PUT", "/data")).expect(200)
        actions = {"seal Vault": vault.seal, "stop Vault": vault.kill, "unseal Vault": vault.unseal}
        run_as_administrator("vault", node, actions, SERVICE_KEY=self.key)


if __name__ == "__main__":
    unittest.main()
