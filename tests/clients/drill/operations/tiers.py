"""Moving data to the tier and back."""

import repositories
import s3
from deployment import expect
from fixtures import ROOT
from other_store import TIER_BUCKET
from outcomes import Skipped, choose, eventually, require
from repositories import FORMATS, PACKAGE
from s3 import CLASS
from steps import operation

NEEDS_TIER = ("end_outages", "repair")
# Lifecycle rules leave smaller versions alone, unless they filter by size.
TRANSITION_MIN = 128 << 10
INDEXES = tuple(range(5))


def ensure_tier(world):
    store, model = world.store, world.model
    if model.has_tier:
        return
    target = f"other-{next(world.numbers)}"
    key = "--access-key", ROOT.access, "--secret-file", store.file("secret", ROOT.secret)
    store.run("target", "create", target, "--url", world.other.tier_relay.url, *key)
    store.run("tier", "create", CLASS, "--target", target, "--bucket", TIER_BUCKET)
    # The objects of an earlier tier still have its class.
    store.run("tier", "confirm", CLASS, "--yes")
    model.has_tier = True


def await_tier(world, rule, condition, limit=60):
    def shown():
        return world.store.get("tiers")["tiers"][0]

    eventually(rule, lambda: condition(shown()), shown, limit)


def await_moves(world):
    """Waits until the tier has what belongs there, unless a fault or a backup holds that up."""
    model = world.model
    if not model.has_tier or world.is_tier_down or world.is_tier_lost or model.doubtful():
        return
    if world.running_backup:
        return
    versions = [it for bucket in model.buckets.values() for _, it in bucket.objects()]
    due = sum(1 for it in versions if it.cold and it.body and not it.is_recalled)

    def has_moved(tier):
        return tier["versions"] >= due and not tier["queued"] and not tier["restoring"]

    await_tier(world, "versions with the tier's class move there", has_moved)


def current_objects(model, bucket):
    """What a lifecycle rule of this bucket applies to, by key."""
    if bucket == repositories.BUCKET:
        return {
            FORMATS[format].key(PACKAGE, version): package
            for format, packages in model.repositories.items()
            for version, package in packages.items()
            if package.published
        }
    found = model.buckets[bucket]
    return {key: found.current(key) for key in found.keys if found.current(key)}


def move_by_rule(world, bucket, any_size):
    store, smallest = world.store, 2 if any_size else TRANSITION_MIN
    due = current_objects(world.model, bucket)
    due = {key: it for key, it in due.items() if it.source[1] >= smallest}
    if not due:
        raise Skipped
    ensure_tier(world)
    for stored in due.values():
        stored.cold = True
    flags = ["--larger-than", "1"] if any_size else []
    store.run("bucket", "lifecycle", "add", bucket, "--transition", f"{CLASS}=0", "--yes", *flags)

    def waiting():
        listed = s3.list_versions(store, bucket)
        return [key for key in due if listed[key][-1].storage_class != CLASS]

    eventually("a lifecycle rule acts", lambda: not waiting(), waiting)
    # With a lasting rule, the model could not tell which later writes must survive an outage.
    expect(store.request("DELETE", f"/{bucket}?lifecycle"), 204)
    world.kill_if_planned()
    await_moves(world)


@operation(3, after=NEEDS_TIER, killable=True, index=INDEXES, any_size=(False, True))
def transition(world, index, any_size):
    move_by_rule(world, choose(sorted(world.model.buckets), index), any_size)


@operation(1, after=NEEDS_TIER, any_size=(False, True))
def transition_packages(world, any_size):
    # A rule also reaches the files of unpublished versions, under keys that the model lacks.
    for packages in world.model.repositories.values():
        for package in packages.values():
            package.cold |= not package.published
    move_by_rule(world, repositories.BUCKET, any_size)
    files = current_objects(world.model, repositories.BUCKET)
    for key, rows in s3.list_versions(world.store, repositories.BUCKET).items():
        is_file = key in files or "/.coffer/deleted/" in key
        stays = rows[-1].storage_class != CLASS
        require(is_file or stays, "a repository's metadata stays on the drives", key)


@operation(1, after=(*NEEDS_TIER, "finish_backup"), killable=True, index=INDEXES)
def restore_object(world, index):
    model = world.model
    found = [(name, *it) for name, bucket in model.buckets.items() for it in bucket.objects()]
    *at, version = choose([it for it in found if model.may_be_tiered(it[2])], index)
    await_moves(world)
    body = b"<RestoreRequest><Days>3000</Days></RestoreRequest>"
    with world.change():
        version.is_recalled = True
        path = s3.version_path(*at, version, "restore")
        # An empty version is in no tier, and gets 403.
        expect(world.store.request("POST", path, body), *((200, 202) if version.body else (403,)))


@operation(1, after=(*NEEDS_TIER, "finish_backup"))
def count_tier_files(world):
    """A file that the store does not count would never be deleted."""
    if not world.model.has_tier:
        raise Skipped
    await_moves(world)

    def is_counted(tier):
        files = world.other.tier_files() - world.foreign_files
        return len(files) <= tier["files"] + tier["deletedFiles"]

    await_tier(world, "the store knows all of its files in the tier", is_counted, limit=10)
