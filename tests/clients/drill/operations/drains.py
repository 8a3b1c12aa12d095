"""Emptying a tier, a drive or a node, and then destroying it."""

import os
import shutil

from outcomes import Skipped, choose, require
from s3 import CLASS
from steps import operation

from .tiers import await_tier

# A drain waits for offline drives and for a running backup.
UNDISTURBED = ("end_outages", "repair", "finish_backup")
INDEXES = (0, 1, 2)


@operation(1, after=UNDISTURBED, killable=True)
def drain_tier(world):
    if not world.model.has_tier:
        raise Skipped
    world.store.run("tier", "drain", CLASS)
    world.kill_if_planned()
    await_tier(world, "a drain finishes", lambda it: it["state"] == "drained")
    # Older backups still refer to the files that this leaves.
    world.store.run("tier", "delete", CLASS, "--force")
    world.model.has_tier = False
    world.foreign_files |= world.other.tier_files()
    world.other.fail_tier()
    world.check(thorough=True)
    world.other.restore_tier()


@operation(1, after=UNDISTURBED, where=lambda setup: setup.shape == "six-drives", index=INDEXES)
def drain_drive(world, index):
    node = world.store.entry
    old, new = choose(node.drives, index), f"{node.folder}/added-{next(world.numbers)}"
    os.mkdir(new)
    world.store.run("drive", "add", new)
    world.store.run("drive", "drain", old)
    node.drives = [it for it in node.drives if it != old] + [new]
    shutil.rmtree(old)
    world.store.await_healthy()


@operation(0.5, after=UNDISTURBED, where=lambda setup: setup.shape == "three-nodes", index=INDEXES)
def drain_node(world, index):
    store = world.store
    old = choose(store.nodes, index)
    store.add_node()
    store.await_healthy()
    store.down.append(old)
    store.run("node", "drain", old.address)
    code = old.exit_code()
    require(code == 0, "a drained node exits", f"exit code {code}")
    store.forget(old)
    store.await_healthy()
