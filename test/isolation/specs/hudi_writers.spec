# Concurrent commits to a Hudi table.  Rows 3 and 10 are in different file
# groups.  The table's files show no time zone, so each instant directly follows
# the latest one.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	DO $$
	DECLARE
		dir text := lake_work() || '/' || gen_random_uuid();
	BEGIN
		EXECUTE format('COPY (SELECT WHERE false) TO PROGRAM %L', 'cp -r "$LAKE_DIR/hudi/cow" ' || dir ||
			' && touch -d 2001-01-01 ' || dir || '/.hoodie/timeline/*');
		EXECUTE format('CREATE FOREIGN TABLE h () SERVER lake
			OPTIONS (format ''hudi'', location %L, lock_provider ''filesystem'')', 'file://' || dir);
		dir := dir || '_nested';
		EXECUTE format('COPY (SELECT WHERE false) TO PROGRAM %L', 'cp -r "$LAKE_DIR/hudi/event_time" ' || dir);
		EXECUTE format('CREATE FOREIGN TABLE nested () SERVER lake
			OPTIONS (format ''hudi'', location %L, lock_provider ''filesystem'')', 'file://' || dir);
	END $$;
	CREATE FUNCTION add_row(int, text) RETURNS void LANGUAGE sql AS $$
		INSERT INTO nested (id, ts, part, note, seen, list, point, _hoodie_is_deleted)
		SELECT $1, 1, $2, note, seen, list, point, false FROM nested WHERE id = 0 $$;
	CREATE FUNCTION shell(command text) RETURNS void LANGUAGE plpgsql AS $$
	BEGIN
		EXECUTE format('COPY (SELECT WHERE false) TO PROGRAM %L', 'cd ' || (SELECT substr(option_value, 8)
			FROM pg_foreign_table, pg_options_to_table(ftoptions)
			WHERE ftrelid = 'nested'::regclass AND option_name = 'location') || ' && ' || command);
	END $$;
	CREATE FUNCTION hold(place text) RETURNS void LANGUAGE sql AS 'SELECT pg_advisory_lock(hashtext(place))';
	CREATE FUNCTION cancel_waiter() RETURNS bool LANGUAGE sql AS $$
		SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE pg_backend_pid() = ANY (pg_blocking_pids(pid)) $$;
}

teardown
{
	DROP FUNCTION add_row, shell, hold, cancel_waiter;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup			{ SET lakefdw.write_lock = off; }
step s1_put		{ SET lakefdw.injection_point = 'after-put'; }
step s1_name	{ SET lakefdw.injection_point = 'before-name'; }
step s1_update	{ UPDATE h SET note = 's1' WHERE id = 3; }
step s1_inner	{ SELECT add_row(98, 'p/q'); }
step s1_add		{ BEGIN; SELECT add_row(99, 'p'); }
step s1_both	{ DO $$BEGIN UPDATE nested SET ts = 2 WHERE id = 99; EXCEPTION WHEN serialization_failure THEN RAISE NOTICE 'conflict'; END$$; }
step s1_commit	{ COMMIT; }

session s2
step s2_put		{ SELECT hold('after-put'); }
step s2_name	{ SELECT hold('before-name'); }
step s2_cancel	{ SELECT cancel_waiter(); }
step s2_release	{ SELECT pg_advisory_unlock_all(); }
step s2_other	{ UPDATE h SET note = 's2' WHERE id = 10; }
step s2_outer	{ SELECT add_row(99, 'p'); }
step s2_hide	{ SELECT shell('mv p .hidden'); }
step s2_show	{ SELECT shell('mv .hidden/q p'); }
step s2_rows	{ SELECT id, note FROM h WHERE note LIKE 's%' ORDER BY id; }
step s2_resolve	{ SELECT outcome FROM lake.resolve_commits(min_age => '0'); }

# A pending instant is overtaken in another file group.  The message of a
# conflict has the path, so test/remote/hudi_writers.py tests that.
permutation s1_put s2_put s1_update s2_other s2_release s2_rows

# The next commit must not get the id of a canceled instant, and be taken for it.
permutation s1_name s2_name s1_update s2_cancel(s1_update) s2_release s2_other s2_resolve s2_rows

# Updating the other writer's row must not hide that its key is a duplicate.
permutation s1_add s2_outer s1_both s1_commit

# Spark would not find a partition within one that has been created meanwhile.
# Hiding the first files stands for two commits that begin at the same moment.
permutation s1_put s2_put s1_inner s2_hide s2_outer s2_show s2_release
