"""Shares tables on S3 with Spark and PyIceberg.

Servers: rest engines
"""

import concurrent.futures
import itertools
import os

from py4j.protocol import Py4JJavaError
from pyiceberg.catalog import load_catalog
from pyiceberg.exceptions import CommitFailedException
from pyspark.sql import SparkSession
import pyarrow

import harness

STORAGE = {"s3.endpoint": os.environ["S3_ENDPOINT"], "s3.path-style-access": "true",
           "client.region": os.environ["S3_REGION"],
           "s3.access-key-id": os.environ["S3_ACCESS_KEY_ID"],
           "s3.secret-access-key": os.environ["S3_SECRET_ACCESS_KEY"]}
ROUNDS = 3
# Spark uploads this file after its scan, and before its commit.
SPARK_DELETE_FILE = r"PUT .*/\d+-\d+-[^/]*-deletes[.]"


def setUpModule():
    harness.use_private_cluster(tcp=True)


def start_spark():
    os.environ["SPARK_LOCAL_IP"] = "127.0.0.1"
    jars = ":".join(os.environ[name]
                    for name in ("SPARK_ICEBERG_JAR", "ICEBERG_AWS_JAR", "POSTGRESQL_JAR"))
    return SparkSession.builder.master("local[1]").config(map={
        "spark.driver.extraClassPath": jars,
        "spark.driver.extraJavaOptions": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC",
        "spark.log.level": "FATAL",
        "spark.ui.enabled": False,
        "spark.ui.showConsoleProgress": False,
        "spark.sql.shuffle.partitions": 1,
        "spark.sql.extensions": "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions",
    }).getOrCreate()


def spark_session(catalog, properties):
    spark = start_spark()
    spark.conf.set(f"spark.sql.catalog.{catalog}", "org.apache.iceberg.spark.SparkCatalog")
    properties |= {"io-impl": "org.apache.iceberg.aws.s3.S3FileIO", "cache-enabled": "false"}
    for key, value in (STORAGE | properties).items():
        spark.conf.set(f"spark.sql.catalog.{catalog}.{key}", value)
    return spark


def catalog_properties(catalog):
    """Return the properties of the "hosted" or "rest" catalog for Spark and for PyIceberg."""
    if catalog == "rest":
        properties = {"type": "rest", "uri": os.environ["REST_URI"]}
        return dict(properties), properties
    address = f"127.0.0.1:{os.environ['PGPORT']}/postgres"
    warehouse = harness.server_options("hosted", "tests")["warehouse"]
    return ({"type": "jdbc", "warehouse": warehouse, "jdbc.schema-version": "V1",
             "uri": f"jdbc:postgresql://{address}?currentSchema=lake&user=postgres"},
            {"type": "sql", "warehouse": warehouse, "init_catalog_tables": "false",
             "uri": f"postgresql+psycopg2://postgres@{address}?options=-csearch_path%3Dlake"})


class Engines:
    def setUp(self):
        super().setUp()
        for_spark, for_pyiceberg = catalog_properties(self.catalog)
        self.spark = spark_session(self.name, for_spark | {"s3.endpoint": self.s3.url})
        self.pyiceberg = load_catalog(self.name, **STORAGE, **for_pyiceberg)
        self.spark.sql(f"CREATE NAMESPACE {self.name}.{self.name}")
        self.spark.sql(f"USE {self.name}.{self.name}")

    def import_tables(self):
        self.db.run(f"IMPORT FOREIGN SCHEMA {self.name} FROM SERVER {self.name} INTO {self.name}")

    def assertAllRead(self, table, expected):
        arrow = self.pyiceberg.load_table((self.name, table)).scan().to_arrow()
        self.assertCountEqual([tuple(row.values()) for row in arrow.to_pylist()], expected)
        self.assertCountEqual(map(tuple, self.spark.table(table).collect()), expected)
        self.assertCountEqual(self.db.run(f"TABLE {table}"), expected)

    def test_join_and_roll_back_a_table_written_by_spark(self):
        rows = [(1, "a b+c", 10), (1, "é/%", 20), (2, "a b+c", 40)]
        self.spark.sql("CREATE TABLE orders (customer int, shop string, amount int) "
                       "USING iceberg PARTITIONED BY (shop)")
        self.spark.sql(f"INSERT INTO orders VALUES {', '.join(map(str, rows))}")
        self.spark.sql("UPDATE orders SET amount = 0 WHERE customer = 1")
        self.import_tables()
        self.db.run("CREATE TABLE customers (id, name) AS VALUES (1, 'Ada'), (2, 'Boole')")
        totals = """SELECT name, sum(amount) FROM orders JOIN customers ON id = customer
                    GROUP BY name ORDER BY name"""
        self.assertEqual(self.db.run(totals), [("Ada", 0), ("Boole", 40)])

        first = self.db.value("SELECT snapshot_id FROM lake.snapshots('orders') WHERE parent_id IS NULL")
        self.db.run(f"SELECT lake.rollback_to_snapshot('orders', {first})")
        self.assertEqual(self.db.run(totals), [("Ada", 30), ("Boole", 40)])
        self.assertAllRead("orders", rows)

        self.db.run("UPDATE orders SET amount = -amount")
        rows = [(customer, shop, -amount) for customer, shop, amount in rows]
        self.db.run("SELECT lake.expire_snapshots('orders', older_than => now())")
        self.db.run(f"SELECT lake.process_deletions('{self.name}')")
        self.assertEqual(sum(key.endswith(".parquet") for key in self.objects()), 2)
        self.assertAllRead("orders", rows)

    def test_concurrent_commits(self):
        """Each engine appends rows, and Spark and PostgreSQL increment one counter."""
        self.create_table("t", "writer text, n bigint",
                          properties='{"write.update.mode": "merge-on-read"}')
        self.db.run("INSERT INTO t VALUES ('counter', 0)")
        increment = "UPDATE t SET n = n + 1 WHERE writer = 'counter'"
        writers = {"postgres": self.try_postgres, "spark": self.try_spark,
                   "pyiceberg": self.try_pyiceberg}
        # Make PostgreSQL's commits last long enough to overlap with the others.
        self.s3.latency = 0.02

        def write(name, n):
            steps = [n] if name == "pyiceberg" else [f"INSERT INTO t VALUES ('{name}', {n})", increment]
            for step in steps:
                harness.wait_for(lambda: writers[name](step))

        with concurrent.futures.ThreadPoolExecutor(len(writers)) as pool:
            for n in range(ROUNDS):
                list(pool.map(write, writers, [n] * len(writers)))
        self.s3.latency = 0
        self.assertAllRead("t", [("counter", 2 * ROUNDS)] +
                           [(name, n) for name in writers for n in range(ROUNDS)])

    def race(self, version, statements, first):
        """Run an UPDATE of row 1, and further statements, during Spark's DELETE of that row.

        "first" names the engine that commits first.  Return whether the UPDATE and the DELETE have
        succeeded, and whether the row remains.
        """
        table = harness.unique_name()
        update, *others = (sql.format(table) for sql in statements)
        self.create_table(table, format_version=version,
                          properties='{"write.delete.isolation-level": "snapshot"}')
        self.db.run(f"INSERT INTO {table} VALUES (1, 0), (2, 0), (3, 0)")
        delete = f"DELETE FROM {table} WHERE id = 1"

        def interrupt_spark(handler):
            for sql in update, *others:
                self.db.run(sql)
            handler.respond(*handler.forward())

        if first == "postgres":
            rule = self.s3.inject(SPARK_DELETE_FILE, interrupt_spark)
            is_deleted = self.try_spark(delete)
            is_updated = rule.hits == 1
        else:
            self.db.run("BEGIN; " + update)
            is_deleted = self.try_spark(delete)
            for sql in others:
                self.connect().run(sql)
            is_updated = self.try_postgres("COMMIT")
        rows = self.db.run(f"TABLE {table}")
        self.assertAllRead(table, rows)
        return is_updated, is_deleted, 1 in dict(rows)

    def test_update_against_delete(self):
        """The second commit fails, except for Spark's DELETE with position delete files."""
        update = "UPDATE {} SET v = 1 WHERE id = 1"
        compact = """SELECT lake.rewrite_data_files('{}', options => '{{"rewrite-all": true}}')"""
        keeps_file = [[update], [update, "SELECT lake.rewrite_manifests('{}')"],
                      [update, "DELETE FROM {} WHERE id > 1"]]
        removes_file = [["UPDATE {} SET v = 1"], [update, compact]]
        for version, statements in itertools.product((2, 3), keeps_file + removes_file):
            with self.subTest(version=version, statements=statements):
                misses_update = version == 2 and statements in keeps_file
                self.assertEqual(self.race(version, statements, "postgres"), (True, misses_update, True))
                self.assertEqual(self.race(version, statements, "spark"), (False, True, False))

    # These return False after a conflict.

    def try_postgres(self, sql):
        error = self.db.error(sql)
        if error and error.pgcode != "40001":
            raise error
        return not error

    def try_spark(self, sql):
        try:
            self.spark.sql(sql)
        except Py4JJavaError as error:
            if "ValidationException" not in str(error) and "CommitFailedException" not in str(error):
                raise
            return False
        return True

    def try_pyiceberg(self, n):
        try:
            table = self.pyiceberg.load_table((self.name, "t"))
            table.append(pyarrow.table({"writer": ["pyiceberg"], "n": [n]}))
        except CommitFailedException:
            return False
        return True


class Rest(Engines, harness.LakeTest):
    catalog = "rest"


class Hosted(Engines, harness.LakeTest):
    pass


if __name__ == "__main__":
    harness.main()
