"""Statements on a table with heap and lake partitions, while the lake is down.

Servers: s3
"""

import re

import harness

HOT = "(SELECT 150)"
COLD = "(SELECT 1)"
PARALLEL = """SET parallel_setup_cost = 0; SET parallel_tuple_cost = 0;
    SET min_parallel_table_scan_size = 0; SET lakefdw.enable_vectorized = off"""


class Outage(harness.LakeTest):
    """The file catalog cannot even find a table's version without the store."""

    catalog = "file"

    def setUp(self):
        super().setUp()
        self.db.run(f"""ALTER SERVER {self.name} OPTIONS (max_attempts '1');
            CREATE TABLE events (day int, v int) PARTITION BY RANGE (day);
            CREATE TABLE hot PARTITION OF events FOR VALUES FROM (100) TO (MAXVALUE);
            CREATE FOREIGN TABLE cold PARTITION OF events FOR VALUES FROM (0) TO (100)
              SERVER {self.name} OPTIONS (namespace '{self.name}', "table" 'cold', create_if_missing 'true');
            CREATE FUNCTION today() RETURNS int LANGUAGE plpgsql STABLE PARALLEL SAFE AS 'BEGIN RETURN 150; END';
            CREATE TABLE days AS SELECT 150 AS day;
            ANALYZE days;
            INSERT INTO events VALUES (1, 1), (2, 2), (150, 3)""")
        self.db.run("INSERT INTO events VALUES (3, 4)")

    def connect(self):
        """The disk cache would hide the first minute of an outage."""
        session = super().connect()
        session.run("SET lakefdw.enable_cache = off")
        return session

    def break_lake(self):
        self.s3.inject(".", "reset", times=None)

    def postpone_scans(self):
        """Return a session that has seen an outage, which has ended since."""
        session = self.connect()
        self.break_lake()
        self.assertEqual(session.value(f"SELECT v FROM events WHERE day = {HOT}"), 3)
        self.s3.clear()
        return session

    def test_heap_rows(self):
        self.db.run("SELECT * FROM events")
        self.break_lake()
        statements = [
            "SELECT v FROM events WHERE day = {}",
            "SELECT v FROM events WHERE day = {} FOR UPDATE",
            "SELECT max(v) FROM events WHERE day >= {} GROUP BY day",
            "UPDATE events SET v = 3 WHERE day = {} RETURNING v",
            "WITH d AS (DELETE FROM events WHERE day = {} AND v = 0) SELECT 3",
            "SELECT coalesce((SELECT v FROM hot WHERE day = {}), (SELECT max(v) FROM cold))"]
        # This session has cached the metadata, and each new one has not.
        for statement in statements:
            for session in self.db, self.connect():
                for settings in "", "SET lakefdw.write_lock = 'table'", PARALLEL:
                    with self.subTest(statement=statement, settings=settings):
                        session.run(f"BEGIN; SET plan_cache_mode = force_generic_plan; {settings}")
                        session.run("PREPARE p(int) AS " + statement.format("$1"))
                        for sql in "EXECUTE p(150)", statement.format("today()"), statement.format(HOT):
                            self.assertEqual(session.value(sql), 3)
                            session.run("EXPLAIN ANALYZE " + sql)
                    session.run("ROLLBACK; DEALLOCATE ALL")

    def test_nested_loop(self):
        self.db.run("INSERT INTO hot SELECT 150 + g FROM generate_series(1, 50000) g; CREATE INDEX ON hot (day); ANALYZE hot")
        self.break_lake()
        self.assertEqual(self.connect().value("SELECT v FROM days JOIN events USING (day)"), 3)

    def test_cached_plans(self):
        self.db.run(f"""{PARALLEL}; PREPARE p AS SELECT sum(v) FROM events WHERE day = {HOT}""")
        self.assertIn("Parallel Foreign Scan", str(self.db.run("EXPLAIN EXECUTE p")))
        self.break_lake()
        self.assertEqual(self.db.value("EXECUTE p"), 3)

    def test_function_in_parallel_query(self):
        self.db.run("""CREATE FUNCTION total(d int) RETURNS bigint LANGUAGE plpgsql STABLE PARALLEL RESTRICTED
            AS 'BEGIN RETURN (SELECT sum(v) FROM events WHERE day = (SELECT d)); END'""")
        session = self.connect()
        session.run("""SELECT set_config(name, 'on', false) FROM pg_settings
            WHERE name IN ('force_parallel_mode', 'debug_parallel_query')""")
        self.assertEqual(session.value("SELECT total(3)"), 4)
        self.break_lake()
        self.assertEqual(session.value("SELECT total(150)"), 3)

    def test_lake_rows(self):
        self.break_lake()
        session = self.connect()
        for sql in ("SELECT * FROM events", "SELECT count(*) FROM events", f"DELETE FROM events WHERE day = {COLD}",
                    "UPDATE events SET v = 0", "SELECT (SELECT count(*) FROM cold)"):
            self.assertFails(sql, "08006", session=session)

    def test_pruning_only_by_the_planner(self):
        """A statement fails exactly if it would run the scan of a heap table in the lake table's place."""
        self.db.run(f"""CREATE TABLE tree (day int, v int);
            INSERT INTO tree VALUES (150, 3);
            CREATE FOREIGN TABLE leaf (CHECK (day < 100)) INHERITS (tree)
              SERVER {self.name} OPTIONS (namespace '{self.name}', "table" 'cold');
            CREATE TABLE heap_tree (day int, v int);
            CREATE TABLE heap_leaf (CHECK (day < 100)) INHERITS (heap_tree);
            INSERT INTO heap_tree VALUES (150, 3);
            CREATE TABLE heap_events (LIKE events) PARTITION BY RANGE (day);
            CREATE TABLE heap_hot PARTITION OF heap_events FOR VALUES FROM (100) TO (MAXVALUE);
            CREATE TABLE heap_cold PARTITION OF heap_events FOR VALUES FROM (0) TO (100);
            INSERT INTO heap_events SELECT g, 1 FROM generate_series(1, 200) g""")
        self.break_lake()
        session = self.connect()
        # The heap table must get the same plan, and it would not get a vectorized one.
        session.run("SET enable_partitionwise_aggregate = on; SET lakefdw.enable_vectorized = off")
        for sql, is_scanned in (("SELECT v FROM {}tree WHERE day = 150", False),
                                ("SELECT v FROM {}tree WHERE day = today() LIMIT 1", False),
                                ("SELECT v FROM {}tree WHERE day = today()", True),
                                ("SELECT sum(v) FROM {}events WHERE day >= 150 GROUP BY day", False),
                                ("SELECT sum(v) FROM {}events WHERE day >= today() GROUP BY day", True)):
            with self.subTest(sql=sql):
                plan = str(session.run("EXPLAIN (ANALYZE, COSTS off) " + sql.format("heap_")))
                self.assertEqual(bool(re.search(r"on heap_(leaf|cold)[^(]*\(actual", plan)), is_scanned, plan)
                if is_scanned:
                    self.assertFails(sql.format(""), "08006", session=session)
                else:
                    self.assertEqual(session.value(sql.format("")), 3)

    def test_unresponsive_server(self):
        session = self.connect()
        session.run(f"ALTER SERVER {self.name} OPTIONS (stall_timeout '1h')")
        rule = self.s3.inject(".", "hang", times=None)
        self.assertEqual(session.value("SELECT v FROM events WHERE day = today()"), 3)
        self.assertEqual(rule.hits, 0)
        self.assertEqual(session.value(f"SELECT v FROM events WHERE day = {HOT}"), 3)
        requests = rule.hits
        self.assertEqual(session.value(f"SELECT v FROM events WHERE day = {HOT}"), 3)
        self.assertEqual(rule.hits, requests)

    def test_stored_estimates(self):
        self.db.run("ANALYZE cold")
        session = self.postpone_scans()
        session.run("SET plan_cache_mode = force_generic_plan")
        session.run("PREPARE p AS SELECT v FROM events WHERE day IN (1, 150) AND v % 2 = 1 ORDER BY v")
        self.assertRegex(str(session.run("EXPLAIN SELECT * FROM events")), r"Foreign Scan on cold[^,]* rows=3 ")
        self.assertRegex(str(session.run("EXPLAIN EXECUTE p")), r"Pushed Filter: [^']*day.*Local Filter: [^']*v % 2")
        self.assertEqual(session.run("EXECUTE p"), [(1,), (3,)])

    def test_postponed_changes(self):
        session = self.postpone_scans()
        session.run("""CREATE FUNCTION bump() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.v = NEW.v + 1; RETURN NEW; END';
            CREATE TRIGGER bump BEFORE UPDATE ON cold FOR EACH ROW EXECUTE FUNCTION bump()""")
        session.run("UPDATE events SET v = v * 10 FROM (VALUES (1), (1)) x (d) WHERE day = d")
        session.run(f"DELETE FROM events WHERE day = 1 + {COLD}")
        self.assertEqual(self.db.run("SELECT * FROM events ORDER BY day"), [(1, 11), (3, 4), (150, 3)])

    def test_postponed_lock(self):
        session = self.postpone_scans()
        session.run(f"BEGIN; SELECT FROM events WHERE day = {COLD} FOR UPDATE")
        self.db.run("DELETE FROM cold WHERE day = 1")
        self.assertFails("COMMIT", "40001", session=session)

    def test_history_changes_before_postponed_scan(self):
        first = self.db.value("SELECT snapshot_id FROM lake.snapshots('cold') WHERE parent_id IS NULL")
        session = self.postpone_scans()
        self.assertFails(f"""DELETE FROM events
            WHERE day = (SELECT 3 FROM lake.rollback_to_snapshot('cold', {first}))""", "55006", session=session)


class HostedOutage(Outage):
    """The version is known, and cached metadata needs no request."""

    catalog = "hosted"


if __name__ == "__main__":
    harness.main()
