-- lake.drop_table, with and without purge: its effect on the catalog and on
-- files, and the privileges it requires.
DELETE FROM lake.deletion_queue;  -- metadata files of earlier tests
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/trash"
SELECT :'work' || '/trash' AS trash \gset
CREATE SERVER trash FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'trash', catalog_name 'trash');
CREATE TABLE trash AS SELECT :'trash' AS dir;
CREATE TABLE disk (path text);
-- Counts the files in a table's directory, those of them that are queued, and
-- the queue entries whose files do not exist.
CREATE FUNCTION files(name text, OUT files bigint, OUT queued bigint, OUT gone bigint, OUT kinds text)
LANGUAGE plpgsql AS $$
BEGIN
  TRUNCATE disk;
  EXECUTE format('COPY disk FROM PROGRAM %L', format('find %s/t/%s -type f', dir, name)) FROM trash;
  SELECT count(d), count(d) FILTER (WHERE q.path IS NOT NULL), count(q) FILTER (WHERE d IS NULL),
    string_agg(DISTINCT q.kind, ', ' ORDER BY q.kind)
  INTO files, queued, gone, kinds
  FROM disk d FULL JOIN (SELECT * FROM lake.deletion_queue, trash WHERE starts_with(path, dir || '/t/' || name)) q USING (path);
END $$;
-- make() creates a table, and fill() commits several snapshots to it.
CREATE FUNCTION make(name text, properties text = '{}') RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('CREATE FOREIGN TABLE %I (id int, v int) SERVER trash OPTIONS (namespace ''t'', "table" %1$L,
    create_if_missing ''true'', properties %L, location %L)', name,
    '{"write.delete.mode": "copy-on-write", "write.update.mode": "copy-on-write", "lakefdw.metadata.previous-versions-max": "100",
      "write.metadata.delete-after-commit.enabled": "false"}' || properties::jsonb, dir || '/t/' || name) FROM trash;
END $$;
CREATE PROCEDURE fill(name text) LANGUAGE plpgsql AS $$
BEGIN
  FOR i IN 1..3 LOOP
    EXECUTE format('INSERT INTO %I SELECT g, %s FROM generate_series(1, 100) g', name, i);
    COMMIT;
  END LOOP;
  EXECUTE format('DELETE FROM %I WHERE id = 7', name);
  COMMIT;
  EXECUTE format('UPDATE %I SET v = 0 WHERE id = 8', name);
  COMMIT;
END $$;
SELECT make('a', '{"write.delete.mode": "merge-on-read", "commit.manifest.min-count-to-merge": "2"}');
CALL fill('a');
SELECT count(*), sum(v) FROM a;
\echo == without purge, the files are kept
SELECT lake.drop_table('trash', 't.a');
SELECT * FROM files('a');
\set VERBOSITY terse
SELECT count(*) FROM a;
SELECT lake.drop_table('trash', 't.a');
CREATE FUNCTION newest(name text) RETURNS text LANGUAGE sql AS $$
  SELECT dir || '/t/' || name || '/metadata/' || max(f) FROM trash, pg_ls_dir(dir || '/t/' || name || '/metadata') f
  WHERE f LIKE '%.json' GROUP BY dir $$;
SELECT total_records_count FROM lake.register_table('trash', 't.a', newest('a'));
SELECT count(*), sum(v) FROM a;
\echo == a rollback restores the table
BEGIN;
SELECT lake.drop_table('trash', 't.a', true);
SELECT files = queued AS all_queued, gone, kinds FROM files('a');
SAVEPOINT s;
SELECT count(*) FROM a;
ROLLBACK TO s;
SELECT count(*) FROM lake.tables('trash');
ROLLBACK;
BEGIN;
SAVEPOINT s;
SELECT lake.drop_table('trash', 't.a', purge => true);
ROLLBACK TO s;
INSERT INTO a VALUES (1, 1000);
COMMIT;
SELECT count(*), sum(v) FROM a;
SELECT queued FROM files('a');
\echo == purge queues every file of every version, and no other
SELECT make('b');
INSERT INTO b VALUES (1, 1);
SELECT lake.drop_table('trash', 't.a', purge => true);
SELECT files = queued AS all_queued, gone, kinds FROM files('a');
SELECT count(DISTINCT table_uuid), bool_and(server = 'trash'), count(*) = count(DISTINCT path) FROM lake.deletion_queue;
\set VERBOSITY sqlstate
SELECT * FROM lake.register_table('trash', 't.a', newest('a'));
\set VERBOSITY terse
SELECT deleted > 10 AS deleted, kept FROM lake.process_deletions('trash');
SELECT * FROM files('a');
SELECT files FROM files('b');
SELECT * FROM b;
\echo == files that may belong to other tables are kept
SELECT make('lent', '{"gc.enabled": "false"}');
CALL fill('lent');
SELECT lake.drop_table('trash', 't.lent', true);
SELECT files - queued AS left, gone, kinds FROM files('lent');
SELECT make('moved');
INSERT INTO moved VALUES (1, 1);
-- Replaces one key of a table's metadata, as another engine might.  The first
-- call makes the metadata log list missing files and files outside the table.
CREATE FUNCTION rewrite(name text, member text, value jsonb) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  old text := metadata_location FROM lake.iceberg_tables WHERE table_name = name;
  new text := replace(old, '.metadata.json', '-x.metadata.json');
BEGIN
  EXECUTE format('COPY (SELECT %L) TO %L (FORMAT csv, QUOTE %L, DELIMITER %L)',
    jsonb_set(pg_read_file(old)::jsonb, ARRAY[member], value), new, chr(1), chr(2));
  UPDATE lake.iceberg_tables SET metadata_location = new WHERE table_name = name;
END $$;
SELECT rewrite('moved', 'metadata-log', jsonb_build_array(
  jsonb_build_object('timestamp-ms', 1, 'metadata-file', newest('b')),
  jsonb_build_object('timestamp-ms', 1, 'metadata-file', dir || '/t/moved/../b/x'),
  jsonb_build_object('timestamp-ms', 1, 'metadata-file', '/etc/passwd'),
  jsonb_build_object('timestamp-ms', 1, 'metadata-file', 's3://bucket/x'),
  jsonb_build_object('timestamp-ms', 1, 'metadata-file', dir || '/t/moved/metadata/gone.json'))) FROM trash;
SELECT lake.drop_table('trash', 't.moved', true);
SELECT files - queued AS left, gone, kinds FROM files('moved');
SELECT * FROM b;
\echo == missing files are skipped, but disallowed paths raise an error
SELECT make('broken');
CALL fill('broken');
SELECT rewrite('broken', 'snapshots', (SELECT jsonb_agg(CASE WHEN n = 1 THEN jsonb_set(s, '{manifest-list}', '"/etc/passwd"') ELSE s END)
  FROM jsonb_array_elements(pg_read_file(newest('broken'))::jsonb->'snapshots') WITH ORDINALITY e (s, n)));
\set VERBOSITY sqlstate
SELECT lake.drop_table('trash', 't.broken', true);
\set VERBOSITY terse
SELECT rewrite('broken', 'snapshots', (SELECT jsonb_agg(CASE WHEN n = 1 THEN jsonb_set(s, '{manifest-list}',
    to_jsonb(dir || '/t/broken/metadata/gone.avro')) ELSE s END)
  FROM trash, jsonb_array_elements(pg_read_file(newest('broken'))::jsonb->'snapshots') WITH ORDINALITY e (s, n)));
SELECT lake.drop_table('trash', 't.broken', true);
SELECT gone, kinds FROM files('broken');
SELECT make('empty');
UPDATE lake.iceberg_tables SET metadata_location = NULL WHERE table_name = 'empty';
SELECT lake.drop_table('trash', 't.empty', true);
SELECT table_name FROM lake.tables('trash');
\echo == tables that the transaction has modified or read
BEGIN;
INSERT INTO b VALUES (2, 2);
SAVEPOINT s;
SELECT lake.drop_table('trash', 't.b');
ROLLBACK TO s;
COMMIT;
BEGIN;
SELECT id FROM b WHERE id = 1 FOR UPDATE;
SELECT lake.drop_table('trash', 't.b');
ROLLBACK;
BEGIN;
SAVEPOINT s;
INSERT INTO b VALUES (3, 3);
ROLLBACK TO s;
SELECT lake.drop_table('trash', 't.b');
SAVEPOINT s;
INSERT INTO b VALUES (3, 3);
ROLLBACK TO s;
COMMIT;
SELECT count(*) FROM lake.tables('trash');
SELECT total_records_count FROM lake.register_table('trash', 't.b', newest('b'));
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT count(*) FROM b;
SELECT lake.drop_table('trash', 't.b');
SELECT count(*) FROM b;
ROLLBACK;
\echo == privileges and invalid arguments
SELECT lake.drop_table(NULL, 't.b');
SELECT lake.drop_table('trash', NULL);
SELECT lake.drop_table('trash', 't.b', NULL);
SELECT lake.drop_table('trash', 'b');
SELECT lake.drop_table('trash', 't.B');
SELECT lake.drop_table('lake', 'shop.orders');
SELECT lake.drop_table('no_server', 't.b');
UPDATE lake.iceberg_tables SET iceberg_type = 'VIEW' WHERE table_name = 'b';
SELECT lake.drop_table('trash', 't.b');
UPDATE lake.iceberg_tables SET iceberg_type = NULL WHERE table_name = 'b';
BEGIN READ ONLY;
SELECT lake.drop_table('trash', 't.b');
ROLLBACK;
CREATE ROLE trash_user;
GRANT ALL ON FOREIGN SERVER trash TO trash_user;
GRANT ALL ON b TO trash_user;
SET ROLE trash_user;
SELECT lake.drop_table('trash', 't.b');
RESET ROLE;
GRANT pg_read_server_files TO trash_user;
GRANT USAGE ON FOREIGN DATA WRAPPER lakefdw TO trash_user;
ALTER SERVER trash OWNER TO trash_user;
SET ROLE trash_user;
SELECT lake.drop_table('trash', 't.b');
RESET ROLE;
GRANT SELECT, UPDATE ON lake.iceberg_tables TO trash_user;
SET ROLE trash_user;
SELECT lake.drop_table('trash', 't.b');
RESET ROLE;
GRANT DELETE ON lake.iceberg_tables TO trash_user;
SET ROLE trash_user;
SELECT lake.drop_table('trash', 't.b', true);
RESET ROLE;
GRANT pg_write_server_files TO trash_user;
UPDATE lake.catalog_identity SET timeline = timeline + 1;
SET ROLE trash_user;
SELECT lake.drop_table('trash', 't.b', true);
BEGIN;
SELECT lake.drop_table('trash', 't.b');
ROLLBACK;
RESET ROLE;
SET client_min_messages = error;  -- other tests leave broken tables
SELECT lake.claim_catalog();
RESET client_min_messages;
SET ROLE trash_user;
SELECT lake.drop_table('trash', 't.b', true);
SELECT deleted > 10 AS deleted, kept FROM lake.process_deletions();
RESET ROLE;
SELECT * FROM files('b');
SET client_min_messages = warning;
DROP SERVER trash CASCADE;
DROP FUNCTION files, make, newest, rewrite;
DROP PROCEDURE fill;
DROP TABLE trash, disk;
DROP OWNED BY trash_user;
DROP ROLE trash_user;
