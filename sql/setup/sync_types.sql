-- After a sync, every column is readable or is reported, however its type has changed in the lake.
\getenv work LAKE_WORK
\set here :work '/sync_types'
\setenv HERE :here
CREATE SERVER sync_types FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'sync_types');
CREATE SCHEMA sync_types;
SET search_path = sync_types;
SET client_min_messages = warning;
\set VERBOSITY terse
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\set ECHO none
\i :srcdir/sql/include/edit_metadata.psql
\set ECHO all
CREATE FUNCTION unreadable(rel regclass) RETURNS text RETURN (
  SELECT string_agg(attname, ' ' ORDER BY attnum) FROM pg_attribute WHERE attrelid = rel AND attnum > 0 AND NOT attisdropped
    AND try(format('SELECT count(%I::text) FROM %s', attname, rel)) <> 'ok');

-- Iceberg's REPLACE TABLE keeps the UUID and the field ids.
CREATE TYPE price AS (amount numeric(9,2));
CREATE TYPE place AS (city text);
CALL make('t', 'scale numeric(9,2), kind int, chosen smallint, unfit smallint, shrunk bigint, list numeric(9,2)[], viewed numeric(9,2),
  member price, lost place, gone int');
CREATE FOREIGN TABLE imported () SERVER sync_types OPTIONS (namespace 'n', table 't');
CREATE VIEW v AS SELECT viewed, gone FROM t;
SELECT metadata('t')->'schemas'->0 AS old \gset
CREATE TABLE new AS SELECT :'old'::jsonb || '{"schema-id": 1}' AS schema;
\set ECHO none
SELECT format('UPDATE new SET schema = jsonb_set(schema, %L, %L)', '{fields,' || path || '}', to_jsonb(type))
FROM (VALUES ('0,type', 'decimal(9, 4)'), ('1,type', 'string'), ('3,type', 'date'), ('4,type', 'int'), ('5,type,element', 'decimal(9, 4)'),
  ('6,type', 'decimal(9, 4)'), ('7,type,fields,0,type', 'decimal(9, 4)'), ('8,type,fields,0,name', 'town')) v (path, type) \gexec
\set ECHO all
SELECT jsonb_build_array(:'old'::jsonb, schema #- '{fields,9}') AS schemas FROM new \gset
CALL edit('t', '{schemas}', :'schemas');
CALL edit('t', '{current-schema-id}', '1');
CREATE FOREIGN TABLE writer () SERVER sync_types OPTIONS (namespace 'n', table 't');
INSERT INTO writer VALUES (0.0049, 'x', 1, '2000-01-01', 1, '{0.0049}', 0.0049, '{"amount": 0.0049}', '{"town": "x"}');
-- PostgreSQL 19 ends one of these messages with a period.
SELECT action, column_name, rtrim(detail, '.') FROM lake.sync_table('t', drop_columns => true);
DROP VIEW v;
SELECT * FROM lake.sync_namespace('sync_types', 'n', 'sync_types');
SELECT scale, kind, chosen, unfit = '2000-01-01', shrunk, list, viewed FROM t;
SELECT unreadable('t'), unreadable('imported');
-- A further call only repeats the reports.
SELECT table_name, action, column_name FROM lake.sync_namespace('sync_types', 'n', 'sync_types');
-- Without the earlier schema, a column still gets a type that can read its field.
CALL make('u', 'a int');
CALL edit('u', '{schemas,0,fields,0,type}', '"string"');
SELECT * FROM lake.sync_table('u');
-- A string is not parsed as the list or struct that it has replaced.
CALL make('w', 'l int[], p price');
SELECT jsonb_build_array(s, s || '{"schema-id": 1}' || jsonb_build_object('fields',
    (SELECT jsonb_agg(f || '{"type": "string"}') FROM jsonb_array_elements(s->'fields') f))) AS schemas
FROM (SELECT metadata('w')->'schemas'->0) m (s) \gset
CALL edit('w', '{schemas}', :'schemas');
CALL edit('w', '{current-schema-id}', '1');
SELECT * FROM lake.sync_table('w');

-- Delta's overwriteSchema, which also reorders the columns
CREATE FUNCTION delta_schema(VARIADIC columns text[]) RETURNS text RETURN (
  SELECT jsonb_build_object('protocol', '{"minReaderVersion": 1, "minWriterVersion": 2}'::jsonb)::text || E'\n' ||
    jsonb_build_object('metaData', jsonb_build_object('id', 'd', 'partitionColumns', '[]'::jsonb, 'schemaString',
      jsonb_build_object('type', 'struct', 'fields', jsonb_agg(jsonb_build_object('name', split_part(c, ' ', 1), 'type', split_part(c, ' ', 2))))::text))::text
  FROM unnest(columns) c);
\! mkdir -p -m 777 "$HERE"/d "$HERE"/d/_delta_log
\set location :here '/d'
SELECT put_file(:'location' || '/_delta_log/00000000000000000000.json', convert_to(delta_schema('a decimal(9,2)', 'b integer', 'c string', 'e long'), 'UTF8'));
CREATE FOREIGN TABLE d () SERVER sync_types OPTIONS (location :'location', format 'delta');
SELECT put_file(:'location' || '/_delta_log/00000000000000000001.json', convert_to(delta_schema('e long', 'c binary', 'b string', 'a decimal(9,4)'), 'UTF8'));
SELECT * FROM lake.sync_table('d');
INSERT INTO d VALUES (0.0049, 'x', 'y', 1);
TABLE d;

DROP SCHEMA sync_types CASCADE;
DROP SERVER sync_types CASCADE;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'sync_types';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'sync_types';
DELETE FROM lake.deletion_queue q WHERE q::text LIKE '%/sync_types/%';
