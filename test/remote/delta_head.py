"""The cost of finding the head of a Delta table in Azure, whose blobs a scripted server keeps.

Servers: none
"""

import json
import urllib.parse

import harness

ROOT = "abfss://c@a.dfs.core.windows.net"
MODIFIED = "Thu, 01 Jan 2026 00:00:00 GMT"


class WithStartFrom(harness.LakeTest):
    has_start_from = True

    def setUp(self):
        self.name = harness.unique_name()
        self.db = self.connect()
        self.blobs, self.listed = {}, 0
        self.azure = self.proxy("http://unused")
        self.azure.inject("", self.serve, times=None)
        self.db.run(f"""CREATE EXTENSION IF NOT EXISTS lakefdw; CREATE SCHEMA {self.name};
            CREATE SERVER {self.name} FOREIGN DATA WRAPPER lakefdw
                OPTIONS (allowed_locations '{ROOT}', azure_account 'a', azure_endpoint '{self.azure.url}');
            CREATE USER MAPPING FOR PUBLIC SERVER {self.name} OPTIONS (azure_sas_token 'sig=1')""")

    def serve(self, handler):
        url = urllib.parse.urlsplit(handler.path)
        key = urllib.parse.unquote(url.path).removeprefix("/c/")
        if "comp=list" in url.query:
            handler.respond(200, {}, self.list_blobs(dict(urllib.parse.parse_qsl(url.query))).encode())
        elif handler.command == "PUT" and handler.headers["If-None-Match"] and key in self.blobs:
            handler.fault_status(409, "BlobAlreadyExists")
        elif handler.command == "PUT":
            self.blobs[key] = handler.body
            handler.respond(201, {"ETag": "1"}, b"")
        elif key not in self.blobs:
            handler.fault_status(404, "BlobNotFound")
        elif handler.command == "DELETE":
            del self.blobs[key]
            handler.respond(202, {}, b"")
        else:
            first, last = map(int, handler.headers["Range"].removeprefix("bytes=").split("-"))
            part = self.blobs[key][first:last + 1]
            extent = f"bytes {first}-{first + len(part) - 1}/{len(self.blobs[key])}"
            handler.respond(206, {"ETag": "1", "Content-Range": extent}, part)

    def list_blobs(self, query):
        start = query.get("marker", query.get("startFrom", "") if self.has_start_from else "")
        keys = sorted(key for key in self.blobs if key.startswith(query["prefix"]) and key >= start)
        keys = [key for key in keys if "delimiter" not in query or "/" not in key.removeprefix(query["prefix"])]
        size = int(query.get("maxresults", 5000))
        self.listed += len(keys[:size])
        blobs = "".join(
            f"<Blob><Name>{key}</Name><Properties><Content-Length>{len(self.blobs[key])}</Content-Length>"
            f"<Etag>1</Etag><Last-Modified>{MODIFIED}</Last-Modified></Properties></Blob>" for key in keys[:size])
        marker = "".join(keys[size:size + 1])
        return f"<EnumerationResults><Blobs>{blobs}</Blobs><NextMarker>{marker}</NextMarker></EnumerationResults>"

    def create(self, table, checkpoint, head):
        """Make a table whose only row is added by its last version."""
        log = f"{table}/_delta_log/"
        self.db.run(f"""CREATE FOREIGN TABLE {table} (id int) SERVER {self.name} OPTIONS (format 'delta',
            location '{ROOT}/{table}', create_if_missing 'true', properties '{{"delta.checkpointInterval": "1"}}')""")
        self.db.run(f"INSERT INTO {table} VALUES (1)")
        self.db.run(f"DELETE FROM {table}")
        self.db.run(f"INSERT INTO {table} VALUES (7)")
        empty, insert = self.blobs[f"{log}{2:020}.checkpoint.parquet"], self.blobs[f"{log}{3:020}.json"]
        for version in 1, 2, 3:
            del self.blobs[f"{log}{version:020}.checkpoint.parquet"]
        for version in range(1, head):
            self.blobs[f"{log}{version:020}.json"] = b'{"commitInfo":{}}\n'
        self.blobs[f"{log}{head:020}.json"] = insert
        self.blobs[f"{log}{checkpoint:020}.checkpoint.parquet"] = empty
        self.blobs[f"{log}_last_checkpoint"] = json.dumps({"version": checkpoint, "size": 2}).encode()

    def cost(self, session, table):
        """Return the requests for the log and the listed names of a query."""
        self.azure.log, self.listed = [], 0
        self.assertEqual(session.run(f"TABLE {table}"), [(7,)])
        return sum("_delta_log" in entry.request for entry in self.azure.log), self.listed

    def connect(self):
        session = super().connect()
        session.run("SET lakefdw.enable_cache = off")
        return session

    def test_cost_does_not_grow_with_history(self):
        self.create("short", 90, 95)
        self.create("long", 11990, 11995)
        # A slow response can cause another request, so the best of several sessions counts.
        sessions = [self.connect() for _ in range(4)]
        for _ in "first", "repeated":
            requests, _ = min(self.cost(session, "short") for session in sessions)
            long_requests, names = min(self.cost(session, "long") for session in sessions)
            self.assertLessEqual(long_requests, requests)
            self.assertLess(names, 200)

    def test_head_is_found_beyond_any_prefix(self):
        for checkpoint, head in (95, 99), (95, 100), (990, 1001), (998, 1200):
            self.create(f"t{head}", checkpoint, head)
            self.cost(self.connect(), f"t{head}")

    def test_partly_cleaned_log_does_not_hide_the_head(self):
        self.create("t", 90, 95)
        self.cost(self.db, "t")
        log = "t/_delta_log/"
        self.blobs[f"{log}{200:020}.checkpoint.parquet"] = self.blobs[f"{log}{90:020}.checkpoint.parquet"]
        self.blobs[f"{log}{200:020}.json"] = b'{"commitInfo":{}}\n'
        self.blobs[f"{log}_last_checkpoint"] = b'{"version":200,"size":2}'
        self.assertEqual(self.db.run("TABLE t"), [])


class WithoutStartFrom(WithStartFrom):
    has_start_from = False


if __name__ == "__main__":
    harness.main()
