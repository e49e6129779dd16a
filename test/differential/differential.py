"""Compares lake tables with heap tables; see "Differential tests" in test/README.md.

Needs an empty cluster.  Reads SEED, DURATION, QUERIES, TESTS and REPLAY from the environment.
"""
import collections
import itertools
import math
import os
import pathlib
import random
import sys
import time

import analytics
import arrays
import cleanup
import cleanup_tables
import clone_family
import clones
import column_types
import cursors
import delta_transactions
import documents
import evolution
import guards
import history
import history_table
import hudi_keys
import keys
import merge_table
import merges
import past
import permitted
import plans
import runs
import saved_files
import smith
import subqueries
import transactions
import twins
import undo
import undo_tables

# name -> generator, scripts in a round
SOURCES = {"transactions": (transactions.script, 20),
           "delta": (delta_transactions.script, 5),
           "evolution": (evolution.script, 5),
           "types": (column_types.script, 8),
           "keys": (keys.script, 10),
           "hudi": (hudi_keys.script, 4),
           "history": (history.script, 30),
           "merges": (merges.script, 6),
           "undo": (undo.script, 8),
           "past": (past.script, 1),
           "clones": (clones.script, 4),
           "cleanup": (cleanup.script, 3),
           "sqlsmith": (smith.query_script, 1),
           "functions": (smith.function_script, 1),
           "guards": (guards.script, 1),
           "cursors": (cursors.script, 1),
           "runs": (runs.script, 1),
           "files": (saved_files.script, 2),
           "documents": (documents.script, 1),
           "arrays": (arrays.script, 1),
           "subqueries": (subqueries.script, 1),
           "analytics": (analytics.script, 1)}
DEFAULT_ROUNDS = 4
MINIMIZE_SECONDS = int(os.environ.get("MINIMIZE_SECONDS") or 60)

# Minimum average counts per round, which show that the scripts test something.
REQUIRED = {
    "transactions": {
        **{("compared", name): 10 for name in (
            "SELECT", "INSERT", "UPDATE", "DELETE", "FETCH", "COMMIT", "concurrent changes", "lake.merge")},
        **{("vector joins", name): 1 for name in ("UPDATE", "DELETE", "MERGE")}},
    "delta": {("compared", name): 10 for name in ("SELECT", "INSERT", "UPDATE", "DELETE", "COMMIT")},
    "evolution": {("compared", "ALTER"): 30},
    "types": {
        **{("compared", name): 10 for name in ("UPDATE", "DELETE", "CALL")},
        **{("scans", name): 4 for name in plans.SCAN_FEATURES}},
    "keys": {("compared", "ON CONFLICT"): 50, ("compared", "UPDATE"): 10, ("compared", "COMMIT"): 30,
             ("equal errors", "23505"): 20, ("equal errors", "21000"): 3},
    "hudi": {("compared", "ON CONFLICT"): 15, ("compared", "UPDATE"): 3, ("compared", "COMMIT"): 10},
    "history": {
        **{("required to succeed", f"{call} in {format}"): 1
           for call in ("revert", "pick") for format in ("v2", "v3", "delta")},
        **{("succeeded", name): 2 for name in (
            "revert of append", "revert of change", "revert of revert", "revert of a range",
            "pick of append", "pick of pick", "publish", "rollback", "fast_forward")},
        **{("reverts with rows", name): 2 for name in ("removed", "restored", "skipped", "moved")},
        ("reverts with rows", "matched"): 1,
        ("revert refused", "conflict"): 2, ("pick refused", "applied twice"): 2},
    "merges": {
        **{("succeeded", name): 0.5 for name in (
            "pick", "range", "merge", "fast-forward", "v1", "v2", "v3", "delta",
            "key", "ids", "values")},
        **{("resolved conflicts", f"{action} by key"): 0.25 for action in ("skip", "overwrite")},
        **{("required refusals", name): 0.25 for name in (
            "conflict", "applied twice", "conditions", "possible duplicate")}},
    "undo": {
        **{("revert", name): 0.1 for name in (
            "v2", "v3", "delta", "key", "none", "ambiguous key", "added column", "combined rows",
            "several runs", "several tables", "of revert", "of replacement")},
        ("pick", "key"): 0.5, ("pick", "several runs"): 0.1, ("required refusals", "conflict"): 1,
        **{("resolved conflicts", action): 1 for action in ("skip", "overwrite")}},
    "past": {("compared", "SELECT"): 15, ("compared", "rows"): 100, ("compared", "CALL"): 5},
    "clones": {
        **{("merged", name): 0.5 for name in (
            "v2", "v3", "key", "ids", "values", "added column", "into a clone")},
        **{("resolved conflicts", action): 0.25 for action in ("skip", "overwrite")},
        **{("required refusals", name): 0.25 for name in ("conflict", "source is gone")},
        **{("steps", name): 0.5 for name in ("lose_hold", "lose_tag")},
        ("undropped", "after cleanup"): 0.25, ("cloned", "clone"): 4},
    "cleanup": {
        **{("steps", name): 0.25 for name in (
            "rollback", "clone", "merge", "expire", "expire_by_client", "undo_expiration",
            "register_earlier", "queue_everything", "forge_statistics", "add_old_files", "lose_hold",
            "lose_tag", "end_transaction")},
        ("tables", "with segments"): 10, ("read after deletion", "versions"): 100},
    "sqlsmith": {("compared", "SELECT"): 20, ("queries", "vectorized"): 1},
    "functions": {("lake function calls", "succeeded"): 30},
    "guards": {("queries", "succeeded"): 110, ("queries", "vectorized"): 30},
    "cursors": {("compared", "FETCH"): 15},
    "runs": {("compared", "SELECT"): 3, ("queries", "vectorized"): 4},
    "files": {("compared", "CALL"): 24, ("compared", "DELETE"): 24},
    "documents": {
        ("queries", "succeeded"): 195, ("queries", "returned rows"): 140, ("queries", "vectorized"): 40,
        **{("document filters", name): 2 for name in (*documents.FORMS, "parent", "large")},
        ("skipped by members", "shredded"): 1, ("skipped by members", "delta_shredded"): 1,
        **{("vector nodes", name): 1 for name in ("groups", "join", "unnest")},
        ("vector nodes", "sort"): 0.5, ("vector nodes", "window"): 0.5,
        ("compared", "UPDATE"): 3, ("compared", "DELETE"): 1},
    "arrays": {("queries", "succeeded"): 40, ("queries", "vectorized"): 30},
    "subqueries": {("queries", "succeeded"): 80, ("queries", "prefetched"): 30},
    "analytics": {
        ("queries", "succeeded"): 650, ("queries", "returned rows"): 400, ("queries", "vectorized"): 350,
        **{("join types", name): 4 for name in plans.JOIN_TYPES},
        **{("vector inputs", name): 4 for name in plans.INPUTS},
        ("spilled", "join"): 1, ("spilled", "groups"): 1, ("run-time filters", "removed rows"): 5,
        ("rescanned", "join in subplan"): 1, ("rescanned", "aggregates in subplan"): 4,
        ("parallel writes", "INSERT"): 1, ("parallel writes", "COPY"): 1,
        ("parallel", "join"): 4, ("parallel", "groups"): 1, ("parallel", "shared build"): 1},
}


def run_script(script, counts):
    if callable(script) or script[0].startswith("history: "):
        return history_table.run_script(script, counts)
    if script[0].startswith("merges: "):
        return history_table.run_script(script, counts, merge_table.Table)
    if script[0].startswith("undo: "):
        return history_table.run_script(script, counts, undo_tables.Schema)
    if script[0].startswith("clones: "):
        return history_table.run_script(script, counts, clone_family.Family)
    if script[0].startswith("cleanup: "):
        return history_table.run_script(script, counts, cleanup_tables.Tables)
    return twins.run_script(script, counts)


def minimize(failure, script, run=run_script):
    """Removes ever smaller runs of lines while the last line fails the same way."""
    deadline = time.monotonic() + MINIMIZE_SECONDS
    # Queries change nothing, so the last one normally fails without the others.
    candidate = [line for line in script[:-1] if not line.startswith("query: ")] + script[-1:]
    if candidate != script:
        outcome = run(candidate, collections.Counter())
        if outcome and outcome[0].kind == failure.kind:
            failure, script = outcome
    size, length = len(script), None
    # Removing one line can make a later one unnecessary, so the last pass is repeated.
    while size > 1 or len(script) != length:
        size, length = (size + 1) // 2, len(script)
        end = len(script) - 1
        while end > 0 and time.monotonic() < deadline:
            start = max(end - size, 0)
            candidate = script[:start] + script[end:]
            outcome = run(candidate, collections.Counter())
            if outcome and outcome[0].kind == failure.kind and outcome[1] == candidate:
                failure, script = outcome
            end = start
    return failure, script


def query_transcript(script):
    """Returns the lake side of a script of queries."""
    statements = [line.split(": ", 1)[1] + ";" for line in script]
    if "BEGIN;" not in statements:
        statements.insert(-1, "BEGIN;")
    return statements


def psql_script(statements):
    """Returns a script that runs the statements in an empty database."""
    here = pathlib.Path(__file__).resolve().parent
    lines = ["SET search_path = test, public;",
             "SELECT '/tmp/lakefdw-differential-' || gen_random_uuid() AS directory \\gset",
             "SET differential.directory = :'directory';",
             *(f"\\i {here / name}" for name in twins.SETUP_FILES["lake"]),
             "CALL reset_schema();"]
    return "".join(f"{line}\n" for line in lines + statements)


def report(name, failure, script, target="check-differential"):
    path = pathlib.Path("results", f"differential-{name}.txt")
    text = "".join(f"{line}\n" for line in script)
    text += "".join(f"# {line}\n" for line in str(failure).splitlines())
    path.parent.mkdir(exist_ok=True)
    path.write_text(text, "utf-8")
    if transcript := query_transcript(script) if script[-1].startswith("query: ") else failure.transcript:
        path.with_suffix(".sql").write_text(psql_script(transcript), "utf-8")
        text += f"# in an empty database: psql -f {path.with_suffix('.sql')}\n"
    print(f"{text}FAILED {name}: make {target} REPLAY={path}\n", flush=True)


def read_script(path):
    return [line for line in pathlib.Path(path).read_text("utf-8").splitlines() if line and line[0] != "#"]


def scripts():
    """Yields (source, name, script).  A script depends only on its name and the server's version."""
    if replay := os.environ.get("REPLAY"):
        yield "replay", "replay", read_script(replay)
        return
    seed = os.environ.get("SEED") or "1"
    duration = float(os.environ.get("DURATION") or 0)
    # The suite has already run the scripts with keys, in a cluster that has key locks.
    others = [source for source in SOURCES if duration or source != "keys"]
    rounds, sources = DEFAULT_ROUNDS, os.environ.get("TESTS", "").split() or others
    if twins.administer("postgres", "SHOW shared_preload_libraries") == [("",)]:
        sources = [source for source in sources if source != "past"]
    if queries := os.environ.get("QUERIES"):
        rounds = math.ceil(int(queries) / analytics.SCRIPT_QUERIES / SOURCES["analytics"][1])
        sources = ["analytics"]
    started = time.monotonic()
    for number in itertools.count() if duration else range(rounds):
        for source in sources:
            generate, count = SOURCES[source]
            for index in range(number * count, (number + 1) * count):
                if duration and time.monotonic() - started > duration:
                    return
                name = f"{source}-{seed}-{index}"
                yield source, name, generate(random.Random(name))
        # Autovacuum is off, because its locks would arrive at random.
        for database in "lake", "heap":
            twins.administer(database, "VACUUM")


def summarize(source, counts, required, round_size):
    """Prints what a source has exercised, and returns the number of shortfalls."""
    print(f"{source}:")
    for group, members in itertools.groupby(sorted(counts), lambda key: key[0]):
        print(f"  {group}: " + ", ".join(f"{key[1]} {counts[key]}" for key in members))
    shortfalls = 0
    for key, least in required.items():
        if counts[key] < least * (counts["scripts", "passed"] // round_size):
            print(f"FAILED {source}: too few {key[0]}: {key[1]}")
            shortfalls += 1
    return shortfalls


def main():
    counts = collections.defaultdict(collections.Counter)
    twins.create_databases()
    for source, name, script in scripts():
        outcome = run_script(script, counts[source])
        counts[source]["scripts", "failed" if outcome else "passed"] += 1
        if outcome:
            report(name, *minimize(*outcome))
    total = sum(counts.values(), collections.Counter())
    failed = total["scripts", "failed"] + sum(
        summarize(source, counts[source], REQUIRED.get(source, {}), SOURCES.get(source, (None, 1))[1])
        for source in counts)
    print("permitted differences:")
    for name, reason in permitted.REASONS.items():
        print(f"{total['permitted', name]:7} {name}: {reason}")
    print(f"{total['scripts', 'passed']} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
