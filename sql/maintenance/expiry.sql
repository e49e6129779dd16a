-- Snapshot expiration, cleanup of old metadata files and orphan file removal.
-- Only unreferenced files may be queued for deletion.
DELETE FROM lake.deletion_queue;  -- metadata files of earlier tests
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/old"
SELECT :'work' || '/old' AS old \gset
CREATE SERVER old FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'old', catalog_name 'old');
CREATE TABLE old AS SELECT :'old' AS dir;
CREATE TABLE disk (path text);
-- Counts all files and queued files in a table's directory, by kind.
CREATE FUNCTION files(name text) RETURNS TABLE (kind text, files bigint, queued bigint) LANGUAGE plpgsql AS $$
BEGIN
  TRUNCATE disk;
  EXECUTE format('COPY disk FROM PROGRAM %L', format('find %s/t/%s -type f', dir, name)) FROM old;
  RETURN QUERY SELECT CASE WHEN d.path LIKE '%.json' THEN 'metadata' WHEN d.path LIKE '%/snap-%' THEN 'list'
      WHEN d.path LIKE '%.avro' THEN 'manifest' ELSE 'data' END,
    count(*), count(*) FILTER (WHERE EXISTS (SELECT FROM lake.deletion_queue q WHERE q.path = d.path))
  FROM disk d GROUP BY 1 ORDER BY 1;
END $$;
CREATE FUNCTION make(name text, properties text = '{}') RETURNS void LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('CREATE FOREIGN TABLE %I (id int, v int) SERVER old OPTIONS (namespace ''t'', "table" %1$L,
    create_if_missing ''true'', properties %L, location %L)', name,
    '{"write.delete.mode": "copy-on-write", "write.update.mode": "copy-on-write", "lakefdw.metadata.previous-versions-max": "100",
      "write.metadata.delete-after-commit.enabled": "false"}' || properties::jsonb, dir || '/t/' || name) FROM old;
END $$;
\echo == metadata files that drop out of the metadata log
SELECT make('logged', '{"lakefdw.metadata.previous-versions-max": "2"}');
INSERT INTO logged VALUES (1, 1);
INSERT INTO logged VALUES (2, 2);
INSERT INTO logged VALUES (3, 3);
INSERT INTO logged VALUES (4, 4);
SELECT * FROM files('logged') WHERE kind = 'metadata';
SELECT lake.set_properties('logged', '{"write.metadata.delete-after-commit.enabled": "true"}');
BEGIN;
INSERT INTO logged VALUES (5, 5);
INSERT INTO logged VALUES (6, 6);
COMMIT;
SELECT * FROM files('logged') WHERE kind = 'metadata';
SELECT * FROM lake.process_deletions('old');
SELECT count(*) FROM lake.metadata_log_entries('logged') m JOIN disk ON path = m.file;
SELECT * FROM files('logged') WHERE kind = 'metadata';
SELECT count(*) FROM logged;
-- Raising the limit retains one more metadata file.
SELECT lake.set_properties('logged', '{"lakefdw.metadata.previous-versions-max": "3"}');
SELECT count(*) FROM lake.deletion_queue;
INSERT INTO logged VALUES (7, 7);
SELECT count(*) FROM lake.deletion_queue;
\echo == expiring snapshots and their unreferenced files
-- five snapshots: two appends, a rewrite, a position delete, an append
SELECT make('t', '{"write.update.mode": "copy-on-write", "write.delete.mode": "merge-on-read", "lakefdw.metadata.previous-versions-max": "1",
  "write.metadata.delete-after-commit.enabled": "true"}');
INSERT INTO t SELECT g, 1 FROM generate_series(1, 10) g;
INSERT INTO t SELECT g, 2 FROM generate_series(11, 20) g;
UPDATE t SET v = 3 WHERE id = 1;
DELETE FROM t WHERE id = 20;
INSERT INTO t VALUES (21, 4);
-- Snapshot ids are random, so number the snapshots in commit order.
CREATE TABLE numbers AS SELECT row_number() OVER (ORDER BY committed_at) AS n, snapshot_id AS id FROM lake.snapshots('t');
CREATE FUNCTION number(ids bigint[]) RETURNS bigint[] LANGUAGE sql AS $$ SELECT coalesce(array_agg(n ORDER BY n), '{}') FROM numbers WHERE id = ANY (ids) $$;
CREATE FUNCTION expire(name regclass, older_than timestamptz = NULL, retain_last int = NULL, ids bigint[] = NULL, dry_run boolean = true,
  OUT data bigint, OUT positions bigint, OUT equality bigint, OUT manifests bigint, OUT lists bigint, OUT statistics bigint, OUT snapshots bigint[])
LANGUAGE sql AS $$
  SELECT deleted_data_files_count, deleted_position_delete_files_count, deleted_equality_delete_files_count, deleted_manifest_files_count,
    deleted_manifest_lists_count, deleted_statistics_files_count, number(expired_snapshot_ids)
  FROM lake.expire_snapshots($1, $2, $3, (SELECT array_agg(id) FROM numbers WHERE n = ANY ($4)), $5) $$;
-- No snapshot has reached the default maximum age of five days.
SELECT * FROM expire('t');
SELECT * FROM expire('t', now());
SELECT * FROM expire('t', now(), 3);
SELECT * FROM expire('t', ids => '{2,4}');
SELECT * FROM expire('t', (SELECT committed_at FROM lake.snapshots('t') JOIN numbers ON id = snapshot_id WHERE n = 3));
-- Table properties override the defaults.
BEGIN;
SELECT lake.set_properties('t', '{"history.expire.max-snapshot-age-ms": "1", "history.expire.min-snapshots-to-keep": "2"}');
SELECT pg_sleep(0.002);
SELECT * FROM expire('t');
ROLLBACK;
-- Branches and tags retain their snapshots.
BEGIN;
SELECT name FROM lake.create_tag('t', 'first', (SELECT id FROM numbers WHERE n = 1));
SELECT name FROM lake.create_tag('t', 'brief', (SELECT id FROM numbers WHERE n = 2), max_ref_age => interval '1 ms');
SELECT name FROM lake.create_branch('t', 'audit', (SELECT id FROM numbers WHERE n = 4), min_snapshots_to_keep => 2);
SELECT FROM pg_sleep(0.003) \gset
SELECT * FROM expire('t', now(), dry_run => false);
SELECT name FROM lake.refs('t');
COMMIT;
SELECT name, type FROM lake.refs('t') ORDER BY 1;
SELECT number(array_agg(snapshot_id)) FROM lake.snapshots('t');
SELECT count(*), sum(v) FROM lake.at(NULL::t, ref => 'first');
SELECT count(*), sum(v) FROM lake.at(NULL::t, ref => 'audit');
SELECT kind, files, queued FROM files('t');
\echo == expiration can be rolled back
SELECT count(*) AS queued FROM lake.deletion_queue \gset
SELECT lake.drop_branch('t', 'audit'), lake.drop_tag('t', 'first');
SELECT metadata_location AS pointer FROM lake.iceberg_tables WHERE catalog_name = 'old' AND table_name = 't' \gset
BEGIN;
SELECT * FROM expire('t', now(), dry_run => false);
SELECT count(*) > :queued FROM lake.deletion_queue;
SELECT number(array_agg(snapshot_id)) FROM lake.snapshots('t');
ROLLBACK;
SELECT metadata_location = :'pointer' FROM lake.iceberg_tables WHERE catalog_name = 'old' AND table_name = 't';
BEGIN;
INSERT INTO t VALUES (22, 5);
SAVEPOINT s;
SELECT * FROM expire('t', now(), dry_run => false);
ROLLBACK TO s;
COMMIT;
SELECT number(array_agg(snapshot_id)) FROM lake.snapshots('t');
\echo == with other changes in one transaction
BEGIN;
UPDATE t SET v = 0 WHERE id > 20;
SELECT * FROM expire('t', now(), dry_run => false);
DELETE FROM t WHERE id = 21;
COMMIT;
SELECT count(*), sum(v) FROM t;
SELECT deleted > 10 AS deleted, kept FROM lake.process_deletions('old');
SELECT count(*), sum(v) FROM t;
SELECT count(*) FROM lake.remove_orphan_files('t');
SELECT kind, files, queued FROM files('t');
\echo == files used only by a branch (76) and the previous metadata file (80) are kept
SELECT make('forked', '{"lakefdw.metadata.previous-versions-max": "1", "write.metadata.delete-after-commit.enabled": "true"}');
INSERT INTO forked SELECT g, 1 FROM generate_series(1, 10) g;
SELECT name FROM lake.create_branch('forked', 'dev', max_snapshot_age => '1 ms');
SET lakefdw.branch = 'dev';
DELETE FROM forked WHERE id = 1;
UPDATE forked SET v = 2 WHERE id = 2;
RESET lakefdw.branch;
UPDATE forked SET v = 3;
INSERT INTO forked VALUES (11, 3);
SELECT deleted_data_files_count, array_length(expired_snapshot_ids, 1) FROM lake.expire_snapshots('forked', now() + '1 min');
SELECT kept FROM lake.process_deletions('old');
SELECT count(*), sum(v) FROM forked;
SELECT count(*), sum(v) FROM lake.at(NULL::forked, ref => 'dev');
SELECT kind, files, queued FROM files('forked');
SELECT count(*) FROM lake.metadata_log_entries('forked');
\echo == error cases
\set VERBOSITY default
SELECT lake.expire_snapshots('t', retain_last => 0);
SELECT lake.expire_snapshots('t', '-infinity');
SELECT lake.expire_snapshots('t', snapshot_ids => '{NULL}');
\set VERBOSITY terse
SELECT lake.expire_snapshots('t', snapshot_ids => '{1}');
\set VERBOSITY default
DO $$BEGIN
  PERFORM lake.expire_snapshots('t', snapshot_ids => ARRAY[(SELECT snapshot_id FROM lake.refs('t') WHERE name = 'main')]);
EXCEPTION WHEN object_not_in_prerequisite_state THEN
  RAISE NOTICE '%', regexp_replace(SQLERRM, '\d+', 'ID');
END$$;
SELECT lake.set_properties('t', '{"gc.enabled": "false"}');
SELECT lake.expire_snapshots('t', dry_run => true);
SELECT lake.set_properties('t', '{"gc.enabled": "true"}');
\set VERBOSITY terse
UPDATE lake.catalog_identity SET timeline = timeline + 1;
SELECT lake.expire_snapshots('t');
SET client_min_messages = error;  -- other tests leave broken tables
SELECT lake.claim_catalog();
RESET client_min_messages;
BEGIN READ ONLY;
SELECT lake.expire_snapshots('t');
ROLLBACK;
CREATE ROLE sweeper;
GRANT SELECT, INSERT, UPDATE, DELETE, TRUNCATE ON t TO sweeper;
SET ROLE sweeper;
SELECT lake.expire_snapshots('t');
RESET ROLE;
\echo == only the owner of the server can expire snapshots of the last hour
GRANT ALL ON FOREIGN SERVER old TO sweeper;
GRANT CREATE ON SCHEMA public TO sweeper;
ALTER SERVER old OPTIONS (ADD mapping 'usage');
ALTER FOREIGN TABLE t OWNER TO sweeper;
GRANT SELECT ON numbers TO sweeper;
SET ROLE sweeper;
SELECT * FROM expire('t', dry_run => false);
\set VERBOSITY default
SELECT * FROM lake.expire_snapshots('t', now(), dry_run => true);
SELECT * FROM lake.expire_snapshots('t', now() - interval '59 minutes', dry_run => true);
\set VERBOSITY terse
SELECT * FROM expire('t', now() - interval '61 minutes');
SELECT lake.set_properties('t', '{"history.expire.max-snapshot-age-ms": "1"}');
SELECT * FROM expire('t');
RESET ROLE;
GRANT :"USER" TO sweeper;
SET ROLE sweeper;
SELECT array_length(expired_snapshot_ids, 1) FROM lake.expire_snapshots('t');
RESET ROLE;
REVOKE :"USER" FROM sweeper;
\echo == corrupt snapshots can be expired
SELECT make('hurt');
INSERT INTO hurt VALUES (1, 1);
INSERT INTO hurt VALUES (2, 2);
UPDATE hurt SET v = 0;
SELECT path AS manifest FROM lake.manifests('hurt', snapshot => (SELECT min(snapshot_id) FROM (SELECT snapshot_id FROM lake.snapshots('hurt')
  ORDER BY committed_at LIMIT 1) s)) \gset
COPY (SELECT 'no manifest') TO :'manifest';
SELECT deleted_data_files_count, deleted_manifest_files_count, deleted_manifest_lists_count FROM lake.expire_snapshots('hurt', now() + '1 min');
SELECT * FROM hurt ORDER BY 1;
SELECT count(*) FROM lake.remove_orphan_files('hurt', dry_run => false);
\echo == a Spark table in a file catalog, with path_map
\! cp -r "$LAKE_DIR/shop" "$LAKE_WORK/old" && chmod -R a+rwX "$LAKE_WORK/old/shop"
\set map 'file:///srv/lake=' :old
CREATE SERVER old_files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse :'old', path_map :'map');
CREATE FOREIGN TABLE spark_orders () SERVER old_files OPTIONS (namespace 'shop', "table" 'orders');
SELECT count(*), sum(id) FROM spark_orders;
SELECT name, type FROM lake.refs('spark_orders') ORDER BY 1;
SELECT * FROM expire('spark_orders');
SELECT deleted_data_files_count, deleted_manifest_files_count, array_length(expired_snapshot_ids, 1)
  FROM lake.expire_snapshots('spark_orders', now());
SELECT kind, count(*) FROM lake.deletion_queue WHERE path LIKE (SELECT dir FROM old) || '/shop/orders/%' GROUP BY 1 ORDER BY 1;
SELECT deleted > 0 AS deleted, kept FROM lake.process_deletions('old_files');
SELECT count(*), sum(id) FROM spark_orders;
SELECT r.name, count(*) FROM lake.refs('spark_orders') r, lake.at(NULL::spark_orders, ref => r.name) GROUP BY 1 ORDER BY 1;
\! touch -d '4 days ago' "$LAKE_WORK"/old/shop/orders/data/x "$LAKE_WORK"/old/shop/orders/metadata/* && find "$LAKE_WORK/old/shop/orders/data" -type f -exec touch -d '4 days ago' '{}' +
SELECT * FROM lake.remove_orphan_files('spark_orders') ORDER BY 1;
\echo == orphans
SELECT make('litter', '{"write.delete.mode": "merge-on-read"}');
INSERT INTO litter SELECT g, g FROM generate_series(1, 10) g;
DELETE FROM litter WHERE id = 3;
-- Our own transactions leave no orphans, even if they roll back.
BEGIN;
INSERT INTO litter VALUES (11, 11);
SAVEPOINT s;
INSERT INTO litter VALUES (12, 12);
ROLLBACK TO s;
COMMIT;
BEGIN;
UPDATE litter SET v = 0;
ROLLBACK;
CREATE VIEW orphans AS SELECT regexp_replace(substr(orphan_file_location, length(dir) + 1), 'lakefdw-\w+-\d+-\w+', 'OWN') AS file
  FROM old, lake.remove_orphan_files('litter') ORDER BY 1;
SELECT * FROM orphans;
-- Files of other writers become orphans with age.  Our own do so as soon as
-- their transaction has ended.
CREATE PROCEDURE run(command text) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('COPY (SELECT) TO PROGRAM %L', format('cat >/dev/null; cd %s/t/litter && %s', dir, command)) FROM old;
END $$;
CREATE FUNCTION own(writer text) RETURNS text LANGUAGE sql AS
  $$ SELECT format('lakefdw-%s-%s-0123456789abcdef', lpad(to_hex(system_identifier), 16, '0'), writer) FROM pg_control_system() $$;
CALL run(format('touch data/young.parquet data/%s-00000.parquet metadata/snap-7-1-%1$s.avro data/.%1$s-00002.parquet.00.tmp',
  own('3')));
CALL run('touch data/lakefdw-0123456789abcdef-3-0123456789abcdef-00000.parquet');
CALL run('mkdir -p data/_part=1 _hidden inner/metadata inner/data && touch -d "4 days ago" data/old.parquet metadata/old.avro _hidden/x .x.crc '
  || 'data/_part=1/x inner/metadata/v1.metadata.json inner/data/x metadata/version-hint.text');
SELECT * FROM orphans;
BEGIN;
SELECT count(*) FROM lake.remove_orphan_files('litter', dry_run => false);
SELECT * FROM orphans;
SELECT kind, count(*), bool_and(server = 'old') FROM lake.deletion_queue WHERE path LIKE '%/litter/%' GROUP BY 1 ORDER BY 1;
ROLLBACK;
SELECT count(*) FROM orphans;
-- An explicit older_than applies to our own files too.
CALL run('touch -d "6 days ago" metadata/old.avro');
SELECT count(*) FROM lake.remove_orphan_files('litter', now() - interval '5 days');
SELECT count(*) FROM lake.remove_orphan_files('litter', location => (SELECT dir || '/t/litter/metadata' FROM old));
-- A listing that begins inside a nested table would not see that table's metadata.
DO $$ BEGIN
  PERFORM lake.remove_orphan_files('litter', location => (SELECT dir || '/t/litter/inner/data' FROM old));
EXCEPTION WHEN object_not_in_prerequisite_state THEN
  RAISE WARNING 'refused';
END $$;
\echo == files of a running transaction are not orphans
BEGIN;
SELECT pid::bigint << 32 | split_part(virtualxid, '/', 2)::bigint AS writer
  FROM pg_locks WHERE pid = pg_backend_pid() AND locktype = 'virtualxid' \gset
CALL run(format('touch -d "9 days ago" data/%s-00000.parquet', own(:'writer')));
SELECT count(*) FROM orphans;
COMMIT;
SELECT count(*) FROM orphans;
\echo == files of other tables are not orphans
SELECT make('guest');
INSERT INTO guest VALUES (1, 1);
UPDATE lake.iceberg_tables SET metadata_location = replace(metadata_location, '/t/guest/', '/t/litter/guest/') WHERE table_name = 'guest';
CALL run('mkdir guest && cp -r ../guest/metadata guest/ && sed -i s,/t/guest,/t/litter/guests,g guest/metadata/*.json && mkdir -p guests/data '
  || '&& touch -d "4 days ago" guests/data/x guest/x');
CREATE FOREIGN TABLE guest2 () SERVER old OPTIONS (namespace 't', "table" 'guest');
DROP FOREIGN TABLE guest2;
SELECT * FROM orphans WHERE file LIKE '%guest%';
SELECT lake.drop_table('old', 't.guest');
SELECT * FROM orphans WHERE file LIKE '%guest%';
\set VERBOSITY sqlstate
BEGIN;
UPDATE lake.iceberg_tables SET metadata_location = metadata_location || '.gone' WHERE table_name = 'hurt';
SELECT count(*) FROM orphans;
ROLLBACK;
\set VERBOSITY terse
\echo == error cases
\set VERBOSITY default
INSERT INTO lake.iceberg_tables SELECT 'old', 't', 'twin', metadata_location FROM lake.iceberg_tables WHERE table_name = 'litter';
CREATE FOREIGN TABLE twin () SERVER old OPTIONS (namespace 't', "table" 'twin');
DROP FOREIGN TABLE twin;
SELECT count(*) FROM orphans;
SELECT lake.drop_table('old', 't.twin');
SELECT lake.remove_orphan_files('litter', now() - interval '23 hours');
SELECT lake.remove_orphan_files('litter', 'infinity');
SELECT lake.remove_orphan_files('litter', location => '/etc');
SELECT lake.remove_orphan_files(NULL);
\set VERBOSITY terse
BEGIN;
INSERT INTO litter VALUES (1, 1);
SELECT lake.remove_orphan_files('litter');
ROLLBACK;
BEGIN READ ONLY;
SELECT lake.remove_orphan_files('litter');
ROLLBACK;
SELECT lake.set_properties('litter', '{"gc.enabled": "false"}');
SELECT lake.remove_orphan_files('litter');
SELECT lake.set_properties('litter', '{"gc.enabled": "true"}');
UPDATE lake.catalog_identity SET timeline = timeline + 1;
SELECT lake.remove_orphan_files('litter');
SET client_min_messages = error;  -- other tests leave broken tables
SELECT lake.claim_catalog();
RESET client_min_messages;
GRANT SELECT, INSERT, UPDATE, DELETE, TRUNCATE ON litter TO sweeper;
SET ROLE sweeper;
SELECT lake.remove_orphan_files('litter');
RESET ROLE;
ALTER FOREIGN TABLE litter OWNER TO sweeper;
SET ROLE sweeper;
SELECT count(*) FROM lake.remove_orphan_files('litter');
SELECT lake.remove_orphan_files('litter', location => '/etc');
RESET ROLE;
\echo == deleting the orphans
SELECT count(*) FROM lake.remove_orphan_files('litter', dry_run => false);
SELECT deleted > 5 AS deleted, kept FROM lake.process_deletions('old');
SELECT count(*) FROM orphans;
SELECT count(*), sum(v) FROM litter;
SELECT deletes.n, data.n FROM (SELECT count(*) n FROM lake.delete_files('litter')) deletes, (SELECT count(*) n FROM lake.data_files('litter')) data;
SET client_min_messages = warning;
DROP SERVER old, old_files CASCADE;
DELETE FROM lake.deletion_queue;
DROP FUNCTION files, make, own, expire, number;
DROP PROCEDURE run;
DROP TABLE old, disk, numbers;
DROP OWNED BY sweeper;
DROP ROLE sweeper;
