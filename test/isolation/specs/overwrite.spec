# Overwrites conflict with concurrent changes to what they replace, and no others.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	SELECT create_lake_table('t', 2, jsonb_build_object('write.delete.mode', 'merge-on-read'), true);
	INSERT INTO t VALUES (1, 'a'), (2, 'a'), (3, 'b'), (4, 'b');
}

teardown
{
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup				{ BEGIN; }
step s1_partitions	{ SELECT rows_added FROM lake.overwrite_partitions('t', $$VALUES (5, 'a'), (6, 'new')$$); }
step s1_where		{ SELECT rows_added FROM lake.overwrite('t', $$VALUES (6, 'new')$$, $$grp = 'new'$$); }
step s1_locking		{ SET LOCAL lakefdw.write_lock = 'table'; }
step s1_double		{ SELECT rows_added FROM lake.overwrite_partitions('t', 'SELECT id * 2, grp FROM t'); }
step s1_read		{ SELECT array_agg(id ORDER BY id) FROM t; }
step s1_commit		{ COMMIT; }

session s2
step s2_lock		{ BEGIN; SELECT lake.lock_table('t'); }
step s2_commit		{ COMMIT; }
step s2_other		{ INSERT INTO t VALUES (7, 'b'); DELETE FROM t WHERE id = 3; }
step s2_insert		{ INSERT INTO t VALUES (8, 'new'); }
step s2_delete		{ DELETE FROM t WHERE id = 1; }
step s2_overwrite	{ SELECT rows_added FROM lake.overwrite_partitions('t', $$VALUES (9, 'a')$$); }

permutation s1_partitions s2_other s1_read s1_commit s1_read
permutation s1_partitions s2_insert s1_commit s1_read
permutation s1_partitions s2_delete s1_commit s1_read
permutation s1_partitions s2_overwrite s1_commit s1_read
permutation s1_where s2_other s1_commit s1_read
permutation s1_where s2_insert s1_commit s1_read

# After waiting for a lock, the query reads the version that is overwritten.
permutation s2_lock s2_other s1_locking s1_double s2_commit s1_commit s1_read
