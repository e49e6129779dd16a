"""Measures writes with fsync on, and prints the disk's fsync latency.

The tables use the hosted catalog.  Each benchmark creates new ones, so that
earlier snapshots do not affect its timing.
"""

import os
import statistics
import subprocess
import sys
import time

from measure import (CACHE, LAKE, ROWS, Server, data_file, medians,
                     peak_memory, show)

DIRECTORY = LAKE + "/written"
SMALL = 10000
EACH_ROW = """DO $$ BEGIN FOR i IN 1..%d LOOP %s END LOOP; END $$"""
INSERT = "INSERT INTO %s VALUES (i, 'row ' || i);"
IN_BLOCK = "BEGIN " + INSERT + " EXCEPTION WHEN division_by_zero THEN NULL; END;"
numbers = iter(range(1000000))


def wall(action):
    before = time.perf_counter()
    action()
    return (time.perf_counter() - before) * 1000


def line(name, text):
    print("%-34s %s" % (name, text), flush=True)


def create(server, columns, properties="{}", options=""):
    """Creates a lake table and returns its name."""
    name = "w%d" % next(numbers)
    server.run("CREATE FOREIGN TABLE %s (%s) SERVER hosted OPTIONS (namespace"
               " 'w', \"table\" '%s', create_if_missing 'true', properties '%s'"
               "%s)" % (name, columns, name, properties, options))
    return name


def columns_of_heap(server):
    rows = server.run("SELECT attname, format_type(atttypid, atttypmod) FROM"
                      " pg_attribute WHERE attrelid = 'heap'::regclass AND"
                      " attnum > 0 ORDER BY attnum")[1]
    return ", ".join("%s %s" % row for row in rows)


def codec(name):
    return '{"write.parquet.compression-codec": "%s"}' % name


def size_of(server, name):
    return server.run("SELECT sum(file_size_in_bytes) / 1e6, count(*),"
                      " sum(record_count) FROM lake.data_files('%s')"
                      % name)[1][0]


def bench_insert(server, duck):
    """Compares INSERT and CREATE TABLE AS from a heap table with DuckDB's COPY TO."""
    columns = columns_of_heap(server)
    for name in ("snappy", "zstd"):
        path = "%s/copy-%s.parquet" % (CACHE, name)
        tables = []

        def ours():
            tables.append(create(server, columns, codec(name)))
            return server.run("INSERT INTO %s SELECT * FROM heap"
                              % tables[-1])[0]

        def create_as():
            tables.append("w%d" % next(numbers))
            return server.run("CREATE TABLE %s USING iceberg WITH (server = hosted, properties = '%s')"
                              " AS TABLE heap" % (tables[-1], codec(name)))[0]

        def theirs():
            return duck.run("COPY li TO '%s' (FORMAT parquet, COMPRESSION %s)"
                            % (path, name))[0]

        a, created, b = medians(ours, create_as, theirs)
        show("INSERT ... SELECT " + name, a, "DuckDB", b, "<= 1.0x")
        show("CREATE TABLE AS " + name, created, "DuckDB", b, "<= 1.0x")
        size, files, rows = size_of(server, tables[-1])
        if rows != server.run("SELECT count(*) FROM heap")[1][0][0]:
            sys.exit("rows are missing")
        line("  file size", "%.0f MB in %d file(s), DuckDB's %.0f MB" % (
            size, files, os.path.getsize(path) / 1e6))
        os.unlink(path)

    base, peak = peak_memory(Server(), "CREATE TABLE w%d USING iceberg WITH (server = hosted)"
                             " AS TABLE heap" % next(numbers))
    line("  RssAnon of CREATE TABLE AS", "%.0f MiB beyond %.0f" % (peak - base, base))

    def ctas():
        took = server.run("CREATE TEMP TABLE copy AS SELECT * FROM heap")[0]
        server.run("DROP TABLE copy")
        return took

    show("  CREATE TEMP TABLE AS", medians(ctas)[0], "", 0, "-")


def bench_sorted(server, duck):
    """Compares a load into a sorted table with DuckDB's sorted COPY TO."""
    columns = columns_of_heap(server)
    order = "l_shipdate, l_partkey"
    path = CACHE + "/copy-sorted.parquet"

    def load():
        return "INSERT INTO %s SELECT * FROM heap" % create(
            server, columns, codec("snappy"), ", sort_by '%s'" % order)

    def theirs():
        return duck.run("COPY (FROM li ORDER BY %s) TO '%s' (FORMAT parquet,"
                        " COMPRESSION snappy)" % (order, path))[0]

    a, b = medians(lambda: server.run(load())[0], theirs)
    show("INSERT ... SELECT with sort_by", a, "DuckDB", b, "reported")
    os.unlink(path)
    fresh = Server()
    fresh.run("SET lakefdw.write_memory = '32MB'")
    base, peak = peak_memory(fresh, load())
    line("  RssAnon, write_memory 32MB", "%.0f MiB beyond %.0f" % (peak - base, base))
    fresh.connection.close()


def bench_small(server, _):
    """Measures the wall time of 10,000 one-row INSERTs in one transaction."""
    server.run("CREATE TABLE small (a bigint, b text)")
    for name, statement in (("INSERTs", INSERT), ("EXCEPTION blocks", IN_BLOCK)):
        tables = []

        def ours():
            tables.append(create(server, "a bigint, b text"))
            return wall(lambda: server.run(
                EACH_ROW % (SMALL, statement % tables[-1])))

        def heap():
            took = wall(lambda: server.run(
                EACH_ROW % (SMALL, statement % "small")))
            server.run("TRUNCATE small")
            return took

        a, b = medians(ours, heap)
        show("%d %s (wall)" % (SMALL, name), a, "heap", b, "<= 2x + 50 ms")
        line("  data files", "%d (goal 1)" % size_of(server, tables[-1])[1])


def bench_change(server, _):
    """Measures an UPDATE of 1% of the rows, and a metadata-only DELETE."""
    columns = columns_of_heap(server)
    for mode, goal in (("merge-on-read", "<= 3000 ms"),
                       ("copy-on-write", "reported")):
        table = create(server, columns, '{"write.parquet.compression-codec":'
                       ' "snappy", "write.update.mode": "%s"}' % mode)
        server.run("INSERT INTO %s SELECT * FROM heap" % table)
        runs = []
        for i in range(3):
            cpu = [0]

            def update():
                cpu[0] = server.run("UPDATE %s SET l_tax = l_tax + 0.01 WHERE"
                                    " l_orderkey %% 100 = %d" % (table, i))[0]

            took = wall(update)
            runs.append((took, cpu[0]))
        took, cpu = (statistics.median(times) for times in zip(*runs))
        show("UPDATE of 1 %, " + mode + " (wall)", took, "CPU", cpu, goal)
        took = wall(lambda: server.run("DELETE FROM " + table))
        line("  DELETE of all rows", "%.1f ms" % took)


def bench_one_row_update(server, _):
    """Compares a one-row UPDATE under the defaults with copy-on-write.

    If the keys are shuffled, most of the time goes to finding the row.
    """
    keys = server.run("SELECT l_orderkey, l_linenumber FROM heap LIMIT 6")[1]
    for name, order in (("ordered", "ORDER BY l_orderkey"), ("shuffled", "")):
        table = create(server, columns_of_heap(server))
        server.run("INSERT INTO %s SELECT * FROM heap %s" % (table, order))

        def update(keys):
            return statistics.median(server.run(
                "UPDATE %s SET l_tax = 0 WHERE l_orderkey = %d AND l_linenumber = %d"
                % (table, *key))[0] for key in keys)

        default = update(keys[:3])
        server.run("SELECT lake.set_properties('%s',"
                   " '{\"write.update.mode\": \"copy-on-write\"}')" % table)
        show("UPDATE of one row, %s keys" % name, default, "copy-on-write",
             update(keys[3:]), "<= 0.02x")


def bench_growth(server, _):
    """Measures a table's size on disk after many commits and no maintenance."""
    commits = ROWS // 2000
    location = DIRECTORY + "/growth"
    table = create(server, "id int", options=", location '%s'" % location)
    for i in range(commits):
        server.run("INSERT INTO %s VALUES (%d)" % (table, i))
    files = [os.stat(os.path.join(folder, name))
             for folder, _, names in os.walk(location) for name in names]
    line("%d one-row commits" % commits, "%.0f MB, in blocks %.0f MB (goal 80 for 3000)" % (
        sum(f.st_size for f in files) / 1e6, sum(f.st_blocks for f in files) * 512 / 1e6))


def bench_partitions(server, _):
    """Measures the additional memory used to write 1,000 partitions."""
    limit = int(server.run("SELECT setting::int / 1024 FROM pg_settings WHERE"
                           " name = 'lakefdw.write_memory'")[1][0][0])
    for rows, text in ((ROWS // 2, "random order"),
                       (ROWS // 2, "partition order")):
        fresh = Server()
        table = create(fresh, "a bigint, p int, s text, t text", "{}",
                       ", partition_by 'p'")
        number = "g % 1000" if text == "random order" else "g / %d" % (
            rows // 1000 + 1)
        base, peak = peak_memory(fresh, "INSERT INTO %s SELECT g, %s, md5(g::"
                                 "text), 'some text that is the same' FROM"
                                 " generate_series(1, %d) g" % (table, number,
                                                                rows))
        line("RssAnon, 1,000 partitions", "%.0f MiB beyond %.0f (goal %d), %d"
             " rows in %s, %d files" % (peak - base, base, limit + 64, rows,
                                        text, size_of(fresh, table)[1]))
        fresh.connection.close()


def test_fsync(server):
    """Prints the disk's fsync latency, as measured by pg_test_fsync."""
    program = server.run("SELECT setting FROM pg_config WHERE name = 'BINDIR'"
                         )[1][0][0] + "/pg_test_fsync"
    done = subprocess.run((program, "-s", "1", "-f", LAKE + "/fsync.test"),
                          capture_output=True, text=True, check=True)
    for text in done.stdout.splitlines():
        if "fdatasync" in text or "fsync " in text:
            line("pg_test_fsync", " ".join(text.split()))
            if "fsync " in text and "writethrough" not in text:
                break


def measure(server, duck):
    os.makedirs(DIRECTORY, exist_ok=True)
    os.chmod(DIRECTORY, 0o777)
    server.run("CREATE SERVER hosted FOREIGN DATA WRAPPER lakefdw OPTIONS"
               " (warehouse '%s')" % DIRECTORY)
    server.run("ALTER SYSTEM SET fsync = on")
    server.run("SELECT pg_reload_conf()")
    test_fsync(server)
    duck.run("CREATE TABLE li AS SELECT * FROM '%s'" % data_file("snappy"))
    for part in (bench_insert, bench_sorted, bench_small,
                 bench_change, bench_one_row_update, bench_growth, bench_partitions):
        part(server, duck)
    server.run("ALTER SYSTEM RESET fsync")
    server.run("SELECT pg_reload_conf()")
