"""The ways in which a step can end early."""

import time


class Failure(Exception):
    """The store broke a rule. Shrinking keeps only the runs that break the same rule."""

    def __init__(self, rule, details):
        super().__init__(f"{rule}: {details}")
        self.rule, self.details = rule, details


class Unavailable(Failure):
    """No response, or a 503. It is a failure unless a fault of the drill explains it."""

    def __init__(self, details):
        super().__init__("the store responds", details)


class Skipped(Exception):
    """The step does not apply to the present state, like a delete in an empty bucket."""


class Interrupted(Exception):
    """A change got no acknowledgement, and the model has taken on its observed outcome."""


def require(holds, rule, details):
    if not holds:
        raise Failure(rule, details)


def choose(candidates, index):
    """Steps name things by index, so that they still apply when earlier steps are removed."""
    candidates = list(candidates)
    if not candidates:
        raise Skipped
    return candidates[index % len(candidates)]


def eventually(rule, find, details=lambda: "timed out", limit=60):
    """Waits for background work, and returns the first true result of `find`."""
    started = time.monotonic()
    while not (found := find()):
        waited = time.monotonic() - started
        if waited > limit:
            raise Failure(rule, details())
        # Each attempt takes CPU time from the work that it waits for.
        time.sleep(min(0.02 + waited / 8, 1))
    return found
