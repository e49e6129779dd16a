"""Runs the recipes of doc/clients.md and doc/archiving.md with real clients.

The code is read from the pages.  clients.sh provides the server and PgBouncer.

    clients.py POOL_PORT
"""

import json
import os
import re
import shutil
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psycopg
from dbt.cli.main import dbtRunner

from checks import check, finish
from django_migrations import test_django

POOL = {"port": sys.argv[1]}


def blocks(page, language):
    return re.findall(f"```{language}\n(.*?)```", Path("doc", page).read_text("utf-8"), re.S)


def run(sql, **parameters):
    """Runs SQL in a new connection, and returns the first column, sorted."""
    with psycopg.connect(dbname="shop", autocommit=True, **parameters) as connection:
        cursor = connection.execute(sql)
        return sorted(row[0] for row in cursor) if cursor.description else None


def expect(name, sql, *expected):
    found = run(sql)
    check(name, found == list(expected), found)


def write_dbt_project(project):
    model, = blocks("clients.md", "jinja")
    output = {"type": "postgres", "host": os.environ["PGHOST"], "port": int(run("SHOW port")[0]),
              "user": "postgres", "password": "", "dbname": "shop", "schema": "marts"}
    shutil.copytree("doc/dbt/macros", project / "macros")
    (project / "models").mkdir()
    for name, text in {
        "dbt_project.yml": "{name: shop, profile: shop, models: {+grants: {select: [pg_monitor]}}}",
        "profiles.yml": json.dumps({"shop": {"target": "test", "outputs": {"test": output}}}),
        "models/order_history.sql": model,
        "models/order_log.sql": model.replace("unique_key='id',", "on_schema_change='append_new_columns',")
                                     .replace("id, status, updated_at", "*"),
        "models/totals.sql": """{{ config(materialized='table', meta={'iceberg': {}},
                                          persist_docs={'relation': true}) }}
                                SELECT count(*) AS n, sum(id) FROM {{ ref('order_history') }}""",
        "models/by_setting.sql": """{{ config(materialized='table',
                                        pre_hook='SET LOCAL default_table_access_method = iceberg') }}
                                    SELECT * FROM {{ ref('totals') }}""",
        "models/heap.sql": "{{ config(materialized='table') }} SELECT * FROM {{ ref('totals') }}",
        "models/schema.yml": "{models: [{name: totals, description: all orders}]}",
        "models/report.sql": "SELECT id || status FROM {{ ref('order_history') }}",
    }.items():
        (project / name).write_text(text)


def test_dbt(project):
    def dbt(*arguments):
        result = dbtRunner().invoke(["run", "--log-level", "error", *arguments,
                                     "--project-dir", str(project), "--profiles-dir", str(project)])
        check("dbt run", result.success, result.exception)

    write_dbt_project(project)
    run("""CREATE TABLE app_orders (id int, status text, updated_at timestamp);
           INSERT INTO app_orders VALUES (1, 'new', '2025-01-01'), (2, 'new', '2025-02-01')""")
    dbt()
    expect("dbt options", "SELECT count(*) FROM lake.data_files('marts.order_history')", 2)
    expect("dbt grants", "SELECT has_table_privilege('pg_monitor', 'marts.order_log', 'SELECT')", True)
    run("""TRUNCATE app_orders; INSERT INTO app_orders
           VALUES (2, 'paid', '2025-03-01'), (3, 'new', '2025-03-01'), (4, 'late', '2025-01-01')""")
    dbt()
    expect("dbt merge", "TABLE marts.report", "1new", "2paid", "3new")
    expect("dbt append", "SELECT id FROM marts.order_log", 1, 2, 2, 3)
    expect("dbt table", "SELECT n || '/' || sum FROM marts.by_setting", "3/6")
    expect("dbt docs", "SELECT obj_description('marts.totals'::regclass)", "all orders")
    expect("dbt history", "SELECT count(*) FROM lake.snapshots('marts.order_history')", 2)
    run("ALTER TABLE app_orders ADD note text DEFAULT 'x'; INSERT INTO app_orders VALUES (5, 'new', '2025-04-01')")
    dbt("--select", "order_log")
    expect("dbt with a new column", "SELECT id FROM marts.order_log WHERE note = 'x'", 5)
    run("ALTER TABLE app_orders ADD extra int DEFAULT 7")
    dbt("--full-refresh")
    expect("dbt full refresh", "TABLE marts.report", "2paid", "3new", "4late", "5new")
    expect("dbt full refresh with a new column", "SELECT sum(extra) FROM marts.order_log", 28)
    entries = "SELECT table_name FROM lake.tables('lake', 'marts')"
    expect("dbt leaves one lake table per model", entries, "by_setting", "order_history", "order_log", "totals")
    run("DROP SCHEMA marts CASCADE")
    dbt()
    expect("dbt after DROP SCHEMA", "SELECT n FROM marts.heap", 4)


def test_python():
    scope = {}
    for block in blocks("clients.md", "python")[:2]:
        exec(block, scope)
    check("pandas", scope["result"].equals(scope["frame"]), scope["result"])
    expect("ORM", "SELECT id || city FROM visits", "2Pune", "3Lima")
    expect("a snapshot per transaction", "SELECT count(*) FROM lake.snapshots('visits')", 2)
    for rows in 2, 1:
        scope["frame"].head(rows).to_sql("indexed", scope["engine"], if_exists="replace")
    scope["frame"].to_sql("indexed", scope["engine"], if_exists="append")
    expect("pandas with an index", "SELECT index FROM indexed", 0, 0, 1)
    scope["frame"].tail(1).to_sql("indexed", scope["engine"], if_exists="delete_rows")
    expect("pandas deletes rows", "SELECT index FROM indexed", 1)
    expect("pandas leaves one lake table each", "SELECT table_name FROM lake.tables('lake')", "indexed", "visits")
    scope["engine"].dispose()


def test_pgbouncer():
    run("CREATE TABLE orders USING iceberg AS SELECT 0 AS id", **POOL)
    with psycopg.connect(dbname="shop", autocommit=True, **POOL) as connection:
        for statement in blocks("clients.md", "sql")[-1].splitlines():
            connection.execute(statement)
        with ThreadPoolExecutor(6) as clients:
            pids = set(clients.map(
                lambda i: run(f"INSERT INTO orders VALUES ({i}) RETURNING pg_backend_pid()", **POOL)[0],
                range(1, 60)))
    check("server connections are shared", len(pids) <= 2, pids)
    expect("pooled writes reach main", "TABLE orders", *range(60))
    expect("pooled branch", "SELECT count(*) FROM lake.at(NULL::orders, ref => 'trial')", 0)


def test_partitions():
    archive, merge, restore = (block for block in blocks("archiving.md", "sql") if "readings" in block)
    kinds = """SELECT concat(relkind, count(*)) FROM readings r
               JOIN pg_class c ON c.oid = r.tableoid GROUP BY relkind"""
    run(archive, **POOL)
    expect("hot and cold", kinds, "f366", "r365")
    run(merge, **POOL)
    expect("merged into both", kinds, "f366", "r366")
    run("DELETE FROM readings WHERE value IN (1.5, 2.5, 730)", **POOL)
    run(restore, **POOL)
    expect("hot again", kinds, "r729")
    expect("values", "SELECT value FROM readings", *range(1, 730))


def main():
    run(f"""CREATE EXTENSION lakefdw; CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw
            OPTIONS (warehouse '{os.environ["LAKE_WORK"]}')""")
    test_python()
    test_pgbouncer()
    test_partitions()
    test_django(blocks("clients.md", "python")[2], expect)
    with tempfile.TemporaryDirectory() as project:
        test_dbt(Path(project))
    finish()


if __name__ == "__main__":
    main()
