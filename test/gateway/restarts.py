"""Kills lakefdw-rest and restarts PostgreSQL while clients commit snapshots to shared tables.

Each attempt has a snapshot ID of its own.  At the end, the tables' histories must contain every
acknowledged attempt once, and none that was refused.  A repeated commit would be refused
although it is there.  COMMITS sets the number of acknowledged commits.
"""

import collections
import itertools
import os
import random
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from checks import check_equal, finish
from gateway import NETWORK_ERRORS, Gateway, require_passwords, sql, wait_until

COMMITS = int(os.environ.get("COMMITS", 100 if os.environ.get("QUICK") else 1000))
COMMITS_PER_FAULT = 20
TABLES = [f"/v1/namespaces/public/tables/{name}" for name in "ab"]

snapshot_ids = itertools.count(1)
attempts = collections.defaultdict(set)         # snapshot IDs by status; None if there was none
done = threading.Event()


def commit(client, table):
    status, loaded = client.call("GET", table + "?snapshots=refs")
    assert status in (200, 503), loaded
    if status == 503:
        return False
    metadata, new, status = loaded["metadata"], next(snapshot_ids), None
    head = metadata["current-snapshot-id"]
    parent = next(each for each in metadata["snapshots"] if each["snapshot-id"] == head)
    manifest_list = f"{os.path.dirname(parent['manifest-list'])}/snap-{new}.avro"
    os.link(parent["manifest-list"].removeprefix("file:"), manifest_list.removeprefix("file:"))
    snapshot = {**parent, "snapshot-id": new, "parent-snapshot-id": head, "manifest-list": manifest_list,
                "sequence-number": parent["sequence-number"] + 1, "timestamp-ms": int(time.time() * 1000)}
    try:
        status, body = client.send("POST", table, {
            "requirements": [{"type": "assert-ref-snapshot-id", "ref": "main", "snapshot-id": head}],
            "updates": [{"action": "add-snapshot", "snapshot": snapshot},
                        {"action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": new}]})
    finally:
        attempts[status].add(new)
    assert status in (200, 409, 503) or b"CommitStateUnknownException" in body, body
    return status == 200


def write(client, table):
    while not done.is_set():
        try:
            if commit(client, table):
                continue
        except NETWORK_ERRORS:
            pass
        time.sleep(0.02)


def restart_server(mode):
    data = sql("SHOW data_directory")
    subprocess.run(["pg_ctl", "-D", data, "-l", sys.argv[1], "-s", "-m", mode, "restart"],
                   user=os.stat(data).st_uid, cwd="/", stdin=subprocess.DEVNULL, check=True)


def run_with_faults(gateway):
    token = gateway.login("writer", "secret").token
    faults = itertools.cycle(("kill", "immediate", "kill", "fast"))
    with ThreadPoolExecutor(4) as threads:
        writers = [threads.submit(write, gateway.client(token), table) for table in TABLES * 2]
        try:
            for goal in range(COMMITS_PER_FAULT, COMMITS + 1, COMMITS_PER_FAULT):
                goal = max(goal, len(attempts[200]) + 1)
                wait_until(lambda: any(each.done() and each.result() for each in writers) or
                           len(attempts[200]) >= goal)
                time.sleep(random.random() / 100)
                if (fault := next(faults)) == "kill":
                    gateway.kill()
                    gateway.start()
                else:
                    restart_server(fault)
        finally:
            done.set()
    for each in writers:
        each.result()


def main():
    sql(f"""CREATE EXTENSION lakefdw;
        CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '{os.environ["LAKE_WORK"]}');
        CREATE TABLE a USING iceberg AS SELECT 1 AS id;
        CREATE TABLE b USING iceberg AS SELECT 1 AS id;
        CREATE ROLE writer LOGIN PASSWORD 'secret';
        GRANT EXECUTE ON FUNCTION lake.rest_request TO writer;
        GRANT SELECT, INSERT, UPDATE, DELETE ON a, b TO writer""")
    require_passwords("writer")
    with tempfile.NamedTemporaryFile(buffering=0) as key:
        key.write(os.urandom(32))
        with Gateway("--token-key", key.name) as gateway:
            run_with_faults(gateway)
    history = [int(line) for name in "ab"
               for line in sql(f"SELECT snapshot_id FROM lake.ancestors_of('{name}')").split()]
    for status, ids in attempts.items():
        print(f"status {status}: {len(ids)} attempts, {len(ids & set(history))} committed")
    check_equal("lost", attempts[200] - set(history), set())
    check_equal("repeated", len(history), len(set(history)))
    check_equal("refused, but committed", (attempts[409] | attempts[503]) & set(history), set())
    check_equal("rows", sql("SELECT * FROM a, b"), "1|1")
    finish()


main()
