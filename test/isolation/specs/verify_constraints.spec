# Verifying a constraint must not overlook the rows of a concurrent transaction.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	SELECT create_lake_table('t');
	CREATE FUNCTION attempt(command text) RETURNS text LANGUAGE plpgsql AS $$
	BEGIN
		EXECUTE command;
		RETURN 'accepted';
	EXCEPTION WHEN OTHERS THEN
		RETURN SQLSTATE;
	END $$;
}

teardown
{
	DROP FUNCTION attempt;
	DROP SERVER lake CASCADE;
	SET client_min_messages = warning;
	DROP DOMAIN IF EXISTS amount;
	DROP EXTENSION lakefdw;
}

session s1
step s1_rr			{ BEGIN ISOLATION LEVEL REPEATABLE READ; INSERT INTO t VALUES (1, 'a', 1); }
step s1_add			{ SELECT attempt('ALTER TABLE t ADD CHECK (val >= 0)'); }
step s1_not_valid	{ ALTER TABLE t ADD CONSTRAINT c CHECK (val >= 0) NOT VALID; }
step s1_validate	{ SELECT attempt('ALTER TABLE t VALIDATE CONSTRAINT c'); }
step s1_domain		{ CREATE DOMAIN amount AS int; ALTER TABLE t ALTER val TYPE amount; }
step s1_restrict	{ SELECT attempt('ALTER DOMAIN amount ADD CHECK (VALUE >= 0)'); }
step s1_load		{ BEGIN; INSERT INTO t SELECT g, 'a', 1 FROM generate_series(10, 10000) g; }
step s1_commit		{ COMMIT; }
step s1_truncate	{ DO $$BEGIN PERFORM lake.create_tag('t', 'loaded'); END$$; TRUNCATE t; }
step s1_restore		{ SELECT attempt($$SELECT lake.set_current_snapshot('t', ref => 'loaded')$$); }
step s1_abort		{ ROLLBACK; }

session s2
step s2_begin		{ BEGIN; }
step s2_insert		{ INSERT INTO t VALUES (2, 'a', -1); }
step s2_delete		{ DO $$BEGIN PERFORM lake.create_tag('t', 'old'); END$$; DELETE FROM t WHERE val < 0; }
step s2_restore		{ DO $$BEGIN PERFORM lake.set_current_snapshot('t', ref => 'old'); END$$; }
step s2_map			{ CREATE FOREIGN TABLE unchecked (id int, val int) SERVER lake OPTIONS (namespace 'db', table 't'); }
step s2_unchecked	{ INSERT INTO unchecked VALUES (2, -1); }
step s2_commit		{ COMMIT; }

permutation s2_begin s2_insert s1_add s2_commit
permutation s1_rr s2_insert s1_add s1_abort
permutation s2_insert s2_delete s1_not_valid s2_begin s2_restore s1_validate s2_commit
permutation s1_domain s2_insert s2_delete s2_begin s2_restore s1_restrict s2_commit

# The load begins on an empty table, but is committed on top of an invalid row.
permutation s1_add s2_map s1_load s2_unchecked s1_commit s1_truncate s1_restore
