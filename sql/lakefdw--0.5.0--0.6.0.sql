-- Changes from version 0.5.0 to version 0.6.0

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION lakefdw UPDATE TO '0.6.0'" to load this file. \quit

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

-- Partitioned tables had statistics objects on this function, to load the library.
DO $$
DECLARE
  statistics pg_catalog.text;
BEGIN
  FOR statistics IN
    SELECT (pg_identify_object(classid, objid, 0)).identity FROM pg_catalog.pg_depend
    WHERE (classid, refclassid, refobjid) = ('pg_catalog.pg_statistic_ext'::regclass,
      'pg_catalog.pg_proc'::regclass, 'lake.lakefdw_load()'::regprocedure)
  LOOP
    EXECUTE format('DROP STATISTICS %s', statistics);
  END LOOP;
END
$$;
DROP FUNCTION lake.lakefdw_load(), lake.lakefdw_load_support(internal);

--
-- Functions that duplicated ALTER TABLE or a view
--

DROP FUNCTION lake.add_partition_field(regclass, text, text),
  lake.drop_partition_field(regclass, text), lake.set_sort_order(regclass, text);

ALTER FUNCTION lake.stat_get_commits() RENAME TO lakefdw_stat_get_commits;
ALTER FUNCTION lake.stat_get_io() RENAME TO lakefdw_stat_get_io;
ALTER FUNCTION lake.stat_get_progress() RENAME TO lakefdw_stat_get_progress;

-- The stored queries have the old names as aliases.
CREATE OR REPLACE VIEW lake.stat_commits AS
  SELECT scope, ident, commits, rebases, conflicts, cas_losses,
    lock_wait_ms_total, lock_wait_ms_max, retry_ms, bytes_rewritten
  FROM lake.lakefdw_stat_get_commits();
CREATE OR REPLACE VIEW lake.stat_io AS SELECT * FROM lake.lakefdw_stat_get_io();
CREATE OR REPLACE VIEW lake.stat_progress AS SELECT * FROM lake.lakefdw_stat_get_progress();

--
-- Functions with new arguments
--

-- Moves the signature of a new function to the old one of the same name, and drops the
-- new one.  The old function keeps its OID, and thus its privileges and the views that
-- call it.  Their stored calls stay valid as long as arguments with defaults and result
-- columns are only appended, which CREATE OR REPLACE does not allow.
CREATE PROCEDURE lake.lakefdw_replace(old_function regprocedure, new_name name = NULL)
LANGUAGE plpgsql AS $$
DECLARE
  f pg_catalog.pg_proc;
BEGIN
  SELECT p.* INTO STRICT f FROM pg_catalog.pg_proc p, pg_catalog.pg_proc o
  WHERE o.oid = old_function AND p.oid <> o.oid
    AND (p.pronamespace, p.proname) = (o.pronamespace, coalesce(new_name, o.proname))
    AND EXISTS (SELECT FROM pg_catalog.pg_depend
      WHERE (classid, objid, deptype) = (p.tableoid, p.oid, 'e'));
  EXECUTE format('DROP FUNCTION %s', f.oid::regprocedure);
  UPDATE pg_catalog.pg_proc
  SET (proname, pronargs, pronargdefaults, proargtypes, proallargtypes, proargmodes,
      proargnames, proargdefaults, proparallel) =
    (f.proname, f.pronargs, f.pronargdefaults, f.proargtypes, f.proallargtypes, f.proargmodes,
      f.proargnames, f.proargdefaults, f.proparallel)
  WHERE oid = old_function;
END
$$;

CREATE FUNCTION lake.publish_changes(rel regclass, wap_id text,
    force boolean = false,
    OUT source_snapshot_id bigint, OUT current_snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_publish_changes'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
CALL lake.lakefdw_replace('lake.publish_changes(regclass, text)');

CREATE FUNCTION lake.history_graph(rel regclass, format text = 'text',
    max_rows int = 200, summary_key text = NULL) RETURNS SETOF text
  AS 'MODULE_PATHNAME', 'lakefdw_history_graph'
  LANGUAGE C STABLE PARALLEL RESTRICTED ROWS 100;
CALL lake.lakefdw_replace('lake.history_graph(regclass, text, int)');

ALTER FUNCTION lake.table_health(regclass) RENAME TO lakefdw_old_health;
CREATE FUNCTION lake.table_health(rel regclass, OUT data_files bigint,
    OUT small_files bigint, OUT data_bytes bigint, OUT total_rows bigint,
    OUT delete_files bigint, OUT deleted_rows bigint, OUT equality_deletes bigint,
    OUT manifests bigint, OUT snapshots bigint, OUT metadata_bytes bigint,
    OUT history_bytes bigint, OUT maintenance_enabled boolean,
    OUT recommended_actions text[], OUT queued_files bigint, OUT queued_bytes bigint,
    OUT oldest_queued timestamptz, OUT deletion_blocked_by text,
    OUT maintenance_blocked_by text)
  AS 'MODULE_PATHNAME', 'lakefdw_table_health'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
CALL lake.lakefdw_replace('lake.lakefdw_old_health(regclass)', 'table_health');

CREATE FUNCTION lake.changes(rel anyelement, from_snapshot bigint = NULL,
    to_snapshot bigint = NULL, identifier_columns text[] = NULL,
    net boolean = false,
    from_as_of timestamptz = NULL, from_ref text = NULL,
    to_as_of timestamptz = NULL, to_ref text = NULL)
  RETURNS TABLE(_change_type text, _change_ordinal int,
    _commit_snapshot_id bigint, "row" anyelement)
  AS 'MODULE_PATHNAME', 'lakefdw_changes'
  LANGUAGE C STABLE PARALLEL RESTRICTED ROWS 1000
  SUPPORT lake.lakefdw_call_support;
CALL lake.lakefdw_replace('lake.changes(anyelement, bigint, bigint, text[], boolean)');

CREATE FUNCTION lake.change_parts(rel regclass, from_snapshot bigint, to_snapshot bigint,
    identifier_columns text[], net boolean,
    from_as_of timestamptz, from_ref text, to_as_of timestamptz, to_ref text,
    OUT _change_type text, OUT _change_ordinal int,
    OUT _commit_snapshot_id bigint, OUT part bytea)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_change_parts'
  LANGUAGE C STABLE PARALLEL RESTRICTED ROWS 1;
CALL lake.lakefdw_replace('lake.change_parts(regclass, bigint, bigint, text[], boolean)');

CREATE FUNCTION lake.create_changelog_view(rel regclass, changelog_view text,
    from_snapshot bigint = NULL, to_snapshot bigint = NULL,
    from_as_of timestamptz = NULL, from_ref text = NULL,
    to_as_of timestamptz = NULL, to_ref text = NULL,
    OUT changelog_view text)
  RETURNS text
  AS 'MODULE_PATHNAME', 'lakefdw_create_changelog_view'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
CALL lake.lakefdw_replace('lake.create_changelog_view(regclass, text, bigint, bigint)');

CREATE FUNCTION lake.ancestors_of(rel regclass, snapshot_id bigint = NULL,
    snapshot bigint = NULL, as_of timestamptz = NULL, ref text = NULL,
    OUT snapshot_id bigint, OUT "timestamp" timestamptz)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_ancestors_of'
  LANGUAGE C STABLE PARALLEL RESTRICTED ROWS 100;
CALL lake.lakefdw_replace('lake.ancestors_of(regclass, bigint)');

CREATE FUNCTION lake.preview_rollback(rel regclass, snapshot_id bigint = NULL,
    snapshot bigint = NULL, as_of timestamptz = NULL, ref text = NULL,
    OUT snapshot_id bigint, OUT committed_at timestamptz, OUT operation text,
    OUT files_added bigint, OUT files_removed bigint, OUT rows_added bigint,
    OUT rows_removed bigint)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_preview_rollback'
  LANGUAGE C STABLE PARALLEL RESTRICTED ROWS 100;
CALL lake.lakefdw_replace('lake.preview_rollback(regclass, bigint)');

CREATE FUNCTION lake.rollback_to_snapshot(rel regclass, snapshot_id bigint = NULL,
    snapshot bigint = NULL, as_of timestamptz = NULL, ref text = NULL,
    OUT previous_snapshot_id bigint, OUT current_snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_rollback_to_snapshot'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
CALL lake.lakefdw_replace('lake.rollback_to_snapshot(regclass, bigint)');

CREATE FUNCTION lake.set_current_snapshot(rel regclass,
    snapshot_id bigint = NULL, ref text = NULL,
    snapshot bigint = NULL, as_of timestamptz = NULL,
    OUT previous_snapshot_id bigint, OUT current_snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_set_current_snapshot'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
CALL lake.lakefdw_replace('lake.set_current_snapshot(regclass, bigint, text)');

CREATE FUNCTION lake.revert_snapshot(rel regclass, snapshot_id bigint = NULL,
    through bigint = NULL, on_conflict text = 'error',
    snapshot bigint = NULL, as_of timestamptz = NULL, ref text = NULL,
    through_as_of timestamptz = NULL, through_ref text = NULL,
    OUT reverted_snapshot_id bigint, OUT rows_removed bigint, OUT rows_restored bigint,
    OUT rows_skipped bigint, OUT rows_matched bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_revert_snapshot'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
CALL lake.lakefdw_replace('lake.revert_snapshot(regclass, bigint)');
COMMENT ON FUNCTION lake.revert_snapshot(regclass, bigint, bigint, text,
    bigint, timestamptz, text, timestamptz, text) IS
  'undoes a commit or a range of commits to a lake table, keeping all later ones';

CREATE FUNCTION lake.cherrypick_snapshot(rel regclass, snapshot_id bigint = NULL,
    force boolean = false,
    snapshot bigint = NULL, as_of timestamptz = NULL, ref text = NULL,
    OUT source_snapshot_id bigint, OUT current_snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_cherrypick_snapshot'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
CALL lake.lakefdw_replace('lake.cherrypick_snapshot(regclass, bigint)');

CREATE FUNCTION lake.create_branch(rel regclass, INOUT name text,
    INOUT snapshot_id bigint = NULL, max_ref_age interval = NULL,
    min_snapshots_to_keep int = NULL, max_snapshot_age interval = NULL,
    if_not_exists boolean = false,
    snapshot bigint = NULL, as_of timestamptz = NULL, ref text = NULL)
  AS 'MODULE_PATHNAME', 'lakefdw_create_branch'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
CALL lake.lakefdw_replace('lake.create_branch(regclass, text, bigint, interval, int, interval, boolean)');

CREATE FUNCTION lake.replace_branch(rel regclass, INOUT name text,
    INOUT snapshot_id bigint = NULL, max_ref_age interval = NULL,
    min_snapshots_to_keep int = NULL, max_snapshot_age interval = NULL,
    snapshot bigint = NULL, as_of timestamptz = NULL, ref text = NULL)
  AS 'MODULE_PATHNAME', 'lakefdw_replace_branch'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
CALL lake.lakefdw_replace('lake.replace_branch(regclass, text, bigint, interval, int, interval)');

CREATE FUNCTION lake.create_tag(rel regclass, INOUT name text,
    INOUT snapshot_id bigint = NULL, max_ref_age interval = NULL,
    if_not_exists boolean = false,
    snapshot bigint = NULL, as_of timestamptz = NULL, ref text = NULL)
  AS 'MODULE_PATHNAME', 'lakefdw_create_tag'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
CALL lake.lakefdw_replace('lake.create_tag(regclass, text, bigint, interval, boolean)');

CREATE FUNCTION lake.replace_tag(rel regclass, INOUT name text,
    INOUT snapshot_id bigint = NULL, max_ref_age interval = NULL,
    snapshot bigint = NULL, as_of timestamptz = NULL, ref text = NULL)
  AS 'MODULE_PATHNAME', 'lakefdw_replace_tag'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
CALL lake.lakefdw_replace('lake.replace_tag(regclass, text, bigint, interval)');

DROP PROCEDURE lake.lakefdw_replace;

--
-- New functions
--

CREATE FUNCTION lake.check_server(server name, write boolean = false, namespace text = NULL)
  RETURNS TABLE (step text, result text, detail text, remedy text)
  AS 'MODULE_PATHNAME', 'lakefdw_check_server' LANGUAGE C ROWS 9;
COMMENT ON FUNCTION lake.check_server(name, boolean, text) IS
  'tries the operations of a server''s catalog and storage, and explains failures';

CREATE FUNCTION lake.sync_namespace(server name, namespace text, local_schema name = NULL)
  RETURNS TABLE (table_name text, action text, column_name text, detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_sync_namespace' LANGUAGE C;
COMMENT ON FUNCTION lake.sync_namespace(name, text, name) IS
  'creates, alters and drops the foreign tables of a schema to follow a namespace';

CREATE FUNCTION lake.lakefdw_table_summary(rel regclass, OUT rows bigint, OUT size bigint,
    OUT partitioning text, OUT last_commit timestamptz, OUT snapshot_id bigint, OUT error text)
  AS 'MODULE_PATHNAME' LANGUAGE C STRICT VOLATILE PARALLEL UNSAFE COST 1000;
COMMENT ON FUNCTION lake.lakefdw_table_summary(regclass) IS
  'internal: the columns of table_list that come from a table''s metadata';

-- No table is opened needlessly.  DISTINCT keeps the planner from calling the function
-- before all conditions on the catalogs have been applied.  GROUP BY () lets it remove
-- the join from a query that uses none of the function's columns.
CREATE VIEW lake.table_list AS
  SELECT t.*, (m.summary).*
  FROM (SELECT DISTINCT c.oid::regclass AS rel, n.nspname AS schema_name,
      c.relname AS table_name, s.srvname AS server,
      coalesce((SELECT option_value FROM pg_options_to_table(f.ftoptions)
        WHERE option_name = 'format'), 'iceberg') AS format
    FROM pg_catalog.pg_foreign_table f
      JOIN pg_catalog.pg_class c ON c.oid = f.ftrelid
      JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
      JOIN pg_catalog.pg_foreign_server s ON s.oid = f.ftserver
      JOIN pg_catalog.pg_foreign_data_wrapper w ON w.oid = s.srvfdw
    WHERE w.fdwhandler = 'lake.lakefdw_handler'::regproc AND NOT pg_is_other_temp_schema(n.oid)
      AND has_schema_privilege(n.oid, 'USAGE') AND has_any_column_privilege(c.oid, 'SELECT')) t
    LEFT JOIN LATERAL (SELECT lake.lakefdw_table_summary(t.rel) GROUP BY ()) m (summary) ON true;
COMMENT ON VIEW lake.table_list IS
  'lake tables with their rows, size, partitioning and last commit';

--
-- Recorded directories
--

-- The tables of a schema-only dump, until their first commit.  The row that a dump's data
-- adds to catalog_identity voids those with a relid.
CREATE TABLE lake.table_placeholders (
  catalog_name text COLLATE "C" NOT NULL,
  table_namespace text COLLATE "C" NOT NULL,
  table_name text COLLATE "C" NOT NULL,
  relid oid NOT NULL,
  metadata_location text NOT NULL,
  metadata text NOT NULL
);
COMMENT ON TABLE lake.table_placeholders IS
  'internal: empty tables of the hosted catalog that have no files yet';
CREATE INDEX table_placeholders_name
  ON lake.table_placeholders (catalog_name, table_namespace, table_name);
SELECT pg_extension_config_dump('lake.table_placeholders', 'WHERE false UNION ALL
  SELECT catalog_name, table_namespace, table_name, 0::oid, metadata_location, metadata
  FROM lake.table_placeholders WHERE relid = 0 OR (SELECT count(*) FROM lake.catalog_identity) = 1');

-- Cleanup deletes files only in the directories that are recorded here.  The rows
-- hold names instead of OIDs, so that they can be restored in any order.
CREATE TABLE lake.table_directories (
  server name NOT NULL,
  table_namespace text COLLATE "C" NOT NULL,
  table_name text COLLATE "C" NOT NULL,
  directory text COLLATE "C" NOT NULL,
  kind text NOT NULL CHECK (kind IN ('owned', 'registered', 'borrowed', 'read')),
  path_map text,
  route text
);
COMMENT ON TABLE lake.table_directories IS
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
  'owned or registered if the table may delete files there, otherwise borrowed or read';
COMMENT ON COLUMN lake.table_directories.path_map IS
  'option path_map of the foreign table';
COMMENT ON COLUMN lake.table_directories.route IS
  'digest of the endpoints through which the server has listed the directory';
CREATE INDEX table_directories_path ON lake.table_directories (directory);
CREATE INDEX table_directories_name ON lake.table_directories (table_namespace, table_name);
SELECT pg_extension_config_dump('lake.table_directories', '');

-- The owner of the database must be able to restore a dump, but may speak only for
-- its own servers.  Whether those can access a directory is checked when it matters.
CREATE FUNCTION lake.lakefdw_check_directory() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF (SELECT rolsuper FROM pg_roles WHERE rolname = current_user) THEN
    RETURN NEW;
  END IF;
  IF NOT EXISTS (SELECT FROM pg_foreign_server WHERE srvname = NEW.server AND pg_has_role(srvowner, 'USAGE')) THEN
    RETURN NULL;
  END IF;
  NEW.route = NULL;
  NEW.path_map = NULL;
  RETURN NEW;
END
$$;
COMMENT ON FUNCTION lake.lakefdw_check_directory() IS
  'internal: discards rows of table_directories for the servers of other roles';
CREATE TRIGGER check_directory BEFORE INSERT ON lake.table_directories
  FOR EACH ROW EXECUTE FUNCTION lake.lakefdw_check_directory();

ALTER TABLE lake.deletion_queue ADD size bigint, ADD written_at timestamptz,
  ADD table_namespace text, ADD table_name text;
DROP INDEX lake.deletion_queue_metadata;
CREATE INDEX deletion_queue_metadata
  ON lake.deletion_queue (table_uuid COLLATE "C", is_redundant, queued_at);
COMMENT ON COLUMN lake.deletion_queue.size IS
  'size of the file in bytes, if known; an estimate for a superseded metadata file';
COMMENT ON COLUMN lake.deletion_queue.written_at IS
  'time when a superseded metadata file was written';
COMMENT ON COLUMN lake.deletion_queue.table_namespace IS
  'namespace of the table when the file was queued';
COMMENT ON COLUMN lake.deletion_queue.table_name IS
  'name of the table when the file was queued';
COMMENT ON COLUMN lake.deletion_queue.table_location IS
  'recorded directory of the table that contains the file';
COMMENT ON COLUMN lake.catalog_identity.predecessors IS
  'unused; allows restoring the dumps of earlier versions';

--
-- Mirrors
--

-- Rows are only added and deleted.  A mirror's state is their sum.
CREATE TABLE lake.mirror_state (
  mirror name NOT NULL,
  refresh bigint,
  stale_since timestamptz,
  changes bigint NOT NULL,
  -- A refresh runs this SQL, so pg_write_all_data must not be enough to store it.
  stale text CHECK (stale IS NULL OR pg_catalog.has_table_privilege(tableoid, 'TRIGGER')),
  boundary timestamptz,
  drops bigint,
  resume_at timestamptz,
  expired_at timestamptz
) WITH (autovacuum_vacuum_scale_factor = 0);
COMMENT ON TABLE lake.mirror_state IS
  'internal: the last refresh of each mirror, and the rows that it must copy again';
CREATE INDEX mirror_state_mirror ON lake.mirror_state (mirror);
SELECT pg_extension_config_dump('lake.mirror_state', '');

CREATE FUNCTION lake.lakefdw_mirror_change() RETURNS trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake.lakefdw_mirror_change() IS
  'internal: queues a change of a mirrored table';

CREATE FUNCTION lake.lakefdw_mirror_link() RETURNS trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake.lakefdw_mirror_link() IS
  'internal: marks the triggers that link the queue of a mirror to its tables';

CREATE FUNCTION lake.lakefdw_follow_source() RETURNS event_trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake.lakefdw_follow_source() IS
  'internal: makes mirrors follow DDL on their sources';

CREATE EVENT TRIGGER "!lakefdw_mirror_start" ON ddl_command_start
  WHEN TAG IN ('ALTER TABLE', 'CREATE TRIGGER', 'DROP TABLE', 'DROP SCHEMA', 'DROP OWNED')
  EXECUTE FUNCTION lake.lakefdw_follow_source();
ALTER EVENT TRIGGER "!lakefdw_mirror_start" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_mirror_start" IS
  'locks mirrors before their sources, and notes the partitions that leave them';

CREATE EVENT TRIGGER "!lakefdw_mirror_end" ON ddl_command_end
  WHEN TAG IN ('ALTER TABLE', 'ALTER FOREIGN TABLE', 'ALTER VIEW', 'ALTER MATERIALIZED VIEW',
    'ALTER INDEX', 'ALTER TRIGGER', 'ALTER TYPE', 'CREATE TABLE', 'CREATE FOREIGN TABLE',
    'CREATE SCHEMA')
  EXECUTE FUNCTION lake.lakefdw_follow_source();
ALTER EVENT TRIGGER "!lakefdw_mirror_end" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_mirror_end" IS
  'makes mirrors follow CREATE and ALTER commands';

CREATE EVENT TRIGGER "!lakefdw_mirror_drop" ON sql_drop
  EXECUTE FUNCTION lake.lakefdw_follow_source();
ALTER EVENT TRIGGER "!lakefdw_mirror_drop" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_mirror_drop" IS
  'makes mirrors follow DROP commands';

CREATE FUNCTION lake.mirror(source regclass, server name = NULL, options jsonb = '{}',
    name text = NULL) RETURNS regclass
  AS 'MODULE_PATHNAME', 'lakefdw_mirror'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.mirror(regclass, name, jsonb, text) IS
  'creates a lake table that follows the changes of a table';

CREATE FUNCTION lake.drop_mirror(rel regclass) RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_drop_mirror'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.drop_mirror(regclass) IS
  'stops mirroring a table, and keeps the lake table';

CREATE FUNCTION lake.set_tiering(source regclass, "column" name, keep_local interval = NULL,
    keep_lake interval = NULL) RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_set_tiering'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.set_tiering(regclass, name, interval, interval) IS
  'sets how long the rows of a mirrored table stay in the table and in the lake';

CREATE PROCEDURE lake.refresh_mirrors(rel regclass = NULL)
  AS 'MODULE_PATHNAME', 'lakefdw_refresh_mirrors' LANGUAGE C;
COMMENT ON PROCEDURE lake.refresh_mirrors(regclass) IS
  'applies the queued changes of mirrored tables to their lake tables';

CREATE TABLE lake.mirror_trouble (
  queue oid NOT NULL,
  failures integer NOT NULL,
  is_slow boolean NOT NULL,
  rejected_rows bigint NOT NULL,
  retry_at timestamptz NOT NULL,
  message text
);
COMMENT ON TABLE lake.mirror_trouble IS
  'internal: the mirrors whose last refresh failed, took long or rejected rows';
-- Messages can contain values that row-level security hides from pg_read_all_data.
ALTER TABLE lake.mirror_trouble ENABLE ROW LEVEL SECURITY;

CREATE FUNCTION lake.lakefdw_mirror_list(OUT source regclass, OUT mirror regclass, OUT state text,
    OUT queued_rows bigint, OUT lag interval, OUT last_error text,
    OUT tiering_boundary timestamptz) RETURNS SETOF record
  AS 'MODULE_PATHNAME' LANGUAGE C VOLATILE PARALLEL UNSAFE ROWS 10;
COMMENT ON FUNCTION lake.lakefdw_mirror_list() IS
  'internal: returns the rows of the view mirrors';

CREATE VIEW lake.mirrors AS SELECT * FROM lake.lakefdw_mirror_list();
COMMENT ON VIEW lake.mirrors IS
  'mirrored tables with their state, lag and last error';

--
-- Dumps by the owner of the database
--

-- The owner of the database must be able to dump it, but paths can contain
-- partition values of tables that it may not read.  pg_dump accepts neither views
-- nor row-level security, and its workers need SELECT on a whole table to lock it.
-- So it dumps a table that is always empty, together with the rows of a function.
-- On restore, a trigger diverts them to the queue.
CREATE TABLE lake.deletion_queue_dump (entry jsonb CONSTRAINT is_empty CHECK (false));
COMMENT ON TABLE lake.deletion_queue_dump IS
  'internal: stands in for deletion_queue in dumps';
ALTER TABLE lake.deletion_queue_dump REPLICA IDENTITY FULL;

CREATE FUNCTION lake.lakefdw_dump_queue() RETURNS SETOF jsonb
LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF has_table_privilege('lake.deletion_queue', 'SELECT') THEN
    RETURN QUERY SELECT to_jsonb(q) FROM lake.deletion_queue q;
  END IF;
END
$$;
COMMENT ON FUNCTION lake.lakefdw_dump_queue() IS
  'internal: the rows of deletion_queue that pg_dump saves for the current role';
SELECT pg_extension_config_dump('lake.deletion_queue_dump',
  'UNION ALL SELECT * FROM lake.lakefdw_dump_queue()');

CREATE FUNCTION lake.lakefdw_restore_queue() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  INSERT INTO lake.deletion_queue
  SELECT * FROM jsonb_populate_record(NULL::lake.deletion_queue, NEW.entry);
  RETURN NULL;
END
$$;
COMMENT ON FUNCTION lake.lakefdw_restore_queue() IS
  'internal: adds a row of a dump to deletion_queue';
CREATE TRIGGER restore_queue BEFORE INSERT ON lake.deletion_queue_dump
  FOR EACH ROW EXECUTE FUNCTION lake.lakefdw_restore_queue();
ALTER TABLE lake.deletion_queue_dump ENABLE ALWAYS TRIGGER restore_queue;

-- ALTER EXTENSION DROP and ADD would record users' privileges as the extension's own.
UPDATE pg_catalog.pg_extension SET (extconfig, extcondition) =
  (SELECT array_agg(config), array_agg(condition)
   FROM unnest(extconfig, extcondition) u (config, condition)
   WHERE config <> 'lake.deletion_queue'::regclass)
WHERE extname = 'lakefdw';

-- The updating role's default privileges must not apply.
DO $$
DECLARE
  grantee pg_catalog.text;
BEGIN
  FOR grantee IN
    SELECT DISTINCT CASE WHEN a.grantee = 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END
    FROM pg_catalog.pg_class c, aclexplode(c.relacl) a
    WHERE c.oid IN ('lake.deletion_queue_dump'::regclass, 'lake.table_directories'::regclass,
      'lake.table_placeholders'::regclass, 'lake.table_list'::regclass,
      'lake.mirror_state'::regclass, 'lake.mirror_trouble'::regclass, 'lake.mirrors'::regclass)
      AND a.grantee <> c.relowner
  LOOP
    EXECUTE format('REVOKE ALL ON lake.deletion_queue_dump, lake.table_directories, lake.table_placeholders, lake.table_list, lake.mirror_state, lake.mirror_trouble, lake.mirrors FROM %s',
      grantee);
  END LOOP;
END
$$;
GRANT SELECT ON lake.table_list, lake.mirrors TO PUBLIC;

-- The owner of the database may insert rows in order to restore a dump.  Such a
-- row must never count as a claim, which could enable deletion in a copy.
CREATE FUNCTION lake.lakefdw_void_claim() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF NOT has_table_privilege(TG_RELID, 'UPDATE') THEN
    NEW.claimed_by := '0';
  END IF;
  RETURN NEW;
END
$$;
COMMENT ON FUNCTION lake.lakefdw_void_claim() IS
  'internal: keeps the owner of the database from claiming the catalog';
CREATE TRIGGER void_claim BEFORE INSERT ON lake.catalog_identity
  FOR EACH ROW EXECUTE FUNCTION lake.lakefdw_void_claim();
ALTER TABLE lake.catalog_identity ENABLE ALWAYS TRIGGER void_claim;

-- For pg_dump by the owner of the database.  Its restore must also add the row
-- that identifies the result as a copy.
GRANT EXECUTE ON FUNCTION lake.lakefdw_dump_queue() TO PUBLIC;
GRANT SELECT ON lake.deletion_queue_dump TO PUBLIC;
GRANT INSERT ON lake.deletion_queue_dump TO pg_database_owner;
GRANT SELECT, INSERT ON lake.catalog_identity, lake.table_directories TO pg_database_owner;
GRANT SELECT ON lake.table_placeholders, lake.mirror_state TO pg_database_owner;

-- Users who had a JDBC catalog before the extension may have dropped these tables.
DO $$
DECLARE
  rel pg_catalog.regclass;
BEGIN
  FOR rel IN
    SELECT c.oid FROM pg_catalog.pg_extension e JOIN pg_catalog.pg_class c ON c.oid = ANY (e.extconfig)
    WHERE e.extname = 'lakefdw' AND c.relname IN ('iceberg_tables', 'iceberg_namespace_properties')
  LOOP
    EXECUTE format('GRANT SELECT ON %s TO pg_database_owner', rel);
  END LOOP;
END
$$;

-- GRANT has recorded all privileges on these tables as the extension's own, and
-- pg_dump would omit those that users had granted.
WITH corrected AS (
  UPDATE pg_catalog.pg_init_privs p
  SET initprivs = acldefault('r', c.relowner) ||
    format('pg_database_owner=%s/%s', CASE c.relname WHEN 'catalog_identity' THEN 'ar' ELSE 'r' END,
      c.relowner::regrole)::aclitem
  FROM pg_catalog.pg_extension e JOIN pg_catalog.pg_class c ON c.oid = ANY (e.extconfig)
  WHERE e.extname = 'lakefdw' AND (p.classoid, p.objoid) = (c.tableoid, c.oid)
    AND p.objsubid = 0 AND c.relname NOT IN ('deletion_queue_dump', 'table_directories', 'table_placeholders', 'mirror_state')
  RETURNING p.classoid, p.objoid, c.relowner)
DELETE FROM pg_catalog.pg_shdepend d USING corrected c
WHERE (d.classid, d.objid, d.deptype) = (c.classoid, c.objoid, 'i') AND d.refobjid <> c.relowner
  AND d.dbid = (SELECT oid FROM pg_catalog.pg_database WHERE datname = current_database());

--
-- Logical replication
--

-- The rows of the following tables are meaningful only in this database.  The
-- library writes them so that they are not decoded.  An administrator's commands
-- are, and need a replica identity.  A subscriber discards those changes and the
-- initial copy.  It does keep that of catalog_identity, which tells it that the
-- catalog belongs to the publisher.
CREATE FUNCTION lake.lakefdw_discard_row() RETURNS trigger
  AS 'BEGIN RETURN NULL; END' LANGUAGE plpgsql;
COMMENT ON FUNCTION lake.lakefdw_discard_row() IS
  'internal: keeps a subscription from copying rows that concern only the publisher';

DO $$
DECLARE
  name pg_catalog.text;
BEGIN
  FOREACH name IN ARRAY '{commit_intents,deletion_queue,maintenance_runs,maintenance_schedule,mirror_state,mirror_trouble,table_directories,table_placeholders}'::text[]
  LOOP
    EXECUTE format('CREATE TRIGGER discard_row BEFORE INSERT OR UPDATE OR DELETE ON lake.%I
      FOR EACH ROW EXECUTE FUNCTION lake.lakefdw_discard_row()', name);
    EXECUTE format('ALTER TABLE lake.%I REPLICA IDENTITY FULL, ENABLE REPLICA TRIGGER discard_row', name);
  END LOOP;
END
$$;

-- The view is replaced, not dropped, to keep its privileges and dependent objects.
CREATE OR REPLACE VIEW lake.maintenance_log AS
  SELECT id, started_at, duration, NULL::regclass AS rel, name, NULL::regrole AS run_as, automatic,
    action, status, processed, sqlstate, message
  FROM lake.maintenance_runs;
ALTER TABLE lake.maintenance_runs ALTER rel TYPE oid, ALTER run_as TYPE oid;
CREATE OR REPLACE VIEW lake.maintenance_log WITH (security_barrier) AS
  SELECT id, started_at, duration, rel::regclass, name, run_as::regrole, automatic,
    action, status, processed, sqlstate,
    CASE WHEN pg_has_role(run_as, 'USAGE') THEN message END AS message
  FROM lake.maintenance_runs
  WHERE pg_has_role(run_as, 'USAGE') OR pg_has_role('pg_read_all_stats'::name, 'USAGE');

CREATE FUNCTION lake.lakefdw_files_support(internal) RETURNS internal
  AS 'MODULE_PATHNAME' LANGUAGE C STRICT;
COMMENT ON FUNCTION lake.lakefdw_files_support(internal) IS
  'planner support for lake.files and similar functions';

ALTER FUNCTION lake.files(regclass, bigint, timestamptz, text)
  SUPPORT lake.lakefdw_files_support;
ALTER FUNCTION lake.data_files(regclass, bigint, timestamptz, text)
  SUPPORT lake.lakefdw_files_support;
ALTER FUNCTION lake.delete_files(regclass, bigint, timestamptz, text)
  SUPPORT lake.lakefdw_files_support;
ALTER FUNCTION lake.entries(regclass, bigint, timestamptz, text)
  SUPPORT lake.lakefdw_files_support;

-- These event triggers must fire before those of users.
DROP EVENT TRIGGER lakefdw_ddl_end;
DROP EVENT TRIGGER lakefdw_alter;
ALTER EVENT TRIGGER lakefdw_drop RENAME TO "!lakefdw_drop";
CREATE EVENT TRIGGER "!lakefdw_ddl_end" ON ddl_command_end
  WHEN TAG IN ('CREATE FOREIGN TABLE', 'CREATE TABLE', 'CREATE SCHEMA',
    'ALTER FOREIGN TABLE', 'ALTER TABLE', 'ALTER TYPE', 'ALTER VIEW',
    'ALTER MATERIALIZED VIEW', 'ALTER SERVER', 'COMMENT',
    'ALTER DOMAIN', 'CREATE SERVER')
  EXECUTE FUNCTION lake.lakefdw_ddl_end();
ALTER EVENT TRIGGER "!lakefdw_ddl_end" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_ddl_end" IS
  'checks CREATE, ALTER and COMMENT commands, and applies them to lake tables';

CREATE FUNCTION lake.lakefdw_follow_table() RETURNS event_trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake.lakefdw_follow_table() IS
  'renames and drops the lake tables of managed foreign tables';

-- ALTER INDEX can rename any relation.
CREATE EVENT TRIGGER "!lakefdw_follow_rename" ON ddl_command_end
  WHEN TAG IN ('ALTER TABLE', 'ALTER FOREIGN TABLE', 'ALTER INDEX', 'ALTER SCHEMA')
  EXECUTE FUNCTION lake.lakefdw_follow_table();
ALTER EVENT TRIGGER "!lakefdw_follow_rename" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_follow_rename" IS
  'renames the lake tables of managed foreign tables';

CREATE EVENT TRIGGER "!lakefdw_follow_drop" ON sql_drop
  EXECUTE FUNCTION lake.lakefdw_follow_table();
ALTER EVENT TRIGGER "!lakefdw_follow_drop" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_follow_drop" IS
  'drops the lake tables of managed foreign tables';

--
-- CREATE TABLE ... USING iceberg
--

-- No relation has this access method, because a hook creates a foreign table instead.
CREATE FUNCTION lake.lakefdw_table_handler(internal) RETURNS table_am_handler
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake.lakefdw_table_handler(internal) IS
  'rejects the uses of access methods iceberg and delta that cannot create a lake table';

CREATE ACCESS METHOD iceberg TYPE TABLE HANDLER lake.lakefdw_table_handler;
COMMENT ON ACCESS METHOD iceberg IS 'creates a lakefdw foreign table and its Iceberg table';

CREATE ACCESS METHOD delta TYPE TABLE HANDLER lake.lakefdw_table_handler;
COMMENT ON ACCESS METHOD delta IS 'creates a lakefdw foreign table and its Delta table';

CREATE FUNCTION lake.lakefdw_alter_start() RETURNS event_trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake.lakefdw_alter_start() IS
  'lets ALTER COLUMN TYPE with USING reach lake foreign tables';

CREATE EVENT TRIGGER lakefdw_alter_start ON ddl_command_start
  WHEN TAG IN ('ALTER TABLE', 'ALTER FOREIGN TABLE', 'DROP TABLE')
  EXECUTE FUNCTION lake.lakefdw_alter_start();
ALTER EVENT TRIGGER lakefdw_alter_start ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER lakefdw_alter_start IS
  'takes the USING clauses that PostgreSQL rejects for foreign tables, and reports commands that need preloading';

--
-- Existing tables
--

-- ALTER SERVER would validate the other options too.
UPDATE pg_catalog.pg_foreign_server s
SET srvoptions = (SELECT array_agg(o) FROM unnest(srvoptions) o WHERE NOT starts_with(o, 'ignore_unreadable='))
FROM pg_catalog.pg_foreign_data_wrapper w
WHERE w.oid = s.srvfdw AND w.fdwhandler = 'lake.lakefdw_handler'::regproc
  AND EXISTS (SELECT FROM unnest(srvoptions) o WHERE starts_with(o, 'ignore_unreadable='));

-- ALTER FOREIGN TABLE would open the lake table.  A time gets a zone, or each reader could
-- choose the version by setting TimeZone.
UPDATE pg_catalog.pg_foreign_table t
SET ftoptions = ARRAY(
  SELECT CASE WHEN moment IS NULL THEN regexp_replace(o, '^snapshot_id=', 'snapshot=')
    WHEN moment ~ '^[0-9]+$' THEN 'as_of=' || moment
    ELSE 'as_of=' || (to_json(moment::timestamptz) #>> '{}') END
  FROM unnest(ftoptions) o, substring(o, '^as_of_timestamp=(.*)') moment)
FROM pg_catalog.pg_foreign_server s, pg_catalog.pg_foreign_data_wrapper w
WHERE s.oid = t.ftserver AND w.oid = s.srvfdw AND w.fdwhandler = 'lake.lakefdw_handler'::regproc
  AND EXISTS (SELECT FROM unnest(ftoptions) o WHERE o ~ '^(snapshot_id|as_of_timestamp)=');

-- This also drops the queued files that are outside the recorded directories.  Version
-- 0.5.0 queued those on the word of a metadata file.
CREATE PROCEDURE lake.lakefdw_record_directories()
  AS 'MODULE_PATHNAME' LANGUAGE C;
CALL lake.lakefdw_record_directories();
DROP PROCEDURE lake.lakefdw_record_directories();
