-- A revert of ordinary tables undoes whole transactions, and a range of them exactly.
\getenv work LAKE_WORK
\set here :work '/undo_whole'
\set VERBOSITY terse
CREATE SERVER undo_whole FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'undo_whole');
CREATE ROLE regress_undo_heir;
GRANT USAGE ON FOREIGN SERVER undo_whole TO regress_undo_heir;
CREATE SCHEMA whole;
GRANT ALL ON SCHEMA whole TO regress_undo_heir;
SET search_path = whole;
SET lakefdw.default_server = undo_whole;
CREATE TABLE a (id int PRIMARY KEY, n int);
CREATE TABLE b (id int PRIMARY KEY, n int);
CREATE TABLE bookings (id int PRIMARY KEY, during int4range, EXCLUDE USING gist (during WITH &&));
CREATE TABLE secrets (id int PRIMARY KEY, secret text);
CREATE TABLE facts (n int) USING iceberg;
INSERT INTO a VALUES (1, 1), (2, 1);
INSERT INTO b VALUES (1, 1);
INSERT INTO facts VALUES (0);
INSERT INTO secrets VALUES (1, 'x');
INSERT INTO bookings SELECT g, int4range(g * 10, g * 10 + 10) FROM generate_series(1, 6) g;
SELECT count(*) FROM lake.mirror_schema('whole', 'undo_whole');
ALTER TABLE secrets_lake DROP COLUMN secret;
SELECT count(*) FROM lake.keep_schema_history('whole', '5 days');
CALL lake.refresh_mirrors();
CREATE FUNCTION last_id() RETURNS bigint RETURN (SELECT id FROM lake.transactions('whole') ORDER BY committed_at DESC LIMIT 1);
CREATE FUNCTION undo(id bigint, on_conflict text = 'error', force boolean = false) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  detail text;
BEGIN
  RETURN (SELECT string_agg(rel::text, ', ' ORDER BY rel::text)
          FROM lake.revert_transactions(ARRAY[id], on_conflict, force));
EXCEPTION WHEN OTHERS THEN
  GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL;
  RETURN SQLSTATE || ': ' || detail;
END $$;

-- A range contains a revert that has skipped a row and made another change.
SELECT now() AS start \gset
UPDATE a SET n = 2;
SELECT last_id() AS job \gset
UPDATE a SET n = 3 WHERE id = 2;
BEGIN;
SELECT undo(:job, 'skip');
UPDATE b SET n = 5;
COMMIT;
SELECT count(*) > 0 FROM lake.revert_schema('whole', since => :'start');
SELECT * FROM (TABLE a UNION ALL TABLE b) t ORDER BY 1;

-- A later change conflicts even if it has arrived at the old value, or has returned to the bad one.
UPDATE a SET n = n - 1;
SELECT last_id() AS job \gset
UPDATE a SET n = n + 1;
UPDATE a SET n = 0 WHERE id = 2;
SELECT * FROM lake.conflicts(NULL::a, revert => :job) ORDER BY 1;
SELECT left(undo(:job), 5), undo(:job, 'skip');
TABLE a ORDER BY 1;

-- Ranges that adjoin have been shifted.
BEGIN;
DO $$ BEGIN FOR i IN REVERSE 6..1 LOOP
  UPDATE bookings SET during = int4range(i * 10 + 5, i * 10 + 15) WHERE id = i;
END LOOP; END $$;
COMMIT;
SELECT undo(last_id());
SELECT array_agg(during ORDER BY id) FROM bookings;

-- A rollback must see all changes that precede its locks.
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT FROM lake.rollback_to_timestamp('a', :'start');
ROLLBACK;

-- The history of one table has lost the transaction, before and after its entries have moved.
BEGIN;
UPDATE a SET n = 7;
TRUNCATE secrets;
COMMIT;
SELECT last_id() AS truncated \gset
SELECT undo(:truncated);
CALL lake.refresh_mirrors();
SELECT undo(:truncated);
SELECT lake.keep_history('secrets', '0');

-- A table in which a revert has changed nothing remembers it too.
BEGIN;
DELETE FROM a WHERE id = 2;
UPDATE b SET n = 6;
COMMIT;
SELECT last_id() AS job \gset
INSERT INTO a VALUES (2, 7);
SELECT undo(:job);
DELETE FROM a WHERE id = 2;
SELECT left(undo(:job), 5), (SELECT count(*) FROM a);

-- Such a revert can be reverted, after which the transaction can be undone again.
UPDATE a SET n = 20;
SELECT last_id() AS job \gset
UPDATE a SET n = 21;
SELECT undo(:job, 'skip');
CALL lake.refresh_mirrors();
SELECT undo(last_id());
SELECT undo(:job, 'overwrite');
TABLE a;

-- A change that shares its transaction with a revert conflicts like any other.
UPDATE a SET n = n - 1;
SELECT last_id() AS job \gset
INSERT INTO a VALUES (2, 7);
BEGIN;
SELECT undo(last_id());
UPDATE a SET n = n + 1;
COMMIT;
SELECT left(undo(:job), 5);

-- A lake table also remembers a revert that has changed nothing in it.
CREATE TABLE keyed (id int PRIMARY KEY) USING iceberg;
INSERT INTO keyed VALUES (0);
BEGIN;
INSERT INTO b VALUES (60, 0);
INSERT INTO keyed VALUES (60);
COMMIT;
SELECT last_id() AS job \gset
DELETE FROM keyed WHERE id = 60;
SELECT last_id() AS deletion \gset
SELECT rel, rows_removed FROM lake.revert_transactions(ARRAY[:job, :deletion]);
SELECT left(undo(:deletion), 5), (SELECT count(*) FROM keyed);
SELECT undo(last_id());
SELECT undo(:deletion);
SELECT (SELECT max(id) FROM b), (SELECT max(id) FROM keyed);

-- A revert of both kinds of table is not undone with its target, and neither is undone in a range.
CREATE VIEW seventies AS
  SELECT (SELECT count(*) FROM b WHERE id = 70) AS ordinary, (SELECT count(*) FROM keyed WHERE id = 70) AS lake;
SELECT now() AS before_job, pg_sleep(0.002) \gset
BEGIN;
INSERT INTO b VALUES (70, 0);
INSERT INTO keyed VALUES (70);
COMMIT;
SELECT last_id() AS job, pg_sleep(0.002), clock_timestamp() AS before_revert, pg_sleep(0.002) \gset
SELECT undo(:job);
SELECT last_id() AS revert, pg_sleep(0.002), clock_timestamp() AS after_revert, pg_sleep(0.002) \gset
\set VERBOSITY sqlstate
SELECT FROM lake.revert_transactions(ARRAY[:job, :revert]);
SELECT FROM lake.revert_schema('whole', :'before_job', until => :'after_revert');
SELECT undo(:revert);
SELECT FROM lake.revert_schema('whole', :'before_job', until => :'before_revert');
TABLE seventies;

-- A transaction that has been reverted in one table needs force for the others.
SELECT rows_removed FROM lake.revert_snapshot('keyed', since => :'before_job', until => :'before_revert');
SELECT undo(:job);
SELECT undo(:job, force => true);
TABLE seventies;
\set VERBOSITY terse
DROP VIEW seventies;

-- The rollback of a lake table cannot be reverted.
SELECT now() AS before_load \gset
BEGIN;
INSERT INTO a VALUES (2, 7);
INSERT INTO facts VALUES (2);
COMMIT;
SELECT count(*) > 0 FROM lake.rollback_schema('whole', :'before_load');
SELECT undo(last_id());

-- A lake table has been dropped and recovered.
BEGIN;
INSERT INTO a VALUES (2, 7);
INSERT INTO facts VALUES (3);
COMMIT;
SELECT last_id() AS job \gset
SET lakefdw.deletion_delay = '1h';
SET client_min_messages = warning;
DROP TABLE facts;
SELECT FROM lake.undrop_table('whole.facts');
RESET client_min_messages;
RESET lakefdw.deletion_delay;
SELECT undo(:job);

-- A table has joined a history only after the transaction.
CREATE TABLE parted (id int PRIMARY KEY) PARTITION BY RANGE (id);
CREATE TABLE early PARTITION OF parted FOR VALUES FROM (0) TO (10);
CREATE TABLE late (id int PRIMARY KEY);
SELECT lake.mirror('parted'), lake.keep_history('parted', '1 day');
INSERT INTO parted VALUES (1);
SELECT undo(last_id());
BEGIN;
INSERT INTO parted VALUES (2);
INSERT INTO late VALUES (12);
COMMIT;
SELECT last_id() AS job, now() AS before_attach \gset
ALTER TABLE parted ATTACH PARTITION late FOR VALUES FROM (10) TO (20);
SELECT undo(:job);

-- Going back does not empty that table.
UPDATE parted SET id = 13 WHERE id = 12;
SELECT FROM lake.rollback_to_timestamp('parted', :'before_attach');
ALTER TABLE parted DETACH PARTITION late;
SELECT FROM lake.rollback_to_timestamp('parted', :'before_attach');
TABLE late;

-- Nor does the parent cover the time when a partition had only its own history.
SELECT lake.mirror('late'), lake.keep_history('late', '1 day');
SELECT now() AS before_attach \gset
DELETE FROM late;
ALTER TABLE parted ATTACH PARTITION late FOR VALUES FROM (10) TO (20);
\set VERBOSITY sqlstate
SELECT FROM lake.rollback_schema('whole', :'before_attach');
\set VERBOSITY terse
SELECT lake.keep_history('parted', '0'), lake.keep_history('late', '0');

-- Only the lake table remembers the transaction.
BEGIN;
UPDATE b SET n = 9;
INSERT INTO facts VALUES (1);
COMMIT;
SELECT last_id() AS mixed \gset
SELECT lake.keep_history('b', '0');
SELECT undo(:mixed);
SELECT undo(:mixed, force => true);

-- Null arguments
SELECT lake.keep_history('a', NULL);
SELECT lake.keep_schema_history(NULL, '1 day');
SELECT lake.keep_schema_history('whole', NULL);
SELECT lake.revert_transactions(NULL);
SELECT lake.revert_transactions('{NULL}');

-- A log is not a mirror.
SELECT count(*) FROM lake.mirrors WHERE mirror = 'lake_history'::regclass;
CREATE TABLE copy (LIKE lake_history);
SELECT lake.attach_mirror('copy', 'lake_history', 'committed_at', '2000-01-01');

-- A table leaves the log of its former owner at once.
SELECT lake.keep_history('bookings', '0');
ALTER TABLE a OWNER TO regress_undo_heir;
UPDATE a SET n = 8;
SELECT to_regclass('lake_history'), (SELECT count(*) FROM lake_private.history_entries);
SELECT * FROM lake.at(NULL::a, as_of => now());
CALL lake.refresh_mirrors();
SELECT relowner::regrole FROM pg_class WHERE oid = 'lake_history'::regclass;
UPDATE a SET n = 9;
SELECT undo(last_id());
TABLE a ORDER BY 1;

SET client_min_messages = warning;
DROP SCHEMA whole CASCADE;
DROP SERVER undo_whole;
DROP ROLE regress_undo_heir;
