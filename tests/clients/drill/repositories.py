"""The drill's package repositories: one for each format, with the versions of one package."""

import functools

from fixtures import Files, Npm
from model import content

PACKAGE = "tool"
BUCKET = "packages"


class Existing:
    """Only builds requests. The base class would also create the repository."""

    def __init__(self):
        self.name, self.base = self.FORMAT, f"/r/{self.FORMAT}"


class ExistingFiles(Existing, Files):
    pass


class ExistingNpm(Existing, Npm):
    pass


FORMATS = {"files": ExistingFiles(), "npm": ExistingNpm()}


@functools.lru_cache(maxsize=64)
def artifact(format, version, source):
    """Each step compares every package, and an archive is slow to build."""
    return FORMATS[format].artifact(PACKAGE, version, content(*source))


def upload(format, version, package):
    return FORMATS[format].upload(PACKAGE, version, artifact(format, version, package.source))
