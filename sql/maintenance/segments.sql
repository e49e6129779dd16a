-- History segments: what reaches them, when they expire, and what happens without them
\getenv work LAKE_WORK
\! mkdir -m 777 "$LAKE_WORK/segments"
\set warehouse :work '/segments'
\set VERBOSITY sqlstate
\pset format unaligned
\pset tuples_only on
CREATE SERVER segments FOREIGN DATA WRAPPER lakefdw
  OPTIONS (warehouse :'warehouse', catalog_name 'segments');
CREATE SCHEMA segments;
SET search_path = segments;
SET lakefdw.default_server = segments;
SET client_min_messages = warning;
CREATE FUNCTION head(rel regclass) RETURNS bigint
  RETURN (SELECT snapshot_id FROM lake.refs(rel) WHERE name = 'main');
CREATE FUNCTION moment() RETURNS timestamptz
  RETURN (SELECT clock_timestamp() - interval '5 ms' FROM pg_sleep(0.01));
CREATE FUNCTION has_segments(rel regclass) RETURNS boolean
  RETURN EXISTS (SELECT FROM lake.properties(rel) WHERE key = 'lakefdw.history-index');
CREATE SEQUENCE ids START 100;
CREATE PROCEDURE work(rel regclass, commits int = 12) LANGUAGE plpgsql AS $$
BEGIN
  FOR i IN 1..commits LOOP
    EXECUTE format('INSERT INTO %s VALUES (nextval(''ids''), 0)', rel);
    COMMIT;
    CALL lake.maintain(rel);
  END LOOP;
END $$;

-- A retention lifts the limit only if it is not accompanied by that property.
CREATE TABLE t (id int PRIMARY KEY, v int) USING iceberg;
SELECT FROM lake.set_properties('t', '{"history.expire.max-snapshot-age-ms": "86400000"}');
SELECT value FROM lake.properties('t') WHERE key = 'lakefdw.snapshot-limit';
SELECT FROM lake.set_properties('t', '{"lakefdw.snapshot-limit": "0"}');
SELECT FROM lake.set_properties('t', '{"lakefdw.snapshot-limit": "2"}');
SELECT FROM lake.set_properties('t', '{"lakefdw.history-index": "0 0 history-x"}');
SELECT FROM lake.unset_properties('t', '{lakefdw.history-index}');

CREATE TABLE u (id int, v int) USING iceberg;
SELECT FROM lake.set_properties('u', '{"lakefdw.snapshot-limit": "2"}');
SELECT moment() AS empty \gset
INSERT INTO t VALUES (1, 1), (2, 2);
INSERT INTO u VALUES (1, 1);
SELECT head('t') AS good, moment() AS evening \gset
BEGIN;
UPDATE t SET v = -1;
INSERT INTO u VALUES (2, -1);
COMMIT;
SELECT head('t') AS bad, moment() AS morning \gset
SELECT FROM lake.create_branch('t', 'b');
SET lakefdw.branch = b;
INSERT INTO t VALUES (3, 10);
RESET lakefdw.branch;
CALL work('t');
ALTER TABLE t ADD w int DEFAULT 7;
CALL work('t');
CALL work('u');

-- Reading
SELECT snapshots < 10, history_since BETWEEN :'empty' AND :'evening' FROM lake.table_health('t');
SELECT count(*), count(DISTINCT snapshot_id) FROM lake.snapshots('t') WHERE operation = 'append';
SELECT count(snapshot_id) = (SELECT count(*) FROM lake.ancestors_of('t')), bool_and(is_current_ancestor)
FROM lake.history('t');
SELECT count(*) FROM lake.preview_rollback('t', :good) WHERE operation = 'append';
SELECT count(*) FROM lake.history_graph('t') line WHERE line ~ (:'bad' || ' +overwrite');
SELECT count(*) FROM lake.at(NULL::t, as_of => :'empty');
SELECT count(*) FROM lake.at(NULL::t, as_of => '2020-01-01');
SELECT count(*) FROM lake.at(NULL::t, 1);
SELECT sum(v) FROM lake.at(NULL::t, as_of => :'evening');
SELECT count(*) FROM lake.changes(NULL::u);
SELECT count(*) FROM lake.changes(NULL::u, net => true);
SELECT count(*) FROM lake.changes(NULL::t, :good, :bad);

-- Undoing and merging
CREATE VIEW state AS SELECT count(*), sum(v) AS v, sum(w) AS w, (SELECT sum(v) FROM u) AS u FROM t;
BEGIN;
SAVEPOINT s;
SELECT count(*) FROM lake.revert_snapshot('t', :bad, cascade => true);
TABLE state;
ROLLBACK TO s;
SELECT sum(rows_removed) FROM lake.revert_schema('segments', :'evening', :'morning');
TABLE state;
ROLLBACK TO s;
SELECT FROM lake.rollback_schema('segments', :'evening');
TABLE state;
SELECT FROM lake.cherrypick_snapshot('u', since => :'morning');
SELECT count(*), sum(v) FROM u;
ROLLBACK;
SELECT rows_added FROM lake.merge_branch('t', 'b');
SELECT FROM lake.drop_branch('t', 'b');
TABLE state;
DROP VIEW state;

-- A clone has a history of its own, which its merge reads.
SELECT FROM lake.clone_table('u', 'u_copy');
SELECT has_segments('u_copy');
UPDATE u_copy SET v = 5 WHERE id = 2;
CALL work('u_copy');
CALL work('u');
SELECT has_segments('u_copy');
SELECT rows_added, rows_removed FROM lake.merge_table('u_copy');

-- What tags, clones and foreign tables select outlives its segment.
SELECT FROM lake.clone_table('t', 't_past', as_of => :'evening');
CREATE FOREIGN TABLE by_id () SERVER segments OPTIONS (table 't', snapshot :'bad');
CREATE FOREIGN TABLE by_time () SERVER segments OPTIONS (table 't', as_of :'evening');
SELECT FROM lake.expire_snapshots('t', snapshot_ids => ARRAY[:bad]);
SELECT cardinality(expired_snapshot_ids) > 24 FROM lake.expire_snapshots('t', now(), dry_run => true);
SELECT FROM lake.set_properties('t', '{"history.expire.max-snapshot-age-ms": "0"}');
CALL lake.maintain('t');
SELECT sum(v), has_segments('t') FROM by_time;
DROP FOREIGN TABLE by_time;
CALL lake.maintain('t');
CALL lake.maintain('t');
SELECT kept FROM lake.process_deletions('segments');
SELECT has_segments('t'), (SELECT sum(v) FROM by_id), (SELECT sum(v) FROM t_past);
SELECT count(*) FROM lake.remove_orphan_files('t');

-- The version before a rollback ages from that rollback.
CREATE TABLE r (id int, v int) USING iceberg;
SELECT FROM lake.set_properties('r', '{"lakefdw.snapshot-limit": "2"}');
INSERT INTO r VALUES (1, 1);
SELECT head('r') AS first \gset
INSERT INTO r VALUES (2, 2);
SELECT head('r') AS tip, moment() AS idle \gset
SELECT FROM lake.rollback_to_snapshot('r', :first);
CALL work('r');
SELECT FROM lake.expire_snapshots('r', :'idle');
SELECT kept FROM lake.process_deletions('segments');
SELECT sum(v) FROM lake.at(NULL::r, :tip);

-- Only the server's owner can give up the last hour.
CREATE ROLE regress_segments;
GRANT USAGE ON FOREIGN SERVER segments TO regress_segments;
GRANT USAGE ON SCHEMA segments TO regress_segments;
ALTER TABLE r OWNER TO regress_segments;
SELECT FROM lake.set_properties('r', '{"history.expire.max-snapshot-age-ms": "0"}');
CALL work('r');
SELECT sum(v) FROM lake.at(NULL::r, :first);

-- The deletion delay begins when a segment expires, since a backup can have that segment.
SET lakefdw.deletion_delay = '1h';
CREATE TABLE d (id int, v int) USING iceberg;
SELECT FROM lake.set_properties('d', '{"lakefdw.snapshot-limit": "1"}');
CALL work('d', 80);
SELECT count(*) FROM lake.deletion_queue WHERE table_name = 'd' AND kind = 'manifest list';
SELECT moment() AS noon \gset
SELECT FROM lake.expire_snapshots('d', now(), retain_last => 70);
SELECT count(*) BETWEEN 70 AND 72 FROM lake.snapshots('d');
SELECT bool_and(queued_at > :'noon') FROM lake.deletion_queue
WHERE table_name = 'd' AND kind = 'manifest list';

-- A dropped table can return with its history, and otherwise leaves no file.
DROP TABLE d;
SELECT FROM lake.undrop_table('d');
RESET lakefdw.deletion_delay;
SELECT kept FROM lake.process_deletions('segments');
SELECT bool_and((SELECT sum(v) FROM lake.at(NULL::d, snapshot_id)) = 0), count(*) >= 70
FROM lake.snapshots('d');
DROP TABLE d;
SELECT kept FROM lake.process_deletions('segments');
\! find "$LAKE_WORK"/segments/segments*/d* -type f | wc -l

-- Damage fails only the statements that need the file.  Deletions wait; see needed_files.sql.
SET client_min_messages = error;
CREATE TABLE x (id int, v int) USING iceberg;
SELECT FROM lake.set_properties('x', '{"lakefdw.snapshot-limit": "4"}');
INSERT INTO x VALUES (1, 1);
SELECT head('x') AS first \gset
CALL work('x');
\! for f in "$LAKE_WORK"/segments/segments*/x*/metadata/history-*.gz; do echo damaged >"$f"; done
\! rm "$(ls "$LAKE_WORK"/segments/segments*/x*/metadata/history-*.files | head -1)"
SELECT sum(v) FROM lake.at(NULL::x, :first);
CALL work('x');
SELECT rows_removed FROM lake.revert_snapshot('x', ref => 'main');
SELECT count(*) FROM lake.remove_orphan_files('x');
SELECT FROM lake.expire_snapshots('x', now());
SELECT has_segments('x'), count(*) > 0 FROM lake.remove_orphan_files('x');

-- Without its index, the older history is lost, and a new one begins.
SELECT head('x') AS first \gset
CALL work('x');
\! for f in "$LAKE_WORK"/segments/segments*/x*/metadata/history-*.index; do echo damaged index >"$f"; done
SELECT sum(v) FROM lake.at(NULL::x, :first);
SELECT head('x') AS first \gset
CALL work('x');
SELECT sum(v) FROM lake.at(NULL::x, :first);

SELECT FROM lake.expire_snapshots('x');
DROP SCHEMA segments CASCADE;
DROP SERVER segments;
DROP ROLE regress_segments;
