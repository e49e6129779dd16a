"""Compares lakefdw-rest with Iceberg's reference REST server, in elapsed time.

The reference server has a JDBC catalog in the same PostgreSQL server.  Both write to local
files, which only lakefdw syncs, so the comparison runs with fsync on and off.
WARMUP rounds (default 10) let the JVM compile its code.
"""

import contextlib
import os
import statistics
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path

import harness
from gateway import Client, Gateway, database_connections, require_passwords
from measure import LAKE, RUNS, show

WARMUP = int(os.environ.get("WARMUP", "10"))
SNAPSHOTS, CLIENTS = 100, 100
TABLES = "/v1/namespaces/served/tables"
SCHEMA = {"type": "struct", "fields": [
    {"id": i, "name": f"c{i}", "type": "long", "required": False} for i in range(1, 17)]}


@contextlib.contextmanager
def reference_server():
    with tempfile.TemporaryDirectory() as directory:
        try:
            subprocess.run(["test/servers/servers.sh", "start", directory, "rest_postgres"], check=True)
            yield Client(int(Path(directory, "env").read_text().split(":")[-1]))
        finally:
            subprocess.run(["test/servers/servers.sh", "stop", directory], check=True)


def timed(client, *request):
    before = time.perf_counter()
    status, body = client.send(*request)
    assert status == 200, body
    return (time.perf_counter() - before) * 1000


def run_round(client, name, manifest_list):
    """Commits to a new table.  Returns the median milliseconds of a commit, of the load that
    follows each, and of a repeated load."""
    client.connection.close()
    status, table = client.call("POST", TABLES, {"name": name, "schema": SCHEMA})
    assert status == 200, table
    target, commits, loads = f"{TABLES}/{name}", [], []
    for i in range(1, SNAPSHOTS + 1):
        path = f"{table['metadata']['location']}/metadata/snap-{i}.avro"
        Path(path.removeprefix("file:")).write_bytes(manifest_list)
        snapshot = {"snapshot-id": i, "sequence-number": i, "timestamp-ms": int(time.time() * 1000),
                    "manifest-list": path, "summary": {"operation": "append"}, "schema-id": 0,
                    **({"parent-snapshot-id": i - 1} if i > 1 else {})}
        commits.append(timed(client, "POST", target, {
            "requirements": [{"type": "assert-ref-snapshot-id", "ref": "main", "snapshot-id": i - 1 or None}],
            "updates": [{"action": "add-snapshot", "snapshot": snapshot},
                        {"action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": i}]}))
        loads.append(timed(client, "GET", target))
    return map(statistics.median, (commits, loads, [timed(client, "GET", target) for _ in loads]))


def empty_manifest_list():
    """Returns an Avro file without records, since neither server reads manifests."""
    schema = b'{"type":"record","name":"manifest_file","fields":[]}'
    return b"Obj\x01\x02\x16avro.schema" + bytes([2 * len(schema)]) + schema + bytes(17)


def compare(server, clients, fsync):
    server.run(f"ALTER SYSTEM SET fsync = {fsync}")
    server.run("SELECT pg_reload_conf()")
    rounds = [[run_round(client, f"{fsync}{i}", empty_manifest_list()) for client in clients]
              for i in range(WARMUP + RUNS)][WARMUP:]
    ours, theirs = (map(statistics.median, zip(*side)) for side in zip(*rounds))
    for name in (f"REST commit, fsync {fsync}", "REST load after a commit", f"REST load, {SNAPSHOTS} snapshots"):
        show(name, next(ours), "Java", next(theirs), "<= 1.0x")


def bench_clients(gateway):
    clients = [gateway.login("engine", "secret") for _ in range(CLIENTS)]
    load = lambda client: [timed(client, "GET", TABLES + "/on0") for _ in range(10 * RUNS)]
    connections, start = 0, time.perf_counter()
    with ThreadPoolExecutor(CLIENTS) as threads:
        running = [threads.submit(load, client) for client in clients]
        while wait(running, 0.2).not_done:
            connections = max(connections, database_connections())
    rate = sum(len(each.result()) for each in running) / (time.perf_counter() - start)
    print("%-34s %.0f loads/s, %d database connections, %.0f MB  goal <= 64 MB" % (
        f"{CLIENTS} REST clients", rate, max(connections, database_connections()),
        gateway.peak_megabytes()), flush=True)


def bench_vending(server, client):
    options = harness.server_options("hosted", "served") | {"endpoint": harness.vending_store().url}
    for name, create in ("vending", harness.vending_server_sql), ("with_keys", harness.server_sql):
        server.run(create(name, options | {"catalog_name": name}))
        server.run(f"""SET LOCAL lakefdw.default_server = {name};
            CREATE TABLE served.{name} USING iceberg AS SELECT 1 AS id; GRANT ALL ON served.{name} TO engine""")
    assert "config" in client.call("GET", TABLES + "/vending")[1]
    times = [[timed(client, "GET", f"{TABLES}/{name}") for name in ("vending", "with_keys")]
             for _ in range(200 * RUNS)]
    vending, plain = map(statistics.median, zip(*times))
    show("REST load with vending", vending, "without", plain, "<= 1.2x")


def measure(server):
    directory = LAKE + "/served"
    os.makedirs(directory)
    os.chmod(directory, 0o777)
    server.run(f"""CREATE EXTENSION IF NOT EXISTS lakefdw;
        CREATE SERVER served FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '{directory}');
        CREATE ROLE engine LOGIN PASSWORD 'secret';
        GRANT EXECUTE ON FUNCTION lake.rest_request TO engine;
        GRANT USAGE ON FOREIGN SERVER served TO engine;
        GRANT CREATE ON DATABASE postgres TO engine""")
    server.run("CREATE DATABASE reference")
    try:
        require_passwords("engine")
        with Gateway("--server=served", PGHOST="127.0.0.1") as gateway:
            with reference_server() as reference:
                clients = [gateway.login("engine", "secret"), reference]
                for client in clients:
                    timed(client, "POST", "/v1/namespaces", {"namespace": ["served"]})
                for fsync in "on", "off":
                    compare(server, clients, fsync)
            bench_clients(gateway)
            bench_vending(server, gateway.login("engine", "secret"))
    finally:
        server.run("ALTER SYSTEM RESET fsync")
        server.run("SELECT pg_reload_conf()")
