-- Helper functions that create lake tables by writing their metadata directly,
-- so that tests do not depend on create_if_missing.  A suite loads this file
-- once; its tests may create and drop the extension.
--
-- All tables have the columns id bigint, grp text and val bigint.

-- Returns the scratch directory that the server can write to.
\getenv work LAKE_WORK
CREATE FUNCTION lake_work() RETURNS text LANGUAGE sql RETURN :'work';

CREATE FUNCTION create_lake_server() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
	EXECUTE format('CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse %L)',
		'file://' || lake_work());
END $$;

-- Writes NAME.metadata.json in the table's directory and returns its location.
CREATE FUNCTION write_metadata(metadata jsonb, name text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
	dir text := substr(metadata->>'location', 8) || '/metadata';
BEGIN
	IF pg_stat_file(dir, missing_ok => true) IS NULL THEN
		EXECUTE format('COPY (SELECT WHERE false) TO PROGRAM %L', 'mkdir -p ' || dir);
	END IF;
	EXECUTE format('COPY (SELECT %L) TO %L (FORMAT csv, QUOTE %L, DELIMITER %L)', metadata,
		format('%s/%s.metadata.json', dir, name), chr(1), chr(2));
	RETURN format('file://%s/%s.metadata.json', dir, name);
END $$;

CREATE FUNCTION read_metadata(name text) RETURNS jsonb LANGUAGE plpgsql AS $$
BEGIN
	RETURN (SELECT pg_read_file(substr(metadata_location, 8))::jsonb
		FROM lake.iceberg_tables WHERE table_namespace = 'db' AND table_name = name);
END $$;

-- Creates or replaces lake table db.NAME, and a foreign table if there is
-- none.
CREATE FUNCTION create_lake_table(name text, version int DEFAULT 2, properties jsonb DEFAULT '{}', grouped bool DEFAULT false)
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
	uuid uuid := gen_random_uuid();
	fields jsonb := CASE WHEN grouped THEN '[{"name": "grp", "transform": "identity", "source-id": 2, "field-id": 1000}]' ELSE '[]' END;
	location text;
BEGIN
	location := write_metadata(jsonb_build_object('format-version', version, 'table-uuid', uuid,
		'location', format('file://%s/%s', lake_work(), uuid), 'last-updated-ms', 1600000000000,
		'last-sequence-number', 0, 'last-column-id', 3, 'current-schema-id', 0,
		'schemas', '[{"type": "struct", "schema-id": 0, "fields": [
			{"id": 1, "name": "id", "required": false, "type": "long"},
			{"id": 2, "name": "grp", "required": false, "type": "string"},
			{"id": 3, "name": "val", "required": false, "type": "long"}]}]'::jsonb,
		'default-spec-id', 0, 'partition-specs', jsonb_build_array(jsonb_build_object('spec-id', 0, 'fields', fields)),
		'last-partition-id', 1000, 'default-sort-order-id', 0,
		'sort-orders', '[{"order-id": 0, "fields": []}]'::jsonb, 'properties', properties,
		'snapshots', '[]'::jsonb, 'refs', '{}'::jsonb) ||
		CASE WHEN version = 3 THEN '{"next-row-id": 0}' ELSE '{}' END::jsonb, '00000-' || uuid);
	DELETE FROM lake.iceberg_tables WHERE table_namespace = 'db' AND table_name = name;
	PERFORM lake.register_table('lake', 'db.' || name, location);
	IF to_regclass(name) IS NULL THEN
		EXECUTE format('CREATE FOREIGN TABLE %1$I (id bigint, grp text, val bigint) SERVER lake
			OPTIONS (namespace ''db'', "table" %1$L)', name);
	END IF;
END $$;

-- Commits new metadata, as another engine would.
CREATE FUNCTION commit_metadata(name text, metadata jsonb) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
	UPDATE lake.iceberg_tables SET previous_metadata_location = metadata_location,
		metadata_location = write_metadata(metadata, '00001-' || gen_random_uuid())
	WHERE table_namespace = 'db' AND table_name = name;
END $$;
