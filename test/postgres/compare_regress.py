"""Runs PostgreSQL's regression tests on lake tables and heap tables, and compares each statement.

    compare_regress.py SUITE_DIRECTORY LAKE_HOST HEAP_HOST

The hosts are the socket directories of two new clusters.  README.md describes the method.
"""
import collections
import difflib
import os
import pathlib
import re
import shutil
import subprocess
import sys

import checks
import lake_setup
import psql_script
from known import KnownList

REFUSALS = KnownList("refusals.txt")
DIFFERENCES = KnownList("regress_differences.txt")

# These results describe how a table is stored or read, so only their errors are compared.
PLAN = re.compile(r"^explain|explain\w* ?\(|check_estimated_rows|hash_join_batches")
CATALOG = re.compile(r"^\\[dz]|\bpg_(?!temp|sleep|typeof|catalog|lsn)|\binformation_schema\b")

LEAK = re.compile(r"01000: .*(reference leak|file leak|was not closed|still active)")


def pg_config(option):
    return subprocess.check_output([os.environ.get("PG_CONFIG", "pg_config"), option], text=True).strip()


def build_modules(suite):
    subprocess.run(["cc", "-shared", "-fPIC", "-I", pg_config("--includedir-server"),
                    "-o", suite / "regress.so", suite / "regress.c"], check=True)
    for module in pathlib.Path(pg_config("--pkglibdir")).glob("*.so"):
        if module.stem in ("autoinc", "refint"):
            shutil.copy(module, suite)


def create_database(suite, host, on_lake, name="regression"):
    """Returns the environment that pg_regress would give to psql."""
    results = pathlib.Path(host, "results")
    results.mkdir(exist_ok=True)
    results.chmod(0o777)
    lake_setup.create_database(host, name, on_lake)
    return dict(os.environ, PGHOST=host, PGDATABASE=name, PGTZ="America/Los_Angeles",
                PGDATESTYLE="Postgres, MDY", PGOPTIONS="-c intervalstyle=postgres_verbose",
                PG_ABS_SRCDIR=str(suite), PG_ABS_BUILDDIR=host, PG_LIBDIR=str(suite),
                PG_DLSUFFIX=".so", LC_ALL="C")


def substitute(statement, lake):
    """If a statement had no effect on lake tables, returns one that does the same on heap tables."""
    if lake.errors and REFUSALS.explains(lake.errors[0]):
        ends_block = re.match("commit|end|prepare transaction", statement.text)
        return "ROLLBACK;" if ends_block else "SELECT 1 / 0;"
    if statement.text.startswith("create index") and any("lake table" in text for text in lake.notices):
        return ""
    return None


def is_ordered(text):
    """Does the outermost query have ORDER BY?"""
    count = 1
    while count:
        text, count = re.subn(r"\([^()]*\)", "", text)
    return "order by" in text


def sqlstates(result):
    return [error[:5] for error in result.errors]


def classify(text, heap, lake):
    """Returns how two results relate.  Those in capitals need an explanation."""
    if sqlstates(heap) != sqlstates(lake):
        return sqlstates(lake)[0] if lake.errors else "ACCEPTED"
    same_notices = sorted(heap.raised) == sorted(lake.raised)
    if heap.output == lake.output:
        return "equal" if same_notices else "NOTICES"
    if PLAN.search(text):
        return "plan"
    if CATALOG.search(text):
        return "catalog"
    if sorted(heap.output.splitlines()) == sorted(lake.output.splitlines()):
        return "ORDER" if is_ordered(text) else "unordered" if same_notices else "NOTICES"
    return "OUTPUT"


def describe(heap, lake):
    lines = difflib.unified_diff(heap.errors + heap.raised + heap.output.splitlines(),
                                 lake.errors + lake.raised + lake.output.splitlines(),
                                 "heap", "lake", n=1, lineterm="")
    return "\n".join(list(lines)[:24])


def faults(results):
    """Returns the internal errors and leak warnings, without the names and numbers in them."""
    return {re.sub(r'"[^"]*"|\b\d+\b', "...", message)
            for result in results.values() for message in result.errors + result.notices
            if message.startswith("XX") or LEAK.match(message)}


def compare_test(path, on_lake, on_heap, counts):
    statements = list(psql_script.split(path.read_text(psql_script.ENCODING)))
    sources = [source for source, _ in statements]
    lake = psql_script.run(sources, on_lake)
    substitutes = {position: source for position, result in lake.items()
                   if (source := substitute(statements[position], result)) is not None}
    heap = psql_script.run([substitutes.get(*item) for item in enumerate(sources)], on_heap)

    checks.check(path.stem, lake and lake.keys() == heap.keys(), "a session has ended early")
    # The tests provoke a few of PostgreSQL's internal errors on purpose.
    checks.check_no_problem(path.stem, faults(lake) - faults(heap))
    counts["refused or skipped"] += len(substitutes)
    for position in sorted((lake.keys() & heap.keys()) - substitutes.keys()):
        text = statements[position].text
        kind = classify(text, heap[position], lake[position])
        if kind.islower():
            counts[kind] += 1
        elif DIFFERENCES.explains(difference := f"{path.stem} {kind} {text}"):
            counts["known"] += 1
        else:
            checks.check(difference, False, "\n" + describe(heap[position], lake[position]))


def main():
    suite, lake_host, heap_host = pathlib.Path(sys.argv[1]), *sys.argv[2:]
    os.umask(0o022)
    build_modules(suite)
    on_heap = create_database(suite, heap_host, on_lake=False)
    on_lake = create_database(suite, lake_host, on_lake=True)
    selected = os.environ.get("TESTS", "").split()
    counts = collections.Counter()
    for name in lake_setup.scheduled(suite / "parallel_schedule"):
        if (not selected or name in ["test_setup", *selected]) and not DIFFERENCES.explains(f"{name} SKIPPED"):
            compare_test(suite / "sql" / f"{name}.sql", on_lake, on_heap, counts)
    if not selected:
        DIFFERENCES.report_unused()
        # If an early statement is refused, later ones agree only in that they fail.
        checks.check("coverage", counts["refused or skipped"] < counts["equal"] / 15, counts)
    print("statements:", ", ".join(f"{count} {kind}" for kind, count in counts.most_common()))
    checks.finish()


if __name__ == "__main__":
    main()
