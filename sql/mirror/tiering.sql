-- Tiering in one session.  A twin of each source gets the same changes, and forgets nothing.
\getenv work LAKE_WORK
\set here :work '/tiering'
CREATE SERVER tiering FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'tiering');
CREATE SCHEMA tiering;
SET search_path = tiering;
SET client_min_messages = warning;
SET timezone = 'UTC';
SET datestyle = ISO;
\set SHOW_CONTEXT never

-- Every source has a unique column n, which is not its key.  Eviction must not fire this trigger.
CREATE FUNCTION replay() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('DELETE FROM %s_twin WHERE n = $1', TG_ARGV[0]) USING OLD.n;
    IF TG_OP <> 'DELETE' THEN
        EXECUTE format('INSERT INTO %s_twin SELECT ($1).*', TG_ARGV[0]) USING NEW;
    END IF;
    RETURN NULL;
END $$;

CREATE PROCEDURE start(name text) LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('CREATE TABLE %1$s_twin AS TABLE %1$s', name);
    EXECUTE format('CREATE TRIGGER replay AFTER INSERT OR UPDATE OR DELETE ON %1$s
        FOR EACH ROW EXECUTE FUNCTION replay(%1$s)', name);
    PERFORM lake.mirror(name, 'tiering');
END $$;

CREATE FUNCTION compare(name text, OUT in_source bigint, OUT in_mirror bigint, OUT differences bigint)
LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('WITH s AS (SELECT t::text FROM %1$s_twin t), m AS (SELECT t::text FROM %1$s_lake t)
        SELECT (SELECT count(*) FROM %1$s), (SELECT count(*) FROM m),
            (SELECT count(*) FROM ((TABLE s EXCEPT ALL TABLE m) UNION ALL (TABLE m EXCEPT ALL TABLE s)) d)',
        name) INTO in_source, in_mirror, differences;
END $$;

CREATE FUNCTION ago(days int) RETURNS timestamptz STABLE RETURN now() - days * interval '1 day';
CREATE SEQUENCE n;

-- A plain table with a primary key, a foreign key, and entries in its queue
CREATE TABLE customers (id int PRIMARY KEY);
INSERT INTO customers SELECT generate_series(0, 9);
CREATE TABLE orders (id int PRIMARY KEY, at timestamptz, customer int REFERENCES customers, note text,
    n bigint DEFAULT nextval('n'), weight numeric(3));
INSERT INTO orders SELECT g, ago(g) + '12 hours', g % 10 FROM generate_series(1, 200) g;
INSERT INTO orders VALUES (0, NULL, 0);
CALL start('orders');
CALL lake.refresh_mirrors('orders');
UPDATE orders SET at = at - interval '1 hour' WHERE id IN (5, 150);
DELETE FROM orders WHERE id IN (6, 151);
SELECT lake.set_tiering('orders', 'at', keep_local => '90 days', transparent => false);
SELECT * FROM compare('orders');
CREATE RULE keep AS ON DELETE TO orders DO INSTEAD NOTHING;
ALTER TABLE orders ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CALL lake.refresh_mirrors('orders');
DROP RULE keep ON orders;
ALTER TABLE orders DISABLE ROW LEVEL SECURITY;
SELECT * FROM compare('orders');
SELECT queued_rows, tiering_boundary BETWEEN ago(91) AND ago(90) FROM lake.mirrors WHERE source = 'orders'::regclass;

-- An idle mirror commits nothing.
SELECT count(*) AS snapshots FROM lake.snapshots('orders_lake') \gset
SELECT lake.set_tiering('orders', 'at', '90 days', '10 years', transparent => false);
CALL lake.refresh_mirrors('orders');
SELECT count(*) - :snapshots FROM lake.snapshots('orders_lake');

-- A reused key, a late row, a row that becomes old, and one that the lake cannot hold
INSERT INTO orders VALUES (100, ago(1), 1), (300, ago(300), 1) ON CONFLICT DO NOTHING;
INSERT INTO orders (id, at, weight) VALUES (301, ago(301), 'NaN');
UPDATE orders SET at = ago(400) WHERE id = 2;
SELECT * FROM compare('orders');
CALL lake.refresh_mirrors('orders');
SELECT * FROM compare('orders');
DELETE FROM orders WHERE id IN (100, 301);
SELECT count(*) FROM orders_lake WHERE id = 100;

-- Parallel plans and rescans
BEGIN;
SET LOCAL parallel_setup_cost = 0;
SET LOCAL parallel_tuple_cost = 0;
SET LOCAL min_parallel_table_scan_size = 0;
SELECT count(n), count(at) FROM orders_lake;
TRUNCATE orders;
SELECT count(n), max(at) < ago(90) FROM orders_lake;
SELECT count((SELECT n FROM orders_lake WHERE id = g)) FROM generate_series(1, 400) g;
ROLLBACK;

-- While eviction is suspended, late rows are in both tables.
SELECT lake.set_tiering('orders', 'at', reset => '{keep_local,keep_lake}');
INSERT INTO orders VALUES (302, ago(302), 2), (303, ago(303), 3), (304, ago(304), 4);
CALL lake.refresh_mirrors('orders');
SELECT * FROM compare('orders');

-- Changes of cold rows
\set VERBOSITY terse
DELETE FROM orders_lake WHERE id = 1;
DELETE FROM orders_lake WHERE id = 302;
UPDATE orders_lake SET note = 'x' WHERE at IS NULL;
DELETE FROM orders_lake USING customers c WHERE customer = c.id AND c.id = 3;
INSERT INTO orders VALUES (305, ago(305), 5);
DELETE FROM orders_lake WHERE id = 305;
UPDATE orders_lake SET at = now() WHERE id = 120;
UPDATE orders_lake SET id = 1 WHERE id = 120;
INSERT INTO orders_lake VALUES (1);
TRUNCATE orders_lake;
MERGE INTO orders_lake USING customers c ON false WHEN NOT MATCHED THEN INSERT VALUES (1);
\set VERBOSITY default
BEGIN;
UPDATE orders_lake SET note = 'cold' WHERE id BETWEEN 120 AND 121 RETURNING id, note;
UPDATE orders_twin SET note = 'cold' WHERE id BETWEEN 120 AND 121;
SAVEPOINT s;
DELETE FROM orders_lake WHERE id BETWEEN 110 AND 130;
ROLLBACK TO s;
SELECT * FROM compare('orders');
COMMIT;

-- Erasing a customer
BEGIN;
DELETE FROM orders WHERE customer = 3;
DELETE FROM orders_lake WHERE customer = 3;
DELETE FROM orders_twin WHERE customer = 3;
COMMIT;
SELECT * FROM compare('orders');
CALL lake.refresh_mirrors('orders');
SELECT * FROM compare('orders');
SELECT deleted_rows > 0 FROM lake.table_health('orders_lake');
SELECT FROM lake.expire_snapshots('orders_lake', now() + '1 day');
CALL lake.maintain('orders_lake');
SELECT deleted_rows, total_rows FROM lake.table_health('orders_lake');

-- Another writer can change cold rows, but not hot ones.
CREATE FOREIGN TABLE other () SERVER tiering OPTIONS (namespace 'tiering', "table" 'orders_lake');
DELETE FROM other WHERE id IN (10, 140, 302);
DELETE FROM orders_twin WHERE id = 140;
DROP FOREIGN TABLE other;
SELECT * FROM compare('orders');
CALL lake.refresh_mirrors('orders');
SELECT * FROM compare('orders');

-- TRUNCATE removes the source's rows, even below the boundary.
DELETE FROM orders_twin WHERE n IN (SELECT n FROM orders);
TRUNCATE orders;
SELECT * FROM compare('orders');
CALL lake.refresh_mirrors('orders');
SELECT * FROM compare('orders');

SELECT lake.set_tiering('orders', 'at', '90 days', '180 days', transparent => false);
DELETE FROM orders_twin WHERE at < ago(180);
CALL lake.refresh_mirrors('orders');
SELECT * FROM compare('orders');

-- No foreign key can refer to the source, whatever the settings of the session.
CREATE TABLE lines (id int REFERENCES orders);
CREATE TABLE lines (id int);
ALTER TABLE lines ADD FOREIGN KEY (id) REFERENCES orders NOT VALID;
BEGIN;
SET LOCAL check_function_bodies = off;
SET LOCAL row_security = off;
ALTER TABLE lines ADD FOREIGN KEY (id) REFERENCES orders;
COMMIT;
ALTER TABLE lines ADD note text;
INSERT INTO orders VALUES (400, ago(100), 0);
DROP TABLE lines;
CALL lake.refresh_mirrors('orders');
SELECT * FROM compare('orders');

-- Bad arguments
SELECT lake.set_tiering('customers', 'id', '1 day', transparent => false);
SELECT lake.set_tiering('orders', 'missing', '1 day', transparent => false);
SELECT lake.set_tiering('orders', 'note', '1 day', transparent => false);
SELECT lake.set_tiering('orders', NULL);
SELECT lake.set_tiering('orders', 'at', '-1 day', transparent => false);
SELECT lake.set_tiering('orders', 'at', '2 days', '1 day', transparent => false);
SELECT lake.set_tiering('orders', 'at', '90', '365', transparent => false);
SELECT lake.set_tiering('orders', 'at', keep_lake => '84m', transparent => false);
\set VERBOSITY terse
ALTER FOREIGN TABLE orders_lake OPTIONS (ADD keep_lake '7 years ago');
\set VERBOSITY default

SELECT lake.drop_mirror('orders');
SELECT * FROM compare('orders');

-- Partitions of 30 days, with and without a key.  keep_local ends within the third newest.
CREATE PROCEDURE partitioned(name text, key text) LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('CREATE TABLE %s (id int, at date, customer int, note text,
        n bigint DEFAULT nextval(''n'') %s) PARTITION BY RANGE (at)', name, key);
    EXECUTE format('CREATE TABLE %1$s_default PARTITION OF %1$s DEFAULT', name);
    FOR i IN 0..5 LOOP
        EXECUTE format('CREATE TABLE %1$s_%2$s PARTITION OF %1$s FOR VALUES FROM (%3$L) TO (%4$L)',
            name, i, current_date - 30 * i - 25, current_date - 30 * i + 5);
    END LOOP;
    EXECUTE format('INSERT INTO %s SELECT g, current_date - g FROM generate_series(1, 200) g', name);
    CALL start(name);
    PERFORM lake.set_tiering(name, 'at', '70 days', transparent => false);
END $$;
CALL partitioned('events', ', PRIMARY KEY (id, at)');
CALL partitioned('clicks', '');
CALL lake.refresh_mirrors();
SELECT * FROM compare('events') UNION ALL SELECT * FROM compare('clicks');
SELECT string_agg(relid::text, ' ' ORDER BY relid::text) FROM pg_partition_tree('events') WHERE isleaf UNION ALL
SELECT string_agg(relid::text, ' ' ORDER BY relid::text) FROM pg_partition_tree('clicks') WHERE isleaf;

-- A partition within keep_local cannot become cold.
DROP TABLE events_2;
SELECT lake.set_tiering('events', 'at', reset => '{keep_local,keep_lake}'), lake.set_tiering('clicks', 'at', reset => '{keep_local,keep_lake}');

-- DROP and DETACH of past ranges keep the rows, including changes that are still queued.
UPDATE events SET note = 'queued' WHERE id IN (30, 60);
INSERT INTO clicks VALUES (1000, current_date - 60), (1001, current_date - 30);
BEGIN;
DROP TABLE events_2, clicks_2;
ROLLBACK;
DROP TABLE clicks_1;
BEGIN;
DECLARE c CURSOR FOR TABLE events_lake;
DROP TABLE events_2;
ROLLBACK;
ALTER TABLE events DETACH PARTITION events_1 CONCURRENTLY;
INSERT INTO events VALUES (1002, '-infinity');
DROP TABLE events_default;
DELETE FROM events WHERE id = 1002;
BEGIN;
ALTER TABLE events DETACH PARTITION events_1;
DROP TABLE clicks_2;
SELECT * FROM compare('events') UNION ALL SELECT * FROM compare('clicks');
INSERT INTO clicks VALUES (1003, current_date - 30);
ALTER TABLE clicks DETACH PARTITION clicks_1;
COMMIT;
SELECT * FROM compare('events') UNION ALL SELECT * FROM compare('clicks');

-- Attached rows must not duplicate or replace cold ones.
SELECT current_date - 55 AS low, current_date - 25 AS high \gset
\set VERBOSITY terse
ALTER TABLE events ATTACH PARTITION events_1 FOR VALUES FROM (:'low') TO (:'high');
\set VERBOSITY default
BEGIN;
DELETE FROM events_lake WHERE at >= :'low' AND at < :'high';
ALTER TABLE events ATTACH PARTITION events_1 FOR VALUES FROM (:'low') TO (:'high');
COMMIT;
ALTER TABLE clicks ATTACH PARTITION clicks_1 FOR VALUES FROM (:'low') TO (:'high');
SELECT * FROM compare('events');
CALL lake.refresh_mirrors();
SELECT * FROM compare('events') UNION ALL SELECT * FROM compare('clicks');

-- Random changes.  Times are unique, since a row cannot have the key and time of a cold one.
CREATE TABLE keyed (id int PRIMARY KEY, at timestamp, customer int, note text, n bigint DEFAULT nextval('n'));
CREATE TABLE keyless (LIKE keyed INCLUDING DEFAULTS);
CALL start('keyed');
CALL start('keyless');
CREATE FUNCTION verify(name text) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    ASSERT (SELECT differences FROM compare(name)) = 0, name || ' differs';
END $$;
CREATE FUNCTION some_time() RETURNS timestamptz RETURN CASE WHEN random() > 0.03 THEN
    now() - random() * interval '200 days' WHEN random() > 0.5 THEN '-infinity' END;
SELECT FROM setseed(0.25);
\set ECHO none
SELECT format((ARRAY[
    $$INSERT INTO %1$s SELECT %2$s, coalesce(some_time(), %5$s), g FROM generate_series(1, 9) g ON CONFLICT DO NOTHING$$,
    $$INSERT INTO %1$s SELECT %2$s, coalesce(some_time(), %5$s), g FROM generate_series(1, 9) g ON CONFLICT DO NOTHING$$,
    $$UPDATE %1$s SET note = %3$s WHERE customer = %3$s$$,
    $$UPDATE %1$s SET at = coalesce(some_time(), %5$s) WHERE customer = %3$s$$,
    $$DELETE FROM %1$s WHERE customer = %3$s$$,
    $$DELETE FROM %1$s WHERE customer = %3$s; DELETE FROM %1$s_lake WHERE customer = %3$s;
      DELETE FROM %1$s_twin WHERE customer = %3$s$$,
    $$DELETE FROM %1$s_twin WHERE n IN (SELECT n FROM %1$s); TRUNCATE %1$s$$,
    $$DO 'BEGIN PERFORM lake.set_tiering(''%1$s'', ''at'', nullif(n, 1) * interval ''%4$s days'', transparent => false,
      reset => CASE n WHEN 1 THEN ARRAY[''keep_local''] END) FROM (SELECT %3$s) r (n); END'$$,
    $$CALL lake.refresh_mirrors('%1$s')$$,
    $$CALL lake.refresh_mirrors('%1$s')$$])[CASE WHEN step = 1 THEN 8 ELSE 1 + floor(random() * 10) END],
    name, CASE WHEN name = 'events' THEN 'nextval(''n'')' ELSE 'random() * 50' END,
    1 + floor(random() * 9), 20, CASE WHEN name = 'events' THEN 'now()' ELSE 'NULL' END),
    format('DO $$BEGIN PERFORM verify(%L); END$$', name)
FROM unnest('{keyed,keyless,events,clicks}'::text[]) name, generate_series(1, 60) step \gexec
\set ECHO all
SELECT name, in_source < in_mirror AS has_cold_rows, differences
FROM unnest('{keyed,keyless,events,clicks}'::text[]) name, compare(name);

-- The lake table of a dropped source has all rows.
ALTER TABLE keyed DROP at;
DELETE FROM keyless WHERE NOT isfinite(at);
DELETE FROM events WHERE NOT isfinite(at);
INSERT INTO keyless VALUES (1, '2000-01-01'), (2, NULL);
DROP TABLE keyless, events;
SELECT (SELECT count(*) FROM keyless_lake) - count(*) FROM keyless_twin UNION ALL
SELECT (SELECT count(*) FROM events_lake) - count(*) FROM events_twin;

DROP SCHEMA tiering CASCADE;
DELETE FROM lake.deletion_queue WHERE server = 'tiering';
DROP SERVER tiering;
