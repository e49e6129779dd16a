"""The probe that a store must pass before its credentials are vended.

Servers: s3
"""

import os
import re
import signal
import unittest

import harness
import s3_client
from proxy import Proxy

CEPH = os.environ["RADOSGW_ENDPOINT"]
LOAD = "SELECT lake.rest_request('GET', '/v1/namespaces/public/tables/t')::json -> 'config'"
CHECK = "SELECT result, detail FROM lake.check_server('lake') WHERE step = 'vend'"
ESCAPES = {
    "assume the role again": "POST /$",
    "list the bucket": "GET .*prefix=$",
    "list another directory": "GET .*prefix=.*-other",
    "read in another directory": "GET .*-other/",
    "write in another directory": "PUT .*-other/",
    "delete in another directory": "DELETE .*-other/",
}
OWN_FILE = " .*probe-[0-9a-f]+/"


def setUpModule():
    global db, store, prefix
    os.environ["S3_ENDPOINT"] = CEPH
    harness.use_private_cluster("shared_preload_libraries = lakefdw", "lakefdw.auto_maintenance = off")
    db, store, prefix = harness.Session(), harness.vending_store(), harness.unique_name()
    db.run(harness.vending_server_sql("lake", harness.server_options("hosted", prefix) | {"max_attempts": 1}))
    db.run("""CREATE TABLE t USING iceberg AS SELECT 1 AS id;
        CREATE ROLE reader LOGIN; GRANT SELECT ON t TO reader;
        GRANT EXECUTE ON FUNCTION lake.rest_request TO reader""")


def for_clients(proxy, pattern, fault, *arguments):
    """Replaces the proxy's faults with one for requests with vended credentials."""
    def handle(handler):
        if "x-amz-security-token" in handler.headers:
            getattr(handler, "fault_" + fault)(*arguments)
        else:
            handler.respond(*handler.forward())

    proxy.clear()
    proxy.inject(pattern, handle, times=None)


def probes():
    return len({name for entry in store.log for name in re.findall("probe-[0-9a-f]+", entry.request)})


class Probe(unittest.TestCase):
    def setUp(self):
        store.clear()
        self.objects = s3_client.list_keys(prefix)

    def tearDown(self):
        store.clear()
        self.assertEqual(s3_client.list_keys(prefix), self.objects)

    def reader(self):
        session = harness.Session(user="reader")
        self.addCleanup(session.close)
        return session

    def alter_server(self, change, undo):
        db.run(f"ALTER SERVER lake OPTIONS ({change})")
        self.addCleanup(db.run, f"ALTER SERVER lake OPTIONS ({undo})")

    def assertRefused(self, pattern, session=None):
        session = session or self.reader()
        error = session.error(LOAD)
        self.assertRegex(f"{error and error.pgcode} {error}", f"(?s)^{pattern}.*HINT")
        self.assertEqual(session.run("TABLE t"), [(1,)])

    def test_bare_ceph(self):
        session = self.reader()
        self.assertIn("s3.session-token", session.value(LOAD))
        self.alter_server(f"SET endpoint '{CEPH}'", f"SET endpoint '{store.url}'")
        self.assertRefused("0A000 .* assume the role again\n", session)
        self.alter_server(f"ADD sts_endpoint '{store.url}'", "DROP sts_endpoint")
        self.assertRefused("0A000 .* at the S3 endpoint", session)

    def test_proxy_that_filters_only_headers(self):
        proxy = Proxy(CEPH)
        for_clients(proxy, "POST /", "status", 403, "AccessDenied")
        self.alter_server(f"SET endpoint '{proxy.url}'", f"SET endpoint '{store.url}'")
        self.assertRefused("0A000 .* with a presigned URL\n")
        self.alter_server(f"ADD sts_endpoint '{store.url}'", "DROP sts_endpoint")
        self.assertRefused("0A000 .* with a presigned URL at the S3 endpoint")

    def test_error_hides_presigned_url(self):
        store.inject(r"POST /\?", "status", status=500, times=None)
        self.assertRefused("58030 (?!.*X-Amz).* with a presigned URL")

    def test_s3_endpoint_without_sts(self):
        self.alter_server(f"ADD sts_endpoint '{Proxy(CEPH, guards_sts=True).url}'", "DROP sts_endpoint")
        for_clients(store, "POST /$", "status", 405)
        self.assertRefused("58030 .* at the S3 endpoint")
        store.clear()
        store.inject("POST /$", "status", status=400, code="Throttling", times=2)
        self.assertRefused("58030 .* at the S3 endpoint")
        store.clear()
        store.inject("POST /", "status", status=405, times=None)
        self.assertIn("s3.session-token", self.reader().value(LOAD))

    def test_escapes(self):
        self.assertEqual(db.value(CHECK), "ok")
        for action, pattern in ESCAPES.items():
            for_clients(store, pattern, "status", 200)
            self.assertRefused(f"0A000 .* {action}")
            self.assertRegex(" ".join(db.run(CHECK)[0]), f"^failed .* {action}")

    def test_escaped_write_is_removed(self):
        def allow(handler):
            s3_client.request("PUT", handler.path.split("/", 2)[2], b"x")
            handler.respond(200, {}, b"")

        store.inject("PUT .*-other/", allow, times=None)
        self.assertRefused("0A000 .* write in another directory")

    def test_only_access_denied_is_a_refusal(self):
        for action, pattern in ESCAPES.items():
            for answer in ((500, "AccessDenied"), (503, "SlowDown"), (404, "NoSuchKey"), (400, "Throttling"),
                           (400, "InvalidRequest"), (403, "SignatureDoesNotMatch"), (403, None, "")):
                for_clients(store, pattern, "status", *answer)
                self.assertRefused(f"580[03]0 could not verify .* {action}")

    def test_credentials_must_work(self):
        for method in "PUT", "GET":
            for_clients(store, method + OWN_FILE, "status", 403, "AccessDenied")
            self.assertRefused("58000 .* in the granted directory")

    def test_timeout(self):
        session = self.reader()
        for_clients(store, "GET .*-other/", "hang")
        self.assertRefused("08006 could not verify", session)

        # The failure is remembered, but not for long.
        store.clear()
        self.assertRefused("08006 could not verify", session)
        harness.wait_for(lambda: session.error(LOAD) is None)

    def test_cancel(self):
        session = self.reader()
        for_clients(store, "GET .*-other/", "hang")
        load = session.start(LOAD)
        self.assertTrue(store.stalled.wait(harness.TIMEOUT))
        # A cancel request sends two signals, and the second can interrupt the cleanup.
        os.kill(session.pid, signal.SIGINT)
        self.assertEqual(load.result().pgcode, "57014")
        store.clear()
        self.assertIn("s3.session-token", session.value(LOAD))

    def test_result_is_reused_for_the_same_options(self):
        session = self.reader()
        for _ in range(3):
            session.run(LOAD)
        self.assertEqual(probes(), 1)
        self.alter_server("SET max_attempts '2'", "SET max_attempts '1'")
        session.run(LOAD)
        self.assertEqual(probes(), 2)
        mapping = "ALTER USER MAPPING FOR USER SERVER lake OPTIONS (%s)"
        db.run(mapping % "ADD azure_sas_token 'sig=x'")
        self.addCleanup(db.run, mapping % "DROP azure_sas_token")
        session.run(LOAD)
        self.assertEqual(probes(), 3)

    def test_table_outside_the_warehouse(self):
        old = f"s3://{os.environ['S3_BUCKET']}/{prefix}"
        self.alter_server(f"SET warehouse '{old}-new', ADD allowed_locations '{old}'",
                          f"SET warehouse '{old}', DROP allowed_locations")
        for_clients(store, f"GET .*/{prefix}/.*-other/", "status", 200)
        self.assertRefused("0A000 .* read in another directory")


if __name__ == "__main__":
    harness.main()
