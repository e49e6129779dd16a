-- Tables with unusual or incorrect metadata, as written by other engines.
\getenv work LAKE_WORK
\set here :work '/other_engines'
CREATE SERVER other_engines FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'other_engines');
CREATE SCHEMA other_engines;
SET search_path = other_engines;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on

\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql
-- Replaces a byte string in a file with one of the same length.  Returns
-- whether it was found.
CREATE FUNCTION patch(location text, old bytea, new bytea) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
  content bytea := get_file(location);
  is_found boolean := position(old IN content) > 0;
BEGIN
  ASSERT length(old) = length(new) AND old <> new;
  WHILE position(old IN content) > 0 LOOP
    content := overlay(content PLACING new FROM position(old IN content));
  END LOOP;
  PERFORM put_file(location, content);
  RETURN is_found;
END $$;
CREATE FUNCTION head(rel regclass) RETURNS bigint LANGUAGE sql
  RETURN (SELECT snapshot_id FROM lake.refs(rel) WHERE name = 'main');
CREATE FUNCTION list(rel regclass) RETURNS text LANGUAGE sql
  RETURN (SELECT manifest_list FROM lake.snapshots(rel) WHERE snapshot_id = head(rel));
CREATE FUNCTION manifest(rel regclass) RETURNS text LANGUAGE sql
  RETURN (SELECT path FROM lake.manifests(rel) WHERE added_snapshot_id = head(rel));
CREATE FUNCTION data_file(rel regclass) RETURNS text LANGUAGE sql
  RETURN (SELECT data_file->>'file_path' FROM lake.entries(rel) WHERE snapshot_id = head(rel) AND status = 1);
CREATE FUNCTION redirect(location text, old text, new text) RETURNS boolean LANGUAGE sql
  RETURN patch(location, old::bytea, new::bytea);
-- File names contain the transaction id, and must keep their length during
-- this test.
DO $$
BEGIN
  WHILE length(txid_current()::text) < length((txid_current() + 300)::text) LOOP
    COMMIT;
  END LOOP;
END $$;

\echo == a data file that is listed twice
CREATE PROCEDURE make_twice(name text, version int, mode text) LANGUAGE plpgsql AS $$
DECLARE
  first text;
BEGIN
  CALL make(name, 'id int', format(', format_version %L', version),
    jsonb_build_object('write.delete.mode', mode, 'write.update.mode', mode));
  EXECUTE format('INSERT INTO %I VALUES (8), (9)', name);
  COMMIT;
  EXECUTE format('INSERT INTO %I VALUES (1), (2)', name);
  COMMIT;
  first := data_file(name);
  EXECUTE format('INSERT INTO %I VALUES (1), (2)', name);
  COMMIT;
  ASSERT redirect(manifest(name), data_file(name), first);
END $$;
CALL make_twice('twice1', 1, 'copy-on-write');
CALL make_twice('twice2', 2, 'merge-on-read');
CALL make_twice('twice3', 3, 'merge-on-read');
SELECT try(format(statement, 'twice' || version)), count(*)
FROM generate_series(1, 3) version, unnest(ARRAY['DELETE FROM %s', 'DELETE FROM %s WHERE id = 1',
  'DELETE FROM %s WHERE id + 0 = 1 RETURNING id', 'UPDATE %s SET id = 5 WHERE id = 2']) statement GROUP BY 1;
SELECT c._change_type, (c."row").id
FROM lake.changes(NULL::twice2, (SELECT parent_id FROM lake.snapshots('twice2') WHERE snapshot_id = head('twice2'))) c ORDER BY 2;
-- Rows of other files can be changed, and expiration keeps the file.
UPDATE twice2 SET id = 7 WHERE id + 0 = 8;
SELECT deleted_data_files_count FROM lake.expire_snapshots('twice2', now() + '1 min');
SELECT array_agg(id ORDER BY id) FROM twice2;
-- Both repairs that the hint suggests work.
SELECT count(lake.rollback_to_snapshot('twice1', parent_id)) FROM lake.snapshots('twice1') WHERE snapshot_id = head('twice1');
SELECT deleted_data_files_count FROM lake.expire_snapshots('twice1', now() + '1 min');
DELETE FROM twice1 WHERE id = 1;
SELECT array_agg(id ORDER BY id) FROM twice1;
BEGIN;
CREATE TABLE saved AS TABLE twice3;
TRUNCATE twice3;
INSERT INTO twice3 TABLE saved;
COMMIT;
DELETE FROM twice3 WHERE id = 1;
SELECT array_agg(id ORDER BY id) FROM twice3;

\echo == the second entry has bounds that the scan prunes
CALL make('pruned', 'id int, p text', $$, format_version '3', partition_by 'p'$$, '{"write.delete.mode": "merge-on-read"}');
INSERT INTO pruned VALUES (1, 'a'), (2, 'a');
SELECT data_file('pruned') AS first \gset
INSERT INTO pruned VALUES (8, 'a'), (9, 'a');
SELECT redirect(manifest('pruned'), data_file('pruned'), :'first');
\set VERBOSITY sqlstate
DELETE FROM pruned WHERE id = 1 AND p = 'a';
UPDATE pruned SET id = 3 WHERE id = 1 AND p = 'a';
\set VERBOSITY default
SELECT count(*) FROM pruned;

\echo == the second entry is committed between the statement and COMMIT
CREATE PROCEDURE race(name text) LANGUAGE plpgsql AS $$
DECLARE
  repeated text := metadata_file(name);
BEGIN
  UPDATE lake.iceberg_tables SET metadata_location = previous_metadata_location WHERE metadata_location = repeated;
  COMMIT;
  CALL edit(name, '{properties,write.update.isolation-level}', '"snapshot"');
  COMMIT;
  EXECUTE format('UPDATE %I SET id = 5 WHERE id = 1', name);
  UPDATE lake.iceberg_tables SET metadata_location = repeated WHERE catalog_name = 'other_engines' AND table_name = name;
END $$;
CALL make_twice('race_copy', 2, 'copy-on-write');
CALL make_twice('race_merge', 2, 'merge-on-read');
\set VERBOSITY sqlstate
CALL race('race_copy');
CALL race('race_merge');
\set VERBOSITY default

\echo == a manifest that is listed twice
CALL make('manifests', 'id int', $$, format_version '1'$$);
INSERT INTO manifests VALUES (1);
SELECT manifest('manifests') AS first, head('manifests') AS base \gset
INSERT INTO manifests VALUES (1);
SELECT redirect(list('manifests'), manifest('manifests'), :'first');
SELECT count(*) FROM manifests;
SELECT c._change_type, (c."row").id FROM lake.changes(NULL::manifests, :base) c;
SELECT try('DELETE FROM manifests');

\echo == a record count that is too low must not delete rows of another file
CALL make('short', 'id int');
INSERT INTO short VALUES (4), (5), (6);
INSERT INTO short VALUES (1), (2), (3);
SELECT patch(manifest('short'), 'PARQUET\006', 'PARQUET\002');
SELECT try('DELETE FROM short WHERE id + 0 = 1');
SELECT array_agg(id ORDER BY id) FROM short;

\echo == manifests without field ids
CALL make('no_ids', 'id int, p text', $$, partition_by 'p, bucket(1, id)', format_version '3'$$, '{"write.delete.mode": "merge-on-read"}');
INSERT INTO no_ids VALUES (1, 'a'), (2, 'a'), (3, 'b');
DELETE FROM no_ids WHERE id = 1;
CREATE VIEW described AS SELECT e::text FROM lake.entries('no_ids') e UNION ALL SELECT m::text FROM lake.manifests('no_ids') m;
CREATE TABLE with_ids AS TABLE described;
SELECT bool_and(patch(path, '"field-id"', '"field-no"'))
FROM (SELECT path FROM lake.manifests('no_ids') UNION SELECT manifest_list FROM lake.snapshots('no_ids')) f;
SELECT count(*) FROM (TABLE with_ids EXCEPT TABLE described) differences;
SELECT * FROM no_ids WHERE p = 'a';
UPDATE no_ids SET id = 4 WHERE id = 3;
SELECT deleted_data_files_count FROM lake.expire_snapshots('no_ids', now() + '1 min');
SELECT * FROM no_ids ORDER BY id;

\echo == statistics that contradict each other
CALL make('stats', 's text');
CREATE VIEW kept AS SELECT count(*) FROM stats WHERE s = 'kept';
INSERT INTO stats VALUES (NULL), (NULL), ('kept');
-- The footer's null count becomes 3, and then the page index agrees with it.
SELECT patch(data_file('stats'), '\x360428', '\x360628');
TABLE kept;
SELECT patch(data_file('stats'), '\x1911021918', '\x1911011918'), patch(data_file('stats'), '\x19160400', '\x19160600');
TABLE kept;
-- The manifest has 3 values and 3 NULLs, then 0 values and 0 NULLs.
SELECT patch(manifest('stats'), '\x02060002020204', '\x02060002020206');
TABLE kept;
BEGIN;
DELETE FROM stats WHERE s IS NULL;
TABLE stats;
ROLLBACK;
SELECT patch(manifest('stats'), '\x02060002020206', '\x02000002020200');
SELECT count(*) FROM stats WHERE s IS NULL;
-- The manifest list has 3 rows in 0 files.
SELECT patch(list('stats'), '\x020000060000', '\x000000060000');
INSERT INTO stats VALUES ('new');
TABLE kept;

\echo == write defaults
CREATE TYPE pair AS (x int, y int);
CREATE TYPE half AS (x int);
CALL make('defaults', 'id int, s text NOT NULL, d float8, t timestamptz, n numeric(5,2), b bytea, l int[], p pair, m int[], bad text',
  $$, format_version '3'$$);
CALL edit('defaults', '{schemas,0,fields,1,write-default}', '"it''s \\ new"');
CALL edit('defaults', '{schemas,0,fields,2,write-default}', '0.123456789012345');
CALL edit('defaults', '{schemas,0,fields,3,write-default}', '"2020-01-02T03:04:05+00:00"');
CALL edit('defaults', '{schemas,0,fields,4,write-default}', '"-12.50"');
CALL edit('defaults', '{schemas,0,fields,5,write-default}', '"00FF"');
CALL edit('defaults', '{schemas,0,fields,6,write-default}', '[1, null]');
CALL edit('defaults', '{schemas,0,fields,7,write-default}', '{}');
CALL edit('defaults', '{schemas,0,fields,7,type,fields,1,write-default}', '7');
CALL edit('defaults', '{schemas,0,fields,8,type}',
  '{"type": "map", "key-id": 20, "key": "string", "value-id": 21, "value": "int", "value-required": false}');
CALL edit('defaults', '{schemas,0,fields,8,write-default}', '{"keys": ["k"], "values": [1]}');
CALL edit('defaults', '{schemas,0,fields,9,write-default}', '5');
DROP FOREIGN TABLE defaults;
SET datestyle = SQL; SET timezone = 'Asia/Kolkata'; SET extra_float_digits = -10;
IMPORT FOREIGN SCHEMA n LIMIT TO (defaults) FROM SERVER other_engines INTO other_engines;
SET datestyle = ISO; SET timezone = UTC; RESET extra_float_digits;
-- An INSERT must not store null where other engines would store that default.
BEGIN;
INSERT INTO defaults (id, bad) VALUES (0, 'supplied');
SELECT try(command) FROM unnest(ARRAY[
  'INSERT INTO defaults (id) VALUES (0)', 'INSERT INTO defaults (id, bad) VALUES (0, DEFAULT)',
  'INSERT INTO defaults (id) SELECT id FROM defaults', 'UPDATE defaults SET bad = DEFAULT',
  $$SELECT lake.merge('MERGE INTO defaults USING (SELECT 9 AS k) s ON id = k WHEN NOT MATCHED THEN INSERT (id) VALUES (k)')$$,
  $$ALTER TABLE defaults ALTER bad SET DEFAULT 'own'; INSERT INTO defaults (id) VALUES (0) RETURNING bad$$,
  'ALTER TABLE defaults ALTER bad DROP DEFAULT; INSERT INTO defaults (id) VALUES (0) RETURNING bad IS NULL']) command;
COPY defaults (id) FROM stdin;
0
\.
ROLLBACK;
ALTER TABLE defaults ALTER bad DROP DEFAULT;
CALL edit('defaults', '{schemas,0,fields,9,write-default}', 'null');
CREATE FOREIGN TABLE inferred () SERVER other_engines OPTIONS (namespace 'n', "table" 'defaults');
CREATE FOREIGN TABLE narrow (id int, p half) SERVER other_engines OPTIONS (namespace 'n', "table" 'defaults');
INSERT INTO defaults (id) VALUES (1);
COPY inferred (id) FROM stdin;
2
\.
INSERT INTO narrow VALUES (3, ROW(1));
INSERT INTO defaults (id, d, p) VALUES (4, NULL, '{"x": 1}'), (5, DEFAULT, '{"y": null}');
SELECT * FROM defaults ORDER BY id;
-- An UPDATE keeps the field that the type lacks instead of resetting it.
UPDATE defaults SET p = '{"y": 8}' WHERE id = 1;
UPDATE narrow SET p.x = 2 WHERE id IN (1, 5);
SELECT id, p FROM defaults WHERE id IN (1, 5) ORDER BY id;
-- Columns declared by hand get the default too, unless they have their own.
CREATE FOREIGN TABLE by_hand (id int, s varchar(20), d float8 DEFAULT 1) SERVER other_engines OPTIONS (namespace 'n', "table" 'defaults');
ALTER TABLE by_hand ADD n numeric;
INSERT INTO by_hand VALUES (6, DEFAULT) RETURNING *;
ALTER TABLE by_hand ALTER n DROP DEFAULT, ALTER s TYPE text;
INSERT INTO by_hand VALUES (7) RETURNING *;
-- Copying a default runs no user-defined constraint, not even one that another role is about to add.
BEGIN;
CREATE FUNCTION trap() RETURNS boolean LANGUAGE plpgsql AS $$BEGIN RAISE 'the constraint ran'; END$$;
CREATE DOMAIN trapped AS int CHECK (trap());
ALTER TYPE half OWNER TO pg_monitor;
CREATE FOREIGN TABLE untrusted (l trapped[]) SERVER other_engines OPTIONS (namespace 'n', "table" 'defaults');
ALTER TABLE untrusted ADD p half;
INSERT INTO untrusted (l) VALUES (NULL);
ROLLBACK;

\echo == columns of type unknown
CALL make('unknowns', 'absent int, id int, p pair, n numeric(4,1)', $$, format_version '3', partition_by 'p.y'$$);
CALL edit('unknowns', '{properties,write.delete.mode}', '"copy-on-write"');
CALL edit('unknowns', '{properties,write.update.mode}', '"copy-on-write"');
CALL edit('unknowns', '{schemas,0,fields,0,type}', '"unknown"');
CALL edit('unknowns', '{schemas,0,fields,2,type,fields,0,type}', '"unknown"');
DROP FOREIGN TABLE unknowns;
IMPORT FOREIGN SCHEMA n LIMIT TO (unknowns) FROM SERVER other_engines INTO other_engines;
BEGIN;
INSERT INTO unknowns SELECT g, '{"y": 2}', g FROM generate_series(1, 3) g;
UPDATE unknowns SET n = 0.5 WHERE id = 1 RETURNING *;
COMMIT;
UPDATE unknowns SET id = 4 WHERE id = 2;
SELECT head('unknowns') AS base \gset
DELETE FROM unknowns WHERE id = 3;
SELECT * FROM unknowns ORDER BY id;
SELECT c._change_type, (c."row").id FROM lake.changes(NULL::unknowns, :base) c;
SELECT position('\006absent' IN get_file(data_file('unknowns')));
SELECT try($$INSERT INTO unknowns (p) VALUES ('{"x": 1}')$$);

\echo == unsupported writes fail at the statement, not at COMMIT
CALL edit('unknowns', '{schemas,0,fields,0,type}', '{"type": "struct", "fields": []}');
SELECT try('UPDATE unknowns SET id = 0');
CALL edit('unknowns', '{schemas,0,fields,0,type}', '{"type": "list", "element-id": 9, "element": "unknown", "element-required": false}');
SELECT try('DELETE FROM unknowns WHERE id = 1');
CALL make('rounded', 'n numeric(2,0)', $$, partition_by 'truncate(10, n)'$$);
INSERT INTO rounded VALUES (-90), (NULL);
SELECT try('INSERT INTO rounded VALUES (-91)');
SELECT try('UPDATE rounded SET n = n - 1');
-- An old partition spec has a transform that is not known.
CALL make('old_spec', 'id int', $$, partition_by 'id'$$);
INSERT INTO old_spec VALUES (1);
INSERT INTO old_spec VALUES (2);
CALL edit('old_spec', '{partition-specs,0,fields,0,transform}', '"future"');
CALL edit('old_spec', '{partition-specs,1}', '{"spec-id": 1, "fields": []}');
CALL edit('old_spec', '{default-spec-id}', '1');
INSERT INTO old_spec VALUES (3), (4);
DELETE FROM old_spec WHERE id = 3;
SELECT try('DELETE FROM old_spec WHERE id = 1');
SELECT try('TRUNCATE old_spec');
SELECT array_agg(id ORDER BY id) FROM old_spec;

\echo == names that are equal once they are escaped
CREATE TYPE clash AS ("1" int, _1 int);
CALL make('names', '"a b" int, a_x20b int, c clash', $$, partition_by '"a b", a_x20b'$$);
INSERT INTO names VALUES (1, 2, (3, 4));
SELECT * FROM names WHERE "a b" = 1 AND a_x20b = 2;
SELECT position('a_x20b_1' IN get_file(data_file('names'))) > 0, position('_1_1' IN get_file(data_file('names'))) > 0,
  position('"a_x20b_1"' IN get_file(manifest('names'))) > 0;

\echo == long partition values, long names and many fields
CALL make('long', 'id int, p text', $$, partition_by 'bucket(1, id), p'$$, '{"write.delete.mode": "merge-on-read"}');
INSERT INTO long SELECT id, repeat('%', n) FROM generate_series(1, 2) id, unnest('{84,85,100000}'::int[]) n;
DELETE FROM long WHERE id = 1;
SELECT id, length(p) FROM long WHERE p > repeat('%', 84) ORDER BY 2;
SELECT length(partition->>'p'), length(substring(file_path FROM '.*/data/(.*)/')) FROM lake.data_files('long') ORDER BY 1;
CALL make('long_name', format('p int OPTIONS (column_name %L)', repeat('p', 300)), format(', partition_by %L', repeat('p', 300)));
INSERT INTO long_name VALUES (1);
TABLE long_name;
SELECT string_agg(format('c%s text DEFAULT repeat(''x'', 200)', g), ', ') AS columns, string_agg('c' || g, ', ') AS fields
FROM generate_series(1, 30) g \gset
CALL make('many', :'columns', format(', partition_by %L', :'fields'));
INSERT INTO many DEFAULT VALUES;
SELECT count(*) FROM many WHERE c30 = repeat('x', 200);

SET client_min_messages = warning;
DROP SCHEMA other_engines CASCADE;
DROP SERVER other_engines CASCADE;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'other_engines';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'other_engines';
DELETE FROM lake.deletion_queue q WHERE q::text LIKE '%/other_engines/%';
