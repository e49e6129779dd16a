# Statements that wait while a managed table is replaced, renamed or dropped.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	CREATE TABLE model USING iceberg AS SELECT 1 AS old;
	CREATE TABLE model_tmp USING iceberg AS SELECT 2 AS n, 'new' AS new;
}

teardown
{
	SET client_min_messages = warning;
	DROP TABLE IF EXISTS model, model_tmp, model_backup;
	DROP SERVER lake;
	DROP EXTENSION lakefdw;
}

session s1
setup				{ SELECT FROM lake.pins(); SET client_min_messages = warning; }
step s1_begin		{ BEGIN; }
step s1_snapshot	{ BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM model; }
step s1_backup		{ ALTER TABLE model RENAME TO model_backup; }
step s1_swap		{ ALTER TABLE model RENAME TO model_backup; ALTER TABLE model_tmp RENAME TO model; }
step s1_drop		{ DROP TABLE model; }
step s1_schema		{ ALTER SCHEMA public RENAME TO renamed; }
step s1_restore		{ ALTER SCHEMA renamed RENAME TO public; }
step s1_commit		{ COMMIT; }
step s1_rollback	{ ROLLBACK; }

session s2
setup				{ SELECT FROM lake.pins(); }
step s2_begin		{ BEGIN; }
step s2_snapshot	{ BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1 AS started; }
step s2_read		{ SELECT * FROM model ORDER BY 1; }
step s2_copy		{ CREATE TEMP TABLE copied AS TABLE model; }
step s2_copied		{ TABLE copied; }
step s2_backup		{ SELECT * FROM model_backup ORDER BY 1; }
step s2_insert		{ INSERT INTO model VALUES (3); }
step s2_entries		{ SELECT table_namespace, table_name FROM lake.iceberg_tables ORDER BY 2; }
step s2_commit		{ COMMIT; }

# A statement that has waited uses the new table, although its snapshot is older.
permutation s1_begin s1_swap s2_read s1_commit
permutation s1_begin s1_swap s2_copy s1_commit s2_copied
permutation s1_begin s1_swap s2_insert s1_commit s2_read s2_backup
permutation s1_begin s1_swap s2_insert s1_rollback s2_read
permutation s1_begin s1_drop s2_insert s1_rollback s2_read

# A transaction snapshot cannot see it.
permutation s2_snapshot s1_swap s2_read s2_commit

# Renaming waits for a writer and keeps its rows, but does not show them to an older snapshot.
permutation s2_begin s2_insert s1_backup s2_commit s2_backup
permutation s2_begin s2_insert s1_schema s2_commit s2_entries s1_restore s2_read
permutation s1_snapshot s2_insert s1_backup s1_rollback
