-- Changes from version 0.8.0 to version 0.9.0

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION lakefdw UPDATE TO '0.9.0'" to load this file. \quit

-- Names are never looked up in the extension's schema, which may have existed
-- before.  Always write "lake." in this script.
SET LOCAL search_path = pg_catalog, pg_temp;

-- A role that can create objects in the schema could capture the calls that superusers make later;
-- see the installation script.  This is the only update that replaces functions, so objects that
-- depend on those must go too.  The manual has the same query, to be run before the restart.
DO $$
DECLARE
  obstacles pg_catalog.text;
BEGIN
  SELECT string_agg(obstacle || ': ' || remedy, E'\n') INTO obstacles FROM (
    SELECT pg_describe_object(class, o.oid, 0) AS obstacle,
      'give it to a superuser, or drop it' AS remedy
    FROM (SELECT tableoid, oid, oid, nspowner FROM pg_namespace
          UNION ALL SELECT tableoid, oid, pronamespace, proowner FROM pg_proc
          UNION ALL SELECT tableoid, oid, oprnamespace, oprowner FROM pg_operator
          UNION ALL SELECT tableoid, oid, typnamespace, typowner FROM pg_type
                    WHERE typtype NOT IN ('b', 'c')) o (class, oid, schema, owner)
      JOIN pg_roles r ON r.oid = owner
    WHERE schema = 'lake'::regnamespace AND NOT rolsuper
    UNION
    SELECT 'CREATE on schema lake', 'revoke it from ' || coalesce(quote_ident(rolname), 'PUBLIC')
    FROM pg_namespace, aclexplode(nspacl) LEFT JOIN pg_roles r ON r.oid = grantee
    WHERE nspname = 'lake' AND privilege_type = 'CREATE' AND rolsuper IS NOT TRUE
    UNION
    SELECT pg_describe_object(class, oid, 0), 'rename it'
    FROM (SELECT tableoid, oid, relnamespace, relname FROM pg_class
          UNION ALL SELECT tableoid, oid, typnamespace, typname FROM pg_type WHERE typrelid = 0
          UNION ALL SELECT tableoid, oid, pronamespace, proname FROM pg_proc) o (class, oid, schema, name)
    WHERE schema = 'lake'::regnamespace AND name IN (
      'allow_directory', 'lakefdw_dump_state', 'release_catalog', 'revert_schema', 'rollback_schema',
      'saved_state', 'stop_tiering', 'sync_table', 'table_health_row')
    UNION
    SELECT replace(pg_describe_object(classid, objid, 0), 'rule _RETURN on ', ''),
      'drop it, and create it again afterwards'
    FROM pg_depend
    WHERE deptype = 'n' AND (refclassid, refobjid) IN (
        SELECT tableoid, oid FROM pg_class
        WHERE oid = ANY ('{lake.deletion_queue, lake.external_commits, lake.table_directories,
          lake.table_placeholders}'::regclass[])
        UNION ALL SELECT tableoid, oid FROM pg_type
        WHERE ARRAY[oid, typelem]::regtype[] &&
          '{lake.deletion_queue, lake.external_commits, lake.snapshot_holds, lake.table_directories,
            lake.table_placeholders}'
        UNION ALL SELECT tableoid, oid FROM pg_proc
        WHERE pronamespace IN ('lake'::regnamespace, 'lake_private'::regnamespace) AND proname IN (
          'cherrypick_snapshot', 'conflicts', 'create_branch', 'create_changelog_view', 'create_tag',
          'history', 'merge_branch', 'merge_schema', 'merge_table', 'overwrite',
          'overwrite_partitions', 'pins', 'preview_rollback', 'publish_changes', 'register_table',
          'replace_branch', 'replace_tag', 'resolve_commits', 'revert_snapshot',
          'rollback_to_snapshot', 'set_current_snapshot', 'set_tiering', 'table_health',
          'lakefdw_check_directory', 'lakefdw_check_origin', 'lakefdw_dump_mirrors',
          'lakefdw_dump_queue', 'lakefdw_restore_mirror', 'lakefdw_restore_queue'))
      AND (classid, objid) NOT IN (
        SELECT classid, objid FROM pg_depend JOIN pg_class c ON c.oid = refobjid
        WHERE refclassid = c.tableoid AND deptype IN ('a', 'i')
          AND relnamespace = 'lake'::regnamespace AND relname IN ('deletion_queue',
            'deletion_queue_dump', 'dropped_tables', 'external_commits',
            'mirror_dump', 'schema_origins', 'table_directories'))
    ORDER BY 1, 2) o;
  IF obstacles IS NOT NULL THEN
    RAISE object_not_in_prerequisite_state USING
      MESSAGE = 'cannot update extension "lakefdw" because other objects are in the way',
      DETAIL = obstacles;
  END IF;

  -- The old library does not have this setting.
  LOAD 'MODULE_PATHNAME';
  IF NOT EXISTS (SELECT FROM pg_settings WHERE name = 'lakefdw.commit_message') THEN
    RAISE object_not_in_prerequisite_state USING
      MESSAGE = 'cannot update extension "lakefdw" while its old library is loaded',
      HINT = 'Restart the server, or reconnect if the library is not preloaded.';
  END IF;
END
$$;

--
-- Internal objects move to lake_private
--

COMMENT ON SCHEMA lake_private IS 'internal: the state and the support functions of lakefdw';

ALTER FUNCTION lake.lakefdw_handler SET SCHEMA lake_private;
ALTER FUNCTION lake.lakefdw_validator SET SCHEMA lake_private;
ALTER FUNCTION lake.lakefdw_call_support SET SCHEMA lake_private;
ALTER FUNCTION lake.at_pin SET SCHEMA lake_private;
ALTER FUNCTION lake.change_parts SET SCHEMA lake_private;
ALTER FUNCTION lake.lakefdw_files_support SET SCHEMA lake_private;
ALTER FUNCTION lake.lakefdw_table_summary SET SCHEMA lake_private;
ALTER FUNCTION lake.lakefdw_void_claim SET SCHEMA lake_private;
ALTER FUNCTION lake.lakefdw_guard_entry SET SCHEMA lake_private;
ALTER FUNCTION lake.lakefdw_stat_get_commits SET SCHEMA lake_private;
ALTER FUNCTION lake.lakefdw_stat_get_io SET SCHEMA lake_private;
ALTER FUNCTION lake.lakefdw_stat_get_progress SET SCHEMA lake_private;
ALTER FUNCTION lake.lakefdw_follow_source SET SCHEMA lake_private;
ALTER FUNCTION lake.lakefdw_mirror_list SET SCHEMA lake_private;
ALTER FUNCTION lake.lakefdw_discard_row SET SCHEMA lake_private;
ALTER FUNCTION lake.lakefdw_ddl_end SET SCHEMA lake_private;
ALTER FUNCTION lake.lakefdw_rule_start SET SCHEMA lake_private;
ALTER FUNCTION lake.lakefdw_alter_start SET SCHEMA lake_private;
ALTER FUNCTION lake.lakefdw_collect_commands SET SCHEMA lake_private;
ALTER FUNCTION lake.lakefdw_follow_table SET SCHEMA lake_private;
ALTER FUNCTION lake.lakefdw_follow_schema SET SCHEMA lake_private;
ALTER FUNCTION lake.lakefdw_table_handler SET SCHEMA lake_private;

DROP TRIGGER check_directory ON lake.table_directories;
DROP TRIGGER check_origin ON lake.schema_origins;
DROP TRIGGER restore_queue ON lake.deletion_queue_dump;
DROP TRIGGER restore_mirror ON lake.mirror_dump;
DROP FUNCTION lake.lakefdw_check_directory, lake.lakefdw_check_origin, lake.lakefdw_dump_mirrors,
  lake.lakefdw_dump_queue, lake.lakefdw_restore_queue, lake_private.lakefdw_restore_mirror;

-- Dumps no longer name these tables.  Only leaving the extension takes a table off that list.
DO $$
DECLARE
  name pg_catalog.text;
BEGIN
  FOREACH name IN ARRAY
    '{deletion_queue_dump,mirror_dump,schema_origins,snapshot_holds,table_directories,table_placeholders}'::text[]
  LOOP
    EXECUTE format('ALTER EXTENSION lakefdw DROP TABLE lake.%I', name);
    EXECUTE format('ALTER EXTENSION lakefdw ADD TABLE lake.%I', name);
  END LOOP;
END
$$;

ALTER TABLE lake.deletion_queue RENAME TO queued_deletions;
DO $$
DECLARE
  name pg_catalog.text;
  attribute pg_catalog.name;
BEGIN
  FOREACH name IN ARRAY
    '{commit_intents,maintenance_runs,maintenance_schedule,queued_deletions,schema_origins,snapshot_holds,table_directories,table_placeholders}'::text[]
  LOOP
    EXECUTE format('ALTER TABLE lake.%I SET SCHEMA lake_private', name);
    EXECUTE format('ALTER TABLE lake_private.%I ENABLE ROW LEVEL SECURITY', name);
    CONTINUE WHEN name NOT IN ('queued_deletions', 'table_directories');
    FOR attribute IN SELECT attname FROM pg_catalog.pg_attribute
                     WHERE attrelid = ('lake_private.' || name)::regclass AND attnum > 0
    LOOP
      EXECUTE format('COMMENT ON COLUMN lake_private.%I.%I IS NULL', name, attribute);
    END LOOP;
  END LOOP;
END
$$;

COMMENT ON TABLE lake_private.table_directories IS 'internal: the rows of the view table_directories';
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

COMMENT ON TABLE lake_private.queued_deletions IS 'internal: the rows of the view deletion_queue';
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
  'time when a superseded metadata file was written';
COMMENT ON COLUMN lake.deletion_queue.table_namespace IS
  'namespace of the table when the file was queued';
COMMENT ON COLUMN lake.deletion_queue.table_name IS
  'name of the table when the file was queued';

--
-- Clones and dropped tables
--

-- Another role's table can have a clone's UUID, but not its directory.  Unlike an UPDATE, a rewrite
-- is not published, which would stall a subscriber that has another version.
ALTER TABLE lake_private.snapshot_holds ADD directory text,
  ADD id_ranges text NOT NULL DEFAULT '',
  ADD is_past boolean NOT NULL DEFAULT false,
  ADD merged_into bigint,
  ADD kept_until timestamptz;
DO $$
BEGIN
  IF to_regclass('lake.iceberg_tables') IS NULL THEN
    RETURN;
  END IF;
  EXECUTE format(
    'ALTER TABLE lake_private.snapshot_holds ALTER directory TYPE text USING %L::jsonb ->> holder_uuid',
    (SELECT jsonb_object_agg(table_uuid, regexp_replace(location, '(/[^/]*){2}$', ''))
     FROM (SELECT table_uuid, min(metadata_location) AS location
           FROM (SELECT table_uuid, metadata_location FROM lake_private.dropped_tables
                 UNION SELECT table_uuid, metadata_location FROM lake_private.managed_tables
                   JOIN lake.iceberg_tables USING (table_namespace, table_name)) candidates
           GROUP BY 1 HAVING count(*) = 1) holders
     WHERE table_uuid IN (SELECT holder_uuid FROM lake_private.snapshot_holds)));
END
$$;

CREATE OR REPLACE VIEW lake.clones WITH (security_barrier) AS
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

-- A clone used to belong to the role that made it.  We cannot tell whether that was intended.
DO $$
DECLARE
  clone record;
BEGIN
  FOR clone IN
    WITH tables AS (
      SELECT table_uuid, relid::regclass::text AS name, relowner AS owner
      FROM lake_private.managed_tables JOIN pg_catalog.pg_class ON oid = relid)
    SELECT c.name, c.owner, coalesce(s.name, h.source_name) AS source, source_owner
    FROM lake_private.snapshot_holds h JOIN tables c ON c.table_uuid = h.holder_uuid
      LEFT JOIN tables s ON s.table_uuid = h.source_uuid,
      coalesce(s.owner,
        (SELECT max(owner) FROM lake_private.dropped_tables WHERE table_uuid = h.source_uuid),
        (SELECT relowner FROM pg_catalog.pg_class
         WHERE relkind = 'f' AND oid::regclass::text = h.source_name)) source_owner
    WHERE source_owner IS DISTINCT FROM c.owner ORDER BY 1
  LOOP
    RAISE WARNING 'clone % belongs to role %, but its source % belongs to %',
      clone.name, clone.owner::regrole, clone.source,
      coalesce('role ' || clone.source_owner::regrole::text, 'an unknown role')
      USING DETAIL = 'Code in its definition can run as its owner, and it cannot be merged.',
        HINT = 'Drop the clone, or check its definition and give it to the owner of the source.';
  END LOOP;
END
$$;

--
-- Mirrors and vending
--

CREATE EVENT TRIGGER "!lakefdw_mirror_subscription" ON ddl_command_end
  WHEN TAG IN ('CREATE SUBSCRIPTION', 'ALTER SUBSCRIPTION')
  EXECUTE FUNCTION lake_private.lakefdw_follow_source();
ALTER EVENT TRIGGER "!lakefdw_mirror_subscription" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_mirror_subscription" IS
  'refuses subscriptions of tables that have keep_local';

DO $$
DECLARE
  source pg_catalog.regclass;
BEGIN
  FOR source IN
    SELECT m.source FROM lake_private.mirrors m
    WHERE m.keep_local IS NOT NULL AND EXISTS (
      SELECT FROM pg_catalog.pg_subscription_rel
      WHERE srrelid = m.source OR srrelid IN (
        SELECT relid FROM pg_partition_tree(m.source)
        UNION ALL
        SELECT relid FROM pg_partition_ancestors(m.source)))
  LOOP
    RAISE WARNING 'table % has both keep_local and a subscription, and no longer evicts rows', source
      USING DETAIL = 'The publisher''s changes to its cold rows are lost.',
        HINT = 'End tiering with lake.stop_tiering(), and then copy the table again.';
  END LOOP;
END
$$;

--
-- The audit trail, and earlier definitions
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

-- This is not dumped, since it has the OIDs of roles and other objects.  A row holds what was in
-- force before replaced_ms, or nulls if that is unknown.  schema_id is -1 if it has stayed the same.
CREATE UNLOGGED TABLE lake_private.past_definitions (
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

-- Nothing is known of the definitions before this update.  The table is unlogged meanwhile, so that
-- a publication of all tables does not get these rows.
INSERT INTO lake_private.past_definitions
SELECT srvname, table_uuid, floor(extract(epoch FROM clock_timestamp()) * 1000), -1
FROM lake_private.managed_tables JOIN pg_catalog.pg_foreign_table ON ftrelid = relid
  JOIN pg_catalog.pg_foreign_server s ON s.oid = ftserver
WHERE NOT is_by_path AND table_uuid <> '' AND relid NOT IN (SELECT target FROM lake_private.mirrors)
  AND NOT EXISTS (SELECT FROM pg_catalog.pg_options_to_table(srvoptions)
    WHERE option_name = 'catalog' AND option_value <> 'hosted');
ALTER TABLE lake_private.past_definitions SET LOGGED;

DO $$
DECLARE
  name pg_catalog.text;
BEGIN
  FOREACH name IN ARRAY '{history_events,past_definitions}'::text[]
  LOOP
    EXECUTE format('CREATE TRIGGER refuse_change BEFORE INSERT OR UPDATE OR DELETE
      ON lake_private.%I EXECUTE FUNCTION lake_private.lakefdw_refuse_change()', name);
    EXECUTE format('CREATE TRIGGER discard_row BEFORE INSERT OR UPDATE OR DELETE ON lake_private.%I
      FOR EACH ROW EXECUTE FUNCTION lake_private.lakefdw_discard_row()', name);
    EXECUTE format('ALTER TABLE lake_private.%I REPLICA IDENTITY FULL, ENABLE ROW LEVEL SECURITY,
      ENABLE REPLICA TRIGGER discard_row', name);
  END LOOP;
END
$$;

--
-- Dumps
--

ALTER TABLE lake.catalog_identity ADD dumped_version text;
COMMENT ON COLUMN lake.catalog_identity.dumped_version IS
  'for a restored row, the version of the extension that was dumped';
-- No further column may be added.  An older version could not restore the row, and would then
-- take the copy for the original.
SELECT pg_extension_config_dump('lake.catalog_identity', 'WHERE false UNION ALL
  SELECT system_identifier, database_oid, timeline, claimed_at, control_file, claimed_by,
    is_takeover, host_id, copied_from, predecessors, coalesce(dumped_version, extversion)
  FROM lake.catalog_identity, pg_catalog.pg_extension WHERE extname = ''lakefdw''');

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

-- Dumps of version 0.8.0 name these tables, among others.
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
-- Functions
--

ALTER FUNCTION lake.lock_table CALLED ON NULL INPUT;
ALTER FUNCTION lake.create_namespace CALLED ON NULL INPUT;

ALTER FUNCTION lake.sync_schema RENAME TO sync_table;
CREATE OR REPLACE FUNCTION lake.sync_table(rel regclass, add_columns boolean = true,
    drop_columns boolean = false)
  RETURNS TABLE (action text, column_name text, detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_sync_table' LANGUAGE C;
COMMENT ON FUNCTION lake.sync_table(regclass, boolean, boolean) IS
  'alters a foreign table to follow the schema of its lake table';

-- These get other arguments or results.  They are dropped below, once their successors have their
-- privileges.
ALTER FUNCTION lake.cherrypick_snapshot SET SCHEMA lake_private;
ALTER FUNCTION lake.conflicts SET SCHEMA lake_private;
ALTER FUNCTION lake.create_branch SET SCHEMA lake_private;
ALTER FUNCTION lake.create_changelog_view SET SCHEMA lake_private;
ALTER FUNCTION lake.create_tag SET SCHEMA lake_private;
ALTER FUNCTION lake.history SET SCHEMA lake_private;
ALTER FUNCTION lake.merge_branch SET SCHEMA lake_private;
ALTER FUNCTION lake.merge_schema SET SCHEMA lake_private;
ALTER FUNCTION lake.merge_table SET SCHEMA lake_private;
ALTER FUNCTION lake.overwrite SET SCHEMA lake_private;
ALTER FUNCTION lake.overwrite_partitions SET SCHEMA lake_private;
ALTER FUNCTION lake.pins SET SCHEMA lake_private;
ALTER FUNCTION lake.preview_rollback SET SCHEMA lake_private;
ALTER FUNCTION lake.publish_changes SET SCHEMA lake_private;
ALTER FUNCTION lake.register_table SET SCHEMA lake_private;
ALTER FUNCTION lake.replace_branch SET SCHEMA lake_private;
ALTER FUNCTION lake.replace_tag SET SCHEMA lake_private;
ALTER FUNCTION lake.resolve_commits SET SCHEMA lake_private;
ALTER FUNCTION lake.revert_snapshot SET SCHEMA lake_private;
ALTER FUNCTION lake.rollback_to_snapshot SET SCHEMA lake_private;
ALTER FUNCTION lake.set_current_snapshot SET SCHEMA lake_private;
ALTER FUNCTION lake.set_tiering SET SCHEMA lake_private;
ALTER FUNCTION lake.table_health SET SCHEMA lake_private;
ALTER VIEW lake.external_commits SET SCHEMA lake_private;

-- A row with an empty base_location retracts an attempt that was rejected.
CREATE VIEW lake.external_commits AS
  SELECT server, ident, base_location, snapshot_id, xid, started_at, namespace, table_uuid, is_remote
  FROM lake_private.commit_intents i
  WHERE NOT EXISTS (SELECT FROM lake_private.commit_intents r
    WHERE r.xid = i.xid AND r.started_at = i.started_at AND r.base_location = '');
COMMENT ON VIEW lake.external_commits IS
  'commits to external catalogs that lake.resolve_commits() has yet to resolve';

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

CREATE FUNCTION lake.allow_directory(rel regclass, directory text, writable boolean = false)
  RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_allow_directory'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.allow_directory IS
  'lets a managed table use files outside its own directory';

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

CREATE FUNCTION lake.conflicts(rel anyelement, revert bigint = NULL, cherrypick bigint = NULL,
    through bigint = NULL, merge text = NULL, "into" text = NULL,
    ref text = NULL, through_ref text = NULL, operation text = NULL,
    since timestamptz = '-infinity', until timestamptz = 'infinity', committed_by text = 'public')
  RETURNS TABLE(base anyelement, current anyelement, incoming anyelement)
  AS 'MODULE_PATHNAME', 'lakefdw_conflicts'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.conflicts IS
  'lists the conflicting rows of a revert, cherry-pick or merge';

CREATE FUNCTION lake.create_branch(rel regclass, INOUT name text,
    snapshot bigint = NULL, max_ref_age interval = NULL,
    min_snapshots_to_keep int = NULL, max_snapshot_age interval = NULL,
    if_not_exists boolean = false,
    as_of timestamptz = NULL, ref text = NULL, OUT snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_create_branch'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.create_branch IS
  'creates a branch of a lake table';

CREATE FUNCTION lake.create_changelog_view(rel regclass, changelog_view text = NULL,
    options jsonb = '{}', compute_updates boolean = NULL, identifier_columns text[] = NULL,
    net_changes boolean = false, OUT changelog_view text)
  RETURNS text
  AS 'MODULE_PATHNAME', 'lakefdw_create_changelog_view'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.create_changelog_view IS
  'creates a view of lake.changes with the columns of the table';

CREATE FUNCTION lake.create_tag(rel regclass, INOUT name text,
    snapshot bigint = NULL, max_ref_age interval = NULL,
    if_not_exists boolean = false,
    as_of timestamptz = NULL, ref text = NULL, OUT snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_create_tag'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.create_tag IS
  'creates a tag of a lake table';

CREATE FUNCTION lake.history(rel regclass,
    OUT made_current_at timestamptz, OUT snapshot_id bigint,
    OUT parent_id bigint, OUT is_current_ancestor boolean,
    OUT operation text, OUT detail text, OUT committed_by text, OUT message text)
  RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_history'
  LANGUAGE C STABLE PARALLEL RESTRICTED STRICT ROWS 100;
COMMENT ON FUNCTION lake.history(regclass) IS
  'lists the commits, rollbacks and other changes of a lake table, with their authors';

CREATE FUNCTION lake.merge_branch(rel regclass, branch text, "into" text = 'main',
    on_conflict text = 'error', force boolean = false,
    OUT rel regclass, OUT previous_snapshot_id bigint, OUT current_snapshot_id bigint,
    OUT rows_added bigint, OUT rows_removed bigint, OUT rows_combined bigint,
    OUT conflicts bigint, OUT detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_merge_branch'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.merge_branch IS
  'applies the changes of one branch of a lake table to another';

CREATE FUNCTION lake.merge_schema(schema regnamespace, on_conflict text = 'error',
    force boolean = false)
  RETURNS TABLE (rel regclass, action text, previous_snapshot_id bigint,
    current_snapshot_id bigint, rows_added bigint, rows_removed bigint, rows_combined bigint,
    conflicts bigint, detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_merge_schema'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.merge_schema(regnamespace, text, boolean) IS
  'applies the changes of a cloned schema to its source';

CREATE FUNCTION lake.merge_table(rel regclass, on_conflict text = 'error', force boolean = false)
  RETURNS TABLE (rel regclass, action text, previous_snapshot_id bigint,
    current_snapshot_id bigint, rows_added bigint, rows_removed bigint, rows_combined bigint,
    conflicts bigint, detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_merge_table'
  LANGUAGE C VOLATILE PARALLEL UNSAFE ROWS 1;
COMMENT ON FUNCTION lake.merge_table(regclass, text, boolean) IS
  'applies the changes of a clone to its source';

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

CREATE FUNCTION lake.pins(OUT rel regclass, OUT catalog text, OUT ident text,
    OUT ref text, OUT snapshot_id bigint, OUT metadata_location text,
    OUT pinned_at timestamptz, OUT scope text, OUT staged_ops int)
    RETURNS SETOF record
  AS 'MODULE_PATHNAME', 'lakefdw_pins'
  LANGUAGE C STABLE PARALLEL RESTRICTED STRICT ROWS 10;
COMMENT ON FUNCTION lake.pins() IS
  'lists the table versions that this session is reading';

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

CREATE FUNCTION lake.register_table(server name, ident text,
    metadata_file text, OUT current_snapshot_id bigint,
    OUT total_records_count bigint, OUT total_data_files_count bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_register_table'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.register_table(name, text, text) IS
  'adds an existing table to a catalog, given its metadata file';

CREATE FUNCTION lake.release_catalog() RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_release_catalog'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.release_catalog() IS
  'declares that this database is a copy, which must not change lake tables';

CREATE FUNCTION lake.replace_branch(rel regclass, INOUT name text,
    snapshot bigint = NULL, max_ref_age interval = NULL,
    min_snapshots_to_keep int = NULL, max_snapshot_age interval = NULL,
    as_of timestamptz = NULL, ref text = NULL, OUT snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_replace_branch'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.replace_branch IS
  'moves a branch of a lake table to any snapshot, or changes its retention';

CREATE FUNCTION lake.replace_tag(rel regclass, INOUT name text,
    snapshot bigint = NULL, max_ref_age interval = NULL,
    as_of timestamptz = NULL, ref text = NULL, OUT snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_replace_tag'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.replace_tag IS
  'moves a tag to another snapshot or changes its retention';

CREATE FUNCTION lake.resolve_commits(server name = NULL, min_age interval = '1 hour')
  RETURNS TABLE (server name, ident text, xid xid8, snapshot_id bigint,
    outcome text)
  AS 'MODULE_PATHNAME', 'lakefdw_resolve_commits'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.resolve_commits(name, interval) IS
  'determines the outcome of the commits in lake.external_commits';

CREATE FUNCTION lake.revert_schema(schema regnamespace, since timestamptz,
    until timestamptz = 'infinity', committed_by text = 'public', on_conflict text = 'error')
  RETURNS TABLE (rel regclass, previous_snapshot_id bigint, current_snapshot_id bigint,
    rows_added bigint, rows_removed bigint, rows_combined bigint, conflicts bigint, detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_revert_schema'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.revert_schema IS
  'undoes the commits of a period to the lake tables of a schema, keeping all others';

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

CREATE FUNCTION lake.rollback_schema(schema regnamespace, as_of timestamptz,
    definition boolean = false)
  RETURNS TABLE (rel regclass, previous_snapshot_id bigint, current_snapshot_id bigint,
    rows_added bigint, rows_removed bigint, rows_combined bigint, conflicts bigint, detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_rollback_schema'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.rollback_schema IS
  'returns the lake tables of a schema to an earlier time';

CREATE FUNCTION lake.rollback_to_snapshot(rel regclass, snapshot_id bigint = NULL,
    snapshot bigint = NULL, as_of timestamptz = NULL, ref text = NULL, definition boolean = false,
    OUT previous_snapshot_id bigint, OUT current_snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_rollback_to_snapshot'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.rollback_to_snapshot IS
  'rolls a lake table back to an ancestor of its current snapshot';

CREATE FUNCTION lake.set_current_snapshot(rel regclass,
    snapshot_id bigint = NULL, ref text = NULL,
    snapshot bigint = NULL, as_of timestamptz = NULL, definition boolean = false,
    OUT previous_snapshot_id bigint, OUT current_snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_set_current_snapshot'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.set_current_snapshot IS
  'makes any snapshot, branch or tag of a lake table its current snapshot';

CREATE FUNCTION lake.set_tiering(source regclass, "column" name = NULL,
    keep_local interval = NULL, keep_lake interval = NULL, reset text[] = '{}',
    OUT rows_to_move bigint, OUT rows_to_delete bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_set_tiering'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.set_tiering IS
  'sets how long the rows of a mirrored table stay in the table and in the lake';

CREATE FUNCTION lake.stop_tiering(source regclass) RETURNS bigint
  AS 'MODULE_PATHNAME', 'lakefdw_stop_tiering'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.stop_tiering IS
  'moves the cold rows of a mirrored table back, and removes its tiering policy';

CREATE FUNCTION lake.table_health(rel regclass) RETURNS lake.table_health_row
  AS 'MODULE_PATHNAME', 'lakefdw_table_health'
  LANGUAGE C VOLATILE PARALLEL UNSAFE
  SUPPORT lake_private.lakefdw_files_support;
COMMENT ON FUNCTION lake.table_health(regclass) IS
  'reports the files of a lake table and the maintenance that it needs';

CREATE FUNCTION lake_private.lakefdw_table_format(rel regclass) RETURNS text
  AS 'MODULE_PATHNAME' LANGUAGE C STRICT VOLATILE PARALLEL UNSAFE COST 1000;
COMMENT ON FUNCTION lake_private.lakefdw_table_format(regclass) IS
  'internal: the column format of table_list, for a catalog that has several';

CREATE OR REPLACE VIEW lake.table_list AS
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

--
-- Privileges
--

-- Only EXECUTE guards these functions now.  An earlier grant was not meant to allow them.
DO $$
DECLARE
  func pg_catalog.regprocedure;
  grantee pg_catalog.text;
BEGIN
  FOR func, grantee IN
    SELECT DISTINCT p.oid, CASE WHEN a.grantee = 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END
    FROM pg_catalog.pg_proc p, aclexplode(coalesce(proacl, acldefault('f', proowner))) a
    WHERE p.oid IN ('lake.claim_catalog()'::regprocedure, 'lake.release_catalog()'::regprocedure,
                    'lake_private.lakefdw_guard_entry()'::regprocedure)
      AND a.grantee <> proowner
  LOOP
    EXECUTE format('REVOKE ALL ON FUNCTION %s FROM %s CASCADE', func, grantee);
  END LOOP;
END
$$;

-- The updating role's default privileges must not apply to the new relations.  Earlier grants on
-- the internal ones end, except that the two views take over those of their tables.
DO $$
DECLARE
  rel pg_catalog.regclass;
  grantee pg_catalog.text;
BEGIN
  FOR rel, grantee IN
    SELECT DISTINCT c.oid, CASE WHEN a.grantee = 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END
    FROM pg_catalog.pg_class c, aclexplode(c.relacl) a
    WHERE a.grantee <> c.relowner AND c.oid = ANY ('{
      lake.deletion_queue, lake.deletion_queue_dump, lake.external_commits, lake.mirror_dump,
      lake.saved_state, lake.schema_origins, lake.snapshot_holds, lake.table_directories,
      lake.table_placeholders, lake_private.commit_intents, lake_private.history_events,
      lake_private.maintenance_runs, lake_private.maintenance_runs_id_seq,
      lake_private.maintenance_schedule, lake_private.past_definitions, lake_private.schema_origins,
      lake_private.snapshot_holds, lake_private.table_placeholders}'::regclass[])
  LOOP
    EXECUTE format('REVOKE ALL ON %s FROM %s CASCADE', rel, grantee);
  END LOOP;
END
$$;
GRANT SELECT, INSERT ON lake.table_directories TO pg_database_owner;
GRANT EXECUTE ON FUNCTION lake.lakefdw_dump_state() TO PUBLIC;
GRANT SELECT ON lake.saved_state TO PUBLIC;
GRANT INSERT ON lake.saved_state, lake.deletion_queue_dump, lake.mirror_dump, lake.schema_origins,
  lake.snapshot_holds, lake.table_placeholders TO pg_database_owner;

-- Gives each successor the privileges of the object that it replaces.
DO $$
DECLARE
  pair record;
  item record;
  initial pg_catalog.pg_init_privs[];
BEGIN
  FOR pair IN
    SELECT new.tableoid AS class, new.oid, 'FUNCTION ' || new.oid::regprocedure AS name,
      0::oid AS old_table, old.proowner AS old_owner, new.proowner AS owner,
      coalesce(old.proacl, acldefault('f', old.proowner)) AS old_acl,
      coalesce(new.proacl, acldefault('f', new.proowner)) AS acl
    FROM pg_catalog.pg_proc old JOIN pg_catalog.pg_proc new
      ON old.proname = CASE new.proname WHEN 'stop_tiering' THEN 'set_tiering' ELSE new.proname END
    WHERE old.pronamespace = 'lake_private'::regnamespace AND new.pronamespace = 'lake'::regnamespace
    UNION ALL
    SELECT new.tableoid, new.oid, 'TABLE ' || new.oid::regclass, old.oid, old.relowner,
      new.relowner, old.relacl, new.relacl
    FROM (VALUES ('lake_private.queued_deletions'::regclass, 'lake.deletion_queue'::regclass),
                 ('lake_private.table_directories', 'lake.table_directories'),
                 ('lake_private.external_commits', 'lake.external_commits')) r (old_oid, new_oid)
      JOIN pg_catalog.pg_class old ON old.oid = old_oid
      JOIN pg_catalog.pg_class new ON new.oid = new_oid
  LOOP
    initial := ARRAY(SELECT p FROM pg_catalog.pg_init_privs p
                     WHERE (classoid, objoid) = (pair.class, pair.oid));
    FOR item IN
      SELECT 'REVOKE ALL ON %s FROM %s' AS command, grantee FROM aclexplode(pair.acl)
      WHERE pair.acl IS DISTINCT FROM pair.old_acl
      UNION ALL
      SELECT 'GRANT ' || privilege_type || columns || ' ON %s TO %s' ||
        CASE WHEN is_grantable THEN ' WITH GRANT OPTION' ELSE '' END, grantee
      FROM (SELECT pair.old_acl, '' WHERE pair.acl IS DISTINCT FROM pair.old_acl
            UNION ALL
            SELECT attacl, format(' (%I)', attname) FROM pg_catalog.pg_attribute
            WHERE attrelid = pair.old_table AND attnum > 0 AND attname <> 'evidence') a (acl, columns),
        aclexplode(acl)
      ORDER BY 1 DESC
    LOOP
      CONTINUE WHEN item.grantee IN (pair.owner, pair.old_owner);
      EXECUTE format(item.command, pair.name,
        CASE WHEN item.grantee = 0 THEN 'PUBLIC' ELSE item.grantee::regrole::text END);
      CONTINUE WHEN pair.old_table = 0 OR item.command LIKE 'REVOKE%';
      EXECUTE format('REVOKE ALL ON %s FROM %s CASCADE', pair.old_table::regclass,
        CASE WHEN item.grantee = 0 THEN 'PUBLIC' ELSE item.grantee::regrole::text END);
    END LOOP;

    -- pg_dump would otherwise take these privileges for the extension's own, and omit them.
    DELETE FROM pg_catalog.pg_init_privs WHERE (classoid, objoid) = (pair.class, pair.oid);
    INSERT INTO pg_catalog.pg_init_privs SELECT * FROM unnest(initial);
    DELETE FROM pg_catalog.pg_shdepend WHERE (classid, objid, deptype) = (pair.class, pair.oid, 'i')
      AND dbid = (SELECT oid FROM pg_catalog.pg_database WHERE datname = current_database());
  END LOOP;
END
$$;
REVOKE ALL ON lake_private.table_directories FROM pg_database_owner;

DROP VIEW lake_private.external_commits;
DROP FUNCTION
  lake_private.cherrypick_snapshot, lake_private.conflicts, lake_private.create_branch,
  lake_private.create_changelog_view, lake_private.create_tag, lake_private.history,
  lake_private.merge_branch, lake_private.merge_schema, lake_private.merge_table,
  lake_private.overwrite, lake_private.overwrite_partitions, lake_private.pins,
  lake_private.preview_rollback, lake_private.publish_changes, lake_private.register_table,
  lake_private.replace_branch, lake_private.replace_tag, lake_private.resolve_commits,
  lake_private.revert_snapshot, lake_private.rollback_to_snapshot,
  lake_private.set_current_snapshot, lake_private.set_tiering, lake_private.table_health;

--
-- Tables of a schema-only restore
--

-- Such a restore used to give each table a random UUID, and a property with the original.
-- A placeholder gets the UUID of placeholder_uuid().  For the others, ALTER records their UUID.
DO $$
BEGIN
  EXECUTE format($alter$
    ALTER TABLE lake_private.table_placeholders ALTER metadata TYPE text USING
      CASE WHEN metadata::json #>> '{properties,lakefdw.stands-for-uuid}' = ANY (%L::text[]) THEN
        replace(metadata, metadata::json ->> 'table-uuid', left(encode(sha256(convert_to(
          metadata::json #>> '{properties,lakefdw.stands-for-uuid}', 'UTF8')), 'hex'), 32)::uuid::text)
      ELSE metadata END$alter$,
    ARRAY(SELECT table_uuid FROM lake_private.managed_tables));
END
$$;
DO $$
DECLARE
  rel pg_catalog.regclass;
BEGIN
  IF to_regclass('lake.iceberg_tables') IS NULL THEN
    RETURN;
  END IF;
  FOR rel IN
    SELECT ftrelid FROM pg_catalog.pg_foreign_table JOIN lake_private.managed_tables ON relid = ftrelid
    WHERE (table_namespace, table_name) IN (SELECT table_namespace, table_name FROM lake.iceberg_tables
                                            WHERE strpos(metadata_location, '/lakefdw_restored/') > 0)
      AND relid NOT IN (SELECT target FROM lake_private.mirrors)  -- a refresh has recorded it
  LOOP
    BEGIN
      -- ALTER alone would tolerate an unreadable table.  Reordering the options counts as a change.
      PERFORM lake.properties(rel);
      EXECUTE format('ALTER FOREIGN TABLE %s OPTIONS (DROP managed, ADD managed ''true'')', rel);
      IF (SELECT table_uuid FROM lake_private.managed_tables WHERE relid = rel)
          IN (SELECT table_uuid FROM lake_private.dropped_tables) THEN
        RAISE 'a dropped table has the same one';
      END IF;
    EXCEPTION WHEN OTHERS THEN
      RAISE WARNING 'could not record the UUID of %: %', rel, SQLERRM
        USING HINT = 'If queries fail, use DROP FOREIGN TABLE, and map it again with the option "managed".';
    END;
  END LOOP;
END
$$;

--
-- Imported tables
--

-- IMPORT used to record no directories.  Altering a server records those that the options of its
-- tables name.  Loading the other tables from their catalogs could prolong the update for hours.
DO $$
DECLARE
  server pg_catalog.pg_foreign_server;
BEGIN
  FOR server IN
    SELECT s.* FROM pg_catalog.pg_foreign_server s
      JOIN pg_catalog.pg_foreign_data_wrapper w ON w.oid = s.srvfdw
    WHERE w.fdwhandler = 'lake_private.lakefdw_handler'::regproc AND EXISTS (
      SELECT FROM pg_catalog.pg_foreign_table, pg_options_to_table(ftoptions)
      WHERE ftserver = s.oid AND option_name = 'location'
        AND ftrelid NOT IN (SELECT relid FROM lake_private.managed_tables))
  LOOP
    EXECUTE format('ALTER SERVER %I VERSION %L', server.srvname, server.srvversion);
  END LOOP;
END
$$;
