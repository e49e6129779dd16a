-- Writing Delta Lake tables.  test/interop/delta.py checks the results with other engines.
\getenv srcdir PG_ABS_SRCDIR
\set name delta_write
\i :srcdir/sql/include/delta.psql
CREATE FUNCTION create_delta(name text, columns text, options text DEFAULT '') RETURNS text LANGUAGE sql
  RETURN attempt(format('CREATE FOREIGN TABLE %I (%s) SERVER delta_write OPTIONS (format ''delta'', location %L, create_if_missing ''true'' %s)',
                        name, columns, here(name), options));
CREATE FUNCTION ids() RETURNS text LANGUAGE plpgsql AS $$BEGIN RETURN (SELECT string_agg(id || v, ' ' ORDER BY id) FROM t); END$$;
CREATE FUNCTION version() RETURNS int LANGUAGE plpgsql AS $$BEGIN RETURN (SELECT max(snapshot_id) FROM lake.history('t')); END$$;
SET search_path = delta_write, pg_catalog;

-- Creation.  An abort leaves the empty table, since another writer may be about to commit to it.
BEGIN;
SELECT create_delta('aborted', 'id int');
\set VERBOSITY sqlstate
ROLLBACK;
\set VERBOSITY default
CALL commit_as('aborted', 1, '{"commitInfo": {}}');
SELECT create_delta('aborted', 'id int');
SELECT snapshot_id FROM lake.snapshots('aborted');
DROP FOREIGN TABLE aborted;
SELECT create_delta('t', 'id int NOT NULL, v text, p date', $$, partition_by 'p', properties '{"delta.checkpointInterval": "4"}'$$);
SELECT a FROM actions('t', 0) a WHERE a ? 'protocol';
SELECT create_delta('bad', c, o) FROM (VALUES ('u uuid', ''), ('"a b" int', ''), ('a int, "A" int', ''), ('a int', $$, partition_by 'a'$$),
  ('a date, b int', $$, partition_by 'day(a)'$$), ('a int', $$, sort_by 'a'$$), ('a int', $$, properties '{"delta.enableRowTracking": "true"}'$$),
  ('a int', $$, properties '{"delta.appendOnly": "maybe"}'$$)) x(c, o);
SELECT left(create_delta('t/inner', 'a int'), 5);
CREATE TABLE bad (a int) USING delta WITH (server = 'delta_write', delta.enableChangeDataFeed = true);
SELECT lake.set_properties('t', '{"delta.enableRowTracking": "true"}');

-- Each transaction is one version.
INSERT INTO t VALUES (1, 'a', '2024-01-01'), (2, 'b', '2024-01-01'), (3, 'c', NULL);
BEGIN;
COPY t FROM stdin;
4	d	2024-01-02
\.
UPDATE t SET v = 'A', p = '2024-01-02' WHERE id = 1;
SAVEPOINT s;
DELETE FROM t;
ROLLBACK TO s;
DELETE FROM t WHERE id = 3;
COMMIT;
SELECT * FROM lake.merge($$MERGE INTO t USING (VALUES (2, 'B'), (5, 'e')) s(id, v) ON t.id = s.id
  WHEN MATCHED THEN UPDATE SET v = s.v WHEN NOT MATCHED THEN INSERT VALUES (s.id, s.v)$$);
SELECT version(), ids();
SELECT a #> '{add, partitionValues}', a #>> '{add, stats}' FROM actions('t', 1) a WHERE a ? 'add' ORDER BY 1;

-- Restore, cherry-pick and revert
INSERT INTO t VALUES (6, 'f');
TRUNCATE t;
SELECT * FROM lake.rollback_to_snapshot('t', 3);
SELECT ids();
SELECT * FROM lake.cherrypick_snapshot('t', 4);
SELECT attempt(format('SELECT lake.cherrypick_snapshot(''t'', %s)', v)) FROM unnest('{4, 1, 2}'::int[]) v;
SELECT ids();
SELECT * FROM lake.revert_snapshot('t', 3);
SELECT ids();
BEGIN;
INSERT INTO t VALUES (7, 'lost');
SELECT * FROM lake.rollback_to_snapshot('t', 1);
UPDATE t SET v = 'z' WHERE id = 3;
SELECT ids(), attempt($$SELECT lake.rollback_to_snapshot('t', 9)$$);
COMMIT;
SELECT * FROM lake.rollback_to_timestamp('t', (SELECT committed_at FROM lake.snapshots('t') WHERE snapshot_id = 9));
SELECT ids();

-- New columns, properties and compaction
ALTER TABLE t ADD at timestamp DEFAULT '2024-01-01';
SELECT a FROM actions('t', version()) a WHERE a ? 'protocol';
SELECT attempt('ALTER TABLE t ' || a) FROM unnest(ARRAY['DROP v', 'RENAME v TO w', $$OPTIONS (partition_by 'id')$$]) a;
ALTER TABLE t DROP v;
SELECT attempt($$SELECT lake.create_tag('t', 'x')$$), attempt($$SELECT lake.rewrite_position_delete_files('t')$$);
CALL lake.maintain('t');
INSERT INTO t VALUES (8, 'h');
SELECT rewritten_data_files_count > added_data_files_count FROM lake.rewrite_data_files('t', options => '{"rewrite-all": true}');
SELECT snapshot_id, operation, summary ->> 'delta.operation' FROM lake.snapshots('t');
\! ls -A "$HERE"/t/_delta_log | grep -v '^[0-9]*\.json$'
-- The checkpoint can replace the earlier commits.
\! cd "$HERE"/t/_delta_log && rm *0?.json *10.json *11.json *0?.checkpoint.parquet
SET lakefdw.metadata_cache = 0;
SELECT * FROM t ORDER BY id;
RESET lakefdw.metadata_cache;

-- Concurrent commits.  The other writer adds a copy of a file with id 8, or removes the original.
SELECT a AS eight FROM actions('t', 12) a WHERE a ? 'add' \gset
SELECT a #>> '{add, path}' AS path FROM actions('t', 12) a WHERE a ? 'add' \gset
\setenv FILE :path
\! cd "$HERE"/t && for i in 1 2 3; do cp "$FILE" copy$i; done
\set VERBOSITY sqlstate
BEGIN;
INSERT INTO t VALUES (20, 'x');
DELETE FROM t WHERE id = 1;
CALL commit_as('t', version() + 1, jsonb_set(:'eight', '{add, path}', '"copy1"'));
COMMIT;
BEGIN;
DELETE FROM t WHERE id = 8;
CALL commit_as('t', version() + 1, jsonb_set(:'eight', '{add, path}', '"copy2"'));
COMMIT;
BEGIN;
DELETE FROM t WHERE id = 8;
CALL commit_as('t', version() + 1, '{"remove": {"path": "copy2", "dataChange": true}}');
COMMIT;
BEGIN;
INSERT INTO t VALUES (21, 'x');
SELECT * FROM lake.rollback_to_snapshot('t', 12);
CALL commit_as('t', 18, '{"remove": {"path": "copy1", "dataChange": true}}');
COMMIT;
SELECT lake.set_properties('t', '{"delta.isolationLevel": "WriteSerializable"}');
BEGIN;
DELETE FROM t WHERE id = 8;
CALL commit_as('t', version() + 1, '{"commitInfo": {"isBlindAppend": true}}', jsonb_set(:'eight', '{add, path}', '"copy3"'));
COMMIT;
SELECT a FROM actions('t', 19) a WHERE a ? 'metaData' \gset
BEGIN;
UPDATE t SET v = 'y' WHERE id = 20;
CALL commit_as('t', version() + 1, :'a');
COMMIT;
\set VERBOSITY default
SELECT version(), ids();

-- Tables of another writer: deletion vectors, column mapping, in-commit timestamps and narrow types
CALL map('vectors', 'vectors', format => 'delta');
CALL map('modern', 'modern', format => 'delta');
UPDATE vectors SET id = -id WHERE id IN (3, 7);
SELECT array_agg(id ORDER BY id) FROM vectors;
SELECT * FROM lake.rollback_to_snapshot('vectors', 2);
SELECT array_agg(id ORDER BY id) FROM vectors;
-- The statement fails, and not the COMMIT.
BEGIN;
SELECT attempt(s) FROM unnest(ARRAY[$$INSERT INTO vectors VALUES (1, '')$$, $$UPDATE vectors SET part = ''$$,
  'INSERT INTO modern (id, b) VALUES (3, 128)', 'UPDATE modern SET b = -129', $$UPDATE modern SET d = '10000-01-01'$$]) s;
COMMIT;
ALTER FOREIGN TABLE modern OPTIONS (schema_changes 'lake');
ALTER TABLE modern ADD "new one" int[];
INSERT INTO modern (id, b, m, "new one") VALUES (3, -128, '{"a": 1}', '{1}');
SELECT id, b, m, "new one" FROM modern ORDER BY id;
SELECT a -> 'commitInfo' ? 'inCommitTimestamp' FROM actions('modern', 4) a LIMIT 1;

-- The time of a commit exceeds that of the one before it, even if that has a checkpoint.
\! cd "$HERE"/modern/_delta_log && sed -i 's/"inCommitTimestamp":[0-9]*/"inCommitTimestamp":4000000000000/' *4.json
SET lakefdw.metadata_cache = 0;
SELECT lake.overwrite_partitions('modern', $$SELECT 4, 4, date '2024-01-01', NULL::timestamptz, NULL::timestamp, 0, NULL::jsonb, NULL::int[]$$);
RESET lakefdw.metadata_cache;
SELECT a #> '{commitInfo, inCommitTimestamp}', (SELECT array_agg(id ORDER BY id) FROM modern) FROM actions('modern', 5) a LIMIT 1;

-- The rows of a transaction follow a concurrent compaction.
CALL map('again', 'widened/', format => 'delta');
\setenv PGDATABASE :DBNAME
BEGIN;
UPDATE again SET f = 0 WHERE i = 1;
\! psql -XAtc "SELECT added_data_files_count FROM lake.rewrite_data_files('delta_write.again', options => '{\"rewrite-all\": true}')"
COMMIT;
SELECT * FROM again ORDER BY i;

-- Writer features that we cannot honor
CALL map('checked', 'checked', format => 'delta');
SELECT a FROM actions('checked', 0) a WHERE a ? 'metaData' \gset
CALL commit_as('checked', 2, jsonb_set(:'a', '{metaData, configuration}', '{"delta.constraints.c": "sqrt(id) > 0"}'));
SELECT try('INSERT INTO checked VALUES (1)'), try('DELETE FROM checked');
CALL commit_as('checked', 3, '{"protocol": {"minReaderVersion": 1, "minWriterVersion": 7, "writerFeatures": ["icebergCompatV2"]}}');
SELECT try('INSERT INTO checked VALUES (1)');
\! ls "$HERE"/checked
SELECT lake.set_properties('t', '{"delta.appendOnly": "true"}');
SELECT try(s) FROM unnest(ARRAY['INSERT INTO t VALUES (1)', 'DELETE FROM t', 'TRUNCATE t', $$SELECT lake.rollback_to_snapshot('t', 12)$$]) s;
SELECT left(try('INSERT INTO t VALUES (1); INSERT INTO vectors VALUES (1)'), 5);
DO $$
DECLARE
  detail text;
  hint text;
BEGIN
  INSERT INTO t VALUES (1);
  INSERT INTO vectors VALUES (1);
EXCEPTION WHEN feature_not_supported THEN
  GET STACKED DIAGNOSTICS detail = pg_exception_detail, hint = pg_exception_hint;
  RAISE NOTICE '% %', detail, hint;
END $$;

SET client_min_messages = error;
DELETE FROM lake.deletion_queue WHERE server = 'delta_write';
DROP SCHEMA delta_write CASCADE;
DROP SERVER delta_write;
