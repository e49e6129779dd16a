# History changes concurrent with other commits.  An operation that moves a
# branch fails if the branch has moved in the meantime.  Other operations are
# reapplied to the new metadata if they are still valid.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	SELECT create_lake_table('t', 2);
	INSERT INTO t VALUES (1, 'a', 10);
	CREATE FUNCTION first_id() RETURNS bigint LANGUAGE sql AS
		$$SELECT snapshot_id FROM lake.snapshots('t') WHERE parent_id IS NULL$$;
	CREATE FUNCTION staged_id() RETURNS bigint LANGUAGE sql AS
		$$SELECT snapshot_id FROM lake.snapshots('t') WHERE summary ? 'wap.id'$$;
}
# Each setup block is a separate transaction, so this creates a second
# snapshot.
setup
{
	INSERT INTO t VALUES (2, 'a', 20);
}
# a staged snapshot on the head, then a branch
setup
{
	SELECT lake.set_properties('t', jsonb_build_object('write.wap.enabled', 'true'));
	SET lakefdw.wap_id = 'w';
	INSERT INTO t VALUES (9, 'a', 90);
	RESET lakefdw.wap_id;
	SELECT name FROM lake.create_branch('t', 'b');
}

teardown
{
	DROP FUNCTION first_id, staged_id;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
step s1_begin		{ BEGIN; }
step s1_rollback	{ SELECT count(*) FROM lake.rollback_to_snapshot('t', first_id()); }
step s1_set_current	{ SELECT count(*) FROM lake.set_current_snapshot('t', first_id()); }
step s1_pick		{ SELECT current_snapshot_id = source_snapshot_id AS itself FROM lake.cherrypick_snapshot('t', staged_id()); }
step s1_stage		{ SET lakefdw.wap_id = 'u'; SELECT count(*) FROM lake.merge('MERGE INTO t USING (VALUES (7)) s (k) ON id = k WHEN NOT MATCHED THEN INSERT VALUES (k)'); RESET lakefdw.wap_id; }
step s1_publish		{ SELECT count(*) FROM lake.publish_changes('t', 'u'); }
step s1_main		{ SELECT string_agg(id::text, ' ' ORDER BY id) AS main FROM t; }
step s1_tag			{ SELECT name FROM lake.create_tag('t', 'now'); }
step s1_forward		{ SELECT branch_updated FROM lake.fast_forward('t', 'main', 'b'); }
step s1_drop		{ SELECT lake.drop_branch('t', 'b'); }
step s1_properties	{ SELECT lake.set_properties('t', jsonb_build_object('owner', 's1')); }
step s1_insert		{ INSERT INTO t VALUES (3, 'a', 30); }
step s1_branch		{ SET LOCAL lakefdw.branch = 'b'; INSERT INTO t VALUES (4, 'b', 40); SET LOCAL lakefdw.branch = ''; }
step s1_commit		{ COMMIT; }

session s2
step s2_insert		{ INSERT INTO t VALUES (5, 'a', 50); }
step s2_pick		{ SELECT count(*) FROM lake.cherrypick_snapshot('t', staged_id()); }
step s2_same_key	{ INSERT INTO t VALUES (7, 'a', 70); }
step s2_compact		{ SELECT count(*) FROM lake.rewrite_data_files('t', options => jsonb_build_object('rewrite-all', true)); }
step s2_expire		{ SELECT count(*) FROM lake.create_tag('t', 'keep', staged_id()), lake.expire_snapshots('t', now() + '1 day'); }
step s2_rollback	{ SELECT count(*) FROM lake.rollback_to_snapshot('t', first_id()); }
step s2_tag			{ SELECT name FROM lake.create_tag('t', 'now', first_id()); }
step s2_other		{ SELECT name FROM lake.create_tag('t', 'other'); }
step s2_branch		{ BEGIN; SET LOCAL lakefdw.branch = 'b'; INSERT INTO t VALUES (6, 'b', 60); COMMIT; }
step s2_drop		{ SELECT lake.drop_branch('t', 'b'); }
step s2_properties	{ SELECT lake.set_properties('t', jsonb_build_object('owner', 's2')); }
step s2_main		{ SELECT string_agg(id::text, ' ' ORDER BY id) AS main FROM t; }
step s2_ids			{ SELECT r.name, string_agg(t.id::text, ' ' ORDER BY t.id) AS ids FROM lake.refs('t') r, lake.at(NULL::t, ref => r.name) t GROUP BY 1 ORDER BY 1; }
step s2_owner		{ SELECT value FROM lake.properties('t') WHERE key = 'owner'; }

# Moving main conflicts with a concurrent commit to main.
permutation s1_begin s1_rollback s2_insert s1_commit s2_main
permutation s1_begin s1_rollback s1_insert s2_insert s1_commit s2_main
permutation s1_begin s1_set_current s2_rollback s1_commit s2_main
# It does not conflict with commits that leave main unchanged.
permutation s1_begin s1_rollback s1_insert s2_other s1_commit s2_ids
permutation s1_begin s1_rollback s2_branch s1_commit s2_ids
permutation s1_begin s1_rollback s2_properties s1_commit s2_main s2_owner

# Cherry-picks concurrent with other commits; a snapshot is applied only once.
permutation s2_insert s1_begin s1_pick s2_rollback s1_commit s2_main
permutation s2_insert s1_begin s1_pick s2_pick s1_commit s2_main
permutation s1_begin s1_pick s2_insert s1_commit s2_main
permutation s1_begin s1_pick s1_insert s2_other s1_commit s2_ids
permutation s2_insert s1_begin s1_pick s2_pick s2_compact s2_expire s1_commit s2_main

# A staged upsert is validated again at COMMIT, and by the next statement.
permutation s1_stage s2_insert s1_begin s1_publish s2_same_key s1_commit s2_main
permutation s1_stage s2_insert s1_begin s1_publish s2_same_key s1_main s1_commit s2_main
permutation s1_stage s2_insert s1_begin s1_insert s1_publish s2_insert s1_main s2_compact s1_commit s2_main

# refs
permutation s1_begin s1_tag s2_insert s1_commit s2_ids
permutation s1_begin s1_insert s1_tag s2_insert s1_commit s2_ids
permutation s1_begin s1_tag s2_tag s1_commit s2_ids
permutation s1_begin s1_drop s2_branch s1_commit s2_ids
permutation s1_begin s1_drop s2_insert s1_commit s2_ids

# Concurrent writes to the same branch and to different branches
permutation s1_begin s1_branch s2_insert s1_commit s2_ids
permutation s1_begin s1_branch s2_branch s1_commit s2_ids
permutation s1_begin s1_branch s1_insert s2_branch s2_insert s1_commit s2_ids
permutation s1_begin s1_branch s2_drop s1_commit s2_ids
permutation s1_begin s1_branch s1_forward s2_rollback s1_commit s2_ids
# A fast-forward publishes no row that it has not validated.
permutation s1_begin s1_branch s1_forward s2_branch s1_commit s2_ids
permutation s1_begin s1_branch s1_forward s2_other s1_main s1_commit s2_ids

# An insert concurrent with a rollback, and concurrent property changes
permutation s1_begin s1_insert s2_rollback s1_commit s2_main
permutation s1_begin s1_properties s2_insert s1_commit s2_main s2_owner
permutation s1_begin s1_properties s2_properties s1_commit s2_owner
