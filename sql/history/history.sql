-- Rollback, cherry-pick, branches, tags and properties: arguments, privileges
-- and transactional behavior.
\getenv work LAKE_WORK
SET timezone = 'UTC';
\! mkdir -m 777 "$LAKE_WORK/history"
\set here :work '/history'
CREATE SERVER history FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'history');
CREATE SCHEMA history;
SET search_path = history, public;
CREATE FOREIGN TABLE t (id bigint, v text) SERVER history OPTIONS (namespace 'history', "table" 't', create_if_missing 'true',
  properties '{"write.metadata.previous-versions-max": "10000", "lakefdw.metadata.previous-versions-max": "100"}');
CREATE FOREIGN TABLE u (id bigint) SERVER history OPTIONS (namespace 'history', "table" 'u', create_if_missing 'true');
-- Snapshot ids are random, so identify snapshots by their ordinal position.
CREATE FUNCTION id(rel regclass, place int) RETURNS bigint LANGUAGE sql AS
  $$ SELECT snapshot_id FROM lake.snapshots(rel) WITH ORDINALITY s WHERE ordinality = place $$;
CREATE FUNCTION place(rel regclass, id bigint) RETURNS bigint LANGUAGE sql AS
  $$ SELECT ordinality FROM lake.snapshots(rel) WITH ORDINALITY s WHERE snapshot_id = id $$;
-- Runs a statement and returns its error, with positions in place of ids.
CREATE FUNCTION try(statement text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  msg text; detail text; hint text; s record;
BEGIN
  EXECUTE statement;
  RETURN 'done';
EXCEPTION WHEN OTHERS THEN
  GET STACKED DIAGNOSTICS msg = MESSAGE_TEXT, detail = PG_EXCEPTION_DETAIL, hint = PG_EXCEPTION_HINT;
  msg := concat_ws(' | ', SQLSTATE, msg, nullif(detail, ''), nullif(hint, ''));
  FOR s IN SELECT snapshot_id, ordinality FROM lake.snapshots('t') WITH ORDINALITY s LOOP
    msg := replace(msg, s.snapshot_id::text, '#' || s.ordinality);
  END LOOP;
  msg := regexp_replace(msg, '\d{15,}', 'ID', 'g');
  -- The nearest snapshot depends on the random ids.
  msg := regexp_replace(msg, '(nearest of its \d snapshots is) #\d', '\1 #N');
  RETURN regexp_replace(msg, '\d{4}-\d\d-\d\d [\d:.]+\+00', 'TIME', 'g');
END $$;
CREATE VIEW state AS SELECT
  (SELECT string_agg(id::text, ' ' ORDER BY id) FROM t) AS rows,
  (SELECT string_agg(name || '=' || place('t', snapshot_id), ' ' ORDER BY name) FROM lake.refs('t')) AS refs,
  (SELECT string_agg(place('t', snapshot_id) || CASE WHEN is_current_ancestor THEN '' ELSE '-' END, ' ' ORDER BY ordinality)
    FROM lake.history('t') WITH ORDINALITY h) AS log,
  (SELECT count(*) FROM lake.snapshots('t')) AS snapshots;
SELECT try('SELECT lake.rollback_to_timestamp(''t'', ''2026-07-14 12:00'')');
SELECT try('SELECT lake.create_tag(''t'', ''x'')');
SELECT try('SELECT lake.set_current_snapshot(''t'', 1)');
-- NULL arguments, such as the result of an empty subquery
SELECT try('SELECT lake.rollback_to_snapshot(''t'', NULL)');
SELECT try('SELECT lake.drop_tag(''t'', NULL)');
SELECT try('SELECT lake.set_properties(''t'', NULL)');
INSERT INTO t VALUES (1, 'a');
INSERT INTO t VALUES (2, 'b');
DELETE FROM t WHERE id = 1;
INSERT INTO t VALUES (4, 'd');
SELECT * FROM state;

\echo == rollback accepts only ancestors and keeps later snapshots
SELECT place('t', previous_snapshot_id) AS previous, place('t', current_snapshot_id) AS current
FROM lake.rollback_to_snapshot('t', id('t', 2));
SELECT * FROM state;
SELECT string_agg(id::text, ' ' ORDER BY id) AS rolled_back FROM lake.at(NULL::t, snapshot => id('t', 4));
SELECT try(format('SELECT lake.rollback_to_snapshot(''t'', %s)', id('t', 4)));
SELECT try(format('SELECT lake.rollback_to_snapshot(''t'', %s)', id('t', 4) + 1));
SELECT place('t', previous_snapshot_id) AS previous, place('t', current_snapshot_id) AS current
FROM lake.rollback_to_snapshot('t', id('t', 2));
SELECT * FROM state;
\echo == the next commit is a child of the new current snapshot
INSERT INTO t VALUES (5, 'e');
SELECT place('t', parent_id) AS parent FROM lake.snapshots('t') WHERE snapshot_id = id('t', 5);
SELECT * FROM state;

\echo == rollback_to_timestamp selects the newest ancestor strictly before that time
SELECT place('t', previous_snapshot_id) AS previous, place('t', current_snapshot_id) AS current
FROM lake.rollback_to_timestamp('t', (SELECT committed_at FROM lake.snapshots('t') WHERE snapshot_id = id('t', 2)));
SELECT try(format('SELECT lake.rollback_to_timestamp(''t'', %L)',
  '2000-01-01')) ~ '^42704 \| the table had no snapshot at ' AS errored;
SELECT place('t', (lake.rollback_to_timestamp('t', now() + '1 h')).current_snapshot_id);

\echo == set_current_snapshot accepts any snapshot or ref
SELECT place('t', previous_snapshot_id) AS previous, place('t', current_snapshot_id) AS current
FROM lake.set_current_snapshot('t', id('t', 4));
SELECT * FROM state;
SELECT place('t', snapshot_id) AS snapshot, name FROM lake.create_tag('t', 'first', id('t', 1));
SELECT place('t', current_snapshot_id) AS current FROM lake.set_current_snapshot('t', ref => 'first');
SELECT * FROM state;
SELECT try('SELECT lake.set_current_snapshot(''t'')');
SELECT try('SELECT lake.set_current_snapshot(''t'', 1, ''first'')');
SELECT try('SELECT lake.set_current_snapshot(''t'', ref => ''none'')');
SELECT place('t', current_snapshot_id) AS current FROM lake.set_current_snapshot('t', id('t', 4));

\echo == branches and tags
SELECT place('t', snapshot_id) AS snapshot, name FROM lake.create_branch('t', 'audit');
SELECT place('t', snapshot_id) AS snapshot, name FROM lake.create_branch('t', 'audit', id('t', 1), if_not_exists => true);
SELECT try('SELECT lake.create_branch(''t'', ''audit'')');
SELECT try('SELECT lake.create_tag(''t'', ''audit'')');
-- The nearest snapshot depends on the random ids.
SELECT split_part(try('SELECT lake.create_tag(''t'', ''x'', 1)'), ' | The', 1) AS try;
SELECT try('SELECT lake.create_tag(''t'', '''')');
SELECT try('SELECT lake.replace_tag(''t'', ''audit'')');
SELECT try('SELECT lake.replace_branch(''t'', ''first'')');
SELECT try('SELECT lake.replace_branch(''t'', ''none'')');
SELECT try('SELECT lake.drop_branch(''t'', ''main'')');
SELECT try('SELECT lake.drop_branch(''t'', ''first'')');
SELECT try('SELECT lake.drop_tag(''t'', ''none'')');
SELECT lake.drop_tag('t', 'none', true);
SELECT try('SELECT lake.create_branch(''t'', ''x'', min_snapshots_to_keep => 0)');
SELECT try('SELECT lake.create_branch(''t'', ''x'', max_ref_age => ''-1 day'')');
SELECT name FROM lake.create_branch('t', 'kept', id('t', 2), '30 days', 5, '7 days');
SELECT name FROM lake.replace_branch('t', 'kept', id('t', 3), min_snapshots_to_keep => 6);
SELECT name, type, place('t', snapshot_id) AS snapshot, max_reference_age_in_ms, min_snapshots_to_keep, max_snapshot_age_in_ms
FROM lake.refs('t') ORDER BY name;
SELECT lake.drop_branch('t', 'kept');

\echo == fast_forward
SELECT branch_updated, place('t', previous_ref) AS previous, place('t', updated_ref) AS updated
FROM lake.fast_forward('t', 'made', 'first');
SELECT branch_updated, place('t', previous_ref) AS previous, place('t', updated_ref) AS updated
FROM lake.fast_forward('t', 'made', 'audit');
SELECT try('SELECT lake.fast_forward(''t'', ''main'', ''first'')');
SELECT try('SELECT lake.fast_forward(''t'', ''first'', ''main'')');
SELECT try('SELECT lake.fast_forward(''t'', ''made'', ''none'')');
SELECT lake.drop_branch('t', 'made');
SELECT * FROM state;

\echo == history changes are visible to later statements and can be rolled back
SELECT metadata_location, pg_read_binary_file(metadata_location) AS metadata
FROM lake.iceberg_tables WHERE catalog_name = 'history' AND table_name = 't' \gset
BEGIN;
SELECT count(*) FROM lake.rollback_to_snapshot('t', id('t', 1));
SELECT * FROM state;
INSERT INTO t VALUES (6, 'f');
UPDATE t SET v = 'changed' WHERE id = 1;
SELECT count(*) FROM lake.cherrypick_snapshot('t', id('t', 5));
SELECT * FROM t ORDER BY id;
SAVEPOINT s;
SELECT lake.drop_branch('t', 'audit');
SELECT count(*) FROM lake.set_current_snapshot('t', id('t', 5));
DELETE FROM t WHERE id = 2;
SELECT * FROM state;
ROLLBACK TO s;
SELECT * FROM state;
SELECT * FROM t ORDER BY id;
ROLLBACK;
SELECT * FROM state;
SELECT metadata_location = :'metadata_location' AS same_place,
  pg_read_binary_file(metadata_location) = :'metadata' AS same_bytes
FROM lake.iceberg_tables WHERE catalog_name = 'history' AND table_name = 't';

\echo == history and row changes on several tables commit together
INSERT INTO u VALUES (1);
INSERT INTO u VALUES (2);
BEGIN;
INSERT INTO t VALUES (7, 'g');
SELECT name FROM lake.create_tag('t', 'before');
SELECT count(*) FROM lake.rollback_to_snapshot('t', id('t', 2));
INSERT INTO t VALUES (8, 'h');
SELECT count(*) FROM lake.rollback_to_snapshot('u', id('u', 1));
SELECT * FROM state;
COMMIT;
SELECT * FROM state;
SELECT * FROM u;
SELECT string_agg(id::text, ' ' ORDER BY id) AS before FROM lake.at(NULL::t, ref => 'before');
SELECT count(*) AS versions FROM lake.metadata_log_entries('t');

\echo == properties
SELECT lake.set_properties('t', '{"owner": "me", "write.delete.mode": "copy-on-write"}');
SELECT * FROM lake.properties('t') WHERE key IN ('owner', 'write.delete.mode') ORDER BY key;
SELECT lake.unset_properties('t', '{owner,none}');
SELECT count(*) FROM lake.properties('t') WHERE key = 'owner';
SELECT try('SELECT lake.set_properties(''t'', ''{"a": 1}'')');
SELECT try('SELECT lake.set_properties(''t'', ''[]'')');

\echo == privileges and invalid arguments
CREATE ROLE regress_keeper;
GRANT USAGE ON SCHEMA history, lake TO regress_keeper;
GRANT SELECT, INSERT, UPDATE, DELETE ON t TO regress_keeper;
SET ROLE regress_keeper;
SELECT try('SELECT lake.rollback_to_snapshot(''t'', 1)');
SELECT try('SELECT lake.create_tag(''t'', ''x'')');
RESET ROLE;
GRANT TRUNCATE ON t TO regress_keeper;
SET ROLE regress_keeper;
SELECT count(*) FROM lake.rollback_to_snapshot('t', id('t', 2));
SELECT try('SELECT lake.drop_tag(''t'', ''before'')');
RESET ROLE;
BEGIN READ ONLY;
SELECT try('SELECT lake.rollback_to_snapshot(''t'', 1)');
SELECT try('SELECT lake.create_tag(''t'', ''x'')');
SELECT try('SELECT lake.set_properties(''t'', ''{}'')');
ROLLBACK;
SELECT try('SELECT lake.rollback_to_snapshot(''pg_class'', 1)');
DROP OWNED BY regress_keeper;
DROP ROLE regress_keeper;

\echo == writing to the branch named by the setting or the table option
CREATE FOREIGN TABLE w (id bigint, v text) SERVER history OPTIONS (namespace 'history', "table" 'w', create_if_missing 'true');
INSERT INTO w VALUES (1, 'a'), (2, 'b');
SET lakefdw.branch = 'audit';
INSERT INTO w VALUES (3, 'nowhere');
RESET lakefdw.branch;
SELECT name FROM lake.create_branch('w', 'audit');
SET lakefdw.branch = 'audit';
INSERT INTO w VALUES (3, 'c');
UPDATE w SET v = 'changed' WHERE id = 1;
DELETE FROM w WHERE id = 2;
SELECT * FROM w ORDER BY id;
RESET lakefdw.branch;
SELECT * FROM w ORDER BY id;
CREATE FOREIGN TABLE w_audit () SERVER history OPTIONS (namespace 'history', "table" 'w', ref 'audit');
INSERT INTO w_audit VALUES (4, 'd');
CREATE VIEW branches AS SELECT
  (SELECT string_agg(id || v, ' ' ORDER BY id) FROM w) AS main,
  (SELECT string_agg(id || v, ' ' ORDER BY id) FROM w_audit) AS audit,
  (SELECT string_agg(coalesce(place('w', parent_id), 0) || '>' || ordinality, ' ' ORDER BY ordinality)
    FROM lake.snapshots('w') WITH ORDINALITY s) AS parents;
SELECT * FROM branches;
\echo == write access to a branch does not allow moving main
CREATE ROLE regress_auditor;
GRANT USAGE ON SCHEMA history, lake TO regress_auditor;
GRANT SELECT ON t TO regress_auditor;
GRANT ALL ON w_audit TO regress_auditor;
SET ROLE regress_auditor;
SELECT try('SELECT lake.fast_forward(''w_audit'', ''main'', ''audit'')');
SELECT try(format('SELECT lake.rollback_to_snapshot(''w_audit'', %s)', id('w_audit', 1)));
RESET ROLE;
DROP OWNED BY regress_auditor;
DROP ROLE regress_auditor;
\echo == writing to two branches, and publishing in the same transaction
BEGIN;
INSERT INTO w VALUES (5, 'main');
INSERT INTO w_audit VALUES (6, 'audit');
SELECT * FROM branches;
SAVEPOINT s;
DELETE FROM w_audit;
SELECT * FROM branches;
ROLLBACK TO s;
SELECT try('SELECT lake.fast_forward(''w'', ''main'', ''audit'')') ~ '^55000 \| cannot fast-forward' AS errored;
ROLLBACK;
SELECT * FROM branches;
BEGIN;
INSERT INTO w_audit VALUES (7, 'g');
SELECT branch_updated, place('w', previous_ref) AS previous, place('w', updated_ref) AS updated
FROM lake.fast_forward('w', 'main', 'audit');
COMMIT;
SELECT * FROM branches;

\echo == staged snapshots are invisible until they are published
SELECT lake.set_properties('w', '{"write.wap.enabled": "true"}');
SET lakefdw.wap_id = 'load-1';
INSERT INTO w VALUES (8, 'staged');
SET lakefdw.wap_id = 'load-2';
INSERT INTO w VALUES (9, 'staged');
RESET lakefdw.wap_id;
SELECT * FROM branches;
SELECT place('w', snapshot_id) AS snapshot, summary->>'wap.id' AS wap_id FROM lake.snapshots('w') WHERE summary ? 'wap.id';
SELECT place('w', source_snapshot_id) AS source, place('w', current_snapshot_id) AS current FROM lake.publish_changes('w', 'load-1');
SELECT place('w', source_snapshot_id) AS source, place('w', current_snapshot_id) AS current FROM lake.publish_changes('w', 'load-2');
SELECT * FROM branches;
SELECT try('SELECT lake.publish_changes(''w'', ''load-2'')') ~ '^55000' AS errored;
SELECT try('SELECT lake.publish_changes(''w'', ''load-3'')');
\echo == cherry-picking a snapshot that was rolled back
SELECT snapshot_id AS before FROM lake.snapshots('w') ORDER BY committed_at LIMIT 1 \gset
SELECT snapshot_id AS good FROM lake.snapshots('w') WHERE summary->>'published-wap-id' = 'load-2' \gset
BEGIN;
SELECT count(*) FROM lake.rollback_to_snapshot('w', :before);
SELECT * FROM w ORDER BY id;
SELECT place('w', source_snapshot_id) AS source, place('w', current_snapshot_id) AS current FROM lake.cherrypick_snapshot('w', :good);
INSERT INTO w VALUES (10, 'j');
SELECT * FROM w ORDER BY id;
COMMIT;
SELECT * FROM branches;

SET client_min_messages = error;
DROP SCHEMA history CASCADE;
DROP SERVER history CASCADE;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'history';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'history';
