"""Runs some of PostgreSQL's regression tests on transparent tables whose rows are all cold.

    compare_tiered.py SUITE_DIRECTORY LAKE_HOST HEAP_HOST

The hosts are the socket directories of two new clusters.  README.md describes the method.
"""
import collections
import os
import pathlib
import re
import sys

import checks
import compare_regress
import lake_setup
import psql_script
from known import KnownList

DATABASE = "tiered"
TESTS = ["insert_conflict", "foreign_key", "triggers", "merge", "update", "delete", "truncate"]
REFUSALS = KnownList("tiered_refusals.txt")
DIFFERENCES = KnownList("tiered_differences.txt")

RELATIVES = re.compile(r"(?:attach partition|inherits? ?\(?) ?(?:\w+\.)?(\w+)|table (?:\w+\.)?(\w+) inherit ")
COLD_ROWS = "SELECT 'cold', sum((lake.tier_counts(source)).cold_rows) FROM lake.mirrors"


def in_own_session(*commands):
    """Returns a psql command that runs others as a superuser, whatever role the test has set."""
    arguments = " ".join(f'-c "{command}"' for command in commands)
    return f"\\! psql -XAtq {arguments} 2>/dev/null"


def interleave(statements, substitutes, step):
    """Returns each statement followed by a step, which is empty inside a transaction block."""
    sources = []
    in_block = False
    for position, (source, text) in enumerate(statements):
        if re.match("begin|start transaction", text):
            in_block = True
        elif re.match("(commit|end|abort|rollback)(?! to)", text):
            in_block = False
        is_idle = in_block or re.match(r"select|table|explain|\\|set|reset|create (or replace )?function", text)
        sources += [substitutes.get(position, source), "" if is_idle else step]
    return sources


def run(statements, substitutes, environment, step):
    """Returns the Results of the statements and those of the steps, by position."""
    results = psql_script.run(interleave(statements, substitutes, step), environment)
    return ({position // 2: result for position, result in results.items() if position % 2 == parity}
            for parity in (0, 1))


def spare_relatives(statements, hosts):
    names = {name for _, text in statements for pair in RELATIVES.findall(text) for name in pair if name}
    array = checks.literal("{" + ",".join(names) + "}")
    for host in hosts:
        lake_setup.run(f"TRUNCATE tiering.spared; INSERT INTO tiering.spared SELECT unnest({array}::name[])",
                       "-h", host, "-d", DATABASE)


def compare_test(path, on_lake, on_heap, counts):
    statements = list(psql_script.split(path.read_text(psql_script.ENCODING)))
    spare_relatives(statements, [on_lake["PGHOST"], on_heap["PGHOST"]])
    lake, steps = run(statements, {}, on_lake, in_own_session(
        "CALL tiering.prepare()", "CALL tiering.tier()", "CALL lake.refresh_mirrors()", COLD_ROWS))
    refused = {position: "SELECT 1 / 0;" for position, result in lake.items()
               if result.errors and REFUSALS.explains(result.errors[0])}
    heap, _ = run(statements, refused, on_heap, in_own_session("CALL tiering.prepare()"))

    checks.check(path.stem, lake and lake.keys() == heap.keys(), "a session has ended early")
    checks.check_no_problem(path.stem, compare_regress.faults(lake) - compare_regress.faults(heap))
    checks.check(f"{path.stem} has cold rows", any(re.search(r"cold\|[1-9]", step.output) for step in steps.values()))
    counts["refused"] += len(refused)
    for position in sorted((lake.keys() & heap.keys()) - refused.keys()):
        text = statements[position].text
        kind = compare_regress.classify(text, heap[position], lake[position])
        if kind.islower():
            counts[kind] += 1
        elif DIFFERENCES.explains(difference := f"{path.stem} {kind} {text}"):
            counts["known"] += 1
        else:
            checks.check(difference, False, "\n" + compare_regress.describe(heap[position], lake[position]))


def main():
    suite, lake_host, heap_host = pathlib.Path(sys.argv[1]), *sys.argv[2:]
    os.umask(0o022)
    compare_regress.build_modules(suite)
    on_heap = compare_regress.create_database(suite, heap_host, on_lake=False, name=DATABASE)
    on_lake = compare_regress.create_database(suite, lake_host, on_lake=True, name=DATABASE)
    lake_setup.run(f"ALTER DATABASE {DATABASE} RESET default_table_access_method", "-h", lake_host)
    for host in lake_host, heap_host:
        lake_setup.run(pathlib.Path(__file__).with_name("tiering.sql").read_text(), "-h", host, "-d", DATABASE)
        lake_setup.run("GRANT ALL ON SCHEMA public TO PUBLIC", "-h", host, "-d", DATABASE)
    counts = collections.Counter()
    for name in os.environ.get("TESTS", "").split() or TESTS:
        compare_test(suite / "sql" / f"{name}.sql", on_lake, on_heap, counts)
    print("statements:", ", ".join(f"{count} {kind}" for kind, count in counts.most_common()))

    # The worker would go on refreshing these mirrors during the other parts.
    lake_setup.run(f"DROP DATABASE {DATABASE} (FORCE)", "-h", lake_host)
    checks.finish()


if __name__ == "__main__":
    main()
