-- Repairs of a schema in which one table has taken the name of another
\getenv srcdir PG_ABS_SRCDIR
\set name swapped_tables
\i :srcdir/sql/include/delta.psql
SET lakefdw.default_server = 'swapped_tables';
SET client_min_messages = error;
CREATE FUNCTION moment() RETURNS timestamptz LANGUAGE sql
  AS 'SELECT pg_sleep(0.002); SELECT clock_timestamp() FROM pg_sleep(0.002)';
CREATE FUNCTION undo(call text, since timestamptz, more text = '') RETURNS text
  RETURN try(format('SELECT lake.%s_schema(''swapped'', %L%s)', call, since, more));
CREATE SCHEMA swapped;
CREATE TABLE swapped.t USING iceberg AS SELECT 'old' AS version;

-- The successor was empty at that time.
CREATE TABLE swapped.tmp (version text) USING iceberg;
SELECT moment() AS start, moment() \gset
INSERT INTO swapped.tmp VALUES ('new');
BEGIN;
ALTER TABLE swapped.t RENAME TO bak;
ALTER TABLE swapped.tmp RENAME TO t;
SELECT moment() AS during, moment() \gset
SELECT undo('rollback', :'start');
COMMIT;
SELECT moment() AS swapped, moment() \gset
SELECT undo('rollback', :'start');
SELECT undo('rollback', :'during');
SELECT undo('revert', :'start');
TABLE swapped.t;

-- A repair that does not include the swap succeeds.
SELECT undo('rollback', :'swapped');
SELECT undo('revert', :'start', ', committed_by => ''nobody''');
SELECT undo('revert', :'during', format(', until => %L', :'during'));
TABLE swapped.t;

-- Renames alone do not change the definition.
ALTER TABLE swapped.t RENAME TO discarded;
ALTER TABLE swapped.bak RENAME TO t;
SELECT rel, detail FROM lake.rollback_schema('swapped', :'start', definition => true);
TABLE swapped.t;
DROP TABLE swapped.discarded;

-- dbt builds the successor, swaps the tables, and then drops the old one.
SELECT moment() AS start, moment() \gset
BEGIN;
CREATE TABLE swapped.tmp USING iceberg AS SELECT 'new' AS version;
ALTER TABLE swapped.t RENAME TO bak;
ALTER TABLE swapped.tmp RENAME TO t;
COMMIT;
DROP TABLE swapped.bak;
SELECT undo('rollback', :'start');
DROP TABLE swapped.t;
SELECT lake.undrop_table('swapped.bak');
ALTER TABLE swapped.bak RENAME TO t;
SELECT undo('rollback', :'start');
TABLE swapped.t;

-- Likewise in one transaction.  The user keeps the successor.
CREATE TABLE swapped.tmp USING iceberg AS SELECT 'new' AS version;
BEGIN;
ALTER TABLE swapped.t RENAME TO bak;
ALTER TABLE swapped.tmp RENAME TO t;
DROP TABLE swapped.bak;
COMMIT;
SELECT undo('rollback', :'start');
ALTER TABLE swapped.t SET SCHEMA swapped_tables;
SELECT undo('rollback', :'start');
ALTER TABLE t SET SCHEMA swapped;
TABLE swapped.t;

-- A name may pass between two tables that have both been created since.
SELECT moment() AS start, moment() \gset
CREATE TABLE swapped.saved USING iceberg AS TABLE swapped.t;
ALTER TABLE swapped.saved RENAME TO saved_first;
CREATE TABLE swapped.saved USING iceberg AS TABLE swapped.t;
SELECT undo('rollback', :'start');

-- Whole schemas can be swapped too.
ALTER SCHEMA swapped RENAME TO swapped_out;
CREATE SCHEMA swapped;
CREATE TABLE swapped.t USING iceberg AS SELECT 'newer' AS version;
SELECT undo('rollback', :'start');
DROP SCHEMA swapped, swapped_out CASCADE;

-- A table that its own transaction has loaded through a branch has never been empty.
BEGIN;
CREATE TABLE published (id int) USING iceberg;
CREATE TABLE unpublished (id int) USING iceberg;
SELECT moment() AS during, moment() \gset
SELECT FROM lake.create_branch('published', 'load');
SELECT FROM lake.create_branch('unpublished', 'load');
SET LOCAL lakefdw.branch = 'load';
INSERT INTO published VALUES (1);
INSERT INTO unpublished VALUES (1);
RESET lakefdw.branch;
SELECT FROM lake.fast_forward('published', 'main', 'load');
COMMIT;
SELECT left(try(format('SELECT lake.rollback_to_snapshot(''published'', as_of => %L)', :'during')), 5);
TABLE published;

-- One whose branch is published later is empty in between.
SELECT moment() AS waiting, moment() \gset
SELECT FROM lake.fast_forward('unpublished', 'main', 'load');
SELECT count(*) FROM lake.at(NULL::unpublished, as_of => :'waiting');
