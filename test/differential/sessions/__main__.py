"""Tests concurrent sessions; see "Concurrent sessions" in test/README.md.

Needs an empty cluster that preloads the test library.  Reads SEED, DURATION, TESTS and REPLAY
from the environment.
"""
import collections
import functools
import itertools
import os
import random
import sys
import time

import differential
from . import databases, runner, storm
from .scripts import Script
from .transparent import TransparentRunner
from .transparent_scripts import TransparentScript

# Minimum counts in each round of scripts, which show that they test something.
ROUND = 40
REQUIRED = {
    **{("succeeded", kind): 5 for kind in ("ddl", "history", "maintain", "migrate")},
    ("succeeded", "DML"): 200, ("succeeded", "source"): 50, ("succeeded with", "ON CONFLICT"): 50,
    **{("succeeded after waiting", lock): 1 for lock in ("pause", "relation", "transactionid")},
    ("parallel writes", "DML"): 5, ("parallel writes", "maintain"): 1,
    ("committed", "REPEATABLE READ"): 10, ("committed", "SERIALIZABLE"): 3,
    ("succeeded with", "swap_source"): 3,
    ("mirror compared", "with cold rows"): 20, ("other engines", "tables"): 40}
TRANSPARENT_ROUND = 10
TRANSPARENT_REQUIRED = {
    **{(f"compared {kind}", level): 2 for kind in ("read", "change")
       for level in ("READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE")},
    ("compared lock", "READ COMMITTED"): 2, ("compared as", "tenant"): 40, ("rows", "affected"): 50,
    ("compared after waiting", "pause"): 5, ("compared after waiting", "relation"): 1,
    ("succeeded", "migrate"): 30, ("succeeded", "maintain"): 30, ("succeeded", "stop_tiering"): 2,
    ("succeeded", "truncate_with_twin"): 1, ("succeeded", "check_constraint"): 2}


def mixed_script(generator, index):
    return Script(generator, is_parallel=index % 4 == 3)


def transparent_script(generator, index):
    return TransparentScript(generator, ("plain", "partitioned")[index % 2])


# "share" is the multiple of DURATION that the scripts run for.
Source = collections.namedtuple("Source", "script runner share required round")
SOURCES = {"sessions": Source(mixed_script, runner.Runner, 1, REQUIRED, ROUND),
           "transparent": Source(transparent_script, TransparentRunner, 1 / 3, TRANSPARENT_REQUIRED, TRANSPARENT_ROUND)}


def scripts(title, source):
    """Yields (name, script).  A script depends only on its name."""
    if replay := os.environ.get("REPLAY"):
        yield f"{title}-replay", differential.read_script(replay)
        return
    deadline = time.monotonic() + float(os.environ.get("DURATION") or 120) * source.share
    for index in itertools.takewhile(lambda _: time.monotonic() < deadline, itertools.count()):
        name = f"{title}-{os.environ.get('SEED') or 1}-{index}"
        yield name, list(source.script(random.Random(name), index).lines())
        if index % ROUND == ROUND - 1:
            databases.administer("heap", "VACUUM")


def run_source(title, source):
    """Returns the numbers of passed and failed scripts."""
    counts, kinds = collections.Counter(), set()
    run_script = functools.partial(runner.run_script, runner_class=source.runner)
    for name, script in scripts(title, source):
        outcome = run_script(script, counts)
        counts["scripts", "failed" if outcome else "passed"] += 1
        if outcome:
            # Shrinking is slow, and one fault tends to fail many scripts.
            if outcome[0].kind not in kinds:
                outcome = differential.minimize(*outcome, run_script)
            kinds.add(outcome[0].kind)
            differential.report(name, *outcome, "check-sessions")
    shortfalls = differential.summarize(title, counts, source.required, source.round)
    return counts["scripts", "passed"], counts["scripts", "failed"] + shortfalls


def run_title(title):
    if title == "storm":
        return storm.run_storms(os.environ.get("SEED") or 1, float(os.environ.get("DURATION") or 120) / 6)
    return run_source(title, SOURCES[title])


def chosen_titles():
    if replay := os.environ.get("REPLAY"):
        return ["transparent" if "transparent" in os.path.basename(replay) else "sessions"]
    return os.environ.get("TESTS", "").split() or [*SOURCES, "storm"]


def main():
    databases.administer("postgres", "CREATE DATABASE heap")
    passed, failed = map(sum, zip(*map(run_title, chosen_titles())))
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
