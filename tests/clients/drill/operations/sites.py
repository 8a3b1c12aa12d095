"""The accidents of a pair. Each begins with a current standby, and ends with one.

While the sites are apart, each has a model of its own. `work` seeds what clients do there.
"""

import contextlib
import random
import time

import s3
from checks import Comparison
from deployment import wait_for
from fixtures import Snapshot, cut
from outcomes import Interrupted, eventually, require
from pair import await_model, has_conflict_alert, role, status
from steps import OPERATIONS, operation

from .objects import BUCKETS, ensure_bucket
from .rotations import ensure_kms_key

WORK = tuple(range(32))
WINNERS = ("primary", "standby")
DIRECTIONS = ("both", "to-standby", "to-primary")

WRITES = ("put", "put", "put", "put_parts", "copy", "tag", "delete", "delete", "delete_version")
REVOCATIONS = (
    "revoke_key",
    "revoke_key",
    "toggle_user",
    "delete_user",
    "end_session",
    "deny_in_bucket",
    "deny_to_user",
)


def prepare(world):
    """Creates what both sites will use, and returns the primary, the standby and their model."""
    for name in BUCKETS:
        ensure_bucket(world, name)
    ensure_kms_key(world)
    attempt(world, "create_key", user=world.store.turn % 3)
    world.sync()
    world.remember()
    return world.store, world.standby, world.model


def attempt(world, name, **chosen):
    """Whether it was acknowledged. A cluster may elect a leader at any time."""
    with contextlib.suppress(Interrupted):
        return world.perform(name, **chosen)
    return False


def write(world, bucket="plain", key="mark"):
    """A write that is certain to happen, because its bucket has no versions and so never fills."""
    rule = "a site that is in use accepts writes"
    eventually(rule, lambda: attempt(world, "put", bucket=bucket, key=key, size=700))


def perform_some(world, choices, names, count):
    for name in choices.choices(names, k=count):
        # Enabling a user is no revocation, so a site that steps down would lose it.
        if name != "toggle_user" or all(it.enabled for it in world.model.users.values()):
            chosen = {it: choices.choice(values) for it, values in OPERATIONS[name].choices.items()}
            attempt(world, name, **chosen)


def use(world, site, model, seed, revokes=True):
    """Clients use a site that is as in this model. Returns its model afterwards."""
    choices = random.Random(str(seed))
    with world.at(site, model.copy()):
        perform_some(world, choices, WRITES, 5)
        if choices.random() < 0.5:
            lock = choices.choice(("hold", "retention", "compliance"))
            attempt(world, "put", bucket="locked", size=700, lock=lock)
        if choices.random() < 0.3:
            write(world, f"new-{next(world.numbers)}")
        perform_some(world, choices, REVOCATIONS, 2 * revokes)
        write(world)
        return world.model


def crash(site):
    site.kill(site.up())


def start(site):
    site.start()
    site.leader()


def force(site):
    site.run("site", "promote", "--force", "--yes")


def links(world, direction):
    ends = {"both": world.sites, "to-standby": [world.standby], "to-primary": [world.store]}
    return [world.to[site] for site in ends[direction]]


def snapshot_of(site, is_cold):
    if is_cold:
        crash(site)
    snapshot = Snapshot(site.nodes)
    start(site)
    return snapshot


def step_down(world, winner, models, fork):
    """The other site becomes the standby, and keeps what only it had."""
    loser = world.other_than(winner)
    world.lead(winner, models[winner].with_revocations_of(models[loser], fork))
    world.removed_by_losers |= {it.serial for *_, it in fork.beyond(models[loser])}
    world.sync()
    world.require_survival(models[loser].beyond(fork), [loser])
    world.check_pair()


def resolve(world, winner, models, fork):
    """Both sites report a conflict and keep their data, until an operator chooses one."""
    for site in world.sites:
        rule = "a conflict raises a critical alert"
        eventually(rule, lambda it=site: has_conflict_alert(it), lambda it=site: status(it))
    for site in world.sites:
        await_model(site, models[site].with_revocations_of(models[world.other_than(site)], fork))
        result = site.attempt("site", "status", "--wait", "--timeout", "1s")
        require(result.code != 0, "sites in conflict are not current", result.output)
    winner.run("site", "resolve", "--yes")
    step_down(world, winner, models, fork)


@operation(1)
def verify_sites(world):
    world.check_pair()


@operation(2, direction=DIRECTIONS, work=WORK)
def cut_link(world, direction, work):
    primary, _, fork = prepare(world)
    with cut(*links(world, direction)):
        world.model = use(world, primary, fork, work)
        if direction != "to-primary":
            result = primary.attempt("site", "status", "--wait", "--timeout", "1s")
            require(result.code != 0, "a standby that is cut off is not current", result.output)
    world.check_pair()


@operation(2, victim=("standby", "primary", "both"), work=WORK)
def kill_site(world, victim, work):
    """It strikes while changes are on their way."""
    primary, standby, fork = prepare(world)
    world.model = use(world, primary, fork, work)
    victims = {"standby": [standby], "primary": [primary], "both": world.sites}[victim]
    for site in victims:
        crash(site)
    if victim == "standby":
        world.model = use(world, primary, world.model, (work, "alone"))
    for site in victims:
        start(site)
    world.check_pair()


@operation(2, work=WORK)
def switch_sites(world, work):
    primary, _, fork = prepare(world)
    world.model = use(world, primary, fork, work)
    world.switch()
    world.check()
    world.check_pair()


@operation(1, direction=DIRECTIONS)
def switch_under_cut(world, direction):
    primary, standby, _ = prepare(world)
    with cut(*links(world, direction)):
        write(world)
        command = standby.launch("site", "promote", "--timeout", "2s")
        while command.poll() is None:
            write(world)
            shown = role(primary)
            require(shown == "primary", "a switch that cannot finish leaves writes on", shown)
        result = wait_for(command)
        require(result.code != 0, "a switch under a cut fails", result.output)
        write(world)
    world.check_pair()


def has_lasting_conflict(site):
    """Whether a site is still in a conflict after some of its own rounds."""
    for _ in range(8):
        if not status(site)["conflict"]:
            return False
        time.sleep(0.5)
    return True


def lose_primary(world, work, is_killed=True, unsent_bucket=None):
    """The primary has unsent changes when the standby is forced. Then the sites meet again."""
    old, new, fork = prepare(world)
    with cut(*world.to.values()):
        models = {old: use(world, old, fork, work)}
        if unsent_bucket:
            with world.at(old, models[old]):
                write(world, unsent_bucket)
                models[old] = world.model
        if is_killed:
            crash(old)
        force(new)
        models[new] = use(world, new, fork, (work, "promoted"))
    start(old)
    # A primary that runs dates a change when it notices it, which may be after the promotion.
    # It also stops on the other's request, and may still step down once its own gets a reply.
    eventually("the sites meet", lambda: role(old) == "standby" or has_lasting_conflict(old))
    is_conflict = not is_killed and role(old) != "standby"
    (resolve if is_conflict else step_down)(world, new, models, fork)
    return models[old].beyond(fork)


@operation(3, is_killed=(True, False), work=WORK)
def force_promotion(world, is_killed, work):
    lose_primary(world, work, is_killed)


@operation(2, work=WORK)
def put_back(world, work):
    bucket = f"unsent-{next(world.numbers)}"
    unsent = [it for it in lose_primary(world, work, unsent_bucket=bucket) if it[0] == bucket]
    world.store.run("site", "put-back", "--dry-run")
    world.check()
    # It may fail for the keys that both sites have changed, so its effect is what counts.
    before, result = world.model, world.store.attempt("site", "put-back", "--yes")
    world.learn_objects()
    require(bucket in world.model.buckets, "what only one site had is put back", result.output)
    gone = [it for it in before.beyond(world.model) if it[2].serial not in world.removed_by_losers]
    world.require_survival(unsent + gone, [])
    world.check_pair()


@operation(2, work=WORK)
def force_twice(world, work):
    """The former primary has stepped down, but has received nothing when it is forced."""
    first, second, fork = prepare(world)
    with cut(world.to[first]):
        with cut(world.to[second]):
            unsent = use(world, first, fork, work)
            crash(first)
            force(second)
            newer = use(world, second, fork, (work, "promoted"))
        start(first)
        rule = "a former primary steps down"
        eventually(rule, lambda: role(first) == "standby", lambda: status(first))
        crash(second)
        force(first)
    start(second)
    world.lead(first, unsent.with_revocations_of(newer, fork))
    world.sync()
    world.learn_objects()
    world.removed_by_losers |= {it.serial for *_, it in fork.beyond(unsent) + fork.beyond(newer)}
    world.require_survival(unsent.beyond(fork), [first])
    world.require_survival(newer.beyond(world.model), [second])
    world.check_pair()


@operation(2, winner=WINNERS, is_restarted=(False, True), work=WORK)
def outlive_promoted_site(world, winner, is_restarted, work):
    """The promoted site dies, and the applications go on at the old one."""
    old, new, fork = prepare(world)
    crash(old)
    force(new)
    models = {new: use(world, new, fork, (work, "promoted"))}
    crash(new)
    start(old)
    models[old] = use(world, old, fork, work)
    if is_restarted:
        crash(old)
        start(old)
    start(new)
    eventually("the sites meet", lambda: status(old)["conflict"], lambda: status(old))
    shown = role(old)
    require(shown == "primary", "a site in use does not step down for one that was dead", shown)
    resolve(world, old if winner == "primary" else new, models, fork)


@operation(2, winner=WINNERS, work=WORK)
def use_both_sites(world, winner, work):
    old, new, fork = prepare(world)
    with cut(*world.to.values()):
        force(new)
        models = {new: use(world, new, fork, (work, "promoted")), old: use(world, old, fork, work)}
    resolve(world, old if winner == "primary" else new, models, fork)


@operation(3, winner=WINNERS, is_cold=(True, False), is_used=(False, True), work=WORK)
def roll_back_primary(world, winner, is_cold, is_used, work):
    primary, standby, fork = prepare(world)
    snapshot = snapshot_of(primary, is_cold)
    models = {primary: fork, standby: use(world, primary, fork, work)}
    world.sync()
    crash(primary)
    snapshot.swap()
    with cut(*world.to.values()) if is_used else contextlib.nullcontext():
        start(primary)
        if is_used:
            models[primary] = use(world, primary, fork, (work, "rolled back"))
    resolve(world, primary if winner == "primary" else standby, models, fork)


@operation(2, is_cold=(True, False), work=WORK)
def roll_back_standby(world, is_cold, work):
    primary, standby, fork = prepare(world)
    snapshot = snapshot_of(standby, is_cold)
    world.model = use(world, primary, fork, work)
    world.sync()
    crash(standby)
    snapshot.swap()
    start(standby)
    world.check_pair()


def notify(world):
    ensure_bucket(world, "plain")
    rule = f"<Queue>{world.hook.arn}</Queue><Event>s3:ObjectCreated:*</Event>"
    rules = f"<QueueConfiguration>{rule}</QueueConfiguration>"
    document = f"<NotificationConfiguration>{rules}</NotificationConfiguration>"
    s3.configure(world.store, "/plain?notification", document)


def check_hook(world):
    """The events of a bucket may be late, so a later one has to arrive first."""
    count = len(world.hook.names().get("after", []))
    write(world, key="after")
    eventually("the primary notifies", lambda: len(world.hook.names().get("after", [])) > count)
    names = world.hook.names()
    require("rehearsed" not in names, "nothing of a rehearsal reaches a target", names)


@operation(4, end=("end", "switch", "force"), is_restarted=(False, True), work=WORK)
def rehearse(world, end, is_restarted, work):
    notify(world)
    attempt(world, "publish", size=2000)
    primary, standby, fork = prepare(world)
    eventually("the standby knows that it is complete", lambda: status(standby)["replicatedUntil"])
    standby.run("site", "rehearse")
    written = world.written.copy()
    with world.at(standby, use(world, standby, fork, (work, "rehearsed"), revokes=False)):
        write(world, key="rehearsed")
        attempt(world, "publish", size=2000)
        rehearsed = world.model
    # No later check may take these versions for real ones.
    world.written = written
    world.model = use(world, primary, fork, work)
    if is_restarted:
        crash(standby)
        start(standby)
    await_model(standby, rehearsed.with_revocations_of(world.model, fork))
    if end == "force":
        crash(primary)
        force(standby)
        Comparison(standby, fork.with_revocations_of(world.model, fork)).run()
        start(primary)
        step_down(world, standby, {primary: world.model, standby: fork}, fork)
    else:
        if end == "switch":
            world.switch()
        else:
            standby.run("site", "rehearse", "--end", "--yes")
        world.check_pair()
    check_hook(world)
