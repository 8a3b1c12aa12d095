"""A promoted site is the server that its users had: jobs, credentials, links, imports, classes."""

import os
import sys
import time
import unittest
from pathlib import Path
from urllib.parse import urlsplit

from sites import ROOT, SETTINGS, Key, Pair, Request, delivery, migration, read, wait

sys.path.append(str(Path(__file__).resolve().parent.parent / "tiers"))

from tier_fixture import CLASS, REMOTE_KEY, SHORT_DAY, TierCase, await_tier

APP, OLD, NEW, LATE = (Key(it, f"the-secret-of-{it}") for it in ("app", "old", "new", "late"))


def works(site, key):
    return not isinstance(migration.outcome(site.s3(key).list_buckets), str)


def account(name, letter, key):
    return f"""[[bootstrap_account]]
        name = "{name}"
        canonical_id = "{letter * 64}"
        access_key = "{key.access}"
        secret_key = "{key.secret}"
    """


def restart(site, *accounts, **environment):
    site.kill()
    site.node.configure(SETTINGS + "".join(accounts))
    site.node.environment |= environment
    site.start()


def promote(site):
    site.coffer("site", "promote", "--yes")


def share(site, **terms):
    """The ID and the path of a new link to `data/file`."""
    terms |= {"kind": "file", "key": "file"}
    made = site.manage("POST", "buckets/data/shares", terms).expect(201).json()
    return made["share"]["id"], urlsplit(made["url"]).path


def opens(site, link):
    return site.node.ask("GET", link[1], key=None).status == 200


class Work(Pair):
    def test_a_job_outlasts_its_first_save(self):
        self.create()
        source = migration.Store()
        self.addCleanup(source.remove)
        source.s3().create_bucket(Bucket="data")
        migration.put_many(source.s3(), "data", list("abcdefgh"), 128 << 10)
        migration.add_target(self.a.node, "source", source.url)
        self.pair()
        promote(self.b)
        began = time.monotonic()
        self.b.coffer("import", "s3", "source", "--bandwidth", "128KiB")
        self.assertGreater(time.monotonic() - began, 5, "the import was too short to tell")
        self.assertEqual(self.b.s3().list_objects_v2(Bucket="data")["KeyCount"], 8)

    def test_the_configuration_takes_effect_and_revives_nothing(self):
        self.create()
        a, b = self.a, self.b
        declared = {
            "COFFER_PROVISION_BUCKETS": "scratch",
            "COFFER_PROVISION_USERS": "app=readwrite",
            "COFFER_PROVISION_KEYS": f"app={APP.token}",
        }
        restart(a, account("tenant", "b", OLD), **declared)
        self.pair()
        b.cluster.announce("former primary may have revoked it")
        accounts = [account("tenant", "b", OLD), account("later", "c", LATE)]
        restart(b, *accounts, **declared | {"COFFER_PROVISION_BUCKETS": "scratch,more"})
        a.coffer("user", "delete", "app", "--yes")
        a.s3().delete_bucket(Bucket="scratch")
        restart(a, account("tenant", "b", NEW))
        promote(b)

        def check():
            buckets = [it["Name"] for it in b.s3().list_buckets()["Buckets"]]
            self.assertEqual(buckets, ["more"])
            b.manage("GET", "users/app").expect(404)
            self.assertEqual([key for key in (APP, OLD, NEW, LATE) if works(b, key)], [NEW, LATE])

        wait("the bucket is provisioned", lambda: b.manage("GET", "buckets/more").status == 200)
        check()
        restart(b, *accounts)
        check()
        fresh = Key(OLD.access, "a-secret-that-no-site-has-had")
        restart(b, account("tenant", "b", fresh))
        self.assertEqual([key for key in (OLD, NEW, fresh) if works(b, key)], [fresh])

    def test_a_root_key_that_the_primary_has_retired_stays_retired(self):
        self.create()
        a, b = self.a, self.b
        self.pair()
        a.coffer("root-key", "rotate", "--overlap", "0s", "--yes")
        promote(b)
        b.cluster.announce("root key")
        b.restart_with(ROOT)
        self.assertEqual([works(b, ROOT), works(b, b.root)], [False, True])

    def test_links_and_tokens_survive_a_switch_and_end_with_their_key(self):
        def accepts(site, token):
            request = Request("GET", "/api/v1/me", headers={"Authorization": f"Bearer {token}"})
            return site.node.signed(request, None, port=site.node.management).status == 200

        self.create()
        a, b = self.a, self.b
        # With a deleted bucket at one site only, the sites give `data` different ids.
        a.s3().create_bucket(Bucket="earlier")
        a.s3().delete_bucket(Bucket="earlier")
        a.s3().create_bucket(Bucket="data")
        a.s3().put_object(Bucket="data", Key="file", Body=b"x")
        token = a.coffer("token", "create", "--scope", "read").strip()
        lasting, counted, revoked = share(a), share(a, maxDownloads=2), share(a)
        time.sleep(1)  # Links and tokens are dated to the second.
        self.pair()
        self.assertEqual([opens(a, counted), opens(b, counted)], [True, False])
        b.manage("DELETE", f"shares/{revoked[0]}").expect(403, 409, 503)
        a.manage("DELETE", f"shares/{revoked[0]}").expect(204)
        promote(b)
        opened = [opens(b, it) for it in (lasting, revoked, counted, counted)]
        self.assertEqual((opened, accepts(b, token)), ([True, False, True, False], True))

        # The standby replaces its root key, and then goes back to it.
        b.sync()
        a.restart_with(NEW)
        wait("the root key ends", lambda: not works(b, ROOT))
        b.sync()
        a.restart_with(ROOT)
        promote(a)
        self.assertEqual([opens(a, lasting), accepts(a, token)], [False, False])


class WithMinio(Pair, TierCase):
    def test_a_finished_move_stays_finished(self):
        self.create()
        a, b = self.a, self.b
        self.minio.s3.put_object(Bucket=self.remote, Key="deleted", Body=b"old")
        for site in a, b:
            restart(site, COFFER_S3_COMPATIBILITY="minio")
        migration.add_target(a.node, "old", self.minio.url, key=REMOTE_KEY)
        a.coffer("import", "minio", "old", "--finish", "--yes")
        self.pair()
        a.s3().delete_object(Bucket=self.remote, Key="deleted")
        promote(b)
        # Under another address, only the bucket tells that the move has ended.
        Path(b.node.folder, "secret").write_text(REMOTE_KEY.secret)
        other = ["--url", self.relay().url, "--access-key", REMOTE_KEY.access]
        b.coffer("target", "create", "other", *other, "--secret-file", "secret")
        for command in ["minio", "old", "--finish", "--yes"], ["s3", "other"]:
            self.assertIn("finished", b.coffer("import", *command, code=None))
        self.assertEqual(read(b.s3(), self.remote, "deleted"), "NoSuchKey")

    def test_the_standby_follows_transitions(self):
        def classes(site):
            listed = site.s3().list_objects_v2(Bucket="data")["Contents"]
            return [it["StorageClass"] for it in listed]

        def move(key, to):
            rule = ["--prefix", key, "--transition", f"{to}=0", "--yes"]
            a.coffer("bucket", "lifecycle", "add", "data", *rule)

        self.create(second_root=ROOT, **SHORT_DAY)
        a, b, body = self.a, self.b, os.urandom(200_000)
        s3, hook = self.connect(a.node), delivery.Hook(self, a.node)
        for key in "cold", "label", "unsent":
            s3.put_object(Bucket="data", Key=key, Body=body)
        delivery.notify(s3, "data", hook.rule())
        self.pair()
        for site, folder in (a, "first"), (b, "second"):
            where = ["--target", "cold", "--bucket", f"{self.remote}/{folder}"]
            site.coffer("tier", "create", CLASS, *where)
        move("cold", CLASS)
        move("label", "STANDARD_IA")
        sent = [CLASS, "STANDARD_IA", "STANDARD"]
        wait("the rules apply", lambda: classes(a) == sent)
        a.sync()
        self.assertEqual(classes(b), sent)
        await_tier(b.node, versions=1)
        delivery.settled(a.node, "data", "notifications")
        self.assertEqual(hook.names(), {})

        # The comparison after a failover takes back a transition that only the former primary has.
        with self.split():
            move("unsent", CLASS)
            await_tier(a.node, versions=2)
        self.rejoin()
        self.assertEqual([classes(a), classes(b)], [sent, sent])
        await_tier(a.node, versions=1)
        for site in a, b:
            self.assertTrue(all(read(site.s3(), "data", it) == body for it in ("cold", "unsent")))


if __name__ == "__main__":
    unittest.main()
