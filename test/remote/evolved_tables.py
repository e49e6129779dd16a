"""ALTER works on every catalog, and PyIceberg reads the evolved tables.

Servers: minio moto rest engines
"""

import os

import psycopg2.extras
from pyiceberg.table import StaticTable

import harness
from aws_harness import AwsTest

psycopg2.extras.register_uuid()

# Each step is one transaction.
STEPS = [
    "INSERT INTO t VALUES (1, 1, 'a', (1, 2)), (2, NULL, 'b', NULL), (3, 3, 'c', (3, 4))",
    """DELETE FROM t WHERE id = 3; ALTER TABLE t DROP s, ADD s text, ALTER id TYPE bigint;
       INSERT INTO t (id, v, s) VALUES (5000000000, 4, 'new'); ALTER TABLE t RENAME v TO w""",
    "ALTER TYPE pair DROP ATTRIBUTE x, ADD ATTRIBUTE x text; ALTER TYPE pair RENAME ATTRIBUTE y TO z",
    "ALTER TABLE t ADD b numeric(5,2) DEFAULT 1.5",
    """ALTER TABLE t ADD a text NOT NULL DEFAULT 'é',
       ADD c real DEFAULT 2, ADD d date DEFAULT '2020-01-02', ADD e timestamptz DEFAULT now(),
       ADD f bool DEFAULT false, ADD g time DEFAULT '01:02', ADD h timestamp DEFAULT '1960-01-01',
       ADD i uuid DEFAULT 'f79c3e09-677c-4bbd-a479-3f349cb785e7'""",
    "ALTER TABLE t ALTER b TYPE numeric(20,2), ALTER c TYPE float8, ALTER a SET DEFAULT 'x'",
    "UPDATE t SET w = 0 WHERE w IS NULL; ALTER TABLE t ALTER w SET NOT NULL",
    "ALTER TABLE t ALTER w DROP NOT NULL; INSERT INTO t VALUES (6)",
    "ALTER TABLE t ADD brief int; ALTER TABLE t DROP brief; ALTER TABLE t ADD l int[] DEFAULT '{1}'",
    """ALTER TABLE t OPTIONS (partition_by 'bucket(2, id)'); INSERT INTO t VALUES (7);
       ALTER TABLE t OPTIONS (partition_by 'bucket(2, id), a', sort_by 'w DESC');
       INSERT INTO t VALUES (8)""",
    """ALTER TABLE t OPTIONS (partition_by 'bucket(2, id)', sort_by '');
       INSERT INTO t VALUES (9)""",
    """INSERT INTO t VALUES (10); ALTER TABLE t OPTIONS (format_version '3');
       UPDATE t SET w = 9 WHERE id = 1""",
    "ALTER TABLE t OPTIONS (partition_by 'year(d)'), DROP a; INSERT INTO t VALUES (11)",
]


class Evolution:
    def other_engine_rows(self):
        location = self.db.value(f"SELECT metadata_location FROM lake.tables('{self.name}', '{self.name}')")
        location = location or self.db.run("SELECT file FROM lake.metadata_log_entries('t')")[-1][0]
        table = StaticTable.from_metadata(location, {
            "s3.endpoint": os.environ["S3_ENDPOINT"], "s3.region": os.environ["S3_REGION"],
            "s3.access-key-id": os.environ["S3_ACCESS_KEY_ID"],
            "s3.secret-access-key": os.environ["S3_SECRET_ACCESS_KEY"]})
        return sorted(table.scan(row_filter="id > 0").to_arrow().to_pylist(), key=lambda row: row["id"])

    def rows(self):
        with self.db.connection.cursor() as cursor:
            cursor.execute("SELECT *, to_json(p) AS p FROM t ORDER BY id")
            return [dict(zip((column.name for column in cursor.description), row)) for row in cursor]

    def evolve(self, version):
        self.db.run("CREATE TYPE pair AS (x int, y int)")
        self.create_table(columns="id int, v int, s text, p pair", format_version=version)
        for step in STEPS:
            with self.subTest(step):
                self.db.run(step)
                self.assertEqual(self.other_engine_rows(), self.rows())

    def test_version_2(self):
        self.evolve(2)


class AllVersions(Evolution):
    def test_version_1(self):
        self.evolve(1)

    def test_version_3(self):
        self.evolve(3)


class Hosted(AllVersions, harness.LakeTest):
    pass


class File(Evolution, harness.LakeTest):
    catalog = "file"


class Rest(AllVersions, harness.LakeTest):
    catalog = "rest"


class DynamoDb(Evolution, AwsTest):
    catalog = "dynamodb"


class Glue(Evolution, AwsTest):
    catalog = "glue"

    def test_columns_follow(self):
        self.create_table()
        self.db.run("""ALTER TABLE t DROP v, ADD s text, ALTER id TYPE bigint;
                       COMMENT ON COLUMN t.s IS 'column'; COMMENT ON FOREIGN TABLE t IS 'table'""")
        table = self.call("GetTable", DatabaseName=self.name, Name="t")["Table"]
        self.assertEqual(table["Description"], "table")
        self.assertEqual([(column["Name"], column["Type"], column.get("Comment"))
                          for column in table["StorageDescriptor"]["Columns"]
                          if column["Parameters"]["iceberg.field.current"] == "true"],
                         [("id", "bigint", None), ("s", "string", "column")])


if __name__ == "__main__":
    harness.main()
