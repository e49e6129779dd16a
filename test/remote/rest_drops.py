"""Dropping and registering tables in a REST catalog, with races and repeated requests.

Servers: s3 rest
"""

import json
import os
import urllib.request

import harness
from lifecycle_rest import RestSupport
from lifecycle_s3 import Entries

RENAME = "POST .*/rename"
LOAD_ALIAS = "GET .*/dropped_"


def repeat(meanwhile=list):
    """Return a fault that sends a request twice, and answers with the second response."""
    return lambda handler: (handler.forward(), meanwhile(), handler.respond(*handler.forward()))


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

    def assertDropped(self, other="other"):
        self.assertEqual(self.tables(), {other: self.original["other"]})

    def assertReplacementSurvives(self, sql, sqlstate="40001"):
        self.assertFails(sql, sqlstate, "replaced")
        self.assertEqual(self.tables(), {"moved": self.original["t"], "t": self.original["other"]})
        self.assertEqual((self.data_files(), self.queued()), (["other", "t"], 0))

    def test_repeated_purge_spares_new_table(self):
        self.use_vended_credentials()
        self.rest.inject("DELETE", repeat(self.reuse_name))
        self.db.run(self.purge)
        self.assertDropped(other="t")
        self.assertEqual(self.data_files(), ["other"])

    def test_repeated_requests(self):
        self.rest.inject(RENAME, repeat(self.reuse_name))
        self.rest.inject("DELETE", repeat())
        self.db.run(self.purge)
        self.assertDropped(other="t")
        self.assertGreater(self.queued(), 0)

    def test_repeated_requests_are_denied(self):
        for status in 401, 403:
            self.rest.clear()
            self.rest.inject(RENAME, "status", status=status, applied=True)
            self.db.run(self.call("rename_table", "t", "u"))
            self.db.run(self.call("rename_table", "u", "t"))
        self.rest.inject("DELETE", "status", status=403, applied=True)
        self.db.run(self.purge)
        self.assertDropped()
        self.assertGreater(self.queued(), 0)

    def test_error_with_status_200(self):
        for pattern, sql in ("DELETE", self.purge), (RENAME, self.call("rename_table", "t", "u")):
            self.rest.inject(pattern, "status", status=200)
            self.assertFails(sql, "08006|08007", "200")
            self.assertEqual((self.tables(), self.queued()), (self.original, 0))

    def test_lost_responses(self):
        self.rest.inject(f"DELETE|{RENAME}", "reset", times=2, applied=True)
        self.db.run(self.drop)
        self.assertDropped()

    def test_replaced_before_drop(self):
        self.rest.inject(f"DELETE|{RENAME}", before(self.replace))
        self.assertReplacementSurvives(self.drop)

    def test_replaced_before_purge_by_catalog(self):
        self.use_vended_credentials()
        self.rest.inject(f"DELETE|{RENAME}", before(self.replace))
        self.assertReplacementSurvives(self.purge, "55000")

    def test_replaced_while_files_are_queued(self):
        self.db = self.connect()
        self.s3.inject("GET .*avro", before(self.replace))
        self.assertReplacementSurvives(self.purge)

    def commit(self):
        self.request("t", {"action": "set-properties", "updates": {"theirs": "1"}})

    def test_commit_before_purge(self):
        self.rest.inject(f"DELETE|{RENAME}", before(self.commit))
        self.db.run(self.purge)
        queued = self.db.run(f"SELECT DISTINCT path FROM lake.deletion_queue WHERE server = '{self.name}'")
        self.assertEqual(sorted(path.split("/", 3)[3] for path, in queued),
                         [key for key in self.objects() if "/t/" in key])

    def test_commit_before_purge_by_catalog(self):
        self.use_vended_credentials()
        self.rest.inject(f"DELETE|{RENAME}", before(self.commit))
        self.assertFails(self.purge, "55000", "concurrently")
        self.assertEqual(self.tables(), self.original)

    def test_purge_by_catalog_needs_rename(self):
        self.use_vended_credentials()
        for pattern, sqlstate in (RENAME, "0A000"), ("DELETE", "28000"):
            self.rest.inject(pattern, "status", status=403)
            self.assertFails(self.purge, sqlstate)
            self.assertEqual(self.tables(), self.original)

    def test_failure_restores_name(self):
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (max_attempts '1')")
        for pattern, status, sqlstate in ("DELETE", 403, "28000"), ("DELETE", 503, "58030"), \
                                         (LOAD_ALIAS, 503, "58030"), (RENAME, 429, "58030"):
            self.rest.clear()
            self.rest.inject(pattern, "status", times=None, status=status, after=LOAD_ALIAS)
            self.assertFails(self.purge, sqlstate)
            self.assertEqual((self.tables(), self.queued()), (self.original, 0))

    def assertAliasIsReported(self):
        error = self.db.error(self.drop)
        alias, = self.tables().keys() - {"t", "other"}
        self.assertRegex(f"{error.pgcode} {error}", f'08007 .*renamed to "{self.name}.{alias}"')

    def test_error_reports_temporary_name(self):
        self.rest.inject("DELETE", lambda h: (self.reuse_name(), h.fault_status(403)))
        self.assertAliasIsReported()

    def fail_renewal_after_rename(self, times):
        """A proxy repeats the rename, and the token expires between the two copies."""
        self.db.run(f"ALTER USER MAPPING FOR PUBLIC SERVER {self.name} OPTIONS (credential 'id:test-secret')")
        self.rest.inject(RENAME, "status", status=401, applied=True)
        self.rest.inject("POST /v1/oauth", "status", status=401, after=RENAME, times=times)

    def test_failed_renewal_restores_name(self):
        self.fail_renewal_after_rename(times=1)
        self.assertFails(self.drop, "28000")
        self.assertEqual(self.tables(), self.original)

    def test_failed_renewals_report_temporary_name(self):
        self.fail_renewal_after_rename(times=None)
        self.assertAliasIsReported()

    def test_privileges_revoked_after_rename(self):
        self.rest.inject(RENAME, "status", status=403, applied=True)
        self.rest.inject("", "status", status=403, after=RENAME, times=None)
        self.assertAliasIsReported()

    def test_late_rename_moves_new_table(self):
        copies = []
        self.rest.inject(RENAME, lambda h: (copies.append(h.postpone()), h.respond(*h.forward())))
        self.db.run(self.drop)
        self.reuse_name()
        copies[0]()
        alias = self.db.value(f"SELECT table_name FROM lake.tables('{self.name}', '{self.name}')")
        self.assertRegex(alias, "^dropped_")
        self.db.run(self.call("rename_table", alias, "t"))
        self.assertDropped(other="t")

    def test_privileges_by_name(self):
        """Renaming t is allowed, but no request for the new name is."""
        self.rest.inject("(GET|DELETE) .*/dropped_", "status", status=403, times=None)
        self.rest.inject(RENAME, "status", status=403, skip=1, times=None)
        self.db.run(self.drop)
        self.assertDropped()
        self.db.run("BEGIN")
        self.create_table("u")
        self.db.run("ROLLBACK")
        self.assertIn("could not remove new table", self.db.connection.notices[-1])
        self.assertCountEqual(self.tables(), ["other", "u"])

    def test_temporary_failure_is_no_refusal(self):
        self.rest.inject(LOAD_ALIAS, "status", status=503, times=None)
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (max_attempts '1')")
        self.assertFails(self.drop, "58030")
        self.assertEqual(self.tables(), self.original)

    def test_cancel(self):
        self.rest.inject("DELETE", "hang")
        future = self.db.start(self.drop)
        self.assertTrue(self.rest.stalled.wait(harness.TIMEOUT))
        self.db.connection.cancel()
        self.assertRegex(str(future.result(harness.TIMEOUT)), "renamed to .*dropped_")
        self.assertEqual(self.db.value("SELECT 1"), 1)

    def test_catalog_refuses_temporary_name(self):
        location = self.db.value(f"SELECT metadata_location FROM lake.tables('{self.name}', '{self.name}') "
                                 "WHERE table_name = 't'")
        refusals = [(RENAME, status) for status in (400, 403, 404, 405, 406, 500, 501)]
        for pattern, status in refusals + [(LOAD_ALIAS, 403), ("DELETE .*/dropped_", 403)]:
            self.rest.clear()
            self.rest.inject(pattern, "status", times=None, status=status, after=LOAD_ALIAS)
            self.db.run(self.drop)
            self.assertDropped()
            self.db.run(self.call("register_table", "t", extra=f", '{location}'"))

    def test_replaced_without_rename(self):
        self.rest.inject(RENAME, lambda h: (self.replace(), h.fault_status(403)))
        self.assertReplacementSurvives(self.purge)

    def test_renamed_before_drop_without_rename(self):
        """The response is the same as that to a repeated request."""
        self.rest.inject(RENAME, "status", status=403)
        self.rest.inject("DELETE", before(lambda: self.rename("t", "moved")))
        self.assertFails(self.purge, "08007", "dropped or renamed")
        self.assertEqual(self.queued(), 0)

    def test_repeated_registration(self):
        location = self.db.value(f"SELECT metadata_location FROM lake.tables('{self.name}', '{self.name}') "
                                 "WHERE table_name = 't'")
        register = self.call("register_table", "t", extra=f", '{location}'")
        for fault in repeat(), lambda h: h.fault_reset(applied=True):
            self.db.run(self.drop)
            self.rest.inject("POST .*/register", fault)
            self.db.run(register)
        self.assertFails(register, "42P07")
        self.db.run(self.drop)
        self.rest.inject("POST .*/register", before(self.reuse_name))
        self.assertFails(register, "42P07")

    def test_lost_response_to_rename(self):
        self.rest.inject(RENAME, "reset", applied=True)
        self.db.run(self.call("rename_table", "t", "u"))
        self.assertEqual(self.db.run("TABLE t"), [(1, 0)])


if __name__ == "__main__":
    harness.main()
