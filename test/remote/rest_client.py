"""The REST catalog client, against a scripted catalog.

Servers: s3
"""

import json
import os
import re
import threading
import time
import uuid

import harness
import s3_client
from scripted_catalog import ScriptedCatalog

SUM = "SELECT sum(id) FROM t"
LOAD = r"GET .*/tables/t$"
COMMIT = r"POST .*/tables/t$"
INSERT = "INSERT INTO t VALUES (10)"
FIRST_SNAPSHOT = "(SELECT snapshot_id FROM lake.snapshots('t') WHERE parent_id IS NULL)"
KEYS = {"s3.access-key-id": os.environ["S3_ACCESS_KEY_ID"],
        "s3.secret-access-key": os.environ["S3_SECRET_ACCESS_KEY"]}
WRONG_KEYS = KEYS | {"s3.secret-access-key": "wrong"}


class RestTest(harness.LakeTest):
    """Starts with a table t whose ids are 1 and 2, and the user's own S3 keys."""

    def setUp(self):
        super().setUp()
        self.rest = ScriptedCatalog()
        self.addCleanup(self.rest.clear)
        self.alter(f"DROP warehouse, DROP catalog_name, catalog 'rest', uri '{self.rest.url}', "
                   f"allowed_locations '{self.rest.location}', retry_delay '1ms'")
        self.create_table()
        self.db.run("INSERT INTO t VALUES (1), (2)")
        self.db = self.connect()
        self.rest.clear()

    def connect(self):
        session = super().connect()
        session.run("SET lakefdw.enable_cache = off")
        return session

    def alter(self, options):
        self.db.run(f"ALTER SERVER {self.name} OPTIONS ({options})")

    def alter_mapping(self, options):
        self.db.run(f"ALTER USER MAPPING FOR PUBLIC SERVER {self.name} OPTIONS ({options})")

    def requests(self, pattern):
        return [entry for entry in self.rest.log if re.match(pattern, entry.request)]

    def objects(self):
        return s3_client.list_keys(self.rest.location.split("/", 3)[3])

    def metadata(self):
        return self.rest.find([self.name], "t")["metadata"]

    def log_current_version(self):
        """Give the table a metadata log, which this catalog does not keep."""
        table = self.rest.find([self.name], "t")
        table |= self.rest.version(table["metadata"])
        table["metadata"]["metadata-log"] = [{"timestamp-ms": table["metadata"]["last-updated-ms"],
                                              "metadata-file": table["metadata-location"]}]

    def assertSum(self, expected):
        self.assertEqual(self.db.value(SUM), expected)


class Import(RestTest):
    def test_tables_are_loaded_together(self):
        for name in "uvw":
            self.create_table(name)
        self.db.run("DROP FOREIGN TABLE t, u, v, w")
        barrier = threading.Barrier(4)
        self.addCleanup(barrier.abort)
        self.rest.clear()
        self.rest.inject("GET .*/tables/.$", times=4, fault=lambda handler: (
            barrier.wait(), handler.respond(*handler.forward())))
        self.connect().run(f"IMPORT FOREIGN SCHEMA {self.name} FROM SERVER {self.name} INTO {self.name}")
        self.assertEqual(len(self.requests("GET .*/tables/.$")), 4)
        self.assertSum(3)


class Conflicts(RestTest):
    def test_metadata_files_are_not_read(self):
        """This catalog writes none for a table with rows."""
        self.db.run("BEGIN; DELETE FROM t WHERE id = 1")
        self.connect().run("DELETE FROM t WHERE id = 1")
        self.assertFails("COMMIT", "40001")
        self.db.run(f"BEGIN ISOLATION LEVEL REPEATABLE READ; {SUM}")
        self.connect().run(INSERT)
        self.assertFails("SELECT lake.lock_table('t')", "40001")


class Authentication(RestTest):
    def test_oauth2(self):
        self.rest.tokens = []
        self.alter_mapping("credential 'id:wrong-test-secret'")
        self.assertFails(SUM, "28000", r"invalid secret \*+")
        self.alter_mapping("SET credential 'id:a:&test-secret'")
        self.assertSum(3)
        self.assertSum(3)
        self.assertEqual((len(self.rest.tokens), len(self.requests("GET /v1/config"))), (1, 1))

        # A revoked token is replaced after one failure, an expired one before any.
        self.rest.tokens, self.rest.token_lifetime = [], 0
        for _ in range(2):
            self.assertSum(3)
            self.rest.tokens = []
        self.assertEqual([entry.status for entry in self.rest.log].count(401), 1)

    def test_failed_renewal_before_commit_is_definite(self):
        self.rest.tokens, self.rest.token_lifetime = [], 0
        self.alter_mapping("credential 'id:a:&test-secret'")
        before = self.objects()

        def revoke(handler):
            self.rest.inject("POST /v1/oauth", "status", status=401, times=None)
            handler.respond(*handler.forward())

        self.s3.inject("PUT .*parquet", revoke)
        self.assertFails(INSERT, "28000")
        self.assertEqual(self.objects(), before)

    def test_failed_renewal_after_commit_keeps_files(self):
        """A proxy has repeated the commit, and the token has expired in between."""
        self.rest.tokens = []
        self.alter_mapping("credential 'id:a:&test-secret'")
        self.rest.inject(COMMIT, "status", status=419, applied=True)
        self.rest.inject("POST /v1/oauth", "status", status=401, after=COMMIT, times=None)
        self.assertFails(INSERT, "08007", "401")
        self.rest.clear()
        self.assertSum(13)

    def test_token_expires_during_listing(self):
        listing = f"SELECT table_name, metadata_location FROM lake.tables('{self.name}')"
        self.rest.inject("GET .*/tables/t", "status", status=403, code="ForbiddenException")
        self.assertEqual(self.db.run(listing), [("t", None)])
        for status, body in (419, None), (403, '{"message": "The security token is expired"}'):
            self.rest.clear()
            self.rest.inject("GET .*/tables/t", "status", times=None, status=status, body=body)
            self.assertFails(listing, "28000")
            self.assertFails(f"IMPORT FOREIGN SCHEMA {self.name} FROM SERVER {self.name} INTO public", "28000")

    def test_token_and_headers(self):
        self.rest.tokens = ["right"]
        self.alter("""warehouse 'a b', headers '{"X-Realm": "north"}'""")
        self.alter_mapping("token 'right'")
        self.assertSum(3)
        self.assertEqual(self.rest.log[0].request, "GET /v1/config?warehouse=a%20b")
        self.assertEqual({entry.headers["x-realm"] for entry in self.rest.log}, {"north"})
        self.alter_mapping("SET token 'test-secret'")
        self.assertFails(SUM, "28000", r"invalid token \*+")

    def test_hints(self):
        self.rest.tokens = []
        for session, action in (self.db, "connect"), (self.connect(), "load"):
            self.assertFails(SUM, "28000", f"{action}.*401.*HINT.*token or credential", session)
            self.rest.inject("GET /v1/config", lambda handler: handler.respond(
                200, {}, json.dumps(self.rest.config).encode()))
        self.alter_mapping("credential 'id:test-secret'")
        self.rest.inject("POST /v1/oauth", "status", status=404)
        self.assertFails(SUM, "28000", "OAuth2 token.*404.*HINT.*oauth2_server_uri")

    def test_sigv4(self):
        self.alter("sigv4 'true', signing_name 's3'")
        self.alter_mapping("token 'both'")
        self.assertSum(3)
        headers = self.rest.log[0].headers
        names = re.search("SignedHeaders=([^,]*)", headers["authorization"])[1].split(";")
        expected = s3_client.authorization("GET", "/v1/config", "", {n: headers[n] for n in names})
        self.assertEqual(headers["authorization"][-64:], expected[-64:])
        self.assertEqual(headers["original-authorization"], "Bearer both")

    def test_catalog_cannot_redirect_credentials(self):
        other = ScriptedCatalog()
        settings = {key: other.url for key in ("uri", "oauth2-server-uri", "s3.endpoint", "http.proxy")}
        self.rest.config["overrides"] |= settings
        self.rest.extra = {"config": settings}
        self.rest.tokens, self.rest.token_lifetime = [], 0
        self.alter_mapping("credential 'id:a:&test-secret'")
        self.assertSum(3)
        self.rest.inject(LOAD, "redirect", to=other.url)
        self.assertFails(SUM, "58030", "307")
        self.assertEqual(other.log, [])


class Names(RestTest):
    def test_nested_namespaces_and_paging(self):
        tables = [("a.b c.d", "x/y"), ("a.b c.d", "z%"), ("a.e", "x")]
        for i, (namespace, table) in enumerate(reversed(tables)):
            self.db.run(f"""CREATE FOREIGN TABLE n{i} (id int) SERVER {self.name} OPTIONS
                (namespace '{namespace}', "table" '{table}', create_if_missing 'true')""")
        listing = f"SELECT namespace, table_name FROM lake.tables('{self.name}')"
        self.assertEqual(self.db.run(listing), tables + [(self.name, "t")])
        self.db.run(f'IMPORT FOREIGN SCHEMA "a.b c.d" FROM SERVER {self.name} INTO {self.name}')
        self.assertEqual(self.db.run('TABLE "x/y" UNION TABLE "z%"'), [])
        self.rest.inject("GET .*/namespaces", "endless_listing", times=None, token="again")
        self.assertFails(listing, "54000")

    def test_rename_and_drop(self):
        self.db.run(f"SELECT lake.rename_table('{self.name}', '{self.name}.t', 'other.u')")
        self.assertEqual(list(self.rest.tables), [(("other",), "u")])
        drop = f"SELECT lake.drop_table('{self.name}', 'other.u')"
        self.rest.inject("DELETE", "reset")
        self.assertFails(drop, "08007")
        self.db.run(drop)
        self.assertEqual(self.rest.tables, {})

    def test_location_is_not_allowed(self):
        self.alter(f"DROP allowed_locations, warehouse '{self.rest.location}'")
        self.assertFails(SUM, "42501", "HINT(?!.*warehouse).*allowed_locations")
        self.assertFails(f"SELECT lake.drop_table('{self.name}', '{self.name}.t', purge => true)",
                         "55000", "HINT.*allowed_locations")

    def test_aborted_creation(self):
        self.db.run("BEGIN")
        self.create_table("u")
        self.db.run("ROLLBACK")
        self.assertEqual(len(self.rest.tables), 1)

    def test_bad_responses(self):
        for status, body, sqlstate in ((404, None, "42P01"), (404, "<html>", "58P01"),
                                       (404, '{"error": {"code": "NotFound", "message": "m"}}', "42P01"),
                                       (200, "<html>", "XX001"), (200, "{}", "XX001"),
                                       (200, '{"metadata-location": ""}', "XX001")):
            self.rest.clear()
            self.rest.inject(LOAD, "status", times=None, status=status, body=body)
            self.assertFails(SUM, sqlstate)

    def test_message_of_aws(self):
        self.rest.inject(LOAD, "status", times=None, status=403, body='{"Message": "not authorized"}')
        self.assertFails(SUM, "28000", "not authorized")


class Listings(RestTest):
    def listing(self):
        return self.db.run(f"SELECT table_name, metadata_location IS NULL FROM lake.tables('{self.name}')")

    def test_malformed_entries(self):
        odd = [None, 7, {}, {"name": "u"}, *({"namespace": [self.name], "name": n} for n in (7, "", "..", "a\0"))]
        self.rest.inject("GET .*/tables$", "status", status=200, body=json.dumps(
            {"identifiers": odd + [{"namespace": [self.name], "name": "t"}]}))
        self.rest.inject("GET .*/namespaces$", "status", status=200, body=json.dumps(
            {"namespaces": ["a", [], [7], ["a.b"], ["a"] * 40, ["a" * 5000], [self.name]]}))
        self.assertEqual(self.listing(), [("t", False)])

    def test_page_token_of_s3_tables(self):
        self.rest.inject("GET .*/tables$", "status", status=200,
                         body=json.dumps({"identifiers": [], "nextPageToken": "&0"}))
        self.assertEqual(self.listing(), [("t", False)])

    def test_table_that_cannot_be_loaded(self):
        for status, body in (400, None), (404, "<html>"), (406, None), (500, None), (200, "{}"):
            self.rest.clear()
            self.rest.inject("GET .*/tables/t", "status", times=None, status=status, body=body)
            self.assertEqual(self.listing(), [("t", True)])
        self.rest.clear()
        self.alter("max_attempts '8'")
        self.rest.inject("GET .*/tables/t", "status", times=None, status=503)
        self.assertFails(f"SELECT lake.tables('{self.name}')", "58030")

    def test_unsupported_parameter(self):
        self.rest.inject("GET .*snapshots=refs", "status", status=400)
        self.assertEqual(self.listing(), [("t", False)])

    def test_namespace_that_cannot_be_listed(self):
        self.rest.namespaces.insert(0, ("secret",))
        self.rest.inject("GET .*/secret/tables", "status", times=None, status=403)
        self.rest.inject("GET .*parent=", "status", times=None, status=400)
        self.assertEqual(self.listing(), [("t", False)])
        self.assertIn('namespace "secret"', self.db.connection.notices[-1])
        self.assertFails(f"SELECT lake.tables('{self.name}', 'secret')", "28000")


class TableSettings(RestTest):
    def test_restrictions(self):
        mask = {"action": "replace-with-null", "field-id": 1}
        for extra in ({"config": {"scan-planning-mode": "server"}},
                      {"read-restrictions": {"required-row-filter": {"type": "eq", "term": "id", "value": 1}}},
                      {"read-restrictions": {"required-row-filter": False}},
                      {"read-restrictions": {"required-column-projections": [mask]}},
                      {"read-restrictions": {"required-novelty": 1}}):
            self.rest.extra = extra
            for sql in SUM, INSERT, "SELECT lake.files('t')":
                self.assertFails(sql, "0A000", "scan planning|read restrictions")
        self.assertEqual(self.db.run(f"SELECT table_name FROM lake.tables('{self.name}')"), [("t",)])
        self.db.run(f"SELECT lake.drop_table('{self.name}', '{self.name}.t')")

    def test_empty_restrictions(self):
        for nothing in None, True, {"type": "true"}:
            self.rest.extra = {"read-restrictions": {"required-row-filter": nothing, "required-column-projections": []}}
            self.assertSum(3)

    def test_table_overrides_planning_mode(self):
        self.rest.config["defaults"]["scan-planning-mode"] = "server"
        self.assertFails(SUM, "0A000", "scan planning")
        self.rest.extra = {"config": {"scan-planning-mode": "client"}}
        self.assertSum(3)

    def test_token(self):
        self.alter_mapping("token 'user'")
        self.rest.tokens, self.rest.extra = ["user", "test-secret"], {"config": {"token": "test-secret"}}
        self.db.run(INSERT)
        self.rest.inject(COMMIT, "status", status=403, body='{"error": {"type": "F", "message": "not test-secret"}}')
        self.assertFails(INSERT, "28000", r"not \*+")
        self.rest.tokens = ["user"]
        self.db.run(INSERT)
        self.assertEqual([entry.headers["authorization"][7:] for entry in self.requests(COMMIT)],
                         ["test-secret"] * 3 + ["user"])


class Commits(RestTest):
    def race(self, sql):
        """Let sql take effect just before our commit arrives, and return the statuses."""
        before = dict(self.rest.tables)
        self.connect().run(sql)
        after, self.rest.tables = self.rest.tables, before

        def commit_first(handler):
            self.rest.tables = after
            handler.respond(*handler.forward())

        self.rest.clear()
        self.rest.inject(COMMIT, commit_first)
        self.db.run(INSERT)
        return [entry.status for entry in self.requests(COMMIT)]

    def test_lost_race_is_retried(self):
        self.db.run("SELECT lake.create_branch('t', 'b')")
        self.assertEqual(self.race(INSERT), [409, 200])
        self.assertEqual(self.race(f"SET lakefdw.branch = b; {INSERT}"), [400, 200])
        self.assertSum(33)

    def test_race_with_expired_snapshot_is_retried(self):
        """Without a metadata log, only the manifests show who won."""
        def keep_only_newest(handler):
            self.rest.tables = after
            del self.metadata()["snapshots"][:-1], self.metadata()["snapshot-log"][:-1]
            handler.respond(*handler.forward())

        before = dict(self.rest.tables)
        for _ in range(2):
            self.connect().run(INSERT)
        after, self.rest.tables = self.rest.tables, before
        self.rest.inject(COMMIT, keep_only_newest)
        self.db.run(INSERT)
        self.assertSum(33)

    def test_conflict_without_new_snapshot_is_retried(self):
        def change_table(handler):
            table = self.rest.find([self.name], "t")
            table |= self.rest.version(table["metadata"])
            handler.fault_status(409, "CommitFailedException")

        self.rest.inject(COMMIT, change_table)
        self.db.run(INSERT)
        self.assertSum(13)

    def test_success_reported_as_failure(self):
        for status, body in (504, None), (409, None), (200, "{"):
            self.rest.inject(COMMIT, "status", status=status, body=body, applied=True)
            self.db.run(INSERT)
        self.assertSum(33)

    def test_refusal_that_cannot_be_confirmed(self):
        """All our privileges are revoked during the statement."""
        before = self.objects()
        self.rest.inject(COMMIT, "status", status=403)
        self.rest.inject(LOAD, "status", status=403, after=COMMIT, times=None)
        self.assertFails(INSERT, "28000", "injected.*files have been kept")
        self.assertGreater(len(self.objects()), len(before))

    def test_conflict_without_a_winner(self):
        """A first copy of the request may be in progress, which the user must be told."""
        self.db.run("""SELECT lake.set_properties('t', '{"commit.retry.num-retries": "1"}')""")
        self.rest.inject(COMMIT, "status", status=409, times=None)
        self.assertFails(INSERT, "58030", "injected.*files have been kept.*resolve_commits")

    def test_refusal_after_one_of_two_tables(self):
        def apply_first(handler):
            self.rest.tables |= [self.rest.changed(json.loads(handler.body)["table-changes"][0])]
            handler.fault_status(400)

        self.create_table("u")
        self.rest.inject("POST .*/transactions", apply_first)
        self.assertFails(f"{INSERT}; INSERT INTO u VALUES (10)", "08007", "injected")
        self.assertEqual(self.db.value("SELECT sum(id) FROM (TABLE t UNION ALL TABLE u) AS both_tables"), 13)

    def test_refusal_of_a_second_copy(self):
        """The first copy is applied, and then the catalog becomes unavailable."""
        self.rest.inject(COMMIT, "status", status=400, applied=True)
        self.rest.inject(LOAD, "status", status=403, after=COMMIT, times=None)
        self.assertFails(INSERT, "08007", "injected")
        self.rest.clear()
        self.assertSum(13)

    def test_refusal_after_an_attempt_that_may_yet_succeed(self):
        def revoke(handler):
            self.rest.inject(LOAD, "status", status=403, times=None)
            handler.fault_status(403)

        for status in 409, 429:
            self.rest.clear()
            self.rest.inject(COMMIT, "status", status=status)
            self.rest.inject(COMMIT, revoke)
            self.assertFails(INSERT, "08007", "status 403")

    def test_request_lands_late(self):
        delayed = []

        def delay(handler):
            delayed.append((handler.command, handler.path, handler.headers, handler.body))
            handler.fault_status(504)

        self.rest.inject(COMMIT, delay)
        self.assertFails(INSERT, "08007")
        self.assertSum(3)
        self.rest.serve(*delayed[0])
        self.assertSum(13)

    def test_ignored_updates(self):
        self.db.run(INSERT)
        self.rest.ignored = ["set-snapshot-ref", "set-properties", "remove-snapshots"]
        for call in (f"rollback_to_snapshot('t', {FIRST_SNAPSHOT})", "create_tag('t', 'v')",
                     """set_properties('t', '{"a": "b"}')""", "expire_snapshots('t', now())"):
            self.log_current_version()
            self.assertFails(f"SELECT lake.{call}", "0A000", "ignored the")
        self.log_current_version()
        self.assertFails(INSERT, "0A000|08007", "ignored the")

    def test_several_tables(self):
        self.create_table("u")
        both = f"{INSERT}; INSERT INTO u VALUES (5)"
        self.rest.inject("POST .*/transactions", "status", status=409)
        self.db.run(both)
        self.assertEqual([e.status for e in self.requests("POST .*/transactions")], [409, 204])
        self.rest.config["endpoints"] = ["GET /v1/{prefix}/namespaces"]
        self.assertFails(both, "0A000", session=self.connect())
        self.assertEqual(self.db.run(f"SELECT ({SUM}), id FROM u"), [(13, 5)])


class Repeats(RestTest):
    def busy(self, pattern=COMMIT, **arguments):
        self.rest.inject(pattern, "status", status=503, headers={"Retry-After": "0"}, **arguments)

    def statuses(self):
        return [entry.status for entry in self.requests(COMMIT)]

    def test_invited_repeat_is_applied_once(self):
        for applied, statuses in (False, [503, 200]), (True, [503, 409]):
            self.rest.clear()
            self.busy(applied=applied)
            self.db.run(INSERT)
            self.assertEqual(self.statuses(), statuses)
        self.assertSum(23)

    def test_repeat_loses_to_another_writer(self):
        def commit_first(handler):
            self.rest.tables = after
            handler.respond(*handler.forward())

        before = dict(self.rest.tables)
        self.connect().run(INSERT)
        after, self.rest.tables = self.rest.tables, before
        self.busy()
        self.rest.inject(COMMIT, commit_first)
        self.db.run(INSERT)
        self.assertSum(23)

    def test_refused_repeat_keeps_the_files_of_a_late_first_attempt(self):
        delayed = []

        def delay(handler):
            delayed.append((handler.command, handler.path, handler.headers, handler.body))
            handler.fault_reset()

        self.rest.config["idempotency-key-lifetime"] = "PT30M"
        for count, status in enumerate((400, 403, 405, 409), 1):
            self.rest.clear()
            self.rest.inject(COMMIT, delay)
            self.rest.inject(COMMIT, "status", status=status, times=None)
            self.assertFails(INSERT, "08007", "resolve_commits", self.connect())
            self.rest.serve(*delayed.pop())
            self.assertSum(3 + 10 * count)

    def test_key_permits_other_repeats(self):
        self.rest.inject(COMMIT, "status", status=502)
        self.assertFails(INSERT, "08007")
        self.assertNotIn("idempotency-key", self.requests(COMMIT)[0].headers)
        self.db.run(f"SELECT lake.resolve_commits('{self.name}', '0')")

        self.rest.config["idempotency-key-lifetime"] = "PT30M"
        self.rest.clear()
        self.rest.inject(COMMIT, "status", status=502)
        for _ in range(2):
            self.connect().run(INSERT)
        first, repeat, second = (entry.headers["idempotency-key"] for entry in self.requests(COMMIT))
        self.assertEqual((first, uuid.UUID(first).version), (repeat, 7))
        self.assertNotEqual(first, second)
        self.assertSum(23)

    def test_refused_repeat_of_a_creation_or_drop_is_unknown(self):
        self.busy("POST .*/tables$", applied=True)
        self.assertFails(f"""CREATE FOREIGN TABLE u (id int) SERVER {self.name}
            OPTIONS (namespace '{self.name}', "table" 'u', create_if_missing 'true')""", "08007")
        self.busy("DELETE", applied=True)
        self.assertFails(f"SELECT lake.drop_table('{self.name}', '{self.name}.u')", "08007")


class Loads(RestTest):
    def test_unchanged_table_is_not_sent_again(self):
        def tag(handler):
            etag = '"%s"' % self.rest.find([self.name], "t")["metadata-location"]
            if handler.headers["If-None-Match"] == etag:
                return handler.respond(304, {}, b"")
            return handler.respond(200, {"ETag": etag}, handler.forward()[2])

        self.connect().run(SUM)
        loads = len(self.requests(LOAD))
        self.rest.clear()
        self.rest.inject(LOAD, tag, times=None)
        self.assertSum(3)
        self.assertEqual(len(self.requests(LOAD)), loads)
        self.assertSum(3)
        self.assertEqual([entry.status for entry in self.requests(LOAD) if entry.status != 304], [200])

        # Renewing credentials takes a whole response.
        self.rest.extra = {"config": WRONG_KEYS}
        self.log_current_version()
        self.db.run("SELECT lake.snapshots('t')")
        self.rest.extra = {"config": KEYS}
        self.db.run(INSERT)
        self.assertSum(13)

    def test_lost_metadata_file_is_not_a_missing_table(self):
        self.rest.inject(LOAD, "status", status=404, code="NotFoundException", times=None)
        self.assertFails(SUM, "58P01", "could not load table")


class Endpoints(RestTest):
    """The catalog is also the proxy, so requests for a public cloud end there."""

    def setUp(self):
        super().setUp()
        self.create_table("u")
        self.db.run("DROP FOREIGN TABLE u")
        self.alter(f"DROP endpoint, proxy '{self.rest.url}'")

    def test_own_keys_need_the_option(self):
        config = {"s3.endpoint": self.s3.url}
        purge = f"SELECT lake.drop_table('{self.name}', '{self.name}.u', purge => true)"
        self.s3.clear()
        for self.rest.extra in {"config": config}, {"storage-credentials": [{"prefix": "s3", "config": config}]}:
            for sql in SUM, INSERT, purge:
                self.assertFails(sql, "42501", "HINT.*option endpoint")
        self.rest.extra = {"config": config | KEYS}
        self.assertFails(purge, "42501", "HINT.*option endpoint")
        self.alter("access_delegation 'none'")
        self.assertFails(SUM, "42501", "HINT.*option endpoint")
        self.assertEqual(self.requests("CONNECT") + self.s3.log, [])
        self.alter(f"endpoint '{self.s3.url}', DROP proxy")
        self.assertSum(3)

    def test_registration_needs_the_option(self):
        self.rest.config["defaults"] |= {"s3.endpoint": self.s3.url}
        location = self.rest.find([self.name], "u")["metadata-location"]
        self.assertFails(f"SELECT lake.register_table('{self.name}', '{self.name}.v', '{location}')",
                         "42501", "HINT.*option endpoint", self.connect())
        self.assertEqual(self.requests("CONNECT"), [])

    def test_creation_asks_no_default_host(self):
        location = json.dumps({"namespace": [self.name], "properties": {"location": self.rest.location}})
        self.rest.inject(f"GET .*/namespaces/{self.name}$", "status", times=None, status=200, body=location)
        self.rest.extra = {"config": {"s3.endpoint": self.s3.url} | KEYS}
        self.create_table("v")
        self.assertEqual(self.requests("CONNECT"), [])

    def test_other_clouds(self):
        self.alter_mapping("gcs_token 'a', azure_sas_token 'sig=a'")
        self.alter("azure_account 'a'")
        for root, key, option in (("gs://b", "gcs.service.host", "gcs_endpoint"),
                                  ("abfss://c@a.dfs.core.windows.net", "adls.endpoint", "azure_endpoint")):
            self.alter(f"SET allowed_locations '{self.rest.location},{root}'")
            self.metadata()["snapshots"][0]["manifest-list"] = f"{root}/list.avro"
            self.rest.extra = {"config": {key: self.s3.url}}
            self.assertFails(SUM, "42501", f"HINT.*{option}", self.connect())
        self.assertEqual(self.requests("CONNECT"), [])


class Delegation(RestTest):
    """The user has configured nothing about storage."""

    def setUp(self):
        super().setUp()
        self.alter("DROP allowed_locations, DROP endpoint, DROP path_style, DROP region")
        self.alter_mapping("DROP access_key_id, DROP secret_access_key")
        self.rest.config["defaults"] |= {"s3.endpoint": self.s3.url, "s3.path-style-access": "true",
                                         "client.region": os.environ["S3_REGION"]}
        self.rest.extra = {"config": KEYS}
        self.s3.clear()

    def test_private_versions_and_workers(self):
        self.db.run(INSERT)
        self.db.run(f"BEGIN; SELECT lake.rollback_to_snapshot('t', {FIRST_SNAPSHOT})")
        self.assertSum(3)
        self.db.run(f"{INSERT}; COMMIT")
        self.db.run("INSERT INTO t SELECT generate_series(-50000, 50000)")  # enough for two workers
        self.db.run("""SET parallel_setup_cost = 0; SET parallel_tuple_cost = 0;
            SET min_parallel_table_scan_size = 0; SET parallel_leader_participation = off;
            SET max_parallel_workers_per_gather = 2; SET cpu_tuple_cost = 100""")
        self.assertRegex(str(self.db.run(f"EXPLAIN ANALYZE {SUM}")), "Workers Launched: [1-9]")
        self.assertSum(13)

    def test_longest_prefix_wins(self):
        location = self.metadata()["location"]
        credentials = {"s3": WRONG_KEYS, location[:-1]: KEYS, location + "x": WRONG_KEYS}
        self.rest.extra = {"config": WRONG_KEYS | {"s3.session-token": "stale"},
                           "storage-credentials": [{"prefix": prefix, "config": config}
                                                   for prefix, config in credentials.items()]}
        self.assertSum(3)

    def test_spellings_of_a_prefix(self):
        location = self.metadata()["location"]
        for prefix in "", "/", "s3", "s3a", "s3://", "S3A" + location[2:] + "//":
            self.rest.extra = {"storage-credentials": [{"prefix": prefix, "config": KEYS}]}
            self.assertSum(3)
        for prefix in "gs", location + "x", location[:-1] + "/":
            self.rest.extra = {"storage-credentials": [{"prefix": prefix, "config": KEYS}]}
            self.assertFails(SUM, "42501", "HINT.*service")

    def read_pinned(self, config, pause=0):
        """Pin the table with config, read it after KEYS became available, and count denials."""
        self.rest.extra = {"config": config}
        self.db.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT lake.snapshots('t')")
        self.rest.extra = {"config": KEYS}
        time.sleep(pause)
        self.assertSum(3)
        return [entry.status for entry in self.s3.log].count(403)

    def test_rejected_credentials_are_renewed(self):
        self.assertGreater(self.read_pinned(WRONG_KEYS), 0)

    def test_expired_credentials_are_renewed(self):
        expired = WRONG_KEYS | {"s3.session-token-expires-at-ms": "1"}
        self.assertEqual(self.read_pinned(expired, pause=1), 0)

    def test_roles_do_not_share_credentials(self):
        self.rest.tokens = ["right"]
        self.alter_mapping("token 'right'")
        self.db.run(f"""BEGIN ISOLATION LEVEL REPEATABLE READ;
            CREATE ROLE {self.name} IN ROLE pg_read_all_data;
            CREATE USER MAPPING FOR {self.name} SERVER {self.name} OPTIONS (token 'wrong');
            {SUM}; SET ROLE {self.name}""")
        self.assertFails(SUM, "28000")

    def test_location_needs_vended_credentials(self):
        self.alter_mapping(harness.option_list(harness.s3_credentials()))
        self.rest.extra = {}
        self.assertFails(SUM, "42501")

        # Useless credentials must unlock neither the user's nor the server's.
        self.rest.extra = {"config": {"gcs.oauth2.token": "x", "client.anonymous": "true"}}
        self.assertFails(SUM, "28000")
        self.rest.extra = {"config": KEYS}
        self.alter("access_delegation 'none'")
        self.assertFails(SUM, "42501")
        self.assertEqual(self.s3.log, [])

    def test_local_paths_are_never_granted(self):
        self.metadata()["snapshots"][0]["manifest-list"] = "/etc/passwd"
        for location in "/etc", "file:///etc", "FILE://localhost/etc", "/etc/a://b/../..":
            self.metadata()["location"] = location
            self.rest.extra["storage-credentials"] = [{"prefix": location, "config": KEYS}]
            self.assertFails(SUM, "42501")

    def test_signer_of_a_table(self):
        def check(handler):
            bodies.append(json.loads(handler.body))
            handler.respond(*handler.forward())

        bodies = []
        self.rest.has_table_signer = True
        self.rest.extra = {"config": {"s3.remote-signing-enabled": "true"},
                           "remote-signing-config": {"properties": {"a": "b"}, "headers": {"X-Tenant": ["c"]}}}
        self.rest.inject("POST .*/sign", check, times=None)
        self.db.run(INSERT)
        self.assertSum(13)
        self.assertEqual({body["properties"]["a"] for body in bodies}, {"b"})
        self.assertEqual({entry.headers["x-tenant"] for entry in self.requests("POST .*/t/sign")}, {"c"})

    def test_old_signer_is_remembered(self):
        self.rest.extra["config"] = {"s3.remote-signing-enabled": "true"}
        self.db.run(INSERT)
        self.assertSum(13)
        self.assertEqual(len(self.requests("POST .*/t/sign")), 1)

    def test_signer_shares_the_retry_timeout(self):
        def throttle(handler):
            """Sign every second request, and ask for a second's pause after the others."""
            if len(signed) == len(refused):
                refused.append(handler.path)
                handler.respond(429, {"Retry-After": "1"}, b"")
            else:
                signed.append(handler.path)
                handler.respond(*handler.forward())

        signed, refused = [], []
        self.rest.has_table_signer = True
        self.rest.extra["config"] = {"s3.remote-signing-enabled": "true"}
        self.alter("retry_timeout '1500ms'")
        self.rest.inject("POST .*/sign", throttle, times=None)
        self.s3.inject("GET", "status", times=None, status=503)
        self.assertFails(SUM, "58030", "429")
        self.assertLessEqual(len(signed), 2)

    def test_remote_signing(self):
        config = self.rest.extra["config"] = {"s3.remote-signing-enabled": "true"}
        self.rest.inject("POST .*/sign", "status", status=403)
        self.db.run(INSERT)
        self.assertSum(13)

        other = ScriptedCatalog()
        self.rest.inject("POST .*/sign", "status", times=None, status=200,
                         body=json.dumps({"uri": other.url, "headers": {}}))
        self.assertFails(INSERT, "42501", "redirected")
        config["s3.signer.uri"] = other.url
        self.assertFails(INSERT, "42501", "service on another host")
        self.assertEqual(other.log, [])


if __name__ == "__main__":
    harness.main()
