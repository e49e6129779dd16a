"""SQL against Iceberg's REST fixture, and against Nessie with delegated access.

Servers: s3 rest nessie
"""

import os

import harness

HEAD = "SELECT snapshot_id FROM lake.refs('t') WHERE name = 'main'"


class Common:
    def ids(self, table="t"):
        return self.db.value(f"SELECT array_agg(id ORDER BY id) FROM {table}")

    def test_life_of_a_table(self):
        self.create_table(partition_by="v")
        self.create_table("u")
        self.db.run("INSERT INTO t VALUES (1, 1), (2, 1), (3, 2); INSERT INTO u VALUES (7)")
        self.db.run("UPDATE t SET id = 4 WHERE id = 1; DELETE FROM t WHERE id = 3")
        self.db.run("""SELECT lake.set_properties('t', '{"team": "a"}')""")
        self.db.run("DROP FOREIGN TABLE t, u")
        nested = f"{self.name}.a.b"
        self.db.run(f"SELECT lake.rename_table('{self.name}', '{self.name}.u', '{nested}.w')")
        for namespace in self.name, nested:
            self.db.run(f'IMPORT FOREIGN SCHEMA "{namespace}" FROM SERVER {self.name} INTO {self.name}')
        self.assertEqual((self.ids(), self.ids("w")), ([2, 4], [7]))
        self.db.run(f"SELECT lake.drop_table('{self.name}', '{nested}.w')")
        self.assertFails("TABLE w", "42P01")

    def insert_twice(self):
        """Return a statement that undoes the second insert."""
        self.create_table()
        self.db.run("INSERT INTO t VALUES (1)")
        first = self.db.value(HEAD)
        self.db.run("INSERT INTO t VALUES (2)")
        return f"SELECT lake.rollback_to_snapshot('t', {first})"


class Fixture(Common, harness.LakeTest):
    catalog = "rest"

    def test_history(self):
        self.db.run(self.insert_twice())
        self.db.run("SELECT lake.create_tag('t', 'v1', max_ref_age => '1 day')")
        self.db.run("SELECT lake.drop_tag('t', 'v1')")
        self.db.run("SELECT lake.expire_snapshots('t', now())")
        self.assertEqual(self.db.value("SELECT count(*) FROM lake.snapshots('t')"), 1)
        self.assertEqual(self.ids(), [1])

    def test_format_version_3(self):
        self.create_table(format_version=3)
        self.db.run("INSERT INTO t VALUES (1), (2)")
        self.db.run("DELETE FROM t WHERE id = 1")
        self.assertEqual(self.ids(), [2])


class Nessie(Common, harness.LakeTest):
    delegation = None

    def setUp(self):
        super().setUp()
        self.rest = self.proxy(os.environ["NESSIE_URI"])
        options = {"catalog": "rest", "uri": self.rest.url, "access_delegation": self.delegation,
                   "service": None if self.delegation else "nessie",
                   "warehouse": os.environ["NESSIE_WAREHOUSE"],
                   "stall_timeout": "10min", "oauth2_server_uri": os.environ["OAUTH2_URI"]}
        self.server_sql = f"""
            CREATE SERVER {self.name} FOREIGN DATA WRAPPER lakefdw
                OPTIONS ({harness.option_list(options)});
            CREATE USER MAPPING FOR PUBLIC SERVER {self.name}
                OPTIONS (credential '{os.environ["OAUTH2_CREDENTIAL"]}')"""
        self.db.run(f"DROP SERVER {self.name} CASCADE; {self.server_sql}")

    def test_commit_hidden_by_later_ones(self):
        """Nessie shows neither earlier snapshots nor a metadata log."""
        def insert_elsewhere():
            for _ in range(2):
                other.run("INSERT INTO t VALUES (0)")
        self.create_table()
        self.db.run("INSERT INTO t VALUES (1); SET lakefdw.commit_timeout = '10min'")
        # Commits from this database would wait for ours.
        self.db.run(f"CREATE DATABASE {self.name}")
        other = harness.Session(dbname=self.name)
        self.addCleanup(other.close)
        other.run(f"""CREATE EXTENSION lakefdw; {self.server_sql};
            IMPORT FOREIGN SCHEMA {self.name} FROM SERVER {self.name} INTO public""")
        for first_copy in lambda h: None, lambda h: h.forward():
            self.rest.inject("POST .*/tables/t$", lambda h: (
                first_copy(h), insert_elsewhere(), h.respond(*h.forward())))
            self.db.run("INSERT INTO t VALUES (2)")
        self.assertEqual(self.ids(), [0, 0, 0, 0, 1, 2, 2])

    def test_unsupported_changes_fail(self):
        self.assertFails(self.insert_twice(), "42704")
        self.assertFails("SELECT lake.create_tag('t', 'v1')", "0A000", "Nessie")
        self.db.run("""SELECT lake.set_properties('t', '{"write.wap.enabled": "true"}')""")
        for sql in "SET LOCAL lakefdw.wap_id = w; INSERT INTO t VALUES (3)", "SELECT lake.create_branch('t', 'b')":
            self.assertFails(f"BEGIN; {sql}", "0A000", "Nessie")
            self.db.run("ROLLBACK")
        self.assertEqual(self.ids(), [1, 2])
        self.assertEqual(any("sign" in entry.request for entry in self.rest.log),
                         self.delegation == "remote-signing")
        with self.assertRaisesRegex(Exception, "ignored the format version 3"):
            self.create_table("u", format_version=3)
        self.assertEqual(
            self.db.run(f"SELECT table_name FROM lake.tables('{self.name}', '{self.name}')"),
            [("t",)])


class NessieSigning(Nessie):
    delegation = "remote-signing"


if __name__ == "__main__":
    harness.main()
