"""JavaScript packages with yarn 1 and yarn 4. `CLIENT` is the `node_modules` that has them."""

import os
import unittest

from formats import Npm
from walk import NOWHERE
from with_npm import MODULES, JavaScript, project


class Yarn(JavaScript):
    # Only for the lines of `coffer registry show`.
    PATH = [os.environ["NPM"]]

    def test_yarn_1_takes_the_settings_of_npm(self):
        yarn = f"node {MODULES}/yarn/bin/yarn.js --non-interactive"
        author = self.begin(yarn)
        self.assertEqual(self.greeting(f"{yarn} add"), "hello 1.1.0")
        author.sh(f"{yarn} tag add {self.package}@1.0.0 stable", "library")
        self.assertEqual(self.greeting(f"{yarn} add", "@stable"), "hello 1.0.0")
        self.store.registry("unpublish", self.repository.name, self.package, "1.1.0")
        self.assertEqual(self.greeting(f"{yarn} add"), "hello 1.0.0")

    def test_yarn_4(self):
        yarn, repository = f"node {MODULES}/@yarnpkg/cli-dist/bin/yarn.js", Npm(self.store)
        self.package, url = f"@{repository.name}/greeter", self.store.url + repository.base
        printed = self.store.registry("show", repository.name, "--client", "yarn")
        self.assertIn(f"npmScopes.{repository.name}.npmPublishRegistry {url}", printed)
        settings = f"""
            enableTelemetry: false
            nodeLinker: node-modules
            httpsProxy: "{NOWHERE}"
            unsafeHttpWhitelist: [127.0.0.1]
            npmScopes:
              {repository.name}:
                npmMinimalAgeGate: 0
                npmRegistryServer: "{url}"
                npmPublishRegistry: "{url}"
                npmAuthToken: "${{AWS_ACCESS_KEY_ID}}:${{AWS_SECRET_ACCESS_KEY}}"
        """
        author, *users = (self.person() for _ in range(3))
        for person in [author, *users]:
            person.write(".yarnrc.yml", settings)
            person.write("user/package.json", "{}")
        for version in ["1.0.0", "1.1.0"]:
            project(author, self.package, version)
            author.sh(f"{yarn} install && {yarn} npm publish", "library")
        self.assertEqual(self.greeting(f"{yarn} add", person=users[0]), "hello 1.1.0")
        author.sh(f"{yarn} npm tag add {self.package}@1.0.0 stable", "library")
        self.assertEqual(self.greeting(f"{yarn} add", "@stable", users[1]), "hello 1.0.0")
        repository.verify()


if __name__ == "__main__":
    unittest.main()
