-- Vectorized joins on ranges, on OR, on arrays and on any other condition, compared with heap tables
\getenv work LAKE_WORK
CREATE SERVER vector_search FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_search;
SET search_path = vector_search;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
CALL create_twins('', $$
    SELECT g AS id, g % 2 AS k, nullif(g * 37 % 200, 37) AS x, ('{0, -0, NaN, 1.5, NULL, -2, -inf, inf}'::float8[])[g % 8 + 1] AS f,
           (g % 7 * 0.1 - 0.3)::float4 AS r, (g % 90 * 0.5 - 9)::numeric(30, 2) AS d, nullif('key ' || g % 40, 'key 7') AS s,
           date '2000-01-01' + g % 50 AS day, timestamp '2000-01-01' + g * interval '3 hours' AS ts
    FROM generate_series(1, 400) g$$);
CALL create_twins('_dim', $$
    SELECT g AS id, g % 2 AS k, nullif(g * 7 % 230, 14)::int8 AS lo, nullif(g * 7 % 230 + g % 9 * (g % 4) - 2, 28) AS hi,
           nullif('KEY ' || g * 3, 'KEY 9') AS s FROM generate_series(1, 60) g$$);
CREATE TABLE local AS SELECT id, f, r, d::numeric(30, 20), day, ts, ts AT TIME ZONE 'UTC' AS tz FROM heap WHERE id % 17 = 0;
INSERT INTO local (id, d, day, ts, tz) VALUES (-1, 'NaN', 'infinity', '-infinity', 'infinity'), (-2, -9, '5000000-01-01', 'infinity', '-infinity');
ANALYZE local;
CREATE FUNCTION searched(query text) RETURNS text LANGUAGE sql
    RETURN verify(query) || ' | ' || coalesce(properties(query, '{Join Type, Search Cond}'), '');

-- Each type of join, with either side as the smaller one
CREATE TABLE joins AS SELECT format(query, l, r, '%s') AS query FROM unnest(ARRAY[
    'SELECT a.id, b.id, b.s FROM %s JOIN %s ON %s',
    'SELECT a.id, b.id, b.s FROM %s LEFT JOIN %s ON %s',
    'SELECT id FROM %s WHERE EXISTS (SELECT FROM %s WHERE %s)',
    'SELECT id FROM %s WHERE NOT EXISTS (SELECT FROM %s WHERE %s)']) WITH ORDINALITY q(query, n),
    (VALUES ('@ a', '@_dim b'), ('@_dim b', '@ a')) sides(l, r) ORDER BY n, l COLLATE "C";
SELECT searched(format(query, condition)) FROM unnest(ARRAY[
    'a.x BETWEEN b.lo AND b.hi', 'a.x = b.lo OR a.x = b.hi AND a.k = b.k OR upper(a.s) = b.s']) condition, joins
ORDER BY condition, query;
RESET enable_nestloop;
SELECT searched(format(query, 'a.x + b.lo = 77')) FROM joins;
SELECT verify('SELECT count(*) FROM @ a FULL JOIN @_dim b ON a.x < b.lo');
SELECT verify('SELECT count(*) FROM @ a, @_dim b');
SELECT searched('SELECT count(*), sum(a.id * b.id) FROM @ a JOIN @_dim b ON ' || condition) FROM unnest(ARRAY[
    'a.x + b.k = b.lo OR b.lo IS NULL', 'a.s > lower(b.s)', 'a.x < b.lo + (SELECT 1)']) condition;
SET enable_nestloop = off;

-- Other conditions that can be searched by
SELECT searched('SELECT count(*), sum(a.id * b.id) FROM @ a JOIN @_dim b ON ' || condition) FROM unnest(ARRAY[
    'a.x < b.lo', 'b.lo <= a.x', 'a.x > b.lo AND a.id > b.hi', 'a.x < b.hi AND a.id > b.lo AND a.x + 5 > b.lo',
    'b.lo BETWEEN a.x - 2 AND a.x + 2', 'a.x IN (b.lo, b.hi)', 'a.x IS NOT DISTINCT FROM b.lo',
    'a.k = b.k AND a.x BETWEEN b.lo AND b.hi', 'a.k = b.k AND (a.x = b.lo OR a.x = b.hi)']) condition;
SET timezone = 'Asia/Tokyo';
SELECT searched('SELECT count(*), sum(a.id * b.id) FROM @ a JOIN local b ON ' || condition) FROM unnest(ARRAY[
    'a.f >= b.f', 'a.f <= b.f', 'a.r <= b.f', 'a.r >= b.r', 'a.d <= b.d', 'a.d >= b.d AND a.d < b.d + 2', 'a.day >= b.day',
    'a.ts <= b.day', 'a.day >= b.ts', 'a.day <= b.tz', 'a.ts >= b.tz', 'a.ts BETWEEN b.ts AND b.ts + interval ''1 day''',
    'a.f = b.f OR a.d = b.d']) condition;
SET timezone = 'UTC';

-- Ranges and periods, which can be empty, unbounded or reversed.  The functions hide an "@".
CREATE FUNCTION has(anyrange, anyelement) RETURNS bool LANGUAGE sql IMMUTABLE AS 'SELECT $1 @> $2';
CREATE FUNCTION is_in(anyelement, anyrange) RETURNS bool LANGUAGE sql IMMUTABLE AS 'SELECT $1 <@ $2';
CREATE TABLE spans AS
SELECT id, lo::int, hi::int, int4range(least(lo, hi)::int, hi::int, '(]') AS r, timestamp '2000-01-01' + lo * interval '5 hours' AS since,
       timestamp '2000-01-01' + hi * interval '5 hours' AS until FROM heap_dim;
ANALYZE spans;
SELECT searched(format(query, condition)) FROM unnest(ARRAY['has(int8range(least(b.lo, b.hi), b.hi, ''[]''), a.x::int8)']) condition, joins;
SELECT searched('SELECT count(*), sum(a.id * b.id) FROM @ a JOIN spans b ON ' || condition) FROM unnest(ARRAY[
    'is_in(a.x, b.r)', 'b.r && int4range(a.x, a.x + 3)', 'a.k = b.id % 2 AND has(b.r, a.x)', 'has(numrange(b.lo, b.lo + b.id / 2, ''(]''), a.d)',
    'has(tsrange(least(b.since, b.until), b.until), a.ts)', 'has(daterange(a.day, a.day + 2, ''(]''), b.since::date)',
    '(a.ts, interval ''2 hours'') OVERLAPS (b.since, b.until)', 'NOT is_in(a.x, b.r)']) condition;

-- The index leaves few pairs to the join's quals, also if there are keys.
SELECT coalesce(substring(properties('SELECT count(*) FROM @ a JOIN @ b ON ' || condition, '{Rows Removed by Join Filter}', 'ANALYZE')
                 FROM '\d+')::int, 0) < 25000
FROM unnest(ARRAY['a.id > b.id AND a.id < b.id + 3', 'a.k = b.k AND a.id > b.id AND a.id < b.id + 3',
                  'a.k = b.k AND (a.id = b.x OR a.x = b.id)']) condition;

-- An operand fails only if the quals evaluate it.
SELECT searched('SELECT count(*) FROM @ a JOIN @_dim b ON ' || condition) FROM unnest(ARRAY[
    'a.id <> 9 AND a.k = b.k AND a.x = b.lo OR a.id <> 9 AND 900 / (a.id - 9) = b.lo OR a.id = b.id',
    'a.id * 0 + b.id <> 9 AND a.x + 0 + 0 < 900 / (b.id - 9) + 0',
    'b.id * 0 + a.id <> 9 AND b.lo + 0 + 0 < 900 / (a.id - 9) + 0', 'b.lo < 900 / (a.id - 9)']) condition;

-- Arrays, on either side.  They have duplicates, NULLs, no elements or two dimensions.
CREATE DOMAIN label AS varchar(9);
CREATE TABLE lists AS
SELECT id, k, a::int8[], a::numeric[] AS d, ARRAY(SELECT 'key ' || unnest(a))::varchar[] AS s, ARRAY(SELECT 'key ' || unnest(a))::label[] AS l
FROM heap_dim, LATERAL (SELECT CASE id % 6 WHEN 0 THEN '{}' WHEN 1 THEN ARRAY[[lo, hi], [id, lo]] WHEN 2 THEN ARRAY[NULL, lo, lo]
                                           WHEN 3 THEN NULL ELSE ARRAY[hi, id % 3, 0] END) s(a);
ANALYZE lists;
CALL create_twins('_lists', 'SELECT g AS id, g::text AS s, CASE WHEN g % 9 > 0 THEN (ARRAY[g % 70, NULL, g * 7 % 90, g % 70])[1:g % 5] END AS a
                             FROM generate_series(1, 900) g');
-- Either side of a semi or anti join can be the cheaper one to build.
SELECT regexp_replace(searched(replace(format(query, 'a.x = ANY (b.a)'), '@_dim', 'lists')), 'Right (Semi|Anti)', '\1') FROM joins;
SELECT searched(replace(format(query, 'b.id = ANY (a.a)'), '@ a', '@_lists a')) FROM joins;
SELECT searched('SELECT count(*), sum(a.id * b.id) FROM @ a JOIN lists b ON ' || condition) FROM unnest(ARRAY[
    'a.s = ANY (b.s)', 'a.s = ANY (b.l)', 'a.d = ANY (b.d)', 'a.x + 1 = ANY (b.a)', 'a.k = b.k AND a.x = ANY (b.a)']) condition;
RESET enable_nestloop;
SELECT searched('SELECT count(*), sum(a.id * b.id) FROM @ a JOIN lists b ON ' || condition) FROM unnest(ARRAY[
    'a.x + 0 = ALL (b.a)', 'a.x < ANY (b.a)', 'NOT a.x = ANY (b.a)']) condition;

-- Patterns from the other side, also invalid ones, and more of them than are prepared
CREATE TABLE patterns AS SELECT unnest(ARRAY['key 1%', '%Y _', 'key 2', '', NULL, '%\_%', '^key [12]+$', repeat('%', 9000) || '3']) AS p;
ANALYZE patterns;
SELECT verify(format('SELECT length(p), count(*) FROM @ JOIN patterns ON %s GROUP BY p', condition)) FROM unnest(ARRAY[
    'lower(s) || k LIKE p', 's NOT ILIKE p', 's ~ p', $$s ~ (p || '(')$$, $$s || k LIKE p || '\'$$, $$rtrim(s, p) = ''$$]) condition;
SELECT verify($$SELECT count(*), sum(g) FROM @ JOIN generate_series(1, 3000) g ON s || k LIKE repeat('%', g / 40) || ' ' || g % 400 WHERE id < 30$$);
SET client_min_messages = debug1;
SELECT count(*) FILTER (WHERE 'key 10' LIKE s) FROM lake;
RESET client_min_messages;
SET enable_nestloop = off;

-- Few pairs are tested in vain, and the elements filter the scan.
SELECT coalesce(properties(query, '{Rows Removed by Join Filter}', 'ANALYZE') !~ '\d{4}', true), properties(query, '{Runtime Filter}', 'ANALYZE')
FROM unnest(ARRAY['SELECT count(*) FROM @ a JOIN lists b ON a.x = ANY (b.a)', 'SELECT count(*) FROM @_lists a JOIN @_dim b ON b.id = ANY (a.a)']) query;

-- Rescans
SELECT verify('SELECT g, (SELECT count(*) FROM @ a JOIN lists b ON a.x = ANY (b.a) AND b.id > g * 9) FROM generate_series(1, 3) g');
SELECT verify('SELECT g, (SELECT count(*) FROM @ a LEFT JOIN @_dim b ON a.x BETWEEN b.lo AND b.hi WHERE a.id > g) FROM generate_series(1, 3) g');
SELECT verify('SELECT g, (SELECT count(*) FROM @ a JOIN @_dim b ON a.x IN (b.lo, b.hi) AND b.id > g * 9) FROM generate_series(1, 3) g');

-- A table that exceeds memory is searched in parts.
CALL create_twins('_big', 'SELECT g AS id, g % 2 AS k, g * 7 % 3001 AS lo FROM generate_series(1, 3000) g');
SET work_mem = '64kB';
SET hash_mem_multiplier = 1;
SELECT verify(q), is_counted(q, 'Spilled Partitions') FROM unnest(ARRAY[
    'a.lo BETWEEN b.lo - 1 AND b.lo + b.id % 3', 'a.lo = b.id OR a.id = b.lo']) condition,
    format('SELECT count(*), sum(b.id) FROM (SELECT * FROM @_big ORDER BY id %% 7, id LIMIT 1500) a LEFT JOIN @_big b ON %s', condition) q;
-- Compressed arrays are small, but their index is not.
CREATE TABLE long_lists AS SELECT g AS id, array_fill(g, '{1500}') || g * 7 AS a FROM generate_series(1, 40) g;
ANALYZE long_lists;
SELECT verify(q), is_counted(q, 'Spilled Partitions') FROM unnest('{JOIN, LEFT JOIN, RIGHT JOIN}'::text[]) j,
    format('SELECT count(*), sum(b.id) FROM @ a %s long_lists b ON a.x = ANY (b.a)', j) q;
RESET work_mem;

-- Parallel plans, which cannot catch errors in a subtransaction
SET max_parallel_workers_per_gather = 2;
SET parallel_setup_cost = 0;
SET parallel_tuple_cost = 0;
SET min_parallel_table_scan_size = 0;
SELECT verify(q), is_counted(q, 'Workers Planned') FROM unnest(ARRAY[
    'a.ts BETWEEN b.ts AND b.ts + interval ''1 day''', 'b.id * 0 + a.id <> 9 AND b.x + 0 + 0 < 900 / (a.id - 9) + 0']) condition,
    format('SELECT count(*) FROM @ a JOIN @ b ON %s', condition) q;
SELECT verify(q), is_counted(q, 'Workers Planned') FROM unnest('{lists, @_lists}'::text[]) b,
    format('SELECT count(*) FROM @_big a JOIN %s b ON a.lo = ANY (b.a)', b) q;
