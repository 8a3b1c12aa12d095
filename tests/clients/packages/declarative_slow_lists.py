"""Lists of declarative repositories that span many pages."""

import concurrent.futures
import unittest

from declarative import DeclarativeCase


class LongLists(DeclarativeCase):
    def test_g54_2500_versions_are_listed_without_gaps_or_duplicates(self):
        repository = self.repository()
        versions = [f"{number // 100}.{number % 100}.0" for number in range(2500)]

        def publish(version):
            repository.publish(f"acme/tool/{version}/any").expect(201)

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(publish, versions))
        for limit, count in [(100, 25), (1000, 3)]:
            pages = [page["versions"] for page in repository.pages("/v1/acme/tool/versions", limit)]
            self.assertEqual(len(pages), count)
            self.assertEqual([row["version"] for page in pages for row in page], versions[::-1])

    def test_the_management_api_says_when_it_leaves_tags_out(self):
        repository = self.repository()
        repository.publish("acme/tool/1.0.0/any").expect(201)

        def shown():
            path = f"repositories/{repository.name}/artifacts?name=acme%2Ftool"
            package = self.store.manage("GET", path).expect(200).json()
            return len(package["tags"]), package["moreTags"]

        for number in range(1000):
            repository.tag("acme/tool/1.0.0/any", f"tag-{number}").expect(200)
        self.assertEqual(shown(), (1000, False))
        repository.tag("acme/tool/1.0.0/any", "one-more").expect(200)
        self.assertEqual(shown(), (1000, True))
        printed = self.store.registry("package", repository.name, "acme/tool")
        self.assertIn("Not all tags are shown.", printed)


if __name__ == "__main__":
    unittest.main()
