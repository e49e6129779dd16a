"""Runs the manual's example of a REST catalog on S3, filling in its placeholders.

Servers: s3 rest
"""

import os
import re
from pathlib import Path

from harness import LakeTest, main

PLACEHOLDERS = {"https://catalog.example.com": "REST_URI", "https://s3.example.com": "S3_ENDPOINT",
                "us-east-1": "S3_REGION", "my-bucket": "S3_BUCKET",
                "my-key-id": "S3_ACCESS_KEY_ID", "my-secret": "S3_SECRET_ACCESS_KEY"}


class Manual(LakeTest):
    catalog = "rest"

    def test_import_and_roll_back(self):
        self.create_table()
        self.db.run("INSERT INTO t VALUES (1, 1)")
        good = self.db.value("SELECT snapshot_id FROM lake.snapshots('t')")
        self.db.run("INSERT INTO t VALUES (2, 2)")

        sql = re.search(r"CREATE SERVER prod[^`]*", Path("doc/existing-lake.md").read_text())[0]
        for placeholder, variable in PLACEHOLDERS.items():
            sql = sql.replace(placeholder, os.environ[variable])
        self.db.run(sql.replace("FOREIGN SCHEMA sales", f"FOREIGN SCHEMA {self.name}"))

        self.assertEqual(self.db.value("SELECT sum(v) FROM sales.t"), 3)
        self.db.run(f"SELECT lake.rollback_to_snapshot('sales.t', {good})")
        self.assertEqual(self.db.run("TABLE t"), [(1, 1)])


if __name__ == "__main__":
    main()
