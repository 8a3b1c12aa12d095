"""Unsigned HTTP requests to the server under test, as a browser sends them. Redirects are never
followed, and the Host header never chooses the address."""

import http.client
import json
import re
from typing import NamedTuple
from urllib.parse import urlsplit

from common import ENDPOINT, Case


class Response(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    @property
    def error(self):
        """The status and the code of an XML error."""
        code = re.search(rb"<Code>(.*?)</Code>", self.body)
        return self.status, code and code[1].decode()


def connect():
    return http.client.HTTPConnection(urlsplit(ENDPOINT).netloc, timeout=30)


def receive(connection):
    response = connection.getresponse()
    received = Response(response.status, response.headers, response.read())
    connection.close()
    return received


def send(method, path, headers=None, body=None):
    connection = connect()
    connection.request(method, path, body, headers or {})
    return receive(connection)


class WebCase(Case):
    def set_policy(self, *statements):
        """Statements apply to everybody and, by default, to all objects."""
        defaults = {"Principal": "*", "Resource": f"arn:aws:s3:::{self.bucket}/*"}
        policy = {"Version": "2012-10-17", "Statement": [defaults | it for it in statements]}
        self.s3.delete_public_access_block(Bucket=self.bucket)
        self.s3.put_bucket_policy(Bucket=self.bucket, Policy=json.dumps(policy))
