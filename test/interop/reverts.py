"""Reverts the commits of PyIceberg or deltalake, and others that precede them.

    reverts.py DIRECTORY pyiceberg|deltalake

Both the server and the caller must be able to write to DIRECTORY.  PyIceberg uses
the hosted catalog of the database PGDATABASE, or the REST catalog REVERTS_REST_URI.
"""

import glob
import os
import re
import sys

import psycopg2
import pyarrow as pa
import pyarrow.parquet as pq

from checks import check, check_equal, finish

ROOT = sys.argv[1]
REST_URI = os.environ.get("REVERTS_REST_URI")
SCHEMA = pa.schema([("id", pa.int64()), ("v", pa.string())])


def data(text):
    """Converts "1a 2b" to two rows."""
    return pa.Table.from_pylist([{"id": int(row[:-1]), "v": row[-1]} for row in text.split()], SCHEMA)


def column(query):
    db.execute(query)
    return [row[0] for row in db.fetchall()]


def expect(name, first, last, action, outcome):
    """Reverts snapshots by number, and rolls back.  outcome is the rows, or the snapshots that the error names."""
    ids = column(f"SELECT snapshot_id FROM lake.ancestors_of('{name}')")[::-1]

    db.execute("BEGIN")
    try:
        db.execute("SELECT lake.revert_snapshot(%s, %s, %s, %s)", [name, ids[first], ids[last], action])
        found = " ".join(column(f"SELECT id || v FROM {name} ORDER BY id, v"))
    except psycopg2.errors.ObjectNotInPrerequisiteState as error:
        found = [ids.index(int(id)) for id in re.findall(r"\d+", error.diag.message_detail.split(":")[-1])]
    db.execute("ROLLBACK")
    check(f"{name} {first}..{last} {action}", found == outcome, found)


def attempt(name, call):
    """Calls a function and rolls back.  Returns the rows, or the hint of the error."""
    db.execute("BEGIN")
    try:
        db.execute("SELECT lake." + call)
        return " ".join(column(f"SELECT id || v FROM {name} ORDER BY id, v"))
    except (psycopg2.errors.ObjectNotInPrerequisiteState, psycopg2.errors.InvalidParameterValue) as error:
        return error.diag.message_hint
    finally:
        db.execute("ROLLBACK")


def check_aged(table):
    """The metadata log has lost an overwrite.  Earlier files prove it, until they are gone too."""
    table.transaction().set_properties({"write.metadata.previous-versions-max": 2}).commit_transaction()
    table.overwrite(data("10u"), "id >= 10")
    last = table.current_snapshot()
    first = table.snapshot_by_id(last.parent_snapshot_id)
    db.execute("INSERT INTO aged VALUES (20, 'k')")
    table.refresh()
    for text in "21l", "22m":
        table.append(data(text))
    inside = f"to_timestamp({last.timestamp_ms - 1} / 1000.0)"
    revert = f"revert_snapshot('aged', {last.snapshot_id})"
    rollback = f"rollback_to_snapshot('aged', {first.snapshot_id})"
    by_time = f"rollback_to_snapshot('aged', as_of => {inside})"
    before, reverted = "1a 2b 10x 11y", "1a 2b 10x 11y 20k 21l 22m"
    for call, rows in (revert, reverted), (rollback, before), (by_time, before):
        check_equal(call, attempt("aged", call), rows)
    check_equal("an explicit half", attempt("aged", f"set_current_snapshot('aged', {first.snapshot_id})"), "1a 2b")
    if REST_URI:
        return

    for path in glob.glob(f"{ROOT}/reverts/aged/metadata/*.json"):
        if not table.metadata_location.endswith(path):
            os.remove(path)
    readings = re.findall(r"pass (\d+, through => \d+)", attempt("aged", revert))
    check_equal("both readings of a revert", [attempt("aged", f"revert_snapshot('aged', {text})") for text in readings],
                [reverted, "1a 2b 20k 21l 22m"])
    whole, part = re.findall(r"\d+", attempt("aged", rollback))
    check_equal("both readings of a rollback", [attempt("aged", f"rollback_to_snapshot('aged', {whole})"),
                                                attempt("aged", f"set_current_snapshot('aged', {part})")], [before, "1a 2b"])
    start, end = re.findall(r"\d{4}-[^ ]+[ T][\d:.+]+", attempt("aged", by_time))
    check_equal("both ends of a doubtful time",
                [attempt("aged", f"rollback_to_snapshot('aged', as_of => {time})")
                 for time in (f"timestamptz '{start}' - interval '1 ms'", f"'{end}'")], [before, "1a 2b 10u"])


def with_pyiceberg():
    from pyiceberg.catalog import load_catalog

    options = f"catalog 'rest', uri '{REST_URI}', allowed_locations" if REST_URI else "warehouse"
    db.execute(f"CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS ({options} 'file://{ROOT}')")
    catalog = load_catalog("lake", uri=REST_URI) if REST_URI else load_catalog(
        "lake", uri="postgresql+psycopg2:///?options=-csearch_path%3Dlake", init_catalog_tables="false")
    catalog.create_namespace("reverts")

    def create(name):
        table = catalog.create_table("reverts." + name, SCHEMA, location=f"file://{ROOT}/reverts/{name}")
        db.execute(f"CREATE FOREIGN TABLE {name} () SERVER lake OPTIONS (namespace 'reverts', \"table\" '{name}')")
        table.append(data("1a 2b"))
        table.append(data("10x 11y"))
        return table

    table = create("erased")
    table.delete("id in (1, 10)")
    table.append(data("10x"))
    expect("erased", 1, 1, "error", [2])
    expect("erased", 1, 1, "skip", "2b 10x")
    expect("erased", 2, 2, "error", "1a 2b 10x 10x 11y")
    expect("erased", 3, 3, "error", "2b 11y")

    table = create("reloaded")
    table.overwrite(data("10x 11y 12z"), "id >= 10")
    table.append(data("20k"))
    expect("reloaded", 1, 1, "error", [2])
    expect("reloaded", 1, 1, "match", "1a 2b 12z 20k")
    expect("reloaded", 1, 1, "overwrite", [2])
    for first, last in (2, 2), (3, 3), (2, 3):
        expect("reloaded", first, last, "error", "1a 2b 10x 11y 20k")

    # An import is repeated, with the same file and another.
    table = create("imported")
    paths = [f"{ROOT}/reverts/{text}.parquet" for text in ("20k", "21l")]
    pq.write_table(data("20k"), paths[0])
    pq.write_table(data("21l"), paths[1])
    table.add_files(paths[:1])
    table.delete("id >= 20")
    table.add_files(paths)
    expect("imported", 2, 2, "error", [3])
    expect("imported", 2, 2, "skip", "1a 2b 10x 11y 20k 21l")
    expect("imported", 3, 4, "error", "1a 2b 10x 11y 20k")

    table = create("upserted")
    table.upsert(data("10u 12z"), join_cols=["id"])
    expect("upserted", 1, 1, "skip", "1a 2b 10u 12z")
    for first, last in (3, 3), (2, 3), (2, 4):
        expect("upserted", first, last, "error", "1a 2b 10x 11y")
    check_equal("cascade", attempt("upserted", "revert_snapshot('upserted', ref => 'main', cascade => true)"),
                "1a 2b 10x 11y")

    table = create("picked")
    db.execute("SELECT lake.create_branch('picked', 'b')")
    table.refresh()
    table.overwrite(data("10u 11u"), "id >= 10", branch="b")
    overwrite = table.snapshot_by_name("b")
    table.append(data("20k"), branch="b")
    for snapshot, rows in ((table.snapshot_by_name("b").snapshot_id, "1a 2b 10x 11y 20k"),
                           (overwrite.snapshot_id, "1a 2b 10u 11u"), (overwrite.parent_snapshot_id, "1a 2b 10u 11u")):
        check_equal("a pick from a branch", attempt("picked", f"cherrypick_snapshot('picked', {snapshot})"), rows)

    # A tag adds a version between the two halves.
    table = create("tagged")
    with table.transaction() as transaction:
        transaction.delete("id >= 10")
        db.execute("SELECT lake.create_tag('tagged', 'meanwhile')")
        transaction.append(data("10u"))
    expect("tagged", 3, 3, "error", "1a 2b 10x 11y")

    # Expiration leaves only the second half.
    db.execute("SELECT lake.drop_tag('tagged', 'meanwhile')")
    db.execute("SELECT lake.expire_snapshots('tagged', clock_timestamp(), 1)")
    (ids,) = re.findall(r"pass (.*)\.", attempt("tagged", "revert_snapshot('tagged', ref => 'main')"))
    check_equal("the remaining half", attempt("tagged", f"revert_snapshot('tagged', {ids})"), "1a 2b")

    check_aged(create("aged"))


def with_deltalake():
    from deltalake import DeltaTable, write_deltalake

    db.execute(f"CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (allowed_locations '{ROOT}')")

    def create(name):
        path = f"{ROOT}/reverts/{name}"
        for text in "1a 2b", "10x 11y":
            write_deltalake(path, data(text), mode="append")
        DeltaTable(path).optimize.compact()
        db.execute(f"CREATE FOREIGN TABLE {name} () SERVER lake OPTIONS (format 'delta', location '{path}')")
        return DeltaTable(path)

    # Each of these changes row 10 of the second load, and copies the other rows.
    create("deleted").delete("id = 10")
    create("updated").update({"v": "'u'"}, predicate="id = 10")
    create("merged").merge(data("10u 12z"), "t.id = s.id", "s", "t") \
        .when_matched_update_all().when_not_matched_insert_all().execute()
    for name, written in ("deleted", ""), ("updated", " 10u"), ("merged", " 10u 12z"):
        expect(name, 0, 0, "error", " ".join(sorted(written.split() + ["11y"])))
        expect(name, 1, 1, "error", [3])
        expect(name, 1, 1, "skip", "1a 2b" + written)
        expect(name, 3, 3, "error", "1a 2b 10x 11y")

    write_deltalake(create("filtered"), data("10u"), mode="overwrite", predicate="id = 10")
    expect("filtered", 0, 0, "error", "10u 11y")

    # A reload can be picked unless the rollback has brought back rows that it would have replaced.
    for name, predicate, rows in (("apart", "id >= 11 and v in ('u', 'y')", "1a 2b 10x 11u"), ("overlapping", "id >= 10", None)):
        table = create(name)
        table.delete("id = 10")
        write_deltalake(table, data("11u"), mode="overwrite", predicate=predicate)
        db.execute("SELECT lake.rollback_to_snapshot(%s, 2)", [name])
        found = attempt(name, f"cherrypick_snapshot('{name}', 4)")
        check(f"a pick of an overwrite of {predicate}", found == rows if rows else "force" in found, found)

    create("unchanged").update({"v": "v"}, predicate="id >= 10")
    write_deltalake(create("reloaded"), data("10x 11y"), mode="overwrite", predicate="id >= 10")
    write_deltalake(create("replaced"), data("1a 2b 10x 11y"), mode="overwrite")
    for name in "unchanged", "reloaded", "replaced":
        expect(name, 1, 1, "error", [3])
        expect(name, 1, 1, "match", "1a 2b")


os.umask(0)
connection = psycopg2.connect("")
connection.autocommit = True
db = connection.cursor()
db.execute("CREATE EXTENSION lakefdw")
{"pyiceberg": with_pyiceberg, "deltalake": with_deltalake}[sys.argv[2]]()
finish()
