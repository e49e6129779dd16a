"""Runs psql and counts results for the Python test scripts.

shell.sh puts this folder on PYTHONPATH.  The server and the database are those of
PGHOST, PGDATABASE and libpq's other environment variables.
"""

import collections
import subprocess
import sys

Result = collections.namedtuple("Result", "status out err")

_outcomes = []


def psql(sql, *options):
    """Runs SQL up to its first error, and returns a Result with unaligned rows."""
    run = subprocess.run(["psql", "-XqAt", "-v", "ON_ERROR_STOP=1", *options, "-f", "-"],
                         input=sql, capture_output=True, encoding="utf-8")
    return Result(run.returncode, run.stdout, run.stderr)


def quoted(name):
    return '"%s"' % name.replace('"', '""')


def literal(text):
    return "'%s'" % text.replace("'", "''")


def check(name, ok, detail=""):
    """Counts a result, and prints the detail if it is a failure."""
    _outcomes.append(bool(ok))
    if not ok:
        print("FAILED %s: %s" % (name, str(detail)[:2000]))


def check_equal(name, found, expected):
    check(name, found == expected, "%.900s instead of %.900s" % (found, expected))


def check_no_problem(name, problem):
    """Counts a failure if "problem", which describes it, is true."""
    check(name, not problem, problem)


def finish():
    """Prints the totals and exits.  A script that has checked nothing fails."""
    failed = _outcomes.count(False) if _outcomes else 1
    print("%d passed, %d failed" % (_outcomes.count(True), failed))
    sys.exit(1 if failed else 0)
