"""Parquet tables, COPY and lake.add_files on S3.

Servers: s3 rest
"""

import re

import faults
import harness
import s3_client


class FileTest(faults.FaultTest):
    def setUp(self):
        super().setUp()
        options = harness.server_options(self.catalog, self.prefix)
        self.root = f"{options.get('warehouse') or options['allowed_locations']}/{self.name}/files"

    def export(self, path, query="SELECT 1 id", format="parquet"):
        return f"LOAD 'lakefdw'; COPY ({query}) TO '{self.root}/{path}' (FORMAT '{format}', SERVER '{self.name}')"

    def add(self, path):
        return f"SELECT lake.add_files('t', '{self.root}/{path}')"

    def read(self, path, query="TABLE p"):
        return self.db.run(f"""DROP FOREIGN TABLE IF EXISTS p;
            CREATE FOREIGN TABLE p () SERVER {self.name}
                OPTIONS (format 'parquet', location '{self.root}/{path}'); {query}""")


class Files(FileTest):
    def test_patterns_and_pruning(self):
        for i, path in enumerate(["k=a%20b/1.parquet", "k=c/2", "_tmp/3"]):
            self.db.run(self.export("d.parquet/" + path, f"SELECT {i} id"))
        for path in "d.parquet/k=c/2", "d.parquet/*c", "**/2":
            self.assertEqual(self.read(path), [(1, "c")])
        self.assertEqual(self.read("d.parquet"), [(0, "a b"), (1, "c")])
        self.s3.inject("GET .*k(=|%3D)c/2", "status", status=403, times=None)
        self.assertEqual(self.db.value("SELECT id FROM p WHERE k <> 'c'"), 0)
        self.assertFails("TABLE p", "42501|28000")

    def test_one_file_needs_no_listing(self):
        self.db.run(self.export("a.parquet"))
        self.s3.inject("GET .*list-type", "status", status=403, times=None)
        self.assertEqual(self.read("a.parquet"), [(1,)])

    def test_copy_from(self):
        """A download is retried, and one that fails for good loads nothing."""
        self.db.run("CREATE TEMP TABLE copied (id int)")
        for format in "csv", "json", "parquet":
            for i in 1, 2:
                self.db.run(self.export(f"{format}/{i}.gz", f"SELECT {i} id", format))
            copy = f"COPY copied FROM '{self.root}/{format}' (FORMAT '{format}', SERVER '{self.name}')"
            self.s3.inject(f"GET .*{format}/1.gz", "reset")
            self.db.run("TRUNCATE copied;" + copy)
            self.s3.inject(f"GET .*{format}/2.gz", "status", status=403, times=None)
            self.assertFails(copy, "42501|28000")
            self.assertEqual(self.db.run("TABLE copied"), [(1,), (2,)])

    def test_multipart_export(self):
        self.db.run(self.export("big", "SELECT sha512(int4send(g)) FROM generate_series(1, 150000) g"))
        self.assertEqual(self.read("big", "SELECT sum(length(sha512)) FROM p"), [(150000 * 64,)])

    def test_export_never_overwrites(self):
        """Another program creates the file just before the final request."""
        def preempt(handler):
            s3_client.request("PUT", key, b"theirs")
            handler.respond(*handler.forward())

        for rows, pattern in (1, "PUT .*/files/1"), (150000, "POST .*uploadId"):
            key = f"{self.root}/{rows}".split("/", 3)[3]
            self.s3.inject(pattern, preempt)
            self.assertFails(self.export(
                rows, f"SELECT sha512(int4send(g)) FROM generate_series(1, {rows}) g"), "58P02")
            self.assertEqual(s3_client.request("GET", key), b"theirs")
        self.assertRegex(self.s3.log[-1].request, "DELETE .*uploadId")

    def test_export_needs_conditional_writes(self):
        def ignore_condition(handler):
            status, headers, body = handler.forward()
            handler.respond(*((200, {"ETag": "x"}, b"") if status == 412 else (status, headers, body)))
        before = self.objects()
        self.s3.inject("PUT", ignore_condition, times=None)
        self.assertFails(self.export("a"), "0A000", "conditional writes", self.connect())
        self.assertEqual(self.objects(), before)

    def aborts_upload(self, format, action):
        """Interrupt a large export with action, and return whether it aborted its upload."""
        before = self.objects()
        self.s3.clear()
        query = f"SELECT repeat('x', 9999), CASE WHEN g = 5000 THEN {action} END FROM generate_series(1, 6000) g"
        self.assertFails(self.export("a", query, format), "22012|57014")
        self.assertEqual(self.objects(), before)
        return any(re.match("DELETE .*uploadId", entry.request) for entry in self.s3.log)

    def test_failed_upload_is_aborted(self):
        self.assertTrue(self.aborts_upload("csv", "1 / (g - g) = 0"))

    def test_canceled_upload_is_aborted(self):
        # A cancel leaves little time to clean up, which a busy machine can miss.
        cancel = "pg_cancel_backend(pg_backend_pid())"
        self.assertTrue(any(self.aborts_upload("json", cancel) for _ in range(20)))

    def test_terminated_export_leaves_nothing(self):
        before = self.objects()
        query = "SELECT pg_terminate_backend(pg_backend_pid()) FROM generate_series(1, 9)"
        self.assertIsNotNone(self.connect().start(self.export("a", query)).result())
        self.assertEqual(self.objects(), before)

    def test_split_export(self):
        copy = f"""LOAD 'lakefdw'; COPY (VALUES (1, 'a b'), (2, 'z')) TO '{self.root}/d'
            (FORMAT parquet, PARTITION_BY (column2), SERVER '{self.name}')"""
        before = self.objects()
        self.s3.inject("PUT .*z/part", "status", status=403, times=None)
        self.assertFails(copy, "42501|28000")
        self.assertEqual(self.objects(), before)
        self.s3.clear()
        self.db.run(copy)
        self.assertFails(copy, "58P02")
        self.assertEqual(self.read("d"), [(1, "a b"), (2, "z")])

    def test_failed_export_leaves_nothing(self):
        before = self.objects()
        self.assertFails(self.export("a", "SELECT 1 / g FROM generate_series(-1, 0) g"), "22012")
        self.assertEqual(self.objects(), before)


class Hosted(FileTest):
    def test_concurrent_add_files(self):
        other = self.connect()
        for name in "abcd":
            self.db.run(self.export(name))
        self.db.run("BEGIN;" + self.add("a"))
        other.run(self.add("b"))
        self.assertEqual(self.db.value("SELECT sum(id) FROM t"), 2)
        other.run("INSERT INTO t VALUES (1)")
        self.db.run("COMMIT; BEGIN;" + self.add("c"))
        other.run(self.add("c"))
        self.assertFails("COMMIT", "40001", "also added file")
        self.create_table("u")
        self.db.run("ALTER FOREIGN TABLE u OPTIONS (SET table 't')")
        self.db.run("BEGIN;" + self.add("d"))
        other.run("ALTER TABLE u RENAME v TO w")
        self.assertFails("COMMIT", "40001", "schema")
        self.assertEqual(self.rows("t"), [(0, 0)] + [(1, None)] * 4)


class File(Hosted):
    catalog = "file"


class Rest(Hosted):
    catalog = "rest"


if __name__ == "__main__":
    harness.main()
