"""Spark and lakefdw both write an Iceberg, a Delta and a Hudi table, which we then roll back.

    three_formats.py WAREHOUSE ICEBERG_JAR JDBC_JAR

Each table begins as one file of counters: one that the engines share, and one for each.
"""

import os
import re
import sys

import engines
from checks import check_equal, finish, literal
from hudi_shared import Session, in_background
from hudi_spark import SHARED, HudiTable, hudi_jar

BOTH, SPARKS, OURS = range(3)
COUNTERS = "SELECT int(id) id, 0 n FROM range(3)"
# The last is Iceberg's error for a commit that arrives while Spark plans a copy-on-write UPDATE.
CONFLICT = re.compile("^40001|CommitFailed|ValidationException|Concurrent(Append|Delete)|Cannot resolve conflicts"
                      "|table has been concurrently modified")


class SqlTable:
    def __init__(self, spark, name, using):
        self.spark, self.name = spark, name
        spark.sql(f"CREATE TABLE {name} USING {using} AS {COUNTERS}")

    def increment(self, id):
        self.spark.sql(f"UPDATE {self.name} SET n = n + 1 WHERE id = {id}")

    def read(self):
        return self.spark.table(self.name)


class UpsertedTable(HudiTable):
    def __init__(self, spark, path):
        super().__init__(spark, path, {**SHARED, "datasource.write.precombine.field": "n"})
        self.write(COUNTERS)

    def increment(self, id):
        self.write(f"SELECT {id} id, {self.read().where(f'id = {id}').first().n + 1} n")


def retry(action, *arguments):
    while True:
        try:
            return action(*arguments)
        except Exception as error:
            if not CONFLICT.search(f"{getattr(error, 'pgcode', '')} {error}"):
                raise


def check_table(name, table):
    db = Session()

    def increment(id):
        db.run(f"UPDATE {name} SET n = n + 1 WHERE id = {id}")

    def compare(step, *counters):
        expected = list(enumerate(counters))
        check_equal(f"{name}: we read {step}", db.run(f"SELECT id, n FROM {name} ORDER BY id"), expected)
        check_equal(f"{name}: Spark reads {step}", sorted(map(tuple, table.read().select("id", "n").collect())), expected)

    db.run("BEGIN")
    increment(BOTH)
    table.increment(BOTH)
    check_equal(f"{name}: Spark commits during our transaction", db.outcome("COMMIT")[:5], "40001")
    increment(BOTH)
    (snapshot,), = db.run(f"SELECT snapshot_id FROM lake.refs('{name}')")

    theirs = in_background(retry, table.increment, SPARKS)
    for _ in range(5):
        retry(increment, OURS)
    theirs.result()
    db.run(f"INSERT INTO {name} VALUES (3, 7)")
    compare("all updates", 2, 1, 5, 7)

    db.run(f"SELECT lake.rollback_to_snapshot('{name}', {snapshot})")
    table.increment(BOTH)
    compare("an update after the rollback", 3, 0, 0)


def main(warehouse, *jars):
    os.umask(0)
    engines.set_up(warehouse)
    spark = engines.Spark(warehouse, ",".join(jars), {
        "spark.driver.extraClassPath": f"{hudi_jar()}:{os.environ['SPARK_DELTA_JARS']}",
        "spark.databricks.delta.snapshotPartitions": "1",
        "spark.serializer": "org.apache.spark.serializer.KryoSerializer",
        "spark.sql.catalog.spark_catalog": "org.apache.spark.sql.delta.catalog.DeltaCatalog",
        "spark.sql.defaultCatalog": "spark_catalog",
        "spark.sql.extensions": "io.delta.sql.DeltaSparkSessionExtension",
    }).session
    delta, hudi = warehouse + "/three_delta", warehouse + "/three_hudi"
    for name, table, options in [
        ("iceberg", SqlTable(spark, "lake.three.iceberg", "iceberg"), "namespace 'three'"),
        ("delta", SqlTable(spark, f"delta.`{delta}`", "delta"), f"format 'delta', location {literal('file://' + delta)}"),
        ("hudi", UpsertedTable(spark, hudi), f"format 'hudi', location {literal('file://' + hudi)}, lock_provider 'filesystem'"),
    ]:
        engines.run(f"CREATE FOREIGN TABLE {name} (id int, n int) SERVER lake OPTIONS ({options})")
        check_table(name, table)
    finish()


if __name__ == "__main__":
    main(*sys.argv[1:])
