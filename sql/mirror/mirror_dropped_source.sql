-- A mirror that survives its source has the rows that it last showed.
\getenv work LAKE_WORK
\set here :work '/dropped_source'
CREATE SERVER dropped_source FOREIGN DATA WRAPPER lakefdw
    OPTIONS (warehouse :'here', catalog_name 'dropped_source');
CREATE ROLE regress_source_owner;
CREATE ROLE regress_source_landlord;
GRANT USAGE ON FOREIGN SERVER dropped_source TO regress_source_owner;
CREATE SCHEMA kept AUTHORIZATION regress_source_owner;
CREATE SCHEMA doomed AUTHORIZATION regress_source_landlord;
GRANT USAGE, CREATE ON SCHEMA doomed TO regress_source_owner;
SET search_path = doomed, kept;
SET ROLE regress_source_owner;
CREATE TYPE kept.pair AS (id int, n numeric(4,1));
CREATE TABLE keyed (id int PRIMARY KEY, n numeric(4,1));
CREATE TABLE keyless (LIKE keyed);
CREATE TABLE typed OF pair;
CREATE TABLE parted (LIKE keyed INCLUDING ALL) PARTITION BY LIST (id);
CREATE TABLE part1 PARTITION OF parted FOR VALUES IN (1, 3);
CREATE TABLE kept.part2 PARTITION OF parted DEFAULT;
CREATE TABLE ancestor (LIKE keyed);
CREATE TABLE kept.heir () INHERITS (ancestor);
CREATE TABLE kept.names AS SELECT unnest('{keyed,keyless,typed,parted,heir}'::text[]) AS name;
CREATE FUNCTION kept.for_each(command text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  name text;
BEGIN
  FOR name IN TABLE names LOOP
    EXECUTE format(command, name);
  END LOOP;
END $$;
CREATE FUNCTION kept.contents(name text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
BEGIN
  EXECUTE format('SELECT string_agg(r::text, '' '' ORDER BY id) FROM %s_lake r', name) INTO result;
  RETURN result;
END $$;
SELECT FROM for_each('INSERT INTO %s VALUES (1, 1), (2, 2)');
SELECT count(lake.mirror(name, 'dropped_source', name => 'kept.' || name || '_lake')) FROM names;
CALL lake.refresh_mirrors();
SELECT FROM for_each('DELETE FROM %1$s WHERE id = 1; INSERT INTO %1$s VALUES (3, 3)');
CREATE VIEW kept.shown AS
  SELECT name, contents(name),
    name || '_lake' IN (SELECT mirror::text FROM lake.mirrors) AS is_mirror
  FROM names;
TABLE shown;

-- Each way to drop them
BEGIN;
ALTER TABLE keyed ADD note text;
UPDATE keyed SET note = 'new' WHERE id = 2;
DROP TABLE keyed, keyless, typed, parted, heir;
TABLE shown;
ROLLBACK;
BEGIN;
DROP TABLE ancestor CASCADE;
DROP TABLE parted, part1;
SELECT contents('heir'), contents('parted');
ROLLBACK;
BEGIN ISOLATION LEVEL REPEATABLE READ;
DROP TABLE part1, parted;
SELECT contents('parted');
ROLLBACK;
RESET ROLE;
\set VERBOSITY terse
BEGIN;
SET LOCAL ROLE regress_source_landlord;
DROP SCHEMA doomed CASCADE;
RESET ROLE;
TABLE shown;
ROLLBACK;
BEGIN;
DROP OWNED BY regress_source_landlord CASCADE;
TABLE shown;
ROLLBACK;
\set VERBOSITY default
SET ROLE regress_source_owner;

-- Any other cascade is refused unless the mirror is up to date.
DROP TYPE pair CASCADE;
CALL lake.refresh_mirrors('typed');
DROP TYPE pair CASCADE;
TABLE typed_lake;

-- A row that the lake table cannot hold stops the DROP.  Only the owner is told why.
INSERT INTO keyed VALUES (4, 'NaN');
DROP TABLE keyed;
SET ROLE regress_source_landlord;
DROP TABLE keyed;
SET ROLE regress_source_owner;

-- So nothing is written if the mirror goes too.
SET client_min_messages = warning;
BEGIN;
DROP TABLE keyed, keyed_lake;
ROLLBACK;
BEGIN;
DROP TABLE keyed_lake, keyed;
ROLLBACK;
RESET ROLE;
BEGIN;
DROP SCHEMA doomed, kept CASCADE;
ROLLBACK;
BEGIN;
DROP OWNED BY regress_source_owner;
ROLLBACK;
RESET client_min_messages;
SET ROLE regress_source_owner;

-- The rows survive COMMIT, also if no refresh has ever run.
DELETE FROM keyed WHERE id = 4;
CREATE TABLE fresh AS SELECT 5 AS id;
SELECT lake.mirror('fresh', 'dropped_source');
DROP TABLE keyed, fresh;
SELECT contents('keyed'), contents('fresh');

-- A table that is rebuilt under the same name does not take the place of those rows.
DROP TABLE ancestor, heir, keyless, parted;
CREATE TABLE fresh AS SELECT 6 AS id;
SELECT lake.mirror_schema('doomed', 'dropped_source');
ALTER TABLE fresh_lake RENAME TO former_lake;
SELECT lake.mirror_schema('doomed', 'dropped_source');
SELECT contents('fresh'), contents('former');

RESET ROLE;
SET client_min_messages = warning;
DROP SCHEMA doomed, kept CASCADE;
DROP SERVER dropped_source;
DROP ROLE regress_source_owner, regress_source_landlord;
