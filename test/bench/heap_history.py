"""Measures what the history of ordinary tables costs writers, and how fast it is read and undone.

Environment:
  HISTORY   some of: writers revert search truncate requests
  DURATION  the seconds of each run of pgbench (default 40)
  REVERTED  the rows of the UPDATE that is reverted (default 1,000,000)
  CHANGES   the logged changes among which a transaction is searched (default 10,000,000)
"""

import os
import statistics
import subprocess
import sys

from measure import RUNS, Server, equal, medians, peak_memory, show
from mirrors import DURATION, INTERVAL, REFRESH, configure, create_database, run_pgbench
from primary_keys import TABLES

SUITES = os.environ.get("HISTORY", "").split() or ["writers", "revert", "search", "truncate", "requests"]
REVERTED = int(os.environ.get("REVERTED", "1000000"))
CHANGES = int(os.environ.get("CHANGES", "10000000"))
FEW_CHANGES = 100_000
KEEP_HISTORY = "SELECT FROM lake.keep_schema_history('public', '5 days')"
LAST_TRANSACTION = "SELECT id FROM lake.transactions('public') ORDER BY committed_at DESC LIMIT 1"

# The usual alternative: triggers that save the old values of changed columns, and who committed when.
AUDIT = """
CREATE TABLE audit_rows (number bigserial, xid xid8, source regclass, key int, action "char", before jsonb);
CREATE INDEX ON audit_rows (source, key);
CREATE INDEX ON audit_rows (xid);
CREATE TABLE audit_commits (xid xid8 PRIMARY KEY, committed_at timestamptz, committed_by name);
CREATE FUNCTION audit_row() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  after jsonb = to_jsonb(NEW);
BEGIN
  INSERT INTO audit_rows (xid, source, key, action, before)
  VALUES (pg_current_xact_id(), TG_RELID, (after ->> TG_ARGV[0])::int, left(TG_OP, 1),
    (SELECT jsonb_object_agg(c.key, c.value) FROM jsonb_each(to_jsonb(OLD)) c WHERE c.value <> after -> c.key));
  RETURN NULL;
END $$;
CREATE FUNCTION audit_commit() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO audit_commits VALUES (NEW.xid, clock_timestamp(), session_user) ON CONFLICT DO NOTHING;
  RETURN NULL;
END $$;
CREATE CONSTRAINT TRIGGER audit AFTER INSERT ON audit_rows INITIALLY DEFERRED
  FOR EACH ROW EXECUTE FUNCTION audit_commit();
"""
KEYS = {"pgbench_accounts": "aid", "pgbench_branches": "bid", "pgbench_tellers": "tid", "pgbench_history": "hid"}


def show_ratio(name: str, unit: str, ours: float, peer: str, theirs: float, goal: float) -> None:
    print(f"{name:34} {ours:9.0f} {unit:2}  {peer:7} {theirs:9.0f} {unit:2}  {ours / theirs:6.2f}x  goal <= {goal}x",
          flush=True)


def create_pgbench(name: str) -> Server:
    """Creates pgbench's tables, with a key on pgbench_history, and their mirrors."""
    server = create_database(name)
    subprocess.run(["pgbench", "-iq", "-s5", name], check=True, capture_output=True)
    server.run("ALTER TABLE pgbench_history ADD hid serial PRIMARY KEY; SELECT FROM lake.mirror_schema('public')")
    server.run(REFRESH)
    return server


def measure_writers() -> None:
    """Runs pgbench with mirrors alone, with their history, and with triggers instead; see mirrors.py."""
    def run(server: Server) -> list[float]:
        run_pgbench(server, INTERVAL)
        return run_pgbench(server, DURATION)

    logged, mirrored, audited = map(create_pgbench, ("with_history", "without_history", "with_triggers"))
    logged.run(KEEP_HISTORY)
    audited.run(AUDIT)
    for table in TABLES:
        audited.run(f"CREATE TRIGGER audit AFTER INSERT OR UPDATE OR DELETE ON {table}"
                    f" FOR EACH ROW EXECUTE FUNCTION audit_row('{KEYS[table]}')")
    start = logged.run("SELECT now()")[1][0][0]
    configure(logged, "full_page_writes", "off")
    configure(logged, "lakefdw.mirror_interval", f"'{INTERVAL}s'")
    try:
        rounds = [run(logged) + run(mirrored) + run(audited) for _ in range(min(RUNS, 3))]
    finally:
        configure(logged, "lakefdw.mirror_interval", "DEFAULT")
        configure(logged, "full_page_writes", "DEFAULT")
    cpu, wal, plain_cpu, plain_wal, audit_cpu, _ = map(statistics.mean, zip(*rounds, strict=True))
    show_ratio("TPC-B with history, CPU time", "us", cpu, "mirrors", plain_cpu, 1.2)
    show_ratio("TPC-B with history, WAL", "B", wal, "mirrors", plain_wal, 1.6)
    show_ratio("  added CPU time", "us", cpu - plain_cpu, "trigger", audit_cpu - plain_cpu, 0.3)

    logged.run(REFRESH)
    equal([[0, 0]], logged.run(f"SELECT min(abalance), max(abalance) FROM lake.at(NULL::pgbench_accounts,"
                               f" as_of => '{start}')")[1])
    size = logged.run("SELECT sum(file_size_in_bytes) / (SELECT count(*) * 4 FROM pgbench_history)"
                      " FROM lake.files('lake_history')")[1][0][0]
    print(f"{'  lake storage for each change':34} {size:9.1f} B   goal <= 40 B", flush=True)


def create_accounts(name: str, rows: int) -> Server:
    server = create_database(name)
    server.run("CREATE TABLE accounts (id bigint PRIMARY KEY, balance numeric(12, 2), visits int, email text);"
               " INSERT INTO accounts SELECT g, g % 9973 + 1, 0, md5(g::text) || '@example.com'"
               f" FROM generate_series(1, {rows}) g; ANALYZE accounts; SELECT lake.mirror('accounts')")
    server.run(REFRESH)
    server.run(KEEP_HISTORY)
    return server


def measure_revert() -> None:
    """Reverts an UPDATE of all rows, after its entries have moved to the lake."""
    def settle() -> None:
        server.run(REFRESH)
        server.run("VACUUM accounts")

    def run(sql: str) -> float:
        session = Server("reverted")
        start = session.cpu()
        before, peak = peak_memory(session, sql)
        growth.append(peak - before)
        took = session.cpu() - start
        session.connection.close()
        settle()
        return took

    def revert() -> float:
        return run(f"SELECT FROM lake.revert_transactions('{{{server.run(LAST_TRANSACTION)[1][0][0]}}}')")

    server, growth = create_accounts("reverted", REVERTED), []
    total = server.run("SELECT sum(balance) FROM accounts")[1]
    update, ours = medians(lambda: run("UPDATE accounts SET balance = 0"), revert)
    equal(total, server.run("SELECT sum(balance) FROM accounts")[1])
    show(f"revert of {REVERTED:,} rows", ours, "UPDATE", update, "<= 3x")
    limit = server.run("SELECT sum(pg_size_bytes(current_setting(s))) / 1024 ^ 2"
                       " FROM unnest('{work_mem, lakefdw.write_memory}'::text[]) s")[1][0][0]
    print(f"{'  memory':34} {max(growth):9.0f} MB  goal <= {limit:.0f} MB", flush=True)


def create_traffic(name: str, changes: int) -> tuple[Server, str]:
    """Logs transactions of 20 random rows, and 20 one-row transactions of another role between them.

    Returns the session and the time before the first change.
    """
    server, rounds = create_accounts(name, FEW_CHANGES), max(changes // FEW_CHANGES, 20)
    start = server.run("SELECT now()")[1][0][0]
    server.run("SET synchronous_commit = off; GRANT ALL ON accounts TO history_job")
    for number in range(rounds):
        server.run(f"""DO $$ BEGIN FOR i IN 1..{changes // rounds // 20} LOOP
                         UPDATE accounts SET visits = visits + 1 WHERE id = ANY (ARRAY(
                           SELECT 1 + (random() * {FEW_CHANGES - 1})::bigint FROM generate_series(1, 20)));
                         COMMIT;
                       END LOOP; END $$""")
        if number % (rounds // 20) == 0:
            server.run("SET SESSION AUTHORIZATION history_job")
            server.run(f"UPDATE accounts SET balance = 0 WHERE id = {number * 997 % FEW_CHANGES + 1}")
            server.run("RESET SESSION AUTHORIZATION")
        server.run(REFRESH)
    server.run("CALL lake.maintain()")
    server.run("VACUUM")
    return server, start


def measure_search() -> None:
    def statements(server: Server, start: str) -> dict[str, str]:
        listing = ("SELECT id FROM lake.transactions('public', since => now() - interval '1 hour',"
                   " committed_by => 'history_job')")
        middle = server.run(listing + " ORDER BY committed_at")[1][10][0]
        return {"transactions of one role": listing,
                "revert of one row": f"BEGIN; SELECT FROM lake.revert_transactions('{{{middle}}}'); ROLLBACK",
                "one row as of a time": f"SELECT * FROM lake.at(NULL::accounts, as_of => '{start}') WHERE id = 54321"}

    Server().run("CREATE ROLE history_job")
    many, few = create_traffic("many_changes", CHANGES), create_traffic("few_changes", FEW_CHANGES)
    small = statements(*few)
    for name, sql in statements(*many).items():
        ours, theirs = medians(lambda sql=sql: many[0].run(sql)[0], lambda name=name: few[0].run(small[name])[0])
        show(name, ours, "100,000", theirs, "<= 3x")


def measure_truncate() -> None:
    def truncate(server: Server) -> float:
        server.run("BEGIN")
        took = server.run("TRUNCATE accounts")[0]
        server.run("ROLLBACK")
        return took

    large, small = create_accounts("truncate_large", REVERTED), create_accounts("truncate_small", 1000)
    ours, theirs = medians(lambda: truncate(large), lambda: truncate(small))
    show(f"TRUNCATE of {REVERTED:,} rows", ours, "1,000", theirs, "<= 1.5x")


def measure_requests() -> None:
    """Counts the requests of 20 refreshes of ten mirrors that have all changed."""
    def count(name: str, has_history: bool) -> int:
        server = create_database(name)
        for number in range(10):
            server.run(f"CREATE TABLE t{number} (id int PRIMARY KEY, n int);"
                       f" INSERT INTO t{number} SELECT generate_series(1, 10000), 0; SELECT lake.mirror('t{number}')")
        server.run(REFRESH)
        if has_history:
            server.run(KEEP_HISTORY)
        before = server.run("SELECT sum(requests) FROM lake.stat_io")[1][0][0]
        for turn in range(20):
            server.run(";".join(f"UPDATE t{number} SET n = n + 1 WHERE id % 500 = {turn}" for number in range(10)))
            server.run(REFRESH)
        return server.run("SELECT sum(requests) FROM lake.stat_io")[1][0][0] - before

    show_ratio("requests of ten mirrors", "", count("ten_logged", True), "mirrors", count("ten_mirrored", False), 1.2)


def measure() -> None:
    suites = {"writers": measure_writers, "revert": measure_revert, "search": measure_search,
              "truncate": measure_truncate, "requests": measure_requests}
    if unknown := set(SUITES) - set(suites):
        sys.exit(f"unknown suites: {' '.join(unknown)}")
    for suite in SUITES:
        suites[suite]()
