# The conflict detection filter.  If pushed-down conditions alone select the
# target rows, only concurrent rows that may match them conflict; otherwise any
# row does.  The filters of all statements in a transaction are combined.
#
# The table uses serializable isolation and merge-on-read.  The concurrently
# appended row has val 20 (step match) or 100 (step unlike).

setup
{
	CALL create_races(2, 'merge-on-read', 'serializable');
	CREATE TABLE local AS SELECT 20::bigint AS val;
	CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
}

teardown
{
	DROP TABLE local;
	DROP FUNCTION keep CASCADE;
}

session rc
step begin		{ BEGIN; }
step equal		{ UPDATE t_rc SET val = val + 1000 WHERE val = 20; }
step folded		{ UPDATE t_rc SET val = val + 1000 WHERE val = abs(-20); }
step parameter	{ PREPARE p(bigint) AS UPDATE t_rc SET val = val + 1000 WHERE val = $1; EXECUTE p(20); DEALLOCATE p; }
step generic	{ SET plan_cache_mode = force_generic_plan; PREPARE p(bigint) AS UPDATE t_rc SET val = val + 1000 WHERE val = $1; EXECUTE p(20); DEALLOCATE p; RESET plan_cache_mode; }
step either		{ DELETE FROM t_rc WHERE val = 20 OR (val > 20 AND val <= 30); }
step other_partition	{ UPDATE t_rc SET val = val + 1000 WHERE grp = 'b' AND id = 7; }
step everything	{ UPDATE t_rc SET val = val + 1000; }
step unpushed	{ UPDATE t_rc SET val = val + 1000 WHERE val % 100 = 20; }
step beside		{ UPDATE t_rc SET val = val + 1000 WHERE val = 20 AND val % 100 = 20; }
step volatile	{ DELETE FROM t_rc WHERE val = 20 AND random() < 2; }
step joined		{ UPDATE t_rc SET val = t_rc.val + 1000 FROM local WHERE local.val = t_rc.val AND t_rc.val = 20; }
step subselect	{ UPDATE t_rc SET val = val + 1000 WHERE val = (SELECT val FROM local); }
step in_select	{ DELETE FROM t_rc WHERE val IN (SELECT val FROM local); }
step trigger	{ CREATE TRIGGER keep BEFORE UPDATE ON t_rc FOR EACH ROW EXECUTE FUNCTION keep(); }
step after		{ CREATE TRIGGER keep AFTER UPDATE ON t_rc FOR EACH ROW EXECUTE FUNCTION keep(); }
step nothing	{ UPDATE t_rc SET val = val + 1000 WHERE val = 100; }
step savepoint	{ SAVEPOINT s; }
step rollback_to	{ ROLLBACK TO s; }
step insert		{ INSERT INTO t_rc VALUES (99, 'a', 990); }
step copy		{ INSERT INTO t_rc SELECT id + 100, grp, val FROM t_rc WHERE val = 20; }
step own		{ UPDATE t_rc SET val = val + 1 WHERE val = 990; }
step own_gone	{ DELETE FROM t_rc WHERE val = 990; }
step truncate	{ TRUNCATE t_rc; }
step locked		{ SELECT id FROM t_rc WHERE val = 20 FOR SHARE; }
step commit		{ COMMIT; }

session other
step match		{ CALL first('append_match'); }
step unlike		{ CALL first('append_other'); }
step rows		{ SELECT rows FROM race_rows WHERE t = 'rc'; }
step snapshots	{ SELECT operation FROM lake.snapshots('t_rc') ORDER BY committed_at OFFSET 3; }

# With a pushed-down condition, rows that cannot match do not conflict.
permutation begin equal match commit rows
permutation begin equal unlike commit rows
permutation begin folded match commit rows
permutation begin folded unlike commit rows
permutation begin parameter match commit rows
permutation begin parameter unlike commit rows
permutation begin generic match commit rows
permutation begin generic unlike commit rows
permutation begin either match commit rows
permutation begin either unlike commit rows
permutation begin other_partition match commit rows

# If anything else affects which rows change, every new row conflicts.
permutation begin everything unlike commit rows
permutation begin unpushed unlike commit rows
permutation begin beside unlike commit rows
permutation begin volatile unlike commit rows
permutation begin joined unlike commit rows
permutation begin subselect unlike commit rows
permutation begin in_select unlike commit rows
permutation trigger begin equal unlike commit rows
permutation after begin equal unlike commit rows

# A statement counts even if it found no rows, unless it was rolled back.
permutation begin equal nothing unlike commit rows
permutation begin nothing equal unlike commit rows
permutation begin equal savepoint nothing rollback_to unlike commit rows
permutation begin savepoint equal rollback_to insert match commit rows
# A transaction without net changes commits no snapshot.
permutation begin nothing unlike commit rows snapshots
permutation begin insert own_gone match commit rows snapshots
permutation begin insert own unlike commit rows snapshots
# Rows read by INSERT ... SELECT are not validated, but locked rows are.
permutation begin copy match commit rows
permutation begin locked insert unlike commit rows
# TRUNCATE discards earlier changes, and conflicts with rows that others add later
permutation begin insert match truncate commit rows snapshots
permutation begin match truncate insert commit rows snapshots
permutation begin insert truncate match commit rows snapshots
permutation begin truncate insert match commit rows snapshots
