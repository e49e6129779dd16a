# Which version of a hosted table a session sees while another session updates
# its metadata location together with a local table.
#
# Version 2 of shop.orders has 1000 rows, version 3 has 916 and version 5 has
# 1016.  The local table "expected" holds the row count of the version that was
# committed with it.

setup
{
	CREATE EXTENSION lakefdw;
	CREATE TABLE environment (lake text);
	COPY environment FROM PROGRAM 'printf "%s\n" "$LAKE_DIR"';
	DO $$
	DECLARE
		lake text := (SELECT lake FROM environment);
	BEGIN
		EXECUTE format('CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw
			OPTIONS (warehouse %L, path_map %L)', lake, 'file:///srv/lake=' || lake);
	END $$;
	SELECT current_snapshot_id > 0 FROM lake.register_table('lake', 'shop.orders',
		'file:///srv/lake/shop/orders/metadata/v2.metadata.json');
	CREATE FOREIGN TABLE t () SERVER lake OPTIONS (namespace 'shop', "table" 'orders');
	CREATE FOREIGN TABLE same () SERVER lake OPTIONS (namespace 'shop', "table" 'orders');
	CREATE TABLE expected (rows bigint);
	INSERT INTO expected VALUES (1000);
	CREATE TABLE notes (who text);
	CREATE FUNCTION become(version int, rows bigint) RETURNS void LANGUAGE sql AS $$
		UPDATE lake.iceberg_tables SET metadata_location =
			regexp_replace(metadata_location, 'v\d', 'v' || version);
		UPDATE expected SET rows = become.rows;
	$$;
	CREATE FUNCTION wait_and_count() RETURNS bigint LANGUAGE plpgsql STABLE AS $$
	BEGIN
		PERFORM pg_advisory_lock(1);
		PERFORM pg_advisory_unlock(1);
		RETURN (SELECT count(id) FROM same);
	END $$;
	CREATE FUNCTION wait_and_count_again() RETURNS bigint LANGUAGE plpgsql VOLATILE AS $$
	BEGIN
		PERFORM pg_advisory_lock(1);
		PERFORM pg_advisory_unlock(1);
		RETURN (SELECT count(id) FROM same);
	END $$;
	CREATE FUNCTION count_stable(id bigint) RETURNS bigint LANGUAGE plpgsql STABLE AS $$
	BEGIN
		RETURN (SELECT count(s.id) FROM same s WHERE s.id >= count_stable.id * 0);
	END $$;
}

teardown
{
	DROP FUNCTION become, wait_and_count, wait_and_count_again, count_stable;
	DROP SERVER lake CASCADE;
	DROP TABLE environment, expected, notes;
	DROP EXTENSION lakefdw;
}

session s1
step s1_rc		{ BEGIN ISOLATION LEVEL READ COMMITTED; }
step s1_rr		{ BEGIN ISOLATION LEVEL REPEATABLE READ; }
step s1_ser		{ BEGIN ISOLATION LEVEL SERIALIZABLE; }
step s1_ro		{ BEGIN ISOLATION LEVEL SERIALIZABLE READ ONLY; }
step s1_count	{ SELECT count(id) FROM t; }
step s1_same	{ SELECT count(id) FROM same; }
# Read the lake table and the local table in one statement.
step s1_both	{ SELECT (SELECT count(id) FROM t) = (SELECT rows FROM expected) AS together, (SELECT rows FROM expected) AS rows; }
step s1_local	{ SELECT rows FROM expected; }
step s1_prepare	{ SET plan_cache_mode = force_generic_plan; PREPARE counted(bigint) AS SELECT count(id) FROM t WHERE id > $1; }
step s1_execute	{ EXECUTE counted(-1); }
step s1_declare	{ DECLARE c CURSOR FOR SELECT count_stable(g) AS stable FROM generate_series(1, 3) g; }
step s1_cursor	{ DECLARE c CURSOR FOR SELECT id FROM t ORDER BY id; }
step s1_fetch	{ FETCH 1 FROM c; }
step s1_rest	{ MOVE ALL FROM c; }
step s1_hold	{ DECLARE h CURSOR WITH HOLD FOR SELECT count(id) FROM t; }
step s1_held	{ FETCH ALL FROM h; }
step s1_close	{ CLOSE h; }
step s1_late	{ SELECT count(id), wait_and_count() FROM t; }
step s1_volatile	{ SELECT count(id), wait_and_count_again() FROM t; }
step s1_at		{ SELECT (SELECT count(id) FROM lake.at(NULL::t, ref => 'main')) AS main, count(id) AS now FROM t; }
step s1_pins	{ SELECT rel, scope, staged_ops FROM lake.pins(); }
step s1_note	{ INSERT INTO notes SELECT 's1 saw ' || count(id) FROM t; }
step s1_commit	{ COMMIT; }
teardown		{ DEALLOCATE ALL; RESET plan_cache_mode; }

session s2
step s2_begin	{ BEGIN; }
step s2_ser		{ BEGIN ISOLATION LEVEL SERIALIZABLE; }
step s2_916		{ SELECT become(3, 916); }
step s2_1016	{ SELECT become(5, 1016); }
step s2_notes	{ SELECT count(*) FROM notes; }
step s2_rowlock	{ SELECT table_name FROM lake.iceberg_tables FOR UPDATE; }
step s2_lock	{ SELECT pg_advisory_lock(1); }
step s2_unlock	{ SELECT pg_advisory_unlock(1); }
step s2_commit	{ COMMIT; }
step s2_rollback	{ ROLLBACK; }

# Each READ COMMITTED statement sees the latest committed version.
permutation s1_both s2_begin s2_916 s1_both s2_commit s1_both
permutation s1_rc s1_count s2_916 s1_count s1_same s1_both s2_1016 s1_both s1_commit
permutation s1_both s2_begin s2_916 s2_rollback s1_both

# lake and local tables are seen together or not at all, at each level
permutation s1_rr s1_local s2_916 s1_both s1_count s2_1016 s1_both s1_commit s1_both
permutation s1_rr s1_count s2_916 s1_local s1_both s1_commit s1_both
permutation s1_ser s1_count s2_916 s1_both s1_commit s1_both
permutation s1_ro s1_local s2_916 s1_both s1_commit

# two scans of one statement, on either side of a commit
permutation s2_lock s1_late s2_916 s2_unlock s1_count
# Each command of a VOLATILE function takes a new snapshot, as for heap tables.
permutation s2_lock s1_volatile s2_916 s2_unlock s1_count

# Cursors pin a version, but cached plans do not.
permutation s1_prepare s1_execute s2_916 s1_execute s2_1016 s1_execute
permutation s1_rc s1_cursor s1_fetch s2_916 s1_count s1_rest s1_commit
permutation s1_rc s1_declare s1_fetch s2_916 s1_fetch s1_count s1_fetch s1_commit
permutation s1_rc s1_hold s2_916 s1_count s1_commit s2_1016 s1_held s1_close

# A ref is resolved in the pinned metadata.
permutation s1_rr s1_count s2_916 s1_at s1_pins s1_commit s1_at s1_pins

# Readers do not wait for a locked catalog row or a commit in progress.
permutation s2_begin s2_rowlock s1_both s2_916 s1_both s2_commit s1_both

# Write skew: s1 reads the lake table and writes a note, while s2 reads the
# notes and commits to the lake table.  One of them fails.
permutation s1_ser s2_ser s1_note s2_notes s2_916 s1_commit s2_commit
permutation s1_ser s2_ser s2_notes s2_916 s1_note s2_commit s1_commit
