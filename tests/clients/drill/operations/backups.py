"""Making, pruning and verifying backups, and damaging their files."""

import contextlib
import time
from dataclasses import dataclass
from pathlib import Path
from subprocess import Popen

import s3
from deployment import expect, wait_for
from fixtures import ROOT
from model import Model
from other_store import BACKUP_BUCKET
from outcomes import Failure, Skipped, eventually, require
from steps import operation

from .objects import BUCKETS, SIZES
from .tiers import await_moves, move_by_rule

# How many complete backups are newer than the one that is restored.
AGES = (0, 1)


@dataclass
class Backup:
    model: Model
    store_key: bytes
    includes_tiers: bool
    tier_files: set[str]
    # `World.kills` at its start.
    kills: int
    command: Popen | None = None
    number: int = 0
    # The command exited with 0 or, if it was interrupted, the list shows no problem.
    is_complete: bool = False
    # It may need a file that the drill has damaged.
    is_rotten: bool = False


def location(world, store):
    """The arguments that name the target, for a command of `store`."""
    if world.setup.backup_target == "directory":
        return [world.directory / "backups"]
    endpoint = "--s3-url", world.other.backup_relay.url
    return [f"s3://{BACKUP_BUCKET}/drill", *endpoint, "--s3-key-file", store.file("s3", ROOT.token)]


def newest_complete(world):
    return next((it for it in reversed(world.backups) if it.is_complete), None)


def begin(world, include_tiers):
    store, model = world.store, world.model
    await_moves(world)
    files = world.other.tier_files() if model.has_tier else set()
    backup = Backup(model.copy(), store_key(world), include_tiers, files, world.kills)
    flags = ["--include-tiers"] * include_tiers + ["--take-over"] * world.is_restored
    backup.command = store.launch("backup", "create", *location(world, store), *flags)
    world.running_backup = backup


def store_key(world):
    drives = [it for it in world.store.leader().drives if it not in world.offline_drives]
    return Path(drives[0], "store.key").read_bytes()


def was_disturbed(world, backup):
    """Whether a server was ended, or clients have removed data, which `backup.hold_max` limits."""

    def live(model):
        return {it.serial for it in model.stored() if getattr(it, "published", True)}

    return world.kills != backup.kills or not live(backup.model) <= live(world.model)


def await_idle(world):
    """A job outlives its command, if that has lost its connection."""

    def is_idle():
        return all(job["state"] != "running" for job in world.store.get("backups/state")["jobs"])

    eventually("a backup or a restore ends", is_idle)


def list_backups(world):
    store = world.store
    await_idle(world)
    result = store.attempt("backup", "list", *location(world, store), "--json")
    # A first backup that was killed early has left no target.
    require(result.code == 0 or not world.backups, "a valid command succeeds", result.output)
    return {it["number"]: it for it in result.json()["backups"]} if result.code == 0 else {}


def conclude(world):
    backup, world.running_backup = world.running_backup, None
    follows_rot = any(it.is_rotten for it in world.backups[-1:])
    result, listed = wait_for(backup.command), list_backups(world)
    backup.number = max(listed.keys() - {it.number for it in world.backups}, default=0)
    if not was_disturbed(world, backup):
        has_damage = backup.model.doubtful() or world.is_tier_lost or world.may_share_rot
        allowed = (0, 3) if has_damage or world.is_tier_down else (0,)
        require(result.code in allowed, "a backup succeeds", result.output)
    require(backup.number or result.code != 0, "a successful backup is listed", result.output)
    if backup.number:
        is_unknown = result.code not in (0, 3)
        backup.is_complete = (
            not listed[backup.number]["problem"] if is_unknown else result.code == 0
        )
        backup.is_rotten, world.may_share_rot = world.may_share_rot, False
        world.backups.append(backup)
        world.is_restored = False
    if last := newest_complete(world):
        require(last.number in listed, "pruning keeps the newest complete backup", list(listed))
    world.backups = [it for it in world.backups if it.number in listed]
    doubtful = backup.model.doubtful()
    if backup.is_complete and (doubtful or (follows_rot and not backup.is_rotten)):
        # The backup claims to be whole in spite of the damage.
        for stored in doubtful:
            stored.doubtful = False
        world.perform("practise_restore")


@operation(
    4, after=("finish_backup",), killable=True, include_tiers=(False, True), times=(1, 1, 1, 3)
)
def backup(world, include_tiers, times):
    """Several in a row prune all earlier ones."""
    for _ in range(times):
        begin(world, include_tiers)
        world.kill_if_planned()
        conclude(world)


@operation(
    1,
    after=("finish_backup", "end_outages", "repair"),
    where=lambda setup: setup.backup_target == "s3",
    include_tiers=(False, True),
    moves=(False, True),
)
def start_slow_backup(world, include_tiers, moves):
    """The following steps run between its snapshot and its copy of the data.

    It has more new data to copy than `backup.hold_max`. With `moves`, a rule then applies to that.
    """
    world.perform("put", size=max(SIZES))
    world.other.stall_backups()
    begin(world, include_tiers)
    command = world.running_backup.command
    eventually("a backup begins", lambda: world.other.backup_stalls.is_set() or command.poll())
    if moves:
        uploaded = world.other.tier_files()
        move_by_rule(world, BUCKETS[0], any_size=False)
        # A move may wait for the backup, before or after its upload. If not, it gets time to end.
        with contextlib.suppress(Failure):
            eventually("an upload", lambda: world.other.tier_files() - uploaded, limit=5)
            time.sleep(1)
        # A later delete would excuse an abort.
        finish_backup(world)


@operation(0.5, where=lambda setup: setup.backup_target == "s3")
def finish_backup(world):
    if not world.running_backup:
        raise Skipped
    world.other.resume_backups()
    conclude(world)


def flipped(data):
    at = len(data) // 2
    return data[:at] + bytes([data[at] ^ 1]) + data[at + 1 :]


@operation(1, after=("finish_backup",))
def rot_backup(world):
    """Flips a bit in the largest file of object data. The second backup after that is intact."""
    if not world.backups:
        raise Skipped
    if world.setup.backup_target == "directory":
        packs = (world.directory / "backups").glob("packs/*")
        if not (path := max(packs, key=lambda it: it.stat().st_size, default=None)):
            raise Skipped
        path.write_bytes(flipped(path.read_bytes()))
    else:
        store, files = world.other.store, world.other.files(BACKUP_BUCKET)
        packs = [name for name in files if "/packs/" in name]
        if not (name := max(packs, key=lambda it: files[it][0].size, default=None)):
            raise Skipped
        path = f"/{BACKUP_BUCKET}/{name}"
        expect(store.request("PUT", path, flipped(s3.read(store, path).body)), 200)
    for backup in world.backups:
        backup.is_rotten = True
    # A backup checks the files of its predecessor, but may also reuse those of an interrupted one.
    world.may_share_rot = True


@operation(1, after=("finish_backup",))
def verify_backups(world):
    if not world.backups:
        raise Skipped
    result = world.store.attempt("backup", "verify", *location(world, world.store))
    may_find_damage = any(it.is_rotten or not it.is_complete for it in world.backups)
    allowed = (0, 3) if may_find_damage else (0,)
    require(result.code in allowed, "intact backups pass verification", result.output)
    # From now on, a backup must not reuse a damaged file.
    world.may_share_rot = False
    if result.code == 0 and any(it.is_rotten for it in world.backups):
        # That is true only if none of them needs the damaged file.
        for backup in world.backups:
            backup.is_rotten = False
        for age in AGES:
            world.perform("practise_restore", age=age)
