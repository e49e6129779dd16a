"""Measures what primary keys cost: loads and upserts, and pgbench's TPC-B script.

The part tpcb runs TRANSACTIONS (default 10,000) in eight sessions, with fsync and the
maintenance worker on.  RETENTION sets the seconds of history that the tables keep.
"""

import os
import re
import subprocess
import sys
import time

from measure import LAKE, ROWS, Server, equal, medians, peak_memory, show

COLUMNS = "id {} {}, customer int, status text, amount numeric(12,2), at timestamptz, note text"
ROW = """{}, hashint4(g) & 65535, 'status ' || g % 7, (hashint4(g + 1) & 1048575) / 100.0,
    timestamptz '2026-01-01' + g * interval '1 s', md5((-g)::text)"""
LOADS = [("ascending", "bigint", "g", "<= 1.15x"),
         ("random", "bigint", "g::bigint * 2654435761 % 4294967311", "<= 2x"),
         ("random", "uuid", "md5(g::text)::uuid", "<= 2x")]
TRANSACTIONS = int(os.environ.get("TRANSACTIONS", "10000"))
RETENTION = os.environ.get("RETENTION")
TABLES = ["pgbench_" + name for name in ("accounts", "tellers", "branches", "history")]


def create_server(server, name):
    os.makedirs(f"{LAKE}/{name}")
    os.chmod(f"{LAKE}/{name}", 0o777)
    server.run(f"CREATE EXTENSION IF NOT EXISTS lakefdw; CREATE SERVER {name} FOREIGN DATA WRAPPER"
               f" lakefdw OPTIONS (warehouse '{LAKE}/{name}', catalog_name '{name}')")


def create(server, kind, key):
    server.run("DROP TABLE IF EXISTS loaded")
    server.run(f"CREATE TABLE loaded ({COLUMNS.format(kind, key)}) USING iceberg"
               " WITH (server = primary_keys)")


def measure_load(server, order, kind, expression, goal):
    def load(key):
        create(server, kind, key)
        return server.run("INSERT INTO loaded TABLE source")[0]

    server.run(f"DROP TABLE IF EXISTS source; CREATE UNLOGGED TABLE source ({COLUMNS.format(kind, '')});"
               f" INSERT INTO source SELECT {ROW.format(expression)} FROM generate_series(1, {ROWS}) g")
    keyed, plain = medians(lambda: load("PRIMARY KEY"), lambda: load("NOT NULL"))
    show(f"load, {order} {kind} keys", keyed, "no key", plain, goal)
    create(server, kind, "PRIMARY KEY")
    before, peak = peak_memory(Server(), "INSERT INTO loaded TABLE source")
    print("%-34s %9.0f MB  goal <= 320 MB" % ("  memory", peak - before), flush=True)


def measure_upsert(server):
    """Replaces 10,000 random rows of the table that measure_load() has left."""
    def run(sql):
        took = server.run(sql)[0]
        equal([(ROWS, 10000)], server.run("SELECT count(*), count(*) FILTER (WHERE status = 'new')"
                                          " FROM loaded")[1])
        server.run(f"SELECT lake.rollback_to_snapshot('loaded', {snapshot})")
        return took

    def replace():
        server.run("ALTER TABLE loaded OPTIONS (ADD enforce_key 'false')")
        took = run("DELETE FROM loaded WHERE id = ANY (ARRAY(SELECT id FROM batch));"
                   " INSERT INTO loaded TABLE batch")
        server.run("ALTER TABLE loaded OPTIONS (DROP enforce_key)")
        return took

    snapshot = server.run("SELECT snapshot_id FROM lake.refs('loaded')")[1][0][0]
    server.run("DROP TABLE IF EXISTS batch; CREATE TABLE batch AS SELECT * FROM source"
               " ORDER BY random() LIMIT 10000; UPDATE batch SET status = 'new'")
    upsert = "INSERT INTO loaded TABLE batch ON CONFLICT (id) DO UPDATE SET " + ", ".join(
        f"{column} = excluded.{column}" for column in "customer status amount at note".split())
    ours, theirs = medians(lambda: run(upsert), replace)
    show("  upsert of 10,000 keys", ours, "= ANY", theirs, "<= 1.5x")


def measure(server):
    create_server(server, "primary_keys")
    for load in LOADS:
        measure_load(server, *load)
        measure_upsert(server)


def finished_cpu(server):
    """Returns the CPU milliseconds of the server's processes that have exited."""
    with open(f"/proc/{server.pid}/stat", encoding="ascii") as file:
        postmaster = file.read().split()[3]
    with open(f"/proc/{postmaster}/stat", encoding="ascii") as file:
        return sum(map(int, file.read().split()[15:17])) * 1000 / os.sysconf("SC_CLK_TCK")


def run_tpcb(server, name):
    """Runs the transactions in ten parts, and compares the last part with the first."""
    costs = []
    for part in range(10):
        before = finished_cpu(server)
        output = subprocess.run(["pgbench", "-n", "-c8", f"-t{TRANSACTIONS // 80}", "postgres"],
                                check=True, capture_output=True, text=True).stdout
        if "number of failed transactions: 0 " not in output:
            sys.exit(output)
        time.sleep(1)           # for the backends to exit
        costs.append((finished_cpu(server) - before) / (TRANSACTIONS // 80 * 8))
        print("%-34s %9.2f ms CPU per transaction, %s per second" % (
            f"  {name}, part {part + 1}", costs[-1], re.search(r"tps = (\d+\.\d)", output)[1]), flush=True)
    sums = server.run("SELECT " + ", ".join(
        f"(SELECT sum({column}) FROM {table})"
        for column, table in zip(("abalance", "tbalance", "bbalance", "delta"), TABLES)))[1][0]
    equal([sums], [[sums[0]] * 4])
    equal(server.run("SELECT count(*) FROM pgbench_history")[1], [[TRANSACTIONS // 80 * 80]])
    show(f"TPC-B on {name}, last part", costs[-1], "first", costs[0], "<= 1.5x")


def measure_tpcb(server):
    create_server(server, "tpcb")
    server.run("ALTER SYSTEM SET fsync = on")
    server.run("ALTER SYSTEM SET lakefdw.auto_maintenance = on")
    server.run("SELECT pg_reload_conf()")
    for method in ("heap", "iceberg"):
        options = f"-c default_table_access_method={method} -c lakefdw.default_server=tpcb"
        subprocess.run(["pgbench", "-iq", "postgres"], check=True, capture_output=True,
                       env={**os.environ, "PGOPTIONS": options})
        for table in TABLES if RETENTION and method != "heap" else []:
            server.run(f"""SELECT lake.set_properties('{table}',
                '{{"history.expire.max-snapshot-age-ms": "{RETENTION}000"}}')""")
        run_tpcb(server, method)
    server.run("ALTER SYSTEM RESET ALL")
    server.run("SELECT pg_reload_conf()")
