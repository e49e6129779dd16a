-- Vectorized sorting and DISTINCT ON, compared with heap tables
\getenv work LAKE_WORK
CREATE SERVER vector_sort FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA vector_sort;
SET search_path = vector_sort;
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
\i :srcdir/sql/include/vector.psql
RESET enable_sort;
CALL create_twins('', $$
    SELECT g AS id, nullif(g % 7, 3) AS k, nullif(hashint8extended(g % 900, 1), hashint8extended(5, 1)) AS big,
           ('{0, -0, NaN, 1.5, NULL, Infinity, -2.25, -Infinity}'::float8[])[g % 8 + 1] AS f,
           nullif(g % 90 * 0.25 - 9, 1)::numeric(12, 2) AS d, ((-10::numeric) ^ (g % 30) + g % 50)::numeric(38, 3) AS wide,
           ('{a, A, b, "a ", NULL, "", é, B}'::text[])[g % 11 + 1] AS s,
           'https://example.com/' || repeat('x', g % 97) || md5((g % 1500)::text) AS url, g % 3 = 0 AS b,
           timestamptz '1999-12-30' + g * 7919 % 2000 * interval '7 min 1 s' AS ts, ARRAY[g % 4, NULL] AS a
    FROM generate_series(1, 3000) g$$);
-- Compares the rows in their order, and shows whether they were sorted in batches.
CREATE FUNCTION verify_order(query text) RETURNS text LANGUAGE sql RETURN (
    SELECT concat_ws(' ', CASE WHEN properties(query, '{Custom Plan Provider}') ~ 'LakeVectorSort' THEN 'sort:' END,
                     CASE WHEN l <> h THEN 'WRONG' WHEN length(l) > 90 THEN 'same' ELSE l END)
    FROM answer(format('SELECT array_agg(q) FROM (%s) q', query), 'lake') l,
         answer(format('SELECT array_agg(q) FROM (%s) q', query), 'heap') h);
CREATE TABLE orders AS SELECT unnest(ARRAY[
    'k', 'k DESC, big NULLS FIRST', 'big DESC NULLS LAST, ts', 'ts, big, k', 'b, f DESC', 'f::float4, k::int2', 'd DESC', 'wide',
    'k, wide DESC', 'CASE WHEN b THEN d ELSE d * 1.000 END', 'd / 7', 'f::numeric', 's', 's DESC, url', 'url COLLATE "C" DESC',
    's::char(2), k', 'url::varchar USING ~>~', 'convert_to(s, ''UTF8'')', 'a DESC', 'ts - timestamptz ''2000-01-01''',
    'md5(s)::uuid']) AS keys;

-- All kinds of keys, in memory and in runs
SELECT keys, verify_order(format('SELECT id FROM @ ORDER BY %s, id DESC', keys)) FROM orders;
SET work_mem = '64kB';
SELECT keys, result FROM orders, verify_order(format('SELECT id, s, d FROM @ ORDER BY %s, id DESC', keys)) result
WHERE result <> 'sort: same';
SELECT is_counted('SELECT * FROM @ ORDER BY url', 'Disk Usage');
SELECT verify_order('SELECT * FROM @ ORDER BY url, id');
-- Rows so large that the runs are merged in several passes
SELECT verify($$SELECT md5(string_agg(id || right(v, 9), '')) FROM (SELECT id, repeat(rpad(url, 1000), 1000) || id AS v FROM @ WHERE id <= 40 ORDER BY big) q$$);
RESET work_mem;
SELECT is_counted('SELECT * FROM @ ORDER BY url', 'Disk Usage');

-- Empty input, other inputs and errors
SELECT verify_order('SELECT id FROM @ WHERE id + 0 < 0 ORDER BY s');
SELECT verify_order('SELECT s, sum(d) FROM @ GROUP BY s ORDER BY avg(id), s');
SELECT verify_order('SELECT k, s FROM @ UNION ALL SELECT id, url FROM heap ORDER BY 2, 1');
SELECT verify_order('SELECT id FROM @ ORDER BY 1 / k');
SELECT properties('SELECT id FROM @ ORDER BY k DESC, s COLLATE "C" NULLS FIRST, d + 1 DESC NULLS LAST', '{Sort Key}');

-- A LIMIT, a cursor and volatile columns are left to PostgreSQL's sort.
SELECT verify_order('SELECT id FROM @ ORDER BY big, id LIMIT 3');
SELECT properties('SELECT random(), random() FROM @ ORDER BY 1, 2', '{Node Type}');
BEGIN;
DECLARE c CURSOR FOR SELECT id FROM lake ORDER BY big, id;
MOVE 5 IN c;
FETCH BACKWARD 1 FROM c;
COMMIT;

-- Rescans
SELECT verify_order('SELECT n, ARRAY(SELECT id FROM @ WHERE id % 5 = n ORDER BY url, id) FROM generate_series(0, 5) n');

-- DISTINCT ON discards most rows before it sorts.
SELECT keys, verify_order(format('SELECT DISTINCT ON (s, k) id FROM @ ORDER BY s, k, %s, id', keys))
FROM unnest('{big, big DESC, f DESC NULLS LAST, d NULLS FIRST, wide DESC, url}'::text[]) keys;
SELECT verify_order('SELECT DISTINCT ON (d) d FROM @ ORDER BY d');
SELECT is_counted('SELECT DISTINCT ON (k) * FROM @ ORDER BY k, ts DESC', 'Rows Removed by Bound');
SET work_mem = '64kB';
SELECT verify_order('SELECT DISTINCT ON (url) * FROM @ ORDER BY url, ts DESC, id');
-- Later rows displace those that have not fitted in memory, so they are never sorted.
SELECT properties(q, '{Rows Removed by Bound}', 'ANALYZE'), verify_order(q)
FROM format('SELECT DISTINCT ON (big) * FROM @ ORDER BY big, id DESC') q;
SELECT verify_order($$SELECT n, ARRAY(SELECT DISTINCT ON (big) url FROM @ WHERE id % 7 <> n ORDER BY big, id DESC)
                      FROM generate_series(1, 2) n$$);
-- The groups of the bound outgrow their memory.
SELECT verify($$SELECT md5(string_agg(id::text, ',')) FROM (
    SELECT DISTINCT ON (v) id FROM (SELECT id, rpad(md5((id % 1700)::text), 9000) COLLATE "C" AS v FROM @) s ORDER BY v, id DESC) q$$);
SET temp_file_limit = '64kB';
SELECT answer('SELECT * FROM @ ORDER BY url', 'lake') ~ '^53400';
RESET temp_file_limit;
RESET work_mem;

-- A join drops the rows that a Sort with a LIMIT would, and its probe side skips them.
CALL create_twins('_groups', 'SELECT * FROM heap', $$, partition_by 'truncate(500, id)'$$);
CREATE TABLE names AS SELECT g * 3 AS n, 'name ' || g % 50 AS name FROM generate_series(1, 900) g;
ANALYZE names;
SELECT keys, kind, bound, result
FROM (TABLE orders UNION ALL VALUES ('id DESC'), ('name DESC')) o,
     (VALUES ('', 'LIMIT 30 OFFSET 9'), ('LEFT', 'LIMIT 1100'), ('FULL', 'LIMIT 1')) v(kind, bound),
     verify_order(format('SELECT id, name FROM @_groups %s JOIN names ON n = id ORDER BY %s, id %s', kind, keys, bound)) result
WHERE result !~ '^(sort: )?(same|.*[{])';
SELECT is_counted(q, 'Rows Removed by Top-N'), is_counted(q, 'Files Skipped By Threshold'), is_counted(q, 'Rows Removed by Filter')
FROM format('SELECT id, name FROM @_groups LEFT JOIN names ON n = id ORDER BY id DESC LIMIT 5') q;
SELECT verify_order('SELECT k FROM @_groups JOIN names ON n = id ORDER BY k LIMIT 150');
SELECT verify('SELECT id FROM @_groups JOIN names ON n = id ORDER BY k FETCH FIRST 5 ROWS WITH TIES');
SELECT verify_order($$SELECT ARRAY(SELECT id FROM @_groups JOIN names ON n = id WHERE n > g ORDER BY id LIMIT nullif(g % 4, 2))
                      FROM generate_series(151, 2265, 151) g$$);
-- The errors of those rows are not lost.
SELECT verify('SELECT id, 1 / (id - 2400) FROM @_groups JOIN names ON n = id ORDER BY id LIMIT 2');
SELECT verify('SELECT id FROM @_groups JOIN names ON n = id AND 1 / (id + n - 4800) < 5 ORDER BY id LIMIT 2');
SELECT is_counted(q, 'Rows Removed by Top-N'), verify_order(q)
FROM format('SELECT id, 100 / id FROM @_groups JOIN names ON n = id ORDER BY id LIMIT 2') q;
-- Quotients are discarded early too.
SELECT is_counted(q, 'Rows Removed by Bound'), verify_order(q)
FROM format('SELECT id FROM @ ORDER BY (id + 1e6) / 7, id LIMIT 3') q;
CREATE SEQUENCE calls;
SELECT id FROM lake_groups JOIN names ON n = id ORDER BY id, nextval('calls') LIMIT 1;
SELECT currval('calls');
SET max_parallel_workers_per_gather = 2;
SET min_parallel_table_scan_size = '8kB';
SET parallel_setup_cost = 0;
SELECT properties(q, '{Workers Planned, Top-N Key}'), verify_order(q)
FROM unnest('{id DESC, big DESC, ts}'::text[]) keys,
     format('SELECT id, name FROM @_groups LEFT JOIN names ON n = id ORDER BY %s, id LIMIT 40', keys) q;
