"""Access keys with a given ID and secret."""

import time
import unittest
from pathlib import Path
from urllib.parse import urlsplit

from fixture import ROOT, TENANT, IamCase, Key, Request, client
from store import Wire

SECRET = "a-secret-from-elsewhere"


class Case(IamCase):
    def create(self, status, access_key, secret=SECRET, by=ROOT):
        request = {"accessKey": access_key, "secretKey": secret}
        response = self.store.manage("POST", "access-keys", request, by).expect(status)
        self.assertNotIn(SECRET.encode(), response.body)


class GivenKeys(Case):
    def test_the_key_works_and_its_secret_is_not_printed(self):
        self.store.user("app", "readonly")
        Path(self.store.folder, "secret").write_text(f"\ufeff{SECRET}\r\n", encoding="utf-8")
        command = ("key", "create", "--user", "app", "--access-key", "app")
        self.store.coffer(*command, code=2)
        output = self.store.coffer(*command, "--secret-file", "secret", warnings=True)
        self.assertEqual(output, "Created access key app.\n")
        client(self.store, "s3", Key("app", SECRET)).list_buckets()

    def test_sessions_of_a_deleted_key_stay_revoked(self):
        self.create(201, "again")
        issued = client(self.store, "sts", Key("again", SECRET)).get_session_token()["Credentials"]
        session = Key(issued["AccessKeyId"], issued["SecretAccessKey"])
        request = Request("GET", "/", headers={"x-amz-security-token": issued["SessionToken"]})
        self.store.signed(request, session).expect(200)
        self.store.manage("DELETE", "access-keys/again").expect(204)
        time.sleep(1)  # Sessions are dated to the second.
        self.create(201, "again")
        self.store.signed(request, session).expect(400, 403)

    def test_rejections(self):
        for caller in (TENANT, self.store.user("plain", "readwrite")):
            self.create(403, "mine", by=caller)
            self.create(403, ROOT.access, by=caller)
        for malformed in ("ab", "a/b", "a?b", "minioadmin", "CT" + "A" * 26, None):
            self.create(400, malformed)
        for secret in ("short", "password", None):
            self.create(400, "mine", secret)
        for variable in ("${APP_SECRET:?}", "$(APP_SECRET)", "$APP_SECRET", "{{app.secret}}"):
            self.create(400, "mine", variable)
        self.create(201, "random", "${x7_Qp(2$Lm")
        self.create(201, "mine", by=self.store.user("boss", "administrator"))
        for taken in ("mine", ROOT.access, TENANT.access, "Plain"):
            self.create(409, taken)


class AfterRotation(Case):
    def test_a_configured_secret_that_returns_revives_no_token_or_link(self):
        def work():
            bearer = Request("GET", "/api/v1/me", headers={"Authorization": f"Bearer {token}"})
            responses = (
                Wire(self.store.management, bearer).answer(),
                self.store.ask("GET", urlsplit(link).path, key=None),
            )
            return [it.status == 200 for it in responses]

        self.s3.create_bucket(Bucket=self.name)
        self.s3.put_object(Bucket=self.name, Key="file", Body=b"x")
        token = self.store.coffer("token", "create", "--scope", "read").strip()
        terms = {"kind": "file", "key": "file"}
        share = self.store.manage("POST", f"buckets/{self.name}/shares", terms)
        link = share.expect(201).json()["url"]
        self.assertEqual(work(), [True, True])
        for secret in (SECRET, ROOT.secret):
            self.store.environment["COFFER_ROOT_SECRET_KEY"] = secret
            self.restart()
        self.assertEqual(work(), [False, False])

    def test_a_retired_root_key_stays_retired(self):
        boss = self.store.user("boss", "administrator")
        self.store.manage("POST", "root-key/rotate", {"overlapSeconds": 0}).expect(200, 201)
        self.create(409, ROOT.access, by=boss)


if __name__ == "__main__":
    unittest.main()
