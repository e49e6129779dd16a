"""What other tools put into a Glue catalog, which a scripted server keeps in memory.

Servers: none
"""

import json
import os

import harness
from aws_harness import error


class GlueRecords(harness.LakeTest):
    """records has the tables of the database "sales", and failures the error codes of other databases."""

    def setUp(self):
        self.name = harness.unique_name()
        self.db = self.connect()
        self.records, self.failures = {}, {}
        glue = self.proxy("http://unused")
        glue.inject("POST", self.serve, times=None)
        self.db.run(f"""CREATE EXTENSION IF NOT EXISTS lakefdw; CREATE SCHEMA {self.name};
            CREATE SERVER {self.name} FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'glue', region 'eu-west-1',
                glue_endpoint '{glue.url}', warehouse '{os.environ["LAKE_WORK"]}/{self.name}', max_attempts '1');
            CREATE USER MAPPING FOR PUBLIC SERVER {self.name} OPTIONS (access_key_id 'a', secret_access_key 'b');
            CREATE FOREIGN TABLE t (a int, "B" int, c int) SERVER {self.name}
                OPTIONS (namespace 'sales', "table" 't', create_if_missing 'true')""")

    def serve(self, handler):
        body, result = json.loads(handler.body), {}
        match handler.headers["X-Amz-Target"].removeprefix("AWSGlue."):
            case _ if body.get("DatabaseName") in self.failures:
                return error(self.failures[body["DatabaseName"]])(handler)
            case "GetTable" if body["Name"] not in self.records:
                return error("EntityNotFoundException")(handler)
            case "GetTable":
                result = {"Table": self.records[body["Name"]]}
            case "GetTables":
                result = {"TableList": list(self.records.values())}
            case "GetDatabase":
                result = {"Database": {}}
            case "GetDatabases":
                result = {"DatabaseList": [{"Name": name} for name in (*self.failures, "sales")]}
            case "DeleteTable":
                del self.records[body["Name"]]
            case "CreateTable" | "UpdateTable":
                self.records[body["TableInput"]["Name"]] = body["TableInput"] | {"VersionId": "1"}
        return handler.respond(200, {}, json.dumps(result).encode())

    def columns(self):
        return self.records["t"]["StorageDescriptor"]["Columns"]

    def annotations(self):
        return {c["Name"]: (c.get("Comment"), c["Parameters"].get("pii"))
                for c in self.columns() if c["Parameters"]["iceberg.field.current"] == "true"}

    def annotate(self):
        for column in self.columns():
            column["Comment"] = "about " + column["Name"]
            column["Parameters"]["pii"] = column["Name"]

    def test_annotations_follow_their_fields(self):
        self.annotate()
        self.db.run("""ALTER TABLE t RENAME a TO x; ALTER TABLE t RENAME "B" TO a;
                       ALTER TABLE t DROP c; ALTER TABLE t ADD c int, ALTER x TYPE bigint""")
        self.assertEqual(self.annotations(), {"x": ("about a", "a"), "a": ("about B", "B"), "c": (None, None)})
        self.assertEqual(self.columns()[0]["Type"], "bigint")
        self.columns()[0]["Comment"] = "edited"
        self.db.run("ALTER TABLE t RENAME x TO y")
        self.assertEqual(self.annotations()["y"], ("edited", "a"))

    def test_columns_without_field_ids_are_matched_by_name(self):
        self.columns()[:] = [{"Name": "b", "Comment": "crawled", "Parameters": {"pii": "no"}}, {"Name": "a"}, {}]
        self.db.run('ALTER TABLE t RENAME "B" TO x')
        self.assertEqual(self.annotations(), {"a": (None, None), "x": ("crawled", "no"), "c": (None, None)})

    def test_changed_comment_replaces_that_in_glue(self):
        self.db.run("COMMENT ON COLUMN t.a IS 'old'; COMMENT ON COLUMN t.c IS 'old'")
        self.annotate()
        self.db.run("""COMMENT ON COLUMN t."B" IS 'new'; COMMENT ON COLUMN t.c IS NULL""")
        self.assertEqual(self.annotations(), {"a": ("about a", "a"), "B": ("new", "B"), "c": (None, "c")})

    def test_rest_of_the_record_is_kept(self):
        self.db.run("COMMENT ON FOREIGN TABLE t IS 'ours'")
        self.assertEqual(self.records["t"]["Description"], "ours")
        edit = {"Description": "theirs", "Owner": "sales", "Retention": 7, "PartitionKeys": [{"Name": "p"}]}
        storage = {"SerdeInfo": {"Name": "s"}, "AdditionalLocations": ["s3://b"], "Parameters": {"k": "v"}}
        self.records["t"] |= edit
        self.records["t"]["Parameters"]["team"] = "a"
        self.records["t"]["StorageDescriptor"] |= storage
        self.db.run("INSERT INTO t VALUES (1); ALTER TABLE t ADD d int; COMMENT ON FOREIGN TABLE t IS NULL")
        record = self.records["t"]
        self.assertEqual(record | edit, record)
        self.assertEqual(record["StorageDescriptor"] | storage, record["StorageDescriptor"])
        self.assertEqual((record["Parameters"]["team"], len(self.columns())), ("a", 4))

    def test_odd_entries_do_not_fail_a_listing(self):
        self.failures = {"closed": "AccessDeniedException", "link": "EntityNotFoundException",
                         "Federated": "FederationSourceException"}
        delta = {"spark.sql.sources.provider": "delta"}
        self.records |= {name: {"Name": name} | record for name, record in {
            "hive": {"StorageDescriptor": {"Location": "s3://b/hive"}},
            "link": {"TargetTable": {"DatabaseName": "other", "Name": "t"}},
            "nowhere": {"Parameters": delta, "StorageDescriptor": {"Location": ""}},
            "view": {"TableType": "VIRTUAL_VIEW", "Parameters": delta, "StorageDescriptor": {"Location": "s3://b"}},
            "damaged": {"Parameters": {"table_type": "ICEBERG"}},
            "Odd.name": {"Parameters": self.records["t"]["Parameters"]}}.items()}
        self.db.connection.notices.clear()
        rows = self.db.run(f"SELECT * FROM lake.tables('{self.name}')")
        self.assertEqual([row[1:3] for row in rows],
                         [("Odd.name", "TABLE"), ("damaged", "TABLE"), ("t", "TABLE"), ("view", "VIEW")])
        self.assertRegex("".join(self.db.connection.notices),
                         '(?s)"Federated": Federation.*"closed": AccessDenied.*"link": EntityNotFound')
        self.db.run(f"DROP FOREIGN TABLE t; IMPORT FOREIGN SCHEMA sales FROM SERVER {self.name} INTO {self.name}")
        self.assertEqual(self.db.run("TABLE t"), [])
        self.db.run(f"""SELECT lake.register_table('{self.name}', 'sales.u',
                                                   '{self.records["t"]["Parameters"]["metadata_location"]}')""")
        self.assertIn("u", self.records)

    def test_link_is_dropped_but_not_purged(self):
        drop = f"SELECT lake.drop_table('{self.name}', 'sales.link', purge => %s)"
        self.db.run("INSERT INTO t VALUES (1); DROP FOREIGN TABLE t")
        target = self.records.pop("t")
        for member in "TargetTable", "FederatedTable":
            self.records["link"] = target | {"Name": "link", member: {"Name": "t"}}
            self.assertFails(drop % "true", "0A000", "only a link.*without purge")
            self.db.run(drop % "false")
            self.assertEqual(self.records, {})

    def test_other_failures_are_errors(self):
        self.failures = {"closed": "AccessDeniedException", "next": "ExpiredTokenException"}
        self.assertFails(f"SELECT lake.tables('{self.name}', 'closed')", "28000", "AccessDenied")
        self.assertFails(f"SELECT lake.tables('{self.name}')", "28000", "ExpiredToken")


if __name__ == "__main__":
    harness.main()
