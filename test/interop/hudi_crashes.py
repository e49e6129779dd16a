"""Kills a backend at each step of a Hudi commit.  Both engines continue, and Spark rolls it back."""

import contextlib
import glob
import json
import os
import pathlib
import signal

from checks import check, check_equal, psql
from hudi_shared import MAINTAIN, THOROUGH, Paused, Session, SharedTable, wait_for
from hudi_spark import hudi_version

# The last file that the commit creates, and whether the test is too slow for CI
STEPS = [
    ("1 lock", True),
    ("1 *[0-9]", True),                 # the heartbeat
    ("1 *.requested", True),
    ("1 *.inflight", True),
    ("1 *.marker.*", True),
    ("1 .hoodie_partition_metadata", True),
    ("1 *.parquet", False),
    ("2 lock", True),
    ("2 *.requested", True),            # This and the next four are in the metadata table.
    ("2 *.inflight", True),
    ("1 .files-*", False),
    ("1 .col-stats-*", True),
    ("1 *commit", False),
    ("2 *commit", False),               # the commit point
]


def kill(session):
    os.kill(session.pid, signal.SIGKILL)
    wait_for(lambda: not os.path.exists(f"/proc/{session.pid}"))
    wait_for(lambda: psql("SELECT").status == 0)
    session.resume()


def end_lease(table):
    with contextlib.suppress(FileNotFoundError), open(table.lock, "r+") as file:
        lease = json.load(file)
        file.seek(0)
        file.truncate()
        json.dump({**lease, "validUntil": 1}, file)


def crash(table, number, step):
    """The transaction changes a file group, and adds a partition."""
    sql, values = table.statement(10, 100 + 10 * number)
    kill(Paused(sql, step))
    is_committed = step == STEPS[-1][0]
    if is_committed:
        table.expected.update(values)
    table.check_our_rows(f"after a crash at {step}")
    if os.path.exists(table.lock):
        table.expect("the lease outlives the crash",
                     Session().outcome("SET lock_timeout = 100; " + table.statement(11)[0]), {}, "55P03")
    end_lease(table)
    table.change(f"we write after a crash at {step}", [11])
    outcomes = Session().run("SELECT outcome FROM lake.resolve_commits(min_age => '0')")
    check_equal(f"{table.name}: is the crash at {step} resolved as a commit?", ("committed",) in outcomes, is_committed)
    Session().run("DELETE FROM lake.external_commits")


def lose_lease(table):
    """A session stalls with the lock, and Spark commits to the same group once it has expired."""
    sql, values = table.statement(20)
    session = Paused(sql, "1 *commit")
    os.utime(table.lock, (0, 0))
    table.upsert([21], {"write.lock.filesystem.expire": "1"})
    table.expect("Spark has taken over our lock", session.resume().result(), values, "40001 .*(taken by another|expired)")


def missing_logs(table):
    """Returns the log files that have a marker, but that a crash has kept from being written."""
    markers = pathlib.Path(table.path, ".hoodie/.temp").glob("*/*/*.marker.APPEND")
    logs = [pathlib.Path(table.path, marker.parent.name, marker.name.removesuffix(".marker.APPEND")) for marker in markers]
    return [log for log in logs if not log.exists()]


def check_table(spark, directory, kind, is_early):
    table = SharedTable(spark, directory, kind, is_early)
    for number, (step, is_slow) in enumerate(STEPS):
        if THOROUGH or not is_slow:
            crash(table, number, step)
    table.check_rows("after the crashes", skip_to=10)
    lose_lease(table)
    abandoned = table.pending()
    check(f"{table.name}: instants are abandoned", len(abandoned) >= 4, abandoned)
    table.expire_heartbeats()
    missing = missing_logs(table)
    table.upsert([30], MAINTAIN)
    check_equal(f"{table.name}: Spark rolls them back", table.pending(), set())
    check_equal(f"{table.name}: Spark deletes their base files",
                [path for instant in abandoned for path in glob.glob(f"{table.path}/p*/*_{instant}.parquet")], [])
    table.change("we write after the rollbacks", [20])
    if hudi_version(spark) < (1, 0):
        # The rollback has added them to the metadata table (HUDI-8123).  This is the remedy in doc/hudi.md.
        for log in missing:
            log.touch()
        table.check_rows("with empty log files", skip_to=10)
    if THOROUGH:
        table.upsert([11], {**MAINTAIN, "compact.inline": str(kind == "MERGE_ON_READ"), "compact.inline.max.delta.commits": "1"})
    table.check_rows("after the rollbacks", skip_to=10)


def run(spark, directory):
    check_table(spark, directory, "MERGE_ON_READ", is_early=False)
    if THOROUGH:
        check_table(spark, directory, "COPY_ON_WRITE", is_early=True)
