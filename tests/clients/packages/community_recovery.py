"""Damaged community objects and statistics, and imports that cannot finish."""

import glob
import json
import unittest

from formats import Files
from repositories import bypass
from store import BUCKET, USAGE, Case
from zig import SigningKey, Zig

SIGNER = SigningKey()


def damage(store, prefixes):
    """Flips a bit in each object below these prefixes, and returns their intact bytes by key."""
    s3 = store.s3()
    keys = [key for prefix in prefixes for key in store.objects(prefix)]
    intact = {key: s3.get_object(Bucket=BUCKET, Key=key)["Body"].read() for key in keys}
    store.stop()
    for path in glob.glob(f"{store.drives[0]}/seg/*"):
        with open(path, "r+b") as file:
            segment = file.read(1 << 20)
            for data in intact.values():
                if data in segment:
                    file.seek(segment.rindex(data))
                    file.write(bytes([data[0] ^ 1]))
    store.start()
    return intact


class Recovery(Case):
    def setUp(self):
        super().setUp()
        self.store.announced += ["damaged", "checksum", "could not be read"]

    def test_packages_outlive_their_community_objects(self):
        zig, dev = Zig(self.store), self.store.user("dev", "readwrite")
        for name in ("dev/lib", "dev/old"):
            zig.release(name, "1.0.0", key=dev, signer=SIGNER)
        zig.api("PUT", f"keys/{SIGNER.fingerprint}", {}).expect(200, 201)
        zig.api("PUT", "aliases/lib", {"full_name": "dev/lib"}).expect(200, 201)
        zig.api("POST", "comments/dev/lib", {"content": "works"}).expect(201)
        zig.api("PUT", "packages/dev/lib/star").expect(200)
        self.store.registry("feature", zig.name, "dev/lib")
        prefixes = [f"{zig.name}/.coffer/{name}/" for name in ("community", "discovery")]
        intact = damage(self.store, prefixes)
        self.assertEqual(len(intact), 8)

        release = zig.release("dev/lib", "1.1.0", key=dev, signer=SIGNER)
        self.assertFalse(release["signature"]["trusted"])
        self.assertEqual(zig.versions("dev/lib"), ["1.0.0", "1.1.0"])
        page = f"{zig.base}/packages/dev/lib"
        self.assertIn(b"Unknown key", self.store.ask("GET", page).expect(200).body)
        self.store.registry("package", zig.name, "dev/lib")
        zig.api("DELETE", "packages/dev/old").expect(200)

        # Lists and permissions must not treat them as empty.
        self.store.ask("GET", f"{page}?tab=comments").expect(500)
        self.assertIn("namespaces/dev", zig.complaint(zig.try_release("dev/new", "1.0.0", key=dev)))
        report = self.store.registry("verify", zig.name, code=3)
        s3 = self.store.s3()
        self.addCleanup(bypass(self.store))
        for key, data in intact.items():
            self.assertIn(key.removeprefix(f"{zig.name}/"), report)
            if "/comments/" in key:
                s3.put_object(Bucket=BUCKET, Key=key, Body=data)
            else:
                s3.delete_object(Bucket=BUCKET, Key=key)
        zig.verify()
        zig.release("dev/new", "1.0.0", key=dev)
        self.assertIn(b"works", zig.api("GET", "comments/dev/lib").body)

    def test_verify_reaches_the_last_of_many_objects(self):
        zig = Zig(self.store)
        for number in range(101):
            zig.api("PUT", f"aliases/a{number}", {"full_name": f"a/p{number}"}).expect(200, 201)
        zig.api("PUT", f"keys/{SIGNER.fingerprint}", {}).expect(200, 201)
        damage(self.store, [f"{zig.name}/.coffer/community/trusted-keys"])
        self.assertIn("trusted-keys", self.store.registry("verify", zig.name, code=3))

    def test_unreadable_statistics_stop_neither_exports_nor_reads(self):
        zig = Zig(self.store)
        zig.release("team/lib", "1.0.0")
        zig.read("team/lib", "1.0.0").expect(200)
        self.store.stop()
        self.store.start()
        keys = damage(self.store, [zig.name + USAGE])
        output = self.store.registry("export", zig.name, "rescued.tar", warnings=True)
        self.assertEqual(output.count("are not exported"), 2)
        self.store.registry("import", "rescued", "rescued.tar")
        self.store.registry("verify", "rescued")

        self.addCleanup(bypass(self.store))
        for key in keys:
            self.store.s3().put_object(Bucket=BUCKET, Key=key, Body=b'{"layout":2,"counts":0}')
        self.assertEqual(zig.versions("team/lib"), ["1.0.0"])
        self.assertIn("team/lib", self.store.registry("search", "--repository", zig.name))

    def test_an_import_writes_nothing_to_a_locked_bucket(self):
        s3 = self.store.s3()
        s3.create_bucket(Bucket="locked", ObjectLockEnabledForBucket=True)
        self.store.registry("export", Files(self.store).name, "files.tar")
        error = self.store.registry("import", "copy", "files.tar", "--bucket", "locked", code=1)
        self.assertIn("object lock", error)
        self.assertNotIn("Versions", s3.list_object_versions(Bucket="locked"))

    def test_the_advice_after_a_failed_import_keeps_the_settings(self):
        self.store.registry("export", Zig(self.store, "--signatures", "trusted").name, "zig.tar")
        command = ("import", "signed", "zig.tar", "--json")
        error = self.store.registry(*command, key=self.store.user("writer", "readwrite"), code=1)
        self.assertIn("was not created", error)
        self.assertIn("coffer bucket empty packages --prefix signed/", error)
        self.store.coffer("bucket", "empty", BUCKET, "--prefix", "signed/", "--yes")
        repository = json.loads(self.store.registry(*command))["repository"]
        self.assertEqual(repository["settings"]["signatures"], "trusted")


if __name__ == "__main__":
    unittest.main()
