-- Long IN lists must select the same rows as on a heap table, for every type.
\getenv work LAKE_WORK
\set here :work '/lists'
\! mkdir -p "$LAKE_WORK/lists" && chmod a+rwX "$LAKE_WORK/lists"
CREATE SERVER lists FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'here', catalog_name 'lists');
CREATE SCHEMA lists;
SET search_path = lists;
\pset format unaligned
\pset tuples_only on
CREATE TABLE h AS SELECT g AS id, g - 1500 AS dense, hashint4(g) AS sparse, hashint8extended(g, 0) AS wide,
    CASE WHEN g < 5 THEN (ARRAY[0, -9223372036854775808, 9223372036854775807, NULL])[g] ELSE g END::bigint AS skewed,
    (hashint4(g) / 7.0)::numeric(12,2) AS small, (hashint8extended(g, 0) * 1e9)::numeric(30,2) AS large,
    CASE WHEN g < 7 THEN ('{0, NaN, -0, Infinity, NaN, -0}'::float8[])[g] ELSE hashint4(g) / 7.0 END AS double,
    (hashint4(g) % 1000 / 8.0)::float4 AS single, timestamptz '2020-01-01' + hashint4(g) * interval '1 s' AS at,
    md5(g::text)::uuid AS uuid, left(md5(g::text) || 'é', g % 35) AS string, 'a common prefix ' || g % 900 AS prefixed,
    substr(sha256(g::text::bytea), 1, g % 10) AS bytes
  FROM generate_series(1, 3000) g;
CREATE TABLE l USING iceberg WITH (server = lists, "write.parquet.page-row-limit" = '100') AS TABLE h;
CREATE FUNCTION matches(name text, negation text, OUT total bigint, OUT is_same bool) LANGUAGE plpgsql AS $$
DECLARE
  qual text := format('%2$s %1$I = ANY (ARRAY(SELECT %1$I FROM h WHERE hashint4(id) %% 3 = 0 OR id < 4))', name, negation);
  plan json;
BEGIN
  EXECUTE 'EXPLAIN (FORMAT json) SELECT id FROM l WHERE ' || qual INTO plan;
  ASSERT plan->0->'Plan'->>'Pushed Filter' IS NOT NULL;
  EXECUTE format('SELECT count(*), array_agg(id ORDER BY id) = ARRAY(SELECT id FROM h WHERE %s ORDER BY id) FROM l WHERE %s',
                 replace(qual, 'ARRAY', ''), qual) INTO total, is_same;
END $$;
SELECT attname, i.*, o.* FROM pg_attribute, matches(attname, '') i, matches(attname, 'NOT') o
WHERE attrelid = 'h'::regclass AND attnum > 1 ORDER BY attnum;

-- A list of rows is an OR, of which some rows match only the first column.  "rest" adds another arm.
CREATE FUNCTION matches_rows(name text, rest text, OUT total bigint, OUT is_same bool) LANGUAGE plpgsql AS $$
DECLARE
  qual text;
BEGIN
  EXECUTE format($q$SELECT '(%1$I, dense) IN (' || string_agg(format('(%%L, %%s)', %1$I, dense + id %% 4 / 3), ', ') || ')'
                    FROM h WHERE id %% 41 = 0 OR id < 7$q$, name) INTO qual;
  EXECUTE format('SELECT count(*), array_agg(id ORDER BY id) = ARRAY(SELECT id FROM h WHERE %1$s ORDER BY id) FROM l WHERE %1$s',
                 qual || rest) INTO total, is_same;
END $$;
SELECT attname, r.* FROM pg_attribute, matches_rows(attname, '') r WHERE attrelid = 'h'::regclass AND attnum > 2 ORDER BY attnum;
SELECT r.* FROM unnest(ARRAY[' OR id = 9', ' OR dense = 9 AND sparse <> 0', ' OR skewed IS NULL AND dense < 0']) rest, matches_rows('skewed', rest) r;

SET client_min_messages = warning;
DROP SCHEMA lists CASCADE;
DROP SERVER lists;
DELETE FROM lake.iceberg_tables WHERE catalog_name = 'lists';
DELETE FROM lake.iceberg_namespace_properties WHERE catalog_name = 'lists';
