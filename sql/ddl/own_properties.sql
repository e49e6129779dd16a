-- The names and values of lakefdw's own table properties are checked, however they are given.
\getenv work LAKE_WORK
\set here :work '/own_properties'
CREATE SERVER own_properties FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'own_properties');
CREATE SCHEMA own_properties;
SET search_path = own_properties;
SET lakefdw.default_server = own_properties;
SET datestyle = ISO;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\set ECHO none
\i :srcdir/sql/include/edit_metadata.psql
\set ECHO all

CREATE FUNCTION outcome(statement text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  hint text;
BEGIN
  EXECUTE statement;
  RAISE 'ok';
EXCEPTION WHEN raise_exception THEN RETURN 'ok';
WHEN OTHERS THEN
  GET STACKED DIAGNOSTICS hint = PG_EXCEPTION_HINT;
  RETURN rtrim(concat_ws(' ', SQLSTATE, SQLERRM, hint));
END $$;
CREATE FUNCTION rest(path text, body jsonb) RETURNS text
  RETURN format('SELECT lake.rest_request(''POST'', %L, %L, ''own_properties'')', '/v1/namespaces/own_properties/' || path, body);
CREATE FUNCTION rest_update(change jsonb) RETURNS text
  RETURN rest('tables/t', jsonb_build_object('requirements', '[]'::jsonb, 'updates', jsonb_build_array(change)));
CREATE FUNCTION own(rel regclass) RETURNS text
  RETURN (SELECT string_agg(key || '=' || value, ' ' ORDER BY key) FROM lake.properties(rel) WHERE key ~ '^lakefdw|versions-max');
CREATE TABLE t (ends date) USING iceberg;
CREATE TABLE d (id int) USING delta;
CREATE TABLE heap (id int PRIMARY KEY);
INSERT INTO t VALUES ('infinity');

-- Each line shows how many ways in gave the same result.
SELECT key, count(*), outcome(statement)
FROM (VALUES ('lakefdw.maintenence.enabled', 'true'), ('lakefwd.infinity', 'true'), ('LAKEFDW.infinity', 'true'),
    ('lakefdw.owner', 'me'), ('lakefdw.maintenance.enabled', 'maybe'), ('lakefdw.infinity', 'on'),
    ('lakefdw.snapshot-limit', '0'), ('lakefdw.type.1', 'x'), ('lakefdw.mirror-writer', 'x'),
    ('lakefdw.last-filled-field-id', 'x'), ('lakefdw.maintenance.enabled', 'FALSE'), ('cdc.enabled', 'x')) v (key, value),
  jsonb_build_object(key, value) p,
  unnest(ARRAY[
    format('SELECT lake.set_properties(''t'', %L)', p),
    format('SELECT lake.set_properties(''d'', %L)', p),
    format('CREATE TABLE u (id int) USING iceberg WITH (%I = %L)', key, value),
    format('CREATE TABLE u (id int) USING delta WITH (%I = %L)', key, value),
    format('CALL make(''u'', ''id int'', '''', %L)', p),
    format('SELECT lake.mirror(''heap'', options => %L)', jsonb_build_object('properties', p::text)),
    rest_update(jsonb_build_object('action', 'set-properties', 'updates', p)),
    rest('tables', jsonb_build_object('name', 'u', 'properties', p, 'schema',
      '{"type": "struct", "fields": [{"id": 1, "name": "a", "type": "int", "required": false}]}'::jsonb))]) statement
GROUP BY 1, 3 ORDER BY key COLLATE "C", 2, outcome(statement) COLLATE "C";
SELECT key, count(*), outcome(statement)
FROM unnest('{lakefdw.infinty, lakefdw.snapshot-limit, lakefdw.type.1}'::text[]) key,
  unnest(ARRAY[
    format('SELECT lake.unset_properties(''t'', %L)', ARRAY[key]),
    format('SELECT lake.unset_properties(''d'', %L)', ARRAY[key]),
    rest_update(jsonb_build_object('action', 'remove-properties', 'removals', ARRAY[key]))]) statement
GROUP BY 1, 3 ORDER BY 1, 2;

-- The formats' own properties get a suggestion too.
SELECT outcome(statement) FROM unnest(ARRAY[
  $$SELECT lake.set_properties('t', '{"wirte.delete.mode": "copy-on-write"}')$$,
  $$SELECT lake.unset_properties('t', '{write.delete.mod}')$$,
  rest_update('{"action": "set-properties", "updates": {"gc.enable": "false"}}'),
  rest_update('{"action": "set-properties", "updates": {"write.distribution-mode": "hash"}}'),
  $$SELECT lake.set_properties('d', '{"delta.apendOnly": "true"}')$$,
  $$SELECT lake.set_properties('d', '{"lakefdw.infinity": "true"}')$$]) statement;

-- No accepted spelling changes a stored value.
SELECT FROM lake.set_properties('t', '{"lakefdw.infinity": "TRUE"}');
TABLE t;

-- Keys from another release or engine stop nothing.  A clone leaves out those of lakefdw.
SELECT metadata('t')->'properties' AS properties \gset
CALL edit('t', '{properties}', :'properties'::jsonb || '{"lakefdw.later": "1", "lakefdw.infinty": "2", "write.delete.mod": "3"}');
INSERT INTO t VALUES ('2000-01-01');
ALTER TABLE t ADD filled int DEFAULT 1;
SELECT FROM lake.set_properties('t', (SELECT jsonb_object_agg(key, value) FROM lake.properties('t') WHERE key ~ 'later'));
SELECT outcome(rest_update('{"action": "set-properties", "updates": {"lakefdw.later": "1", "a": "b"}}'));
SELECT outcome(rest_update('{"action": "remove-properties", "removals": ["lakefdw.later"]}'));
SELECT outcome($$SELECT lake.set_properties('t', '{"lakefdw.later": "2"}')$$);
SELECT outcome($$SELECT lake.unset_properties('t', '{lakefdw.last-filled-field-id}')$$);
SELECT FROM lake.clone_table('t', 'c');
SELECT key FROM lake.properties('t') EXCEPT SELECT key FROM lake.properties('c') ORDER BY 1;
SELECT FROM lake.unset_properties('t', '{lakefdw.later, lakefdw.infinty, write.delete.mod}');
SELECT count(*) FROM lake.properties('t') WHERE key ~ 'later|infinty|mod$';

-- The lower of the two limits of the metadata log applies, and the dropped files are queued.
CREATE FUNCTION kept(rel regclass) RETURNS bigint RETURN (SELECT count(*) - 1 FROM lake.metadata_log_entries(rel));
CREATE FUNCTION lost(rel regclass) RETURNS bigint RETURN (
  SELECT count(*) FROM pg_ls_dir(regexp_replace(metadata_file(rel::text), '^file:|/[^/]*$', '', 'g')) name
  WHERE name LIKE '%metadata.json' AND NOT EXISTS (SELECT FROM lake.metadata_log_entries(rel) WHERE file LIKE '%' || name)
    AND NOT EXISTS (SELECT FROM lake.deletion_queue q WHERE q::text LIKE '%' || name || '%'));
CREATE TABLE limits (name text);
INSERT INTO limits VALUES ('stock'), ('lowered'), ('raised'), ('old'), ('old_lowered');
\set ECHO none
SELECT format('CREATE TABLE %I (id int) USING iceberg', name) FROM limits \gexec
\set ECHO all
-- Version 0.8.0 wrote one value for both.
SELECT (metadata('old')->'properties') - 'lakefdw.metadata.previous-versions-max' ||
  '{"write.metadata.previous-versions-max": "10010"}' AS properties \gset
CALL edit('old', '{properties}', :'properties');
CALL edit('old_lowered', '{properties}', :'properties');
SELECT lost('old') AS edited \gset
SELECT FROM lake.set_properties('lowered', '{"write.metadata.previous-versions-max": "5"}');
SELECT FROM lake.set_properties('old_lowered', '{"write.metadata.previous-versions-max": "5"}');
SELECT FROM lake.set_properties('raised', '{"lakefdw.metadata.previous-versions-max": "12"}');
\set ECHO none
SELECT format('INSERT INTO %I VALUES (1)', name) FROM limits, generate_series(1, 15) \gexec
\set ECHO all
SELECT name, kept(name::regclass), lost(name::regclass) - CASE WHEN name ~ 'old' THEN :edited ELSE 0 END, own(name::regclass) FROM limits;

SET client_min_messages = warning;
DROP SCHEMA own_properties CASCADE;
DROP SERVER own_properties CASCADE;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'own_properties';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'own_properties';
DELETE FROM lake.deletion_queue q WHERE q::text LIKE '%/own_properties/%';
