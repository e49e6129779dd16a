"""Keeps tables on S3 busy with two appenders, a row-deleting job, Spark and the
maintenance worker, while server processes are killed at random.

A reader checks throughout that no row is lost, duplicated or resurrected, and
that the number of live files stays bounded.  SOAK_SECONDS sets the duration.
After a failure, a directory in build/log has what is needed to find its cause.

Servers: rest engines
"""

import collections
import contextlib
import datetime
import itertools
import json
import os
import pathlib
import random
import re
import shutil
import signal
import threading
import time
import traceback
import unittest

import psycopg2
from pyiceberg.catalog import load_catalog

import harness
import s3_client
import s3_engines

SECONDS = int(os.environ.get("SOAK_SECONDS", "60"))
# Seconds until a snapshot expires, and then until its files are deleted
RETENTION = 15
# The appenders add about 500 files per minute to each table.
MAX_LIVE_FILES = 250
# Errors after which a statement must have changed nothing
REJECTED = "^40001 "
# Errors after which it may or may not have committed
INTERRUPTED = r"^(57014|57P0[123]|08007|40003|None) "
# "Not an ancestor" is Spark's refusal to commit a DELETE whose starting snapshot has expired.
SPARK_INTERRUPTED = "ValidationException|CommitFailedException|CommitStateUnknown|SQLException|is not an ancestor"
MAINTENANCE_DELAYED = "^canceling |has an unresolved commit"
# A SIGINT can reach the worker while it waits for the response to a commit.
COMMIT_CANCELED = "is unknown: canceling statement due to user request"


def setUpModule():
    harness.use_private_cluster(
        "autovacuum = on", "autovacuum_vacuum_cost_delay = 0",
        "shared_preload_libraries = lakefdw", "lakefdw.maintenance_naptime = 1s",
        f"lakefdw.deletion_delay = {RETENTION}s", f"statement_timeout = {harness.TIMEOUT}s", tcp=True)


def run(sql):
    with contextlib.closing(harness.Session()) as session:
        return session.run(sql)


def now():
    return datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="milliseconds")


class Model:
    """Tracks the ids that a table must, may and must not contain.  No id is reused."""

    def __init__(self, detects_collisions):
        self.detects_collisions = detects_collisions
        self.collisions = 0     # UPDATEs that chose a row of a running DELETE
        self.suspects = set()   # found wrong by check()
        self.lock = threading.Lock()
        self.batches = itertools.count(0, 10)
        self.inserted = set()   # acknowledged, or seen by a reader
        self.deleting = set()   # named by a DELETE that was not rejected
        self.running = set()    # named by a running DELETE
        self.updating = set()   # named by the running UPDATE
        self.absent = set()     # certainly deleted, or never inserted

    # "execute" returns True if it committed, False if it did not, or None if that is unknown.

    def insert(self, execute):
        first = next(self.batches)
        ids = range(first, first + 10)
        outcome = execute("INSERT INTO %s VALUES " + ", ".join(f"({i}, {i % 2}, 0)" for i in ids))
        if outcome is not None:
            with self.lock:
                (self.inserted if outcome else self.absent).update(ids)

    def choose(self):
        """Choose old rows, and recent ones, whose files are about to be compacted."""
        live = sorted(self.inserted - self.deleting - self.updating)
        return set(random.choices(live, k=2) + random.choices(live[-100:], k=2))

    def delete(self, execute):
        with self.lock:
            ids = self.choose()
            self.deleting |= ids
            self.running |= ids
        outcome = execute(f"DELETE FROM %s WHERE id IN ({', '.join(map(str, ids))})")
        with self.lock:
            self.running -= ids
            if outcome:
                self.absent |= ids
            elif outcome is not None:
                self.deleting -= ids

    def update(self, execute):
        """Sometimes choose the rows that Spark is deleting, if its DELETE can detect that.

        With position delete files and snapshot isolation, it succeeds and leaves the updated row.
        """
        with self.lock:
            collides = self.detects_collisions and bool(self.running) and random.random() < 0.5
            ids = self.updating = set(self.running) if collides else self.choose()
            self.collisions += collides
        execute(f"UPDATE %s SET v = v + 1 WHERE id IN ({', '.join(map(str, ids))})")
        with self.lock:
            self.updating = set()

    def check(self, read):
        """Check the ids that read() returns, and hold later reads to what it saw."""
        with self.lock:
            inserted, absent = set(self.inserted), set(self.absent)
        counts = collections.Counter(row[0] for row in read())
        found = set(counts)
        with self.lock:
            # A batch is inserted as a whole.
            inserted |= {i - i % 10 + offset for i in found - inserted for offset in range(10)}
            wrong = {"lost": inserted - found - self.deleting, "resurrected": found & absent,
                     "duplicated": {i for i in found if counts[i] > 1}}
            self.suspects.update(*wrong.values())
            assert not any(wrong.values()), wrong
            self.inserted |= inserted
            self.absent |= inserted - found


class Table:
    def __init__(self, catalog, version):
        self.catalog, self.space = catalog, harness.unique_name()
        self.name = f"{self.space}.t"
        self.spark_name = f"{self.space}.{self.name}"
        self.model = Model(detects_collisions=version >= 3)
        self.counts, self.peak_files = collections.Counter(), 0
        self.journal = []
        self.rewrites_at_kill = 0
        options = harness.server_options(catalog, "tests")
        if catalog == "hosted":
            options["catalog_name"] = self.space
        # Snapshot isolation lets Spark's slow statements commit despite the appenders.
        properties = {"history.expire.max-snapshot-age-ms": str(RETENTION * 1000),
                      "write.delete.isolation-level": "snapshot"}
        run(f"""{harness.server_sql(self.space, options)}; CREATE SCHEMA {self.space};
                CREATE FOREIGN TABLE {self.name} (id int, part int, v int) SERVER {self.space}
                OPTIONS (namespace '{self.space}', table 't', create_if_missing 'true', partition_by 'part',
                         format_version '{version}', properties '{json.dumps(properties)}')""")
        for_spark, for_pyiceberg = s3_engines.catalog_properties(catalog)
        self.spark = s3_engines.spark_session(self.space, for_spark)
        self.pyiceberg = lambda: load_catalog(self.space, **s3_engines.STORAGE, **for_pyiceberg)
        self.sessions = threading.local()
        self.model.insert(self.by_spark)
        for _ in range(10):
            self.model.insert(self.by_postgres)
        self.counts.clear()

    def query(self, sql):
        """Use one connection per thread for as long as it survives."""
        if not hasattr(self.sessions, "db") or self.sessions.db.connection.closed:
            self.sessions.db = harness.Session()
        return self.sessions.db.run(sql % self.name)

    def by_postgres(self, sql):
        return self.record("postgres", self.run_in_postgres, sql)

    def by_spark(self, sql):
        return self.record("spark", self.run_in_spark, sql)

    def record(self, engine, execute, sql):
        start = now()
        outcome = execute(sql)
        self.journal.append(f"{start} {now()} {engine} {outcome} {sql}")
        return outcome

    def run_in_postgres(self, sql):
        try:
            self.query(sql)
        except psycopg2.Error as error:
            if not re.match(f"{REJECTED}|{INTERRUPTED}", f"{error.pgcode} "):
                raise
            self.counts[error.pgcode or "disconnected"] += 1
            return False if re.match(REJECTED, f"{error.pgcode} ") else None
        self.counts[sql.split()[0]] += 1
        return True

    def run_in_spark(self, sql):
        start = time.monotonic()
        try:
            self.spark.sql(sql % self.spark_name)
        except Exception as error:
            expired = time.monotonic() - start > RETENTION and re.search("NotFound|NoSuchKey", str(error))
            reason = expired or re.search(SPARK_INTERRUPTED, str(error))
            if not reason:
                raise
            self.counts["Spark " + reason[0]] += 1
            return None
        self.counts["Spark " + sql.split()[0]] += 1
        return True


def stop_maintenance():
    """Keep the worker from expiring the evidence of a failure.  The server may be restarting."""
    def attempt():
        with contextlib.suppress(psycopg2.OperationalError):
            run("ALTER SYSTEM SET lakefdw.auto_maintenance = off")
            return run("SELECT pg_reload_conf()")
    harness.wait_for(attempt)


def save_evidence(table, directory):
    """Write a table's history and files to a new directory.  Return the changes of the wrong ids."""
    suspects = ", ".join(map(str, sorted(table.model.suspects))) or "NULL"
    queries = {"changes": f"""SELECT committed_at, operation, c.* FROM lake.changes(NULL::{table.name}) c
                              JOIN lake.snapshots('{table.name}') ON snapshot_id = _commit_snapshot_id
                              WHERE ("row").id IN ({suspects}) ORDER BY _change_ordinal""",
               "snapshots": f"SELECT * FROM lake.snapshots('{table.name}') ORDER BY committed_at",
               "files": f"SELECT * FROM lake.files('{table.name}')",
               "catalog": f"SELECT * FROM lake.tables('{table.space}', '{table.space}')",
               "maintenance": "SELECT * FROM lake.maintenance_log ORDER BY id"}
    directory.mkdir(parents=True)
    (directory / "statements").write_text("\n".join(table.journal) + "\n")
    for name, sql in queries.items():
        try:
            text = "".join(" | ".join(map(str, row)) + "\n" for row in run(sql))
        except psycopg2.Error as error:
            text = str(error)
        (directory / name).write_text(text)
    for key in s3_client.list_keys(f"{'rest' if table.catalog == 'rest' else 'tests'}/{table.space}/"):
        path = directory / "objects" / key
        path.parent.mkdir(parents=True, exist_ok=True)
        # A worker that was already running can still delete it.
        with contextlib.suppress(OSError):
            path.write_bytes(s3_client.request("GET", key))
    return (directory / "changes").read_text()


def append(table):
    table.model.insert(table.by_postgres)


def delete_rows(table):
    random.choice([table.model.delete, table.model.update])(table.by_postgres)


def write_with_spark(table):
    table.model.insert(table.by_spark)
    table.model.delete(table.by_spark)
    if random.random() < 0.3:
        # Leave the other partition to the worker, so that the bound on files depends on it.
        table.by_spark(f"CALL {table.space}.system.rewrite_data_files(table => '%s', where => 'part = 0')")


def read(table):
    table.model.check(lambda: table.query("SELECT id FROM %s"))
    table.peak_files = max(table.peak_files, table.query("SELECT count(*) FROM lake.files('%s')")[0][0])
    table.counts["reads"] += 1
    for action, count in table.query("""SELECT action, count(*) FROM lake.maintenance_log
                                        WHERE rel = '%s'::regclass AND status = 'done' GROUP BY 1"""):
        table.counts[action] = count


def kill(table, tables):
    """Signal a busy backend or worker.  After SIGKILL, the server restarts all of its processes."""
    # On a slow machine, kills at a fixed rate would keep the worker from ever finishing.
    if any(other.counts["rewrite_data_files"] <= other.rewrites_at_kill for other in tables):
        return
    number = random.choice([signal.SIGKILL, signal.SIGKILL, signal.SIGTERM, signal.SIGINT])
    for (pid,) in run("""SELECT pid FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND datname IS NOT NULL
                         AND (backend_type LIKE 'lakefdw%' OR state = 'active') ORDER BY random() LIMIT 1"""):
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)
            table.counts[number.name] += 1
            for other in tables:
                other.rewrites_at_kill = other.counts["rewrite_data_files"]


class Soak(unittest.TestCase):
    maxDiff = None

    def repeat(self, job, pause):
        for table in itertools.cycle(self.tables):
            if self.stop.wait(pause * random.uniform(0.2, 1.8)):
                return
            try:
                job(table)
            except Exception as error:
                if not (isinstance(error, psycopg2.Error) and re.match(INTERRUPTED, f"{error.pgcode} ")):
                    self.errors.append(f"{table.catalog}: {traceback.format_exc()[:4000]}")
                    self.stop.set()
                    stop_maintenance()

    def missing_events(self):
        """Return what has yet to happen for the run to be meaningful."""
        total = sum((table.counts for table in self.tables), collections.Counter())
        return ([event for event in ("SIGKILL", "Spark INSERT") if not total[event]] +
                [(table.catalog, event) for table in self.tables
                 for event in ("INSERT", "DELETE", "UPDATE", "rewrite_data_files", "expire_snapshots")
                 if not table.counts[event]])

    def run_jobs(self):
        self.stop, self.errors = threading.Event(), []
        # Each job, and its mean pause in seconds
        jobs = [(append, 0.2), (append, 0.2), (delete_rows, 0.3), (write_with_spark, 0.5), (read, 0.5),
                (lambda table: kill(table, self.tables), 4)]
        threads = [threading.Thread(target=self.repeat, args=job) for job in jobs]
        for thread in threads:
            thread.start()
        try:
            self.stop.wait(SECONDS)
            with contextlib.suppress(TimeoutError):
                harness.wait_for(lambda: self.errors or not self.missing_events())
        finally:
            self.stop.set()
            for thread in threads:
                thread.join()

    def check_final_rows(self, table):
        rows = run(f"TABLE {table.name}")
        table.model.check(lambda: rows)
        arrow = table.pyiceberg().load_table(table.name).scan().to_arrow()
        self.assertCountEqual([tuple(row.values()) for row in arrow.to_pylist()], rows)
        self.assertCountEqual(map(tuple, table.spark.table(table.spark_name).collect()), rows)

    def test_soak(self):
        self.tables = [Table("hosted", 2), Table("rest", 3)]
        try:
            self.soak()
        except Exception:
            self.keep_evidence()
            raise

    def keep_evidence(self):
        stop_maintenance()
        directory = pathlib.Path("build/log", time.strftime("soak-%Y%m%d-%H%M%S"))
        for table in self.tables:
            changes = save_evidence(table, directory / table.catalog)
            if table.model.suspects:
                print(f"{table.catalog}: changes of the ids {sorted(table.model.suspects)}:\n{changes}")
        shutil.copy(pathlib.Path(os.environ["PGHOST"], "server.log"), directory)
        print(f"The evidence is in {directory}.", flush=True)

    def soak(self):
        # A REST table that was idle while Spark started is not polled for 20 naptimes.
        # The bound on files holds once the worker has noticed that it is in use.
        for table in self.tables:
            harness.wait_for(lambda: table.query("""SELECT 1 FROM lake.maintenance_log
                WHERE rel = '%s'::regclass AND action = 'rewrite_data_files' AND status = 'done'"""))
        self.run_jobs()
        for table in self.tables:
            print(f"{table.catalog}: at most {table.peak_files} live files; {table.model.collisions} collisions;",
                  ", ".join(f"{event}: {count}" for event, count in sorted(table.counts.items())), flush=True)
        log = pathlib.Path(os.environ["PGHOST"], "server.log").read_text(errors="replace")
        pathlib.Path("build/log").mkdir(parents=True, exist_ok=True)
        pathlib.Path("build/log/soak-server.log").write_text(log)
        self.assertEqual(re.findall(r".*(?:terminated by signal (?!9)|PANIC|TRAP:).*", log), [])
        if self.errors:
            self.fail("\n".join(self.errors))
        for table in self.tables:
            # Both engines may have to reconnect after the last kill.
            harness.wait_for(lambda: table.by_postgres("SELECT FROM %s") and table.by_spark("DESCRIBE %s"))
            self.check_final_rows(table)
            self.assertLessEqual(table.peak_files, MAX_LIVE_FILES)
        print("deleted and queued files:", *run("""
            SELECT sum(processed), (SELECT count(*) FROM lake.deletion_queue)
            FROM lake.maintenance_log WHERE action = 'process_deletions'""")[0])
        self.assertEqual(run(f"""SELECT action, message FROM lake.maintenance_log
                                 WHERE status = 'failed' AND message !~ '{MAINTENANCE_DELAYED}|{COMMIT_CANCELED}'"""), [])
        self.assertEqual(self.missing_events(), [])


if __name__ == "__main__":
    harness.main()
