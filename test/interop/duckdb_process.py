"""Runs DuckDB with its Iceberg extension in another Python, which has the matching versions."""

import contextlib
import json
import subprocess

# Prints the rows or the error of each line of its input.
DUCKDB = """
import duckdb, importlib, json, pathlib, sys
db = duckdb.connect()
for name in "avro", "httpfs", "iceberg":
    package = importlib.import_module("duckdb_extension_" + name)
    db.load_extension(str(next(pathlib.Path(package.__path__[0]).rglob("*.duckdb_extension"))))
for line in sys.stdin:
    try:
        print(json.dumps(db.execute(line).fetchall()), flush=True)
    except duckdb.Error as error:
        print(json.dumps(str(error)), flush=True)
"""


@contextlib.contextmanager
def start(python):
    """Yields a function that runs a statement, and returns its rows or raises RuntimeError."""
    with subprocess.Popen([python, "-c", DUCKDB], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        def duckdb(sql):
            print(sql.replace("\n", " "), file=process.stdin, flush=True)
            result = json.loads(process.stdout.readline())
            if isinstance(result, str):
                raise RuntimeError(f"{sql}: {result}")
            return list(map(tuple, result))

        # A slow statement would draw it among the results.
        duckdb("SET enable_progress_bar = false")
        yield duckdb
