-- Sequences that could duplicate, lose or mix up the rows of a Delta table
\getenv srcdir PG_ABS_SRCDIR
\set name delta_anomalies
\i :srcdir/sql/include/delta.psql
SET client_min_messages = warning;
CREATE PROCEDURE create_delta(name text, columns text DEFAULT 'id int', options text DEFAULT '') LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('CREATE FOREIGN TABLE %I (%s) SERVER delta_anomalies
    OPTIONS (format ''delta'', location %L, create_if_missing ''true'' %s)', name, columns, here(name), options);
END $$;
-- Creates a table in which version n appends the row n.
CREATE PROCEDURE appended(name text, versions int) LANGUAGE plpgsql AS $$
BEGIN
  CALL create_delta(name);
  FOR n IN 1 .. versions LOOP
    COMMIT;
    EXECUTE format('INSERT INTO %I VALUES (%s)', name, n);
  END LOOP;
END $$;
CREATE FUNCTION rows_of(source text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
BEGIN
  EXECUTE format('SELECT string_agg(r::text, '' '' ORDER BY r) FROM %s r', source) INTO result;
  RETURN result;
END $$;
-- Moves all rows, so that the files of a version tell nothing about its rows.
CREATE FUNCTION compact(rel regclass) RETURNS bigint LANGUAGE sql
  RETURN (SELECT added_data_files_count FROM lake.rewrite_data_files(rel, options => '{"rewrite-all": true}'));
CREATE FUNCTION try_pick(name text, version int) RETURNS text LANGUAGE sql
  RETURN left(try(format('SELECT lake.cherrypick_snapshot(%L, %s)', name, version)), 5);
CREATE FUNCTION try_revert(name text, version int) RETURNS text LANGUAGE sql
  RETURN left(try(format('SELECT lake.revert_snapshot(%L, %s)', name, version)), 5);

-- A version records all cherry-picks and reverts of its transaction.
CALL appended('picks', 3);
SELECT lake.rollback_to_snapshot('picks', 1);
SELECT lake.cherrypick_snapshot('picks', v) FROM generate_series(2, 3) v;
SELECT compact('picks');
SELECT try_pick('picks', 2), try_pick('picks', 3), rows_of('picks');
CALL appended('reverts', 2);
DELETE FROM reverts WHERE id = 1;
DELETE FROM reverts WHERE id = 2;
SELECT lake.revert_snapshot('reverts', v) FROM generate_series(3, 4) v;
SELECT try_revert('reverts', 3), try_revert('reverts', 4), rows_of('reverts');

-- A restore cancels the transaction's earlier reverts.
CALL appended('canceled', 2);
SELECT lake.revert_snapshot('canceled', 2), lake.rollback_to_snapshot('canceled', 2), compact('canceled');
SELECT try_pick('canceled', 2), rows_of('canceled');

-- A version can be reverted again if, and only if, its revert has been rolled back.
CALL appended('again', 2);
DELETE FROM again WHERE id = 1;
SELECT lake.revert_snapshot('again', 3);
SELECT lake.rollback_to_snapshot('again', 3);
SELECT lake.revert_snapshot('again', 3);
SELECT compact('again');
SELECT try_revert('again', 3), rows_of('again');
SELECT lake.rollback_to_snapshot('again', 4);
SELECT try_revert('again', 3), rows_of('again');
SELECT lake.rollback_to_snapshot('again', 1);
SELECT try_revert('again', 3), rows_of('again');
BEGIN;
SELECT lake.rollback_to_snapshot('again', 5);
SELECT lake.revert_snapshot('again', 3);
SELECT try_revert('again', 3);
COMMIT;
SELECT try_revert('again', 3), rows_of('again');
CALL appended('twice', 2);
SELECT lake.revert_snapshot('twice', 2);
SELECT lake.rollback_to_snapshot('twice', 2);
SELECT lake.revert_snapshot('twice', 2);
SELECT lake.revert_snapshot('twice', 5);
SELECT compact('twice');
SELECT try_revert('twice', 3), try_revert('twice', 5), try_pick('twice', 2), rows_of('twice');

-- The rows of a reverted append return only by reverting the revert.
CALL appended('both_ways', 2);
SELECT lake.revert_snapshot('both_ways', 2);
SELECT try_pick('both_ways', 2);
SELECT lake.revert_snapshot('both_ways', 3);
SELECT compact('both_ways');
SELECT try_pick('both_ways', 2), rows_of('both_ways');

-- Reverting a restore keeps the later versions.  What it had undone cannot be repeated.
CALL appended('unrestored', 2);
DELETE FROM unrestored WHERE id = 1;
SELECT lake.rollback_to_snapshot('unrestored', 1);
INSERT INTO unrestored VALUES (5);
SELECT lake.revert_snapshot('unrestored', 4);
SELECT compact('unrestored');
SELECT try_revert('unrestored', 4), try_pick('unrestored', 2), rows_of('unrestored');
SELECT lake.revert_snapshot('unrestored', 6);
SELECT rows_of('unrestored');

-- It also brings back a revert that the restore had undone.
CALL appended('revived', 1);
DELETE FROM revived;
SELECT lake.revert_snapshot('revived', 2);
SELECT lake.rollback_to_snapshot('revived', 2);
SELECT lake.revert_snapshot('revived', 4);
SELECT try_revert('revived', 2), rows_of('revived');

-- It conflicts with a concurrent cherry-pick or revert, whichever commits first.
CREATE PROCEDURE commit_summary(name text, version int, key text, value text) LANGUAGE sql
  AS $$CALL commit_as(name, version, jsonb_build_object('commitInfo', jsonb_build_object('lakefdw', jsonb_build_object(key, value))))$$;
CALL appended('picked_first', 2);
SELECT lake.rollback_to_snapshot('picked_first', 1);
CALL appended('unrestored_first', 1);
DELETE FROM unrestored_first;
SELECT lake.revert_snapshot('unrestored_first', 2);
SELECT lake.rollback_to_snapshot('unrestored_first', 2);
CALL appended('unreverted', 1);
SELECT lake.revert_snapshot('unreverted', 1);
\set VERBOSITY sqlstate
BEGIN;
SELECT lake.revert_snapshot('picked_first', 3);
CALL commit_summary('picked_first', 4, 'source-snapshot-id', '2');
COMMIT;
BEGIN;
SELECT lake.revert_snapshot('unrestored_first', 2);
CALL commit_summary('unrestored_first', 5, 'lakefdw.reverted-snapshot-id', '4');
COMMIT;
-- A range conflicts with the revert of any of its versions.
CALL appended('overlapped', 3);
BEGIN;
SELECT lake.revert_snapshot('overlapped', 1, 3);
CALL commit_summary('overlapped', 4, 'lakefdw.reverted-snapshot-id', '2');
COMMIT;
-- Reverting a revert conflicts with a cherry-pick.
BEGIN;
SELECT lake.revert_snapshot('unreverted', 2);
CALL commit_summary('unreverted', 3, 'source-snapshot-id', '1');
COMMIT;
\set VERBOSITY default

-- A restore cannot be reverted after a cherry-pick, and a cherry-pick cannot be cherry-picked.
CALL appended('repeated', 2);
SELECT lake.rollback_to_snapshot('repeated', 1);
SELECT lake.cherrypick_snapshot('repeated', 2);
BEGIN;
SELECT compact('repeated');
SELECT try_revert('repeated', 3);
ROLLBACK;
SELECT lake.rollback_to_snapshot('repeated', 2);
SELECT compact('repeated');
SELECT try_pick('repeated', 4), rows_of('repeated');

-- The number of an uncommitted version may go to another writer's commit.
BEGIN;
INSERT INTO repeated VALUES (9);
SELECT lake.set_properties('repeated', '{"a": "b"}');
SELECT try($$SELECT lake.revert_snapshot('repeated', 7)$$);
ROLLBACK;

-- A revert conflicts with a concurrent restore, which may have returned the same rows.
CALL appended('raced', 1);
DELETE FROM raced;
SELECT a FROM actions('raced', 1) a WHERE a ? 'add' \gset
BEGIN;
SELECT lake.revert_snapshot('raced', 2);
CALL commit_as('raced', 3, '{"commitInfo": {"operation": "RESTORE", "operationParameters": {"version": 1}}}', :'a');
\set VERBOSITY sqlstate
COMMIT;
\set VERBOSITY default
SELECT rows_of('raced');

-- A transaction can roll back past a required column and then write rows.
CALL appended('narrowed', 1);
ALTER TABLE narrowed ADD required text NOT NULL DEFAULT 'r';
BEGIN;
INSERT INTO narrowed VALUES (2, 'gone');
ALTER TABLE narrowed ALTER required DROP NOT NULL;
SELECT lake.rollback_to_snapshot('narrowed', 1);
INSERT INTO narrowed VALUES (3, 's');
COMMIT;
SELECT rows_of('narrowed'), try_revert('narrowed', 3);

-- Two spellings of a location are one table.
CALL appended('spelled', 2);
\set other 'file://' :here '/x/..//spelled/'
CREATE FOREIGN TABLE respelled () SERVER delta_anomalies OPTIONS (format 'delta', location :'other');
BEGIN;
DELETE FROM spelled WHERE id = 1;
UPDATE respelled SET id = id + 10;
COMMIT;
BEGIN ISOLATION LEVEL SERIALIZABLE;
SELECT rows_of('respelled');
UPDATE spelled SET id = id + 10;
COMMIT;
SELECT rows_of('spelled');

-- A pin does not move to a recreated table that has the same version number.
CALL appended('pinned', 1);
CALL create_delta('successor');
INSERT INTO successor VALUES (100);
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT rows_of('pinned');
\! rm -r "$HERE"/pinned && cp -a "$HERE"/successor "$HERE"/pinned
SELECT left(attempt('SELECT * FROM pinned'), 5);
COMMIT;
SELECT rows_of('pinned');

-- A transaction can still recreate a table itself, as the file catalog allows.
\set files :here '/files'
\! mkdir -m 777 "$HERE"/files
CREATE SERVER recreating FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse :'files');
BEGIN ISOLATION LEVEL REPEATABLE READ;
SELECT try($$CREATE FOREIGN TABLE f (id int) SERVER recreating OPTIONS (namespace 'n', "table" 'f', create_if_missing 'true'); TABLE f$$)
  FROM generate_series(1, 2);
COMMIT;
DROP SERVER recreating;

-- A commit that changes data must not remove files from an append-only table.
CALL appended('growing', 2);
SELECT lake.set_properties('growing', '{"delta.appendOnly": "true"}');
BEGIN;
INSERT INTO growing VALUES (3);
SELECT try($$SELECT compact('growing')$$);
ROLLBACK;
SELECT compact('growing');

-- A commit beyond the highest version would be invisible.
CALL create_delta('endless');
SELECT put_file(here('endless/_delta_log/04611686018427387903.checkpoint.a.json'), get_file(log_file('endless', 0)));
INSERT INTO endless VALUES (1);

-- An empty Hudi replace commit does not say which files are obsolete.
\! cp -a "$LAKE_DIR"/hudi/cow "$HERE"/hudi && truncate -s 0 "$HERE"/hudi/.hoodie/timeline/*.replacecommit
SELECT left(attempt($$CALL map('hudi', 'hudi', format => 'hudi')$$), 25);

DROP SCHEMA delta_anomalies CASCADE;
DROP SERVER delta_anomalies;
