"""Requests to declarative repositories whose cost must not grow with the package."""

import unittest

from declarative import DeclarativeCase, Repository


class Latest(DeclarativeCase):
    def latest(self, repository):
        return repository.get("/v1/acme/tool/latest").expect(200).json()["version"]

    def test_prereleases_above_the_latest_release_are_not_read(self):
        schema = self.schema()
        schema["ops"]["limits"]["max_io_ops_per_request"] = 20
        repository = Repository(self.store, schema)
        nightlies = [f"1.0.{number}-dev" for number in range(1, 25)]
        for version in ["0.9.0", "1.0.0+build-1", *nightlies, "v300.0.0.1-rc.1"]:
            repository.publish(f"acme/tool/{version}/any").expect(201)
        self.assertEqual(self.latest(repository), "1.0.0+build-1")

    def test_the_cached_latest_follows_every_change(self):
        repository = self.repository()
        repository.get("/v1/acme/tool/latest").expect(404)
        for version in ["1.0.0", "2.0.0"]:
            repository.publish(f"acme/tool/{version}/any").expect(201)
            computed, cached = (repository.get("/v1/acme/tool/latest").json() for _ in range(2))
            self.assertEqual((computed["version"], cached), (version, computed))
        self.store.registry("unpublish", repository.name, "acme/tool", "2.0.0/any")
        self.assertEqual(self.latest(repository), "1.0.0")


if __name__ == "__main__":
    unittest.main()
