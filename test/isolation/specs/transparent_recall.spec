# Concurrent statements on the cold rows of a transparent table behave as on hot ones.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	SET client_min_messages = error;
	CREATE TABLE t (id int PRIMARY KEY, at date, code text UNIQUE, n int);
	INSERT INTO t VALUES (1, '2000-01-01', 'a', 0), (2, '2000-01-01', 'b', 0), (3, '2999-01-01', 'c', 0);
	CREATE TABLE child (id int);
	SELECT FROM lake.mirror('t', 'lake') m, lake.set_tiering(m, 'at', '1 day');
}
setup { CALL lake.refresh_mirrors(); }

teardown
{
	DROP TABLE child, t, t_lake;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session first
step hold			{ SELECT FROM unnest(ARRAY['recall-begin', 'cold-rows-checked']) p, pg_advisory_lock(hashtext(p)); }
step release		{ SELECT FROM pg_advisory_unlock_all(); }
step a_begin		{ BEGIN; }
step a_serializable	{ BEGIN ISOLATION LEVEL SERIALIZABLE; }
step a_add			{ UPDATE t SET n = n + 1 WHERE id = 1; }
step a_add_to_hot	{ UPDATE t SET n = n + 1 WHERE id = 3; }
step a_recode		{ UPDATE t SET code = 'y' WHERE id = 1; }
step a_exceed		{ UPDATE t SET n = 5 WHERE id = 1; }
step a_read			{ SELECT n FROM t WHERE id = 2; }
step a_lock			{ SELECT n FROM t WHERE id = 1 FOR UPDATE; }
step a_delete		{ DELETE FROM t WHERE id = 1; }
step a_reuse		{ INSERT INTO t VALUES (4, '2000-01-01', 'a', 0); }
step a_insert		{ INSERT INTO t VALUES (5, '2001-01-01', 'e', 0); }
step a_in_mirror	{ UPDATE t_lake SET n = n + 100 WHERE id = 1; }
step a_erase		{ DELETE FROM t_lake WHERE id = 1; }
step a_repack		{ CREATE TRIGGER repack_trigger AFTER UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger(); }
step a_foreign_key	{ ALTER TABLE child ADD FOREIGN KEY (id) REFERENCES t; }
step a_commit		{ COMMIT; }
step a_abort		{ ROLLBACK; }
step move			{ CALL lake.refresh_mirrors('t'); }
step show			{ SELECT array_agg((id, code, n) ORDER BY id) FROM t; }
step counts			{ SELECT * FROM lake.tier_counts('t'); }

session second
setup				{ RESET lakefdw.injection_point; }
step pause_before	{ SET lakefdw.injection_point = 'recall-begin'; }
step pause_after	{ SET lakefdw.injection_point = 'cold-rows-checked'; }
step b_snapshot		{ BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT; }
step b_serializable	{ BEGIN ISOLATION LEVEL SERIALIZABLE; }
step b_add			{ UPDATE t SET n = n + 10 WHERE id = 1 RETURNING n; }
step b_add_other	{ UPDATE t SET n = n + 10 WHERE id = 2 RETURNING n; }
step b_read			{ SELECT sum(n) FROM t WHERE id IN (1, 3); }
step b_upsert		{ INSERT INTO t VALUES (1, '2999-01-01', 'z', 7) ON CONFLICT (id) DO UPDATE SET n = t.n + 10 RETURNING code, n; }
step b_late		{ WITH w AS (SELECT 1 AS id WHERE random() < 2) UPDATE t SET n = n + 10 FROM w WHERE t.id = w.id AND n < 5 RETURNING code, n; }
step b_nowait		{ SELECT id FROM t WHERE id = 1 FOR UPDATE NOWAIT; }
step b_skip			{ SELECT id FROM t ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED; }
step b_reuse		{ INSERT INTO t VALUES (6, '2999-01-01', 'a', 0); }
step b_repeat		{ INSERT INTO t VALUES (6, '2999-01-01', 'e', 0); }
step b_in_mirror	{ UPDATE t_lake SET n = n + 100 WHERE id = 1 RETURNING n; }
step b_refer		{ INSERT INTO child VALUES (1); }
step b_commit		{ COMMIT; }

# A second recall waits for the first, and then sees its outcome.
permutation a_begin a_add b_add a_commit show
permutation a_begin a_add b_add a_abort show
permutation a_begin a_delete b_add a_commit show
permutation a_begin a_add b_upsert a_commit show
permutation a_begin a_delete b_upsert a_commit show
permutation a_begin a_lock b_nowait b_skip a_commit

# A row that has changed since it was read does not come back, wherever it is by now.
permutation hold pause_before b_add a_delete release show
permutation hold pause_before b_add a_add release show
permutation hold pause_before b_add a_delete a_reuse release show
permutation hold pause_before b_add a_erase release show
permutation hold pause_before b_add a_in_mirror release show

# An old row that a statement has found hot is not evicted under it.
permutation a_lock hold pause_after b_add move counts release show

# A statement that cannot start again takes the latest version of a row that another has recalled.
permutation a_begin a_add b_late a_commit move show
permutation a_begin a_add a_recode b_late a_commit move show
permutation a_begin a_exceed b_late a_commit show
permutation a_begin a_delete b_late a_commit show
permutation hold pause_before b_late a_add move counts release move show
permutation a_lock hold pause_before b_late move counts release show

# A single snapshot sees its own recall, and fails if another transaction has moved the row.
permutation b_snapshot a_add move b_add_other b_commit show
permutation b_snapshot a_add move b_add b_commit
permutation b_snapshot a_delete move b_upsert b_commit
permutation b_snapshot a_erase b_add b_commit

# Write skew is prevented between cold rows, and between a cold and a hot one.
permutation a_serializable b_serializable a_read b_read a_add b_add_other a_commit b_commit
permutation a_serializable b_serializable a_read b_read a_add_to_hot b_add_other a_commit b_commit

# A recall and a change through the mirror wait for each other.
permutation a_begin a_in_mirror b_add a_commit move show
permutation a_begin a_add b_in_mirror a_commit move show
permutation b_snapshot a_lock b_in_mirror b_commit

# A key is free only once the deletion of its cold row has committed.
permutation a_begin a_delete b_reuse a_commit show
permutation a_begin a_delete b_reuse a_abort show

# An older snapshot cannot repeat the key of a row that it has never seen.
permutation b_snapshot a_insert move b_repeat b_commit

# A reference waits for a recall, and sees its outcome.
permutation a_foreign_key a_begin a_add b_refer a_commit
permutation a_foreign_key a_begin a_delete b_refer a_commit
permutation a_foreign_key a_begin a_delete b_refer a_abort

# pg_repack would not see the recall.
permutation a_repack b_add
