-- Changes from version 0.8.0 to version 0.9.0

-- complain if script is sourced in psql, rather than via ALTER EXTENSION
\echo Use "ALTER EXTENSION lakefdw UPDATE TO '0.9.0'" to load this file. \quit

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
-- Clones and dropped tables
--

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
    FROM lake.snapshot_holds h JOIN tables c ON c.table_uuid = h.holder_uuid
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
-- Privileges
--

--
-- Mirrors and vending
--
