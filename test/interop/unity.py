"""Spark and lakefdw change a catalog-managed Delta table in Unity Catalog, in turn and at once.

    unity.py DIRECTORY

After every step, both must return the rows of a heap twin.
"""

import concurrent.futures
import os
import sys

from pyspark.sql import SparkSession

import engines
import unity_client
from checks import check_equal, finish, literal

DIRECTORY = sys.argv[1]
COLUMNS = "id, part, n"


def start_spark():
    builder = SparkSession.builder.master("local[1]")
    for key, value in {
        "spark.driver.extraClassPath": os.environ["UNITY_CLASS_PATH"],
        "spark.driver.extraJavaOptions": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC",
        "spark.ui.enabled": "false",
        "spark.ui.showConsoleProgress": "false",
        "spark.sql.shuffle.partitions": "1",
        "spark.databricks.delta.snapshotPartitions": "1",
        "spark.sql.warehouse.dir": f"{DIRECTORY}/spark",
        "spark.sql.extensions": "io.delta.sql.DeltaSparkSessionExtension",
        "spark.sql.catalog.spark_catalog": "org.apache.spark.sql.delta.catalog.DeltaCatalog",
        "spark.sql.catalog.lake": "io.unitycatalog.spark.UCSingleCatalog",
        "spark.sql.catalog.lake.uri": os.environ["UNITY_URI"],
        "spark.sql.catalog.lake.token": os.environ["UNITY_TOKEN"],
        # The server runs as another user and writes to Spark's directories.
        "spark.hadoop.fs.permissions.umask-mode": "000",
    }.items():
        builder = builder.config(key, value)
    session = builder.getOrCreate()
    session.sparkContext.setLogLevel("ERROR")
    return session


def query(sql):
    with DB.cursor() as cursor:
        cursor.execute(sql)
        return cursor.fetchall() if cursor.description else None


def in_spark(sql):
    return [tuple(row) for row in SPARK.sql(sql.format(t="lake.s.t")).collect()]


def compare(step, columns=COLUMNS):
    select = f"SELECT {columns} FROM {{t}} ORDER BY id"
    expected = query(select.format(t="twin"))
    check_equal(f"lakefdw after {step}", query(select.format(t="t")), expected)
    check_equal(f"Spark after {step}", in_spark(select), expected)


def change(engine, sql):
    if engine == "Spark":
        in_spark(sql)
    else:
        query(sql.format(t="t"))
    query(sql.format(t="twin"))
    compare(f"{engine}'s {sql}")


def version():
    return query("SELECT max(snapshot_id) FROM lake.snapshots('t')")[0][0]


def take_turns():
    change("Spark", "INSERT INTO {t} VALUES " + ", ".join(f"({i}, {i % 2}, 0)" for i in range(20)))
    change("lakefdw", "UPDATE {t} SET n = 1 WHERE id < 5")
    change("Spark", "DELETE FROM {t} WHERE id IN (3, 13)")
    change("lakefdw", "DELETE FROM {t} WHERE id IN (4, 14)")


def undo():
    good = version()
    in_spark("UPDATE {t} SET n = -1 WHERE id > 10")
    query(f"SELECT lake.revert_snapshot('t', {good + 1})")
    compare("a revert")
    in_spark("DELETE FROM {t} WHERE part = 0")
    query(f"SELECT lake.rollback_to_snapshot('t', {good})")
    compare("a rollback")
    check_equal("time travel", query(f"SELECT {COLUMNS} FROM lake.at(NULL::t, {good + 1}) ORDER BY id"),
                in_spark(f"SELECT {COLUMNS} FROM {{t}} VERSION AS OF {good + 1} ORDER BY id"))


def evolve():
    query("ALTER TABLE t OPTIONS (ADD schema_changes 'lake')")
    for table in "t", "twin":
        query(f"ALTER TABLE {table} ADD tags text[]; UPDATE {table} SET tags = '{{a}}' WHERE id = 1")
    compare("a new column", COLUMNS + ", tags")


def race():
    """lakefdw commits for as long as Spark does."""
    insert = "INSERT INTO {{t}} (id, part, n) VALUES ({}, 0, 0)".format
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        spark = pool.submit(lambda: [in_spark(insert(i)) for i in range(100, 104)])
        last = 103
        while concurrent.futures.wait([spark], 0.5).not_done:
            last += 1
            query(insert(last).format(t="t"))
        spark.result()
    query(f"INSERT INTO twin SELECT i, 0, 0 FROM generate_series(100, {last}) i")
    compare("concurrent inserts")
    check_equal("row ids are unique", in_spark("SELECT count(DISTINCT _metadata.row_id) FROM {t}"),
                query("SELECT count(*) FROM twin"))


unity_client.create_schema("lake", "s", f"file://{DIRECTORY}/tables")
SPARK = start_spark()
in_spark("""CREATE TABLE {t} (id int, part int, n int) USING delta PARTITIONED BY (part)
            TBLPROPERTIES ('delta.feature.catalogManaged' = 'supported', 'delta.checkpointInterval' = '3',
              'delta.enableRowTracking' = 'true', 'delta.columnMapping.mode' = 'name')""")
DB = engines.connect()
DB.autocommit = True
query(f"""CREATE EXTENSION lakefdw;
    CREATE SERVER unity FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'rest', warehouse 'lake',
      uri '{os.environ["UNITY_URI"]}{unity_client.API}/iceberg', allowed_locations {literal(DIRECTORY)});
    CREATE USER MAPPING FOR CURRENT_USER SERVER unity OPTIONS (token '{os.environ["UNITY_TOKEN"]}');
    IMPORT FOREIGN SCHEMA s FROM SERVER unity INTO public;
    CREATE TABLE twin (LIKE t)""")
take_turns()
undo()
evolve()
race()
finish()
