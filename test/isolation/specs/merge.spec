# lake.merge conflicts with concurrent changes to the keys of its source.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	SELECT create_lake_table('t', 2, jsonb_build_object('write.merge.mode', 'merge-on-read'), true);
	INSERT INTO t VALUES (1, 'a'), (2, 'a');
	CREATE FUNCTION upsert(VARIADIC keys int[]) RETURNS text LANGUAGE sql
	RETURN lake.merge($$MERGE INTO t USING unnest($1) k ON id = k
		WHEN MATCHED THEN UPDATE SET grp = 'updated' WHEN NOT MATCHED THEN INSERT VALUES (k, 'new')$$, keys)::text;
}

teardown
{
	DROP FUNCTION upsert;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup				{ BEGIN; }
step s1_locking		{ SET LOCAL lakefdw.write_lock = on; }
step s1_new			{ SELECT upsert(5); }
step s1_both		{ SELECT upsert(1, 9); }
step s1_commit		{ COMMIT; }
step s1_read		{ SELECT array_agg(id || grp ORDER BY id) FROM t; }

session s2
step s2_snapshot	{ SELECT FROM lake.set_properties('t', jsonb_build_object('write.merge.isolation-level', 'snapshot')); }
step s2_empty		{ TRUNCATE t; }
step s2_lock		{ BEGIN; SELECT lake.lock_table('t'); }
step s2_new			{ SELECT upsert(5); }
step s2_old			{ SELECT upsert(1); }
step s2_other		{ SELECT upsert(2, 5); }
step s2_commit		{ COMMIT; }

permutation s1_new s2_new s1_commit s1_read
permutation s2_empty s1_new s2_new s1_commit s1_read
permutation s1_both s2_other s1_commit s1_read
permutation s2_snapshot s1_new s2_new s1_commit s1_read
permutation s2_snapshot s1_both s2_old s1_commit s1_read

# After waiting for the lock, the second upsert sees the new key.
permutation s2_lock s2_new s1_locking s1_new s2_commit s1_commit s1_read
