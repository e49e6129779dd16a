# Row locks and unique keys in tables that have a primary key.  Most cases are run twice,
# first on heap tables, and must have the same waits and results.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	CREATE SCHEMA heap;
	CREATE TABLE heap.t (id int PRIMARY KEY, n int);
	CREATE TABLE heap.u (id int PRIMARY KEY, n int);
	CREATE FOREIGN TABLE t (id int NOT NULL, n int) SERVER lake
		OPTIONS (namespace 'db', "table" 't', create_if_missing 'true', primary_key 'id');
	CREATE FOREIGN TABLE u (id int NOT NULL, n int) SERVER lake
		OPTIONS (namespace 'db', "table" 'u', create_if_missing 'true', primary_key 'id');
	INSERT INTO heap.t VALUES (1, 0), (2, 0), (3, 0);
	INSERT INTO heap.u TABLE heap.t;
	INSERT INTO t TABLE heap.t;
	INSERT INTO u TABLE heap.t;
}

teardown
{
	DROP SCHEMA heap CASCADE;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup { RESET ALL; SET deadlock_timeout = '100s'; }
step s1_abort { ROLLBACK; }
step s1_begin { BEGIN; }
step s1_clear { DELETE FROM t; }
step s1_commit { COMMIT; }
step s1_delete { DELETE FROM t WHERE id = 1; }
step s1_heap { SET search_path = heap; }
step s1_huge { INSERT INTO t SELECT generate_series(420011, 11, -2); }
step s1_ins0 { INSERT INTO t VALUES (0, 0); }
step s1_ins4 { INSERT INTO t VALUES (4, 0); }
step s1_ins5 { INSERT INTO t VALUES (5, 0); }
step s1_join { UPDATE t SET n = n + 1 FROM (VALUES (3), (9)) v (id) WHERE t.id = v.id; }
step s1_lock { SELECT n FROM t WHERE id = 1 FOR UPDATE; }
step s1_lock5 { SELECT n FROM t WHERE id = 5 FOR UPDATE; }
step s1_many { INSERT INTO t SELECT generate_series(11, 2001, 2) ON CONFLICT (id) DO UPDATE SET n = 0; }
step s1_odd { INSERT INTO t SELECT generate_series(11, 50001, 2); }
step s1_range { UPDATE t SET n = n + 1 WHERE id <= 2; }
step s1_read { SELECT count(*) FROM t; }
step s1_rekey { UPDATE t SET id = 9 WHERE id = 4; }
step s1_rollback { SELECT count(*) FROM lake.rollback_to_snapshot('t', ref => 'old'); }
step s1_save { SAVEPOINT s; }
step s1_share { SELECT n FROM t WHERE id = 1 FOR SHARE; }
step s1_skip1 { INSERT INTO t VALUES (1, 7), (8, 7) ON CONFLICT DO NOTHING; }
step s1_spill { SET lakefdw.write_memory = '1MB'; }
step s1_sub1 { UPDATE t SET n = n + 1 WHERE id = (SELECT min(id) FROM t); }
step s1_tag { SELECT count(*) FROM lake.create_tag('t', 'old'); }
step s1_u1 { UPDATE u SET n = 1 WHERE id = 1; }
step s1_u_ins4 { INSERT INTO u VALUES (4, 0); }
step s1_undo { ROLLBACK TO s; }
step s1_up1 { UPDATE t SET n = n + 1 WHERE id = 1; }
step s1_up2 { UPDATE t SET n = n + 1 WHERE id = 2; }
step s1_up_if { UPDATE t SET n = n + 1 WHERE id = 1 AND n = 0; }
step s1_upsert { INSERT INTO t VALUES (1, 1), (4, 1) ON CONFLICT (id) DO UPDATE SET n = t.n + 1; }

session s2
setup { RESET ALL; SET deadlock_timeout = '10ms'; }
step s2_add { SELECT count(*) FROM lake.add_files('t', lake_work() || '/other_writer'); }
step s2_all { UPDATE t SET n = n + 1; }
step s2_begin { BEGIN; }
step s2_commit { COMMIT; }
step s2_compact { SELECT count(*) FROM lake.rewrite_data_files('t', options => jsonb_build_object('rewrite-all', 'true')); }
step s2_even { INSERT INTO t SELECT generate_series(10, 50000, 2); }
step s2_file { DO $$BEGIN EXECUTE format('COPY (SELECT 4 AS id, 0 AS n) TO %L (FORMAT parquet, SERVER lake)', lake_work() || '/other_writer'); END$$; }
step s2_heap { SET search_path = heap; }
step s2_ins0 { INSERT INTO t VALUES (0, 0); }
step s2_ins1 { INSERT INTO t VALUES (1, 5); }
step s2_ins11 { INSERT INTO t VALUES (11, 0); }
step s2_ins4 { INSERT INTO t VALUES (4, 0); }
step s2_join2 { UPDATE t SET n = n + 1 FROM (VALUES (2), (9)) v (id) WHERE t.id = v.id; }
step s2_lock_all { SELECT id FROM t WHERE n >= 0 ORDER BY id FOR UPDATE; }
step s2_nowait { SELECT n FROM t WHERE id = 1 FOR UPDATE NOWAIT; }
step s2_off { SET lakefdw.write_lock = off; }
step s2_others { INSERT INTO t SELECT generate_series(10, 2000, 2) ON CONFLICT (id) DO UPDATE SET n = 0; }
step s2_range { UPDATE t SET n = n + 1 WHERE id <= 2; }
step s2_read { SELECT count(*) FROM t; }
step s2_rekey { UPDATE t SET id = 4 WHERE id = 2; }
step s2_rekey1 { UPDATE t SET id = 1 WHERE id = 2; }
step s2_rekey_upsert { INSERT INTO t VALUES (2, 0) ON CONFLICT (id) DO UPDATE SET id = 4; }
step s2_rr { BEGIN ISOLATION LEVEL REPEATABLE READ; }
step s2_share { SELECT n FROM t WHERE id = 1 FOR SHARE; }
step s2_show { SELECT string_agg(id || ':' || n, ' ' ORDER BY id) AS rows, count(*) FROM t; }
step s2_skip { INSERT INTO t VALUES (4, 7) ON CONFLICT DO NOTHING; }
step s2_skip1 { INSERT INTO t VALUES (1, 7) ON CONFLICT DO NOTHING; }
step s2_sub1 { UPDATE t SET n = n + 1 WHERE id = (SELECT min(id) FROM t); }
step s2_sub2 { UPDATE t SET n = n + 1 WHERE id = (SELECT 2); }
step s2_sub_del { DELETE FROM t WHERE id >= (SELECT max(id) FROM u); }
step s2_u2 { UPDATE u SET n = 1 WHERE id = 2; }
step s2_u_ins5 { INSERT INTO u VALUES (5, 0); }
step s2_up1 { UPDATE t SET n = n + 1 WHERE id = 1; }
step s2_up2 { UPDATE t SET n = n + 1 WHERE id = 2; }
step s2_up3 { UPDATE t SET n = n + 1 WHERE id = 3; }
step s2_up_if { UPDATE t SET n = n + 1 WHERE id = 1 AND n = 0; }
step s2_up6 { UPDATE t SET n = 1 WHERE id = 6; }
step s2_upsert_if { INSERT INTO t VALUES (1, 7) ON CONFLICT (id) DO UPDATE SET n = 7 WHERE t.n > 0; }
step s2_upsert { INSERT INTO t VALUES (1, 1), (4, 1) ON CONFLICT (id) DO UPDATE SET n = t.n + 1; }

session s3
step s3_commit { COMMIT; }
step s3_ins4 { INSERT INTO t VALUES (4, 0); }
step s3_ins6 { INSERT INTO t VALUES (6, 0); }
step s3_lock4 { BEGIN; SELECT n FROM t WHERE id = 4 FOR UPDATE; }
step s3_up6 { UPDATE t SET n = n + 100 WHERE id = 6; }

# The same row
permutation s1_heap s2_heap s1_begin s2_begin s1_up1 s2_up1 s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_up1 s2_up1 s1_commit s2_commit s2_show

# The condition is rechecked
permutation s1_heap s2_heap s1_begin s2_begin s1_up_if s2_up_if s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_up_if s2_up_if s1_commit s2_commit s2_show

# A deleted row
permutation s1_heap s2_heap s1_begin s2_begin s1_delete s2_up1 s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_delete s2_up1 s1_commit s2_commit s2_show

# Another row
permutation s1_heap s2_heap s1_begin s2_begin s1_up1 s2_up2 s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_up1 s2_up2 s1_commit s2_commit s2_show

# FOR UPDATE, and the same row
permutation s1_heap s2_heap s1_begin s2_begin s1_lock s2_up1 s1_up1 s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_lock s2_up1 s1_up1 s1_commit s2_commit s2_show

# FOR UPDATE, and another row
permutation s1_heap s2_heap s1_begin s2_begin s1_lock s2_up2 s1_up1 s2_commit s1_commit s2_show
permutation s1_begin s2_begin s1_lock s2_up2 s1_up1 s2_commit s1_commit s2_show

# A range, and then a key in it
permutation s1_heap s2_heap s1_begin s2_begin s1_range s2_up1 s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_range s2_up1 s1_commit s2_commit s2_show

# A range, and then another key
permutation s1_heap s2_heap s1_begin s2_begin s1_range s2_up3 s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_range s2_up3 s1_commit s2_commit s2_show

# An insert into a range
permutation s1_heap s2_heap s1_begin s2_begin s1_ins0 s2_range s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_ins0 s2_range s1_commit s2_commit s2_show

# Two tables in opposite orders
permutation s1_heap s2_heap s1_begin s2_begin s1_up1 s2_u2 s1_u1 s2_up2 s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_up1 s2_u2 s1_u1 s2_up2 s1_commit s2_commit s2_show

# Inserts, and then an update
permutation s1_heap s2_heap s1_begin s2_begin s1_ins4 s2_u_ins5 s1_u_ins4 s2_up2 s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_ins4 s2_u_ins5 s1_u_ins4 s2_up2 s1_commit s2_commit s2_show

# A key, and then a range
permutation s1_heap s2_heap s1_begin s2_begin s1_up1 s2_range s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_up1 s2_range s1_commit s2_commit s2_show

# A key, and then all rows
permutation s1_heap s2_heap s1_begin s2_begin s1_up1 s2_all s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_up1 s2_all s1_commit s2_commit s2_show

# The same new key
permutation s1_heap s2_heap s1_begin s2_begin s1_ins4 s2_ins4 s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_ins4 s2_ins4 s1_commit s2_commit s2_show

# The same, if the first insert is rolled back
permutation s1_heap s2_heap s1_begin s1_ins4 s2_ins4 s1_abort s2_show
permutation s1_begin s1_ins4 s2_ins4 s1_abort s2_show

# An update to that key fails at once, and not at COMMIT
permutation s1_heap s2_heap s1_begin s2_begin s1_ins4 s2_rekey s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_ins4 s2_rekey s1_commit s2_commit s2_show
permutation s1_heap s2_heap s1_begin s2_begin s1_ins4 s2_rekey_upsert s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_ins4 s2_rekey_upsert s1_commit s2_commit s2_show

# A key that is being deleted
permutation s1_heap s2_heap s1_begin s2_begin s1_delete s2_ins1 s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_delete s2_ins1 s1_commit s2_commit s2_show

# Upserts
permutation s1_heap s2_heap s1_begin s2_begin s1_upsert s2_upsert s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_upsert s2_upsert s1_commit s2_commit s2_show

# DO NOTHING
permutation s1_heap s2_heap s1_begin s2_begin s1_ins4 s2_skip s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_ins4 s2_skip s1_commit s2_commit s2_show

# It locks no existing row, even after a wait
permutation s1_heap s2_heap s1_begin s1_skip1 s2_skip1 s2_up1 s1_commit s2_show
permutation s1_begin s1_skip1 s2_skip1 s2_up1 s1_commit s2_show
permutation s1_begin s2_begin s1_ins4 s2_skip s1_commit s3_lock4 s3_commit s2_commit s2_show

# It waits for the writer of a row, but not for FOR UPDATE
permutation s1_heap s2_heap s1_begin s1_lock s2_skip1 s1_delete s2_skip1 s1_commit s2_show
permutation s1_begin s1_lock s2_skip1 s1_delete s2_skip1 s1_commit s2_show
permutation s1_heap s2_heap s1_begin s1_clear s2_skip1 s1_commit s2_show
permutation s1_begin s1_clear s2_skip1 s1_commit s2_show

# REPEATABLE READ does not decide on a stale row
permutation s1_heap s2_heap s2_rr s2_read s1_up2 s2_skip1 s1_up1 s2_skip1 s2_commit s2_show
permutation s2_rr s2_read s1_up2 s2_skip1 s1_up1 s2_skip1 s2_commit s2_show
permutation s1_heap s2_heap s2_rr s2_read s1_up1 s2_upsert_if s2_commit s2_show
permutation s2_rr s2_read s1_up1 s2_upsert_if s2_commit s2_show

# Batches of different keys
permutation s1_heap s2_heap s1_begin s2_begin s1_many s2_others s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_many s2_others s1_commit s2_commit s2_show

# Loads whose keys interleave
permutation s1_heap s2_heap s1_begin s2_begin s1_odd s2_even s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_odd s2_even s1_commit s2_commit s2_show

# Shared locks
permutation s1_heap s2_heap s1_begin s2_begin s1_share s2_share s2_up1 s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_share s2_share s2_up1 s1_commit s2_commit s2_show

# A savepoint releases the lock
permutation s1_heap s2_heap s1_begin s1_save s1_up1 s2_up1 s1_undo s1_commit s2_show
permutation s1_begin s1_save s1_up1 s2_up1 s1_undo s1_commit s2_show

# REPEATABLE READ sees new duplicates
permutation s1_heap s2_heap s2_rr s2_read s1_ins4 s2_ins4 s2_commit s2_show
permutation s2_rr s2_read s1_ins4 s2_ins4 s2_commit s2_show

# It also does after a statement that has checked a later version than its snapshot
permutation s1_heap s2_heap s2_rr s2_read s1_ins4 s2_ins0 s2_skip s2_commit s2_show
permutation s2_rr s2_read s1_ins4 s2_ins0 s2_skip s2_commit s2_show

# Keys that a subquery selects
permutation s1_heap s2_heap s1_begin s2_begin s1_sub1 s2_sub2 s2_sub_del s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_sub1 s2_sub2 s2_sub_del s1_commit s2_commit s2_show
permutation s1_heap s2_heap s1_begin s2_begin s1_sub1 s2_sub2 s2_sub1 s1_commit s2_commit s2_show
permutation s1_begin s2_begin s1_sub1 s2_sub2 s2_sub1 s1_commit s2_commit s2_show
permutation s1_heap s2_heap s1_begin s2_rr s1_sub1 s2_sub2 s2_sub_del s1_commit s2_commit s2_show
permutation s1_begin s2_rr s1_sub1 s2_sub2 s2_sub_del s1_commit s2_commit s2_show

# A deadlock
permutation s1_heap s2_heap s1_begin s2_begin s1_up1 s2_up2 s1_up2(s2_up1) s2_up1(*) s2_commit s1_commit s2_show
permutation s1_begin s2_begin s1_up1 s2_up2 s1_up2(s2_up1) s2_up1(*) s2_commit s1_commit s2_show

# The remaining cases have no counterpart in a heap table.

# An update to a key that is being deleted can be retried
permutation s1_begin s1_delete s2_rekey1 s1_commit s2_rekey1 s2_show

# NOWAIT
permutation s1_begin s1_up1 s2_nowait s1_commit s2_show

# Two holders of key locks need the table
permutation s1_begin s2_begin s1_up1 s2_up2 s1_join s2_join2 s2_commit s1_commit s2_show

# A load takes no locks, and finds a duplicate at COMMIT
permutation s1_begin s1_odd s2_ins11 s1_commit s2_show

# The same, with more keys than a list holds
permutation s1_begin s1_huge s2_ins11 s1_commit s2_show
permutation s1_begin s1_huge s2_even s1_commit s2_show

# REPEATABLE READ waits, and then fails
permutation s1_begin s1_up1 s2_rr s2_up1 s1_commit s2_commit s2_show

# A key in the file of another writer
permutation s1_begin s1_ins4 s2_file s2_add s1_commit s2_show

# A writer that takes no locks changes a locked row, or another one
permutation s2_off s1_begin s1_lock s2_up1 s1_commit s2_show
permutation s2_off s1_begin s1_lock s2_up2 s1_commit s2_show

# Compactions move locked and updated rows
permutation s1_begin s1_lock s1_up2 s2_compact s1_upsert s2_compact s2_ins0 s1_commit s2_show

# New rows arrive during each wait, so FOR UPDATE stops renewing its snapshot
permutation s1_begin s1_lock s2_begin s2_lock_all s3_ins4 s3_lock4 s1_commit s1_ins5 s1_begin s1_lock5 s3_commit s3_ins6 s1_commit s3_up6 s2_up6 s2_commit s2_show

# A rollback restores a key that was free when it was inserted
permutation s1_tag s2_begin s2_ins0 s1_delete s2_ins1 s1_rollback s2_commit s2_show
permutation s1_tag s2_begin s2_ins0 s1_delete s2_ins1 s1_rollback s2_show s2_commit

# No statement sees both rows of a key that was added without a lock
permutation s1_begin s1_odd s2_ins0 s1_read s2_ins11 s1_read s1_commit s2_show
permutation s1_spill s1_begin s1_huge s2_ins0 s1_read s2_ins11 s1_read s1_commit s2_show
permutation s2_off s1_begin s1_ins4 s2_ins4 s1_rekey s1_commit s2_show
permutation s2_off s1_begin s1_ins4 s2_ins4 s1_upsert s1_commit s2_show
permutation s2_off s1_begin s1_ins4 s2_ins4 s1_tag s1_commit s2_show
permutation s2_off s1_begin s1_ins4 s1_tag s2_ins0 s1_read s2_ins4 s1_read s1_commit s2_show
permutation s2_off s1_begin s1_tag s1_ins4 s2_ins0 s1_read s2_ins4 s1_read s1_commit s2_show
permutation s2_off s1_begin s1_ins4 s1_save s1_rekey s2_ins4 s1_read s1_undo s1_read s1_commit s2_show
