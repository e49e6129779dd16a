-- lakefdw.as_of, lakefdw.branch and lakefdw.wap_id require a privilege of the
-- outer user, even in views and SECURITY DEFINER functions.
\getenv work LAKE_WORK
\pset format unaligned
\pset tuples_only on
CREATE SERVER setting_server FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'work', mapping 'usage');
CREATE SCHEMA redirected;
SET search_path = redirected;
CREATE ROLE regress_app;
GRANT USAGE, CREATE ON SCHEMA redirected TO regress_app;
CREATE TABLE parent (id int) PARTITION BY LIST (id);
CREATE FOREIGN TABLE t PARTITION OF parent DEFAULT SERVER setting_server
  OPTIONS (namespace 'redirected', "table" 't', create_if_missing 'true', properties '{"write.wap.enabled": "true"}');
INSERT INTO t VALUES (1);
SELECT name FROM lake.create_branch('t', 'old');
SELECT committed_at AS before FROM lake.snapshots('t') \gset
INSERT INTO t VALUES (2);
CREATE FOREIGN TABLE on_main (id int) SERVER setting_server OPTIONS (namespace 'redirected', "table" 't', ref 'main');
CREATE VIEW v AS SELECT sum(id) FROM t;
CREATE FUNCTION total() RETURNS bigint LANGUAGE plpgsql STABLE PARALLEL SAFE SECURITY DEFINER
  AS 'BEGIN RETURN (SELECT sum(id) FROM t); END';
CREATE FUNCTION log_row() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
  AS 'BEGIN INSERT INTO t VALUES (NEW.id); RETURN NEW; END';
CREATE TABLE audited (id int);
CREATE CONSTRAINT TRIGGER log_row AFTER INSERT ON audited INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION log_row();
GRANT SELECT, INSERT, UPDATE, DELETE ON t, parent, on_main, v, audited TO regress_app;

SET ROLE regress_app;
CREATE MATERIALIZED VIEW m AS TABLE v;
CREATE FUNCTION old_total() RETURNS bigint LANGUAGE sql SET lakefdw.branch = 'old' SET lakefdw.as_of = ''
  RETURN total();
PREPARE cached AS TABLE v;
EXECUTE cached;
SELECT total();

-- reading
SET lakefdw.as_of = :'before';
TABLE t;
\set VERBOSITY sqlstate
TABLE v;
TABLE parent;
SELECT total();
EXECUTE cached;
REFRESH MATERIALIZED VIEW m;
SELECT count(*) FROM lake.files('t');
SELECT count(*) FROM lake.changes(NULL::t, NULL);
SELECT count(*) FROM lake.history('t');
-- an explicit version takes precedence, and needs no privilege
SELECT sum(id) FROM lake.at(NULL::t, ref => 'old');
SELECT sum(id) FROM on_main;
RESET lakefdw.as_of;
SELECT old_total();
-- an open cursor keeps its version
BEGIN;
DECLARE c CURSOR FOR TABLE v;
SET LOCAL lakefdw.branch = 'old';
FETCH c;
COMMIT;

-- writing; TRUNCATE also gives the role all that it needs for lakefdw.as_of
RESET ROLE;
GRANT TRUNCATE ON t TO regress_app;
SET ROLE regress_app;
SET lakefdw.branch = 'old';
INSERT INTO parent VALUES (10);
UPDATE t SET id = 10;
DELETE FROM t;
TRUNCATE t;
SELECT lake.set_current_snapshot('t', ref => 'old');
RESET lakefdw.branch;
SET lakefdw.wap_id = 'hidden';
INSERT INTO audited VALUES (10);
INSERT INTO on_main VALUES (10);
RESET lakefdw.wap_id;
BEGIN;
INSERT INTO t VALUES (10);
SET LOCAL lakefdw.branch = 'old';
INSERT INTO t VALUES (10);
COMMIT;
SELECT count(*) FROM lake.snapshots('t');

-- the privilege is granted for each parameter
RESET ROLE;
REVOKE TRUNCATE ON t FROM regress_app;
GRANT SET ON PARAMETER lakefdw.as_of TO regress_app;
SET ROLE regress_app;
SET lakefdw.as_of = :'before';
EXECUTE cached;
SELECT old_total();
-- in a parallel worker, before and after the privilege is revoked
SELECT set_config(name, 'on', false) FROM pg_settings WHERE name IN ('force_parallel_mode', 'debug_parallel_query');
SELECT total();
RESET ROLE;
REVOKE SET ON PARAMETER lakefdw.as_of FROM regress_app;
SET ROLE regress_app;
SELECT total();
EXECUTE cached;

-- the owner needs no grant; ANALYZE samples the current version
RESET ROLE;
GRANT USAGE ON FOREIGN SERVER setting_server TO regress_app;
ALTER FOREIGN TABLE t OWNER TO regress_app;
SET ROLE regress_app;
EXECUTE cached;
ANALYZE t;
SELECT reltuples FROM pg_class WHERE oid = 't'::regclass;
-- no command disregards a setting silently
\set VERBOSITY terse
SELECT name FROM lake.create_tag('t', 'latest');
SET lakefdw.branch = 'old';
SELECT lake.rollback_to_snapshot('t', min(parent_id)) FROM lake.snapshots('t');
RESET ROLE;
CREATE PROCEDURE gather() LANGUAGE sql SECURITY DEFINER AS 'ANALYZE t';
RESET lakefdw.branch;
ALTER FOREIGN TABLE t OWNER TO CURRENT_USER;
SET lakefdw.branch = 'old';
SET ROLE regress_app;
CALL gather();
RESET lakefdw.branch;

RESET ROLE;
SET client_min_messages = warning;
DROP SCHEMA redirected CASCADE;
DROP SERVER setting_server;
DROP ROLE regress_app;
DELETE FROM lake.iceberg_tables WHERE table_namespace = 'redirected';
DELETE FROM lake.iceberg_namespace_properties WHERE namespace = 'redirected';
