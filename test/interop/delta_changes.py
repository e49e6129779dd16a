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
    ("DELETE FROM @ WHERE id = 6", [(6, "a", 0, "delete")]),
    ("INSERT INTO @ VALUES (2, 'd', 1), (8, 'd', 1) ON CONFLICT (id) DO UPDATE SET v = excluded.v",
     [(2, "a", 0, "update_preimage"), (2, "d", 0, "update_postimage"), (8, "d", 1, "insert")]),
    ("""SELECT lake.merge($$MERGE INTO @ t USING (VALUES (4), (9)) s (id) ON t.id = s.id
        WHEN MATCHED THEN UPDATE SET v = 'e', p = 1 WHEN NOT MATCHED THEN INSERT VALUES (s.id, 'e', 1)$$)""",
     [(4, "a", 0, "update_preimage"), (4, "e", 1, "update_postimage"), (9, "e", 1, "insert")]),
    ("""BEGIN; INSERT INTO @ VALUES (10, 'f', 0), (11, 'f', 0); UPDATE @ SET v = 'g' WHERE id IN (5, 7, 10);
        SAVEPOINT s; DELETE FROM @ WHERE id < 6; UPDATE @ SET v = 'lost'; TRUNCATE @; ROLLBACK TO s;
        UPDATE @ SET v = v || 'h' WHERE id = 5; DELETE FROM @ WHERE id IN (7, 11); COMMIT""",
     [(5, "a", 1, "update_preimage"), (5, "gh", 1, "update_postimage"), (7, "c", 0, "delete"), (10, "g", 0, "insert")]),
    ("DELETE FROM @ WHERE id NOT IN (4, 5)",
     [(2, "d", 0, "delete"), (3, "b", None, "delete"), (8, "d", 1, "delete"), (9, "e", 1, "delete"), (10, "g", 0, "delete")]),
    ("SELECT lake.rewrite_data_files('@', options => '{\"rewrite-all\": true}')", []),
    ("UPDATE @ SET v = 'lost'; TRUNCATE @; INSERT INTO @ VALUES (12, 'i', 0)",
     [(4, "e", 1, "delete"), (5, "gh", 1, "delete"), (12, "i", 0, "insert")]),
    ("SELECT lake.rollback_to_snapshot('@', 8)", [(4, "e", 1, "insert"), (5, "gh", 1, "insert"), (12, "i", 0, "delete")]),
    ("SELECT lake.revert_snapshot('@', 4)", [(6, "a", 0, "insert")])]

# The oldest version whose changes can be read after the VACUUM in check_feed()
RETAINED = 5

COLUMNS = "id int, i int, n numeric(9,2), d float8, f real, s text, day date, tz timestamptz, st pair"
ROWS = """(1, 1, 1.50, 'NaN', 0.1, 'a', '2024-01-01', '2024-01-01Z', (1, 'x')), (2, -7, -0.01, '-0', 0.5, 'B', '1999-12-31', '2024-01-01 01:00Z', (NULL, 'y')),
          (3, 0, 0, 0.1, 'NaN', E'😀\\n', NULL, NULL, NULL), (4, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL)"""
CONDITIONS = ["i > - 1", "NOT i = 1 OR s IS NULL", "i NOT IN (1, n)", "n > i", "n BETWEEN -0.01 AND 1.499", "d > 100000000000000000000",
              "d = 0", "d = 0.1", "f <= 0.1", "f > d", "s < 'a'", "s > '\uffee'", "s LIKE '__'", "length(`S`) = 2",
              "day >= '2000-01-01'", "day < DATE '2000-01-01'", "tz IS NOT NULL", "st IS NULL", "NOT (i > 0 AND day > '2000-01-01')",
              "i % 3 = -1", "n * 2 - i >= 2", "n * n + 0.001 = 2.251", "i - 1 - 1 = -1", "1 + i * 2 IN (3, i + 1)", "(i + 1) * 3000000000 < 0"]


def check_feed(peers, name, properties, is_vacuumed=False):
    properties = {"delta.enableChangeDataFeed": "true", "delta.checkpointInterval": "3", **properties}
    peers.declare(name, "id int NOT NULL, v text, p int", f", partition_by 'p', primary_key 'id', properties '{json.dumps(properties)}'")
    peers.change(name, *(statement.replace("@", name) for statement, _ in CHANGES))
    columns = ["id", "v", "p", "_change_type", "_commit_version"]
    location = f"{peers.ROOT}/{name}"
    first = 0
    if is_vacuumed:
        first = RETAINED
        peers.db.execute(f"SELECT lake.expire_snapshots('{name}', now(), {len(CHANGES) - first + 2})")
        check_no_problem(f"{name}: VACUUM", peers.value("SELECT deleted FROM lake.process_deletions('s')") == 0)
    expected = sorted(str((*row, version)) for version, (_, rows) in enumerate(CHANGES, 1) for row in rows if version >= first)
    feeds = {"Spark": peers.read_spark(f"SELECT * FROM table_changes('{peers.spark_name(name)}', {first})")}
    if "delta.columnMapping.mode" not in properties:
        feeds["deltalake"] = pa.table(deltalake.DeltaTable(location).load_cdf(starting_version=first).read_all())
    else:
        peers.db.execute(f"ALTER TABLE {name} RENAME p TO q; ALTER TABLE {name} DROP v")
    for engine, feed in feeds.items():
        rows = sorted(str(tuple(row.values())) for row in feed.select(columns).to_pylist())
        check_no_problem(f"{name}: feed in {engine}", rows != expected and rows)
    check_no_problem(f"{name}: rows in Spark", difference(peers.db, name, peers.read_spark(f"TABLE {peers.spark_name(name)}")))


def is_accepted(db, steps):
    db.execute("BEGIN")
    try:
        for step in steps:
            db.execute(*step)
        return True
    except psycopg2.errors.CheckViolation:
        return False
    finally:
        db.execute("ROLLBACK")


def check_constraints(peers):
    db = peers.db
    peers.declare("samples", COLUMNS)
    peers.declare("constrained", COLUMNS)
    db.execute(f"INSERT INTO samples VALUES {ROWS}")
    tests = ", ".join(f"({condition}) IS TRUE AS c{i}" for i, condition in enumerate(CONDITIONS))
    for row in peers.read_spark(f"SELECT id, {tests} FROM {peers.spark_name('samples')}").to_pylist():
        for i, condition in enumerate(CONDITIONS):
            steps = [("SELECT lake.set_properties('constrained', %s)", [json.dumps({"delta.constraints.c": condition})]),
                     ("INSERT INTO constrained SELECT * FROM samples WHERE id = %s", [row["id"]])]
            check_no_problem(f"{condition} for row {row['id']}",
                             {is_accepted(db, steps), is_accepted(db, reversed(steps))} != {row[f"c{i}"]})


def run(peers):
    check_feed(peers, "feed_vectors", {"delta.enableDeletionVectors": "true"})
    check_feed(peers, "feed_vacuumed", {"delta.enableDeletionVectors": "true"}, is_vacuumed=True)
    check_feed(peers, "feed_mapped", {"delta.columnMapping.mode": "id"})
    check_constraints(peers)
