-- Write-audit-publish: lakefdw.wap_id, lake.publish_changes and
-- lake.cherrypick_snapshot, alone and in transaction blocks.
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/publish"
\set here :work '/publish'
CREATE SERVER publish FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'publish');
CREATE SCHEMA publish;
SET search_path = publish, public;
CREATE FOREIGN TABLE t (id bigint, v text) SERVER publish
  OPTIONS (namespace 'publish', "table" 't', create_if_missing 'true', properties '{"write.wap.enabled": "true"}');
-- Snapshot ids are random, so identify snapshots by their ordinal position.
CREATE FUNCTION place(id bigint) RETURNS bigint LANGUAGE sql AS
  $$ SELECT ordinality FROM lake.snapshots('t') WITH ORDINALITY s WHERE snapshot_id = id $$;
CREATE FUNCTION id(place int) RETURNS bigint LANGUAGE sql AS
  $$ SELECT snapshot_id FROM lake.snapshots('t') WITH ORDINALITY s WHERE ordinality = place $$;
CREATE FUNCTION try(statement text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  msg text; detail text; s record;
BEGIN
  EXECUTE statement;
  RETURN 'done';
EXCEPTION WHEN OTHERS THEN
  GET STACKED DIAGNOSTICS msg = MESSAGE_TEXT, detail = PG_EXCEPTION_DETAIL;
  msg := concat_ws(' | ', SQLSTATE, msg, nullif(detail, ''));
  FOR s IN SELECT snapshot_id, ordinality FROM lake.snapshots('t') WITH ORDINALITY s LOOP
    msg := replace(msg, s.snapshot_id::text, '#' || s.ordinality);
  END LOOP;
  RETURN msg;
END $$;
CREATE VIEW state AS SELECT
  (SELECT string_agg(id::text, ' ' ORDER BY id) FROM t) AS rows,
  (SELECT place(snapshot_id) FROM lake.refs('t')) AS main, (SELECT count(*) FROM lake.snapshots('t')) AS snapshots;

\echo == staged rows are visible only in their snapshot
INSERT INTO t VALUES (1, 'a');
SET lakefdw.wap_id = 'w1';
INSERT INTO t VALUES (2, 'b');
RESET lakefdw.wap_id;
SELECT * FROM state;
SELECT string_agg(id::text, ' ' ORDER BY id) AS staged FROM lake.at(NULL::t, snapshot => id(2));

\echo == publishing fast-forwards main if possible, and cherry-picks otherwise
SELECT place(source_snapshot_id) AS source, place(current_snapshot_id) AS current FROM lake.publish_changes('t', 'w1');
SELECT * FROM state;
SET lakefdw.wap_id = 'w2';
INSERT INTO t VALUES (3, 'c');
SET lakefdw.wap_id = 'w3';
UPDATE t SET v = 'x' WHERE id = 1;
RESET lakefdw.wap_id;
INSERT INTO t VALUES (4, 'd');
SELECT place(source_snapshot_id) AS source, place(current_snapshot_id) AS current FROM lake.publish_changes('t', 'w2');
SELECT * FROM state;
SELECT operation, place((summary->>'source-snapshot-id')::bigint) AS source, summary->>'published-wap-id' AS published
FROM lake.snapshots('t') WHERE place(snapshot_id) = 6;

\echo == an update can be published too, but nothing twice
SELECT try('SELECT lake.publish_changes(''t'', ''w1'')');
SELECT try('SELECT lake.publish_changes(''t'', ''w2'')');
SELECT try('SELECT lake.publish_changes(''t'', ''w3'')');
SELECT try('SELECT lake.publish_changes(''t'', ''w4'')');
SELECT try(format('SELECT lake.cherrypick_snapshot(''t'', %s)', id(5)));

\echo == cherry-picking a snapshot that was rolled back
SELECT place((lake.rollback_to_snapshot('t', id(2))).current_snapshot_id);
INSERT INTO t VALUES (5, 'e');
SELECT place(source_snapshot_id) AS source, place(current_snapshot_id) AS current FROM lake.cherrypick_snapshot('t', id(5));
SELECT * FROM state;

\echo == publishing in a transaction with other changes
BEGIN;
SAVEPOINT s;
SELECT place((lake.publish_changes('t', 'w2')).current_snapshot_id);
SELECT * FROM state;
ROLLBACK TO s;
SELECT * FROM state;
INSERT INTO t VALUES (6, 'f');
SELECT place((lake.publish_changes('t', 'w2')).current_snapshot_id);
DELETE FROM t WHERE id = 3;
SELECT * FROM state;
COMMIT;
SELECT * FROM state;
\echo == staging and publishing in one transaction
BEGIN;
SET LOCAL lakefdw.wap_id = 'w5';
INSERT INTO t VALUES (7, 'g');
RESET lakefdw.wap_id;
SELECT source_snapshot_id = current_snapshot_id AS moved FROM lake.publish_changes('t', 'w5');
COMMIT;
SELECT * FROM state;
\echo == a conflict has a hint
BEGIN;
SET LOCAL lakefdw.wap_id = 'w6';
SELECT FROM lake.overwrite('t', 'VALUES (8, ''h'')', 'id = 8');
COMMIT;
INSERT INTO t VALUES (8, 'i');
DO $$
DECLARE
  hint text;
BEGIN
  PERFORM lake.publish_changes('t', 'w6');
EXCEPTION WHEN object_not_in_prerequisite_state THEN
  GET STACKED DIAGNOSTICS hint = PG_EXCEPTION_HINT;
  RAISE WARNING '%', hint;
END $$;

SET client_min_messages = error;
DROP SCHEMA publish CASCADE;
DROP SERVER publish CASCADE;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'publish';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'publish';
