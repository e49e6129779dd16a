# TRUNCATE never removes rows that were committed after it ran.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	SELECT create_lake_table('t');
	CREATE FOREIGN TABLE alias (id bigint) SERVER lake OPTIONS (namespace 'db', "table" 't');
}

teardown { SET client_min_messages = warning; DROP EXTENSION lakefdw CASCADE; }

session s1
step fill		{ INSERT INTO t VALUES (1); }
step relax		{ SELECT FROM lake.set_properties('t', jsonb_build_object('write.delete.isolation-level', 'snapshot')); }
step s1_begin	{ BEGIN; SAVEPOINT s; }
step s1_rr		{ BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT FROM t; }
step s1_lock	{ SELECT FROM lake.lock_table('t'); }
step s1_truncate	{ TRUNCATE t; }
step s1_delete	{ DELETE FROM t; }
step s1_undo	{ ROLLBACK TO s; }
step s1_commit	{ COMMIT; }

session s2
step s2_begin	{ BEGIN; }
step s2_alias	{ INSERT INTO alias VALUES (2); }
step s2_insert	{ INSERT INTO t VALUES (2); }
step s2_commit	{ COMMIT; }
step rows		{ SELECT ARRAY(SELECT id FROM t ORDER BY 1); }

# A conflict, even on an empty table or with snapshot isolation.
permutation s1_begin s1_truncate s2_alias s1_commit rows
permutation fill relax s1_begin s1_truncate s2_alias s1_commit rows
permutation fill s1_rr s2_alias s1_truncate s1_commit rows

# Both commit, and row 2 survives.
permutation fill s1_begin s1_lock s1_truncate s2_alias s1_commit rows
permutation fill s1_begin s1_truncate s2_begin s2_alias s1_commit s2_commit rows
permutation fill s1_begin s1_truncate s2_insert s1_commit rows
permutation s1_begin s1_truncate s1_undo fill s2_alias s1_commit rows
permutation fill relax s1_begin s1_delete s2_alias s1_commit rows

# As on a heap table, it removes the rows of a writer that it waited for.
permutation fill s2_begin s2_insert s1_begin s1_truncate s2_commit s1_commit rows
