# Foreign tables that map the same lake table share its version, pending
# changes, lock and commit.  Table "same" has two of the columns, and "far"
# belongs to another server with the same catalog.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	SELECT create_lake_table('t');
	INSERT INTO t VALUES (1, 'a', 10), (2, 'a', 20), (3, 'b', 30);
	CREATE FOREIGN TABLE same (val bigint, id bigint) SERVER lake OPTIONS (namespace 'db', "table" 't');
	DO $$
	BEGIN
		EXECUTE format('CREATE SERVER far FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse %L)', 'file://' || lake_work());
	END $$;
	CREATE FOREIGN TABLE far (id bigint, grp text, val bigint) SERVER far OPTIONS (namespace 'db', "table" 't');
}

teardown
{
	DROP SERVER far CASCADE;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup			{ SET lakefdw.write_lock = off; }
step s1_on		{ SET lakefdw.write_lock = 'table'; }
step s1_rc		{ BEGIN ISOLATION LEVEL READ COMMITTED; }
step s1_rr		{ BEGIN ISOLATION LEVEL REPEATABLE READ; }
step s1_t		{ SELECT id, grp, val FROM t ORDER BY id, val; }
step s1_same	{ SELECT id, val FROM same ORDER BY id, val; }
step s1_far		{ SELECT id, grp, val FROM far ORDER BY id, val; }
step s1_insert	{ INSERT INTO t VALUES (4, 'b', 40); }
step s1_insert_same	{ INSERT INTO same VALUES (50, 5); }
step s1_update	{ UPDATE t SET val = val + 1 WHERE id = 1; }
step s1_update_same	{ UPDATE same SET val = val + 1 WHERE id IN (1, 4); }
step s1_update_far	{ UPDATE far SET val = val + 1 WHERE id IN (1, 5); }
step s1_delete_same	{ DELETE FROM same WHERE id = 2; }
step s1_join	{ UPDATE t SET val = same.val * 10 FROM same WHERE same.id = t.id AND t.id < 3; }
step s1_both	{ WITH a AS (UPDATE t SET val = 0 WHERE id = 1 RETURNING id), b AS (DELETE FROM same WHERE id = 1 RETURNING id) SELECT (SELECT count(*) FROM a) + (SELECT count(*) FROM b) AS changed; }
step s1_savepoint	{ SAVEPOINT s; }
step s1_rollback_to	{ ROLLBACK TO s; }
step s1_lock	{ SELECT lake.lock_table('t'); }
step s1_lock_two	{ SELECT lake.lock_table('same', others => ARRAY['far'::regclass]); }
step s1_for_update	{ SELECT id FROM same WHERE id = 1 FOR UPDATE; }
step s1_pins	{ SELECT rel, ident, scope, staged_ops FROM lake.pins(); }
step s1_commit	{ COMMIT; }
step s1_snapshots	{ SELECT operation FROM lake.snapshots('t') ORDER BY committed_at; }

session s2
step s2_on		{ SET lakefdw.write_lock = 'table'; }
step s2_rc		{ BEGIN ISOLATION LEVEL READ COMMITTED; }
step s2_insert_same	{ INSERT INTO same VALUES (60, 6); }
step s2_update_same	{ UPDATE same SET val = val + 100 WHERE id = 1; }
step s2_update_far	{ UPDATE far SET val = val + 100 WHERE id = 1; }
step s2_lock_same	{ SELECT lake.lock_table('same', nowait => true); }
step s2_lock_far	{ SELECT lake.lock_table('far', nowait => true); }
step s2_far		{ SELECT id, grp, val FROM far ORDER BY id, val; }
step s2_commit	{ COMMIT; }
teardown		{ SET lakefdw.write_lock = off; }

# In one transaction, all of them see the pending changes, which are committed
# as one snapshot.
permutation s1_rc s1_insert s1_insert_same s1_same s1_update_same s1_update_far s1_delete_same s1_t s1_far s1_pins s1_commit s1_t s1_snapshots
permutation s1_rc s1_update s1_savepoint s1_update_same s1_delete_same s1_rollback_to s1_same s1_commit s1_far s1_snapshots
# A statement that uses two of them sees only the changes of earlier commands.
permutation s1_rc s1_update_same s1_join s1_same s1_commit s1_t
permutation s1_both s1_t

# Between transactions, pins and conflicts apply across the foreign tables.
permutation s1_rr s1_t s2_insert_same s1_same s1_far s1_commit s1_far
permutation s1_rc s1_update s2_insert_same s1_same s1_far s1_commit s1_far
permutation s1_rc s1_t s2_insert_same s1_same s1_commit
permutation s1_rc s1_update s2_update_same s1_commit s1_t
permutation s1_rc s2_rc s1_update_same s2_update_far s1_commit s2_commit s2_far
permutation s1_rc s1_for_update s2_update_far s1_commit

# Locks apply to the lake table, not to the foreign table.
permutation s1_rc s1_lock s2_lock_same s2_lock_far s1_commit s2_lock_far
permutation s1_rc s1_lock_two s2_lock_same s1_commit s2_lock_same
permutation s1_on s2_on s1_rc s1_update s2_update_far s1_insert_same s1_commit s2_far
