"""Writes through an endpoint that addresses the bucket wrongly.

Servers: s3 rest moto
"""

import os

import harness
import s3_client
from aws_harness import AwsTest

BUCKET = os.environ["S3_BUCKET"]
INSERT = "INSERT INTO t VALUES (1, 1)"


class Mistake:
    def misconfigure(self):
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (SET endpoint '{self.s3.url}/{BUCKET}')")
        self.addCleanup(self.connect().run, f"DROP SERVER IF EXISTS {self.name} CASCADE")

    def assertRejected(self, sql):
        self.assertFails(sql, "58P01|58030", "HINT.*endpoint.*bucket's name")
        self.assertEqual([key for key in s3_client.list_keys(f"{BUCKET}/") if self.name in key], [])


class Creation(Mistake):
    def create(self, options):
        return f"CREATE FOREIGN TABLE t (id int) SERVER {self.name} OPTIONS (create_if_missing 'true', {options})"

    def test_creation(self):
        self.misconfigure()
        self.assertRejected(self.create(f"namespace '{self.name}', \"table\" 't'"))


class Hosted(Creation, harness.LakeTest):
    def test_delta_creation(self):
        self.misconfigure()
        self.assertRejected(self.create(f"format 'delta', location 's3://{BUCKET}/tests/{self.name}'"))

    def test_service_without_virtual_hosts(self):
        endpoint = self.s3.url.replace("127.0.0.1", "minio.localhost")
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (SET endpoint '{endpoint}', SET path_style 'false')")
        self.assertFails(self.create("namespace 'n', \"table\" 't'"), "58030", "HINT.*endpoint and path_style")

    def test_export(self):
        self.misconfigure()
        self.assertRejected(f"COPY (SELECT 1 AS id) TO 's3://{BUCKET}/tests/{self.name}' "
                            f"(FORMAT parquet, SERVER '{self.name}')")


class File(Creation, harness.LakeTest):
    catalog = "file"


class Glue(Creation, AwsTest):
    catalog = "glue"


class DynamoDb(Creation, AwsTest):
    catalog = "dynamodb"


class Rest(Mistake, harness.LakeTest):
    catalog = "rest"

    def setUp(self):
        super().setUp()
        self.db = self.connect()

    def probes(self):
        return [entry for entry in self.s3.log if ".metadata.json" in entry.request]

    def test_empty_table(self):
        self.misconfigure()
        self.create_table()
        for sql in (INSERT, f"TRUNCATE t; {INSERT}", "SELECT lake.create_branch('t', 'b')",
                    f"ALTER FOREIGN TABLE t ADD w int; {INSERT}"):
            with self.subTest(sql):
                self.assertRejected(sql)
        self.assertEqual(self.db.run("SELECT * FROM lake.snapshots('t')"), [])

    def test_main_branch_without_snapshot(self):
        self.create_table()
        self.db.run("SELECT lake.create_branch('t', 'b')")
        self.misconfigure()
        self.assertRejected(INSERT)
        self.assertRejected(f"SET lakefdw.branch = 'b'; {INSERT}")

    def test_table_with_snapshot(self):
        self.create_table()
        self.db.run(INSERT)
        self.misconfigure()
        for sql in INSERT, "TRUNCATE t", f"TRUNCATE t; {INSERT}", "DELETE FROM t":
            with self.subTest(sql):
                self.assertRejected(sql)

    def test_only_the_first_write_is_checked(self):
        self.create_table()
        self.s3.clear()
        self.db.run(f"{INSERT}; ALTER FOREIGN TABLE t ADD w int; {INSERT}")
        self.assertEqual(len(self.probes()), 1)
        self.db.run(INSERT)
        self.assertEqual((len(self.probes()), self.db.connection.notices), (1, []))

    def test_unreadable_metadata_file(self):
        self.create_table()
        rule = self.s3.inject("GET .*metadata.json", "status", status=403, code="AccessDenied", times=None)
        self.db.run(INSERT)
        self.assertEqual((rule.hits, self.db.connection.notices), (1, []))

    def test_missing_metadata_file(self):
        self.create_table()
        self.s3.inject("GET .*metadata.json", "status", status=404, code="NoSuchKey", times=None)
        self.assertFails(INSERT, "58P01", "HINT.*endpoint and path_map")
        self.assertEqual(self.db.run("SELECT * FROM lake.snapshots('t')"), [])
        self.s3.clear()
        self.db.run(INSERT)

        # Once the table has rows, the file is not needed.
        self.s3.inject("GET .*metadata.json", "status", status=404, code="NoSuchKey", times=None)
        self.db.run(INSERT)
        self.assertEqual(self.db.value("SELECT count(*) FROM t"), 2)

    def test_failed_check(self):
        self.create_table()
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (max_attempts '1')")
        self.s3.inject("GET .*metadata.json", "reset", times=None)
        self.assertFails(INSERT, "08006")
        self.s3.clear()
        rule = self.s3.inject("GET .*metadata.json", "status", status=400, times=None)
        self.db.run(INSERT)
        self.assertEqual(rule.hits, 1)


if __name__ == "__main__":
    harness.main()
