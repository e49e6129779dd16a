-- No role gains access through a rename, a replacement or lake.sync_namespace.  The foreign tables of
-- the schema "writer" and the procedures stand for another engine.
\getenv work LAKE_WORK
\pset format unaligned
\pset tuples_only on
\! mkdir -m 777 "$LAKE_WORK/guarded"
\set warehouse :work '/guarded'
SET client_min_messages = warning;
CREATE SCHEMA writer;
CREATE SCHEMA hr;
SET search_path = writer;
CREATE ROLE regress_analyst;
GRANT USAGE ON SCHEMA hr TO regress_analyst;
ALTER DEFAULT PRIVILEGES IN SCHEMA hr GRANT SELECT, INSERT ON TABLES TO regress_analyst;
CREATE SERVER guarded FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'warehouse', catalog_name 'guarded');
CREATE PROCEDURE remove(name text) LANGUAGE sql AS $$
  DELETE FROM lake.iceberg_tables WHERE (catalog_name, table_namespace, table_name) = ('guarded', 'hr', name) $$;
CREATE PROCEDURE make(name text, columns text DEFAULT 'origin text') LANGUAGE plpgsql AS $$
BEGIN
  CALL remove(name);
  EXECUTE format('DROP FOREIGN TABLE IF EXISTS %I', name);
  EXECUTE format('CREATE FOREIGN TABLE %I (%s) SERVER guarded OPTIONS (namespace ''hr'', create_if_missing ''true'')', name, columns);
  EXECUTE format('INSERT INTO %I (origin) VALUES (%1$L)', name);
END $$;
CREATE PROCEDURE rename(old text, new text, namespace text DEFAULT 'hr') LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('DROP FOREIGN TABLE IF EXISTS %I', old);
  UPDATE lake.iceberg_tables SET table_name = new, table_namespace = namespace
  WHERE (catalog_name, table_namespace, table_name) = ('guarded', 'hr', old);
END $$;
CREATE VIEW sync AS SELECT * FROM lake.sync_namespace('guarded', 'hr');
-- Shows each table with its columns, its first name, and whether the analyst can read and insert.
CREATE FUNCTION shown(schema text DEFAULT 'hr', OUT name name, OUT columns text, OUT origin text, OUT reads boolean, OUT inserts boolean)
RETURNS SETOF record LANGUAGE plpgsql AS $$
DECLARE
  rel regclass;
BEGIN
  FOR rel, name IN SELECT oid, relname FROM pg_class WHERE relnamespace = schema::regnamespace AND relkind = 'f' ORDER BY 2 LOOP
    SELECT string_agg(attname, ' ' ORDER BY attnum) INTO columns FROM pg_attribute WHERE attrelid = rel AND attnum > 0 AND NOT attisdropped;
    EXECUTE format('SELECT origin FROM %s', rel) INTO origin;
    reads := has_table_privilege('regress_analyst', rel, 'SELECT');
    inserts := has_table_privilege('regress_analyst', rel, 'INSERT');
    RETURN NEXT;
  END LOOP;
END $$;
CREATE PROCEDURE start_over() LANGUAGE plpgsql AS $$
BEGIN
  DROP SCHEMA hr CASCADE;
  CREATE SCHEMA hr;
  GRANT USAGE ON SCHEMA hr TO regress_analyst;
  ALTER DEFAULT PRIVILEGES IN SCHEMA hr GRANT SELECT, INSERT ON TABLES TO regress_analyst;
  DELETE FROM lake.iceberg_tables WHERE catalog_name = 'guarded';
END $$;

\echo == a swap is refused until it is followed, unless it shows nothing new
CALL make('open');
CALL make('secret');
CALL make('third');
TABLE sync;
REVOKE ALL ON hr.secret FROM regress_analyst;
CREATE VIEW of_open AS TABLE hr.open;
CALL rename('open', 'tmp');
CALL rename('secret', 'open');
CALL rename('tmp', 'secret');
\set VERBOSITY terse
TABLE hr.open;
SELECT lake.sync_table('hr.open');
TABLE hr.secret;
BEGIN;
SELECT option_value AS uuid FROM pg_foreign_table, pg_options_to_table(ftoptions)
  WHERE ftrelid = 'hr.secret'::regclass AND option_name = 'table_uuid' \gset
ALTER TABLE hr.open OPTIONS (SET table_uuid :'uuid');
TABLE hr.open;
ROLLBACK;
TABLE sync;
SELECT * FROM shown();
TABLE of_open;
TABLE sync;

\echo == a chain, with a new table under its first name
CALL rename('third', 'fourth');
CALL rename('open', 'third');
CALL make('open');
TABLE sync;
SELECT * FROM shown();

\echo == a restricted table takes the name of one that a view needs
CALL remove('secret');
CALL rename('third', 'secret');
SELECT table_name, action FROM sync;
TABLE hr.secret;
DROP VIEW of_open;
TABLE sync;
SELECT * FROM shown();

\echo == a call between DROP and CREATE
CALL start_over();
CALL make('staff', 'origin text, salary int');
CALL make('wide');
TABLE sync;
ALTER TABLE hr.staff DROP salary;
REVOKE INSERT ON hr.staff FROM regress_analyst;
CALL remove('staff');
CALL remove('wide');
TABLE sync;
CALL make('staff', 'salary int, origin text, floor int');
CALL make('wide');
TABLE sync;
SELECT * FROM shown();

\echo == hidden columns, through renames and replacements
ALTER TABLE staff RENAME salary TO pay;
ALTER TABLE staff ADD desk int;
TABLE sync;
CALL make('staff', 'desk int, pay int, salary int, origin text, floor int, phone text');
TABLE sync;
CALL make('staff', 'desk int, wage int, origin text, floor int, phone text');
TABLE sync;
ALTER TABLE staff ADD pay int, ADD city text;
SELECT * FROM lake.sync_table('hr.staff');
ALTER TABLE hr.staff ADD wage int, DROP city;
TABLE sync;
SELECT * FROM shown();

\echo == a move to another namespace
CREATE SCHEMA public_hr;
ALTER DEFAULT PRIVILEGES IN SCHEMA public_hr GRANT SELECT, INSERT ON TABLES TO regress_analyst;
CALL rename('staff', 'staff', 'public_hr');
SELECT * FROM lake.sync_namespace('guarded', 'public_hr');
SELECT * FROM shown('public_hr');
DROP SCHEMA public_hr CASCADE;

\echo == columns that were never declared, and a table that is bound by name
CALL start_over();
CALL make('people', 'origin text, ssn text');
CREATE FOREIGN TABLE hr.people (origin text) SERVER guarded;
ALTER TABLE people ADD age int;
TABLE sync;
CALL rename('people', 'persons');
TABLE sync;
SELECT * FROM shown();
CALL make('masked', 'origin text, raw text');
CALL make('unmasked');
CREATE FOREIGN TABLE hr.masked (origin text) SERVER guarded;
TABLE hr.masked;
ALTER TABLE masked RENAME origin TO old;
ALTER TABLE masked RENAME raw TO origin;
TABLE hr.masked;
TABLE sync;
ALTER TABLE hr.masked ALTER origin OPTIONS (column_name 'old');
TABLE hr.masked;
REVOKE ALL ON hr.unmasked FROM regress_analyst;
CALL remove('masked');
CALL rename('unmasked', 'masked');
TABLE hr.masked;

\echo == EXCEPT, LIMIT TO, DROP and SET SCHEMA
CALL start_over();
CALL make('kept');
CALL make('dropped');
CALL make('moved');
CALL make('omitted');
IMPORT FOREIGN SCHEMA hr EXCEPT (omitted, absent) FROM SERVER guarded INTO hr;
CREATE SCHEMA limited;
IMPORT FOREIGN SCHEMA hr LIMIT TO (kept) FROM SERVER guarded INTO limited;
DROP FOREIGN TABLE hr.dropped;
CREATE SCHEMA vault;
ALTER TABLE hr.moved SET SCHEMA vault;
CALL rename('omitted', 'omitted_old');
CALL make('omitted');
CALL rename('dropped', 'dropped_old');
CALL make('absent');
CALL make('fresh');
TABLE sync;
ALTER SCHEMA limited RENAME TO few;
ALTER SERVER guarded RENAME TO shielded;
SELECT * FROM lake.sync_namespace('shielded', 'hr', 'few');
ALTER SERVER shielded RENAME TO guarded;
CALL make('later');
IMPORT FOREIGN SCHEMA hr LIMIT TO (omitted) FROM SERVER guarded INTO hr;
TABLE sync;
CALL remove('kept');
CALL rename('omitted_old', 'kept');
TABLE hr.kept;
TABLE sync;
SELECT name FROM shown();
DROP SCHEMA few, vault CASCADE;

\echo == the records survive a dump; without them, nothing unknown is added
CALL start_over();
CALL make('staff', 'origin text, salary int');
CALL make('omitted');
IMPORT FOREIGN SCHEMA hr EXCEPT (omitted) FROM SERVER guarded INTO hr;
ALTER TABLE hr.staff DROP salary;
CREATE TABLE dump AS SELECT * FROM lake.lakefdw_dump_state()
  WHERE entry ->> 'schema_name' = 'hr' OR entry ->> 'relation' = 'hr.staff';
DELETE FROM lake_private.seen_tables WHERE schema_name = 'hr';
DELETE FROM lake_private.seen_columns WHERE relid = 'hr.staff'::regclass;
ALTER TABLE staff ADD floor int;
CALL make('fresh');
BEGIN;
INSERT INTO lake.saved_state TABLE dump;
TABLE sync;
ROLLBACK;
SELECT * FROM sync ORDER BY 1, 3;
ALTER TABLE staff ADD desk int;
CALL make('later');
TABLE sync;
ALTER TABLE hr.staff ADD floor int;
IMPORT FOREIGN SCHEMA hr LIMIT TO (fresh) FROM SERVER guarded INTO hr;
SELECT * FROM shown();

\echo == a child keeps its inherited names, and the policies of its parent
CREATE TABLE secured (origin text);
ALTER TABLE hr.fresh INHERIT secured;
ALTER TABLE fresh RENAME origin TO source;
ALTER TABLE fresh ADD more int;
CALL rename('fresh', 'stale');
TABLE sync;
TABLE secured;

\echo == a managed table that leaves its lake table behind
CALL start_over();
CREATE TABLE hr.payroll (origin text) USING iceberg WITH (server = 'guarded');
CREATE TABLE hr.bonus (origin text) USING delta WITH (server = 'guarded');
DROP FOREIGN TABLE hr.payroll;
ALTER TABLE hr.bonus SET SCHEMA writer;
TABLE sync;
DROP TABLE bonus;

\echo == an unrelated ALTER TABLE does not accept a rename
CALL start_over();
CALL make('open', 'origin text, spare int');
CALL make('secret', 'origin text, spare int');
CALL make('staff', 'origin text, spare int, note text, ssn text');
IMPORT FOREIGN SCHEMA hr LIMIT TO (open, secret) FROM SERVER guarded INTO hr;
CREATE FOREIGN TABLE hr.staff (origin text, spare int, note text) SERVER guarded;
REVOKE ALL ON hr.secret FROM regress_analyst;
CALL rename('open', 'old');
CALL rename('secret', 'open');
ALTER TABLE staff DROP note;
ALTER TABLE staff RENAME ssn TO note;
\set VERBOSITY terse
ALTER TABLE hr.open DROP spare;
ALTER TABLE hr.staff DROP spare;
ALTER TABLE hr.staff DROP note;
TABLE hr.staff;

\echo == a Delta table has no earlier schemas that would show a rename
CREATE TABLE delta_staff (note text, ssn text) USING delta WITH (server = 'guarded', "delta.columnMapping.mode" = 'name');
INSERT INTO delta_staff VALUES ('public', 'private');
SELECT option_value AS location FROM pg_foreign_table, pg_options_to_table(ftoptions)
WHERE ftrelid = 'delta_staff'::regclass AND option_name = 'location' \gset
CREATE FOREIGN TABLE delta_notes (note text) SERVER guarded OPTIONS (format 'delta', location :'location');
TABLE delta_notes;
ALTER TABLE delta_staff DROP note;
ALTER TABLE delta_staff RENAME ssn TO note;
TABLE delta_notes;
DROP TABLE delta_notes, delta_staff;

\echo == a renamed table that cannot be loaded keeps its foreign table
CALL start_over();
CALL make('before');
TABLE sync;
CALL rename('before', 'after');
UPDATE lake.iceberg_tables SET metadata_location = metadata_location || '.lost' WHERE catalog_name = 'guarded';
SELECT table_name, action, CASE table_name WHEN 'before' THEN detail END FROM sync;
UPDATE lake.iceberg_tables SET metadata_location = left(metadata_location, -5) WHERE catalog_name = 'guarded';
TABLE sync;

\echo == updating only a record blocks no reader
DELETE FROM lake_private.seen_columns WHERE relid = 'hr.after'::regclass;
BEGIN;
TABLE sync;
SELECT mode FROM pg_locks WHERE relation = 'hr.after'::regclass ORDER BY 1;
COMMIT;
SELECT count(*) FROM lake_private.seen_columns WHERE relid = 'hr.after'::regclass;

DROP SCHEMA hr, writer CASCADE;
SELECT count(*) FROM lake_private.seen_tables WHERE server = 'guarded';
SELECT count(*) FROM lake_private.seen_columns WHERE relid NOT IN (SELECT oid FROM pg_class);
DROP SERVER guarded;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'guarded';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'guarded';
DROP ROLE regress_analyst;
