"""Prefetching and the disk cache, as seen through SQL.

Servers: s3
"""

import os
import re
import shutil
import subprocess
import tarfile
import threading

import harness

ROWS = 16000
FILES = 8
TOTALS = "SELECT count(*), sum(id), max(v) FROM %s WHERE id > 10"
PARALLEL = """SET parallel_setup_cost = 0; SET parallel_tuple_cost = 0;
              SET min_parallel_table_scan_size = '32kB'; SET max_parallel_workers_per_gather = 2"""

# Concurrent writers to the disk cache can overwrite each other's blocks.
setUpModule = harness.use_private_cluster


class Prefetch(harness.LakeTest):

    def setUp(self):
        """Keep uploads out of the disk cache, so that other sessions must fetch them."""
        super().setUp()
        self.db.run("SET lakefdw.enable_cache = off")

    def load(self, version=2):
        """Fill a lake table t and a heap table h.  The keys contain percent signs."""
        self.create_table(columns="id int, part text, v text", partition_by="part",
                          format_version=version, properties="""{
                              "write.delete.mode": "merge-on-read",
                              "write.parquet.compression-codec": "uncompressed",
                              "write.parquet.row-group-size-bytes": "100000"}""")
        self.db.run(f"""CREATE TABLE h AS
                        SELECT i AS id, 'a/' || i / {ROWS // FILES} AS part,
                               repeat(md5(i::text), 5) AS v FROM generate_series(0, {ROWS - 1}) i;
                        INSERT INTO t TABLE h""")

    def check(self, sql, session=None):
        """Compare t with h, and return the requests for Parquet files."""
        self.s3.clear()
        self.assertEqual((session or self.db).run(sql % "t"), self.db.run(sql % "h"))
        return [entry.request for entry in self.s3.log if ".parquet" in entry.request]

    def reads(self, pattern):
        return [entry.request for entry in self.s3.log if re.search("GET .*" + pattern, entry.request)]

    def require_overlap(self, pattern, count, skip=0):
        """Hold matching requests until "count" of them are in progress."""
        barrier = threading.Barrier(count)

        def hold(handler):
            barrier.wait()
            handler.respond(*handler.forward())

        self.addCleanup(barrier.abort)
        return self.s3.inject(pattern, hold, times=count, skip=skip)

    def test_request_counts(self):
        self.load()
        self.assertEqual(self.check("SELECT count(*) FROM %s"), [])
        self.assertEqual(len(set(self.check("SELECT length(v) FROM %s LIMIT 1"))), 1)
        self.check("SELECT * FROM %s WHERE id = 3000")
        self.check("SELECT * FROM %s WHERE id = 9000")
        self.assertLessEqual(len(self.s3.log), 3)  # including one access check
        self.s3.clear()
        self.require_overlap("PUT", 4)
        self.connect().run("INSERT INTO t VALUES (1)")
        self.assertEqual([entry.request[:3] for entry in self.s3.log], ["GET"] * 2 + ["PUT"] * 4)

    def test_threshold_saves_requests(self):
        self.load()
        for sql, files in (("SELECT * FROM %s ORDER BY id DESC LIMIT 3", 1),
                           ("SELECT * FROM %s ORDER BY id LIMIT 3 OFFSET 1000", 1),
                           ("SELECT min(id), max(id), count(*) FROM %s", 2),
                           ('SELECT * FROM %s ORDER BY v COLLATE "C" DESC LIMIT 50', FILES)):
            session = self.connect()  # without cached footers
            session.run("SET lakefdw.enable_cache = off")
            self.assertEqual(len(set(self.check(sql, session))), files)

    def test_metadata_deletion_overlaps_uploads(self):
        self.create_table()
        session = self.connect()
        session.run("SET lakefdw.deletion_delay = '1h'; SET lakefdw.metadata_deletion_delay = '1h'")
        for i in range(27):
            session.run(f"INSERT INTO t VALUES ({i}, 1)")
        harness.wait_for(lambda: not self.db.run(
            "SELECT 1 FROM pg_stat_activity WHERE pid <> pg_backend_pid() "
            "AND (backend_xmin IS NOT NULL OR backend_xid IS NOT NULL)"))
        self.s3.clear()
        self.require_overlap("PUT|POST", 5)
        self.connect().run("SET lakefdw.commit_timeout = '25s'; INSERT INTO t VALUES (1, 1)")
        self.assertEqual(sorted(entry.request.split()[0] for entry in self.s3.log),
                         ["POST"] + ["PUT"] * 4)

    def test_requests_overlap(self):
        self.create_table()
        for i in range(6):
            self.db.run(f"INSERT INTO t VALUES ({i}, 1)")
        rules = [self.require_overlap(r"GET .*-m\d+\.avro", 6),
                 self.require_overlap(r"GET .*parquet", 6)]
        session = self.connect()
        session.run("SET statement_timeout = '25s'")  # less than the stall timeout
        self.assertEqual(session.value("SELECT sum(id) FROM t"), 15)
        self.assertEqual([rule.hits for rule in rules], [6, 6])

    def create_partitions(self):
        self.db.run("CREATE TABLE p (id int, v int) PARTITION BY LIST (id)")
        for i in range(6):
            self.create_table(f"p{i}")
            self.db.run(f"ALTER TABLE p ATTACH PARTITION p{i} FOR VALUES IN ({i})")
        self.db.run("INSERT INTO p SELECT i, 10 * i FROM generate_series(0, 5) i")
        self.s3.clear()

    def test_pruned_partitions_are_not_opened(self):
        self.create_partitions()
        session = self.connect()
        session.run("SET my.id = 2; PREPARE q AS SELECT v FROM p WHERE id = current_setting('my.id')::int")
        self.assertEqual(session.run("EXECUTE q"), [(20,)])
        self.assertEqual(self.reads(r"/p[^2]-"), [])
        self.assertNotEqual(self.reads(r"/p2-"), [])
        self.assertEqual(session.run("SET my.id = 4; EXECUTE q"), [(40,)])

    def test_partitions_are_opened_together(self):
        self.create_partitions()
        rules = [self.require_overlap("GET .*" + name, 5, skip=1)
                 for name in (r"metadata\.json", "/snap-", r"-m\d+\.avro")]
        self.assertEqual(self.connect().value("SELECT sum(v) FROM p"), 150)
        self.assertEqual([rule.hits for rule in rules], [5] * 3)
        self.assertEqual(len(self.reads("/metadata/")), 6 * 3)

    def test_import_overlaps(self):
        self.create_partitions()
        self.db.run("DROP TABLE p")
        self.s3.clear()
        # A request that fails ahead of time is repeated.
        self.s3.inject("GET .*/p3-", "status", status=503)
        rule = self.require_overlap(r"GET .*/p[^3]-.*metadata\.json", 5)
        self.connect().run(f"IMPORT FOREIGN SCHEMA {self.name} FROM SERVER {self.name} INTO {self.name}")
        self.assertEqual((rule.hits, len(self.reads(r"metadata\.json"))), (5, 6 + 1))
        self.assertEqual(self.db.run("TABLE p3 UNION ALL TABLE p5"), [(3, 30), (5, 50)])

    def test_delta_count_opens_no_data_file(self):
        root = f"{harness.server_options(self.catalog, 'tests')['warehouse']}/{self.name}"
        self.db.run(f"""CREATE FOREIGN TABLE t (id int, v int) SERVER {self.name}
            OPTIONS (format 'delta', location '{root}/d', create_if_missing 'true', partition_by 'id')""")
        self.db.run("CREATE TABLE h AS SELECT generate_series(1, 6) AS id, 1 AS v; INSERT INTO t TABLE h")
        self.db.run("SET lakefdw.enable_cache = off")
        self.assertEqual(self.check("SELECT count(*) FROM %s"), [])

    def test_cleanup_requests_overlap(self):
        self.create_table()
        for i in range(6):
            self.db.run(f"INSERT INTO t VALUES ({i}, 1)")
        self.db.run("TRUNCATE t")
        # Expiration first reads the list of the snapshot that remains.
        for call, skip in ("remove_orphan_files('t')", 0), ("expire_snapshots('t', now(), 1)", 1):
            self.s3.clear()
            rules = [self.require_overlap(r"GET .*snap-.*avro", 6, skip),
                     self.require_overlap(r"GET .*-m\d+\.avro", 4, 2 * skip)]
            self.connect().run(f"""SET lakefdw.enable_cache = off; SET statement_timeout = '25s';
                                   SELECT lake.{call}""")
            self.assertEqual([rule.hits for rule in rules], [6, 4])
            reads = [entry.request for entry in self.s3.log if ".avro" in entry.request]
            self.assertCountEqual(reads, set(reads))

    def test_rollback_probes_only_restored_files(self):
        self.create_table(partition_by="id")
        self.db.run("INSERT INTO t SELECT generate_series(1, 30), 1")
        for i in range(5):
            self.db.run(f"INSERT INTO t VALUES ({100 + i}, 1)")
        good = self.db.value("SELECT snapshot_id FROM lake.refs('t')")
        self.db.run("DELETE FROM t WHERE id <= 4")
        self.s3.clear()
        rule = self.require_overlap(r"GET .*parquet", 4)
        self.connect().run(f"""SET lakefdw.enable_cache = off; SET statement_timeout = '25s';
                               SELECT lake.rollback_to_snapshot('t', {good})""")
        self.assertEqual((rule.hits, len(self.reads(r"\.parquet")), len(self.reads(r"-m\d+\.avro"))), (4, 4, 3))
        self.assertEqual(self.db.value("SELECT count(*) FROM t"), 35)

    def test_changes_read_only_their_manifests(self):
        for version, mode in (2, "copy-on-write"), (2, "merge-on-read"), (3, "merge-on-read"):
            self.create_table(partition_by="v", format_version=version,
                              properties=f'{{"write.delete.mode": "{mode}", "write.update.mode": "{mode}"}}')
            for v in range(1, 6):
                self.db.run(f"INSERT INTO t SELECT generate_series(1, 3), {v}")
            self.db.run("INSERT INTO t VALUES (1, NULL), (5, NULL), (0, 6)")
            for sql, manifests in (("DELETE FROM t WHERE v = 1", 1),
                                   ("DELETE FROM t WHERE v = 2 AND id = 1", 1),
                                   ("UPDATE t SET id = 0 WHERE (v = 4 OR v IS NULL) AND id = 1", 2)):
                self.s3.clear()
                self.connect().run("SET lakefdw.enable_cache = off; " + sql)
                self.assertEqual(len(set(self.reads(r"-m\d+\.avro"))), manifests, sql)
            self.assertEqual(self.db.run("SELECT count(*), sum(id) FROM t"), [(14, 27)])
            self.db.run("INSERT INTO t VALUES (9, 5)")
            appended = self.db.value("SELECT snapshot_id FROM lake.refs('t')")
            self.s3.clear()
            self.connect().run(f"SET lakefdw.enable_cache = off; SELECT lake.revert_snapshot('t', {appended})")
            # Those with files of the partition, and any delete manifests of the append's snapshot
            self.assertLessEqual(len(set(self.reads(r"-m\d+\.avro"))), 2 if mode == "copy-on-write" else 4)
            self.assertEqual(self.db.run("SELECT count(*), sum(id) FROM t"), [(14, 27)])
            self.setUp()

    def test_deletes_rescans_and_workers(self):
        for version in (2, 3):
            self.load(version)
            self.db.run("DELETE FROM t WHERE id % 7 = 0 AND id > 3000;"
                        "DELETE FROM h WHERE id % 7 = 0 AND id > 3000")
            self.check("SELECT count(*) FROM %s")
            self.check(TOTALS)
            for condition in ("", "WHERE id > n / 4"):
                self.check(f"""SELECT (SELECT count(v) FROM (SELECT v FROM %s {condition} LIMIT n) s)
                               FROM unnest(ARRAY[5000, 1, 99999, 3000]) n""")
            session = self.connect()
            session.run(PARALLEL)
            self.assertIn("Parallel Foreign Scan", str(session.run("EXPLAIN " + TOTALS % "t")))
            self.check(TOTALS, session)
            self.setUp()

    def test_cursor_survives_failed_savepoint(self):
        self.load()
        self.db.run("BEGIN; INSERT INTO t VALUES (-1, '', ''); INSERT INTO h VALUES (-1, '', '');"
                    "DECLARE c CURSOR FOR SELECT id, v FROM t; SAVEPOINT s")
        rows = self.db.run("FETCH 5000 FROM c")
        self.assertFails("SELECT max(v), sum(1 / (id - 9000)) FROM t", "22012")
        rows += self.db.run("ROLLBACK TO s; FETCH ALL FROM c")
        self.assertTrue(sorted(rows) == self.db.run("SELECT id, v FROM h ORDER BY id"))

    def test_disk_cache(self):
        disk = shutil.disk_usage(self.db.value("SHOW data_directory"))
        if disk.free < min(disk.total / 9, 17 << 30):
            self.skipTest("the cache does not use a disk that is nearly full")
        self.load()
        self.assertNotEqual(self.check(TOTALS, self.connect()), [])
        self.assertEqual(self.check(TOTALS, self.connect()), [])
        self.assertGreater(len(self.check(TOTALS)), FILES)

        self.assertEqual(self.db.run("SELECT pg_ls_dir('pgsql_tmp_lakefdw')"),
                         [("pgsql_tmp.cache",)])
        program = os.path.join(self.db.value("SELECT setting FROM pg_config WHERE name = 'BINDIR'"),
                               "pg_basebackup")
        with subprocess.Popen([program, "-Ft", "-D-", "-Xnone", "-cfast", "--no-manifest"],
                              stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as backup:
            names = tarfile.open(fileobj=backup.stdout, mode="r|").getnames()
        self.assertIn("PG_VERSION", names)
        self.assertEqual([name for name in names if "pgsql_tmp" in name], [])

        self.db.run(f"ALTER USER MAPPING FOR PUBLIC SERVER {self.name} "
                    "OPTIONS (SET secret_access_key 'wrong'); RESET lakefdw.enable_cache")
        self.assertFails(TOTALS % "t", "28000")


if __name__ == "__main__":
    harness.main()
