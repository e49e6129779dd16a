"""Measures commit rates and stalls at S3's latency, and the cost of background requests."""

import collections
import concurrent.futures
import itertools
import re
import statistics
import time

from measure import Server, equal
from round_trips import KEYED, Lake, mirror, partitioned, run_all, stall, table

READ_SECONDS, WRITE_SECONDS = 0.03, 0.06
READ_DOLLARS, WRITE_DOLLARS = 0.4e-6, 5e-6
HOURS_PER_MONTH = 730
COMMITS = 96

# The worker's defaults
DELAY_HOURS, DELETION_HOURS = 72, 7
KEPT_SNAPSHOTS, EXPIRED_SNAPSHOTS = 1000, 500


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


def hourly_cost(requests, hours):
    return collections.Counter(requests=len(requests) / hours, dollars=sum(map(price, requests)) / hours)


def logged(lake):
    return [entry.request for entry in lake.proxy.log]


def report_cost(name, cost, goal=""):
    print("%-34s %9d requests an hour, $%.4f a month  %s" % (
        name, cost["requests"], cost["dollars"] * HOURS_PER_MONTH, goal), flush=True)


def measure_idle(lake):
    lake.run(*table("idle"), "CALL lake.maintain('idle')")
    lake.proxy.clear()
    # An idle table is reviewed hourly, and its files may have left the cache by then.
    lake.run("SET lakefdw.enable_cache = off", "CALL lake.maintain('idle')")
    report_cost("idle table", hourly_cost(logged(lake), 1))


def run_workers(lake):
    """Runs the workers for a minute at ten times their default pace.  Returns the simulated hours."""
    # The test cluster deletes files at once.
    for name, seconds in lake.run("SELECT name, boot_val FROM pg_settings WHERE name ~ '^lakefdw.*deletion_delay'"):
        lake.run(f"ALTER DATABASE {lake.name} SET {name} = {int(seconds) // 10}")
    lake.run(*mirror("trickle"), f"ALTER DATABASE {lake.name} SET lakefdw.auto_maintenance = on",
             f"ALTER DATABASE {lake.name} SET lakefdw.mirror_interval = '1s'",
             "ALTER SYSTEM SET lakefdw.maintenance_naptime = '1.5s'", "SELECT pg_reload_conf()")
    try:
        lake.proxy.clear()
        session, start = Server(lake.name), time.monotonic()
        for i in range(300):
            session.run(f"UPDATE trickle SET v = v + 1 WHERE id = {i % 100 + 1}")
            time.sleep(0.2)
        assert lake.run("SELECT id FROM lake.maintenance_log WHERE automatic")
        return (time.monotonic() - start) * 10 / 3600
    finally:
        lake.run(f"ALTER DATABASE {lake.name} RESET ALL",
                 "ALTER SYSTEM RESET lakefdw.maintenance_naptime", "SELECT pg_reload_conf()")


def cleanup_requests(lake, sql, queued_files):
    """Returns the requests of a statement, as if the metadata directory had that many more files."""
    lake.proxy.clear()
    lake.run("SET lakefdw.deletion_delay = 0", sql)
    listings = [request for request in logged(lake) if re.search("prefix=[^&]*metadata%2F(&|$)", request)]
    started = sum("continuation" not in request and "start-after" not in request for request in listings)
    # The search for other owners skips over the manifests, so only the other listings grow.
    skipping = sum("start-after" in request and "lakefdw-" in request for request in listings)
    assert 0 < skipping <= started
    return logged(lake) + listings[:1] * (started - skipping) * round(queued_files / 1000)


def measure_mirror(lake):
    """Adds up a mirror's recurring work, since it takes days to reach the steady state."""
    hours = run_workers(lake)
    requests = logged(lake)
    # The only reads renew proofs of access, whose lifetime does not follow the pace.
    costs = {"refreshes, compaction": hourly_cost(requests + 9 * [r for r in requests if "GET" in r], hours)}
    commits_per_hour = sum("/snap-" in r for r in requests) / hours
    queued_files = sum(".avro" in r for r in requests) / hours * (DELAY_HOURS + DELETION_HOURS)

    session = Server(lake.name)
    while session.run("SELECT count(*) FROM lake.snapshots('trickle_lake')")[1][0][0] < (
            KEPT_SNAPSHOTS + EXPIRED_SNAPSHOTS):
        run_all(session, 5 * ["UPDATE trickle SET v = v + 1 WHERE id = 1", "CALL lake.refresh_mirrors()"] +
                ["SELECT lake.rewrite_data_files('trickle_lake')"])
    expiry_hours = EXPIRED_SNAPSHOTS / commits_per_hour
    requests = cleanup_requests(
        lake, f"SELECT lake.expire_snapshots('trickle_lake', now(), {KEPT_SNAPSHOTS})", queued_files)
    costs["snapshot expiration"] = hourly_cost(requests, expiry_hours)
    requests = cleanup_requests(lake, "SELECT lake.process_deletions()", queued_files)
    costs["file deletion"] = (hourly_cost([r for r in requests if "?delete" in r], expiry_hours) +
                              hourly_cost([r for r in requests if "?delete" not in r], DELETION_HOURS))
    equal(lake.run("SELECT count(*) FROM lake.deletion_queue"), [[0]])
    for name, cost in costs.items():
        report_cost("mirror: " + name, cost)
    report_cost("mirror in all", sum(costs.values(), collections.Counter()), "goal <= 3000")


def measure(server):
    measure_idle(Lake(server, "idle_cost"))
    measure_mirror(Lake(server, "mirror_cost"))
    lake = Lake(server, "simulated_s3")
    lake.proxy.serves_hedges = True
    measure_commits(lake, "inserter", 1, "id int, v int", "INSERT INTO inserter VALUES (%d, 1)")
    measure_commits(lake, "updaters", 32, KEYED, "UPDATE updaters SET v = v + 1 WHERE id = %d")
    measure_stalls(lake)
