"""Measures the CPU time of statements that build and change tables, against DuckLake on one thread.

Both write Parquet with zstd and use merge-on-read.  The times include the commit.
"""

import json
import os
import statistics
import subprocess

import duckdb

import loads
from measure import LAKE, Server, equal, medians, show

DIRECTORY = LAKE + "/transforms"

# DuckLake's extension can be loaded only by the version of DuckDB that it was built for.
DUCKLAKE = """
import duckdb, importlib.metadata, json, sys, time
library = next(file for file in importlib.metadata.files("duckdb-extension-ducklake")
               if file.suffix == ".duckdb_extension")
db = duckdb.connect(config={"threads": 1, "enable_external_file_cache": False})
db.execute(f"LOAD '{library.locate()}'; SET enable_progress_bar = false")
for line in sys.stdin:
    before = time.process_time()
    rows = db.execute(json.loads(line)).fetchall()
    print(json.dumps([(time.process_time() - before) * 1000, rows], default=str), flush=True)
"""

EMPTY = f"CREATE TABLE t ({loads.TRIPS}) USING iceberg"
FULL = "CREATE TABLE t USING iceberg AS SELECT * FROM trips"
CREATE = "CREATE TABLE t USING iceberg AS "

# name: (preparation, statement)
STATEMENTS = {
    "COPY": (EMPTY, f"COPY t FROM '{DIRECTORY}/trips.csv' (FORMAT csv, HEADER false)"),
    "join": ("", CREATE + "SELECT * FROM trips JOIN riders USING (rider)"),
    "aggregate": ("", CREATE + "SELECT rider, state, sum(fare) AS fare FROM trips GROUP BY 1, 2"),
    "latest rows": ("", CREATE + "SELECT * FROM (SELECT *, row_number() OVER"
                    " (PARTITION BY rider ORDER BY started DESC, id) AS n FROM trips) s WHERE n = 1"),
    "UPDATE FROM": (FULL, "UPDATE t SET fare = 0 FROM riders r WHERE r.rider = t.rider AND city < 'city 2'"),
    "DELETE USING": (FULL, "DELETE FROM t USING riders r WHERE r.rider = t.rider AND city < 'city 2'"),
    "DELETE orphans": (FULL, "DELETE FROM t WHERE NOT EXISTS"
                       " (SELECT 1 FROM riders r WHERE r.rider = t.rider AND city > 'city 1')"),
    "MERGE": (FULL + " WHERE id % 9 > 0",
              "MERGE INTO t USING corrections c ON c.id = t.id WHEN MATCHED THEN UPDATE SET fare = c.fare"
              " WHEN NOT MATCHED THEN INSERT (id, rider, fare) VALUES (c.id, c.rider, c.fare)"),
}


class DuckLake:
    def __init__(self, process):
        self.process = process
        self.run(f"ATTACH 'ducklake:{DIRECTORY}/catalog.db' AS ducklake; USE ducklake;"
                 " CALL ducklake.set_option('parquet_compression', 'zstd')")

    def run(self, sql):
        print(json.dumps(sql.replace(" USING iceberg", "")), file=self.process.stdin, flush=True)
        return json.loads(self.process.stdout.readline())


def compare(server, duck, name, preparation, statement):
    def run(engine, sql):
        engine.run(f"DROP TABLE IF EXISTS t; {preparation}")
        return engine.run(sql)[0]

    our_sql = f"SELECT lake.merge($${statement}$$)" if statement.startswith("MERGE") else statement
    ours, theirs = medians(lambda: run(server, our_sql), lambda: run(duck, statement))
    equal(*(engine.run("SELECT count(*), sum(rider * (fare * 100)::bigint) FROM t")[1] for engine in (server, duck)))
    show(f"transform, {name}", ours, "DuckLake", theirs, "<= 1.5x")
    return ours / theirs


def measure():
    os.makedirs(DIRECTORY)
    os.chmod(DIRECTORY, 0o777)
    duckdb.execute("SET enable_progress_bar = false;" + loads.DATA.replace(loads.DIRECTORY, DIRECTORY))
    Server().run("CREATE DATABASE transforms")
    server = Server("transforms")
    server.run(f"CREATE EXTENSION lakefdw; CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '{DIRECTORY}')")
    with subprocess.Popen((os.environ["DUCKDB_ICEBERG_PYTHON"], "-c", DUCKLAKE), text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        duck = DuckLake(process)
        for engine in server, duck:
            for table, columns in loads.TABLES.items():
                engine.run(f"CREATE TABLE {table} ({columns}) USING iceberg;"
                           f" COPY {table} FROM '{DIRECTORY}/{table}.csv' (FORMAT csv, HEADER false)")
            engine.run("CREATE TEMP TABLE corrections AS SELECT id, rider, fare + 1 AS fare FROM trips WHERE rider % 4 = 0")
        ratios = [compare(server, duck, name, *statement) for name, statement in STATEMENTS.items()]
    print(f"transforms: geometric mean {statistics.geometric_mean(ratios):.2f}x  goal <= 0.9x", flush=True)
