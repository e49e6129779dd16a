"""Tests the first command on a mirror after a crash or a restore; see test/README.md.

A case is a shape of the source, a fault that loses a refresh, an action of another writer, and a
command.  It has its own schema, with these tables:

  t, t_lake   the source and its mirror
  twin        a heap table with the rows that the mirror should have
  local_ids   the rows that were in the source just before the command

MATRIX is a regular expression that selects cases by name.  Without it, a fixed sample runs.
"""
import collections
import contextlib
import itertools
import os
import re
import zlib

import twins
from checks import check, finish
from . import databases, refusals
from .databases import require
from .scheduler import Scheduler

Situation = collections.namedtuple("Situation", "shape fault writer")
# In the SQL for a twin, {t} stands for its name.
Action = collections.namedtuple("Action", "sql twin", defaults=["SELECT"])


def on(table, sql):
    return Action(sql.format(t=table), sql)


def on_local_rows(sql):
    return Action(sql.format(t="t"), sql + " AND id IN (TABLE local_ids)")


COMPACT = "SELECT lake.rewrite_data_files('{t}', options => jsonb_build_object('rewrite-all', true))"
EXPIRE = "SELECT lake.expire_snapshots('{t}', '2999-01-01', 1)"
PARTITIONS = """PARTITION BY RANGE (at); CREATE TABLE t_default PARTITION OF t DEFAULT;
    CREATE TABLE t_2020 PARTITION OF t FOR VALUES FROM ('2020-01-01') TO ('2021-01-01')"""

# name -> (key, partitioning)
SHAPES = {
    "keyed": (", PRIMARY KEY (id)", ""),
    "keyless": ("", ""),
    "keyed_partitioned": (", PRIMARY KEY (id, at)", PARTITIONS),
    "keyless_partitioned": ("", PARTITIONS),
}

# With tiering, rows 1 and 2 are cold, 3 and 4 are hot, 5 is late, and 6 is due to move.
FIRST_ROWS = on("t", "INSERT INTO {t} VALUES (1, '2020-01-01', 1), (2, '2020-01-01', 2), (3, '2999-01-01', 3)")
PENDING_ROWS = on("t", """INSERT INTO {t}
    VALUES (4, '2999-01-01', 4), (5, '2018-01-01', 5), (6, '2022-01-01', 6)""")

WRITERS = {
    "idle": "SELECT",
    "changes": """UPDATE other SET v = NULL, z = 1 WHERE id = 2; DELETE FROM other WHERE id = 1;
                  INSERT INTO other VALUES (7, '2015-01-01', 7)""",
    "compacts": COMPACT.format(t="other"),
    "expires": EXPIRE.format(t="other"),
}

COMMANDS = {
    "nothing": Action("SELECT"),
    "insert_late": on("t", "INSERT INTO {t} VALUES (8, '2019-01-01', 8)"),
    "insert_writers_key": on("t", "INSERT INTO {t} VALUES (7, '2015-01-01', 9)"),
    "delete_late": on_local_rows("DELETE FROM {t} WHERE at < '2025-01-01'"),
    "retime_late": on_local_rows("UPDATE {t} SET at = '2997-01-01' WHERE at < '2025-01-01'"),
    "update_hot": on("t", "UPDATE {t} SET v = v + 10 WHERE id = 4"),
    "truncate": Action("TRUNCATE t", "DELETE FROM {t} WHERE id IN (TABLE local_ids)"),
    "update_cold": on("t_lake", "UPDATE {t} SET v = v + 10 WHERE id = 2"),
    "delete_cold": on("t_lake", "DELETE FROM {t} WHERE id = 1"),
    "add_column": on("t", "ALTER TABLE {t} ADD w int"),
    "add_default": on("t", "ALTER TABLE {t} ADD w int DEFAULT 5"),
    "add_generated": on("t", "ALTER TABLE {t} ADD w int GENERATED ALWAYS AS (v + 1) STORED"),
    "widen_column": on("t", "ALTER TABLE {t} ALTER v TYPE bigint"),
    "rename_column": on("t", "ALTER TABLE {t} RENAME v TO u"),
    "drop_column": on("t", "ALTER TABLE {t} DROP z"),
    "set_not_null": on("t", "ALTER TABLE {t} ALTER v SET NOT NULL"),
    "add_key": Action("ALTER TABLE t ADD PRIMARY KEY (id, at)"),
    "drop_key": Action("ALTER TABLE t DROP CONSTRAINT t_pkey"),
    "attach_partition": Action("""CREATE TABLE t_2016 (LIKE t); INSERT INTO t_2016 VALUES (8, '2016-01-01', 8);
        ALTER TABLE t ATTACH PARTITION t_2016 FOR VALUES FROM ('2016-01-01') TO ('2017-01-01')""",
                               "INSERT INTO {t} VALUES (8, '2016-01-01', 8)"),
    "drop_partition": Action("DROP TABLE IF EXISTS t_2022"),
    "detach_default": Action("ALTER TABLE t DETACH PARTITION t_default",
                             "DELETE FROM {t} WHERE id IN (SELECT id FROM t_default)"),
    "compact": Action(COMPACT.format(t="t_lake")),
    "expire": Action(EXPIRE.format(t="t_lake")),
    "maintain": Action("CALL lake.maintain('t_lake')"),
    "stop_moving": Action("SELECT lake.set_tiering('t', 'at', reset => '{keep_local,keep_lake}', transparent => false)"),
    "move_back": Action("SELECT lake.stop_tiering('t')"),
    "drop_mirror": Action("SELECT lake.drop_mirror('t')"),
    "drop_source": Action("DROP TABLE t"),
}
# command -> a pattern for the names of the cases that it applies to
NEEDS = {"add_key": "keyless", "drop_key": "keyed", "drop_partition": "partitioned/tiered",
         "attach_partition": "partitioned", "detach_default": "partitioned",
         # In a copy, these leave the rows of the last refresh.
         "drop_mirror": "crash|restore", "drop_source": "crash|restore",
         **dict.fromkeys(["update_cold", "delete_cold", "stop_moving", "move_back"], "tiered")}

# The errors that a claim and a refresh must end
REFUSALS = {"55000": "before it is refreshed|lake.claim_catalog"}

# The sample has the cases that match this pattern, and one in SAMPLE_RATE of the others.
SAMPLE = "keyed/crash/changes/|(keyless|keyed_partitioned)/tiered_unclaimed/"
SAMPLE_RATE = 50


class Case:
    def __init__(self, situation, command):
        self.situation, self.command = situation, command
        self.name = "/".join([*situation, command])
        self.is_tiered = situation.fault.startswith("tiered")
        self.connection = None
        self.is_accepted = False

    def is_selected(self, pattern):
        if not re.search(NEEDS.get(self.command, ""), self.name):
            return False
        if self.is_tiered and self.situation.writer != "idle":
            return False
        if pattern:
            return re.search(pattern, self.name)
        return re.match(SAMPLE, self.name) or zlib.crc32(self.name.encode()) % SAMPLE_RATE == 0

    def run(self, sql):
        return require(self.connection, sql)

    def as_other_writer(self, sql):
        """A second foreign table on the lake table behaves like another engine."""
        self.run(f"""CREATE FOREIGN TABLE other () SERVER file
                     OPTIONS (namespace '{self.command}', table 't_lake')""")
        rows = self.run(sql)
        self.run("DROP FOREIGN TABLE other")
        return rows

    def lake_has(self, row):
        return bool(self.as_other_writer(f"SELECT 1 FROM other WHERE id = {row}"))

    def attempt(self, sql, may_refuse):
        """Returns the rows of a statement, or None after a permitted refusal."""
        result = twins.execute(self.connection, sql)
        if not result.state:
            return result.rows
        if may_refuse and result.state in REFUSALS and re.search(REFUSALS[result.state], result.message):
            return None
        raise refusals.unexpected(result, sql)

    def apply(self, action, may_refuse=False):
        """Runs an action, also on the twins if it succeeds.  Returns false if it is refused."""
        self.run("DELETE FROM local_ids; INSERT INTO local_ids SELECT id FROM t")
        if self.attempt(action.sql, may_refuse) is None:
            return False
        self.run(action.twin.format(t="twin"))
        return True

    def compare(self, when):
        query = "SELECT to_jsonb(r)::text FROM {} r ORDER BY 1"
        found, expected = self.run(query.format("t_lake")), self.run(query.format("twin"))
        if found != expected:
            raise twins.Failure(f"wrong rows {when}", f"mirror: {found}\ntwin:   {expected}")

    def refresh(self):
        if self.command not in ("drop_mirror", "drop_source") or not self.is_accepted:
            self.run("CALL lake.refresh_mirrors('t')")

    def create(self):
        key, partitioning = SHAPES[self.situation.shape]
        self.run(f"""CREATE SCHEMA {self.command}; CREATE TABLE t (id int, at date, v int, z int {key}) {partitioning};
            CREATE TABLE twin (LIKE t INCLUDING ALL);
            CREATE TABLE local_ids (id int)""")
        self.apply(FIRST_ROWS)
        self.run(f"SELECT lake.mirror('t', '{'hosted' if self.is_tiered else 'file'}')")
        if self.is_tiered:
            self.run("SELECT lake.set_tiering('t', 'at', '9 days', transparent => false)")
        self.refresh()
        if self.is_tiered and self.run("SELECT id FROM t") != [("3",)]:
            raise twins.Failure("the old rows have not become cold", self.name)
        if partitioning:
            self.run("CREATE TABLE t_2022 PARTITION OF t FOR VALUES FROM ('2022-01-01') TO ('2023-01-01')")
        self.apply(PENDING_ROWS)

    def try_command(self):
        if not self.is_tiered:
            if not self.lake_has(4):
                raise twins.Failure("the lake is not ahead of the database", self.name)
            self.as_other_writer(WRITERS[self.situation.writer])
        self.is_accepted = self.apply(COMMANDS[self.command], may_refuse=True)
        self.compare("before the refresh")

    def recover(self):
        # The claim cannot compare the tables by a key that has changed since the dump.
        if self.situation.fault == "tiered_unclaimed" and self.command in ("add_key", "drop_key"):
            self.run("SELECT lake.attach_mirror('t', 't_lake', 'at', '2021-01-01 UTC')")
        self.refresh()
        if not self.is_accepted:
            self.apply(COMMANDS[self.command])
            self.refresh()
        self.compare("after the refresh")
        self.run(EXPIRE.format(t="t_lake"))
        self.compare("after expiry")


def visit(cases):
    """Yields each case with a connection to its schema."""
    with databases.connected("lake") as connection:
        for case in cases:
            case.connection = connection
            case.run(f"SET search_path = {case.command}")
            yield case


def crash(cases):
    """Terminates each refresh after the lake, but not PostgreSQL, has committed it."""
    point = "before-commit-record"
    for case in visit(cases):
        with contextlib.closing(Scheduler("lake", on_wait=lambda *_: None)) as scheduler:
            session = scheduler.session("refresh")
            scheduler.start(session, f"CALL lake.refresh_mirrors('{case.command}.t')", point)
            while not scheduler.settle() and not case.lake_has(4):
                require(scheduler.monitor, f"SELECT pg_advisory_unlock_all(), pg_advisory_lock(hashtext('{point}'))")
            if session.result:
                raise twins.Failure("the refresh has ended before the crash", case.name)
            case.run(f"SELECT pg_terminate_backend({session.pid}, 60000)")


def restore_unclaimed(cases):
    """Restores a dump that precedes each refresh."""
    databases.copy("dump")
    for case in visit(cases):
        case.refresh()
    databases.replace_with_copy()


def restore(cases):
    restore_unclaimed(cases)
    databases.claim()


# The first two leave a plain mirror in the file catalog ahead of the database.
FAULTS = {"crash": crash, "restore": restore,
          "tiered_restore": restore, "tiered_unclaimed": restore_unclaimed}


def passing(cases, step):
    """Runs a step of each case, reports the failures, and yields the other cases."""
    for case in visit(cases):
        try:
            step(case)
            yield case
        except twins.Failure as failure:
            check(case.name, False, failure)


def main():
    pattern = os.environ.get("MATRIX")
    outcomes = collections.Counter()
    for situation in map(Situation._make, itertools.product(SHAPES, FAULTS, WRITERS)):
        cases = [case for command in COMMANDS if (case := Case(situation, command)).is_selected(pattern)]
        if not cases:
            continue
        databases.reset()
        for case in visit(cases):
            case.create()
        FAULTS[situation.fault](cases)
        cases = list(passing(cases, Case.try_command))
        if situation.fault == "tiered_unclaimed":
            databases.claim()
        for case in passing(cases, Case.recover):
            outcomes["accepted" if case.is_accepted else "accepted after a refresh"] += 1
            check(case.name, True)
    print("recovery:", ", ".join(f"{count} {outcome}" for outcome, count in sorted(outcomes.items())))
    if not pattern:
        check("most commands are accepted at once", 2 * outcomes["accepted"] > sum(outcomes.values()), outcomes)
    finish()


if __name__ == "__main__":
    main()
