"""Measures how long lake.mirror_schema stalls pgbench, on a local disk and at S3's latency."""

import pathlib
import re
import signal
import subprocess
import tempfile
import time

from measure import Server, equal
from primary_keys import create_server
from round_trips import Lake
from simulated_s3 import delay

TABLES = 300
MAX_CALLS = 200


def create_tables(database):
    """Creates pgbench's four tables in the middle of the others."""
    def create(numbers):
        for i in numbers:
            server.run(f"CREATE TABLE t{i} (id bigint PRIMARY KEY, name varchar(80), at timestamp(3),"
                       " details jsonb)")

    server = Server(database)
    create(range(TABLES // 2))
    subprocess.run(["pgbench", "-iq", "-s4", database], check=True, capture_output=True)
    create(range(TABLES // 2, TABLES - 4))


def mirror_all(server):
    """Repeats the call until it leaves no table, and returns the number of calls."""
    for calls in range(1, MAX_CALLS + 1):
        server.connection.notices.clear()
        server.run("SELECT lake.mirror_schema('public')")
        if not server.connection.notices:
            return calls
    raise AssertionError(server.connection.notices)


def measure_stalls(name, database):
    create_tables(database)
    server = Server(database)
    with tempfile.TemporaryDirectory() as logs:
        clients = subprocess.Popen(
            ["pgbench", "-n", "-c4", "-T3600", "--log", f"--log-prefix={logs}/log", database],
            text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        try:
            time.sleep(1)
            start = time.monotonic()
            calls = mirror_all(server)
            elapsed = time.monotonic() - start
            time.sleep(1)
        finally:
            # This is how pgbench's own time limit ends a run.
            clients.send_signal(signal.SIGALRM)
            report = clients.communicate()[0]
        assert clients.returncode == 0 and re.search("failed transactions: 0 ", report), report
        longest = max(int(line.split()[2]) for log in pathlib.Path(logs).iterdir()
                      for line in log.read_text().splitlines()) / 1e6
    equal(server.run("SELECT count(*) FROM lake.mirrors")[1], [[TABLES]])
    print("%-34s %9.2f s for the slowest transaction; %d calls in %.1f s  goal <= 1 s" % (
        f"mirror_schema, {name}", longest, calls, elapsed), flush=True)


def measure(server):
    server.run("CREATE DATABASE live_local")
    create_server(Server("live_local"), "live_local")
    measure_stalls("local disk", "live_local")
    lake = Lake(server, "live_s3")
    lake.proxy.inject("", delay, times=None)
    measure_stalls("simulated S3", lake.name)
