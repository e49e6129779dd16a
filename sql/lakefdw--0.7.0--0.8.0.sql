-- Changes from version 0.7.0 to version 0.8.0

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION lakefdw UPDATE TO '0.8.0'" to load this file. \quit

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

ALTER TABLE lake.table_directories DROP CONSTRAINT table_directories_kind_check,
  ADD CHECK (kind IN ('owned', 'registered', 'borrowed', 'read', 'confined', 'imported')),
  ADD manifest_list text;
COMMENT ON COLUMN lake.table_directories.manifest_list IS
  'for a directory of a clone''s source, the snapshot whose files the clone may read';
COMMENT ON COLUMN lake.table_directories.kind IS
  'owned or registered if the table may delete files there, otherwise borrowed, read, confined or imported';

-- Managed tables are confined now.  They keep reading the directories that they have borrowed, as
-- for lake.add_files(), unless that would expose another table.
DO $$
DECLARE
  d lake.table_directories;
BEGIN
  FOR d IN
    SELECT b.* FROM lake.table_directories b
    WHERE kind = 'borrowed' AND (server, table_namespace, table_name) IN
      (SELECT srvname, m.table_namespace, m.table_name
       FROM lake_private.managed_tables m JOIN pg_catalog.pg_foreign_table ON ftrelid = m.relid
         JOIN pg_catalog.pg_foreign_server s ON s.oid = ftserver)
  LOOP
    IF EXISTS (SELECT FROM lake.table_directories WHERE kind IN ('owned', 'registered')
               AND (directory || '/' ^@ (d.directory || '/') OR d.directory ^@ (directory || '/')))
    THEN
      RAISE WARNING 'lake table "%.%" can no longer read directory "%"',
        d.table_namespace, d.table_name, d.directory
        USING DETAIL = 'It overlaps the directory of a table.',
          HINT = 'If the table has files there, add them to lake.table_directories as imported.';
    ELSE
      d.kind := 'imported';
      INSERT INTO lake.table_directories SELECT d.*;
    END IF;
  END LOOP;
END
$$;

-- lake.claim_catalog() repairs tables now.
DROP FUNCTION lake.repair_table(name, text, timestamptz);

--
-- Dropped tables
--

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
    LATERAL (SELECT server, count(*) AS files, sum(size)::bigint AS size FROM lake.deletion_queue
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

CREATE TRIGGER refuse_change BEFORE INSERT OR UPDATE OR DELETE ON lake_private.dropped_tables
  EXECUTE FUNCTION lake_private.lakefdw_refuse_change();
CREATE TRIGGER discard_row BEFORE INSERT OR UPDATE OR DELETE ON lake_private.dropped_tables
  FOR EACH ROW EXECUTE FUNCTION lake.lakefdw_discard_row();
ALTER TABLE lake_private.dropped_tables REPLICA IDENTITY FULL, ENABLE ROW LEVEL SECURITY,
  ENABLE REPLICA TRIGGER discard_row;

--
-- Clones
--

CREATE TABLE lake.snapshot_holds (
  holder_uuid text COLLATE "C" PRIMARY KEY,
  source_uuid text COLLATE "C" NOT NULL,
  snapshot_id bigint NOT NULL,
  size bigint NOT NULL,
  holder_name text NOT NULL,
  source_name text NOT NULL,
  digest bigint NOT NULL,
  catalog text NOT NULL,
  created_at timestamptz NOT NULL
);
COMMENT ON TABLE lake.snapshot_holds IS 'internal: the snapshots whose files clones share';
CREATE INDEX snapshot_holds_source ON lake.snapshot_holds (source_uuid);
SELECT pg_extension_config_dump('lake.snapshot_holds', '');

-- The row for the schema itself has an empty table_name.
CREATE TABLE lake.schema_origins (
  schema_name text COLLATE "C" NOT NULL,
  source_schema text COLLATE "C" NOT NULL,
  table_name text NOT NULL,
  source_uuid text NOT NULL,
  snapshot_id bigint NOT NULL
);
COMMENT ON TABLE lake.schema_origins IS 'internal: the versions that cloned schemas are based on';
CREATE INDEX schema_origins_clone ON lake.schema_origins (schema_name);
CREATE INDEX schema_origins_source ON lake.schema_origins (source_schema);
SELECT pg_extension_config_dump('lake.schema_origins', '');

-- The owner of the database must be able to restore a dump, but not to divert another role's merge.
CREATE FUNCTION lake.lakefdw_check_origin() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF EXISTS (SELECT FROM pg_namespace
             WHERE nspname = NEW.schema_name AND pg_has_role(nspowner, 'USAGE')) THEN
    RETURN NEW;
  END IF;
  RETURN NULL;
END
$$;
COMMENT ON FUNCTION lake.lakefdw_check_origin() IS
  'internal: discards rows of schema_origins for the schemas of other roles';
CREATE TRIGGER check_origin BEFORE INSERT ON lake.schema_origins
  FOR EACH ROW EXECUTE FUNCTION lake.lakefdw_check_origin();

CREATE FUNCTION lake.lakefdw_guard_entry() RETURNS trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake.lakefdw_guard_entry() IS
  'internal: keeps JDBC clients from dropping a clone or its source';
DO $$
BEGIN
  IF to_regclass('lake.iceberg_tables') IS NOT NULL THEN
    CREATE TRIGGER lakefdw_guard_entry BEFORE DELETE ON lake.iceberg_tables
      FOR EACH ROW EXECUTE FUNCTION lake.lakefdw_guard_entry();
  END IF;
END
$$;

CREATE VIEW lake.clones WITH (security_barrier) AS
  WITH RECURSIVE chain AS (
    SELECT holder_uuid, holder_name, source_uuid, source_name, snapshot_id, size, created_at,
      1 AS depth
    FROM lake.snapshot_holds
    UNION ALL
    SELECT h.holder_uuid, h.holder_name, c.source_uuid, c.source_name, c.snapshot_id, c.size,
      c.created_at, c.depth + 1
    FROM chain c JOIN lake.snapshot_holds h ON h.source_uuid = c.holder_uuid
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

CREATE FUNCTION lake.clone_schema(schema regnamespace, name text, as_of timestamptz = NULL)
  RETURNS TABLE (table_name text, action text, detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_clone_schema'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.clone_schema(regnamespace, text, timestamptz) IS
  'creates a schema with clones of the lake tables and views of another one';

CREATE FUNCTION lake.merge_table(rel regclass, on_conflict text = 'error', force boolean = false)
  RETURNS TABLE (table_name text, action text, removed_rows bigint, added_rows bigint,
    conflicts bigint, detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_merge_table'
  LANGUAGE C VOLATILE PARALLEL UNSAFE ROWS 1;
COMMENT ON FUNCTION lake.merge_table(regclass, text, boolean) IS
  'applies the changes of a clone to its source';

CREATE FUNCTION lake.merge_schema(schema regnamespace, on_conflict text = 'error',
    force boolean = false)
  RETURNS TABLE (table_name text, action text, removed_rows bigint, added_rows bigint,
    conflicts bigint, detail text)
  AS 'MODULE_PATHNAME', 'lakefdw_merge_schema'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.merge_schema(regnamespace, text, boolean) IS
  'applies the changes of a cloned schema to its source';

DO $$
DECLARE
  name pg_catalog.text;
BEGIN
  FOREACH name IN ARRAY '{schema_origins,snapshot_holds}'::pg_catalog.text[]
  LOOP
    EXECUTE format('CREATE TRIGGER refuse_change BEFORE INSERT OR UPDATE OR DELETE ON lake.%I
      EXECUTE FUNCTION lake_private.lakefdw_refuse_change()', name);
    EXECUTE format('CREATE TRIGGER discard_row BEFORE INSERT OR UPDATE OR DELETE ON lake.%I
      FOR EACH ROW EXECUTE FUNCTION lake.lakefdw_discard_row()', name);
    EXECUTE format('ALTER TABLE lake.%I REPLICA IDENTITY FULL, ENABLE REPLICA TRIGGER discard_row',
      name);
  END LOOP;
END
$$;

CREATE FUNCTION lake.lakefdw_follow_schema() RETURNS event_trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake.lakefdw_follow_schema() IS
  'keeps track of cloned schemas and their sources';

CREATE EVENT TRIGGER "!lakefdw_schema_rename" ON ddl_command_end WHEN TAG IN ('ALTER SCHEMA')
  EXECUTE FUNCTION lake.lakefdw_follow_schema();
ALTER EVENT TRIGGER "!lakefdw_schema_rename" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_schema_rename" IS
  'follows the names of cloned schemas and their sources';

CREATE EVENT TRIGGER "!lakefdw_schema_drop" ON sql_drop WHEN TAG IN ('DROP SCHEMA', 'DROP OWNED')
  EXECUTE FUNCTION lake.lakefdw_follow_schema();
ALTER EVENT TRIGGER "!lakefdw_schema_drop" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_schema_drop" IS
  'forgets the origin of a cloned schema when it or its source is dropped';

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
  WHERE CASE WHEN w.fdwhandler = 'lake.lakefdw_handler'::regproc THEN
    (SELECT option_value::boolean FROM pg_options_to_table(f.ftoptions)
     WHERE option_name = 'managed') END;
COMMENT ON VIEW lake_compat.pg_tables IS 'pg_catalog.pg_tables with the managed lake tables';

-- The updating role's default privileges must not apply.
DO $$
DECLARE
  grantee pg_catalog.text;
BEGIN
  FOR grantee IN
    SELECT DISTINCT CASE WHEN a.grantee = 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END
    FROM pg_catalog.pg_default_acl d, aclexplode(d.defaclacl) a
    WHERE pg_get_userbyid(a.grantee) <> current_user
  LOOP
    EXECUTE format('REVOKE ALL ON lake_private.dropped_tables, lake.dropped_tables, lake.clones,
      lake.schema_origins, lake.snapshot_holds, lake_compat.pg_tables FROM %s', grantee);
    EXECUTE format('REVOKE ALL ON SCHEMA lake_compat FROM %s', grantee);
  END LOOP;
END
$$;
GRANT SELECT ON lake.dropped_tables, lake.clones, lake_compat.pg_tables TO PUBLIC;
GRANT USAGE ON SCHEMA lake_compat TO PUBLIC;
GRANT SELECT, INSERT ON lake.schema_origins, lake.snapshot_holds TO pg_database_owner;

CREATE INDEX managed_tables_uuid ON lake_private.managed_tables (table_uuid COLLATE "C");
CREATE INDEX managed_tables_name ON lake_private.managed_tables
  (table_namespace COLLATE "C", table_name COLLATE "C", table_uuid COLLATE "C");

--
-- Mirrors
--

CREATE FUNCTION lake_private.lakefdw_unpack(internal, boolean) RETURNS internal
  AS 'MODULE_PATHNAME' LANGUAGE C STRICT IMMUTABLE PARALLEL SAFE;
COMMENT ON FUNCTION lake_private.lakefdw_unpack(internal, boolean) IS
  'internal: returns a value of a user-defined type from the queue of a mirror';
GRANT EXECUTE ON FUNCTION lake_private.lakefdw_unpack(internal, boolean) TO PUBLIC;

DROP FUNCTION lake.accept_cold_rows(regclass);

CREATE FUNCTION lake.attach_mirror(source regclass, mirror regclass, "column" name,
    boundary timestamptz) RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_attach_mirror'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.attach_mirror(regclass, regclass, name, timestamptz) IS
  'makes a lake table the tiered mirror of a table, and keeps its rows below a boundary';

-- The values are those of MirrorPhase: plain, tiered, schema only, restored and detached.
ALTER TABLE lake_private.mirrors ADD phase smallint;
UPDATE lake_private.mirrors m SET phase = CASE
  WHEN source IS NULL THEN 5
  WHEN tiering_column IS NULL THEN 1
  WHEN EXISTS (SELECT FROM lake_private.mirror_state s
               WHERE s.target = m.target AND stale IN ('r', 'l', 'c')) THEN 4
  WHEN EXISTS (SELECT FROM lake_private.mirror_state s
               WHERE s.target = m.target AND boundary IS NOT NULL) THEN 2
  ELSE 3 END;
ALTER TABLE lake_private.mirrors ALTER phase SET NOT NULL;
UPDATE lake_private.mirror_state SET stale = 'a' WHERE stale IN ('r', 'l', 'c', 'd');

CREATE FUNCTION lake_private.lakefdw_detach_mirror(target oid, reason text) RETURNS void
  AS 'MODULE_PATHNAME' LANGUAGE C STRICT;
COMMENT ON FUNCTION lake_private.lakefdw_detach_mirror(oid, text) IS
  'internal: exists only during the update';

SELECT lake_private.lakefdw_detach_mirror(target, reason)
FROM lake_private.mirrors JOIN pg_catalog.pg_foreign_table ON ftrelid = target
  JOIN pg_catalog.pg_foreign_server s ON s.oid = ftserver,
  LATERAL (SELECT CASE
    WHEN EXISTS (SELECT FROM pg_catalog.pg_options_to_table(srvoptions)
                 WHERE option_name = 'catalog' AND lower(option_value) <> 'hosted')
      THEN 'Tiering now needs the hosted catalog.  Copy the rows to a table there, and attach that.'
    WHEN phase = 4 THEN 'It has not been refreshed since a restore.' END) r (reason)
WHERE phase IN (2, 3, 4) AND reason IS NOT NULL;

DROP FUNCTION lake_private.lakefdw_detach_mirror(oid, text);

CREATE FUNCTION lake_private.lakefdw_rebuild_queue(target oid) RETURNS void
  AS 'MODULE_PATHNAME' LANGUAGE C STRICT;
COMMENT ON FUNCTION lake_private.lakefdw_rebuild_queue(oid) IS
  'internal: exists only during the update';

DO $$
DECLARE
  m pg_catalog.record;
BEGIN
  FOR m IN SELECT target::regclass, queue FROM lake_private.mirrors ORDER BY name
  LOOP
    IF EXISTS (SELECT FROM pg_catalog.pg_trigger WHERE tgrelid = m.target) THEN
      RAISE WARNING 'mirror % is not refreshed while it has triggers', m.target
        USING HINT = 'Drop them, or put them on the source.';
    END IF;

    -- Queues may have only built-in types now.  One damaged mirror must not block the update.
    BEGIN
      PERFORM lake_private.lakefdw_rebuild_queue(m.target) WHERE EXISTS
        (SELECT FROM pg_catalog.pg_attribute WHERE attrelid = m.queue AND atttypid >= 10000);
    EXCEPTION WHEN object_not_in_prerequisite_state THEN
      RAISE WARNING 'could not update the queue of mirror %: %', m.target, SQLERRM
        USING HINT = 'Call lake.drop_mirror().';
    END;
  END LOOP;
END
$$;

DROP FUNCTION lake_private.lakefdw_rebuild_queue(oid);

--
-- Functions with new arguments
--

-- Moves the signature of a new function to the old one of the same name, and drops the
-- new one.  The old function keeps its OID, and thus its privileges and the views that
-- call it.  Their stored calls stay valid as long as arguments with defaults and result
-- columns are only appended, which CREATE OR REPLACE does not allow.
CREATE PROCEDURE lake_private.lakefdw_replace(old_function regprocedure)
LANGUAGE plpgsql AS $$
DECLARE
  f pg_catalog.pg_proc;
BEGIN
  SELECT p.* INTO STRICT f FROM pg_catalog.pg_proc p, pg_catalog.pg_proc o
  WHERE o.oid = old_function AND p.oid <> o.oid AND p.proname = o.proname
    AND p.pronamespace IN (o.pronamespace, 'lake_private'::regnamespace)
    AND EXISTS (SELECT FROM pg_catalog.pg_depend
      WHERE (classid, objid, deptype) = (p.tableoid, p.oid, 'e'));
  EXECUTE format('DROP FUNCTION %s', f.oid::regprocedure);
  UPDATE pg_catalog.pg_proc
  SET (proname, pronargs, pronargdefaults, proargtypes, proallargtypes, proargmodes,
      proargnames, proargdefaults, proparallel, prorows) =
    (f.proname, f.pronargs, f.pronargdefaults, f.proargtypes, f.proallargtypes, f.proargmodes,
      f.proargnames, f.proargdefaults, f.proparallel, f.prorows)
  WHERE oid = old_function;
END
$$;

CREATE FUNCTION lake.cherrypick_snapshot(rel regclass, snapshot_id bigint = NULL,
    force boolean = false,
    snapshot bigint = NULL, as_of timestamptz = NULL, ref text = NULL,
    through bigint = NULL, on_conflict text = 'error',
    through_as_of timestamptz = NULL, through_ref text = NULL,
    OUT source_snapshot_id bigint, OUT current_snapshot_id bigint, OUT conflicts bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_cherrypick_snapshot'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
CALL lake_private.lakefdw_replace('lake.cherrypick_snapshot(regclass, bigint, boolean,
    bigint, timestamptz, text)');
COMMENT ON FUNCTION lake.cherrypick_snapshot(regclass, bigint, boolean,
    bigint, timestamptz, text, bigint, text, timestamptz, text) IS
  'applies the changes of a commit or a range of commits to a lake table';

CREATE FUNCTION lake.publish_changes(rel regclass, wap_id text,
    force boolean = false, on_conflict text = 'error',
    OUT source_snapshot_id bigint, OUT current_snapshot_id bigint, OUT conflicts bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_publish_changes'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
CALL lake_private.lakefdw_replace('lake.publish_changes(regclass, text, boolean)');
COMMENT ON FUNCTION lake.publish_changes(regclass, text, boolean, text) IS
  'publishes the snapshot staged with a write-audit-publish ID';

CREATE FUNCTION lake.merge_branch(rel regclass, branch text, "into" text = 'main',
    on_conflict text = 'error', force boolean = false,
    OUT previous_snapshot_id bigint, OUT current_snapshot_id bigint, OUT conflicts bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_merge_branch'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.merge_branch(regclass, text, text, text, boolean) IS
  'applies the changes of one branch of a lake table to another';

CREATE FUNCTION lake.conflicts(rel anyelement, revert bigint = NULL, cherrypick bigint = NULL,
    through bigint = NULL, merge text = NULL, "into" text = NULL)
  RETURNS TABLE(base anyelement, current anyelement, incoming anyelement)
  AS 'MODULE_PATHNAME', 'lakefdw_conflicts'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.conflicts(anyelement, bigint, bigint, bigint, text, text) IS
  'lists the conflicting rows of a revert, cherry-pick or merge';

CREATE FUNCTION lake.revert_snapshot(rel regclass, snapshot_id bigint = NULL,
    through bigint = NULL, on_conflict text = 'error',
    snapshot bigint = NULL, as_of timestamptz = NULL, ref text = NULL,
    through_as_of timestamptz = NULL, through_ref text = NULL, cascade boolean = false,
    OUT reverted_snapshot_id bigint, OUT rows_removed bigint, OUT rows_restored bigint,
    OUT rows_skipped bigint, OUT rows_matched bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_revert_snapshot'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
CALL lake_private.lakefdw_replace('lake.revert_snapshot(regclass, bigint, bigint, text,
    bigint, timestamptz, text, timestamptz, text)');
COMMENT ON FUNCTION lake.revert_snapshot(regclass, bigint, bigint, text,
    bigint, timestamptz, text, timestamptz, text, boolean) IS
  'undoes a commit or a range of commits to a lake table, keeping all later ones';

-- Only a result column is new, so the two functions cannot be in one schema.
CREATE FUNCTION lake_private.table_health(rel regclass, OUT data_files bigint,
    OUT small_files bigint, OUT data_bytes bigint, OUT total_rows bigint,
    OUT delete_files bigint, OUT deleted_rows bigint, OUT equality_deletes bigint,
    OUT manifests bigint, OUT snapshots bigint, OUT metadata_bytes bigint,
    OUT history_bytes bigint, OUT maintenance_enabled boolean,
    OUT recommended_actions text[], OUT queued_files bigint, OUT queued_bytes bigint,
    OUT oldest_queued timestamptz, OUT deletion_blocked_by text,
    OUT maintenance_blocked_by text, OUT history_since timestamptz)
  AS 'MODULE_PATHNAME', 'lakefdw_table_health'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
CALL lake_private.lakefdw_replace('lake.table_health(regclass)');
ALTER FUNCTION lake.table_health(regclass) SUPPORT lake.lakefdw_files_support;

--
-- Functions with fewer arguments
--

-- A stored call would still pass the old arguments, so raise the error of DROP if there is one.
DO $$
BEGIN
  DROP FUNCTION lake.resolve_commits(name, interval, boolean),
    lake.check_server(name, boolean, text);
  RAISE 'undo';
EXCEPTION WHEN raise_exception THEN
  NULL;
END
$$;

CREATE FUNCTION lake.resolve_commits(server name = NULL, min_age interval = '1 hour')
  RETURNS TABLE (server_name name, ident text, xid xid8, snapshot_id bigint,
    outcome text)
  AS 'MODULE_PATHNAME', 'lakefdw_resolve_commits'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
CALL lake_private.lakefdw_replace('lake.resolve_commits(name, interval, boolean)');
COMMENT ON FUNCTION lake.resolve_commits(name, interval) IS
  'determines the outcome of the commits in lake.external_commits';

CREATE FUNCTION lake.check_server(server name, namespace text = NULL)
  RETURNS TABLE (step text, result text, detail text, remedy text)
  AS 'MODULE_PATHNAME', 'lakefdw_check_server' LANGUAGE C ROWS 5;
CALL lake_private.lakefdw_replace('lake.check_server(name, boolean, text)');
COMMENT ON FUNCTION lake.check_server(name, text) IS
  'reads from a server''s catalog and storage, and explains failures';

DROP PROCEDURE lake_private.lakefdw_replace(regprocedure);
