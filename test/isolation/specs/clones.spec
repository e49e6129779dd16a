# Cloning against the cleanup of the source, and merging against writers and other merges.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	CREATE TABLE t (id int PRIMARY KEY, v int) USING iceberg;
	INSERT INTO t VALUES (1, 0), (2, 0);
}

teardown
{
	SET client_min_messages = warning;
	DROP TABLE IF EXISTS t, a, b;
	DROP SERVER lake;
	DROP EXTENSION lakefdw;
}

session s1
step s1_begin		{ BEGIN; }
step s1_snapshot	{ BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM t; }
step s1_clone		{ SELECT lake.clone_table('t', 'a'); }
step s1_try
{
	DO $$BEGIN PERFORM lake.clone_table('t', 'a');
	EXCEPTION WHEN undefined_table THEN RAISE NOTICE 'the source is gone'; END$$;
}
step s1_change		{ UPDATE a SET v = 1 WHERE id = 1; }
step s1_merge		{ SELECT action FROM lake.merge_table('a'); }
step s1_commit		{ COMMIT; }

session s2
setup				{ SELECT FROM lake.pins(); SET client_min_messages = warning; }
step s2_begin		{ BEGIN; }
step s2_same_row	{ UPDATE t SET v = v + 20 WHERE id = 1; }
step s2_lock_row	{ SET LOCAL lakefdw.write_lock = key; UPDATE t SET v = 5 WHERE id = 2; }
step s2_insert		{ INSERT INTO t VALUES (3, 0); }
step s2_in_clone	{ INSERT INTO a VALUES (4, 0); }
step s2_expire
{
	SELECT deleted_data_files_count FROM lake.expire_snapshots('t', now() + '1 hour');
}
step s2_empty		{ DELETE FROM t; }
step s2_drop		{ DROP TABLE t; }
step s2_delete		{ DO $$BEGIN PERFORM lake.process_deletions(); END$$; }
step s2_sibling		{ SELECT lake.clone_table('t', 'b'); UPDATE b SET v = 2 WHERE id = 2; }
step s2_merge_a		{ SELECT action FROM lake.merge_table('a'); }
step s2_merge_b		{ SELECT action FROM lake.merge_table('b'); }
step s2_commit		{ COMMIT; }

session s3
step s3_source		{ SELECT array_agg(t ORDER BY id) AS t FROM t; }
step s3_clone		{ SELECT array_agg(a ORDER BY id) AS a FROM a; }

# Of a clone and the expiration of its base, only the first to commit succeeds.
permutation s1_begin s1_clone s2_empty s2_expire s1_commit s2_delete s3_clone
permutation s1_snapshot s2_empty s2_expire s1_clone s1_commit s2_delete s3_clone
permutation s1_begin s1_clone s2_empty s2_begin s2_expire s1_commit s2_commit s2_delete s3_clone

# DROP waits for a new clone, and then leaves its files.
permutation s1_begin s1_clone s2_drop s1_commit s2_delete s3_clone
permutation s2_begin s2_drop s1_try s2_commit

# No change of the source is lost.
permutation s1_clone s1_change s1_begin s1_merge s2_insert s1_commit s3_source s3_clone
permutation s1_clone s1_change s1_begin s1_merge s2_same_row s1_commit s3_source
permutation s1_clone s1_change s2_begin s2_same_row s1_merge s2_commit s3_source
permutation s1_clone s1_change s1_snapshot s2_same_row s1_merge s1_commit s3_source

# Nor is one of the clone, although the merge replaces its lake table.
permutation s1_clone s1_change s2_begin s2_in_clone s1_merge s2_commit s3_source
permutation s1_clone s1_change s1_begin s1_merge s2_in_clone s1_commit s3_source s3_clone
permutation s1_clone s1_change s1_snapshot s2_in_clone s1_merge s1_commit s3_clone

# A second merge waits, and sees the result of the first.
permutation s1_clone s1_change s1_begin s1_merge s2_merge_a s1_commit s3_source
permutation s1_clone s1_change s2_sibling s1_begin s1_merge s2_merge_b s1_commit s3_source

# Waiting for an open writer would deadlock if that went on to another table of the merge.
permutation s1_clone s1_change s2_begin s2_lock_row s1_merge s2_commit s3_source
