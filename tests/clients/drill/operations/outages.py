"""Faults that destroy nothing. An outage lasts until `end_outages`, which many operations need."""

import os

from outcomes import Skipped, choose, require
from steps import VICTIMS, operation

from .tiers import await_tier, ensure_tier


@operation(3, victim=VICTIMS)
def kill(world, victim):
    with world.killing(victim, 0):
        pass


@operation(1, after=("end_outages",), where=lambda setup: setup.shape != "three-nodes")
def restart(world):
    store, node = world.store, world.store.entry
    store.stop(node)
    world.kills += 1
    result = store.attempt("store", "check", *node.drives)
    require(result.code == 0 or world.needs_repair, "a stopped store is consistent", result.output)
    store.start()


@operation(2)
def tier_outage(world):
    if world.is_tier_down:
        raise Skipped
    ensure_tier(world)
    world.other.fail_tier()


@operation(
    1,
    after=("repair", "end_outages"),
    where=lambda setup: setup.shape == "six-drives",
    index=tuple(range(6)),
)
def drive_outage(world, index):
    drive = choose(world.store.entry.drives, index)
    os.rename(drive, f"{drive}.offline")
    world.offline_drives.append(drive)


@operation(
    1,
    after=("repair", "end_outages"),
    where=lambda setup: setup.shape == "three-nodes",
    victim=("leader", "follower"),
)
def node_outage(world, victim):
    world.store.await_healthy()
    world.store.kill(world.victims(victim))
    world.kills += 1
    world.store.leader()


@operation(1.5)
def end_outages(world):
    store = world.store
    has_missing_parts = world.offline_drives or store.down
    if not has_missing_parts and not world.is_tier_down:
        raise Skipped
    if world.is_tier_down:
        world.other.restore_tier()
        if not world.is_tier_lost:
            await_tier(world, "a tier recovers", lambda it: it["state"] != "unavailable")
    while world.offline_drives:
        drive = world.offline_drives.pop()
        os.rename(f"{drive}.offline", drive)
    store.start()
    if has_missing_parts and not world.needs_repair:
        store.await_healthy()
