-- CREATE TABLE AS and lake.archive_partition
\getenv work LAKE_WORK
\set here :work '/loads'
\set files :work '/loads_files'
\! cd "$LAKE_WORK" && mkdir -p loads loads_files && chmod a+rwX loads loads_files
CREATE SERVER loads FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'loads');
CREATE SERVER loads_files FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'files', catalog 'file');
CREATE SCHEMA loads;
CREATE SCHEMA loads_source;
SET search_path = loads, loads_source;
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
\getenv srcdir PG_ABS_SRCDIR
\i :srcdir/sql/include/edit_metadata.psql

-- Column types, options, and a new table that hides its source
CREATE TABLE loads_source.t (id int NOT NULL, "a b" varchar(5) COLLATE "POSIX", grid int[][], j jsonb);
INSERT INTO t VALUES (1, 'x', '{{1,2},{3,4}}', '{"a": 1}'), (2, NULL, NULL, NULL);
CREATE TABLE t USING iceberg WITH (server = loads, format_version = 3, partition_by = id,
  properties = '{"it''s": "so"}') AS SELECT *, 'u' AS u FROM t ORDER BY -id;
TABLE loads.t ORDER BY id;
SELECT attname, format_type(atttypid, atttypmod), attcollation::regcollation, attnotnull
  FROM pg_attribute WHERE attrelid = 't'::regclass AND attnum > 0 ORDER BY attnum;
SELECT count(*) FROM lake.data_files('t');
CREATE TABLE loads."No Data" USING iceberg WITH (server = loads) AS SELECT 1 / 0 AS n WITH NO DATA;
TABLE "No Data";
CREATE TABLE moved USING iceberg WITH (server = loads_files) AS WITH d AS (DELETE FROM loads_source.t RETURNING id) TABLE d;
SELECT count(*), (SELECT count(*) FROM loads_source.t) FROM moved;
-- The fast paths: decimals of every magnitude, and dictionary entries that differ in one byte
CREATE VIEW edges AS SELECT n::numeric(18, 0) a, (n * 0.1)::numeric(18, 1) b, (n * 0.01)::numeric(18, 2) c,
  (n * 1e-7)::numeric(18, 7) d, (n * 1e-18)::numeric(18, 18) e, overlay(repeat('a', len) PLACING 'b' FROM i) s
  FROM generate_series(1, 18) len, generate_series(1, len) i, unnest('{1, -1, 0}'::int[]) sign,
    LATERAL (SELECT sign * rpad(left('987654321987654321', i), len, '0')::numeric) v(n);
CREATE TABLE stored USING iceberg WITH (server = loads) AS TABLE edges;
TABLE edges EXCEPT ALL TABLE stored;
-- Errors leave nothing behind.
SELECT try(format('CREATE TABLE %s USING iceberg WITH (server = loads%s) AS %s', n, o, q)) FROM (VALUES
  ('t', 'SELECT 1', ''), ('e', 'TABLE t', ', table = t'), ('e', 'SELECT', ''), ('e', 'SELECT 1 a, 2 a', ''),
  ('e', 'SELECT 1 / (id - 2) FROM t', ''), ('e', 'VALUES (1), (2)', '')) v(n, q, o);
SELECT try('CREATE TABLE e USING iceberg WITH (server = loads_files, table = moved) AS TABLE moved');
CREATE TABLE e USING iceberg WITH (server = loads) AS SELECT "a b" || c AS v FROM t, (SELECT '' COLLATE "C" AS c) s;

-- A function can use a table that it has created, changed or replaced.
BEGIN;
DO $$
BEGIN
  CREATE TABLE fresh USING iceberg WITH (server = loads) AS SELECT 1 AS n;
  RAISE NOTICE '%', (TABLE fresh);
  PERFORM lake.overwrite('fresh', 'SELECT n + 1 FROM fresh', 'true');
  RAISE NOTICE '%', (TABLE fresh);
  SET LOCAL client_min_messages = warning;
  DROP TABLE "No Data";
  RESET client_min_messages;
  CREATE TABLE "No Data" USING iceberg WITH (server = loads) AS SELECT 'new' AS other;
  RAISE NOTICE '%', (TABLE "No Data");
END $$;
ROLLBACK;

-- A partition with its own column order, owner, privileges, constraints and triggers
CREATE ROLE regress_load_owner;
CREATE ROLE regress_load_reader;
GRANT ALL ON SCHEMA loads TO regress_load_owner, regress_load_reader;
SET ROLE regress_load_owner;
CREATE TABLE p (id int GENERATED ALWAYS AS IDENTITY, k int CONSTRAINT positive CHECK (k > 0), v text,
  twice int GENERATED ALWAYS AS (k * 2) STORED, grid int[][]) PARTITION BY RANGE (k);
CREATE TABLE p1 (gone int, v text NOT NULL DEFAULT 'own', k int CONSTRAINT positive CHECK (k > 0), id int NOT NULL,
  twice int GENERATED ALWAYS AS (k * 2) STORED, grid int[][]);
ALTER TABLE p1 DROP gone;
ALTER TABLE p ATTACH PARTITION p1 FOR VALUES FROM (MINVALUE) TO (10);
CREATE TABLE p2 PARTITION OF p FOR VALUES FROM (10) TO (20);
CREATE TABLE rest PARTITION OF p DEFAULT PARTITION BY LIST (k);
CREATE TABLE rest1 PARTITION OF rest FOR VALUES IN (30);
CREATE INDEX ON p (v);
INSERT INTO p (k, v, grid) VALUES (1, 'open', NULL), (2, 'secret', NULL), (11, 'open', '{{1},{2}}'), (30, 'open', NULL);
ALTER TABLE p1 ADD CONSTRAINT short CHECK (length(v) < 5) NOT VALID;
CREATE FUNCTION report() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE NOTICE '%', TG_NAME; RETURN NEW; END$$;
CREATE TRIGGER inherited AFTER INSERT OR DELETE ON p FOR EACH ROW EXECUTE FUNCTION report();
CREATE TRIGGER disabled BEFORE INSERT ON p FOR EACH ROW EXECUTE FUNCTION report();
CREATE TRIGGER own BEFORE INSERT ON p1 FOR EACH ROW WHEN (NEW.k = 3) EXECUTE FUNCTION report();
ALTER TABLE p1 DISABLE TRIGGER disabled;
COMMENT ON TABLE p1 IS 'cold';
COMMENT ON COLUMN p1.v IS 'it''s v';
ALTER TABLE p ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE POLICY open ON p USING (v <> 'secret');
CREATE VIEW visible AS TABLE p;
GRANT SELECT (k), DELETE ON p1 TO regress_load_reader WITH GRANT OPTION;
SELECT lake.archive_partition('p1', 'loads');
SET ROLE regress_load_reader;
GRANT DELETE ON p1 TO PUBLIC;
SELECT lake.archive_partition('p1', 'loads');
RESET ROLE;
-- The owner of the partition must be allowed to use the server.
SELECT lake.archive_partition('p1', 'loads');
GRANT USAGE ON FOREIGN SERVER loads, loads_files TO regress_load_owner;
ALTER SERVER loads OPTIONS (mapping 'usage');
ALTER SERVER loads_files OPTIONS (mapping 'usage');
ALTER DEFAULT PRIVILEGES IN SCHEMA loads GRANT ALL ON TABLES TO regress_load_reader;
CREATE VIEW definition AS SELECT relname, relowner, relacl::text, obj_description(c.oid, 'pg_class'), pg_get_expr(relpartbound, c.oid),
  attname, attacl::text, attnotnull, attgenerated, attidentity, attislocal, col_description(c.oid, attnum)
  FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
  WHERE relnamespace = 'loads'::regnamespace AND relname IN ('p1', 'p2') AND attnum > 0 AND NOT attisdropped;
CREATE TABLE original AS TABLE definition;

-- What cannot be carried over is an error.
SELECT try(format($$SELECT lake.archive_partition(%L, 'loads')$$, r)) FROM unnest('{p, t, original, 1}'::text[]) r;
SELECT left(try(s || $$; SELECT lake.archive_partition('p1', 'loads')$$), 5), s FROM unnest(ARRAY['SELECT',
  'CREATE UNIQUE INDEX ON p1 ((id + 1))', 'ALTER TABLE p ADD PRIMARY KEY (k)', 'ALTER TABLE p1 ADD EXCLUDE (k WITH =)',
  'CREATE TABLE f AS SELECT k FROM p; ALTER TABLE f ADD UNIQUE (k); ALTER TABLE p ADD FOREIGN KEY (k) REFERENCES f (k)',
  'ALTER TABLE p1 ENABLE ROW LEVEL SECURITY', 'CREATE POLICY x ON p1 USING (true)', 'CREATE TABLE f (a p1[])',
  'CREATE RULE r AS ON DELETE TO p1 DO INSTEAD NOTHING', 'CREATE SEQUENCE s; ALTER TABLE s OWNER TO regress_load_owner; ALTER SEQUENCE s OWNED BY p1.k',
  'CREATE CONSTRAINT TRIGGER c AFTER INSERT ON p1 FOR EACH ROW EXECUTE FUNCTION report()',
  'SET client_min_messages = error; CREATE PUBLICATION loads FOR TABLE p1',
  'SET client_min_messages = error; CREATE PUBLICATION loads FOR TABLE p; RESET client_min_messages',
  'CREATE TRIGGER x AFTER INSERT ON p REFERENCING NEW TABLE n EXECUTE FUNCTION suppress_redundant_updates_trigger()',
  'CREATE DOMAIN d AS int; ALTER TABLE p ADD d d DEFAULT 0; ALTER DOMAIN d ADD CHECK (VALUE > 0) NOT VALID',
  'DECLARE c CURSOR FOR TABLE p', $$UPDATE p1 SET grid = '{1}' WHERE k = 1$$,
  'CREATE TABLE f USING iceberg WITH (server = loads, table = p1) AS TABLE p1']) s;
SELECT try(format('SELECT lake.archive_partition(%L, %L, %L)', 'p1', 'loads', o))
  FROM unnest(ARRAY['1', '{"table": null}', '{"x) --": 1}']) o;
BEGIN;
CREATE VIEW direct AS TABLE p1;
ALTER TABLE p1 ADD UNIQUE (id);
CREATE TABLE f (id int REFERENCES p1 (id));
SELECT lake.archive_partition('p1', 'loads');
ROLLBACK;
BEGIN;
ALTER TABLE p ADD PRIMARY KEY (k);
SELECT lake.archive_partition('p1', 'loads');
ROLLBACK;
SELECT lake.archive_partition('original', 'loads');
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT lake.archive_partition('p1', 'loads');
ROLLBACK;

-- Neither a time travel setting nor the parent's policy hides rows from the copy.
SET lakefdw.as_of = '2001-01-01';
SELECT lake.archive_partition('p2', 'loads_files');
RESET lakefdw.as_of;
SET ROLE regress_load_owner;
SELECT lake.archive_partition('p1', 'loads');
RESET ROLE;
SELECT relname, relkind, p.* FROM p JOIN pg_class c ON c.oid = p.tableoid ORDER BY k;
SELECT k FROM visible ORDER BY k;
TABLE original EXCEPT TABLE definition;
INSERT INTO p1 (id, k) OVERRIDING SYSTEM VALUE VALUES (9, 3) RETURNING *;
INSERT INTO p (k, v) VALUES (4, 'new') RETURNING *;
SELECT try(format('INSERT INTO p1 (id, k, v) OVERRIDING SYSTEM VALUE VALUES (9, %s)', v)) FROM unnest(ARRAY['0, 1', '10, 1', '1, NULL', '1, 12345']) v;
SELECT objid::regclass, objsubid FROM pg_shdepend
  WHERE refobjid = 'regress_load_reader'::regrole AND objid IN ('p1'::regclass, 'p2'::regclass) ORDER BY 2;

SET client_min_messages = warning;
DROP SCHEMA loads, loads_source CASCADE;
DROP SERVER loads, loads_files;
DROP ROLE regress_load_owner, regress_load_reader;
