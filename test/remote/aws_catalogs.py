"""The Glue and DynamoDB catalogs, and AWS roles.

Servers: minio moto
"""

import json
import os
import re

import faults
import harness
import s3_client
from aws_harness import AwsTest, error


def setUpModule():
    """Start a cluster whose own AWS credentials are those of the S3 server."""
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        del os.environ[name]
    os.environ.update(AWS_ACCESS_KEY_ID=os.environ["S3_ACCESS_KEY_ID"],
                      AWS_SECRET_ACCESS_KEY=os.environ["S3_SECRET_ACCESS_KEY"],
                      AWS_CONFIG_FILE=os.devnull, AWS_SHARED_CREDENTIALS_FILE=os.devnull,
                      AWS_EC2_METADATA_DISABLED="true")
    harness.use_private_cluster()
    harness.Session().run("CREATE EXTENSION lakefdw VERSION 'test'")


class CatalogTests:
    """Subclasses name the actions GET, CREATE, UPDATE, DELETE and LIST, and can move() a record."""

    def test_conformance(self):
        self.db.run("""CREATE FUNCTION suite(name) RETURNS int STRICT
                       LANGUAGE c AS '$libdir/lakefdw_test', 'lakefdw_catalog_suite'""")
        self.assertGreaterEqual(self.db.value(f"SELECT suite('{self.name}')"), 9)

    def test_check_server(self):
        self.create_table()
        self.db.run("INSERT INTO t VALUES (1)")
        steps = self.db.run(f"SELECT * FROM lake.check_server('{self.name}')")
        self.assertEqual([step[1] for step in steps], ["ok"] * 5, steps)

    def test_life_cycle(self):
        name = self.name
        self.create_table()
        self.db.run("INSERT INTO t VALUES (1), (2)")
        first = self.db.value("SELECT snapshot_id FROM lake.snapshots('t')")
        self.db.run("UPDATE t SET id = 3 WHERE id = 1; DELETE FROM t WHERE id = 2")
        self.db.run(f"IMPORT FOREIGN SCHEMA {name} FROM SERVER {name} INTO {name} OPTIONS (suffix '2')")
        self.assertEqual(self.ids("t2"), [3])
        self.db.run(f"SELECT lake.rollback_to_snapshot('t', {first})")
        self.assertEqual(self.db.value("""SELECT deleted_data_files_count
                                          FROM lake.expire_snapshots('t', now(), 1)"""), 1)
        self.age_listings()
        self.assertEqual(self.db.run("SELECT * FROM lake.remove_orphan_files('t')"), [])
        self.assertEqual(self.ids(), [1, 2])
        self.db.run("DROP FOREIGN TABLE t, t2")
        self.db.run(f"SELECT lake.drop_table('{name}', '{name}.t', purge => true)")
        self.db.run("SELECT lake.process_deletions()")
        self.assertEqual(self.objects(), [])

    def test_cherry_pick_and_merge(self):
        self.create_table()
        self.pick_and_merge()

    def test_commits_delete_old_versions(self):
        self.create_table()
        self.requests.clear()
        for i in range(40):
            self.db.run(f"INSERT INTO t VALUES ({i})")
        # The current version, ten in its log, and an incomplete batch
        self.assertLessEqual(sum(key.endswith(".metadata.json") for key in self.objects()), 1 + 10 + 16)
        self.assertEqual(self.sent(self.LIST) + self.sent("GetDatabases"), [])

    def test_commits_keep_versions_of_registered_twin(self):
        self.create_table()
        twin = self.db.value(f"SELECT metadata_location FROM lake.tables('{self.name}', '{self.name}')")
        self.db.run(f"SELECT lake.register_table('{self.name}', '{self.name}.twin', '{twin}')")
        for i in range(20):
            self.db.run(f"INSERT INTO t VALUES ({i})")
        self.assertIn(os.path.basename(twin), map(os.path.basename, self.objects()))

    def test_aborted_creation(self):
        self.db.run("BEGIN")
        self.create_table()
        self.db.run("INSERT INTO t VALUES (1); ROLLBACK")
        self.assertEqual(self.objects(), [])
        self.assertFails(f"SELECT lake.drop_table('{self.name}', '{self.name}.t')", "42P01")

    def test_lost_responses(self):
        self.db.run(f"SELECT lake.create_namespace('{self.name}', '{self.name}')")
        self.faults[self.CREATE] = [lambda h: h.fault_reset(applied=True)]
        self.create_table()
        self.faults[self.UPDATE] = [
            lambda h: h.fault_reset(applied=True),
            lambda h: h.fault_status(500, applied=True),
            lambda h: (h.forward(), error("OperationTimeoutException")(h))]
        for i in range(3):
            self.db.run(f"INSERT INTO t VALUES ({i})")
        self.assertEqual((self.ids(), len(self.sent(self.UPDATE))), ([0, 1, 2], 3))

    def test_requests_repeated_by_proxy(self):
        """The second copy of a request conflicts with the first."""
        self.create_table()
        self.faults[self.UPDATE] = [lambda h: (h.forward(), self.serve(h))]
        self.db.run("INSERT INTO t VALUES (1)")
        self.assertEqual(self.connect().run("SELECT id FROM t"), [(1,)])

    def test_repeated_requests_are_denied(self):
        """The credentials stop working between the two copies of a request."""
        def deny_copy(handler):
            handler.forward()
            error("AccessDeniedException")(handler)
        self.create_table()
        self.faults[self.UPDATE] = [deny_copy]
        self.db.run("INSERT INTO t VALUES (1)")

        def deny_reload(handler):
            self.faults[self.GET] = [error("AccessDeniedException")]
            deny_copy(handler)
        self.faults[self.UPDATE] = [deny_reload]
        self.assertFails("INSERT INTO t VALUES (2)", "28000", "AccessDenied.*files have been kept")
        self.assertEqual(self.connect().run("SELECT id FROM t ORDER BY id"), [(1,), (2,)])

    def conflict_with_copy(self, handler):
        """Report a conflict, and apply the request after the next read."""
        self.faults[self.GET] = [faults.respond_after(handler.postpone())]
        error(self.CONFLICT)(handler)

    def test_conflict_with_a_copy_in_progress(self):
        """The first copy takes effect just after we have looked for it."""
        self.create_table()
        self.faults[self.UPDATE] = [self.conflict_with_copy] * 2
        self.db.run("INSERT INTO t VALUES (0)")
        self.assertFails("BEGIN ISOLATION LEVEL SERIALIZABLE; INSERT INTO t VALUES (1); COMMIT", "08007")
        self.assertEqual(self.connect().run("SELECT id FROM t ORDER BY id"), [(0,), (1,)])

    def tables(self):
        return dict(self.db.run(f"SELECT table_name, metadata_location FROM lake.tables('{self.name}')"))

    def purge(self):
        return f"SELECT lake.drop_table('{self.name}', '{self.name}.t', purge => true)"

    def queued_tables(self):
        paths = self.db.run(f"SELECT path FROM lake.deletion_queue WHERE server = '{self.name}'")
        return {re.search(r"\.db/(\w+)-", path)[1] for path, in paths}

    def test_table_replaced_while_files_are_queued(self):
        self.create_table()
        self.create_table("other")
        self.s3.inject("GET .*list-type=2", lambda h: (
            self.move("t", "moved"), self.move("other", "t"), h.respond(*h.forward())))
        self.assertFails(self.purge(), "40001", "replaced")
        self.assertEqual((sorted(self.tables()), self.queued_tables()), (["moved", "t"], set()))

    def test_table_renamed_before_drop(self):
        self.create_table()
        self.before(self.DELETE, lambda: self.move("t", "moved"))
        self.assertFails(self.purge(), "42P01")
        self.assertEqual(self.queued_tables(), set())

    def test_throttling_by_a_copy_in_progress(self):
        self.create_table()
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (max_attempts '1')")
        self.faults[self.UPDATE] = [error("ThrottlingException")]
        self.assertFails("INSERT INTO t VALUES (1)", "58030", "Throttling.*files have been kept")
        self.call(self.UPDATE, **self.sent(self.UPDATE)[0])
        self.assertEqual(self.db.run(f"SELECT outcome FROM lake.resolve_commits('{self.name}')"),
                         [("committed",)])
        self.assertEqual(self.connect().run("SELECT id FROM t"), [(1,)])

    def test_request_repeated_after_many_commits(self):
        """When the second copy is rejected, the metadata log no longer reaches our commit."""
        def repeat_later(handler):
            handler.forward()
            for i in range(2, 14):
                other.run(f"INSERT INTO t VALUES ({i})")
            self.serve(handler)
        self.create_table()
        self.db.run("INSERT INTO t VALUES (1)")
        # Commits from this database would wait for ours.
        self.db.run(f"CREATE DATABASE {self.name}")
        other = harness.Session(dbname=self.name)
        self.addCleanup(other.close)
        self.create_server(other)
        other.run(f"IMPORT FOREIGN SCHEMA {self.name} FROM SERVER {self.name} INTO public")
        # On a busy machine, the other commits can outlast the default timeouts.
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (stall_timeout '10min'); SET lakefdw.commit_timeout = '10min'")
        self.faults[self.UPDATE] = [repeat_later]
        self.db.run("SELECT lake.create_tag('t', 'first')")
        self.assertEqual(self.ids(), list(range(1, 14)))
        self.assertEqual(self.db.run("SELECT count(*) FROM lake.refs('t')"), [(2,)])

    def test_delayed_commit(self):
        self.create_table()
        self.faults[self.UPDATE] = [lambda h: h.fault_reset()]
        self.assertFails("INSERT INTO t VALUES (1)", "08007")
        self.assertEqual(self.ids(), [])
        self.call(self.UPDATE, **self.sent(self.UPDATE)[0])
        self.assertEqual(self.db.run(f"SELECT outcome FROM lake.resolve_commits('{self.name}')"),
                         [("committed",)])
        self.assertEqual(self.ids(), [1])

    def test_lost_race(self):
        self.create_table()
        self.faults[self.UPDATE] = [lambda h: h.fault_reset()]
        self.assertFails("INSERT INTO t VALUES (1)", "08007")
        self.before(self.UPDATE, lambda: self.call(self.UPDATE, **self.sent(self.UPDATE)[0]))
        self.db.run("INSERT INTO t VALUES (2)")
        self.assertEqual((self.ids(), len(self.sent(self.UPDATE))), ([1, 2], 3))

    def test_errors(self):
        self.create_table()
        files = self.objects()
        self.faults[self.UPDATE] = [error("AccessDeniedException")]
        self.assertFails("INSERT INTO t VALUES (1)", "28000", "AccessDenied")
        self.assertEqual(self.objects(), files)
        self.faults[self.UPDATE] = [error("ThrottlingException")]
        self.db.run("INSERT INTO t VALUES (1)")
        self.faults[self.GET] = [error("InvalidSignatureException", "expired\ntest-secret"),
                                 lambda h: h.fault_status(400, body="<html>"),
                                 lambda h: h.fault_status(200, body="[]"),
                                 lambda h: h.fault_oversized()]
        for sqlstate in "28000", "58030", "XX001", "54000":
            self.assertFails("TABLE t", sqlstate)
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (SET {self.catalog}_endpoint 'http://127.0.0.1:1')")
        self.assertFails("TABLE t", "08006")
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (DROP region)")
        self.assertFails("TABLE t", "HV002", "no region")

    def test_paging(self):
        name = self.name
        sql = f"IMPORT FOREIGN SCHEMA {name} FROM SERVER {name} INTO {name} OPTIONS (suffix '2')"
        items, output_token, input_token, token = self.PAGING
        self.create_table()
        last = json.dumps(self.call(self.LIST, DatabaseName=name, TableName="iceberg"))
        empty = json.dumps({items: [], output_token: token})
        self.faults[self.LIST] = [lambda h, page=page: h.fault_status(200, body=page)
                                  for page in (empty, empty, empty, last)]
        self.assertFails(sql, "54000", "does not end")
        self.db.run(sql)
        self.assertEqual((self.ids("t2"), self.sent(self.LIST)[-1][input_token]), ([], token))


class Glue(CatalogTests, AwsTest):
    catalog = "glue"
    CONFLICT = "ConcurrentModificationException"
    GET, CREATE, UPDATE, DELETE, LIST = "GetTable", "CreateTable", "UpdateTable", "DeleteTable", "GetTables"
    PAGING = "TableList", "NextToken", "NextToken", "next"

    def record(self):
        return self.call("GetTable", DatabaseName=self.name, Name="t")["Table"]

    def move(self, old, new):
        parameters = self.call("GetTable", DatabaseName=self.name, Name=old)["Table"]["Parameters"]
        self.call("CreateTable", DatabaseName=self.name, TableInput={"Name": new, "Parameters": parameters})
        self.call("DeleteTable", DatabaseName=self.name, Name=old)

    def test_concurrent_edit_is_preserved(self):
        self.create_table()
        old = self.record()
        edit = {"Name": "t", "Description": "orders", "Owner": "sales", "Retention": 7,
                "TableType": "EXTERNAL_TABLE", "Parameters": old["Parameters"] | {"team": "a"},
                "StorageDescriptor": old["StorageDescriptor"] | {"InputFormat": "custom"}}
        self.before("UpdateTable",
                    lambda: self.call("UpdateTable", DatabaseName=self.name, TableInput=edit))
        self.db.run("INSERT INTO t VALUES (1)")
        first, second = (body["TableInput"] for body in self.sent("UpdateTable"))
        edit["Parameters"] |= {"metadata_location": first["Parameters"]["metadata_location"],
                               "previous_metadata_location": old["Parameters"]["metadata_location"]}
        self.assertEqual((second, self.ids()), (edit, [1]))

    def test_aborted_creation_spares_a_changed_table(self):
        self.db.run("BEGIN")
        self.create_table()
        parameters = self.record()["Parameters"] | {"metadata_location": "s3://other/commit"}
        self.call("UpdateTable", DatabaseName=self.name, TableInput={"Name": "t", "Parameters": parameters})
        self.db.run("ROLLBACK")
        self.assertEqual((self.record()["Parameters"], len(self.objects())), (parameters, 1))

    def test_aborted_creation_that_cannot_be_dropped(self):
        self.db.run("BEGIN")
        self.create_table()
        self.faults["DeleteTable"] = [error("AccessDeniedException")]
        self.db.run("ROLLBACK")
        self.create_table()
        self.assertEqual((self.ids(), len(self.sent("CreateTable"))), ([], 1))

    def test_other_tables_and_locations(self):
        name = self.name
        self.db.run(f"""SELECT lake.create_namespace('{name}', '{name}',
                            '{{"location": "{self.options['warehouse']}/custom"}}')""")
        self.create_table()
        self.assertIn("/custom/t-", self.objects()[0])
        self.call("CreateTable", DatabaseName=name, TableInput={"Name": "hive"})
        self.assertFails(f"SELECT lake.drop_table('{name}', '{name}.hive')", "0A000", "not an Iceberg")
        self.assertFails(f"SELECT lake.rename_table('{name}', '{name}.t', '{name}.u')", "0A000")
        self.assertFails(f"SELECT lake.create_namespace('{name}', 'a.b')", "22023", "Glue name")
        self.call("UpdateTable", DatabaseName=name, TableInput={"Name": "t", "Parameters": {
            "table_type": "iceberg", "metadata_location": "/etc/passwd"}})
        self.assertFails("TABLE t", "42501")

    def test_import_of_delta_tables(self):
        name, location = self.name, f"{self.options['warehouse']}/delta"
        self.db.run(f"""SELECT lake.create_namespace('{name}', '{name}');
            CREATE FOREIGN TABLE d (id int) SERVER {name}
                OPTIONS (format 'delta', location '{location}', create_if_missing 'true');
            INSERT INTO d VALUES (7)""")
        self.call("CreateTable", DatabaseName=name, TableInput={
            "Name": "athena", "Parameters": {"table_type": "DELTA"}, "StorageDescriptor": {"Location": location}})
        self.call("CreateTable", DatabaseName=name, TableInput={
            "Name": "spark", "Parameters": {"spark.sql.sources.provider": "delta"},
            "StorageDescriptor": {"Location": location + "-__PLACEHOLDER__",
                                  "SerdeInfo": {"Parameters": {"path": location}}}})
        self.db.run(f"IMPORT FOREIGN SCHEMA {name} FROM SERVER {name} INTO {self.db.value('SELECT current_schema')}")
        self.assertEqual(self.db.run("SELECT * FROM athena, spark"), [(7, 7)])


class DynamoDb(CatalogTests, AwsTest):
    catalog = "dynamodb"
    CONFLICT = "TransactionConflictException"
    GET, CREATE, UPDATE, DELETE, LIST = "GetItem", "PutItem", "UpdateItem", "DeleteItem", "Scan"
    PAGING = "Items", "LastEvaluatedKey", "ExclusiveStartKey", {"identifier": {"S": "a"}}

    def move(self, old, new):
        key = {"identifier": {"S": f"{self.name}.{old}"}, "namespace": {"S": self.name}}
        item = self.call("DeleteItem", TableName="iceberg", Key=key, ReturnValues="ALL_OLD")["Attributes"]
        self.call("PutItem", TableName="iceberg", Item=item | {"identifier": {"S": f"{self.name}.{new}"}})

    def test_new_name_taken_by_twin(self):
        """Finding our table under the new name does not prove that we have renamed it."""
        self.create_table()
        register = f"SELECT lake.register_table('{self.name}', '{self.name}.twin', '{self.tables()['t']}')"
        self.db.run(register)
        self.before("TransactWriteItems", lambda: self.move("twin", "u"))
        self.assertFails(f"SELECT lake.rename_table('{self.name}', '{self.name}.t', '{self.name}.u')", "42P07")

    def test_table_replaced_before_rename_or_drop(self):
        self.create_table()
        self.create_table("other")
        before = self.tables()
        for action, sql, sqlstate in (
                ("TransactWriteItems", f"SELECT lake.rename_table('{self.name}', '{self.name}.t', 'a.u')", "42P01"),
                (self.DELETE, f"SELECT lake.drop_table('{self.name}', '{self.name}.t')", "40001")):
            self.before(action, lambda: (self.move("t", "moved"), self.move("other", "t")))
            self.assertFails(sql, sqlstate)
            self.move("t", "other")
            self.move("moved", "t")
        self.assertEqual(self.tables(), before)

    def test_drop_is_retried_after_commit(self):
        self.create_table()
        self.faults[self.UPDATE] = [lambda h: h.fault_reset()]
        self.assertFails("INSERT INTO t VALUES (1)", "08007")
        self.before(self.DELETE, lambda: self.call(self.UPDATE, **self.sent(self.UPDATE)[0]))
        self.db.run(f"SELECT lake.drop_table('{self.name}', '{self.name}.t')")
        self.assertEqual((self.tables(), len(self.sent(self.DELETE))), ({}, 2))

    def test_repeated_commit_to_renamed_table(self):
        self.create_table()
        self.create_table("other")
        for renames in [("t", "moved")], [("t", "moved"), ("other", "t")]:
            self.faults[self.UPDATE] = [lambda h: (h.forward(), [self.move(*r) for r in renames], self.serve(h))]
            self.assertFails("INSERT INTO t VALUES (1)", "08007")
            self.move("moved", "t")
        self.assertEqual(self.connect().run("SELECT id FROM t"), [(1,), (1,)])

    def test_rename_and_layout(self):
        name = self.name
        self.create_table()
        self.db.run("INSERT INTO t VALUES (1)")
        self.db.run(f"SELECT lake.rename_table('{name}', '{name}.t', 'a.b.u')")
        items = {(item.pop("identifier")["S"], item.pop("namespace")["S"]):
                 {key: "".join(value) for key, value in item.items()}
                 for item in self.call("Scan", TableName="iceberg")["Items"]}
        common = {"v": "S", "created_at": "N", "updated_at": "N"}
        self.assertEqual(items, {
            ("NAMESPACE", name): common, ("NAMESPACE", "a.b"): common,
            ("a.b.u", "a.b"): common | {"p.table_type": "S", "p.metadata_location": "S",
                                        "p.previous_metadata_location": "S"}})
        self.db.run(f'IMPORT FOREIGN SCHEMA "a.b" FROM SERVER {name} INTO {name}')
        self.assertEqual(self.ids("u"), [1])
        self.db.run(f"ALTER SERVER {name} OPTIONS (dynamodb_table 'other')")
        self.assertFails("TABLE u", "42704", 'DynamoDB table "other" does not exist')


class Credentials(AwsTest):
    catalog = "glue"

    def alter_mapping(self, options):
        return f"ALTER USER MAPPING FOR PUBLIC SERVER {self.name} OPTIONS ({options})"

    def test_assume_role(self):
        """MinIO verifies the signatures of both the STS and the S3 requests."""
        sts = self.proxy(os.environ["S3_ENDPOINT"])
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (sts_endpoint '{sts.url}')")
        self.db.run(self.alter_mapping(f"role_arn '{os.environ['S3_ROLE_ARN']}'"))
        self.create_table()
        self.db.run("INSERT INTO t VALUES (1)")
        self.assertEqual((self.ids(), len(sts.log)), ([1], 1))
        self.assertIn("x-amz-security-token", self.aws.log[-1].headers)
        self.faults["GetTable"] = [error("ExpiredTokenException")]
        self.assertEqual((self.ids(), len(sts.log)), ([1], 2))
        self.db.run(self.alter_mapping("SET secret_access_key 'wrong'"))
        self.assertFails("TABLE t", "28000", "could not assume")

    def test_server_credentials(self):
        name = self.name
        self.create_table()
        self.db.run(self.alter_mapping("DROP access_key_id, DROP secret_access_key"))
        self.assertFails("TABLE t", "28000")
        self.db.run(self.alter_mapping("use_server_credentials 'true'"))
        self.db.run("INSERT INTO t VALUES (1)")
        self.db.run(self.alter_mapping("profile 'other'"))
        self.assertFails("TABLE t", "28000", 'profile "other"')
        self.db.run(f"CREATE ROLE {name} IN ROLE pg_read_server_files;"
                    f"ALTER SERVER {name} OWNER TO {name}")
        self.assertFails("TABLE t", "42501", "superuser owns")
        self.assertFails(f"SET ROLE {name}; " + self.alter_mapping("role_arn 'admin'"),
                         "42501", "Only superusers")


if __name__ == "__main__":
    harness.main()
