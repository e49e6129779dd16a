"""Checks of change data feeds, deletion vectors and constraints, for delta.py."""

import json

import deltalake
import psycopg2
import pyarrow as pa

from checks import check_no_problem
from delta_rows import difference

# Each statement, and the changes that it must record
CHANGES = [
    ("INSERT INTO @ SELECT g, 'a', g % 2 FROM generate_series(1, 6) g", [(g, "a", g % 2, "insert") for g in range(1, 7)]),
    ("DELETE FROM @ WHERE id = 1", [(1, "a", 1, "delete")]),
    ("UPDATE @ SET v = 'b', p = NULL WHERE id = 3; INSERT INTO @ VALUES (7, 'c', 0)",
     [(3, "a", 1, "update_preimage"), (3, "b", None, "update_postimage"), (7, "c", 0, "insert")]),
    ("DELETE FROM @ WHERE id = 6", [(6, "a", 0, "delete")])]

COLUMNS = "id int, i int, n numeric(9,2), d float8, f real, s text, day date, tz timestamptz, st pair"
ROWS = """(1, 1, 1.50, 'NaN', 0.1, 'a', '2024-01-01', '2024-01-01Z', (1, 'x')), (2, -7, -0.01, '-0', 0.5, 'B', '1999-12-31', '2024-01-01 01:00Z', (NULL, 'y')),
          (3, 0, 0, 0.1, 'NaN', E'😀\\n', NULL, NULL, NULL), (4, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL)"""
CONDITIONS = ["i > - 1", "NOT i = 1 OR s IS NULL", "i NOT IN (1, n)", "n > i", "n BETWEEN -0.01 AND 1.499", "d > 100000000000000000000",
              "d = 0", "d = 0.1", "f <= 0.1", "f > d", "s < 'a'", "s > '\uffee'", "s LIKE '__'", "length(`S`) = 2",
              "day >= '2000-01-01'", "day < DATE '2000-01-01'", "tz IS NOT NULL", "st IS NULL", "NOT (i > 0 AND day > '2000-01-01')"]


def check_feed(peers, name, properties):
    properties = {"delta.enableChangeDataFeed": "true", "delta.checkpointInterval": "3", **properties}
    peers.declare(name, "id int, v text, p int", f", partition_by 'p', properties '{json.dumps(properties)}'")
    peers.change(name, *(statement.replace("@", name) for statement, _ in CHANGES))
    columns = ["id", "v", "p", "_change_type", "_commit_version"]
    expected = sorted((str((*row, version)) for version, (_, rows) in enumerate(CHANGES, 1) for row in rows))
    location = f"{peers.ROOT}/{name}"
    feeds = {"Spark": peers.read_spark(f"SELECT * FROM table_changes('{peers.spark_name(name)}', 0)")}
    if "delta.columnMapping.mode" not in properties:
        feeds["deltalake"] = pa.table(deltalake.DeltaTable(location).load_cdf(starting_version=0).read_all())
    else:
        peers.db.execute(f"ALTER TABLE {name} RENAME p TO q; ALTER TABLE {name} DROP v")
    for engine, feed in feeds.items():
        rows = sorted(str(tuple(row.values())) for row in feed.select(columns).to_pylist())
        check_no_problem(f"{name}: feed in {engine}", rows != expected and rows)
    check_no_problem(f"{name}: rows in Spark", difference(peers.db, name, peers.read_spark(f"TABLE {peers.spark_name(name)}")))


def check_constraints(peers):
    db = peers.db
    peers.declare("samples", COLUMNS)
    for i, condition in enumerate(CONDITIONS):
        peers.declare(f"constrained{i}", COLUMNS, f", properties $${json.dumps({'delta.constraints.c': condition})}$$")
    db.execute(f"INSERT INTO samples VALUES {ROWS}")
    tests = ", ".join(f"({condition}) IS TRUE AS c{i}" for i, condition in enumerate(CONDITIONS))
    for row in peers.read_spark(f"SELECT id, {tests} FROM {peers.spark_name('samples')}").to_pylist():
        for i, condition in enumerate(CONDITIONS):
            db.execute("BEGIN")
            try:
                db.execute(f"INSERT INTO constrained{i} SELECT * FROM samples WHERE id = %s", [row["id"]])
                accepted = True
            except psycopg2.errors.CheckViolation:
                accepted = False
            db.execute("ROLLBACK")
            check_no_problem(f"{condition} for row {row['id']}", accepted != row[f"c{i}"])


def run(peers):
    check_feed(peers, "feed_vectors", {"delta.enableDeletionVectors": "true"})
    check_feed(peers, "feed_mapped", {"delta.columnMapping.mode": "id"})
    check_constraints(peers)
