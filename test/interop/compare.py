"""Compares lakefdw's query results with those of Spark and PyIceberg.

    compare.py WAREHOUSE SPARK_JAR SAMPLE_LAKE

WAREHOUSE was just written by write_lake.py; SAMPLE_LAKE is the repository's
copy of an earlier run, which must hold the same rows.  The server is found
through PGHOST and the other libpq environment variables.
"""

import glob
import json
import os
import random
import re
import sys

import rows
import write_lake
from checks import check, finish, literal, psql, quoted
from rows import canonical, our_rows, same, spark_rows

WAREHOUSE, JAR, SAMPLE = sys.argv[1:4]
# Tables that lakefdw cannot read, and text that the error must contain.
REJECTED = {"cases.orc_files": "ORC", "py.odd": "UTF-8"}
SEED = int(os.environ.get("INTEROP_SEED", "20260301"))

# Spark 3.5.6 with Iceberg 1.10.0 fails with a NullPointerException if a column
# used by an old partition field or an equality delete has been dropped.  Its
# results also vary between runs if equality IDs are not in schema order.  We
# use PyIceberg for the partition case, and hard-code the rows of the others.
NOT_SPARK = {"cases.spec_evolution"}
KNOWN = {
    "cases.eq_dropped_key": [{"val": "a"}, {"val": "c"}],
    "cases.eq_order": [
        {"payload": "y", "id": canonical(2), "pdate": "2026-01-01"},
        {"payload": "z", "id": canonical(1), "pdate": "2026-01-02"}],
}


def set_up():
    status, _, err = psql("""
        CREATE EXTENSION lakefdw;
        CREATE SERVER fresh FOREIGN DATA WRAPPER lakefdw
            OPTIONS (catalog 'file', warehouse {0});
        CREATE SERVER sample FOREIGN DATA WRAPPER lakefdw
            OPTIONS (catalog 'file', warehouse {1}, path_map {2});
        """.format(literal(WAREHOUSE), literal(SAMPLE),
                   literal("file:///srv/lake=" + SAMPLE)))
    if status != 0:
        sys.exit(err)
    for space in sorted({space for space, _ in rows.tables(WAREHOUSE)}):
        for server in ("fresh", "sample"):
            schema = quoted("%s.%s" % (server, space))
            status, _, err = psql(
                "CREATE SCHEMA %s; IMPORT FOREIGN SCHEMA %s FROM SERVER %s"
                " INTO %s;" % (schema, quoted(space), server, schema))
            check("import %s from %s" % (space, server), status == 0, err)


def pyiceberg_rows(metadata):
    from pyiceberg.table import StaticTable

    return [{k: canonical(v) for k, v in row.items()} for row in
            StaticTable.from_metadata(metadata).scan().to_arrow()
            .to_pylist(maps_as_pydicts="strict")]


def newest(space, table):
    return max(glob.glob("%s/%s/%s/metadata/*.metadata.json" % (
        WAREHOUSE, space.replace(".", "/"), table)), key=lambda path: int(
            re.match(r"v?(\d+)", os.path.basename(path))[1]))


def compare_current(spark):
    for space, table in rows.tables(WAREHOUSE):
        name = "%s.%s" % (space, table)
        fresh = "%s.%s" % (quoted("fresh." + space), quoted(table))
        ours, err = our_rows(fresh)
        if name in REJECTED:
            check(name + " is rejected",
                  ours is None and REJECTED[name] in err, err or "no error")
            continue
        if not rows.is_for_spark(WAREHOUSE, space, table) or \
                name in NOT_SPARK:
            theirs = pyiceberg_rows(newest(space, table))
        elif name in KNOWN:
            theirs = KNOWN[name]
        else:
            theirs = spark_rows(spark, "SELECT * FROM lake.%s.`%s`"
                                % (space, table))
        same(name, ours, theirs, err)
        again, err = our_rows("%s.%s" % (quoted("sample." + space),
                                         quoted(table)))
        same(name + " in the repository's lake", again, theirs, err)


def compare_versions(spark):
    """Compares the row count of each metadata file with Spark's time travel."""
    number = 0
    for space, table in rows.tables(WAREHOUSE):
        if not rows.is_for_spark(WAREHOUSE, space, table) or \
                "%s.%s" % (space, table) in REJECTED:
            continue
        for path in sorted(glob.glob("%s/%s/%s/metadata/v*.metadata.json" % (
                WAREHOUSE, space.replace(".", "/"), table))):
            if ".gz." in path:
                continue
            with open(path, encoding="utf-8") as file:
                snapshot = json.load(file).get("current-snapshot-id", -1)
            number += 1
            status, out, err = psql("""
                CREATE FOREIGN TABLE version_%d () SERVER fresh
                    OPTIONS (metadata_location %s);
                SELECT count(*) FROM version_%d;
                """ % (number, literal(path), number))
            expected = 0
            if "%s.%s" % (space, table) in NOT_SPARK:
                expected = len(pyiceberg_rows(path))
            elif "%s.%s" % (space, table) in KNOWN:
                continue
            elif snapshot not in (-1, None):
                expected = spark.session.read.option(
                    "snapshot-id", str(snapshot)).table(
                        "lake.%s.`%s`" % (space, table)).count()
            check("%s.%s at %s" % (space, table, os.path.basename(path)),
                  status == 0 and int(out) == expected,
                  "%s, expected %d; %s" % (out.strip(), expected, err))


class Predicates:
    """Generates random conditions that mean the same in both SQL dialects."""

    LITERALS = {
        "i": ["-1", "0", "7", "34", "2147483647", "-11"],
        "l": ["-1", "0", "34", "9223372036854775807", "-5000000000"],
        "f": ["0", "1.5", "-0.25", "NAN"],
        "n": ["0.00", "12.34", "-1.28", "499.99"],
        "t": ["''", "'a'", "'iceberg'", "'zz'", "'Z'"],
        "d": ["date '1969-12-31'", "date '1970-01-01'",
              "date '2026-03-01'"],
        "ts": ["timestamp '1969-12-31 23:59:59'",
               "timestamp '2026-03-01 12:00:00'"],
    }

    def __init__(self, seed):
        self.random = random.Random(seed)

    def leaf(self):
        pick = self.random.choice
        column = pick(list(self.LITERALS))
        values = self.LITERALS[column]
        kind = self.random.randrange(7)
        if kind == 0:
            return "%s IS %sNULL" % (column, pick(["", "NOT "]))
        if kind == 1:
            return "%s %sIN (%s)" % (column, pick(["", "NOT "]), ", ".join(
                self.random.sample(values, 2)))
        if kind == 2:
            return "%s BETWEEN %s AND %s" % (column, pick(values),
                                             pick(values))
        if kind == 3:
            return "t %sLIKE %s" % (pick(["", "NOT "]), pick(
                ["'a%'", "'%e%'", "'i_e%'", "'%g'", "''", "'%'"]))
        if kind == 4:
            return pick(["b", "NOT b"])
        return "%s %s %s" % (column, pick(["=", "<>", "<", "<=", ">", ">="]),
                             pick(values))

    def tree(self, depth=0):
        kind = self.random.randrange(5) if depth < 3 else 0
        if kind < 2:
            return self.leaf()
        if kind == 2:
            return "NOT (%s)" % self.tree(depth + 1)
        return "(%s %s %s)" % (self.tree(depth + 1),
                               "AND" if kind == 3 else "OR",
                               self.tree(depth + 1))


def compare_predicates(spark):
    """Compares random filters on partitioned tables with random rows and
    deletes.
    """
    write = random.Random(SEED)
    words = ["", "a", "ab", "iceberg", "ice", "caf\u00e9", "zz", "Z", "g"]

    def row(i):
        def maybe(value):
            return "NULL" if write.random() < 0.15 else value
        return "(%d, %s, %s, %s, %s, %s, %s, %s, %s)" % (
            i, maybe(str(write.choice([-1, 0, 7, 34, -11, 2147483647,
                                       write.randrange(-50, 50)]))),
            maybe("%dL" % write.choice([-1, 0, 34, 9223372036854775807,
                                        write.randrange(-10**10, 10**10)])),
            maybe("double('%s')" % write.choice(
                ["NaN", "0", "-0", "1.5", "-0.25", "Infinity",
                 repr(write.uniform(-9, 9))])),
            maybe("cast(%s AS decimal(9,2))" % write.choice(
                ["0", "12.34", "-1.28", str(write.randrange(0, 500))])),
            maybe("'%s'" % write.choice(words)),
            maybe("date'%s'" % write.choice(
                ["1969-12-31", "1970-01-01", "2026-03-01", "2026-03-02"])),
            maybe("timestamp'%s'" % write.choice(
                ["1969-12-31 23:59:59", "2026-03-01 12:00:00",
                 "2026-03-01 11:59:59.999999", "2030-01-01 00:00:00"])),
            maybe(write.choice(["true", "false"])))

    specs = ("", "PARTITIONED BY (bucket(3, i), t)",
             "PARTITIONED BY (truncate(10, i), months(d))",
             "PARTITIONED BY (days(ts), b)", "PARTITIONED BY (n)",
             "PARTITIONED BY (truncate(1, t), bucket(2, l))")
    spark.run("CREATE NAMESPACE IF NOT EXISTS random")
    for number, spec in enumerate(specs):
        version = 2 + number % 2
        spark.run("""
            CREATE TABLE random.t%d (id int, i int, l bigint, f double,
                n decimal(9,2), t string, d date, ts timestamp_ntz, b boolean)
            USING iceberg %s TBLPROPERTIES ('format-version'='%d', %s,
                'write.distribution-mode'='none',
                'write.spark.fanout.enabled'='true')"""
                  % (number, spec, version, write_lake.MOR))
        for start in (0, 100):
            spark.run("INSERT INTO random.t%d VALUES %s" % (
                number, ", ".join(row(start + i) for i in range(100))))
        predicates = Predicates(SEED + number)
        spark.run("DELETE FROM random.t%d WHERE %s"
                  % (number, predicates.leaf().replace(
                      "NAN", "double('NaN')").replace(
                          "timestamp '", "timestamp_ntz '")),
                  "DELETE FROM random.t%d WHERE id %% 13 = 5" % number)
        psql("""CREATE SCHEMA IF NOT EXISTS random;
            IMPORT FOREIGN SCHEMA random LIMIT TO (t%d) FROM SERVER fresh
            INTO random;""" % number)
        # Let Spark filter an in-memory copy.  Iceberg 1.10.0 fails with a
        # NullPointerException on LIKE 'a%' if a partition value is NULL.
        everything = spark.session.table("lake.random.t%d" % number)
        everything.localCheckpoint().createOrReplaceTempView("plain")
        for _ in range(40):
            condition = predicates.tree()
            status, out, err = psql(
                "SELECT id FROM random.t%d WHERE %s ORDER BY id;"
                % (number, condition.replace("NAN", "float8 'NaN'")))
            theirs = [str(r.id) for r in spark.session.sql(
                "SELECT id FROM plain WHERE %s ORDER BY id"
                % condition.replace("timestamp '", "timestamp_ntz '")
                .replace("NAN", "double('NaN')")).collect()]
            check("random.t%d WHERE %s" % (number, condition),
                  status == 0 and out.split() == theirs,
                  "%s, expected %s; %s" % (out.split(), theirs, err))


def main():
    write_lake.WAREHOUSE, write_lake.JAR = WAREHOUSE, JAR
    spark = write_lake.Spark()
    set_up()
    compare_current(spark)
    compare_versions(spark)
    compare_predicates(spark)
    spark.session.stop()
    finish()


if __name__ == "__main__":
    main()
