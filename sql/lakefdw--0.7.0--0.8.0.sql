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
  ADD CHECK (kind IN ('owned', 'registered', 'borrowed', 'read', 'confined', 'imported'));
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
    EXECUTE format('REVOKE ALL ON lake_private.dropped_tables, lake.dropped_tables FROM %s', grantee);
  END LOOP;
END
$$;
GRANT SELECT ON lake.dropped_tables TO PUBLIC;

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
  WHERE o.oid = old_function AND p.oid <> o.oid
    AND (p.pronamespace, p.proname) = (o.pronamespace, o.proname)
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
