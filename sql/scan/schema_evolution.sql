-- Old data files are read with the current schema, matching columns by field
-- id.
\getenv lake LAKE_DIR
CREATE SCHEMA evolution;
SET search_path = evolution, shop, cases, py;
\set SHOW_CONTEXT never

-- renamed, promoted, reordered, dropped and added under the same name
SELECT attname, atttypid::regtype, attfdwoptions FROM pg_attribute
WHERE attrelid = 'products'::regclass AND attnum > 0 ORDER BY attnum;
SELECT * FROM products ORDER BY title;
SELECT title FROM products WHERE price = 99.5 OR stock > 4000000000 ORDER BY 1;
SELECT title FROM products WHERE sku IS NULL ORDER BY 1;
SELECT attname, atttypid::regtype, attfdwoptions FROM pg_attribute
WHERE attrelid = 'schema_evolution'::regclass AND attnum > 0 ORDER BY attnum;
SELECT * FROM schema_evolution ORDER BY a;
SELECT a FROM schema_evolution WHERE b IS NULL;
SELECT a FROM schema_evolution WHERE a < 3000000000;
-- initial defaults, also in conditions
SELECT * FROM defaults ORDER BY id;
SELECT id FROM defaults WHERE n = 42 AND t = 'fallback' AND flag ORDER BY id;
SELECT id FROM defaults WHERE d < 1 OR NOT flag ORDER BY id;
SELECT count(*) FROM defaults WHERE n IS NULL;
-- partition specs that changed, and one that lost its source column
SELECT * FROM spec_evolution ORDER BY id;
SELECT id FROM spec_evolution WHERE ts >= '2026-01-03 UTC' ORDER BY id;
SELECT id FROM spec_evolution WHERE id IN (2, 5, 7) ORDER BY id;
SELECT * FROM v1_void ORDER BY id;
SELECT id FROM v1_void WHERE a = 'x' ORDER BY id;
SELECT id FROM v1_void WHERE b IS NULL OR b = 'q' ORDER BY id;
-- Files without field ids are read through the current name mapping.
SELECT count(*), sum(total), count(t) FROM adopted;
SELECT * FROM adopted WHERE id > 47 ORDER BY id;
SELECT count(*) FROM adopted WHERE t IS NULL AND total >= 60;

-- An older metadata file has the schema that was current then.
\set v2 :lake '/cases/schema_evolution/metadata/v2.metadata.json'
CREATE FOREIGN TABLE before () SERVER lake
    OPTIONS (metadata_location :'v2');
SELECT attname, atttypid::regtype FROM pg_attribute
WHERE attrelid = 'before'::regclass AND attnum > 0 ORDER BY attnum;
SELECT * FROM before;

-- A cached plan survives the promotion of an int to a long.  The declared type
-- may now be too narrow, so the qual is no longer pushed down.
\getenv work LAKE_WORK
\set map 'file:///srv/lake/cases/schema_evolution=' :work '/cached/t'
\! mkdir "$LAKE_WORK/cached" "$LAKE_WORK/later"
\! cp -r "$LAKE_DIR/cases/schema_evolution" "$LAKE_WORK/cached/t"
\! cd "$LAKE_WORK/cached/t/metadata" && mv v[3-9].* v10.* ../../../later
\! echo 2 > "$LAKE_WORK/cached/t/metadata/version-hint.text"
CREATE SERVER cached FOREIGN DATA WRAPPER lakefdw
    OPTIONS (catalog 'file', warehouse :'work', path_map :'map');
CREATE FOREIGN TABLE cached (a int OPTIONS (field_id '1'),
    b text OPTIONS (field_id '2'))
SERVER cached OPTIONS (namespace 'cached', "table" 't');
CREATE FUNCTION filters(query text) RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE line text;
BEGIN
    FOR line IN EXECUTE 'EXPLAIN ' || query LOOP
        IF line ~ 'Filter' THEN RETURN NEXT line; END IF;
    END LOOP;
END $$;
SET plan_cache_mode = force_generic_plan;
PREPARE small (int) AS SELECT a, b FROM cached WHERE a < $1;
PREPARE counted AS SELECT count(*) FROM cached;
EXECUTE small (100);
EXECUTE counted;
SELECT * FROM filters('EXECUTE small (100)');
\! mv "$LAKE_WORK"/later/* "$LAKE_WORK/cached/t/metadata"
\! echo 10 > "$LAKE_WORK/cached/t/metadata/version-hint.text"
SELECT * FROM filters('EXECUTE small (100)');
EXECUTE counted;
EXECUTE small (100);
SELECT a FROM cached WHERE a > 100;
SET client_min_messages = warning;
DROP SERVER cached CASCADE;
DROP SCHEMA evolution CASCADE;
