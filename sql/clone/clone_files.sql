-- Cleanup keeps the files of clones, and frees them afterwards.
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/clone_files"
\set warehouse :work '/clone_files'
\set outcome 'rel, action, rows_removed, rows_added, conflicts, detail'
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
SET client_min_messages = warning;
CREATE SERVER clone_files FOREIGN DATA WRAPPER lakefdw
  OPTIONS (warehouse :'warehouse', catalog_name 'clone_files');
CREATE SCHEMA clone_files;
SET search_path = clone_files;
SET lakefdw.default_server = clone_files;
\set files '\\! find "$LAKE_WORK/clone_files" -name \'*.parquet\' | wc -l'
\set delete 'SELECT FROM lake.process_deletions(\'clone_files\');'
CREATE FUNCTION expire(rel regclass) RETURNS bigint LANGUAGE sql AS $$
  SELECT deleted_data_files_count FROM lake.expire_snapshots(rel, now() + '1 hour') $$;

CREATE TABLE a USING iceberg AS SELECT 1 AS n;
SELECT lake.set_properties('a', '{"history.expire.max-ref-age-ms": "1"}');
SELECT lake.clone_table('a', 'b');
INSERT INTO b VALUES (20);
SELECT lake.clone_table('b', 'c');
TRUNCATE a, b;
SELECT expire('a'), expire('b'), expire('c');
SELECT name AS tag FROM lake.refs('a') WHERE name <> 'main' \gset
\set VERBOSITY sqlstate
SELECT lake.drop_tag('a', :'tag');
SELECT lake.replace_tag('a', :'tag', ref => 'main');
GRANT EXECUTE ON FUNCTION lake.rest_request TO SESSION_USER;
SELECT lake.rest_request('POST', '/v1/namespaces/clone_files/tables/a', json_build_object(
  'requirements', '[]'::json, 'updates',
  ARRAY[json_build_object('action', 'remove-snapshot-ref', 'ref-name', :'tag')])::text);
SELECT lake.rest_request('DELETE', '/v1/namespaces/clone_files/tables/a');
\set VERBOSITY default

-- A JDBC client would go on to delete the shared files.
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'clone_files' AND table_name = 'a';
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'clone_files' AND table_name = 'c';

-- The source can be registered again.
SELECT metadata_location FROM lake.tables('clone_files') WHERE table_name = 'a' \gset
SELECT lake.drop_table('clone_files', 'clone_files.a');
SELECT FROM lake.register_table('clone_files', 'clone_files.a', :'metadata_location');

-- A dropped link of the chain waits for the next one.
DROP TABLE b;
:delete
SELECT expire('a');
:delete
SELECT clone, is_dropped, source, depth, size > 0 FROM lake.clones
  WHERE clone LIKE 'clone\_files.%' ORDER BY 1, 3;
DROP TABLE c;
SELECT expire('a');
SELECT lake.undrop_table('c');
:delete
SELECT sum(n) FROM c;
:files

-- Each run frees at least one link.
DROP TABLE c;
:delete
:delete
SELECT expire('a');
:delete
SELECT name FROM lake.refs('a');
:files
SELECT count(*) FROM lake.table_directories WHERE server = 'clone_files' AND kind = 'imported';

-- A clone cleans up its own files only, and a merge releases its old base.
INSERT INTO a VALUES (1);
SELECT lake.clone_table('a', 'b');
INSERT INTO b VALUES (2);
TRUNCATE b;
SELECT expire('b');
:delete
TABLE a;
INSERT INTO b VALUES (3);
SELECT :outcome FROM lake.merge_table('b');
:delete
SELECT expire('a');
DROP TABLE a;
:delete
TABLE b;
SELECT lake.merge_table('b');

-- The record of an ended hold lasts as long as its tag, even while the source is dropped.
CREATE TABLE s USING iceberg AS SELECT 1 AS n;
SELECT lake.clone_table('s', 't');
DROP TABLE t;
:delete
BEGIN;
SELECT expire('s');
DROP TABLE s;
COMMIT;
SELECT lake.undrop_table('s');
SELECT count(*) FROM lake.clones WHERE source = 'clone_files.s';
SELECT expire('s');
SELECT name FROM lake.refs('s');
SELECT FROM lake.create_tag('s', 'later');
SELECT count(*) FROM lake_private.snapshot_holds WHERE source_name = 'clone_files.s';

-- A tag that only looks like that of a clone would keep the table's files for good.
SELECT lake.create_tag('s', 'lakefdw-clone-mine');

-- A source that was dropped before its clone committed gets the tag when it returns.
BEGIN;
SELECT lake.clone_table('s', 'untagged');
DROP TABLE s;
COMMIT;
SELECT lake.undrop_table('s');
SELECT count(*) FROM lake.refs('s') WHERE name LIKE 'lakefdw-clone-%';

-- The clone of a mirror has the column types that the mirror shows.
CREATE TABLE retyped (n int PRIMARY KEY, a int, b text, c interval);
INSERT INTO retyped VALUES (1, 10, 'x', '1 day');
SELECT FROM lake.mirror('retyped');
CALL lake.refresh_mirrors('retyped_lake');
ALTER TABLE retyped ALTER a TYPE text, ALTER b TYPE jsonb USING to_jsonb(b);
SELECT lake.clone_table('retyped_lake', 'of_mirror');
SELECT a, pg_typeof(a), b, pg_typeof(b), c, pg_typeof(c) FROM of_mirror;

-- Clients cannot drop a source that is not managed either.
CREATE FOREIGN TABLE mapped (n int) SERVER clone_files OPTIONS (create_if_missing 'true');
INSERT INTO mapped VALUES (1);
SELECT lake.clone_table('mapped', 'of_mapped');
SELECT lake.rest_request('DELETE', '/v1/namespaces/clone_files/tables/mapped');
DROP FOREIGN TABLE mapped;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'clone_files' AND table_name = 'mapped';
SELECT FROM lake.drop_table('clone_files', 'clone_files.mapped', purge => true);
:delete
TABLE of_mapped;

DROP SCHEMA clone_files CASCADE;
:delete
:delete
\! find "$LAKE_WORK/clone_files" -type f | wc -l
DROP SERVER clone_files;

-- The warehouse is a symbolic link, and the source has a second directory.
\! ln -s clone_files "$LAKE_WORK/clone_link"
\set warehouse :work '/clone_link'
CREATE SERVER clone_files FOREIGN DATA WRAPPER lakefdw
  OPTIONS (warehouse :'warehouse', catalog_name 'clone_files');
CREATE SCHEMA clone_files;
CREATE TABLE a (n int) USING iceberg;
SELECT FROM lake.set_properties('a', jsonb_build_object('write.data.path', :'warehouse' || '/x'));
INSERT INTO a VALUES (1);
SELECT lake.clone_table('a', 'b');
DROP TABLE a;
:delete
TABLE b;
DROP SCHEMA clone_files CASCADE;
:delete
:delete
:files
DROP SERVER clone_files;
