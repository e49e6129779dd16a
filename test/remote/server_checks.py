"""lake.check_server, lake.sync_namespace and IMPORT with a catalog that refuses requests.

Servers: s3
"""

import copy

import harness
from rest_client import KEYS, RestTest

STEPS = ["reach", "authenticate", "list", "load", "read"]


class CatalogTest(RestTest):
    def add_tables(self, *names):
        """Add entries with the metadata of t."""
        for name in names:
            self.rest.tables[(self.name,), name] = copy.deepcopy(self.rest.find([self.name], "t"))

    def refuse(self, pattern, status, **arguments):
        return self.rest.inject(pattern, "status", times=None, status=status, **arguments)


class Check(CatalogTest):
    def setUp(self):
        super().setUp()
        self.query = f"SELECT * FROM lake.check_server('{self.name}')"

    def check(self, failed=(), skipped=()):
        """Run all steps, verify their results, and return (detail, remedy) by step."""
        rows = self.db.run(self.query)
        self.assertEqual([row[:2] for row in rows],
                         [(step, "failed" if step in failed else "skipped" if step in skipped else "ok")
                          for step in STEPS], rows)
        self.assertNotIn("test-secret", str(rows))
        self.assertTrue(all(row[3] for row in rows if row[1] == "failed"), rows)
        return {row[0]: row[2:] for row in rows}

    def test_catalog_and_storage_are_read_each_time(self):
        for _ in range(2):
            self.rest.clear()
            self.s3.clear()
            self.check()
            self.assertTrue(self.requests("GET .*/tables/t"))
            self.assertTrue(self.s3.log)
            self.assertEqual(self.requests("POST|DELETE"), [])

    def test_outage(self):
        self.alter("max_attempts '8'")
        self.refuse("GET", 503)
        self.check(failed=STEPS[:1], skipped=STEPS[1:])

    def test_wrong_credentials(self):
        self.rest.tokens = []
        for option in "token 'test-secret'", "DROP token, credential 'id:test-secret'":
            self.alter_mapping(option)
            self.check(failed=STEPS[1:2], skipped=STEPS[2:])

    def test_wrong_warehouse_or_uri(self):
        self.db = self.connect()
        self.refuse("GET /v1/config", 403)
        self.assertIn("warehouse", self.check(failed=STEPS[1:2], skipped=STEPS[2:])["authenticate"][1])
        self.rest.clear()
        self.refuse("GET /v1/config", 200, body="<html>Sign in</html>")
        self.assertIn("uri", self.check(failed=STEPS[:1], skipped=STEPS[1:])["reach"][1])

    def test_incomplete_options(self):
        create = "CREATE SERVER incomplete FOREIGN DATA WRAPPER lakefdw OPTIONS (%s, warehouse 'main')"
        self.assertFails(create % "service 'unity'", "HV00D", "for servers with catalog")
        for service, missing in ("s3tables", "ARN"), ("glue", "region"), ("unity", "uri"):
            self.db.run("BEGIN; " + create % f"catalog 'rest', service '{service}'")
            self.assertIn(missing, self.db.value("SELECT remedy FROM lake.check_server('incomplete') LIMIT 1"))
            self.db.run("ROLLBACK")

    def test_listing_is_denied(self):
        self.refuse("GET .*/namespaces$", 403)
        self.check(failed=STEPS[2:3], skipped=STEPS[3:])
        self.query = self.query.replace(")", f", '{self.name}')")
        self.check()

    def test_storage_is_denied(self):
        self.s3.inject("GET .*parquet", "status", times=1, status=403, code="AccessDenied")
        self.check(failed=["read"])

    def test_storage_is_unreachable(self):
        self.alter("SET endpoint 'http://127.0.0.1:1'")
        self.check(failed=["read"])

    def test_warehouse_of_an_empty_hosted_catalog(self):
        self.db.run("""CREATE SERVER unreachable FOREIGN DATA WRAPPER lakefdw OPTIONS
            (warehouse 's3://bucket/lake', endpoint 'http://127.0.0.1:1', catalog_name 'unreachable')""")
        self.addCleanup(self.db.run, "DROP SERVER unreachable CASCADE")
        self.query = "SELECT * FROM lake.check_server('unreachable')"
        self.check(failed=STEPS[1:2], skipped=STEPS)
        self.db.run("""CREATE USER MAPPING FOR CURRENT_USER SERVER unreachable
            OPTIONS (access_key_id 'key', secret_access_key 'test-secret')""")
        self.check(failed=STEPS[:1], skipped=STEPS)

    def test_odd_namespaces_and_tables_are_passed_over(self):
        self.rest.namespaces.insert(0, ("closed",))
        self.add_tables("delta")
        self.rest.inject("GET .*/namespaces$", "status", status=200,
                         body=f'{{"namespaces": [["closed"], ["{self.name}"]]}}')
        self.rest.inject(f"GET .*/{self.name}/tables$", "status", status=200, body='{"identifiers": [%s]}' % ",".join(
            f'{{"namespace": ["{self.name}"], "name": "{name}"}}' for name in ("delta", "t")))
        rules = self.refuse(".*/namespaces/closed/", 403), self.refuse("GET .*/tables/delta", 400)
        self.check()
        self.assertTrue(all(rule.hits for rule in rules))

    def test_cost_is_independent_of_the_catalog(self):
        self.check()
        self.rest.clear()
        self.check()
        requests = len(self.rest.log)
        self.add_tables(*(f"u{i}" for i in range(50)))
        self.rest.namespaces += [(f"n{i}",) for i in range(50)]
        self.rest.clear()
        self.check()
        self.assertEqual(len(self.rest.log), requests)


class Sync(CatalogTest):
    def setUp(self):
        super().setUp()
        self.sync = f"SELECT table_name, action FROM lake.sync_namespace('{self.name}', '{self.name}')"
        self.importing = f"IMPORT FOREIGN SCHEMA {self.name} %s FROM SERVER {self.name} INTO {self.name}"

    def test_table_that_cannot_be_loaded_is_skipped(self):
        self.add_tables("odd", "u")
        for status in 400, 403, 404, 500:
            self.rest.clear()
            self.refuse("GET .*/tables/odd", status)

            # A foreign table that was dropped for good would stay left out.
            self.db.run("BEGIN")
            self.assertEqual(sorted(self.db.run(self.sync)), [("odd", "skip"), ("u", "import")])
            self.db.run("ROLLBACK")
            self.assertFails(self.importing % "LIMIT TO (odd, u)", "58030|28000|42P01", "odd")
            self.db.run("BEGIN; " + self.importing % "EXCEPT (t)")
            self.assertIn('skipping lake table "odd"', self.db.connection.notices[-1])
            self.db.run("ROLLBACK")

    def test_outage_and_wrong_credentials_are_errors(self):
        self.add_tables("u")
        self.alter("max_attempts '8'")
        for status, sqlstate in (503, "58030"), (429, "58030"), (401, "28000"):
            self.rest.clear()
            self.refuse("GET .*/tables/u", status)
            self.assertFails(self.sync, sqlstate)
            self.assertFails(self.importing % "EXCEPT (t)", sqlstate)

    def test_hidden_table_is_not_gone(self):
        self.rest.inject("GET .*/tables$", "status", times=None, status=200, body='{"identifiers": []}')
        self.assertEqual(self.db.run(self.sync), [])
        self.rest.inject("GET .*/tables/t", "status", status=403)
        self.assertEqual(self.db.run(self.sync), [("t", "skip")])
        self.rest.tables.clear()
        self.assertEqual(self.db.run(self.sync), [("t", "drop table")])

    def test_each_table_is_loaded_once_and_concurrently(self):
        self.add_tables(*(f"u{i}" for i in range(70)))
        for actions in 70, 0:
            self.rest.clear()
            self.assertEqual(len(self.db.run(self.sync)), actions)
            loads = self.requests("GET .*/tables/u")
            self.assertEqual(len(loads), 70)
            self.assertGreater(len({load.client_port for load in loads}), 1)

    def test_concurrent_calls(self):
        self.add_tables("u")
        other = self.connect()
        self.db.run("BEGIN; " + self.sync)
        call = other.start(f"CREATE TABLE actions AS {self.sync}")
        harness.wait_for(lambda: self.db.value(f"SELECT pg_blocking_pids({other.pid})"))
        self.db.run("COMMIT")
        self.assertIsNone(call.result())
        self.assertEqual(self.db.run("TABLE actions"), [])


if __name__ == "__main__":
    harness.main()
