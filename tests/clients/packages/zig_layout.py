"""The objects of a Zig repository and the references between them. Stores depend on these paths
and fields: changing one needs a migration."""

import json
import unittest

from archives import sha256
from store import BUCKET, Case
from zig import SigningKey, Zig

PACKAGE = "team/lib"
DETAILS = {
    "title": "First",
    "notes": "Works",
    "prerelease": True,
    "license": "MIT",
    "homepage": "https://example.com/",
    "topics": ["net"],
    "category": "web",
}


class Layout(Case):
    def test_records_refer_to_users_packages_and_files(self):
        zig, key, signer = Zig(self.store), self.store.user("dev", "readwrite"), SigningKey()
        user = zig.api("GET", "auth/me", key=key).json()["user_id"]
        release = zig.release(PACKAGE, "v1.0.0", key=key, signer=signer, prefix="", **DETAILS)
        zig.fetch(release["tarball_url"]).expect(200)
        zig.api("PUT", "aliases/lib", {"full_name": PACKAGE}, key).expect(200)
        zig.api("POST", f"comments/{PACKAGE}", {"content": "hello"}, key).expect(201)
        zig.api("PUT", f"packages/{PACKAGE}/star", key=key).expect(200)
        self.store.stop()  # Writes the statistics.
        self.store.start()
        s3 = self.store.s3()

        def read(path):
            return s3.get_object(Bucket=BUCKET, Key=f"{zig.name}/{path}")["Body"].read()

        def record(path):
            return json.loads(read(f".coffer/{path}"))

        def community(path):
            return record(f"community/{path}")["data"]

        package = record(f"packages/{PACKAGE}")
        (version,) = package["versions"]
        details = DETAILS | {"tag": "v1.0.0", "zig_hash": release["zig_hash"]}
        self.assertEqual({name: version["details"][name] for name in details}, details)
        self.assertEqual(version["details"]["signer"]["public_key"], signer.public.hex())
        files = ["download/1.0.0.tar.gz", "original/1.0.0.tar.gz", "original/1.0.0.tar.gz.sig"]
        paths = [f"packages/{PACKAGE}/{file}" for file in files]
        self.assertEqual(
            {file["path"]: file["sha256"] for file in version["files"]},
            {path: sha256(read(path)) for path in paths},
        )
        for members in (package["owners"], community("namespaces/team")):
            self.assertEqual(members, [{"name": "dev", "user": user}])
        self.assertEqual([package["creator"], community(f"package-counts/{user}")], [user, 1])
        self.assertEqual([package["stars"], community(f"stars/{PACKAGE}")], [1, [user]])
        (comment,) = community(f"comments/{PACKAGE}")["comments"]
        self.assertEqual([comment["author_id"], comment["text"]], [user, "hello"])
        (alias,) = community("aliases/lib")["changes"]
        self.assertEqual([alias["package"], alias["by"]], [PACKAGE, "dev"])
        self.assertEqual(community(f"package-aliases/{PACKAGE}"), ["lib"])
        self.assertEqual(record(f"names/{PACKAGE}")["latest"], "1.0.0")
        (day,) = record(f"usage/packages/{PACKAGE}")["counts"]["days"].values()
        self.assertEqual(day["versions"], {"1.0.0": 1})


if __name__ == "__main__":
    unittest.main()
