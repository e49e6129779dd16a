-- An expression leaves a branch only if it cannot fail, or if its error is postponed.
\getenv work LAKE_WORK
CREATE SERVER guards FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA guards;
SET search_path = guards;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\pset format unaligned
\pset tuples_only on
CREATE TABLE heap (id int PRIMARY KEY, k int, n numeric(9,2), s text, at timestamptz);
CREATE FOREIGN TABLE lake (id int PRIMARY KEY, k int, n numeric(9,2), s text, at timestamptz)
  SERVER guards OPTIONS (create_if_missing 'true');
CALL on_both($$INSERT INTO @ SELECT g, g % 10, g, g, '2020-01-01' FROM generate_series(1, 100) g$$);
CREATE TABLE settings AS SELECT 0 AS zero;
CREATE FUNCTION checked(code text) RETURNS int LANGUAGE plpgsql STABLE PARALLEL SAFE AS
  $$BEGIN IF code = '' THEN RAISE 'no code'; END IF; RETURN code; END$$;
SET guards.zero = 0;
SET plan_cache_mode = force_generic_plan;
SET max_parallel_workers_per_gather = 0;
SET jit = off;

-- Runs a statement with '' and '3' as parameters.
CREATE FUNCTION prepared(statement text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  DEALLOCATE ALL;
  CALL on_both('PREPARE @ (text, text) AS ' || statement);
  RETURN compare('EXECUTE @ ('''', ''3'')', '{Filter,Files Skipped By Bounds}', 'ANALYZE');
END $$;
SELECT qual, regexp_replace(prepared('SELECT count(*) FROM @ WHERE ' || qual), 'Filter: [^;]*', 'not pushed')
FROM unnest(ARRAY[
  $$$1 = '' OR k = $1::int$$,
  $$id > 0 OR k = $1::int$$,
  $$id > 1 OR k = $1::int$$,
  $$id > 0 OR k = checked($1)$$,
  $$id > 0 OR s = current_setting($1)$$,
  $$id < 0 AND k = $1::int$$,
  $$(SELECT zero FROM settings) = 0 OR k < 5 / (SELECT zero FROM settings)$$,
  $$id > 0 OR k = (SELECT k FROM heap)$$,
  $$k = coalesce($2::int, (SELECT k FROM heap))$$,
  -- These skip the file.
  $$id < 0 OR ($1 <> '' AND k = $1::int)$$,
  $$id = -$2::int OR id = -checked($2)$$,
  $$at IS NULL OR at > now() - interval '1 day'$$,
  $$id IS NULL OR id > (SELECT max(id) FROM heap)$$,
  $$$2 = '' OR id = (SELECT zero FROM settings)$$]) qual;
SELECT compare('SELECT (SELECT count(*) FROM @ WHERE p = 0 OR k < 6 / p) FROM generate_series(0, 2) p');
SELECT prepared($$UPDATE @ SET k = 0 WHERE $1 <> '' AND id = $1::int RETURNING id$$);
SELECT prepared($$WITH c AS (SELECT k, sum(n) AS n FROM @ GROUP BY k)
  SELECT CASE WHEN $1 = '' THEN (SELECT n FROM c WHERE k = 1) ELSE (SELECT n FROM c WHERE k = $1::int) END$$)
  LIKE '(460.00)%';
SELECT CASE WHEN zero <> 0 THEN
  (SELECT count(*) FROM lake.at(NULL::lake, 1 / current_setting('guards.zero')::bigint)) ELSE 0 END
FROM settings;

-- Only the last two subqueries become joins.
SELECT compare(format('SELECT sum(coalesce(id, (SELECT %s FROM @ WHERE k = o.k AND %s))) FROM heap o',
                      value, qual)),
       properties(format('SELECT sum(coalesce(id, (SELECT %s FROM @ WHERE k = o.k AND %s))) FROM heap o',
                         value, qual), '{Join Type}') IS NOT NULL
FROM (VALUES ('sum(n / (SELECT zero FROM settings))', 'true'),
             ($$sum(n / current_setting('guards.zero')::numeric)$$, 'true'),
             ('sum(n / 0)', 'true'),
             ('count(substr(s, 1, -1))', 'true'),
             ('count(*)', 'id > (SELECT k FROM heap)'),
             ('sum(n / 2)', $$at < now() - interval '1 day' AND id IN (1, 2 + 3)$$),
             ('count(substr(s, 1, 2))', $$s LIKE '1%' AND extract(year FROM at) > 2000$$)) v (value, qual);
SELECT compare('SELECT count(*) FROM heap o
  WHERE s IS NULL AND n > (SELECT sum(n / (SELECT zero FROM settings)) FROM @ WHERE k = o.k)');

-- The zero that stands for a NULL cannot overflow.
SET cpu_tuple_cost = 100;
SET cpu_operator_cost = 25;
CALL on_both('UPDATE @ SET k = nullif(-k, 0)');
SELECT compare('SELECT sum(k - -2147483648) FROM @', '{Custom Plan Provider}');

-- A parallel scan has no subtransactions.
SET max_parallel_workers_per_gather = 2;
SET parallel_setup_cost = 0;
SET min_parallel_table_scan_size = 0;
PREPARE parallel (text) AS
  SELECT count(*) FROM lake WHERE (id > 0 OR k = $1::int) AND (id > 0 OR k = checked($1));
SELECT properties($$EXECUTE parallel ('')$$, '{Workers Planned}') IS NOT NULL;
EXECUTE parallel ('');

-- Not every rejected argument is a data exception.
PREPARE others (int, text) AS
  SELECT count(*) FROM lake WHERE (id > 0 OR s = chr($1)) AND (id > 0 OR s = $2::regclass::text);
EXECUTE others (0, 'missing');
