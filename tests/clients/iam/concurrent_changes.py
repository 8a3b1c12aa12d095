"""What changes while a command waits for its confirmation, or edits a list, is not lost."""

import json
import unittest
from concurrent.futures import ThreadPoolExecutor

from fixture import ROOT, IamCase, Request, code_of, new_key

# isort: split
from terminal import confirmed


class ConcurrentChanges(IamCase):
    def test_a_confirmed_delete_keeps_what_was_written_after_its_count(self):
        at = {"Bucket": self.name}
        self.s3.create_bucket(**at)

        def delete(arguments, late):
            self.s3.put_object(**at, Key="folder/a")
            output = confirmed(
                self.store,
                f"object delete {self.name}/{arguments}",
                lambda: self.s3.put_object(**at, Key=late, Body=b"late"),
                code=1,
            )
            self.assertIn("changed after the count", output)
            self.assertEqual(self.s3.get_object(**at, Key=late)["Body"].read(), b"late")

        delete("folder/a", "folder/a")
        self.s3.put_bucket_versioning(**at, VersioningConfiguration={"Status": "Enabled"})
        delete("folder/", "folder/b")
        self.assertEqual(code_of(self.s3.get_object, **at, Key="folder/a"), "NoSuchKey")
        delete("folder/a --all-versions", "folder/a")
        self.assertEqual(len(self.s3.list_object_versions(**at, Prefix="folder/a")["Versions"]), 1)
        confirmed(self.store, f"object delete {self.name}/folder/")
        self.assertEqual(self.s3.list_objects_v2(**at)["KeyCount"], 0)
        for job in self.store.manage("GET", "jobs").json()["jobs"]:
            self.assertNotIn("countedAt", job["request"])

    def test_a_count_is_valid_only_for_its_bucket(self):
        path, request = f"buckets/{self.name}", {"selection": {"prefixes": [""]}}
        self.s3.create_bucket(Bucket=self.name)
        request["countedAt"] = self.store.manage("POST", f"{path}/count", request).json()["countedAt"]
        self.s3.delete_bucket(Bucket=self.name)
        self.s3.create_bucket(Bucket=self.name)
        self.store.manage("POST", f"{path}/jobs", request | {"kind": "delete"}).expect(400)

    def test_a_user_or_group_that_has_grown_since_the_question_stays(self):
        user, group = {"UserName": self.name}, {"GroupName": self.name}
        self.iam.create_user(**user)
        self.iam.create_group(**group)
        for kind, grow in [
            ("group", lambda: self.iam.add_user_to_group(**user, **group)),
            ("user", lambda: new_key(self.iam, self.name)),
        ]:
            command = f"{kind} delete {self.name}"
            self.assertIn("changed since it was shown", confirmed(self.store, command, grow, code=1))
            confirmed(self.store, command)

    def test_a_conditional_write_does_not_undo_a_replacement_through_s3(self):
        at, path = {"Bucket": self.name}, f"buckets/{self.name}"
        self.s3.create_bucket(**at)

        def tags(value):
            return [{"Key": "by", "Value": value}]

        with ThreadPoolExecutor() as pool:
            for number in range(60):
                revision = self.store.manage("GET", f"{path}/settings").headers["x-coffer-revision"]
                body = json.dumps({"tags": [{"key": "by", "value": "edit"}]}).encode()
                edit = Request("PUT", f"/api/v1/{path}/tags", body, {"x-coffer-if-revision": revision})
                replaced = pool.submit(self.s3.put_bucket_tagging, **at, Tagging={"TagSet": tags(str(number))})
                self.assertIn(self.store.signed(edit, ROOT, "coffer", self.store.management).status, (200, 204, 409))
                replaced.result()
                self.assertEqual(self.s3.get_bucket_tagging(**at)["TagSet"], tags(str(number)))


if __name__ == "__main__":
    unittest.main()
