# SERIALIZABLE with tables a and b of a file catalog.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	SELECT create_lake_table('hosted');
	CREATE TABLE heap (id bigint);
	DO $$
	DECLARE
		dir text := lake_work() || '/' || gen_random_uuid();
	BEGIN
		EXECUTE format('COPY (SELECT 1) TO PROGRAM %L', 'cat >/dev/null; mkdir ' || dir);
		EXECUTE format('CREATE SERVER files FOREIGN DATA WRAPPER lakefdw
			OPTIONS (catalog ''file'', warehouse %L)', dir);
	END $$;
	CREATE FOREIGN TABLE a (id bigint) SERVER files
		OPTIONS (namespace 'db', "table" 'a', create_if_missing 'true');
}

setup
{
	CREATE FOREIGN TABLE b (id bigint) SERVER files
		OPTIONS (namespace 'db', "table" 'b', create_if_missing 'true');
}

teardown { SET client_min_messages = warning; DROP TABLE heap; DROP EXTENSION lakefdw CASCADE; }

session s1
setup			{ SET lakefdw.injection_point = ''; BEGIN ISOLATION LEVEL SERIALIZABLE; }
step s1_wait	{ SET lakefdw.injection_point = 'before-name'; }
step a_from_b	{ INSERT INTO a SELECT count(*) FROM b; }
step a_from_heap	{ INSERT INTO a SELECT count(*) FROM heap; }
step a_from_hosted	{ INSERT INTO a SELECT count(*) FROM hosted; }
step a_and_heap	{ INSERT INTO a VALUES (1); INSERT INTO heap VALUES (1); }
step c1			{ COMMIT; }

session s2
setup			{ BEGIN ISOLATION LEVEL SERIALIZABLE; }
step b_from_a	{ INSERT INTO b SELECT count(*) FROM a; }
step b_from_b	{ INSERT INTO b SELECT count(*) FROM b; }
step heap_from_a	{ INSERT INTO heap SELECT count(*) FROM a; }
step hosted_from_a	{ INSERT INTO hosted SELECT count(*) FROM a; }
step read_heap	{ SELECT count(*) FROM heap; }
step read_a		{ SELECT count(*) FROM a; }
step peek_a		{ SAVEPOINT s; SELECT count(*) FROM a; ROLLBACK TO s; }
step c2			{ COMMIT; }

session s3
step hold		{ SELECT FROM pg_advisory_lock(hashtext('before-name')); }
step release	{ SELECT FROM pg_advisory_unlock_all(); }
step outsider	{ INSERT INTO a VALUES (9); }
step rows		{ SELECT ARRAY(TABLE a) a, ARRAY(TABLE b) b, ARRAY(TABLE heap) heap, ARRAY(SELECT id FROM hosted) hosted; }

# Write skew: exactly one transaction commits.
permutation a_from_b b_from_a c1 c2 rows
permutation a_from_b peek_a b_from_b c1 c2 rows
permutation a_from_heap heap_from_a c1 c2 rows
permutation a_from_heap heap_from_a c2 c1 rows
permutation a_from_hosted hosted_from_a c1 c2 rows
permutation a_from_hosted hosted_from_a c2 c1 rows

# The same while s1 has validated its reads but not yet published its version.
permutation hold s1_wait a_from_b b_from_a c1 c2 release rows
permutation hold s1_wait a_from_b c1 b_from_a c2 release rows
permutation hold s1_wait a_from_heap heap_from_a c1 c2 release rows

# No session sees half of a transaction.
permutation read_heap a_and_heap c1 read_a c2

# Validation catches a writer that SSI does not track.
permutation c1 heap_from_a outsider c2 rows
permutation c1 b_from_a outsider c2 rows

# No conflict: different tables, and a pure reader.
permutation a_from_heap b_from_b c1 c2 rows
permutation read_a a_and_heap c1 read_a read_heap c2
