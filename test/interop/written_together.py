"""PostgreSQL, Spark and PyIceberg write to one table at the same time.

Each writer inserts, updates and deletes its own rows and increments a shared
counter row, while Spark also compacts the table.  A rejected commit must
change nothing, every engine must see each acknowledged change exactly once,
and no deleted row may reappear.

Writers make one commit per round, since otherwise the fastest would win every
race.  In every third round they only insert, which cannot conflict.
INTEROP_ROUNDS sets the number of rounds.
"""

import os
import random
import threading
import time

import engines
from checks import check
from written import Table

ROUNDS = int(os.environ.get("INTEROP_ROUNDS", "6"))
# Fragments of the engines' error messages for commit conflicts.
CONFLICT_MESSAGES = ("CommitFailed", "ValidationException", "Cannot commit",
            "Found conflicting", "Missing required files",
            "could not serialize", "has changed since",
            "concurrently modified")
MERGE_ON_READ = {"write.%s.mode" % kind: "merge-on-read"
                 for kind in ("update", "delete", "merge")}
HISTORIES = {
    "mor": {"format-version": "2", **MERGE_ON_READ},
    "cow": {"format-version": "2"},
    "vectors": {"format-version": "3", **MERGE_ON_READ},
    "snapshot": {"format-version": "2", **MERGE_ON_READ,
                 "write.update.isolation-level": "snapshot",
                 "write.delete.isolation-level": "snapshot"},
}


class Writer(threading.Thread):
    """A thread that tracks its expected rows and its increments of the
    counter.
    """

    def __init__(self, table, number, seed, barrier):
        super().__init__()
        self.table, self.first = table, number * 1_000_000
        self.barrier, self.delay, self.length = barrier, 0, 0
        self.random = random.Random(seed + number)
        self.rows, self.counted = {}, 0
        self.committed, self.rejected, self.failures = 0, 0, []

    def attempt(self, action, *arguments):
        try:
            action(*arguments)
            self.committed += 1
            return True
        except Exception as error:
            text = "%s: %s" % (type(error).__name__, error)
            if any(message in text for message in CONFLICT_MESSAGES):
                self.rejected += 1
            else:
                self.failures.append(text[:1000])
            return False

    def step(self, insert_only):
        pick = 0 if insert_only else self.random.random()
        key = self.random.choice(list(self.rows)) if self.rows else None
        if key is None or pick < 0.4:
            key = self.first + self.committed + self.rejected + 1
            if self.attempt(self.add, key):
                self.rows[key] = 0
        elif pick < 0.6:
            if self.attempt(self.run_sql, "UPDATE %s SET v = v + 1"
                            " WHERE id = " + str(key)):
                self.rows[key] += 1
        elif pick < 0.8:
            if self.attempt(self.run_sql, "DELETE FROM %s WHERE id = "
                            + str(key)):
                del self.rows[key]
        elif self.attempt(self.run_sql,
                          "UPDATE %s SET v = v + 1 WHERE id = 0"):
            self.counted += 1

    def run(self):
        for number in range(ROUNDS):
            self.barrier.wait()
            begun = time.monotonic()
            time.sleep(self.delay)
            self.step(number % 3 == 0)
            self.barrier.wait()
            self.length = time.monotonic() - begun


class PostgreSQL(Writer):
    """Waits a random time, so that its commits overlap the slower engines'
    work.
    """

    def run(self):
        self.connection = engines.connect()
        self.connection.autocommit = True
        super().run()
        self.connection.close()

    def step(self, insert_only):
        super().step(insert_only)
        self.delay = self.random.random() * self.length

    def run_sql(self, statement):
        with self.connection.cursor() as cursor:
            cursor.execute(statement % self.table.local)

    def add(self, key):
        self.run_sql("INSERT INTO %%s VALUES (%d, 0)" % key)


class Spark(Writer):
    def run_sql(self, statement):
        self.table.lake.spark.run(statement % self.table.spark_name)

    def add(self, key):
        self.run_sql("INSERT INTO %%s VALUES (%d, 0)" % key)


class Compaction(Writer):
    def step(self, _insert_only):
        self.attempt(self.run_sql, "CALL lake.system.rewrite_data_files("
                     "table => '%s', options => map('rewrite-all', 'true'))")

    def run_sql(self, statement):
        self.table.lake.spark.run(statement % self.table.ident)


class PyIceberg(Writer):
    """Only appends, because PyIceberg rewrites whole files to change a row."""

    def step(self, _insert_only):
        key = self.first + self.committed + self.rejected + 1
        if self.attempt(self.add, key):
            self.rows[key] = 0

    def add(self, key):
        import pyarrow as pa

        self.table.pyiceberg().append(pa.table(
            {"id": pa.array([key], pa.int64()), "v": pa.array([0], pa.int32())}))


def compare_together(lake, seed):
    lake.namespace("together")
    for name, properties in HISTORIES.items():
        lake.spark.run(
            "CREATE TABLE lake.together.%s (id bigint, v int) USING iceberg"
            " TBLPROPERTIES (%s)" % (name, ", ".join(
                "'%s'='%s'" % item for item in properties.items())))
        table = Table(lake, "together", name)
        table.both("INSERT INTO %s VALUES (0, 0);")
        kinds = [PostgreSQL, PostgreSQL, Spark, Compaction]
        # PyIceberg cannot write format version 3.
        kinds += [PyIceberg] if properties["format-version"] == "2" else []
        barrier = threading.Barrier(len(kinds), timeout=300)
        writers = [kind(table, number + 1, seed, barrier)
                   for number, kind in enumerate(kinds)]
        for writer in writers:
            writer.start()
        for writer in writers:
            writer.join()
        for writer in writers:
            who = "%s %s" % (table.ident, type(writer).__name__)
            print("    %s: %d committed, %d rejected"
                  % (who, writer.committed, writer.rejected))
            check(who, not writer.failures and writer.committed > 0,
                  writer.failures)
        rows = {0: sum(writer.counted for writer in writers)}
        for writer in writers:
            rows.update(writer.rows)
        engines.run("TRUNCATE %s; INSERT INTO %s VALUES %s;" % (
            table.heap, table.heap, ", ".join(map(str, rows.items()))))
        table.compare("written together")
