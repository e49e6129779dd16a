"""Tests Parquet tables, COPY TO and lake.add_files against
pyarrow, DuckDB and PyIceberg.

    plain_parquet.py WAREHOUSE
"""

import os
import sys

import duckdb
import pyarrow.parquet

import engines
from engines import run
from checks import finish
from rows import our_rows, same
from written import arrow_rows

WAREHOUSE = sys.argv[1]
SOURCE = """SELECT i AS id, (i % 100)::smallint AS small, (i / 4)::decimal(20,2) AS price,
    CASE WHEN i % 7 > 0 THEN repeat('é', 20) || i END AS "a note", i / 8 AS ratio,
    (timestamp '2024-01-01' + to_hours(i))::timestamp_ms AS seen, [i, NULL] AS list,
    {'x': i} AS point, date '2024-01-01' + (i // 3000)::int AS day,
    ['a b', 'x/y=%+', 'São', NULL][i % 4 + 1] AS city FROM range(9000) t(i)"""
COLUMNS = """id bigint NOT NULL, small int, price numeric(22,2), "a note" text, ratio float8,
    seen timestamp, list bigint[], point xy, day date, city text"""
FILTERS = ["id >= 0", "id = 2999", "id >= 8999", "price < 0.50", "city = 'x/y=%+'", "city IS NULL",
           "day > '2024-01-02'", "seen >= '2025-01-09T00:00:00'", "ratio > 1124.5"]


def compare(duck, name, table=None):
    for condition in FILTERS:
        expected = arrow_rows(duck.sql("FROM source WHERE " + condition).to_arrow_table())
        ours, err = our_rows(name, "WHERE " + condition)
        same(f"{name}: {condition}", ours, expected, err)
        if table:
            same(f"{name} by PyIceberg: {condition}",
                 arrow_rows(table.scan(row_filter=condition).to_arrow()), expected)


def main():
    os.umask(0)
    engines.set_up(WAREHOUSE)
    catalog = engines.pyiceberg_catalog(WAREHOUSE)
    root = WAREHOUSE + "/plain"
    os.mkdir(root)
    duck = duckdb.connect()
    duck.execute("CREATE TABLE source AS " + SOURCE)
    source = duck.table("source").to_arrow_table()
    pyarrow.parquet.write_to_dataset(source, root + "/arrow", ["day", "city"], row_group_size=100)
    for name, stored in ("duck", "false"), ("stored", "true"):
        duck.execute(f"""COPY source TO '{root}/{name}' (FORMAT parquet, PARTITION_BY (day, city),
                         WRITE_PARTITION_COLUMNS {stored})""")
    run("CREATE TYPE xy AS (x bigint);")
    for name in "arrow", "duck", "stored":
        run(f"""CREATE FOREIGN TABLE {name} () SERVER lake
                    OPTIONS (format 'parquet', location '{root}/{name}');
                CREATE FOREIGN TABLE {name}_added ({COLUMNS}) SERVER lake OPTIONS
                    (namespace 'added', table '{name}', create_if_missing 'true', partition_by 'day, city');
                SELECT lake.add_files('{name}_added', '{root}/{name}');""")
        compare(duck, name)
        compare(duck, name + "_added", catalog.load_table("added." + name))

    path = root + "/exported.parquet"
    run(f"LOAD 'lakefdw'; COPY arrow_added TO '{path}' (SERVER lake);")
    same("export by pyarrow", arrow_rows(pyarrow.parquet.read_table(path)), arrow_rows(source))
    same("export by DuckDB", arrow_rows(duck.read_parquet(path).to_arrow_table()), arrow_rows(source))
    finish()


main()
