-- Mirrors in one session, compared with their sources
\getenv work LAKE_WORK
\set here :work '/mirror'
CREATE SERVER mirror FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'mirror');
CREATE SCHEMA mirror;
SET search_path = mirror;
SET client_min_messages = warning;

-- Counts the rows of a source, those that its mirror has differently, and those in the lake.
CREATE FUNCTION compare(name text, OUT rows bigint, OUT differences bigint, OUT in_lake bigint)
LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('WITH s AS (SELECT t::text FROM %1$s t), m AS (SELECT t::text FROM %1$s_lake t)
        SELECT (SELECT count(*) FROM s),
            (SELECT count(*) FROM ((TABLE s EXCEPT ALL TABLE m) UNION ALL (TABLE m EXCEPT ALL TABLE s)) d),
            (SELECT count(*) FROM lake.at(NULL::%1$s_lake, as_of => clock_timestamp()))', name)
        INTO rows, differences, in_lake;
EXCEPTION WHEN undefined_object OR invalid_parameter_value THEN
    EXECUTE format('SELECT count(*), count(*) - (SELECT count(*) FROM %1$s_lake) FROM %1$s', name)
        INTO rows, differences;
END $$;

CREATE FUNCTION plan(query text) RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE
    line text;
BEGIN
    FOR line IN EXECUTE 'EXPLAIN (COSTS OFF) ' || query LOOP
        CONTINUE WHEN line ~ 'Snapshot|Files|Bytes|Lake Table';
        RETURN NEXT line;
    END LOOP;
END $$;

-- Before the first copy, after it, and with queued changes
CREATE TABLE orders (id bigint PRIMARY KEY, status text, amount numeric(8,2), at timestamptz);
INSERT INTO orders SELECT g, 's' || g % 3, g, timestamptz '2026-01-01' + g * interval '1 hour'
    FROM generate_series(1, 5000) g;
SELECT lake.mirror('orders', 'mirror', '{"partition_by": "month(at)"}');
SELECT * FROM compare('orders');
SELECT plan('SELECT * FROM orders_lake WHERE id < 3');
CALL lake.refresh_mirrors();
SELECT * FROM compare('orders');
UPDATE orders SET status = 'new' WHERE id % 100 = 0;
UPDATE orders SET id = -id WHERE id = 7;
DELETE FROM orders WHERE id BETWEEN 10 AND 19;
INSERT INTO orders VALUES (9001, NULL, NULL, NULL);
SELECT * FROM compare('orders');
SELECT plan('SELECT status, sum(amount) FROM orders_lake WHERE id > 0 GROUP BY 1');
SELECT status, sum(amount) FROM orders_lake WHERE id > 0 GROUP BY 1 ORDER BY 1;
SELECT count(*), min(id), max(id) FROM orders_lake;
SELECT id FROM orders_lake WHERE id < 25 ORDER BY id DESC LIMIT 7;
SELECT g, (SELECT status FROM orders_lake WHERE id = g) FROM unnest('{1,100,7,-7,12,200}'::int[]) g;
CALL lake.refresh_mirrors();
SELECT * FROM compare('orders');

-- An idle mirror commits nothing.
CALL lake.refresh_mirrors();
SELECT operation, summary->>'lakefdw.mirror-refresh' AS refresh FROM lake.snapshots('orders_lake') ORDER BY 2;

-- The session's own writes, savepoints and cursors
BEGIN;
UPDATE orders SET status = 'own' WHERE id = 1;
DECLARE c CURSOR FOR SELECT id, status FROM orders_lake WHERE id BETWEEN 1 AND 2 ORDER BY 1;
SAVEPOINT s;
DELETE FROM orders WHERE id = 2;
SELECT id, status FROM orders_lake WHERE id BETWEEN 1 AND 2;
ROLLBACK TO s;
UPDATE orders SET status = 'later' WHERE id = 2;
FETCH ALL c;
COMMIT;

-- A cursor reads the source later, so commands that ignore its snapshot must fail.
CREATE TABLE held (id int PRIMARY KEY, n int) PARTITION BY RANGE (id);
CREATE TABLE held_1 PARTITION OF held FOR VALUES FROM (0) TO (10);
INSERT INTO held VALUES (1, 1), (2, 2);
SELECT lake.mirror('held', 'mirror');
CALL lake.refresh_mirrors('held');
UPDATE held SET n = 0 WHERE id = 2;
\set ON_ERROR_ROLLBACK on
BEGIN;
DECLARE c CURSOR FOR TABLE held_lake;
TRUNCATE held;
TRUNCATE held_1;
ALTER TABLE held DETACH PARTITION held_1;
DROP TABLE held_1;
ALTER TABLE held ALTER n TYPE int USING n + 1;
ALTER TABLE held DROP CONSTRAINT held_pkey;
DROP TABLE held;
SELECT lake.drop_mirror('held');
CREATE TABLE held_2 PARTITION OF held FOR VALUES FROM (10) TO (20);
FETCH ALL c;
CLOSE c;
TRUNCATE held;
COMMIT;
\unset ON_ERROR_ROLLBACK
DROP TABLE held, held_lake;

-- A trigger that fires before ours sees its statement's rows.
CREATE FUNCTION peek() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE WARNING '%', (SELECT status FROM orders_lake WHERE id = NEW.id);
    RETURN NULL;
END $$;
CREATE TRIGGER a AFTER UPDATE ON orders FOR EACH ROW EXECUTE FUNCTION peek();
UPDATE orders SET status = 'peeked' WHERE id = 3;
DROP TRIGGER a ON orders;

-- Parallel scans
BEGIN;
SET LOCAL parallel_setup_cost = 0;
SET LOCAL parallel_tuple_cost = 0;
SET LOCAL min_parallel_table_scan_size = 0;
SELECT plan('SELECT sum(amount) FROM orders_lake');
SELECT sum(amount) = (SELECT sum(amount) FROM orders), count(*) FROM orders_lake;
COMMIT;

-- Values that the lake cannot hold stay queued, and the other rows arrive.
UPDATE orders SET at = '70000-01-02' WHERE id = 4;
UPDATE orders SET amount = 'NaN' WHERE id = 5;
INSERT INTO orders VALUES (9002);
CALL lake.refresh_mirrors();
SELECT * FROM compare('orders');
SELECT id FROM lake_private.orders_queue ORDER BY 1;
DELETE FROM orders WHERE id IN (4, 5);
CALL lake.refresh_mirrors();
SELECT * FROM compare('orders');

-- Only a refresh changes the rows.  It undoes a change that another writer has made.
\set VERBOSITY terse
INSERT INTO orders_lake VALUES (1);
DELETE FROM orders_lake;
TRUNCATE orders_lake;
SELECT FROM orders_lake FOR UPDATE;
SELECT lake.rollback_to_snapshot('orders_lake', snapshot_id) FROM lake.snapshots('orders_lake') WHERE parent_id IS NULL;
\set VERBOSITY default
CREATE FOREIGN TABLE other () SERVER mirror OPTIONS (namespace 'mirror', "table" 'orders_lake');
DELETE FROM other WHERE id > 1000;
SELECT * FROM compare('orders');
CALL lake.refresh_mirrors();
SELECT * FROM compare('orders');
DROP FOREIGN TABLE other;

-- Compaction and expiration
SELECT rewritten_data_files_count > 0 FROM lake.rewrite_data_files('orders_lake', options => '{"rewrite-all": "true"}');
SELECT FROM lake.expire_snapshots('orders_lake', now() + '1 day');
UPDATE orders SET status = 'compacted' WHERE id = 1;
SELECT plan('SELECT id FROM orders_lake');
CALL lake.refresh_mirrors();
SELECT * FROM compare('orders');

TRUNCATE orders;
INSERT INTO orders VALUES (1);
SELECT * FROM compare('orders');
CALL lake.refresh_mirrors();
SELECT * FROM compare('orders');

-- A composite key, and partitions with other column numbers
CREATE TABLE items (shop text, id uuid, day date, tags int[], doc jsonb, PRIMARY KEY (shop, id, day))
    PARTITION BY RANGE (day);
CREATE TABLE items_1 PARTITION OF items FOR VALUES FROM (MINVALUE) TO ('2026-02-01');
CREATE TABLE items_2 (doc jsonb, tags int[], day date NOT NULL, id uuid NOT NULL, shop text NOT NULL);
ALTER TABLE items ATTACH PARTITION items_2 DEFAULT;
SELECT lake.mirror('items', 'mirror');
INSERT INTO items SELECT 's' || g % 2, md5((g / 2)::text)::uuid, date '2026-01-01' + g, ARRAY[g], to_jsonb(g)
    FROM generate_series(1, 60) g;
CALL lake.refresh_mirrors();
UPDATE items SET day = day + 30 WHERE tags[1] < 10;
DELETE FROM items_2 WHERE tags[1] > 55;
INSERT INTO items VALUES ('s0', md5('1')::uuid, '-infinity', '{{1},{2}}');
SELECT * FROM compare('items');
CALL lake.refresh_mirrors();
SELECT * FROM compare('items');
TRUNCATE items_1;
SELECT * FROM compare('items');
CALL lake.refresh_mirrors();
SELECT * FROM compare('items');

-- Without a key
CREATE TABLE log (n int, note text);
SELECT lake.mirror('log', 'mirror');
INSERT INTO log VALUES (1, 'a'), (1, 'a');
CALL lake.refresh_mirrors();
INSERT INTO log VALUES (1, 'a'), (2, repeat('long', 100000));
SELECT * FROM compare('log');
CALL lake.refresh_mirrors();
DELETE FROM log WHERE ctid = '(0,1)';
SELECT * FROM compare('log');
CALL lake.refresh_mirrors();
SELECT * FROM compare('log');

-- A damaged queue is reported, and the labels are not the user's to change.
\set VERBOSITY terse
BEGIN;
ALTER TABLE lake_private.log_queue SET UNLOGGED;
TABLE log_lake;
ROLLBACK;
ALTER TABLE items_lake OPTIONS (ADD tiering_column 'day');
-- Posing as a restore permits nothing more.
SET check_function_bodies = off;
SET row_security = off;
ALTER TABLE items_lake OPTIONS (DROP mirror);
ALTER TABLE items_lake OPTIONS (SET mirror 'other');
ALTER TABLE items_lake ALTER id SET DEFAULT gen_random_uuid();
ALTER TABLE items_lake ADD CHECK (id IS NOT NULL);
BEGIN;
CREATE TABLE unfilled (day date);
SELECT lake.mirror('unfilled', 'mirror');
SELECT lake.add_files('unfilled_lake', '/files');
ROLLBACK;
RESET check_function_bodies;
RESET row_security;
\set VERBOSITY default

-- Bad arguments
CREATE UNLOGGED TABLE unlogged (id int);
SELECT lake.mirror('unlogged', 'mirror');
SELECT lake.mirror('log_lake', 'mirror');
SELECT lake.mirror('log', 'mirror');
SELECT lake.mirror('items_1', 'mirror', '{"primary_key": "id"}');
SELECT lake.drop_mirror('unlogged');

SELECT lake.archive_partition('items_1', 'mirror');
SELECT lake.mirror('items_1', 'mirror', name => 'log_lake');

-- The lag of a change that queues no keys counts from that change, not from the last refresh.
CALL lake.refresh_mirrors('orders');
SELECT clock_timestamp() AS before \gset
TRUNCATE orders;
SELECT lag > '0', lag <= clock_timestamp() - :'before' FROM lake.mirrors WHERE source = 'orders'::regclass;

-- The foreign table remains as an ordinary one.
SELECT lake.drop_mirror('log'), lake.drop_mirror('items_lake'), lake.drop_mirror('orders');
INSERT INTO log_lake VALUES (3, 'c');
SELECT count(*) FROM log_lake;
SELECT (SELECT count(*) FROM lake_private.mirror_state), to_regclass('lake_private.log_queue'),
    (SELECT count(*) FROM pg_trigger WHERE tgname ~ '^lakefdw_(log|items|orders)');

DROP SCHEMA mirror CASCADE;
DELETE FROM lake.deletion_queue WHERE server = 'mirror';
DROP SERVER mirror;
