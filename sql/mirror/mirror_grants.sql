-- A mirror that loses the row-level security of its source is open only to its owner.
\getenv work LAKE_WORK
\set here :work '/mirror_grants'
CREATE SERVER mirror_grants FOREIGN DATA WRAPPER lakefdw
    OPTIONS (warehouse :'here', catalog_name 'mirror_grants');
CREATE ROLE regress_grants_lead;
CREATE ROLE regress_grants_reader;
CREATE SCHEMA mirror_grants;
GRANT USAGE ON SCHEMA mirror_grants TO PUBLIC;
SET search_path = mirror_grants;
CREATE TABLE t (id int PRIMARY KEY, at date);
SELECT lake.mirror('t', 'mirror_grants');
CALL lake.refresh_mirrors('t');
GRANT SELECT, DELETE ON t_lake TO regress_grants_lead WITH GRANT OPTION;
GRANT SELECT (at, tableoid) ON t_lake TO PUBLIC;
SET ROLE regress_grants_lead;
GRANT SELECT (id) ON t_lake TO regress_grants_reader;
RESET ROLE;
CREATE VIEW readers AS SELECT count(*) FROM pg_roles
    WHERE rolname ~ '^regress_grants' AND has_any_column_privilege(oid, 't_lake', 'SELECT');

-- Without policies, the grants stay.
BEGIN;
SELECT FROM lake.drop_mirror('t');
TABLE readers;
ROLLBACK;

ALTER TABLE t ENABLE ROW LEVEL SECURITY;
BEGIN;
DROP TABLE t;
SELECT FROM lake.drop_mirror('t_lake');
TABLE readers;
ROLLBACK;
SELECT FROM lake.drop_mirror('t');
TABLE readers;

-- A partial restore leaves only the label, and nothing is known about the source.
UPDATE pg_foreign_table SET ftoptions = ftoptions || '{mirror=t_queue}' WHERE ftrelid = 't_lake'::regclass;
GRANT SELECT ON t_lake TO regress_grants_reader;
BEGIN;
SELECT FROM lake.drop_mirror('t_lake');
TABLE readers;
ROLLBACK;
BEGIN;
SELECT FROM lake.attach_mirror('t', 't_lake', 'at', '2020-01-01 UTC');
TABLE readers;
ROLLBACK;
ALTER TABLE t DISABLE ROW LEVEL SECURITY;
SELECT FROM lake.attach_mirror('t', 't_lake', 'at', '2020-01-01 UTC');
TABLE readers;

-- No dependency on the roles remains.
DROP ROLE regress_grants_lead, regress_grants_reader;
SET client_min_messages = warning;
DROP SCHEMA mirror_grants CASCADE;
DELETE FROM lake.deletion_queue WHERE server = 'mirror_grants';
DROP SERVER mirror_grants;
