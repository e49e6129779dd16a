-- The decision before a deletion keeps what the metadata, the history segments and clones need,
-- whatever has been queued.  Most cases queue every file of a table.
\getenv srcdir PG_ABS_SRCDIR
\set test needed_files
\i :srcdir/sql/include/undo.psql
DROP FUNCTION try;
\i :srcdir/sql/include/edit_metadata.psql
\set VERBOSITY terse
SET client_min_messages = error;
CREATE SEQUENCE ids START 100;
CREATE PROCEDURE work(rel regclass, commits int = 8) LANGUAGE plpgsql AS $$
BEGIN
  FOR i IN 1..commits LOOP
    EXECUTE format('INSERT INTO %s VALUES (nextval(''ids''))', rel);
    COMMIT;
    CALL lake.maintain(rel);
  END LOOP;
END $$;
CREATE PROCEDURE busy_table(name text) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('CREATE TABLE %I (id int) USING iceberg', name);
  PERFORM lake.set_properties(name, '{"lakefdw.snapshot-limit": "2",
    "write.metadata.compression-codec": "none"}');
  EXECUTE format('INSERT INTO %I VALUES (1)', name);
END $$;
CREATE FUNCTION files_in(directory text) RETURNS SETOF text LANGUAGE sql AS $$
  SELECT concat_ws('/', directory, sub, file)
  FROM unnest('{data, metadata}'::text[]) sub, pg_ls_dir(directory || '/' || sub, true, false) file
$$;
CREATE FUNCTION directory(name text) RETURNS text RETURN metadata(name) ->> 'location';
CREATE PROCEDURE enqueue(name text, pattern text = '', kind text = 'data') LANGUAGE sql AS $$
  INSERT INTO lake_private.queued_deletions (server, table_uuid, path, kind, table_location,
    metadata_directory, table_namespace, table_name)
  SELECT current_schema, metadata(name) ->> 'table-uuid', path, kind, directory(name),
    directory(name) || '/metadata', current_schema, name
  FROM files_in(directory(name)) path WHERE path ~ pattern
$$;
-- Deletes all that can go, and returns the number of files that remain queued.
CREATE PROCEDURE clean(INOUT remaining bigint = NULL) LANGUAGE plpgsql AS $$
DECLARE
  result record;
BEGIN
  LOOP
    result := lake.process_deletions('needed_files');
    COMMIT;
    EXIT WHEN result.deleted = 0;
  END LOOP;
  remaining := result.kept;
END $$;
-- Fails if a manifest or a data file of any snapshot is missing.
CREATE FUNCTION is_intact(rel regclass) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
  snapshot record;
BEGIN
  FOR snapshot IN SELECT * FROM lake.snapshots(rel) LOOP
    PERFORM pg_stat_file(snapshot.manifest_list);
    PERFORM pg_stat_file(path) FROM lake.manifests(rel, snapshot.snapshot_id);
    PERFORM pg_stat_file(file_path) FROM lake.files(rel, snapshot.snapshot_id);
  END LOOP;
  RETURN true;
END $$;
CREATE FUNCTION blocked_by(rel regclass) RETURNS text
  RETURN (SELECT regexp_replace(deletion_blocked_by, '"(/|history-)[^"]*"', 'FILE') FROM lake.table_health(rel));
-- Removes snapshots as PyIceberg does, which deletes no file.
CREATE PROCEDURE expire_elsewhere(name text, condition text) LANGUAGE sql AS $$
  SELECT lake.rest_request('POST', '/v1/namespaces/needed_files/tables/' || name,
    jsonb_build_object('requirements', '[]'::jsonb, 'updates', jsonb_build_array(jsonb_build_object(
      'action', 'remove-snapshots', 'snapshot-ids', jsonb_path_query_array(metadata(name),
        format('$.snapshots[*] ? (%s)."snapshot-id"', condition)::jsonpath))))::text)
$$;
-- Registers a table as another engine does in a catalog that lacks our trigger.
CREATE PROCEDURE register_unnoticed(namespace text, name text, location text) LANGUAGE sql AS $$
  INSERT INTO lake.iceberg_tables VALUES ('needed_files', namespace, name);
  UPDATE lake.iceberg_tables SET metadata_location = location
  WHERE (catalog_name, table_namespace, table_name) = ('needed_files', namespace, name);
$$;
CREATE FUNCTION clone_tag(rel regclass) RETURNS text
  RETURN (SELECT name FROM lake.refs(rel) WHERE name ~ '^lakefdw-clone-');

-- ---- history segments ----

-- The index and the lists keep the files of the segments.
CALL busy_table('listed');
SELECT head('listed') AS first \gset
DELETE FROM listed;
CALL work('listed');
SELECT count(*) AS before FROM lake.snapshots('listed') \gset
CALL enqueue('listed');
CALL clean();
SELECT is_intact('listed'), count(*) = :before FROM lake.snapshots('listed');
CALL enqueue('listed', 'history-', 'history');
CALL clean();
SELECT is_intact('listed'), count(*) = :before FROM lake.snapshots('listed');

-- While the lists suffice, no segment is read.
\! for f in "$LAKE_WORK"/needed_files/*/listed*/metadata/history-*.gz; do mv "$f" "$f.away"; done
CALL enqueue('listed', '\.(avro|parquet)$');
SELECT blocked_by('listed');
CALL clean();
\! for f in "$LAKE_WORK"/needed_files/*/listed*/metadata/history-*.away; do mv "$f" "${f%.away}"; done

-- The segment of a lost list is read instead.
\! rm "$LAKE_WORK"/needed_files/*/listed*/metadata/history-*.files
CALL enqueue('listed');
CALL clean();
SELECT is_intact('listed');

-- If that fails too, the files stay until the history is discarded.  Metadata files need not wait.
\! rm "$LAKE_WORK"/needed_files/*/listed*/metadata/history-*.gz
\! for d in "$LAKE_WORK"/needed_files/*/listed*; do touch "$d/data/stray" "$d/metadata/00001-a.metadata.json"; done
CALL enqueue('listed', 'stray');
CALL enqueue('listed', '00001-a.metadata', 'metadata');
CALL clean();
SELECT blocked_by('listed');
SELECT FROM lake.expire_snapshots('listed', now());
CALL clean();
SELECT blocked_by('listed');

-- A file that a tag kept in the metadata is listed too, since another engine can expire the tag.
CALL busy_table('tagged');
SELECT head('tagged') AS first \gset
SELECT FROM lake.create_tag('tagged', 'old');
DELETE FROM tagged;
CALL work('tagged');
SELECT FROM lake.drop_tag('tagged', 'old');
CALL expire_elsewhere('tagged', format('@."snapshot-id" == %s', :first));
CALL enqueue('tagged');
CALL clean();
SELECT is_intact('tagged'), id FROM lake.at(NULL::tagged, :first);

-- Another engine expires the anchor, which had the files that the last segment does not list.
CALL busy_table('anchored');
CALL work('anchored');
TRUNCATE anchored;
CALL expire_elsewhere('anchored', '@."snapshot-id" != $."current-snapshot-id"');
CALL enqueue('anchored');
CALL clean();
SELECT is_intact('anchored');

-- A list is incomplete if a manifest could not be read when it was written.
CALL busy_table('unread');
SELECT head('unread') AS first, path AS manifest FROM lake.manifests('unread') \gset
TRUNCATE unread;
SELECT FROM lake.set_properties('unread', '{"lakefdw.snapshot-limit": "1"}');
INSERT INTO unread VALUES (2);
SELECT get_file(:'manifest') AS contents \gset
SELECT FROM put_file(:'manifest', 'damaged');
CALL lake.maintain('unread');
SELECT FROM put_file(:'manifest', :'contents');
CALL enqueue('unread');
CALL clean();
SELECT is_intact('unread'), id FROM lake.at(NULL::unread, :first);

-- ---- a lost page of the index ----

CALL busy_table('paged');
SELECT head('paged') AS first, directory('paged') AS paged \gset
DELETE FROM paged;
CALL work('paged');
CALL clean();
\! for f in "$LAKE_WORK"/needed_files/*/paged*/metadata/history-*.index; do mv "$f" "$f.away"; done
RESET client_min_messages;
SELECT count(*) < 5 FROM lake.snapshots('paged');
SET client_min_messages = error;
SELECT blocked_by('paged');
SELECT left(try($$SELECT lake.remove_orphan_files('paged')$$), 50);
\set VERBOSITY default
SELECT FROM lake.at(NULL::paged, as_of => '2020-01-01 00:00+00');
\set VERBOSITY terse

-- Maintenance keeps its name, so that it can be put back.
CALL enqueue('paged', '\.(avro|parquet|gz|files)$');
CALL work('paged');
SELECT count(*) > 0 FROM lake.deletion_queue WHERE table_name = 'paged';
\! for f in "$LAKE_WORK"/needed_files/*/paged*/metadata/history-*.away; do mv "$f" "${f%.away}"; done
CALL clean();
SELECT is_intact('paged'), id, blocked_by('paged') FROM lake.at(NULL::paged, :first);

-- It is discarded when the retention ends, and so are the files that it led to.
\! rm "$LAKE_WORK"/needed_files/*/paged*/metadata/history-*.index
SELECT FROM lake.set_properties('paged', '{"history.expire.max-snapshot-age-ms": "0"}');
SELECT FROM moment();
CALL lake.maintain('paged');
CALL clean();
SELECT blocked_by('paged'), count(*) FROM files_in(:'paged') file WHERE file ~ 'history-';

-- lake.expire_snapshots() does not wait for that.
SELECT FROM lake.unset_properties('paged', '{history.expire.max-snapshot-age-ms}');
CALL work('paged');
\! rm "$LAKE_WORK"/needed_files/*/paged*/metadata/history-*.index
SELECT blocked_by('paged') IS NOT NULL;
SELECT FROM lake.expire_snapshots('paged');
CALL clean();
SELECT blocked_by('paged'), is_intact('paged');

-- ---- files of the wrong kind ----

CALL busy_table('named');
SELECT file_path AS data FROM lake.files('named') \gset
CALL enqueue('named', 'parquet', 'metadata');
CALL clean();
CALL enqueue('named', 'parquet', 'history');
CALL clean();
SELECT is_intact('named');

-- A file in use has the name of a metadata file.
SELECT regexp_replace(:'data', '[^/]*$', 'xx.metadata.json') AS renamed \gset
SELECT FROM put_file(:'renamed', get_file(:'data'));
CALL edit('named', '{statistics}', jsonb_build_array(jsonb_build_object('snapshot-id', head('named'),
  'statistics-path', :'renamed', 'file-size-in-bytes', 1, 'file-footer-size-in-bytes', 1,
  'blob-metadata', '[]'::jsonb)));
CALL enqueue('named', 'xx.metadata.json', 'statistics');
CALL clean();
SELECT (pg_stat_file(:'renamed')).size > 0;

-- ---- a missing manifest ----

CALL busy_table('damaged');
SELECT path AS manifest, get_file(path) AS contents FROM lake.manifests('damaged') \gset
TRUNCATE damaged;
CALL enqueue('damaged', 'parquet');
\setenv MANIFEST :manifest
\! rm "$MANIFEST"
CALL clean();
SELECT blocked_by('damaged');
SELECT FROM put_file(:'manifest', :'contents');
CALL clean();
SELECT is_intact('damaged');

-- ---- a table that has left the catalog ----

-- It is not taken for purged because its newest metadata file is an orphan.
CALL busy_table('moved');
SELECT metadata_file('moved') AS moved, directory('moved') || '/metadata/00009-a.metadata.json' AS stray \gset
SELECT FROM put_file(:'stray', get_file(:'moved'));
-- Nor because its versions are queued for another table.
CALL enqueue('moved', 'metadata.json', 'metadata');
UPDATE lake_private.queued_deletions SET table_uuid = 'other' WHERE table_name = 'moved';
CALL enqueue('moved', 'parquet|00009-a');
DROP FOREIGN TABLE moved;
SELECT FROM lake.drop_table('needed_files', 'needed_files.moved');
CALL clean(NULL) \gset
DELETE FROM lake.deletion_queue WHERE table_uuid = 'other';
CALL clean();
SELECT FROM lake.register_table('needed_files', 'needed_files.moved', :'moved');
CREATE FOREIGN TABLE moved () SERVER needed_files OPTIONS (schema_changes 'lake', managed 'true');
SELECT is_intact('moved');

-- Another engine has given an earlier version a new name, of which there is no record.
CALL busy_table('renamed');
SELECT metadata_file('renamed') AS earlier \gset
TRUNCATE renamed;
SELECT FROM lake.expire_snapshots('renamed', now());
DROP FOREIGN TABLE renamed;
UPDATE lake.iceberg_tables SET table_name = 'revived', metadata_location = :'earlier'
WHERE catalog_name = 'needed_files' AND table_name = 'renamed';
CALL clean();
CREATE FOREIGN TABLE revived () SERVER needed_files OPTIONS (schema_changes 'lake', managed 'true');
SELECT is_intact('revived'), id FROM revived;

-- Registering the last version of a purged table cancels the purge, in any catalog.  An earlier
-- version is refused, even in a former directory, and so is a purge that is due.  A new table in
-- the same directory is unaffected, and so is a copy elsewhere.
CALL busy_table('purged');
SELECT metadata_file('purged') AS earlier, directory('purged') AS purged \gset
SELECT FROM lake.set_properties('purged', jsonb_build_object('write.metadata.path', :'purged' || '/moved'));
INSERT INTO purged VALUES (2);
SELECT metadata_file('purged') AS last \gset
DROP TABLE purged;
CREATE FUNCTION cancels(location text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  INSERT INTO lake.iceberg_tables VALUES ('second', 'n', 't', location);
  RAISE '%', NOT EXISTS (SELECT FROM lake.deletion_queue WHERE table_name = 'purged' AND kind = 'data');
EXCEPTION WHEN OTHERS THEN RETURN CASE SQLSTATE WHEN 'P0001' THEN SQLERRM ELSE SQLSTATE END;
END $$;
BEGIN;
SET LOCAL lakefdw.deletion_delay = '1h';
SELECT cancels(location) FROM unnest(ARRAY[:'last', 'file://' || :'last', :'earlier', '/copy' || :'last',
  :'purged' || '/moved/00000-new.metadata.json', '']) location;
-- A row that is not inserted cancels nothing.
INSERT INTO lake.iceberg_tables VALUES ('needed_files', 'needed_files', 'revived', :'last') ON CONFLICT DO NOTHING;
SELECT count(*) FROM lake.deletion_queue WHERE table_name = 'purged' AND kind = 'data';
COMMIT;
SELECT cancels(:'last');
CALL clean();

-- The same holds in an object store, whatever the engine calls its scheme.
BEGIN;
SET LOCAL lakefdw.deletion_delay = '1h';
INSERT INTO lake_private.queued_deletions (server, table_uuid, table_name, path, kind, is_redundant, written_at)
VALUES ('needed_files', 'u', 'purged', 's3://b/t/data/a', 'data', NULL, NULL),
  ('needed_files', 'u', 'purged', 's3://b/t/metadata/00000-a', 'metadata', false, NULL),
  ('needed_files', 'u', 'purged', 's3://b/old/00001-a', 'metadata', true, now()),
  ('needed_files', 'u', 'purged', 's3://b/t/metadata/00002-a', 'metadata', false, 'infinity');
UPDATE lake_private.queued_deletions SET queued_at = now() WHERE table_uuid = 'u';
SELECT cancels(location) FROM unnest('{s3a://b/t/metadata/00002-a, s3://b/old/00001-a, s3://b/t/metadata/00000-a,
  s3://c/t/metadata/00002-a}'::text[]) location;
ROLLBACK;

-- lake.register_table() cancels the purge even for a version that the purge has not queued.
CALL busy_table('unlogged');
SELECT FROM lake.set_properties('unlogged', '{"write.metadata.delete-after-commit.enabled": "false",
  "write.metadata.previous-versions-max": "1"}');
SELECT metadata_file('unlogged') AS earlier, directory('unlogged') AS unlogged \gset
SELECT FROM lake.set_properties('unlogged', jsonb_build_object('write.metadata.path', :'unlogged' || '-moved'));
INSERT INTO unlogged VALUES (2);
SELECT metadata_file('unlogged') AS previous \gset
INSERT INTO unlogged VALUES (3);
SELECT metadata('unlogged') - '{snapshots, refs, snapshot-log, metadata-log, current-snapshot-id, properties}'::text[] ||
  jsonb_build_object('location', :'unlogged' || '-copy') AS copy \gset
DROP TABLE unlogged;
BEGIN;
SET LOCAL lakefdw.deletion_delay = '1h';
SELECT FROM lake.register_table('needed_files', 'n.unlogged', :'earlier');
SELECT count(*) FROM lake.deletion_queue WHERE table_name = 'unlogged' AND kind = 'data';
ROLLBACK;

-- It does not cancel a purge that is due, or for a copy.
BEGIN;
SELECT FROM lake.register_table('needed_files', 'n.unlogged', :'earlier');
SELECT count(*) FROM lake.deletion_queue WHERE table_name = 'unlogged' AND kind = 'data';
ROLLBACK;
\setenv UNLOGGED :unlogged
\! mkdir -m 777 "$UNLOGGED-copy" "$UNLOGGED-copy/metadata"
SELECT FROM put_file(:'unlogged' || '-copy/metadata/00001-a.metadata.json', convert_to(:'copy', 'UTF8'));
BEGIN;
SET LOCAL lakefdw.deletion_delay = '1h';
SELECT FROM lake.register_table('needed_files', 'n.copy', :'unlogged' || '-copy/metadata/00001-a.metadata.json');
SELECT count(*) FROM lake.deletion_queue WHERE table_name = 'unlogged' AND kind = 'data';
ROLLBACK;

-- Another engine cannot register a version that only the purge has queued.
SELECT cancels(:'previous');
CALL clean();
\! rm -rf "$UNLOGGED" "$UNLOGGED"-moved "$UNLOGGED"-copy

-- Nothing is deleted while two entries of other names have the table.
CALL busy_table('twice');
SELECT metadata_file('twice') AS earlier, directory('twice') AS twice, file_path AS data
FROM lake.files('twice') \gset
TRUNCATE twice;
SELECT FROM lake.expire_snapshots('twice', now());
SELECT metadata_file('twice') AS last \gset
DROP FOREIGN TABLE twice;
SELECT FROM lake.drop_table('needed_files', 'needed_files.twice');
INSERT INTO lake.iceberg_tables VALUES ('second', 'n', 'twice', :'last'), ('third', 'n', 'twice', :'earlier');
CALL clean(NULL) \gset
SELECT :remaining > 0, (pg_stat_file(:'data', true)).size > 0;
DELETE FROM lake.iceberg_tables WHERE (catalog_name, table_name) = ('third', 'twice');
CALL clean();
DELETE FROM lake.iceberg_tables WHERE table_name = 'twice';
\setenv TWICE :twice
\! rm -r "$TWICE"

-- It has moved a table to another catalog, at a version whose snapshot had expired.
CALL busy_table('handed');
SELECT metadata_file('handed') AS earlier, directory('handed') AS handed, file_path AS data
FROM lake.files('handed') \gset
TRUNCATE handed;
SELECT FROM lake.expire_snapshots('handed', now());
DROP FOREIGN TABLE handed;
SELECT FROM lake.drop_table('needed_files', 'needed_files.handed');
INSERT INTO lake.iceberg_tables VALUES ('second', 'n', 'handed', :'earlier');
CALL clean();
SELECT (pg_stat_file(:'data')).size > 0;
DELETE FROM lake.iceberg_tables WHERE table_name = 'handed';
\setenv HANDED :handed
\! rm -r "$HANDED"

-- It is found from the rows of a separate data directory too.
CALL busy_table('apart');
SELECT directory('apart') AS apart \gset
SELECT FROM lake.set_properties('apart', jsonb_build_object('write.data.path', :'apart' || '-data'));
INSERT INTO apart VALUES (2);
SELECT metadata_file('apart') AS earlier, file_path AS data FROM lake.files('apart')
WHERE starts_with(file_path, :'apart' || '-data') \gset
TRUNCATE apart;
SELECT FROM lake.expire_snapshots('apart', now());
DROP FOREIGN TABLE apart;
SELECT FROM lake.drop_table('needed_files', 'needed_files.apart');
INSERT INTO lake.iceberg_tables VALUES ('second', 'n', 'apart', :'earlier');
CALL clean();
SELECT (pg_stat_file(:'data', true)).size > 0;
DELETE FROM lake.iceberg_tables WHERE table_name = 'apart';
\setenv APART :apart
\! rm -r "$APART" "$APART-data"

-- The entry of another table protects a directory, even if a listing would pass over its file.
CALL busy_table('invaded');
SELECT directory('invaded') AS invaded, file_path AS data,
  metadata('invaded') || jsonb_build_object('table-uuid', gen_random_uuid()) AS other
FROM lake.files('invaded') \gset
DROP TABLE invaded;
SELECT FROM put_file(:'invaded' || '/metadata/other.json', convert_to(:'other', 'UTF8'));
INSERT INTO lake.iceberg_tables VALUES ('second', 'n', 'invader', :'invaded' || '/metadata/other.json');
CALL clean(NULL) \gset
SELECT (pg_stat_file(:'data', true)).size > 0;
DELETE FROM lake.iceberg_tables WHERE table_name = 'invader';
CALL clean();
\setenv INVADED :invaded
\! rm -r "$INVADED"

-- It has registered a dropped table, and moved the metadata to another subdirectory.
CALL busy_table('dropped');
SELECT metadata('dropped') AS last, directory('dropped') AS dropped, file_path AS data
FROM lake.files('dropped') \gset
DROP TABLE dropped;
\setenv DROPPED :dropped
\! mkdir -m 777 "$DROPPED/versions"
SELECT :'dropped' || '/versions/00009-a.metadata.json' AS current \gset
SELECT FROM put_file(:'current', convert_to(jsonb_set(:'last', '{properties, write.metadata.path}',
  to_jsonb(:'dropped' || '/versions'))::text, 'UTF8'));
CALL register_unnoticed('needed_files', 'registered', :'current');
CALL clean();
SELECT (pg_stat_file(:'data')).size > 0;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'needed_files' AND table_name = 'registered';
\! rm -r "$DROPPED"

-- Its entry counts, even if a copy with other paths has the table's former name.
CALL make('moving', 'id int', '', '{"write.metadata.compression-codec": "none"}');
CALL make('decoy', 'id int', '', '{"write.metadata.compression-codec": "none"}');
INSERT INTO moving VALUES (1);
SELECT metadata_file('moving') AS last, directory('moving') AS moving, directory('decoy') AS decoy,
  file_path AS data FROM lake.files('moving') \gset
CALL edit('decoy', '{table-uuid}', metadata('moving') -> 'table-uuid');
DROP FOREIGN TABLE moving, decoy;
SELECT FROM lake.drop_table('needed_files', 'n.moving', purge => true);
UPDATE lake.iceberg_tables SET table_name = 'moving'
WHERE catalog_name = 'needed_files' AND table_name = 'decoy';
CALL register_unnoticed('n', 'registered', :'last');
CALL clean();
SELECT (pg_stat_file(:'data')).size > 0;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'needed_files' AND table_namespace = 'n';
\setenv MOVING :moving
\setenv DECOY :decoy
\! rm -r "$MOVING" "$DECOY"

-- If such a copy is the only entry, the former directory is still checked for other owners.
CALL make('vacated', 'id int', '', '{"write.metadata.compression-codec": "none"}');
CALL make('decoy', 'id int', '', '{"write.metadata.compression-codec": "none"}');
INSERT INTO vacated VALUES (1);
SELECT directory('vacated') AS vacated, directory('decoy') AS decoy, metadata_file('decoy') AS other,
  file_path AS data FROM lake.files('vacated') \gset
CALL edit('decoy', '{table-uuid}', metadata('vacated') -> 'table-uuid');
DROP FOREIGN TABLE vacated, decoy;
SELECT FROM lake.drop_table('needed_files', 'n.vacated', purge => true);
UPDATE lake.iceberg_tables SET table_name = 'vacated'
WHERE catalog_name = 'needed_files' AND table_name = 'decoy';
\setenv VACATED :vacated
\setenv DECOY :decoy
\setenv OTHER :other
\! mv "$OTHER" "$VACATED/metadata"
CALL clean(NULL) \gset
SELECT (pg_stat_file(:'data', true)).size > 0;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'needed_files' AND table_name = 'vacated';
DELETE FROM lake.deletion_queue WHERE table_name IN ('vacated', 'decoy');
\! rm -r "$VACATED" "$DECOY"

-- With gc.enabled = false, a drop also keeps the data files that were queued before.
CALL busy_table('shared');
SELECT directory('shared') AS shared, file_path AS data FROM lake.files('shared') \gset
TRUNCATE shared;
SELECT FROM lake.expire_snapshots('shared', now());
SELECT try($$SELECT lake.set_properties('shared', '{"gc.enabled": "false"}'); DROP TABLE shared$$);
SELECT FROM lake.set_properties('shared', '{"gc.enabled": "false"}');
-- The directory that a row names does not matter, but the catalog does.
UPDATE lake_private.queued_deletions SET table_location = '/former'
WHERE table_name = 'shared' AND kind = 'data';
CREATE SERVER needed_second FOREIGN DATA WRAPPER lakefdw;
INSERT INTO lake_private.queued_deletions (server, table_uuid, path, kind, table_location,
  metadata_directory, table_namespace, table_name)
VALUES ('needed_second', metadata('shared') ->> 'table-uuid', '/copy/a', 'data', '/copy', '/copy', 'n', 'copy');
-- So does the owner of the row's server.
BEGIN;
ALTER SERVER needed_second OPTIONS (catalog_name 'needed_files');
DROP FOREIGN TABLE shared;
SAVEPOINT before_drop;
SELECT FROM lake.drop_table('needed_files', 'needed_files.shared', purge => true);
SELECT count(*) FROM lake.deletion_queue WHERE server = 'needed_second';
ROLLBACK TO before_drop;
CREATE ROLE regress_needed IN ROLE pg_read_server_files, pg_write_server_files;
GRANT ALL ON lake.iceberg_tables, lake.iceberg_namespace_properties TO regress_needed;
ALTER SERVER needed_files OWNER TO regress_needed;
SELECT FROM lake.drop_table('needed_files', 'needed_files.shared', purge => true);
SELECT count(*) FROM lake.deletion_queue WHERE server = 'needed_second';
ROLLBACK;
DROP TABLE shared;
DELETE FROM lake.deletion_queue WHERE server = 'needed_second' RETURNING path;
DROP SERVER needed_second;
CALL clean();
SELECT file = :'data' FROM files_in(:'shared') file WHERE file !~ 'avro$';
\setenv SHARED :shared
\! rm -r "$SHARED"

-- A commit that has raced with the drop does not keep the files, and neither does an aborted run.
CALL busy_table('raced');
SELECT directory('raced') AS raced, jsonb_set(metadata('raced'), '{metadata-log}', jsonb_build_array(
  jsonb_build_object('timestamp-ms', 0, 'metadata-file', metadata_file('raced')))) AS failed \gset
DROP TABLE raced;
SELECT FROM put_file(:'raced' || '/metadata/00009-a.metadata.json', convert_to(:'failed', 'UTF8'));
BEGIN;
SELECT deleted > 0 FROM lake.process_deletions('needed_files');
ROLLBACK;
CALL clean();
SELECT count(*) FROM files_in(:'raced');

-- Nor does one that has lost to the last commit.
CALL busy_table('raced');
SELECT directory('raced') AS raced, metadata('raced') AS failed,
  regexp_replace(metadata_file('raced'), '(/\d+)-[^/]*$', '\1-z.metadata.json') AS stray \gset
DROP TABLE raced;
SELECT FROM put_file(:'stray', convert_to(:'failed', 'UTF8'));
CALL clean();
SELECT count(*) FROM files_in(:'raced');

-- ---- clones ----

-- Only the hold remains, and the source has lost the snapshot.
CALL busy_table('source');
SELECT FROM lake.clone_table('source', 'held');
TRUNCATE source;
CALL edit('source', '{refs}', (metadata('source') -> 'refs') - clone_tag('source'));
CALL edit('source', '{snapshots}', jsonb_path_query_array(metadata('source'),
  '$.snapshots[*] ? (@."snapshot-id" == $."current-snapshot-id")'));
CALL enqueue('source', '\.(avro|parquet)$');
CALL clean();
SELECT blocked_by('source'), is_intact('held');
SELECT directory('source') AS source \gset
DROP TABLE source;
CALL clean(NULL) \gset
SELECT :remaining > 0, is_intact('held');
DROP TABLE held;
CALL clean();
SELECT count(*) FROM files_in(:'source');

-- Only the tag remains, even after the source was dropped.  Its claim ends with the clone.
CALL busy_table('source');
SELECT directory('source') AS source FROM lake.clone_table('source', 'unknown') \gset
TRUNCATE source;
DROP TABLE source;
DELETE FROM lake_private.snapshot_holds WHERE holder_name = 'needed_files.unknown';
CALL clean(NULL) \gset
SELECT :remaining > 0, is_intact('unknown');
DROP TABLE unknown;
CALL clean();
SELECT count(*) FROM files_in(:'source');

-- Another engine has renamed a clone, moved its metadata away and deleted the old versions.  Its
-- queued files go, but that is no purge, and does not end its claim.
CALL busy_table('source');
SELECT directory('source') AS source, file_path AS data FROM lake.files('source') \gset
SELECT FROM lake.clone_table('source', 'lost');
SELECT directory('lost') AS lost, metadata_file('lost') AS last \gset
SELECT FROM put_file(:'lost' || '/metadata/stray', '');
CALL enqueue('lost', 'stray');
DROP TABLE source;
\setenv LOST :lost
\! mv "$LOST/metadata" "$LOST-moved" && mkdir -m 777 "$LOST/metadata"
UPDATE lake.iceberg_tables
SET table_name = 'found', metadata_location = replace(:'last', :'lost' || '/metadata', :'lost' || '-moved')
WHERE catalog_name = 'needed_files' AND table_name = 'lost';
CALL clean(NULL) \gset
SELECT (pg_stat_file(:'data', true)).size > 0, count(*) FROM lake.deletion_queue WHERE table_name = 'lost';
\! rm -r "$LOST/metadata" "$LOST-moved/stray" && mv "$LOST-moved" "$LOST/metadata"
UPDATE lake.iceberg_tables SET table_name = 'lost', metadata_location = :'last'
WHERE catalog_name = 'needed_files' AND table_name = 'found';
DROP TABLE lost;
CALL clean();
SELECT count(*) FROM files_in(:'source');

-- Another engine cannot take back a source.  Its last version can lack the tag, as it does here.
CALL busy_table('source');
SELECT metadata_file('source') AS untagged \gset
BEGIN;
SELECT FROM lake.clone_table('source', 'successor');
DROP TABLE source;
COMMIT;
BEGIN;
SET LOCAL lakefdw.deletion_delay = '1h';
SELECT cancels(:'untagged');
COMMIT;
DROP TABLE successor;
CALL clean();

-- Until the tag commits, another engine can remove the snapshot.  Dropping the source discards the
-- tag, but not that conflict.  The UPDATE stands for the engine's commit.
CALL busy_table('source');
SELECT metadata_file('source') AS without_snapshot \gset
INSERT INTO source VALUES (2);
SELECT try(format($$SELECT lake.clone_table('source', 'successor');
  UPDATE lake.iceberg_tables SET metadata_location = %L
  WHERE catalog_name = 'needed_files' AND table_name = 'source';
  DROP TABLE source$$, :'without_snapshot'));
DROP TABLE source;
CALL clean();

-- The tag of a clone that has ended is no obstacle if another engine registers an earlier version.
CALL busy_table('source');
SELECT metadata_file('source') AS untagged, directory('source') AS source \gset
SELECT FROM lake.clone_table('source', 'ended');
DROP TABLE ended;
CALL clean();
DROP TABLE source;
CALL register_unnoticed('needed_files', 'source', :'untagged');
CREATE FOREIGN TABLE source () SERVER needed_files OPTIONS (schema_changes 'lake', managed 'true');
SELECT FROM lake.create_tag('source', 'later');
SELECT blocked_by('source');
CALL clean();
DROP TABLE source;
CALL clean();
SELECT count(*) FROM files_in(:'source');

-- A copy in another directory replaces a purged source.  It has the clone's snapshot and tag, but
-- does not refer to the clone's files.
CALL make('original', 'id int', '', '{"write.metadata.compression-codec": "none"}');
CALL make('copy', 'id int', '', '{"write.metadata.compression-codec": "none"}');
INSERT INTO original VALUES (1);
INSERT INTO copy VALUES (1);
SELECT FROM lake.clone_table('original', 'left_behind');
SELECT directory('original') AS original, directory('copy') AS copy \gset
CALL edit('copy', '{table-uuid}', metadata('original') -> 'table-uuid');
CALL edit('copy', '{refs}', metadata('original') -> 'refs');
CALL edit('copy', '{snapshot-log}', '[]');
CALL edit('copy', '{metadata-log}', '[]');
CALL edit('copy', '{current-snapshot-id}', to_jsonb(head('original')));
CALL edit('copy', '{snapshots, 0, snapshot-id}', to_jsonb(head('original')));
DROP FOREIGN TABLE original, copy;
SELECT FROM lake.drop_table('needed_files', 'n.original', purge => true);
UPDATE lake.iceberg_tables SET table_name = 'original'
WHERE catalog_name = 'needed_files' AND table_name = 'copy';
CALL clean(NULL) \gset
SELECT :remaining > 0, is_intact('left_behind');

-- The tag alone protects them too, even after the copy has lost the name.
CREATE TEMP TABLE lost AS SELECT * FROM lake_private.snapshot_holds WHERE holder_name ~ 'left_behind';
DELETE FROM lake_private.snapshot_holds WHERE holder_name ~ 'left_behind';
CALL clean(NULL) \gset
UPDATE lake.iceberg_tables SET table_name = 'copy'
WHERE catalog_name = 'needed_files' AND table_name = 'original';
CALL clean(NULL) \gset
SELECT :remaining > 0, is_intact('left_behind');
INSERT INTO lake_private.snapshot_holds TABLE lost;
DROP TABLE left_behind, lost;
CALL clean();
SELECT count(*) FROM files_in(:'original');
SELECT FROM lake.drop_table('needed_files', 'n.copy');
\setenv COPY :copy
\! rm -r "$COPY"

-- A row that cannot be deleted does not prolong the claim, and a client cannot add one.
CALL busy_table('source');
SELECT directory('source') AS source, directory('stuck') AS stuck
FROM lake.clone_table('source', 'stuck') \gset
INSERT INTO stuck VALUES (2);
CREATE ROLE regress_needed;
GRANT USAGE ON SCHEMA needed_files TO regress_needed;
GRANT ALL ON stuck TO regress_needed;
GRANT EXECUTE ON FUNCTION lake.rest_request TO regress_needed;
SELECT jsonb_build_object('requirements', '[]'::jsonb, 'updates', jsonb_build_array(jsonb_build_object(
  'action', 'set-statistics', 'statistics', jsonb_build_object('snapshot-id', head('stuck'),
    'statistics-path', :'stuck' || '/data', 'file-size-in-bytes', 1, 'file-footer-size-in-bytes', 1,
    'blob-metadata', '[]'::jsonb)))) AS request \gset
SELECT try(format($$SET ROLE regress_needed;
  SELECT lake.rest_request('POST', '/v1/namespaces/needed_files/tables/stuck', %L)$$, :'request'));
SELECT FROM lake.rest_request('POST', '/v1/namespaces/needed_files/tables/stuck', :'request');
DROP TABLE source, stuck;
CALL clean();
SELECT count(*) FROM files_in(:'source');
DELETE FROM lake.deletion_queue WHERE table_name = 'stuck';
DROP OWNED BY regress_needed;

-- Another role's table proves nothing, since it could pose as the clone.
GRANT USAGE ON FOREIGN SERVER needed_files TO regress_needed;
CALL busy_table('source');
SELECT directory('source') AS source FROM lake.clone_table('source', 'given') \gset
ALTER TABLE given OWNER TO regress_needed;
DELETE FROM lake_private.snapshot_holds WHERE holder_name = 'needed_files.given';
DROP TABLE source, given;
CALL clean(NULL) \gset
CALL clean(NULL) \gset
SELECT :remaining > 0;
SELECT FROM lake.undrop_table('source');
SELECT FROM lake.drop_tag('source', clone_tag('source'));
DROP TABLE source;
CALL clean();
SELECT count(*) FROM files_in(:'source');

-- The state of a clone before its merge outlasts the deletion delay, until its retention ends.
CALL busy_table('source');
SELECT FROM lake.clone_table('source', 'merged');
INSERT INTO merged VALUES (2);
SELECT directory('merged') AS merged \gset
SELECT FROM lake.merge_table('merged');
SET lakefdw.deletion_delay = '3d';
UPDATE lake.deletion_queue SET queued_at = queued_at - interval '4d' WHERE table_name = 'merged';
CALL clean(NULL) \gset
SELECT count(*) > 0 FROM files_in(:'merged');
UPDATE lake_private.snapshot_holds SET kept_until = now() WHERE directory = :'merged';
CALL clean(NULL) \gset
SELECT count(*) FROM files_in(:'merged');
RESET lakefdw.deletion_delay;
DROP TABLE source, merged;
CALL clean();

-- A registered version gets the tags that it lacks, unless the transaction aborts.
CALL busy_table('source');
SELECT metadata_file('source') AS untagged, directory('source') AS source \gset
SELECT lake.clone_table('source', 'one'), lake.clone_table('source', 'two');
DROP FOREIGN TABLE source;
SELECT FROM lake.drop_table('needed_files', 'needed_files.source');
DELETE FROM lake.deletion_queue WHERE path = :'untagged';
SELECT count(*) AS before FROM files_in(:'source') \gset
BEGIN;
SELECT FROM lake.register_table('needed_files', 'needed_files.source', :'untagged');
ROLLBACK;
SELECT count(*) = :before FROM files_in(:'source');
SELECT FROM lake.register_table('needed_files', 'needed_files.source', :'untagged');
SELECT count(*) FROM jsonb_object_keys(metadata('source') -> 'refs') ref WHERE ref ~ 'clone';
CREATE FOREIGN TABLE source () SERVER needed_files OPTIONS (schema_changes 'lake', managed 'true');

-- ---- nothing stays forever ----

-- A table that another engine has created takes no orphans along.  They can be the files that an
-- earlier table in its directory has left to others.
CALL busy_table('first');
SELECT FROM lake.set_properties('first', '{"gc.enabled": "false"}');
SELECT directory('first') AS first, file_path AS data, directory('first') || '/metadata/00000-b.metadata.json' AS second,
  metadata('first') - '{snapshots, refs, snapshot-log, metadata-log, current-snapshot-id, properties}'::text[] ||
    jsonb_build_object('table-uuid', gen_random_uuid()) AS empty FROM lake.files('first') \gset
DROP TABLE first;
CALL clean();
SELECT FROM put_file(:'second', convert_to(:'empty', 'UTF8'));
INSERT INTO lake.iceberg_tables VALUES ('needed_files', 'n', 'second', :'second');
SELECT FROM lake.drop_table('needed_files', 'n.second', purge => true);
CALL clean();
SELECT path = :'data' FROM files_in(:'first') path;
\setenv FIRST :first
\! rm -r "$FIRST"

-- The files in a separate data directory go while the last version is still there.  The record of
-- the table's origin goes with that version.
CALL busy_table('apart');
SELECT directory('apart') AS apart, metadata('apart') ->> 'table-uuid' AS uuid \gset
SELECT FROM lake.set_properties('apart', jsonb_build_object('write.data.path', :'apart' || '-data'));
INSERT INTO apart VALUES (2);
DROP TABLE apart;
UPDATE lake_private.queued_deletions SET table_location = '' WHERE table_location = :'apart';
CALL clean(NULL) \gset
SELECT count(*) FROM pg_ls_dir(:'apart' || '-data', true, false);
SELECT count(*) FROM lake.table_directories WHERE table_name = :'uuid';
UPDATE lake_private.queued_deletions SET table_location = :'apart' WHERE table_uuid = :'uuid';
CALL clean();
SELECT count(*) FROM lake.table_directories WHERE table_name = :'uuid';

-- Version 0.9.0 recorded neither an origin nor a last version.  Its purge of a clone cannot be told
-- from a move, so the claim stays until a superuser ends it.
CALL busy_table('base');
SELECT FROM lake.clone_table('base', 'former');
SELECT directory('base') AS source, metadata('former') ->> 'table-uuid' AS uuid \gset
DROP TABLE base, former;
DELETE FROM lake.table_directories WHERE table_name = :'uuid';
UPDATE lake_private.queued_deletions SET written_at = NULL, is_redundant = NULL WHERE table_uuid = :'uuid';
CALL clean(NULL) \gset
SELECT is_dropped, (SELECT count(*) > 0 FROM files_in(:'source')) FROM lake.clones WHERE clone = 'needed_files.former';
UPDATE lake_private.snapshot_holds SET kept_until = '-infinity' WHERE holder_uuid = :'uuid';
CALL clean();
SELECT count(*) FROM files_in(:'source');

-- If a dropped table's name has passed to one in another warehouse, its files go only once its
-- server can read that one, and so tell them apart.
\! mkdir -m 777 "$LAKE_WORK/needed_elsewhere"
\set elsewhere :work '/needed_elsewhere'
CREATE SERVER needed_elsewhere FOREIGN DATA WRAPPER lakefdw
  OPTIONS (warehouse :'elsewhere', catalog_name 'needed_files');
CALL busy_table('migrated');
SELECT directory('migrated') AS former \gset
CREATE TABLE successor USING iceberg WITH (server = needed_elsewhere) AS TABLE migrated;
DROP TABLE migrated;
ALTER TABLE successor RENAME TO migrated;
CALL clean();
SELECT count(*) > 0 FROM files_in(:'former');
ALTER SERVER needed_files OPTIONS (allowed_locations :'elsewhere');
CALL clean();
SELECT count(*), (TABLE migrated) FROM files_in(:'former');
ALTER SERVER needed_files OPTIONS (DROP allowed_locations);

-- Queued files stay if their own table has moved to that warehouse, and needs them again.
ALTER SERVER needed_elsewhere OPTIONS (allowed_locations :'work');
CALL busy_table('relocated');
SELECT metadata_location AS earlier FROM lake.iceberg_tables WHERE table_name = 'relocated' \gset
TRUNCATE relocated;
SELECT FROM lake.expire_snapshots('relocated', now());
UPDATE lake.iceberg_tables SET metadata_location = :'earlier' WHERE table_name = 'relocated';
ALTER FOREIGN TABLE relocated OPTIONS (DROP managed);
DROP FOREIGN TABLE relocated;
IMPORT FOREIGN SCHEMA needed_files LIMIT TO (relocated) FROM SERVER needed_elsewhere
  INTO needed_files;
SELECT FROM lake.set_properties('relocated',
  jsonb_build_object('write.metadata.path', :'elsewhere' || '/relocated'));
CALL clean();
TABLE relocated;
DELETE FROM lake_private.queued_deletions WHERE table_name = 'relocated';
\! rm -r "$LAKE_WORK"/needed_files/*/relocated*
DROP SERVER needed_elsewhere CASCADE;

-- A dropped table takes its orphans along, but neither the files of others nor a table below it.
\! for d in "$LAKE_WORK"/needed_files/*/anchored*; do mkdir -m 777 -p "$d/in/metadata"; touch "$d/in/lakefdw-nested" "$d/in/metadata/00000-a.metadata.json"; done
\! for d in "$LAKE_WORK"/needed_files/*/tagged*; do touch "$d/data/notes.txt"; done
DROP TABLE listed, tagged, anchored, unread, paged, named, damaged, moved, revived, source, one, two;
CALL clean();
\! find "$LAKE_WORK"/needed_files -type f -printf '%f\n' | sort

DROP SCHEMA needed_files CASCADE;
DROP SERVER needed_files;
DROP ROLE regress_needed;
