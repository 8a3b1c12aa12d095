"""Writes what a later version must go on enforcing: keys, locks, roles and the rules of packages.

Each rule gets a request that it rejects, and one that it allows. `write` runs before the restart,
for the indexes, and after it, for the log.
"""

import hashlib
import json
import urllib.parse

import archives
import declarative
import zig
from sample_store import content, policy, reading
from sessions import arn, trust
from store import Request

SETTINGS = "[s3]\nallow_insecure_customer_keys = true\n"
# So far ahead that no test depends on its date.
UNTIL = "2200-01-01T00:00:00.000Z"
BYPASS = {"x-amz-bypass-governance-retention": "true"}


def code(name):
    return {"elements": {"Code": [name]}}


def customer_key(text):
    key = hashlib.sha256(text.encode()).digest()
    return {
        "x-amz-server-side-encryption-customer-algorithm": "AES256",
        "x-amz-server-side-encryption-customer-key": archives.b64(key),
        "x-amz-server-side-encryption-customer-key-md5": archives.b64(hashlib.md5(key).digest()),
    }


def write_keys(store, phase):
    path, key = f"/plain/{phase}/customer", customer_key(phase)
    data = content(path, 600)
    store.call("PUT", path, data, key)
    store.expect(path, send=key, sha256=archives.sha256(data))
    store.expect(path, status=400, **code("InvalidRequest"))
    store.expect(path, status=403, send=customer_key("another"), **code("AccessDenied"))

    path, name = f"/plain/{phase}/disabled", f"disabled-{phase}"
    store.coffer("kms", "create", name)
    named = {"x-amz-server-side-encryption": "aws:kms"}
    store.call("PUT", path, data, named | {"x-amz-server-side-encryption-aws-kms-key-id": name})
    store.coffer("kms", "disable", name, "--yes")
    store.expect(path, status=400, **code("KMS.DisabledException"))
    store.expect_write(Request("POST", f"/api/v1/kms/keys/{name}/enable"), 200, "management")
    store.expect_write(Request("GET", path), 200, sha256=archives.sha256(data))

    # The bucket's default.
    managed = {"x-amz-server-side-encryption": "AES256"}
    store.expect_write(Request("PUT", f"/configured/{phase}/new", b"new"), 200, headers=managed)


def write_locks(store, phase):
    bucket = f"/locks-{phase}"
    store.call("PUT", bucket, b"", {"x-amz-bucket-object-lock-enabled": "true"})

    def locked(name, **lock):
        headers = {f"x-amz-object-lock-{it.replace('_', '-')}": lock[it] for it in lock}
        response = store.call("PUT", f"{bucket}/{name}", b"locked", headers)
        path = f"{bucket}/{name}?versionId={response.headers['x-amz-version-id']}"
        store.expect(path, sha256=archives.sha256(b"locked"), headers=headers)
        store.expect_write(Request("DELETE", path), 403, **code("AccessDenied"))
        return path

    path = locked("compliance", mode="COMPLIANCE", retain_until_date=UNTIL)
    store.expect_write(Request("DELETE", path, b"", BYPASS), 403, **code("AccessDenied"))
    shorter = "<Mode>COMPLIANCE</Mode><RetainUntilDate>2199-01-01T00:00:00Z</RetainUntilDate>"
    shorter = f"<Retention>{shorter}</Retention>".encode()
    store.expect_write(Request("PUT", f"{path}&retention=", shorter, BYPASS), 403)

    path = locked("governance", mode="GOVERNANCE", retain_until_date=UNTIL)
    store.expect_write(Request("DELETE", path, b"", BYPASS), 204)

    path = locked("held", legal_hold="ON")
    store.expect_write(Request("DELETE", path, b"", BYPASS), 403, **code("AccessDenied"))
    release = b"<LegalHold><Status>OFF</Status></LegalHold>"
    store.expect_write(Request("PUT", f"{path}&legal-hold=", release), 200)
    store.expect_write(Request("DELETE", path), 204)

    rule = "<DefaultRetention><Mode>GOVERNANCE</Mode><Years>7</Years></DefaultRetention>"
    rule = f"<ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule>{rule}</Rule>"
    rule = f"<ObjectLockConfiguration>{rule}</ObjectLockConfiguration>"
    store.call("PUT", f"{bucket}?object-lock=", rule.encode())
    store.expect(f"{bucket}?object-lock=", elements={"Mode": ["GOVERNANCE"], "Years": ["7"]})
    store.expect_write(Request("PUT", f"{bucket}/new", b"new"), 200)
    retained = {"x-amz-object-lock-mode": "GOVERNANCE"}
    store.expect_write(Request("GET", f"{bucket}/new"), 200, headers=retained)


def write_role(store, phase):
    name = f"reports-{phase}"
    trusted, other = (store.user(f"{it}-{phase}")._asdict() for it in ("trusted", "other"))
    allowed = policy(reading("Allow", f"plain/{phase}/small"))
    store.manage("POST", "policies", {"name": name, "text": allowed}).expect(201)
    condition = {"StringEquals": {"sts:ExternalId": "agreed"}}
    trusts = trust(arn(store, f"user/trusted-{phase}"), Condition=condition)
    role = {"name": name, "trustPolicy": trusts, "policies": [name]}
    store.manage("POST", "roles", role).expect(201)
    store.expect(f"/api/v1/roles/{name}", "management", json={"name": name, "policies": [name]})

    def form(external_id):
        fields = {"Action": "AssumeRole", "Version": "2011-06-15", "RoleSessionName": "job"}
        fields |= {"RoleArn": arn(store, f"role/{name}"), "ExternalId": external_id}
        return urllib.parse.urlencode(fields)

    store.expect(f"/plain/{phase}/small", key=trusted, assume=form("agreed"))
    store.expect(f"/plain/{phase}/large", status=403, key=trusted, assume=form("agreed"))
    store.expect(f"/plain/{phase}/small", status=403, key=trusted)
    for key, external_id in [(trusted, "guessed"), (other, "agreed")]:
        store.expect("/", "sts", 403, key=key, assume=form(external_id), **code("AccessDenied"))


def write_zig(store, phase):
    repository = zig.Zig(store, "--signatures", "trusted", name=f"zig-{phase}")
    trusted, package = zig.SigningKey(1), "team/greet"
    store.registry("trust", "add", repository.name, trusted.fingerprint)

    def upload(version, signer, **contents):
        data = zig.archive(package, version, **contents)
        return data, repository.upload(package, version, data, signer and signer.sign(data))

    data, request = upload("1.0.0", trusted)
    release = store.send(request).expect(201).json()
    path = repository.download(package, "1.0.0")
    store.expect(path, "registry", sha256=archives.sha256(data))
    store.expect(f"{path}.sig", "registry", sha256=archives.sha256(trusted.sign(data)))
    listed = {name: release[name] for name in ("tag_name", "zig_hash", "signed")}
    store.expect(repository.index(package), "registry", json=[listed])
    for status, (_, request) in [
        (409, upload("1.0.0", trusted, readme="changed")),
        (422, upload("1.1.0", None)),
        (422, upload("1.1.0", zig.SigningKey(2))),
        (201, upload("1.1.0", trusted)),
    ]:
        store.expect_write(request, status, "registry")
    return repository.name


def write_declarative(store, phase):
    # A route that the default schema lacks shows that the stored schema is in effect.
    schema = json.loads(store.registry("schema", "default"))
    own = declarative.route("GET", "/phase", declarative.respond({"phase": phase}))
    schema["api"]["routes"].append(own)
    repository = declarative.Repository(store, schema, f"declarative-{phase}")
    base, data = f"{repository.base}/v1/acme/greet", content(phase, 300)
    repository.publish("acme/greet/1.0.0/any", data).expect(201)
    repository.tag("acme/greet/1.0.0/any", "stable").expect(200, 201)
    store.expect(f"{repository.base}/phase", "registry", json={"phase": phase})
    store.expect(f"{base}/1.0.0/any/blob", "registry", sha256=archives.sha256(data))
    for path in ("versions", "tags", "1.0.0/any/meta"):
        returned = store.ask("GET", f"{base}/{path}").expect(200).json()
        store.expect(f"{base}/{path}", "registry", json=returned)
    reader = repository.key_for(["ReadPackage"])._asdict()
    store.expect(f"{base}/1.0.0/any/blob", "registry", key=reader)
    replacement, new = (Request("PUT", f"{base}/{it}.0.0/any/blob", b"new") for it in (1, 2))
    store.expect_write(replacement, 409, "registry")
    store.expect_write(new, 403, "registry", key=reader)
    store.expect_write(new, 201, "registry")
    return repository.name


def write(store, phase):
    write_keys(store, phase)
    write_locks(store, phase)
    write_role(store, phase)
    store.expected["repositories"] += [write_zig(store, phase), write_declarative(store, phase)]
    store.expected["repositorySettings"] = {
        name: json.loads(store.registry("show", name, "--json"))["settings"]
        for name in store.expected["repositories"]
    }
