"""Sends each request of a test to the next node, on both ports."""

import itertools
import json

from nodes import ROOT, Request
from store import Store, Wire


class Rotation(Store):
    """Stands in for a `Store`. Like a balancer, it has one host name: that of the first node."""

    def __init__(self, nodes):
        self.turns = itertools.cycle(nodes)
        self.folder, self.host, self.url = nodes[0].folder, nodes[0].host, nodes[0].url

    @property
    def port(self):
        return next(self.turns).port

    @property
    def management(self):
        return next(self.turns).management

    def begin(self, request, key=ROOT):
        return super().begin(request._replace(headers={"Host": self.host, **request.headers}), key)


class Browser:
    """A console session, which can be used on any node."""

    def __init__(self, node, name=ROOT.access, password=ROOT.secret):
        self.cookie = None
        body = json.dumps({"name": name, "password": password}).encode()
        response = self.send(node, "POST", "/api/v1/session", body).expect(200, 201)
        self.cookie = response.headers["Set-Cookie"].split(";")[0]

    def send(self, node, method, path, body=b""):
        headers = {"x-coffer-console": "1", "Cookie": self.cookie}
        return Wire(node.management, Request(method, path, body, headers)).send(body).answer()
