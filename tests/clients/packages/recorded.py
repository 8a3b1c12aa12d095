"""What real clients have sent, and what they were answered, is in `recorded/`. Here it is sent again.

`record.py` writes those files anew, after an answer was changed on purpose or for a newer client.
"""

import base64
import glob
import gzip
import json
import os
import re
import unittest

from formats import FORMATS
from store import Case, Request

FOLDER = os.path.join(os.path.dirname(os.path.abspath(__file__)), "recorded")
HEADERS = """content-type content-range range location link vary www-authenticate etag cache-control
    content-encoding docker-content-digest x-checksum-sha256""".split()
# What differs from run to run and comes back in later requests: a pass, the id of an upload or an
# entity tag, a revision of npm.
TOKENS = re.compile(r"\b[0-9a-f]{64}\.\d+\.\w+|\b[0-9a-f]{32}(?:-[0-9a-f]{8})?\b|\b\d+-1[0-9a-f]{10}\b")
TIMES = re.compile(r"\d{4}-\d\d-\d\dT[\d:.]+Z")


def as_text(data):
    try:
        return data.decode()
    except UnicodeDecodeError:
        return {"base64": base64.b64encode(data).decode()}


def as_bytes(text):
    return text.encode() if isinstance(text, str) else base64.b64decode(text["base64"])


def noted(answer):
    """An answer as it is recorded."""
    headers = {name: answer.headers[name] for name in HEADERS if name in answer.headers}
    body = gzip.decompress(answer.body) if "content-encoding" in headers else answer.body
    text = json.dumps({"status": answer.status, **headers, "body": as_text(body)})
    return json.loads(TIMES.sub("TIME", text))


def repository_for(store, client, kind):
    kind = next(it for it in FORMATS if it.FORMAT == kind)
    return kind(store, "--replace", "false", name=f"for-{client}")


class Replay(Case):
    def replay(self, client, recording):
        repository_for(self.store, client, recording["format"])
        renamed = {}
        for exchange in recording["exchanges"]:
            asked = json.dumps(exchange["request"])
            asked = json.loads(TOKENS.sub(lambda it: renamed.get(it[0], it[0]), asked))
            method, path = asked["line"].split(" ")
            request = Request(method, path, as_bytes(asked["body"]), asked["headers"])
            then = json.dumps(exchange["answer"], indent=1)
            now = json.dumps(noted(self.store.send(request, None)), indent=1)
            self.assertEqual(TOKENS.sub("*", now), TOKENS.sub("*", then), asked["line"])
            renamed.update(zip(TOKENS.findall(then), TOKENS.findall(now)))

    def test_each_client_is_answered_as_before(self):
        files = sorted(glob.glob(f"{FOLDER}/*.json"))
        self.assertGreaterEqual(len(files), 7)
        for path in files:
            client = os.path.basename(path).removesuffix(".json")
            with self.subTest(client), open(path) as file:
                self.replay(client, json.load(file))


if __name__ == "__main__":
    unittest.main()
