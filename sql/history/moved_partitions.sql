-- Repairs of a schema across DDL that changes which lake tables a name leads to
\getenv srcdir PG_ABS_SRCDIR
\set name moved_partitions
\i :srcdir/sql/include/delta.psql
SET lakefdw.default_server = 'moved_partitions';
SET client_min_messages = error;
CREATE FUNCTION moment() RETURNS timestamptz LANGUAGE sql
  AS 'SELECT pg_sleep(0.002); SELECT clock_timestamp() FROM pg_sleep(0.002)';

-- Returns the rows of a table after each kind of repair, or the error, and undoes the repair.
CREATE FUNCTION undo(since timestamptz, rel text = 'moved.days') RETURNS SETOF text
  LANGUAGE plpgsql AS $$
DECLARE
  call text;
  result text;
  detail text;
BEGIN
  FOREACH call IN ARRAY '{rollback,revert}'::text[] LOOP
    BEGIN
      EXECUTE format('SELECT lake.%s_schema(''moved'', %L)', call, since);
      EXECUTE format('SELECT array_agg(day ORDER BY day) FROM %s', rel) INTO result;
      RAISE '%', result;
    EXCEPTION
      WHEN raise_exception THEN RETURN NEXT SQLERRM;
      WHEN OTHERS THEN
        GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL;
        RETURN NEXT concat_ws(' ', SQLSTATE, SQLERRM || ':', regexp_replace(detail, ', ''.*''', ''));
    END;
  END LOOP;
END
$$;
\set undo 'SELECT DISTINCT undo(:''start'')'
CREATE SCHEMA moved;
CREATE TABLE moved.days (day int) PARTITION BY RANGE (day);
CREATE TABLE moved.low PARTITION OF moved.days FOR VALUES FROM (0) TO (10) USING iceberg;
CREATE TABLE moved.high PARTITION OF moved.days FOR VALUES FROM (10) TO (30) PARTITION BY RANGE (day);
CREATE TABLE outside PARTITION OF moved.high FOR VALUES FROM (10) TO (20) USING iceberg;
CREATE TABLE moved.next (day int) PARTITION BY RANGE (day);
CREATE TABLE moved.next_low PARTITION OF moved.next FOR VALUES FROM (0) TO (10) USING iceberg;
CREATE TABLE staging (day int) USING iceberg;
CREATE TABLE loaded USING iceberg AS SELECT 31 AS day;
INSERT INTO moved.days VALUES (1), (11);
SELECT moment() AS start, moment() \gset
INSERT INTO moved.days VALUES (2), (12);
INSERT INTO moved.next VALUES (3);
INSERT INTO staging VALUES (21);

-- New tables, empty partitions and renames without a successor are no obstacle.
CREATE TABLE moved.tomorrow PARTITION OF moved.days FOR VALUES FROM (40) TO (50) USING iceberg;
CREATE TABLE moved.later (day int) USING iceberg;
ALTER TABLE moved.days ATTACH PARTITION moved.later FOR VALUES FROM (50) TO (60);
CREATE TABLE moved.saved USING iceberg AS TABLE moved.days;
ALTER TABLE moved.low RENAME TO lowest;
:undo;
DROP TABLE moved.tomorrow, moved.later, moved.saved;
ALTER TABLE moved.lowest RENAME TO low;
:undo;

-- Two parents are swapped, and swapped back.
ALTER TABLE moved.days RENAME TO old;
ALTER TABLE moved.next RENAME TO days;
:undo;
ALTER TABLE moved.days RENAME TO next;
ALTER TABLE moved.old RENAME TO days;
:undo;

-- A partition is detached, and then exchanged.
ALTER TABLE moved.days DETACH PARTITION moved.low CONCURRENTLY;
:undo;
ALTER TABLE moved.next DETACH PARTITION moved.next_low;
ALTER TABLE moved.days ATTACH PARTITION moved.next_low FOR VALUES FROM (0) TO (10);
:undo;
ALTER TABLE moved.days DETACH PARTITION moved.next_low;
ALTER TABLE moved.days ATTACH PARTITION moved.low FOR VALUES FROM (0) TO (10);
DROP TABLE moved.next, moved.next_low;
:undo;

-- An attached table must be empty, and have been so at that time.
ALTER TABLE moved.high ATTACH PARTITION staging FOR VALUES FROM (20) TO (30);
:undo;
TRUNCATE staging;
:undo;
TRUNCATE loaded;
ALTER TABLE moved.days ATTACH PARTITION loaded FOR VALUES FROM (30) TO (40);
:undo;
ALTER TABLE moved.days DETACH PARTITION loaded;
:undo;

-- The transaction's own commands count, at any level, unless they have been rolled back.
BEGIN;
SAVEPOINT s;
ALTER TABLE moved.days DETACH PARTITION moved.high;
:undo;
ROLLBACK TO s;
DROP TABLE moved.high;
:undo;
ROLLBACK TO s;
COMMIT;
:undo;

-- A dropped partition stays dropped.  One that has been brought back must be attached.
ALTER TABLE moved.high DETACH PARTITION outside;
DROP TABLE outside;
:undo;
SELECT FROM lake.undrop_table('outside');
:undo;
ALTER TABLE moved.high ATTACH PARTITION outside FOR VALUES FROM (10) TO (20);
:undo;

-- Retention drops the lowest partition.  The others are repaired.
DELETE FROM moved.low WHERE day = 2;
SELECT moment() AS start, moment() \gset
INSERT INTO moved.days VALUES (13);
ALTER TABLE outside SET SCHEMA moved;
ALTER TABLE moved.days DETACH PARTITION moved.low;
:undo;
BEGIN;
DROP TABLE moved.low;
SET LOCAL client_min_messages = notice;
:undo;
ROLLBACK;

-- Moving the parent for the call accepts that a partition has only been detached.
BEGIN;
ALTER TABLE moved.days SET SCHEMA moved_partitions;
SELECT FROM lake.rollback_schema('moved', :'start');
ALTER TABLE days SET SCHEMA moved;
COMMIT;
SELECT array_agg(day ORDER BY day) FROM moved.days;
DROP TABLE moved.days, moved.low;

-- Inheritance counts too, with children in other schemas and several parents.
CREATE TABLE moved.days (day int);
CREATE TABLE moved.top USING iceberg AS SELECT 3 AS day;
CREATE TABLE child () INHERITS (moved.days) USING iceberg;
INSERT INTO child VALUES (1);
SELECT moment() AS start, moment() \gset
INSERT INTO child VALUES (2);
:undo;
ALTER TABLE child INHERIT moved.top;
:undo;
ALTER TABLE child NO INHERIT moved.top, NO INHERIT moved.days;
:undo;
ALTER TABLE child INHERIT moved.days;
:undo;
DROP TABLE child, moved.top;

-- A lake table that has replaced a heap table would be emptied, or would keep later rows.
INSERT INTO moved.days VALUES (1);
CREATE TABLE moved.next (day int) USING iceberg;
SELECT moment() AS start, moment() \gset
INSERT INTO moved.next TABLE moved.days;
DROP TABLE moved.days;
ALTER TABLE moved.next RENAME TO days;
:undo;
DROP TABLE moved.days;
CREATE TABLE moved.days USING iceberg AS SELECT 2 AS day;
:undo;
DROP TABLE moved.days;

-- Two lake tables are swapped in the catalog alone, as by another engine.
CREATE TABLE blue USING iceberg AS SELECT 1 AS day;
CREATE TABLE green USING iceberg AS SELECT 2 AS day;
SELECT option_value AS uuid FROM pg_foreign_table, pg_options_to_table(ftoptions)
WHERE ftrelid = 'green'::regclass AND option_name = 'table_uuid' \gset
ALTER FOREIGN TABLE blue OPTIONS (DROP managed);
ALTER FOREIGN TABLE green OPTIONS (DROP managed);
DROP FOREIGN TABLE blue, green;
CREATE FOREIGN TABLE moved.days () SERVER moved_partitions
  OPTIONS (namespace 'moved_partitions', table 'blue');
SELECT moment() AS start, moment() \gset
UPDATE lake.iceberg_tables SET table_name = 'was_blue' WHERE table_name = 'blue';
UPDATE lake.iceberg_tables SET table_name = 'blue' WHERE table_name = 'green';
:undo;
ALTER FOREIGN TABLE moved.days OPTIONS (SET table_uuid :'uuid');
:undo;
ALTER FOREIGN TABLE moved.days SET SCHEMA moved_partitions;
SELECT DISTINCT undo(:'start', 'days');
DROP FOREIGN TABLE days;

-- Unmanaged tables can be mapped again, but not swapped.
CREATE TABLE live USING iceberg AS SELECT 1 AS day;
CREATE TABLE spare (day int) USING iceberg;
CREATE FOREIGN TABLE moved.days () SERVER moved_partitions
  OPTIONS (namespace 'moved_partitions', table 'live');
SELECT moment() AS start, moment() \gset
INSERT INTO live VALUES (2);
INSERT INTO spare VALUES (3);
DROP FOREIGN TABLE moved.days;
CREATE FOREIGN TABLE moved.days () SERVER moved_partitions
  OPTIONS (namespace 'moved_partitions', table 'live');
:undo;
ALTER FOREIGN TABLE moved.days OPTIONS (SET table 'spare');
:undo;
ALTER FOREIGN TABLE moved.days OPTIONS (SET table 'live');
:undo;
CREATE FOREIGN TABLE moved.next () SERVER moved_partitions
  OPTIONS (namespace 'moved_partitions', table 'spare');
ALTER FOREIGN TABLE moved.days RENAME TO old;
ALTER FOREIGN TABLE moved.next RENAME TO days;
:undo;
DROP FOREIGN TABLE moved.old;
:undo;
DROP FOREIGN TABLE moved.days;

-- A foreign table that follows a rename in the catalog keeps its lake table.
ALTER FOREIGN TABLE live OPTIONS (DROP managed, DROP table_uuid);
ALTER FOREIGN TABLE spare OPTIONS (DROP managed, DROP table_uuid);
ALTER FOREIGN TABLE live RENAME TO days;
ALTER FOREIGN TABLE days SET SCHEMA moved;
SELECT moment() AS start, moment() \gset
INSERT INTO moved.days VALUES (4);
BEGIN;
ALTER FOREIGN TABLE moved.days OPTIONS (SET table 'spare');
:undo;
ROLLBACK;
ALTER FOREIGN TABLE moved.days RENAME TO old;
SELECT FROM lake.rename_table('moved_partitions', 'moved_partitions.live', 'moved_partitions.old');
SELECT FROM lake.rename_table('moved_partitions', 'moved_partitions.spare', 'moved_partitions.live');
BEGIN;
ALTER FOREIGN TABLE spare RENAME TO days;
ALTER FOREIGN TABLE days SET SCHEMA moved;
:undo;
ROLLBACK;
ALTER FOREIGN TABLE moved.old RENAME TO days;
:undo;
DROP FOREIGN TABLE moved.days;

-- Likewise for the tables of an external catalog.
CREATE TABLE moved.days USING delta AS SELECT 1 AS day;
CREATE TABLE moved.next (day int) USING delta;
SELECT moment() AS start, moment() \gset
INSERT INTO moved.next VALUES (2);
ALTER TABLE moved.days RENAME TO old;
ALTER TABLE moved.next RENAME TO days;
:undo;
DROP TABLE moved.days, moved.old;

-- Old records are pruned, and a repair that would need them fails.
BEGIN;
INSERT INTO lake_private.past_places (changed_at, relid)
  SELECT now() - days * interval '1 day', 1 FROM unnest('{91, 100, 110}'::int[]) days;
SELECT FROM lake.process_deletions('moved_partitions');
SELECT extract(day FROM now() - changed_at) FROM lake_private.past_places WHERE relid = 1;
SELECT days, left(try(format('SELECT count(*) FROM lake.rollback_schema(''moved'', %L)',
  now() - days * interval '1 day')), 28) FROM unnest('{90, 105}'::int[]) days;
ROLLBACK;
DROP SCHEMA moved CASCADE;
