-- COPY matches a Parquet column whose name is too long for PostgreSQL as load_from does.
\getenv work LAKE_WORK
\set here :work '/copy_long_names'
CREATE SERVER copy_long_names FOREIGN DATA WRAPPER lakefdw
    OPTIONS (warehouse :'here', catalog_name 'copy_long_names');
CREATE SCHEMA copy_long_names;
SET search_path = copy_long_names;
SET lakefdw.default_server = copy_long_names;
SELECT repeat('Long', 20) || '1' AS first, repeat('Long', 20) || '2' AS second \gset
\pset tuples_only

-- A lake table supplies files with such names.
CREATE FOREIGN TABLE one (id int, v int OPTIONS (column_name :'first'))
    SERVER copy_long_names OPTIONS (create_if_missing 'true');
CREATE FOREIGN TABLE two (v int OPTIONS (column_name :'first'), w int OPTIONS (column_name :'second'))
    SERVER copy_long_names OPTIONS (create_if_missing 'true');
INSERT INTO one VALUES (1, 9);
INSERT INTO two VALUES (1, 2);
SELECT 'file://' || regexp_replace(file_path, '^file:(//)?', '') AS one FROM lake.data_files('one') \gset
SELECT 'file://' || regexp_replace(file_path, '^file:(//)?', '') AS two FROM lake.data_files('two') \gset

CREATE TABLE loaded () USING iceberg WITH (load_from = :'one');
COPY loaded FROM :'one';
TABLE loaded;

-- Names that are alike after truncation are refused, also if only the numbered one is listed.
CREATE TABLE alike () USING iceberg WITH (load_from = :'two');
SELECT attname AS numbered FROM pg_attribute WHERE attrelid = 'alike'::regclass AND attnum = 2 \gset
\set VERBOSITY sqlstate
COPY alike FROM :'two';
COPY alike (:"numbered") FROM :'two';
COPY loaded FROM :'two';
TABLE alike;

SET client_min_messages = error;
DROP SCHEMA copy_long_names CASCADE;
DROP SERVER copy_long_names;
