"""The drill's package repositories: one for each format, with the versions of one package."""

from fixtures import Files, Npm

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


def artifact(format, version, package):
    return FORMATS[format].artifact(PACKAGE, version, package.body)


def upload(format, version, package):
    return FORMATS[format].upload(PACKAGE, version, artifact(format, version, package))
