-- A command that deletes many rows of a file records them as a set.  Sets must
-- behave like single deletes under savepoints, cursors and nested commands.
\getenv work LAKE_WORK
\set here :work '/many_deletes'
\! mkdir -p "$LAKE_WORK/many_deletes" && chmod a+rwX "$LAKE_WORK/many_deletes"
CREATE SERVER many_deletes FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'many_deletes');
CREATE SCHEMA many_deletes;
SET search_path = many_deletes;
\pset format unaligned
\pset tuples_only on
CREATE FOREIGN TABLE t (id int, v int) SERVER many_deletes
  OPTIONS (namespace 'n', "table" 't', create_if_missing 'true');
CREATE TABLE heap (LIKE t);
-- Runs a statement on both tables.  Returns the remaining rows, and how many differ.
CREATE FUNCTION run(command text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE replace(command, '@', 't');
  EXECUTE replace(command, '@', 'heap');
  RETURN (SELECT count(*) FROM t) || ' ' ||
    (SELECT count(*) FROM ((TABLE t EXCEPT ALL TABLE heap) UNION ALL (TABLE heap EXCEPT ALL TABLE t)) d);
END $$;
SELECT run('INSERT INTO @ SELECT i, 0 FROM generate_series(1, 3000) i');
SELECT run('INSERT INTO @ SELECT i, 0 FROM generate_series(3001, 6000) i');
BEGIN;
SELECT run('DELETE FROM @ WHERE id % 2 = 0');
DECLARE c CURSOR FOR SELECT count(v) FROM t;
SAVEPOINT a;
SELECT run('DELETE FROM @ WHERE id % 3 = 0');
SAVEPOINT b;
-- Undoing the deletion of a whole file keeps the earlier sets.
SELECT run('DELETE FROM @ WHERE id <= 3000');
ROLLBACK TO b;
SELECT run('UPDATE @ SET v = v + 1');
ROLLBACK TO a;
FETCH c;
SELECT run('UPDATE @ SET v = v + 1 WHERE id % 3 = 0');
-- This fails after it has deleted most rows.
SAVEPOINT b;
DELETE FROM t WHERE 1 / (id - 5999) < 1;
ROLLBACK TO b;
-- Each row is found twice, and not in the order of the files.
SET LOCAL enable_hashjoin = off;
SET LOCAL enable_nestloop = off;
SELECT run('DELETE FROM @ USING generate_series(1, 2400) g WHERE md5(id::text) = md5((g % 1200 * 5)::text)');
COMMIT;
SELECT run('SELECT FROM @');
-- A volatile function sees each delete of the command that calls it.
CREATE FUNCTION remaining() RETURNS bigint LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT count(v) FROM t); END';
WITH d AS (DELETE FROM t WHERE id % 20 = 1 RETURNING remaining() AS n) SELECT count(DISTINCT n), min(n), max(n) FROM d;
SET client_min_messages = warning;
DROP SCHEMA many_deletes CASCADE;
DROP SERVER many_deletes;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'many_deletes';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'many_deletes';
DELETE FROM lake.deletion_queue WHERE server = 'many_deletes';
