-- Changes from version 0.9.0 to version 0.10.0.  CREATE EXTENSION runs this script too.

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION lakefdw UPDATE TO '0.10.0'" to load this file. \quit

-- Names are never looked up in the extension's schema, which may have existed
-- before.  Always write "lake." in this script.
SET LOCAL search_path = pg_catalog, pg_temp;

-- ---- privileges ----

-- Drops the sequence of the log, which any member of pg_write_all_data could exhaust.
ALTER TABLE lake_private.maintenance_runs ALTER id DROP IDENTITY;

-- A REST client commits metadata that it has written itself, so that takes an explicit grant.
REVOKE EXECUTE ON FUNCTION lake.rest_request(text, text, text, name) FROM PUBLIC;

-- Resets the function's initial privileges.  That REVOKE has recorded the remaining grants as the
-- extension's own, so pg_dump would omit them, and no command can correct this record.
UPDATE pg_catalog.pg_init_privs SET initprivs = ARRAY[makeaclitem(proowner, proowner, 'EXECUTE', false)]
FROM pg_catalog.pg_proc p
WHERE (classoid, objoid) = (p.tableoid, p.oid)
  AND p.oid = 'lake.rest_request(text, text, text, name)'::regprocedure;
DELETE FROM pg_catalog.pg_shdepend
WHERE classid = 'pg_catalog.pg_proc'::regclass AND deptype = 'i'
  AND objid = 'lake.rest_request(text, text, text, name)'::regprocedure
  AND dbid = (SELECT oid FROM pg_catalog.pg_database WHERE datname = current_database());

-- ---- cleanup ----

COMMENT ON COLUMN lake.deletion_queue.written_at IS
  'time when a superseded metadata file was written; infinity for the last one of a dropped table';

-- Finds the purged tables, which another engine might register again.
CREATE INDEX deletion_queue_written ON lake_private.queued_deletions (written_at);

-- Marks the versions of the tables that 0.9.0 has dropped, as a drop does now.  Only the deletion
-- of a clone's last version ends its claim on the source.
UPDATE lake_private.queued_deletions q
SET is_redundant = false,
  written_at = CASE WHEN split_part(q.path, '/', -1) = split_part(d.metadata_location, '/', -1)
    THEN 'infinity'::timestamptz END
FROM lake_private.dropped_tables d
WHERE q.table_uuid = d.table_uuid AND q.queued_at = d.dropped_at AND q.kind = 'metadata'
  AND q.path LIKE '%.metadata.json%';

-- ---- dumps and restores ----

-- Creates the first function that the old library lacks.  That library checks the version only
-- after this script, by when PostgreSQL would have complained of a missing symbol.
DO $$
BEGIN
  CREATE FUNCTION lake_private.lakefdw_admit_entry() RETURNS trigger
    AS 'MODULE_PATHNAME' LANGUAGE C;
EXCEPTION WHEN undefined_function THEN
  RAISE object_not_in_prerequisite_state USING
    MESSAGE = 'version 0.10.0 of extension "lakefdw" is newer than the loaded library',
    HINT = 'Restart the server, or reconnect if the library is not preloaded.';
END
$$;
COMMENT ON FUNCTION lake_private.lakefdw_admit_entry() IS
  'internal: releases the catalog if a row comes from a dump or a subscription, or else cancels the purge of its table';

-- The library keeps triggers of this name enabled, despite pg_restore --disable-triggers.  An
-- administrator may have dropped the tables.  A BEFORE trigger would also fire for a row that
-- ON CONFLICT skips.
DO $$
DECLARE
  rel pg_catalog.regclass;
BEGIN
  FOR rel IN
    SELECT unnest(extconfig) FROM pg_catalog.pg_extension WHERE extname = 'lakefdw'
    INTERSECT VALUES (to_regclass('lake.iceberg_tables')::oid),
      (to_regclass('lake.iceberg_namespace_properties'))
  LOOP
    EXECUTE format('CREATE TRIGGER restore_state AFTER INSERT ON %s FOR EACH ROW
      EXECUTE FUNCTION lake_private.lakefdw_admit_entry()', rel);
    EXECUTE format('ALTER TABLE %s ENABLE ALWAYS TRIGGER restore_state', rel);
  END LOOP;
END
$$;

-- ---- transparent tiering ----

-- Adding the column with its default would fail if any view had a column of the table's row type.
ALTER TABLE lake_private.mirrors ADD transparent boolean;
UPDATE lake_private.mirrors SET transparent = false;
ALTER TABLE lake_private.mirrors
  ALTER transparent SET DEFAULT false, ALTER transparent SET NOT NULL;

CREATE OR REPLACE VIEW lake.mirrors AS
  SELECT * FROM lake_private.lakefdw_mirror_list() l LEFT JOIN LATERAL
    (SELECT tiering_column, keep_local, keep_lake, time_zone, transparent
     FROM lake_private.mirrors WHERE target = l.mirror LIMIT 1) p ON true;

-- No command adds an argument to a function.  A new function would lose the old one's privileges,
-- and could not replace it while anything depends on that.
CREATE FUNCTION lake_private.set_tiering(source regclass, "column" name = NULL,
    keep_local interval = NULL, keep_lake interval = NULL, reset text[] = '{}',
    transparent boolean = NULL, OUT rows_to_move bigint, OUT rows_to_delete bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_set_tiering' LANGUAGE C;
UPDATE pg_catalog.pg_proc
SET (pronargs, pronargdefaults, proargtypes, proallargtypes, proargmodes, proargnames,
    proargdefaults) =
  (SELECT pronargs, pronargdefaults, proargtypes, proallargtypes, proargmodes, proargnames,
     proargdefaults
   FROM pg_catalog.pg_proc WHERE oid = 'lake_private.set_tiering'::pg_catalog.regproc)
WHERE oid = 'lake.set_tiering(regclass, name, interval, interval, text[])'::pg_catalog.regprocedure;
DROP FUNCTION lake_private.set_tiering;

-- The planner puts calls of these two functions into queries on transparent tables.
CREATE FUNCTION lake_private.tiering_boundary(regclass, anyelement) RETURNS anyelement
  AS 'MODULE_PATHNAME', 'lakefdw_tiering_boundary' LANGUAGE C STABLE PARALLEL SAFE;
COMMENT ON FUNCTION lake_private.tiering_boundary IS
  'internal: returns the time below which the rows of a transparent table are read from its mirror';

CREATE FUNCTION lake_private.system_column(regclass, anyelement, "any") RETURNS anyelement
  AS 'MODULE_PATHNAME', 'lakefdw_system_column' LANGUAGE C STABLE PARALLEL SAFE COST 100;
COMMENT ON FUNCTION lake_private.system_column IS
  'internal: raises the error for a system column of such a row';

GRANT EXECUTE ON FUNCTION lake_private.tiering_boundary, lake_private.system_column TO PUBLIC;

-- ---- queries ----

-- The planner puts this marker into queries on lake.at, which must not count as volatile.
ALTER FUNCTION lake_private.at_pin(internal) STABLE;

-- ---- DDL ----

-- Adds the tag CREATE VIEW to three triggers.  With OR REPLACE, that command can add attributes to
-- a row type that lake tables use.  No command changes the tags of an event trigger.
DROP EVENT TRIGGER lakefdw_collect_commands;
CREATE EVENT TRIGGER lakefdw_collect_commands ON ddl_command_start
  WHEN TAG IN ('ALTER DOMAIN', 'ALTER FOREIGN TABLE', 'ALTER INDEX', 'ALTER MATERIALIZED VIEW',
    'ALTER SCHEMA', 'ALTER SERVER', 'ALTER TABLE', 'ALTER TRIGGER', 'ALTER TYPE', 'ALTER VIEW',
    'COMMENT', 'CREATE FOREIGN TABLE', 'CREATE SCHEMA', 'CREATE SERVER', 'CREATE TABLE',
    'CREATE TABLE AS', 'CREATE TRIGGER', 'CREATE VIEW', 'DROP OWNED', 'DROP SCHEMA', 'DROP TABLE',
    'SELECT INTO')
  EXECUTE FUNCTION lake_private.lakefdw_collect_commands();
ALTER EVENT TRIGGER lakefdw_collect_commands ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER lakefdw_collect_commands IS
  'keeps REFRESH MATERIALIZED VIEW from hiding the commands of its functions';

DROP EVENT TRIGGER "!lakefdw_ddl_end";
CREATE EVENT TRIGGER "!lakefdw_ddl_end" ON ddl_command_end
  WHEN TAG IN ('CREATE FOREIGN TABLE', 'CREATE TABLE', 'CREATE SCHEMA',
    'ALTER FOREIGN TABLE', 'ALTER TABLE', 'ALTER TYPE', 'ALTER VIEW',
    'ALTER MATERIALIZED VIEW', 'ALTER SERVER', 'COMMENT',
    'ALTER DOMAIN', 'CREATE SERVER', 'CREATE TABLE AS', 'SELECT INTO', 'CREATE VIEW')
  EXECUTE FUNCTION lake_private.lakefdw_ddl_end();
ALTER EVENT TRIGGER "!lakefdw_ddl_end" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_ddl_end" IS
  'checks CREATE, ALTER and COMMENT commands, and applies them to lake tables';

DROP EVENT TRIGGER "!lakefdw_mirror_end";
CREATE EVENT TRIGGER "!lakefdw_mirror_end" ON ddl_command_end
  WHEN TAG IN ('ALTER TABLE', 'ALTER FOREIGN TABLE', 'ALTER VIEW', 'ALTER MATERIALIZED VIEW',
    'ALTER INDEX', 'ALTER TRIGGER', 'ALTER TYPE', 'CREATE TABLE', 'CREATE FOREIGN TABLE',
    'CREATE SCHEMA', 'CREATE TRIGGER', 'CREATE VIEW', 'DROP TABLE', 'DROP SCHEMA', 'DROP OWNED')
  EXECUTE FUNCTION lake_private.lakefdw_follow_source();
ALTER EVENT TRIGGER "!lakefdw_mirror_end" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_mirror_end" IS
  'makes mirrors follow CREATE and ALTER commands';

-- ---- mirrors ----

-- Defaults would make the calls of the function with three arguments ambiguous.
CREATE FUNCTION lake.mirror_schema(schema regnamespace, server name, options jsonb,
    target_schema regnamespace) RETURNS SETOF regclass
  AS 'MODULE_PATHNAME', 'lakefdw_mirror_schema'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.mirror_schema(regnamespace, name, jsonb, regnamespace) IS
  'mirrors the tables of a schema that have no mirror yet, into another schema';

-- Warns of each mirror that grants more than its source.  Mirrors used to get default privileges,
-- but such a grant cannot be told from a deliberate one, so it stays.
-- Checking the grantees is enough, since their members inherit on both tables.
DO $$
DECLARE
  exposed record;
BEGIN
  FOR exposed IN
    SELECT t.oid::regclass AS mirror, s.oid::regclass AS source,
      string_agg(DISTINCT CASE g.grantee WHEN 0 THEN 'PUBLIC' ELSE quote_ident(role) END, ', ')
        AS roles
    FROM lake_private.mirrors m
      JOIN pg_class t ON t.oid = m.target
      JOIN pg_class s ON s.oid = m.source
      JOIN pg_attribute a ON a.attrelid = t.oid AND a.attnum > 0 AND NOT a.attisdropped
      LEFT JOIN pg_attribute own ON own.attrelid = s.oid AND own.attname = a.attname,
      LATERAL (SELECT * FROM aclexplode(t.relacl) UNION SELECT * FROM aclexplode(a.attacl)) g,
      LATERAL (SELECT CASE g.grantee WHEN 0 THEN 'public' ELSE pg_get_userbyid(g.grantee) END)
        r (role)
    WHERE g.grantee <> t.relowner
      AND g.privilege_type IN ('SELECT', 'INSERT', 'UPDATE', 'DELETE', 'TRUNCATE')
      AND (NOT CASE WHEN own.attnum IS NULL OR g.privilege_type IN ('DELETE', 'TRUNCATE')
                 THEN has_table_privilege(role, s.oid, g.privilege_type)
                 ELSE has_column_privilege(role, s.oid, own.attnum, g.privilege_type) END
        OR (t.relnamespace <> s.relnamespace
          AND NOT has_schema_privilege(role, s.relnamespace, 'USAGE')))
    GROUP BY t.oid, s.oid
    ORDER BY t.oid
  LOOP
    RAISE WARNING 'mirror % grants privileges that its source % does not', exposed.mirror,
        exposed.source
      USING DETAIL = format('They are granted to %s.', exposed.roles),
        HINT = 'Revoke them if they come from default privileges.';
  END LOOP;
END
$$;
