# Moving cold rows back loses no concurrent change, and no snapshot misses a row.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	CREATE TYPE mood AS ENUM ('sad');
	CREATE TABLE t (id int PRIMARY KEY, at date, mood mood DEFAULT 'sad');
	INSERT INTO t VALUES (1, '2000-01-01'), (2, '2000-01-02'), (4, '2999-01-01');
	SELECT FROM lake.mirror('t', 'lake') m, lake.set_tiering(m, 'at', '1 day', transparent => false);
}
setup { CALL lake.refresh_mirrors(); }

teardown
{
	DROP SERVER lake CASCADE;
	DROP TABLE t;
	DROP TYPE mood;
	DROP EXTENSION lakefdw;
}

session mover
step recall			{ BEGIN; SELECT FROM lake.stop_tiering('t'); }
step tier_again		{ ALTER TABLE t ADD due date; SELECT FROM lake.set_tiering('t', 'due', transparent => false); }
step set_policy		{ SELECT FROM lake.set_tiering('t', 'at', '1 day', transparent => false); }
step relabel		{ BEGIN; ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'; }
step add_column		{ ALTER TABLE t ADD n int; }
step update_cold	{ BEGIN; UPDATE t_lake SET n = 1 WHERE id = 1; }
step done			{ COMMIT; }

session other
step begin			{ BEGIN; }
step snapshot		{ BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1; }
step add_late		{ INSERT INTO t VALUES (8, '1999-01-01'); }
step delete_cold	{ DELETE FROM t_lake WHERE id = 2; }
step refresh		{ CALL lake.refresh_mirrors(); }
step read			{ SELECT sum(id) AS mirror, (SELECT sum(id) FROM t) AS source FROM t_lake; }
step moods			{ SELECT DISTINCT mood FROM t_lake; }
step commit			{ COMMIT; }

permutation begin delete_cold recall add_late commit done read
permutation begin add_late recall commit done read
permutation recall read done
permutation recall add_late done read
permutation recall delete_cold done read
permutation recall refresh done read
permutation snapshot recall done read commit read
permutation snapshot recall tier_again done read commit read

# The first rows do not become cold with a label that is being renamed.
permutation recall set_policy done relabel refresh done moods

# A statement whose snapshot lacks the field of a new column can be retried.
permutation add_column update_cold delete_cold done delete_cold read
permutation add_column snapshot update_cold done delete_cold commit delete_cold read
