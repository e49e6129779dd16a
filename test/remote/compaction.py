"""Compaction on S3 with each catalog, under store errors and concurrent writes.

Servers: s3 rest
"""

import faults
import harness

COMPACT = """SELECT added_data_files_count
             FROM lake.rewrite_data_files('t', options => '{"rewrite-all": true}')"""


class Hosted(faults.FaultTest):
    def setUp(self):
        super().setUp()
        for first in 10, 20:
            self.write(self.db, f"INSERT INTO %s SELECT g, g FROM generate_series({first}, {first + 9}) g")
        self.write(self.db, "DELETE FROM %s WHERE id = 11")

    @staticmethod
    def write(session, sql):
        session.run(f"{sql % 't'}; {sql % 'model'}")

    def test_concurrent_writes(self):
        self.db.run("BEGIN")
        self.assertEqual(self.db.value(COMPACT), 1)
        self.write(self.connect(), "UPDATE %s SET v = -1 WHERE id IN (12, 25)")
        self.db.run("COMMIT")
        self.assertMatchesModel()
        self.assertEqual(self.db.run("SELECT content, record_count FROM lake.files('t') ORDER BY 1, 2"),
                         [(0, 2), (0, 20), (1, 2)])

    def test_updates_follow_rows(self):
        other = self.connect()
        self.db.run("BEGIN")
        self.write(self.db, "UPDATE %s SET v = -1 WHERE id = 12")
        other.run(COMPACT)
        self.write(self.db, "DELETE FROM %s WHERE id = 25")
        other.run(COMPACT)
        self.db.run("COMMIT")
        self.assertMatchesModel()

        self.db.run("BEGIN; DELETE FROM t WHERE id = 13")
        other.run(COMPACT)
        self.write(other, "UPDATE %s SET v = v WHERE id = 13")
        self.assertEqual(self.db.start("COMMIT").result().pgcode, "40001")
        self.assertMatchesModel()

    def test_retry_follows_rows(self):
        other = self.connect()

        def compact_first(handler):
            other.run(COMPACT)
            handler.respond(*handler.forward())

        # The manifest list is written after the attempt has chosen its base.
        rule = self.s3.inject(r"PUT .*/snap-.*\.avro", compact_first)
        self.write(self.db, "UPDATE %s SET v = -1 WHERE id = 12")
        self.assertEqual(rule.hits, 1)
        self.assertMatchesModel()

    def test_maintain(self):
        for key in 30, 31, 32:
            self.write(self.db, f"INSERT INTO %s VALUES ({key}, 0)")
        self.db.run("""SELECT lake.set_properties('t', '{"history.expire.max-snapshot-age-ms": "0"}')""")
        self.alter_server("max_attempts '1'")
        for rule in self.each_request(self.s3, r"PUT .*\.parquet", fault="status", status=500, times=None):
            error = self.db.start("CALL lake.maintain('t')").result()
            if rule.hits:
                self.assertEqual(error.pgcode, "58030")
        self.assertMatchesModel()
        self.assertEqual(self.db.run("""SELECT data_files, delete_files, snapshots, recommended_actions
                                        FROM lake.table_health('t')"""), [(1, 0, 1, [])])
        self.assertEqual(self.db.run("""SELECT action FROM lake.maintenance_log
                                        WHERE rel = 't'::regclass AND status <> 'done'"""),
                         [("rewrite_data_files",)])

    def test_store_errors(self):
        self.alter_server("max_attempts '1'")
        for pattern in r"GET .*\.parquet", r"PUT .*\.(parquet|avro)":
            before = set(self.objects())
            for rule in self.each_request(self.s3, pattern, fault="status", status=500, times=None):
                error = self.db.start(COMPACT).result()
                if rule.hits:
                    self.assertEqual(error.pgcode, "58030")
                    self.assertEqual(set(self.objects()), before)
            self.assertMatchesModel()


class File(Hosted):
    catalog = "file"


class Rest(Hosted):
    catalog = "rest"


if __name__ == "__main__":
    harness.main()
