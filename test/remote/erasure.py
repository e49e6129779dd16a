"""Follows the manual's guide to erasing a customer, and searches every file for that customer.

Servers: s3
"""

import gzip
import pathlib
import re

import harness
import s3_client

# Manifests truncate their bounds to 16 characters.  This is the least value, so it is one of them.
EMAIL = "aaa@erase.me"

PROPERTIES = """{"write.parquet.compression-codec": "uncompressed", "lakefdw.snapshot-limit": "2",
                 "write.delete.parquet.compression-codec": "uncompressed",
                 "write.manifest.compression-codec": "uncompressed"}"""


def setUpModule():
    harness.use_private_cluster("shared_preload_libraries = lakefdw", "lakefdw.auto_maintenance = off",
                                "lakefdw.deletion_delay = '3d'")


def guide():
    """Return the statements of each of the guide's steps."""
    section = pathlib.Path("doc/operating.md").read_text().split("## Erase a customer")[1].split("\n## ")[0]
    return [block.splitlines() for block in re.findall(r"```sql\n([^`]*)", section)[2:6]]


class Erasure(harness.LakeTest):
    def copies(self):
        """Return the kinds of places that have the customer."""
        found = set()
        for key in self.objects():
            data = s3_client.request("GET", key)
            if EMAIL.encode() in (gzip.decompress(data) if data[:2] == b"\x1f\x8b" else data):
                found.add(key.rsplit(".", 1)[1])
        cache = pathlib.Path(self.db.value("SHOW data_directory"), harness.CACHE_FILE)
        if cache.exists() and any(EMAIL.encode() in data for _, data in harness.file_extents(cache)):
            found.add("cache")
        if self.db.value(f"SELECT count(*) FROM pg_stats s WHERE s::text LIKE '%{EMAIL}%'"):
            found.add("statistics")
        return found

    def follow(self, statements):
        for sql in statements:
            self.db.run(sql.replace("'lake'", f"'{self.name}'"))

    def follow_until(self, statements, condition, other):
        """Run a step, which must be repeated if another session has a transaction open."""
        check = f"SELECT count(*) FROM lake.table_health('customers') WHERE {condition}"
        if other:
            other.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1")
        self.follow(statements)
        if other:
            self.assertEqual(self.db.value(check), 0)
            other.run("COMMIT")
            self.follow(statements[-2:])
        self.assertEqual(self.db.value(check), 1)

    def erase(self, later_commits, other=None):
        self.db.run(f"""SET lakefdw.default_server = {self.name};
                        CREATE TABLE customers (id int PRIMARY KEY, email text) USING iceberg;
                        SELECT lake.set_properties('customers', '{PROPERTIES}')""")
        self.db.run(f"""INSERT INTO customers
                        SELECT g, 'c' || g FROM generate_series(2, 1000) g UNION ALL SELECT 1, '{EMAIL}'""")
        for i in range(1001, 1001 + later_commits):
            self.db.run(f"INSERT INTO customers VALUES ({i}, 'later')")
            self.db.run("CALL lake.maintain('customers')")
        for sql in ("ANALYZE customers", "SELECT lake.create_tag('customers', 'audit')",
                    "SELECT lake.clone_table('customers', 'trial')", "UPDATE trial SET id = -id",
                    f"DELETE FROM customers WHERE email = '{EMAIL}'"):
            self.db.run(sql)
        self.assertEqual(any(key.endswith(".index") for key in self.objects()), later_commits > 0)
        self.assertEqual(self.copies(), {"parquet", "avro", "cache", "statistics"})

        release, replace, delete, reset = guide()
        self.follow_until(release, "retained_by = '{}'", other)
        self.follow_until(replace + delete, "queued_files = 0", other)
        self.follow(reset)
        self.assertEqual(self.copies(), {"cache"})

        pathlib.Path(self.db.value("SHOW data_directory"), harness.CACHE_FILE).unlink()
        self.assertEqual(self.db.value("SELECT count(email) FROM customers WHERE email > 'a'"),
                         999 + later_commits)
        self.assertEqual(self.copies(), set())

    def test_single_file(self):
        self.erase(0)

    def test_history_in_segments(self):
        self.erase(12)

    def test_open_transactions(self):
        self.erase(0, self.connect())


if __name__ == "__main__":
    harness.main()
