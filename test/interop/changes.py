"""Compares lake.changes with Spark's create_changelog_view on random
histories.

    changes.py WAREHOUSE SPARK_JAR

Spark's procedure does not support snapshots with delete files.  For those,
applying our changes to one version, as Spark reads it, must produce the other
version.  INTEROP_SEED sets the random seed.
"""

import os
import random
import sys

import write_lake
from checks import check, finish, literal, psql
from histories import History
from rows import our_rows, same, spark_rows

WAREHOUSE = sys.argv[1]
SEED = int(os.environ.get("INTEROP_SEED", "20260301"))
COMMITS = 12
# name -> (format version, partitioning, whether to write delete files)
HISTORIES = {
    "v1": (1, "PARTITIONED BY (grp)", False),
    "v2": (2, "", False),
    "v3": (3, "PARTITIONED BY (bucket(2, id))", False),
    "v2_deletes": (2, "PARTITIONED BY (grp)", True),
    "v3_deletes": (3, "", True),
}


def ours(name, before, after, more=""):
    return our_rows("""(SELECT (c."row").*, _change_type, _change_ordinal,
        _commit_snapshot_id FROM lake.changes(NULL::%s, %s, %d%s) c)"""
                    % (name, before or "NULL", after, more))


def theirs(spark, name, before, after, more=""):
    options = {"end-snapshot-id": after}
    if before:
        options["start-snapshot-id"] = before
    spark.run("""CALL lake.system.create_changelog_view(table => '%s',
        changelog_view => 'seen', options => map(%s)%s)""" % (
            name, ", ".join("'%s', '%d'" % item for item in options.items()),
            more))
    found = spark_rows(spark, "SELECT * FROM seen")
    for row in found:
        row["_change_type"] = row["_change_type"].lower()
    return found


def without_snapshots(found):
    """Removes the columns that identify the commit.  For net changes, Spark
    may report the snapshot of a change that was canceled out.
    """
    for row in found or []:
        del row["_change_ordinal"], row["_commit_snapshot_id"]
    return found


def compare_changelogs(spark, name, before, after):
    label = "%s from %s to %d" % (name, before, after)
    found, err = ours(name, before, after)
    same(label, found, theirs(spark, name, before, after), err)
    found, err = ours(name, before, after, ", '{id}'")
    same(label + " with updates", found,
         theirs(spark, name, before, after,
                ", identifier_columns => array('id')"), err)
    found, err = ours(name, before, after, ", net => true")
    same(label + ", net", without_snapshots(found), without_snapshots(
        theirs(spark, name, before, after, ", net_changes => true")), err)


def version(spark, name, snapshot):
    return spark_rows(spark, "SELECT * FROM %s VERSION AS OF %d"
                      % (name, snapshot)) if snapshot else []


def compare_versions(spark, name, before, after):
    for more in "", ", net => true":
        found, err = ours(name, before, after, more)
        label = "%s from %s to %d%s" % (name, before, after, more)
        if found is None:
            check(label, False, err)
            continue
        old, new = version(spark, name, before), version(spark, name, after)
        for row in without_snapshots(found):
            side = old if row.pop("_change_type") == "insert" else new
            side.append(row)
        same(label, old, new)


def compare_history(spark, name, format_version, spec, deletes):
    history = History(spark, name, format_version, spec, deletes, SEED)
    kinds = [history.commit() for _ in range(COMMITS)]
    print("  %s: %s" % (name, " ".join(kinds)))
    status, _, err = psql("IMPORT FOREIGN SCHEMA changes LIMIT TO (%s)"
                          " FROM SERVER changes INTO changes;"
                          % name.split(".")[1])
    check("import " + name, status == 0, err)
    spark.run("REFRESH TABLE " + name)
    versions = [None] + [int(row["snapshot_id"]) for row in spark_rows(
        spark, "SELECT snapshot_id FROM %s.snapshots ORDER BY committed_at"
        % name)]
    compare = compare_versions if deletes else compare_changelogs
    compare(spark, name, None, versions[-1])
    chosen = random.Random("%d %s" % (SEED, name))
    for _ in range(4):
        i, j = sorted(chosen.sample(range(len(versions)), 2))
        compare(spark, name, versions[i], versions[j])


def main():
    status, _, err = psql("""
        CREATE EXTENSION IF NOT EXISTS lakefdw;
        CREATE SERVER changes FOREIGN DATA WRAPPER lakefdw
            OPTIONS (catalog 'file', warehouse %s);
        CREATE SCHEMA changes;""" % literal("file://" + WAREHOUSE))
    if status != 0:
        sys.exit(err)
    spark = write_lake.Spark()
    for name, how in HISTORIES.items():
        compare_history(spark, "changes." + name, *how)
    spark.session.stop()
    finish()


if __name__ == "__main__":
    main()
