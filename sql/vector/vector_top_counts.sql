-- Under ORDER BY count DESC with a LIMIT, the rows of small groups are not aggregated.
\getenv work LAKE_WORK
CREATE SERVER vector_top_counts FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_top_counts;
SET search_path = vector_top_counts;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
-- The first rows have a group each, and fill the table.  Later groups have up to 40 rows, which are
-- adjacent in "run" and scattered in "k".
SET client_min_messages = warning;
CALL create_twins('', $$
    SELECT g AS id, nullif(k, 7) AS k, nullif('key ' || k, 'key 9') AS s, round(k, g % 3) AS scaled, nullif(g % 5, 0) AS n,
           CASE WHEN g < 6000 THEN -g ELSE floor(sqrt(g % 400)) + g / 400 * 20 END::int AS run
    FROM generate_series(0, 15999) g,
         LATERAL (SELECT CASE WHEN g < 6000 THEN -g ELSE abs(hashint4(g)) % (1 + abs(hashint4(-g)) % 2000) END) v(k)$$);
ALTER TABLE heap SET (parallel_workers = 0);
SET work_mem = '64kB';
CREATE TABLE queries AS SELECT unnest(ARRAY[
    'SELECT k, count(*), sum(id), min(n) FROM @ GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 20',
    'SELECT run, count(*), avg(n) FROM @ GROUP BY 1 ORDER BY 2 DESC, 1 DESC LIMIT 30 OFFSET 5',
    'SELECT count(*) FROM @ GROUP BY s, n ORDER BY 1 DESC LIMIT 9',
    'SELECT count(n) FROM @ GROUP BY scaled ORDER BY 1 DESC NULLS LAST LIMIT 9',
    'SELECT run, count(DISTINCT k), count(*) AS c FROM @ GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 9',
    'SELECT count(*) FROM @ GROUP BY id ORDER BY 1 DESC LIMIT 3',
    -- These need all rows.
    'SELECT k, count(*) FROM @ GROUP BY 1 ORDER BY 2, 1 LIMIT 9',
    'SELECT k, sum(id), count(*) FROM @ GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 9',
    'SELECT k, count(*) FROM @ GROUP BY 1 HAVING min(id) % 2 = 0 ORDER BY 2 DESC, 1 LIMIT 9']) AS query;
SELECT is_counted(query, 'Rows Removed by Count'), verify(query) FROM queries;
SELECT verify('SELECT g, ARRAY(SELECT count(*) FROM @ WHERE id % 7 <> g GROUP BY k ORDER BY 1 DESC LIMIT 4) FROM generate_series(1, 2) g');
-- An error in a small group is not lost.
SELECT verify(format('SELECT count(*), %s FROM @ GROUP BY id ORDER BY 1 DESC LIMIT 1', aggregate))
FROM unnest(ARRAY['sum(1 / (id - 15000))', 'count(*) FILTER (WHERE 1 / (id - 15000) = 0)', 'sum(id + 2147467649)']) aggregate;

-- An exchange has rows and the counts of groups.
SET parallel_setup_cost = 0;
SET parallel_tuple_cost = 0;
SET min_parallel_table_scan_size = 0;
SET max_parallel_workers_per_gather = 2;
RESET work_mem;
CREATE FUNCTION verify_parallel(query text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    result text;
BEGIN
    CALL on_both('CREATE TABLE @_result AS ' || query);
    result := verify('TABLE @_result');
    DROP TABLE lake_result, heap_result;
    RETURN result;
END $$;
SELECT verify_parallel(query) FROM queries LIMIT 6;
SET max_parallel_workers = 0;
SET work_mem = '64kB';
SELECT properties(query, '{Workers Planned}'), is_counted(query, 'Rows Removed by Count'), verify_parallel(query) FROM queries LIMIT 6;
-- Counts that exceed a counter
\set large 'SELECT k, count(*) FROM (SELECT CASE WHEN g = 1 THEN id + 2 ELSE id / 8000 END AS k FROM @, unnest(''{1,2,2,2,2,2,2,2,2,2}''::int[]) g) s GROUP BY 1 ORDER BY 2 DESC, 1 DESC LIMIT 1'
SELECT is_counted(:'large', 'Rows Removed by Count'), verify_parallel(:'large');
