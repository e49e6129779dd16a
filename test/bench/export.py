"""Measures COPY TO on S3: its elapsed time against DuckDB on all cores, and its memory.

Both read lineitem from their own local Parquet files, and write one file with zstd.  EXPORT_MB
sets the size of the exports whose memory is measured.  The machine must be idle.
"""

import contextlib
import os
import re
import subprocess
from pathlib import Path

import duckdb

import harness
import s3_client
from loads import CORES, elapsed
from measure import LAKE, ROWS, Server, medians, peak_memory, show

DIRECTORY = LAKE + "/export"
EXPORT_MB = int(os.environ.get("EXPORT_MB", "5120"))

# This runs in the version of DuckDB for which httpfs is packaged.  It prints milliseconds.
DUCKDB = """
import duckdb, importlib.resources, os, sys, time
duck = duckdb.connect(config={"threads": os.cpu_count()})
httpfs = next(importlib.resources.files("duckdb_extension_httpfs").rglob("*.duckdb_extension"))
duck.execute(f"SET enable_progress_bar = false; LOAD '{httpfs}'")
duck.execute("CREATE SECRET (TYPE s3, KEY_ID '{S3_ACCESS_KEY_ID}', SECRET '{S3_SECRET_ACCESS_KEY}', REGION '{S3_REGION}',"
             " ENDPOINT '{S3_ENDPOINT}', URL_STYLE 'path', USE_SSL false)".format(**os.environ).replace("http://", ""))
start = time.perf_counter()
duck.execute(sys.argv[1]).fetchall()
print((time.perf_counter() - start) * 1000)
"""


class ParallelServer(Server):
    """A connection whose memory includes that of its workers."""

    def __init__(self):
        super().__init__("export")
        self.run(f"SET work_mem = '4MB'; SET max_parallel_workers_per_gather = {CORES}")
        self.observer = Server("export")

    def rss_anon(self):
        total = 0
        for pid, in self.observer.run(f"SELECT pid FROM pg_stat_activity WHERE {self.pid} IN (pid, leader_pid)")[1]:
            with contextlib.suppress(OSError):
                total += sum(map(int, re.findall(r"RssAnon:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())))
        return total


def run_duckdb(sql):
    return float(subprocess.check_output((os.environ["DUCKDB_ICEBERG_PYTHON"], "-c", DUCKDB, sql)))


def remove(url):
    s3_client.request("DELETE", url.split("/", 3)[3])


def measure():
    os.makedirs(DIRECTORY)
    os.chmod(DIRECTORY, 0o777)
    options, credentials = harness.server_options("hosted", "export"), harness.s3_credentials()
    duck = duckdb.connect()
    duck.execute("SET enable_progress_bar = false")
    duck.execute(Path(__file__).with_name("lineitem.sql").read_text().replace("$orders", str(ROWS // 4)))
    duck.execute(f"COPY li TO '{DIRECTORY}/li.parquet' (COMPRESSION zstd)")
    duck.close()
    Server().run("CREATE DATABASE export")
    server = ParallelServer()
    server.run(f"""CREATE EXTENSION lakefdw;
        CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '{DIRECTORY}');
        CREATE FOREIGN TABLE li () SERVER lake OPTIONS (format 'parquet', location '{DIRECTORY}/li.parquet');
        CREATE TABLE lineitem USING iceberg AS TABLE li;
        CREATE SERVER s3 FOREIGN DATA WRAPPER lakefdw OPTIONS ({harness.option_list(options)});
        CREATE USER MAPPING FOR PUBLIC SERVER s3 OPTIONS ({harness.option_list(credentials)})""")
    url = options["warehouse"] + "/out.parquet"

    def export(run, source):
        remove(url)
        return run(f"COPY {source} TO '{url}' (COMPRESSION zstd)")

    theirs, ours = medians(lambda: export(run_duckdb, f"(FROM '{DIRECTORY}/li.parquet')"),
                           lambda: export(lambda sql: elapsed(server.run, sql), "lineitem"))
    run_duckdb(f"""SELECT error('different rows: ' || h) FROM (SELECT sum(hash(t)) h FROM '{url}' t
        EXCEPT SELECT sum(hash(t)) FROM '{DIRECTORY}/li.parquet' t)""")
    show("export Parquet to S3 (wall)", ours, "DuckDB", theirs, "<= 1.1x")

    query = f"SELECT repeat(md5(l_orderkey || l_comment), {EXPORT_MB * 2 ** 20 // ROWS // 32}) FROM lineitem"
    for name in "parquet", "csv":
        remove(url)
        base, peak = peak_memory(ParallelServer(), f"COPY ({query}) TO '{url}' (FORMAT '{name}', COMPRESSION none)")
        print("%-34s %9d MiB  goal <= 256 + 128" % (f"memory, {EXPORT_MB} MB of {name}", peak - base), flush=True)
    remove(url)
