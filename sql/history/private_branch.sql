-- Under lakefdw.branch or lakefdw.wap_id, nothing changes main.
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/private_branch"
\set warehouse :work '/private_branch'
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
SET client_min_messages = warning;
CREATE SERVER private_branch FOREIGN DATA WRAPPER lakefdw
  OPTIONS (warehouse :'warehouse', catalog_name 'private_branch');
CREATE SCHEMA private_branch;
SET search_path = private_branch;
SET lakefdw.default_server = private_branch;
CREATE TYPE pair AS (a int);
CREATE TABLE t (id int PRIMARY KEY, p pair) USING iceberg WITH ("write.wap.enabled" = true);
INSERT INTO t VALUES (1);
CREATE FOREIGN TABLE t_main (id int) SERVER private_branch OPTIONS (table 't', ref 'main');
CREATE TABLE parent (id int) PARTITION BY LIST (id);
CREATE TABLE other PARTITION OF parent DEFAULT USING iceberg;
INSERT INTO other VALUES (2);
CREATE TABLE d USING delta AS SELECT 3 AS id;
\set file :warehouse '/loose/rows.parquet'
COPY (SELECT 4 AS id) TO :'file' (FORMAT parquet);
CREATE FOREIGN TABLE plain () SERVER private_branch OPTIONS (format 'parquet', location :'file');
CREATE TABLE source (id int PRIMARY KEY, v int);
INSERT INTO source VALUES (5);
SELECT lake.mirror('source');
CALL lake.refresh_mirrors('source');
SELECT name FROM lake.create_branch('t', 'dev');
SELECT name FROM lake.create_tag('source_lake', 'refreshed');
INSERT INTO source VALUES (6);

-- Other tables are read at main, and a mirror includes its queue.
SET lakefdw.branch = refreshed;
SELECT id FROM source_lake;
SET lakefdw.branch = dev;
INSERT INTO t TABLE parent UNION ALL TABLE d UNION ALL SELECT id FROM source_lake;
COPY t (id) FROM :'file' (FORMAT parquet);
SELECT array_agg(id ORDER BY id), (TABLE plain), (TABLE t_main), (TABLE other FOR SHARE) FROM t;
INSERT INTO other VALUES (0);
INSERT INTO t_main VALUES (0);
SET lakefdw.as_of = '2100-01-01';
TABLE t;
RESET lakefdw.as_of;

CREATE FUNCTION try(setting text, statement text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  PERFORM set_config(setting, 'dev', true);
  EXECUTE statement;
  RAISE 'ok';
EXCEPTION WHEN OTHERS THEN RETURN SQLERRM;
END $$;
UPDATE t SET id = -1 WHERE id = 1;
RESET lakefdw.branch;
INSERT INTO t VALUES (9);
SELECT s, try('lakefdw.branch', s), try('lakefdw.wap_id', s) <> 'ok'
FROM string_to_table($$INSERT INTO parent VALUES (0)
UPDATE other SET id = 0
DELETE FROM d
TRUNCATE t, other
CREATE TABLE n USING iceberg AS SELECT 1
IMPORT FOREIGN SCHEMA private_branch LIMIT TO (t) FROM SERVER private_branch INTO public
ALTER TABLE t DROP p
ALTER TABLE t ALTER id TYPE text USING 'x'
ALTER TABLE d RENAME TO e
ALTER INDEX t RENAME TO u
COMMENT ON TABLE t IS 'x'
ALTER TABLE parent ADD n int
ALTER TYPE pair ADD ATTRIBUTE b int
ALTER SCHEMA private_branch RENAME TO renamed
ALTER TABLE source ADD n int
ALTER TABLE source DROP v
ALTER TABLE source RENAME v TO w
ALTER TABLE source ALTER v TYPE bigint
DROP TABLE source CASCADE
DROP TABLE parent
DROP TYPE pair CASCADE
DROP SCHEMA private_branch CASCADE
DROP SERVER private_branch CASCADE
SELECT lake.fast_forward('t', 'main', 'main')
SELECT lake.replace_branch('t', 'main', ref => 'dev')
SELECT lake.cherrypick_snapshot('t', ref => 'dev')
SELECT lake.merge_branch('t', 'dev')
SELECT lake.rollback_to_snapshot('d', 0)
SELECT lake.overwrite('other', 'SELECT 0', 'true')
SELECT lake.set_properties('t', '{"a": "b"}')
SELECT lake.rewrite_data_files('t')
SELECT lake.expire_snapshots('t')
SELECT lake.drop_table('private_branch', 'private_branch.t')
SELECT lake.drop_mirror('source')
SELECT lake.revert_snapshot('other', ref => 'main')
SELECT lake.revert_snapshot('t', ref => 'dev')
SELECT lake.create_branch('other', 'dev'); DELETE FROM other
INSERT INTO source VALUES (7); ANALYZE t; CREATE TABLE heap AS TABLE t; DROP TABLE heap$$, E'\n') s;

-- The setting needs a privilege only for the tables that it redirects.
CREATE ROLE regress_private;
GRANT USAGE ON SCHEMA private_branch TO regress_private;
GRANT SELECT ON t, other TO regress_private;
SET ROLE regress_private;
SELECT try('lakefdw.branch', 'TABLE other'), try('lakefdw.branch', 'TABLE t');
RESET ROLE;

-- A default of the database stops neither a refresh nor a restore.
ALTER DATABASE :"DBNAME" SET lakefdw.branch = dev;
\c
ALTER DATABASE :"DBNAME" RESET lakefdw.branch;
SET search_path = private_branch;
SET client_min_messages = warning;
DROP FOREIGN TABLE t_main;
CALL lake.refresh_mirrors('source');
SELECT count(*) FROM lake.at(NULL::source_lake, ref => 'main');
BEGIN;
SET LOCAL check_function_bodies = off;
SET LOCAL row_security = off;
DROP FOREIGN TABLE t_main;
COMMIT;
SET lakefdw.branch = '';
SELECT id FROM t ORDER BY id;

DROP SCHEMA private_branch CASCADE;
DELETE FROM lake.deletion_queue WHERE server = 'private_branch';
DROP SERVER private_branch;
DROP ROLE regress_private;
