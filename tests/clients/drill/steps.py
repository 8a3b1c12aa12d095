"""The table of operations, the steps that a seed chooses from it, and their file format.

A seed decides all steps before the first one runs. A file has one JSON object on each line: first
the setup, then the steps. A step leaves out the arguments that have their first value.
"""

import json
import random
from collections import defaultdict, namedtuple

from deployment import SHAPES

# `hold_max` is the setting `backup.hold_max`.
Setup = namedtuple("Setup", "shape backup_target hold_max", defaults=["10 GiB"])
Operation = namedtuple("Operation", "run group weight after where killable choices")

OPERATIONS = {}

# Each seed begins with these, because most operations would skip an empty store.
OPENING = ("put", "put", "put", "put", "publish", "create_key")
VICTIMS = ("leader", "follower", "all")
KILL_DELAYS_MS = (0, 1, 2, 4, 8, 15, 30, 60, 120, 250)
KILL_SHARE = 0.06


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


def select(only, without):
    """The names of the chosen operations. A group's name stands for all of its operations."""

    def expand(names):
        found = set()
        for name in names:
            named = {it for it, about in OPERATIONS.items() if name in (it, about.group)}
            if not named:
                raise ValueError(f"no operation or group is called {name}")
            found |= named
        return found

    return sorted((expand(only) or OPERATIONS.keys()) - expand(without))


def generate(seed, count, names, shape=None):
    """Each seed favours some groups and values. Uniform choices would rarely meet at one object."""
    choices = random.Random(seed)
    setup = Setup(shape or list(SHAPES)[seed % len(SHAPES)], choices.choice(("directory", "s3")))
    names = [name for name in names if OPERATIONS[name].where(setup)]
    bias = defaultdict(lambda: choices.choice((0.2, 1, 1, 4)))
    weights = [OPERATIONS[name].weight * bias[OPERATIONS[name].group] for name in names]
    steps = []
    opening = (name for name in OPENING if name in names)
    # One step at a time, so that fewer steps are the beginning of more.
    for _ in range(count):
        name = next(opening, None) or choices.choices(names, weights)[0]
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
