"""Catalogs, object stores and server owners that cannot be trusted.

Servers: s3
"""

import json
import pathlib
import re
import time
import uuid

import harness
import s3_client
from access import AccessTest, GOOD
from rest_client import INSERT, KEYS, LOAD, SUM, WRONG_KEYS, RestTest
from scripted_catalog import sign

RESCANS = "SELECT (SELECT max(id) FROM t WHERE id = g % 5) FROM generate_series(1, 500) g"
READS = [SUM, RESCANS, "SELECT count(*) FROM t", "SELECT min(id) FROM t", "EXPLAIN TABLE t", "ANALYZE t",
         "SELECT lake.files('t')", "SELECT lake.schemas('t')"]
# Credentials that are refused these requests can still list the table's files.
READ_OBJECT = "GET (?!.*list-type)"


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

    def test_table_path_map_cannot_divert_writes(self):
        self.create_table()
        owner, victim = self.role("owner"), self.role("victim")
        self.db.run(f"""GRANT ALL ON lake.iceberg_tables TO {owner}; GRANT ALL ON t TO {victim};
            ALTER FOREIGN TABLE t OPTIONS (ADD path_map 's3://theirs=s3://mine');
            ALTER SERVER {self.name} OWNER TO {owner}; ALTER TABLE t OWNER TO {owner}""")
        insert = "SET LOCAL ROLE {}; INSERT INTO t VALUES (1)".format
        self.db.run(insert(victim))
        for role in owner, victim:
            self.db.run(f"CREATE USER MAPPING FOR {role} SERVER {self.name} OPTIONS ({GOOD})")
        self.assertFails(insert(victim), "42501", "path_map")
        self.db.run(insert(owner))

    def owned_server(self):
        """Return the server's new owner, a role with its own key, and a bucket's URL."""
        self.create_table()
        self.db.run("INSERT INTO t VALUES (1, 1)")
        owner = self.role("owner", GOOD)
        victim = self.role("victim", harness.option_list(
            harness.s3_credentials() | {"access_key_id": "VICTIM"}))
        self.db.run(f"""GRANT ALL ON lake.iceberg_tables TO {owner}; ALTER ROLE {victim} SUPERUSER;
            ALTER SERVER {self.name} OWNER TO {owner}""")

        def sign_again(handler):
            if "Credential=VICTIM/" in handler.headers["Authorization"]:
                self.victim_paths.append(handler.path)
                handler.headers = {name: value for name, (value,) in sign({
                    "method": handler.command, "uri": self.s3.url + handler.path,
                    "headers": {name: [handler.headers[name]]
                                for name in ("range", "x-amz-content-sha256")
                                if name in handler.headers}})["headers"].items()}
            handler.respond(*handler.forward())

        self.victim_paths = []
        self.s3.inject("GET", sign_again, times=None)
        return owner, victim, harness.server_options("hosted", "")["warehouse"].rstrip("/")

    def map_as(self, owner, options):
        self.db.run(f"""SET LOCAL ROLE {owner};
            CREATE FOREIGN TABLE mine (id int) SERVER {self.name} OPTIONS ({options})""")
        self.addCleanup(self.db.run, "DROP FOREIGN TABLE IF EXISTS mine")

    def test_owner_cannot_direct_other_credentials(self):
        owner, victim, bucket = self.owned_server()
        for key in self.objects():
            s3_client.request("PUT", f"secret/{key}", s3_client.request("GET", key))
        current = self.db.value(f"SELECT metadata_location FROM lake.iceberg_tables "
                                f"WHERE catalog_name = '{self.name}'")
        copy = current.replace(bucket, f"{bucket}/secret")
        for option, others in ((f"metadata_location '{copy}'", ""),
                               (f"path_map '{bucket}/tests={bucket}/secret/tests'",
                                f""", namespace '{self.name}', "table" 't'""")):
            with self.subTest(option):
                self.map_as(owner, option + others)
                self.s3.log.clear()
                self.victim_paths.clear()
                self.connect().run(f"SET ROLE {victim}; SELECT lake.expire_snapshots('t')")
                self.assertNotEqual(self.victim_paths, [])
                self.assertEqual([path for path in self.victim_paths if "/secret/" in path], [])
                self.assertFails(f"SET LOCAL ROLE {victim}; TABLE mine", "42501", option.split()[0])
                self.assertEqual(self.db.run(f"SET LOCAL ROLE {owner}; TABLE mine"), [(1,)])
            self.db.run("DROP FOREIGN TABLE IF EXISTS mine")
        # The victim has accepted the server's own locations.
        self.map_as(owner, f"metadata_location '{current}'")
        self.assertEqual(self.db.run(f"SET LOCAL ROLE {victim}; TABLE mine"), [(1,)])

    def test_owner_cannot_change_kind_of_catalog(self):
        owner, _, _ = self.owned_server()
        self.assertFails(f"""GRANT SET ON PARAMETER lakefdw.allowed_endpoints TO {owner};
            SET LOCAL ROLE {owner};
            ALTER SERVER {self.name} OPTIONS (DROP catalog_name, catalog 'glue')""",
                         "42501", "other roles")

    def test_cleanup_ignores_forbidden_locations(self):
        self.create_table()
        user = self.role("user")
        secret = harness.server_options("hosted", "secret")["warehouse"]
        self.db.run(f"""ALTER SERVER {self.name} OPTIONS (ADD mapping 'usage');
            GRANT USAGE ON FOREIGN SERVER {self.name} TO {user};
            CREATE FOREIGN TABLE mine (id int) SERVER {self.name}
                OPTIONS (namespace '{self.name}', "table" 't');
            ALTER TABLE mine OWNER TO {user}""")
        self.addCleanup(self.db.run, "DROP FOREIGN TABLE mine")
        for option in (f"path_map={secret.removesuffix('secret')}tests={secret}",
                       f"metadata_location={secret}/metadata/v1.metadata.json"):
            self.db.run(f"""UPDATE pg_foreign_table SET ftoptions = ftoptions || '{option}'::text
                            WHERE ftrelid = 'mine'::regclass""")
            self.db.run("SELECT lake.remove_orphan_files('t')")
            self.assertEqual([e.request for e in self.s3.log if "/secret/" in e.request], [])


class ServerChanges(AccessTest):
    def setUp(self):
        super().setUp()
        owner, self.victim = self.role("owner"), self.role("victim")
        self.db.run(f"""GRANT SET ON PARAMETER lakefdw.allowed_endpoints TO {owner};
            ALTER SERVER {self.name} OPTIONS (DROP catalog_name, catalog 'rest', uri 'http://a');
            ALTER SERVER {self.name} OWNER TO {owner}""")
        self.alter = f"SET LOCAL ROLE {owner}; ALTER SERVER {self.name} OPTIONS "
        self.mapping = f"USER MAPPING FOR {self.victim} SERVER {self.name}"

    def race(self, first, second):
        """Run second while first is uncommitted, and return its SQLSTATE."""
        other = self.connect()
        self.db.run(f"BEGIN; {first}")
        pending = other.start(second)
        harness.wait_for(lambda: pending.done() or
                         self.db.value(f"SELECT pg_blocking_pids({other.pid})"))
        self.db.run("COMMIT")
        return pending.result() and pending.result().pgcode

    def test_concurrent_user_mapping(self):
        add_token = f"{self.mapping} OPTIONS (token 'x')"
        self.assertEqual(self.race(self.alter + "(SET uri 'http://b')", f"CREATE {add_token}"), "40001")
        self.assertEqual(self.race(f"CREATE {add_token}", self.alter + "(SET uri 'http://c')"), "42501")
        self.db.run(f"ALTER {self.mapping} OPTIONS (DROP token)")
        self.assertEqual(self.race(self.alter + "(SET uri 'http://d')", f"ALTER {add_token}"), "40001")

    def test_options_that_affect_credentials(self):
        self.db.run(f"CREATE {self.mapping} OPTIONS (credential 'a:b')")
        for option in ("scope 'admin'", "audience 'x'", "resource 'x'", "sigv4 'true'", "prefix 'x'",
                       "headers '{}'", "access_delegation 'none'", "sse_type 'kms'",
                       "SET warehouse 's3://mine/x'", "allowed_locations 's3://theirs'",
                       "path_map 's3://theirs=s3://mine'"):
            self.assertFails(f"{self.alter}({option})", "42501", "other roles")
        self.db.run(self.alter + "(stall_timeout '5s')")


class Tenants(RestTest):
    def setUp(self):
        super().setUp()
        self.db.run(f"""CREATE ROLE {self.name} IN ROLE pg_read_all_data;
            CREATE USER MAPPING FOR {self.name} SERVER {self.name} OPTIONS (token 'other', {GOOD})""")
        self.as_other = f"SET LOCAL ROLE {self.name}; SELECT lake.snapshots('t'); RESET ROLE"

    def log_entry(self):
        return {"timestamp-ms": 1,
                "metadata-file": self.rest.find([self.name], "t")["metadata-location"]}

    def test_forged_uuid(self):
        forged = self.rest.version(dict(self.metadata()))

        def serve(handler):
            if handler.headers["Authorization"] == "Bearer other":
                handler.respond(200, {}, json.dumps(forged).encode())
            else:
                handler.respond(*handler.forward())

        self.rest.inject(LOAD, serve, times=None)
        self.db.run(self.as_other)
        pin = "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ"
        for log in [], [self.log_entry()]:
            forged["metadata"]["metadata-log"] = log
            for sql in (f"{pin}; {SUM}; {self.as_other}", f"{pin}; {self.as_other}; {SUM}",
                        f"{INSERT}; {self.as_other}"):
                self.assertFails(sql, "40001|58P01")

    def test_same_table_after_concurrent_commit(self):
        self.db.run(f"{INSERT}; {self.as_other}")
        self.db.run(f"BEGIN ISOLATION LEVEL REPEATABLE READ; {SUM}")
        pinned = self.log_entry()
        s3_client.request("PUT", pinned["metadata-file"].split("/", 3)[3], b"{}")
        self.connect().run(INSERT)
        self.metadata()["metadata-log"] = [pinned]
        self.db.run(f"SET ROLE {self.name}")
        self.assertSum(13)


class Revocation(harness.LakeTest):
    def warm_up(self):
        self.create_table()
        self.db.run("INSERT INTO t SELECT generate_series(1, 2)")
        self.db.run("INSERT INTO t VALUES (3)")
        self.db.run(SUM)
        self.s3.clear()

    def deny(self, pattern):
        self.expire_proofs()
        self.s3.inject(pattern, "status", times=None, status=403, code="AccessDenied")

    def requests(self, sql, pattern=""):
        self.s3.clear()
        self.db.run(sql)
        return [entry.request for entry in self.s3.log if re.search(pattern, entry.request)]

    def check_refused(self, queries, pattern=""):
        """Revoke access to the matching requests, right after each query has succeeded."""
        for sql in queries:
            with self.subTest(sql):
                self.s3.clear()
                self.db.run(f"ROLLBACK; BEGIN; {sql}; ROLLBACK")
                self.deny(pattern)
                self.assertFails(f"BEGIN; {sql}", "42501|28000")
        self.db.run("ROLLBACK")
        self.s3.clear()

    def test_one_check_each_for_metadata_and_data(self):
        self.warm_up()
        for sql in (SUM, "SELECT v FROM t WHERE id = 3", "SELECT v FROM t WHERE id = 4",
                    "SELECT count(*) FROM t", "SELECT lake.files('t')", "TABLE t UNION TABLE t",
                    RESCANS, f"DO $$BEGIN FOR i IN 1..3 LOOP EXECUTE '{SUM}'; END LOOP; END$$"):
            self.db.run(sql)
            self.expire_proofs()
            kinds = [".parquet" in str(request) for request in self.requests(sql)]
            self.assertIn(sorted(kinds), ([False], [True], [False, True]), sql)

    def test_every_use_of_a_cache(self):
        self.warm_up()
        first = self.db.value("SELECT snapshot_id FROM lake.snapshots('t') WHERE parent_id IS NULL")
        self.check_refused(READS + [
            "SELECT lake.partitions('t')", "SELECT lake.manifests('t')", "SELECT lake.table_health('t')",
            "SELECT lake.changes(NULL::t, NULL)", f"SELECT id FROM lake.at(NULL::t, {first})",
            f"SELECT lake.rollback_to_snapshot('t', {first})", f"SELECT lake.revert_snapshot('t', {first})",
            "DELETE FROM t WHERE id < 9", "UPDATE t SET v = 0 RETURNING id", "TABLE t FOR UPDATE"])

    def test_partition(self):
        self.warm_up()
        self.db.run("CREATE TABLE parent (LIKE t); ALTER FOREIGN TABLE t INHERIT parent")
        self.check_refused(["TABLE parent", "SELECT count(*) FROM parent", "EXPLAIN TABLE parent",
                            "ANALYZE parent", "DELETE FROM parent"])
        self.db.run("ALTER FOREIGN TABLE t NO INHERIT parent")

    def test_parallel_worker(self):
        self.warm_up()
        self.db.run("""SELECT set_config(name, 'on', false) FROM pg_settings
                       WHERE name IN ('force_parallel_mode', 'debug_parallel_query')""")
        self.assertIn("Workers Planned: 1", str(self.db.run("EXPLAIN " + SUM)))
        self.db.run(SUM)
        self.assertEqual(self.requests(SUM, r"\.parquet|-m\d+\.avro"), [])
        self.check_refused([SUM])

    def test_revocation_affects_next_statement(self):
        self.warm_up()
        self.db.run(f"PREPARE q AS {SUM}; EXECUTE q")
        self.db.run("BEGIN; DECLARE c CURSOR FOR SELECT id FROM t; FETCH c")
        self.deny("")
        for sql in ("FETCH ALL c", f"ROLLBACK; {SUM}", "EXECUTE q", "EXPLAIN TABLE t",
                    "SELECT count(*) FROM t", "SELECT lake.snapshots('t')", "SELECT FROM t WHERE id = 4",
                    "EXPLAIN ANALYZE SELECT id FROM t LIMIT 0", "TABLE t UNION TABLE t",
                    "SELECT FROM lake.at(NULL::t, ref => 'absent')"):
            self.assertFails(sql, "42501|28000")

    def test_one_revoked_table(self):
        self.warm_up()
        self.create_table("u")
        sql = f"TABLE u; {SUM}"
        self.db.run(sql)
        self.deny("GET .*/t-")
        self.assertFails(sql, "42501|28000")

    def test_delta_table(self):
        root = f"{harness.server_options(self.catalog, 'tests')['warehouse']}/{self.name}"
        self.db.run(f"""CREATE FOREIGN TABLE t (id int) SERVER {self.name}
            OPTIONS (format 'delta', location '{root}/d', create_if_missing 'true')""")
        self.db.run("INSERT INTO t VALUES (1)")
        self.check_refused(READS, READ_OBJECT)

    def test_parquet_dataset(self):
        root = f"{harness.server_options(self.catalog, 'tests')['warehouse']}/{self.name}/p"
        for _ in range(2):
            self.db.run(f"COPY (SELECT 1 id) TO '{root}/{uuid.uuid4()}.parquet' (SERVER '{self.name}')")
        self.db.run(f"CREATE FOREIGN TABLE t () SERVER {self.name} OPTIONS (format 'parquet', location '{root}')")
        self.check_refused(READS, READ_OBJECT)

    def test_credentials_that_never_could_read_a_file(self):
        """They may read everything else, and share a session with ones that can."""
        reader = self.name + "_reader"
        queries = (SUM, "SELECT id FROM t WHERE id = 2",
                   "SELECT (SELECT max(id + g) FROM t WHERE id <> g) FROM generate_series(1, 50) g")
        self.warm_up()
        self.db.run(f"""CREATE ROLE {reader}; GRANT USAGE ON SCHEMA {self.name} TO {reader};
            GRANT SELECT ON t TO {reader};
            CREATE USER MAPPING FOR {reader} SERVER {self.name} OPTIONS (
                access_key_id 'restricted', secret_access_key 'test-secret')""")
        path = self.db.value("SELECT file_path FROM lake.files('t') WHERE record_count = 2")
        manifest = self.db.value("SELECT min(path) FROM lake.manifests('t')")

        for denied in path, manifest:
            def policy(handler):
                if "Credential=restricted/" not in handler.headers["Authorization"]:
                    handler.respond(*handler.forward())
                elif handler.path.endswith(denied.rsplit("/")[-1]):
                    handler.fault_status(403, code="AccessDenied")
                else:
                    data = s3_client.request("GET", handler.path.split("/", 2)[2])
                    first, last = map(int, re.findall(r"\d+", handler.headers["Range"]))
                    part = data[first:last + 1]
                    handler.respond(206, {"ETag": '"1"', "Content-Range":
                                          f"bytes {first}-{first + len(part) - 1}/{len(data)}"}, part)
            self.s3.clear()
            self.s3.inject("GET", policy, times=None)
            self.db.run(f"""ALTER USER MAPPING FOR {reader} SERVER {self.name}
                OPTIONS (SET secret_access_key '{harness.unique_name()}')""")
            for sql in queries * 2:
                self.db.run(f"RESET ROLE; {sql}")
                self.assertFails(f"SET ROLE {reader}; {sql}", "42501|28000", denied.rsplit("/")[-1])

    def test_revoked_key(self):
        self.warm_up()
        self.db.run("BEGIN; DECLARE c CURSOR FOR SELECT id FROM t; FETCH c")
        self.s3.inject("", "status", times=None, status=403, code="InvalidAccessKeyId")
        self.expire_proofs()
        for sql in "FETCH ALL c", f"ROLLBACK; {SUM}", "SELECT lake.snapshots('t')":
            self.assertFails(sql, "28000")
        self.s3.clear()
        self.assertEqual(self.db.value(SUM), 6)


class HostileCatalog(RestTest):
    def test_store_refuses_what_the_catalog_allows(self):
        self.db.run("RESET lakefdw.enable_cache")
        for sql in SUM, "SELECT count(*) FROM t", "EXPLAIN TABLE t", "SELECT lake.files('t')", "ANALYZE t":
            self.s3.clear()
            self.db.run(sql)
            self.expire_proofs()
            self.s3.inject("", "status", times=None, status=403, code="AccessDenied")
            self.assertFails(sql, "42501|28000")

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

    def test_renewed_credentials_are_freed(self):
        def vend(handler):
            # The proxy removes the large token and signs the request again.
            self.rest.extra = {"config": KEYS | {"s3.session-token": harness.unique_name() * 3000}}
            handler.respond(*handler.forward())

        def reject_once(handler):
            token = handler.headers["x-amz-security-token"]
            if ".parquet" in handler.path and seen.setdefault(handler.path, token) == token:
                handler.fault_expired_token()
            else:
                handler.headers = {name: value for name, (value,) in sign({
                    "method": "GET", "uri": self.s3.url + handler.path,
                    "headers": {name: [handler.headers[name]]
                                for name in ("range", "x-amz-content-sha256")}})["headers"].items()}
                handler.respond(*handler.forward())

        def memory_after(rescans):
            for _ in range(rescans):
                seen.clear()
                self.db.run("FETCH c")
            return self.db.value("SELECT sum(used_bytes) FROM pg_backend_memory_contexts")

        seen = {}
        loads = self.rest.inject(LOAD, vend, times=None)
        self.s3.inject("GET", reject_once, times=None)
        # Unlike a plain scan, lake.changes has no rescan cache and reads its files each time.
        self.db.run("""BEGIN; DECLARE c CURSOR FOR
                       SELECT (SELECT sum((c."row").id) FROM lake.changes(NULL::t, NULL) c
                               WHERE (c."row").id + g > 0)
                       FROM generate_series(1, 30) g""")
        before, after = memory_after(10), memory_after(20)
        self.assertGreaterEqual(loads.hits, 30)
        self.assertLess(after - before, 200_000)

    def test_long_names(self):
        self.rest.inject("GET .*/namespaces$", "status", status=200,
                         body=json.dumps({"namespaces": [["x" * 3000] * 2]}))
        self.assertEqual(self.db.run(f"SELECT lake.tables('{self.name}')"), [])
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

    def test_trickling_response(self):
        self.create_table()
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (stall_timeout '500ms', retry_timeout '1ms')")
        self.s3.inject("GET", "slow", seconds=10)
        self.assertFails("TABLE t", "08006", "timed out")

    def test_long_response_to_upload(self):
        self.create_table()
        self.s3.inject("PUT", "status", status=200, headers={"ETag": "x"}, body=" " * (2 << 20))
        self.assertFails("INSERT INTO t VALUES (1)", "54000")


if __name__ == "__main__":
    harness.main()
