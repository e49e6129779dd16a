# Making old files current again, against the deletion of the table's files.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	CREATE TABLE t USING iceberg AS SELECT 1 AS n;
}
setup { TRUNCATE t; }
setup { INSERT INTO t VALUES (2); }
setup { CREATE TABLE good AS SELECT snapshot_id FROM lake.refs('t'); }
setup { TRUNCATE t; }
setup { SELECT FROM lake.expire_snapshots('t', now(), retain_last => 2); }

teardown
{
	DROP TABLE good;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
step s1_begin		{ BEGIN; }
step s1_rollback	{ SELECT FROM lake.rollback_to_snapshot('t', (TABLE good)); }
step s1_tag_old		{ SELECT FROM lake.create_tag('t', 'old', (TABLE good)); }
step s1_tag_head	{ SELECT FROM lake.create_tag('t', 'head'); }
step s1_commit		{ COMMIT; }

session s2
setup				{ SELECT FROM lake.pins(); SET lakefdw.deletion_delay = 0; }
step s2_stop		{ SET lakefdw.injection_point = 'deleted-file'; }
step s2_delete		{ SELECT deleted > 0 AS deleted FROM lake.process_deletions(); }

session s3
step s3_lock		{ SELECT FROM pg_advisory_lock(hashtext('deleted-file')); }
step s3_unlock		{ SELECT FROM pg_advisory_unlock(hashtext('deleted-file')); }

# The deletion passes over the table until the transaction ends.
permutation s1_begin s1_rollback s2_delete s1_commit s2_delete
permutation s1_begin s1_tag_old s2_delete s1_commit s2_delete

# A rollback waits for a deletion that has begun.
permutation s3_lock s2_stop s2_delete s1_rollback(s2_delete) s3_unlock

# The current files are in no danger, so this does not wait.
permutation s3_lock s2_stop s2_delete s1_tag_head s3_unlock
