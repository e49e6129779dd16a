"""Measures tables on S3, behind a proxy that adds latency to every request.

REMOTE_FILES and REMOTE_INSERT_MB set the sizes.  Times are wall
times, and the S3 server and the proxy compete with PostgreSQL for the CPUs.
"""

import json
import os
import time

import harness
from measure import Server, equal, medians, peak_memory, show
from proxy import Proxy

FILES = int(os.environ.get("REMOTE_FILES", "200"))
INSERT_MB = int(os.environ.get("REMOTE_INSERT_MB", "2048"))
FILE_ROWS = 140000  # about 4 MB
KEYS_PER_FILE = 10 ** 9
LATENCY = 0.02
# Round trips are counted with so much latency that CPU time does not add any.
COUNTING_LATENCY = 0.5


def report(name, value, unit, goal):
    print("%-34s %9d %s  goal %s" % (name, value, unit, goal), flush=True)


def uncached_session():
    session = Server()
    session.run("SET lakefdw.enable_cache = off")
    return session


def create_table(server, name, foreign_server, columns, properties=None):
    options = harness.option_list({"namespace": "remote", "table": name, "create_if_missing": "true",
                                   "properties": json.dumps(properties or {})})
    server.run(f"CREATE FOREIGN TABLE {name} ({columns}) SERVER {foreign_server} OPTIONS ({options})")


def load_lineitem(server):
    server.run(f"CREATE TEMP TABLE piece AS SELECT * FROM lake.snappy LIMIT {FILE_ROWS}")
    columns = server.run("SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute"
                         " WHERE attrelid = 'piece'::regclass AND attnum > 0 ORDER BY attnum")[1]
    names = ", ".join(name for name, _ in columns)
    for table, foreign_server in (("on_s3", "s3"), ("on_disk", "lake")):
        create_table(server, table, foreign_server, ", ".join(map(" ".join, columns)))
        for i in range(FILES):
            server.run(f"INSERT INTO {table} SELECT {i * KEYS_PER_FILE} + {names} FROM piece")
    print("%d files of %.1f MB" % server.run(
        "SELECT count(*), avg(file_size_in_bytes) / 1e6 FROM lake.files('on_s3')")[1][0])


def round_trips(proxy, session, sql):
    """Returns the length of the longest series of requests that do not overlap."""
    proxy.clear()
    proxy.latency = COUNTING_LATENCY
    session.run(sql)
    proxy.latency = 0
    count, end = 0, 0
    for answered, started in sorted((e.answered, e.started) for e in proxy.log if e.answered):
        if started >= end:
            count, end = count + 1, answered
    return count


def measure_scans(server, proxy, q6, each):
    def wall(session, table, latency):
        proxy.latency = latency
        start = time.monotonic()
        session.run(q6 % table)
        return (time.monotonic() - start) * 1000

    equal(server.run(q6 % "on_s3")[1], server.run(q6 % "on_disk")[1])
    slow, fast, warm, local = medians(lambda: wall(uncached_session(), "on_s3", LATENCY),
                                      lambda: wall(uncached_session(), "on_s3", 0),
                                      lambda: wall(server, "on_s3", LATENCY),
                                      lambda: wall(server, "on_disk", LATENCY))
    show("Q6 on S3, 20 ms, no cache", slow, "0 ms", fast, "<= 1.5x")
    show("Q6 on S3, 20 ms, warm cache", warm, "local", local, "<= 1.15x")
    report("RssAnon peak, 16 columns on S3", peak_memory(Server(), each % "on_s3")[1], "MiB",
           "<= 256")
    proxy.latency = 0


def measure_insert(server, proxy):
    create_table(server, "s3_upload", "s3", "v text", {"write.parquet.compression-codec": "uncompressed"})
    proxy.latency = LATENCY
    peak = peak_memory(Server(), "INSERT INTO s3_upload SELECT repeat(md5(i::text), 32)"
                                 f" FROM generate_series(1, {INSERT_MB * 1024}) i")[1]
    report(f"RssAnon peak, INSERT of {INSERT_MB} MB", peak, "MiB", "<= 256 + 128")


def measure(server, q6, each):
    proxy = Proxy(os.environ["S3_ENDPOINT"])
    options = harness.server_options("hosted", "bench") | {"endpoint": proxy.url}
    server.run(f"""
        CREATE SERVER s3 FOREIGN DATA WRAPPER lakefdw OPTIONS ({harness.option_list(options)});
        CREATE USER MAPPING FOR PUBLIC SERVER s3
            OPTIONS ({harness.option_list(harness.s3_credentials())})""")
    load_lineitem(server)
    measure_scans(server, proxy, q6, each)
    measure_insert(server, proxy)
