# A rollback into a history segment races with the expiration of that segment.  Whichever swaps the
# pointer second must fail, and no file of the remaining version may be deleted.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	SELECT create_lake_table('t', 2, jsonb_build_object('lakefdw.snapshot-limit', '1', 'lakefdw.maintenance.enabled', 'true'));
}
setup	{ INSERT INTO t VALUES (1, 'a', 10); }
setup	{ CREATE TABLE first AS SELECT snapshot_id FROM lake.refs('t'); }
setup	{ TRUNCATE t; }
setup	{ INSERT INTO t VALUES (2, 'a', 20); }
setup	{ CALL lake.maintain('t'); }

teardown
{
	DROP TABLE first;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session user
setup			{ SET lakefdw.injection_point = ''; }
step u_pause	{ SET lakefdw.injection_point = 'before-swap'; }
step u_rollback	{ SELECT FROM lake.rollback_to_snapshot('t', (TABLE first)); }
step u_tag		{ SELECT FROM lake.create_tag('t', 'kept', (TABLE first)); }
step u_begin	{ BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM first; }
step u_old		{ SELECT sum(val) FROM lake.at(NULL::t, (TABLE first)); }
step u_commit	{ COMMIT; }

session cleaner
setup			{ SET lakefdw.injection_point = ''; }
step c_pause	{ SET lakefdw.injection_point = 'before-swap'; }
step c_expire	{ SELECT FROM lake.expire_snapshots('t', now()); }
step c_delete	{ SELECT deleted > 0 AS deleted FROM lake.process_deletions(); }

session observer
step hold		{ SELECT pg_advisory_lock(hashtext('before-swap')); }
step release	{ SELECT pg_advisory_unlock_all(); }
step examine	{ SELECT sum(val), snapshots FROM t, lake.table_health('t') GROUP BY 2; }

permutation examine hold u_pause u_rollback c_expire(u_rollback) release c_delete examine
permutation u_begin c_expire u_rollback u_commit c_delete examine
permutation u_begin c_expire u_tag u_commit c_delete examine
permutation hold c_pause c_expire u_rollback release c_delete examine
permutation hold c_pause c_expire u_tag release c_delete u_old
permutation u_begin c_expire c_delete u_old u_commit c_delete
