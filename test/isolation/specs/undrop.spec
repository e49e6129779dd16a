# lake.undrop_table() against the deletion of the table's files, and against itself.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	CREATE TABLE t USING iceberg AS SELECT 1 AS n;
}
setup { CREATE TABLE before_drop AS SELECT now() AS at; }
setup { SET client_min_messages = warning; DROP TABLE t; }

teardown
{
	DROP TABLE IF EXISTS t, before_drop;
	DROP SERVER lake;
	DROP EXTENSION lakefdw;
}

session s1
step s1_begin		{ BEGIN; }
step s1_undrop		{ SELECT lake.undrop_table('t'); }
step s1_clone		{ SELECT table_name, action FROM lake.clone_schema('public', 'past', (TABLE before_drop)) WHERE table_name = 't'; }
step s1_read_clone	{ TABLE past.t; SET client_min_messages = warning; DROP SCHEMA past CASCADE; }
step s1_rollback	{ ROLLBACK; }
step s1_commit		{ COMMIT; }

session s2
setup				{ SELECT FROM lake.pins(); SET lakefdw.deletion_delay = 0; }
step s2_begin		{ BEGIN; }
step s2_delete		{ SELECT deleted FROM lake.process_deletions(max_files => 1); }
step s2_create		{ CREATE SCHEMA other; CREATE TABLE other.u (n int) USING iceberg; }
step s2_drop		{ SET client_min_messages = warning; DROP TABLE other.u; DROP SCHEMA other; }
step s2_delete_all	{ DO $$BEGIN PERFORM lake.process_deletions(); END$$; SELECT DISTINCT table_name FROM lake.deletion_queue; }
step s2_undrop		{ SELECT lake.undrop_table('t'); }
step s2_truncate	{ TRUNCATE t; }
step s2_expire		{ SELECT deleted_data_files_count FROM lake.expire_snapshots('t', now() + '1 hour'); }
step s2_delete_due	{ SET client_min_messages = error; DO $$BEGIN PERFORM lake.process_deletions(); END$$; SELECT deletion_blocked_by FROM lake.table_health('t'); RESET client_min_messages; }
step s2_read		{ TABLE t; }
step s2_commit		{ COMMIT; }

permutation s1_begin s1_undrop s2_delete s1_commit s2_read
permutation s2_begin s2_delete s1_undrop s2_commit
permutation s1_begin s1_undrop s2_undrop s1_commit s2_read
permutation s2_begin s2_delete s1_begin s1_clone s2_commit s1_rollback

# An open transaction keeps only the files of its own table.
permutation s2_create s2_drop s1_begin s1_undrop s2_delete_all s1_commit s2_read
permutation s2_create s2_drop s1_begin s1_clone s2_delete_all s1_rollback

# The clone of a dropped table has no tag that the expiration could conflict with.
permutation s1_begin s1_clone s2_undrop s2_truncate s2_expire s1_commit s2_delete_due s1_read_clone
