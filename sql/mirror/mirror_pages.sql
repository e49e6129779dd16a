-- A mirror stores strings in short pages if that costs no space, and a lookup reads few of them.
\getenv work LAKE_WORK
\set here :work '/mirror_pages'
CREATE SERVER mirror_pages FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'mirror_pages');
CREATE SCHEMA mirror_pages;
SET search_path = mirror_pages;
SET client_min_messages = warning;
SET max_parallel_workers_per_gather = 0;
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
-- The phrases repeat over a longer distance than that of a short page.
CREATE TABLE heap AS
SELECT g AS id, g % 5000 AS k, CASE WHEN g % 100 > 0 THEN md5(g::text) END AS token, md5((g % 1500)::text) || g AS phrase
FROM generate_series(1, 30000) g;
ALTER TABLE heap ADD PRIMARY KEY (id);
SELECT FROM lake.mirror('heap', 'mirror_pages');
ALTER FOREIGN TABLE heap_lake RENAME TO lake;
CALL lake.refresh_mirrors('heap');

SELECT compare('SELECT token FROM @ WHERE k = 77 ORDER BY id', '{Pages Skipped}', 'ANALYZE');
SELECT compare('SELECT phrase FROM @ WHERE k = 77 ORDER BY id', '{Pages Skipped}', 'ANALYZE');

-- Batches get shorter and longer again, as the share of the selected rows changes.
CREATE TABLE queries AS
SELECT format('SELECT count(token), md5(string_agg(concat(id, token, phrase), %L ORDER BY id)) FROM @ WHERE %s', '', c) AS query
FROM unnest(ARRAY['true', 'k = 0', 'k IN (1023, 1024, 1025)', 'k = 9 OR id BETWEEN 11000 AND 19000', 'k = 300 AND id > 7000',
  'id IN (4096, 4097, 5120, 5121, 30000)', $$token = md5('20481')$$, 'token IS NULL']) c;
SELECT compare(query) FROM queries;
DELETE FROM heap WHERE id % 1024 = 0;
CALL lake.refresh_mirrors('heap');
SELECT compare(query) FROM queries;

DROP SCHEMA mirror_pages CASCADE;
DROP SERVER mirror_pages;
