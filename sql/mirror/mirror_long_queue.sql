-- A mirror with a long queue reads its source if that costs less.
\getenv work LAKE_WORK
\set here :work '/mirror_long_queue'
CREATE SERVER mirror_long_queue FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'mirror_long_queue');
CREATE SCHEMA mirror_long_queue;
SET search_path = mirror_long_queue;
SET client_min_messages = warning;
SET max_parallel_workers_per_gather = 0;
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/twins.psql
CREATE TABLE heap (gone int, id int PRIMARY KEY, k int, note text) WITH (autovacuum_enabled = off);
ALTER TABLE heap DROP gone;
INSERT INTO heap SELECT g, nullif(g / 10, 7), 'note ' || g FROM generate_series(1, 30000) g;
CREATE INDEX ON heap (k);
ANALYZE heap;
SELECT FROM lake.mirror('heap', 'mirror_long_queue');
ALTER FOREIGN TABLE heap_lake RENAME TO lake;
CALL lake.refresh_mirrors('heap');
CREATE TABLE queries AS SELECT * FROM unnest(ARRAY[
    'SELECT * FROM @ WHERE id = 100',
    'SELECT count(*), sum(k) FROM @',
    'SELECT id FROM @ ORDER BY id DESC LIMIT 3',
    'SELECT note FROM @ WHERE k > 5 ORDER BY id LIMIT 2 OFFSET 38',
    'SELECT count(*) FROM (SELECT id FROM @ ORDER BY k DESC FETCH FIRST 12 ROWS WITH TIES) s',
    'SELECT id FROM @ ORDER BY k DESC NULLS LAST, id LIMIT 2',
    -- The source cannot apply these limits.
    'SELECT id FROM @ WHERE note ~ ''7$'' ORDER BY id LIMIT 2',
    'SELECT id FROM @ ORDER BY -id LIMIT 2',
    'SELECT DISTINCT k FROM @ ORDER BY k LIMIT 2',
    'SELECT id, count(*) OVER () FROM @ ORDER BY id LIMIT 2',
    'SELECT id FROM @ JOIN generate_series(50, 90) g ON g = id ORDER BY id LIMIT 2',
    'SELECT id FROM @ ORDER BY id LIMIT (SELECT 2)']) WITH ORDINALITY q (query, n);
CREATE VIEW results AS SELECT compare(query, '{Source Rows}', 'ANALYZE') FROM queries ORDER BY n;

-- A short queue is never weighed.
UPDATE heap SET note = 'new 7' WHERE id % 1000 = 0;
TABLE results LIMIT 3;

-- One that is long for an index, but not for the whole source
UPDATE heap SET k = k + 1 WHERE id % 100 = 0;
DELETE FROM heap WHERE id IN (1, 30000);
TABLE results;

-- Now it is.  A scan with parameters might read the source many times.
UPDATE heap SET k = k - 1 WHERE id % 5 = 0;
TABLE results;
SELECT compare('SELECT sum((SELECT max(id) FROM @ WHERE note = g::text)) FROM generate_series(1, 3) g', '{Source Rows}', 'ANALYZE');

-- A cursor keeps its snapshot.
BEGIN;
DECLARE newest CURSOR FOR SELECT id FROM lake ORDER BY id DESC LIMIT 2;
DELETE FROM heap WHERE id > 29990;
FETCH ALL newest;
COMMIT;

SELECT FROM lake.drop_mirror('heap');
DROP SCHEMA mirror_long_queue CASCADE;
DELETE FROM lake.deletion_queue WHERE server = 'mirror_long_queue';
DROP SERVER mirror_long_queue;
