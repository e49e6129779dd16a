"""Measures operations whose cost should not depend on the size of the table.

The tables have FILES (default 1,000,000) data files, of which only a few exist.
Their metadata repeats an entry that lakefdw has written.  Each statement runs
once, in a new connection.
"""

import json
import os
import subprocess

import duckdb
import fastavro

from measure import LAKE, Server, peak_memory, show

DIRECTORY = LAKE + "/scale"
FILES = int(os.environ.get("FILES", "1000000"))
MANIFEST_FILES = 8000
PARTITION_FILES = 1000
CREATE = """CREATE FOREIGN TABLE %s (id bigint, day bigint, v bigint) SERVER scale
    OPTIONS (create_if_missing 'true', %s)"""


def local(location):
    return location.removeprefix("file://")


def read_avro(path):
    with open(local(path), "rb") as file:
        reader = fastavro.reader(file)
        return json.loads(reader.metadata["avro.schema"]), reader.metadata, list(reader)


def write_avro(path, schema, header, records):
    with open(local(path), "wb") as file:
        fastavro.writer(file, schema, records, codec="deflate",
                        metadata={k: v for k, v in header.items() if not k.startswith("avro.")})
    return os.path.getsize(local(path))


def bound(value):
    return value.to_bytes(8, "little", signed=True)


class Padded:
    """An Iceberg table with the rows (-1, -1, 0) and (-2, -1, 0), to whose snapshot files are added."""

    def __init__(self, server, name, options=""):
        server.run(CREATE % (name, """namespace 'scale', "table" '%s', format_version '2',
            properties '{"commit.manifest-merge.enabled": "false", "write.delete.mode": "copy-on-write"}' %s""" % (name, options)))
        server.run("INSERT INTO %s VALUES (-1, -1, 0), (-2, -1, 0)" % name)
        self.location = server.run("SELECT metadata_location FROM lake.iceberg_tables"
                                   " WHERE table_namespace = 'scale' AND table_name = '%s'" % name)[1][0][0]
        with open(local(self.location), encoding="utf-8") as file:
            self.metadata = json.load(file)
        self.snapshot = self.metadata["snapshots"][0]
        *self.list_format, self.manifests = read_avro(self.snapshot["manifest-list"])
        self.schema, self.header, (self.entry,) = read_avro(self.manifests[0]["manifest_path"])

    def add_manifest(self, files, sequence=1, days=None, deletes=False):
        """Each file is a dict of the fields in which it differs from the real one."""
        path = "%s-%d.avro" % (self.manifests[0]["manifest_path"][:-5], len(self.manifests))
        size = write_avro(path, self.schema, self.header | {"content": "deletes" if deletes else "data"},
                          (self.entry | {"data_file": self.entry["data_file"] | file} for file in files))
        summaries = [summary | {"lower_bound": bound(days[0]), "upper_bound": bound(days[1])}
                     for summary in self.manifests[0]["partitions"] or []]
        self.manifests.append(self.manifests[0] | {
            "manifest_path": path, "manifest_length": size, "content": int(deletes), "partitions": summaries,
            "sequence_number": sequence, "min_sequence_number": sequence, "added_files_count": len(files)})

    def finish(self, totals):
        write_avro(self.snapshot["manifest-list"], *self.list_format, self.manifests)
        self.snapshot["summary"] |= {key: str(value) for key, value in totals.items()}
        self.snapshot["sequence-number"] = self.metadata["last-sequence-number"] = max(
            manifest["sequence_number"] for manifest in self.manifests)
        with open(local(self.location), "w", encoding="utf-8") as file:
            json.dump(self.metadata, file)
        subprocess.run(("chmod", "-R", "a+rwX", DIRECTORY), check=True)


def create_large(server, name="large", count=FILES):
    table = Padded(server, name, ", partition_by 'day'")
    for first in range(0, count, MANIFEST_FILES):
        files = []
        for i in range(first, min(first + MANIFEST_FILES, count)):
            day = i // PARTITION_FILES
            # The files are in the order of id, but not of v.  Only the real one has an even v.
            v = i * 7919 % count * 2 - count | 1
            bounds = [{"key": key, "value": bound(value)} for key, value in ((1, i), (2, day), (3, v))]
            files.append({"file_path": "%s.%d" % (table.entry["data_file"]["file_path"], i),
                          "partition": {"day": day}, "lower_bounds": bounds, "upper_bounds": bounds})
        # The real file shares the first manifest, which a DELETE then has to rewrite.
        table.add_manifest(files + [{}] * (first == 0),
                           days=(first // PARTITION_FILES - (first == 0), day))
    del table.manifests[0]
    table.finish({"total-data-files": count + 1, "total-records": 2 * count + 2})


def create_upserted(server, name, commits, keys):
    """Each commit has a data file, and an equality delete file with the same new keys."""
    table = Padded(server, name)
    for commit in range(commits):
        for deletes in False, True:
            path = "%s/%s-%d-%d.parquet" % (DIRECTORY, name, commit, deletes)
            duckdb.execute("COPY (SELECT (hash(range) >> 1)::bigint AS id FROM range(%d, %d)) TO '%s' (FIELD_IDS {id: 1})"
                           % (commit * keys, (commit + 1) * keys, path))
            table.add_manifest([dict.fromkeys(("lower_bounds", "upper_bounds", "value_counts", "split_offsets")) | {
                "file_path": path, "file_size_in_bytes": os.path.getsize(path), "record_count": keys,
                "content": 2 * deletes, "equality_ids": [1] if deletes else None}], commit + 2, deletes=deletes)
    table.finish({"total-equality-deletes": commits * keys})


def create_delta(server, name, files):
    log = "%s/%s/_delta_log/%%020d.json" % (DIRECTORY, name)
    server.run(CREATE % (name, "format 'delta', location '%s/%s'" % (DIRECTORY, name)))
    with open(log % 1, "w", encoding="utf-8") as file:
        for i in range(files):
            stats = json.dumps({"numRecords": 1, "minValues": {"id": i}, "maxValues": {"id": i}})
            print(json.dumps({"add": {"path": os.urandom(16).hex() + ".parquet", "partitionValues": {}, "size": 1000,
                                      "modificationTime": 1, "dataChange": True, "stats": stats}}), file=file)
    subprocess.run(("chmod", "-R", "a+rwX", DIRECTORY), check=True)
    # The second commit, version 3, writes a checkpoint.
    for interval in 3, 1000:
        server.run("""SELECT lake.set_properties('%s', '{"delta.checkpointInterval": "%d"}')""" % (name, interval))


def cost(sql, goal="", server=None):
    """Prints the CPU time and the memory that a statement takes, and returns the time."""
    server = server or Server()
    before = server.cpu()
    base, peak = peak_memory(server, sql)
    took = server.cpu() - before
    print("%-62.62s %9.1f ms %6.0f MiB  %s" % (sql, took, peak - base, goal and "goal " + goal), flush=True)
    return took


def create_server(server):
    os.makedirs(DIRECTORY, exist_ok=True)
    os.chmod(DIRECTORY, 0o777)
    server.run("CREATE EXTENSION IF NOT EXISTS lakefdw")
    server.run("CREATE SERVER IF NOT EXISTS scale FOREIGN DATA WRAPPER lakefdw OPTIONS"
               " (warehouse '%s', catalog_name 'scale')" % DIRECTORY)


def create_tables(server):
    create_server(server)
    create_large(server)
    for name, commits, keys in ("few_keys", 16, 75000), ("many_keys", 16, 375000), ("many_commits", 1000, 20):
        create_upserted(server, name, commits, keys)
    create_delta(server, "small_delta", 10)
    create_delta(server, "large_delta", FILES)


def measure_iceberg(server):
    select = cost("SELECT * FROM large WHERE day = -1 AND id = -1")
    show("one-row DELETE", cost("DELETE FROM large WHERE day = -1 AND id = -1", "<= 64 MiB"), "SELECT", select, "<= 5x")
    server.run("INSERT INTO large VALUES (-3, -1, 0)")
    head = server.run("SELECT snapshot_id FROM lake.refs('large')")[1][0][0]
    show("revert of an append", cost("SELECT lake.revert_snapshot('large', %d)" % head, "<= 64 MiB"),
         "SELECT", select, "<= 5x")
    for name, condition in ("clustered", "id = -2"), ("unclustered", "v = 0"):
        reader = Server()
        first, second = (cost("SELECT * FROM large WHERE " + condition, "<= 32 MiB", reader) for _ in range(2))
        show("repeated lookup, " + name, second, "first", first, "<= 0.1x")
    cost("SELECT * FROM lake.table_health('large')", "<= 64 MiB")
    reader = Server()
    reader.run("SET work_mem = '4MB'")
    reader.run("SET temp_file_limit = 0")
    cost("SELECT count(*) FROM lake.files('large')", "no spill", reader)


def measure_deletes():
    show("6M equality delete keys", cost("SELECT sum(id) FROM many_keys"),
         "1.2M", cost("SELECT sum(id) FROM few_keys"), "<= 7x")
    cost("DELETE FROM many_commits WHERE id = -1", "<= 64 MiB")


def measure_delta():
    show("one-row INSERT, Delta", cost("INSERT INTO large_delta VALUES (1)"),
         "small", cost("INSERT INTO small_delta VALUES (1)"), "<= 5x")
    cost("SELECT * FROM large_delta WHERE id = -1")


def measure(server):
    create_tables(server)
    measure_iceberg(server)
    measure_deletes()
    measure_delta()
