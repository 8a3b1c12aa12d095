"""Writes repositories of NuGet, conda and Hugging Face, an import of packages, and advisories."""

import archives
import hub
import osv
from conda_packages import Conda
from formats import Npm
from more_formats import Helm
from nuget_fixtures import Nuget
from outbound import TOKEN, create_target, expect_target
from repository_kinds import expect_file, expect_listed, publish
from sample_store import content


def write_hosted(store, kind, phase):
    repository, package = kind(store, name=f"{kind.FORMAT}-{phase}"), kind.PACKAGE
    for version in ("1.0.0", "1.1.0"):
        expect_file(repository, version, publish(repository, version))
    expect_listed(repository, "1.0.0", "1.1.0")
    for version, status in [("1.1.0", 409), ("1.2.0", 201)]:
        request = repository.upload(package, version, repository.artifact(package, version, b"new"))
        store.expect_write(request, status, "registry")
    versions = ["1.0.0", "1.1.0", "1.2.0"]
    store.expect_afterwards(repository.index(package), "registry", contains=versions)
    return repository.name


def write_model(store, phase):
    """Two commits, with a file in LFS."""
    repository = hub.Repository(store)
    base = f"/r/{repository.name}"
    for files in [
        {"config.json": b"{}", "model.safetensors": content(phase, 20_000)},
        {"config.json": b'{"layers": 2}'},
    ]:
        commit = repository.upload(files)
        for name, data in files.items():
            path = f"{base}/{hub.MODEL}/resolve/{commit}/{name}"
            store.expect(path, "registry", sha256=archives.sha256(data))
    store.expect(f"{base}/api/models/{hub.MODEL}/revision/main", "registry", json={"sha": commit})
    return repository.name


def write_import(store, upstream, phase):
    """The imported repository also responds at the path that its source had."""
    origin, name = Helm(upstream.store, name=f"source-{phase}"), f"moved-{phase}"
    artifact = publish(origin, "1.0.0")
    create_target(store, name, "registry", upstream.url + origin.base, token_file=TOKEN)
    expect_target(store, name)
    store.coffer("import", "packages", name, "--format=helm", "--into", name)
    store.registry("set", name, "--old-paths", f"/repository/{name}")
    file = origin.download(origin.PACKAGE, "1.0.0").removeprefix(origin.base)
    for base in (f"/r/{name}", f"/repository/{name}"):
        store.expect(base + file, "registry", sha256=archives.sha256(artifact))
    return name


def write_advisory(store, upstream, phase):
    """A cache holds two versions, and an advisory blocks the first."""
    origin, package = Npm(upstream.store, name=f"flawed-{phase}"), Npm.PACKAGE
    artifacts = {version: publish(origin, version) for version in ("1.0.0", "2.0.0")}
    flags = ["--upstream", upstream.url + origin.base, "--allow-private-upstream"]
    cache = Npm(store, *flags, name=f"advised-{phase}")
    cache.read(package, "1.0.0").expect(200)
    expect_file(cache, "2.0.0", artifacts["2.0.0"])
    osv.load(cache, osv.advisory("GHSA-aaaa", package, "2.0.0"))
    store.registry("set", cache.name, "--block-severity=high")
    cache.read(package, "1.0.0").expect(403)
    store.expect(cache.download(package, "1.0.0"), "registry", 403, contains=["GHSA-aaaa"])


def write(store, upstream, phase):
    names = [write_hosted(store, kind, phase) for kind in (Nuget, Conda)]
    names += [write_model(store, phase), write_import(store, upstream, phase)]
    write_advisory(store, upstream, phase)
    store.expected["repositories"] += names
