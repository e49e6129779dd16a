"""Hudi tables on S3.

Servers: s3
"""

import json
import os
import re
import tarfile
import tempfile
import threading

import harness
import s3_client

ARCHIVE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "data", "hudi.tar.gz")


class Hudi(harness.LakeTest):
    def upload(self):
        """Return the location of the tables, and the lines that describe their rows."""
        root = f"{harness.server_options(self.catalog, 'tests')['warehouse']}/{self.name}/hudi"
        with tempfile.TemporaryDirectory() as directory, tarfile.open(ARCHIVE) as archive:
            archive.extractall(directory)
            s3_client.upload(directory + "/hudi", root.split("/", 3)[3])
            with open(directory + "/hudi/expected.tsv", encoding="utf-8") as file:
                return root, [line.split("\t") for line in file if "\tsnapshot\t" in line]

    def test_changes_overlap(self):
        def hold(handler):
            barrier.wait()
            handler.respond(*handler.forward())
        self.db.run(f"""CREATE FOREIGN TABLE cow () SERVER {self.name}
                        OPTIONS (format 'hudi', location '{self.upload()[0]}/cow')""")
        commits = [row[0] for row in self.db.run("SELECT snapshot_id FROM lake.snapshots('cow') ORDER BY 1")]
        written = [commit for commit in commits[2:] if f"_{commit}.parquet" in str(self.objects())]
        barrier = threading.Barrier(2, timeout=20)
        rules = [self.s3.inject(f"GET .*_{commit}.parquet", hold) for commit in (written[0], written[-1])]
        self.db.run(f"SELECT * FROM lake.changes(NULL::cow, {commits[0]})")
        self.assertEqual(([rule.hits for rule in rules], barrier.broken), ([1, 1], False))

    def test_rows_match_spark(self):
        root, lines = self.upload()
        for name in "cow", "event_time", "commit_time", "logs_only", "archived":
            last = [line[1] for line in lines if line[0] == name][-1]
            expected = [json.loads(line[3]) for line in lines if line[:2] == [name, last]]
            self.db.run(f"""CREATE FOREIGN TABLE {name} () SERVER {self.name}
                            OPTIONS (format 'hudi', location '{root}/{name}')""")
            self.assertEqual(self.db.run(f"SELECT id, note FROM {name} ORDER BY id"),
                             sorted((row["id"], row["note"]) for row in expected))

        # With an unchanged timeline, each log file takes one request.
        self.s3.log.clear()
        self.db.run("TABLE logs_only")
        self.assertLessEqual(len(self.s3.log), 4 + 2, [entry.request for entry in self.s3.log])

        # No cache hides that access was revoked, even if the version is pinned.
        for sql in "TABLE event_time", "SELECT lake.snapshots('cow')":
            self.db.run(f"BEGIN ISOLATION LEVEL REPEATABLE READ; {sql}")
            self.expire_proofs()
            self.s3.inject("GET ", "status", status=403, times=None)
            self.assertFails(sql, "42501|28000")
            self.s3.clear()
            self.db.run("ROLLBACK")


if __name__ == "__main__":
    harness.main()
