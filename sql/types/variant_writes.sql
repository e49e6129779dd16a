-- Writing shredded variants.  test/interop has other engines read them.
\getenv work LAKE_WORK
\set here :work '/variant_writes'
\! mkdir -p "$LAKE_WORK/variant_writes" && chmod a+rwX "$LAKE_WORK/variant_writes"
CREATE SERVER variant_writes FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'variant_writes');
CREATE SCHEMA variant_writes;
SET search_path = variant_writes;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql

-- Returns the keys that have columns in each file, from the paths in its footer.
CREATE FUNCTION shredded(t regclass) RETURNS SETOF text[] LANGUAGE sql AS $$
  SELECT ARRAY(SELECT DISTINCT key[1] COLLATE "C"
               FROM regexp_matches(encode(get_file(file_path), 'escape'), 'typed_value.(k_\w*).value', 'g') key
               ORDER BY 1)
  FROM lake.data_files(t) ORDER BY 1
$$;

-- Types and scales vary by row.  k_rare is too rare, and k_late comes after the sample.
CREATE TABLE heap (id int PRIMARY KEY, part int, price numeric(5, 2), v jsonb, w jsonb);
INSERT INTO heap
  SELECT i, i % 2, i / 100.0, CASE i % 20 WHEN 0 THEN NULL WHEN 1 THEN 'null' WHEN 2 THEN '[{"k_text": 1}]' WHEN 3 THEN '{}' ELSE
    jsonb_build_object('k_text', repeat('é', i % 40), 'k_TEXT', 1, '', 2, 'k_bool', i % 3 = 0, 'k_list', jsonb_build_array(i),
      'k_int', (ARRAY['1', '-129', '-9223372036854775808', '9223372036854775808', '1.0', '"1"', 'null'])[1 + i % 7]::jsonb,
      'k_decimal', (ARRAY['1.50', '-0.01', '0.00', '1.5', '2', '9999999999999999.99', '99999999999999999.99'])[1 + i % 7]::jsonb,
      'k_object', (ARRAY['{"k_inner": 1}', '{"k_inner": 1e300, "k_empty": {}}', '{}', '[]', 'null'])[1 + i % 5]::jsonb)
    || CASE WHEN i % 99 = 0 THEN '{"k_rare": 1}' WHEN i > 4000 THEN '{"k_late": 1}' ELSE '{}' END::jsonb END,
    to_jsonb(i)
  FROM generate_series(1, 5000) i;
SELECT $$id int, part int, price numeric(5, 2), v jsonb OPTIONS (lake_type 'variant'),
  w jsonb OPTIONS (lake_type 'variant')$$ AS columns \gset
CREATE FUNCTION differences(t regclass, OUT n bigint) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('SELECT count(*) FROM %s t FULL JOIN heap h USING (id) WHERE t::text IS DISTINCT FROM h::text', t) INTO n;
END $$;
CREATE TABLE t (:columns) USING iceberg WITH (server = variant_writes, format_version = 3, partition_by = 'part');
INSERT INTO t TABLE heap;
SELECT shredded('t'), differences('t');

-- Compaction chooses from the rows of many small files.
CREATE TABLE small (v jsonb OPTIONS (lake_type 'variant')) USING iceberg WITH (server = variant_writes, format_version = 3);
INSERT INTO small VALUES ('{"k_a": 1}');
INSERT INTO small VALUES ('{"k_b": 1}');
SELECT shredded('small');
SELECT FROM lake.rewrite_data_files('small', options => '{"rewrite-all": true}');
SELECT shredded('small');

-- A value stays the same when another file shreds it differently, and so changes the width of a number.
CREATE FUNCTION latest(t regclass) RETURNS bigint RETURN (SELECT snapshot_id FROM lake.snapshots(t) ORDER BY committed_at DESC LIMIT 1);
CREATE TABLE moved (id int, v jsonb OPTIONS (lake_type 'variant'))
  USING delta WITH (server = variant_writes, "delta.enableVariantShredding" = true);
INSERT INTO moved SELECT i, jsonb_build_object('n', i) FROM generate_series(1, 3) i;
INSERT INTO moved VALUES (4, '{"n": 4}'), (5, '{"n": "x"}'), (6, '{"n": "x"}');
SELECT latest('moved') AS loaded \gset
SELECT FROM lake.rewrite_data_files('moved', options => '{"rewrite-all": true}');
SELECT FROM lake.revert_snapshot('moved', :loaded);
SELECT id FROM moved ORDER BY id;

CREATE TABLE edited (id int PRIMARY KEY, note text, v jsonb OPTIONS (lake_type 'variant'))
  USING iceberg WITH (server = variant_writes, format_version = 3);
INSERT INTO edited VALUES (1, 'a', '{"n": "x"}'), (2, 'a', '{"n": "x"}'), (3, 'a', '{"n": 3}'), (4, 'a', '{"n": [1, 2]}');
SELECT latest('edited') AS loaded \gset
UPDATE edited SET v = CASE id WHEN 4 THEN '{"n": [2, 1]}' ELSE v END WHERE id >= 3;
SELECT ("row").id, _change_type FROM lake.changes(NULL::edited, :loaded, net => true) ORDER BY 1, 2;
UPDATE edited SET note = 'b' WHERE id IN (1, 2, 3);
SELECT latest('edited') AS noted \gset
UPDATE edited SET v = '{"n": 30}' WHERE id = 3;
SELECT FROM lake.revert_snapshot('edited', :noted);
SELECT * FROM edited ORDER BY id;

-- The number of columns is bounded, also if keys are data.
TRUNCATE small;
INSERT INTO small SELECT jsonb_object_agg('k_' || i, i) FROM generate_series(1, 100000) i;
INSERT INTO small SELECT jsonb_build_object('k_' || i, i) FROM generate_series(1, 2000) i;
SELECT cardinality(shredded('small'));
SELECT count(*) FROM small, jsonb_each_text(v) WHERE key = 'k_' || value;

-- The Bloom filter of a key stays with its column.
CREATE TABLE keyed (v jsonb OPTIONS (lake_type 'variant'), id text PRIMARY KEY)
  USING iceberg WITH (server = variant_writes, format_version = 3);
INSERT INTO keyed SELECT v, md5(id::text) FROM heap;
CREATE FUNCTION plan(query text, OUT plan json) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE 'EXPLAIN (ANALYZE, FORMAT JSON) ' || query INTO plan;
END $$;
SELECT plan($$SELECT * FROM keyed WHERE id = '8'$$) #> '{0,Plan,Row Groups Skipped By Bloom}';

-- Iceberg's property turns shredding off.
SELECT FROM lake.set_properties('t', '{"write.parquet.shred-variants": "false"}');
SELECT FROM lake.rewrite_data_files('t', options => '{"rewrite-all": true}');
SELECT shredded('t'), differences('t');
SELECT FROM lake.set_properties('t', '{"write.parquet.shred-variants": "perhaps"}');

-- Only a table that is created with a variant gets the property.  Without it, nothing is shredded.
CREATE TABLE later (id int) USING iceberg WITH (server = variant_writes, format_version = 3);
ALTER TABLE later ADD v jsonb OPTIONS (lake_type 'variant');
INSERT INTO later VALUES (1, '{"k_a": 1}');
SELECT shredded('later');
SELECT t, value FROM unnest('{small, later}'::regclass[]) t, lake.properties(t) WHERE key = 'write.parquet.shred-variants';

-- Delta's property turns it on, and adds the table feature.
CREATE TABLE d (:columns) USING delta WITH (server = variant_writes);
INSERT INTO d TABLE heap;
SELECT shredded('d'), differences('d');
SELECT FROM lake.set_properties('d', '{"delta.enableVariantShredding": "true"}');
SELECT FROM lake.rewrite_data_files('d', options => '{"rewrite-all": true}');
SELECT shredded('d'), differences('d');

-- A column of strings is converted by rewriting it, which a rollback undoes.
CREATE FUNCTION lake_type(t regclass) RETURNS text RETURN (SELECT type FROM lake.schemas(t) WHERE is_current AND path = 'v');
CREATE TABLE converted USING iceberg WITH (server = variant_writes) AS TABLE heap;
SELECT snapshot_id AS strings FROM lake.snapshots('converted') \gset
ALTER TABLE converted ALTER v OPTIONS (lake_type 'variant');
ALTER TABLE converted OPTIONS (format_version '3');
SELECT FROM lake.set_properties('converted', '{"write.parquet.shred-variants": "true"}');
ALTER TABLE converted ALTER v OPTIONS (lake_type 'variant');
SELECT lake_type('converted'), shredded('converted'), differences('converted');
SELECT FROM lake.rollback_to_snapshot('converted', :strings, definition => true);
SELECT lake_type('converted'), differences('converted');

-- An option that names the present type rewrites nothing.  A variant can be converted back.
SELECT count(*) AS snapshots FROM lake.snapshots('converted') \gset
ALTER TABLE converted ALTER v OPTIONS (lake_type 'string');
SELECT count(*) - :snapshots FROM lake.snapshots('converted');
ALTER TABLE converted ALTER v OPTIONS (SET lake_type 'variant');
SELECT lake_type('converted'), differences('converted');
ALTER TABLE converted ALTER v OPTIONS (DROP lake_type);
ALTER TABLE converted ALTER v OPTIONS (lake_type 'variant');
SELECT count(*) - :snapshots FROM lake.snapshots('converted');
ALTER TABLE converted ALTER v OPTIONS (SET lake_type 'string');
SELECT lake_type('converted'), differences('converted');
ALTER TABLE converted ALTER id OPTIONS (lake_type 'variant');

-- A mirror is converted by its next refresh.
SELECT lake.mirror('heap', 'variant_writes');
CALL lake.refresh_mirrors('heap');
ALTER TABLE heap_lake ALTER v OPTIONS (lake_type 'variant');
ALTER TABLE heap_lake OPTIONS (format_version '3');
SELECT FROM lake.set_properties('heap_lake', '{"write.parquet.shred-variants": "true"}');
ALTER TABLE heap_lake ALTER id OPTIONS (lake_type 'variant');
ALTER TABLE heap_lake ALTER part OPTIONS (lake_type 'variant');
ALTER TABLE heap_lake ALTER v OPTIONS (lake_type 'variant'), ALTER w OPTIONS (lake_type 'variant');
SELECT differences('heap_lake');
CALL lake.refresh_mirrors('heap');
SELECT lake_type('heap_lake'), shredded('heap_lake'), differences('heap_lake');
UPDATE heap SET v = '{"k_new": 1e400}' WHERE id = 7;
CALL lake.refresh_mirrors('heap');
SELECT differences('heap_lake');
UPDATE heap SET v = '{"k_new": 1.0}' WHERE id = 7;
CALL lake.refresh_mirrors('heap');
SELECT shredded('heap_lake') AS keys, differences('heap_lake') ORDER BY 1;

-- It stops being a variant when its source gets another type, also if it has cold rows.
ALTER TABLE heap ALTER w TYPE json, ADD at date;
UPDATE heap SET at = '2000-01-01' WHERE id < 100;
CALL lake.refresh_mirrors('heap');
SELECT differences('heap_lake');
CREATE TABLE twin AS SELECT id, v::text FROM heap;
SET client_min_messages = error;
SELECT lake.set_tiering('heap', 'at', '1 day', transparent => true);
CALL lake.refresh_mirrors('heap');
SELECT count(*) FROM (TABLE twin EXCEPT SELECT id, v::text FROM heap) missing;
ALTER TABLE heap ALTER v TYPE text;
CALL lake.refresh_mirrors('heap');
SELECT lake_type('heap_lake'), count(*) FROM (TABLE twin EXCEPT SELECT id, v FROM heap) missing;

SET client_min_messages = warning;
DROP SCHEMA variant_writes CASCADE;
DROP SERVER variant_writes;
