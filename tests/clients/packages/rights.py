"""The matrix of repositories: every caller tries every operation of every format, in a private and
in a public repository, and through S3. A refusal must also have changed nothing.

The endpoints of the management API are in `tests/tests/matrix/`.
"""

import itertools
import json
import unittest

from archives import as_json, b64, digest
from formats import FORMATS, JSON, Oci
from store import BUCKET, ROOT, Case, Key, Request

OTHER = Key("OTHERACCOUNTSKEY", "secret-of-the-other-account")
READ, PUBLISH, DELETE = "ReadPackage", "PublishPackage", "DeletePackage"
# What is asked of a repository as a whole: whoever may do anything in it may ask.
ENTER = "any"
# The package for which one caller has a token, and one whose name only begins like it.
OWN, FOREIGN = "tool", "toolbox"
VERSIONS = (f"1.{number}.0" for number in itertools.count(1))


def files(repository, package, version):
    yield "list packages", ENTER, Request("GET", f"{repository.base}/")
    yield "list files", READ, Request("GET", f"{repository.base}/{package}/{version}")
    yield "latest", READ, Request("GET", repository.download(package, "latest"))
    yield "delete file", DELETE, Request("DELETE", repository.download(package, version))
    version = next(VERSIONS)
    repository.published(package, version)
    yield "delete version", DELETE, Request("DELETE", f"{repository.base}/{package}/{version}")


def cargo(repository, package, version):
    crate = f"{repository.base}/api/v1/crates/{package}"
    yield "config", ENTER, Request("GET", f"{repository.base}/index/config.json")
    yield "search", ENTER, Request("GET", f"{repository.base}/api/v1/crates?q=tool")
    yield "yank", PUBLISH, Request("DELETE", f"{crate}/{version}/yank")
    yield "unyank", PUBLISH, Request("PUT", f"{crate}/{version}/unyank")
    yield "owners", READ, Request("GET", f"{crate}/owners")
    everybody = as_json({"users": ["readwrite", "publisher", "deleter", "one-package"]})
    yield "add owners", PUBLISH, Request("PUT", f"{crate}/owners", everybody, JSON)


def npm(repository, package, version):
    path, tags = repository.index(package), f"{repository.base}/-/package/{package}/dist-tags"
    document = lambda: repository.store.ask("GET", f"{path}?write=true").expect(200).json()
    yield "search", ENTER, Request("GET", f"{repository.base}/-/v1/search?text=tool")
    yield "version", READ, Request("GET", f"{path}/{version}")
    yield "tags", READ, Request("GET", tags)
    yield "set tag", PUBLISH, Request("PUT", f"{tags}/stable", as_json(version), JSON)
    repository.store.ask("PUT", f"{tags}/old", as_json(version), JSON).expect(200, 201)
    yield "remove tag", PUBLISH, Request("DELETE", f"{tags}/old")
    edited = document()
    edited["versions"][version]["deprecated"] = "it is old"
    yield "deprecate", PUBLISH, Request("PUT", path, as_json(edited), JSON)
    edited = document()
    del edited["versions"][version]
    edited["dist-tags"] = {"latest": "1.0.0"}
    yield (
        "unpublish",
        DELETE,
        Request("PUT", f"{path}/-rev/{edited['_rev']}", as_json(edited), JSON),
    )
    yield "unpublish all", DELETE, Request("DELETE", f"{path}/-rev/{document()['_rev']}")
    if not repository.versions(package):
        repository.store.registry("restore", repository.name, package, "1.0.0")


def pypi(repository, package, version):
    yield "list projects", ENTER, Request("GET", f"{repository.base}/simple/")
    yield "page as HTML", READ, Request("GET", repository.index(package))
    yield "metadata", READ, Request("GET", f"{repository.download(package, version)}.metadata")


def oci(repository, package, version):
    blob, uploads = version.encode(), f"{repository.base}/{package}/blobs/uploads/"
    path, manifest = repository.blob(package, digest(blob)), repository.read(package, version).body
    repository.store.send(repository.blob_upload(package, blob)).expect(201)
    yield "blob", READ, Request("GET", path)
    yield "referrers", READ, Request("GET", f"{repository.base}/{package}/referrers/{digest(blob)}")
    yield "delete blob", DELETE, Request("DELETE", path)
    yield "push blob", PUBLISH, repository.blob_upload(package, blob + b"new")
    yield "begin upload", PUBLISH, Request("POST", uploads)
    yield "chunk", PUBLISH, repository.chunk(repository.begin(package), 0, blob)
    yield "upload's state", PUBLISH, Request("GET", repository.begin(package))
    yield "complete upload", PUBLISH, repository.completion(repository.begin(package), digest(b""))
    yield "cancel upload", PUBLISH, Request("DELETE", repository.begin(package))
    yield "delete tag", DELETE, Request("DELETE", repository.download(package, version))
    yield (
        "delete manifest",
        DELETE,
        Request("DELETE", repository.download(package, digest(manifest))),
    )


def operations(repository, package):
    """Name, needed action and a request that succeeds for those who have it, one by one."""
    version, new = next(VERSIONS), next(VERSIONS)
    repository.published(package, version)
    yield "index", READ, Request("GET", repository.index(package), headers=repository.ACCEPT)
    for method in ["GET", "HEAD"]:
        yield f"{method} artifact", READ, Request(method, repository.download(package, version))
    yield (
        "publish",
        PUBLISH,
        repository.upload(package, new, repository.artifact(package, new, b"x")),
    )
    yield from globals()[repository.FORMAT](repository, package, version)


def through_s3(key):
    """Name, whether it only reads, and the request."""
    path, source = f"/{BUCKET}/{key}", {"x-amz-copy-source": f"{BUCKET}/{key}"}
    several = f"<Delete><Object><Key>{key}</Key></Object></Delete>".encode()
    checked = {"Content-MD5": b64(bytes.fromhex(digest(several, "md5")[4:]))}
    yield "GetObject", True, Request("GET", path)
    yield "ListObjects", True, Request("GET", f"/{BUCKET}?list-type=2")
    yield "PutObject", False, Request("PUT", path, b"other bytes")
    yield "PutObject beside it", False, Request("PUT", f"{path}.new", b"other bytes")
    yield "CopyObject", False, Request("PUT", f"{path}.copy", headers=source)
    yield "CreateMultipartUpload", False, Request("POST", f"{path}?uploads=")
    yield "DeleteObject", False, Request("DELETE", path)
    yield "DeleteObject by version", False, Request("DELETE", f"{path}?versionId=null")
    yield "DeleteObjects", False, Request("POST", f"/{BUCKET}?delete=", several, checked)


class Matrix(Case):
    SETTINGS = f"""[[bootstrap_account]]
        name = "other"
        canonical_id = "{"b" * 64}"
        access_key = "{OTHER.access}"
        secret_key = "{OTHER.secret}"
    """

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        store, everything = cls.store, {READ, PUBLISH, DELETE}
        for name, action in [("publisher", PUBLISH), ("deleter", DELETE)]:
            actions = [f"coffer:{READ}", f"coffer:{action}"]
            allowed = {"Effect": "Allow", "Action": actions, "Resource": "arn:aws:coffer:::*"}
            policy = {"name": name, "text": json.dumps({"Statement": allowed})}
            store.manage("POST", "policies", policy).expect(201)
        store.user("one-package", "readwrite")
        # Key, and what it may do; `None` for those whom the store does not know.
        cls.callers = {
            "anonymous": (None, None),
            "wrong key": (ROOT._replace(secret="not-the-secret-of-this-key"), None),
            "without policy": (store.user("without-policy"), set()),
            "other account": (OTHER, set()),
            "readonly": (store.user("readonly", "readonly"), {READ}),
            "publisher": (store.user("publisher", "publisher"), {READ, PUBLISH}),
            "deleter": (store.user("deleter", "deleter"), {READ, DELETE}),
            "readwrite": (store.user("readwrite", "readwrite"), everything),
            "root": (ROOT, everything),
        }

    def token(self, repository):
        line = self.store.registry("token", repository.name, OWN, "--user", "one-package")
        return Key(*line.strip().split(":", 1))

    def send(self, repository, request, key):
        """As clients do it: for images, with the token that the store gives for the key."""
        if not isinstance(repository, Oci):
            return self.store.send(request, key)
        basic = {"Authorization": f"Basic {b64(key.token.encode())}"} if key else {}
        scopes = [
            f"scope=repository:{repository.name}/{x}:pull,push,delete" for x in [OWN, FOREIGN]
        ]
        given = self.store.ask("GET", f"/v2/token?{'&'.join(scopes)}", headers=basic, key=None)
        if given.status != 200:
            return given
        bearer = {"Authorization": f"Bearer {given.json()['token']}"}
        return self.store.send(request._replace(headers={**request.headers, **bearer}))

    def cells(self, repository, is_public):
        """For each cell its name, the statuses that are right, and the answer."""
        rows = [(name, key, may, OWN) for name, (key, may) in self.callers.items()]
        token = self.token(repository)
        rows.append(("one package", token, {READ, PUBLISH}, OWN))
        rows.append(("another package", token, {ENTER}, FOREIGN))
        for caller, key, may, package in rows:
            for name, needs, request in operations(repository, package):
                is_open = is_public and needs in (READ, ENTER) and caller != "wrong key"
                allowed = is_open or bool(may) and needs in {*may, ENTER}
                right = range(200, 300) if allowed else [401] if may is None else [403]
                before = None if allowed or needs in (READ, ENTER) else repository.objects()
                answer = self.send(repository, request, key)
                if before is not None and repository.objects() != before:
                    right = ["a refusal that changes nothing"]
                if answer.status >= 400 and request.method != "HEAD":
                    repository.complaint(answer)
                yield f"{name} as {caller}", right, answer
        before = repository.objects()
        for caller, key, _, _ in rows[:-1]:
            for name, reads, request in through_s3(repository.key(OWN, "1.0.0")):
                allowed = reads and caller in ("readonly", "readwrite", "root")
                answer = self.store.signed(request, key)
                # DeleteObjects refuses key by key, with 200.
                if b"<Code>AccessDenied</Code>" in answer.body:
                    answer = answer._replace(status=403)
                yield f"{name} as {caller}", [200 if allowed else 403], answer
        self.assertEqual(repository.objects(), before)

    def test_everybody_may_do_what_their_policies_say_and_nothing_else(self):
        count, wrong = 0, []
        for kind, is_public in itertools.product(FORMATS, [False, True]):
            repository = kind(self.store, "--public", str(is_public).lower())
            for package in [OWN, FOREIGN]:
                repository.published(package, "1.0.0")
            for name, right, answer in self.cells(repository, is_public):
                count += 1
                if answer.status not in right:
                    wrong.append(
                        f"{kind.FORMAT}, public {is_public}, {name}: {answer}, not {right}"
                    )
        print(f"matrix: {count} cases of repositories, {len(wrong)} wrong", flush=True)
        self.assertFalse(wrong, "\n" + "\n".join(wrong))
        self.assertGreaterEqual(count, 2000)

    def test_lists_name_only_what_may_be_read(self):
        lists = {"files": "/", "cargo": "/api/v1/crates?q=tool", "pypi": "/simple/"}
        lists["npm"] = "/-/v1/search?text=tool"
        for kind in FORMATS:
            repository = kind(self.store)
            for package in [OWN, FOREIGN]:
                repository.published(package, "1.0.0")
            token, search = self.token(repository), f"packages?repository={repository.name}"
            for key, sees in [(ROOT, True), (token, False)]:
                answers = [self.store.manage("GET", search, key=key)]
                if kind.FORMAT in lists:
                    answers.append(
                        self.store.ask("GET", repository.base + lists[kind.FORMAT], key=key)
                    )
                for answer in answers:
                    self.assertIn(OWN.encode(), answer.expect(200).body)
                    self.assertEqual(FOREIGN.encode() in answer.body, sees, answer)

    def test_a_mount_needs_the_right_to_read_its_source(self):
        repository, blob = Oci(self.store), b"a secret layer"
        repository.published(OWN, "1.0.0")
        self.store.send(repository.blob_upload(FOREIGN, blob)).expect(201)
        mount = f"{repository.base}/{OWN}/blobs/uploads/?mount={digest(blob)}"
        source, token = f"&from={repository.name}/{FOREIGN}", self.token(repository)
        for path in [mount, mount + source]:
            self.store.ask("POST", path, key=token).expect(202)
        self.store.ask("GET", repository.blob(OWN, digest(blob))).expect(404)
        self.store.ask("POST", mount + source).expect(201)

    def test_a_token_for_images_ends_with_its_key(self):
        repository, key = Oci(self.store), self.store.key(user="readwrite")
        repository.published(OWN, "1.0.0")
        scope = f"/v2/token?scope=repository:{repository.name}/{OWN}:pull"
        token = self.store.ask("GET", scope, key=key).expect(200).json()["token"]
        pull = Request("GET", repository.index(OWN), headers={"Authorization": f"Bearer {token}"})
        self.store.send(pull).expect(200)
        self.store.manage("DELETE", f"access-keys/{key.access}").expect(204)
        self.store.send(pull).expect(401)

    def test_the_name_of_a_deleted_repository_stays_with_its_account(self):
        def create(key):
            new = {"name": "gone", "format": "files", "bucket": key.access.lower()}
            return self.store.manage("POST", "repositories", new, key)

        def delete(key):
            self.store.manage("DELETE", "repositories/gone", key=key).expect(204)

        def reserve(account, key=ROOT):
            return self.store.manage("PUT", "repositories/gone/reservation", {"account": account}, key)

        for _ in ["new", "again"]:
            create(ROOT).expect(201)
            reserve("other").expect(409)
            delete(ROOT)
            self.assertIn(b"reserved for another account", create(OTHER).expect(409).body)
        reserve("other", OTHER).expect(403)
        reserve("nobody").expect(404)
        self.store.registry("reserve", "gone", "other")
        create(OTHER).expect(201)
        delete(OTHER)
        create(ROOT).expect(409)


if __name__ == "__main__":
    unittest.main()
