-- TABLESAMPLE on a parent whose partition or inheritance child is a lake table
\getenv work LAKE_WORK
CREATE SERVER sample_server FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work');
CREATE SCHEMA sampled;
SET search_path = sampled;
CREATE TABLE parted (id int) PARTITION BY RANGE (id);
CREATE TABLE recent PARTITION OF parted FOR VALUES FROM (100) TO (200);
CREATE FOREIGN TABLE archived PARTITION OF parted DEFAULT SERVER sample_server
  OPTIONS (namespace 'sampled', "table" 'archived', create_if_missing 'true');
INSERT INTO parted VALUES (1), (101);
CREATE TABLE parent (id int);
CREATE FOREIGN TABLE child () INHERITS (parent) SERVER sample_server
  OPTIONS (namespace 'sampled', "table" 'archived');

SELECT * FROM parted TABLESAMPLE SYSTEM (10);
\echo :SQLSTATE
SELECT count(*) FROM parent TABLESAMPLE BERNOULLI (50) REPEATABLE (1);
SELECT * FROM generate_series(1, 2) g, LATERAL (SELECT * FROM parted TABLESAMPLE SYSTEM (g)) s;

-- the clause works when no lake table is sampled
SELECT * FROM parted TABLESAMPLE SYSTEM (100) WHERE id = 101;
SELECT * FROM ONLY parent TABLESAMPLE SYSTEM (100);
SELECT * FROM recent TABLESAMPLE SYSTEM (100), lake.at(NULL::archived, ref => 'main');

SET client_min_messages = warning;
DROP SCHEMA sampled CASCADE;
DROP SERVER sample_server;
DELETE FROM lake.iceberg_tables WHERE table_namespace = 'sampled';
DELETE FROM lake.iceberg_namespace_properties WHERE namespace = 'sampled';
