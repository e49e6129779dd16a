"""Runs pairs of commands against each other, to find decisions that a lock wait has made obsolete.

Session A runs the first command in a transaction.  B starts the second, and ends or waits.  Then A
commits.  Alternatively A only locks a table at first, and runs its command once B waits.

RACES is a regular expression that selects races by their names, "fixture lock first second".
"""

import collections
import concurrent.futures
import functools
import hashlib
import itertools
import os
import re

import psycopg2

from checks import check_no_problem, finish
from race_commands import (COMMANDS, COMMON, FIXTURES, HEAP_MIRROR, KNOWN, LOCKS, SKIP_SILENTLY,
                           TIER, TWINS, overlooks)
from sessions import SUPERUSER, WAREHOUSE, Session, wait_until

SAMPLE = 20 if os.environ.get("QUICK") else 100

# errors has a psycopg2.Error or None for each command.
Run = collections.namedtuple("Run", "errors waited state problems")

DEFINITIONS = """SELECT target::regclass::text, source::regclass::text, tiering_column, keep_local, keep_lake, has_key,
    EXISTS (SELECT FROM unnest(ARRAY[target, source, nullif(queue, 0)]) o
            WHERE o NOT IN (SELECT oid FROM pg_class))
    FROM lake_private.mirrors ORDER BY 1"""
OWNERS = "SELECT relname, relowner::regrole::text FROM pg_class WHERE relname IN ('t_lake', 'second') ORDER BY 1"


def attempt(session, sql):
    """Returns the error, or None.  A crash raises."""
    try:
        session.run(sql)
    except psycopg2.Error as error:
        if session.connection.closed:
            raise
        return error
    return None


def is_internal(error):
    return error is not None and error.pgcode.startswith("XX")


class Arena:
    """A database with three sessions, in which each run has a new schema and server."""

    def __init__(self):
        self.runs = 0
        self.sessions = []
        self.twins = {}
        self.background = concurrent.futures.ThreadPoolExecutor(1)

    def reconnect(self):
        for session in self.sessions:
            session.connection.close()
        with Session(SUPERUSER, "postgres") as admin:
            admin.run("DROP DATABASE IF EXISTS races WITH (FORCE)")
            admin.run("CREATE DATABASE races")
        self.sessions = self.admin, self.a, self.b = [Session(SUPERUSER, "races") for _ in range(3)]
        self.admin.run("CREATE EXTENSION lakefdw; GRANT CREATE ON DATABASE races TO PUBLIC")
        # A closes the cycle, and so is the victim.
        self.a.run("SET deadlock_timeout = '1ms'")

    def expand(self, sql):
        return sql.replace("{s}", f"s{self.runs}")

    def become(self, session, role):
        session.run(self.expand(f"""SET SESSION AUTHORIZATION {role}; RESET check_function_bodies; RESET row_security;
                                    SET search_path = {{s}}, {{s}}_other, {{s}}_renamed"""))

    def set_up(self, fixture, on_heap):
        # Dead rows in the catalogs would slow down later runs.
        if self.runs % 100 == 0 or not self.sessions:
            self.reconnect()
        self.runs += 1
        self.admin.run(self.expand(f"""DROP SERVER IF EXISTS s{self.runs - 1} CASCADE;
            DROP OWNED BY landlord, author, heir CASCADE;
            CREATE SERVER {{s}} FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '{WAREHOUSE}/{{s}}');
            GRANT USAGE ON FOREIGN SERVER {{s}} TO PUBLIC;
            CREATE SCHEMA {{s}} AUTHORIZATION landlord; CREATE SCHEMA {{s}}_other AUTHORIZATION author;
            GRANT ALL ON SCHEMA {{s}}, {{s}}_other TO PUBLIC"""))
        tables, *steps = FIXTURES[fixture]
        self.twins = TWINS if on_heap else {}
        if on_heap:
            tables, steps = tables.replace("USING iceberg", ""), steps and HEAP_MIRROR
        self.become(self.admin, "author")
        for sql in [COMMON + tables] + steps:
            self.admin.run(self.expand(sql))
        if TIER[0] in steps:
            assert not self.admin.run("SELECT FROM t WHERE id < 0"), "eviction has been deferred"
        self.become(self.admin, SUPERUSER)

    def execute(self, session, command):
        role, sql = COMMANDS[command]
        self.become(session, role)
        return attempt(session, self.expand(self.twins.get(command, sql)))

    def race(self, lock, first, second):
        """Returns the errors of the two commands, and whether the second has waited."""
        self.a.run("BEGIN")
        if lock in LOCKS:
            # The owner's LOCK on a source would also lock its mirror.
            self.become(self.a, "locker")
        error = attempt(self.a, f"LOCK ONLY {LOCKS[lock]}") if lock in LOCKS else self.execute(self.a, first)
        pid = self.b.connection.get_backend_pid()
        pending = self.background.submit(self.execute, self.b, second)
        waited = False
        while not waited and not concurrent.futures.wait([pending], 0.002).done:
            waited = self.admin.column("SELECT pg_blocking_pids(%s) <> '{}'", pid)[0]
        if lock in LOCKS and waited:
            error = self.execute(self.a, first)
        at_commit = attempt(self.a, "COMMIT")
        return [error or at_commit, pending.result()], waited

    def inspect(self, errors):
        """Refreshes the mirrors.  Returns their definitions, owners and rows, and a list of problems."""
        state, problems = self.admin.run(OWNERS), []
        for target, source, column, *policy, is_dangling in self.admin.run(DEFINITIONS):
            state.append((target, source, column, *policy))
            if is_dangling:
                problems.append(f"the definition of {target} is dangling")
                self.reconnect()
                break
            try:
                self.admin.run("CALL lake.refresh_mirrors(%s)", target)
                found, hot = (self.admin.column(f"SELECT id FROM {table} ORDER BY 1") for table in (target, source))
            except psycopg2.Error as error:
                if self.admin.connection.closed:
                    raise
                errors = errors + [error]
                continue
            state.append(found)
            if found != sorted(hot + [n for n in set(found) - set(hot) if column]):
                problems.append(f"{target} has the rows {found}, but its source has {hot}")
        return state, problems + [f"internal error: {e.diag.message_primary}" for e in errors if is_internal(e)]

    def run(self, fixture, lock, commands, on_heap=False):
        """Runs the commands one after the other if "lock" is None."""
        self.set_up(fixture, on_heap)
        errors, waited = self.race(lock, *commands) if lock else ([self.execute(self.b, c) for c in commands], False)
        return Run(errors, waited, *self.inspect(errors))

    @functools.cache
    def serial(self, fixture, *commands):
        return self.run(fixture, None, commands)

    @functools.cache
    def blocks(self, fixture, lock, command):
        return self.run(fixture, lock, ("read", command)).waited

    def judge(self, fixture, lock, *commands):
        """Returns a list of problems, or None if the race does not apply to the fixture."""
        if any(self.serial(fixture, c).errors != [None] for c in commands) or (
                lock in LOCKS and not self.blocks(fixture, lock, commands[1])):
            return None
        run = self.run(fixture, lock, commands)
        problems = run.problems
        if any(map(is_internal, run.errors)) and any(map(is_internal, self.run(fixture, lock, commands, True).errors)):
            return []
        done = [c for c, error in zip(commands, run.errors) if error is None]
        if not problems and not overlooks(*commands) and all(self.serial(fixture, *order).state != run.state for order in (done, done[::-1])):
            problems.append(f"no order of {done} gives {run.state}; the first gives {self.serial(fixture, *done).state}")
        if run.waited and len(done) == 2 and commands[1] not in SKIP_SILENTLY:
            refusal = self.serial(fixture, *done).errors[1]
            if refusal and refusal.pgcode == "42501" and self.run(fixture, lock, commands, True).errors[1]:
                problems.append(f"succeeded after its wait, instead of: {refusal.diag.message_primary}")
        return problems


def is_up():
    try:
        with Session(SUPERUSER, "postgres"):
            return True
    except psycopg2.OperationalError:
        return False


def main():
    with Session(SUPERUSER, "postgres") as admin:
        admin.run("""CREATE ROLE heir; CREATE ROLE author NOINHERIT IN ROLE heir; CREATE ROLE landlord;
                     CREATE ROLE locker IN ROLE pg_write_all_data""")
    names = map(" ".join, itertools.product(FIXTURES, ["none", *LOCKS], COMMANDS, COMMANDS))
    # In this order, a new command leaves most of the sample as it was.
    names = KNOWN + sorted(set(names) - set(KNOWN), key=lambda name: hashlib.sha256(name.encode()).digest())
    pattern = os.environ.get("RACES")
    arena = Arena()
    count = 0
    for name in filter(re.compile(pattern or "").search, names):
        try:
            problems = arena.judge(*name.split())
        except psycopg2.Error as error:
            problems = [f"crash, or failure to set up: {error}"]
            wait_until(is_up)
            arena.reconnect()
        if problems is not None or name in KNOWN:
            check_no_problem(name, ["no longer applies"] if problems is None else problems)
            count += 1
        if count == len(KNOWN) + SAMPLE and not pattern:
            break
    finish()


if __name__ == "__main__":
    main()
