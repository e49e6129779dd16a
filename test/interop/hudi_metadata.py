"""Spark lists and skips our files through the metadata table, and then maintains both tables.

A heap table gets the same statements, and supplies the expected rows.
"""

import glob
import json
import os
import subprocess

from checks import check, check_equal, literal, psql
from hudi_spark import SHARED, HudiTable, hudi_version

THOROUGH = os.environ.get("HUDI_THOROUGH") == "1"

# For each column: its type, Spark's value, our value in row i, and conditions that only our rows satisfy
COLUMNS = {
    "flag": ("boolean", "false", "i % 2 = 0", ["flag = true"]),
    "n": ("int", "1", "nullif(i, 13)", ["n = 12", "n IS NULL"]),
    "f": ("real", "1.5f", "CASE i WHEN 12 THEN 'NaN' ELSE -i::real END", ["f < -10"]),
    "d": ("float8", "1.5d", "'NaN'::float8", ["d > 100"]),
    "price": ("numeric(9, 2)", "cast(1 AS decimal(9, 2))", "-i / 4.0", ["price = -2.75"]),
    "wide": ("numeric(30, 8)", "cast(1 AS decimal(30, 8))", "i + 1e-8", ["wide > 11"]),
    "day": ("date", "date '2024-01-01'", "date '1960-01-01' + i", ["day = date '1960-01-12'"]),
    "at": ("timestamptz", "timestamp '2024-01-01 00:00:00'", "timestamptz '2030-01-01+00' + i * interval '1 us'",
           ["at = timestamp '2030-01-01 00:00:00.000011'"]),
    # These two characters are in the opposite order in UTF-16.
    "word": ("text", "'x\uff21'", "CASE i WHEN 11 THEN 'x😀' WHEN 12 THEN repeat('é', 3000) ELSE 'a' END",
             ["word = 'x😀'", "word = repeat('é', 3000)"]),
    "blob": ("bytea", "x'10'", "'\\x7f00'::bytea", ["blob > {blob}"]),
    "pair": ("jsonb", "named_struct('a', 1)", "jsonb_build_object('a', i)", ["{a} = 12"]),
}
NAMES = ", ".join(["id", "ts", "part", *COLUMNS])
PATHS = ["old", "😀 new", "long" * 50]
MAINTAIN = {"metadata.compact.max.delta.commits": "1", "compact.inline.max.delta.commits": "1",
            "clean.automatic": "true", "cleaner.commits.retained": "1", "clean.commits.retained": "1",
            "keep.min.commits": "2", "keep.max.commits": "3", "commits.archival.batch": "1"}


def sql(text):
    status, output, error = psql(text)
    assert status == 0, error
    return output.strip()


class Twins:
    def __init__(self, spark, directory, name, options):
        self.name = name
        self.hudi = HudiTable(spark, f"{directory}/{name}", {
            **SHARED, "datasource.write.partitionpath.field": "part", "metadata.index.column.stats.enable": "true",
            "datasource.write.payload.class": "org.apache.hudi.common.model.DefaultHoodieRecordPayload", **options})
        self.upsert(1)
        columns = ", ".join(f"{name} {column[0]}" for name, column in COLUMNS.items())
        sql(f"""CREATE FOREIGN TABLE {name} (id int, ts bigint, part text, {columns}) SERVER lake
                OPTIONS (format 'hudi', location {literal(self.hudi.path)}, lock_provider 'none');
            CREATE TABLE {name}_heap AS TABLE {name}""")

    def upsert(self, ts, options=None):
        """Spark writes the rows 1 and 2."""
        # Hudi 1.0 cannot index the members of a struct that is nullable itself.
        values = ", ".join(f"{column[1]} {name}" if name == "pair" else f"if(id > 0, {column[1]}, NULL) {name}"
                           for name, column in COLUMNS.items())
        self.hudi.write(f"SELECT int(id) id, {ts}L ts, 'old' part, {values} FROM range(1, 3)", "upsert", options)
        if ts > 1:
            sql(f"UPDATE {self.name}_heap SET ts = {ts} WHERE id < 3")

    def change(self, statement):
        sql("; ".join(statement.replace("TARGET", self.name + suffix) for suffix in ("", "_heap")))

    def insert(self, first, last, part):
        values = ", ".join(column[2] for column in COLUMNS.values())
        self.change(f"INSERT INTO TARGET SELECT i, 1, {part}, {values} FROM generate_series({first}, {last}) i")

    def expected(self, condition="true", suffix="_heap"):
        condition = condition.format(a="(pair->'a')::int", blob="'\\x20'")
        return json.loads(sql(f"SELECT coalesce(json_agg(json_build_array(id, ts) ORDER BY id), '[]') "
                              f"FROM {self.name}{suffix} WHERE {condition}"))

    def compare(self, step, conditions=("true",)):
        frame = self.hudi.read()
        for condition in conditions:
            rows = frame.where(condition.format(a="pair.a", blob="x'20'")).select("id", "ts").collect()
            check_equal(f"{self.name}: Spark finds {condition[:40]} {step}", sorted(map(list, rows)), self.expected(condition))
        check_equal(f"{self.name}: we read {step}", self.expected(suffix=""), self.expected())


def check_python_package(twins):
    program = """import hudi, json, sys
rows = [r for b in hudi.HudiTableBuilder.from_base_uri(sys.argv[1]).build().read(hudi.HudiReadOptions()) for r in b.select(['id', 'ts']).to_pylist()]
print(json.dumps(sorted([r['id'], r['ts']] for r in rows)))"""
    result = subprocess.run([os.environ["HUDI_PYTHON"], "-c", program, twins.hudi.path], capture_output=True, text=True)
    check_equal(f"{twins.name}: the hudi package reads", result.stderr or json.loads(result.stdout), twins.expected())


def check_table(spark, directory, name, options):
    if hudi_version(spark) >= (1, 0):
        options = {"metadata.index.column.stats.column.list": NAMES.replace(" ", "") + ".a", **options}
    twins = Twins(spark, directory, name, options)
    conditions = [condition for column in COLUMNS.values() for condition in column[3]]
    if hudi_version(spark) == (1, 1):
        conditions.remove("blob > {blob}")      # It fails on its own binary statistics too.
    twins.insert(11, 13, "'old'")
    twins.insert(20, 21, f"(ARRAY['{PATHS[1]}', '{PATHS[2]}'])[i - 19]")
    twins.change("UPDATE TARGET SET ts = 2, n = 500 WHERE id = 20; DELETE FROM TARGET WHERE id = 2")
    twins.compare("after our writes", ["true", "n = 500", *conditions])
    plan = twins.hudi.read().where("n = 1000")._jdf.queryExecution().toRdd()
    check_equal(f"{name}: Spark skips all files", plan.getNumPartitions(), 0)

    # The rollback restores row 2, which Spark is about to update.
    target = sql(f"SELECT snapshot_id FROM lake.snapshots('{name}') ORDER BY snapshot_id DESC OFFSET 1 LIMIT 1")
    sql(f"""SELECT lake.rollback_to_snapshot('{name}', {target}); TRUNCATE {name}_heap;
        INSERT INTO {name}_heap SELECT * FROM lake.at(NULL::{name}, {target})""")
    twins.compare("after a rollback", ["true", "n = 20"])

    compact = {"compact.inline": "true"} if "datasource.write.table.type" in options else {}
    twins.upsert(3, {**MAINTAIN, **compact})
    twins.upsert(4, {**MAINTAIN, **compact})
    hoodie = twins.hudi.path + "/.hoodie"
    check(f"{name}: Spark compacted the metadata table", glob.glob(hoodie + "/metadata/column_stats/*_2*.hfile"))
    check(f"{name}: Spark cleaned", glob.glob(hoodie + "/**/*.clean", recursive=True))
    check(f"{name}: Spark archived", glob.glob(hoodie + "/timeline/history/*.parquet") + glob.glob(hoodie + "/archived/.commits*"))
    twins.change("UPDATE TARGET SET ts = 5, n = 600 WHERE id = 21")
    twins.compare("after maintenance", ["true", "n = 600", "word = 'x😀'", *(conditions if THOROUGH else [])])
    check_python_package(twins)
    if THOROUGH:
        # The HFiles then have several blocks, whose index has long keys.
        twins.change("TRUNCATE TARGET")
        twins.insert(100, 399, "repeat('p', 120 + i % 130) || i")
        twins.compare("in many partitions", ["n = 100", "n = 250", "n = 399"])


def check_promotion(spark, directory):
    """Hudi cannot merge our bounds of type long with the earlier ones of type int."""
    table = HudiTable(spark, directory + "/promoted", {**SHARED, "datasource.write.partitionpath.field": "part"})
    table.write("SELECT 1 id, 1 ts, 'old' part, 1 n")
    table.write("SELECT 2 id, 1 ts, 'new' part, 2L n")
    sql(f"""CREATE FOREIGN TABLE promoted (id int, ts int, part text, n bigint) SERVER lake
            OPTIONS (format 'hudi', location {literal(table.path)}, lock_provider 'none');
        INSERT INTO promoted VALUES (3, 1, 'old', 3)""")
    check_equal("Spark finds rows after a type promotion",
                [table.read().where(f"n = {n}").count() for n in (1, 3)], [1, 1])


def check_pending_compaction(spark, directory):
    """We commit after Spark has died while compacting the metadata table.  It then finishes that."""
    table = HudiTable(spark, directory + "/pending", {
        **SHARED, "datasource.write.partitionpath.field": "part", "metadata.index.column.stats.enable": "true"})
    metadata = table.path + "/.hoodie/metadata"
    table.write("SELECT 1 id, 1 ts, 'a' part")
    table.write("SELECT 1 id, 2 ts, 'a' part", options={"metadata.compact.max.delta.commits": "1"})
    plan = max(glob.glob(metadata + "/.hoodie/**/*.compaction.requested", recursive=True)).split(".compaction")[0]
    for path in glob.glob(plan + "*.commit") + glob.glob(f"{metadata}/*/*_{os.path.basename(plan)}.hfile"):
        os.remove(path)
    sql(f"""CREATE FOREIGN TABLE pending (id int, ts int, part text) SERVER lake
            OPTIONS (format 'hudi', location {literal(table.path)}, lock_provider 'none');
        INSERT INTO pending VALUES (2, 5, 'a'), (3, 5, 'b')""")
    check_equal("Spark finds our rows during a compaction", table.read().where("ts = 5").count(), 2)
    table.write("SELECT 4 id, 1 ts, 'c' part")
    check("Spark finishes the compaction", glob.glob(plan + "*.commit"))
    check_equal("Spark finds our rows after the compaction", table.read().where("ts = 5").count(), 2)


def run(spark, directory):
    check_table(spark, directory, "indexed_logs", {"datasource.write.table.type": "MERGE_ON_READ"})
    if THOROUGH:
        check_pending_compaction(spark, directory)
    if THOROUGH and hudi_version(spark) >= (1, 0):
        check_promotion(spark, directory)
