"""Cleanup keeps the files that other catalogs, engines and table formats use.

Servers: s3
"""

import copy
import json
import os

import harness
import s3_client
from rest_client import RestTest

BUCKET = f"s3://{os.environ['S3_BUCKET']}/"
EXPIRE = "SELECT lake.expire_snapshots('%s', clock_timestamp(), 1)"


class OtherOwners(RestTest):
    """Adds a table h of a hosted catalog in the same bucket."""

    def setUp(self):
        super().setUp()
        self.hosted = self.name + "_hosted"
        self.root = f"tests/{self.name}/h"
        self.db.run(harness.server_sql(self.hosted, harness.server_options("hosted", "tests")
                                       | {"catalog_name": self.hosted}))
        self.addCleanup(self.db.run, f"DROP SERVER {self.name}, {self.hosted} CASCADE")
        self.db.run(f"""SET lakefdw.deletion_delay = 0;
            CREATE FOREIGN TABLE h (id int, v int) SERVER {self.hosted}
                OPTIONS (namespace 'n', "table" 'h', create_if_missing 'true', partition_by 'v',
                         location '{BUCKET}{self.root}');
            INSERT INTO h VALUES (1, 0)""")

    def wait_for_snapshots(self):
        harness.wait_for(lambda: not self.db.run(
            "SELECT 1 FROM pg_stat_activity WHERE pid <> pg_backend_pid() "
            "AND (backend_xmin IS NOT NULL OR backend_xid IS NOT NULL)"))

    def process(self, server=None):
        """Process the queue, and return the warnings."""
        self.wait_for_snapshots()
        self.db.connection.notices.clear()
        self.db.run(f"SELECT lake.process_deletions('{server or self.hosted}')")
        return "".join(self.db.connection.notices)

    def files(self, suffix):
        return [key for key in s3_client.list_keys(self.root + "/") if key.endswith(suffix)]

    def append(self, count):
        for _ in range(count):
            self.wait_for_snapshots()
            self.db.run("INSERT INTO h VALUES (2, 0)")

    def test_commits_ignore_other_catalogs(self):
        self.rest.clear()
        self.append(40)
        self.assertEqual(self.rest.log, [])
        self.assertLess(len(self.files(".metadata.json")), 28)

    def add_other_tables(self, first, last):
        """Add mapped tables beside h, and as many unmapped ones to the REST catalog."""
        for i in range(first, last):
            self.rest.tables[(self.name,), f"other{i}"] = self.rest.find([self.name], "t")
        self.db.run(f"""
            INSERT INTO lake.iceberg_tables SELECT '{self.hosted}', 'n', 'other' || i,
                '{BUCKET}{self.root}' || i || '/metadata/00000-a.metadata.json'
            FROM generate_series({first}, {last} - 1) i;
            INSERT INTO lake_private.table_directories SELECT '{self.hosted}', 'n', 'other' || i, '{BUCKET}{self.root}' || i, 'owned'
            FROM generate_series({first}, {last} - 1) i;
            SET check_function_bodies = off;""" + "".join(
            f"""CREATE FOREIGN TABLE other{i} (id int) SERVER {self.hosted} OPTIONS (namespace 'n', "table" 'other{i}');"""
            for i in range(first, last)) + "RESET check_function_bodies")

    def test_requests_do_not_depend_on_other_tables(self):
        self.db.run(f"ALTER SERVER {self.hosted} OPTIONS (SET endpoint '{self.s3.url}')")
        counts = []
        for first, last in (0, 10), (10, 1000):
            self.add_other_tables(first, last)
            self.db.run(f"""CREATE FOREIGN TABLE c{last} (id int) SERVER {self.hosted}
                OPTIONS (namespace 'n', "table" 'c{last}', create_if_missing 'true', location '{BUCKET}{self.root}c{last}')""")
            for sql in "INSERT INTO %s VALUES (1)", "TRUNCATE %s":
                self.db.run(sql % f"c{last}")
            session = self.connect()
            session.run("SET lakefdw.deletion_delay = 0")
            self.s3.clear()
            self.rest.clear()
            session.run(EXPIRE % f"c{last}")
            self.wait_for_snapshots()
            self.assertEqual(session.run(f"SELECT * FROM lake.process_deletions('{self.hosted}')"), [(3, 0)])
            counts.append((len(self.s3.log), len(self.rest.log)))
        self.assertEqual(counts[0], counts[1])
        self.assertTrue(0 < counts[0][0] <= 50 and counts[0][1] == 0, counts)

    def test_mapped_table_of_another_catalog(self):
        key = max(self.files(".metadata.json"))
        self.db.run("TRUNCATE h")
        self.db.run(EXPIRE % "h")
        self.rest.tables[(self.name,), "registered"] = {
            "metadata": json.loads(s3_client.request("GET", key)), "metadata-location": BUCKET + key}
        self.db.run(f"""CREATE FOREIGN TABLE registered () SERVER {self.name}
            OPTIONS (namespace '{self.name}', "table" 'registered')""")
        self.rest.clear()
        self.assertIn("registered", self.process())
        self.assertEqual((self.rest.log, len(self.files(".parquet"))), ([], 1))
        self.db.run("DROP FOREIGN TABLE registered")
        self.assertEqual((self.process(), self.files(".parquet")), ("", []))

    def test_purged_table_is_registered_again(self):
        table = copy.deepcopy(self.rest.find([self.name], "t"))
        self.db.run(f"SELECT lake.drop_table('{self.name}', '{self.name}.t', purge => true)")
        self.rest.tables[(self.name,), "t"] = table
        self.assertEqual(self.process(self.name), "")
        self.assertEqual(self.db.value("SELECT sum(id) FROM t"), 3)

    def test_only_servers_with_access_count(self):
        role = self.name + "_role"
        self.db.run(f"""CREATE ROLE {role}; GRANT USAGE ON FOREIGN DATA WRAPPER lakefdw TO {role};
            GRANT CREATE ON SCHEMA public TO {role}""")
        self.addCleanup(self.db.run, f"RESET ROLE; DROP OWNED BY {role} CASCADE; DROP ROLE {role}")
        self.db.run(harness.server_sql(role, harness.server_options("hosted", "tests")))
        self.db.run(f"ALTER SERVER {role} OWNER TO {role}")
        secret = harness.s3_credentials()["secret_access_key"]
        for key, is_blocked in ("wrong", False), (secret, True):
            self.db.run(f"""ALTER USER MAPPING FOR PUBLIC SERVER {role} OPTIONS (SET secret_access_key '{key}');
                SET ROLE {role};
                CREATE FOREIGN TABLE plain (id int) SERVER {role}
                    OPTIONS (format 'parquet', location '{BUCKET}{self.root}/data');
                RESET ROLE""")
            self.assertEqual(self.db.value("SELECT deletion_blocked_by IS NOT NULL FROM lake.table_health('h')"),
                             is_blocked)
            self.db.run("DROP FOREIGN TABLE plain")

    def test_tables_in_subdirectories(self):
        [data] = self.files(".parquet")
        self.db.run("TRUNCATE h")
        self.db.run(EXPIRE % "h")
        for name in "_delta_log/_commits", ".hoodie/.aux":
            mark = f"{self.root}/data/{name}"
            s3_client.request("PUT", mark, b"x")
            self.assertRegex(self.process(), "another table, in (Delta|Hudi) format")
            self.assertEqual(self.files(".parquet"), [data])
            s3_client.request("DELETE", mark)
        self.assertEqual((self.process(), self.files(".parquet")), ("", []))

    def test_expiration_without_metadata_log(self):
        self.db.run("TRUNCATE t")
        self.db.run(EXPIRE % "t")
        self.assertEqual(len(self.metadata()["snapshots"]), 1)

    def test_cherry_pick_after_expiration(self):
        """Another engine has read the snapshot before it expired."""
        picked = copy.deepcopy(self.metadata()["snapshots"][0]) | {"snapshot-id": 42}
        self.db.run("TRUNCATE t")
        self.db.run(EXPIRE % "t")
        self.assertIn(("data",), self.db.run(f"SELECT kind FROM lake.deletion_queue WHERE server = '{self.name}'"))
        table = self.rest.find([self.name], "t")
        table["metadata"]["snapshots"].append(picked)
        table |= self.rest.version(table["metadata"])
        self.assertEqual(self.process(self.name), "")
        self.assertEqual(self.db.value("SELECT sum(id) FROM lake.at(NULL::t, 42)"), 3)


if __name__ == "__main__":
    harness.main()
