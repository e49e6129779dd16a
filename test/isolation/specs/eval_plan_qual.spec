# EvalPlanQual rechecks of a concurrently updated local row, in statements that
# also read lake tables.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	SELECT create_lake_table('t');
	INSERT INTO t VALUES (1, 'a', 10), (2, 'a', 20);
	CREATE TABLE local (id bigint, key bigint, val bigint);
	INSERT INTO local VALUES (1, 1, 100);
}

teardown
{
	DROP TABLE local;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
step s1_begin	{ BEGIN; }
step s1_change	{ UPDATE local SET key = 2, val = 200; }
step s1_commit	{ COMMIT; }

session s2
setup			{ SET enable_hashjoin = off; SET enable_mergejoin = off; }
# The recheck evaluates the pushed-down count again.
step s2_count	{ UPDATE local SET val = (SELECT count(*) + local.val FROM t); }
step s2_at		{ UPDATE local SET val = val + (SELECT count(*) FROM lake.at(NULL::t, ref => CASE WHEN local.id = 1 THEN 'main' END)); }
# The recheck uses the saved lake row, which no longer matches.
step s2_join	{ UPDATE local SET val = local.val + t.val FROM t WHERE t.id = local.key; }
step s2_lock	{ SELECT local.key, t.val FROM local JOIN t ON t.id = local.key FOR UPDATE OF local; }
# the saved row still matches, and passes a pushed and a local condition again
step s2_filter	{ UPDATE local SET val = local.val + t.val FROM t WHERE t.id = local.id AND t.id < 9 AND t.val % 3 = 1; }
step s2_see		{ SELECT * FROM local; }

permutation s1_begin s1_change s2_count s1_commit s2_see
permutation s1_begin s1_change s2_at s1_commit s2_see
permutation s1_begin s1_change s2_join s1_commit s2_see
permutation s1_begin s1_change s2_lock s1_commit
permutation s1_begin s1_change s2_filter s1_commit s2_see
