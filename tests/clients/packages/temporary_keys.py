"""Roles and STS with botocore, and temporary keys everywhere that a key is accepted."""

import base64
import hashlib
import json
import shlex
import time
import unittest
from pathlib import Path

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from formats import Files, Oci
from sessions import Session, arn, assume, client, create_role, error_of, policy, trust, unique
from store import COFFER, ROOT, Case, Key, Request, run, until
from urllib3 import encode_multipart_formdata
from zig import Zig

OTHER = Key("OTHERACCOUNTSKEY", "secret-of-the-other-account")


class TemporaryKeys(Case):
    SETTINGS = f"""[[bootstrap_account]]
name = "other"
canonical_id = "{"b" * 64}"
access_key = "{OTHER.access}"
secret_key = "{OTHER.secret}"
"""

    def setUp(self):
        super().setUp()
        self.bucket = unique("bucket")
        self.path = f"/{self.bucket}/file"
        self.objects = f"arn:aws:s3:::{self.bucket}/*"
        self.store.signed(Request("PUT", f"/{self.bucket}")).expect(200)
        self.write(ROOT).expect(200)

    def read(self, key):
        return self.store.signed(Request("GET", self.path), key)

    def write(self, key):
        return self.store.signed(Request("PUT", self.path, b"text"), key)

    def user(self, *policies):
        name = unique("user")
        return name, self.store.user(name, *policies)

    def denied(self, role, key, **options):
        self.assertEqual(error_of(assume, self.store, role, key, **options), "AccessDenied")

    def test_headers_urls_and_forms(self):
        session = assume(self.store, create_role(self.store, "readwrite"))
        for version in ("s3v4", "s3"):
            s3 = client(self.store, "s3", session, signature_version=version)
            where = {"Bucket": self.bucket, "Key": "file"}
            s3.put_object(**where, Body=b"header")
            for method, body, expected in (("get", b"", b"header"), ("put", b"url", b"")):
                url = s3.generate_presigned_url(f"{method}_object", where)
                path = url.removeprefix(self.store.url)
                response = self.store.ask(method.upper(), path, body, key=None)
                self.assertEqual(response.expect(200).body, expected)
            self.assertEqual(s3.get_object(**where)["Body"].read(), b"url")
            fields = s3.generate_presigned_post(**where)["fields"]
            body, kind = encode_multipart_formdata(fields | {"file": ("name", b"form")})
            self.store.ask("POST", f"/{self.bucket}", body, {"Content-Type": kind}, None).expect(
                204
            )
            self.assertEqual(self.read(session).body, b"form")
        log = Path(self.store.folder, "log").read_text()
        self.assertFalse(session.secret in log or session.session_token in log)

    def test_signed_chunks(self):
        session = assume(self.store, create_role(self.store, "readwrite"))
        headers = {
            "X-Amz-Content-SHA256": "STREAMING-AWS4-HMAC-SHA256-PAYLOAD",
            "X-Amz-Decoded-Content-Length": "5",
            "Content-Encoding": "aws-chunked",
        }
        request = AWSRequest("PUT", self.store.url + self.path, headers)
        signer = SigV4Auth(Credentials(*session), "s3", "us-east-1")
        signer.add_auth(request)
        signature, body = request.headers["Authorization"][-64:], b""
        for chunk in (b"chunk", b""):
            scope = [request.context["timestamp"], signer.credential_scope(request), signature]
            hashes = [hashlib.sha256(data).hexdigest() for data in (b"", chunk)]
            text = "\n".join(["AWS4-HMAC-SHA256-PAYLOAD", *scope, *hashes])
            signature = signer.signature(text, request)
            body += f"{len(chunk):x};chunk-signature={signature}\r\n".encode() + chunk + b"\r\n"
        self.store.ask("PUT", self.path, body, dict(request.headers), None).expect(200)
        self.assertEqual(self.read(session).body, b"chunk")

    def test_who_may_assume_a_role(self):
        store = self.store
        (name, named), (_, administrator) = self.user(), self.user("administrator")
        by_name = trust(arn(store, f"user/{name}"))
        role = create_role(store, "readonly", trusts=by_name)
        self.read(named).expect(403)
        self.read(assume(store, role, named)).expect(200)
        limited = store.key(user=name, policy=policy("s3:*"))
        for key in (ROOT, administrator, OTHER, limited):
            self.denied(role, key)
        self.denied("missing", ROOT)
        store.manage("DELETE", f"users/{name}").expect(204)
        namesake = store.user(name)
        self.denied(role, namesake)
        store.manage("PUT", f"roles/{role}", {"trustPolicy": by_name}).expect(200)
        assume(store, role, namesake)

        # Only the sessions of a principal that is removed end, with those obtained through them.
        both = trust([arn(store, "root"), arn(store, f"user/{name}")])
        first = create_role(store, "readonly", trusts=both)
        second = create_role(store, "readonly", trusts=trust(arn(store, f"role/{first}")))
        sessions = [assume(store, first, key) for key in (administrator, namesake)]
        sessions.append(assume(store, second, sessions[1]))
        for trusts, statuses in (
            (both, [200, 200, 200]),
            (by_name, [403, 200, 200]),
            (trust(arn(store, "root")), [200, 403, 403]),
        ):
            store.manage("PUT", f"roles/{first}", {"trustPolicy": trusts}).expect(200)
            self.assertEqual([self.read(it).status for it in sessions], statuses)

        of_account = create_role(store)
        self.denied(of_account, namesake)
        self.read(assume(store, of_account, administrator)).expect(403)

        condition = {"StringEquals": {"sts:ExternalId": "agreed", "sts:RoleSessionName": "job"}}
        trusts = trust(arn(store, "root", OTHER), Condition=condition)
        shared = create_role(store, "readonly", trusts=trusts)
        self.denied(shared, OTHER)
        self.denied(shared, OTHER, ExternalId="agreed", RoleSessionName="another")
        self.read(assume(store, shared, OTHER, ExternalId="agreed")).expect(200)

    def test_a_session_policy_only_narrows(self):
        store, role = self.store, create_role(self.store, "readonly")
        wide = assume(store, role, Policy=policy("*"))
        self.read(wide).expect(200)
        self.write(wide).expect(403)
        narrow = assume(store, role, Policy=policy("s3:ListBucket"))
        self.read(narrow).expect(403)
        self.read(narrow._replace(session_token=wide.session_token)).expect(400)
        self.assertIn(b"session token", self.read(Key(*wide[:2])).expect(403).body)
        self.read(wide._replace(secret=narrow.secret)).expect(403)
        store.coffer("policy", "attach", "readwrite", "--role", role)
        self.write(wide).expect(200)

    def test_roles_in_bucket_policies(self):
        store, role = self.store, create_role(self.store)
        session, second = assume(store, role), assume(store, role, RoleSessionName="second")
        identity = client(store, "sts", session).get_caller_identity()
        self.assertEqual(
            identity["Arn"], f"arn:aws:sts::{identity['Account']}:assumed-role/{role}/job"
        )
        role_arn = arn(store, f"role/{role}")
        keys = {"aws:PrincipalArn": role_arn, "aws:PrincipalType": "AssumedRole"}
        condition = {
            "StringEquals": keys | {"aws:userid": identity["UserId"]},
            "Null": {"aws:TokenIssueTime": "false", "aws:username": "true"},
        }
        for principal, more, statuses in (
            (arn(store, "root"), {}, [403, 403]),
            (role_arn, {}, [200, 200]),
            (role_arn, {"Condition": condition}, [200, 403]),
            (identity["Arn"], {}, [200, 403]),
        ):
            text = policy("s3:GetObject", self.objects, Principal={"AWS": principal}, **more)
            store.signed(Request("PUT", f"/{self.bucket}?policy", text.encode())).expect(204)
            self.assertEqual([self.read(key).status for key in (session, second)], statuses)
        store.manage("DELETE", f"roles/{role}").expect(204)
        again = store.manage("POST", "roles", {"name": role, "trustPolicy": trust("*")})
        self.assertIn(self.bucket, again.expect(400).json()["detail"])

    def test_a_session_ends_with_what_it_came_from(self):
        store = self.store
        last = create_role(store, "readonly")
        for command in (
            "user disable {user}",
            "key delete {key} --yes",
            "role revoke-sessions {role}",
            "role delete {role} --yes",
        ):
            (name, key), role = self.user("administrator"), create_role(store, "administrator")
            session = assume(store, role, key)
            both = (session, assume(store, last, session))
            self.assertEqual([self.read(it).status for it in both], [200, 200])
            store.coffer(*command.format(user=name, key=key.access, role=role).split())
            self.assertEqual([self.read(it).status for it in both], [403, 403], command)
        store.coffer("role", "create", role, "--trust-account", "--policy", "administrator")
        self.read(session).expect(403)

    def test_get_session_token(self):
        store, (name, _) = self.store, self.user("readwrite")
        key = store.key(user=name, policy=policy("s3:GetObject"))
        session = Session.of(client(store, "sts", key).get_session_token())
        self.read(session).expect(200)
        self.write(session).expect(403)
        sts = client(store, "sts", session)
        self.assertEqual(sts.get_caller_identity()["Arn"], arn(store, f"user/{name}"))
        self.assertEqual(error_of(sts.get_session_token), "AccessDenied")
        brief = store.key(user=name, ends=int(time.time() + 5) * 1000)
        session = Session.of(client(store, "sts", brief).get_session_token())
        until("it has expired with its key", lambda: b"ExpiredToken" in self.read(session).body)

    def test_nothing_outlives_a_session(self):
        store, role = self.store, create_role(self.store, "administrator")
        session = assume(store, role, DurationSeconds=900)
        own = Session.of(client(store, "sts", self.user()[1]).get_session_token())
        for key in (session, own):
            store.manage("POST", "access-keys", {}, key).expect(403)
            iam = client(store, "iam", key)
            self.assertEqual(error_of(iam.create_user, UserName="lasting"), "AccessDenied")
        request = {"role": role, "sessionName": "again"}
        for _ in range(4):
            new = store.manage("POST", "role-sessions", request, session).expect(201).json()
            self.assertLessEqual(new["expiresAt"] / 1000, time.time() + 900)
            session = Session(new["accessKey"], new["secretKey"], new["sessionToken"])
        store.manage("POST", "role-sessions", request, session).expect(409)

    def test_bad_input(self):
        store, role = self.store, create_role(self.store, "readonly")
        for options in (
            {"DurationSeconds": 899},
            {"DurationSeconds": 3601},
            {"RoleSessionName": "a/b"},
            {"RoleArn": role},
            {"Policy": policy("*") + " " * 2048},
        ):
            self.assertEqual(error_of(assume, store, role, **options), "ValidationError", options)
        for text in ("{", "", trust("*")):
            self.assertEqual(error_of(assume, store, role, Policy=text), "MalformedPolicyDocument")
        self.assertTrue(error_of(assume, store, role, PolicyArns=[{"arn": arn(store, "policy/a")}]))
        for text, reason in (
            (trust("*", Resource="*"), "Resource"),
            (policy("sts:AssumeRole", None), "Principal"),
            (policy("sts:AssumeRole", None, NotPrincipal="*"), "NotPrincipal"),
            (trust("*", Action="sts:AssumeRoleWithWebIdentity"), "Federated"),
            (trust("*", Action="sts:AssumeRoleWithSAML"), "not supported"),
            (trust(arn(store, "user/nobody")), "does not exist"),
            ("[" * 4000, "line 1"),
        ):
            response = store.manage("PUT", f"roles/{role}", {"trustPolicy": text})
            self.assertIn(reason, response.expect(400).json()["detail"])
        session = assume(store, role)
        for token in ("x", session.session_token[:-2], session.session_token + "A" * 9000):
            self.assertIn(b"InvalidToken", self.read(session._replace(session_token=token)).body)

    def test_registries(self):
        store, role = self.store, create_role(self.store, "readwrite")
        session, files, zig, images = assume(store, role), Files(store), Zig(store), Oci(store)
        files.publish("tool", "1.0.0", key=session).expect(201)
        download = Request("GET", files.download("tool", "1.0.0"))
        store.signed(download, session).expect(200)
        store.send(download, Key(*session[:2])).expect(401)

        # A role does not own what its account does, but it can be made an owner.
        zig.published("team/tool", "1.0.0")
        zig.publish("team/tool", "2.0.0", key=session).expect(403)
        store.registry("owner", "add", zig.name, "team/tool", f"role:{role}")
        url = zig.publish("team/tool", "2.0.0", key=session).expect(201).json()["tarball_url"]

        images.published("tool", "1.0.0")
        basic = base64.b64encode(f"job:{session.token}".encode()).decode()
        issued = store.ask("GET", "/v2/token", headers={"Authorization": f"Basic {basic}"})
        bearer = {"Authorization": f"Bearer {issued.expect(200).json()['token']}"}
        for status in (200, 401):
            zig.fetch(url).expect(status)
            store.ask("GET", images.index("tool"), headers=bearer).expect(status)
            store.coffer("role", "revoke-sessions", role)

    def test_command_line(self):
        store, (name, key), role = self.store, self.user(), unique("role")
        store.coffer("policy", "create", role, "--write", self.bucket)
        self.assertIn("--trust-user", store.coffer("role", "create", role, code=2))
        store.coffer("role", "create", role, "--trust-user", name, "--policy", role)
        self.assertIn("detach", store.coffer("policy", "delete", role, "--yes", code=1))
        store.coffer("role", "set", role, "--max-session", "2h", "--description", "nightly")
        self.assertIn("nightly", store.coffer("role", "list"))
        self.assertIn(f"user/{name}", store.coffer("role", "show", role))
        for denied in (role, "missing"):
            self.assertIn("trust policy", store.coffer("role", "assume", denied, code=1))
        flags = ["--duration", "2h", "--read", self.bucket]
        words = shlex.split(store.coffer("role", "assume", role, *flags, key=key))
        variables = dict(word.split("=", 1) for word in words if "=" in word)
        store.kill()
        store.start()
        command = [COFFER, "object", "download", self.path[1:], "-"]
        self.assertEqual(run(command, store.folder, variables), "text")
        command = [COFFER, "object", "upload", "coffer.toml", self.bucket]
        self.assertIn("denied", run(command, store.folder, variables, code=1).lower())
        entries = map(json.loads, store.coffer("audit", "list", "--json").splitlines())
        issued = json.dumps([entry for entry in entries if entry["action"] == "sts:AssumeRole"])
        self.assertIn(variables["AWS_ACCESS_KEY_ID"], issued)


if __name__ == "__main__":
    unittest.main()
