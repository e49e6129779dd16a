# Which version of a table in a file catalog a session sees while s2 adds a
# metadata file and updates version-hint.text.
#
# Version 1 has no rows, version 2 has five and version 3 has seven.

setup
{
	CREATE EXTENSION lakefdw;
	CREATE TABLE environment (lake text, work text);
	COPY environment FROM PROGRAM 'printf "%s\t%s\n" "$LAKE_DIR" "$LAKE_WORK"';
	CREATE SEQUENCE versions;
	CREATE FUNCTION become(version int) RETURNS void LANGUAGE plpgsql AS $$
	DECLARE
		dir text := (SELECT work FROM environment) || '/isolation/ns/t/metadata';
		source text := (SELECT lake FROM environment) || '/cases/some_nulls/metadata';
		number bigint := nextval('versions');
	BEGIN
		EXECUTE format('COPY (SELECT) TO PROGRAM %L', format(
			'cat >/dev/null; mkdir -p %1$s && cp %2$s/v%3$s.metadata.json %1$s/v%4$s.metadata.json',
			dir, source, version, number));
		EXECUTE format('COPY (SELECT %s) TO %L', number,
			dir || '/version-hint.text');
	END $$;
	SELECT become(2);
	DO $$
	DECLARE
		e environment := (SELECT e FROM environment e);
	BEGIN
		EXECUTE format('CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw
			OPTIONS (catalog ''file'', warehouse %L, path_map %L)',
			e.work || '/isolation', 'file:///srv/lake=' || e.lake);
	END $$;
	CREATE FOREIGN TABLE t () SERVER lake OPTIONS (namespace 'ns', "table" 't');
	CREATE FOREIGN TABLE same () SERVER lake OPTIONS (namespace 'ns', "table" 't');
	CREATE FUNCTION count_late() RETURNS bigint LANGUAGE plpgsql STABLE AS $$
	BEGIN
		PERFORM pg_advisory_lock(1);
		PERFORM pg_advisory_unlock(1);
		RETURN (SELECT count(id) FROM same);
	END $$;
}

teardown
{
	COPY (SELECT) TO PROGRAM 'cat >/dev/null; rm -r "$LAKE_WORK/isolation"';
	DROP FUNCTION become, count_late;
	DROP SERVER lake CASCADE;
	DROP TABLE environment;
	DROP SEQUENCE versions;
	DROP EXTENSION lakefdw;
}

session s1
step s1_rc		{ BEGIN ISOLATION LEVEL READ COMMITTED; }
step s1_rr		{ BEGIN ISOLATION LEVEL REPEATABLE READ; }
step s1_ser		{ BEGIN ISOLATION LEVEL SERIALIZABLE; }
step s1_count	{ SELECT count(id), sum(id) FROM t; }
step s1_same	{ SELECT count(id), sum(id) FROM same; }
step s1_local	{ SELECT count(*) FROM environment; }
step s1_prepare	{ PREPARE counted AS SELECT count(id) FROM t WHERE id > 0; }
step s1_execute	{ EXECUTE counted; }
step s1_savepoint	{ SAVEPOINT s; }
step s1_rollback_to	{ ROLLBACK TO s; }
step s1_declare	{ DECLARE c CURSOR FOR SELECT id FROM t ORDER BY id; }
step s1_hold	{ DECLARE h CURSOR WITH HOLD FOR SELECT id FROM t ORDER BY id; }
step s1_scroll	{ DECLARE c SCROLL CURSOR FOR SELECT id FROM t ORDER BY id; }
step s1_first	{ MOVE FIRST FROM c; }
step s1_fetch	{ FETCH 2 FROM c; }
step s1_all		{ FETCH ALL FROM c; }
step s1_held	{ FETCH ALL FROM h; }
step s1_close	{ CLOSE h; }
# This statement waits for a lock between its two scans.
step s1_late	{ SELECT count(id), count_late() FROM t; }
step s1_history	{ SELECT (SELECT count(*) FROM lake.snapshots('same')) AS snapshots, count(id) FROM t; }
step s1_snapshots	{ SELECT count(*) FROM lake.snapshots('t'); }
step s1_commit	{ COMMIT; }
teardown		{ DEALLOCATE ALL; }

session s2
step s2_none	{ SELECT become(1); }
step s2_five	{ SELECT become(2); }
step s2_seven	{ SELECT become(3); }
step s2_lock	{ SELECT pg_advisory_lock(1); }
step s2_unlock	{ SELECT pg_advisory_unlock(1); }

# Each READ COMMITTED statement sees the latest version.
permutation s1_count s2_seven s1_count s2_none s1_count
permutation s1_rc s1_count s2_seven s1_count s1_same s2_five s1_same s1_commit
permutation s1_prepare s1_execute s2_seven s1_execute s2_none s1_execute

# REPEATABLE READ and SERIALIZABLE keep the first version that they read, for
# all foreign tables and across savepoints.
permutation s1_rr s1_count s2_seven s1_count s1_same s1_commit s1_count
permutation s1_ser s1_count s2_none s1_count s1_same s1_commit s1_count
permutation s1_rr s1_local s2_seven s1_count s2_five s1_count s1_commit
permutation s1_rr s1_savepoint s1_count s2_seven s1_rollback_to s1_count s1_commit
permutation s1_prepare s1_rr s1_execute s2_seven s1_execute s1_commit s1_execute

# An open cursor keeps its version while other statements see newer ones.
permutation s1_rc s1_declare s1_fetch s2_seven s1_count s1_all s1_commit
permutation s1_rc s1_declare s2_none s1_count s1_all s1_commit
permutation s1_rc s1_scroll s1_all s2_none s1_count s1_first s1_all s1_commit
permutation s1_rc s1_hold s2_seven s1_count s1_commit s2_none s1_held s1_close

# A statement sees the same version when it opens the table again.
permutation s2_lock s1_late s2_seven s2_unlock s1_count

# Inspection functions and scans share their pins.
permutation s1_snapshots s2_seven s1_snapshots s2_none s1_snapshots
permutation s1_rr s1_count s2_seven s1_snapshots s1_history s1_commit s1_history
permutation s1_rr s1_snapshots s2_seven s1_count s1_snapshots s1_commit s1_count
