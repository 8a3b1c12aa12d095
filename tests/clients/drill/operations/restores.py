"""Restoring a bucket into the running store, and restoring the whole store."""

import contextlib
import dataclasses

import s3
from checks import Comparison
from deployment import Deployment, Shape, wait_for
from fixtures import Key
from model import Bucket, new_serial
from outcomes import Failure, Skipped, choose, require
from s3 import CLASS
from steps import operation

from .backups import AGES, await_idle, location, newest_complete
from .objects import BUCKETS
from .tiers import await_moves

# Backups refer to the tier, and the server runs one job at a time.
READY = ("end_outages", "finish_backup")
RESTORES = "a complete backup restores"
EXPIRE_ALL = (
    "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/>"
    "<Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>"
)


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
        created = Bucket(saved.versioned, denied=set(saved.denied), is_copy=bool(suffix))
        world.model.buckets[into] = created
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


def restore_store(world, backup, store, keep_revoked=False):
    """Restores into the first node, which in a cluster then founds it with the empty ones.

    Returns the result of the command, and the model of that store.
    """
    model, newest = backup.model.copy(), world.backups[-1]
    source, *flags = location(world, store)
    # The newest store key opens the earlier backups too.
    flags += ["--number", backup.number, "--store-key-file", store.file("key", newest.store_key)]
    if keep_revoked:
        flags.append("--keep-revoked")
    elif newest is not backup:
        model.repeat_revocations(newest.model)
    return store.attempt("restore", source, *store.nodes[0].drives, *flags), model


def start_restored(store, model):
    if model.root:
        store.start()
    else:
        model.root = store.start_without_root_key()


def is_paused(store):
    return store.get("backups/state").get("paused", False)


def check_restored(store, model):
    try:
        Comparison(store, model).run()
    except Failure as failure:
        raise Failure(f"{failure.rule} after a restore", failure.details) from failure
    require(is_paused(store), "a restored store is paused", "its status does not say so")


@operation(1, after=READY, age=AGES, drives=(1, 4), keep_revoked=(False, False, True))
def practise_restore(world, age, drives, keep_revoked):
    """The copy runs beside the original, and has the objects and rights of the backup."""
    backup = choose([it for it in reversed(world.backups) if it.is_complete], age)
    has_tier = backup.model.has_tier
    await_moves(world)
    files = world.other.tier_files() if has_tier else set()
    with contextlib.closing(Deployment(Shape(1, drives, 0))) as copy:
        result, model = restore_store(world, backup, copy, keep_revoked)
        if result.code != 0:
            require(backup.is_rotten, RESTORES, result.output)
            return
        start_restored(copy, model)
        copy.root = lambda: model.root
        # If the copy ran its rules, the comparison would miss objects.
        for name in model.buckets:
            s3.configure(copy, f"/{name}?lifecycle", EXPIRE_ALL)
        check_restored(copy, model)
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
    result, model = restore_store(world, backup, store)
    require(result.code == 0, RESTORES, result.output)
    start_restored(store, model)
    world.model, world.root, world.is_restored, world.packed = model, model.root, True, []
    newer = [it for it in (lost.root, *lost.credentials, *lost.revoked) if isinstance(it, Key)]
    model.revoked += [
        it for it in newer if it not in (model.root, *model.credentials, *model.revoked)
    ]
    if lost.has_tier or model.has_tier:
        world.foreign_files |= world.other.tier_files() - backup.tier_files
    check_restored(store, model)
    store.run("backup", "resume")
    require(not is_paused(store), "a resumed store runs", "its status says that it is paused")
    world.needs_repair = bool(model.doubtful())
    if model.has_tier:
        # The original may have lost or deleted the tier since.
        store.run("tier", "claim", CLASS, "--force", "--yes")
        store.run("tier", "confirm", CLASS, "--yes")
    world.perform("repair")
