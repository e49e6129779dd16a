"""We change the rows of Hudi tables that Spark created, and Spark reads and upserts them.

A heap table gets the same statements, and supplies the expected rows.
"""

import glob
import json
import os

from checks import check, check_equal, literal, psql
from hudi_spark import HudiTable, hudi_version

# The SQL of Spark and of PostgreSQL for each column of row i
COLUMNS = {
    "id": ("i", "i"),
    "ts": ("10L", "10"),
    "code": ("concat('k', i)", "'k' || i"),
    "day": ("date '2024-01-01'", "date '2024-01-01' + (i / 20)::int"),
    "part": ("if(i > 0, 'a b/c=%', NULL)", "CASE WHEN i % 7 <> 0 THEN 'a b/c=%' END"),
    "price": ("cast(i / 4 AS decimal(9, 2))", "i / 4.0"),
    "wide": ("cast(i AS decimal(30, 8))", "-i * 1e20"),
    "at": ("timestamp '2024-01-01 00:00:00'", "timestamptz '1950-01-01 00:00+00' + i * interval '1.000001 s'"),
    "ratio": ("cast(i AS float)", "i + 0.5"),
    "blob": ("cast('x' AS binary)", "'\\x00ff'::bytea"),
    "list": ("array(nullif(i, 0), 7)", "ARRAY[i, 2, 3]"),
    "pair": ("named_struct('a', i, 'b', array(named_struct('c', 'x')))",
             """jsonb_build_object('a', i, 'b', '[{"c": "y"}, {"c": "z"}]'::jsonb)"""),
    "tags": ("map('k', i)", "jsonb_build_object('k', i)"),
}

# Values that both engines print alike
SPARK_SUMMARY = ("id", "ts", "code", "string(day)", "part", "string(price)", "string(wide)", "unix_micros(at)",
                 "string(ratio)", "lower(hex(blob))", "list[0]", "size(list)", "pair.a", "pair.b[0].c", "tags['k']")
SUMMARY = """id, ts, code, day, part, price::text, wide::text, (extract(epoch FROM at) * 1e6)::bigint,
    ratio::numeric(9, 1)::text, encode(blob, 'hex'), list[1], cardinality(list), pair->'a', pair->'b'->0->'c', tags->'k'"""

MERGE_ON_READ = {"datasource.write.table.type": "MERGE_ON_READ", "compact.inline.max.delta.commits": "1"}
ENCODED = {"datasource.write.hive_style_partitioning": "true", "datasource.write.partitionpath.urlencode": "true"}
TABLES = {
    "bloom": {**ENCODED, "datasource.write.partitionpath.field": "part", "index.type": "BLOOM"},
    "composite": {**MERGE_ON_READ, **ENCODED, "datasource.write.recordkey.field": "id,code,price",
                  "datasource.write.partitionpath.field": "day,part"},
}
MORE_TABLES = {
    "single": {"datasource.write.partitionpath.urlencode": "true", "datasource.write.partitionpath.field": "part,day"},
    "unpartitioned": {**MERGE_ON_READ, "datasource.write.recordkey.field": "code"},
}

# The words that the error must contain, and the options of a table that we cannot write
MODEL = "org.apache.hudi.common.model."
KEYGEN = "org.apache.hudi.keygen."
REFUSED = [
    ("record_index", {"metadata.enable": "true", "metadata.record.index.enable": "true", "index.type": "RECORD_INDEX",
                      "metadata.record.index.min.filegroup.count": "1", "metadata.record.index.max.filegroup.count": "1"}),
    ("bloom_filters", {"metadata.enable": "true", "metadata.index.bloom.filter.enable": "true"}),
    ("bucket index", {"index.type": "BUCKET", "bucket.index.num.buckets": "2"}),
    ("consistent hashing", {**MERGE_ON_READ, "index.type": "BUCKET", "index.bucket.engine": "CONSISTENT_HASHING",
                            "bucket.index.num.buckets": "2"}),
    ("timestamp", {"datasource.write.keygenerator.class": KEYGEN + "TimestampBasedKeyGenerator",
                   "datasource.write.partitionpath.field": "ts", "keygen.timebased.timestamp.type": "UNIX_TIMESTAMP",
                   "keygen.timebased.output.dateformat": "yyyy"}),
    ("custom", {"datasource.write.keygenerator.class": KEYGEN + "CustomKeyGenerator",
                "datasource.write.partitionpath.field": "part:SIMPLE"}),
    # Hudi 0.15 does not record the payload class of a copy-on-write table.
    ("partial", {**MERGE_ON_READ, "datasource.write.payload.class": MODEL + "PartialUpdateAvroPayload"}),
    ("meta.fields", {"populate.meta.fields": "false"}),
]


def sql(text):
    status, output, error = psql("SET client_min_messages = warning; " + text)
    assert status == 0, error
    return output


def new_rows(first, last):
    return f"SELECT {', '.join(c[1] for c in COLUMNS.values())} FROM generate_series({first}::bigint, {last}) i"


def change(name, *statements):
    for statement in statements:
        sql("; ".join(statement.replace("TARGET", target) for target in (name, name + "_heap")))


def compare(step, name, table):
    ours, expected = (sorted(json.loads(sql(f"SELECT json_agg(json_build_array({SUMMARY})) FROM {target}")))
                      for target in (name, name + "_heap"))
    check_equal(f"{name}: we read {step}", ours, expected)
    check_equal(f"{name}: Spark reads {step}", sorted(map(list, table.read().selectExpr(*SPARK_SUMMARY).collect())), expected)


def create(spark, directory, name, options):
    if hudi_version(spark) < (1, 0):
        options = {"datasource.write.payload.class": "org.apache.hudi.common.model.DefaultHoodieRecordPayload", **options}
    table = HudiTable(spark, f"{directory}/{name}", {"metadata.enable": "true", **options})
    table.write(f"SELECT {', '.join(f'{c[0]} {n}' for n, c in COLUMNS.items())} FROM range(1, 7) t(i)")
    return table


def check_rows(name, table):
    names = ", ".join(COLUMNS)
    sql(f"""CREATE FOREIGN TABLE {name} (id bigint, ts bigint, code text, day date, part text, price numeric(9, 2),
              wide numeric(30, 8), at timestamptz, ratio real, blob bytea, list bigint[], pair jsonb, tags jsonb)
            SERVER lake OPTIONS (format 'hudi', location {literal(table.path)}, lock_provider 'none');
        CREATE TABLE {name}_heap AS SELECT {names} FROM {name}""")
    change(name,
           f"INSERT INTO TARGET {new_rows(11, 22)}",
           "UPDATE TARGET SET ts = 11, ratio = 0 WHERE id IN (1, 11)",
           "UPDATE TARGET SET ts = 9 WHERE id = 20",
           "DELETE FROM TARGET WHERE id IN (2, 12)",
           f"INSERT INTO TARGET {new_rows(12, 12)}; UPDATE TARGET SET ts = 1 WHERE id = 12",
           f"INSERT INTO TARGET {new_rows(40, 40)}", "DELETE FROM TARGET WHERE id = 40",     # an empty file group
           "UPDATE TARGET SET id = 30, code = 'k30', part = 'é' WHERE id = 3")
    compare("our changes", name, table)

    # Spark would add a row if its key or partition path differed from ours.
    table.read().localCheckpoint().createOrReplaceTempView("current_rows")
    table.write(f"SELECT {names.replace('ts', '10L ts')} FROM current_rows WHERE id <> 13")
    sql(f"UPDATE {name}_heap SET ts = 10 WHERE ts < 10")
    compare("its upsert of our rows", name, table)
    change(name, f"TRUNCATE TARGET; INSERT INTO TARGET {new_rows(1, 2)}")
    compare("a truncated table", name, table)


def check_refusals(spark, directory):
    for number, (words, options) in enumerate(REFUSED):
        table = HudiTable(spark, f"{directory}/refused{number}", {"datasource.write.partitionpath.field": "part", **options})
        table.write("SELECT 1 id, 1L ts, 'a' part")
        files = glob.glob(table.path + "/**", recursive=True, include_hidden=True)
        error = psql(f"""CREATE FOREIGN TABLE refused{number} (id int, ts bigint, part text) SERVER lake
                OPTIONS (format 'hudi', location {literal(table.path)}, lock_provider 'none');
            INSERT INTO refused{number} VALUES (2, 1, 'a')""", "-v", "VERBOSITY=verbose").err
        check(f"refusing {words}", "0A000" in error and words in error.lower(), error)
        check_equal(f"the files after refusing {words}", glob.glob(table.path + "/**", recursive=True, include_hidden=True), files)


def check_empty_table(spark, directory):
    """The first commit is ours, and Spark has its default settings."""
    local = "timestamp_ntz" if hudi_version(spark) >= (1, 1) else "timestamp"
    spark.sql(f"""CREATE TABLE empty (id int, ts bigint, small smallint, local {local}, part string) USING hudi
        PARTITIONED BY (part) LOCATION '{directory}/empty' TBLPROPERTIES (type 'mor', primaryKey 'id', preCombineField 'ts')""")
    sql(f"""CREATE FOREIGN TABLE empty (id int, ts bigint, small int,
            local {"timestamp" if local == "timestamp_ntz" else "timestamptz"}, part text) SERVER lake
            OPTIONS (format 'hudi', location '{directory}/empty', lock_provider 'none');
        INSERT INTO empty VALUES (1, 1, 1, '2020-01-01', 'a'), (2, 1, 2, '2020-01-02', 'b')""")
    spark.sql("UPDATE empty SET ts = 2 WHERE id = 1")
    sql("UPDATE empty SET ts = 3, small = 9, local = '2030-01-01' WHERE id = 1")
    spark.sql("REFRESH TABLE empty")
    for condition, rows in (("true", [[1, 3], [2, 1]]), ("small = 9", [[1, 3]]), (f"local > {local} '2025-01-01'", [[1, 3]])):
        check_equal(f"empty: Spark finds {condition}",
                    sorted(map(list, spark.sql(f"SELECT id, ts FROM empty WHERE {condition}").collect())), rows)
    spark.sql("DROP TABLE empty")


def run(spark, directory):
    is_thorough = os.environ.get("HUDI_THOROUGH") == "1"
    for name, options in {**TABLES, **(MORE_TABLES if is_thorough else {})}.items():
        check_rows(name, create(spark, directory, name, options))
    if is_thorough:
        check_empty_table(spark, directory)
        check_refusals(spark, directory)
