# lake.merge conflicts with concurrent changes to the keys of its source.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	SELECT create_lake_table('t', 2, jsonb_build_object('write.merge.mode', 'merge-on-read'), true);
	INSERT INTO t VALUES (1, 'a'), (2, 'a');
	CREATE TABLE parent (id int, v text) PARTITION BY RANGE (id);
	CREATE TABLE hot PARTITION OF parent FOR VALUES FROM (10) TO (20);
	CREATE FOREIGN TABLE cold PARTITION OF parent FOR VALUES FROM (0) TO (10)
		SERVER lake OPTIONS (namespace 'db', table 'cold', create_if_missing 'true');
	INSERT INTO parent VALUES (1, 'a'), (11, 'a'), (12, 'a'), (13, 'a');
	CREATE FUNCTION upsert(VARIADIC keys int[]) RETURNS text LANGUAGE sql
	RETURN lake.merge($$MERGE INTO t USING unnest($1) k ON id = k
		WHEN MATCHED THEN UPDATE SET grp = 'updated' WHEN NOT MATCHED THEN INSERT VALUES (k, 'new')$$, keys)::text;
}

teardown
{
	DROP FUNCTION upsert;
	DROP TABLE parent;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup				{ BEGIN; }
step s1_locking		{ SET LOCAL lakefdw.write_lock = 'table'; }
step s1_new			{ SELECT upsert(5); }
step s1_both		{ SELECT upsert(1, 9); }
step s1_parent		{ SELECT * FROM lake.merge($$MERGE INTO parent USING (VALUES (1), (11), (12), (13)) s (k) ON id = k
						WHEN MATCHED THEN UPDATE SET v = v || 'm' WHEN NOT MATCHED THEN INSERT VALUES (k, 'new')$$); }
step s1_rows		{ SELECT array_agg(id || v ORDER BY id) FROM parent; }
step s1_commit		{ COMMIT; }
step s1_read		{ SELECT array_agg(id || grp ORDER BY id) FROM t; }

session s2
step s2_snapshot	{ SELECT FROM lake.set_properties('t', jsonb_build_object('write.merge.isolation-level', 'snapshot')); }
step s2_empty		{ TRUNCATE t; }
step s2_lock		{ BEGIN; SELECT lake.lock_table('t'); }
step s2_new			{ SELECT upsert(5); }
step s2_old			{ SELECT upsert(1); }
step s2_other		{ SELECT upsert(2, 5); }
step s2_hot			{ BEGIN; UPDATE hot SET v = 'b' WHERE id = 11; DELETE FROM hot WHERE id = 12; UPDATE hot SET id = 14 WHERE id = 13; }
step s2_cold		{ INSERT INTO cold VALUES (1, 'b'); }
step s2_commit		{ COMMIT; }

permutation s1_new s2_new s1_commit s1_read
permutation s2_empty s1_new s2_new s1_commit s1_read
permutation s1_both s2_other s1_commit s1_read
permutation s2_snapshot s1_new s2_new s1_commit s1_read
permutation s2_snapshot s1_both s2_old s1_commit s1_read

# After waiting for the lock, the second upsert sees the new key.
permutation s2_lock s2_new s1_locking s1_new s2_commit s1_commit s1_read

# Rows of a heap partition are locked and rechecked as usual.  Lake partitions conflict at commit.
permutation s2_hot s1_parent s2_commit s1_commit s1_rows
permutation s1_parent s2_cold s1_commit s1_rows
