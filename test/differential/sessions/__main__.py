"""Tests concurrent sessions; see "Concurrent sessions" in test/README.md.

Needs an empty cluster that preloads the test library.  Reads SEED, DURATION and REPLAY from
the environment.
"""
import collections
import itertools
import os
import random
import sys
import time

import differential
from . import databases, runner
from .scripts import Script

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


def scripts():
    """Yields (name, script).  A script depends only on its name."""
    if replay := os.environ.get("REPLAY"):
        yield "replay", differential.read_script(replay)
        return
    deadline = time.monotonic() + float(os.environ.get("DURATION") or 120)
    for index in itertools.takewhile(lambda _: time.monotonic() < deadline, itertools.count()):
        name = f"sessions-{os.environ.get('SEED') or 1}-{index}"
        yield name, list(Script(random.Random(name), is_parallel=index % 4 == 3).lines())
        if index % ROUND == ROUND - 1:
            databases.administer("heap", "VACUUM")


def main():
    counts, kinds = collections.Counter(), set()
    databases.administer("postgres", "CREATE DATABASE heap")
    for name, script in scripts():
        outcome = runner.run_script(script, counts)
        counts["scripts", "failed" if outcome else "passed"] += 1
        if outcome:
            # Shrinking is slow, and one fault tends to fail many scripts.
            if outcome[0].kind not in kinds:
                outcome = differential.minimize(*outcome, runner.run_script)
            kinds.add(outcome[0].kind)
            differential.report(name, *outcome, "check-sessions")
    failed = counts["scripts", "failed"] + differential.summarize("sessions", counts, REQUIRED, ROUND)
    print(f"{counts['scripts', 'passed']} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
