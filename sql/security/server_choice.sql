-- A server is chosen implicitly only if its owner has the user's privileges, or it is the default.
\getenv work LAKE_WORK
\set here :work '/server_choice'
\set theirs :work '/server_choice_theirs'
\set map '/=' :theirs
\set inside :here '/a.json'
\set outside :work '/server_choice.json'
\set home :DBNAME
\set VERBOSITY sqlstate
CREATE ROLE regress_choice_tenant IN ROLE pg_read_server_files, pg_write_server_files;
CREATE ROLE regress_choice_user;
CREATE DATABASE regression_server_choice OWNER regress_choice_tenant;
ALTER DATABASE regression_server_choice SET session_preload_libraries = 'lakefdw';
\c regression_server_choice
CREATE EXTENSION lakefdw;
GRANT USAGE ON FOREIGN DATA WRAPPER lakefdw TO regress_choice_tenant;
GRANT ALL ON lake.iceberg_tables, lake.iceberg_namespace_properties TO regress_choice_tenant;
GRANT CREATE ON SCHEMA public TO PUBLIC;
CREATE TABLE pay AS SELECT 4711 AS amount;
SET ROLE regress_choice_tenant;
CREATE SERVER theirs FOREIGN DATA WRAPPER lakefdw
    OPTIONS (warehouse :'theirs', catalog_name 'theirs', path_map :'map');
GRANT USAGE ON FOREIGN SERVER theirs TO PUBLIC;
CREATE TABLE by_owner (n int) USING iceberg;
COPY (SELECT 1 AS amount) TO :'outside' (FORMAT 'json', COMPRESSION none);

-- Being the only server is not enough.
SET ROLE regress_choice_user;
CREATE TABLE refused (n int) USING iceberg;
RESET ROLE;
\set VERBOSITY default
CREATE TABLE refused (n int) USING iceberg;
\set VERBOSITY sqlstate
SELECT lake.mirror('pay');
COPY pay TO :'inside' (FORMAT 'json', COMPRESSION none);
COPY pay FROM :'outside' (FORMAT 'json', COMPRESSION none);

-- Nor does it compete with a trusted one.
CREATE SERVER ours FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here');
CREATE TABLE trusted (n int) USING iceberg;
COPY pay TO :'inside' (FORMAT 'json', COMPRESSION none);
SELECT trim(pg_read_file(:'inside'), E'\n');
CREATE TABLE refused () USING iceberg WITH (server = 'ours', load_from = :'outside');

-- The database's owner cannot make it the default of others.
ALTER DATABASE regression_server_choice SET lakefdw.default_server = theirs;
\c
CREATE TABLE refused (n int) USING iceberg;
COPY pay FROM :'outside' (FORMAT 'json', COMPRESSION none);

-- A role can name it, or have it as its default.
COPY pay FROM :'outside' (FORMAT 'json', SERVER theirs);
ALTER ROLE CURRENT_USER IN DATABASE regression_server_choice SET lakefdw.default_server = theirs;
\c
CREATE TABLE by_default (n int) USING iceberg;
COPY pay FROM :'outside' (FORMAT 'json', COMPRESSION none);
TABLE pay;
SELECT foreign_table_name, foreign_server_name FROM information_schema.foreign_tables ORDER BY 1;

\c :home
DROP DATABASE regression_server_choice;
DROP ROLE regress_choice_tenant, regress_choice_user;
