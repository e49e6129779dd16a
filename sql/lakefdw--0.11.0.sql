-- The installation script.  Each change of these objects also goes into the latest update script.

-- complain if script is sourced in psql, rather than via CREATE EXTENSION
\echo Use "CREATE EXTENSION lakefdw" to load this file. \quit

-- Names are never looked up in the extension's schema, which may have existed
-- before.  Always write "lake." in this script.
SET LOCAL search_path = pg_catalog, pg_temp;

-- A role that can create objects in the schema could capture the calls that
-- superusers make later: lake.snapshots('t') would prefer that role's function
-- snapshots(text), or a cast to its domain of that name.
DO $$
DECLARE
  nsp pg_catalog.pg_namespace;
  culprits pg_catalog.text;
BEGIN
  SELECT * INTO STRICT nsp FROM pg_catalog.pg_namespace WHERE nspname = 'lake';
  IF NOT (SELECT rolsuper FROM pg_catalog.pg_roles WHERE oid = nsp.nspowner) THEN
    RAISE insufficient_privilege USING
      MESSAGE = 'schema "lake" must be owned by a superuser',
      HINT = 'Rename the schema, or check its objects and then change its owner.';
  END IF;

  SELECT string_agg(coalesce(quote_ident(r.rolname), 'PUBLIC'), ', ' ORDER BY r.rolname) INTO culprits
  FROM aclexplode(nsp.nspacl) a LEFT JOIN pg_catalog.pg_roles r ON r.oid = a.grantee
  WHERE a.privilege_type = 'CREATE' AND r.rolsuper IS NOT TRUE;
  IF culprits IS NOT NULL THEN
    RAISE insufficient_privilege USING
      MESSAGE = 'only superusers may have the CREATE privilege on schema "lake"',
      HINT = format('Run REVOKE CREATE ON SCHEMA lake FROM %s.', culprits);
  END IF;

  SELECT string_agg(pg_describe_object(o.class, o.oid, 0), ', ' ORDER BY o.oid) INTO culprits
  FROM (SELECT tableoid, oid, proowner FROM pg_catalog.pg_proc WHERE pronamespace = nsp.oid
        UNION ALL
        SELECT tableoid, oid, oprowner FROM pg_catalog.pg_operator WHERE oprnamespace = nsp.oid
        UNION ALL
        SELECT tableoid, oid, typowner FROM pg_catalog.pg_type
        WHERE typnamespace = nsp.oid AND typtype NOT IN ('b', 'c')) o (class, oid, owner)
    JOIN pg_catalog.pg_roles r ON r.oid = o.owner
  WHERE NOT r.rolsuper;
  IF culprits IS NOT NULL THEN
    RAISE insufficient_privilege USING
      MESSAGE = 'functions, operators and types in schema "lake" must be owned by superusers',
      DETAIL = format('Other roles own %s.', culprits),
      HINT = 'Drop these objects, or move them to another schema.';
  END IF;
END
$$;

--
-- The foreign-data wrapper
--

COMMENT ON SCHEMA lake IS
  'functions and catalog tables of the lakefdw extension';
GRANT USAGE ON SCHEMA lake TO PUBLIC;

-- No role has USAGE, except through pg_read_all_data or pg_write_all_data.  Whatever the dump
-- of an ordinary role names must therefore be in the schema lake.
CREATE SCHEMA lake_private;
COMMENT ON SCHEMA lake_private IS 'internal: the state and the support functions of lakefdw';

CREATE FUNCTION lake_private.lakefdw_handler() RETURNS fdw_handler
  AS 'MODULE_PATHNAME' LANGUAGE C STRICT;
COMMENT ON FUNCTION lake_private.lakefdw_handler() IS
  'planner and executor callbacks of foreign-data wrapper lakefdw';

CREATE FUNCTION lake_private.lakefdw_validator(options text[], catalog oid) RETURNS void
  AS 'MODULE_PATHNAME' LANGUAGE C STRICT;
COMMENT ON FUNCTION lake_private.lakefdw_validator(text[], oid) IS
  'checks the options of servers, foreign tables and columns of lakefdw';

CREATE FOREIGN DATA WRAPPER lakefdw
  HANDLER lake_private.lakefdw_handler VALIDATOR lake_private.lakefdw_validator;
COMMENT ON FOREIGN DATA WRAPPER lakefdw IS
  'reads and writes Apache Iceberg tables';

--
-- Private state
--

CREATE FUNCTION lake_private.lakefdw_refuse_change() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF NOT (SELECT rolsuper FROM pg_roles WHERE rolname = current_user)
    AND NOT EXISTS (SELECT FROM pg_class c, aclexplode(c.relacl) a
                    WHERE TG_TABLE_SCHEMA = 'lake' AND c.oid = TG_RELID AND a.privilege_type = TG_OP
                      AND (a.grantee = 0 OR pg_has_role(a.grantee, 'USAGE'))) THEN
    RAISE insufficient_privilege USING MESSAGE = format('permission denied for table %s', TG_TABLE_NAME);
  END IF;
  RETURN NULL;
END
$$;
COMMENT ON FUNCTION lake_private.lakefdw_refuse_change() IS
  'internal: keeps pg_write_all_data from changing private state';

--
-- Managed tables
--

-- This is not dumped: a restore records each table that it creates.  There is no column for the
-- server, which a foreign table cannot change, and whose OID pg_upgrade does not preserve.
CREATE TABLE lake_private.managed_tables (
  relid oid PRIMARY KEY,
  is_by_path boolean NOT NULL,
  table_namespace text NOT NULL,
  table_name text NOT NULL,
  table_uuid text NOT NULL
);
COMMENT ON TABLE lake_private.managed_tables IS
  'internal: the lake table of each managed foreign table';
CREATE INDEX managed_tables_uuid ON lake_private.managed_tables (table_uuid COLLATE "C");
CREATE INDEX managed_tables_name ON lake_private.managed_tables
  (table_namespace COLLATE "C", table_name COLLATE "C", table_uuid COLLATE "C");
-- The library reads the rows without a snapshot for TOAST.
ALTER TABLE lake_private.managed_tables ALTER table_namespace SET STORAGE MAIN,
  ALTER table_name SET STORAGE MAIN, ALTER table_uuid SET STORAGE MAIN;

--
-- The hosted catalog
--

-- The names, types and keys match schema version V1 of Iceberg's JDBC catalog,
-- so that other engines can use these tables.  The low fillfactor leaves room
-- for a HOT update of metadata_location at every commit.
CREATE TABLE lake.iceberg_tables (
  catalog_name varchar(255) COLLATE "C" NOT NULL,
  table_namespace varchar(255) COLLATE "C" NOT NULL,
  table_name varchar(255) COLLATE "C" NOT NULL,
  metadata_location varchar(1000),
  previous_metadata_location varchar(1000),
  iceberg_type varchar(5),
  PRIMARY KEY (catalog_name, table_namespace, table_name)
) WITH (fillfactor = 50, autovacuum_vacuum_scale_factor = 0,
  autovacuum_vacuum_threshold = 500, autovacuum_analyze_scale_factor = 0,
  autovacuum_analyze_threshold = 5000);
COMMENT ON TABLE lake.iceberg_tables IS
  'tables and views of the hosted catalog (Iceberg JDBC catalog, schema V1)';
COMMENT ON COLUMN lake.iceberg_tables.catalog_name IS
  'catalog name, which must be the same in all engines';
COMMENT ON COLUMN lake.iceberg_tables.table_namespace IS
  'namespace, its levels joined by dots';
COMMENT ON COLUMN lake.iceberg_tables.table_name IS
  'name of the table or view, case-sensitive';
COMMENT ON COLUMN lake.iceberg_tables.metadata_location IS
  'location of the current metadata file';
COMMENT ON COLUMN lake.iceberg_tables.previous_metadata_location IS
  'location of the previous metadata file';
COMMENT ON COLUMN lake.iceberg_tables.iceberg_type IS
  'TABLE or VIEW; NULL is a table';
SELECT pg_extension_config_dump('lake.iceberg_tables', '');

CREATE TABLE lake.iceberg_namespace_properties (
  catalog_name varchar(255) COLLATE "C" NOT NULL,
  namespace varchar(255) COLLATE "C" NOT NULL,
  property_key varchar(255) COLLATE "C",
  property_value varchar(1000),
  PRIMARY KEY (catalog_name, namespace, property_key)
);
COMMENT ON TABLE lake.iceberg_namespace_properties IS
  'hosted catalog: namespaces and their properties (Iceberg JDBC catalog)';
COMMENT ON COLUMN lake.iceberg_namespace_properties.catalog_name IS
  'name that all engines give the catalog';
COMMENT ON COLUMN lake.iceberg_namespace_properties.namespace IS
  'namespace, its levels joined by dots';
COMMENT ON COLUMN lake.iceberg_namespace_properties.property_key IS
  'name of the property; "exists" marks a namespace without others';
COMMENT ON COLUMN lake.iceberg_namespace_properties.property_value IS
  'its value';
SELECT pg_extension_config_dump('lake.iceberg_namespace_properties', '');

CREATE FUNCTION lake_private.lakefdw_admit_entry() RETURNS trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake_private.lakefdw_admit_entry() IS
  'internal: releases the catalog if a row comes from a dump or a subscription, or else cancels the purge of its table';

-- The library keeps triggers of this name enabled, despite pg_restore --disable-triggers.  A BEFORE
-- trigger would also fire for a row that ON CONFLICT skips.
CREATE TRIGGER restore_state AFTER INSERT ON lake.iceberg_tables
  FOR EACH ROW EXECUTE FUNCTION lake_private.lakefdw_admit_entry();
ALTER TABLE lake.iceberg_tables ENABLE ALWAYS TRIGGER restore_state;
CREATE TRIGGER restore_state AFTER INSERT ON lake.iceberg_namespace_properties
  FOR EACH ROW EXECUTE FUNCTION lake_private.lakefdw_admit_entry();
ALTER TABLE lake.iceberg_namespace_properties ENABLE ALWAYS TRIGGER restore_state;

-- Iceberg's JDBC catalog searches all schemas for iceberg_tables and may pick
-- the wrong table if there are two.
DO $$
DECLARE
  others pg_catalog.regclass[];
BEGIN
  SELECT array_agg(oid::regclass ORDER BY oid) INTO others
  FROM pg_catalog.pg_class
  WHERE relname = 'iceberg_tables' AND relkind IN ('r', 'p', 'v', 'm', 'f')
    AND relpersistence <> 't' AND oid <> 'lake.iceberg_tables'::regclass;
  IF others IS NOT NULL THEN
    RAISE WARNING USING
      MESSAGE = format('this database has another table "iceberg_tables": %s',
        array_to_string(others, ', ')),
      DETAIL = 'Other engines look for a table of that name in all schemas, and may take the wrong one.',
      HINT = 'To use the existing one, set the option catalog_schema of servers to its schema and drop the extension''s: ALTER EXTENSION lakefdw DROP TABLE lake.iceberg_tables, then DROP TABLE.';
  END IF;
END $$;

--
-- Tables and namespaces of a catalog
--

-- Parallel unsafe because it uses subtransactions to skip unreadable directories.
CREATE FUNCTION lake.tables(server name, namespace text = NULL,
    OUT namespace text, OUT table_name text, OUT table_type text,
    OUT metadata_location text) RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_tables'
  LANGUAGE C STABLE PARALLEL UNSAFE ROWS 100;
COMMENT ON FUNCTION lake.tables(name, text) IS
  'lists the tables and views in a server''s catalog';

CREATE FUNCTION lake.check_server(server name, namespace text = NULL)
  RETURNS TABLE (step text, result text, detail text, remedy text)
  AS 'MODULE_PATHNAME', 'lakefdw_check_server' LANGUAGE C ROWS 5;
COMMENT ON FUNCTION lake.check_server(name, text) IS
  'reads from a server''s catalog and storage, and explains failures';

CREATE FUNCTION lake.sync_namespace(server name, namespace text, local_schema name = NULL)
  RETURNS TABLE (table_name text, action text, column_name text, detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_sync_namespace' LANGUAGE C;
COMMENT ON FUNCTION lake.sync_namespace(name, text, name) IS
  'creates, alters and drops the foreign tables of a schema to follow a namespace';

CREATE FUNCTION lake.create_namespace(server name, namespace text,
    properties jsonb = '{}') RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_create_namespace'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.create_namespace(name, text, jsonb) IS
  'creates a namespace in a catalog';

CREATE FUNCTION lake.register_table(server name, ident text,
    metadata_file text, OUT current_snapshot_id bigint,
    OUT total_records_count bigint, OUT total_data_files_count bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_register_table'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.register_table(name, text, text) IS
  'adds an existing table to a catalog, given its metadata file';

CREATE FUNCTION lake.rest_request(method text, target text, body text = NULL, server name = NULL)
  RETURNS text
  AS 'MODULE_PATHNAME', 'lakefdw_rest_request'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.rest_request(text, text, text, name) IS
  'answers a request of the Iceberg REST protocol with the privileges of the current role';

CREATE FUNCTION lake.rename_table(server name, ident text, new_ident text)
  RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_rename_table'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.rename_table(name, text, text) IS
  'renames a table in a catalog and updates the foreign tables that map it';

CREATE FUNCTION lake.drop_table(server name, ident text, purge boolean = false)
  RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_drop_table'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.drop_table(name, text, boolean) IS
  'removes a table from a catalog and, with purge, queues its files for deletion';

--
-- Schemas, partitioning and properties
--

CREATE FUNCTION lake.lakefdw_refuse_default(sample anyelement, column_name text, cause text)
  RETURNS anyelement
  AS 'MODULE_PATHNAME' LANGUAGE C VOLATILE PARALLEL SAFE;
COMMENT ON FUNCTION lake.lakefdw_refuse_default(anyelement, text, text) IS
  'internal: raises an error in place of a default that could not be imported';
GRANT EXECUTE ON FUNCTION lake.lakefdw_refuse_default(anyelement, text, text) TO PUBLIC;

CREATE FUNCTION lake.sync_table(rel regclass, add_columns boolean = true,
    drop_columns boolean = false)
  RETURNS TABLE (action text, column_name text, detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_sync_table' LANGUAGE C;
COMMENT ON FUNCTION lake.sync_table(regclass, boolean, boolean) IS
  'alters a foreign table to follow the schema of its lake table';

CREATE FUNCTION lake.set_properties(rel regclass, properties jsonb) RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_set_properties'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.set_properties(regclass, jsonb) IS
  'sets properties of a lake table';

CREATE FUNCTION lake.unset_properties(rel regclass, keys text[]) RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_unset_properties'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.unset_properties(regclass, text[]) IS
  'removes properties of a lake table';

--
-- Loading, overwriting and exporting rows
--

CREATE FUNCTION lake.archive_partition(partition regclass, server name,
    options jsonb = '{}') RETURNS bigint
  AS 'MODULE_PATHNAME', 'lakefdw_archive_partition'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.archive_partition(regclass, name, jsonb) IS
  'replaces a heap partition with a lake partition';

CREATE FUNCTION lake.overwrite(rel regclass, query text, "where" text,
    OUT snapshot_id bigint, OUT files_removed bigint, OUT rows_added bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_overwrite'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.overwrite(regclass, text, text) IS
  'replaces the rows that satisfy a condition with the result of a query';

CREATE FUNCTION lake.overwrite_partitions(rel regclass, query text,
    OUT snapshot_id bigint, OUT files_removed bigint, OUT rows_added bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_overwrite_partitions'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.overwrite_partitions(regclass, text) IS
  'replaces the partitions for which a query returns rows';

CREATE FUNCTION lake.merge(statement text,
    OUT inserted bigint, OUT updated bigint, OUT deleted bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_merge'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.merge(text) IS
  'runs a MERGE statement on a lake table';

CREATE FUNCTION lake.merge(statement text, VARIADIC params "any",
    OUT inserted bigint, OUT updated bigint, OUT deleted bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_merge'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.merge(text, "any") IS
  'runs a MERGE statement with parameters on a lake table';

CREATE FUNCTION lake.merge_returning(statement text) RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_merge_returning'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.merge_returning(text) IS
  'runs a MERGE statement, and returns the rows of its RETURNING clause';

CREATE FUNCTION lake.merge_returning(statement text, VARIADIC params "any") RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_merge_returning'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.merge_returning(text, "any") IS
  'runs a MERGE statement with parameters, and returns the rows of its RETURNING clause';

CREATE FUNCTION lake.add_files(rel regclass, location text,
    OUT added_files_count bigint, OUT changed_partition_count bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_add_files'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.add_files(regclass, text) IS
  'appends existing Parquet files to a table without copying them';

--
-- Time travel and row-level changes
--

CREATE FUNCTION lake_private.lakefdw_call_support(internal) RETURNS internal
  AS 'MODULE_PATHNAME' LANGUAGE C STRICT;
COMMENT ON FUNCTION lake_private.lakefdw_call_support(internal) IS
  'planner support for lake.at and lake.changes';

CREATE FUNCTION lake.at(rel anyelement, snapshot bigint = NULL,
    as_of timestamptz = NULL, ref text = NULL) RETURNS SETOF anyelement
  AS 'MODULE_PATHNAME', 'lakefdw_at'
  LANGUAGE C STABLE PARALLEL RESTRICTED ROWS 1000000
  SUPPORT lake_private.lakefdw_call_support;
COMMENT ON FUNCTION lake.at(anyelement, bigint, timestamptz, text) IS
  'reads a lake table as of a snapshot, timestamp, branch or tag';

-- The planner puts this marker into queries on lake.at, which must not count as volatile.
CREATE FUNCTION lake_private.at_pin(internal) RETURNS internal
  AS 'MODULE_PATHNAME', 'lakefdw_at_pin'
  LANGUAGE C STABLE PARALLEL SAFE STRICT
  SUPPORT lake_private.lakefdw_call_support;
COMMENT ON FUNCTION lake_private.at_pin(internal) IS
  'internal: marks the scans of lake.at in a plan';
REVOKE ALL ON FUNCTION lake_private.at_pin(internal) FROM PUBLIC;

CREATE FUNCTION lake.pins(OUT rel regclass, OUT catalog text, OUT ident text,
    OUT ref text, OUT snapshot_id bigint, OUT metadata_location text,
    OUT pinned_at timestamptz, OUT scope text, OUT staged_ops int)
    RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_pins'
  LANGUAGE C STABLE PARALLEL RESTRICTED STRICT ROWS 10;
COMMENT ON FUNCTION lake.pins() IS
  'lists the table versions that this session is reading';

CREATE FUNCTION lake.changes(rel anyelement, from_snapshot bigint = NULL,
    to_snapshot bigint = NULL, identifier_columns text[] = NULL,
    net boolean = false,
    from_as_of timestamptz = NULL, from_ref text = NULL,
    to_as_of timestamptz = NULL, to_ref text = NULL)
  RETURNS TABLE(_change_type text, _change_ordinal int,
    _commit_snapshot_id bigint, "row" anyelement)
  AS 'MODULE_PATHNAME', 'lakefdw_changes'
  LANGUAGE C STABLE PARALLEL RESTRICTED ROWS 1000
  SUPPORT lake_private.lakefdw_call_support;
COMMENT ON FUNCTION lake.changes(anyelement, bigint, bigint, text[], boolean,
    timestamptz, text, timestamptz, text) IS
  'returns the rows that changed between two snapshots of a lake table';

-- The planner joins this function to a scan of the table.  ROWS 1 makes the
-- estimate for the join equal to the estimate for that scan.
CREATE FUNCTION lake_private.change_parts(rel regclass, from_snapshot bigint, to_snapshot bigint,
    identifier_columns text[], net boolean,
    from_as_of timestamptz, from_ref text, to_as_of timestamptz, to_ref text,
    OUT _change_type text, OUT _change_ordinal int,
    OUT _commit_snapshot_id bigint, OUT part bytea)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_change_parts'
  LANGUAGE C STABLE PARALLEL RESTRICTED ROWS 1;
COMMENT ON FUNCTION lake_private.change_parts(regclass, bigint, bigint, text[], boolean,
    timestamptz, text, timestamptz, text) IS
  'internal: lists the work for the scans of lake.changes';

CREATE FUNCTION lake.create_changelog_view(rel regclass, changelog_view text = NULL,
    options jsonb = '{}', compute_updates boolean = NULL, identifier_columns text[] = NULL,
    net_changes boolean = false, OUT changelog_view text)
  RETURNS text
  AS 'MODULE_PATHNAME', 'lakefdw_create_changelog_view'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.create_changelog_view IS
  'creates a view of lake.changes with the columns of the table';

--
-- Metadata tables
--

CREATE FUNCTION lake.snapshots(rel regclass,
    OUT committed_at timestamptz, OUT snapshot_id bigint,
    OUT parent_id bigint, OUT operation text, OUT manifest_list text,
    OUT summary jsonb)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_snapshots'
  LANGUAGE C STABLE PARALLEL RESTRICTED STRICT ROWS 100;
COMMENT ON FUNCTION lake.snapshots(regclass) IS
  'lists all snapshots of a lake table, including staged and rolled-back ones';

CREATE FUNCTION lake.history(rel regclass,
    OUT made_current_at timestamptz, OUT snapshot_id bigint,
    OUT parent_id bigint, OUT is_current_ancestor boolean,
    OUT operation text, OUT detail text, OUT committed_by text, OUT message text)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_history'
  LANGUAGE C STABLE PARALLEL RESTRICTED STRICT ROWS 100;
COMMENT ON FUNCTION lake.history(regclass) IS
  'lists the commits, rollbacks and other changes of a lake table, with their authors';

CREATE FUNCTION lake.refs(rel regclass,
    OUT name text, OUT type text, OUT snapshot_id bigint,
    OUT max_reference_age_in_ms bigint, OUT min_snapshots_to_keep int,
    OUT max_snapshot_age_in_ms bigint)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_refs'
  LANGUAGE C STABLE PARALLEL RESTRICTED STRICT ROWS 10;
COMMENT ON FUNCTION lake.refs(regclass) IS
  'lists the branches and tags of a lake table';

CREATE FUNCTION lake.metadata_log_entries(rel regclass,
    OUT "timestamp" timestamptz, OUT file text,
    OUT latest_snapshot_id bigint, OUT latest_schema_id int,
    OUT latest_sequence_number bigint)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_metadata_log_entries'
  LANGUAGE C STABLE PARALLEL RESTRICTED STRICT ROWS 100;
COMMENT ON FUNCTION lake.metadata_log_entries(regclass) IS
  'lists the metadata files of a lake table, oldest first';

CREATE FUNCTION lake.properties(rel regclass,
    OUT key text, OUT value text)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_properties'
  LANGUAGE C STABLE PARALLEL RESTRICTED STRICT ROWS 10;
COMMENT ON FUNCTION lake.properties(regclass) IS
  'lists the properties of a lake table';

CREATE FUNCTION lake.schemas(rel regclass,
    OUT schema_id int, OUT is_current boolean, OUT field_id int,
    OUT parent_field_id int, OUT path text, OUT type text,
    OUT required boolean, OUT doc text, OUT initial_default jsonb,
    OUT write_default jsonb)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_schemas'
  LANGUAGE C STABLE PARALLEL RESTRICTED STRICT ROWS 100;
COMMENT ON FUNCTION lake.schemas(regclass) IS
  'lists the fields of the current and earlier schemas of a lake table';

CREATE FUNCTION lake_private.lakefdw_files_support(internal) RETURNS internal
  AS 'MODULE_PATHNAME' LANGUAGE C STRICT;
COMMENT ON FUNCTION lake_private.lakefdw_files_support(internal) IS
  'planner support for lake.files and similar functions';

CREATE FUNCTION lake.files(rel regclass, snapshot bigint = NULL,
    as_of timestamptz = NULL, ref text = NULL,
    OUT content integer, OUT file_path text, OUT file_format text,
    OUT spec_id integer, OUT partition jsonb, OUT record_count bigint,
    OUT file_size_in_bytes bigint, OUT column_sizes jsonb,
    OUT value_counts jsonb, OUT null_value_counts jsonb,
    OUT nan_value_counts jsonb, OUT lower_bounds jsonb,
    OUT upper_bounds jsonb, OUT key_metadata bytea,
    OUT split_offsets bigint[], OUT equality_ids integer[],
    OUT sort_order_id integer, OUT first_row_id bigint,
    OUT referenced_data_file text, OUT content_offset bigint,
    OUT content_size_in_bytes bigint, OUT readable_metrics jsonb)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_files'
  LANGUAGE C STABLE PARALLEL RESTRICTED
  SUPPORT lake_private.lakefdw_files_support;
COMMENT ON FUNCTION lake.files(regclass, bigint, timestamptz, text) IS
  'lists the data files and delete files of a snapshot';

CREATE FUNCTION lake.data_files(rel regclass, snapshot bigint = NULL,
    as_of timestamptz = NULL, ref text = NULL,
    OUT content integer, OUT file_path text, OUT file_format text,
    OUT spec_id integer, OUT partition jsonb, OUT record_count bigint,
    OUT file_size_in_bytes bigint, OUT column_sizes jsonb,
    OUT value_counts jsonb, OUT null_value_counts jsonb,
    OUT nan_value_counts jsonb, OUT lower_bounds jsonb,
    OUT upper_bounds jsonb, OUT key_metadata bytea,
    OUT split_offsets bigint[], OUT equality_ids integer[],
    OUT sort_order_id integer, OUT first_row_id bigint,
    OUT referenced_data_file text, OUT content_offset bigint,
    OUT content_size_in_bytes bigint, OUT readable_metrics jsonb)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_data_files'
  LANGUAGE C STABLE PARALLEL RESTRICTED
  SUPPORT lake_private.lakefdw_files_support;
COMMENT ON FUNCTION lake.data_files(regclass, bigint, timestamptz, text) IS
  'lists the data files of a snapshot';

CREATE FUNCTION lake.delete_files(rel regclass, snapshot bigint = NULL,
    as_of timestamptz = NULL, ref text = NULL,
    OUT content integer, OUT file_path text, OUT file_format text,
    OUT spec_id integer, OUT partition jsonb, OUT record_count bigint,
    OUT file_size_in_bytes bigint, OUT column_sizes jsonb,
    OUT value_counts jsonb, OUT null_value_counts jsonb,
    OUT nan_value_counts jsonb, OUT lower_bounds jsonb,
    OUT upper_bounds jsonb, OUT key_metadata bytea,
    OUT split_offsets bigint[], OUT equality_ids integer[],
    OUT sort_order_id integer, OUT first_row_id bigint,
    OUT referenced_data_file text, OUT content_offset bigint,
    OUT content_size_in_bytes bigint, OUT readable_metrics jsonb)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_delete_files'
  LANGUAGE C STABLE PARALLEL RESTRICTED
  SUPPORT lake_private.lakefdw_files_support;
COMMENT ON FUNCTION lake.delete_files(regclass, bigint, timestamptz, text) IS
  'lists the delete files of a snapshot';

CREATE FUNCTION lake.entries(rel regclass, snapshot bigint = NULL,
    as_of timestamptz = NULL, ref text = NULL,
    OUT status integer, OUT snapshot_id bigint, OUT sequence_number bigint,
    OUT file_sequence_number bigint, OUT data_file jsonb,
    OUT readable_metrics jsonb)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_entries'
  LANGUAGE C STABLE PARALLEL RESTRICTED
  SUPPORT lake_private.lakefdw_files_support;
COMMENT ON FUNCTION lake.entries(regclass, bigint, timestamptz, text) IS
  'lists the manifest entries of a snapshot';

CREATE FUNCTION lake.manifests(rel regclass, snapshot bigint = NULL,
    as_of timestamptz = NULL, ref text = NULL,
    OUT content integer, OUT path text, OUT length bigint,
    OUT partition_spec_id integer, OUT added_snapshot_id bigint,
    OUT added_data_files_count integer, OUT existing_data_files_count integer,
    OUT deleted_data_files_count integer, OUT added_delete_files_count integer,
    OUT existing_delete_files_count integer,
    OUT deleted_delete_files_count integer, OUT partition_summaries jsonb[])
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_manifests'
  LANGUAGE C STABLE PARALLEL RESTRICTED;
COMMENT ON FUNCTION lake.manifests(regclass, bigint, timestamptz, text) IS
  'lists the manifests of a snapshot';

CREATE FUNCTION lake.partitions(rel regclass, snapshot bigint = NULL,
    as_of timestamptz = NULL, ref text = NULL,
    OUT partition jsonb, OUT spec_id integer, OUT record_count bigint,
    OUT file_count integer, OUT total_data_file_size_in_bytes bigint,
    OUT position_delete_record_count bigint,
    OUT position_delete_file_count integer,
    OUT equality_delete_record_count bigint,
    OUT equality_delete_file_count integer, OUT last_updated_at timestamptz,
    OUT last_updated_snapshot_id bigint)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_partitions'
  LANGUAGE C STABLE PARALLEL RESTRICTED;
COMMENT ON FUNCTION lake.partitions(regclass, bigint, timestamptz, text) IS
  'lists the partitions of a snapshot with their row and file counts';

CREATE FUNCTION lake.table_size(rel regclass) RETURNS bigint
  AS 'MODULE_PATHNAME', 'lakefdw_table_size'
  LANGUAGE C STABLE STRICT PARALLEL RESTRICTED;
COMMENT ON FUNCTION lake.table_size(regclass) IS
  'returns the size in bytes of the data and delete files that a table reads';

CREATE FUNCTION lake_private.lakefdw_table_summary(rel regclass, OUT rows bigint, OUT size bigint,
    OUT partitioning text, OUT last_commit timestamptz, OUT snapshot_id bigint, OUT error text)
  AS 'MODULE_PATHNAME' LANGUAGE C STRICT VOLATILE PARALLEL UNSAFE COST 1000;
COMMENT ON FUNCTION lake_private.lakefdw_table_summary(regclass) IS
  'internal: the columns of table_list that come from a table''s metadata';

CREATE FUNCTION lake_private.lakefdw_table_format(rel regclass) RETURNS text
  AS 'MODULE_PATHNAME' LANGUAGE C STRICT VOLATILE PARALLEL UNSAFE COST 1000;
COMMENT ON FUNCTION lake_private.lakefdw_table_format(regclass) IS
  'internal: the column format of table_list, for a catalog that has several';

-- No table is opened needlessly.  DISTINCT keeps the planner from calling the function
-- before all conditions on the catalogs have been applied.  GROUP BY () lets it remove
-- the join from a query that uses none of the function's columns.  The options tell the
-- format, except in Unity Catalog, which has two.
CREATE VIEW lake.table_list AS
  SELECT t.rel, t.schema_name, t.table_name, t.server, u.format, (m.summary).*
  FROM (SELECT DISTINCT c.oid::regclass AS rel, n.nspname AS schema_name,
      c.relname AS table_name, s.srvname AS server,
      coalesce(
        (SELECT option_value FROM pg_options_to_table(f.ftoptions) WHERE option_name = 'format'),
        CASE WHEN NOT EXISTS (SELECT FROM unnest(s.srvoptions) o
          WHERE o LIKE 'uri=%/unity-catalog/iceberg%') THEN 'iceberg' END) AS format
    FROM pg_catalog.pg_foreign_table f
      JOIN pg_catalog.pg_class c ON c.oid = f.ftrelid
      JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
      JOIN pg_catalog.pg_foreign_server s ON s.oid = f.ftserver
      JOIN pg_catalog.pg_foreign_data_wrapper w ON w.oid = s.srvfdw
    WHERE w.fdwhandler = 'lake_private.lakefdw_handler'::regproc AND NOT pg_is_other_temp_schema(n.oid)
      AND has_schema_privilege(n.oid, 'USAGE') AND has_any_column_privilege(c.oid, 'SELECT')) t
    LEFT JOIN LATERAL (SELECT coalesce(t.format, lake_private.lakefdw_table_format(t.rel))
      GROUP BY ()) u (format) ON true
    LEFT JOIN LATERAL (SELECT lake_private.lakefdw_table_summary(t.rel) GROUP BY ()) m (summary) ON true;
COMMENT ON VIEW lake.table_list IS
  'lake tables with their rows, size, partitioning and last commit';

CREATE FUNCTION lake.history_graph(rel regclass, format text = 'text',
    max_rows int = 200, summary_key text = NULL) RETURNS SETOF text
  AS 'MODULE_PATHNAME', 'lakefdw_history_graph'
  LANGUAGE C STABLE PARALLEL RESTRICTED ROWS 100;
COMMENT ON FUNCTION lake.history_graph(regclass, text, int, text) IS
  'draws the snapshots, branches and tags of a lake table as a graph';

CREATE FUNCTION lake.ancestors_of(rel regclass, snapshot_id bigint = NULL,
    snapshot bigint = NULL, as_of timestamptz = NULL, ref text = NULL,
    OUT snapshot_id bigint, OUT "timestamp" timestamptz)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_ancestors_of'
  LANGUAGE C STABLE PARALLEL RESTRICTED ROWS 100;
COMMENT ON FUNCTION lake.ancestors_of(regclass, bigint, bigint, timestamptz, text) IS
  'lists a snapshot, by default the current one, and its ancestors';

--
-- Rollback, revert and publishing
--

CREATE FUNCTION lake.preview_rollback(rel regclass,
    snapshot bigint = NULL, as_of timestamptz = NULL, ref text = NULL,
    OUT snapshot_id bigint, OUT committed_at timestamptz, OUT operation text,
    OUT files_added bigint, OUT files_removed bigint, OUT rows_added bigint,
    OUT rows_removed bigint)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_preview_rollback'
  LANGUAGE C STABLE PARALLEL RESTRICTED ROWS 100;
COMMENT ON FUNCTION lake.preview_rollback IS
  'lists the snapshots that a rollback would undo';

CREATE FUNCTION lake.rollback_to_snapshot(rel regclass, snapshot_id bigint = NULL,
    snapshot bigint = NULL, as_of timestamptz = NULL, ref text = NULL, definition boolean = false,
    OUT previous_snapshot_id bigint, OUT current_snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_rollback_to_snapshot'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.rollback_to_snapshot IS
  'rolls a lake table back to an ancestor of its current snapshot';

CREATE FUNCTION lake.rollback_to_timestamp(rel regclass, "timestamp" timestamptz,
    OUT previous_snapshot_id bigint, OUT current_snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_rollback_to_timestamp'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.rollback_to_timestamp(regclass, timestamptz) IS
  'rolls a lake table back to the latest ancestor committed before a timestamp';

CREATE FUNCTION lake.set_current_snapshot(rel regclass,
    snapshot_id bigint = NULL, ref text = NULL,
    snapshot bigint = NULL, as_of timestamptz = NULL, definition boolean = false,
    OUT previous_snapshot_id bigint, OUT current_snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_set_current_snapshot'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.set_current_snapshot IS
  'makes any snapshot, branch or tag of a lake table its current snapshot';

CREATE FUNCTION lake.revert_snapshot(rel regclass, snapshot bigint = NULL,
    through bigint = NULL, on_conflict text = 'error',
    since timestamptz = '-infinity', until timestamptz = 'infinity',
    ref text = NULL, through_ref text = NULL, committed_by text = 'public',
    cascade boolean = false)
  RETURNS TABLE (rel regclass, previous_snapshot_id bigint, current_snapshot_id bigint,
    rows_added bigint, rows_removed bigint, rows_combined bigint, conflicts bigint, detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_revert_snapshot'
  LANGUAGE C VOLATILE PARALLEL UNSAFE ROWS 1;
COMMENT ON FUNCTION lake.revert_snapshot IS
  'undoes a commit or a range of commits to a lake table, keeping all later ones';

CREATE FUNCTION lake.revert_schema(schema regnamespace, since timestamptz,
    until timestamptz = 'infinity', committed_by text = 'public', on_conflict text = 'error')
  RETURNS TABLE (rel regclass, previous_snapshot_id bigint, current_snapshot_id bigint,
    rows_added bigint, rows_removed bigint, rows_combined bigint, conflicts bigint, detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_revert_schema'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.revert_schema IS
  'undoes the commits of a period to the lake tables of a schema, keeping all others';

CREATE FUNCTION lake.rollback_schema(schema regnamespace, as_of timestamptz,
    definition boolean = false)
  RETURNS TABLE (rel regclass, previous_snapshot_id bigint, current_snapshot_id bigint,
    rows_added bigint, rows_removed bigint, rows_combined bigint, conflicts bigint, detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_rollback_schema'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.rollback_schema IS
  'returns the lake tables of a schema to an earlier time';

CREATE FUNCTION lake.cherrypick_snapshot(rel regclass, snapshot_id bigint = NULL,
    force boolean = false, through bigint = NULL, on_conflict text = 'error',
    since timestamptz = '-infinity', until timestamptz = 'infinity',
    ref text = NULL, through_ref text = NULL, committed_by text = 'public', snapshot bigint = NULL,
    OUT source_snapshot_id bigint, OUT current_snapshot_id bigint,
    OUT rel regclass, OUT previous_snapshot_id bigint,
    OUT rows_added bigint, OUT rows_removed bigint, OUT rows_combined bigint,
    OUT conflicts bigint, OUT detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_cherrypick_snapshot'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.cherrypick_snapshot IS
  'applies the changes of a commit or a range of commits to a lake table';

CREATE FUNCTION lake.publish_changes(rel regclass, wap_id text,
    force boolean = false, on_conflict text = 'error',
    OUT source_snapshot_id bigint, OUT current_snapshot_id bigint,
    OUT rel regclass, OUT previous_snapshot_id bigint,
    OUT rows_added bigint, OUT rows_removed bigint, OUT rows_combined bigint,
    OUT conflicts bigint, OUT detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_publish_changes'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.publish_changes IS
  'publishes the snapshot staged with a write-audit-publish ID';

CREATE FUNCTION lake.merge_branch(rel regclass, branch text, "into" text = 'main',
    on_conflict text = 'error', force boolean = false,
    OUT rel regclass, OUT previous_snapshot_id bigint, OUT current_snapshot_id bigint,
    OUT rows_added bigint, OUT rows_removed bigint, OUT rows_combined bigint,
    OUT conflicts bigint, OUT detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_merge_branch'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.merge_branch IS
  'applies the changes of one branch of a lake table to another';

CREATE FUNCTION lake.conflicts(rel anyelement, revert bigint = NULL, cherrypick bigint = NULL,
    through bigint = NULL, merge text = NULL, "into" text = NULL,
    ref text = NULL, through_ref text = NULL, operation text = NULL,
    since timestamptz = '-infinity', until timestamptz = 'infinity', committed_by text = 'public')
  RETURNS TABLE(base anyelement, current anyelement, incoming anyelement)
  AS 'MODULE_PATHNAME', 'lakefdw_conflicts'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.conflicts IS
  'lists the conflicting rows of a revert, cherry-pick or merge';

--
-- Branches and tags
--

CREATE FUNCTION lake.create_branch(rel regclass, INOUT name text,
    snapshot bigint = NULL, max_ref_age interval = NULL,
    min_snapshots_to_keep int = NULL, max_snapshot_age interval = NULL,
    if_not_exists boolean = false,
    as_of timestamptz = NULL, ref text = NULL, OUT snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_create_branch'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.create_branch IS
  'creates a branch of a lake table';

CREATE FUNCTION lake.replace_branch(rel regclass, INOUT name text,
    snapshot bigint = NULL, max_ref_age interval = NULL,
    min_snapshots_to_keep int = NULL, max_snapshot_age interval = NULL,
    as_of timestamptz = NULL, ref text = NULL, OUT snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_replace_branch'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.replace_branch IS
  'moves a branch of a lake table to any snapshot, or changes its retention';

CREATE FUNCTION lake.fast_forward(rel regclass, branch text, "to" text,
    OUT branch_updated text, OUT previous_ref bigint, OUT updated_ref bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_fast_forward'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.fast_forward(regclass, text, text) IS
  'moves a branch of a lake table forward to another branch or tag';

CREATE FUNCTION lake.drop_branch(rel regclass, name text, if_exists boolean = false)
  RETURNS boolean
  AS 'MODULE_PATHNAME', 'lakefdw_drop_branch'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.drop_branch(regclass, text, boolean) IS
  'drops a branch of a lake table; its snapshots stay until they expire';

CREATE FUNCTION lake.create_tag(rel regclass, INOUT name text,
    snapshot bigint = NULL, max_ref_age interval = NULL,
    if_not_exists boolean = false,
    as_of timestamptz = NULL, ref text = NULL, OUT snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_create_tag'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.create_tag IS
  'creates a tag of a lake table';

CREATE FUNCTION lake.replace_tag(rel regclass, INOUT name text,
    snapshot bigint = NULL, max_ref_age interval = NULL,
    as_of timestamptz = NULL, ref text = NULL, OUT snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_replace_tag'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.replace_tag IS
  'moves a tag to another snapshot or changes its retention';

CREATE FUNCTION lake.drop_tag(rel regclass, name text, if_exists boolean = false)
  RETURNS boolean
  AS 'MODULE_PATHNAME', 'lakefdw_drop_tag'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.drop_tag(regclass, text, boolean) IS
  'drops a tag of a lake table; its snapshot stays until it expires';

--
-- Locks
--

CREATE FUNCTION lake.lock_table(rel regclass, nowait boolean = false, others regclass[] = '{}')
  RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_lock_table'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.lock_table(regclass, boolean, regclass[]) IS
  'makes other commits to a lake table wait until the end of the transaction';

--
-- Commits to external catalogs, which are not atomic with PostgreSQL's commit
--

CREATE TABLE lake_private.commit_intents (
  server name NOT NULL,
  ident text NOT NULL,
  base_location text NOT NULL,
  snapshot_id bigint,
  xid xid8 NOT NULL,
  started_at timestamptz NOT NULL,
  namespace text,
  table_uuid text,
  evidence bytea,
  is_remote boolean
);
COMMENT ON TABLE lake_private.commit_intents IS
  'internal: attempts to commit to external catalogs; see lake.external_commits';
COMMENT ON COLUMN lake_private.commit_intents.server IS
  'foreign server of the catalog';
COMMENT ON COLUMN lake_private.commit_intents.ident IS
  'the lake table, namespace.table';
COMMENT ON COLUMN lake_private.commit_intents.base_location IS
  'metadata file on which the commit was based';
COMMENT ON COLUMN lake_private.commit_intents.snapshot_id IS
  'current snapshot of the table if the commit succeeded';
COMMENT ON COLUMN lake_private.commit_intents.xid IS
  'transaction ID, also stored as lakefdw.xid in the snapshot summary';
COMMENT ON COLUMN lake_private.commit_intents.started_at IS
  'time of the commit attempt';
COMMENT ON COLUMN lake_private.commit_intents.namespace IS
  'the part of ident that is the namespace';
COMMENT ON COLUMN lake_private.commit_intents.table_uuid IS
  'UUID of the lake table';
COMMENT ON COLUMN lake_private.commit_intents.evidence IS
  'internal: how lake.resolve_commits() recognizes the commit';
COMMENT ON COLUMN lake_private.commit_intents.is_remote IS
  'true if the commit was a network request, which can take effect late';

-- A row with an empty base_location retracts an attempt that was rejected.
CREATE VIEW lake.external_commits AS
  SELECT server, ident, base_location, snapshot_id, xid, started_at, namespace, table_uuid, is_remote
  FROM lake_private.commit_intents i
  WHERE NOT EXISTS (SELECT FROM lake_private.commit_intents r
    WHERE r.xid = i.xid AND r.started_at = i.started_at AND r.base_location = '');
COMMENT ON VIEW lake.external_commits IS
  'commits to external catalogs that lake.resolve_commits() has yet to resolve';

CREATE FUNCTION lake.resolve_commits(server name = NULL, min_age interval = '1 hour')
  RETURNS TABLE (server name, ident text, xid xid8, snapshot_id bigint,
    outcome text)
  AS 'MODULE_PATHNAME', 'lakefdw_resolve_commits'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.resolve_commits(name, interval) IS
  'determines the outcome of the commits in lake.external_commits';

--
-- File deletion
--

-- Restoring a dump adds the original database's row to the one inserted by
-- CREATE EXTENSION.  Files are deleted only if every row matches this database.
CREATE TABLE lake.catalog_identity (
  system_identifier bigint NOT NULL,
  database_oid oid NOT NULL,
  timeline integer NOT NULL,
  claimed_at timestamptz NOT NULL,
  control_file bigint,
  claimed_by xid,
  is_takeover boolean NOT NULL DEFAULT false,
  host_id bigint,
  copied_from oid[],
  predecessors bigint[],
  dumped_version text
);
COMMENT ON TABLE lake.catalog_identity IS
  'identifies the database that may delete lake files, so that its copies do not';
COMMENT ON COLUMN lake.catalog_identity.system_identifier IS
  'system identifier of the cluster, as in pg_control_system()';
COMMENT ON COLUMN lake.catalog_identity.database_oid IS
  'OID of the database';
COMMENT ON COLUMN lake.catalog_identity.timeline IS
  'WAL timeline, which changes on promotion and point-in-time recovery';
COMMENT ON COLUMN lake.catalog_identity.claimed_at IS
  'time of CREATE EXTENSION or lake.claim_catalog()';
COMMENT ON COLUMN lake.catalog_identity.control_file IS
  'identity of the file global/pg_control, which differs in a copy of the data directory';
COMMENT ON COLUMN lake.catalog_identity.claimed_by IS
  'the xmin of this row, unless the row was restored from a dump';
COMMENT ON COLUMN lake.catalog_identity.is_takeover IS
  'true if claimed by lake.claim_catalog() rather than by CREATE EXTENSION';
COMMENT ON COLUMN lake.catalog_identity.host_id IS
  'a hash of the host name and the path of the data directory';
COMMENT ON COLUMN lake.catalog_identity.copied_from IS
  'databases of this cluster that must be dropped before this copy deletes files';
COMMENT ON COLUMN lake.catalog_identity.predecessors IS
  'unused; allows restoring the dumps of earlier versions';
COMMENT ON COLUMN lake.catalog_identity.dumped_version IS
  'for a restored row, the version of the extension that was dumped';
-- No further column may be added.  An older version could not restore the row, and would then
-- take the copy for the original.
SELECT pg_extension_config_dump('lake.catalog_identity', 'WHERE false UNION ALL
  SELECT system_identifier, database_oid, timeline, claimed_at, control_file, claimed_by,
    is_takeover, host_id, copied_from, predecessors, coalesce(dumped_version, extversion)
  FROM lake.catalog_identity, pg_catalog.pg_extension WHERE extname = ''lakefdw''');
-- Without a replica identity, a publication of all tables would forbid updates.
ALTER TABLE lake.catalog_identity REPLICA IDENTITY FULL;

-- The owner of the database may insert rows in order to restore a dump.  Such a
-- row must never count as a claim, which could enable deletion in a copy.
CREATE FUNCTION lake_private.lakefdw_void_claim() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  -- has_table_privilege() would also accept pg_write_all_data.
  IF NOT EXISTS (SELECT FROM pg_class c, aclexplode(c.relacl) a
                 WHERE c.oid = TG_RELID AND a.privilege_type = 'UPDATE'
                   AND (a.grantee = 0 OR pg_has_role(a.grantee, 'USAGE')))
    AND NOT (SELECT rolsuper FROM pg_roles WHERE rolname = current_user) THEN
    NEW.claimed_by := '0';
  END IF;
  RETURN NEW;
END
$$;
COMMENT ON FUNCTION lake_private.lakefdw_void_claim() IS
  'internal: keeps the owner of the database from claiming the catalog';
CREATE TRIGGER void_claim BEFORE INSERT ON lake.catalog_identity
  FOR EACH ROW EXECUTE FUNCTION lake_private.lakefdw_void_claim();
ALTER TABLE lake.catalog_identity ENABLE ALWAYS TRIGGER void_claim;

CREATE FUNCTION lake.claim_catalog() RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_claim_catalog'
  LANGUAGE C STRICT VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.claim_catalog() IS
  'declares that this database replaces the one it was restored, cloned, promoted or upgraded from';
SELECT lake.claim_catalog();

CREATE FUNCTION lake.recover_table(rel regclass, OUT snapshot_id bigint,
    OUT committed_at timestamptz)
  AS 'MODULE_PATHNAME', 'lakefdw_recover_table'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.recover_table(regclass) IS
  'moves a restored table whose version is gone to the oldest later one that survives';

CREATE FUNCTION lake.release_catalog() RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_release_catalog'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.release_catalog() IS
  'declares that this database is a copy, which must not change lake tables';

-- The tables of a schema-only dump, until their first commit.  The row that a dump's data
-- adds to catalog_identity voids those with a relid.
CREATE TABLE lake_private.table_placeholders (
  catalog_name text COLLATE "C" NOT NULL,
  table_namespace text COLLATE "C" NOT NULL,
  table_name text COLLATE "C" NOT NULL,
  relid oid NOT NULL,
  metadata_location text NOT NULL,
  metadata text NOT NULL
);
COMMENT ON TABLE lake_private.table_placeholders IS
  'internal: empty tables of the hosted catalog that have no files yet';
CREATE INDEX table_placeholders_name
  ON lake_private.table_placeholders (catalog_name, table_namespace, table_name);

-- Where the servers and foreign tables of a dump led.  Until the claim, the tables there are
-- read-only, except for those that this database has created.
CREATE TABLE lake_private.restored_places (
  server name NOT NULL,
  relid oid NOT NULL,
  place text NOT NULL
);
COMMENT ON TABLE lake_private.restored_places IS
  'internal: the catalogs and directories that a dump has named since the last claim';
CREATE INDEX restored_places_name ON lake_private.restored_places (server, relid);

CREATE TABLE lake_private.created_tables (table_uuid text COLLATE "C" NOT NULL);
COMMENT ON TABLE lake_private.created_tables IS
  'internal: the lake tables that a restored database has created before its claim';
CREATE INDEX created_tables_uuid ON lake_private.created_tables (table_uuid);

-- Cleanup deletes files only in the directories that are recorded here.  The rows
-- hold names instead of OIDs, so that they can be restored in any order.
CREATE TABLE lake_private.table_directories (
  server name NOT NULL,
  table_namespace text COLLATE "C" NOT NULL,
  table_name text COLLATE "C" NOT NULL,
  directory text COLLATE "C" NOT NULL,
  kind text NOT NULL
    CHECK (kind IN ('owned', 'registered', 'borrowed', 'read', 'confined', 'imported')),
  path_map text,
  route text,
  manifest_list text
);
COMMENT ON TABLE lake_private.table_directories IS 'internal: the rows of the view table_directories';
CREATE INDEX table_directories_path ON lake_private.table_directories (directory);
CREATE INDEX table_directories_name
  ON lake_private.table_directories (table_namespace, table_name);

CREATE VIEW lake.table_directories AS TABLE lake_private.table_directories;
COMMENT ON VIEW lake.table_directories IS
  'directories in which each lake table may delete files, or which it reads';
COMMENT ON COLUMN lake.table_directories.server IS
  'foreign server through which the directory was recorded';
COMMENT ON COLUMN lake.table_directories.table_namespace IS
  'namespace of the table, or its format if it is addressed by path';
COMMENT ON COLUMN lake.table_directories.table_name IS
  'name of the table, or its path';
COMMENT ON COLUMN lake.table_directories.directory IS
  'the directory, after applying path_map and resolving symbolic links';
COMMENT ON COLUMN lake.table_directories.kind IS
  'owned or registered if the table may delete files there, otherwise borrowed, read, confined or imported';
COMMENT ON COLUMN lake.table_directories.path_map IS
  'option path_map of the foreign table';
COMMENT ON COLUMN lake.table_directories.route IS
  'digest of the endpoints through which the server has listed the directory';
COMMENT ON COLUMN lake.table_directories.manifest_list IS
  'for a directory of a clone''s source, the snapshot whose files the clone may read';

CREATE FUNCTION lake.allow_directory(rel regclass, directory text, writable boolean = false)
  RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_allow_directory'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.allow_directory IS
  'lets a managed table use files outside its own directory';

-- Servers are stored by name because a restore or pg_upgrade changes their OIDs.  The name of
-- the table must not end in "_queue", as those of mirrors' queues do.
CREATE TABLE lake_private.queued_deletions (
  server name NOT NULL,
  table_uuid text,
  path text NOT NULL,
  kind text NOT NULL,
  queued_by xid8 NOT NULL DEFAULT pg_current_xact_id(),
  queued_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  table_location text,
  metadata_directory text,
  is_redundant boolean,
  queued_lsn pg_lsn,
  size bigint,
  written_at timestamptz,
  table_namespace text,
  table_name text
);
COMMENT ON TABLE lake_private.queued_deletions IS 'internal: the rows of the view deletion_queue';
CREATE INDEX deletion_queue_metadata
  ON lake_private.queued_deletions (table_uuid COLLATE "C", is_redundant, queued_at);
-- Finds the purged tables, which another engine might register again.
CREATE INDEX deletion_queue_written ON lake_private.queued_deletions (written_at);
-- With these, a deletion run reads only the rows that are due.
CREATE INDEX deletion_queue_time ON lake_private.queued_deletions (is_redundant, queued_at);
CREATE INDEX deletion_queue_path ON lake_private.queued_deletions USING hash (path COLLATE "C");

CREATE VIEW lake.deletion_queue AS TABLE lake_private.queued_deletions;
COMMENT ON VIEW lake.deletion_queue IS
  'files waiting to be deleted by lake.process_deletions()';
COMMENT ON COLUMN lake.deletion_queue.server IS
  'foreign server through which the file is deleted';
COMMENT ON COLUMN lake.deletion_queue.table_uuid IS
  'UUID of the lake table that the file belonged to';
COMMENT ON COLUMN lake.deletion_queue.path IS
  'location of the file, after applying path_map';
COMMENT ON COLUMN lake.deletion_queue.kind IS
  'data, deletes, manifest, manifest list, metadata or statistics';
COMMENT ON COLUMN lake.deletion_queue.queued_by IS
  'transaction that queued the file';
COMMENT ON COLUMN lake.deletion_queue.queued_at IS
  'time when the file was queued';
COMMENT ON COLUMN lake.deletion_queue.table_location IS
  'recorded directory of the table that contains the file';
COMMENT ON COLUMN lake.deletion_queue.metadata_directory IS
  'directory of the table''s metadata files';
COMMENT ON COLUMN lake.deletion_queue.is_redundant IS
  'true for a superseded metadata file that need not wait for lakefdw.deletion_delay';
COMMENT ON COLUMN lake.deletion_queue.queued_lsn IS
  'WAL position that standbys must replay before a redundant file is deleted';
COMMENT ON COLUMN lake.deletion_queue.size IS
  'size of the file in bytes, if known; an estimate for a superseded metadata file';
COMMENT ON COLUMN lake.deletion_queue.written_at IS
  'time when a superseded metadata file was written; infinity for the last one of a dropped table';
COMMENT ON COLUMN lake.deletion_queue.table_namespace IS
  'namespace of the table when the file was queued';
COMMENT ON COLUMN lake.deletion_queue.table_name IS
  'name of the table when the file was queued';

CREATE FUNCTION lake.process_deletions(server name = NULL, max_files integer = NULL,
    OUT deleted bigint, OUT kept bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_process_deletions'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.process_deletions(name, integer) IS
  'deletes the queued files that are no longer in use';

CREATE FUNCTION lake.expire_snapshots(rel regclass, older_than timestamptz = NULL,
    retain_last int = NULL, snapshot_ids bigint[] = NULL,
    dry_run boolean = false,
    OUT deleted_data_files_count bigint,
    OUT deleted_position_delete_files_count bigint,
    OUT deleted_equality_delete_files_count bigint,
    OUT deleted_manifest_files_count bigint,
    OUT deleted_manifest_lists_count bigint,
    OUT deleted_statistics_files_count bigint,
    OUT expired_snapshot_ids bigint[])
  AS 'MODULE_PATHNAME', 'lakefdw_expire_snapshots'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.expire_snapshots(regclass, timestamptz, int, bigint[], boolean) IS
  'expires old snapshots and queues the files that only they use for deletion';

CREATE FUNCTION lake.remove_orphan_files(rel regclass,
    older_than timestamptz = NULL, location text = NULL,
    dry_run boolean = true)
  RETURNS TABLE (orphan_file_location text)
  AS 'MODULE_PATHNAME', 'lakefdw_remove_orphan_files'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.remove_orphan_files(regclass, timestamptz, text, boolean) IS
  'lists unreferenced files in a table''s location and, unless dry_run, queues them for deletion';

--
-- The audit trail
--

CREATE TABLE lake_private.history_events (
  table_uuid text COLLATE "C" NOT NULL,
  happened_at timestamptz NOT NULL,
  catalog text NOT NULL,
  directory text NOT NULL,
  operation text NOT NULL,
  detail text NOT NULL,
  snapshot_id bigint,
  committed_by text NOT NULL,
  message text
);
COMMENT ON TABLE lake_private.history_events IS
  'internal: the changes in lake.history() that have added no snapshot';
CREATE INDEX history_events_table ON lake_private.history_events (table_uuid, happened_at);

--
-- Earlier definitions and dropped tables
--

-- This is not dumped, since it has the OIDs of roles and other objects.  A row holds what was in
-- force before replaced_ms, or nulls if that is unknown.  schema_id is -1 if it has stayed the same.
CREATE TABLE lake_private.past_definitions (
  server name NOT NULL,
  table_uuid text NOT NULL,
  replaced_ms bigint NOT NULL,
  schema_id integer NOT NULL,
  owner oid,
  options text[],
  script text[]
);
COMMENT ON TABLE lake_private.past_definitions IS
  'internal: the earlier definitions of managed tables';
CREATE INDEX past_definitions_uuid ON lake_private.past_definitions (table_uuid COLLATE "C");

-- A row holds what was in force before changed_at.  The names are null if the relation did not
-- exist, and lake_table is null unless it was a lake table.  If relid is zero, the changes up to that
-- time are unknown.
CREATE TABLE lake_private.past_places (
  changed_at timestamptz NOT NULL,
  changed_by text,
  relid oid NOT NULL DEFAULT 0,
  schema_name text,
  table_name text,
  parents oid[] NOT NULL DEFAULT '{}',
  lake_table text,
  is_remapped boolean NOT NULL DEFAULT false
);
COMMENT ON TABLE lake_private.past_places IS 'internal: the earlier names and parents of tables';
CREATE INDEX past_places_time ON lake_private.past_places (changed_at);

-- This is not dumped, since it has the OIDs of roles.
CREATE TABLE lake_private.dropped_tables (
  schema_name name NOT NULL,
  table_name name NOT NULL,
  owner oid NOT NULL,
  table_uuid text NOT NULL,
  dropped_at timestamptz NOT NULL,
  files bigint NOT NULL,
  metadata_location text NOT NULL,
  options text[] NOT NULL,
  script text[] NOT NULL
);
COMMENT ON TABLE lake_private.dropped_tables IS
  'internal: the definitions of dropped managed tables';

CREATE VIEW lake.dropped_tables WITH (security_barrier) AS
  SELECT d.schema_name, d.table_name, d.owner::regrole, q.server, d.dropped_at, q.size,
    d.metadata_location
  FROM lake_private.dropped_tables d,
    LATERAL (SELECT server, count(*) AS files, sum(size)::bigint AS size
      FROM lake_private.queued_deletions
      WHERE table_uuid = d.table_uuid COLLATE "C" AND queued_at = d.dropped_at GROUP BY server) q
    JOIN pg_catalog.pg_foreign_server s ON s.srvname = q.server
  WHERE q.files = d.files AND (pg_has_role(d.owner, 'USAGE') OR pg_has_role(s.srvowner, 'USAGE'));
COMMENT ON VIEW lake.dropped_tables IS
  'dropped tables that lake.undrop_table() can bring back';

CREATE FUNCTION lake.undrop_table(name text, dropped_at timestamptz = NULL) RETURNS regclass
  AS 'MODULE_PATHNAME', 'lakefdw_undrop_table'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.undrop_table(text, timestamptz) IS
  'brings back a dropped managed table whose files have not been deleted yet';

--
-- Clones
--

CREATE TABLE lake_private.snapshot_holds (
  holder_uuid text COLLATE "C" PRIMARY KEY,
  source_uuid text COLLATE "C" NOT NULL,
  snapshot_id bigint NOT NULL,
  size bigint NOT NULL,
  holder_name text NOT NULL,
  source_name text NOT NULL,
  digest bigint NOT NULL,
  catalog text NOT NULL,
  created_at timestamptz NOT NULL,
  directory text,
  id_ranges text NOT NULL DEFAULT '',
  is_past boolean NOT NULL DEFAULT false,
  merged_into bigint,
  kept_until timestamptz      -- '-infinity' if the hold has ended, but its tag may remain
);
COMMENT ON TABLE lake_private.snapshot_holds IS 'internal: the snapshots whose files clones share';
CREATE INDEX snapshot_holds_source ON lake_private.snapshot_holds (source_uuid);

-- The row for the schema itself has an empty table_name.
CREATE TABLE lake_private.schema_origins (
  schema_name text COLLATE "C" NOT NULL,
  source_schema text COLLATE "C" NOT NULL,
  table_name text NOT NULL,
  source_uuid text NOT NULL,
  snapshot_id bigint NOT NULL
);
COMMENT ON TABLE lake_private.schema_origins IS 'internal: the versions that cloned schemas are based on';
CREATE INDEX schema_origins_clone ON lake_private.schema_origins (schema_name);
CREATE INDEX schema_origins_source ON lake_private.schema_origins (source_schema);

-- What synchronization must know in order to leave out the same tables and columns again.  The
-- columns of type bytea have JSON in UTF-8, because the database may be unable to encode a name.
CREATE TABLE lake_private.seen_tables (
  server name NOT NULL,
  schema_name text COLLATE "C" NOT NULL,
  namespace text NOT NULL,
  table_name text COLLATE "C" NOT NULL,
  state smallint NOT NULL,
  table_uuid text COLLATE "C",
  grants bytea,
  fields bytea,
  CONSTRAINT is_described CHECK (state <> 2 OR (grants IS NOT NULL AND fields IS NOT NULL))
);
COMMENT ON TABLE lake_private.seen_tables IS
  'internal: the lake tables that each schema maps, leaves out, or used to map';
CREATE INDEX seen_tables_schema ON lake_private.seen_tables (schema_name);
CREATE INDEX seen_tables_name ON lake_private.seen_tables (table_name);
CREATE INDEX seen_tables_uuid ON lake_private.seen_tables (table_uuid);

CREATE TABLE lake_private.seen_columns (
  relid oid NOT NULL,
  relation text,
  fields bytea NOT NULL
);
COMMENT ON TABLE lake_private.seen_columns IS
  'internal: the lake columns that each foreign table shows or leaves out';
CREATE INDEX seen_columns_relid ON lake_private.seen_columns (relid);

CREATE FUNCTION lake_private.lakefdw_guard_entry() RETURNS trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake_private.lakefdw_guard_entry() IS
  'internal: keeps JDBC clients from dropping a clone or its source';
CREATE TRIGGER lakefdw_guard_entry BEFORE DELETE ON lake.iceberg_tables
  FOR EACH ROW EXECUTE FUNCTION lake_private.lakefdw_guard_entry();

CREATE VIEW lake.clones WITH (security_barrier) AS
  WITH RECURSIVE holds AS (
    SELECT holder_uuid, holder_name, source_uuid, source_name, snapshot_id, size, created_at
    FROM lake_private.snapshot_holds WHERE kept_until IS DISTINCT FROM '-infinity'
  ), chain AS (
    SELECT *, 1 AS depth FROM holds
    UNION ALL
    SELECT h.holder_uuid, h.holder_name, c.source_uuid, c.source_name, c.snapshot_id, c.size,
      c.created_at, c.depth + 1
    FROM chain c JOIN holds h ON h.source_uuid = c.holder_uuid
    WHERE h.holder_uuid <> c.source_uuid
  ), tables AS (
    SELECT format('%I.%I', nspname, relname) AS name, relowner AS owner, m.table_uuid
    FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = relnamespace
      LEFT JOIN lake_private.managed_tables m ON m.relid = c.oid
    WHERE relkind = 'f'
  )
  SELECT coalesce(t.name, c.holder_name) AS clone, t.owner::regrole, t.name IS NULL AS is_dropped,
    coalesce(s.name, c.source_name) AS source, c.depth, nullif(c.snapshot_id, -1) AS snapshot_id,
    nullif(c.size, -1) AS size, now() - c.created_at AS age
  FROM chain c
    LEFT JOIN tables t ON t.table_uuid = c.holder_uuid
    LEFT JOIN tables s ON s.table_uuid = c.source_uuid
    LEFT JOIN tables named ON named.name = c.source_name
  WHERE pg_has_role(t.owner, 'USAGE') OR pg_has_role('pg_database_owner', 'USAGE')
    OR pg_has_role(coalesce(s.owner, (SELECT max(owner) FROM lake_private.dropped_tables
                                      WHERE table_uuid = c.source_uuid), named.owner), 'USAGE');
COMMENT ON VIEW lake.clones IS 'clones, and the snapshots of their sources that they retain';

CREATE FUNCTION lake.clone_table(rel regclass, name text,
    snapshot bigint = NULL, as_of timestamptz = NULL, ref text = NULL) RETURNS regclass
  AS 'MODULE_PATHNAME', 'lakefdw_clone_table'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.clone_table(regclass, text, bigint, timestamptz, text) IS
  'creates a table that shares the files of a lake table';

CREATE FUNCTION lake.lakefdw_refuse_view_write() RETURNS trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake.lakefdw_refuse_view_write() IS
  'internal: keeps a cloned view from changing a relation that is not a clone';
GRANT EXECUTE ON FUNCTION lake.lakefdw_refuse_view_write() TO PUBLIC;

CREATE FUNCTION lake.clone_schema(schema regnamespace, name text, as_of timestamptz = NULL)
  RETURNS TABLE (table_name text, action text, detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_clone_schema'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.clone_schema(regnamespace, text, timestamptz) IS
  'creates a schema with clones of the lake tables and views of another one';

CREATE FUNCTION lake.merge_table(rel regclass, on_conflict text = 'error', force boolean = false)
  RETURNS TABLE (rel regclass, action text, previous_snapshot_id bigint,
    current_snapshot_id bigint, rows_added bigint, rows_removed bigint, rows_combined bigint,
    conflicts bigint, detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_merge_table'
  LANGUAGE C VOLATILE PARALLEL UNSAFE ROWS 1;
COMMENT ON FUNCTION lake.merge_table(regclass, text, boolean) IS
  'applies the changes of a clone to its source';

CREATE FUNCTION lake.merge_schema(schema regnamespace, on_conflict text = 'error',
    force boolean = false)
  RETURNS TABLE (rel regclass, action text, previous_snapshot_id bigint,
    current_snapshot_id bigint, rows_added bigint, rows_removed bigint, rows_combined bigint,
    conflicts bigint, detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_merge_schema'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.merge_schema(regnamespace, text, boolean) IS
  'applies the changes of a cloned schema to its source';

--
-- Compaction and automatic maintenance
--

CREATE FUNCTION lake.rewrite_data_files(rel regclass, strategy text = 'binpack',
    sort_order text = NULL, options jsonb = '{}', "where" text = NULL,
    OUT rewritten_data_files_count int,
    OUT added_data_files_count int,
    OUT rewritten_bytes_count bigint,
    OUT failed_data_files_count int,
    OUT removed_delete_files_count int)
  AS 'MODULE_PATHNAME', 'lakefdw_rewrite_data_files'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.rewrite_data_files(regclass, text, text, jsonb, text) IS
  'compacts or sorts the data files of a lake table';

CREATE FUNCTION lake.rewrite_position_delete_files(rel regclass, options jsonb = '{}',
    OUT rewritten_delete_files_count int,
    OUT added_delete_files_count int,
    OUT rewritten_bytes_count bigint,
    OUT added_bytes_count bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_rewrite_position_delete_files'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.rewrite_position_delete_files(regclass, jsonb) IS
  'merges the position delete files of a lake table';

CREATE FUNCTION lake.rewrite_manifests(rel regclass,
    OUT rewritten_manifests_count integer, OUT added_manifests_count integer)
  AS 'MODULE_PATHNAME', 'lakefdw_rewrite_manifests'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.rewrite_manifests(regclass) IS
  'combines the manifests of a lake table and clusters them by partition';

CREATE PROCEDURE lake.maintain(rel regclass = NULL)
  AS 'MODULE_PATHNAME', 'lakefdw_maintain' LANGUAGE C;
COMMENT ON PROCEDURE lake.maintain(regclass) IS
  'compacts and analyzes lake tables, expires their snapshots and deletes queued files';

-- Unlike a list of OUT arguments, a type can gain columns while views depend on the function.
CREATE TYPE lake.table_health_row AS (
  data_files bigint, small_files bigint, data_bytes bigint, total_rows bigint,
  delete_files bigint, deleted_rows bigint, equality_deletes bigint,
  manifests bigint, snapshots bigint, metadata_bytes bigint, history_bytes bigint,
  maintenance_enabled boolean, recommended_actions text[],
  queued_files bigint, queued_bytes bigint, oldest_queued timestamptz,
  deletion_blocked_by text, maintenance_blocked_by text,
  history_since timestamptz, retained_by text[]);
COMMENT ON TYPE lake.table_health_row IS 'the result of lake.table_health()';

CREATE FUNCTION lake.table_health(rel regclass) RETURNS lake.table_health_row
  AS 'MODULE_PATHNAME', 'lakefdw_table_health'
  LANGUAGE C VOLATILE PARALLEL UNSAFE
  SUPPORT lake_private.lakefdw_files_support;
COMMENT ON FUNCTION lake.table_health(regclass) IS
  'reports the files of a lake table and the maintenance that it needs';

-- These two tables contain OIDs, and are not dumped.  A subscriber could not
-- read the name in a regclass or regrole unless it had the same object.
CREATE TABLE lake_private.maintenance_schedule (
  relid oid,
  server oid,
  version bigint NOT NULL,
  failures integer NOT NULL,
  poll_at timestamptz NOT NULL,
  review_at timestamptz NOT NULL,
  cleanup_at timestamptz NOT NULL,
  PRIMARY KEY (relid, server)
) WITH (fillfactor = 50);
COMMENT ON TABLE lake_private.maintenance_schedule IS
  'internal: when the maintenance worker next examines each table and server';

-- The id has no sequence, which any member of pg_write_all_data could exhaust.
CREATE TABLE lake_private.maintenance_runs (
  id bigint PRIMARY KEY,
  started_at timestamptz NOT NULL,
  duration interval NOT NULL,
  rel oid,
  name text NOT NULL,
  run_as oid NOT NULL,
  automatic boolean NOT NULL,
  action text NOT NULL,
  status text NOT NULL,
  processed bigint NOT NULL,
  sqlstate text,
  message text
);
COMMENT ON TABLE lake_private.maintenance_runs IS
  'internal: the rows of the view maintenance_log';

-- Error messages can contain values that only the owner may see.
CREATE VIEW lake.maintenance_log WITH (security_barrier) AS
  SELECT id, started_at, duration, rel::regclass, name, run_as::regrole, automatic,
    action, status, processed, sqlstate,
    CASE WHEN pg_has_role(run_as, 'USAGE') THEN message END AS message
  FROM lake_private.maintenance_runs
  WHERE pg_has_role(run_as, 'USAGE') OR pg_has_role('pg_read_all_stats'::name, 'USAGE');
COMMENT ON VIEW lake.maintenance_log IS
  'recent actions and errors of lake.maintain() and the maintenance worker';

--
-- Statistics
--

CREATE FUNCTION lake_private.lakefdw_stat_get_commits(OUT scope text, OUT ident text,
    OUT commits bigint, OUT rebases bigint, OUT conflicts jsonb,
    OUT cas_losses bigint, OUT lock_wait_ms_total double precision,
    OUT lock_wait_ms_max double precision, OUT retry_ms double precision,
    OUT bytes_rewritten bigint) RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_stat_get_commits'
  LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED ROWS 100;
COMMENT ON FUNCTION lake_private.lakefdw_stat_get_commits() IS
  'returns the rows of the view stat_commits';

CREATE VIEW lake.stat_commits AS
  SELECT scope, ident, commits, rebases, conflicts, cas_losses,
    lock_wait_ms_total, lock_wait_ms_max, retry_ms, bytes_rewritten
  FROM lake_private.lakefdw_stat_get_commits();
COMMENT ON VIEW lake.stat_commits IS
  'commit, conflict, retry and lock wait statistics of lake tables';

CREATE FUNCTION lake_private.lakefdw_stat_get_io(OUT scope text, OUT server text,
    OUT requests bigint, OUT retries bigint, OUT bytes_read bigint,
    OUT bytes_written bigint, OUT bytes_received bigint, OUT bytes_sent bigint,
    OUT cache_hits bigint, OUT wait_ms double precision) RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_stat_get_io'
  LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED ROWS 10;
COMMENT ON FUNCTION lake_private.lakefdw_stat_get_io() IS
  'returns the rows of the view stat_io';

CREATE VIEW lake.stat_io AS SELECT * FROM lake_private.lakefdw_stat_get_io();
COMMENT ON VIEW lake.stat_io IS
  'request, transfer, cache and wait statistics of foreign servers';

CREATE FUNCTION lake_private.lakefdw_stat_get_progress(OUT pid integer, OUT rel regclass,
    OUT operation text, OUT phase text, OUT started_at timestamptz,
    OUT files_done bigint, OUT files_total bigint, OUT bytes_done bigint,
    OUT bytes_total bigint, OUT rows_done bigint, OUT rows_total bigint)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_stat_get_progress'
  LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED ROWS 10;
COMMENT ON FUNCTION lake_private.lakefdw_stat_get_progress() IS
  'returns the rows of the view stat_progress';

CREATE VIEW lake.stat_progress AS SELECT * FROM lake_private.lakefdw_stat_get_progress();
COMMENT ON VIEW lake.stat_progress IS
  'progress of long operations on lake tables in this database';

--
-- Mirrors
--

CREATE TABLE lake_private.mirrors (
  target oid PRIMARY KEY,
  source oid UNIQUE,
  queue oid NOT NULL,
  name name NOT NULL,
  has_key boolean NOT NULL,
  tiering_column name,
  keep_local interval,
  keep_lake interval,
  time_zone name,
  phase smallint NOT NULL,
  transparent boolean NOT NULL DEFAULT false
);
COMMENT ON TABLE lake_private.mirrors IS 'internal: the tables and the tiering policy of each mirror';
CREATE INDEX mirrors_name ON lake_private.mirrors (name);

-- Rows are only added and deleted.  A mirror's state is their sum.
CREATE TABLE lake_private.mirror_state (
  target oid NOT NULL,
  refresh bigint,
  stale_since timestamptz,
  changes bigint NOT NULL,
  stale "char",
  bounds bytea,
  boundary timestamptz,
  drops bigint,
  resume_at timestamptz,
  expired_at timestamptz,
  evicted_refresh bigint,
  eviction bigint,
  restore smallint,
  dumped_rows bigint
) WITH (autovacuum_vacuum_scale_factor = 0);
COMMENT ON TABLE lake_private.mirror_state IS
  'internal: the last refresh of each mirror, and the rows that it must copy again';
CREATE INDEX mirror_state_target ON lake_private.mirror_state (target);

-- The fingerprints of a key are divided into pages.  "last" is the highest that a page can hold.
CREATE TABLE lake_private.key_summaries (
  target oid,
  signature bigint,
  last bigint,
  fingerprints bytea NOT NULL,
  PRIMARY KEY (target, signature, last)
);
COMMENT ON TABLE lake_private.key_summaries IS
  'internal: fingerprints of the keys of the old rows of transparent tables';

CREATE TABLE lake_private.cold_versions (
  target oid NOT NULL,
  generation bigint NOT NULL,
  metadata_location text NOT NULL,
  violation text
);
COMMENT ON TABLE lake_private.cold_versions IS
  'internal: the last version of a mirror whose cold rows no other engine has changed';
CREATE INDEX cold_versions_target ON lake_private.cold_versions (target);

CREATE TABLE lake_private.mirror_trouble (
  target oid NOT NULL,
  failures integer NOT NULL,
  is_slow boolean NOT NULL,
  rejected_rows bigint NOT NULL,
  retry_at timestamptz NOT NULL,
  message text
);
COMMENT ON TABLE lake_private.mirror_trouble IS
  'internal: the mirrors whose last refresh failed, took long or rejected rows';

CREATE FUNCTION lake_private.lakefdw_unpack(internal, boolean) RETURNS internal
  AS 'MODULE_PATHNAME' LANGUAGE C STRICT IMMUTABLE PARALLEL SAFE;
COMMENT ON FUNCTION lake_private.lakefdw_unpack(internal, boolean) IS
  'internal: returns a value of a user-defined type from the queue of a mirror';
GRANT EXECUTE ON FUNCTION lake_private.lakefdw_unpack(internal, boolean) TO PUBLIC;

CREATE FUNCTION lake.lakefdw_mirror_change() RETURNS trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake.lakefdw_mirror_change() IS
  'internal: queues a change of a mirrored table';

CREATE FUNCTION lake_private.lakefdw_follow_source() RETURNS event_trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake_private.lakefdw_follow_source() IS
  'internal: makes mirrors follow DDL on their sources';

CREATE EVENT TRIGGER "!lakefdw_mirror_start" ON ddl_command_start
  WHEN TAG IN ('ALTER TABLE', 'CREATE TRIGGER', 'DROP TRIGGER', 'DROP INDEX', 'DROP TABLE',
    'DROP SCHEMA', 'DROP OWNED')
  EXECUTE FUNCTION lake_private.lakefdw_follow_source();
ALTER EVENT TRIGGER "!lakefdw_mirror_start" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_mirror_start" IS
  'locks mirrors before their sources, and notes the partitions that leave them';

CREATE EVENT TRIGGER "!lakefdw_mirror_end" ON ddl_command_end
  WHEN TAG IN ('ALTER TABLE', 'ALTER FOREIGN TABLE', 'ALTER VIEW', 'ALTER MATERIALIZED VIEW',
    'ALTER DOMAIN', 'ALTER INDEX', 'ALTER TRIGGER', 'ALTER TYPE', 'CREATE TABLE',
    'CREATE FOREIGN TABLE', 'CREATE INDEX', 'CREATE SCHEMA', 'CREATE TRIGGER', 'CREATE VIEW',
    'DROP TABLE', 'DROP SCHEMA', 'DROP OWNED')
  EXECUTE FUNCTION lake_private.lakefdw_follow_source();
ALTER EVENT TRIGGER "!lakefdw_mirror_end" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_mirror_end" IS
  'makes mirrors follow CREATE and ALTER commands';

CREATE EVENT TRIGGER "!lakefdw_mirror_drop" ON sql_drop
  EXECUTE FUNCTION lake_private.lakefdw_follow_source();
ALTER EVENT TRIGGER "!lakefdw_mirror_drop" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_mirror_drop" IS
  'makes mirrors follow DROP commands';

CREATE FUNCTION lake_private.lakefdw_clear_leftovers() RETURNS event_trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake_private.lakefdw_clear_leftovers() IS
  'retypes or drops the mirrors of dropped tables that are in the way of a command';

CREATE EVENT TRIGGER lakefdw_clear_leftovers ON ddl_command_start
  WHEN TAG IN ('ALTER TYPE', 'DROP COLLATION', 'DROP DOMAIN', 'DROP EXTENSION', 'DROP SCHEMA',
    'DROP TYPE')
  EXECUTE FUNCTION lake_private.lakefdw_clear_leftovers();
ALTER EVENT TRIGGER lakefdw_clear_leftovers ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER lakefdw_clear_leftovers IS
  'keeps the mirrors of dropped tables from obstructing a migration';

CREATE EVENT TRIGGER "!lakefdw_mirror_subscription" ON ddl_command_end
  WHEN TAG IN ('CREATE SUBSCRIPTION', 'ALTER SUBSCRIPTION')
  EXECUTE FUNCTION lake_private.lakefdw_follow_source();
ALTER EVENT TRIGGER "!lakefdw_mirror_subscription" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_mirror_subscription" IS
  'refuses subscriptions of tables that have keep_local';

CREATE FUNCTION lake.mirror(source regclass, server name = NULL, options jsonb = '{}',
    name text = NULL) RETURNS regclass
  AS 'MODULE_PATHNAME', 'lakefdw_mirror'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.mirror(regclass, name, jsonb, text) IS
  'creates a lake table that follows the changes of a table';

CREATE FUNCTION lake.mirror_schema(schema regnamespace, server name = NULL, options jsonb = '{}')
  RETURNS SETOF regclass
  AS 'MODULE_PATHNAME', 'lakefdw_mirror_schema'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.mirror_schema(regnamespace, name, jsonb) IS
  'mirrors the tables of a schema that have no mirror yet';

-- The grants in dumps name both signatures.  Defaults would make the calls of the other ambiguous.
CREATE FUNCTION lake.mirror_schema(schema regnamespace, server name, options jsonb,
    target_schema regnamespace) RETURNS SETOF regclass
  AS 'MODULE_PATHNAME', 'lakefdw_mirror_schema'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.mirror_schema(regnamespace, name, jsonb, regnamespace) IS
  'mirrors the tables of a schema that have no mirror yet, into another schema';

CREATE FUNCTION lake.drop_mirror(rel regclass) RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_drop_mirror'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.drop_mirror(regclass) IS
  'stops mirroring a table, and keeps the lake table';

CREATE FUNCTION lake.abandon_mirror(rel regclass) RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_abandon_mirror'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.abandon_mirror(regclass) IS
  'stops mirroring a table without writing its queued changes, and keeps the lake table';

CREATE FUNCTION lake.set_tiering(source regclass, "column" name = NULL,
    keep_local interval = NULL, keep_lake interval = NULL, reset text[] = '{}',
    transparent boolean = NULL, OUT rows_to_move bigint, OUT rows_to_delete bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_set_tiering'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.set_tiering IS
  'sets how long the rows of a mirrored table stay in the table and in the lake';

-- The planner puts calls of these five functions into queries on transparent tables.
CREATE FUNCTION lake_private.tiering_boundary(regclass, anyelement) RETURNS anyelement
  AS 'MODULE_PATHNAME', 'lakefdw_tiering_boundary' LANGUAGE C STABLE PARALLEL SAFE;
COMMENT ON FUNCTION lake_private.tiering_boundary IS
  'internal: returns the time below which the rows of a transparent table are read from its mirror';

CREATE FUNCTION lake_private.system_column(regclass, anyelement, "any") RETURNS anyelement
  AS 'MODULE_PATHNAME', 'lakefdw_system_column' LANGUAGE C STABLE PARALLEL SAFE COST 100;
COMMENT ON FUNCTION lake_private.system_column IS
  'internal: raises the error for a system column of such a row';

GRANT EXECUTE ON FUNCTION lake_private.tiering_boundary, lake_private.system_column TO PUBLIC;

CREATE FUNCTION lake_private.key_boundary(regclass, anyelement, internal, VARIADIC "any") RETURNS anyelement
  AS 'MODULE_PATHNAME', 'lakefdw_key_boundary' LANGUAGE C STABLE PARALLEL SAFE;
COMMENT ON FUNCTION lake_private.key_boundary IS
  'internal: like tiering_boundary, but returns -infinity if no old row has a key';

CREATE FUNCTION lake_private.range_boundary(regclass, anyelement, internal, VARIADIC "any") RETURNS anyelement
  AS 'MODULE_PATHNAME', 'lakefdw_range_boundary' LANGUAGE C STABLE PARALLEL SAFE;
COMMENT ON FUNCTION lake_private.range_boundary IS
  'internal: like tiering_boundary, but returns -infinity if no old row has a key within some bounds';

CREATE FUNCTION lake_private.recall_conflicts(internal, "any", oid, boolean) RETURNS boolean
  AS 'MODULE_PATHNAME', 'lakefdw_recall_conflicts' LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake_private.recall_conflicts IS
  'internal: moves back the cold rows that a row of INSERT ... ON CONFLICT collides with';

GRANT EXECUTE ON FUNCTION lake_private.key_boundary, lake_private.range_boundary,
  lake_private.recall_conflicts TO PUBLIC;

CREATE FUNCTION lake_private.guard(oid) RETURNS boolean
  AS 'MODULE_PATHNAME', 'lakefdw_guard' LANGUAGE C IMMUTABLE STRICT PARALLEL SAFE;
COMMENT ON FUNCTION lake_private.guard IS
  'internal: stops a query that would miss cold rows because the library is not preloaded';
GRANT EXECUTE ON FUNCTION lake_private.guard TO PUBLIC;

CREATE FUNCTION lake.tier_counts(rel regclass, OUT hot_rows bigint, OUT cold_rows bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_tier_counts'
  LANGUAGE C STABLE PARALLEL RESTRICTED;
COMMENT ON FUNCTION lake.tier_counts(regclass) IS
  'counts the rows of a tiered table that are in the heap, and those that are only in the lake';

CREATE FUNCTION lake.stop_tiering(source regclass) RETURNS bigint
  AS 'MODULE_PATHNAME', 'lakefdw_stop_tiering'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.stop_tiering IS
  'moves the cold rows of a mirrored table back, and removes its tiering policy';

CREATE FUNCTION lake.attach_mirror(source regclass, mirror regclass, "column" name,
    boundary timestamptz) RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_attach_mirror'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.attach_mirror(regclass, regclass, name, timestamptz) IS
  'makes a lake table the tiered mirror of a table, and keeps its rows below a boundary';

CREATE FUNCTION lake.attach_mirror(source regclass, mirror regclass, "column" name,
    boundary timestamptz, transparent boolean) RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_attach_mirror'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.attach_mirror(regclass, regclass, name, timestamptz, boolean) IS
  'makes a lake table the tiered mirror of a table, and says whether that is transparent';

CREATE PROCEDURE lake.refresh_mirrors(rel regclass = NULL)
  AS 'MODULE_PATHNAME', 'lakefdw_refresh_mirrors' LANGUAGE C;
COMMENT ON PROCEDURE lake.refresh_mirrors(regclass) IS
  'applies the queued changes of mirrored tables to their lake tables';

-- The ordinary tables that have a history.  "since" is infinite while one is paused.
CREATE TABLE lake_private.histories (
  source oid PRIMARY KEY,
  log oid NOT NULL,
  format smallint NOT NULL,
  period interval NOT NULL,
  since timestamptz NOT NULL,
  obstacle "char" NOT NULL,
  key int2vector NOT NULL,
  secret uuid NOT NULL
);
COMMENT ON TABLE lake_private.histories IS 'internal: the ordinary tables that have a history';

CREATE TABLE lake_private.history_progress (
  log oid,
  source oid,
  since timestamptz NOT NULL,
  obstacle "char" NOT NULL,
  lost_at timestamptz NOT NULL,
  moved_until timestamptz NOT NULL,
  expired_until timestamptz NOT NULL,
  PRIMARY KEY (log, source)
) WITH (autovacuum_vacuum_scale_factor = 0);
COMMENT ON TABLE lake_private.history_progress IS
  'internal: the part of each such history that is in the lake';

-- The rows last for seconds, so they are neither compressed nor analyzed.
CREATE TABLE lake_private.history_entries (
  xid bigint NOT NULL,
  committed_at timestamptz,
  log oid NOT NULL,
  data bytea NOT NULL
) WITH (autovacuum_vacuum_scale_factor = 0, toast_tuple_target = 8160);
ALTER TABLE lake_private.history_entries ALTER data SET STORAGE EXTERNAL, ALTER data SET STATISTICS 0;
COMMENT ON TABLE lake_private.history_entries IS
  'internal: the entries of such histories that have not been moved to the lake yet';

CREATE FUNCTION lake.keep_history(source regclass, period interval) RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_keep_history'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.keep_history IS
  'sets how long the changes of a mirrored table can be read and undone';

CREATE FUNCTION lake.keep_schema_history(schema regnamespace, period interval)
  RETURNS SETOF regclass
  AS 'MODULE_PATHNAME', 'lakefdw_keep_schema_history'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.keep_schema_history IS
  'sets how long the changes of the mirrored tables of a schema can be read and undone';

CREATE FUNCTION lake.transactions(schema regnamespace, since timestamptz = '-infinity',
    until timestamptz = 'infinity', committed_by text = 'public')
  RETURNS TABLE (id bigint, committed_at timestamptz, committed_by text, application text,
    summary jsonb, rel regclass, rows_added bigint, rows_removed bigint, message text)
  AS 'MODULE_PATHNAME', 'lakefdw_transactions'
  LANGUAGE C STABLE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.transactions IS
  'lists the transactions that have changed the ordinary and lake tables of a schema';

CREATE FUNCTION lake.revert_transactions(ids bigint[], on_conflict text = 'error',
    force boolean = false)
  RETURNS TABLE (rel regclass, previous_snapshot_id bigint, current_snapshot_id bigint,
    rows_added bigint, rows_removed bigint, rows_combined bigint, conflicts bigint, detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_revert_transactions'
  LANGUAGE C VOLATILE PARALLEL UNSAFE ROWS 10;
COMMENT ON FUNCTION lake.revert_transactions IS
  'undoes transactions in all ordinary and lake tables, keeping all later ones';

-- The planner puts calls of this into queries on lake.at.  It checks the privileges itself.
CREATE FUNCTION lake_private.past_rows(rel anyelement, as_of timestamptz, only_keys boolean)
  RETURNS SETOF anyelement
  AS 'MODULE_PATHNAME', 'lakefdw_past_rows' LANGUAGE C STABLE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake_private.past_rows IS
  'internal: returns the rows of an ordinary table at a time that have changed since';

CREATE FUNCTION lake_private.history_of(mirror regclass, OUT history interval,
    OUT history_since timestamptz)
  AS 'MODULE_PATHNAME', 'lakefdw_history_of' LANGUAGE C STABLE STRICT PARALLEL UNSAFE;
COMMENT ON FUNCTION lake_private.history_of IS
  'internal: returns two columns of the view mirrors';

GRANT EXECUTE ON FUNCTION lake_private.past_rows, lake_private.history_of TO PUBLIC;

CREATE FUNCTION lake_private.lakefdw_mirror_list(OUT source regclass, OUT mirror regclass, OUT state text,
    OUT queued_rows bigint, OUT lag interval, OUT last_error text,
    OUT tiering_boundary timestamptz) RETURNS SETOF record
  AS 'MODULE_PATHNAME' LANGUAGE C VOLATILE PARALLEL UNSAFE ROWS 10;
COMMENT ON FUNCTION lake_private.lakefdw_mirror_list() IS
  'internal: returns the rows of the view mirrors';

CREATE VIEW lake.mirrors AS
  SELECT * FROM lake_private.lakefdw_mirror_list() l LEFT JOIN LATERAL
    (SELECT tiering_column, keep_local, keep_lake, time_zone, transparent
     FROM lake_private.mirrors WHERE target = l.mirror LIMIT 1) p ON true,
    lake_private.history_of(l.mirror) h;
COMMENT ON VIEW lake.mirrors IS
  'mirrored tables with their state, lag and last error';

--
-- Dumps
--

-- The owner of the database must be able to dump it, but may not read the private tables.  pg_dump
-- accepts neither views nor row-level security, and its workers need SELECT on a whole table to
-- lock it.  So it dumps a table that is always empty, together with the rows of a function.  On
-- restore, a trigger checks those rows and diverts them.
CREATE TABLE lake.saved_state (
  version text CONSTRAINT is_empty CHECK (false),
  kind text,
  entry jsonb
);
COMMENT ON TABLE lake.saved_state IS 'internal: stands in for the private tables in dumps';

CREATE FUNCTION lake.lakefdw_dump_state() RETURNS SETOF lake.saved_state
  AS 'MODULE_PATHNAME' LANGUAGE C STABLE;
COMMENT ON FUNCTION lake.lakefdw_dump_state() IS
  'internal: the state that pg_dump saves for the current role';
SELECT pg_extension_config_dump('lake.saved_state',
  'UNION ALL SELECT * FROM lake.lakefdw_dump_state()');

CREATE FUNCTION lake_private.lakefdw_restore_state() RETURNS trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake_private.lakefdw_restore_state() IS
  'internal: restores a row of a dump, if the current role may';

-- Dumps of version 0.8.0 name these tables instead, and the view table_directories.
CREATE TABLE lake.deletion_queue_dump (entry jsonb CONSTRAINT is_empty CHECK (false));
CREATE TABLE lake.mirror_dump (
  mirror text CONSTRAINT is_empty CHECK (false),
  source text,
  queue_columns text,
  has_key boolean,
  tiering_column name,
  keep_local interval,
  keep_lake interval,
  time_zone name,
  boundary timestamptz,
  refresh bigint,
  eviction bigint,
  stale text,
  entries text[],
  row_count bigint
);
CREATE TABLE lake.schema_origins (LIKE lake_private.schema_origins,
  CONSTRAINT is_empty CHECK (false));
CREATE TABLE lake.snapshot_holds (
  holder_uuid text CONSTRAINT is_empty CHECK (false), source_uuid text, snapshot_id bigint,
  size bigint, holder_name text, source_name text, digest bigint, catalog text,
  created_at timestamptz);
CREATE TABLE lake.table_placeholders (LIKE lake_private.table_placeholders,
  CONSTRAINT is_empty CHECK (false));

DO $$
DECLARE
  name pg_catalog.text;
BEGIN
  FOREACH name IN ARRAY
    '{saved_state,deletion_queue_dump,mirror_dump,schema_origins,snapshot_holds,table_placeholders}'::text[]
  LOOP
    EXECUTE format('CREATE TRIGGER restore_state BEFORE INSERT ON lake.%I
      FOR EACH ROW EXECUTE FUNCTION lake_private.lakefdw_restore_state()', name);
    EXECUTE format('ALTER TABLE lake.%I REPLICA IDENTITY FULL, ENABLE ALWAYS TRIGGER restore_state',
      name);
    CONTINUE WHEN name = 'saved_state';
    EXECUTE format('COMMENT ON TABLE lake.%I IS %L', name,
      'internal: accepts the rows of a dump of version 0.8.0');
  END LOOP;
END
$$;
COMMENT ON TABLE lake.mirror_dump IS 'internal: the form of a mirror''s entries in dumps';
CREATE TRIGGER restore_state INSTEAD OF INSERT ON lake.table_directories
  FOR EACH ROW EXECUTE FUNCTION lake_private.lakefdw_restore_state();

--
-- Logical replication
--

-- The rows of the private tables are meaningful only in this database.  The
-- library writes them so that they are not decoded.  An administrator's commands
-- are, and need a replica identity.  A subscriber discards those changes and the
-- initial copy.  It does keep that of catalog_identity, which tells it that the
-- catalog belongs to the publisher.
CREATE FUNCTION lake_private.lakefdw_discard_row() RETURNS trigger
  AS 'BEGIN RETURN NULL; END' LANGUAGE plpgsql;
COMMENT ON FUNCTION lake_private.lakefdw_discard_row() IS
  'internal: keeps a subscription from copying rows that concern only the publisher';

--
-- Compatibility with tools
--

CREATE SCHEMA lake_compat;
COMMENT ON SCHEMA lake_compat IS
  'put this before pg_catalog in search_path to let tools find lake tables';

-- Only managed tables are added, because tools drop and recreate what they find here.
CREATE VIEW lake_compat.pg_tables AS
  SELECT schemaname, tablename, tableowner, tablespace, hasindexes, hasrules, hastriggers,
    rowsecurity
  FROM pg_catalog.pg_tables
  UNION ALL
  SELECT n.nspname, c.relname, pg_get_userbyid(c.relowner), NULL, false, c.relhasrules,
    c.relhastriggers, false
  FROM pg_catalog.pg_foreign_table f
    JOIN pg_catalog.pg_class c ON c.oid = f.ftrelid
    JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
    JOIN pg_catalog.pg_foreign_server s ON s.oid = f.ftserver
    JOIN pg_catalog.pg_foreign_data_wrapper w ON w.oid = s.srvfdw
  WHERE CASE WHEN w.fdwhandler = 'lake_private.lakefdw_handler'::regproc THEN
    (SELECT option_value::boolean FROM pg_options_to_table(f.ftoptions)
     WHERE option_name = 'managed') END;
COMMENT ON VIEW lake_compat.pg_tables IS 'pg_catalog.pg_tables with the managed lake tables';

--
-- Privileges on tables and views
--

-- The installing role's default privileges must not apply.  Whoever can write
-- these tables, or add a trigger to them, can act for other roles.
DO $$
DECLARE
  rel pg_catalog.regclass;
  grantee pg_catalog.text;
BEGIN
  FOR rel, grantee IN
    SELECT DISTINCT c.oid, CASE WHEN a.grantee = 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END
    FROM pg_catalog.pg_class c, aclexplode(c.relacl) a
    WHERE a.grantee <> c.relowner AND c.oid IN
      (SELECT objid FROM pg_catalog.pg_depend d JOIN pg_catalog.pg_extension e ON e.oid = d.refobjid
       WHERE d.classid = 'pg_catalog.pg_class'::regclass AND d.deptype = 'e'
         AND e.extname = 'lakefdw')
  LOOP
    EXECUTE format('REVOKE ALL ON %s FROM %s', rel, grantee);
  END LOOP;
END
$$;

-- Only EXECUTE guards these functions, so default privileges must not apply to them either.
-- lake.rest_request is among them because a client commits metadata that it has written itself.
DO $$
DECLARE
  func pg_catalog.regprocedure;
  grantee pg_catalog.text;
BEGIN
  FOR func, grantee IN
    SELECT DISTINCT p.oid, CASE WHEN a.grantee = 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END
    FROM pg_catalog.pg_proc p, aclexplode(coalesce(proacl, acldefault('f', proowner))) a
    WHERE p.oid IN ('lake.claim_catalog()'::regprocedure, 'lake.release_catalog()'::regprocedure,
                    'lake.rest_request(text, text, text, name)'::regprocedure,
                    'lake_private.lakefdw_guard_entry()'::regprocedure)
      AND a.grantee <> proowner
  LOOP
    EXECUTE format('REVOKE ALL ON FUNCTION %s FROM %s CASCADE', func, grantee);
  END LOOP;
END
$$;

-- The workers act on the claim, so changing it takes an explicit grant.
CREATE TRIGGER refuse_change BEFORE INSERT OR UPDATE OR DELETE ON lake.catalog_identity
  EXECUTE FUNCTION lake_private.lakefdw_refuse_change();

-- Seal the private tables.  Neither default privileges nor the predefined roles may open them,
-- and a subscriber must not copy their rows.
DO $$
DECLARE
  rel pg_catalog.regclass;
  grantee pg_catalog.text;
BEGIN
  FOR rel IN SELECT oid FROM pg_catalog.pg_class
             WHERE relnamespace = 'lake_private'::regnamespace AND relkind = 'r'
  LOOP
    EXECUTE format('CREATE TRIGGER refuse_change BEFORE INSERT OR UPDATE OR DELETE ON %s
      EXECUTE FUNCTION lake_private.lakefdw_refuse_change()', rel);
    EXECUTE format('CREATE TRIGGER discard_row BEFORE INSERT OR UPDATE OR DELETE ON %s
      FOR EACH ROW EXECUTE FUNCTION lake_private.lakefdw_discard_row()', rel);
    EXECUTE format('ALTER TABLE %s REPLICA IDENTITY FULL, ENABLE ROW LEVEL SECURITY,
      ENABLE REPLICA TRIGGER discard_row', rel);
  END LOOP;
  FOR grantee IN
    SELECT DISTINCT CASE WHEN a.grantee = 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END
    FROM pg_catalog.pg_default_acl d, aclexplode(d.defaclacl) a
    WHERE pg_get_userbyid(a.grantee) <> current_user
  LOOP
    EXECUTE format('REVOKE ALL ON SCHEMA lake_private, lake_compat FROM %s', grantee);
    EXECUTE format('REVOKE ALL ON ALL TABLES IN SCHEMA lake_private FROM %s', grantee);
  END LOOP;
END
$$;

GRANT SELECT ON lake.maintenance_log, lake.stat_commits, lake.stat_io, lake.stat_progress,
  lake.table_list, lake.mirrors, lake.dropped_tables, lake.clones, lake_compat.pg_tables TO PUBLIC;
GRANT USAGE ON SCHEMA lake_compat TO PUBLIC;

-- For pg_dump by the owner of the database.  Its restore must also add the row
-- that identifies the result as a copy.
GRANT SELECT ON lake.iceberg_tables, lake.iceberg_namespace_properties TO pg_database_owner;
GRANT SELECT, INSERT ON lake.catalog_identity, lake.table_directories TO pg_database_owner;
GRANT EXECUTE ON FUNCTION lake.lakefdw_dump_state() TO PUBLIC;
GRANT SELECT ON lake.saved_state TO PUBLIC;
GRANT INSERT ON lake.saved_state, lake.deletion_queue_dump, lake.mirror_dump, lake.schema_origins,
  lake.snapshot_holds, lake.table_placeholders TO pg_database_owner;

--
-- Event triggers
--

CREATE FUNCTION lake_private.lakefdw_ddl_end() RETURNS event_trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake_private.lakefdw_ddl_end() IS
  'completes and checks DDL commands that affect lake foreign tables';

CREATE FUNCTION lake_private.lakefdw_rule_start() RETURNS event_trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake_private.lakefdw_rule_start() IS
  'loads the library before a view, rule or policy is stored';

CREATE EVENT TRIGGER lakefdw_rule_start ON ddl_command_start
  WHEN TAG IN ('CREATE VIEW', 'CREATE RULE', 'CREATE SCHEMA', 'CREATE POLICY',
    'ALTER POLICY')
  EXECUTE FUNCTION lake_private.lakefdw_rule_start();
ALTER EVENT TRIGGER lakefdw_rule_start ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER lakefdw_rule_start IS
  'makes lake.at and lake.changes in a view or rule use the privileges of its owner';

CREATE FUNCTION lake_private.lakefdw_alter_start() RETURNS event_trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake_private.lakefdw_alter_start() IS
  'lets ALTER COLUMN TYPE with USING reach lake foreign tables';

CREATE EVENT TRIGGER lakefdw_alter_start ON ddl_command_start
  WHEN TAG IN ('ALTER TABLE', 'ALTER FOREIGN TABLE', 'DROP TABLE')
  EXECUTE FUNCTION lake_private.lakefdw_alter_start();
ALTER EVENT TRIGGER lakefdw_alter_start ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER lakefdw_alter_start IS
  'takes the USING clauses that PostgreSQL rejects for foreign tables, and reports commands that need preloading';

CREATE FUNCTION lake_private.lakefdw_collect_commands() RETURNS event_trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake_private.lakefdw_collect_commands() IS
  'makes PostgreSQL report the objects of a command to event triggers';

-- This needs the tags of all our triggers on ddl_command_end.  The last two only load the library,
-- whose hook records the places of dropped tables.
CREATE EVENT TRIGGER lakefdw_collect_commands ON ddl_command_start
  WHEN TAG IN ('ALTER DOMAIN', 'ALTER FOREIGN TABLE', 'ALTER INDEX', 'ALTER MATERIALIZED VIEW',
    'ALTER SCHEMA', 'ALTER SERVER', 'ALTER TABLE', 'ALTER TRIGGER', 'ALTER TYPE', 'ALTER VIEW',
    'COMMENT', 'CREATE FOREIGN TABLE', 'CREATE INDEX', 'CREATE SCHEMA', 'CREATE SERVER',
    'CREATE TABLE', 'CREATE TABLE AS', 'CREATE TRIGGER', 'CREATE VIEW', 'DROP OWNED', 'DROP SCHEMA',
    'DROP TABLE', 'IMPORT FOREIGN SCHEMA', 'SELECT INTO', 'DROP FOREIGN TABLE', 'DROP SERVER')
  EXECUTE FUNCTION lake_private.lakefdw_collect_commands();
ALTER EVENT TRIGGER lakefdw_collect_commands ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER lakefdw_collect_commands IS
  'keeps REFRESH MATERIALIZED VIEW from hiding the commands of its functions';

-- Event triggers fire in the order of their names.  Ours must be first, because a
-- foreign table cannot be used until they have changed its lake table to match.
-- ALTER VIEW and ALTER MATERIALIZED VIEW can rename a column of any relation, and
-- CREATE OR REPLACE VIEW can add attributes to a row type that lake tables use.
CREATE EVENT TRIGGER "!lakefdw_ddl_end" ON ddl_command_end
  WHEN TAG IN ('CREATE FOREIGN TABLE', 'CREATE TABLE', 'CREATE SCHEMA',
    'ALTER FOREIGN TABLE', 'ALTER TABLE', 'ALTER TYPE', 'ALTER VIEW',
    'ALTER MATERIALIZED VIEW', 'ALTER SERVER', 'COMMENT', 'IMPORT FOREIGN SCHEMA',
    'ALTER DOMAIN', 'CREATE SERVER', 'CREATE TABLE AS', 'SELECT INTO', 'CREATE VIEW')
  EXECUTE FUNCTION lake_private.lakefdw_ddl_end();
ALTER EVENT TRIGGER "!lakefdw_ddl_end" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_ddl_end" IS
  'checks CREATE, ALTER and COMMENT commands, and applies them to lake tables';

CREATE EVENT TRIGGER "!lakefdw_drop" ON sql_drop
  EXECUTE FUNCTION lake_private.lakefdw_ddl_end();
ALTER EVENT TRIGGER "!lakefdw_drop" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_drop" IS
  'checks DROP ... CASCADE commands, and applies them to lake tables';

CREATE FUNCTION lake_private.lakefdw_follow_table() RETURNS event_trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake_private.lakefdw_follow_table() IS
  'renames and drops the lake tables of managed foreign tables';

-- ALTER INDEX can rename any relation.
CREATE EVENT TRIGGER "!lakefdw_follow_rename" ON ddl_command_end
  WHEN TAG IN ('ALTER TABLE', 'ALTER FOREIGN TABLE', 'ALTER INDEX', 'ALTER SCHEMA')
  EXECUTE FUNCTION lake_private.lakefdw_follow_table();
ALTER EVENT TRIGGER "!lakefdw_follow_rename" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_follow_rename" IS
  'renames the lake tables of managed foreign tables';

CREATE EVENT TRIGGER "!lakefdw_follow_drop" ON sql_drop
  EXECUTE FUNCTION lake_private.lakefdw_follow_table();
ALTER EVENT TRIGGER "!lakefdw_follow_drop" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_follow_drop" IS
  'drops the lake tables of managed foreign tables';

CREATE FUNCTION lake_private.lakefdw_follow_schema() RETURNS event_trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake_private.lakefdw_follow_schema() IS
  'keeps track of cloned schemas and their sources';

CREATE EVENT TRIGGER "!lakefdw_schema_rename" ON ddl_command_end WHEN TAG IN ('ALTER SCHEMA')
  EXECUTE FUNCTION lake_private.lakefdw_follow_schema();
ALTER EVENT TRIGGER "!lakefdw_schema_rename" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_schema_rename" IS
  'follows the names of cloned schemas and their sources';

CREATE EVENT TRIGGER "!lakefdw_schema_drop" ON sql_drop WHEN TAG IN ('DROP SCHEMA', 'DROP OWNED')
  EXECUTE FUNCTION lake_private.lakefdw_follow_schema();
ALTER EVENT TRIGGER "!lakefdw_schema_drop" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_schema_drop" IS
  'forgets the origin of a cloned schema when it or its source is dropped';

--
-- CREATE TABLE ... USING iceberg
--

-- No relation has this access method, because a hook creates a foreign table instead.
CREATE FUNCTION lake_private.lakefdw_table_handler(internal) RETURNS table_am_handler
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake_private.lakefdw_table_handler(internal) IS
  'rejects the uses of access methods iceberg and delta that cannot create a lake table';

CREATE ACCESS METHOD iceberg TYPE TABLE HANDLER lake_private.lakefdw_table_handler;
COMMENT ON ACCESS METHOD iceberg IS 'creates a lakefdw foreign table and its Iceberg table';

CREATE ACCESS METHOD delta TYPE TABLE HANDLER lake_private.lakefdw_table_handler;
COMMENT ON ACCESS METHOD delta IS 'creates a lakefdw foreign table and its Delta table';
