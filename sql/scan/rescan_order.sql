-- A correlated subquery returns the same rows for the same key, whether it reads the files or the
-- rescan cache, even if its ORDER BY has ties or it has none.
\getenv work LAKE_WORK
CREATE SERVER rescan_order FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA rescan_order;
SET search_path = rescan_order;
SET jit = off;
SET enable_memoize = off;
\pset format unaligned
\pset tuples_only on

-- Each key has its latest day in every file, row group and page.  Key -1 raises their bounds, the later the more.
CREATE TABLE heap AS
  SELECT g AS id, CASE WHEN g % 50 = 0 THEN -1 ELSE g % 41 END AS k, CASE WHEN g % 50 = 0 THEN g ELSE g % 3 END AS day
  FROM generate_series(1, 12000) g;
CREATE TABLE files (LIKE heap) USING iceberg WITH (server = 'rescan_order');
INSERT INTO files SELECT * FROM heap WHERE id <= 4000;
INSERT INTO files SELECT * FROM heap WHERE id > 4000 AND id <= 8000;
INSERT INTO files SELECT * FROM heap WHERE id > 8000;
CREATE TABLE pages (LIKE heap) USING iceberg WITH (server = 'rescan_order');
SELECT FROM lake.set_properties('pages', '{"write.parquet.page-row-limit": "500"}');
INSERT INTO pages TABLE heap;
CREATE TABLE row_groups (LIKE heap) USING iceberg WITH (server = 'rescan_order');
SELECT FROM lake.set_properties('row_groups', '{"write.parquet.row-group-size-bytes": "8192"}');
INSERT INTO row_groups TABLE heap;
ANALYZE files, pages, row_groups;
SELECT substring(line, 'Row Groups Total: (\d+)')::int > 1 FROM public.explain_lines('SELECT sum(k) FROM row_groups', 'ANALYZE') line
WHERE line ~ 'Row Groups Total';

-- The first runs read the files.  OFFSET keeps the subquery from being prefetched.
CREATE FUNCTION check_order(relation text, rest text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  query text := format('SELECT count(DISTINCT (wanted, ids)) FROM generate_series(0, 299) g, LATERAL (SELECT g %% 3 AS wanted) w,
    LATERAL (SELECT ARRAY(SELECT id FROM %I t %s) AS ids) s', relation, replace(rest, '$', 'OFFSET g * 0'));
  results int;
BEGIN
  EXECUTE query INTO results;
  RETURN concat_ws(', ', CASE results WHEN 3 THEN 'stable' ELSE 'UNSTABLE' END,
                   (SELECT min('cached') FROM public.explain_lines(query, 'ANALYZE') line WHERE line ~ 'Rescan Cache Rows'));
END $$;
CREATE VIEW orders AS
SELECT check_order('files', rest) AS files, check_order('row_groups', rest) AS row_groups, check_order('pages', rest) AS pages, rest
FROM unnest(ARRAY[
  'WHERE k = wanted ORDER BY day DESC LIMIT 1 $',
  'WHERE k = wanted ORDER BY day DESC LIMIT 5 $',
  'WHERE k = wanted ORDER BY day LIMIT 40 $',
  'WHERE k = wanted AND length(id::bool::text) > 0 ORDER BY day DESC $',
  'WHERE k = wanted AND (k < id OR day = id) ORDER BY day DESC LIMIT 3 $',
  'WHERE k = wanted ORDER BY day DESC $ FETCH FIRST 2 ROWS WITH TIES',
  'WHERE k = (SELECT wanted) ORDER BY day DESC LIMIT 2 $',
  'WHERE k IN (wanted, wanted + 7, wanted + 20) LIMIT 9 $',
  'WHERE k IN (wanted, wanted + 7, wanted + 20) ORDER BY day DESC LIMIT 1 $',
  'JOIN generate_series(0, 2) d (day) USING (day) WHERE k = wanted ORDER BY t.day DESC LIMIT 3 $']) rest;
TABLE orders;

-- Pending rows, and a cache on disk
BEGIN;
SET LOCAL work_mem = '64kB';
INSERT INTO files SELECT id + 12000, k, day FROM heap WHERE id <= 500;
DELETE FROM files WHERE id % 7 = 0;
SELECT files, rest FROM orders;
ROLLBACK;

-- Rescans that stop early cache only a prefix of the table.  One that needs more continues in the files.
CREATE TABLE long_heap AS SELECT g AS id, g % 10 AS k FROM generate_series(1, 200000) g;
CREATE TABLE long (LIKE long_heap) USING iceberg WITH (server = 'rescan_order');
INSERT INTO long SELECT * FROM long_heap WHERE id <= 3000;
INSERT INTO long SELECT * FROM long_heap WHERE id > 3000;
DELETE FROM long WHERE id % 97 = 0;
DELETE FROM long_heap WHERE id % 97 = 0;
CREATE FUNCTION check_prefix(rest text, OUT is_same bool, OUT cached_rows text) LANGUAGE plpgsql AS $$
DECLARE
  query text := 'SELECT array_agg((g, n, sum)) FROM generate_series(1, 400) g,
    LATERAL (SELECT count(*) AS n, sum(id) FROM (SELECT id FROM %I WHERE %s) t) s';
BEGIN
  EXECUTE format('SELECT (%s)::text = (%s)::text', format(query, 'long', rest), format(query, 'long_heap', rest)) INTO is_same;
  SELECT CASE WHEN count < 20000 THEN 'few' WHEN count < 190000 THEN 'many' ELSE 'all' END INTO cached_rows
  FROM public.explain_lines(format(query, 'long', rest), 'ANALYZE') line, CAST(substring(line, 'Rescan Cache Rows: (\d+)') AS int) count
  WHERE count IS NOT NULL;
END $$;
SELECT c.*, rest FROM unnest(ARRAY[
  '(id + g) % 50 = 0 LIMIT 3',
  'k = g % 10 AND id > g LIMIT 3',
  '(id + g) % 50 = 0 LIMIT CASE g WHEN 100 THEN 1000 ELSE 3 END',
  'k = g % 10 LIMIT CASE g WHEN 100 THEN 2000 ELSE 3 END + 0',
  'k = g % 10 AND id > CASE g WHEN 100 THEN 5000 ELSE 0 END LIMIT CASE g WHEN 100 THEN NULL ELSE 3 END']) rest, check_prefix(rest) c;

-- The first of the tied rows wins, as in a heap table and when the subquery is prefetched.
CREATE TABLE wanted AS SELECT g % 41 AS k, NULL::int AS id FROM generate_series(1, 200) g;
UPDATE wanted w SET id = (SELECT id FROM files t WHERE t.k = w.k ORDER BY day DESC LIMIT 1);
SELECT bool_and(id = (SELECT id FROM heap t WHERE t.k = w.k ORDER BY day DESC LIMIT 1)),
       bool_and(id = (SELECT id FROM files t WHERE t.k = w.k ORDER BY day DESC LIMIT 1)) FROM wanted w;

-- Such a subquery still skips all files but the best, in each of its two passes.
SELECT btrim(line) FROM public.explain_lines(
  'SELECT (SELECT id FROM files WHERE k <= g ORDER BY id DESC LIMIT 1 OFFSET g * 0) FROM generate_series(1, 1) g', 'ANALYZE') line
WHERE line ~ 'Files Skipped By Threshold';

SET client_min_messages = warning;
DROP SCHEMA rescan_order CASCADE;
DROP SERVER rescan_order;
