-- Merging into a source that has been altered, and what a merge leaves reachable
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/clone_follow"
\set warehouse :work '/clone_follow'
\set outcome 'rel, action, rows_removed, rows_added, conflicts, detail'
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
SET client_min_messages = warning;
CREATE SERVER clone_follow FOREIGN DATA WRAPPER lakefdw
  OPTIONS (warehouse :'warehouse', catalog_name 'clone_follow');
CREATE SCHEMA clone_follow;
SET search_path = clone_follow;
SET lakefdw.default_server = clone_follow;

-- Both sides give their first new column the same field id.
CREATE ROLE regress_clone_follow;
GRANT USAGE ON FOREIGN SERVER clone_follow TO regress_clone_follow;
GRANT ALL ON SCHEMA clone_follow TO regress_clone_follow;
SET ROLE regress_clone_follow;
CREATE TABLE t (id serial PRIMARY KEY, a text, b text, n int, gone int, again int) USING iceberg;
INSERT INTO t SELECT -g, 'a', 'b', g, g, g FROM generate_series(1, 4) g;
SELECT lake.clone_table('t', 'c');
CREATE VIEW v AS SELECT a FROM c;
CREATE VIEW obstacle AS SELECT gone FROM c;
ALTER TABLE c ADD own text DEFAULT 'own';
UPDATE c SET a = 'clone' WHERE id IN (-1, -2);
DELETE FROM c WHERE id = -3;
INSERT INTO c (a, n, again) VALUES ('new', 50, 50);
ALTER TABLE t ADD added int NOT NULL DEFAULT 7, DROP gone, DROP again, ALTER n TYPE bigint,
  ALTER id TYPE bigint, ALTER b SET DEFAULT 'default', ADD CHECK (n < 100);
ALTER TABLE t ADD again int;
ALTER TABLE t RENAME a TO x;
ALTER TABLE t RENAME b TO a;
ALTER TABLE t RENAME x TO b;
ALTER TABLE t RENAME id TO key;
ALTER TABLE t OPTIONS (partition_by 'bucket(2, key)', sort_by 'n');
UPDATE t SET b = 'source' WHERE key = -2;
SELECT * FROM lake.conflicts(NULL::c);
SELECT lake.merge_table('c', 'skip');
SELECT lake.merge_table('c', 'skip', force => true);
DROP VIEW obstacle;
SELECT * FROM lake.merge_table('c', 'skip', force => true) \gset
SELECT to_jsonb(t) FROM t ORDER BY key;
SELECT to_jsonb(c) FROM c EXCEPT SELECT to_jsonb(t) FROM t;
TABLE v ORDER BY 1;
SELECT action, previous_snapshot_id = :current_snapshot_id FROM lake.merge_table('c');

-- Both previous states remain, but the clone's cannot be merged twice.
SELECT key, b FROM lake.at(NULL::t, snapshot => :previous_snapshot_id) ORDER BY 1;
SELECT lake.undrop_table('c_before_merge');
TABLE c_before_merge ORDER BY id;
SELECT * FROM lake.conflicts(NULL::c_before_merge);
SELECT lake.merge_table('c_before_merge');
RESET ROLE;

-- Changed rows must still fit.
INSERT INTO c (n) VALUES (99);
\set VERBOSITY terse
BEGIN;
SAVEPOINT s;
ALTER TABLE t ADD CHECK (n < 99);
SELECT lake.merge_table('c');
ROLLBACK TO s;
ALTER TABLE t ALTER b SET NOT NULL;
SELECT lake.merge_table('c');
ROLLBACK TO s;
ALTER TABLE t ALTER a TYPE varchar(2);
SELECT lake.merge_table('c');
ROLLBACK TO s;
\set VERBOSITY default
ALTER TABLE t ALTER added TYPE text;
SELECT lake.merge_table('c');
ROLLBACK TO s;
ALTER TABLE t DROP CONSTRAINT t_pkey;
ALTER TABLE t ADD r float8 DEFAULT random();
SELECT lake.merge_table('c');
ROLLBACK TO s;
ALTER TABLE t RENAME a TO z;
ALTER TABLE c ADD z text;
SELECT lake.merge_table('c');
ROLLBACK;
SELECT :outcome FROM lake.merge_table('c');

-- A clone without changes follows any change.
ALTER TABLE t ALTER added TYPE text, ALTER key DROP DEFAULT, ALTER a TYPE varchar(9);
DROP SEQUENCE t_id_seq;
ALTER TABLE t ALTER key ADD GENERATED ALWAYS AS IDENTITY (START 500000);
ALTER TABLE t ADD s serial, ADD twice bigint GENERATED ALWAYS AS (n * 2) STORED;
SELECT :outcome FROM lake.merge_table('c');
INSERT INTO c (n) VALUES (8) RETURNING key, s, twice, added;
ALTER TABLE t DROP twice, DROP s;
SELECT :outcome FROM lake.merge_table('c');

-- With a key, rows keep the values that the source has computed, and new rows get theirs.
CREATE TABLE k (id int PRIMARY KEY, n int) USING iceberg;
INSERT INTO k SELECT g, g FROM generate_series(1, 5) g;
SELECT FROM lake.create_tag('k', 'loaded');
DELETE FROM k WHERE id = 5;
SELECT previous_snapshot_id AS deletion FROM lake.rollback_to_snapshot('k', ref => 'loaded') \gset
SELECT lake.clone_table('k', 'kc');
UPDATE kc SET n = 10 WHERE id = 1;
DELETE FROM kc WHERE id IN (2, 3);
INSERT INTO kc VALUES (6, 6), (7, 7);
ALTER TABLE k ADD s serial, ADD r float8 DEFAULT random(), ADD twice int GENERATED ALWAYS AS (n * 2) STORED;
UPDATE k SET n = 30 WHERE id = 3;
INSERT INTO k VALUES (6, 6);
CREATE TABLE filled AS TABLE k;
SELECT rows_removed, conflicts FROM lake.cherrypick_snapshot('k', :deletion);
BEGIN;
ALTER TABLE kc ADD own int DEFAULT 1;
INSERT INTO kc VALUES (8, 8);
SELECT :outcome FROM lake.merge_table('kc', 'overwrite');
COMMIT;
SELECT id, k.n, k.s, k.twice, own, k.r IS NOT NULL, k.r = f.r FROM k LEFT JOIN filled f USING (id) ORDER BY 1;

-- The clone's last committed state remains, and shows the conflicts that were overwritten.
SELECT lake.undrop_table('kc_before_merge');
TABLE kc_before_merge ORDER BY 1;
SELECT * FROM lake.conflicts(NULL::kc_before_merge);

-- A source without a key, which was empty
CREATE TABLE e (n int) USING iceberg;
SELECT lake.clone_table('e', 'ec');
INSERT INTO ec VALUES (1), (2);
ALTER TABLE e ADD d int DEFAULT 7;
SELECT :outcome FROM lake.merge_table('ec');
UPDATE ec SET n = 3 WHERE n = 2;
ALTER TABLE e OPTIONS (format_version '3');
ALTER TABLE e ADD f int DEFAULT 8;
INSERT INTO e VALUES (4);
SELECT :outcome FROM lake.merge_table('ec');
TABLE e ORDER BY n;

-- A clone of the past keeps its rows, and the hint restores them.
SELECT FROM lake.create_tag('e', 'good');
DELETE FROM e;
SELECT lake.clone_table('e', 'past', ref => 'good');
DO $$
DECLARE hint text;
BEGIN
  PERFORM lake.merge_table('past');
EXCEPTION WHEN object_not_in_prerequisite_state THEN
  GET STACKED DIAGNOSTICS hint = PG_EXCEPTION_HINT;
  EXECUTE substring(hint FROM 'SELECT lake.rollback.*\)');
END$$;
SELECT count(*) FROM e NATURAL JOIN past;

-- Renamed tables are paired with their sources.
CREATE SCHEMA follow_shop;
CREATE TABLE follow_shop.a (n int) USING iceberg;
CREATE TABLE follow_shop.b (n int) USING iceberg;
SELECT FROM lake.clone_schema('follow_shop', 'follow_trial');
INSERT INTO follow_trial.a VALUES (1);
INSERT INTO follow_trial.b VALUES (1), (2);
ALTER TABLE follow_trial.a RENAME TO x;
ALTER TABLE follow_shop.b RENAME TO y;
SELECT :outcome FROM lake.merge_schema('follow_trial');
SELECT lake.undrop_table('follow_trial.x_before_merge');
SELECT :outcome FROM lake.merge_schema('follow_trial');
DROP SCHEMA follow_shop, follow_trial CASCADE;

DROP SCHEMA clone_follow CASCADE;
DROP SERVER clone_follow;
DROP ROLE regress_clone_follow;
