-- Commits of REST clients.  A client's new snapshot reuses the manifest list of an earlier one,
-- which is valid only without a parent or without a change.  See also test/gateway/commits.py.
SELECT current_database() AS home \gset
CREATE DATABASE lake_commits;
ALTER DATABASE lake_commits SET session_preload_libraries = 'lakefdw';
\c lake_commits
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/rest_commits"
\set warehouse :work '/rest_commits'
\set VERBOSITY terse
\pset format unaligned
\pset tuples_only on
CREATE EXTENSION lakefdw;
CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'warehouse');
CREATE ROLE regress_rest_keeper;
CREATE ROLE regress_rest_committer;
GRANT EXECUTE ON FUNCTION lake.rest_request TO regress_rest_keeper, regress_rest_committer;
GRANT USAGE ON FOREIGN SERVER lake TO regress_rest_keeper;
GRANT CREATE ON SCHEMA public TO regress_rest_keeper;
CREATE FUNCTION loaded() RETURNS jsonb RETURN lake.rest_request('GET', '/v1/namespaces/public/tables/t')::jsonb;
CREATE FUNCTION meta(VARIADIC path text[]) RETURNS jsonb RETURN loaded()->'metadata' #> path;
CREATE FUNCTION request(updates jsonb, requirements jsonb = '[]', name text = 't') RETURNS jsonb
  RETURN jsonb_build_object('updates', '[]' || updates, 'requirements', '[]' || requirements,
    'identifier', jsonb_build_object('namespace', ARRAY['public'], 'name', name));
CREATE FUNCTION post(path text, body jsonb) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  PERFORM set_config('test.response', lake.rest_request('POST', '/v1/' || path, body::text), false);
  RETURN 'ok';
EXCEPTION WHEN OTHERS THEN
  RETURN SQLSTATE || ' ' || regexp_replace(SQLERRM, '"/[^"]*"|\d{12,}', '...', 'g');
END $$;
CREATE FUNCTION send(updates jsonb, requirements jsonb = '[]') RETURNS text
  RETURN post('namespaces/public/tables/t', request(updates, requirements));
CREATE FUNCTION act(action text, key text, value jsonb) RETURNS jsonb
  RETURN jsonb_build_object('action', action, key, value);
CREATE FUNCTION ref(id bigint, name text = 'main', type text = 'branch') RETURNS jsonb
  RETURN jsonb_build_object('action', 'set-snapshot-ref', 'ref-name', name, 'type', type, 'snapshot-id', id);
CREATE FUNCTION child(id int, files int, members jsonb = '{}') RETURNS jsonb
  RETURN act('add-snapshot', 'snapshot', meta('snapshots', files::text) || jsonb_build_object('snapshot-id', id,
    'timestamp-ms', meta('last-updated-ms')::bigint - 5000,
    'parent-snapshot-id', meta('current-snapshot-id'), 'sequence-number', meta('last-sequence-number')::int + 1) || members) ||
    jsonb_build_array(ref(id));
CREATE FUNCTION root(id int, files int, members jsonb = '{}') RETURNS jsonb
  RETURN child(id, files, '{"parent-snapshot-id": null}' || members);
CREATE FUNCTION new_schema(path text[], value jsonb) RETURNS jsonb
  RETURN act('add-schema', 'schema', jsonb_set(meta('schemas', meta('current-schema-id')::text), path, value)) ||
    '[{"action": "set-current-schema", "schema-id": -1}]';
CREATE FUNCTION new_spec(fields jsonb) RETURNS jsonb
  RETURN act('add-spec', 'spec', jsonb_build_object('fields', fields)) || '[{"action": "set-default-spec", "spec-id": -1}]';
CREATE FUNCTION props(pairs jsonb) RETURNS jsonb RETURN act('set-properties', 'updates', pairs);
CREATE VIEW columns AS SELECT string_agg(attname || ' ' || atttypid::regtype, ', ' ORDER BY attnum)
  FROM pg_attribute WHERE attrelid = to_regclass('t') AND attnum > 0 AND NOT attisdropped;

SET ROLE regress_rest_keeper;
CREATE TABLE t (id int, v text) USING iceberg;
CREATE TABLE u (id int) USING iceberg;
INSERT INTO t VALUES (1, 'a');
INSERT INTO t VALUES (2, 'b');
INSERT INTO t VALUES (2, NULL);
TRUNCATE t;
INSERT INTO t VALUES (1, 'a');
GRANT SELECT, INSERT, UPDATE ON t TO regress_rest_committer;

-- A writer can extend a branch, and the response is what the catalog then has.
SET ROLE regress_rest_committer;
SELECT send(child(1, -1));
RESET ROLE;
GRANT DELETE ON t TO regress_rest_committer;
SET ROLE regress_rest_committer;
SELECT send(child(1, -1));
SELECT current_setting('test.response')::jsonb = loaded(), meta('snapshots', '-1', 'summary') ? 'lakefdw.constraints',
  meta('snapshot-log', '-1', 'timestamp-ms') >= meta('snapshot-log', '-2', 'timestamp-ms');
\set statistics '{"action": "set-statistics", "statistics": {"snapshot-id": 2, "statistics-path": "s", "file-size-in-bytes": 9, "file-footer-size-in-bytes": 1, "blob-metadata": [{"type": "x", "snapshot-id": 2, "sequence-number": 1, "fields": [1]}]}}'
SELECT jsonb_set(:'statistics', '{statistics,statistics-path}', to_jsonb((meta('location') #>> '{}') || '/s')) AS statistics \gset
SELECT send(props(jsonb_build_object('schema.name-mapping.default', '[{"field-id": 1, "names": ["v"]}, {"field-id": 2, "names": ["id"]}]')));
SELECT send(child(2, -1) || :'statistics' || :'statistics' || new_schema('{schema-id}', '7') ||
  props(jsonb_build_object('schema.name-mapping.default', '[{"field-id": 1, "names": ["id"]}, {"field-id": 2, "names": ["v"]}]')));
SELECT count(*), jsonb_array_length(meta('statistics')) FROM t;

-- Everything else needs more.
SELECT send(u) FROM unnest(ARRAY[ref(1), child(3, -1, '{"parent-snapshot-id": 1}'), ref(2, 'x', 'tag'), ref(2, 'b'),
  ref(2) || '{"min-snapshots-to-keep": 1}', act('remove-snapshot-ref', 'ref-name', '"main"'),
  act('remove-snapshots', 'snapshot-ids', '[1]'), props('{"a": "b"}'), act('remove-properties', 'removals', '["write.delete.mode"]'),
  new_schema('{fields,0,name}', '"k"'), act('upgrade-format-version', 'format-version', '3')]) u;
RESET ROLE;
GRANT TRUNCATE ON t TO regress_rest_committer;
CREATE TRIGGER audit BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
SET ROLE regress_rest_committer;
SELECT send(child(3, 0));
SELECT send(jsonb_build_array(ref(1), ref(2, 'x', 'tag')));
SELECT send(ref(1, 'x', 'tag'));
SET ROLE regress_rest_keeper;
SELECT send(u) FROM unnest(ARRAY[act('set-location', 'location', '"/tmp"'), props('{"write.data.path": "/tmp"}'),
  act('remove-snapshots', 'snapshot-ids', '[]' || meta('snapshots', '3', 'snapshot-id'))]) u;
RESET ROLE;
CREATE TABLE heap (id int PRIMARY KEY);
SELECT FROM lake.mirror('heap', 'lake');
SELECT post('namespaces/public/tables/heap_lake', request(props('{"a": "b"}')));

-- Conflicts
SELECT send('[]', r) FROM jsonb_array_elements('[{"type": "assert-create"}, {"type": "assert-table-uuid", "uuid": "x"},
  {"type": "assert-ref-snapshot-id", "ref": "main"}, {"type": "assert-last-assigned-field-id", "last-assigned-field-id": 1},
  {"type": "assert-ref-snapshot-id", "ref": "main", "snapshot-id": 1}]') r;
SELECT send(u) FROM unnest(ARRAY[child(3, 0, '{"sequence-number": 1}'), child(3, 0, '{"parent-snapshot-id": 99}'), ref(99),
  child(3, 0, '{"schema-id": 9}'), act('remove-snapshots', 'snapshot-ids', '[2]'),
  act('upgrade-format-version', 'format-version', '3') || child(3, 0, '{"added-rows": 1}'),
  new_schema('{fields,0,name}', '"k"') || act('remove-schemas', 'schema-ids', '[0]'),
  new_spec('[{"name": "v", "source-id": 2, "transform": "identity"}]') || act('remove-partition-specs', 'spec-ids', '[0]')]) u;

-- Metadata that some engine could not read
SELECT send(u) FROM unnest(ARRAY['{"action": "explode"}', '{"action": "add-snapshot"}', child(2, 0), child(3, 0, '{"timestamp-ms": 1}'),
  child(3, 0, '{"timestamp-ms": 99999999999999}'), child(3, 0, '{"summary": {"operation": "append", "n": 1}}'),
  child(3, 0, jsonb_build_object('manifest-list', (meta('location') #>> '{}') || '/missing')), ref(1, 'main', 'tag'),
  props('{"write.metadata.previous-versions-max": "x"}'), act('upgrade-format-version', 'format-version', '1'),
  act('assign-uuid', 'uuid', '"00000000-0000-0000-0000-000000000000"'), act('set-current-schema', 'schema-id', '-1'),
  new_schema('{fields,0,type}', '"date"'), new_schema('{fields,0,required}', 'true'), new_schema('{identifier-field-ids}', '[1]'),
  new_spec('[{"name": "id", "source-id": 2, "transform": "identity"}]'), new_spec('[{"name": "d", "source-id": 2, "transform": "day"}]'),
  new_spec('[{"name": "p", "source-id": 2, "transform": "identity"}]') || new_schema('{fields,1,id}', '3')]) u;

-- Constraints
ALTER TABLE t ADD CONSTRAINT small CHECK (id < 2);
SELECT send(root(3, 1)), send(ref(meta('snapshots', '1', 'snapshot-id')::bigint));
ALTER TABLE t DROP CONSTRAINT small, ADD PRIMARY KEY (id);
SELECT send(root(3, 2));
SELECT send(new_schema('{fields}', '[{"id": 1, "name": "id", "type": "int", "required": false}]') #- '{0,schema,identifier-field-ids}');
SELECT send(root(3, 1));
ALTER TABLE t DROP CONSTRAINT t_pkey;

-- The columns follow, or else the commit fails.
SELECT send(new_schema('{fields,0,type}', '"long"'));
SELECT send(new_schema('{fields,1,name}', '"w"'));
SELECT send(new_schema('{fields,2}', '{"id": 3, "name": "d", "type": "date", "required": false}'));
TABLE columns;
CREATE VIEW dependent AS SELECT d FROM t;
SELECT send(new_schema('{fields,2,id}', '4'));
DROP VIEW dependent;

-- Several tables commit atomically.
SELECT post('transactions/commit', jsonb_build_object('table-changes',
  ARRAY[request(props('{"a": "b"}')), request('[]', '{"type": "assert-create"}', 'u')]));
SELECT meta('properties', 'a');
SELECT post('transactions/commit', jsonb_build_object('table-changes',
  ARRAY[request(props('{"write.distribution-mode": "hash"}'), '[]', 'u'), request(props('{"a": "b"}'))]));
SELECT meta('properties', 'a'), value FROM lake.properties('u') WHERE key = 'write.distribution-mode';
SELECT (SELECT max(timestamp) FROM lake.metadata_log_entries('t')) =
  (SELECT max(timestamp) FROM lake.metadata_log_entries('u')) AS same_time;

-- In a transaction, a commit must be the table's first change.
CREATE VIEW files AS SELECT count(*) FROM pg_ls_dir((meta('location') #>> '{}') || '/metadata');
TABLE files \gset
BEGIN;
SELECT send(child(4, -1));
ROLLBACK;
SELECT count - :count FROM files;
BEGIN;
SELECT send(child(4, -1));
INSERT INTO t VALUES (5);
SELECT send(props('{"a": "c"}'));
COMMIT;
SELECT id FROM t ORDER BY id;
SET lakefdw.as_of = '2100-01-01';
SELECT send('[]');
RESET lakefdw.as_of;

-- An expired parent cannot return as a descendant.
SELECT send(act('remove-snapshots', 'snapshot-ids', '[3]'));
SELECT send(child(3, 0));

-- Replacing the table can change any type, and needs no fresh sequence number.
SELECT send(act('remove-snapshot-ref', 'ref-name', '"main"') || new_schema('{fields,1,type}', '"int"') ||
  child(5, 3, '{"parent-snapshot-id": null, "sequence-number": 1}'));
TABLE columns;
SELECT send(act('remove-snapshot-ref', 'ref-name', '"main"') ||
  new_schema('{fields}', '[{"id": 9, "name": "n", "type": "int", "required": true}]'));
INSERT INTO t VALUES (1);
TABLE t;

-- No table can move to where others are.
DROP TABLE u;
CREATE FOREIGN TABLE u (id int) SERVER lake OPTIONS (create_if_missing 'true');
SELECT left(post('namespaces/public/tables/' || name, request(act('set-location', 'location', to_jsonb(:'warehouse'::text)))), 5)
  FROM unnest('{t, u}'::text[]) name;

-- Files that a client wrote before a column was made NOT NULL, or converted
DROP TABLE t;
CREATE TABLE t (id int, v text) USING iceberg;
INSERT INTO t VALUES (1, NULL);
TRUNCATE t;
ALTER TABLE t ALTER v SET NOT NULL;
SELECT send(root(1, 0, '{"schema-id": null}'));
ALTER TABLE t ALTER v DROP NOT NULL, ALTER id TYPE text;
SELECT send(root(2, 0, '{"schema-id": null}'));
INSERT INTO t VALUES ('2');
TRUNCATE t;
SELECT send(root(3, -2));

-- A rollback cannot cross a replacement that has changed a type.
SELECT send(act('remove-snapshot-ref', 'ref-name', '"main"') || new_schema('{fields,0,type}', '"date"'));
SELECT send(ref(3));

-- DELETE would have no effect on files with a future sequence number.
SELECT post('namespaces/public/tables/u', request(child(1, -1,
  '{"parent-snapshot-id": null, "sequence-number": 1, "schema-id": null}')));

-- Parsing this would take 200 MB.
SELECT lake.rest_request('POST', '/v1/namespaces', '[' || repeat('{},', 250000) || '{}]');

-- A file that is listed twice violates the primary key.
DROP TABLE t;
CREATE TABLE t (id int) USING iceberg;
INSERT INTO t VALUES (1);
ALTER TABLE t ADD PRIMARY KEY (id);
SELECT meta('snapshots', '0', 'manifest-list') #>> '{}' AS list \gset
-- This repeats the Avro block after the first sync marker.
SELECT lo_from_bytea(0, b || substr(b, position(substr(b, length(b) - 15) IN b) + 16)) AS twice
  FROM pg_read_binary_file(:'list') b \gset
SELECT lo_export(:twice, :'list' || '2');
SELECT send(root(1, 0, jsonb_build_object('manifest-list', :'list' || '2')));
TABLE t;

-- Files outside the allowed locations are refused before they are searched for nulls.
\! mkdir -m 777 "$LAKE_WORK/rest_elsewhere"
\set elsewhere :work '/rest_elsewhere'
ALTER SERVER lake OPTIONS (ADD allowed_locations :'elsewhere');
DROP TABLE t;
CREATE TABLE t (id int NOT NULL) USING iceberg;
SELECT send(props(jsonb_build_object('write.data.path', :'elsewhere', 'write.metadata.metrics.default', 'none')));
INSERT INTO t VALUES (1);
TRUNCATE t;
SELECT send(act('remove-properties', 'removals', '["write.data.path"]'));
ALTER SERVER lake OPTIONS (DROP allowed_locations);
SELECT send(root(1, 0));
ALTER SERVER lake OPTIONS (ADD allowed_locations :'elsewhere');

-- A column follows a replaced type, even if it could still read the field.
DROP TABLE t;
CREATE TABLE t (n numeric(9,2)) USING iceberg;
SELECT send(new_schema('{fields,0,type}', '"decimal(9,4)"'));
INSERT INTO t VALUES (1.2345) RETURNING n;

-- Files from before another client replaced a type
DROP TABLE t;
CREATE TABLE t (a int[]) USING iceberg;
INSERT INTO t VALUES ('{1}');
SELECT act('remove-snapshot-ref', 'ref-name', '"main"') AS remove_main \gset
SELECT send(:'remove_main' || new_schema('{fields,0,type,element}', '"date"'));
SELECT send(root(1, 0, '{"schema-id": null}'));
INSERT INTO t VALUES ('{2020-01-01}');
TRUNCATE t;
SELECT send(root(2, -2));

-- A type cannot be replaced while any branch keeps its rows.
SELECT send(:'remove_main' || new_schema('{fields,0,type,element}', '"int"') || r)
  FROM unnest(ARRAY[ref(2), ref(2, 'b')]) r;

-- Staged snapshots and staged creations are checked too.
DROP TABLE t;
CREATE TABLE t (id int) USING iceberg;
INSERT INTO t VALUES (NULL);
TRUNCATE t;
ALTER TABLE t ALTER id SET NOT NULL;
SELECT send(root(1, 0, '{"schema-id": null}') -> 0);
INSERT INTO t VALUES (1);
CREATE FUNCTION creation(files int, sequence int) RETURNS jsonb
  RETURN request(act('set-location', 'location', meta('location')) ||
    new_schema('{schema-id}', '0') || new_spec('[]') || act('add-sort-order', 'sort-order', '{"fields": []}') ||
    act('set-default-sort-order', 'sort-order-id', '-1') ||
    child(1, files, '{"parent-snapshot-id": null, "schema-id": 0}' || jsonb_build_object('sequence-number', sequence)),
    '{"type": "assert-create"}');
SELECT creation(0, 1) AS with_null, creation(2, 1) AS too_early, creation(2, 3) AS valid \gset
SELECT FROM lake.rest_request('DELETE', '/v1/namespaces/public/tables/t');
-- Leave only what a client would have written.
\! rm "$LAKE_WORK"/rest_commits/public/t-*/metadata/*.json
DELETE FROM lake.table_directories;
SELECT post('namespaces/public/tables/t', body::jsonb) FROM unnest(ARRAY[:'with_null', :'too_early', :'valid']) body;
-- The directory was not empty, so it is not recorded as the table's origin.
SELECT count(*) FROM lake.table_directories WHERE table_name = meta('table-uuid') #>> '{}';

-- A request that arrives twice succeeds, and has no further effect.
SELECT post('namespaces/public/tables/t', :'valid');
SELECT child(7, 0) AS repeated \gset
SELECT send(:'repeated');
INSERT INTO t VALUES (2);
SELECT send(:'repeated');
SELECT id FROM t ORDER BY id;

-- After a rollback, any failure would make DuckDB delete files of the history.
SELECT meta('current-snapshot-id') AS head, :'repeated'::jsonb #>> '{0,snapshot,parent-snapshot-id}' AS parent \gset
SELECT send(ref(:parent));
SELECT send(:'repeated');
SELECT send(ref(:head));

-- A repeated transaction is recognized even if it adds a snapshot to only one of its tables.
SELECT jsonb_build_object('table-changes', ARRAY[request(new_schema('{fields,0,name}', '"k"'),
  '{"type": "assert-current-schema-id", "current-schema-id": 0}', 'u'), request(child(9, -1))]) AS repeated \gset
SELECT post('transactions/commit', :'repeated');
SELECT post('transactions/commit', :'repeated');
SELECT count(k) FROM u;

-- A staged snapshot must have the values of generated columns.
ALTER TABLE t ADD twice int GENERATED ALWAYS AS (id * 2) STORED;
TRUNCATE t;
SELECT send(root(8, 0, '{"schema-id": null}') -> 0);
SELECT send(root(8, -2) -> 0);

-- DuckDB selects a schema after adding the spec that needs it.
SELECT new_schema('{fields,2}', '{"id": 9, "name": "p", "type": "int", "required": false}') - 1 ||
  new_spec('[{"name": "p", "source-id": 9, "transform": "identity"}]') AS unselected \gset
SELECT send(:'unselected');
SELECT send(:'unselected' || act('set-current-schema', 'schema-id', '-1'));

\c :home
DROP DATABASE lake_commits;
DROP ROLE regress_rest_keeper, regress_rest_committer;
