-- Vector nodes in parallel plans, compared with heap tables
\getenv work LAKE_WORK
CREATE SERVER vector_parallel FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_parallel;
SET search_path = vector_parallel;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
CALL create_twins('', $$
    SELECT g AS id, nullif(g % 300, 3) AS k, g / 1000 AS part, g * 1000000000000000 AS big, 'key ' || g AS s,
           (g * 10::numeric ^ (g % 25))::numeric(38, 2) AS d FROM generate_series(1, 6000) g$$, ', partition_by ''part''');
CALL create_twins('_dim', $$SELECT g AS id, g * 7 % 350 AS k, 'key ' || g AS s FROM generate_series(1, 2000) g$$);
CREATE TABLE local AS SELECT g AS id, 'key ' || g AS s FROM generate_series(1, 9) g;
ALTER TABLE local SET (parallel_workers = 0);
ANALYZE local;
SET parallel_setup_cost = 0;
SET parallel_tuple_cost = 0;
SET min_parallel_table_scan_size = 0;
ALTER TABLE heap SET (parallel_workers = 0);
ALTER TABLE heap_dim SET (parallel_workers = 0);
SET max_parallel_workers_per_gather = 2;

-- A loop over a query's rows would not use workers, but CREATE TABLE AS does.
CREATE FUNCTION verify_parallel(query text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    result text;
BEGIN
    CALL on_both('CREATE TABLE @_result AS ' || query);
    result := vector_nodes(query) || verify('TABLE @_result');
    DROP TABLE lake_result, heap_result;
    RETURN CASE WHEN properties(query, '{Workers Planned}') IS NULL THEN 'serial ' ELSE '' END || result;
END $$;
-- This makes the scans expensive enough to be worth sharing.
CREATE FUNCTION slow(int) RETURNS bool LANGUAGE internal IMMUTABLE STRICT PARALLEL SAFE COST 1000 AS 'int4_bool';
CALL on_both('CREATE VIEW @_slow AS SELECT * FROM @ WHERE slow(id)');
CREATE TABLE queries AS SELECT planned(query) AS query FROM unnest(ARRAY[
    'SELECT part, count(*), avg(id) a, avg(id::int2) b, sum(big) c, avg(big) d, sum(d), avg(d), min(d), max(s), stddev(d), variance(id) FROM @_slow GROUP BY 1',
    'SELECT avg(id) a, avg(big) b, sum(d), count(k), avg(CASE WHEN id = 5 THEN ''NaN'' ELSE d END) FROM @_slow WHERE id + 0 < 9',
    'SELECT count(*), sum(a.id + b.id), max(b.s) FROM @_slow a JOIN @_slow b USING (s)',
    'SELECT count(*) n, count(b.id) FROM @_slow a LEFT JOIN @_dim b ON a.id = b.k',
    'SELECT sum(id) FROM @_slow a WHERE NOT EXISTS (SELECT FROM @_slow b WHERE a.id = b.id + 5)',
    'SELECT sum(a.id) FROM @_slow a JOIN local USING (id)']) query;
SELECT verify_parallel(query), properties(query, '{Partial Mode}'),
       EXISTS (SELECT FROM public.explain_lines(replace(query, '@', 'lake')) line WHERE line ~ 'Parallel Custom Scan') AS shares_build
FROM queries;
SET parallel_leader_participation = off;
SET work_mem = '64kB';
SELECT verify_parallel(query) FROM queries;
RESET work_mem;
-- Without workers, the leader does everything.
SET max_parallel_workers = 0;
SELECT verify_parallel(query) FROM queries;
RESET max_parallel_workers;
RESET parallel_leader_participation;
-- So it does in a cursor, and if there are pending changes.
SELECT verify(query) FROM queries;
BEGIN;
DELETE FROM lake WHERE id > 100;
DELETE FROM heap WHERE id > 100;
SELECT replace(verify_parallel(query), 'serial ', '') FROM queries;
ROLLBACK;

-- A Gather node that is rescanned
SET enable_material = off;
SELECT verify_parallel(q), properties(q, '{Actual Loops}', 'ANALYZE') ~ 'Loops: 3' FROM concat(
    'SELECT * FROM generate_series(1, 3) g LEFT JOIN (SELECT count(*), max(b.s) FROM @_slow a JOIN @_slow b USING (s)) s ON true') q;

-- The processes divide the values of DISTINCT aggregates, the partitions of windows, and
-- joins that track the matches of build rows.  Final groups can stay in their process.
SET enable_sort = on;
ANALYZE lake;
CREATE FUNCTION parallel_nodes(query text) RETURNS text LANGUAGE sql RETURN (
    SELECT string_agg(m[1], ' ') FROM public.explain_lines(replace(query, '@', 'lake')) line,
         regexp_match(line, '(Gather|(?<=Parallel Custom Scan .LakeVector)\w+|(?<=Type: )(?:Right|Full).*)') m);
CREATE TABLE divided AS SELECT planned(query) AS query FROM unnest(ARRAY[
    'SELECT part, count(DISTINCT k) a, count(DISTINCT s) b, sum(DISTINCT id % 7) c, sum(k), max(s) FROM @_slow GROUP BY 1',
    'SELECT count(DISTINCT k) a, sum(DISTINCT k) b, count(k) c, count(DISTINCT d) FILTER (WHERE k > 9) d,
            count(DISTINCT CASE WHEN k > 9 THEN s END) e, count(*) FILTER (WHERE k > 9) f FROM @_slow',
    'SELECT count(DISTINCT 100 / (k - 5)) FILTER (WHERE k <> 5) FROM @_slow',
    'SELECT sum(n * id) FROM (SELECT id, rank() OVER (PARTITION BY k ORDER BY d) n FROM @_slow) s',
    'SELECT id, lag(s) OVER (PARTITION BY k, part ORDER BY id), count(*) OVER (PARTITION BY k), sum(d) OVER (PARTITION BY part) FROM @_slow',
    'SELECT * FROM (SELECT id, row_number() OVER (PARTITION BY k ORDER BY id DESC) n FROM @_slow) s WHERE n < 3',
    'SELECT id, array_agg(id) OVER (PARTITION BY k ORDER BY id) FROM @_slow',
    'SELECT id, rank() OVER (PARTITION BY k ORDER BY id), count(*) OVER () FROM @_slow',
    'SELECT n, count(*) FROM (SELECT s, count(*) n FROM @ GROUP BY 1) s GROUP BY 1',
    'SELECT count(*) n, count(a.id) a, count(b.id) b FROM @_slow a FULL JOIN @_slow b ON a.k = b.id + 100',
    'SELECT sum(id) FROM @_dim a WHERE NOT EXISTS (SELECT FROM @_slow b WHERE a.k = b.k)']) query;
SELECT verify_parallel(query), parallel_nodes(query) FROM divided;
SELECT verify_parallel(q), parallel_nodes(q), properties(q, '{Runtime Filter}') FROM concat(
    'SELECT count(*), sum(n) FROM local JOIN (SELECT id, sum(k) n FROM @ GROUP BY 1) s USING (id)') q;
-- A LIMIT bounds the sort on a computed number, unless it is only an estimate.
SELECT verify_parallel(q), properties(q, '{Rows Per Group}') FROM unnest(ARRAY[
    'SELECT id, s FROM @_slow ORDER BY d * k DESC NULLS LAST, id LIMIT 3 OFFSET 2',
    'SELECT id FROM @_slow ORDER BY k * 1.5::float8 DESC FETCH FIRST 2 ROWS WITH TIES',
    'SELECT id FROM @_slow ORDER BY k * 1.5, id LIMIT current_setting(''max_parallel_workers_per_gather'')::int']) q;
-- The planner asserts that a partial path is parallel safe, also with a set-returning function on top.
SELECT verify_parallel('SELECT sum(r + e) FROM (SELECT generate_series(id, id + 1) e,
    rank() OVER (PARTITION BY k ORDER BY id) r FROM @_slow) s');
SET work_mem = '64kB';
SELECT verify_parallel(query) FROM divided;
RESET work_mem;
SELECT verify(query) FROM divided;
SELECT verify_parallel(q), parallel_nodes(q), properties(q, '{Actual Loops}', 'ANALYZE') ~ 'Loops: 3' FROM concat(
    'SELECT * FROM generate_series(1, 3) g LEFT JOIN (SELECT count(DISTINCT n) FROM ',
    '(SELECT sum(id) OVER (PARTITION BY k) n FROM @_slow) w) s ON true') q;
SET enable_sort = off;

-- Each process has its own hash table, and its run-time filter may select other files.
-- Here, the leader's selects the first file and the workers' the last.
CREATE FUNCTION process_key() RETURNS int LANGUAGE plpgsql VOLATILE PARALLEL SAFE AS
    'BEGIN RETURN CASE WHEN current_setting(''test.leader'') = pg_backend_pid()::text THEN 1 ELSE 2000 END; END';
SELECT set_config('test.leader', pg_backend_pid()::text, false) \gset
\set query 'SELECT count(*) FROM lake_slow a JOIN heap_dim l ON a.id = l.id * 3 - 2 WHERE l.id = process_key()'
SELECT vector_nodes(:'query'), properties(:'query', '{Runtime Filter, Workers Planned}');
:query;
