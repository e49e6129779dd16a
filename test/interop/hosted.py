"""Reads tables that Spark and PyIceberg commit through the hosted catalog.

    hosted.py WAREHOUSE SPARK_JAR JDBC_JAR

See engines.py for how the engines connect.  Histories are random, seeded by
INTEROP_SEED.  After each commit, our rows must match the engine's, while an
open REPEATABLE READ transaction must still see its old rows.  At the end,
every snapshot, timestamp, branch and tag must match what Spark reads with
VERSION AS OF and TIMESTAMP AS OF.
"""

import contextlib
import datetime as dt
import functools
import json
import os
import random
import sys

import pyarrow as pa

import engines
from engines import run
from checks import check, check_equal, finish, literal, psql
from rows import canonical, our_rows, same, spark_rows

WAREHOUSE, JAR, JDBC = sys.argv[1:4]
SEED = int(os.environ.get("INTEROP_SEED", "20260301"))
COMMITS = 14


class Reader:
    """A REPEATABLE READ transaction whose rows must not change."""

    def __init__(self, relation):
        self.connection = engines.connect()
        self.connection.set_session(isolation_level="REPEATABLE READ")
        self.cursor = self.connection.cursor()
        self.relation = relation
        self.before = self.read()

    def read(self):
        self.cursor.execute("SELECT to_jsonb(t)::text FROM %s t"
                            % self.relation)
        return sorted(row[0] for row in self.cursor.fetchall())

    def close(self, name):
        check(name + ": an open transaction keeps its snapshot",
              self.read() == self.before)
        self.connection.close()


class History:
    """A table that receives random commits from Spark."""

    def __init__(self, spark, number, spec, version):
        self.spark, self.number = spark, number
        self.random = random.Random(SEED + number)
        self.name = "db.t%d" % number
        self.next_id = 0
        self.extra = 0
        self.labels = []
        self.local = []
        spark.run("""
            CREATE TABLE %s (id bigint, k int, name string,
                price decimal(9,2), day date)
            USING iceberg %s TBLPROPERTIES ('format-version'='%d',
                'write.delete.mode'='merge-on-read',
                'write.update.mode'='merge-on-read')"""
                  % (self.name, spec, version))
        run("IMPORT FOREIGN SCHEMA db LIMIT TO (t%d) FROM SERVER lake"
            " INTO db;" % number)

    def insert(self):
        values = []
        for _ in range(self.random.randrange(1, 12)):
            self.next_id += 1
            values.append("(%d, %s, '%s', %s, date'2026-03-%02d'%s)" % (
                self.next_id,
                self.random.choice(["NULL", str(self.random.randrange(9))]),
                self.random.choice(["a", "b", "it''s", "\u00e9"]),
                self.random.choice(["NULL", "1.25", "-7.00", "99.99"]),
                self.random.randrange(1, 5), ", NULL" * self.extra))
        self.spark.run("INSERT INTO %s VALUES %s"
                       % (self.name, ", ".join(values)))

    def delete(self):
        self.spark.run("DELETE FROM %s WHERE k = %d OR id %% 7 = %d" % (
            self.name, self.random.randrange(9), self.random.randrange(7)))

    def update(self):
        self.spark.run("UPDATE %s SET price = 0.01, name = 'u' WHERE id %% 5"
                       " = %d" % (self.name, self.random.randrange(5)))

    def overwrite(self):
        self.spark.run("INSERT OVERWRITE %s SELECT * FROM %s WHERE id %% 3 <> %d"
                       % (self.name, self.name, self.random.randrange(3)))

    def add_column(self):
        self.extra += 1
        self.spark.run("ALTER TABLE %s ADD COLUMN extra%d string"
                       % (self.name, self.extra))
        # Defer the ALTER, since it would wait for the open reader.
        self.local.append("ALTER FOREIGN TABLE %s ADD COLUMN extra%d text;"
                          % (self.name, self.extra))

    def branch(self):
        label = "b%d" % len(self.labels)
        self.spark.run("ALTER TABLE %s CREATE BRANCH %s" % (self.name, label))
        self.labels.append(label)
        if self.random.random() < 0.7:
            self.spark.run("DELETE FROM %s.branch_%s WHERE id %% 2 = 0"
                           % (self.name, label))

    def tag(self):
        label = "v%d" % len(self.labels)
        self.spark.run("ALTER TABLE %s CREATE TAG `%s`" % (self.name, label))
        self.labels.append(label)

    def rollback(self):
        ids = [r.snapshot_id for r in self.spark.session.sql(
            "SELECT snapshot_id FROM %s.history WHERE is_current_ancestor"
            % self.name).collect()]
        self.spark.run("CALL lake.system.rollback_to_snapshot('%s', %d)"
                       % (self.name, self.random.choice(ids)))

    def commit(self):
        step = self.random.choice(
            [self.insert] * 4 + [self.delete, self.delete, self.update,
                                 self.overwrite, self.add_column, self.branch,
                                 self.tag, self.rollback])
        step()
        return step.__name__


def commit_and_read(history):
    history.insert()
    for number in range(COMMITS):
        reader = Reader(history.name)
        kind = history.commit()
        name = "%s after commit %d (%s)" % (history.name, number, kind)
        reader.close(name)
        while history.local:
            run(history.local.pop())
        theirs = spark_rows(history.spark, "SELECT * FROM " + history.name)
        ours, err = our_rows(history.name)
        same(name, ours, theirs, err)


def columns_of(frame):
    return [field.name for field in frame.schema.fields]


def compare_version(history, name, clause, argument, option):
    """Compares a version in Spark with lake.at and with a time travel option.
    """
    frame = history.spark.session.sql(
        "SELECT * FROM %s %s" % (history.name, clause))
    theirs = spark_rows(history.spark,
                        "SELECT * FROM %s %s" % (history.name, clause))
    # Spark uses the current schema for branches, but otherwise the snapshot's.
    names = columns_of(frame)
    ours, err = our_rows("(SELECT %s FROM lake.at(NULL::%s, %s))" % (
        ", ".join(names), history.name, argument))
    same("%s lake.at %s" % (name, argument), ours, theirs, err)
    status, _, err = psql("""
        DROP FOREIGN TABLE IF EXISTS pinned;
        CREATE FOREIGN TABLE pinned () SERVER lake
            OPTIONS (namespace 'db', "table" 't%d', %s);"""
                          % (history.number, option))
    ours = None
    if status == 0:
        ours, err = our_rows("pinned")
    same("%s with %s" % (name, option), ours, theirs, err)


def compare_versions(history):
    session = history.spark.session
    for row in session.sql("SELECT snapshot_id FROM %s.snapshots"
                           % history.name).collect():
        compare_version(history, history.name,
                        "VERSION AS OF %d" % row.snapshot_id,
                        "snapshot => %d" % row.snapshot_id,
                        "snapshot '%d'" % row.snapshot_id)
    log = session.sql("SELECT made_current_at FROM %s.history"
                      % history.name).collect()
    for row in log:
        # Test the exact commit time, and half a millisecond later.
        for late in (0, 500):
            at = row.made_current_at + dt.timedelta(microseconds=late)
            text = at.strftime("%Y-%m-%d %H:%M:%S.%f")
            compare_version(history, history.name,
                            "TIMESTAMP AS OF '%s'" % text,
                            "as_of => '%s+00'" % text,
                            "as_of '%s+00'" % text)
    early = min(row.made_current_at for row in log) - dt.timedelta(days=1)
    status, _, err = psql("SELECT * FROM lake.at(NULL::%s, as_of => '%s+00');"
                          % (history.name, early))
    check(history.name + " before its creation is an error",
          status != 0, err)
    for label in history.labels + ["main"]:
        compare_version(history, history.name, "VERSION AS OF '%s'" % label,
                        "ref => '%s'" % label, "ref '%s'" % label)


def compare_pyiceberg(catalog):
    catalog.create_namespace_if_not_exists("py")
    table = catalog.create_table("py.notes", pa.schema(
        [("id", pa.int64()), ("body", pa.string())]))
    run("CREATE SCHEMA py; IMPORT FOREIGN SCHEMA py FROM SERVER lake INTO py;")
    for number in range(4):
        reader = Reader("py.notes")
        table.append(pa.table({"id": [number, number + 10],
                               "body": ["x%d" % number, None]}))
        if number == 2:
            table.delete("id < 11")
        theirs = [{k: canonical(v) for k, v in row.items()} for row in
                  table.scan().to_arrow().to_pylist()]
        ours, err = our_rows("py.notes")
        same("py.notes after append %d" % number, ours, theirs, err)
        reader.close("py.notes after append %d" % number)
    for snapshot in table.snapshots():
        theirs = [{k: canonical(v) for k, v in row.items()} for row in
                  table.scan(snapshot_id=snapshot.snapshot_id).to_arrow()
                  .to_pylist()]
        ours, err = our_rows("lake.at(NULL::py.notes, snapshot => %d)"
                             % snapshot.snapshot_id)
        same("py.notes at %d" % snapshot.snapshot_id, ours, theirs, err)


def compare_listing(spark):
    theirs = sorted(
        "%s.%s" % (space, row.tableName) for space in ("db", "py")
        for row in spark.session.sql("SHOW TABLES IN " + space).collect())
    ours = run("SELECT namespace || '.' || table_name FROM"
               " lake.tables('lake') ORDER BY 1;").split()
    check("lake.tables lists what Spark lists", ours == theirs,
          "%s, expected %s" % (ours, theirs))


def compare_register(spark):
    """Registers an existing table under a second name, and reads it in Spark.
    """
    location = json.loads(run(
        "SELECT to_json(metadata_location) FROM lake.iceberg_tables"
        " WHERE table_namespace = 'db' AND table_name = 't0';"))
    run("SELECT lake.register_table('lake', 'db.again', %s);"
        % literal(location))
    run("IMPORT FOREIGN SCHEMA db LIMIT TO (again) FROM SERVER lake INTO db;")
    ours, err = our_rows("db.again")
    same("db.again, registered by us and read by Spark", ours,
         spark_rows(spark, "SELECT * FROM db.again"), err)


def check_old_metadata(name, append):
    """An engine leaves the old metadata files of our tables for us to delete."""
    run(f"CREATE FOREIGN TABLE ours.{name} (id bigint) SERVER lake OPTIONS (create_if_missing 'true');")
    with contextlib.closing(engines.connect()) as connection:
        connection.set_session(isolation_level="REPEATABLE READ")
        cursor = connection.cursor()
        cursor.execute("SELECT 1")
        for _ in range(12):
            append("ours." + name)
        run(f"SELECT lake.create_tag('ours.{name}', 'tag');")
        append("ours." + name)
        cursor.execute(f"TABLE ours.{name}")
        check_equal(name + ": a snapshot from before the commits", cursor.fetchall(), [])
    run(f"INSERT INTO ours.{name} VALUES (0);")
    check_equal(name + ": our commit shortens the log and queues the rest", run(f"""
        SELECT count(*) FROM lake.metadata_log_entries('ours.{name}');
        SELECT count(*) FROM lake.deletion_queue WHERE path ~ '/{name}.*/0000[0-4]-.*json';""").split(),
                ["11", "5"])


def main():
    os.umask(0)
    engines.set_up(WAREHOUSE)
    run("CREATE SCHEMA db; CREATE SCHEMA ours;")
    spark = engines.Spark(WAREHOUSE, JAR + "," + JDBC)
    spark.run("CREATE NAMESPACE db")
    histories = [
        History(spark, number, spec, version)
        for number, (spec, version) in enumerate((
            ("", 2), ("PARTITIONED BY (day)", 3),
            ("PARTITIONED BY (bucket(2, id), truncate(1, name))", 2)))]
    for history in histories:
        commit_and_read(history)
        compare_versions(history)
    catalog = engines.pyiceberg_catalog(WAREHOUSE)
    compare_pyiceberg(catalog)
    compare_listing(spark)
    compare_register(spark)
    check_old_metadata("by_spark", lambda table: spark.run(f"INSERT INTO {table} VALUES (1)"))
    # PyIceberg compares the new log with the one that its table object has cached.
    load = functools.cache(catalog.load_table)
    check_old_metadata("by_python", lambda table: load(table).append(pa.table({"id": [1]})))
    spark.session.stop()
    finish()


if __name__ == "__main__":
    main()
