"""The table of operations, the steps that a seed chooses from it, and their file format.

A seed decides all steps before the first one runs. A file has one JSON object on each line: first
the setup, then the steps. A step leaves out the arguments that have their first value.
"""

import json
import random
from collections import defaultdict, namedtuple

from deployment import SHAPES

# `hold_max` is the setting `backup.hold_max`. `second` is the shape of the second site, if any.
Setup = namedtuple("Setup", "shape backup_target hold_max second", defaults=["10 GiB", None])
Operation = namedtuple("Operation", "run group weight after where killable choices")

OPERATIONS = {}

# Each seed begins with these, because most operations would skip an empty store.
OPENING = ("put", "put", "put", "put", "publish", "create_key")
VICTIMS = ("leader", "follower", "all")
KILL_DELAYS_MS = (0, 1, 2, 4, 8, 15, 30, 60, 120, 250)
KILL_SHARE = 0.06

# The group that needs a second site. Its operations take seconds, so they come at fixed steps.
ACCIDENTS, ACCIDENT_INTERVAL = "sites", 4
# What else runs at two sites. Backups, tiers, drives, nodes and root keys belong to one site, and
# the model does not follow them to the other.
AT_TWO_SITES = ("objects", "access", "packages", "kill", "rotate_kms_key", "rotate_store_key")
# The shapes of both sites, which seeds take in turn. Every fifth has a cluster.
SINGLE_PAIRS = [("one-drive", "one-drive")] * 3
PAIRS = [
    *SINGLE_PAIRS,
    ("six-drives", "one-drive"),
    ("three-nodes", "one-drive"),
    *SINGLE_PAIRS,
    ("one-drive", "six-drives"),
    ("one-drive", "three-nodes"),
]


def operation(weight, after=(), where=lambda setup: True, killable=False, **choices):
    """Registers a function of the world and of one value for each of `choices`.

    The operations named in `after` run first. Seeds choose it only for setups that satisfy
    `where`. If it is `killable`, they sometimes kill servers during it.
    """

    def register(run):
        group = run.__module__.rpartition(".")[2]
        OPERATIONS[run.__name__] = Operation(run, group, weight, after, where, killable, choices)
        return run

    return register


def select(only, without, sites=False):
    """The names of the chosen operations. A group's name stands for all of its operations."""

    def expand(names):
        found = set()
        for name in names:
            named = {it for it, about in OPERATIONS.items() if name in (it, about.group)}
            if not named:
                raise ValueError(f"no operation or group is called {name}")
            found |= named
        return found

    mode = expand([ACCIDENTS, *AT_TWO_SITES]) if sites else OPERATIONS.keys() - expand([ACCIDENTS])
    if misfits := expand(only) - mode:
        raise ValueError(f"not {'with' if sites else 'without'} --sites: {sorted(misfits)}")
    return sorted((expand(only) or mode) - expand(without))


def generate(seed, count, names, shape=None, sites=False):
    """Each seed favours some groups and values. Uniform choices would rarely meet at one object."""
    choices = random.Random(seed)
    setup = Setup(shape or list(SHAPES)[seed % len(SHAPES)], choices.choice(("directory", "s3")))
    if sites:
        first, second = PAIRS[seed % len(PAIRS)]
        setup = setup._replace(shape=shape or first, second=second)
    names = [name for name in names if OPERATIONS[name].where(setup)]
    bias = defaultdict(lambda: choices.choice((0.2, 1, 1, 4)))
    weights = {name: OPERATIONS[name].weight * bias[OPERATIONS[name].group] for name in names}
    steps = []
    opening = (name for name in OPENING if name in names)
    # One step at a time, so that fewer steps are the beginning of more.
    for number in range(1, count + 1):
        is_accident = number % ACCIDENT_INTERVAL == 0
        due = [it for it in names if (OPERATIONS[it].group == ACCIDENTS) == is_accident] or names
        name = next(opening, None) or choices.choices(due, [weights[it] for it in due])[0]
        step = {"op": name}
        for argument, values in OPERATIONS[name].choices.items():
            [value] = choices.choices(values, [bias[argument, it] for it in values])
            if value != values[0]:
                step[argument] = value
        if OPERATIONS[name].killable and "kill" in names and choices.random() < KILL_SHARE:
            step["kill"] = [choices.choice(VICTIMS), choices.choice(KILL_DELAYS_MS)]
        steps.append(step)
    if any(step["op"] == "start_slow_backup" for step in steps):
        setup = setup._replace(hold_max="1 MiB")
    return setup, steps


def arguments(step):
    choices = OPERATIONS[step["op"]].choices
    return {name: step.get(name, values[0]) for name, values in choices.items()}


def dumps(setup, steps):
    return "".join(json.dumps(it) + "\n" for it in [setup._asdict(), *steps])


def loads(text):
    setup, *steps = map(json.loads, text.splitlines())
    return Setup(**setup), steps
