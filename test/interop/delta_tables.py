"""Definitions of unusual Delta tables, for delta.py.

Each table has a unique integer column "id".  Its filter is valid in all engines, and selects
a row by values that are awkward for statistics and partition values.
"""

import collections
import datetime
import decimal
import glob
import os

import deltalake
import pyarrow as pa

Table = collections.namedtuple("Table", "filter script deltalake_reads", defaults=[True])

LONG = "z" * 31 + "😀\U0010ffff" * 30

SPARK = {
    "odd_partitions": Table(
        "s = 'a=b/c%2F+ :#?é' AND n = -0.05 AND d = 1e20 AND b AND ts > '2024-01-01T00:00:00Z'", r"""
        SET spark.sql.session.timeZone = America/St_Johns;
        CREATE TABLE {t} USING delta PARTITIONED BY (s, ts, local, n, f, d, b, day, _tiny)
          TBLPROPERTIES (delta.checkpointInterval = 2) AS SELECT * FROM VALUES
          (1, 'a=b/c%2F+ :#?é', timestamp '2024-03-10 02:30:00.000001', timestamp_ntz '1969-12-31 23:59:59.5',
           CAST(-0.05 AS decimal(38, 10)), 1.1F, 1e20D, true, date '1600-02-29', -128Y),
          (2, '"\\\t\n*[]', timestamp '1969-12-31 23:59:59.999999', timestamp_ntz '9999-12-31 23:59:59.999999',
           0, float('NaN'), double('-Infinity'), false, date '9999-12-31', 127Y),
          (3, 'null', NULL, NULL, CAST('0.0000000001' AS decimal(38, 10)), 1e-10F, 4.9e-324D, NULL, NULL, 0Y),
          (4, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
          (5, ' ', NULL, NULL, CAST('1e27' AS decimal(38, 10)), 3.4e38F, -0.0D, NULL, NULL, NULL)
          AS v(id, s, ts, local, n, f, d, b, day, _tiny);
        SET spark.sql.session.timeZone = UTC"""),
    # One row per file, and a V2 checkpoint with several sidecars.
    "bounds": Table(
        f"s = '{LONG}' AND ts = '2024-01-01T00:00:00.000999Z' AND d > 1e300", f"""
        SET spark.sql.session.timeZone = Africa/Monrovia;
        SET spark.sql.files.maxRecordsPerFile = 1;
        SET spark.databricks.delta.checkpoint.partSize = 3;
        CREATE TABLE {{t}} USING delta TBLPROPERTIES (delta.checkpointPolicy = 'v2', delta.checkpointInterval = 2)
          AS SELECT * FROM VALUES
          (1, '{LONG}', timestamp '2024-01-01 00:00:00.000999Z', timestamp_ntz '2024-01-01 00:00:00.999999',
           double('Infinity'), 0.1F, CAST('99999999999999999999.999999999999999999' AS decimal(38, 18)), named_struct('x', 1)),
          (2, repeat('\U0010ffff', 40), timestamp '1930-06-01 12:00:00.5', timestamp_ntz '1969-12-31 23:59:59.999999',
           double('NaN'), float('NaN'), CAST('1e-18' AS decimal(38, 18)), named_struct('x', NULL)),
          (3, '', timestamp '1969-12-31 23:59:59.999999Z', NULL, -0.0D, -1.1F, -1, NULL),
          (4, NULL, NULL, NULL, NULL, NULL, NULL, NULL) AS v(id, s, ts, local, d, f, n, st);
        RESET spark.sql.files.maxRecordsPerFile;
        INSERT INTO {{t}} (id, s, d, f) VALUES (5, repeat('a', 33), double('NaN'), 1), (6, repeat('a', 32) || '~', 1, float('NaN'));
        INSERT INTO {{t}} (id, ts) VALUES (7, timestamp '1930-06-02 12:00:00');
        RESET spark.databricks.delta.checkpoint.partSize;
        SET spark.sql.session.timeZone = UTC"""),
    # Deletion vectors, compaction and a restore, with row ids
    "tracked": Table("v = 'v4'", """
        CREATE TABLE {t} USING delta TBLPROPERTIES (delta.enableDeletionVectors = true, delta.enableRowTracking = true,
          delta.checkpointInterval = 3) AS SELECT id, 'v' || id AS v FROM range(0, 12, 1, 2);
        UPDATE {t} SET v = NULL WHERE id IN (0, 11);
        OPTIMIZE {t};
        RESTORE {t} VERSION AS OF 1"""),
    "nested_widening": Table("i = 100000", """
        CREATE TABLE {t} USING delta TBLPROPERTIES (delta.enableTypeWidening = true) AS SELECT 1 AS id, 1Y AS i,
          named_struct('x', -128Y) AS st, array(127Y, NULL) AS a, map(1S, array(2Y)) AS m;
        ALTER TABLE {t} ALTER COLUMN i TYPE int;
        ALTER TABLE {t} ALTER COLUMN st.x TYPE int;
        ALTER TABLE {t} ALTER COLUMN a.element TYPE short;
        ALTER TABLE {t} ALTER COLUMN m.key TYPE int;
        INSERT INTO {t} VALUES (2, 100000, named_struct('x', 100000), array(32767S), map(100000, array(3Y)))""",
        deltalake_reads=False),
    # Absolute paths, also of deletion vectors
    "cloned": Table("v = 'v4'", "CREATE TABLE {t} SHALLOW CLONE {tracked}"),
    # Liquid clustering, and checksum files, which the following tables have too
    "clustered": Table("v = 2.5", """
        SET spark.databricks.delta.writeChecksumFile.enabled = true;
        CREATE TABLE {t} USING delta CLUSTER BY (v) AS SELECT id, id * 2.5D AS v FROM range(3)"""),
    "lengths": Table("v = 'ééééé'", """
        CREATE TABLE {t} (id int, c char(3), v varchar(5), st struct<string: string, a: array<varchar(2)>>) USING delta;
        INSERT INTO {t} VALUES (1, 'abc', 'ééééé', ('long enough', array('ab', NULL))), (2, NULL, '', NULL)"""),
}

# Nested fields are dropped, and others take their names.  deltalake cannot follow that in a map.
for mode, dropped, renamed, added in (("id", "st.a, l.element.a", "st.b", "st.b"),
                                      ("name", "l.element.a, m.value.a", "l.element.b", "m.value.a")):
    SPARK["mapped_by_" + mode] = Table("p = 'x y' AND id > 0", f"""
        CREATE TABLE {{t}} USING delta PARTITIONED BY (`p 1`) TBLPROPERTIES (delta.columnMapping.mode = '{mode}',
          delta.checkpointInterval = 6) AS SELECT 1 AS id, 'x y' AS `p 1`, named_struct('a', 1, 'b', 2, 'c.d', 'e') AS st,
          array(named_struct('a', 3, 'b', 4)) AS l, map('k', named_struct('a', 5, 'b', 6)) AS m;
        ALTER TABLE {{t}} DROP COLUMNS ({dropped});
        ALTER TABLE {{t}} RENAME COLUMN {renamed} TO a;
        ALTER TABLE {{t}} RENAME COLUMN `p 1` TO p;
        ALTER TABLE {{t}} ADD COLUMN {added} string FIRST""", deltalake_reads=mode == "id")


def write_deltalake_partitions(location):
    time = datetime.datetime(1969, 12, 31, 23, 59, 59, 1)
    rows = pa.table({
        "id": [1, 2, 3], "s": ["a=b/c%2F+ :#?é", '"\\*', None], "b": [True, False, None], "d": [1e20, -1e-7, None],
        "f": pa.array([1.1, float("nan"), None], pa.float32()), "local": [time, time.replace(year=2024), None],
        "ts": pa.array([time, None, time], pa.timestamp("us", "UTC")), "day": [time.date(), None, None],
        "n": pa.array([decimal.Decimal("12.50"), decimal.Decimal("0.05"), None], pa.decimal128(10, 2))})
    deltalake.write_deltalake(location, rows, partition_by=rows.column_names[1:])


def write_deltalake_bounds(location):
    """The log starts at a checkpoint, which is followed by a log compaction file."""
    schema = pa.schema({"id": pa.int64(), "s": pa.string(), "d": pa.float64(), "f": pa.float32(),
                        "n": pa.decimal128(38, 18), "ts": pa.timestamp("us", "UTC"), "l": pa.int64()})
    time = datetime.datetime(2024, 1, 1, 0, 0, 0, 999999)
    files = [[(1, LONG, 1e308, 0.1, "99999999999999999999.999999999999999999", time, 2**63 - 1)],
             [(2, "\U0010ffff" * 40, float("nan"), float("nan"), "1e-18", time.replace(year=1969), -2**63)],
             [(3, "", -0.0, float("inf"), "-0.123456789012345678", None, 2**53 + 1), (4, "a" * 99, float("nan"), 1, "-1", None, None)],
             [(5, None, None, None, "0.999999999999999999", None, None)], [(6, "b", 1, 1, "12345678.000000001", time, 0)]]
    for version, rows in enumerate(files):
        rows = [dict(zip(schema.names, row), n=decimal.Decimal(row[4])) for row in rows]
        deltalake.write_deltalake(location, pa.Table.from_pylist(rows, schema), mode="append")
        if version == 2:
            deltalake.DeltaTable(location).create_checkpoint()
    deltalake.DeltaTable(location).compact_logs(3, 4)
    for path in sorted(glob.glob(location + "/_delta_log/*.json"))[:2]:
        os.remove(path)


DELTALAKE = {
    "deltalake_partitions": Table("s = 'a=b/c%2F+ :#?é' AND n = 12.5 AND d = 1e20 AND ts < '1970-01-01T00:00:00Z'",
                                  write_deltalake_partitions),
    "deltalake_bounds": Table(f"s = '{LONG}' AND ts = '2024-01-01T00:00:00.999999Z' AND d > 1e300", write_deltalake_bounds),
}
