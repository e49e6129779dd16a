-- Which files maintenance rewrites: lakefdw.purge-after-ms, and tiers of small files
\getenv srcdir PG_ABS_SRCDIR
\set test purge
\i :srcdir/sql/include/undo.psql
SET client_min_messages = warning;
CREATE FUNCTION stored(rel regclass) RETURNS text
  RETURN (SELECT string_agg(record_count::text, ' ' ORDER BY record_count) FROM lake.data_files(rel));
-- Makes the property reach back to a time.
CREATE FUNCTION purge_since(rel regclass, since timestamptz) RETURNS void
  RETURN lake.set_properties(rel, jsonb_build_object('lakefdw.purge-after-ms',
    (extract(epoch FROM clock_timestamp() - since) * 1000)::bigint::text));

CREATE TABLE t USING iceberg AS SELECT g AS id FROM generate_series(1, 1000) g;
INSERT INTO t SELECT generate_series(2001, 2500);
DELETE FROM t WHERE id = 1;
SELECT FROM lake.clone_table('t', 'c');
CALL lake.maintain('t');
SELECT stored('t');

-- Young files wait.  An old one is rewritten once.
SELECT FROM lake.set_properties('t', '{"lakefdw.purge-after-ms": "3600000"}');
CALL lake.maintain('t');
SELECT stored('t');
SELECT FROM lake.set_properties('t', '{"lakefdw.purge-after-ms": "0"}');
SELECT recommended_actions FROM lake.table_health('t');
CALL lake.maintain('t');
SELECT stored('t'), recommended_actions FROM lake.table_health('t');

-- The entry of the removed file does not keep the deleted row's value as a bound.
SELECT status, data_file -> 'record_count', readable_metrics -> 'id' -> 'lower_bound'
FROM lake.entries('t') WHERE data_file ->> 'content' = '0' ORDER BY 1, 2;

-- A file that is older than the history is due.
SELECT FROM lake.set_properties('t', '{"lakefdw.purge-after-ms": "3600000"}');
DELETE FROM t WHERE id = 2;
CALL lake.maintain('t');
SELECT stored('t');
SELECT FROM lake.expire_snapshots('t', now());
CALL lake.maintain('t');
SELECT stored('t'), sum(id) FROM t;

-- A clone purges only its own files.
SELECT FROM lake.set_properties('c', '{"lakefdw.purge-after-ms": "0"}');
DELETE FROM c WHERE id = 5;
CALL lake.maintain('c');
SELECT stored('c');
INSERT INTO c SELECT generate_series(3001, 3100);
DELETE FROM c WHERE id = 3005;
CALL lake.maintain('c');
SELECT stored('c');

-- What keeps the rows
SELECT FROM lake.create_tag('t', 'now');
SELECT retained_by FROM lake.table_health('t');
SELECT FROM lake.create_branch('t', 'b');
DELETE FROM t WHERE id = 3;
ALTER TABLE c RENAME TO "C 2";
SELECT unnest(retained_by) FROM lake.table_health('t');
DROP TABLE "C 2";
SELECT retained_by[2] FROM lake.table_health('t');
-- The tag of a released hold keeps nothing, since the next expiration removes it.
SET lakefdw.deletion_delay = 0;
SELECT FROM lake.process_deletions('purge');
RESET lakefdw.deletion_delay;
SELECT retained_by FROM lake.table_health('t');
SELECT count(*) FROM lake.refs('t') WHERE name LIKE 'lakefdw-clone-%';

-- Every reason of the expiration is named, also for snapshots in segments.
CREATE TABLE kept USING iceberg AS SELECT generate_series(1, 9) AS id;
CREATE VIEW reasons AS SELECT retained_by FROM lake.table_health('kept');
SELECT head('kept') AS first \gset
SELECT FROM lake.set_properties('kept', '{"lakefdw.snapshot-limit": "1"}');
DELETE FROM kept WHERE id = 1;
DELETE FROM kept WHERE id = 2;
CALL lake.maintain('kept');
TABLE reasons;
BEGIN;
SELECT FROM lake.set_properties('kept', '{"history.expire.min-snapshots-to-keep": "2", "gc.enabled": "false"}');
TABLE reasons;
ROLLBACK;
BEGIN;
SELECT FROM lake.replace_branch('kept', 'main', ref => 'main', max_snapshot_age => '1 day');
TABLE reasons;
ROLLBACK;
BEGIN;
SELECT FROM lake.create_branch('kept', 'at_head', min_snapshots_to_keep => 3);
TABLE reasons;
ROLLBACK;
CREATE FOREIGN TABLE pinned () SERVER purge OPTIONS (namespace 'purge', "table" 'kept', snapshot :'first');
TABLE reasons;
SELECT FROM lake.clone_table('kept', 'kept_clone');
SELECT retained_by FROM lake.table_health('kept_clone');
DELETE FROM kept_clone WHERE id = 3;
SELECT retained_by FROM lake.table_health('kept_clone');

-- An erased partition value leaves the manifests and the names of directories too.
CREATE PROCEDURE partitioned(name text) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('CREATE TABLE %I (id int PRIMARY KEY, who text) USING iceberg
    WITH (partition_by = ''who, bucket(2, id)'')', name);
  PERFORM lake.set_properties(name, '{"write.manifest.compression-codec": "uncompressed"}');
  EXECUTE format('INSERT INTO %I VALUES (1, ''erased''), (2, ''stays'')', name);
END $$;
CALL partitioned('by_hand');
DELETE FROM by_hand WHERE id = 1;
CALL partitioned('by_worker');
DELETE FROM by_worker WHERE who = 'erased';
SELECT FROM lake.rewrite_data_files('by_hand', options => '{"delete-file-threshold": 1}');
SELECT FROM lake.set_properties('by_worker', '{"lakefdw.purge-after-ms": "3600000"}');
SELECT recommended_actions FROM lake.table_health('by_worker');
SELECT FROM lake.set_properties('by_worker', '{"lakefdw.purge-after-ms": "0"}');
CALL lake.maintain('by_worker');
SELECT recommended_actions FROM lake.table_health('by_worker');
SELECT FROM lake.expire_snapshots('by_hand', now());
SELECT FROM lake.expire_snapshots('by_worker', now());
SELECT FROM lake.process_deletions('purge');
\! cd "$LAKE_WORK"/purge/purge && find by_* -name 'who=*' | sed 's/.*who=//' && grep -rl erased by_* | wc -l
INSERT INTO by_hand VALUES (1, 'erased');
SELECT * FROM by_hand ORDER BY id;

-- The commits that tell a file's age can be in segments.
CREATE TABLE busy (id int) USING iceberg;
SELECT FROM lake.set_properties('busy',
  '{"lakefdw.snapshot-limit": "2", "lakefdw.purge-after-ms": "3600000"}');
INSERT INTO busy SELECT generate_series(1, 1000);
DO $$ BEGIN FOR i IN 1..8 LOOP DELETE FROM busy WHERE id = i; COMMIT; END LOOP; END $$;
CALL lake.maintain('busy');
CALL lake.maintain('busy');
SELECT stored('busy'), count(*) FROM lake.properties('busy') WHERE key = 'lakefdw.history-index';
SELECT FROM purge_since('busy', (SELECT min(committed_at) FROM lake.snapshots('busy')));
CALL lake.maintain('busy');
SELECT stored('busy');

SELECT try($$SELECT lake.set_properties('t', '{"lakefdw.purge-after-ms": "-1"}')$$);
CREATE TABLE d (id int) USING delta;
SELECT try($$SELECT lake.set_properties('d', '{"lakefdw.purge-after-ms": "1"}')$$);

-- Compaction leaves a file of a few hundred kilobytes alone until as much has been added.
CREATE TABLE tiers USING iceberg AS SELECT md5(g::text) AS v FROM generate_series(1, 10000) g;
DO $$ BEGIN FOR i IN 1..6 LOOP INSERT INTO tiers VALUES (i); COMMIT; END LOOP; END $$;
CALL lake.maintain('tiers');
SELECT stored('tiers');
DO $$ BEGIN FOR i IN 1..4 LOOP
  INSERT INTO tiers SELECT md5(i || ' ' || g) FROM generate_series(1, 3000) g;
  COMMIT;
END LOOP; END $$;
CALL lake.maintain('tiers');
SELECT stored('tiers');

DROP SCHEMA purge CASCADE;
DROP SERVER purge CASCADE;
