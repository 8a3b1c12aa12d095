"""Compares a running store with a model. This is done after each step, and for restored copies."""

import repositories
import s3
from deployment import expect
from fixtures import Request
from outcomes import Unavailable, require
from repositories import FORMATS, PACKAGE

# A larger version is read whole when it is new and in thorough checks, and otherwise in a range
# of this length that moves with each step.
RANGE = 512 << 10

READABLE = "every acknowledged version is readable"
RIGHT_BYTES = "a read returns the bytes that were written"


def fetch(store, send, may_fail):
    """The response, or None if the bytes could not be read."""
    try:
        response = send() if may_fail else store.retry(send)
    except Unavailable:
        return None
    return None if response.status >= 500 else response


def read_version(store, bucket, key, version, may_fail=True, headers=None):
    headers = s3.customer_headers(version) | (headers or {})
    path = s3.version_path(bucket, key, version)
    return fetch(store, lambda: store.request("GET", path, headers=headers), may_fail)


def read_package(store, format, version, may_fail=True):
    request = Request("GET", FORMATS[format].download(PACKAGE, version))
    return fetch(store, lambda: store.send(request), may_fail)


def own_buckets(store):
    """The buckets that the drill's clients have created."""
    names = s3.list_buckets(store) - {repositories.BUCKET}
    return {name for name in names if not name.startswith(s3.KEPT_PREFIX)}


def unreadable(store, model):
    """Those doubtful versions and packages that cannot be read, by bucket, key and version ID."""
    found = {}
    for name, bucket in model.buckets.items():
        for key, version in bucket.objects():
            if version.doubtful and not read_version(store, name, key, version):
                found[name, key, version.id] = version
    for format, packages in model.repositories.items():
        for version, package in packages.items():
            if package.doubtful and package.published and not read_package(store, format, version):
                found[repositories.BUCKET, FORMATS[format].key(PACKAGE, version), "null"] = package
    return found


class Comparison:
    """`seen` has the serials of the versions that need not be read whole, and gets the others."""

    def __init__(self, store, model, seen=None, is_tier_down=False):
        self.store, self.model, self.is_tier_down = store, model, is_tier_down
        self.seen = set() if seen is None else seen

    def run(self):
        self.store.check_processes()
        listed = own_buckets(self.store)
        require(listed == self.model.buckets.keys(), "the buckets are those created", listed)
        for name, bucket in self.model.buckets.items():
            self.check_listing(name, bucket)
            for key, version in bucket.objects():
                if self.is_due(version):
                    self.check_version(name, key, version)
        for format, packages in self.model.repositories.items():
            self.check_packages(format, packages)
        self.check_rights()

    def may_fail(self, stored):
        return stored.doubtful or (self.is_tier_down and self.model.may_be_tiered(stored))

    def is_due(self, stored):
        """A read from a failing tier is retried for a while, so such reads take turns."""
        is_slow = self.is_tier_down and self.model.may_be_tiered(stored)
        return not is_slow or (stored.serial + self.store.turn) % 8 == 0

    def check_listing(self, name, bucket):
        """Also learns the IDs of versions whose writes were not acknowledged, or were restores."""
        listed = s3.list_versions(self.store, name)
        for key in sorted(listed.keys() | bucket.keys.keys()):
            rows, versions = listed.get(key, []), bucket.keys.get(key, [])
            pairs = list(zip(rows, versions, strict=False))
            require(
                len(rows) == len(versions)
                and all(
                    it.id in (row.id, None) and it.is_marker == row.is_marker for row, it in pairs
                ),
                "a listing shows the acknowledged versions, in order",
                f"{name}/{key} has {rows}, not {versions}",
            )
            for row, version in pairs:
                version.id = row.id

    def check_version(self, bucket, key, version):
        wanted, headers, what = version.body, {}, f"{bucket}/{key}: {version}"
        if len(wanted) > RANGE and version.serial in self.seen:
            first = self.store.turn * RANGE % len(wanted)
            wanted = wanted[first : first + RANGE]
            headers = {"Range": f"bytes={first}-{first + len(wanted) - 1}"}
        may_fail = self.may_fail(version)
        response = read_version(self.store, bucket, key, version, may_fail, headers)
        if not response and may_fail:
            return
        require(response and response.status in (200, 206), READABLE, f"{what}: {response}")
        require(response.body == wanted, RIGHT_BYTES, what)
        self.seen.add(version.serial)
        shown = attributes(response.headers)
        require(
            shown == (version.encryption, version.tags, version.lock),
            "a version keeps its encryption, tags and lock",
            f"{what} has {shown}",
        )

    def check_packages(self, format, packages):
        repository = FORMATS[format]
        request = Request("GET", repository.index(PACKAGE))
        index = fetch(self.store, lambda: self.store.send(request), may_fail=False)
        require(index, "a repository's index is readable", format)
        listed = set(repository.listed(index)) if expect(index, 200, 404).status == 200 else set()
        published = {version for version, package in packages.items() if package.published}
        require(listed == published, "an index lists the published versions", f"{format}: {listed}")
        for version, package in packages.items():
            if not self.is_due(package):
                continue
            may_fail = package.published and self.may_fail(package)
            response = read_package(self.store, format, version, may_fail)
            what = f"{format} {version}: {package}: {response}"
            if not package.published:
                require(response and response.status == 404, "an unpublished version is gone", what)
            elif response or not may_fail:
                require(response and response.status == 200, READABLE, what)
                wanted = repositories.artifact(format, version, package.source)
                require(response.body == wanted, RIGHT_BYTES, what)

    def check_rights(self):
        model = self.model
        disabled = [
            key for key, it in model.credentials.items() if not model.users[it.user].enabled
        ]
        for key in model.revoked + disabled:
            # The reason is checked, because policies might deny this request to a valid key too.
            response = self.store.retry(lambda key=key: self.store.request("GET", "/", key=key))
            is_rejected = response.status == 403 and b"InvalidAccessKeyId" in response.body
            require(is_rejected, "a revoked key is rejected", f"{key.access}: {response}")
        for key, credential in model.credentials.items():
            if key not in disabled:
                for name in model.buckets:
                    self.check_access(key, credential, name)

    def check_access(self, key, credential, name):
        bucket = self.model.buckets[name]
        path = f"/{name}/{min(filter(bucket.current, bucket.keys), default='absent')}"
        status = self.store.retry(lambda: self.store.request("HEAD", path, key=key)).status
        what = f"{credential.role or credential.user} gets {status} for {path}"
        if bucket.is_copy:
            require(status == 403, "a restored copy is closed to users", what)
        elif self.model.denies(credential, name):
            require(status == 403, "a Deny holds", what)
        else:
            # Without its key, an object with SSE-C gives 400.
            require(status in (200, 400, 404), "a valid key works", what)


def attributes(headers):
    """The encryption, the number of tags and the lock that a response shows."""

    def shown(kinds):
        # The first header of each kind is the one that responses repeat.
        first = {kind: next(iter(sent.items())) for kind, sent in kinds.items() if sent}
        return next(
            (kind for kind, (name, value) in first.items() if headers[name] == value), "none"
        )

    return shown(s3.ENCRYPTIONS), int(headers.get("x-amz-tagging-count", 0)), shown(s3.LOCKS)
