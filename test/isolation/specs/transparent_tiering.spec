# A statement on a transparent table misses no row, whatever tiering does in the meantime.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	SET client_min_messages = error;
	CREATE TABLE t (id int PRIMARY KEY, at date, n int);
	CREATE TABLE p (id int, at date, n int, PRIMARY KEY (id, at)) PARTITION BY RANGE (at);
	CREATE TABLE old PARTITION OF p FOR VALUES FROM ('2000-01-01') TO ('2001-01-01');
	CREATE TABLE new PARTITION OF p FOR VALUES FROM ('2001-01-01') TO (MAXVALUE);
	INSERT INTO t VALUES (1, '2000-01-01', 0), (2, '2999-01-01', 0);
	INSERT INTO p TABLE t;
	CREATE TABLE totals (id int PRIMARY KEY, n int);
	INSERT INTO totals VALUES (1, 0), (2, 0);
	CREATE FUNCTION ids_in_t() RETURNS int[] LANGUAGE plpgsql STABLE PARALLEL SAFE
		AS 'BEGIN RETURN (SELECT array_agg(id ORDER BY id) FROM t); END';
	SELECT FROM unnest(ARRAY['t', 'p']::regclass[]) r, lake.mirror(r, 'lake');
}
setup { CALL lake.refresh_mirrors(); }
setup { SELECT FROM unnest(ARRAY['t', 'p']::regclass[]) r, lake.set_tiering(r, 'at', '1 day', transparent => true); }

teardown
{
	DROP TABLE t, p, totals, t_lake, p_lake;
	DROP FUNCTION ids_in_t;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session mover
step hold			{ SELECT FROM pg_advisory_lock(hashtext('cold-rows-checked')); }
step release		{ SELECT FROM pg_advisory_unlock_all(); }
step move_t			{ CALL lake.refresh_mirrors('t'); }
step move_p			{ CALL lake.refresh_mirrors('p'); }
step drop_old		{ DROP TABLE old; }
step begin_drop		{ BEGIN; DROP TABLE old; }
step commit_drop	{ COMMIT; }
step add_late		{ INSERT INTO t VALUES (3, '1999-01-01', 0); }
step add_column		{ ALTER TABLE t ADD c int; }
step stop			{ SELECT lake.stop_tiering('t'); }
step replace_mirror
{
	SET LOCAL client_min_messages = error;
	SELECT lake.drop_mirror('t');
	DROP TABLE t_lake;
	SELECT lake.mirror('t', 'lake');
	SELECT FROM lake.set_tiering('t', 'at', '1 day', transparent => true);
}
step reattach
{
	SET LOCAL client_min_messages = error;
	SELECT FROM lake.set_tiering('p', transparent => false);
	SELECT lake.drop_mirror('p');
	SELECT FROM lake.attach_mirror('p', 'p_lake', 'at', '2002-01-01 00:00+00');
	SELECT FROM lake.set_tiering('p', transparent => true);
}
step add_default	{ CREATE TABLE rest PARTITION OF p DEFAULT; }
step start_p
{
	SET LOCAL client_min_messages = error;
	SELECT FROM lake.set_tiering('p', 'at', '1 day', transparent => true);
}
step stop_p			{ SELECT lake.stop_tiering('p'); }
step turn_off		{ SELECT FROM lake.set_tiering('t', transparent => false); }

session app
setup				{ RESET lakefdw.injection_point; }
step pause			{ SET lakefdw.injection_point = 'cold-rows-checked'; }
step begin			{ BEGIN; }
step snapshot		{ BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT; }
step read_t			{ SELECT array_agg(id ORDER BY id) FROM t; }
step use_worker
{
	SELECT FROM pg_settings, set_config(name, 'regress', true)
	WHERE name IN ('force_parallel_mode', 'debug_parallel_query');
}
step call_reader	{ SELECT ids_in_t(); }
step read_p			{ SELECT array_agg(id ORDER BY id) FROM p; }
step read_recent	{ SELECT array_agg(id ORDER BY id) FROM p WHERE at >= '2000-01-01'; }
step add			{ INSERT INTO t VALUES (4, '2999-01-01', 0); }
step update			{ UPDATE t SET n = 1 WHERE id = 1; }
step update_p		{ UPDATE p SET n = 1 WHERE id = 1; }
step update_recent	{ UPDATE p SET n = 1 WHERE id = 2 RETURNING id; }
step change_total	{ UPDATE totals SET n = 1 WHERE id = 1; }
step change_key		{ UPDATE totals SET id = 3 WHERE id = 1; }
step change_newest	{ UPDATE t SET n = 1 WHERE id = 2; }
step commit			{ COMMIT; }

session other
step other_begin	{ BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT id FROM t WHERE id = 1; }
step use_indexes
{
	SET LOCAL enable_hashjoin = off;
	SET LOCAL enable_mergejoin = off;
	SET LOCAL enable_material = off;
	SET LOCAL enable_seqscan = off;
}
step begin_join		{ BEGIN; }
step add_to_totals	{ WITH u AS (UPDATE totals s SET n = s.n + 10 FROM t WHERE t.id = s.id RETURNING s.*, at) TABLE u ORDER BY id; }
step merge_totals	{ MERGE INTO totals s USING t ON t.id = s.id WHEN MATCHED THEN UPDATE SET n = s.n + 10; TABLE totals ORDER BY id; }
step lock_totals	{ SELECT * FROM totals s LEFT JOIN t ON t.id = s.id AND t.n = s.n ORDER BY s.id FOR UPDATE OF s; }
step lock_newest	{ SELECT id FROM t WHERE n = 0 ORDER BY at DESC LIMIT 1 FOR UPDATE; }
step skip_newest	{ SELECT id FROM t WHERE n = 0 ORDER BY at DESC LIMIT 1 FOR UPDATE SKIP LOCKED; }
step other_commit	{ COMMIT; }
step repeat_calls
{
	CREATE FUNCTION pg_temp.n_of(int) RETURNS int LANGUAGE sql STABLE AS 'SELECT n FROM t WHERE id = $1';
	CREATE FUNCTION pg_temp.memory() RETURNS numeric LANGUAGE sql
		AS 'SELECT sum(used_bytes) FROM pg_backend_memory_contexts';
	SELECT max(pg_temp.memory()) - min(pg_temp.memory()) < 600000 AS is_steady
	FROM generate_series(1, 20000) g WHERE coalesce(pg_temp.n_of(g), 0) + g IN (100, 20000);
}
step queue_locks	{ SELECT count(*) FROM pg_locks WHERE mode = 'SIReadLock' AND relation::regclass::text ~ 'queue'; }

# A row stays until a statement whose snapshot may need it has ended.
permutation hold pause update move_t release read_t

# An older snapshot still reads an evicted row, but cannot change it.
permutation snapshot move_t read_t update commit

# A concurrent update of another table's row does not lose that row from a join.
permutation move_t begin change_total add_to_totals commit
permutation move_t begin change_total merge_totals commit
permutation move_t begin change_total begin_join use_indexes add_to_totals commit other_commit
permutation move_t begin change_total begin_join use_indexes merge_totals commit other_commit

# The row that was joined is tested again, and no other takes its place.
permutation move_t begin change_key begin_join use_indexes add_to_totals commit other_commit
permutation move_t begin change_total begin_join use_indexes lock_totals commit other_commit

# A locking clause that passes over a row reaches a cold one.
permutation move_t lock_newest skip_newest begin change_newest skip_newest lock_newest commit

# A snapshot from before a partition was dropped fails, even if it would not read the lake.
permutation snapshot drop_old read_p commit read_p
permutation snapshot drop_old read_recent commit
permutation snapshot drop_old update_p commit

# In READ COMMITTED, a statement that has waited for the drop runs under a later snapshot.
permutation begin_drop read_p commit_drop
permutation begin_drop update_recent commit_drop

# A late row is returned once, before and after its eviction.
permutation move_t add_late read_t snapshot move_t read_t commit read_t

# A snapshot from before the cold rows moved back would see them nowhere.
permutation move_t snapshot stop read_t commit read_t

# That also applies to a function in a parallel worker, whose query the leader has not seen.
permutation move_t snapshot use_worker stop call_reader commit
permutation move_t stop snapshot use_worker call_reader commit

# It applies to a snapshot from before the tiering began, if their partition has been dropped since.
permutation stop_p snapshot start_p move_p begin_drop commit_drop add_default stop_p read_p commit read_p

# So it does to one from before the table got its current mirror, whatever that has counted since.
permutation move_t snapshot stop replace_mirror read_t commit read_t
permutation move_p snapshot reattach read_p commit read_p

# While such a snapshot exists, each call of a function is checked.  That must not leak memory.
permutation move_t snapshot stop repeat_calls commit

# A query locks the source before the mirror, so DDL must not hold the mirror while it waits.
permutation move_t begin add add_column read_t commit read_t
permutation move_t begin add stop read_t commit read_t
permutation move_t begin add turn_off read_t commit read_t

# Reading the queue does not make serializable transactions conflict with all writers.
permutation move_t other_begin queue_locks other_commit
