"""Plain files with curl."""

import json
import unittest

from archives import pattern, sha256
from formats import Files
from walk import Walk

FIRST, SECOND = pattern(1, 300_000), pattern(2, 3 << 20)
CURL = 'curl --silent --show-error --fail-with-body -u "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY"'


class Curl(Walk):
    def test_from_a_file_to_its_download_elsewhere(self):
        repository = Files(self.store)
        url, name = self.store.url + repository.base, repository.name
        author, reader = self.person(), self.person(self.store.user("reader", "readonly"))
        author.write("first", FIRST)
        author.write("second", SECOND)
        put = f"{CURL} -o /dev/null -w '%{{http_code}}' -T"
        self.assertEqual(author.sh(f"{put} first {url}/tool/1.9.0/tool.bin"), "201")
        self.assertEqual(author.sh(f"{put} first {url}/tool/1.9.0/tool.bin"), "200")
        self.assertIn("already", author.fails(f"{CURL} -T second {url}/tool/1.9.0/tool.bin"))
        # From a pipe, so without a length.
        self.assertEqual(author.sh(f"cat second | {put} - {url}/tool/1.10.0/tool.bin"), "201")

        def get(version):
            reader.sh(f"{CURL} -L -o got {url}/tool/{version}/tool.bin")
            return sha256(reader.read("got"))

        self.assertEqual([get("1.9.0"), get("latest")], [sha256(FIRST), sha256(SECOND)])
        self.assertEqual(json.loads(reader.sh(f"{CURL} {url}/"))["packages"], ["tool"])
        reader.write("half", SECOND[:1_000_001])
        reader.sh(f"{CURL} -C - -o half {url}/tool/1.10.0/tool.bin")
        self.assertEqual(sha256(reader.read("half")), sha256(SECOND))
        self.assertIn("401", reader.fails(f"curl -sSf {url}/tool/1.9.0/tool.bin"))
        self.assertIn("403", reader.fails(f"{CURL} -X DELETE {url}/tool/1.9.0"))

        self.store.registry("yank", name, "tool", "1.10.0", "--reason", "it crashes")
        self.assertEqual([get("latest"), get("1.10.0")], [sha256(FIRST), sha256(SECOND)])
        self.store.registry("yank", name, "tool", "1.10.0", "--undo")
        author.sh(f"{CURL} -X DELETE {url}/tool/1.10.0")
        self.assertIn("404", reader.fails(f"{CURL} {url}/tool/1.10.0/tool.bin"))
        self.assertEqual(get("latest"), sha256(FIRST))
        self.store.registry("restore", name, "tool", "1.10.0")
        self.assertEqual(get("latest"), sha256(SECOND))

        self.assertEqual(sha256(self.through_s3(f"{name}/tool/1.9.0/tool.bin")), sha256(FIRST))
        self.survives_a_lost_index(
            repository, lambda: [get("1.9.0"), get("latest"), reader.sh(f"{CURL} {url}/tool")]
        )

    def test_the_examples_that_are_shown(self):
        lines = self.store.registry("show", Files(self.store).name, "--client", "curl")
        lines = lines.replace("# curl", "curl").replace("PACKAGE", "tool").replace("VERSION", "1.0")
        person = self.person()
        person.write("sent/tool.bin", FIRST)
        person.sh(lines.replace("-T FILE", "-T sent/tool.bin").replace('FILE"', 'tool.bin"'))
        self.assertEqual(sha256(person.read("tool.bin")), sha256(FIRST))

    def test_curl_signs_with_sigv4(self):
        repository, person = Files(self.store), self.person()
        url = f"{self.store.url}{repository.base}/tool/1.0.0/tool.bin"
        person.write("first", FIRST)
        signing = f"{CURL} --aws-sigv4 aws:amz:us-east-1:s3"
        person.sh(f"{signing} -H 'x-amz-content-sha256: {sha256(FIRST)}' -T first {url}")
        person.sh(f"{signing} -o got {url}")
        self.assertEqual(sha256(person.read("got")), sha256(FIRST))


if __name__ == "__main__":
    unittest.main()
