"""Runs a script of several sessions, and checks each result.

A line is "session [kind] [@injection point]: SQL".  The lines of a waiting session are
postponed.  After an error, the session returns to its savepoint or rolls back.

  (no kind)  transaction control, SET, or a statement on t, u and h, which model.py checks
  ddl        a command that alters or truncates one of these tables
  history    a function that may change the rows of one in any valid way
  branch     a write to a branch, or a staged one
  maintain   a command that changes no row
  source     DML on the table m or on the cold rows of its mirror
  migrate    DDL on m, or a new tiering policy
  compare    a condition for the rows that untiered.py should check

"resume:" continues the paused statement.  These lines first commit all transactions:

  create: SQL                   creates tables
  check:                        checks all rows, also with other engines
  copy METHOD: SQL | SQL ...    runs commands in a copy, which must not affect the original
  restore METHOD:               replaces the database, or with "source" the table m, with a copy
"""
import collections
import dataclasses
import re

import plans
import twins
from . import databases, readers, refusals, untiered
from .databases import require
from .heap import Heap, contents_query, tables_in
from .model import Model, Unpredictable
from .scheduler import CANCELED, Scheduler

CONTROL = ("BEGIN", "COMMIT", "ROLLBACK", "SAVEPOINT", "SET ")

# "start" and "snapshot" are instants.  The latter is None in READ COMMITTED.
Statement = collections.namedtuple("Statement", "session kind sql start snapshot waits")


@dataclasses.dataclass
class Block:
    """What the runner knows about a session's transaction."""
    level: str = "READ COMMITTED"
    start: int = None           # the instant of the first statement
    has_savepoint: bool = False
    has_migrated: bool = False
    may_lock: bool = False      # it has done more than read, and skip rows with DO NOTHING
    may_conflict: bool = False  # another writer has committed since the start


def is_query(statement):
    return statement.kind == "compare" or (
        not statement.kind and not re.search("INSERT|UPDATE|DELETE|SHARE|COMMIT", statement.sql))


class Runner:
    def __init__(self, counts):
        databases.reset()
        self.counts = counts
        self.model = Model(Heap())
        self.scheduler = Scheduler("lake", self.check_wait)
        self.blocks = collections.defaultdict(Block)
        self.statements = {}        # session -> its latest Statement
        self.postponed = []         # (session, words, SQL)
        self.mirror = ""            # the definition of m
        self.has_retention = False
        self.locks_tables = False
        self.migrated = 0           # the instant of the last change of m that ignores snapshots
        self.trace = []
        self.has_attached = False

    def close(self):
        self.scheduler.close()
        self.model.heap.connection.close()

    def run(self, line):
        head, text = (part.strip() for part in line.split(":", 1))
        name, *words = head.split()
        if name == "resume":
            self.scheduler.resume()
            self.proceed()
        elif name in ("create", "check", "copy", "restore"):
            self.commit_all()
            getattr(self, name)(*words, *filter(None, text.split(" | ")))
            self.counts["database", head] += 1
        else:
            self.postponed.append((self.scheduler.session(name), words, text))
            self.proceed()

    # ---- statements ----

    def proceed(self):
        """Runs lines until all that remain belong to waiting sessions."""
        while True:
            # A procedure can commit, and so make another statement fail, before it ends.
            for session in self.scheduler.running:
                if session.is_procedure():
                    for name, block in self.blocks.items():
                        block.may_conflict |= name != session.name
            for session in self.scheduler.settle():
                self.finish(session, self.statements[session.name], session.result)
            ready = [line for line in self.postponed if line[0] not in self.scheduler.running]
            if not ready:
                return
            self.postponed.remove(ready[0])
            self.start(*ready[0])

    def start(self, session, words, sql):
        kind = next((word for word in words if word[0] != "@"), "")
        point = next((word[1:] for word in words if word[0] == "@"), None)
        block = self.blocks[session.name]
        if not self.is_applicable(session, kind, sql):
            return
        if kind == "compare":
            sql = untiered.query(sql)
        elif kind == "history":
            sql += "; " + contents_query(tables_in(sql))
        if block.start is None and (kind or not sql.startswith(CONTROL)):
            block.start, block.may_conflict = self.model.now, False
        self.has_retention |= "keep_lake" in sql
        self.locks_tables |= "write_lock = 'table'" in sql
        self.statements[session.name] = Statement(session.name, kind, sql, self.model.now,
                                                  None if block.level == "READ COMMITTED" else block.start, set())
        self.scheduler.start(session, sql, point)

    def is_applicable(self, session, kind, sql):
        """Errors and shrinking leave lines outside the transactions that they were meant for."""
        block = self.blocks[session.name]
        # A staged write would stage the rest of its transaction too.
        if sql.startswith(("BEGIN", "CALL lake.", "VACUUM", "SET lakefdw.wap_id")):
            return not session.in_transaction()
        if sql.startswith("ROLLBACK TO"):
            return block.has_savepoint
        if sql.startswith(("COMMIT", "ROLLBACK", "SAVEPOINT")):
            return session.in_transaction()
        return kind not in ("ddl", "migrate") or block.level == "READ COMMITTED"

    def check_wait(self, session, lock, blockers):
        """Except for locks on relations, only writers wait, and only for writers."""
        statement = self.statements[session.name]
        statement.waits.add(lock)
        if lock in ("pause", "relation") or statement.kind or self.locks_tables or any(
                blocker in self.scheduler.running for blocker in blockers):
            return
        if is_query(statement) or not any(self.blocks[blocker.name].may_lock for blocker in blockers):
            raise twins.Failure("needless wait", f"{session.name} waits for {blockers[0].name}: {statement.sql}")

    def finish(self, session, statement, result):
        self.trace.append(f"{session.name}: {statement.sql[:60]} -> " + "".join(
            f"({lock}) " for lock in sorted(statement.waits)) + (result.tag or refusals.summary(result)))
        self.has_attached |= "ATTACH PARTITION" in statement.sql
        twins.check_warnings(session.connection)
        twins.check_internal_error(result)
        if plans.has_parallel_writers(session.connection.notices):
            self.counts["parallel writes", statement.kind or "DML"] += 1
        block, recovery = self.blocks[session.name], None
        is_control = not statement.kind and statement.sql.startswith(CONTROL)
        block.may_lock |= not (is_control or is_query(statement) or
                               "DO NOTHING" in statement.sql and result.tag == "INSERT 0 0")
        try:
            if result.state:
                recovery = "ROLLBACK TO s" if block.has_savepoint else "ROLLBACK"
                self.check_error(block, statement, result)
            elif is_control:
                self.control(block, statement)
            else:
                self.check_success(block, statement, result)
        except Unpredictable as reason:
            if not session.in_transaction():
                raise twins.Failure("incomplete script", statement.sql) from None
            self.counts["rolled back unchecked", str(reason)] += 1
            recovery = "ROLLBACK"
        if not session.in_transaction():
            self.end_transaction(session, not result.state and statement.sql != "ROLLBACK")
        elif recovery:
            self.postponed.insert(0, (session, [], recovery))

    def control(self, block, statement):
        if statement.sql.startswith("BEGIN ISOLATION LEVEL "):
            block.level = statement.sql.removeprefix("BEGIN ISOLATION LEVEL ")
        elif statement.sql.startswith("SAVEPOINT"):
            block.has_savepoint = True
            self.model.savepoint(statement.session)
        elif statement.sql.startswith("ROLLBACK TO"):
            self.model.rollback_to_savepoint(statement.session)
        elif statement.sql == "COMMIT":
            self.counts["committed", block.level] += 1

    def end_transaction(self, session, is_committed):
        block = self.blocks.pop(session.name)
        (self.model.commit if is_committed else self.model.rollback)(session.name)
        if is_committed and block.has_migrated:
            self.migrated = self.model.now
        if block.may_lock and (is_committed or session.is_procedure()):
            for other in self.blocks.values():
                other.may_conflict = True

    def check_success(self, block, statement, result):
        block.has_migrated |= statement.kind == "migrate"
        if statement.kind in ("", "ddl", "history"):
            self.model.check(statement, result)
        elif statement.kind == "compare":
            # TRUNCATE, rewrites and changes of partitions are not MVCC-safe in PostgreSQL.
            if statement.snapshot is not None and statement.snapshot < self.migrated:
                return
            self.check_mirror(result.rows)
        self.counts["succeeded", statement.kind or ("query" if is_query(statement) else "DML")] += 1
        self.counts.update(("succeeded after waiting", lock) for lock in statement.waits)
        self.counts.update(("succeeded with", name) for name in set(re.findall(
            r"(?<=lake\.)\w+(?=\()|add_file|swap_source|ON CONFLICT|MERGE|ATTACH|DETACH",
            statement.sql)))

    def check_error(self, block, statement, result):
        self.counts["errors", result.state] += 1
        if result.state == CANCELED or refusals.is_expected(statement.kind or "DML", result):
            return
        if result.state == twins.SERIALIZATION_FAILURE and (block.may_conflict or block.level == "SERIALIZABLE"):
            return
        # PostgreSQL reports a deadlock between two upgrades of a lock without waiting.
        if result.state == "40P01" and statement.kind in ("ddl", "migrate", "maintain"):
            return
        # Two transactions that have each run CREATE INDEX upgrade their locks, this one by writing.
        if result.state == "40P01" and statement.kind == "source" and \
                re.search(r"waits for RowExclusiveLock( on relation \d+ ).*\n.*\1", result.message):
            return
        # PostgreSQL's scan of the source omits a partition that was attached while the planner waited.
        if "relation" in statement.waits and self.has_attached and "still in its source" in result.message:
            return
        # A concurrent transaction can have added the key, but ON CONFLICT has to cope with that.
        if result.state == "23505" and " ON CONFLICT " not in statement.sql and \
                self.model.has_changed(tables_in(statement.sql) or "tu", block.start):
            return
        if statement.kind not in ("", "ddl") or statement.sql.startswith(CONTROL):
            raise refusals.unexpected(result, statement.sql)
        self.model.check(statement, result)

    def check_mirror(self, rows):
        cold = untiered.check(rows, "PRIMARY KEY" in self.mirror, self.has_retention)
        self.counts["mirror compared", "with cold rows" if cold else "without"] += 1

    # ---- the whole database ----

    def commit_all(self):
        while self.scheduler.running or any(session.in_transaction() for session in self.scheduler.sessions.values()):
            self.run("resume:")
            for name in sorted(self.scheduler.sessions):
                self.run(f"{name}: COMMIT")

    def create(self, sql):
        require(self.scheduler.monitor, sql)
        if tables_in(sql):
            self.model.define(sql)
        else:
            self.mirror += sql

    def check_rows(self, connection):
        if self.model.tables:
            self.model.observe(collections.Counter(require(connection, contents_query(self.model.tables))))
        if self.mirror:
            self.check_mirror(require(connection, untiered.query()))

    def check(self):
        connection = self.scheduler.monitor
        self.check_rows(connection)
        require(connection, "CALL lake.refresh_mirrors()")
        self.check_rows(connection)
        self.counts["other engines", "tables"] += readers.check(connection)

    def reconnect(self):
        self.scheduler.close()
        self.scheduler = Scheduler("lake", self.check_wait)

    def copy(self, method, *commands):
        before = readers.read_all(self.scheduler.monitor)
        databases.copy(method)
        self.reconnect()
        with databases.connected("copy") as connection:
            if method != "schema":
                self.check_rows(connection)
            for sql in commands:
                # Without the data, the copy has no boundary, and cannot read its cold rows.
                if method == "schema":
                    sql = re.sub(r"; CALL record_dropped_column\(.*?\)", "", sql)
                result = twins.execute(connection, sql)
                twins.check_internal_error(result)
                # A copy may refuse much, but must say how to rehearse a migration of columns.
                if result.state and re.match("ALTER TABLE m (?!..TACH)", sql) and not (
                        "lake.drop_mirror" in result.message or
                        refusals.is_expected("migrate", result)):
                    raise refusals.unexpected(result, sql)
        databases.drop("copy")
        if readers.read_all(self.scheduler.monitor) != before:
            raise twins.Failure("a copy has changed the original's lake tables", method)
        self.check_rows(self.scheduler.monitor)

    def restore(self, method):
        attachment = self.prepare_attachment() if method in ("source", "rows") else []
        if method == "source":
            databases.restore_source()
        else:
            databases.restore(method)
        self.reconnect()
        for sql, in attachment:
            require(self.scheduler.monitor, sql)
        self.check_rows(self.scheduler.monitor)

    def prepare_attachment(self):
        """Returns the commands that resume tiering after a restore has detached the mirror."""
        # A detached mirror loses its queue, so the twin could not predict its old rows.
        require(self.scheduler.monitor, "CALL lake.refresh_mirrors()")
        return require(self.scheduler.monitor, """
            SELECT format($$SELECT lake.attach_mirror('m', mirror, 'at', %L)
                            FROM lake.mirrors WHERE state = 'detached';
                            SELECT lake.set_tiering('m', 'at', %L, %L)$$,
                          tiering_boundary, keep_local, keep_lake)
            FROM lake.mirrors WHERE tiering_column IS NOT NULL""")


def run_script(script, counts, runner_class=Runner):
    """Returns None, or a Failure and the lines up to the one that caused it."""
    runner = runner_class(counts)
    try:
        for number, line in enumerate(script, 1):
            try:
                runner.run(line)
            except twins.Failure as failure:
                if failure.kind == "crash":
                    twins.await_restart(runner.model.heap.connection)
                detail = "\n".join([failure.detail, "The last statements to end:", *runner.trace[-12:]])
                return twins.Failure(failure.kind, detail), script[:number]
        return None
    finally:
        runner.close()
