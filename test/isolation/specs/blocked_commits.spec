# lake.lock_table makes commits wait, and history functions outside a
# transaction block take the same lock.  Table t is hosted; f is in a file
# catalog.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	SELECT create_lake_table('t');
	SELECT create_lake_table('u');
	DO $$
	DECLARE
		dir text := lake_work() || '/' || gen_random_uuid();
	BEGIN
		EXECUTE format('COPY (SELECT 1) TO PROGRAM %L', 'cat >/dev/null; mkdir ' || dir);
		EXECUTE format('CREATE SERVER files FOREIGN DATA WRAPPER lakefdw
			OPTIONS (catalog ''file'', warehouse %L)', dir);
	END $$;
	CREATE FOREIGN TABLE f (id int) SERVER files
		OPTIONS (namespace 'db', "table" 'f', create_if_missing 'true');
	INSERT INTO t VALUES (1);
	INSERT INTO f VALUES (1);
	SELECT FROM lake.create_tag('t', 'good'), lake.create_tag('f', 'good') f;
}

setup { INSERT INTO t VALUES (2); INSERT INTO f VALUES (2); }

teardown { SET client_min_messages = warning; DROP EXTENSION lakefdw CASCADE; }

session s1
setup			{ RESET ALL; SET deadlock_timeout = '10ms'; }
step s1_rr		{ SET default_transaction_isolation = 'repeatable read'; }
step s1_ser		{ SET default_transaction_isolation = 'serializable'; }
step s1_lock	{ BEGIN; SAVEPOINT s; DO $$ BEGIN PERFORM lake.lock_table('f', others => ARRAY['t'::regclass]); END $$; }
step s1_nowait	{ SELECT FROM lake.lock_table('t', nowait => true); }
step s1_lock_u	{ SELECT FROM lake.lock_table('u'); }
step s1_back	{ SELECT FROM lake.set_current_snapshot('t', ref => 'good'); }
step s1_back_f	{ SELECT FROM lake.set_current_snapshot('f', ref => 'good'); }
step s1_checked	{ DO $$ BEGIN PERFORM lake.set_current_snapshot('t', ref => 'good') FROM t HAVING count(*) = 2; END $$; }
step s1_undo	{ ROLLBACK TO s; }
step s1_commit	{ COMMIT; }

session s2
setup			{ SET deadlock_timeout = '100s'; }
step s2_hold	{ BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT FROM lake.lock_table('f', others => ARRAY['t'::regclass]); }
step s2_hold_u	{ BEGIN; SELECT FROM lake.lock_table('u'); }
step s2_insert	{ INSERT INTO t VALUES (3); }
step s2_insert_f	{ INSERT INTO f VALUES (3); }
step s2_engine	{ BEGIN; UPDATE lake.iceberg_tables SET metadata_location = metadata_location WHERE table_name = 't'; }
step s2_commit	{ COMMIT; }
step rows		{ SELECT ARRAY(SELECT id FROM t ORDER BY 1) AS t, ARRAY(SELECT id FROM f ORDER BY 1) AS f; }

# Readers are not blocked.  Inserts wait, then commit on top of the rollback.
permutation s1_lock s1_back rows s2_insert s1_commit rows
permutation s1_lock s1_back_f rows s2_insert_f s1_commit rows

# Other engines wait, and ROLLBACK TO releases them.
permutation s1_lock s2_engine s1_undo s2_commit s1_commit
permutation s2_engine s1_nowait s2_commit s1_nowait

# A deadlock with a commit is detected.
permutation s1_lock s2_hold_u s2_insert s2_commit(s1_lock_u) s1_lock_u(*) s1_commit rows

# A single statement continues from the commit it waited for, at every level.
permutation s2_hold s2_insert s1_back s2_commit rows
permutation s1_rr s2_hold s2_insert s1_back s2_commit rows
permutation s1_ser s2_hold s2_insert s1_back s2_commit rows
permutation s2_hold s2_insert_f s1_back_f s2_commit rows
permutation s1_ser s2_hold s2_insert_f s1_back_f s2_commit rows

# Procedural code keeps the transaction's snapshot, so it fails instead.
permutation s1_rr s2_hold s2_insert s1_checked s2_commit rows
