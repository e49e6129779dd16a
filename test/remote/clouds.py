"""SQL on Azure Storage and Google Cloud Storage, with scripted token services.

Servers: s3 azurite gcs
"""

import base64
import gzip
import hashlib
import json
import os
import re
import subprocess
import tempfile
import threading
import time
import urllib.parse
import urllib.request

import harness
from scripted_catalog import ScriptedCatalog

ACCOUNT = os.environ["AZURITE_ACCOUNT"]
CONTAINER = os.environ["AZURITE_CONTAINER"]
SAS = os.environ["AZURITE_SAS"]
SUM = "SELECT sum(id) FROM t"
INSERT = "INSERT INTO t VALUES (10)"
# More than one part of an upload, if it is not compressed
LARGE_INSERT = "INSERT INTO big SELECT repeat(md5(i::text), 300) FROM generate_series(1, 1000) i"


def openssl(*arguments, data=None):
    return subprocess.run(["openssl", *arguments], input=data, capture_output=True,
                          check=True).stdout


def from_base64url(text):
    return base64.urlsafe_b64decode(text + "==")


class CloudTests:
    """Tests for both services.  Each starts with a table t whose ids are 1 and 2."""

    def setUp(self):
        self.store = self.proxy(self.endpoint)
        self.create_server()

    def create_server(self, credentials=None, **options):
        self.name = harness.unique_name()
        self.db = self.connect()
        options = self.options() | {"warehouse": f"{self.root}/{self.name}",
                                    "retry_delay": "1ms"} | options
        if "catalog" not in options:
            options["catalog_name"] = self.name
        self.db.run(f"""
            SET lakefdw.enable_cache = off;
            CREATE EXTENSION IF NOT EXISTS lakefdw;
            CREATE SCHEMA {self.name};
            CREATE SERVER {self.name} FOREIGN DATA WRAPPER lakefdw
                OPTIONS ({harness.option_list(options)})""")
        # A server left with invalid credentials would block the deletions of later tests.
        self.addCleanup(self.db.run, f"DROP SERVER {self.name} CASCADE")
        self.use(self.credentials if credentials is None else credentials)
        self.create_table()
        self.db.run("INSERT INTO t VALUES (1), (2)")

    def use(self, credentials):
        self.db.run(f"DROP USER MAPPING IF EXISTS FOR PUBLIC SERVER {self.name}")
        if credentials:
            self.db.run(f"CREATE USER MAPPING FOR PUBLIC SERVER {self.name} "
                        f"OPTIONS ({harness.option_list(credentials)})")

    def assertSum(self, expected):
        self.assertEqual(self.db.value(SUM), expected)

    def requests(self, pattern):
        return [entry for entry in self.store.log if re.match(pattern, entry.request)]

    def require_tokens(self, *tokens):
        """Accept only self.tokens.  The emulators cannot verify bearer tokens."""
        def check(handler):
            if handler.headers.get("Authorization") not in [f"Bearer {t}" for t in self.tokens]:
                return handler.respond(401, {}, b"")
            self.admit(handler)
            return handler.respond(*handler.forward())

        self.tokens = list(tokens)
        self.store.inject("", check, times=None)

    def issue_token(self, handler):
        form = dict(urllib.parse.parse_qsl(handler.body.decode()))
        if self.is_valid_grant(handler.path, form):
            self.tokens.append(harness.unique_name())
            status, body = 200, {"access_token": self.tokens[-1], "expires_in": self.lifetime}
        else:
            status, body = 400, {"error": "invalid_grant", "error_description": f"wrong {form}"}
        handler.respond(status, {}, json.dumps(body).encode())

    def create_vending_server(self, config):
        catalog = ScriptedCatalog()
        catalog.location = f"{self.root}/{harness.unique_name()}"
        catalog.put = lambda location, data: self.put_encoded(location.split("/", 3)[3], gzip.compress(data))
        catalog.extra = {"storage-credentials": [{"prefix": catalog.location, "config": config}]}
        self.create_server({}, catalog="rest", uri=catalog.url, warehouse=None)

    def write_large_file(self):
        self.create_table("big", "v text",
                          properties='{"write.parquet.compression-codec": "uncompressed"}')
        self.db.run(LARGE_INSERT)
        self.assertEqual(self.db.value("SELECT sum(length(v)) FROM big"), 9600000)

    def test_dml_and_history(self):
        first = self.db.value("SELECT snapshot_id FROM lake.snapshots('t')")
        self.db.run("UPDATE t SET id = 20 WHERE id = 2; DELETE FROM t WHERE id = 1")
        self.assertEqual(self.connect().value(SUM), 20)
        self.db.run(f"SELECT lake.rollback_to_snapshot('t', {first})")
        self.db.run("SELECT lake.expire_snapshots('t', now())")
        self.db.run("SET lakefdw.deletion_delay = 0")
        # Transactions of concurrent tests can hold back the deletion horizon.
        harness.wait_for(lambda: self.db.run(f"SELECT lake.process_deletions('{self.name}')")
                         and self.requests("DELETE .*parquet"))
        self.assertEqual(self.db.run("SELECT lake.remove_orphan_files('t')"), [])
        self.assertEqual(self.connect().value(SUM), 3)

    def test_file_catalog_commits_exactly_once(self):
        def race(handler):
            """Let another writer create version 3 first, as a copy of version 2."""
            bodies.append(handler.body)
            for handler.body in bodies:
                handler.headers.replace_header("Content-Length", str(len(handler.body)))
                response = handler.forward()
            handler.respond(*response)

        bodies = []
        self.store.inject("(PUT|POST) .*v[23].metadata", race, times=2)
        lost = self.store.inject("(PUT|POST) .*v4.metadata", "reset", applied=True)
        self.create_server(catalog="file")
        self.db.run(INSERT)
        self.assertEqual(lost.hits, 1)
        self.assertSum(13)

    def test_plain_files_are_cached(self):
        directory = f"{self.root}/{self.name}/plain"
        self.db.run(f"RESET lakefdw.enable_cache; COPY (TABLE t) TO '{directory}/a.parquet' (SERVER '{self.name}')")
        self.db.run(f"CREATE FOREIGN TABLE p () SERVER {self.name} OPTIONS (format 'parquet', location '{directory}')")
        for _ in range(2):
            self.store.clear()
            self.assertEqual(self.connect().value("SELECT sum(id) FROM p"), 3)
        self.assertEqual(self.requests(r"GET .*a\.parquet"), [])

    def test_content_encoding(self):
        directory = f"{self.root}/{self.name}/encoded"
        rows = b"".join(b"%d,%s\n" % (i, hashlib.md5(b"%d" % i).hexdigest().encode()) for i in range(100000))
        self.put_encoded(f"{self.name}/encoded/a.csv", gzip.compress(rows, 1))
        self.put_encoded(f"{self.name}/a.parquet", gzip.compress(b"PAR1" * 100))
        self.db.run(f"""RESET lakefdw.enable_cache; CREATE TABLE loaded (id int, v text);
            COPY loaded FROM '{directory}' (FORMAT csv, SERVER '{self.name}');
            CREATE FOREIGN TABLE c (id int, v text) SERVER {self.name} OPTIONS (format 'csv', location '{directory}')""")
        for table in "loaded", "c", "c":
            self.assertEqual(self.db.value(f"SELECT count(DISTINCT id) FROM {table}"), 100000)
        self.assertFails(f"COPY loaded FROM '{self.root}/{self.name}/a.parquet' (SERVER '{self.name}')",
                         "0A000", "Content-Encoding gzip")

    def test_label_without_compression(self):
        self.put_encoded(f"{self.name}/labelled.csv", b"1\n2\n")
        self.db.run(f"""CREATE TABLE labelled (id int);
            COPY labelled FROM '{self.root}/{self.name}/labelled.csv' (SERVER '{self.name}')""")
        self.assertEqual(self.db.value("SELECT sum(id) FROM labelled"), 3)

    def test_delta(self):
        def race(handler):
            """Let another writer create the version first, with a commit that adds nothing."""
            for handler.body in handler.body.replace(b'"add"', b'"nop"'), handler.body:
                response = handler.forward()
            handler.respond(*response)

        self.db.run(f"""DROP FOREIGN TABLE t;
            CREATE FOREIGN TABLE t (id int) SERVER {self.name} OPTIONS (format 'delta', create_if_missing 'true',
                location '{self.root}/{self.name}/delta', properties '{{"delta.checkpointInterval": "2"}}')""")
        self.store.inject("(PUT|POST) .*01.json(?!.tmp)", race)
        self.db.run("INSERT INTO t VALUES (1), (2)")
        self.db.run("BEGIN; UPDATE t SET id = 20 WHERE id = 2")
        self.connect().run("DELETE FROM t WHERE id = 2")
        self.assertFails("COMMIT", "40001")
        self.assertSum(1)
        self.assertEqual(self.db.run("SELECT * FROM lake.rollback_to_snapshot('t', 2)"), [(3, 4)])
        self.store.log = []
        self.assertEqual(self.connect().value(SUM), 3)
        self.assertTrue(self.requests("GET .*04.checkpoint.parquet"))

    def test_import_from_paged_listing(self):
        def shorten(handler):
            handler.path += f"&{self.page_size}=1"
            handler.respond(*handler.forward())

        self.create_server(catalog="file")
        self.store.inject("GET .*prefix=", shorten, times=None)
        self.db = self.connect()
        self.db.run(f"""DROP FOREIGN TABLE t;
                        IMPORT FOREIGN SCHEMA {self.name} FROM SERVER {self.name} INTO {self.name}""")
        self.assertSum(3)
        self.assertTrue(self.requests("GET .*(marker|pageToken)="))

    def test_tokens_are_reused_and_renewed(self):
        issuer = self.proxy("http://unused")
        issuer.inject("POST", self.issue_token, times=None)
        self.db.run(f"ALTER SERVER {self.name} OPTIONS ({self.issuer_option} '{issuer.url}')")
        right, wrong = self.grants()
        self.require_tokens()
        self.lifetime = 3600
        self.use(right)
        self.db.run(INSERT)
        self.assertSum(13)
        self.assertEqual(len(issuer.log), 1)

        # The cached token is not available with another secret.
        self.use(wrong)
        self.assertFails(SUM, "28000", "OAuth2 token.*wrong")

        # A revoked token is replaced after a failure, an expired one before any.
        self.use(right)
        self.tokens, self.lifetime = [], 0
        self.assertSum(13)
        self.tokens, self.store.log = [], []
        self.assertSum(13)
        self.assertEqual({entry.status for entry in self.store.log} - {200}, {206})

    def test_missing_credentials(self):
        self.use({})
        self.assertFails(SUM, "28000", "no credentials")

    def test_error_page_does_not_confirm_a_write(self):
        self.store.inject("(PUT|POST) .*parquet", "status", times=None, status=200)
        self.assertFails(INSERT, "58030", "could not write")
        self.assertSum(3)


class Azure(CloudTests, harness.LakeTest):
    endpoint = os.environ["AZURITE_ENDPOINT"]
    root = f"abfss://{CONTAINER}@{ACCOUNT}.dfs.core.windows.net"
    credentials = {"azure_sas_token": "?" + SAS}
    issuer_option = "azure_authority_host"
    page_size = "maxresults"

    def options(self):
        return {"azure_account": ACCOUNT, "azure_endpoint": self.store.url}

    def admit(self, handler):
        del handler.headers["Authorization"]
        handler.path += ("&" if "?" in handler.path else "?") + SAS

    def grants(self):
        return [{"azure_tenant_id": "tenant", "azure_client_id": "id", "azure_client_secret": s}
                for s in ("a&test-secret", "other-test-secret")]

    def is_valid_grant(self, path, form):
        return path == "/tenant/oauth2/v2.0/token" and form == {
            "grant_type": "client_credentials", "client_id": "id",
            "client_secret": "a&test-secret", "scope": "https://storage.azure.com/.default"}

    def put_encoded(self, key, data):
        urllib.request.urlopen(urllib.request.Request(
            f"{self.endpoint}/{CONTAINER}/{key}?{SAS}", data, method="PUT",
            headers={"x-ms-blob-type": "BlockBlob", "x-ms-blob-content-encoding": "gzip"}))

    def test_overlapping_exports(self):
        """The second export stages all of its blocks before the first is complete."""
        def export(letter):
            return (f"COPY (SELECT repeat('{letter}', 999) FROM generate_series(1, 9000)) "
                    f"TO '{self.root}/{self.name}/a.csv' (SERVER '{self.name}')")

        def first(handler):
            rivals.append(other.start(export("b")))
            staged.wait(harness.TIMEOUT)
            handler.respond(*handler.forward())
            completed.set()

        def second(handler):
            staged.set()
            completed.wait(harness.TIMEOUT)
            handler.respond(*handler.forward())

        other = self.connect()
        other.run("LOAD 'lakefdw'")
        rivals, staged, completed = [], threading.Event(), threading.Event()
        self.store.inject("PUT .*comp=blocklist", first)
        self.store.inject("PUT .*comp=blocklist", second)
        self.db.run(export("a"))
        self.assertEqual(rivals[0].result().pgcode, "58P02")
        self.db.run(f"CREATE TABLE loaded (v text); COPY loaded FROM '{self.root}/{self.name}/a.csv' (SERVER '{self.name}')")
        self.assertEqual(self.db.run("SELECT left(v, 1), count(*) FROM loaded GROUP BY 1"), [("a", 9000)])

    def test_shared_key(self):
        self.use({"azure_account_key": os.environ["AZURITE_KEY"]})
        self.assertSum(3)
        self.db.run(f"""CREATE FOREIGN TABLE d (id int) SERVER {self.name} OPTIONS (format 'delta', create_if_missing 'true',
            location '{self.root}/{self.name}/d', properties '{{"delta.checkpointInterval": "1"}}');
            INSERT INTO d VALUES (1)""")
        self.assertEqual(self.connect().run("TABLE d"), [(1,)])
        self.assertTrue(self.requests("GET .*startFrom"))
        self.use({"azure_account_key": "d3Jvbmc="})
        self.assertFails(SUM, "28000", "403")

    def test_wrong_sas_is_not_disclosed(self):
        self.use({"azure_sas_token": SAS + "test-secret"})
        self.assertFails(SUM, "28000", "403")

    def test_vended_sas(self):
        self.create_vending_server({f"adls.sas-token.{ACCOUNT}.dfs.core.windows.net": SAS})
        self.assertSum(3)

    def test_endpoint_includes_container(self):
        catalog = ScriptedCatalog()
        catalog.location = f"{self.root}/{self.name}/rest"
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (SET azure_endpoint '{self.store.url}/{CONTAINER}')")
        create = f"""CREATE FOREIGN TABLE u (id int) SERVER {self.name}
                     OPTIONS (namespace 'n', "table" 'u', create_if_missing 'true')"""
        hint = "HINT.*azure_endpoint.*container's name"
        self.assertFails(SUM, "58P01", hint)
        self.assertFails(create, "58030", hint)
        self.db.run(f"""DROP FOREIGN TABLE t;
            ALTER SERVER {self.name} OPTIONS (DROP catalog_name, DROP warehouse, catalog 'rest',
                uri '{catalog.url}', allowed_locations '{catalog.location}')""")
        self.db.run(create)
        self.assertFails("INSERT INTO u VALUES (1)", "58P01", hint)

    def test_other_spellings_name_the_same_files(self):
        def age(handler):
            status, headers, body = handler.forward()
            handler.respond(status, headers, re.sub(rb"(<Last-Modified>[^<]*) 2\d{3} ", rb"\1 2001 ", body))

        self.store.inject("GET .*comp=list", age, times=None)
        for root in (f"wasbs://{CONTAINER}@{ACCOUNT}.blob.core.windows.net",
                     f"azure://{ACCOUNT}.blob.core.windows.net/{CONTAINER}",
                     f"https://{ACCOUNT}.dfs.core.windows.net/{CONTAINER}"):
            self.create_server(warehouse=f"{root}/aliases")
            path = self.db.value("SELECT file_path FROM lake.files('t')")
            self.assertIn(root, path)
            self.db.run(f"""ALTER SERVER {self.name} OPTIONS (SET warehouse '{self.root}/aliases');
                CREATE FOREIGN TABLE p (id int) SERVER {self.name} OPTIONS (format 'parquet', location '{path}');
                CREATE FOREIGN TABLE d (id int) SERVER {self.name}
                    OPTIONS (format 'delta', location '{root}/aliases/{self.name}-d', create_if_missing 'true')""")
            self.db.run("INSERT INTO d TABLE p; UPDATE d SET id = id * 10 WHERE id = 2")
            self.assertEqual(self.db.value("SELECT sum(id) FROM d"), 21)
            self.assertFails(f"SELECT lake.add_files('t', '{path.replace(root, self.root)}')",
                             "55000", "in the directory of a lake table")
            self.db.run("DROP FOREIGN TABLE p; DELETE FROM t WHERE id = 1")
            self.assertEqual(self.db.run("SELECT lake.remove_orphan_files('t')"), [])
            self.db.run("SELECT lake.rewrite_data_files('t', options => '{\"rewrite-all\": true}')")
            self.assertEqual(self.db.value("SELECT deleted_data_files_count FROM lake.expire_snapshots('t', now(), 1)"), 1)
            self.assertSum(2)

    def test_partition_value_with_final_dot(self):
        self.create_table("p", "v text", partition_by="v")
        self.db.run("INSERT INTO p VALUES ('Inc.')")
        self.assertIn("/v=Inc%2E/", self.db.value("SELECT file_path FROM lake.files('p')"))
        self.assertEqual(self.connect().run("TABLE p"), [("Inc.",)])

    def test_lost_response_to_block_list(self):
        rule = self.store.inject("PUT .*comp=blocklist", "reset", applied=True)
        self.write_large_file()
        self.assertEqual(rule.hits, 1)


class Gcs(CloudTests, harness.LakeTest):
    endpoint = os.environ["GCS_ENDPOINT"]
    root = f"gs://{os.environ['GCS_BUCKET']}"
    credentials = {"gcs_token": "gcs-test-secret"}
    issuer_option = "gcs_token_uri"
    page_size = "maxResults"

    def options(self):
        return {"gcs_endpoint": self.store.url}

    def admit(self, handler):
        pass

    def grants(self):
        self.keys = [openssl("genrsa", "1024") for _ in range(2)]
        return [{"gcs_service_account_key": json.dumps(
            {"client_email": "a@example.com", "private_key": key.decode(),
             "token_uri": "http://127.0.0.1:1/ignored"}, indent=2)} for key in self.keys]

    def is_valid_grant(self, path, form):
        signed, signature = form["assertion"].rsplit(".", 1)
        header, claims = (json.loads(from_base64url(part)) for part in signed.split("."))
        with tempfile.NamedTemporaryFile(buffering=0) as key:
            key.write(self.keys[0])
            expected = openssl("dgst", "-sha256", "-sign", key.name, data=signed.encode())
        return (form["grant_type"] == "urn:ietf:params:oauth:grant-type:jwt-bearer"
                and header["alg"] == "RS256" and from_base64url(signature) == expected
                and claims.pop("iat") <= time.time() < claims.pop("exp")
                and claims == {"iss": "a@example.com", "aud": "https://oauth2.googleapis.com/token",
                               "scope": "https://www.googleapis.com/auth/devstorage.read_write"})

    def put_encoded(self, key, data):
        query = urllib.parse.urlencode({"uploadType": "media", "name": key, "contentEncoding": "gzip"})
        urllib.request.urlopen(urllib.request.Request(
            f"{self.endpoint}/upload/storage/v1/b/{os.environ['GCS_BUCKET']}/o?{query}", data,
            {"Content-Type": "application/octet-stream"}))

    def test_invalid_service_account_key(self):
        for key in "{}", '{"client_email": "a", "private_key": "test-secret"}':
            self.use({"gcs_service_account_key": key})
            self.assertFails(SUM, "28000", "private.key")

    def test_endpoint_includes_bucket(self):
        self.create_vending_server({"gcs.oauth2.token": "vended"})
        self.create_table("u")
        self.db.run(f"ALTER SERVER {self.name} OPTIONS "
                    f"(SET gcs_endpoint '{self.store.url}/{os.environ['GCS_BUCKET']}')")
        self.assertFails("INSERT INTO u VALUES (1)", "58P01", "HINT.*endpoint")

    def test_vended_token(self):
        self.require_tokens("vended")
        self.create_vending_server({"gcs.oauth2.token": "vended"})
        self.assertSum(3)

    def test_incomplete_chunk_is_sent_again(self):
        self.store.inject("PUT", "status", status=308, body="", headers={"Range": "bytes=0-9"})
        self.write_large_file()
        self.assertEqual([entry.status for entry in self.requests("PUT")], [308, 308, 200])

    def test_hmac_key(self):
        """fake-gcs-server cannot write through the XML API, so S3 stands in."""
        key = {"gcs_hmac_access_id": os.environ["S3_ACCESS_KEY_ID"],
               "gcs_hmac_secret": os.environ["S3_SECRET_ACCESS_KEY"]}
        self.store = self.proxy(os.environ["S3_ENDPOINT"])
        self.root = f"gs://{os.environ['S3_BUCKET']}"
        self.create_server(key, region=os.environ["S3_REGION"])
        self.write_large_file()
        self.db.run(f"ALTER SERVER {self.name} OPTIONS (DROP catalog_name, ADD catalog 'file')")
        self.assertFails(f"CREATE FOREIGN TABLE f (id int) SERVER {self.name} OPTIONS "
                         "(namespace 'n', table 'f', create_if_missing 'true')", "0A000", "HMAC")


if __name__ == "__main__":
    harness.main()
