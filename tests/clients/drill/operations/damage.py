"""Faults that destroy data, and the manual's way to repair it."""

import contextlib
import itertools
import os
import shutil
import time
from pathlib import Path

import checks
import repositories
from deployment import expect
from model import Version, content
from outcomes import Skipped, choose, eventually, require
from s3 import CLASS
from steps import operation

from .backups import location, newest_complete
from .objects import acknowledge, ensure_bucket, remove_version
from .tiers import await_moves, await_tier

# Each fault meets a sound store, so that the model knows what redundancy is left.
SOUND = ("end_outages", "finish_backup", "repair")
SMALL_MAX = 64 << 10
INDEXES = tuple(range(4))


def has_six_drives(setup):
    return setup.shape == "six-drives"


@operation(1.5, after=SOUND)
def lose_tier(world):
    if not world.model.has_tier:
        raise Skipped
    await_moves(world)
    world.other.empty_tier()
    world.is_tier_lost = world.needs_repair = True
    world.model.lose_tier()
    for backup in world.backups:
        if not backup.includes_tiers:
            backup.model.lose_tier()
    await_tier(world, "a lost tier is noticed", lambda it: it["state"] != "healthy")


def wipe_drives(world, drives):
    store = world.store
    store.stop(store.entry)
    for drive in drives:
        shutil.rmtree(drive)
        os.mkdir(drive)
    store.start()


@operation(1, after=SOUND, where=has_six_drives, index=INDEXES, count=(1, 2))
def replace_drives(world, index, count):
    world.store.await_healthy()
    wipe_drives(world, world.store.entry.drives[index : index + count])
    world.needs_repair = True


@operation(0.3, after=SOUND, where=has_six_drives)
def pack(world):
    """Writes enough small objects for a pack, and waits for it. That takes up to a minute."""
    if world.packed:
        raise Skipped
    store, bucket = world.store, ensure_bucket(world, "small")
    before = store.entry.metric("packed_objects_total")
    versions = [Version(source=(next(world.numbers), 30_000)) for _ in range(12)]
    for number, version in enumerate(versions):
        bucket.add(f"{number:02}", version)
        acknowledge(version, store.request("PUT", f"/small/{number:02}", version.body))

    def is_packed():
        return store.entry.metric("packed_objects_total") >= before + len(versions)

    eventually("small objects are packed", is_packed, limit=150)
    world.packed = [version.source for version in versions]


def landmarks(world):
    """Byte strings that occur in shards but not in the WAL, each with the versions at stake."""
    stored = world.model.stored()
    small = [it for it in stored if it.source[1] <= SMALL_MAX]
    # Only in a pack does one small object follow another directly.
    for one, other in itertools.pairwise(world.packed):
        yield content(*one)[-16:] + content(*other)[:16], small
    for source in dict.fromkeys(it.source for it in stored if it.source[1] > SMALL_MAX):
        yield content(*source)[1000:1032], [it for it in stored if it.source == source]


def find_on_drives(world, landmark):
    for node in world.store.nodes:
        for drive in node.drives:
            for path in sorted(Path(drive, "seg").iterdir()):
                # Compaction may remove a segment at any time.
                with contextlib.suppress(FileNotFoundError):
                    if (offset := path.read_bytes().find(landmark)) >= 0:
                        return drive, path, offset
    return None


@operation(1.5, after=SOUND, index=INDEXES, replaced=(0, 1, 2))
def rot_drive(world, index, replaced):
    """Changes a byte of a shard. With six drives, `replaced` other drives fail before it is read."""
    store = world.store
    await_moves(world)
    store.await_healthy()
    landmark, at_stake = choose(landmarks(world), index)
    # Encrypted, compressed and tiered bytes are not found.
    if not (found := find_on_drives(world, landmark)):
        raise Skipped
    drive, path, offset = found
    with open(path, "r+b") as file:
        file.seek(offset + 20)
        file.write(bytes([landmark[20] ^ 1]))
    replaced = replaced if has_six_drives(world.setup) else 0
    if replaced:
        wipe_drives(world, [it for it in store.entry.drives if it != drive][:replaced])
    if 1 + replaced > store.shape.parity:
        for stored in at_stake:
            stored.doubtful = True
    world.needs_repair = True


@operation(1)
def scrub(world):
    """Returns the unreadable versions."""
    store, model = world.store, world.model
    if store.down or world.offline_drives:
        raise Skipped
    result, lost = store.attempt("scrub"), checks.unreadable(store, model)
    require(result.code in (0, 3), "a valid command succeeds", result.output)
    has_unchecked = world.is_tier_down and any(it.cold and it.body for it in model.stored())
    require(result.code or not (lost or has_unchecked), "a scrub's success is true", result.output)
    if not world.is_tier_down and not world.is_tier_lost:
        for row in store.get("unreadable")["objects"]:
            name = row["bucket"], row["key"], row["versionId"]
            # The model lacks the keys under which a repository keeps unpublished files.
            is_known = row["bucket"] != repositories.BUCKET or ".coffer/" not in row["key"]
            require(name in lost or not is_known, "only unreadable versions are listed", name)
    return lost


@operation(1)
def repair(world):
    if not world.needs_repair:
        raise Skipped
    world.perform("end_outages")
    world.perform("finish_backup")
    store, model = world.store, world.model
    if world.is_tier_lost:
        store.run("tier", "claim", CLASS, "--force", "--yes")
        world.is_tier_lost = False
    for bucket in sorted({bucket for bucket, *_ in scrub(world)}):
        for backup in world.backups:
            flags = "--number", backup.number, "--bucket", bucket, "--replace-unreadable"
            store.attempt("restore", *location(world, store), *flags)
    give_up(world, checks.unreadable(store, model))
    for stored in model.stored():
        stored.doubtful = False
    world.needs_repair = False
    results = []

    def passes():
        # A rebuild that the damage has held up starts again only after a pause.
        time.sleep(min(len(results), 5))
        results.append(store.attempt("scrub"))
        return results[-1].code == 0

    eventually("a repaired store passes a scrub", passes, lambda: results[-1].output, limit=120)


def give_up(world, lost):
    """Deletes the versions that no backup had, and publishes such packages again."""
    store, model, backup = world.store, world.model, newest_complete(world)
    saved = backup.model.stored() if backup and not backup.is_rotten else []
    saved = {it.serial for it in saved if not it.doubtful}
    for (bucket, key, _), stored in lost.items():
        require(stored.serial not in saved, "a backup repairs what it has", f"{bucket}/{key}")
        if bucket != repositories.BUCKET:
            remove_version(world, bucket, key, stored)
    for format, packages in model.repositories.items():
        for version, package in packages.items():
            if package in lost.values():
                expect(store.send(repositories.upload(format, version, package)), 200, 201)
        if any(it.doubtful and not it.published for it in packages.values()):
            store.run("registry", "purge", format, "--yes")
            model.repositories[format] = {name: it for name, it in packages.items() if it.published}
