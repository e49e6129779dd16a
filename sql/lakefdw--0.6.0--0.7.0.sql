-- Changes from version 0.6.0 to version 0.7.0

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION lakefdw UPDATE TO '0.7.0'" to load this file. \quit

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
-- Private state
--

-- No role has USAGE, except through pg_read_all_data or pg_write_all_data.
CREATE SCHEMA lake_private;
COMMENT ON SCHEMA lake_private IS 'internal: state that only the library of lakefdw may change';

CREATE FUNCTION lake_private.lakefdw_refuse_change() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF NOT (SELECT rolsuper FROM pg_roles WHERE rolname = current_user) THEN
    RAISE insufficient_privilege USING MESSAGE = format('permission denied for table %s', TG_TABLE_NAME);
  END IF;
  RETURN NULL;
END
$$;
COMMENT ON FUNCTION lake_private.lakefdw_refuse_change() IS
  'internal: keeps pg_write_all_data from changing private state';

--
-- Event triggers
--

CREATE FUNCTION lake.lakefdw_collect_commands() RETURNS event_trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake.lakefdw_collect_commands() IS
  'makes PostgreSQL report the objects of a command to event triggers';

-- This needs the tags of all our triggers on ddl_command_end.
CREATE EVENT TRIGGER lakefdw_collect_commands ON ddl_command_start
  WHEN TAG IN ('ALTER DOMAIN', 'ALTER FOREIGN TABLE', 'ALTER INDEX', 'ALTER MATERIALIZED VIEW',
    'ALTER SCHEMA', 'ALTER SERVER', 'ALTER TABLE', 'ALTER TRIGGER', 'ALTER TYPE', 'ALTER VIEW',
    'COMMENT', 'CREATE FOREIGN TABLE', 'CREATE SCHEMA', 'CREATE SERVER', 'CREATE TABLE')
  EXECUTE FUNCTION lake.lakefdw_collect_commands();
ALTER EVENT TRIGGER lakefdw_collect_commands ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER lakefdw_collect_commands IS
  'keeps REFRESH MATERIALIZED VIEW from hiding the commands of its functions';

--
-- Managed tables
--

--
-- Mirrors
--

--
-- Privileges on tables and views
--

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
      FOR EACH ROW EXECUTE FUNCTION lake.lakefdw_discard_row()', rel);
    EXECUTE format('ALTER TABLE %s REPLICA IDENTITY FULL, ENABLE ROW LEVEL SECURITY,
      ENABLE REPLICA TRIGGER discard_row', rel);
  END LOOP;
  FOR grantee IN
    SELECT DISTINCT CASE WHEN a.grantee = 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END
    FROM pg_catalog.pg_default_acl d, aclexplode(d.defaclacl) a
    WHERE pg_get_userbyid(a.grantee) <> current_user
  LOOP
    EXECUTE format('REVOKE ALL ON SCHEMA lake_private FROM %s', grantee);
    EXECUTE format('REVOKE ALL ON ALL TABLES IN SCHEMA lake_private FROM %s', grantee);
  END LOOP;
END
$$;

--
-- Existing managed tables
--

--
-- Existing mirrors
--
