"""Measures the elapsed time of loads and queries on all cores, against DuckDB on as many threads.

Other settings are the defaults, and the tables are not analyzed.  DuckDB reads and writes its own
Parquet files with zstd, because our large row groups would leave some of its threads idle.

Each load is repeated with eight workers, since the leader's share of the CPU time
then bounds the gain on a larger machine.  The machine must be idle.
"""

import os
import shutil
import time

import duckdb

from measure import LAKE, ROWS, Server, medians, show

DIRECTORY = LAKE + "/loads"
CORES = os.cpu_count()
TRIPS = ("id bigint, started timestamp, day date, rider int, fare numeric(9,2), distance float8,"
         " state text, receipt text")
TABLES = {"trips": TRIPS, "riders": "rider int, name text, city text"}
DATA = f"""
    COPY (SELECT i, timestamp '2025-01-01' + to_seconds(i * 5 + hash(i) % 600) AS started, started::date,
            hash(i, 1) % {ROWS // 10}, (hash(i, 2) % 9000 / 100)::numeric(9,2), hash(i, 3) % 4000 / 100,
            ['booked', 'finished', 'canceled'][1 + (hash(i, 4) % 3)::int], left(md5(i::text), 16)
          FROM range({ROWS}) r (i)) TO '{DIRECTORY}/trips.csv' (HEADER false);
    COPY (SELECT i, 'rider ' || i, 'city ' || hash(i) % 50 FROM range({ROWS // 10}) r (i))
        TO '{DIRECTORY}/riders.csv' (HEADER false)"""

# name: (query, partition_by, DuckDB's options)
LOADS = {
    "plain": ("SELECT * FROM trips", "", ""),
    "expressions": ("SELECT id, date_trunc('hour', started) AS hour, (fare * 1.19)::numeric(9,2) AS gross,"
                    " upper(state) || receipt AS code FROM trips WHERE state <> 'canceled'", "", ""),
    "join": ("SELECT * FROM trips JOIN riders USING (rider)", "", ""),
    "aggregate": ("SELECT rider, state, sum(fare) AS fare, max(started) AS latest FROM trips GROUP BY 1, 2", "", ""),
    "partitioned": ("SELECT * FROM trips", "state", ", PARTITION_BY state"),
}
QUERIES = {
    "join": "SELECT city, avg(distance) FROM trips JOIN riders USING (rider) GROUP BY 1",
    "groups": "SELECT rider, count(*) FROM trips GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10",
    "window": "SELECT max(n) FROM (SELECT row_number() OVER (PARTITION BY rider ORDER BY fare) AS n FROM trips) s",
    "CTE": "WITH r AS (SELECT rider, sum(fare) AS total FROM trips GROUP BY 1)"
           " SELECT count(*) FROM r WHERE total > (SELECT avg(total) FROM r)",
}


def elapsed(action, *arguments):
    before = time.perf_counter()
    action(*arguments)
    return (time.perf_counter() - before) * 1000


def workers_cpu(server):
    """Returns the CPU milliseconds of all ended processes of the server."""
    def fields(pid):
        with open(f"/proc/{pid}/stat", encoding="ascii") as file:
            return file.read().rsplit(")", 1)[1].split()

    return sum(map(int, fields(fields(server.pid)[1])[13:15])) * 1000 / os.sysconf("SC_CLK_TCK")


def compare_load(server, duck, name, sql, duck_sql):
    def ours(workers):
        server.run(f"DROP TABLE IF EXISTS loaded; SET max_parallel_workers_per_gather = {workers}")
        return elapsed(server.run, sql)

    def size():
        return server.run("SELECT sum(file_size_in_bytes) FROM lake.data_files('loaded')")[1][0][0]

    def theirs():
        shutil.rmtree(DIRECTORY + "/duck", ignore_errors=True)
        os.mkdir(DIRECTORY + "/duck")
        return elapsed(duck.execute, duck_sql)

    a, b = medians(lambda: ours(CORES - 1), theirs)
    show(f"load, {name} (wall)", a, "DuckDB", b, "<= 1.1x")
    parallel_size = size()
    ours(0)
    serial_size = size()
    leader, others = server.cpu(), workers_cpu(server)
    ours(8)
    # The postmaster has yet to reap the last worker.
    time.sleep(0.2)
    leader, others = server.cpu() - leader, workers_cpu(server) - others
    print(f"  size {parallel_size / serial_size:.3f}x of one process's; eight workers: size {size() / serial_size:.3f}x,"
          f" CPU {leader + others:.0f} ms, {leader / (leader + others):.0%} in the leader", flush=True)


def compare_readers(server: Server) -> None:
    """Compares the reader for URLs with the one for paths, which has none of its rules to apply."""
    def load(prefix: str) -> float:
        server.run(f"""SET max_parallel_workers_per_gather = 0; DROP TABLE IF EXISTS loaded;
            CREATE TABLE loaded ({TRIPS}) USING iceberg""")
        return server.run(f"COPY loaded FROM '{prefix}{DIRECTORY}/trips.csv' (FORMAT csv)")[0]

    a, b = medians(lambda: load("file://"), lambda: load(""))
    show("load, CSV file by URL", a, "by path", b, "<= 1.1x")


def measure():
    os.makedirs(DIRECTORY)
    os.chmod(DIRECTORY, 0o777)
    duck = duckdb.connect(config={"threads": CORES, "enable_external_file_cache": False})
    duck.execute("SET enable_progress_bar = false;" + DATA)
    Server().run("CREATE DATABASE loads")
    server = Server("loads")
    server.run(f"""SET work_mem = '4MB'; CREATE EXTENSION lakefdw;
        CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '{DIRECTORY}')""")
    for table, columns in TABLES.items():
        server.run(f"CREATE TABLE {table} ({columns}) USING iceberg; COPY {table} FROM '{DIRECTORY}/{table}.csv' (FORMAT csv)")
        duck.execute(f"""CREATE TABLE csv ({columns}); COPY csv FROM '{DIRECTORY}/{table}.csv' (HEADER false);
            COPY csv TO '{DIRECTORY}/{table}.parquet' (COMPRESSION zstd); DROP TABLE csv;
            CREATE VIEW {table} AS FROM '{DIRECTORY}/{table}.parquet'""")

    compare_readers(server)
    target = f"TO '{DIRECTORY}/duck/loaded' (FORMAT parquet, COMPRESSION zstd"
    types = dict(column.split() for column in TRIPS.split(", "))
    compare_load(server, duck, "CSV file",
                 f"CREATE TABLE loaded ({TRIPS}) USING iceberg; COPY loaded FROM '{DIRECTORY}/trips.csv' (FORMAT csv)",
                 f"COPY (FROM read_csv('{DIRECTORY}/trips.csv', header = false, columns = {types})) {target})")
    for name, (query, partitioning, options) in LOADS.items():
        layout = f"WITH (partition_by = '{partitioning}')" if partitioning else ""
        compare_load(server, duck, name, f"CREATE TABLE loaded USING iceberg {layout} AS {query}",
                     f"COPY ({query}) {target}{options})")
    server.run(f"SET max_parallel_workers_per_gather = {CORES - 1}")
    for name, query in QUERIES.items():
        a, b = medians(lambda: elapsed(server.run, query), lambda: elapsed(lambda: duck.execute(query).fetchall()))
        show(f"query, {name} (wall)", a, "DuckDB", b, "<= 0.9x")
