# Reverts, moves of the log and readers of an ordinary table's history, beside other sessions

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	CREATE TABLE a (id int PRIMARY KEY, v int, w int);
	CREATE TABLE child (a int REFERENCES a ON DELETE CASCADE);
	INSERT INTO a VALUES (1, 1, 1), (2, 2, 2);
	SELECT FROM lake.keep_history(lake.mirror('a', 'lake'), '1 day');
	CREATE TABLE marks (at timestamptz);
	CREATE FUNCTION undo(action text) RETURNS TABLE (added bigint, removed bigint, conflicts bigint) LANGUAGE plpgsql AS $$
	BEGIN
		RETURN QUERY SELECT r.rows_added, r.rows_removed, r.conflicts FROM lake.revert_transactions(
			ARRAY(SELECT id FROM lake.transactions('public') WHERE message = 'job'), action) r;
	EXCEPTION WHEN OTHERS THEN
		RAISE '%: %', SQLSTATE, regexp_replace(SQLERRM, '[0-9]+', 'N');
	END $$;
}

teardown
{
	SET client_min_messages = warning;
	DROP FUNCTION undo;
	DROP SERVER lake CASCADE;
	DROP TABLE a, child, marks;
	DROP EXTENSION lakefdw;
}

session first
setup				{ INSERT INTO marks VALUES (clock_timestamp()); }
step job
{
	SET LOCAL lakefdw.commit_message = 'job';
	UPDATE a SET v = 0 WHERE id = 1;
	DELETE FROM a WHERE id = 2;
	INSERT INTO a VALUES (3, 3, 3);
}
step revert			{ SELECT * FROM undo('skip'); }
step refresh		{ CALL lake.refresh_mirrors(); }
step truncate		{ TRUNCATE a, child; }

session second
step begin			{ BEGIN; }
step repeatable		{ BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1 AS started; }
step write_w		{ UPDATE a SET w = 9 WHERE id = 3; }
step write_v		{ UPDATE a SET v = 9; }
step refer			{ INSERT INTO child VALUES (3); }
step revert_too		{ SELECT * FROM undo('overwrite'); }
step past			{ SELECT * FROM lake.at(NULL::a, as_of => (TABLE marks)) ORDER BY id; }
step commit			{ COMMIT; }

session control
step hold_revert	{ BEGIN; SELECT FROM a WHERE id = 1 FOR UPDATE; }
step hold_move		{ BEGIN; LOCK lake_private.history_progress IN SHARE MODE; }
step release		{ COMMIT; }
step rows			{ SELECT *, (SELECT count(*) FROM child) AS children FROM a ORDER BY id; }

# A change that commits during a revert is kept, whether or not the revert has to wait for it.
permutation job hold_revert revert write_w release rows past
permutation job begin write_v revert commit rows past

# A new reference makes the revert fail, and is never deleted by a cascade.
permutation job begin refer revert commit rows

# Only one of two reverts of a transaction succeeds, also if the second has an older snapshot.
permutation job begin revert_too revert commit rows
permutation job repeatable revert revert_too commit rows

# A change that commits during a move stays in the log, and a reader finds each entry once.
permutation job hold_move refresh write_v past release past refresh past
permutation job repeatable refresh past commit

# TRUNCATE ignores snapshots, so an older one cannot read the past.
permutation job refresh repeatable truncate past commit past
