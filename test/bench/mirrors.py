"""Measures what mirrors cost writers, their refresh, and queries with lakefdw.use_mirrors.

Environment:
  MIRRORS   some of: writers many refresh tpch
  DURATION  the seconds of each run of pgbench (default 40)
  ROWS      the rows of the table that is refreshed
  SCALE     the TPC-H scale factor (default 1)
  QUERIES   names of the TPC-H queries to run, such as "q01 q17"
"""

import contextlib
import os
import pathlib
import re
import statistics
import subprocess
import sys

import analytics
import analytics_data
import keys
from measure import CACHE, LAKE, ROWS, RUNS, Server, equal, medians, peak_memory, show
from primary_keys import TABLES, create_server

SUITES = os.environ.get("MIRRORS", "").split() or ["writers", "many", "refresh", "tpch"]
REFRESH = "CALL lake.refresh_mirrors()"
CLIENTS, RATE = 4, 250
DURATION = int(os.environ.get("DURATION", "40"))
INTERVAL = 10       # the default of lakefdw.mirror_interval, in seconds
MANY_MIRRORS = 1500
LOOKUPS = {
    "one row": "SELECT o_totalprice FROM orders WHERE o_orderkey = 7",
    "join of 3 tables": "SELECT sum(l_quantity) FROM customer JOIN orders ON o_custkey = c_custkey"
                        " JOIN lineitem ON l_orderkey = o_orderkey WHERE o_orderkey = 7",
    "last 10 rows": "SELECT o_totalprice FROM orders ORDER BY o_orderkey DESC LIMIT 10",
    "max": "SELECT max(o_orderkey) FROM orders"}


def create_database(name):
    Server().run(f"CREATE DATABASE {name} TEMPLATE template0 LOCALE 'C.UTF-8'")
    server = Server(name)
    create_server(server, name)
    return server


def server_cpu(server):
    """Returns the CPU milliseconds of the postmaster and of all its children, including those that have exited."""
    def fields(pid):
        return pathlib.Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()

    postmaster = fields(server.pid)[1]
    # If a child exits during the count, its time could be counted twice or not at all.
    while True:
        before = fields(postmaster)[11:15]
        children = subprocess.run(["pgrep", "-P", postmaster], check=True, capture_output=True, text=True).stdout
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            ticks = sum(int(value) for child in children.split() for value in fields(child)[11:13])
            if fields(postmaster)[11:15] == before:
                return (ticks + sum(map(int, before))) * 1000 / os.sysconf("SC_CLK_TCK")


def run_pgbench(server, seconds):
    """Returns the whole server's CPU microseconds and WAL bytes for each transaction."""
    def counters():
        return server_cpu(server) * 1000, int(server.run("SELECT pg_current_wal_insert_lsn() - '0/0'")[1][0][0])

    before = counters()
    command = ["pgbench", "-n", f"-c{CLIENTS}", f"-R{RATE}", f"-T{seconds}", server.connection.info.dbname]
    output = subprocess.run(command, check=True, capture_output=True, text=True).stdout
    transactions = int(re.search(r"actually processed: (\d+)", output)[1])
    return [(end - start) / transactions for start, end in zip(before, counters(), strict=True)]


def configure(server, setting, value):
    server.run(f"ALTER SYSTEM SET {setting} = {value}")
    server.run("SELECT pg_reload_conf()")


def measure_writers():
    """Runs pgbench at a fixed rate, in turn with mirrors and their worker, and without either.

    Full-page images are off, because they would hide the WAL that mirrors add.  A warm-up of one
    interval comes before each run, so that all its refreshes have the usual amount of work.
    """
    def run(server, interval):
        configure(server, "lakefdw.mirror_interval", f"'{interval}s'")
        run_pgbench(server, INTERVAL)
        return run_pgbench(server, DURATION)

    mirrored, plain = create_database("mirrored"), create_database("not_mirrored")
    for name in "mirrored", "not_mirrored":
        subprocess.run(["pgbench", "-iq", "-s5", name], check=True, capture_output=True)
    for table in TABLES:
        mirrored.run(f"SELECT lake.mirror('{table}')")
    mirrored.run(REFRESH)
    configure(plain, "full_page_writes", "off")
    try:
        rounds = [run(mirrored, INTERVAL) + run(plain, 0) for _ in range(min(RUNS, 3))]
    finally:
        configure(plain, "lakefdw.mirror_interval", "DEFAULT")
        configure(plain, "full_page_writes", "DEFAULT")
    cpu, wal, plain_cpu, plain_wal = map(statistics.mean, zip(*rounds, strict=True))
    for name, unit, ours, theirs, goal in ("CPU time", "us", cpu, plain_cpu, 1.2), ("WAL", "B ", wal, plain_wal, 1.6):
        print(f"{'TPC-B, ' + name + ' per transaction':34} {ours:9.0f} {unit}  heap    {theirs:9.0f} {unit}"
              f"  {ours / theirs:6.2f}x  goal <= {goal}x", flush=True)
    mirrored.run(REFRESH)
    for table in TABLES:
        equal([[0]], mirrored.run(f"SELECT count(*) FROM (TABLE {table} EXCEPT ALL TABLE {table}_lake) d")[1])


def measure_many():
    """Refreshes one new row in each of 40 mirrors, and then in each of MANY_MIRRORS."""
    def refresh(count):
        for number in range(count):
            server.run(f"INSERT INTO t{number} SELECT count(*) FROM t{number}")
        session = Server("many_mirrors")
        start = session.cpu()
        peaks.append(peak_memory(session, REFRESH)[1])
        took = session.cpu() - start
        session.connection.close()
        return took / count

    server, peaks, times = create_database("many_mirrors"), [], []
    for first, count in (0, 40), (40, MANY_MIRRORS):
        for number in range(first, count):
            server.run(f"CREATE TABLE t{number} (id int PRIMARY KEY); SELECT lake.mirror('t{number}')")
        times += medians(lambda count=count: refresh(count))
    show(f"refresh, each of {MANY_MIRRORS:,} mirrors", times[1], "of 40", times[0], "<= 1.5x")
    print("%-34s %9.0f MB  goal <= 300 MB" % ("  memory", max(peaks)), flush=True)


def show_memory(name):
    server = Server("refreshed")
    limit = server.run("SELECT pg_size_bytes(current_setting('lakefdw.write_memory')) / 1024 ^ 2")[1][0][0]
    before, peak = peak_memory(server, REFRESH)
    print("%-34s %9.0f MB  goal <= %.0f MB" % (name, peak - before, limit + 128), flush=True)


def measure_refresh():
    """The reference is that of keys.py: DELETE ... = ANY and INSERT, with bigint keys."""
    def change(condition):
        server.run(f"UPDATE source SET customer = customer + 1 WHERE {condition}")

    def refresh(key):
        change(f"{key} = ANY (ARRAY(SELECT {key} FROM batch))")
        took = server.run(REFRESH)[0]
        server.run("VACUUM lake_private.source_queue")
        return took

    def replace():
        return server.run("DELETE FROM keyed WHERE id = ANY (ARRAY(SELECT id FROM batch))" + keys.INSERT)[0]

    server = create_database("refreshed")
    server.run(f"CREATE TABLE source AS SELECT {keys.ROW} FROM (SELECT generate_series(1, {ROWS}) g) s;"
               " CREATE TABLE batch AS SELECT * FROM source ORDER BY hashint8(-id) LIMIT 10000;"
               " CREATE TABLE keyed USING iceberg AS TABLE source")
    for kind, goal in ("bigint", "1.25x"), ("uuid", "4x"):
        key = keys.KEYS[kind]
        server.run(f"ALTER TABLE source ADD PRIMARY KEY ({key}); ANALYZE source; SELECT lake.mirror('source')")
        show_memory(f"first copy, {kind} keys")
        ours, theirs = medians(lambda: refresh(key), replace)
        show(f"refresh of 10,000 {kind} keys", ours, "= ANY", theirs, f"<= {goal} of 0.5.0's")
        if kind == "uuid":
            # A larger refresh would copy the table again.
            change("id % 5 = 0")
            show_memory("refresh of 20% of the rows")
        equal(*(server.run(f"SELECT count(*), sum(customer) FROM {table}")[1] for table in ("source", "source_lake")))
        server.run("SELECT lake.drop_mirror('source'); DROP TABLE source_lake;"
                   " ALTER TABLE source DROP CONSTRAINT source_pkey")


def create_tpch():
    """Creates mirrored heap tables with the indexes of analytics.py, and changes 0.5% of their rows."""
    files, warehouse = analytics_data.generate(CACHE, analytics.SCALE), pathlib.Path(LAKE, "mirrors")
    analytics_data.create_lake(files, warehouse)
    server = create_database("tpch_mirrors")
    server.run(f"CREATE SERVER files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse '{warehouse}');"
               " CREATE SCHEMA files; IMPORT FOREIGN SCHEMA bench FROM SERVER files INTO files")
    tables = {table: key for table, key in analytics_data.KEYS.items() if table != "events"}
    for table, key in tables.items():
        server.run(f"CREATE TABLE {table} AS TABLE files.{table}; ALTER TABLE {table} ADD PRIMARY KEY ({key});"
                   f" SELECT lake.mirror('{table}', 'tpch_mirrors')")
    server.run("CREATE INDEX ON lineitem (l_partkey)")
    server.run(REFRESH)
    for table, key in tables.items():
        comment = key.split("_")[0] + "_comment"
        server.run(f"UPDATE {table} SET {comment} = reverse({comment}) WHERE hash_record(ROW({key})) % 200 = 0")
        server.run(f"VACUUM ANALYZE {table}")


def measure_tpch():
    def run(setting, sql):
        server.run(f"SET lakefdw.use_mirrors = {setting}")
        took, answers[setting] = server.run(sql)
        return took

    def compare(name, sql, goal):
        on, off = medians(lambda: run("on", sql), lambda: run("off", sql))
        equal(sorted(answers["on"]), sorted(answers["off"]))
        show(name, on, "off", off, goal)
        return on / off

    create_tpch()
    server, answers = Server("tpch_mirrors"), {}
    ratios = [compare(f"use_mirrors, {query.name}", query.sql, "<= 1.2x") for query in analytics.queries("tpch")]
    print(f"use_mirrors: {1 / statistics.geometric_mean(ratios):.2f} times as fast (geometric mean)  goal >= 3")
    for name, sql in LOOKUPS.items():
        compare(f"1,000 lookups, {name}", ";".join([sql] * 1000), "<= 1.05x")


def measure():
    suites = {"writers": measure_writers, "many": measure_many, "refresh": measure_refresh, "tpch": measure_tpch}
    if unknown := set(SUITES) - set(suites):
        sys.exit(f"unknown suites: {' '.join(unknown)}")
    for suite in SUITES:
        suites[suite]()
