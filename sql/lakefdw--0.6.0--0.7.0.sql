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
  IF NOT (SELECT rolsuper FROM pg_roles WHERE rolname = current_user)
    AND NOT EXISTS (SELECT FROM pg_class c, aclexplode(c.relacl) a
                    WHERE TG_TABLE_SCHEMA = 'lake' AND c.oid = TG_RELID AND a.privilege_type = TG_OP
                      AND (a.grantee = 0 OR pg_has_role(a.grantee, 'USAGE'))) THEN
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
    'COMMENT', 'CREATE FOREIGN TABLE', 'CREATE SCHEMA', 'CREATE SERVER', 'CREATE TABLE',
    'CREATE TABLE AS', 'CREATE TRIGGER', 'DROP OWNED', 'DROP SCHEMA', 'DROP TABLE', 'SELECT INTO')
  EXECUTE FUNCTION lake.lakefdw_collect_commands();
ALTER EVENT TRIGGER lakefdw_collect_commands ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER lakefdw_collect_commands IS
  'keeps REFRESH MATERIALIZED VIEW from hiding the commands of its functions';

DROP EVENT TRIGGER "!lakefdw_ddl_end";
CREATE EVENT TRIGGER "!lakefdw_ddl_end" ON ddl_command_end
  WHEN TAG IN ('CREATE FOREIGN TABLE', 'CREATE TABLE', 'CREATE SCHEMA',
    'ALTER FOREIGN TABLE', 'ALTER TABLE', 'ALTER TYPE', 'ALTER VIEW',
    'ALTER MATERIALIZED VIEW', 'ALTER SERVER', 'COMMENT',
    'ALTER DOMAIN', 'CREATE SERVER', 'CREATE TABLE AS', 'SELECT INTO')
  EXECUTE FUNCTION lake.lakefdw_ddl_end();
ALTER EVENT TRIGGER "!lakefdw_ddl_end" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_ddl_end" IS
  'checks CREATE, ALTER and COMMENT commands, and applies them to lake tables';

--
-- Functions that duplicated others
--

DROP FUNCTION lake.create_table_as(text, name, text, jsonb, boolean);
DROP FUNCTION lake.lock_tables(regclass[]);

-- CREATE OR REPLACE cannot add an argument, and DROP would lose the function's privileges.
UPDATE pg_catalog.pg_proc SET pronargs = 3, proargnames = proargnames || '{others}',
  proargtypes = format('%s %s', proargtypes, 'regclass[]'::regtype::oid)::oidvector,
  pronargdefaults = 0, proargdefaults = NULL
WHERE oid = 'lake.lock_table(regclass, boolean)'::regprocedure;
CREATE OR REPLACE FUNCTION lake.lock_table(rel regclass, nowait boolean = false, others regclass[] = '{}')
  RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_lock_table'
  LANGUAGE C STRICT VOLATILE PARALLEL UNSAFE;

--
-- Managed tables
--

-- This is not dumped: a restore records each table that it creates.  There is no column for the
-- server, which a foreign table cannot change, and whose OID pg_upgrade does not preserve.
CREATE TABLE lake_private.managed_tables (
  relid oid PRIMARY KEY,
  is_by_path boolean NOT NULL,
  table_namespace text NOT NULL,
  table_name text NOT NULL,
  table_uuid text NOT NULL
);
COMMENT ON TABLE lake_private.managed_tables IS
  'internal: the lake table of each managed foreign table';
-- The library reads the rows without a snapshot for TOAST.
ALTER TABLE lake_private.managed_tables ALTER table_namespace SET STORAGE MAIN,
  ALTER table_name SET STORAGE MAIN, ALTER table_uuid SET STORAGE MAIN;

--
-- The REST catalog
--

CREATE FUNCTION lake.rest_request(method text, target text, body text = NULL, server name = NULL)
  RETURNS text
  AS 'MODULE_PATHNAME', 'lakefdw_rest_request'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.rest_request(text, text, text, name) IS
  'answers a request of the Iceberg REST protocol with the privileges of the current role';

--
-- Mirrors
--

CREATE TABLE lake_private.mirrors (
  target oid PRIMARY KEY,
  source oid UNIQUE,
  queue oid NOT NULL,
  name name NOT NULL,
  has_key boolean NOT NULL,
  tiering_column name,
  keep_local interval,
  keep_lake interval,
  time_zone name
);
COMMENT ON TABLE lake_private.mirrors IS 'internal: the tables and the tiering policy of each mirror';
CREATE INDEX mirrors_name ON lake_private.mirrors (name);

-- Rows are only added and deleted.  A mirror's state is their sum.
CREATE TABLE lake_private.mirror_state (
  target oid NOT NULL,
  refresh bigint,
  stale_since timestamptz,
  changes bigint NOT NULL,
  stale "char",
  bounds bytea,
  boundary timestamptz,
  drops bigint,
  resume_at timestamptz,
  expired_at timestamptz,
  evicted_refresh bigint,
  eviction bigint
) WITH (autovacuum_vacuum_scale_factor = 0);
COMMENT ON TABLE lake_private.mirror_state IS
  'internal: the last refresh of each mirror, and the rows that it must copy again';
CREATE INDEX mirror_state_target ON lake_private.mirror_state (target);

CREATE TABLE lake_private.mirror_trouble (
  target oid NOT NULL,
  failures integer NOT NULL,
  is_slow boolean NOT NULL,
  rejected_rows bigint NOT NULL,
  retry_at timestamptz NOT NULL,
  message text
);
COMMENT ON TABLE lake_private.mirror_trouble IS
  'internal: the mirrors whose last refresh failed, took long or rejected rows';

-- Like deletion_queue_dump, this table is always empty.
CREATE TABLE lake.mirror_dump (
  mirror text CONSTRAINT is_empty CHECK (false),
  source text,
  queue_columns text,
  has_key boolean,
  tiering_column name,
  keep_local interval,
  keep_lake interval,
  time_zone name,
  boundary timestamptz,
  refresh bigint,
  eviction bigint,
  stale text,
  entries text[]
);
COMMENT ON TABLE lake.mirror_dump IS 'internal: stands in for the state and the queues of mirrors in dumps';
ALTER TABLE lake.mirror_dump REPLICA IDENTITY FULL;

CREATE FUNCTION lake.mirror_schema(schema regnamespace, server name = NULL, options jsonb = '{}')
  RETURNS SETOF regclass
  AS 'MODULE_PATHNAME', 'lakefdw_mirror_schema'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.mirror_schema(regnamespace, name, jsonb) IS
  'mirrors the tables of a schema that have no mirror yet';

CREATE FUNCTION lake.accept_cold_rows(rel regclass) RETURNS void
  AS 'MODULE_PATHNAME', 'lakefdw_accept_cold_rows'
  LANGUAGE C VOLATILE PARALLEL UNSAFE;
COMMENT ON FUNCTION lake.accept_cold_rows(regclass) IS
  'resumes a tiered mirror whose cold rows may have missed a change of its source';

CREATE FUNCTION lake.lakefdw_dump_mirrors() RETURNS SETOF lake.mirror_dump
  AS 'MODULE_PATHNAME' LANGUAGE C STABLE;
COMMENT ON FUNCTION lake.lakefdw_dump_mirrors() IS
  'internal: the mirrors that pg_dump saves for the current role';
SELECT pg_extension_config_dump('lake.mirror_dump',
  'UNION ALL SELECT * FROM lake.lakefdw_dump_mirrors()');

CREATE FUNCTION lake_private.lakefdw_restore_mirror() RETURNS trigger
  AS 'MODULE_PATHNAME' LANGUAGE C;
COMMENT ON FUNCTION lake_private.lakefdw_restore_mirror() IS
  'internal: restores a mirror of the current role from a row of mirror_dump';
CREATE TRIGGER restore_mirror BEFORE INSERT ON lake.mirror_dump
  FOR EACH ROW EXECUTE FUNCTION lake_private.lakefdw_restore_mirror();
ALTER TABLE lake.mirror_dump ENABLE ALWAYS TRIGGER restore_mirror;

-- The installing role's default privileges must not let another role add a trigger.
DO $$
DECLARE
  grantee pg_catalog.text;
BEGIN
  FOR grantee IN
    SELECT DISTINCT CASE WHEN a.grantee = 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END
    FROM pg_catalog.pg_class c, aclexplode(c.relacl) a
    WHERE c.oid = 'lake.mirror_dump'::regclass AND a.grantee <> c.relowner
  LOOP
    EXECUTE format('REVOKE ALL ON lake.mirror_dump FROM %s', grantee);
  END LOOP;
END
$$;
GRANT EXECUTE ON FUNCTION lake.lakefdw_dump_mirrors() TO PUBLIC;
GRANT SELECT ON lake.mirror_dump TO PUBLIC;
GRANT INSERT ON lake.mirror_dump TO pg_database_owner;

DROP EVENT TRIGGER "!lakefdw_mirror_start";
DROP EVENT TRIGGER "!lakefdw_mirror_end";

CREATE EVENT TRIGGER "!lakefdw_mirror_start" ON ddl_command_start
  WHEN TAG IN ('ALTER TABLE', 'CREATE TRIGGER', 'DROP TRIGGER', 'DROP INDEX', 'DROP TABLE',
    'DROP SCHEMA', 'DROP OWNED')
  EXECUTE FUNCTION lake.lakefdw_follow_source();
ALTER EVENT TRIGGER "!lakefdw_mirror_start" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_mirror_start" IS
  'locks mirrors before their sources, and notes the partitions that leave them';

CREATE EVENT TRIGGER "!lakefdw_mirror_end" ON ddl_command_end
  WHEN TAG IN ('ALTER TABLE', 'ALTER FOREIGN TABLE', 'ALTER VIEW', 'ALTER MATERIALIZED VIEW',
    'ALTER INDEX', 'ALTER TRIGGER', 'ALTER TYPE', 'CREATE TABLE', 'CREATE FOREIGN TABLE',
    'CREATE SCHEMA', 'CREATE TRIGGER', 'DROP TABLE', 'DROP SCHEMA', 'DROP OWNED')
  EXECUTE FUNCTION lake.lakefdw_follow_source();
ALTER EVENT TRIGGER "!lakefdw_mirror_end" ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER "!lakefdw_mirror_end" IS
  'makes mirrors follow CREATE and ALTER commands';

-- CREATE OR REPLACE cannot change a result type, and DROP would lose the function's privileges.
UPDATE pg_catalog.pg_proc SET prorettype = 'record'::regtype, proargmodes = '{i,i,i,i,o,o}',
  proallargtypes = '{regclass,name,interval,interval,bigint,bigint}'::regtype[],
  proargnames = proargnames || '{rows_to_move,rows_to_delete}'
WHERE oid = 'lake.set_tiering(regclass, name, interval, interval)'::regprocedure;

CREATE OR REPLACE VIEW lake.mirrors AS
  SELECT * FROM lake.lakefdw_mirror_list() l LEFT JOIN LATERAL
    (SELECT tiering_column, keep_local, keep_lake, time_zone
     FROM lake_private.mirrors WHERE target = l.mirror LIMIT 1) p ON true;

--
-- Privileges on tables and views
--

CREATE OR REPLACE FUNCTION lake.lakefdw_void_claim() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  -- has_table_privilege() would also accept pg_write_all_data.
  IF NOT EXISTS (SELECT FROM pg_class c, aclexplode(c.relacl) a
                 WHERE c.oid = TG_RELID AND a.privilege_type = 'UPDATE'
                   AND (a.grantee = 0 OR pg_has_role(a.grantee, 'USAGE')))
    AND NOT (SELECT rolsuper FROM pg_roles WHERE rolname = current_user) THEN
    NEW.claimed_by := '0';
  END IF;
  RETURN NEW;
END
$$;

-- The workers act on the rows of these tables, so changing them takes an explicit grant.
DO $$
DECLARE
  name pg_catalog.text;
BEGIN
  FOREACH name IN ARRAY '{catalog_identity,commit_intents,deletion_queue,maintenance_runs,maintenance_schedule,table_directories,table_placeholders}'::pg_catalog.text[]
  LOOP
    EXECUTE format('CREATE TRIGGER refuse_change BEFORE INSERT OR UPDATE OR DELETE ON lake.%I
      EXECUTE FUNCTION lake_private.lakefdw_refuse_change()', name);
  END LOOP;
END
$$;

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

-- In 0.6.0, a role could forge the option "managed" by copying table_uuid from another role's
-- foreign table.  Unless the owner may add the option anyway, we therefore require that:
--
-- 1. The lake table has the name or location that CREATE TABLE would have given it.
-- 2. No foreign table of another role refers to it, except one that looks like a later forgery.
--
-- Other tables lose the option, since a restore would believe it.  ALTER FOREIGN TABLE could run
-- the owner's functions, so the catalog is updated directly.  The rows are inserted unlogged,
-- because a subscriber that lacks the table would stall on them.
ALTER TABLE lake_private.managed_tables SET UNLOGGED;
DO $$
DECLARE
  t pg_catalog.record;
BEGIN
  FOR t IN
    WITH mapping AS (
      SELECT c.oid AS relid, relname, nspname, relowner, ftserver, o ? 'format' AS is_by_path,
        coalesce(o->>'format', o->>'namespace') AS namespace,
        CASE WHEN o ? 'format' THEN o->>'location' ELSE o->>'table' END AS name,
        o->>'table_uuid' AS uuid, o @> '{"managed": "true"}' AS is_managed,
        o ? 'create_if_missing' AS is_unchecked,
        pg_has_role(relowner, srvowner, 'USAGE') AS may_manage,
        (SELECT format('%s/%s/', rtrim(option_value, '/'), replace(nspname, '.', '/'))
         FROM pg_options_to_table(srvoptions) WHERE option_name = 'warehouse') AS directory
      FROM pg_catalog.pg_foreign_table
        JOIN pg_catalog.pg_class c ON c.oid = ftrelid
        JOIN pg_catalog.pg_namespace n ON n.oid = relnamespace
        JOIN pg_catalog.pg_foreign_server s ON s.oid = ftserver
        JOIN pg_catalog.pg_foreign_data_wrapper w ON w.oid = srvfdw,
        LATERAL (SELECT jsonb_object_agg(option_name, option_value)
                 FROM pg_options_to_table(ftoptions)) options (o)
      WHERE fdwhandler = 'lake.lakefdw_handler()'::regprocedure),
    reference AS (
      SELECT * FROM mapping,
        unnest(ARRAY[lower(uuid), format('%s %L %L', ftserver, namespace, name)]) target),
    contested AS (
      SELECT a.relid FROM reference a JOIN reference b USING (target)
      WHERE a.relowner <> b.relowner AND (b.relid < a.relid OR b.may_manage OR NOT b.is_managed))
    SELECT *, CASE WHEN is_by_path
        THEN starts_with(name, directory) AND substr(name, length(directory) + 1) ~ '^[^/]+-[0-9a-f]{12}$'
        ELSE (namespace, name) = (nspname, relname) END
      AND uuid IS NOT NULL AND relid NOT IN (TABLE contested) AS is_plausible
    FROM mapping WHERE is_managed ORDER BY relid
  LOOP
    IF (t.may_manage OR t.is_plausible) AND NOT t.is_unchecked AND (t.namespace, t.name) IS NOT NULL THEN
      INSERT INTO lake_private.managed_tables
      VALUES (t.relid, t.is_by_path, t.namespace, t.name, coalesce(t.uuid, ''));
    ELSE
      UPDATE pg_catalog.pg_foreign_table
      SET ftoptions = nullif(array_remove(ftoptions, 'managed=true'), '{}') WHERE ftrelid = t.relid;
      RAISE WARNING 'table % is no longer managed', t.relid::regclass USING
        DETAIL = format('It is not certain that lake table "%s.%s" belongs to role %s.',
          t.namespace, t.name, t.relowner::regrole),
        HINT = format('If it does, run ALTER FOREIGN TABLE %s OPTIONS (ADD managed ''true''%s).',
          t.relid::regclass, ', SET table_uuid ' || quote_literal(t.uuid));
    END IF;
  END LOOP;
END
$$;
ALTER TABLE lake_private.managed_tables SET LOGGED;

--
-- Existing mirrors
--

-- In 0.6.0, an owner could edit the options, the queue and the triggers that link it to the other
-- tables.  So each mirror is submitted like one from a dump, and gets the same checks.  No query
-- may read a former queue, because planning it could run the owner's functions.
CREATE FUNCTION lake_private.lakefdw_move_queue(queue oid, target oid) RETURNS void
  AS 'MODULE_PATHNAME' LANGUAGE C STRICT;
COMMENT ON FUNCTION lake_private.lakefdw_move_queue(oid, oid) IS
  'internal: exists only during the update';

SET LOCAL intervalstyle = postgres;
DO $$
DECLARE
  old record;
  options pg_catalog.jsonb;
  request lake.mirror_dump;
BEGIN
  FOR old IN
    SELECT q.oid AS queue, q.relname AS name, q.relowner AS owner, s.tgconstrrelid AS source,
      t.tgconstrrelid AS target, s.tgname = 'keys_of' AS has_key, q.relpersistence <> 'p' AS is_unlogged
    FROM pg_catalog.pg_class q
      JOIN pg_catalog.pg_trigger s ON s.tgrelid = q.oid AND s.tgname IN ('keys_of', 'rows_of')
      JOIN pg_catalog.pg_trigger t ON t.tgrelid = q.oid AND t.tgname = 'feeds'
    WHERE q.relnamespace = 'lake'::regnamespace AND q.relkind = 'r'
    ORDER BY q.relname
  LOOP
    SELECT jsonb_object_agg(o.option_name, o.option_value) INTO options
    FROM pg_catalog.pg_foreign_table f JOIN pg_catalog.pg_class c ON c.oid = f.ftrelid,
      pg_options_to_table(f.ftoptions) o
    WHERE f.ftrelid = old.target AND c.relowner = old.owner;

    request := NULL;
    request.mirror := old.target;
    request.source := old.source;
    request.has_key := old.has_key;
    SELECT coalesce(string_agg(quote_ident(attname), ',' ORDER BY attnum), '') INTO request.queue_columns
    FROM pg_catalog.pg_attribute WHERE attrelid = old.queue AND attnum > 1 AND NOT attisdropped;
    SELECT max(boundary), max(refresh), CASE WHEN count(stale) > 0 OR count(refresh) <> 1 OR old.is_unlogged
      OR NOT EXISTS (SELECT FROM pg_catalog.pg_trigger
                     WHERE tgrelid = old.source AND tgname = 'lakefdw_' || old.name AND tgenabled = 'A')
      THEN 'a' END  -- all rows are stale
    INTO request.boundary, request.refresh, request.stale
    FROM lake.mirror_state WHERE mirror = old.name;

    -- Only lake.set_tiering() records a boundary.  A schema-only restore has no state at all.
    IF request.boundary IS NOT NULL OR request.refresh IS NULL THEN
      request.tiering_column := options ->> 'tiering_column';
    END IF;
    IF request.boundary IS NOT NULL THEN
      BEGIN
        request.keep_local := options ->> 'keep_local';
        request.keep_lake := options ->> 'keep_lake';
        IF concat(request.keep_local, request.keep_lake) LIKE '%-%' OR request.keep_lake < request.keep_local
           OR least(request.keep_local, request.keep_lake) < '1 day'
           OR greatest(request.keep_local, request.keep_lake) > '1000 years' THEN
          RAISE invalid_parameter_value;
        END IF;
      EXCEPTION WHEN data_exception THEN
        request.keep_local := NULL;
        request.keep_lake := NULL;
        RAISE WARNING 'tiering of table % is suspended, because its policy is invalid', old.source::regclass
          USING HINT = 'Call lake.set_tiering().';
      END;
    END IF;

    BEGIN
      IF options ->> 'mirror' IS DISTINCT FROM old.name THEN
        RAISE 'its options or its owner do not match its queue';
      END IF;
      INSERT INTO lake.mirror_dump SELECT (request).*;
      PERFORM lake_private.lakefdw_move_queue(old.queue, old.target);
    EXCEPTION WHEN raise_exception OR object_not_in_prerequisite_state THEN
      RAISE WARNING '% no longer mirrors %: %', old.target::regclass, old.source::regclass, SQLERRM
        USING HINT = 'Its lake table is unchanged.  Call lake.drop_mirror() if it cannot be read.';
    END;
  END LOOP;

  -- This takes the table off the list of those that are dumped.
  ALTER EXTENSION lakefdw DROP TABLE lake.mirror_state;
  ALTER EXTENSION lakefdw ADD TABLE lake.mirror_state;

  -- Any role can depend on these tables.  A cascade into its own could fail, and block the update.
  FOR old IN
    SELECT c.relname
    FROM pg_catalog.pg_trigger t JOIN pg_catalog.pg_class c ON c.oid = t.tgrelid
    WHERE t.tgfoid = 'lake.lakefdw_mirror_link'::regproc AND c.relnamespace = 'lake'::regnamespace
      AND c.relkind = 'r'
    UNION VALUES ('mirror_state'), ('mirror_trouble')
  LOOP
    BEGIN
      EXECUTE format('DROP TABLE lake.%I', old.relname);
    EXCEPTION WHEN dependent_objects_still_exist THEN
      RAISE WARNING '%', SQLERRM USING DETAIL = 'It is no longer used.';
    END;
  END LOOP;
END
$$;

ALTER TABLE lake.table_directories DROP CONSTRAINT table_directories_kind_check,
  ADD CHECK (kind IN ('owned', 'registered', 'borrowed', 'read', 'confined'));
COMMENT ON COLUMN lake.table_directories.kind IS
  'owned or registered if the table may delete files there, otherwise borrowed, read or confined';

-- ALTER FOREIGN TABLE would need the names of schemas that other roles own.
UPDATE pg_catalog.pg_foreign_table
SET ftoptions = (SELECT array_agg(o) FROM unnest(ftoptions) o WHERE o !~ '^keep_(local|lake)=')
WHERE array_to_string(ftoptions, ',') LIKE '%keep\_l%' AND ftserver IN
  (SELECT s.oid FROM pg_catalog.pg_foreign_server s JOIN pg_catalog.pg_foreign_data_wrapper w ON w.oid = s.srvfdw
   WHERE w.fdwhandler = 'lake.lakefdw_handler'::regproc);

DROP FUNCTION lake.export_parquet(text, name, text);
DROP FUNCTION lake_private.lakefdw_move_queue(oid, oid);
DROP FUNCTION lake.lakefdw_mirror_link() CASCADE;
