-- Changes from version 0.10.0 to version 0.11.0.  They need neither the lake nor a scan of a user's
-- table, since lake tables are unavailable until this script has run.

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION lakefdw UPDATE TO '0.11.0'" to load this file. \quit

-- Names are never looked up in the extension's schema, which may have existed
-- before.  Always write "lake." in this script.
SET LOCAL search_path = pg_catalog, pg_temp;

--
-- Mirrors
--

-- Creates the first function that the old library lacks.  That library checks the version only
-- after this script, by when PostgreSQL would have complained of a missing symbol.
DO $$
BEGIN
  CREATE FUNCTION lake.abandon_mirror(rel regclass) RETURNS void
    AS 'MODULE_PATHNAME', 'lakefdw_abandon_mirror'
    LANGUAGE C VOLATILE PARALLEL UNSAFE;
EXCEPTION WHEN undefined_function THEN
  RAISE object_not_in_prerequisite_state USING
    MESSAGE = 'version 0.11.0 of extension "lakefdw" is newer than the loaded library',
    HINT = 'Restart the server, or reconnect if the library is not preloaded.';
END
$$;
COMMENT ON FUNCTION lake.abandon_mirror(regclass) IS
  'stops mirroring a table without writing its queued changes, and keeps the lake table';

--
-- Undoing
--

-- A row holds what was in force before changed_at.  The names are null if the relation did not
-- exist, and lake_table is null unless it was a lake table.  If relid is zero, the changes up to that
-- time are unknown.
CREATE UNLOGGED TABLE lake_private.past_places (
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

-- The table is unlogged until it has this row, so that no publication sends it.
INSERT INTO lake_private.past_places (changed_at)
  SELECT now() WHERE EXISTS (SELECT FROM pg_catalog.pg_foreign_table);
ALTER TABLE lake_private.past_places SET LOGGED;

--
-- Copies and restores
--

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

-- These tables were restored, and not claimed.  Where they led then is unknown, so any place counts.
INSERT INTO lake_private.restored_places
  SELECT s.srvname, f.ftrelid, ''
  FROM lake_private.maintenance_schedule m
    JOIN pg_catalog.pg_foreign_table f ON f.ftrelid = m.relid
    JOIN pg_catalog.pg_foreign_server s ON s.oid = f.ftserver
  WHERE m.poll_at = 'infinity' AND
    (EXISTS (SELECT FROM pg_options_to_table(f.ftoptions) WHERE option_name = 'location') OR
     EXISTS (SELECT FROM pg_options_to_table(s.srvoptions)
             WHERE option_name = 'catalog' AND option_value <> 'hosted'));

CREATE FUNCTION lake.recover_table(rel regclass, OUT snapshot_id bigint,
    OUT committed_at timestamptz)
  AS 'MODULE_PATHNAME', 'lakefdw_recover_table'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.recover_table(regclass) IS
  'moves a restored table whose version is gone to the oldest later one that survives';

CREATE FUNCTION lake.lakefdw_refuse_view_write() RETURNS trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake.lakefdw_refuse_view_write() IS
  'internal: keeps a cloned view from changing a relation that is not a clone';
GRANT EXECUTE ON FUNCTION lake.lakefdw_refuse_view_write() TO PUBLIC;

-- With these, a deletion run reads only the rows that are due.
CREATE INDEX deletion_queue_time ON lake_private.queued_deletions (is_redundant, queued_at);
CREATE INDEX deletion_queue_path ON lake_private.queued_deletions USING hash (path COLLATE "C");

--
-- Synchronization, and the mirrors of dropped tables
--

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

CREATE OR REPLACE VIEW lake.mirrors AS
  SELECT * FROM lake_private.lakefdw_mirror_list() l LEFT JOIN LATERAL
    (SELECT tiering_column, keep_local, keep_lake, time_zone, transparent
     FROM lake_private.mirrors WHERE target = l.mirror LIMIT 1) p ON true,
    lake_private.history_of(l.mirror) h;

-- Protect the new tables like the other private ones, and undo any default privileges.
DO $$
DECLARE
  rel pg_catalog.regclass;
  grantee pg_catalog.text;
BEGIN
  FOREACH rel IN ARRAY '{lake_private.restored_places, lake_private.created_tables,
    lake_private.seen_tables, lake_private.seen_columns, lake_private.key_summaries,
    lake_private.cold_versions, lake_private.past_places, lake_private.histories,
    lake_private.history_progress, lake_private.history_entries}'::regclass[]
  LOOP
    EXECUTE format('CREATE TRIGGER refuse_change BEFORE INSERT OR UPDATE OR DELETE ON %s
      EXECUTE FUNCTION lake_private.lakefdw_refuse_change()', rel);
    EXECUTE format('CREATE TRIGGER discard_row BEFORE INSERT OR UPDATE OR DELETE ON %s
      FOR EACH ROW EXECUTE FUNCTION lake_private.lakefdw_discard_row()', rel);
    EXECUTE format('ALTER TABLE %s REPLICA IDENTITY FULL, ENABLE ROW LEVEL SECURITY,
      ENABLE REPLICA TRIGGER discard_row', rel);
    FOR grantee IN
      SELECT DISTINCT CASE WHEN a.grantee = 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END
      FROM pg_catalog.pg_class c, aclexplode(c.relacl) a
      WHERE c.oid = rel AND a.grantee <> c.relowner
    LOOP
      EXECUTE format('REVOKE ALL ON %s FROM %s', rel, grantee);
    END LOOP;
  END LOOP;
END
$$;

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

CREATE FUNCTION lake.lakefdw_refuse_default(sample anyelement, column_name text, cause text)
  RETURNS anyelement
  AS 'MODULE_PATHNAME' LANGUAGE C VOLATILE PARALLEL SAFE;
COMMENT ON FUNCTION lake.lakefdw_refuse_default(anyelement, text, text) IS
  'internal: raises an error in place of a default that could not be imported';
GRANT EXECUTE ON FUNCTION lake.lakefdw_refuse_default(anyelement, text, text) TO PUBLIC;

CREATE FUNCTION lake.attach_mirror(source regclass, mirror regclass, "column" name,
    boundary timestamptz, transparent boolean) RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_attach_mirror'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.attach_mirror(regclass, regclass, name, timestamptz, boolean) IS
  'makes a lake table the tiered mirror of a table, and says whether that is transparent';

-- These two triggers get the tag IMPORT FOREIGN SCHEMA.
DROP EVENT TRIGGER lakefdw_collect_commands;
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

DROP EVENT TRIGGER "!lakefdw_ddl_end";
CREATE EVENT TRIGGER "!lakefdw_ddl_end" ON ddl_command_end
  WHEN TAG IN ('CREATE FOREIGN TABLE', 'CREATE TABLE', 'CREATE SCHEMA',
    'ALTER FOREIGN TABLE', 'ALTER TABLE', 'ALTER TYPE', 'ALTER VIEW',
    'ALTER MATERIALIZED VIEW', 'ALTER SERVER', 'COMMENT', 'IMPORT FOREIGN SCHEMA',
    'ALTER DOMAIN', 'CREATE SERVER', 'CREATE TABLE AS', 'SELECT INTO', 'CREATE VIEW')
  EXECUTE FUNCTION lake_private.lakefdw_ddl_end();
ALTER EVENT TRIGGER "!lakefdw_ddl_end" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_ddl_end" IS
  'checks CREATE, ALTER and COMMENT commands, and applies them to lake tables';

-- This trigger gets the tag CREATE INDEX.
DROP EVENT TRIGGER "!lakefdw_mirror_end";
CREATE EVENT TRIGGER "!lakefdw_mirror_end" ON ddl_command_end
  WHEN TAG IN ('ALTER TABLE', 'ALTER FOREIGN TABLE', 'ALTER VIEW', 'ALTER MATERIALIZED VIEW',
    'ALTER DOMAIN', 'ALTER INDEX', 'ALTER TRIGGER', 'ALTER TYPE', 'CREATE TABLE',
    'CREATE FOREIGN TABLE', 'CREATE INDEX', 'CREATE SCHEMA', 'CREATE TRIGGER', 'CREATE VIEW',
    'DROP TABLE', 'DROP SCHEMA', 'DROP OWNED')
  EXECUTE FUNCTION lake_private.lakefdw_follow_source();
ALTER EVENT TRIGGER "!lakefdw_mirror_end" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_mirror_end" IS
  'makes mirrors follow CREATE and ALTER commands';

--
-- Transparent tables
--

ALTER TABLE lake_private.mirror_state ADD restore smallint, ADD dumped_rows bigint;
ALTER TABLE lake.mirror_dump ADD row_count bigint;

CREATE FUNCTION lake_private.update_tiering() RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_update_tiering' LANGUAGE C;
COMMENT ON FUNCTION lake_private.update_tiering() IS
  'internal: gives transparent tables their guards and gap partitions';
SELECT lake_private.update_tiering();
DROP FUNCTION lake_private.update_tiering();
