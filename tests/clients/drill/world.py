"""One run: the store, its model, the faults in force, and the rules for unknown outcomes."""

import contextlib
import functools
import itertools
import tempfile
import threading
from pathlib import Path

from checks import Comparison
from deployment import SETTINGS, SHAPES, Deployment
from model import Model
from other_store import OtherStore
from outcomes import Failure, Interrupted, Skipped, Unavailable
from steps import OPERATIONS, arguments


class World:
    def __init__(self, setup, cleanup, counts):
        self.setup, self.cleanup, self.model = setup, cleanup, Model()
        self.counts = counts
        self.directory = Path(cleanup.enter_context(tempfile.TemporaryDirectory()))
        # Makes names and contents unique, also after a restore has taken the model back.
        self.numbers = itertools.count(1)
        self.root = self.model.root
        self.seen = set()
        self.planned_kill, self.kills = None, 0

        self.backups, self.running_backup = [], None
        # Whether the next backup may share a rotten file, and whether it must take over.
        self.may_share_rot, self.is_restored = False, False
        self.is_tier_lost, self.needs_repair = False, False
        # Files in the tier that this copy of the store cannot know about.
        self.foreign_files = set()
        self.offline_drives = []
        # The sources of the objects that were last seen to be packed, in order.
        self.packed = []

        self.store = self.deploy()
        self.store.start()

    def nodes(self):
        return self.store.nodes

    def deploy(self, shape=None):
        settings = SETTINGS | {"COFFER_BACKUP_HOLD_MAX": self.setup.hold_max}
        store = Deployment(SHAPES[shape or self.setup.shape], lambda: self.root, settings)
        self.cleanup.callback(store.close)
        return store

    @functools.cached_property
    def other(self):
        return OtherStore(self.cleanup)

    @property
    def is_tier_down(self):
        return self.model.has_tier and self.other.is_tier_down

    def can_read(self, stored):
        return not stored.doubtful and not (self.is_tier_down and stored.cold)

    def step(self, step):
        """Runs a step and the checks, and returns `done`, `skipped` or `interrupted`."""
        self.store.turn += 1
        has_prepared = self.prepare(step["op"])
        self.planned_kill = step.get("kill")
        try:
            OPERATIONS[step["op"]].run(self, **arguments(step))
        except Skipped:
            outcome = "skipped"
        except Interrupted:
            outcome = "interrupted"
        else:
            outcome = "done"
        self.planned_kill = None
        if has_prepared or outcome != "skipped":
            self.check()
        return outcome

    def prepare(self, name):
        """Runs the operations that have to come first, and returns whether any applied."""
        applied = [self.perform(earlier) for earlier in OPERATIONS[name].after]
        return any(applied)

    def perform(self, name, **chosen):
        """Runs an operation as part of another, and returns whether anything applied."""
        has_prepared = self.prepare(name)
        try:
            OPERATIONS[name].run(self, **arguments({"op": name, **chosen}))
        except Skipped:
            return has_prepared
        self.counts[name, "done"] += 1
        return True

    def check(self, thorough=False):
        self.root = self.model.root
        seen = None if thorough else self.seen
        Comparison(self.store, self.model, seen, self.is_tier_down).run()

    def victims(self, role):
        up, leader = self.store.up(), self.store.leader()
        followers = [node for node in up if node is not leader]
        return {"leader": [leader], "follower": followers[:1] or up, "all": up}[role]

    def take_planned_kill(self):
        kill, self.planned_kill = self.planned_kill, None
        return kill

    def kill_if_planned(self):
        """Interrupts work that has been started in the background."""
        if kill := self.take_planned_kill():
            with self.killing(*kill):
                pass

    @contextlib.contextmanager
    def change(self):
        """Surrounds an atomic change, which is made in the model first and then in the store.

        Without an acknowledgement, the store must be as before or as after the whole change. The
        model continues from the state that is observed, so that state has to last.
        """
        before, kill = self.model.copy(), self.take_planned_kill()
        try:
            with self.killing(*kill) if kill else contextlib.nullcontext():
                yield
        except Failure as failure:
            if not kill and not (self.store.is_cluster and isinstance(failure, Unavailable)):
                raise
            self.settle([self.model, before])
            raise Interrupted from failure

    @contextlib.contextmanager
    def killing(self, role, delay_ms):
        """Kills servers at that time after the start of the block, and starts them after its end."""
        victims = self.victims(role)
        timer = threading.Timer(delay_ms / 1000, self.store.kill, [victims])
        timer.start()
        try:
            yield
        finally:
            timer.join()
            self.kills += 1
            self.store.start()

    def settle(self, candidates):
        failures = []
        for self.model in candidates:
            try:
                return self.check(thorough=True)
            except Failure as failure:
                failures.append(str(failure))
        raise Failure("an interrupted change happens wholly or not at all", "\n".join(failures))
