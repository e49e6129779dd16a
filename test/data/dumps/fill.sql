-- Gives a database every kind of state that a dump or an update must keep, for check.sql.
-- It must work with the previous release too.  The warehouse is the directory :warehouse, but its
-- files name /srv/lake, so that they can be moved.  The schema "twin" has the expected results.

\set path_map /srv/lake= :warehouse
CREATE EXTENSION lakefdw;
CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw
  OPTIONS (warehouse '/srv/lake', path_map :'path_map');
GRANT USAGE ON FOREIGN SERVER lake TO keeper;
GRANT SELECT ON lake.deletion_queue TO reader;
REVOKE EXECUTE ON FUNCTION lake.expire_snapshots FROM PUBLIC;
GRANT EXECUTE ON FUNCTION lake.expire_snapshots TO keeper;
SET lakefdw.deletion_delay = '1d';

-- With these settings of a restore, a missing table gets a placeholder.
BEGIN;
SET LOCAL check_function_bodies = off;
SET LOCAL row_security = off;
CREATE FOREIGN TABLE placeholder (id int) SERVER lake OPTIONS (namespace 'n', table 'placeholder');
COMMIT;

SET ROLE keeper;
CREATE SCHEMA twin;

-- A cloned schema, with changes on both sides, and stored views
CREATE SCHEMA shop;
CREATE TABLE shop.items (id int PRIMARY KEY, price int) USING iceberg;
INSERT INTO shop.items VALUES (1, 10), (2, 20);
SELECT FROM lake.create_tag('shop.items', 'first');
SELECT FROM lake.clone_schema('shop', 'trial');
UPDATE shop.items SET price = 11 WHERE id = 1;
UPDATE trial.items SET price = 22 WHERE id = 2;
CREATE VIEW first_items AS SELECT * FROM lake.at(NULL::shop.items, ref => 'first');
CREATE VIEW item_changes AS
  SELECT _change_type, ("row").* FROM lake.changes(NULL::shop.items, from_ref => 'first');
GRANT SELECT ON first_items TO reader;
GRANT SELECT (id) ON shop.items TO reader;

-- Only its holds keep the files of the second clone in this chain.
CREATE TABLE source USING iceberg AS SELECT 1 AS id;
SELECT FROM lake.clone_table('source', 'child');
INSERT INTO child VALUES (2);
SELECT FROM lake.clone_table('child', 'grandchild');
TRUNCATE source, child;

-- Two dropped tables, of which one has a clone
CREATE TABLE dropped USING iceberg AS SELECT 3 AS id;
CREATE TABLE dropped_source USING iceberg AS SELECT 4 AS id;
SELECT FROM lake.clone_table('dropped_source', 'survivor');
DROP TABLE dropped, dropped_source;

-- A transparent table (since 0.10.0), whose old row the next refresh makes cold
SELECT extversion NOT IN ('0.8.0', '0.9.0') AS has_transparency FROM pg_extension WHERE extname = 'lakefdw' \gset
\if :has_transparency
CREATE TABLE visits (id int, at date, PRIMARY KEY (id, at));
SELECT FROM lake.mirror('visits');
SET client_min_messages = error;
SELECT FROM lake.set_tiering('visits', 'at', '1 year', transparent => true);
SET client_min_messages = warning;
INSERT INTO visits VALUES (1, '2000-01-01'), (2, '2999-01-01');
\endif

-- A tiered mirror with cold rows.  Its queue has a late row, an update and a deletion.
CREATE TABLE readings (id int PRIMARY KEY, at date, value text);
SELECT FROM lake.mirror('readings');
SET client_min_messages = error;  -- It warns that the key covers only hot rows.
SELECT FROM lake.set_tiering('readings', 'at', '1 year', '500 years', transparent => false);
SET client_min_messages = warning;
INSERT INTO readings VALUES (1, '2000-01-01', 'cold'), (2, '2999-01-01', 'hot'), (3, '2999-01-01', 'hot');
CALL lake.refresh_mirrors();
INSERT INTO readings VALUES (4, '1999-01-01', 'late');
UPDATE readings SET value = E'"up\\dated"\n' WHERE id = 2;
DELETE FROM readings WHERE id = 3;

CREATE TABLE twin.readings (LIKE readings);
INSERT INTO twin.readings VALUES (1, '2000-01-01', 'cold');
INSERT INTO twin.readings TABLE readings;
CREATE TABLE twin.item_changes AS TABLE item_changes;
CREATE TABLE twin.clones AS SELECT clone, owner::text, depth, snapshot_id, size FROM lake.clones;
CREATE TABLE twin.history AS SELECT made_current_at, snapshot_id FROM lake.history('shop.items');

RESET ROLE;
CREATE TABLE twin.deletion_queue AS TABLE lake.deletion_queue;
CREATE TABLE twin.table_directories AS TABLE lake.table_directories;
CREATE TABLE twin.saved_state (version text, kind text, entry jsonb);
DO $$
BEGIN
  IF to_regclass('lake.saved_state') IS NOT NULL THEN
    INSERT INTO twin.saved_state SELECT * FROM lake.lakefdw_dump_state();
  END IF;
END
$$;
GRANT SELECT ON ALL TABLES IN SCHEMA twin TO keeper;
