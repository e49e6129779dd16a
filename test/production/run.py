"""Runs the manual's examples and the tests of history and clones under production conditions.

    [SKIP="TEST ..."] run.py [TEST ...]    for example: revert rollback.md

README.md describes the conditions and the two lists.
"""
import difflib
import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

import live_application
import regression
import run_examples
import s3_client
from checks import check, finish
from conditions import CONDITIONS, Database
from run_examples import Failure

RESULTS = Path("results/production")


def find_tests():
    scripts = [*Path("sql/history").glob("*.sql"), *Path("sql/clone").glob("*.sql"),
               *Path("sql").glob("*/undrop*.sql")]
    pages = [page for page in run_examples.all_pages() if run_examples.read_sessions(page)]
    return {path.name.removesuffix(".sql"): path for path in sorted(scripts) + pages}


def read_list(name, tests):
    """Returns (test, fields) for each test of the entries "tests | fields ... | reason"."""
    entries = []
    text = Path(__file__).with_name(name).read_text().replace("\n  ", " ")
    for line in re.findall(r"(?m)^[^#\n].*", text):
        names, *fields, _ = line.split(" | ")
        entries += [(test, fields) for test in names.split()]
    assert all(test in tests for test, _ in entries), f"{name} lists an unknown test"
    return entries


def run_script(path, database):
    """Runs a regression test as pg_regress would, and returns the differences."""
    run = subprocess.run(
        ["psql", "-Xaq", "-v", "HIDE_TABLEAM=on", "examples", database.user],
        input=database.adapt(path.read_text()), text=True,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        env=os.environ | regression.ENVIRONMENT | {
            "PGAPPNAME": f"pg_regress/{path.stem}", "PG_ABS_SRCDIR": str(database.directory),
            "LAKE_WORK": str(database.files)})
    expected = Path("expected", path.parent.name, f"{path.stem}.out").read_text()
    return "".join(difflib.unified_diff(expected.splitlines(True),
                                        database.restore(run.stdout).splitlines(True), n=2))


def check_script(path, database):
    database.reset()
    (database.directory / "sql/include").mkdir(parents=True)
    for include in Path("sql/include").iterdir():
        (database.directory / include).write_text(database.adapt(include.read_text()))
    if "tenant" in database.conditions:
        # A tenant cannot import the sample lake.
        run_examples.run_psql("examples", "-c", "CREATE EXTENSION lakefdw")
    elif differences := run_script(Path("sql/setup/init.sql"), database):
        raise Failure(differences)
    differences = run_script(path, database)
    database.verify()
    if differences:
        raise Failure(differences)


def run_page(page, database):
    """Checks a page for errors and checks its comments, but ignores the output that it shows."""
    for blocks in run_examples.read_sessions(page):
        run_examples.run_session(blocks, database)


def run_test(name, path, exemptions, known_failure=None):
    database = Database(exemptions, is_page=path.suffix == ".md")
    started, problem = time.monotonic(), ""
    try:
        if not database.is_page:
            check_script(path, database)
        elif "aged-output" in exemptions and "aged" in database.conditions:
            run_page(path, database)
        else:
            run_examples.check_page(path, database)
        if "aged" in database.conditions and not database.aged:
            problem = "no table was aged"
    except Failure as failure:
        problem = str(failure)
    if problem:
        (RESULTS / f"{name}.diff").write_text(problem)
    print(f"{name}: under {', '.join(sorted(database.conditions))}; "
          f"{database.aged} aged tables ({time.monotonic() - started:.0f} s)")
    if known_failure:
        check(name, known_failure in problem, problem or "passes; remove it from failures.txt")
    else:
        check(name, not problem, problem)


def main():
    # The manual must not show the output of this mode.
    os.environ.pop("ACCEPT", None)
    tests = find_tests()
    exemptions = {name: set() for name in tests}
    for name, (words,) in read_list("exemptions.txt", tests):
        assert all(word in CONDITIONS or re.match("aged(:|-output$)", word)
                   for word in words.split()), words
        exemptions[name].update(words.split())
    failures = dict(read_list("failures.txt", tests))
    shutil.rmtree(RESULTS, ignore_errors=True)
    RESULTS.mkdir(parents=True)
    s3_client.upload(os.environ["LAKE_DIR"], "production/lake")
    for name in sys.argv[1:] or tests:
        if name in os.environ.get("SKIP", "").split():
            continue
        condition, message = failures.get(name, (None, None))
        run_test(name, tests[name], exemptions[name], message)
        # A second run checks what the first one could not.
        if lifted := {condition, "aged" if "aged-output" in exemptions[name] else None} - {None}:
            run_test(name, tests[name], exemptions[name] | lifted)
        if name in live_application.PAGES:
            problem = live_application.run_page(tests[name], exemptions[name])
            check(f"{name} beside pgbench", not problem, problem)
    finish()


if __name__ == "__main__":
    main()
