"""A copy of the database leaves the tables of an external catalog alone, however it names that catalog.

Servers: s3 rest moto
"""

import os
import subprocess

import harness
from aws_harness import AwsTest
from lifecycle_rest import RestSupport


class Copies:
    """The original has the tables "managed" and "mapped", and the catalog also has "unmapped"."""

    can_rename = True

    def setUp(self):
        original = self.original = self.create_database()
        self.addCleanup(os.environ.update, PGDATABASE=os.environ["PGDATABASE"])
        os.environ["PGDATABASE"] = original
        super().setUp()
        self.db.run(f"CREATE TABLE managed (id int, v int) USING iceberg WITH (server = '{self.name}')")
        self.create_table("mapped")
        self.create_table("unmapped")
        for table in "managed", "mapped", "unmapped":
            self.db.run(f"INSERT INTO {table} VALUES (1, 0)")
        self.db.run("DROP FOREIGN TABLE unmapped")

    def create_database(self, *options):
        name = harness.unique_name()
        subprocess.run(["createdb", *options, name], check=True)
        self.addCleanup(subprocess.run, ["dropdb", "--force", name], check=True)
        return name

    def restore(self, *options):
        """Return a session in a database that a dump has filled."""
        name = self.create_database()
        dump = subprocess.run(["pg_dump", *options], check=True, stdout=subprocess.PIPE).stdout
        subprocess.run(["psql", "-Xq1", "-vON_ERROR_STOP=1", "-f-", name], input=dump, check=True,
                       stdout=subprocess.DEVNULL)
        return self.open_copy(name)

    def open_copy(self, name):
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
                        f"""CREATE FOREIGN TABLE again (id int, v int) SERVER {server} OPTIONS ("table" '{table}');
                            TRUNCATE again"""):
                self.assertFails(sql, "55000", "might be a copy", copy)
            if self.can_rename:
                self.assertFails(f"SELECT lake.rename_table({arguments}, '{self.name}.other')",
                                 "55000", "might be a copy", copy)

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

    def test_template(self):
        self.db.close()
        copy = self.open_copy(self.create_database("--template", self.original))
        self.db = self.connect()
        self.check_copy(copy)

    def test_own_tables(self):
        copy = self.restore("--schema-only")
        copy.run("LOAD 'lakefdw'")
        copy.run(f"CREATE TABLE own (id int) USING iceberg WITH (server = '{self.name}')")
        copy.run("INSERT INTO own VALUES (1)")
        copy.run("ALTER TABLE own RENAME TO renamed")
        self.assertIsNotNone(self.request("renamed" if self.can_rename else "own"))
        self.assertEqual(copy.value("SELECT count(*) FROM renamed"), 1)
        copy.run("DROP TABLE renamed")


class Rest(Copies, RestSupport, harness.LakeTest):
    def test_other_names_of_the_catalog(self):
        copy, before = self.restore("--schema-only"), self.state()
        alias = self.proxy(os.environ["REST_URI"]).url
        for option in "ADD warehouse 's3://test'", f"SET uri '{alias}'":
            copy.run(f"ALTER SERVER {self.name} OPTIONS ({option})")
            self.check_refusals(copy, self.name)
        copy.run(harness.server_sql("fresh", harness.server_options("rest", "")))
        self.check_refusals(copy, "fresh")
        self.assertEqual(self.state(), before)


class AwsCopies(Copies):
    def test_other_names_of_the_catalog(self):
        copy, before = self.restore("--schema-only"), self.state()
        alias = self.proxy(os.environ["MOTO_ENDPOINT"])
        alias.inject("POST", self.dispatch, times=None)
        copy.run(f"ALTER SERVER {self.name} OPTIONS (SET {self.catalog}_endpoint '{alias.url}')")
        self.check_refusals(copy, self.name)
        copy.run(harness.server_sql("fresh", self.options))
        self.check_refusals(copy, "fresh")
        self.assertEqual(self.state(), before)


class Glue(AwsCopies, AwsTest):
    catalog = "glue"
    can_rename = False

    def request(self, table):
        return self.call("GetTable", DatabaseName=self.name, Name=table)["Table"]


class DynamoDb(AwsCopies, AwsTest):
    catalog = "dynamodb"

    def request(self, table):
        key = {"identifier": {"S": f"{self.name}.{table}"}, "namespace": {"S": self.name}}
        return self.call("GetItem", TableName="iceberg", Key=key)["Item"]


if __name__ == "__main__":
    harness.main()
