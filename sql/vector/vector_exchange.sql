-- A parallel aggregation decides at run time which rows to aggregate before it exchanges them.
\getenv work LAKE_WORK
CREATE SERVER vector_exchange FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_exchange;
SET search_path = vector_exchange;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
-- "few" has 1,500 values in runs, and "id" is unique.  "late" is like "few", except in
-- the first rows, and "mixed" changes between the two several times.
SET client_min_messages = warning;
CALL create_twins('', $$
    SELECT g AS id, g / 40 AS few, CASE WHEN g < 100 THEN -g ELSE g / 40 END AS late,
           CASE WHEN g / 10000 % 2 = 0 THEN g % 20 ELSE g END AS mixed, nullif(g % 7, 3) AS n,
           g * 100000000000000 AS big, md5(g::text) AS s, (g % 4 * 0.25)::float8 AS f,
           (g * 10::numeric ^ (g % 25))::numeric(38, 2) AS d, round(g % 2, g % 3) AS scaled
    FROM generate_series(0, 59999) g$$);
ALTER TABLE heap SET (parallel_workers = 0);
SET parallel_setup_cost = 0;
SET parallel_tuple_cost = 0;
SET min_parallel_table_scan_size = 0;
SET max_parallel_workers_per_gather = 2;

-- Compares the results of a query, and shows whether its aggregation has an exchange.
CREATE FUNCTION verify_exchange(query text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    result text;
BEGIN
    CALL on_both('CREATE TABLE @_result AS ' || query);
    result := verify('SELECT count(*) FROM @_result HAVING sum(hashtext(@_result::text)) =
        (SELECT sum(hashtext(twin::text)) FROM heap_result twin)');
    DROP TABLE lake_result, heap_result;
    RETURN EXISTS (SELECT FROM public.explain_lines(replace(query, '@', 'lake')) line
                   WHERE line ~ 'Parallel Custom Scan .LakeVectorAgg') || substring(result, ':.*');
END $$;
CREATE TABLE queries AS SELECT planned(query) AS query FROM unnest(ARRAY[
    'SELECT mixed, count(*), count(n) a, sum(n) b, sum(n + 1) c, avg(big) e, min(n) g, max(f) h,
            sum(f::real) i, sum(d) j, min(d) k, max(s) l, variance(id) m, var_pop(f) > 0 o,
            bit_or(n) p, count(*) FILTER (WHERE n > 4) q, sum(d) FILTER (WHERE n > 4) r
     FROM @ GROUP BY 1',
    'SELECT mixed::text, n, count(*) FROM @ GROUP BY 1, 2',
    'SELECT DISTINCT mixed, mixed + 1 AS next FROM @',
    'SELECT mixed, count(DISTINCT n), sum(n), count(DISTINCT scaled::text) FILTER (WHERE n > 1) t FROM @ GROUP BY 1',
    'SELECT n, count(DISTINCT mixed), sum(mixed), max(s), count(DISTINCT scaled::text) t FROM @ GROUP BY 1',
    'SELECT count(DISTINCT mixed), sum(mixed), min(s), count(*) n FROM @',
    'SELECT mixed, sum(id) FROM @ GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 30',
    'SELECT mixed, md5(mixed::text), sum(mixed * 2) FROM @ GROUP BY 1, 2, mixed * 2 ORDER BY 3 DESC, 2 LIMIT 30',
    'SELECT mixed, md5(mixed::text), count(DISTINCT n) FILTER (WHERE id > 5) FROM @ GROUP BY 1, 2 ORDER BY 3 DESC, 2 LIMIT 30']) query;
SELECT verify_exchange(query) FROM queries;
SET work_mem = '64kB';
SELECT verify_exchange(query) FROM queries;
-- In one process, the rounds are the same each time.
SET max_parallel_workers = 0;
SELECT verify_exchange(query) FROM queries;

-- Returns the largest value of a property in kB.
CREATE FUNCTION largest(query text, property text) RETURNS int LANGUAGE sql RETURN (
    SELECT max(m[1]::int) FROM regexp_matches(properties(query, ARRAY[property], 'ANALYZE'), '\d+', 'g') m);
-- Only what does not shrink is exchanged, even if it does not at first.
\set query 'SELECT sum(length(s)) FROM lake GROUP BY '
SELECT largest(:'query' || 'id', 'Disk Usage') > 2000 AS all_rows,
       largest(:'query' || 'few', 'Disk Usage') < 100 AS few_rows,
       largest(:'query' || 'late', 'Disk Usage') < 1000 AS after_a_bypass;
-- Keys that are computed from each finished group are neither exchanged nor spilled.
\set derived 'SELECT id, md5(id::text), count(*) FROM lake GROUP BY 1, 2 ORDER BY 3 LIMIT 5'
SELECT largest(:'derived', 'Disk Usage') BETWEEN 1 AND 1000 AS exchanged;
SET max_parallel_workers_per_gather = 0;
SELECT largest(:'derived', 'Disk Usage') BETWEEN 1 AND 1000 AS spilled;
SET max_parallel_workers_per_gather = 2;
-- A few groups need no file, and many stay within the memory limit.
SELECT largest(:'query' || 'n', 'Disk Usage') AS disk;
SET work_mem = '256kB';
SELECT largest('SELECT max(s), sum(d) FROM lake GROUP BY mixed', 'Peak Memory Usage') < 2000;

-- The states spill too, if the groups of a partition do not fit.
SET work_mem = '64kB';
SELECT verify_exchange(q) FROM planned(
    'SELECT k, count(*), sum(id) FROM (SELECT id * 4 + unnest(''{0,0,1,1,2,2,2,3,3}''::int[]) AS k, id FROM @) s GROUP BY 1') q;

-- A join whose table would fit in memory is still divided, if its filter leaves few probe rows.
-- The costly condition makes the processes share the scan of the build side.
RESET work_mem;
RESET max_parallel_workers;
CALL create_twins('_build', 'SELECT g AS id, md5(g::text) AS s FROM generate_series(1, 200000) g');
CALL create_twins('_probe', 'SELECT g * 7 AS id, g AS amount FROM generate_series(1, 400000) g');
\set join 'FROM @_probe JOIN @_build USING (id) WHERE md5(s) < ''4'''
CALL on_both('CREATE TABLE @_result AS SELECT count(*), sum(amount), max(s) ' || :'join');
SELECT verify('TABLE @_result');
SELECT largest(replace('SELECT max(s) ' || :'join', '@', 'lake'), 'Disk Usage') > 0 AS is_divided;
-- That would read all probe rows before returning the first.
SELECT largest(replace('SELECT s ' || :'join' || ' LIMIT 5000', '@', 'lake'), 'Disk Usage') AS disk;
