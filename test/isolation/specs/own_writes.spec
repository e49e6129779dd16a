# Visibility of a transaction's own changes together with concurrent commits,
# and recovery from conflicts with savepoints and exception blocks.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	SELECT create_lake_table('t');
	CREATE TABLE local (id bigint, val bigint);
	INSERT INTO t VALUES (1, 'a', 10), (2, 'a', 20);
	CREATE FUNCTION seen() RETURNS text LANGUAGE plpgsql VOLATILE AS $$
	BEGIN
		RETURN (SELECT string_agg(id || ':' || val, ' ' ORDER BY id, val) FROM t);
	END $$;
	-- Uses the snapshot of the calling statement.
	CREATE FUNCTION counted() RETURNS text LANGUAGE plpgsql STABLE AS $$
	BEGIN
		RETURN (SELECT count(*) FROM t) || ' lake, ' || (SELECT count(*) FROM local) || ' local';
	END $$;
	-- Updates a row, waits for s2, then rolls the update back and repeats it.
	CREATE FUNCTION add_twice() RETURNS text LANGUAGE plpgsql AS $$
	BEGIN
		BEGIN
			UPDATE t SET val = val + 1 WHERE id = 1;
			PERFORM pg_advisory_lock(1);
			PERFORM pg_advisory_unlock(1);
			RAISE division_by_zero;
		EXCEPTION WHEN division_by_zero THEN
			UPDATE t SET val = val + 1 WHERE id = 1;
		END;
		RETURN seen();
	END $$;
	-- Catches the error raised if the table changed after the snapshot.
	CREATE FUNCTION try_lock() RETURNS text LANGUAGE plpgsql AS $$
	BEGIN
		PERFORM lake.lock_table('t');
		RETURN 'locked';
	EXCEPTION WHEN serialization_failure THEN
		INSERT INTO local VALUES (1, 1);
		RETURN 'errored';
	END $$;
}

teardown
{
	DROP FUNCTION seen, counted, add_twice, try_lock;
	DROP TABLE local;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
step s1_rc		{ BEGIN ISOLATION LEVEL READ COMMITTED; }
step s1_rr		{ BEGIN ISOLATION LEVEL REPEATABLE READ; }
step s1_ser		{ BEGIN ISOLATION LEVEL SERIALIZABLE; }
step s1_seen	{ SELECT seen(); }
step s1_insert	{ INSERT INTO t VALUES (3, 'a', 30); }
step s1_again	{ INSERT INTO t SELECT id + 10, grp, val FROM t; }
step s1_update	{ UPDATE t SET val = val + 1 WHERE id = 1; }
step s1_delete	{ DELETE FROM t WHERE id = 2; }
step s1_with	{ WITH i AS (INSERT INTO t VALUES (4, 'a', 40) RETURNING id), d AS (DELETE FROM t WHERE id = 2 RETURNING id) SELECT i.id AS inserted, d.id AS deleted, (SELECT string_agg(t.id || ':' || val, ' ' ORDER BY t.id) FROM t) AS seen FROM i, d; }
step s1_declare	{ DECLARE c CURSOR FOR SELECT id, val FROM t ORDER BY id; }
step s1_fetch	{ FETCH ALL FROM c; }
step s1_calls	{ DECLARE f CURSOR FOR SELECT counted() FROM generate_series(1, 3); }
step s1_next	{ FETCH f; }
step s1_counted	{ SELECT counted(); }
step s1_savepoint	{ SAVEPOINT s; }
step s1_rollback_to	{ ROLLBACK TO s; }
step s1_release	{ RELEASE s; }
step s1_twice	{ SELECT add_twice(); }
step s1_try		{ SELECT try_lock(); }
step s1_local	{ SELECT id, val FROM local; }
step s1_commit	{ COMMIT; }
step s1_rollback	{ ROLLBACK; }

session s2
step s2_hold	{ SELECT pg_advisory_lock(1); }
step s2_let_go	{ SELECT pg_advisory_unlock(1); }
step s2_insert	{ INSERT INTO t VALUES (5, 'a', 50); }
step s2_both	{ BEGIN; INSERT INTO t VALUES (5, 'a', 50); INSERT INTO local VALUES (5, 50); COMMIT; }
step s2_add		{ UPDATE t SET val = val + 100 WHERE id = 1; }
step s2_seen	{ SELECT seen(); }

# Later commands see pending changes; other sessions do not.
permutation s1_rc s1_insert s1_seen s2_seen s1_update s1_delete s1_seen s2_seen s1_commit s2_seen
permutation s1_rr s1_insert s1_seen s2_insert s1_seen s1_update s1_seen s1_commit s2_seen
# Neither the command itself nor a previously opened cursor sees them.
permutation s1_rc s1_insert s1_again s1_seen s1_again s1_seen s1_rollback s2_seen
permutation s1_with s1_seen
permutation s1_rc s1_declare s1_insert s1_update s1_fetch s1_seen s1_commit
# Nor does a function called by such a cursor, even if the change has pinned a
# newer version of the table.
permutation s1_rc s1_calls s1_next s2_both s1_next s1_update s1_next s1_counted s1_commit
# In READ COMMITTED, a writer sees concurrent commits and its own changes.
permutation s1_rc s1_insert s2_insert s1_seen s2_add s1_seen s1_commit s2_seen
permutation s1_rc s1_update s2_insert s1_seen s1_commit s2_seen
permutation s1_ser s1_insert s2_insert s1_seen s1_commit s2_seen

# ROLLBACK TO discards changes along with their conflict checks.  In READ
# COMMITTED, the next attempt starts from the latest commit.
permutation s1_rc s1_insert s1_savepoint s1_update s2_add s1_rollback_to s1_seen s1_update s1_seen s1_commit s2_seen
permutation s1_rc s1_savepoint s1_update s1_release s2_add s1_seen s1_commit s2_seen
permutation s1_rc s1_update s1_savepoint s1_delete s1_rollback_to s2_add s1_commit s2_seen
permutation s1_rc s1_savepoint s1_update s2_add s1_rollback_to s1_commit s2_seen
# At higher isolation levels, it starts from the transaction's snapshot.
permutation s1_rr s1_insert s1_savepoint s1_update s2_add s1_rollback_to s1_seen s1_update s1_seen s1_commit s2_seen
permutation s1_rr s1_insert s1_savepoint s1_update s2_add s1_rollback_to s1_seen s1_commit s2_seen
permutation s1_ser s1_insert s1_savepoint s1_update s2_add s1_rollback_to s1_seen s1_commit s2_seen
# Likewise with exception blocks.
permutation s2_hold s1_rc s1_twice s2_add s2_let_go s1_commit s2_seen
permutation s2_hold s1_rr s1_twice s2_add s2_let_go s1_commit s2_seen
permutation s1_rr s1_seen s2_add s1_try s1_local s1_seen s1_commit s1_local
