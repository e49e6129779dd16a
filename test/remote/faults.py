"""Fault tests that apply to every catalog, as mixins for LakeTest."""

import itertools
import os
import re
import signal
import time

import psycopg2

import harness
import s3_client

WRITE = "PUT|POST"
LAST_WRITE = "POST|PUT .*json"

# Faults after which a repeated request succeeds
TRANSIENT = [
    dict(fault="status", status=429),
    dict(fault="status", status=503, code="SlowDown"),
    dict(fault="status", status=500, applied=True),
    dict(fault="reset"),
    dict(fault="reset", applied=True),
    dict(fault="truncate"),
]


def respond_after(action):
    """Return a fault that forwards a request, and calls action before it responds."""
    def fault(handler):
        response = handler.forward()
        action()
        handler.respond(*response)
    return fault


class FaultTest(harness.LakeTest):
    """Provides a lake table t with one row, and a local table with the same rows."""

    def setUp(self):
        super().setUp()
        self.alter_server("retry_delay '1ms'")
        self.create_table(properties='{"write.update.mode": "merge-on-read"}')
        self.db.run("CREATE TABLE model (LIKE t)")
        self.db.run("INSERT INTO t VALUES (0, 0); INSERT INTO model VALUES (0, 0)")
        self.proxies = [self.s3, self.rest] if self.catalog == "rest" else [self.s3]
        self.clear()

    def connect(self):
        session = super().connect()
        session.run("SET lakefdw.enable_cache = off")
        return session

    def clear(self):
        for proxy in self.proxies:
            proxy.clear()

    def alter_server(self, options):
        self.db.run(f"ALTER SERVER {self.name} OPTIONS ({options})")

    @staticmethod
    def change(*tables):
        """Return statements whose effect shows how often they were committed."""
        return "".join(f"UPDATE {table} SET v = v + 1 WHERE id = 0; "
                       f"INSERT INTO {table} VALUES (1, 1); " for table in tables)

    def rows(self, table):
        """Read a table in a new session, so that all its files must exist."""
        session = self.connect()
        try:
            return session.run(f"TABLE {table} ORDER BY id, v")
        finally:
            session.close()

    def assertMatchesModel(self):
        self.assertEqual(self.rows("t"), self.rows("model"))

    def check_endless_listing(self, pattern):
        sql = f"SELECT lake.tables('{self.name}', '{self.name}')"
        rule = self.proxies[-1].inject(pattern, "endless_listing", times=None, token="same")
        self.assertFails(sql, "54000|XX001|58030")
        # With distinct tokens, reaching the page limit would take too long.
        rule.arguments = {}
        pending = self.db.start(sql)
        harness.wait_for(lambda: pending.done() or rule.hits > 20)
        self.db.connection.cancel()
        self.assertEqual(pending.result().pgcode, "57014")

    def each_request(self, proxy, pattern, **fault):
        """Yield rules that hit the first request, the second, and so on until none is left."""
        for skip in itertools.count():
            self.clear()
            rule = proxy.inject(pattern, skip=skip, **fault)
            yield rule
            if not rule.hits:
                self.assertGreater(skip, 0, "no request matches")
                self.clear()
                return


class Retries:
    def fail_first_attempts(self, proxy, pattern, fault, **arguments):
        """Apply a fault once to each distinct request."""
        seen = set()

        def handle(handler):
            if handler.entry.request in seen:
                handler.respond(*handler.forward())
            else:
                seen.add(handler.entry.request)
                getattr(handler, "fault_" + fault)(**arguments)

        return proxy.inject(pattern, handle, times=None)

    def test_endpoint_includes_bucket(self):
        bucket = os.environ["S3_BUCKET"]
        self.alter_server(f"SET endpoint '{self.s3.url}/{bucket}'")
        hint = "HINT.*endpoint.*bucket's name"
        # A file catalog starts with a listing, which must not appear to be empty.
        sqlstate, pattern = {"file": ("58030", f"could not list.*NoSuchKey.*{hint}"),
                             "hosted": ("58P01", f"{hint}.*claim_catalog"),
                             "rest": ("58P01", hint)}[self.catalog]
        self.assertFails("TABLE t", sqlstate, pattern, self.connect())
        self.alter_server(f"SET endpoint '{self.s3.url}'")
        self.s3.inject("GET .*parquet", "status", times=None, status=404, code="NoSuchKey")
        self.assertNotRegex(str(self.connect().error("TABLE t")), hint)

    def test_transient_faults(self):
        for fault in TRANSIENT:
            with self.subTest(**fault):
                self.clear()
                # UnknownOutcomes covers the catalog's POST requests.
                rules = [self.fail_first_attempts(proxy, "(?!POST /v1)", **fault)
                         for proxy in self.proxies]
                self.connect().run(self.change("t", "model"))
                self.assertTrue(all(rule.hits for rule in rules))
        self.assertMatchesModel()

    def test_denied_upload_leaves_no_objects(self):
        before = self.objects()
        for rule in self.each_request(self.s3, "PUT (?!.*version-hint)", fault="status",
                                      status=403, code="AccessDenied", times=None):
            error = self.db.error(self.change("t", "model"))
            self.assertEqual(bool(error), bool(rule.hits), error)
            if error:
                self.assertEqual(self.objects(), before)
        self.assertMatchesModel()


class Resources:
    def test_cancel_is_prompt(self):
        cases = [("GET", "TABLE t", dict(fault="hang")),
                 ("GET", "TABLE t", dict(fault="slow", seconds=100)),
                 ("GET", "TABLE t", dict(fault="status", status=503, headers={"Retry-After": "5"}))]
        for pattern, sql, fault in cases:
            with self.subTest(**fault):
                # The best of several attempts, because the machine may be busy
                self.assertTrue(any(self.cancel_latency(pattern, sql, fault) < 0.1
                                    for _ in range(20)))

    def cancel_latency(self, pattern, sql, fault):
        session = self.connect()
        rule = self.proxies[-1].inject(pattern, times=None, **fault)
        pending = session.start(sql)
        harness.wait_for(lambda: pending.done() or rule.hits and self.db.value(
            f"SELECT wait_event_type = 'Extension' FROM pg_stat_activity WHERE pid = {session.pid}"))
        started = time.monotonic()
        os.kill(session.pid, signal.SIGINT)
        error = pending.result()
        latency = time.monotonic() - started
        self.assertEqual(error.pgcode, "57014", error)
        self.clear()
        self.assertEqual(session.run("TABLE t"), [(0, 0)])
        session.close()
        return latency

    def test_failing_queries_leak_nothing(self):
        self.alter_server("max_attempts '1'")
        session = self.connect()
        faults = itertools.cycle([
            dict(fault="status", status=503), dict(fault="status", status=403),
            dict(fault="status", status=200), dict(fault="reset"), dict(fault="truncate")])
        # Failing at the first request is cheaper than failing in the middle of a scan.
        patterns = itertools.cycle(["GET .*(parquet|/tables/)"] + ["GET"] * 6)

        def usage_after(count):
            for fault in itertools.islice(faults, count):
                self.clear()
                self.proxies[-1].inject(next(patterns), times=None, **fault)
                self.assertFails("TABLE t", "(?!XX000).....", session=session)
            # Ask the backend, because even root may lack access to another user's /proc.
            return session.run(r"""
                SELECT (SELECT count(*) FROM pg_ls_dir('/proc/self/fd')),
                    substring(pg_read_file('/proc/self/status'), 'RssAnon:\s*(\d+)')::int * 1024,
                    (SELECT sum(used_bytes) FROM pg_backend_memory_contexts)""")[0]

        before, after = usage_after(70), usage_after(1000)
        descriptors, resident, allocated = (b - a for a, b in zip(before, after))
        self.assertLessEqual(descriptors, 0)
        self.assertLess(resident, 512_000)
        self.assertLess(allocated, 16_000)

    def test_redirect_is_not_followed(self):
        elsewhere = self.proxy(os.environ["S3_ENDPOINT"])
        for status in 301, 302, 307:
            self.clear()
            self.proxies[-1].inject("", "redirect", times=None, to=elsewhere.url, status=status)
            self.assertFails("TABLE t", "(?!XX000).....", f"{status}|edirect", self.connect())
        self.assertEqual(elsewhere.log, [])

    def test_slow_responses(self):
        self.proxies[-1].inject("GET", "slow", times=None, seconds=0.05)
        self.assertMatchesModel()

    def test_oversized_response(self):
        for length in 1 << 40, None:
            self.clear()
            self.proxies[-1].inject("GET .*(json|/config)", "oversized", times=None, length=length)
            self.assertFails("TABLE t", "54000|58030", session=self.connect())


class Interruptions:
    """Ends a transaction at each of its write requests.  Needs a private cluster."""

    def test_cancel(self):
        self.interrupt_each_write(signal.SIGINT)

    def test_terminate(self):
        self.interrupt_each(self.proxies[-1], LAST_WRITE, True, signal.SIGTERM)

    def test_kill(self):
        self.interrupt_each_write(signal.SIGKILL)

    def interrupt_each_write(self, signal_number):
        # The uploads before the metadata file do not depend on the catalog.
        pattern = WRITE if self.catalog == "hosted" else LAST_WRITE + "|PUT .*version-hint"
        self.interrupt_each(self.proxies[-1], pattern, True, signal_number)
        self.interrupt_each(self.proxies[-1], LAST_WRITE, False, signal_number)
        self.db.run("""SELECT (SELECT sum(v) FROM lake.at(NULL::t, snapshot => s.snapshot_id))
                       FROM lake.snapshots('t') s""")

    def interrupt_each(self, proxy, pattern, applied, signal_number):
        for _ in self.each_request(proxy, pattern, fault="hang", applied=applied):
            victim = self.connect()
            victim.run("BEGIN")
            xid = victim.value("SELECT pg_current_xact_id()")
            pending = victim.start(self.change("t", "model") + "COMMIT")
            harness.wait_for(lambda: pending.done() or proxy.stalled.is_set())
            if proxy.stalled.is_set():
                os.kill(victim.pid, signal_number)
                error = pending.result(harness.TIMEOUT)
                if signal_number == signal.SIGKILL:
                    self.await_recovery()
            else:
                error = pending.result()
                self.assertIsNone(error)
            victim.close()
            harness.wait_for(lambda: not os.path.exists(f"/proc/{victim.pid}"))
            self.clear()
            if error and self.is_reported_as_committed(xid):
                self.db.run(self.change("model"))
            self.assertMatchesModel()

    def is_reported_as_committed(self, xid):
        """An external catalog can commit although PostgreSQL aborts, but never silently."""
        return self.catalog != "hosted" and self.db.value(
            f"SELECT count(*) FROM lake.resolve_commits(min_age => '0') "
            f"WHERE xid = '{xid}' AND outcome = 'committed'")

    def await_recovery(self):
        def reconnect():
            try:
                self.db = self.connect()
            except psycopg2.OperationalError:
                return False
            return True

        # The postmaster ends this session when it notices the crash.
        self.db.error(f"SELECT pg_sleep({harness.TIMEOUT})")
        harness.wait_for(reconnect)


class Rejections:
    """A proxy sends a commit twice, and passes on only the rejection of its second copy."""

    COMMIT = r"POST /v1/.*/tables/|PUT .*/v\d+\.metadata\.json"

    def reject_commit(self, status, applied):
        """Reject the next commit and its retries, after applying it if "applied" is true."""
        self.clear()
        proxy = self.proxies[-1]
        rule = proxy.inject(self.COMMIT, "status", status=status, applied=applied)
        proxy.inject(self.COMMIT, "status", status=status, times=None)
        return rule

    def test_rejection_of_an_applied_commit(self):
        self.alter_server("max_attempts '8'")
        for status in 400, 401, 403, 409, 419, 422, 429:
            with self.subTest(status=status):
                rule = self.reject_commit(status, applied=True)
                error = self.db.error(self.change("t", "model"))
                self.assertMatchesModel()
                self.assertEqual((error, rule.hits), (None, 1))

    def test_rejection_that_cannot_be_verified(self):
        """The credentials have expired between the two copies."""
        for applied in True, False:
            self.reject_commit(401, applied)
            self.proxies[-1].inject("GET|HEAD", "status", status=401, times=None, after=self.COMMIT)
            self.assertFails(self.change("t", "model"), "28000" if self.catalog == "rest" else "08007", "401.*resolve_commits")
            self.clear()
            outcome = self.db.value(f"SELECT outcome FROM lake.resolve_commits('{self.name}', '0')")
            self.assertEqual(outcome, "committed" if applied else "failed")
            if applied:
                self.db.run(self.change("model"))
            self.assertMatchesModel()

    def test_denied_commit_leaves_nothing(self):
        before = self.objects()
        for status in 403, 422:
            self.reject_commit(status, applied=False)
            self.assertFails(self.change("t", "model"), "28000|42501|58030", str(status))
            self.assertEqual(self.objects(), before)
        self.assertEqual(self.db.run(f"SELECT lake.resolve_commits('{self.name}', '0')"), [])

    def test_first_copy_outlives_the_rejection(self):
        """A copy that is still in progress causes throttling, and our retry is rejected too."""
        delayed = []

        def throttle(handler):
            delayed.append(handler.postpone())
            handler.fault_status(429)

        self.alter_server("max_attempts '8'")
        for status in 429, 403:
            self.proxies[-1].inject(self.COMMIT, throttle)
            self.proxies[-1].inject(self.COMMIT, "status", status=status, times=None)
            self.assertFails(self.change("t", "model"), "58030|28000" if self.catalog == "rest" else "08007",
                             str(status))
            self.clear()
            self.assertEqual(delayed.pop()()[0], 200)
            self.assertEqual(self.db.run(f"SELECT outcome FROM lake.resolve_commits('{self.name}')"),
                             [("committed",)])
            self.db.run(self.change("model"))
            self.assertMatchesModel()


class DroppedTables:
    """Someone deletes a table's directory while the put of its next version is in flight."""

    def test_dropped_table_is_not_revived(self):
        self.check_drop(lambda handler: handler.respond(*handler.forward()))

    def test_dropped_table_is_not_revived_by_a_rejected_put(self):
        self.check_drop(lambda handler: handler.fault_status(403, applied=True))

    def check_drop(self, respond):
        def drop(handler):
            for key in self.objects():
                s3_client.request("DELETE", key)
            respond(handler)

        self.s3.inject(self.COMMIT, drop)
        self.assertFails("INSERT INTO t VALUES (1, 1)", "08007", "dropped")
        self.assertEqual(self.objects(), [])


class UnknownOutcomes(Rejections):
    """Loses the response to the request that commits to an external catalog."""

    def test_lost_response_is_recognized(self):
        for fault in dict(fault="reset"), dict(fault="status", status=504):
            rule = self.proxies[-1].inject(self.COMMIT, applied=True, **fault)
            self.db.run(self.change("t", "model"))
            self.assertEqual(rule.hits, 1)
            self.assertMatchesModel()

    def test_lost_response_with_a_later_commit(self):
        self.proxies[-1].inject(self.COMMIT, "hang", applied=True)
        pending = self.connect().start("INSERT INTO t VALUES (1, 1)")
        harness.wait_for(self.proxies[-1].stalled.is_set)
        self.run_elsewhere("INSERT INTO t VALUES (2, 2)")
        self.clear()
        self.assertIsNone(pending.result())
        self.assertEqual(self.rows("t"), [(0, 0), (1, 1), (2, 2)])

    def test_termination_while_waiting_for_the_response(self):
        """A FATAL error aborts the transaction without giving us a chance to look."""
        self.proxies[-1].inject(self.COMMIT, "hang", applied=True)
        session = self.connect()
        pending = session.start("INSERT INTO t VALUES (1, 1)")
        harness.wait_for(self.proxies[-1].stalled.is_set)
        self.db.run(f"SELECT pg_terminate_backend({session.pid}, {harness.TIMEOUT * 1000})")
        self.assertIsNotNone(pending.result())
        self.clear()
        self.assertEqual(self.rows("t"), [(0, 0), (1, 1)])
        self.assertEqual(self.db.run(f"SELECT outcome FROM lake.resolve_commits('{self.name}')"),
                         [("committed",)])

    def run_elsewhere(self, sql):
        """Act as another engine, which shares no locks with this database."""
        self.db.run(f"CREATE DATABASE {self.name}")
        other = harness.Session(dbname=self.name)
        other.run(harness.server_sql("lake", harness.server_options(self.catalog, self.prefix)))
        other.run(f"IMPORT FOREIGN SCHEMA {self.name} FROM SERVER lake INTO public")
        other.run(sql)
        other.close()

    def test_outage_during_commit(self):
        self.alter_server("max_attempts '2'")
        for applied in True, False:
            self.proxies[-1].inject(self.COMMIT, "reset", applied=applied)
            self.proxies[-1].inject("", "reset", times=None, after=self.COMMIT)
            self.assertFails(self.change("t", "model"), "08007")
            self.assertFalse([e for e in self.s3.log if re.match("DELETE|POST .*delete", e.request)])
            self.clear()
            outcomes = self.db.run("SELECT outcome FROM lake.resolve_commits(min_age => '0')")
            self.assertEqual(("committed",) in outcomes, applied)
            if applied:
                self.db.run(self.change("model"))
            self.assertMatchesModel()

    def test_request_that_arrives_late(self):
        delayed = []

        def delay(handler):
            delayed.append(handler)
            handler.fault_reset()

        self.proxies[-1].inject(self.COMMIT, delay)
        error = self.db.error("INSERT INTO t VALUES (1, 1)")
        self.assertIn(error and error.pgcode, (None, "08007"))
        delayed[0].forward()
        self.assertEqual(self.rows("t"), [(0, 0), (1, 1)])
