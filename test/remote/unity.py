"""Tests Delta tables in the open-source Unity Catalog, with tokens and vended credentials.

Servers: unity

The other writer follows the Delta protocol by hand, and never publishes its commits.
test/interop/unity.py has Spark in that role.
"""

import json
import os
import time
import uuid

import harness
import s3_client
import unity_client
from harness import option_list

COLUMNS = {"type": "struct", "fields": [
    {"name": name, "type": "integer", "nullable": True, "metadata": {}} for name in ("id", "v")]}
COMMIT = r"POST .*/delta/.*/tables/\w+$"
PUBLISH = r"PUT .*/_delta_log/\d+\.json"


def setUpModule():
    """A transaction that ended while a query is planned would change the number of requests."""
    harness.use_private_cluster()


def key_of(location):
    return location.split("/", 3)[3]


def put_actions(location, actions):
    body = "".join(json.dumps(action) + "\n" for action in actions).encode()
    s3_client.request("PUT", key_of(location), body)
    return len(body)


class Table:
    """A Delta table (id int, v int), as another client sees it."""

    def __init__(self, test, name, is_managed):
        self.test, self.is_managed = test, is_managed
        schema = f"delta/v1/catalogs/{test.name}/schemas/s"
        self.url = f"{schema}/tables/{name}"
        self.location = f"{os.environ['UNITY_LOCATION']}/{test.name}-{uuid.uuid4()}"
        protocol, properties = {"min-reader-version": 1, "min-writer-version": 2}, {}
        if is_managed:
            staging = unity_client.request("POST", f"{schema}/staging-tables", {"name": name})
            self.location = staging["location"]
            protocol, properties = staging["required-protocol"], staging["required-properties"]
        self.time = int(time.time() * 1000) - 60000
        put_actions(f"{self.location}/_delta_log/{0:020}.json", [
            self.commit_info(),
            {"protocol": {key[0] + key.title().replace("-", "")[1:]: value
                          for key, value in protocol.items()}},
            {"metaData": {"id": str(uuid.uuid4()), "format": {"provider": "parquet"},
                          "schemaString": json.dumps(COLUMNS), "partitionColumns": [],
                          "configuration": properties}}])
        self.id = unity_client.request("POST", f"{schema}/tables", {
            "name": name, "location": self.location, "columns": COLUMNS, "protocol": protocol,
            "table-type": "MANAGED" if is_managed else "EXTERNAL", "properties": properties,
            "last-commit-timestamp-ms": self.time})["metadata"]["table-uuid"]

    def commit_info(self):
        return {"commitInfo": {"inCommitTimestamp": self.time, "txnId": str(uuid.uuid4())}}

    def describe(self):
        return unity_client.request("GET", self.url)

    def published(self):
        """Return the versions that are in the log."""
        names = [key.partition("/_delta_log/")[2]
                 for key in s3_client.list_keys(key_of(self.location) + "/_delta_log/0")]
        return [int(name[:20]) for name in names if name[20:] == ".json"]

    def add_action(self, row_id):
        """Copy a data file with one row into the table."""
        add = self.test.data_file(row_id)
        path = f"{uuid.uuid4()}.parquet"
        s3_client.request("PUT", f"{key_of(self.location)}/{path}", s3_client.request("GET", add["path"]))
        return {"add": add | {"path": path}}

    def append(self, row_id, ratify=True):
        """Commit a row.  Return its Unix time in seconds, which is right for a managed table."""
        actions = [self.add_action(row_id)]
        if not self.is_managed:
            put_actions(f"{self.location}/_delta_log/{self.published()[-1] + 1:020}.json", actions)
            return None
        self.time = max(self.time + 1, int(time.time() * 1000))
        version = self.describe()["latest-table-version"] + 1
        name = f"{version:020}.{uuid.uuid4()}.json"
        size = put_actions(f"{self.location}/_delta_log/_staged_commits/{name}",
                           [self.commit_info()] + actions)
        if ratify:
            unity_client.request("POST", self.url, {
                "requirements": [{"type": "assert-table-uuid", "uuid": self.id}],
                "updates": [{"action": "add-commit", "commit": {
                    "version": version, "timestamp": self.time, "file-name": name, "file-size": size,
                    "file-modification-timestamp": self.time}}]})
        return self.time / 1000


class UnityTest(harness.LakeTest):
    """The server "unity" has only a token.  The one called "name" has keys, and no catalog."""

    def setUp(self):
        super().setUp()
        self.rest = self.proxy(os.environ["UNITY_URI"])
        self.unity = self.name + "_unity"
        unity_client.create_schema(self.name, "s", f"{os.environ['UNITY_LOCATION']}/{self.name}")
        options = {"catalog": "rest", "uri": f"{self.rest.url}{unity_client.API}/iceberg",
                   "warehouse": self.name, "endpoint": self.s3.url, "retry_delay": "1ms"}
        self.db.run(f"""
            CREATE SERVER {self.unity} FOREIGN DATA WRAPPER lakefdw OPTIONS ({option_list(options)});
            CREATE USER MAPPING FOR CURRENT_USER SERVER {self.unity}
              OPTIONS (token '{os.environ["UNITY_TOKEN"]}')""")

    def data_file(self, row_id):
        """Return the add action of a new file with the row (row_id, 0), with its key as the path."""
        name = harness.unique_name()
        prefix = f"tests/{name}"
        self.connect().run(f"""
            CREATE FOREIGN TABLE {name} (id int, v int) SERVER {self.name} OPTIONS (format 'delta',
              location 's3://{os.environ["S3_BUCKET"]}/{prefix}', create_if_missing 'true');
            INSERT INTO {name} VALUES ({row_id}, 0);
            COMMIT; DROP FOREIGN TABLE {name}""")
        lines = s3_client.request("GET", f"{prefix}/_delta_log/{1:020}.json").splitlines()
        add, = [action["add"] for action in map(json.loads, lines) if "add" in action]
        return add | {"path": f"{prefix}/{add['path']}"}

    def import_schema(self, clause=""):
        """Return the notices and warnings."""
        del self.db.connection.notices[:]
        self.db.run(f"IMPORT FOREIGN SCHEMA s {clause} FROM SERVER {self.unity} INTO {self.name}")
        return "".join(self.db.connection.notices)

    def ids(self, source="t", session=None):
        return [row[0] for row in (session or self.db).run(f"SELECT id FROM {source} ORDER BY id")]


class Scenario:
    """The tests for both kinds of table.  Version 1 of table t has the row 1."""

    def setUp(self):
        super().setUp()
        self.table = Table(self, "t", self.is_managed)
        self.first_time = self.table.append(1)
        self.import_schema()

    def test_changes_equal_those_of_a_heap_table(self):
        self.db.run("CREATE TABLE twin AS TABLE t")
        for sql in ("INSERT INTO {0} SELECT i, i FROM generate_series(2, 50) i",
                    "UPDATE {0} SET v = -v WHERE id % 3 = 0",
                    "DELETE FROM {0} WHERE id % 5 = 0",
                    "ALTER TABLE {0} ADD tags int[]; INSERT INTO {0} VALUES (51, 0, '{{1}}');"
                    "DELETE FROM {0} WHERE id = 2",
                    "TRUNCATE {0}; INSERT INTO {0} VALUES (7)"):
            if "ALTER" in sql:
                self.db.run("ALTER TABLE t OPTIONS (ADD schema_changes 'lake')")
            for table in "t", "twin":
                self.db.run(sql.format(table))
            for session in self.db, self.connect():
                self.assertCountEqual(session.run("TABLE t"), self.db.run("TABLE twin"), sql)
        self.assertEqual(self.table.published(), list(range(7)))
        self.assertEqual(self.table.describe()["metadata"]["columns"]["fields"][2]["type"],
                         {"type": "array", "element-type": "integer", "contains-null": True})

    def test_properties_reach_the_catalog(self):
        self.db.run("""SELECT lake.set_properties('t', '{"a": "1", "b": "2"}')""")
        self.db.run("""SELECT lake.unset_properties('t', '{a}'),
                       lake.set_properties('t', '{"delta.enableChangeDataFeed": "true"}')""")
        properties = self.table.describe()["metadata"]["properties"]
        self.assertEqual([properties.get(key) for key in ("a", "b", "delta.lastUpdateVersion")],
                         [None, "2", "3"])
        self.assertEqual(properties.get("delta.feature.changeDataFeed", properties["delta.minWriterVersion"]),
                         "supported" if self.is_managed else "4")

    def test_rollback_and_revert(self):
        self.table.append(2)
        self.table.append(3)
        self.db.run("SELECT lake.revert_snapshot('t', 2)")
        self.assertEqual(self.ids(), [1, 3])
        self.table.append(4)
        self.db.run("SELECT lake.rollback_to_snapshot('t', 2); SELECT lake.cherrypick_snapshot('t', 5)")
        self.assertEqual(self.ids(session=self.connect()), [1, 2, 4])
        self.assertEqual(self.ids("lake.at(NULL::t, snapshot => 3)", self.connect()), [1, 2, 3])

    def test_changelog_and_synchronization(self):
        self.table.append(2)
        self.assertEqual(self.db.run("SELECT (\"row\").id FROM lake.changes(NULL::t, 1, 2)"), [(2,)])
        Table(self, "u", self.is_managed).append(3)
        self.db.run(f"SELECT lake.sync_namespace('{self.unity}', 's', '{self.name}'); ANALYZE t")
        self.assertEqual((self.ids(), self.ids("u")), ([1, 2], [3]))

    def test_snapshot_pins_a_version(self):
        self.db.run("BEGIN ISOLATION LEVEL REPEATABLE READ")
        self.assertEqual(self.ids(), [1])
        self.table.append(2)
        self.connect().run("INSERT INTO t VALUES (3)")
        self.assertEqual(self.ids(), [1])
        self.db.run("COMMIT")
        self.assertEqual(self.ids(), [1, 2, 3])

    def test_parallel_workers_get_the_version_and_credentials(self):
        self.db.run("INSERT INTO t SELECT generate_series(2, 10000)")
        self.table.append(0)
        self.db.run("""SET parallel_setup_cost = 0; SET parallel_tuple_cost = 0;
                       SET min_parallel_table_scan_size = 0; SET parallel_leader_participation = off""")
        plan = self.db.run("EXPLAIN (ANALYZE) SELECT sum(id::float8) FROM t")
        self.assertRegex(str(plan), "Workers Launched: [1-9]")
        self.assertEqual(self.db.run("SELECT count(*), sum(id::float8) FROM t"), [(10001, 50005000)])

    def test_concurrent_writer(self):
        def overtake(handler):
            self.table.append(2)
            handler.respond(*handler.forward())

        rule = (self.rest.inject(COMMIT, overtake) if self.is_managed else
                self.s3.inject(PUBLISH, overtake))
        self.db.run("INSERT INTO t VALUES (3)")
        self.assertEqual((rule.hits, self.ids(), self.table.published()), (1, [1, 2, 3], [0, 1, 2, 3]))

        self.db.run("BEGIN; UPDATE t SET v = 1 WHERE id = 1")
        self.connect().run("SELECT lake.rollback_to_snapshot('t', 0)")
        self.assertFails("COMMIT", "40001")

    def test_concurrent_sessions(self):
        sessions = [self.connect() for _ in range(3)]
        for first in range(2, 14, 3):
            inserts = [session.start(f"INSERT INTO t VALUES ({first + i})")
                       for i, session in enumerate(sessions)]
            self.assertEqual([insert.result() for insert in inserts], [None] * 3)
        self.assertEqual((self.ids(), self.table.published()), (list(range(1, 14)), list(range(14))))

    def test_repeated_query_makes_at_most_two_requests(self):
        self.db.run("INSERT INTO t VALUES (2)")
        for _ in range(2):
            self.ids()
            self.rest.clear()
            self.s3.clear()
        self.assertEqual(self.ids(), [1, 2])
        self.assertEqual((len(self.rest.log), len(self.s3.log)), (1, 0 if self.is_managed else 1))

    def commit_locally_during_lookups(self):
        """The executor then cannot take the planner's version."""
        def commit(handler):
            other.run("SELECT pg_current_xact_id()")
            handler.respond(*handler.forward())

        other = self.connect()
        self.rest.inject("GET .*/delta/.*/t$", commit, times=None)

    def test_repeated_query_on_a_busy_server(self):
        self.commit_locally_during_lookups()
        for _ in range(2):
            self.ids()
            self.db.run("BEGIN; ROLLBACK")
            self.rest.clear()
            self.s3.clear()
        self.assertEqual(self.ids(), [1])
        self.assertEqual((len(self.rest.log), len(self.s3.log)), (1, 0 if self.is_managed else 1),
                         [entry.request for entry in self.s3.log])
        self.table.append(2)
        self.assertEqual(self.ids(), [1, 2])

    def test_plans_on_a_busy_server_follow_own_changes(self):
        self.commit_locally_during_lookups()
        self.ids()
        self.db.run("INSERT INTO t SELECT generate_series(2, 1000)")
        self.assertIn("rows=1000 ", self.db.run("EXPLAIN TABLE t")[0][0])
        self.connect().run("ALTER TABLE t OPTIONS (ADD schema_changes 'lake'); ALTER TABLE t ADD added int")
        self.assertEqual(self.db.run("SELECT count(*), count(added) FROM t"), [(1000, 0)])

    def test_listed_format(self):
        query = "SELECT format FROM lake.table_list WHERE rel = 't'::regclass"
        self.assertEqual(self.db.run(query), [("delta",)])
        unity_client.request("DELETE", self.table.url)
        self.assertEqual(self.db.run(query), [(None,)])

    def test_expired_credentials_are_renewed(self):
        self.table.append(2)
        self.rest.clear()
        self.s3.inject("GET .*parquet", "expired_token")
        self.assertEqual(self.ids(), [1, 2])
        self.assertIn("/credentials?", self.rest.log[-1].request)

    def test_ordinary_role(self):
        def grant(securable, privilege):
            unity_client.request("PATCH", f"permissions/{securable}", {"changes": [
                {"principal": os.environ["UNITY_USER"], "add": [privilege]}]})

        self.db.run(f"""CREATE ROLE {self.name}; GRANT USAGE ON SCHEMA {self.name} TO {self.name};
            GRANT SELECT, INSERT ON t TO {self.name};
            CREATE USER MAPPING FOR {self.name} SERVER {self.unity} OPTIONS (token 'test-secret')""")
        self.assertEqual(self.ids(), [1])
        self.db.run(f"SET ROLE {self.name}")
        self.assertFails("TABLE t", "28000", "token")
        self.db.run(f"""RESET ROLE; ALTER USER MAPPING FOR {self.name} SERVER {self.unity}
            OPTIONS (SET token '{os.environ["UNITY_USER_TOKEN"]}'); SET ROLE {self.name}""")
        grant(f"catalog/{self.name}", "USE CATALOG")
        grant(f"schema/{self.name}.s", "USE SCHEMA")
        self.assertFails("TABLE t", "28000", "grant the privilege")
        grant(f"table/{self.name}.s.t", "SELECT")
        self.assertEqual(self.ids(), [1])
        self.assertFails("INSERT INTO t VALUES (2)", "28000", "MODIFY")
        grant(f"table/{self.name}.s.t", "MODIFY")
        self.db.run("INSERT INTO t VALUES (2)")
        self.db.run("BEGIN")
        self.assertEqual(self.ids(), [1, 2])
        self.table.append(3)
        self.db.run("RESET ROLE")
        self.assertEqual(self.ids(), [1, 2, 3])

    def test_catalog_keeps_the_files_and_the_name(self):
        self.db.run("DELETE FROM t")
        for sql, pattern in (
                ("lake.expire_snapshots('t', now(), 1)", "expiring versions"),
                ("lake.remove_orphan_files('t')", "manages the storage"),
                (f"lake.drop_table('{self.unity}', 's.t')", "dropping a Delta table"),
                (f"lake.drop_table('{self.unity}', 's.t', purge => true)", "dropping a Delta table"),
                (f"lake.rename_table('{self.unity}', 's.t', 's.u')", "renaming a Delta table")):
            self.assertFails("SELECT " + sql, "0A000", pattern)
        self.db.run("CALL lake.maintain('t')")
        self.assertEqual(self.ids("lake.at(NULL::t, snapshot => 1)", self.connect()), [1])

    def test_compaction(self):
        self.table.append(2)
        self.db.run("""SELECT lake.rewrite_data_files('t', options => '{"rewrite-all": "true"}')""")
        self.assertEqual((self.ids(), self.db.value("SELECT count(*) FROM lake.files('t')")), ([1, 2], 1))

    def test_replaced_table_gets_no_commit(self):
        self.db.run("BEGIN; INSERT INTO t VALUES (2)")
        before = self.table.published()
        unity_client.request("DELETE", self.table.url)
        Table(self, "t", self.is_managed)
        self.assertFails("COMMIT", "40001|42P01", "replaced")
        self.assertEqual((self.ids(), self.table.published()), ([], before))


class External(Scenario, UnityTest):
    is_managed = False

    def test_path_leads_to_the_same_table(self):
        self.db.run(f"""ALTER SERVER {self.name} OPTIONS (ADD allowed_locations '{self.table.location}');
            CREATE FOREIGN TABLE p () SERVER {self.name}
              OPTIONS (format 'delta', location '{self.table.location}');
            INSERT INTO p VALUES (2)""")
        self.db.run("INSERT INTO t VALUES (3)")
        self.assertEqual((self.ids(), self.ids("p")), ([1, 2, 3], [1, 2, 3]))

    def share_files(self, name):
        """Create table p, and an entry in the catalog for its files."""
        root = f"{os.environ['UNITY_LOCATION']}/{self.name}-own"
        self.db.run(f"""ALTER SERVER {self.name} OPTIONS (ADD allowed_locations '{root}');
            SET lakefdw.deletion_delay = 0;
            CREATE TABLE p (id int, v int) USING delta WITH (server = {self.name}, location = '{root}/p');
            INSERT INTO p VALUES (7)""")
        unity_client.request("POST", f"delta/v1/catalogs/{self.name}/schemas/s/tables", {
            "name": name, "location": f"{root}/p", "columns": COLUMNS, "table-type": "EXTERNAL",
            "protocol": {"min-reader-version": 1, "min-writer-version": 2}, "properties": {},
            "last-commit-timestamp-ms": 1})

    def check_keeps_files(self, name):
        self.assertEqual(self.db.run("SELECT lake.remove_orphan_files('p')"), [])
        self.db.run("DROP TABLE p")
        self.age_listings()
        deleted = f"SELECT deleted FROM lake.process_deletions('{self.name}')"
        self.assertEqual((self.db.value(deleted), self.ids(name, self.connect())), (0, [7]))

    def test_entry_keeps_the_files_of_a_dropped_table(self):
        self.share_files("shared")
        self.import_schema("LIMIT TO (shared)")
        self.check_keeps_files("shared")

    def test_replaced_entry_keeps_them_after_a_sync(self):
        unity_client.request("DELETE", self.table.url)
        self.share_files("t")
        self.db.run("SELECT lake.sync_table('t')")
        self.check_keeps_files("t")


class Managed(Scenario, UnityTest):
    is_managed = True

    def test_only_ratified_commits_count(self):
        second_time = self.table.append(2)
        self.table.append(98, ratify=False)
        put_actions(f"{self.table.location}/_delta_log/{3:020}.json", [self.table.add_action(99)])
        for session in self.db, self.connect():
            self.assertEqual(self.ids(session=session), [1, 2])
            self.assertEqual(session.run("SELECT snapshot_id FROM lake.snapshots('t')"), [(0,), (1,), (2,)])
            for at, expected in (self.first_time, [1]), (second_time, [1, 2]):
                self.assertEqual(self.ids(f"lake.at(NULL::t, as_of => to_timestamp({at}))", session), expected)

    def test_commit_publishes_a_full_backlog_and_a_checkpoint(self):
        with self.assertRaisesRegex(OSError, " 429 "):
            for row_id in range(2, 100):
                self.table.append(row_id)
        self.db.run(f"""SELECT lake.set_properties('t', '{{"delta.checkpointInterval": "1"}}')""")
        self.db.run(f"INSERT INTO t VALUES ({row_id})")
        self.assertEqual(self.table.published(), list(range(row_id + 2)))
        self.assertEqual(self.table.describe()["commits"], [])
        self.assertEqual(len(s3_client.list_keys(
            f"{key_of(self.table.location)}/_delta_log/{row_id + 1:020}.checkpoint")), 1)
        self.table.append(row_id + 1)
        self.assertEqual(self.ids(session=self.connect()), list(range(1, row_id + 2)))

    def test_publishing_is_no_conflict(self):
        """A version has the same identity before and after it is published."""
        self.db.run("BEGIN ISOLATION LEVEL SERIALIZABLE; UPDATE t SET v = 1")
        self.rest.inject(COMMIT, "status", status=400, body="{}")
        self.assertFails("INSERT INTO t VALUES (2)", ".....", session=self.connect())
        unity_client.request("POST", self.table.url, {
            "requirements": [{"type": "assert-table-uuid", "uuid": self.table.id}],
            "updates": [{"action": "set-latest-backfilled-version", "latest-published-version": 1}]})
        self.db.run("COMMIT")
        self.assertEqual(self.connect().run("TABLE t"), [(1, 1)])

    def test_failure_to_publish_is_a_warning(self):
        self.s3.inject(PUBLISH, "status", skip=1, status=403, code="AccessDenied", times=None)
        self.db.run("INSERT INTO t VALUES (2)")
        self.assertIn("version 2 of Delta table \"s.t\" was committed", self.db.connection.notices[-1])
        self.assertEqual((self.ids(session=self.connect()), self.table.published()), ([1, 2], [0, 1]))

    def test_lost_response_of_a_successful_commit(self):
        rule = self.rest.inject(COMMIT, "reset", applied=True)
        self.db.run("INSERT INTO t VALUES (2)")
        self.assertEqual((rule.hits, self.ids()), (1, [1, 2]))

    def test_lost_request(self):
        """It arrives after all, or another commit takes its version."""
        def lose(handler):
            delayed.append(handler.postpone())
            handler.fault_reset()

        resolve = "SELECT outcome FROM lake.resolve_commits() WHERE ident = 's.t'"
        for outcome, expected in ("committed", [1, 2]), ("failed", [1, 2, 3]):
            delayed = []
            self.rest.inject(COMMIT, lose)
            self.assertFails("INSERT INTO t VALUES (2)", "08007", "resolve_commits")
            if outcome == "failed":
                self.table.append(3)
            self.assertEqual(delayed[0]()[0], 200 if outcome == "committed" else 409)
            self.assertEqual((self.db.run(resolve), self.ids()), ([(outcome,)], expected))

    def test_path_is_refused(self):
        """The session has the table in its cache, and the log has every version."""
        self.db.run(f"""INSERT INTO t VALUES (2); COMMIT; TABLE t;
            ALTER SERVER {self.name} OPTIONS (ADD allowed_locations '{self.table.location}')""")
        self.assertFails(f"""CREATE FOREIGN TABLE p () SERVER {self.name}
                             OPTIONS (format 'delta', location '{self.table.location}')""",
                         "0A000", "only through its catalog.*IMPORT")
        self.db.run(f"""SET check_function_bodies = off; CREATE FOREIGN TABLE p (id int, v int)
                        SERVER {self.name} OPTIONS (format 'delta', location '{self.table.location}')""")
        for sql in "TABLE p", "INSERT INTO p VALUES (3)", "SELECT lake.remove_orphan_files('p')":
            self.assertFails(sql, "0A000", "only through its catalog")

    def test_changes_that_the_catalog_prohibits(self):
        def prohibit(handler):
            status, headers, body = handler.forward()
            handler.respond(status, headers, body.replace(b"allowed-maintenance-operations", b"x"))

        for row_id in range(2, 8):
            self.table.append(row_id)
        self.rest.inject("GET .*/delta/.*/t$", prohibit, times=None)
        self.assertFails("SELECT lake.rewrite_data_files('t')", "0A000", "does not permit")
        self.db.run("CALL lake.maintain('t')")
        self.assertEqual(self.table.describe()["latest-table-version"], 7)
        self.rest.clear()
        self.db.run("CALL lake.maintain('t')")
        self.assertEqual(self.table.describe()["latest-table-version"], 8)
        self.assertFails("""SELECT lake.unset_properties('t', '{io.unitycatalog.tableId}')""",
                         "0A000", "cannot change property")

    def test_hostile_name_of_a_commit(self):
        def escape(handler):
            status, headers, body = handler.forward()
            handler.respond(status, headers, body.replace(b'.json"', b'/../../x.json"'))

        self.rest.inject("GET .*/delta/.*/t$", escape)
        self.assertFails("TABLE t", "XX001", "list of the commits")


class Schema(UnityTest):
    def tables(self):
        return self.db.value(f"""SELECT array_agg(foreign_table_name::text ORDER BY foreign_table_name)
            FROM information_schema.foreign_tables WHERE foreign_table_schema = '{self.name}'""")

    def test_import_of_mixed_formats(self):
        def one_per_page(handler):
            handler.path += "&max_results=1"
            handler.respond(*handler.forward())

        Table(self, "external", False).append(1)
        Table(self, "managed", True).append(2)
        unity_client.request("POST", "tables", {
            "name": "text", "catalog_name": self.name, "schema_name": "s", "columns": [],
            "table_type": "EXTERNAL", "data_source_format": "CSV",
            "storage_location": f"{os.environ['UNITY_LOCATION']}/{self.name}-text"})
        self.db.run(f"""CREATE FOREIGN TABLE iceberg (id int) SERVER {self.unity}
                          OPTIONS (namespace 's', create_if_missing 'true');
                        INSERT INTO iceberg VALUES (3); COMMIT; DROP FOREIGN TABLE iceberg""")
        self.rest.inject(r"GET .*/tables\?catalog_name", one_per_page, times=None)
        self.assertRegex(self.import_schema(), r'^WARNING: +skipping lake table "text": .* neither')
        self.assertEqual(self.tables(), ["external", "iceberg", "managed"])
        self.assertEqual([self.ids(name) for name in self.tables()], [[1], [3], [2]])
        self.assertFails("INSERT INTO managed VALUES (4); INSERT INTO iceberg VALUES (4)", "0A000",
                         "one transaction")
        self.assertFails(f"CREATE TABLE d (id int) USING delta WITH (server = {self.unity})", "0A000",
                         "creating a table of this format")

    def test_server_without_the_delta_api(self):
        Table(self, "t", False)
        self.rest.inject("GET .*/delta/", "status", status=404, body="Not Found", times=None)
        self.assertRegex(self.import_schema(), r'(?s)skipping lake table "t".*Delta API failed')
        self.rest.inject(r"GET .*/tables\?catalog_name", "status", status=404, body="Not Found")
        self.assertRegex(self.import_schema(), "could not list the Delta tables")

    def test_check_server(self):
        Table(self, "t", True).append(1)
        steps = self.db.run(f"SELECT * FROM lake.check_server('{self.unity}')")
        self.assertIn('loaded lake table "s.t"', str(steps))
        self.assertNotIn("failed", [step[1] for step in steps])


if __name__ == "__main__":
    harness.main()
