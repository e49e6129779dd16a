-- A generated id is issued once.
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/clone_ids"
\set warehouse :work '/clone_ids'
\set outcome 'rel, action, rows_removed, rows_added, conflicts, detail'
\set SHOW_CONTEXT never
\pset format unaligned
\pset tuples_only on
SET client_min_messages = warning;
CREATE SERVER clone_ids FOREIGN DATA WRAPPER lakefdw
  OPTIONS (warehouse :'warehouse', catalog_name 'clone_ids');
CREATE SCHEMA clone_ids;
SET search_path = clone_ids;
SET lakefdw.default_server = clone_ids;

-- Siblings, clones of clones and repeated merges
CREATE TABLE t (id serial, big bigint GENERATED ALWAYS AS IDENTITY (CACHE 10), small smallserial,
  down int GENERATED ALWAYS AS IDENTITY (INCREMENT -2 CYCLE), v text) USING iceberg;
INSERT INTO t (v) VALUES ('base');
SELECT lake.clone_table('t', 'a'), lake.clone_table('t', 'b');
SELECT lake.clone_table('a', 'aa');
INSERT INTO t (v) VALUES ('t');
INSERT INTO a (v) VALUES ('a');
INSERT INTO b (v) VALUES ('b');
INSERT INTO aa (v) VALUES ('aa');
SELECT :outcome FROM lake.merge_table('aa');
SELECT :outcome FROM lake.merge_table('a');
SELECT :outcome FROM lake.merge_table('b');
INSERT INTO a (v) VALUES ('a again');
INSERT INTO t (v) VALUES ('t again');
SELECT :outcome FROM lake.merge_table('a');
TABLE t ORDER BY id;

-- Beyond its range, a clone's ids can be the source's.  Nothing overrides that refusal.
CREATE TABLE s (id smallserial, v text) USING iceberg;
SELECT lake.clone_table('s', 'sc');
INSERT INTO sc (v) SELECT 'clone' FROM generate_series(1, 105);
INSERT INTO s (v) VALUES ('source');
SELECT lake.merge_table('sc', 'overwrite', force => true);
SELECT last_value FROM s_id_seq;
UPDATE sc SET id = DEFAULT WHERE id = 101;
SELECT :outcome FROM lake.merge_table('sc', force => true);
INSERT INTO s (v) VALUES ('later') RETURNING id;

-- There is no range after the first quarter, or under a constraint.  Updated ids are not new.
CREATE TABLE k (id smallserial PRIMARY KEY, n serial CHECK (n < 9), v text) USING iceberg;
SELECT setval('k_id_seq', 9000);
INSERT INTO k (v) VALUES ('base');
SELECT lake.clone_table('k', 'kc');
UPDATE k SET v = 'source';
UPDATE kc SET v = 'clone';
INSERT INTO k (v) VALUES ('source') RETURNING *;
INSERT INTO kc (v) VALUES ('clone');
SELECT lake.merge_table('kc', 'skip');
DELETE FROM k WHERE n = 2;
ALTER SEQUENCE k_id_seq CACHE 5;
SELECT lake.merge_table('kc', 'skip');
ALTER SEQUENCE k_id_seq CACHE 1;
SELECT :outcome FROM lake.merge_table('kc', 'skip');

-- Restored rows advance a sequence, but not into the range of a clone.
CREATE TABLE r (id serial, down int GENERATED ALWAYS AS IDENTITY (INCREMENT -2)) USING iceberg;
INSERT INTO r SELECT FROM generate_series(1, 3);
SELECT FROM lake.create_tag('r', 'good');
TRUNCATE r RESTART IDENTITY;
SELECT FROM lake.revert_snapshot('r', ref => 'main');
INSERT INTO r DEFAULT VALUES RETURNING *;
SELECT lake.clone_table('r', 'rc');
TRUNCATE r RESTART IDENTITY;
SELECT FROM lake.rollback_to_snapshot('r', ref => 'good');
INSERT INTO r DEFAULT VALUES RETURNING *;

-- That needs privileges, but only if the sequence is behind.
CREATE ROLE regress_clone_ids;
GRANT USAGE ON SCHEMA clone_ids TO regress_clone_ids;
GRANT ALL ON r TO regress_clone_ids;
SELECT setval('r_id_seq', 1);
SET ROLE regress_clone_ids;
SELECT FROM lake.set_current_snapshot('r', ref => 'good');
RESET ROLE;
GRANT UPDATE ON r_id_seq TO regress_clone_ids;
REVOKE SELECT ON r FROM regress_clone_ids;
SET ROLE regress_clone_ids;
SELECT FROM lake.set_current_snapshot('r', ref => 'good');
RESET ROLE;
SELECT last_value FROM r_id_seq;
GRANT SELECT ON r TO regress_clone_ids;
SET ROLE regress_clone_ids;
SELECT FROM lake.set_current_snapshot('r', ref => 'good');
RESET ROLE;
SELECT nextval('r_id_seq') > max(id) FROM r;
DROP OWNED BY regress_clone_ids;
DROP ROLE regress_clone_ids;

-- Delta Lake, and the sequence of a partitioned table
CREATE TABLE parent (id int GENERATED ALWAYS AS IDENTITY) PARTITION BY LIST (id);
CREATE TABLE d PARTITION OF parent DEFAULT USING delta;
INSERT INTO parent DEFAULT VALUES;
SELECT max(snapshot_id) AS good FROM lake.snapshots('d') \gset
TRUNCATE parent RESTART IDENTITY;
SELECT FROM lake.rollback_to_snapshot('d', :good);
SELECT nextval('parent_id_seq');

-- Ids that have been issued again cause a warning.
CREATE TABLE again (id serial) USING iceberg;
INSERT INTO again SELECT FROM generate_series(1, 3);
TRUNCATE again RESTART IDENTITY;
SELECT FROM lake.create_tag('again', 'bad');
INSERT INTO again DEFAULT VALUES;
SELECT FROM lake.revert_snapshot('again', ref => 'bad');

-- Explicit ids that were there all along do not move the sequence, and none exhausts it.
CREATE TABLE huge (id serial) USING iceberg;
INSERT INTO huge VALUES (DEFAULT), (DEFAULT), (999999), (2147483647);
SELECT FROM lake.create_tag('huge', 'good');
BEGIN;
INSERT INTO huge DEFAULT VALUES;
SELECT nextval('huge_id_seq') FROM lake.rollback_to_snapshot('huge', ref => 'good');
COMMIT;
DELETE FROM huge WHERE id < 9;
ALTER SEQUENCE huge_id_seq RESTART;
SELECT nextval('huge_id_seq') FROM lake.revert_snapshot('huge', ref => 'main');
TRUNCATE huge RESTART IDENTITY;
SELECT nextval('huge_id_seq') FROM lake.rollback_to_snapshot('huge', ref => 'good');
INSERT INTO parent OVERRIDING SYSTEM VALUE VALUES (2147483647);
SELECT max(snapshot_id) AS good FROM lake.snapshots('d') \gset
INSERT INTO parent DEFAULT VALUES;
SELECT nextval('parent_id_seq') FROM lake.rollback_to_snapshot('d', :good);

-- A rollback can leave a damaged snapshot, but must be able to read the ids that remain.
CREATE TABLE damaged (id serial) USING iceberg;
INSERT INTO damaged VALUES (-1), (5);
SELECT snapshot_id AS good FROM lake.refs('damaged') \gset
INSERT INTO damaged VALUES (900), (901), (902);
SELECT string_agg(replace(file_path, 'file://', ''), '') FILTER (WHERE record_count = 3) AS newer,
  string_agg(replace(file_path, 'file://', ''), '') FILTER (WHERE record_count = 2) AS older
FROM lake.files('damaged') \gset
\setenv NEWER :newer
\setenv OLDER :older
\! rm "$NEWER"; mv "$OLDER" "$OLDER.away"
SELECT FROM lake.rollback_to_snapshot('damaged', :good);
\! mv "$OLDER.away" "$OLDER"
SELECT FROM lake.rollback_to_snapshot('damaged', :good);
SELECT nextval('damaged_id_seq');

DROP SCHEMA clone_ids CASCADE;
DROP SERVER clone_ids;
