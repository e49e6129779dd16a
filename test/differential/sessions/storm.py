"""Runs an application with keys and foreign keys on tables whose rows are evicted without pause.

Unlike the scripts, these sessions run freely, so a seed determines only their statements.  The
accounts below PERMANENT are never deleted, so the outcome of a statement on one of them is known.
storm.sql has the invariants, which hold under every snapshot.
"""
import collections
import contextlib
import random
import threading
import time

import psycopg2
from psycopg2 import errorcodes

import differential
from . import databases

PERMANENT = 10
ACCOUNTS = 24
ENTRIES = 40
LEVELS = ["READ COMMITTED", "READ COMMITTED", "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"]
PLAN_SETTINGS = ["enable_seqscan", "enable_indexscan", "enable_bitmapscan", "enable_nestloop", "enable_hashjoin"]
VIOLATIONS = {errorcodes.UNIQUE_VIOLATION, errorcodes.FOREIGN_KEY_VIOLATION}
REQUIRED = {("committed", "READ COMMITTED"): 10, ("refreshes", "with cold rows"): 1}

# An id determines the time of its row, so that a key is unique in all partitions.
TABLES = """
CREATE FUNCTION born(id integer) RETURNS date IMMUTABLE RETURN date '2000-01-01' + id % 2 * 400;
CREATE TABLE account (id integer, at date, email text, balance integer, PRIMARY KEY ({key})) {partitioning};
CREATE TABLE entry (id integer, at date, account integer, account_at date, PRIMARY KEY ({key})) {partitioning};
CREATE UNIQUE INDEX ON account (lower(email), at);
CREATE INDEX ON entry (account);
ALTER TABLE entry ADD FOREIGN KEY ({reference}) REFERENCES account ON UPDATE CASCADE ON DELETE CASCADE;
"""
PARTITIONS = """
CREATE TABLE {0}_1 PARTITION OF {0} FOR VALUES FROM ('2000-01-01') TO ('2001-01-01');
CREATE TABLE {0}_2 PARTITION OF {0} DEFAULT;
"""
LAYOUTS = {"plain": {"key": "id", "reference": "account", "partitioning": ""},
           "partitioned": {"key": "id, at", "reference": "account, account_at",
                           "partitioning": "PARTITION BY RANGE (at)"}}

# "outcome" is a number of rows or a SQLSTATE, or None if it depends on the other sessions.
Statement = collections.namedtuple("Statement", "sql outcome", defaults=[None])


def new_account(number, email, balance=0):
    return f"INSERT INTO account VALUES ({number}, born({number}), '{email}', {balance})"


def new_entry(number, account):
    return f"INSERT INTO entry VALUES ({number}, born({number}), {account}, born({account}))"


class Application:
    """Each of the methods in "kinds" returns the statements of one transaction."""

    def __init__(self, generator, key):
        self.random = generator
        self.key = key
        self.kinds = [self.transfer, self.transfer, self.duplicate, self.lock, self.open, self.close,
                      self.rename, self.book, self.book, self.cancel]

    def permanent(self):
        return self.random.randrange(PERMANENT)

    def transient(self):
        return self.random.randrange(PERMANENT, ACCOUNTS)

    def email(self):
        return f"{self.random.choice('tT')}{self.random.randrange(6)}"

    def deposit(self, number, amount):
        change = f"UPDATE SET balance = account.balance + {amount}"
        return Statement(self.random.choice([
            f"UPDATE account SET balance = balance + {amount} WHERE id = {number}",
            f"UPDATE account SET balance = balance + {amount} WHERE lower(email) = 'p{number}'",
            f"UPDATE account SET balance = balance + {amount} WHERE id IN (SELECT id FROM account WHERE id = {number})",
            f"{new_account(number, 'other', 1000)} ON CONFLICT ({self.key}) DO {change}",
            f"{new_account(number + 100, f'P{number}', 1000)} ON CONFLICT (lower(email), at) DO {change}",
            f"MERGE INTO account USING (VALUES ({number})) s (n) ON id = n WHEN MATCHED THEN {change}"]), 1)

    def transfer(self):
        first, second = sorted(self.random.sample(range(PERMANENT), 2))
        undone = [Statement("SAVEPOINT s"), self.deposit(first, 5), Statement("ROLLBACK TO s")]
        return self.random.choice([[], [], undone]) + [self.deposit(first, 1), self.deposit(second, -1)]

    def duplicate(self):
        number = self.permanent()
        insert = self.random.choice([new_account(number, "other"), new_account(number + 100, f"P{number}")])
        return [self.random.choice([Statement(insert, errorcodes.UNIQUE_VIOLATION),
                                    Statement(f"{insert} ON CONFLICT DO NOTHING", 0)])]

    def lock(self):
        strength = self.random.choice(["UPDATE", "NO KEY UPDATE", "SHARE", "KEY SHARE"])
        return [self.random.choice([
            Statement(f"SELECT * FROM account WHERE id = {self.permanent()} FOR {strength}", 1),
            Statement(f"SELECT * FROM account WHERE id < {PERMANENT} ORDER BY id LIMIT 2 FOR {strength}", 2),
            Statement(f"SELECT * FROM account ORDER BY id LIMIT 2 FOR {strength} SKIP LOCKED")])]

    def open(self):
        conflict = self.random.choice(["", "ON CONFLICT DO NOTHING",
                                       f"ON CONFLICT ({self.key}) DO UPDATE SET email = excluded.email"])
        return [Statement(f"{new_account(self.transient(), self.email())} {conflict}")]

    def close(self):
        return [Statement(f"DELETE FROM account WHERE id = {self.transient()}")]

    def rename(self):
        old = self.transient()
        # The new id keeps the row in its partition, since PostgreSQL raises 40001 for one that has moved.
        new = self.random.randrange(PERMANENT + old % 2, ACCOUNTS, 2)
        change = self.random.choice([f"id = {new}", f"email = '{self.email()}'"])
        return [Statement(f"UPDATE account SET {change} WHERE id = {old}")]

    def book(self):
        number, account = self.random.randrange(ENTRIES), self.random.randrange(ACCOUNTS)
        insert = new_entry(number, account)
        upsert = f"{insert} ON CONFLICT ({self.key}) DO UPDATE SET account = {account}, account_at = born({account})"
        return [self.random.choice([Statement(insert), Statement(upsert, 1 if account < PERMANENT else None)])]

    def cancel(self):
        return [Statement(f"DELETE FROM entry WHERE id = {self.random.randrange(ENTRIES)}")]


class Storm:
    def __init__(self, name, layout, counts):
        self.name = name
        self.layout = layout
        self.counts = counts
        self.failures = collections.defaultdict(list)
        self.has_ended = threading.Event()

    def create(self):
        databases.reset()
        tables = TABLES.format(**LAYOUTS[self.layout])
        if self.layout == "partitioned":
            tables += PARTITIONS.format("account") + PARTITIONS.format("entry")
        databases.administer("lake", tables, (databases.HERE / "storm.sql").read_text("utf-8"),
                             *(new_account(number, f"p{number}") for number in range(PERMANENT)))
        databases.administer("lake", """
            SELECT lake.set_tiering(lake.mirror(rel, 'hosted'), 'at', '1 day')
            FROM unnest('{account, entry}'::regclass[]) rel""",
                             "CALL lake.refresh_mirrors()")

    def repeat(self, action, name):
        """Calls action(cursor, generator) until the storm ends."""
        generator = random.Random(f"{self.name} {name}")
        with contextlib.closing(psycopg2.connect(dbname="lake", options="-c deadlock_timeout=50ms")) as connection:
            connection.autocommit = True
            while not self.has_ended.is_set() and not connection.closed:
                try:
                    action(connection.cursor(), generator)
                except psycopg2.Error as error:
                    self.failures[f"unexpected error {error.pgcode}"].append(f"{name}: {error}")

    def run_statement(self, cursor, level, statement):
        """Returns whether the statement has succeeded."""
        try:
            cursor.execute(statement.sql)
            outcome, message = cursor.rowcount, ""
        except psycopg2.Error as error:
            outcome, message = error.pgcode, str(error)
            self.counts[f"errors in {level}", outcome] += 1
        permitted = {errorcodes.DEADLOCK_DETECTED, statement.outcome}
        if level != "READ COMMITTED":
            permitted.add(errorcodes.SERIALIZATION_FAILURE)
        if statement.outcome is None:
            permitted |= VIOLATIONS if message else {outcome}
        if outcome not in permitted:
            self.failures[f"unexpected outcome {outcome} in {level}"].append(f"{statement.sql}\n{message}")
        return not message

    def write(self, cursor, generator):
        level = generator.choice(LEVELS)
        application = Application(generator, LAYOUTS[self.layout]["key"])
        statements = generator.choice(application.kinds)() + [Statement("COMMIT")]
        cursor.execute(f"BEGIN ISOLATION LEVEL {level}; SET LOCAL {generator.choice(PLAN_SETTINGS)} = off")
        if all(self.run_statement(cursor, level, statement) for statement in statements):
            self.counts["committed", level] += 1
        else:
            cursor.execute("ROLLBACK")
        # The pause lets an eviction find rows that are not queued.
        time.sleep(generator.random() / 30)

    def evict(self, cursor, _):
        cursor.execute("CALL lake.refresh_mirrors()")
        cursor.execute("SELECT FROM lake.tier_counts('entry') WHERE cold_rows > 0")
        self.counts["refreshes", "with cold rows"] += cursor.rowcount

    def check(self, cursor, _):
        cursor.execute("TABLE violations")
        for problem, example in cursor.fetchall():
            self.failures[problem].append(example)
        cursor.execute("VACUUM account, entry")
        time.sleep(0.2)

    def run(self, seconds):
        """Returns a dictionary of the problems, with examples."""
        self.create()
        actions = [self.evict, self.check] + [self.write] * 4
        threads = [threading.Thread(target=self.repeat, args=(action, f"{action.__name__} {number}"))
                   for number, action in enumerate(actions)]
        for thread in threads:
            thread.start()
        time.sleep(seconds)
        self.has_ended.set()
        for thread in threads:
            thread.join()
        with databases.connected("lake") as connection:
            self.evict(connection.cursor(), None)
            self.check(connection.cursor(), None)
        return self.failures


def run_storms(seed, seconds):
    """Returns the numbers of passed and failed storms."""
    counts = collections.Counter()
    for layout in LAYOUTS:
        name = f"storm-{seed}-{layout}"
        failures = Storm(name, layout, counts).run(seconds / len(LAYOUTS))
        for problem, examples in failures.items():
            print(f"FAILED {name}: {problem} ({len(examples)} times)", *examples[:3], sep="\n")
        counts["scripts", "failed" if failures else "passed"] += 1
    shortfalls = differential.summarize("storm", counts, REQUIRED, len(LAYOUTS))
    return counts["scripts", "passed"], counts["scripts", "failed"] + shortfalls
