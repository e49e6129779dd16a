-- CREATE TABLE ... WITH (load_from = 'url')
CREATE SCHEMA load_from;
SET search_path = load_from;
SET datestyle = ISO;
\getenv work LAKE_WORK
\set dir :work '/load_from'
\set warehouse :dir '/warehouse'
\! mkdir -p "$LAKE_WORK/load_from/warehouse"
CREATE SERVER load_from FOREIGN DATA WRAPPER lakefdw
    OPTIONS (warehouse :'warehouse', allowed_locations :'dir', catalog_name 'load_from');
SET lakefdw.default_server = load_from;
SET test.dir = :'dir';

CREATE PROCEDURE export(name text, query text, options text = '') LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE format('COPY (%s) TO %L (server load_from %s)', query, current_setting('test.dir') || '/' || name, options);
END $$;
-- Returns the columns and rows of the new table, or the error.
CREATE FUNCTION load(name text, options text = '', columns text = '', method text = 'iceberg')
RETURNS SETOF text LANGUAGE plpgsql SET client_min_messages = warning AS $$
BEGIN
    EXECUTE format('CREATE TABLE t (%s) USING %s WITH (load_from = %L %s)', columns, method,
                   'file://' || current_setting('test.dir') || '/' || name, options);
    RETURN QUERY SELECT string_agg(attname || ' ' || format_type(atttypid, atttypmod), ', ' ORDER BY attnum)
        FROM pg_attribute WHERE attrelid = to_regclass('t') AND attnum > 0;
    RETURN QUERY EXECUTE 'SELECT t::text FROM t ORDER BY t LIMIT 4';
    DROP TABLE t;
EXCEPTION WHEN OTHERS THEN
    RETURN NEXT SQLSTATE || ': ' || replace(SQLERRM, current_setting('test.dir'), '');
END $$;
CREATE VIEW sample AS SELECT i AS id, '00' || i AS code, (i * 1.25)::numeric(6,2) AS amount,
    date '2024-05-01' + i AS day, ARRAY[i] AS list FROM generate_series(1, 2) i;
\pset tuples_only
\pset format unaligned

CALL export('a.csv.gz', 'TABLE sample', ', HEADER, DELIMITER '';''');
CALL export('a.json.zst', 'TABLE sample');
CALL export('a.parquet', 'TABLE sample');
SELECT load('a.csv.gz');
SELECT load('a.json.zst', ', partition_by = ''day''', 'PRIMARY KEY (id)');
SELECT load('a.parquet', method => 'delta');
SELECT load('a.csv.gz', ', header = false');
CALL export('a.tsv', $$SELECT 'Smith, Jo' AS "last, first", 1 AS n$$, ', HEADER');
SELECT load('a.tsv');
CALL export('a.data', 'TABLE sample', ', FORMAT text');
SELECT load('a.data');
SELECT load('a.data', ', format = text');
SELECT load('a.data', ', format = text', 'LIKE sample');

-- A column of the null type, which pyarrow writes for {'n': [None]}
SELECT lo_from_bytea(0, decode('
UEFSMRUGFQQVBFwVAhUCFQIVABUEFQASHAAAAAIAFQQZLDUAGAZzY2hlbWEVAgAVAiUCGAFubLwA
AAAWAhkcGRwmABwVAhklBgAZGAFuFQAWAhY0FjQmCEkcFQAVABUCADwpBhkmAgAAAAAWNBYCJggW
NAAoIHBhcnF1ZXQtY3BwLWFycm93IHZlcnNpb24gMjcuMC4wGRwcAAAAfgAAAFBBUjE=', 'base64')) AS object \gset
SELECT lo_export(:object, :'dir' || '/null.parquet'), lo_unlink(:object);
SELECT load('null.parquet');

-- Declared columns follow a header that names them.
SELECT load('a.csv.gz', '', 'n serial, code text, id int, list int[], day date, amount real');
SELECT load('a.csv.gz', '', 'a int, b text, c real, d date, e int[]');
SELECT load('a.csv.gz', '', 'code text, id int, c real, d date, e int[]');
SELECT load('a.json.zst', '', 'day date, id int CHECK (id > 1)');
CALL export('blank.csv', $$VALUES ('a,b'), ('1,2'), ('')$$, ', FORMAT text');
SELECT load('blank.csv', '', 'a int, b int');

-- Directories and patterns
CALL export('many/1.csv', 'SELECT 1 AS a, 2 AS b', ', HEADER');
CALL export('many/2.csv.gz', 'SELECT 3 AS a, 4.5 AS b', ', HEADER');
SELECT load('many');
CALL export('many/3.csv', 'SELECT 6 AS b, 5 AS a', ', HEADER');
SELECT load('many/*.csv');
SELECT load('many/*.json');
CALL export('parts/k=1/a.parquet', 'SELECT 1 AS xmin');
CALL export('parts/k=2/a.parquet', 'SELECT 2 AS xmin, true AS more');
CALL export('parts/k=2/a.json', 'SELECT 2 AS xmin');
SELECT load('parts/*/*.parquet');
SELECT load('parts/*/*.json');
SELECT load('parts/k=2/a.json');

-- A late value takes part in the inference.
CALL export('late.csv', 'SELECT i::text AS n FROM generate_series(1, 40000) i UNION ALL SELECT ''007''', ', HEADER');
SELECT load('late.csv');

SELECT load('a.parquet', ', header');
SELECT load('a.parquet', ', load_from = other');
CREATE TABLE t USING iceberg WITH (load_from = '/a.csv') AS SELECT 1;
CREATE TABLE t () USING iceberg WITH (loadfrom = '/a.csv');
CREATE TABLE IF NOT EXISTS sample () USING iceberg WITH (load_from = '/a.csv');

-- The right to create tables is not enough to read files.
CREATE ROLE regress_load_from;
GRANT ALL ON SCHEMA load_from TO regress_load_from;
GRANT USAGE ON FOREIGN SERVER load_from TO regress_load_from;
SET ROLE regress_load_from;
SELECT load('a.parquet');
RESET ROLE;

-- Declared columns do not prevent a parallel load.
CALL export('many.csv', 'SELECT g AS b, -g AS a FROM generate_series(1, 1000) g', ', header');
\set url 'file://' :dir '/many.csv'
BEGIN;
SET LOCAL min_parallel_table_scan_size = 0;
SET LOCAL max_parallel_workers_per_gather = 1;
CREATE TABLE many (a int, b int) USING iceberg WITH (load_from = :'url');
-- The same COPY, without the debug messages of CREATE TABLE
SET LOCAL client_min_messages = debug1;
COPY many (b, a) FROM :'url' (server load_from, header, lakefdw_strict);
RESET client_min_messages;
SELECT count(*), sum(a) AS a, sum(b) AS b FROM many;
ROLLBACK;

SET client_min_messages = warning;
DROP SCHEMA load_from CASCADE;
DROP SERVER load_from;
DROP ROLE regress_load_from;
