"""The drill: random operations of clients and administrators, checked against a model.

`COFFER` names the binary. A seed decides the deployment and the steps, but not the timing of the
servers. After each step, `checks.py` compares the store with `model.py`. Each operation in
`operations/` checks that its own exit code was true. A run ends with restores of its two
newest complete backups.

With `--sites`, the store has a standby, every fourth step is an accident of the pair, and every
fifth seed has a cluster as one site. `steps.py` lists the operations that run there.

The steps of a failing seed are written to a file, and shrunk there. `--replay` runs such a file.
"""

import argparse
import contextlib
import functools
import sys
import tempfile
import time
import traceback
from collections import Counter, namedtuple
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

import operations
import steps as step_table
from outcomes import Failure
from pair import PairedWorld
from shrink import shrink
from world import World

OUTCOMES = ("done", "interrupted", "skipped")

# `steps` ends with the one that failed, and `applied` has those of them that were not skipped.
Failed = namedtuple("Failed", "failure steps applied logs")


def say(text):
    """One write, so that the lines of parallel seeds do not mix."""
    print(f"{text}\n", end="", flush=True)


def perform(world, step):
    """Any error, such as an unreadable response, fails only its own seed, and can be replayed."""
    try:
        return world.step(step)
    except Failure:
        raise
    except Exception as error:
        raise Failure(type(error).__name__, traceback.format_exc()) from error


def run(setup, steps, counts, log=lambda line: None):
    """Returns None if all steps pass."""
    with contextlib.ExitStack() as cleanup:
        world, applied = (PairedWorld if setup.second else World)(setup, cleanup, counts), []
        for number, step in enumerate(steps, 1):
            started = time.monotonic()
            try:
                outcome = perform(world, step)
            except Failure as failure:
                logs = [node.log() for node in world.nodes()]
                return Failed(failure, steps[:number], [*applied, step], logs)
            applied += [step] * (outcome != "skipped")
            counts[step["op"], outcome] += 1
            log(f"{number:4} {time.monotonic() - started:6.2f} s  {outcome:11} {step}")
    return None


def report(name, setup, failed, options):
    say(f"{name} FAILED at step {len(failed.steps)}, {failed.steps[-1]}\n{failed.failure}")
    options.output.mkdir(parents=True, exist_ok=True)
    for number, log in enumerate(failed.logs):
        (options.output / f"{name}.node-{number}.log").write_text(log)
    path = options.output / f"{name}.jsonl"
    path.write_text(step_table.dumps(setup, failed.steps))

    def fails(setup, steps):
        again = run(setup, steps, Counter())
        return again if again and again.failure.rule == failed.failure.rule else None

    for simpler in shrink(setup, failed, fails, options.shrink):
        path = options.output / f"{name}.shrunk.jsonl"
        path.write_text(step_table.dumps(*simpler))
    say(f"To run these steps again: --replay {path}\n{path.read_text()}")


def print_counts(counts, names):
    print(f"{'operation':24}" + "".join(f"{it:>13}" for it in OUTCOMES))
    for name in sorted({*names, *(name for name, _ in counts)}):
        print(f"{name:24}" + "".join(f"{counts[name, it]:13}" for it in OUTCOMES))


def seed_range(text):
    first, _, end = text.partition("..")
    return range(int(first), int(end or int(first) + 1))


def parse_options():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add, names = parser.add_argument, {"type": lambda text: text.split(","), "default": []}
    add("--seeds", type=seed_range, default="0..3", help="N, or FIRST..END without END")
    add("--steps", type=int, default=100, help="for each seed")
    add("--jobs", type=int, default=1, help="how many seeds run at once")
    add("--shape", choices=step_table.SHAPES, help="by default, seeds take turns")
    add("--sites", action="store_true", help="add a second site, and the accidents of a pair")
    add("--only", **names, help="operations or their groups, separated by commas")
    add("--without", **names, help="the same; without `kill`, no step is interrupted")
    add("--replay", type=Path, metavar="FILE", help="run these steps instead of seeds")
    add("--shrink", type=int, default=120, metavar="SECONDS", help="the limit for each failure")
    add("--output", type=Path, default=Path(tempfile.gettempdir(), "coffer-drill"))
    add("--verbose", action="store_true", help="print each step")
    options = parser.parse_args()
    try:
        options.names = step_table.select(options.only, options.without, options.sites)
    except ValueError as error:
        parser.error(str(error))
    return options


def plans(options):
    if options.replay:
        yield f"replay-{options.replay.stem}", *step_table.loads(options.replay.read_text())
        return
    closing = [step for step in operations.CLOSING if step["op"] in options.names]
    for seed in options.seeds:
        setup, steps = step_table.generate(
            seed, options.steps, options.names, options.shape, options.sites
        )
        yield f"{'sites-' * options.sites}seed-{seed}", setup, steps + closing


def run_plan(options, plan):
    """Returns its name, whether it has passed, and its counts."""
    (name, setup, steps), counts, started = plan, Counter(), time.monotonic()
    if failed := run(setup, steps, counts, lambda line: options.verbose and say(f"{name} {line}")):
        report(name, setup, failed, options)
    else:
        seconds = time.monotonic() - started
        shapes = " and ".join(filter(None, (setup.shape, setup.second)))
        say(f"{name} passed: {len(steps)} steps on {shapes} in {seconds:.0f} s")
    return name, not failed, counts


def main():
    options, counts, failures = parse_options(), Counter(), []
    with ProcessPoolExecutor(options.jobs) as pool:
        each = pool.map if options.jobs > 1 else map
        for name, has_passed, own in each(functools.partial(run_plan, options), plans(options)):
            counts += own
            failures += [name] * (not has_passed)
    print_counts(counts, [] if options.replay else options.names)
    sys.stdout.flush()
    if failures:
        sys.exit(f"FAILED: {', '.join(failures)}")


if __name__ == "__main__":
    main()
