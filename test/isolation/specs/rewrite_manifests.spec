# lake.rewrite_manifests conflicts with no commit, and undoes none.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	SELECT create_lake_table('t', 2);
	SELECT lake.set_properties('t', jsonb_build_object('write.delete.mode', 'merge-on-read', 'write.update.mode', 'copy-on-write'));
	INSERT INTO t SELECT g, 'a', g FROM generate_series(1, 4) g;
}
setup	{ INSERT INTO t VALUES (5, 'b', 5); }
setup	{ DELETE FROM t WHERE id = 3; }
setup	{ DELETE FROM t WHERE id = 4; }

teardown
{
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup				{ BEGIN; }
step s1_rewrite		{ SELECT lake.rewrite_manifests('t'); }
step s1_tag			{ SELECT name FROM lake.create_tag('t', 'rewritten'); }
step s1_delete		{ DELETE FROM t WHERE id = 1; }
step s1_update		{ UPDATE t SET id = 9 WHERE id = 1; }
step s1_commit		{ COMMIT; }

session s2
step s2_insert		{ INSERT INTO t VALUES (6, 'a', 6); }
step s2_merge		{ SELECT lake.set_properties('t', jsonb_build_object('commit.manifest.min-count-to-merge', '2')); }
step s2_delete		{ DELETE FROM t WHERE id IN (2, 5); }
step s2_rewrite		{ SELECT lake.rewrite_manifests('t'); }
step s2_show		{ SELECT array_agg(id ORDER BY id), (SELECT count(*) FROM lake.manifests('t') WHERE content = 0) AS manifests FROM t; }

# The result is reused, and the appended manifest is kept.
permutation s1_rewrite s2_insert s1_commit s2_show
# The inputs were merged, filtered or rewritten in the meantime.
permutation s2_merge s1_rewrite s2_insert s1_commit s2_show
permutation s1_rewrite s2_delete s1_commit s2_show
permutation s1_rewrite s1_tag s2_rewrite s1_commit s2_show
# A later statement rebases the rewrite.
permutation s1_rewrite s2_insert s1_delete s1_commit s2_show
# Other writers do not mistake rewritten entries for new ones.
permutation s1_delete s2_rewrite s1_commit s2_show
permutation s1_update s2_rewrite s1_commit s2_show
