-- A managed table and its lake table are renamed and dropped together, and need only USAGE
-- on the server.
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/managed" "$LAKE_WORK/managed_files"
\set warehouse :work '/managed'
\set files :work '/managed_files'
\set VERBOSITY terse
\pset format unaligned
\pset tuples_only on
CREATE SERVER managed FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'warehouse', catalog_name 'managed');
CREATE SCHEMA m;
CREATE SCHEMA m_tools;
GRANT USAGE ON SCHEMA m_tools TO PUBLIC;
SET search_path = m, m_tools;
SET lakefdw.default_server = managed;
SET default_table_access_method = iceberg;
CREATE FUNCTION m_tools.try(statement text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE statement;
  RETURN 'ok';
EXCEPTION WHEN OTHERS THEN
  RETURN SQLSTATE || ' ' || SQLERRM;
END $$;
CREATE VIEW m_tools.entries AS
  SELECT coalesce(string_agg(table_namespace || '.' || table_name, ' ' ORDER BY table_namespace, table_name), 'none')
  FROM lake.iceberg_tables WHERE catalog_name = 'managed';
CREATE FUNCTION m_tools.rows(name text, OUT result text) LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('SELECT coalesce(string_agg(t::text, '' '' ORDER BY t), ''empty'') FROM %s t', name) INTO result;
END $$;

--
-- Renaming
--
CREATE TABLE a AS SELECT 1 AS n;
CREATE FOREIGN TABLE m_tools.mapping () SERVER managed OPTIONS (namespace 'm', table 'a');
CREATE TABLE named WITH (table = 'fixed') AS SELECT 2 AS n;
ALTER TABLE a RENAME TO b;
ALTER TABLE named RENAME TO renamed;
SELECT *, rows('b'), rows('mapping') FROM entries;
CREATE SCHEMA m2;
ALTER TABLE b SET SCHEMA m2;
ALTER FOREIGN TABLE renamed SET SCHEMA m2;
TABLE entries;
ALTER SCHEMA m2 RENAME TO m3;
ALTER INDEX m3.b RENAME TO c;
SELECT *, rows('m3.c'), rows('m3.renamed'), rows('mapping') FROM entries;
SELECT try('ALTER TABLE m3.c RENAME TO fixed');
BEGIN;
ALTER TABLE m3.c OPTIONS (SET managed 'false');
ALTER TABLE m3.c RENAME TO d;
ROLLBACK;
BEGIN;
DECLARE open CURSOR FOR TABLE mapping;
SELECT try('ALTER TABLE m3.c RENAME TO d');
INSERT INTO m3.c VALUES (5);
DECLARE pending CURSOR FOR TABLE mapping;
FETCH pending;
SELECT try('DROP TABLE m3.c');
ROLLBACK;

-- User code cannot take a lake table away from a function that is changing it.
BEGIN;
CREATE FUNCTION interfere() RETURNS bool LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE current_setting('test.command');
  RETURN true;
END $$;
CREATE FUNCTION interfere_in_planner() RETURNS bool IMMUTABLE RETURN interfere();
SET LOCAL test.command = 'SELECT';
CREATE TABLE busy (n int PRIMARY KEY) WITH (partition_by = 'bucket(1, n)');
CREATE FOREIGN TABLE busy_too (n int NOT NULL CHECK (interfere())) SERVER managed OPTIONS (table 'busy', primary_key 'n');
SET LOCAL test.command = 'ALTER TABLE busy RENAME TO moved';
SELECT try($$SELECT lake.overwrite_partitions('busy', 'SELECT 1 WHERE interfere_in_planner()')$$);
SELECT FROM lake.overwrite_partitions('busy', 'SELECT 1');
SELECT snapshot_id AS replaced FROM lake.overwrite_partitions('busy', 'SELECT 2') \gset
SET LOCAL test.command = 'DROP TABLE busy';
SELECT try(format($$SELECT lake.revert_snapshot('busy_too', %s)$$, :replaced));
SELECT try($$SELECT lake.overwrite('busy_too', 'SELECT 1 WHERE interfere_in_planner()', 'true')$$);
SET LOCAL test.command = $$ALTER SERVER managed OPTIONS (SET catalog_name 'other')$$;
SELECT try($$SELECT lake.overwrite_partitions('busy', 'SELECT 1 WHERE interfere()')$$);
SELECT try($$SELECT lake.overwrite('busy', 'SELECT 1 WHERE interfere()', 'true')$$);
CREATE TABLE idle (n int) WITH (partition_by = 'n');
CREATE FOREIGN TABLE remapped (n int) SERVER managed OPTIONS (table 'idle');
CREATE TABLE bystander (n int) WITH (partition_by = 'n');
SET LOCAL test.command = $$ALTER FOREIGN TABLE remapped OPTIONS (SET table 'bystander')$$;
SELECT try($$SELECT lake.overwrite_partitions('remapped', 'SELECT 1 WHERE interfere_in_planner()')$$);
ROLLBACK;

--
-- Dropping
--
-- A mere mapping leaves its lake table alone, and so does DROP FOREIGN TABLE.
DROP TABLE mapping;
CREATE FOREIGN TABLE m3.created (n int) SERVER managed OPTIONS (create_if_missing 'true');
CREATE FOREIGN TABLE m3.created_too (n int) SERVER managed OPTIONS (create_if_missing 'true');
DROP TABLE m3.created_too;
DROP FOREIGN TABLE m3.renamed;
DROP SCHEMA m3 CASCADE;
TABLE entries;
SET client_min_messages = warning;
SELECT count(lake.drop_table('managed', 'm3.' || name, true)) FROM unnest('{created,created_too,fixed}'::text[]) name;

-- Tables of several kinds that depend on each other
CREATE TABLE parent (n int) PARTITION BY LIST (n);
CREATE TABLE lake_part PARTITION OF parent FOR VALUES IN (1);
CREATE TABLE heap_part PARTITION OF parent FOR VALUES IN (2) USING heap;
CREATE TABLE lake_base (n int);
CREATE TABLE heap_child () INHERITS (lake_base) USING heap;
CREATE TABLE lake_child () INHERITS (heap_child);
CREATE VIEW viewer AS TABLE lake_child;
INSERT INTO parent VALUES (1), (2);
SELECT try('DROP TABLE ' || names) FROM unnest(ARRAY['lake_base', 'lake_part, missing', 'lake_part, viewer',
  'lake_part, pg_class', 'lake_base, heap_child, lake_child']) names;
TABLE entries;
DROP VIEW viewer;
RESET client_min_messages;
DROP TABLE IF EXISTS lake_base, missing, heap_child, nowhere.missing, lake_child, lake_child;
DROP TABLE parent;
SET client_min_messages = warning;
TABLE entries;

-- A lake table that has replaced the original is neither read nor dropped.
CREATE TABLE victim AS SELECT 1 AS n;
SELECT lake.drop_table('managed', 'm.victim', true);
CREATE TABLE successor WITH (table = 'victim') AS SELECT 2 AS n;
SELECT try('TABLE victim');
RESET client_min_messages;
ALTER TABLE victim RENAME TO stale;
DROP TABLE stale;
SET client_min_messages = warning;
SELECT *, rows('successor') FROM entries;
DROP TABLE successor;

--
-- Transactions.  Each script must have the same results with heap tables.
--
CREATE FUNCTION m_tools.state() RETURNS text LANGUAGE sql AS $$
  SELECT string_agg(relname || ': ' || rows(oid::regclass::text), ', ' ORDER BY relname)
  FROM pg_class WHERE relnamespace = 'm'::regnamespace AND relkind IN ('r', 'f') $$;
CREATE FUNCTION m_tools.step(statement text) RETURNS text LANGUAGE sql AS $$
  SELECT left(try(statement), 5) $$;

-- Runs random statements, and nested blocks of them that are rolled back half of the time.
CREATE FUNCTION m_tools.run(choices int[], depth int) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  log text := '';
  i int := 1;
  c int;
BEGIN
  WHILE i <= cardinality(choices) LOOP
    c := choices[i];
    IF c % 11 = 10 AND depth < 2 THEN
      BEGIN
        log := log || run(choices[i + 1 : i + 4], depth + 1);
        IF c / 11 % 2 = 0 THEN
          RAISE division_by_zero;
        END IF;
      EXCEPTION WHEN division_by_zero THEN
      END;
      i := i + 4;
    ELSE
      log := log || step(format((ARRAY[
        'CREATE TABLE t%1$s AS SELECT %3$s AS n', 'CREATE TABLE t%1$s AS TABLE t%2$s',
        'INSERT INTO t%1$s VALUES (%3$s), (%3$s + 1)', 'UPDATE t%1$s SET n = n + 1 WHERE n %% 2 = 0',
        'DELETE FROM t%1$s WHERE n %% 3 = 0', 'ALTER TABLE t%1$s RENAME TO t%2$s', 'ALTER TABLE t%2$s RENAME TO t%1$s',
        'DROP TABLE t%1$s', 'ALTER TABLE t%1$s ADD c%3$s int', 'CREATE TABLE t%1$s (n int PRIMARY KEY)', 'TRUNCATE t%1$s'])[c % 11 + 1],
        c / 11 % 3, c / 33 % 3, c));
    END IF;
    log := concat_ws(' ', log, state(), E'\n');
    i := i + 1;
  END LOOP;
  RETURN log;
END $$;
CREATE TABLE m_tools.logs (method text, round int, log text) USING heap;
CREATE PROCEDURE m_tools.rounds(method text) LANGUAGE plpgsql AS $$
BEGIN
  PERFORM setseed(0.5), set_config('default_table_access_method', method, false);
  FOR round IN 1 .. 30 LOOP
    INSERT INTO logs SELECT method, round, run(array_agg(floor(random() * 990)::int), 0) FROM generate_series(1, 14);
    COMMIT;
    INSERT INTO logs VALUES (method, -round, state());
  END LOOP;
  DROP TABLE IF EXISTS t0, t1, t2;
END $$;
CALL rounds('heap');
CALL rounds('iceberg');
SELECT count(*), count(*) FILTER (WHERE h.log IS DISTINCT FROM i.log), sum(regexp_count(h.log, 'ok')) > 100
FROM logs h JOIN logs i USING (round) WHERE h.method = 'heap' AND i.method = 'iceberg';
TABLE entries;

-- What dbt does, with rows that have been written to files already
CREATE TABLE model AS SELECT 1 AS n;
BEGIN ISOLATION LEVEL REPEATABLE READ;
SET LOCAL lakefdw.write_memory = '1MB';
INSERT INTO model SELECT generate_series(1, 300000);
CREATE TABLE model_tmp AS SELECT generate_series(1, 300000) AS n;
DELETE FROM model_tmp WHERE n > 2;
ALTER TABLE model RENAME TO model_backup;
ALTER TABLE model_tmp RENAME TO model;
SAVEPOINT s;
DROP TABLE model_backup;
ROLLBACK TO s;
SELECT count(*) FROM model_backup;
DROP TABLE model_backup;
COMMIT;
SELECT *, rows('model') FROM entries;

--
-- Recovery, and the deletion of files
--
ALTER TABLE model ADD PRIMARY KEY (n);
SET lakefdw.deletion_delay = '1h';
SELECT metadata_location AS location FROM lake.iceberg_tables WHERE catalog_name = 'managed' \gset
SELECT count(*) AS queued FROM lake.deletion_queue WHERE server = 'managed' \gset
\setenv PGDATABASE :DBNAME
\! psql -Xc 'DROP TABLE m.model' 2>&1 | sed -n 's/^HINT: *//p' >"$LAKE_WORK/recover.sql"
SELECT *, (SELECT count(*) > :queued FROM lake.deletion_queue WHERE server = 'managed') FROM entries;
SELECT replace(pg_read_file(:'work' || '/recover.sql'), :'location', '...');
SELECT try(pg_read_file(:'work' || '/recover.sql'));
SELECT *, (SELECT count(*) - :queued FROM lake.deletion_queue WHERE server = 'managed') FROM entries;
RESET lakefdw.deletion_delay;
SELECT 1 FROM lake.process_deletions('managed');
INSERT INTO model VALUES (3);
SELECT try('INSERT INTO model VALUES (2)'), rows('model');

-- After the delay, no file of any of these tables remains.
DROP TABLE model;
SELECT 1 FROM lake.process_deletions('managed');
SELECT *, (SELECT count(*) FROM lake.deletion_queue WHERE server = 'managed') FROM entries;
\! find "$LAKE_WORK/managed" -type f | wc -l

--
-- A file catalog can neither rename nor drop.
--
CREATE SERVER managed_files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse :'files');
-- An escaped name cannot have another directory checked in place of its own.
BEGIN;
SET LOCAL lakefdw.default_server = managed_files;
SAVEPOINT attempt;
CREATE TABLE decoy (id int) USING iceberg;
ROLLBACK TO attempt;
CREATE TABLE "100%25" (id int) USING iceberg;
CREATE TABLE "%64ecoy" (id int) USING iceberg;
ROLLBACK TO attempt;
CREATE SCHEMA "%6D";
CREATE TABLE "%6D".inside (id int) USING iceberg;
ROLLBACK;
RESET client_min_messages;
CREATE TABLE filed WITH (server = managed_files) AS SELECT 1 AS n;
ALTER TABLE filed RENAME TO refiled;
TABLE refiled;
DROP TABLE refiled;
SELECT left(try('CREATE TABLE filed (n int) WITH (server = managed_files)'), 5);
SET client_min_messages = warning;

--
-- Privileges
--
CREATE ROLE regress_app;
CREATE ROLE regress_other;
GRANT ALL ON SCHEMA m TO regress_app, regress_other;
CREATE TABLE secret AS SELECT 42 AS n;
CREATE TABLE hidden WITH (table = 'taken') AS SELECT 43 AS n;
SELECT substring(ftoptions::text, 'table_uuid=([-\w]+)') AS uuid FROM pg_foreign_table WHERE ftrelid = 'secret'::regclass \gset
SET ROLE regress_app;
SELECT try('CREATE TABLE own (n int)');
RESET ROLE;
GRANT USAGE ON FOREIGN SERVER managed TO regress_app;
SET ROLE regress_app;
CREATE TABLE draft (id serial PRIMARY KEY, n int) WITH (sort_by = n);
INSERT INTO draft (n) VALUES (1), (2);
ALTER TABLE draft RENAME TO own;
ALTER TABLE own ADD note text DEFAULT 'x';
UPDATE own SET n = 3 WHERE n = 2;
VACUUM ANALYZE own;
SELECT rows('own'), count(*) > 2 FROM lake.snapshots('own');

-- It can reach no other table, not even while its command is running.
CREATE FUNCTION peek() RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
BEGIN
  RAISE 'saw %', (SELECT max(n) FROM own);
END $$;
CREATE TABLE own_child () INHERITS (own) USING heap;
SELECT try(replace(s, 'UUID', :'uuid')) FROM unnest(ARRAY[
  $$ALTER TABLE own OPTIONS (SET table 'secret', SET table_uuid 'UUID'), ADD CHECK (n > peek())$$,
  $$ALTER TABLE own OPTIONS (DROP table_uuid)$$,
  $$ALTER TABLE own OPTIONS (SET table 'secret', DROP managed); TABLE own$$,
  $$ALTER TABLE own OPTIONS (DROP managed), OPTIONS (SET table 'secret'), OPTIONS (ADD managed 'true')$$,
  $$ALTER TABLE own OPTIONS (ADD metadata_location 's3://b/v1.metadata.json')$$,
  $$ALTER TABLE own RENAME TO taken$$,
  $$CREATE FOREIGN TABLE t (n int) SERVER managed OPTIONS (table 'secret'); TABLE t$$,
  $$CREATE FOREIGN TABLE t (n int) SERVER managed OPTIONS (table 'secret', managed 'true', table_uuid 'UUID')$$,
  $$ALTER TABLE own RENAME TO mine; CREATE FOREIGN TABLE own (n int PRIMARY KEY CHECK (n > peek())) SERVER managed OPTIONS (table 'secret', managed 'true', table_uuid 'UUID')$$,
  $$SET LOCAL check_function_bodies = off; CREATE FOREIGN TABLE taken (n int) SERVER managed OPTIONS (managed 'true')$$,
  $$CREATE FOREIGN TABLE taken (n int) SERVER managed OPTIONS (create_if_missing 'true')$$,
  $$CREATE TABLE taken (n int)$$,
  $$CREATE TABLE t (n int) WITH (namespace = 'finance')$$,
  $$CREATE TABLE t (n int) WITH (location = '/tmp/t')$$,
  $$CREATE TABLE t (n int) WITH ("write.data.path" = '/tmp/t')$$,
  $$SELECT lake.set_properties('own', '{"write.data.path": "/tmp/t"}')$$,
  $$SELECT lake.tables('managed')$$,
  $$DROP TABLE own_child, secret$$]) s;
CREATE FOREIGN TABLE decoy (n int) SERVER managed OPTIONS (table 'secret');
DROP TABLE decoy, own_child;
CREATE TABLE dropped AS TABLE own;
DROP TABLE dropped;
RESET ROLE;
SELECT *, rows('secret'), rows('hidden') FROM entries;

-- The archived partitions of such a role are managed, whoever archives them.
SET ROLE regress_app;
CREATE TABLE parted (n int) PARTITION BY LIST (n);
CREATE TABLE parted_1 PARTITION OF parted FOR VALUES IN (1) USING heap;
CREATE TABLE parted_2 PARTITION OF parted FOR VALUES IN (2) USING heap;
INSERT INTO parted VALUES (1), (2);
SELECT try(format($$SELECT lake.archive_partition('parted_1', 'managed', %L)$$, o))
FROM unnest(ARRAY['{"table": "other"}', '{"namespace": "finance"}', '{"managed": false}', '[]', '{"sort_by": "n"}']) o;
RESET ROLE;
SELECT lake.archive_partition('parted_2', 'managed');
SELECT * FROM entries;
SET ROLE regress_app;
UPDATE parted SET n = n;
SELECT rows('parted');
DROP TABLE parted;
RESET ROLE;
SELECT * FROM entries;

-- The owner needs USAGE, and can be changed.
ALTER TABLE own OWNER TO regress_other;
SELECT try('TABLE own');
GRANT USAGE ON FOREIGN SERVER managed TO regress_other;
SELECT rows('own');

-- With mapping 'usage', a role may read any table, but still not drop it.
ALTER SERVER managed OPTIONS (mapping 'usage');
SET ROLE regress_app;
CREATE FOREIGN TABLE decoy () SERVER managed OPTIONS (table 'secret');
SELECT rows('decoy'), try($$ALTER TABLE decoy OPTIONS (managed 'true')$$);
RESET ROLE;
DROP OWNED BY regress_app, regress_other;
TABLE entries;

-- The server's owner can make an existing table managed.
CREATE FOREIGN TABLE adopted (n int) SERVER managed OPTIONS (create_if_missing 'true');
ALTER TABLE adopted OPTIONS (managed 'true');
DROP TABLE adopted;

-- A new column does not show the values of one that a cascade has dropped.
CREATE DOMAIN pg_temp.brief AS int;
CREATE TABLE cascaded (id int, v pg_temp.brief);
INSERT INTO cascaded VALUES (1, 1);
DISCARD TEMP;
ALTER TABLE cascaded ADD v int DEFAULT 7;
SELECT action, column_name FROM lake.sync_table('cascaded');
ALTER TABLE cascaded DROP v, ADD v int DEFAULT 7;
TABLE cascaded;
DROP TABLE cascaded;

-- Dropping the server drops no lake table.
DROP SERVER managed, managed_files CASCADE;
TABLE entries;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'managed';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'managed';
DELETE FROM lake.deletion_queue WHERE server = 'managed';
DELETE FROM lake_private.maintenance_runs;
DROP SCHEMA m, m_tools CASCADE;
DROP ROLE regress_app, regress_other;
