"""Delta tables on S3.

Servers: s3
"""

import faults
import harness
import s3_client

COMMIT = r"PUT .*_delta_log/\d+\.json"


class Delta(faults.FaultTest):
    def setUp(self):
        super().setUp()
        root = f"{harness.server_options(self.catalog, 'tests')['warehouse']}/{self.name}"
        self.db.run(f"""CREATE FOREIGN TABLE d (id int, v int) SERVER {self.name}
            OPTIONS (format 'delta', location '{root}/d', create_if_missing 'true', partition_by 'id',
                     properties '{{"delta.checkpointInterval": "2"}}');
            INSERT INTO d VALUES (0, 0)""")

    def test_checkpoints_and_history(self):
        for _ in range(4):
            self.db.run(self.change("d", "model"))
        self.assertEqual(self.rows("d"), self.rows("model"))
        self.db.run("SELECT lake.rollback_to_snapshot('d', 1)")
        self.assertEqual(self.db.value("SELECT count(*) FROM lake.changes(NULL::d, 5)"), 6)
        # A new session needs neither the first commits nor a listing of them.
        self.s3.inject(r"GET .*_delta_log/0+[0-5]\.json", "status", status=403, times=None)
        self.s3.inject("GET (?!.*start-after).*list-type", "status", status=403, times=None)
        self.assertEqual(self.rows("d"), [(0, 0)])

    def test_each_commit_happens_once(self):
        for fault in faults.TRANSIENT:
            self.s3.inject(COMMIT, **fault)
            self.db.run(self.change("d", "model"))
            self.clear()
            self.assertEqual(self.rows("d"), self.rows("model"), fault)

    def test_failed_checkpoint(self):
        self.s3.inject("PUT .*checkpoint", "status", status=403, times=None)
        self.db.run(self.change("d", "model"))
        self.assertEqual(self.rows("d"), self.rows("model"))

    def test_cleanup_and_drop(self):
        def cleaned(statement):
            self.db.run(statement)
            harness.wait_for(lambda: self.db.value(f"SELECT kept FROM lake.process_deletions('{self.name}')") == 0)
            return [key for key in self.objects() if "/managed-" in key]

        self.db.run(f"""LOAD 'lakefdw'; SET lakefdw.deletion_delay = 0;
            CREATE TABLE managed (id int, v int) USING delta WITH (server = '{self.name}', "delta.checkpointInterval" = 2,
                "delta.enableDeletionVectors" = true, "delta.enableChangeDataFeed" = true,
                "delta.logRetentionDuration" = 'interval 0 days');
            INSERT INTO managed VALUES (0, 0)""")
        for _ in range(4):
            self.db.run(self.change("managed", "model"))
        self.db.run("SELECT lake.rewrite_data_files('managed', options => '{\"rewrite-all\": true}')")
        # One data file, _last_checkpoint, the checkpoint of version 6, and versions 6 and 7
        self.assertEqual(len(cleaned("SELECT lake.expire_snapshots('managed', now() + '1 min')")), 5)
        self.assertEqual(self.rows("managed"), self.rows("model"))
        # Without its log, the remaining files would not be recognized as those of a dropped table.
        self.db.run("INSERT INTO managed VALUES (2, 2)")
        self.db.run("DROP TABLE managed")
        rule = self.s3.inject(r"POST .*delete|DELETE .*lakefdw-", "status", status=403, times=None)
        harness.wait_for(lambda: self.db.run(f"SELECT lake.process_deletions('{self.name}')") and rule.hits)
        self.clear()
        self.assertEqual(cleaned("SELECT"), [])


class Commits(faults.Rejections, faults.DroppedTables, faults.FaultTest):
    COMMIT = COMMIT

    def create_table(self, session=None, **options):
        root = f"{harness.server_options(self.catalog, 'tests')['warehouse']}/{self.name}"
        (session or self.db).run(f"""CREATE FOREIGN TABLE t (id int, v int) SERVER {self.name}
            OPTIONS (format 'delta', location '{root}/t', create_if_missing 'true')""")

    def test_table_recreated_during_commit(self):
        def recreate(handler):
            for key in self.objects():
                s3_client.request("DELETE", key)
            self.create_table(other)
            other.run("INSERT INTO t VALUES (2, 2)")
            handler.respond(*handler.forward())

        # Use another database, because this one locks the table for the commit.
        self.db.run(f"CREATE DATABASE {self.name}")
        other = harness.Session(dbname=self.name)
        self.addCleanup(other.close)
        other.run(harness.server_sql(self.name, harness.server_options("hosted", "tests")))
        self.s3.inject(COMMIT, recreate)
        self.assertFails("INSERT INTO t VALUES (1, 1)", "08007", "dropped")
        self.assertEqual(other.run("TABLE t"), [(2, 2)])


if __name__ == "__main__":
    harness.main()
