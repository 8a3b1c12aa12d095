"""A run with two sites. Between steps, `store` is the primary and `standby` follows it."""

import contextlib
import dataclasses
import functools
import re
import types

import s3
from checks import RIGHT_BYTES, Comparison, attributes, own_buckets, read_version
from fixtures import Hook, Link
from model import Bucket, Version
from outcomes import Failure, eventually, require
from world import World

NOT_LOST = "an acknowledged version is at the primary, in a kept bucket, or at the other site"


def status(site):
    return site.get("site")["pair"]


def role(site):
    return status(site)["this"]["role"]


def has_conflict_alert(site):
    alerts = site.get("alerts")["alerts"]
    return any((it["id"], it["severity"]) == ("site:conflict", "critical") for it in alerts)


def read(site, bucket, key, version, id):
    """The response for this ID, if it has the bytes of this version."""
    response = read_version(site, bucket, key, dataclasses.replace(version, id=id), may_fail=False)
    return (
        response if response and (response.status, response.body) == (200, version.body) else None
    )


def has_bytes(site, bucket, key, version):
    rows = s3.list_versions(site, bucket, key).get(key, [])
    return any(read(site, bucket, key, version, row.id) for row in rows if not row.is_marker)


def has_kept(site, bucket, key, version):
    kept = [it["name"] for it in site.get("site")["kept"]]
    return any(has_bytes(site, name, f"objects/{bucket}/{key}", version) for name in kept)


def await_model(site, model):
    """Waits until a site is as in this model, which revocations reach in the background."""
    failures = []

    def matches():
        try:
            Comparison(site, model).run()
        except Failure as failure:
            failures.append(failure)
            return False
        return True

    rule = "a site that follows no other keeps its data, and gets the other's revocations"
    eventually(rule, matches, lambda: failures[-1], limit=30)


def first_id(version_id):
    """Two primaries give the same IDs to different versions. Where they meet, one is renamed."""
    renamed = re.fullmatch(r"r\.(\w{16})\.\w+", version_id or "")
    return f"v{renamed[1]:0>31}" if renamed else version_id


class PairedWorld(World):
    def __init__(self, setup, cleanup, counts):
        super().__init__(setup, cleanup, counts)
        self.standby = self.deploy(setup.second)
        self.standby.start()
        self.sites = self.store, self.standby
        # The link that leads to each site.
        self.to = {site: cleanup.enter_context(Link(site.nodes)) for site in self.sites}
        self.is_paired = False
        # Every object version that a site has acknowledged, with its bucket and key, by serial.
        self.written = {}
        # The serials of those that a site has deleted or overwritten before it had to step down.
        self.removed_by_losers = set()

    def nodes(self):
        return [node for site in self.sites for node in site.nodes]

    def step(self, step):
        """Pairs in the first step, so that a failure to pair is reported like any other."""
        if not self.is_paired:
            store, root = self.store, self.root
            key = "--access-key", root.access, "--secret-file", store.file("secret", root.secret)
            url = self.to[self.standby].url
            store.run("target", "create", "second", "--url", url, *key, "--no-test")
            store.run(
                "site", "pair", "second", "--allow-plaintext", "--own-url", self.to[store].url
            )
            self.is_paired = True
        self.standby.turn += 1
        return super().step(step)

    @functools.cached_property
    def hook(self):
        test = types.SimpleNamespace(addCleanup=self.cleanup.callback)
        return Hook(test, types.SimpleNamespace(coffer=self.store.run))

    def check(self, thorough=False):
        for site in self.sites:
            site.check_processes()
        super().check(thorough)
        self.remember()

    def remember(self):
        for name, bucket in self.model.buckets.items():
            self.written |= {it.serial: (name, key, it) for key, it in bucket.objects()}

    @contextlib.contextmanager
    def at(self, site, model):
        """Directs operations to this site, and to this model of it."""
        saved, self.store, self.model = (self.store, self.model), site, model
        try:
            yield
            self.remember()
        finally:
            self.store, self.model = saved

    def other_than(self, site):
        return next(it for it in self.sites if it is not site)

    def lead(self, site, model):
        self.store, self.standby, self.model = site, self.other_than(site), model

    def sync(self):
        rule, standby = "the other site becomes the standby", self.standby
        eventually(rule, lambda: role(standby) == "standby", lambda: status(standby))
        self.store.run("site", "status", "--wait", "--timeout", "90s")

    def switch(self):
        self.standby.run("site", "promote", "--yes", "--timeout", "90s")
        self.lead(self.standby, self.model)

    def check_pair(self):
        """Once the standby is current, both sites are as in the model."""
        self.sync()
        self.check()
        if leftovers := self.leftovers():
            self.take_over(leftovers)
        Comparison(self.standby, self.model).run()
        result = self.store.attempt("site", "verify")
        require(result.code == 0, "a current standby is verified as equal", result.output)
        response = self.standby.retry(lambda: self.standby.request("PUT", "/rejected"))
        require(response.status == 403, "a standby rejects writes", response)

    def leftovers(self):
        """The locked versions that only the standby has."""
        if "locked" not in own_buckets(self.standby):
            return []
        ours = self.model.buckets.get("locked", Bucket(versioned=True))
        ids = {(key, it.id) for key, it in ours.versions()}
        listed = s3.list_versions(self.standby, "locked")
        there = {(key, row.id) for key, rows in listed.items() for row in rows} - ids
        there = {(key, first_id(it)) for key, it in there}
        written = self.written.values()
        shared = {it.serial for _, it in ours.objects()}
        locked = [it for it in written if it[2].lock != "none" and it[2].serial not in shared]
        return [it for it in locked if (it[1], first_id(it[2].id)) in there]

    def take_over(self, leftovers):
        """Only a switch can make the sites equal, since the standby may not remove these."""
        result, before = self.store.attempt("site", "verify"), self.model
        for bucket, key, _ in leftovers:
            is_named = f"Bucket {bucket}:" in result.stdout and key in result.stdout
            require(is_named, "verify names what only the standby has", result.output)
        self.switch()
        self.sync()
        self.learn_objects()
        self.require_survival(before.beyond(self.model) + leftovers, [])

    def require_survival(self, versions, keepers):
        """Each is at the primary, or one of these sites has kept it."""
        for bucket, key, version in versions:

            def has(site, at=(bucket, key, version)):
                return at[0] in s3.list_buckets(site) and has_bytes(site, *at)

            is_safe = any(has_kept(it, bucket, key, version) or has(it) for it in keepers)
            require(is_safe or has(self.store), NOT_LOST, f"{bucket}/{key}: {version}")

    def learn_objects(self):
        """Takes the primary's objects as they are, where the design leaves the outcome open."""
        model, names = self.model.copy(), own_buckets(self.store)
        model.buckets = {name: it for name, it in model.buckets.items() if name in names}
        for name in sorted(names):
            versioning = s3.texts(s3.read(self.store, f"/{name}?versioning"), "Status")
            bucket = model.buckets.setdefault(name, Bucket(versioned=versioning == ["Enabled"]))
            listed = s3.list_versions(self.store, name).items()
            bucket.keys = {
                key: [self.identify(name, key, it) for it in rows] for key, rows in listed
            }
        self.model = model

    def identify(self, bucket, key, row):
        if row.is_marker:
            return Version(source=None, id=row.id)
        candidates = [it for *at, it in reversed(self.written.values()) if at == [bucket, key]]
        for version in sorted(candidates, key=lambda it: it.id != row.id):
            if response := read(self.store, bucket, key, version, row.id):
                encryption, tags, lock = attributes(response.headers)
                return dataclasses.replace(
                    version, id=row.id, encryption=encryption, tags=tags, lock=lock
                )
        raise Failure(RIGHT_BYTES, f"nobody has written {bucket}/{key}: {row}")
