-- lake.revert_snapshot.  See also revert_origin, revert_random and the isolation test.
\getenv work LAKE_WORK
\set here :work '/reverts'
\! mkdir -p "$LAKE_WORK/reverts" && chmod a+rwX "$LAKE_WORK/reverts"
CREATE SERVER reverts FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'reverts');
CREATE SCHEMA reverts;
SET search_path = reverts;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql
CREATE FUNCTION snap(rel regclass, n int) RETURNS bigint LANGUAGE sql
  RETURN (SELECT snapshot_id FROM lake.snapshots(rel) WHERE n > 0 ORDER BY committed_at OFFSET n - 1 LIMIT 1);
-- Reverts the nth commit.
CREATE FUNCTION undo(rel regclass, n int) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  detail text;
BEGIN
  RETURN (SELECT format('-%s +%s', rows_removed, rows_added) FROM lake.revert_snapshot(rel, snap(rel, n)));
EXCEPTION WHEN OTHERS THEN
  GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL;
  RETURN regexp_replace(concat_ws(': ', SQLSTATE, SQLERRM, nullif(detail, '')), '\d{9,}', 'N', 'g');
END $$;

-- An untouched append is removed without writing a file; the UPDATE is kept.
CALL make('t', 'id int, s text');
INSERT INTO t VALUES (1, 'a'), (2, 'b');
INSERT INTO t VALUES (3, 'bad'), (4, 'bad');
UPDATE t SET s = 'good' WHERE id = 1;
SELECT undo('t', 2);
TABLE t ORDER BY id;
SELECT operation, summary ?| '{added-data-files,added-delete-files}', summary->>'lakefdw.reverted-snapshot-id' = snap('t', 2)::text
FROM lake.snapshots('t') WHERE snapshot_id = snap('t', 4);
-- Reverting twice, a conflict, and reverting a revert
SELECT undo('t', 2);
SELECT undo('t', 1);
SELECT undo('t', 4);
SELECT undo('t', 2);
-- Savepoints, cursors, pending rows, and two calls in one statement
BEGIN;
INSERT INTO t VALUES (5, 'pending');
DECLARE c CURSOR FOR SELECT array_agg(t ORDER BY id) FROM t;
SAVEPOINT s;
SELECT rows_removed, rows_added FROM unnest(ARRAY[snap('t', 3), snap('t', 1)]) id, lake.revert_snapshot('t', id);
SELECT array_agg(t ORDER BY id) FROM t;
FETCH c;
ROLLBACK TO s;
COMMIT;
SELECT array_agg(t ORDER BY id) FROM t;
-- A snapshot that was rolled back, and invalid requests
SELECT FROM lake.rollback_to_snapshot('t', snap('t', 5));
SELECT undo('t', 6);
SELECT undo('t', NULL);
SELECT left(try($$SELECT lake.revert_snapshot('t', 42)$$), 5);
BEGIN READ ONLY;
SELECT undo('t', 5);
ROLLBACK;
SET lakefdw.wap_id = 'staged';
SELECT undo('t', 5);
RESET lakefdw.wap_id;
CREATE ROLE regress_reverter;
GRANT USAGE ON SCHEMA reverts TO regress_reverter;
GRANT SELECT, INSERT, UPDATE, DELETE ON t TO regress_reverter;
SET ROLE regress_reverter;
SELECT undo('t', 5);
RESET ROLE;
-- Rows restored after TRUNCATE share no file with older snapshots, and survive their expiration.
TRUNCATE t;
SELECT undo('t', 7);
SELECT file_path FROM lake.files('t') INTERSECT SELECT file_path FROM lake.files('t', snap('t', 5));
SELECT FROM lake.expire_snapshots('t', now() + '1 hour');
SET lakefdw.deletion_delay = 0;
SELECT FROM lake.process_deletions('reverts');
SELECT count(*) FROM lake.deletion_queue WHERE server = 'reverts';
SELECT array_agg(t ORDER BY id) FROM t;
-- Only an append can do without its parent, whose id may have been erased.
INSERT INTO t VALUES (6, 'last');
SELECT FROM lake.expire_snapshots('t', now() + '1 hour');
BEGIN;
SELECT FROM lake.rewrite_data_files('t', options => '{"rewrite-all": true}');
SELECT undo('t', 1);
ROLLBACK;
CALL edit('t', '{snapshots,0}', (metadata('t') #> '{snapshots,0}') - 'parent-snapshot-id');
SELECT undo('t', 1);
SELECT array_agg(t ORDER BY id) FROM t;
SELECT FROM lake.expire_snapshots('t', now() + '1 hour');
SELECT undo('t', 1);
CALL make('v1', 'id int', $$, format_version '1'$$);
INSERT INTO v1 VALUES (1);
INSERT INTO v1 VALUES (2);
SELECT FROM lake.expire_snapshots('v1', now() + '1 hour');
SELECT undo('v1', 1);

-- Maintenance keeps an old snapshot that a rollback or a commit has only just superseded.
CALL make('idle', 'id int');
INSERT INTO idle VALUES (1);
INSERT INTO idle VALUES (2);
INSERT INTO idle VALUES (3);
DO $$ BEGIN
  FOR i IN 0..2 LOOP
    CALL edit('idle', ARRAY['snapshots', i::text, 'timestamp-ms'], to_jsonb(1000 + i));
    CALL edit('idle', ARRAY['snapshot-log', i::text, 'timestamp-ms'], to_jsonb(1000 + i));
  END LOOP;
END $$;
SELECT FROM lake.rollback_to_snapshot('idle', snap('idle', 2));
TRUNCATE idle;
SET lakefdw.deletion_delay = '1h';
CALL lake.maintain('idle');
DELETE FROM lake_private.maintenance_runs;
SELECT array_agg(summary->>'total-records' ORDER BY committed_at) FROM lake.snapshots('idle');
SELECT undo('idle', 3);

-- Each branch is reverted separately.
CALL make('trunk', 'id int');
INSERT INTO trunk VALUES (1), (2);
DELETE FROM trunk WHERE id = 1;
SELECT FROM lake.create_branch('trunk', 'side');
CREATE FOREIGN TABLE side (id int) SERVER reverts OPTIONS (namespace 'n', "table" 'trunk', ref 'side');
CREATE VIEW branches AS SELECT ARRAY(TABLE trunk ORDER BY 1) AS trunk, ARRAY(TABLE side ORDER BY 1) AS side;
INSERT INTO side VALUES (3);
SELECT undo('side', 2);
TABLE branches;
SELECT undo('side', 2);
SELECT undo('trunk', 3);
BEGIN;
INSERT INTO trunk VALUES (4);
SET lakefdw.branch = 'side';
SELECT undo('trunk', 3);
RESET lakefdw.branch;
SELECT undo('trunk', 2);
COMMIT;
TABLE branches;
-- A cherry-pick cannot repeat a revert, or undo a commit that main lacks.
CREATE FUNCTION pick(n int) RETURNS text LANGUAGE sql
  RETURN left(try(format('SELECT lake.cherrypick_snapshot(''trunk'', %s)', snap('trunk', n))), 5);
SELECT pick(4);
SELECT FROM lake.rollback_to_snapshot('trunk', snap('trunk', 2));
SELECT FROM lake.cherrypick_snapshot('trunk', snap('trunk', 4));
SELECT undo('trunk', 2);
TABLE branches;
SELECT FROM lake.rollback_to_snapshot('trunk', snap('trunk', 1));
SELECT pick(4);
SELECT FROM lake.create_tag('trunk', 'tag');
ALTER TABLE side OPTIONS (SET ref 'tag');
SELECT undo('side', 1);

-- Nested fields that have become required, or were added as required
CREATE TYPE pair AS (a int, b int);
CALL make('nested', 'id int, pairs pair[]');
INSERT INTO nested VALUES (1, '{"(1,1)","(2,)"}'), (2, '{NULL,"(,2)"}'), (3, '{"(3,3)"}');
DELETE FROM nested WHERE id = 1;
DELETE FROM nested WHERE id = 2;
DELETE FROM nested WHERE id = 3;
CALL edit('nested', '{schemas,0,fields,1,type,element,fields,1,required}', 'true');
SELECT undo('nested', 2);
SELECT undo('nested', 3);
CALL edit('nested', '{last-column-id}', '9');
CALL edit('nested', '{schemas,0,fields,1,type,element,fields,2}', '{"id": 9, "name": "c", "required": true, "type": "int"}');
SELECT undo('nested', 4);

-- A load that ran twice: only one copy is removed, and none once the duplicates have been cleaned up.
CALL make('twice', 'id int');
INSERT INTO twice VALUES (1), (2);
INSERT INTO twice VALUES (1), (2);
UPDATE twice SET id = id;
SELECT undo('twice', 3);
BEGIN;
SELECT undo('twice', 2);
TABLE twice ORDER BY id;
ROLLBACK;
WITH old AS (DELETE FROM twice RETURNING id) INSERT INTO twice SELECT DISTINCT id FROM old;
SELECT undo('twice', 2);

-- Undeclared columns are compared and restored, and rows keep their ids.
CALL make('wide', 'id int, tags text[]', $$, format_version '3'$$);
CREATE FOREIGN TABLE narrow (id int, _row_id bigint, _last_updated_sequence_number bigint)
  SERVER reverts OPTIONS (namespace 'n', "table" 'wide');
INSERT INTO wide VALUES (1, '{a}'), (2, NULL), (3, '{c}');
UPDATE wide SET tags = '{bad}' WHERE id < 3;
SELECT undo('narrow', 2);
SELECT * FROM wide JOIN narrow USING (id) ORDER BY id;

-- Rows are restored under the current schema and partition spec.
CALL make('evolved', 'id int, s text');
INSERT INTO evolved VALUES (1, 'a'), (2, 'b'), (3, NULL);
DELETE FROM evolved WHERE id < 3;
UPDATE evolved SET s = 'c';
CALL edit('evolved', '{schemas,1}', '{"type": "struct", "schema-id": 1, "fields": [{"id": 1, "name": "id", "required": false, "type": "long"},
  {"id": 2, "name": "renamed", "required": true, "type": "string"}, {"id": 3, "name": "added", "required": false, "type": "int"}]}');
CALL edit('evolved', '{last-column-id}', '3');
CALL edit('evolved', '{current-schema-id}', '1');
CALL edit('evolved', '{partition-specs,1}', '{"spec-id": 1, "fields": [{"name": "id", "transform": "identity", "source-id": 1, "field-id": 1000}]}');
CALL edit('evolved', '{default-spec-id}', '1');
CREATE FOREIGN TABLE fresh () SERVER reverts OPTIONS (namespace 'n', "table" 'evolved');
SELECT undo('fresh', 3);
SELECT undo('fresh', 2);
TABLE fresh ORDER BY id;
SELECT partition FROM lake.files('fresh') WHERE spec_id = 1 ORDER BY 1;

-- Another engine's snapshots, first as separate commits and then as one transaction
CALL make('parts', 'id int');
INSERT INTO parts VALUES (1);
TRUNCATE parts;
INSERT INTO parts VALUES (2);
DO $$ BEGIN
  FOR i IN 0..2 LOOP
    CALL edit('parts', ARRAY['snapshots', i::text, 'summary', 'engine-name'], '"other"');
    CALL edit('parts', ARRAY['snapshots', i::text, 'timestamp-ms'], to_jsonb(1000 + 10 * i));
  END LOOP;
END $$;
CALL edit('parts', '{metadata-log}', '[{"timestamp-ms": 1001, "metadata-file": "a"}, {"timestamp-ms": 1011, "metadata-file": "b"}]');
-- Returns the rows after a revert of some snapshots, and rolls that back.
CREATE FUNCTION reverted_parts(first int, last int) RETURNS int[] LANGUAGE plpgsql AS $$
DECLARE
  ids int[];
BEGIN
  PERFORM lake.revert_snapshot('parts', snap('parts', first), snap('parts', last));
  ids := ARRAY(SELECT id FROM parts ORDER BY id);
  RAISE 'undo';
EXCEPTION WHEN raise_exception THEN RETURN ids;
END $$;
SELECT reverted_parts(3, 3);
CALL edit('parts', '{metadata-log}', '[{"timestamp-ms": 1001, "metadata-file": "a"}]');
SELECT reverted_parts(3, 3);
CALL edit('parts', '{snapshot-log}', jsonb_build_array(
  jsonb_build_object('timestamp-ms', 1000, 'snapshot-id', snap('parts', 1)),
  jsonb_build_object('timestamp-ms', 1020, 'snapshot-id', snap('parts', 3))));
SELECT reverted_parts(2, 2), reverted_parts(3, 3), reverted_parts(2, 3);

-- Removing a whole file needs no column to be writable.
CALL make('shapes', 'id int, g bytea', $$, format_version '3'$$, '{"write.delete.mode": "copy-on-write"}');
INSERT INTO shapes VALUES (1);
INSERT INTO shapes VALUES (2);
CALL edit('shapes', '{schemas, 0, fields, 1, type}', '"geometry"');
SELECT undo('shapes', 1);
SELECT id FROM shapes;

-- More moved rows than fit in work_mem
CALL make('big', 'id int');
INSERT INTO big SELECT generate_series(1, 10000);
INSERT INTO big SELECT generate_series(5001, 15000);
SELECT FROM lake.rewrite_data_files('big', 'sort', 'id DESC', '{"rewrite-all": true}');
SET work_mem = '64kB';
SELECT undo('big', 2);
SELECT count(*), count(DISTINCT id), max(id) FROM big;

SET client_min_messages = warning;
DROP SCHEMA reverts CASCADE;
DROP SERVER reverts;
DROP ROLE regress_reverter;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'reverts';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'reverts';
DELETE FROM lake.deletion_queue WHERE server = 'reverts';
