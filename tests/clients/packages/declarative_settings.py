"""Flags, scopes and health checks take effect, and the description shows their current values."""

import json
import unittest

from declarative import DeclarativeCase, Repository, policy, respond, route, step
from mock_upstream import MockUpstream, in_turn, reply
from replicas import delete, digests, path_of
from store import until

EVERY_SECOND = "FREQ=MINUTELY;BYSECOND=" + ",".join(map(str, range(60)))


class Settings(DeclarativeCase):
    def description(self, repository):
        return self.store.manage("GET", path_of(repository, "description")).expect(200).json()

    def test_g57_either_flag_stops_forced_and_scheduled_sweeps(self):
        def with_orphan(section, flag, is_on):
            repository, schema = self.repository(), self.schema()
            repository.publish("acme/tool/1.0.0/any").expect(201)
            delete(repository, "acme/tool/1.0.0/any")
            schema[section][flag] = is_on
            sweep = {"schedule": {"rrule": EVERY_SECOND}, "sweep_unreferenced_after_seconds": 0}
            schema["gc"]["sweep"].update(sweep)
            repository.load(schema).expect(200)
            self.addCleanup(repository.load, self.default)
            return repository

        disabled = [with_orphan("features", "gc_enabled", False), with_orphan("gc", "enabled", False)]
        # The others were due before this one.
        witness = with_orphan("features", "gc_enabled", True)
        until("the witness has been swept", lambda: not digests(witness))
        for repository, flag in zip(disabled, ["features.gc_enabled", "gc.enabled"], strict=True):
            rejected = self.store.manage("POST", path_of(repository, "sweep"), {}).expect(409)
            self.assertIn(flag, rejected.json()["detail"])
            self.assertEqual(len(digests(repository)), 1)

    def test_a10_each_scope_of_a_user_is_listed_and_revoked_on_its_own(self):
        actions = {"read": "ReadPackage", "write": "PublishPackage", "prune": "DeletePackage"}
        required = {it: step("auth.require_scopes", scopes=[it]) for it in actions}
        routes = [route("GET", f"/{it}", required[it], respond({}), tags=[]) for it in actions]
        schema = self.schema(*routes)
        prune = {"name": "prune", "actions": ["kv.delete"], "policy_actions": ["coffer:DeletePackage"]}
        schema["auth"]["scopes"].append(prune)
        repository = Repository(self.store, schema)
        for scope, action in actions.items():
            text = json.dumps(policy([action], f"{repository.name}/*"))
            self.store.manage("POST", "policies", {"name": f"may-{scope}", "text": text}).expect(201)
        key = self.store.user("ana", *[f"may-{scope}" for scope in actions])

        def assert_holds(*scopes):
            rows = self.store.manage("GET", "users/ana").expect(200).json()["policies"]
            self.assertCountEqual([it["name"] for it in rows], [f"may-{it}" for it in scopes])
            for scope in actions:
                repository.get(f"/{scope}", key=key).expect(200 if scope in scopes else 403)

        assert_holds("read", "write", "prune")
        self.store.coffer("policy", "detach", "may-write", "--user", "ana")
        assert_holds("read", "prune")

    def test_a30_g66_each_view_shows_an_edit_with_the_next_request(self):
        repository, schema = self.repository(), self.schema(route("GET", "/edited", respond({})))
        schema["type_id"] = "example.edited"
        schema["entities"]["edited"] = {"fields": {"colour": {}}}
        schema["storage"]["blob_stores"]["edited"] = {"root": "elsewhere"}
        schema["auth"]["scopes"].append({"name": "edited", "actions": ["kv.get"]})
        schema["features"]["mutable_tags"] = False
        texts = dict.fromkeys(["overview", "entities", "storage", "routes", "scopes"], "edited")
        texts["features"] = '["mutable_tags", "no"]'

        def shown():
            description = self.description(repository)
            return [view for view, text in texts.items() if text in json.dumps(description[view])]

        self.assertEqual(shown(), [])
        repository.load(schema).expect(200)
        self.assertEqual(shown(), list(texts))
        raw = self.store.manage("GET", path_of(repository, "schema")).json()["document"]
        self.assertEqual(json.loads(raw), schema)

    def test_g60_one_failed_check_is_shown_before_the_next_one(self):
        repository, schema, shown = self.repository(allowPrivateUpstream=True), self.schema(), []

        def look(handler):
            shown.append(self.description(repository)["upstreams"][0]["healthy"])
            reply()(handler)

        mock = MockUpstream(in_turn(reply(), reply(503), look, reply()))
        self.addCleanup(mock.stop)
        check = {"enabled": True, "interval_seconds": 1}
        schema["upstreams"]["origin"].update(base_url=mock.url, health_check=check)
        schema["features"]["proxy_enabled"] = True
        repository.load(schema).expect(200)
        # The checks must end before the mock's port is released.
        self.addCleanup(repository.load, self.default)
        until("the third check has begun", lambda: shown)
        self.assertEqual(shown, [False])

    def test_patterns_that_would_backtrack_reject_their_worst_input(self):
        shape = {"pattern": "^(a+)+$"}
        schema = self.schema(
            route("GET", "/entity/{text}", step("validate.entity", entity="word"), respond({})),
            route(
                "GET",
                "/json/{text}",
                step("validate.json_schema", schema=shape, value="{text}"),
                respond({}),
            ),
        )
        constraint = {"field": "text", "regex": shape["pattern"]}
        schema["entities"]["word"] = {"fields": {"text": {}}, "constraints": [constraint]}
        repository = Repository(self.store, schema)
        for path in ("entity", "json"):
            repository.get(f"/{path}/{'a' * 200}").expect(200)
            self.assert_error(repository.get(f"/{path}/{'a' * 200}b"), 400, "VALIDATION_ERROR")


if __name__ == "__main__":
    unittest.main()
