# lake.undrop_table() against the deletion of the table's files, and against itself.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	CREATE TABLE t USING iceberg AS SELECT 1 AS n;
}
setup { SET client_min_messages = warning; DROP TABLE t; }

teardown
{
	DROP TABLE IF EXISTS t;
	DROP SERVER lake;
	DROP EXTENSION lakefdw;
}

session s1
step s1_begin		{ BEGIN; }
step s1_undrop		{ SELECT lake.undrop_table('t'); }
step s1_commit		{ COMMIT; }

session s2
setup				{ SELECT FROM lake.pins(); SET lakefdw.deletion_delay = 0; }
step s2_begin		{ BEGIN; }
step s2_delete		{ SELECT deleted FROM lake.process_deletions(max_files => 1); }
step s2_undrop		{ SELECT lake.undrop_table('t'); }
step s2_read		{ TABLE t; }
step s2_commit		{ COMMIT; }

permutation s1_begin s1_undrop s2_delete s1_commit s2_read
permutation s2_begin s2_delete s1_undrop s2_commit
permutation s1_begin s1_undrop s2_undrop s1_commit s2_read
