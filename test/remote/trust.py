"""Catalogs, object stores and server owners that cannot be trusted.

Servers: s3
"""

import json
import pathlib
import re

import harness
import s3_client
from access import AccessTest, GOOD
from rest_client import KEYS, SUM, WRONG_KEYS, RestTest


class OtherOwner(AccessTest):
    def test_pending_rows_need_the_same_storage(self):
        self.create_table()
        other = self.role("other")
        # The role replaces the table's metadata with a file of its own.
        for key in self.objects():
            s3_client.request("PUT", f"{other}/{key}", s3_client.request("GET", key))
        options = harness.server_options("hosted", "tests") | {
            "catalog_name": self.name, "endpoint": self.s3.url}
        bucket = options["warehouse"].removesuffix("/tests")
        self.db.run(f"""
            CREATE SERVER {other} FOREIGN DATA WRAPPER lakefdw
                OPTIONS ({harness.option_list(options)});
            CREATE USER MAPPING FOR PUBLIC SERVER {other} OPTIONS ({GOOD});
            CREATE FOREIGN TABLE mine (id int) SERVER {other}
                OPTIONS (namespace '{self.name}', "table" 't');
            GRANT SELECT ON lake.iceberg_tables TO {other};
            ALTER SERVER {other} OWNER TO {other}; ALTER TABLE mine OWNER TO {other}""")
        self.db.run("TABLE t; TABLE mine")
        self.db.run(f"""ALTER SERVER {other}
            OPTIONS (ADD path_map '{bucket}/tests={bucket}/{other}/tests')""")
        self.db.run("TABLE mine")
        for sql in (f"INSERT INTO t VALUES (1); SET LOCAL ROLE {other}; TABLE mine",
                    "TABLE mine; TABLE t"):
            self.assertFails(sql, "0A000", "different owners")


class HostileCatalog(RestTest):
    def test_vended_endpoint_needs_privilege(self):
        self.rest.extra = {"config": KEYS | {"s3.endpoint": self.s3.url}}
        self.db.run(f"CREATE ROLE {self.name}; ALTER SERVER {self.name} OWNER TO {self.name}")
        self.assertSum(3)
        self.alter("DROP endpoint")
        self.s3.clear()
        self.assertFails(SUM, "42501", "storage endpoint")
        self.assertEqual(self.s3.log, [])
        self.db.run(f"GRANT SET ON PARAMETER lakefdw.allowed_endpoints TO {self.name}")
        self.assertSum(3)

    def test_tables_do_not_share_cached_files(self):
        self.create_table("u")
        self.rest.extra = {"config": KEYS}
        self.db.run("RESET lakefdw.enable_cache")
        self.assertSum(3)
        # u refers to the files of t, but its credentials cannot read them.
        forged = self.rest.find([self.name], "u")["metadata"]
        forged |= self.metadata() | {"table-uuid": forged["table-uuid"]}
        self.rest.extra = {"config": WRONG_KEYS}
        for sql in "SELECT count(*) FROM u", "SELECT sum(id) FROM u":
            self.assertFails(sql, "28000")

    def test_long_names(self):
        self.rest.inject("GET .*/namespaces$", "status", status=200,
                         body=json.dumps({"namespaces": [["x" * 3000] * 2]}))
        self.assertFails(f"SELECT lake.tables('{self.name}')", "54000", "namespace")
        self.rest.config["overrides"]["namespace-separator"] = "x" * 100
        self.assertFails(SUM, "54000", "separator", self.connect())


class HostileStore(harness.LakeTest):
    def peak_mb(self):
        status = pathlib.Path(f"/proc/{self.db.pid}/status").read_text()
        return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) >> 10

    def test_retries_free_their_responses(self):
        self.create_table()
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (max_attempts '10', retry_delay '1ms')")
        self.s3.inject("GET", "status", times=None, status=400,
                       body=f"<Error><Code>SlowDown</Code>{'<a/>' * 200000}</Error>")
        before = self.peak_mb()
        self.assertFails("TABLE t", "58030", "SlowDown")
        self.assertLess(self.peak_mb() - before, 80)

    def test_long_response_to_upload(self):
        self.create_table()
        self.s3.inject("PUT", "status", status=200, headers={"ETag": "x"}, body=" " * (2 << 20))
        self.assertFails("INSERT INTO t VALUES (1)", "54000")


if __name__ == "__main__":
    harness.main()
