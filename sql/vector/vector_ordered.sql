-- Vectorized percentiles, mode() and aggregates that collect values, compared with heap tables
\getenv work LAKE_WORK
CREATE SERVER vector_ordered FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_ordered;
SET search_path = vector_ordered;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
CALL create_twins('', $$
    SELECT g AS id, nullif(g % 7, 3) AS k, nullif(g * 7919 % 1009, 5) - 500 AS n, sin(g) * 100 AS q,
           ('{0, NaN, 1.5, NULL, Infinity, -Infinity, -2.25, 7}'::float8[])[g * g % 11 + 1] AS f,
           nullif(g % 90 * 0.25 - 9, 1)::numeric(12, 2) AS d, (10::numeric ^ (g % 30) + g)::numeric(38, 3) AS wide,
           ('{a, A, b, "a ", NULL, ""}'::text[])[g * g % 13 % 6 + 1] AS s, g % 5 = 0 AS b, date '1999-12-01' + g % 70 AS day
    FROM generate_series(1, 2500) g$$);
CREATE FUNCTION verify_agg(query text) RETURNS text LANGUAGE sql RETURN
    (properties(query, '{Custom Plan Provider}') ~ 'LakeVectorAgg' IS TRUE) || regexp_replace(verify(query), '^[^:]*', '');

-- Percentiles of each kind of value, in both directions, for large, small and empty groups
SELECT key, verify_agg(format('SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY %1$s), mode() WITHIN GROUP (ORDER BY %1$s),
                                      percentile_disc(''{{1, 0.3}, {0, 0.3}}''::float8[]) WITHIN GROUP (ORDER BY %1$s),
                                      percentile_disc(0.1) WITHIN GROUP (ORDER BY %1$s DESC), mode() WITHIN GROUP (ORDER BY %1$s DESC)
                               FROM @ GROUP BY k, CASE WHEN id < 40 THEN id / 14 END', key))
FROM unnest(ARRAY['n', 'q', 'f', '-f + 0', 'd', 'wide', 'CASE WHEN id < 2000 THEN d ELSE d + 0.001 END', 's', 'b', 'day', 'q::float4', '''x''::text']) key;
SELECT verify_agg(format('SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY %1$s), count(*),
                                 percentile_cont(''[2:5]={0.99, 0, 1, 0.333}''::float8[]) WITHIN GROUP (ORDER BY %1$s),
                                 percentile_cont(0.25) WITHIN GROUP (ORDER BY %1$s DESC) FILTER (WHERE k > 1) FROM @ GROUP BY k', key))
FROM unnest(ARRAY['n', 'q', 'f', 'd', 'n * interval ''1 day 7 s''']) key;
SELECT verify_agg(format('SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY n), mode() WITHIN GROUP (ORDER BY s), string_agg(s, ''-'' ORDER BY id),
                                 array_agg(k ORDER BY id), count(k ORDER BY id) FROM @ WHERE id + 0 < %s', bound))
FROM unnest('{0, 2, 5}'::int[]) bound;

-- ORDER BY, DISTINCT, and the order of the input
SELECT verify_agg(format('SELECT k, %s, sum(id) FROM @ GROUP BY k', call)) FROM unnest(ARRAY[
    'string_agg(s, '','' ORDER BY id DESC), string_agg(s, day::text ORDER BY d NULLS FIRST, s DESC, id)',
    'string_agg(s, NULL), array_agg(d), json_agg(s), jsonb_object_agg(id, wide), string_agg(s::bytea, ''\x00'')',
    'string_agg(DISTINCT s, '',''), array_agg(DISTINCT f ORDER BY f DESC), array_agg(DISTINCT wide), string_agg(DISTINCT s, b::text)',
    'array_agg(DISTINCT 1), stddev(DISTINCT n), max(DISTINCT s), sum(q ORDER BY id), count(DISTINCT n ORDER BY n)',
    'array_agg(ARRAY[id, n] ORDER BY q) FILTER (WHERE k > 4), array_agg((s, id) ORDER BY wide)',
    'array_agg(CASE WHEN b THEN ARRAY[id] END)']) call;
SELECT verify_agg('SELECT k, b, string_agg(DISTINCT s, ''''), percentile_cont(0.5) WITHIN GROUP (ORDER BY q) FROM @ GROUP BY CUBE (k, b)');
SELECT verify_agg('SELECT k, array_agg(id ORDER BY id) FROM @ GROUP BY k HAVING percentile_disc(0.5) WITHIN GROUP (ORDER BY n) > 0');
SELECT verify_agg('SELECT g, (SELECT (string_agg(s, '''' ORDER BY id), percentile_disc(0.5) WITHIN GROUP (ORDER BY id))::text FROM @ WHERE id < g * 3)
                   FROM generate_series(0, 3) g');

-- These are left to PostgreSQL.
SELECT verify_agg(format('SELECT %s WITHIN GROUP (ORDER BY id) FROM @ WHERE id < 99 GROUP BY k HAVING k = 1', call))
FROM unnest(ARRAY['percentile_cont(2)', 'percentile_cont(NULL::float8)', 'percentile_disc(k / 10.0)', 'percentile_disc(''{0.5, NULL}''::float8[])',
                  'percentile_disc(''{}''::float8[])', 'rank(9)']) call;

-- Rows, counts, results and groups that exceed memory.  Idle aggregates take most of the reserve.
SET work_mem = '64kB';
SELECT string_agg(format('array_agg(id) FILTER (WHERE id = -%s)', g), ', ') AS idle FROM generate_series(1, 100) g \gset
SELECT verify_agg(query), is_counted(query, 'Disk Usage') FROM unnest(ARRAY[
    'md5(string_agg(repeat(wide::text, 9), s)) FROM @',
    'md5(string_agg(DISTINCT repeat((id % 1500)::text, 40), '','')) FROM @',
    'mode() WITHIN GROUP (ORDER BY repeat((id % 2000 + (id = 2400)::int)::text, 40)), mode() WITHIN GROUP (ORDER BY repeat((id % 2499)::text, 40) DESC) FROM @',
    'string_agg(repeat(s, 500), '','' ORDER BY q) FROM @ WHERE id < 300 GROUP BY id % 90',
    'percentile_cont(ARRAY[0, 0.3, 1]) WITHIN GROUP (ORDER BY q * g DESC) FROM @ JOIN (SELECT id % 1 AS z, id AS g FROM @ WHERE id < 13) t ON id % 1 = z GROUP BY b']) call,
    concat('SELECT ', :'idle', ', ', call) query;
