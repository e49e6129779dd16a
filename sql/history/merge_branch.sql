-- Merges, cherry-picks of changed rows, and the listing of conflicts.
\getenv srcdir PG_ABS_SRCDIR
\set name merge_branch
\i :srcdir/sql/include/delta.psql
SET client_min_messages = warning;
CREATE FUNCTION head(rel regclass, ref text DEFAULT 'main') RETURNS bigint LANGUAGE sql
  RETURN (SELECT snapshot_id FROM lake.refs(rel) WHERE name = ref);
-- Creates a table with the rows 1 to 5, and its branch b.
CREATE PROCEDURE new(name text, options text DEFAULT '') LANGUAGE plpgsql AS $$
BEGIN
  CALL make(name, 'id int NOT NULL, v text', options);
  EXECUTE format('INSERT INTO %I SELECT generate_series(1, 5), ''-''', name);
  PERFORM lake.create_branch(name::regclass, 'b');
END $$;
CREATE PROCEDURE on_branch(branch text, statement text) LANGUAGE plpgsql AS $$
BEGIN
  PERFORM set_config('lakefdw.branch', branch, true);
  EXECUTE statement;
  PERFORM set_config('lakefdw.branch', '', true);
END $$;
CREATE PROCEDURE compact(rel regclass) LANGUAGE sql
  AS $$SELECT FROM lake.rewrite_data_files(rel, options => '{"rewrite-all": true}')$$;
-- Calls a function and rolls it back.  Returns the table's rows after it, or the error.
CREATE FUNCTION outcome(function text, rel text, arguments text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  result text;
  hint text;
BEGIN
  EXECUTE format('SELECT lake.%s(%L, %s)', function, rel, arguments);
  EXECUTE format('SELECT string_agg(r::text, '' '' ORDER BY r) FROM %s r', rel) INTO result;
  RAISE 'undo';
EXCEPTION WHEN raise_exception THEN RETURN result;
WHEN OTHERS THEN
  GET STACKED DIAGNOSTICS result = PG_EXCEPTION_DETAIL, hint = PG_EXCEPTION_HINT;
  result := concat_ws(E'\n  ', SQLSTATE || ' ' || SQLERRM, nullif(result, ''), nullif(hint, ''));
  RETURN regexp_replace(regexp_replace(result, '"(s3:)?/[^"]*"', 'PATH'), '\d{12,}', 'N', 'g');
END $$;
CREATE FUNCTION merged(rel text, action text DEFAULT 'error') RETURNS text LANGUAGE sql
  RETURN outcome('merge_branch', rel, format('''b'', on_conflict => %L', action));
CREATE VIEW actions AS SELECT unnest('{error, skip, overwrite}'::text[]) AS action;

-- Each kind of conflict, with a key, with row ids, and with neither.
CALL new('keyed', ', primary_key ''id''');
CALL new('ids', ', format_version ''3''');
CALL new('plain');
CREATE VIEW tables AS SELECT unnest('{keyed, ids, plain}'::text[]) AS t;
SELECT replace(statement, '@', t) FROM tables, unnest(ARRAY[
  $$UPDATE @ SET v = 'm' WHERE id IN (1, 2); DELETE FROM @ WHERE id = 3$$,
  $$UPDATE @ SET v = 's' WHERE id = 4; INSERT INTO @ VALUES (6, 'm')$$, $$CALL compact('@')$$,
  $$SET lakefdw.branch = b$$,
  $$UPDATE @ SET v = 'b' WHERE id IN (1, 3, 5); DELETE FROM @ WHERE id = 2$$,
  $$UPDATE @ SET v = 's' WHERE id = 4; INSERT INTO @ VALUES (6, 'b')$$,
  $$RESET lakefdw.branch$$]) WITH ORDINALITY s (statement, n) ORDER BY t, n \gexec
SELECT t, action, merged(t, action) FROM tables, actions ORDER BY 1, 2;
SELECT outcome('merge_branch', 'ids', format($$'b', on_conflict => %L, force => true$$, action))
FROM actions WHERE action <> 'error';
BEGIN READ ONLY;
SELECT * FROM lake.conflicts(NULL::keyed, merge => 'b');
SELECT * FROM lake.conflicts(NULL::ids, merge => 'b');
SELECT * FROM lake.conflicts(NULL::plain, merge => 'b') ORDER BY 1;
SELECT * FROM lake.conflicts(NULL::keyed, cherrypick => head('keyed', 'b'));
COMMIT;

-- A merge moves the branch, is marked in the graph, and can be reverted.
SELECT head('keyed', 'b') AS last \gset
SELECT conflicts FROM lake.merge_branch('keyed', 'b', on_conflict => 'overwrite');
SELECT head('keyed') AS merge, head('keyed') = head('keyed', 'b') AS moved \gset
\echo :moved
SELECT m[1] FROM lake.history_graph('keyed') l, regexp_matches(l, '\[merge[^]]*\]') m;
SELECT outcome('cherrypick_snapshot', 'keyed', :'last');
SELECT outcome('revert_snapshot', 'keyed', :'merge');
UPDATE keyed SET v = 'later' WHERE id = 1;
SELECT outcome('revert_snapshot', 'keyed', :'merge');
SELECT * FROM lake.conflicts(NULL::keyed, revert => :merge);

-- Without a key, the recorded conditions are validated.  Compaction does not affect them.
CALL new('filtered');
CALL on_branch('b', $$UPDATE filtered SET v = 'b' WHERE id > 4$$);
INSERT INTO filtered VALUES (0, 'm');
CALL compact('filtered');
SELECT merged('filtered');
INSERT INTO filtered VALUES (9, 'm');
SELECT merged('filtered');
SELECT outcome('merge_branch', 'filtered', $$'b', force => true$$);

-- Rows that copy-on-write has only copied are no changes, nor are updates to the same value.
CALL make('large', 'id int NOT NULL, v int', ', primary_key ''id''',
  '{"write.update.mode": "copy-on-write"}');
INSERT INTO large SELECT generate_series(1, 40000), 0;
SELECT FROM lake.create_branch('large', 'b');
CALL on_branch('b', 'UPDATE large SET v = id % 2 WHERE id % 5 = 0');
UPDATE large SET v = 2 WHERE id % 2 = 0;
SELECT conflicts FROM lake.merge_branch('large', 'b');
SELECT v, count(*), count(DISTINCT id) FROM large GROUP BY v ORDER BY v;

-- Row ids do not show that both sides have reloaded the table, so the conditions apply too.
CALL new('reloaded', ', format_version ''3''');
CALL on_branch('b', 'DELETE FROM reloaded WHERE id = 1');
SELECT FROM lake.overwrite('reloaded', $$VALUES (1, 'm')$$, 'true');
SELECT merged('reloaded');
CALL on_branch('b', $$TRUNCATE reloaded; INSERT INTO reloaded VALUES (1, 'b')$$);
SELECT merged('reloaded', 'overwrite');

-- Nor do they show that an UPDATE has produced the item that the other side inserts.
CALL new('renumbered', ', format_version ''3''');
CALL on_branch('b', $$DELETE FROM renumbered WHERE id > 4; INSERT INTO renumbered VALUES (6, 'b')$$);
UPDATE renumbered SET id = 6 WHERE id = 1;
SELECT merged('renumbered');

-- If another engine has expired commits of main, any of them may have been a cherry-pick.
CALL new('unseen', $$, primary_key 'id'$$);
CALL on_branch('b', $$INSERT INTO unseen VALUES (6, 'b')$$);
DELETE FROM unseen WHERE id = 1;
SELECT FROM lake.cherrypick_snapshot('unseen', ref => 'b');
DELETE FROM unseen WHERE id = 6;
SELECT FROM lake.expire_snapshots('unseen', now() + '1 day');
CALL edit('unseen', '{properties}', (metadata('unseen') -> 'properties') - 'lakefdw.expired-picks');
SELECT merged('unseen');
SELECT outcome('merge_branch', 'unseen', $$'b', force => true$$);

-- Default expiration keeps the base of a new branch in an idle table, even if another engine has
-- created the branch, and has not recorded its base.
CALL new('idle');
CALL edit('idle', '{properties}', (metadata('idle') -> 'properties') - 'lakefdw.branch-base.b');
CALL edit('idle', '{snapshots, 0, timestamp-ms}', '1000');
CALL on_branch('b', 'DELETE FROM idle WHERE id = 1');
DELETE FROM idle WHERE id = 2;
SELECT FROM lake.expire_snapshots('idle');
SELECT merged('idle');

-- A clone's first snapshot is no replacement, even if a branch's path to it has expired.
CALL make('origin', 'id int NOT NULL', ', primary_key ''id''');
INSERT INTO origin VALUES (1);
INSERT INTO origin VALUES (2);
SELECT lake.clone_table('origin', 'branched');
SELECT snapshot_id AS base FROM lake.refs('branched') \gset
INSERT INTO branched VALUES (3);
INSERT INTO branched VALUES (4);
SELECT FROM lake.create_branch('branched', 'b');
SET lakefdw.branch = b;
INSERT INTO branched VALUES (5);
RESET lakefdw.branch;
SELECT FROM lake.rollback_to_snapshot('branched', :base);
INSERT INTO branched VALUES (6);
SELECT cardinality(expired_snapshot_ids) FROM lake.expire_snapshots('branched', now());
SELECT rows_added FROM lake.merge_branch('branched', 'b');
SELECT string_agg(id::text, ' ' ORDER BY id) FROM branched;

-- A branch of a merged branch brings only its own changes.
CALL new('nested');
CALL on_branch('b', $$INSERT INTO nested VALUES (6, 'b')$$);
SELECT FROM lake.create_branch('nested', 'c', ref => 'b');
CALL on_branch('b', $$INSERT INTO nested VALUES (7, 'b')$$);
CALL on_branch('c', $$INSERT INTO nested VALUES (8, 'c')$$);
DELETE FROM nested WHERE id < 5;
BEGIN;
SELECT FROM lake.cherrypick_snapshot('nested', ref => 'b');
SELECT merged('nested');
ROLLBACK;
BEGIN;
SELECT FROM lake.merge_branch('nested', 'c', "into" => 'b');
SELECT merged('nested');
ROLLBACK;
SELECT FROM lake.merge_branch('nested', 'b');
SELECT outcome('merge_branch', 'nested', $$'c'$$);

-- With a key, a picked commit is skipped, unless either side has undone it since.
CALL new('hotfix', ', primary_key ''id''');
CALL on_branch('b', 'DELETE FROM hotfix WHERE id > 1');
CALL on_branch('b', $$INSERT INTO hotfix VALUES (6, 'b')$$);
SELECT FROM lake.cherrypick_snapshot('hotfix', ref => 'b');
SELECT merged('hotfix');
BEGIN;
DELETE FROM hotfix WHERE id = 6;
SELECT merged('hotfix');
ROLLBACK;
CALL on_branch('b', 'DELETE FROM hotfix WHERE id = 6');
SELECT merged('hotfix');

-- A key that has been inserted again conflicts with a revert.
DELETE FROM hotfix WHERE id < 3;
SELECT head('hotfix') AS deletion \gset
INSERT INTO hotfix VALUES (2, 'again');
SELECT * FROM lake.conflicts(NULL::hotfix, revert => :deletion);

-- A cascade cannot undo a fast-forward, and a merge cannot be staged.
CALL new('ahead');
CALL on_branch('b', 'DELETE FROM ahead WHERE id = 1');
SELECT FROM lake.create_branch('ahead', 'c');
SET lakefdw.wap_id = w;
SELECT outcome('merge_branch', 'ahead', $$'b', 'c'$$);
RESET lakefdw.wap_id;
BEGIN;
SELECT FROM lake.merge_branch('ahead', 'b');
INSERT INTO hotfix VALUES (7, 'm');
COMMIT;
SELECT outcome('revert_snapshot', 'hotfix', $$ref => 'main', cascade => true$$);

-- The rows of a DELETE return only once, wherever it is reverted.
CALL new('undone');
DELETE FROM undone WHERE id > 1;
SELECT head('undone') AS deletion \gset
SELECT FROM lake.merge_branch('undone', 'b');
CALL on_branch('b', format('SELECT lake.revert_snapshot(''undone'', %s)', :deletion));
BEGIN;
SELECT FROM lake.revert_snapshot('undone', :deletion);
SELECT merged('undone');
ROLLBACK;
CALL compact('undone');
SELECT FROM lake.merge_branch('undone', 'b');
SELECT outcome('revert_snapshot', 'undone', :'deletion');

-- Added and renamed columns are no conflict.  Constraints apply to the incoming rows.
CALL new('altered');
CALL on_branch('b', $$UPDATE altered SET v = 'b' WHERE id = 1$$);
DELETE FROM altered WHERE id > 2;
ALTER TABLE altered RENAME v TO w;
ALTER TABLE altered ADD a int, ADD d int NOT NULL DEFAULT 7;
SELECT merged('altered');
ALTER TABLE altered ADD CONSTRAINT not_b CHECK (w <> 'b');
SELECT merged('altered');
ALTER TABLE altered DROP CONSTRAINT not_b, ALTER id TYPE text;
SELECT merged('altered');

-- A branch at an earlier snapshot lacks such a default, and can set it itself.
CALL new('refilled', ', primary_key ''id''');
SELECT head('refilled') AS before \gset
ALTER TABLE refilled ADD d int DEFAULT 7;
SELECT FROM lake.rollback_to_snapshot('refilled', :before);
SELECT FROM lake.replace_branch('refilled', 'b', :before);
CALL on_branch('b', 'UPDATE refilled SET d = 7');
CALL compact('refilled');
SELECT merged('refilled');

-- A single append is merged without copying it.
CALL new('loaded', ', primary_key ''id''');
CALL on_branch('b', $$INSERT INTO loaded VALUES (6, 'b')$$);
SELECT head('loaded', 'b') AS load \gset
CALL compact('loaded');
SELECT FROM lake.merge_branch('loaded', 'b');
SELECT f.record_count FROM lake.files('loaded') f JOIN lake.files('loaded', :load) USING (file_path);

-- A range of Delta versions is picked after a rollback, and only once.
\set location :here '/d'
CREATE FOREIGN TABLE d (id int, v text) SERVER merge_branch
  OPTIONS (format 'delta', location :'location', create_if_missing 'true');
INSERT INTO d SELECT generate_series(1, 3), '-';
INSERT INTO d VALUES (99, 'bad');
UPDATE d SET v = 'good' WHERE id = 1;
INSERT INTO d VALUES (4, 'good');
DELETE FROM d WHERE id = 2;
BEGIN;
SELECT FROM lake.rollback_to_snapshot('d', 1);
SELECT * FROM lake.cherrypick_snapshot('d', 3, through => 4);
SELECT * FROM lake.cherrypick_snapshot('d', 5);
COMMIT;
TABLE d ORDER BY 1;
SELECT outcome('cherrypick_snapshot', 'd', '4');
SELECT merged('d');

-- An overwrite would have removed the newer row too.
SELECT FROM lake.overwrite('d', $$VALUES (5, 'new')$$, 'true');
SELECT FROM lake.rollback_to_snapshot('d', 6);
INSERT INTO d VALUES (5, 'newer');
SELECT outcome('cherrypick_snapshot', 'd', '7');

-- Without its parent, an append's conflicts can be neither listed nor resolved.
CALL new('orphan', $$, primary_key 'id'$$);
CALL on_branch('b', $$INSERT INTO orphan VALUES (6, 'b')$$);
INSERT INTO orphan VALUES (6, 'main');
SELECT FROM lake.unset_properties('orphan', '{lakefdw.branch-base.b}');
SELECT FROM lake.expire_snapshots('orphan', now() + '1 day');
SELECT outcome('cherrypick_snapshot', 'orphan', $$ref => 'b', on_conflict => 'skip'$$);
\set VERBOSITY terse
SELECT * FROM lake.conflicts(NULL::orphan, cherrypick => head('orphan', 'b'));
\set VERBOSITY default

-- A branch cannot restart the sequences that it shares with main, or take rows from a heap.
CREATE TABLE mixed (id serial) PARTITION BY LIST (id);
CREATE TABLE hot PARTITION OF mixed DEFAULT;
CALL make('cold', 'id int NOT NULL');
ALTER TABLE mixed ATTACH PARTITION cold FOR VALUES IN (0);
INSERT INTO mixed DEFAULT VALUES;
SELECT FROM lake.create_branch('cold', 'b');
CALL on_branch('b', 'TRUNCATE mixed RESTART IDENTITY');
CALL on_branch('b', 'UPDATE mixed SET id = 0');
CALL on_branch('b', $$SELECT lake.merge(
  'MERGE INTO mixed USING (SELECT) s ON id = 1 WHEN MATCHED THEN UPDATE SET id = 0')$$);
CALL on_branch('b', 'ALTER TABLE mixed DETACH PARTITION cold');
CALL on_branch('b', 'CREATE RULE r AS ON INSERT TO cold DO INSTEAD NOTHING');

-- Bad input
SELECT FROM lake.create_tag('plain', 'tag');
SELECT outcome('merge_branch', 'plain', a) FROM unnest(ARRAY[$$'none'$$, $$'tag'$$, $$'b', 'b'$$,
  $$'main', 'b'$$, $$'b', NULL$$, $$'b', on_conflict => 'match'$$]) a;
SELECT outcome('cherrypick_snapshot', 'plain', $$ref => 'b', through_ref => 'main'$$);
SELECT * FROM lake.conflicts(NULL::plain);
SELECT * FROM lake.conflicts(NULL::plain, merge => 'b', through => 1);
SELECT FROM lake.unset_properties('plain', '{lakefdw.branch-base.b}');
SELECT FROM lake.expire_snapshots('plain', now() + '1 day');
SELECT merged('plain');

-- Conflicts are shown only to a role that may read all columns.
CREATE ROLE regress_merger;
GRANT USAGE ON SCHEMA merge_branch TO regress_merger;
GRANT SELECT (id), INSERT, UPDATE, DELETE, TRUNCATE ON ids TO regress_merger;
SET ROLE regress_merger;
SELECT * FROM lake.conflicts(NULL::ids, merge => 'b');
SELECT merged('ids', 'skip');
RESET ROLE;

SET client_min_messages = error;
DROP SCHEMA merge_branch CASCADE;
DROP SERVER merge_branch;
DROP ROLE regress_merger;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'merge_branch';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'merge_branch';
