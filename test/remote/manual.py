"""Runs the examples of doc/existing-lake.md that need S3, filling in their placeholders.

Servers: minio rest moto
"""

import os
import re
from pathlib import Path

from aws_harness import AwsTest
from harness import LakeTest, main, option_list

PLACEHOLDERS = {"https://catalog.example.com": "REST_URI", "https://s3.example.com": "S3_ENDPOINT",
                "us-east-1": "S3_REGION", "my-bucket": "S3_BUCKET",
                "my-key-id": "S3_ACCESS_KEY_ID", "my-secret": "S3_SECRET_ACCESS_KEY"}


def example(start):
    """Return the block of SQL that begins with the given text."""
    sql = re.search(start + "[^`]*", Path("doc/existing-lake.md").read_text())[0]
    for placeholder, variable in PLACEHOLDERS.items():
        sql = sql.replace(placeholder, os.environ[variable])
    return sql


class Rest(LakeTest):
    catalog = "rest"

    def import_namespace(self):
        self.db.run(example("CREATE SERVER prod").replace("FOREIGN SCHEMA sales",
                                                          f"FOREIGN SCHEMA {self.name}"))
        self.addCleanup(self.db.run, "DROP SERVER prod CASCADE; DROP SCHEMA sales")

    def test_import_and_roll_back(self):
        self.create_table()
        self.db.run("INSERT INTO t VALUES (1, 1)")
        good = self.db.value("SELECT snapshot_id FROM lake.snapshots('t')")
        self.db.run("INSERT INTO t VALUES (2, 2)")
        self.import_namespace()

        self.assertEqual(self.db.value("SELECT sum(v) FROM sales.t"), 3)
        self.db.run(f"SELECT lake.rollback_to_snapshot('sales.t', {good})")
        self.assertEqual(self.db.run("TABLE t"), [(1, 1)])

    def test_delta_by_path(self):
        self.create_table()
        self.import_namespace()
        path = f"/tests/{self.name}/clicks"
        self.db.run(f"""CREATE TABLE written (id int) USING delta
                        WITH (server = 'prod', location = 's3://{os.environ["S3_BUCKET"]}{path}')""")
        self.db.run("INSERT INTO written VALUES (7)")

        self.db.run(example("CREATE FOREIGN TABLE clicks").replace("/clicks", path))
        self.assertEqual(self.db.run("TABLE clicks"), [(7,)])

    def test_lock_does_not_stop_other_engines(self):
        """Table t has the proxy's URL and therefore other locks, like another engine."""
        self.create_table()
        self.db.run("INSERT INTO t VALUES (1, 1)")
        good = self.db.value("SELECT snapshot_id FROM lake.snapshots('t')")
        self.db.run("INSERT INTO t VALUES (2, 2)")
        self.import_namespace()

        self.db.run(f"""BEGIN; SELECT lake.lock_table('sales.t');
                        SELECT lake.rollback_to_snapshot('sales.t', {good})""")
        self.connect().run("INSERT INTO t VALUES (3, 3)")
        self.assertFails("COMMIT", "40001", "HINT: .*only sessions of this database wait")


class Glue(AwsTest):
    catalog = "glue"

    def test_import(self):
        self.create_table()
        self.db.run("INSERT INTO t VALUES (1, 1)")
        self.call("CreateTable", DatabaseName=self.name,
                  TableInput={"Name": "plain", "Parameters": {"classification": "parquet"}})

        endpoints = option_list({key: self.options[key] for key in ("endpoint", "glue_endpoint")})
        self.db.run(example("CREATE SERVER aws")
                    .replace("catalog 'glue'", f"catalog 'glue', {endpoints}")
                    .replace("FOREIGN SCHEMA billing", f"FOREIGN SCHEMA {self.name}"))
        self.assertEqual(self.db.run("TABLE billing.t"), [(1, 1)])
        self.assertIsNone(self.db.value("SELECT to_regclass('billing.plain')"))


if __name__ == "__main__":
    main()
