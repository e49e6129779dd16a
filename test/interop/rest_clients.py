"""Spark, PyIceberg and DuckDB use lakefdw-rest as an ordinary role, beside SQL sessions.

mirrors.py calls check_rest_clients(), to save starting another Spark.
"""

import contextlib
import datetime
import os
import subprocess
import unittest.mock

import psycopg2.errors
import pyarrow
from pyiceberg.catalog import load_catalog
from pyiceberg.exceptions import CommitFailedException, ValidationException
from pyiceberg.types import StringType

import duckdb_process
import engines
import rest_clones
import rest_scenario
import restored_table
from checks import check, check_equal
from rest_scenario import PASSWORD, ROLE

ZONE = "America/New_York"

# Prints the directory of a new cluster, which lasts until the end of the input.
CLUSTER = f"""TOP=$PWD; . test/support/cluster.sh; trap cluster_destroy EXIT; umask 022
cluster_create "shared_preload_libraries = lakefdw" "lakefdw.maintenance_naptime = 1s" "timezone = '{ZONE}'"
echo $CLUSTER_DIR; cat"""


class Spark(rest_scenario.SqlEngine):
    def __init__(self, session, uri):
        self.session = session
        for key, value in {"": "org.apache.iceberg.spark.SparkCatalog", ".type": "rest", ".uri": uri,
                           ".credential": f"{ROLE}:{PASSWORD}", ".cache-enabled": "false"}.items():
            session.conf.set("spark.sql.catalog.shop" + key, value)
        session.sql("USE shop")

    def run(self, sql):
        try:
            return [tuple(row) for row in self.session.sql(sql).collect()]
        except Exception as error:
            if "ValidationException" in str(error) or "CommitFailedException" in str(error):
                raise rest_scenario.Conflict(str(error)) from error
            raise


class PyIceberg:
    SCHEMA = pyarrow.schema({"id": pyarrow.int32(), "n": pyarrow.int32()})

    def __init__(self, uri):
        self.catalog = load_catalog("shop", uri=uri, credential=f"{ROLE}:{PASSWORD}")
        self.create_schema = self.catalog.create_namespace
        self.rename = self.catalog.rename_table
        self.drop = self.catalog.drop_table

    def row(self, id, n):
        return pyarrow.table([[id], [n]], schema=self.SCHEMA)

    def create(self, table):
        self.catalog.create_table(table, self.SCHEMA)

    def create_as(self, table, id):
        with self.catalog.create_table_transaction(table, self.SCHEMA) as transaction:
            transaction.append(self.row(id, 0))

    def insert(self, table, id):
        try:
            self.catalog.load_table(table).append(self.row(id, 0))
        except CommitFailedException as error:
            raise rest_scenario.Conflict from error

    def increment(self, table):
        loaded = self.catalog.load_table(table)
        [n] = loaded.scan("id = 0").to_arrow()["n"].to_pylist()
        try:
            loaded.overwrite(self.row(0, n + 1), "id = 0")
        except (CommitFailedException, ValidationException) as error:
            raise rest_scenario.Conflict from error

    def delete(self, table, id):
        self.catalog.load_table(table).delete(f"id = {id}")

    def alter(self, table):
        with self.catalog.load_table(table).update_schema() as update:
            update.add_column("note", StringType()).rename_column("n", "total")

    def expire(self, table):
        expiration = self.catalog.load_table(table).maintenance.expire_snapshots()
        expiration.older_than(datetime.datetime(2999, 1, 1)).commit()

    def rows(self, table):
        return [tuple(row.values()) for row in self.catalog.load_table(table).scan().to_arrow().to_pylist()]


@contextlib.contextmanager
def attach_duckdb(uri, python=os.environ["DUCKDB_ICEBERG_PYTHON"]):
    """Yields a function that runs a statement, and returns its rows or raises RuntimeError."""
    with duckdb_process.start(python) as duckdb:
        duckdb(f"ATTACH '' AS shop (TYPE iceberg, ENDPOINT '{uri}', CLIENT_ID '{ROLE}', CLIENT_SECRET '{PASSWORD}')")
        yield duckdb


def follow_mirror(uri):
    """One attachment sees every refresh, while old metadata files are being deleted."""
    connection = engines.connect()
    connection.autocommit = True
    cursor = connection.cursor()
    cursor.execute(f"""CREATE TABLE followed (id int PRIMARY KEY, n int); SELECT lake.mirror('followed', 'lake');
        GRANT SELECT ON followed_lake TO {ROLE}""")
    with attach_duckdb(uri) as duckdb:
        for i in range(100):
            cursor.execute(f"""INSERT INTO followed VALUES ({i}, 0); UPDATE followed SET n = n + 1 WHERE id % 3 = {i % 3};
                DELETE FROM followed WHERE id = {i - 10}""")
            if i == 50:
                cursor.execute("ALTER TABLE followed ADD note text DEFAULT 'new'")
            cursor.execute("CALL lake.refresh_mirrors()")
            if i % 10 == 0:
                cursor.execute("SELECT lake.rewrite_data_files('followed_lake')")
                cursor.execute("SELECT lake.rewrite_manifests('followed_lake')")
                cursor.execute("SELECT lake.process_deletions()")
            cursor.execute("TABLE followed ORDER BY id")
            check_equal(f"DuckDB after refresh {i}", duckdb("FROM shop.public.followed_lake ORDER BY id"), cursor.fetchall())
        write_with_duckdb(duckdb)


def write_with_duckdb(duckdb):
    """DuckDB sends the updates of a commit in another order than Iceberg's own libraries."""
    for sql in ("CREATE SCHEMA shop.by_duckdb",
                "CREATE TABLE shop.by_duckdb.t AS SELECT range AS id, 0 AS n FROM range(2)",
                "INSERT INTO shop.by_duckdb.t VALUES (2, 0)",
                "UPDATE shop.by_duckdb.t SET n = 1 WHERE id = 1",
                "DELETE FROM shop.by_duckdb.t WHERE id = 0"):
        duckdb(sql)
    check_equal("rows that DuckDB wrote", rest_scenario.run("TABLE by_duckdb.t ORDER BY id"), [(1, 1), (2, 0)])


class SharedTable:
    """A table that several writers change in turn, and a heap table that SQL changes likewise."""

    # The label is longer than the bounds that writers keep.
    LABEL = "a label of more than sixteen characters"

    def __init__(self, version, name="v"):
        self.name, self.twin, self.next_id = f"turns.{name}{version}", f"turns.{name}{version}_twin", 0
        rest_scenario.run(f"""CREATE TABLE {self.twin} (id int, n int, ts timestamptz, label text);
            CREATE TABLE {self.name} (LIKE {self.twin}) USING iceberg
                WITH (format_version = {version}, partition_by = 'day(ts), label')""", ROLE)

    def new_rows(self):
        """Returns rows on both sides of midnight in UTC, as tuples and as a VALUES list."""
        start = datetime.datetime(2024, 3, 1, 12, tzinfo=datetime.timezone.utc)
        rows = [(self.next_id + i, 0, start + datetime.timedelta(hours=i), self.LABEL) for i in range(24)]
        self.next_id += len(rows)
        return rows, "VALUES " + ", ".join("(%d, %d, timestamptz '%s', '%s')" % row for row in rows)

    def change(self, writer, sql):
        writer(sql.replace("@", self.name))
        rest_scenario.run(sql.replace("@", self.twin))
        self.compare(sql[:60])

    def compare(self, step):
        # DuckDB's directories exclude the server if that is another user.
        subprocess.run('find "$PGHOST/work" -type d -exec chmod 777 {} +', shell=True, capture_output=True)
        for condition in "true", "ts >= '2024-03-02 00:00+00'":
            check_equal(f"{self.name} after {step}", *(
                rest_scenario.run(f"SELECT * FROM {name} WHERE {condition} ORDER BY id") for name in (self.name, self.twin)))

    def take_turn(self, writer, turn):
        self.change(writer, f"INSERT INTO @ {self.new_rows()[1]}")
        self.change(rest_scenario.run, f"DELETE FROM @ WHERE id % 12 = {turn}")
        self.change(writer, f"DELETE FROM @ WHERE id = {self.next_id - 1}")
        self.change(writer, "UPDATE @ SET n = n + 1 WHERE id % 24 = 10")
        self.change(writer, f"""MERGE INTO @ t USING (SELECT 9 AS id UNION ALL SELECT -{turn}) s ON t.id = s.id
            WHEN MATCHED THEN UPDATE SET n = t.n + 1
            WHEN NOT MATCHED THEN INSERT (id, n, ts, label) VALUES (s.id, 0, NULL, 'short')""")

    def check_refused(self, writer, sql, reason):
        try:
            outcome = writer(sql.replace("@", self.name))
        except RuntimeError as error:
            outcome = error
        check(f"{self.name}: {reason}", reason in str(outcome), outcome)
        self.compare("a refusal")


def pyiceberg_turn(table, catalog):
    loaded = catalog.load_table(table.name)
    rows, values = table.new_rows()
    arrow = pyarrow.table(list(map(list, zip(*rows))), schema=loaded.schema().as_arrow())
    table.change(lambda _: loaded.append(arrow), f"INSERT INTO @ {values}")
    table.change(lambda _: loaded.delete("id = 8"), "DELETE FROM @ WHERE id = 8")
    table.change(lambda _: loaded.overwrite(arrow[:20], f"id >= {rows[0][0]}"), f"DELETE FROM @ WHERE id >= {rows[20][0]}")


def spark_turn(table, spark):
    table.take_turn(lambda sql: spark.run(sql.replace("timestamptz", "timestamp")), 3)
    everything = ", options => map('rewrite-all', 'true')"
    for procedure, options in ("position_delete_files", everything), ("manifests", ""), ("data_files", everything):
        spark.run(f"CALL shop.system.rewrite_{procedure}(table => '{table.name}'{options})")
        table.compare(f"rewrite_{procedure}")


def take_turns(version, duckdb, old_duckdb, catalog, spark):
    table = SharedTable(version)
    table.change(rest_scenario.run, f"INSERT INTO @ {table.new_rows()[1]}")
    for writer in duckdb, old_duckdb:
        writer(f"USE shop.turns; SET TimeZone = '{ZONE}'")
    table.check_refused(old_duckdb, f"INSERT INTO @ {table.new_rows()[1]}", "SET TimeZone = 'UTC'")
    old_duckdb("SET TimeZone = 'UTC'")
    table.take_turn(old_duckdb, 2)
    # PyIceberg cannot write format version 3.
    if version == 2:
        pyiceberg_turn(table, catalog)
    if spark:
        spark_turn(table, spark)
    table.take_turn(duckdb, 4)
    if version == 3:
        check_equal("repeated row ids", rest_scenario.run(f"""ALTER TABLE {table.name} ADD _row_id bigint;
            SELECT _row_id FROM {table.name} GROUP BY 1 HAVING count(*) > 1"""), [])
        rest_scenario.run(f"ALTER TABLE {table.name} DROP _row_id")

    # Compaction would move the rows to the new partition spec.
    rest_scenario.run(f"""SELECT lake.unset_properties('{table.name}', ARRAY['lakefdw.maintenance.enabled']);
        ALTER TABLE {table.name} OPTIONS (partition_by '')""")
    table.check_refused(old_duckdb, "DELETE FROM @ WHERE id = -4", "partition of its data file")
    table.change(duckdb, "DELETE FROM @ WHERE id = -2")
    rest_scenario.run(f"""SELECT lake.rewrite_data_files('{table.name}', options => '{{"rewrite-all": true}}')""")
    table.change(old_duckdb, "DELETE FROM @ WHERE id = -4")


def check_duckdb_mistakes(duckdb):
    """Mistakes of DuckDB 1.5 that the bounds of new files do not show"""
    table = SharedTable(2, "upgraded")
    table.change(rest_scenario.run, f"INSERT INTO @ {table.new_rows()[1]}")
    rest_scenario.run(f"ALTER TABLE {table.name} OPTIONS (format_version '3')")
    table.check_refused(duckdb, "DELETE FROM @ WHERE id = 1", "row ids")
    table.change(rest_scenario.run, "DELETE FROM @ WHERE id = 2")
    table.change(duckdb, "DELETE FROM @ WHERE id = 1")
    for buckets in 1, 16:
        rest_scenario.run(f"""CREATE TABLE turns.buckets{buckets} (c uuid) USING iceberg
                              WITH (partition_by = 'bucket({buckets}, c)')""", ROLE)
    insert = "INSERT INTO turns.buckets%d VALUES ('f79c3e09-677c-4bbd-a479-3f349cb785e7')"
    check_equal("the right bucket without bounds", duckdb(insert % 1), [(1,)])
    table.check_refused(duckdb, insert % 16, "outside its partition")


def check_corrected_mistakes(duckdb):
    """Later versions can make the changes for which DuckDB 1.5 is refused."""
    table = SharedTable(2, "corrected")
    table.change(rest_scenario.run, f"INSERT INTO @ {table.new_rows()[1]}")
    rest_scenario.run(f"ALTER TABLE {table.name} OPTIONS (format_version '3')")
    table.change(duckdb, "DELETE FROM @ WHERE id = 1")
    value = "'f79c3e09-677c-4bbd-a479-3f349cb785e7'"
    duckdb(f"INSERT INTO turns.buckets16 VALUES ({value})")
    check_equal("the bucket of a uuid",
                rest_scenario.run(f"SELECT count(*) FROM turns.buckets16 WHERE c = {value}"), [(1,)])


def check_wrong_row_ids(duckdb):
    """Pairing versions by DuckDB 1.5's row ids would restore row 3 instead of row 2."""
    for sql in ("""CREATE TABLE turns.ids (id int PRIMARY KEY, k int, v text) USING iceberg
                   WITH (format_version = 3, partition_by = 'k')""",
                "INSERT INTO turns.ids VALUES (1, 0, 'a'), (2, 1, 'a'), (3, 1, 'a')"):
        rest_scenario.run(sql, ROLE)
    duckdb("UPDATE turns.ids SET v = 'bad' WHERE k = 1")
    (snapshot,), = rest_scenario.run("SELECT snapshot_id FROM lake.refs('turns.ids')")
    rest_scenario.run("UPDATE turns.ids SET v = 'later' WHERE id = 3")
    rest_scenario.run(f"SELECT lake.revert_snapshot('turns.ids', {snapshot}, on_conflict => 'skip')")
    check_equal("reverting DuckDB's UPDATE", duckdb("SELECT id, v FROM turns.ids ORDER BY id"),
                [(1, "a"), (2, "a"), (3, "later")])


def check_old_snapshot(client):
    """PyIceberg must not delete the metadata files that its commits drop from the log."""
    rest_scenario.run("""CREATE TABLE turns.held (id int, n int) USING iceberg
                         WITH ("write.metadata.previous-versions-max" = 1,
                               "write.metadata.delete-after-commit.enabled" = true)""", ROLE)
    with contextlib.closing(psycopg2.connect(user="postgres")) as connection:
        cursor = connection.cursor()
        cursor.execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT 1")
        for id in range(2):
            client.insert("turns.held", id)
        cursor.execute("TABLE turns.held")
        check_equal("a snapshot from before PyIceberg's commits", cursor.fetchall(), [])


def check_turns(spark):
    """Nobody retries, although the maintenance worker runs.  That needs a cluster of its own."""
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(
            subprocess.Popen(["bash", "-c", CLUSTER], text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        directory = cluster.stdout.readline().strip()
        stack.enter_context(unittest.mock.patch.dict(os.environ, PGHOST=directory, PGPORT="5432", PGDATABASE="postgres"))
        rest_scenario.run(f"""CREATE EXTENSION lakefdw;
            CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '{directory}/work')""")
        uri = stack.enter_context(rest_scenario.serve("lake"))
        rest_scenario.run("CREATE SCHEMA turns", ROLE)
        duckdb = stack.enter_context(attach_duckdb(uri))
        old_duckdb = stack.enter_context(attach_duckdb(uri, os.environ["OLD_DUCKDB_PYTHON"]))
        if spark:
            spark = Spark(spark.session.newSession(), uri)
            spark.run(f"SET TIME ZONE '{ZONE}'")
        for version in 2, 3:
            take_turns(version, duckdb, old_duckdb, PyIceberg(uri).catalog, spark)
        check_duckdb_mistakes(old_duckdb)
        check_corrected_mistakes(duckdb)
        check_wrong_row_ids(old_duckdb)
        check_old_snapshot(PyIceberg(uri))


def check_clones(uri, spark):
    rest_clones.check_pyiceberg(PyIceberg(uri))
    with attach_duckdb(uri) as duckdb:
        rest_clones.check_duckdb(duckdb)
    if spark:
        rest_clones.check_spark(Spark(spark.session.newSession(), uri))


def check_restored(uri, spark):
    pyiceberg = PyIceberg(uri)
    restored_table.play(pyiceberg, "pyiceberg_restored", check_equal, pyiceberg.expire)
    if spark:
        engine = Spark(spark.session.newSession(), uri)
        restored_table.play(engine, "spark_restored", check_equal, lambda table: engine.run(
            f"CALL system.expire_snapshots('{table}', timestamp '2999-01-01')"))


def check_rest_clients(spark):
    check_turns(spark)
    with rest_scenario.serve("lake") as uri:
        follow_mirror(uri)
        rest_scenario.play(PyIceberg(uri), "by_pyiceberg", check_equal)
        if spark:
            rest_scenario.play(Spark(spark.session.newSession(), uri), "by_spark", check_equal)
        check_clones(uri, spark)
        check_restored(uri, spark)
