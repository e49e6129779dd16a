# Commits of REST clients beside those of SQL.  Each client has loaded the table during setup.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	SELECT create_lake_table('t');
	INSERT INTO t VALUES (1);
}

setup { INSERT INTO t VALUES (2); }

setup
{
	CREATE TABLE seen AS SELECT lake.rest_request('GET', '/v1/namespaces/public/tables/t')::jsonb->'metadata' AS m;
	CREATE FUNCTION send(requirements jsonb[], VARIADIC updates jsonb[]) RETURNS text LANGUAGE plpgsql AS $$
	BEGIN
		PERFORM lake.rest_request('POST', '/v1/namespaces/public/tables/t',
			jsonb_build_object('requirements', requirements, 'updates', updates)::text);
		RETURN 'ok';
	EXCEPTION WHEN serialization_failure THEN
		RETURN 'conflict';
	END $$;
	CREATE FUNCTION roll_back() RETURNS text RETURN (SELECT send(
		ARRAY[jsonb_build_object('type', 'assert-ref-snapshot-id', 'ref', 'main', 'snapshot-id', m->'current-snapshot-id')],
		jsonb_build_object('action', 'set-snapshot-ref', 'ref-name', 'main', 'type', 'branch',
			'snapshot-id', m->'snapshots'->0->'snapshot-id')) FROM seen);
	CREATE FUNCTION rename_column() RETURNS text RETURN (SELECT send(ARRAY[]::jsonb[],
		jsonb_build_object('action', 'add-schema', 'schema', jsonb_set(m->'schemas'->0, ARRAY['fields', '0', 'name'], to_jsonb('k'::text))),
		jsonb_build_object('action', 'set-current-schema', 'schema-id', -1)) FROM seen);
	DO $$ BEGIN EXECUTE format('ALTER TABLE t OPTIONS (table_uuid %L)', m->>'table-uuid') FROM seen; END $$;
	CREATE VIEW last_commit AS SELECT jsonb_build_object(
		'identifier', jsonb_build_object('namespace', ARRAY['public'], 'name', 't'),
		'requirements', ARRAY[jsonb_build_object('type', 'assert-table-uuid', 'uuid', m->'table-uuid')],
		'updates', ARRAY[jsonb_build_object('action', 'add-snapshot', 'snapshot', m->'snapshots'->1)]) AS body FROM seen;
	CREATE FUNCTION add_snapshot() RETURNS text RETURN (SELECT send(ARRAY[]::jsonb[],
		jsonb_build_object('action', 'add-snapshot',
			'snapshot', m->'snapshots'->1 || jsonb_build_object('snapshot-id', 7, 'sequence-number', 7,
				'parent-snapshot-id', m->'current-snapshot-id')),
		jsonb_build_object('action', 'set-snapshot-ref', 'ref-name', 'b', 'type', 'branch', 'snapshot-id', 7)) FROM seen);
}

teardown
{
	SET client_min_messages = warning;
	DROP EXTENSION lakefdw CASCADE;
	DROP TABLE seen CASCADE;
	DROP FUNCTION send;
}

session s1
step s1_begin	{ BEGIN; }
step s1_back	{ SELECT roll_back(); }
step s1_rename	{ SELECT rename_column(); }
step s1_add		{ SELECT add_snapshot(); }
step s1_stall	{ SELECT FROM pg_sleep(0.1); }
step s1_commit	{ COMMIT; }

session s2
step s2_begin	{ BEGIN; }
step s2_lock	{ SELECT FROM lake.lock_table('t'); }
step s2_insert	{ INSERT INTO t VALUES (3); }
step s2_expire	{ SELECT FROM lake.expire_snapshots('t', now() + '1 min', 1); }
step s2_unref	{ SELECT FROM lake.drop_branch('t', 'b'); }
step s2_move	{ ALTER TABLE t RENAME TO u; }
step s2_commit	{ COMMIT; }

session s3
step s3_back	{ SELECT roll_back(); }
step s3_rename	{ SELECT rename_column(); }
step s3_read	{ TABLE t ORDER BY 1, 3; }

session s4
setup			{ SET lock_timeout = 10; }
step s4_table	{ SELECT FROM last_commit, lake.rest_request('POST', '/v1/namespaces/public/tables/t', body::text); }
step s4_batch	{ SELECT FROM last_commit, lake.rest_request('POST', '/v1/transactions/commit', jsonb_build_object('table-changes', ARRAY[body])::text); }
step s4_new		{ SELECT FROM last_commit, lake.rest_request('POST', '/v1/namespaces/public/tables/t', replace(body::text, '.avro', '')); }
step s4_add		{ SELECT add_snapshot(); }
step s4_wait	{ }

# An insert waits and is rebased, but another client must retry.
permutation s1_begin s1_back s2_insert s1_commit s3_read
permutation s1_begin s1_back s3_back s1_commit s3_read

# A request is checked against what it has waited for.
permutation s2_begin s2_lock s2_insert s1_back s2_commit s3_read
permutation s2_begin s2_lock s2_expire s1_back s2_commit s3_read

# Changes of columns wait for a writer without a deadlock.
permutation s2_begin s2_insert s1_rename s3_rename(s1_rename) s2_commit s3_read

# Neither a lock timeout nor a rename makes a repeated commit fail definitely.
permutation s2_begin s2_lock s4_table(*) s4_batch(*) s4_new(*) s4_wait s2_commit
permutation s2_begin s2_move s4_table(*) s4_batch(*) s4_wait s2_commit s4_table s4_batch s4_new

# A repeated commit waits for the first delivery, despite lock_timeout.
permutation s1_begin s1_add s4_add s1_stall s1_commit

# A lock timeout does not turn an unknown outcome into a conflict.
permutation s1_add s2_unref s2_begin s2_lock s4_add(*) s4_wait s2_commit
