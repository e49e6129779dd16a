-- Schemas that were written for heap tables: storage clauses, constraints and lake.mirror_schema
\getenv work LAKE_WORK
\set here :work '/existing'
CREATE SERVER existing FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'existing');
CREATE ROLE regress_existing;
CREATE SCHEMA existing AUTHORIZATION regress_existing;
GRANT USAGE ON FOREIGN SERVER existing TO regress_existing;
SET search_path = existing;
SET lakefdw.default_server = existing;
SET default_table_access_method = iceberg;
\pset format unaligned
\pset tuples_only on

-- Storage clauses are skipped, and the rest of the statement applies.
CREATE TABLE t (id int PRIMARY KEY WITH (fillfactor = 50) USING INDEX TABLESPACE pg_default, s text COMPRESSION pglz)
  WITH (fillfactor = 70, toast.vacuum_truncate, oids = false, "commit.manifest.min-count-to-merge" = 2)
  TABLESPACE pg_default;
CREATE TABLE copied WITH (autovacuum_enabled = off) TABLESPACE pg_default AS SELECT 1 AS a;
ALTER TABLE t SET (parallel_workers = 2), RESET (toast.vacuum_truncate), SET TABLESPACE pg_default;
ALTER TABLE t CLUSTER ON t_pkey, SET WITHOUT CLUSTER, ALTER s SET COMPRESSION pglz, ADD u text COMPRESSION pglz;
SELECT relkind, reloptions, attname, attcompression FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
  WHERE c.oid = 't'::regclass AND attnum > 0 ORDER BY attnum;

-- Rows come in the order of their commits, even from a merged manifest.
INSERT INTO t VALUES (2);
INSERT INTO t VALUES (1);
INSERT INTO t VALUES (3);
SELECT array_agg(id) FROM t;

-- Invalid clauses fail as they do for a heap table.
CREATE FUNCTION failure(method text, statement text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
  PERFORM set_config('default_table_access_method', method, true);
  CREATE TABLE old (a int, s text);
  EXECUTE statement;
  RAISE 'accepted';
EXCEPTION WHEN OTHERS THEN
  RETURN SQLSTATE || ' ' || SQLERRM;
END $$;
SELECT failure('iceberg', s), failure('iceberg', s) = failure('heap', s) FROM unnest(ARRAY[
  'CREATE TABLE e (a int) WITH (fillfactor = 2)',
  'CREATE TABLE e (a int) WITH (fillfactor = 50, fillfactor = 60)',
  'CREATE TABLE e (a int) WITH (autovacuum_misspelled)',
  'CREATE TABLE e (a int) WITH (toast.fillfactor = 50)',
  'CREATE TABLE e (a int) WITH (oids)',
  'CREATE TABLE e (a int) TABLESPACE missing',
  'CREATE TABLE e (a int) TABLESPACE pg_global',
  'CREATE TABLE e (a int COMPRESSION pglz)',
  'CREATE TABLE e (a serial COMPRESSION pglz)',
  'CREATE TABLE e (s text COMPRESSION zip)',
  'CREATE TABLE e (a int PRIMARY KEY WITH (autovacuum_enabled))',
  'ALTER TABLE old SET (autovacuum_enabled = 7)',
  'ALTER TABLE old RESET (fillfactor = 50)',
  'ALTER TABLE old SET TABLESPACE missing',
  'ALTER VIEW old SET (fillfactor = 50)',
  'ALTER TABLE old ALTER missing SET COMPRESSION pglz',
  'ALTER TABLE old OWNER TO regress_existing; SET ROLE regress_existing; ALTER TABLE old SET TABLESPACE pg_global']) s;
ALTER TABLE t SET (fillfactor = 50, sort_by = id);
SET ROLE regress_existing;
ALTER TABLE t SET (fillfactor = 50);
RESET ROLE;

-- A constraint is never dropped.
CREATE TABLE e (a int UNIQUE);
CREATE TABLE e (a int, FOREIGN KEY (a) REFERENCES t);
ALTER TABLE t ADD UNIQUE (s);
ALTER TABLE t ADD r int REFERENCES t;
CREATE UNIQUE INDEX ON t (s);
CREATE TABLE others (a int PRIMARY KEY) PARTITION BY LIST (a);
CREATE TABLE e PARTITION OF others DEFAULT;
RESET default_table_access_method;

-- One call mirrors a schema.
CREATE TABLE of_extension (a int);
ALTER EXTENSION plpgsql ADD TABLE of_extension;
SET ROLE regress_existing;
CREATE TYPE rating AS ENUM ('G', 'R');
CREATE DOMAIN year AS int CHECK (VALUE > 1900);
CREATE TABLE "Film" (id int PRIMARY KEY, y year UNIQUE, r rating, tags text[], words tsvector);
CREATE TABLE keyless (film int REFERENCES "Film") PARTITION BY LIST (film);
CREATE TABLE part PARTITION OF keyless DEFAULT;
CREATE VIEW view AS TABLE keyless;
CREATE UNLOGGED TABLE scratch (a int);
INSERT INTO "Film" VALUES (1, 1999, 'R', '{a,b}', 'cat:1');
INSERT INTO keyless VALUES (1), (1);
SELECT lake.mirror_schema(NULL);
SELECT lake.mirror_schema('existing', options => '{"table": "same"}');
\set VERBOSITY sqlstate
SELECT lake.mirror_schema('existing', options => '{"partition_by": "id"}');
\set VERBOSITY default
SELECT lake.mirror_schema('existing');
CALL lake.refresh_mirrors();
SELECT * FROM "Film_lake", keyless_lake;
SELECT sum(record_count) FROM lake.data_files('keyless_lake');
RESET ROLE;

-- A second call adds new tables, and leaves a former mirror alone.
DROP TABLE scratch, others;
CREATE TABLE added (a int);
SELECT lake.drop_mirror('keyless');
SELECT * FROM lake.mirror_schema('existing', 'existing');

SET client_min_messages = warning;
ALTER EXTENSION plpgsql DROP TABLE of_extension;
DROP SCHEMA existing CASCADE;
DROP SERVER existing;
DROP ROLE regress_existing;
