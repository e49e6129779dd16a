-- Maintenance and cleanup of Delta tables.
\set name delta_maintenance
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/delta.psql
\set path :here '/m'
CREATE FOREIGN TABLE m (id int) SERVER :name OPTIONS (format 'delta', location :'path', create_if_missing 'true');
DO $$BEGIN FOR i IN 1..12 LOOP INSERT INTO m SELECT generate_series(1, 10); COMMIT; END LOOP; END$$;
SELECT data_files, metadata_bytes > 0, history_bytes, deletion_blocked_by FROM lake.table_health('m');
CALL lake.maintain('m');
SELECT data_files FROM lake.table_health('m');
SELECT count(*), sum(id) FROM m;
SELECT count(*), sum(id) FROM lake.at(NULL::m, 12);

-- lake.maintain does the same.  VACUUM and the worker need a property.
DO $$BEGIN FOR i IN 1..6 LOOP INSERT INTO m VALUES (0); COMMIT; END LOOP; END$$;
VACUUM m;
SELECT count(*) FROM lake.files('m');
CALL lake.maintain('m');
SELECT count(*) FROM lake.files('m');
SELECT FROM lake.set_properties('m', '{"lakefdw.maintenance.enabled": "maybe"}');
SELECT FROM lake.set_properties('m', '{"lakefdw.maintenance.enabled": "true"}');
SELECT h.* FROM lake.table_health('m') t, jsonb_each(to_jsonb(t)) h WHERE key ~ 'enabled';
SELECT count(*), sum(id) FROM m;

-- Expiration queues data files, but keeps the log for its own period.
SET lakefdw.deletion_delay = 0;
CREATE VIEW stored AS SELECT (SELECT count(*) FROM pg_ls_dir(here('m')) f WHERE f ~ 'parquet'),
  (SELECT string_agg(ltrim(f, '0'), ' ' ORDER BY f) FROM pg_ls_dir(here('m/_delta_log')) f WHERE f ~ '^0+(1|19|2.)[.]');
SELECT * FROM lake.expire_snapshots('m');
SELECT * FROM lake.expire_snapshots('m', now() + '1 min');
SELECT * FROM lake.expire_snapshots('m', now() + '1 min');
SELECT FROM lake.rollback_to_snapshot('m', 1);
SELECT FROM lake.revert_snapshot('m', 14);
-- Another engine restores a queued file.
SELECT a AS restored FROM actions('m', 1) a WHERE a ? 'add' \gset
CALL commit_as('m', 23, :'restored');
SELECT * FROM lake.process_deletions(:'name');
TABLE stored;
SELECT FROM lake.set_properties('m', '{"delta.logRetentionDuration": "interval 0 days", "delta.enableExpiredLogCleanup": "false"}');
SELECT FROM lake.expire_snapshots('m', now() + '1 min');
SELECT * FROM lake.process_deletions(:'name');
SELECT FROM lake.unset_properties('m', '{delta.enableExpiredLogCleanup}');
SELECT FROM lake.expire_snapshots('m', now() + '1 min');
SELECT * FROM lake.process_deletions(:'name');
TABLE stored;
-- Orphans include change data files.
\! cd "$HERE/m" && mkdir -m 777 _change_data && touch -d '9 days ago' _change_data/x.parquet y.parquet *.parquet _delta_log/*
SELECT replace(f, here(''), '') FROM lake.remove_orphan_files('m', dry_run => false) f ORDER BY 1;
SELECT FROM lake.set_properties('m', '{"gc.enabled": "false"}');
SELECT left(attempt($$SELECT lake.expire_snapshots('m')$$), 5);
SELECT FROM lake.unset_properties('m', '{gc.enabled}');
SELECT * FROM lake.process_deletions(:'name');
SELECT attempt($$SELECT lake.expire_snapshots('m', snapshot_ids => '{21}')$$);
INSERT INTO m VALUES (1);
SELECT count(*), sum(id) FROM m WHERE id::text <> '';

-- A shallow clone deletes none of its source's files, and protected checkpoints remain.
\set clone :here '/clone'
CREATE FOREIGN TABLE clone (id int) SERVER :name OPTIONS (format 'delta', location :'clone', create_if_missing 'true',
  properties '{"delta.checkpointInterval": "1", "delta.logRetentionDuration": "interval 0 days"}');
SELECT jsonb_set(:'restored', '{add,path}', to_jsonb(here('m/') || (:'restored'::jsonb #>> '{add,path}'))) AS borrowed,
       jsonb_set(a, '{metaData,configuration,delta.requireCheckpointProtectionBeforeVersion}', '"2"') AS protected
FROM actions('clone', 0) a WHERE a ? 'metaData' \gset
CALL commit_as('clone', 1, :'borrowed', :'protected');
TRUNCATE clone;
SELECT * FROM lake.expire_snapshots('clone', now() + '1 min');
SELECT * FROM lake.process_deletions(:'name');

-- An unknown writer feature stops all cleanup.
CALL commit_as('clone', 4, '{"protocol": {"minReaderVersion": 1, "minWriterVersion": 7, "writerFeatures": ["future"]}}');
SELECT attempt(format($$SELECT lake.%s('clone')$$, f)) FROM unnest('{expire_snapshots, remove_orphan_files}'::text[]) f;
DROP FOREIGN TABLE m, clone;
DELETE FROM lake_private.maintenance_runs;
