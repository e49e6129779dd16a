"""Checks that other engines read the rows of a mirror's source after each refresh.

    mirrors.py WAREHOUSE [SPARK_JAR JDBC_JAR]

Without the jars, Spark is left out.  DUCKDB_ICEBERG_PYTHON is an interpreter that has
DuckDB with its Iceberg extension.
"""

import json
import os
import subprocess
import sys

import engines
from checks import check_equal, finish
from engines import run

# Prints the rows of the query on its input.
DUCKDB = """
import duckdb, duckdb_extension_avro, duckdb_extension_iceberg, json, pathlib, sys
db = duckdb.connect()
for package in duckdb_extension_avro, duckdb_extension_iceberg:
    db.load_extension(str(next(pathlib.Path(package.__path__[0]).rglob("*.duckdb_extension"))))
cursor = db.execute(sys.stdin.read())
print(json.dumps([dict(zip([c[0] for c in cursor.description], row)) for row in cursor.fetchall()], default=str))
"""

STEPS = [
    "INSERT INTO %s SELECT g, 'n' || g, date '2026-01-01' + g % 90 FROM generate_series(1, 3000) g",
    "UPDATE %s SET note = NULL WHERE id % 50 = 0; DELETE FROM %s WHERE id % 70 = 0",
    "UPDATE %s SET id = -id, day = day + 40 WHERE id % 25 = 0",
    "ALTER TABLE %s ADD extra int DEFAULT 5; ALTER TABLE %s RENAME note TO remark; ALTER TABLE %s ALTER id TYPE bigint",
    "SELECT lake.rewrite_data_files('%s_lake', options => '{\"rewrite-all\": true}'); DELETE FROM %s WHERE id < 0",
    "TRUNCATE %s; INSERT INTO %s VALUES (1, 'again', '2026-05-01', 6)",
]


def normalized(rows):
    return sorted(json.dumps(row, sort_keys=True, default=str) for row in rows)


def by_duckdb(table):
    query = f"FROM iceberg_scan('{table.metadata_location.removeprefix('file://')}')"
    return json.loads(subprocess.run([os.environ["DUCKDB_ICEBERG_PYTHON"], "-c", DUCKDB], input=query,
                                     stdout=subprocess.PIPE, text=True, check=True).stdout)


def main():
    warehouse, jars = sys.argv[1], sys.argv[2:]
    os.umask(0)
    engines.set_up(warehouse)
    catalog = engines.pyiceberg_catalog(warehouse)
    spark = engines.Spark(warehouse, ",".join(jars)) if jars else None
    run("CREATE SCHEMA mirrored")
    for name, key, version in ("v2", "PRIMARY KEY", 2), ("v3", "PRIMARY KEY", 3), ("keyless", "", 2):
        source = f"mirrored.{name}"
        options = json.dumps({"format_version": version, "partition_by": "month(day)"})
        run(f"CREATE TABLE {source} (id int {key}, note text, day date); SELECT lake.mirror('{source}', 'lake', '{options}')")
        for number, step in enumerate(STEPS):
            run(step.replace("%s", source) + "; CALL lake.refresh_mirrors()")
            expected = normalized(map(json.loads, run(f"SELECT to_json(t) FROM {source} t").splitlines()))
            table = catalog.load_table(f"{source}_lake")
            found = {"PyIceberg": table.scan().to_arrow().to_pylist(), "DuckDB": by_duckdb(table)}
            if spark:
                found["Spark"] = [row.asDict() for row in spark.session.table(f"lake.{source}_lake").collect()]
            for engine, rows in found.items():
                check_equal(f"{name} after step {number} by {engine}", normalized(rows), expected)
    finish()


main()
