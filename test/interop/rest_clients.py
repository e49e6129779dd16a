"""Spark, PyIceberg and DuckDB use lakefdw-rest as an ordinary role, beside SQL sessions.

mirrors.py calls check_rest_clients(), to save starting another Spark.
"""

import json
import os
import subprocess

import pyarrow
from pyiceberg.catalog import load_catalog
from pyiceberg.exceptions import CommitFailedException, ValidationException
from pyiceberg.types import StringType

import engines
import rest_scenario
from checks import check_equal
from rest_scenario import PASSWORD, ROLE

# Prints the rows of each line of its input.
DUCKDB = """
import duckdb, importlib, json, pathlib, sys
db = duckdb.connect()
for name in "avro", "httpfs", "iceberg":
    package = importlib.import_module("duckdb_extension_" + name)
    db.load_extension(str(next(pathlib.Path(package.__path__[0]).rglob("*.duckdb_extension"))))
for line in sys.stdin:
    print(json.dumps(db.execute(line).fetchall()), flush=True)
"""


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
                raise rest_scenario.Conflict from error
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

    def alter(self, table):
        with self.catalog.load_table(table).update_schema() as update:
            update.add_column("note", StringType()).rename_column("n", "total")

    def rows(self, table):
        return [tuple(row.values()) for row in self.catalog.load_table(table).scan().to_arrow().to_pylist()]


def follow_mirror(uri):
    """One attachment sees every refresh, while old metadata files are being deleted."""
    connection = engines.connect()
    connection.autocommit = True
    cursor = connection.cursor()
    cursor.execute(f"""CREATE TABLE followed (id int PRIMARY KEY, n int); SELECT lake.mirror('followed', 'lake');
        GRANT SELECT ON followed_lake TO {ROLE}""")
    with subprocess.Popen([os.environ["DUCKDB_ICEBERG_PYTHON"], "-c", DUCKDB], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        def duckdb(sql):
            print(sql, file=process.stdin, flush=True)
            return list(map(tuple, json.loads(process.stdout.readline())))

        duckdb(f"ATTACH '' AS shop (TYPE iceberg, ENDPOINT '{uri}', CLIENT_ID '{ROLE}', CLIENT_SECRET '{PASSWORD}')")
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


def check_rest_clients(spark):
    with rest_scenario.serve("lake") as uri:
        follow_mirror(uri)
        rest_scenario.play(PyIceberg(uri), "by_pyiceberg", check_equal)
        if spark:
            rest_scenario.play(Spark(spark.session.newSession(), uri), "by_spark", check_equal)
