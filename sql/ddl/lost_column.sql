-- A column that another engine has dropped fails only the statements that use it.  The table "engine"
-- stands for that engine.
\pset format unaligned
\pset tuples_only on
\set VERBOSITY sqlstate
SET client_min_messages = warning;
CREATE SCHEMA lost_column;
SET search_path = lost_column;
CREATE FOREIGN TABLE engine (id int NOT NULL, gone int NOT NULL, note text) SERVER lake OPTIONS (create_if_missing 'true');
INSERT INTO engine VALUES (1, 10, 'a'), (2, 20, 'b');
SELECT snapshot_id AS first FROM lake.refs('engine') \gset
CREATE FOREIGN TABLE t () SERVER lake OPTIONS ("table" 'engine');
ALTER TABLE t OPTIONS (primary_key 'id');
CREATE VIEW everything AS TABLE t;
PREPARE total AS SELECT sum(gone) FROM t;
PREPARE counted AS SELECT count(gone) FROM t;
PREPARE filtered AS SELECT count(*) FROM t WHERE gone = 10;
EXECUTE total;
EXECUTE counted;
EXECUTE filtered;
ALTER TABLE engine DROP gone;

\echo == statements that use it
EXECUTE total;
EXECUTE counted;
EXECUTE filtered;
TABLE t;
SELECT t FROM t;
SELECT count(gone) FROM t;
SELECT max(gone) FROM t;
SELECT count(*) FROM t WHERE gone IS NULL;
SELECT id FROM t ORDER BY gone LIMIT 1;
SELECT gone, count(*) FROM t GROUP BY 1;
SELECT a.id FROM t a JOIN t b ON a.id = b.gone;
INSERT INTO t VALUES (3, 30, 'c');
UPDATE t SET gone = 1;
UPDATE t SET note = gone;
DELETE FROM t WHERE gone = 10;
DELETE FROM t RETURNING *;
INSERT INTO t (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET note = t.gone;
INSERT INTO t (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET note = 'x' RETURNING gone;

\echo == statements that do not
SELECT count(*) FROM t;
SELECT id, note FROM everything ORDER BY id;
ANALYZE t;
INSERT INTO t (id, note) VALUES (3, 'c');
INSERT INTO t (id, note) SELECT id + 10, note FROM t;
INSERT INTO t (note) VALUES ('the other constraints hold');
UPDATE t SET note = 'B' WHERE id = 2;
DELETE FROM t WHERE id > 10;
INSERT INTO t (id, note) VALUES (1, 'A') ON CONFLICT (id) DO UPDATE SET note = excluded.note;
SELECT FROM lake.merge($$MERGE INTO t USING (VALUES (3), (4)) s (id) ON t.id = s.id
  WHEN MATCHED THEN UPDATE SET note = 'C' WHEN NOT MATCHED THEN INSERT (id) VALUES (s.id)$$);
SELECT id, note FROM t ORDER BY id;
SELECT count(*) > 0 FROM lake.history('t');
SELECT FROM lake.revert_snapshot('t', (SELECT snapshot_id FROM lake.refs('t')));
SELECT id, note FROM t ORDER BY id;
SELECT * FROM lake.at(NULL::t, snapshot => :first) ORDER BY id;
SELECT FROM lake.rollback_to_snapshot('t', :first);
SELECT id, note FROM t ORDER BY id;

\echo == the list shows it, until the table is synchronized
SELECT table_name, error FROM lake.table_list WHERE schema_name = 'lost_column' ORDER BY 1;
DROP VIEW everything;
SELECT * FROM lake.sync_table('t', drop_columns => true);
SELECT table_name, error FROM lake.table_list WHERE schema_name = 'lost_column' ORDER BY 1;

\echo == cached plans that fetch members, and a column with a default
CREATE TYPE point2 AS (x int, y int);
CREATE FOREIGN TABLE nested_engine (id int, p point2, doc jsonb, unit text) SERVER lake OPTIONS (create_if_missing 'true');
INSERT INTO nested_engine VALUES (1, (1, 2), '{"a": 3}', 'kg');
CREATE FOREIGN TABLE nested (id int, p point2, doc jsonb, unit text DEFAULT 'kg') SERVER lake OPTIONS ("table" 'nested_engine');
PREPARE of_struct AS SELECT (p).x FROM nested;
PREPARE of_document AS SELECT doc ->> 'a' FROM nested;
PREPARE in_condition AS SELECT id FROM nested WHERE (p).x + id = 2;
EXECUTE of_struct;
EXECUTE of_document;
EXECUTE in_condition;
ALTER TABLE nested_engine DROP p, DROP doc, DROP unit;
EXECUTE of_struct;
EXECUTE of_document;
EXECUTE in_condition;
INSERT INTO nested (id, unit) VALUES (2, 'kg');
INSERT INTO nested (id) VALUES (3);
COPY nested (id) FROM stdin;
4
\.
SELECT id FROM nested ORDER BY 1;
CREATE TABLE delta_engine (id int, unit text) USING delta WITH (server = 'lake', "delta.columnMapping.mode" = 'name');
SELECT option_value AS location FROM pg_foreign_table, pg_options_to_table(ftoptions)
WHERE ftrelid = 'delta_engine'::regclass AND option_name = 'location' \gset
CREATE FOREIGN TABLE delta () SERVER lake OPTIONS (format 'delta', location :'location');
ALTER TABLE delta_engine DROP unit;
SELECT _change_type FROM lake.changes(NULL::delta, identifier_columns => '{unit}');
SELECT :'LAST_ERROR_MESSAGE' LIKE '%does not exist in the lake table' AS blames_the_lake;
DROP SCHEMA lost_column CASCADE;
