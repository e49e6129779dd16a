# lake.table_list does not wait for a table that is being dropped, nor long for the catalog.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	SELECT create_lake_table('t'), create_lake_table('u');
	INSERT INTO u VALUES (1, 'a', 1);
}

teardown
{
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup			{ BEGIN; }
step s1_drop	{ DROP FOREIGN TABLE t; }
step s1_catalog	{ LOCK lake.iceberg_tables; }
step s1_commit	{ COMMIT; }

session s2
step s2_rr		{ BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1; }
step s2_list	{ SELECT table_name, rows, error FROM lake.table_list ORDER BY 1; }
step s2_commit	{ COMMIT; }

permutation s1_drop s2_list s1_commit s2_list
permutation s2_rr s1_drop s1_commit s2_list s2_commit
permutation s1_catalog s2_list(*) s2_rr s1_commit s2_list s2_commit
