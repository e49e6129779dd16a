-- History segments beside other engines, branches, pinned snapshots and forged files
\getenv srcdir PG_ABS_SRCDIR
\set test segments_faults
\i :srcdir/sql/include/undo.psql
DROP FUNCTION try;
\i :srcdir/sql/include/edit_metadata.psql
\set VERBOSITY terse
SET client_min_messages = warning;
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
  PERFORM lake.set_properties(name, '{"lakefdw.snapshot-limit": "2", "write.wap.enabled": "true",
    "write.metadata.compression-codec": "none"}');
  EXECUTE format('INSERT INTO %I VALUES (1)', name);
END $$;
CREATE FUNCTION has_segments(rel regclass) RETURNS boolean
  RETURN EXISTS (SELECT FROM lake.properties(rel) WHERE key = 'lakefdw.history-index');
CREATE FUNCTION is_listed(rel regclass, id bigint) RETURNS boolean
  RETURN id IN (SELECT snapshot_id FROM lake.snapshots(rel));

-- After another engine's expiration, neither the metadata nor a list has all files of the segments.
CALL busy_table('a');
SELECT head('a') AS first \gset
SELECT FROM lake.create_tag('a', 'old');
DELETE FROM a;
CALL work('a');
SELECT FROM lake.drop_tag('a', 'old');
CALL edit('a', '{snapshots}', jsonb_path_query_array(metadata('a'),
  '$.snapshots[*] ? (@."snapshot-id" == $."current-snapshot-id")'));
\! for d in "$LAKE_WORK"/segments_faults/*/a*/data; do touch -d 2020-01-01 "$d/stray.parquet"; done
SELECT count(*) FROM lake.remove_orphan_files('a', dry_run => false) f WHERE f::text ~ 'stray';
SELECT kept FROM lake.process_deletions('segments_faults');
SELECT * FROM lake.at(NULL::a, :first);

-- A wap.id is published once, unless that has been rolled back.
CALL busy_table('w');
SELECT head('w') AS first \gset
SET lakefdw.wap_id = 'job';
INSERT INTO w VALUES (2);
RESET lakefdw.wap_id;
SELECT rows_added FROM lake.publish_changes('w', 'job');
CALL work('w');
SET lakefdw.wap_id = 'job';
INSERT INTO w VALUES (2);
RESET lakefdw.wap_id;
SELECT try($$SELECT lake.publish_changes('w', 'job')$$);
SELECT snapshot_id AS staged FROM lake.snapshots('w') ORDER BY committed_at DESC LIMIT 1 \gset
SELECT try(format($$SELECT lake.cherrypick_snapshot('w', %s)$$, :staged));
SELECT FROM lake.rollback_to_snapshot('w', :first);
SELECT rows_added FROM lake.cherrypick_snapshot('w', :staged);

-- A branch's retention covers its ancestors in segments.
CALL busy_table('b');
SELECT head('b') AS first \gset
CALL work('b');
SELECT FROM lake.create_branch('b', 'by_age', max_snapshot_age => '1 day');
SELECT FROM lake.expire_snapshots('b', now());
SELECT is_listed('b', :first);
SELECT FROM lake.create_branch('b', 'by_count', min_snapshots_to_keep => 100);
SELECT lake.drop_branch('b', 'by_age');
SELECT FROM lake.expire_snapshots('b', now());
SELECT kept FROM lake.process_deletions('segments_faults');
SELECT * FROM lake.at(NULL::b, :first);
SELECT FROM lake.replace_branch('b', 'by_count', min_snapshots_to_keep => 1);
SELECT FROM lake.expire_snapshots('b', now());
SELECT is_listed('b', :first), has_segments('b');

-- A pinned snapshot returns to the metadata when its segment expires.  A later segment still lists
-- its data file, which must survive that one too.
CALL busy_table('p');
SELECT head('p') AS first \gset
SELECT FROM lake.set_properties('p', '{"lakefdw.snapshot-limit": "1"}');
CALL work('p', 3);
DELETE FROM p;
CALL work('p', 3);
CREATE FOREIGN TABLE pinned () SERVER segments_faults OPTIONS (table 'p', snapshot :'first');
SELECT FROM lake.set_properties('p', jsonb_build_object('history.expire.max-snapshot-age-ms', '0',
  'history.expire.min-snapshots-to-keep', (SELECT count(*) - 2 FROM lake.snapshots('p'))::text));
CALL lake.maintain('p');
SELECT jsonb_path_exists(metadata('p'), '$.snapshots[*] ? (@."snapshot-id" == $id)',
  jsonb_build_object('id', :first)), has_segments('p');
SELECT FROM lake.unset_properties('p',
  '{history.expire.max-snapshot-age-ms, history.expire.min-snapshots-to-keep}');
DROP FOREIGN TABLE pinned;
SELECT moment() AS noon \gset
SELECT FROM lake.set_current_snapshot('p', :first);
DELETE FROM p;
CALL work('p', 3);
SELECT FROM lake.expire_snapshots('p', :'noon');
SELECT kept FROM lake.process_deletions('segments_faults');
SELECT * FROM lake.at(NULL::p, :first);

-- The rollback of a schema notices a transaction in a segment that it need not otherwise read.
CREATE SCHEMA segments_shop;
SET search_path = segments_shop, segments_faults;
CALL busy_table('inside');
SELECT moment() AS evening \gset
CALL work('inside');
BEGIN;
INSERT INTO inside VALUES (2);
INSERT INTO w VALUES (3);
COMMIT;
CALL work('inside');
SELECT FROM lake.rollback_schema('segments_shop', :'evening');
SET search_path = segments_faults;
DROP SCHEMA segments_shop CASCADE;

-- A forged file has a valid checksum.  These get the contents of the other kind of file.
CALL busy_table('forged_page');
CALL busy_table('forged_list');
CALL busy_table('forged_name');
CALL busy_table('forged_dropped');
SELECT head('forged_page') AS first \gset
DELETE FROM forged_dropped;
CALL work('forged_page');
CALL work('forged_list');
CALL work('forged_name');
CALL work('forged_dropped');
SELECT kept FROM lake.process_deletions('segments_faults');
\! for d in "$LAKE_WORK"/segments_faults/*/forged_[pd]*/metadata; do cat "$(ls "$d"/*.files | head -1)" | tee "$d"/*.index >/dev/null; done
\! for d in "$LAKE_WORK"/segments_faults/*/forged_list*/metadata; do cat "$d"/*.index >"$(ls "$d"/*.files | head -1)"; done
CALL edit('forged_name', '{properties, lakefdw.history-index}', '"0 0 ../../b/metadata/history-1.index"');
SELECT regexp_replace(try(format('SELECT FROM lake.at(NULL::forged_page, %s)', :first)), ' .*', '');
SELECT FROM lake.expire_snapshots('forged_page', now());
SELECT FROM lake.expire_snapshots('forged_list', now());
SELECT FROM lake.expire_snapshots('forged_name', now());
SELECT has_segments(rel), (SELECT count(*) > 0 FROM lake.remove_orphan_files(rel, dry_run => false))
FROM unnest('{forged_page, forged_list, forged_name}'::regclass[]) rel;
DROP TABLE forged_page, forged_list, forged_name, forged_dropped;
SELECT kept FROM lake.process_deletions('segments_faults');
\! find "$LAKE_WORK"/segments_faults/*/forged* -type f

-- A REST client can remove what only the segments use, and its ids are then given out again.
CREATE FUNCTION send(name text, updates jsonb) RETURNS boolean
  RETURN lake.rest_request('POST', '/v1/namespaces/segments_faults/tables/' || name,
    jsonb_build_object('requirements', '[]'::jsonb, 'updates', updates)::text) IS NOT NULL;
CALL busy_table('lost_spec');
SELECT send('lost_spec', '[{"action": "add-spec", "spec": {"spec-id": 1, "fields":
  [{"source-id": 1, "field-id": 1000, "name": "id", "transform": "identity"}]}},
  {"action": "set-default-spec", "spec-id": -1}]');
INSERT INTO lost_spec VALUES (2);
SELECT head('lost_spec') AS partitioned \gset
SELECT send('lost_spec', '[{"action": "set-default-spec", "spec-id": 0}]');
SELECT FROM lake.rewrite_data_files('lost_spec', options => '{"rewrite-all": true}');
INSERT INTO lost_spec VALUES (3);
SELECT head('lost_spec') AS unpartitioned \gset
CALL work('lost_spec');
SELECT count(*) FROM lake.at(NULL::lost_spec, :partitioned);
SELECT send('lost_spec', '[{"action": "remove-partition-specs", "spec-ids": [1]}]');
\set VERBOSITY sqlstate
SELECT FROM lake.rollback_to_snapshot('lost_spec', :partitioned);
ALTER TABLE lost_spec OPTIONS (ADD partition_by 'bucket(2, id)');
SELECT FROM lake.rollback_to_snapshot('lost_spec', :partitioned);
CALL work('lost_spec');
SELECT count(*) FROM lost_spec;
SELECT FROM lake.rollback_to_snapshot('lost_spec', :unpartitioned);
SELECT * FROM lost_spec ORDER BY id;

CALL busy_table('lost_schema');
SELECT head('lost_schema') AS first \gset
ALTER TABLE lost_schema ADD w int;
INSERT INTO lost_schema VALUES (2, 2);
SELECT head('lost_schema') AS wide \gset
ALTER TABLE lost_schema DROP w;
CALL work('lost_schema');
SELECT send('lost_schema', '[{"action": "remove-schemas", "schema-ids": [1]}]');
ALTER TABLE lost_schema ADD z int;
SELECT lake.clone_table('lost_schema', 'lost_clone', snapshot => :wide);
SELECT count(*) FROM lake.at(NULL::lost_schema, :first);

-- Nor may it reuse the id of a snapshot in a segment.
SELECT send('lost_schema', jsonb_build_array(jsonb_build_object('action', 'add-snapshot',
  'snapshot', jsonb_build_object('snapshot-id', :first, 'parent-snapshot-id', snapshot_id,
    'sequence-number', 1000, 'timestamp-ms', (extract(epoch FROM now()) * 1000)::bigint,
    'manifest-list', manifest_list, 'summary', '{"operation": "append"}'::jsonb))))
FROM lake.snapshots('lost_schema') WHERE snapshot_id = head('lost_schema');

DROP SCHEMA segments_faults CASCADE;
DROP SERVER segments_faults;
