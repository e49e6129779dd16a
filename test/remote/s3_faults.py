"""Network faults and crashes on S3, with the hosted and file catalogs.

Servers: s3
"""

import os
import pathlib
import signal
import time

import faults
import harness
import s3_client

setUpModule = harness.use_private_cluster


class Hosted(faults.Retries, faults.Resources, faults.Interruptions, faults.FaultTest):
    LARGE_INSERT = """INSERT INTO large SELECT repeat(md5(g::text), 300)
                      FROM generate_series(1, 2000) g"""

    def create_large_table(self):
        self.create_table("large", "v text",
                          properties='{"write.parquet.compression-codec": "uncompressed"}')

    def test_faults_in_multipart_upload(self):
        self.create_large_table()
        rules = [self.s3.inject("PUT .*partNumber=1", "reset", applied=True),
                 self.s3.inject("PUT .*partNumber=2", "status", status=503),
                 self.s3.inject("POST .*uploadId", "status", status=200, code="InternalError"),
                 self.s3.inject("POST .*uploadId", "reset", applied=True)]
        self.db.run(self.LARGE_INSERT)
        self.assertEqual([rule.hits for rule in rules], [1] * 4)
        self.assertEqual(self.connect().value("SELECT count(DISTINCT md5(v)) FROM large"), 2000)

    def test_error_with_status_200_aborts_upload(self):
        self.create_large_table()
        self.alter_server("max_attempts '2'")
        self.s3.inject("POST .*uploadId", "status", times=None, status=200, code="InternalError")
        self.assertFails(self.LARGE_INSERT, "58030", "InternalError")
        self.assertEqual(self.db.run("TABLE large"), [])
        self.assertEqual([entry.status for entry in self.s3.log
                          if entry.request.startswith("DELETE") and "uploadId" in entry.request], [204])

    def test_cancel_of_a_stalled_upload(self):
        self.create_large_table()
        insert = "INSERT INTO t VALUES (1, 1)"
        for pattern, sql in [("PUT", insert), ("PUT|POST|DELETE", insert),
                             ("PUT|POST .*delete|DELETE", self.LARGE_INSERT)]:
            with self.subTest(pattern):
                # The best of several attempts, because the machine may be busy
                self.assertTrue(any(self.cancel_latency(pattern, sql, {"fault": "hang"}) < 0.1
                                    for _ in range(20)))

    def test_cancel_between_requests(self):
        def latency(is_caught):
            session = self.connect()
            session.run("SET lakefdw.write_memory = '16MB'")
            # The test cancels the statement once it waits for this lock.
            self.db.run("SELECT pg_advisory_lock(1)")
            pending = session.start(f"""DO $$ BEGIN
                {self.LARGE_INSERT}; PERFORM pg_advisory_xact_lock(1);
                {"EXCEPTION WHEN query_canceled THEN NULL;" if is_caught else ""} END $$""")
            harness.wait_for(lambda: pending.done() or
                             self.db.value(f"SELECT pg_blocking_pids({session.pid})"))
            rule = self.s3.inject("", "hang", times=None)
            started = time.monotonic()
            os.kill(session.pid, signal.SIGINT)
            error = pending.result()
            elapsed = time.monotonic() - started
            self.assertEqual(error and error.pgcode, None if is_caught else "57014")
            self.db.run("SELECT pg_advisory_unlock(1)")
            self.clear()
            session.close()
            return elapsed if rule.hits else 1

        # Small row groups make the upload start before the commit.
        self.create_table("large", "v text", properties="""{
            "write.parquet.compression-codec": "uncompressed",
            "write.parquet.row-group-size-bytes": "1000000"}""")
        for is_caught in False, True:
            with self.subTest(is_caught=is_caught):
                self.assertTrue(any(latency(is_caught) < 0.1 for _ in range(20)))

    def test_stalled_request_is_retried(self):
        self.alter_server("stall_timeout '1s', max_attempts '60'")
        rule = self.s3.inject("GET", "hang")
        self.assertMatchesModel()
        self.assertEqual(rule.hits, 1)

    def test_wrong_credentials(self):
        self.db.run("TABLE t")
        self.db.run(f"ALTER USER MAPPING FOR PUBLIC SERVER {self.name} "
                    "OPTIONS (SET secret_access_key 'wrong-test-secret')")
        for sql in "TABLE t", "SELECT count(*) FROM t", "SELECT lake.snapshots('t')":
            self.assertFails(sql, "28000")

    def test_unreachable_endpoint(self):
        self.alter_server("SET endpoint 'http://127.0.0.1:1', max_attempts '2'")
        self.assertFails("TABLE t", "08006", r"endpoint 127\.0\.0\.1:1\)")

    def test_errors_name_their_cause(self):
        for pattern, response in [
                ("(?i:expired)", dict(status=400, code="ExpiredToken")),
                ("clock", dict(status=403, code="RequestTimeTooSkewed")),
                ("region.*eu-west-3", dict(status=301, code="PermanentRedirect",
                                           headers={"x-amz-bucket-region": "eu-west-3"}))]:
            self.clear()
            self.s3.inject("", "status", times=None, **response)
            self.assertFails("TABLE t", "(?!XX000).....", pattern, self.connect())

    def test_secrets_are_not_disclosed(self):
        session = self.connect()
        session.run("SET log_min_messages = debug5; SET debug_print_plan = on")
        self.s3.inject("", "reset")
        plan = session.run("EXPLAIN (ANALYZE, VERBOSE) UPDATE t SET v = 1")
        log = pathlib.Path(os.environ["PGHOST"], "server.log").read_bytes()
        objects = [s3_client.request("GET", key) for key in self.objects()]
        self.assertTrue(objects)
        self.assertFalse(os.environ["S3_SECRET_ACCESS_KEY"] in str([plan, log, objects, self.s3.log]))


class File(faults.Retries, faults.Interruptions, faults.UnknownOutcomes, faults.DroppedTables,
           faults.FaultTest):
    catalog = "file"

    def test_endless_listing(self):
        self.check_endless_listing("GET .*list-type")

    def test_listing_skips_a_denied_table(self):
        self.create_table("secret")
        # The second pattern leaves listings alone, as a policy on objects does.
        for pattern in ".*secret", "(GET|HEAD) [^?]*/secret/":
            self.s3.inject(pattern, "status", status=403, code="AccessDenied", times=None)
            self.assertEqual(self.db.run(f"SELECT table_name FROM lake.tables('{self.name}', '{self.name}')"), [("t",)])
            self.db.run(f"CREATE SCHEMA imported; IMPORT FOREIGN SCHEMA {self.name} FROM SERVER {self.name} INTO imported")
            self.assertEqual(self.db.run("SELECT relname FROM pg_class WHERE relnamespace = 'imported'::regnamespace"), [("t",)])
            self.db.run("DROP SCHEMA imported CASCADE")
            self.clear()

    def test_listing_fails_with_invalid_credentials(self):
        self.create_table("u")
        for pattern in r"GET .*(/|%2F)u(/|%2F)", "GET [^?]*/u/":
            for status, code in (400, "ExpiredToken"), (403, "InvalidAccessKeyId"):
                self.s3.inject(pattern, "status", status=status, code=code, times=None)
                self.assertFails(f"SELECT lake.tables('{self.name}')", "28000", code)
                self.assertFails(f"CREATE SCHEMA imported; IMPORT FOREIGN SCHEMA {self.name} "
                                 f"FROM SERVER {self.name} INTO imported", "28000", code)
                self.clear()


if __name__ == "__main__":
    harness.main()
