-- New mirrors have no grants, and lake.mirror_schema can put them in another schema.
\getenv work LAKE_WORK
\set here :work '/mirror_schema'
CREATE SERVER mirror_schema FOREIGN DATA WRAPPER lakefdw
    OPTIONS (warehouse :'here', catalog_name 'mirror_schema');
CREATE ROLE regress_schema_owner;
CREATE ROLE regress_schema_reader;
GRANT USAGE ON FOREIGN SERVER mirror_schema TO regress_schema_owner;
CREATE SCHEMA sources AUTHORIZATION regress_schema_owner;
CREATE SCHEMA copies AUTHORIZATION regress_schema_owner;
CREATE SCHEMA closed;
SET ROLE regress_schema_owner;
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO regress_schema_reader;
ALTER DEFAULT PRIVILEGES IN SCHEMA copies GRANT ALL ON TABLES TO PUBLIC;
CREATE TABLE sources.a AS SELECT 1 AS id;
CREATE TABLE sources.b AS SELECT 2 AS id;
CREATE TABLE sources.c AS SELECT 3 AS id;
CREATE VIEW copies.c_lake AS SELECT;

SELECT lake.mirror('sources.a', 'mirror_schema');
SELECT lake.mirror_schema('sources', 'mirror_schema', '{}', 'closed');
SELECT lake.mirror_schema('sources', 'mirror_schema', '{}', target_schema => 'copies');
SELECT lake.mirror_schema('sources', 'mirror_schema', '{}', NULL);
CALL lake.refresh_mirrors();
SELECT * FROM sources.a_lake, copies.b_lake, sources.c_lake;
SELECT mirror, has_table_privilege('regress_schema_reader', source, 'SELECT') AS reads_source,
    has_table_privilege('regress_schema_reader', mirror, 'SELECT, DELETE') AS uses_mirror
  FROM lake.mirrors ORDER BY source;

-- The call leaves the session's timeouts as they were.
CREATE TABLE sources.d (id int);
BEGIN;
SET LOCAL lock_timeout = '7s';
SELECT lake.mirror_schema('sources', 'mirror_schema', '{}');
SHOW lock_timeout;
COMMIT;

RESET ROLE;
SET client_min_messages = warning;
DROP SCHEMA sources, copies, closed CASCADE;
DROP OWNED BY regress_schema_owner;
DROP SERVER mirror_schema;
DROP ROLE regress_schema_owner, regress_schema_reader;
