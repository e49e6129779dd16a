# Concurrent commits to a file catalog.  Until the new metadata file gets its
# final name, a competing commit causes a retry or aborts the whole
# transaction.  After that, the version is visible regardless of the outcome of
# the PostgreSQL transaction.

setup
{
	CREATE EXTENSION lakefdw VERSION 'test';
	SELECT create_lake_server();
	SELECT create_lake_table('hosted', 2);
	DO $$
	DECLARE
		dir text := lake_work() || '/' || gen_random_uuid();
	BEGIN
		EXECUTE format('COPY (SELECT 1) TO PROGRAM %L', 'cat >/dev/null; mkdir ' || dir);
		EXECUTE format('CREATE SERVER files FOREIGN DATA WRAPPER lakefdw
			OPTIONS (catalog ''file'', warehouse %L)', dir);
	END $$;
	CREATE FOREIGN TABLE f (id int, val int) SERVER files
		OPTIONS (namespace 'db', "table" 'f', create_if_missing 'true');
	INSERT INTO f VALUES (1, 10);
	CREATE TABLE local (id int, val int);
	INSERT INTO local VALUES (1, 0), (2, 0);
	CREATE FUNCTION hold(place text) RETURNS void LANGUAGE sql AS 'SELECT pg_advisory_lock(hashtext(place))';

	-- Simulates another engine, which takes no lock.  Writes the next version
	-- with a new property and, optionally, a rollback to the first snapshot.
	CREATE FUNCTION commit_beside(is_rollback bool) RETURNS void LANGUAGE plpgsql AS $$
	DECLARE
		dir text := (SELECT regexp_replace(file, '/[^/]*$', '') FROM lake.metadata_log_entries('f') LIMIT 1);
		n int := (SELECT count(*) FROM pg_ls_dir(dir) d WHERE d ~ '^v\d+.metadata.json$');
		metadata jsonb := pg_read_file(format('%s/v%s.metadata.json', dir, n));
		first jsonb := metadata #> ARRAY['snapshots', '0', 'snapshot-id'];
	BEGIN
		metadata := jsonb_set(metadata, ARRAY['properties', 'beside'], to_jsonb(n::text));
		IF is_rollback THEN
			metadata := jsonb_set(jsonb_set(metadata, ARRAY['current-snapshot-id'], first), ARRAY['refs', 'main', 'snapshot-id'], first);
		END IF;
		EXECUTE format('COPY (SELECT %L) TO PROGRAM %L', metadata,
			format('cat >%s/v%s.metadata.json', dir, n + 1));
	END $$;
}

# Each setup block is a separate transaction, so this creates a second
# snapshot.
setup
{
	INSERT INTO f VALUES (2, 20);
}

teardown
{
	DROP FUNCTION hold, commit_beside;
	DROP TABLE local;
	DROP SERVER lake CASCADE;
	DROP SERVER files CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup			{ SET lakefdw.injection_point = ''; }
step s1_swap	{ SET lakefdw.injection_point = 'before-swap'; }
step s1_name	{ SET lakefdw.injection_point = 'before-name'; }
step s1_swapped	{ SET lakefdw.injection_point = 'after-swap'; }
step s1_begin	{ BEGIN; }
step s1_serial	{ BEGIN ISOLATION LEVEL SERIALIZABLE; }
step s1_insert	{ INSERT INTO f VALUES (3, 30); }
step s1_update	{ UPDATE f SET val = val + 1 WHERE id = 2; }
step s1_rest	{ INSERT INTO hosted VALUES (3, 'a', 30); INSERT INTO local VALUES (3, 30); }
step s1_skew	{ UPDATE local SET val = (SELECT val FROM local WHERE id = 2) + 1 WHERE id = 1; }
step s1_share	{ SELECT id FROM f ORDER BY id FOR SHARE; }
step s1_commit	{ COMMIT; }

session s2
step s2_swap	{ SELECT hold('before-swap'); }
step s2_name	{ SELECT hold('before-name'); }
step s2_swapped	{ SELECT hold('after-swap'); }
step s2_release	{ SELECT pg_advisory_unlock_all(); }
step s2_beside	{ SELECT commit_beside(false); }
step s2_back	{ SELECT commit_beside(true); }
step s2_all		{ SELECT (SELECT array_agg(id || ':' || val ORDER BY id) FROM f) AS f, (SELECT count(*) FROM hosted) AS hosted,
					(SELECT array_agg(id || ':' || val ORDER BY id) FROM local) AS local; }
step s2_beside_is_there	{ SELECT count(*) FROM lake.properties('f') WHERE key = 'beside'; }
step s2_noted	{ SELECT ident, snapshot_id IS NOT NULL AS has_snapshot, pg_xact_status(xid) FROM lake.external_commits; }

session s3
step s3_serial	{ BEGIN ISOLATION LEVEL SERIALIZABLE; }
step s3_skew	{ UPDATE local SET val = (SELECT val FROM local WHERE id = 1) + 1 WHERE id = 2; }
step s3_insert	{ INSERT INTO f VALUES (4, 40); }
step s3_commit	{ COMMIT; }

# Sessions of one database wait for each other and build on the earlier commit.
permutation s1_swap s2_swap s1_insert s3_insert s2_release s2_all
permutation s1_name s2_name s1_insert s3_insert s2_release s2_all s2_noted

# Another engine commits first, before or after the version check.
permutation s1_swap s2_swap s1_begin s1_update s1_rest s1_commit s2_beside s2_release s2_all s2_beside_is_there s2_noted
permutation s1_name s2_name s1_begin s1_update s1_rest s1_commit s2_beside s2_release s2_all s2_beside_is_there s2_noted

# If it removed the updated row, the transaction aborts and leaves no entry in
# lake.external_commits.
permutation s1_swap s2_swap s1_begin s1_update s1_rest s1_commit s2_back s2_release s2_all s2_beside_is_there s2_noted
permutation s1_name s2_name s1_begin s1_update s1_rest s1_commit s2_back s2_release s2_all s2_beside_is_there s2_noted

# FOR SHARE
permutation s1_begin s1_share s1_rest s2_beside s1_commit s2_all

# The new version is visible before the rest of the transaction.
permutation s1_swapped s2_swapped s1_begin s1_insert s1_rest s1_commit s2_all s2_noted s2_release s2_all s2_noted

# PostgreSQL's serialization check runs before the version is published.
permutation s1_serial s3_serial s1_skew s3_skew s1_insert s3_commit s1_commit s2_all s2_noted
