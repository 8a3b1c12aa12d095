"""aws-cli and Terraform manage each IAM resource.

`TERRAFORM_PLUGINS` names a mirror directory with Terraform's AWS provider.
"""

import json
import os
import shutil
import sys
import unittest
from pathlib import Path

from fixture import IamCase, policy


class AwsCli(IamCase):
    def aws(self, command, *more):
        output = self.tool(sys.executable, "-m", "awscli", "iam", *command.split(), *more)
        return json.loads(output or "{}")

    def test_each_resource(self):
        aws = self.aws
        arn = aws("create-policy --policy-name p --policy-document", policy())["Policy"]["Arn"]
        aws(
            f"create-policy-version --policy-arn {arn} --set-as-default --policy-document",
            policy("*"),
        )
        self.assertEqual(aws(f"get-policy --policy-arn {arn}")["Policy"]["DefaultVersionId"], "v2")
        aws(f"delete-policy-version --policy-arn {arn} --version-id v1")
        aws(f"delete-policy --policy-arn {arn}")
        aws("create-user --user-name a")
        aws("create-group --group-name a")
        aws("create-role --role-name a --assume-role-policy-document", self.trust)
        key = aws("create-access-key --user-name a")["AccessKey"]["AccessKeyId"]
        aws(f"update-access-key --user-name a --access-key-id {key} --status Inactive")
        [listed] = aws("list-access-keys --user-name a")["AccessKeyMetadata"]
        self.assertEqual(listed["Status"], "Inactive")
        aws(f"delete-access-key --user-name a --access-key-id {key}")
        for kind in ("user", "group", "role"):
            inline = f"{kind}-policy --{kind}-name a --policy-name own"
            aws(f"put-{inline} --policy-document", policy())
            self.assertEqual(aws(f"get-{inline}")["PolicyDocument"], json.loads(policy()))
            self.assertIn(" own", self.store.coffer(kind, "list"))
            aws(f"delete-{inline}")
            aws(f"delete-{kind} --{kind}-name a")
            self.assertEqual(aws(f"list-{kind}s"), {f"{kind.title()}s": []})


class Terraform(IamCase):
    def test_apply_change_and_destroy(self):
        shutil.copy(Path(__file__).with_name("main.tf"), self.store.folder)
        self.tool("terraform", "init", f"-plugin-dir={os.environ['TERRAFORM_PLUGINS']}")
        for step in (1, 2):
            flags = ["-no-color", f"-var=endpoint={self.store.url}", f"-var=step={step}"]
            self.tool("terraform", "apply", "-auto-approve", *flags)
            self.assertIn("No changes", self.tool("terraform", "plan", *flags))
            self.assertEqual(self.iam.get_user(UserName="app")["User"]["Path"], f"/{step}/")
        self.tool("terraform", "destroy", "-auto-approve", *flags)
        self.assertEqual(self.iam.list_users()["Users"], [])


if __name__ == "__main__":
    unittest.main()
