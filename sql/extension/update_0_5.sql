-- Changes from version 0.4.0 to version 0.5.0

-- ---- planning lake.at and lake.changes without preloading the library ----

CREATE FUNCTION lakefdw_call_support(internal) RETURNS internal
  AS 'MODULE_PATHNAME' LANGUAGE C STRICT;
COMMENT ON FUNCTION lakefdw_call_support(internal) IS
  'planner support for lake.at and lake.changes';
ALTER FUNCTION at(anyelement, bigint, timestamptz, text)
  SUPPORT lakefdw_call_support;
ALTER FUNCTION changes(anyelement, bigint, bigint, text[], boolean)
  SUPPORT lakefdw_call_support;
ALTER FUNCTION at_pin(internal) SUPPORT lakefdw_call_support;

CREATE FUNCTION lakefdw_rule_start() RETURNS event_trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lakefdw_rule_start() IS
  'loads the library before a view, rule or policy is stored';
CREATE EVENT TRIGGER lakefdw_rule_start ON ddl_command_start
  WHEN TAG IN ('CREATE VIEW', 'CREATE RULE', 'CREATE SCHEMA', 'CREATE POLICY',
    'ALTER POLICY')
  EXECUTE FUNCTION lakefdw_rule_start();
ALTER EVENT TRIGGER lakefdw_rule_start ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER lakefdw_rule_start IS
  'makes lake.at and lake.changes in a view or rule use the privileges of its owner';

-- Views, rules and policies that exist already are marked once.
CREATE FUNCTION lakefdw_mark_rules() RETURNS void
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lakefdw_mark_rules() IS
  'marks the calls of lake.at and lake.changes in existing views and rules';
SELECT lakefdw_mark_rules();
DROP FUNCTION lakefdw_mark_rules();
COMMENT ON FUNCTION lock_table(regclass, boolean) IS
  'makes other commits to a lake table wait until the end of the transaction';
-- Table identity and checks of DDL

COMMENT ON FUNCTION lakefdw_ddl_end() IS
  'completes and checks DDL commands that affect lake foreign tables';

-- ALTER VIEW and ALTER MATERIALIZED VIEW can rename a column of any relation.
CREATE EVENT TRIGGER lakefdw_alter ON ddl_command_end
  WHEN TAG IN ('ALTER FOREIGN TABLE', 'ALTER TABLE', 'ALTER TYPE', 'ALTER VIEW',
    'ALTER MATERIALIZED VIEW', 'ALTER SERVER')
  EXECUTE FUNCTION lakefdw_ddl_end();
ALTER EVENT TRIGGER lakefdw_alter ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER lakefdw_alter IS
  'rejects ALTER commands that would break a lake foreign table';

CREATE EVENT TRIGGER lakefdw_drop ON sql_drop
  EXECUTE FUNCTION lakefdw_ddl_end();
ALTER EVENT TRIGGER lakefdw_drop ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER lakefdw_drop IS
  'rejects DROP ... CASCADE commands that would break a lake foreign table';

CREATE FUNCTION lakefdw_report_null(column_name text) RETURNS boolean
  AS 'MODULE_PATHNAME' LANGUAGE C STRICT VOLATILE PARALLEL SAFE;
COMMENT ON FUNCTION lakefdw_report_null(text) IS
  'stops a scan that finds a null value where the planner assumed NOT NULL';

CREATE FUNCTION lakefdw_update_foreign_table(oid) RETURNS void
  AS 'MODULE_PATHNAME' LANGUAGE C STRICT;
COMMENT ON FUNCTION lakefdw_update_foreign_table(oid) IS
  'records the table UUID in a foreign table created by an earlier version';
SELECT lakefdw_update_foreign_table(t.ftrelid)
FROM pg_foreign_table t
  JOIN pg_foreign_server s ON s.oid = t.ftserver
  JOIN pg_foreign_data_wrapper w ON w.oid = s.srvfdw
WHERE w.fdwhandler = 'lakefdw_handler()'::regprocedure::oid
ORDER BY t.ftrelid;
DROP FUNCTION lakefdw_update_foreign_table(oid);
-- File ownership and recovery

-- Without a replica identity, a publication of all tables would forbid updates.
ALTER TABLE catalog_identity
  REPLICA IDENTITY FULL,
  ADD claimed_by xid,
  ADD is_takeover boolean NOT NULL DEFAULT false;
COMMENT ON COLUMN catalog_identity.claimed_by IS
  'the xmin of this row, unless the row was restored from a dump';
COMMENT ON COLUMN catalog_identity.is_takeover IS
  'true if claimed by lake.claim_catalog() rather than by CREATE EXTENSION';
-- The first update gives the row the xmin that the second one records.
UPDATE catalog_identity SET claimed_by = NULL;
UPDATE catalog_identity SET claimed_by = xmin;
COMMENT ON FUNCTION claim_catalog() IS
  'declares that this database replaces the one it was restored, cloned, promoted or upgraded from';

ALTER TABLE deletion_queue
  ADD table_location text,
  ADD metadata_directory text;
COMMENT ON COLUMN deletion_queue.table_location IS
  'directory of the table, which is checked for other owners before the file is deleted';
COMMENT ON COLUMN deletion_queue.metadata_directory IS
  'directory of the table''s metadata files';

CREATE FUNCTION repair_table(server name, ident text, as_of timestamptz = NULL,
    OUT repaired boolean, OUT metadata_location text,
    OUT current_snapshot_id bigint)
  AS 'MODULE_PATHNAME', 'lakefdw_repair_table'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION repair_table(name, text, timestamptz) IS
  'points a catalog entry whose files are gone at a surviving version of the table';
