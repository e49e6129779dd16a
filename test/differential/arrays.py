"""Subqueries that aggregate the elements of a row's arrays."""
import plans

SCRIPT_QUERIES = 60

SCHEMA = [
    "CREATE TABLE local AS SELECT g AS id, g % 7 AS k, "
    "CASE WHEN g % 9 > 0 THEN ('{a, b, NULL, c, dd}'::text[])[g % 4 + 1 : g % 7] END AS tags, "
    "ARRAY(SELECT nullif(g * n % 23, 5) FROM generate_series(1, CASE g WHEN 50 THEN 2500 ELSE g % 5 END) n) AS ints, "
    "ARRAY(SELECT sin(g * n)::real FROM generate_series(1, 60 + g % 3) n) AS reals, "
    "ARRAY[g * 0.25, 10::numeric ^ (g % 30)]::numeric(38, 2)[] AS amounts FROM generate_series(1, 200) g",
    "CALL create_table_like('t', 'local', $$format_version '2'$$, 'hosted')",
    "INSERT INTO t SELECT * FROM local WHERE id % 2 = 0",
    "INSERT INTO t SELECT * FROM local WHERE id % 2 = 1",
    "ANALYZE local, t"]

NUMBERS = ["ints", "reals", "reals", "amounts", "ints[2:]", "reals[k:]", "ARRAY[k, id]", "'{1, 2.5}'::real[]",
           "(SELECT reals FROM local WHERE id = 3)"]
VALUES = ["a", "b", "a * b", "a - b", "a + b * k", "a / nullif(b, 0)", "a / b", "n * a", "length(s) + a",
          "coalesce(b, a)", "CASE WHEN a > b THEN a END"]
AGGREGATES = ["sum({})", "sum({})", "min({})", "max({})", "avg({})", "count({})", "count(*)", "stddev({})",
              "length(max(s))"]
CONDITIONS = ["true", "true", "a > 0", "b <> 0", "s LIKE 'd%'", "n > k", "a < id", "k = 3"]
QUERIES = [
    "SELECT id, max({value}) FROM t GROUP BY id",
    "SELECT k, count(*) FROM t WHERE {value} > 1 GROUP BY k",
    "SELECT count(*) FROM t WHERE k = 1 OR {value} IS NULL",
    "SELECT id, {value} FROM t JOIN (SELECT id AS other FROM local) l ON other = k",
    "SELECT id FROM t ORDER BY {value} DESC, id LIMIT 5"]


def aggregate(random):
    call = random.choice(AGGREGATES).format(random.choice(VALUES))
    if not call.startswith("length") and random.random() < 0.2:
        call += f" FILTER (WHERE {random.choice(CONDITIONS)})"
    return call


def line(random):
    result = " + ".join(aggregate(random) for _ in range(random.choice([1, 1, 2])))
    value = (f"(SELECT {result} FROM unnest({random.choice(NUMBERS)}, {random.choice(NUMBERS)}, tags) "
             f"WITH ORDINALITY u (a, b, s, n) WHERE {random.choice(CONDITIONS)})")
    settings = [*plans.EXPENSIVE_ROWS, *random.choice([[], ["work_mem = '64kB'"]]),
                *random.choice([["max_parallel_workers_per_gather = 0"]] * 4 + [plans.PARALLEL])]
    return ("query: " + "".join(f"SET LOCAL {setting}; " for setting in settings) +
            random.choice(QUERIES).format(value=value))


def script(random):
    return [f"first: {sql}" for sql in SCHEMA] + [line(random) for _ in range(SCRIPT_QUERIES)]
