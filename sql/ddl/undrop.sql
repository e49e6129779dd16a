-- lake.undrop_table() and lake.dropped_tables
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/undrop"
\set warehouse :work '/undrop'
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
SET client_min_messages = warning;
CREATE SERVER undrop FOREIGN DATA WRAPPER lakefdw
  OPTIONS (warehouse :'warehouse', catalog_name 'undrop');
CREATE SCHEMA undrop;
SET search_path = undrop;
SET lakefdw.default_server = undrop;
CREATE ROLE regress_undrop_owner;
CREATE ROLE regress_undrop_reader;
CREATE ROLE regress_undrop_other;
GRANT ALL ON SCHEMA undrop TO PUBLIC;
GRANT USAGE ON FOREIGN SERVER undrop TO PUBLIC;
CREATE FUNCTION definition(rel regclass) RETURNS SETOF text LANGUAGE sql AS $$
  SELECT (attname, format_type(atttypid, atttypmod), attcollation, attnotnull, attidentity,
      attgenerated, attfdwoptions, pg_get_expr(adbin, rel), col_description(rel, attnum))::text
    FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = rel AND adnum = attnum
    WHERE attrelid = rel AND NOT attisdropped
  UNION ALL SELECT (conname, pg_get_constraintdef(oid), obj_description(oid))::text
    FROM pg_constraint WHERE conrelid = rel AND contype = 'c'
  UNION ALL SELECT (pg_get_triggerdef(oid), tgenabled)::text FROM pg_trigger WHERE tgrelid = rel
  UNION ALL SELECT (relowner, obj_description(rel), ftoptions)::text
    FROM pg_class JOIN pg_foreign_table ON ftrelid = oid WHERE oid = rel
  UNION ALL SELECT snapshot_id::text FROM lake.snapshots(rel) $$;
CREATE VIEW candidates AS SELECT string_agg(table_name, ' ' ORDER BY dropped_at)
  FROM lake.dropped_tables WHERE server = 'undrop';
GRANT SELECT ON candidates TO PUBLIC;

-- An owner with only USAGE on the server gets all but the grants back, whatever its settings.
SET ROLE regress_undrop_owner;
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TABLE t (id serial PRIMARY KEY, gone int,
  n bigint GENERATED ALWAYS AS IDENTITY (START 100 INCREMENT 5), doc jsonb,
  "a ""b" varchar(9) COLLATE "C" NOT NULL DEFAULT 'it''s %s', day date DEFAULT '2026-02-01',
  p positive CONSTRAINT small CHECK (p < 10), twice int GENERATED ALWAYS AS (p * 2) STORED)
  USING iceberg WITH (partition_by = 'day');
INSERT INTO t (p) VALUES (1), (2);
ALTER TABLE t DROP gone, ADD CHECK (p > 1) NOT VALID;
ALTER TABLE t RENAME doc TO body;
CREATE TRIGGER " ON undrop.t " BEFORE UPDATE OF p ON t FOR EACH ROW WHEN (NEW.p > 1)
  EXECUTE FUNCTION pass();
ALTER TABLE t ENABLE ALWAYS TRIGGER " ON undrop.t ";
COMMENT ON TABLE t IS 'table';
COMMENT ON COLUMN t."a ""b" IS 'column';
COMMENT ON CONSTRAINT small ON t IS 'constraint';
GRANT INSERT, SELECT (id) ON t TO regress_undrop_reader WITH GRANT OPTION;
GRANT USAGE ON t_id_seq TO PUBLIC;
CREATE TABLE saved AS SELECT definition('t');
SET datestyle = 'SQL, DMY';
RESET client_min_messages;
DROP TABLE t;
RESET datestyle;
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO regress_undrop_other;
SET ROLE regress_undrop_reader;
TABLE candidates;
SELECT lake.undrop_table('t');
SET ROLE regress_undrop_owner;
BEGIN;
SAVEPOINT s;
SELECT lake.undrop_table('t');
DELETE FROM t;
ROLLBACK TO s;
TABLE candidates;
SELECT lake.undrop_table('undrop.T');
SET client_min_messages = warning;
DROP TABLE t;
SELECT lake.undrop_table('t');
COMMIT;
(TABLE saved EXCEPT SELECT definition('t')) UNION ALL (SELECT definition('t') EXCEPT TABLE saved);
INSERT INTO t (id, p) VALUES (1, 3);
INSERT INTO t (p) VALUES (3);
RESET ROLE;
SELECT has_any_column_privilege('regress_undrop_reader', 't', 'SELECT, INSERT'),
  has_table_privilege('regress_undrop_other', 't', 'SELECT'),
  has_sequence_privilege('public', 't_id_seq', 'USAGE');
SELECT deleted FROM lake.process_deletions('undrop');
TABLE t ORDER BY id;

-- A dropped table follows REASSIGN OWNED.
BEGIN;
DROP TABLE t;
REASSIGN OWNED BY regress_undrop_owner TO regress_undrop_other;
SET ROLE regress_undrop_owner;
TABLE candidates;
SET ROLE regress_undrop_other;
SELECT lake.undrop_table('t');
SELECT relowner::regrole FROM pg_class WHERE oid = 't'::regclass;
ROLLBACK;

-- It does not use a sequence that has taken the name of its own.
BEGIN;
DROP TABLE t;
CREATE SEQUENCE t_id_seq START 1000;
SELECT lake.undrop_table('t');
INSERT INTO t (p) VALUES (4) RETURNING id, pg_get_serial_sequence('t', 'id');
ROLLBACK;

-- Several tables of one name, a Delta table, and a partition
SET ROLE regress_undrop_owner;
CREATE TABLE u USING delta AS SELECT 1 AS first;
DROP TABLE u;
CREATE TABLE parent (second int CHECK (second > 0)) PARTITION BY LIST (second);
CREATE TABLE u PARTITION OF parent DEFAULT USING iceberg;
INSERT INTO u VALUES (2);
SELECT lake.undrop_table('u');
DROP TABLE parent;
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT lake.undrop_table('u');
SELECT second FROM u;
ROLLBACK;
SELECT lake.undrop_table('u', min(dropped_at)) FROM lake.dropped_tables;
INSERT INTO u VALUES (3);
RESET ROLE;
SELECT deleted > 0 FROM lake.process_deletions('undrop');
SELECT sum(first), (TABLE candidates) FROM u;
SELECT count(*) FROM lake_private.dropped_tables WHERE schema_name = 'undrop';

-- After DROP SCHEMA, another role cannot supply the objects that the table used.
CREATE SCHEMA undrop_app AUTHORIZATION regress_undrop_owner;
SET ROLE regress_undrop_owner;
CREATE FUNCTION undrop_app.f() RETURNS int RETURN 1;
CREATE DOMAIN undrop_app.d AS int;
CREATE TABLE undrop_app.v (a int DEFAULT undrop_app.f(), b undrop_app.d[]) USING iceberg;
INSERT INTO undrop_app.v DEFAULT VALUES;
DROP SCHEMA undrop_app CASCADE;
RESET ROLE;
SELECT lake.undrop_table('undrop_app.v');
CREATE SCHEMA undrop_app AUTHORIZATION regress_undrop_owner;
CREATE FUNCTION undrop_app.f() RETURNS int RETURN 2;
CREATE DOMAIN undrop_app.d AS int;
ALTER FUNCTION undrop_app.f OWNER TO pg_database_owner;
SELECT lake.undrop_table('undrop_app.v');
ALTER FUNCTION undrop_app.f OWNER TO regress_undrop_owner;
ALTER DOMAIN undrop_app.d OWNER TO regress_undrop_other;
SELECT lake.undrop_table('undrop_app.v');
ALTER DOMAIN undrop_app.d OWNER TO regress_undrop_owner;
SELECT lake.undrop_table('undrop_app.v');
SELECT a, relowner::regrole FROM undrop_app.v JOIN pg_class c ON c.oid = v.tableoid;

-- Parsing a default must not run the constraint of a domain that has taken a name.
CREATE DOMAIN undrop_app.tag AS int;
CREATE TABLE undrop_app.tagged (n serial, tags undrop_app.tag[] DEFAULT '{1}') USING iceberg;
ALTER TABLE undrop_app.tagged ALTER n DROP NOT NULL;
DROP TABLE undrop_app.tagged;
DROP DOMAIN undrop_app.tag;
CREATE SEQUENCE undrop_app.leak;
CREATE DOMAIN undrop_app.tag AS int CONSTRAINT c CHECK (setval('undrop_app.leak', 42) > 0);
\set VERBOSITY sqlstate
SELECT lake.undrop_table('undrop_app.tagged');
\set VERBOSITY default
SELECT last_value FROM undrop_app.leak;
ALTER DOMAIN undrop_app.tag DROP CONSTRAINT c;
SELECT lake.undrop_table('undrop_app.tagged');
INSERT INTO undrop_app.tagged VALUES (NULL), (DEFAULT) RETURNING *;
DROP TABLE undrop_app.tagged;
SELECT FROM lake.process_deletions('undrop');

-- A table that the server's owner has registered is no longer its former owner's.
DROP SCHEMA undrop_app CASCADE;
SET lakefdw.deletion_delay = '1h';
SELECT count(lake.register_table(server, 'undrop.taken', metadata_location))
FROM lake.dropped_tables WHERE server = 'undrop';
RESET lakefdw.deletion_delay;
SELECT lake.drop_table('undrop', 'undrop.taken', purge => true);
SELECT lake.undrop_table('undrop_app.v');

-- A mirror cannot come back, but a table with uncommitted changes can.
CREATE TABLE source (id int PRIMARY KEY);
SELECT lake.mirror('source');
BEGIN;
DROP TABLE source CASCADE;
ALTER TABLE t ADD more int;
DROP TABLE t;
TABLE candidates;
ROLLBACK;

-- A transaction can undrop, change and drop a table.  Restoring a clone's tag is such a change.
CREATE TABLE twice (id serial, v positive) USING iceberg;
INSERT INTO twice (v) VALUES (7);
BEGIN;
SELECT FROM lake.clone_table('twice', 'twice_clone');
DROP TABLE twice;
COMMIT;
BEGIN;
SELECT lake.undrop_table('twice');
DROP TABLE twice;
COMMIT;
BEGIN;
SELECT lake.undrop_table('twice');
ALTER TABLE twice DROP v;
INSERT INTO twice DEFAULT VALUES;
DROP TABLE twice;
COMMIT;
SELECT lake.undrop_table('twice');
TABLE twice;
DROP TABLE twice, twice_clone;

-- Allowed directories come back with the table.
\! mkdir -m 777 "$LAKE_WORK/undrop/imports" "$LAKE_WORK/undrop/extra"
CREATE TABLE widened (id int) USING iceberg;
\set imports :warehouse '/imports'
\set extra :warehouse '/extra'
SELECT regexp_replace(:'imports', '^/', 'file:///') || '/1.parquet' AS file \gset
COPY (SELECT 1 AS id) TO :'file' (FORMAT parquet);
SELECT FROM lake.add_files('widened', :'imports');
SELECT FROM lake.set_properties('widened', jsonb_build_object('write.data.path', :'extra'));
INSERT INTO widened VALUES (2);
-- Another engine would have recorded neither directory.
DELETE FROM lake.table_directories WHERE directory IN (:'imports', :'extra');
SELECT lake.allow_directory('widened', :'imports'), lake.allow_directory('widened', :'extra', writable => true);
DROP TABLE widened;
SELECT lake.undrop_table('widened');
SELECT sum(id) FROM widened;
DROP TABLE widened;

-- A definition that cannot be saved does not prevent the drop.
BEGIN;
DROP EXTENSION lakefdw CASCADE;
ROLLBACK;

-- Files that a rolled-back transaction has deleted
DROP TABLE t;
BEGIN;
SELECT deleted > 0 FROM lake.process_deletions('undrop');
ROLLBACK;
\set VERBOSITY sqlstate
SELECT lake.undrop_table('t');
SELECT lake.undrop_table(NULL);
\set VERBOSITY default

DROP OWNED BY regress_undrop_owner;
DROP ROLE regress_undrop_owner, regress_undrop_reader, regress_undrop_other;
SELECT lake.undrop_table('u');
DROP SCHEMA undrop CASCADE;
-- The files of a clone's source wait for the next run.
SELECT FROM lake.process_deletions('undrop');
SELECT kept FROM lake.process_deletions('undrop');
\! find "$LAKE_WORK/undrop" -type f ! -path '*/imports/*' | wc -l
DROP SERVER undrop;
