"""Dropping and registering tables in a REST catalog, with races and lost responses.

Servers: s3 rest
"""

import json
import os
import urllib.request

import harness
from lifecycle_rest import RestSupport
from lifecycle_s3 import Entries

RENAME = "POST .*/rename"


def before(action):
    """Return a fault that calls action while the request is on its way."""
    return lambda handler: (action(), handler.respond(*handler.forward()))


class Drops(RestSupport, harness.LakeTest):
    """Starts with the tables t and other, each of which has one data file."""

    call = Entries.call

    def setUp(self):
        super().setUp()
        self.addCleanup(self.db.run, f"DROP SERVER {self.name} CASCADE")
        for table in "t", "other":
            self.create_table(table)
            self.db.run(f"INSERT INTO {table} VALUES (1, 0)")
        self.db.run("DROP FOREIGN TABLE other; SET lakefdw.deletion_delay = 0")
        self.drop = self.call("drop_table", "t")
        self.purge = self.call("drop_table", "t", extra=", purge => true")
        self.original = self.tables()

    def tables(self):
        """Return the UUID of each table, by name."""
        url = f"{os.environ['REST_URI']}/v1/namespaces/{self.name}/tables"
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as response:
            names = [identifier["name"] for identifier in json.load(response)["identifiers"]]
        return {name: self.request(name)["table-uuid"] for name in names}

    def queued(self):
        return self.db.value(f"SELECT count(*) FROM lake.deletion_queue WHERE server = '{self.name}'")

    def data_files(self):
        return [key.split("/")[2] for key in self.objects() if key.endswith(".parquet")]

    def reuse_name(self):
        self.rename("other", "t")

    def replace(self):
        self.rename("t", "moved")
        self.reuse_name()

    def assertDropped(self):
        self.assertEqual(self.tables(), {"other": self.original["other"]})

    def commit(self):
        self.request("t", {"action": "set-properties", "updates": {"theirs": "1"}})

    def while_files_are_read(self, action):
        self.db = self.connect()
        self.db.run("SET lakefdw.deletion_delay = 0")
        self.s3.inject("GET .*avro", before(action))

    def changes(self):
        return [entry.request.split("/")[-1] for entry in self.rest.log if not entry.request.startswith("GET")]

    def test_drop_is_one_request(self):
        self.rest.clear()
        self.db.run(self.drop)
        self.assertEqual(self.changes(), ["t?purgeRequested=false"])
        self.assertDropped()

    def test_purge_by_catalog_is_one_request(self):
        self.rest.clear()
        self.use_vended_credentials()
        self.db.run(self.purge)
        self.assertEqual((self.changes(), self.data_files()), (["t?purgeRequested=true"], ["other"]))

    def test_refusal_is_reported(self):
        self.rest.inject("DELETE", "status", status=403,
                         body='{"error": {"type": "ForbiddenException", "message": "ask the owner"}}')
        self.assertFails(self.purge, "28000", "ask the owner")
        self.assertEqual((self.tables(), self.queued()), (self.original, 0))

    def test_error_with_status_200(self):
        for pattern, sql in ("DELETE", self.purge), (RENAME, self.call("rename_table", "t", "u")):
            self.rest.inject(pattern, "status", status=200)
            self.assertFails(sql, "08007", "200")
            self.assertEqual((self.tables(), self.queued()), (self.original, 0))

    def test_lost_response_to_drop(self):
        rule = self.rest.inject("DELETE", "reset", times=None, applied=True)
        self.assertFails(self.purge, "08007")
        self.assertEqual((rule.hits, self.queued()), (1, 0))
        self.assertDropped()

    def test_replaced_while_files_are_queued(self):
        self.while_files_are_read(self.replace)
        self.assertFails(self.purge, "40001", "replaced")
        self.assertEqual(self.tables(), {"moved": self.original["t"], "t": self.original["other"]})
        self.assertEqual((self.data_files(), self.queued()), (["other", "t"], 0))

    def test_commit_while_files_are_queued(self):
        self.while_files_are_read(self.commit)
        self.db.run(self.purge)
        queued = self.db.run(f"SELECT DISTINCT path FROM lake.deletion_queue WHERE server = '{self.name}'")
        self.assertEqual(sorted(path.split("/", 3)[3] for path, in queued),
                         [key for key in self.objects() if "/t/" in key])

    def test_commit_before_purge_by_catalog(self):
        self.use_vended_credentials()
        self.while_files_are_read(self.commit)
        self.assertFails(self.purge, "55000", "concurrently")
        self.assertEqual(self.tables(), self.original)

    def test_renamed_before_drop(self):
        self.rest.inject("DELETE", before(lambda: self.rename("t", "moved")))
        self.assertFails(self.purge, "42P01")
        self.assertEqual(self.queued(), 0)

    def test_cancel(self):
        self.rest.inject("DELETE", "hang")
        future = self.db.start(self.drop)
        self.assertTrue(self.rest.stalled.wait(harness.TIMEOUT))
        self.db.connection.cancel()
        self.assertEqual((future.result(harness.TIMEOUT).pgcode, self.tables()), ("57014", self.original))

    def test_lost_response_to_registration(self):
        location = self.db.value(f"SELECT metadata_location FROM lake.tables('{self.name}', '{self.name}') "
                                 "WHERE table_name = 't'")
        register = self.call("register_table", "t", extra=f", '{location}'")
        self.db.run(self.drop)
        self.rest.inject("POST .*/register", "reset", applied=True)
        self.db.run(register)
        self.assertFails(register, "42P07")

    def test_lost_response_to_rename(self):
        self.rest.inject(RENAME, "reset", applied=True)
        self.db.run(self.call("rename_table", "t", "u"))
        self.assertEqual(self.db.run("TABLE t"), [(1, 0)])


if __name__ == "__main__":
    harness.main()
