-- Files are deleted only if they belong to one table alone.
DELETE FROM lake.deletion_queue;  -- metadata files of earlier tests
\getenv work LAKE_WORK
\set here :work '/ownership'
\set regression_database :DBNAME
-- Use a separate database to exclude other tests' tables and snapshots.
CREATE DATABASE regression_ownership;
\c regression_ownership
\pset format unaligned
\pset tuples_only on
SET client_min_messages = error;
-- the extension's script updates a table that has no primary key
CREATE PUBLICATION everything FOR ALL TABLES;
CREATE EXTENSION lakefdw;
DROP PUBLICATION everything;
SET my.here = :'here';
\set map 's3://bucket=' :here
CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', path_map :'map');
CREATE SERVER second FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'second');
CREATE SERVER files FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog 'file');
-- Runs a command in which @ stands for the warehouse; returns ok or the error.
CREATE FUNCTION try(command text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  detail text;
BEGIN
  EXECUTE replace(command, '@', current_setting('my.here'));
  RETURN 'ok';
EXCEPTION WHEN OTHERS THEN
  GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL;
  RETURN SQLSTATE || ' ' || regexp_replace(regexp_replace(coalesce(nullif(detail, ''), SQLERRM),
    '"[^"]*/ownership', '"@'), '[0-9a-f][-0-9a-f]{14,}', 'ID', 'g');
END $$;
CREATE PROCEDURE shell(command text) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('COPY (SELECT) TO PROGRAM %L', format('cat >/dev/null; cd "%s" && %s', current_setting('my.here'), command));
END $$;
CREATE FUNCTION make(name text, options text = '', server text = 'lake', ns text = 'n') RETURNS text LANGUAGE sql AS $$
  SELECT try(format('CREATE FOREIGN TABLE %I (id int) SERVER %s OPTIONS (namespace %L, "table" %1$L, create_if_missing ''true'' %4$s)',
    name, server, ns, options)) $$;
CREATE FUNCTION pointer(name text) RETURNS text LANGUAGE sql AS $$
  SELECT metadata_location FROM lake.iceberg_tables WHERE table_name = name $$;
-- Creates a table in @/n/NAME that has had the row 1, and now has only the row
-- 2.
CREATE TABLE earlier (name text, location text);
CREATE PROCEDURE fill(name text) LANGUAGE plpgsql AS $$
BEGIN
  ASSERT make(name, format(', location ''@/n/%s''', name)) = 'ok';
  EXECUTE format('INSERT INTO %I VALUES (1)', name);
  COMMIT;
  INSERT INTO earlier VALUES (name, pointer(name));
  EXECUTE format('TRUNCATE %I; INSERT INTO %1$I VALUES (2)', name);
END $$;
CREATE FUNCTION earlier(text) RETURNS text LANGUAGE sql AS $$ SELECT location FROM earlier WHERE name = $1 $$;
CREATE FUNCTION expire(name regclass) RETURNS bigint LANGUAGE sql AS $$
  SELECT deleted_data_files_count FROM lake.expire_snapshots(name, now() + interval '1s') $$;
-- Expiration, orphan removal and purge must all have the same outcome.
CREATE FUNCTION delete_all_ways(name text) RETURNS SETOF text LANGUAGE sql AS $$
  SELECT DISTINCT try(format(command, name)) FROM unnest(ARRAY['SELECT expire(%L)',
    'SELECT lake.remove_orphan_files(%L, dry_run => false)', 'SELECT lake.drop_table(''lake'', ''n.%s'', true)']) command $$;
CREATE FUNCTION blocker(name regclass) RETURNS text LANGUAGE sql AS $$
  SELECT regexp_replace(replace(deletion_blocked_by, current_setting('my.here'), '@'), '^cannot.*?: ', '') FROM lake.table_health(name) $$;
CREATE VIEW process AS SELECT format('deleted %s, kept %s', deleted > 0, kept > 0) FROM lake.process_deletions();
-- Writes a changed copy of a metadata file, as another engine would.
CREATE FUNCTION forge(source text, target text, changes jsonb) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  target := current_setting('my.here') || target || '.metadata.json';
  EXECUTE format('COPY (SELECT %L) TO %L (FORMAT csv, QUOTE %L, DELIMITER %L)', pg_read_file(source)::jsonb || changes, target, chr(1), chr(2));
  RETURN target;
END $$;

-- Default directories never collide.
SELECT make('t'), make('data', ns => 'n.t');
INSERT INTO t VALUES (1);
SELECT count(*) FROM lake.remove_orphan_files('data', dry_run => false);
TABLE process;
TABLE t;

-- Locations inside or around another table are rejected, however they are
-- spelled.
CALL fill('a');
CALL shell('ln -s n/a link && mkdir -p delta/_delta_log');
SELECT location, make('x', format(', location %L', location)) FROM unnest(ARRAY['@/n/a', '@/n/a/data/', 'file://@/n/b/../a/x',
  '@/link/x', 's3://bucket/n/a/x', '@/n', '@/delta', '@/delta/x']) location;
SELECT make('x', ns => 'n.a');
SELECT make('x', server => 'second', ns => 'n.a');
SELECT make('x', server => 'files', ns => 'n.a');
SELECT make('x', ns => '_delta_log');
SELECT make('x', $$, properties '{"write.data.path": "@/n/a/data"}'$$);
SELECT try($$SELECT lake.set_properties('t', '{"write.metadata.path": "@/link/metadata"}')$$);
SELECT try($$SELECT lake.set_properties('t', '{"write.data.path": "@/t_data"}')$$);
SELECT make('x', ns => 't_data');
SELECT try($$SELECT lake.register_table('lake', 'n.x', forge(pointer('data'), '/x', '{"location": "@/n/a/x"}'))$$);
-- a table that this database does not know
SELECT make('unmapped', server => 'files', ns => 'f.g');
DROP FOREIGN TABLE unmapped;
SELECT location, make('x', format(', location %L', location))
FROM unnest(ARRAY['@/f', '@/f/g/unmapped', '@/f/g/unmapped/x']) location;

-- Queued files are kept until the deletion delay has passed.
DELETE FROM lake.deletion_queue;  -- the version of t before its new property
SELECT expire('a');
SELECT boot_val, unit, context FROM pg_settings WHERE name = 'lakefdw.deletion_delay';
SET lakefdw.deletion_delay = '1h';
TABLE process;
SELECT queued_files, queued_bytes = (SELECT (pg_stat_file(path)).size FROM lake.deletion_queue WHERE kind = 'data') +
  (SELECT size FROM lake.deletion_queue WHERE kind = 'metadata'),
  oldest_queued = (SELECT min(queued_at) FROM lake.deletion_queue), deletion_blocked_by
FROM lake.table_health('a');
UPDATE lake.deletion_queue SET queued_at = queued_at - interval '61 min';

-- Any evidence of another owner prevents both queueing files and deleting
-- those already queued.
SELECT FROM lake.register_table('second', 'n.twin', earlier('a'));
SELECT delete_all_ways('a');
SELECT blocker('a');
TABLE process;
BEGIN;
SELECT lake.drop_table('second', 'n.twin');
SELECT kept > 0 FROM lake.process_deletions();
ROLLBACK;
CREATE FOREIGN TABLE twin () SERVER second OPTIONS (namespace 'n', "table" 'twin');
TABLE twin;
SELECT lake.drop_table('second', 'n.twin');
CALL shell('mkdir n/a/_delta_log');
SELECT delete_all_ways('a');
TABLE process;
CALL shell('mv n/a/_delta_log n/a/.hoodie');
SELECT delete_all_ways('a');
TABLE process;
CALL shell('rmdir n/a/.hoodie');
SELECT FROM forge(pointer('t'), '/n/a/metadata/00001-other', '{}');
SELECT delete_all_ways('a');
TABLE process;
CALL shell('rm n/a/metadata/*-other.*');
SELECT FROM forge(earlier('a'), '/n/a/metadata/v1', '{}');
SELECT delete_all_ways('a');
TABLE process;
CALL shell('rm n/a/metadata/v1.*');
-- One version outside the history is a failed commit.
SELECT forge(earlier('a'), '/n/a/metadata/00002-fork', '{"last-updated-ms": 9000000000000}') AS fork \gset
SELECT expire('a'), blocker('a');
-- A second one on top of it proves that another catalog has the table.
SELECT FROM forge(:'fork', '/n/a/metadata/00003-fork', jsonb_build_object('metadata-log',
  jsonb_build_array(jsonb_build_object('timestamp-ms', 1, 'metadata-file', :'fork'))));
SELECT delete_all_ways('a');
TABLE process;
CALL shell('rm n/a/metadata/*-fork.*');
SELECT lake.set_properties('a', '{"gc.enabled": "false"}');
SELECT blocker('a');
TABLE process;
SELECT lake.unset_properties('a', '{gc.enabled}');
-- a foreign table that names a metadata file
SELECT earlier('a') AS pinned \gset
CREATE FOREIGN TABLE pinned () SERVER lake OPTIONS (metadata_location :'pinned');
TABLE process;
TABLE pinned;
SELECT blocker('a');
-- A blocked table does not hold up others.
RESET lakefdw.deletion_delay;
CALL fill('b');
SELECT expire('b');
TABLE process;
-- plain Parquet files, in the table's directory or around it
DROP FOREIGN TABLE pinned;
\set plain :here '/n/a/data/*.parquet'
CREATE FOREIGN TABLE plain (id int) SERVER lake OPTIONS (format 'parquet', location 's3://bucket/n/*/data/*.parquet');
SELECT blocker('a'), try($$SELECT expire('a')$$), try($$SELECT lake.remove_orphan_files('a')$$);
ALTER FOREIGN TABLE plain OPTIONS (SET location :'plain');
SELECT blocker('a'), blocker('b');
-- A server's path_map decides which directory is read.
ALTER FOREIGN TABLE plain OPTIONS (SET location 's3://bucket/n/b/data/*.parquet');
SELECT blocker('a'), blocker('b');
\set moved 's3://bucket/n/b=' :here '/n/a'
ALTER SERVER lake OPTIONS (SET path_map :'moved');
TABLE process;
SELECT id FROM plain ORDER BY id;
ALTER SERVER lake OPTIONS (SET path_map :'map');
-- A drop that can still be rolled back does not release the files.
SELECT try('DROP FOREIGN TABLE plain; TABLE process');
DROP FOREIGN TABLE plain;
TABLE process;
TABLE a;
SELECT count(*) FROM lake.table_directories WHERE kind = 'read' AND directory ~ '/n/a/';

-- A role whose server cannot access a directory has no say in it.  The owner of the
-- database can restore the rows of its own servers only.
CREATE ROLE regress_intruder;
GRANT USAGE ON FOREIGN DATA WRAPPER lakefdw TO regress_intruder;
ALTER DATABASE regression_ownership OWNER TO regress_intruder;
SET ROLE regress_intruder;
CREATE SERVER intruder FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse 's3://elsewhere');
INSERT INTO lake.table_directories
SELECT server, 'n', 'a', :'here', kind, NULL, 'forged' FROM unnest('{intruder,lake,gone}'::name[]) server,
  unnest('{registered,owned}'::text[]) kind;
DELETE FROM lake.table_directories;
RESET ROLE;
-- Those rows have released the catalog.
DELETE FROM lake.catalog_identity WHERE system_identifier = 0;
SELECT server, route FROM lake.table_directories WHERE directory = :'here';
SELECT blocker('a'), blocker('b'), make('unhindered');
ALTER DATABASE regression_ownership OWNER TO CURRENT_USER;
SET client_min_messages = error;
DROP OWNED BY regress_intruder CASCADE;
DROP ROLE regress_intruder;

-- A path that only the metadata names is not enough to delete a file, until a
-- privileged role sets it too.
CREATE PROCEDURE commit_outside(name text, changes text) LANGUAGE sql AS $$
  UPDATE lake.iceberg_tables SET metadata_location = forge(metadata_location, format('/n/%s/metadata/00090-%s', name, gen_random_uuid()),
    replace(changes, '@', current_setting('my.here'))::jsonb) WHERE table_name = name $$;
CREATE PROCEDURE churn(name text) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('INSERT INTO %I VALUES (3)', name);
  COMMIT;
  EXECUTE format('TRUNCATE %I', name);
  COMMIT;
  PERFORM expire(name::regclass);
END $$;
CALL fill('p');
CALL commit_outside('p', '{"properties": {"write.data.path": "@/finance"}}');
CALL churn('p');
TABLE process;
SELECT count(*), blocker('p') FROM pg_ls_dir(:'here' || '/finance');
SELECT try($$SELECT lake.remove_orphan_files('p', location => '@/finance')$$);
-- Mapping the table again does not help, and neither does moving its location there.
CREATE FOREIGN TABLE p2 () SERVER lake OPTIONS (namespace 'n', "table" 'p');
CALL commit_outside('p', '{"location": "@/finance", "properties": {}}');
CALL churn('p');
TABLE process;
SELECT count(*) FROM pg_ls_dir(:'here' || '/finance/data');
SELECT try($$SELECT lake.remove_orphan_files('p')$$);
SELECT lake.drop_table('lake', 'n.p', purge => true);
TABLE process;
SELECT count(*) FROM pg_ls_dir(:'here' || '/finance/data');
-- Our own commits can be sent elsewhere.  Not even a superuser's mapping records that.
CALL fill('sent');
SELECT try($$COPY (SELECT 7 AS id) TO '@/payroll/a.parquet' (SERVER lake)$$);
CALL commit_outside('sent', '{"location": "@/payroll", "properties": {}}');
INSERT INTO sent VALUES (3);
INSERT INTO sent VALUES (4);
CREATE FOREIGN TABLE sent2 () SERVER lake OPTIONS (namespace 'n', "table" 'sent');
SELECT blocker('sent'), try($$SELECT lake.remove_orphan_files('sent')$$);
-- If another engine has moved the table, a privileged role's mapping does.
CALL fill('s');
CALL shell('mkdir -p s_moved/metadata');
UPDATE lake.iceberg_tables SET metadata_location = forge(metadata_location, '/s_moved/metadata/00090-moved',
  jsonb_build_object('location', :'here' || '/s_moved')) WHERE table_name = 's';
INSERT INTO s VALUES (3);
ALTER SERVER lake OPTIONS (mapping 'usage');
GRANT USAGE ON FOREIGN SERVER lake TO PUBLIC;
SET ROLE pg_monitor;
CREATE FOREIGN TABLE pg_temp.s2 () SERVER lake OPTIONS (namespace 'n', "table" 's');
RESET ROLE;
SELECT blocker('s');
CREATE FOREIGN TABLE s3 () SERVER lake OPTIONS (namespace 'n', "table" 's');
SELECT blocker('s');
DROP FOREIGN TABLE s2;
CALL fill('q');
CALL commit_outside('q', '{"properties": {"write.data.path": "@/q_data"}}');
INSERT INTO q VALUES (3);
SELECT try($$SELECT lake.set_properties('q', '{"write.data.path": "@/q_data"}')$$);
CALL churn('q');
TABLE process;
SELECT count(*), blocker('q') FROM pg_ls_dir(:'here' || '/q_data');

-- Another engine's table writes into a table's directory, and is then mapped.
CALL fill('guest');
CALL commit_outside('guest', '{"properties": {"write.data.path": "@/n/q/data"}}');
CREATE FOREIGN TABLE guest2 () SERVER lake OPTIONS (namespace 'n', "table" 'guest');
SELECT try($$SELECT lake.remove_orphan_files('q')$$);
SELECT lake.drop_table('lake', 'n.guest');

-- Files that lake.add_files has added stay when a table is registered around them.
SELECT try($$COPY (SELECT 7 AS id) TO '@/loose/k=secret/a.parquet' (SERVER lake)$$),
  try($$SELECT lake.add_files('b', '@/loose')$$);
SELECT replace(directory, :'here', '@'), kind FROM lake.table_directories WHERE table_name = 'b' ORDER BY 1;
CALL shell('mkdir loose/metadata');
SELECT FROM lake.register_table('lake', 'n.around', forge(earlier('q'), '/loose/metadata/00001-a',
  jsonb_build_object('location', :'here' || '/loose', 'table-uuid', gen_random_uuid())));
CREATE FOREIGN TABLE around () SERVER lake OPTIONS (namespace 'n', "table" 'around');
SELECT try($$SELECT lake.remove_orphan_files('around')$$);

-- The record follows a renamed table, and a rollback undoes that.
BEGIN;
SELECT lake.rename_table('lake', 'n.q', 'n.q2');
SELECT table_name, count(*) FROM lake.table_directories WHERE table_name LIKE 'q%' GROUP BY 1;
ROLLBACK;
SELECT table_name, count(*) FROM lake.table_directories WHERE table_name LIKE 'q%' GROUP BY 1;

-- A table that was declared before it existed is recorded by its first commit.
CALL fill('late');
DELETE FROM lake.table_directories WHERE table_name = 'late';
CALL churn('late');
TABLE process;
SELECT count(*) FROM pg_ls_dir(:'here' || '/n/late/data');

-- An unreadable table concerns neither the cleanup of others nor their creation.
CALL shell('chmod 0 n/late/metadata');
CALL churn('q');
TABLE process;
SELECT make('beside');
CALL shell('chmod 700 n/late/metadata');

-- A table that is in a file catalog and in the hosted one
SELECT make('c', server => 'files', ns => 'both');
INSERT INTO c VALUES (1);
SELECT FROM lake.tables('files', 'both'), lake.register_table('lake', 'n.c2', metadata_location);
SELECT make('c2');
SELECT delete_all_ways('c2');
SELECT try($$SELECT expire('c')$$);
SELECT FROM forge(pointer('c2'), '/both/c/metadata/00003-fork', '{"last-updated-ms": 9000000000000}');
SELECT FROM lake.drop_table('lake', 'n.c2');
SELECT try($$SELECT expire('c')$$);

-- Registering an earlier version cancels the deletion of its files; so does
-- another engine's registration of a purged table.
CALL fill('d');
SELECT expire('d');
SELECT lake.drop_table('lake', 'n.d');
SELECT FROM lake.register_table('lake', 'n.d', earlier('d'));
SELECT kept FROM lake.process_deletions();
TABLE d;
SELECT lake.drop_table('lake', 'n.d', purge => true);
-- An INSERT with the location would be refused.
INSERT INTO lake.iceberg_tables VALUES ('lake', 'n', 'd');
UPDATE lake.iceberg_tables SET metadata_location = earlier('d') WHERE metadata_location IS NULL;
TABLE process;
TABLE d;
SELECT count(*) FROM lake.deletion_queue;

-- Superseded metadata files are protected in the same way.
CALL fill('e');
SELECT FROM lake.register_table('lake', 'n.e2', earlier('e'));
SELECT lake.set_properties('e', '{"write.metadata.delete-after-commit.enabled": "true", "lakefdw.metadata.previous-versions-max": "1"}');
INSERT INTO e VALUES (3);
TABLE process;
SELECT lake.drop_table('lake', 'n.e2');
-- A purge frees the directory, including versions that have left the log.
SELECT lake.drop_table('lake', 'n.e', purge => true);
TABLE process;
SELECT make('e3', $$, location '@/n/e'$$);

-- A single commit outside the history is an orphan, once it is old enough.
CREATE FUNCTION fork(parent text, target text) RETURNS text LANGUAGE sql AS $$
  SELECT forge(parent, target, jsonb_build_object(
    'last-updated-ms', (pg_read_file(parent)::jsonb ->> 'last-updated-ms')::bigint + 1,
    'metadata-log', jsonb_build_array(jsonb_build_object('timestamp-ms', 1, 'metadata-file', parent)))) $$;
CALL fill('g');
SELECT fork(earlier('g'), '/n/g/metadata/00002-fork') AS fork \gset
SELECT count(*) FROM lake.remove_orphan_files('g');
CALL shell('touch -t 200001010000 n/g/metadata/*');
SELECT substring(f FROM 'fork') FROM lake.remove_orphan_files('g') f;
-- A fork is still recognized when it is older than the whole metadata log.
SELECT FROM fork(:'fork', '/n/g/metadata/00003-fork');
SELECT lake.set_properties('g', '{"lakefdw.metadata.previous-versions-max": "1", "write.metadata.delete-after-commit.enabled": "true"}');
INSERT INTO g VALUES (3);
SELECT delete_all_ways('g');
-- Incomplete files are orphans too.
CALL shell('cd n/g/metadata && rm 00003-fork* && touch -t 200001010000 00008-empty.metadata.json');
SELECT substring(f FROM 'fork|empty') FROM lake.remove_orphan_files('g') f WHERE f ~ '-(fork|empty)' ORDER BY 1;
SELECT lake.drop_table('lake', 'n.g', true);
TABLE process;
SELECT pg_ls_dir(:'here' || '/n/g/metadata');

-- A table dropped without purge keeps queued files that it references again.
CALL fill('h');
SELECT expire('h');
UPDATE lake.iceberg_tables SET metadata_location = earlier('h') WHERE table_name = 'h';
SELECT pg_sleep(0.003);
INSERT INTO h VALUES (3);
SELECT pointer('h') AS dropped \gset
SELECT lake.drop_table('lake', 'n.h');
TABLE process;
SELECT FROM lake.register_table('lake', 'n.h', :'dropped');
TABLE process;
-- So does a table that another engine has renamed.
CALL fill('m');
SELECT expire('m');
UPDATE lake.iceberg_tables SET metadata_location = earlier('m') WHERE table_name = 'm';
SELECT pg_sleep(0.003);
INSERT INTO m VALUES (3);
UPDATE lake.iceberg_tables SET table_name = 'renamed' WHERE table_name = 'm';
TABLE process;
ALTER FOREIGN TABLE m OPTIONS (SET "table" 'renamed');
SELECT id FROM m ORDER BY id;
-- Malformed queue rows do not delete live files.
INSERT INTO lake.deletion_queue (server, path, kind, table_uuid, table_location, metadata_directory)
SELECT 'lake', replace(file_path, 'file://', '') || suffix, 'metadata', pg_read_file(pointer('h'))::jsonb ->> 'table-uuid',
  :'here' || '/n/h', :'here' || '/n/h/metadata'
FROM lake.files('h'), unnest('{"",/,/.}'::text[]) suffix;
TABLE process;
SELECT id FROM h ORDER BY id;
TRUNCATE lake_private.queued_deletions;

-- A file that is queued again waits for its later row.
CALL fill('twice');
SELECT expire('twice');
INSERT INTO lake.deletion_queue SELECT * FROM lake.deletion_queue;
UPDATE lake_private.queued_deletions SET queued_at = now() + interval '1 day'
WHERE ctid IN (SELECT max(ctid) FROM lake_private.queued_deletions GROUP BY path);
TABLE process;
SELECT count(*) = count(DISTINCT path) FROM lake.deletion_queue;
TRUNCATE lake_private.queued_deletions;

-- Queued files follow a renamed server.
CALL fill('i');
SELECT expire('i');
ALTER SERVER lake RENAME TO renamed;
TABLE process;
ALTER SERVER renamed RENAME TO lake;

-- A symbolic link does not lead the deletion out of the table's directory.
CALL fill('j');
SELECT expire('j');
CALL shell('mv n/j/data moved && ln -s ../../moved n/j/data');
TABLE process;
CALL shell('rm n/j/data && mv moved n/j/data');
-- Nor are files deleted in another table inside it.
CALL shell('mkdir n/j/data/_delta_log');
TABLE process;
CALL shell('rmdir n/j/data/_delta_log');
TABLE process;

-- The files of a table that another engine has replaced are still deleted.
CALL fill('old');
CALL fill('new');
SELECT expire('old');
DELETE FROM lake.iceberg_tables WHERE table_name = 'old';
UPDATE lake.iceberg_tables SET table_name = 'old' WHERE table_name = 'new';
TABLE process;

-- Versions from before write.metadata.delete-after-commit.enabled was set are no fork,
-- even if orphan removal has deleted the first ones.
CALL fill('long');
SELECT forge(earlier('long'), '/n/long/metadata/00002-left', '{"properties": {}}') AS left_over \gset
SELECT FROM forge(:'left_over', '/n/long/metadata/00003-left', jsonb_build_object('metadata-log',
  jsonb_build_array(jsonb_build_object('timestamp-ms', 1, 'metadata-file', :'left_over'))));
SELECT lake.set_properties('long', '{"lakefdw.metadata.previous-versions-max": "1", "write.metadata.delete-after-commit.enabled": "true"}');
INSERT INTO long VALUES (3);
INSERT INTO long VALUES (4);
CALL shell('cd n/long/metadata && find . -name "0000[0-4]-*" ! -name "*-left.*" -delete');
SELECT blocker('long');
TRUNCATE lake_private.queued_deletions;

-- A new server protects the entries that its catalog already has.
CREATE SERVER again FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog_name 'again', warehouse :'here');
CREATE FOREIGN TABLE first_name (id int) SERVER again OPTIONS (namespace 'again', "table" 'a', create_if_missing 'true');
SET client_min_messages = error;
SELECT FROM lake.tables('again'), lake.register_table('again', 'again.b', metadata_location);
DROP SERVER again CASCADE;
CREATE SERVER again FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog_name 'again', warehouse :'here');
SELECT lake.drop_table('again', 'again.b', purge => true);
SELECT deleted, kept FROM lake.process_deletions('again');
SET client_min_messages = warning;
DELETE FROM lake.deletion_queue WHERE server = 'again';
DROP SERVER again;

-- A record does not pass to a later server of the same name.
CALL fill('victim');
SELECT expire('victim');
CREATE ROLE regress_intruder;
GRANT USAGE ON FOREIGN DATA WRAPPER lakefdw TO regress_intruder;
ALTER DATABASE regression_ownership OWNER TO regress_intruder;
SET ROLE regress_intruder;
CREATE SERVER future FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse 's3://elsewhere');
INSERT INTO lake.table_directories VALUES ('future', 'x', 'y', :'here', 'registered');
DROP SERVER future;
RESET ROLE;
DELETE FROM lake.catalog_identity WHERE system_identifier = 0;
CREATE SERVER future FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse 's3://elsewhere');
SELECT blocker('victim');
DROP SERVER future;
SET ROLE regress_intruder;
CREATE SERVER IF NOT EXISTS lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse 's3://elsewhere');
RESET ROLE;
SELECT queued_files > 0 FROM lake.table_health('victim');
-- Nor do queued files.
UPDATE lake.deletion_queue SET server = 'future';
ALTER SERVER lake RENAME TO future;
TABLE process;
ALTER SERVER future RENAME TO lake;
ALTER DATABASE regression_ownership OWNER TO CURRENT_USER;
DROP OWNED BY regress_intruder;
DROP ROLE regress_intruder;

-- An import records the directories of tables that other engines have made.
SELECT make('theirs', server => 'files', ns => 'imports');
DROP FOREIGN TABLE theirs;
DELETE FROM lake.table_directories WHERE table_name = 'theirs';
IMPORT FOREIGN SCHEMA imports FROM SERVER files INTO public;
SELECT make('nested', ', location ''@/imports/theirs/nested''');

-- Importing or synchronizing follows a table that has been recreated elsewhere.
CREATE VIEW their_directory AS
  SELECT kind, regexp_replace(directory, '.*/ownership', '@') FROM lake.table_directories WHERE table_name = 'theirs';
UPDATE lake_private.table_directories SET directory = directory || '_old' WHERE table_name = 'theirs';
DROP FOREIGN TABLE theirs;
IMPORT FOREIGN SCHEMA imports FROM SERVER files INTO public;
TABLE their_directory;
UPDATE lake_private.table_directories SET directory = directory || '_old' WHERE table_name = 'theirs';
SELECT lake.sync_table('theirs');
TABLE their_directory;

\c :regression_database
DROP DATABASE regression_ownership;
