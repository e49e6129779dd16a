"""History, DDL and file cleanup of tables in S3, and their cost in requests.

Servers: s3
"""

import json
import os
import re
import shutil
import tempfile

import harness
import s3_client


class Lifecycle:
    """Tests for every catalog."""

    def setUp(self):
        super().setUp()
        self.db.run("SET lakefdw.deletion_delay = 0")
        self.addCleanup(self.db.run, f"DROP SERVER {self.name} CASCADE")
        self.addCleanup(self.db.run, "ROLLBACK")
        self.create_table(partition_by="v")

    def ids(self, table="t"):
        return [row[0] for row in self.db.run(f"SELECT id FROM {table} ORDER BY id")]

    def insert(self, number):
        """Insert a row, and return the new snapshot."""
        self.db.run(f"INSERT INTO t VALUES ({number}, 0)")
        return self.db.value("SELECT snapshot_id FROM lake.refs('t') WHERE name = 'main'")

    def data_files(self):
        return [key for key in self.objects() if key.endswith(".parquet")]

    def expire(self, table="t"):
        self.db.run(f"SELECT lake.expire_snapshots('{table}', clock_timestamp(), 1)")

    def process_deletions(self, server=None):
        """Return the number of files that remain queued."""
        harness.wait_for(lambda: not self.db.run(
            "SELECT 1 FROM pg_stat_activity WHERE pid <> pg_backend_pid() "
            "AND (backend_xmin IS NOT NULL OR backend_xid IS NOT NULL)"))
        return self.db.run(f"SELECT * FROM lake.process_deletions('{server or self.name}')")[0][1]

    def empty_queue(self, server=None):
        self.assertEqual(self.process_deletions(server), 0, self.db.connection.notices)

    def orphans(self):
        if self.catalog != "hosted":
            self.age_listings()
        return self.db.run("SELECT * FROM lake.remove_orphan_files('t', dry_run => false)")

    def test_history(self):
        first, _, third = map(self.insert, (1, 2, 3))
        reader = self.connect()
        reader.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT * FROM t")
        self.db.run(f"""BEGIN; SELECT lake.lock_table('t');
            SELECT lake.create_branch('t', 'b');
            SELECT lake.rollback_to_snapshot('t', {first});
            SELECT lake.cherrypick_snapshot('t', {third})""")
        self.assertEqual(self.ids(), [1, 3])
        self.assertFails("SELECT lake.lock_table('t', true)", "55P03", session=self.connect())
        self.db.run("COMMIT")
        self.assertEqual(reader.value("SELECT count(*) FROM t"), 3)
        self.db.run("BEGIN; SET LOCAL lakefdw.branch = b; DELETE FROM t WHERE id = 1; COMMIT")
        reader.close()
        self.db.run(f"""DROP FOREIGN TABLE t;
            IMPORT FOREIGN SCHEMA {self.name} FROM SERVER {self.name} INTO {self.name}""")
        self.assertEqual(self.ids(), [1, 3])
        self.assertEqual(self.ids("lake.at(NULL::t, ref => 'b')"), [2, 3])
        self.assertEqual(self.orphans(), [])

    def test_cherry_pick_and_merge(self):
        self.pick_and_merge()
        self.expire()
        self.empty_queue()
        self.assertEqual((self.ids(), self.orphans()), ([4, 10, 20], []))

    def test_creation_rolls_back(self):
        before = self.objects()
        self.db.run("BEGIN")
        self.create_table("u")
        self.db.run("INSERT INTO u VALUES (1, 1); ROLLBACK")
        self.assertEqual(len(self.db.run(f"SELECT lake.tables('{self.name}', '{self.name}')")), 1)
        self.assertEqual(self.objects(), before)

    def test_cleanup_requests(self):
        """Their number does not grow with versions, partitions or files."""
        self.db.run("""SELECT lake.set_properties('t', '{"write.metadata.previous-versions-max": "3",
            "write.metadata.delete-after-commit.enabled": "false"}')""")
        for i in range(15):
            self.db.run(f"""SELECT lake.set_properties('t', '{{"n": "{i}"}}')""")
        self.db.run("INSERT INTO t SELECT i, i FROM generate_series(1, 20) i")
        self.db.run("TRUNCATE t")
        self.insert(0)
        self.expire()
        self.s3.clear()
        self.empty_queue()
        requests = [entry.request for entry in self.s3.log]
        self.assertEqual(len([r for r in requests if not r.startswith("GET")]), 1, requests)
        self.assertEqual([r for r in requests if re.search(r"/(v|0000)[4-9][.-]|v%3D", r)], [])
        self.assertLess(len(requests), 70, requests)
        self.assertEqual((self.ids(), len(self.data_files())), ([0], 1))

    def test_updates_of_different_rows(self):
        self.db.run("INSERT INTO t VALUES (1, 0), (2, 0), (3, 0)")
        self.db.run("BEGIN; UPDATE t SET id = 4 WHERE id = 2")
        self.connect().run("UPDATE t SET id = id * id WHERE id IN (1, 3)")
        self.db.run("COMMIT")
        self.assertEqual(self.ids(), [1, 4, 9])

    def test_commits_delete_old_metadata(self):
        def is_bounded():
            self.insert(0)
            return len([key for key in self.objects() if key.endswith(".metadata.json")]) <= 15

        for i in range(16):
            self.insert(i)
        self.assertTrue(any(is_bounded() for _ in range(100)))

    def test_commit_survives_denied_deletion(self):
        self.s3.inject("POST .*delete|DELETE .*/[v0-9][^/]*json", "status", times=None,
                       status=403, code="AccessDenied")
        for i in range(16):
            self.insert(i)
        self.assertEqual(self.ids(), list(range(16)))

    def test_corrupt_neighbor(self):
        if self.catalog != "hosted":
            self.skipTest("needs a catalog that does not read metadata files")
        before = self.objects()
        self.create_table("u")
        self.addCleanup(self.db.run, f"DELETE FROM lake.iceberg_tables WHERE catalog_name = '{self.name}'")
        self.db.run("INSERT INTO u VALUES (1, 1)")
        for key in self.objects():
            if key.endswith(".metadata.json") and key not in before:
                s3_client.request("PUT", key, b"{")
        self.connect().run("SET lakefdw.enable_cache = off; SELECT lake.remove_orphan_files('t')")

    def test_other_table_in_directory(self):
        for i in range(6):
            self.insert(i)
        key = [key for key in self.objects() if key.endswith(".metadata.json")][3]
        text = re.sub(rb'("table-uuid" ?: ?")\w+', rb"\g<1>00000000", s3_client.request("GET", key))
        s3_client.request("PUT", os.path.dirname(key) + "/00003-other.metadata.json", text)
        self.assertFails("SELECT lake.expire_snapshots('t')", "55000|XX001", "00003-other")

    def other_server(self):
        """Create table "u" on a server with another prefix, and return its name and Proxy."""
        name, proxy = harness.unique_name(), self.proxy(os.environ["S3_ENDPOINT"])
        self.db.run(harness.server_sql(name, harness.server_options("file", name) | {"endpoint": proxy.url}))
        self.addCleanup(self.db.run, f"DROP SERVER {name} CASCADE")
        self.db.run(f"""CREATE FOREIGN TABLE u (id int, v int) SERVER {name}
            OPTIONS (namespace 'n', "table" 'u', create_if_missing 'true')""")
        self.db.run("INSERT INTO u VALUES (2, 0)")
        return name, proxy

    def edit_other_table(self, server, change):
        """Commit to "u" as another engine.  change() modifies its metadata."""
        key = server + "/n/u/metadata/v%d.metadata.json"
        metadata = json.loads(s3_client.request("GET", key % 2))
        change(metadata)
        s3_client.request("PUT", key % 3, json.dumps(metadata).encode())

    def test_other_table_writes_to_directory(self):
        self.insert(1)
        path = f"s3://{os.environ['S3_BUCKET']}/{os.path.dirname(self.data_files()[0])}"
        server, _ = self.other_server()
        self.db.run(f"ALTER SERVER {server} OPTIONS (allowed_locations '{path}')")
        self.edit_other_table(server, lambda m: m["properties"].update({"write.data.path": path}))
        self.db.run(f"""CREATE FOREIGN TABLE again () SERVER {server} OPTIONS (namespace 'n', "table" 'u')""")
        self.assertFails("SELECT lake.remove_orphan_files('t')", "55000", 'also read by lake table "n.u"')

    def test_unreadable_neighbor(self):
        self.insert(1)
        self.db.run("TRUNCATE t; SET lakefdw.enable_cache = off")
        _, proxy = self.other_server()
        proxy.clear()
        proxy.inject("", "status", times=None, status=403, code="AccessDenied")
        self.expire()
        self.empty_queue()
        self.assertEqual((self.data_files(), proxy.log), ([], []))

    def test_outage(self):
        """Remote files stay queued, and local tables cause no requests."""
        self.insert(1)
        self.db.run("TRUNCATE t")
        self.expire()
        proxy = getattr(self, "rest", self.s3)
        proxy.clear()
        proxy.inject("", "status", times=None, status=501)
        directory = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, directory)
        os.chmod(directory, 0o777)
        local = self.name + "_local"
        self.db.run(f"""CREATE SERVER {local} FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '{directory}');
            CREATE FOREIGN TABLE l (id int) SERVER {local}
                OPTIONS (namespace '{local}', "table" 'l', create_if_missing 'true');
            INSERT INTO l VALUES (1)""")
        self.addCleanup(self.db.run, f"SELECT lake.drop_table('{local}', '{local}.l')")
        self.db.run("TRUNCATE l")
        self.expire("l")
        self.db.run("SELECT lake.remove_orphan_files('l')")
        self.empty_queue(local)
        self.assertEqual(proxy.log, [])
        self.assertGreater(self.process_deletions(), 0)
        self.assertEqual(len(self.data_files()), 1)
        proxy.clear()
        self.empty_queue()
        self.assertEqual(self.data_files(), [])


class Entries:
    """Tests for catalogs whose entries are separate from their directories."""

    def call(self, function, *tables, extra=""):
        names = ", ".join(f"'{self.name}.{table}'" for table in tables)
        return f"SELECT lake.{function}('{self.name}', {names}{extra})"

    def test_rename(self):
        self.create_table("taken")
        self.insert(1)
        self.assertFails(self.call("rename_table", "t", "taken"), "42P07")
        self.assertFails(self.call("rename_table", "missing", "u"), "42P01")
        self.assertFails("DELETE FROM t;" + self.call("rename_table", "t", "u"), "55006")
        self.db.run(self.call("rename_table", "t", "u"))
        self.insert(2)
        self.assertEqual(self.ids(), [1, 2])
        tables = self.db.run(f"SELECT * FROM lake.tables('{self.name}', '{self.name}')")
        self.assertEqual([row[1] for row in tables], ["taken", "u"])

    def test_managed_table(self):
        def tables():
            return [row[1] for row in self.db.run(f"SELECT * FROM lake.tables('{self.name}', '{self.name}')")]

        self.db.run("SET lakefdw.deletion_delay = '1h'")
        self.db.run(f"CREATE TABLE u USING iceberg WITH (server = {self.name}) AS SELECT 1 AS id")
        self.assertFails(f"CREATE TABLE x (id int) USING iceberg WITH (server = {self.name}, table = t)", "42P07")
        for statement in "DROP TABLE u", "ALTER TABLE u RENAME TO v":
            self.assertFails(f"{statement}; SELECT 1 / 0", "22012" if self.catalog == "hosted" else "25001")
            self.assertFails(f"DO 'BEGIN {statement}; PERFORM 1 / 0; END'", "22012" if self.catalog == "hosted" else "25001")
        self.db.run("ALTER TABLE u RENAME TO v")
        self.assertEqual((tables(), self.ids("v")), (["t", "v"], [1]))
        self.db.run("DROP TABLE t, v")
        self.assertEqual(tables(), ["t"])
        self.db.run(self.db.connection.notices[-2].split("HINT:")[1])
        self.db.run("SET lakefdw.deletion_delay = 0")
        self.empty_queue()
        self.assertEqual(self.ids("v"), [1])
        self.db.run("DROP TABLE v")
        self.empty_queue()
        self.assertEqual((tables(), self.data_files()), (["t"], []))

    def test_drop_register_purge(self):
        self.insert(1)
        location = self.db.value(f"SELECT metadata_location FROM lake.tables('{self.name}', '{self.name}')")
        self.db.run(self.call("drop_table", "t"))
        self.assertFails("SELECT * FROM t", "42P01")
        self.db.run(self.call("register_table", "t", extra=f", '{location}'"))
        self.assertEqual(self.ids(), [1])
        self.db.run(self.call("drop_table", "t", extra=", purge => true"))
        self.empty_queue()
        self.assertEqual(self.objects(), [])

    def test_register_directory(self):
        path = self.db.value(f"SELECT metadata_location FROM lake.tables('{self.name}', '{self.name}') LIMIT 1")
        for directory in path.split("/metadata/")[0], path.rsplit("/", 1)[0] + "/":
            self.assertFails(f"SELECT lake.register_table('{self.name}', 'a.b', '{directory}')",
                             "58P01", "HINT.*metadata file")

    def test_fork_prevents_purge(self):
        self.insert(1)
        key = [key for key in self.objects() if key.endswith(".metadata.json")][-1]
        for number in 2, 3:
            metadata = json.loads(s3_client.request("GET", key))
            metadata["metadata-log"].append({"timestamp-ms": metadata["last-updated-ms"],
                                             "metadata-file": f"s3://{os.environ['S3_BUCKET']}/{key}"})
            key = f"{os.path.dirname(key)}/{number:05}-fork.metadata.json"
            s3_client.request("PUT", key, json.dumps(metadata).encode())
        self.assertFails(self.call("drop_table", "t", extra=", purge => true"), "55000", "fork")
        self.assertEqual(self.ids(), [1])


class Outcomes:
    """Tests for external catalogs.  inject_commit() disturbs the next commit."""

    def resolve(self, min_age="1 hour"):
        return [row[0] for row in self.db.run(
            f"SELECT outcome FROM lake.resolve_commits('{self.name}', '{min_age}')")]

    def interrupt(self, sql, applied):
        """Cancel sql while it waits for the response to its commit."""
        proxy = self.inject_commit("hang", applied=applied)
        session = self.connect()
        future = session.start(sql)
        self.assertTrue(proxy.stalled.wait(harness.TIMEOUT))
        self.assertEqual(self.resolve("0"), [])
        session.connection.cancel()
        self.assertEqual(future.result(harness.TIMEOUT).pgcode, "08007")
        proxy.clear()

    def before_commit(self, action):
        """Call action when the next commit has been sent, but has not arrived."""
        def fault(handler):
            action()
            handler.respond(*handler.forward())
        self.inject_commit(fault)

    def test_schema_change_outcomes(self):
        self.interrupt("ALTER TABLE t ADD a int", applied=True)
        self.assertEqual(self.resolve(), ["committed"])
        self.assertEqual(self.db.run("SELECT action FROM lake.sync_table('t')"), [("add",)])
        self.interrupt("ALTER TABLE t ADD b int", applied=False)
        self.db.run("ALTER TABLE t ADD same_ids int")
        self.assertNotIn("committed", self.resolve())

    def test_lost_request(self):
        self.insert(1)
        self.db.run("TRUNCATE t")
        self.expire()
        self.interrupt("INSERT INTO t VALUES (2, 0)", applied=False)
        self.assertEqual(self.resolve(), ["pending"])
        self.assertEqual(self.orphans(), [])
        self.process_deletions()
        self.assertEqual(len(self.data_files()), 2)
        self.insert(3)
        self.assertEqual(self.resolve(), ["failed"])
        self.assertEqual(self.resolve(), [])
        self.s3.clear()
        self.assertEqual(self.db.run("SELECT lake.remove_orphan_files('t')"), [], "too recent")
        self.orphans()
        self.empty_queue()
        self.assertEqual((self.ids(), len(self.data_files())), ([3], 1))

    def test_lost_response(self):
        """A commit is recognized even after later ones have replaced its effect."""
        first, _ = map(self.insert, (1, 2))
        self.interrupt(f"SELECT lake.rollback_to_snapshot('t', {first})", applied=True)
        self.insert(3)
        self.db.run(f"BEGIN; ALTER SERVER {self.name} RENAME TO renamed")
        self.assertEqual(self.db.value("SELECT outcome FROM lake.resolve_commits('renamed')"), "committed")
        self.db.run("ROLLBACK")
        self.assertEqual(self.resolve(), ["committed"])
        self.assertEqual(self.ids(), [1, 3])

    def test_commit_repeated_by_proxy(self):
        """The second copy of the request conflicts with the first."""
        self.inject_commit(lambda handler: (handler.forward(), handler.respond(*handler.forward())))
        error = self.db.error("BEGIN ISOLATION LEVEL SERIALIZABLE; INSERT INTO t VALUES (1, 0); COMMIT")
        self.assertEqual((self.connect().run("SELECT id FROM t"), error), ([(1,)], None))

    def test_proxy_timeout(self):
        """A proxy can send these statuses after it has forwarded the request."""
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (max_attempts '1')")
        for status in 408, 499:
            self.inject_commit("status", status=status, applied=True)
            self.insert(status)
        self.assertEqual(self.ids(), [408, 499])

    def test_tag_created_while_expiry_waits(self):
        first, _ = map(self.insert, (1, 2))
        other = self.connect()
        other.run("BEGIN; SELECT lake.expire_snapshots('t', clock_timestamp(), 1)")
        self.db.run(f"BEGIN; SELECT lake.lock_table('t'); SELECT lake.create_tag('t', 'keep', {first})")
        future = other.start("COMMIT")
        harness.wait_for(lambda: self.db.value(f"SELECT pg_blocking_pids({other.pid})"))
        self.db.run("COMMIT")
        error = future.result(harness.TIMEOUT)
        self.assertEqual(self.ids("lake.at(NULL::t, ref => 'keep')"), [1])
        self.assertEqual(error.pgcode, "40001")

    def test_locked_rows_change_while_commit_uploads(self):
        """Moving main violates no REST requirement of a commit to another branch."""
        def roll_back(handler):
            self.connect().run(f"SELECT lake.rollback_to_snapshot('t', {first})")
            handler.respond(*handler.forward())
        first, _ = map(self.insert, (1, 2))
        self.db.run("SELECT lake.create_branch('t', 'b')")
        self.db.run("""BEGIN; SELECT * FROM t FOR UPDATE;
                       SET LOCAL lakefdw.branch = b; INSERT INTO t VALUES (3, 0)""")
        self.s3.inject("PUT .*parquet", roll_back)
        self.assertFails("COMMIT", "40001", "FOR UPDATE")

    def test_toasted_evidence(self):
        change = ("SELECT lake.set_properties('t', jsonb_object_agg(md5(i::text), 'x')) "
                  "FROM generate_series(1, 500) i")
        self.interrupt(change, applied=False)
        self.assertEqual(self.resolve("0"), ["failed"])
        self.inject_commit("reset", applied=True)
        self.db.run(change)
        self.assertEqual(self.resolve("0"), [])

    def test_rejection_leaks_no_toast(self):
        toast = self.db.value("SELECT reltoastrelid::regclass FROM pg_class WHERE relname = 'commit_intents'")
        for prune in self.resolve, lambda: self.insert(1):
            self.inject_commit("status", status=403)
            self.assertFails("SELECT lake.set_properties('t', jsonb_object_agg(md5(i::text), 'x')) "
                             "FROM generate_series(1, 500) i", "28000|42501")
            self.assertTrue(self.db.run(f"SELECT 1 FROM {toast}"))
            prune()
            self.assertEqual(self.db.run(f"SELECT 1 FROM {toast} UNION ALL SELECT 2 FROM lake_private.commit_intents "
                                         f"WHERE server = '{self.name}'"), [])

    def test_rejection_leaves_nothing(self):
        before = self.objects()
        self.inject_commit("status", status=403)
        self.assertFails("INSERT INTO t VALUES (1, 0)", "28000|42501")
        self.db.run("VACUUM FREEZE lake_private.commit_intents")
        self.assertEqual(self.db.run(f"SELECT 1 FROM lake.external_commits WHERE server = '{self.name}'"), [])
        self.assertEqual(self.resolve("0"), [])
        self.assertEqual(self.objects(), before)


class HostedCatalog(Lifecycle, Entries, harness.LakeTest):
    def test_clones(self):
        self.db.run(f"""CREATE TABLE a (id int PRIMARY KEY) USING iceberg
            WITH (server = {self.name}, format_version = 3, "write.delete.mode" = 'merge-on-read');
            INSERT INTO a VALUES (1), (2), (3)""")
        self.s3.clear()
        self.db.run("SELECT lake.clone_table('a', 'b')")
        self.assertEqual([entry for entry in self.s3.log if ".parquet" in entry.request], [])
        self.db.run("DELETE FROM b WHERE id = 1; INSERT INTO b VALUES (4); "
                    "SELECT lake.clone_table('b', 'c'); DELETE FROM a WHERE id = 2")
        self.db.run("SELECT lake.merge_table('b')")
        self.assertEqual(self.ids("a"), [3, 4])
        self.db.run("TRUNCATE a")
        for table in "abc":
            self.expire(table)
            self.db.run(f"SELECT lake.remove_orphan_files('{table}', dry_run => false)")
        self.db.run("DROP TABLE a")
        self.process_deletions()
        # A new session has not cached the files.
        self.assertEqual(self.connect().run("SELECT sum(id), (SELECT sum(id) FROM c) FROM b"),
                         [(7, 9)])
        self.db.run("DROP TABLE b, c;" + self.call("drop_table", "t", extra=", purge => true"))
        # Each run frees at least one link of the chain.
        self.process_deletions()
        self.process_deletions()
        self.empty_queue()
        self.assertEqual(self.objects(), [])

    def test_unreadable_source_is_not_dropped(self):
        self.insert(1)
        self.db.run("SELECT lake.clone_table('t', 'copy')")
        drop = f"DELETE FROM lake.iceberg_tables WHERE catalog_name = '{self.name}' AND table_name = 't'"
        self.assertFails(drop, "2BP01")
        self.assertFails(f"DROP USER MAPPING FOR PUBLIC SERVER {self.name}; {drop}", "55000", "could not check")

    def test_fixed_version_keeps_files(self):
        self.insert(1)
        location = self.db.value(f"SELECT metadata_location FROM lake.tables('{self.name}', '{self.name}')")
        self.db.run(f"CREATE FOREIGN TABLE old () SERVER {self.name} OPTIONS (metadata_location '{location}')")
        self.db.run("TRUNCATE t")
        self.expire()
        self.process_deletions()
        self.assertEqual(len(self.data_files()), 1)

    def test_outage_while_reading_fork(self):
        self.insert(1)
        key = [key for key in self.objects() if key.endswith(".metadata.json")][-1]
        self.db.run("TRUNCATE t")
        self.expire()
        s3_client.request("PUT", os.path.dirname(key) + "/00002-fork.metadata.json",
                          s3_client.request("GET", key) + b" ")
        rule = self.s3.inject("GET .*00002-fork", "status", times=None, status=501)
        self.db.run("SET lakefdw.metadata_cache = 0")
        self.process_deletions()
        self.assertGreater(rule.hits, 0)
        self.assertEqual(len(self.data_files()), 1)

    def test_orphans(self):
        self.db.run("INSERT INTO t VALUES (1, 1), (2, 2)")
        root, name = re.fullmatch(r"(.*)/data/.*/(.*)", self.data_files()[0]).groups()
        orphans = [f"data/v=1-/x{name}", f"data/v=1/x{name}", f"data/v=10/x{name}", name]
        for key in orphans + [f"_hidden/{name}", f"inner/{name}", "inner/metadata/v1.metadata.json"]:
            s3_client.request("PUT", f"{root}/{key}", b"x")
        self.s3.clear()
        self.assertCountEqual([row[0].split(root + "/")[1] for row in self.orphans()], orphans)
        self.assertEqual([entry.request for entry in self.s3.log if "v%3D" in entry.request], [])

    def test_rollback_to_missing_file(self):
        first = self.insert(1)
        self.assertEqual(self.ids(), [1])
        self.db.run("TRUNCATE t")
        s3_client.request("DELETE", self.data_files()[0])
        self.assertFails(f"SELECT lake.rollback_to_snapshot('t', {first})", "58P01")

    def test_rename_rolls_back(self):
        self.db.run(f"BEGIN; {self.call('rename_table', 't', 'u')}; INSERT INTO t VALUES (1, 0); ROLLBACK")
        self.assertEqual(self.ids(), [])
        self.db.run(self.call("drop_table", "t"))


class FileCatalog(Lifecycle, Outcomes, harness.LakeTest):
    catalog = "file"

    def inject_commit(self, fault, **arguments):
        self.s3.inject(r"PUT .*/v\d+\.metadata\.json", fault, **arguments)
        return self.s3

    def test_ignored_condition(self):
        def ignore_condition(handler):
            status, headers, body = handler.forward()
            handler.respond(*((200, {"ETag": "x"}, b"") if status == 412 else (status, headers, body)))
        before, session = self.objects(), self.connect()
        self.s3.inject("PUT", ignore_condition, times=None)
        for _ in range(2):
            self.assertFails("INSERT INTO t VALUES (1, 0)", "0A000", "conditional writes", session)
        self.assertEqual((self.objects(), self.resolve("0")), (before, []))
        self.s3.clear()
        for _ in range(2):
            session.run("INSERT INTO t VALUES (1, 0)")
        self.assertEqual([entry.status for entry in self.s3.log].count(412), 1)

    def test_table_dropped_during_commit(self):
        self.insert(1)
        self.before_commit(lambda: [s3_client.request("DELETE", key) for key in self.objects()])
        self.assertFails("INSERT INTO t VALUES (2, 0)", "08007", "dropped")
        self.assertEqual(self.objects(), [])

    def test_lost_race(self):
        self.insert(1)
        key = [key for key in self.objects() if key.endswith("/v2.metadata.json")][0]
        self.before_commit(lambda: s3_client.request(
            "PUT", key.replace("/v2.", "/v3."), s3_client.request("GET", key)))
        self.insert(2)
        self.assertIn(key.replace("/v2.", "/v4."), self.objects())
        self.assertEqual((self.ids(), self.resolve()), ([1, 2], []))


if __name__ == "__main__":
    harness.main()
