"""A copy of the database leaves the tables of a REST catalog alone, however it names that catalog.

Servers: s3 rest
"""

import os
import subprocess

import harness
from lifecycle_rest import RestSupport


class Copies(RestSupport, harness.LakeTest):
    """The original has the tables "managed" and "mapped", and the catalog also has "unmapped"."""

    def setUp(self):
        original = self.create_database()
        self.addCleanup(os.environ.update, PGDATABASE=os.environ["PGDATABASE"])
        os.environ["PGDATABASE"] = original
        super().setUp()
        self.db.run(f"CREATE TABLE managed (id int, v int) USING iceberg WITH (server = '{self.name}')")
        self.create_table("mapped")
        self.create_table("unmapped")
        for table in "managed", "mapped", "unmapped":
            self.db.run(f"INSERT INTO {table} VALUES (1, 0)")
        self.db.run("DROP FOREIGN TABLE unmapped")

    def create_database(self):
        name = harness.unique_name()
        subprocess.run(["createdb", name], check=True)
        self.addCleanup(subprocess.run, ["dropdb", "--force", name], check=True)
        return name

    def restore(self, *options):
        """Return a session in a database that a dump has filled."""
        name = self.create_database()
        dump = subprocess.run(["pg_dump", *options], check=True, stdout=subprocess.PIPE).stdout
        subprocess.run(["psql", "-Xq1", "-vON_ERROR_STOP=1", "-f-", name], input=dump, check=True,
                       stdout=subprocess.DEVNULL)
        session = harness.Session(dbname=name, options=f"-c search_path={self.name}")
        self.addCleanup(session.close)
        return session

    def state(self):
        return self.objects(), [self.request(table) for table in ("managed", "mapped", "unmapped")]

    def check_refusals(self, copy, server):
        for table in "managed", "mapped", "unmapped":
            arguments = f"'{server}', '{self.name}.{table}'"
            for sql in (f"SELECT lake.drop_table({arguments})",
                        f"SELECT lake.drop_table({arguments}, purge => true)",
                        f"SELECT lake.rename_table({arguments}, '{self.name}.other')",
                        f"""CREATE FOREIGN TABLE again (id int, v int) SERVER {server} OPTIONS ("table" '{table}');
                            TRUNCATE again"""):
                self.assertFails(sql, "55000", "might be a copy", copy)

    def check_copy(self, copy):
        before = self.state()
        self.check_refusals(copy, self.name)
        copy.run("ALTER TABLE managed RENAME TO renamed")
        copy.run("DROP TABLE renamed")
        self.assertEqual(self.state(), before)
        copy.run("SELECT lake.claim_catalog()")
        copy.run("INSERT INTO mapped VALUES (2, 0)")
        self.assertEqual(self.db.value("SELECT count(*) FROM mapped"), 2)

    def test_full_dump(self):
        self.check_copy(self.restore())

    def test_schema_only_dump(self):
        self.check_copy(self.restore("--schema-only"))

    def test_other_names_of_the_catalog(self):
        copy, before = self.restore("--schema-only"), self.state()
        alias = self.proxy(os.environ["REST_URI"]).url
        for option in "ADD warehouse 's3://test'", f"SET uri '{alias}'":
            copy.run(f"ALTER SERVER {self.name} OPTIONS ({option})")
            self.check_refusals(copy, self.name)
        copy.run(harness.server_sql("fresh", harness.server_options("rest", "")))
        self.check_refusals(copy, "fresh")
        self.assertEqual(self.state(), before)

    def test_own_tables(self):
        copy = self.restore("--schema-only")
        copy.run("LOAD 'lakefdw'")
        copy.run(f"CREATE TABLE own (id int) USING iceberg WITH (server = '{self.name}')")
        copy.run("INSERT INTO own VALUES (1)")
        copy.run("ALTER TABLE own RENAME TO renamed")
        self.assertIsNotNone(self.request("renamed")["current-snapshot-id"])
        copy.run("DROP TABLE renamed")


if __name__ == "__main__":
    harness.main()
