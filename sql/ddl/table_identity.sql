-- Column binding when a lake table is dropped and recreated.  The tests
-- alter_table and not_null use the schema and the functions created here.
\getenv work LAKE_WORK
\set warehouse :work '/ddl'
\pset format unaligned
\pset tuples_only on
\set SHOW_CONTEXT never
CREATE SERVER ddl FOREIGN DATA WRAPPER lakefdw OPTIONS (warehouse :'warehouse', catalog_name 'ddl');
CREATE SCHEMA ddl;
SET search_path = ddl;

-- Create or replace a lake table, as a job of another engine would.
CREATE PROCEDURE replace_table(name text, columns text, rows text, options text = '') LANGUAGE plpgsql AS $$
BEGIN
  DELETE FROM lake.iceberg_tables WHERE catalog_name = 'ddl' AND table_name = name;
  EXECUTE format($f$CREATE FOREIGN TABLE job (%s) SERVER ddl
    OPTIONS (namespace 'n', table %L, create_if_missing 'true' %s)$f$, columns, name, options);
  EXECUTE 'INSERT INTO job VALUES ' || rows;
  COMMIT;
  DROP FOREIGN TABLE job;
END $$;
-- Commit the metadata that an expression over the current metadata, m,
-- returns.
CREATE PROCEDURE edit_metadata(name text, expression text) LANGUAGE plpgsql AS $$
DECLARE
  old text := metadata_location FROM lake.iceberg_tables WHERE catalog_name = 'ddl' AND table_name = name;
  new text := regexp_replace(old, '[^/]*$', '00100-' || gen_random_uuid() || '.metadata.json');
BEGIN
  EXECUTE format('COPY (SELECT %s FROM (SELECT pg_read_file(%L)::jsonb) f(m)) TO %L', expression, old, new);
  UPDATE lake.iceberg_tables SET metadata_location = new WHERE metadata_location = old;
END $$;
-- Commit a new schema with a value set at a path within its fields, or
-- removed.
CREATE PROCEDURE evolve(name text, path text[], value jsonb) LANGUAGE sql AS $$
  CALL edit_metadata(name, format($f$m || jsonb_build_object('last-column-id', 50,
    'current-schema-id', jsonb_array_length(m->'schemas'),
    'schemas', m->'schemas' || (jsonb_set_lax(m->'schemas'->-1, %L, %L, true, 'delete_key') ||
      jsonb_build_object('schema-id', jsonb_array_length(m->'schemas'))))$f$, '{fields}' || path, value))
$$;
CREATE FUNCTION bindings(rel regclass) RETURNS text LANGUAGE sql AS $$
  SELECT string_agg(concat(attname, attfdwoptions), ' ' ORDER BY attnum)
  FROM pg_attribute WHERE attrelid = rel AND attnum > 0 AND NOT attisdropped
$$;

CREATE TYPE xy AS (x int, y int);
CREATE TYPE yx AS (y int, x int);
CALL replace_table('cards', 'holder text, pin text, pos xy', $$('ann', '1111', (1, 2))$$);
IMPORT FOREIGN SCHEMA n FROM SERVER ddl INTO ddl;
ALTER TABLE cards RENAME holder TO owner;
CREATE FOREIGN TABLE by_id (who text OPTIONS (field_id '1'), pos xy) SERVER ddl OPTIONS (namespace 'n', table 'cards');
CREATE FOREIGN TABLE by_name (holder text) SERVER ddl OPTIONS (namespace 'n', table 'cards');
CREATE FOREIGN TABLE no_uuid () SERVER ddl OPTIONS (namespace 'n', table 'cards');
ALTER FOREIGN TABLE no_uuid OPTIONS (DROP table_uuid);
PREPARE owners AS SELECT owner FROM cards WHERE owner > 'a' ORDER BY 1;
EXECUTE owners;

-- Within one table, field ids follow a rename.
CALL evolve('cards', '{0,name}', '"customer"');
SELECT owner, who, holder FROM cards, by_id, no_uuid;

-- In a recreated table, columns are matched by their recorded names.
CALL replace_table('cards', 'pin text, holder text, pos yx', $$('2222', 'bob', (4, 3))$$);
EXECUTE owners;
SELECT * FROM cards, by_id, by_name;
SELECT owner FROM lake.at(NULL::cards, ref => 'main');
SELECT (c."row").owner FROM lake.changes(NULL::cards, NULL) c;
INSERT INTO cards VALUES ('cy', '3333');
UPDATE cards SET owner = 'bo' WHERE pin = '2222';
SELECT * FROM by_name ORDER BY 1;
ANALYZE cards;
SELECT histogram_bounds FROM pg_stats WHERE tablename = 'cards' AND attname = 'owner';

-- Without a UUID, an id that disagrees with the name is an error until
-- repaired.
SELECT holder FROM no_uuid;
INSERT INTO no_uuid VALUES ('dan', '4444');
\echo :LAST_ERROR_SQLSTATE
ALTER TABLE no_uuid ALTER holder OPTIONS (SET field_id '2');
SELECT pin FROM no_uuid;
ALTER TABLE no_uuid ALTER pin OPTIONS (DROP field_id);
SELECT holder, pin FROM no_uuid ORDER BY 1;

-- Setting the new UUID does not revive the old ids.
SELECT pg_read_file(metadata_location)::jsonb->>'table-uuid' AS uuid FROM lake.tables('ddl') \gset
ALTER FOREIGN TABLE cards OPTIONS (SET table_uuid 'other');
ALTER FOREIGN TABLE cards OPTIONS (SET table_uuid :'uuid');
SELECT bindings('cards');

-- A column that the new table lacks is not bound by id, even after another
-- ALTER.
CALL replace_table('cards', 'pos xy, pin text, client text', $$(NULL, '5555', 'eve')$$);
EXECUTE owners;
ALTER TABLE cards DROP pos;
EXECUTE owners;
ALTER TABLE cards ALTER owner OPTIONS (SET column_name 'client');
EXECUTE owners;

-- A table of format version 1 need not have a UUID.
CALL replace_table('v1', 'a int, b int', '(1, 2)', ', format_version ''1''');
CALL edit_metadata('v1', $$m - 'table-uuid'$$);
IMPORT FOREIGN SCHEMA n LIMIT TO (v1) FROM SERVER ddl INTO ddl;
SELECT * FROM v1;
CALL replace_table('v1', 'b int, a int', '(2, 1)', ', format_version ''1''');
CALL edit_metadata('v1', $$m - 'table-uuid'$$);
SELECT * FROM v1;

-- Two columns may read one field, but not write it.
CREATE FOREIGN TABLE twice (a int, b int, c int OPTIONS (column_name 'a')) SERVER ddl OPTIONS (namespace 'n', table 'v1');
UPDATE twice SET c = 7;
UPDATE twice SET b = 7 RETURNING *;

-- The cache notices a file with the same path, inode, size and modification
-- time.
CREATE SERVER ddl_files FOREIGN DATA WRAPPER lakefdw OPTIONS (catalog 'file', warehouse :'warehouse');
CREATE FOREIGN TABLE in_place (old int) SERVER ddl_files OPTIONS (namespace 'f', table 't', create_if_missing 'true');
SELECT path FROM lake.schemas('in_place');
\setenv HERE :warehouse/f/t/metadata
\! cd "$HERE" && f=v1.metadata.json && sed s/\"old\"/\"new\"/ $f >copy && touch -r $f copy
\! cd "$HERE" && f=v1.metadata.json && before=$(stat -c %z $f) && while cp -p copy $f && [ "$(stat -c %z $f)" = "$before" ]; do :; done
SELECT path FROM lake.schemas('in_place');
DROP SERVER ddl_files CASCADE;
