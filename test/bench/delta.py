"""Benchmarks of Delta tables: scans against Iceberg, and opening against deltalake."""

import itertools
import json
import os
import subprocess

from measure import LAKE, Server, equal, medians, peak_memory, show

FILES = 100000
OPEN = """
import sys, time, deltalake
before = time.process_time()
files = deltalake.DeltaTable(sys.argv[1]).file_uris()
print((time.process_time() - before) * 1000)
"""


def write_commit(location, version, actions):
    with open("%s/_delta_log/%020d.json" % (location, version), "w", encoding="utf-8") as file:
        file.writelines(json.dumps(action) + "\n" for action in actions)


def create(server, name, columns, options=""):
    root = LAKE + "/delta"
    os.makedirs(root, exist_ok=True)
    os.chmod(root, 0o777)
    server.run(f"CREATE FOREIGN TABLE {name} ({columns}) SERVER lake OPTIONS"
               f" (format 'delta', location '{root}/{name}', create_if_missing 'true' {options})")
    return f"{root}/{name}"


def add(path, size, stats, partition):
    return {"add": {"path": path, "partitionValues": partition, "size": size, "modificationTime": 1,
                    "dataChange": True, "stats": json.dumps(stats)}}


def scan(server, query):
    """The Delta table lists the data files of the Iceberg table."""
    columns = server.run("""SELECT string_agg(attname || ' ' || format_type(atttypid, atttypmod), ', ' ORDER BY attnum)
                            FROM pg_attribute WHERE attrelid = 'lake.snappy'::regclass AND attnum > 0""")[1][0][0]
    files = server.run("SELECT file_path, file_size_in_bytes, record_count FROM lake.data_files('lake.snappy')")[1]
    write_commit(create(server, "same_files", columns), 1,
                 [add(path, size, {"numRecords": rows}, {}) for path, size, rows in files])
    # This log has no bounds, and without statistics the aggregate would not be vectorized.
    server.run("ANALYZE same_files")
    equal(server.run(query % "same_files")[1], server.run(query % "lake.snappy")[1])
    ours, theirs = medians(lambda: server.run(query % "same_files")[0],
                           lambda: server.run(query % "lake.snappy")[0])
    show("Delta Q6", ours, "Iceberg", theirs, "1.1")


def many_files():
    for i in range(FILES):
        low = {"id": i * 1000, "name": "a%08d" % i, "amount": i / 8, "at": "2024-01-01T00:00:00.000Z"}
        high = {"id": i * 1000 + 999, "name": "z%08d" % i, "amount": i + 0.5, "at": "2024-01-02T00:00:00.000Z"}
        stats = {"numRecords": 1000, "minValues": low, "maxValues": high, "nullCount": dict.fromkeys(low, 0)}
        yield add("part=%d/part-00000-%036d-c000.snappy.parquet" % (i % 1000, i * 7919 % FILES), 1 << 20, stats,
                  {"part": str(i % 1000)})


def open_table(server):
    """The query plans all files, and skips them by their bounds."""
    query = "SELECT * FROM many_files WHERE id < 0"
    location = create(server, "many_files", "id bigint, name text, amount float8, at timestamptz, part int",
                      ", partition_by 'part'")
    write_commit(location, 1, many_files())

    def deltalake(script):
        return subprocess.run([os.environ["DELTALAKE_PYTHON"], "-c", script, location],
                              check=True, capture_output=True).stdout

    for source in "a commit", "a checkpoint":
        ours, theirs = medians(lambda: Server().run(query)[0], lambda: float(deltalake(OPEN)))
        show("Delta open from " + source, ours, "deltalake", theirs, "1.0")
        print("%-34s %9.1f MB  goal 256" % ("  peak memory", peak_memory(Server(), query)[1]))
        deltalake("import sys, deltalake; deltalake.DeltaTable(sys.argv[1]).create_checkpoint()")
    cached, = medians(lambda: server.run("SELECT * FROM many_files WHERE part < 0")[0])
    show("Delta open, cached", cached, "deltalake", theirs, "0.05")
    # The files do not exist, so this also shows that none is opened.
    equal(server.run("SELECT count(*) FROM many_files")[1], [(FILES * 1000,)])
    counted, = medians(lambda: server.run("SELECT count(*) FROM many_files")[0])
    show("Delta count(*), cached", counted, "deltalake", theirs, "0.05")


def delete_row(server):
    create(server, "delta_vectors", "id bigint, v text", """, properties '{"delta.enableDeletionVectors": "true"}'""")
    server.run("""CREATE FOREIGN TABLE iceberg_vectors (id bigint, v text) SERVER lake OPTIONS (namespace 'delta',
                  create_if_missing 'true', format_version '3', properties '{"write.delete.mode": "merge-on-read"}')""")
    ids = itertools.count(1, 997)

    def delete(name):
        return sum(server.run(f"DELETE FROM {name} WHERE id = {next(ids)}")[0] for _ in range(20)) / 20

    for name in "delta_vectors", "iceberg_vectors":
        server.run(f"INSERT INTO {name} SELECT g, md5(g::text) FROM generate_series(1, 1000000) g")
    ours, theirs = medians(lambda: delete("delta_vectors"), lambda: delete("iceberg_vectors"))
    show("Delta DELETE of one row", ours, "Iceberg", theirs, "1.5")


def run(server, query):
    delete_row(server)
    scan(server, query)
    open_table(server)
