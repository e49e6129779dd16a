# A commit pauses at each injection point while another session commits to the
# same table.  It must then retry or fail, without losing changes.  Readers
# never wait and see only complete commits.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	SELECT create_lake_table('t', 2);
	SELECT create_lake_table('u', 2);
	INSERT INTO t VALUES (1, 'a', 10), (2, 'a', 20);
	INSERT INTO u VALUES (1, 'a', 10);
	CREATE TABLE local (id bigint, val bigint);
	CREATE FUNCTION hold(place text) RETURNS void LANGUAGE sql AS 'SELECT pg_advisory_lock(hashtext(place))';
}

teardown
{
	DROP FUNCTION hold;
	DROP TABLE local;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup			{ SET lakefdw.injection_point = ''; }
step s1_put		{ SET lakefdw.injection_point = 'before-put'; }
step s1_written	{ SET lakefdw.injection_point = 'after-put'; }
step s1_swap	{ SET lakefdw.injection_point = 'before-swap'; }
step s1_swapped	{ SET lakefdw.injection_point = 'after-swap'; }
step s1_record	{ SET lakefdw.injection_point = 'before-commit-record'; }
step s1_begin	{ BEGIN; }
step s1_insert	{ INSERT INTO t VALUES (3, 'a', 30); }
step s1_both	{ INSERT INTO u VALUES (3, 'a', 30); INSERT INTO local VALUES (3, 30); }
step s1_update	{ UPDATE t SET val = val + 1 WHERE id = 1; }
step s1_commit	{ COMMIT; }

session s2
step s2_put		{ SELECT hold('before-put'); }
step s2_written	{ SELECT hold('after-put'); }
step s2_swap	{ SELECT hold('before-swap'); }
step s2_swapped	{ SELECT hold('after-swap'); }
step s2_record	{ SELECT hold('before-commit-record'); }
step s2_insert	{ INSERT INTO t VALUES (4, 'a', 40); }
step s2_update	{ UPDATE t SET val = val + 5 WHERE id = 1; }
step s2_release	{ SELECT pg_advisory_unlock_all(); }
step s2_t		{ SELECT id, val FROM t ORDER BY id; }
step s2_all		{ SELECT (SELECT count(*) FROM t) AS t, (SELECT count(*) FROM u) AS u, (SELECT count(*) FROM local) AS local; }
step s2_times	{ SELECT (SELECT max(made_current_at) FROM lake.history('t')) = (SELECT max(made_current_at) FROM lake.history('u')) AS same; }
step s2_revert	{ SELECT rows_removed FROM lake.revert_snapshot('u', ref => 'main', cascade => true); }

session s3
step s3_insert	{ INSERT INTO t VALUES (5, 'a', 50); }
step s3_update	{ UPDATE t SET val = val + 5 WHERE id = 1; }

session s4
step s4_swap	{ SELECT hold('before-swap'); }
step s4_release	{ SELECT pg_advisory_unlock_all(); }

# Two inserts both commit.
permutation s1_put s2_put s1_insert s2_insert s2_release s2_t
permutation s1_written s2_written s1_insert s2_insert s2_release s2_t
permutation s1_swap s2_swap s1_insert s2_insert s2_release s2_t

# Two updates of one row: the second transaction is rolled back entirely.
permutation s1_put s2_put s1_update s2_update s2_release s2_t
permutation s1_written s2_written s1_update s2_update s2_release s2_t
permutation s1_swap s2_swap s1_begin s1_both s1_update s1_commit s2_update s2_release s2_t s2_all

# A retry locks the catalog entry first, so later writers cannot overtake it.
permutation s1_swap s2_swap s1_insert s4_swap s2_insert s2_release s3_insert s4_release s2_t
permutation s1_swap s2_swap s1_update s4_swap s2_insert s2_release s3_update s4_release s2_t

# After the catalog update, writers wait.  Readers do not, and see all of the
# transaction or none of it.
permutation s1_swapped s2_swapped s1_begin s1_insert s1_both s1_commit s2_all s3_insert s2_release s2_all s2_t
permutation s1_record s2_record s1_begin s1_insert s1_both s1_commit s2_all s3_insert s2_release s2_all s2_t

# A retry also gives its new time to the table that nobody else has changed.
permutation s1_swap s2_swap s1_begin s1_insert s1_both s1_commit s2_insert s2_release s2_times s2_revert s2_all
