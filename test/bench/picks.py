"""Compares cherry-picks and merges with the statements whose changes they apply.

MERGED_ROWS (default 20,000,000) is the number of changed rows in the test of memory.
"""

import os
import statistics

import scale
from measure import ROWS, RUNS, Server, equal, peak_memory, show

MERGED_ROWS = int(os.environ.get("MERGED_ROWS", "20000000"))
COMPACT = """SELECT lake.rewrite_data_files('picked', options => '{"rewrite-all": true}')"""
VARIANTS = {
    "key": ("PRIMARY KEY", ""),
    "no key": ("", ""),
    "row ids": ("", "WITH (format_version = 3)"),
    "copy-on-write": ("PRIMARY KEY", """WITH ("write.update.mode" = 'copy-on-write',
                                              "write.delete.mode" = 'copy-on-write')"""),
}


def create(server, rows, key, options=""):
    server.run(f"""DROP TABLE IF EXISTS picked;
        CREATE TABLE picked (id bigint {key}, part int, v bigint, price numeric(12,2), at date,
                             note text) USING iceberg {options}""")
    server.run(f"""INSERT INTO picked SELECT g, g % 100, 0, g % 9973 / 100.0,
        date '2020-01-01' + g % 1000, 'note ' || g % 50021
        FROM (SELECT generate_series(1, {rows}) AS g) s""")


def compare(server, label, table, statement, on_main, goal):
    """Runs statement on a branch and on_main on main, and then picks and merges the branch."""
    def head(name):
        return server.run(
            f"SELECT snapshot_id FROM lake.refs('{table}') WHERE name = '{name}'")[1][0][0]

    base = head("main")
    server.run(on_main)
    diverged = head("main")
    times = []
    for _ in range(RUNS + 1):
        server.run(f"SELECT lake.create_branch('{table}', 'b', {base}); SET lakefdw.branch = b")
        run = [server.run(statement)[0]]
        changed = server.cursor.rowcount
        server.run("RESET lakefdw.branch")
        for call in f"cherrypick_snapshot('{table}', {head('b')})", f"merge_branch('{table}', 'b')":
            run.append(server.run(f"SELECT lake.{call}")[0])
            equal(server.run(f"SELECT count(*) FROM {table} WHERE v = 2")[1], [(changed,)])
            server.run(f"SELECT lake.set_current_snapshot('{table}', {diverged})")
        server.run(f"SELECT lake.drop_branch('{table}', 'b')")
        times.append(run)
    update, pick, merge = map(statistics.median, zip(*times[1:]))
    show("pick, " + label, pick, "UPDATE", update, goal)
    show("merge, " + label, merge, "UPDATE", update, goal)


def bench_update(server):
    statement = "UPDATE picked SET v = 2 WHERE part = 7"
    for label, variant in VARIANTS.items():
        create(server, ROWS, *variant)
        compare(server, label, "picked", statement, "INSERT INTO picked VALUES (0, 0)", "<= 1.5")
        if label != "copy-on-write":
            compare(server, label + ", compacted", "picked", statement, COMPACT, "none")


def bench_files(server):
    scale.create_large(server, "many", 100000)
    compare(Server(), "100,000 files", "many", "UPDATE many SET v = 2 WHERE day = -1 AND id = -1",
            "INSERT INTO many VALUES (-3, -1, 0)", "<= 3")


def bench_memory(server):
    """The compaction moves every row, so that all three versions must be compared."""
    create(server, MERGED_ROWS, "PRIMARY KEY")
    server.run("SELECT lake.create_branch('picked', 'b'); SET lakefdw.branch = b")
    server.run("UPDATE picked SET v = 2; RESET lakefdw.branch")
    server.run(COMPACT)
    fresh = Server()
    before, peak = peak_memory(fresh, "SELECT lake.merge_branch('picked', 'b')")
    limit = fresh.run("SELECT pg_size_bytes(current_setting('lakefdw.write_memory'))")[1][0][0]
    print(f"merge of {MERGED_ROWS:,} rows: {peak - before:.0f} MB, {fresh.cpu() / 1000:.0f} s"
          f"  goal <= {limit // 2**20 + 128} MB", flush=True)
    equal(server.run("SELECT count(*), min(v) FROM picked")[1], [(MERGED_ROWS, 2)])


def measure(server):
    scale.create_server(server)
    server.run("SET lakefdw.default_server = scale")
    bench_update(server)
    bench_files(server)
    bench_memory(server)
    server.run("DROP TABLE picked; RESET lakefdw.default_server")
