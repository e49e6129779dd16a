"""Measures lake.merge of 10,000 rows, half of them new, into ROWS rows."""

import os

from measure import LAKE, Server, equal, medians, peak_memory, show
from write import columns_of_heap, line

DIRECTORY = LAKE + "/merge"
KEY = "t.l_orderkey = s.l_orderkey AND t.l_linenumber = s.l_linenumber"
SET = "SET l_quantity = s.l_quantity + 1, l_comment = 'merged'"
MERGE = (f"SELECT lake.merge($$MERGE INTO merged t USING %s s ON {KEY}"
         f" WHEN MATCHED THEN UPDATE {SET} WHEN NOT MATCHED THEN INSERT VALUES (s.*)$$)")
SEPARATE = (f"UPDATE merged t {SET} FROM incoming s WHERE {KEY}; INSERT INTO merged"
            f" SELECT * FROM incoming s WHERE NOT EXISTS (SELECT FROM merged t WHERE {KEY})")


def create(server):
    """Creates the target and the source, and returns the target's snapshot."""
    os.makedirs(DIRECTORY)
    os.chmod(DIRECTORY, 0o777)
    server.run("CREATE SERVER merges FOREIGN DATA WRAPPER lakefdw"
               f" OPTIONS (catalog 'file', warehouse '{DIRECTORY}')")
    server.run(f"CREATE FOREIGN TABLE merged ({columns_of_heap(server)}) SERVER merges"
               " OPTIONS (namespace 'm', \"table\" 'merged', create_if_missing 'true')")
    server.run("INSERT INTO merged TABLE heap")
    # The keys are spread over the whole table, so no row group can be skipped.
    server.run("CREATE TABLE incoming AS SELECT * FROM heap ORDER BY hashtid(ctid) LIMIT 10000;"
               " UPDATE incoming SET l_orderkey = -l_orderkey WHERE l_orderkey % 2 = 0;"
               " ANALYZE incoming, merged")
    return server.run("SELECT snapshot_id FROM lake.refs('merged')")[1][0][0]


def measure(server):
    snapshot = create(server)
    digests = []

    def run(sql):
        took = server.run(sql)[0]
        digests.append(server.run("SELECT count(*), sum(l_quantity) FROM merged")[1])
        equal(digests[0], digests[-1])
        server.run(f"SELECT lake.rollback_to_snapshot('merged', {snapshot})")
        return took

    ours, theirs = medians(lambda: run(MERGE % "incoming"), lambda: run(SEPARATE))
    show("merge of 10,000 rows", ours, "UPD+INS", theirs, "<= 1.5x")
    fresh = Server()
    fresh.run("SET work_mem = '4MB'")
    goal = fresh.run("SELECT 64 + setting::int / 1024 FROM pg_settings"
                     " WHERE name = 'lakefdw.write_memory'")[1][0][0]
    _, peak = peak_memory(fresh, MERGE % "heap")
    line("RssAnon, merge of all rows", "%.0f MiB (goal %d), %.0f ms" % (peak, goal, fresh.cpu()))
    fresh.connection.close()
