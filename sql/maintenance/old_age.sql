-- Branches, clones, tags and changelogs that outlive the table's retention
\getenv srcdir PG_ABS_SRCDIR
\set test old_age
\i :srcdir/sql/include/undo.psql
SET client_min_messages = warning;
CREATE PROCEDURE on_branch(branch text, statement text) LANGUAGE plpgsql AS $$
BEGIN
  PERFORM set_config('lakefdw.branch', branch, true);
  EXECUTE statement;
  PERFORM set_config('lakefdw.branch', '', true);
END $$;
-- Lets the retention pass.
CREATE PROCEDURE grow_old(rel regclass) LANGUAGE plpgsql AS $$
BEGIN
  PERFORM lake.set_properties(rel, '{"history.expire.max-snapshot-age-ms": "0"}'), moment();
  COMMIT;
  PERFORM lake.expire_snapshots(rel);
  COMMIT;
  PERFORM lake.process_deletions('old_age');
  PERFORM lake.unset_properties(rel, '{history.expire.max-snapshot-age-ms}');
END $$;
CREATE FUNCTION rows(rel regclass) RETURNS text
  RETURN try(format('SELECT string_agg(t::text, '' '' ORDER BY t) FROM %s t', rel));
CREATE FUNCTION merged(rel regclass, branch text, force boolean = false) RETURNS text
  RETURN try(format('SELECT rows(%L) FROM lake.merge_branch(%1$L, %L, force => %L)', rel, branch, force));
CREATE FUNCTION bases(rel regclass) RETURNS text
  RETURN (SELECT string_agg(key, ' ' ORDER BY key) FROM lake.properties(rel) WHERE key ~ 'branch-base');

-- An old branch merges, again and again.  Only its own commits and its base stay.
CREATE TABLE k (id int PRIMARY KEY, v int) USING iceberg;
INSERT INTO k VALUES (1, 1), (2, 2);
SELECT FROM lake.create_branch('k', 'b');
CALL on_branch('b', 'UPDATE k SET v = 9 WHERE id = 1');
CALL on_branch('b', 'INSERT INTO k VALUES (5, 5)');
INSERT INTO k VALUES (3, 3);
INSERT INTO k VALUES (4, 4);
UPDATE k SET v = 7 WHERE id = 2;
CALL grow_old('k');
SELECT count(*) FROM lake.snapshots('k');
BEGIN;
UPDATE k SET v = 8 WHERE id = 1;
SELECT * FROM lake.conflicts(NULL::k, merge => 'b');
SELECT conflicts FROM lake.merge_branch('k', 'b', on_conflict => 'skip');
SELECT * FROM lake.conflicts(NULL::k, merge => 'b');
ROLLBACK;
SELECT rows('k') FROM lake.merge_branch('k', 'b');
DELETE FROM k WHERE id = 5;
UPDATE k SET v = 0 WHERE id = 1;
INSERT INTO k VALUES (6, 6);
CALL on_branch('b', 'DELETE FROM k WHERE id = 3');
ALTER TABLE k ADD w int DEFAULT 1;
CALL grow_old('k');
SELECT merged('k', 'b');

-- A branch of that branch publishes both, and a clone has neither.
SELECT FROM lake.create_branch('k', 'c', ref => 'b');
CALL on_branch('c', 'DELETE FROM k WHERE id = 4');
SELECT lake.drop_branch('k', 'b');
CALL grow_old('k');
SELECT merged('k', 'c'), bases('k'), bases(lake.clone_table('k', 'k_copy'));
DROP TABLE k_copy;

-- Without the record, as for another engine's branch, the base expires.
SELECT FROM lake.unset_properties('k', '{lakefdw.branch-base.c}');
SELECT merged('k', 'c');
CALL grow_old('k');
SELECT count(*) FROM lake.snapshots('k');

-- So it does if the branch's own retention ends.
SELECT FROM lake.create_branch('k', 'short', max_snapshot_age => '1 ms');
CALL on_branch('short', 'DELETE FROM k WHERE id = 1');
CALL on_branch('short', 'DELETE FROM k WHERE id = 2');
INSERT INTO k VALUES (7, 7);
CALL grow_old('k');
SELECT merged('k', 'short');

-- Without a key, an expired commit might have been a cherry-pick.  This branch began empty.
CREATE TABLE n (id int) USING iceberg;
SELECT FROM lake.create_branch('n', 'b');
CALL on_branch('b', 'INSERT INTO n VALUES (1)');
INSERT INTO n VALUES (2);
INSERT INTO n VALUES (3);
CALL grow_old('n');
SELECT merged('n', 'b'), merged('n', 'b', force => true);

-- With one, expiration records the cherry-picks, so that a deleted row does not return.
CREATE TABLE picks (id int PRIMARY KEY) USING iceberg;
INSERT INTO picks VALUES (1);
SELECT FROM lake.create_branch('picks', 'b');
SELECT FROM lake.create_branch('picks', 'other');
CALL on_branch('other', 'INSERT INTO picks VALUES (7)');
CALL on_branch('b', 'INSERT INTO picks VALUES (2)');
INSERT INTO picks VALUES (3);
SELECT FROM lake.cherrypick_snapshot('picks', ref => 'b');
CALL on_branch('b', 'INSERT INTO picks VALUES (4)');
INSERT INTO picks VALUES (5);
CALL grow_old('picks');
SELECT merged('picks', 'b');
DELETE FROM picks WHERE id = 2;
INSERT INTO picks VALUES (6);
CALL grow_old('picks');
SELECT FROM lake.create_branch('picks', 'c', ref => 'b');
SELECT merged('picks', 'b'), merged('picks', 'c'), merged('picks', 'b', force => true), merged('picks', 'other');
SELECT try($$SELECT lake.cherrypick_snapshot('picks', ref => 'b', force => true); SELECT rows('picks')$$);
SELECT lake.drop_branch('picks', name) FROM lake.refs('picks') WHERE name <> 'main';
INSERT INTO picks VALUES (8);
CALL grow_old('picks');
SELECT count(*) FROM lake.properties('picks') WHERE key ~ 'expired-picks';

-- The branch's later change of a picked row is no conflict.  A reverted pick is not left out.
CREATE TABLE hotfix (id int PRIMARY KEY, v int) USING iceberg;
INSERT INTO hotfix VALUES (1, 0);
SELECT FROM lake.create_branch('hotfix', 'kept');
SELECT FROM lake.create_branch('hotfix', 'reverted');
CALL on_branch('kept', 'INSERT INTO hotfix VALUES (2, 0)');
CALL on_branch('reverted', 'INSERT INTO hotfix VALUES (3, 0)');
INSERT INTO hotfix VALUES (4, 0);
SELECT FROM lake.cherrypick_snapshot('hotfix', ref => 'kept');
SELECT FROM lake.cherrypick_snapshot('hotfix', ref => 'reverted');
SELECT FROM lake.revert_snapshot('hotfix', ref => 'main');
CALL on_branch('kept', 'UPDATE hotfix SET v = 1 WHERE id = 2');
CALL grow_old('hotfix');
SELECT try($$SELECT lake.merge_branch('hotfix', 'kept'); SELECT v FROM hotfix WHERE id = 2$$);
SELECT merged('hotfix', 'reverted'), merged('hotfix', 'reverted', force => true);

-- A merge does not return what main has rolled back, even if that came from the branch.
CREATE TABLE r (id int) USING iceberg;
INSERT INTO r VALUES (1);
SELECT head('r') AS good \gset
INSERT INTO r VALUES (666);
SELECT head('r') AS bad \gset
SELECT FROM lake.create_branch('r', 'b');
SELECT FROM lake.rollback_to_snapshot('r', :good);
-- Merging a branch that is only a backup would lose it.
SELECT merged('r', 'b'), merged('r', 'b', force => true);
CALL on_branch('b', 'INSERT INTO r VALUES (2)');
SELECT merged('r', 'b');
SELECT FROM lake.replace_branch('r', 'b', :good);
CALL on_branch('b', 'INSERT INTO r VALUES (667)');
SELECT detail FROM lake.merge_branch('r', 'b');
SELECT FROM lake.rollback_to_snapshot('r', :good);
CALL on_branch('b', 'INSERT INTO r VALUES (3)');
SELECT merged('r', 'b');
-- A branch that is created on the undone commits returns them only by force.
SELECT FROM lake.create_branch('r', 'rescue', :bad);
SELECT merged('r', 'rescue'), merged('r', 'rescue', force => true);

-- The same holds in a clone, whose first snapshot looks like that of REPLACE TABLE.
CREATE TABLE original (id int, v int) USING iceberg;
INSERT INTO original VALUES (1, 0);
INSERT INTO original VALUES (2, 0);
SELECT FROM lake.clone_table('original', 'cloned');
SELECT head('cloned') AS good \gset
DELETE FROM cloned WHERE id = 1;
SELECT FROM lake.create_branch('cloned', 'backup');
SELECT FROM lake.create_branch('cloned', 'b');
CALL on_branch('b', 'UPDATE cloned SET v = 1 WHERE id = 2');
SELECT FROM lake.rollback_to_snapshot('cloned', :good);
SELECT merged('cloned', 'backup');
SELECT merged('cloned', 'b');
DROP TABLE cloned, original;

-- Neither moving a branch within its own commits nor starting another there returns them.
CREATE TABLE moved (id int) USING iceberg;
INSERT INTO moved VALUES (1);
SELECT head('moved') AS good \gset
INSERT INTO moved VALUES (666);
SELECT head('moved') AS bad \gset
SELECT FROM lake.create_branch('moved', 'b');
CALL on_branch('b', 'INSERT INTO moved VALUES (2)');
SELECT snapshot_id AS earlier FROM lake.refs('moved') WHERE name = 'b' \gset
CALL on_branch('b', 'INSERT INTO moved VALUES (3)');
SELECT snapshot_id AS later FROM lake.refs('moved') WHERE name = 'b' \gset
SELECT FROM lake.rollback_to_snapshot('moved', :good);
BEGIN;
SELECT FROM lake.create_branch('moved', 'c', :earlier);
SELECT merged('moved', 'c');
ROLLBACK;
SELECT FROM lake.replace_branch('moved', 'b', :earlier);
BEGIN;
SELECT merged('moved', 'b');
ROLLBACK;
SELECT FROM lake.replace_branch('moved', 'b', :bad);
SELECT FROM lake.replace_branch('moved', 'b', :later);
SELECT merged('moved', 'b');
SELECT try($$SELECT lake.set_properties('moved', '{"lakefdw.branch-base.b": "1"}')$$);

-- The head of a merged branch ages from the merge.
CREATE TABLE m (id int) USING iceberg;
INSERT INTO m VALUES (1);
SELECT FROM lake.create_branch('m', 'b');
CALL on_branch('b', 'INSERT INTO m VALUES (2)');
CALL on_branch('b', 'INSERT INTO m VALUES (3)');
SELECT snapshot_id AS tip FROM lake.refs('m') WHERE name = 'b' \gset
INSERT INTO m VALUES (4);
SELECT FROM lake.merge_branch('m', 'b');
SELECT lake.drop_branch('m', 'b');
DROP FUNCTION merged, rows;
ALTER FUNCTION try RENAME TO result_of;
\i :srcdir/sql/include/edit_metadata.psql
CREATE PROCEDURE backdate(name text, positions int[]) LANGUAGE plpgsql AS $$
DECLARE
  i int;
BEGIN
  FOREACH i IN ARRAY positions LOOP
    CALL edit(name, ARRAY['snapshots', i::text, 'timestamp-ms'],
      to_jsonb((metadata(name)->'snapshots'->i->'timestamp-ms')::bigint - 40 * 86400000::bigint));
  END LOOP;
END $$;
CALL backdate('m', '{0, 1, 2}');
CALL lake.maintain('m');
SELECT count(*) FROM lake.at(NULL::m, :tip);

-- A ref's age counts from its creation, and a change of its retention does not move it.
CREATE TABLE t (id int) USING iceberg;
INSERT INTO t VALUES (1);
SELECT head('t') AS old \gset
CALL backdate('t', '{0}');
CREATE VIEW refs AS SELECT name, snapshot_id = :old, round(max_reference_age_in_ms / 86400000.0)
  FROM lake.refs('t') ORDER BY 1;
SELECT FROM lake.create_tag('t', 'month', max_ref_age => '30 days');
SELECT FROM lake.create_branch('t', 'week', max_ref_age => '7 days');
SELECT FROM lake.set_properties('t', '{"history.expire.max-ref-age-ms": "86400000"}');
SELECT FROM lake.create_tag('t', 'day');
INSERT INTO t VALUES (2);
SELECT FROM lake.create_tag('t', 'moved', max_ref_age => '2 days');
SELECT FROM lake.expire_snapshots('t');
TABLE refs;
SELECT FROM lake.replace_tag('t', 'month', max_ref_age => '60 days');
SELECT FROM lake.replace_tag('t', 'day', NULL);
SELECT FROM lake.replace_tag('t', 'moved', :old);
SELECT FROM lake.replace_branch('t', 'week', min_snapshots_to_keep => 3);
SELECT FROM lake.expire_snapshots('t');
TABLE refs;

-- An old clone can be reviewed.  If it has only inserted rows, it merges without a key.
CREATE TABLE s (id int) USING iceberg;
INSERT INTO s VALUES (1), (2);
SELECT head('s') AS base \gset
SELECT lake.clone_table('s', 'adds'), lake.clone_table('s', 'deletes');
INSERT INTO adds VALUES (3);
INSERT INTO adds VALUES (4);
DELETE FROM deletes WHERE id < 2;
INSERT INTO deletes VALUES (5);
INSERT INTO s VALUES (0);
CALL grow_old('adds');
CALL grow_old('deletes');
CALL grow_old('s');
SELECT _change_type, "row" FROM lake.changes(NULL::adds, :base, net => true) ORDER BY 2;
SELECT result_of($$SELECT action FROM lake.merge_table('deletes')$$);

-- Its state before the merge outlasts the deletion delay, but not the retention.
SET lakefdw.deletion_delay = '1s';
SELECT rows_added FROM lake.merge_table('adds');
SELECT FROM lake.set_properties('deletes', '{"history.expire.max-snapshot-age-ms": "500"}');
SELECT rows_added FROM lake.merge_table('deletes', force => true);
SELECT FROM pg_sleep(1);
SELECT FROM lake.process_deletions('old_age');
SELECT table_name FROM lake.dropped_tables WHERE server = 'old_age';
RESET lakefdw.deletion_delay;
SELECT kept FROM lake.process_deletions('old_age');

-- Errors tell what has expired from what never existed.
CREATE FUNCTION error_of(version text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  hint text;
  oldest text := (SELECT (min(made_current_at) AT TIME ZONE 'UTC')::time FROM lake.history('e'));
BEGIN
  EXECUTE format('SELECT FROM lake.at(NULL::e, %s)', version);
EXCEPTION WHEN undefined_object THEN
  GET STACKED DIAGNOSTICS hint = PG_EXCEPTION_HINT;
  RETURN regexp_replace(SQLERRM, '\d[-+:.\d ]*\d', 'N') || ' | ' ||
    (hint ~ ('^The oldest usable time is \S+ ' || oldest));
END $$;
CREATE TABLE e (id int) USING iceberg;
INSERT INTO e VALUES (1);
SELECT head('e') AS first, moment() AS morning \gset
INSERT INTO e VALUES (2);
SELECT head('e') AS second \gset
INSERT INTO e VALUES (3);
SELECT error_of('12'), error_of($$as_of => '2020-01-01'$$);
CALL grow_old('e');
SELECT error_of(v) FROM unnest(ARRAY[:'first', :'second', format('as_of => %L', :'morning')]) v;

-- Without a start, the rows of the oldest snapshot come first, and belong to no commit.
INSERT INTO e VALUES (4);
\set VERBOSITY terse
RESET client_min_messages;
SELECT _change_type, _change_ordinal, _commit_snapshot_id IS NULL, "row" FROM lake.changes(NULL::e) ORDER BY 2, 4;
SELECT count(*) FROM lake.changes(NULL::e, net => true);

SET client_min_messages = warning;
DROP SCHEMA old_age CASCADE;
SELECT FROM lake.process_deletions('old_age');
SELECT FROM lake.process_deletions('old_age');
DROP SERVER old_age;
