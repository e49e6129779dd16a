"""Checks lookups by key: other engines use our Bloom filters, and we distrust their UUID bounds."""

import os
import uuid

import pyarrow
import pyarrow.parquet

from checks import check
from engines import run
from written import create_table

ROWS = 3000
RANDOM = "(n::bigint * 2654435761 % 100003)"
# type -> the value of row n, and its literal for Spark and DuckDB
KEYS = {
    "integer": (RANDOM, "{}"),
    "bigint": (f"{RANDOM} * 100000 - 5000000000", "{}"),
    "text": ("md5(n::text)", "'{}'"),
    "numeric(9,2)": (f"{RANDOM} / 100.0 - 500", "CAST({} AS decimal(9,2))"),
    "numeric(18,2)": (f"{RANDOM} / 100.0 - 500", "CAST({} AS decimal(18,2))"),
    "numeric(30,2)": (f"{RANDOM} / 100.0 - 500", "CAST({} AS decimal(30,2))"),
    "date": (f"date '1950-01-01' + {RANDOM}::int", "DATE '{}'"),
    "timestamptz": (f"timestamptz '2020-01-01' + {RANDOM} * interval '1.5 s'", "CAST('{}' AS {zoned})"),
    "uuid": ("md5(n::text)::uuid", "'{}'"),
}


def data_files(table):
    return [task.file.file_path.removeprefix("file://") for task in table.pyiceberg().scan().plan_files()]


def outcome(query):
    try:
        return [row[0] for row in query()]
    except Exception as error:
        return str(error)[:300]


def lookups(table, literal, number):
    """Returns what each engine finds under the key of a row."""
    text = run(f"SELECT k FROM {table.heap} WHERE n = {number}").strip()
    return {
        "Spark": outcome(lambda: table.lake.spark.session.sql(
            f"SELECT n FROM {table.spark_name} WHERE k = {literal.format(text, zoned='timestamp')}").collect()),
        "DuckDB": outcome(lambda: table.lake.duckdb.sql(
            f"SELECT n FROM read_parquet({data_files(table)})"
            f" WHERE k = {literal.format(text, zoned='timestamptz')}").fetchall()),
        "PyIceberg": outcome(lambda: zip(table.pyiceberg().scan(
            "k = '%s'" % text.replace(" ", "T").replace("+00", "+00:00")).to_arrow()["n"].to_pylist())),
    }


def compare_filters(lake):
    for index, (kind, (value, literal)) in enumerate(KEYS.items()):
        keyed = create_table(lake, "keys", f"keyed{index}", f"k {kind} NOT NULL, n int", "primary_key 'k'")
        keyed.both(f"INSERT INTO %s SELECT {value}, n FROM generate_series(1, {ROWS}) n")
        offsets = lake.duckdb.sql(f"SELECT bloom_filter_offset FROM parquet_metadata({data_files(keyed)})"
                                  " WHERE path_in_schema = 'k'").fetchall()
        check(f"a key of type {kind} has a filter", offsets and all(row[0] for row in offsets), offsets)
        for number in (1, 2, ROWS):
            for engine, found in lookups(keyed, literal, number).items():
                check(f"{engine} finds row {number} by a key of type {kind}", found == [number], found)


def nth(number):
    return uuid.UUID(int=number << 116)


def compare_bounds(lake):
    """3000 is negative to Java, which loses it when it merges the bounds of row groups."""
    def check_answers(table, name):
        found = run(f"SELECT n FROM {table.local} WHERE u = '{nth(3000)}';"
                    f" SELECT n FROM {table.local} ORDER BY u DESC LIMIT 1;"
                    f" SELECT count(*) FROM {table.local} WHERE u > '{nth(300)}'").split()
        check(f"{table.ident}: UUIDs are found {name}", found == ["3000", "3000", "2"], found)

    def skipped_files(table):
        plan = run(f"EXPLAIN ANALYZE SELECT * FROM {table.local} WHERE u = '{nth(4000)}'")
        return int(plan.split("Files Skipped By Bounds: ")[1].split()[0])

    def upper_bounds(table):
        return sorted(uuid.UUID(bytes=task.file.upper_bounds[1]).int >> 116
                      for task in table.pyiceberg().scan().plan_files())

    ours, imported = (create_table(lake, "keys", name, "u uuid, n int", "format_version '2'")
                      for name in ("ours", "imported"))
    for numbers in ([100, 200, 300], [1000], [3000]):
        ours.both("INSERT INTO %s VALUES " + ", ".join(f"('{nth(n)}', {n})" for n in numbers))
    lake.spark.run("CALL system.rewrite_manifests('keys.ours')")
    check_answers(ours, "after Spark has rewritten the manifests")
    check("our bounds survive that", skipped_files(ours) == 3, skipped_files(ours))

    # Version 0.9.0 could write such files.
    directory = lake.warehouse + "/former_files"
    schema = pyarrow.schema([pyarrow.field("u", pyarrow.uuid(), metadata={"PARQUET:field_id": "1"}),
                             pyarrow.field("n", pyarrow.int32(), metadata={"PARQUET:field_id": "2"})])
    os.mkdir(directory)
    for index, numbers in enumerate(([100, 3000, 200, 300], [1000])):
        rows = pyarrow.table([[nth(n).bytes for n in numbers], numbers], schema=schema)
        pyarrow.parquet.write_table(rows, f"{directory}/lakefdw-{index}.parquet", row_group_size=2)
    lake.spark.run(f"CALL system.add_files('keys.imported', '`parquet`.`file://{directory}`')")
    check_answers(imported, "after Spark has imported files with our names")
    check("the bounds of an import are not used", skipped_files(imported) == 0, skipped_files(imported))

    lake.spark.run("ALTER TABLE keys.imported SET TBLPROPERTIES ('write.parquet.row-group-size-bytes' = 1,"
                   " 'write.parquet.row-group-check-min-record-count' = 2,"
                   " 'write.parquet.row-group-check-max-record-count' = 2)")
    lake.spark.run("CALL system.rewrite_data_files(table => 'keys.imported', strategy => 'sort',"
                   " sort_order => 'n', options => map('rewrite-all', 'true'))")
    check("Spark's compaction records a wrong bound", upper_bounds(imported) == [1000], upper_bounds(imported))
    check_answers(imported, "after Spark's compaction")


def compare_keys(lake, _seed):
    lake.namespace("keys")
    compare_filters(lake)
    compare_bounds(lake)
