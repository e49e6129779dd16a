"""Measures lake.rewrite_data_files on ROWS rows in FILES files (default 1,000).

DuckDB copies the same files with the same codec.
"""

import os

from measure import CACHE, LAKE, Server, equal, medians, peak_memory, show
from write import columns_of_heap, line

DIRECTORY = LAKE + "/compaction"
FILES = int(os.environ.get("FILES", "1000"))
DIGEST = "SELECT count(*), sum(l_extendedprice), sum(hashtext(l_comment)) FROM "
RESTORE = "SELECT lake.rollback_to_snapshot('fragments', %d)"


def value(server, sql):
    return server.run(sql)[1][0][0]


def create(server):
    """Creates the table with one commit per file, and returns its snapshot."""
    os.makedirs(DIRECTORY)
    os.chmod(DIRECTORY, 0o777)
    server.run("CREATE SERVER compaction FOREIGN DATA WRAPPER lakefdw"
               " OPTIONS (catalog 'file', warehouse '%s')" % DIRECTORY)
    server.run("CREATE FOREIGN TABLE fragments (%s) SERVER compaction OPTIONS"
               " (namespace 'c', \"table\" 'fragments', create_if_missing 'true')"
               % columns_of_heap(server))
    pages = value(server, "SELECT relpages FROM pg_class WHERE oid = 'heap'::regclass")
    for i in range(FILES):
        server.run("INSERT INTO fragments SELECT * FROM heap"
                   " WHERE ctid >= '(%d,0)' AND ctid < '(%d,0)'"
                   % (pages * i // FILES, pages * (i + 1) // FILES))
    return value(server, "SELECT snapshot_id FROM lake.refs('fragments')")


def bench_binpack(server, duck, snapshot):
    paths = [row[0].removeprefix("file://") for row in
             server.run("SELECT file_path FROM lake.data_files('fragments')")[1]]
    copy = CACHE + "/compacted.parquet"

    def ours():
        server.run(RESTORE % snapshot)
        took, rows = server.run("SELECT rewritten_data_files_count"
                                " FROM lake.rewrite_data_files('fragments')")
        equal(rows, [(FILES,)])
        return took

    def theirs():
        return duck.run("COPY (FROM read_parquet(%s)) TO '%s' (FORMAT parquet,"
                        " COMPRESSION zstd)" % (paths, copy))[0]

    a, b = medians(ours, theirs)
    equal(server.run(DIGEST + "fragments")[1], server.run(DIGEST + "heap")[1])
    show("binpack of %d files" % FILES, a, "DuckDB", b, "<= 1.0x")
    line("  file size", "%.0f MB, DuckDB's %.0f MB" % (
        value(server, "SELECT sum(file_size_in_bytes) / 1e6 FROM lake.data_files('fragments')"),
        os.path.getsize(copy) / 1e6))
    os.unlink(copy)


def bench_memory(server, snapshot):
    """With the lower settings, 6M rows are over ten times the permitted memory."""
    low = "SET lakefdw.write_memory = '8MB'; SET maintenance_work_mem = '8MB'"
    for name, arguments, settings in (
            ("binpack", "'binpack'", "RESET ALL"),
            ("sort", "'sort', 'l_shipdate, l_orderkey'", "RESET ALL"),
            ("sort in 8 MB", "'sort', 'l_shipdate, l_orderkey'", low),
            ("z-order in 8 MB", "'sort', 'zorder(l_partkey, l_suppkey)'", low)):
        server.run(RESTORE % snapshot)
        fresh = Server()
        fresh.run(settings)
        goal = value(fresh, "SELECT 64 + sum(setting::int) / 1024 FROM pg_settings"
                     " WHERE name IN ('lakefdw.write_memory', 'maintenance_work_mem')")
        _, peak = peak_memory(fresh, "SELECT lake.rewrite_data_files('fragments', %s)" % arguments)
        line("RssAnon, " + name, "%.0f MiB (goal %d), %.0f ms" % (peak, goal, fresh.cpu()))
        fresh.connection.close()


def measure(server, duck):
    snapshot = create(server)
    bench_binpack(server, duck, snapshot)
    bench_memory(server, snapshot)
