"""The presets of the option "service", against an imitation of each service.

rest_services.py runs the preset for Nessie against the real server.

Servers: s3 azurite gcs
"""

import os
import time
import uuid

import harness
import hosted_services

HEAD = "SELECT snapshot_id FROM lake.refs('t') WHERE name = 'main'"
COMMIT = r"POST .*/tables/t$"


class ServiceTest(harness.LakeTest):
    """Starts with a table t that another session has created, and whose ids are 1 and 2."""

    service = None
    uses_preset = True
    is_managed = False

    def setUp(self):
        self.name = harness.unique_name()
        self.cloud = self.service()
        self.db = self.connect()
        options = {"catalog": "rest", "service": self.cloud.preset if self.uses_preset else None,
                   "uri": self.cloud.url, "retry_delay": "1ms"} | self.cloud.server_options() | self.options()
        self.db.run(f"""CREATE EXTENSION IF NOT EXISTS lakefdw; CREATE SCHEMA {self.name};
            CREATE SERVER {self.name} FOREIGN DATA WRAPPER lakefdw OPTIONS ({harness.option_list(options)});
            CREATE USER MAPPING FOR PUBLIC SERVER {self.name}
                OPTIONS ({harness.option_list(self.cloud.mapping_options())})""")
        self.addCleanup(self.db.run, f"""DROP SERVER {self.name} CASCADE;
            DELETE FROM lake.deletion_queue WHERE server = '{self.name}'""")
        self.create_table()
        self.db.run("INSERT INTO t VALUES (1, 0), (2, 0)")
        self.db = self.connect()

    def options(self):
        return {}

    def ids(self):
        return self.db.value("SELECT array_agg(id ORDER BY id) FROM t")

    def change(self, sql):
        """Run sql, and return the new head of main."""
        self.db.run(sql)
        return self.db.value(HEAD)

    def call(self, function, *arguments):
        return f"SELECT lake.{function}({', '.join([repr(self.name), repr(self.name + '.t'), *arguments])})"

    def queued(self):
        return self.db.value(f"SELECT count(*) FROM lake.deletion_queue WHERE server = '{self.name}'")

    def empty_queue(self):
        """Transactions of other tests can hold back the deletion."""
        harness.wait_for(lambda: self.db.run(f"SELECT lake.process_deletions('{self.name}')") and self.queued() == 0)

    def assertRefusedAtOnce(self, setup, sql, pattern):
        """Check that sql fails by itself, and that the rest of its transaction can commit."""
        self.db.run(f"BEGIN; {setup}; SAVEPOINT s")
        self.assertFails(sql, "0A000", pattern)
        self.db.run("ROLLBACK TO s; COMMIT")
        self.assertEqual(self.catalog_refusals(), [])

    def catalog_refusals(self):
        return [request for request in self.cloud.refusals if "/v1/" in request]


class Scenario:
    can_purge = True

    def test_first_day(self):
        self.db.run(f"DROP FOREIGN TABLE t; IMPORT FOREIGN SCHEMA {self.name} FROM SERVER {self.name} INTO {self.name}")
        self.assertEqual(self.db.run(f"SELECT table_name FROM lake.tables('{self.name}')"), [("t",)])
        self.db.run("CREATE TABLE names (id int, name text); INSERT INTO names VALUES (2, 'b'), (3, 'c')")
        self.assertEqual(self.db.run("SELECT name FROM t JOIN names USING (id)"), [("b",)])

        third = self.change("INSERT INTO t VALUES (3, 0)")
        written = self.change("UPDATE t SET id = 10 WHERE id = 1; DELETE FROM t WHERE id = 2")
        self.assertEqual(self.ids(), [3, 10])
        fourth = self.change("INSERT INTO t VALUES (4, 0)")
        self.db.run(f"SELECT lake.rollback_to_snapshot('t', {written}); INSERT INTO t VALUES (5, 0)")
        self.assertEqual(self.ids(), [3, 5, 10])
        self.db.run(f"SELECT lake.revert_snapshot('t', {third})")
        self.db.run(f"SELECT lake.cherrypick_snapshot('t', {fourth})")
        self.assertEqual(self.ids(), [4, 5, 10])
        before = self.change("INSERT INTO t VALUES (6, 0)")
        updated = self.change("UPDATE t SET id = 0 WHERE id = 6")
        self.db.run(f"SELECT lake.rollback_to_snapshot('t', {before}); INSERT INTO t VALUES (0, 0)")
        self.db.run(f"SELECT lake.cherrypick_snapshot('t', {updated})")
        self.assertEqual(self.ids(), [0, 0, 4, 5, 10])

        for _ in range(5):
            self.db.run("INSERT INTO t VALUES (0, 0)")
        self.db.run("""SELECT lake.set_properties('t', '{"history.expire.max-snapshot-age-ms": "1"}')""")
        self.db.run("SET lakefdw.deletion_delay = 0")
        self.db.run("CALL lake.maintain('t')")
        self.assertEqual(self.db.value("SELECT count(*) FROM lake.files('t')"), 1)
        self.assertEqual(self.db.value("SELECT count(*) FROM lake.snapshots('t')") > 8, self.is_managed)
        self.empty_queue()
        self.assertEqual(self.connect().value("SELECT sum(id) FROM t"), 19)

        self.db.run(self.call("drop_table", f"purge => {self.can_purge}"))
        self.assertEqual(self.cloud.tables, {})
        self.assertEqual([notice for notice in self.db.connection.notices if "WARNING" in notice], [])
        self.assertEqual(self.catalog_refusals(), [])

    def test_check_server(self):
        steps = self.db.run(f"SELECT * FROM lake.check_server('{self.name}')")
        self.assertEqual([step[1] for step in steps], ["ok"] * 5, steps)

    def test_creation_rolls_back(self):
        self.db.run("BEGIN")
        self.create_table("u")
        self.db.run("INSERT INTO u VALUES (1, 0); ROLLBACK")
        self.assertEqual((len(self.cloud.tables), self.catalog_refusals()), (1, []))


class Managed:
    is_managed = True

    def test_cleanup_is_left_to_the_service(self):
        self.db.run("TRUNCATE t")
        self.cloud.store.log.clear()
        if "gc.enabled" not in self.cloud.find([self.name], "t")["metadata"]["properties"]:
            self.db.run("SELECT lake.expire_snapshots('t', now())")
            self.assertEqual(self.db.value("SELECT count(*) FROM lake.snapshots('t')"), 1)
        self.assertFails("SELECT lake.remove_orphan_files('t')", "0A000", "manages the storage")
        self.assertIn("manages", self.db.value("SELECT deletion_blocked_by FROM lake.table_health('t')"))
        self.db.run(self.call("drop_table", "purge => true"))
        self.assertEqual(self.queued(), 0)
        self.assertRegex(self.cloud.log[-1].request, "DELETE .*purgeRequested=true")
        self.assertEqual([entry.request for entry in self.cloud.store.log if "list-type" in entry.request], [])


class SingleTable:
    def test_two_tables_in_a_transaction(self):
        self.create_table("u")
        self.assertRefusedAtOnce("INSERT INTO t VALUES (3, 0)", "INSERT INTO u VALUES (1, 0)", "multi-table")
        self.assertEqual(self.ids(), [1, 2, 3])


class S3Tables(Scenario, Managed, SingleTable, ServiceTest):
    service = hosted_services.S3Tables

    def test_tiering_is_refused(self):
        self.db.run(f"""CREATE TABLE visits (id int PRIMARY KEY, at date);
                        SELECT lake.mirror('visits', '{self.name}', '{{"partition_by": "month(at)"}}')""")
        self.assertFails("SELECT lake.set_tiering('visits', 'at', '1 day', transparent => false)",
                         "0A000", "external catalog")

    def test_second_table_in_a_transaction(self):
        self.create_table("u")
        with self.assertRaises(Exception) as caught:
            self.db.run("INSERT INTO t VALUES (3, 0); INSERT INTO u VALUES (3, 0)")
        self.assertEqual(caught.exception.diag.message_hint, "Use separate transactions.")

    def test_drop_needs_purge(self):
        self.assertFails(self.call("drop_table"), "0A000", "HINT.*purge => true")

    def test_purge_needs_gc(self):
        self.db.run("""SELECT lake.set_properties('t', '{"gc.enabled": "false"}')""")
        self.assertFails(self.call("drop_table", "purge => true"), "0A000", "gc.enabled")

    def test_create_table_as(self):
        self.db.run("LOAD 'lakefdw'")
        self.db.run(f"CREATE TABLE u USING iceberg WITH (server = {self.name}, namespace = {self.name}) AS TABLE t")
        self.assertEqual(self.connect().value("SELECT sum(id) FROM u"), 3)

        # The directory is not known to have been empty, so it is not recorded as the origin.
        self.assertEqual(self.db.value("""SELECT count(*) FROM lake.table_directories
                                          WHERE table_name ~ '^[-0-9a-f]{36}$'"""), 0)

    def test_only_its_own_bucket_is_allowed(self):
        self.create_table("u")
        self.db.run("INSERT INTO u VALUES (3, 0)")
        ours, theirs = (self.cloud.find([self.name], name) for name in "tu")
        ours["metadata"] = theirs["metadata"] | {"table-uuid": ours["metadata"]["table-uuid"]}
        self.assertFails("TABLE t", "42501", session=self.connect())
        ours["metadata-location"] = f"s3://{os.environ['S3_BUCKET']}/metadata/1.metadata.json"
        self.assertFails("TABLE t", "42501", "directories: none", session=self.connect())

    def test_without_preset(self):
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (DROP service, sigv4 'true', signing_name 's3tables')")
        self.assertFails("TABLE t", "42501", "HINT.*service")
        self.assertFails(self.call("drop_table"), "58030", "only with purge.*HINT.*service")
        self.db.run(self.call("drop_table", "purge => true"))


class Glue(Scenario, SingleTable, ServiceTest):
    service = hosted_services.Glue

    def test_rename(self):
        self.assertFails(self.call("rename_table", f"'{self.name}.u'"), "0A000", "AWS Glue.*renaming")

    def test_namespace_without_location(self):
        self.cloud.namespace_location = lambda levels: None
        self.create_table("u")
        self.assertEqual(self.cloud.find([self.name], "u")["metadata"]["location"],
                         f"{self.cloud.location}/{self.name}.db/u")
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (SET allowed_locations 's3://a, s3://b')")
        with self.assertRaisesRegex(Exception, "requires a location"):
            self.create_table("v")

    def commit_elsewhere(self, *updates, **members):
        key, table = self.cloud.changed({"identifier": {"namespace": [self.name], "name": "t"},
                                         "requirements": [], "updates": updates})
        self.cloud.tables[key] = self.cloud.version(table["metadata"] | members, table) if members else table

    def before_commit(self, *updates):
        self.cloud.inject(COMMIT, lambda h: (self.commit_elsewhere(*updates), h.respond(*h.forward())))

    def test_rollback_loses_a_race(self):
        """Only the metadata file has the log that shows who has won."""
        first = self.db.value(HEAD)
        self.db.run("INSERT INTO t VALUES (3, 0)")
        theirs = self.cloud.find([self.name], "t")["metadata"]["snapshots"][-1] | {
            "snapshot-id": 7, "parent-snapshot-id": self.db.value(HEAD), "sequence-number": 3,
            "timestamp-ms": int(time.time() * 1000)}
        self.before_commit({"action": "add-snapshot", "snapshot": theirs},
                           {"action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": 7})
        self.assertFails(f"SELECT lake.rollback_to_snapshot('t', {first})", "40001")

    def test_response_lacks_a_staged_snapshot(self):
        def only_referenced(table):
            metadata = table["metadata"]
            metadata["snapshots"] = [s for s in metadata["snapshots"] if s["snapshot-id"] == metadata["current-snapshot-id"]]

        self.db.run("""SELECT lake.set_properties('t', '{"write.wap.enabled": "true"}')""")
        self.cloud.present = only_referenced
        self.db.run("SET lakefdw.wap_id = w; INSERT INTO t VALUES (3, 0); RESET lakefdw.wap_id")
        self.assertEqual(len(self.cloud.find([self.name], "t")["metadata"]["snapshots"]), 2)

    def test_only_the_response_disables_gc(self):
        self.db.run("TRUNCATE t")
        self.db.run("SELECT lake.expire_snapshots('t', now()); SET lakefdw.deletion_delay = 0")
        self.cloud.present = lambda table: table["metadata"]["properties"].update({"gc.enabled": "false"})
        queued = self.queued()
        harness.wait_for(lambda: self.db.run(f"SELECT lake.process_deletions('{self.name}')") and (
            self.queued() == 0 or "gc.enabled" in "".join(self.db.connection.notices)))
        self.assertEqual(self.queued(), queued)

    def test_response_lacks_required_members(self):
        for members in (["snapshots"], ["sort-orders"], ["last-sequence-number"], ["current-snapshot-id"],
                        ["snapshots", "refs", "current-snapshot-id"]):
            self.cloud.present = lambda table: [table["metadata"].pop(member, None) for member in members]
            expected = self.ids() + [7]
            self.db.run("INSERT INTO t VALUES (7, 0)")
            self.assertEqual((self.ids(), expected[:2]), (expected, [1, 2]))

    def test_statistics_file_is_no_orphan(self):
        directory = self.cloud.find([self.name], "t")["metadata"]["location"]
        used, unused = (f"{directory}/metadata/{uuid.uuid4()}.stats" for _ in range(2))
        for path in used, unused:
            self.cloud.put(path, b"PFA1")
        self.commit_elsewhere(statistics=[{"snapshot-id": self.db.value(HEAD), "statistics-path": used,
                                           "file-size-in-bytes": 4, "blob-metadata": []}])
        self.cloud.store.inject("GET .*list-type=2", self.age_listing, times=None)
        self.assertEqual(self.db.run("SELECT * FROM lake.remove_orphan_files('t')"), [(unused,)])


class GlueWithoutPreset(ServiceTest):
    service = hosted_services.Glue
    uses_preset = False

    def options(self):
        return {"sigv4": "true", "signing_name": "glue"}

    def test_fallbacks(self):
        """The table has been created at the second attempt."""
        self.assertEqual(self.db.run(f"SELECT table_name FROM lake.tables('{self.name}')"), [("t",)])
        self.create_table("u")
        self.assertFails(self.call("rename_table", f"'{self.name}.v'"), "0A000", "cannot be renamed.*HINT.*service")
        self.assertFails("INSERT INTO t VALUES (3, 0); INSERT INTO u VALUES (1, 0)", "0A000", "HINT.*service")
        self.assertEqual((self.ids(), self.db.run("TABLE lake.external_commits")), ([1, 2], []))


class Unity(Scenario, Managed, SingleTable, ServiceTest):
    service = hosted_services.Unity
    overwrite = "SELECT lake.overwrite('t', 'SELECT 7, 0', 'true')"

    def test_second_snapshot(self):
        self.assertRefusedAtOnce(self.overwrite, "INSERT INTO t VALUES (3, 0)", "more than one snapshot")
        self.assertRefusedAtOnce("INSERT INTO t VALUES (8, 0)", self.overwrite, "more than one snapshot")
        self.assertRefusedAtOnce("INSERT INTO t VALUES (9, 0); ALTER TABLE t ADD w int", "DELETE FROM t",
                                 "more than one snapshot")
        self.assertEqual(self.ids(), [7, 8, 9])

    def test_table_properties_override_the_preset(self):
        self.create_table("u", properties='{"write.delete.mode": "merge-on-read"}')
        properties = self.cloud.find([self.name], "u")["metadata"]["properties"]
        self.assertEqual([key for key in properties if key.endswith(".mode")], ["write.delete.mode"])
        self.assertRefusedAtOnce("INSERT INTO u VALUES (1, 0)", "DELETE FROM u", "position delete.*copy-on-write")

    def test_refusal_without_preset(self):
        self.db.run(f"""ALTER SERVER {self.name} OPTIONS (DROP service, scope 'all-apis',
                                                          oauth2_server_uri '{self.cloud.url}/oidc/v1/token')""")
        self.assertFails(f"{self.overwrite}; INSERT INTO t VALUES (3, 0)", "58030", "only one snapshot.*HINT.*service")
        self.assertEqual(self.ids(), [1, 2])


class Snowflake(Scenario, Managed, SingleTable, ServiceTest):
    service = hosted_services.Snowflake

    def test_tags(self):
        self.assertRefusedAtOnce("SELECT lake.create_branch('t', 'b')", "SELECT lake.create_tag('t', 'v')", "tags")

    def test_queue_from_before_the_preset(self):
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (DROP service); TRUNCATE t")
        self.db.run("SELECT lake.expire_snapshots('t', now())")
        self.assertNotEqual(self.queued(), 0)
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (service 'snowflake'); SET lakefdw.deletion_delay = 0")
        self.empty_queue()


class OneLake(Scenario, SingleTable, ServiceTest):
    service = hosted_services.OneLake

    def test_credentials_for_the_whole_account(self):
        self.cloud.prefix = f"https://{self.cloud.host}/"
        self.assertEqual(self.ids(), [1, 2])
        self.cloud.prefix = "https://other.dfs.core.windows.net/"
        self.assertFails("TABLE t", "42501", session=self.connect())


class BigLake(Scenario, SingleTable, ServiceTest):
    service = hosted_services.BigLake


class R2(Scenario, ServiceTest):
    service = hosted_services.R2


class Polaris(Scenario, ServiceTest):
    service = hosted_services.Polaris
    can_purge = False

    def test_purge_is_refused(self):
        self.assertFails(self.call("drop_table", "purge => true"), "28000", "purge is not enabled")
        self.assertEqual(self.ids(), [1, 2])

    def test_views_are_listed(self):
        self.cloud.views = ["report"]
        self.assertEqual(self.db.run(f"SELECT table_name, table_type FROM lake.tables('{self.name}')"),
                         [("report", "VIEW"), ("t", "TABLE")])


class Lakekeeper(Scenario, Managed, ServiceTest):
    service = hosted_services.Lakekeeper


class Gravitino(Scenario, SingleTable, ServiceTest):
    service = hosted_services.Gravitino


class Addresses(harness.LakeTest):
    """The URLs that presets imply.  A proxy that refuses connections keeps requests on this machine."""

    def setUp(self):
        self.name = harness.unique_name()
        self.db = self.connect()
        self.db.run("CREATE EXTENSION IF NOT EXISTS lakefdw")
        self.listing = f"SELECT lake.tables('{self.name}')"

    def create(self, options):
        return f"CREATE SERVER {self.name} FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'rest', {options});"

    def test_default_uri(self):
        for options, uri in (
                ("service 's3tables', warehouse 'arn:aws:s3tables:eu-west-1:1:bucket/b'",
                 "s3tables.eu-west-1.amazonaws.com/iceberg"),
                ("service 'glue', region 'cn-north-1'", "glue.cn-north-1.amazonaws.com.cn/iceberg"),
                ("service 'onelake'", "onelake.table.fabric.microsoft.com/iceberg"),
                ("service 'biglake'", "biglake.googleapis.com/iceberg/v1/restcatalog")):
            self.db.run("BEGIN;" + self.create(options + ", proxy 'http://127.0.0.1:1', max_attempts '1'"))
            self.db.run(f"""CREATE USER MAPPING FOR PUBLIC SERVER {self.name}
                OPTIONS (token 't', access_key_id 'a', secret_access_key 's')""")
            self.assertFails(self.listing, "08006", f'"https://{uri}"')
            self.db.run("ROLLBACK")

    def test_invalid_options(self):
        self.assertFails(self.create("service 'hive'"), "22023", "s3tables.*nessie")
        self.assertFails(self.create("service 'glue', region 'x'"), "22023", "invalid AWS region")
        self.assertFails(self.create("service 'glue'") + self.listing, "HV002", "HINT.*region")

    def test_preset_needs_the_privilege_for_its_uri(self):
        become = f"""BEGIN; CREATE ROLE {self.name}; GRANT USAGE ON FOREIGN DATA WRAPPER lakefdw TO {self.name};
            SET LOCAL lakefdw.allowed_endpoints = 'https://glue.us-east-1.amazonaws.com'; SET LOCAL ROLE {self.name};"""
        self.db.run(become + self.create("service 'glue', region 'us-east-1'"))
        self.assertFails(f"ALTER SERVER {self.name} OPTIONS (SET region 'us-east-2')", "42501", "us-east-2")
        self.db.run("ROLLBACK")
        self.assertFails(become + self.create("service 'biglake'"), "42501", "allowed_endpoints")


if __name__ == "__main__":
    harness.main()
