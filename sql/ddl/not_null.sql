-- Plans do not rely on NOT NULL constraints of lake tables.  Needs
-- table_identity.
\pset format unaligned
\pset tuples_only on
\set VERBOSITY terse
SET search_path = ddl;
CALL replace_table('contacts', 'id int, phone text NOT NULL', $$(1, '555')$$);
IMPORT FOREIGN SCHEMA n LIMIT TO (contacts) FROM SERVER ddl INTO ddl;
CREATE FOREIGN TABLE engine (id int, phone text) SERVER ddl OPTIONS (namespace 'n', table 'contacts');
CREATE TABLE book (phone text NOT NULL, id int) PARTITION BY RANGE (id);
CREATE TABLE chapter PARTITION OF book FOR VALUES FROM (0) TO (10) PARTITION BY RANGE (id);
CREATE TABLE appendix PARTITION OF book DEFAULT;
ALTER TABLE chapter ATTACH PARTITION contacts DEFAULT;

-- Every count is 1 once there is a null, although the plan is older.
CREATE VIEW counts AS SELECT
  (SELECT count(*) FROM contacts WHERE phone IS NULL) a,
  (SELECT count(*) FROM contacts WHERE phone IS NOT NULL) b,
  (SELECT count(*) FROM book WHERE phone IS NULL) c,
  (SELECT count(*) FROM book WHERE phone IS NOT NULL) d,
  (SELECT count(*) FROM book WHERE phone = phone) e,
  (SELECT count(*) FROM (SELECT phone FROM contacts UNION ALL SELECT phone FROM appendix) u WHERE phone IS NULL) f,
  (SELECT count(*) FROM (SELECT phone IS NULL FROM book UNION ALL SELECT false FROM appendix) u(n) WHERE n) g,
  (SELECT count(*) FROM engine e JOIN book b ON b.id = e.id AND (b.phone IS NULL OR e.id = 7)) h;
PREPARE counts AS TABLE counts;
EXECUTE counts;
CALL evolve('contacts', '{1,required}', 'false');
INSERT INTO engine VALUES (2, NULL);
EXECUTE counts;
TABLE counts;
SET constraint_exclusion = on;
TABLE counts;
RESET constraint_exclusion;
SELECT (r).id FROM (SELECT c FROM contacts c UNION ALL SELECT c FROM contacts c) u(r) WHERE (r).phone IS NULL;
SELECT id FROM (SELECT id, ROW(phone) FROM book UNION ALL SELECT id, ROW(phone) FROM appendix) u(id, r) WHERE r IS NULL;

-- PostgreSQL 19 uses the constraints for much more, and also within functions that it inlines.
CREATE VIEW simplified AS SELECT
  (SELECT count(phone) FROM contacts) a,
  (SELECT count(phone) FROM book) b,
  (SELECT count(*) FROM contacts WHERE coalesce(phone, '') = '') c,
  (SELECT count(*) FROM book WHERE phone IS DISTINCT FROM '555') d,
  (SELECT count(*) FROM contacts WHERE phone NOT IN (SELECT '7' FROM engine)) e,
  (SELECT count(*) + 1 FROM engine WHERE coalesce(phone, '') NOT IN (SELECT phone FROM contacts)) f,
  (SELECT count(*) FROM engine LEFT JOIN contacts c USING (id) WHERE c.phone IS NULL) g;
CREATE FUNCTION inlined() RETURNS SETOF simplified LANGUAGE sql STABLE AS 'TABLE simplified';
TABLE simplified;
-- This invalidates the relation cache.
GRANT SELECT ON contacts, book TO PUBLIC;
SELECT * FROM inlined();

-- The test is still pushed down, and the heap partition is still excluded.
SELECT line FROM public.explain_lines('SELECT id FROM book WHERE phone IS NULL') line WHERE line ~ 'Scan|Filter';
-- The constraint still applies to new rows.
INSERT INTO contacts VALUES (3, NULL);

-- A table that had no lake partition when it was last planned can acquire one.
SET constraint_exclusion = on;
ALTER TABLE chapter DETACH PARTITION contacts;
SELECT count(*) FROM book WHERE phone IS NULL;
ALTER TABLE chapter ATTACH PARTITION contacts DEFAULT;
SELECT count(*) FROM book WHERE phone IS NULL;
RESET constraint_exclusion;

-- The planner sees a parent before its lake partitions.
BEGIN;
DELETE FROM book WHERE phone IS NOT NULL;
SELECT id FROM book;
ROLLBACK;
DELETE FROM contacts WHERE phone IS NOT NULL RETURNING id;

-- A required column is null in versions from before it was added.
CALL replace_table('grown', 'id int', '(1)');
CALL evolve('grown', '{9}', '{"id": 20, "name": "code", "type": "int", "required": true}');
IMPORT FOREIGN SCHEMA n LIMIT TO (grown) FROM SERVER ddl INTO ddl;
SELECT snapshot_id FROM lake.snapshots('grown') \gset
SET constraint_exclusion = on;
SELECT count(*) FROM lake.at(NULL::grown, snapshot => :snapshot_id) WHERE code IS NULL;
SELECT count(*) FROM lake.at(NULL::grown, snapshot => :snapshot_id) WHERE code IS NOT NULL;

SET client_min_messages = warning;
DROP SCHEMA ddl CASCADE;
DROP SERVER ddl;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'ddl';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'ddl';
