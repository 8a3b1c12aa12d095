"""`coffer import minio-iam` keeps access keys, and nobody gains a permission."""

import json
import unittest
import zipfile
from pathlib import Path

from fixture import ROOT, TENANT, IamCase, Request, policy
from minio_export import SECRET, Export, allow, deny, document, key

ENDPOINT = "iam-import/minio"
ALL = allow("s3:*", "*")
READ, LIST, WRITE = "GET /photos/cat", "GET /photos", "PUT /photos/new"
READ_VERSION, LIST_VERSIONS = "GET /photos/cat?versionId=null", "GET /photos?versions="
DELETE, DELETE_VERSION = "DELETE /photos/old", "DELETE /photos/old?versionId=null"


class MinioImport(IamCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.s3.create_bucket(Bucket="photos")
        cls.s3.put_object(Bucket="photos", Key="cat")

    def command(self, data, *flags, code=0):
        Path(self.store.folder, "iam.zip").write_bytes(data)
        arguments = ("import", "minio-iam", "iam.zip", *flags)
        output = self.store.coffer(*arguments, code=code, warnings=True)
        self.assertNotIn(SECRET, output)
        return output

    def load(self, export, **options):
        """Imports, and returns the notes as lines."""
        report = self.store.manage("POST", ENDPOINT, export.request(**options)).expect(200).json()
        return "\n".join("{kind} {entry}: {message}".format(**note) for note in report["notes"])

    def check(self, name, allowed=(), denied=()):
        for line in (*allowed, *denied):
            status = self.store.signed(Request(*line.split(), b"", {}), key(name)).status
            self.assertIn(status, (200, 204) if line in allowed else (403,), f"{name}: {line}")

    def test_keys_keep_working_and_a_second_run_changes_nothing(self):
        export = Export().user("bob", allow("s3:GetObject", "*"), policy="readonly")
        export.user("a+b@c.com").group("dev ops", ["a+b@c.com"], ALL)
        self.assertIn("Would create users: 2", self.command(export.zip(), "--dry-run"))
        self.check("bob", denied=[READ])
        output = self.command(export.zip())
        self.assertIn("policy/readonly: imported as minio-readonly", output)
        self.assertIn("group/dev ops: imported as dev-ops", output)
        self.restart()
        self.check("bob", [READ], [LIST, WRITE])
        self.check("a+b@c.com", [LIST, WRITE])
        zipped_again = export.zip(zipfile.ZIP_STORED, "copy\\iam-assets\\", "utf-16")
        report, _ = json.JSONDecoder().raw_decode(self.command(zipped_again, "--json"))
        self.assertEqual((report["created"], report["unchanged"]), ([], 7))
        audit = self.store.coffer("audit", "list", "--json")
        self.assertEqual(audit.count("user/bob key/bob"), 1)
        self.assertNotIn(SECRET, audit)

        self.store.coffer("key", "disable", "a+b@c.com")
        self.store.coffer("key", "delete", "bob", "--yes")
        output = self.command(export.zip(), code=1)
        self.assertRegex(output, r"Error +key/a\+b@c.com")
        self.assertRegex(output, r"Error +key/bob.*it was deleted here")
        self.store.coffer("user", "delete", "a+b@c.com", "--yes")
        # A run that skips them must not forget that they were deleted.
        self.command(export.zip(), "--skip", "bob", "--skip", "a+b@c.com")
        self.assertEqual(self.command(export.zip(), code=1).count("it was deleted here"), 2)
        self.check("bob", denied=[READ])
        self.assertIn("--yes", self.command(export.zip(), "--follow", code=None))
        self.command(export.zip(), "--follow", "--yes")
        self.check("bob", [READ])

    def test_a_later_export_is_followed_only_if_asked(self):
        export = Export().user("stays", ALL).service_account("leaked", "stays")
        export.user("leaver", ALL).user("paused", ALL).user("rotated", ALL).user("narrowed", ALL)
        self.command(export.zip())
        own = self.store.user("own", "readwrite")
        for kind in "users", "policies", "user_mappings":
            del export.files[kind]["leaver"]
        del export.files["svcaccts"]["leaked"]
        self.assertRegex(self.command(export.zip()), "(?s)key/leaked.*user/leaver")
        export.user("paused", ALL, status="disabled").user("narrowed", allow("s3:GetObject", "*"))
        export.files["users"]["rotated"]["secretKey"] = "another secret"
        self.assertIn("--follow", self.command(export.zip(), code=1))
        self.assertIn("--yes", self.command(export.zip(), "--follow", code=None))
        changed = ["leaked", "leaver", "paused", "rotated", "narrowed"]
        for name in changed:
            self.check(name, [LIST])

        self.command(export.zip(), "--follow", "--yes")
        self.restart()
        for name in changed:
            self.check(name, denied=[LIST])
        for working in key("stays"), key("rotated")._replace(secret="another secret"), own:
            self.store.signed(Request(*LIST.split()), working).expect(200)
        self.assertIn("user/leaver", self.store.coffer("audit", "list", "--json", "--limit", "5"))
        self.command(Export().user("own", ALL).zip(), "--follow", "--yes", code=1)

    def test_disabled_users_and_groups(self):
        export = Export().user("off", ALL, status="disabled").service_account("of-off", "off")
        export.user("member", ALL).group("closed", ["member"], status="disabled")
        self.assertIn("warning user/member: disabled", self.load(export))
        for name in ("off", "of-off", "member"):
            self.check(name, denied=[READ])
        self.store.coffer("user", "enable", "off")
        self.check("of-off", [READ])

    def test_service_accounts(self):
        export = Export().user("owner", allow("s3:GetObject s3:ListBucket", "*"))
        add = export.service_account
        add("inherits", "owner", expiration="2999-01-01T00:00:00Z", name="ci")
        add("blank", "owner", sessionPolicy={"Version": "", "Statement": None})
        add("narrow", "owner", allow("s3:GetObject s3:PutObject", "*"))
        add("emptied", "owner", allow("admin:ServiceStop"))
        add("empty", "owner", sessionPolicy=document())
        add("inactive", "owner", status="off")
        add("expired", "owner", expiration="2020-01-01T00:00:00Z")
        add("external", "owner", claims={"ldapUser": "uid=owner"})
        self.assertIn("will not work here: 2", self.command(export.zip(), code=1))
        self.command(export.zip(), "--skip", "external", "--dry-run")
        self.check("inherits", [READ, LIST], [WRITE])
        self.check("blank", [READ, LIST], [WRITE])
        self.check("narrow", [READ], [LIST, WRITE])
        for name in ("emptied", "empty", "inactive", "expired", "external"):
            self.check(name, denied=[READ])
        shown = json.loads(self.store.coffer("key", "show", "inherits", "--json"))
        self.assertEqual((shown["about"], shown["ends"]), ("ci", 32472144000000))

    def test_the_root_user_has_to_be_named(self):
        data = Export().service_account("current", "boss").service_account("former", "old").zip()
        self.assertIn("user/old: owns", self.command(data, "--root-user", "boss", code=1))
        self.command(data, "--root-user", "boss", "--skip", "old")
        self.check("current", [LIST, WRITE])
        self.check("former", denied=[READ])
        self.store.manage("GET", "users", key=key("current")).expect(200)
        self.store.manage("GET", "settings", key=key("current")).expect(403)

    def test_policies_decide_as_in_minio(self):
        not_one = {"NumericNotEquals": {"s3:max-keys": [1]}}
        not_private = {"ForAllValues:StringNotEquals": {"s3:prefix": ["private"]}}
        cases = [
            ([allow("s3:ListBucket", "photos/*", Sid="a b")], [LIST, LIST_VERSIONS], [READ]),
            ([ALL, deny("s3:ListBucket", "photos/*")], [READ], [LIST, LIST_VERSIONS]),
            ([allow("s3:*", NotResource=["arn:aws:s3:::photos/*"])], [], [LIST]),
            ([allow("s3:*", "*os")], ["PUT /photos/os"], [LIST]),
            ([ALL, deny("s3:GetObject", "*")], [LIST], [READ, READ_VERSION]),
            ([ALL, deny("s3:GetObjectVersion", "*")], [LIST], [READ, READ_VERSION]),
            ([ALL, deny("s3:DeleteObject", "*")], [READ], [DELETE, DELETE_VERSION]),
            ([ALL, deny("s3:DeleteObjectVersion", "*")], [DELETE], [DELETE_VERSION]),
            ([allow("s3:DeleteObjectVersion", "*")], [], [DELETE_VERSION]),
            ([allow("", "*", NotAction=["s3:GetObject"])], [LIST], [READ, READ_VERSION]),
            ([allow("s3:ListBucket", "*", Condition=not_one)], [], [LIST]),
            ([allow("s3:ListBucket", "*", Condition=not_private)], [f"{LIST}?prefix=a"], [LIST]),
        ]
        export = Export()
        for number, (statements, _, _) in enumerate(cases):
            export.user(f"case-{number}", *statements)
        self.load(export)
        for number, (_, allowed, denied) in enumerate(cases):
            self.check(f"case-{number}", allowed, denied)

    def test_variables_and_admin_actions(self):
        by_claim = "photos/sso/${jwt:preferred_username}"
        export = Export().user("home", allow("s3:PutObject", "photos/${aws:userid}", by_claim))
        export.files["policies"]["sso"] = document(allow("s3:PutObject", by_claim))
        export.user("operator", allow("admin:*"), allow("kms:*"), deny("admin:ListGroups"))
        export.user("star", allow("*", Resource="*"))
        notes = self.load(export)
        self.assertIn("policy/sso: jwt:preferred_username becomes aws:username", notes)
        self.assertIn("leftOut policy/operator: kms:*", notes)
        self.check("home", ["PUT /photos/home"], ["PUT /photos/sso/home"])
        self.check("operator", denied=[READ])
        self.store.manage("GET", "users", key=key("operator")).expect(200)
        self.store.manage("GET", "groups", key=key("operator")).expect(403)
        self.store.manage("GET", "settings", key=key("star")).expect(403)

    def test_what_is_left_out_is_reported(self):
        export = Export().user("a:b", ALL).service_account("of-odd", "a:b")
        export.user("dangling", policy="administrator")
        export.files["stsuser_mappings"] = {"uid=eve": {"policy": "a:b"}}
        notes = self.load(export)
        for entry in ("user/a:b", "key/of-odd", "user/dangling", "mapping/uid=eve"):
            self.assertIn(f"leftOut {entry}: ", notes)
        self.check("dangling", denied=[READ])

    def test_one_error_prevents_everything(self):
        self.store.user("resident")
        self.iam.create_policy(PolicyName="taken", PolicyDocument=policy())
        before = self.store.manage("GET", "iam-export").json()
        by_group = {"StringEquals": {"jwt:groups": ["guests"]}}
        for export, options in (
            (Export().user("bad", ALL, deny("s3:*", "*", Condition=by_group)), {}),
            (Export().user("bad", ALL, deny("s3:*", "${jwt:email}")), {}),
            (Export().service_account("bad", "fine", deny("admin:ServiceStop")), {}),
            (Export().service_account(ROOT.access, "fine"), {}),
            (Export().user(TENANT.access), {}),
            (Export().user("resident"), {}),
            (Export().user("Fine"), {}),
            (Export().user("taken", allow("s3:GetObject", "*")), {}),
            (Export(), {"skip": ["typo"]}),
        ):
            export.user("fine", ALL)
            self.assertRegex(self.load(export, dryRun=True, **options), "^error ")
            self.store.manage("POST", ENDPOINT, export.request(**options)).expect(409)
        self.assertEqual(self.store.manage("GET", "iam-export").json(), before)

    def test_each_part_needs_its_permission(self):
        request = Export().user("new", ALL).group("team", ["new"], ALL).request()
        caller = self.store.user(self.name, "administrator")
        creating = ("CreatePolicy", "CreateGroup", "CreateAccessKey")
        for action in (*creating, "AttachUserPolicy", "AttachGroupPolicy", "AddUserToGroup"):
            denial = policy(f"iam:{action}", "Deny", "arn:aws:iam::*:*/*")
            self.iam.put_user_policy(UserName=self.name, PolicyName="p", PolicyDocument=denial)
            self.store.manage("POST", ENDPOINT, request, caller).expect(403)
        self.store.manage("POST", ENDPOINT, request, TENANT).expect(403)

    def test_damaged_and_huge_files(self):
        export = Export().user("never", ALL)
        for data, message in (
            (b"", "not a zip file"),
            (export.zip()[:-30], "damaged"),
            (export.zip(zipfile.ZIP_STORED).replace(b"never", b"nover"), "damaged"),
            (export.zip(groups=None), "has no groups.json"),
            (export.zip(**{"copy/users": "{}"}), "more than one users.json"),
            (export.zip(users="{"), "users.json has invalid JSON"),
            (export.zip(users=json.dumps({"never": SECRET})), "users.json has a missing"),
            (export.zip(users=" " * (17 << 20)), "more than 16 MiB"),
            (bytes(3 << 20), "larger than 2 MiB"),
        ):
            self.assertIn(message, self.command(data, code=None))
        self.check("never", denied=[READ])


if __name__ == "__main__":
    unittest.main()
