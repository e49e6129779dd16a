"""The worker deletes the files of a remote table in batches.

Servers: s3
"""

import harness


def setUpModule():
    harness.use_private_cluster("shared_preload_libraries = lakefdw", "lakefdw.deletion_delay = 3d",
                                "lakefdw.auto_maintenance = off", "lakefdw.maintenance_naptime = 100")


class Batches(harness.LakeTest):
    def queued(self):
        return self.db.run("SELECT DISTINCT table_name FROM lake.deletion_queue")

    def test_slack(self):
        for table in "due", "overdue":
            self.create_table(table)
            self.db.run(f"INSERT INTO {table} VALUES (1)")
            self.db.run(f"TRUNCATE {table}")
            self.db.run(f"SELECT lake.expire_snapshots('{table}', now(), 1)")
        self.db.run("""UPDATE lake.deletion_queue SET queued_at = now() - interval '1 hour' *
            CASE WHEN table_name = 'overdue' AND kind = 'data' THEN 80 ELSE 73 END""")
        self.db.run("ALTER DATABASE postgres SET lakefdw.auto_maintenance = on")
        harness.wait_for(lambda: ("overdue",) not in self.queued())
        self.assertEqual(self.queued(), [("due",)])
        self.db.run("SELECT lake.process_deletions()")
        self.assertEqual(self.queued(), [])


if __name__ == "__main__":
    harness.main()
