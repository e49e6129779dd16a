"""Compares tables whose history is in segments with tables of 1,000 snapshots.

REAL_COMMITS (default 20,000) and SYNTHETIC_COMMITS (default 432,000) are their numbers of commits.
"""

import gzip
import json
import math
import os
import pathlib
import random
import uuid

from measure import Server, equal, medians, peak_memory, show
from round_trips import KEYED, Lake, repeat, table
from undo import SMALL_ROWS, head, session

REAL_COMMITS = int(os.environ.get("REAL_COMMITS", "20000"))
SYNTHETIC_COMMITS = int(os.environ.get("SYNTHETIC_COMMITS", "432000"))
COMMITS_PER_VISIT = 15
FILES_PER_SEGMENT = 1500


class Table:
    """Gets ten-row upserts if it has a key, and otherwise ten-row appends."""

    def __init__(self, server, name, has_key):
        self.server, self.name, self.has_key = server, name, has_key
        self.random, self.last_id = random.Random(1), SMALL_ROWS
        key = "PRIMARY KEY" if has_key else ""
        server.run(f"CREATE TABLE {name} (id int {key}, tier int, note text) USING iceberg")
        server.run(f"INSERT INTO {name} SELECT g, 0, md5(g::text) FROM generate_series(1, {SMALL_ROWS}) g")

    def value(self, query):
        return self.server.run(query)[1][0][0]

    def commit(self):
        self.last_id += 10
        ids = (self.random.sample(range(1, SMALL_ROWS), 10) if self.has_key else
               list(range(self.last_id - 9, self.last_id + 1)))
        return self.server.run(
            f"INSERT INTO {self.name} SELECT g, 0, md5(random()::text) FROM unnest(ARRAY{ids}) g" +
            self.has_key * " ON CONFLICT (id) DO UPDATE SET note = excluded.note")[0]

    def visit(self):
        return self.server.run(f"CALL lake.maintain('{self.name}')")[0]

    def query(self):
        """The cost for one key depends on the size of the page that compaction has put it in."""
        return self.server.run(f"SELECT note FROM {self.name} WHERE id = {self.random.randrange(SMALL_ROWS)}")[0]

    def work(self, commits):
        """Returns the total CPU times of the commits, and of the queries and visits between them."""
        rounds = [(sum(self.commit() for _ in range(COMMITS_PER_VISIT)), self.query(), self.visit())
                  for _ in range(commits // COMMITS_PER_VISIT)]
        return [sum(times) for times in zip(*rounds)]

    def mistake(self, tier):
        self.server.run(f"UPDATE {self.name} SET tier = {tier} WHERE id % 100 = {tier}" if self.has_key else
                        f"INSERT INTO {self.name} SELECT -g, {tier}, '' FROM generate_series(1, 1000) g")
        return head(self.server, self.name)

    def revert(self, snapshot):
        self.server.run("BEGIN")
        took, rows = self.server.run(f"SELECT rows_removed FROM lake.revert_snapshot('{self.name}', {snapshot})")
        self.server.run("ROLLBACK")
        equal(rows, [[1000]])
        return took

    def read(self, snapshot):
        return self.server.run(f"SELECT max(note) FROM lake.at(NULL::{self.name}, {snapshot})")[0]

    def metadata_file(self):
        return pathlib.Path(self.value(
            f"SELECT metadata_location FROM lake.iceberg_tables WHERE table_name = '{self.name}'"))

    def delete_files(self):
        """Deletes about as many files as one segment releases, which are checked against all others."""
        directory = self.metadata_file().parents[1]
        self.server.run(
            "INSERT INTO lake_private.queued_deletions (server, table_uuid, path, kind, queued_at, "
            "table_location, metadata_directory, table_namespace, table_name) "
            f"SELECT 'scale', table_uuid, '{directory}/data/' || g, 'data', now() - interval '4 days', "
            f"'{directory}', '{directory}/metadata', 'public', table_name "
            f"FROM lake_private.managed_tables, generate_series(1, {FILES_PER_SEGMENT}) g "
            f"WHERE table_name = '{self.name}'")
        took, rows = self.server.run("SELECT deleted FROM lake.process_deletions()")
        assert int(rows[0][0]) >= FILES_PER_SEGMENT
        return took

    def stored_bytes(self):
        files = self.metadata_file().parents[1].rglob("*")
        return sum(file.stat().st_size for file in files if file.is_file())

    def pad(self, commits):
        """Adds commits that change nothing, in batches that the metadata can hold."""
        for done in range(0, commits, 20000):
            path = self.metadata_file()
            text = path.read_bytes()
            metadata = json.loads(gzip.decompress(text) if ".gz." in path.name else text)
            for i in range(min(20000, commits - done)):
                add_snapshot(metadata, self.random.getrandbits(62), i % 100 == 0)
            metadata["metadata-log"].append({"timestamp-ms": metadata["last-updated-ms"], "metadata-file": str(path)})
            path = path.with_name(f"{int(path.name.split('-')[0]) + 1:05}-{uuid.uuid4()}.metadata.json")
            path.write_text(json.dumps(metadata), "utf-8")
            self.server.run(f"UPDATE lake.iceberg_tables SET metadata_location = '{path}' "
                            f"WHERE table_name = '{self.name}'")
            self.visit()


def add_snapshot(metadata, id, advances_time):
    metadata["last-sequence-number"] += 1
    metadata["last-updated-ms"] += advances_time
    entry = {"snapshot-id": id, "timestamp-ms": metadata["last-updated-ms"]}
    metadata["snapshots"].append(metadata["snapshots"][-1] | entry | {
        "parent-snapshot-id": metadata["current-snapshot-id"],
        "sequence-number": metadata["last-sequence-number"]})
    metadata["snapshot-log"].append(entry)
    metadata["current-snapshot-id"] = metadata["refs"]["main"]["snapshot-id"] = id


def compare(label, table, young, oldest):
    """Both tables go through whole cycles from 1,000 to 1,500 snapshots in their metadata."""
    # One visit of a cycle costs as much as ten others.  Each compacts data files, and any delete files.
    visits = math.ceil(500 / (COMMITS_PER_VISIT + 1 + table.has_key))

    def take_turns():
        return [(table.work(COMMITS_PER_VISIT), young.work(COMMITS_PER_VISIT)) for _ in range(visits)]

    turns = take_turns()
    recent = table.mistake(2)
    turns += take_turns()
    for i, name in enumerate(("commits", "queries", "visits")):
        ours, theirs = (sum(turn[side][i] for turn in turns) for side in (0, 1))
        show(f"{label}: {name}", ours, "young", theirs, "<= 1.2")
    for action, goal in (table.read, 2), (table.revert, 2 if table.has_key else 3):
        old, new = medians(lambda run=action: run(oldest), lambda run=action: run(recent))
        show(f"{label}: {action.__name__} oldest", old, "recent", new, f"<= {goal}")
    ours, theirs = medians(table.delete_files, young.delete_files)
    show(f"{label}: deleting files", ours, "young", theirs, "<= 2")


def measure_kind(server, kind, has_key, goal_kb):
    young, real, padded = (Table(server, name, has_key) for name in ("young", "aged", "padded"))
    young.work(1000)
    oldest, before = real.mistake(1), real.stored_bytes()
    real.work(REAL_COMMITS)
    print("%-34s %9.1f kB  goal <= %d" % (
        f"storage for each {kind}", (real.stored_bytes() - before) / REAL_COMMITS / 1000, goal_kb), flush=True)
    compare(f"{REAL_COMMITS} {kind}s", real, young, oldest)
    oldest = padded.mistake(1)
    padded.work(1000)
    padded.commit()
    padded.pad(SYNTHETIC_COMMITS)
    compare(f"{SYNTHETIC_COMMITS} {kind}s", padded, young, oldest)
    for function in "snapshots", "history":
        reader = Server()
        reader.run("SET work_mem = '4MB'")
        base, peak = peak_memory(reader, f"SELECT count(*) FROM lake.{function}('padded')")
        print("%-34s %9.0f MB  goal <= 128" % (f"memory of lake.{function}", peak - base), flush=True)
    server.run("DROP TABLE young, aged, padded")


def count_round_trips(server):
    """On S3, with an empty cache.  A low limit gives the table dozens of segments."""
    lake = Lake(server, "retention_trips")
    limit = """SELECT lake.set_properties('t', '{"lakefdw.snapshot-limit": "%d"}')"""
    lake.run(*table("t", columns=KEYED), limit % 10)
    mistake = ["UPDATE t SET v = v + 1 WHERE id <= 10", "SELECT snapshot_id FROM lake.refs('t')"]
    work = ["INSERT INTO t SELECT max(id) + 1, 0 FROM t"] * 5 + ["CALL lake.maintain('t')"]
    [[oldest]] = lake.run(*mistake)
    lake.run(*repeat(60, *work))
    [[recent]] = lake.run(mistake[0].replace("id <= 10", "id BETWEEN 11 AND 20"), mistake[1])
    # The rows of the recent commit are compacted too, but it stays in the metadata.
    lake.run(limit % 1000, *repeat(4, *work))
    for action, goal, sql, answer in (
            ("read", 5, "SELECT count(*) FROM lake.at(NULL::t, %d) WHERE id <= 1000", 1000),
            ("revert", 14, "SELECT rows_added FROM lake.revert_snapshot('t', %d)", 10)):
        before = lake.totals["rounds"]
        lake.count(f"{action} a recent version on S3", goal, answer, sql % recent)
        lake.count(f"{action} the oldest version on S3", lake.totals["rounds"] - before + 3, answer, sql % oldest)


def measure():
    with session() as server:
        # Without the default delay, which test clusters turn off, every visit would delete files.
        server.run("SET lakefdw.deletion_delay = '3d'")
        measure_kind(server, "append", False, 18)
        measure_kind(server, "upsert", True, 30)
