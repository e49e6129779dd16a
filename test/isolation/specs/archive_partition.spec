# Archiving a partition loses no concurrent change, and no reader finds it empty.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	CREATE TABLE p (id int) PARTITION BY RANGE (id);
	CREATE TABLE cold PARTITION OF p FOR VALUES FROM (0) TO (10);
	INSERT INTO p VALUES (1);
}

teardown
{
	DROP TABLE p;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup				{ BEGIN; }
step s1_archive		{ SELECT lake.archive_partition('cold', 'lake'); }
step s1_commit		{ COMMIT; }
step s1_rollback	{ ROLLBACK; }

session s2
step s2_begin		{ BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1 AS started; }
step s2_insert		{ INSERT INTO p VALUES (2); }
step s2_direct		{ INSERT INTO cold VALUES (3); }
step s2_update		{ UPDATE p SET id = id + 4; }
step s2_unique		{ CREATE UNIQUE INDEX ON cold (id); }
step s2_read		{ SELECT array_agg(id ORDER BY id) FROM p; }
step s2_commit		{ COMMIT; }

permutation s2_begin s2_direct s1_archive s2_commit s1_commit s2_read
permutation s2_begin s2_unique s1_archive s2_commit s1_rollback
permutation s1_archive s2_read s1_commit
permutation s1_archive s2_insert s1_commit s2_read
permutation s1_archive s2_direct s1_commit s2_read
permutation s1_archive s2_update s1_commit s2_read
permutation s1_archive s2_direct s1_rollback s2_read
permutation s2_begin s1_archive s1_commit s2_read s2_commit
