"""Measures the ways to replace the rows of 1,000 and 10,000 random keys in ROWS rows.

Each is compared with DELETE ... = ANY plus INSERT on a bigint key, including the commit.
"""

import os

from measure import LAKE, ROWS, equal, medians, show

DIRECTORY = LAKE + "/keys"
KEYS = {"bigint": "id", "uuid": "uid", "text": "code"}
ROW = """g::bigint AS id, md5(g::text)::uuid AS uid, 'key ' || hashint4(g) || '/' || g AS code,
    hashint4(g) & 65535 AS customer, 'status ' || g % 7 AS status,
    ((hashint4(g + 1) & 1048575) / 100.0)::numeric(12,2) AS amount,
    timestamptz '2026-01-01' + g * interval '1 s' AS at, md5((-g)::text) AS note"""
COLUMNS = "id uid code customer status amount at note".split()
INSERT = "; INSERT INTO keyed TABLE batch"


def statements(server, key):
    """Returns the statements to measure, by name.  All have the same result."""
    def assign(columns):
        return "SET " + ", ".join(f"{c} = b.{c}" for c in columns if c != key)

    def merge(target, columns):
        return (f"MERGE INTO {target} t USING batch b ON t.{key} = b.{key} WHEN MATCHED THEN UPDATE"
                f" {assign(columns)} WHEN NOT MATCHED THEN INSERT VALUES (b.*)")

    literals = server.run(f"SELECT string_agg(quote_literal({key}), ',') FROM batch")[1][0][0]
    join = f"batch b WHERE t.{key} = b.{key}"
    return {
        "= ANY": f"DELETE FROM keyed WHERE {key} = ANY (ARRAY(SELECT {key} FROM batch))" + INSERT,
        "IN list": f"DELETE FROM keyed WHERE {key} IN ({literals})" + INSERT,
        "DELETE USING": f"DELETE FROM keyed t USING {join}" + INSERT,
        "UPDATE FROM": f"UPDATE keyed t {assign(COLUMNS)} FROM {join}",
        "lake.merge": f"SELECT lake.merge($${merge('keyed', COLUMNS)}$$)",
        "MERGE": merge("keyed_parent", COLUMNS),
        # This must read the other columns from nearly every page.
        "MERGE, 1 column": merge("keyed_parent", ["status"]),
    }


def create(server):
    """Creates the lake table and a parent for it, and returns its snapshot."""
    os.makedirs(DIRECTORY)
    os.chmod(DIRECTORY, 0o777)
    server.run("CREATE EXTENSION IF NOT EXISTS lakefdw")
    server.run("CREATE SERVER keys FOREIGN DATA WRAPPER lakefdw"
               f" OPTIONS (catalog 'file', warehouse '{DIRECTORY}')")
    server.run(f"""CREATE TABLE keyed USING iceberg
        WITH (server = keys, format_version = 3, "write.target-file-size-bytes" = 33554432)
        AS SELECT {ROW} FROM (SELECT generate_series(1, {ROWS}) g) s""")
    server.run("CREATE TABLE keyed_parent (LIKE keyed) PARTITION BY RANGE (id);"
               " ALTER TABLE keyed_parent ATTACH PARTITION keyed DEFAULT")
    return server.run("SELECT snapshot_id FROM lake.refs('keyed')")[1][0][0]


def measure(server):
    snapshot = create(server)

    def run(sql, count):
        took = server.run(sql)[0]
        equal([(ROWS, count)], server.run("SELECT (SELECT count(*) FROM keyed), count(*)"
                                          " FROM keyed WHERE status = 'new'")[1])
        server.run(f"SELECT lake.rollback_to_snapshot('keyed', {snapshot})")
        return took

    for count in (1000, 10000):
        server.run(f"""DROP TABLE IF EXISTS batch; CREATE TABLE batch AS SELECT {ROW}
            FROM (SELECT g FROM generate_series(1, {ROWS}) g ORDER BY hashint4(-g) LIMIT {count}) s;
            UPDATE batch SET status = 'new'; ANALYZE batch""")
        cases = {f"{count} {kind}, {name}": sql for kind, key in KEYS.items()
                 for name, sql in statements(server, key).items()}
        times = medians(*[lambda sql=sql: run(sql, count) for sql in cases.values()])
        for name, took in zip(cases, times):
            show(name, took, "= ANY", times[0],
                 "<= 1.5x" if "bigint" in name and "column" not in name else "none")
