"""Temporary keys and bearer tokens work on every node, and end on all of them at once."""

import unittest

from nodes import Cluster, Request

# isort: split
from sessions import assume, create_role, create_token, with_bearer


class TemporaryCredentials(unittest.TestCase):
    def test_issued_and_revoked_through_followers(self):
        with Cluster(3) as cluster:
            first, second = cluster.followers()
            role = create_role(first, "readwrite")
            first.signed(Request("PUT", "/data")).expect(200)

            def statuses(session, token):
                put = Request("PUT", "/data/file", b"text")
                return {
                    (node.signed(put, session).status, with_bearer(node, token.token).status)
                    for node in cluster.nodes
                }

            session, token = assume(second, role), create_token(first, scope="read")
            self.assertEqual(statuses(session, token), {(200, 200)})
            first.coffer("role", "revoke-sessions", role)
            second.coffer("token", "delete", token.id)
            self.assertEqual(statuses(session, token), {(403, 401)})

            session, token = assume(first, role), create_token(second, scope="read")
            for overlap, expected in ((3600, (200, 200)), (0, (403, 401))):
                second.manage("POST", "signing-keys", {"overlapSeconds": overlap}).expect(201)
                self.assertEqual(statuses(session, token), {expected})


if __name__ == "__main__":
    unittest.main()
