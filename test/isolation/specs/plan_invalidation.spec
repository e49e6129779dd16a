# DDL in another session invalidates a prepared statement that uses lake.at, as
# if the statement referenced the table directly.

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
			OPTIONS (catalog ''file'', warehouse %L, path_map %L)', lake, 'file:///srv/lake=' || lake);
	END $$;
	CREATE FOREIGN TABLE t (status text, id bigint) SERVER lake
		OPTIONS (namespace 'shop', "table" 'orders', schema_changes 'local');
}

teardown
{
	DROP SERVER lake CASCADE;
	DROP TABLE environment;
	DROP EXTENSION lakefdw;
}

session s1
# Load the library first, so that the planner hook sees the first query.
step s1_generic	{ LOAD 'lakefdw'; SET plan_cache_mode = force_generic_plan; PREPARE ids(text) AS SELECT max(id) FROM lake.at(NULL::t, ref => $1); }
step s1_custom	{ LOAD 'lakefdw'; SET plan_cache_mode = force_custom_plan; PREPARE ids(text) AS SELECT max(id) FROM lake.at(NULL::t, ref => $1); }
step s1_ids		{ EXECUTE ids('main'); }
teardown		{ DEALLOCATE ALL; RESET plan_cache_mode; }

session s2
step s2_begin	{ BEGIN; }
step s2_drop	{ ALTER FOREIGN TABLE t DROP COLUMN id; }
step s2_add		{ ALTER FOREIGN TABLE t ADD COLUMN id bigint; }
step s2_table	{ DROP FOREIGN TABLE t; CREATE FOREIGN TABLE t (id bigint) SERVER lake OPTIONS (namespace 'shop', "table" 'orders'); }
step s2_commit	{ COMMIT; }

permutation s1_generic s1_ids s2_drop s1_ids s2_add s1_ids s2_table s1_ids
permutation s1_custom s1_ids s2_drop s1_ids s2_add s1_ids s2_table s1_ids
# DDL that commits while the statement waits for its lock causes at most one
# error.
permutation s1_generic s1_ids s2_begin s2_drop s2_add s1_ids s2_commit s1_ids
permutation s1_custom s1_ids s2_begin s2_drop s2_add s1_ids s2_commit s1_ids
