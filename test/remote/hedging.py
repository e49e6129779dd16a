"""Duplicates of slow requests, and retries of requests that are not yet awaited.

Servers: s3
"""

import threading

import harness

SUM = "SELECT sum(id) FROM t"


class Hedging(harness.LakeTest):
    def setUp(self):
        super().setUp()
        self.create_table(partition_by="id")
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (stall_timeout '5min')")
        self.db.run("INSERT INTO t SELECT generate_series(1, 4)")
        self.db = self.connect()  # with an unspent budget
        self.db.run("SET lakefdw.enable_cache = off; SET statement_timeout = '25s'")
        self.s3.clear()
        self.s3.serves_hedges = True

    def hedges(self):
        return [entry.request for entry in self.s3.log if "hedge" in entry.headers["user-agent"]]

    def test_stalled_downloads(self):
        def stall_in_body(handler):
            status, headers, body = handler.forward()
            handler.send_head(status, headers, len(body))
            handler.wfile.write(bytes(len(body) // 2))
            handler.cleared.wait()
        rules = [self.s3.inject("GET .*snap-", "hang", times=2),
                 self.s3.inject("GET .*parquet", stall_in_body, skip=2)]
        self.assertEqual(self.db.value(SUM + " WHERE v IS NULL OR v + 1 = 0"), 10)
        self.assertEqual([rule.hits for rule in rules], [2, 1])

    def test_stalled_upload(self):
        rule = self.s3.inject("PUT .*parquet", "hang")
        self.db.run("INSERT INTO t VALUES (5)")
        self.assertEqual((rule.hits, self.db.value(SUM)), (1, 15))

    def test_conditional_put_is_not_hedged(self):
        root = harness.server_options(self.catalog, f"tests/{self.name}")["warehouse"]
        name = "01234567-89ab-cdef-0123-456789abcdef.parquet"
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (SET stall_timeout '1500ms')")
        rule = self.s3.inject(f"PUT .*{name}", "hang")
        self.db.run(f"COPY (SELECT 1 id) TO '{root}/{name}' (SERVER '{self.name}')")
        self.assertEqual(rule.hits, 1)
        self.assertNotRegex("\n".join(self.hedges()), f"PUT .*{name}")

    def test_first_metadata_file_is_not_hedged(self):
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (SET stall_timeout '1500ms')")
        rule = self.s3.inject("PUT .*metadata.json", "hang")
        self.create_table("u")
        self.assertEqual(rule.hits, 1)
        self.assertNotRegex("\n".join(self.hedges()), "PUT .*metadata.json")

    def test_budget(self):
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (SET stall_timeout '1s', max_attempts '2')")
        self.s3.inject("GET .*parquet", "hang", times=None)
        for _ in range(2):
            self.assertFails("TABLE t", "08006")
        self.assertIn(len(self.hedges()), range(1, 11))

    def test_retry_while_another_is_awaited(self):
        retried = threading.Event()

        def hold(handler):
            retried.wait()
            handler.respond(*handler.forward())

        def release(handler):
            retried.set()
            hold(handler)
        # The data file is awaited first.
        self.s3.inject("PUT .*parquet", hold, times=None)
        self.s3.inject("PUT .*snap-", "status", status=503)
        self.s3.inject("PUT .*snap-", release)
        self.db.run("INSERT INTO t VALUES (5)")


if __name__ == "__main__":
    harness.main()
