"""Runs a table for a month, with the worker and the default retention, by moving the server's clock.

Servers: none
"""

import os
import pathlib
import struct
import subprocess
import tempfile
import unittest

import harness

DAYS = 30
STEPS_PER_DAY = 4
COMMITS_PER_STEP = 20
ROWS = 20000


class Month(unittest.TestCase):
    def setUp(self):
        directory = pathlib.Path(unittest.enterModuleContext(tempfile.TemporaryDirectory()))
        library = directory / "clock.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, "test/support/shifted_clock.c"], check=True)
        self.clock = self.enterContext(open(directory / "offset", "wb"))
        self.set_hour(0)
        for path in directory, *directory.iterdir():
            path.chmod(0o755)
        faked = {"LD_PRELOAD": str(library), "CLOCK_OFFSET_FILE": self.clock.name}
        os.environ.update(faked)
        harness.use_private_cluster("shared_preload_libraries = lakefdw", "lakefdw.deletion_delay = '3d'",
                                    "lakefdw.maintenance_naptime = '100ms'")
        for name in faked:
            del os.environ[name]
        self.warehouse = pathlib.Path(os.environ["LAKE_WORK"])
        self.admin = harness.Session()
        self.admin.run(f"""CREATE EXTENSION lakefdw;
            CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '{self.warehouse}');
            CREATE ROLE app LOGIN; GRANT USAGE ON FOREIGN SERVER lake TO app; GRANT ALL ON SCHEMA public TO app""")
        self.db = harness.Session(user="app")

        # This limit puts all but the last day of the history into segments.
        self.db.run(f"""CREATE TABLE twin (id int PRIMARY KEY, price int, units int);
            CREATE TABLE t (LIKE twin INCLUDING ALL) USING iceberg;
            SELECT lake.set_properties('t', '{{"lakefdw.snapshot-limit": "50"}}')""")
        self.both(f"INSERT INTO @ SELECT g, g, 0 FROM generate_series(1, {ROWS}) g")

    def set_hour(self, hour):
        os.pwrite(self.clock.fileno(), struct.pack("q", hour * 3600), 0)

    def both(self, sql):
        self.db.run(sql.replace("@", "t") + "; " + sql.replace("@", "twin"))

    def wait_for_worker(self):
        harness.wait_for(lambda: self.admin.value(
            "SELECT min(poll_at) > now() - interval '1 hour' FROM lake_private.maintenance_schedule"))

    def stored_bytes(self):
        sizes = subprocess.run(["du", "-sb", self.warehouse], capture_output=True, text=True)
        return int(sizes.stdout.split()[0])

    def work(self, day):
        for step in range(day * STEPS_PER_DAY, (day + 1) * STEPS_PER_DAY):
            for i in range(step * COMMITS_PER_STEP, (step + 1) * COMMITS_PER_STEP):
                self.both(f"UPDATE @ SET units = units + 1 WHERE id = {i * 7919 % ROWS + 1}")
            self.set_hour((step + 1) * 24 // STEPS_PER_DAY)
            self.wait_for_worker()

    def test_month(self):
        sizes = []
        for day in range(DAYS):
            if day % 7 == 1:
                self.db.run("UPDATE t SET price = 0 WHERE id % 10 = 0")
                mistake = self.db.value("SELECT max(committed_at) FROM lake.snapshots('t') WHERE operation <> 'replace'")
            if day % 7 == 4:
                self.assertEqual(self.db.value(f"""SELECT rows_added FROM lake.revert_snapshot('t',
                    (SELECT snapshot_id FROM lake.snapshots('t') WHERE committed_at = '{mistake}'))"""), ROWS // 10)
                self.assertEqual(self.db.run("(TABLE t EXCEPT ALL TABLE twin) UNION ALL (TABLE twin EXCEPT ALL TABLE t)"), [])
            self.work(day)
            sizes.append(self.stored_bytes())
        print("megabytes per day:", *(f"{size / 1e6:.1f}" for size in sizes))
        self.assertLess(max(sizes[-7:]), 1.15 * max(sizes[9:16]))
        self.assertEqual(self.db.run("""SELECT extract(day FROM now() - history_since)::int, snapshots < 200
                                        FROM lake.table_health('t')"""), [(5, True)])

        # A step that is running when the clock moves exceeds its time limit.
        self.assertEqual(self.admin.run("""SELECT message FROM lake.maintenance_log
                                           WHERE status = 'failed' AND message !~ 'time limit'"""), [])

        self.db.run("DROP TABLE t")
        self.set_hour((DAYS + 4) * 24)
        harness.wait_for(lambda: not any(files for _, _, files in os.walk(self.warehouse)))


if __name__ == "__main__":
    harness.main()
