# Row locks and unique keys if the key is a char(n), whose lookup lists every padding.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	CREATE FOREIGN TABLE t (code char(40) NOT NULL, n int) SERVER lake
		OPTIONS (namespace 'db', "table" 't', create_if_missing 'true', primary_key 'code');
	CREATE FOREIGN TABLE wide (code char(100) NOT NULL, n int) SERVER lake
		OPTIONS (namespace 'db', "table" 't', primary_key 'code');
	INSERT INTO t VALUES ('a', 0), ('b', 0);
}

teardown
{
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup { BEGIN; }
step s1_absent { DO $$BEGIN FOR i IN 1..600 LOOP PERFORM FROM t WHERE code = i::char(40) FOR UPDATE; END LOOP; END$$; }
step s1_commit { COMMIT; }
step s1_insert { INSERT INTO t VALUES ('c ', 0); }
step s1_wide
{
	SET LOCAL plan_cache_mode = force_generic_plan;
	PREPARE increment(bpchar) AS UPDATE wide SET n = n + 1 WHERE code = $1;
	EXECUTE increment('a');
}
step s1_update { UPDATE t SET n = n + 1 WHERE code = 'a '; }

session s2
step s2_insert { INSERT INTO t VALUES ('c', 0); }
step s2_other { UPDATE t SET n = n + 1 WHERE code = 'b'; }
step s2_same { UPDATE t SET n = n + 1 WHERE code IN ('a', 'z'); }
step s2_show { SELECT code::text, n FROM t ORDER BY 1; }

permutation s1_update s2_other s2_same s1_commit s2_show
permutation s1_insert s2_insert s1_commit

# Each key takes one lock, so these do not add up to the table lock.
permutation s1_absent s2_other s1_commit

# If the paddings turn out to be too many, the widened condition finds the keys to lock.
permutation s1_wide s2_other s2_same s1_commit s2_show
