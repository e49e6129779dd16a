-- Plans that read mirrors, by their own names and in place of their sources
\getenv work LAKE_WORK
\set here :work '/mirror_paths'
CREATE SERVER mirror_paths FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'mirror_paths');
CREATE SCHEMA mirror_paths;
SET search_path = mirror_paths, public;
SET client_min_messages = warning;

CREATE DOMAIN quantity AS int CHECK (VALUE >= 0);
CREATE TYPE place AS (city text, zip int);
CREATE TABLE sales (gone int, id int PRIMARY KEY, shop int, qty quantity, note text COLLATE "C",
    place place, kind regtype) WITH (autovacuum_enabled = off);
ALTER TABLE sales DROP gone;
INSERT INTO sales SELECT g, g % 50, g % 7, 'note ' || g, ROW('city ' || g % 3, g)::place, 'int'
    FROM generate_series(1, 6000) g;
CREATE TABLE visits (id int, day date, shop int, note text, PRIMARY KEY (id, day)) PARTITION BY RANGE (day);
CREATE TABLE visits_1 PARTITION OF visits FOR VALUES FROM (MINVALUE) TO ('2026-02-01');
CREATE TABLE visits_2 PARTITION OF visits FOR VALUES FROM ('2026-02-01') TO (MAXVALUE);
INSERT INTO visits SELECT g, date '2026-01-01' + g % 60, g % 50, repeat('x', 80) FROM generate_series(1, 6000) g;
CREATE TABLE shops (shop int PRIMARY KEY, name text);
INSERT INTO shops SELECT g, 'shop ' || g % 5 FROM generate_series(0, 49) g;
ANALYZE sales, visits, shops;
SELECT lake.mirror('sales', 'mirror_paths'), lake.mirror('visits', 'mirror_paths');

CREATE FUNCTION plan(query text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    result json;
BEGIN
    EXECUTE 'EXPLAIN (VERBOSE, FORMAT json) ' || query INTO result;
    RETURN result;
END $$;

CREATE FUNCTION answer(query text) RETURNS text[] LANGUAGE plpgsql AS $$
DECLARE
    result text[];
BEGIN
    EXECUTE format('WITH q AS MATERIALIZED (%s) SELECT array_agg(q::text ORDER BY q::text) FROM q', query)
        INTO result;
    RETURN result;
END $$;

-- Describes how a query runs, and compares its rows with those of the heap tables alone.
CREATE FUNCTION try(query text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    plan text := plan(query);
    ours text[] := answer(query);
    theirs text[];
BEGIN
    SET LOCAL lakefdw.use_mirrors = off;
    theirs := answer(replace(query, '_lake', ''));
    SET LOCAL lakefdw.use_mirrors = on;
    RETURN concat_ws(', ', CASE WHEN plan ~ 'Mirror Queue' THEN 'mirror' ELSE 'heap' END,
        CASE WHEN ours = theirs THEN cardinality(ours) || ' equal' ELSE 'DIFFERENT' END);
END $$;

-- The mirror loses if it must parse many values that the heap has in binary, unless they repeat.
CREATE TABLE texts (id int PRIMARY KEY, body text, words tsvector, topic tsvector, amounts numeric[]);
INSERT INTO texts SELECT g, body, body::tsvector, ('topic' || g % 3)::tsvector, array_fill(g, '{30}')
    FROM generate_series(1, 3000) g, concat_ws(' ', g, 'a b c d e f g h i j k l m n o p q r s t u v w x y z') body;
ANALYZE texts;
SELECT FROM lake.mirror('texts', 'mirror_paths');
CALL lake.refresh_mirrors('texts');
SET seq_page_cost = 20;
SET lakefdw.use_mirrors = on;
SELECT condition, try('SELECT count(*) FROM texts WHERE ' || condition) FROM unnest(ARRAY[
    'body LIKE ''7 %''', 'words @@ ''7''', 'id % 100 = 7 AND words @@ ''7''', 'topic @@ ''topic1''',
    '7 = ANY (amounts)']) condition;
DROP TABLE texts, texts_lake;

-- Make the heap expensive.
SET seq_page_cost = 500;
SET random_page_cost = 500;
SET lakefdw.use_mirrors = on;
\pset tuples_only on
\pset format unaligned

-- Not before the first copy
SELECT try('SELECT sum(qty) FROM sales');
SELECT try('SELECT g, (SELECT note FROM sales_lake WHERE id = g * 7) FROM generate_series(1, 30) g');
CALL lake.refresh_mirrors();
SELECT try('SELECT sum(qty) FROM sales');

-- The caller of a SECURITY DEFINER function cannot choose the mirror for it.
CREATE FUNCTION try_as_definer(query text) RETURNS text SECURITY DEFINER RETURN try(query);
SELECT try_as_definer('SELECT sum(qty) FROM sales');

UPDATE sales SET qty = 100, note = 'new', place.city = 'new' WHERE id % 100 = 0;
DELETE FROM sales WHERE id % 500 = 1;
INSERT INTO sales VALUES (7000, 1), (7001, NULL);
UPDATE visits SET day = day + 30 WHERE id % 200 = 0;

SELECT line FROM explain_lines('SELECT shop, sum(qty) FROM sales WHERE qty > 1 GROUP BY 1') line
    WHERE line !~ 'Snapshot|Files|Bytes';
SELECT plan('SELECT day, sum(qty) FROM sales JOIN visits USING (shop) GROUP BY 1') ~ 'LakeVectorHashJoin';
SELECT plan('SELECT sum(shop) FROM visits') ~ 'LakeVectorAgg';

SELECT try(query), query FROM (VALUES
    ('SELECT shop, sum(qty), max(note), pg_typeof(max(qty)) FROM sales WHERE qty > 1 GROUP BY 1'),
    ('SELECT id FROM sales WHERE pg_typeof(qty) = ''quantity''::regtype AND note < ''note 11'''),
    ('SELECT (place).city, count(*) FROM sales WHERE (place).zip > 50 GROUP BY 1'),
    ('SELECT name, sum(qty), count(*) FROM shops FULL JOIN sales USING (shop) GROUP BY 1'),
    ('SELECT x, count(*) FROM shops LEFT JOIN (SELECT shop, coalesce(qty, 0) x FROM sales) s USING (shop) GROUP BY 1'),
    ('SELECT a.note, b.qty FROM sales a JOIN sales b ON a.note = b.note WHERE a.shop = 3'),
    ('SELECT shop, (SELECT sum(qty) FROM sales WHERE shop = shops.shop) FROM shops'),
    ('SELECT note FROM sales ORDER BY note LIMIT 70'),
    ('SELECT shop FROM sales UNION ALL SELECT shop FROM visits UNION ALL SELECT shop FROM shops ORDER BY 1 LIMIT 900'),
    ('SELECT count(*) FROM visits WHERE day < ''2026-01-20''::text::date'),
    ('SELECT name, count(*) FROM visits JOIN shops USING (shop) WHERE day > ''2026-01-20''::text::date GROUP BY 1'),
    -- These are not for mirrors.
    ('SELECT note FROM sales WHERE id = 100'),
    ('SELECT max(id) FROM sales'),
    ('SELECT note FROM sales ORDER BY id DESC LIMIT 3'),
    ('SELECT a.note FROM sales a JOIN sales b ON a.id = b.shop WHERE b.id = 103'),
    ('SELECT ctid FROM sales'),
    ('SELECT tableoid::regclass, count(*) FROM visits GROUP BY 1'),
    ('SELECT count(*) FROM sales WHERE xmin::text <> ''0'''),
    ('SELECT sales FROM sales'),
    ('SELECT DISTINCT kind FROM sales'),
    ('SELECT count(*) FROM visits_1'),
    ('SELECT count(*) FROM ONLY visits'),
    ('SELECT count(*) FROM sales TABLESAMPLE bernoulli (50) REPEATABLE (1)'),
    ('SELECT id FROM sales WHERE qty = 100 FOR SHARE'),
    -- The mirror itself
    ('SELECT s FROM sales_lake s'),
    ('SELECT tableoid = ''sales_lake''::regclass, count(*) FROM sales_lake GROUP BY 1'),
    ('SELECT (place).city, count(*) FROM sales_lake WHERE (place).zip > 50 GROUP BY 1'),
    ('SELECT count(*), min(id), max(id) FROM sales_lake'),
    ('SELECT g, (SELECT note FROM sales_lake WHERE id = g::bigint) FROM generate_series(1, 600) g'),
    ('SELECT g, n FROM generate_series(0, 60) g, LATERAL (SELECT sum(qty) + g n FROM sales_lake WHERE g = shop AND note = ''note '' || g + 50 OR id < g) s'),
    ('SELECT g, x FROM generate_series(0, 3) g, LATERAL (SELECT shops.shop, id + g x FROM shops LEFT JOIN sales_lake ON id = shops.shop + 90 + g) s'),
    ('SELECT id FROM sales_lake UNION ALL SELECT shop FROM shops ORDER BY 1 DESC LIMIT 5'),
    ('SELECT name, note FROM shops JOIN sales_lake s ON id = shops.shop * 50 FOR UPDATE OF shops')
) q (query);
SELECT plan('UPDATE sales SET qty = 1 WHERE qty = 2') ~ 'Mirror Queue';

-- Rescans whose queued rows exceed hash memory
BEGIN;
UPDATE sales SET note = note || repeat('.', 100) WHERE id < 1500;
SET LOCAL work_mem = '64kB';
SELECT try('SELECT g, (SELECT note FROM sales_lake WHERE id = g * 400) FROM generate_series(1, 5) g');
ROLLBACK;
VACUUM lake_private.sales_queue;

-- Parallel plans
BEGIN;
SET LOCAL parallel_setup_cost = 0;
SET LOCAL parallel_tuple_cost = 0;
SET LOCAL min_parallel_table_scan_size = 0;
SET LOCAL cpu_operator_cost = 0.1;
SELECT plan('SELECT sum(qty) FROM sales') ~ 'Gather.*Mirror Queue';
SELECT sum(qty), count(*) FROM sales;
SELECT count(*), sum(qty) FROM sales JOIN visits USING (id, shop);
SET LOCAL lakefdw.use_mirrors = off;
SELECT sum(qty), count(*) FROM sales;
SELECT count(*), sum(qty) FROM sales JOIN visits USING (id, shop);
SELECT count(*), sum(qty) FROM sales_lake JOIN visits_lake USING (id, shop);
COMMIT;

-- Cursors
BEGIN;
DECLARE s SCROLL CURSOR FOR SELECT id FROM sales_lake WHERE id IN (2, 100);
FETCH ALL s;
FETCH BACKWARD ALL s;
DECLARE u CURSOR FOR SELECT id FROM sales WHERE note = 'note 2';
FETCH u;
UPDATE sales SET qty = 0 WHERE CURRENT OF u RETURNING id;
ROLLBACK;

-- Cached plans follow the setting, and ignore those for time travel.
SET plan_cache_mode = force_generic_plan;
PREPARE q (text) AS SELECT count(*) FROM sales WHERE note = $1;
EXECUTE q ('new');
SELECT plan('EXECUTE q (''new'')') ~ 'Mirror Queue';
SET lakefdw.use_mirrors = off;
SELECT plan('EXECUTE q (''new'')') ~ 'Mirror Queue';
SET lakefdw.use_mirrors = on;
SET lakefdw.as_of = '2001-01-01';
SELECT plan('EXECUTE q (''new'')') ~ 'Mirror Queue';
EXECUTE q ('new');
SET lakefdw.branch = 'missing';
EXECUTE q ('new');
RESET lakefdw.as_of;
RESET lakefdw.branch;

-- Only privileges on the source count.
CREATE ROLE regress_mirror_paths;
GRANT USAGE ON SCHEMA mirror_paths TO regress_mirror_paths;
GRANT SELECT (qty) ON sales TO regress_mirror_paths;
SET ROLE regress_mirror_paths;
SELECT try('SELECT sum(qty) FROM sales');
SELECT max(note) FROM sales;
SELECT sum(qty) FROM sales_lake;
RESET ROLE;
CREATE POLICY few ON sales USING (id < 10);
ALTER TABLE sales ENABLE ROW LEVEL SECURITY;
SET ROLE regress_mirror_paths;
SELECT plan('SELECT count(qty) FROM sales') ~ 'Mirror Queue', count(qty) FROM sales;
RESET ROLE;
ALTER TABLE sales DISABLE ROW LEVEL SECURITY;
CALL lake.refresh_mirrors();

-- A foreign key is checked against the rows that the same command has rewritten.
ALTER TABLE sales ADD CONSTRAINT to_shop FOREIGN KEY (shop) REFERENCES shops;
\set VERBOSITY terse
ALTER TABLE sales ALTER shop TYPE int USING shop + 100;
\set VERBOSITY default

-- An unreadable lake fails neither a cached plan nor a new one.
SELECT plan('EXECUTE q (''new'')') ~ 'Mirror Queue';
\! mv "$LAKE_WORK/mirror_paths" "$LAKE_WORK/mirror_paths.away"
EXECUTE q ('new');
SELECT try('SELECT sum(qty) FROM sales');
\! mv "$LAKE_WORK/mirror_paths.away" "$LAKE_WORK/mirror_paths"

-- A mirror that is stale or tiered, or has been dropped
TRUNCATE visits_1;
SELECT try('SELECT sum(shop) FROM visits');
CALL lake.refresh_mirrors();
SELECT try('SELECT sum(shop) FROM visits');
SELECT FROM lake.set_tiering('visits', 'day', '1000 years', transparent => false);
SELECT try('SELECT sum(shop) FROM visits');
SELECT plan('EXECUTE q (''new'')') ~ 'Mirror Queue';
SELECT lake.drop_mirror('sales'), lake.drop_mirror('visits');
UPDATE sales SET note = 'new' WHERE id = 2;
EXECUTE q ('new');

DROP SCHEMA mirror_paths CASCADE;
DROP ROLE regress_mirror_paths;
DELETE FROM lake.deletion_queue WHERE server = 'mirror_paths';
DROP SERVER mirror_paths;
