"""Measures writes and lookups on a transparent table, against a twin that is mirrored but not tiered.

The table has 200,000 hot rows, and each number of cold rows in COLD_ROWS.
"""

import os
import uuid

from analytics import STOCK_SETTINGS
from measure import Server, equal, medians, show
from primary_keys import create_server

HOT, CALLS, BULK = 200_000, 2000, 100_000
COLD = [int(rows) for rows in os.environ.get("COLD_ROWS", "2000000 20000000").split()]
TWINS = "tiered", "twin"


def load(server, schema, cold):
    """Creates a schema's tables.  Each hundred events have the same parent."""
    total = cold + HOT
    at = f"""CASE WHEN g <= {cold} THEN current_date - 100 - ({cold} - g)::float8 / {cold} * interval '200 days'
                  ELSE current_date - ({total} - g) * interval '20 days' / {HOT} END"""
    server.run(f"""CREATE SCHEMA {schema}; SET search_path = {schema};
        CREATE TABLE parents AS SELECT generate_series(0, {total // 100 + 1}) AS id;
        CREATE TABLE events AS SELECT g::bigint AS id, {at} AS at, g / 100 AS parent, g % 1000 AS amount
            FROM generate_series(1, {total}) g;
        CREATE TABLE users AS SELECT md5(g::text)::uuid AS id, {at} AS at, md5(g || 'e') || '@example.com' AS email
            FROM generate_series(1, {total}) g;
        ALTER TABLE parents ADD PRIMARY KEY (id);
        ALTER TABLE events ADD PRIMARY KEY (id), ADD FOREIGN KEY (parent) REFERENCES parents ON DELETE CASCADE;
        ALTER TABLE users ADD PRIMARY KEY (id), ADD UNIQUE (email);
        CREATE INDEX ON events (at); CREATE INDEX ON events (parent); CREATE INDEX ON users (at);
        CREATE TABLE notes (event bigint REFERENCES events); CREATE INDEX ON notes (event)""")
    for table in "events", "users":
        server.run(f"SELECT lake.mirror('{table}', 'cold_rows')")
        if schema.startswith("tiered"):
            server.run(f"SELECT lake.set_tiering('{table}', 'at', '90 days')")
        server.run(f"CALL lake.refresh_mirrors('{table}')")
        server.run(f"VACUUM (FULL, ANALYZE) {table}")
    server.run("RESET search_path")


def timer(session, schema, statement, arguments):
    """Returns a function for the CPU time of a prepared statement with all arguments, which it undoes.

    That includes removing the dead rows, which autovacuum would do too late for the next statement.
    """
    def run():
        session.run(f"SET search_path = {schema}; DEALLOCATE ALL; PREPARE measured AS {statement}")
        session.run("BEGIN")
        before = session.cpu()
        for argument in arguments:
            session.cursor.execute("EXECUTE measured (%s)", (argument,))
        took = session.cpu() - before
        session.run("ROLLBACK")
        if not statement.startswith("SELECT"):
            queues, = session.run("SELECT string_agg(queue::regclass::text, ', ') FROM lake_private.mirrors")[1][0]
            session.run(f"VACUUM events, users, notes, parents, {queues}")
        return took
    return run


def requests(session):
    return session.run("SELECT sum(requests) FROM lake.stat_io")[1][0][0]


def compare(session, cold, name, statement, arguments, goal):
    ours, twin = medians(*[timer(session, f"{kind}_{cold}", statement, arguments) for kind in TWINS])
    show(name, ours, "twin", twin, goal)


def measure_hot_rows(session, cold):
    """Measures the statements that must not need the lake."""
    total = cold + HOT
    hot = range(cold + 1000, total, (HOT - 1000) // CALLS)
    new_uuids = [str(uuid.uuid5(uuid.NAMESPACE_OID, str(n))) for n in range(CALLS)]
    delete_parents = "DELETE FROM parents WHERE id = $1", range(cold // 100 + 10, cold // 100 + 60), "<= 1.6x"
    before = requests(session)
    for row in (
            ("INSERT, ascending key", "INSERT INTO events VALUES ($1, now(), 1, 0)",
             range(total + 1, total + CALLS), "<= 1.3x"),
            ("INSERT, UUID and email", "INSERT INTO users VALUES ($1::text::uuid, now(), $1 || '@example.com')",
             new_uuids, "<= 1.6x"),
            ("SELECT by key", "SELECT * FROM events WHERE id = $1", hot, "<= 1.6x"),
            ("UPDATE by key", "UPDATE events SET amount = 0 WHERE id = $1", hot, "<= 1.6x"),
            ("INSERT of a child", "INSERT INTO notes VALUES ($1)", hot, "<= 1.6x"),
            ("DELETE, children referenced", *delete_parents),
            ("newest 20 by time", "SELECT * FROM events WHERE amount >= $1 ORDER BY at DESC LIMIT 20",
             [0] * CALLS, "<= 3x"),
            ("newest 20 by key", "SELECT * FROM events WHERE amount >= $1 ORDER BY id DESC LIMIT 20",
             [0] * CALLS, "<= 3x"),
            ("keyset page", "SELECT * FROM events WHERE id > $1 ORDER BY id LIMIT 20", hot, "<= 3x")):
        compare(session, cold, *row)

    # With that foreign key, the server runs a locking query on the table for each deleted child.
    for kind in TWINS:
        session.run(f"ALTER TABLE {kind}_{cold}.notes DROP CONSTRAINT notes_event_fkey")
    compare(session, cold, "DELETE of a parent", *delete_parents)
    print(f"requests to the lake for those: {requests(session) - before}")
    for kind in TWINS:
        session.run(f"ALTER TABLE {kind}_{cold}.notes ADD FOREIGN KEY (event) REFERENCES {kind}_{cold}.events")


def measure_cold_rows(session, cold):
    schema = f"tiered_{cold}"
    some = range(1, cold, cold // 100)
    update, read = medians(timer(session, schema, "UPDATE events SET amount = 0 WHERE id = $1", some),
                           timer(session, schema, "SELECT * FROM events WHERE id = $1", some))
    show("UPDATE of a cold row", update, "read", read, "<= 2x")
    compare(session, cold, "DELETE of 100,000 cold rows", "DELETE FROM events WHERE id <= $1", [BULK], "<= 10x")
    compare(session, cold, "the rows of a parent", "SELECT * FROM events WHERE parent = $1",
            range(1, cold // 100, cold // 10000), "<= 25x")


def measure(server):
    create_server(server, "cold_rows")
    for cold in COLD:
        print(f"{cold:,} cold rows")
        for kind in TWINS:
            load(server, f"{kind}_{cold}", cold)
        equal(server.run(f"SELECT * FROM lake.tier_counts('tiered_{cold}.events')")[1], [[HOT, cold]])
        size, = server.run(f"""SELECT sum(pg_column_size(s)) FROM lake_private.key_summaries s
            WHERE target = 'tiered_{cold}.users_lake'::regclass""")[1][0]
        print(f"bytes of summary for each cold row and key: {size / cold / 2:.2f}")
        session = Server()
        for setting in STOCK_SETTINGS:
            session.run(f"SET {setting}")
        measure_hot_rows(session, cold)
        measure_cold_rows(session, cold)
        print("with all hot rows queued")
        for kind in TWINS:
            server.run(f"UPDATE {kind}_{cold}.events SET amount = amount + 1 WHERE id > {cold}")
            server.run(f"VACUUM (FULL, ANALYZE) {kind}_{cold}.events")
        measure_hot_rows(session, cold)
        server.run(f"DROP SCHEMA tiered_{cold}, twin_{cold} CASCADE")
