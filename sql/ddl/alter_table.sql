-- DDL that changes only the foreign table must not break or misbind it.  Needs
-- table_identity.
\pset format unaligned
\pset tuples_only on
\set VERBOSITY terse
SET search_path = ddl;
CREATE TYPE size AS (w int, h int);
CREATE TYPE parcel AS (sizes size[]);
CREATE DOMAIN label AS text;
CREATE FOREIGN TABLE goods (id int NOT NULL, cost int, tag label, box parcel)
  SERVER ddl OPTIONS (namespace 'n', table 'goods', create_if_missing 'true');
ALTER TABLE goods OPTIONS (DROP schema_changes);
INSERT INTO goods VALUES (1, 70000, 'fragile', ROW(ARRAY[(2, 70000)::size])), (2, NULL, NULL, NULL);

-- The checks need neither a loaded library nor ordinary triggers.
\c
SET search_path = ddl;
SET session_replication_role = replica;
\set VERBOSITY default
ALTER TABLE goods ADD extra int;
\echo :LAST_ERROR_SQLSTATE
ALTER TABLE goods DROP id;
\set VERBOSITY terse
BEGIN;
DROP DOMAIN label CASCADE;
ROLLBACK;
RESET session_replication_role;

-- Rejected changes of columns
ALTER TABLE goods ALTER id DROP NOT NULL;
ALTER TABLE goods ALTER cost SET NOT NULL;
ALTER TABLE goods ALTER cost TYPE text;
ALTER TABLE goods ALTER cost TYPE smallint;
ALTER TABLE goods ALTER tag TYPE varchar(2);
ALTER TABLE goods ALTER cost OPTIONS (SET field_id '1');
ALTER TABLE goods ALTER cost OPTIONS (SET column_name 'id');
ALTER TABLE goods ALTER cost OPTIONS (SET column_name 'missing');
ALTER TYPE size ADD ATTRIBUTE d int;
ALTER TYPE size RENAME ATTRIBUTE h TO height;
SET check_function_bodies = off;
ALTER TABLE goods ADD extra int;
RESET check_function_bodies;
ALTER FOREIGN TABLE goods OPTIONS (SET table 'missing');
ALTER FOREIGN TABLE goods OPTIONS (SET table 'cards');

-- A renamed column keeps its field, within a transaction that has pending
-- rows.
BEGIN ISOLATION LEVEL REPEATABLE READ;
INSERT INTO goods VALUES (3, 30);
ALTER TABLE goods RENAME cost TO cents;
SAVEPOINT s;
ALTER TABLE goods ADD cost int;
ROLLBACK TO s;
ALTER TABLE goods ALTER tag TYPE varchar(7), ADD _pos bigint;
ALTER TABLE goods DROP _pos;
COMMIT;
SELECT * FROM goods ORDER BY id;

-- So does one that is bound by name.  Declared tables may hide and widen
-- columns.
CREATE FOREIGN TABLE report (id int, cost int, tag text) SERVER ddl OPTIONS (namespace 'n', table 'goods');
DO $$ BEGIN
  ALTER TABLE report RENAME id TO swap;
  ALTER TABLE report RENAME cost TO id;
  ALTER VIEW report RENAME swap TO cost;
END $$;
ALTER TABLE report DROP tag, ALTER id TYPE bigint;
SELECT cost, id FROM report WHERE cost = 1;
-- A dump's settings let two columns read one field, but never write it.
BEGIN;
SET LOCAL check_function_bodies = off;
CREATE FOREIGN TABLE doubled (id int, cost int) SERVER ddl OPTIONS (namespace 'n', table 'goods');
ALTER TABLE doubled ALTER cost OPTIONS (column_name 'id');
UPDATE doubled SET cost = 0;
ROLLBACK;
-- Hiding a required column makes INSERT impossible, so it has to be asked for.
ALTER TABLE report DROP cost;
ALTER FOREIGN TABLE report OPTIONS (schema_changes 'local'), DROP cost;

-- Follow another engine's changes, one at a time.
CALL evolve('goods', '{9}', '{"id": 20, "name": "extra", "type": "int", "required": false}');
CALL evolve('goods', '{0,required}', 'false');
CALL evolve('goods', '{1,type}', '"long"');
CALL evolve('goods', '{3}', NULL);
CALL evolve('goods', '{2}', NULL);
ALTER TABLE goods ADD extra int;
ALTER TABLE goods ALTER id DROP NOT NULL, ALTER cents TYPE bigint;
ALTER TABLE goods DROP tag;
DROP TYPE parcel CASCADE;
INSERT INTO goods VALUES (NULL, 5000000000, 9);
SELECT * FROM goods ORDER BY id;
SELECT bindings('goods');

-- Through partitioned and inheritance parents
CREATE TABLE sales (id int, year int) PARTITION BY LIST (year);
CREATE TABLE old_sales PARTITION OF sales DEFAULT PARTITION BY LIST (year);
CREATE FOREIGN TABLE archive PARTITION OF old_sales FOR VALUES IN (2000) SERVER ddl
  OPTIONS (namespace 'n', table 'archive', create_if_missing 'true', partition_by 'year', sort_by 'id DESC',
    properties '{"a": "b"}', schema_changes 'local');
INSERT INTO sales VALUES (NULL, 2000);
ALTER TABLE sales ADD remark text;
ALTER TABLE sales ALTER id SET NOT NULL;
ALTER TABLE sales ALTER year SET NOT NULL;
ALTER TABLE sales RENAME year TO season;
SELECT * FROM sales;
ALTER TABLE old_sales DETACH PARTITION archive CONCURRENTLY;
CREATE TABLE base (id int);
ALTER TABLE archive INHERIT base;
ALTER TABLE base ADD remark text;

-- Creation options are honored or rejected.
ALTER FOREIGN TABLE archive OPTIONS (ADD partition_by 'id');
ALTER FOREIGN TABLE archive OPTIONS (ADD format_version '3');
ALTER FOREIGN TABLE archive OPTIONS (ADD create_if_missing 'true');
\set existing 'SERVER ddl OPTIONS (namespace ''n'', table ''archive'', create_if_missing'
\getenv work LAKE_WORK
\set elsewhere :work '/ddl/elsewhere'
CREATE FOREIGN TABLE again () :existing 'true', partition_by 'bucket(2, year)');
CREATE FOREIGN TABLE again () :existing 'true', sort_by 'id');
CREATE FOREIGN TABLE again () :existing 'true', format_version '3');
CREATE FOREIGN TABLE again () :existing 'true', properties '{"a": "c"}');
CREATE FOREIGN TABLE again () :existing 'true', location :'elsewhere');
CREATE FOREIGN TABLE again () :existing 'false', sort_by 'id DESC');
CREATE FOREIGN TABLE again (other int) :existing 'true');
CREATE FOREIGN TABLE again (id date) :existing 'true');
CREATE FOREIGN TABLE again () :existing 'true', partition_by 'year', sort_by 'id DESC', format_version '2',
  properties '{"a": "b"}');
CREATE FOREIGN TABLE plain () :existing 'false');
SELECT * FROM again, plain;
CREATE FOREIGN TABLE numbered (a int OPTIONS (field_id '2'), b int) SERVER ddl
  OPTIONS (namespace 'n', table 'numbered', create_if_missing 'true');

-- Generated columns: virtual where the server has them
SELECT CASE WHEN :SERVER_VERSION_NUM >= 180000 THEN 'VIRTUAL' ELSE 'STORED' END AS kind \gset
CREATE FOREIGN TABLE computed (a int, triple int GENERATED ALWAYS AS (a * 3) :kind, b int) SERVER ddl
  OPTIONS (namespace 'n', table 'computed', create_if_missing 'true');
INSERT INTO computed (a, b) VALUES (1, 0), (2, 0) RETURNING *;
UPDATE computed SET a = 5 WHERE triple = 6 RETURNING *;
DELETE FROM computed WHERE triple = 3 RETURNING *;
ANALYZE computed;
SELECT c, * FROM computed c;
SELECT c, * FROM lake.at(NULL::computed, ref => 'main') c;
SELECT lake.at(NULL::computed, ref => 'main');
SELECT "row", ("row").triple FROM lake.changes(NULL::computed, NULL, net => true);
SELECT r.name, c, c.triple FROM lake.refs('computed') r
  LEFT JOIN LATERAL lake.at(NULL::computed, ref => r.name) c ON c.a > 0;

-- A local ALTER cannot recompute stored generated columns.
CREATE FOREIGN TABLE stored (a int, b int GENERATED ALWAYS AS (a * 2) STORED) SERVER ddl
  OPTIONS (namespace 'n', table 'stored', create_if_missing 'true', schema_changes 'local');
INSERT INTO stored VALUES (1);
\set readd 'DROP b, ADD b int GENERATED ALWAYS AS (a * 3) STORED'
ALTER TABLE stored :readd;
SELECT CASE WHEN :SERVER_VERSION_NUM >= 170000 THEN 'ALTER b SET EXPRESSION AS (a * 3)' ELSE :'readd' END AS action \gset
ALTER TABLE stored :action;
ALTER TABLE stored ALTER b TYPE bigint;
ALTER TABLE stored RENAME a TO c;
ALTER TABLE stored ALTER b DROP EXPRESSION;
-- The statements of a dump still work.
SET check_function_bodies = off;
CREATE FOREIGN TABLE reloaded (a int, b int GENERATED ALWAYS AS (a * 2) STORED) SERVER ddl OPTIONS (namespace 'n', table 'stored');
ALTER FOREIGN TABLE reloaded ALTER b OPTIONS (field_id '2');
RESET check_function_bodies;
SELECT * FROM stored, reloaded;

-- The event triggers do not call the handlers of other wrappers.
BEGIN;
CREATE FUNCTION failing_handler() RETURNS fdw_handler LANGUAGE internal AS 'fdw_handler_in';
CREATE FOREIGN DATA WRAPPER failing HANDLER failing_handler;
CREATE SERVER failing FOREIGN DATA WRAPPER failing;
CREATE FOREIGN TABLE elsewhere (a int) SERVER failing;
ALTER FOREIGN TABLE elsewhere ADD b int;
ROLLBACK;
