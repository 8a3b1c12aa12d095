"""Writes repositories of Maven, Go, Helm, Debian and RPM, and caches, groups and clean-up rules.

The upstream runs only while the sample is written, so a test gets only what the caches have stored.
"""

import archives
from formats import Cargo, Npm
from mock_upstream import MockUpstream
from more_formats import CACHEABLE, MORE_FORMATS, Debian, Rpm
from relayed import ROOTS, Origin
from sample_store import DIRECTORY, listen_at
from store import Request

# So long that no test depends on its date.
DAYS = "36500"


class Upstream(MockUpstream):
    """The repositories of another store."""

    server_bind = listen_at("upstream")

    def __init__(self, store):
        super().__init__(lambda handler: Origin.relay(self, handler))
        self.store, self.rewrite = store, lambda body: body


def publish(repository, version, package=None):
    return repository.published(package or repository.PACKAGE, version, size=50)


def expect_file(repository, version, artifact):
    """Reads it too, which makes a cache store it."""
    path = repository.download(repository.PACKAGE, version)
    repository.store.ask("GET", path).expect(200)
    repository.store.expect(path, "registry", sha256=archives.sha256(artifact))


def expect_listed(repository, *versions):
    store, package = repository.store, repository.PACKAGE
    assert repository.versions(package) == list(versions), repository.name
    path = repository.index(package)
    if isinstance(repository, Debian):
        # The order of its entries may change, so there is no hash to expect.
        path = path.replace("InRelease", "main/binary-amd64/Packages.gz")
        entries = [f"Package: {package}\nVersion: {version}\n" for version in versions]
        store.expect(path, "registry", gzip=True, contains=entries)
        return
    # The versions of an RPM repository are only in a compressed file whose name may change.
    contains = ["primary"] if isinstance(repository, Rpm) else versions
    store.expect(path, "registry", send=repository.ACCEPT, contains=contains)


def expect_signing_key(repository):
    if isinstance(repository, Debian | Rpm):
        path = f"{repository.base}/key.asc"
        key = repository.store.ask("GET", path).expect(200).body
        repository.store.expect(path, "registry", sha256=archives.sha256(key))


def write_hosted(store, kind):
    """Its clean-up rules have nothing to delete until a test publishes a third version."""
    repository, package = kind(store, name=f"hosted-{kind.FORMAT}"), kind.PACKAGE
    for version in ("1.0.0", "1.1.0"):
        expect_file(repository, version, publish(repository, version))
    expect_listed(repository, "1.0.0", "1.1.0")
    expect_signing_key(repository)
    rules = ["--keep-last=2", "--prerelease-days", DAYS]
    store.registry("cleanup", repository.name, *rules, "--save", "--yes")
    store.expected["repositories"].append(repository.name)
    for version, status in [("1.1.0", 409), ("1.2.0", 201)]:
        request = repository.upload(package, version, repository.artifact(package, version, b"new"))
        store.expect_write(request, status, "registry")
    run = Request("POST", f"/api/v1/repositories/{repository.name}/cleanup", b'{"delete":true}')
    store.expect_write(run, 200, "management")
    for version, status in [("1.0.0", 404), ("1.1.0", 200), ("1.2.0", 200)]:
        store.expect_afterwards(repository.download(package, version), "registry", status)


def write_cache(store, upstream, kind):
    """It holds 1.5.0, and 1.6.0, which a rule blocks."""
    origin, package = kind(upstream.store, name=f"origin-{kind.FORMAT}"), kind.PACKAGE
    artifacts = {version: publish(origin, version) for version in ("1.5.0", "1.6.0")}
    url = upstream.url + origin.base + ROOTS.get(kind.FORMAT, "")
    flags = ["--upstream", url, "--allow-private-upstream", "--upstream-user=anna"]
    # The lists have expired in every test, however soon it runs.
    flags.append("--list-ttl=1s")
    files = {"--upstream-secret-file": b"a sample password"}
    if kind in (Debian, Rpm):
        files["--upstream-keys"] = upstream.store.ask("GET", f"{origin.base}/key.asc").body
    for flag, data in files.items():
        (DIRECTORY / flag[2:]).write_bytes(data)
        flags += [flag, flag[2:]]
    cache = kind(store, *flags, name=f"cache-{kind.FORMAT}")
    for flag in files:
        (DIRECTORY / flag[2:]).unlink()
    assert cache.versions(package) == list(artifacts)
    expect_file(cache, "1.5.0", artifacts["1.5.0"])
    for blob in getattr(origin, "blobs", {}).get(artifacts["1.5.0"], []):
        path = cache.blob(package, archives.digest(blob))
        store.ask("GET", path).expect(200)
        store.expect(path, "registry", sha256=archives.sha256(blob))
    cache.read(package, "1.6.0").expect(200)
    rules = {
        Npm: ["--min-age", f"{DAYS}d", "--min-age-exempt", f"{package}@1.5.0"],
        Cargo: ["--allow", f"{package}@1.5.*"],
    }
    store.registry("set", cache.name, *rules.get(kind, ["--block", f"{package}@1.6.*"]))
    store.expect(cache.download(package, "1.6.0"), "registry", 403)
    store.expect(cache.index(package), "registry", send=kind.ACCEPT)
    store.registry("cleanup", cache.name, "--max-size=1GiB", "--save", "--yes")
    return cache, artifacts["1.5.0"]


def write_group(cache, artifact):
    """Its hosted member has another package, and it claims the names that begin with `claimed`."""
    store, kind = cache.store, type(cache)
    member = kind(store, name=f"member-{kind.FORMAT}")
    ours, claimed = (kind.PACKAGE.replace("tool", name) for name in ("ours", "claimed"))
    flags = ["--members", f"{member.name},{cache.name}", "--claims", claimed]
    group = kind(store, *flags, name=f"group-{kind.FORMAT}")
    published = publish(group, "1.0.0", ours)
    store.expect(group.download(ours, "1.0.0"), "registry", sha256=archives.sha256(published))
    expect_listed(group, "1.5.0")
    expect_file(group, "1.5.0", artifact)
    expect_signing_key(group)
    store.expect(group.download(kind.PACKAGE, "1.6.0"), "registry", 403)
    # A request to the upstream would end in 502.
    store.expect(group.download(claimed, "1.0.0"), "registry", 404)
    store.expect(group.download(ours, "1.5.0"), "registry", 404)


def expect_settings(store):
    listed = store.manage("GET", "repositories").expect(200).json()["repositories"]
    # The other fields are made for each response, and name the server's address.
    stored = ("name", "format", "kind", "prefix", "created", "settings", "sources", "cleanup")
    stored += ("formatName",)
    expected = [{field: it[field] for field in stored if field in it} for it in listed]
    store.expect("/api/v1/repositories", "management", json={"repositories": expected})
    store.expected["repositorySettings"] = {
        it["name"]: it["settings"] for it in listed if it["name"] in store.expected["repositories"]
    }


def write(store, upstream, phase):
    """The formats take turns, so that each kind of repository is in the indexes and in the log."""
    for kind in CACHEABLE[phase == "late" :: 2]:
        cache, artifact = write_cache(store, upstream, kind)
        if kind in MORE_FORMATS:
            write_hosted(store, kind)
        if kind in MORE_FORMATS or kind is Npm:
            write_group(cache, artifact)
    if phase == "late":
        expect_settings(store)
