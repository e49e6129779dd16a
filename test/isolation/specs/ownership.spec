# Concurrent transactions cannot give two tables one directory, or delete the
# files of a table that is being registered.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	SELECT create_lake_table('t'), create_lake_table('u');
	INSERT INTO t VALUES (1, 'a', 10);
	CREATE FUNCTION try(command text) RETURNS text LANGUAGE plpgsql AS $$
	BEGIN
		EXECUTE replace(command, '@', (read_metadata('u')->>'location') || '_new');
		RETURN 'ok';
	EXCEPTION WHEN invalid_object_definition THEN
		RETURN SQLERRM;
	END $$;
}
setup { CREATE TABLE earlier AS SELECT metadata_location FROM lake.iceberg_tables WHERE table_name = 't'; }

teardown
{
	SET client_min_messages = warning;
	DROP EXTENSION lakefdw CASCADE;
	DROP TABLE earlier;
	DROP FUNCTION try;
}

session s1
step s1_begin	{ BEGIN; }
step s1_outer	{ SELECT try($$CREATE FOREIGN TABLE a (id int) SERVER lake OPTIONS (namespace 'db', "table" 'a', create_if_missing 'true', location '@')$$); }
step s1_path	{ SELECT try($$SELECT lake.set_properties('t', jsonb_build_object('write.data.path', '@'))$$); }
step s1_register	{ SELECT total_records_count FROM earlier, lake.register_table('lake', 'db.t', metadata_location); }
step s1_commit	{ COMMIT; }

session s2
step s2_begin	{ BEGIN; }
step s2_inner	{ SELECT try($$CREATE FOREIGN TABLE b (id int) SERVER lake OPTIONS (namespace 'db', "table" 'b', create_if_missing 'true', location '@/b')$$); }
step s2_path	{ SELECT try($$SELECT lake.set_properties('u', jsonb_build_object('write.data.path', '@'))$$); }
step s2_truncate	{ TRUNCATE t; }
step s2_expire	{ SELECT deleted_data_files_count FROM lake.expire_snapshots('t', now()); }
step s2_drop	{ SELECT lake.drop_table('lake', 'db.t'); }
step s2_process	{ SELECT * FROM lake.process_deletions(); }
step s2_read	{ TABLE t; }
step s2_commit	{ COMMIT; }

permutation s1_begin s1_outer s2_inner s1_commit
permutation s2_begin s2_inner s1_outer s2_commit
permutation s1_begin s1_path s2_path s1_commit
permutation s2_truncate s2_expire s2_drop s1_begin s1_register s2_process s1_commit s2_read
