-- The objects of the old version that update.py needs, besides those of its cases

CREATE EXTENSION lakefdw;
CREATE ROLE alice;
GRANT CREATE ON DATABASE shop TO alice;
GRANT USAGE ON FOREIGN DATA WRAPPER lakefdw TO alice;
GRANT SET ON PARAMETER lakefdw.allowed_endpoints TO alice;
GRANT ALL ON lake.iceberg_tables, lake.iceberg_namespace_properties TO alice;

-- A JDBC catalog of layout V0
CREATE TABLE iceberg_tables (LIKE lake.iceberg_tables INCLUDING ALL);
ALTER TABLE iceberg_tables DROP iceberg_type;
CREATE TABLE iceberg_namespace_properties (LIKE lake.iceberg_namespace_properties INCLUDING ALL);

CREATE SERVER other FOREIGN DATA WRAPPER lakefdw
  OPTIONS (warehouse 'WORK/other', catalog_name 'other');
CREATE FOREIGN TABLE hudi () SERVER other OPTIONS (format 'hudi', location 'WORK/other/hudi/cow');
COPY (SELECT 1 AS id) TO 'WORK/other/plain/a.parquet' (SERVER other);
CREATE FOREIGN TABLE parquet () SERVER other
  OPTIONS (format 'parquet', location 'WORK/other/plain');
CREATE TABLE readings (id int NOT NULL) PARTITION BY RANGE (id);
CREATE TABLE archived PARTITION OF readings FOR VALUES FROM (0) TO (10);
CREATE TABLE recent PARTITION OF readings FOR VALUES FROM (10) TO (20);
INSERT INTO readings SELECT generate_series(0, 19);
SELECT lake.archive_partition('archived', 'other');

-- Managed tables of a role that may not map tables
CREATE ROLE app;
GRANT USAGE ON FOREIGN SERVER other TO app;
CREATE SCHEMA app AUTHORIZATION app;
SET ROLE app;
CREATE TABLE app.draft USING iceberg AS SELECT 1 AS id;
ALTER TABLE app.draft RENAME TO iceberg;
CREATE TABLE app.delta USING delta AS SELECT 2 AS id;
RESET ROLE;
SELECT lake.add_files('app.iceberg', 'WORK/other/plain');
