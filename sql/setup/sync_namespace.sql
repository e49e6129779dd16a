-- lake.sync_namespace.  The foreign tables of the schema "engine" stand for another engine.
\getenv work LAKE_WORK
\pset format unaligned
\pset tuples_only on
\! mkdir -m 777 "$LAKE_WORK/synced" "$LAKE_WORK/synced/hosted" "$LAKE_WORK/synced/file"
\set hosted :work '/synced/hosted'
\set file :work '/synced/file'
SELECT set_config('test.work', :'work', false) IS NOT NULL AS is_set \gset
SET client_min_messages = warning;
CREATE SCHEMA engine;
CREATE SCHEMA synced;
SET search_path = engine;
CREATE SERVER synced FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'hosted', catalog_name 'synced');
CREATE PROCEDURE make(name text, columns text = 'id int', namespace text = 'synced', server name = 'synced') LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('DROP FOREIGN TABLE IF EXISTS %I', name);
  EXECUTE format('CREATE FOREIGN TABLE %I (%s) SERVER %I OPTIONS (namespace %L, table %1$L, create_if_missing ''true'')',
                 name, columns, server, namespace);
END $$;
CREATE VIEW sync AS
  SELECT table_name, action, column_name, replace(detail, current_setting('test.work'), '') AS detail
  FROM lake.sync_namespace('synced', 'synced');
CREATE VIEW tables AS
  SELECT string_agg(relname, ' ' ORDER BY relname) FROM pg_class WHERE relnamespace = 'synced'::regnamespace;

\echo == new tables, a view, and a name in use
CALL make('a', 'id int NOT NULL, old text, unwanted text');
CALL make('b');
CALL make('Mixed Case');
CALL make('taken');
CALL make('elsewhere', namespace => 'other');
INSERT INTO a VALUES (1, 'x', 'y');
INSERT INTO lake.iceberg_tables VALUES ('synced', 'synced', 'v', '/v.metadata.json', NULL, 'VIEW');
CREATE TABLE synced.taken ();
TABLE sync;
TABLE synced.a;
BEGIN;
CREATE SCHEMA imported;
SET LOCAL client_min_messages = notice;
IMPORT FOREIGN SCHEMA synced FROM SERVER synced INTO imported;
ROLLBACK;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'synced' AND table_name = 'v';
DROP TABLE synced.taken;
TABLE sync;

\echo == changed columns; other tables stay unlocked
ALTER TABLE a RENAME old TO new;
ALTER TABLE a DROP unwanted, ADD extra date, ALTER id TYPE bigint, ALTER id DROP NOT NULL;
BEGIN;
TABLE sync;
SELECT DISTINCT relname FROM pg_locks JOIN pg_class c ON c.oid = relation
  WHERE relnamespace = 'synced'::regnamespace AND pid = pg_backend_pid();
COMMIT;
TABLE sync;
TABLE synced.a;

\echo == other local names, and fixed versions
ALTER TABLE synced.b RENAME TO renamed;
SELECT lake.create_tag('a', 'v1') IS NOT NULL AS is_tagged \gset
DROP FOREIGN TABLE synced.a;
CREATE FOREIGN TABLE synced.a_v1 () SERVER synced OPTIONS (namespace 'synced', table 'a', ref 'v1');
ALTER TABLE a ADD later int;
ALTER TABLE b ADD later int;
TABLE sync;
IMPORT FOREIGN SCHEMA synced LIMIT TO (a) FROM SERVER synced INTO synced;

\echo == a replaced table keeps its privileges and views
CREATE ROLE regress_syncer;
GRANT SELECT ON synced.a TO regress_syncer;
CREATE VIEW user_of_a AS SELECT id FROM synced.a;
ALTER TABLE a ALTER later SET DEFAULT 1;
SELECT lake.drop_table('synced', 'synced.a');
CALL make('a', 'more text, later bigint, extra boolean, id bigint');
INSERT INTO a VALUES ('m', 5000000000, true, 7);
SELECT table_name, action, column_name, left(detail, 36) FROM sync;
SELECT *, has_table_privilege('regress_syncer', 'synced.a', 'SELECT') FROM synced.a;
TABLE user_of_a;
DROP FOREIGN TABLE synced.a_v1;
TABLE sync;

\echo == dropped tables: dependents, partitions and other namespaces remain
CREATE FOREIGN TABLE synced.foreign_namespace (id int) SERVER synced OPTIONS (namespace 'other', table 'nothing');
CREATE FOREIGN TABLE synced.foreign_server (id int) SERVER lake OPTIONS (namespace 'synced', table 'nothing');
CREATE TABLE parent (id int) PARTITION BY LIST (id);
ALTER TABLE parent ATTACH PARTITION synced.taken DEFAULT;
ALTER TABLE taken ADD more int;
TABLE sync;
SELECT count(lake.drop_table('synced', 'synced.' || name)) FROM unnest('{a,b,taken}'::text[]) name;
BEGIN;
SAVEPOINT s;
TABLE sync;
ROLLBACK TO s;
TABLE tables;
COMMIT;

\echo == only the owner of a table can drop it, and only a role that may map tables can call
GRANT ALL ON SCHEMA synced TO regress_syncer;
GRANT USAGE ON FOREIGN SERVER synced TO regress_syncer;
DROP VIEW user_of_a;
DROP TABLE parent;
CALL make('c');
SET ROLE regress_syncer;
SELECT * FROM lake.sync_namespace('synced', 'synced');
RESET ROLE;
ALTER SERVER synced OPTIONS (mapping 'usage');
SET ROLE regress_syncer;
SELECT * FROM lake.sync_namespace('synced', 'synced', 'engine');
SELECT * FROM lake.sync_namespace('synced', 'synced');
RESET ROLE;
TABLE sync;
TABLE tables;
SELECT * FROM lake.sync_namespace('synced', 'typo', 'synced');
SELECT * FROM lake.sync_namespace('synced', 'other');
SELECT * FROM lake.sync_namespace('synced', NULL);

\echo == a file catalog: unreadable tables are not gone, and Delta tables count
CREATE SERVER synced_files FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'file', catalog 'file');
CALL make('damaged', namespace => 'n', server => 'synced_files');
CALL make('denied', namespace => 'n', server => 'synced_files');
CALL make('removed', namespace => 'n', server => 'synced_files');
\set delta :file '/n/delta'
CREATE FOREIGN TABLE delta (id int) SERVER synced_files OPTIONS (format 'delta', location :'delta', create_if_missing 'true');
SELECT * FROM lake.sync_namespace('synced_files', 'n', 'synced');
ALTER TABLE delta ADD more int;
SELECT * FROM lake.sync_namespace('synced_files', 'n', 'synced');
\! cd "$LAKE_WORK/synced/file/n" && rm -r removed delta && chmod 0 denied && echo '[]' > damaged/metadata/v1.metadata.json
SELECT table_name, action FROM lake.sync_namespace('synced_files', 'n', 'synced');
\! chmod 755 "$LAKE_WORK/synced/file/n/denied"

DROP SCHEMA synced, engine CASCADE;
DROP SERVER synced, synced_files;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'synced';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'synced';
DELETE FROM lake.deletion_queue WHERE server LIKE 'synced%';
DROP ROLE regress_syncer;
