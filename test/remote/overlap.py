"""Statements send their reads together, instead of waiting for each in turn.

Servers: s3 rest
"""

import re
import threading
import time

import harness

JOIN = "SELECT sum(t0.v + t1.v) + (SELECT sum(v) FROM t2) FROM t0 JOIN t1 USING (id)"


class OverlapTest(harness.LakeTest):

    def setUp(self):
        super().setUp()
        self.db.run("SET lakefdw.enable_cache = off")

    def run_together(self, sql, *groups, proxy=None, cache="off", latency=0):
        """Run sql in a new session.  A group is (pattern, requests that must overlap, skipped before)."""
        def hold(handler, barrier):
            barrier.wait()
            time.sleep(latency)  # Tables wait for each other in proportion to this.
            handler.respond(*handler.forward())

        proxy, rules, session = proxy or self.s3, [], self.connect()
        proxy.clear()
        for pattern, count, skip in groups:
            barrier = threading.Barrier(count)
            self.addCleanup(barrier.abort)
            rules.append(proxy.inject("GET .*" + pattern, hold, times=count, skip=skip, barrier=barrier))
        session.run(f"LOAD 'lakefdw'; SET lakefdw.enable_cache = {cache}; SET statement_timeout = '25s'")
        rows = session.run(sql)
        self.assertEqual([rule.hits for rule in rules], [group[1] for group in groups], sql)
        return rows

    def create_three(self):
        for i in range(3):
            self.create_table(f"t{i}")
            self.db.run(f"INSERT INTO t{i} VALUES (1, {i + 1})")


class Hosted(OverlapTest):

    def head(self):
        return self.db.value("SELECT snapshot_id FROM lake.refs('t')")

    def test_files(self):
        self.create_table(partition_by="v", properties='{"write.delete.mode": "merge-on-read"}')
        self.db.run("INSERT INTO t SELECT i, i % 16 FROM generate_series(0, 47) i")
        self.db.run("DELETE FROM t WHERE id % 3 = 0")
        for sql in ("ANALYZE t", "SELECT * FROM lake.changes(NULL::t)",
                    f"SELECT lake.revert_snapshot('t', {self.head()})",
                    """SELECT lake.rewrite_data_files('t', options => '{"rewrite-all": true}')"""):
            self.run_together(sql, ("parquet", 16, 0))
        self.assertEqual(self.db.run("SELECT count(*), sum(id) FROM t"), [(48, 1128)])

    def test_commits(self):
        self.create_table()
        for i in range(13):
            self.db.run(f"INSERT INTO t VALUES ({i}, 1)")
        rows = self.run_together('SELECT sum(("row").id) FROM lake.changes(NULL::t)',
                                 ("/snap-", 10, 2), (r"-m\d+\.avro", 10, 2), ("parquet", 12, 1))
        self.assertEqual(rows, [(78,)])

    def test_commits_with_deletes(self):
        """The search for deleted rows runs ahead of the first batch of commits."""
        self.create_table(properties='{"write.delete.mode": "merge-on-read"}')
        self.db.run("INSERT INTO t SELECT i, 1 FROM generate_series(1, 100) i")
        for i in range(1, 86):
            self.db.run(f"DELETE FROM t WHERE id = {i}")
        rows = self.run_together("SELECT count(*) FROM lake.changes(NULL::t)", ("/snap-", 10, 70))
        self.assertEqual(rows, [(185,)])

    def test_large_row_group(self):
        self.create_table(columns="id int, v text",
                          properties='{"write.parquet.compression-codec": "uncompressed"}')
        self.db.run("INSERT INTO t SELECT i, repeat(md5(i::text), 4) FROM generate_series(1, 300000) i")
        self.assertEqual(self.run_together("SELECT length(v) FROM t LIMIT 1"), [(128,)])
        self.assertLess(sum(entry.size for entry in self.s3.log), 4 << 20)
        for rest, count in ("", 300000), ("LIMIT 299999", 299999), ("WHERE id > 50000", 250000):
            self.assertEqual(self.run_together(f"""SELECT count(*) FILTER (WHERE v = repeat(md5(id::text), 4))
                                                   FROM (SELECT * FROM t {rest}) s"""), [(count,)])
            self.assertLess(len(self.s3.log), 25, rest)
            self.assertLess(sum(entry.size for entry in self.s3.log), 43 << 20)

    def test_copy(self):
        self.db.run("LOAD 'lakefdw'; CREATE TABLE copied (id int)")
        warehouse = harness.server_options(self.catalog, self.prefix)["warehouse"]
        for format in "csv", "json":
            url, options = f"{warehouse}/{self.name}/{format}", f"(SERVER '{self.name}', FORMAT '{format}')"
            for i in range(40):
                self.db.run(f"COPY (SELECT {i} AS id) TO '{url}/{i}.{format}' {options}")
            self.run_together(f"COPY copied FROM '{url}' {options}", (rf"\d\.{format}", 32, 0))
            self.assertEqual(sum(f".{format}" in entry.request for entry in self.s3.log), 40)
        self.assertEqual(self.db.run("SELECT count(*), sum(id) FROM copied"), [(80, 1560)])

    def test_tables(self):
        self.create_three()
        levels = [(name, 3, 0) for name in (r"metadata\.json", "/snap-", r"-m\d+\.avro", "parquet")]
        self.assertEqual(self.run_together(JOIN, *levels, cache="on", latency=0.3), [(6,)])

    def test_analyze(self):
        self.create_three()
        levels = [(name, 3, 0) for name in (r"metadata\.json", "/snap-", r"-m\d+\.avro")]
        self.run_together("ANALYZE t0, t1, t2", *levels)
        self.assertEqual(sum(".parquet" not in entry.request for entry in self.s3.log), 9)

    def test_table_list(self):
        for i in range(8):
            self.create_table(f"t{i}")
        query = f"SELECT count(*) FROM lake.table_list WHERE error IS NULL AND server = '{self.name}'"
        self.assertEqual(self.run_together(query, (r"metadata\.json", 6, 2), latency=0.3), [(8,)])
        self.assertEqual(len(self.s3.log), 8)
        self.assertEqual(self.run_together(query + " AND table_name = 't3'"), [(1,)])
        self.assertEqual(len(self.s3.log), 1)

    def test_schema(self):
        self.create_three()
        moment = self.db.value("SELECT clock_timestamp()::text FROM pg_sleep(0.002)")
        self.db.run("SELECT pg_sleep(0.002); DELETE FROM t0; DELETE FROM t1; DELETE FROM t2")
        self.run_together(f"SELECT lake.rollback_schema('{self.name}', as_of => '{moment}')",
                          (r"metadata\.json", 3, 0), ("/snap-", 6, 0), latency=0.3)
        self.assertEqual(self.db.value(JOIN), 6)

    def test_outage_of_unread_table(self):
        self.create_three()
        session = self.connect()
        session.run("LOAD 'lakefdw'; SET lakefdw.enable_cache = off; SET statement_timeout = '25s'")
        rule = self.s3.inject("GET .*/t1-", "hang", times=None)
        # Each query would otherwise wait for a quarter of the timeout.
        session.run("SET statement_timeout = '8s'")
        session.run("DO $$BEGIN " + "PERFORM coalesce(1, (SELECT v FROM t1)) FROM t0;" * 5 + "END$$")
        self.assertGreater(rule.hits, 0)
        self.s3.clear()
        self.s3.inject("GET .*/t1-", "reset", times=None)
        self.assertEqual(self.connect().value("WITH x AS (TABLE t1) SELECT v FROM t0"), 1)

    def test_outage_of_unexecuted_scan(self):
        self.create_three()
        session = self.connect()
        session.run("LOAD 'lakefdw'; SET statement_timeout = '8s'")
        rule = self.s3.inject("GET .*/t[12]-.*parquet", "hang", times=None)
        query = "PERFORM coalesce(v, (SELECT v FROM t1), (SELECT v FROM t2)) FROM t0;"
        session.run(f"DO $$BEGIN {query * 5} END$$")
        self.assertGreater(rule.hits, 0)

    def test_pruned_files_are_not_fetched(self):
        self.create_three()
        self.run_together("""TABLE t0 UNION ALL SELECT * FROM t1 WHERE id = 9
                             UNION ALL SELECT * FROM t2 WHERE false""", cache="on")
        self.assertEqual([e.request for e in self.s3.log if re.search("/t[12]-.*parquet", e.request)], [])

    def test_forbidden_tables_are_not_fetched(self):
        self.create_three()
        self.db.run(f"""CREATE ROLE {self.name}; GRANT USAGE ON SCHEMA {self.name} TO PUBLIC;
            GRANT SELECT ON t0 TO PUBLIC; CREATE VIEW hidden AS TABLE t1;
            CREATE FUNCTION f() RETURNS int IMMUTABLE SECURITY DEFINER LANGUAGE sql AS 'SELECT v FROM t0'""")
        for sql in "(TABLE hidden) TABLE t0", "(TABLE t1) SELECT f() FROM t0":
            self.run_together(f"SET ROLE {self.name}; WITH x AS {sql}")
            self.assertNotIn("/t1-", str(self.s3.log))


class Rest(OverlapTest):
    catalog = "rest"

    def test_tables(self):
        self.create_three()
        loads = (r"/tables/t\d", 3, 0)  # by the planner, and again by the executor
        self.assertEqual(self.run_together(JOIN, loads, proxy=self.rest), [(6,)])
        self.assertLessEqual(sum(bool(re.search(loads[0], entry.request)) for entry in self.rest.log), 6)


if __name__ == "__main__":
    harness.main()
