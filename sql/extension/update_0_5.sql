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

CREATE FUNCTION lakefdw_rule_start() RETURNS event_trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lakefdw_rule_start() IS
  'loads the library before a view or rule is created';
CREATE EVENT TRIGGER lakefdw_rule_start ON ddl_command_start
  WHEN TAG IN ('CREATE VIEW', 'CREATE RULE', 'CREATE SCHEMA')
  EXECUTE FUNCTION lakefdw_rule_start();
ALTER EVENT TRIGGER lakefdw_rule_start ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER lakefdw_rule_start IS
  'makes lake.at and lake.changes in a view or rule use the privileges of its owner';

-- Views and rules that exist already are marked once.
CREATE FUNCTION lakefdw_mark_rules() RETURNS void
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lakefdw_mark_rules() IS
  'marks the calls of lake.at and lake.changes in existing views and rules';
SELECT lakefdw_mark_rules();
DROP FUNCTION lakefdw_mark_rules();
COMMENT ON FUNCTION lock_table(regclass, boolean) IS
  'makes other commits to a lake table wait until the end of the transaction';
