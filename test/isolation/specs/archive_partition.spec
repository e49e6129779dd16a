# Archiving a partition loses no concurrent change, and no reader finds it empty.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	CREATE TABLE p (id int) PARTITION BY RANGE (id);
	CREATE SCHEMA other;
	CREATE TABLE other.parent (id int) PARTITION BY LIST (id);
	CREATE TABLE distant PARTITION OF other.parent DEFAULT;
	CREATE TABLE cold PARTITION OF p FOR VALUES FROM (0) TO (10);
	INSERT INTO p VALUES (1);
}

teardown
{
	DROP TABLE p;
	DROP SCHEMA other CASCADE;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup				{ BEGIN; }
step s1_archive		{ SELECT lake.archive_partition('cold', 'lake'); }
step s1_distant		{ SELECT lake.archive_partition('distant', 'lake'); }
step s1_commit		{ COMMIT; }
step s1_rollback	{ ROLLBACK; }

session s2
step s2_begin		{ BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1 AS started; }
step s2_insert		{ INSERT INTO p VALUES (2); }
step s2_direct		{ INSERT INTO cold VALUES (3); }
step s2_update		{ UPDATE p SET id = id + 4; }
step s2_unique		{ CREATE UNIQUE INDEX ON cold (id); }
step s2_read		{ SELECT array_agg(id ORDER BY id) FROM p; }
step s2_rename		{ ALTER SCHEMA other RENAME TO swapped; ALTER SCHEMA swapped RENAME TO other; }
step s2_commit		{ COMMIT; }

# This stops the archiving when it drops the heap table.
session s3
step s3_pause		{ BEGIN; COMMENT ON TYPE distant IS 'locked'; }
step s3_resume		{ ROLLBACK; }

permutation s2_begin s2_direct s1_archive s2_commit s1_commit s2_read
permutation s2_begin s2_unique s1_archive s2_commit s1_rollback
permutation s1_archive s2_read s1_commit
permutation s1_archive s2_insert s1_commit s2_read
permutation s1_archive s2_direct s1_commit s2_read
permutation s1_archive s2_update s1_commit s2_read
permutation s1_archive s2_direct s1_rollback s2_read
permutation s2_begin s1_archive s1_commit s2_read s2_commit

# The name of the parent must not come to mean a table whose code has not been checked.
permutation s3_pause s1_distant s2_rename s3_resume s1_commit
