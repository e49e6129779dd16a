"""Times each feature on an input and on one that is ten times as large, and reports the growth.

A workload that grows more than 20 times does work that is not proportional to its job.  Times of
less than 100 ms are too noisy for that verdict.

Environment:
  GROWTH   a regular expression for the names of the inputs to run, such as "columns|partitions"
  SHRINK   divides all sizes, for a quick run (default 1)
"""

import json
import os
import re
import statistics
import sys
from typing import NamedTuple

from measure import LAKE, RUNS, Server
from primary_keys import create_server

FACTOR, MAX_GROWTH, NOISE_MS = 10, 20, 100
SHRINK = float(os.environ.get("SHRINK", "1"))


class Each(str):
    """SQL that runs once for each {i} from 1 to the size, in transactions of its own."""


class Committed(NamedTuple):
    """A workload that cannot be rolled back, or whose commit matters, and what precedes each run of it."""
    sql: str
    prepare: str = ""


class Input(NamedTuple):
    """Tables of some size, and the workloads on them.

    In SQL, {n} is the size, {files} a directory, {run} the number of the run, and <<text>> a list with
    the text for each {i} from 1 to the size.

    A workload runs in a transaction that is rolled back, unless it is Committed.
    """
    name: str
    size: int
    setup: list
    workloads: dict


SALES = """SELECT g::bigint AS id, g % 997 AS shop, timestamptz '2026-01-01' + g * interval '1 s' AS at,
    (g % 5000 / 100.0)::numeric(8,2) AS price, md5(g::text) AS note FROM generate_series(1, {n}) g"""
SALES_COLUMNS = "id bigint PRIMARY KEY, shop int, at timestamptz, price numeric(8,2), note text"
SNAPSHOT = "(SELECT snapshot_id FROM lake.snapshots('t') ORDER BY committed_at OFFSET %s LIMIT 1)"
COMPACT = "SELECT lake.rewrite_data_files('t', options => jsonb_build_object('rewrite-all', true))"
REFRESH = "CALL lake.refresh_mirrors()"

READS = {
    "scan": "SELECT sum(price), max(note) FROM t",
    "lookup": "SELECT * FROM t WHERE id = {n} / 2",
    "newest rows": "SELECT * FROM t ORDER BY id DESC LIMIT 20"}
WRITES = {
    "INSERT": "INSERT INTO t SELECT id + {n}, shop, at, price, note FROM heap",
    "UPDATE of a tenth": "UPDATE t SET price = 0 WHERE id % 10 = 0",
    "UPDATE by key": "UPDATE t SET price = 0 WHERE id = 7",
    "DELETE of a tenth": "DELETE FROM t WHERE id % 10 = 0",
    "upsert": "INSERT INTO t SELECT * FROM heap WHERE id % 10 = 0 ON CONFLICT (id) DO UPDATE SET price = 0",
    "MERGE": "SELECT lake.merge('MERGE INTO t USING heap h ON h.id = t.id AND h.shop < 99"
             " WHEN MATCHED THEN UPDATE SET price = 0')"}
QUERIES = {
    "GROUP BY": "SELECT count(*) FROM (SELECT note, sum(price) FROM t GROUP BY 1) s",
    "distinct count": "SELECT shop, count(DISTINCT note) FROM t GROUP BY 1",
    "join": "SELECT sum(a.price) FROM t a JOIN t b ON a.id = b.id + 1",
    "join with a heap table": "SELECT sum(h.price) FROM t JOIN heap h USING (note)",
    "join on a period": "SELECT count(*) FROM t a JOIN t b ON b.at >= a.at AND b.at < a.at + '5 s' WHERE a.shop < 9",
    "window": "SELECT max(s) FROM (SELECT sum(price) OVER (PARTITION BY shop ORDER BY at) s FROM t) s",
    "EXCEPT": "SELECT count(*) FROM (SELECT note FROM t EXCEPT SELECT note FROM t WHERE shop > 9) s",
    "subquery for each row": "SELECT sum((SELECT price FROM t WHERE id = h.id)) FROM heap h WHERE shop = 1",
    "cursor": "DECLARE c CURSOR FOR SELECT * FROM t ORDER BY id; MOVE ALL c",
    "ANALYZE": "ANALYZE t",
    "CREATE TABLE AS": "CREATE TABLE u USING iceberg AS TABLE heap",
    "sorting compaction":
        "SELECT lake.rewrite_data_files('t', 'sort', 'note', jsonb_build_object('rewrite-all', true))"}
HISTORY = {
    "first query of a session": "SELECT sum(price) FROM t",
    "one more commit": Committed("UPDATE t SET price = price + 1 WHERE id = 1"),
    "history": "SELECT count(*) FROM lake.history('t')",
    "files": "SELECT count(*) FROM lake.files('t')",
    "time travel": f"SELECT count(note) FROM lake.at(NULL::t, {SNAPSHOT % 2})"}
CHANGES = {
    "compaction": COMPACT,
    "changes": f"SELECT count(*) FROM lake.changes(NULL::t, {SNAPSHOT % 1})",
    "net changes": f"SELECT count(*) FROM lake.changes(NULL::t, {SNAPSHOT % 1}, net => true)",
    "rollback": f"SELECT lake.rollback_to_snapshot('t', {SNAPSHOT % 1})"}
UNDO = {
    "graph": "SELECT count(*) FROM lake.history_graph('t', max_rows => {n})",
    "conflicts": f"SELECT count(*) FROM lake.conflicts(NULL::t, revert => {SNAPSHOT % 2})",
    "revert": f"SELECT lake.revert_snapshot('t', {SNAPSHOT % 2})",
    "tag and branch": "SELECT lake.create_tag('t', 'a'), lake.create_branch('t', 'b')",
    "clone": "SELECT lake.clone_table('t', 'u')",
    "manifests": "SELECT lake.rewrite_manifests('t')",
    "expiration": "SELECT lake.expire_snapshots('t', now(), dry_run => true)",
    "orphan files": "SELECT count(*) FROM lake.remove_orphan_files('t')",
    "health": "SELECT lake.table_health('t')"}


def create_table(method):
    """Returns the SQL for an empty table t.  lakefdw cannot create a Hudi table, but an empty one is just a file."""
    if method != "hudi":
        return f"CREATE TABLE t ({SALES_COLUMNS}) USING {method}"
    types = {"id": "long", "shop": "int", "at": {"type": "long", "logicalType": "timestamp-micros"},
             "price": {"type": "bytes", "logicalType": "decimal", "precision": 8, "scale": 2}, "note": "string"}
    schema = {"type": "record", "name": "t", "fields": [{"name": name, "type": kind} for name, kind in types.items()]}
    properties = ("name=t|version=6|type=MERGE_ON_READ|timeline.timezone=UTC|recordkey.fields=id"
                  f"|keygenerator.type=NON_PARTITION|create.schema={json.dumps(schema)}")
    escaped = properties.replace("{", "{{").replace("}", "}}")
    return f"""COPY (SELECT 'hoodie.table.' || string_to_table('{escaped}', '|'))
            TO PROGRAM 'mkdir -p {{files}}/t/.hoodie && cat >{{files}}/t/.hoodie/hoodie.properties';
        CREATE FOREIGN TABLE t ({SALES_COLUMNS.replace("PRIMARY KEY", "NOT NULL")}) SERVER growth
            OPTIONS (format 'hudi', location '{{files}}/t', lock_provider 'none', primary_key 'id')"""


def rows_of(method, workloads):
    return Input(f"rows of {method}", 100_000, [
        f"CREATE TABLE heap AS {SALES}; ANALYZE heap",
        create_table(method), "INSERT INTO t TABLE heap"], READS | WRITES | workloads)


def commits_of(method, workloads):
    return Input(f"commits of {method}", 50, [
        create_table(method), f"INSERT INTO t {SALES}",
        Each("UPDATE t SET price = -1 WHERE id = {i}")], HISTORY | workloads)


def files_of(kind):
    return Input(f"rows of {kind} files", 100_000, [
        f"CREATE TABLE heap AS {SALES}", f"COPY heap TO 'file://{{files}}/in.{kind}' (FORMAT '{kind}')",
        "CREATE FOREIGN TABLE t (id bigint, shop int, at timestamptz, price numeric(8,2), note text)"
        f" SERVER growth OPTIONS (format '{kind}', location '{{files}}/in.{kind}')"], {
            "scan": READS["scan"],
            "COPY FROM": f"COPY heap FROM 'file://{{files}}/in.{kind}' (FORMAT '{kind}')",
            "COPY TO": f"COPY heap TO 'file://{{files}}/out{{run}}.{kind}' (FORMAT '{kind}')"})


INPUTS = [
    rows_of("iceberg", QUERIES), rows_of("delta", {}), rows_of("hudi", {}),
    commits_of("iceberg", CHANGES | UNDO), commits_of("delta", CHANGES), commits_of("hudi", {}),
    files_of("parquet"), files_of("csv"), files_of("json"),
    Input("nested rows", 30_000, [
        "CREATE TYPE item AS (name text, amount int)",
        """CREATE TABLE t USING iceberg AS SELECT g AS id, ARRAY[g, g % 7] AS numbers,
            ARRAY[('a', g), ('b', 1)]::item[] AS items, jsonb_build_object('k', g % 9, 'v', md5(g::text)) AS doc
            FROM generate_series(1, {n}) g"""], {
            "array": "SELECT count(*) FROM t WHERE 3 = ANY (numbers)",
            "unnest of structs": "SELECT name, sum(amount) FROM t, unnest(items) GROUP BY 1",
            "JSON path": "SELECT doc ->> 'k', count(*) FROM t GROUP BY 1",
            "whole row": "SELECT * FROM t WHERE id = 7"}),
    Input("columns", 100, [
        "CREATE TABLE heap AS SELECT g AS id, <<g + {i} AS c{i}>> FROM generate_series(1, 1000) g",
        "ALTER TABLE heap ADD PRIMARY KEY (id)", "CREATE TABLE t USING iceberg AS TABLE heap",
        "UPDATE t SET c1 = 0 WHERE id < 9", "SELECT lake.mirror('heap')", REFRESH], {
            "one column": "SELECT sum(c1) FROM t",
            "all columns": "SELECT <<sum(c{i})>> FROM t",
            "a condition on each": "SELECT count(*) FROM t WHERE true = ALL (ARRAY[<<c{i} > 5>>])",
            "CREATE TABLE AS": "CREATE TABLE u USING iceberg AS TABLE heap",
            "one-row commit": Committed("INSERT INTO t SELECT * FROM heap LIMIT 1"),
            "UPDATE of all": "UPDATE t SET <<c{i} = c{i} + 1>>",
            "ADD COLUMN": "ALTER TABLE t ADD extra int",
            "ANALYZE": "ANALYZE t",
            "changes": "SELECT count(c) FROM lake.changes(NULL::t) c",
            "clone": "SELECT lake.clone_table('t', 'u')",
            "refresh": Committed(REFRESH, "UPDATE heap SET c1 = c1 + 1 WHERE id < 99"),
            "query of a mirror": "UPDATE heap SET c1 = 0 WHERE id < 9; SELECT count(m) FROM heap_lake m",
            "ADD COLUMN to a source": "ALTER TABLE heap ADD extra int"}),
    Input("lake partitions", 100, [
        "CREATE TABLE heap AS SELECT g AS id, g % {n} AS part FROM generate_series(1, 20 * {n}) g",
        "CREATE TABLE t USING iceberg WITH (partition_by = 'part') AS TABLE heap"], {
            "scan": "SELECT part, sum(id) FROM t GROUP BY 1",
            "one partition": "SELECT sum(id) FROM t WHERE part = 1",
            "partitions": "SELECT count(*) FROM lake.partitions('t')",
            "overwrite": "SELECT lake.overwrite_partitions('t', 'TABLE heap')",
            "INSERT into all": Committed("INSERT INTO t TABLE heap"),
            "DELETE from all": Committed("DELETE FROM t WHERE id < 0", "INSERT INTO t SELECT -id, part FROM heap"),
            "compaction": COMPACT}),
    Input("partitions of a source", 30, [
        "CREATE TABLE heap (id int, day date, amount int, PRIMARY KEY (id, day)) PARTITION BY RANGE (day)",
        Each("CREATE TABLE heap{i} PARTITION OF heap FOR VALUES FROM (current_date - {i}) TO (current_date - {i} + 1)"),
        "INSERT INTO heap SELECT g, current_date - 1 - g % {n}, 0 FROM generate_series(1, 20 * {n}) g",
        "SELECT lake.mirror('heap')", REFRESH], {
            "refresh": Committed(REFRESH, "UPDATE heap SET amount = amount + 1"),
            "query with a queue": "UPDATE heap SET amount = 0 WHERE id <= {n}; SELECT sum(amount) FROM heap_lake",
            "TRUNCATE": "TRUNCATE heap",
            "ADD COLUMN": "ALTER TABLE heap ADD extra int",
            "start of tiering": "SELECT lake.set_tiering('heap', 'day', '2 days')",
            "end of the mirror": "SELECT lake.drop_mirror('heap')"}),
    Input("rows of a mirror", 30_000, [
        f"CREATE TABLE heap ({SALES_COLUMNS})", f"INSERT INTO heap {SALES}", "SELECT lake.mirror('heap', name => 't')",
        REFRESH, "UPDATE heap SET price = 0 WHERE id % 5 = 0; ANALYZE heap"], READS | {
            "UPDATE of the source": "UPDATE heap SET price = 1",
            "refresh": Committed(REFRESH, "UPDATE heap SET price = price + 1 WHERE id % 5 = 0")}),
    Input("rows of a tiered table", 30_000, [
        f"CREATE TABLE t ({SALES_COLUMNS}); CREATE INDEX ON t (at)",
        f"INSERT INTO t SELECT id, shop, now() - ({{n}} - id) * interval '100 days' / {{n}}, price, note"
        f" FROM ({SALES}) s",
        "SELECT lake.mirror('t'); SELECT lake.set_tiering('t', 'at', '10 days')", REFRESH, "ANALYZE t"], READS | {
            "INSERT": "INSERT INTO t SELECT g, 1, now() FROM generate_series({n} + 1, {n} + {n} / 10) g",
            "UPDATE of cold rows": "UPDATE t SET price = 0 WHERE id % 100 = 0",
            "DELETE of cold rows": "DELETE FROM t WHERE id % 10 = 0",
            "end of tiering": "SELECT lake.stop_tiering('t')"}),
    Input("tables", 20, [
        Each("CREATE TABLE t{i} USING iceberg AS SELECT 1 AS id"), "CREATE TABLE loaded AS SELECT now()",
        Each("UPDATE t{i} SET id = 2")], {
            "query of all": "SELECT ARRAY[<<(SELECT id FROM t{i})>>]",
            "list": "SELECT count(*) FROM lake.tables('growth')",
            "IMPORT": "CREATE SCHEMA other; IMPORT FOREIGN SCHEMA public FROM SERVER growth INTO other",
            "clone": "SELECT lake.clone_schema('public', 'other')",
            "revert": "SELECT lake.revert_schema('public', (TABLE loaded))",
            "rollback": "SELECT lake.rollback_schema('public', (TABLE loaded))",
            "DROP": "DROP TABLE <<t{i}>>",
            "commit of all": Committed("WITH <<w{i} AS (INSERT INTO t{i} VALUES (3))>> SELECT"),
            "maintenance": Committed("CALL lake.maintain()")}),
    Input("mirrors", 20, [
        Each("CREATE TABLE t{i} (id serial PRIMARY KEY); SELECT lake.mirror('t{i}')"), REFRESH], {
            "refresh": Committed(REFRESH, "WITH <<w{i} AS (INSERT INTO t{i} DEFAULT VALUES)>> SELECT"),
            "view": "TABLE lake.mirrors",
            "DROP": "DROP TABLE <<t{i}>>"})]


def expand(sql, **values):
    def repeat(match):
        return ", ".join(match[1].replace("{i}", str(i)) for i in range(1, values["n"] + 1))

    return re.sub("<<(.*?)>>", repeat, sql).format(**values)


def time_workload(database, workload, values):
    """Returns the median CPU time.  Each run has a new session, so that no cache hides the growth."""
    times = []
    for run in range(min(RUNS, 3)):
        session = Server(database)
        if isinstance(workload, Committed):
            if workload.prepare:
                session.run(expand(workload.prepare, **values))
            times.append(session.run(expand(workload.sql, **values))[0])
        else:
            times.append(session.run("BEGIN; " + expand(workload, run=run, **values))[0])
            session.run("ROLLBACK")
        session.connection.close()
    return statistics.median(times)


def time_input(server, source, size):
    """Creates an input in a database of its own, and returns the times of its workloads."""
    database = re.sub(r"\W", "_", f"growth {source.name} {size}")
    server.run(f"CREATE DATABASE {database} TEMPLATE template0")
    session = Server(database)
    create_server(session, database)
    session.run(f"ALTER SERVER {database} RENAME TO growth")
    values = {"n": size, "files": f"{LAKE}/{database}"}
    for sql in source.setup:
        for i in range(1, size + 1) if isinstance(sql, Each) else [None]:
            session.run(expand(sql, i=i, **values))
    session.connection.close()
    times = [time_workload(database, workload, values) for workload in source.workloads.values()]
    server.run(f"DROP DATABASE {database} WITH (FORCE)")
    return times


def measure(server):
    too_steep = []
    for source in INPUTS:
        if not re.search(os.environ.get("GROWTH", ""), source.name):
            continue
        size = max(int(source.size / SHRINK), 5)
        print(f"{source.name}: {size:,} and {size * FACTOR:,}", flush=True)
        times = [time_input(server, source, count) for count in (size, size * FACTOR)]
        for name, small, large in zip(source.workloads, *times, strict=True):
            print(f"  {name:32} {small:9.1f} ms {large:9.1f} ms  {large / small:6.1f}x  goal <= {MAX_GROWTH}x",
                  flush=True)
            if large > max(MAX_GROWTH * small, NOISE_MS):
                too_steep.append(f"{source.name}, {name}")
    if too_steep:
        sys.exit(f"more than {MAX_GROWTH} times as slow: " + "; ".join(too_steep))
