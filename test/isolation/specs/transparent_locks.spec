# TRUNCATE and DDL do not deadlock with the statements on a transparent table.
#
# A statement that names a partition locks the parent later, and one that names the parent locks
# the partitions later.  LOCK stands for the first half of such a statement.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	SET client_min_messages = error;
	CREATE TABLE p (id int, at date, n int, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
	CREATE TABLE p_2000 PARTITION OF p FOR VALUES FROM ('2000-01-01') TO ('2001-01-01');
	CREATE TABLE p_2001 PARTITION OF p FOR VALUES FROM ('2001-01-01') TO ('2002-01-01');
	INSERT INTO p VALUES (1, '2000-01-01', 0), (2, '2001-01-01', 0);
	SELECT FROM lake.mirror('p', 'lake');
}
setup { SELECT FROM lake.set_tiering('p', 'at', '1 day'); }
setup { CALL lake.refresh_mirrors(); }

teardown
{
	DROP TABLE IF EXISTS p, p_2000, p_lake;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session app
setup				{ BEGIN; }
step lock_old		{ LOCK p_2000 IN ACCESS SHARE MODE; }
step read_old		{ SELECT id FROM p_2000; }
step recall			{ UPDATE p_2001 SET n = 1; }
step read_all		{ SELECT id FROM p ORDER BY id; }
step commit			{ COMMIT; }

session admin
step truncate_all	{ BEGIN; TRUNCATE p; COMMIT; }
step truncate_old	{ TRUNCATE p_2000; }
step drop_old		{ DROP TABLE p_2000; }
step detach_old		{ ALTER TABLE p DETACH PARTITION p_2000; }
step migrate		{ BEGIN; ALTER TABLE p ADD c int; COMMIT; }
step rows			{ SELECT id, n FROM p ORDER BY id; }

permutation lock_old truncate_all read_old commit rows
permutation lock_old drop_old read_old commit rows
permutation lock_old detach_old read_old commit rows
permutation lock_old migrate read_old commit rows
permutation recall truncate_old read_all commit rows
