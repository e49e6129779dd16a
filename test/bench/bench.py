"""Measures scans and planning; see run.sh.

    bench.py CACHE_DIRECTORY LAKE_DIRECTORY [part ...]

PARTS, below, lists the default parts.  The others are streaming and tpcb.
"""

import json
import os
import platform
import re
import shutil
import statistics
import subprocess
import sys
import time
import traceback

import duckdb
import fastavro

import analytics
import clones
import cold_rows
import column_types
import commits
import compaction
import delta
import documents
import embeddings
import export
import growth
import heap_history
import history
import hudi_scans
import hudi_upsert
import imports
import keys
import live_schema
import loads
import lookups
import loops
import merge
import mirrors
import picks
import primary_keys
import remote
import request_counts
import rest_server
import retention
import round_trips
import scale
import sessions
import simulated_s3
import streaming
import transforms
import undo
import write
from measure import (LAKE, ROWS, RUNS, Duck, Server, data_file, equal,
                     medians, peak_memory, show)

UNDO_PARTS = ["revert_old", "revert_compacted", "revert_memory", "changes_upserts", "retention",
              "retention_trips"]
PARTS = sys.argv[3:] or ["q6", "parquet", "hudi", "hudi_upsert", "count", "project", "temp", "analyze",
                         "parallel", "point", "travel", "changes",
                         "planning", "metadata", "memory", "write", "commits", "history", "picks",
                         "merge", "keys", "primary_keys", "compaction", "delta", "remote",
                         "round_trips", "simulated_s3", "live_schema",
                         "requests", "scale", "analytics", "mirrors", "loads", "transforms",
                         "imports", "export", "rest", "clones", "sessions", "lookups", "lookup_trips",
                         "skipping", "column_types", "documents", "loops",
                         "embeddings", "cold_rows", "heap_history", "growth", *UNDO_PARTS]
HERE = os.path.dirname(os.path.abspath(__file__))
GROUP = 120000
FILES = {"snappy": "li", "zstd": "li", "clustered": "lic"}

Q6 = """SELECT sum(l_extendedprice * l_discount) FROM %s
    WHERE l_shipdate >= DATE '1994-01-01' AND l_shipdate < DATE '1995-01-01'
    AND l_discount BETWEEN 0.05 AND 0.07 AND l_quantity < 24"""
FOUR = "l_orderkey, l_quantity, l_shipdate, l_shipmode"
COLUMNS = ("orderkey partkey suppkey linenumber quantity extendedprice"
           " discount tax returnflag linestatus shipdate commitdate"
           " receiptdate shipinstruct shipmode comment").split()
# A query with OFFSET never accesses the column values, in a lake table or a
# heap table.  This query accesses all of them.
EACH = "SELECT %s FROM %%s" % ", ".join("count(l_%s)" % c for c in COLUMNS)
THREE = "l_orderkey, l_extendedprice, l_shipdate"


def write_data():
    if all(os.path.exists(data_file(name)) for name in FILES):
        return
    db = duckdb.connect()
    with open(HERE + "/lineitem.sql", encoding="utf-8") as file:
        db.execute(file.read().replace("$orders", str(ROWS // 4)))
    for name, table in FILES.items():
        db.execute("COPY %s TO '%s' (FORMAT parquet, COMPRESSION %s,"
                   " ROW_GROUP_SIZE %d)" % (
                       table, data_file(name),
                       "zstd" if name == "zstd" else "snappy", GROUP))
    db.close()


def write_sorted():
    """Writes a file sorted by l_orderkey, with small pages and a page index."""
    import pyarrow.parquet

    if not os.path.exists(data_file("sorted")):
        table = pyarrow.parquet.read_table(data_file("snappy"))
        pyarrow.parquet.write_table(
            table.sort_by("l_orderkey"), data_file("sorted"),
            row_group_size=1000000, data_page_size=64 << 10,
            write_page_index=True, compression="snappy")


def create_tables():
    """Creates Iceberg tables from the existing data files."""
    from pyiceberg.catalog.sql import SqlCatalog
    import pyarrow.parquet

    catalog = SqlCatalog("bench", uri="sqlite:///:memory:",
                         warehouse="file://" + LAKE)
    catalog.create_namespace("b")
    for name in list(FILES) + ["sorted"]:
        directory = "%s/b/%s/data" % (LAKE, name)
        os.makedirs(directory)
        path = directory + "/li.parquet"
        shutil.copy(data_file(name), path)
        schema = pyarrow.parquet.read_schema(path)
        catalog.create_table("b." + name, schema=schema).add_files(
            ["file://" + path])
        if name == "snappy":
            links = ["%s/%d.parquet" % (directory, i) for i in range(4)]
            for link in links:
                os.link(path, link)
            catalog.create_table("b.four", schema=schema).add_files(
                ["file://" + link for link in links])


def bench_q6(server, duck):
    for name in FILES:
        ours, theirs = "lake." + name, "'%s'" % data_file(name)
        equal(server.run(Q6 % ours)[1], duck.run(Q6 % theirs)[1])
        a, b, heap = medians(lambda: server.run(Q6 % ours)[0],
                             lambda: duck.run(Q6 % theirs)[0],
                             lambda: server.run(Q6 % "heap")[0])
        show("Q6 " + name, a, "DuckDB", b, "<= 0.75x")
        show("Q6 " + name, a, "heap", heap, "<= 0.12x")


def bench_parquet(server, _):
    """Compares plain Parquet with the same files as an Iceberg table."""
    server.run("CREATE FOREIGN TABLE plain () SERVER lake OPTIONS"
               " (format 'parquet', location '%s/b/snappy/data/[0-3].parquet')" % LAKE)
    for name, query in ("Q6", Q6), ("all columns", EACH):
        equal(server.run(query % "plain")[1], server.run(query % "lake.four")[1])
        a, b = medians(lambda: server.run(query % "plain")[0],
                       lambda: server.run(query % "lake.four")[0])
        show("plain Parquet, " + name, a, "Iceberg", b, "<= 1.05x")


def bench_count(server, duck):
    sql = "SELECT count(*) FROM %s"
    a, b = medians(lambda: server.run(sql % "lake.snappy")[0],
                   lambda: duck.run(sql % ("'%s'" % data_file("snappy")))[0])
    show("count(*)", a, "DuckDB", b, "<= 5 ms")


def bench_project(server, _):
    for name, sql in (
            ("1 column, OFFSET", "SELECT l_orderkey FROM %s OFFSET 100000000"),
            ("4 columns, OFFSET", "SELECT " + FOUR +
             " FROM %s OFFSET 100000000"),
            ("16 columns, OFFSET", "SELECT * FROM %s OFFSET 100000000"),
            ("16 columns, each counted", EACH),
            ("count(unpushable)",
             "SELECT count(nullif(l_orderkey %% 7, 3)) FROM %s")):
        if "nullif" not in sql:
            sql = sql.replace("%%", "%")
        a, z, heap = medians(lambda: server.run(sql % "lake.snappy")[0],
                             lambda: server.run(sql % "lake.zstd")[0],
                             lambda: server.run(sql % "heap")[0])
        show(name + " snappy", a, "heap", heap, "<= 1.0x")
        show(name + " zstd", z, "heap", heap, "<= 1.0x")


def bench_temp(server, _):
    def fill(relation):
        took = server.run("CREATE TEMP TABLE fill AS SELECT %s FROM %s"
                          % (THREE, relation))[0]
        server.run("DROP TABLE fill")
        return took

    a, heap = medians(lambda: fill("lake.snappy"), lambda: fill("heap"))
    show("3 columns into a temp table", a, "heap", heap, "<= 0.75x")


def bench_analyze(server, _):
    a, heap = medians(lambda: server.run("ANALYZE lake.snappy")[0],
                      lambda: server.run("ANALYZE heap")[0])
    show("ANALYZE, 16 columns", a, "heap", heap, "<= 2000 ms")


def bench_point(server, duck):
    key = server.run("SELECT max(l_orderkey) / 2 FROM lake.sorted")[1][0][0]
    key = server.run("SELECT min(l_orderkey) FROM lake.sorted"
                     " WHERE l_orderkey >= %d" % key)[1][0][0]
    sql = "SELECT * FROM %%s WHERE l_orderkey = %d" % key
    for name in ("sorted", "snappy"):
        theirs = "'%s'" % data_file(name)
        if len(server.run(sql % ("lake." + name))[1]) != len(
                duck.run(sql % theirs)[1]):
            sys.exit("different answers")
        a, b = medians(lambda: server.run(sql % ("lake." + name))[0],
                       lambda: duck.run(sql % theirs)[0])
        show("point lookup, %s file" % name, a, "DuckDB", b,
             "<= 5 ms" if name == "sorted" else "<= 1.0x")


def bench_travel(server, _):
    now = server.run("SELECT snapshot_id FROM lake.snapshots('lake.snappy')"
                     )[1][0][0]
    then = "lake.at(NULL::lake.snappy, snapshot => %d)" % now
    a, b = medians(lambda: server.run(Q6 % then)[0],
                   lambda: server.run(Q6 % "lake.snappy")[0])
    show("Q6 with lake.at", a, "plain", b, "<= 1.05x")
    few = "SELECT * FROM %s LIMIT 1"
    a, b = medians(lambda: server.run(few % then)[0],
                   lambda: server.run(few % "lake.snappy")[0])
    show("LIMIT 1 with lake.at", a, "plain", b, "<= 1.05x")


def bench_changes(server, _):
    """The table has a single append, so its changes are exactly its rows."""
    for name, sql in (("Q6", Q6),
                      ("4 columns", "SELECT " + FOUR + " FROM %s"
                       " OFFSET 100000000"),
                      ("16 columns", EACH)):
        change = re.sub(r"\bl_\w+", r'(c."row").\g<0>', sql) % (
            "lake.changes(NULL::lake.snappy, NULL) c")
        equal(server.run(change)[1], server.run(sql % "lake.snappy")[1])
        a, b = medians(lambda: server.run(change)[0],
                       lambda: server.run(sql % "lake.snappy")[0])
        show("changes: " + name, a, "plain", b, "<= 1.2x")


def bench_parallel(server, _):
    """Measures wall time, since the backend's CPU time excludes its workers."""
    def wall(workers):
        server.run("SET max_parallel_workers_per_gather = %d" % workers)
        before = time.perf_counter()
        rows = server.run(Q6 % "lake.four")[1]
        took = (time.perf_counter() - before) * 1000
        answers.append(rows)
        return took

    answers = []
    serial, one = medians(lambda: wall(0), lambda: wall(1))
    server.run("RESET max_parallel_workers_per_gather")
    for rows in answers:
        equal(rows, answers[0])
    show("Q6, four files, 1 worker (wall)", one, "serial", serial,
         "<= 0.62x")


def table_metadata(location, snapshots):
    schema = {"type": "struct", "schema-id": 0, "fields": [
        {"id": i + 1, "name": "c%d" % i, "required": False, "type": "long"}
        for i in range(16)]}
    return {
        "format-version": 2, "table-uuid": "9c12d441-03fe-4693-9a96-a0705ddf69c1",
        "location": location, "last-sequence-number": len(snapshots),
        "last-updated-ms": 1770000000000 + len(snapshots),
        "last-column-id": 16, "current-schema-id": 0, "schemas": [schema],
        "default-spec-id": 0,
        "partition-specs": [{"spec-id": 0, "fields": []}],
        "last-partition-id": 999, "default-sort-order-id": 0,
        "sort-orders": [{"order-id": 0, "fields": []}],
        "properties": {}, "current-snapshot-id": snapshots[-1]["snapshot-id"],
        "refs": {"main": {"snapshot-id": snapshots[-1]["snapshot-id"],
                          "type": "branch"}},
        "snapshots": snapshots,
        "snapshot-log": [{"timestamp-ms": s["timestamp-ms"],
                          "snapshot-id": s["snapshot-id"]}
                         for s in snapshots], "metadata-log": []}


def snapshot(number, manifest_list, files=None):
    files = files or number
    return {"snapshot-id": 3051729675574597000 + number,
            "sequence-number": number, "timestamp-ms": 1770000000000 + number,
            "summary": {"operation": "append", "added-data-files": "1",
                        "added-records": "1000", "added-files-size": "123456",
                        "changed-partition-count": "1",
                        "total-records": str(files * 1000),
                        "total-files-size": str(files * 123456),
                        "total-data-files": str(files),
                        "total-delete-files": "0",
                        "total-position-deletes": "0",
                        "total-equality-deletes": "0"},
            "manifest-list": manifest_list, "schema-id": 0}


def int_map(name, field, key, value, kind):
    return {"name": name, "field-id": field, "default": None, "type": [
        "null", {"type": "array", "logicalType": "map", "items": {
            "type": "record", "name": "k%d_v%d" % (key, value), "fields": [
                {"name": "key", "type": "int", "field-id": key},
                {"name": "value", "type": kind, "field-id": value}]}}]}


MANIFEST = {"type": "record", "name": "manifest_entry", "fields": [
    {"name": "status", "type": "int", "field-id": 0},
    {"name": "snapshot_id", "type": ["null", "long"], "field-id": 1},
    {"name": "sequence_number", "type": ["null", "long"], "field-id": 3},
    {"name": "file_sequence_number", "type": ["null", "long"], "field-id": 4},
    {"name": "data_file", "field-id": 2, "type": {
        "type": "record", "name": "r2", "fields": [
            {"name": "content", "type": "int", "field-id": 134},
            {"name": "file_path", "type": "string", "field-id": 100},
            {"name": "file_format", "type": "string", "field-id": 101},
            {"name": "partition", "field-id": 102, "type": {
                "type": "record", "name": "r102", "fields": []}},
            {"name": "record_count", "type": "long", "field-id": 103},
            {"name": "file_size_in_bytes", "type": "long", "field-id": 104},
            int_map("column_sizes", 108, 117, 118, "long"),
            int_map("value_counts", 109, 119, 120, "long"),
            int_map("null_value_counts", 110, 121, 122, "long"),
            int_map("lower_bounds", 125, 126, 127, "bytes"),
            int_map("upper_bounds", 128, 129, 130, "bytes")]}}]}
LIST = {"type": "record", "name": "manifest_file", "fields": [
    {"name": "manifest_path", "type": "string", "field-id": 500},
    {"name": "manifest_length", "type": "long", "field-id": 501},
    {"name": "partition_spec_id", "type": "int", "field-id": 502},
    {"name": "content", "type": "int", "field-id": 517},
    {"name": "sequence_number", "type": "long", "field-id": 515},
    {"name": "min_sequence_number", "type": "long", "field-id": 516},
    {"name": "added_snapshot_id", "type": "long", "field-id": 503},
    {"name": "added_files_count", "type": "int", "field-id": 504},
    {"name": "existing_files_count", "type": "int", "field-id": 505},
    {"name": "deleted_files_count", "type": "int", "field-id": 506},
    {"name": "added_rows_count", "type": "long", "field-id": 512},
    {"name": "existing_rows_count", "type": "long", "field-id": 513},
    {"name": "deleted_rows_count", "type": "long", "field-id": 514}]}


def write_manifest_table(name, entries, manifests=1):
    """Writes a table's metadata with the given number of entries per manifest,
    and returns the path of the metadata file.  No data files are written.
    """
    directory = "%s/%s" % (LAKE, name)
    os.makedirs(directory + "/metadata")

    def le(value):
        return value.to_bytes(8, "little")

    def record(i):
        def each(value):
            return [{"key": c + 1, "value": value} for c in range(16)]
        return {"status": 1, "snapshot_id": None, "sequence_number": None,
                "file_sequence_number": None, "data_file": {
                    "content": 0, "file_path":
                    "file://%s/data/part-%05d-a61e17f9.parquet"
                    % (directory, i), "file_format": "PARQUET",
                    "partition": {}, "record_count": 1000,
                    "file_size_in_bytes": 123456,
                    "column_sizes": each(7000 + i % 100),
                    "value_counts": each(1000),
                    "null_value_counts": each(0),
                    "lower_bounds": each(le(i * 1000)),
                    "upper_bounds": each(le(i * 1000 + 999))}}
    listed = []
    for number in range(manifests):
        manifest = "%s/metadata/m%d.avro" % (directory, number)
        with open(manifest, "wb") as file:
            fastavro.writer(file, MANIFEST, map(record, range(
                number * entries, (number + 1) * entries)), codec="deflate")
        listed.append({
            "manifest_path": "file://" + manifest,
            "manifest_length": os.path.getsize(manifest),
            "partition_spec_id": 0, "content": 0, "sequence_number": 1,
            "min_sequence_number": 1,
            "added_snapshot_id": 3051729675574597001,
            "added_files_count": entries, "existing_files_count": 0,
            "deleted_files_count": 0, "added_rows_count": entries * 1000,
            "existing_rows_count": 0, "deleted_rows_count": 0})
    with open(directory + "/metadata/snap.avro", "wb") as file:
        fastavro.writer(file, LIST, listed, codec="deflate")
    path = directory + "/metadata/v1.metadata.json"
    with open(path, "w", encoding="utf-8") as file:
        json.dump(table_metadata("file://" + directory, [snapshot(
            1, "file://%s/metadata/snap.avro" % directory,
            entries * manifests)]), file)
    return path


def show_planning(name, goal, runs):
    """Prints the medians of a list of (CPU time, wall time) pairs."""
    cpu, wall = (statistics.median(times) for times in zip(*runs))
    show(name, cpu, "wall", wall, goal)


def explain(server, sql):
    before = time.perf_counter()
    cpu = server.run("EXPLAIN " + sql)[0]
    return cpu, (time.perf_counter() - before) * 1000


def bench_planning(server, _):
    for name, entries, manifests in (("planning", 100000, 1),
                                     ("one_manifest", 1000, 1),
                                     ("hundred_manifests", 10, 100)):
        server.run("CREATE FOREIGN TABLE %s () SERVER lake OPTIONS"
                   " (metadata_location '%s')" % (
                       name, write_manifest_table(name, entries, manifests)))
    point = "SELECT c0 FROM planning WHERE c3 = 5000000"
    runs = []
    for _ in range(RUNS):
        fresh = Server()
        fresh.run("SELECT 1 FROM lake.snappy LIMIT 0")
        runs.append(explain(fresh, point))
        fresh.connection.close()
    show_planning("planning, 100,000 entries, cold", "<= 250 ms", runs)
    for name, goal, sql in (
            ("planning, 100,000 cached, point", "<= 5 ms", point),
            ("planning, 100,000 cached, range", "<= 5 ms",
             "SELECT c0 FROM planning WHERE c3 BETWEEN 5000000 AND 5100000"),
            ("planning, 100,000 cached, all", "<= 5 ms", "SELECT c0 FROM planning"),
            ("pin, plan 1,000 files, cached", "<= 2 ms",
             "SELECT c0 FROM one_manifest WHERE c3 = 500000"),
            ("pin, plan 100 manifests, cached", "<= 2 ms",
             "SELECT c0 FROM hundred_manifests WHERE c3 = 500000")):
        explain(server, sql)
        show_planning(name, goal, [explain(server, sql) for _ in range(RUNS)])
    for function in ("files", "entries", "partitions"):
        a, b = medians(*[lambda table=table: server.run(
            "SELECT count(*) FROM lake.%s('%s')" % (function, table))[0]
                         for table in ("planning", "one_manifest")])
        show("lake.%s, 100,000" % function, a, "1,000", b, "<= 2000 ms")


def bench_metadata(server, _):
    times = {1: [], 10000: []}
    for count in times:
        name = "snapshots_%d" % count
        path = write_manifest_table(name, 1)
        manifest_list = "file://%s/%s/metadata/snap.avro" % (LAKE, name)
        with open(path, "w", encoding="utf-8") as file:
            json.dump(table_metadata("file://%s/%s" % (LAKE, name), [
                snapshot(i + 1, manifest_list) for i in range(count)]), file)
        server.run("CREATE FOREIGN TABLE %s () SERVER lake OPTIONS"
                   " (metadata_location '%s')" % (name, path))
    for _ in range(RUNS):
        for count in times:
            fresh = Server()
            fresh.run("SELECT 1 FROM lake.snappy LIMIT 0")
            times[count].append(fresh.run(
                "EXPLAIN SELECT c0 FROM snapshots_%d" % count)[0])
            fresh.connection.close()
    show("metadata.json, 10,000 snapshots", statistics.median(times[10000]),
         "1 snap.", statistics.median(times[1]), "<= 15 ms")

    def cold(sql):
        fresh = Server()
        fresh.run("SELECT 1 FROM lake.snappy LIMIT 0")
        before = time.perf_counter()
        took = fresh.run(sql)[0]
        wall = (time.perf_counter() - before) * 1000
        fresh.connection.close()
        return took, wall

    oldest = snapshot(1, "")["snapshot-id"]
    for name, goal, sql in (
            ("lake.at, oldest snapshot", "<= 25 ms",
             "EXPLAIN SELECT * FROM lake.at(NULL::snapshots_10000, %d)" % oldest),
            ("lake.at, by timestamp", "<= 25 ms",
             "EXPLAIN SELECT * FROM lake.at(NULL::snapshots_10000,"
             " as_of => to_timestamp(1770000009.9))"),
            ("lake.snapshots, 10,000", "<= 50 ms",
             "SELECT count(*) FROM lake.snapshots('snapshots_10000')"),
            ("lake.history, 10,000", "<= 50 ms",
             "SELECT count(*) FROM lake.history('snapshots_10000')"),
            ("lake.metadata_log_entries", "<= 50 ms",
             "SELECT count(*) FROM lake.metadata_log_entries('snapshots_10000')")):
        show_planning(name, goal, [cold(sql) for _ in range(RUNS)])


def bench_write(server, duck):
    write.measure(server, duck)


def bench_hudi_upsert(server, _):
    hudi_upsert.measure(server)


def bench_hudi(server, _):
    hudi_scans.measure(server, Q6, EACH)


def bench_keys(server, duck):
    keys.measure(server)


def bench_sessions(server, duck):
    sessions.measure(server)


def bench_skipping(server, _):
    column_types.measure_skipping(server)


def bench_column_types(server, _):
    column_types.measure(server)


def bench_primary_keys(server, duck):
    primary_keys.measure(server)


def bench_live_schema(server, _):
    live_schema.measure(server)


def bench_mirrors(server, duck):
    mirrors.measure()


def bench_heap_history(server, duck):
    heap_history.measure()


def bench_imports(server, duck):
    imports.measure()


def bench_export(server, duck):
    export.measure()


def bench_loads(server, duck):
    loads.measure()


def bench_transforms(server, duck):
    transforms.measure()


def bench_tpcb(server, duck):
    primary_keys.measure_tpcb(server)


def bench_merge(server, duck):
    merge.measure(server)


def bench_compaction(server, duck):
    compaction.measure(server, duck)


def bench_revert_old(_server, _duck):
    undo.revert_old()


def bench_revert_compacted(_server, _duck):
    undo.revert_compacted()


def bench_revert_memory(_server, _duck):
    undo.revert_memory()


def bench_changes_upserts(_server, _duck):
    undo.changes_upserts()


def bench_retention(_server, _duck):
    retention.measure()


def bench_retention_trips(server, _):
    retention.count_round_trips(server)


def bench_picks(server, _):
    picks.measure(server)


def bench_history(server, _):
    history.measure(server)


def bench_remote(server, _):
    subprocess.run(("chmod", "a+w", LAKE), check=True)
    remote.measure(server, Q6, EACH)


def bench_requests(server, _):
    request_counts.measure(server)


def bench_round_trips(server, _):
    round_trips.measure(server)


def bench_simulated_s3(server, _):
    simulated_s3.measure(server)


def bench_streaming(server, _):
    streaming.measure(server)


def bench_lookups(server, _):
    lookups.measure(server)


def bench_loops(server, _):
    loops.measure(server)


def bench_embeddings(server, _):
    embeddings.measure(server)


def bench_documents(server, _):
    documents.measure(server)


def bench_cold_rows(server, _):
    cold_rows.measure(server)


def bench_growth(server, _):
    growth.measure(server)


def bench_lookup_trips(server, _):
    lookups.measure_trips(server)


def bench_scale(server, _):
    scale.measure(server)


def bench_memory(server, _):
    base, peak = peak_memory(Server(), EACH % "lake.snappy")
    print("%-34s %9.1f MiB (backend before: %.1f)  goal <= 64 MiB" % (
        "RssAnon peak, 16 columns", peak, base), flush=True)


def bench_analytics(server, _duck):
    analytics.measure(server)


def bench_rest(server, _duck):
    rest_server.measure(server)


def bench_clones(server, _duck):
    clones.measure(server)


def bench_commits(server, _duck):
    commits.measure(server)


def bench_delta(server, duck):
    delta.run(server, Q6)


def machine():
    with open("/proc/cpuinfo", encoding="utf-8") as file:
        model = next(line.split(":")[1].strip() for line in file
                     if line.startswith("model name"))
    commit = subprocess.run(("git", "rev-parse", "--short", "HEAD"),
                            capture_output=True, text=True).stdout.strip()
    print("%s, %d cpus, Linux %s; DuckDB %s; commit %s; %d rows, medians of %d,"
          " CPU time" % (model, os.cpu_count(), platform.release(),
                         duckdb.__version__, commit, ROWS, RUNS))


def set_up(server):
    server.run("CREATE EXTENSION lakefdw")
    server.run("CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw"
               " OPTIONS (catalog 'file', warehouse '%s')" % LAKE)
    server.run("CREATE SCHEMA IF NOT EXISTS lake")
    server.run("IMPORT FOREIGN SCHEMA b FROM SERVER lake INTO lake")
    if {"q6", "project", "temp", "analyze", "write", "merge", "compaction"} & set(PARTS):
        server.run("CREATE UNLOGGED TABLE heap AS SELECT * FROM lake.snappy")
        server.run("VACUUM ANALYZE heap")
        server.run("SELECT count(*) FROM heap")
    print(server.run("SELECT version()")[1][0][0])


def main():
    machine()
    server, duck = Server(), Duck()
    # Those parts have their own data.
    if set(PARTS) - {"rest", "export", "imports", "commits", "keys", "primary_keys", "tpcb", "clones",
                     "skipping", "column_types",
                     "round_trips", "simulated_s3", "live_schema",
                     "requests", "scale", "analytics", "mirrors", "loads", "transforms", "picks",
                     "sessions", "loops", "embeddings", "cold_rows", "heap_history", "growth", *UNDO_PARTS}:
        write_data()
        write_sorted()
        create_tables()
        subprocess.run(("chmod", "-R", "a+rX", LAKE), check=True)
        set_up(server)
    # A whole run takes hours, so one part that fails must not cost the figures of the others.
    failed = []
    for part in PARTS:
        print("---- %s, at %s" % (part, time.strftime("%X")), flush=True)
        try:
            globals()["bench_" + part](server, duck)
        except (Exception, SystemExit):
            traceback.print_exc()
            failed.append(part)
    subprocess.run(("chmod", "-R", "a+rX", LAKE), check=True)
    if failed:
        sys.exit("failed: " + " ".join(failed))


if __name__ == "__main__":
    main()
