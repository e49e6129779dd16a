# Schema changes race with commits through another foreign table.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	SELECT create_lake_table('t');
	ALTER TABLE t OPTIONS (schema_changes 'lake');
	CREATE FOREIGN TABLE other () SERVER lake OPTIONS (namespace 'db', table 't', schema_changes 'lake');
	INSERT INTO t VALUES (1, 'a', 1);
}

teardown
{
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup			{ BEGIN; }
step s1_rr		{ SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT 1; }
step s1_insert	{ INSERT INTO t VALUES (3, 'c', 3); }
step s1_add		{ ALTER TABLE t ADD c int; INSERT INTO t VALUES (4, 'd', 4, 4); }
step s1_default	{ ALTER TABLE t ADD c int DEFAULT 7; }
step s1_require	{ ALTER TABLE t ALTER val SET NOT NULL; }
step s1_retype	{ ALTER TABLE t ALTER val TYPE text USING val + 1; }
step s1_drop	{ ALTER TABLE t DROP d; }
step s1_branch	{ SELECT FROM lake.create_branch('t', 'b'); }
step s1_revert	{ SELECT FROM lake.refs('t'), lake.revert_snapshot('t', snapshot_id); }
step s1_pick	{ SELECT FROM lake.snapshots('t') s, lake.cherrypick_snapshot('t', s.snapshot_id) WHERE summary->>'added-records' = '2' AND operation = 'append'; }
step s1_read	{ TABLE t ORDER BY 1; }
step s1_commit	{ COMMIT; }

session s2
step s2_insert	{ INSERT INTO other VALUES (2, 'b', NULL); }
step s2_delete	{ DELETE FROM other; }
step s2_add		{ ALTER TABLE other ADD c int; }
step s2_branch	{ SELECT FROM lake.create_branch('other', 'b'); }
step s2_require	{ ALTER TABLE other ALTER val SET NOT NULL; }
step s2_dev		{ SET lakefdw.branch = b; INSERT INTO other VALUES (5); RESET lakefdw.branch; }
step s2_two		{ SET lakefdw.branch = b; INSERT INTO other VALUES (5), (6); RESET lakefdw.branch; }
step s2_fill	{ ALTER TABLE other ADD c int DEFAULT 7; }
step s2_retype	{ ALTER TABLE other ALTER val TYPE text USING val + 1; }
step s2_own	{ ALTER TABLE t ALTER val TYPE text USING val + 1; }
step s2_snapshot	{ SELECT FROM lake.set_properties('other', jsonb_build_object('write.update.isolation-level', 'snapshot')); }
step s2_spec	{ ALTER TABLE other OPTIONS (partition_by 'grp'); }
step s2_read	{ TABLE t ORDER BY 1; }
step s2_update	{ UPDATE t SET val = val || '!' RETURNING *; }
step s2_block	{ DO $$ BEGIN LOCK t; PERFORM FROM t FOR UPDATE; DELETE FROM t WHERE id = 1; END $$; }
step s2_default	{ ALTER TABLE t ADD d int DEFAULT 8; }

# Rows do not conflict with a new optional column, at commit or in a rebase.
permutation s1_insert s1_add s2_insert s1_commit s1_read
permutation s1_insert s1_add s2_insert s1_read s1_commit

# They conflict with a change that had to see all rows.
permutation s1_default s2_insert s1_commit
permutation s1_require s2_insert s1_commit

# Definitions always conflict, even if they are equal.
permutation s1_add s2_add s1_commit
permutation s1_add s2_spec s1_read s1_commit
permutation s1_rr s2_add s1_add s1_commit

# ALTER sees the commit that it has waited for.
permutation s1_add s2_default s1_commit s1_read

# In READ COMMITTED, so does a query.
permutation s1_add s2_read s1_commit
permutation s1_retype s2_update s1_commit
permutation s1_add s2_block s1_commit s1_read

# An older snapshot can neither drop nor show the new column.
permutation s1_rr s2_default s1_drop s1_commit
permutation s1_rr s2_default s1_read s1_commit

# A new branch could hold nulls in a column that becomes required.
permutation s1_require s2_branch s1_commit
permutation s1_branch s2_require s1_commit

# No branch can get rows that lack a column that is being filled.
permutation s2_snapshot s2_branch s1_default s2_dev s1_commit
permutation s1_branch s2_fill s1_commit
permutation s2_delete s1_revert s2_fill s1_commit
permutation s1_insert s2_fill s1_commit

# A cherry-pick of rows that lack the column does not conflict with new rows.
permutation s2_branch s2_two s2_default s1_pick s2_insert s1_commit s1_read

# A rewrite for a new type loses no concurrent change, and leaves no row without a value.
permutation s1_retype s2_insert s1_commit s1_read
permutation s1_retype s2_delete s1_commit s1_read
permutation s2_branch s1_retype s2_dev s1_commit
permutation s1_insert s2_retype s1_commit
permutation s1_rr s2_insert s1_retype s1_commit
permutation s1_rr s2_own s1_read s1_commit
