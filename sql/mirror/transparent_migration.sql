-- Migrations and repairs of a transparent table, by an ordinary owner and against a twin.
\c -reuse-previous=on "options='-c session_preload_libraries=lakefdw'"
\pset format unaligned
\pset tuples_only on
\set SHOW_CONTEXT never
\getenv work LAKE_WORK
\set here :work '/transparent_migration'
SET client_min_messages = error;
CREATE SERVER migration FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'migration');
CREATE ROLE regress_migrator;
GRANT USAGE ON FOREIGN SERVER migration TO regress_migrator;
CREATE SCHEMA migration AUTHORIZATION regress_migrator;
SET search_path = migration;
SET SESSION AUTHORIZATION regress_migrator;

CREATE TABLE t (id int PRIMARY KEY, code text NOT NULL, at date, n int DEFAULT 0);
INSERT INTO t SELECT i, 'c' || i, current_date - i * 100 + 100 FROM generate_series(1, 5) i;
CREATE TABLE twin (LIKE t INCLUDING ALL);
INSERT INTO twin TABLE t;
SELECT FROM lake.mirror('t', 'migration') m, lake.set_tiering(m, 'at', '150 days');
CALL lake.refresh_mirrors('t');
CREATE PROCEDURE on_both(command text) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format(command, 't');
  EXECUTE format(command, 'twin');
END $$;
\set compare 'SELECT count(*), (SELECT count(*) FROM (TABLE t EXCEPT ALL TABLE twin) a) + (SELECT count(*) FROM (TABLE twin EXCEPT ALL TABLE t) b) FROM t;'
:compare
SELECT hot_rows FROM lake.tier_counts('t');

\echo == the table must have a key at COMMIT
ALTER TABLE t DROP CONSTRAINT t_pkey;
BEGIN;
ALTER TABLE t DROP CONSTRAINT t_pkey;
SAVEPOINT keyless;
ALTER TABLE t ADD PRIMARY KEY (code);
ROLLBACK TO keyless;
COMMIT;
BEGIN;
SAVEPOINT keyed;
ALTER TABLE t DROP CONSTRAINT t_pkey;
ROLLBACK TO keyed;
COMMIT;
:compare

\echo == that is checked before a commit that cannot be undone
RESET SESSION AUTHORIZATION;
\set there :here '_files'
CREATE SERVER migration_files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse :'there');
CREATE TABLE external (id int) USING iceberg WITH (server = 'migration_files');
BEGIN;
ALTER TABLE t DROP CONSTRAINT t_pkey;
INSERT INTO external VALUES (1);
COMMIT;
SELECT count(*) FROM external;
SET SESSION AUTHORIZATION regress_migrator;

\echo == statements in between are right or refused
CALL on_both($$INSERT INTO %s VALUES (6, 'late', current_date - 500)$$);
BEGIN;
CALL on_both('ALTER TABLE %1$s DROP CONSTRAINT %1$s_pkey');
:compare
CALL on_both($$INSERT INTO %s VALUES (7, 'later', current_date - 500), (8, 'new', current_date)$$);
:compare
CALL on_both('UPDATE %s SET n = 1 WHERE id = 1');
CALL on_both('DELETE FROM %s WHERE id = 2');
SAVEPOINT cold;
UPDATE t SET n = 2;
ROLLBACK TO cold;
:compare
CALL on_both('ALTER TABLE %s ADD PRIMARY KEY (code)');
:compare
COMMIT;
:compare
CALL lake.refresh_mirrors('t');
:compare
SELECT hot_rows FROM lake.tier_counts('t');

\echo == the key goes with its column
BEGIN;
CALL on_both('ALTER TABLE %s DROP code');
:compare
CALL on_both('ALTER TABLE %s ADD PRIMARY KEY (id)');
COMMIT;
CALL lake.refresh_mirrors('t');
:compare

\echo == the owner gets back the rows that keep_lake has deleted
SELECT FROM lake.set_tiering('t', keep_lake => '250 days');
CALL lake.refresh_mirrors('t');
:compare
SELECT FROM lake.set_tiering('t', keep_lake => '250 years');
CALL on_both('ALTER TABLE %s ADD note text DEFAULT ''none''');
\set ECHO none
SELECT format('SELECT FROM lake.clone_table(''t_lake'', ''expired'', ref => %L);
               INSERT INTO t (id, at, n) SELECT id, at, n FROM expired WHERE at < %L;
               DROP TABLE expired', name, split_part(name, '_', 4))
FROM lake.refs('t_lake') WHERE name LIKE 'keep_lake%' \gexec
\set ECHO all
CALL lake.refresh_mirrors('t');
:compare

RESET SESSION AUTHORIZATION;
DROP SCHEMA migration CASCADE;
DELETE FROM lake.deletion_queue WHERE server IN ('migration', 'migration_files');
DROP SERVER migration, migration_files;
DROP ROLE regress_migrator;
