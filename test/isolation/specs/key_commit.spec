# Conflicts that a later statement or COMMIT finds, because the other writer takes no key locks.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	CREATE SCHEMA delta;
	CREATE FOREIGN TABLE t (id int NOT NULL, n int) SERVER lake
		OPTIONS (create_if_missing 'true', primary_key 'id');
	CREATE FOREIGN TABLE by_n (id int NOT NULL, n int NOT NULL) SERVER lake
		OPTIONS ("table" 't', primary_key 'n');
	CREATE TABLE delta.t (id int PRIMARY KEY, n int) USING delta;
	CREATE FUNCTION delta.count_rows() RETURNS bigint STABLE LANGUAGE sql AS 'SELECT count(*) FROM t';
}
setup { INSERT INTO t VALUES (1, 0); INSERT INTO delta.t TABLE t; }

teardown
{
	DROP SERVER lake CASCADE;
	DROP SCHEMA delta CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup { BEGIN; }
step s1_rr { SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; }
step s1_cursor { DECLARE c CURSOR FOR SELECT count_rows(); }
step s1_fetch { MOVE c; }
step s1_delta { SET LOCAL search_path = delta; }
step s1_ins1 { INSERT INTO t VALUES (1, 1); }
step s1_ins2 { INSERT INTO t VALUES (2, 1); }
step s1_ins4 { INSERT INTO t VALUES (4, 1); }
step s1_ins5 { INSERT INTO t VALUES (5, 1); }
step s1_by_n { INSERT INTO by_n VALUES (9, 9); }
step s1_update { UPDATE t SET n = n + 10; }
step s1_delete { DELETE FROM t WHERE id = 3; }
step s1_compact { SELECT count(*) FROM lake.rewrite_data_files('t', options => jsonb_build_object('rewrite-all', 'true')); }
step s1_revert { SELECT rows_added FROM lake.revert_snapshot('t', ref => 'main'); }
step s1_tag { SELECT name FROM lake.create_tag('t', 'tag'); }
step s1_del_own { DELETE FROM t WHERE n = 1; }
step s1_branch { SET LOCAL lakefdw.branch = b; }
step s1_fork { SELECT name FROM lake.create_branch('t', 'c', ref => 'b'); SET LOCAL lakefdw.branch = c; }
step s1_reset { SELECT count(*) FROM lake.set_current_snapshot('t', ref => 'b'); }
step s1_add { ALTER TABLE t ADD extra int; }
step s1_lock { SELECT n FROM t WHERE id = 1 FOR UPDATE; }
# The message of a Delta conflict has the table's path.
step s1_rebase { DO $$BEGIN PERFORM FROM t; EXCEPTION WHEN serialization_failure THEN RAISE NOTICE 'conflict'; END$$; ROLLBACK; }
step s1_undo { SELECT count(*) FROM lake.rollback_to_snapshot('t', 0); }
step s1_rename { ALTER TABLE t RENAME CONSTRAINT t_pkey TO renamed; }
step s1_commit { COMMIT; }

session s2
setup { RESET search_path; SET lakefdw.write_lock = off; }
step s2_delta { SET search_path = delta; }
step s2_branch { SELECT name FROM lake.create_branch('t', 'b'); }
step s2_ins1 { INSERT INTO t VALUES (1, 2); }
step s2_in_branch { SET lakefdw.branch = b; UPDATE t SET n = 7; RESET lakefdw.branch; }
step s2_ins_branch { SET lakefdw.branch = b; INSERT INTO t VALUES (2, 2); RESET lakefdw.branch; }
step s2_vectors { SELECT count(*) FROM lake.set_properties('t', jsonb_build_object('delta.enableDeletionVectors', 'true')); }
step s2_del1 { DELETE FROM t WHERE id = 1; }
step s2_insert { INSERT INTO t VALUES (2, 2), (3, 2); }
step s2_delete { SELECT set_config('test.old', snapshot_id::text, false) IS NOT NULL AS saved FROM lake.refs('t'); DELETE FROM t; }
step s2_restore { SELECT count(*) FROM lake.rollback_to_snapshot('t', current_setting('test.old')::bigint); }
step s2_expire { SELECT count(*) FROM lake.expire_snapshots('t', now() + interval '1 minute'); }
step s2_drop { ALTER TABLE t DROP CONSTRAINT IF EXISTS renamed; }
step s2_show { TABLE t ORDER BY id; }

# The transaction would read or rewrite the other writer's row.
permutation s1_ins2 s2_insert s1_update s1_commit s2_show
permutation s1_ins2 s2_insert s1_compact s1_commit s2_show
permutation s1_delta s2_delta s1_ins2 s2_insert s1_rebase s2_show
permutation s1_delta s2_delta s1_ins4 s1_cursor s1_ins2 s2_insert s1_fetch s1_rebase
permutation s1_ins4 s2_insert s1_update s1_commit s2_show
permutation s2_delete s1_revert s2_ins1 s1_rebase
permutation s2_delete s1_revert s2_insert s1_update s1_commit s2_show

# A cursor can still see the row that the transaction has deleted.
permutation s1_delta s2_delta s1_ins2 s1_cursor s1_del_own s2_insert s1_rebase

# Only an earlier snapshot of the transaction has the duplicate.
permutation s1_ins2 s1_tag s1_del_own s2_insert s1_commit s2_show
permutation s1_ins4 s1_tag s2_insert s1_del_own s1_commit s2_show
permutation s1_rr s1_ins2 s1_tag s2_insert s1_add s1_del_own s1_commit
permutation s2_branch s1_ins2 s1_tag s1_reset s2_insert s1_commit

# A new branch inherits the duplicate from a branch other than main.
permutation s2_branch s1_branch s1_ins4 s1_fork s1_ins2 s2_ins_branch s1_commit
permutation s2_branch s1_branch s1_ins4 s1_fork s1_ins5 s2_ins_branch s1_commit

# The transaction also uses another key, or goes on to another branch.
permutation s2_branch s2_delete s1_revert s1_branch s1_ins4 s2_ins1 s1_commit s2_show
permutation s1_by_n s1_ins2 s2_insert s1_commit s2_show

# A row is locked in another branch than the one that has been written to.
permutation s2_branch s1_ins4 s1_branch s1_lock s2_in_branch s1_commit

# A deletion vector must not replace the one that the transaction's compaction has carried over.
permutation s1_delta s2_delta s2_vectors s2_insert s1_compact s1_delete s1_compact s2_del1 s1_rebase s2_show

# A rollback restores a key that only one of the checked snapshots lacks.
permutation s1_ins4 s2_delete s1_ins1 s2_restore s2_insert s1_ins5 s1_commit s2_show
permutation s1_ins4 s2_delete s1_ins1 s2_restore s2_insert s1_commit s2_show
permutation s1_delta s2_delta s1_ins4 s2_delete s1_ins1 s2_restore s1_commit s2_show

# The version that a rollback restores expires.
permutation s1_delta s2_delta s2_del1 s2_ins1 s1_undo s2_expire s1_rebase

# ALTER TABLE sees the key as the command that it waited for has left it.
permutation s1_rename s2_drop s1_commit s2_ins1
