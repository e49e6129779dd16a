"""Tests tiered mirrors whose lake table is ahead of the database; see test/README.md.

A case is a shape of the source, its pending changes, a fault that loses their refresh, an action
of another writer, and a command.  It has its own schema, with these tables:

  t, t_lake   the source and its mirror, in the file catalog
  twin        a heap table with the rows that the mirror should have
  stale_twin  the same without the other writer's changes, which may be invisible until a refresh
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

Situation = collections.namedtuple("Situation", "shape pending fault writer")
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

# Rows 1 and 2 are cold, 3 and 4 are hot, 5 is late (older than the cold ones), and 6 is due to move.
FIRST_ROWS = on("t", "INSERT INTO {t} VALUES (1, '2020-01-01', 1), (2, '2020-01-01', 2), (3, '2999-01-01', 3)")
PENDING = {
    "hot": on("t", "INSERT INTO {t} VALUES (4, '2999-01-01', 4)"),
    "late": on("t", "INSERT INTO {t} VALUES (4, '2999-01-01', 4), (5, '2018-01-01', 5), (6, '2022-01-01', 6)"),
}

WRITERS = {
    "idle": Action("SELECT"),
    "changes": on("other", """UPDATE {t} SET v = NULL, z = 1 WHERE id = 2; DELETE FROM {t} WHERE id = 1;
                              INSERT INTO {t} VALUES (7, '2015-01-01', 7)"""),
    "compacts": Action(COMPACT.format(t="other")),
    "expires": Action(EXPIRE.format(t="other")),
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
    "delete_cold": on("t_lake", "DELETE FROM {t} WHERE id IN (1, 7)"),
    "add_column": on("t", "ALTER TABLE {t} ADD w int"),
    "add_default": on("t", "ALTER TABLE {t} ADD w int DEFAULT 5"),
    "add_generated": on("t", "ALTER TABLE {t} ADD w int GENERATED ALWAYS AS (v + 1) STORED"),
    "widen_column": on("t", "ALTER TABLE {t} ALTER v TYPE bigint"),
    "rename_column": on("t", "ALTER TABLE {t} RENAME v TO u"),
    "drop_column": Action("ALTER TABLE t DROP z", "ALTER TABLE {t} RENAME z TO z_dropped"),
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
    "stop_moving": Action("SELECT lake.set_tiering('t', 'at')"),
    "move_back": Action("SELECT lake.set_tiering('t', NULL)"),
    "drop_mirror": Action("SELECT lake.drop_mirror('t')"),
    "drop_source": Action("DROP TABLE t"),
}
# command -> a word in the names of the shapes that it applies to
NEEDS = {"add_key": "keyless", "drop_key": "keyed",
         **dict.fromkeys(["attach_partition", "drop_partition", "detach_default"], "partitioned")}

REFUSALS = {
    "55000": "before it is refreshed|has not been refreshed since|cannot match the old rows|"
             "cannot change the cold rows|cannot keep the rows of|may have missed a change",
    "40001": "could not serialize access to mirror",
    # A new key finds the late row both in the source and in the lake.
    "23505": r"conflicts with a cold row.*\n.*=\(5, ",
}

# The sample has the cases that match this pattern, and one in SAMPLE_RATE of the others.
SAMPLE = ("keyless/late/(late_crash|restore)/(changes|expires)/(delete_late|retime_late|truncate)|"
          "keyed/hot/crash/changes/|keyed_partitioned/late/restore/idle/")
SAMPLE_RATE = 100


class Case:
    def __init__(self, situation, command):
        self.situation, self.command = situation, command
        self.name = "/".join([*situation, command])
        self.has_keyless_late_row = "keyless" in situation.shape and situation.pending == "late"
        self.connection = None

    def is_selected(self, pattern):
        if NEEDS.get(self.command, "") not in self.situation.shape:
            return False
        if self.situation.fault == "late_crash" and not self.has_keyless_late_row:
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
        try:
            if self.attempt(action.sql, may_refuse) is None:
                return False
        except twins.Failure as failure:
            # A constraint violation is correct if the twin has it too.
            state = twins.execute(self.connection, action.twin.format(t="twin")).state
            if state in ("23502", "23505") and failure.kind.startswith(state):
                return True
            raise
        for table in "twin", "stale_twin":
            self.run(action.twin.format(t=table))
        return True

    def compare(self, when, tables, may_refuse=False):
        """Checks that the mirror equals one of the tables."""
        # Nulls are left out, since the mirror keeps a dropped column only if it has values.
        query = "SELECT jsonb_strip_nulls(to_jsonb(r))::text FROM {} r ORDER BY 1"
        found = self.attempt(query.format("t_lake"), may_refuse)
        expected = [self.run(query.format(table)) for table in tables]
        if found is not None and found not in expected:
            raise twins.Failure(f"wrong rows {when}", f"mirror: {found}\ntwin:   {expected[0]}")

    def refresh(self, may_refuse=False):
        """Refreshes the mirror, unless the command has ended it.  Returns false if that is refused."""
        has_ended = not self.run("SELECT 1 FROM lake.mirrors WHERE source = to_regclass('t')")
        return has_ended or self.attempt("CALL lake.refresh_mirrors('t')", may_refuse) is not None

    def create(self):
        key, partitioning = SHAPES[self.situation.shape]
        self.run(f"""CREATE SCHEMA {self.command}; CREATE TABLE t (id int, at date, v int, z int {key}) {partitioning};
            CREATE TABLE twin (LIKE t INCLUDING ALL); CREATE TABLE stale_twin (LIKE t);
            CREATE TABLE local_ids (id int)""")
        self.apply(FIRST_ROWS)
        self.run("SELECT lake.mirror('t', 'file')")
        self.run("SELECT lake.set_tiering('t', 'at', '9 days')")
        self.refresh()
        if self.run("SELECT id FROM t") != [("3",)]:
            raise twins.Failure("the old rows have not become cold", self.name)
        if partitioning:
            self.run("CREATE TABLE t_2022 PARTITION OF t FOR VALUES FROM ('2022-01-01') TO ('2023-01-01')")
        self.apply(PENDING[self.situation.pending])

    def verify(self):
        """Returns "accepted", "accepted after a refresh" or "refused", or raises a Failure."""
        if not self.lake_has(4):
            raise twins.Failure("the lake is not ahead of the database", self.name)
        writer, command = WRITERS[self.situation.writer], COMMANDS[self.command]
        self.as_other_writer(writer.sql)
        self.run(writer.twin.format(t="twin"))

        outcome = "accepted" if self.apply(command, may_refuse=True) else "refused"
        self.compare("before the refresh", ["twin", "stale_twin"], may_refuse=self.situation.writer != "idle")
        # Only here may refusals outlast a refresh; see "Cold rows in doubt" in doc/guarantees.md.
        may_refuse = (self.has_keyless_late_row and self.situation.fault != "crash" and
                      self.situation.writer in ("changes", "expires"))
        is_refreshed = self.refresh(may_refuse)
        if outcome == "refused" and self.apply(command, may_refuse):
            outcome = "accepted after a refresh"
            is_refreshed = self.refresh(may_refuse)
        if not is_refreshed:
            self.compare("after a refused refresh", ["twin", "stale_twin"], may_refuse)
            return "refused"
        self.compare("after the refresh", ["twin"])
        self.run(EXPIRE.format(t="t_lake"))
        self.compare("after expiry", ["twin"])
        return outcome


def visit(cases):
    """Yields each case with a connection to its schema."""
    with databases.connected("lake") as connection:
        for case in cases:
            case.connection = connection
            case.run(f"SET search_path = {case.command}")
            yield case


def crash(cases, row=4):
    """Terminates each refresh after the lake, but not PostgreSQL, has committed the given row."""
    point = "before-commit-record"
    for case in visit(cases):
        with contextlib.closing(Scheduler("lake", on_wait=lambda *_: None)) as scheduler:
            session = scheduler.session("refresh")
            scheduler.start(session, f"CALL lake.refresh_mirrors('{case.command}.t')", point)
            while not scheduler.settle() and not case.lake_has(row):
                require(scheduler.monitor, f"SELECT pg_advisory_unlock_all(), pg_advisory_lock(hashtext('{point}'))")
            if session.result:
                raise twins.Failure("the refresh has ended before the crash", case.name)
            case.run(f"SELECT pg_terminate_backend({session.pid}, 60000)")


def restore(cases):
    """Restores a dump that precedes each refresh."""
    databases.copy("dump")
    for case in visit(cases):
        case.refresh()
    databases.replace_with_copy()


# Without a key, late rows have a commit of their own.
FAULTS = {"crash": crash, "late_crash": lambda cases: crash(cases, row=5), "restore": restore}


def main():
    pattern = os.environ.get("MATRIX")
    outcomes = collections.Counter()
    for situation in map(Situation._make, itertools.product(SHAPES, PENDING, FAULTS, WRITERS)):
        cases = [case for command in COMMANDS if (case := Case(situation, command)).is_selected(pattern)]
        if not cases:
            continue
        databases.reset()
        for case in visit(cases):
            case.create()
        FAULTS[situation.fault](cases)
        for case in visit(cases):
            try:
                outcomes[case.verify()] += 1
                check(case.name, True)
            except twins.Failure as failure:
                check(case.name, False, failure)
    print("recovery:", ", ".join(f"{count} {outcome}" for outcome, count in sorted(outcomes.items())))
    if not pattern:
        check("most commands are accepted at once", 2 * outcomes["accepted"] > sum(outcomes.values()), outcomes)
    finish()


if __name__ == "__main__":
    main()
