# Eviction loses no concurrent change, and no snapshot misses a row.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	CREATE TABLE t (id int PRIMARY KEY, at date, n int);
	CREATE TABLE p (id int, at date, n int, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
	CREATE TABLE old PARTITION OF p FOR VALUES FROM ('2000-01-01') TO ('2001-01-01');
	INSERT INTO t VALUES (1, '2000-01-01', 0), (2, '2000-01-02', 0);
	CREATE TABLE keyless AS TABLE t;
	INSERT INTO p TABLE t;
	SELECT FROM unnest(ARRAY['t', 'p', 'keyless']::regclass[]) r, lake.mirror(r, 'lake');
	SELECT FROM unnest(ARRAY['t', 'p', 'keyless']::regclass[]) r, lake.set_tiering(r, 'at', transparent => false);
}
setup { CALL lake.refresh_mirrors(); }
setup { SELECT FROM unnest(ARRAY['t', 'p', 'keyless']::regclass[]) r, lake.set_tiering(r, 'at', '1 day', transparent => false); }

teardown
{
	DROP SERVER lake CASCADE;
	DROP TABLE IF EXISTS t, p, keyless, u, l, l2, d;
	DROP EXTENSION lakefdw;
}

session mover
setup				{ RESET lakefdw.injection_point; }
step at_rows		{ SET lakefdw.injection_point = 'mirror-evict'; }
step at_drop		{ SET lakefdw.injection_point = 'mirror-drop'; }
step move_t			{ CALL lake.refresh_mirrors('t'); }
step move_p			{ CALL lake.refresh_mirrors('p'); }
step move_keyless	{ CALL lake.refresh_mirrors('keyless'); }
step mirror_u
{
	CREATE TABLE u (id int, at date, PRIMARY KEY (id, at));
	GRANT INSERT ON u TO PUBLIC;
	INSERT INTO u VALUES (1, '2000-01-01');
	SELECT lake.mirror('u', 'lake');
}
step tier_u			{ SELECT FROM lake.set_tiering('u', 'at', '1 day', transparent => false); }
step move_u			{ CALL lake.refresh_mirrors('u'); }
step create_l
{
	CREATE TABLE l (tenant int, at date) PARTITION BY LIST (tenant);
	CREATE TABLE l_all PARTITION OF l DEFAULT PARTITION BY LIST (tenant);
	CREATE TABLE l1 PARTITION OF l_all FOR VALUES IN (1);
	INSERT INTO l VALUES (1, '2000-01-01');
	CREATE TABLE l2 AS SELECT 2 AS tenant, at FROM l;
	SELECT lake.mirror('l', 'lake'), lake.set_tiering('l', 'at', '1 day', transparent => false);
}
step at_search		{ SET lakefdw.injection_point = 'mirror-search'; }
step move_l			{ CALL lake.refresh_mirrors('l'); }
step create_d
{
	CREATE TABLE d (id int PRIMARY KEY INITIALLY DEFERRED, at date);
	SELECT lake.mirror('d', 'lake'), lake.set_tiering('d', 'at', '1 day', transparent => false);
	INSERT INTO d VALUES (1, '2000-01-01');
}
step move_d			{ CALL lake.refresh_mirrors('d'); }
step done			{ }
step drop_old		{ DROP TABLE IF EXISTS old; }
step drop_keyless	{ DROP TABLE IF EXISTS keyless; }
step begin_restore	{ SET check_function_bodies = off; SET row_security = off; SET client_min_messages = error; }
step drop_trigger	{ DROP TRIGGER lakefdw_p_queue ON p; }
step end_restore	{ RESET check_function_bodies; RESET row_security; RESET client_min_messages; }
step truncate_u		{ TRUNCATE u; }
step nest_drops
{
	CREATE TABLE d ();
	CREATE FUNCTION drop_other() RETURNS event_trigger LANGUAGE plpgsql
		AS $$ BEGIN ALTER EVENT TRIGGER nest DISABLE; DROP TABLE d; END $$;
	CREATE EVENT TRIGGER nest ON ddl_command_start WHEN TAG IN ('DROP TABLE') EXECUTE FUNCTION drop_other();
}
step end_nesting	{ DROP EVENT TRIGGER nest; DROP FUNCTION drop_other; }

session writer
step hold			{ SELECT FROM unnest(ARRAY['mirror-evict', 'mirror-drop', 'mirror-search']) p, pg_advisory_lock(hashtext(p)); }
step release		{ SELECT FROM pg_advisory_unlock_all(); }
step begin			{ BEGIN; }
step write_t		{ UPDATE t SET n = 1 WHERE id = 1; }
step write_p		{ UPDATE p SET n = 1 WHERE id = 1; }
step write_keyless	{ UPDATE keyless SET n = 1 WHERE id = 1; }
step add_keyless	{ INSERT INTO keyless VALUES (1, '2000-01-01', 0); }
step add_new		{ SET LOCAL ROLE pg_monitor; INSERT INTO u VALUES (2, '2999-01-01'); }
step add_old		{ INSERT INTO u VALUES (1, '2000-01-01'); }
step add_d			{ INSERT INTO d VALUES (1, '2000-01-01'); }
step add_t			{ INSERT INTO t VALUES (3, '2000-01-01', 0); }
step lock_p			{ LOCK p IN ACCESS SHARE MODE; }
step add_default	{ CREATE TABLE d PARTITION OF p DEFAULT; CREATE TABLE u (LIKE p); }
step lock_parent	{ LOCK ONLY p IN SHARE UPDATE EXCLUSIVE MODE; }
step attach_u		{ ALTER TABLE p ATTACH PARTITION u FOR VALUES FROM ('2001-01-01') TO ('2002-01-01'); }
step scan_p			{ SELECT FROM p; }
step truncate_d		{ TRUNCATE d; }
step drop_first		{ DROP TABLE old; }
step rename_old		{ ALTER TABLE old RENAME TO u; }
step rename_keyless	{ ALTER TABLE keyless RENAME TO u; }
step drop_mirror	{ SELECT FROM lake.drop_mirror('p'); }
step untier_p		{ SELECT FROM lake.stop_tiering('p'); }
step tier_p			{ SELECT FROM lake.set_tiering('p', 'at', transparent => false); }
step reparent_old
{
	CREATE TABLE u (LIKE p) PARTITION BY RANGE (at);
	ALTER TABLE p DETACH PARTITION old;
	ALTER TABLE u ATTACH PARTITION old FOR VALUES FROM ('2000-01-01') TO ('2001-01-01');
	SELECT FROM lake.mirror('u', 'lake');
	SELECT FROM lake.set_tiering('u', 'at', reset => ARRAY['keep_local'], transparent => false);
}
step change_key		{ ALTER TABLE p DROP CONSTRAINT p_pkey, ADD PRIMARY KEY (id, at, n); }
step commit			{ COMMIT; }

session reader
step snapshot		{ BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT; }
step read_t			{ SELECT (SELECT count(*) FROM t) AS hot, array_agg((id, n) ORDER BY id) FROM t_lake; }
step read_p			{ SELECT (SELECT count(*) FROM p) AS hot, array_agg((id, n) ORDER BY id) FROM p_lake; }
step read_keyless	{ SELECT (SELECT count(*) FROM keyless) AS hot, array_agg((id, n) ORDER BY id, n) FROM keyless_lake; }
step detach			{ ALTER TABLE p DETACH PARTITION old; DROP TABLE old; }
step attach			{ ALTER TABLE l_all ATTACH PARTITION l2 FOR VALUES IN (2); }
step read_l			{ SELECT (SELECT count(*) FROM l) AS hot, array_agg(tenant ORDER BY tenant) FROM l_lake; }
step upsert			{ INSERT INTO t VALUES (3, '2000-01-01', 9) ON CONFLICT (id) DO UPDATE SET n = 9; }
step change_cold	{ UPDATE t_lake SET n = 5 WHERE id = 1; }
step finish			{ COMMIT; }

# A row is changed after it has been chosen, or is locked.
permutation hold at_rows move_t write_t release read_t move_t read_t
permutation begin write_t move_t commit read_t move_t read_t
permutation hold at_rows move_keyless write_keyless release read_keyless move_keyless read_keyless
permutation hold at_rows move_keyless add_keyless release read_keyless move_keyless read_keyless
permutation begin add_keyless move_keyless commit read_keyless move_keyless read_keyless

# A partition is changed just before it is locked, or is in use.
permutation hold at_drop move_p write_p release read_p move_p read_p
permutation begin write_p move_p commit read_p move_p read_p
permutation begin lock_p move_p(*) done read_p commit move_p read_p

# An old snapshot postpones a drop only if it needs the partition.
permutation write_t snapshot move_t read_t finish read_t
permutation write_p snapshot move_p read_p finish move_p read_p
permutation snapshot move_p read_p finish

# A user's drop does not wait.
permutation write_p snapshot drop_old read_p finish read_p

# While a drop waits, its partition, the mirror or the queue goes away.
permutation begin drop_first drop_old commit read_p
permutation begin drop_mirror drop_old commit read_p
permutation begin change_key drop_old commit read_p

# The rows of a table that escapes a drop do not become cold.
permutation begin rename_old drop_old commit
permutation nest_drops begin rename_old drop_old commit end_nesting
permutation begin rename_keyless drop_keyless commit

# A refresh that waits behind DETACH does not deadlock with it.
permutation begin lock_p detach move_p(detach) commit read_p

# ATTACH PARTITION waits for a batch that has its snapshot, and eviction gives way to ATTACH.
permutation create_l hold at_search move_l attach(move_l) release done move_l read_l
permutation create_l snapshot attach move_l(*) done finish read_l move_l read_l

# A late row conflicts with a cold row that its snapshot does not see.
permutation snapshot add_t move_t upsert finish read_t
permutation move_t snapshot change_cold add_t move_t upsert finish read_t

# Eviction does not let a duplicate pass a deferred constraint.
permutation create_d begin add_d move_d(*) done commit

# A role that may only insert cannot replace a row that has moved during its transaction.
permutation mirror_u move_u begin add_new tier_u move_u add_old commit

# DROP and DETACH do not deadlock with an ATTACH that has yet to lock the default partition.
permutation add_default begin lock_parent drop_old attach_u commit read_p
permutation add_default begin lock_parent detach attach_u commit read_p

# A restore does not deadlock with a reader that has yet to lock the partitions.
permutation begin_restore begin lock_parent drop_trigger scan_p commit end_restore read_p

# The workers of a parallel restore truncate their empty partitions without locking each other's.
permutation drop_old add_default attach_u begin truncate_d truncate_u commit

# While a drop waits, tiering begins or the partition moves to another tiered table.
permutation untier_p begin tier_p drop_old commit drop_old read_p
permutation begin reparent_old drop_old commit
