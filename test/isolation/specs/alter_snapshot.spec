# SET NOT NULL must not overlook rows that are newer than the transaction's
# snapshot.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	SELECT create_lake_table('t');
	CREATE FUNCTION set_not_null() RETURNS text LANGUAGE plpgsql AS $$
	BEGIN
		ALTER TABLE t ALTER val SET NOT NULL;
		RETURN 'accepted';
	EXCEPTION WHEN OTHERS THEN
		RETURN SQLSTATE;
	END $$;
}

teardown
{
	DROP FUNCTION set_not_null;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
step s1_rc		{ BEGIN ISOLATION LEVEL READ COMMITTED; INSERT INTO t VALUES (1, 'a', 1); }
step s1_rr		{ BEGIN ISOLATION LEVEL REPEATABLE READ; INSERT INTO t VALUES (1, 'a', 1); }
step s1_alter	{ SELECT set_not_null(); }
teardown		{ ROLLBACK; }

session s2
step s2_null	{ INSERT INTO t VALUES (2, 'a', NULL); }

permutation s1_rc s2_null s1_alter
permutation s1_rr s2_null s1_alter
permutation s1_rr s1_alter
