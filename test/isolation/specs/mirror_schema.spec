# lake.mirror_schema beside an application's transactions, which must neither fail nor stall.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	CREATE SCHEMA app
		CREATE TABLE a (id int PRIMARY KEY)
		CREATE TABLE b (id int PRIMARY KEY)
		CREATE TABLE c (id int PRIMARY KEY) PARTITION BY LIST (id);
	CREATE TABLE app.c1 PARTITION OF app.c DEFAULT;
}

teardown
{
	SET client_min_messages = warning;
	DROP SCHEMA app CASCADE;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session caller
step begin_call	{ BEGIN; SELECT lake.mirror('app.a', 'lake'); }
step pause		{ SET lakefdw.injection_point = 'mirror-created'; }
step call		{ SELECT lake.mirror_schema('app', 'lake'); }
step returned	{ }
step end_call	{ COMMIT; }
teardown		{ RESET lakefdw.injection_point; }

session app
step begin		{ BEGIN; }
step write_a	{ INSERT INTO app.a VALUES (1); }
step write_b	{ INSERT INTO app.b VALUES (1); }
step write_c1	{ INSERT INTO app.c1 VALUES (1); }
step commit		{ COMMIT; }

session control
step hold		{ SELECT FROM pg_advisory_lock(hashtext('mirror-created')); }
step delay		{ SELECT FROM pg_sleep(0.6); }
step release	{ SELECT FROM pg_advisory_unlock(hashtext('mirror-created')); }

# The call waits for a busy table only briefly, and then takes the others.
permutation begin write_b call(*) returned commit call

# Likewise for a partition.
permutation begin write_c1 call(*) returned commit call

# It does not wait at all while it holds the lock of a source.
permutation begin write_b begin_call call write_a end_call commit call

# It takes no further table once a transaction has waited for half a second.
permutation hold pause call write_a(call) delay release call
