"""Statements in which a condition protects an expression that would fail for every row."""
import plans

SCRIPT_QUERIES = 150

SCHEMA = [
    "CREATE TABLE local AS SELECT g AS id, g % 7 AS k, g * 1.5 AS n FROM generate_series(1, 40) g",
    "ALTER TABLE local ALTER n TYPE numeric(9, 2)",
    "CALL create_table_like('t', 'local', $$format_version '2'$$, 'hosted')",
    "INSERT INTO t TABLE local",
    "CREATE TABLE settings AS SELECT 0 AS zero",
    "CREATE FUNCTION checked(n int) RETURNS int LANGUAGE plpgsql STABLE PARALLEL SAFE AS "
    "$$BEGIN IF n = 0 THEN RAISE 'zero'; END IF; RETURN n; END$$",
    "ANALYZE local, settings, t"]

OUTER_COLUMN = "outside.zero"
ZEROS = ["$1", "current_setting('guards.zero')::int", "(SELECT zero FROM settings)",
         "(SELECT min(k) FROM t)", OUTER_COLUMN]
FAILURES = ["(7 / {0})", "repeat('1', {0})::int", "(2147483647 - {0} + 1)", "checked({0})",
            "(SELECT id FROM local WHERE k = {0})", "(SELECT max(id / {0}) FROM local)"]

# {true} holds for each row of "a", and {bad} and {value} fail.
TRUTHS = ["{0} = 0", "a.id > {0}", "a.id > 0", "({0} = 0 AND {0} < 1)"]
VALUES = [
    "{bad}", "{bad}", "{bad}", "a.k + {bad}",
    "(SELECT sum(b.n * {bad}) FROM t b WHERE b.k = a.k)",
    "(SELECT sum(b.n / {zero}) FROM t b WHERE b.k = a.k)",
    "(SELECT count(*) FROM t b WHERE b.k = a.k AND b.id > {bad})",
    "(EXISTS (SELECT FROM t b WHERE b.k = a.k AND b.id > {bad}))::int",
    "(a.k IN (SELECT k FROM t b WHERE b.id > {bad}))::int"]
CONDITIONS = [
    "{true} OR a.k = {value}", "{true} OR a.k IN (1, {value})", "a.k = 1 OR {true} OR {value} > 0",
    "a.k = 2 OR (NOT {true} AND a.id < {value})",
    "CASE WHEN {true} THEN a.k > 2 ELSE a.k = {value} END", "coalesce(a.k, {value}) > 2"]
QUERIES = [
    "SELECT count(*) FROM t a WHERE {condition}",
    "SELECT sum(a.n) FROM t a WHERE a.id < 30 AND ({condition})",
    "SELECT count(*) FROM t a JOIN t c ON a.k = c.id AND (c.k = 3 OR {condition})",
    "SELECT count(*) FILTER (WHERE {condition}) FROM t a",
    "SELECT sum({value}) FILTER (WHERE NOT {true}) FROM t a",
    "SELECT sum(CASE WHEN NOT {true} THEN {value} END) FROM t a",
    "SELECT sum(coalesce(a.id, {value})) FROM local a",
    "SELECT sum(CASE WHEN NOT {true} THEN v END) FROM (SELECT id, {value} AS v FROM t a) a",
    "WITH c AS (SELECT k, sum(n) AS n FROM t GROUP BY k) SELECT CASE WHEN {zero} = 0 "
    "THEN (SELECT n FROM c WHERE k = 1) ELSE (SELECT n FROM c WHERE k = {bad}) END",
    "WITH c AS MATERIALIZED (SELECT k, n + {bad} AS n FROM t) "
    "SELECT sum(coalesce(a.id, (SELECT sum(n) FROM c WHERE c.k = a.k))) FROM t a"]
CHANGES = ["UPDATE t a SET n = 0 WHERE {condition} RETURNING id", "DELETE FROM t a WHERE {condition}"]


def line(random):
    zero = random.choice(ZEROS)
    parts = {"zero": zero, "bad": random.choice(FAILURES).format(zero),
             "true": random.choice(TRUTHS).format(zero)}
    parts["value"] = random.choice(VALUES).format(**parts)
    parts["condition"] = random.choice(CONDITIONS).format(**parts)
    if zero == OUTER_COLUMN:
        sql = f"SELECT ({random.choice(QUERIES)}) FROM settings outside"
    else:
        sql = random.choice(QUERIES + CHANGES)
    settings = ["guards.zero = 0", "max_parallel_workers_per_gather = 0",
                f"plan_cache_mode = force_{random.choice(['generic', 'generic', 'custom'])}_plan",
                *random.choice([[], plans.EXPENSIVE_ROWS])]
    return ("query: " + "".join(f"SET LOCAL {setting}; " for setting in settings) +
            f"PREPARE guarded (int) AS {sql.format(**parts)}; EXECUTE guarded (0)")


def script(random):
    return [f"first: {sql}" for sql in SCHEMA] + [line(random) for _ in range(SCRIPT_QUERIES)]
