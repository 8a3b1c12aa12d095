"""Fixtures for roles, temporary keys and bearer tokens."""

import collections
import itertools
import json

import botocore.session
from botocore.config import Config
from botocore.exceptions import ClientError
from store import ROOT, Request, Wire

BOTOCORE = botocore.session.get_session()
NUMBERS = itertools.count()

Bearer = collections.namedtuple("Bearer", "id token")


class Session(collections.namedtuple("Session", "access secret session_token")):
    @classmethod
    def of(cls, response):
        found = response["Credentials"]
        return cls(found["AccessKeyId"], found["SecretAccessKey"], found["SessionToken"])

    @property
    def token(self):
        return ":".join(self)


def client(store, service, key, **config):
    return BOTOCORE.create_client(
        service,
        endpoint_url=store.url,
        region_name="us-east-1",
        aws_access_key_id=key.access,
        aws_secret_access_key=key.secret,
        aws_session_token=getattr(key, "session_token", None),
        config=Config(
            retries={"total_max_attempts": 1}, proxies={}, parameter_validation=False, **config
        ),
    )


def error_of(call, *arguments, **options):
    """The error code of a call; None if it succeeds."""
    try:
        call(*arguments, **options)
    except ClientError as error:
        return error.response["Error"]["Code"]
    return None


def unique(prefix):
    return f"{prefix}-{next(NUMBERS)}"


def policy(action, resource="*", **more):
    statement = {"Effect": "Allow", "Action": action, "Resource": resource, **more}
    statement = {name: value for name, value in statement.items() if value is not None}
    return json.dumps({"Version": "2012-10-17", "Statement": [statement]})


def trust(principal, **more):
    return policy("sts:AssumeRole", None, Principal={"AWS": principal}, **more)


def arn(store, name, key=ROOT):
    return f"arn:aws:iam::{store.manage('GET', 'me', key=key).json()['accountNumber']}:{name}"


def create_role(store, *policies, trusts=None):
    """Returns its name. By default, it trusts the root account."""
    role = {"name": unique("role"), "trustPolicy": trusts or trust(arn(store, "root"))}
    return store.manage("POST", "roles", role | {"policies": policies}).expect(201).json()["name"]


def assume(store, role, key=ROOT, **options):
    request = {"RoleArn": arn(store, f"role/{role}"), "RoleSessionName": "job"} | options
    return Session.of(client(store, "sts", key).assume_role(**request))


def create_token(store, key=ROOT, **terms):
    created = store.manage("POST", "tokens", terms, key).expect(201).json()
    return Bearer(created["id"], created["token"])


def with_bearer(store, token, method="GET", path="me", body=None):
    """Calls the management API."""
    data = b"" if body is None else json.dumps(body).encode()
    request = Request(method, f"/api/v1/{path}", data, {"Authorization": f"Bearer {token}"})
    return Wire(store.management, request).send(data).answer()
