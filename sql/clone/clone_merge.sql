-- lake.merge_table() and lake.merge_schema()
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/clone_merge"
\set warehouse :work '/clone_merge'
\set outcome 'rel, action, rows_removed, rows_added, conflicts, detail'
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
SET client_min_messages = warning;
CREATE SERVER clone_merge FOREIGN DATA WRAPPER lakefdw
  OPTIONS (warehouse :'warehouse', catalog_name 'clone_merge');
CREATE SCHEMA clone_merge;
SET search_path = clone_merge;
SET lakefdw.default_server = clone_merge;

-- Conflicts are listed with the clone's columns, although its field ids are not the source's.
CREATE TABLE t (id int PRIMARY KEY, v text) USING iceberg;
INSERT INTO t SELECT g, '-' FROM generate_series(1, 5) g;
SELECT lake.clone_table('t', 'c');
ALTER TABLE c ADD scratch int;
ALTER TABLE c ADD filled int NOT NULL DEFAULT 7, ADD late text[], DROP scratch;
UPDATE c SET v = 'c', late = '{c}' WHERE id IN (1, 2);
ALTER TABLE c ALTER late SET DEFAULT '{new}';
DELETE FROM c WHERE id = 4;
UPDATE t SET v = 't' WHERE id IN (2, 3);
INSERT INTO t VALUES (6, 't');
SELECT :outcome FROM lake.merge_table('c');
SELECT * FROM lake.conflicts(NULL::c);
PREPARE q AS SELECT string_agg(c::text, ' ' ORDER BY id) FROM c;
EXECUTE q;
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT :outcome FROM lake.merge_table('c', 'skip');
EXECUTE q;
ROLLBACK;
SELECT :outcome FROM lake.merge_table('c', 'overwrite');
EXECUTE q;
(TABLE c EXCEPT TABLE t) UNION (TABLE t EXCEPT TABLE c);

-- A clone can be used again, even in the same transaction.
BEGIN;
INSERT INTO c VALUES (7);
SELECT :outcome FROM lake.merge_table('c');
UPDATE c SET v = 'again' WHERE id = 7;
DELETE FROM t WHERE id < 6;
SELECT :outcome FROM lake.merge_table('c');
COMMIT;
INSERT INTO t VALUES (8);
ALTER TABLE t RENAME TO u;
SELECT :outcome FROM lake.merge_table('c');
EXECUTE q;

-- Other differences are refused.
BEGIN;
INSERT INTO c VALUES (9);
SAVEPOINT s;
ALTER TABLE c DROP v;
SELECT lake.merge_table('c');
ROLLBACK TO s;
ALTER TABLE c DROP v;
ALTER TABLE c ADD v text;
SELECT lake.merge_table('c');
ROLLBACK TO s;
ALTER TABLE c ADD CHECK (id > 0);
SELECT lake.merge_table('c');
ROLLBACK TO s;
ALTER TABLE c OPTIONS (partition_by 'bucket(4, id)');
SELECT lake.merge_table('c');
ROLLBACK TO s;
SELECT FROM lake.create_branch('c', 'work');
SELECT lake.merge_table('c');
ROLLBACK TO s;
DECLARE open CURSOR FOR TABLE c;
SELECT lake.merge_table('c');
ROLLBACK TO s;
-- The same migration on both sides is no difference.
ALTER TABLE c RENAME v TO w;
ALTER TABLE u RENAME v TO w;
ALTER TABLE c ADD x int DEFAULT 1;
ALTER TABLE u ADD x int DEFAULT 1;
SELECT :outcome FROM lake.merge_table('c');
COMMIT;

-- The source's new rows get the default of a new column, if that is known.
CREATE TABLE d (id int PRIMARY KEY) USING iceberg;
INSERT INTO d VALUES (1);
SELECT lake.clone_table('d', 'dc');
ALTER TABLE dc ADD n numeric(5, 2) NOT NULL DEFAULT -1.5, ADD a text[] DEFAULT '{x}',
  ADD b bytea DEFAULT 'a', ADD o oid DEFAULT 4, ADD r float8 DEFAULT random();
INSERT INTO d VALUES (2);
SELECT :outcome FROM lake.merge_table('dc');
ALTER TABLE dc ALTER r DROP DEFAULT;
SELECT :outcome FROM lake.merge_table('dc');
SELECT id, n, a, b, o, r IS NULL FROM d ORDER BY id;
TRUNCATE dc;
ALTER TABLE dc ADD i int DEFAULT 7;
INSERT INTO d VALUES (3);
SELECT :outcome FROM lake.merge_table('dc');
SELECT id, i FROM d;

-- Row ids of the base identify rows.  Inserted rows get new ones.
CREATE TABLE v3 USING iceberg WITH (format_version = 3) AS SELECT generate_series(1, 3) AS n;
SELECT lake.clone_table('v3', 'v3c');
ALTER TABLE v3c ADD d int DEFAULT 5;
INSERT INTO v3c VALUES (40);
INSERT INTO v3 VALUES (400);
UPDATE v3c SET n = n * 10 WHERE n < 3;
UPDATE v3 SET n = 200 WHERE n = 2;
SELECT * FROM lake.conflicts(NULL::v3c);
SELECT :outcome FROM lake.merge_table('v3c', 'skip');
ALTER TABLE v3 OPTIONS (SET schema_changes 'local');
ALTER TABLE v3 ADD _row_id bigint;
SELECT n, d, CASE WHEN _row_id < 3 THEN _row_id END, _row_id < 10 FROM v3 ORDER BY n;

-- A column that was added to an empty clone gives its default to the rows of the source.
CREATE TABLE loaded (id int PRIMARY KEY) USING iceberg;
INSERT INTO loaded VALUES (1);
SELECT FROM lake.clone_table('loaded', 'emptied');
DELETE FROM emptied;
ALTER TABLE emptied ADD d int DEFAULT 7;
INSERT INTO loaded VALUES (2);
SELECT FROM lake.merge_table('emptied');
TABLE loaded;

-- Without a key, two reloads would duplicate a row.
CREATE TABLE keyless USING iceberg AS SELECT 1 AS n;
SELECT lake.clone_table('keyless', 'kc');
INSERT INTO keyless VALUES (2);
SELECT FROM lake.overwrite('kc', 'SELECT 2', 'n = 2');
SELECT lake.merge_table('kc');
SELECT :outcome FROM lake.merge_table('kc', force => true);

-- Replaced, new and dropped tables; the schemas can be renamed.
CREATE SCHEMA clone_first;
CREATE TABLE clone_first.kept USING iceberg AS SELECT 1 AS n;
CREATE TABLE clone_first.model USING iceberg AS SELECT 1 AS n, 'a' AS v;
CREATE TABLE clone_first.empty (n int) USING iceberg;
CREATE TABLE clone_first.dropped (n int) USING iceberg;
SELECT FROM lake.clone_schema('clone_first', 'clone_second');
ALTER SCHEMA clone_first RENAME TO clone_shop;
ALTER SCHEMA clone_second RENAME TO clone_trial;
SET search_path = clone_trial;
DROP TABLE model, dropped;
CREATE TABLE model USING iceberg AS SELECT 'b' AS v, true AS extra, 2 AS n;
CREATE TYPE mood AS ENUM ('ok');
CREATE TABLE new (id serial PRIMARY KEY, m mood) USING iceberg WITH (partition_by = 'id');
INSERT INTO new (m) VALUES ('ok');
INSERT INTO empty VALUES (1);
CREATE TABLE heap ();
SELECT lake.merge_schema('clone_trial');
ALTER TYPE mood SET SCHEMA clone_shop;
SELECT :outcome FROM lake.merge_schema('clone_trial');
SELECT * FROM clone_shop.model, clone_shop.new, clone_shop.empty, model m;

-- One revert undoes the rows of the whole merge.
SELECT snapshot_id AS merged FROM lake.refs('clone_shop.model') WHERE name = 'main' \gset
SELECT FROM lake.revert_snapshot('clone_shop.model', :merged, cascade => true);
SELECT *, (SELECT count(*) FROM clone_shop.new), (TABLE clone_shop.empty) FROM clone_shop.model;

-- A replaced table conflicts with any change of its source.  An untouched clone follows it.
DROP TABLE model, clone_shop.kept, clone_shop.new;
CREATE TABLE model USING iceberg AS SELECT 3 AS n, 'c' AS v, false AS extra;
CREATE TABLE clone_shop.kept USING iceberg AS SELECT 9 AS n;
SELECT lake.merge_schema('clone_trial');
BEGIN;
SELECT :outcome FROM lake.merge_schema('clone_trial', 'skip');
SELECT * FROM model, kept;
ROLLBACK;
SELECT :outcome FROM lake.merge_table('model', 'overwrite');
TABLE clone_shop.model;

-- One table can be cloned afresh.
DROP TABLE empty;
SELECT lake.clone_table('clone_shop.empty', 'empty');
INSERT INTO clone_shop.empty VALUES (1);
INSERT INTO empty VALUES (2);
SELECT :outcome FROM lake.merge_table('empty');

-- An older clone that takes the name keeps its own base.
ALTER TABLE empty RENAME TO older;
INSERT INTO older VALUES (10);
INSERT INTO clone_shop.empty VALUES (100);
SELECT lake.clone_table('clone_shop.empty', 'empty');
INSERT INTO empty VALUES (1000);
SELECT action FROM lake.merge_table('empty');
DROP TABLE empty;
ALTER TABLE older RENAME TO empty;
SELECT action FROM lake.merge_table('empty');
SELECT sum(n) FROM clone_shop.empty;
DROP SCHEMA clone_trial CASCADE;
CREATE SCHEMA clone_trial;
SELECT lake.merge_schema('clone_trial');

DROP SCHEMA clone_merge, clone_shop, clone_trial CASCADE;
DROP SERVER clone_merge;
