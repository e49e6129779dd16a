"""Mirrors on S3 in a REST catalog, with outages and with lost, repeated and late commits.

Servers: rest
"""

import harness

COMMIT = "POST /v1/.*/tables/"


class Keyless(harness.LakeTest):
    """Applying the queue of such a table twice would duplicate rows."""

    catalog = "rest"
    key = ""

    def setUp(self):
        super().setUp()
        self.db.run(f"""CREATE TABLE t (id int {self.key}, v int); INSERT INTO t VALUES (1, 1);
                        SELECT lake.mirror('t', '{self.name}')""")
        self.refresh()
        self.db.run("INSERT INTO t VALUES (2, 2)" + ("; UPDATE t SET v = 3 WHERE id = 1" if self.key else ""))

    def refresh(self):
        self.db.run("CALL lake.refresh_mirrors('t')")

    def assertRecovers(self):
        self.assertCountEqual(self.db.run("TABLE t_lake"), self.db.run("TABLE t"))
        self.db.run("INSERT INTO t VALUES (9, 9)")
        self.refresh()
        for query in "TABLE t_lake", "SELECT * FROM lake.at(NULL::t_lake, ref => 'main')":
            self.assertCountEqual(self.connect().run(query), self.db.run("TABLE t"))
        self.assertEqual(self.db.run("SELECT queued_rows, state = 'failing' FROM lake.mirrors "
                                     "WHERE source = 't'::regclass"), [(0, False)])

    def postpone_commit(self):
        """Fail a refresh, and return a function that delivers its request."""
        delayed = []

        def lose(handler):
            delayed.append(handler.postpone())
            handler.fault_reset()

        self.rest.inject(COMMIT, lose)
        self.assertFails("CALL lake.refresh_mirrors('t')", "08007")
        return delayed[0]

    def test_outage(self):
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (max_attempts '1')")
        for number, proxy in enumerate([self.s3, self.rest]):
            proxy.inject(".", "reset", times=None)
            self.db.run(f"INSERT INTO t VALUES ({number + 3}, 0)")
            self.assertFails("CALL lake.refresh_mirrors('t')", "08006")
            self.assertEqual(self.db.value("SELECT state FROM lake.mirrors WHERE source = 't'::regclass"), "failing")
            proxy.clear()
        self.assertRecovers()

    def test_drop_during_outage(self):
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (max_attempts '1')")
        self.rest.inject(".", "reset", times=None)
        self.assertFails("SELECT lake.drop_mirror('t')", "08006")
        self.db.run("SELECT lake.abandon_mirror('t')")
        self.assertEqual(self.db.run("SELECT FROM lake.mirrors WHERE source = 't'::regclass"), [])

    def test_last_refresh_waits_without_locking_source(self):
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (max_attempts '1')")
        application = self.connect()
        application.run("SET lock_timeout = '1ms'")
        for id, sql, sqlstate in (5, "DROP TABLE t", "08006"), (6, "SELECT lake.drop_mirror('t')", "08006"):
            stalled = self.s3.stalled
            self.s3.inject(".", "hang", times=None)
            outcome = self.db.start(sql)
            self.assertTrue(stalled.wait(harness.TIMEOUT))
            application.run(f"INSERT INTO t VALUES ({id}, 0)")
            self.s3.clear()
            self.s3.inject(".", "reset", times=None)
            self.assertEqual(getattr(outcome.result(), "pgcode", None), sqlstate)
            self.s3.clear()

    def test_lost_response(self):
        rule = self.rest.inject(COMMIT, "reset", applied=True)
        self.refresh()
        self.assertEqual(rule.hits, 1)
        self.assertRecovers()

    def test_repeated_request(self):
        rule = self.rest.inject(COMMIT, "status", status=409, code="CommitFailedException", applied=True)
        self.refresh()
        self.assertEqual(rule.hits, 1)
        self.assertRecovers()

    def test_request_arrives_before_next_refresh(self):
        self.postpone_commit()()
        self.assertRecovers()

    def test_request_arrives_during_next_refresh(self):
        deliver = self.postpone_commit()

        def overtake(handler):
            deliver()
            handler.respond(*handler.forward())

        self.rest.inject(COMMIT, overtake)
        self.assertFails("CALL lake.refresh_mirrors('t')", "40001")
        self.assertRecovers()

    def test_request_arrives_after_next_refresh(self):
        deliver = self.postpone_commit()
        self.refresh()
        deliver()
        self.assertRecovers()


class Keyed(Keyless):
    key = "PRIMARY KEY"


if __name__ == "__main__":
    harness.main()
