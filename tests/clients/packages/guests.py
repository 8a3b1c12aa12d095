"""What anonymous callers and self-registered users can reach, on both ports."""

import re
import unittest

import declarative
import rights
from formats import Npm
from store import Case, Request
from zig import Zig
from zig_accounts import OPEN, key_of, register

PUBLIC = ("--public", "true")


class Guests(Case):
    SETTINGS = rights.Matrix.SETTINGS

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        flags = ("--anonymous-publish", "true", "--replace", "true", "--anonymous-per-hour", "0")
        cls.zig = Zig(cls.store, *OPEN, *PUBLIC, *flags)
        cls.token = key_of(register(cls.zig, "guest"))
        # Like a console session, this key has all permissions of its user.
        cls.guest = cls.store.key(user="guest")

    def manage(self, path):
        return self.store.manage("GET", path, key=self.guest)

    def test_a_declarative_site_is_off_until_it_is_turned_on(self):
        repository = declarative.Repository(self.store, public=True)
        repository.publish("acme/tool/1.0.0/linux").expect(201)
        pages = ["", "search", "suggest?q=acme", "packages/acme/tool"]
        for page in pages:
            repository.get(f"/-/web/{page}", key=None).expect(404)
        self.store.registry("set", repository.name, "--website", "true")
        for page in pages:
            repository.get(f"/-/web/{page}", key=None).expect(200)

    def test_the_management_api_shows_no_other_repository(self):
        other = declarative.Repository(self.store, public=True)
        other.publish("acme/unlisted/1.0.0/linux").expect(201)
        for route in ["package?name=acme%2Funlisted", "discovery", "schema"]:
            self.manage(f"repositories/{other.name}/{route}").expect(403)
        for path in ["packages", "packages/search"]:
            self.assertNotIn(b"unlisted", self.manage(path).expect(200).body)
        listed = self.manage("repositories").json()["repositories"]
        self.assertEqual([it["name"] for it in listed], [self.zig.name])

        register(self.zig, "promoted").expect(201)
        change = {"active": True, "groups": [], "policies": ["readwrite"]}
        self.store.manage("PUT", "users/promoted", change).expect(200)
        key = self.store.key(user="promoted")
        self.store.manage("GET", f"repositories/{other.name}/discovery", key=key).expect(200)
        Zig(self.store, *PUBLIC).release("promoted/lib", "1.0.0", key=key)

    def test_other_public_repositories_can_only_be_read(self):
        zig, npm = Zig(self.store, *PUBLIC), Npm(self.store, *PUBLIC)
        zig.api("GET", "packages", key=self.token).expect(200)
        # Not 422: the archive is never inspected.
        self.store.send(zig.upload(None, None, b"no archive"), self.token).expect(403)
        zig.api("GET", "namespaces/root", key=self.token).expect(403)
        path = f"{npm.base}/-/user/org.couchdb.user:guest"
        self.store.ask("GET", path, key=self.token).expect(403)

    def test_the_rest_of_the_store_is_closed(self):
        for path in ["users", "groups", "policies", "audit", "buckets/packages"]:
            self.manage(path).expect(403)
        for method, path in [("GET", "/"), ("GET", "/packages"), ("PUT", "/new-bucket")]:
            self.store.signed(Request(method, path), self.guest).expect(403)
        self.store.manage("POST", "access-keys", {"user": "guest"}, self.token).expect(403)
        new = {"name": "own", "format": "zig"}
        self.store.manage("POST", "repositories", new, self.guest).expect(403)

    def test_an_anonymous_package_only_gains_versions(self):
        zig, route = self.zig, "packages/open/lib/releases/1.0.0"
        zig.release("open/lib", "1.0.0", key=None)
        zig.try_release("open/lib", "1.0.0", key=self.token, readme="replaced").expect(409)
        zig.api("PATCH", route, {"notes": "changed"}, self.token).expect(403)
        zig.api("PUT", f"{route}/deprecation", {}, self.token).expect(403)
        zig.api("DELETE", route, key=self.token).expect(403)
        zig.release("open/lib", "2.0.0", key=self.token)
        zig.release("open/lib", "3.0.0", draft=True)
        zig.api("GET", "packages/open/lib/releases/3.0.0", key=self.token).expect(404)

    def test_a_draft_needs_an_uploader_who_can_publish_it(self):
        self.zig.try_release("open/draft", "1.0.0", key=None, draft=True).expect(403)
        self.zig.release("guest/draft", "1.0.0", key=self.token, draft=True)

    def test_drafts_are_hidden(self):
        zig = self.zig
        zig.release("team/lib", "1.0.0", readme="Released")
        texts = dict.fromkeys(["readme", "description", "notes", "category"], "embargoed")
        for package in ["team/lib", "team/embargoed"]:
            zig.release(package, "7.7.7", draft=True, **texts)
        routes = ["", "/releases", "/tags", "/changelog", "/readme", "/graph", "/downloads"]
        paths = [f"api/v1/packages/team/lib{route}" for route in routes]
        paths += ["api/v1/packages", "api/v1/categories", "api/v1/autocomplete?q=team"]
        paths += ["-/web/", "-/web/search", "packages/team/lib", "packages/team/lib?tab=versions"]
        for key in [None, self.token]:
            for path in paths:
                response = self.store.ask("GET", f"{zig.base}/{path}", key=key).expect(200)
                self.assertIsNone(re.search(rb"embargoed|7\.7\.7", response.body), path)
            for route in ["download", "zipball", "original", "hash"]:
                zig.api("GET", f"packages/team/lib/{route}/7.7.7", key=key).expect(404)
        for route in ["package", "relations", "comments", "stars", "downloads"]:
            self.manage(f"repositories/{zig.name}/{route}?name=team%2Fembargoed").expect(404)

    def test_a_visitor_does_not_own_what_others_publish_under_their_name(self):
        squatter = key_of(register(self.zig, "company"))
        self.zig.release("company/sdk", "1.0.0")
        self.zig.try_release("company/sdk", "1.0.1", key=squatter).expect(403)

    def test_claiming_a_namespace_closes_its_anonymous_packages(self):
        self.zig.release("later/lib", "1.0.0", key=None)
        self.zig.api("PUT", "namespaces/later/members/root").expect(200)
        for key in [None, self.token, self.store.user("outsider", "readwrite")]:
            self.zig.try_release("later/lib", "2.0.0", key=key).expect(403)
        self.zig.release("later/lib", "2.0.0")

    def test_other_accounts_cannot_list_a_public_declarative_repository(self):
        repository = declarative.Repository(self.store, public=True)
        repository.publish("acme/unlisted/1.0.0/linux").expect(201)
        name = repository.name
        paths = [f"{route}?repository={name}" for route in ["packages", "packages/search"]]
        for path in [*paths, f"repositories/{name}/discovery"]:
            self.assertIn(b"unlisted", self.store.manage("GET", path).expect(200).body)
            self.store.manage("GET", path, key=rights.OTHER).expect(403)

    def test_taking_packages_over_does_not_silently_admit_unsigned_ones(self):
        old = Zig(self.store)
        old.release("team/lib", "1.0.0")
        self.store.registry("delete", old.name, "--objects", "keep")
        create = ["create", old.name, "--format", "zig", "--take-over"]
        self.assertIn("--signatures", self.store.registry(*create, code=1))
        self.store.registry(*create, "--signatures", "required")
        self.assertIn("sign", old.complaint(old.try_release("team/lib", "2.0.0")))

    def test_a_claimed_namespace_is_not_a_free_username(self):
        self.zig.api("PUT", "namespaces/acme/members/root").expect(200)
        register(self.zig, "Acme").expect(409)

    def test_a_username_reserves_no_namespace_in_other_repositories(self):
        other, staff = Zig(self.store), self.store.user("staff", "readwrite")
        other.release("guest/lib", "1.0.0", key=staff)
        self.assertEqual(other.api("GET", "packages/guest/lib/owners").json()["owners"], ["staff"])
        self.zig.try_release("guest/lib", "1.0.0", key=staff).expect(403)


if __name__ == "__main__":
    unittest.main()
