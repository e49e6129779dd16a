-- Detached mirrors keep their rows, and lake.attach_mirror() neither loses nor repeats one.
\getenv work LAKE_WORK
\set here :work '/tiering_attach'
CREATE SERVER tiering_attach FOREIGN DATA WRAPPER lakefdw
    OPTIONS (warehouse :'here', catalog_name 'tiering_attach');
CREATE SCHEMA tiering_attach;
SET search_path = tiering_attach;
SET lakefdw.default_server = tiering_attach;
SET timezone = 'UTC';
SET datestyle = ISO;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\set as_dump 'SET check_function_bodies = off; SET row_security = off;'
\set as_usual 'RESET check_function_bodies; RESET row_security;'
CREATE VIEW phases AS
    SELECT mirror, source, state = 'detached', tiering_boundary, keep_local FROM lake.mirrors
    WHERE mirror::text NOT LIKE '%.%' ORDER BY mirror::text;

-- The settings of a dump do not change what happens to a dropped partition.
CREATE TABLE log (at date, note text) PARTITION BY RANGE (at);
CREATE TABLE log_2020 PARTITION OF log FOR VALUES FROM ('2020-01-01') TO ('2021-01-01');
CREATE TABLE log_rest PARTITION OF log DEFAULT;
INSERT INTO log VALUES ('2020-01-01', 'cold'), ('2999-01-01', 'hot');
SELECT FROM lake.mirror('log') m, lake.set_tiering(m, 'at', transparent => false);
:as_dump
INSERT INTO log_lake VALUES ('2020-01-01', 'not a restore');
DROP TABLE tiering_attach.log_2020;
INSERT INTO log VALUES ('2020-01-01', 'cold');
:as_usual
TABLE log_lake ORDER BY at;

-- A dump that replaces the source detaches the mirror.  Both tables remain usable.
CREATE TABLE t (id int PRIMARY KEY, at date, note text);
INSERT INTO t VALUES (1, '2020-01-01', 'cold'), (2, '2020-02-01', 'cold'), (3, '2999-01-01', 'hot'),
    (4, '2999-01-02', 'hot');
SELECT FROM lake.mirror('t') m, lake.set_tiering(m, 'at', '1 year', transparent => false);
CALL lake.refresh_mirrors('t');
PREPARE everything AS TABLE t_lake ORDER BY id;
EXECUTE everything;
:as_dump
DROP TRIGGER lakefdw_t_queue ON t;
DROP TABLE t;
CREATE TABLE t (id int PRIMARY KEY, at date, note text);
INSERT INTO t VALUES (1, '2020-01-01', 'cold'), (2, '2020-02-01', 'older'), (3, '2999-01-01', 'older');
CREATE TRIGGER lakefdw_t_queue AFTER INSERT OR DELETE OR UPDATE ON t
    FOR EACH ROW EXECUTE FUNCTION lake.lakefdw_mirror_change();
:as_usual
TABLE phases;
EXECUTE everything;
CALL lake.refresh_mirrors('t_lake');

-- Bad arguments change nothing.
CREATE TABLE wider (id bigint PRIMARY KEY, at date, note text);
SELECT lake.attach_mirror('wider', 't_lake', 'at', '2020-02-02');
SELECT lake.attach_mirror('t', 'wider', 'at', '2020-02-02');
SELECT lake.attach_mirror('log', 't_lake', 'at', '2020-02-02');
SELECT lake.attach_mirror('phases', 't_lake', 'at', '2020-02-02');
SELECT lake.attach_mirror('t_lake', 't_lake', 'at', '2020-02-02');
SELECT lake.attach_mirror('t', 't_lake', 'note', '2020-02-02');
SELECT lake.attach_mirror('t', 't_lake', 'at', NULL);
SELECT lake.attach_mirror('t', 't_lake', 'at', 'infinity');
SELECT lake.attach_mirror('t', 't_lake', 'at', '2020-02-02 00:00+01');
CREATE FOREIGN TABLE alias () SERVER tiering_attach OPTIONS ("table" 't_lake');
SELECT lake.attach_mirror('t', 'alias', 'at', '2020-02-02');
DROP FOREIGN TABLE alias;
SET ROLE pg_read_all_data;
SELECT lake.attach_mirror('t', 't_lake', 'at', '2020-02-02');
TABLE t_lake;
RESET ROLE;

-- No row is deleted silently, and no cold row is overwritten.  An equal one is accepted.
SELECT lake.attach_mirror('t', 't_lake', 'at', '2020-02-02');
DELETE FROM t_lake WHERE at >= '2020-02-02';
SELECT lake.attach_mirror('t', 't_lake', 'at', '2020-01-15');
SELECT lake.attach_mirror('t', 't_lake', 'at', '2020-02-02');
DELETE FROM t WHERE id = 2;
BEGIN;
SAVEPOINT s;
SELECT lake.attach_mirror('t', 't_lake', 'at', '2020-02-02');
ROLLBACK TO s;
DECLARE c CURSOR FOR TABLE t_lake;
SELECT lake.attach_mirror('t', 't_lake', 'at', '2020-02-02');
MOVE ALL IN c;
\echo :ROW_COUNT
COMMIT;
EXECUTE everything;
CALL lake.refresh_mirrors('t');
SELECT * FROM lake.at(NULL::t_lake, ref => 'main') ORDER BY id;
TABLE t;
INSERT INTO t VALUES (2, '2020-02-01', 'again');

-- A copy takes the place of the source.  A queued deletion of an old row is not forgotten.
SELECT FROM lake.set_tiering('t', 'at', reset => '{keep_local,keep_lake}');
INSERT INTO t VALUES (5, '2020-01-05', 'deleted'), (6, '2020-01-06', 'late');
CALL lake.refresh_mirrors('t');
BEGIN;
DELETE FROM t WHERE id = 5;
UPDATE t SET note = 'updated';
CREATE TABLE copy (LIKE t INCLUDING ALL);
INSERT INTO copy TABLE t;
SELECT lake.attach_mirror('copy', 't_lake', 'at', '2020-02-02');
DROP TABLE t;
COMMIT;
CALL lake.refresh_mirrors('copy');
EXECUTE everything;

-- An ordinary lake table has no known boundary, so the source must have all of its later rows.
SELECT lake.drop_mirror('copy');
ALTER TABLE t_lake ALTER id TYPE bigint;
INSERT INTO wider TABLE copy;
SELECT lake.attach_mirror('wider', 't_lake', 'at', '2020-01-06');
SELECT lake.attach_mirror('wider', 't_lake', 'at', '2021-01-01');
CALL lake.refresh_mirrors('wider');
TABLE t_lake ORDER BY id;

-- Without a key, old rows are accepted only if no cold row has their time.
CREATE TABLE archive USING iceberg AS TABLE log_lake;
CREATE TABLE recent AS TABLE log_lake;
SELECT lake.attach_mirror('recent', 'archive', 'at', '2021-01-01', transparent => false);
UPDATE recent SET at = '2020-01-02', note = 'late' WHERE note = 'cold';
SELECT lake.attach_mirror('recent', 'archive', 'at', '2020-01-01', transparent => false);
SELECT lake.attach_mirror('recent', 'archive', 'at', '2021-01-01', transparent => false);
CALL lake.refresh_mirrors('recent');
SELECT * FROM lake.at(NULL::archive, ref => 'main') ORDER BY at;
TABLE phases;

-- A row without a time would be deleted too, and a column that the source lacks would be emptied.
CREATE TABLE notes_lake (id int, at date, note text) USING iceberg;
INSERT INTO notes_lake VALUES (1, NULL, NULL), (2, '2020-01-01', 'only here');
CREATE TABLE notes (id int PRIMARY KEY, at date);
SELECT lake.attach_mirror('notes', 'notes_lake', 'at', '2021-01-01');
INSERT INTO notes SELECT id, at FROM notes_lake;
SELECT lake.attach_mirror('notes', 'notes_lake', 'at', '2021-01-01');
DELETE FROM notes WHERE id = 2;
SELECT lake.attach_mirror('notes', 'notes_lake', 'at', '2021-01-01');

-- The queue of an untiered mirror is applied first, or its deleted rows would become cold.
CREATE TABLE plain (at date PRIMARY KEY);
INSERT INTO plain VALUES ('2020-01-01');
SELECT FROM lake.mirror('plain');
CALL lake.refresh_mirrors('plain');
UPDATE plain SET at = '2020-01-02';
SELECT lake.attach_mirror('plain', 'plain_lake', 'at', '2021-01-01');
TABLE plain_lake;

-- Tiering needs the hosted catalog.
\set there :work '/tiering_attach_files'
CREATE SERVER attach_files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse :'there');
SELECT lake.mirror('copy', 'attach_files');
SELECT lake.set_tiering('copy', 'at', transparent => false);
SELECT lake.attach_mirror('copy', 'copy_lake', 'at', '-infinity');

-- Requests that no dump contains
\set request 'INSERT INTO lake.mirror_dump (mirror, source, queue_columns, has_key, tiering_column, boundary)'
CREATE TABLE arrays (a int[], at date);
CREATE FOREIGN TABLE forged (a int[], at date) SERVER tiering_attach
    OPTIONS (create_if_missing 'true', mirror 'forged_queue', tiering_column 'at');
:request VALUES ('forged', 'arrays', 'a,at', true, 'at', '2000-01-01');
:request VALUES ('forged', 'arrays', 'at' || repeat(',a', 40000), true, 'at', '2000-01-01');
:request VALUES ('t_lake', 'wider', 'id,at', true, 'at', '2000-01-01');
GRANT USAGE ON SCHEMA tiering_attach TO pg_database_owner;
SET ROLE pg_database_owner;
:request VALUES ('forged', 'arrays', 'a,at', false, 'at', '2000-01-01');
RESET ROLE;
-- Those rows have released the catalog.
DELETE FROM lake.catalog_identity WHERE system_identifier = 0;

-- A dump has no keys that row-level security hides.
INSERT INTO wider VALUES (7, '2999-01-01');
\set saved 'lake.lakefdw_dump_state(), jsonb_to_record(entry) m (source text, stale text, entries text)'
\set dumped 'SELECT stale, entries FROM ' :saved ' WHERE source ~ ''wider'';'
:dumped
ALTER TABLE wider ENABLE ROW LEVEL SECURITY;
SET ROLE pg_read_all_data;
:dumped
SET ROLE pg_monitor;
:dumped
RESET ROLE;

-- A new source does not lift row-level security.
CREATE TABLE exposed (LIKE wider INCLUDING ALL);
SELECT lake.attach_mirror('exposed', 't_lake', 'at', '2021-01-01');
DROP TABLE wider;
SELECT lake.attach_mirror('exposed', 't_lake', 'at', '2021-01-01');

-- A second foreign table, as from an edited dump, cannot take the lake table with it.
SELECT option_value AS uuid FROM pg_foreign_table, pg_options_to_table(ftoptions)
WHERE ftrelid = 't_lake'::regclass AND option_name = 'table_uuid' \gset
CREATE FOREIGN TABLE twin (id bigint) SERVER tiering_attach
    OPTIONS (managed 'true', "table" 't_lake', table_uuid :'uuid');

-- Without a key, a dump shows that an UPDATE has made a row old.
UPDATE log SET at = '2020-01-01';
SELECT entries FROM :saved WHERE source = 'tiering_attach.log';
ALTER TABLE log ADD n int DEFAULT 1;
SELECT entries FROM :saved WHERE source = 'tiering_attach.log';
CALL lake.refresh_mirrors('log');
TABLE log_lake ORDER BY note;

SET client_min_messages = warning;
DROP SERVER attach_files CASCADE;
DROP SCHEMA tiering_attach CASCADE;
DELETE FROM lake.deletion_queue WHERE server IN ('tiering_attach', 'attach_files');
DROP SERVER tiering_attach;
