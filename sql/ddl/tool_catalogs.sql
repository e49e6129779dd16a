-- Tools that look for their tables in pg_tables must not lose a load.
\getenv work LAKE_WORK
\pset format unaligned
\pset tuples_only on
\! mkdir -m 777 "$LAKE_WORK/tools"
\set warehouse :work '/tools'
CREATE SERVER tools FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'warehouse', catalog_name 'tools');
CREATE SCHEMA tools;
SET search_path = tools;
SET lakefdw.default_server = tools;
CREATE TABLE heap AS SELECT 1 AS id;
SET default_table_access_method = iceberg;
CREATE TABLE IF NOT EXISTS model AS SELECT 1 AS id;
CREATE FOREIGN TABLE mapped (id int) SERVER tools OPTIONS (namespace 'tools', "table" 'model');
CREATE TABLE IF NOT EXISTS model AS SELECT 2 AS id;

-- These are skipped as usual.
CREATE TABLE IF NOT EXISTS heap AS SELECT 2 AS id;
CREATE TABLE IF NOT EXISTS model (id int);
CREATE TABLE IF NOT EXISTS model AS SELECT 2 AS id WITH NO DATA;
CREATE TABLE IF NOT EXISTS model USING iceberg AS SELECT 2 AS id;

-- Without USING, computed numbers keep all their digits, also in later loads.
CREATE TABLE computed AS SELECT id / 7.0 AS quotient, id * 1.5 AS product FROM heap;
INSERT INTO computed SELECT id / 7.0, id * 1.55 FROM heap;
SELECT quotient = 1 / 7.0, product FROM computed ORDER BY 2;
DROP TABLE computed;

-- pg_catalog comes first unless it is listed.
RESET default_table_access_method;
SET search_path = tools, lake_compat;
CREATE TABLE IF NOT EXISTS model AS SELECT 2 AS id;
SET search_path = tools, lake_compat, pg_catalog;
CREATE TABLE IF NOT EXISTS model AS SELECT 2 AS id;
CREATE ROLE regress_tool;
SET ROLE regress_tool;
SELECT tablename FROM (TABLE pg_tables EXCEPT TABLE pg_catalog.pg_tables) t WHERE schemaname = 'tools';
TABLE pg_catalog.pg_tables EXCEPT TABLE pg_tables;
RESET ROLE;

-- A migration gives the table to a role that cannot use the server.
ALTER TABLE model OWNER TO regress_tool;
TABLE model;
ALTER TABLE model OWNER TO CURRENT_USER;

SET client_min_messages = warning;
DROP FOREIGN TABLE mapped;
DROP SCHEMA tools CASCADE;
DELETE FROM lake.deletion_queue WHERE server = 'tools';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'tools';
DROP SERVER tools;
DROP ROLE regress_tool;
