"""Measures commit rates and stalls at S3's latency, and the cost of background requests."""

import concurrent.futures
import itertools
import statistics
import time

from measure import Server, equal
from round_trips import KEYED, Lake, mirror, partitioned, run_all, stall, table

READ_SECONDS, WRITE_SECONDS = 0.03, 0.06
READ_DOLLARS, WRITE_DOLLARS = 0.4e-6, 5e-6
HOURS_PER_MONTH = 730
COMMITS = 96


def delay(handler):
    response = handler.forward()
    seconds = READ_SECONDS if handler.command in ("GET", "HEAD") else WRITE_SECONDS
    time.sleep(max(0, handler.entry.started + seconds - time.monotonic()))
    handler.respond(*response)


def measure_commits(lake, name, writers, columns, sql):
    lake.run(*table(name, columns=columns, values="i, 0"))
    sessions = [Server(lake.name) for _ in range(writers)]
    lake.proxy.inject("", delay, times=None)
    start = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(writers) as pool:
        list(pool.map(run_all, sessions, ([sql % (i + 1)] * (COMMITS // writers) for i in range(writers))))
    rate = COMMITS / (time.monotonic() - start)
    lake.proxy.clear()
    equal(lake.run(f"SELECT sum(v) FROM {name}"), [[COMMITS]])
    print("%-34s %9.1f commits/s, %.2fx one PUT at a time  goal >= 0.6x" % (
        f"{writers} {name}", rate, rate * WRITE_SECONDS), flush=True)


def measure_stalls(lake):
    def scan():
        start = time.monotonic()
        equal(session.run("SELECT sum(v) FROM scanned")[1], [[1000]])
        return time.monotonic() - start

    lake.run(*partitioned("scanned", 100, 5))
    session, numbers = Server(lake.name), itertools.count(1)
    session.run("SET lakefdw.enable_cache = off")
    rule = lake.proxy.inject("", delay, times=None)
    median = statistics.median(scan() for _ in range(20))
    rule.fault = lambda handler: (delay if next(numbers) % 100 else stall)(handler)
    slowest = max(scan() for _ in range(20))
    lake.proxy.clear()
    print("%-34s %9.2f s, %.1fx the median without (%.2f s)  goal <= 2x" % (
        "slowest scan with 1% stalls", slowest, slowest / median, median), flush=True)


def price(request):
    if request.startswith("DELETE"):
        return 0
    is_read = request.startswith(("GET", "HEAD")) and "list-type=" not in request
    return READ_DOLLARS if is_read else WRITE_DOLLARS


def report_cost(lake, name, hours):
    log = lake.proxy.log
    print("%-34s %9d requests an hour, $%.4f a month" % (
        name, len(log) / hours, sum(price(e.request) for e in log) / hours * HOURS_PER_MONTH), flush=True)


def measure_idle(lake):
    lake.run(*table("idle"), "CALL lake.maintain('idle')")
    lake.proxy.clear()
    # An idle table is reviewed hourly, and its files may have left the cache by then.
    lake.run("SET lakefdw.enable_cache = off", "CALL lake.maintain('idle')")
    report_cost(lake, "idle table", 1)


def measure_mirror(lake, deletion_delay):
    """Runs the workers for a minute at ten times their default pace."""
    lake.run(*mirror("trickle"), f"ALTER DATABASE {lake.name} SET lakefdw.auto_maintenance = on",
             f"ALTER DATABASE {lake.name} SET lakefdw.mirror_interval = '1s'",
             f"ALTER DATABASE {lake.name} SET lakefdw.deletion_delay = '{deletion_delay}'",
             "ALTER SYSTEM SET lakefdw.maintenance_naptime = '1.5s'", "SELECT pg_reload_conf()")
    try:
        lake.proxy.clear()
        session, start = Server(lake.name), time.monotonic()
        for i in range(300):
            session.run(f"UPDATE trickle SET v = v + 1 WHERE id = {i % 100 + 1}")
            time.sleep(0.2)
        report_cost(lake, f"mirror, deletion_delay {deletion_delay}", (time.monotonic() - start) * 10 / 3600)
        assert lake.run("SELECT id FROM lake.maintenance_log WHERE automatic")
    finally:
        lake.run(f"ALTER DATABASE {lake.name} RESET ALL",
                 "ALTER SYSTEM RESET lakefdw.maintenance_naptime", "SELECT pg_reload_conf()")


def measure(server):
    measure_idle(Lake(server, "idle_cost"))
    # Without a delay, the worker also deletes queued files, as it does for an older mirror.
    for deletion_delay in "3d", "0":
        measure_mirror(Lake(server, "mirror_cost_" + deletion_delay), deletion_delay)
    lake = Lake(server, "simulated_s3")
    lake.proxy.serves_hedges = True
    measure_commits(lake, "inserter", 1, "id int, v int", "INSERT INTO inserter VALUES (%d, 1)")
    measure_commits(lake, "updaters", 32, KEYED, "UPDATE updaters SET v = v + 1 WHERE id = %d")
    measure_stalls(lake)
