"""Stores pgvector's types as lists of floats."""

import math
import random
import struct

import duckdb
import pyarrow as pa
import pyarrow.parquet as pq
from pyiceberg.table import StaticTable

from checks import check_equal

VALUE = "ARRAY[id / 3.0, -id, 0.25]::real[]::vector"


def lake_types(db, table):
    return [str(field.field_type) for field in StaticTable.from_metadata(db.metadata_location(table)).schema().fields]


def check_other_readers(db):
    rows = [[1.5, -2.0, 2.0 ** -149], None]
    db.run("""CREATE TABLE items (e vector(3)) USING iceberg; INSERT INTO items VALUES ('[1.5,-2,1e-45]'), (NULL);
        CREATE SCHEMA imported""")
    db.run(f"COPY items TO 'file://{db.directory}/items.parquet'")
    db.run("IMPORT FOREIGN SCHEMA public LIMIT TO (items) FROM SERVER lake INTO imported")
    check_equal("imported type", db.declarations("imported.items"), ["vector(3)"])
    check_equal("lake type", lake_types(db, "items"), ["list<float>"])
    table = StaticTable.from_metadata(db.metadata_location("items"))
    check_equal("PyIceberg", table.scan().to_arrow()["e"].to_pylist(), rows)
    check_equal("pyarrow", pq.read_table(db.directory / "items.parquet")["e"].to_pylist(), rows)
    check_equal("DuckDB", [row[0] for row in duckdb.sql(f"FROM '{db.directory}/items.parquet'").fetchall()], rows)
    db.run(f"CREATE TABLE copied (LIKE items); COPY copied FROM 'file://{db.directory}/items.parquet'")
    db.run("CREATE TABLE in_delta USING delta AS TABLE items")
    db.same("copying", "items", "copied", "in_delta")


def check_long_lists(db):
    """Long lists are read a run at a time, unless a page has nulls, and stored without compression."""
    generator = random.Random(1)
    rows = [None if 900 < i < 950 and i % 9 == 0 else [generator.gauss() for _ in range(generator.choice([1, 40, 99]))]
            for i in range(6000)]
    columns = {"id": range(len(rows)), "e": pa.array(rows, pa.list_(pa.float32()))}
    rows = columns["e"].to_pylist()
    for number, options in enumerate([{}, {"data_page_size": 3000, "write_batch_size": 70, "use_dictionary": False},
                                      {"data_page_version": "2.0", "data_page_size": 9000, "write_page_index": True}]):
        db.write(f"long{number}.parquet", columns, **options)
        db.map("long", "id int, e vector", f"long{number}.parquet")
        for condition, ids in ("true", range(6000)), ("id BETWEEN 2500 AND 5000", range(2500, 5001)):
            db.expect(f"SELECT e::real[]::float8[] FROM long WHERE {condition}", *(rows[i] for i in ids))
    db.run("CREATE TABLE stored USING iceberg AS TABLE long")
    db.same("storing", "long", "stored")
    [path] = db.data_files("stored")
    check_equal("pyarrow", pq.read_table(path)["e"].to_pylist(), rows)
    group = pq.read_metadata(path).row_group(0)
    check_equal("codecs", [group.column(i).compression for i in (0, 1)], ["ZSTD", "UNCOMPRESSED"])


def check_refusals(db):
    lists = [[0.5, 2], [1, None], [1, math.nan], [math.inf, 1], [], [1, 2, 3], [0.1, 1]]
    for kind, name in (pa.float32(), "real[]"), (pa.float64(), "double precision[]"):
        db.write("bad.parquet", {"id": range(len(lists)), "e": pa.array(lists, pa.list_(kind))}, use_dictionary=False)
        db.map("bad", "id int, e vector(2)", "bad.parquet")
        db.expect("SELECT e::text FROM bad WHERE id = 0", "[0.5,2]")
        for number, sqlstate in enumerate(["22004", "22000", "22000", "22000", "22000"], 1):
            db.refuse(f"SELECT e FROM bad WHERE id = {number}", sqlstate, f"Declare the column as {name}")
    db.refuse("SELECT e FROM bad WHERE id = 6", "22003", "rounded")
    db.map("bad", "id int, e double precision[]", "bad.parquet")
    db.expect("SELECT e::vector::text FROM bad WHERE id = 6", "[0.1,1]")

    db.run("CREATE SCHEMA other; CREATE TYPE other.vector AS ENUM ('a'); ALTER EXTENSION vector ADD TYPE other.vector")
    db.run("CREATE TABLE namesake (e other.vector) USING iceberg")
    check_equal("a type of the same name", lake_types(db, "namesake"), ["string"])


def check_strings(db):
    """Columns that are stored as strings stay so, until a USING clause converts them."""
    db.run("""CREATE TABLE old (e text) USING iceberg; INSERT INTO old VALUES ('[1,2]')""")
    db.run("ALTER TABLE old ALTER e TYPE vector(2)")
    db.run("INSERT INTO old VALUES ('[3,4]'); UPDATE old SET e = e + e")
    db.run("ALTER TABLE old ALTER e TYPE vector")
    check_equal("string column", lake_types(db, "old"), ["string"])
    db.run("ALTER TABLE old ALTER e TYPE vector(2) USING e::text::vector")
    check_equal("converted column", lake_types(db, "old"), ["list<float>"])
    db.expect("SELECT e::text FROM old ORDER BY e", "[2,4]", "[6,8]")

    # Exports were strings too before version 0.11.
    db.run(f"COPY (SELECT '[1,2]' AS e) TO 'file://{db.directory}/exports/old.parquet'")
    db.run(f"COPY old TO 'file://{db.directory}/exports/new.parquet'")
    db.map("exports", "e vector(2)", "exports")
    db.refuse("TABLE exports", "0A000", "load them with COPY")
    db.run(f"CREATE TABLE both_kinds (LIKE old); COPY both_kinds FROM 'file://{db.directory}/exports/*.parquet'")
    db.expect("SELECT e::text FROM both_kinds ORDER BY e", "[1,2]", "[2,4]", "[6,8]")


def check_halves(db):
    halves = [struct.unpack("<e", struct.pack("<H", bits))[0] for bits in range(1 << 16)]
    halves = [value for value in halves if math.isfinite(value)]
    rows = [halves[i:i + 8000] for i in range(0, len(halves), 8000)]
    db.write("halves.parquet", {"e": pa.array(rows, pa.list_(pa.float32()))}, use_dictionary=False)
    db.map("halves", "e halfvec", "halves.parquet")
    db.run("CREATE TABLE stored_halves USING iceberg AS TABLE halves")
    db.expect("SELECT e::real[]::float8[] FROM stored_halves", *rows)
    check_equal("pyarrow", pq.read_table(db.data_files("stored_halves"))["e"].to_pylist(), rows)
    inexact = [0.1, 65536, 131072, 1e30, 2 ** -25, 1 + 2 ** -11]
    lists = pa.array([[value] for value in inexact], pa.list_(pa.float32()))
    db.write("inexact.parquet", {"id": range(len(inexact)), "e": lists}, use_dictionary=False)
    db.map("inexact", "id int, e halfvec", "inexact.parquet")
    for number in range(len(inexact)):
        db.refuse(f"SELECT e FROM inexact WHERE id = {number}", "22003", "rounded")


def check_all(db):
    db.run("CREATE EXTENSION vector")
    has_halfvec = db.value("SELECT to_regtype('halfvec') IS NOT NULL")
    check_other_readers(db)
    check_long_lists(db)
    check_refusals(db)
    check_strings(db)
    if has_halfvec:
        check_halves(db)
    db.check_key("list_key", "vector(3)", VALUE, {})
    retypes = ["vector", *["halfvec(3)"] * has_halfvec, "real[]", "vector(3)", "text", "vector(3) USING c::vector"]
    db.check_life_cycle("list", "vector(3)", VALUE, {}, retypes)
