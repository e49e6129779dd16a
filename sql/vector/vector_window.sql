-- Vectorized window functions, compared with heap tables
\getenv work LAKE_WORK
CREATE SERVER vector_window FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work', catalog_name 'vector_window');
CREATE SCHEMA vector_window;
SET search_path = vector_window;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
RESET enable_sort;
CALL create_twins('', $$
    SELECT g AS id, nullif(least(g % 19, 5), 3) AS k, g * 7919 % 601 AS n, nullif(g % 11, 5)::int8 * 800000000000000000 AS big,
           ('{0, -0, NaN, 1.5, NULL, Infinity, -2.25}'::float8[])[g % 7 + 1] AS f, g / 7::float8 AS q,
           nullif(g * 31 % 90 * 0.25, 1)::numeric(12, 2) AS d, (10::numeric ^ (g % 97 / 4) + g)::numeric(38, 3) AS wide,
           ('{a, A, b, "a ", NULL, ""}'::text[])[g % 6 + 1] AS s, g % 3 = 0 AS b, date '1999-12-01' + g % 70 AS day
    FROM generate_series(1, 2200) g$$);
-- Compares both twins. Shows the number of window nodes, and the answer if it is short.
CREATE FUNCTION verify_window(query text) RETURNS text LANGUAGE sql RETURN (
    SELECT regexp_count(properties(query, '{Node Type, Custom Plan Provider}', 'VERBOSE'), 'LakeVectorWindow') || ': ' ||
           CASE WHEN l <> h THEN 'WRONG' WHEN length(l) > 90 THEN 'same' ELSE l END
    FROM format('SELECT string_agg(q::text, '' '' ORDER BY q::text COLLATE "C") FROM (%s) q', query) wrapped,
         answer(wrapped, 'lake') l, answer(wrapped, 'heap') h);

-- Ranks and neighbors
SELECT verify_window(format('SELECT id, rank() OVER w, dense_rank() OVER w, percent_rank() OVER w, cume_dist() OVER w FROM @ WINDOW w AS (%s)', w))
FROM unnest(ARRAY['', 'ORDER BY f DESC', 'PARTITION BY s, k ORDER BY d NULLS FIRST', 'PARTITION BY id ORDER BY s']) w;
SELECT verify_window('SELECT id, row_number() OVER w, ntile(7) OVER w, ntile(500) OVER w FROM @ WINDOW w AS (PARTITION BY k ORDER BY n, id)');
SELECT verify_window($$SELECT id, lag(s) OVER w, lead(d, 2) OVER w, lag(wide, -3, d) OVER w, lead(s || id, 1100, 'none') OVER w, lag(n, 0) OVER w
                       FROM @ WINDOW w AS (PARTITION BY k ORDER BY n, id)$$);

-- Frames, in memory and on disk
CREATE TABLE frames AS SELECT format('SELECT id, count(*) OVER w, count(s) FILTER (WHERE b) OVER w, sum(n) OVER w, sum(big) OVER w,
    sum(CASE WHEN n %% 5 = 0 THEN d ELSE 1.5 END) OVER w, avg(wide) OVER w, min(day) OVER w, max(d) OVER w, %s
    FROM @ WINDOW w AS (PARTITION BY k %s)', others, frame) AS query
FROM (VALUES ('', 'avg(d) OVER w, stddev(n) OVER w, max(s) OVER w, bool_and(b) OVER w, sum(f) OVER w'),
             ('ORDER BY n', 'avg(n) OVER w, min(wide) OVER w, min(s) OVER w'),
             ('ORDER BY n RANGE CURRENT ROW', 'var_pop(d) OVER w'),
             ('ORDER BY n, id ROWS UNBOUNDED PRECEDING', 'corr(q, n) OVER w, nth_value(s, 3) OVER w'),
             ('ORDER BY n, id ROWS BETWEEN 3 PRECEDING AND 2 FOLLOWING', 'avg(q) OVER w, first_value(s) OVER w, last_value(wide) OVER w'),
             ('ORDER BY n, id ROWS BETWEEN 4 PRECEDING AND 2 PRECEDING', 'last_value(s) OVER w'),
             ('ORDER BY n, id ROWS BETWEEN 2 FOLLOWING AND 1 FOLLOWING', 'first_value(s) OVER w'),
             ('ORDER BY n, id ROWS BETWEEN 1 FOLLOWING AND 9 FOLLOWING', 'nth_value(s, 9) OVER w')) v(frame, others);
SET work_mem = '64kB';
SELECT verify_window(query) FROM frames;
SELECT verify_window('SELECT id, sum(d) OVER w, last_value(s) OVER w, lag(s, 2000) OVER w FROM @ WINDOW w AS (ORDER BY id ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING)');
SELECT is_counted('SELECT *, sum(d) OVER () FROM @', 'Disk Usage'), is_counted('SELECT id, lag(d) OVER () FROM @', 'Disk Usage');
SET temp_file_limit = '16kB';
SELECT answer('SELECT *, sum(d) OVER () FROM @', 'lake') ~ '^53400';
RESET temp_file_limit;
RESET work_mem;
SELECT verify_window(query) FROM frames WHERE query ~ '3 PRECEDING|BY k \)';

-- Offsets in RANGE mode
SET work_mem = '64kB';
SET timezone = 'Europe/Berlin';
SELECT verify_window(format('SELECT id, count(*) OVER w, sum(d) OVER w, avg(n::float8) OVER w, first_value(%s) OVER w, last_value(%1$s) OVER w
                             FROM @ WINDOW w AS (%2$s ORDER BY %1$s %3$s RANGE %4$s)', key, partition, direction, frame))
FROM (VALUES ('n', '', '', '5 PRECEDING'), ('k', 'PARTITION BY s', 'DESC', '1 PRECEDING'),
             ('big', 'PARTITION BY s', 'NULLS FIRST', 'BETWEEN 9000000000000000000 PRECEDING AND 1 PRECEDING'),
             ('k', 'PARTITION BY b', '', 'BETWEEN UNBOUNDED PRECEDING AND 0 PRECEDING'),
             ('n', 'PARTITION BY k', 'DESC', 'BETWEEN 2 PRECEDING AND 9 PRECEDING'),
             ('f + 0', 'PARTITION BY k', 'DESC NULLS LAST', 'BETWEEN 2 PRECEDING AND UNBOUNDED FOLLOWING'),
             ('day', 'PARTITION BY k', '', $$'6 days' PRECEDING$$),
             ($$timestamptz '2024-03-01' + id * interval '50 min'$$, '', '', $$BETWEEN '1 month 1 day' PRECEDING AND '1 month' PRECEDING$$),
             ('n', '', '', '-1 PRECEDING'),
             -- These are left to PostgreSQL.
             ('d', '', '', '1 PRECEDING'), ('n', '', '', 'BETWEEN 1 PRECEDING AND 1 FOLLOWING'),
             ('day', '', '', $$'1 month -29 days' PRECEDING$$)) v(key, partition, direction, frame);
RESET timezone;
RESET work_mem;
SELECT verify_window($$SELECT count(*) OVER (ORDER BY CASE WHEN id < 9 THEN day ELSE '300000-01-01' END RANGE '1 day' PRECEDING) FROM @ $$ || rest)
FROM unnest(ARRAY['', 'LIMIT 3']) rest;

-- Sums of floats have the same rounding, zeros and overflows.
SELECT verify_window(format('SELECT id, sum(%s) OVER w, avg(%1$s) OVER w FROM @ WINDOW w AS (ORDER BY id ROWS %s PRECEDING)', value, width))
FROM (VALUES ('q * k', 20), ('f', 0), ('f', 2), ('q * 1e200::float8', 1)) v(value, width);

-- Several windows, some of them PostgreSQL's, and other nodes above and below
SELECT verify_window('SELECT id, rank() OVER (ORDER BY d), d / sum(d) OVER (PARTITION BY k), max(n) OVER (PARTITION BY k ORDER BY day) FROM @');
SELECT verify_window('SELECT id, rank() OVER (ORDER BY d), sum(d) OVER (ORDER BY n GROUPS 5 PRECEDING), cardinality(array_agg(n) OVER (PARTITION BY n)) FROM @');
SELECT verify_window('SELECT k, sum(sum(d)) OVER (ORDER BY k), rank() OVER (ORDER BY avg(n)) FROM @ GROUP BY k');
SELECT verify_window('SELECT k, s, rank() OVER (PARTITION BY grouping(k, s) ORDER BY sum(d)) FROM @ GROUP BY ROLLUP (k, s)');
SELECT verify_window('SELECT DISTINCT k, count(*) OVER (PARTITION BY k) FROM @ ORDER BY 2, 1');
SELECT verify('SELECT a.k, sum(b.p) FROM @ a JOIN (SELECT id, lag(n) OVER (ORDER BY d, id) AS p FROM @) b USING (id) GROUP BY 1');
SELECT verify_window('SELECT id, sum(d) OVER () FROM @ WHERE id + 0 < 0');
SELECT verify_window('SELECT i, (SELECT max(t) FROM (SELECT sum(n * i) OVER (ORDER BY id) AS t FROM @ WHERE k = i) w) FROM generate_series(0, 3) i');
SELECT verify_window(format('SELECT %s FROM @ WHERE id < 3', call))
FROM unnest(ARRAY['ntile(0) OVER ()', 'nth_value(n, 0) OVER ()', 'lag(n, id) OVER (ORDER BY id)', 'sum(n) OVER (ROWS -1 PRECEDING)']) call;

-- Run conditions, and the bounds that they give a sort
SELECT verify_window(format('SELECT * FROM (SELECT id, %s() OVER (PARTITION BY k ORDER BY %s) AS r FROM @) w WHERE %s', f, keys, qual))
FROM (VALUES ('row_number', 'day DESC, id', 'r = 1'), ('rank', 'd', '30 > r'), ('dense_rank', 'f DESC', 'r <= 3'),
             ('rank', 'wide', 'r < 9 AND r > 2'), ('rank', 's', 'r < 2'), ('rank', 'n', 'r < 0')) v(f, keys, qual);
SELECT verify_window(format('SELECT * FROM (SELECT id, row_number() OVER w AS r, %s FROM @ WINDOW w AS (PARTITION BY s ORDER BY n, id)) w WHERE r <= 2', other))
FROM unnest(ARRAY['sum(d) OVER w', 'lead(n, 5) OVER w', 'cume_dist() OVER w', 'count(*) OVER ()', 'rank() OVER (ORDER BY d)',
                  'sum(n) OVER (ORDER BY n RANGE 1 PRECEDING)', 'sum(n) OVER (PARTITION BY s, day ORDER BY n RANGE 1 PRECEDING)']) other;
SELECT is_counted('SELECT * FROM (SELECT id, rank() OVER (ORDER BY n) AS r FROM @) w WHERE r < 5', 'Rows Removed by Bound');

-- An argument fails only for a row that needs it.
SELECT verify_window(format('SELECT max(v) FROM (SELECT %s AS v FROM @ %s) w', call, rest))
FROM (VALUES ('sum(1 / (id - 2200)) OVER (ORDER BY id)', ''), ('sum(1 / (id - 2200)) OVER (ORDER BY id)', 'LIMIT 2198'),
             ('lag(1 / (id - 2200)) OVER (ORDER BY id)', ''), ('first_value(1 / (id - 2)) OVER (ORDER BY id)', ''),
             ('sum(1 / (id - 2200)) OVER (ORDER BY id ROWS BETWEEN 2 PRECEDING AND 1 PRECEDING)', ''),
             ('sum(1 / k) FILTER (WHERE k > 0) OVER ()', '')) v(call, rest);
SELECT verify_window('SELECT * FROM (SELECT rank() OVER w AS r, sum(1 / (id - 9)) OVER w FROM @ WINDOW w AS (ORDER BY id)) w WHERE r < 3');

-- A cached plan
SELECT verify_window('SELECT id FROM @ ORDER BY sum(d) OVER (PARTITION BY k), id');
PREPARE ranked AS SELECT k, rank() OVER (ORDER BY sum(n)) FROM lake GROUP BY k ORDER BY 2 DESC LIMIT 1;
EXECUTE ranked;
EXECUTE ranked;
SELECT properties('EXECUTE ranked', '{Order Key}', 'VERBOSE');

-- A join's filter passes through a partition key.  Only the lake table applies it, which leaves incomplete partitions.
SELECT verify(q), is_counted(q, 'Rows Removed By Runtime Filter') FROM unnest('{id, k}'::text[]) key, concat(
    'SELECT sum(n) FROM (SELECT id, count(*) OVER (PARTITION BY ', key, ') AS n ',
    'FROM (SELECT id, k FROM @ UNION ALL SELECT id, k FROM heap) u) w ',
    'JOIN (SELECT id FROM heap WHERE id % 3 = 0 AND id < 300) l USING (id) WHERE 1 / (n - 1) >= 0') q;
