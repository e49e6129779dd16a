-- CREATE TABLE ... USING iceberg, and the other statements that treat a lake table as a
-- table.  The test has a database of its own, since it counts servers and adds event triggers.
SELECT current_database() AS home \gset
CREATE DATABASE lake_using;
ALTER DATABASE lake_using SET session_preload_libraries = 'lakefdw';
\c lake_using
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/using"
\set warehouse :work '/using'
\set VERBOSITY terse
\pset format unaligned
\pset tuples_only on
CREATE EXTENSION lakefdw;
CREATE FUNCTION try(statement text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE statement;
  RETURN 'ok';
EXCEPTION WHEN OTHERS THEN
  RETURN SQLSTATE || ' ' || SQLERRM;
END $$;
CREATE FUNCTION options(regclass) RETURNS text LANGUAGE sql AS $$
  SELECT string_agg(o, ', ' ORDER BY o) FROM pg_foreign_table, unnest(ftoptions) o
  WHERE ftrelid = $1 AND o !~ '^(table_uuid|table_settings|schema_changes)=' $$;
CREATE VIEW entries AS
  SELECT string_agg(table_namespace || '.' || table_name, ' ' ORDER BY table_namespace, table_name)
  FROM lake.iceberg_tables;

--
-- Choosing the server
--
SELECT try('CREATE TABLE t (a int) USING iceberg');
CREATE SERVER one FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'warehouse');
CREATE TABLE on_only (a int) USING iceberg;
CREATE SERVER two FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'warehouse', catalog_name 'two');
SELECT try('CREATE TABLE t (a int) USING iceberg');
SELECT try('CREATE TABLE t (a int) USING iceberg WITH (server = three)');
SET lakefdw.default_server = two;
CREATE TABLE on_default (a int) USING iceberg;
CREATE TABLE on_named (a int) USING iceberg WITH (server = one);
SELECT foreign_table_name, foreign_server_name FROM information_schema.foreign_tables ORDER BY 1;
DROP TABLE on_only, on_default, on_named;
TABLE entries;
SET lakefdw.default_server = one;
SET client_min_messages = warning;

--
-- Columns, options and properties
--
CREATE TABLE events (id bigserial, n int GENERATED ALWAYS AS IDENTITY (START 7), at date DEFAULT '2025-01-01',
  twice bigint GENERATED ALWAYS AS (id * 2) STORED, note text CHECK (note <> ''))
  USING iceberg WITH (partition_by = 'month(at)', format_version = 3,
    "write.parquet.compression-codec" = gzip, gc.enabled = true);
INSERT INTO events (note) VALUES ('a'), ('b') RETURNING *;
SELECT try($$INSERT INTO events (note) VALUES ('')$$);
SELECT options('events');
SELECT * FROM lake.properties('events') WHERE key ~ 'compression-codec|^gc' ORDER BY 1;
SELECT count(*) FROM lake.partitions('events') p WHERE p::text ~ 'at_month';
RESET client_min_messages;
CREATE TABLE IF NOT EXISTS events (other serial PRIMARY KEY) USING iceberg WITH (sort_by = other);
SET client_min_messages = warning;
CREATE TABLE elsewhere (a int) USING iceberg WITH (namespace = 'x.y', table = z);
SELECT options('elsewhere');

-- The names have defaults in CREATE FOREIGN TABLE too.
CREATE FOREIGN TABLE plain (a int) SERVER one OPTIONS (create_if_missing 'true');
SELECT options('plain');
INSERT INTO plain VALUES (1);
DROP FOREIGN TABLE plain;
CREATE FOREIGN TABLE plain () SERVER one;
TABLE plain;
SELECT try('ALTER FOREIGN TABLE plain OPTIONS (DROP namespace)');

-- Existing rows are never adopted.
DROP TABLE plain;
SELECT try('CREATE TABLE plain (a int) USING iceberg');
SELECT try('CREATE TABLE IF NOT EXISTS plain USING iceberg AS SELECT 1 AS a');
SELECT lake.drop_table('one', 'public.plain');

-- Clauses that a lake table cannot honor
CREATE TABLE heap (a int PRIMARY KEY);
CREATE TABLE keyed_parent (a int PRIMARY KEY) PARTITION BY LIST (a);
CREATE TYPE pair AS (a int, b int);
SELECT try('CREATE ' || s) FROM unnest(ARRAY[
  'TABLE t (a int UNIQUE) USING iceberg',
  'TABLE t (a int, UNIQUE (a)) USING iceberg',
  'TABLE t (a int REFERENCES heap) USING iceberg',
  'TABLE t (a int, EXCLUDE (a WITH =)) USING iceberg',
  'TABLE t (a int PRIMARY KEY DEFERRABLE) USING iceberg',
  'TABLE t (a int PRIMARY KEY INITIALLY DEFERRED) USING iceberg',
  'TABLE t (a int, PRIMARY KEY (a) DEFERRABLE) USING iceberg',
  'TABLE t (a int, b int, PRIMARY KEY (a) INCLUDE (b)) USING iceberg',
  'TABLE t OF pair USING iceberg',
  'TABLE t PARTITION OF keyed_parent DEFAULT USING iceberg',
  'UNLOGGED TABLE t (a int) USING iceberg',
  'TEMP TABLE t (a int) USING iceberg',
  'TABLE pg_temp.t USING iceberg AS SELECT 1',
  'MATERIALIZED VIEW t USING iceberg AS SELECT 1',
  'TABLE t (a int) USING iceberg WITH (partitioned_by = a)',
  'TABLE t (a int) USING iceberg WITH (sort_by = a, sort_by = a)',
  'TABLE t (a int) USING iceberg WITH (metadata_location = x)',
  'TABLE t (a int) USING iceberg WITH (gc.enabled, properties = ''{}'')',
  'TABLE t (a int PRIMARY KEY, b int PRIMARY KEY) USING iceberg',
  'TABLE t (a int, PRIMARY KEY (a, a)) USING iceberg',
  'TABLE t (a int, PRIMARY KEY (b)) USING iceberg',
  'TABLE events (a int) USING iceberg']) s;
SELECT try('ALTER TABLE heap SET ACCESS METHOD iceberg');
SELECT try('ALTER TABLE events SET (sort_by = id)'), try('ALTER TABLE events RESET (gc.enabled)');
BEGIN READ ONLY;
SELECT try('CREATE TABLE t (a int) USING iceberg'), try('DROP TABLE events');
ROLLBACK;
TABLE entries;

--
-- PRIMARY KEY and LIKE
--
CREATE FUNCTION columns(regclass) RETURNS SETOF text LANGUAGE sql AS $$
  SELECT concat_ws(' ', attname, format_type(atttypid, atttypmod), CASE WHEN attnotnull THEN 'not null' END,
    nullif(attidentity, ''), pg_get_expr(adbin, adrelid), col_description($1, attnum))
  FROM pg_attribute LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
  WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped ORDER BY attnum $$;
CREATE TABLE keyed (a int, "B c" text, d int, CONSTRAINT named PRIMARY KEY ("B c", a)) USING iceberg;
SELECT options('keyed'), columns('keyed');
SELECT try('ALTER TABLE keyed ADD PRIMARY KEY (d)');
ALTER TABLE keyed DROP CONSTRAINT named;
SELECT options('keyed'), try('ALTER TABLE keyed DROP CONSTRAINT named');
ALTER TABLE keyed ADD COLUMN IF NOT EXISTS d int PRIMARY KEY;
ALTER TABLE keyed ADD COLUMN e int PRIMARY KEY NOT DEFERRABLE;
SELECT options('keyed');
ALTER TABLE keyed DROP CONSTRAINT keyed_pkey, ADD CONSTRAINT other PRIMARY KEY (d);
SELECT options('keyed'), columns('keyed');
CREATE FOREIGN TABLE keyed_foreign (a int PRIMARY KEY) SERVER one OPTIONS (create_if_missing 'true', managed 'true');
SELECT options('keyed_foreign'), columns('keyed_foreign');

-- A key keeps its name, as in a heap table.
CREATE FUNCTION key_names(method text) RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE
  command text;
BEGIN
  FOREACH command IN ARRAY ARRAY[
    'CREATE TABLE k (a int CONSTRAINT "Mine" PRIMARY KEY, b int CONSTRAINT positive CHECK (b > 0)) USING ' || method,
    'INSERT INTO k VALUES (1, 1)', 'INSERT INTO k VALUES (1, 1)',
    'ALTER TABLE k DROP CONSTRAINT k_pkey', 'ALTER TABLE k DROP CONSTRAINT IF EXISTS k_pkey',
    'ALTER TABLE k RENAME CONSTRAINT "Mine" TO positive', 'ALTER TABLE k ADD CONSTRAINT "Mine" CHECK (a > 0)',
    'ALTER TABLE k RENAME CONSTRAINT "Mine" TO yours', 'ALTER TABLE k RENAME CONSTRAINT positive TO plus',
    'INSERT INTO k VALUES (1, 1)',
    'ALTER TABLE k DROP CONSTRAINT IF EXISTS yours, ADD PRIMARY KEY (b)', 'ALTER TABLE k RENAME TO l',
    'INSERT INTO l VALUES (2, 1)', 'ALTER TABLE l DROP CONSTRAINT l_pkey', 'ALTER TABLE l DROP CONSTRAINT k_pkey',
    'ALTER TABLE l ADD CONSTRAINT third PRIMARY KEY (b)', 'ALTER TABLE l DROP b', 'ALTER TABLE l ADD PRIMARY KEY (a)',
    'INSERT INTO l VALUES (1)', 'DROP TABLE l',
    'CREATE TABLE k (a int PRIMARY KEY) USING ' || method, 'ALTER TABLE k RENAME TO l',
    'INSERT INTO l VALUES (1), (1)',
    'ALTER TABLE l ADD b int CONSTRAINT fourth PRIMARY KEY, DROP CONSTRAINT k_pkey', 'INSERT INTO l VALUES (1, 1), (2, 1)',
    'ALTER TABLE l DROP b, ADD c int PRIMARY KEY', 'INSERT INTO l VALUES (1, 1), (2, 1)',
    'ALTER TABLE l DROP c, ADD c bigint PRIMARY KEY', 'INSERT INTO l VALUES (1, 1), (2, 1)',
    'ALTER TABLE l DROP c, ADD IF NOT EXISTS c int PRIMARY KEY', 'INSERT INTO l VALUES (1, 1), (2, 1)', 'DROP TABLE l']
  LOOP
    RETURN NEXT try(command);
  END LOOP;
END $$;
SELECT array(SELECT key_names('heap')) AS on_heap \gset
SELECT lake, nullif(heap, lake) FROM ROWS FROM (key_names('iceberg'), unnest(:'on_heap'::text[])) r (lake, heap)
WHERE lake <> 'ok' OR heap <> 'ok';

-- Only PostgreSQL 18 has not-null constraints that are not valid.
CREATE TABLE unproven USING iceberg AS SELECT NULL::int AS a;
SELECT try('ALTER TABLE unproven ADD CONSTRAINT c NOT NULL a NOT VALID') <> 'ok' OR
  try('ALTER TABLE unproven OPTIONS (primary_key ''a'')') = '55000 cannot create primary key on column "a"';
DROP TABLE unproven;

-- The end of a session would leave the lake table of a temporary table behind.
SELECT try('CREATE FOREIGN TABLE pg_temp.t (a int) SERVER one OPTIONS (create_if_missing ''true'', managed ''true'')');
CREATE FOREIGN TABLE pg_temp.mapped (a int) SERVER one OPTIONS (namespace 'public', "table" 'keyed_foreign');
SELECT try('ALTER TABLE mapped OPTIONS (managed ''true'')');
DROP FOREIGN TABLE mapped;

CREATE TABLE model (gone int, id int GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY, v numeric(5, 1) NOT NULL DEFAULT 2 CHECK (v > 0),
  w numeric(6, 1) GENERATED ALWAYS AS (v * 2) STORED);
ALTER TABLE model DROP gone;
CREATE INDEX ON model (v);
COMMENT ON COLUMN model.v IS 'value';
CREATE TABLE like_bare (LIKE model) USING iceberg;
RESET client_min_messages;
CREATE TABLE like_all (first text, LIKE model INCLUDING ALL) USING iceberg;
SET client_min_messages = warning;
CREATE TABLE like_lake (LIKE like_all INCLUDING INDEXES) USING iceberg;
CREATE TABLE like_heap (first text, LIKE model INCLUDING ALL);
SELECT options('like_bare'), columns('like_bare');
SELECT options('like_all'), options('like_lake');
SELECT array(SELECT columns('like_all')) = array(SELECT columns('like_heap'));
INSERT INTO like_all DEFAULT VALUES RETURNING *;
SELECT try('INSERT INTO like_all (v) VALUES (0)');
CREATE UNIQUE INDEX ON model (w);
SELECT try('CREATE TABLE t (LIKE model INCLUDING ALL) USING iceberg');
RESET client_min_messages;
CREATE INDEX CONCURRENTLY skipped ON keyed (a, lower("B c"));
SET client_min_messages = warning;
SELECT to_regclass('skipped'), try('CREATE INDEX ON keyed (z)'), try('CREATE UNIQUE INDEX ON keyed (a)');
SELECT try('CREATE INDEX ON keyed ' || s) FROM unnest(ARRAY[
  '((z + 1))', '(a) INCLUDE (z)', '(a) WHERE z', '((a + random()))', '(a) WHERE a > random()']) s;
BEGIN READ ONLY;
SELECT try('CREATE INDEX ON keyed (a)');
ROLLBACK;
DROP TABLE keyed, keyed_foreign, model, like_bare, like_all, like_lake, like_heap, elsewhere;

--
-- CREATE TABLE AS
--
\set QUIET off
CREATE TABLE copied (x, y) USING iceberg WITH (sort_by = x) AS
  SELECT i, i::text::varchar(3), 'z' AS z FROM generate_series(1, 5) i ORDER BY -i LIMIT 3;
CREATE TABLE empty USING iceberg AS SELECT 1 / 0 AS a WITH NO DATA;
CREATE TABLE IF NOT EXISTS copied USING iceberg AS SELECT 1 / 0;
INSERT INTO heap VALUES (1), (2), (3);
CREATE TABLE moved USING iceberg AS
  WITH d AS (DELETE FROM heap WHERE a < 3 RETURNING a), e AS (TABLE d)
  SELECT a, (WITH f AS (SELECT max(a) AS m FROM e) SELECT m FROM f) FROM d;
\set QUIET on
SELECT columns('copied');
SELECT * FROM copied ORDER BY x;
SELECT (SELECT count(*) FROM empty), (SELECT count(*) FROM heap), * FROM moved ORDER BY a;

CREATE TABLE computed USING iceberg AS SELECT sum(x::bigint), sum(x * 1.25::numeric(3, 2)) AS part FROM copied;
SELECT *, columns('computed') FROM computed;
DROP TABLE computed;
-- A constant does not fix the scale of later values.
CREATE TABLE computed USING iceberg AS SELECT NULL::numeric AS a, 0::numeric AS b, 0.0 AS c, 1.25 AS d;
UPDATE computed SET a = 0.125, b = 0.125, c = 0.125, d = 0.125 RETURNING *;
DROP TABLE computed;

-- Variables, cached statements, and a new table that hides the one that it is filled from
CREATE SCHEMA front;
SET search_path = front, public;
DO $$
DECLARE
  count bigint;
BEGIN
  FOR n IN 2 .. 3 LOOP
    CREATE TABLE copied USING iceberg AS SELECT x + n AS x FROM public.copied WHERE x > n;
    GET DIAGNOSTICS count = ROW_COUNT;
    RAISE WARNING '% rows, sum %', count, (SELECT sum(x) FROM front.copied);
    DROP TABLE front.copied;
  END LOOP;
END $$;
CREATE TABLE copied USING iceberg AS TABLE copied;
SELECT count(*) FROM front.copied;
RESET search_path;
PREPARE one_row AS SELECT 1;
SELECT try(s) FROM unnest(ARRAY[
  'CREATE TABLE t USING iceberg AS EXECUTE one_row',
  'EXPLAIN ANALYZE CREATE TABLE t USING iceberg AS SELECT 1 WITH NO DATA',
  'CREATE TABLE t (a, b) USING iceberg AS SELECT 1',
  'CREATE TABLE t USING iceberg AS SELECT 1 AS a, 2 AS a',
  'CREATE TABLE t USING iceberg AS SELECT 1 / (3 - i) AS a FROM generate_series(1, 3) i']) s;
DROP SCHEMA front CASCADE;
DROP TABLE copied, empty, moved;
TABLE entries;

--
-- default_table_access_method
--
SET default_table_access_method = iceberg;
CREATE SCHEMA d
  CREATE TABLE plain (id serial PRIMARY KEY)
  CREATE VIEW view AS TABLE plain;
SELECT 1 AS a INTO d.selected;
CREATE TABLE d.heap (a int UNIQUE) USING heap;
CREATE TABLE d.parent (a int NOT NULL) PARTITION BY LIST (a);
CREATE TABLE d.part PARTITION OF d.parent (PRIMARY KEY (a)) FOR VALUES IN (1);
CREATE TABLE d.child () INHERITS (d.selected);
CREATE MATERIALIZED VIEW d.matview AS TABLE d.selected;
CREATE UNIQUE INDEX ON d.matview (a);
REFRESH MATERIALIZED VIEW CONCURRENTLY d.matview;
CREATE TEMP TABLE temporary (a int UNIQUE);
CREATE TABLE pg_temp.temporary_as AS SELECT 1;
SELECT count(*) > 0 FROM try('EXPLAIN ANALYZE CREATE TEMP TABLE explained AS SELECT 1') t WHERE t = 'ok';
SELECT relname, relkind FROM pg_class
WHERE relnamespace IN ('d'::regnamespace, pg_my_temp_schema()) AND relkind NOT IN ('i', 'S') ORDER BY 1;
INSERT INTO d.parent VALUES (1);
INSERT INTO d.plain DEFAULT VALUES;
SELECT *, options('d.part') FROM d.part, d.view;
RESET default_table_access_method;
-- From PostgreSQL 17 on, partitions also inherit their parent's access method.
DO $$
BEGIN
  IF current_setting('server_version_num')::int >= 170000 THEN
    CREATE TABLE d.lake_parent (a int) PARTITION BY LIST (a) USING iceberg;
    CREATE TABLE d.inherited PARTITION OF d.lake_parent DEFAULT;
    ASSERT options('d.inherited') ~ 'managed=true';
  END IF;
END $$;

--
-- COPY, COMMENT, LOCK, GRANT and VACUUM
--
CREATE ROLE regress_using;
GRANT SELECT (id, note) ON TABLE events TO regress_using;
CREATE TABLE events_child () INHERITS (events);
INSERT INTO events_child (id, n) VALUES (9, 9);
COPY events TO STDOUT;
COPY events (note, id) TO STDOUT (FORMAT csv, HEADER, FORCE_QUOTE (note));
COPY events (twice) TO STDOUT;
COPY events (id, id) TO STDOUT;
BEGIN;
TRUNCATE ONLY events;
COPY events (id, note) FROM STDIN (FREEZE);
5	frozen
\.
COMMIT;
COMMENT ON TABLE events IS 'all events';
SELECT obj_description('events'::regclass), value FROM lake.properties('events') WHERE key = 'comment';
LOCK TABLE events;
BEGIN;
LOCK TABLE heap, events IN SHARE MODE NOWAIT;
SELECT relation::regclass::text, mode FROM pg_locks WHERE mode = 'ShareLock' AND pid = pg_backend_pid() ORDER BY 1;
COMMIT;
SET ROLE regress_using;
COPY events (id, note) TO STDOUT;
COPY events TO STDOUT;
SELECT try('LOCK events IN ACCESS SHARE MODE'), try('DROP TABLE events'), try('COMMENT ON TABLE events IS NULL');
RESET ROLE;

CREATE TABLE small (a int, b int) USING iceberg;
CREATE PROCEDURE fill(name regclass) LANGUAGE plpgsql AS $$
BEGIN
  FOR i IN 1 .. 12 LOOP
    EXECUTE format('INSERT INTO %s VALUES (1)', name);
    COMMIT;
  END LOOP;
END $$;
CALL fill('small');
SET client_min_messages = error;
SET ROLE regress_using;
VACUUM small;
RESET ROLE;
SET client_min_messages = warning;
VACUUM (NONSENSE) small;
VACUUM small (a);
SELECT try('VACUUM small');
SELECT count(*) FROM lake.data_files('small');
VACUUM (ANALYZE, FULL) small (b), heap;
SELECT count(*), (SELECT count(*) FROM small), (SELECT reltuples FROM pg_class WHERE oid = 'heap'::regclass)
FROM lake.data_files('small');
ALTER TABLE d.part DROP CONSTRAINT part_pkey;
CALL fill('d.parent');
VACUUM ANALYZE d.parent;
SELECT count(*), (SELECT reltuples FROM pg_class WHERE relname = 'part') FROM lake.data_files('d.part');

--
-- Assigning DEFAULT to a generated column keeps its value.
--
CREATE TABLE computed (a int PRIMARY KEY, note text, b int GENERATED ALWAYS AS (a * 2) STORED) USING iceberg;
INSERT INTO computed SELECT generate_series(1, 5);
UPDATE computed SET note = 'z', b = DEFAULT WHERE a = 1;
UPDATE computed SET b = DEFAULT FROM generate_series(2, 2) g WHERE a = g;
SELECT FROM lake.merge('MERGE INTO computed USING (VALUES (3)) v (i) ON a = i WHEN MATCHED THEN UPDATE SET b = DEFAULT');
INSERT INTO computed VALUES (4) ON CONFLICT (a) DO UPDATE SET b = DEFAULT;
INSERT INTO computed VALUES (5) ON CONFLICT (a) DO UPDATE SET note = 'z';
SELECT array_agg(b ORDER BY a) FROM computed;

--
-- USING cannot read the half-converted table, and the last clause for a column applies.
--
CREATE TABLE staff USING iceberg AS SELECT * FROM (VALUES (1, 'ann', 'bo'), (2, 'bo', 'ann')) v (id, name, boss);
CREATE FUNCTION id_of(text) RETURNS int LANGUAGE sql AS 'SELECT id FROM staff WHERE name = $1';
BEGIN;
INSERT INTO staff VALUES (3, 'cy', 'bo');
DO $$BEGIN ALTER TABLE staff ALTER boss TYPE int USING id_of(boss); EXCEPTION WHEN object_in_use THEN RAISE WARNING '%', SQLERRM; END$$;
ALTER TABLE staff ALTER id TYPE int USING id * 10, ALTER id TYPE int USING id * 100;
COMMIT;
TABLE staff ORDER BY 1;

--
-- A sorted set operation can be explained.
--
CREATE TABLE many USING iceberg AS SELECT i % 10 AS a, i % 10 AS b, i AS c FROM generate_series(1, 10000) i;
ANALYZE many;
SET enable_hashagg = off;
DO $$BEGIN
  EXECUTE 'EXPLAIN TABLE many UNION TABLE many ORDER BY 1, 3';
  EXECUTE 'EXPLAIN VERBOSE TABLE many EXCEPT ALL TABLE many ORDER BY 3';
END$$;
RESET enable_hashagg;

--
-- Event triggers see one command.
--
CREATE FUNCTION report() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
  IF tg_event = 'sql_drop' THEN
    RAISE WARNING '%: %', tg_tag, (SELECT string_agg(object_identity, ' ' ORDER BY object_identity)
      FROM pg_event_trigger_dropped_objects() WHERE original);
  ELSIF tg_event = 'ddl_command_end' AND tg_tag ~ 'CREATE' THEN
    RAISE WARNING '%: %, % rows', tg_tag, (SELECT string_agg(DISTINCT object_identity, ' ')
      FROM pg_event_trigger_ddl_commands()), (SELECT count(*) FROM watched);
  ELSIF tg_event = 'ddl_command_start' THEN
    RAISE WARNING 'start of %', tg_tag;
  END IF;
END $$;
CREATE EVENT TRIGGER on_start ON ddl_command_start EXECUTE FUNCTION report();
CREATE EVENT TRIGGER on_end ON ddl_command_end EXECUTE FUNCTION report();
CREATE EVENT TRIGGER on_drop ON sql_drop EXECUTE FUNCTION report();
CREATE TABLE watched (id serial PRIMARY KEY) USING iceberg;
CREATE TABLE copied USING iceberg AS TABLE watched;
SET default_table_access_method = iceberg;
SELECT 1 AS id INTO selected;
SELECT count(*) FROM lake.snapshots('selected');
DROP TABLE watched, heap;

\c :home
DROP DATABASE lake_using;
DROP ROLE regress_using;
