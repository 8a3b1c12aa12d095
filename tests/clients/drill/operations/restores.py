"""Restoring a bucket into the running store, and restoring the whole store."""

import contextlib
import dataclasses

import s3
from checks import Comparison
from deployment import Deployment, Shape, wait_for
from model import Bucket, new_serial
from outcomes import Failure, Skipped, choose, require
from s3 import CLASS
from steps import operation

from .backups import await_idle, location, newest_complete
from .objects import BUCKETS
from .tiers import await_moves

# Backups refer to the tier, and the server runs one job at a time.
READY = ("end_outages", "finish_backup")
RESTORES = "the newest complete backup restores"
AGES = (0, 1)


def restore_into(world, age, wanted, suffix):
    intact = [
        it
        for it in reversed(world.backups)
        if it.is_complete and not it.is_rotten and not it.model.doubtful()
    ]
    backup = choose(intact, age)
    name = choose([it for it in (wanted, *BUCKETS) if it in backup.model.buckets], 0)
    store, saved, into = world.store, backup.model.buckets[name], name + suffix
    flags = ["--number", backup.number, "--bucket", name] + ["--as", into] * bool(suffix)
    if world.planned_kill:
        # The manual says that an interrupted restore is finished by running it again.
        interrupted = store.launch("restore", *location(world, store), *flags)
        world.kill_if_planned()
        wait_for(interrupted)
        await_idle(world)
    result = store.attempt("restore", *location(world, store), *flags)
    if into not in world.model.buckets:
        require(result.code == 0, "a bucket restores", result.output)
        denied = backup.model.denied_users(name) if suffix else set(saved.denied)
        world.model.buckets[into] = Bucket(saved.versioned, denied=denied, is_copy=bool(suffix))
    bucket, listed = world.model.buckets[into], s3.list_versions(store, into)
    # The server may reject a restore that would hide objects, but no other.
    has_conflict = bucket.versioned and any(map(bucket.current, saved.keys))
    require(result.code == 0 or has_conflict, "a bucket restores", result.output)
    for key, versions in saved.keys.items():
        added = adopt(bucket, key, versions, len(listed.get(key, [])), f"{into}/{key}")
        world.model.has_kms_key |= any(it.encryption == "sse-kms" for it in added)
        if result.code == 0 and saved.current(key):
            require(bucket.current(key), "a restore brings back missing objects", f"{into}/{key}")


def adopt(bucket, key, saved, listed, what):
    """Adds the restored versions to the model. The next check compares their bytes."""
    present = len(bucket.keys.get(key, []))
    count = listed - present
    if bucket.current(key):
        require(count <= 0, "a restore does not replace or hide an existing object", what)
    elif not present:
        require(count in (0, len(saved)), "a restore brings back all versions", what)
    added = saved[-count:] if count > 0 else []
    for version in added:
        bucket.add(key, dataclasses.replace(version, id=None, serial=new_serial()))
    return added


@operation(2, after=(*READY, "repair"), killable=True, age=AGES, bucket=BUCKETS)
def restore_bucket(world, age, bucket):
    restore_into(world, age, bucket, "")


@operation(3, after=(*READY, "repair"), killable=True, age=AGES, bucket=BUCKETS, both=(False, True))
def restore_as(world, age, bucket, both):
    """With `both`, the other backup follows, as when an administrator looks for the right one."""
    restore_into(world, age, bucket, "-copy")
    if both:
        world.check()
        restore_into(world, age + 1, bucket, "-copy")


def restore_store(world, backup, store):
    """Restores into the first node, which in a cluster then founds it with the empty ones."""
    source, *flags = location(world, store)
    flags += ["--number", backup.number, "--store-key-file", store.file("key", backup.store_key)]
    restore = ["restore", source, *store.nodes[0].drives, *flags]
    # The model has the rights of this backup alone. The last release lacks the flag.
    result = store.attempt(*restore, "--keep-revoked")
    return store.attempt(*restore) if "unexpected argument" in result.output else result


def check_restored(store, model):
    try:
        Comparison(store, model).run()
    except Failure as failure:
        raise Failure(f"{failure.rule} after a restore", failure.details) from failure


@operation(1, after=READY, drives=(1, 4))
def practise_restore(world, drives):
    """The copy runs beside the original, and has the objects and rights of the backup."""
    if not (backup := newest_complete(world)):
        raise Skipped
    has_tier = backup.model.has_tier
    await_moves(world)
    files = world.other.tier_files() if has_tier else set()
    with contextlib.closing(Deployment(Shape(1, drives, 0), lambda: backup.model.root)) as copy:
        result = restore_store(world, backup, copy)
        if result.code != 0:
            require(backup.is_rotten, RESTORES, result.output)
            return
        copy.start()
        check_restored(copy, backup.model)
    if has_tier:
        world.foreign_files |= world.other.tier_files() - files
    if world.model.has_tier and not world.is_tier_lost:
        world.store.run("tier", "claim", CLASS, "--yes")


@operation(1, after=(*READY, "repair"))
def recover(world):
    """The store is lost, and its newest complete backup takes its place."""
    backup = newest_complete(world)
    if not backup or backup.is_rotten:
        raise Skipped
    lost = world.model
    world.store.kill(world.store.up())
    world.store = store = world.deploy()
    result = restore_store(world, backup, store)
    require(result.code == 0, RESTORES, result.output)
    world.model = model = backup.model.copy()
    world.root, world.is_restored, world.packed = model.root, True, []
    newer = [lost.root, *lost.credentials, *lost.revoked]
    model.revoked += [
        it for it in newer if it not in (model.root, *model.credentials, *model.revoked)
    ]
    if lost.has_tier or model.has_tier:
        world.foreign_files |= world.other.tier_files() - backup.tier_files
    store.start()
    check_restored(store, model)
    # The last release pauses nothing, and exits with 2 because it lacks this command.
    result = store.attempt("backup", "resume")
    require(result.code in (0, 2), "a valid command succeeds", result.output)
    world.needs_repair = bool(model.doubtful())
    if model.has_tier:
        # The original may have lost or deleted the tier since.
        store.run("tier", "claim", CLASS, "--force", "--yes")
        store.run("tier", "confirm", CLASS, "--yes")
    world.perform("repair")
