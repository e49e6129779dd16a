"""Writes the Parquet files of test/data/file_types.tar.gz; see write_archives.sh.

    write_file_types.py WAREHOUSE

legacy/ has files in Spark's legacy calendar, and legacy.tsv has what Spark reads from them.
"""

import decimal
import glob
import os
import shutil
import sys
import tempfile

import duckdb
import pyarrow as pa
import pyarrow.parquet as pq
from pyspark.sql import SparkSession

TARGET = sys.argv[1] + "/file_types"
TIMES = ["-0044-03-15 12:00:00", "0001-01-01 00:00:00", "0100-02-28 23:59:59.999", "0100-03-01 00:00:00",
         "0250-06-01 00:00:00", "1000-01-01 01:02:03.456", "1582-10-04 23:00:00", "1582-10-15 00:00:00",
         "1753-01-01 00:00:00", "1844-12-30 12:00:00", "1860-01-01 00:00:00", "1883-11-18 12:00:00",
         "1899-12-30 00:00:00", "1900-01-01 00:00:00", "1970-01-01 00:00:00", "2024-02-29 12:00:00"]
FILES = [("UTC", "INT96"), ("Etc/UTC", "TIMESTAMP_MICROS"), ("America/Los_Angeles", "INT96"),
         ("Europe/Paris", "TIMESTAMP_MICROS"), ("Asia/Kolkata", "TIMESTAMP_MILLIS"), ("Asia/Manila", "TIMESTAMP_MICROS")]

spark = SparkSession.builder.master("local[1]").config(map={
    "spark.driver.extraJavaOptions": "-Duser.timezone=UTC",
    "spark.driver.host": "127.0.0.1",
    "spark.sql.parquet.datetimeRebaseModeInWrite": "LEGACY",
    "spark.sql.parquet.int96RebaseModeInWrite": "LEGACY",
    "spark.ui.enabled": "false",
}).getOrCreate()


def write(query, name, options={}):
    with tempfile.TemporaryDirectory() as directory:
        spark.sql(query).coalesce(1).write.mode("overwrite").options(**options).parquet(directory)
        shutil.copyfile(glob.glob(directory + "/*.parquet")[0], f"{TARGET}/{name}.parquet")


def write_raw(name, first_id, days, micros, metadata):
    """Writes stored values that Spark 3 would not, in row groups of two."""
    table = pa.table({"id": pa.array(range(first_id, first_id + len(days)), pa.int32()), "d": pa.array(days, pa.date32()),
                      "tz": pa.array(micros, pa.timestamp("us", "UTC"))})
    pq.write_table(table.replace_schema_metadata({"org.apache.spark." + k: v for k, v in metadata.items()}),
                   f"{TARGET}/{name}.parquet", row_group_size=2, write_page_index=True, store_schema=True)


os.makedirs(TARGET + "/legacy")
for number, (zone, physical) in enumerate(FILES):
    spark.conf.set("spark.sql.session.timeZone", zone)
    spark.conf.set("spark.sql.parquet.outputTimestampType", physical)
    rows = ", ".join(f"({100 * number + i}, '{t}')" for i, t in enumerate(TIMES) if i > 0 or "UTC" in zone)
    write(f"""SELECT id, date(t) AS d, timestamp(t) AS tz, CAST(t AS timestamp_ntz) AS ts, array(timestamp(t)) AS a,
                named_struct('d', date(t)) AS s, map('k', date(t)) AS m FROM VALUES {rows}, ({100 * number + 99}, NULL) v(id, t)""",
          f"legacy/{number}", {"parquet.bloom.filter.enabled#d": "true", "parquet.bloom.filter.expected.ndv#d": "20",
                               "parquet.bloom.filter.enabled#tz": "true", "parquet.bloom.filter.expected.ndv#tz": "20",
                               "parquet.page.row.count.limit": "4", "parquet.page.size.row.check.min": "1"})

# Conversion reverses the order of these pairs: around the Julian 1000-02-29, and in Paris around 1900.
HOUR, MARCH, YEAR_1900 = 3600 * 10**6, -354220, -2208988800 * 10**6
write_raw("legacy/leap_day", 1000, [MARCH - 1, MARCH], [(24 * MARCH - 1) * HOUR, (24 * MARCH + 1) * HOUR], {"version": "2.4.8"})
write_raw("legacy/turn_of_century", 1100, [0, 0], [YEAR_1900 - 1, YEAR_1900],
          {"version": "3.5.6", "legacyDateTime": "", "timeZone": "Europe/Paris"})
write_raw("unknown_zone", 1, [MARCH, 0], [24 * MARCH * HOUR, 0], {"version": "3.5.6", "legacyDateTime": "", "timeZone": "Mars/Olympus"})
write_raw("before_christ", 1, [0, 0], [-720000 * 24 * HOUR, 0], {"version": "3.5.6", "legacyDateTime": "", "timeZone": "Asia/Manila"})
with open(TARGET + "/legacy.tsv", "w") as out:
    for row in spark.read.schema("id int, d date, tz timestamp").parquet(TARGET + "/legacy").selectExpr(
            "id", "unix_date(d)", "unix_micros(tz)").orderBy("id").collect():
        print(*("\\N" if value is None else value for value in row), sep="\t", file=out)

write("""SELECT int(id) AS id, make_dt_interval(int(id)) AS span, named_struct('n', 1, 'months', make_ym_interval(int(id))) AS s,
           array(make_dt_interval(1)) AS a, map('k', make_dt_interval(1)) AS m FROM range(1, 4)""", "spark_intervals")
duckdb.sql(f"""COPY (SELECT 1 AS id, INTERVAL 1 DAY AS span, {{'n': 1, 'span': INTERVAL 1 DAY}} AS s, [INTERVAL 1 DAY] AS a)
               TO '{TARGET}/intervals.parquet'""")
pq.write_table(pa.table({"id": [1], "wide": pa.array([decimal.Decimal(10**45)], pa.decimal256(50, 2))}), TARGET + "/wide.parquet")

os.makedirs(TARGET + "/unsigned")
values = [0, 1, 2**63 - 1, 2**63, 2**63 + 2, 2**64 - 1, None]
pq.write_table(pa.table({"u": pa.array(values, pa.uint64()), "a": pa.array([[v] for v in values], pa.list_(pa.uint64()))}),
               TARGET + "/unsigned/64.parquet", row_group_size=2, write_page_index=True)
pq.write_table(pa.table({"u": pa.array([2**32 - 1], pa.uint32())}), TARGET + "/unsigned/32.parquet")
pq.write_table(pa.table({"u": pa.array([-1], pa.int64())}), TARGET + "/unsigned/signed.parquet")
duckdb.sql(f"""COPY (SELECT (18446744073709551615 - 2 * (range % 2))::ubigint AS u FROM range(100))
               TO '{TARGET}/unsigned_bloom.parquet'""")
