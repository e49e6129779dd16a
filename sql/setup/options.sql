-- Validation of server, table and column options, and of settings.
\getenv lake LAKE_DIR
\set map 'file:///srv/lake=' :lake
SET client_min_messages = warning;
\set VERBOSITY default
\set SHOW_CONTEXT never

-- unknown options, with a hint if a similar name exists
CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS (warehose '/x');
CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS (completely_else '/x');
CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS ("table" 'x');
ALTER FOREIGN DATA WRAPPER lakefdw OPTIONS (ADD catalog 'file');

-- a repeated option, which older minor releases let through as ADD "uri=http://b/" ''
SELECT lake_private.lakefdw_validator('{catalog=rest,uri=http://a/,uri=http://b/=}', 'pg_foreign_server'::regclass);

-- invalid values
CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'flie');
CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS (mapping 'everybody');
CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse '');
CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse 'relative/path');
CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS (allowed_locations '/a,b');
CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS (path_map '/a');
CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS (allowed_locations 's3a://lake, s3://lake/*');
CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS (allowed_locations 's3://');
CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS (allowed_locations 's3:/lake');
CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS (allowed_locations 'http://host/lake');
CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS (allowed_locations 'https://a.blob.core.windows.net/');
CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS (allowed_locations 's3a://b--use1-az4--x-s3/lake');
CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse 's3://b--use1-az4--x-s3');

-- A dump with such a location can still be restored.
SET check_function_bodies = off;
CREATE SERVER s FOREIGN DATA WRAPPER lakefdw OPTIONS (allowed_locations '/, s3://lake/*');
RESET check_function_bodies;
DROP SERVER s;

CREATE SERVER s FOREIGN DATA WRAPPER lakefdw
  OPTIONS (catalog 'file', warehouse :'lake', allowed_locations '/a, file:///b',
    path_map :'map', mapping 'owner');
CREATE USER MAPPING FOR CURRENT_USER SERVER s OPTIONS (password 'x');
CREATE USER MAPPING FOR CURRENT_USER SERVER s;

-- Invalid table and column options
CREATE FOREIGN TABLE t (id int) SERVER s OPTIONS (namespace 'shop', "table" '');
CREATE FOREIGN TABLE t (id int) SERVER s OPTIONS (namespace 'shop', tabel 'orders');
CREATE FOREIGN TABLE t (id int) SERVER s OPTIONS (metadata_location 'x.metadata.json');
CREATE FOREIGN TABLE t (id int OPTIONS (field_id 'one')) SERVER s OPTIONS (namespace 'shop', "table" 'orders');
CREATE FOREIGN TABLE t (id int OPTIONS (field_id '-1')) SERVER s OPTIONS (namespace 'shop', "table" 'orders');
CREATE FOREIGN TABLE t (id int OPTIONS (field_id '2147483448')) SERVER s OPTIONS (namespace 'shop', "table" 'orders');
CREATE FOREIGN TABLE t (id int OPTIONS (column_nmae 'id')) SERVER s OPTIONS (namespace 'shop', "table" 'orders');
CREATE FOREIGN TABLE t (id int OPTIONS (column_name '')) SERVER s OPTIONS (namespace 'shop', "table" 'orders');
CREATE FOREIGN TABLE t (id bigint) SERVER s OPTIONS (namespace 'shop', "table" 'orders');
ALTER FOREIGN TABLE t OPTIONS (DROP "table");
ALTER FOREIGN TABLE t ALTER COLUMN id OPTIONS (ADD field_id '99');
ALTER FOREIGN TABLE t ALTER COLUMN id OPTIONS (ADD field_id '1');
SELECT count(id) FROM t;

-- catalog types and the options that each requires
CREATE SERVER hosted FOREIGN DATA WRAPPER lakefdw;
CREATE SERVER s2 FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', catalog_schema 'public');
CREATE SERVER s2 FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', catalog_name 'lake');
CREATE SERVER s2 FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog_schema '');
CREATE SERVER rest FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'rest');
CREATE SERVER nowhere FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file');
CREATE FOREIGN TABLE t_hosted (id bigint) SERVER hosted OPTIONS (namespace 'shop', "table" 'orders');
CREATE FOREIGN TABLE t_rest (id bigint) SERVER rest OPTIONS (namespace 'shop', "table" 'orders');
CREATE FOREIGN TABLE t_nowhere (id bigint) SERVER nowhere OPTIONS (namespace 'shop', "table" 'orders');
SELECT * FROM t_hosted;
SELECT * FROM t_rest;
SELECT * FROM t_nowhere;
IMPORT FOREIGN SCHEMA shop FROM SERVER rest INTO public;

-- columns are found by field id, by column_name, by name
CREATE FOREIGN TABLE t_mixed (ID int, camelcase text, "WITH space" int)
  SERVER lake OPTIONS (namespace 'cases', "table" 'MixedCase');
SELECT count("WITH space") FROM t_mixed;
ALTER FOREIGN TABLE t_mixed DROP COLUMN "WITH space";
SELECT id, camelcase FROM t_mixed ORDER BY id LIMIT 1;
CREATE FOREIGN TABLE t_named (x int OPTIONS (column_name 'with space'), y int OPTIONS (column_name 'selec'))
  SERVER lake OPTIONS (namespace 'cases', "table" 'MixedCase');
SELECT count(y) FROM t_named;
ALTER FOREIGN TABLE t_named ALTER COLUMN y OPTIONS (SET column_name 'select');
SELECT x, y FROM t_named ORDER BY 1, 2 LIMIT 1;

-- settings
SHOW lakefdw.metadata_cache;
SHOW lakefdw.truncate_nanoseconds;
\set VERBOSITY sqlstate
SET lakefdw.metadata_cache = -1;
\set VERBOSITY default
SET lakefdw.metadata_cache = '1MB';
SET lakefdw.metadat_cache = 1;

DROP SERVER s, hosted, rest, nowhere CASCADE;
DROP FOREIGN TABLE t_mixed, t_named;
-- The names of Iceberg's and PyIceberg's properties lead to our options.
CREATE FUNCTION pg_temp.hint(property text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  hint text;
BEGIN
  EXECUTE format('CREATE SERVER pasted FOREIGN DATA WRAPPER lakefdw OPTIONS (%I ''x'')', property);
EXCEPTION WHEN fdw_invalid_option_name THEN
  GET STACKED DIAGNOSTICS hint = PG_EXCEPTION_HINT;
  RETURN hint;
END $$;
SELECT property, pg_temp.hint(property) FROM unnest('{s3.endpoint, s3.access-key-id, s3.region, client.region, s3.role-arn,
  s3.profile-name, s3.path-style-access, s3.force-virtual-addressing, s3.sse.key, adls.sas-token.account, adls.endpoint,
  gcs.oauth2.token, oauth2-server-uri, header.X-Tenant, glue.id, spark.sql.catalog.c.s3.endpoint}'::text[]) property;
