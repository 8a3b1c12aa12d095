"""A store with a second account, and clients that can reach nothing else."""

import itertools
import json
import os
import sys
from pathlib import Path

from botocore.config import Config
from botocore.exceptions import ClientError

sys.path.append(str(Path(__file__).resolve().parent.parent / "cluster"))
os.environ["AWS_EC2_METADATA_DISABLED"] = "true"

from nodes import SESSION, Cluster, wait

# isort: split
from store import ROOT, Case, Key, Request, run

__all__ = ["ROOT", "Cluster", "Key", "Request", "run", "wait"]

TENANT = Key("TENANTACCESSKEY", "the-secret-of-the-second-account")
NUMBERS = itertools.count()


def client(store, service="iam", key=ROOT):
    config = Config(retries={"total_max_attempts": 1}, proxies={}, parameter_validation=False)
    return SESSION.create_client(
        service,
        endpoint_url=store.url,
        region_name="us-east-1",
        aws_access_key_id=key.access,
        aws_secret_access_key=key.secret,
        config=config,
    )


def document(**statement):
    return json.dumps({"Version": "2012-10-17", "Statement": [statement]})


def policy(action="s3:*", effect="Allow", resource="*"):
    return document(Effect=effect, Action=action, Resource=resource)


def code_of(call, **arguments):
    """The error code of a call; None if it succeeds."""
    try:
        call(**arguments)
    except ClientError as error:
        return error.response["Error"]["Code"]
    return None


def new_key(iam, user):
    key = iam.create_access_key(UserName=user)["AccessKey"]
    return Key(key["AccessKeyId"], key["SecretAccessKey"])


class IamCase(Case):
    SETTINGS = f"""
        [[bootstrap_account]]
        name = "tenant"
        canonical_id = "{"b" * 64}"
        access_key = "{TENANT.access}"
        secret_key = "{TENANT.secret}"
    """

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.iam, cls.s3 = client(cls.store), client(cls.store, "s3")
        cls.root_arn = cls.iam.get_user()["User"]["Arn"]
        cls.trust = document(
            Effect="Allow", Action="sts:AssumeRole", Principal={"AWS": cls.root_arn}
        )

    def setUp(self):
        super().setUp()
        self.name = f"name-{next(NUMBERS)}"

    def fails(self, code, call, **arguments):
        self.assertEqual(code_of(call, **arguments), code, str(arguments)[:300])

    def restart(self):
        self.store.kill()
        self.store.start()

    def tool(self, *command, **options):
        """Runs aws-cli or Terraform without any configuration of this machine."""
        environment = {
            "PATH": os.environ["PATH"],
            "HOME": self.store.folder,
            "AWS_ENDPOINT_URL": self.store.url,
            "AWS_EC2_METADATA_DISABLED": "true",
            "AWS_ACCESS_KEY_ID": ROOT.access,
            "AWS_SECRET_ACCESS_KEY": ROOT.secret,
            "AWS_DEFAULT_REGION": "us-east-1",
            "CHECKPOINT_DISABLE": "1",
        }
        return run(command, self.store.folder, environment, **options)
