-- The extension, its servers, and procedures for scripts to call.

CREATE EXTENSION lakefdw;
SELECT run(format('CREATE SERVER %I FOREIGN DATA WRAPPER lakefdw
	OPTIONS (catalog %L, warehouse %L)',
	name, CASE name WHEN 'file' THEN name ELSE 'hosted' END, current_setting('differential.directory') || '/' || name))
FROM unnest('{hosted, file, delta, hudi}'::text[]) name;

-- The tables of server "delta" are Delta tables.  spelling is a format for their location.
CREATE FUNCTION table_options(name text, server text = 'hosted', spelling text = '%s/%s')
RETURNS text LANGUAGE sql
RETURN CASE WHEN server <> 'delta' THEN format($$namespace 'test', "table" %L$$, name) ELSE
	(SELECT format($$format 'delta', location %L$$, format(spelling, option_value, name))
	 FROM pg_foreign_server, pg_options_to_table(srvoptions)
	 WHERE srvname = server AND option_name = 'warehouse') END;

CREATE PROCEDURE create_table(name text, scale integer, server text, options text)
LANGUAGE sql AS $$
	SELECT run(format('CREATE FOREIGN TABLE %I %s SERVER %I
		OPTIONS (%s, create_if_missing ''true'', %s)',
		name, column_list(scale), server, table_options(name, server), options))
$$;

CREATE PROCEDURE create_table_like(name text, model regclass, options text, server text)
LANGUAGE sql AS $$
	SELECT run(format('CREATE FOREIGN TABLE %I (%s) SERVER %I
		OPTIONS (%s, create_if_missing ''true'', %s)', name,
		string_agg(concat_ws(' ', attname, format_type(atttypid, atttypmod),
			'COLLATE ' || nullif(attcollation, 0)::regcollation,
			CASE WHEN attnotnull THEN 'NOT NULL' END), ', ' ORDER BY attnum),
		server, table_options(name, server), options))
	FROM pg_attribute WHERE attrelid = model AND attnum > 0
$$;

CREATE PROCEDURE create_document_table(name text, column_options text, server text, options text)
LANGUAGE sql AS $$
	SELECT run(format('CREATE FOREIGN TABLE %I (id integer, part integer, doc jsonb %s) SERVER %I
		OPTIONS (%s, create_if_missing ''true'', %s)',
		name, column_options, server, table_options(name, server), options))
$$;

CREATE PROCEDURE create_keyed_table(name text, columns text, key text, server text, options text,
	is_managed boolean)
LANGUAGE sql AS $$
	SELECT run(CASE WHEN is_managed THEN
		format('CREATE TABLE %I (%s, PRIMARY KEY (%s)) USING iceberg WITH (server = %L, %s)',
			name, columns, key, server, replace(options, ' ''', ' = '''))
	ELSE
		format('CREATE FOREIGN TABLE %I (%s) SERVER %I
			OPTIONS (%s, create_if_missing ''true'', primary_key %L, %s)',
			name, columns, server, table_options(name, server), key, options) END)
$$;

-- An empty Hudi table needs only its properties, which are separated by "|".
CREATE PROCEDURE create_hudi_table(name text, columns text, key text, properties text)
LANGUAGE sql AS $$
	SELECT run(format($q$COPY (SELECT string_to_table(%L, '|')) TO PROGRAM
			'mkdir -p %s/.hoodie/timeline && cat >%2$s/.hoodie/hoodie.properties';
		CREATE FOREIGN TABLE %I (%s) SERVER hudi
			OPTIONS (format 'hudi', location %2$L, lock_provider 'none', primary_key %5$L)$q$,
		properties, option_value || '/' || name, name, columns, key))
	FROM pg_foreign_server, pg_options_to_table(srvoptions)
	WHERE srvname = 'hudi' AND option_name = 'warehouse'
$$;

-- Creates the mirror <name>_lake and copies the rows.
CREATE PROCEDURE create_mirror(name text) LANGUAGE plpgsql AS $$
BEGIN
	PERFORM lake.mirror(name::regclass, 'hosted');
	COMMIT;
	CALL lake.refresh_mirrors();
END $$;

CREATE PROCEDURE drop_table(name text) LANGUAGE sql AS $$
	SELECT run(format('DROP FOREIGN TABLE %s CASCADE', name::regclass));
	SELECT lake.drop_table('hosted', 'test.' || name);
$$;

-- Makes the same table available as <name>_alias.
CREATE PROCEDURE create_alias(name text, server text) LANGUAGE sql AS $$
	SELECT run(format('CREATE FOREIGN TABLE %I %s SERVER %I OPTIONS (%s)',
		name || '_alias', column_list(2), server, table_options(name, server, 'file://%s//%s/')))
$$;

-- Makes it available as <name>_raw, with the types that its own columns map to.
CREATE PROCEDURE create_raw_alias(name text, server text) LANGUAGE sql AS $$
	SELECT run(format('CREATE FOREIGN TABLE %I () SERVER %I OPTIONS (%s)',
		name || '_raw', server, table_options(name, server)))
$$;

CREATE PROCEDURE overwrite_rows(name text, query text, condition text) LANGUAGE sql AS $$
	SELECT lake.overwrite(name::regclass, query, condition)
$$;

-- Makes the table's current rows available as <name>_tag.
CREATE PROCEDURE create_tag(name text) LANGUAGE sql AS $$
	SELECT run(format('CREATE VIEW %I AS SELECT * FROM lake.at(NULL::%I, ref => %L)',
		name || '_tag', name, 'tag'));
	SELECT lake.create_tag(name::regclass, 'tag');
$$;

CREATE PROCEDURE restore_tag(name text) LANGUAGE sql AS $$
	SELECT lake.set_current_snapshot(name::regclass, ref => 'tag')
$$;

-- Like create_tag and restore_tag, for a committed snapshot.  label names the view.
CREATE PROCEDURE save_version(name text, label text) LANGUAGE sql AS $$
	SELECT run(format('CREATE VIEW %I AS SELECT * FROM lake.at(NULL::%I, %s);
		COMMENT ON VIEW %1$I IS %3$L', label, name, snapshot_id))
	FROM (SELECT snapshot_id FROM lake.refs(name::regclass)) main
$$;

CREATE PROCEDURE restore_version(name text, label text) LANGUAGE sql AS $$
	SELECT lake.rollback_to_snapshot(name::regclass, obj_description(label::regclass)::bigint)
$$;

-- Returns the number of times that each row has been added since a saved version.
CREATE FUNCTION changes_since(model anyelement, label text, OUT item text, OUT added bigint)
RETURNS SETOF record LANGUAGE sql AS $$
	SELECT * FROM (
		SELECT "row"::text, sum(CASE _change_type WHEN 'insert' THEN 1 ELSE -1 END) AS added
		FROM lake.changes(model, obj_description(label::regclass)::bigint) GROUP BY 1) c
	WHERE added <> 0
$$;

CREATE PROCEDURE keep_history(name text) LANGUAGE sql AS $$
	SELECT lake.keep_history(name::regclass, '1 day')
$$;

-- Like save_version and restore_version, for an ordinary table with a history.
CREATE PROCEDURE save_instant(name text, label text) LANGUAGE sql AS $$
	SELECT run(format('CREATE VIEW %I AS SELECT * FROM lake.at(NULL::%I, as_of => %L);
		COMMENT ON VIEW %1$I IS %3$L', label, name, clock_timestamp()))
$$;

CREATE PROCEDURE restore_instant(name text, label text) LANGUAGE sql AS $$
	SELECT lake.rollback_to_timestamp(name::regclass, obj_description(label::regclass)::timestamptz)
$$;

CREATE FUNCTION changes_after(model anyelement, label text, OUT item text, OUT added bigint)
RETURNS SETOF record LANGUAGE sql AS $$
	SELECT * FROM (
		SELECT "row"::text, sum(CASE WHEN _change_type IN ('insert', 'update_after') THEN 1 ELSE -1 END) AS added
		FROM lake.changes(model, from_as_of => obj_description(label::regclass)::timestamptz) GROUP BY 1) c
	WHERE added <> 0
$$;

-- Uses a plain MERGE wherever the parser accepts one.
CREATE FUNCTION run_merge(command text, OUT total bigint) LANGUAGE plpgsql AS $$
BEGIN
	IF (SELECT relkind FROM pg_class
		WHERE oid = to_regclass(substring(command, 'MERGE INTO (?:ONLY )?(\S+)'))) = 'f' THEN
		total := inserted + updated + deleted FROM lake.merge(command);
	ELSE
		EXECUTE command;
		GET DIAGNOSTICS total = ROW_COUNT;
	END IF;
END $$;

-- The remaining procedures change no row, so they have no heap counterpart.

-- Replaces the foreign table with one whose columns are bound by field ID.
CREATE PROCEDURE import_table(name text, server text) LANGUAGE sql AS $$
	SELECT run(format('DROP FOREIGN TABLE %I;
		IMPORT FOREIGN SCHEMA test LIMIT TO (%1$I) FROM SERVER %I INTO test;
		ALTER TABLE %1$I ALTER c TYPE pair;
		ALTER TABLE %1$I OPTIONS (schema_changes ''lake'')', name, server))
$$;

-- Drops the lake table and creates it again with the same rows, but with its
-- columns in another order, as a batch job might.
CREATE PROCEDURE recreate_table(name text, shuffle integer, options text)
LANGUAGE plpgsql AS $$
DECLARE
	names text;
	definitions text;
BEGIN
	EXECUTE format('CREATE FOREIGN TABLE job () SERVER hosted OPTIONS (%s)',
		table_options(name));
	ALTER TABLE job ALTER c TYPE pair;
	CREATE TABLE job_rows AS TABLE job;
	SELECT string_agg(attname, ', '),
		string_agg(concat(attname, ' ', format_type(atttypid, atttypmod),
			CASE WHEN attname = 'id' THEN ' NOT NULL' END), ', ')
	INTO names, definitions
	FROM (SELECT * FROM pg_attribute WHERE attrelid = to_regclass('job') AND attnum > 0
		ORDER BY md5(attname || shuffle)) shuffled;
	DROP FOREIGN TABLE job;
	PERFORM lake.drop_table('hosted', 'test.' || name);
	EXECUTE format('CREATE FOREIGN TABLE job (%s) SERVER hosted
		OPTIONS (%s, create_if_missing ''true'', %s)',
		definitions, table_options(name), options);
	EXECUTE format('INSERT INTO job SELECT %s FROM job_rows', names);
	DROP FOREIGN TABLE job;
	DROP TABLE job_rows;
END $$;

-- Upgrades the table from format version 2 to 3, as another engine would.
CREATE PROCEDURE upgrade_table(name text) LANGUAGE plpgsql AS $$
DECLARE
	old_file text := metadata_location FROM lake.iceberg_tables WHERE table_name = name;
	new_file text := regexp_replace(old_file, '(\.gz)?\.metadata\.json', '3.metadata.json');
	scratch text := old_file || '.plain';
	metadata jsonb;
BEGIN
	EXECUTE format('COPY (SELECT WHERE false) TO PROGRAM %L', format('zcat -f %s >%s', old_file, scratch));
	metadata = pg_read_file(scratch);
	IF metadata->>'format-version' = '2' THEN
		UPDATE lake.iceberg_tables SET metadata_location = new_file WHERE table_name = name;
		EXECUTE format('COPY (SELECT %L) TO %L (FORMAT csv, QUOTE %L, DELIMITER %L)',
			metadata || '{"format-version": 3, "next-row-id": 0}', new_file, chr(1), chr(2));
	END IF;
END $$;
