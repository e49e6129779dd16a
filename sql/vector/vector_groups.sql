-- Statistical aggregates, shared arguments, limits on groups and parallel aggregation
\getenv work LAKE_WORK
CREATE SERVER vector_groups FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_groups;
SET search_path = vector_groups;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
CALL create_twins('', $$
    SELECT g AS id, nullif(g % 7, 3) AS k, nullif(g * 7919 % 1500, 5) AS u, (g % 11 - 5)::int8 * 1800000000000000000 AS big,
           nullif(g % 13, 0) / 7::float8 * g AS q, (g / 3.0)::float4 AS r, nullif(g % 90 * 0.25, 1)::numeric(12, 2) AS d,
           (10::numeric ^ (g % 30) + g)::numeric(38, 3) AS wide, nullif(g % 5, 0) > 1 AS b, nullif(chr(97 + g % 23), 'c') AS s, g / 1000 AS part
    FROM generate_series(1, 3000) g$$, ', partition_by ''part''');
CALL create_twins('_one', 'SELECT * FROM heap');
-- Every ordered pair of unusual values is a group.
CALL create_twins('_odd', $$
    WITH v AS (SELECT * FROM unnest('{0, -0, 1.5, NaN, Infinity, -Infinity, NULL}'::float8[]) WITH ORDINALITY v (f, n))
    SELECT a.n * 10 + b.n AS k, pair.* FROM v a, v b, unnest(ARRAY[a.f, b.f], ARRAY[b.f, 2]) pair (f, other)$$);

-- Each kernel, with groups of many rows, of two, and without groups
SELECT verify(format('SELECT avg(%1$s), sum(%1$s), min(%1$s), max(%1$s), var_samp(%1$s), var_pop(%1$s), stddev(%1$s), stddev_pop(%1$s)
                      FROM @_one WHERE id < 400 %2$s', value, key))
FROM unnest('{id, k::int2, big, q, r, d, wide, d * 1e-20, CASE WHEN b THEN d ELSE id END}'::text[]) value,
     unnest(ARRAY['GROUP BY k', 'GROUP BY id / 2', '']) key;
\set regression 'corr(%1$s), covar_pop(%1$s), covar_samp(%1$s), regr_count(%1$s), regr_avgx(%1$s), regr_avgy(%1$s), regr_intercept(%1$s), regr_r2(%1$s), regr_slope(%1$s), regr_sxx(%1$s), regr_sxy(%1$s), regr_syy(%1$s)'
SELECT verify(format('SELECT %s FROM @_one GROUP BY k', format(:'regression', 'q, u')));
SELECT verify(format('SELECT %s FROM @_odd GROUP BY k', format(:'regression', 'f, other')));
-- PostgreSQL 19 has special rules for an argument that is constant within a group.
SELECT verify(format('SELECT k, %s FROM @_odd GROUP BY k', format(:'regression', arguments)))
FROM unnest(ARRAY['f, 0.1', '0.1, f', 'f, f']) arguments;
SELECT verify(format('SELECT k, avg(%1$s), sum(%1$s), min(%1$s), max(%1$s), var_samp(%1$s), stddev_pop(%1$s) FROM @_odd GROUP BY k', value))
FROM unnest('{f, f::float4, f::numeric}'::text[]) value;
-- The squares of these values are too small or too large for a numeric.
SELECT verify('SELECT trim_scale(variance(sign(id - 3.0) * (ARRAY[4e-500 - 1e-16383, 3e-500])[2 - id % 2]) * 1e1000),
                      variance(9e131071 + id) FROM @_one WHERE id BETWEEN 1 AND 5');
-- The total combines the states of three groups, whose squares together overflow 128 bits.
SELECT verify('SELECT variance(9000000000000000000 - id) FROM @_one WHERE id < 4 GROUP BY ROLLUP (id)');
SELECT verify('SELECT k, bool_and(b), bool_or(b), every(k > 2), min(s), max(s), max(s) FILTER (WHERE b) FROM @ GROUP BY k');
SELECT verify(format('SELECT %s FROM @', value))
FROM unnest(ARRAY['avg(q * 1e200)', 'sum(r * 1e35::float4)', 'corr(q, id * 1e200)', 'regr_count(DISTINCT k, part)']) value;

-- Shared states, filters and arguments
SELECT verify($$SELECT k, sum(u), sum(u + 1), avg(u - 7), sum(k::int2 + 2), sum(u + 3) FILTER (WHERE b), max(u) FILTER (WHERE b),
                       sum(DISTINCT u + 1), count(*) FILTER (WHERE b), count(*) FILTER (WHERE NOT b) FROM @ GROUP BY k$$);
SELECT verify(format('SELECT sum(id), %s FROM @', value)) FROM unnest(ARRAY[
    'sum(id + 2147480647)', 'sum(id + 2147480648)', 'sum(id + 2147480648) FILTER (WHERE id < 3000)', 'sum(id - -2147483648)']) value;
SELECT verify('SELECT count(DISTINCT nullif(part, 1)), count(DISTINCT s), stddev(DISTINCT k) FROM @_one GROUP BY id % 2, id / 1500');

-- Keys that depend on other keys
SELECT verify(query), properties(query, '{Group Key}') FROM unnest(ARRAY[
    'SELECT k, k + 1, upper(s), s, 1 + 1, count(*) FROM @ GROUP BY 1, 2, 3, 4, 5',
    'SELECT k + 1, sum(k + 1) FROM @ GROUP BY k, 1, upper(s), s ORDER BY 2, 1, upper(s) LIMIT 2',
    'SELECT k, k + part, count(*) FROM @ GROUP BY 1, 2',
    'SELECT f::text, count(*) FROM @_odd GROUP BY f, 1']) query;

-- A limit on the groups
SELECT verify(query), properties(query, '{Groups Needed}') FROM unnest(ARRAY[
    'SELECT count(*) FROM @ GROUP BY u ORDER BY 1 DESC LIMIT 3',
    'SELECT u, sum(d), avg(id) FROM @ GROUP BY u ORDER BY 2 DESC NULLS LAST, 1 LIMIT 2 OFFSET 30',
    'SELECT u, max(s) FROM @ GROUP BY u HAVING min(id) % 2 = 0 ORDER BY min(s) NULLS FIRST, sum(wide) / 3 DESC LIMIT 4',
    'SELECT DISTINCT s, k FROM @ ORDER BY 2 DESC, 1 LIMIT 3',
    'SELECT count(*), count(DISTINCT id) FROM @ GROUP BY u LIMIT 3',
    'SELECT g, (SELECT u FROM @ GROUP BY u ORDER BY abs(u - g), u LIMIT 1) FROM generate_series(0, 900, 300) g',
    'SELECT count(*) FROM @ GROUP BY u HAVING max(id) > 2997 LIMIT 3',
    'SELECT DISTINCT min(k) FROM @ GROUP BY u ORDER BY 1 LIMIT 3',
    'SELECT u, count(*) OVER () FROM @ GROUP BY u ORDER BY 1 LIMIT 1',
    'SELECT generate_series(3, min(id)) FROM @ GROUP BY u ORDER BY min(id) LIMIT 1',
    'SELECT min(k) FROM @ GROUP BY k, part ORDER BY 1 FETCH FIRST ROW WITH TIES']) query;
SELECT properties('SELECT u FROM @ GROUP BY u HAVING u > min(k) * 0 + 9 ORDER BY 1 LIMIT 1', '{Rows Removed by Filter}', 'ANALYZE');

-- Adjacent rows with the same keys are looked up once, also among nulls and when groups spill.
CALL create_twins('_runs', $$
    SELECT g AS id, nullif(g / 3 % 2500, 1)::int8 * 1000003 - 1000003 * 2 AS visitor, g / 4 % 2 AS side, nullif(g / 6 % 900, 7) || ' s' AS s
    FROM generate_series(1, 15000) g$$);
CREATE VIEW run_queries AS SELECT unnest(ARRAY[
    'SELECT visitor, count(*), sum(id) FROM @_runs GROUP BY 1', 'SELECT visitor, side, s, min(id) FROM @_runs GROUP BY 1, 2, 3',
    'SELECT s, count(DISTINCT visitor), mode() WITHIN GROUP (ORDER BY side) FROM @_runs GROUP BY 1']) AS query;
SELECT verify(query) FROM run_queries;
SET work_mem = '64kB';
SELECT verify(query) FROM run_queries;
RESET work_mem;

-- Under a LIMIT without an order, the groups that are returned have all of their rows.
SELECT verify(format($$SELECT count(*), bool_and(some_groups::text IN (SELECT every_group::text FROM (SELECT %1$s, count(*), sum(id) FROM heap_runs WHERE %2$s GROUP BY %1$s) every_group))
                       FROM (SELECT %1$s, count(*), sum(id) FROM @_runs WHERE %2$s GROUP BY %1$s LIMIT 40) some_groups$$, keys, condition))
FROM unnest(ARRAY['visitor', 'visitor, s', 's, side, id % 1000']) keys, unnest(ARRAY['true', 'id > 50']) condition;

-- Few groups are combined from partial states, and many are divided among the processes.
SET parallel_setup_cost = 0;
SET parallel_tuple_cost = 1000;
SET min_parallel_table_scan_size = 0;
SET max_parallel_workers_per_gather = 2;
ALTER TABLE heap SET (parallel_workers = 0);
CREATE FUNCTION slow(int) RETURNS bool LANGUAGE internal IMMUTABLE STRICT PARALLEL SAFE COST 1000 AS 'int4_bool';
CALL on_both('CREATE VIEW @_slow AS SELECT * FROM @ WHERE slow(id)');
CREATE FUNCTION verify_parallel(query text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    result text;
BEGIN
    CALL on_both('CREATE TABLE @_result AS ' || query);
    result := verify('TABLE @_result');
    DROP TABLE lake_result, heap_result;
    RETURN (SELECT string_agg(m[1], ', ') FROM public.explain_lines(replace(query, '@', 'lake')) line,
            regexp_match(line, '(Finalize|Parallel Custom)') m) || result;
END $$;
SET enable_material = off;
CREATE TABLE queries AS SELECT planned(query) AS query FROM unnest(ARRAY[
    'SELECT k, sum(id + 5) a, sum(big) b, stddev(big) c, var_pop(wide) d, min(wide) e, max(r) f, sum(wide) g, bool_or(b), bit_xor(id), min(s),
            count(*) FILTER (WHERE id < 0), round(stddev(q)) h, round(1e6 * corr(q, id)) i, sum(k::float4) j FROM @_slow GROUP BY k',
    'SELECT DISTINCT s FROM @_slow ORDER BY 1 LIMIT 3',
    'SELECT id, id + 1 AS next, s, avg(DISTINCT d) FROM @_slow GROUP BY s, 1, 2 HAVING max(k) > 1',
    'SELECT id, count(DISTINCT s) FROM @_slow GROUP BY id ORDER BY 2, sum(u) DESC, 1 LIMIT 3',
    'SELECT * FROM generate_series(1, 2) g LEFT JOIN (SELECT id FROM @_slow GROUP BY id HAVING count(*) * id < 3) s ON true']) query;
SELECT verify_parallel(query) FROM queries;
SET work_mem = '64kB';
SET parallel_leader_participation = off;
SELECT verify_parallel(query) FROM queries;
SET max_parallel_workers = 0;
SELECT verify_parallel(query) FROM queries;
-- A loop over the rows has no shared memory at all.
SELECT verify(query) FROM queries;
