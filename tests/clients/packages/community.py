"""Roles, namespaces, the package limit, deletion, aliases, trusted keys, comments and stars."""

import json
import unittest
from concurrent.futures import ThreadPoolExecutor

from formats import FORMATS, Cargo, Files
from sessions import policy
from store import ROOT, Case
from zig import SigningKey, Zig

PACKAGE = "team/http"
ROUTE = f"packages/{PACKAGE}"
COMMENTS = f"comments/{PACKAGE}"


def concurrently(function, arguments):
    with ThreadPoolExecutor(8) as pool:
        return sorted(response.status for response in pool.map(function, arguments))


class Community(Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.owner = cls.store.user("owner", "readwrite")
        cls.other = cls.store.user("other", "readwrite")
        cls.reader = cls.store.user("Reader", "readonly")

    def setUp(self):
        super().setUp()
        self.zig = Zig(self.store, "--public", "true")
        self.first = self.zig.release(PACKAGE, "1.0.0", key=self.owner)
        self.api = self.zig.api

    def get(self, path, key=None):
        return self.api("GET", path, key=key).expect(200).json()

    def cli(self, command, *arguments, **options):
        return self.store.registry(*command.split(), self.zig.name, *arguments, **options)

    def cli_json(self, command, *arguments, **options):
        return json.loads(self.cli(command, *arguments, "--json", **options))

    def alias(self, name, package=PACKAGE, key=ROOT, **more):
        return self.api("PUT", f"aliases/{name}", {"full_name": package} | more, key)

    def test_a_collaborator_publishes_but_cannot_delete(self):
        self.zig.try_release(PACKAGE, "1.1.0", key=self.other).expect(403)
        self.cli("owner add", PACKAGE, "other", "--role", "collaborator", key=self.owner)
        roles = {"owners": ["owner"], "collaborators": ["other"]}
        self.assertEqual(self.get(f"{ROUTE}/owners"), roles)
        self.assertEqual(self.cli_json("owner list", PACKAGE), roles)
        self.zig.release(PACKAGE, "1.1.0", key=self.other)
        self.api("DELETE", f"{ROUTE}/releases/1.0.0", key=self.owner).expect(200)
        before = self.zig.objects()
        for method, path, body in [
            ("DELETE", ROUTE, None),
            ("DELETE", f"{ROUTE}/releases/1.1.0", None),
            ("POST", f"{ROUTE}/releases/1.0.0/restore", None),
            ("PUT", f"{ROUTE}/owners/other", {"role": "owner"}),
            ("DELETE", f"{ROUTE}/owners/owner", None),
            ("PUT", "aliases/http", {"full_name": PACKAGE}),
        ]:
            response = self.api(method, path, body, self.other).expect(403)
            self.assertIn("only its owners", self.zig.complaint(response))
        self.api("DELETE", f"{ROUTE}/owners/owner", key=self.owner).expect(409)
        self.assertEqual(self.zig.objects(), before)
        self.cli("owner remove", PACKAGE, "other", key=self.other)
        self.zig.try_release(PACKAGE, "1.2.0", key=self.other).expect(403)

    def test_a_deny_binds_administrators(self):
        actions = ["coffer:PublishPackage", "coffer:DiscussPackage"]
        text = policy(actions, f"arn:aws:coffer:::*/{PACKAGE}", Effect="Deny")
        self.store.manage("POST", "policies", {"name": "not-http", "text": text}).expect(201)
        admin = self.store.user("admin", "administrator", "not-http")
        self.zig.release("team/fork", "1.0.0")
        self.alias("http").expect(200)
        self.api("POST", COMMENTS, {"content": "fine"}).expect(201)
        for name, package in [("web", PACKAGE), ("http", "team/fork")]:
            self.api("POST", "proposals", {"short_name": name, "full_name": package}).expect(201)
        for status, method, path, body in [
            (403, "PUT", "aliases/net", {"full_name": PACKAGE}),
            (409, "PUT", "aliases/http", {"full_name": "team/fork", "replace": True}),
            (403, "DELETE", "aliases/http", None),
            (403, "POST", "proposals/1/accept", None),
            (403, "POST", "proposals/2/accept", None),
            (403, "DELETE", f"{COMMENTS}/1", None),
            (200, "PUT", "aliases/fork", {"full_name": "team/fork"}),
        ]:
            with self.subTest(method=method, path=path):
                self.api(method, path, body, admin).expect(status)
        self.assertEqual(self.get("resolve/http")["full_name"], PACKAGE)

    def test_roles_apply_to_other_formats(self):
        cargo = Cargo(self.store)
        cargo.published("tool", "1.0.0")
        self.store.registry("owner", "add", cargo.name, "tool", "other", "--role", "collaborator")
        cargo.publish("tool", "1.1.0", key=self.owner).expect(403)
        cargo.publish("tool", "1.1.0", key=self.other).expect(200)
        path = f"{cargo.base}/api/v1/crates/tool/owners"
        self.store.ask("PUT", path, b'{"users":["other"]}', key=self.other).expect(403)
        cargo.verify()

    def test_only_members_create_packages_in_a_namespace(self):
        for package in ["team/new", "reader/new", "root/new"]:
            response = self.zig.try_release(package, "1.0.0", key=self.other).expect(403)
            self.assertIn("namespace", self.zig.complaint(response))
        self.api("PUT", "namespaces/team/members/other", key=self.other).expect(403)
        self.cli("namespace add", "Team", "other", key=self.owner)
        self.assertEqual(self.cli_json("namespace show", "team")["members"], ["other", "owner"])
        self.zig.release("team/new", "1.0.0", key=self.other)
        self.cli("namespace remove", "team", "other", key=self.owner)
        self.api("DELETE", "namespaces/team/members/owner", key=self.owner).expect(409)
        self.api("DELETE", ROUTE, key=self.owner).expect(200)
        self.cli("purge", "--yes")
        self.zig.try_release(PACKAGE, "1.0.0", key=self.other).expect(403)
        self.zig.release("other/gift", "1.0.0")
        self.assertEqual(self.get("packages/other/gift/owners")["owners"], ["other", "root"])

    def test_a_new_user_inherits_nothing_from_a_namesake(self):
        self.zig.release("former/tool", "1.0.0", key=self.store.user("former", "readwrite"))
        self.store.manage("DELETE", "users/former").expect(204)
        successor = self.store.user("former", "readwrite")
        for package in ["former/tool", "former/new"]:
            self.zig.try_release(package, "2.0.0", key=successor).expect(403)
        self.cli("owner add", "former/tool", "former")
        self.zig.release("former/tool", "2.0.0", key=successor)

    def test_anonymous_publishers_cannot_touch_what_is_owned(self):
        self.cli("set", "--anonymous-publish", "true")
        self.zig.release("root/tool", "1.0.0")
        for package in [PACKAGE, "root/tool", "root/new", "other/new"]:
            self.zig.try_release(package, "2.0.0", key=None).expect(403)
        for version in ["1.0.0", "2.0.0"]:
            self.zig.release("open/tool", version, key=None)
        self.api("DELETE", "packages/open/tool", key=None).expect(401)

    def test_the_package_limit_is_exact(self):
        def create(number):
            return self.zig.try_release(f"owner/p{number}", "1.0.0", key=self.owner)

        self.cli("set", "--uploads-per-day", "0")
        self.assertEqual(concurrently(create, range(104)), [201] * 99 + [403] * 5)
        self.assertIn("100 packages", self.zig.complaint(create(200)))
        self.zig.release(PACKAGE, "1.1.0", key=self.owner)
        self.zig.release("other/tool", "1.0.0", key=self.other)
        self.api("DELETE", ROUTE, key=self.owner).expect(200)
        create(200).expect(201)
        self.api("POST", f"{ROUTE}/releases/1.0.0/restore", key=self.owner).expect(403)
        self.cli("set", "--package-limit", "101")
        self.api("POST", f"{ROUTE}/releases/1.0.0/restore", key=self.owner).expect(204)
        create(201).expect(403)

    def test_deprecation_shows_in_api_search_and_site(self):
        def flags():
            page = self.store.ask("GET", f"{self.zig.base}/{ROUTE}").expect(200).body
            release, found = self.get(f"{ROUTE}/releases/1.0.0"), self.get("search?q=http")
            return [release["deprecated"], found["items"][0]["deprecated"], b"it leaks" in page]

        path = f"{ROUTE}/releases/v1.0.0/deprecation"
        self.api("PUT", path, {"reason": "it leaks"}, self.owner).expect(204)
        self.assertEqual(flags(), [True] * 3)
        self.zig.fetch(self.first["tarball_url"]).expect(200)
        self.api("DELETE", path, key=self.owner).expect(204)
        self.assertEqual(flags(), [False] * 3)

    def test_deleting_warns_about_dependents_and_can_be_undone(self):
        self.zig.release(PACKAGE, "2.0.0")
        self.zig.release("team/app", "1.0.0", dependencies={"http": self.first})
        self.assertIsNone(self.api("DELETE", f"{ROUTE}/releases/2.0.0").json()["warning"])
        deleted = self.api("DELETE", f"{ROUTE}/releases/v1.0.0").expect(200).json()
        self.assertEqual(deleted["dependents"], ["team/app"])
        self.assertIn("depend on this", deleted["warning"])
        self.zig.fetch(self.first["tarball_url"]).expect(404)
        self.api("GET", ROUTE).expect(404)
        self.cli("restore", PACKAGE, "v1.0.0")
        self.zig.fetch(self.first["tarball_url"]).expect(200)
        self.assertRegex(self.cli("unpublish", PACKAGE, "v1.0.0", warnings=True), "warning.*team/app")

    def test_only_publishers_see_drafts(self):
        self.zig.release(PACKAGE, "2.0.0", key=self.owner, draft=True, notes="**new**")
        self.zig.release("team/secret", "1.0.0", key=self.owner, draft=True)
        draft, _ = self.cli_json("package", PACKAGE, key=self.owner)["versions"]
        self.assertTrue(draft["draft"])
        self.assertIn("<strong>new</strong>", draft["notes"])
        self.assertNotIn("2.0.0", self.cli("package", PACKAGE, "--json", key=self.other))
        self.assertIn("no package", self.cli("package", "team/secret", key=self.other, code=None))
        for path in ["packages/team/secret/owners", "comments/team/secret"]:
            self.api("GET", path, key=self.other).expect(404)
        self.zig.verify()

    def test_an_alias_resolves_and_has_a_history(self):
        self.alias("zcrypto", key=self.owner).expect(200)
        self.alias("zcrypto", key=self.owner).expect(200)
        self.cli("alias set", "zcrypto", "CKTech/zcrypto", "--replace")
        resolved = self.get("resolve/ZCrypto")
        self.assertEqual([resolved["owner"], resolved["created_by"]], ["cktech", "root"])
        strict = self.api("GET", "resolve/zcrypto", headers={"User-Agent": "zion"}).json()
        self.assertEqual(strict, {"full_name": "cktech/zcrypto", "resolved": True})
        self.assertEqual(self.get("aliases")["aliases"], [resolved])
        self.assertEqual(self.get("packages/cktech/zcrypto/aliases")["aliases"], [resolved])
        self.assertEqual(self.get(f"{ROUTE}/aliases")["aliases"], [])
        self.api("DELETE", "aliases/zcrypto", key=self.owner).expect(403)
        self.cli("alias delete", "zcrypto")
        self.api("GET", "resolve/zcrypto").expect(404)
        history = self.get("aliases/zcrypto/history")["history"]
        changes = [f"{it['changed_by']} {it['action']}" for it in history]
        self.assertEqual(changes, ["root deleted", "root set", "owner set"])
        self.assertRegex(self.cli("alias history", "zcrypto"), "set +team/http +owner")
        audit = self.store.coffer("audit", "list", "--json").splitlines()
        self.assertEqual(sorted('"owner"' in it for it in audit if "zcrypto" in it), [0, 0, 1])

    def test_a_taken_alias_gets_suggestions(self):
        self.zig.release("other/web", "1.0.0", key=self.other)
        self.alias("z-http", key=self.owner).expect(200)
        self.alias("web", key=self.owner).expect(200)
        conflict = self.alias("Z_http", "other/web", self.other, replace=True).expect(409)
        self.assertIn(PACKAGE, self.zig.complaint(conflict))
        self.assertEqual(len(conflict.json()["suggestions"]), 3)
        for name in conflict.json()["suggestions"]:
            self.alias(name, "other/web", self.other).expect(200)
        self.api("DELETE", "aliases/web", key=self.owner).expect(204)
        self.assertIn("reserved", self.zig.complaint(self.alias("web", "other/web", self.other)))
        statuses = concurrently(lambda number: self.alias("race", f"team/p{number}"), range(8))
        self.assertEqual(statuses, [200] + [409] * 7)

    def test_aliases_are_paged_and_respect_permissions(self):
        concurrently(lambda number: self.alias(f"a{number}", f"x/p{number // 10}"), range(210))
        self.alias("eleventh", "x/p0").expect(409)
        self.alias("http").expect(200)
        self.assertEqual(len(self.get("aliases")["aliases"]), 200)
        self.assertEqual(len(self.cli_json("alias list")["aliases"]), 211)
        self.cli("set", "--public", "false")
        token = self.store.key(policy=self.cli_json("package", PACKAGE)["policy"], user="owner")
        self.assertEqual(
            [it["short_name"] for it in self.get("aliases", token)["aliases"]], ["http"]
        )
        for path in ["resolve/a1", "aliases/a1/history"]:
            self.api("GET", path, key=token).expect(404)
        self.assertNotIn("x/p0", self.zig.complaint(self.alias("a1", key=token)))
        self.api("PUT", "namespaces/team/members/other", key=token).expect(403)
        for path in ["resolve/http", "aliases", "proposals", "keys", COMMENTS, f"{ROUTE}/star"]:
            self.api("GET", path, key=None).expect(401)

    def test_a_proposal_is_voted_on_and_accepted(self):
        self.alias("http", "old/http").expect(200)
        proposal = {"short_name": "http", "full_name": PACKAGE, "reason": "maintained"}
        self.api("POST", "proposals", proposal, self.other).expect(201)
        self.api("POST", "proposals", proposal, self.owner).expect(409)
        for key, vote in [(self.other, "up"), (self.other, "up"), (self.owner, "up"), (ROOT, "up")]:
            self.api("PUT", "proposals/1/vote", {"vote": vote}, key).expect(200)
        self.api("PUT", "proposals/1/vote", {"vote": "up"}, self.reader).expect(403)
        self.assertEqual(self.cli_json("alias vote", "1", "down")["ownVote"], "down")
        self.assertRegex(self.cli("alias proposals"), "team/http +2 +1 +other +maintained")
        self.assertEqual(self.api("DELETE", "proposals/1/vote").json()["votes_against"], 0)
        self.api("POST", "proposals/1/accept", key=self.other).expect(403)
        self.api("POST", "proposals/1/reject", key=self.owner).expect(403)
        self.cli("alias accept", "1")
        self.assertEqual(self.get("resolve/http")["full_name"], PACKAGE)
        self.assertEqual(self.get("aliases/http/history")["history"][0]["proposal_id"], 1)
        self.cli("alias propose", "web", PACKAGE, key=self.other)
        self.cli("alias reject", "2", key=self.other)
        self.assertEqual(self.get("proposals")["proposals"], [])
        self.api("GET", "resolve/web").expect(404)

    def test_an_administrator_trusts_a_key(self):
        def is_trusted():
            return self.get(f"{ROUTE}/releases/2.0.0")["signature"]["trusted"]

        signer = SigningKey(1)
        self.zig.release(PACKAGE, "2.0.0", signer=signer)
        self.api("PUT", f"keys/{signer.fingerprint}", key=self.owner).expect(403)
        self.assertFalse(is_trusted())
        self.cli("trust add", signer.fingerprint.upper(), "--label", "pipeline")
        self.assertTrue(is_trusted())
        self.assertIn("Trusted key: pipeline", self.cli("package", PACKAGE))
        self.assertIn(signer.fingerprint, self.cli("trust list"))
        self.cli("trust remove", signer.fingerprint)
        self.assertFalse(is_trusted())
        self.assertEqual(self.get("keys")["keys"], [])

    def test_comments_are_posted_edited_and_deleted(self):
        body = '\ufeff{\r\n"content": "<b>one</b>\\r\\ntwo"}\r\n'.encode()
        self.store.ask("POST", f"{self.zig.base}/api/v1/{COMMENTS}", body, key=self.other).expect(
            201
        )
        self.cli("comment add", PACKAGE, "😀" * 2000, "--reply-to", "1", key=self.owner)
        first, reply = self.get(COMMENTS)["comments"]
        self.assertEqual([first["content"], first["username"]], ["<b>one</b>\ntwo", "other"])
        self.assertEqual(reply["parent_id"], 1)
        self.api("POST", COMMENTS, {"content": "x"}, self.reader).expect(403)
        self.api("POST", COMMENTS, {"content": "x"}, None).expect(401)
        self.api("PATCH", f"{COMMENTS}/1", {"content": "x"}).expect(403)
        self.api("DELETE", f"{COMMENTS}/2", key=self.other).expect(403)
        self.cli("comment set", PACKAGE, "1", "edited", key=self.other)
        self.assertRegex(self.cli("comment list", PACKAGE), "other +edited")
        self.cli("comment delete", PACKAGE, "1", key=self.other)
        self.assertEqual(self.get(COMMENTS)["comments"], [reply | {"parent_id": None}])
        posts = concurrently(lambda _: self.api("POST", COMMENTS, {"content": "x"}), range(52))
        self.assertEqual(posts, [201] * 50 + [409] * 2)
        self.api("DELETE", f"{COMMENTS}/3", key=self.owner).expect(204)
        self.assertEqual(len(self.get(COMMENTS)["comments"]), 50)

    def test_stars_count_once_per_user_and_order_search(self):
        def top():
            return self.get("search?q=http&sort=stars")["items"][0]["full_name"]

        self.zig.release("root/http", "1.0.0")
        self.cli("star add", "root/http")
        self.assertEqual(top(), "root/http")
        keys = [self.owner, self.other] * 3
        concurrently(lambda key: self.api("PUT", f"{ROUTE}/star", key=key).expect(200), keys)
        self.assertEqual(self.get(ROUTE)["stargazers_count"], 2)
        self.assertEqual(top(), PACKAGE)
        self.assertFalse(self.get("packages/root/http/star")["starred"])
        self.cli("star remove", PACKAGE, key=self.other)
        stars = self.cli_json("star show", PACKAGE, key=self.owner)
        self.assertEqual(stars, {"count": 1, "starred": True})

    def test_comments_and_stars_work_in_every_format(self):
        packages = {}
        for kind in FORMATS:
            repository = kind(self.store)
            repository.published("tool", "1.0.0")
            packages[repository.name] = "tool"
        self.store.registry("create", "declared", "--format", "declarative")
        self.store.ask("PUT", "/r/declared/v1/team/tool/1.0.0/any/blob", b"x").expect(201)
        for name, package in (packages | {"declared": "team/tool"}).items():
            base = f"repositories/{name}"
            self.store.manage("POST", f"{base}/comments", {"name": package, "text": "hi"}).expect(
                201
            )
            self.store.manage("PUT", f"{base}/stars", {"name": package, "starred": True}).expect(
                200
            )
            self.assertRegex(self.store.registry("comment", "list", name, package), "root +hi")
            self.assertRegex(self.store.registry("star", "show", name, package), "Stars: +1")
            self.store.manage("GET", f"{base}/aliases").expect(400)
            self.store.registry("verify", name)

    def test_comments_survive_a_crash_and_end_with_their_package(self):
        files = Files(self.store)
        empty = files.objects()
        files.published("tool", "1.0.0")
        self.store.registry("comment", "add", files.name, "tool", "durable")
        self.store.registry("star", "add", files.name, "tool")
        self.store.registry("unpublish", files.name, "tool", "1.0.0")
        self.store.kill()
        self.store.start()
        self.store.registry("restore", files.name, "tool", "1.0.0")
        self.assertIn("durable", self.store.registry("comment", "list", files.name, "tool"))
        self.store.registry("unpublish", files.name, "tool", "1.0.0")
        self.store.registry("purge", files.name, "--yes")
        self.store.registry("forget", files.name, "tool", "--all")
        # Only the name stays, so that groups never request it upstream.
        left = files.objects()
        del left[f"{files.name}/.coffer/community/reservations/names/tool"]
        self.assertEqual(left, empty)

    def test_bad_input_stores_nothing(self):
        before = self.zig.objects()
        for name in ["a%22b", "a..b", "a%00", "a%2Fb", "%C3%A9", "a" * 10_000]:
            self.zig.complaint(self.alias(name).expect(400))
            for path in [f"keys/{name}", f"namespaces/{name}/members/other"]:
                self.zig.complaint(self.api("PUT", path).expect(400))
        for status, method, path, body in [
            (400, "PUT", "aliases/a", {"full_name": "../x"}),
            (400, "PUT", "aliases/a", {"owner": "team"}),
            (400, "POST", COMMENTS, {"content": " \n"}),
            (400, "POST", COMMENTS, {"content": "a\0b"}),
            (400, "POST", COMMENTS, {"content": "x" * 2001}),
            (413, "POST", COMMENTS, {"content": "x" * 40_000}),
            (404, "POST", COMMENTS, {"content": "x", "parent_id": 7}),
            (404, "POST", "comments/no/such", {"content": "x"}),
            (400, "DELETE", f"{COMMENTS}/x", None),
            (404, "POST", "proposals", {"short_name": "a", "full_name": "no/such"}),
            (400, "PUT", f"{ROUTE}/owners/other", {"role": "admin"}),
            (404, "PUT", f"{ROUTE}/owners/nobody", {"role": "owner"}),
            (404, "DELETE", f"{ROUTE}/releases/9.0.0", None),
            (405, "POST", f"{ROUTE}/star", None),
        ]:
            self.zig.complaint(self.api(method, path, body).expect(status))
        self.assertEqual(self.zig.objects(), before)


if __name__ == "__main__":
    unittest.main()
