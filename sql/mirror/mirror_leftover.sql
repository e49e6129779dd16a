-- The mirror of a dropped table gives way to a migration, unless it has the only copy of some rows.
\getenv work LAKE_WORK
\pset format unaligned
\pset tuples_only on
\set VERBOSITY terse
\! mkdir -m 777 "$LAKE_WORK/leftover"
\set warehouse :work '/leftover'
CREATE SERVER leftover FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'warehouse', catalog_name 'leftover');
CREATE SCHEMA leftover;
SET search_path = leftover;
CREATE TYPE state AS ENUM ('new', 'used');
CREATE DOMAIN code AS varchar(5) CHECK (VALUE <> '');
CREATE TYPE place AS (x int, s state);
CREATE COLLATION bytes FROM "C";
CREATE TABLE plain (id int PRIMARY KEY, s state, list state[], c code, p place, t text COLLATE bytes);
INSERT INTO plain VALUES (1, 'new', '{used}', 'abc', (1, 'used'), 't');
SELECT lake.mirror('plain', 'leftover');
CALL lake.refresh_mirrors();

\echo == types, with a last refresh that is still pending
UPDATE plain SET s = 'used';
BEGIN;
DROP TABLE plain;
DROP TYPE place;
ALTER TYPE state RENAME VALUE 'used' TO 'spent';
DROP TYPE IF EXISTS nothing, state;
DROP DOMAIN code;
DROP COLLATION bytes;
COMMIT;
TABLE plain_lake;

\echo == a command that fails changes nothing
CREATE TABLE other ();
DROP SCHEMA leftover;
SELECT count(*) FROM plain_lake;
DROP TABLE other;

\echo == the schema
\set VERBOSITY sqlstate
DROP SCHEMA leftover;
CREATE SCHEMA leftover;
SELECT FROM lake.undrop_table('leftover.plain_lake');
TABLE plain_lake;
DROP TABLE plain_lake;

\echo == rows that were written later, and cold rows
SET client_min_messages = error;
CREATE TYPE state AS ENUM ('new');
CREATE TABLE t (id int PRIMARY KEY, at date NOT NULL, s state);
INSERT INTO t VALUES (1, '2020-01-01', 'new');
SELECT FROM lake.mirror('t', 'leftover');
BEGIN;
DROP TABLE t;
INSERT INTO t_lake VALUES (2, '2020-01-01', 'new');
DROP TYPE state;
ROLLBACK;
BEGIN;
DROP TABLE t;
INSERT INTO t_lake VALUES (2, '2020-01-01', 'new');
COMMIT;
DROP TYPE state;
DROP TABLE t_lake;
CREATE TABLE t (id int PRIMARY KEY, at date NOT NULL, s state);
INSERT INTO t VALUES (1, '2020-01-01', 'new');
SELECT FROM lake.mirror('t', 'leftover');
DROP TABLE t;
SELECT FROM lake.create_branch('t_lake', 'side');
SET lakefdw.branch = side;
INSERT INTO t_lake VALUES (2, '2020-01-01', 'new');
RESET lakefdw.branch;
DROP TYPE state;
DROP SCHEMA leftover;
DROP TABLE t_lake;
CREATE TABLE t (id int PRIMARY KEY, at date NOT NULL, s state);
INSERT INTO t VALUES (1, '2020-01-01', 'new');
SELECT FROM lake.mirror('t', 'leftover');
SELECT FROM lake.set_tiering('t', 'at', keep_local => '1 day', transparent => false);
CALL lake.refresh_mirrors();
CALL lake.refresh_mirrors();
SELECT count(*) FROM ONLY t;
DROP TABLE t;
DROP TYPE state;
ALTER TABLE t_lake DROP s;
DROP TYPE state;
DROP SCHEMA leftover;
SELECT id FROM t_lake;
DROP TABLE t_lake;

\echo == an undrop needs the labels that the files have
CREATE TYPE state AS ENUM ('open', 'closed');
CREATE TABLE tickets (s state[]) USING iceberg WITH (server = 'leftover');
INSERT INTO tickets VALUES ('{open}');
DROP TABLE tickets;
ALTER TYPE state RENAME VALUE 'open' TO 'old';
ALTER TYPE state RENAME VALUE 'closed' TO 'open';
SELECT FROM lake.undrop_table('tickets');
ALTER TYPE state RENAME VALUE 'open' TO 'closed';
ALTER TYPE state RENAME VALUE 'old' TO 'open';
SELECT FROM lake.undrop_table('tickets');
TABLE tickets;

DROP SCHEMA leftover CASCADE;
DROP SERVER leftover;
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'leftover';
DELETE FROM lake.deletion_queue WHERE server = 'leftover';
