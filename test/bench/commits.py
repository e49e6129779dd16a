"""Measures one-row commits from one session and from eight, and after a long
history, with fsync on.

The tables use the hosted catalog and local files.  Elapsed times need an idle
machine.  CPU time and the counts of lake.stat_commits show wasted work anywhere.
"""

import collections
import concurrent.futures
import os
import statistics
import sys
import time

from measure import LAKE, RUNS, Server

WRITERS, COMMITS = 8, 320
HISTORY, ROUND = 10000, 500     # commits in all, and per measurement

Run = collections.namedtuple("Run", "rate median p99 cpu lost rewritten")


def append(session, table, count):
    """Returns the latency of each INSERT, in milliseconds."""
    times = []
    for i in range(count):
        before = time.perf_counter()
        session.cursor.execute("INSERT INTO %s VALUES (%d, 'one row')" % (table, i))
        times.append((time.perf_counter() - before) * 1000)
    return times


def run_appenders(server, table, writers):
    """Makes COMMITS commits to a new table.  Any failure ends the benchmark."""
    server.run("CREATE FOREIGN TABLE %s (a bigint, b text) SERVER commits OPTIONS (namespace"
               " 'commits', \"table\" '%s', create_if_missing 'true')" % (table, table))
    sessions = [Server() for _ in range(writers)]
    for session in sessions:
        session.run("TABLE " + table)
    cpu, start = sum(session.cpu() for session in sessions), time.perf_counter()
    with concurrent.futures.ThreadPoolExecutor(writers) as pool:
        times = sorted(sum(pool.map(lambda s: append(s, table, COMMITS // writers), sessions), []))
    took = time.perf_counter() - start
    cpu = sum(session.cpu() for session in sessions) - cpu
    for session in sessions:
        session.connection.close()
    if server.run("SELECT count(*) FROM " + table)[1] != [(COMMITS,)]:
        sys.exit("rows are missing from " + table)
    lost, rewritten = server.run("SELECT cas_losses, bytes_rewritten FROM lake.stat_commits"
                                 " WHERE ident = 'commits.%s'" % table)[1][0]
    return Run(COMMITS / took, statistics.median(times), times[int(COMMITS * 0.99)],
               cpu / COMMITS, lost / COMMITS, rewritten / COMMITS / 1000)


def bench_growth(server):
    """Compares the CPU time of the last commits of a long history with the first.

    The table has a retention, so nothing expires.  lake.maintain() stands in for
    the worker, and its time is not counted.
    """
    server.run("CREATE FOREIGN TABLE growing (id int, note text) SERVER commits OPTIONS"
               " (namespace 'commits', \"table\" 'growing', create_if_missing 'true')")
    server.run("""SELECT lake.set_properties('growing',
                  '{"history.expire.max-snapshot-age-ms": "432000000"}')""")
    writer, times = Server(), []
    for _ in range(HISTORY // ROUND):
        times.append(writer.run("DO $$BEGIN FOR i IN 1..%d LOOP INSERT INTO growing VALUES (i, 'x');"
                                " COMMIT; END LOOP; END$$" % ROUND)[0] / ROUND)
        server.run("CALL lake.maintain('growing')")
    writer.connection.close()
    if server.run("SELECT count(*) FROM lake.ancestors_of('growing')")[1][0][0] < HISTORY:
        sys.exit("snapshots are missing from growing")
    print("%-34s %.2fx  goal <= 1.5x (CPU %.2f ms, at first %.2f ms)" % (
        "a commit after %d" % HISTORY, times[-1] / times[0], times[-1], times[0]), flush=True)


def measure(server):
    directory = LAKE + "/commits"
    os.makedirs(directory)
    os.chmod(directory, 0o777)
    server.run("CREATE EXTENSION IF NOT EXISTS lakefdw; CREATE SERVER commits FOREIGN DATA"
               " WRAPPER lakefdw OPTIONS (warehouse '%s')" % directory)
    server.run("ALTER SYSTEM SET fsync = on")
    server.run("SELECT pg_reload_conf()")
    pairs = [[run_appenders(server, "appended_%d_%d" % (i, writers), writers)
              for writers in (1, WRITERS)] for i in range(RUNS)]
    for name, runs in zip(("one appender", "%d appenders" % WRITERS), zip(*pairs)):
        print("%-34s %.0f commits/s, median %.1f ms, p99 %.1f ms; per commit: CPU %.2f ms,"
              " %.2f lost attempts, %.0f kB rewritten"
              % (name, *map(statistics.median, zip(*runs))))
    print("%-34s %.2fx  goal >= 1.0x" % (
        "  commits/s, %d to one" % WRITERS,
        statistics.median(many.rate / one.rate for one, many in pairs)), flush=True)
    bench_growth(server)
    server.run("ALTER SYSTEM RESET fsync")
    server.run("SELECT pg_reload_conf()")
