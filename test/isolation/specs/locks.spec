# Locking lake tables with lakefdw.write_lock and lake.lock_table.
# FOR UPDATE alone takes no lock and is validated at commit.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	SELECT create_lake_table('t');
	SELECT create_lake_table('u');
	INSERT INTO t VALUES (1, 'a', 10), (2, 'a', 20);
	INSERT INTO u VALUES (1, 'a', 10);
	CREATE TABLE parted (id bigint, grp text, val bigint) PARTITION BY LIST (grp);
	SELECT create_lake_table('p');
	ALTER TABLE parted ATTACH PARTITION p FOR VALUES IN ('a');
	CREATE TABLE parted_local PARTITION OF parted DEFAULT;
	INSERT INTO parted VALUES (7, 'b', 70);
	CREATE VIEW locks AS SELECT mode, granted, count(*)
		FROM pg_locks WHERE locktype = 'advisory' AND objsubid = 3
		GROUP BY 1, 2 ORDER BY 2 DESC;
}

teardown
{
	DROP VIEW locks;
	DROP TABLE parted;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup			{ SET lakefdw.write_lock = off; SET deadlock_timeout = '100s'; }
step s1_on		{ SET lakefdw.write_lock = 'table'; }
step s1_rc		{ BEGIN ISOLATION LEVEL READ COMMITTED; }
step s1_rr		{ BEGIN ISOLATION LEVEL REPEATABLE READ; }
step s1_ser		{ BEGIN ISOLATION LEVEL SERIALIZABLE; }
step s1_read	{ SELECT val FROM t WHERE id = 1; }
step s1_add		{ UPDATE t SET val = val + 1 WHERE id = 1; }
step s1_insert	{ INSERT INTO t VALUES (3, 'a', 30); }
step s1_delete	{ DELETE FROM t WHERE id = 1; }
step s1_copy		{ COPY t FROM PROGRAM 'printf "6\ta\t60\n"'; }
step s1_truncate	{ TRUNCATE t; }
step s1_route	{ INSERT INTO parted VALUES (8, 'a', 80); }
step s1_move	{ UPDATE parted SET grp = 'a' WHERE id = 7; }
step s1_direct	{ INSERT INTO p VALUES (9, 'a', 90); }
step s1_t		{ SELECT lake.lock_table('t'); }
step s1_u		{ SELECT lake.lock_table('u'); }
step s1_both	{ SELECT lake.lock_table('u', others => ARRAY['t'::regclass]); }
step s1_update	{ SELECT id FROM t WHERE id = 1 FOR UPDATE; }
step s1_share	{ SELECT id FROM t WHERE id = 1 FOR SHARE; }
step s1_other	{ INSERT INTO u VALUES (2, 'a', 20); }
step s1_savepoint	{ SAVEPOINT s; }
step s1_rollback_to	{ ROLLBACK TO s; }
step s1_commit	{ COMMIT; }

session s2
# Make this session the one that detects the deadlock.
setup			{ SET lakefdw.write_lock = off; SET deadlock_timeout = '10ms'; }
step s2_on		{ SET lakefdw.write_lock = 'table'; }
step s2_rc		{ BEGIN ISOLATION LEVEL READ COMMITTED; }
step s2_rr		{ BEGIN ISOLATION LEVEL REPEATABLE READ; }
step s2_read	{ SELECT val FROM t WHERE id = 1; }
step s2_add		{ UPDATE t SET val = val + 1 WHERE id = 1; }
step s2_insert	{ INSERT INTO t VALUES (4, 'a', 40); }
step s2_t		{ SELECT lake.lock_table('t'); }
step s2_t_now	{ SELECT lake.lock_table('t', nowait => true); }
step s2_p_now	{ SELECT lake.lock_table('p', nowait => true); }
step s2_u		{ SELECT lake.lock_table('u'); }
step s2_u_now	{ SELECT lake.lock_table('u', nowait => true); }
step s2_both	{ SELECT lake.lock_table('t', others => ARRAY['u'::regclass]); }
step s2_update	{ SELECT id FROM t WHERE id = 1 FOR UPDATE; }
step s2_nowait	{ SELECT id FROM t WHERE id = 1 FOR UPDATE NOWAIT; }
step s2_commit	{ COMMIT; }

session s3
setup			{ SET lakefdw.write_lock = off; }
step s3_on		{ SET lakefdw.write_lock = 'table'; }
step s3_add		{ BEGIN; UPDATE t SET val = val + 1 WHERE id = 1; }
step s3_t		{ BEGIN; SELECT lake.lock_table('t'); }
step s3_locks	{ SELECT * FROM locks; }
step s3_commit	{ COMMIT; }

session s4
setup			{ SET lakefdw.write_lock = off; }
step s4_on		{ SET lakefdw.write_lock = 'table'; }
step s4_add		{ BEGIN; UPDATE t SET val = val + 1 WHERE id = 1; }
step s4_commit	{ COMMIT; }
step s4_rows	{ SELECT id, val FROM t ORDER BY id; }

# Four sessions increment one row.  With the lock, all commit; without it, only
# one does.
permutation s1_on s2_on s3_on s4_on s1_rc s2_rc s1_add s2_add s3_add s4_add s1_commit s2_commit s3_commit s4_commit s4_rows
permutation s1_rc s2_rc s1_add s2_add s3_add s4_add s1_commit s2_commit s3_commit s4_commit s4_rows

# After waiting for the lock, READ COMMITTED continues from the other session's
# commit.  REPEATABLE READ fails.
permutation s1_on s2_on s2_rc s1_rc s2_read s1_add s2_add s1_commit s2_commit s4_rows
permutation s1_on s2_on s2_rr s1_rc s2_read s1_add s2_add s1_commit s2_commit s4_rows
# It also fails if the table changed before the lock was requested.
permutation s1_rr s1_read s2_add s1_t s1_commit s4_rows
permutation s1_ser s1_read s2_add s1_t s1_commit s4_rows
permutation s1_rr s1_read s2_add s1_both s1_commit s4_rows
permutation s1_on s1_rr s1_read s2_add s1_add s1_commit s4_rows
permutation s1_on s1_rr s1_read s2_add s1_insert s1_commit s4_rows
# READ COMMITTED does not.
permutation s1_rc s1_read s2_add s1_t s1_add s2_insert s1_commit s4_rows
# Readers never wait.  A writer that does not request the lock waits for
# lake.lock_table, but not for lakefdw.write_lock, whose holder then fails.
permutation s1_rc s1_t s3_locks s2_read s2_add s1_read s1_commit
permutation s1_on s1_rc s1_add s2_read s2_add s1_commit s4_rows

# A lock is released at transaction end, or when its subtransaction aborts.
permutation s1_rc s1_t s2_t s1_commit s2_t_now
permutation s1_rc s1_savepoint s1_t s2_t_now s1_rollback_to s2_t_now s1_commit
permutation s1_rc s1_t s2_u_now s2_t_now s2_on s2_nowait s2_insert s1_commit s3_locks

# Every kind of write takes the lock.
permutation s1_on s1_rc s1_insert s2_t_now s1_commit
permutation s1_on s1_rc s1_delete s2_t_now s1_commit
permutation s1_on s1_rc s1_copy s2_t_now s1_commit
permutation s1_on s1_rc s1_truncate s3_locks s1_commit
permutation s1_on s1_rc s1_direct s2_p_now s1_commit
permutation s1_on s1_rc s1_route s2_p_now s1_commit
permutation s1_on s1_rc s1_move s2_p_now s1_commit
permutation s1_on s1_rr s1_read s2_add s1_copy s1_commit s4_rows
permutation s1_on s1_rr s1_read s2_add s1_truncate s1_commit s4_rows

# Locking two tables in opposite orders deadlocks.  A single call uses a
# fixed order, and holds no other lock while it waits for the first.
permutation s1_rc s2_rc s1_t s2_u s1_u s2_t(s1_u) s2_commit s1_commit
permutation s1_rc s2_rc s3_t s1_both s2_u_now s3_locks s2_commit s3_commit s1_commit
permutation s1_rc s2_rc s1_both s2_both s1_commit s2_commit s3_locks

# FOR UPDATE and FOR SHARE: the transaction commits if the table is unchanged
permutation s1_rc s1_update s1_other s2_add s1_commit s4_rows
permutation s1_rc s1_share s1_other s2_insert s1_commit s4_rows
permutation s1_rr s1_update s1_other s2_insert s1_commit s4_rows
permutation s1_rc s1_update s1_add s1_other s1_commit s4_rows
permutation s1_rc s1_update s2_rc s2_update s1_other s1_commit s2_commit
permutation s1_rc s1_update s2_rc s2_update s1_add s1_commit s2_commit s4_rows
# Rolling back to a savepoint cancels the check.
permutation s1_rc s1_savepoint s1_update s1_rollback_to s1_other s2_add s1_commit s4_rows
# With lakefdw.write_lock, the second FOR UPDATE waits.
permutation s1_on s2_on s1_rc s1_update s2_rc s2_update s1_add s1_commit s2_add s2_commit s4_rows
