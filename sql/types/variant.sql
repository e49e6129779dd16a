-- Variant, geometry and geography columns.  test/interop and test/corpus cover shredding.
\getenv work LAKE_WORK
\set here :work '/variants'
\! mkdir -p "$LAKE_WORK/variants" && chmod a+rwX "$LAKE_WORK/variants"
CREATE SERVER variants FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'variants');
CREATE SCHEMA variants;
SET search_path = variants;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql
CALL make('t', $$v jsonb OPTIONS (lake_type 'variant')$$);
CALL make('t', $$v text OPTIONS (lake_type 'variant')$$, $$, format_version '3'$$);
CALL make('t', $$v jsonb OPTIONS (lake_type 'variant')$$, $$, format_version '3', sort_by 'v'$$);
CALL make('t', $$v jsonb OPTIONS (lake_type 'variant')$$, $$, format_version '3', partition_by 'v'$$);
CALL make('t', $$id int, v jsonb OPTIONS (lake_type 'variant')$$, $$, format_version '3', sort_by 'id desc', partition_by 'bucket(2, id)'$$);
CREATE TABLE heap (id serial, v jsonb);
INSERT INTO heap (v) VALUES (NULL), ('null'), ('true'), ('""'), ('{}'), ('[]'), ('{"b": {"": 1, "b": [null]}, "aa": false}'),
  ('[127, 128, -129, 32768, 2147483648, 9223372036854775808, 1.50, 0.000, 1e-38, 1e38, 1e300, -5e-324]'),
  (repeat('9', 38)::jsonb), ((repeat('[', 1000) || repeat(']', 1000))::jsonb),
  ((SELECT jsonb_object_agg(i, repeat('x', i)) FROM generate_series(1, 400) i));
CREATE VIEW differences AS SELECT count(*) FROM t FULL JOIN heap h USING (id) WHERE t.v::text IS DISTINCT FROM h.v::text;
BEGIN;
INSERT INTO t TABLE heap;
UPDATE t SET id = id;
TABLE differences;
COMMIT;
UPDATE t SET v = v WHERE id > 3;
ANALYZE t;
TABLE differences;
SELECT id FROM t WHERE v IS NULL;
SELECT count(*) FROM t WHERE v IS NOT NULL;
SELECT try(format('INSERT INTO t VALUES (0, %L)', v))
  FROM unnest(ARRAY[repeat('9', 39), '1e400', '1e-400', repeat('[', 1001) || repeat(']', 1001)]) v;
-- Trailing zeros are dropped if they alone would prevent storing a number.
BEGIN;
INSERT INTO t VALUES (-1, '[1.0E-50, 1.0E-38, 99999999999999999999999999999999999999.00, 0.0E-40]');
SELECT v FROM t WHERE id = -1;
ROLLBACK;
-- A conversion gives the new variant field no default, which the specification forbids.
BEGIN;
DROP VIEW differences;
ALTER FOREIGN TABLE t ALTER v OPTIONS (DROP lake_type), ALTER v SET DEFAULT '{}';
ALTER FOREIGN TABLE t ALTER v TYPE jsonb USING v || 'null';
SELECT * FROM lake.schemas('t');
ROLLBACK;
ALTER FOREIGN TABLE t ADD w jsonb OPTIONS (lake_type 'variant'), ADD d jsonb OPTIONS (lake_type 'variant') DEFAULT '[1]';
UPDATE t SET id = 0 WHERE id = 3;
SELECT * FROM t WHERE id = 0;
SELECT jsonb_path_query_array(metadata('t'), '$.schemas[last].fields.type');

-- Variants within other types
CREATE TYPE pair AS (n int, v jsonb);
CALL make('nested', 'a jsonb[], p pair', $$, format_version '3'$$);
CALL edit('nested', '{schemas,0,fields,0,type,element}', '"variant"');
CALL edit('nested', '{schemas,0,fields,1,type,fields,1,type}', '"variant"');
CREATE FOREIGN TABLE as_json (a jsonb, p jsonb) SERVER variants OPTIONS (namespace 'n', "table" 'nested');
INSERT INTO nested VALUES ('{1,NULL,"null"}', (1, '[2]')), (NULL, NULL);
INSERT INTO as_json VALUES ('[[3], null]', '{"v": 4}');
TABLE nested ORDER BY p;

-- They also compare by value.  Another engine has stored 7 in 64 bits, and assigning it takes 8.
CREATE TYPE encoded AS (metadata bytea, value bytea);
CREATE TYPE encoded_pair AS (n int, v encoded);
CALL make('widths', 'id int, a encoded[], p encoded_pair', $$, format_version '3'$$);
INSERT INTO widths SELECT id, ARRAY[v, NULL], (1, v)::encoded_pair
  FROM generate_series(1, 3) id, (SELECT ('\x010000', '\x180700000000000000')::encoded v) seven;
CALL edit('widths', '{schemas,0,fields,1,type,element}', '"variant"');
CALL edit('widths', '{schemas,0,fields,2,type,fields,1,type}', '"variant"');
CREATE FOREIGN TABLE sevens (id int, a jsonb[], p pair) SERVER variants OPTIONS (namespace 'n', "table" 'widths');
SELECT metadata('widths')->'current-snapshot-id' AS loaded \gset
UPDATE sevens SET a[1] = CASE id WHEN 2 THEN '8' ELSE a[1] END, p.v = CASE id WHEN 3 THEN '8' ELSE (p).v END;
SELECT "row" FROM lake.changes(NULL::sevens, :loaded, net => true) ORDER BY 1;

-- A malicious object whose 65536 members all have the same 1 MB key
CREATE TYPE leaf AS (value bytea);
CREATE TYPE fields AS (a leaf);
CREATE TYPE parts AS (metadata bytea, value bytea, typed_value fields);
CALL make('raw', 'plain parts, shredded parts', $$, format_version '3'$$);
INSERT INTO raw SELECT (m, v, NULL)::parts, (m, v, '()')::parts
  FROM decode('81010000000000000010' || repeat('6b', 1048576), 'hex') m,
    decode('4a00000100' || repeat('00', 4 * 65536) || '000001' || repeat('00', 65536), 'hex') v;
CALL edit('raw', '{schemas,0,fields,0,type}', '"variant"');
CALL edit('raw', '{schemas,0,fields,1,type}', '"variant"');
CREATE FOREIGN TABLE long_keys (plain jsonb, shredded jsonb) SERVER variants OPTIONS (namespace 'n', "table" 'raw');
SELECT plain - 'x' FROM long_keys;
SELECT jsonb_typeof(shredded) FROM long_keys;

-- Geometry and geography
CALL make('places', 'id int, g bytea, gs bytea[]', $$, format_version '3'$$);
INSERT INTO places SELECT i, p, ARRAY[p] FROM generate_series(1, 2) i, decode('0101000000000000000000f03f0000000000000040', 'hex') p;
CALL edit('places', '{schemas,0,fields,1,type}', '"geometry"');
CALL edit('places', '{schemas,0,fields,2,type,element}', '"geography(srid:4269, karney)"');
DELETE FROM places WHERE id = 1;
ANALYZE places;
SELECT * FROM places WHERE g > '\x01';
SELECT rows_added FROM lake.revert_snapshot('places', (metadata('places')->>'current-snapshot-id')::bigint);
UPDATE places SET id = id - 1;
SELECT added_data_files_count FROM lake.rewrite_data_files('places', options => '{"rewrite-all": true}');
CALL edit('places', '{properties,write.delete.mode}', '"copy-on-write"');
DELETE FROM places WHERE id = 0;
SELECT try($$INSERT INTO places VALUES (3, '\x01')$$);
TABLE places;

-- jsonb stores an offset for every 32nd child, and pads numbers and containers.
CALL make('wide', $$n int, v jsonb OPTIONS (lake_type 'variant')$$, $$, format_version '3'$$);
CREATE VIEW documents AS
SELECT n, jsonb_build_array(jsonb_object_agg('k' || i, e), jsonb_agg(e ORDER BY i)) AS v
FROM generate_series(1, 70) n, generate_series(1, n) i,
  LATERAL (SELECT (ARRAY[to_jsonb(i), to_jsonb(repeat('x', i)), '[1]', 'true', '{"a": null}'])[i % 5 + 1] AS e) e
GROUP BY n;
INSERT INTO wide TABLE documents;
SELECT count(*) FROM wide w JOIN documents d USING (n)
WHERE w.v = d.v AND pg_column_size(w.v->0) = pg_column_size(d.v->0) AND w.v->0->('k' || n) = d.v->1->(n - 1);

-- Long json and jsonb values that are stored as strings have an input routine of their own.
CALL make('strings', 'n int, j json, b jsonb');
CREATE TABLE long_documents AS
SELECT n, (d || repeat(' ', 70000))::json AS j FROM unnest(ARRAY['1.50', '"\u0041"', 'null', '[[], {}, true, false]',
  '{"b": 1, "a": [1e3, {"c": null}], "b": "last"}', (SELECT json_agg(v)::text FROM documents)]) WITH ORDINALITY u(d, n);
INSERT INTO strings SELECT n, j, j::jsonb FROM long_documents;
SELECT count(*) FROM strings s JOIN long_documents d USING (n) WHERE s.j::text = d.j::text AND s.b = d.j::jsonb;
CREATE FOREIGN TABLE as_jsonb (n int, j jsonb) SERVER variants OPTIONS (namespace 'n', "table" 'strings');
SELECT count(*) FROM as_jsonb s JOIN long_documents d USING (n) WHERE s.j::text = d.j::jsonb::text;

SET client_min_messages = warning;
DROP SCHEMA variants CASCADE;
DROP SERVER variants;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'variants';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'variants';
DELETE FROM lake.deletion_queue WHERE server = 'variants';
