"""The requests of commits, creations and clones: how many there are, and which overlap.

Servers: s3
"""

import re
import threading

import harness
import s3_client

METADATA = r"PUT .*metadata\.json"
CLONE = "SELECT lake.clone_schema('{0}', '{0}_c')"

setUpModule = harness.use_private_cluster


def omit_etags(handler):
    """Leave nothing in a listing that tells two files of the same size apart."""
    status, headers, body = handler.forward()
    body = re.sub(rb"(?<=<LastModified>)[^<]*", b"2020-01-01T00:00:00.000Z", body)
    handler.respond(status, headers, re.sub(rb"<ETag>.*?</ETag>", b"", body))


class Rounds(harness.LakeTest):
    def create(self, names, format="iceberg"):
        for name in names:
            self.db.run(f"CREATE TABLE {name} (id int) USING {format} WITH (server = '{self.name}')")
            self.db.run(f"INSERT INTO {name} VALUES (1)")
        self.s3.clear()

    def count(self, pattern):
        return sum(bool(re.match(pattern, entry.request)) for entry in self.s3.log)

    def before(self, pattern, action, times=1, skip=0):
        def forward(handler):
            action()
            handler.respond(*handler.forward())
        self.s3.inject(pattern, forward, times=times, skip=skip)

    def assertOverlap(self, sql, *groups):
        """Run sql, which must have "count" requests in progress for each (pattern, count)."""
        self.s3.clear()
        met = []
        for pattern, count in groups:
            self.before(pattern, threading.Barrier(count, lambda: met.append(1), 20).wait, count)
        self.db.run(sql)
        self.assertEqual(len(met), len(groups))

    def test_tables_upload_together(self):
        self.create("abc")
        self.assertOverlap(";".join(f"INSERT INTO {name} VALUES (2)" for name in "abc"), ("PUT", 12))

    def test_lost_files_are_deleted_after_unlocking(self):
        self.create("t")
        other, errors = self.connect(), []
        other.run("SET lock_timeout = '5s'")
        for pattern in "PUT .*parquet", "DELETE|POST .*delete":
            self.before(pattern, lambda: errors.append(other.error("INSERT INTO t VALUES (2)")))
        self.db.run("INSERT INTO t VALUES (3)")
        self.assertEqual((errors, self.db.value("SELECT sum(id) FROM t")), ([None, None], 8))
        self.assertEqual(sum("/snap-" in key for key in self.objects()), 4)

    def test_create_probes_parents(self):
        create = f"CREATE TABLE %s (id int) USING iceberg WITH (server = '{self.name}')"
        self.assertOverlap(create % "a", ("GET", 7))
        self.assertEqual(self.count("GET"), 7)
        for schema in self.name, self.name + "_c":
            s3_client.request("PUT", f"tests/{schema}/_delta_log/0.json", body=b"{}")
        before = self.objects()
        self.assertFails(create % "b", "42P17")
        self.assertFails(CLONE.format(self.name), "42P17")
        self.assertEqual(self.objects(), before)

    def test_each_transaction_probes_parents(self):
        self.create("t")
        self.before(METADATA, lambda: s3_client.request("PUT", f"tests/{self.name}/_delta_log/0.json", b"{}"))
        self.assertFails("""DO $$BEGIN
            PERFORM lake.clone_table('t', 'a'); COMMIT; PERFORM lake.clone_table('t', 'b'); END$$""", "42P17")
        self.assertEqual(self.db.value("TABLE a"), 1)

    def test_clone_and_merge(self):
        self.create("abc")
        self.expire_proofs()
        self.assertOverlap(CLONE.format(self.name), ("GET .*metadata.json", 3), (METADATA, 3))
        self.assertEqual(self.count("GET .*list-type"), 6)
        for name in "abc":
            self.db.run(f"INSERT INTO {self.name}_c.{name} VALUES (2)")
        self.assertOverlap(f"BEGIN; SELECT lake.merge_schema('{self.name}_c')",
                           ("GET .*list-type", 3), (METADATA, 3))
        self.db.run("SET lakefdw.enable_cache = off")
        self.assertEqual(self.db.value(f"SELECT sum(id) FROM {self.name}_c.b"), 3)
        self.db.run("COMMIT")
        self.assertEqual(self.count("DELETE|POST"), 0)

    def test_opening_ahead_is_counted(self):
        # A busy machine causes hedged requests, which the proxy refuses without logging them.
        requests = f"SELECT requests - retries FROM lake.stat_io WHERE server = '{self.name}'"
        self.create("abc")
        self.expire_proofs()
        before = self.db.value(requests)
        self.db.run(CLONE.format(self.name))
        self.assertEqual(self.db.value(requests) - before, self.count(""))

    def test_mirrors_prove_access_together(self):
        for name in "abc":
            self.db.run(f"""CREATE TABLE {name} (id int PRIMARY KEY, v int);
                INSERT INTO {name} VALUES (1), (2); SELECT lake.mirror('{name}', '{self.name}')""")
        self.db.run("CALL lake.refresh_mirrors()")
        self.db.run(";".join(f"UPDATE {name} SET v = 1 WHERE id = 1" for name in "abc"))
        self.expire_proofs()
        self.assertOverlap("CALL lake.refresh_mirrors()", ("GET .*parquet", 3))
        self.assertEqual(self.count("GET .*parquet"), 3)

    def test_failed_upload_fails_the_clone(self):
        self.create("abc")
        self.s3.inject("PUT .*_c/b-", "status", status=403, code="AccessDenied")
        self.db.run("BEGIN; SAVEPOINT s")
        self.assertFails(CLONE.format(self.name), "42501|28000")
        self.db.run("ROLLBACK TO s; COMMIT")
        self.assertEqual(s3_client.list_keys(f"tests/{self.name}_c/"), [])

    def test_compaction_merges_emptied_manifests(self):
        self.create("t")
        self.db.run("""SELECT lake.set_properties('t', '{"lakefdw.maintenance.enabled": "false"}')""")
        for _ in range(5):
            self.db.run("INSERT INTO t VALUES (1)")
        self.s3.clear()
        self.db.run("SELECT lake.rewrite_data_files('t')")
        self.assertEqual(self.count(r"PUT .*-m\d+\.avro"), 2)
        self.assertEqual(self.db.value("SELECT sum(id) FROM t"), 6)

    def test_delta(self):
        self.create("t", "delta")
        self.db.run("INSERT INTO t VALUES (2)")
        self.assertEqual((self.count("PUT .*_delta_log"), self.count(".*_last_checkpoint")), (1, 0))
        self.db.run("TABLE t")
        self.s3.clear()
        # This level is not affected by background transactions.
        self.db.run("BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE t; COMMIT")
        self.assertEqual(self.count(""), 1)

    def test_clones_follow_their_sources_together(self):
        self.create("abc")
        self.db.run(CLONE.format(self.name))
        self.db.run(";".join(f"INSERT INTO {name} VALUES (2)" for name in "abc"))
        self.assertOverlap(f"SELECT lake.merge_schema('{self.name}_c')",
                           (r"GET .*prefix=.*_c%2F[abc]-.*metadata%2F", 3))

    def test_delta_join_lists_each_log_once(self):
        self.create("abc", "delta")
        self.db.run("SET default_transaction_isolation = 'repeatable read'")
        self.assertOverlap("SELECT * FROM a, b, c", ("GET .*list-type", 3))
        self.assertEqual(self.count("GET .*list-type"), 3)

    def test_delta_insert(self):
        self.create("t", "delta")
        self.db.run("SET default_transaction_isolation = 'repeatable read'")
        for requests in 5, 7, 6:
            self.db.run("INSERT INTO t VALUES (2)")
            self.assertEqual(self.count(""), requests)
            self.s3.clear()
            self.s3.inject("GET .*list-type", omit_etags, times=None)

    def replace_t_by_u(self):
        old, new = (sorted(key for key in self.objects() if re.search(rf"/{name}-.*/\d+\.json$", key))
                    for name in "tu")
        for target, source in zip(old, new):
            s3_client.request("PUT", target, s3_client.request("GET", source))

    def test_delta_is_recreated_during_upload(self, has_etags=True):
        self.create("tu", "delta")
        if not has_etags:
            self.s3.inject("GET .*list-type", omit_etags, times=None)
        self.before("PUT .*parquet", self.replace_t_by_u)
        self.assertIsNotNone(self.db.error("INSERT INTO t VALUES (2)"))
        self.assertEqual(self.count(r"PUT .*_delta_log/\d"), 0)

    def test_delta_is_recreated_during_upload_without_etags(self):
        self.test_delta_is_recreated_during_upload(has_etags=False)

    def test_delta_is_recreated_after_commit_without_etags(self):
        self.s3.inject("GET .*list-type", omit_etags, times=None)
        for name in "tu":
            self.db.run(f"CREATE TABLE {name} (id int) USING delta WITH (server = '{self.name}')")
            for _ in range(2):
                self.db.run(f"INSERT INTO {name} VALUES (1)")
        self.replace_t_by_u()
        for session in self.connect(), self.db:  # The first caches the new log.
            self.assertFails("TABLE t", "42P01", "replaced by another table", session)

    def test_delta_loses_a_race_without_etags(self):
        self.create("t", "delta")
        self.s3.inject("GET .*list-type", omit_etags, times=None)
        self.before("PUT .*parquet", lambda: self.connect().run("INSERT INTO t VALUES (2)"))
        self.db.run("INSERT INTO t VALUES (4)")
        self.assertEqual(self.db.value("SELECT sum(id) FROM t"), 7)

    def test_maintain_commits_small_partitions_together(self):
        self.create_table(partition_by="v")
        for _ in range(6):
            self.db.run("INSERT INTO t SELECT g, g FROM generate_series(1, 8) g")
        self.assertOverlap("CALL lake.maintain('t')", ("PUT .*parquet", 8))
        self.assertEqual(self.count(METADATA), 1)
        self.assertEqual(self.db.run("SELECT count(*), sum(id) FROM t"), [(48, 216)])

    def test_maintain_isolates_a_damaged_partition(self):
        self.create_table(partition_by="v")
        for _ in range(6):
            self.db.run("INSERT INTO t SELECT g, g FROM generate_series(1, 3) g")
        s3_client.request("DELETE", next(key for key in self.objects() if "v=2" in key))
        self.db.run("SET lakefdw.enable_cache = off")
        self.db.error("CALL lake.maintain('t')")
        self.assertEqual(self.db.value("SELECT count(*) FROM lake.files('t')"), 1 + 6 + 1)

    def test_maintain_passes_over_an_archived_partition(self):
        self.create_table(partition_by="v")
        for _ in range(6):
            self.db.run("INSERT INTO t SELECT g, g FROM generate_series(1, 3) g")
        self.s3.inject("GET .*v(=|%3D)2.*parquet", "status", times=None, status=403, code="InvalidObjectState")
        self.db.run("SET lakefdw.enable_cache = off")
        self.db.error("CALL lake.maintain('t')")
        self.assertEqual(self.db.value("SELECT count(*) FROM lake.files('t')"), 1 + 6 + 1)

    def test_failed_check_of_conditional_put(self):
        self.create("t", "delta")
        before = self.objects()
        self.s3.inject(r"PUT .*_delta_log/\.", "status", skip=1, status=403, code="AccessDenied")
        self.assertFails("INSERT INTO t VALUES (2)", "42501|28000", session=self.connect())
        harness.wait_for(lambda: self.objects() == before)

    def test_delta_changes(self):
        self.db.run("SET lakefdw.enable_cache = off")
        self.create("t", "delta")
        for _ in range(8):
            self.db.run("INSERT INTO t VALUES (2)")
        self.s3.clear()
        barrier = threading.Barrier(5, timeout=20)
        self.before("GET .*parquet", barrier.wait, 5, skip=2)
        self.assertEqual(self.connect().value("SELECT sum((c.row).id) FROM lake.changes(NULL::t, 1) c"), 16)
        self.assertFalse(barrier.broken)
        self.assertLess(self.count(""), 30)

    def test_delta_commit_during_planning(self):
        self.create("t", "delta")

        def commit(handler):
            response = handler.forward()
            self.connect().run("INSERT INTO t VALUES (2)")
            handler.respond(*response)
        self.s3.inject("GET .*list-type", commit)
        self.assertEqual(self.db.value("SELECT sum(id) FROM t"), 3)

    def test_planned_version_ends_with_its_statement(self):
        self.create("t", "delta")
        self.create("u", "delta")
        key = max(key for key in self.objects() if re.search(r"/t-.*/\d+\.json$", key))
        commit = s3_client.request("GET", key)
        s3_client.request("DELETE", key)
        session = self.connect()
        session.run("CREATE FUNCTION f() RETURNS bigint LANGUAGE plpgsql AS "
                    "'BEGIN PERFORM FROM u; RETURN (SELECT count(*) FROM t); END'")
        # Another engine commits after t has been planned, but not scanned.
        self.before("GET .*(/|%2F)u-", lambda: s3_client.request("PUT", key, commit))
        self.assertEqual(session.value("SELECT f(), (SELECT id FROM t, pg_am WHERE oid = NULL)"), 1)


if __name__ == "__main__":
    harness.main()
