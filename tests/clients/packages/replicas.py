"""What the tests of retention and replication share: sweeps, batches, followers, comparisons."""

import hashlib
import json

from declarative import DeclarativeCase, Repository
from store import ROOT, Store, until


def path_of(repository, endpoint):
    return f"repositories/{repository.name}/{endpoint}"


def sweep(repository, dry_run=False):
    request = {"dryRun": dry_run}
    return repository.store.manage("POST", path_of(repository, "sweep"), request).expect(200).json()


def delete(repository, artifact):
    namespace, name, version = artifact.split("/", 2)
    request = {"name": f"{namespace}/{name}", "version": version}
    repository.store.manage("POST", path_of(repository, "delete"), request).expect(204)


def versions(repository, package):
    """`VERSION/VARIANT` of each artifact, the highest first."""
    pages = repository.pages(f"/v1/{package}/versions")
    return [f"{row['version']}/{row['variant']}" for page in pages for row in page["versions"]]


def digests(repository):
    """The digests of the stored blobs."""
    keys = repository.objects(".coffer/declarative/blobs/")
    return {"sha256:" + key.rpartition("/")[2] for key in keys}


def contents(repository):
    """Everything that a client can read: packages, their metadata and bytes, and their tags."""
    found = {}
    for page in repository.pages("/v1/packages"):
        for row in page["packages"]:
            package = f"{row['namespace']}/{row['name']}"
            found[package] = repository.get(f"/v1/{package}/tags").expect(200).json()["tags"]
            for version in versions(repository, package):
                artifact = f"{package}/{version}"
                metadata = repository.get(f"/v1/{artifact}/meta").expect(200).json()
                found[artifact] = metadata, repository.fetch(artifact).expect(200).body
    return found


def batch_of(repository, query=""):
    return repository.get(f"/-/events?{query}").expect(200).json()


def apply(repository, batch, **more):
    request = {"batch": json.dumps(batch), **more}
    return repository.store.manage("POST", path_of(repository, "events"), request)


def rechain(batch):
    """Recomputes the hashes of an edited batch, as a dishonest source would."""
    previous = batch["events"][0]["previous"]
    for event in batch["events"]:
        event["previous"] = previous
        text = json.dumps(event, sort_keys=True, separators=(",", ":"), ensure_ascii=False)
        previous = hashlib.sha256(text.encode()).hexdigest()
    return {**batch, "hash": previous}


def follow_url(repository, url, key=ROOT):
    request = {"url": url, "token": key.token}
    repository.store.manage("PUT", path_of(repository, "follow"), request).expect(200, 204)


def follow(repository, source, key=ROOT):
    follow_url(repository, source.store.url + source.base, key)


def status(repository):
    return repository.store.manage("GET", path_of(repository, "replication")).expect(200).json()


def catch_up(follower, source):
    head = batch_of(source, "limit=1")["head"]
    try:
        until("the follower has caught up", lambda: status(follower).get("position") == head)
    except AssertionError as error:
        raise AssertionError(f"{error}: {status(follower)}") from None


def error_with(follower, text):
    """Waits until the follower reports an error with this text."""
    try:
        until(f"the error has {text!r}", lambda: text in (status(follower).get("error") or ""))
    except AssertionError as error:
        raise AssertionError(f"{error}: {status(follower)}") from None


class ReplicaCase(DeclarativeCase):
    """Tests with two stores: `store` has the sources, and `other` the followers."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.other = Store()
        cls.addClassCleanup(cls.other.remove)

    def setUp(self):
        super().setUp()
        if self.other.process.poll() is not None:
            self.other.start()
        self.addCleanup(self.other.check_log)

    def with_gc(self, keep=None, grace=0, rrule=None):
        """The default schema, which sweeps only on request unless a rule is given."""
        schema = self.schema()
        gc = schema["gc"]
        gc["sweep"]["sweep_unreferenced_after_seconds"] = grace
        gc["sweep"]["schedule"] = {"rrule": rrule}
        if rrule is None:
            del gc["sweep"]["schedule"]
        if keep is not None:
            gc["retention"]["keep_last_n_versions"] = keep
        return schema

    def source(self, schema=None, **terms):
        return Repository(self.store, schema, **terms)

    def replica(self, schema=None, store=None, **terms):
        """An empty repository that may follow one on this machine."""
        store = store or self.other
        repository = Repository(store, schema, allowPrivateUpstream=True, **terms)
        self.addCleanup(store.manage, "DELETE", path_of(repository, "follow"))
        return repository
