"""Options, user mappings, privileges and I/O statistics of object stores.

Servers: s3
"""

from harness import LakeTest, main, option_list, s3_credentials, server_options

GOOD = option_list(s3_credentials())
BAD = option_list(s3_credentials() | {"secret_access_key": "wrong-test-secret"})
PARALLEL = """SET parallel_setup_cost = 0; SET parallel_tuple_cost = 0;
    SET min_parallel_table_scan_size = 0; SET parallel_leader_participation = off;"""


class AccessTest(LakeTest):
    def role(self, suffix, mapping=None):
        role = f"{self.name}_{suffix}"
        self.db.run(f"""CREATE ROLE {role}; GRANT ALL ON SCHEMA {self.name} TO {role};
            GRANT ALL ON ALL TABLES IN SCHEMA {self.name} TO {role}""")
        if mapping:
            self.db.run(f"CREATE USER MAPPING FOR {role} SERVER {self.name} OPTIONS ({mapping})")
        return role


class Mappings(AccessTest):
    def setUp(self):
        super().setUp()
        self.create_table()
        self.db.run("INSERT INTO t VALUES (1, 1)")
        self.db.run("""INSERT INTO t VALUES (2, 2);
            CREATE VIEW v AS SELECT * FROM t;
            CREATE VIEW invoker WITH (security_invoker) AS SELECT * FROM t;
            CREATE VIEW at_main AS SELECT * FROM lake.at(NULL::t, ref => 'main');
            CREATE VIEW changes AS SELECT * FROM lake.changes(NULL::t, NULL);
            CREATE FUNCTION total() RETURNS bigint SECURITY DEFINER LANGUAGE sql
                AS 'SELECT sum(v) FROM t'""")
        self.bad = self.role("bad", BAD)

    def force_workers(self):
        """Add enough data for two workers, and leave all reading to them."""
        for _ in range(2):
            self.db.run("INSERT INTO v SELECT 0, generate_series(-20000, 20000)")
        self.db.run(PARALLEL)
        self.assertIn("Parallel Foreign Scan", str(self.db.run("EXPLAIN SELECT sum(v) FROM v")))

    def test_views_and_functions_use_their_owner(self):
        self.db.run(f"SET ROLE {self.bad}")
        self.assertEqual(self.db.value("SELECT total()"), 3)
        for view in "v", "at_main", "changes":
            self.assertEqual(self.db.value(f"SELECT count(*) FROM {view}"), 2)
            self.db.run(f"EXPLAIN (ANALYZE, VERBOSE) TABLE {view}")
        self.db.run("""INSERT INTO v VALUES (3, 3); UPDATE v SET v = 5 WHERE id = 1;
            DELETE FROM v WHERE id = 2; SELECT FROM v FOR UPDATE""")
        self.force_workers()
        self.assertEqual(self.db.value("SELECT sum(v) FROM v"), 8)
        # All of these could now be answered from the metadata cache.
        for sql in ("SELECT count(*) FROM t", "EXPLAIN TABLE t", "TABLE invoker",
                    "SELECT lake.snapshots('t')"):
            self.assertFails(sql, "28000")

    def test_partition_behind_view(self):
        self.db.run(f"""CREATE TABLE p (id int, v int) PARTITION BY LIST (id);
            ALTER TABLE p ATTACH PARTITION t DEFAULT;
            CREATE VIEW pv AS TABLE p; GRANT ALL ON pv TO PUBLIC;
            SET lakefdw.write_lock = 'table'; SET ROLE {self.bad}""")
        self.db.run("INSERT INTO pv VALUES (3, 3); UPDATE pv SET v = 1")
        self.assertEqual(self.db.run("SELECT v FROM pv FOR UPDATE"), [(1,)] * 3)

    def test_cached_plan_follows_role_and_mapping(self):
        self.db.run("PREPARE q AS SELECT count(*) FROM t; EXECUTE q")
        self.assertFails(f"SET ROLE {self.bad}; EXECUTE q", "28000")
        self.db.run(f"""ALTER USER MAPPING FOR PUBLIC SERVER {self.name}
            OPTIONS (SET secret_access_key 'wrong')""")
        self.assertFails("EXECUTE q", "28000")
        self.db.run(f"DROP USER MAPPING FOR PUBLIC SERVER {self.name}")
        self.assertFails("EXECUTE q", "28000")

    def test_loop_follows_role_and_mapping(self):
        loop = "DO $$ BEGIN FOR i IN 1..{} LOOP PERFORM sum(v) FROM v; PERFORM sum(v) FROM t; END LOOP; {} END $$"
        self.db.run("SET lakefdw.enable_cache = off")
        self.s3.log.clear()
        self.db.run(loop.format(100, ""))
        self.assertLess(len(self.s3.log), 20)
        self.db.run(loop.format(3, f"SET LOCAL ROLE {self.bad}; PERFORM sum(v) FROM v;"))
        self.assertFails(loop.format(3, f"""SET LOCAL ROLE {self.bad};
            PERFORM sum(v) FROM v; PERFORM sum(v) FROM t;"""), "28000")
        self.assertFails(loop.format(3, f"""ALTER USER MAPPING FOR PUBLIC SERVER {self.name}
            OPTIONS (SET secret_access_key 'wrong'); PERFORM sum(v) FROM t;"""), "28000")

    def test_analyze_uses_table_owner(self):
        owner = self.role("owner", GOOD)
        self.db.run(f"""ALTER ROLE {owner} SUPERUSER; ALTER TABLE t OWNER TO {owner};
            DROP USER MAPPING FOR PUBLIC SERVER {self.name}; ANALYZE t""")
        self.assertFails("TABLE t", "28000")

    def test_pending_changes(self):
        other = self.role("other", GOOD + ", anonymous 'false'")
        insert = "INSERT INTO t VALUES (3, 3);"
        tag = "SELECT lake.create_tag('t', 'x');"
        self.assertFails(f"{insert} SET ROLE {self.bad}; {insert}", "28000")
        self.assertFails(f"{tag} SET ROLE {self.bad}; SELECT lake.refs('t')", "28000")
        self.assertFails(f"{insert} SET ROLE {other}; {insert}", "0A000", "credentials")
        self.assertEqual(self.db.value(f"{insert} {tag} SET LOCAL ROLE {other}; "
                                       "SELECT count(*) FROM t"), 3)
        # The commit uses the writer's credentials, not the current role's.
        self.db.run(f"{insert} SET ROLE {self.bad}")
        self.assertEqual(self.db.value("SELECT count(*) FROM v"), 4)

    def test_statistics_include_workers(self):
        self.db.run("SET lakefdw.enable_cache = off")
        self.force_workers()
        stats = f"SELECT requests, retries FROM lake.stat_io WHERE server = '{self.name}'"
        (requests, retries), = self.db.run(stats)
        seen = len(self.s3.log)
        self.s3.inject(r"GET .*\.parquet", "status", status=503)
        plan = self.db.value("EXPLAIN (ANALYZE, FORMAT JSON) TABLE t")[0]["Plan"]
        self.assertGreater(plan["Workers Launched"], 0)
        scan, = plan["Plans"]
        self.assertGreaterEqual(scan["Retries"], 1)  # A busy machine adds hedges.
        for label in "Requests", "Bytes Received", "Request Wait Time":
            self.assertGreater(scan[label], 0)
        (all_requests, all_retries), = self.db.run(stats)
        self.assertEqual(all_requests - requests - (all_retries - retries), len(self.s3.log) - seen - 1)
        self.assertEqual(self.db.run(f"SET ROLE {self.bad}; {stats}"), [])


class Privileges(AccessTest):
    catalog = "file"

    def test_invalid_options(self):
        for options in ("endpoint 'http://u:test-secret@h'", "endpoint 'file:///x'",
                        "region 'evil.example/'", "path_style 'maybe'", "max_attempts '0'",
                        "stall_timeout '1kB'", "ca_file 'ca.pem'", "uri 'http://h'",
                        "secret_access_key 'test-secret'",
                        "sse_type 'custom', sse_kms_key_id 'test-secret'"):
            self.assertFails(f"CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS ({options})",
                             "22023|HV00D")
        create = f"CREATE USER MAPPING FOR CURRENT_USER SERVER {self.name} OPTIONS "
        for options in ("endpoint 'http://h'", "secret_access_key 'test-secret'",
                        GOOD + ", anonymous 'true'", "token 'test-secret\n'",
                        "headers '{test-secret'", """headers '"test-secret"'""",
                        """headers '{"Host": "test-secret"}'"""):
            self.assertFails(f"{create}({options})", "22023|HV00D|HV002")
        self.create_table()
        self.assertFails(f"{create}(token 'test-secret'); TABLE t", "HV00D")
        self.assertFails(f"{create}(sse_customer_key 'test-secret'); TABLE t", "22023")

    def test_rejected_statement_is_not_logged(self):
        self.assertFails(f"""CREATE USER MAPPING FOR CURRENT_USER SERVER {self.name}
            OPTIONS (typo_{self.name} 'hidden_{self.name}')""", "HV00D")
        log = bytes(self.db.value("SELECT pg_read_binary_file('/dev/stderr')"))
        self.assertIn(f"typo_{self.name}".encode(), log)
        self.assertNotIn(f"hidden_{self.name}".encode(), log)

    def test_endpoints(self):
        owner = self.role("owner")
        self.db.run(f"GRANT USAGE ON FOREIGN DATA WRAPPER lakefdw TO {owner}")
        create = f"SET LOCAL ROLE {owner}; CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS "
        self.db.run("SET lakefdw.allowed_endpoints = 'https://a, https://b:9000'")
        for options in ("endpoint 'https://b'", "endpoint 'https://a.evil'", "proxy 'http://a'",
                        "catalog 'rest', uri 'https://c'", "ca_file '/ca.pem'",
                        "allowed_locations 's3://b,/srv'", "path_map 's3://b=/'"):
            self.assertFails(f"{create}({options})", "42501")
        self.db.run(f"{create}(endpoint 'https://b:9000/x'); DROP SERVER s")

        self.db.run(f"""GRANT SET ON PARAMETER lakefdw.allowed_endpoints TO {owner};
            ALTER SERVER {self.name} OWNER TO {owner}""")
        alter = f"SET LOCAL ROLE {owner}; ALTER SERVER {self.name} OPTIONS "
        self.db.run(alter + "(SET endpoint 'https://c')")
        self.role("victim", GOOD)
        for change in "SET endpoint 'https://d'", "ADD proxy 'http://d'", "DROP region":
            self.assertFails(f"{alter}({change})", "42501", "other roles", self.connect())
        self.db.run(alter + "(ADD max_attempts '2')")

    def test_locations(self):
        owner, user = self.role("owner"), self.role("user")
        self.db.run(f"""ALTER SERVER {self.name} OWNER TO {owner};
            ALTER SERVER {self.name} OPTIONS (ADD mapping 'usage');
            GRANT USAGE ON FOREIGN SERVER {self.name} TO {user}; SET ROLE {user}""")
        self.create_table()
        self.db.run("INSERT INTO t VALUES (1, 1)")
        warehouse = server_options("file", self.prefix)["warehouse"]
        self.assertFails(f"""SELECT lake.set_properties('t', '{{"write.data.path": "{warehouse}/x"}}')""",
                         "42501", "server's owner")
        for option in "path_map 's3://a=s3://b'", "metadata_location 's3://b/v1.metadata.json'":
            self.assertFails(f"ALTER FOREIGN TABLE t OPTIONS (ADD {option}); TABLE t",
                             "42501", "server's owner")
        self.assertFails(f"""RESET ROLE; ALTER SERVER {self.name}
            OPTIONS (ADD allowed_locations '/srv'); TABLE t""", "42501", "pg_read_server_files")


if __name__ == "__main__":
    main()
