"""A layer above the 5 GiB that one part of S3 may have, in one request, as skopeo and docker send it."""

import hashlib
import http.client
import unittest

from archives import pattern
from formats import Oci
from store import Case, Request

MIB = 1 << 20
PIECES = 5 * 1024 + 1


class LargeLayer(Case):
    def test_pushed_mounted_and_pulled(self):
        repository, store, filling = Oci(self.store), self.store, pattern(1, MIB - 8)
        location, sent = repository.begin("app"), hashlib.sha256()

        def push():
            wire = store.begin(Request("PATCH", location, b"", {"Content-Length": PIECES * MIB}))
            for number in range(PIECES):
                piece = number.to_bytes(8, "big") + filling
                sent.update(piece)
                wire.send(piece)
            self.assertEqual(wire.answer().expect(202).headers["Range"], f"0-{PIECES * MIB - 1}")

        self.assertLess(store.growth_during(push), 200 * MIB)
        named = f"sha256:{sent.hexdigest()}"
        store.send(repository.completion(location, named)).expect(201)
        mount = f"{repository.base}/other/blobs/uploads/?mount={named}&from={repository.name}/app"
        store.ask("POST", mount).expect(201)
        self.assertLess(store.live_bytes(), 6 << 30)
        wire = store.begin(Request("GET", repository.blob("other", named)))
        with wire.socket, http.client.HTTPResponse(wire.socket) as response:
            response.begin()
            self.assertEqual(hashlib.file_digest(response, "sha256").digest(), sent.digest())


if __name__ == "__main__":
    unittest.main()
