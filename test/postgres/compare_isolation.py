"""Runs PostgreSQL's isolation specs on lake tables, and compares each step with the expected output.

    compare_isolation.py SUITE_DIRECTORY ISOLATIONTESTER

Needs a new cluster whose log lines begin with the SQLSTATE.  README.md describes the method.
"""
import collections
import os
import pathlib
import re
import subprocess
import sys

import checks
import lake_setup
from known import KnownList

REFUSALS = KnownList("refusals.txt")
DIFFERENCES = KnownList("isolation_differences.txt")

# Some specs name this database.
DATABASE = "isolation_regression"
SERVER_LOG = pathlib.Path(os.environ["PGHOST"], "server.log")
STEP_SECONDS = os.environ.get("STEP_SECONDS", "60")

CONFLICT = re.compile("could not serialize|deadlock detected|could not obtain lock")

Step = collections.namedtuple("Step", "tables error")


def split_output(output):
    """Returns the step names and the output of each permutation."""
    return [part.split("\n", 1) for part in output.split("\nstarting permutation: ")[1:]]


def parse_steps(output):
    """Maps (name, occurrence) to a Step, in the order of completion."""
    steps, occurrences = {}, collections.Counter()
    for name, body in re.findall(r"^step (\S+): (.*?)(?=^step \S+: |\Z)", output, re.M | re.S):
        if "<waiting ...>" in body:
            continue
        tables = re.findall(r"^([^\n]*)\n-[-+]*\n(.*?)^\(\d+ rows?\)", body, re.M | re.S)
        error = re.search(r"^(?:ERROR|FATAL): +(.*)", body, re.M)
        occurrences[name] += 1
        steps[name, occurrences[name]] = Step(
            [sorted(rows.replace(" ", "").splitlines()) for header, rows in tables
             if "QUERY PLAN" not in header], error and error[1])
    return steps


def differences(expected, output, sqlstates):
    """Yields what differs, up to the first step that fails only on lake tables."""
    def is_refusal(error):
        return REFUSALS.explains(f"{sqlstates.get(error)}: {error}")

    if failure := re.search(r"^setup.* failed: ERROR: +(.*)", output, re.M):
        yield "refused" if is_refusal(failure[1]) else "SETUP"
        return
    if re.search("isolationtester: canceling|timed out after|mutually-blocking", output):
        yield "BLOCKED"
        return
    heap, lake = parse_steps(expected), parse_steps(output)
    if heap.keys() != lake.keys():
        yield "INCOMPLETE"
        return
    for key, step in lake.items():
        errors = [error and ("conflict" if CONFLICT.match(error) else error.replace("foreign table", "table"))
                  for error in (heap[key].error, step.error)]
        if step.error and errors[0] != errors[1]:
            yield ("refused" if is_refusal(step.error) else
                   f"CONFLICT {key[0]}" if errors[1] == "conflict" else f"ERROR {key[0]}")
            return
        if heap[key].error and not step.error:
            yield f"ACCEPTED {key[0]}"
        elif heap[key].tables != step.tables:
            yield f"OUTPUT {key[0]}"
    if "teardown of session" in output and "teardown of session" not in expected:
        yield "CONFLICT teardown" if CONFLICT.search(output.split("teardown of session")[1]) else "TEARDOWN"


def run_spec(tester, name, spec):
    """Runs a spec in a new database.  Returns its output, and the SQLSTATE of each error message."""
    lake_setup.create_database(os.environ["PGHOST"], DATABASE, on_lake=True)
    environment = dict(os.environ, PGISOLATIONTIMEOUT=STEP_SECONDS, PGDATESTYLE="Postgres, MDY",
                       PGAPPNAME=f"isolation/{name}")
    with SERVER_LOG.open(errors="replace") as log:
        log.seek(0, os.SEEK_END)
        output = subprocess.run([tester, f"dbname={DATABASE}"], input=spec, env=environment, text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout
        errors = re.findall(r"^(\w{5}) (?:ERROR|FATAL): +(.*?)(?: at character \d+)?$", log.read(), re.M)
    lake_setup.run(f"DROP DATABASE {DATABASE} (FORCE)")
    return output, {message: code for code, message in errors}


def compare_spec(suite, tester, name, counts):
    spec = (suite / "specs" / f"{name}.spec").read_text()
    # If a step is expected to fail and does not, its transaction may never end.
    spec = re.sub(r"^teardown\s*{(?=[^}]*\bdrop table\b)", r"\g<0> SET LOCAL lock_timeout = 200;", spec,
                  flags=re.M | re.I)
    definitions, *sources = re.split(r"^permutation\b", spec, flags=re.M)
    expected = (suite / "expected" / f"{name}.out").read_text()
    pending = []
    for position, (steps, heap) in enumerate(split_output(expected)):
        if DIFFERENCES.explains(f"{name} BLOCKED: {steps}"):
            counts["blocked"] += 1
        else:
            pending.append((f"permutation {sources[position] if sources else steps}\n", steps, heap))

    while pending:
        output, sqlstates = run_spec(tester, name, definitions + "".join(source for source, *_ in pending))
        checks.check_no_problem(name, [message for message, code in sqlstates.items()
                                       if code.startswith("XX") and message not in expected])
        for _, lake in split_output(output) or [(None, output)]:
            _, steps, heap = pending.pop(0)
            found = ", ".join(differences(heap, lake, sqlstates)) or "equal"
            if found in ("equal", "refused"):
                counts[found] += 1
            elif DIFFERENCES.explains(difference := f"{name} {found}: {steps}"):
                counts["known"] += 1
            else:
                checks.check(difference, False, "\n" + lake)
            if re.search("^setup.* failed", lake, re.M):
                counts["refused"] += len(pending)
                return
            # What has been left behind would disturb the next permutation.
            if "teardown failed" in lake:
                break


def main():
    suite, tester = pathlib.Path(sys.argv[1]), sys.argv[2]
    selected = os.environ.get("TESTS", "").split()
    counts = collections.Counter()
    for name in lake_setup.scheduled(suite / "isolation_schedule"):
        if (not selected or name in selected) and not DIFFERENCES.explains(f"{name} SKIPPED"):
            compare_spec(suite, tester, name, counts)
    if not selected:
        DIFFERENCES.report_unused()
        checks.check("coverage", counts["refused"] < counts["equal"], counts)
    print("permutations:", ", ".join(f"{count} {kind}" for kind, count in counts.most_common()))
    checks.finish()


if __name__ == "__main__":
    main()
