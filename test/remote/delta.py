"""Delta tables on S3.

Servers: s3
"""

import time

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


class Commits(faults.Rejections, faults.DroppedTables, faults.FaultTest):
    COMMIT = COMMIT

    def create_table(self, **options):
        root = f"{harness.server_options(self.catalog, 'tests')['warehouse']}/{self.name}"
        self.db.run(f"""CREATE FOREIGN TABLE t (id int, v int) SERVER {self.name}
            OPTIONS (format 'delta', location '{root}/t', create_if_missing 'true')""")

    def test_table_recreated_during_commit(self):
        """The new table has reached the same version, so only the time of its log differs."""
        log = [key for key in self.objects() if "_delta_log" in key]

        def recreate(handler):
            time.sleep(1)  # for a different Last-Modified header
            for key in log:
                s3_client.request("PUT", key, s3_client.request("GET", key))
            handler.respond(*handler.forward())

        self.s3.inject(COMMIT, recreate)
        self.assertFails("INSERT INTO t VALUES (1, 1)", "08007", "dropped")
        self.assertEqual([key for key in self.objects() if "_delta_log" in key], log)


if __name__ == "__main__":
    harness.main()
