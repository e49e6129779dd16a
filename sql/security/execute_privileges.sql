-- A function that is pushed down or vectorized needs the same EXECUTE privilege as
-- on a heap table.
\getenv work LAKE_WORK
\pset format unaligned
\pset tuples_only on
CREATE SERVER execute_server FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA executed;
SET search_path = executed;
CREATE ROLE regress_caller;
GRANT USAGE ON SCHEMA executed TO regress_caller;
CREATE TYPE pair AS (a int, b int);
CREATE TABLE heap AS
  SELECT i, i::bigint AS b, i % 7 AS k, i::numeric(9, 2) AS n, i::float8 AS f, 'v' || i AS s,
    date '2020-01-01' + i AS d, timestamp '2020-01-01' + i * interval '1h' AS ts, (i, i)::pair AS p
  FROM generate_series(1, 2000) i;
CREATE TABLE lake USING iceberg WITH (server = execute_server) AS TABLE heap;
ANALYZE heap, lake;
GRANT ALL ON heap, lake TO regress_caller;
SET cpu_tuple_cost = 1;
SET cpu_operator_cost = 1;
SET max_parallel_workers_per_gather = 0;
SET jit = off;

-- Returns the outcome of a statement while the role cannot execute a function.
CREATE FUNCTION outcome(function regprocedure, statement text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('REVOKE EXECUTE ON ROUTINE %s FROM PUBLIC', function);
  SET LOCAL ROLE regress_caller;
  EXECUTE statement;
  RAISE 'allowed';
EXCEPTION WHEN OTHERS THEN
  RETURN SQLERRM;
END $$;

SELECT statement, CASE WHEN heap = lake THEN lake ELSE format('DIFFERENT: %s, not %s', lake, heap) END
FROM (VALUES
  ('count()', 'SELECT count(*) FROM @'),
  ('count()', 'EXPLAIN SELECT count(*) FROM @'),
  ('count("any")', 'SELECT count(i) FROM @'),
  ('max(int)', 'SELECT max(i) FROM @'),
  ('min(text)', 'SELECT count(*), min(s COLLATE "C") FROM @'),
  ('sum(int)', 'SELECT k, sum(i) FROM @ GROUP BY k'),
  ('avg(numeric)', 'SELECT avg(n) FROM @'),
  ('int4eq(int, int)', 'SELECT FROM @ WHERE i = 1'),
  ('int4eq(int, int)', 'SELECT FROM @ WHERE i IN (1, 2)'),
  ('int4eq(int, int)', 'SELECT FROM @ WHERE i IN (1, 2, 3, 4, 5, 6, 7, 8, 9, 10)'),
  ('int4eq(int, int)', 'SELECT FROM @ WHERE i IS DISTINCT FROM 1'),
  ('int4eq(int, int)', 'SELECT FROM @ WHERE (p).a = 1'),
  ('int4eq(int, int)', 'SELECT FROM @ WHERE i = (SELECT 1)'),
  ('int4lt(int, int)', 'SELECT FROM @ WHERE i < -1 OR b IS NULL'),
  ('int4lt(int, int)', 'SELECT sum(b) FROM @ WHERE i < 5'),
  ('int4lt(int, int)', 'DELETE FROM @ WHERE i < 5000'),
  ('int4lt(int, int)', 'UPDATE @ SET b = 0 WHERE i < 0'),
  ('int8(int)', 'SELECT FROM @ WHERE i::bigint = 1'),
  ('textlike(text, text)', $$SELECT FROM @ WHERE s LIKE 'v1%'$$),
  ('date_trunc(text, timestamp)', $$SELECT FROM @ WHERE date_trunc('day', ts) = '2020-01-02'$$),
  ('date(timestamp)', $$SELECT FROM @ WHERE ts::date = '2020-01-02'$$),
  ('int4pl(int, int)', 'SELECT sum(i + k) FROM @'),
  ('numeric_mul(numeric, numeric)', 'SELECT sum(n * n) FROM @'),
  ('float8mul(float8, float8)', 'SELECT sum(f * f) FROM @'),
  ('int8(int)', 'SELECT sum(i::bigint) FROM @'),
  ('"numeric"(int)', 'SELECT sum(n + i) FROM @'),
  ('upper(text)', 'SELECT max(upper(s)) FROM @'),
  ('"extract"(text, date)', 'SELECT extract(year FROM d), sum(i) FROM @ GROUP BY 1'),
  ('int4lt(int, int)', 'SELECT sum(i) FILTER (WHERE k < 3) FROM @'),
  ('int4lt(int, int)', 'SELECT sum(CASE WHEN k < 3 THEN i END) FROM @'),
  ('int4pl(int, int)', 'SELECT sum(CASE WHEN i IS NULL THEN i + k END) FROM @'),
  ('int4eq(int, int)', 'SELECT sum(CASE k WHEN 3 THEN i END) FROM @'),
  ('int4eq(int, int)', 'SELECT sum(nullif(i, k)) FROM @'),
  ('int4eq(int, int)', 'SELECT sum(i) FILTER (WHERE k IN (1, 2)) FROM @'),
  ('textlike(text, text)', $$SELECT sum(i) FILTER (WHERE s LIKE 'v1%') FROM @$$),
  ('int4eq(int, int)', 'SELECT k, sum(b) FROM @ GROUP BY k'),
  ('int8gt(bigint, bigint)', 'SELECT k FROM @ GROUP BY k HAVING sum(i) > 0::bigint'),
  ('int4eq(int, int)', 'SELECT sum(x.b) FROM @ x JOIN @ y ON x.i = y.k'),
  ('int48eq(int, bigint)', 'SELECT sum(x.b) FROM @ x JOIN @ y ON x.i = y.b'),
  ('texteq(text, text)', 'SELECT sum(b) FROM @ x WHERE EXISTS (SELECT FROM @ y WHERE x.s = y.s)'),
  ('int8lt(bigint, bigint)', 'SELECT sum(x.b) FROM @ x LEFT JOIN @ y ON x.i = y.k AND x.b < y.b'),
  ('int4eq(int, int)', 'SELECT FROM (VALUES (1), (2)) v, LATERAL (SELECT FROM @ WHERE i = column1 OFFSET 0) t')
) cases (function, statement),
  outcome(function::regprocedure, replace(statement, '@', 'heap')) heap,
  outcome(function::regprocedure, replace(statement, '@', 'lake')) lake;

RESET ALL;
SET client_min_messages = warning;
DROP SCHEMA executed CASCADE;
DROP SERVER execute_server;
DELETE FROM lake.iceberg_namespace_properties WHERE namespace = 'executed';
DROP ROLE regress_caller;
