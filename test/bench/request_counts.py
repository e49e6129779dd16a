"""Counts the requests of operations whose cost must not follow the size of the lake.

The results do not depend on the machine's load.  (A module named requests would hide
the library that PyIceberg imports.)
"""

import os

import harness
from measure import Server
from proxy import Proxy
from remote import report, round_trips

FILES = int(os.environ.get("REQUESTS_FILES", "3000"))
PARTITIONS = 60
QUEUED = "SELECT count(*) FROM lake.deletion_queue WHERE server = 'counted'"


def options(table, **others):
    return "SERVER counted OPTIONS (%s)" % harness.option_list(
        {"namespace": "counted", "table": table, "create_if_missing": "true"} | others)


def requests(proxy, session, sql):
    proxy.clear()
    session.run(sql)
    return len(proxy.log)


def measure_rollback(server, proxy):
    server.run(f"CREATE FOREIGN TABLE restored (id int, v int) {options('restored', partition_by='id')}")
    server.run(f"INSERT INTO restored SELECT generate_series(1, {FILES})")
    snapshot = server.run("SELECT snapshot_id FROM lake.snapshots('restored')")[1][0][0]
    server.run("DELETE FROM restored WHERE id <= 10")
    report(f"rollback of 10 files of {FILES}",
           requests(proxy, Server(), f"SELECT lake.rollback_to_snapshot('restored', {snapshot})"),
           "requests", "<= 40")


def measure_partitions(server, proxy):
    server.run("CREATE TABLE days (day int, v int) PARTITION BY LIST (day)")
    for i in range(PARTITIONS):
        server.run(f"CREATE FOREIGN TABLE day_{i} PARTITION OF days FOR VALUES IN ({i}) {options(f'day_{i}')}")
    server.run(f"INSERT INTO days SELECT generate_series(0, {PARTITIONS - 1})")
    report(f"stable condition, {PARTITIONS} partitions",
           requests(proxy, Server(), "SELECT sum(v) FROM days WHERE day = extract(dow FROM now())::int"),
           "requests", "<= 5")
    report(f"planning {PARTITIONS} partitions",
           round_trips(proxy, Server(), "SELECT sum(v) FROM days WHERE day = (SELECT 1)"),
           "round trips", "<= 20")
    server.run("CREATE SCHEMA imported")
    report(f"IMPORT of {PARTITIONS + 1} tables",
           round_trips(proxy, Server(), "IMPORT FOREIGN SCHEMA counted FROM SERVER counted INTO imported"),
           "round trips", "<= 5")


def measure_cleanup(server, proxy):
    """The other tables are mapped and recorded, but have no files."""
    server.run("CREATE SCHEMA others")
    Server().run("SET lakefdw.deletion_delay = 0; SELECT lake.process_deletions('counted')")
    for first, last in (0, 10), (10, 1000):
        table = f"cleaned_{last}"
        server.run(f"CREATE FOREIGN TABLE {table} (id int) {options(table)}")
        for i in range(5):
            server.run(f"INSERT INTO {table} VALUES ({i})")
        server.run(f"TRUNCATE {table}")
        server.run(f"""
            INSERT INTO lake_private.table_directories
                SELECT server, 'others', 't' || i, directory || '-' || i, kind
                FROM lake.table_directories, generate_series({first}, {last - 1}) i
                WHERE table_name = '{table}';
            INSERT INTO lake.iceberg_tables
                SELECT catalog_name, 'others', 't' || i, replace(metadata_location, '/metadata/', '-' || i || '/metadata/')
                FROM lake.iceberg_tables, generate_series({first}, {last - 1}) i
                WHERE table_name = '{table}';
            SET check_function_bodies = off;""" + "".join(
            f"""CREATE FOREIGN TABLE others.t{i} (id int) SERVER counted
                OPTIONS (namespace 'others', "table" 't{i}');""" for i in range(first, last))
            + "RESET check_function_bodies")
        session = Server()
        session.run("SET lakefdw.deletion_delay = 0")
        count = requests(proxy, session, f"SELECT lake.expire_snapshots('{table}', now(), 1)")
        assert session.run(QUEUED)[1] != [(0,)]
        count += requests(proxy, session, "SELECT lake.process_deletions('counted')")
        assert session.run(QUEUED)[1] == [(0,)]
        report(f"cleanup beside {last} tables", count, "requests", "the same")


def measure(server):
    proxy = Proxy(os.environ["S3_ENDPOINT"])
    connection = harness.server_options("hosted", "counted") | {"endpoint": proxy.url}
    server.run(f"""
        CREATE EXTENSION IF NOT EXISTS lakefdw;
        CREATE SERVER counted FOREIGN DATA WRAPPER lakefdw OPTIONS ({harness.option_list(connection)});
        CREATE USER MAPPING FOR PUBLIC SERVER counted
            OPTIONS ({harness.option_list(harness.s3_credentials())})""")
    measure_rollback(server, proxy)
    measure_partitions(server, proxy)
    measure_cleanup(server, proxy)
