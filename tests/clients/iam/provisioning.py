"""Buckets, users and keys from the `provision.*` settings."""

import shutil
import unittest
from pathlib import Path

from fixture import ROOT, Cluster, Key, client, code_of, new_key, run

# isort: split
from store import COFFER, Store

APP, SPARE, CI, NEW = (Key(f"{n}-key", f"s3cr3t:of={n}") for n in ["app", "spare", "ci", "new"])
VARIABLES = {
    "COFFER_PROVISION_BUCKETS": "photos,logs,scratch",
    "COFFER_PROVISION_USERS": "app=write:photos/2026,app=read:logs,ci=readonly",
    "COFFER_PROVISION_KEYS": f"app={APP.token},app={SPARE.token},ci={CI.token}",
}


def listing(store, key):
    return code_of(client(store, "s3", key).list_objects_v2, Bucket="logs")


class Provisioning(unittest.TestCase):
    def check_created(self, store):
        self.assertEqual([listing(store, key) for key in (APP, SPARE, CI)], [None] * 3)
        put = client(store, "s3", APP).put_object
        put(Bucket="photos", Key="2026/a")
        self.assertEqual(code_of(put, Bucket="photos", Key="2026-private/a"), "AccessDenied")
        self.assertEqual(code_of(put, Bucket="logs", Key="a"), "AccessDenied")

    def revoke(self, store):
        client(store).delete_access_key(UserName="app", AccessKeyId=APP.access)
        client(store).update_access_key(UserName="app", AccessKeyId=SPARE.access, Status="Inactive")
        store.manage("DELETE", "users/ci").expect(204)
        store.s3().delete_bucket(Bucket="scratch")

    def check_revoked(self, store):
        for key in (APP, SPARE, CI):
            self.assertEqual(listing(store, key), "InvalidAccessKeyId")
        self.assertEqual(code_of(client(store).get_user, UserName="ci"), "NoSuchEntity")
        self.assertEqual(code_of(store.s3().head_bucket, Bucket="scratch"), "404")
        self.assertNotIn("s3cr3t", Path(store.folder, "log").read_text())


class OneNode(Provisioning):
    def setUp(self):
        self.store = Store(environment=VARIABLES)
        self.addCleanup(self.store.remove)
        self.addCleanup(self.store.check_log)

    def restart(self, environment):
        self.store.kill()
        self.store.environment = environment
        self.store.start()

    def test_nothing_is_deleted_and_nothing_comes_back(self):
        for path in ["settings", "audit"]:
            self.assertNotIn(b"s3cr3t", self.store.manage("GET", path).expect(200).body)
        self.restart({})
        self.check_created(self.store)
        self.revoke(self.store)
        self.restart(VARIABLES)
        self.check_revoked(self.store)

    def test_a_changed_secret_replaces_the_old_one(self):
        def declare(secret):
            keys = [Key(key.access, f"{secret}-{key.access}") for key in (APP, SPARE, CI)]
            entries = f"app={keys[0].token},app={keys[1].token},ci={keys[2].token}"
            self.restart(VARIABLES | {"COFFER_PROVISION_KEYS": entries})
            return keys

        def working(*keys):
            return [listing(self.store, key) is None for key in keys]

        created = new_key(client(self.store, key=APP), "app")
        self.store.coffer("key", "disable", SPARE.access)
        self.store.coffer("key", "delete", CI.access, "--yes")
        app, spare, ci = declare("s3cr3t-2")
        self.assertEqual(working(app, APP, created, spare, SPARE, ci, CI), [True] + [False] * 6)

        # An unchanged declaration must not override a secret that was set by hand.
        self.store.coffer("key", "delete", APP.access, "--yes")
        by_hand = {"user": "app", "accessKey": APP.access, "secretKey": APP.secret}
        self.store.manage("POST", "access-keys", by_hand).expect(201)
        for _ in range(2):
            declare("s3cr3t-2")
            self.assertIn("another secret", self.store.new_log())
            self.assertEqual(working(APP, app), [True, False])
        self.assertIn(b"key app-key: ", self.store.manage("GET", "alerts").expect(200).body)
        self.store.new_log()
        self.assertEqual(working(declare("s3cr3t-3")[0], APP), [True, False])
        self.assertNotIn(b"key app-key: ", self.store.manage("GET", "alerts").expect(200).body)

    def test_a_key_whose_id_was_changed_is_named_until_it_ends(self):
        def named():
            alerts = self.store.manage("GET", "alerts").expect(200).body.decode()
            return [key for key in (APP, SPARE, CI, by_hand) if f"key {key.access}: " in alerts]

        by_hand = self.store.key(user="app")
        self.declare("app", f"app={NEW.token},app={SPARE.token}")
        self.assertEqual(named(), [APP])
        self.store.coffer("key", "disable", APP.access)
        self.assertEqual(named(), [])
        self.store.new_log()

    def test_an_older_backup_does_not_bring_revoked_keys_back(self):
        store, (drive,) = self.store, self.store.drives
        backups, store_key = f"{store.folder}/backups", f"{store.folder}/store.key"
        store.coffer("backup", "create", backups)
        keys = [Key(f"{name}-key", f"s3cr3t-{name}") for name in ["kept", "gone", "off", "left"]]
        entries = [f"app={key.token}" for key in (APP, SPARE, *keys[:3])] + [f"late={keys[3].token}"]
        users = "app,late=readonly"
        self.restart({"COFFER_PROVISION_USERS": users, "COFFER_PROVISION_KEYS": ",".join(entries)})
        store.coffer("key", "delete", "gone-key", "--yes")
        store.coffer("key", "disable", "off-key")
        store.coffer("user", "disable", "late")
        store.coffer("backup", "create", backups)
        store.stop()
        shutil.copy(f"{drive}/store.key", store_key)
        shutil.rmtree(drive)
        Path(drive).mkdir(0o700)
        store.coffer("restore", backups, drive, "--store-key-file", store_key, "--number", "1")
        store.start()
        store.new_log()
        self.assertEqual([listing(store, key) for key in keys], [None] + ["InvalidAccessKeyId"] * 3)

    def test_files_add_a_key_but_change_no_existing_user(self):
        self.store.user("anna", "readonly")
        self.store.s3().create_bucket(Bucket="earlier")
        keys = Path(self.store.folder, "keys")
        keys.touch(0o600)
        keys.write_text(f"anna={NEW.token}\r\n\n")
        self.store.configure("""
            [provision]
            buckets = ["earlier"]
            users = ["anna=readonly", "anna=readwrite"]
            keys_file = "keys"
        """)
        self.restart({})
        self.assertIsNone(listing(self.store, NEW))
        put = client(self.store, "s3", NEW).put_object
        self.assertEqual(code_of(put, Bucket="earlier", Key="a"), "AccessDenied")
        keys.unlink()
        self.store.coffer("health")

    def test_a_namesake_with_more_rights_gets_no_key(self):
        self.store.user("boss", "administrator")
        self.restart(
            {
                "COFFER_PROVISION_USERS": "boss=read:logs",
                "COFFER_PROVISION_KEYS": f"boss={NEW.token}",
            }
        )
        self.assertIn("that are not declared", self.store.new_log())
        self.assertEqual(listing(self.store, NEW), "InvalidAccessKeyId")

    def declare(self, users, keys=""):
        self.restart({"COFFER_PROVISION_USERS": users, "COFFER_PROVISION_KEYS": keys})
        return self.store.new_log()

    def grants(self, user):
        grants = self.store.manage("GET", f"users/{user}").expect(200).json()["grants"]
        return [f"{'write' if g['write'] else 'read'}:{g['bucket']}/{g['prefix']}" for g in grants]

    def test_a_rejected_grant_is_created_once_it_is_corrected(self):
        self.store.user("boss", "administrator")
        others = "new=read:logs,edited=read:photos/*,boss=read:"
        log = self.declare(f"new=write:photos/,{others}", f"boss={NEW.token}")
        self.assertEqual(log.count("is ignored"), 3)
        self.assertEqual(self.grants("new"), ["read:logs/"])
        self.assertEqual(listing(self.store, NEW), "InvalidAccessKeyId")
        self.store.coffer("user", "grant", "edited", "--read", "scratch")
        self.declare("new=write:photos/a,new=read:logs,edited=read:photos")
        self.assertEqual(self.grants("new"), ["read:logs/", "write:photos/a/"])
        self.assertEqual(self.grants("edited"), ["read:scratch/"])
        self.declare("new=write:photos")
        self.assertEqual(self.grants("new"), ["read:logs/", "write:photos/a/"])

    def test_what_an_earlier_release_made_of_a_rejected_grant_is_withdrawn_once(self):
        # This is how earlier releases read the entries below.
        self.declare("old=write:photos,old=read:photos,only=write:photos")
        self.store.coffer("user", "grant", "old", "--read", "logs")
        entries = "old=write:photos/,old=read:photos,only=write:photos/"
        self.declare(entries)
        self.assertEqual(self.grants("old"), ["read:logs/", "read:photos/"])
        self.assertEqual(self.grants("only"), [])
        self.store.coffer("user", "grant", "old", "--write", "photos")
        self.declare(entries + "a")
        self.assertEqual(self.grants("old"), ["read:logs/", "write:photos/"])
        self.assertEqual(self.grants("only"), ["write:photos/a/"])

    def test_conflicts_are_logged_and_retried(self):
        keys = f"app={CI.access}:other-s3cr3t,app={ROOT.access}:other-s3cr3t,late={NEW.token}"
        variables = {"COFFER_PROVISION_USERS": "app,late=missing", "COFFER_PROVISION_KEYS": keys}
        self.restart(variables)
        log = self.store.new_log()
        for item in ["user/late", *(f"key/{key.access}" for key in (CI, ROOT, NEW))]:
            self.assertIn(f"cannot provision {item}: ", log)
        self.assertNotIn("s3cr3t", log)
        self.assertEqual([listing(self.store, key) for key in (CI, ROOT)], [None, None])
        self.restart(
            {
                "COFFER_PROVISION_USERS": "late=readonly",
                "COFFER_PROVISION_KEYS": f"late={NEW.token}",
            }
        )
        self.assertIsNone(listing(self.store, NEW))

    def test_invalid_entries_are_rejected_without_their_secret(self):
        for name, value, message in [
            ("BUCKETS", "No_Bucket", "provision.buckets"),
            ("USERS", f"app={APP.token}", "each entry is USER"),
            ("USERS", "app=read:photos/*,ci", "wildcards are not supported"),
            ("USERS", "ci,app=write:photos/", "entry 2: the grant for app is ignored"),
            ("USERS", "ci,app=write:photos,logs", "entry 3: it grants nothing"),
            ("USERS", "app=readonly,ci,diagnostics", "entry 3: it grants nothing"),
            ("USERS", "app=write:,ci", "bucket name is missing"),
            ("USERS", "app=write:/s3cr3t,ci", "bucket name is missing"),
            ("USERS", "app=write:photos//s3cr3t,ci", "starts with /"),
            ("USERS", "app=write:photos/a//b,ci", "has //"),
            ("USERS", "app=write:photos/${s3cr3t},ci", "variable that was not replaced"),
            ("KEYS", APP.token, "expected USER="),
            ("KEYS", f"nobody={APP.token}", "not in provision.users"),
            ("KEYS", f"app={APP.token},ci={APP.token}", "used twice"),
            ("KEYS", "app=app-key:minioadmin", "well-known"),
            ("KEYS", "app=app-key:s3cr3t", "8 to 128"),
            ("KEYS_FILE", "absent", "absent"),
        ]:
            variables = VARIABLES | {f"COFFER_PROVISION_{name}": value}
            output = run([COFFER, "config", "check"], self.store.folder, variables, code=3)
            self.assertIn(message, output)
            self.assertNotIn("s3cr3t", output)


class ThreeNodes(Provisioning):
    def test_a_later_leader_creates_only_what_is_new(self):
        with Cluster(3, environment=VARIABLES, start=False) as cluster:
            for node in cluster.nodes:
                node.launch()
            for node in cluster.nodes:
                node.wait_ready()
                self.check_created(node)
            cluster.wait_healthy()
            follower = cluster.followers()[0]
            follower.ask("GET", "/minio/health/cluster?maintenance=true", key=None).expect(200)
            self.revoke(follower)
            renewed = Key(NEW.access, "s3cr3t-renewed")
            for key in (NEW, renewed):
                for node in cluster.nodes:
                    node.kill()
                    keys = f"{VARIABLES['COFFER_PROVISION_KEYS']},app={key.token}"
                    node.environment["COFFER_PROVISION_KEYS"] = keys
                cluster.start()
                for node in cluster.nodes:
                    self.assertIsNone(listing(node, key))
                    self.check_revoked(node)
            self.assertEqual(listing(follower, NEW), "SignatureDoesNotMatch")
            created = new_key(client(follower, key=renewed), "app")
            follower.coffer("key", "disable", renewed.access)
            self.assertEqual(listing(follower, created), "InvalidAccessKeyId")


if __name__ == "__main__":
    unittest.main()
