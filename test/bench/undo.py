"""Measures reverts, picks and lake.changes on tables that have been changed and compacted since.

LATER_COMMITS (default 900) follow the reverted UPDATE in revert_old.  MERGED_ROWS (default
20,000,000) is the number of changed rows in revert_memory.
"""

import contextlib
import os
import random

import picks
import scale
from measure import ROWS, Server, equal, medians, peak_memory, show

LATER_COMMITS = int(os.environ.get("LATER_COMMITS", "900"))
SMALL_ROWS = 100000


@contextlib.contextmanager
def session():
    server = Server()
    scale.create_server(server)
    server.run("SET lakefdw.default_server = scale")
    try:
        yield server
    finally:
        server.run("DROP TABLE IF EXISTS busy, picked")
        server.connection.close()


def head(server, table):
    return server.run(f"SELECT snapshot_id FROM lake.refs('{table}') WHERE name = 'main'")[1][0][0]


def trial(server, table, statement, query, expected):
    """Times a statement and its commit, checks the rows, and puts main back."""
    start = head(server, table)
    took = server.run(statement)[0]
    equal(server.run(query)[1], [expected])
    server.run(f"SELECT lake.set_current_snapshot('{table}', {start})")
    return took


def revert_old():
    """The later commits update another column of the rows that are reverted."""
    with session() as server:
        server.run("CREATE TABLE busy (id int PRIMARY KEY, tier int, seen int) USING iceberg")
        server.run(f"INSERT INTO busy SELECT g, g % 7, 0 FROM generate_series(1, {SMALL_ROWS}) g")
        good = head(server, "busy")
        server.run("UPDATE busy SET tier = -1")
        bad = head(server, "busy")
        for i in range(1, LATER_COMMITS + 1):
            server.run(f"UPDATE busy SET seen = seen + 1 WHERE id = {i * 37 % SMALL_ROWS + 1}")
            if i % 50 == 0:
                server.run("CALL lake.maintain('busy')")

        def repair(statement):
            return lambda: trial(server, "busy", statement,
                                 "SELECT count(*), bool_and(tier = id % 7), sum(seen) FROM busy",
                                 (SMALL_ROWS, True, LATER_COMMITS))

        update, revert = medians(
            repair(f"""UPDATE busy SET tier = g.tier
                FROM lake.at(NULL::busy, {good}) g JOIN lake.at(NULL::busy, {bad}) b USING (id)
                WHERE busy.id = g.id AND busy.tier = b.tier AND b.tier <> g.tier"""),
            repair(f"SELECT lake.revert_snapshot('busy', {bad})"))
        show(f"revert after {LATER_COMMITS} commits", revert, "UPDATE", update, "<= 1.5")


def compare_compacted(server, label, goal):
    statement = "UPDATE picked SET v = 2 WHERE part = 7"
    query = """SELECT count(*), sum(id), bool_and(v = CASE part WHEN 7 THEN %d ELSE 0 END)
        FROM picked"""
    expected = ROWS, ROWS * (ROWS + 1) // 2, True

    def switch(snapshot):
        server.run(f"SELECT lake.set_current_snapshot('picked', {snapshot})")

    def compact():
        server.run(picks.COMPACT)
        return head(server, "picked")

    def starting_at(snapshot, sql, value):
        def run():
            switch(snapshot)
            return trial(server, "picked", sql, query % value, expected)
        return run

    base = head(server, "picked")
    server.run(statement)
    commit = head(server, "picked")
    with_update = compact()
    switch(base)
    without_update = compact()
    update, pick, revert = medians(
        starting_at(base, statement, 2),
        starting_at(without_update, f"SELECT lake.cherrypick_snapshot('picked', {commit})", 2),
        starting_at(with_update, f"SELECT lake.revert_snapshot('picked', {commit})", 0))
    show(f"pick, {label}, compacted", pick, "UPDATE", update, goal)
    show(f"revert, {label}, compacted", revert, "UPDATE", update, goal)


def revert_compacted():
    """Picks and reverts an UPDATE of 1% of the rows, after a compaction has moved all rows."""
    with session() as server:
        for label, goal in ("key", "<= 2"), ("no key", "<= 7.3"):
            picks.create(server, ROWS, *picks.VARIANTS[label])
            compare_compacted(server, label, goal)


def revert_memory():
    rows = picks.MERGED_ROWS
    with session() as server:
        limit = server.run("SELECT pg_size_bytes(current_setting('lakefdw.write_memory'))")[1][0][0]
        picks.create(server, rows, "PRIMARY KEY")
        server.run("UPDATE picked SET v = 2")
        bad = head(server, "picked")
        for label, added in ("", 0), (", all updated since", 1):
            if added:
                server.run(f"SELECT lake.set_current_snapshot('picked', {bad})")
                server.run(f"UPDATE picked SET part = part + {added}")
            fresh = Server()
            before, peak = peak_memory(fresh, f"SELECT lake.revert_snapshot('picked', {bad})")
            print(f"revert of {rows:,} rows{label}: {peak - before:.0f} MB,"
                  f" {fresh.cpu() / 1000:.0f} s  goal <= {limit // 2**20 + 128} MB", flush=True)
            fresh.connection.close()
            equal(server.run(f"""SELECT count(*), sum(id),
                    bool_and(v = 0 AND part = id % 100 + {added}) FROM picked""")[1],
                  [(rows, rows * (rows + 1) // 2, True)])


def bytes_read(server):
    """Returns all that the backend has read, including metadata and system catalogs."""
    return int(server.run("SELECT pg_read_file('/proc/self/io')")[1][0][0].split()[1])


def changes_upserts():
    """Lists 100 upserts of ten random rows in a table of 2 MB, with cold caches."""
    generator = random.Random(1)
    current, expected = {}, []
    with session() as server:
        server.run("CREATE TABLE busy (id int PRIMARY KEY, v int, note text) USING iceberg")
        server.run(f"""INSERT INTO busy SELECT g, 0, md5(g::text)
            FROM generate_series(1, {SMALL_ROWS}) g""")
        start = head(server, "busy")
        for i in range(1, 101):
            keys = generator.sample(range(1, SMALL_ROWS + 1), 10)
            server.run(f"""INSERT INTO busy SELECT unnest(ARRAY{keys}), {i}
                ON CONFLICT (id) DO UPDATE SET v = excluded.v""")
            for key in keys:
                expected += [(i - 1, "update_before", key, current.get(key, 0), True),
                             (i - 1, "update_after", key, i, True)]
                current[key] = i
            if i % 15 == 0:
                server.run("CALL lake.maintain('busy')")
        query = f"""SELECT _change_ordinal, _change_type, ("row").id, ("row").v,
                ("row").note = md5(("row").id::text)
            FROM lake.changes(NULL::busy, {start}, net => %s)"""
        fresh = Server()
        before = bytes_read(fresh)
        equal(sorted(fresh.run(query % "false")[1]), sorted(expected))
        print(f"changes of 100 upserts: {(bytes_read(fresh) - before) / 1e6:.1f} MB read"
              "  goal <= 20 MB", flush=True)
        each, net = medians(lambda: fresh.run(query % "false")[0],
                            lambda: fresh.run(query % "true")[0])
        show("changes of 100 upserts", each, "net", net, "none")
        fresh.connection.close()
