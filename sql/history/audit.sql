-- Who did what: the authors and messages in lake.history() and the graph
\getenv srcdir PG_ABS_SRCDIR
\set test audit
\i :srcdir/sql/include/undo.psql
SET client_min_messages = warning;
CREATE ROLE regress_audit_owner;
CREATE ROLE regress_audit_writer;
GRANT EXECUTE ON FUNCTION lake.rest_request TO regress_audit_owner, regress_audit_writer;
GRANT USAGE ON FOREIGN SERVER audit TO regress_audit_owner;
GRANT ALL ON SCHEMA audit TO PUBLIC;
-- These replace each snapshot id with its sequence of commit.
CREATE TABLE numbers (id bigint PRIMARY KEY, n serial);
GRANT ALL ON numbers, numbers_n_seq TO PUBLIC;
CREATE FUNCTION numbered(rel regclass, line text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  known numbers;
BEGIN
  INSERT INTO numbers (id) SELECT snapshot_id FROM lake.snapshots(rel)
  WHERE snapshot_id NOT IN (SELECT id FROM numbers) ORDER BY committed_at;
  FOR known IN SELECT * FROM numbers WHERE id > 1000 LOOP
    line := replace(line, known.id::text, '#' || known.n);
  END LOOP;
  RETURN regexp_replace(replace(line, 'regress_audit_', ''),
    '\d{4}-\S+ [\d:.]+| via pg_regress/audit', '', 'g');
END $$;
CREATE FUNCTION trail(rel regclass, last int = NULL) RETURNS SETOF text BEGIN ATOMIC
  SELECT numbered(rel, concat_ws(' | ', snapshot_id, operation, detail, committed_by, message))
  FROM (SELECT * FROM lake.history(rel) WITH ORDINALITY ORDER BY ordinality DESC LIMIT last) h
  ORDER BY ordinality;
END;
CREATE FUNCTION graph(rel regclass, format text = 'text', max_rows int = NULL) RETURNS SETOF text
BEGIN ATOMIC
  SELECT regexp_replace(numbered(rel, line), '(\S) {2,}', '\1  ', 'g')
  FROM lake.history_graph(rel, format, max_rows) line;
END;

SET SESSION AUTHORIZATION regress_audit_owner;
CREATE TABLE t (id int PRIMARY KEY, v int, note text) USING iceberg;
GRANT ALL ON t TO regress_audit_writer;
SET lakefdw.commit_message = 'first load';
INSERT INTO t VALUES (1, 1), (2, 2);
RESET lakefdw.commit_message;
SELECT head('t') AS first \gset
SELECT FROM lake.create_tag('t', 'v1');
UPDATE t SET v = 9 WHERE id = 1;
SELECT head('t') AS second \gset

-- The session user counts, so SET ROLE hides nothing.
SET SESSION AUTHORIZATION regress_audit_writer;
BEGIN;
SET LOCAL lakefdw.commit_message = 'ticket 7';
SELECT FROM lake.rollback_to_snapshot('t', :first);
SELECT trail('t', 2);
COMMIT;
SET SESSION AUTHORIZATION regress_audit_owner;
SELECT FROM lake.set_current_snapshot('t', :second);
SELECT trail('t');
SELECT graph('t');
SELECT graph('t', max_rows => 1);
SELECT graph('t', 'mermaid');
SELECT graph('t', 'dot', 1);

-- What is rolled back, or has no effect, leaves no trace.
SELECT count(*) AS before FROM lake.history('t') \gset
BEGIN;
SAVEPOINT s;
SELECT FROM lake.drop_tag('t', 'v1');
ALTER TABLE t DROP note;
ROLLBACK TO s;
SELECT FROM lake.rollback_to_snapshot('t', :second);
ALTER TABLE t ALTER note DROP DEFAULT;
COMMIT;
SELECT count(*) - :before FROM lake.history('t');

-- A rollback cannot hide behind a commit of the same transaction.
BEGIN;
SELECT FROM lake.rollback_to_snapshot('t', :first);
INSERT INTO t VALUES (3, 3);
COMMIT;
SELECT trail('t', 2);

-- Refs.  Commits to a branch are in lake.snapshots().
SELECT FROM lake.create_branch('t', 'b');
SET lakefdw.branch = b;
INSERT INTO t VALUES (4, 4);
RESET lakefdw.branch;
SELECT FROM lake.fast_forward('t', 'main', 'b');
SELECT FROM lake.replace_branch('t', 'b', :first);
SELECT FROM lake.drop_branch('t', 'b');
SELECT FROM lake.replace_tag('t', 'v1', :second);
SELECT FROM lake.replace_tag('t', 'v1', :second, max_ref_age => '1 year');
SELECT FROM lake.drop_tag('t', 'v1');
SELECT trail('t', 7);

-- Definitions and properties, without their values
SET lakefdw.commit_message = 'migration 12';
ALTER TABLE t DROP note, ADD "Flag" boolean, ALTER v TYPE bigint;
RESET lakefdw.commit_message;
ALTER TABLE t RENAME v TO price;
ALTER TABLE t ALTER price SET DEFAULT 12345, ALTER price SET NOT NULL;
ALTER TABLE t ADD CONSTRAINT positive CHECK (price > 0);
ALTER TABLE t DROP CONSTRAINT positive;
ALTER TABLE t DROP CONSTRAINT t_pkey;
ALTER FOREIGN TABLE t OPTIONS (ADD partition_by 'bucket(2, id)');
SELECT lake.set_properties('t', '{"secret": "1"}');
SELECT lake.unset_properties('t', '{secret}');
SELECT trail('t', 9);

-- The trail follows the table.
SELECT count(*) AS before FROM lake.history('t') \gset
ALTER TABLE t RENAME TO u;
DROP TABLE u;
SELECT FROM lake.undrop_table('u');
ALTER TABLE u RENAME TO t;
SELECT count(*) - :before FROM lake.history('t');
SELECT FROM lake.clone_table('t', 'c');
SELECT operation, left(detail, 14) FROM lake.history('t') OFFSET :before;
SELECT count(*) FROM lake.history('c') WHERE snapshot_id IS NULL;

-- A REST client cannot name another author.
CREATE TABLE r USING iceberg AS SELECT 1 AS id;
SELECT head('r') AS first \gset
INSERT INTO r VALUES (2);
GRANT ALL ON r TO regress_audit_writer;
CREATE FUNCTION send(updates jsonb) RETURNS boolean
  RETURN lake.rest_request('POST', '/v1/namespaces/audit/tables/r',
    jsonb_build_object('requirements', '[]'::jsonb, 'updates', updates)::text) IS NOT NULL;
CREATE FUNCTION move_main(id bigint) RETURNS jsonb
  RETURN jsonb_build_array(jsonb_build_object('action', 'set-snapshot-ref', 'ref-name', 'main',
    'type', 'branch', 'snapshot-id', id));
SET SESSION AUTHORIZATION regress_audit_writer;
SELECT send(move_main(:first));
SELECT send(jsonb_build_object('action', 'add-snapshot', 'snapshot', jsonb_build_object(
    'snapshot-id', 77, 'parent-snapshot-id', snapshot_id, 'sequence-number', 3,
    'timestamp-ms', (extract(epoch FROM now()) * 1000)::bigint, 'manifest-list', manifest_list,
    'summary', '{"operation": "append", "lakefdw.user": "boss", "trino_user": "boss"}'::jsonb))
  || move_main(77))
FROM lake.snapshots('r') WHERE snapshot_id = :first;
SET SESSION AUTHORIZATION regress_audit_owner;
SELECT send('[{"action": "upgrade-format-version", "format-version": 3}]');
SELECT send('[{"action": "set-properties", "updates": {"a": "1"}},
  {"action": "remove-properties", "removals": ["write.parquet.compression-codec"]}]');
SELECT trail('r');

-- A description is limited, because every dump has it.
BEGIN;
SELECT FROM lake.set_properties('r', jsonb_build_object(repeat('k', 70000), 'v'));
SELECT max(octet_length(detail)) FROM lake.history('r');
ROLLBACK;

-- Nor can a role read or write the record itself.
SELECT try('SELECT count(*) FROM lake_private.history_events'), try('DELETE FROM lake_private.history_events'),
  try('INSERT INTO lake.saved_state VALUES (''0.9.0'', ''history_events'', ''{}'')'),
  (SELECT count(*) FROM lake.lakefdw_dump_state() WHERE kind = 'history_events');
RESET SESSION AUTHORIZATION;

-- A copy of the metadata has the UUID, but no access to the trail.  Its rollback has no author.
SELECT metadata_location AS original FROM lake.iceberg_tables
WHERE (catalog_name, table_name) = ('audit', 'r') \gset
\setenv ORIGINAL :original
\! cat "${ORIGINAL#file://}" >"$LAKE_WORK/audit/${ORIGINAL##*/}"
SELECT :'warehouse' || substring(:'original' FROM '/[^/]*$') AS copy \gset
CREATE FOREIGN TABLE copied (id int) SERVER audit OPTIONS (metadata_location :'copy');
SELECT trail('copied');
DROP FOREIGN TABLE copied;

-- Moving the metadata keeps the trail.
SELECT lake.set_properties('r', jsonb_build_object('write.metadata.path', :'warehouse' || '/moved'));
SELECT trail('r');

-- Plain files have no history.
\set plain :warehouse '/plain.parquet'
COPY (SELECT 1 AS id) TO :'plain' (FORMAT parquet);
CREATE FOREIGN TABLE plain (id int) SERVER audit
  OPTIONS (format 'parquet', location :'plain', schema_changes 'lake');
SELECT try('ALTER TABLE plain ADD CHECK (id > 0); SELECT 1');

-- A format with a log records everything in its commits.
SET SESSION AUTHORIZATION regress_audit_owner;
CREATE TABLE d (id int) USING delta;
SET lakefdw.commit_message = E'two\nlines';
INSERT INTO d VALUES (1);
RESET lakefdw.commit_message;
INSERT INTO d VALUES (2);
ALTER TABLE d ADD v int;
SELECT FROM lake.rollback_to_snapshot('d', 1);
SELECT trail('d');
SELECT graph('d') OFFSET 3 LIMIT 1;
SELECT try($$SELECT set_config('lakefdw.commit_message', repeat('x', 1001), true)$$);
RESET SESSION AUTHORIZATION;

-- Events last as long as the history, also in segments, and go with the table's files.
CREATE VIEW events AS SELECT count(*) FROM lake_private.history_events WHERE directory ~ '/audit/audit/busy';
SET SESSION AUTHORIZATION regress_audit_owner;
CREATE TABLE busy (id int) USING iceberg;
SELECT lake.set_properties('busy', '{"lakefdw.snapshot-limit": "2"}');
INSERT INTO busy VALUES (1);
SELECT head('busy') AS first \gset
INSERT INTO busy VALUES (2);
SELECT FROM lake.rollback_to_snapshot('busy', :first);
DO $$ BEGIN FOR i IN 1..8 LOOP INSERT INTO busy VALUES (i); COMMIT; END LOOP; END $$;
CALL lake.maintain('busy');
SELECT count(*) FROM lake.properties('busy') WHERE key = 'lakefdw.history-index';
SELECT trail('busy') LIMIT 4;
BEGIN;
SELECT FROM lake.rollback_to_snapshot('busy', :first);
SELECT regexp_replace(trail('busy', 1), '#\d+', '#', 'g');
ROLLBACK;
RESET SESSION AUTHORIZATION;
TABLE events;
ALTER TABLE busy ADD v int;
SELECT FROM lake.expire_snapshots('busy', now());
SELECT operation FROM lake.history('busy') WHERE snapshot_id IS NULL;
DROP TABLE busy;
TABLE events;
SELECT FROM lake.process_deletions('audit');
TABLE events;

-- The detail tells where a commit's changes come from, and which columns were rewritten.
CREATE TABLE origins (id int PRIMARY KEY) USING iceberg;
INSERT INTO origins VALUES (1);
INSERT INTO origins VALUES (2);
SELECT head('origins') AS second \gset
SELECT FROM lake.create_branch('origins', 'b');
SELECT FROM lake.revert_snapshot('origins', :second);
SET lakefdw.branch = b;
INSERT INTO origins VALUES (3);
RESET lakefdw.branch;
SELECT FROM lake.merge_branch('origins', 'b');
SELECT head('origins') AS merged \gset
INSERT INTO origins VALUES (4);
SELECT head('origins') AS lost \gset
SELECT FROM lake.rollback_to_snapshot('origins', :merged);
INSERT INTO origins VALUES (5);
SELECT FROM lake.cherrypick_snapshot('origins', :lost);
ALTER TABLE origins ALTER id TYPE int USING -id;
SELECT numbered('origins', concat_ws(' | ', snapshot_id, operation, detail))
FROM lake.history('origins') WHERE operation <> 'replace branch';

DROP SCHEMA audit CASCADE;
DROP SERVER audit CASCADE;
REVOKE EXECUTE ON FUNCTION lake.rest_request FROM regress_audit_owner, regress_audit_writer;
DROP ROLE regress_audit_owner, regress_audit_writer;
