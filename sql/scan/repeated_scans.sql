-- The statements of a function reuse the table that an earlier one has opened, but still see
-- whatever has changed in between.
\getenv work LAKE_WORK
\set warehouse :work '/repeated_scans'
\set imports :warehouse '/imports'
\! mkdir -m 777 "$LAKE_WORK/repeated_scans" "$LAKE_WORK/repeated_scans/imports"
CREATE ROLE regress_loop_owner IN ROLE pg_read_server_files, pg_write_server_files;
CREATE ROLE regress_loop_reader;
GRANT ALL ON lake.iceberg_tables, lake.iceberg_namespace_properties TO regress_loop_owner;
CREATE SERVER repeated_scans FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'warehouse');
ALTER SERVER repeated_scans OWNER TO regress_loop_owner;
CREATE SCHEMA repeated_scans;
GRANT USAGE ON SCHEMA repeated_scans TO PUBLIC;
SET search_path = repeated_scans;
\pset format unaligned
\pset tuples_only on

CREATE TABLE t (id int, v int) USING iceberg WITH (server = 'repeated_scans');
INSERT INTO t VALUES (1, 1), (2, 2);
SELECT FROM lake.create_branch('t', 'old');
INSERT INTO t VALUES (3, 4), (4, 8), (5, 0);
DELETE FROM t WHERE id = 5;
GRANT SELECT ON t TO regress_loop_reader;

-- Reads the table often enough to have its files in memory, and returns the results or the error.
CREATE FUNCTION total(times int = 4) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
  results text[];
BEGIN
  FOR i IN 1..times LOOP
    SELECT coalesce(sum(v), 0) INTO result FROM t;
    results[i] := result;
  END LOOP;
  RETURN (SELECT string_agg(DISTINCT r, ' or ') FROM unnest(results) r);
EXCEPTION WHEN OTHERS THEN
  RETURN SQLERRM;
END $$;

-- Returns the totals before some commands, after each of them, and after rolling them back.
CREATE FUNCTION totals(VARIADIC commands text[]) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  seen text[] := ARRAY[total()];
  command text;
BEGIN
  BEGIN
    FOREACH command IN ARRAY commands LOOP
      EXECUTE command;
      seen := seen || total();
    END LOOP;
    RAISE division_by_zero;
  EXCEPTION WHEN division_by_zero THEN
    RETURN array_to_string(seen || total(), ' | ');
  END;
END $$;

-- The transaction's own changes, and their rollback
SELECT totals('INSERT INTO t VALUES (6, 16)', 'UPDATE t SET v = 32 WHERE id = 1',
              'DELETE FROM t WHERE id = 2', 'TRUNCATE t');
SELECT totals($$SELECT lake.rollback_to_snapshot('t', ref => 'old')$$,
              'INSERT INTO t VALUES (6, 16)');

-- Definitions and settings
SELECT totals('ALTER TABLE t DROP v', 'ALTER TABLE t ADD v int DEFAULT 100');
SELECT totals($$ALTER FOREIGN TABLE t OPTIONS (ADD ref 'old')$$);
SELECT totals('SET lakefdw.branch = old', 'RESET lakefdw.branch', 'INSERT INTO t VALUES (6, 16)',
              $$SELECT set_config('lakefdw.as_of', now()::text, true)$$);

-- Privileges of the reader, and of the server's owner
SELECT totals('SET ROLE regress_loop_reader', 'RESET ROLE',
              'REVOKE SELECT ON t FROM regress_loop_reader', 'SET ROLE regress_loop_reader');
SELECT totals('REVOKE pg_read_server_files FROM regress_loop_owner');
SELECT totals('ALTER TABLE t OWNER TO regress_loop_reader');

-- Does the first scan after a command go to the files, when earlier ones have stopped doing so?
CREATE FUNCTION reopens(command text) RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
  before bigint;
BEGIN
  PERFORM total();
  EXECUTE command;
  before := requests FROM lake.stat_io WHERE server = 'repeated_scans';
  PERFORM total(1);
  RETURN requests > before FROM lake.stat_io WHERE server = 'repeated_scans';
END $$;
CREATE TABLE log (id int);
SELECT reopens('INSERT INTO log VALUES (1)');
SELECT reopens('CREATE USER MAPPING FOR PUBLIC SERVER repeated_scans');
SELECT reopens($$ALTER SERVER repeated_scans VERSION '2'$$);
SELECT reopens(format('SELECT lake.allow_directory(%L, %L)', 't', :'imports'));
SET lakefdw.metadata_cache = 0;
SELECT reopens('SELECT');
RESET lakefdw.metadata_cache;

-- An error must not show a value to a caller who cannot read it.
CREATE TABLE secrets (id int, v int) USING iceberg WITH (server = 'repeated_scans');
INSERT INTO secrets VALUES (1, 1), (2, 123456);
CREATE FOREIGN TABLE narrow (id int, v smallint) SERVER repeated_scans
  OPTIONS (namespace 'repeated_scans', table 'secrets');
CREATE FUNCTION secret(wanted int) RETURNS int LANGUAGE plpgsql SECURITY DEFINER AS $$
BEGIN
  RETURN v FROM narrow WHERE id = wanted;
END $$;
SET plan_cache_mode = force_generic_plan;
DO $$
BEGIN
  PERFORM secret(1), secret(1);
  SET ROLE regress_loop_reader;
  PERFORM secret(2);
EXCEPTION WHEN data_exception THEN
  RAISE NOTICE 'shows the value: %', SQLERRM LIKE '%123456%';
END $$;
RESET plan_cache_mode;

-- A cursor keeps its rows while other scans of the table come and go, also across commits.
DO $$
DECLARE
  row record;
BEGIN
  PERFORM total();
  FOR row IN SELECT a.id, b.v FROM t a JOIN t b USING (id) ORDER BY id LOOP
    UPDATE t SET v = v + 1;
    RAISE NOTICE 'row %, total %', row, total();
    IF row.id % 2 = 0 THEN
      COMMIT;
    ELSE
      ROLLBACK;
    END IF;
  END LOOP;
END $$;

-- A long loop needs no more memory than a short one, and leaves nothing behind.
CREATE VIEW kept AS
  SELECT count(*) AS relations, sum(used_bytes) AS bytes FROM pg_backend_memory_contexts
  WHERE name = 'lake relation';
DO $$
DECLARE
  before kept;
BEGIN
  PERFORM total();
  SELECT * INTO before FROM kept;
  PERFORM total(500);
  RAISE NOTICE 'relations: %, unchanged: %', before.relations, before = (SELECT kept FROM kept);
END $$;
BEGIN;
SELECT total();
SELECT relations FROM kept;
COMMIT;

-- Delete files stay loaded, and apply only to the files that each statement reads.
CREATE TABLE sparse (id int, v int) USING iceberg
  WITH (server = 'repeated_scans', partition_by = 'bucket(3, id)');
INSERT INTO sparse SELECT g, g FROM generate_series(1, 12) g;
DELETE FROM sparse WHERE id % 4 = 0;
UPDATE sparse SET v = -v WHERE id % 3 = 0;
CREATE VIEW loaded AS
  SELECT count(*) FILTER (WHERE name = 'lake relation') AS relations,
         count(*) FILTER (WHERE name = 'delete files') AS caches
  FROM pg_backend_memory_contexts;
CREATE FUNCTION look_up() RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  seen int[];
BEGIN
  FOR i IN 0..23 LOOP
    seen[1 + i % 12] := (SELECT v FROM sparse WHERE id = 1 + i % 12);
  END LOOP;
  RETURN concat_ws(' ', seen, (SELECT to_json(loaded) FROM loaded));
END $$;
SELECT look_up();
SET lakefdw.truncate_nanoseconds = on;
SELECT look_up();
RESET lakefdw.truncate_nanoseconds;

-- If they are too large to stay, the table is still reused.
DROP TABLE sparse;
CREATE TABLE sparse (id int, v int) USING iceberg WITH (server = 'repeated_scans');
INSERT INTO sparse SELECT g, 1 FROM generate_series(1, 10) g
  UNION ALL SELECT 0, g % 16 FROM generate_series(1, 2500000) g;
DELETE FROM sparse WHERE v = 0 OR id = 4;
SELECT look_up();

-- A lookup is not planned each time merely because the table has a few files.
CREATE TABLE buckets (id int) USING iceberg
  WITH (server = 'repeated_scans', partition_by = 'bucket(4, id)');
INSERT INTO buckets SELECT generate_series(1, 50);
PREPARE lookup AS SELECT id FROM buckets WHERE id = $1;
SELECT format('EXECUTE lookup (%s)', id) FROM generate_series(1, 7) id \gexec
SELECT custom_plans, generic_plans FROM pg_prepared_statements WHERE name = 'lookup';

SET client_min_messages = warning;
DROP SCHEMA repeated_scans CASCADE;
DROP SERVER repeated_scans CASCADE;
DROP OWNED BY regress_loop_owner, regress_loop_reader;
DROP ROLE regress_loop_owner, regress_loop_reader;
