# lake.revert_snapshot concurrent with other commits.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	SELECT create_lake_table('t', 3, jsonb_build_object('write.delete.mode', 'merge-on-read', 'write.update.mode', 'merge-on-read'));
	INSERT INTO t VALUES (1, 'a', 10), (2, 'a', 20), (3, 'a', 30);
	CREATE FUNCTION snap(n int) RETURNS bigint LANGUAGE sql AS
		$$SELECT snapshot_id FROM lake.snapshots('t') ORDER BY committed_at OFFSET n - 1 LIMIT 1$$;
}
setup { DELETE FROM t WHERE id = 1; }
setup { UPDATE t SET val = 0 WHERE id = 2; }

teardown
{
	DROP FUNCTION snap;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup				{ BEGIN; }
step s1_undelete	{ SELECT rows_added FROM lake.revert_snapshot('t', snap(2)); }
step s1_unupdate	{ SELECT rows_added FROM lake.revert_snapshot('t', snap(3)); }
step s1_range		{ SELECT rows_added FROM lake.revert_snapshot('t', snap(2), snap(3)); }
step s1_read		{ SELECT array_agg(val ORDER BY id) FROM t; }
step s1_commit		{ COMMIT; }

session s2
step s2_undelete	{ SELECT rows_added FROM lake.revert_snapshot('t', snap(2)); }
step s2_range		{ SELECT rows_added FROM lake.revert_snapshot('t', snap(1), snap(3)); }
step s2_insert		{ INSERT INTO t VALUES (4, 'a', 40); }
step s2_same_row	{ UPDATE t SET val = 21 WHERE id = 2; }
step s2_other_row	{ UPDATE t SET val = 31 WHERE id = 3; }
step s2_compact		{ BEGIN; SELECT count(*) FROM lake.rewrite_data_files('t', options => jsonb_build_object('rewrite-all', true)); }
step s2_commit		{ COMMIT; }
step s2_rollback	{ SELECT count(*) FROM lake.rollback_to_snapshot('t', snap(1)); }
step s2_expire		{ SELECT cardinality(expired_snapshot_ids) FROM lake.expire_snapshots('t', now() + '1 hour'); }

# These succeed.
permutation s1_unupdate s2_insert s1_read s2_other_row s2_undelete s1_commit s1_read
permutation s1_range s2_insert s1_commit s1_read
permutation s1_undelete s2_expire s1_commit s1_read

# These would duplicate a row.
permutation s1_undelete s2_undelete s1_commit s1_read
permutation s1_range s2_undelete s1_commit s1_read
permutation s1_undelete s2_range s1_commit s1_read
permutation s1_undelete s2_rollback s1_commit s1_read
permutation s1_unupdate s2_same_row s1_commit s1_read

# A compaction must not bring back removed rows, whichever commits first.
permutation s2_compact s1_unupdate s1_commit s2_commit s1_read
permutation s2_compact s1_unupdate s2_commit s1_commit s1_read
