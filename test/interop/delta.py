"""Exchanges Delta tables with deltalake and Spark.

    delta.py DIRECTORY SPARK_PYTHON

Both the server and the caller must be able to write to DIRECTORY.
"""

import json
import os
import subprocess
import sys
import tempfile
import threading

import deltalake
import psycopg2
import pyarrow as pa
import pyarrow.parquet

import delta_changes
import delta_tables
from checks import check_no_problem, finish
from delta_rows import difference, quote, read_deltalake

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.join(sys.argv[1], "delta")


def connect():
    connection = psycopg2.connect(dbname="delta")
    connection.autocommit = True
    return connection.cursor()


def value(query):
    db.execute(query)
    return db.fetchone()[0]


def declare(name, columns="", options=""):
    options += ", create_if_missing 'true'" if columns else ", schema_changes 'lake'"
    db.execute(f"CREATE FOREIGN TABLE {name} ({columns}) SERVER s"
               f" OPTIONS (format 'delta', location '{ROOT}/{name}' {options})")


def change(name, *statements):
    """Runs each statement, and compares the resulting table with deltalake."""
    for statement in statements:
        db.execute(statement)
        check_no_problem(statement, difference(db, name, read_deltalake(f"{ROOT}/{name}")))


def spark(statement, directory=None):
    print(json.dumps([statement, directory]), file=spark_process.stdin, flush=True)
    answer = next(line for line in spark_process.stdout if line.startswith("spark: "))
    if answer.strip() != "spark:":
        raise RuntimeError(f"{statement}: {answer}")


def read_spark(query):
    with tempfile.TemporaryDirectory() as directory:
        spark(query, directory + "/rows")
        return pa.parquet.read_table(directory + "/rows")


def spark_name(name):
    return f"delta.`{ROOT}/{name}`"


def query_deltalake(name, query):
    table = deltalake.DeltaTable(f"{ROOT}/{name}")
    return pa.table(deltalake.QueryBuilder().register("t", table).execute(query).read_all())


def write_types():
    declare("types", """id int, b bool, l bigint, f real, d float8, n numeric(9,2), w numeric(30,5), day date,
                        tz timestamptz, ts timestamp, "Ünï-code" text, bin bytea, a int[], s pair""",
            """, properties '{"delta.checkpointInterval": "3", "delta.checkpoint.writeStatsAsStruct": "true",
                             "delta.checkpoint.writeStatsAsJson": "false"}'""")
    change("types", """INSERT INTO types SELECT g, g % 2 = 0, g * 3000000000, g / 7.0, CASE g WHEN 5 THEN 'NaN' ELSE g / 3.0::float8 END,
                           g / 4.0, g * 1e20, date '2024-01-01' + g, '2024-01-01 00:00:00.000999Z'::timestamptz + g * interval '1 h',
                           '1960-01-01 00:00:00.5', repeat('é"', g), int4send(g), ARRAY[g, NULL], (g, 'x')::pair
                           FROM generate_series(1, 40) g""",
           "INSERT INTO types (id) VALUES (0)", "UPDATE types SET l = -l WHERE id % 3 = 0 AND id > 0",
           "DELETE FROM types WHERE id > 35", "SELECT lake.revert_snapshot('types', 2)",
           "ALTER TABLE types ADD extra int DEFAULT 7",
           "SELECT lake.rewrite_data_files('types', options => '{\"rewrite-all\": true}')", "TRUNCATE types",
           "SELECT lake.rollback_to_snapshot('types', 3)")
    # deltalake prunes with our statistics.
    for test in "l = 3000000000", "n = 10", "day = '2024-02-10'", "ts > '1960-01-01 00:00:00.4'", "f > 5.7":
        rows = query_deltalake("types", f"SELECT * FROM t WHERE {test}")
        check_no_problem(test, difference(db, f"(SELECT * FROM types WHERE {test})", rows))


def write_partitions():
    declare("parts", "id int, s text, day date, tz timestamptz, ts timestamp, n numeric(5,2), b bool, d float8",
            """, partition_by 's, day, tz, ts, n, b, d',
               properties '{"delta.checkpointInterval": "2", "delta.checkpoint.writeStatsAsStruct": "true"}'""")
    change("parts", """INSERT INTO parts VALUES (1, 'a b/%20:é', '2024-02-29', '2024-01-01 01:02:03.000004Z',
                           '1969-12-31 23:59:59.5', -1.5, true, 0.1), (2, NULL, NULL, NULL, NULL, NULL, NULL, NULL)""",
           "UPDATE parts SET s = '..' WHERE id = 2")
    for test in "s = '..'", "day = '2024-02-29'", "n < 0", "ts < '1970-01-01'", "b", "d IS NULL":
        rows = query_deltalake("parts", f"SELECT * FROM t WHERE {test}")
        check_no_problem(test, difference(db, f"(SELECT * FROM parts WHERE {test})", rows))


def write_spark_tables():
    subprocess.run(["tar", "-C", sys.argv[1], "-xzf", HERE + "/../data/delta.tar.gz"], check=True)
    subprocess.run(["chmod", "-R", "a+rwX", ROOT], check=True)
    for name in "vectors", "renamed", "modern":
        declare(name)
    change("vectors", "DELETE FROM vectors WHERE id = 7", "SELECT lake.rollback_to_snapshot('vectors', 2)",
           "INSERT INTO vectors VALUES (50, 'a b/c%', 'ours')")
    change("renamed", "ALTER TABLE renamed ADD more int", """UPDATE renamed SET more = 5, s = '{"a": 9}' WHERE id = 1""")
    change("modern", "INSERT INTO modern (id, b, d, m) VALUES (3, 3, '2024-01-01', '{\"x\": 1}')",
           "UPDATE modern SET b = b + 1")


def write_concurrently():
    """Each side appends its own rows, and increments one counter."""
    location = f"{ROOT}/shared"
    deltalake.write_deltalake(location, pa.table({"id": [0], "n": [0]}))
    declare("shared")
    rounds = 20

    def retry(action, error_type):
        while True:
            try:
                return action()
            except error_type:
                continue

    def ours(first):
        cursor = connect()
        for i in range(first, first + rounds):
            cursor.execute(f"INSERT INTO shared VALUES ({i}, 1)")
            retry(lambda: cursor.execute("UPDATE shared SET n = n + 1 WHERE id = 0"), psycopg2.errors.SerializationFailure)

    threads = [threading.Thread(target=ours, args=[first]) for first in (100, 200)]
    for thread in threads:
        thread.start()
    for i in range(300, 300 + rounds):
        retry(lambda: deltalake.write_deltalake(location, pa.table({"id": [i], "n": [1]}), mode="append"),
              deltalake.exceptions.CommitFailedError)
        retry(lambda: deltalake.DeltaTable(location).update({"n": "n + 1"}, predicate="id = 0"),
              deltalake.exceptions.CommitFailedError)
    for thread in threads:
        thread.join()
    totals = value("SELECT ARRAY[count(*) - 1, sum(n) FILTER (WHERE id = 0)] FROM shared")
    check_no_problem("concurrent commits", totals != [3 * rounds] * 2 and totals)
    change("shared", "SELECT")


def check_with_spark():
    queries = ["SELECT id, l, extra, s.x, CAST(n * 100 AS int), length(`Ünï-code`) FROM {types} WHERE id < 9 OR d > 100",
               "SELECT id FROM {types} WHERE tz = '2024-01-01 01:00:00.000999Z'",
               "SELECT id, s FROM {parts} WHERE tz = '2024-01-01 01:02:03.000004Z' AND ts < '1970-01-01' AND d = 0.1 AND n = -1.5",
               "SELECT id, part, v FROM {vectors}", "SELECT id, `new name`, more FROM {renamed}",
               "SELECT id, b FROM {modern}", "SELECT id, n FROM {shared}"]
    names = ["types", "parts", "vectors", "renamed", "modern", "shared"]
    for query in queries:
        rows = read_spark(query.format(**{name: spark_name(name) for name in names}))
        ours = query.format(**dict(zip(names, names))).replace("`", '"').replace("s.x", "(s).x")
        check_no_problem("Spark: " + query, difference(db, f"({ours})", rows) if len(rows) else "no rows")
    read_spark(f"DESCRIBE HISTORY {spark_name('types')}")
    spark(f"DELETE FROM {spark_name('vectors')} WHERE id = 50")
    check_no_problem("Spark deletes our row", value("SELECT count(*) FROM vectors WHERE id = 50"))


def columns_of(name, categories="ABCDNSU"):
    db.execute("""SELECT attname FROM pg_attribute JOIN pg_type y ON y.oid = atttypid
                  WHERE attrelid = %s::regclass AND attnum > 0 AND strpos(%s, typcategory) > 0 ORDER BY attnum""",
               [name, categories])
    return [quote(column) for column, in db.fetchall()]


def check_pruning(name):
    """Compares each column with each of its values, in the table and in a heap copy."""
    db.execute(f"DROP TABLE IF EXISTS heap; CREATE TABLE heap AS TABLE {name}")
    for column in columns_of(name, "BDNS"):
        db.execute(f"SELECT DISTINCT quote_literal({column}) FROM heap WHERE {column} IS NOT NULL")
        tests = [f"{operator} {literal}" for literal, in db for operator in ("=", "<>", "<", "<=", ">", ">=")]
        queries = [f"SELECT id FROM @ WHERE {column} {test} ORDER BY id" for test in tests + ["IS NULL", "IS NOT NULL"]]
        queries += [f"SELECT {function}({column}) FROM @" for function in ("min", "max") if column in columns_of(name, "DNS")]
        check_no_problem(f"{name}: pruning", [query for query in queries
                                              if not value(f"SELECT ARRAY({query.replace('@', name)}) = ARRAY({query.replace('@', 'heap')})")])


def compare_engines(name, table, stage, test="true"):
    source = f"(SELECT * FROM {name} WHERE {test})"
    check_no_problem(f"{name} {stage}: some rows", not value(f"SELECT count(*) FROM {source} r"))
    check_no_problem(f"{name} {stage}: Spark", difference(db, source, read_spark(f"SELECT * FROM {spark_name(name)} WHERE {test}")))
    if table.deltalake_reads:
        check_no_problem(f"{name} {stage}: deltalake", difference(db, source, query_deltalake(name, f"SELECT * FROM t WHERE {test}")))


def exercise(name, table):
    """Reads, changes and restores another engine's table."""
    subprocess.run(["chmod", "-R", "a+rwX", f"{ROOT}/{name}"], check=True)
    declare(name)
    compare_engines(name, table, "as written")
    check_pruning(name)
    original = value(f"SELECT max(snapshot_id) FROM lake.history('{name}')")
    db.execute("DROP TABLE IF EXISTS original; CREATE TABLE original AS TABLE heap")

    def check_model(stage, model):
        check_no_problem(f"{name} {stage}", value(f"SELECT ARRAY(SELECT r::text FROM {name} r ORDER BY id) <>"
                                                  f" ARRAY(SELECT r::text FROM {model} r ORDER BY id)"))

    for statement in (f"INSERT INTO @ SELECT id + 100, {', '.join(columns_of(name)[1:])} FROM @",
                      "UPDATE @ SET id = id + 1000 WHERE id % 2 = 1", "DELETE FROM @ WHERE id IN (2, 1101)"):
        db.execute(statement.replace("@", name) + ";" + statement.replace("@", "heap"))
    db.execute(f"""SELECT lake.set_properties('{name}', '{{"delta.checkpointInterval": "1"}}')""")
    check_model("after changes", "heap")
    compare_engines(name, table, "after changes")
    compare_engines(name, table, "with a filter", table.filter)
    check_pruning(name)
    db.execute(f"SELECT lake.rollback_to_snapshot('{name}', {original})")
    check_model("after a restore", "original")
    compare_engines(name, table, "after a restore")


def write_unusual_tables():
    for name, table in delta_tables.SPARK.items():
        for statement in table.script.split(";\n"):
            spark(statement.format(t=spark_name(name), tracked=spark_name("tracked")))
        exercise(name, table)
    for name, table in delta_tables.DELTALAKE.items():
        table.script(f"{ROOT}/{name}")
        exercise(name, table)


def check_row_tracking():
    """A restore has brought back the original row ids, and both engines assign new ones."""
    def row_ids(clause=""):
        rows = read_spark(f"SELECT id, _metadata.row_id FROM {spark_name('tracked')} {clause}")
        return dict(zip(rows["id"].to_pylist(), rows["row_id"].to_pylist()))

    before = row_ids("VERSION AS OF 1")
    db.execute("BEGIN; INSERT INTO tracked VALUES (50), (51)")
    spark(f"INSERT INTO {spark_name('tracked')} VALUES (52, NULL)")
    db.execute("COMMIT")
    spark(f"INSERT INTO {spark_name('tracked')} VALUES (53, NULL)")
    after = row_ids()
    check_no_problem("row ids", (len(set(after.values()) - {None}) != 16 or not before.items() <= after.items()) and after)


def check_cleanup():
    """Each engine reads and writes a table after the VACUUM and log cleanup of the others."""
    table, path = spark_name("cleaned"), f"{ROOT}/cleaned"

    def files():
        return {os.path.relpath(os.path.join(d, f), path) for d, _, names in os.walk(path)
                for f in names if f[0] != "."}

    def compare(stage, version):
        ours = f"(SELECT * FROM lake.at(NULL::cleaned, {version}))"
        check_no_problem(f"Spark {stage}",
                         difference(db, ours, read_spark(f"SELECT * FROM {table} VERSION AS OF {version}")))

    spark(f"""CREATE TABLE {table} USING delta TBLPROPERTIES (delta.enableDeletionVectors = true,
              delta.checkpointPolicy = 'v2', delta.checkpointInterval = 2) AS SELECT id FROM range(10)""")
    spark(f"DELETE FROM {table} WHERE id = 1")
    spark(f"DELETE FROM {table} WHERE id = 2")
    subprocess.run(["chmod", "-R", "a+rwX", ROOT], check=True)
    declare("cleaned")
    db.execute("""SET lakefdw.deletion_delay = 0; SELECT lake.set_properties('cleaned',
                  '{"delta.logRetentionDuration": "interval 0 days"}')""")
    by_spark = files()
    for statement in ("INSERT INTO cleaned VALUES (20)", "SELECT lake.rewrite_data_files('cleaned', options => '{\"rewrite-all\": true}')",
                      "INSERT INTO cleaned VALUES (21)", "INSERT INTO cleaned VALUES (22)",
                      "SELECT lake.expire_snapshots('cleaned', now(), 2)", "SELECT lake.process_deletions('s')"):
        db.execute(statement)
    check_no_problem("all of Spark's files have expired", by_spark & files() - {"_delta_log/_last_checkpoint"})
    spark("CLEAR CACHE")
    compare("reads the oldest version", 6)
    check_no_problem("deltalake reads after our cleanup",
                     difference(db, "cleaned", query_deltalake("cleaned", "SELECT * FROM t")))

    db.execute("TRUNCATE cleaned")
    db.execute("SELECT lake.expire_snapshots('cleaned', now())")
    spark(f"RESTORE {table} VERSION AS OF 7")
    db.execute("SELECT lake.process_deletions('s')")
    spark(f"INSERT INTO {table} VALUES (30)")
    check_no_problem("Spark restores queued files", value("SELECT sum(id) FROM cleaned") != 135)
    spark("SET spark.databricks.delta.retentionDurationCheck.enabled = false")
    spark(f"VACUUM {table} RETAIN 0 HOURS")
    db.execute("DELETE FROM cleaned WHERE id = 30")
    db.execute("SELECT lake.expire_snapshots('cleaned', now())")
    db.execute("SELECT lake.process_deletions('s')")
    compare("reads after both have vacuumed", value("SELECT max(snapshot_id) FROM lake.snapshots('cleaned')"))

    declare("plain", "id bigint", """, properties '{"delta.checkpointInterval": "2", "delta.logRetentionDuration": "interval 0 days"}'""")
    for _ in range(2):
        change("plain", "INSERT INTO plain VALUES (1), (2)", "UPDATE plain SET id = id + 1", "DELETE FROM plain WHERE id = 2",
               "SELECT lake.expire_snapshots('plain', now())", "SELECT lake.process_deletions('s')")
        deltalake.write_deltalake(f"{ROOT}/plain", pa.table({"id": [7]}), mode="append")
        other = deltalake.DeltaTable(f"{ROOT}/plain")
        other.optimize.compact()
        other.vacuum(0, dry_run=False, enforce_retention_duration=False)
        other.create_checkpoint()
        other.cleanup_metadata()
    change("plain", "SELECT lake.expire_snapshots('plain', now())", "SELECT lake.process_deletions('s')")


os.umask(0)
db = connect()
db.execute("CREATE EXTENSION lakefdw; CREATE TYPE pair AS (x int, y text)")
db.execute("CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS (allowed_locations %s)", [sys.argv[1]])
with subprocess.Popen([sys.argv[2], HERE + "/delta_spark.py"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                      text=True) as spark_process:
    for part in (write_spark_tables, write_types, write_partitions, write_concurrently, check_with_spark,
                 write_unusual_tables, check_row_tracking, check_cleanup):
        part()
    delta_changes.run(sys.modules[__name__])
finish()
