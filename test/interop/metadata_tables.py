"""Compares the metadata functions with Spark's metadata tables.

    metadata_tables.py WAREHOUSE SPARK_JAR

WAREHOUSE was written by write_lake.py, and compare.py has mapped it: its tables
are in schemas named fresh.NAMESPACE.
"""

import decimal
import json
import sys

import rows
from checks import check, finish, literal, psql, quoted
from rows import canonical, key

# Functions that describe the whole table and take no snapshot argument.
OF_TABLE = ("snapshots", "history", "refs", "metadata_log_entries")
SPARK_HISTORY = ("made_current_at", "snapshot_id", "parent_id", "is_current_ancestor")
OF_VERSION = ("files", "data_files", "delete_files", "entries", "manifests",
              "partitions")


def plain(value):
    """Converts a Spark value to its JSON form; maps and structs become
    objects.
    """
    if hasattr(value, "asDict"):
        value = value.asDict(recursive=False)
    if isinstance(value, dict):
        return {str(k): plain(v) for k, v in value.items()}
    if isinstance(value, (list, tuple)):
        return [plain(v) for v in value]
    if isinstance(value, (bytes, bytearray)):
        return bytes(value).hex()
    return canonical(value)


def without_scheme(row):
    """Strips "file:", since the newest metadata file may be reported without
    it.
    """
    if "file" in row:
        row["file"] = row["file"].removeprefix("file:")
    return row


def ours_plain(value):
    if isinstance(value, dict):
        return {k: ours_plain(v) for k, v in value.items()}
    if isinstance(value, list):
        return [ours_plain(v) for v in value]
    if isinstance(value, str) and value.startswith("\\x"):
        return value[2:]
    return canonical(value)


def common(ours, theirs):
    """Drops the partition columns that Spark omits for unpartitioned tables."""
    if isinstance(theirs, dict) and isinstance(ours, dict):
        return {k: common(v, theirs[k]) for k, v in ours.items()
                if k in theirs or k not in ("partition", "spec_id")}
    if isinstance(theirs, list) and isinstance(ours, list) and \
            len(ours) == len(theirs):
        return [common(a, b) for a, b in zip(ours, theirs)]
    return ours


def compare(spark, name, function, relation, frame, snapshot=None):
    """Compares one metadata table.  The table's name is relation in PostgreSQL
    and frame in Spark.
    """
    # After the source column of an old partition field is dropped, Iceberg 1.12
    # shows no bounds for the field, and does not merge partitions as we do.
    if "cases.spec_evolution" in name and function in ("manifests", "partitions"):
        return
    version = call = ""
    if snapshot is not None:
        version, call = "VERSION AS OF %d" % snapshot, ", %d" % snapshot
    selection = spark.session.sql("SELECT * FROM %s.%s %s" % (frame, function, version))
    theirs = [plain(row) for row in selection.collect()]
    if function == "snapshots":
        # lake.snapshots omits the conflict filters, which contain column values.
        for row in theirs:
            (row["summary"] or {}).pop("lakefdw.conflict-filters", None)
    status, out, err = psql(
        "COPY (SELECT to_jsonb(r) FROM lake.%s(%s%s) r) TO STDOUT"
        " (FORMAT csv, DELIMITER E'\\x02', QUOTE E'\\x01');"
        % (function, literal(relation), call))
    if status != 0:
        check(name, False, err)
        return
    ours = [ours_plain(json.loads(line, parse_float=decimal.Decimal))
            for line in out.split("\n") if line]
    if function == "history":
        # Spark has neither the audit trail's columns nor its rows.
        ours = [{column: row[column] for column in SPARK_HISTORY}
                for row in ours if row["snapshot_id"] is not None]
    if function not in ("snapshots", "history", "metadata_log_entries"):
        ours.sort(key=sort_key)
        theirs.sort(key=sort_key)
    ours = [common(a, b) for a, b in zip(ours, theirs)] + ours[len(theirs):]
    ours, theirs = map(list, (map(without_scheme, ours),
                              map(without_scheme, theirs)))
    if list(map(key, ours)) == list(map(key, theirs)):
        check(name, True)
        return
    check(name, False, "%d rows, %d expected; %s" % (
        len(ours), len(theirs), "; ".join(differences(ours, theirs)[:4])))


def sort_key(row):
    for column in ("file_path", "path", "name"):
        if column in row:
            return str(row[column])
    if "data_file" in row:
        return "%s %s" % (row["data_file"]["file_path"], row["status"])
    return key(row.get("partition")) + key(row.get("record_count"))


def differences(ours, theirs, path=""):
    if isinstance(ours, dict) and isinstance(theirs, dict):
        return [d for k in sorted(set(ours) | set(theirs))
                for d in differences(ours.get(k, "(absent)"),
                                     theirs.get(k, "(absent)"),
                                     path + "." + k)]
    if isinstance(ours, list) and isinstance(theirs, list) and \
            len(ours) == len(theirs):
        return [d for i, (a, b) in enumerate(zip(ours, theirs))
                for d in differences(a, b, "%s[%d]" % (path, i))]
    if ours == theirs:
        return []
    return ["%s is %s, expected %s" % (path, ours, theirs)]


def compare_table(spark, name, relation, frame):
    """Compares all of a table's metadata tables, at each of its snapshots."""
    for function in OF_TABLE + OF_VERSION:
        compare(spark, "lake.%s of %s" % (function, name), function, relation,
                frame)
    for row in spark.session.sql("SELECT snapshot_id FROM %s.snapshots"
                                 % frame).collect():
        for function in OF_VERSION:
            compare(spark, "lake.%s of %s at %d" % (
                function, name, row.snapshot_id), function, relation, frame,
                row.snapshot_id)


def main():
    import write_lake

    warehouse, jar = sys.argv[1:3]
    write_lake.WAREHOUSE, write_lake.JAR = warehouse, jar
    spark = write_lake.Spark()
    for space, table in rows.tables(warehouse):
        # Skip the random tables, which compare.py mapped in another schema.
        if space == "random" or not rows.is_for_spark(warehouse, space, table):
            continue
        compare_table(spark, "%s.%s" % (space, table), "%s.%s" % (
            quoted("fresh." + space), quoted(table)),
            "lake.%s.`%s`" % (space, table))
    spark.session.stop()
    finish()


if __name__ == "__main__":
    main()
