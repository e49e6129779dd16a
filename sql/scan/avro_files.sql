-- Iceberg tables with Avro data and delete files, compared with a twin in Parquet
\getenv lake LAKE_DIR
\getenv work LAKE_WORK
\set here :work '/avro_files'
\setenv HERE :here
\! mkdir -p "$HERE" && cp -r "$LAKE_DIR/avro" "$HERE" && chmod -R a+rwX "$HERE"
\set map '/srv/lake=' :here
CREATE SERVER avro_files FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', path_map :'map', catalog_name 'avro');
CREATE SCHEMA avro_files;
SET search_path = avro_files;
\pset format unaligned
\pset tuples_only on
SELECT count(*) FROM unnest('{avro,parquet}'::text[]) kind,
  lake.register_table('avro_files', 'n.' || kind, format('file:/srv/lake/avro/%s/metadata/avro.metadata.json', kind));
IMPORT FOREIGN SCHEMA n FROM SERVER avro_files INTO avro_files;
CREATE VIEW differences AS
  (SELECT a::text FROM avro a EXCEPT ALL SELECT p::text FROM parquet p) UNION ALL
  (SELECT p::text FROM parquet p EXCEPT ALL SELECT a::text FROM avro a);
SELECT content, file_format, sum(record_count) FROM lake.files('avro') GROUP BY 1, 2 ORDER BY 1, 2;
SELECT count(*) FROM differences;
SELECT count(*), count(small), sum(id) FROM avro;
SELECT id, small, ratio, price, "a note", list, names, point, added FROM avro WHERE id IN (4098, 4099, 4100, 5000) ORDER BY id;
ANALYZE avro;
SELECT reltuples FROM pg_class WHERE oid = 'avro'::regclass;

-- Changes refer to positions in the Avro files, and compaction replaces them.
SELECT lake.set_properties('avro', '{"write.format.default": "parquet"}');
DELETE FROM avro WHERE id % 7 = 0;
DELETE FROM parquet WHERE id % 7 = 0;
UPDATE avro SET added = 'changed' WHERE id > 4000;
UPDATE parquet SET added = 'changed' WHERE id > 4000;
SELECT count(*) FROM differences;
SELECT count(*) FROM lake.rewrite_data_files('avro', options => '{"rewrite-all": "true"}');
SELECT DISTINCT file_format FROM lake.files('avro') WHERE content = 0;
SELECT count(*) FROM differences;
SELECT count(*) FROM avro;

SET client_min_messages = warning;
DROP SCHEMA avro_files CASCADE;
DROP SERVER avro_files;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'avro';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'avro';
