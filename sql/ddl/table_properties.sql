-- Every table property and option either takes effect or is rejected.
\getenv work LAKE_WORK
\set here :work '/table_properties'
CREATE SERVER table_properties FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'table_properties');
CREATE SCHEMA table_properties;
SET search_path = table_properties;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on

\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql

\echo == set_properties and CREATE reject the same values
CALL make('t', 'id int, s text');
SELECT try(format('SELECT lake.set_properties(''t'', %L)', p)) AS result,
  try(format('SELECT lake.set_properties(''t'', %L)', p)) = try(format('CALL make(''u'', ''id int'', '''', %L)', p))
FROM jsonb_array_elements('[
  {"write.delete.mode": "merge_on_read"}, {"write.merge.isolation-level": "x"}, {"gc.enabled": "yes"},
  {"commit.retry.num-retries": "4294967296"}, {"history.expire.min-snapshots-to-keep": "0"},
  {"write.target-file-size-bytes": "1MB"}, {"write.metadata.previous-versions-max": "0"},
  {"write.parquet.compression-codec": "lzo"}, {"write.manifest.compression-codec": "brotli"},
  {"write.parquet.compression-level": "99"}, {"write.delete.parquet.compression-level": "99"},
  {"write.parquet.compression-codec": "snappy", "write.parquet.compression-level": "1"},
  {"write.metadata.metrics.default": "truncate(0)"}, {"write.metadata.metrics.column.typo": "full"},
  {"write.parquet.bloom-filter-fpp.column.id": "1"}, {"schema.name-mapping.default": "[{}]"},
  {"write.data.path": ""}, {"write.data.path": "/nowhere"}, {"write.metadata.path": "/nowhere"},
  {"write.format.default": "orc"}, {"write.distribution-mode": "hash"}, {"write.delete.mod": "merge-on-read"},
  {"read.split.target-size": "1"}, {"encryption.key-id": "k"}, {"comment": "c", "team.owner": "me"}]') p;
SELECT try($$CALL make('u', 'id int', ', format_version ''1''', '{"write.delete.mode": "merge-on-read"}')$$);
BEGIN;
SELECT lake.set_properties('t', '{"write.parquet.compression-level": "15"}');
SELECT try($$SELECT lake.unset_properties('t', '{write.parquet.compression-codec}')$$);
ROLLBACK;

\echo == harmless properties of other engines are kept
CALL edit('t', '{properties}', '{"write.distribution-mode": "hash", "write.merge.mode": "?", "gc.enabled": "yes",
  "write.metadata.previous-versions-max": "0", "write.metadata.metrics.column.dropped": "full",
  "write.parquet.compression-codec": "snappy", "write.parquet.compression-level": "3"}');
INSERT INTO t VALUES (1);
SELECT lake.set_properties('t', '{"comment": "c"}');
SELECT count(*) FROM lake.properties('t');

\echo == harmful ones fail at the statement, and can be removed
CREATE PROCEDURE harmful(properties jsonb) LANGUAGE plpgsql AS $$
DECLARE
  k text;
BEGIN
  FOR k IN SELECT jsonb_object_keys(properties) LOOP
    CALL edit('t', '{properties}', jsonb_build_object(k, properties->k));
    COMMIT;
    RAISE NOTICE '%: %', k, try('INSERT INTO t VALUES (2)');
    COMMIT;
    PERFORM lake.unset_properties('t', ARRAY[k]);
    COMMIT;
    INSERT INTO t VALUES (2);
    COMMIT;
  END LOOP;
END $$;
CALL harmful('{"write.manifest.compression-codec": "x", "write.manifest.compression-level": "99",
  "write.parquet.compression-level": "99", "write.metadata.compression-codec": "zstd", "write.summary.partition-limit": "x",
  "commit.manifest.target-size-bytes": "0", "write.metadata.previous-versions-max": "x", "commit.manifest-merge.enabled": true,
  "write.data.path": "/nowhere", "write.metadata.path": "/nowhere", "write.metadata.delete-after-commit.enabled": true}');
-- A commit that writes no rows uses the default for a malformed retry
-- property.
CALL edit('t', '{properties}', '{"commit.retry.num-retries": 5}');
SELECT lake.set_properties('t', '{"team": "a"}');
SELECT lake.unset_properties('t', '{team,commit.retry.num-retries}');
\! chmod a-w "$LAKE_WORK"/table_properties/n/t*/data
SELECT try('INSERT INTO t VALUES (3)');
\! chmod u+w "$LAKE_WORK"/table_properties/n/t*/data

\echo == effects on files
CREATE TABLE probes (n serial, properties jsonb, measure text);
INSERT INTO probes (properties, measure) VALUES
  ('{"write.parquet.compression-codec": "uncompressed"}', 'data_bytes'),
  ('{"write.parquet.compression-level": "12"}', 'data_bytes'),
  ('{"write.parquet.page-size-bytes": "1000"}', 'data_bytes'),
  ('{"write.parquet.page-row-limit": "100"}', 'data_bytes'),
  ('{"write.parquet.dict-size-bytes": "0"}', 'data_bytes'),
  ('{"write.parquet.bloom-filter-enabled.column.id": "false"}', 'data_bytes'),
  ('{"write.parquet.bloom-filter-fpp.column.id": "0.5"}', 'data_bytes'),
  ('{"write.parquet.bloom-filter-max-bytes": "32"}', 'data_bytes'),
  ('{"write.parquet.row-group-size-bytes": "1000"}', 'row_groups'),
  ('{"write.target-file-size-bytes": "1000"}', 'data_files'),
  ('{"write.delete.mode": "copy-on-write"}', 'delete_files'),
  ('{"write.delete.granularity": "file"}', 'delete_files'),
  ('{"write.delete.target-file-size-bytes": "1"}', 'delete_files'),
  ('{"write.delete.parquet.compression-codec": "uncompressed"}', 'large_deletes'),
  ('{"write.delete.parquet.compression-codec": "gzip", "write.delete.parquet.compression-level": "0"}', 'large_deletes'),
  ('{"write.metadata.metrics.default": "counts"}', 'bounds'),
  ('{"write.metadata.metrics.column.s": "truncate(1)"}', 'bounds'),
  ('{"write.metadata.metrics.max-inferred-column-defaults": "1"}', 'bounds'),
  ('{"write.object-storage.enabled": "false"}', 'hashed_path'),
  ('{"write.object-storage.partitioned-paths": "false"}', 'partition_path'),
  (jsonb_build_object('write.data.path', :'here' || '/moved_data'), 'data_moved'),
  (jsonb_build_object('write.metadata.path', :'here' || '/moved_metadata'), 'metadata_moved'),
  ('{"write.metadata.compression-codec": "gzip"}', 'metadata_gzip'),
  ('{"write.metadata.previous-versions-max": "1"}', 'versions'),
  ('{"write.manifest.compression-codec": "uncompressed"}', 'plain_manifests'),
  ('{"write.manifest.compression-level": "0"}', 'plain_manifests'),
  ('{"write.summary.partition-limit": "5"}', 'partition_summary'),
  ('{"commit.manifest-merge.enabled": "false"}', 'manifests'),
  ('{"commit.manifest.min-count-to-merge": "50"}', 'manifests'),
  ('{"commit.manifest.target-size-bytes": "1"}', 'manifests');
CREATE PROCEDURE measure(name text, properties jsonb, INOUT result jsonb) LANGUAGE plpgsql AS $$
BEGIN
  CALL make(name, 'id int, s text', ', partition_by ''bucket(1, id)''', '{"write.delete.mode": "merge-on-read",
    "write.delete.granularity": "partition", "write.parquet.bloom-filter-enabled.column.id": "true",
    "write.object-storage.enabled": "true", "commit.manifest.min-count-to-merge": "2",
    "write.manifest.compression-codec": "gzip"}' || properties);
  FOR i IN 1..2 LOOP
    EXECUTE format('INSERT INTO %I SELECT g, md5((g %% 50)::text) FROM generate_series(1, 10000) g', name);
    COMMIT;
  END LOOP;
  EXECUTE format('DELETE FROM %I WHERE id > 5000', name);
  COMMIT;
  SELECT to_jsonb(d) || to_jsonb(x) || to_jsonb(m) || to_jsonb(o) INTO result FROM
    (SELECT count(*) AS data_files, sum(file_size_in_bytes) AS data_bytes, max(cardinality(split_offsets)) AS row_groups,
       min(lower_bounds::text) AS bounds, bool_and(file_path ~ '/[01]{4}/[01]{4}/') AS hashed_path,
       bool_and(file_path ~ 'id_bucket=') AS partition_path, bool_and(file_path ~ 'moved_data') AS data_moved
     FROM lake.data_files(name)) d,
    (SELECT count(*) AS delete_files, sum(file_size_in_bytes) > 50000 AS large_deletes FROM lake.delete_files(name)) x,
    (SELECT count(*) AS manifests, bool_and(position('.parquet' IN get_file(path)) > 0) AS plain_manifests
     FROM lake.manifests(name)) m,
    (SELECT metadata_file(name) ~ 'moved_metadata' AS metadata_moved, get_byte(get_file(metadata_file(name)), 0) = 31 AS metadata_gzip,
       (SELECT count(*) FROM lake.metadata_log_entries(name)) AS versions,
       (SELECT bool_or(summary::text ~ 'id_bucket=') FROM lake.snapshots(name)) AS partition_summary) o;
END $$;
DO $$
DECLARE
  base jsonb;
  result jsonb;
  p probes;
BEGIN
  CALL measure('base', '{}', base);
  CALL measure('again', '{}', result);
  ASSERT base = result, 'measurements must be repeatable';
  FOR p IN SELECT * FROM probes ORDER BY n LOOP
    CALL measure('probe' || p.n, p.properties, result);
    RAISE NOTICE '% changes %: %', (SELECT max(k) FROM jsonb_object_keys(p.properties) k), p.measure, result->p.measure <> base->p.measure;
  END LOOP;
END $$;

\echo == options and settings that cannot take effect
SET lakefdw.wap_id = 'audit';
SELECT try('INSERT INTO t VALUES (3)');
RESET lakefdw.wap_id;
IMPORT FOREIGN SCHEMA n FROM SERVER table_properties INTO table_properties OPTIONS (ref 'a', ref 'b');
CALL make('sorted', 'id int', $$, sort_by 'id DESC'$$);
INSERT INTO sorted VALUES (1), (2);
SELECT metadata('sorted')->'sort-orders', sort_order_id FROM lake.files('sorted');
DROP FOREIGN TABLE sorted;
CALL make('sorted', 'id int', '');
SELECT try(format('ALTER FOREIGN TABLE sorted OPTIONS (ADD metadata_location %L)', metadata_file('sorted')));

SET client_min_messages = warning;
DROP SCHEMA table_properties CASCADE;
DROP SERVER table_properties CASCADE;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'table_properties';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'table_properties';
DELETE FROM lake.deletion_queue q WHERE q::text LIKE '%/table_properties/%';
