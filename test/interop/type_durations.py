"""Reads the durations that pyarrow writes, and the intervals that DuckDB writes."""

import datetime
import random

import duckdb
import psycopg2.errors
import pyarrow as pa

from checks import check_equal

UNITS = {"s": 10 ** 6, "ms": 1000, "us": 1, "ns": 1}


def check_conditions(db, generator):
    """A file's bounds count its own unit, and are not in the order of the text, so they must not skip rows."""
    db.map("texts", "id bigint, took text", "units")
    db.run("SET intervalstyle = iso_8601; CREATE TABLE wanted_texts AS SELECT id, took::text FROM wanted")
    values = db.run("SELECT took FROM wanted_texts WHERE took IS NOT NULL ORDER BY id")
    db.run("RESET intervalstyle")
    for (value,) in generator.sample(values, 3):
        for clause in f"WHERE took = '{value}' ORDER BY id", f"WHERE took > '{value}' ORDER BY took, id LIMIT 5":
            for table, heap in ("mapped", "wanted"), ("texts", "wanted_texts"):
                query = f"SELECT id FROM {{}} {clause}"
                check_equal(query.format(table), db.run(query.format(table)), db.run(query.format(heap)))


def check_units(db):
    """Files with different units give the same intervals in all three ways to read them."""
    generator = random.Random(1)
    db.run("CREATE TABLE wanted (id int, took interval)")
    for number, (unit, micros) in enumerate(UNITS.items()):
        digits = 15 if unit == "ns" else 18
        values = [None, 0] + [generator.randrange(-10 ** n, 10 ** n) // micros * micros
                              for n in range(1, digits + 1) for _ in range(4)]
        ids = [1000 * number + i for i in range(len(values))]
        counts = [v and (v * 1000 if unit == "ns" else v // micros) for v in values]
        db.write(f"units/{unit}.parquet", {"id": ids, "took": pa.array(counts, pa.duration(unit))},
                 use_dictionary=number % 2 == 0)
        db.cursor.executemany("INSERT INTO wanted VALUES (%s, (%s::bigint || ' us')::interval)",
                              zip(ids, values, strict=True))
    url = f"file://{db.directory}/units/"
    db.map("mapped", "id bigint, took interval", "units")
    db.run(f"""CREATE TABLE copied (LIKE wanted); COPY copied FROM '{url}' (FORMAT parquet);
        CREATE TABLE loaded () USING iceberg WITH (load_from = '{url}')""")
    db.same("reading", "wanted", "mapped", "copied", "loaded")
    check_equal("inferred types", db.declarations("loaded"), ["bigint", "interval"])
    check_conditions(db, generator)

    db.map("counts", "took bigint", "units")
    db.refuse("TABLE counts", "22023", "Declare the column as interval")
    db.refuse(f"CREATE TABLE numbers (id int, took bigint); COPY numbers FROM '{url}' (FORMAT parquet)", "22023")
    db.run("CREATE TABLE added (id bigint, took bigint) USING iceberg")
    db.refuse(f"SELECT lake.add_files('added', '{url}')", "22023", "same unit")
    db.run(f"SELECT lake.add_files('added', '{url}s.parquet')")
    db.refuse(f"SELECT lake.add_files('added', '{url}ms.parquet')", "22023", "same unit of time as in earlier files")
    plain = db.write("mixed/plain.parquet", {"id": [1], "took": [90]})
    db.refuse(f"SELECT lake.add_files('added', '{plain}')", "22023", "It has no unit")
    db.run(f"""DELETE FROM added; SELECT lake.unset_properties('added', '{{lakefdw.duration-unit.2}}');
        SELECT lake.add_files('added', '{url}ms.parquet')""")
    for kind in "bigint", "numeric", "double precision":
        db.map("counts", f"id int, took {kind}", "units/s.parquet")
        db.expect("SELECT bool_and(c.took = extract(epoch FROM w.took)) FROM counts c JOIN wanted w USING (id)", True)


def check_nested(db):
    span, kind = datetime.timedelta(seconds=90), pa.duration("ms")
    db.write("nested.parquet", {
        "a": pa.array([[span, None]], pa.list_(kind)), "m": pa.array([[("k", span)]], pa.map_(pa.string(), kind)),
        "s": pa.array([{"n": 7, "d": span}], pa.struct([("n", pa.int64()), ("d", kind)]))})
    db.map("nested", "a interval[], m jsonb, s jsonb", "nested.parquet")
    check_equal("nested durations", db.run("TABLE nested"),
                [([span, None], {"k": "PT1M30S"}, {"n": 7, "d": "PT1M30S"})])
    db.map("nested", "a bigint[]", "nested.parquet")
    db.expect("TABLE nested", [90000, None])


def check_refusals(db):
    db.write("fine.parquet", {"id": [1, 2], "took": pa.array([2000, 1001], pa.duration("ns"))})
    db.map("fine", "id int, took interval", "fine.parquet")
    db.expect("SELECT took::text FROM fine WHERE id = 1", "00:00:00.000002")
    db.refuse("TABLE fine", "22008", "truncate_nanoseconds")
    db.run("SET lakefdw.truncate_nanoseconds = on")
    db.expect("SELECT took::text FROM fine", "00:00:00.000002", "00:00:00.000001")
    db.write("long.parquet", {"took": pa.array([2 ** 62], pa.duration("s"))})
    db.map("long", "took interval", "long.parquet")
    db.refuse("TABLE long", "22008", "out of range for type interval")
    url = db.write("bare.parquet", {"took": pa.array([90], pa.duration("ms"))}, store_schema=False)
    db.refuse(f"COPY copied (took) FROM '{url}'", "42804", "multiply")


def check_mixed(db):
    """No table is inferred from durations beside plain numbers."""
    db.write("mixed/unit.parquet", {"id": [2], "took": pa.array([90], pa.duration("ms"))})
    try:
        db.map("mixed", "", "mixed")
    except psycopg2.errors.FeatureNotSupported as error:
        check_equal("error", error.diag.message_primary, 'column "took" has durations in only some files')
    else:
        raise AssertionError("the column was skipped")
    db.map("mixed", "id int", "mixed")
    db.expect("SELECT sum(id) FROM mixed", 3)


def check_intervals(db):
    path = db.directory / "intervals.parquet"
    spans = "[INTERVAL '14 months 3 days 4.005 seconds', NULL, INTERVAL 0 DAY]"
    duckdb.sql(f"COPY (SELECT unnest({spans}) AS span) TO '{path}'")
    db.run(f"CREATE TABLE spans () USING iceberg WITH (load_from = 'file://{path}')")
    db.expect("SELECT span::text FROM spans", "1 year 2 mons 3 days 00:00:04.005", None, "00:00:00")


def check_all(db):
    check_units(db)
    check_nested(db)
    check_refusals(db)
    check_mixed(db)
    check_intervals(db)
