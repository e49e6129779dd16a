-- CREATE TABLE ... USING delta
\getenv srcdir PG_ABS_SRCDIR
\set name using_delta
\i :srcdir/sql/include/delta.psql
LOAD 'lakefdw';
SET lakefdw.default_server = :name;
SET lakefdw.deletion_delay = 0;
SET client_min_messages = warning;
CREATE FUNCTION location(regclass) RETURNS text LANGUAGE sql
  RETURN (SELECT option_value FROM pg_foreign_table, pg_options_to_table(ftoptions) WHERE ftrelid = $1 AND option_name = 'location');
CREATE FUNCTION files_in(path text) RETURNS bigint LANGUAGE plpgsql AS $$BEGIN
  RETURN (SELECT coalesce(sum(CASE WHEN (pg_stat_file(path || '/' || f)).isdir THEN files_in(path || '/' || f) ELSE 1 END), 0)
          FROM pg_ls_dir(path, true, false) f);
END$$;

CREATE TABLE t (id int PRIMARY KEY, p text) USING delta WITH (partition_by = 'p', "delta.checkpointInterval" = 2);
INSERT INTO t VALUES (1, 'a'), (2, 'b');
INSERT INTO t VALUES (1, 'c');
INSERT INTO t VALUES (1, 'c') ON CONFLICT (id) DO UPDATE SET p = excluded.p;
SELECT location('t') ~ '/using_delta/t-[0-9a-f]{12}$', maintenance_enabled FROM lake.table_health('t');
ALTER TABLE t RENAME TO u;
ALTER TABLE u ADD n int;
TABLE u ORDER BY 1;
ALTER TABLE u OPTIONS (SET location :'here');
CREATE TABLE bad (id int) USING delta WITH (namespace = 'x');
CREATE TABLE bad (id int) USING delta WITH (sort_by = 'id');
\set VERBOSITY sqlstate
CREATE TABLE bad (U&"\00E9" int, U&"\00C9" int) USING delta;
\set VERBOSITY default
SET default_table_access_method = delta;
CREATE TABLE t AS SELECT id FROM u;
RESET default_table_access_method;
SELECT sum(id), files_in(location('t') || '/_delta_log') FROM t;

-- An aborted creation leaves nothing, and an aborted drop queues nothing.
BEGIN;
CREATE TABLE gone USING delta AS SELECT 1 AS id;
SELECT location('gone') AS gone \gset
ROLLBACK;
SELECT files_in(:'gone');
BEGIN;
INSERT INTO t VALUES (10);
SAVEPOINT s;
DROP TABLE t;
ROLLBACK TO s;
COMMIT;
SELECT sum(id) FROM t;
SELECT * FROM lake.process_deletions(:'name');

-- A table that is recovered keeps its files, even without a mapping.  Otherwise all are deleted.
SELECT location('u') AS u, location('t') AS t \gset
DROP TABLE u;
CREATE FOREIGN TABLE u () SERVER :name OPTIONS (format 'delta', location :'u', schema_changes 'lake', managed 'true');
DROP FOREIGN TABLE u;
SELECT * FROM lake.process_deletions(:'name');
CREATE FOREIGN TABLE u () SERVER :name OPTIONS (format 'delta', location :'u', schema_changes 'lake', managed 'true');
TABLE u ORDER BY 1;
BEGIN;
INSERT INTO t VALUES (20);
DROP TABLE t, u;
COMMIT;
SELECT deleted FROM lake.process_deletions(:'name', 3);
SELECT kept FROM lake.process_deletions(:'name');
SELECT files_in(:'t'), files_in(:'u');

-- So does one that is still mapped, and that mapping keeps its uncommitted rows.
CREATE TABLE t USING delta AS SELECT 1 AS id;
SELECT location('t') AS t \gset
CREATE FOREIGN TABLE mapping () SERVER :name OPTIONS (format 'delta', location :'t');
BEGIN;
INSERT INTO mapping VALUES (2);
DROP TABLE t;
COMMIT;
TABLE mapping ORDER BY 1;

-- A name is neither a pattern nor a location.
CREATE TABLE "a*" (id int) USING delta;
SELECT deletion_blocked_by FROM lake.table_health('mapping');
CREATE SCHEMA delta;
CREATE TABLE delta.using_delta (id int) USING iceberg;
ALTER TABLE delta.using_delta RENAME TO "/using_delta";
CREATE TABLE delta."a/b" (id int) USING iceberg WITH (location = :'here');
DROP TABLE delta.using_delta;
DELETE FROM lake.deletion_queue WHERE table_name = 'using_delta';
DROP SCHEMA delta;

-- A table restored from a schema-only dump belongs to the original database.
CREATE TABLE t USING delta AS SELECT 1 AS id;
SELECT location('t') AS t, (SELECT option_value FROM pg_foreign_table, pg_options_to_table(ftoptions)
  WHERE ftrelid = 't'::regclass AND option_name = 'table_uuid') AS uuid \gset
DROP FOREIGN TABLE t;
DELETE FROM lake.table_directories WHERE server = :'name';
SET check_function_bodies = off;
CREATE FOREIGN TABLE t (id int) SERVER :name OPTIONS (format 'delta', location :'t', managed 'true', table_uuid :'uuid');
RESET check_function_bodies;
TABLE t;
RESET client_min_messages;
DROP TABLE t;
SET client_min_messages = warning;

-- USAGE on the server suffices, but not to choose a location.
CREATE ROLE regress_using_delta;
GRANT ALL ON SCHEMA :name TO regress_using_delta;
GRANT USAGE ON FOREIGN SERVER :name TO regress_using_delta;
\set elsewhere :here '/elsewhere'
SET ROLE regress_using_delta;
CREATE TABLE own USING delta AS SELECT 1 AS id;
TABLE own;
CREATE TABLE bad (id int) USING delta WITH (location = :'elsewhere');
CREATE FOREIGN TABLE bad (id int) SERVER :name OPTIONS (format 'delta', location :'t', managed 'true', table_uuid :'uuid');
SET check_function_bodies = off;
CREATE FOREIGN TABLE bad (id int) SERVER :name OPTIONS (format 'delta', location :'t', managed 'true', table_uuid :'uuid');
RESET check_function_bodies;
ALTER TABLE own OPTIONS (SET location :'t');
DROP TABLE own;
RESET ROLE;
SELECT * FROM lake.process_deletions(:'name');
DROP OWNED BY regress_using_delta;
DROP ROLE regress_using_delta;
