-- Vectorized aggregation and expressions, compared with heap tables
\getenv work LAKE_WORK
CREATE SERVER vector_agg FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_agg;
SET search_path = vector_agg;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
CALL create_twins('', $$
    SELECT g AS id, nullif(g % 7, 3) AS k, nullif(g % 11, 5)::int8 * 800000000000000000 AS big,
           ('{0, -0, NaN, 1.5, NULL, Infinity, -2.25}'::float8[])[g % 7 + 1] AS f, g * 0.25::float8 AS q,
           nullif(g % 90 * 0.25, 1)::numeric(12, 2) AS d, (10::numeric ^ (g % 30) + g)::numeric(38, 3) AS wide,
           ('{a, A, b, "a ", NULL, ""}'::text[])[g % 6 + 1] AS s, g % 3 = 0 AS b, date '1999-12-01' + g % 70 AS day,
           timestamptz '1999-12-30' + g * interval '7 min 1 s' AS ts, ARRAY[g % 4, NULL] AS a
    FROM generate_series(1, 2500) g$$);

-- NULLs, empty input and all kinds of keys
SELECT verify('SELECT k, count(*), count(s), sum(id), avg(id), min(day), max(ts), min(s), bool_or(b) FROM @ GROUP BY k');
SELECT verify('SELECT count(k), sum(k), avg(d), min(d), max(s), stddev(id) FROM @ WHERE id + 0 < 0');
SELECT verify('SELECT count(k), sum(k), avg(k), min(k), sum(k::numeric), sum(k::float8) FROM @ WHERE k IS NULL');
SELECT verify('SELECT k, count(*) FROM @ WHERE id + 0 < 0 GROUP BY k');
SELECT verify('SELECT k, sum(id) FROM @ WHERE k = 1 GROUP BY k');
SELECT verify('SELECT k FROM @ WHERE k = 1 AND id + 0 < 0 GROUP BY k');
SELECT verify(format('SELECT %s, count(*) FROM @ GROUP BY 1', key))
FROM unnest('{f, d, wide, s, s::char(3), b, day, a, to_jsonb(a), k::int2, f::float4}'::text[]) key;
SELECT verify('SELECT DISTINCT k, s, b FROM @');
SELECT verify('SELECT k, count(DISTINCT s), count(DISTINCT f), sum(DISTINCT d), avg(DISTINCT big) FILTER (WHERE b) FROM @ GROUP BY k');
SELECT verify('SELECT k, sum(d) FILTER (WHERE k > 4) FROM @ GROUP BY k HAVING sum(id) % 2 = 0');
SELECT verify('SELECT id % 700, stddev(id), stddev_pop(k), var_pop(d), stddev(d), stddev(id * 5003), stddev(d * 0.0001) FROM @ GROUP BY 1');
SELECT verify('SELECT k, count(CASE WHEN b THEN s END), avg(CASE WHEN k > 0 THEN d / k END), count(DISTINCT CASE WHEN b THEN d END) FROM @ GROUP BY 1');
SELECT verify('SELECT var_samp(d), stddev_pop(big), corr(q, id), avg(q), bit_xor(id), max(a), sum(k::money) FROM @');

-- NaN, infinity and overflow
SELECT verify('SELECT k, sum(f), min(f), max(f), sum(f::numeric), avg(f::numeric), max(f::numeric) FROM @ GROUP BY k');
SELECT verify('SELECT count(*) FILTER (WHERE f > q), count(*) FILTER (WHERE f = f), sum(q / nullif(f, 0)) FROM @');
SELECT verify('SELECT sum(big), avg(big), sum(-big) FROM @');
SELECT verify(format('SELECT sum(%s) FROM @', value))
FROM unnest('{id * 1000000, big + big, big::int, id / (k - 1), id % (k - 1), d / (k - 1), q / (k - 1), q * 1e306,
              q * 1e304, q * 1e-200 * 1e-200, (k - k - 2147483647 - 1) / -1, id::int2 * 100::int2}'::text[]) value;

-- Branches that are not taken raise no errors.
SELECT verify('SELECT sum(CASE WHEN k <> 0 THEN id / k END), sum(CASE k WHEN 0 THEN 0 ELSE 10 % k END), sum(coalesce(id, 1 / (id - id))) FROM @');
SELECT verify('SELECT count(*) FILTER (WHERE k = 0 OR 6 / k > 1), count(*) FILTER (WHERE NOT (k <> 0 AND 6 / k > 1)), sum(6 / k) FILTER (WHERE k > 0) FROM @');

-- The scale of numerics, and numerics that do not fit in a word
SELECT verify('SELECT sum(d), avg(d), sum(d * d * d), sum(CASE WHEN b THEN 1.5 ELSE 0.250 END), min(d - 0.001) FROM @');
SELECT verify('SELECT k, sum(wide), avg(wide), min(wide), max(wide), sum(wide * d), sum(d * 1e13), sum(d * 1e-40) FROM @ GROUP BY k');
SELECT verify('SELECT count(DISTINCT CASE WHEN b THEN d ELSE d * 1.00000000000000000000 END), count(DISTINCT d) FROM @');
-- The most negative value of a word, computed by a kernel and given as a constant
SELECT verify('SELECT count(DISTINCT CASE WHEN b THEN -36028797018963967::numeric - id / id ELSE -36028797018963968 END) FROM @');

-- Timestamps are rounded before they are cached, if the time zone allows it.
SELECT set_config('timezone', zone, true), verify($$SELECT ts::date, date_trunc('hour', ts), extract(dow FROM ts), count(*) FROM @ GROUP BY 1, 2, 3$$)
FROM unnest('{UTC, Etc/GMT+5, <+0545>-05:45, America/St_Johns}'::text[]) zone;

-- Domains
CREATE DOMAIN small AS int CHECK (VALUE < 2000);
CREATE DOMAIN amount AS numeric(12, 1);
SELECT verify('SELECT k::small, sum(d::amount), max(k::small + 1) FROM @ GROUP BY 1');
SELECT verify('SELECT sum(id::small) FROM @');

-- A volatile function is called once for each row.
CREATE SEQUENCE calls;
CREATE FUNCTION noted(x int) RETURNS int LANGUAGE plpgsql AS 'BEGIN PERFORM nextval(''calls''); RETURN x; END';
CREATE FUNCTION calls(query text) RETURNS bigint LANGUAGE sql AS
    $$SELECT setval('calls', 1, false); SELECT sorted_answer(query, 'lake'); SELECT currval('calls')$$;
SELECT calls(query) FROM unnest(ARRAY[
    'SELECT sum(noted(k)) FROM @',
    'SELECT count(*) FROM @ GROUP BY noted(k)',
    'SELECT sum(id) FROM @ WHERE noted(k) > 0',
    'SELECT sum(x + x) FROM (SELECT noted(k) x FROM @) s',
    'SELECT sum((SELECT noted(k))) FROM @',
    'SELECT count(*) FROM @ GROUP BY (SELECT noted(k))',
    'SELECT noted(1) FROM @ GROUP BY id LIMIT 3',
    'SELECT id FROM @ GROUP BY id HAVING noted(count(*)::int) > 0 LIMIT 3']) query;

-- Subqueries and parameters
SELECT verify('SELECT k, sum((SELECT g FROM generate_series(1, 4) g WHERE g = k)) FROM @ GROUP BY k HAVING k IN (SELECT generate_series(1, 5))');
SELECT verify('SELECT g, (SELECT sum(length(repeat(s, g))) FROM @ WHERE abs(k - g) = 1) FROM generate_series(1, 4) g');

-- A value that cannot be converted is an error only if its row is used.
CALL create_twins('_wide', 'SELECT g AS id, CASE g WHEN 5 THEN 100000 ELSE g END AS v FROM generate_series(1, 9) g');
CREATE VIEW heap_narrow AS TABLE heap_wide;
CREATE FOREIGN TABLE lake_narrow (id int, v small) SERVER vector_agg OPTIONS (namespace 'vector_agg', "table" 'lake_wide');
SELECT verify('SELECT sum(v) FROM @_narrow WHERE id % 5 <> 0');
SELECT verify('SELECT sum(v) FROM @_narrow WHERE 10 / coalesce(v, 0) > 1 AND (id + 0 + 0 + 0) % 5 <> 0');
SELECT verify('SELECT sum(v) FROM @_narrow WHERE ln(coalesce(v, 0)) > 1 AND (id + 0 + 0 + 0) % 5 <> 0');
SELECT vector_nodes(query), sorted_answer(query, 'lake') FROM concat('SELECT sum(v) FROM @_narrow WHERE v + 0 < 9') query;

-- Spilling, of groups and of the values of one group
SET work_mem = '64kB';
SET hash_mem_multiplier = 1;
CALL create_twins('_many', $$SELECT g AS id, CASE WHEN g % 3 > 0 THEN g % 5000 END AS k, md5((g % 4000)::text) AS s,
                                    (g * 10::numeric ^ (g % 20))::numeric(38, 2) AS d FROM generate_series(1, 9000) g$$);
SELECT verify(query), is_counted(query, 'Spilled Partitions') FROM unnest(ARRAY[
    'SELECT k, sum(d), max(s), avg(id), min(d), variance(id) FROM @_many GROUP BY k',
    'SELECT DISTINCT s, k FROM @_many',
    'SELECT count(DISTINCT s), sum(DISTINCT d), count(DISTINCT k) FROM @_many',
    'SELECT k, count(DISTINCT s) FROM @_many GROUP BY k',
    'SELECT g, (SELECT sum(n) FROM (SELECT max(id + g) n FROM @_many GROUP BY s) s) FROM generate_series(1, 2) g']) query;
RESET work_mem;

-- EXPLAIN
SELECT public.explain_lines('SELECT k, sum(d) FROM lake WHERE id > 5 GROUP BY k HAVING count(*) > 1') LIMIT 4;
SELECT public.explain_lines('SELECT k + 1, sum(d * 2) FROM lake GROUP BY 1', 'VERBOSE, COSTS off') LIMIT 5;
SET lakefdw.enable_vectorized = off;
SELECT verify('SELECT sum(d) FROM @');
