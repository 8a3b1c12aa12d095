"""`coffer registry create --from`: each of Zepplin's keys changes what it names, or is reported."""

import json
import re
import unittest
from pathlib import Path

from formats import NUMBERS
from store import COFFER, ROOT, Case, run
from zig import SigningKey, Zig

CONFIG = """# Every key that Zepplin documents.
[server]
host = "127.0.0.1"
port = 8080
registry_name = "Tools, and more"
base_url = "https://zig.example.com/"
[database]
path = "registry.db"
backup_interval = "24h"
vacuum_interval = "7d"
[storage]
type = "filesystem" # or s3
path = "packages"
max_package_size = "8KB"
[api]
rate_limit_anonymous = 7
rate_limit_authenticated = 70
require_auth_for_upload = false
[aliases]
http = "team/http"
[features]
enable_web_ui = false
enable_analytics = false
enable_signatures = false
"""


class Configured(Zig):
    """A repository from a configuration. `output` is what the command printed."""

    def __init__(self, store, text, *flags, code=0, **variables):
        self.store, self.name = store, f"zig-{next(NUMBERS)}"
        self.base = f"/r/{self.name}"
        Path(store.folder, "zepplin.toml").write_bytes(text.encode())
        environment = {f"ZEPPLIN_{name}": value for name, value in variables.items()} | {
            "COFFER_ENDPOINT": f"http://127.0.0.1:{store.management}",
            "COFFER_ACCESS_KEY": ROOT.access,
            "COFFER_SECRET_KEY": ROOT.secret,
        }
        file = [] if "CONFIG_FILE" in variables else ["zepplin.toml"]
        command = [COFFER, "registry", "create", self.name, *flags, "--from", *file]
        self.output = run(command, store.folder, environment, code, warnings=True)

    def limits(self):
        return [
            self.api("GET", "stats", key=key).headers["X-RateLimit-Limit"] for key in (None, ROOT)
        ]

    def title_at(self, host):
        response = self.store.ask("GET", "/api/v1/registry/config", headers={"Host": host})
        return response.expect(200).json()["name"]


class Configuration(Case):
    def test_each_key_takes_effect_or_is_named(self):
        zig = Configured(self.store, CONFIG, "--public", "true")
        unused = ["server.host", "server.port", "storage.type", "storage.path", "database.path"]
        unused += ["database.backup_interval", "database.vacuum_interval"]
        self.assertCountEqual(re.findall(r"not used: (\S+)", zig.output), unused)
        self.assertNotIn("unknown", zig.output)
        self.assertEqual(zig.title_at("zig.example.com"), "Tools, and more")
        self.assertEqual(zig.limits(), ["7", "70"])
        zig.published("team/http", "1.0.0")
        zig.publish("team/http", "2.0.0", size=9000).expect(413)
        zig.release("tool", "1.0.0", key=None)
        zig.try_release("team/http", "3.0.0", signer=SigningKey()).expect(422)
        self.assertEqual(zig.api("GET", "resolve/http").json()["full_name"], "team/http")
        self.store.ask("GET", f"{zig.base}/-/web/").expect(404)
        zig.read("team/http", "1.0.0").expect(200)
        self.assertIn("Downloads: 0,", self.store.registry("usage", zig.name))

    def test_variables_override_the_file_and_secrets_stay_hidden(self):
        zig = Configured(
            self.store,
            CONFIG,
            *["--public", "true", "--json"],
            CONFIG_FILE="zepplin.toml",
            REGISTRY_NAME="Other\r",
            DOMAIN="other.example.com",
            MAX_PACKAGE_SIZE="50MB",
            RATE_LIMIT_ANONYMOUS="9",
            RATE_LIMIT_AUTHENTICATED="90",
            REQUIRE_AUTH="true",
            JWT_SECRET="hunter2",
            MISSPELLED="hunter2",
        )
        self.assertNotIn("hunter2", zig.output)
        result = json.loads(zig.output)
        unused = {entry["key"] for entry in result["configuration"] if not entry["applied"]}
        self.assertLess({"ZEPPLIN_JWT_SECRET", "ZEPPLIN_MISSPELLED", "server.base_url"}, unused)
        self.assertEqual(result["largestFile"], 52428800)
        self.assertEqual(zig.title_at("other.example.com"), "Other")
        self.assertEqual(zig.limits(), ["9", "90"])
        zig.try_release("tool", "1.0.0", key=None).expect(401)

    def test_flags_win_and_a_file_with_crlf_and_trailing_commas_loads(self):
        text = re.sub(r"(?m)^(\w+ = [^#\n]*)", r"\1,", CONFIG) + "extra = { list = [1, 2,], }\n"
        text = "\ufeff" + text.replace("zig.example.com", "localhost:8080").replace("\n", "\r\n")
        flags = ["--user-per-hour", "5", "--json"]
        zig = Configured(self.store, text, *flags, RATE_LIMIT_AUTHENTICATED="90")
        result = json.loads(zig.output)
        self.assertEqual((result["public"], result["hosts"]), (False, []))
        self.assertEqual(result["settings"]["title"], "Tools, and more")
        self.assertEqual(result["settings"]["userPerHour"], 5)
        self.assertIn("anonymous uploads also need --public true", zig.output)

    def test_a_bad_file_creates_nothing(self):
        before = self.store.registry("list")
        for text, message in [
            ("", "no settings"),
            ('[auth]\nsecret = "hunter2', "zepplin.toml:2:"),
            ("[api]\nrate_limit_anonymous = 5,000", "zepplin.toml:2:"),
            ("[api]\nrate_limit_anonymous = -1", "api.rate_limit_anonymous"),
            ('[features]\nenable_web_ui = "hunter2"', "true or false"),
            ('[aliases]\ngood = "a/b"\nwrong = "../b"', 'alias "wrong"'),
        ]:
            with self.subTest(text):
                output = Configured(self.store, text, code=None).output
                self.assertIn(message, output)
                self.assertNotIn("hunter2", output)
        self.assertIn("zig", Configured(self.store, CONFIG, "--format", "npm", code=2).output)
        self.assertEqual(self.store.registry("list"), before)


if __name__ == "__main__":
    unittest.main()
