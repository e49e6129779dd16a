# Without preloading there are no key locks.  Nobody waits, and COMMIT finds the conflicts.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	CREATE FOREIGN TABLE t (id int NOT NULL, n int) SERVER lake
		OPTIONS (create_if_missing 'true', primary_key 'id');
	INSERT INTO t VALUES (1, 0);
}

teardown
{
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup { BEGIN; }
step s1_update { UPDATE t SET n = n + 1 WHERE id = 1; }
step s1_lock { SELECT n FROM t WHERE id = 1 FOR UPDATE; }
step s1_insert { INSERT INTO t VALUES (2, 1); }
step s1_skip { INSERT INTO t VALUES (2, 1) ON CONFLICT DO NOTHING; }
step s1_commit { COMMIT; }

session s2
setup { LOAD 'lakefdw'; }
step s2_upsert { INSERT INTO t VALUES (1, 10), (2, 10) ON CONFLICT (id) DO UPDATE SET n = t.n + 10; }
step s2_show { TABLE t ORDER BY id; }

permutation s1_update s2_upsert s1_commit s2_show
permutation s1_lock s2_upsert s1_commit s2_show
permutation s1_insert s2_upsert s1_commit s2_show
permutation s1_skip s2_upsert s1_commit s2_show
