"""History, DDL, file cleanup and multi-table commits through a REST catalog.

Servers: s3 rest
"""

import json
import os
import urllib.request

import harness
import s3_client
from lifecycle_s3 import Entries, Lifecycle, Outcomes

BOTH = "INSERT INTO t VALUES (1, 0); INSERT INTO u VALUES (2, 0)"


class RestSupport:
    """Acts as another engine, or as a catalog that vends credentials."""

    catalog = "rest"

    def request(self, table, *updates):
        """Load or update a table as another engine, and return its metadata."""
        body = json.dumps({"requirements": [], "updates": updates}).encode() if updates else None
        request = urllib.request.Request(
            f"{os.environ['REST_URI']}/v1/namespaces/{self.name}/tables/{table}", body,
            {"Content-Type": "application/json"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
            return json.load(response)["metadata"]

    def post(self, route, body):
        request = urllib.request.Request(f"{os.environ['REST_URI']}/v1/{route}", json.dumps(body).encode(),
                                         {"Content-Type": "application/json"})
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request).close()

    def rename(self, old, new):
        self.post("tables/rename", {"source": {"namespace": [self.name], "name": old},
                                    "destination": {"namespace": [self.name], "name": new}})

    def use_vended_credentials(self):
        def vend(handler):
            del handler.headers["Accept-Encoding"]
            status, headers, body = handler.forward()
            config = {"s3." + k.replace("_", "-"): v for k, v in harness.s3_credentials().items()}
            handler.respond(status, headers, json.dumps(json.loads(body) | {"config": config}).encode())
        self.rest.inject("GET .*/tables/", vend, times=None)
        self.db.run(f"""ALTER SERVER {self.name} OPTIONS (DROP allowed_locations);
            ALTER USER MAPPING FOR PUBLIC SERVER {self.name} OPTIONS (DROP access_key_id, DROP secret_access_key)""")


class RestCatalog(RestSupport, Lifecycle, Entries, Outcomes, harness.LakeTest):
    def inject_commit(self, fault, **arguments):
        self.rest.inject(r"POST .*/(tables/|transactions/commit)", fault, **arguments)
        return self.rest

    def test_multi_table_commit(self):
        self.create_table("u")
        self.db.run(BOTH)
        self.db.run(BOTH)
        first = self.request("u")["snapshot-log"][0]["snapshot-id"]
        self.before_commit(lambda: self.request("u", {
            "action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": first}))
        self.db.run(BOTH)
        self.assertEqual((self.ids("t"), self.ids("u")), ([1, 1, 1], [2, 2]))

    def test_concurrent_schema_change(self):
        schema = self.request("t")["schemas"][0]
        schema["fields"].append({"id": 3, "name": "theirs", "type": "int", "required": False})
        # The current schema stays the same, but field id 3 is taken.
        self.before_commit(lambda: self.request("t", {"action": "add-schema", "schema": schema}))
        self.assertFails("ALTER TABLE t ADD ours int", "40001")

    def test_concurrent_changes_of_other_parts(self):
        """A commit has requirements only on the parts that it changes."""
        sort = {"transform": "identity", "source-id": 2, "direction": "asc", "null-order": "nulls-last"}
        partition = {"transform": "identity", "source-id": 3, "field-id": 1000, "name": "w"}
        self.before_commit(lambda: self.request(
            "t", {"action": "add-sort-order", "sort-order": {"order-id": 1, "fields": [sort]}},
            {"action": "set-default-sort-order", "sort-order-id": -1}))
        self.db.run("ALTER TABLE t ADD w int")
        self.assertEqual(self.request("t")["default-sort-order-id"], 1)

        # The catalog itself refuses parts that do not fit together.
        self.before_commit(lambda: self.request(
            "t", {"action": "add-spec", "spec": {"spec-id": 1, "fields": [partition]}},
            {"action": "set-default-spec", "spec-id": -1}))
        self.assertFails("ALTER TABLE t DROP w", "40001")
        self.db.run("INSERT INTO t VALUES (1, 2, 3)")
        self.assertEqual(self.db.run("TABLE t"), [(1, 2, 3)])

    def test_multi_table_outcomes(self):
        self.create_table("u")
        self.inject_commit("status", status=403)
        self.assertFails(BOTH, "28000|42501")
        self.assertEqual(self.data_files(), [])
        self.interrupt(BOTH, applied=True)
        self.assertEqual(self.resolve(), ["committed", "committed"])
        self.assertEqual((self.ids("t"), self.ids("u")), ([1], [2]))

    def test_multi_table_commit_not_offered(self):
        def hide_endpoint(handler):
            del handler.headers["Accept-Encoding"]
            status, headers, body = handler.forward()
            handler.respond(status, headers, body.replace(b"transactions/commit", b"other"))
        self.create_table("u")
        self.rest.inject("GET /v1/config", hide_endpoint, times=None)
        self.assertFails("BEGIN;" + BOTH, "0A000", "multi-table", session=self.connect())

    def test_commit_timeout(self):
        self.db.run("SET lakefdw.commit_timeout = '15s'")
        self.inject_commit("hang")
        self.assertFails("INSERT INTO t VALUES (1, 0)", "08007", "commit timeout")
        self.assertEqual(len(self.data_files()), 1)

    def test_expiry_races_with_new_snapshot(self):
        """No requirement can exclude a staged snapshot that needs expired files."""
        self.insert(1)
        staged = self.request("t")["snapshots"][0] | {"snapshot-id": 42, "sequence-number": 9}
        self.db.run("TRUNCATE t")
        self.before_commit(lambda: self.request("t", {"action": "add-snapshot", "snapshot": staged}))
        self.expire()
        self.assertEqual(len(self.request("t")["snapshots"]), 2)
        self.empty_queue()
        self.assertEqual(self.db.value("SELECT sum(id) FROM lake.at(NULL::t, 42)"), 1)

    def abandoned_snapshot(self):
        """Return an append that is neither an ancestor nor a child of main."""
        base, abandoned = map(self.insert, (1, 5))
        self.db.run(f"SELECT lake.rollback_to_snapshot('t', {base}); TRUNCATE t")
        return abandoned

    def test_old_files_race_with_expiry(self):
        """Another engine expires the snapshot while our request is on its way."""
        for sql in ("SELECT lake.create_tag('t', 'v', %d)", "SELECT lake.set_current_snapshot('t', %d)"):
            with self.subTest(sql):
                old = self.abandoned_snapshot()
                refs = self.request("t")["refs"]
                self.before_commit(lambda: self.request("t", {"action": "remove-snapshots", "snapshot-ids": [old]}))
                self.assertFails(sql % old, "40001", "has been removed")
                self.assertEqual(self.request("t")["refs"], refs)

    def test_history_changes_send_no_other_refs(self):
        """Some services allow no tags."""
        bodies = []
        old = self.abandoned_snapshot()
        self.inject_commit(lambda h: (bodies.append(json.loads(h.body)), h.respond(*h.forward())), times=2)
        self.db.run(f"SELECT lake.cherrypick_snapshot('t', {old})")
        self.assertEqual(self.ids(), [5])
        self.db.run(f"SELECT lake.set_current_snapshot('t', {old}); INSERT INTO t VALUES (2, 0)")
        self.assertEqual([update["ref-name"] for body in bodies for update in body["updates"]
                          if "ref-name" in update], ["main"] * 2)

    def set_ref(self, name, kind, snapshot):
        self.request("t", {"action": "set-snapshot-ref", "ref-name": name, "type": kind, "snapshot-id": snapshot})

    def test_expiry_races_with_new_tag(self):
        """The protocol cannot require that there is no new tag, so the catalog drops it."""
        first = self.insert(1)
        self.db.run("TRUNCATE t")
        self.before_commit(lambda: self.set_ref("late", "tag", first))
        self.expire()
        self.assertCountEqual(self.request("t")["refs"], ["main"])
        self.assertEqual(self.resolve(), [])
        self.insert(2)
        self.assertEqual(self.ids(), [2])

    def test_history_change_repeated_by_proxy(self):
        first, second, third = map(self.insert, (1, 2, 3))
        for call, meanwhile in ((f"create_tag('t', 'v', {third})", list), ("drop_tag('t', 'v')", list),
                                (f"rollback_to_snapshot('t', {second})", list),
                                (f"rollback_to_snapshot('t', {first})",
                                 lambda: self.set_ref("main", "branch", third))):
            self.repeat_commit(meanwhile)
            self.db.run(f"BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT lake.{call}; COMMIT")
        self.assertEqual((self.ids(), self.resolve()), ([1, 2, 3], []))

    def repeat_commit(self, meanwhile):
        """Send the next commit twice, and answer with the second response."""
        self.inject_commit(lambda h: (h.forward(), meanwhile(), h.respond(*h.forward())))

    def replace_snapshot(self, table="t", **changes):
        """Commit a copy of the current snapshot as another engine, and expire the original."""
        metadata = self.request(table)
        old = next(s for s in metadata["snapshots"] if s["snapshot-id"] == metadata["current-snapshot-id"])
        new = old | {"snapshot-id": old["snapshot-id"] // 2, "parent-snapshot-id": old["snapshot-id"],
                     "sequence-number": metadata.get("last-sequence-number", -1) + 1,
                     "timestamp-ms": metadata["last-updated-ms"] + 1}
        self.request(table, {"action": "add-snapshot", "snapshot": new | changes},
                     {"action": "set-snapshot-ref", "ref-name": "main", "type": "branch",
                      "snapshot-id": new["snapshot-id"]},
                     {"action": "remove-snapshots", "snapshot-ids": [old["snapshot-id"]]})

    def overflow_metadata_log(self, table="t"):
        for i in range(2):
            self.request(table, {"action": "set-properties",
                                 "updates": {"write.metadata.previous-versions-max": "1", "n": str(i)}})

    def test_repeated_commit_has_expired(self):
        self.repeat_commit(self.replace_snapshot)
        self.insert(1)
        self.assertEqual(self.ids(), [1])
        self.repeat_commit(lambda: (self.replace_snapshot(), self.overflow_metadata_log()))
        self.insert(2)
        self.assertEqual((self.ids(), self.resolve()), ([1, 2], []))

    def test_repeated_commit_has_left_no_trace(self):
        self.insert(1)
        old = {"manifest-list": self.request("t")["snapshots"][0]["manifest-list"]}
        self.repeat_commit(lambda: (self.replace_snapshot(**old), self.overflow_metadata_log()))
        self.assertFails("INSERT INTO t VALUES (2, 0)", "08007")
        self.assertEqual((self.ids(), len(self.data_files()), self.resolve("0")), ([1], 2, ["unknown"]))

    def test_conflict_without_sequence_numbers(self):
        self.drop()
        self.create_table(format_version=1)
        self.insert(1)

        def set_main(snapshot):
            return {"action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": snapshot}

        def add_child(parent):
            metadata = self.request("t")
            child = next(s for s in metadata["snapshots"] if s["snapshot-id"] == parent) | {
                "snapshot-id": parent // 2, "parent-snapshot-id": parent,
                "timestamp-ms": metadata["last-updated-ms"] + 1}
            self.request("t", {"action": "add-snapshot", "snapshot": child}, set_main(parent // 2))
            self.overflow_metadata_log()

        def undo():
            ours = self.request("t")["current-snapshot-id"]
            self.request("t", set_main(base))
            self.request("t", {"action": "remove-snapshots", "snapshot-ids": [ours]})
            add_child(base)

        self.before_commit(lambda: add_child(self.request("t")["current-snapshot-id"]))
        base = self.insert(2)
        self.assertEqual((self.ids(), self.resolve()), ([1, 2], []))
        self.repeat_commit(undo)
        self.assertFails("INSERT INTO t VALUES (3, 0)", "08007")

    def test_repeated_commit_to_renamed_table(self):
        self.create_table("other")
        self.repeat_commit(lambda: self.rename("t", "moved"))
        self.assertFails("INSERT INTO t VALUES (1, 0)", "58P01", "files have been kept.*resolve_commits")
        self.rename("moved", "t")
        self.repeat_commit(lambda: (self.rename("t", "moved"), self.rename("other", "t")))
        self.assertFails("INSERT INTO t VALUES (2, 0)", "08007")
        self.rename("t", "other")
        self.rename("moved", "t")
        self.assertEqual((self.ids(), self.resolve()), ([1, 2], ["committed", "committed"]))

    def test_table_renamed_before_commit(self):
        self.db.run("BEGIN; INSERT INTO t VALUES (1, 0)")
        self.rename("t", "moved")
        self.assertFails("COMMIT", "42P01")
        self.assertEqual((self.data_files(), self.resolve()), ([], []))

    def after_commit(self, action):
        """Call action when the next commit has succeeded, but has not been answered."""
        def fault(handler):
            response = handler.forward()
            action()
            handler.respond(*response)
        self.inject_commit(fault)

    def test_commit_undone_before_verification(self):
        self.create_table("u")
        first = self.insert(1)
        self.after_commit(lambda: self.set_ref("main", "branch", first))
        self.db.run(BOTH)
        self.assertEqual((self.ids(), self.ids("u")), ([1], [2]))

    def test_table_replaced_before_verification(self):
        for table in "u", "other":
            self.create_table(table)
        self.after_commit(lambda: (self.rename("t", "moved"), self.rename("other", "t")))
        self.db.run(BOTH)
        self.assertEqual((self.request("moved")["last-sequence-number"], self.ids("u")), (1, [2]))

    def test_table_replaced_during_orphan_search(self):
        self.create_table("other")
        self.insert(1)
        self.s3.inject("GET (?!.*(delimiter|metadata)).*list-type=2", lambda h: (
            self.rename("t", "moved"), self.rename("other", "t"), self.age_listing(h)))
        self.age_listings()
        self.assertFails("SELECT lake.remove_orphan_files('t')", "40001", "replaced")

    def queue_one_file(self):
        """Return the snapshot that had the file."""
        self.insert(1)
        snapshot = self.request("t")["snapshots"][0]
        self.db.run("TRUNCATE t")
        self.expire()
        return snapshot

    def assertKept(self, pattern):
        self.process_deletions()
        self.assertEqual(len(self.data_files()), 1)
        self.assertRegex("".join(self.db.connection.notices), pattern)
        self.db.connection.notices.clear()

    def test_only_own_table_must_be_readable(self):
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (max_attempts '1')")
        self.create_table("u")
        self.queue_one_file()
        self.rest.inject(f"GET .*{self.name}/tables/t", "status", status=502)
        self.assertKept("502")
        self.rest.inject(f"GET .*(namespaces$|{self.name}/tables/u)", "status", times=None, status=403)
        self.empty_queue()

    def test_fork_outlives_metadata_log(self):
        """Another catalog has registered the table, and has committed twice."""
        self.drop()
        self.empty_queue()
        self.create_table(format_version=1)
        self.insert(1)
        key = [key for key in self.objects() if key.endswith(".metadata.json")][-1]
        for number in 2, 3:
            metadata = json.loads(s3_client.request("GET", key))
            metadata["metadata-log"].append({"timestamp-ms": metadata["last-updated-ms"],
                                             "metadata-file": f"s3://{os.environ['S3_BUCKET']}/{key}"})
            key = f"{os.path.dirname(key)}/{number:05}-fork.metadata.json"
            s3_client.request("PUT", key, json.dumps(metadata).encode())
        for i in range(14):
            self.request("t", {"action": "set-properties", "updates": {"n": str(i)}})
        self.assertFails("SELECT lake.expire_snapshots('t')", "55000", "00003-fork")

    def test_versions_from_before_deletion_are_no_fork(self):
        for enabled in "false", "true":
            for i in range(8):
                self.request("t", {"action": "set-properties", "updates": {
                    "write.metadata.delete-after-commit.enabled": enabled,
                    "write.metadata.previous-versions-max": "2", "n": str(i)}})
                if (enabled, i) == ("false", 0):
                    self.insert(1)
        self.db.run("TRUNCATE t")
        self.expire()
        self.empty_queue()

    def test_rollback_of_creation_spares_a_changed_table(self):
        self.db.run("BEGIN")
        self.create_table("u")
        self.request("u", {"action": "set-properties", "updates": {"theirs": "1"}})
        self.db.run("ROLLBACK")
        self.assertEqual(self.request("u")["properties"]["theirs"], "1")

    def test_rollback_of_creation_is_refused(self):
        self.rest.inject("DELETE", "status", status=403)
        self.db.run("BEGIN")
        self.create_table("u")
        self.db.run("ROLLBACK")
        self.assertIn("could not remove new table", self.db.connection.notices[-1])
        self.assertIn("table-uuid", self.request("u"))

    def test_cleanup_with_vended_credentials(self):
        self.use_vended_credentials()
        self.test_creation_rolls_back()
        self.insert(1)
        self.db.run("TRUNCATE t")
        self.expire()
        self.empty_queue()
        self.assertEqual((self.orphans(), self.data_files()), ([], []))

    def test_purge_with_vended_credentials(self):
        purge = self.call("drop_table", "t", extra=", purge => true")
        self.use_vended_credentials()
        self.queue_one_file()
        self.empty_queue()
        self.insert(2)
        self.create_table("u")
        self.request("u", {"action": "add-snapshot", "snapshot": self.request("t")["snapshots"][-1]})
        self.assertFails(self.call("drop_table", "u", extra=", purge => true"), "55000", "outside")
        self.db.run(self.call("drop_table", "u"))
        self.db.run("SET lakefdw.deletion_delay = '1h'")
        self.db.run(purge)
        self.assertEqual([key for key in self.objects() if "/t/" in key], [])

    def test_purge_by_catalog_empties_queue(self):
        self.use_vended_credentials()
        self.queue_one_file()
        queued = f"SELECT count(*) FROM lake.deletion_queue WHERE server = '{self.name}'"
        self.assertNotEqual(self.db.value(queued), 0)
        self.db.run(self.call("drop_table", "t", extra=", purge => true"))
        self.assertEqual(self.db.value(queued), 0)

    def test_recreated_with_vended_credentials(self):
        self.use_vended_credentials()
        old = self.objects()
        self.db.run(self.call("drop_table", "t"))
        self.db.run("DROP FOREIGN TABLE t")
        self.create_table()
        self.queue_one_file()
        self.empty_queue()
        self.assertEqual(([key for key in self.objects() if "/t/" in key], self.data_files()), (old, []))

    def test_explicit_location(self):
        self.create_table("u", location=f"{os.environ['REST_LOCATION'].rstrip('/')}/{self.name}/elsewhere")
        self.db.run("INSERT INTO u VALUES (1, 0)")
        self.assertIn("/elsewhere/", self.data_files()[0])

    def test_location_with_plain_files(self):
        location = f"{os.environ['REST_LOCATION'].rstrip('/')}/{self.name}/plain"
        key = location.split("/", 3)[3] + "/a.parquet"
        s3_client.request("PUT", key, b"theirs")
        for prepare in list, self.use_vended_credentials:
            prepare()
            with self.assertRaisesRegex(Exception, "is not empty"):
                self.create_table("u", location=location)
            self.assertEqual(s3_client.request("GET", key), b"theirs")

    def drop(self):
        self.db.run(self.call("drop_table", "t", extra=", purge => true"))
        self.db.run("DROP FOREIGN TABLE t")

    def test_recreated_table(self):
        self.insert(1)
        self.drop()
        self.create_table()
        self.insert(2)
        self.expire()
        self.empty_queue()
        self.assertEqual([key for key in self.objects() if "/t/" in key], [])
        self.assertEqual((self.ids(), len(self.data_files()), self.orphans()), ([2], 1, []))

    def test_proposed_location_rejected(self):
        self.drop()
        self.rest.inject("POST .*/tables$", "status", status=400)
        self.create_table()
        self.assertFails("SELECT lake.expire_snapshots('t')", "55000", "another table")

    def test_drop_in_transaction_block(self):
        self.assertFails("BEGIN;" + self.call("drop_table", "t"), "25001")


if __name__ == "__main__":
    harness.main()
