"""Compares timestamps that pyarrow has stored as nanoseconds with a heap table of their microseconds.

    nanoseconds.py WAREHOUSE

The conditions are those of test/differential/comparisons.py.  INTEROP_SEED sets the random seed.
"""

import datetime
import json
import os
import pathlib
import random
import sys
import uuid

import psycopg2
import pyarrow as pa
import pyarrow.parquet

import comparisons
import engines
from checks import check, check_equal, finish

WAREHOUSE = pathlib.Path(sys.argv[1])
EPOCH = datetime.datetime(1970, 1, 1)
FILE_COUNT = 12
FILE_ROWS = 12
CONDITION_COUNT = 80
SCHEMA = pa.schema([("id", pa.int32()), ("c0", pa.timestamp("ns", "UTC")), ("c1", pa.timestamp("ns"))])
STATEMENTS = ["SELECT count(*), sum(id), min(c0), max(c1) FROM {table} WHERE {condition}",
              "SELECT id FROM {table} WHERE {condition} ORDER BY {column} DESC NULLS LAST, id LIMIT 5",
              "SELECT id FROM {table} WHERE {condition} ORDER BY {column}, id DESC LIMIT 5"]
UNCONDITIONAL = ["SELECT min(c0), max(c0), min(c1), max(c1) FROM {table}",
                 "SELECT count(*), sum(x.id) FROM {table} x JOIN heap y USING (c0) WHERE y.id % 9 = 0",
                 "SELECT count(*) FROM (SELECT FROM {table} GROUP BY c1) groups"]
DELETE = "DELETE FROM {table} WHERE {condition}; SELECT count(*), sum(id) FROM {table}"


class Conditions(comparisons.Comparisons):
    def __init__(self, seed, clock_change, precision):
        self.random = random.Random(seed)
        self.choose_columns(clock_change, is_iceberg=False)
        self.columns = {name: comparisons.Type(f"{kind}({precision})", kind, [])
                        for name, kind in (("c0", "timestamptz"), ("c1", "timestamp"))}
        # The nanoseconds that the declared types can tell apart
        self.unit = 10 ** (9 - precision)

    def pick(self, *choices):
        return self.random.choice(choices)

    def chance(self, probability):
        return self.random.random() < probability

    def nanoseconds(self, kind):
        """Only timestamp(6) can read a value that it has to truncate."""
        time = datetime.datetime.fromisoformat(self.time(kind).removesuffix("+00"))
        count = (time - EPOCH) // datetime.timedelta(microseconds=1) * 1000
        return count + self.pick(-1, 0, 0, 1, 999) if self.unit == 1000 else count - count % self.unit


def write_files(cursor, directory, generator):
    """Writes sorted files, whose bounds are narrow, and inserts their rows into "heap"."""
    count = FILE_COUNT * FILE_ROWS
    columns = [sorted(generator.nanoseconds(kind) for _ in range(count)) for kind in ("timestamptz", "timestamp")]
    rows = pa.Table.from_arrays([list(range(count)), *columns], schema=SCHEMA)
    directory.mkdir(parents=True)
    for number in range(FILE_COUNT):
        pyarrow.parquet.write_table(rows.slice(number * FILE_ROWS, FILE_ROWS), directory / f"{number}.parquet",
                                    row_group_size=4, write_page_index=True)
    for number, values in enumerate(zip(*columns)):
        instant, local = (EPOCH + datetime.timedelta(microseconds=value // 1000) for value in values)
        cursor.execute("INSERT INTO heap VALUES (%s, %s, %s)", (number, f"{instant}+00", local))


def write_metadata(directory):
    """Returns the path of an empty table with nanoseconds.  PyIceberg cannot write format version 3."""
    fields = [{"id": number, "name": name, "required": False, "type": kind} for number, (name, kind) in
              enumerate(zip(SCHEMA.names, ("int", "timestamptz_ns", "timestamp_ns")), 1)]
    path = directory / "metadata" / "00000.metadata.json"
    path.parent.mkdir(parents=True)
    path.write_text(json.dumps({
        "format-version": 3, "table-uuid": str(uuid.uuid4()), "location": f"file://{directory}",
        "last-sequence-number": 0, "last-updated-ms": 0, "last-column-id": 3, "next-row-id": 0,
        "schemas": [{"type": "struct", "schema-id": 0, "fields": fields}], "current-schema-id": 0,
        "partition-specs": [{"spec-id": 0, "fields": []}], "default-spec-id": 0, "last-partition-id": 999,
        "sort-orders": [{"order-id": 0, "fields": []}], "default-sort-order-id": 0}))
    return path


def create_tables(cursor, name, generator):
    """Creates the Parquet table "plain" and the Iceberg table "nanos" on the same files, in a new schema."""
    columns = ", ".join(f"{column} {kind.sql}" for column, kind in generator.columns.items())
    files = WAREHOUSE / name / "files"
    cursor.execute(f"""CREATE SCHEMA {name}; SET search_path = {name}, public; SET TimeZone = '{generator.zone}';
                       CREATE TABLE heap (id int, {columns})""")
    write_files(cursor, files, generator)
    cursor.execute(f"""
        CREATE FOREIGN TABLE plain (id int, {columns}) SERVER lake OPTIONS (format 'parquet', location '{files}');
        SELECT lake.create_namespace('lake', '{name}');
        SELECT lake.register_table('lake', '{name}.nanos', '{write_metadata(WAREHOUSE / name / "nanos")}');
        CREATE FOREIGN TABLE nanos (id int, {columns}) SERVER lake OPTIONS (namespace '{name}');
        SELECT lake.add_files('nanos', '{files}');
        COMMIT""")


def answer(cursor, sql):
    """Returns the rows or the error, and undoes any change."""
    try:
        cursor.execute(sql)
        return cursor.fetchall()
    except psycopg2.Error as error:
        return str(error)
    finally:
        cursor.connection.rollback()


def compare(cursor, tables, statement, **arguments):
    expected = answer(cursor, statement.format(table="heap", **arguments))
    check(f"heap: {statement} with {arguments}", isinstance(expected, list), expected)
    for table in tables:
        sql = statement.format(table=table, **arguments)
        check_equal(sql, answer(cursor, sql), expected)


def check_skipping(cursor, table):
    cursor.execute("SELECT max(c0) - interval '1 hour' FROM heap")
    plan = answer(cursor, f"EXPLAIN ANALYZE SELECT FROM {table} WHERE c0 + interval '1 hour' > '{cursor.fetchone()[0]}'")
    check(f"{table} skips data", any("Skipped" in line and not line.endswith(": 0") for line, in plan), plan)


def main():
    os.umask(0)
    engines.set_up(str(WAREHOUSE))
    cursor = engines.connect().cursor()
    cursor.execute("""CREATE FUNCTION repeat_array(elements anyarray, copies integer) RETURNS anyarray
        LANGUAGE sql IMMUTABLE AS 'SELECT array_agg(e) FROM unnest(elements) e, generate_series(1, copies)'""")
    for number, clock_change in enumerate(comparisons.CLOCK_CHANGES):
        precision = (6, 3, 6)[number % 3]
        generator = Conditions(f"{os.environ.get('INTEROP_SEED', 1)}-{number}", clock_change, precision)
        cursor.execute(f"SET lakefdw.truncate_nanoseconds = {precision == 6}")
        create_tables(cursor, f"nanoseconds_{number}", generator)
        tables = ["plain", "nanos"]
        for table in tables:
            check_skipping(cursor, table)
        for statement in UNCONDITIONAL:
            compare(cursor, tables, statement)
        for _ in range(CONDITION_COUNT):
            condition = generator.condition()
            compare(cursor, tables, generator.pick(*STATEMENTS), condition=condition, column=generator.column())
            if generator.chance(0.3):
                compare(cursor, ["nanos"], DELETE, condition=condition)
    finish()


main()
