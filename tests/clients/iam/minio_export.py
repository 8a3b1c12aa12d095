"""Builds zip files like those of `mc admin cluster iam export`."""

import base64
import io
import json
import zipfile

from fixture import Key

SECRET = "the secret from minio"
FILES = ("policies", "users", "groups", "svcaccts", "user_mappings", "group_mappings")


def key(name):
    return Key(name, SECRET)


def allow(actions, *resources, **more):
    arns = {"Resource": [f"arn:aws:s3:::{name}" for name in resources]} if resources else {}
    return {"Effect": "Allow", "Action": actions.split(), **arns, **more}


def deny(actions, *resources, **more):
    return allow(actions, *resources, **more) | {"Effect": "Deny"}


def document(*statements):
    return {"Version": "2012-10-17", "Statement": statements}


class Export:
    def __init__(self):
        self.files = {name: {} for name in FILES}

    def user(self, name, *statements, status="enabled", policy=None):
        self.files["users"][name] = {"secretKey": SECRET, "status": status}
        return self.attach("user", name, policy or name, statements)

    def group(self, name, members, *statements, status="enabled"):
        self.files["groups"][name] = {"version": 1, "status": status, "members": members}
        return self.attach("group", name, name, statements)

    def attach(self, kind, name, policy, statements):
        if statements:
            self.files["policies"][policy] = document(*statements)
        if statements or policy != name:
            self.files[f"{kind}_mappings"][name] = {"version": 0, "policy": policy}
        return self

    def service_account(self, name, parent, /, *statements, **more):
        self.files["svcaccts"][name] = {
            "parent": parent,
            "accessKey": name,
            "secretKey": SECRET,
            "groups": None,
            "claims": {"accessKey": name, "parent": parent},
            "sessionPolicy": document(*statements) if statements else None,
            "status": "on",
            "expiration": "1970-01-01T00:00:00Z",
            **more,
        }
        return self

    def zip(self, method=zipfile.ZIP_DEFLATED, folder="iam-assets/", encoding="utf-8", **replaced):
        """`replaced` has the text of files, or None for those that are missing."""
        texts = {name: json.dumps(value) for name, value in self.files.items()} | replaced
        buffer = io.BytesIO()
        with zipfile.ZipFile(buffer, "w", method) as archive:
            for name, text in texts.items():
                if text is not None:
                    archive.writestr(f"{folder}{name}.json", text.encode(encoding))
        return buffer.getvalue()

    def request(self, **options):
        return {"zip": base64.b64encode(self.zip()).decode(), **options}
