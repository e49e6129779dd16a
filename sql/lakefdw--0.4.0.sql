-- The base script.  CREATE EXTENSION runs it and then the update scripts.
-- Version 0.4.0 is released, so changes belong in the newest update script.

-- complain if script is sourced in psql, rather than via CREATE EXTENSION
\echo Use "CREATE EXTENSION lakefdw" to load this file. \quit

--
-- The foreign-data wrapper
--

COMMENT ON SCHEMA @extschema@ IS
  'lakefdw: lake tables as foreign tables, their history and maintenance';
GRANT USAGE ON SCHEMA @extschema@ TO PUBLIC;

CREATE FUNCTION lakefdw_handler() RETURNS fdw_handler
  AS 'MODULE_PATHNAME' LANGUAGE C STRICT;
COMMENT ON FUNCTION lakefdw_handler() IS
  'planner and executor callbacks of foreign-data wrapper lakefdw';

CREATE FUNCTION lakefdw_validator(options text[], catalog oid) RETURNS void
  AS 'MODULE_PATHNAME' LANGUAGE C STRICT;
COMMENT ON FUNCTION lakefdw_validator(text[], oid) IS
  'checks the options of servers, foreign tables and columns of lakefdw';

CREATE FOREIGN DATA WRAPPER lakefdw
  HANDLER lakefdw_handler VALIDATOR lakefdw_validator;
COMMENT ON FOREIGN DATA WRAPPER lakefdw IS
  'reads Apache Iceberg tables';

CREATE FUNCTION lakefdw_ddl_end() RETURNS event_trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lakefdw_ddl_end() IS
  'gives CREATE FOREIGN TABLE t () the columns of the lake table';

CREATE EVENT TRIGGER lakefdw_ddl_end ON ddl_command_end
  WHEN TAG IN ('CREATE FOREIGN TABLE')
  EXECUTE FUNCTION lakefdw_ddl_end();
ALTER EVENT TRIGGER lakefdw_ddl_end ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER lakefdw_ddl_end IS
  'gives CREATE FOREIGN TABLE t () the columns of the lake table';

--
-- The hosted catalog
--

-- The names, types and keys match schema version V1 of Iceberg's JDBC catalog,
-- so that other engines can use these tables.  The low fillfactor leaves room
-- for a HOT update of metadata_location at every commit.
CREATE TABLE iceberg_tables (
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
COMMENT ON TABLE iceberg_tables IS
  'hosted catalog: which metadata file is the newest of each lake table (Iceberg JDBC catalog, V1)';
COMMENT ON COLUMN iceberg_tables.catalog_name IS
  'name that all engines give the catalog';
COMMENT ON COLUMN iceberg_tables.table_namespace IS
  'namespace, its levels joined by dots';
COMMENT ON COLUMN iceberg_tables.table_name IS
  'name of the table or view, case-sensitive';
COMMENT ON COLUMN iceberg_tables.metadata_location IS
  'the newest metadata file: what a commit swaps';
COMMENT ON COLUMN iceberg_tables.previous_metadata_location IS
  'the one before it';
COMMENT ON COLUMN iceberg_tables.iceberg_type IS
  'TABLE or VIEW; NULL is a table';

CREATE TABLE iceberg_namespace_properties (
  catalog_name varchar(255) COLLATE "C" NOT NULL,
  namespace varchar(255) COLLATE "C" NOT NULL,
  property_key varchar(255) COLLATE "C",
  property_value varchar(1000),
  PRIMARY KEY (catalog_name, namespace, property_key)
);
COMMENT ON TABLE iceberg_namespace_properties IS
  'hosted catalog: namespaces and their properties (Iceberg JDBC catalog)';
COMMENT ON COLUMN iceberg_namespace_properties.catalog_name IS
  'name that all engines give the catalog';
COMMENT ON COLUMN iceberg_namespace_properties.namespace IS
  'namespace, its levels joined by dots';
COMMENT ON COLUMN iceberg_namespace_properties.property_key IS
  'name of the property; "exists" marks a namespace without others';
COMMENT ON COLUMN iceberg_namespace_properties.property_value IS
  'its value';

SELECT pg_extension_config_dump('iceberg_tables', '');
SELECT pg_extension_config_dump('iceberg_namespace_properties', '');

-- Iceberg's JDBC catalog searches all schemas for iceberg_tables and may pick
-- the wrong table if there are two.
DO $$
DECLARE
  others regclass[];
BEGIN
  SELECT array_agg(oid::regclass ORDER BY oid) INTO others
  FROM pg_class
  WHERE relname = 'iceberg_tables' AND relkind IN ('r', 'p', 'v', 'm', 'f')
    AND relpersistence <> 't' AND oid <> 'iceberg_tables'::regclass;
  IF others IS NOT NULL THEN
    RAISE WARNING USING
      MESSAGE = format('this database has another table "iceberg_tables": %s',
        array_to_string(others, ', ')),
      DETAIL = 'Other engines look for a table of that name in all schemas, and may take the wrong one.',
      HINT = 'To use the existing one, set the option catalog_schema of servers to its schema and drop the extension''s: ALTER EXTENSION lakefdw DROP TABLE @extschema@.iceberg_tables, then DROP TABLE.';
  END IF;
END $$;

CREATE FUNCTION tables(server name, namespace text = NULL,
    OUT namespace text, OUT table_name text, OUT table_type text,
    OUT metadata_location text) RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_tables'
  LANGUAGE C STABLE PARALLEL RESTRICTED ROWS 100;
COMMENT ON FUNCTION tables(name, text) IS
  'tables and views of a server''s catalog, of one namespace or of all';

CREATE FUNCTION register_table(server name, ident text,
    metadata_location text, OUT current_snapshot_id bigint,
    OUT total_records_count bigint, OUT total_data_files_count bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_register_table'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION register_table(name, text, text) IS
  'adds a table that exists to a hosted catalog, by its metadata file';

--
-- Time travel
--

CREATE FUNCTION at(rel anyelement, snapshot bigint = NULL,
    as_of timestamptz = NULL, ref text = NULL) RETURNS SETOF anyelement
  AS 'MODULE_PATHNAME', 'lakefdw_at'
  LANGUAGE C STABLE PARALLEL RESTRICTED ROWS 1000000;
COMMENT ON FUNCTION at(anyelement, bigint, timestamptz, text) IS
  'a version of a lake table: FROM lake.at(NULL::t, snapshot => 1)';

CREATE FUNCTION at_pin(internal) RETURNS internal
  AS 'MODULE_PATHNAME', 'lakefdw_at_pin'
  LANGUAGE C VOLATILE PARALLEL SAFE STRICT;
COMMENT ON FUNCTION at_pin(internal) IS
  'marks scans of lake.at in plans; cannot be called';
REVOKE ALL ON FUNCTION at_pin(internal) FROM PUBLIC;

CREATE FUNCTION pins(OUT relation regclass, OUT catalog text, OUT ident text,
    OUT ref text, OUT snapshot_id bigint, OUT metadata_location text,
    OUT pinned_at timestamptz, OUT scope text, OUT staged_ops int)
    RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_pins'
  LANGUAGE C STABLE PARALLEL RESTRICTED STRICT ROWS 10;
COMMENT ON FUNCTION pins() IS
  'versions of lake tables that statements, cursors and the transaction of this session read';

--
-- Metadata tables
--

CREATE FUNCTION snapshots(rel regclass,
    OUT committed_at timestamptz, OUT snapshot_id bigint,
    OUT parent_id bigint, OUT operation text, OUT manifest_list text,
    OUT summary jsonb)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_snapshots'
  LANGUAGE C STABLE PARALLEL RESTRICTED STRICT ROWS 100;
COMMENT ON FUNCTION snapshots(regclass) IS
  'all snapshots of a lake table, staged and rolled-back ones too';

CREATE FUNCTION history(rel regclass,
    OUT made_current_at timestamptz, OUT snapshot_id bigint,
    OUT parent_id bigint, OUT is_current_ancestor boolean)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_history'
  LANGUAGE C STABLE PARALLEL RESTRICTED STRICT ROWS 100;
COMMENT ON FUNCTION history(regclass) IS
  'which snapshot of a lake table became current when';

CREATE FUNCTION refs(rel regclass,
    OUT name text, OUT type text, OUT snapshot_id bigint,
    OUT max_reference_age_in_ms bigint, OUT min_snapshots_to_keep int,
    OUT max_snapshot_age_in_ms bigint)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_refs'
  LANGUAGE C STABLE PARALLEL RESTRICTED STRICT ROWS 10;
COMMENT ON FUNCTION refs(regclass) IS
  'branches and tags of a lake table';

CREATE FUNCTION metadata_log_entries(rel regclass,
    OUT "timestamp" timestamptz, OUT file text,
    OUT latest_snapshot_id bigint, OUT latest_schema_id int,
    OUT latest_sequence_number bigint)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_metadata_log_entries'
  LANGUAGE C STABLE PARALLEL RESTRICTED STRICT ROWS 100;
COMMENT ON FUNCTION metadata_log_entries(regclass) IS
  'metadata files of a lake table, the newest last';

CREATE FUNCTION properties(rel regclass,
    OUT key text, OUT value text)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_properties'
  LANGUAGE C STABLE PARALLEL RESTRICTED STRICT ROWS 10;
COMMENT ON FUNCTION properties(regclass) IS
  'properties of a lake table';

CREATE FUNCTION schemas(rel regclass,
    OUT schema_id int, OUT is_current boolean, OUT field_id int,
    OUT parent_field_id int, OUT path text, OUT type text,
    OUT required boolean, OUT doc text, OUT initial_default jsonb,
    OUT write_default jsonb)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_schemas'
  LANGUAGE C STABLE PARALLEL RESTRICTED STRICT ROWS 100;
COMMENT ON FUNCTION schemas(regclass) IS
  'fields of all schemas that a lake table had';

CREATE FUNCTION files(rel regclass, snapshot bigint = NULL,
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
  LANGUAGE C STABLE PARALLEL RESTRICTED;
COMMENT ON FUNCTION files(regclass, bigint, timestamptz, text) IS
  'live data and delete files of a version of a lake table';

CREATE FUNCTION data_files(rel regclass, snapshot bigint = NULL,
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
  LANGUAGE C STABLE PARALLEL RESTRICTED;
COMMENT ON FUNCTION data_files(regclass, bigint, timestamptz, text) IS
  'live files of a lake table that are in its data manifests';

CREATE FUNCTION delete_files(rel regclass, snapshot bigint = NULL,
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
  LANGUAGE C STABLE PARALLEL RESTRICTED;
COMMENT ON FUNCTION delete_files(regclass, bigint, timestamptz, text) IS
  'live files of a lake table that are in its delete manifests';

CREATE FUNCTION entries(rel regclass, snapshot bigint = NULL,
    as_of timestamptz = NULL, ref text = NULL,
    OUT status integer, OUT snapshot_id bigint, OUT sequence_number bigint,
    OUT file_sequence_number bigint, OUT data_file jsonb,
    OUT readable_metrics jsonb)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_entries'
  LANGUAGE C STABLE PARALLEL RESTRICTED;
COMMENT ON FUNCTION entries(regclass, bigint, timestamptz, text) IS
  'entries of the manifests of a lake table: 0 existing, 1 added, 2 deleted';

CREATE FUNCTION manifests(rel regclass, snapshot bigint = NULL,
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
COMMENT ON FUNCTION manifests(regclass, bigint, timestamptz, text) IS
  'manifests of a version of a lake table';

CREATE FUNCTION partitions(rel regclass, snapshot bigint = NULL,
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
COMMENT ON FUNCTION partitions(regclass, bigint, timestamptz, text) IS
  'partitions of a version of a lake table with counts of their files';

--
-- Locks and commit statistics
--

CREATE FUNCTION lock_table(rel regclass, nowait boolean = false) RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_lock_table'
  LANGUAGE C STRICT VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lock_table(regclass, boolean) IS
  'locks a lake table against other sessions that lock it, to the end of the transaction';

CREATE FUNCTION lock_tables(rels regclass[]) RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_lock_tables'
  LANGUAGE C STRICT VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lock_tables(regclass[]) IS
  'locks several lake tables, in an order that is the same for everybody';

CREATE FUNCTION stat_get_commits(OUT scope text, OUT ident text,
    OUT commits bigint, OUT rebases bigint, OUT conflicts jsonb,
    OUT cas_losses bigint, OUT lock_wait_ms_total double precision,
    OUT lock_wait_ms_max double precision, OUT retry_ms double precision,
    OUT bytes_rewritten bigint) RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_stat_get_commits'
  LANGUAGE C STRICT VOLATILE PARALLEL RESTRICTED ROWS 100;
COMMENT ON FUNCTION stat_get_commits() IS
  'what view stat_commits shows';

CREATE VIEW stat_commits AS
  SELECT scope, ident, commits, rebases, conflicts, cas_losses,
    lock_wait_ms_total, lock_wait_ms_max, retry_ms, bytes_rewritten
  FROM @extschema@.stat_get_commits();
COMMENT ON VIEW stat_commits IS
  'commits of lake tables, what they have met, and how long that took';
GRANT SELECT ON stat_commits TO PUBLIC;

--
-- File deletion
--

-- Restoring a dump adds the original database's row to the one inserted by
-- CREATE EXTENSION.  Files are deleted only if every row matches this database.
CREATE TABLE catalog_identity (
  system_identifier bigint NOT NULL,
  database_oid oid NOT NULL,
  timeline integer NOT NULL,
  claimed_at timestamptz NOT NULL,
  control_file bigint
);
COMMENT ON TABLE catalog_identity IS
  'the database whose catalog may remove files of the lake; a copy finds another one''s here';
COMMENT ON COLUMN catalog_identity.system_identifier IS
  'of the cluster, as in pg_control_system()';
COMMENT ON COLUMN catalog_identity.database_oid IS
  'of the database in it';
COMMENT ON COLUMN catalog_identity.timeline IS
  'of its WAL: another one after a failover or a recovery to a point in time';
COMMENT ON COLUMN catalog_identity.claimed_at IS
  'when lake.claim_catalog() or CREATE EXTENSION said so';
COMMENT ON COLUMN catalog_identity.control_file IS
  'which file the cluster''s global/pg_control is: another one in a copy of the data directory';

-- Servers are stored by name because a restore or pg_upgrade changes their OIDs.
CREATE TABLE deletion_queue (
  server name NOT NULL,
  table_uuid text,
  path text NOT NULL,
  kind text NOT NULL,
  queued_by xid8 NOT NULL DEFAULT pg_current_xact_id(),
  queued_at timestamptz NOT NULL DEFAULT clock_timestamp()
);
COMMENT ON TABLE deletion_queue IS
  'files that no version of a lake table needs any more: lake.process_deletions() removes them';
COMMENT ON COLUMN deletion_queue.server IS
  'foreign server whose locations decide on whether the file may be removed';
COMMENT ON COLUMN deletion_queue.table_uuid IS
  'the lake table that had it';
COMMENT ON COLUMN deletion_queue.path IS
  'where the file is, after path_map';
COMMENT ON COLUMN deletion_queue.kind IS
  'data, deletes, manifest, manifest list, metadata or statistics';
COMMENT ON COLUMN deletion_queue.queued_by IS
  'the transaction that made it superfluous';
COMMENT ON COLUMN deletion_queue.queued_at IS
  'when it did';

SELECT pg_extension_config_dump('catalog_identity', '');
SELECT pg_extension_config_dump('deletion_queue', '');

CREATE FUNCTION claim_catalog() RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_claim_catalog'
  LANGUAGE C STRICT VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION claim_catalog() IS
  'lets this database remove files of the lake, after it was restored, upgraded or promoted';
SELECT claim_catalog();

CREATE FUNCTION process_deletions(server name = NULL, max_files integer = NULL,
    OUT deleted bigint, OUT kept bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_process_deletions'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION process_deletions(name, integer) IS
  'removes queued files that no reader can need any more, of one server or of all';

CREATE FUNCTION drop_table(server name, ident text, purge boolean = false)
  RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_drop_table'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION drop_table(name, text, boolean) IS
  'takes a table out of a hosted catalog; with purge its files go, too';

--
-- Table and namespace properties
--

CREATE FUNCTION create_namespace(server name, namespace text,
    properties jsonb = '{}') RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_create_namespace'
  LANGUAGE C STRICT VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION create_namespace(name, text, jsonb) IS
  'adds a namespace to a hosted catalog, with properties';

CREATE FUNCTION set_properties(rel regclass, properties jsonb) RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_set_properties'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION set_properties(regclass, jsonb) IS
  'sets properties of a lake table';

CREATE FUNCTION unset_properties(rel regclass, keys text[]) RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_unset_properties'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION unset_properties(regclass, text[]) IS
  'removes properties of a lake table';

--
-- Rollback, branches and tags
--

CREATE FUNCTION rollback_to_snapshot(rel regclass, snapshot_id bigint,
    OUT previous_snapshot_id bigint, OUT current_snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_rollback_to_snapshot'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION rollback_to_snapshot(regclass, bigint) IS
  'makes an ancestor of a lake table''s current snapshot the current one';

CREATE FUNCTION rollback_to_timestamp(rel regclass, "timestamp" timestamptz,
    OUT previous_snapshot_id bigint, OUT current_snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_rollback_to_timestamp'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION rollback_to_timestamp(regclass, timestamptz) IS
  'makes the newest ancestor from before a time a lake table''s current snapshot';

CREATE FUNCTION set_current_snapshot(rel regclass,
    snapshot_id bigint = NULL, ref text = NULL,
    OUT previous_snapshot_id bigint, OUT current_snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_set_current_snapshot'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION set_current_snapshot(regclass, bigint, text) IS
  'makes any snapshot, branch or tag of a lake table its current snapshot';

CREATE FUNCTION cherrypick_snapshot(rel regclass, snapshot_id bigint,
    OUT source_snapshot_id bigint, OUT current_snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_cherrypick_snapshot'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION cherrypick_snapshot(regclass, bigint) IS
  'applies what a snapshot added to the current version of a lake table';

CREATE FUNCTION publish_changes(rel regclass, wap_id text,
    OUT source_snapshot_id bigint, OUT current_snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_publish_changes'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION publish_changes(regclass, text) IS
  'applies what was staged under an id for an audit';

CREATE FUNCTION fast_forward(rel regclass, branch text, "to" text,
    OUT branch_updated text, OUT previous_ref bigint, OUT updated_ref bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_fast_forward'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION fast_forward(regclass, text, text) IS
  'moves a branch of a lake table forward to another branch or tag';

CREATE FUNCTION create_branch(rel regclass, INOUT name text,
    INOUT snapshot_id bigint = NULL, max_ref_age interval = NULL,
    min_snapshots_to_keep int = NULL, max_snapshot_age interval = NULL,
    if_not_exists boolean = false)
  AS 'MODULE_PATHNAME', 'lakefdw_create_branch'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION create_branch(regclass, text, bigint, interval, int, interval, boolean) IS
  'makes a branch of a lake table';

CREATE FUNCTION replace_branch(rel regclass, INOUT name text,
    INOUT snapshot_id bigint = NULL, max_ref_age interval = NULL,
    min_snapshots_to_keep int = NULL, max_snapshot_age interval = NULL)
  AS 'MODULE_PATHNAME', 'lakefdw_replace_branch'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION replace_branch(regclass, text, bigint, interval, int, interval) IS
  'moves a branch of a lake table to any snapshot, or changes its retention';

CREATE FUNCTION drop_branch(rel regclass, name text, if_exists boolean = false)
  RETURNS boolean
  AS 'MODULE_PATHNAME', 'lakefdw_drop_branch'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION drop_branch(regclass, text, boolean) IS
  'drops a branch of a lake table; its snapshots stay until they expire';

CREATE FUNCTION create_tag(rel regclass, INOUT name text,
    INOUT snapshot_id bigint = NULL, max_ref_age interval = NULL,
    if_not_exists boolean = false)
  AS 'MODULE_PATHNAME', 'lakefdw_create_tag'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION create_tag(regclass, text, bigint, interval, boolean) IS
  'gives a snapshot of a lake table a name';

CREATE FUNCTION replace_tag(rel regclass, INOUT name text,
    INOUT snapshot_id bigint = NULL, max_ref_age interval = NULL)
  AS 'MODULE_PATHNAME', 'lakefdw_replace_tag'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION replace_tag(regclass, text, bigint, interval) IS
  'gives the name of a tag to another snapshot, or changes its retention';

CREATE FUNCTION drop_tag(rel regclass, name text, if_exists boolean = false)
  RETURNS boolean
  AS 'MODULE_PATHNAME', 'lakefdw_drop_tag'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION drop_tag(regclass, text, boolean) IS
  'drops a tag of a lake table; its snapshot stays until it expires';

CREATE FUNCTION history_graph(rel regclass, format text = 'text',
    max_rows int = 200) RETURNS SETOF text
  AS 'MODULE_PATHNAME', 'lakefdw_history_graph'
  LANGUAGE C STABLE PARALLEL RESTRICTED ROWS 100;
COMMENT ON FUNCTION history_graph(regclass, text, int) IS
  'the snapshots of a lake table as a picture: branches, tags, what was rolled back';

CREATE FUNCTION ancestors_of(rel regclass, snapshot_id bigint = NULL,
    OUT snapshot_id bigint, OUT "timestamp" timestamptz)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_ancestors_of'
  LANGUAGE C STABLE PARALLEL RESTRICTED ROWS 100;
COMMENT ON FUNCTION ancestors_of(regclass, bigint) IS
  'a snapshot of a lake table, the current one unless told, and what it follows';

CREATE FUNCTION preview_rollback(rel regclass, snapshot_id bigint,
    OUT snapshot_id bigint, OUT committed_at timestamptz, OUT operation text,
    OUT files_added bigint, OUT files_removed bigint, OUT rows_added bigint,
    OUT rows_removed bigint)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_preview_rollback'
  LANGUAGE C STABLE PARALLEL RESTRICTED ROWS 100;
COMMENT ON FUNCTION preview_rollback(regclass, bigint) IS
  'the snapshots that a rollback to another one would take out of a lake table''s history';

--
-- Row-level changes between snapshots
--

CREATE FUNCTION changes(rel anyelement, from_snapshot bigint,
    to_snapshot bigint = NULL, identifier_columns text[] = NULL,
    net boolean = false)
  RETURNS TABLE(_change_type text, _change_ordinal int,
    _commit_snapshot_id bigint, "row" anyelement)
  AS 'MODULE_PATHNAME', 'lakefdw_changes'
  LANGUAGE C STABLE PARALLEL RESTRICTED ROWS 1000;
COMMENT ON FUNCTION changes(anyelement, bigint, bigint, text[], boolean) IS
  'rows that changed after one snapshot of a lake table, up to another: FROM lake.changes(NULL::t, 1, 2)';

-- The planner joins this function to a scan of the table.  ROWS 1 makes the
-- estimate for the join equal to the estimate for that scan.
CREATE FUNCTION change_parts(regclass, bigint, bigint, text[], boolean,
    OUT _change_type text, OUT _change_ordinal int,
    OUT _commit_snapshot_id bigint, OUT part bytea)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_change_parts'
  LANGUAGE C STABLE PARALLEL RESTRICTED ROWS 1;
COMMENT ON FUNCTION change_parts(regclass, bigint, bigint, text[], boolean) IS
  'what scans of lake.changes read; cannot be called';

CREATE FUNCTION create_changelog_view(rel regclass, changelog_view text,
    from_snapshot bigint, to_snapshot bigint = NULL,
    OUT changelog_view text)
  RETURNS text
  AS 'MODULE_PATHNAME', 'lakefdw_create_changelog_view'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION create_changelog_view(regclass, text, bigint, bigint) IS
  'makes a view of lake.changes with the table''s columns';

--
-- Snapshot expiration and orphan file removal
--

CREATE FUNCTION expire_snapshots(rel regclass, older_than timestamptz = NULL,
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
COMMENT ON FUNCTION expire_snapshots(regclass, timestamptz, int, bigint[], boolean) IS
  'lets old snapshots of a lake table go, and queues the files that nothing else needs';

CREATE FUNCTION remove_orphan_files(rel regclass,
    older_than timestamptz = NULL, location text = NULL,
    dry_run boolean = true)
  RETURNS TABLE (orphan_file_location text)
  AS 'MODULE_PATHNAME', 'lakefdw_remove_orphan_files'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION remove_orphan_files(regclass, timestamptz, text, boolean) IS
  'finds files in a lake table''s directory that no version of it has; queues them unless dry_run';

--
-- Commits to file catalogs, which are not atomic with PostgreSQL's commit
--

CREATE TABLE file_commits (
  server name NOT NULL,
  ident text NOT NULL,
  base_location text NOT NULL,
  snapshot_id bigint,
  xid xid8 NOT NULL,
  started_at timestamptz NOT NULL
);
COMMENT ON TABLE file_commits IS
  'transactions that may have committed to a table of a file catalog, and nowhere else';
COMMENT ON COLUMN file_commits.server IS
  'foreign server of the catalog';
COMMENT ON COLUMN file_commits.ident IS
  'the lake table, namespace.table';
COMMENT ON COLUMN file_commits.base_location IS
  'metadata file of the version before';
COMMENT ON COLUMN file_commits.snapshot_id IS
  'the current snapshot of the new version, if that is in the lake';
COMMENT ON COLUMN file_commits.xid IS
  'the transaction, as in the summary of its snapshots';
COMMENT ON COLUMN file_commits.started_at IS
  'when the version was about to be named';
