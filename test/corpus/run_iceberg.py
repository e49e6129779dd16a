"""Reads the Iceberg tables of a corpus through SQL, and compares row counts,
null counts and digests with each table's .expected.json file.

"make check-corpus" starts the server and runs this script.  To read a
snapshot, the script copies the newest metadata file, makes that snapshot
current, and maps the copy with metadata_location.  The file
iceberg_decisions.json overrides expected outcomes, and maps files that are
outside a table's location.
"""

import glob
import gzip
import json
import os
import shutil
import subprocess
import sys

from checks import check, finish, literal, psql, quoted

CORPUS = os.environ["LAKEFDW_CORPUS"]
WORK = os.environ["LAKE_WORK"]
HERE = os.path.dirname(os.path.abspath(__file__))
COUNTED = ("agree", "only_duckdb", "disagree")
# Default errors for the other verdicts: the data files are ORC, or are
# missing from the corpus.
DEFAULT_ERRORS = {"not_parquet": "is not supported", "none": "does not exist"}
# Types that PostgreSQL formats in the same way as the reference readers.
DIGESTED = ("int", "long", "string", "date", "boolean")

with open(os.path.join(HERE, "iceberg_decisions.json"),
          encoding="utf-8") as decisions_file:
    DECISIONS = json.load(decisions_file)


def expectations():
    """Returns sorted (relative table directory, expected values) pairs."""
    found = []
    for root, directories, files in os.walk(CORPUS):
        directories.sort()
        for name in files:
            if not name.endswith(".expected.json"):
                continue
            directory = os.path.join(root, name[:-len(".expected.json")])
            if not os.path.isdir(os.path.join(directory, "metadata")):
                continue
            with open(os.path.join(root, name), encoding="utf-8") as file:
                value = json.load(file)
            if "snapshots" in value:
                found.append((os.path.relpath(directory, CORPUS), value))
    return sorted(found, key=lambda pair: pair[0])


def read_metadata(path):
    with open(path, "rb") as file:
        data = file.read()
    if data[:2] == b"\x1f\x8b":
        data = gzip.decompress(data)
    return json.loads(data)


def set_snapshot(metadata, snapshot_id, directory):
    """Writes a copy of the metadata whose current snapshot is snapshot_id."""
    metadata = dict(metadata)
    metadata["current-snapshot-id"] = int(snapshot_id)
    if metadata.get("refs"):
        metadata["refs"] = dict(metadata["refs"])
        metadata["refs"]["main"] = {"snapshot-id": int(snapshot_id),
                                    "type": "branch"}
    os.makedirs(directory + "/metadata", exist_ok=True)
    path = directory + "/metadata/%s.metadata.json" % snapshot_id
    with open(path, "w", encoding="utf-8") as file:
        json.dump(metadata, file)
    return path


def columns_sql(columns, types, no_digest):
    """Returns SQL aggregates for the row count, and for each column's null
    count and digest.  The digest is empty if it cannot be compared.
    """
    parts = ["count(*)"]
    for column in columns:
        name = quoted(column["name"])
        parts.append("count(*) - count(%s)" % name)
        if types[column["id"]].startswith(DIGESTED) and \
                "sorted_digest" in column and \
                column["name"] not in no_digest:
            parts.append(
                "encode(sha256(convert_to(coalesce(string_agg(%s::text"
                " || E'\\n', '' ORDER BY %s::text COLLATE \"C\"), ''),"
                " 'UTF8')), 'hex')" % (name, name))
        else:
            parts.append("''")
    return parts


def check_columns(name, table, snapshot, types, no_digest):
    # Match columns by name; the expected values use the current schema.
    _, declared, _ = psql("SELECT attname FROM pg_attribute WHERE attrelid ="
                          " '%s'::regclass AND attnum > 0;" % table)
    columns = [c for c in snapshot.get("columns", [])
               if c["name"] in declared.split("\n") and c["id"] in types]
    if not columns:
        return
    status, out, err = psql("SELECT %s FROM %s;" % (
        ", ".join(columns_sql(columns, types, no_digest)), table))
    if status != 0:
        check(name + " columns", False, err)
        return
    values = out.rstrip("\n").split("|")
    for i, column in enumerate(columns):
        nulls, digest = values[1 + 2 * i], values[2 + 2 * i]
        check("%s %s" % (name, column["name"]),
              int(nulls) == column["nulls"] and
              (digest == "" or digest == column["sorted_digest"]),
              "%s NULLs, digest %s, expected %s, %s" % (
                  nulls, digest, column["nulls"],
                  column.get("sorted_digest")))


def check_snapshot(name, table, snapshot, path, path_map, decision, types):
    status, _, err = psql(
        "CREATE FOREIGN TABLE %s () SERVER corpus OPTIONS"
        " (metadata_location %s, path_map %s);"
        % (table, literal(path), literal(path_map)))
    if status == 0:
        status, out, err = psql("SELECT count(*) FROM %s;" % table)
    if decision.get("metadata_only"):
        check(name + " rows", status == 0 and
              out.split() == [str(snapshot["rows"])], err or out)
        return
    if status == 0:
        status, more, err = psql("SELECT count(lake_row) FROM %s lake_row;" % table)
        out += more
    if "error" in decision:
        check(name + " is rejected", status != 0 and decision["error"] in err,
              err or "no error")
        return
    if status != 0:
        check(name, False, err)
        return
    # count(*) may be answered from metadata; count(lake_row) reads the files.
    check(name + " rows", out.split() == [str(snapshot["rows"])] * 2,
          "%s, expected %d" % (out.split(), snapshot["rows"]))
    check_columns(name, table, snapshot, types,
                  decision.get("no_digest", ()))


def check_table(number, directory, expected):
    decision = DECISIONS.get(directory, {})
    copy = "%s/corpus-%d" % (WORK, number)
    shutil.copytree(os.path.join(CORPUS, directory), copy)
    metadata = read_metadata("%s/metadata/%s"
                             % (copy, expected["current_metadata"]))
    maps = ["%s=%s" % (metadata["location"].rstrip("/"), copy)]
    for i, (prefix, target) in enumerate(
            decision.get("path_map", {}).items()):
        maps.append("%s=%s-%d" % (prefix, copy, i))
        shutil.copytree(os.path.join(CORPUS, directory, target),
                        "%s-%d" % (copy, i))
    subprocess.run(["chmod", "-R", "a+rX", copy, *glob.glob(copy + "-*")], check=True)
    types = {f["id"]: str(f["type"]) for f in expected.get("schema", [])}
    for i, snapshot in enumerate(expected["snapshots"]):
        one = dict(decision, **decision.get("snapshots", {}).get(
            snapshot["snapshot_id"], {}))
        if snapshot.get("verdict") not in COUNTED and "rows" not in one:
            one.setdefault("error", DEFAULT_ERRORS[snapshot["verdict"]])
        if snapshot.get("rows") is None:
            snapshot["rows"] = one.get("rows")
        path = set_snapshot(metadata, snapshot["snapshot_id"],
                            "%s/work-%d" % (WORK, number))
        check_snapshot("%s@%s" % (directory, snapshot["snapshot_id"]),
                       "corpus_%d_%d" % (number, i), snapshot, path,
                       ",".join(maps), one, types)


def main():
    os.umask(0o022)  # the server may run as another user
    status, _, err = psql("""
        CREATE EXTENSION lakefdw;
        CREATE SERVER corpus FOREIGN DATA WRAPPER lakefdw
            OPTIONS (catalog 'file', warehouse %s);""" % literal(WORK))
    if status != 0:
        sys.exit(err)
    wanted = sys.argv[1:]
    for number, (directory, expected) in enumerate(expectations()):
        if not wanted or directory in wanted:
            check_table(number, directory, expected)
    finish()


if __name__ == "__main__":
    main()
