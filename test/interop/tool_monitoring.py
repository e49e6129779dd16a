"""Tests doc/prometheus: the exporter reads a real database, and promtool evaluates the alerts
on those samples as if they had lasted for two hours.
"""

import contextlib
import json
import os
import re
import shutil
import socket
import subprocess
import tempfile
import time
import urllib.request
from pathlib import Path

from checks import check, check_equal, psql
from tool_loads import DOC, blocks, create_database, run

CONFIG = DOC / "prometheus/sql_exporter.yml"
RULES = DOC / "prometheus/alerts.yml"


def scrape():
    """Runs the exporter until its last query has a result, and returns the values by series."""
    with socket.create_server(("127.0.0.1", 0)) as unused:
        address = "%s:%d" % unused.getsockname()
    client = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    deadline = time.monotonic() + 50
    text = ""
    with subprocess.Popen(["prometheus-sql-exporter", "-config.file", CONFIG, "-web.listen-address", address],
                          env={**os.environ, "LOGLEVEL": "ERROR"}) as exporter:
        try:
            while "sql_lakefdw_database{" not in text and time.monotonic() < deadline:
                time.sleep(0.2)
                with contextlib.suppress(OSError):
                    text = client.open(f"http://{address}/metrics").read().decode()
        finally:
            exporter.terminate()
    return dict(re.findall(r"^(sql_lakefdw.*) (\S+)$", text, re.M))


def expect_alerts(name, samples, alerts, is_stale=False):
    # The clock of promtool starts at zero.
    clock = "0+0x120" if is_stale else "0+60x120"
    test = {
        "interval": "1m",
        "input_series": [{"series": series, "values": clock if "check_time" in series else
                          f"0+{value}x120" if "subscription_errors" in series else
                          " ".join([value] * 121)} for series, value in samples.items()],
        "promql_expr_test": [{
            "expr": 'group by (alertname) (ALERTS{alertstate="firing"})', "eval_time": "2h",
            "exp_samples": [{"labels": '{alertname="%s"}' % alert, "value": 1} for alert in alerts]}]}
    with tempfile.NamedTemporaryFile("w") as file:
        json.dump({"rule_files": [str(RULES)], "tests": [test]}, file)
        file.flush()
        result = subprocess.run(["promtool", "test", "rules", file.name], capture_output=True, text=True)
    check(f"alerts for {name}", result.returncode == 0, result.stdout + result.stderr)


def break_subscription():
    """Subscribes the table "heap" to one with a column that it lacks."""
    run("CREATE DATABASE publisher")
    subprocess.run(["psql", "-Xq", "-o", os.devnull, "publisher",
                    "-c", "CREATE TABLE heap (id int, extra int); CREATE PUBLICATION p FOR TABLE heap",
                    "-c", "SELECT pg_create_logical_replication_slot('s', 'pgoutput')"], check=True)
    run("""CREATE SUBSCRIPTION s CONNECTION 'host={PGHOST} port={PGPORT} user={PGUSER} dbname=publisher'
           PUBLICATION p WITH (create_slot = false, disable_on_error)""".format(**os.environ))
    run("""DO $$ BEGIN FOR i IN 1..1000 LOOP
             EXIT WHEN (SELECT sync_error_count > 0 FROM pg_stat_subscription_stats);
             PERFORM pg_sleep(0.1), pg_stat_clear_snapshot();
           END LOOP; END $$""")


def cause_trouble():
    lost, = Path(os.environ["LAKE_WORK"], "shop").glob("public/lost-*")
    run("ALTER SYSTEM SET lakefdw.auto_maintenance = off")
    run("ALTER SYSTEM SET lakefdw.mirror_interval = 0")
    run("SELECT pg_reload_conf()")
    shutil.rmtree(lost)
    psql("CALL lake.maintain()")
    run("DO $$ BEGIN FOR i IN 1..5001 LOOP INSERT INTO orders VALUES (i); COMMIT; END LOOP; END $$")
    run("""INSERT INTO lake_private.commit_intents
           VALUES ('other', 'n.t', 'base', 1, '1', now() - interval '10 minutes')""")


def test_prometheus():
    create_database("shop")
    path = os.environ["LAKE_WORK"] + "/shop/plain.parquet"
    run(f"""CREATE ROLE monitor LOGIN;
            CREATE TABLE orders USING iceberg AS SELECT generate_series(1, 7) AS id;
            CREATE TABLE lost (id int) USING iceberg;
            CREATE TABLE events USING delta AS SELECT 1 AS id;
            CREATE TABLE heap (id int PRIMARY KEY);
            COPY orders TO '{path}' (FORMAT parquet);
            CREATE FOREIGN TABLE plain (id int) SERVER lake OPTIONS (format 'parquet', location '{path}')""")
    run("SELECT lake.mirror('heap')")
    run("CALL lake.refresh_mirrors()")
    grants, = (block for block in blocks("sql", "operating.md") if "TO monitor" in block)
    run(grants + "GRANT SELECT ON lost, events, plain, heap_lake TO monitor")

    samples = scrape()
    check_equal("metrics", {series.split("{")[0] for series in samples},
                {"sql_" + name for name in re.findall(r"name: (lakefdw_\w+)", CONFIG.read_text())})
    check_equal("rows", [value for series, value in samples.items()
                         if re.search('"rows".*"public.orders"', series)], ["7"])
    expect_alerts("a healthy database", samples, [])
    expect_alerts("a failing query", samples, ["LakeMetricsStale"], is_stale=True)
    expect_alerts("a missing exporter", {}, ["LakeMetricsStale"])
    break_subscription()
    expect_alerts("a failing subscription", scrape(), ["LakeMirrorBehind", "LakeSubscriptionFailing"])
    run("DROP SUBSCRIPTION s")
    cause_trouble()
    expect_alerts("a database in trouble", scrape(),
                  set(re.findall(r"alert: (\w+)", RULES.read_text())) -
                  {"LakeMetricsStale", "LakeSubscriptionFailing"})
