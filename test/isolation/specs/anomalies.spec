# Isolation anomalies between two lake tables, and between a lake table and a
# local table:
#
#                       READ COMMITTED  REPEATABLE READ  SERIALIZABLE
#   dirty read          no              no               no
#   non-repeatable read yes             no               no
#   phantom             yes             no               no
#   lost update         no              no               no
#   write skew          yes             yes              no
#
# This matches heap tables, except that a conflicting UPDATE fails even in READ
# COMMITTED, where a heap table would wait and recheck the row.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	SELECT create_lake_table('t');
	SELECT create_lake_table('u');
	CREATE TABLE local (id bigint, val bigint);
	INSERT INTO t VALUES (1, 'a', 10);
	INSERT INTO u VALUES (1, 'a', 10);
	INSERT INTO local VALUES (1, 10);
}

teardown
{
	DROP TABLE local;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
step s1_rc		{ BEGIN ISOLATION LEVEL READ COMMITTED; }
step s1_rr		{ BEGIN ISOLATION LEVEL REPEATABLE READ; }
step s1_ser		{ BEGIN ISOLATION LEVEL SERIALIZABLE; }
step s1_lakes	{ SELECT t.id, t.val AS t, u.val AS u FROM t FULL JOIN u USING (id) ORDER BY 1; }
step s1_mixed	{ SELECT t.id, t.val AS t, l.val AS local FROM t FULL JOIN local l USING (id) ORDER BY 1; }
# Separate reads, between which READ COMMITTED can see a commit
step s1_t		{ SELECT count(*), sum(val) AS t FROM t; }
step s1_u		{ SELECT count(*), sum(val) AS u FROM u; }
step s1_local	{ SELECT count(*), sum(val) AS local FROM local; }
step s1_add_lakes	{ UPDATE t SET val = val + 1 WHERE id = 1; UPDATE u SET val = val + 1 WHERE id = 1; }
step s1_add_mixed	{ UPDATE t SET val = val + 1 WHERE id = 1; UPDATE local SET val = val + 1 WHERE id = 1; }
step s1_take_t	{ UPDATE t SET val = val - 15 WHERE id = 1; }
step s1_take_u	{ UPDATE u SET val = val - 15 WHERE id = 1; }
step s1_version	{ UPDATE t SET val = 11 WHERE id = 1 AND val = 10 RETURNING val; }
step s1_lock_lakes	{ SELECT t.val AS t, u.val AS u FROM t JOIN u USING (id) FOR SHARE; }
step s1_commit	{ COMMIT; }

session s2
step s2_rc		{ BEGIN ISOLATION LEVEL READ COMMITTED; }
step s2_rr		{ BEGIN ISOLATION LEVEL REPEATABLE READ; }
step s2_ser		{ BEGIN ISOLATION LEVEL SERIALIZABLE; }
step s2_lakes	{ SELECT t.id, t.val AS t, u.val AS u FROM t FULL JOIN u USING (id) ORDER BY 1; }
step s2_mixed	{ SELECT t.id, t.val AS t, l.val AS local FROM t FULL JOIN local l USING (id) ORDER BY 1; }
step s2_add_lakes	{ UPDATE t SET val = val + 100 WHERE id = 1; UPDATE u SET val = val + 100 WHERE id = 1; }
step s2_add_mixed	{ UPDATE t SET val = val + 100 WHERE id = 1; UPDATE local SET val = val + 100 WHERE id = 1; }
step s2_row_lakes	{ INSERT INTO t VALUES (2, 'a', 20); INSERT INTO u VALUES (2, 'a', 20); }
step s2_row_mixed	{ INSERT INTO t VALUES (2, 'a', 20); INSERT INTO local VALUES (2, 20); }
step s2_take_u	{ UPDATE u SET val = val - 15 WHERE id = 1; }
step s2_take_local	{ UPDATE local SET val = val - 15 WHERE id = 1; }
step s2_version	{ UPDATE t SET val = 12 WHERE id = 1 AND val = 10 RETURNING val; }
step s2_lock_lakes	{ SELECT t.val AS t, u.val AS u FROM t JOIN u USING (id) FOR SHARE; }
step s2_commit	{ COMMIT; }
step s2_rollback	{ ROLLBACK; }

# Dirty read: uncommitted and rolled-back changes are invisible.
permutation s2_rc s2_add_lakes s1_rc s1_lakes s2_rollback s1_lakes s1_commit
permutation s2_rc s2_add_lakes s1_rr s1_lakes s2_rollback s1_lakes s1_commit
permutation s2_rc s2_add_lakes s1_ser s1_lakes s2_rollback s1_lakes s1_commit
permutation s2_rc s2_add_mixed s1_rc s1_mixed s2_rollback s1_mixed s1_commit
permutation s2_rc s2_add_mixed s1_rr s1_mixed s2_rollback s1_mixed s1_commit
permutation s2_rc s2_add_mixed s1_ser s1_mixed s2_rollback s1_mixed s1_commit

# non-repeatable read: both tables change at once, or not at all
permutation s1_rc s1_lakes s1_t s2_rc s2_add_lakes s2_commit s1_u s1_lakes s1_commit
permutation s1_rr s1_lakes s1_t s2_rc s2_add_lakes s2_commit s1_u s1_lakes s1_commit
permutation s1_ser s1_lakes s1_t s2_rc s2_add_lakes s2_commit s1_u s1_lakes s1_commit
permutation s1_rc s1_mixed s1_t s2_rc s2_add_mixed s2_commit s1_local s1_mixed s1_commit
permutation s1_rr s1_mixed s1_t s2_rc s2_add_mixed s2_commit s1_local s1_mixed s1_commit
permutation s1_ser s1_mixed s1_t s2_rc s2_add_mixed s2_commit s1_local s1_mixed s1_commit
# This holds even if the other table has not been read yet.
permutation s1_rr s1_local s2_rc s2_add_lakes s2_commit s1_lakes s1_commit
permutation s1_rr s1_t s2_rc s2_add_mixed s2_commit s1_mixed s1_commit

# phantom
permutation s1_rc s1_lakes s2_rc s2_row_lakes s2_commit s1_lakes s1_t s1_commit
permutation s1_rr s1_lakes s2_rc s2_row_lakes s2_commit s1_lakes s1_t s1_commit
permutation s1_ser s1_lakes s2_rc s2_row_lakes s2_commit s1_lakes s1_t s1_commit
permutation s1_rc s1_mixed s2_rc s2_row_mixed s2_commit s1_mixed s1_t s1_commit
permutation s1_rr s1_mixed s2_rc s2_row_mixed s2_commit s1_mixed s1_t s1_commit
permutation s1_ser s1_mixed s2_rc s2_row_mixed s2_commit s1_mixed s1_t s1_commit

# lost update: during the other's transaction ...
permutation s1_rc s2_rc s1_lakes s2_lakes s1_add_lakes s2_add_lakes s1_commit s2_commit s1_lakes
permutation s1_rr s2_rr s1_lakes s2_lakes s1_add_lakes s2_add_lakes s1_commit s2_commit s1_lakes
permutation s1_ser s2_ser s1_lakes s2_lakes s1_add_lakes s2_add_lakes s1_commit s2_commit s1_lakes
permutation s1_rc s2_rc s1_mixed s2_mixed s1_add_mixed s2_add_mixed s1_commit s2_commit s1_mixed
permutation s1_rr s2_rr s1_mixed s2_mixed s1_add_mixed s2_add_mixed s1_commit s2_commit s1_mixed
permutation s1_ser s2_ser s1_mixed s2_mixed s1_add_mixed s2_add_mixed s1_commit s2_commit s1_mixed
# ... and after it
permutation s1_rc s1_lakes s2_rc s2_add_lakes s2_commit s1_add_lakes s1_commit s1_lakes
permutation s1_rr s1_lakes s2_rc s2_add_lakes s2_commit s1_add_lakes s1_commit s1_lakes
permutation s1_ser s1_lakes s2_rc s2_add_lakes s2_commit s1_add_lakes s1_commit s1_lakes
permutation s1_rc s1_mixed s2_rc s2_add_mixed s2_commit s1_add_mixed s1_commit s1_mixed
permutation s1_rr s1_mixed s2_rc s2_add_mixed s2_commit s1_add_mixed s1_commit s1_mixed
permutation s1_ser s1_mixed s2_rc s2_add_mixed s2_commit s1_add_mixed s1_commit s1_mixed

# Optimistic locking with a version column: the losing UPDATE finds no row if
# it sees the winner's commit, and fails otherwise.
permutation s1_rc s2_rc s1_version s1_commit s2_version s2_commit s1_t
permutation s1_rc s2_rc s1_version s2_version s1_commit s2_commit s1_t
permutation s1_rc s2_rc s1_version s2_version s2_commit s1_commit s1_t
permutation s1_rr s2_rr s2_lakes s1_version s1_commit s2_version s2_commit s1_t
permutation s1_ser s2_ser s2_lakes s1_version s1_commit s2_version s2_commit s1_t

# Write skew: the invariant is that the sum of the two values is not negative.
permutation s1_rc s2_rc s1_lakes s2_lakes s1_take_t s2_take_u s1_commit s2_commit s1_lakes
permutation s1_rr s2_rr s1_lakes s2_lakes s1_take_t s2_take_u s1_commit s2_commit s1_lakes
permutation s1_ser s2_ser s1_lakes s2_lakes s1_take_t s2_take_u s1_commit s2_commit s1_lakes
permutation s1_ser s2_ser s1_lakes s2_lakes s1_take_t s2_take_u s2_commit s1_commit s1_lakes
permutation s1_rc s2_rc s1_mixed s2_mixed s1_take_t s2_take_local s1_commit s2_commit s1_mixed
permutation s1_rr s2_rr s1_mixed s2_mixed s1_take_t s2_take_local s1_commit s2_commit s1_mixed
permutation s1_ser s2_ser s1_mixed s2_mixed s1_take_t s2_take_local s1_commit s2_commit s1_mixed
permutation s1_ser s2_ser s1_mixed s2_mixed s1_take_t s2_take_local s2_commit s1_commit s1_mixed
# FOR SHARE prevents write skew at the lower levels.
permutation s1_rc s2_rc s1_lock_lakes s2_lock_lakes s1_take_t s2_take_u s1_commit s2_commit s1_lakes
permutation s1_rr s2_rr s1_lock_lakes s2_lock_lakes s1_take_t s2_take_u s1_commit s2_commit s1_lakes

# SERIALIZABLE transactions that share only the catalog table both commit.
permutation s1_ser s2_ser s1_t s1_take_t s2_take_u s1_commit s2_commit s1_lakes
permutation s1_ser s2_ser s1_t s1_take_t s2_take_local s2_commit s1_commit s1_mixed
# A READ COMMITTED transaction creates no serialization dependency.
permutation s1_ser s2_rc s1_lakes s2_lakes s1_take_t s2_take_u s1_commit s2_commit s1_lakes
