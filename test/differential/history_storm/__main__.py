"""Checks the history of ordinary tables beside concurrent writers, DDL, the worker and crashes.

Needs an empty cluster that preloads lakefdw, and takes the path of its log.  Reads SEED and
HISTORY_SECONDS from the environment.  The sessions run freely, so a seed determines only their statements.

Every transaction takes the advisory lock GATE in shared mode just before it commits or is prepared.
A session that has it exclusively therefore sees the tables of one instant, while others stay open.
"""
import collections
import contextlib
import itertools
import os
import pathlib
import random
import re
import signal
import subprocess
import sys
import threading
import time
import traceback

import psycopg2
from psycopg2 import errorcodes

from checks import check, check_no_problem, finish
from . import model
from .application import KEYS, TABLES, Application

GATE = 1
ALL = ", ".join(TABLES)
RETRIED = {errorcodes.DEADLOCK_DETECTED, errorcodes.SERIALIZATION_FAILURE}
VIOLATIONS = {errorcodes.UNIQUE_VIOLATION, errorcodes.FOREIGN_KEY_VIOLATION}
# In both of these, a transaction sees no changes but its own.
ISOLATED = f"BEGIN ISOLATION LEVEL REPEATABLE READ; LOCK {ALL} IN ACCESS SHARE MODE"
EXCLUSIVE = f"BEGIN; LOCK {ALL}"
# Events that show that a run has tested something.  A slow machine runs on until it has had them.
REQUIRED = {"commits": 30, "prepared": 3, "instants": 5, "reverts": 3, "removals": 1, "alterations": 1,
            "mirror checks": 2, "refreshes with cold rows": 1, "crashes": 2}
SECONDS_BETWEEN_CRASHES = 2.5
# Each value that may or may not conflict doubles the outcomes.  With more of them, a revert is not checked.
MAX_DOUBTS = 9

# A committed transaction, with the states before and after it.  In test.writes, later changes of
# its rows have numbers above "last_write".
Job = collections.namedtuple("Job", "message xid last_write before after")


class RepeatedKey(Exception):
    pass


def connect():
    """Opens a connection, waiting for crash recovery if necessary."""
    deadline = time.monotonic() + 120
    while True:
        try:
            connection = psycopg2.connect(dbname="postgres")
            connection.autocommit = True
            return connection
        except psycopg2.OperationalError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.05)


class Session:
    def __init__(self, name):
        self.random = random.Random(name)
        self.application = Application(self.random)
        self.connection = connect()

    def run(self, sql, *parameters):
        with self.connection.cursor() as cursor:
            cursor.execute(sql, parameters or None)
            return cursor.fetchall() if cursor.description else []

    def run_all(self, statements):
        for sql in statements:
            self.run(sql)

    def copy(self, table, as_of=None, condition="true"):
        (columns, rows), = self.run("SELECT * FROM test.copy(%s, %s, %s)", table, as_of, condition)
        by_id = {row[0]: dict(zip(columns, row, strict=True)) for row in rows}
        if len(by_id) < len(rows):
            raise RepeatedKey(f"{table} at {as_of}: {rows}")
        return model.Copy(columns, by_id)

    def state(self):
        return {table: self.copy(table) for table in TABLES}

    def commit(self):
        self.run(f"SELECT pg_advisory_xact_lock_shared({GATE}); COMMIT")


class Storm:
    def __init__(self, seed, log):
        self.seed = seed
        self.log = log
        self.counts = collections.Counter()
        self.failures = collections.defaultdict(list)
        self.instants = []
        self.jobs = []
        self.perhaps_reverted = set()
        self.numbers = itertools.count()
        self.has_ended = threading.Event()

    def expect_none(self, kind, problem, context=""):
        if problem:
            self.failures[kind].append(f"{context}: {problem}"[:3000])

    # ---- writing ----

    def write(self, session):
        level = session.random.choice(["READ COMMITTED"] * 3 + ["REPEATABLE READ", "SERIALIZABLE"])
        session.run_all([f"BEGIN ISOLATION LEVEL {level}", *session.application.changes()])
        time.sleep(session.random.random() / 100)
        if session.random.random() < 0.2:
            session.run(f"SELECT pg_advisory_xact_lock_shared({GATE}); PREPARE TRANSACTION '{next(self.numbers)}'")
            self.counts["prepared"] += 1
        else:
            session.commit()
            self.counts["commits"] += 1
        time.sleep(session.random.random() / 20)

    def finish_prepared(self, session):
        for name, in session.run("SELECT gid FROM pg_prepared_xacts"):
            # Its session might not have released it yet.
            with contextlib.suppress(psycopg2.errors.ObjectNotInPrerequisiteState, psycopg2.errors.UndefinedObject):
                session.run(f"{session.random.choice(['COMMIT'] * 3 + ['ROLLBACK'])} PREPARED '{name}'")
        time.sleep(0.01)

    def commit_job(self, session, before, after):
        message = f"job {next(self.numbers)}"
        (xid, last_write), = session.run("""SET LOCAL lakefdw.commit_message = %s;
                                            SELECT pg_current_xact_id(), nextval('test.writes_number_seq')""", message)
        session.commit()
        if before != after:
            self.jobs.append(Job(message, xid, last_write, before, after))

    def run_job(self, session):
        removes = session.random.random() < 0.25
        begin = EXCLUSIVE if removes else session.random.choice([ISOLATED, EXCLUSIVE])
        session.run(begin)
        before = session.state()
        session.run_all(session.application.removal() if removes else session.application.changes())
        try:
            after = session.state()
            # A removal fires no trigger.
            for table in TABLES if removes else ():
                session.run("INSERT INTO test.writes (rel, id) SELECT %s, unnest(%s::text[])::integer",
                            table, list(before[table].rows.keys() - after[table].rows.keys()))
            self.commit_job(session, before, after)
        except RepeatedKey:
            # In REPEATABLE READ, it can insert a key that another session has freed since its snapshot.
            if begin != ISOLATED:
                raise
            session.run("ROLLBACK")
        self.counts["removals"] += removes

    def evict(self, session):
        """Refreshes beside the worker, which gives way whenever a session waits for its locks."""
        session.run_all(["CALL lake.refresh_mirrors('visit')"] * 2)
        (cold_rows,), = session.run("SELECT cold_rows FROM lake.tier_counts('visit')")
        self.counts["refreshes with cold rows"] += cold_rows > 0

    def alter(self, session):
        table = session.random.choice(TABLES)
        extras = session.run(
            "SELECT attname FROM pg_attribute WHERE attrelid = %s::regclass AND attname ~ '^extra'", table)
        session.run_all(["BEGIN", session.application.alteration(table, [name for name, in extras]),
                         *session.application.changes()[2:]])
        session.commit()
        self.counts["alterations"] += 1

    def crash(self, session):
        """Kills a worker or a backend, or stops the whole server without a checkpoint."""
        if self.has_ended.wait(SECONDS_BETWEEN_CRASHES):
            return
        if self.counts["crashes"] % 2 == 0:
            (pid,), = session.run("""SELECT pid FROM pg_stat_activity WHERE datname = current_database()
                                     ORDER BY backend_type ~ '^lakefdw' DESC, xact_start LIMIT 1""")
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        else:
            (data,), = session.run("SHOW data_directory")
            owner = os.stat(data)
            subprocess.run(["pg_ctl", "restart", "-s", "-m", "immediate", "-D", data, "-l", self.log], check=True,
                           user=owner.st_uid, group=owner.st_gid, cwd="/", stdin=subprocess.DEVNULL)
        self.counts["crashes"] += 1

    # ---- reverting ----

    def possible_outcomes(self, session, job, current, action):
        """Returns the Outcomes that a revert may have, or an empty list if they are too many."""
        writes = session.run("SELECT rel, id::text, xid, changes FROM test.writes WHERE number > %s ORDER BY number",
                             job.last_write)
        certain, doubtful = model.find_rewrites(model.suspects(job.before, job.after, current),
                                                itertools.starmap(model.Write, writes), self.perhaps_reverted)
        self.counts["values changed back"] += len(certain)
        if len(doubtful) > MAX_DOUBTS:
            self.counts["unchecked reverts"] += 1
            return []
        return [model.revert(job.before, job.after, current, action, [*certain, *chosen])
                for size in range(len(doubtful) + 1) for chosen in itertools.combinations(doubtful, size)]

    def revert(self, session):
        if not self.jobs:
            return
        job = self.jobs.pop(session.random.choice([-1, -1, 0, session.random.randrange(len(self.jobs))]))
        action = session.random.choice(["error", "skip", "skip", "overwrite"])
        begin = session.random.choice([ISOLATED, EXCLUSIVE, EXCLUSIVE, "BEGIN"])
        # The table test.writes has no history, so this needs "force".
        call = f"""SELECT rel::text, conflicts FROM lake.revert_transactions(ARRAY(
            SELECT DISTINCT id FROM lake.transactions('public') WHERE message = '{job.message}'), '{action}', true)"""
        self.perhaps_reverted.add(job.xid)
        session.run(begin)
        if begin == "BEGIN":
            # Beside writers, the outcome is unknown.  The instants around it are still checked.
            with contextlib.suppress(psycopg2.errors.ObjectNotInPrerequisiteState):
                session.run(call)
                session.commit()
                return
            session.run("ROLLBACK")
            return
        current = session.state()
        outcomes = self.possible_outcomes(session, job, current, action)
        if not outcomes:
            session.run("ROLLBACK")
            return
        context = f"{job.message} (transaction {job.xid}), {action}"
        try:
            conflicts = collections.Counter(dict(session.run(call)))
        except psycopg2.Error as error:
            # In REPEATABLE READ, constraints also cover rows that the model cannot see.
            excused = RETRIED | VIOLATIONS if begin == ISOLATED else RETRIED
            if session.connection.closed or error.pgcode in excused:
                raise
            session.run("ROLLBACK")
            self.counts["refused reverts"] += 1
            if all(error.pgcode not in outcome.errors for outcome in outcomes):
                self.expect_none("needless refusal", error, context)
            return
        result = session.state()
        problems = [describe_mismatch(outcome, result, conflicts) for outcome in outcomes]
        self.expect_none("wrong revert", all(problems) and problems[0], context)
        self.counts.update({"reverts": 1, "conflicts": conflicts.total()})
        self.commit_job(session, current, result)

    def administer(self, session):
        """These actions take turns, since they would mostly wait for each other's locks."""
        session.random.choice([self.run_job] * 4 + [self.revert] * 4 + [self.alter, self.evict])(session)
        time.sleep(0.02)

    # ---- reading ----

    def record(self, session):
        session.run(f"BEGIN; LOCK {ALL} IN ACCESS SHARE MODE; SELECT pg_advisory_xact_lock({GATE})")
        (now,), = session.run("SELECT clock_timestamp()")
        state = session.state()
        session.run("COMMIT")
        self.instants.append((now, state))
        self.counts["instants"] += 1
        time.sleep(0.3)

    def check_instant(self, session, instant, table, key=None):
        moment, state = instant
        session.run(f"BEGIN; LOCK {table} IN ACCESS SHARE MODE")
        past = session.copy(table, moment, "true" if key is None else f"id = {key}")
        session.run("COMMIT")
        expected = {number: row for number, row in model.reshape(state[table], past.columns).items()
                    if key in (None, int(number))}
        self.expect_none(f"wrong past of {table}", model.difference(past.rows, expected), f"at {moment}, key {key}")
        self.counts["past tables"] += 1

    def read_past(self, session):
        time.sleep(0.05)
        if self.instants:
            instant = session.random.choice(session.random.choice([self.instants, self.instants[-5:]]))
            self.check_instant(session, instant, session.random.choice(TABLES),
                               session.random.choice([None, session.random.randrange(KEYS)]))

    def check_mirrors(self, session):
        for table in TABLES:
            # A tiered mirror keeps the columns that its source has dropped.
            dropped = "ARRAY(SELECT k FROM jsonb_object_keys(to_jsonb(t)) k WHERE k ~ '_dropped$')"
            source, mirror = (f"SELECT to_jsonb(t) - {dropped} FROM {name} t" for name in (table, f"{table}_lake"))
            self.expect_none(f"wrong mirror of {table}", session.run(
                f"({source} EXCEPT ALL {mirror}) UNION ALL ({mirror} EXCEPT ALL {source}) LIMIT 2"))
        self.counts["mirror checks"] += 1
        time.sleep(0.3)

    # ---- the whole run ----

    def repeat(self, action, number):
        session = Session(f"{self.seed} {number}")
        while not self.has_ended.is_set():
            try:
                try:
                    action(session)
                except psycopg2.Error as error:
                    if not session.connection.closed and error.pgcode:
                        self.counts[f"error {error.pgcode}"] += 1
                        if error.pgcode not in RETRIED | VIOLATIONS:
                            self.expect_none(f"error {error.pgcode}", error, action.__name__)
                    session.run("ROLLBACK")
            except psycopg2.Error:
                session.connection = connect()
            except Exception:
                self.expect_none("exception", traceback.format_exc(), action.__name__)
                self.has_ended.set()
        session.connection.close()

    def shortfalls(self):
        return [name for name, least in REQUIRED.items() if self.counts[name] < least]

    def run(self, seconds):
        session = Session("main")
        session.run("CREATE EXTENSION lakefdw; CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse %s)",
                    os.environ["LAKE_WORK"])
        session.run(pathlib.Path(__file__).with_name("tables.sql").read_text("utf-8"))
        actions = [self.finish_prepared, self.administer, self.crash, self.record, self.read_past, self.check_mirrors]
        actions += [self.write] * 3
        threads = [threading.Thread(target=self.repeat, args=(action, number)) for number, action in enumerate(actions)]
        for thread in threads:
            thread.start()
        self.has_ended.wait(seconds)
        deadline = time.monotonic() + 90
        while self.shortfalls() and time.monotonic() < deadline and not self.has_ended.wait(0.2):
            pass
        self.has_ended.set()
        # The other sessions might be waiting for a prepared transaction.
        while any(thread.is_alive() for thread in threads):
            with contextlib.suppress(psycopg2.OperationalError, psycopg2.InterfaceError):
                self.finish_prepared(Session("end"))
        session = Session("end")
        self.finish_prepared(session)
        session.run("CALL lake.refresh_mirrors()")
        session.run("SELECT lake.rewrite_data_files('lake_history')")
        self.check_mirrors(session)
        for instant, table in itertools.product(self.instants, TABLES):
            self.check_instant(session, instant, table)


def describe_mismatch(outcome, result, conflicts):
    """Says how a revert that has succeeded differs from an Outcome, or returns an empty string."""
    if outcome.errors:
        return f"no error {outcome.errors}"
    for table, copy in result.items():
        if problem := model.difference(copy.rows, outcome.rows[table]):
            return f"{table}: {problem}"
    return "" if conflicts == outcome.conflicts else f"conflicts {conflicts} instead of {outcome.conflicts}"


def main():
    storm = Storm(os.environ.get("SEED") or "1", sys.argv[1])
    try:
        storm.run(float(os.environ.get("HISTORY_SECONDS") or 6))
    finally:
        print("history storm:", ", ".join(f"{name} {count}" for name, count in sorted(storm.counts.items())))
        for kind, examples in storm.failures.items():
            print(f"FAILED history storm {storm.seed}: {kind} ({len(examples)} times)", *examples[:3], sep="\n")
    check("history storm", not storm.failures, "see above")
    check_no_problem("too few events", storm.shortfalls())
    check_no_problem("server log", re.findall(r".*(?:terminated by signal (?!9)|PANIC|TRAP:|WARNING:.*leak).*",
                                              pathlib.Path(storm.log).read_text("utf-8", "replace")))
    finish()


if __name__ == "__main__":
    main()
