-- The deletion queue: lake.process_deletions, its path and privilege checks,
-- and lake.claim_catalog.
TRUNCATE lake_private.queued_deletions;  -- so that rows are processed in the order of their insertion
\getenv work LAKE_WORK
\set VERBOSITY terse
CREATE SERVER bin FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SERVER other_bin FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE TABLE bin AS SELECT :'work' || '/bin' AS dir;
\! mkdir -p "$LAKE_WORK/bin/sub" "$LAKE_WORK/outside"
-- Creates files and queues them for deletion.
CREATE FUNCTION throw_away(names text[], server name = 'bin') RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  name text;
BEGIN
  FOREACH name IN ARRAY names LOOP
    EXECUTE format('COPY (SELECT) TO %L', dir || '/' || name) FROM bin;
  END LOOP;
  INSERT INTO lake.deletion_queue (server, path, kind, table_location, metadata_directory)
    SELECT $2, dir || '/' || n, 'data', dir, dir || '/metadata' FROM bin, unnest(names) n;
END $$;
CREATE VIEW files AS SELECT coalesce(string_agg(f, ' ' ORDER BY f), '') AS files
  FROM bin, pg_ls_dir(dir) f WHERE f <> 'sub';
\echo == files are deleted only after the queueing transaction commits
BEGIN;
SELECT throw_away('{a,b,c,d}');
SELECT * FROM lake.process_deletions();
COMMIT;
SELECT * FROM files;
SELECT * FROM lake.process_deletions('bin', 0);
SELECT * FROM lake.process_deletions('other_bin');
SELECT * FROM lake.process_deletions('bin', 1);
SELECT count(*) FROM lake.deletion_queue;
SELECT * FROM lake.process_deletions(max_files => 2);
SELECT * FROM lake.process_deletions('bin', NULL);
SELECT * FROM lake.process_deletions();
SELECT * FROM files;
\echo == a rollback restores the queue entries, but not the files
SELECT throw_away('{a,b}');
BEGIN;
SELECT * FROM lake.process_deletions();
ROLLBACK;
SELECT * FROM files;
SELECT count(*) FROM lake.deletion_queue;
SELECT * FROM lake.process_deletions();
\echo == files that cannot be deleted stay queued and do not block others
SELECT throw_away('{a,b}');
\! cd "$LAKE_WORK" && touch outside/precious && ln -s ../outside bin/link && ln -s ../outside/precious bin/alias
ALTER SERVER bin OPTIONS (SET warehouse '/nowhere', ADD allowed_locations '/nowhere/else');
SET client_min_messages = error;
SELECT * FROM lake.process_deletions('bin');
RESET client_min_messages;
SELECT * FROM files;
SELECT dir FROM bin \gset
ALTER SERVER bin OPTIONS (SET warehouse :'dir', DROP allowed_locations);
INSERT INTO lake.deletion_queue (server, path, kind, table_location, metadata_directory)
SELECT coalesce(server, 'bin'), path, 'data', dir, dir || '/metadata' FROM bin,
  LATERAL (VALUES (NULL, '/etc/passwd'), (NULL, 'relative'), (NULL, ''), (NULL, 's3://bucket/x'),
    ('no_server', '/etc/passwd')) v (server, path);
SELECT * FROM lake.process_deletions();
SELECT * FROM files;
DELETE FROM lake.deletion_queue;
INSERT INTO lake.deletion_queue (server, path, kind, table_location, metadata_directory)
SELECT 'bin', dir || path, 'data', dir, dir || '/metadata' FROM bin,
  unnest('{/../outside/precious,/link/precious,/sub,/sub/../../outside/precious,/alias}'::text[]) path;
SET client_min_messages = error;
SELECT * FROM lake.process_deletions();
RESET client_min_messages;
SELECT replace(path, dir, '') AS path FROM lake.deletion_queue, bin ORDER BY 1;
-- The symbolic link is deleted, but its target is not.
SELECT files, (pg_stat_file(dir || '/../outside/precious')).size FROM files, bin;
DELETE FROM lake.deletion_queue;
INSERT INTO lake.deletion_queue (server, path, kind, table_location, metadata_directory)
SELECT 'bin', '/etc/' || i, 'data', dir, dir || '/metadata' FROM bin, generate_series(1, 13) i;
SELECT * FROM lake.process_deletions();
-- A problem that concerns the whole directory is reported once.
UPDATE lake.deletion_queue SET table_location = '', path = 's3://bucket' || path;
SELECT * FROM lake.process_deletions();
DELETE FROM lake.deletion_queue;
\echo == privileges
SELECT throw_away('{a}'), throw_away('{b}', 'other_bin');
CREATE ROLE bin_owner;
CREATE ROLE bin_user;
GRANT bin_owner TO bin_user;
GRANT pg_read_server_files TO bin_owner;
GRANT USAGE ON FOREIGN DATA WRAPPER lakefdw TO bin_owner;
GRANT SELECT ON lake.iceberg_tables, lake.iceberg_namespace_properties TO bin_owner;
ALTER SERVER other_bin OWNER TO bin_owner;
SET ROLE bin_user;
SELECT * FROM lake.process_deletions('bin');
SET client_min_messages = error;
SELECT * FROM lake.process_deletions();
RESET client_min_messages;
RESET ROLE;
GRANT pg_write_server_files TO bin_owner;
SET ROLE bin_user;
SELECT * FROM lake.process_deletions();
SELECT * FROM lake.process_deletions('other_bin');
SELECT * FROM lake.process_deletions('no_server');
SELECT * FROM lake.deletion_queue;
INSERT INTO lake.deletion_queue (server, path, kind) VALUES ('other_bin', '/etc/passwd', 'data');
DELETE FROM lake.deletion_queue;
SELECT lake.release_catalog();
SELECT lake.claim_catalog();
RESET ROLE;
SELECT * FROM files;
SELECT * FROM lake.process_deletions('bin', -1);
BEGIN READ ONLY;
SELECT * FROM lake.process_deletions();
ROLLBACK;
BEGIN READ ONLY;
SELECT lake.claim_catalog();
ROLLBACK;
\echo == a copy of the database does not delete files
\set VERBOSITY default
SELECT count(*), bool_and(i.system_identifier = s.system_identifier), bool_and(datname = current_database()),
  bool_and(timeline = timeline_id), bool_and(claimed_at < now())
FROM lake.catalog_identity i, pg_control_system() s, pg_control_checkpoint(), pg_database d WHERE d.oid = i.database_oid;
BEGIN;
UPDATE lake.catalog_identity SET system_identifier = system_identifier + 1;
SELECT * FROM lake.process_deletions();
ROLLBACK;
BEGIN;
UPDATE lake.catalog_identity SET database_oid = 1;
SELECT * FROM lake.process_deletions();
ROLLBACK;
BEGIN;
UPDATE lake.catalog_identity SET timeline = 7;
SELECT * FROM lake.process_deletions();
ROLLBACK;
-- Restoring a dump adds a second row.
INSERT INTO lake.catalog_identity SELECT 1, database_oid, timeline, claimed_at FROM lake.catalog_identity;
SELECT * FROM lake.process_deletions();
SELECT lake.release_catalog();
SELECT * FROM lake.process_deletions();
SELECT * FROM files;
INSERT INTO lake.catalog_identity VALUES (1, 2, 3, now());
SET client_min_messages = error;  -- other tests leave broken tables
SELECT lake.claim_catalog() FROM generate_series(1, 2);
RESET client_min_messages;
SELECT count(*) FROM lake.catalog_identity;
SELECT * FROM lake.process_deletions();
SELECT * FROM files;
DROP SERVER bin, other_bin;
DROP VIEW files;
DROP FUNCTION throw_away(text[], name);
DROP TABLE bin;
DROP OWNED BY bin_owner;
DROP ROLE bin_owner, bin_user;
