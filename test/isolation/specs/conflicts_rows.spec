# Concurrent commits whose column bounds match a statement's filter, so that only
# their rows can decide.  test/support/races.sql defines the table.

session s1
step update3	{ BEGIN; UPDATE t_rc SET val = val + 1000 WHERE val = 30; }
step update5	{ BEGIN; UPDATE t_rc SET val = val + 1000 WHERE val = 50; }
# Only the first condition is pushed down, so this also reads rows 1 and 2.
step wide		{ BEGIN; UPDATE t_rc SET val = val + 1000 WHERE val <= 30 AND id % 3 = 0; }
step rebase		{ SELECT count(*) FROM t_rc; }
step commit		{ COMMIT; }

session s2
step v2			{ CALL create_races(2, 'merge-on-read', 'serializable'); }
step v3			{ CALL create_races(3, 'merge-on-read', 'serializable'); }
step cow		{ CALL create_races(2, 'copy-on-write', 'serializable'); }
step around		{ INSERT INTO t_rc_too VALUES (10, 'a', 29), (11, 'a', 31); }
step among		{ INSERT INTO t_rc_too VALUES (10, 'a', 29), (11, 'a', 30), (12, 'a', 31); }
step delete1	{ DELETE FROM t_rc_too WHERE id = 1; }
step delete3	{ DELETE FROM t_rc_too WHERE id = 3; }
step move2		{ UPDATE t_rc_too SET val = 99 WHERE id = 2; }
step shift1		{ UPDATE t_rc_too SET val = 35 WHERE id = 1; }
step equality2	{ CALL first('equality_delete', 't_rc'); }
step rows		{ SELECT rows FROM race_rows WHERE t = 'rc'; }

session s3
step upto20		{ BEGIN; UPDATE t_rc SET val = val + 1000 WHERE val <= 20; }
step finish		{ COMMIT; }

# These commit.
permutation v2 update3 around move2 commit rows
permutation v2 update3 around move2 rebase commit rows
permutation v3 update3 around move2 commit rows
permutation v3 update3 around move2 rebase commit rows
permutation v2 update3 equality2 commit rows
permutation v3 update3 equality2 rebase commit rows
permutation cow update5 equality2 commit rows
# The new deletion vector repeats an earlier delete of a matching row.
permutation v3 shift1 upto20 delete3 finish rows

# These fail.
permutation v2 update3 among commit rows
permutation v2 update3 among rebase commit rows
permutation v3 update3 delete3 rebase commit rows
permutation v2 wide delete1 commit rows
permutation v3 wide delete1 rebase commit rows
permutation v2 wide equality2 commit rows
permutation cow update3 equality2 commit rows
