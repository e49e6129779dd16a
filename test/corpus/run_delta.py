"""Reads the Delta tables of a corpus through SQL.

    run_delta.py [PATTERN...]

For each table, this compares
  - the file and row counts of every version with the table's .expected.json file,
  - every row of the latest version with the deltalake package, and
  - queries for each column's extreme values with and without pruning.

delta_decisions.tsv lists the exceptions: a table, a check, a regular expression for
its outcome, and the reason.  An exception that no longer applies is a failure.
"""

import csv
import json
import os
import re
import shutil
import sys
import tempfile

import deltalake
import psycopg2

import checks
from delta_rows import difference, quote, read_deltalake

HERE = os.path.dirname(os.path.abspath(__file__))
CORPUS = os.environ["LAKEFDW_CORPUS"]


def check_versions(cursor, name):
    with open(os.path.join(CORPUS, name + ".expected.json"), encoding="utf-8") as file:
        versions = json.load(file).get("versions") or []
    for version in versions:
        cursor.execute("SELECT count(*) FROM lake.data_files('t', %s)", [version["version"]])
        if cursor.fetchone()[0] != version["live_files"]:
            return "wrong number of files in version %d" % version["version"]
        if version.get("rows") is not None:
            cursor.execute("SELECT count(*) FROM lake.at(NULL::t, %s)", [version["version"]])
            if cursor.fetchone()[0] != version["rows"]:
                return "wrong number of rows in version %d" % version["version"]
    cursor.execute("SELECT count(*) FROM lake.snapshots('t'), lake.history_graph('t')")
    return None


def read_reference(location):
    """deltalake rejects these features by name, but can read most tables that have them.
    Give it a copy whose protocol does not list them."""
    try:
        return read_deltalake(location)
    except Exception as error:
        if not re.search("TypeWidening|VariantShredding", str(error)):
            raise
    table = deltalake.DeltaTable(location)
    features = [name for name in table.protocol().reader_features
                if not re.match("typeWidening|variantShredding", name, re.I)]
    protocol = {"minReaderVersion": 3, "minWriterVersion": 7,
                "readerFeatures": features, "writerFeatures": features}
    with tempfile.TemporaryDirectory() as copy:
        shutil.copytree(location, copy, dirs_exist_ok=True)
        with open("%s/_delta_log/%020d.json" % (copy, table.version() + 1), "w") as file:
            json.dump({"protocol": protocol}, file)
        return read_deltalake(copy)


def check_rows(cursor, name):
    cursor.execute("SELECT sum(length(t::text)) FROM t")
    try:
        expected = read_reference(os.path.join(CORPUS, name))
    except BaseException as error:  # includes Rust panics
        return "deltalake: %s" % error
    return difference(cursor, "t", expected)


def check_pruning(cursor, name):
    cursor.execute("""SELECT attname FROM pg_attribute JOIN pg_type y ON y.oid = atttypid
                      WHERE attrelid = 't'::regclass AND attnum > 0 AND typcategory IN ('N', 'S', 'D')""")
    for column, in cursor.fetchall():
        column = quote(column)
        cursor.execute(f"SELECT DISTINCT {column}::text FROM t LIMIT 20")
        values = [value for value, in cursor]
        cursor.execute(f"SELECT min({column})::text, max({column})::text FROM t")
        for value in set(values + list(cursor.fetchone())):
            test = "IS NULL" if value is None else cursor.mogrify("= %s", [value]).decode()
            cursor.execute(f"""SELECT (SELECT count(*) FROM t WHERE {column} {test}) =
                                      (SELECT count(*) FILTER (WHERE {column} {test}) FROM t)""")
            if not cursor.fetchone()[0]:
                return f"wrong count for {column} {test}"
    return None


def check_open(cursor, name):
    cursor.execute("DROP FOREIGN TABLE IF EXISTS t")
    cursor.execute("CREATE FOREIGN TABLE t () SERVER delta_corpus OPTIONS (format 'delta', location %s)",
                   [os.path.join(CORPUS, name)])


def outcomes(cursor, name):
    """Yields (check, None or what went wrong)."""
    for check in (check_open, check_versions, check_rows, check_pruning):
        label = check.__name__.removeprefix("check_")
        try:
            yield label, check(cursor, name)
        except psycopg2.Error as error:
            yield label, "%s %s" % (error.pgcode, error.diag.message_primary)
            if check is not check_versions:
                return


def main():
    with open(os.path.join(HERE, "delta_decisions.tsv"), encoding="utf-8") as file:
        decisions = {(row[0], row[1]): row[2]
                     for row in csv.reader(file, delimiter="\t", quoting=csv.QUOTE_NONE)}
    connection = psycopg2.connect(dbname="postgres")
    connection.autocommit = True
    cursor = connection.cursor()
    cursor.execute("CREATE EXTENSION IF NOT EXISTS lakefdw; CREATE SCHEMA IF NOT EXISTS delta_corpus;"
                   "SET search_path = delta_corpus; SET lakefdw.truncate_nanoseconds = on")
    cursor.execute("CREATE SERVER IF NOT EXISTS delta_corpus FOREIGN DATA WRAPPER lakefdw "
                   "OPTIONS (allowed_locations %s)", [CORPUS])
    names = sorted(os.path.relpath(root, CORPUS) for root, directories, _ in os.walk(CORPUS)
                   if "_delta_log" in directories and re.search("|".join(sys.argv[1:]), root))
    compared = 0
    for name in names:
        for label, outcome in outcomes(cursor, name):
            wanted = decisions.get((name, label))
            compared += label == "rows" and outcome is None
            checks.check(f"{name} {label}",
                         outcome is None if wanted is None else re.search(wanted, outcome or "", re.S),
                         " ".join(str(outcome).split()))
    print("%d Delta tables, of which %d have the same rows in deltalake" % (len(names), compared))
    checks.finish()


main()
