"""What outlasts a deletion, and what commands say before they delete more than they name."""

import json
import os
import pty
import subprocess
import unittest

import archives
from declarative import DeclarativeCase, Repository, route, step, transaction
from formats import Cargo, Files, Oci, Pypi
from mock_upstream import MockUpstream, reply
from relayed import group
from replicas import delete, sweep, versions
from store import COFFER, ROOT
from zig import Zig, also_for_zig

ARTIFACT = "acme/tool/1.0.0/any"


class Deletions(DeclarativeCase):
    def post(self, repository, endpoint, body, key=ROOT):
        return self.store.manage("POST", f"repositories/{repository.name}/{endpoint}", body, key)

    def remove(self, repository, package, version):
        self.post(repository, "delete", {"name": package, "version": version}).expect(204)

    def forget(self, repository, package, version, key=ROOT):
        return self.post(repository, "forget", {"name": package, "version": version}, key)

    def purge(self, repository):
        self.assertEqual(self.post(repository, "purge", {}).expect(200).json()["problems"], [])

    def in_terminal(self, reply, *arguments):
        """Runs `coffer registry` with a terminal as its input, and types the reply."""
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, f"{reply}\n".encode())
        environment = {
            "COFFER_ENDPOINT": f"http://127.0.0.1:{self.store.management}",
            "COFFER_ACCESS_KEY": ROOT.access,
            "COFFER_SECRET_KEY": ROOT.secret,
        }
        command = [COFFER, "registry", *arguments]
        options = {"stdin": terminal, "capture_output": True, "text": True, "timeout": 60}
        return subprocess.run(command, env=environment, check=False, **options)

    @also_for_zig
    def test_a_deleted_version_keeps_its_bytes_until_it_is_forgotten(self, repository):
        tool = repository.PACKAGE

        def rejects(seed):
            response = repository.publish(tool, "1.0.0", seed).expect(400, 409)
            self.assertIn("registry forget", repository.complaint(response))

        repository.published(tool, "1.0.0")
        self.remove(repository, tool, "1.0.0")
        rejects(1)
        self.purge(repository)
        rejects(1)
        repository.published(tool, "1.0.0")
        self.remove(repository, tool, "1.0.0")
        self.forget(repository, tool, "1.0.0").expect(204)
        self.purge(repository)
        repository.published(tool, "1.0.0", 1)
        self.remove(repository, tool, "1.0.0")
        self.purge(repository)
        rejects(0)
        self.forget(repository, tool, None).expect(204)
        self.forget(repository, tool, None).expect(404)
        repository.published(tool, "1.0.0", 2)
        self.remove(repository, tool, "1.0.0")
        self.store.manage("PUT", f"repositories/{repository.name}", {"replace": True}).expect(200)
        repository.published(tool, "1.0.0", 3)

    def test_another_spelling_is_the_same_version(self):
        for repository, package, version in [
            (Cargo(self.store), "Tool", "1.0.0"),
            (Cargo(self.store), "tool", "1.0.0+again"),
            (Pypi(self.store), "tool", "1.0"),
            (Zig(self.store), Zig.PACKAGE, "1.0.0+again"),
        ]:
            repository.published(repository.PACKAGE, "1.0.0")
            self.remove(repository, repository.PACKAGE, "1.0.0")
            before = repository.complaint(repository.publish(package, version, 1))
            self.purge(repository)
            after = repository.complaint(repository.publish(package, version, 1))
            self.assertRegex(before, "was deleted|already")
            self.assertIn("was deleted", after)

    def test_other_files_and_drafts_reserve_nothing(self):
        wheels, zig = Pypi(self.store), Zig(self.store)
        wheels.published("tool", "1.0.0")
        self.remove(wheels, "tool", "1.0.0")
        other = archives.zipped(archives.wheel_files("tool", "1.0.0", b"other"))
        for tags, status in [("1-py3-none-any", 400), ("py3-none-win32", 200)]:
            upload = wheels.upload("tool", "1.0.0", other, f"tool-1.0.0-{tags}.whl")
            self.store.send(upload).expect(status)
        draft = zig.artifact(zig.PACKAGE, "1.0.0", b"draft")
        self.store.send(zig.upload(zig.PACKAGE, "1.0.0", draft, draft=True)).expect(201)
        self.remove(zig, zig.PACKAGE, "1.0.0")
        zig.published(zig.PACKAGE, "1.0.0")

    def test_a_declarative_version_keeps_its_bytes_however_it_was_deleted(self):
        key = "artifact/{namespace}/{name}/1.0.0/any"
        steps = transaction(step("kv.delete", doc="artifact_meta", key=key))
        schema = self.schema(route("DELETE", "/{namespace}/{name}", *steps, step("respond.json")))
        schema["auth"]["scopes"][1]["actions"].append("kv.delete")
        schema["gc"]["retention"]["keep_last_n_versions"] = 1
        repository = Repository(self.store, schema)
        publisher = repository.key_for(["ReadPackage", "PublishPackage", "DeletePackage"])
        for artifact in [ARTIFACT, "acme/tool/2.0.0/any"]:
            repository.publish(artifact, b"0").expect(201)
        for number, (remove, forget) in enumerate(
            [
                (lambda: delete(repository, ARTIFACT), "1.0.0/any"),
                (lambda: sweep(repository), "1.0.0"),
                (lambda: repository.ask("DELETE", "/acme/tool").expect(200), "--all"),
            ]
        ):
            old, new = (str(it).encode() for it in (number, number + 1))
            remove()
            self.purge(repository)
            self.assert_error(repository.publish(ARTIFACT, new), 409, "ALREADY_EXISTS", "deleted")
            repository.publish(ARTIFACT, old).expect(201)
            remove()
            self.forget(repository, "acme/tool", "1.0.0", publisher).expect(403)
            self.store.registry("forget", repository.name, "ACME/Tool", forget)
            repository.publish(ARTIFACT, new).expect(201)
        entries = self.store.coffer("audit", "list", "--category", "packages", "--json").splitlines()
        audited = [it for it in entries if "forgotten" in it and f'/{repository.name}"' in it]
        self.assertEqual(len(audited), 3, entries)

    def test_kept_objects_do_not_expire_unasked(self):
        repository = Files(self.store, "--bucket", "expiring")
        repository.published("tool", "1.0.0", size=5000)
        keep = ["delete", repository.name, "--objects", "keep"]

        def expire(**condition):
            rule = {"Status": "Enabled", "Filter": condition, "Expiration": {"Days": 30}}
            self.store.s3().put_bucket_lifecycle_configuration(
                Bucket="expiring", LifecycleConfiguration={"Rules": [rule]}
            )

        def take_over():
            Files(self.store, "--bucket", "expiring", "--take-over", name=repository.name)

        expire(Prefix="elsewhere/")
        self.assertNotIn("lifecycle", self.store.registry(*keep, warnings=True))
        take_over()
        s3, old = self.store.s3(), {"Key": "age", "Value": "old"}
        listed = s3.list_objects_v2(Bucket="expiring")["Contents"]
        for entry, tag in zip(listed, [old, old | {"Value": "new"}], strict=False):
            s3.put_object_tagging(Bucket="expiring", Key=entry["Key"], Tagging={"TagSet": [tag]})
        expire(And={"Tags": [old, {"Key": "other", "Value": ""}]})
        contents = self.store.manage("GET", f"repositories/{repository.name}/contents")
        self.assertEqual(contents.expect(200).json()["expiring"], 0)
        expire(Tag=old)
        self.assertRegex(self.store.registry(*keep, code=1), "lifecycle.* 1 of the ")
        expire(ObjectSizeGreaterThan=4000)
        self.store.manage("DELETE", f"repositories/{repository.name}?objects=keep").expect(409)
        self.assertRegex(self.store.registry(*keep, code=1), "lifecycle.* 1 of the ")
        self.assertEqual(self.in_terminal("n", *keep).returncode, 1)
        self.assertEqual(self.in_terminal("y", *keep).returncode, 0)
        take_over()
        self.assertRegex(self.store.registry(*keep, "--yes", warnings=True), "lifecycle.* 1 of ")
        take_over()
        declined = self.in_terminal("n", "delete", repository.name, "--objects", "delete")
        self.assertIn("permanently deletes 1 package", declined.stderr)
        repository.read("tool", "1.0.0").expect(200)

    def test_a_schema_that_deletes_more_says_how_much(self):
        repository, path = self.repository(), f"{self.store.folder}/schema.json"
        for major in range(4):
            repository.publish(f"acme/tool/{major}.0.0/any", bytes([major])).expect(201)

        def keeping(number):
            schema = self.schema()
            schema["gc"]["retention"]["keep_last_n_versions"] = number
            with open(path, "w") as file:
                json.dump(schema, file)
            return "schema", "load", repository.name, path

        def said(*arguments):
            return self.store.registry(*arguments, warnings=True)

        self.assertIn("delete 2 versions and 2 blobs", self.in_terminal("n", *keeping(2)).stderr)
        self.assertEqual(sweep(repository)["versions"], 0)
        self.assertIn("add --yes", self.store.registry(*keeping(2), code=2))
        self.assertIn("delete 2 versions", said(*keeping(2), "--yes"))
        self.assertIn("delete 1 version and 1 blob", said(*keeping(1), "--yes"))
        self.assertNotIn("delete", said(*keeping(3)))
        self.store.registry("delete", repository.name, "--objects", "keep")
        created = said("create", repository.name, "--format", "declarative", "--take-over")
        self.assertIn("deletes 1 version", created)

        source = self.repository()
        said("set", repository.name, "--allow-private-upstream")
        follow = {"url": self.store.url + source.base, "token": ROOT.token}
        self.store.manage("PUT", f"repositories/{repository.name}/follow", follow).expect(204)
        self.store.registry("unfollow", repository.name, code=2)
        self.assertIn("delete 1 version", said("unfollow", repository.name, "--yes"))
        self.assertEqual(len(versions(repository, "acme/tool")), 4)


class DryRuns(DeclarativeCase):
    def check(self, repository, command, arguments, missing=None, shows="Would "):
        """A dry run changes nothing and predicts the real command, which is then run."""

        def run(arguments, *flags, code=0):
            words = *command.split(), repository.name, *arguments
            return self.store.registry(*words, *flags, code=code)

        before = repository.objects()
        preview = run(arguments, "--dry-run")
        self.assertIn(shows, preview)
        self.assertIn(" on http", preview)
        if missing:
            run(missing, "--dry-run", code=1)
        self.assertEqual(repository.objects(), before)
        run(arguments)

    def test_versions_and_repositories(self):
        for repository in (Files(self.store), Oci(self.store, "--replace", "false")):
            for version in ("1.0.0", "2.0.0", "3.0.0"):
                repository.published("tool", version)
            self.check(repository, "unpublish", ["tool", "1.0.0"], ["tool", "9.0.0"])
            self.check(repository, "forget", ["tool", "1.0.0"], ["tool", "2.0.0"])
            self.store.registry("unpublish", repository.name, "tool", "2.0.0")
            self.store.registry("restore", repository.name, "tool", "2.0.0")
            self.assertNotIn("2.0.0", self.store.registry("purge", repository.name, "--dry-run"))
            self.check(repository, "purge", ["--yes"], shows="tool 1.0.0")
            # Of an image, the highest tag and the newest one both stay.
            repository.published("tool", "4.0.0")
            self.check(repository, "cleanup", ["--keep-last", "1", "--run", "--yes"])
            self.store.registry("delete", repository.name, "--dry-run", code=1)
            self.check(repository, "delete", ["--objects", "delete"], shows="delete 1 package")
            self.store.registry("delete", repository.name, "--dry-run", code=1)

    def test_caches_and_groups(self):
        mock, hosted = MockUpstream(reply(200, b"file")), Files(self.store)
        self.addCleanup(mock.stop)
        cache = Files(self.store, "--upstream", mock.url, "--allow-private-upstream")
        self.store.registry("set", cache.name, "--immutable", "*")
        group(hosted, cache).read("tool", "1").expect(200)
        self.check(cache, "unpublish", ["tool", "1"], ["tool", "2"])
        self.check(cache, "forget", ["tool", "1"], ["tool", "2"])
        self.assertIn("member", self.store.registry("delete", hosted.name, "--dry-run", code=1))
        hosted.published("own", "1")
        self.store.registry("unpublish", hosted.name, "own", "1")
        self.check(hosted, "release-name", ["own"], ["other"])

    def test_declarative_repositories(self):
        schema = self.schema()
        schema["upstreams"]["origin"]["auth"] = {"mode": "bearer_token", "token_secret": "token"}
        repository = Repository(self.store, schema)
        repository.publish(ARTIFACT).expect(201)
        repository.tag(ARTIFACT, "stable").expect(200, 201)
        self.check(repository, "untag", ["acme/tool", "stable"], ["acme/tool", "other"])
        self.check(repository, "unpublish", ["acme/tool", "1.0.0"], ["acme/tool", "2.0.0"])
        self.check(repository, "forget", ["acme/tool", "1.0.0"], ["acme/tool", "2.0.0"])
        self.check(repository, "purge", ["--yes"], shows="1 unreferenced blob")
        secret = {"name": "token", "value": "word"}
        self.store.manage("PUT", f"repositories/{repository.name}/secrets", secret).expect(204)
        self.check(repository, "secret delete", ["token"], ["other"])

    def test_community_features(self):
        zig, package = Zig(self.store), Zig.PACKAGE
        zig.published(package, "1.0.0")
        for user in ("first", "second"):
            self.store.user(user)
            self.store.registry("owner", "add", zig.name, package, user)
            self.store.registry("namespace", "add", zig.name, "team", user)
        self.store.registry("comment", "add", zig.name, package, "text")
        for noun, verb, given, undo, arguments, missing in [
            ("alias", "set", ["short", package], "delete", ["short"], ["other"]),
            ("category", "set", ["tools"], "delete", ["tools"], ["other"]),
            ("trust", "add", ["a" * 64], "remove", ["a" * 64], ["b" * 64]),
            ("star", "add", [package], "remove", [package], ["team/other"]),
        ]:
            self.store.registry(noun, verb, zig.name, *given)
            self.check(zig, f"{noun} {undo}", arguments, missing)
        self.check(zig, "comment delete", [package, "1"], [package, "2"])
        self.check(zig, "owner remove", [package, "first"], [package, "nobody"])
        self.check(zig, "namespace remove", ["team", "first"], ["team", "nobody"])


if __name__ == "__main__":
    unittest.main()
