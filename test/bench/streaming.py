"""Measures whether the maintenance worker keeps a streamed table fast.

COMMITS (default 50,000) one-row commits go to a table with default settings.
RATE limits the commits per second.  Without a limit, the time between two runs of
the worker can add far more snapshots than the table has at the baseline.
"""

import os
import statistics
import time

from measure import LAKE, Server, show

DIRECTORY = LAKE + "/streamed"
COMMITS = int(os.environ.get("COMMITS", "50000"))
RATE = float(os.environ.get("RATE", "inf"))
BASELINE = min(1000, COMMITS // 2)
QUERY_INTERVAL = 10             # commits between point queries


def set_worker(server, value):
    server.run("ALTER SYSTEM SET lakefdw.auto_maintenance = " + value)
    server.run("SELECT pg_reload_conf()")


def stream(server):
    """Returns the CPU times of the commits and queries, by commit number."""
    commits, queries = {}, {}
    reader = Server()
    start = time.monotonic()
    for i in range(1, COMMITS + 1):
        time.sleep(max(0, start + i / RATE - time.monotonic()))
        commits[i] = server.run("INSERT INTO streamed VALUES (%d, 'row')" % i)[0]
        if i % QUERY_INTERVAL == 0:
            queries[i], rows = reader.run("SELECT v FROM streamed WHERE id = %d" % (i // 2))
            if rows != [("row",)]:
                raise SystemExit("after commit %d, the query returned %s" % (i, rows))
        if i == BASELINE or i % (COMMITS // 10) == 0:
            counts = reader.run("SELECT (SELECT count(*) FROM lake.files('streamed')),"
                                " (SELECT count(*) FROM lake.snapshots('streamed'))")[1][0]
            print("  commit %d after %.0f s: %d files, %d snapshots"
                  % (i, time.monotonic() - start, *counts), flush=True)
    return commits, queries


def median_between(times, first, last):
    return statistics.median(took for i, took in times.items() if first <= i <= last)


def measure(server):
    os.makedirs(DIRECTORY, exist_ok=True)
    os.chmod(DIRECTORY, 0o777)
    server.run("CREATE SERVER streamed FOREIGN DATA WRAPPER lakefdw OPTIONS"
               " (warehouse '%s', catalog_name 'streamed')" % DIRECTORY)
    server.run("""CREATE FOREIGN TABLE streamed (id bigint, v text) SERVER streamed OPTIONS
        (namespace 'b', "table" 'streamed', create_if_missing 'true')""")
    # Test clusters delete files at once, which is not the default.
    server.run("ALTER SYSTEM SET lakefdw.deletion_delay = '3d'")
    set_worker(server, "on")
    results = stream(server)
    server.run("ALTER SYSTEM RESET lakefdw.deletion_delay")
    set_worker(server, "DEFAULT")
    for name, times in zip(("commit", "point query"), results):
        show("%s, last tenth of %d" % (name, COMMITS),
             median_between(times, 0.9 * COMMITS, COMMITS), "at %d" % BASELINE,
             median_between(times, 0.9 * BASELINE, 1.1 * BASELINE), "<= 2x")
    for row in server.run("SELECT action, status, count(*), max(duration)"
                          " FROM lake.maintenance_log WHERE rel = 'streamed'::regclass"
                          " GROUP BY 1, 2 ORDER BY 1, 2")[1]:
        print("  %s %s %d times, at most %s" % row)
    if server.run("SELECT count(*), count(DISTINCT id) FROM streamed")[1] != [(COMMITS,) * 2]:
        raise SystemExit("rows were lost or duplicated")
