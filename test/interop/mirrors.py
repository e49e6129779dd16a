"""Checks that other engines read the rows of a mirror's source after each refresh.

    mirrors.py WAREHOUSE [SPARK_JAR JDBC_JAR]

Without the jars, Spark is left out.  DUCKDB_ICEBERG_PYTHON is an interpreter that has
DuckDB with its Iceberg extension, and OLD_DUCKDB_PYTHON one with version 1.5 of both.
"""

import json
import os
import subprocess
import sys

import engines
from checks import check_equal, finish
from engines import run
from rest_clients import check_rest_clients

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


def by_duckdb(table, columns="*", condition="true"):
    query = f"SELECT {columns} FROM iceberg_scan('{table.metadata_location.removeprefix('file://')}') WHERE {condition}"
    return json.loads(subprocess.run([os.environ["DUCKDB_ICEBERG_PYTHON"], "-c", DUCKDB], input=query,
                                     stdout=subprocess.PIPE, text=True, check=True).stdout)


def check_infinities(catalog, spark, name, partition_by):
    """Compares days since 1970, because Python's dates cannot hold the values that stand for infinity."""
    source = f"mirrored.{name}"
    columns = "d", "ts", "tz"
    low, finite, high = -4371953, 20605, 24847447  # -10000-01-01, 2026-06-01 and 70000-01-01
    days = ", ".join(f"CAST(CAST({column} AS date) - date '1970-01-01' AS int) AS {column}" for column in columns)
    run(f"""CREATE TABLE {source} (d date PRIMARY KEY, ts timestamp, tz timestamptz);
        INSERT INTO {source} SELECT d, d, d FROM unnest('{{-infinity, 2026-06-01, infinity}}'::date[]) d;
        SELECT lake.mirror('{source}', 'lake', '{json.dumps({"partition_by": partition_by})}');
        CALL lake.refresh_mirrors()""")
    table = catalog.load_table(f"{source}_lake")
    for condition, expected in (("d IS NOT NULL", [low, finite, high]), ("d > '2999-12-31'", [high]),
                                ("ts < '1900-01-01T00:00:00'", [low]), ("tz > '2027-01-01T00:00:00+00:00'", [high])):
        arrow = table.scan(row_filter=condition).to_arrow()
        found = {"PyIceberg": [{column: arrow[column][i].cast("date32").value for column in columns}
                               for i in range(len(arrow))],
                 "DuckDB": by_duckdb(table, days, condition)}
        if spark:
            query = f"SELECT {days} FROM lake.{source}_lake WHERE {condition}"
            found["Spark"] = [row.asDict() for row in spark.session.sql(query).collect()]
        for engine, rows in found.items():
            check_equal(f"{name} where {condition} by {engine}", normalized(rows),
                        normalized(dict.fromkeys(columns, day) for day in expected))


def main():
    warehouse, jars = sys.argv[1], sys.argv[2:]
    os.umask(0)
    engines.set_up(warehouse)
    catalog = engines.pyiceberg_catalog(warehouse)
    spark = engines.Spark(warehouse, ",".join(jars)) if jars else None
    check_rest_clients(spark)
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
    check_infinities(catalog, spark, "infinite_months", "month(d), year(ts), month(tz)")
    check_infinities(catalog, spark, "infinite_days", "d, day(ts), hour(tz)")
    finish()


main()
