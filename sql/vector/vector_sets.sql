-- Vectorized ROLLUP, CUBE and GROUPING SETS, compared with heap tables
\getenv work LAKE_WORK
CREATE SERVER vector_sets FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_sets;
SET search_path = vector_sets;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
CALL create_twins('', $$
    SELECT g AS id, nullif(g % 7, 3) AS k, nullif(g % 11, 5)::int8 * 800000000000000000 AS big, g * 0.25::float8 AS q,
           nullif(g % 90 * 0.25, 1)::numeric(12, 2) AS d, (10::numeric ^ (g % 30) + g)::numeric(38, 3) AS wide,
           ('{a, A, b, "a ", NULL, ""}'::text[])[g % 6 + 1] AS s, g % 5 = 0 AS b, date '1999-12-01' + g % 70 AS day
    FROM generate_series(1, 2500) g$$);
-- Also shows how many aggregations read saved rows.
CREATE FUNCTION verify_sets(query text) RETURNS text LANGUAGE sql RETURN
    regexp_count(coalesce(properties(query, '{Custom Plan Provider}'), ''), 'SavedRows') || regexp_replace(verify(query), '^[^:]*', '');

-- Aggregates that are combined from the finest groups, on many rows and on none
SELECT verify_sets(format('SELECT k, s, grouping(k, s), grouping(s), count(*), count(d), sum(k), sum(big), sum(wide), sum(q), sum(k::money),
                                  avg(k::int2), avg(id), avg(big), avg(d) FILTER (WHERE b), min(s), max(day), max(d), bool_or(b),
                                  avg(q), stddev(d), var_pop(id), sum(id + 3), bit_xor(id)
                           FROM @ WHERE id + 0 < %s GROUP BY %s', bound, sets))
FROM unnest('{3000, 0}'::int[]) bound,
     unnest(ARRAY['ROLLUP (k, s)', 'CUBE (k, s)', 's, ROLLUP (k)', 'GROUPING SETS (k, s)', 'GROUPING SETS ((k, s), (s, k), (), k, (), k)',
                  'DISTINCT ROLLUP (k, s), ROLLUP (k)']) sets;
SELECT verify_sets('SELECT b, avg(CASE WHEN id = 5 THEN ''NaN'' WHEN id = 6 THEN ''Infinity'' ELSE d END) FROM @ GROUP BY ROLLUP (b)');
SELECT verify_sets('SELECT k, b FROM @ GROUP BY GROUPING SETS (CUBE (k, b), ())');
SELECT verify_sets('SELECT count(*) FROM @ GROUP BY ROLLUP (b)');

-- Other aggregates read the input for each set.
SELECT verify_sets(format('SELECT k, b, grouping(b, k), count(*), count(DISTINCT s), sum(DISTINCT k), stddev(d), avg(q), sum(6 / k) FILTER (WHERE k > 0)
                           FROM @ WHERE id + 0 < %s GROUP BY CUBE (k, b)', bound))
FROM unnest('{3000, 0}'::int[]) bound;

-- A set can make a key NULL although it is a constant, or follows from another key.
-- The plans and answers of these queries differ between versions of PostgreSQL.
RESET enable_sort;
SELECT verify(query) !~ 'WRONG' FROM unnest(ARRAY[
    'SELECT DISTINCT k, k + 1 FROM @ GROUP BY GROUPING SETS (k, k + 1)',
    'SELECT DISTINCT day, ''a'' FROM @ GROUP BY ROLLUP (1, 2)',
    'SELECT DISTINCT x, y FROM (SELECT id AS x, id AS y FROM @) t GROUP BY GROUPING SETS (x, y)',
    'SELECT x, y FROM (SELECT id AS x, id AS y FROM @) t GROUP BY GROUPING SETS (x, y) ORDER BY count(*)',
    'SELECT id, id, rank() OVER (ORDER BY count(*)) FROM @ GROUP BY GROUPING SETS (1, 2)']) query;
SET enable_sort = off;

-- Expressions as keys, HAVING, windows, subqueries, outer joins and errors
SELECT verify_sets(query) FROM unnest(ARRAY[
    'SELECT k + 1, k, (k + 1) * 2, upper(s), sum(k + 1) FROM @ GROUP BY k, CUBE (k + 1, upper(s))',
    'SELECT k, s, sum(d) FROM @ GROUP BY CUBE (k, s) HAVING (k IS NULL OR grouping(s) = 1) AND avg(id) > 1250',
    'SELECT k, count(*) FROM @ GROUP BY ROLLUP (k) HAVING k IS NULL AND random() < 2',
    'SELECT k, s, rank() OVER (PARTITION BY grouping(k) + grouping(s), CASE WHEN grouping(s) = 0 THEN k END ORDER BY avg(id)) FROM @ GROUP BY ROLLUP (k, s)',
    'SELECT k, (SELECT (k, grouping(k), sum(id))::text) FROM @ GROUP BY ROLLUP (k)',
    'SELECT y.k, c, count(*), sum(y.id) FROM @ x LEFT JOIN (SELECT *, 1 AS c FROM @) y ON x.id = y.id * 2 GROUP BY CUBE (y.k, c)',
    'SELECT count(*), sum(n) FROM (SELECT k, s, count(*) n FROM @ GROUP BY CUBE (k, s)) t JOIN @ ON t.k = id',
    'SELECT k, sum(6 / k) FROM @ GROUP BY ROLLUP (k)',
    'SELECT k, 6 / grouping(k) FROM @ GROUP BY ROLLUP (k)']) query;

-- These are left to PostgreSQL.
SELECT verify_sets(query) FROM unnest(ARRAY[
    'SELECT count(*) FROM @ GROUP BY GROUPING SETS ((), ())',
    'SELECT count(*) FROM @ WHERE id < 3 GROUP BY CUBE (id, k, big, q, d, s, b, day)']) query;

-- Rescans, also of a node that has not been read to its end
SELECT verify_sets('SELECT g, t.* FROM generate_series(0, 3) g, LATERAL (SELECT k, s, count(*), avg(d + g) FROM @ WHERE id < g * 9 GROUP BY CUBE (k, s)) t');
SELECT verify_sets('SELECT g, (SELECT count(*) FROM @ WHERE id < g * 9 GROUP BY ROLLUP (b) HAVING grouping(b) = 1 LIMIT 1) FROM generate_series(0, 3) g');

-- Saved rows and groups spill.
SET work_mem = '64kB';
SELECT verify_sets(query), properties(query, '{Disk Usage}', 'ANALYZE') ~ '^Disk Usage: [1-9]' FROM unnest(ARRAY[
    'SELECT wide, s, id, count(*), avg(wide) FROM @ GROUP BY CUBE (wide, s, id)',
    'SELECT s, id, count(DISTINCT wide) FROM @ GROUP BY ROLLUP (s, id)']) query;
RESET work_mem;

-- Privileges
CREATE ROLE regress_vector_sets;
GRANT USAGE ON SCHEMA vector_sets TO regress_vector_sets;
GRANT SELECT ON lake, heap TO regress_vector_sets;
BEGIN;
REVOKE EXECUTE ON FUNCTION avg(numeric) FROM PUBLIC;
SET ROLE regress_vector_sets;
SELECT verify_sets('SELECT avg(d) FROM @ GROUP BY ROLLUP (b)');
ROLLBACK;
DROP OWNED BY regress_vector_sets;
DROP ROLE regress_vector_sets;

-- Workers group their own rows, and the leader combines the groups.
SET max_parallel_workers_per_gather = 2;
SET parallel_setup_cost = 0;
SET parallel_tuple_cost = 0;
SET min_parallel_table_scan_size = 0;
CALL create_twins('_files', 'SELECT * FROM heap');
CALL on_both('INSERT INTO @_files SELECT * FROM heap');
CALL on_both('INSERT INTO @_files SELECT * FROM heap');
\set query 'SELECT b, count(*), avg(d), min(s), sum(big) FROM lake_files GROUP BY ROLLUP (b) ORDER BY 1'
SELECT properties(:'query', '{Workers Planned}') IS NOT NULL, verify_sets(replace(:'query', 'lake', '@'));
:query;
