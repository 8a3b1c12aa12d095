"""Reduces the steps of a failing run to a few that still break the same rule."""

import time
from collections import Counter

from steps import OPERATIONS


def shrink(setup, failed, fails, seconds):
    """Yields ever simpler setups and steps, until none are left or the time is over.

    `failed` is the result of a run, and `fails(setup, steps)` returns one if the same rule breaks.
    """
    deadline, tried = time.monotonic() + seconds, {repr((setup, failed.steps))}

    def candidates(simplify):
        yield setup, failed.applied
        yield from simplify(setup, failed.steps)

    for simplify in other_setups, without_kinds, without_chunks, with_defaults, without_chunks:
        pending = candidates(simplify)
        while (candidate := next(pending, None)) and time.monotonic() < deadline:
            if repr(candidate) in tried:
                continue
            tried.add(repr(candidate))
            if simpler := fails(*candidate):
                setup, failed = candidate[0], simpler
                yield setup, failed.steps
                pending = candidates(simplify)


def other_setups(setup, steps):
    """These are the fastest, so they are tried first."""
    single = setup._replace(shape="one-drive", second=setup.second and "one-drive")
    for simpler in single, setup._replace(backup_target="directory"):
        if simpler != setup:
            yield simpler, [step for step in steps if OPERATIONS[step["op"]].where(simpler)]


def without_kinds(setup, steps):
    """Most groups and operations have no part in a failure. The last step is the one that fails."""
    for kind in lambda step: OPERATIONS[step["op"]].group, lambda step: step["op"]:
        # The most frequent come first, because each success makes all later runs shorter.
        for unwanted, _ in Counter(map(kind, steps[:-1])).most_common():
            yield setup, [step for step in steps[:-1] if kind(step) != unwanted] + steps[-1:]


def without_chunks(setup, steps):
    length = len(steps) // 2
    while length:
        for first in range(0, len(steps) - 1, length):
            yield setup, steps[:first] + steps[min(first + length, len(steps) - 1) :]
        length //= 2


def with_defaults(setup, steps):
    for at, step in enumerate(steps):
        yield setup, [*steps[:at], {"op": step["op"]}, *steps[at + 1 :]]
        for unwanted in sorted(step.keys() - {"op"}):
            simpler = {name: value for name, value in step.items() if name != unwanted}
            yield setup, [*steps[:at], simpler, *steps[at + 1 :]]
