"""Measures COPY from MinIO into a lake table, against DuckDB converting the same object to Parquet.

Both use all cores, know the columns, and write local files with zstd.  IMPORT_MB sets the size of the
file whose load is checked for its memory.  The machine must be idle.
"""

import json
import os
import subprocess

import pyarrow.fs

import harness
from loads import CORES, elapsed
from measure import LAKE, ROWS, Server, equal, medians, peak_memory, show

DIRECTORY = LAKE + "/imports"
IMPORT_MB = int(os.environ.get("IMPORT_MB", "5120"))
GOALS = {"csv": "<= 1.3x", "csv.gz": "<= 1.3x", "json": "<= 2x"}
TOTALS = "SELECT count(*), sum(l_extendedprice), max(l_shipdate), sum(length(l_comment)) FROM "

# The extension httpfs can be loaded only by the version of DuckDB that it was built for.
DUCKDB = """
import duckdb, importlib.metadata, json, sys
db = duckdb.connect(config={"enable_external_file_cache": False})
db.load_extension(next(str(file.locate()) for file in importlib.metadata.files("duckdb-extension-httpfs")
                       if file.suffix == ".duckdb_extension"))
for line in sys.stdin:
    print(json.dumps(db.execute(json.loads(line)).fetchall(), default=str), flush=True)
"""


def connect_duckdb(endpoint, key, secret):
    """Returns a function that runs SQL and returns its rows."""
    process = subprocess.Popen([os.environ["DUCKDB_ICEBERG_PYTHON"], "-c", DUCKDB], text=True,
                               stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def run(sql):
        print(json.dumps(sql), file=process.stdin, flush=True)
        return json.loads(process.stdout.readline())

    run(f"""SET threads = {CORES}; SET enable_progress_bar = false; CREATE SECRET (TYPE s3, KEY_ID '{key}',
        SECRET '{secret}', ENDPOINT '{endpoint.removeprefix("http://")}', URL_STYLE 'path', USE_SSL false)""")
    return run


def measure_memory(s3, prefix, create):
    with s3.open_input_stream(prefix + "/li.csv") as file:
        lines = file.read(16 << 20).rpartition(b"\n")[0] + b"\n"
    with s3.open_output_stream(prefix + "/large.csv") as file:
        while file.tell() < IMPORT_MB << 20:
            file.write(lines)
    server = Server("imports")
    server.run(create)
    peak = peak_memory(server, f"COPY loaded FROM 's3://{prefix}/large.csv'")[1]
    print(f"RssAnon peak of the leader, COPY of {IMPORT_MB} MB: {peak:.0f} MiB  goal <= 256 + 128, less 16 shared")


def measure():
    os.makedirs(DIRECTORY)
    os.chmod(DIRECTORY, 0o777)
    endpoint, prefix = os.environ["S3_ENDPOINT"], os.environ["S3_BUCKET"] + "/imports"
    key, secret = harness.s3_credentials().values()
    s3 = pyarrow.fs.S3FileSystem(access_key=key, secret_key=secret, endpoint_override=endpoint,
                                 region=os.environ["S3_REGION"], background_writes=False)
    duck = connect_duckdb(endpoint, key, secret)
    with open(os.path.dirname(__file__) + "/lineitem.sql", encoding="utf-8") as file:
        duck(file.read().replace("$orders", str(ROWS // 4)))
    types = dict(column[:2] for column in duck("DESCRIBE li"))
    create = f"""SET max_parallel_workers_per_gather = {CORES - 1}; DROP TABLE IF EXISTS loaded;
        CREATE TABLE loaded ({", ".join(map(" ".join, types.items()))}) USING iceberg"""
    Server().run("CREATE DATABASE imports")
    server = Server("imports")
    server.run(harness.server_sql("lake", harness.server_options("hosted", "") |
                                  {"warehouse": DIRECTORY, "allowed_locations": "s3://" + prefix}))

    def ours():
        server.run(create)
        return elapsed(server.run, f"COPY loaded FROM '{url}'")

    for extension, goal in GOALS.items():
        url, kind = f"s3://{prefix}/li.{extension}", extension.split(".")[0]
        duck(f"COPY li TO '{url}' ({'HEADER false' if kind == 'csv' else 'FORMAT json'})")
        layout = "header = false" if kind == "csv" else "format = 'newline_delimited'"
        convert = (f"COPY (FROM read_{kind}('{url}', columns = {types}, auto_detect = false, {layout}))"
                   f" TO '{DIRECTORY}/duck.parquet' (COMPRESSION zstd)")
        a, b = medians(ours, lambda: elapsed(duck, convert))
        equal(server.run(TOTALS + "loaded")[1], duck(TOTALS + "li"))
        show(f"import, {extension} (wall)", a, "DuckDB", b, goal)
    measure_memory(s3, prefix, create)
