"""Measures cloning, querying a clone, and merging.

The schema has TABLES tables.  One has ROWS rows, and the others a thousand.
"""

import pathlib
import statistics

import scale
from measure import ROWS, RUNS, Server, equal, medians, show

TABLES = 100
COLUMNS = "id bigint PRIMARY KEY, part int, v bigint, price numeric(12,2), note text"
CLONE = "SELECT count(*) FROM lake.clone_schema('original', 'cloned') WHERE action = 'cloned'"


def create_schema(name):
    return f"CREATE SCHEMA {name};" + "".join(
        f"CREATE TABLE {name}.t{i} ({COLUMNS}) USING iceberg;" for i in range(TABLES))


def count_data_files():
    return sum(1 for _ in pathlib.Path(scale.DIRECTORY).rglob("*.parquet"))


def time_and_undo(server, sql, undo):
    took = server.run(sql)[0]
    server.run(undo)
    return took


def bench_clone(server):
    """Returns the time to clone the schema."""
    drop = "DROP SCHEMA cloned CASCADE"
    files = count_data_files()
    clone, create = medians(lambda: time_and_undo(server, CLONE, drop),
                            lambda: time_and_undo(server, create_schema("cloned"), drop))
    equal(server.run(CLONE)[1], [(TABLES,)])
    show(f"clone {TABLES} tables", clone, "CREATE", create, "<= 3")
    print(f"data files written: {count_data_files() - files}  goal 0", flush=True)
    return clone


def bench_query(server):
    for label, query, repeats in (
            ("aggregate", "SELECT part, sum(price) FROM %s.t0 GROUP BY 1 ORDER BY 1;", 1),
            ("100 lookups", "SELECT * FROM %s.t1 WHERE id = 500;", 100)):
        on_clone, on_source = (query % schema * repeats for schema in ("cloned", "original"))
        equal(server.run(on_clone)[1], server.run(on_source)[1])
        clone, source = medians(lambda: server.run(on_clone)[0], lambda: server.run(on_source)[0])
        show(label + " on a clone", clone, "source", source, "<= 1.05")


def time_merge(server, statement, call):
    """Returns the median times of an UPDATE of a clone, and of the call that merges it."""
    times = []
    for run in range(RUNS + 1):
        update = server.run(statement.format(run=run))[0]
        changed = server.cursor.rowcount
        merge, rows = server.run(f"SELECT rows_added FROM lake.{call} WHERE action <> 'unchanged'")
        equal(rows, [(changed,)])
        times.append((update, merge))
    return map(statistics.median, zip(*times[1:]))


def bench_merge(server, clone):
    for label, condition in ("one row", "id = {run} + 1"), ("1% of rows", "part = {run}"):
        update, merge = time_merge(server, f"UPDATE cloned.t0 SET v = v + 1 WHERE {condition}",
                                   "merge_schema('cloned')")
        show(f"merge 1 of {TABLES} tables, {label}", merge, "budget", clone + 2 * update,
             "<= 1 (clone + 2 UPDATEs)")


def bench_files(server):
    clone_sql, drop = "SELECT lake.clone_table('cloned_files', 'many_clone')", "DROP TABLE many_clone"
    create_sql = "CREATE TABLE many_clone (LIKE cloned_files) USING iceberg"
    scale.create_large(server, "cloned_files")

    # The old connection has cached the metadata from before the files were added.
    server = Server()
    server.run("SET lakefdw.default_server = scale")
    clone, create = medians(lambda: time_and_undo(server, clone_sql, drop),
                            lambda: time_and_undo(server, create_sql, drop))
    show(f"clone, {scale.FILES:,} files", clone, "CREATE", create, "<= 3")
    server.run(clone_sql)
    update, merge = time_merge(server, "UPDATE many_clone SET v = v + 2 WHERE day = -1 AND id = -1",
                               "merge_table('many_clone')")
    show(f"merge one row, {scale.FILES:,} files", merge, "budget", clone + 2 * update, "none")

    # A manifest that the clone has rewritten is checked against the source's, once in a session.
    lookup = "SELECT * FROM %s WHERE day = -1"
    for table in "many_clone", "cloned_files":
        server.run(f"DELETE FROM {table} WHERE day = 1")
    clone, source = medians(lambda: Server().run(lookup % "many_clone")[0],
                            lambda: Server().run(lookup % "cloned_files")[0])
    show("first lookup after a DELETE on a clone", clone, "source", source, "none")


def measure(server):
    scale.create_server(server)
    server.run("SET lakefdw.default_server = scale")
    server.run(create_schema("original"))
    for i in range(TABLES):
        server.run(f"""INSERT INTO original.t{i} SELECT g, g % 100, 0, g % 9973 / 100.0,
            'note ' || g % 50021 FROM (SELECT generate_series(1, {1000 if i else ROWS}) AS g) s""")
    clone = bench_clone(server)
    bench_query(server)
    bench_merge(server, clone)
    bench_files(server)
    server.run("DROP SCHEMA cloned, original CASCADE; RESET lakefdw.default_server")
