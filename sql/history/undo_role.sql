-- Undoing one role's commits when those of others lie between them
\getenv srcdir PG_ABS_SRCDIR
\set test undo_role
\i :srcdir/sql/include/undo.psql
SET client_min_messages = error;
CREATE ROLE regress_undo_app;
GRANT USAGE ON SCHEMA undo_role TO regress_undo_app;
\set app 'SET SESSION AUTHORIZATION regress_undo_app'
\set job 'RESET SESSION AUTHORIZATION'
CREATE TABLE i (id int PRIMARY KEY, x int, y int) USING iceberg;
CREATE TABLE d (id int PRIMARY KEY, x int, y int) USING delta;
CREATE TABLE keyless (id int) USING iceberg;
GRANT ALL ON i, d, keyless TO regress_undo_app;
CREATE FUNCTION repair(rel regclass, first bigint, action text) RETURNS text
  RETURN (SELECT concat_ws(' ', rows_added, rows_removed, conflicts)
          FROM lake.revert_snapshot(rel, first, through_ref => 'main',
                                    committed_by => session_user, on_conflict => action));

-- Repeating a call does nothing, even if the role itself has made it and overwritten conflicts.
INSERT INTO i VALUES (1, 1, 1), (2, 2, 2);
INSERT INTO d TABLE i;
UPDATE i SET x = 0;
UPDATE d SET x = 0;
SELECT head('i') AS i, head('d') AS d \gset
:app; UPDATE i SET x = 7 WHERE id = 1; UPDATE d SET x = 7 WHERE id = 1;
:job; SELECT repair('i', :i, 'overwrite'), repair('d', :d, 'overwrite');
:app; UPDATE i SET x = 50; UPDATE d SET x = 50;
:job; SELECT repair('i', :i, 'overwrite'), repair('d', :d, 'overwrite');

-- Nor is the role's own Delta rollback selected.
UPDATE d SET x = 0;
SELECT head('d') AS d \gset
SELECT FROM lake.rollback_to_snapshot('d', :d - 1);
:app; UPDATE d SET x = 60;
:job; SELECT repair('d', :d, 'overwrite');

-- A rollback or revert that has also undone unselected commits may not be a repair.
UPDATE d SET x = 0;
SELECT head('d') AS d \gset
:app; INSERT INTO d VALUES (3, 3, 3);
:job; SELECT FROM lake.rollback_to_snapshot('d', :d - 1);
SELECT repair('d', :d, 'overwrite');
DELETE FROM d WHERE id = 1;
SELECT head('d') AS d \gset
UPDATE d SET x = 0;
SELECT repair('d', :d, 'error');
SELECT repair('d', :d + 1, 'error');

-- A reverted commit is passed over only if the job's later ones have left its changes alone.
CREATE FUNCTION in_two_steps(first text, second text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
  bad bigint;
BEGIN
  EXECUTE first;
  SELECT snapshot_id INTO bad FROM lake.create_tag('i', 'first');
  EXECUTE second;
  PERFORM lake.revert_snapshot('i', bad, on_conflict => 'skip');
  PERFORM repair('i', bad, 'error');
  RETURN (SELECT array_agg(i ORDER BY id) FROM i);
END $$;
SELECT try(format('SELECT in_two_steps(%L, %L)', a, b)) FROM (VALUES
  ('DELETE FROM i', 'INSERT INTO i VALUES (1, 50, 1)'),
  ('INSERT INTO i VALUES (8, 8, 8), (9, 9, 9)', 'DELETE FROM i WHERE id = 9'),
  ('UPDATE i SET x = 10', 'UPDATE i SET x = 20 WHERE id = 1'),
  ('UPDATE i SET x = 10, y = 10', 'UPDATE i SET x = 50'),
  ('UPDATE i SET x = 10', 'UPDATE i SET y = 10'),
  ('INSERT INTO i VALUES (8, 8, 8)', 'INSERT INTO i VALUES (9, 9, 9)')) v (a, b);

-- Nor can a reload be reverted alone once a revert relies on its rows.
DELETE FROM i;
SELECT head('i') AS emptied \gset
INSERT INTO i VALUES (1, 0, 1);
SELECT head('i') AS loaded \gset
INSERT INTO i VALUES (7, 7, 7);
SELECT head('i') AS unrelated \gset
SELECT rows_added FROM lake.revert_snapshot('i', :emptied, on_conflict => 'skip');
SELECT try(format('SELECT lake.revert_snapshot(''i'', %s)', :loaded));
SELECT rows_removed FROM lake.revert_snapshot('i', :unrelated);
DELETE FROM i WHERE id = 2;
SELECT head('i') AS emptied \gset
INSERT INTO i VALUES (2, 50, 2);
SET client_min_messages = warning;
SELECT detail FROM lake.revert_snapshot('i', :emptied);
SET client_min_messages = error;

-- Two reloads of the same size are told apart.
TRUNCATE i;
SELECT head('i') AS emptied \gset
INSERT INTO i VALUES (1, 0, 1);
BEGIN; TRUNCATE i; INSERT INTO i VALUES (2, 50, 2); COMMIT;
SELECT head('i') AS loaded \gset
SELECT rows_added FROM lake.revert_snapshot('i', :emptied);
SELECT try(format('SELECT lake.revert_snapshot(''i'', %s, on_conflict => ''skip'')', :loaded));

-- A repair with other changes is undone together with its commits, or refused.
UPDATE d SET x = 0;
SELECT head('d') AS d \gset
BEGIN; SELECT FROM lake.rollback_to_snapshot('d', :d - 1); INSERT INTO d VALUES (4, 4, 4); COMMIT;
SELECT repair('d', :d, 'error');
UPDATE d SET x = 0;
SELECT head('d') AS d \gset
:app; INSERT INTO d VALUES (5, 5, 5);
:job; BEGIN; SELECT repair('d', :d, 'error'); INSERT INTO d VALUES (6, 6, 6); COMMIT;
SELECT repair('d', :d, 'overwrite');

-- A later change that agrees with the newer run is not lost to the older one (1 to 3).
-- A commit of other rows between the runs causes no conflict (4 and 5).
TRUNCATE i;
INSERT INTO i SELECT g, 1, 1 FROM generate_series(1, 5) g;
SELECT moment() AS start \gset
DELETE FROM i WHERE id IN (1, 5);
SELECT head('i') AS i \gset
UPDATE i SET x = 10;
:app; UPDATE i SET y = 2 WHERE id = 3;
:job; UPDATE i SET x = 20; INSERT INTO i VALUES (1, 0, 1), (5, 0, 1);
:app; DELETE FROM i WHERE id = 1; UPDATE i SET x = 10 WHERE id IN (2, 3);
UPDATE i SET x = 1 WHERE id = 4; UPDATE i SET y = 5 WHERE id = 5;
:job; SELECT * FROM lake.conflicts(NULL::i, since => :'start', committed_by => session_user);
SELECT action, try(format('SELECT repair(''i'', %s, %L); SELECT array_agg(i ORDER BY id) FROM i', :i, action))
FROM unnest('{error,skip,overwrite}'::text[]) action;

-- The same holds for cherry-picks.
SELECT FROM lake.rollback_to_snapshot('i', as_of => :'start');
DELETE FROM i WHERE id = 1;
UPDATE i SET x = 10 WHERE id IN (2, 3);
SELECT conflicts FROM lake.cherrypick_snapshot('i', since => :'start', committed_by => session_user,
  on_conflict => 'skip');
SELECT array_agg(i ORDER BY id) FROM i;

-- Without a key, skipping would bring back a row that was deleted after a reload.
INSERT INTO keyless VALUES (1), (2);
TRUNCATE keyless;
SELECT head('keyless') AS keyless \gset
:app; INSERT INTO keyless VALUES (3);
:job; INSERT INTO keyless VALUES (1), (2);
:app; DELETE FROM keyless WHERE id = 1;
:job; SELECT try(format('SELECT repair(''keyless'', %s, ''skip'')', :keyless));

-- Overwriting would leave a version of the row from each run.
TRUNCATE keyless;
INSERT INTO keyless VALUES (1);
SELECT moment() AS start \gset
UPDATE keyless SET id = 2;
:app; UPDATE keyless SET id = 3;
:job; UPDATE keyless SET id = 4;
SELECT FROM lake.rollback_to_snapshot('keyless', as_of => :'start');
SELECT try(format('SELECT lake.cherrypick_snapshot(''keyless'', since => %L, force => true,
  committed_by => session_user, on_conflict => ''overwrite''); SELECT count(*) FROM keyless', :'start'));

-- Selecting by role reveals authors, so it needs SELECT.
REVOKE SELECT ON keyless FROM regress_undo_app;
:app; SELECT lake.cherrypick_snapshot('keyless', since => :'start', committed_by => 'nobody');
:job;

DROP SCHEMA undo_role CASCADE;
DROP SERVER undo_role;
DROP ROLE regress_undo_app;
