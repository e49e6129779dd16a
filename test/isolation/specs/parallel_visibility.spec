# Parallel workers must read the version that the leader pinned.  The leader
# pins a version and waits for a lock, s2 commits, and only then do the workers
# start.  The leader does not participate in the scan.
#
# Version 1 has no rows, version 2 has five and version 3 has seven.

setup
{
	CREATE EXTENSION lakefdw;
	CREATE TABLE environment (lake text, work text);
	COPY environment FROM PROGRAM 'printf "%s\t%s\n" "$LAKE_DIR" "$LAKE_WORK"';
	CREATE SEQUENCE versions;
	CREATE TABLE keys AS SELECT g AS k FROM generate_series(1, 9) g;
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
		UPDATE lake.iceberg_tables SET metadata_location =
			format('file://%s/v%s.metadata.json', source, version);
	END $$;
	INSERT INTO lake.iceberg_tables (catalog_name, table_namespace, table_name,
		metadata_location) VALUES ('lake', 'ns', 't', '');
	SELECT become(2);
	DO $$
	DECLARE
		e environment := (SELECT e FROM environment e);
	BEGIN
		EXECUTE format('CREATE SERVER files FOREIGN DATA WRAPPER lakefdw
			OPTIONS (catalog ''file'', warehouse %L, path_map %L)',
			e.work || '/isolation', 'file:///srv/lake=' || e.lake);
		EXECUTE format('CREATE SERVER hosted FOREIGN DATA WRAPPER lakefdw
			OPTIONS (warehouse %L, path_map %L)', e.lake,
			'file:///srv/lake=' || e.lake);
	END $$;
	CREATE FOREIGN TABLE in_files () SERVER files
		OPTIONS (namespace 'ns', "table" 't');
	CREATE FOREIGN TABLE in_rows () SERVER hosted
		OPTIONS (namespace 'ns', "table" 't');
	CREATE FUNCTION after_lock() RETURNS int LANGUAGE plpgsql STABLE
		PARALLEL RESTRICTED AS $$
	BEGIN
		PERFORM pg_advisory_lock(1);
		PERFORM pg_advisory_unlock(1);
		RETURN 0;
	END $$;
	CREATE FUNCTION gathers(query text) RETURNS bool LANGUAGE plpgsql AS $$
	DECLARE
		plan json;
	BEGIN
		EXECUTE 'EXPLAIN (FORMAT json) ' || query INTO plan;
		RETURN plan::text ~ 'Gather.*"Parallel Aware": true';
	END $$;
	CREATE VIEW of_files AS SELECT count(id), sum(id) FROM (SELECT id
		FROM in_files UNION ALL SELECT id FROM in_files) u
		WHERE id > (SELECT after_lock());
	CREATE VIEW of_rows AS SELECT count(id), sum(id) FROM (SELECT id
		FROM in_rows UNION ALL SELECT id FROM in_rows) u
		WHERE id > (SELECT after_lock());
	CREATE VIEW of_lookups AS SELECT count(id), sum(id) FROM keys
		LEFT JOIN in_rows ON id = k WHERE k > (SELECT after_lock());
}

teardown
{
	COPY (SELECT) TO PROGRAM 'cat >/dev/null; rm -r "$LAKE_WORK/isolation"';
	DROP VIEW of_files, of_rows, of_lookups;
	DROP FUNCTION become, after_lock, gathers;
	DROP SERVER files CASCADE;
	DROP SERVER hosted CASCADE;
	DROP TABLE environment, keys;
	DROP SEQUENCE versions;
	DROP EXTENSION lakefdw;
}

session s1
setup
{
	SET parallel_setup_cost = 0;
	SET parallel_tuple_cost = 0;
	SET min_parallel_table_scan_size = 0;
	SET parallel_leader_participation = off;
	SET enable_hashjoin = off;
	SET enable_mergejoin = off;
	SET enable_memoize = off;
}
step s1_gathers	{ SELECT v, gathers('SELECT * FROM ' || v) FROM unnest(ARRAY['of_files', 'of_rows', 'of_lookups']) v; }
step s1_files	{ SELECT * FROM of_files; }
step s1_rows	{ SELECT * FROM of_rows; }
step s1_lookups	{ SELECT * FROM of_lookups; }
step s1_rr		{ BEGIN ISOLATION LEVEL REPEATABLE READ; }
step s1_commit	{ COMMIT; }
teardown		{ RESET ALL; }

session s2
step s2_none	{ SELECT become(1); }
step s2_seven	{ SELECT become(3); }
step s2_lock	{ SELECT pg_advisory_lock(1); }
step s2_unlock	{ SELECT pg_advisory_unlock(1); }

permutation s1_gathers
# The first query sees the five pinned rows; the second sees the new version.
permutation s2_lock s1_files s2_seven s2_unlock s1_files
permutation s2_lock s1_files s2_none s2_unlock s1_files
permutation s2_lock s1_rows s2_seven s2_unlock s1_rows
permutation s2_lock s1_rows s2_none s2_unlock s1_rows
# Parameterized scans run entirely within a worker.
permutation s2_lock s1_lookups s2_seven s2_unlock s1_lookups
# Workers also use a version that is pinned for the whole transaction.
permutation s1_rr s1_files s2_seven s1_files s1_rows s1_commit s1_files
