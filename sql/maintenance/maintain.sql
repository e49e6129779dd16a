-- lake.maintain(), lake.table_health() and lake.maintenance_log
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/upkeep"
SELECT :'work' || '/upkeep' AS dir \gset
CREATE SERVER upkeep FOREIGN DATA WRAPPER lakefdw
  OPTIONS (warehouse :'dir', catalog_name 'upkeep', mapping 'usage');
CREATE ROLE regress_keeper;
CREATE ROLE regress_visitor;
CREATE SCHEMA upkeep;
GRANT ALL ON SCHEMA upkeep TO PUBLIC;
GRANT USAGE ON FOREIGN SERVER upkeep TO regress_keeper;
SET search_path = upkeep;
-- Creates a table with six files in each of two partitions.
CREATE PROCEDURE make(name text, properties text = '{}') LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('CREATE FOREIGN TABLE %I (id int, p int) SERVER upkeep OPTIONS (namespace ''n'',
    "table" %1$L, create_if_missing ''true'', partition_by ''p'', properties %L)', name, properties);
  EXECUTE format('ALTER TABLE %I OWNER TO regress_keeper', name);
  FOR i IN 0..5 LOOP
    EXECUTE format('INSERT INTO %I SELECT %s + g, g %% 2 FROM generate_series(1, 20) g', name, 20 * i);
    COMMIT;
    PERFORM pg_sleep(0.002);  -- distinct snapshot timestamps
  END LOOP;
END $$;
CREATE FUNCTION take_log() RETURNS TABLE (rel regclass, action text, status text, processed bigint, code text)
SECURITY DEFINER LANGUAGE sql AS $$
  WITH taken AS (DELETE FROM lake_private.maintenance_runs RETURNING *)
  SELECT rel, action, status, processed, sqlstate FROM taken WHERE rel IS NOT NULL ORDER BY id
$$;

\echo == recommendations lead to work, one commit per partition, and then none remains
CALL make('t');
DELETE FROM t WHERE id = 7;
CREATE VIEW health AS SELECT data_files, small_files, total_rows, delete_files, deleted_rows, snapshots,
  history_bytes > data_bytes AS history, maintenance_enabled, recommended_actions FROM lake.table_health('t');
TABLE health;
SET default_transaction_isolation = serializable;
SET lakefdw.branch = 'missing';
CALL lake.maintain('t');
SELECT current_user = session_user, current_setting('search_path'), current_setting('lakefdw.branch');
RESET lakefdw.branch;
RESET default_transaction_isolation;
TABLE health;
SELECT count(*), sum(id) FROM t;
DO $$ BEGIN CALL lake.maintain('t'); END $$;
SELECT * FROM take_log();

\echo == the owner cannot expire more than by hand, whoever calls
SELECT FROM lake.set_properties('t', '{"history.expire.max-snapshot-age-ms": "0"}');
CALL lake.maintain('t');
SELECT * FROM take_log();
-- Only the owner of the server can expire such young snapshots.
GRANT :"USER" TO regress_keeper;
REVOKE EXECUTE ON FUNCTION lake.expire_snapshots FROM PUBLIC, CURRENT_USER;
CALL lake.maintain('t');
GRANT EXECUTE ON FUNCTION lake.expire_snapshots TO PUBLIC, CURRENT_USER;
SET ROLE regress_visitor;
SELECT count(*) FROM lake.maintenance_log;
CALL lake.maintain('t');
SELECT FROM lake.table_health('t');
SET ROLE regress_keeper;
SELECT run_as, automatic, message FROM lake.maintenance_log;
RESET ROLE;
-- A monitoring role sees that an action has failed, but not the message.
SET ROLE pg_monitor;
SELECT action, status, sqlstate, message FROM lake.maintenance_log WHERE name = 'upkeep.t';
RESET ROLE;

\echo == versions that foreign tables select do not expire
SELECT snapshot_id AS first FROM lake.history('t') ORDER BY made_current_at LIMIT 1 \gset
SELECT made_current_at AS fifth FROM lake.history('t') ORDER BY 1 OFFSET 4 LIMIT 1 \gset
CREATE FOREIGN TABLE by_id (id int) SERVER upkeep OPTIONS (namespace 'n', "table" 't', snapshot :'first');
CREATE FOREIGN TABLE by_time (id int) SERVER upkeep OPTIONS (namespace 'n', "table" 't', as_of :'fifth');
CALL lake.maintain('t');
SELECT (SELECT count(*) FROM by_id) AS by_id, (SELECT count(*) FROM by_time) AS by_time;
CALL lake.maintain('by_id');
SELECT metadata_location AS file FROM lake.tables('upkeep') WHERE table_name = 't' \gset
CREATE FOREIGN TABLE by_file (id int) SERVER upkeep OPTIONS (metadata_location :'file');
CALL lake.maintain('by_file');
-- A file catalog can only read the tables of another catalog.
CREATE SERVER upkeep_files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse :'dir');
SELECT substring(:'file', '([^/]*)/metadata/') AS directory \gset
CREATE FOREIGN TABLE by_name (id int) SERVER upkeep_files OPTIONS (namespace 'n', "table" :'directory');
SELECT split_part(maintenance_blocked_by, ' "/', 1) AS blocked_by
FROM unnest('{by_id,by_file,by_name}'::regclass[]) rel, lake.table_health(rel);
DROP FOREIGN TABLE by_file, by_name;
DROP SERVER upkeep_files;
DROP FOREIGN TABLE by_id, by_time;
CALL lake.maintain('t');
SELECT * FROM take_log();
SELECT snapshots, history_bytes FROM lake.table_health('t');
REVOKE :"USER" FROM regress_keeper;

\echo == without an argument: enabled tables only, despite a damaged one
CALL make('damaged');
CALL make('disabled', '{"lakefdw.maintenance.enabled": "false"}');
CALL make('shared', '{"gc.enabled": "false", "history.expire.max-snapshot-age-ms": "0"}');
\! rm "$LAKE_WORK"/upkeep/n/damaged*/data/p=0/*
SET ROLE regress_keeper;
CREATE FOREIGN TABLE twin (id int) SERVER upkeep OPTIONS (namespace 'n', "table" 'shared');
\set VERBOSITY sqlstate
CALL lake.maintain();
\set VERBOSITY default
SELECT * FROM take_log();

\echo == a branch or a staged commit can be published after a compaction
DROP FOREIGN TABLE damaged;
CALL make('audited', '{"write.wap.enabled": "true"}');
SELECT FROM lake.create_branch('audited', 'audit');
CALL lake.maintain();
SET lakefdw.branch = 'audit';
DELETE FROM audited WHERE id = 1;
RESET lakefdw.branch;
CALL lake.maintain();
SELECT FROM lake.merge_branch('audited', 'audit');
SELECT FROM lake.drop_branch('audited', 'audit');
SET lakefdw.wap_id = 'job';
DELETE FROM audited WHERE id = 2;
RESET lakefdw.wap_id;
CALL lake.maintain();
SELECT FROM lake.publish_changes('audited', 'job');
CALL lake.maintain();
SELECT * FROM take_log() WHERE action <> 'analyze';

\echo == code of the owner runs with its privileges, in a restricted operation
CREATE FUNCTION probe(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
BEGIN
  RAISE NOTICE '% with %', current_user, current_setting('search_path');
  PERFORM set_config('role', 'none', false);
END $$;
CREATE STATISTICS probe ON probe(id) FROM disabled;
RESET ROLE;
CALL lake.maintain('disabled');

\echo == the log is bounded
INSERT INTO lake_private.maintenance_runs VALUES (20000, now(), '0', NULL, 'x', 0, false, 'x', 'done', 0);
DROP STATISTICS probe;
CALL lake.maintain('disabled');
SELECT * FROM take_log();

\echo == invalid calls
CALL lake.maintain('pg_class');
BEGIN;
CALL lake.maintain();
ROLLBACK;

SET client_min_messages = warning;
DROP SCHEMA upkeep CASCADE;
DROP SERVER upkeep;
DROP ROLE regress_keeper, regress_visitor;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'upkeep';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'upkeep';
DELETE FROM lake.deletion_queue WHERE server = 'upkeep';
